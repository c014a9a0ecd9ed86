/* What the extension `folders` shares with the CLI and with the agent. See
 * cli/apply/README.md. Loop thread only. */
#ifndef PLUG_APPLYING_FOLDERS_H
#define PLUG_APPLYING_FOLDERS_H

#include <string.h>

#include <muster/host.h>
#include <muster/task.h>

#define PLUG_FOLDERS_INTERFACE "folders"
/* The manifest of the files that deploys have put into a volume (apps/mounts/manifest.h).
 */
#define PLUG_SENT ".muster-sent"
/* Begins a label whose value is the hash of the project's files at one mounted path. */
#define PLUG_LABEL_FILES "MUSTER_COMPOSE_FILES_"
/* The value of that label for a directory of data that has got no files yet. Unlike the
 * hash 0 it names a version, so a rollback takes the first files back. */
#define PLUG_NO_FILES_YET "none"

/* Subdirectories of a shelf (apps/applying/shelf_paths.h). An upload has a number behind
 * its name, and the two files below. The other one has what --overwrite has replaced. */
#define PLUG_SHELF_UPLOAD "upload-"
#define PLUG_SHELF_REPLACED "replaced"
#define PLUG_UPLOAD_MANIFEST "manifest"
#define PLUG_UPLOAD_PACK "pack"

#define PLUG_OLD_CLI_REFUSAL                                                             \
    "This CLI is too old to change a bind mount's volume, because it can replace a "     \
    "service's data. Download the cluster's own: curl --fail -o muster "                 \
    "\"$MUSTER_URL/muster/client?machine=$(uname -m)\" && chmod +x muster"

/* A path without files has the hash 0, and asks nothing of its volume. */
static inline bool plug_names_files(const char *hash)
{
    return hash != NULL && hash[strspn(hash, "0")] != '\0';
}

static inline bool plug_is_files_label(const struct mu_pair *label)
{
    return strncmp(label->key, PLUG_LABEL_FILES, strlen(PLUG_LABEL_FILES)) == 0 &&
           plug_names_files(label->value);
}

/* `failure` says why the task must not start. NULL: it may. */
typedef void (*plug_folders_cb)(void *arg, const char *failure);

struct plug_folder_calls {
    uint32_t struct_size;
    /* Give the volumes in `directories` the files of the task's version. Returns false if
     * there is nothing to wait for. Otherwise cb runs once, later. */
    bool (*prepare)(void *instance,
                    const struct mu_task_info *task,
                    const struct mu_strings *directories,
                    plug_folders_cb cb,
                    void *arg);
};

#endif
