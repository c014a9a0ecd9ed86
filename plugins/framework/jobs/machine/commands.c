/* See commands.h. */
#include "machine/commands.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "launch/network.h"
#include "machine/attempts.h"
#include "machine/dependencies.h"
#include "machine/effects.h"
#include "machine/entries.h"
#include "machine/runs.h"
#include "machine/schedules.h"
#include "machine/store.h"
#include "machine/waiting.h"

/* The records of a job beside its definition, and the removal of its old version. */
#define JOB_EXTRA_BYTES 1024u
#define REASON_MAX 1000u

struct request {
    struct jobs_machine *m;
    const struct job_command *cmd;
    uint64_t token;
    struct mu_map puts;    /* id -> struct job */
    struct mu_map deletes; /* id -> struct jobs_entry */
    /* The job and the member that are being checked, for MU_E_INVALID. */
    const char *job_id, *path;
};

static bool refuse(struct request *q, int status, const char *fmt, ...) MU_PRINTF(3, 4);

/* Returns false, for the checks. */
static bool refuse(struct request *q, int status, const char *fmt, ...)
{
    char text[1024];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args); /* a longer text is cut */
    va_end(args);
    /* A store that does not work would hold the refusal back for ever. */
    struct jobs_effect *fx = q->m->store_fault != NULL
                                 ? jobs_effects_add(q->m->out, JOBS_FX_REPLY)
                                 : jobs_store_hold(q->m, JOBS_FX_REPLY);
    fx->token = q->token;
    fx->result.status = status;
    fx->result.text = mu_xstrdup(text);
    fx->result.job_id = mu_xstrdup(q->job_id);
    fx->result.path = status == MU_E_INVALID ? mu_xstrdup(q->path) : NULL;
    return false;
}

static void confirm(struct request *q, int64_t version_ms, const struct jobs_run *r)
{
    struct quota_detail quota = {0};
    mu_auto_free char *waits_for =
        r != NULL ? jobs_waiting_of_run(q->m, r, &quota) : NULL;
    struct jobs_effect *fx = jobs_store_hold(q->m, JOBS_FX_REPLY);
    fx->token = q->token;
    fx->result.version_ms = version_ms;
    fx->result.run = r != NULL ? jobs_row_create(q->m, r, waits_for, quota.text) : NULL;
}

static struct jobs_entry *find_or_refuse(struct request *q, const char *id)
{
    struct jobs_entry *e = id != NULL ? mu_omap_get(&q->m->entries, id) : NULL;
    if (e == NULL) {
        q->job_id = id;
        (void)refuse(q, MU_E_NOT_FOUND, "There is no job '%.200s'.",
                     id != NULL ? id : "");
    }
    return e;
}

/* ---- definitions ---- */

static bool check_schedule(struct request *q, const struct job *job)
{
    const struct jobs_lookups *l = &q->m->cfg.lookups;
    const struct cron_zone *zone;
    struct cron_line *line;
    struct mu_error err;
    if (job->schedule.id == NULL) {
        return true;
    }
    q->path = "/dependencies";
    if (job->dependencies.count > 0) {
        return refuse(q, MU_E_INVALID, "A job has a schedule or dependencies, not both.");
    }
    q->path = "/schedules(0)/timezone";
    if (l->zone(l->arg, job->schedule.timezone, &zone, &err) < 0) {
        return refuse(q, MU_E_INVALID, "%s", err.text);
    }
    q->path = "/schedules(0)/cron";
    if (cron_parse(job->schedule.cron, &line, &err) < 0) {
        return refuse(q, MU_E_INVALID, "%s", err.text);
    }
    cron_line_destroy(line);
    return true;
}

