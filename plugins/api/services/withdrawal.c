/* See withdrawal.h.
 *
 * Hosts apply the changes in order. So the lowest number that a host has applied tells
 * which instances are withdrawn everywhere, and nothing is stored for a pair of host and
 * instance unless it has connections. */
#include "withdrawal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/heap.h"
#include "base/list.h"
#include "base/map.h"

/* The key in svcw.idle of an instance that waits only for a silent host. */
#define SPARED UINT64_MAX

enum standing {
    HOST_CURRENT, /* it has applied all withdrawals */
    HOST_BEHIND,  /* it lacks one, since `since_ms` */
    HOST_SILENT,
    STANDINGS
};

struct host {
    char *name;
    uint64_t applied, since_ms;
    uint64_t known; /* the last that it has applied, also of an earlier feed */
    /* Until then, kills wait so that it keeps an instance. 0: none has waited yet. */
    uint64_t spared_until_ms;
    enum standing standing;
    bool is_dead;
    bool had_more_time;        /* for a new feed, since it last applied a change */
    struct mu_list link;       /* in svcw.standings */
    struct mu_heap_node place; /* in svcw.by_applied, unless it is silent */
    struct mu_map reports;     /* by the id of the instance */
};

struct leaver {
    const char *id; /* the key in svcw.leavers */
    uint64_t change, limit_at_ms;
    struct svcw_succession succession;
    struct mu_list reports;
    size_t report_count;
    uint64_t connections;
    struct mu_heap_node idle; /* in svcw.idle, while it has no report */
    struct mu_heap_node due;  /* in svcw.due */
    char *phrase;             /* the last one that the owner has got */
};

/* A host has connections to an instance. */
struct report {
    struct host *host;
    struct leaver *leaver;
    struct mu_list link;
    uint32_t count;
};

struct svcw {
    struct svcw_outputs outputs;
    void *arg;
    struct mu_map hosts, leavers;
    struct mu_list standings[STANDINGS]; /* each in the order of since_ms */
    struct mu_heap by_applied;
    struct mu_heap idle; /* by change */
    struct mu_heap due;  /* by the time of the limit or of the next phrase */
    uint64_t last_change;
};

/* ---- connections ---- */

static void set_count(struct svcw *w, struct host *h, struct leaver *l, uint32_t count)
{
    struct report *r = mu_map_get(&h->reports, l->id);
    if (r == NULL && count == 0) {
        return;
    }
    if (r == NULL) {
        r = MU_NEW(struct report);
        *r = (struct report){.host = h, .leaver = l};
        mu_list_append(&l->reports, &r->link);
        (void)mu_map_add(&h->reports, l->id, r);
        if (l->report_count++ == 0) {
            mu_heap_remove(&w->idle, &l->idle);
        }
    }
    l->connections = l->connections - r->count + count;
    r->count = count;
    if (count == 0) {
        mu_list_remove(&r->link);
        free(mu_map_remove(&h->reports, l->id));
        if (--l->report_count == 0) {
            mu_heap_push(&w->idle, &l->idle, l->change);
        }
    }
}

/* Returns the last change for which the host has confirmed that no connection is left. */
static uint64_t drop_reports(struct svcw *w, struct host *h)
{
    uint64_t confirmed = h->applied;
    mu_map_foreach_safe (e, &h->reports) {
        struct leaver *l = ((struct report *)e->value)->leaver;
        confirmed = l->change <= confirmed ? l->change - 1 : confirmed;
        set_count(w, h, l, 0);
    }
    return confirmed;
}

void svcw_connections(struct svcw *w,
                      const char *host,
                      const char *instance,
                      uint32_t count)
{
    struct host *h = mu_map_get(&w->hosts, host);
    struct leaver *l = mu_map_get(&w->leavers, instance);
    if (h != NULL && l != NULL) {
        set_count(w, h, l, count);
    }
}

/* ---- hosts ---- */

static void set_standing(struct svcw *w, struct host *h, enum standing s, uint64_t now_ms)
{
    h->standing = s;
    h->since_ms = now_ms;
    mu_list_remove(&h->link);
    mu_list_append(&w->standings[s], &h->link);
}

static void stop_awaiting(struct svcw *w, struct host *h)
{
    if (mu_heap_has(&h->place)) {
        mu_heap_remove(&w->by_applied, &h->place);
    }
}

