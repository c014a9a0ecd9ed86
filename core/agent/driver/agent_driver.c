/* See agent_driver.h.
 *
 * Most effects need an answer. The driver creates a `struct question` for each such
 * effect. The callback turns the answer into an event for the machine, and frees the
 * question.
 *
 * If a plugin refuses the call, or if the driver can answer by itself, answer_later()
 * sends the event. So the machine always gets its answer, and always from the loop. */
#include "agent/driver/agent_driver.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <muster/time.h>

#include <muster/plugin.h>

#include "agent/codec/agent_json.h"
#include "agent/driver/attach/attacher.h"
#include "agent/driver/channel_dialer.h"
#include "agent/driver/disk/cleaner.h"
#include "agent/driver/disk/keeper.h"
#include "agent/driver/disk/local_volumes.h"
#include "agent/driver/disk/remove_tree.h"
#include "agent/driver/disk/volumes.h"
#include "agent/driver/exec_calls.h"
#include "agent/driver/launches.h"
#include "agent/driver/recovery.h"
#include "agent/driver/runtimes.h"
#include "agent/driver/sandbox.h"
#include "agent/driver/secrets.h"
#include "apps/local_volume.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/host_calls.h"
#include "base/log_fields.h"
#include "base/map.h"
#include "base/vec.h"
#include "containers/abilities.h"
#include "domain/resource_forms.h"
#include "link/fixed_masters.h"
#include "link/link_client.h"
#include "probe/prober.h"
#include "system/file.h"
#include "system/turns.h"

#define PROGRESS_TEXT_MAX 4096u
#define SEVERAL_TOLD_MS 60000u

struct agent_driver {
    struct agent_driver_config cfg;
    const struct mu_host *host;
    struct agent_containerizer *containerizers;
    char *work_dir;
    struct agent *machine;
    struct mu_journal *journal;
    struct link_client *link;
    struct channel_dialer *channels;
    struct mu_executor_transport *transports;
    size_t started_transports; /* the first ones of the list; 0 after the stop */
    struct mu_agent_core core; /* for the transports */
    struct exec_calls execs;
    struct cleaner *cleaner;
    struct volumes *volumes;
    struct keeper *keeper;
    struct local_volumes local;
    struct attacher *attacher;
    struct prober *prober;      /* NULL: not started */
    struct mu_map preparations; /* container id -> struct sandbox_job */
    struct launches *launches;
    struct mu_agent_services services;    /* for the extensions */
    const struct mu_fetcher *fetcher;     /* NULL: there is no such extension */
    const struct mu_usage_sampler *usage; /* likewise */
    void *fetcher_instance, *usage_instance;
    struct mu_timer *deadline;
    struct recovery *recovery;
    struct fixed_masters *masters; /* NULL: the election names the master */
    char *link_problem;            /* the last reason in the log; NULL: the link works */
    uint64_t link_problem_ms;
    bool replaying, stepping, stopping;
    int replay_status;
    struct mu_error replay_error;
    struct countdown stop; /* parts that have not stopped yet */
};

/* A call to a plugin, a worker or the journal that has not answered yet. */
struct question {
    struct agent_driver *run;
    uint64_t token;
    struct mu_container_id id;
    const struct agent_containerizer *by;
    int status;
    char *text;
    uint32_t event; /* enum agent_event_type, for on_own_answer() */
};

static void apply(struct agent_driver *r, struct agent_effect *fx);
static void arm(struct agent_driver *r);

static void tell_watcher(const struct local_volumes *l, const struct agent_effect *fx)
{
    if (fx->type == AGENT_FX_PREPARE || fx->type == AGENT_FX_LAUNCH) {
        l->watcher->starts(l->arg, fx->task);
    } else if (fx->type == AGENT_FX_SIGNAL || fx->type == AGENT_FX_DESTROY) {
        l->watcher->ends(l->arg, fx->container_id.s);
    }
}

/* Give the machine one event and carry out its effects. Steps never nest, so a callback
 * that runs during a step has to be deferred. */
static void step(struct agent_driver *r, struct agent_event *ev)
{
    MU_PRE(!r->stepping);
    if (r->stopping) {
        return; /* the next start recovers the state */
    }
    r->stepping = true;
    ev->now = (struct mu_now){r->host->now_ms(r->host), r->host->wall_ms(r->host)};
    struct runtimes_report report =
        runtimes_report(r->containerizers, r->cfg.containerizer_count);
    ev->lacks = report.lacks;
    ev->runtimes = report.runtimes;
    struct agent_effects fx = {0};
    agent_step(r->machine, ev, &fx);
    for (size_t i = 0; i < fx.count; i++) {
        if (r->local.watcher != NULL) {
            tell_watcher(&r->local, &fx.v[i]);
        }
        apply(r, &fx.v[i]);
    }
    agent_effects_release(&fx);
    r->stepping = false;
    arm(r);
}

static void on_deadline(void *arg)
{
    struct agent_driver *r = arg;
    r->deadline = NULL;
    struct agent_event ev = {.type = AGENT_EV_TICK};
    step(r, &ev);
}

static void arm(struct agent_driver *r)
{
    /* While the journal is replayed, the machine has only a part of its state. It must
     * not act on that partial state, so start no timer. */
    bool is_idle = r->stopping || r->replaying;
    uint64_t at_ms = is_idle ? MU_NEVER_MS : agent_deadline_ms(r->machine);
    /* Only a step finds out what the containerizers can start, so take one each second.
     */
    uint64_t look_ms = is_idle ? MU_NEVER_MS : r->host->now_ms(r->host) + 1000;
    host_timer_at(r->host, &r->deadline, at_ms < look_ms ? at_ms : look_ms, on_deadline,
                  r);
}

