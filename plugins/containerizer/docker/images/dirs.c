/* See dirs.h. */
#include "dirs.h"

#include <fcntl.h>

#include "codec_images.h"
#include "instance.h"
#include "kit/alloc.h"
#include "kit/files.h"

enum { DIRS_TIMEOUT_MS = 60000 };

/* If the engine has a containerd of its own, this directory does not exist. */
static void add_snapshots(struct mu_strings *dirs, const char *snapshotter)
{
    char config[4096]; /* the key is near the beginning */
    if (plug_read_file(AT_FDCWD, "/etc/containerd/config.toml", config, sizeof(config)) <
        0) {
        config[0] = '\0';
    }
    mu_auto_free char *root = dkr_decode_containerd_root(config);
    mu_auto_free char *dir = plug_format("%s/" DKR_SNAPSHOTTERS ".%s", root, snapshotter);
    mu_strings_add(dirs, dir);
}

void dkr_dirs_learn(void *instance, const struct dkr_reply *reply)
{
    struct dkr_instance *in = instance;
    struct dkr_storage storage = {0};
    struct mu_error err;
    if (reply->outcome != DKR_OK) {
        in->has_asked_dirs = false;
    } else if (dkr_decode_storage(reply->body, reply->len, &storage, &err) == 0) {
        mu_strings_release(&in->dirs);
        mu_strings_add(&in->dirs, storage.data_root);
        if (storage.snapshotter != NULL) {
            add_snapshots(&in->dirs, storage.snapshotter);
        }
    }
    free(storage.data_root);
    free(storage.snapshotter);
}

struct dkr_call *dkr_dirs_ask(struct dkr_instance *in, dkr_reply_cb cb, void *arg)
{
    const struct dkr_ask ask = {
        .method = "GET", .path = "/info", .timeout_ms = DIRS_TIMEOUT_MS};
    return dkr_engine_ask(in->engine, &ask, cb, arg);
}

void dkr_dirs_list(void *instance, struct mu_strings *out)
{
    struct dkr_instance *in = instance;
    if (in->is_engine_ready && !in->has_asked_dirs && !in->is_stopping) {
        in->has_asked_dirs = true;
        (void)dkr_dirs_ask(in, dkr_dirs_learn, in); /* a stop ends it */
    }
    for (size_t i = 0; i < in->dirs.count; i++) {
        mu_strings_add(out, in->dirs.v[i]);
    }
    if (in->images_dir != NULL) {
        mu_strings_add(out, in->images_dir);
    }
}
