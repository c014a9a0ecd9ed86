/* Kept volumes. When an app is deleted, its reservations are freed, but the agent keeps
 * the data of its persistent volumes for --volume_retention. A restore moves that data
 * into a new volume on the same disk.
 *
 * This file has the description of a kept volume, and the rules for when the agent
 * removes one. core/agent/driver/disk/keeper.c applies the rules. These functions do no
 * I/O. */
#ifndef MU_DOMAIN_KEPT_H
#define MU_DOMAIN_KEPT_H

#include <muster/kind/api.h>

#include "domain/now.h"
#include "domain/reservation.h"

struct kept_volume { /* owns its strings */
    char *id;        /* see kept_id_is_valid() */
    char *app_id, *container_path;
    /* The instance that had the volume. Its volumes are restored together. May be NULL.
     */
    char *home_id;
    uint32_t source; /* enum disk_source */
    char *root;      /* NULL for DISK_WORK_DIR */
    int64_t size_milli;
    int64_t kept_ms; /* wall clock */
    uint64_t retention_ms;
};
/* The id under which a volume is kept. It depends only on the volume's id, so a repeated
 * attempt continues in the same directory. The caller frees it. */
char *kept_id_of(const char *volume_id);
/* Describe the volume d of this app. The caller sets the times. */
void kept_volume_init(struct kept_volume *out,
                      const char *app_id,
                      const struct resource_details *d,
                      int64_t size_milli);
void kept_volume_release(struct kept_volume *k);
/* An id is a part of file names: 1 to 64 lower-case letters, digits and hyphens. */
bool kept_id_is_valid(const char *id);
/* The rows borrow from the arguments. The caller sets the agent and the host. */
struct mu_volume_row kept_volume_row(const struct kept_volume *k);
struct mu_volume_row kept_source_row(const struct resource_details *d,
                                     int64_t size_milli);

/* All kept volumes of an agent. */
struct kept_report {
    uint64_t retention_ms; /* for the next volume; 0: the agent keeps nothing */
    struct kept_volume *v;
    size_t count, cap;
};
void kept_report_release(struct kept_report *r);

/* Return true if the volume's time is over. This process has known the volume since the
 * monotonic time seen_ms. is_inherited means that an earlier process has kept it. */
bool kept_is_due(const struct kept_volume *k,
                 uint64_t seen_ms,
                 bool is_inherited,
                 struct mu_now now);
/* Return true if so little of a disk is free that kept volumes must make room. */
bool kept_disk_is_short(uint64_t size_bytes,
                        uint64_t free_bytes,
                        uint64_t files,
                        uint64_t free_files);

#endif