/* ---- questions ---- */

static struct question *ask(struct agent_driver *r,
                            const struct mu_container_id *id,
                            const struct agent_containerizer *by)
{
    struct question *q = MU_NEW(struct question);
    q->run = r;
    q->by = by;
    if (id != NULL) {
        q->id = *id;
    }
    return q;
}

static void answered(struct question *q)
{
    free(q->text);
    free(q);
}

static void on_own_answer(void *arg)
{
    struct question *q = arg;
    struct agent_event ev = {.type = q->event,
                             .token = q->token,
                             .container_id = &q->id,
                             .status = q->status,
                             .text = q->text};
    step(q->run, &ev);
    /* The event refers to q, so free it only after the step. */
    answered(q);
}

/* Answer a question ourselves, in a later loop iteration, because steps must not nest. */
static void answer_later(struct question *q, uint32_t event, int status, const char *text)
{
    q->event = event;
    q->status = status;
    q->text = mu_xstrdup(text);
    (void)q->run->host->timer_start(q->run->host, 0, on_own_answer, q);
}

static const struct agent_containerizer *find_containerizer(const struct agent_driver *r,
                                                            const char *name)
{
    return agent_containerizer_find(r->containerizers, r->cfg.containerizer_count, name);
}

/* ---- journal ---- */

/* The journal has answered an append or a compaction. */
static void on_written(void *arg, int status)
{
    struct question *q = arg;
    q->status = status;
    on_own_answer(q);
}

static void journal(struct agent_driver *r, const struct agent_effect *fx)
{
    MU_AUTO_BUF(buf, MU_JOURNAL_RECORD_MAX);
    agent_record_encode(&buf, &fx->record);
    struct question *q = ask(r, NULL, NULL);
    q->token = fx->token;
    q->event = AGENT_EV_JOURNALLED;
    int rc = mu_buf_ok(&buf) ? r->host->journal_append(r->journal, mu_buf_str(&buf),
                                                       buf.len, on_written, q)
                             : -E2BIG;
    if (rc < 0) {
        /* The machine waits for an answer to every record, so report the error. */
        r->host->log(r->host, MU_ERROR, "agent journal: record not written", "error=%s",
                     mu_strerror(rc));
        q->status = rc;
        (void)r->host->timer_start(r->host, 0, on_own_answer, q);
    }
}

static void on_record(void *arg, const void *data, size_t len)
{
    struct agent_driver *r = arg;
    /* An earlier record was unreadable, so the start fails. Ignore the rest. */
    if (r->replay_status < 0) {
        return;
    }
    struct agent_record rec;
    r->replay_status = agent_record_decode(data, len, &rec, &r->replay_error);
    if (r->replay_status == 0) {
        struct agent_event ev = {.type = AGENT_EV_REPLAY, .record = &rec};
        step(r, &ev);
        cleaner_note(r->cleaner, &rec);
        agent_record_release(&rec);
    }
}

struct snapshot {
    MU_VEC(struct mu_buf) records;
};

static void on_snapshot_record(void *arg, const struct agent_record *rec)
{
    struct snapshot *s = arg;
    MU_VEC_PUSH_ZERO(&s->records);
    struct mu_buf *b = &s->records.v[s->records.count - 1];
    mu_buf_init(b, MU_JOURNAL_RECORD_MAX);
    agent_record_encode(b, rec);
}

/* Replace the journal with the records that describe the machine's current state, so that
 * it does not grow without limit. After an error, on_written() is not called. */
static int write_snapshot(struct agent_driver *r, struct question *q)
{
    struct snapshot s = {0};
    agent_snapshot(r->machine, on_snapshot_record, &s);
    struct mu_slice *slices = mu_xcalloc(s.records.count + 1, sizeof(*slices));
    int rc = 0;
    for (size_t i = 0; i < s.records.count; i++) {
        slices[i] = (struct mu_slice){s.records.v[i].data, s.records.v[i].len};
        /* If a record is too long, write no snapshot at all. Without that record, the
         * snapshot would lack a part of the state. */
        rc = mu_buf_ok(&s.records.v[i]) ? rc : -E2BIG;
    }
    if (rc == 0) {
        /* The journal copies the records, so they can be freed at once. */
        rc = r->host->journal_rewrite(r->journal, slices, s.records.count, on_written, q);
    }
    for (size_t i = 0; i < s.records.count; i++) {
        mu_buf_release(&s.records.v[i]);
    }
    free(s.records.v);
    free(slices);
    return rc;
}

static void compact(struct agent_driver *r, const struct agent_effect *fx)
{
    struct question *q = ask(r, NULL, NULL);
    q->token = fx->token;
    q->event = AGENT_EV_COMPACTED;
    int rc = write_snapshot(r, q);
    /* Report the error, because the machine needs an answer to plan its next attempt. */
    if (rc < 0) {
        answer_later(q, AGENT_EV_COMPACTED, rc, "");
    }
}

/* ---- the disk ---- */

static void on_cleaned(void *arg,
                       const char *sandbox,
                       int status,
                       const char *text,
                       const struct agent_room *room)
{
    struct agent_event ev = {.type = sandbox == NULL ? AGENT_EV_ROOM : AGENT_EV_REMOVED,
                             .text = sandbox,
                             .status = status,
                             .why = text,
                             .room = room};
    step(arg, &ev);
}

