/* See ejections.h. */
#include "ejections.h"

#include "kit/alloc.h"

enum { WATCH_MS = 10000, POOR_PATHS_MS = 60000 };

static void watch_pool(struct hap_model *m, struct hap_pool *p)
{
    p->watched_until_ms = m->now_ms + WATCH_MS;
    if (!mu_list_linked(&p->watched)) {
        mu_list_append(&m->watched_pools, &p->watched);
    }
}

/* ---- the servers that take part ---- */

static bool has_previous_version(const struct hap_pool *p)
{
    if (p->service == NULL) {
        return false;
    }
    mu_map_foreach (e, &p->servers) {
        const struct hap_server *s = e->value;
        if (s->up_count > 0 && s->version != p->service->version) {
            return true;
        }
    }
    /* An older leader names no versions. */
    return p->service->version == 0 && p->service->has_release;
}

/* The new instances of a release keep their traffic, because their failures are the
 * evidence that rolls it back. A role check alone chooses among its servers. */
static bool is_comparable(const struct hap_server *s, bool is_releasing)
{
    const struct hap_pool *p = s->pool;
    return p->service != NULL && p->role_path == NULL && s->up_count > 0 &&
           !mu_list_linked(&s->mute) &&
           !(is_releasing && s->version == p->service->version);
}

static bool has_poor_path(const struct hap_model *m, const struct hap_server *s)
{
    return s->agent_id != NULL && mu_map_get(&m->poor_paths, s->agent_id) != NULL;
}

/* ---- inputs ---- */

void hap_ejections_read(struct hap_model *m, struct hap_pool *p, uint64_t unserved)
{
    bool is_releasing = has_previous_version(p);
    struct hap_sample all = {.bad = unserved};
    mu_map_foreach (e, &p->servers) {
        struct hap_server *s = e->value;
        if (m->drops_counts || s->is_ejected || !is_comparable(s, is_releasing)) {
            s->tally.unread = (struct hap_sample){0};
        }
        hap_sample_add(&all, &s->tally.unread);
    }
    /* A poor path is better than no service. */
    if (all.bad > all.good) {
        p->needs_poor_paths_until_ms = m->now_ms + POOR_PATHS_MS;
    }
    bool has_suspect = false;
    mu_map_foreach (e, &p->servers) {
        struct hap_server *s = e->value;
        const struct hap_sample own = s->tally.unread;
        const struct hap_reading reading = {
            .now_ms = m->now_ms,
            .is_sticky = p->live_kind == HAP_STICKY,
            .own = own,
            .others = {all.good - own.good, all.bad - own.bad, all.slow - own.slow},
            .waiting = s->tally.waiting};
        s->tally.unread = (struct hap_sample){0};
        hap_outlier_read(&s->outlier, &reading);
        has_suspect |= own.bad > 0 || s->outlier.standing != HAP_IN_SERVICE;
    }
    if (has_suspect && p->servers.count > 1) {
        watch_pool(m, p);
    }
}

void hap_ejections_set_path(struct hap_model *m, const char *agent_id, bool is_poor)
{
    if (!is_poor) {
        (void)mu_map_remove(&m->poor_paths, agent_id);
        return;
    }
    (void)mu_map_put(&m->poor_paths, agent_id, m);
    mu_map_foreach (e, &m->pools) {
        struct hap_pool *p = e->value;
        if (p->servers.count > 1) {
            watch_pool(m, p);
        }
    }
}

/* ---- the choice ---- */

struct pool_census {
    size_t comparable, failing, sound;
};

static struct pool_census
take_census(const struct hap_model *m, struct hap_pool *p, bool is_releasing)
{
    struct pool_census c = {0};
    mu_map_foreach (e, &p->servers) {
        struct hap_server *s = e->value;
        if (!is_comparable(s, is_releasing)) {
            s->outlier = (struct hap_outlier){0};
            continue;
        }
        hap_outlier_tick(&s->outlier, m->now_ms);
        bool is_failing = s->outlier.standing == HAP_FAILING;
        c.comparable++;
        c.failing += is_failing;
        c.sound += !is_failing && !has_poor_path(m, s);
    }
    return c;
}

static bool take_one(size_t *allowance)
{
    if (*allowance == 0) {
        return false;
    }
    (*allowance)--;
    return true;
}

/* Adds the ids of the instances that the leader should name to the set. */
static void choose_ejected(struct hap_model *m, struct hap_pool *p, struct mu_map *named)
{
    bool is_releasing = has_previous_version(p);
    const struct pool_census c = take_census(m, p, is_releasing);
    /* Failed requests are worse than a poor path, so they come first. */
    size_t half = c.comparable / 2;
    size_t for_failures = c.failing < half ? c.failing : half;
    bool has_better_path = c.sound > 0 && m->now_ms >= p->needs_poor_paths_until_ms;
    size_t for_paths = has_better_path ? half - for_failures : 0;
    mu_map_foreach (e, &p->servers) {
        struct hap_server *s = e->value;
        bool is_out = s->outlier.standing == HAP_FAILING && take_one(&for_failures);
        /* A probation stays in the status, or an alert would come and go with it. */
        if (is_out || s->outlier.standing == HAP_ON_PROBATION) {
            (void)mu_map_put(named, s->instance_id, m);
        }
        if (!is_out && is_comparable(s, is_releasing) && has_poor_path(m, s)) {
            is_out = take_one(&for_paths);
        }
        if (is_out != s->is_ejected) {
            hap_touch_server(m, p, s->name)->is_ejected = is_out;
        }
        if (is_out || s->outlier.standing != HAP_IN_SERVICE) {
            watch_pool(m, p);
        }
    }
}

/* ---- reports ---- */

static void report_difference(const struct hap_model *m,
                              const struct mu_map *ids,
                              const struct mu_map *without,
                              bool is_over)
{
    mu_map_foreach (e, ids) {
        if (mu_map_get(without, e->key) == NULL && m->counted != NULL) {
            m->counted(m->counted_arg, &(struct svc_line){.type = SVC_LINE_EJECTION,
                                                          .id = e->key,
                                                          .is_gateway = m->is_gateway,
                                                          .passes = is_over});
        }
    }
}

void hap_ejections_settle(struct hap_model *m)
{
    struct mu_map named = {0};
    mu_list_each_safe (struct hap_pool, p, &m->watched_pools, watched) {
        choose_ejected(m, p, &named);
        if (m->now_ms >= p->watched_until_ms) {
            mu_list_remove(&p->watched);
        }
    }
    report_difference(m, &named, &m->reported_ejections, false);
    report_difference(m, &m->reported_ejections, &named, true);
    mu_map_release(&m->reported_ejections);
    m->reported_ejections = named;
}

void hap_ejections_report_again(const struct hap_model *m)
{
    report_difference(m, &m->reported_ejections, &(struct mu_map){0}, false);
}
