/* The "helper" of a program is its process `muster-container exec`, and the "owner" is
 * the caller of nat_exec_begin(). Only settle() decides whether a program is over. Each
 * callback either calls settle() itself, or makes sure that a later callback will call
 * settle(). */
#include "exec.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "codec.h"
#include "docker_type/confinement.h"
#include "docker_type/launch.h"
#include "exec_end.h"
#include "helper/pty.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "kit/list.h"
#include "link.h"
#include "pipes.h"
#include "rights.h"
#include "rootfs/rootfs.h"
#include "spawn.h"

/* A killed process may hang in the kernel, for example on a dead file server. The owner
 * waits for such a process at most this long. */
#define STUCK_MS 3000u

struct mu_exec {
    struct mu_exec *next, *prev;
    struct nat_instance *n;
    struct mu_container_id id; /* of the container */
    const struct mu_exec_events *events;
    void *arg;

    struct nat_pipes pipes;
    struct nat_out ask; /* the frame that says what to run */
    struct mu_timer *timer;
    struct nat_link *link;
    struct nat_message word;
    struct nat_exec_end end; /* what is known about the end so far */
    bool is_starting;        /* a worker uses spawn, rights and err */
    /* The helper has ended, or the owner stops waiting for it. */
    bool is_gone;
    bool is_paused, has_ended;
    bool has_home;                     /* the environment has HOME already */
    nat_execs_ended_cb execs_ended_cb; /* NULL: the container has not ended */

    /* for the worker thread */
    struct mu_task_info *task; /* to look up the rights; NULL: they are known */
    struct nat_docker *docker; /* NULL: the container has another type */
    /* Another user than the container's, and the directory with the container's files. */
    char *user, *root;
    struct nat_rights rights;
    struct nat_spawn spawn;
    int program_fds[3];
    int code;
    struct mu_error err;
};

static void settle(struct mu_exec *x);

static bool is_last(const struct nat_instance *n, const struct mu_container_id *id)
{
    for (const struct mu_exec *x = n->execs; x != NULL; x = x->next) {
        if (!x->has_ended && strcmp(x->id.s, id->s) == 0) {
            return false;
        }
    }
    return true;
}

/* ---- memory ---- */

static void exec_free(struct mu_exec *x)
{
    struct nat_instance *n = x->n;
    PLUG_DLIST_REMOVE(&n->execs, x);
    nat_out_release(&x->ask);
    mu_task_info_unref(x->task);
    nat_rights_release(&x->rights);
    nat_docker_unref(x->docker);
    free(x->user);
    free(x->root);
    free(x);
    plug_jobs_end(&n->jobs);
}

static void on_output(void *arg, int fd, const char *data, size_t len)
{
    struct mu_exec *x = arg;
    x->events->output(x->arg, fd, data, len);
}

static void on_writable(void *arg)
{
    struct mu_exec *x = arg;
    if (x->events->writable != NULL) {
        x->events->writable(x->arg);
    }
}

static void on_pipes_closed(void *arg)
{
    exec_free(arg);
}

static const struct nat_pipes_events pipes_events = {on_output, on_writable,
                                                     on_pipes_closed, NULL};

/* ---- the end of a program ---- */

/* Each program has one timer. It measures the time limit first, and later the wait for a
 * killed program. If cb is NULL, stop the timer. */
static void set_timer(struct mu_exec *x, uint64_t delay_ms, mu_cb cb)
{
    const struct mu_host *h = x->n->host;
    h->timer_cancel(h, x->timer);
    x->timer = cb != NULL ? h->timer_start(h, delay_ms, cb, x) : NULL;
}

static void on_settle(void *arg)
{
    struct mu_exec *x = arg;
    x->timer = NULL;
    settle(x);
}

/* The program was killed, but the helper cannot end all of its processes. The helper
 * continues, but the owner gets its answer now. */
static void on_stuck(void *arg)
{
    struct mu_exec *x = arg;
    x->timer = NULL;
    x->end.is_stuck = true;
    x->is_gone = true;
    settle(x);
}

/* Return true if the program is being ended by force, for any reason. From then on,
 * requests to pause are ignored. */