/* Mesos and Muster use the same paths in a work_dir, and each removes the files there
 * that it does not recognise. This is no error, because Muster may have replaced Mesos.
 */
static void warn_of_mesos(const struct mu_host *host, const char *work_dir)
{
    /* Mesos keeps the state of its agent here. Muster has its journal instead. */
    mu_auto_free char *path = mu_xasprintf("%s/meta/slaves", work_dir);
    if (access(path, F_OK) == 0) {
        host->log(host, MU_WARN,
                  "an agent of Mesos has used this work_dir; if it still runs, choose "
                  "another one, because each agent removes files of the other",
                  "found=%s", path);
    }
}

/* ---- containers ---- */

static void on_prepared(void *arg, int status, const char *text)
{
    struct question *q = arg;
    /* The job is freed after this callback, so remove it from the map first. */
    (void)mu_map_remove(&q->run->preparations, q->id.s);
    struct agent_event ev = {.type = AGENT_EV_PREPARED,
                             .container_id = &q->id,
                             .status = status,
                             .text = text};
    step(q->run, &ev);
    answered(q);
}

static void prepare(struct agent_driver *r, const struct agent_effect *fx)
{
    const struct mu_executor_info *group =
        fx->task->group.s[0] != '\0' ? fx->task->executor : NULL;
    mu_auto_free char *fetched =
        r->fetcher != NULL ? r->fetcher->take(r->fetcher_instance, fx->task) : NULL;
    struct mu_resources borrowed = {0};
    /* The machine has found these volumes, and keeps them until the task has ended. */
    (void)!resources_borrowed(fx->task, agent_reserved(r->machine), &borrowed, NULL);
    const struct agent_containerizer *by = find_containerizer(r, fx->containerizer);
    bool admits = by != NULL && (plug_abilities_of(by->ops, by->instance) &
                                 MU_CONTAINERIZER_ADMITS_USERS) != 0;
    const struct sandbox_wish wish = {.dir = fx->sandbox,
                                      .needs_admission = !admits,
                                      .borrowed = &borrowed,
                                      .fetched = fetched,
                                      .user = fx->task->command.user,
                                      .has_image = fx->task->container.image != NULL,
                                      .uris = &fx->task->command.uris,
                                      .work_dir = r->work_dir,
                                      .resources = &fx->task->resources,
                                      .shared = group != NULL ? &group->resources : NULL};
    struct sandbox_job *job =
        sandbox_prepare(r->host, &wish, on_prepared, ask(r, &fx->container_id, NULL));
    mu_resources_release(&borrowed);
    /* on_prepared() runs later, from the loop, so it always finds the job in the map. */
    (void)mu_map_put(&r->preparations, fx->container_id.s, job);
}

/* on_prepared() still follows, because a worker may be in the middle of its work. */
static void unprepare(struct agent_driver *r, const struct agent_effect *fx)
{
    struct sandbox_job *job = mu_map_get(&r->preparations, fx->container_id.s);
    if (job != NULL) {
        sandbox_cancel(job);
    }
}

/* Check the progress of a container's start. Ask the job that prepares the sandbox, or
 * the containerizer if there is no such job. */
static void look(struct agent_driver *r, const struct agent_effect *fx)
{
    const struct agent_containerizer *c = find_containerizer(r, fx->containerizer);
    const struct sandbox_job *job = mu_map_get(&r->preparations, fx->container_id.s);
    MU_AUTO_BUF(text, PROGRESS_TEXT_MAX);
    /* The machine only compares this number with the previous number. If both are equal,
     * the start makes no progress. */
    uint64_t mark = job != NULL ? sandbox_progress(job, &text) : 0;
    if (job != NULL || launches_look(r->launches, &fx->container_id, &mark, &text) ||
        agent_containerizer_look(c, &fx->container_id, &mark, &text)) {
        struct question *q = ask(r, &fx->container_id, NULL);
        q->token = mark;
        answer_later(q, AGENT_EV_SEEN, 0, mu_buf_str(&text));
    }
}

static void choose(struct agent_driver *r, const struct agent_effect *fx)
{
    struct mu_error err;
    const struct mu_container_spec what = launches_spec(fx);
    const struct agent_containerizer *c = launches_choose(
        r->launches, r->containerizers, r->cfg.containerizer_count, &what, &err);
    answer_later(ask(r, &fx->container_id, c), AGENT_EV_CHOSEN,
                 c != NULL ? 0 : MU_E_UNSUPPORTED, c != NULL ? c->name : err.text);
}

static void launch(struct agent_driver *r, struct agent_effect *fx)
{
    /* A task of a custom executor gets no container of its own. So if the task has such
     * an executor, the container that is launched here is the executor's, unless it is a
     * nested one, which is always in a group. */
    const struct mu_executor_info *e = fx->task->executor;
    bool is_executor =
        e != NULL && e->type == MU_EXECUTOR_CUSTOM && MU_ID_EMPTY(fx->task->group);
    for (size_t i = 0; i < r->started_transports && is_executor; i++) {
        const struct mu_executor_transport *t = &r->transports[i];
        t->environment(t->arg, &fx->container_id, fx->task, &fx->env);
    }
    launches_begin(r->launches, find_containerizer(r, fx->containerizer), fx);
}

static void start_probe(struct agent_driver *r, struct agent_effect *fx)
{
    const struct agent_containerizer *c = find_containerizer(r, fx->containerizer);
    prober_start(r->prober, &fx->probe,
                 c != NULL ? &(struct probe_runner){c->name, c->ops, c->instance} : NULL);
}

