/* The settings of one native container of the type DOCKER: its description, checked
 * against what this containerizer can do, and combined with its image.
 *
 * The struct never changes after its creation, so worker threads may read it. Call ref
 * and unref on the loop thread only. */
#ifndef NAT_DOCKER_TYPE_SETTINGS_H
#define NAT_DOCKER_TYPE_SETTINGS_H

#include "containers/docker/description.h"
#include "instance.h"
#include "rights.h"
#include "rootfs/rootfs.h"

struct nat_docker {
    unsigned refs;
    struct mu_container_description *description;
    uint64_t capabilities; /* see confine/capabilities.h */
    struct plug_rlimits rlimits;
    int stop_signal; /* 0: the image decides */
};

/* `host_name` applies unless the task names or shares one. MU_E_UNSUPPORTED: the task
 * needs an engine, or more than the agent's flags allow. MU_E_INVALID: the task is wrong.
 */
MU_NODISCARD int nat_docker_create(const struct nat_instance *n,
                                   const struct mu_container_spec *spec,
                                   const char *host_name,
                                   struct nat_docker **out,
                                   struct mu_error *err);
struct nat_docker *nat_docker_ref(struct nat_docker *docker); /* accepts NULL */
void nat_docker_unref(struct nat_docker *docker);             /* accepts NULL */

/* Does the mode of a namespace, such as pid_mode, or the network name the host's? */
bool nat_docker_is_host(const char *mode);
/* Append the variables that replace or extend the image's. */
void nat_docker_environment(const struct nat_docker *docker, struct mu_pairs *out);
struct nat_namespaces nat_docker_namespaces(const struct nat_docker *docker);
/* Like nat_rootfs_create(), by Docker's rules. */
MU_NODISCARD int nat_docker_rootfs(const struct nat_docker *docker,
                                   const struct nat_image *image,
                                   struct nat_rootfs **out,
                                   struct mu_error *err);
/* Find a user in the files below `layers`. `named` is the task's own user, or NULL if
 * `user` decides, which has the form of the parameter. Blocks. */
MU_NODISCARD int nat_docker_find_user(const struct nat_docker *docker,
                                      const struct mu_strings *layers,
                                      const char *named,
                                      const char *user,
                                      struct plug_user *out,
                                      struct mu_error *err);

/* The path without repeated and trailing slashes, so that equal paths are equal texts. */
char *nat_docker_plain_path(const char *path);
/* Whether another mount at the same path replaces this one, as it replaces a VOLUME. */
bool nat_docker_mount_yields(const struct mu_mount *m);

uint64_t nat_docker_default_capabilities(void);

#endif
