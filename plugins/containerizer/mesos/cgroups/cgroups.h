/* Finds out which cgroups ("groups") the host has and this agent may use, and writes
 * their settings. A "root group" is the group --cgroups_root, which is the parent of the
 * containers' groups.
 *
 * With v1, each controller has its own hierarchy, in a subdirectory of
 * --cgroups_hierarchy. With v2, that directory itself is the only hierarchy. Reading and
 * writing may block in the kernel. So these functions run on a worker thread, with three
 * exceptions. nat_cgroups_detect and nat_cgroups_try run once at start-up, and
 * nat_cgroups_of only computes names. */
#ifndef NAT_CGROUPS_H
#define NAT_CGROUPS_H

#include <muster/buf.h>
#include <muster/kind/containerizer.h>

#include "limits.h"

#define NAT_CGROUP_PATH_MAX 512 /* no path built here is longer */

struct nat_cgroups_config {
    const char *hierarchy; /* "/sys/fs/cgroup" */
    const char *root;      /* "muster" */
    /* NULL, or the containers' root group in place of `root`. Supervisors stay below
     * `root`, because they must work while the task slice is full. */
    const char *root_in_slice;
};

/* Find the cgroups of this host and create the root groups. Append a short description of
 * each unavailable feature to `missing`, separated by ", ". Call this function on the
 * loop thread at start-up. */
void nat_cgroups_detect(const struct nat_cgroups_config *config,
                        struct nat_layout *out,
                        struct mu_buf *missing);

/* Try to put a process into each kind of group, and remove from the layout the groups
 * that refuse the process. Only such a trial is reliable, because the result depends on
 * permissions and namespaces. Blocks for some milliseconds. Call this function on the
 * loop thread at start-up. */
void nat_cgroups_try(struct nat_layout *layout, struct mu_buf *missing);

/* The groups of one container, in the order in which they are created. has_memory marks
 * the group that limits the memory. */
struct nat_group_list {
    struct {
        char path[NAT_CGROUP_PATH_MAX];
        const char *name; /* of the hierarchy, such as "memory"; "" for v2 */
        bool is_v2, has_memory, has_devices;
    } v[6];
    size_t count;
};
void nat_cgroups_of(const struct nat_layout *layout,
                    const char *id,
                    struct nat_group_list *out);
/* Append the further group of a container with an image. */
void nat_cgroups_add_image(const struct nat_layout *layout,
                           const char *id,
                           struct nat_group_list *io);
/* Append the further groups of a container of the type DOCKER. */
void nat_cgroups_add_docker(const struct nat_layout *layout,
                            const char *id,
                            struct nat_group_list *io);
/* Name its group in the hierarchy layout->others[index]. */
void nat_cgroups_other(const struct nat_layout *layout,
                       size_t index,
                       const char *id,
                       char out[static NAT_CGROUP_PATH_MAX]);

/* Does the container have its groups in this layout? Any thread. */
bool nat_cgroups_has(const struct nat_layout *layout, const char *id);

/* Write the settings in order, and stop at the first failure. A memory limit below the
 * current usage is refused. */
int nat_cgroups_apply(const struct mu_pairs *settings, struct mu_error *err);
/* With v2, the kernel protects a group's memory.low only as far as that of its ancestors
 * goes. So give each ancestor of the containers' groups the sum of its children. "max"
 * would not do: with the mount option memory_recursiveprot, it protects all memory of all
 * tasks. Returns 0, or the error of the first write that failed. */
int nat_cgroups_protect(const struct nat_layout *layout);

/* Read the usage of a container from its cgroups. Without cgroups, add up the values in
 * /proc for all descendants of the container's supervisor. Returns -ESRCH if there are
 * neither cgroups nor such processes. Call it on a worker thread. */
int nat_usage_read(const struct nat_layout *layout,
                   const char *id,
                   int64_t supervisor_pid,
                   struct mu_container_usage *out);

#endif
