/* See plan.h. */
#include "agent/driver/mounts/plan.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "containers/nest.h"
#include "domain/texts.h"

enum progress { UNRESOLVED, RESOLVING, RESOLVED };

struct entry {
    const struct mu_volume *volume;
    char *inside; /* the clean container path */
    enum progress progress;
    struct mount_place source;
    /* If the host path is relative: the sandbox that it begins in, and the clean path. */
    struct scope *seen_in;
    char *seen_at;
};

/* A sandbox, and the volumes of its owner. */
struct scope {
    const char *sandbox, *way;
    struct entry *v;
    size_t count;
    struct scope *executor; /* NULL: the owner is not a task of a group */
};

/* ---- paths ---- */

char *mount_path_clean(const char *path)
{
    char *clean = mu_xstrdup(path);
    size_t root = path[0] == '/', at = root;
    for (const char *p = path; *p != '\0'; p += strspn(p, "/")) {
        size_t len = strcspn(p, "/");
        if (len > 1 || (len == 1 && p[0] != '.')) {
            if (at > root) {
                clean[at++] = '/';
            }
            memcpy(clean + at, p, len);
            at += len;
        }
        p += len;
    }
    clean[at] = '\0';
    return clean;
}

const char *mount_path_below(const char *path, const char *dir)
{
    size_t len = strlen(dir);
    if (len == 0) {
        return path[0] == '/' ? NULL : path;
    }
    if (strncmp(path, dir, len) != 0) {
        return NULL;
    }
    return path[len] == '/'                           ? path + len + 1
           : path[len] == '\0' || dir[len - 1] == '/' ? path + len
                                                      : NULL;
}

static char *join(const char *dir, const char *rest)
{
    return mu_xasprintf("%s%s%s", dir, dir[0] != '\0' && rest[0] != '\0' ? "/" : "",
                        rest);
}

static bool has_dot_dot(const char *clean)
{
    mu_auto_free char *framed = mu_xasprintf("/%s/", clean);
    return strstr(framed, "/../") != NULL;
}

char *mount_group_sandbox(const struct mu_task_info *task, const char *sandbox)
{
    mu_auto_free char *tail = mu_xasprintf("/tasks/%s", task->id.s);
    size_t len = strlen(sandbox), tail_len = strlen(tail);
    return task->executor != NULL && len > tail_len &&
                   strcmp(sandbox + len - tail_len, tail) == 0
               ? mu_xstrndup(sandbox, len - tail_len)
               : NULL;
}

static struct mount_place place_below(const struct mount_place *p, const char *rest)
{
    struct mount_place deeper = *p;
    if (p->base != NULL) {
        deeper.base = mu_xstrdup(p->base);
        deeper.below = join(p->below, rest);
    }
    return deeper;
}

char *mount_place_format(const struct mount_place *p)
{
    if (p->base == NULL || p->below[0] == '\0') {
        return mu_xstrdup(p->base);
    }
    return p->way != NULL ? mu_xasprintf("%s%s", p->way, p->below)
                          : join(p->base, p->below);
}

static void place_release(struct mount_place *p)
{
    free(p->base);
    free(p->below);
}

/* ---- sources ---- */

static bool has_host_path(const struct entry *e)
{
    return e->volume->host_path != NULL && e->volume->host_path[0] != '\0';
}

/* Returns whether e covers a directory of the sandbox with something else. */
static bool is_in_sandbox(const struct entry *e)
{
    return has_host_path(e) && e->inside[0] != '/' && e->inside[0] != '\0';
}

/* Find the innermost volume at or above `path`. Of two volumes at one path, the later one
 * covers the earlier one. */
static struct entry *
find_cover(const struct scope *s, const char *path, const struct entry *except)
{
    struct entry *found = NULL;
    for (size_t i = 0; i < s->count; i++) {
        struct entry *e = &s->v[i];
        if (e != except && is_in_sandbox(e) &&
            mount_path_below(path, e->inside) != NULL &&
            (found == NULL || strlen(e->inside) >= strlen(found->inside))) {
            found = e;
        }
    }
    return found;
}

/* Set seen_in and seen_at. A volume without a host path is the directory of the sandbox
 * that has the name of its container path. */
static int locate(struct scope *s, struct entry *e, struct mu_error *err)
{
    const char *host = has_host_path(e) ? e->volume->host_path : e->inside + 1;
    mu_auto_free char *path = mount_path_clean(host);
    const char *shared = s->executor != NULL ? mount_path_below(path, "../..") : NULL;
    e->seen_in = shared != NULL ? s->executor : s;
    e->seen_at = mu_xstrdup(shared != NULL ? shared : path);
    if (has_dot_dot(e->seen_at)) {
        return mu_fail(err, MU_E_INVALID,
                       "volume '%.60s': host path '%.60s' leaves the sandbox, or may "
                       "leave it. Write it without '..', or as an absolute path",
                       e->inside, host);
    }
    return 0;
}