static bool is_forced(const struct mu_exec *x)
{
    return x->end.was_killed || x->end.has_timed_out || x->end.has_container_ended ||
           x->end.has_agent_stopped;
}

/* End the program by closing the helper's connection. If the program has a terminal, the
 * helper gives the program time to save its work before killing it. While a worker is
 * still starting the helper, there is nothing to kill. In that case, talk() calls this
 * function again later. */
static void end_by_force(struct mu_exec *x)
{
    nat_pipes_pause(&x->pipes, false);
    x->is_paused = false;
    if (x->end.word == NULL) {
        x->end.was_hung_up = nat_pipes_hang_up(&x->pipes);
    }
    if (x->is_gone) {
        /* The program is over. Only the owner's pause has delayed the report of its
         * end. */
        set_timer(x, 0, on_settle);
        return;
    }
    if (x->link != NULL) {
        nat_link_hang_up(x->link);
    }
    if (!x->is_starting) {
        set_timer(x, STUCK_MS, on_stuck);
    }
}

static void on_timeout(void *arg)
{
    struct mu_exec *x = arg;
    x->timer = NULL;
    x->end.has_timed_out = true;
    end_by_force(x);
}

/* Report the end when the helper is gone and all output was passed to the owner. */
static void settle(struct mu_exec *x)
{
    if (!x->is_gone || x->is_paused) {
        return;
    }
    /* The pipes may still hold output that the loop has not read. */
    nat_pipes_drain(&x->pipes);
    if (x->is_paused) {
        /* The owner has paused the output during nat_pipes_drain(). */
        return;
    }
    set_timer(x, 0, NULL);
    if (x->link != NULL) {
        nat_link_close(x->link);
        x->link = NULL;
        nat_reap(x->n, x->spawn.pid);
    }
    char text[512];
    struct mu_exec_exit how;
    nat_exec_end(&x->end, text, sizeof(text), &how);
    /* x may be freed below, so copy what is needed after that. */
    struct nat_instance *n = x->n;
    const struct mu_container_id id = x->id;
    nat_execs_ended_cb execs_ended_cb = x->execs_ended_cb;
    x->has_ended = true;
    x->events->ended(x->arg, &how);
    if (!nat_pipes_close(&x->pipes)) {
        exec_free(x);
    }
    if (execs_ended_cb != NULL && !n->is_stopping && is_last(n, &id)) {
        execs_ended_cb(n, &id);
    }
}

/* ---- the helper ---- */

static void on_message(void *arg, const struct nat_message *m)
{
    struct mu_exec *x = arg;
    if (m->type != NAT_EXITED && m->type != NAT_FAILED) {
        return;
    }
    x->word = *m;
    x->end.word = &x->word;
    /* The program has ended. The helper now kills the processes that the program left
     * behind. */
    set_timer(x, STUCK_MS, on_stuck);
}

static void on_link_ended(void *arg)
{
    struct mu_exec *x = arg;
    set_timer(x, 0, NULL);
    /* The helper ends only when no process of the program is left. */
    x->end.is_stuck = false;
    x->is_gone = true;
    settle(x);
}

static int find_docker_program_rights(struct mu_exec *x)
{
    struct nat_confinement *confinement = x->n->confinement;
    int rc = x->rights.confine == NULL
                 ? nat_confinement_find(confinement, x->docker, &x->rights, &x->err)
                 : 0;
    if (rc == 0 && x->user != NULL) {
        const struct mu_strings layers = {.v = &x->root, .count = 1};
        rc = nat_docker_find_user(x->docker, &layers, NULL, x->user, &x->rights.user,
                                  &x->err);
    }
    x->spawn.is_sealed = true;
    return rc;
}

/* On a worker thread: look up the rights and start the helper. */
static void start(void *arg)
{
    struct mu_exec *x = arg;
    if (x->docker != NULL) {
        x->code = find_docker_program_rights(x);
    } else if (x->task != NULL) {
        x->code =
            nat_confinement_find_mesos(x->n->confinement, x->task, &x->rights, &x->err);
    }
    if (x->code == 0) {
        x->code = nat_spawn(&x->spawn, &x->err);
    }
}

