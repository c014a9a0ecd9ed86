/* See problems.h. */
#include "definitions/json/problems.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>
#include <muster/task.h>

#include "kit/alloc.h"
#include "kit/json_members.h"

/* Further problems are dropped, because nobody reads that many. */
#define PROBLEMS_MAX 100

static void clear_list(struct mrt_problems *p)
{
    for (size_t i = 0; i < p->count; i++) {
        free(p->v[i].path);
        free(p->v[i].text);
    }
    p->count = 0;
}

void mrt_problem_add(
    struct mrt_problems *p, enum mrt_phase phase, const char *path, const char *fmt, ...)
{
    /* As in Marathon, an answer has problems of one phase only. Shape problems take
     * precedence, because values cannot be validated until all members can be read. So
     * the first shape problem replaces the list, even a full list. The decoders rely on
     * that: they ask mrt_problems_shape() before they use a required member. */
    if (phase == MRT_SHAPE && !p->is_shape) {
        clear_list(p);
        p->is_shape = true;
    }
    if ((phase == MRT_MODEL && p->is_shape) || p->count == PROBLEMS_MAX) {
        return;
    }
    if (p->v == NULL) {
        /* Most requests have no problem, so the list is allocated only when the first
         * problem is added. */
        p->v = plug_alloc_array(PROBLEMS_MAX, sizeof(*p->v));
    }
    char text[512];
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    struct mrt_problem *x = &p->v[p->count++];
    *x = (struct mrt_problem){0};
    mu_text_set(&x->path, path[0] == '\0' ? "/" : path);
    mu_text_set(&x->text, text);
}

bool mrt_problems_any(const struct mrt_problems *p)
{
    return p->count > 0;
}

bool mrt_problems_shape(const struct mrt_problems *p)
{
    return p->is_shape;
}

static bool seen_before(const struct mrt_problems *p, size_t at)
{
    for (size_t i = 0; i < at; i++) {
        if (strcmp(p->v[i].path, p->v[at].path) == 0) {
            return true;
        }
    }
    return false;
}

void mrt_problems_write(const struct mrt_problems *p, struct mu_buf *out)
{
    struct mu_jw w;
    mu_jw_init(&w, out);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "message", p->is_shape ? "Invalid JSON" : "Object is not valid");
    if (p->code != NULL) {
        mu_jw_kv_string(&w, "code", p->code);
    }
    plug_kv_array(&w, "details");
    for (size_t i = 0; i < p->count; i++) {
        /* Marathon groups all errors of a path in one entry, at the position of the first
         * error. */
        if (seen_before(p, i)) {
            continue;
        }
        mu_jw_object_begin(&w);
        mu_jw_kv_string(&w, "path", p->v[i].path);
        plug_kv_array(&w, "errors");
        for (size_t j = i; j < p->count; j++) {
            if (strcmp(p->v[j].path, p->v[i].path) == 0) {
                mu_jw_string(&w, p->v[j].text);
            }
        }
        mu_jw_array_end(&w);
        mu_jw_object_end(&w);
    }
    mu_jw_array_end(&w);
    mu_jw_object_end(&w);
}

bool mrt_problems_spend(struct mrt_problems *p, size_t bytes)
{
    bool had_room = p->spent_bytes <= MRT_SPENT_MAX;
    p->spent_bytes += bytes;
    if (had_room && p->spent_bytes > MRT_SPENT_MAX) {
        mrt_problem_add(
            p, MRT_MODEL, "/",
            "With their defaults and dependencies, the definitions are larger "
            "than 32 MiB. Send them in several requests.");
    }
    return p->spent_bytes <= MRT_SPENT_MAX;
}

void mrt_unknown_format(const struct mrt_unknown *u, struct mu_buf *out)
{
    (void)mu_buf_printf(out, "%s have no '%s'", u->kind, u->path);
    if (u->suggestion != NULL) {
        (void)mu_buf_printf(out, "; did you mean '%s'?", u->suggestion);
    }
    if (u->id != NULL && u->count > 1) {
        (void)mu_buf_printf(out, " (in %.120s and %zu more)", u->id, u->count - 1);
    } else if (u->id != NULL) {
        (void)mu_buf_printf(out, " (in %.120s)", u->id);
    }
}

void mrt_problems_release(struct mrt_problems *p)
{
    clear_list(p);
    free(p->v);
    for (size_t i = 0; i < MRT_REMARKS; i++) {
        free(p->remarks[i].app_id);
        free(p->remarks[i].value);
    }
    for (size_t i = 0; i < p->unknown_count; i++) {
        free(p->unknown[i].path);
        free(p->unknown[i].id);
    }
    mrt_notes_release(&p->notes);
    free(p->look_ups);
    *p = (struct mrt_problems){0};
}

void mrt_remark_add(struct mrt_problems *p,
                    enum mrt_remark what,
                    const char *app_id,
                    const char *value)
{
    struct mrt_remarked *r = &p->remarks[what];
    /* A group can have thousands of apps with the same mistake. One of them is enough for
     * the log. */
    if (r->app_count++ == 0) {
        mu_text_set(&r->app_id, app_id);
        mu_text_set(&r->value, value);
    }
}
