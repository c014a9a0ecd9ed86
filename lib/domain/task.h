/* Functions on tasks that only the core needs: the table of task states, and functions
 * that copy, compare and release task descriptions and their parts. These functions do no
 * I/O. */
#ifndef MU_DOMAIN_TASK_H
#define MU_DOMAIN_TASK_H

#include <muster/task.h>

#include "base/sm.h"

/* Indexed by enum mu_task_state. */
const struct mu_sm *task_state_table(void);

/* Free what the struct owns and leave it zeroed. */
void task_command_release(struct mu_command *c);
void task_container_release(struct mu_container_info *c);
/* Make a deep copy. dst is overwritten without freeing its old content. */
void task_command_copy(struct mu_command *dst, const struct mu_command *src);
void task_container_copy(struct mu_container_info *dst,
                         const struct mu_container_info *src);

/* Return the `source` of f in the form in which an agent reports it to a master. A long
 * content is replaced by its hash, which is written to `room`. */
#define TASK_FILE_BRIEF 48
const char *task_file_brief(const struct mu_task_file *f, char room[TASK_FILE_BRIEF]);

bool task_files_equal(const struct mu_files *a, const struct mu_files *b);
bool task_command_equal(const struct mu_command *a, const struct mu_command *b);

/* The container whose network the task uses. Tasks of a group are in the network of their
 * executor, unless a task has its own network. */
const struct mu_container_info *task_network(const struct mu_task_info *t);

/* Return the IP address of the container in the status s. If s has a container id but no
 * address, and the task t uses the host's network, the result is host_ip. Returns "" if
 * no address is known. host_ip may be NULL. */
const char *task_status_address(const struct mu_task_status *s,
                                const struct mu_task_info *t,
                                const char *host_ip);

/* Return a deep copy with one reference. The caller may change the copy until it is
 * shared. */
struct mu_task_info *task_info_copy(const struct mu_task_info *src);
/* Return a shallow copy of base with one reference. Its members point to the memory of
 * base, so the copy holds a reference to base. *out_room is a buffer of room_size bytes
 * that is freed together with the copy. To change a member, the caller writes the new
 * data to this buffer and points the member there. */
struct mu_task_info *
task_info_derive(const struct mu_task_info *base, size_t room_size, char **out_room);
/* The first len bytes of the room of t are the patch that has made t (task_patch.h). */
void task_info_keep_patch(struct mu_task_info *t, size_t len);
/* Return that patch, if t was made from this base, or else NULL. t must be counted, and
 * no copy on the stack. */
const char *task_info_get_patch(const struct mu_task_info *t,
                                const struct mu_task_info *base,
                                size_t *out_len);
/* Copy the text to s->message. A text that is too long ends with "...". Bytes that are
 * not UTF-8 become '?'. The JSON writer would replace each such byte with three bytes,
 * and the message could then exceed its limit when it is decoded. */
void task_status_set_message(struct mu_task_status *s, const char *text);

/* True if both describe the same executor. Their members `wire` (the bytes that the
 * framework sent) may differ. */
bool executor_info_equal(const struct mu_executor_info *a,
                         const struct mu_executor_info *b);

/* The reason of an UPDATE that is no status of the task. The master sends it only to the
 * app scheduler of its own process, and holds the task's kill for at most heartbeat_ms
 * more. The message says what the kill waits for, and is empty when the kill has gone. */
#define MU_REASON_KILL_HELD "REASON_KILL_HELD"

#endif