static void send_signal(struct agent_driver *r, const struct agent_effect *fx)
{
    const struct agent_containerizer *by = find_containerizer(r, fx->containerizer);
    struct mu_error err;
    /* If the signal gets lost, the machine destroys the container when the grace period
     * is over. */
    if (by != NULL &&
        by->ops->kill(by->instance, &fx->container_id, fx->signal, &err) < 0) {
        /* Not an error: the container may have ended in the meantime. */
        r->host->log(r->host, MU_DEBUG, "container not signalled",
                     "container=%s error=%s", fx->container_id.s, err.text);
    }
}

static void on_limited(void *arg, int status, const char *text)
{
    struct question *q = arg;
    const struct mu_host *host = q->run->host;
    /* The container may have ended, or the host cannot change its limits. */
    if (status < 0) {
        host->log(host, MU_DEBUG, "limits of a container not changed",
                  "container=%s error=%s", q->id.s, text);
    }
    answered(q);
}

/* If the containerizer has no update(), the container keeps the limits of its launch. */
static void limit(struct agent_driver *r, const struct agent_effect *fx)
{
    const struct agent_containerizer *by = find_containerizer(r, fx->containerizer);
    if (by == NULL || by->ops->update == NULL) {
        return;
    }
    struct question *q = ask(r, &fx->container_id, by);
    struct mu_error err;
    int rc = by->ops->update(by->instance, &q->id, &fx->resources, on_limited, q, &err);
    if (rc < 0) {
        on_limited(q, rc, err.text);
    }
}

static void on_destroyed(void *arg, int status, const char *text)
{
    struct question *q = arg;
    launches_clean_up(q->run->work_dir, q->id.s);
    struct agent_event ev = {.type = AGENT_EV_DESTROYED,
                             .container_id = &q->id,
                             .status = status,
                             .text = text};
    step(q->run, &ev);
    answered(q);
}

static void destroy(struct agent_driver *r, const struct agent_effect *fx)
{
    const struct agent_containerizer *c = find_containerizer(r, fx->containerizer);
    struct question *q = ask(r, &fx->container_id, c);
    launches_cancel(r->launches, &fx->container_id);
    if (c == NULL) {
        /* No containerizer was chosen, so no container exists. */
        answer_later(q, AGENT_EV_DESTROYED, 0, "");
    } else {
        TURN_CALL(c->ops->destroy,
                  c->ops->destroy(c->instance, &fx->container_id, on_destroyed, q));
    }
}

static void core_exited(const struct mu_agent_core *a,
                        const struct mu_container_id *id,
                        const struct mu_container_exit *how)
{
    struct agent_event ev = {.type = AGENT_EV_EXITED, .container_id = id, .exit = how};
    step(a->impl, &ev);
}

static void on_exited(void *arg,
                      const struct mu_container_id *id,
                      const struct mu_container_exit *how)
{
    struct agent_driver *r = arg;
    bool is_held = false;
    for (size_t i = 0; i < r->started_transports; i++) {
        const struct mu_executor_transport *t = &r->transports[i];
        is_held = t->ended(t->arg, id, how) || is_held;
    }
    if (!is_held) {
        core_exited(&r->core, id, how);
    }
}

static const struct mu_containerizer_events containerizer_events = {on_exited};

static void
on_probed(void *arg, const struct mu_probe *what, const struct mu_probe_outcome *outcome)
{
    static const struct mu_probe_outcome not_made = {.end = MU_PROBE_NOT_MADE};
    const struct local_volumes *l = &((struct agent_driver *)arg)->local;
    /* An outcome may take a second to arrive. */
    uint64_t ago_ms = 1000 + (outcome->end == MU_PROBE_TIMED_OUT ? what->timeout_ms : 0);
    if (l->watcher != NULL &&
        l->watcher->was_frozen(l->arg, what->container_id.s, ago_ms)) {
        outcome = &not_made;
    }
    struct agent_event ev = {.type = AGENT_EV_PROBED, .probe = what, .outcome = outcome};
    step(arg, &ev);
}

/* ---- transports for executors ---- */

static void order_transports(const struct agent_driver *r, const struct agent_effect *fx)
{
    for (size_t i = 0; i < r->started_transports; i++) {
        const struct mu_executor_transport *t = &r->transports[i];
        if (fx->type == AGENT_FX_TELL) {
            t->tell(t->arg, &fx->container_id, &fx->msg);
        } else if (fx->type == AGENT_FX_RECALL && t->recall != NULL) {
            t->recall(t->arg, &fx->container_id, fx->text);
        } else if (fx->type == AGENT_FX_DISMISS && t->dismiss != NULL) {
            t->dismiss(t->arg, &fx->container_id);
        } else if (fx->type == AGENT_FX_FORWARD && t->forward != NULL) {
            t->forward(t->arg, fx->text, &fx->msg);
        }
    }
}

static void core_report(const struct mu_agent_core *a,
                        enum mu_executor_news news,
                        const struct mu_container_id *id,
                        const struct mu_msg *msg,
                        const char *address)
{
    static const uint32_t types[] = {
        [MU_EXECUTOR_SUBSCRIBED] = AGENT_EV_SUBSCRIBED,
        [MU_EXECUTOR_UNSUBSCRIBED] = AGENT_EV_UNSUBSCRIBED,
        [MU_EXECUTOR_CALLED] = AGENT_EV_CALLED,
        [MU_EXECUTOR_SCHEDULER_DATA] = AGENT_EV_SCHEDULER_DATA,
    };
    /* A copy, because the step may free the transport's connection. */
    const struct mu_container_id container = *id;
    struct agent_event ev = {
        .type = types[news], .container_id = &container, .msg = msg, .text = address};
    step(a->impl, &ev);
}

