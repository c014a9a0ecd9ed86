/* See recent.h. */
#include "recent.h"

#include "kit/alloc.h"

enum { WINDOW_MS = 120000, EXCUSE_MS = 30000 };

struct recent_app {
    struct jdg_baseline baseline;
    uint64_t excused_ms; /* its failures are ignored until then */
};

static void clear_window(struct mu_map *window)
{
    mu_map_foreach (e, window) {
        free(e->value);
    }
    mu_map_release(window);
}

static void age_windows(struct jdg_recent *r, uint64_t now_ms)
{
    if (now_ms >= r->end_ms + WINDOW_MS) {
        clear_window(&r->windows[0]);
    }
    if (now_ms >= r->end_ms) {
        clear_window(&r->windows[1]);
        r->windows[1] = r->windows[0];
        r->windows[0] = (struct mu_map){0};
        r->end_ms = now_ms + WINDOW_MS;
    }
}

/* The app's entry in the current window. */
static struct recent_app *enter_app(struct jdg_recent *r, const char *id, uint64_t now_ms)
{
    age_windows(r, now_ms);
    struct recent_app *a = mu_map_get(&r->windows[0], id);
    if (a == NULL) {
        const struct recent_app *before = mu_map_get(&r->windows[1], id);
        a = PLUG_NEW(struct recent_app);
        a->excused_ms = before != NULL ? before->excused_ms : 0;
        (void)mu_map_put(&r->windows[0], id, a);
    }
    return a;
}

void jdg_recent_add(struct jdg_recent *r,
                    const char *app_id,
                    const struct jdg_counts *c,
                    uint64_t now_ms)
{
    struct recent_app *a = enter_app(r, app_id, now_ms);
    if (c->faults[JDG_BAD] > 0 && now_ms < a->excused_ms) {
        jdg_recent_keep(r, app_id, now_ms);
    } else {
        jdg_baseline_add(&a->baseline, c, now_ms);
    }
}

void jdg_recent_keep(struct jdg_recent *r, const char *app_id, uint64_t now_ms)
{
    struct recent_app *a = enter_app(r, app_id, now_ms);
    /* With counts of its own, the current window may still have too few. */
    if (a->baseline.counts.requests < JDG_MIN_REQUESTS) {
        a->baseline = jdg_recent_get(r, app_id, now_ms);
        free(mu_map_remove(&r->windows[1], app_id));
    }
}

void jdg_recent_excuse(struct jdg_recent *r, const char *app_id, uint64_t now_ms)
{
    enter_app(r, app_id, now_ms)->excused_ms = now_ms + EXCUSE_MS;
}

struct jdg_baseline
jdg_recent_get(struct jdg_recent *r, const char *app_id, uint64_t now_ms)
{
    struct jdg_baseline sum = {0};
    age_windows(r, now_ms);
    for (size_t i = MU_COUNT_OF(r->windows); i-- > 0;) {
        const struct recent_app *a = mu_map_get(&r->windows[i], app_id);
        if (a != NULL) {
            jdg_baseline_append(&sum, &a->baseline);
        }
    }
    return sum;
}

void jdg_recent_forget(struct jdg_recent *r, const char *app_id)
{
    free(mu_map_remove(&r->windows[0], app_id));
    free(mu_map_remove(&r->windows[1], app_id));
}

void jdg_recent_release(struct jdg_recent *r)
{
    clear_window(&r->windows[0]);
    clear_window(&r->windows[1]);
}
