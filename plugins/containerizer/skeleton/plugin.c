/* A containerizer to copy from: --containerizers=skeleton. A container is a shell in a
 * process group of its own, without limits. <muster/kind/containerizer.h> says what a
 * containerizer must do.
 *
 * Unlike real containers, these end with the agent, and nobody measures them.
 *
 * No callback may run inside a method, and a plugin must not handle SIGCHLD. So the
 * methods only change the containers, and on_turn() regularly reports what has
 * happened. */
#ifndef _POSIX_C_SOURCE
#define _POSIX_C_SOURCE 200809L /* NOLINT(bugprone-reserved-identifier,cert-*) */
#endif

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <muster/kind/containerizer.h>
#include <muster/plugin.h>

#define TURN_MS 20

/* A container, from its launch until its exit is reported. */
struct box {
    struct box *next;
    struct mu_container_id id;
    pid_t pid;
    /* All processes of the container inherit the other end of this pipe. So the pipe
     * hangs up when the last of them has ended. */
    int alive_fd;
    bool was_killed, is_stopping; /* it has got any signal; it has got SIGTERM */
    struct mu_error failure;      /* of the launch; code 0: none */
    mu_launched_cb launched_cb;   /* NULL: the launch is answered */
    void *arg;
};

/* A call of destroy or recover that waits for its answer. */
struct call {
    struct call *next;
    struct mu_container_id id; /* of destroy */
    mu_status_cb cb;
    void *arg;
    mu_recovered_cb on_each;
    size_t known_count;
    struct known {
        struct mu_container_id id;
        bool was_launched;
    } known[];
};

struct containerizer {
    const struct mu_host *host;
    const struct mu_containerizer_events *events;
    void *arg;
    struct box *boxes;
    struct call *calls;
    mu_cb stopped_cb; /* NULL: not stopping */
    void *stopped_arg;
};

static void *allocate(size_t size)
{
    void *p = calloc(1, size);
    if (p == NULL) {
        abort(); /* as Muster does without memory */
    }
    return p;
}

static struct box **find(struct containerizer *c, const struct mu_container_id *id)
{
    struct box **at = &c->boxes;
    while (*at != NULL && strcmp((*at)->id.s, id->s) != 0) {
        at = &(*at)->next;
    }
    return at;
}

static bool has_ended(const struct box *b)
{
    siginfo_t info = {0};
    struct pollfd alive = {.fd = b->alive_fd};
    /* WNOWAIT keeps the shell's process id reserved, so that signals hit no stranger. */
    if (waitid(P_PID, (id_t)b->pid, &info, WEXITED | WNOHANG | WNOWAIT) < 0 ||
        info.si_pid == 0) {
        return false;
    }
    /* After SIGTERM, the shell's children may take their time until destroy. */
    if (!b->is_stopping) {
        (void)kill(-b->pid, SIGKILL);
    }
    return poll(&alive, 1, 0) == 1;
}

static void look_at(struct containerizer *c, struct box *b)
{
    mu_launched_cb launched_cb = b->launched_cb;
    b->launched_cb = NULL;
    if (b->failure.code != 0) {
        *find(c, &b->id) = b->next;
        launched_cb(b->arg, b->failure.code, b->failure.text, NULL);
        free(b);
    } else if (launched_cb != NULL) {
        const struct mu_container_status running = {
            .struct_size = sizeof(running), .ip = "", .pid = b->pid, .detail = ""};
        launched_cb(b->arg, 0, NULL, &running);
    } else if (has_ended(b)) {
        struct mu_container_exit how = {.struct_size = sizeof(how),
                                        .was_killed = b->was_killed,
                                        .message = "the shell has ended"};
        how.has_status = waitpid(b->pid, &how.wait_status, 0) == b->pid;
        (void)close(b->alive_fd); /* nothing was written */
        *find(c, &b->id) = b->next;
        if (c->stopped_cb == NULL) {
            c->events->exited(c->arg, &b->id, &how);
        }
        free(b);
    }
}

static void answer(const struct call *call)
{
    const struct mu_container_exit lost = {.struct_size = sizeof(lost),
                                           .message = "it has ended with the agent"};
    for (size_t i = 0; i < call->known_count; i++) {
        const struct known *k = &call->known[i];
        call->on_each(call->arg, &k->id, false, NULL, k->was_launched ? &lost : NULL);
    }
    call->cb(call->arg, 0, NULL);
}

