/* See roots.h. */
#include "operator/agent/roots.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "containers/nest.h"
#include "kit/files.h"

/* A launch removes the oldest ended container of an executor that has this many. */
#define ENDED_MAX 100u

struct roots {
    struct mu_list starts; /* struct root_start */
    struct mu_list waits;  /* struct root_wait */
    bool is_stopping;
};

struct root_start {
    struct mu_list link;
    struct mu_container_id id;
    nested_started_cb cb;
    void *arg;
};

static const struct nested_exit agent_stops = {.agent_stops = true, .message = ""};

/* ---- what the agent knows ---- */

/* Returns NULL if the container does not run. */
static const struct agent_containerizer *runner_of(const struct agent_calls *a,
                                                   const struct mu_container_id *id,
                                                   struct agent_container_view *out)
{
    if (!a->agent->container_get(a->agent->state, id->s, out) || !out->runs) {
        return NULL;
    }
    for (size_t i = 0; i < a->agent->containerizer_count; i++) {
        if (strcmp(a->agent->containerizers[i].name, out->containerizer) == 0) {
            return &a->agent->containerizers[i];
        }
    }
    return NULL;
}

/* A container of the kind CONTAINER_OF_EXECUTOR. */
struct of_executor {
    const char *name;
    struct mu_container_id id, parent; /* empty: there is no such container */
    const char *sandbox;               /* valid until the agent's next event */
    struct mu_task_status last;
};

static void take_named(void *arg, const void *row)
{
    struct of_executor *o = arg;
    const struct mu_local_task_row *t = row;
    if (strcmp(t->info->name, o->name) == 0) {
        o->id = *t->container;
        o->parent = t->context.parent;
        o->sandbox = t->sandbox;
        o->last = t->status_count > 0 ? t->statuses[t->status_count - 1] : o->last;
    }
}

static void
find_named(const struct agent_calls *a, const char *name, struct of_executor *out)
{
    *out = (struct of_executor){.name = name, .last.state = MU_TASK_STAGING};
    a->agent->nested_each(a->agent->state, take_named, out);
}

static bool is_last_status(const struct mu_task_status *s)
{
    return mu_task_state_is_terminal((enum mu_task_state)s->state);
}

/* The result borrows from s. */
static struct nested_exit exit_of(const struct mu_task_status *s)
{
    struct nested_exit how = {
        .message = s->message,
        .oom = strcmp(s->reason, "REASON_CONTAINER_LIMITATION_MEMORY") == 0};
    int64_t number = SIGKILL;
    how.has_status = s->state == MU_TASK_FINISHED
                         ? mu_parse_i64(s->message, &number, NULL) == 0
                         : how.oom || s->state == MU_TASK_KILLED;
    how.wait_status = (int32_t)number;
    return how;
}

/* ---- the link in the executor's sandbox ---- */

/* Open the directory `containers` of the executor's sandbox, and make it if necessary.
 * The executor controls what is there, so follow no link. */
static int open_links(const char *nested_sandbox)
{
    const int flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    mu_auto_free char *path = mu_xstrdup(nested_sandbox);
    *strrchr(path, '/') = '\0';
    *strrchr(path, '/') = '\0';
    int sandbox = plug_nest_swap(path, strlen(path), false) ? open(path, flags) : -1;
    struct stat st;
    bool is_new = sandbox >= 0 && fstat(sandbox, &st) == 0 &&
                  mkdirat(sandbox, "containers", 0755) == 0;
    int fd = openat(sandbox, "containers", flags);
    /* Programs that run as the executor's user make their directories there too. */
    if (is_new && fd >= 0) {
        (void)!fchown(fd, st.st_uid, st.st_gid); /* the links work in any case */
    }
    plug_close(sandbox);
    return fd;
}

/* Clients of Mesos expect the sandbox at `containers/NAME`. */
static void
set_link(const struct agent_calls *a, const struct of_executor *o, bool is_wanted)
{
    const char *name = strchr(o->name, '.') + 1;
    int dir = open_links(o->sandbox);
    (void)unlinkat(dir, name, 0); /* there may be none */
    mu_auto_free char *target =
        mu_xasprintf("../../../nest/%s/tasks/%s", o->parent.s, o->id.s);
    if (is_wanted && symlinkat(target, dir, name) < 0) {
        a->host->log(a->host, MU_WARN,
                     "the executor's sandbox has no link to its nested container",
                     "container=%s sandbox=%s", o->name, o->sandbox);
    }
    plug_close(dir);
}

/* ---- calls ---- */

