/* See constraints.h. */
#include "launch/constraints.h"

#include <stdlib.h>
#include <string.h>

#include <muster/resources.h>

#include "base/parse.h"
#include "base/vec.h"
#include "domain/pattern.h"

const char *constraint_field_value(const char *field,
                                   const char *host,
                                   const struct mu_pairs *attributes)
{
    if (strcmp(field, "hostname") == 0 || strcmp(field, "@hostname") == 0) {
        return host;
    }
    return attributes != NULL ? mu_pairs_get(attributes, field) : NULL;
}

struct tally { /* how many instances per value */
    const char *value;
    uint64_t count;
};
struct tallies {
    struct tally *v;
    size_t count, cap;
};

static int compare_tallies(const void *a, const void *b)
{
    return strcmp(((const struct tally *)a)->value, ((const struct tally *)b)->value);
}

/* An app may run on thousands of hosts, so sorting brings equal values together. */
static void count_values(const char *field,
                         const struct constraint_place *placed,
                         size_t count,
                         struct tallies *out)
{
    for (size_t i = 0; i < count; i++) {
        const char *value =
            constraint_field_value(field, placed[i].host, placed[i].attributes);
        /* The agent of an instance may lack the attribute. */
        if (value != NULL) {
            MU_VEC_PUSH(out, ((struct tally){value, 1}));
        }
    }
    if (out->count == 0) {
        return;
    }
    qsort(out->v, out->count, sizeof(*out->v), compare_tallies);
    size_t last = 0;
    for (size_t i = 1; i < out->count; i++) {
        if (compare_tallies(&out->v[last], &out->v[i]) == 0) {
            out->v[last].count++;
        } else {
            out->v[++last] = out->v[i];
        }
    }
    out->count = last + 1;
}

static uint64_t count_of(const struct tallies *t, const char *value)
{
    for (size_t i = 0; i < t->count; i++) {
        if (strcmp(t->v[i].value, value) == 0) {
            return t->v[i].count;
        }
    }
    return 0;
}

/* GROUP_BY with a number of groups: each group gets `instances / groups` instances, and
 * the remainder is spread over the groups, one instance each. */
static bool group_by_number(const struct tallies *t,
                            uint64_t groups,
                            uint32_t instances,
                            const char *value)
{
    uint64_t desired = instances / groups, remainder = instances % groups, used = 0;
    /* Count how much of the remainder is already used. */
    for (size_t i = 0; i < t->count; i++) {
        used += t->v[i].count > desired ? t->v[i].count - desired : 0;
    }
    uint64_t here = count_of(t, value);
    /* The instance would open a new group. */
    if (here == 0) {
        return t->count < groups;
    }
    return here < desired || (here == desired && used < remainder);
}

/* GROUP_BY without a number: a new value is allowed. A value that is in use is allowed
 * only if no other value has fewer instances. */
static bool group_by_free(const struct tallies *t, const char *value)
{
    uint64_t here = count_of(t, value);
    for (size_t i = 0; i < t->count && here > 0; i++) {
        if (t->v[i].count < here) {
            return false;
        }
    }
    return true;
}

static bool group_by(const struct mu_constraint *c,
                     const struct tallies *t,
                     uint32_t instances,
                     const char *value)
{
    uint64_t groups = 0;
    if (c->value != NULL && mu_parse_u64(c->value, &groups, NULL) == 0 && groups > 0) {
        return group_by_number(t, groups, instances, value);
    }
    return group_by_free(t, value);
}

static bool matches(const char *expression, const char *value)
{
    /* An invalid expression matches nothing. commands/put_apps.c refuses apps that have
     * one. */
    struct pattern *p = pattern_create(expression != NULL ? expression : "", NULL);
    bool yes = p != NULL && pattern_matches(p, value);
    pattern_destroy(p);
    return yes;
}

/* Return true if the strings are equal, or if both are numbers that are equal to three
 * decimal places. */
static bool is_same(const char *wanted, const char *value)
{
    int64_t a, b;
    if (strcmp(wanted, value) == 0) {
        return true;
    }
    return mu_milli_parse(wanted, &a, NULL) == 0 &&
           mu_milli_parse(value, &b, NULL) == 0 && a == b;
}

static bool counted_allows(const struct mu_constraint *c,
                           uint32_t instances,
                           const char *value,
                           const struct constraint_place *placed,
                           size_t placed_count)
{
    if (c->op == MU_OP_GROUP_BY) {
        struct tallies t = {0};
        count_values(c->field, placed, placed_count, &t);
        bool yes = group_by(c, &t, instances, value);
        MU_VEC_RELEASE(&t);
        return yes;
    }
    uint64_t here = 0, anywhere = 0, limit = 0;
    for (size_t i = 0; i < placed_count; i++) {
        const char *other =
            constraint_field_value(c->field, placed[i].host, placed[i].attributes);
        anywhere += other != NULL;
        here += other != NULL && strcmp(other, value) == 0;
    }
    if (c->op == MU_OP_MAX_PER) {
        /* The constraint's value is the maximum for each value of the field. */
        return c->value != NULL && mu_parse_u64(c->value, &limit, NULL) == 0 &&
               here < limit;
    }
    return c->op == MU_OP_UNIQUE ? here == 0 : anywhere == 0 || here > 0;
}

bool constraint_allows(const struct mu_constraint *c,
                       uint32_t instances,
                       const struct constraint_place *offered,
                       const struct constraint_place *placed,
                       size_t placed_count)
{
    const char *value =
        constraint_field_value(c->field, offered->host, offered->attributes);
    bool has_value = c->value != NULL && c->value[0] != '\0';
    /* Marathon's rule: an agent that lacks the attribute fails every constraint except
     * UNLIKE. */
    if (value == NULL) {
        return c->op == MU_OP_UNLIKE;
    }
    switch ((enum mu_constraint_op)c->op) {
    case MU_OP_LIKE:
        return matches(c->value, value);
    case MU_OP_UNLIKE:
        return !matches(c->value, value);
    case MU_OP_IS:
        return has_value && is_same(c->value, value);
    case MU_OP_CLUSTER:
        /* If the CLUSTER constraint has a value, the agent's field must equal that value.
         * Otherwise the field must match the instances that are already placed. */
        if (has_value) {
            return strcmp(c->value, value) == 0;
        }
        return counted_allows(c, instances, value, placed, placed_count);
    case MU_OP_UNIQUE:
    case MU_OP_GROUP_BY:
    case MU_OP_MAX_PER:
        return counted_allows(c, instances, value, placed, placed_count);
    }
    return false;
}