static void on_turn(void *arg)
{
    struct containerizer *c = arg;
    for (struct box *b = c->boxes, *next = NULL; b != NULL; b = next) {
        next = b->next;
        look_at(c, b);
    }
    for (struct call **at = &c->calls; *at != NULL;) {
        struct call *call = *at;
        if (*find(c, &call->id) != NULL) {
            at = &call->next; /* destroy is answered after the exit */
        } else {
            *at = call->next;
            answer(call);
            free(call);
        }
    }
    if (c->stopped_cb != NULL && c->boxes == NULL && c->calls == NULL) {
        c->stopped_cb(c->stopped_arg);
    } else {
        (void)c->host->timer_start(c->host, TURN_MS, on_turn, c);
    }
}

/* This runs in the child. The agent has threads, so the child must not allocate. */
static void run_shell(const char *sandbox, char *command, char **env, int alive_fd)
{
    char shell[] = "/bin/sh";
    char option[] = "-c";
    char *const argv[] = {shell, option, command, NULL};
    const struct sigaction usual = {.sa_handler = SIG_DFL};
    const int mode = O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC;
    /* A signal that the agent ignores would stay ignored, and the shell could not trap
     * it. */
    for (int number = 1; number <= SIGSYS; number++) {
        (void)sigaction(number, &usual, NULL); /* it fails for SIGKILL and SIGSTOP */
    }
    if (setpgid(0, 0) == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 &&
        chdir(sandbox) == 0 && fcntl(alive_fd, F_SETFD, 0) == 0 &&
        dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO) >= 0 &&
        dup2(open("stdout", mode, 0644), STDOUT_FILENO) >= 0 &&
        dup2(open("stderr", mode, 0644), STDERR_FILENO) >= 0) {
        (void)execve(shell, argv, env);
    }
    _exit(127);
}

static char *variable(const char *name, const char *value)
{
    size_t size = strlen(name) + strlen(value) + 2;
    char *text = allocate(size);
    (void)snprintf(text, size, "%s=%s", name, value);
    return text;
}

static int start_shell(struct box *b, const struct mu_container_spec *spec)
{
    const char *name = spec->task->command.user;
    struct passwd entry;
    struct passwd *user = NULL;
    char texts[4096];
    int alive[2];
    if (name != NULL && (getpwnam_r(name, &entry, texts, sizeof(texts), &user) != 0 ||
                         user == NULL || user->pw_uid != geteuid())) {
        return mu_fail(&b->failure, -EPERM, "the skeleton cannot run tasks as '%s'",
                       name);
    }
    if (pipe(alive) < 0) {
        return mu_fail(&b->failure, -errno, "no pipe: %s", mu_strerror(-errno));
    }
    (void)fcntl(alive[0], F_SETFD, FD_CLOEXEC); /* the descriptors are valid */
    (void)fcntl(alive[1], F_SETFD, FD_CLOEXEC);
    char **env = allocate((spec->env->count + 2) * sizeof(*env));
    for (size_t i = 0; i < spec->env->count; i++) {
        env[i] = variable(spec->env->v[i].key, spec->env->v[i].value);
    }
    env[spec->env->count] = variable("MESOS_SANDBOX", spec->sandbox);
    b->alive_fd = alive[0];
    b->pid = fork();
    if (b->pid == 0) {
        run_shell(spec->sandbox, spec->task->command.value, env, alive[1]);
    } else if (b->pid > 0) {
        (void)setpgid(b->pid, b->pid); /* a signal may come before the child runs */
    } else {
        (void)mu_fail(&b->failure, -errno, "no process: %s", mu_strerror(-errno));
        (void)close(alive[0]);
    }
    (void)close(alive[1]); /* nothing was written */
    for (size_t i = 0; i <= spec->env->count; i++) {
        free(env[i]);
    }
    free(env);
    return b->failure.code;
}

static int
box_can_run(void *instance, const struct mu_container_spec *spec, struct mu_error *err)
{
    const struct mu_task_info *task = spec->task;
    (void)instance;
    (void)err;
    return task->command.shell && task->command.value != NULL &&
           task->container.type == MU_CONTAINER_NONE;
}

