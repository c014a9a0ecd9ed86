/* Turns a task of the type DOCKER into the description of its container, by the rules of
 * Mesos' Docker containerizer. Both containerizers call this, so the task means the same
 * on every host. It finds every error that does not depend on the image or the runtime.
 * All but dkr_describe_user() is pure. */
#ifndef DKR_DESCRIBE_H
#define DKR_DESCRIBE_H

#include <muster/kind/containerizer.h>

#include "containers/codec_dns.h"
#include "containers/rlimits.h"
#include "description.h"

/* The two values of --docker_name_prefix. */
#define DKR_MESOS_PREFIX "mesos-"
#define DKR_OWN_PREFIX "muster-"

/* What the host adds to the task. */
struct dkr_describe_options {
    const char *sandbox_directory; /* --sandbox_directory */
    const char *container_name;    /* for MESOS_CONTAINER_NAME */
    const char *dns;               /* --default_container_dns; NULL: none */
    /* From the task's name_server (containers/task_dns.h). NULL: it has none. */
    const struct plug_dns *task_dns;
    /* The runtime's name for the private network, if the task joins that network. */
    const char *private_network;
    /* Unless the task names one, or shares one. NULL or "": the runtime's default. */
    const char *host_name;
    bool enable_cfs;             /* make cpus a hard limit too, not only a weight */
    bool limits_swap;            /* --cgroups_limit_swap */
    struct plug_rlimits rlimits; /* --rlimits */
    uint64_t host_memory_bytes;  /* for the OOM score; 0: unknown */
    unsigned api_version;        /* for the engine's fields; 141 is 1.41 */
};

/* MU_E_INVALID: the task is wrong, and err says why. On success the caller releases
 * *out. */
MU_NODISCARD int dkr_describe(const struct mu_container_spec *in,
                              const struct dkr_describe_options *options,
                              struct dkr_description *out,
                              struct mu_error *err);

/* Set only the CPU and memory limits in *out, as the update of a running container needs
 * them. The memory limit is at least 32 MiB, because containers do not start with less.
 * limits: the task's own hard limits, or NULL. */
void dkr_describe_limits(const struct mu_resources *resources,
                         const struct mu_limits *limits,
                         bool enable_cfs,
                         struct dkr_limits *out);

/* Return 1 if the container runs as the task's user, and 0 if the parameter `user` or the
 * image decides. A name of this host has no effect, as in Mesos. Definitions rely on
 * that: their images start as root, although they or their framework name a user. This
 * function blocks. `parameter` may be NULL. */
MU_NODISCARD int dkr_describe_user(const struct mu_task_info *task,
                                   const char *parameter,
                                   struct mu_error *err);

/* Add ":latest" to a name that has no tag and no digest. The caller frees the result. */
char *dkr_image_with_tag(const char *image);

#endif