static bool check_network(struct request *q, const struct job *job)
{
    const struct jobs_lookups *l = &q->m->cfg.lookups;
    const struct jobs_entry *e = mu_omap_get(&q->m->entries, job->id);
    const struct mu_app *old = e != NULL ? e->def->task : NULL;
    const char *member;
    struct mu_error err;
    q->path = "/run/networks";
    if (launch_network_check(l->network, old, job->task, &member, &err) < 0) {
        return refuse(q, MU_E_INVALID, "%s", err.text);
    }
    return true;
}

/* lib/definitions/jobs checks the members. This checks what the machine relies on. */
static bool check_job(struct request *q, const struct job *job, size_t *total_bytes)
{
    size_t len = strlen(job->id);
    q->job_id = job->id;
    q->path = "/id";
    if (len == 0 || len > JOB_ID_MAX || strchr(job->id, '/') != NULL) {
        return refuse(q, MU_E_INVALID, "A job's id has 1 to %u characters, and no slash.",
                      JOB_ID_MAX);
    }
    size_t size = jobs_store_job_size(q->m, job);
    *total_bytes += size + JOB_EXTRA_BYTES;
    q->path = "/run";
    if (size > JOBS_DEFINITION_MAX_BYTES) {
        return refuse(q, MU_E_INVALID,
                      "The job '%s' needs %zu KB, but the registry stores at most %zu KB "
                      "for a job. Fetch large files as artifacts.",
                      job->id, size / 1024, JOBS_DEFINITION_MAX_BYTES / 1024);
    }
    return check_network(q, job) && check_schedule(q, job);
}

/* Another run would lack the image and the user, which came with the first one. */
static bool check_repeatable(struct request *q, const struct job *job)
{
    return job->agent_id == NULL ||
           refuse(q, MU_E_CONFLICT,
                  "Muster has made the job '%s' for one run, so it cannot run again.",
                  job->id);
}

static bool check_parent(struct request *q, const char *id, struct mu_map *named)
{
    const struct jobs_entry *e = mu_omap_get(&q->m->entries, id);
    if (mu_map_put(named, id, q) != NULL) {
        return refuse(q, MU_E_INVALID,
                      "The job '%s' names '%.200s' twice as a dependency.", q->job_id,
                      id);
    }
    if (mu_map_get(&q->puts, id) != NULL) {
        return true;
    }
    if (e == NULL || mu_map_get(&q->deletes, id) != NULL) {
        return refuse(
            q, MU_E_INVALID,
            "The job '%s' depends on '%.200s', but there is no such job. Create "
            "that one first.",
            q->job_id, id);
    }
    return !e->def->is_once ||
           refuse(q, MU_E_INVALID,
                  "The job '%s' depends on '%s', which 'muster job run' has made for one "
                  "run. Store a definition for that one first.",
                  q->job_id, id);
}

static bool check_parents(struct request *q, const struct job *job)
{
    struct mu_map named;
    bool is_good = true;
    mu_map_init(&named, q->m->cfg.seed);
    q->job_id = job->id;
    q->path = "/dependencies";
    for (size_t i = 0; i < job->dependencies.count && is_good; i++) {
        is_good = check_parent(q, job->dependencies.v[i], &named);
    }
    mu_map_release(&named);
    return is_good;
}

static bool check_expected(struct request *q)
{
    const struct mu_pairs *expected = q->cmd->expected;
    for (size_t i = 0; expected != NULL && i < expected->count; i++) {
        const struct jobs_entry *e = mu_omap_get(&q->m->entries, expected->v[i].key);
        char version[24];
        (void)snprintf(version, sizeof(version), "%" PRId64,
                       e != NULL ? e->def->version_ms : 0);
        if (strcmp(version, expected->v[i].value) != 0) {
            q->job_id = expected->v[i].key;
            return refuse(q, MU_E_CONFLICT,
                          "Somebody else has %s the job '%.200s' meanwhile. Look at it, "
                          "and try again.",
                          e == NULL                                ? "deleted"
                          : strcmp(expected->v[i].value, "0") == 0 ? "created"
                                                                   : "changed",
                          q->job_id);
        }
    }
    return true;
}

