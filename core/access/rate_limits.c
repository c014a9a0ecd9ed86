/* See rate_limits.h. */
#include "access/rate_limits.h"

#include <math.h>
#include <string.h>

#include <jansson.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "codec/json_util.h"

enum {
    /* Without a capacity, a client may send this many seconds' worth of requests at
     * once. */
    CAPACITY_SECONDS = 10,
    TOLD_MS = 60 * 1000,
};

/* A rate outside this range is a mistake: it is less than one request in 17 minutes, or
 * more than any process can answer. The range also keeps the arithmetic exact. */
#define QPS_MIN 0.001
#define NUMBER_MAX 1e9

struct bucket {
    char *principal; /* NULL: the default */
    double qps;      /* 0: no limit */
    double capacity;
    double level; /* at `at_ms` */
    uint64_t at_ms;
    uint64_t told_until_ms;
};

struct rate_limits {
    MU_VEC(struct bucket) listed;
    struct bucket others;
};

/* ---- parse ---- */

static int refuse(struct mu_error *err, const char *key, const char *what)
{
    return mu_fail(err, MU_E_INVALID, "'%.60s' %s", key, what);
}

static int read_number(
    const json_t *value, const char *key, double min, double *out, struct mu_error *err)
{
    double n = json_number_value(value); /* 0 if it is no number */
    if (!(n >= min && n <= NUMBER_MAX)) {
        return mu_fail(err, MU_E_INVALID, "'%s' must be a number from %g to %.0f", key,
                       min, NUMBER_MAX);
    }
    *out = n;
    return 0;
}

static void fill_capacity(struct bucket *b)
{
    if (b->capacity == 0) {
        b->capacity = fmax(1, b->qps * CAPACITY_SECONDS);
    }
}

static int read_limit(json_t *json, struct bucket *out, struct mu_error *err)
{
    const char *key;
    json_t *value;
    int status = 0;
    if (!json_is_object(json)) {
        return refuse(err, "limits", "must hold objects");
    }
    json_object_foreach (json, key, value) {
        if (strcmp(key, "principal") == 0 && json_string_length(value) > 0) {
            /* jansson has refused duplicate keys, so this branch runs at most once. */
            out->principal = mu_xstrdup(json_string_value(value));
        } else if (strcmp(key, "principal") == 0) {
            status = refuse(err, key, "must be a name");
        } else if (strcmp(key, "qps") == 0) {
            status = read_number(value, key, QPS_MIN, &out->qps, err);
        } else if (strcmp(key, "capacity") == 0) {
            status = read_number(value, key, 1, &out->capacity, err);
        } else {
            status = refuse(err, key, "is not a known key of a limit");
        }
        if (status < 0) {
            return status;
        }
    }
    fill_capacity(out);
    return out->principal != NULL ? 0 : refuse(err, "principal", "is missing in a limit");
}

static struct bucket *find(struct rate_limits *r, const char *principal)
{
    for (size_t i = 0; principal != NULL && i < r->listed.count; i++) {
        if (strcmp(r->listed.v[i].principal, principal) == 0) {
            return &r->listed.v[i];
        }
    }
    return &r->others;
}

static int read_limits(const json_t *list, struct rate_limits *r, struct mu_error *err)
{
    if (!json_is_array(list)) {
        return refuse(err, "limits", "must be a list");
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        struct bucket b = {0};
        int status = read_limit(json_array_get(list, i), &b, err);
        if (status == 0 && find(r, b.principal) != &r->others) {
            status = refuse(err, b.principal, "has two limits");
        }
        if (status < 0) {
            free(b.principal);
            return status;
        }
        MU_VEC_PUSH(&r->listed, b);
    }
    return 0;
}

static int read_all(json_t *root, struct rate_limits *r, struct mu_error *err)
{
    const char *key;
    json_t *value;
    json_object_foreach (root, key, value) {
        int status;
        if (strcmp(key, "limits") == 0) {
            status = read_limits(value, r, err);
        } else if (strcmp(key, "aggregate_default_qps") == 0) {
            status = read_number(value, key, QPS_MIN, &r->others.qps, err);
        } else if (strcmp(key, "aggregate_default_capacity") == 0) {
            status = read_number(value, key, 1, &r->others.capacity, err);
        } else {
            status = refuse(err, key, "is not a known key of the rate limits");
        }
        if (status < 0) {
            return status;
        }
    }
    fill_capacity(&r->others);
    return 0;
}

int rate_limits_parse(const char *text, struct rate_limits **out, struct mu_error *err)
{
    json_error_t where;
    json_auto_t *root = json_loads(text, JSON_REJECT_DUPLICATES, &where);
    if (root == NULL) {
        return mu_jr_explain(&where, err);
    }
    if (!json_is_object(root)) {
        return mu_fail(err, MU_E_INVALID, "not a JSON object");
    }
    struct rate_limits *r = MU_NEW(struct rate_limits);
    int status = read_all(root, r, err);
    if (status < 0) {
        rate_limits_destroy(r);
        return status;
    }
    *out = r;
    return 0;
}

void rate_limits_destroy(struct rate_limits *r)
{
    if (r == NULL) {
        return;
    }
    for (size_t i = 0; i < r->listed.count; i++) {
        free(r->listed.v[i].principal);
    }
    MU_VEC_RELEASE(&r->listed);
    free(r);
}

/* ---- count ---- */

struct rate_answer
rate_limits_take(struct rate_limits *r, const char *principal, uint64_t now_ms)
{
    struct bucket *b = find(r, principal);
    struct rate_answer answer = {.qps = b->qps, .is_shared = b == &r->others};
    if (b->qps == 0) {
        return answer;
    }
    b->level = fmax(0, b->level - (double)(now_ms - b->at_ms) * b->qps / 1000);
    b->at_ms = now_ms;
    double excess = b->level + 1 - b->capacity;
    /* Rounding errors add up, and must not cause a request to be refused. */
    if (excess < 1e-6) {
        b->level++;
        return answer;
    }
    answer.wait_ms = (uint64_t)ceil(excess / b->qps * 1000);
    answer.is_news = now_ms >= b->told_until_ms;
    if (answer.is_news) {
        b->told_until_ms = now_ms + TOLD_MS;
    }
    return answer;
}
