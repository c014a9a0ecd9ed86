/* See kept.h. */
#include "domain/kept.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/vec.h"

/* A host may start with a wrong clock. It has this long to correct the clock. */
#define CLOCK_GRACE_MS 900000u
/* A disk is short if less than a twentieth is free, and less than these amounts. */
#define SHORT_SHARE 20u
#define SHORT_BYTES (1ull << 30)
#define SHORT_FILES 10000u

static const uint32_t disks[] = {[DISK_WORK_DIR] = MU_DISK_ROOT,
                                 [DISK_PATH] = MU_DISK_PATH,
                                 [DISK_MOUNT] = MU_DISK_MOUNT};

static const char *label_of(const struct resource_details *d, const char *key)
{
    return d->count > 0 ? mu_pairs_get(&d->v[d->count - 1].labels, key) : NULL;
}

char *kept_id_of(const char *volume_id)
{
    /* FNV-1a. The id of an app's volume contains a random uuid, so 48 bits are enough. */
    uint64_t hash = 0xcbf29ce484222325u;
    for (const char *p = volume_id; *p != '\0'; p++) {
        hash = (hash ^ (unsigned char)*p) * 0x100000001b3u;
    }
    return mu_xasprintf("%012" PRIx64, (hash ^ (hash >> 48)) & 0xffffffffffffu);
}

void kept_volume_init(struct kept_volume *out,
                      const char *app_id,
                      const struct resource_details *d,
                      int64_t size_milli)
{
    *out = (struct kept_volume){
        .id = kept_id_of(d->volume_id),
        .app_id = mu_xstrdup(app_id),
        .container_path = mu_xstrdup(d->container_path),
        .home_id = mu_xstrdup(label_of(d, "marathon_task_id")),
        .source = d->source,
        .root = mu_xstrdup(d->root),
        .size_milli = size_milli,
    };
}

void kept_volume_release(struct kept_volume *k)
{
    free(k->id);
    free(k->app_id);
    free(k->container_path);
    free(k->home_id);
    free(k->root);
    *k = (struct kept_volume){0};
}

bool kept_id_is_valid(const char *id)
{
    size_t len = strspn(id, "abcdefghijklmnopqrstuvwxyz0123456789-");
    return len > 0 && len <= 64 && id[len] == '\0';
}

struct mu_volume_row kept_volume_row(const struct kept_volume *k)
{
    return (struct mu_volume_row){.id = k->id,
                                  .container_path = k->container_path,
                                  .size_milli = k->size_milli,
                                  .disk = disks[k->source],
                                  .disk_root = k->root,
                                  .home_id = k->home_id,
                                  .app_id = k->app_id,
                                  .kept_ms = k->kept_ms,
                                  .until_ms = k->kept_ms + (int64_t)k->retention_ms};
}

struct mu_volume_row kept_source_row(const struct resource_details *d, int64_t size_milli)
{
    return (struct mu_volume_row){.id = d->volume_id,
                                  .container_path = d->container_path,
                                  .size_milli = size_milli,
                                  .disk = disks[d->source],
                                  .disk_root = d->root,
                                  .home_id = label_of(d, "marathon_task_id"),
                                  .framework_id = label_of(d, "marathon_framework_id")};
}

void kept_report_release(struct kept_report *r)
{
    for (size_t i = 0; i < r->count; i++) {
        kept_volume_release(&r->v[i]);
    }
    MU_VEC_RELEASE(r);
}

bool kept_is_due(const struct kept_volume *k,
                 uint64_t seen_ms,
                 bool is_inherited,
                 struct mu_now now)
{
    /* The monotonic clock does not jump, so it decides wherever it can. Only the wall
     * clock can tell how much time passed before this process started. */
    uint64_t known_ms = now.mono_ms - seen_ms;
    return known_ms >= k->retention_ms ||
           (is_inherited && known_ms >= CLOCK_GRACE_MS &&
            now.wall_ms >= k->kept_ms + (int64_t)k->retention_ms);
}

static bool is_short(uint64_t all, uint64_t left, uint64_t enough)
{
    return left < all / SHORT_SHARE && left < enough;
}

bool kept_disk_is_short(uint64_t size_bytes,
                        uint64_t free_bytes,
                        uint64_t files,
                        uint64_t free_files)
{
    return is_short(size_bytes, free_bytes, SHORT_BYTES) ||
           is_short(files, free_files, SHORT_FILES);
}