static int resolve(struct scope *s, struct entry *e, struct mu_error *err)
{
    if (e->progress == RESOLVING) {
        return mu_fail(err, MU_E_INVALID,
                       "volume '%.60s': host path '%.60s' leads through other volumes "
                       "back to this one. Give one of them an absolute host path",
                       e->inside, e->volume->host_path);
    }
    if (e->progress == RESOLVED || (!has_host_path(e) && e->inside[0] != '/')) {
        return 0;
    }
    if (has_host_path(e) && e->volume->host_path[0] == '/') {
        e->source = (struct mount_place){mu_xstrdup(e->volume->host_path), mu_xstrdup(""),
                                         NULL, false};
        e->progress = RESOLVED;
        return 0;
    }
    e->progress = RESOLVING;
    int rc = locate(s, e, err);
    struct entry *cover = rc == 0 ? find_cover(e->seen_in, e->seen_at, e) : NULL;
    rc = cover != NULL ? resolve(e->seen_in, cover, err) : rc;
    if (rc < 0) {
        return rc;
    }
    if (cover != NULL) {
        e->source =
            place_below(&cover->source, mount_path_below(e->seen_at, cover->inside));
        e->source.is_read_only = e->source.is_read_only || cover->volume->read_only;
    } else if (has_host_path(e)) {
        e->source = (struct mount_place){mu_xstrdup(e->seen_in->sandbox),
                                         mu_xstrdup(e->seen_at), e->seen_in->way, false};
    }
    e->progress = RESOLVED;
    return 0;
}

/* ---- the list ---- */

static int too_many(struct mu_error *err)
{
    return mu_fail(err, MU_E_LIMIT, "the task has more than %d volumes", MOUNTS_MAX);
}

static bool is_same_place(const struct mount_place *a, const struct mount_place *b)
{
    return a->base != NULL && b->base != NULL && strcmp(a->base, b->base) == 0 &&
           strcmp(a->below, b->below) == 0;
}

/* Mount the source of e at `inside`. If the plan has that mount already, only make sure
 * that it is strict enough, because Docker refuses two mounts at one path. */
static struct planned_mount *
add(struct mount_plan *plan, const char *inside, const struct entry *e, bool read_only)
{
    read_only = read_only || e->volume->read_only || e->source.is_read_only;
    for (size_t i = 0; i < plan->mounts.count; i++) {
        struct planned_mount *m = &plan->mounts.v[i];
        if (strcmp(m->container_path, inside) == 0 &&
            is_same_place(&m->source, &e->source)) {
            m->read_only = m->read_only || read_only;
            return m;
        }
    }
    MU_VEC_PUSH(&plan->mounts,
                ((struct planned_mount){.container_path = mu_xstrdup(inside),
                                        .source = place_below(&e->source, ""),
                                        .read_only = read_only,
                                        .is_alias = e->seen_in != NULL &&
                                                    e->source.way == NULL}));
    return &plan->mounts.v[plan->mounts.count - 1];
}

static bool is_taken(const struct scope *s, const char *inside)
{
    for (size_t i = 0; i < s->count; i++) {
        if (strcmp(s->v[i].inside, inside) == 0) {
            return true;
        }
    }
    return false;
}

/* The host path of e may name a directory that contains the mount points of other
 * volumes. Mount these volumes below e too. Otherwise the task would find the bare mount
 * points there, and write to them. */
static int bring_along(const struct scope *s,
                       const struct entry *e,
                       struct mount_plan *plan,
                       struct mu_error *err)
{
    for (size_t i = 0; e->seen_in != NULL && i < e->seen_in->count; i++) {
        struct entry *inner = &e->seen_in->v[i];
        const char *rest = mount_path_below(inner->inside, e->seen_at);
        if (inner == e || !is_in_sandbox(inner) || rest == NULL || rest[0] == '\0' ||
            has_dot_dot(rest)) {
            continue;
        }
        mu_auto_free char *inside = join(e->inside, rest);
        if (is_taken(s, inside)) {
            continue;
        }
        int rc = plan->mounts.count < MOUNTS_MAX ? resolve(e->seen_in, inner, err)
                                                 : too_many(err);
        if (rc < 0) {
            return rc;
        }
        struct planned_mount *m = add(plan, inside, inner, e->volume->read_only);
        place_release(&m->point);
        m->point = place_below(&e->source, rest);
    }
    return 0;
}

