/* The lists of checks and of their results, see muster/task.h. Each entry owns its
 * strings. */
#include <muster/task.h>

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "domain/texts.h"

static void release_check(struct mu_check *c)
{
    free(c->port_name);
    free(c->name);
    free(c->path);
    free(c->command);
    free(c->statuses);
}

void mu_checks_release(struct mu_checks *c)
{
    for (size_t i = 0; i < c->count; i++) {
        release_check(&c->v[i]);
    }
    MU_VEC_RELEASE(c);
}

struct mu_check *mu_checks_add(struct mu_checks *c)
{
    MU_VEC_PUSH_ZERO(c);
    return &c->v[c->count - 1];
}

void mu_check_add_status(struct mu_check *c, uint16_t status)
{
    c->statuses =
        mu_xrealloc_array(c->statuses, c->status_count + 1, sizeof(*c->statuses));
    c->statuses[c->status_count++] = status;
}

void mu_checks_copy(struct mu_checks *dst, const struct mu_checks *src)
{
    struct mu_checks copy = {0};
    for (size_t i = 0; i < src->count; i++) {
        const struct mu_check *from = &src->v[i];
        struct mu_check *c = mu_checks_add(&copy);
        /* This copies the numbers. The lines below duplicate the strings and the list of
         * statuses. */
        *c = *from;
        c->port_name = mu_xstrdup(from->port_name);
        c->name = mu_xstrdup(from->name);
        c->path = mu_xstrdup(from->path);
        c->command = mu_xstrdup(from->command);
        c->statuses = NULL;
        c->status_count = 0;
        for (size_t s = 0; s < from->status_count; s++) {
            mu_check_add_status(c, from->statuses[s]);
        }
    }
    mu_checks_release(dst);
    *dst = copy;
}

static bool same_texts(const struct mu_check *a, const struct mu_check *b)
{
    return texts_equal(a->port_name, b->port_name) && texts_equal(a->name, b->name) &&
           texts_equal(a->path, b->path) && texts_equal(a->command, b->command);
}

static bool same_statuses(const struct mu_check *a, const struct mu_check *b)
{
    /* An empty list is a NULL pointer, and C does not allow that for memcmp(). */
    return a->status_count == b->status_count &&
           (a->status_count == 0 || memcmp(a->statuses, b->statuses,
                                           a->status_count * sizeof(*a->statuses)) == 0);
}

static bool same_target(const struct mu_check *a, const struct mu_check *b)
{
    return a->purpose == b->purpose && a->protocol == b->protocol &&
           a->is_inside == b->is_inside && a->is_ipv6 == b->is_ipv6 &&
           a->has_port == b->has_port && a->port == b->port &&
           a->port_index == b->port_index;
}

static bool same_rules(const struct mu_check *a, const struct mu_check *b)
{
    return a->ignore_1xx == b->ignore_1xx && a->keep_response == b->keep_response &&
           a->delay_ms == b->delay_ms && a->interval_ms == b->interval_ms &&
           a->timeout_ms == b->timeout_ms && a->grace_ms == b->grace_ms &&
           a->max_failures == b->max_failures;
}

bool mu_checks_equal(const struct mu_checks *a, const struct mu_checks *b)
{
    if (a->count != b->count) {
        return false;
    }
    for (size_t i = 0; i < a->count; i++) {
        const struct mu_check *x = &a->v[i];
        const struct mu_check *y = &b->v[i];
        if (!same_target(x, y) || !same_rules(x, y) || !same_texts(x, y) ||
            !same_statuses(x, y)) {
            return false;
        }
    }
    return true;
}

void mu_check_results_release(struct mu_check_results *r)
{
    for (size_t i = 0; i < r->count; i++) {
        free(r->v[i].cause);
        free(r->v[i].content_type);
        free(r->v[i].body);
    }
    MU_VEC_RELEASE(r);
}

struct mu_check_result *mu_check_results_add(struct mu_check_results *r)
{
    MU_VEC_PUSH_ZERO(r);
    return &r->v[r->count - 1];
}

void mu_check_results_copy(struct mu_check_results *dst,
                           const struct mu_check_results *src)
{
    struct mu_check_results copy = {0};
    for (size_t i = 0; i < src->count; i++) {
        struct mu_check_result *r = mu_check_results_add(&copy);
        /* This copies the numbers. The lines below duplicate the strings. */
        *r = src->v[i];
        r->cause = mu_xstrdup(src->v[i].cause);
        r->content_type = mu_xstrdup(src->v[i].content_type);
        r->body = mu_xstrdup(src->v[i].body);
    }
    mu_check_results_release(dst);
    *dst = copy;
}
