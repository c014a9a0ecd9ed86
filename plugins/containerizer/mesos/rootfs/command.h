/* Combines the task's command with the image's Entrypoint and Cmd into the command of the
 * container. Does no I/O. */
#ifndef NAT_ROOTFS_COMMAND_H
#define NAT_ROOTFS_COMMAND_H

#include <muster/error.h>
#include <muster/task.h>

/* The rules are those of Mesos' isolator docker/runtime. On success, the caller frees
 * *out_program and releases *out_argv, which begins with argv[0]. */
MU_NODISCARD int nat_command_make(const struct mu_command *task,
                                  const struct mu_strings *entrypoint,
                                  const struct mu_strings *cmd,
                                  char **out_program,
                                  struct mu_strings *out_argv,
                                  struct mu_error *err);

#endif
