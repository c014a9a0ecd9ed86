#include "stop.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "container/container.h"
#include "container/driver.h"
#include "containers/docker/text.h"
#include "containers/docker/values.h"
#include "containers/stop_plan.h"
#include "exec/driver.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "kit/list.h"
#include "pid_signal.h"

/* The time limit of the script in signal_from_inside(). */
enum { BLIND_MS = 10000 };

struct dkr_stop {
    struct dkr_instance *in;
    struct dkr_stop *next;
    struct mu_container_id id;
    struct mu_timer *timer;
    uint64_t delay_ms;
    bool is_over; /* freed when the worker is done */

    /* for the worker thread */
    bool is_working;
    char engine_id[DKR_ENGINE_ID_SIZE];
    struct plug_stop stop;
    bool is_visible, was_visible, first_gets, was_refused;
    /* The first process handles the signal, so it must end the other processes itself. */
    bool is_settled;
};

static void look(struct dkr_stop *s);

/* ---- the worker ---- */

struct processes {
    struct plug_stop_process *v;
    size_t count, cap;
    /* The kernel drops signals that the first process does not handle. */
    bool is_immune;
};

static void read_process(const struct dkr_stop *s, int64_t pid, struct processes *all)
{
    struct plug_stop_process one;
    if (plug_stop_read(&s->stop, pid, &one)) {
        all->v = plug_grow(all->v, all->count, &all->cap, sizeof(all->v[0]));
        all->v[all->count++] = one;
        all->is_immune = all->is_immune || (pid == s->stop.first_pid && one.is_process_1);
    }
}

static bool has_process(const struct processes *all, int64_t pid)
{
    for (size_t i = 0; i < all->count; i++) {
        if (all->v[i].pid == pid) {
            return true;
        }
    }
    return false;
}

/* Add the children of a process. Each of its threads has a list of its own. If a list is
 * too long for the buffer, a later scan finds the remaining children. Returns false if
 * this kernel has no such lists. */
static bool read_children(const struct dkr_stop *s, int64_t pid, struct processes *all)
{
    char path[64];
    char file[288];
    char text[PLUG_STOP_STATUS_SIZE];
    bool has_lists = true;
    (void)snprintf(path, sizeof(path), "/proc/%lld/task", (long long)pid); /* fits */
    DIR *dir = opendir(path);
    const struct dirent *e;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): a stream of its own */
    while (dir != NULL && has_lists && (e = readdir(dir)) != NULL) {
        if (e->d_name[0] == '.') {
            continue;
        }
        (void)snprintf(file, sizeof(file), "task/%s/children", e->d_name); /* fits */
        has_lists = dkr_proc_read(pid, file, text, sizeof(text)) != -ENOENT;
        char *rest = text;
        for (char *end; (end = strchr(rest, ' ')) != NULL; rest = end + 1) {
            int64_t child = 0;
            *end = '\0';
            if (dkr_parse_int(rest, &child, NULL) == 0 && !has_process(all, child)) {
                read_process(s, child, all);
            }
        }
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return has_lists;
}

static void read_all(const struct dkr_stop *s, struct processes *all)
{
    DIR *dir = opendir("/proc");
    const struct dirent *e;
    all->count = 0;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): a stream of its own */
    while (dir != NULL && (e = readdir(dir)) != NULL) {
        int64_t pid = 0;
        if (dkr_parse_int(e->d_name, &pid, NULL) == 0) {
            read_process(s, pid, all);
        }
    }
    if (dir != NULL) {
        closedir(dir);
    }
}

/* Read the container's processes. Usually the first process handles the signal, and no
 * other process needs to be read. Otherwise follow the lists of children, because that
 * costs less than reading all processes of the host. Kernels without CONFIG_PROC_CHILDREN
 * have no such lists. */
static void read_container(struct dkr_stop *s, struct processes *all)
{
    read_process(s, s->stop.first_pid, all);
    s->is_settled = all->count > 0 && plug_stop_is_handled(&all->v[0]);
    for (size_t i = 0; i < all->count && !s->is_settled; i++) {
        if (!read_children(s, all->v[i].pid, all)) {
            read_all(s, all);
            return;
        }
    }
}

static void signal_one(struct dkr_stop *s, const struct plug_stop_process *p)
{
    int64_t pid = p->pid;
    if (pid == s->stop.first_pid) {
        s->first_gets = true; /* the engine signals the first process */
    } else if (dkr_pid_signal(pid, s->engine_id, s->stop.signal_number) == -EPERM) {
        s->was_refused = true;
    }
    size_t size = (s->stop.signalled_count + 1) * sizeof(s->stop.signalled[0]);
    s->stop.signalled = plug_realloc(s->stop.signalled, size);
    s->stop.signalled[s->stop.signalled_count++] = *p;
}

static void on_work(void *arg)
{
    struct dkr_stop *s = arg;
    struct processes all = {0};

    s->first_gets = s->was_refused = false;
    s->was_visible = s->is_visible;
    s->is_visible =
        s->stop.first_pid > 0 && dkr_pid_belongs(s->stop.first_pid, s->engine_id);
    if (!s->is_visible) {
        return;
    }
    read_container(s, &all);
    plug_stop_plan(all.v, all.count, s->stop.first_pid,
                   all.is_immune ? PLUG_STOP_IMMUNE : PLUG_STOP_MORTAL);
    for (size_t i = 0; i < all.count; i++) {
        if (all.v[i].gets) {
            signal_one(s, &all.v[i]);
        }
    }
    free(all.v);
}

/* ---- when the agent cannot see or signal the processes ---- */

