#include "hidden_data.h"

#include "text.h"

/* The target of the mount through which the container would see `path`, or NULL. */
static const char *mount_above(const struct mu_strings *targets, const char *path)
{
    const char *nearest = NULL;
    for (size_t i = 0; i < targets->count; i++) {
        size_t len = strlen(targets->v[i]);
        if (strncmp(path, targets->v[i], len) == 0 &&
            (path[len] == '\0' || path[len] == '/') &&
            (nearest == NULL || len > strlen(nearest))) {
            nearest = targets->v[i];
        }
    }
    return nearest;
}

void dkr_hidden_data_find(const struct mu_strings *targets,
                          const struct mu_strings *keepers,
                          const struct mu_strings *declared,
                          struct mu_strings *out)
{
    for (size_t i = 0; i < declared->count; i++) {
        const char *path = declared->v[i];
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
