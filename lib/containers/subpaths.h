/* Subdirectories and single files of volumes as the sources of mounts: mu_task_subpath().
 *
 * The agent resolves the links of such a path, but a task can plant a new one before the
 * mount. Most runtimes take only paths, and follow links. So the agent opens the subpath
 * without following one, and binds it at WORK_DIR/volume_parts/CONTAINER/NAME, where no
 * task can write. That bind mount is the pin. Its directory is a tmpfs: a runtime that
 * does not see the agent's mounts finds no source, rather than an empty one. The agent
 * removes all pins with the container, because a runtime may mount them again, as `docker
 * cp` does. The functions block, and any thread may call them. */
#ifndef PLUG_SUBPATHS_H
#define PLUG_SUBPATHS_H

#include <muster/task.h>

#define PLUG_PINS "/volume_parts/"
#define PLUG_PINS_ADVICE                                                                 \
    "a subfolder or a single file of a volume needs an agent that is root, and whose "   \
    "mounts the runtime sees. With Docker, --docker_trust_tasks also helps if the "      \
    "cluster has no deployers"

/* The host path of a volume of the task, and not its pin. The caller frees it. */
char *plug_volume_source(const struct mu_task_info *task, size_t index);
/* Return an O_PATH descriptor, or a negative errno. -ELOOP: the path has a link. */
int plug_subpath_open(const char *volume, const char *subpath, bool creates);

/* The directory with a container's pins. The caller frees it. */
char *plug_pins_directory(const char *work_dir, const char *container_id);
/* Bind what `fd` names at `pin`, a path in such a directory. Returns a negative errno. */
int plug_pin(int fd, const char *pin);
void plug_pins_remove(const char *directory);

#endif