static void drop_named(const struct agent_calls *a, const struct of_executor *o)
{
    struct mu_msg m;
    set_link(a, o, false);
    mu_msg_init(&m, MU_MSG_KILL_TASK);
    memcpy(m.task_id.s, o->id.s, sizeof(o->id.s));
    a->agent->report(a->agent, MU_EXECUTOR_CALLED, &o->parent, &m, NULL);
    mu_msg_release(&m);
}

struct ended {
    const struct mu_container_id *executor;
    size_t count;
    struct of_executor oldest;
};

static void count_ended(void *arg, const void *row)
{
    struct ended *e = arg;
    const struct mu_local_task_row *t = row;
    struct of_executor o = {.name = t->info->name, .last.state = MU_TASK_STAGING};
    take_named(&o, row);
    if (strcmp(o.parent.s, e->executor->s) == 0 && is_last_status(&o.last) &&
        (e->count++ == 0 || o.last.wall_ms < e->oldest.last.wall_ms)) {
        e->oldest = o;
    }
}

/* Mesos' default executor never removes the containers of its ended tasks. */
static void make_room(const struct agent_calls *a, const struct mu_container_id *executor)
{
    struct ended e = {.executor = executor};
    a->agent->nested_each(a->agent->state, count_ended, &e);
    if (e.count >= ENDED_MAX) {
        drop_named(a, &e.oldest);
    }
}

int roots_launch(const struct agent_calls *a,
                 const struct mu_container_id *executor,
                 const struct mu_task_info *info,
                 nested_started_cb cb,
                 void *arg,
                 struct mu_error *err)
{
    struct mu_msg m;
    struct of_executor o;
    mu_msg_init(&m, MU_MSG_RUN_TASK);
    mu_msg_add_task(&m, info);
    if (!a->roots->is_stopping) {
        make_room(a, executor);
        a->agent->report(a->agent, MU_EXECUTOR_CALLED, executor, &m, NULL);
    }
    mu_msg_release(&m);
    find_named(a, info->name, &o);
    if (MU_ID_EMPTY(o.id)) {
        return mu_fail(
            err, MU_E_NOT_FOUND,
            "The executor in container %s has not subscribed, or is being stopped",
            executor->s);
    }
    set_link(a, &o, true);
    struct root_start *s = MU_NEW(struct root_start);
    *s = (struct root_start){.id = o.id, .cb = cb, .arg = arg};
    mu_list_init(&s->link);
    mu_list_append(&a->roots->starts, &s->link);
    return 0;
}

int roots_wait(const struct agent_calls *a,
               const struct container_place *p,
               struct root_wait *w,
               struct mu_error *err)
{
    struct agent_container_view view;
    struct of_executor o;
    find_named(a, p->id, &o);
    w->kind = p->kind;
    w->id = p->root;
    mu_list_init(&w->wait.link);
    if (p->kind == CONTAINER_GROUP) {
        w->id = (struct mu_container_id){0};
        memcpy(w->id.s, p->id, p->root_len); /* the agent has made this id */
    }
    if (a->roots->is_stopping) {
        w->wait.ended(w->wait.arg, &agent_stops);
    } else if (is_last_status(&o.last)) {
        const struct nested_exit how = exit_of(&o.last);
        w->wait.ended(w->wait.arg, &how);
    } else if (p->kind == CONTAINER_OF_EXECUTOR ||
               runner_of(a, &p->root, &view) != NULL) {
        mu_list_append(&a->roots->waits, &w->wait.link);
    } else {
        return mu_fail(err, MU_E_NOT_FOUND, "Container %s cannot be found", p->id);
    }
    return 0;
}

struct delivery {
    const struct agent_calls *a;
    int signal_number;
    bool has_reached;
};

static void deliver_to(struct delivery *d, const struct mu_container_id *id)
{
    struct agent_container_view view;
    struct mu_error err;
    const struct agent_containerizer *by = runner_of(d->a, id, &view);
    if (by != NULL && by->ops->kill(by->instance, id, d->signal_number, &err) == 0) {
        d->has_reached = true;
    }
}

static void deliver_to_member(void *arg, const void *row)
{
    deliver_to(arg, ((const struct mu_local_task_row *)row)->container);
}

