/* The state directory of one container, <work_dir>/containers/<container id>/:
 *
 *   control  A unix socket. The living supervisor holds it open, so a refused connection
 *            proves that there is no supervisor. A pid is never taken as proof.
 *   record   The container's cgroups and flags, and the supervisor's pid. The supervisor
 *            writes it before it creates anything, and again before it forks the command.
 *   status   How the container ended. The supervisor writes it at the end.
 *
 * A container with an image also has the file `image` (../rootfs/rootfs.h), and the
 * directories `root`, `upper` and `work` (root.h). Another container may have the file
 * `resolv.conf` (resolv_conf.h).
 *
 * The plugin creates the directory and the socket before it starts the supervisor. Both
 * the plugin and the helper use this module. */
#ifndef NAT_HELPER_STATE_DIR_H
#define NAT_HELPER_STATE_DIR_H

#include "spec.h"

#define NAT_BOOT_ID_SIZE 40

struct nat_status {
    /* The command ran, and its exit status is known. */
    bool has_status;
    int wait_status;
    /* oom: the container ran out of memory. asked: the agent has sent a signal or a
     * destroy request. leftover: cgroups or processes may be left. started: the command
     * may have run. */
    bool oom, asked, leftover, started;
    bool is_host_oom; /* instead of `oom`: it had not reached its own limit */
    bool is_overdue;  /* the supervisor has killed it for its time limit */
    uint64_t mem_limit_bytes, mem_max_bytes;
};

void nat_status_encode(struct nat_out *out,
                       enum nat_frame_type type,
                       const struct nat_status *s);
/* Returns false if the frame is damaged. */
bool nat_status_decode(const struct nat_frame *frame, struct nat_status *out);

/* Create the directory, whose parent must exist, and a listening control socket. Returns
 * the socket. On failure, returns a negative errno and leaves nothing behind. -EEXIST:
 * the directory exists. */
int nat_state_listen(const char *dir);
/* Connect to the living supervisor. Returns -ECONNREFUSED or -ENOENT if no supervisor is
 * alive. */
int nat_state_connect(const char *dir);
/* Remove the directory and its files. A missing directory is no error. */
int nat_state_remove(const char *dir);

/* Write the file "image". */
int nat_state_write_image(const char *dir, const struct nat_out *o);
int nat_state_write_record(
    int dir_fd, const char *name, const struct nat_spec *spec, pid_t pid, uint64_t start);
int nat_state_write_status(int dir_fd, const struct nat_status *s);
/* Read the file "record" or "status" into *buf, which the caller frees, and parse the
 * frame in it. -ENOENT: there is no such file. -EBADMSG: it is damaged. */
int nat_state_read(int dir_fd, const char *name, char **buf, struct nat_frame *out);
void nat_boot_id(char out[static NAT_BOOT_ID_SIZE]);
/* Return true if the record was written after the host's last boot. */
bool nat_is_same_boot(const struct nat_spec *record);

#endif
