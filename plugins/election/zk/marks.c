/* See marks.h. */
#include "marks.h"

#include <limits.h>

#include "common/alloc.h"

struct change {
    mu_mark_cb cb;
    void *arg;
};

static void on_changed(void *arg, const struct zks_answer *a)
{
    struct change c = *(struct change *)arg;
    free(arg);
    /* If the answer was lost, the version of the znode is unknown, and cb gets 0. */
    c.cb(c.arg, a->rc == ZOK && a->stat.version > 0 ? (uint64_t)a->stat.version : 0);
}

void zke_mark_change(
    struct zks *s, const char *path, const struct mu_buf *data, mu_mark_cb cb, void *arg)
{
    struct change *c = plug_alloc(sizeof(*c));
    *c = (struct change){cb, arg};
    const struct zks_op set = {.kind = ZKS_OP_SET,
                               .path = path,
                               .data = data->data,
                               .len = data->len,
                               .version = -1};
    zks_multi(s, &set, 1, on_changed, c);
}

struct removal {
    const struct mu_host *host;
    char *path;
};

static void on_deleted(void *arg, const struct zks_answer *a)
{
    struct removal *r = arg;
    const struct mu_host *host = r->host;
    if (a->rc == ZBADVERSION) {
        host->log(host, MU_INFO, "the leader stays: it is in touch with ZooKeeper",
                  "path=%s", r->path);
    } else if (a->rc != ZOK && a->rc != ZNONODE) { /* ZNONODE: it was deleted already */
        host->log(host, MU_WARN, "a znode could not be deleted", "path=%s error=%s",
                  r->path, zks_error_text(a->rc));
    }
    free(r->path);
    free(r);
}

void zke_mark_delete(const struct mu_host *host,
                     struct zks *s,
                     const char *path,
                     uint64_t mark)
{
    struct removal *r = plug_alloc(sizeof(*r));
    *r = (struct removal){host, plug_strdup(path)};
    int version = mark == ZKE_ANY_MARK ? -1 : mark > INT_MAX ? INT_MAX : (int)mark;
    zks_delete(s, path, version, on_deleted, r);
}