static void set_applied(struct svcw *w, struct host *h, uint64_t change, uint64_t now_ms)
{
    h->applied = change;
    if (h->standing == HOST_SILENT) {
        return;
    }
    stop_awaiting(w, h);
    mu_heap_push(&w->by_applied, &h->place, change);
    if (h->standing == HOST_CURRENT && change < w->last_change) {
        set_standing(w, h, HOST_BEHIND, now_ms);
    }
}

static struct host *
enter_host(struct svcw *w, const char *id, const char *name, uint64_t now_ms)
{
    struct host *h = mu_map_get(&w->hosts, id);
    if (h == NULL) {
        h = MU_NEW(struct host);
        mu_list_init(&h->link);
        set_standing(w, h, HOST_CURRENT, now_ms);
        (void)mu_map_add(&w->hosts, id, h);
    }
    free(h->name);
    h->name = mu_xstrdup(name);
    return h;
}

void svcw_host_expected(struct svcw *w,
                        const char *host,
                        const char *name,
                        uint64_t now_ms)
{
    /* Without a feed, the host cannot report the end of its connections. So it gets the
     * time of a host that has not confirmed. */
    struct host *h = enter_host(w, host, name, now_ms);
    set_applied(w, h, drop_reports(w, h), now_ms);
}

void svcw_host_connected(struct svcw *w,
                         const char *host,
                         const char *name,
                         uint64_t now_ms)
{
    struct host *h = enter_host(w, host, name, now_ms);
    (void)drop_reports(w, h);
    /* The host needs time for its snapshot. It gets that only once, or a host that always
     * loses its feed at once would never count as silent. */
    if (h->standing == HOST_BEHIND && !h->had_more_time) {
        set_standing(w, h, HOST_BEHIND, now_ms);
    }
    h->had_more_time = true;
    set_applied(w, h, 0, now_ms);
}

void svcw_host_dead(struct svcw *w, const char *host, uint64_t now_ms)
{
    struct host *h = mu_map_get(&w->hosts, host);
    if (h != NULL) {
        (void)drop_reports(w, h);
        stop_awaiting(w, h);
        set_standing(w, h, HOST_SILENT, now_ms);
        h->is_dead = true;
    }
}

void svcw_host_gone(struct svcw *w, const char *host)
{
    struct host *h = mu_map_remove(&w->hosts, host);
    if (h != NULL) {
        (void)drop_reports(w, h);
        stop_awaiting(w, h);
        mu_list_remove(&h->link);
        mu_map_release(&h->reports);
        free(h->name);
        free(h);
    }
}

void svcw_applied(struct svcw *w, const char *host, uint64_t change, uint64_t now_ms)
{
    struct host *h = mu_map_get(&w->hosts, host);
    /* A host that repeats its number may be stuck, so only progress ends a silence. */
    if (h != NULL && change > h->applied) {
        h->had_more_time = h->is_dead = false;
        h->known = change;
        h->spared_until_ms = 0;
        set_standing(w, h, HOST_CURRENT, now_ms);
        set_applied(w, h, change, now_ms);
    }
}

bool svcw_is_silent(const struct svcw *w, const char *host)
{
    const struct host *h = mu_map_get(&w->hosts, host);
    return h != NULL && h->standing == HOST_SILENT;
}

/* ---- instances ---- */

/* Return a silent host that would have no instance left without l, or NULL. It may have
 * lost only the masters, and still serve. Or it is dead, so it is spared only once. */
static const struct host *
spared_host(struct svcw *w, const struct leaver *l, uint64_t now_ms)
{
    const struct host *found = NULL;
    if (l->succession.heir == 0) {
        return NULL;
    }
    mu_list_each (struct host, h, &w->standings[HOST_SILENT], link) {
        if (!h->is_dead && h->known >= l->succession.since &&
            h->known < l->succession.heir) {
            h->spared_until_ms =
                h->spared_until_ms != 0 ? h->spared_until_ms : l->limit_at_ms;
            found = found == NULL && now_ms < h->spared_until_ms ? h : found;
        }
    }
    return found;
}

static void plan(struct svcw *w, struct leaver *l, uint64_t now_ms)
{
    uint64_t at_ms = now_ms + SVCW_PHRASE_MS;
    mu_heap_push(&w->due, &l->due, at_ms < l->limit_at_ms ? at_ms : l->limit_at_ms);
}