/* ---- programs in containers ---- */

static int core_exec(const struct mu_agent_core *a,
                     const char *container_id,
                     const struct mu_exec_spec *spec,
                     const struct mu_exec_events *events,
                     void *arg,
                     struct mu_exec_call **out,
                     struct mu_error *err)
{
    struct agent_driver *r = a->impl;
    struct agent_container_view view;
    const struct agent_containerizer *by =
        agent_container_get(r->machine, container_id, &view)
            ? find_containerizer(r, view.containerizer)
            : NULL;
    if (by == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND, "the container is not running");
    }
    struct mu_container_id id = {0};
    (void)snprintf(id.s, sizeof(id.s), "%s", container_id);
    return exec_calls_begin(&r->execs, by, &id, spec, events, arg, out, err);
}

static bool core_is_stopping(const struct mu_agent_core *a)
{
    const struct agent_driver *r = a->impl;
    return r->execs.is_stopping;
}

/* The container of a running task, and its containerizer `by`. `by` is NULL if the task
 * was not found. */
struct place {
    const struct agent_driver *run;
    const struct agent_containerizer *by;
    struct mu_container_id id;
};

static void find_place(void *arg, const void *data)
{
    struct place *place = arg;
    const struct mu_local_task_row *row = data;
    /* Tasks of two frameworks can have the same id. Take the first. */
    if (!row->completed && place->by == NULL) {
        place->by = find_containerizer(place->run, row->containerizer);
        place->id = *row->container;
    }
}

int agent_driver_exec(struct agent_driver *r,
                      const char *task_id,
                      const struct mu_exec_spec *spec,
                      const struct mu_exec_events *events,
                      void *arg,
                      struct mu_exec_call **out,
                      struct mu_error *err)
{
    struct place place = {.run = r};
    (void)agent_query(r->machine, MU_Q_LOCAL_TASKS, task_id, find_place, &place);
    if (place.by == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND, "task '%s' does not run on this agent",
                       task_id);
    }
    int rc =
        exec_calls_begin(&r->execs, place.by, &place.id, spec, events, arg, out, err);
    return rc < 0 ? mu_wrap(err, rc, "task '%s'", task_id) : 0;
}

bool agent_driver_containerizer_at(void *driver,
                                   size_t index,
                                   struct plug_containerizer *out)
{
    const struct agent_driver *r = driver;
    if (index >= r->cfg.containerizer_count) {
        return false;
    }
    const struct agent_containerizer *c = &r->containerizers[index];
    *out = (struct plug_containerizer){c->name, c->ops, c->instance,
                                       plug_abilities_of(c->ops, c->instance),
                                       (c->traits & MU_TRAIT_DOCKER_FALLBACK) != 0};
    return true;
}

void agent_driver_end_programs(struct agent_driver *r)
{
    if (r != NULL) {
        exec_calls_stop(&r->execs);
        launches_lose_resolver(r->launches);
        attacher_stop(r->attacher);
    }
    if (r != NULL && r->usage != NULL) {
        r->usage->stop(r->usage_instance);
    }
}

bool agent_driver_measure(struct agent_driver *r, mu_cb cb, void *arg)
{
    return r != NULL && r->usage != NULL && r->usage->measure(r->usage_instance, cb, arg);
}

/* ---- recovery ---- */

/* An event of the recovery, of a launch, or about volumes. */
static void on_event(void *arg, struct agent_event *ev)
{
    struct agent_driver *r = arg;
    step(r, ev);
    if (ev->type == AGENT_EV_VOLUMES) {
        keeper_look_soon(r->keeper);
    }
    if (ev->type != AGENT_EV_RECOVERED || r->stopping) {
        return;
    }
    if (ev->status < 0) {
        r->cfg.failed(r->cfg.arg, ev->text);
    } else if (r->usage != NULL) {
        /* From here on, the containerizers answer questions about the containers. */
        r->usage->start(r->usage_instance);
    }
}

/* ---- effects ---- */

static void apply(struct agent_driver *r, struct agent_effect *fx)
{
    switch ((enum agent_effect_type)fx->type) {
    case AGENT_FX_JOURNAL:
        journal(r, fx);
        break;
    case AGENT_FX_SEND:
        /* The link client drops the message if this link has ended. */
        link_client_send(r->link, fx->link, &fx->msg);
        break;
    case AGENT_FX_RECONNECT:
        link_client_reconnect(r->link, fx->link);
        break;
    case AGENT_FX_RECOVER:
        recovery_start(r->recovery);
        break;
    case AGENT_FX_CHOOSE:
        choose(r, fx);
        break;
    case AGENT_FX_PREPARE:
        prepare(r, fx);
        break;
    case AGENT_FX_LAUNCH:
        launch(r, fx);
        break;
    case AGENT_FX_SIGNAL:
        send_signal(r, fx);
        break;
    case AGENT_FX_DESTROY:
        destroy(r, fx);
        break;
    case AGENT_FX_REMOVE_SANDBOX:
        cleaner_remove(r->cleaner, fx->sandbox);
        break;
    case AGENT_FX_MEASURE:
        cleaner_measure(r->cleaner);
        break;
    case AGENT_FX_LOG:
        log_line_send(r->host, fx->level, fx->text);
        break;
    case AGENT_FX_COMPACT:
        compact(r, fx);
        break;
    case AGENT_FX_PROBE:
        start_probe(r, fx);
        break;
    case AGENT_FX_UNPROBE:
        prober_cancel(r->prober, fx->token);
        break;
    case AGENT_FX_LOOK:
        look(r, fx);
        break;
    case AGENT_FX_UNPREPARE:
        unprepare(r, fx);
        break;
    case AGENT_FX_VOLUMES:
        volumes_apply(r->volumes, &fx->record.operation);
        break;
    case AGENT_FX_VOLUMES_DONE:
        volumes_forget(r->volumes, &fx->record.uuid);
        break;
    case AGENT_FX_ATTACH:
    case AGENT_FX_DETACH:
        attacher_order(r->attacher, fx);
        break;
    case AGENT_FX_TELL:
    case AGENT_FX_RECALL:
    case AGENT_FX_DISMISS:
    case AGENT_FX_FORWARD:
        order_transports(r, fx);
        break;
    case AGENT_FX_LIMIT:
        limit(r, fx);
        break;
    case AGENT_FX_SHUTDOWN:
        r->cfg.shutdown(r->cfg.arg, fx->text);
        break;
    }
}

