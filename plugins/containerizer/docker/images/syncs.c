/* See syncs.h. */
#include "syncs.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "dirs.h"
#include "instance.h"
#include "kit/alloc.h"
#include "kit/files.h"

struct dkr_sync {
    struct dkr_instance *in;
    struct mu_strings dirs;
    struct dkr_call *call; /* asks for the directories; NULL: a worker has the sync */
    mu_cb cb;              /* NULL: cancelled */
    void *arg;
};

/* Only root may open the engine's directory. Its parent is mostly on the same disk. */
static int open_or_parent(char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    char *slash = strrchr(path, '/');
    if (fd < 0 && errno == EACCES && slash != NULL) {
        slash[1] = '\0';
        fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
    return fd;
}

static void sync_on_worker(void *arg)
{
    struct dkr_sync *sync = arg;
    const struct mu_host *host = sync->in->host;
    for (size_t i = 0; i < sync->dirs.count; i++) {
        int fd = open_or_parent(sync->dirs.v[i]);
        /* dirs.c also names directories that only some engines have. */
        if ((fd < 0 || syncfs(fd) < 0) && errno != ENOENT) {
            host->log(host, MU_WARN, "files of the engine cannot be synced",
                      "dir=%s error=%s", sync->dirs.v[i], mu_strerror(-errno));
        }
        plug_close(fd);
    }
}

static void on_sync_over(void *arg)
{
    mu_auto_free struct dkr_sync *sync = arg;
    mu_strings_release(&sync->dirs);
    if (sync->cb != NULL) {
        sync->cb(sync->arg);
    }
}

static struct dkr_sync *create_sync(struct dkr_instance *in, mu_cb cb, void *arg)
{
    struct dkr_sync *sync = PLUG_NEW(struct dkr_sync);
    *sync = (struct dkr_sync){.in = in, .cb = cb, .arg = arg};
    return sync;
}

struct dkr_sync *
dkr_sync_dirs(struct dkr_instance *in, const struct mu_strings *dirs, mu_cb cb, void *arg)
{
    struct dkr_sync *sync = create_sync(in, cb, arg);
    mu_strings_copy(&sync->dirs, dirs);
    plug_jobs_work(&in->jobs, sync_on_worker, on_sync_over, sync);
    return sync;
}

static void sync_known_dirs(struct dkr_sync *sync)
{
    struct dkr_instance *in = sync->in;
    mu_strings_copy(&sync->dirs, &in->dirs);
    if (in->images_dir != NULL) {
        mu_strings_add(&sync->dirs, in->images_dir);
    }
    plug_jobs_work(&in->jobs, sync_on_worker, on_sync_over, sync);
}

static void on_dirs_for_sync(void *arg, const struct dkr_reply *reply)
{
    struct dkr_sync *sync = arg;
    sync->call = NULL;
    dkr_dirs_learn(sync->in, reply);
    sync_known_dirs(sync);
}

struct dkr_sync *dkr_sync_images(struct dkr_instance *in, mu_cb cb, void *arg)
{
    struct dkr_sync *sync = create_sync(in, cb, arg);
    if (in->dirs.count > 0) {
        sync_known_dirs(sync);
    } else {
        sync->call = dkr_dirs_ask(in, on_dirs_for_sync, sync);
    }
    return sync;
}

void dkr_sync_cancel(struct dkr_sync *sync)
{
    if (sync == NULL) {
        return;
    }
    sync->cb = NULL;
    if (sync->call != NULL) {
        dkr_engine_cancel(sync->call);
        on_sync_over(sync);
    }
}
