/* Chooses the last version of an app that ran well. Pure functions. */
#ifndef MST_ROLLBACK_H
#define MST_ROLLBACK_H

#include <muster/kind/api.h>

/* The lists of these functions begin with the oldest version, and end with the current
 * one. Both functions return an index, or `count` if there is no such version. */
struct mst_version {
    /* Equal for versions that differ at most in what a rollback keeps. */
    size_t configuration;
    bool is_known_good; /* of struct mu_app_row */
};

/* The version that v[index] has gone back to: the newest older one that has the same
 * configuration and ran well, if another configuration came in between. */
size_t mst_restored_version(const struct mst_version *v, size_t count, size_t index);
/* The newest version with another configuration that ran well. The versions that a
 * rollback has left behind do not count, because Muster cannot see every fault. */
size_t mst_rollback_version(const struct mst_version *v, size_t count);

#endif