/* ---- the link ---- */

static void on_up(void *arg, uint64_t link)
{
    struct agent_event ev = {.type = AGENT_EV_MASTER, .link = link};
    step(arg, &ev);
}

static size_t count_tasks(void *arg)
{
    return agent_task_count(((struct agent_driver *)arg)->machine);
}

static void on_link_turn(void *arg)
{
    on_up(arg, 0);
}

/* Log a new reason as a warning, and a repeated reason at debug level. */
static void log_link_down(struct agent_driver *r, uint64_t link, const char *why)
{
    uint64_t now_ms = r->host->now_ms(r->host);
    /* With several masters the reason changes with each attempt, so log it less often. */
    bool may_repeat = !fixed_masters_are_several(r->masters) ||
                      now_ms - r->link_problem_ms >= SEVERAL_TOLD_MS;
    bool is_news =
        r->link_problem == NULL || (may_repeat && strcmp(r->link_problem, why) != 0);
    r->link_problem_ms = is_news ? now_ms : r->link_problem_ms;
    r->host->log(r->host, is_news ? MU_WARN : MU_DEBUG,
                 "no link to the master, tasks keep running", "link=%" PRIu64 " why=%s",
                 link, why);
    mu_text_set(&r->link_problem, why);
}

static void on_down(void *arg, uint64_t link, const char *why)
{
    struct agent_driver *r = arg;
    /* If the agent has a list of masters, the next attempt may use another master. */
    fixed_masters_link_down(r->masters);
    log_link_down(r, link, why);
    if (r->stepping) { /* the current step has ended the link: report it later */
        (void)r->host->timer_start(r->host, 0, on_link_turn, r);
        return;
    }
    on_link_turn(r);
}

static void on_message(void *arg, uint64_t link, const struct mu_msg *msg)
{
    struct agent_driver *r = arg;
    free(mu_steal(&r->link_problem));
    fixed_masters_link_works(r->masters);
    if (msg->type == MU_MSG_RUN_TASK || msg->type == MU_MSG_RUN_GROUP ||
        msg->type == MU_MSG_PREPARE) {
        /* Only the agent knows its own flags, such as --switch_user. */
        task_defaults_apply(&r->cfg, r->work_dir, agent_reserved(r->machine), msg);
    }
    if (msg->type == MU_MSG_APPLY && msg->operation_count > 0) {
        volumes_expect(r->volumes, &msg->operations[0]);
    }
    /* The driver handles the next three types itself. The machine does not need them. */
    if (msg->type == MU_MSG_PREPARE && r->fetcher != NULL) {
        r->fetcher->on_prepare(r->fetcher_instance, link, msg);
        return;
    }
    if (msg->type == MU_MSG_OPEN_CHANNEL) {
        channel_dialer_dial(r->channels, link_client_master(r->link), msg->text);
        return;
    }
    if (msg->type == MU_MSG_WANT_USAGE && r->usage != NULL) {
        r->usage->on_want(r->usage_instance, link, msg->heartbeat_ms);
        return;
    }
    struct agent_event ev = {.type = AGENT_EV_MESSAGE, .link = link, .msg = msg};
    step(r, &ev);
    keeper_on_message(r->keeper, link, msg);
}

static const struct link_client_events link_events = {on_up, on_down, on_message};

/* ---- life ---- */

static int
query_machine(void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    const struct agent_driver *r = arg;
    return agent_query(r->machine, type, key, cb, cb_arg);
}

struct local_volumes *agent_driver_local_volumes(struct agent_driver *r)
{
    return &r->local;
}

struct keeper *agent_driver_keeper(const struct agent_driver *r)
{
    return r->keeper;
}

static void send_for_extension(void *arg, uint64_t link, const struct mu_msg *msg)
{
    link_client_send(((struct agent_driver *)arg)->link, link, msg);
}

static struct sandbox_job *
prepare_ahead(void *impl, const struct mu_container_spec *of, sandbox_cb cb, void *arg)
{
    const struct sandbox_wish wish = {.dir = of->sandbox,
                                      .user = of->task->command.user,
                                      .has_image = of->task->container.image != NULL,
                                      .uris = &of->task->command.uris};
    return sandbox_prepare(((struct agent_driver *)impl)->host, &wish, cb, arg);
}

