/* The settings that one container gets from its image.
 *
 * The plugin computes these settings when the image is ready. It needs them until the
 * container ends, because health checks and shells get the same environment, working
 * directory and user. A restarted agent cannot compute the settings again, because the
 * image's name may refer to another image by then. So a file in the container's state
 * directory keeps the settings across restarts of the agent. */
#ifndef NAT_ROOTFS_ROOTFS_H
#define NAT_ROOTFS_ROOTFS_H

#include <muster/error.h>
#include <muster/task.h>

#include "helper/wire.h"
#include "images/images.h"
#include "user.h"

struct nat_rootfs {
    struct mu_pairs env; /* of the image */
    char *host_name;     /* only for the type DOCKER; may be NULL */
    char *workdir;       /* NULL: the sandbox */
    /* Only for the launch: the image's layers, the image's user (NULL:
     * none), and the command. */
    struct mu_strings layers;
    char *user, *program;
    struct mu_strings argv;
    struct mu_strings volumes; /* the paths of VOLUME */
    int stop_signal;           /* 0: the image names none, or no valid one */
    /* The image has only a Cmd, which is an interpreter such as a shell, and the task has
     * only arguments. Mesos gives the arguments to the interpreter, while Docker runs
     * them as the command. Only the container can tell whether the first one is a script.
     */
    bool may_skip_program;
};

/* PATH for images that set none, as in Docker. */
#define NAT_ROOTFS_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* Return true if this is a native task with an image. */
bool nat_rootfs_is_needed(const struct mu_task_info *task);
MU_NODISCARD int nat_rootfs_create(const struct nat_image *image,
                                   const struct mu_command *task,
                                   struct nat_rootfs **out,
                                   struct mu_error *err);
void nat_rootfs_free(struct nat_rootfs *r); /* accepts NULL */

/* Encode what a later agent needs. Returns false if it does not fit into a frame. */
bool nat_rootfs_encode(const struct nat_rootfs *r,
                       const struct plug_user *user,
                       struct nat_out *out);
/* Read the encoded settings from the file "image" in the state directory. Returns NULL if
 * there is no such file, or if it is damaged. Blocks. */
struct nat_rootfs *nat_rootfs_load(const char *state_dir, struct plug_user *out_user);

/* Combines the task's command with the image's Entrypoint and Cmd into the command of the
 * container. Does no I/O. */

/* The rules are those of Mesos' isolator docker/runtime. Where these rules give no
 * command that can work, Docker's rules apply. On success, the caller frees *out_program
 * and releases *out_argv, which begins with argv[0]. */
MU_NODISCARD int nat_command_make(const struct mu_command *task,
                                  const struct mu_strings *entrypoint,
                                  const struct mu_strings *cmd,
                                  char **out_program,
                                  struct mu_strings *out_argv,
                                  struct mu_error *err);

#endif
