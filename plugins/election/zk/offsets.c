/* See offsets.h. */
#include "offsets.h"

#include <inttypes.h>

#include "common/alloc.h"
#include "epochs.h"

struct write {
    const struct mu_host *host;
    char *path;
    uint64_t offset;
};

static void tell_failure(const struct write *w, int rc)
{
    w->host->log(w->host, MU_ERROR, "the epochs cannot be raised", "path=%s error=%s",
                 w->path, zks_error_text(rc));
}

static void on_created(void *arg, const struct zks_answer *a)
{
    if (a->rc != ZOK && a->rc != ZNODEEXISTS) {
        tell_failure(arg, a->rc);
    }
}

static void on_written(void *arg, const struct zks_answer *a)
{
    struct write *w = arg;
    if (a->rc == ZOK) {
        w->host->log(w->host, MU_WARN,
                     "the epochs were raised above those of another ZooKeeper: if this "
                     "repeats, give all masters the same --zk",
                     "path=%s offset=%" PRIu64, w->path, w->offset);
    } else if (a->rc != ZNONODE) { /* ZNONODE: this master was deposed */
        tell_failure(w, a->rc);
    }
    free(w->path);
    free(w);
}

void zke_offset_write(const struct mu_host *host,
                      struct zks *s,
                      const char *path,
                      const char *own,
                      uint64_t offset)
{
    struct write *w = plug_alloc(sizeof(*w));
    *w = (struct write){host, plug_format("%s/" ZKE_OFFSET_NAME, path), offset};
    char *own_path = plug_format("%s/%s", path, own);
    char *text = plug_format("%" PRIu64, offset);
    /* If the leader's znode still exists, this ensemble has elected no successor. So the
     * higher epoch that the leader has seen before came from another ensemble. */
    const struct zks_op ops[] = {
        {.kind = ZKS_OP_CHECK, .path = own_path, .version = -1},
        {.kind = ZKS_OP_SET,
         .path = w->path,
         .data = text,
         .len = strlen(text),
         .version = -1},
    };
    /* The answers come in order, so on_written() is the last user of w. */
    zks_create(s, w->path, "", 0, 0, on_created, w);
    zks_multi(s, ops, 2, on_written, w);
    free(text);
    free(own_path);
}
