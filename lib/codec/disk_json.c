/* See disk_json.h. */
#include "codec/disk_json.h"

#include <string.h>

#include "base/alloc.h"
#include "domain/reservation.h"

static int refuse(struct mu_error *err, const char *what)
{
    return mu_fail(err, MU_E_INVALID, "resource 'disk': %s", what);
}

int disk_decode(const json_t *o,
                const char *role,
                struct mu_resources *out,
                struct mu_error *err)
{
    const json_t *disk = json_object_get(o, "disk");
    const json_t *source = json_object_get(disk, "source");
    const char *type = json_string_value(json_object_get(source, "type"));
    bool is_mount = type != NULL && strcmp(type, "MOUNT") == 0;
    if (!is_mount && (type == NULL || strcmp(type, "PATH") != 0)) {
        return refuse(err, "the type of disk.source is not PATH or MOUNT");
    }
    if (json_object_get(disk, "persistence") != NULL) {
        return refuse(err, "persistent volumes are created by frameworks, not by a flag");
    }
    const json_t *place = json_object_get(source, is_mount ? "mount" : "path");
    const char *root = json_string_value(json_object_get(place, "root"));
    if (root == NULL || root[0] != '/') {
        return refuse(err, is_mount ? "disk.source.mount.root is not an absolute path"
                                    : "disk.source.path.root is not an absolute path");
    }
    int64_t milli = 0;
    const json_t *size = json_object_get(json_object_get(o, "scalar"), "value");
    if (mu_milli_from_double(json_number_value(size), &milli, NULL) < 0 || milli <= 0) {
        return refuse(err, "scalar.value is not a size in MB");
    }
    struct resource_details d = {.source = is_mount ? DISK_MOUNT : DISK_PATH,
                                 .root = mu_xstrdup(root)};
    if (strcmp(role, "*") != 0) {
        (void)resource_details_push(&d, false, role, NULL);
    }
    mu_auto_free char *text = resource_details_format(&d);
    resource_details_release(&d);
    return mu_resources_add_scalar(out, "disk", text, milli, err);
}
