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

bool cli_is_env_variant(const char *path)
{
    static const char *const templates[] = {".example", ".sample", ".template", ".dist"};
    const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;
    bool is_variant = strncmp(name, ".env.", strlen(".env.")) == 0;
    for (size_t i = 0; is_variant && i < MU_COUNT_OF(templates); i++) {
        is_variant = strcmp(strrchr(name, '.'), templates[i]) != 0;
    }
    return is_variant;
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

struct suspect_search {
    const struct cli_scan *scan;
    unsigned top_mode;
    size_t left; /* how many more files may become secrets */
    json_t *suspects;
};

/* Add the files that have none of the permission bits `readers`. */
static void add_unreadable_suspects(struct suspect_search *s, unsigned readers)
{
    enum { MINORITY_DIVISOR = 10, FEW_FILES = 3 };
    const struct cli_entries *all = &s->scan->entries;
    size_t files = 0, unreadable = 0;
    for (size_t i = 0; i < all->count; i++) {
        files += all->v[i].kind == VF_FILE;
        unreadable += all->v[i].kind == VF_FILE && (all->v[i].mode & readers) == 0;
    }
    /* A strict umask closes the directory and most files, and says nothing about one. */
    bool is_top_open = (s->top_mode & readers) != 0;
    bool is_deliberate = unreadable <= files / MINORITY_DIVISOR ||
                         (is_top_open && unreadable <= FEW_FILES);
    if (!is_top_open && unreadable == files) {
        return;
    }
    for (size_t i = 0; i < all->count; i++) {
        const struct vf_entry *e = &all->v[i];
        /* git stores no read permissions, so they differ between checkouts. */
        if (e->kind != VF_FILE || e->size == 0 || (e->mode & readers) != 0 ||
            json_object_get(s->scan->tracked, e->path) != NULL ||
            json_is_true(json_object_get(s->suspects, e->path))) {
            continue;
        }
        bool is_secret = is_deliberate && s->left > 0 && e->size <= CLI_SECRET_BYTES_MAX;
        (void)json_object_set_new(s->suspects, e->path, json_boolean(is_secret));
        s->left -= is_secret;
    }
}

static void add_ignored_suspects(struct suspect_search *s)
{
    json_auto_t *groups = json_object();
    for (size_t i = 0; i < s->scan->entries.count; i++) {
        const struct vf_entry *e = &s->scan->entries.v[i];
        if (e->kind != VF_FILE || e->size == 0 || !e->is_extra ||
            json_is_true(json_object_get(s->suspects, e->path))) {
            continue;
        }
        (void)json_object_set_new(s->suspects, e->path, json_false());
        mu_auto_free char *name =
            mu_xstrndup(e->path, key_group_length(s->scan, e->path));
        if (json_object_get(groups, name) == NULL) {
            (void)json_object_set_new(groups, name, json_object());
        }
        if (e->size <= CLI_SECRET_BYTES_MAX) {
            (void)json_object_set_new(json_object_get(groups, name), e->path,
                                      json_true());
        }
    }
    for (size_t size = 1; size <= s->left; size++) {
        const char *name;
        json_t *group;
        json_object_foreach (groups, name, group) {
            if (json_object_size(group) == size && size <= s->left) {
                (void)json_object_update(s->suspects, group);
                s->left -= size;
            }
        }
    }
}

json_t *cli_suspected_keys(const struct cli_scan *scan, unsigned top_mode, size_t limit)
{
    struct suspect_search s = {scan, top_mode, limit, json_object()};
    /* The mode 0600 stands out even under the umask 027. */
    add_unreadable_suspects(&s, S_IRGRP | S_IROTH);
    add_unreadable_suspects(&s, S_IROTH);
    add_ignored_suspects(&s);
    return s.suspects;
}
