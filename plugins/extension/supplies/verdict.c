/* See verdict.h. */
#include "verdict.h"

#include <muster/buf.h>
#include <muster/time.h>

#include "interfaces/supplies.h"
#include "kit/alloc.h"
#include "views/problem_keys.h"

#define DAY_MS (INT64_C(24) * 3600 * 1000)
enum {
    SHOWN_MAX = 10,
    /* Placement avoids a host this many percentage points before it is a problem. */
    TIGHT_POINTS = 10,
    /* An agent with fewer ports has them for certain apps, which are meant to take all.
     */
    PORTS_MIN = 10,
};

/* With less left, writes fail, so the disk explains the other problems of its host. */
enum { FULL_MB = 64, FULL_PERCENT = 98, FULL_FILES = 100 };

static void tell_once(struct sup_verdict *v, const struct mu_finding *f)
{
    if (mu_map_put(&v->told, f->key, v) == NULL &&
        (v->reader->is_survey || v->told.count <= SHOWN_MAX)) {
        v->reader->tell(v->reader->arg, f, NULL);
    }
}

/* `kind` and `detail` make the key. These two functions free `text`. */
static void tell_of_disk(struct sup_verdict *v,
                         const struct sup_subject *s,
                         const char *kind,
                         const char *detail,
                         char *text,
                         bool is_full)
{
    mu_auto_free char *key = plug_format("%s/%s%s", kind, s->host, detail);
    mu_auto_free char *command =
        s->is_agent ? plug_format("muster node show %s", s->host) : NULL;
    /* An alert would begin again when it loses its cause, so it gets none. */
    mu_auto_free char *cause = is_full && !v->reader->is_survey
                                   ? plug_format(PLUG_CAUSE_FULL_DISK "%s", s->host)
                                   : NULL;
    tell_once(v, &(struct mu_finding){
                     .key = key, .text = text, .command = command, .cause = cause});
    free(text);
}

static void tell_of_host(struct sup_verdict *v,
                         const struct sup_subject *s,
                         const char *kind,
                         const char *detail,
                         char *text)
{
    tell_of_disk(v, s, kind, detail, text, false);
}

/* Rounded up, as df does. */
static uint32_t percent_of(struct sup_amount a)
{
    return a.all == 0 ? 0
                      : 100 - (uint32_t)(100 * (double)(a.all - a.used) / (double)a.all);
}

static const char *visible_id(const struct sup_verdict *v, const struct sup_consumer *c)
{
    bool may_see =
        v->host == NULL || v->reader->is_survey ||
        v->host->may(v->host, v->reader->principal, MU_ACTION_VIEW_APPS, c->id);
    return may_see ? c->id : "another app";
}

/* Merge the two sorted lists. A user below 1 MB is not worth a mention. */
static void
put_disk_users(const struct sup_verdict *v, const struct sup_disk *d, struct mu_buf *out)
{
    const struct sup_consumer *log = d->logs, *volume = d->volumes;
    for (size_t i = 0; i < SUP_CONSUMERS_MAX; i++) {
        bool is_log = log->bytes > volume->bytes;
        const struct sup_consumer *c = is_log ? log++ : volume++;
        if (c->bytes >> 20 == 0) {
            return;
        }
        (void)mu_buf_printf(
            out, "%s%s of %s %" PRIu64 " MB",
            i > 0 ? ", " : ". Largest users: ", is_log ? "logs" : "volumes",
            visible_id(v, c), c->bytes >> 20);
    }
}

static const char *advise_on_disk(const struct sup_disk *d)
{
    if (d->logs[0].bytes > d->volumes[0].bytes) {
        return ". The logging option 'max-size' limits a service's logs";
    }
    return d->volumes[0].bytes > 0
               ? ". 'muster volume move' takes a volume to another host"
               : "";
}

static void
judge_disk(struct sup_verdict *v, const struct sup_subject *s, const struct sup_disk *d)
{
    if (percent_of(d->bytes) > v->rules.disk_percent) {
        uint64_t free_mb = (d->bytes.all - d->bytes.used) >> 20;
        bool is_much = free_mb >= 10240;
        MU_AUTO_BUF(users, 4096);
        put_disk_users(v, d, &users);
        char *text = plug_format(
            "the disk %s of %s is %u%% full, with %" PRIu64
            " %s left for %s%s. Free some space, or enlarge the disk%s",
            d->mount, s->host, percent_of(d->bytes), is_much ? free_mb >> 10 : free_mb,
            is_much ? "GB" : "MB", d->purpose, mu_buf_str(&users), advise_on_disk(d));
        tell_of_disk(v, s, "disk", d->mount, text,
                     free_mb < FULL_MB && percent_of(d->bytes) >= FULL_PERCENT);
    }
    if (percent_of(d->inodes) > v->rules.disk_percent) {
        char *text =
            plug_format("the disk %s of %s uses %u%% of its inodes, with %" PRIu64
                        " files left for %s. Delete files: 'du --inodes -x' finds them",
                        d->mount, s->host, percent_of(d->inodes),
                        d->inodes.all - d->inodes.used, d->purpose);
        tell_of_disk(v, s, "inodes", d->mount, text,
                     d->inodes.all - d->inodes.used < FULL_FILES);
    }
}

