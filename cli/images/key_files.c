/* See key_files.h. */
#include "cli/images/key_files.h"

#include <ctype.h>
#include <string.h>
#include <sys/stat.h>

#include "base/alloc.h"

bool cli_has_key_suffix(const char *path)
{
    static const char *const suffixes[] = {".env", ".key",      ".p12",    ".pfx",
                                           ".jks", ".keystore", ".keytab", ".htpasswd"};
    const char *suffix = strrchr(path, '.');
    for (size_t i = 0; suffix != NULL && i < MU_COUNT_OF(suffixes); i++) {
        if (strcmp(suffix, suffixes[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* PEM has lines of 64 characters. Headers such as Proc-Type may come before them. */
static bool has_base64_line(const char *at, const char *end)
{
    enum { LINE_MIN = 60, DISTANCE_MAX = CLI_KEY_START_BYTES / 2 };
    size_t run = 0;
    for (const char *p = at;
         p < end && p - at < DISTANCE_MAX && *p != '\0' && run < LINE_MIN; p++) {
        /* JSON may write a backslash before a slash. */
        run = isalnum((unsigned char)*p) || strchr("+/\\", *p) != NULL ? run + 1 : 0;
    }
    return run == LINE_MIN;
}

bool cli_has_private_key(const char *data, size_t len, size_t file_bytes)
{
    static const char *const headers[] = {"PRIVATE KEY-----", "PRIVATE KEY BLOCK-----"};
    const char *end = data + len;
    for (size_t i = 0; i < MU_COUNT_OF(headers); i++) {
        size_t header_len = strlen(headers[i]);
        for (const char *at = data; (at = memchr(at, 'P', (size_t)(end - at))) != NULL;
             at++) {
            if ((size_t)(end - at) >= header_len &&
                memcmp(at, headers[i], header_len) == 0 &&
                (file_bytes <= CLI_SECRET_BYTES_MAX ||
                 has_base64_line(at + header_len, end))) {
                return true;
            }
        }
    }
    return false;
}

/* A file's group is its outermost ignored directory, or else the directory that has it.
 */
static size_t key_group_length(const struct cli_scan *scan, const char *path)
{
    size_t len = 0;
    for (const char *slash = path; (slash = strchr(slash, '/')) != NULL; slash++) {
        len = (size_t)(slash - path);
        if (json_object_getn(scan->ignored, path, len) != NULL) {
            break;
        }
    }
    return len;
}

static bool has_readable_file(const struct cli_scan *scan)
{
    for (size_t i = 0; i < scan->entries.count; i++) {
        if (scan->entries.v[i].kind == VF_FILE &&
            (scan->entries.v[i].mode & S_IROTH) != 0) {
            return true;
        }
    }
    return false;
}

json_t *
cli_suspected_keys(const struct cli_scan *scan, bool is_private_checkout, size_t limit)
{
    /* A strict umask says nothing about a single file. */
    bool modes_count = !is_private_checkout || has_readable_file(scan);
    json_t *group, *suspects = json_object();
    json_auto_t *groups = json_object();
    for (size_t i = 0; i < scan->entries.count; i++) {
        const struct vf_entry *e = &scan->entries.v[i];
        if (e->kind != VF_FILE || e->size == 0 ||
            !(e->is_extra || (modes_count && (e->mode & S_IROTH) == 0))) {
            continue;
        }
        (void)json_object_set_new(suspects, e->path, json_false());
        mu_auto_free char *name = mu_xstrndup(e->path, key_group_length(scan, e->path));
        if (json_object_get(groups, name) == NULL) {
            (void)json_object_set_new(groups, name, json_object());
        }
        if (e->size <= CLI_SECRET_BYTES_MAX) {
            (void)json_object_set_new(json_object_get(groups, name), e->path,
                                      json_true());
        }
    }
    for (size_t size = 1; size <= limit; size++) {
        const char *name;
        json_object_foreach (groups, name, group) {
            if (json_object_size(group) == size && size <= limit) {
                (void)json_object_update(suspects, group);
                limit -= size;
            }
        }
    }
    return suspects;
}
