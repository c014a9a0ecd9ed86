#include "hidden_data.h"

#include <muster/buf.h>

#include "host_settings.h"
#include "text.h"

static bool lies_in(const char *path, const char *directory)
{
    size_t len = strlen(directory);
    return strncmp(path, directory, len) == 0 && (path[len] == '\0' || path[len] == '/');
}

/* The target of the mount through which the container would see `path`, or NULL. */
static const char *mount_above(const struct mu_strings *targets, const char *path)
{
    const char *nearest = NULL;
    for (size_t i = 0; i < targets->count; i++) {
        if (lies_in(path, targets->v[i]) &&
            (nearest == NULL || strlen(targets->v[i]) > strlen(nearest))) {
            nearest = targets->v[i];
        }
    }
    return nearest;
}

/* The image's author chooses the path. Returns NULL if it has "..". */
static char *clean_declared_path(const char *path)
{
    MU_AUTO_BUF(clean, SIZE_MAX);
    for (const char *at = path + strspn(path, "/"); *at != '\0'; at += strspn(at, "/")) {
        mu_auto_free char *name = plug_copy(at, strcspn(at, "/"));
        at += strlen(name);
        if (dkr_equal(name, "..")) {
            return NULL;
        }
        if (!dkr_equal(name, ".")) {
            (void)mu_buf_printf(&clean, "/%s", name);
        }
    }
    return plug_strdup(mu_buf_str(&clean));
}

/* Append the part that the container sees at `path`, through its mount at `above`, if
 * that mount is a writable persistent volume. */
static void add_part(const struct mu_task_info *task,
                     const char *above,
                     const char *path,
                     struct dkr_image_parts *out)
{
    for (size_t i = 0; i < task->container.volumes.count; i++) {
        const struct mu_volume *v = &task->container.volumes.v[i];
        if (v->read_only || v->host_path == NULL ||
            !dkr_equal(v->container_path, above)) {
            continue;
        }
        const struct mu_pair *outer = mu_task_subpath(task, i);
        const char *volume = outer != NULL ? outer->key : v->host_path;
        for (size_t k = 0; k < task->own_volumes.count; k++) {
            if (dkr_equal(volume, task->own_volumes.v[k])) {
                const char *below = path + strlen(above);
                out->v = plug_grow(out->v, out->count, &out->cap, sizeof(*out->v));
                out->v[out->count++] = (struct dkr_image_part){
                    plug_strdup(path), plug_strdup(volume),
                    outer != NULL ? plug_format("%s%s", outer->value, below)
                                  : plug_strdup(below + 1)};
                return;
            }
        }
    }
}

static int compare_targets(const void *a, const void *b)
{
    return strcmp(((const struct dkr_image_part *)a)->target,
                  ((const struct dkr_image_part *)b)->target);
}

void dkr_hidden_data_parts(const struct mu_task_info *task,
                           const struct mu_strings *targets,
                           const struct mu_strings *declared,
                           struct dkr_image_parts *out)
{
    DKR_AUTO_CONDUCT(conduct, task);
    /* The CLI has decided which VOLUMEs of a Compose service are temporary. */
    for (size_t i = 0; !conduct->is_service && i < declared->count; i++) {
        mu_auto_free char *path = clean_declared_path(declared->v[i]);
        const char *above = path != NULL ? mount_above(targets, path) : NULL;
        bool is_free = above != NULL;
        for (size_t k = 0; is_free && k < out->count; k++) {
            is_free = !dkr_equal(out->v[k].target, path);
        }
        /* The agent has made the mount point of a deeper mount in the part. So the part
         * would lack the image's files and owner, which the task may need to start. */
        for (size_t k = 0; is_free && k < targets->count; k++) {
            is_free = !lies_in(targets->v[k], path);
        }
        if (is_free) {
            add_part(task, above, path, out);
        }
    }
    if (out->count > 1) {
        qsort(out->v, out->count, sizeof(*out->v), compare_targets);
    }
}

void dkr_image_parts_release(struct dkr_image_parts *parts)
{
    for (size_t i = 0; i < parts->count; i++) {
        free(parts->v[i].target);
        free(parts->v[i].volume);
        free(parts->v[i].subpath);
    }
    free(parts->v);
    *parts = (struct dkr_image_parts){0};
}

void dkr_hidden_data_find(const struct mu_strings *targets,
                          const struct mu_strings *keepers,
                          const struct mu_strings *declared,
                          struct mu_strings *out)
{
    for (size_t i = 0; i < declared->count; i++) {
        mu_auto_free char *path = clean_declared_path(declared->v[i]);
        if (path == NULL) {
            continue;
        }
        const char *above = mount_above(targets, path);
        const char *keeper = mount_above(keepers, path);
        if (above == NULL || keeper == NULL || !dkr_equal(above, keeper)) {
            continue;
        }
        const char *rest = path + strlen(keeper);
        if (rest[strspn(rest, "/")] != '\0') {
            mu_auto_free char *text = plug_format(
                "The image declares '%.200s' as a VOLUME, so the data there is not "
                "stored in the volume at '%.200s', and is lost with the task. To keep "
                "it, add a volume whose container path is exactly '%.200s'.",
                path, keeper, path);
            mu_strings_add(out, text);
        }
    }
}
