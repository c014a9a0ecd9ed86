/* See kept_store.h. */
#include "agent/driver/disk/kept_store.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/driver/disk/remove_tree.h"
#include "base/alloc.h"
#include "codec/kept_json.h"
#include "system/file.h"

static const char on_mount[] = ".kept-";

static char *record_of(const char *work_dir, const char *id, const char *suffix)
{
    return mu_xasprintf("%s/kept/%s%s", work_dir, id, suffix);
}

char *kept_store_disk(const char *work_dir, const struct kept_volume *k)
{
    const char *base = k->root != NULL ? k->root : work_dir;
    mu_auto_free char *volumes = mu_xasprintf("%s/volumes", base);
    struct stat outer, inner;
    /* rename() crosses no mount point, not even within one file system. */
    bool is_apart = k->source != DISK_MOUNT && stat(base, &outer) == 0 &&
                    stat(volumes, &inner) == 0 &&
                    (outer.st_dev != inner.st_dev || file_is_mount(volumes));
    return mu_xstrdup(is_apart ? volumes : base);
}

char *kept_store_data(const char *work_dir, const struct kept_volume *k)
{
    mu_auto_free char *disk = kept_store_disk(work_dir, k);
    return k->source == DISK_MOUNT ? mu_xasprintf("%s/%s%s", disk, on_mount, k->id)
                                   : record_of(disk, k->id, "");
}

int kept_store_write(const char *work_dir,
                     const struct kept_volume *k,
                     struct mu_error *err)
{
    mu_auto_free char *dir = mu_xasprintf("%s/kept", work_dir);
    mu_auto_free char *path = record_of(work_dir, k->id, ".json");
    struct mu_buf text;
    struct mu_jw w;
    mu_buf_init(&text, KEPT_RECORD_MAX);
    mu_jw_init(&w, &text);
    kept_volume_encode(&w, k);
    int rc = file_make_dirs(dir, 0700, err);
    rc = rc < 0 ? rc : file_sync_parent(dir, err);
    rc = rc < 0 ? rc : file_write_text(path, mu_buf_str(&text), 0600, err);
    mu_buf_release(&text);
    return rc;
}

static void list_names(const char *path, struct mu_strings *out)
{
    DIR *dir = opendir(path);
    if (dir == NULL) {
        return; /* nothing has been kept there */
    }
    const struct dirent *e;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): this thread alone reads dir */
    while ((e = readdir(dir)) != NULL) {
        mu_strings_add(out, e->d_name);
    }
    (void)closedir(dir); /* nothing was written */
}

void kept_store_list(const char *work_dir, struct mu_strings *out)
{
    mu_auto_free char *dir = mu_xasprintf("%s/kept", work_dir);
    struct mu_strings names = {0};
    list_names(dir, &names);
    for (size_t i = 0; i < names.count; i++) {
        const char *dot = strchr(names.v[i], '.');
        if (dot != NULL && (strcmp(dot, ".json") == 0 || strcmp(dot, ".gone") == 0)) {
            mu_strings_add(out, names.v[i]);
        }
    }
    mu_strings_release(&names);
}

int kept_store_read(const char *work_dir,
                    const char *name,
                    struct kept_volume *out,
                    struct mu_error *err)
{
    mu_auto_free char *path = record_of(work_dir, name, "");
    mu_auto_free char *text = NULL;
    int rc = file_read_text(path, KEPT_RECORD_MAX, &text, err);
    if (rc < 0) {
        return rc;
    }
    struct kept_volume k = {0};
    rc = kept_volume_decode(text, &k, err);
    if (rc < 0) {
        return mu_wrap(err, rc, "file '%s'", path);
    }
    if (strlen(k.id) != strcspn(name, ".") || strncmp(k.id, name, strlen(k.id)) != 0) {
        kept_volume_release(&k);
        return mu_fail(err, MU_E_INVALID, "file '%s' describes another volume", path);
    }
    *out = k;
    return 0;
}

