/* See container_id.h. */
#include "operator/agent/container_id.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "mesos/fields.h"
#include "mesos/ids.h"
#include "rights/viewer.h"

/* A container's name is also used as the name of a directory in the sandbox. */
#define NAME_MAX_BYTES 200

static int check(const char *name, struct mu_error *err)
{
    size_t len = strlen(name);
    if (len == 0 || len > NAME_MAX_BYTES) {
        return mu_fail(err, MU_E_INVALID,
                       "'ContainerID.value' must have between 1 and %d characters",
                       NAME_MAX_BYTES);
    }
    for (const char *p = name; *p != '\0'; p++) {
        if ((unsigned char)*p <= ' ' || *p == '/' || *p == '.' || *p == 0x7f) {
            return mu_fail(err, MU_E_INVALID,
                           "'ContainerID.value' '%s' contains invalid characters: leave "
                           "out blanks, '/' and '.'",
                           name);
        }
    }
    return 0;
}

int container_id_read(const Mesos__V1__ContainerID *m,
                      char out[NESTED_ID_MAX],
                      struct mu_error *err)
{
    size_t at = NESTED_ID_MAX - 1;
    char text[NESTED_ID_MAX];
    text[at] = '\0';
    /* The message begins with the innermost container, but the string begins with the
     * root. So fill the buffer from its end. */
    for (const Mesos__V1__ContainerID *c = m; c != NULL; c = c->parent) {
        int rc = check(c->value, err);
        if (rc < 0) {
            return rc;
        }
        size_t len = strlen(c->value);
        if (len + 1 > at) {
            return mu_fail(err, MU_E_INVALID, "Containers are nested too deeply");
        }
        if (c != m) {
            text[--at] = '.';
        }
        at -= len;
        memcpy(text + at, c->value, len);
    }
    (void)snprintf(out, NESTED_ID_MAX, "%s", text + at);
    return 0;
}

Mesos__V1__ContainerID *container_id_create(const char *id)
{
    Mesos__V1__ContainerID *m = NULL;
    while (*id != '\0') {
        size_t len = strcspn(id, ".");
        mu_auto_free char *name = mu_xstrndup(id, len);
        Mesos__V1__ContainerID *child = mesos_container_id_create(name);
        child->parent = m;
        m = child;
        id += len + (id[len] == '.');
    }
    return m;
}

/* ---- roots ---- */

struct members {
    const char *group;
    mu_row_cb cb;
    void *arg;
};

static bool is_running_member(const struct mu_local_task_row *t)
{
    return t->info->executor != NULL && t->info->executor->type == MU_EXECUTOR_GROUP &&
           (t->state == MU_TASK_RUNNING || t->state == MU_TASK_KILLING);
}

static void pass_member(void *arg, const void *row)
{
    const struct members *m = arg;
    const struct mu_local_task_row *t = row;
    if (is_running_member(t) && strcmp(t->context.parent.s, m->group) == 0) {
        m->cb(m->arg, row);
    }
}

void container_each_member(const struct agent_calls *a,
                           const char *group,
                           mu_row_cb cb,
                           void *arg)
{
    struct members m = {group, cb, arg};
    (void)a->core->query(a->core, MU_Q_LOCAL_TASKS, NULL, pass_member, &m);
}

struct search {
    const char *id;
    struct container_place *found;
    int64_t oldest_ms; /* CONTAINER_GROUP: when its root was first reported */
};

/* If the id begins with these whole names, return the rest. Otherwise return NULL. */
static const char *behind(const char *id, const char *names)
{
    size_t len = strlen(names);
    return strncmp(id, names, len) == 0 && (id[len] == '\0' || id[len] == '.') ? id + len
                                                                               : NULL;
}

/* `names` is "PARENT.NAME". A client may leave out the parent, as it had to when statuses
 * did not name it. */
