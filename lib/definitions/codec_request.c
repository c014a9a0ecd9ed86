/* See codec_request.h.
 *
 * A body is parsed in three steps. First it is converted to UTF-8. Then numbers get
 * quotation marks where a string is expected (json/number_texts.h). Finally jansson
 * parses the result. */
#include "definitions/codec_request.h"

#include <stdlib.h>
#include <string.h>

#include <muster/text.h>

#include "definitions/app_id.h"
#include "definitions/codec_body.h"
#include "definitions/codec_definition.h"
#include "definitions/codec_pod_scheduling.h"
#include "definitions/json/codec_unknown.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/fault.h"
#include "definitions/json/number_texts.h"
#include "kit/alloc.h"

/* Describe an error of jansson. This is the fallback if mrt_json_fault() finds no
 * error. */
static const char *words_of(const json_error_t *je)
{
    enum json_error_code code = json_error_code(je);
    return code == json_error_stack_overflow     ? "brackets are nested too deeply"
           : code == json_error_numeric_overflow ? "a number is too large"
           : code == json_error_invalid_syntax   ? "a string has an unpaired surrogate: "
                                                   "\\ud800 to \\udfff must come in pairs"
                                                 : "this is not JSON";
}

/* Write to err why jansson refused the text. jansson's column is left out, because it
 * also counts the quotation marks that were put around numbers. */
static void
explain(const struct mu_buf *text, const json_error_t *je, struct mu_error *err)
{
    if (mrt_json_fault(mu_buf_str(text), text->len, err) == 0) {
        (void)mu_fail(err, MU_E_INVALID, "line %d: %s", je->line, words_of(je));
    }
}

/* GET answers {"app": {...}}. People save that answer, change it and send it back, so the
 * inner object is used. Marathon itself treats `app` as an unknown member, and so ignores
 * the whole definition. */
static json_t *unwrap(json_t *root)
{
    json_t *app = json_object_get(root, "app");
    if (!json_is_object(app) || json_object_size(root) != 1) {
        return root;
    }
    /* The inner object must survive the release of the outer object. */
    json_incref(app);
    json_decref(root);
    return app;
}

static bool has_room(const struct mu_buf *text, struct mu_error *err)
{
    struct mu_error why;
    if (mu_json_check_size(mu_buf_str(text), text->len, &why) == 0) {
        return true;
    }
    (void)mu_fail(err, MU_E_LIMIT, "the body has %s; send it in several requests",
                  why.text);
    return false;
}

struct mrt_body *mrt_body_parse(const char *data, size_t len, struct mu_error *err)
{
    json_error_t je;
    struct mu_buf text;   /* UTF-8 needs at most 1.5 times the bytes of UTF-16 */
    struct mu_buf quoted; /* quotation marks can triple the text */
    mu_buf_init(&text, 2 * len);
    mu_buf_init(&quoted, 6 * len);
    json_t *root = NULL;
    if (mu_text_decode(data, len, &text, err) == 0 && has_room(&text, err)) {
        mrt_json_quote_numbers(mu_buf_str(&text), text.len, &quoted);
        /* If a name is given twice, the last value is used, as in Marathon. */
        root = json_loadb(mu_buf_str(&quoted), quoted.len, JSON_DECODE_ANY, &je);
        if (root == NULL) {
            explain(&text, &je, err);
        }
    }
    mu_buf_release(&text);
    mu_buf_release(&quoted);
    if (root == NULL) {
        return NULL;
    }
    struct mrt_body *b = PLUG_NEW(struct mrt_body);
    b->root = unwrap(root);
    return b;
}

void mrt_body_free(struct mrt_body *b)
{
    if (b != NULL) {
        json_decref(b->root);
        free(b);
    }
}

bool mrt_body_is_list(const struct mrt_body *b)
{
    return json_is_array(b->root);
}

size_t mrt_body_count(const struct mrt_body *b)
{
    return json_is_array(b->root) ? json_array_size(b->root) : 1;
}

static const json_t *element(const struct mrt_body *b, size_t index)
{
    return index == MRT_WHOLE ? b->root : json_array_get(b->root, index);
}

struct mu_app *mrt_request_app(const struct mrt_body *b,
                               size_t index,
                               const struct mrt_app_source *source,
                               struct mrt_problems *problems)
{
    char path[MRT_PATH_MAX] = "";
    const struct mrt_at top = {problems, ""};
    if (index != MRT_WHOLE) {
        mrt_path_index(&top, "", index, path);
    }
    /* Use Marathon's form of paths: "/(3)/cpus" is `cpus` of the fourth element of a
     * list. */
    const struct mrt_at at = {problems, path};
    return mrt_definition_decode(&at, element(b, index), source, false);
}