/* Connect to the helper and send it the command. */
static int talk(struct mu_exec *x)
{
    static const struct nat_link_events events = {on_message, on_link_ended};
    int rc = nat_link_open(x->n, x->spawn.fd, &x->link, &x->err);
    if (rc < 0) {
        /* Without its connection, the helper ends. */
        nat_reap(x->n, x->spawn.pid);
        return rc;
    }
    nat_link_listen(x->link, &events, x);
    if (is_forced(x)) {
        /* The helper has received no command, so it exits when the connection is shut
         * down. */
        end_by_force(x);
        return 0;
    }
    const struct nat_rights *r = &x->rights;
    nat_codec_user(&r->user, x->has_home ? NULL : nat_user_home(&r->user, x->n->home),
                   &x->ask);
    nat_confine_encode(r->confine != NULL ? r->confine : &x->n->confine, &x->ask);
    if (!nat_out_end(&x->ask)) {
        return mu_fail(&x->err, -E2BIG, "command and environment are too large");
    }
    nat_link_send(x->link, &x->ask);
    return 0;
}

static void on_started(void *arg)
{
    struct mu_exec *x = arg;
    x->is_starting = false;
    /* The helper has copies of these descriptors. Close ours, or the pipes would never
     * report an end of file. */
    for (int i = 0; i < 3; i++) {
        close(x->program_fds[i]);
    }
    if (x->code == 0 && x->task != NULL) {
        nat_container_keep_rights(x->n, &x->id, &x->rights);
    }
    if (x->code == 0) {
        x->code = talk(x);
    }
    nat_out_release(&x->ask);
    if (x->code < 0) {
        x->word = (struct nat_message){.type = NAT_FAILED, .code = x->code};
        (void)snprintf(x->word.text, sizeof(x->word.text), "%s", x->err.text);
        x->end.word = &x->word;
        x->is_gone = true;
        settle(x);
    }
}

/* ---- the calls ---- */

static bool has_variable(const struct nat_container *c,
                         const struct mu_exec_spec *spec,
                         const char *name)
{
    return mu_pairs_get(&c->env, name) != NULL ||
           (c->rootfs != NULL && mu_pairs_get(&c->rootfs->env, name) != NULL) ||
           (spec->env != NULL && mu_pairs_get(spec->env, name) != NULL);
}

static int encode(const struct nat_container *c,
                  const struct mu_exec_spec *spec,
                  struct nat_out *out)
{
    const struct nat_program program = {
        .state_dir = c->state_dir,
        .sandbox = c->sandbox,
        .argv = spec->argv,
        .rootfs = c->rootfs,
        .inside = nat_container_inside(c),
        .path = c->rootfs != NULL ? NAT_ROOTFS_PATH : c->n->path,
        .task_env = &c->env,
        .env = spec->env,
        .descriptors_soft = c->n->descriptors_soft,
        .descriptors_hard = c->n->descriptors_hard,
    };
    (void)nat_codec_program(&program, out); /* a failure stays in `out` */
    if (c->docker != NULL) {
        if (spec->has_terminal && !has_variable(c, spec, "TERM")) {
            nat_out_text(out, NAT_KEY_ENV, "TERM=xterm");
        }
        nat_docker_encode_process(c, out);
        nat_out_u64(out, NAT_KEY_FLAGS, NAT_DOCKER | (spec->detaches ? NAT_DETACH : 0u));
    }
    if (spec->workdir != NULL) {
        nat_out_text(out, NAT_KEY_WORKDIR, spec->workdir); /* the last one counts */
    }
    return !out->failed;
}

/* The path of an entry of the state directory, with the supervisor's mounts. The
 * container cannot change where it leads. The caller frees the result. */
static char *path_in_supervisor(const struct nat_container *c, const char *name)
{
    mu_auto_free char *dir = realpath(c->state_dir, NULL);
    return plug_format("/proc/%d/root%s/%s", (int)c->supervisor,
                       dir != NULL ? dir : c->state_dir, name);
}

