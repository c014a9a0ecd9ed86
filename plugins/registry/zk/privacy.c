/* See privacy.h. */
#include "privacy.h"

#include "kit/alloc.h"
#include "store.h"

/* ZooKeeper answers a session in order, so a commit waits behind this many requests. */
#define WAITING_MAX 32u

struct visit {
    struct zkr_privacy *of;
    char *path;
};

/* The walk takes the ownership of path. */
static void push(struct zkr_privacy *p, char *path)
{
    p->paths = plug_grow(p->paths, p->count, &p->capacity, sizeof(*p->paths));
    p->paths[p->count++] = path;
}

static struct visit *visit(struct zkr_privacy *p, const char *path)
{
    struct visit *v = plug_alloc(sizeof(*v));
    *v = (struct visit){p, plug_strdup(path)};
    p->waiting++;
    return v;
}

static void end_visit(struct visit *v, int rc)
{
    struct zkr_privacy *p = v->of;
    if (zkr_is_lost(rc)) {
        push(p, plug_strdup(v->path));
    } else if (rc != ZOK && rc != ZNONODE && p->refused++ == 0) {
        /* Name only the first node, because the reason is usually the same for all. */
        p->host->log(
            p->host, MU_WARN,
            "registry: a node may be readable without credentials: give the user "
            "of --zk all rights on it",
            "path=%s error=%s", v->path, zks_error_text(rc));
    }
    free(v->path);
    free(v);
    p->waiting--;
    zkr_privacy_resume(p);
}

static void on_changed(void *arg, const struct zks_answer *a)
{
    struct visit *v = arg;
    v->of->changed += a->rc == ZOK;
    end_visit(v, a->rc);
}

static void on_listed(void *arg, const struct zks_answer *a)
{
    struct visit *v = arg;
    for (size_t i = 0; i < a->child_count; i++) {
        push(v->of, plug_format("%s/%s", v->path, a->children[i]));
    }
    end_visit(v, a->rc);
}

static void on_looked(void *arg, const struct zks_answer *a)
{
    struct visit *v = arg;
    struct zkr_privacy *p = v->of;
    if (a->rc == ZOK && a->is_public) {
        zks_make_private(p->session, v->path, on_changed, visit(p, v->path));
    }
    if (a->rc == ZOK && a->stat.child_count > 0) {
        zks_children(p->session, v->path, false, on_listed, visit(p, v->path));
    }
    end_visit(v, a->rc);
}

/* The last walk has ended. Report it, and begin the next walk if one is wanted. */
static void turn(struct zkr_privacy *p)
{
    if (p->changed > 0) {
        p->host->log(p->host, MU_INFO,
                     "registry: nodes were closed to clients without credentials",
                     "path=%s count=%zu", p->root, p->changed);
    }
    p->changed = p->refused = 0;
    if (p->is_wanted) {
        p->is_wanted = false;
        push(p, plug_strdup(p->root));
    }
}

void zkr_privacy_resume(struct zkr_privacy *p)
{
    if (p->count == 0 && p->waiting == 0) {
        turn(p);
    }
    while (p->count > 0 && p->waiting < WAITING_MAX && zks_is_ready(p->session)) {
        char *path = p->paths[--p->count];
        zks_get_acl(p->session, path, on_looked, visit(p, path));
        free(path);
    }
}

void zkr_privacy_begin(struct zkr_privacy *p)
{
    p->is_wanted = true;
    zkr_privacy_resume(p);
}

void zkr_privacy_release(struct zkr_privacy *p)
{
    while (p->count > 0) {
        free(p->paths[--p->count]);
    }
    free(p->paths);
}