static void find_extensions(struct agent_driver *r)
{
    r->services = (struct mu_agent_services){
        .impl = r,
        .host = r->host,
        .containerizers = r->containerizers,
        .containerizer_count = r->cfg.containerizer_count,
        .query = query_machine,
        .send = send_for_extension,
        .remove_tree = remove_tree,
        .sandbox_prepare = prepare_ahead,
        .sandbox_progress = sandbox_progress,
        .sandbox_cancel = sandbox_cancel,
        .launches = r->launches,
        .choose = launches_choose,
        .prepare = launches_prepare,
        .look = launches_look,
        .cancel = launches_cancel,
    };
    r->fetcher = r->host->find_interface(r->host, MU_FETCHER, &r->fetcher_instance);
    r->usage = r->host->find_interface(r->host, MU_USAGE, &r->usage_instance);
    if (r->usage != NULL) {
        r->usage->attach(r->usage_instance, &r->services);
    }
}

static void set_transports(struct agent_driver *r, const struct agent_driver_config *cfg)
{
    r->transports =
        mu_xmemdup(cfg->transports, cfg->transport_count * sizeof(*cfg->transports));
    r->core = (struct mu_agent_core){
        .impl = r,
        .report = core_report,
        .exited = core_exited,
        .state = r->machine,
        .executor_get = agent_executor_get,
        .executor_by_ids = agent_executor_by_ids,
        .executor_by_container = agent_executor_by_container,
        .container_get = agent_container_get,
        .operations = agent_operations_each,
        .nested_each = agent_nested_each,
        .exec = core_exec,
        .is_stopping = core_is_stopping,
        .tokens = cfg->tokens,
        .containerizers = r->containerizers,
        .containerizer_count = cfg->containerizer_count,
    };
}

struct agent_driver *agent_driver_create(const struct agent_driver_config *cfg)
{
    struct agent_driver *r = MU_NEW(struct agent_driver);
    r->cfg = *cfg;
    r->host = cfg->host;
    /* Copy the list, because the modules that are created below keep pointers to it. */
    r->containerizers = mu_xmemdup(cfg->containerizers, cfg->containerizer_count *
                                                            sizeof(*cfg->containerizers));
    r->work_dir = mu_xstrdup(cfg->machine->work_dir);
    r->machine = agent_create(cfg->machine);
    r->launches = launches_create(cfg->host, r->work_dir, cfg->secrets_dir, cfg->traffic,
                                  cfg->secret_source, on_event, r);
    r->cleaner = cleaner_create(cfg->host, r->work_dir, on_cleaned, r);
    r->volumes = volumes_create(cfg->host, r->work_dir, cfg->volume_retention_ms,
                                file_is_mount, on_event, r);
    r->attacher = attacher_create(&(struct attacher_config){
        .host = cfg->host,
        .work_dir = r->work_dir,
        .hostname = cfg->machine->info.hostname,
        .can_attach = (cfg->machine->info.abilities & MU_CAN_ATTACH) != 0,
        .answer = on_event,
        .arg = r,
    });
    r->link = link_client_create(cfg->host, &link_events, r);
    link_client_count_tasks(r->link, count_tasks);
    r->keeper = keeper_create(cfg->host, r->work_dir, cfg->volume_retention_ms,
                              r->machine, r->link);
    r->local = (struct local_volumes){
        r->work_dir, cfg->volume_retention_ms, r->machine, r->keeper, NULL, NULL};
    find_extensions(r);
    r->channels = channel_dialer_create(cfg->host, cfg->http);
    set_transports(r, cfg);
    r->recovery = recovery_create(&(struct recovery_config){
        .host = cfg->host,
        .machine = r->machine,
        .containerizers = r->containerizers,
        .count = cfg->containerizer_count,
        .work_dir = r->work_dir,
        .secrets_dir = cfg->secrets_dir,
        .declared_ended = cfg->declared_ended,
        .event = on_event,
        .arg = r,
    });
    runtimes_assign(r->containerizers, cfg->containerizer_count, cfg->machine->work_dir);
    for (size_t i = 0; i < cfg->containerizer_count; i++) {
        r->containerizers[i].ops->listen(r->containerizers[i].instance,
                                         &containerizer_events, r);
    }
    return r;
}

int agent_driver_start(struct agent_driver *r, struct mu_error *err)
{
    mu_auto_free char *dir = mu_xasprintf("%s/meta", r->work_dir);
    mu_auto_free char *path = mu_xasprintf("%s/agent.journal", dir);
    int rc = file_make_dirs(dir, 0755, err);
    if (rc < 0) {
        return rc;
    }
    warn_of_mesos(r->host, r->work_dir);
    const struct prober_config probes = {r->host, on_probed, r};
    r->prober = prober_create(&probes);
    while (rc == 0 && r->started_transports < r->cfg.transport_count) {
        const struct mu_executor_transport *t = &r->transports[r->started_transports++];
        rc = t->start(t->arg, &r->core, err);
    }
    if (rc < 0) {
        return rc;
    }
    r->replaying = true;
    rc = r->host->journal_open(r->host, path, on_record, r, &r->journal, err);
    r->replaying = false;
    if (rc < 0) {
        return rc;
    }
    /* Without the whole journal, the agent would not know all tasks that run on its host.
     * So it does not start. */
    if (r->replay_status < 0) {
        return mu_fail(err, MU_E_CORRUPT, "journal '%s': %s; this version cannot read it",
                       path, r->replay_error.text);
    }
    rc = agent_check_reservations(r->machine, err);
    if (rc < 0) {
        return mu_wrap(err, rc, "--resources");
    }
    if (r->fetcher != NULL) {
        r->fetcher->start(r->fetcher_instance, &r->services);
    }
    cleaner_survey(r->cleaner);
    keeper_start(r->keeper);
    struct agent_event ev = {.type = AGENT_EV_REPLAYED};
    step(r, &ev);
    return 0;
}

