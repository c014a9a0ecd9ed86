/* Encodes the description of a task's container (containers/docker/host_settings.h) as
 * fields of the Engine API, and adds what only an engine's containers have.
 *
 * This code finds every error of a DOCKER container that can be found without asking the
 * engine. So the plugin's can_run() uses it, too. */
#ifndef DKR_SETTINGS_SPEC_H
#define DKR_SETTINGS_SPEC_H

#include <muster/kind/containerizer.h>

#include "containers/docker/host_settings.h"

#define DKR_LABEL_AGENT "muster.agent"
#define DKR_LABEL_CONTAINER "muster.container_id"
#define DKR_LABEL_TASK "muster.task_id"
#define DKR_LABEL_FRAMEWORK "muster.framework_id"
/* The containers of the private network start in this network of the engine. */
#define DKR_PRIVATE_NETWORK "muster-private"
#define DKR_NAME_MAX (sizeof(DKR_OWN_PREFIX) + sizeof(struct mu_container_id))

struct dkr_spec_options {
    struct dkr_host_settings common; /* without container_name */
    const char *partner; /* the engine's id of the partner's container; NULL: none */
    bool has_own_prefix; /* DKR_OWN_PREFIX */
};

struct dkr_spec {
    struct mu_engine_fields fields;
    struct mu_container_description
        *description; /* its engine_fields have moved to `fields` */
};

/* MU_E_INVALID: the task is wrong, and err says why. On success the caller releases
 * *out. */
MU_NODISCARD int dkr_spec_build(const struct mu_container_spec *in,
                                const struct dkr_spec_options *options,
                                struct dkr_spec *out,
                                struct mu_error *err);
/* Limit the size of the engine's log of the container. The agent copies the log all the
 * time, so the log only has to hold what the container writes while the agent is down.
 * output_max is --max_sandbox_log_size. Returns false and changes nothing if no limit is
 * wanted, or if the task's parameters choose a log. */
bool dkr_spec_bound_log(struct dkr_spec *spec, uint64_t output_max);
/* Free the spec and zero the struct. Accepts a zeroed struct. */
void dkr_spec_release(struct dkr_spec *spec);

/* The name of the container: "mesos-<container id>" or "muster-<container id>". */
void dkr_spec_name(const struct mu_container_id *id,
                   bool has_own_prefix,
                   char out[DKR_NAME_MAX]);

/* Append the fields of a description, and take its engine_fields. */
void dkr_spec_encode(struct mu_container_description *d,
                     unsigned api_version,
                     struct mu_engine_fields *out);
/* Append the fields of mu_container_describe_limits(). */
void dkr_spec_limits(const struct mu_resources *resources,
                     const struct mu_limits *limits,
                     bool enable_cfs,
                     struct mu_engine_fields *out);

#endif