/* Move each mount in front of the first mount that it contains. All other mounts keep
 * their order. */
static void put_parents_first(struct mount_plan *plan)
{
    struct planned_mount *v = plan->mounts.v;
    for (size_t i = 1; i < plan->mounts.count; i++) {
        for (size_t k = 0; k < i; k++) {
            const char *rest = mount_path_below(v[k].container_path, v[i].container_path);
            if (rest != NULL && rest[0] != '\0') {
                struct planned_mount parent = v[i];
                memmove(&v[k + 1], &v[k], (i - k) * sizeof(*v));
                v[k] = parent;
                break;
            }
        }
    }
}

/* Find the mount points that lie in a volume to which a relative host path leads, or in
 * a folder of the task's files. The parents must come first. */
static void find_points(struct mount_plan *plan, const struct mu_strings *own)
{
    struct planned_mount *v = plan->mounts.v;
    for (size_t i = 1; i < plan->mounts.count; i++) {
        const char *rest = NULL;
        size_t k = i;
        while (k > 0 && rest == NULL) {
            rest = mount_path_below(v[i].container_path, v[--k].container_path);
        }
        bool is_own = v[k].is_alias;
        for (size_t n = 0; rest != NULL && n < own->count; n++) {
            is_own |=
                v[k].container_path[0] == '/' && texts_equal(own->v[n], v[k].source.base);
        }
        if (rest != NULL && is_own && v[i].point.base == NULL && !has_dot_dot(rest)) {
            v[i].point = place_below(&v[k].source, rest);
            v[i].is_in_files = v[k].read_only && !v[k].is_alias;
        }
    }
}

void mount_plan_list(const struct mount_plan *plan, struct mu_volumes *out)
{
    mu_volumes_release(out);
    for (size_t i = 0; i < plan->mounts.count; i++) {
        const struct planned_mount *m = &plan->mounts.v[i];
        mu_auto_free char *source = mount_place_format(&m->source);
        (void)mu_volumes_add(out, m->container_path, source, m->read_only);
    }
}

/* ---- life ---- */

static void scope_fill(struct scope *s, const struct mu_volumes *volumes)
{
    s->v = mu_xcalloc(volumes->count, sizeof(*s->v));
    s->count = volumes->count;
    for (size_t i = 0; i < s->count; i++) {
        const char *inside = volumes->v[i].container_path;
        s->v[i].volume = &volumes->v[i];
        s->v[i].inside = mount_path_clean(inside != NULL ? inside : "");
    }
}

static void scope_release(struct scope *s)
{
    for (size_t i = 0; i < s->count; i++) {
        free(s->v[i].inside);
        free(s->v[i].seen_at);
        place_release(&s->v[i].source);
    }
    free(s->v);
}

int mount_plan_make(const struct mu_task_info *task,
                    const char *sandbox,
                    struct mount_plan *out,
                    struct mu_error *err)
{
    *out = (struct mount_plan){0};
    mu_auto_free char *shared = mount_group_sandbox(task, sandbox);
    /* A nested container is not inside its executor's sandbox, so it needs absolute
     * paths. */
    bool is_nested = shared != NULL && plug_nest_swap(shared, strlen(shared), false);
    struct scope own = {.sandbox = sandbox, .way = ""};
    struct scope executor = {.sandbox = shared, .way = is_nested ? NULL : "../../"};
    scope_fill(&own, &task->container.volumes);
    if (shared != NULL) {
        scope_fill(&executor, &task->executor->container.volumes);
        own.executor = &executor;
    }
    int rc = own.count > MOUNTS_MAX || executor.count > MOUNTS_MAX ? too_many(err) : 0;
    for (size_t i = 0; rc == 0 && i < own.count; i++) {
        struct entry *e = &own.v[i];
        const char *written = e->volume->container_path;
        rc = written != NULL && written[0] != '\0'
                 ? resolve(&own, e, err)
                 : mu_fail(err, MU_E_INVALID, "a volume has no container path");
        if (rc == 0) {
            /* The container path "." is the sandbox itself. */
            (void)add(out, e->inside[0] != '\0' ? e->inside : ".", e, false);
            rc = bring_along(&own, e, out, err);
        }
    }
    put_parents_first(out);
    find_points(out, &task->own_volumes);
    scope_release(&own);
    scope_release(&executor);
    return rc;
}

void mount_plan_release(struct mount_plan *plan)
{
    for (size_t i = 0; i < plan->mounts.count; i++) {
        free(plan->mounts.v[i].container_path);
        place_release(&plan->mounts.v[i].source);
        place_release(&plan->mounts.v[i].point);
    }
    MU_VEC_RELEASE(&plan->mounts);
}