struct mrt_defaults mrt_request_defaults(const struct mrt_body *b,
                                         const struct mu_app *app)
{
    return mrt_failover_defaults(element(b, MRT_WHOLE), app);
}

struct mu_app *mrt_request_pod(const struct mrt_body *b,
                               const struct mrt_app_source *source,
                               struct mrt_problems *problems)
{
    const struct mrt_at top = {problems, ""};
    return mrt_definition_decode(&top, b->root, source, true);
}

bool mrt_request_id(const struct mrt_body *b, size_t index, char *out)
{
    const char *id = json_string_value(json_object_get(element(b, index), "id"));
    return id != NULL && mrt_app_id_normalise(id, NULL, out, MU_APP_ID_MAX) == 0;
}

enum mrt_version_use
mrt_request_version(const struct mrt_body *b, size_t index, const char **out_text)
{
    const json_t *o = element(b, index);
    *out_text = json_string_value(json_object_get(o, "version"));
    if (*out_text == NULL) {
        return MRT_VERSION_NONE;
    }
    const char *key;
    json_t *v;
    json_object_foreach ((json_t *)(uintptr_t)o, key, v) {
        /* Marathon's rule: a rollback names the version and perhaps the id, and nothing
         * else. */
        if (!json_is_null(v) && strcmp(key, "id") != 0 && strcmp(key, "version") != 0) {
            return MRT_VERSION_BESIDE;
        }
    }
    return MRT_VERSION_ALONE;
}

static bool is_object(const struct mrt_at *at, const json_t *o)
{
    if (!json_is_object(o)) {
        mrt_problem_add(at->problems, MRT_SHAPE, at->path, "error.expected.jsobject");
        return false;
    }
    return true;
}

bool mrt_request_ids(const struct mrt_body *b,
                     struct mu_strings *out,
                     struct mrt_problems *problems)
{
    const struct mrt_at at = {problems, ""};
    if (!is_object(&at, b->root)) {
        return false;
    }
    if (!mrt_read_strings(&at, b->root, "ids", out) &&
        mrt_get(&at, b->root, "ids") == NULL) {
        mrt_problem_add(problems, MRT_SHAPE, "/ids", "error.path.missing");
    }
    return !mrt_problems_any(problems);
}

bool mrt_request_scaling(const struct mrt_body *b,
                         struct mu_app *pod,
                         struct mrt_problems *problems)
{
    const struct mrt_at at = {problems, ""};
    if (!is_object(&at, b->root)) {
        return false;
    }
    const char *key;
    json_t *v;
    json_object_foreach (b->root, key, v) {
        if (strcmp(key, "scaling") != 0 && strcmp(key, "id") != 0) {
            mrt_refuse(&at, key, "PATCH changes only 'scaling'; use PUT for the rest");
        }
    }
    if (mrt_get(&at, b->root, "scaling") == NULL) {
        mrt_problem_add(problems, MRT_SHAPE, "/scaling", "error.path.missing");
    }
    mrt_pod_scaling_decode(&at, b->root, pod);
    mrt_notes_assign(&problems->notes, 0, "", pod);
    MRT_ALLOW(&at, b->root, "id");
    mrt_unknown_find(problems, b->root,
                     &(struct mrt_subject){.kind = "pods", .id = pod->id});
    return !mrt_problems_any(problems);
}

bool mrt_request_texts(const struct mrt_body *b,
                       struct mu_strings *out,
                       struct mrt_problems *problems)
{
    const struct mrt_at at = {problems, ""};
    /* mrt_read_strings() reads a member of an object, so wrap the list in an object. */
    json_t *o = json_pack("{s:O}", "", b->root);
    if (!mrt_read_strings(&at, o, "", out) && json_is_null(b->root)) {
        mrt_problem_add(problems, MRT_SHAPE, "/", "error.expected.jsarray");
    }
    json_decref(o);
    return !mrt_problems_any(problems);
}

bool mrt_request_instances(const struct mrt_body *b,
                           int64_t *out,
                           struct mrt_problems *problems)
{
    const struct mrt_at at = {problems, ""};
    if (!is_object(&at, b->root)) {
        return false;
    }
    if (!mrt_read_int(&at, b->root, "instances", 0, MRT_INSTANCES_MAX, out) &&
        mrt_get(&at, b->root, "instances") == NULL) {
        mrt_problem_add(problems, MRT_SHAPE, "/instances", "error.path.missing");
    }
    return !mrt_problems_any(problems);
}
