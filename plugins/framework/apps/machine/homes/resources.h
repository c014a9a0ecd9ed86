/* The resources of a home: which parts of an offer they are taken from, and the
 * operations that make and destroy them. Pure.
 *
 * A home (homes.h) reserves everything that an instance needs, including its ports.
 * Otherwise other tasks could take the agent's memory, and the instance could not come
 * back to its data. The reservations have the labels that Marathon gives them. */
#ifndef MU_APPS_MACHINE_HOMES_RESOURCES_H
#define MU_APPS_MACHINE_HOMES_RESOURCES_H

#include "domain/message.h"
#include "launch/matcher.h"

/* The maximum length in bytes of a persistent volume's container path. The path is
 * limited because it is part of the volume's id. */
#define HOME_PATH_MAX 80u

/* The framework and the home that a reservation belongs to. */
struct home_owner {
    const char *role, *principal; /* principal NULL: none */
    const char *framework_id;
    const char *home_id;
    /* Container path -> the root of the disk that this volume must use. May be NULL. */
    const struct mu_pairs *roots;
};
struct home_match {
    struct match_result result;   /* result.resources: the free resources to use */
    struct mu_resources reserved; /* those resources after the reservation */
};
/* Does the offer have enough resources for a new home of an instance? The caller releases
 * out. */
void home_match_offer(const struct match_request *in,
                      const struct home_owner *owner,
                      struct mu_prng *prng,
                      struct home_match *out);
void home_match_release(struct home_match *m);

/* Return the unreserved disk that suits v best, or NULL. If root is not NULL, only that
 * disk fits. */
const struct mu_resource *home_choose_disk(const struct mu_persistent_volume *v,
                                           const char *root,
                                           const struct mu_resources *free);

/* Returns true if the offered resources contain a part of the home with this id. */
bool home_is_in(const struct mu_resources *offered, const char *home_id);
/* The same, but only the volumes of the home count. */
bool home_volume_is_in(const struct mu_resources *offered, const char *home_id);
/* Add to `out` the parts of the offer that are reserved for the home. */
void home_collect(const struct mu_resources *offered,
                  const char *home_id,
                  struct mu_resources *out);
/* The same, but as they will be when the home is cleared. */
void home_add_freed(const struct mu_resources *all,
                    const char *home_id,
                    struct mu_resources *out);
/* Add to `out` the container path of each volume, with the root of its disk or "". */
void home_list_roots(const struct mu_resources *reserved, struct mu_pairs *out);
/* Add to m the RESERVE and CREATE operations that turn unreserved resources into
 * `reserved`. restore: as in struct mu_operation. */
void home_add_making(struct mu_msg *m,
                     const struct mu_resources *reserved,
                     const struct mu_pairs *restore);
/* Add to m the DESTROY and UNRESERVE operations for the parts of the home that are in
 * `offered`. keep_for: as in struct mu_operation. */
void home_add_clearing(struct mu_msg *m,
                       const struct mu_resources *offered,
                       const char *home_id,
                       char *keep_for);

#endif
