#include "containerizer.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "container/client.h"
#include "container/container.h"
#include "container/driver.h"
#include "container/orphans.h"
#include "container/usage.h"
#include "containers/abilities.h"
#include "engine/engine.h"
#include "exec/detached.h"
#include "exec/driver.h"
#include "exec/terminal.h"
#include "images/ahead.h"
#include "images/dirs.h"
#include "images/facts.h"
#include "images/image_gc.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "self_test/run.h"
#include "signals/stop_order.h"

static void
set_listener(void *instance, const struct mu_containerizer_events *events, void *arg)
{
    struct dkr_instance *in = instance;
    in->events = events;
    in->events_arg = arg;
}

static int
can_run(void *instance, const struct mu_container_spec *spec, struct mu_error *err)
{
    if (spec->task->container.type != MU_CONTAINER_DOCKER) {
        /* 0 means that the container is of another kind. Another containerizer may run
         * it. */
        return 0;
    }
    int rc = dkr_container_check_spec(instance, spec, err);
    return rc < 0 ? rc : 1;
}

static void on_nothing_recovered(void *arg)
{
    dkr_report_recovery_over(arg, 0, "");
}

static int recover(void *instance,
                   const struct mu_container_known *known,
                   size_t count,
                   mu_recovered_cb on_each,
                   mu_status_cb cb,
                   void *arg,
                   struct mu_error *err)
{
    struct dkr_instance *in = instance;

    if (in->may_sweep) {
        /* A second recovery would come too late: the first recovery has begun to remove
         * all containers that the agent did not name. */
        return mu_fail(err, -EALREADY, "recover was called before");
    }
    in->on_recovered = on_each;
    in->recovered_cb = cb;
    in->recover_arg = arg;
    in->is_recovering = true;
    in->recover_left = count;
    for (size_t i = 0; i < count; i++) {
        dkr_container_recover(in, &known[i]);
    }
    if (count == 0) {
        /* Normally the recovery ends with the result for the last container, but there
         * are no containers. Answer in the next loop iteration, because a callback must
         * not run inside this call. */
        plug_jobs_later(&in->jobs, on_nothing_recovered, in);
    }
    dkr_image_gc_start(in->image_gc);
    /* All known containers are in the list, so the sweep for orphans
     * (container/orphans.h) does not remove them. */
    dkr_orphans_start(in);
    return 0;
}

/* Refuse at once while the engine is unavailable. Otherwise the task would wait for
 * several attempts before it fails. */
static int check_engine(const struct dkr_instance *in, struct mu_error *err)
{
    const char *trouble = dkr_engine_trouble(in->engine);
    return trouble != NULL ? mu_fail(err, MU_E_UNAVAILABLE, "%s", trouble) : 0;
}

static int launch(void *instance,
                  const struct mu_container_spec *spec,
                  mu_launched_cb cb,
                  void *arg,
                  struct mu_error *err)
{
    int rc = check_engine(instance, err);
    return rc < 0 ? rc : dkr_container_launch(instance, spec, false, cb, arg, err);
}

static int progress(void *instance,
                    const struct mu_container_id *id,
                    uint64_t *out_mark,
                    struct mu_buf *text)
{
    const struct dkr_container *c = dkr_container_find(instance, id->s);
    return c == NULL ? dkr_ahead_progress(instance, id, out_mark, text)
                     : dkr_container_progress(c, out_mark, text);
}

static int send_signal(void *instance,
                       const struct mu_container_id *id,
                       int signal_number,
                       struct mu_error *err)
{
    struct dkr_container *c = dkr_container_find(instance, id->s);
    if (c == NULL) {
        return mu_fail(err, -ESRCH, "container '%s' is not known", id->s);
    }
    /* Record the signal before it is sent, because the container may end at once. */
    int rc = dkr_container_expect_end(c, err);
    if (rc < 0) {
        return rc;
    }
    /* The agent sends SIGTERM to stop a task. As with `docker stop`, the image may name
     * another signal for that. */
    if (signal_number == SIGTERM) {
        dkr_stop_in_order(c);
    } else {
        dkr_container_signal(c, signal_number);
    }
    return 0;
}

static int exec_program(void *instance,
                        const struct mu_container_id *id,
                        const struct mu_exec_spec *spec,
                        const struct mu_exec_events *events,
                        void *arg,
                        struct mu_exec **out_exec,
                        struct mu_error *err)
{
    struct dkr_container *c = NULL;
    int rc = dkr_container_find_running(instance, id->s, &c, err);
    if (rc < 0) {
        return rc;
    }
    struct mu_engine_fields fields = {0};
    if (spec->user != NULL) {
        dkr_fields_string(&fields, "User", NULL, spec->user);
    }
    if (spec->workdir != NULL) {
        dkr_fields_string(&fields, "WorkingDir", NULL, spec->workdir);
    }
    /* exec/tree.c needs the container's first process to find the orphans of a
     * program. */
    const struct dkr_exec_place place = {c->machine.id, c->machine.pid, &fields};
    rc = spec->detaches ? dkr_exec_detached(instance, &place, spec, events, arg, err)
                        : dkr_exec(instance, &place, spec, events, arg, out_exec, err);
    dkr_fields_release(&fields);
    return rc;
}

static int find_process(void *instance,
                        const struct mu_container_id *id,
                        struct mu_container_process *out,
                        struct mu_error *err)
{
    struct dkr_container *c = NULL;
    if (dkr_container_find_running(instance, id->s, &c, NULL) < 0) {
        return mu_fail(err, -ESRCH, "the task has no running Docker container");
    }
    out->pid = c->machine.pid;
    (void)snprintf(out->cgroup, sizeof(out->cgroup), "%.127s", c->machine.id);
    return 0;
}