static bool check_delete(struct request *q, const struct jobs_entry *e)
{
    q->job_id = e->id;
    mu_omap_foreach (child, &e->children) {
        /* check_parents() has seen the new versions. */
        if (mu_map_get(&q->deletes, child->key) == NULL &&
            mu_map_get(&q->puts, child->key) == NULL) {
            return refuse(
                q, MU_E_CONFLICT,
                "The job '%s' depends on '%s'. Change or delete that job first.",
                child->key, e->id);
        }
    }
    return e->active_count == 0 || q->cmd->force ||
           refuse(q, MU_E_CONFLICT,
                  "The job '%s' has active runs. Stop them first, or force the deletion.",
                  e->id);
}

static bool collect_changes(struct request *q)
{
    const struct job_command *cmd = q->cmd;
    size_t total_bytes = cmd->id_count * JOB_EXTRA_BYTES / 4;
    for (size_t i = 0; i < cmd->id_count; i++) {
        struct jobs_entry *e = find_or_refuse(q, cmd->ids[i]);
        if (e == NULL) {
            return false;
        }
        mu_map_put(&q->deletes, e->id, e);
    }
    for (size_t i = 0; i < cmd->job_count; i++) {
        const struct job *job = cmd->jobs[i];
        if (!check_job(q, job, &total_bytes) || !check_repeatable(q, job)) {
            return false;
        }
        q->path = "/id";
        if (mu_map_put(&q->puts, job->id, (void *)(uintptr_t)job) != NULL ||
            mu_map_get(&q->deletes, job->id) != NULL) {
            return refuse(q, MU_E_INVALID, "The request names the job '%s' twice.",
                          job->id);
        }
    }
    q->job_id = NULL;
    return total_bytes <= JOBS_COMMAND_MAX_BYTES ||
           refuse(
               q, MU_E_LIMIT,
               "These jobs need more than the %zu MB that the registry stores at once. "
               "Send them in several parts.",
               JOBS_COMMAND_MAX_BYTES / 1024 / 1024);
}

static bool check_put(struct request *q)
{
    if (!check_expected(q) || !collect_changes(q)) {
        return false;
    }
    mu_map_foreach (e, &q->puts) {
        if (!check_parents(q, e->value)) {
            return false;
        }
    }
    mu_map_foreach (e, &q->deletes) {
        if (!check_delete(q, e->value)) {
            return false;
        }
    }
    q->job_id = jobs_dependencies_find_cycle(q->m, &q->puts);
    q->path = "/dependencies";
    return q->job_id == NULL ||
           refuse(
               q, MU_E_INVALID,
               "The job '%s' would depend on itself. Remove a dependency of the cycle.",
               q->job_id);
}

static int64_t next_version_ms(const struct jobs_machine *m)
{
    return m->now.wall_ms > m->version_ms ? m->now.wall_ms : m->version_ms + 1;
}

/* A definition that has not changed keeps its version, and nothing is stored. */
static struct jobs_entry *
put_one(struct jobs_machine *m, const struct job *job, bool is_once, int64_t version_ms)
{
    struct jobs_entry *e = mu_omap_get(&m->entries, job->id);
    struct job *def = job_clone(job);
    if (job->task->is_private &&
        !launch_network_admits(m->cfg.lookups.network, e != NULL ? e->def->task : NULL,
                               job->task)) {
        struct mu_app *task = mu_app_clone(job->task);
        task->is_private = false;
        mu_app_unref(def->task);
        def->task = task;
    }
    def->is_once = is_once;
    def->version_ms = version_ms;
    if (e == NULL || !job_same(e->def, def)) {
        m->version_ms = version_ms;
        e = jobs_entry_put(m, def);
    }
    job_unref(def);
    return e;
}

