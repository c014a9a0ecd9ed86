/* See health.h. */
#include "health.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <muster/time.h>

#include "kit/json_members.h"
#include "paxos/health.h"

static void gauge(const struct rlog_driver *d, const char *what, double value)
{
    char name[160];
    bool is_registrar = strcmp(d->name, "master") == 0; /* Mesos has this log, too */
    (void)snprintf(name, sizeof(name), "%s%s/log/%s", is_registrar ? "" : "registry/",
                   is_registrar ? "registrar" : d->name, what);
    d->host->gauge_set(d->host, name, value);
}

/* The gauge `role`: from 0 (failed) to 5 (leading). */
static double number_of(const char *role)
{
    static const char *const roles[] = {"failed",    "starting", "recovering",
                                        "following", "elected",  "leading"};
    size_t i = 0;
    while (i + 1 < sizeof(roles) / sizeof(roles[0]) && strcmp(role, roles[i]) != 0) {
        i++;
    }
    return (double)i;
}

/* Return false if the host does not measure these times, or the log is closing. */
static bool get_times(const struct rlog_driver *d, struct mu_journal_stats *out)
{
    const struct mu_host *host = d->host;
    *out = (struct mu_journal_stats){.struct_size = sizeof(*out)};
    if (host->journal_stats == NULL || d->is_closing) {
        return false;
    }
    host->journal_stats(d->journal, out);
    return true;
}

static double as_ms(uint64_t us)
{
    return (double)us / 1000;
}

static void publish_times(const struct rlog_driver *d)
{
    struct mu_journal_stats t;
    if (!get_times(d, &t) || t.groups == 0) {
        return;
    }
    gauge(d, "fsync_ms", as_ms(t.last_us));
    gauge(d, "fsync_ms/count", (double)t.groups);
    gauge(d, "fsync_ms/max", as_ms(t.max_us));
    gauge(d, "fsync_ms/p50", as_ms(t.p50_us));
    gauge(d, "fsync_ms/p90", as_ms(t.p90_us));
    gauge(d, "fsync_ms/p99", as_ms(t.p99_us));
}

void rlog_health_publish(const struct rlog_driver *d)
{
    struct paxos_view v;
    struct paxos_health h;
    size_t members = 0, up = 0;
    paxos_view(d->machine, &v);
    paxos_health(d->machine, &h);
    for (size_t i = 0; i < h.count; i++) {
        members += h.v[i].is_member;
        up += h.v[i].is_member && h.v[i].up;
    }
    gauge(d, "recovered", v.status == PAXOS_VOTING && v.failed == 0);
    gauge(d, "ensemble_size", (double)v.reachable);
    gauge(d, "quorum", v.quorum);
    gauge(d, "position", (double)v.committed);
    gauge(d, "last_position", (double)h.last);
    gauge(d, "behind", (double)h.behind);
    gauge(d, "leading", v.leads);
    gauge(d, "waiting", (double)(v.in_flight + v.waiting));
    gauge(d, "role", number_of(h.role));
    gauge(d, "members", (double)members);
    gauge(d, "members_up", (double)up);
    gauge(d, "ballot_epoch", (double)v.promised.epoch);
    gauge(d, "ballot_round", v.promised.round);
    gauge(d, "size_bytes", (double)d->host->journal_size(d->journal));
    publish_times(d);
}

void rlog_health_retract(const struct rlog_driver *d)
{
    /* A gauge keeps its last value. Without this reset, a closed log would still look
     * healthy. */
    gauge(d, "recovered", 0);
    gauge(d, "leading", 0);
    gauge(d, "role", 0);
}

/* Write the id as text, as `muster log` does. JavaScript's numbers are not exact enough
 * for it. */
static void write_id(struct mu_jw *w, const char *key, uint64_t id)
{
    char text[24];
    (void)snprintf(text, sizeof(text), "%016" PRIx64, id);
    mu_jw_kv_string(w, key, text);
}

static void write_ms(struct mu_jw *w, const char *key, uint64_t us)
{
    mu_jw_key(w, key);
    mu_jw_double(w, as_ms(us));
}

static void write_times(const struct rlog_driver *d, struct mu_jw *w)
{
    struct mu_journal_stats t;
    if (!get_times(d, &t)) {
        return;
    }
    plug_kv_object(w, "fsync");
    plug_kv_uint(w, "count", t.groups);
    write_ms(w, "last_ms", t.last_us);
    write_ms(w, "max_ms", t.max_us);
    write_ms(w, "p50_ms", t.p50_us);
    write_ms(w, "p90_ms", t.p90_us);
    write_ms(w, "p99_ms", t.p99_us);
    mu_jw_object_end(w);
}

static void write_member(const struct rlog_driver *d,
                         const struct paxos_member_health *m,
                         struct mu_jw *w)
{
    char since[MU_TIME_TEXT];
    /* The machine knows only the monotonic clock, and an operator needs the time of
     * day. */
    uint64_t ago_ms = d->host->now_ms(d->host) - m->since_ms;
    mu_time_format(d->host->wall_ms(d->host) - (int64_t)ago_ms, since);
    mu_jw_object_begin(w);
    write_id(w, "id", m->id);
    mu_jw_kv_string(w, "address", m->address);
    mu_jw_kv_bool(w, "self", m->is_self);
    mu_jw_kv_bool(w, "member", m->is_member);
    mu_jw_kv_bool(w, "up", m->up);
    if (m->was_seen) {
        mu_jw_kv_string(w, "since", since);
    } else {
        mu_jw_key(w, "since"); /* the time is not known */
        mu_jw_null(w);
    }
    mu_jw_object_end(w);
}

void rlog_health_describe(const struct rlog_driver *d, struct mu_jw *w)
{
    struct paxos_view v;
    struct paxos_health h;
    struct mu_buf why;
    paxos_view(d->machine, &v);
    paxos_health(d->machine, &h);
    mu_jw_kv_string(w, "role", h.role);
    write_id(w, "replica_id", v.id);
    mu_jw_kv_bool(w, "votes", v.status == PAXOS_VOTING && v.failed == 0);
    plug_kv_uint(w, "quorum", v.quorum);
    plug_kv_object(w, "ballot");
    plug_kv_uint(w, "epoch", v.promised.epoch);
    plug_kv_uint(w, "round", v.promised.round);
    write_id(w, "replica_id", v.promised.replica);
    mu_jw_object_end(w);
    plug_kv_uint(w, "committed", v.committed);
    plug_kv_uint(w, "last", h.last);
    plug_kv_uint(w, "behind", h.behind);
    plug_kv_uint(w, "waiting", v.in_flight + v.waiting);
    plug_kv_uint(w, "size_bytes", d->host->journal_size(d->journal));
    write_times(d, w);
    plug_kv_array(w, "members");
    for (size_t i = 0; i < h.count; i++) {
        write_member(d, &h.v[i], w);
    }
    mu_jw_array_end(w);
    mu_buf_init(&why, 4096);
    rlog_health_explain(d, &why);
    if (why.len > 0) {
        mu_jw_kv_string(w, "waiting_for", mu_buf_str(&why));
    }
    mu_buf_release(&why);
}

void rlog_health_explain(const struct rlog_driver *d, struct mu_buf *out)
{
    if (d->status < 0) {
        mu_buf_puts(out, d->error.text);
    } else {
        paxos_explain(d->machine, out);
    }
}
