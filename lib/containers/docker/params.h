/* Parses docker command line options (the "parameters" of a container) into its
 * description. This is the only parser that containerizers use.
 *
 * The table in params.c lists all options. A key that is not in the table is an error and
 * is never ignored, because a user who asks for a limit must not get a container without
 * the limit. Keys may have leading dashes. Pure. */
#ifndef DKR_PARAMS_H
#define DKR_PARAMS_H

#include <muster/task.h>

#include "description.h"

struct dkr_params_target {
    struct mu_container_description *description;
    /* The network mode of the container. Options that apply to the container's endpoint
     * in a network, such as an alias, need this name. */
    const char *network;
    unsigned api_version; /* 141 is 1.41 */
    /* Private: the current parameter has a value that only an engine can honour. */
    bool needs_engine;
};

/* Apply the parameters in order. `engine_setting` becomes only the parameter's name.
 * After a failure, the description is incomplete. */
MU_NODISCARD int dkr_params_apply(const struct mu_pairs *list,
                                  struct dkr_params_target *target,
                                  struct mu_error *err);

/* Return the names of one option, such as "env e", or NULL behind the last option. A test
 * compares them with containers/docker_options.h. */
const char *dkr_params_names(size_t index);

/* Return the network that the parameters `net` or `network` ask for. The first such
 * parameter wins. Returns NULL if there is none. The result points into list. */
const char *dkr_params_network(const struct mu_pairs *list);

/* Return true if a user created this network. The engine's built-in networks accept no
 * endpoint settings. */
bool dkr_network_is_user_defined(const char *network);

#endif
