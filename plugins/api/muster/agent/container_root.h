/* Carries out orders of containers/volume_files.h in a folder of a running container.
 *
 * The way leads through /proc/PID/root, and follows no link. The engine's own copy is not
 * used, because it mounts each volume again by a path that a task may have replaced with
 * a link. The function blocks. Any thread. */
#ifndef MST_CONTAINER_ROOT_H
#define MST_CONTAINER_ROOT_H

#include <muster/kind/containerizer.h>

/* Check the orders, and open the folder for vf_run(). Returns the descriptor, or an
 * error. */
int mst_container_folder_open(const struct mu_container_process *first,
                              const char *folder,
                              const char *orders,
                              size_t len,
                              struct mu_error *err);

#endif
