/* Images that were pushed to the masters: the interface "images" of
 * plugins/extension/images. See plugins/extension/images/README.md. Loop thread only. */
#ifndef PLUG_IMAGES_PUSHED_H
#define PLUG_IMAGES_PUSHED_H

#include <muster/buf.h>
#include <muster/host.h>
#include <muster/secrets.h>

#include "apps/task_files.h"
#include "containers/images/pins.h"

#define PLUG_PUSHED_INTERFACE "images"
#define PLUG_PUSHED_PORT 5052

/* `name` is that of a pushed image, or NULL if the masters have no copy. */
typedef void (*plug_copy_cb)(void *arg, const char *name);

enum plug_need { PLUG_NEED_UNKNOWN, PLUG_NEEDED, PLUG_UNNEEDED };
typedef void (*plug_need_cb)(void *arg, enum plug_need need);

struct plug_pushed_calls {
    uint32_t struct_size;
    /* On an agent: serve the image from hold() to release(). Each hold() needs one
     * release(). Both accept the name of any image, and NULL. */
    void (*hold)(void *instance, const char *image);
    void (*release)(void *instance, const char *image);
    /* Return a phrase that says why a held image could not be served, or NULL. */
    const char *(*trouble)(void *instance, const char *image);
    /* On the leader: may the app, pod or job at `path` begin to use this image? Returns
     * 0, or an HTTP status with a sentence in `out`. A dry run comes before the push, so
     * its image need not exist. */
    int (*refusal)(void *instance,
                   const char *path,
                   const char *image,
                   bool is_dry_run,
                   struct mu_buf *out);
    /* On the leader: return the name of an image that would be lost with the master at
     * this IP address and port, or NULL. The name is valid until the next call. */
    const char *(*only_copy)(void *instance, const char *address);
    /* On an agent: unpack the blobs of the task's `files`, and add their mounts to the
     * task. The call creates the directory `anchor`, whose name is the container's id.
     * The files stay until the caller removes that directory. cb runs once, later, and
     * without values. Until then, the returned request can be cancelled. */
    void *(*unpack)(void *instance,
                    struct mu_task_info *task,
                    const char *anchor,
                    mu_secrets_cb cb,
                    void *arg);
    void (*cancel)(void *request);
    /* Append what the request waits for. The result changes with each progress. */
    uint64_t (*progress)(const void *request, struct mu_buf *out);
    /* On the leader: return the name of the copy under a claim of kept.h, or NULL. The
     * name is valid until the caller returns to the loop. */
    const char *(*copy_for)(void *instance, const char *claim, const char *agent_id);
    /* On an agent: ask the leader for this host's copy under such a claim. After
     * true, cb runs once, later. The agent then serves the copy until forget_copy(). */
    bool (*find_copy)(void *instance, const char *claim, plug_copy_cb cb, void *arg);
    /* After this, cb does not run. Accepts an `arg` that has asked for nothing. */
    void (*forget_copy)(void *instance, const void *arg);
    /* On an agent: ask the leader whether a current or previous release names an image
     * by one of these tags or IDs. After true, cb runs once, later. */
    bool (*ask_need)(void *instance,
                     const struct mu_strings *names,
                     plug_need_cb cb,
                     void *arg);
};

static inline bool plug_needs_image_store(const struct mu_task_info *task)
{
    return plug_image_is_pushed(task->container.image) ||
           plug_files_have_blob(&task->files, NULL);
}

/* Return NULL if this process has --no-images. */
static inline const struct plug_pushed_calls *plug_pushed_find(const struct mu_host *host,
                                                               void **out_instance)
{
    return host->find_interface != NULL
               ? host->find_interface(host, PLUG_PUSHED_INTERFACE, out_instance)
               : NULL;
}

#endif