bool kept_store_is_on(const char *root)
{
    struct mu_strings names = {0};
    bool is_on = false;
    list_names(root, &names);
    for (size_t i = 0; i < names.count; i++) {
        is_on = is_on || strncmp(names.v[i], on_mount, strlen(on_mount)) == 0;
    }
    mu_strings_release(&names);
    return is_on;
}

bool kept_store_owns(const char *work_dir, const char *name)
{
    if (strncmp(name, on_mount, strlen(on_mount)) != 0) {
        return false;
    }
    mu_auto_free char *record = record_of(work_dir, name + strlen(on_mount), ".json");
    return access(record, F_OK) == 0;
}

/* ---- restoring ---- */

/* Return the directory that the record names, or NULL without a readable record. */
static char *data_of(const char *work_dir, const char *id)
{
    mu_auto_free char *name = mu_xasprintf("%s.json", id);
    struct kept_volume k = {0};
    struct mu_error err;
    if (!kept_id_is_valid(id) || kept_store_read(work_dir, name, &k, &err) < 0) {
        return NULL;
    }
    char *data = kept_store_data(work_dir, &k);
    kept_volume_release(&k);
    return data;
}

int kept_store_find(const char *work_dir,
                    const char *id,
                    char **out_data,
                    struct mu_error *err)
{
    mu_auto_free char *data = data_of(work_dir, id);
    if (data == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND, "the kept volume '%s' does not exist", id);
    }
    if (access(data, F_OK) < 0) {
        return mu_fail(err, MU_E_UNAVAILABLE,
                       "the kept volume '%s' has no directory '%s'. Its disk may not be "
                       "mounted",
                       id, data);
    }
    *out_data = mu_steal(&data);
    return 0;
}

void kept_store_put_back(const char *work_dir, const char *id, const char *from)
{
    mu_auto_free char *data = data_of(work_dir, id);
    if (data != NULL && access(data, F_OK) < 0) {
        /* If this fails, the next attempt of the restore finds the data at `from`. */
        (void)rename(from, data);
    }
}

void kept_store_forget(const char *work_dir, const char *id)
{
    mu_auto_free char *record = record_of(work_dir, id, ".json");
    if (kept_id_is_valid(id)) {
        (void)unlink(record); /* a record without data expires like any other */
    }
}

/* ---- removing ---- */

int kept_store_condemn(const char *work_dir, const char *id, struct mu_error *err)
{
    mu_auto_free char *from = record_of(work_dir, id, ".json");
    mu_auto_free char *to = record_of(work_dir, id, ".gone");
    if (rename(from, to) < 0) {
        return mu_fail(err, -errno, "rename '%s': %s", from, mu_strerror(-errno));
    }
    return file_sync_parent(to, err);
}

int kept_store_remove(const char *work_dir,
                      const char *id,
                      const atomic_bool *is_cancelled,
                      struct mu_error *err)
{
    mu_auto_free char *name = mu_xasprintf("%s.gone", id);
    mu_auto_free char *record = record_of(work_dir, name, "");
    struct kept_volume k = {0};
    int rc = kept_store_read(work_dir, name, &k, err);
    if (rc < 0) {
        return rc;
    }
    mu_auto_free char *data = kept_store_data(work_dir, &k);
    /* Without its record, the data of an absent disk would stay there for ever. */
    if (k.source == DISK_MOUNT && access(data, F_OK) < 0 && !file_is_mount(k.root)) {
        rc = mu_fail(err, MU_E_UNAVAILABLE, "no file system is mounted at '%s'", k.root);
    }
    kept_volume_release(&k);
    rc = rc < 0 ? rc : remove_tree(data, is_cancelled, err);
    if (rc == 0 && unlink(record) < 0) {
        rc = mu_fail(err, -errno, "remove '%s': %s", record, mu_strerror(-errno));
    }
    return rc;
}