bool svcw_leave(struct svcw *w,
                const char *instance,
                uint64_t change,
                uint64_t limit_ms,
                uint64_t now_ms)
{
    return svcw_hand_over(w, instance, change, (struct svcw_succession){0}, limit_ms,
                          now_ms);
}

bool svcw_hand_over(struct svcw *w,
                    const char *instance,
                    uint64_t change,
                    struct svcw_succession succession,
                    uint64_t limit_ms,
                    uint64_t now_ms)
{
    if (mu_map_get(&w->leavers, instance) != NULL) {
        return true;
    }
    w->last_change = change > w->last_change ? change : w->last_change;
    const struct leaver draft = {
        .change = change,
        .succession = succession,
        .limit_at_ms = limit_ms < SVCW_NEVER - now_ms ? now_ms + limit_ms : SVCW_NEVER};
    if (w->by_applied.count == 0 && spared_host(w, &draft, now_ms) == NULL) {
        return false;
    }
    mu_list_each_safe (struct host, h, &w->standings[HOST_CURRENT], link) {
        if (h->applied < change) {
            set_standing(w, h, HOST_BEHIND, now_ms);
        }
    }
    struct leaver *l = MU_NEW(struct leaver);
    *l = draft;
    l->id = mu_map_add(&w->leavers, instance, l);
    mu_list_init(&l->reports);
    mu_heap_push(&w->idle, &l->idle, change);
    plan(w, l, now_ms);
    return true;
}

void svcw_ended(struct svcw *w, const char *instance)
{
    struct leaver *l = mu_map_get(&w->leavers, instance);
    if (l == NULL) {
        return;
    }
    mu_list_each_safe (struct report, r, &l->reports, link) {
        set_count(w, r->host, l, 0);
    }
    mu_heap_remove(&w->idle, &l->idle);
    mu_heap_remove(&w->due, &l->due);
    (void)mu_map_remove(&w->leavers, instance);
    free(l->phrase);
    free(l);
}

/* ---- decisions ---- */

/* The host that is furthest behind, if it is awaited and lacks the change. Or NULL. */
static const struct host *slowest_host(const struct svcw *w, uint64_t change)
{
    struct mu_heap_node *top = mu_heap_top(&w->by_applied);
    return top != NULL && top->key < change ? mu_container_of(top, struct host, place)
                                            : NULL;
}

static const struct host *silent_host(const struct svcw *w, uint64_t change)
{
    mu_list_each (const struct host, h, &w->standings[HOST_SILENT], link) {
        if (h->applied < change) {
            return h;
        }
    }
    return NULL;
}

/* The instance has connections, or `late` lacks its change. The caller frees the text. */
static char *phrase_of(const struct leaver *l, const struct host *late)
{
    if (l->report_count == 0 && l->idle.key == SPARED) {
        return mu_xasprintf("%s, which does not respond, to learn of the new instances",
                            late->name);
    }
    if (l->report_count == 0) {
        return mu_xasprintf("%s to stop sending traffic", late->name);
    }
    const char *name = mu_list_entry(l->reports.next, struct report, link)->host->name;
    size_t others = l->report_count - 1;
    if (others == 0) {
        return mu_xasprintf("%" PRIu64 " connection%s on %s to close", l->connections,
                            l->connections == 1 ? "" : "s", name);
    }
    return mu_xasprintf("%" PRIu64 " connections on %s and %zu other host%s to close",
                        l->connections, name, others, others == 1 ? "" : "s");
}

static void
let_go(struct svcw *w, struct leaver *l, enum svcw_reason why, const struct host *late)
{
    mu_auto_free char *id = mu_xstrdup(l->id);
    mu_auto_free char *phrase = why != SVCW_DRAINED ? phrase_of(l, late) : NULL;
    svcw_ended(w, id);
    w->outputs.let_go(w->arg, id, why, phrase);
}

/* Returns the time at which the next host becomes silent. */
static uint64_t settle_silence(struct svcw *w, uint64_t now_ms)
{
    mu_list_each_safe (struct host, h, &w->standings[HOST_BEHIND], link) {
        if (now_ms < h->since_ms + SVCW_SILENCE_MS) {
            return h->since_ms + SVCW_SILENCE_MS;
        }
        stop_awaiting(w, h);
        set_standing(w, h, HOST_SILENT, now_ms);
    }
    return SVCW_NEVER;
}

static void let_drained_go(struct svcw *w, struct leaver *l)
{
    const struct host *silent = silent_host(w, l->change);
    let_go(w, l, silent != NULL ? SVCW_SILENT_HOST : SVCW_DRAINED, silent);
}