static void try_root(struct search *s,
                     const char *names,
                     enum container_kind kind,
                     const struct mu_local_task_row *t)
{
    const char *rest = behind(s->id, names);
    rest = rest != NULL ? rest : behind(s->id, strchr(names, '.') + 1);
    if (rest != NULL && strlen(names) + strlen(rest) < NESTED_ID_MAX) {
        struct container_place *p = s->found;
        p->kind = kind;
        p->root = *t->container;
        p->root_len = strlen(names);
        memcpy(p->id, names, p->root_len);
        memcpy(p->id + p->root_len, rest, strlen(rest) + 1);
    }
}

static void try_member(void *arg, const void *row)
{
    struct search *s = arg;
    const struct mu_local_task_row *t = row;
    struct container_place *p = s->found;
    if (t->info->executor == NULL || t->info->executor->type != MU_EXECUTOR_GROUP) {
        return;
    }
    mu_auto_free char *names =
        mu_xasprintf("%s.%s", t->context.parent.s, t->container->s);
    try_root(s, names, CONTAINER_MEMBER, t);
    if (is_running_member(t) && behind(s->id, t->context.parent.s) != NULL &&
        (p->kind == CONTAINER_UNKNOWN ||
         (p->kind == CONTAINER_GROUP && t->statuses[0].wall_ms < s->oldest_ms))) {
        p->kind = CONTAINER_GROUP;
        p->root = *t->container;
        s->oldest_ms = t->statuses[0].wall_ms;
    }
}

static void try_of_executor(void *arg, const void *row)
{
    struct search *s = arg;
    const struct mu_local_task_row *t = row;
    /* The executor chooses the name, which must not hide the id of another container. */
    if (s->found->kind == CONTAINER_UNKNOWN || behind(s->id, t->info->name) != NULL) {
        try_root(s, t->info->name, CONTAINER_OF_EXECUTOR, t);
    }
}

void container_locate(const struct agent_calls *a, struct container_place *place)
{
    struct agent_container_view view;
    mu_auto_free char *id = mu_xstrdup(place->id);
    mu_auto_free char *first = mu_xstrndup(id, strcspn(id, "."));
    struct search s = {.id = id, .found = place};
    place->kind = CONTAINER_UNKNOWN;
    place->root = (struct mu_container_id){0};
    place->root_len = strlen(first);
    if (a->agent->container_get(a->agent->state, first, &view) &&
        MU_ID_EMPTY(view.info->group)) {
        place->kind = CONTAINER_TOP;
        memcpy(place->root.s, first, place->root_len); /* the agent has made this id */
    } else {
        (void)a->core->query(a->core, MU_Q_LOCAL_TASKS, NULL, try_member, &s);
    }
    a->agent->nested_each(a->agent->state, try_of_executor, &s);
}

bool container_is_root(const struct container_place *place)
{
    return place->kind != CONTAINER_UNKNOWN && place->id[place->root_len] == '\0';
}

/* ---- permissions ---- */

struct judgement {
    struct plug_viewer viewer;
    enum mu_action action;
    bool may;
};

static void judge_task(void *arg, const void *row)
{
    struct judgement *j = arg;
    j->may = j->may && plug_may_with_local_task(&j->viewer, j->action, row);
}

bool container_may(const struct agent_calls *a,
                   const char *principal,
                   enum mu_action action,
                   const struct container_place *place)
{
    struct agent_container_view view;
    mu_auto_free char *top = mu_xstrndup(place->id, strcspn(place->id, "."));
    static const char executor[] = MU_PRINCIPAL_EXECUTOR;
    if (principal != NULL && strncmp(principal, executor, sizeof(executor) - 1) == 0) {
        /* As in Mesos, an executor may do everything in its own container, and nothing
         * elsewhere. */
        return strcmp(principal + sizeof(executor) - 1, top) == 0;
    }
    struct judgement j = {.action = action, .may = true};
    plug_viewer_init_person(&j.viewer, a->host, a->core, principal);
    if (place->kind == CONTAINER_GROUP) {
        container_each_member(a, top, judge_task, &j);
    } else if (a->agent->container_get(a->agent->state, place->root.s, &view)) {
        judge_task(&j, &(struct mu_local_task_row){
                           .info = view.info, .framework_user = view.framework->user});
    }
    return j.may;
}