int roots_kill(const struct agent_calls *a,
               const struct container_place *p,
               int signal_number,
               struct mu_error *err)
{
    struct delivery d = {.a = a, .signal_number = signal_number};
    struct of_executor o;
    find_named(a, p->id, &o);
    if (p->kind == CONTAINER_GROUP) {
        container_each_member(a, p->id, deliver_to_member, &d);
    } else if (p->kind == CONTAINER_OF_EXECUTOR && o.last.state != MU_TASK_RUNNING &&
               !is_last_status(&o.last)) {
        /* As in Mesos, every signal ends a container that is starting. */
        drop_named(a, &o);
        d.has_reached = true;
    } else {
        deliver_to(&d, &p->root);
    }
    return d.has_reached
               ? 0
               : mu_fail(err, MU_E_NOT_FOUND,
                         "Container '%s' cannot be found (or is already killed)", p->id);
}

int roots_remove(const struct agent_calls *a,
                 const struct container_place *p,
                 struct mu_error *err)
{
    struct agent_container_view view;
    struct of_executor o;
    find_named(a, p->id, &o);
    if (is_last_status(&o.last)) {
        drop_named(a, &o);
    } else if (p->kind == CONTAINER_OF_EXECUTOR ||
               runner_of(a, &p->root, &view) != NULL) {
        return mu_fail(err, MU_E_CONFLICT, "Nested container has not terminated yet");
    }
    return 0;
}

int roots_connect(const struct agent_calls *a,
                  const struct container_place *p,
                  struct mu_error *err)
{
    struct agent_container_view view;
    const struct agent_containerizer *by = runner_of(a, &p->root, &view);
    if (by == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND, "Unknown container %s", p->id);
    }
    if (p->kind == CONTAINER_GROUP || !view.info->has_terminal ||
        by->ops->terminal_open == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED, NESTED_NO_STREAMS);
    }
    return nested_connect(a->nested, p->id, p->root.s, by, err);
}

/* ---- events ---- */

static void answer_start(struct root_start *s, int status, const char *text)
{
    mu_list_remove(&s->link);
    s->cb(s->arg, status, text);
    free(s);
}

static void answer_wait(struct root_wait *w, const struct nested_exit *how)
{
    mu_list_remove(&w->wait.link);
    w->wait.ended(w->wait.arg, how);
}

void roots_on_status(const struct agent_calls *a, const struct mu_task_status *s)
{
    const struct nested_exit how = exit_of(s);
    mu_list_each_safe (struct root_start, start, &a->roots->starts, link) {
        if (strcmp(start->id.s, s->container_id.s) == 0 && s->state != MU_TASK_STARTING) {
            bool has_run = s->state == MU_TASK_RUNNING || s->state == MU_TASK_FINISHED;
            answer_start(start, has_run ? 0 : MU_E_PLUGIN, s->message);
        }
    }
    mu_list_each_safe (struct root_wait, w, &a->roots->waits, wait.link) {
        if (is_last_status(s) && strcmp(w->id.s, s->container_id.s) == 0) {
            answer_wait(w, &how);
        }
    }
}

struct head_count {
    const struct mu_container_id *ended;
    size_t others;
};

static void count_member(void *arg, const void *row)
{
    struct head_count *h = arg;
    const struct mu_local_task_row *t = row;
    h->others += strcmp(t->container->s, h->ended->s) != 0;
}

void roots_on_ended(const struct agent_calls *a,
                    const struct mu_container_id *id,
                    const struct mu_container_exit *how)
{
    const struct nested_exit own = {.has_status = how->has_status,
                                    .wait_status = how->wait_status,
                                    .message = how->message,
                                    .oom = how->oom};
    mu_list_each_safe (struct root_wait, w, &a->roots->waits, wait.link) {
        struct head_count h = {.ended = id};
        if (w->kind == CONTAINER_GROUP) {
            /* Mesos' default executor exits with 0 after its last task. */
            container_each_member(a, w->id.s, count_member, &h);
            if (h.others == 0) {
                answer_wait(w, &(struct nested_exit){.has_status = true, .message = ""});
            }
        } else if (w->kind != CONTAINER_OF_EXECUTOR && strcmp(w->id.s, id->s) == 0) {
            answer_wait(w, &own);
        }
    }
}

/* ---- life ---- */

struct roots *roots_create(void)
{
    struct roots *r = MU_NEW(struct roots);
    mu_list_init(&r->starts);
    mu_list_init(&r->waits);
    return r;
}

void roots_stop(struct roots *r)
{
    r->is_stopping = true;
    mu_list_each_safe (struct root_start, s, &r->starts, link) {
        answer_start(s, MU_E_UNAVAILABLE, "The agent is stopping");
    }
    mu_list_each_safe (struct root_wait, w, &r->waits, wait.link) {
        answer_wait(w, &agent_stops);
    }
}

void roots_destroy(struct roots *r)
{
    free(r);
}