struct plug_host_memory sup_rate_memory(const struct sup_rules *rules,
                                        const struct sup_memory *m)
{
    struct sup_amount a = m->host;
    if (m->slice.all > 0 && m->slice.all - m->slice.used < a.all - a.used) {
        a = m->slice;
    }
    struct plug_host_memory rated = {a.used, a.all, PLUG_MEMORY_AMPLE};
    if (m->had_oom || percent_of(a) > rules->memory_percent) {
        rated.level = PLUG_MEMORY_LOW;
    } else if (percent_of(a) + TIGHT_POINTS > rules->memory_percent) {
        rated.level = PLUG_MEMORY_TIGHT;
    }
    return rated;
}

static void
put_consumers(const struct sup_verdict *v, const struct sup_memory *m, struct mu_buf *out)
{
    if (m->largest[0].id == NULL) {
        return;
    }
    (void)mu_buf_puts(out, ". Largest consumers: ");
    for (size_t i = 0; i < SUP_CONSUMERS_MAX && m->largest[i].id != NULL; i++) {
        const struct sup_consumer *c = &m->largest[i];
        (void)mu_buf_printf(out, "%s%s %" PRIu64 " MB", i > 0 ? ", " : "",
                            visible_id(v, c), c->bytes >> 20);
    }
    if (m->host.used > m->task_bytes) {
        (void)mu_buf_printf(out, "; outside of tasks %" PRIu64 " MB",
                            (m->host.used - m->task_bytes) >> 20);
    }
}

static void judge_memory(struct sup_verdict *v, const struct sup_subject *s)
{
    const struct sup_memory *m = &s->report.memory;
    const struct plug_host_memory rated = sup_rate_memory(&v->rules, m);
    if (rated.level != PLUG_MEMORY_LOW) {
        return;
    }
    MU_AUTO_BUF(consumers, 4096);
    put_consumers(v, m, &consumers);
    char *text = plug_format(
        "%s %s: %" PRIu64 " of %" PRIu64 " MB are available%s%s. %s", s->host,
        m->had_oom
            ? "ran out of memory in the last 10 minutes, and the kernel killed a process"
            : "is low on memory",
        (rated.all_bytes - rated.used_bytes) >> 20, rated.all_bytes >> 20,
        rated.all_bytes != m->host.all ? " to tasks" : "", mu_buf_str(&consumers),
        consumers.len > 0 ? "Set memory limits, or add memory or a host"
                          : "Find the cause with 'top' there, or add memory");
    tell_of_host(v, s, "memory", "", text);
}

static void judge_counts(struct sup_verdict *v, const struct sup_subject *s)
{
    const struct sup_report *r = &s->report;
    /* A process turns clients away well before its last file. */
    if (percent_of(r->files) > 66) {
        char *text = plug_format(
            "the %s on %s has %" PRIu64 " of at most %" PRIu64
            " open files. Raise LimitNOFILE of its service, and restart it",
            s->is_agent ? "agent" : "master", s->host, r->files.used, r->files.all);
        tell_of_host(v, s, "files", s->is_agent ? "/agent" : "/master", text);
    }
    if (plug_is_scarce(r->pids.used, r->pids.all)) {
        char *text = plug_format("the tasks on %s have %" PRIu64 " of at most %" PRIu64
                                 " processes and threads. Find the task with "
                                 "'systemd-cgtop -t' there, and give it a pids_limit",
                                 s->host, r->pids.used, r->pids.all);
        tell_of_host(v, s, "pids", "", text);
    }
    if (plug_is_scarce(r->connections.used, r->connections.all)) {
        char *text =
            plug_format("the kernel of %s tracks %" PRIu64 " of at most %" PRIu64
                        " connections. Raise net.netfilter.nf_conntrack_max with sysctl",
                        s->host, r->connections.used, r->connections.all);
        tell_of_host(v, s, "connections", "", text);
    }
}

/* A certificate for many years is renewed by hand, which needs more time. */
static int64_t notice_ms_of(const struct sup_rules *rules,
                            const struct sup_certificate *c)
{
    if (rules->notice_ms != 0) {
        return rules->notice_ms;
    }
    int64_t part_ms = (c->until_ms - c->from_ms) / 12;
    return part_ms < 14 * DAY_MS   ? 14 * DAY_MS
           : part_ms > 90 * DAY_MS ? 90 * DAY_MS
                                   : part_ms;
}

