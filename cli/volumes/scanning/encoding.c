/* See encoding.h. */
#include "cli/volumes/scanning/encoding.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "base/hash.h"

/* A definition must hold all listed paths. */
enum { LISTED_MAX = 512 };

int64_t cli_mode_with_type(const struct vf_entry *e)
{
    if (e->kind == VF_DIRECTORY) {
        return S_IFDIR | e->mode;
    }
    return (e->kind == VF_LINK ? S_IFLNK : S_IFREG) | e->mode;
}

json_t *cli_encode_rights(int64_t mode, int64_t uid, int64_t gid)
{
    return json_pack("{sIso}", "mode", (json_int_t)mode, "owner",
                     json_sprintf("%" PRId64 ":%" PRId64, uid, gid));
}

static json_t *encode_found(const struct vf_entry *e)
{
    json_t *found = cli_encode_rights(cli_mode_with_type(e), e->uid, e->gid);
    (void)json_object_set_new(found, "isTracked", json_boolean(e->is_tracked));
    (void)json_object_set_new(found, "path", json_string(e->path));
    (void)json_object_set_new(found, "link", json_string(e->target));
    (void)json_object_set_new(found, "isExtra", json_boolean(e->is_extra));
    return found;
}

/* The hash has only what is the same in every checkout. */
static uint64_t hash_entry(uint64_t hash, const struct vf_entry *e)
{
    hash = mu_siphash(hash, (uint64_t)e->mode & S_IXUSR, e->path, strlen(e->path));
    return mu_siphash(hash, 0, e->hash, strlen(e->hash));
}

static void encode_scan_hashes(const struct cli_scan *scan, json_t *result)
{
    uint64_t hash = 0, plain_hash = 0;
    for (size_t i = 0; i < scan->entries.count; i++) {
        const struct vf_entry *e = &scan->entries.v[i];
        if (e->kind != VF_DIRECTORY) {
            hash = hash_entry(hash, e);
            plain_hash = e->is_extra ? plain_hash : hash_entry(plain_hash, e);
        }
    }
    (void)json_object_set_new(result, "hash", json_sprintf("%016" PRIx64, hash));
    (void)json_object_set_new(result, "plainHash",
                              json_sprintf("%016" PRIx64, plain_hash));
}

json_t *cli_encode_scan(const struct cli_scan *scan)
{
    json_t *files = json_array();
    json_t *entries = scan->entries.count <= LISTED_MAX ? json_array() : NULL;
    for (size_t i = 0; i < scan->entries.count; i++) {
        const struct vf_entry *e = &scan->entries.v[i];
        if (e->kind != VF_DIRECTORY) {
            (void)json_array_append_new(files, json_string_nocheck(e->path));
        }
        if (entries != NULL) {
            (void)json_array_append_new(entries, encode_found(e));
        }
    }
    json_t *result =
        json_pack("{soso*sIsOsbso*}", "files", files, "entries", entries, "bytes",
                  (json_int_t)scan->bytes, "withheld", scan->withheld, "isTooLarge",
                  scan->is_too_large, "error", json_string_nocheck(scan->error));
    (void)json_object_set_new(result, "hasTracked",
                              json_boolean(json_object_size(scan->tracked) > 0));
    if (!scan->skips_hashes) {
        encode_scan_hashes(scan, result);
    }
    return result;
}
