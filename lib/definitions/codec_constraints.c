/* See codec_constraints.h. */
#include "definitions/codec_constraints.h"

#include <string.h>
#include <strings.h>

#include <muster/json_writer.h>

#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "definitions/json/words.h"
#include "kit/json_members.h"

static bool is_whole_number(const char *s)
{
    /* Nine digits always fit into 32 bits. */
    return s[0] != '\0' && strspn(s, "0123456789") == strlen(s) && strlen(s) < 10;
}

/* Return what is wrong with the value of this operator, or NULL. The scheduler checks the
 * syntax of regular expressions, because the scheduler is the part that evaluates
 * them. */
static const char *constraint_fault(uint32_t op, const char *value)
{
    switch ((enum mu_constraint_op)op) {
    case MU_OP_UNIQUE:
        return value != NULL ? "UNIQUE does not accept a value" : NULL;
    case MU_OP_CLUSTER:
        return NULL;
    case MU_OP_GROUP_BY:
        return value != NULL && !is_whole_number(value) && strcmp(value, "inf") != 0
                   ? "GROUP BY must define an integer value or else no value at all"
                   : NULL;
    case MU_OP_LIKE:
    case MU_OP_UNLIKE:
        return value == NULL
                   ? "LIKE and UNLIKE require a non-empty, regular expression value"
                   : NULL;
    case MU_OP_MAX_PER:
        return value == NULL || !is_whole_number(value)
                   ? "MAX_PER requires an integer value"
                   : NULL;
    case MU_OP_IS:
        return value == NULL || strspn(value, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOP"
                                              "QRSTUVWXYZ0123456789_/.-") != strlen(value)
                   ? "IS only supports Mesos text and float values"
                   : NULL;
    }
    return NULL;
}

/* Read a field, an operator and perhaps a value. If that fails, add a problem at path and
 * return false. */
static bool read_constraint(const struct mrt_at *at,
                            const char *path,
                            const json_t *e,
                            struct mu_strings *out)
{
    size_t n = json_array_size(e);
    if (!json_is_array(e) || n < 2 || n > 3) {
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "Each constraint must have either 2 or 3 fields");
        return false;
    }
    for (size_t k = 0; k < n; k++) {
        const json_t *part = json_array_get(e, k);
        if (mrt_plain_text(part) != NULL) {
            mu_strings_add(out, mrt_plain_text(part));
            mrt_word_trim(out->v[k]);
        } else if (k < 2 || !json_is_null(part)) {
            /* Only the third element, the value, may be null, because some operators need
             * no value. */
            mrt_problem_add(at->problems, MRT_SHAPE, path, "error.expected.jsstring");
            return false;
        }
    }
    return true;
}

/* Return the operator with this name, ignoring case, or 0 if there is none. */
static uint32_t find_operator(const char *name)
{
    /* MU_OP_IS is the highest operator. */
    uint32_t op = MU_OP_IS;
    while (op > 0 && strcasecmp(name, mu_constraint_op_name(op)) != 0) {
        op--;
    }
    return op;
}

void mrt_constraint_add(const struct mrt_at *at,
                        const char *path,
                        const struct mu_strings *parts,
                        struct mu_app *app)
{
    uint32_t op = find_operator(parts->v[1]);
    if (parts->v[0][0] == '\0') {
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "missing field for constraint declaration");
    }
    if (op == 0) {
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "operator must be one of the following UNIQUE, CLUSTER, "
                        "GROUP_BY, LIKE, MAX_PER, UNLIKE or IS");
        return;
    }
    /* Clients of 2014 send an empty string as the third element if there is no value. */
    const char *value = parts->count == 3 && parts->v[2][0] != '\0' ? parts->v[2] : NULL;
    const char *fault = constraint_fault(op, value);
    if (fault != NULL) {
        mrt_problem_add(at->problems, MRT_MODEL, path, "%s", fault);
        return;
    }
    struct mu_constraint *c = mu_app_add_constraint(app);
    mu_text_set(&c->field, parts->v[0]);
    c->op = op;
    mu_text_set(&c->value, value);
}

static void
decode_constraint(const struct mrt_at *at, size_t i, const json_t *e, struct mu_app *app)
{
    char path[MRT_PATH_MAX];
    struct mu_strings parts = {0};
    mrt_path_index(at, "constraints", i, path);
    if (read_constraint(at, path, e, &parts)) {
        mrt_constraint_add(at, path, &parts, app);
    }
    mu_strings_release(&parts);
}

void mrt_constraints_decode(const struct mrt_at *at,
                            const json_t *body,
                            struct mu_app *app)
{
    json_t *list = mrt_read_array(at, body, "constraints");
    if (list != NULL) {
        /* The list in the body replaces the stored one, as codec_app.c describes. */
        mu_app_clear_constraints(app);
    }
    size_t i;
    json_t *e;
    json_array_foreach (list, i, e) {
        decode_constraint(at, i, e, app);
    }
}

void mrt_constraints_write(struct mu_jw *w, const struct mu_app *app)
{
    plug_kv_array(w, "constraints");
    for (size_t i = 0; i < app->constraint_count; i++) {
        mu_jw_array_begin(w);
        mu_jw_string(w, app->constraints[i].field);
        /* Clients may send operators in upper or lower case. Marathon answers in upper
         * case. */
        mu_jw_string(w, mu_constraint_op_name(app->constraints[i].op));
        /* Marathon writes a constraint without a value as a list of two elements. */
        if (app->constraints[i].value != NULL) {
            mu_jw_string(w, app->constraints[i].value);
        }
        mu_jw_array_end(w);
    }
    mu_jw_array_end(w);
}
