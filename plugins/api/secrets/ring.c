/* See ring.h. */
#include "ring.h"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"

static bool is_key_id(const char *text)
{
    size_t len = strspn(text, "0123456789abcdef");
    return len == sizeof(struct sec_key_id) - 1 && text[len] == '\0';
}

static char *folder_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL ? plug_copy(path, (size_t)(slash - path) + 1) : plug_strdup(".");
}

static void list_files_beside(const char *path, struct mu_strings *out_ids)
{
    if (path == NULL) {
        return;
    }
    mu_auto_free char *folder = folder_of(path);
    const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;
    size_t len = strlen(name);
    struct dirent **files = NULL;
    int count = scandir(folder, &files, NULL, alphasort);
    for (int i = 0; i < count; i++) {
        const char *file = files[i]->d_name;
        if (strncmp(file, name, len) == 0 && file[len] == '.' &&
            is_key_id(file + len + 1)) {
            mu_strings_add(out_ids, file + len + 1);
        }
        free(files[i]);
    }
    free(files);
}

struct sec_key_id sec_ring_present(const char *path)
{
    struct sec_key key;
    int rc = sec_key_read(path, &key, NULL);
    sec_key_release(&key);
    return rc == 0 ? key.id : (struct sec_key_id){""};
}

bool sec_ring_has_others(const char *path)
{
    struct mu_strings ids = {0};
    list_files_beside(path, &ids);
    bool has_others = ids.count > 0;
    mu_strings_release(&ids);
    return has_others;
}

static bool read_beside(const char *path, const char *id, struct sec_key *out)
{
    mu_auto_free char *file =
        path != NULL && is_key_id(id) ? plug_format("%s.%s", path, id) : NULL;
    return sec_key_read(file, out, NULL) == 0 && strcmp(out->id.s, id) == 0;
}

bool sec_ring_find(const char *path, const char *id, struct sec_key *out)
{
    return (sec_key_read(path, out, NULL) == 0 && strcmp(out->id.s, id) == 0) ||
           read_beside(path, id, out);
}

static void list_key(struct sec_key *key, struct mu_strings *ids, struct mu_buf *keys)
{
    if (ids != NULL) {
        mu_strings_add(ids, key->id.s);
    }
    if (keys != NULL) {
        sec_key_format(key, keys);
    }
    sec_key_release(key);
}

void sec_ring_list(const char *path, struct mu_strings *out_ids, struct mu_buf *out_keys)
{
    struct sec_key present, key;
    struct mu_strings ids = {0};
    if (sec_key_read(path, &present, NULL) == 0) {
        list_key(&present, out_ids, out_keys);
    }
    list_files_beside(path, &ids);
    for (size_t i = 0; i < ids.count; i++) {
        if (strcmp(ids.v[i], present.id.s) != 0 && read_beside(path, ids.v[i], &key)) {
            list_key(&key, out_ids, out_keys);
        }
    }
    mu_strings_release(&ids);
}

int sec_ring_open(const char *path,
                  const char *name,
                  const char *sealed,
                  struct mu_buf *out,
                  struct mu_error *err)
{
    struct sec_key present, other;
    struct sec_key_id id = sec_key_of_sealed(sealed);
    bool has_present = sec_key_read(path, &present, err) == 0;
    bool is_other = strcmp(id.s, present.id.s) != 0 && read_beside(path, id.s, &other);
    int rc = has_present || is_other
                 ? sec_open(is_other ? &other : &present, name, sealed, out, err)
                 : MU_E_CONFLICT;
    sec_key_release(&present);
    sec_key_release(&other);
    return rc < 0 ? rc : has_present && is_other;
}

static int store_key(const char *file, const struct sec_key *key, struct mu_error *err)
{
    /* Masters on one host may share the file. */
    mu_auto_free char *fresh = plug_format("%s.new-%d", file, (int)getpid());
    struct mu_buf text;
    mu_buf_init(&text, SEC_VALUE_MAX);
    sec_key_format(key, &text);
    (void)unlink(fresh); /* a file that exists would keep its mode */
    int rc = plug_replace_file(AT_FDCWD, fresh, file, 0600, text.data, text.len);
    sec_wipe(&text);
    if (rc < 0) {
        return mu_fail(err, rc,
                       "It cannot write %.120s: %s. It needs free space in that "
                       "directory, and permission to create files there.",
                       file, mu_strerror(rc));
    }
    return 0;
}

static int store_beside(const char *path, const struct sec_key *key, struct mu_error *err)
{
    struct sec_key stored;
    mu_auto_free char *file = plug_format("%s.%s", path, key->id.s);
    int rc = read_beside(path, key->id.s, &stored) ? 0 : store_key(file, key, err);
    sec_key_release(&stored);
    return rc;
}

int sec_ring_add(const char *path, const char *keys, struct mu_error *err)
{
    if (path == NULL) {
        return sec_key_check(path, err);
    }
    struct sec_key key;
    int rc = 0;
    while (rc == 0 && *(keys += strspn(keys, "\r\n")) != '\0') {
        size_t len = strcspn(keys, "\r\n");
        mu_auto_free char *line = plug_copy(keys, len);
        keys += len;
        rc = sec_key_parse(line, &key, err);
        explicit_bzero(line, len);
        rc = rc < 0 ? rc : store_beside(path, &key, err);
        if (rc == 0 && sec_key_check(path, NULL) == MU_E_NOT_FOUND) {
            rc = store_key(path, &key, err);
        }
    }
    sec_key_release(&key);
    return rc;
}

int sec_ring_turn(const char *path, const char *id, struct mu_error *err)
{
    struct sec_key key;
    int rc = sec_key_read(path, &key, err);
    if (rc == 0 && strcmp(key.id.s, id) != 0) {
        rc = store_beside(path, &key, err);
        if (rc == 0 && !read_beside(path, id, &key)) {
            rc = mu_fail(err, MU_E_NOT_FOUND, "It lacks the key %.16s.", id);
        }
        rc = rc < 0 ? rc : store_key(path, &key, err);
    }
    sec_key_release(&key);
    return rc;
}
