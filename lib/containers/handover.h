/* Gives a task's directories to the user that the task really runs as.
 *
 * The agent fetches files before the image is there, so it does not know a user that the
 * image defines. The containerizer calls this function when it has found that user, and
 * before the task starts. The function blocks. Any thread may call it.
 *
 * - The sandbox goes to the user, with all that its earlier owner has in it.
 * - A persistent volume goes to the user if it is empty, or if it belongs to root or to
 *   the sandbox's earlier owner. Only its directory and the mounted subdirectories
 *   change. Its data never does.
 * - If a volume of a task group belongs to another user, that user keeps it. The task's
 *   user gets an entry in the directory's access control list, unless the owner has
 *   closed the directory to others.
 * - The same holds for a shared volume. Even root keeps it, unless it is empty.
 * - The copies of the task's `files` go to the user.
 * - Root needs nothing. So an image that starts as root finds the owners that it has set.
 *
 * The function follows no link and enters no mount. It never changes a host's volume. */
#ifndef PLUG_HANDOVER_H
#define PLUG_HANDOVER_H

#include <muster/error.h>
#include <muster/task.h>

#include "users.h"

#define PLUG_HANDOVER_WARNING "a task may be unable to write to one of its directories"

/* After an error, the function still does the rest, and reports the first error. The task
 * may not need the directory, so the caller only warns. */
MU_NODISCARD int plug_hand_over(const struct mu_task_info *task,
                                const char *sandbox,
                                const struct plug_user *user,
                                struct mu_error *err);

#endif
