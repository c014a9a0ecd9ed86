/* See recovery.h.
 *
 * Each containerizer gets the containers that it has started. A container may have no
 * containerizer, because the agent stopped before choosing one. on_unstarted() answers
 * for such containers, as if it were one more containerizer. */
#include "agent/driver/recovery.h"

#include <stdlib.h>
#include <string.h>

#include <muster/kind/containerizer.h>

#include "agent/driver/launches.h"
#include "agent/driver/leftovers.h"
#include "agent/driver/migration/modes.h"
#include "agent/driver/secrets.h"
#include "agent/driver/variables.h"
#include "base/alloc.h"
#include "base/vec.h"
#include "domain/task.h"

#define NAMES_MAX 3u /* in an error. The log has a line for each task */

/* The list of containers that a containerizer must take over after a restart of the
 * agent. Each entry has the task's whole environment with its secrets, because programs
 * that are started in the container later need it. */

struct takeover { /* zeroed: empty */
    struct mu_container_known *v;
    size_t count, cap;
    MU_VEC(struct mu_pairs *) envs;      /* the environments with secrets */
    MU_VEC(struct mu_task_info *) tasks; /* one for each of them */
};

/* Add a container. k is copied, but the data that it points to must stay valid. If a
 * secret cannot be read, the function logs the error. */
static void takeover_add(struct takeover *t,
                         const struct recovery_config *cfg,
                         const struct mu_container_known *k)
{
    struct mu_container_known known = *k;
    const struct mu_task_info *task = k->spec.task;
    if (task->secret_env.count > 0) {
        /* Secrets go into a copy, and never into the state of the agent's machine. */
        struct mu_pairs *env = MU_NEW(struct mu_pairs);
        struct mu_error err;
        mu_pairs_copy(env, k->spec.env);
        MU_VEC_PUSH(&t->envs, env);
        struct mu_task_info *copy = task_info_copy(task);
        MU_VEC_PUSH(&t->tasks, copy);
        const struct mu_host *host = cfg->host;
        const struct secret_places at = {cfg->secrets_dir, cfg->work_dir, k->spec.id.s,
                                         &task->secret_versions};
        if (secrets_add(&at, &task->secret_env, env, &err) < 0 ||
            variables_fill(copy, env, &err) < 0) {
            /* The task keeps running. Only programs that are started in its container
             * later lack the secret. */
            host->log(host, MU_WARN, "a running task's secret cannot be read",
                      "task=%s error=%s", task->id.s, err.text);
        }
        known.spec.env = env;
        known.spec.task = copy;
    }
    MU_VEC_PUSH(t, known);
}

static void takeover_release(struct takeover *t)
{
    for (size_t i = 0; i < t->envs.count; i++) {
        mu_pairs_release(t->envs.v[i]);
        free(t->envs.v[i]);
        mu_task_info_unref(t->tasks.v[i]);
    }
    free(t->envs.v);
    free(t->tasks.v);
    free(t->v);
    *t = (struct takeover){0};
}

/* The question to one containerizer. */
struct part {
    struct recovery *recovery;
    const struct agent_containerizer *by;
};

struct recovery {
    struct recovery_config cfg;
    struct part *parts; /* one for each containerizer */
    size_t waiting;     /* how many parts have not answered */
    int status;         /* the first error; 0: none */
    char *text;
};

struct known_list {
    const struct agent_containerizer *of; /* NULL: containers without a containerizer */
    struct recovery *recovery;
    struct takeover taken;
};

static void fail(struct recovery *r, int status, char *text)
{
    /* Keep only the first error, because the agent reports a single reason when it exits.
     * Later errors often follow from the first error. */
    if (r->status == 0) {
        r->status = status;
        r->text = text;
    } else {
        free(text);
    }
}

static void on_known(void *arg, const char *name, const struct mu_container_known *k)
{
    struct known_list *list = arg;
    struct recovery *r = list->recovery;
    const struct agent_containerizer *c =
        agent_containerizer_find(r->cfg.containerizers, r->cfg.count, name);
    if (c == list->of && (c != NULL || name[0] == '\0')) {
        takeover_add(&list->taken, &r->cfg, k);
    }
}

/* The tasks whose containerizer is not loaded, so that nothing can watch or stop them. */
struct stranded {
    struct recovery *recovery;
    const char *containerizer; /* of the first one */
    size_t count;
    struct mu_buf *names;
};

static bool is_declared_ended(const struct recovery *r, const char *containerizer)
{
    return r->cfg.declared_ended != NULL &&
           strcmp(r->cfg.declared_ended, containerizer) == 0;
}