static void apply_put(struct request *q)
{
    struct jobs_machine *m = q->m;
    int64_t new_ms = next_version_ms(m), newest_ms = 0;
    /* A time that has passed belongs to the old schedule. */
    mu_map_foreach (put, &q->puts) {
        struct jobs_entry *e = mu_omap_get(&m->entries, put->key);
        if (e != NULL) {
            jobs_schedule_catch_up(m, e);
            jobs_store_cut(m);
        }
    }
    mu_map_foreach (put, &q->puts) {
        int64_t version_ms = put_one(m, put->value, false, new_ms)->def->version_ms;
        newest_ms = version_ms > newest_ms ? version_ms : newest_ms;
    }
    mu_map_foreach (put, &q->puts) {
        jobs_dependencies_link(m, mu_omap_get(&m->entries, put->key));
    }
    mu_map_foreach (e, &q->deletes) {
        jobs_entry_unstore(m, e->value);
    }
    confirm(q, newest_ms, NULL);
    mu_map_foreach (e, &q->deletes) {
        jobs_entry_delete(m, e->value);
    }
}

static void take_put(struct request *q)
{
    if (!check_put(q)) {
        return;
    }
    if (q->cmd->dry_run) {
        confirm(q, next_version_ms(q->m), NULL);
    } else {
        apply_put(q);
    }
}

/* ---- runs ---- */

static bool check_run_id(struct request *q, const char *id)
{
    enum { DIGITS = 14 };
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    q->path = "/id";
    return id == NULL ||
           (strlen(id) == JOB_RUN_ID_LEN && strspn(id, "0123456789") >= DIGITS &&
            strspn(id, letters) == JOB_RUN_ID_LEN &&
            strcmp(id + DIGITS, JOBS_DUE_SUFFIX) != 0) ||
           refuse(q, MU_E_INVALID,
                  "A run's id is 14 digits and then five letters or digits, other than "
                  "'" JOBS_DUE_SUFFIX "'.");
}

static bool
check_once(struct request *q, const struct job *job, const struct jobs_entry *e)
{
    const struct jobs_machine *m = q->m;
    size_t size = 0;
    if (!check_job(q, job, &size)) {
        return false;
    }
    q->path = job->schedule.id != NULL ? "/schedules" : "/dependencies";
    if (job->schedule.id != NULL || job->dependencies.count > 0) {
        return refuse(q, MU_E_INVALID,
                      "A job for one run has neither a schedule nor dependencies.");
    }
    if (e != NULL && !e->def->is_once) {
        return refuse(
            q, MU_E_EXISTS,
            "There is a stored job '%s'. Choose another name, or start that job "
            "with 'muster job start'.",
            e->id);
    }
    return e != NULL || m->once_count < m->cfg.once_max || m->expiries.count > 0 ||
           refuse(q, MU_E_LIMIT,
                  "%zu jobs of 'muster job run' are active, which is the limit. Wait for "
                  "one to finish.",
                  m->once_count);
}

static bool check_start(struct request *q, const struct job *once, struct jobs_entry *e)
{
    const struct mu_app *release = q->cmd->release;
    if (once != NULL && !check_once(q, once, e)) {
        return false;
    }
    if (once == NULL && !check_repeatable(q, e->def)) {
        return false;
    }
    if (e != NULL && e->active_count >= q->m->cfg.active_max) {
        return refuse(q, MU_E_LIMIT,
                      "The job '%s' has %zu active runs, which is the limit. Stop one, "
                      "or wait for one to finish.",
                      e->id, e->active_count);
    }
    return release == NULL ||
           jobs_store_app_size(q->m, release) <= JOBS_DEFINITION_MAX_BYTES ||
           refuse(q, MU_E_INVALID,
                  "The definition of %.200s is too large to be stored with a run.",
                  release->id);
}

