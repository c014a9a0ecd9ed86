/* Translates a task into the settings of its Docker container. Mesos puts these settings
 * on the docker command line. Here they become fields of the Engine API.
 *
 * Pure. This code finds every error of a DOCKER container that can be found without
 * asking the engine. So the plugin's can_run() uses it, too. */
#ifndef DKR_SETTINGS_SPEC_H
#define DKR_SETTINGS_SPEC_H

#include <muster/kind/containerizer.h>

#include "containers/codec_dns.h"
#include "containers/rlimits.h"
#include "fields.h"

#define DKR_LABEL_AGENT "muster.agent"
#define DKR_LABEL_CONTAINER "muster.container_id"
#define DKR_LABEL_TASK "muster.task_id"
#define DKR_LABEL_FRAMEWORK "muster.framework_id"
/* The containers of the private network start in this network of the engine. */
#define DKR_PRIVATE_NETWORK "muster-private"
/* The two values of --docker_name_prefix. */
#define DKR_MESOS_PREFIX "mesos-"
#define DKR_OWN_PREFIX "muster-"
#define DKR_NAME_MAX (sizeof(DKR_OWN_PREFIX) + sizeof(struct mu_container_id))

struct dkr_spec_options {
    const char *sandbox_directory; /* where the container sees its sandbox */
    const char *dns;               /* --default_container_dns; NULL: none */
    /* From the task's name_server (containers/task_dns.h). NULL: it has none. */
    const struct plug_dns *task_dns;
    const char *network; /* replaces the task's network; NULL: nothing does */
    const char *partner; /* the engine's id (containers/partners.h); NULL: none */
    /* Unless the task names one, or shares one. NULL or "": the engine's default. */
    const char *host_name;
    /* Make cpus a hard limit, too, not only a weight. */
    bool enable_cfs;
    bool has_own_prefix;         /* DKR_OWN_PREFIX */
    unsigned api_version;        /* 141 is 1.41 */
    bool limits_swap;            /* --cgroups_limit_swap */
    struct plug_rlimits rlimits; /* --rlimits */
    uint64_t host_memory_bytes;  /* for the OOM score; 0: unknown */
    bool pins_parts;             /* see container/parts.h */
};

#define DKR_PINS "/volume_parts/"
/* The directory with a container's pins. The caller frees it. */
char *dkr_spec_pins(const char *work_dir, const char *container_id);

struct dkr_spec {
    struct dkr_fields fields;
    struct mu_strings ignored; /* docker parameters without effect here */
    char *image;               /* with a tag or digest */
    /* The engine sends the output raw, without frame headers. */
    bool has_tty;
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

/* Add only the CPU and memory limits to *out. The update of a running container uses this
 * function, too. The memory limit is at least 32 MiB, because containers do not start
 * with less. limits: the task's own hard limits, or NULL. */
void dkr_spec_limits(const struct mu_resources *resources,
                     const struct mu_limits *limits,
                     bool enable_cfs,
                     struct dkr_fields *out);

/* Add ":latest" to a name that has no tag and no digest. The caller frees the result. */
char *dkr_image_with_tag(const char *image);

#endif