static void on_blind_output(void *arg, int fd, const char *data, size_t len)
{
    (void)arg;
    (void)fd;
    (void)data;
    (void)len;
}

static void on_blind_ended(void *arg, const struct mu_exec_exit *how)
{
    (void)arg;
    (void)how; /* the signal may kill this shell, too */
}

/* Run a script in the container that signals all processes, unless the first process
 * handles the signal and so must end the other processes itself. $0 is the signal's
 * number. The script uses only features that every shell has. With the pid -1, `kill`
 * signals all processes except the first process and the script's own shell. */
static void signal_from_inside(struct dkr_stop *s, struct dkr_container *c)
{
    static const struct mu_exec_events events = {.output = on_blind_output,
                                                 .ended = on_blind_ended};
    static const char script[] =
        "h=0 shell=; while read -r name bits; do case $name in "
        "Name:) case $bits in sh|ash|bash|dash) shell=$0;; esac;; "
        "SigBlk:|SigIgn:|SigCgt:) h=$((h | 0x$bits >> $0 - 1 & 1));; esac; "
        "done </proc/1/status; case $shell in 2|3) h=0;; esac; "
        "[ $h = 1 ] || kill -$0 -1";
    const struct mu_host *host = s->in->host;
    const struct dkr_exec_place place = {.engine_id = dkr_container_running_id(c),
                                         .first_pid = c->machine.pid};
    char number[16];
    struct mu_exec *x;
    struct mu_error err = {0};

    if (!c->task->command.shell) {
        /* The task has no shell command, so its image may lack the shell that the script
         * needs. The script is not needed either: the task's program is the first
         * process, and gets the signal from the engine. */
        return;
    }
    (void)snprintf(number, sizeof(number), "%d", s->stop.signal_number); /* fits */
    const char *const argv[] = {"/bin/sh", "-c", script, number, NULL};
    const struct mu_exec_spec spec = {
        .struct_size = sizeof(spec), .argv = argv, .timeout_ms = BLIND_MS};
    if (dkr_exec(s->in, &place, &spec, &events, NULL, &x, &err) < 0) {
        host->log(host, MU_WARN,
                  "programs below the shell of a docker task cannot be signalled",
                  "container=%s reason=%s", s->id.s, err.text);
    }
}

/* ---- the loop ---- */

static void stop_free(struct dkr_stop *s)
{
    PLUG_UNLINK(&s->in->stops, s);
    free(s->stop.signalled);
    free(s);
}

/* Free s now, or when its worker is done. */
static void stop_end(struct dkr_stop *s)
{
    s->is_over = true;
    s->in->host->timer_cancel(s->in->host, s->timer);
    s->timer = NULL;
    if (!s->is_working) {
        stop_free(s);
    }
}

static void on_timer(void *arg)
{
    struct dkr_stop *s = arg;
    s->timer = NULL;
    look(s);
}

static void go_on(struct dkr_stop *s)
{
    struct dkr_container *c = dkr_container_find(s->in, s->id.s);
    /* If an earlier scan found processes and this scan finds none, the container has
     * ended. The engine will report that. */
    bool has_ended = s->was_visible && !s->is_visible;
    if (s->is_over || has_ended || c == NULL || dkr_container_running_id(c) == NULL) {
        stop_end(s);
        return;
    }
    if (s->first_gets || !s->is_visible) {
        /* Only the engine can reach processes that the agent does not see. */
        dkr_container_signal(c, s->stop.signal_number);
    }
    if (s->was_refused || !s->is_visible) {
        /* More scans would not help: the agent cannot signal these processes itself. */
        signal_from_inside(s, c);
        stop_end(s);
        return;
    }
    if (s->is_settled) {
        /* The first process handles the signal, so it has to end the other processes. */
        stop_end(s);
        return;
    }
    s->timer = s->in->host->timer_start(s->in->host, s->delay_ms, on_timer, s);
    s->delay_ms = s->delay_ms * 2 < PLUG_STOP_MAX_MS ? s->delay_ms * 2 : PLUG_STOP_MAX_MS;
}

static void on_work_done(void *arg)
{
    struct dkr_stop *s = arg;
    s->is_working = false;
    go_on(s);
}

static void look(struct dkr_stop *s)
{
    struct dkr_container *c = dkr_container_find(s->in, s->id.s);
    const char *engine_id = c == NULL ? NULL : dkr_container_running_id(c);
    if (engine_id == NULL) {
        stop_end(s);
        return;
    }
    (void)snprintf(s->engine_id, sizeof(s->engine_id), "%s", engine_id); /* fits */
    s->stop.first_pid = c->machine.pid;
    s->is_working = true;
    plug_jobs_work(&s->in->jobs, on_work, on_work_done, s);
}

void dkr_stop_begin(struct dkr_instance *in,
                    const struct mu_container_id *id,
                    int signal_number)
{
    /* The agent asks again when a user shortens the grace period. Start again in that
     * case, so that every process gets the signal again. */
    struct dkr_stop *next;
    for (struct dkr_stop *old = in->stops; old != NULL; old = next) {
        next = old->next;
        if (dkr_equal(old->id.s, id->s)) {
            stop_end(old);
        }
    }
    struct dkr_stop *s = plug_alloc(sizeof(*s));
    *s = (struct dkr_stop){.in = in,
                           .next = in->stops,
                           .id = *id,
                           .stop.signal_number = signal_number,
                           .delay_ms = PLUG_STOP_FIRST_MS};
    in->stops = s;
    look(s);
}

void dkr_stops_end(struct dkr_instance *in)
{
    struct dkr_stop *next;
    for (struct dkr_stop *s = in->stops; s != NULL; s = next) {
        next = s->next;
        stop_end(s);
    }
}