static int box_launch(void *instance,
                      const struct mu_container_spec *spec,
                      mu_launched_cb cb,
                      void *arg,
                      struct mu_error *err)
{
    struct containerizer *c = instance;
    if (*find(c, &spec->id) != NULL) {
        return mu_fail(err, -EEXIST, "the container '%s' exists already", spec->id.s);
    }
    struct box *b = allocate(sizeof(*b));
    *b = (struct box){.next = c->boxes, .id = spec->id, .launched_cb = cb, .arg = arg};
    c->boxes = b;
    (void)start_shell(b, spec); /* look_at() reports a failure */
    return 0;
}

static int box_kill(void *instance,
                    const struct mu_container_id *id,
                    int signal_number,
                    struct mu_error *err)
{
    struct box *b = *find(instance, id);
    if (b == NULL || b->pid <= 0 || kill(-b->pid, signal_number) < 0) {
        return mu_fail(err, -ESRCH, "the container '%s' does not run", id->s);
    }
    b->was_killed = true;
    b->is_stopping |= signal_number == SIGTERM;
    return 0;
}

static void
box_destroy(void *instance, const struct mu_container_id *id, mu_status_cb cb, void *arg)
{
    struct containerizer *c = instance;
    struct call *call = allocate(sizeof(*call));
    *call = (struct call){.next = c->calls, .id = *id, .cb = cb, .arg = arg};
    c->calls = call;
    (void)box_kill(c, id, SIGKILL, NULL); /* it may have ended */
}

static int box_usage(void *instance,
                     const struct mu_container_id *id,
                     mu_usage_cb cb,
                     void *arg,
                     struct mu_error *err)
{
    (void)cb;
    (void)arg;
    return mu_fail(err, *find(instance, id) == NULL ? -ESRCH : MU_E_UNSUPPORTED,
                   "the container '%s' is not measured", id->s);
}

/* A real containerizer looks for its containers here, and watches them again. */
static int containerizer_recover(void *instance,
                                 const struct mu_container_known *known,
                                 size_t count,
                                 mu_recovered_cb on_each,
                                 mu_status_cb cb,
                                 void *arg,
                                 struct mu_error *err)
{
    struct containerizer *c = instance;
    struct call *call = allocate(sizeof(*call) + count * sizeof(call->known[0]));
    (void)err;
    *call = (struct call){
        .next = c->calls, .cb = cb, .arg = arg, .on_each = on_each, .known_count = count};
    for (size_t i = 0; i < count; i++) {
        call->known[i] = (struct known){known[i].spec.id, known[i].launched};
    }
    c->calls = call;
    return 0;
}

static void containerizer_listen(void *instance,
                                 const struct mu_containerizer_events *events,
                                 void *arg)
{
    struct containerizer *c = instance;
    c->events = events;
    c->arg = arg;
}

static int containerizer_create(const struct mu_host *host,
                                const struct mu_flags *values,
                                void **out_instance,
                                struct mu_error *err)
{
    struct containerizer *c = allocate(sizeof(*c));
    (void)values;
    (void)err;
    c->host = host;
    *out_instance = c;
    return 0;
}

static int containerizer_start(void *instance, struct mu_error *err)
{
    (void)err;
    on_turn(instance);
    return 0;
}

/* A real containerizer leaves its containers running. */
static void containerizer_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct containerizer *c = instance;
    c->stopped_cb = stopped_cb;
    c->stopped_arg = arg;
    for (const struct box *b = c->boxes; b != NULL; b = b->next) {
        (void)box_kill(c, &b->id, SIGKILL, NULL); /* it may have ended */
    }
}

static const struct mu_containerizer_ops containerizer_ops = {
    .struct_size = sizeof(struct mu_containerizer_ops),
    .listen = containerizer_listen,
    .can_run = box_can_run,
    .recover = containerizer_recover,
    .launch = box_launch,
    .kill = box_kill,
    .destroy = box_destroy,
    .usage = box_usage,
};

MU_PLUGIN_DEFINE(containerizer_skeleton) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_CONTAINERIZER,
    .name = "skeleton",
    .version = "1",
    .summary = "template of a containerizer: runs shells",
    .ops = &containerizer_ops,
    .create = containerizer_create,
    .start = containerizer_start,
    .stop = containerizer_stop,
    .destroy = free,
};