static void take_start(struct request *q)
{
    struct jobs_machine *m = q->m;
    const struct job_command *cmd = q->cmd;
    const struct job *once = cmd->job_count > 0 ? cmd->jobs[0] : NULL;
    struct jobs_entry *e = once != NULL ? mu_omap_get(&m->entries, once->id)
                                        : find_or_refuse(q, cmd->job_id);
    if ((e == NULL && once == NULL) || !check_run_id(q, cmd->run_id)) {
        return;
    }
    struct jobs_run *r =
        e != NULL && cmd->run_id != NULL ? jobs_run_find(e, cmd->run_id) : NULL;
    if (r != NULL) {
        confirm(q, r->rec.version_ms, r);
        return;
    }
    if (!check_start(q, once, e)) {
        return;
    }
    if (cmd->dry_run) {
        confirm(q, next_version_ms(m), NULL);
        return;
    }
    while (e == NULL && m->once_count >= m->cfg.once_max && m->expiries.count > 0) {
        jobs_entries_expire_one(m);
    }
    e = once != NULL ? put_one(m, once, true, next_version_ms(m)) : e;
    char id[JOB_RUN_ID_LEN + 1];
    jobs_run_make_id(m, e, m->now.wall_ms, NULL, id);
    const struct jobs_start s = {
        .id = cmd->run_id != NULL ? cmd->run_id : id,
        .cause = cmd->release != NULL && e->def->agent_id == NULL ? JOB_BY_RELEASE
                                                                  : JOB_BY_HAND,
        .release = cmd->release,
    };
    confirm(q, e->def->version_ms, jobs_run_start(m, e, &s));
}

static void take_stop(struct request *q)
{
    const struct job_command *cmd = q->cmd;
    struct jobs_entry *e = find_or_refuse(q, cmd->job_id);
    const char *id = cmd->run_id != NULL ? cmd->run_id : "";
    struct jobs_run *r = e != NULL ? jobs_run_find(e, id) : NULL;
    if (r == NULL) {
        if (e != NULL) {
            (void)refuse(q, MU_E_NOT_FOUND, "The job '%s' has no run '%.40s'.", e->id,
                         id);
        }
        return;
    }
    if (r->live != NULL && !cmd->dry_run) {
        const char *usual = cmd->force ? "A user has stopped the run by force."
                                       : "A user has stopped the run.";
        mu_auto_free char *reason =
            mu_xstrndup(cmd->reason != NULL ? cmd->reason : usual, REASON_MAX);
        /* A run that is being stopped keeps its first reason, unless this stop is forced.
         */
        if (r->rec.reason == NULL || cmd->force) {
            r->rec.is_stopped_by_user = cmd->reason == NULL || cmd->is_by_user;
        }
        jobs_attempt_stop(q->m, r, cmd->force ? JOBS_STOP_FORCED : JOBS_STOP_PLAIN,
                          reason);
    }
    confirm(q, r->rec.version_ms, r);
}

void jobs_command_take(struct jobs_machine *m,
                       const struct job_command *cmd,
                       uint64_t token)
{
    struct request q = {.m = m, .cmd = cmd, .token = token};
    mu_map_init(&q.puts, m->cfg.seed);
    mu_map_init(&q.deletes, m->cfg.seed);
    if (m->status == JOBS_STOPPED) {
        (void)refuse(&q, MU_E_NOT_LEADER, "This master does not lead.");
    } else if (m->status == JOBS_LOADING) {
        (void)refuse(&q, MU_E_UNAVAILABLE, "The leader is loading the jobs. Try again.");
    } else if (m->store_fault != NULL) {
        (void)refuse(&q, MU_E_UNAVAILABLE,
                     "The registry stores nothing at the moment: %s.", m->store_fault);
    } else if (cmd->type == JOB_CMD_PUT) {
        take_put(&q);
    } else if (cmd->type == JOB_CMD_START) {
        take_start(&q);
    } else {
        MU_PRE(cmd->type == JOB_CMD_STOP);
        take_stop(&q);
    }
    mu_map_release(&q.puts);
    mu_map_release(&q.deletes);
}