static void on_stranded(void *arg, const char *name, const struct mu_container_known *k)
{
    struct stranded *s = arg;
    struct recovery *r = s->recovery;
    const char *task = k->spec.task->id.s;
    if (name[0] == '\0' ||
        agent_containerizer_find(r->cfg.containerizers, r->cfg.count, name) != NULL) {
        return;
    }
    if (!is_declared_ended(r, name)) {
        s->containerizer = s->count == 0 ? name : s->containerizer;
        if (strcmp(name, s->containerizer) == 0 && s->count++ < NAMES_MAX) {
            (void)mu_buf_printf(s->names, "%s%s", s->count > 1 ? ", " : "", task);
        }
        r->cfg.host->log(r->cfg.host, MU_WARN, "a task's containerizer is not loaded",
                         "task=%s containerizer=%s", task, name);
        return;
    }
    /* Nobody reports this container, so the machine ends its task. */
    long pid = leftovers_find(&k->spec);
    if (pid != 0) {
        fail(r, MU_E_CONFLICT,
             mu_xasprintf("--declare_ended: the task %s still has the process %ld, which "
                          "may use its volumes. Stop it, or reboot the host",
                          task, pid));
    }
}

static void check_stranded(struct recovery *r)
{
    MU_AUTO_BUF(names, 4096);
    struct stranded s = {.recovery = r, .names = &names};
    (void)agent_known(r->cfg.machine, on_stranded, &s);
    if (s.count > 0) {
        fail(r, MU_E_UNSUPPORTED,
             mu_xasprintf(
                 "%zu task%s started by containerizer '%s', which --containerizers "
                 "leaves out: %s%s. "
                 "Add it again and run 'muster node drain' first. If it is gone and its "
                 "containers have stopped, start the agent once with --declare_ended=%s",
                 s.count, s.count == 1 ? " was" : "s were", s.containerizer,
                 mu_buf_str(&names), s.count > NAMES_MAX ? ", ..." : "",
                 s.containerizer));
    }
}

static void on_container(void *arg,
                         const struct mu_container_id *id,
                         bool running,
                         const struct mu_container_status *container,
                         const struct mu_container_exit *how)
{
    const struct part *part = arg;
    struct recovery *r = part->recovery;
    struct agent_event ev = {.type = AGENT_EV_CONTAINER,
                             .container_id = id,
                             .running = running,
                             .container = container,
                             .exit = how};
    r->cfg.event(r->cfg.arg, &ev);
}

static void answered(struct recovery *r)
{
    r->waiting--;
    if (r->waiting == 0) {
        struct agent_event ev = {
            .type = AGENT_EV_RECOVERED, .status = r->status, .text = r->text};
        r->cfg.event(r->cfg.arg, &ev);
    }
}

static void on_recovered(void *arg, int status, const char *text)
{
    const struct part *part = arg;
    if (status < 0) {
        fail(part->recovery, status,
             mu_xasprintf("containerizer %s: %s", part->by->name, text));
    }
    /* Wait for the other containerizers even after an error, because their callbacks need
     * this struct. */
    answered(part->recovery);
}

/* If no containerizer was chosen for a container, it was never started: report that it
 * does not run. */
static void on_unstarted(void *arg)
{
    struct recovery *r = arg;
    struct known_list list = {.of = NULL, .recovery = r};
    check_stranded(r);
    (void)agent_known(r->cfg.machine, on_known, &list);
    struct part none = {.recovery = r};
    for (size_t i = 0; i < list.taken.count; i++) {
        /* Copy the id. on_container() runs a step of the agent's state machine, and that
         * step may free the data that the list borrows from the machine. */
        struct mu_container_id id = list.taken.v[i].spec.id;
        on_container(&none, &id, false, NULL, NULL);
    }
    takeover_release(&list.taken);
    answered(r);
}

static void on_id(void *arg, const char *name, const struct mu_container_known *k)
{
    (void)name;
    (void)mu_map_put(arg, k->spec.id.s, arg);
}

void recovery_start(struct recovery *r)
{
    /* One more for on_unstarted(). */
    r->waiting = r->cfg.count + 1;
    struct mu_map known = {0};
    (void)agent_known(r->cfg.machine, on_id, &known);
    launches_sweep(r->cfg.work_dir, &known);
    mu_map_release(&known);
    modes_close_old(r->cfg.host, r->cfg.machine, r->cfg.work_dir);
    for (size_t i = 0; i < r->cfg.count; i++) {
        struct part *part = &r->parts[i];
        struct known_list list = {.of = part->by, .recovery = r};
        (void)agent_known(r->cfg.machine, on_known, &list);
        struct mu_error err;
        int rc =
            part->by->ops->recover(part->by->instance, list.taken.v, list.taken.count,
                                   on_container, on_recovered, part, &err);
        takeover_release(&list.taken);
        if (rc < 0) {
            fail(r, rc, mu_xasprintf("containerizer %s: %s", part->by->name, err.text));
            r->waiting--; /* it stays above 0, because on_unstarted() follows */
        }
    }
    /* No event may be sent inside this call, because the agent's machine is in a step. */
    (void)r->cfg.host->timer_start(r->cfg.host, 0, on_unstarted, r);
}

struct recovery *recovery_create(const struct recovery_config *cfg)
{
    struct recovery *r = MU_NEW(struct recovery);
    r->cfg = *cfg;
    r->parts = mu_xcalloc(cfg->count, sizeof(*r->parts));
    for (size_t i = 0; i < cfg->count; i++) {
        r->parts[i] = (struct part){r, &cfg->containerizers[i]};
    }
    return r;
}

void recovery_destroy(struct recovery *r)
{
    if (r == NULL) {
        return;
    }
    free(r->parts);
    free(r->text);
    free(r);
}
