/* See codec_pod_volumes.h. */
#include "definitions/codec_pod_volumes.h"

#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "definitions/codec_env.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "definitions/volumes/codec_disks.h"
#include "kit/json_members.h"

/* There is a limit because each volume name is compared with all other names. */
enum { VOLUMES_MAX = 256 };

static const struct mu_pod_volume *find_volume(const struct mu_pod *pod, const char *name)
{
    for (size_t i = 0; pod != NULL && i < pod->volume_count; i++) {
        if (strcmp(pod->volumes[i].name, name) == 0) {
            return &pod->volumes[i];
        }
    }
    return NULL;
}

/* If the list has too many elements, add a problem and return false. */
static bool is_short(const struct mrt_at *at, const char *key, const json_t *list)
{
    if (json_array_size(list) > VOLUMES_MAX) {
        mrt_refuse(at, key, "got too many volumes, expected 256 or less");
        return false;
    }
    return true;
}

static void decode_source(const struct mrt_at *in,
                          const json_t *e,
                          const char *name,
                          struct mu_app *app,
                          char **host)
{
    int sources = (mrt_get(in, e, "persistent") != NULL) +
                  (mrt_get(in, e, "secret") != NULL) + (mrt_get(in, e, "host") != NULL);
    if (sources > 1) {
        mrt_problem_add(in->problems, MRT_MODEL, in->path,
                        "a volume has at most one of 'host', 'persistent' and 'secret'");
    }
    mrt_disk_decode(in, e, name, app);
    char *secret = NULL;
    if (mrt_read_word(in, e, "secret", &secret)) {
        mu_pairs_add(&app->secret_volumes, name, secret);
    }
    free(secret);
    if (mrt_read_word(in, e, "host", host) && (*host)[0] != '/' &&
        ((*host)[0] == '\0' || strstr(*host, "..") != NULL)) {
        mrt_refuse(in, "host",
                   "must be an absolute path, or a path in the container's sandbox "
                   "without '..'");
    }
}

void mrt_pod_volumes_decode(const struct mrt_at *at,
                            const json_t *body,
                            struct mu_app *app)
{
    const json_t *list = mrt_read_array(at, body, "volumes");
    size_t i;
    json_t *e;
    if (!is_short(at, "volumes", list)) {
        return;
    }
    json_array_foreach (list, i, e) {
        char path[MRT_PATH_MAX];
        char *name = NULL, *host = NULL;
        mrt_path_index(at, "volumes", i, path);
        const struct mrt_at in = {at->problems, path};
        if (mrt_read_name(&in, e, "name", &name)) {
            if (find_volume(app->pod, name) != NULL) {
                mrt_refuse(&in, "name", "Volume names must be unique");
            }
            decode_source(&in, e, name, app, &host);
            struct mu_pod_volume *v = mu_app_add_pod_volume(app);
            mu_text_set(&v->name, name);
            mu_text_set(&v->host_path, host);
        }
        free(name);
        free(host);
    }
}

void mrt_pod_volumes_write(struct mu_jw *w, const struct mu_app *app)
{
    const struct mu_pod *pod = app->pod;
    plug_kv_array(w, "volumes");
    for (size_t i = 0; i < pod->volume_count; i++) {
        mu_jw_object_begin(w);
        const char *name = pod->volumes[i].name;
        mu_jw_kv_string(w, "name", name);
        plug_kv_optional(w, "host", pod->volumes[i].host_path);
        plug_kv_optional(w, "secret", mu_pairs_get(&app->secret_volumes, name));
        for (size_t k = 0; k < app->disk_count; k++) {
            if (strcmp(app->disks[k].container_path, name) == 0) {
                mrt_disk_write(w, &app->disks[k]);
            }
        }
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void decode_mount(const struct mrt_at *in,
                         const json_t *e,
                         const struct mu_app *app,
                         struct mu_pod_container *out)
{
    char *name = NULL, *path = NULL;
    bool read_only = false;
    if (mrt_read_name(in, e, "name", &name) && find_volume(app->pod, name) == NULL) {
        mrt_refuse(in, "name", "must be the name of one of the pod's volumes");
    }
    if (!mrt_read_word(in, e, "mountPath", &path) || path[0] == '\0') {
        mrt_refuse(in, "mountPath", "must not be empty");
    } else if (name != NULL && mu_pairs_get(&app->secret_volumes, name) != NULL) {
        mrt_secret_path_check(in, "mountPath", path);
    }
    (void)mrt_read_bool(in, e, "readOnly", &read_only);
    struct mu_pod_mount *m = mu_pod_container_add_mount(out);
    mu_text_set(&m->volume, name);
    mu_text_set(&m->path, path);
    m->read_only = read_only;
    free(name);
    free(path);
}

void mrt_pod_mounts_decode(const struct mrt_at *at,
                           const json_t *container,
                           const struct mu_app *app,
                           struct mu_pod_container *out)
{
    const json_t *list = mrt_read_array(at, container, "volumeMounts");
    size_t i;
    json_t *e;
    if (!is_short(at, "volumeMounts", list)) {
        return;
    }
    json_array_foreach (list, i, e) {
        char path[MRT_PATH_MAX];
        mrt_path_index(at, "volumeMounts", i, path);
        const struct mrt_at in = {at->problems, path};
        decode_mount(&in, e, app, out);
    }
}

void mrt_pod_mounts_write(struct mu_jw *w, const struct mu_pod_container *c)
{
    plug_kv_array(w, "volumeMounts");
    for (size_t i = 0; i < c->mount_count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "name", c->mounts[i].volume);
        mu_jw_kv_string(w, "mountPath", c->mounts[i].path);
        mu_jw_kv_bool(w, "readOnly", c->mounts[i].read_only);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}