static void judge_certificate(struct sup_verdict *v,
                              const struct sup_subject *s,
                              const struct sup_certificate *c)
{
    if (c->until_ms - v->wall_ms > notice_ms_of(&v->rules, c)) {
        return;
    }
    char end[MU_TIME_TEXT];
    mu_time_format(c->until_ms, end);
    const char *verb = c->until_ms > v->wall_ms ? "expires" : "has expired";
    if (c->kind == SUP_AUTHORITY) {
        mu_auto_free char *key = plug_format("authority/%s", end);
        mu_auto_free char *text = plug_format(
            "the certificate of the CA that has signed %s of %s %s on %.10s. Replace it "
            "on all hosts: see 'Change passwords and the CA' in the manual",
            c->source, s->host, verb, end);
        tell_once(v, &(struct mu_finding){.key = key, .text = text});
        return;
    }
    const char *remedy =
        c->kind == SUP_ZOOKEEPER
            ? "Remove this master with 'muster master remove', and let it join again"
            : "Replace the file, which needs no restart. For the files of 'muster init', "
              "see 'Change passwords and the CA' in the manual";
    mu_auto_free char *detail = plug_format("/%s/%.10s", c->source, end);
    char *text = plug_format("the certificate of %s (%s) %s on %.10s. %s", s->host,
                             c->source, verb, end, remedy);
    tell_of_host(v, s, "own-certificate", detail, text);
}

static void tell_of_hung_disk(struct sup_verdict *v, const struct sup_subject *s)
{
    mu_auto_free char *key = plug_format(PLUG_KEY_HUNG_DISK "%s", s->host);
    mu_auto_free char *text =
        plug_format("the disk of %s hangs: a write to --work_dir has waited for %" PRIu64
                    " s. Check the storage and 'dmesg' on that host, or power it off",
                    s->host, s->report.hung_ms / 1000);
    tell_once(v, &(struct mu_finding){.key = key, .text = text});
}

/* This outlasts the problem of a launch that the restart has broken (BAD_HOST_MINUTES).
 */
enum { RESTART_SHOWN_MS = 11 * 60 * 1000 };

static void tell_of_engine_restart(struct sup_verdict *v, const struct sup_subject *s)
{
    uint64_t age_ms = s->report.engine_age_ms;
    if (age_ms == 0 || age_ms > RESTART_SHOWN_MS || v->reader->is_survey) {
        return;
    }
    mu_auto_free char *key = plug_format(PLUG_KEY_ENGINE_RESTART "%s", s->host);
    mu_auto_free char *when =
        age_ms < 120000 ? plug_strdup("has just restarted")
                        : plug_format("restarted %" PRIu64 " min ago", age_ms / 60000);
    mu_auto_free char *text = plug_format(
        "the Docker engine of %s %s, which stopped all its containers", s->host, when);
    const struct mu_finding f = {
        .key = key, .text = text, .since_ms = s->heard_ms - (int64_t)age_ms};
    /* It is no problem by itself, so it does not count towards SHOWN_MAX. */
    v->reader->tell(v->reader->arg, &f, NULL);
}

static void tell_of_clock(void *verdict, const char *host, char *text)
{
    mu_auto_free char *key = plug_format("clock/%s", host);
    tell_once(verdict, &(struct mu_finding){.key = key, .text = text});
    free(text);
}

void sup_verdict_add(struct sup_verdict *v, const struct sup_subject *s)
{
    const struct sup_report *r = &s->report;
    for (size_t i = 0; i < r->certificates.count; i++) {
        judge_certificate(v, s, &r->certificates.v[i]);
    }
    if (s->ports.all >= PORTS_MIN && plug_is_scarce(s->ports.used, s->ports.all)) {
        char *text = plug_format(
            "tasks have %" PRIu64 " of the %" PRIu64
            " ports of %s. Add a host, or add ports to the agent's --resources",
            s->ports.used, s->ports.all, s->host);
        tell_of_host(v, s, "ports", "", text);
    }
    if (s->is_stale) {
        return;
    }
    for (size_t i = 0; i < r->disks.count; i++) {
        judge_disk(v, s, &r->disks.v[i]);
    }
    judge_memory(v, s);
    judge_counts(v, s);
    if (r->wall_ms != 0) {
        sup_clocks_add(&v->clocks, s->host, r->wall_ms - s->heard_ms, s->delay_ms);
    }
    tell_of_engine_restart(v, s);
    if (r->engine_problem != NULL) {
        char *text = plug_format("the Docker engine of %s fails its test: %s", s->host,
                                 r->engine_problem);
        tell_of_host(v, s, "engine-test", "", text);
    }
    if (r->hung_ms > 0) {
        tell_of_hung_disk(v, s);
    } else if (r->failure != NULL) {
        char *text =
            plug_format("a disk of %s cannot be measured: %s", s->host, r->failure);
        tell_of_host(v, s, "unmeasured", "", text);
    }
}

void sup_verdict_end(struct sup_verdict *v)
{
    sup_clocks_judge(&v->clocks, tell_of_clock, v);
    if (!v->reader->is_survey && v->told.count > SHOWN_MAX) {
        mu_auto_free char *text = plug_format(
            "hosts have %zu more such problems. 'muster node list' shows their disks",
            v->told.count - SHOWN_MAX);
        const struct mu_finding f = {.key = "supplies", .text = text};
        v->reader->tell(v->reader->arg, &f, NULL);
    }
    mu_map_release(&v->told);
}