static void start_begin(struct mu_exec *x, const struct nat_container *c)
{
    nat_rights_copy(&x->rights, &c->rights);
    x->docker = nat_docker_ref(c->docker);
    if (c->docker == NULL && !c->knows_rights && nat_rights_are_special(c->task)) {
        /* The agent has restarted since the launch, so the rights must be looked up
         * again. */
        x->task = mu_task_info_ref(c->task);
    }
    x->spawn = (struct nat_spawn){
        .helper = x->n->helper,
        .mode = "exec",
        .id = x->id.s,
        .fds = x->program_fds,
        .fd_count = 3,
    };
    x->is_starting = true;
    plug_jobs_work(&x->n->jobs, start, on_started, x);
}

int nat_exec_begin(const struct nat_container *c,
                   const struct mu_exec_spec *spec,
                   const struct mu_exec_events *events,
                   void *arg,
                   struct mu_exec **out_exec,
                   struct mu_error *err)
{
    struct nat_instance *n = c->n;
    if (spec->argv == NULL || spec->argv[0] == NULL || spec->argv[0][0] == '\0') {
        return mu_fail(err, MU_E_INVALID, "no program is given");
    }
    struct mu_exec *x = plug_alloc(sizeof(*x));
    x->n = n;
    x->id = c->id;
    x->events = events;
    x->arg = arg;
    /* The container's environment or the caller may set HOME. Otherwise talk() sets HOME
     * to the user's home directory. This function cannot set HOME itself, because the
     * user may not have been looked up yet. */
    x->has_home = has_variable(c, spec, "HOME");
    mu_auto_free char *ptmx = c->docker != NULL
                                  ? path_in_supervisor(c, NAT_PTS_NAME "/ptmx")
                                  : plug_strdup(NAT_HOST_PTMX);
    int rc = encode(c, spec, &x->ask) ? nat_pipes_open(&x->pipes, n->loop, spec, ptmx,
                                                       x->program_fds, &pipes_events, x)
                                      : -E2BIG;
    if (rc < 0) {
        nat_out_release(&x->ask);
        free(x);
        return mu_fail(err, rc, "run '%s': %s", spec->argv[0], mu_strerror(rc));
    }
    if (spec->user != NULL) {
        x->user = plug_strdup(spec->user);
        x->root = path_in_supervisor(c, "root");
    }
    PLUG_DLIST_ADD(&n->execs, x);
    plug_jobs_begin(&n->jobs);
    x->end.timeout_ms = spec->timeout_ms;
    if (spec->timeout_ms > 0) {
        set_timer(x, spec->timeout_ms, on_timeout);
    }
    start_begin(x, c);
    *out_exec = x;
    return 0;
}

int nat_exec_write(struct mu_exec *x, const void *data, size_t len)
{
    return nat_pipes_write(&x->pipes, data, len);
}

void nat_exec_kill(struct mu_exec *x)
{
    if (!is_forced(x)) {
        x->end.was_killed = true;
        end_by_force(x);
    }
}

void nat_exec_pause(struct mu_exec *x, bool is_paused)
{
    if (is_forced(x) || x->is_paused == is_paused) {
        return;
    }
    x->is_paused = is_paused;
    nat_pipes_pause(&x->pipes, is_paused);
    if (x->is_gone) {
        set_timer(x, 0, is_paused ? NULL : on_settle);
    }
}

void nat_exec_resize(struct mu_exec *x, uint16_t rows, uint16_t columns)
{
    nat_pipes_resize(&x->pipes, rows, columns);
}

/* ---- when the container ends or the agent stops ---- */

bool nat_execs_end(struct nat_instance *n,
                   const struct mu_container_id *id,
                   nat_execs_ended_cb cb)
{
    bool found = false;
    for (struct mu_exec *x = n->execs; x != NULL; x = x->next) {
        if (x->has_ended || strcmp(x->id.s, id->s) != 0) {
            continue;
        }
        found = true;
        /* Every program gets the callback, because any of them may end last. */
        x->execs_ended_cb = cb;
        if (!x->end.has_container_ended) {
            x->end.has_container_ended = true;
            end_by_force(x);
        }
    }
    return found;
}

void nat_execs_stop(struct nat_instance *n)
{
    for (struct mu_exec *x = n->execs; x != NULL; x = x->next) {
        if (!x->has_ended) {
            x->end.has_agent_stopped = true;
            end_by_force(x);
        }
    }
}