static int open_terminal(void *instance,
                         const struct mu_container_id *id,
                         const struct mu_exec_events *events,
                         void *arg,
                         struct mu_terminal **out_terminal,
                         struct mu_error *err)
{
    struct dkr_container *c = NULL;
    int rc = dkr_container_find_running(instance, id->s, &c, err);
    if (rc == 0) {
        *out_terminal = dkr_terminal_open(instance, c->machine.id, events, arg);
    }
    return rc;
}

struct answer_later {
    mu_status_cb cb;
    void *arg;
};

static void on_answer_due(void *arg)
{
    struct answer_later *a = arg;
    a->cb(a->arg, 0, "");
    free(a);
}

static void
destroy(void *instance, const struct mu_container_id *id, mu_status_cb cb, void *arg)
{
    struct dkr_instance *in = instance;
    struct dkr_container *c = dkr_container_find(in, id->s);
    if (c != NULL) {
        dkr_container_destroy(c, cb, arg);
        return;
    }
    dkr_ahead_cancel(in, id);
    /* The container is gone already, which is what the agent wants. Answer in the next
     * loop iteration, because a callback must not run inside this call. */
    struct answer_later *a = plug_alloc(sizeof(*a));
    *a = (struct answer_later){.cb = cb, .arg = arg};
    plug_jobs_later(&in->jobs, on_answer_due, a);
}

static void on_rehearsed(void *arg,
                         int status,
                         const char *text,
                         const struct mu_container_status *container)
{
    struct answer_later *a = arg;
    (void)container; /* it has not started */
    a->cb(a->arg, status == DKR_REHEARSED ? 0 : status, text);
    free(a);
}

static int rehearse(void *instance,
                    const struct mu_container_spec *spec,
                    mu_status_cb cb,
                    void *arg,
                    struct mu_error *err)
{
    struct answer_later *a = plug_alloc(sizeof(*a));
    *a = (struct answer_later){.cb = cb, .arg = arg};
    int rc = check_engine(instance, err);
    rc = rc < 0 ? rc : dkr_container_launch(instance, spec, true, on_rehearsed, a, err);
    if (rc < 0) {
        free(a);
    }
    return rc;
}

enum { PING_PAUSE_MS = 3000, PING_TIMEOUT_MS = 15000 };

static void on_pinged(void *arg, const struct dkr_reply *reply)
{
    struct dkr_instance *in = arg;
    in->is_engine_silent = reply->outcome == DKR_UNKNOWN;
    in->next_ping_ms = in->host->now_ms(in->host) + PING_PAUSE_MS;
    if (reply->outcome == DKR_OK) {
        dkr_self_test_on_ping(in->self_test);
    }
}

static uint32_t kinds(void *instance)
{
    struct dkr_instance *in = instance;
    /* Without a call, nobody would notice that an idle engine has gone or hangs. */
    if (in->is_engine_ready && !in->is_stopping &&
        in->host->now_ms(in->host) >= in->next_ping_ms) {
        const struct dkr_ask ask = {
            .method = "GET", .path = "/_ping", .timeout_ms = PING_TIMEOUT_MS};
        in->next_ping_ms = UINT64_MAX;
        (void)dkr_engine_ask(in->engine, &ask, on_pinged, in); /* ends with the engine */
    }
    /* A launch waits for the engine's first answer, so the engine counts until it fails.
     * Otherwise the master would take back its first offers after each start. */
    bool has_failed = dkr_engine_trouble(in->engine) != NULL || in->is_engine_silent;
    return has_failed ? 0u : MU_RUNS_DOCKER;
}

static uint32_t abilities(void *instance)
{
    const struct dkr_instance *in = instance;
    /* If it trusts its tasks, the engine gets the subpaths themselves, and follows links.
     */
    return PLUG_FIRST_ABILITIES | PLUG_SETTING_ABILITIES | MU_CONTAINERIZER_EXEC_OPTIONS |
           MU_CONTAINERIZER_KEEPS_LOGS |
           (in->guards_host ? 0u : MU_CONTAINERIZER_OPENS_SUBPATHS);
}

const struct mu_containerizer_ops dkr_ops = {
    .struct_size = sizeof(dkr_ops),
    .listen = set_listener,
    .can_run = can_run,
    .recover = recover,
    .launch = launch,
    .kill = send_signal,
    .destroy = destroy,
    .update = dkr_update,
    .usage = dkr_usage,
    .exec = exec_program,
    .exec_write = dkr_exec_write,
    .exec_kill = dkr_exec_kill,
    .exec_pause = dkr_exec_pause,
    .exec_resize = dkr_exec_resize,
    .progress = progress,
    .kinds = kinds,
    .terminal_open = open_terminal,
    .terminal_write = dkr_terminal_write,
    .terminal_pause = dkr_terminal_pause,
    .terminal_resize = dkr_terminal_resize,
    .terminal_close = dkr_terminal_close,
    .prepare = dkr_ahead_begin,
    .resolve = dkr_ahead_resolve,
    .abilities = abilities,
    .attach = dkr_client_attach,
    .find_process = find_process,
    .inspect = dkr_facts_begin,
    .inspect_end = dkr_facts_end,
    .inspect_progress = dkr_facts_progress,
    .rehearse = rehearse,
    .directories = dkr_dirs_list,
};