static void settle_drained(struct svcw *w, uint64_t now_ms)
{
    struct mu_heap_node *top;
    while ((top = mu_heap_top(&w->idle)) != NULL && top->key != SPARED &&
           slowest_host(w, top->key) == NULL) {
        struct leaver *l = mu_container_of(top, struct leaver, idle);
        if (spared_host(w, l, now_ms) == NULL) {
            let_drained_go(w, l);
        } else {
            mu_heap_remove(&w->idle, top);
            mu_heap_push(&w->idle, top, SPARED);
        }
    }
}

/* After settle_drained(), each instance has connections, has a host that lacks its
 * change, or is SPARED. Returns the time at which the next instance is due. */
static uint64_t settle_due(struct svcw *w, uint64_t now_ms)
{
    struct mu_heap_node *top;
    while ((top = mu_heap_top(&w->due)) != NULL && top->key <= now_ms) {
        struct leaver *l = mu_container_of(top, struct leaver, due);
        const struct host *late = slowest_host(w, l->change);
        if (late == NULL && l->report_count == 0) {
            late = spared_host(w, l, now_ms);
        }
        if (late == NULL && l->report_count == 0) {
            let_drained_go(w, l);
            continue;
        }
        if (now_ms >= l->limit_at_ms) {
            let_go(w, l, SVCW_LIMIT, late);
            continue;
        }
        mu_heap_remove(&w->due, top);
        plan(w, l, now_ms);
        mu_auto_free char *phrase = phrase_of(l, late);
        if (l->phrase == NULL || strcmp(phrase, l->phrase) != 0) {
            free(l->phrase);
            l->phrase = mu_xstrdup(phrase);
            /* The callback may end the instance, and so free its id. */
            mu_auto_free char *id = mu_xstrdup(l->id);
            w->outputs.waits_for(w->arg, id, phrase);
        }
    }
    return top != NULL ? top->key : SVCW_NEVER;
}

uint64_t svcw_settle(struct svcw *w, uint64_t now_ms)
{
    uint64_t silence_ms = settle_silence(w, now_ms);
    settle_drained(w, now_ms);
    uint64_t due_ms = settle_due(w, now_ms);
    return silence_ms < due_ms ? silence_ms : due_ms;
}

/* ---- life ---- */

struct svcw *svcw_create(const struct svcw_outputs *outputs, void *arg)
{
    struct svcw *w = MU_NEW(struct svcw);
    w->outputs = *outputs;
    w->arg = arg;
    for (size_t i = 0; i < STANDINGS; i++) {
        mu_list_init(&w->standings[i]);
    }
    return w;
}

void svcw_destroy(struct svcw *w)
{
    if (w == NULL) {
        return;
    }
    mu_map_foreach_safe (e, &w->leavers) {
        svcw_ended(w, e->key);
    }
    mu_map_foreach_safe (e, &w->hosts) {
        svcw_host_gone(w, e->key);
    }
    mu_map_release(&w->leavers);
    mu_map_release(&w->hosts);
    mu_heap_release(&w->by_applied);
    mu_heap_release(&w->idle);
    mu_heap_release(&w->due);
    free(w);
}

const char *svcw_check(const struct svcw *w)
{
    size_t reports = 0;
    mu_map_foreach (e, &w->hosts) {
        const struct host *h = e->value;
        bool is_awaited = h->standing != HOST_SILENT;
        if (mu_heap_has(&h->place) != is_awaited ||
            (is_awaited && h->place.key != h->applied)) {
            return "a host has the wrong place among the awaited hosts";
        }
        if (!h->is_dead &&
            (h->standing == HOST_CURRENT) != (h->applied >= w->last_change)) {
            return "the standing of a host contradicts what it has applied";
        }
        reports += h->reports.count;
    }
    mu_map_foreach (e, &w->leavers) {
        const struct leaver *l = e->value;
        uint64_t sum = 0;
        mu_list_each (const struct report, r, &l->reports, link) {
            sum += r->count;
        }
        if (sum != l->connections || mu_heap_has(&l->idle) != (sum == 0)) {
            return "an instance miscounts its connections";
        }
        if (!mu_heap_has(&l->due) || l->due.key > l->limit_at_ms) {
            return "an instance could miss its limit";
        }
        reports -= l->report_count;
    }
    return reports != 0 ? "the hosts and the instances have different reports" : NULL;
}
