/* Decides whether the files of a directory can wait for their release. The agent places
 * staged files when it sees a label that the release changes, so no task that needs them
 * may start without such a label. `folder` is as in folders.h. The functions are pure. */
#ifndef MU_CLI_VOLUMES_AWAITED_H
#define MU_CLI_VOLUMES_AWAITED_H

#include <stdbool.h>

#include <jansson.h>

/* Borrowed lists of definitions: those of the release, and those of the cluster. */
struct cli_folder_users {
    const json_t *apps, *jobs, *stored_apps, *stored_jobs;
};

/* Returns the changed labels as [{"app", "label", "hash"}], or NULL if the files must be
 * uploaded directly. */
json_t *cli_awaited_labels(const struct cli_folder_users *users, const json_t *folder);
/* Whether a path of the directory may be the source or the target of a mount. An agent
 * resolves and creates those before it places any files. */
bool cli_awaited_may_be_mount(const struct cli_folder_users *users,
                              const json_t *folder,
                              const char *path);

#endif
