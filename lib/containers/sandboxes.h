/* Finds the sandboxes of apps, pods and jobs on an agent's disk.
 *
 * Masters and agents forget an ended task long before its sandbox goes. Any thread may
 * call the functions, which block. */
#ifndef PLUG_SANDBOXES_H
#define PLUG_SANDBOXES_H

#include <muster/task.h>

/* `run` is the executor's sandbox. It is also that of the task, except in a pod. The
 * executor of a foreign framework may have put links into the rest of `sandbox`. */
typedef void (*plug_sandbox_cb)(void *arg,
                                const char *task_id,
                                const char *run,
                                const char *sandbox);

/* If `framework` or `app` is NULL, it selects all. */
void plug_sandboxes_each(const char *work_dir,
                         const char *framework,
                         const char *app,
                         plug_sandbox_cb cb,
                         void *arg);
/* The sorted names in dir/sub, or none if that is no directory. The caller releases them.
 */
struct mu_strings plug_names_in(const char *dir, const char *sub);

#endif
