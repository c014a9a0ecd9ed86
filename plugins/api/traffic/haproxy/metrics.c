/* See metrics.h. */
#include "metrics.h"

#include "answers.h"
#include "kit/alloc.h"
#include "requests.h"

/* management.txt, section 9.1. These columns never move. */
enum stat_column {
    STAT_NAME = 0,
    STAT_OPEN = 4,
    STAT_SESSIONS = 7,
    STAT_CONNECT_ERRORS = 13,
    STAT_RESPONSE_ERRORS = 14,
    STAT_5XX = 43,
    STAT_REQUESTS = 48,
    STAT_MODE = 75,
    STAT_CONNECTS = 84,
    STAT_COLUMNS
};

static void add_growth(const struct mu_host *host,
                       const char *id,
                       const char *what,
                       uint64_t now,
                       uint64_t *last)
{
    mu_auto_free char *name = plug_format("traffic/apps/%s/%s_total", id, what);
    host->counter_add(host, name, (double)(now > *last ? now - *last : 0));
    *last = now;
}

static void count_pool(const struct mu_host *host, struct hap_pool *p, char *const *f)
{
    const char *id = p->service->id;
    uint64_t errors = !hap_is_tcp(p->live_kind) ? hap_number(f[STAT_5XX])
                                                : hap_number(f[STAT_CONNECT_ERRORS]) +
                                                      hap_number(f[STAT_RESPONSE_ERRORS]);
    add_growth(host, id, "requests", hap_number(f[STAT_REQUESTS]), &p->counted.requests);
    add_growth(host, id, "errors", errors, &p->counted.errors);
    add_growth(host, id, "connections", hap_number(f[STAT_CONNECTS]),
               &p->counted.connections);
}

bool hap_metrics_take(struct hap_metrics *x,
                      const struct mu_host *host,
                      struct hap_model *m,
                      bool of_old_worker,
                      char *answer)
{
    bool has_tcp = false;
    for (char *line; (line = hap_next_line(&answer)) != NULL;) {
        char *f[STAT_COLUMNS];
        if (hap_split(line, ',', f, STAT_COLUMNS) < STAT_COLUMNS) {
            continue;
        }
        struct hap_pool *p = mu_map_get(&m->backends, f[STAT_NAME]);
        has_tcp |= strcmp(f[STAT_MODE], "tcp") == 0 && hap_number(f[STAT_OPEN]) > 0;
        if (p != NULL && !of_old_worker) {
            hap_requests_notice(p, hap_number(f[STAT_SESSIONS]),
                                hap_number(f[STAT_OPEN]));
        }
        /* Metrics cannot be removed, so a service gets them with its first traffic. */
        if (p == NULL || p->service == NULL || hap_number(f[STAT_SESSIONS]) == 0) {
            continue;
        }
        uint64_t *open_count = mu_map_get(&x->open, p->service->id);
        if (open_count == NULL) {
            open_count = PLUG_NEW(uint64_t);
            (void)mu_map_add(&x->open, p->service->id, open_count);
        }
        *open_count += hap_number(f[STAT_OPEN]);
        if (!of_old_worker) {
            count_pool(host, p, f);
        }
    }
    return has_tcp;
}

void hap_metrics_publish(struct hap_metrics *x,
                         void (*gauge)(void *arg, const char *name, uint64_t value),
                         void *arg)
{
    mu_map_foreach_safe (e, &x->open) {
        const uint64_t *open_count = e->value;
        mu_auto_free char *name = plug_format("traffic/apps/%s/connections_open", e->key);
        gauge(arg, name, *open_count);
        if (*open_count == 0) {
            free(mu_map_remove(&x->open, e->key));
        }
    }
}

void hap_metrics_rewind(struct hap_metrics *x)
{
    mu_map_foreach (e, &x->open) {
        *(uint64_t *)e->value = 0;
    }
}

void hap_metrics_forget_worker(struct hap_model *model)
{
    mu_map_foreach (e, &model->pools) {
        ((struct hap_pool *)e->value)->counted = (struct hap_totals){0};
    }
}

void hap_metrics_release(struct hap_metrics *x)
{
    mu_map_foreach (e, &x->open) {
        free(e->value);
    }
    mu_map_release(&x->open);
}
