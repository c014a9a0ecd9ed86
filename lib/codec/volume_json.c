/* See volume_json.h. Members with the value 0, false or NULL are left out. Enums are
 * stored as numbers, so their values must never change. */
#include "codec/volume_json.h"

#include <string.h>

#include "apps/task_files.h"
#include "base/alloc.h"
#include "base/vec.h"
#include "containers/images/pins.h"
#include "domain/reservation.h"

void externals_encode(struct mu_jw *w,
                      const char *key,
                      const struct mu_external_volumes *v)
{
    if (v->count == 0) {
        return;
    }
    mu_jw_key(w, key);
    mu_jw_array_begin(w);
    for (size_t i = 0; i < v->count; i++) {
        const struct mu_external_volume *e = &v->v[i];
        mu_jw_object_begin(w);
        mu_jw_opt_text(w, "path", e->container_path);
        mu_jw_opt_true(w, "read_only", e->read_only);
        mu_jw_opt_text(w, "name", e->name);
        mu_jw_opt_text(w, "provider", e->provider);
        mu_jw_key(w, "options");
        mu_pairs_encode(w, &e->options);
        mu_jw_opt_int(w, "size", e->size_milli);
        mu_jw_opt_true(w, "shared", e->is_shared);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

void externals_decode(struct mu_jr *r,
                      const struct mu_jv *o,
                      const char *key,
                      struct mu_external_volumes *out)
{
    mu_jv_foreach(e, mu_jr_objects(r, o, key))
    {
        struct mu_external_volume *v = mu_external_volumes_add(out);
        v->container_path = mu_jr_strdup(r, e, "path");
        v->read_only = mu_jr_bool(r, e, "read_only");
        v->name = mu_jr_strdup(r, e, "name");
        v->provider = mu_jr_strdup(r, e, "provider");
        mu_pairs_decode(r, e, "options", &v->options);
        v->size_milli = mu_jr_int(r, e, "size");
        v->is_shared = mu_jr_bool(r, e, "shared");
        if (v->container_path == NULL || v->name == NULL) {
            mu_jr_fail(r, key, "a path and the name of a volume were expected");
        }
    }
}

/* The format has folders, links and owners in a list of their own, each with its index
 * among all entries. */
#define FILE_LAYOUT "file_layout"

/* The format gives a blob the kind Base64. A blob's name is never valid Base64. */
static uint32_t stored_file_kind(const struct mu_task_file *f)
{
    return f->kind == MU_FILE_BLOB ? MU_FILE_BASE64 : f->kind;
}

static void
encode_some_files(struct mu_jw *w, const char *key, const struct mu_files *files)
{
    bool is_layout = strcmp(key, FILE_LAYOUT) == 0;
    if (is_layout ? !plug_files_have_layout(files) : files->count == 0) {
        return;
    }
    mu_jw_key(w, key);
    mu_jw_array_begin(w);
    for (size_t i = 0; i < files->count; i++) {
        if ((stored_file_kind(&files->v[i]) >= MU_FILE_FOLDER) != is_layout) {
            continue;
        }
        mu_jw_object_begin(w);
        mu_jw_opt_uint(w, "index", is_layout ? i : 0);
        mu_jw_opt_uint(w, "kind", stored_file_kind(&files->v[i]));
        mu_jw_opt_uint(w, "mode", files->v[i].mode);
        mu_jw_opt_text(w, "path", files->v[i].path);
        mu_jw_opt_text(w, "source", files->v[i].source);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

void files_encode(struct mu_jw *w, const char *key, const struct mu_files *files)
{
    encode_some_files(w, key, files);
    encode_some_files(w, FILE_LAYOUT, files);
}

static void decode_some_files(struct mu_jr *r,
                              const struct mu_jv *o,
                              const char *key,
                              struct mu_files *out)
{
    mu_jv_foreach(e, mu_jr_objects(r, o, key))
    {
        uint32_t kind = (uint32_t)mu_jr_uint(r, e, "kind", MU_FILE_OWNER);
        struct mu_task_file *f =
            mu_files_add(out, kind, NULL, mu_jr_string(r, e, "source"));
        f->mode = (uint32_t)mu_jr_uint(r, e, "mode", 0777);
        f->path = mu_jr_strdup(r, e, "path");
        if (kind == 0 || f->source == NULL ||
            (f->path == NULL && kind != MU_FILE_PULL_CONFIG)) {
            mu_jr_fail(r, key, "the kind, path and source of a file were expected");
        } else if (kind == MU_FILE_BASE64 && plug_image_is_pushed(f->source)) {
            f->kind = MU_FILE_BLOB;
        } else if (kind >= MU_FILE_FOLDER) {
            const struct mu_task_file last = out->v[--out->count];
            size_t index = (size_t)mu_jr_uint(r, e, "index", out->count);
            MU_VEC_INSERT(out, index, last);
        }
    }
}

void files_decode(struct mu_jr *r,
                  const struct mu_jv *o,
                  const char *key,
                  struct mu_files *out)
{
    decode_some_files(r, o, key, out);
    decode_some_files(r, o, FILE_LAYOUT, out);
}

/* ---- disks in --resources ---- */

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