void agent_driver_set_master(struct agent_driver *r, const char *host_port)
{
    link_client_set_master(r->link, host_port);
}

/* Masters change rarely, so the loop may wait for the disk. */
static void store_masters(void *arg, const char *text)
{
    struct agent_driver *r = arg;
    struct mu_error err;
    mu_auto_free char *path = mu_xasprintf("%s/meta/masters", r->work_dir);
    if (file_write_text(path, text, 0644, &err) < 0) {
        r->host->log(r->host, MU_WARN, "the list of masters is not stored", "error=%s",
                     err.text);
    }
}

void agent_driver_set_masters(struct agent_driver *r, const char *masters)
{
    r->masters = fixed_masters_create(r->host, r->link, masters);
    mu_auto_free char *path = mu_xasprintf("%s/meta/masters", r->work_dir);
    mu_auto_free char *text = NULL;
    int rc = file_read_text(path, (size_t)128 * 1024, &text, NULL);
    fixed_masters_learn(r->masters, rc == 0 ? text : NULL, store_masters, r);
}

void agent_driver_end_tasks(struct agent_driver *r, bool retires)
{
    struct agent_event ev = {.type = retires ? AGENT_EV_RETIRE : AGENT_EV_HOST_STOPS};
    step(r, &ev);
}

void agent_driver_stop(struct agent_driver *r, mu_cb cb, void *arg)
{
    /* From here on, step() ignores all events, so nothing new begins. */
    r->stopping = true;
    host_timer_stop(r->host, &r->deadline);
    /* The removal of a large sandbox would delay the stop. The next start continues the
     * removal. */
    cleaner_cancel(r->cleaner);
    launches_cancel(r->launches, NULL);
    if (r->fetcher != NULL) {
        r->fetcher->stop(r->fetcher_instance);
    }
    volumes_cancel(r->volumes);
    keeper_stop(r->keeper);
    fixed_masters_destroy(r->masters);
    r->masters = NULL;
    /* The journal and the prober exist only if the start got that far. */
    r->stop = (struct countdown){1 + (r->journal != NULL) + (r->prober != NULL), cb, arg};
    channel_dialer_stop(r->channels);
    while (r->started_transports > 0) {
        const struct mu_executor_transport *t = &r->transports[--r->started_transports];
        t->stop(t->arg);
    }
    link_client_stop(r->link, countdown_step, &r->stop);
    if (r->prober != NULL) {
        prober_stop(r->prober, countdown_step, &r->stop);
    }
    if (r->journal != NULL) {
        /* Records that are not written yet still reach the disk. */
        r->host->journal_close(r->journal, countdown_step, &r->stop);
        r->journal = NULL;
    }
}

void agent_driver_destroy(struct agent_driver *r)
{
    if (r == NULL) {
        return;
    }
    agent_destroy(r->machine);
    link_client_destroy(r->link);
    channel_dialer_destroy(r->channels);
    prober_destroy(r->prober);
    cleaner_destroy(r->cleaner);
    volumes_destroy(r->volumes);
    keeper_destroy(r->keeper);
    attacher_destroy(r->attacher);
    mu_map_release(&r->preparations);
    launches_destroy(r->launches);
    recovery_destroy(r->recovery);
    free(r->link_problem);
    fixed_masters_destroy(r->masters);
    free(r->transports);
    free(r->containerizers);
    free(r->work_dir);
    free(r);
}

/* The machine does not have the master's address for its row. Only the link has it. */
struct with_master {
    const char *master;
    mu_row_cb cb;
    void *arg;
};

static void add_master(void *arg, const void *data)
{
    const struct with_master *w = arg;
    struct mu_agent_row row = *(const struct mu_agent_row *)data;
    row.master = w->master;
    w->cb(w->arg, &row);
}

struct volume_query {
    const char *id;
    mu_row_cb cb;
    void *arg;
};

static void find_volume(void *arg, const void *row)
{
    const struct volume_query *w = arg;
    const struct mu_agent_row *a = row;
    struct mu_strings found = {0};
    volumes_find(a->work_dir, a->total_detailed, w->id, &found);
    for (size_t i = 0; i < found.count; i++) {
        w->cb(w->arg, found.v[i]);
    }
    mu_strings_release(&found);
}

int agent_driver_query(
    struct agent_driver *r, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    if (type == PLUG_Q_LOCAL_VOLUME && key != NULL) {
        struct volume_query q = {key, cb, arg};
        return agent_query(r->machine, MU_Q_LOCAL_AGENT, NULL, find_volume, &q);
    }
    if (type == MU_Q_LOCAL_AGENT) {
        struct with_master w = {link_client_master(r->link), cb, arg};
        return agent_query(r->machine, type, NULL, add_master, &w);
    }
    if (type == MU_Q_LOCAL_USAGE) {
        return r->usage != NULL ? r->usage->query(r->usage_instance, key, cb, arg)
                                : MU_E_UNSUPPORTED;
    }
    return agent_query(r->machine, type, key, cb, arg);
}

void agent_driver_metrics(struct agent_driver *r, mu_metric_cb cb, void *arg)
{
    agent_metrics(r->machine, cb, arg);
    keeper_metrics(r->keeper, cb, arg);
    cb(arg, "slave/probes_waiting",
       r->prober == NULL ? 0 : (double)prober_waiting(r->prober));
}
