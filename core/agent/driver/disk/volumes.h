/* The directories of persistent volumes. Their data outlives tasks, frameworks and the
 * agent. Only a DESTROY operation removes the data.
 *
 * The paths are the same as in Mesos: <work_dir>/volumes/roles/ROLE/ID, with a space
 * instead of each '/' in ROLE. On a PATH disk, the disk's root takes the place of
 * <work_dir>. On a MOUNT disk, the volume is the disk's root itself.
 *
 * CREATE creates the directory, or keeps it if it already exists. DESTROY first moves the
 * directory away, before volumes_apply() returns. So a later CREATE with the same id gets
 * an empty directory at once. A worker then removes the moved data. After a restart, the
 * agent repeats each DESTROY whose end is not in its journal. A marker on the disk
 * records that the directory was already moved. So the repeated DESTROY does not remove
 * the directory of the later CREATE.
 *
 * A DESTROY with keep_for moves the data to the kept volumes instead (kept_store.h), and
 * a CREATE with `restore` takes it from there. Kept data of a MOUNT disk stays on that
 * disk. The next volume there must not show it, so that volume is a directory beside the
 * kept data. A symbolic link <work_dir>/meta/volumes/roles/ROLE/ID names that directory.
 *
 * Use this module only on the event loop's thread, except where a comment says
 * otherwise. */
#ifndef MU_AGENT_DRIVER_DISK_VOLUMES_H
#define MU_AGENT_DRIVER_DISK_VOLUMES_H

#include <muster/host.h>
#include <muster/task.h>

#include "agent/machine/agent.h"

struct volumes;

/* ev is AGENT_EV_VOLUMES. */
typedef void (*volumes_cb)(void *arg, struct agent_event *ev);

/* retention_ms: how long data is kept; 0: not at all. is_mount: returns whether a file
 * system is mounted at this path. */
struct volumes *volumes_create(const struct mu_host *host,
                               const char *work_dir,
                               uint64_t retention_ms,
                               bool (*is_mount)(const char *path),
                               volumes_cb cb,
                               void *arg);
/* The master has sent this operation. A task may follow before the operation is
 * journalled, and gets the paths of its volumes at once. So decide on these paths here.
 */
void volumes_expect(struct volumes *v, const struct mu_operation *o);
/* Carry out a CREATE or DESTROY. cb follows in a later loop iteration. */
void volumes_apply(struct volumes *v, const struct mu_operation *o);
/* Remove the operation's marker, because the agent will not repeat this operation. */
void volumes_forget(struct volumes *v, const struct mu_uuid *operation);
/* Make running removals end soon. The next start of the agent continues them. */
void volumes_cancel(struct volumes *v);
/* Call this after the host has stopped, because removals may run until then. v may be
 * NULL. */
void volumes_destroy(struct volumes *v);

/* Check that the directory of each volume in r exists. Without this check, a task would
 * start with an empty directory if the disk has been unmounted. Any thread. */
MU_NODISCARD int
volumes_check(const char *work_dir, const struct mu_resources *r, struct mu_error *err);
/* Append the directories of the volumes in r to out. Any thread. */
void volumes_directories(const char *work_dir,
                         const struct mu_resources *r,
                         struct mu_strings *out);
/* Append the directories of the volumes in r that have this id and pass volumes_check().
 */
void volumes_find(const char *work_dir,
                  const struct mu_resources *r,
                  const char *id,
                  struct mu_strings *out);
/* Append the persistent volumes in r to the volumes of a container. */
void volumes_add_to_container(const char *work_dir,
                              const struct mu_resources *r,
                              struct mu_volumes *out);

#endif
