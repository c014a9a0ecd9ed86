/* What the extension `folders` shares with `muster apply` and with containerizers. See
 * cli/apply/README.md. Loop thread only. */
#ifndef PLUG_APPLYING_FOLDERS_H
#define PLUG_APPLYING_FOLDERS_H

#include <string.h>

#include <muster/host.h>
#include <muster/task.h>

#define PLUG_FOLDERS_INTERFACE "folders"
/* The record of the files that `apply` has sent to a volume (cli/volumes/folders.h). */
#define PLUG_SENT ".muster-sent"
/* Begins a label whose value is the hash of the project's files at one mounted path. */
#define PLUG_LABEL_FILES "MUSTER_COMPOSE_FILES_"
/* The value of that label for a directory of data that has got no files yet. Unlike the
 * hash 0 it names a version, so a rollback takes the first files back. */
#define PLUG_NO_FILES_YET "none"

/* A path without files has the hash 0, and asks nothing of its volume. */
static inline bool plug_is_files_label(const struct mu_pair *label)
{
    return strncmp(label->key, PLUG_LABEL_FILES, strlen(PLUG_LABEL_FILES)) == 0 &&
           label->value != NULL && label->value[strspn(label->value, "0")] != '\0';
}

/* `failure` says why the task must not start. NULL: it may. */
typedef void (*plug_folders_cb)(void *arg, const char *failure);

struct mu_app;
struct plug_folder_calls {
    uint32_t struct_size;
    /* Give the folders of a task that is being launched the files of its version. Returns
     * false if there is nothing to wait for. Otherwise cb runs once, later. */
    bool (*prepare)(void *instance,
                    const struct mu_task_info *task,
                    plug_folders_cb cb,
                    void *arg);
    /* On the leader: a release or its rollback has given a job other files labels. The
     * volumes that no app mounts get those files. `task` is that of struct job. */
    void (*follow_job)(void *instance, const struct mu_app *task, int64_t version_ms);
};

/* prepare() of the interface. Without the extension, there is nothing to wait for. */
static inline bool plug_folders_prepare(const struct mu_host *host,
                                        const struct mu_task_info *task,
                                        plug_folders_cb cb,
                                        void *arg)
{
    void *instance = NULL;
    const struct plug_folder_calls *calls =
        host->find_interface != NULL
            ? host->find_interface(host, PLUG_FOLDERS_INTERFACE, &instance)
            : NULL;
    return calls != NULL && calls->prepare(instance, task, cb, arg);
}

#endif
