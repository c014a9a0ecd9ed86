/* Creates sandboxes. A sandbox is the directory of a task, with the files stdout and
 * stderr and the files that the task's URIs name. A worker thread creates the directory.
 * The extension `fetcher` fetches the files, as the task's user. Use this module only on
 * the event loop's thread. */
#ifndef MU_AGENT_DRIVER_SANDBOX_H
#define MU_AGENT_DRIVER_SANDBOX_H

#include <muster/host.h>
#include <muster/task.h>

#include "containers/users.h"

typedef void (*sandbox_cb)(void *arg, int status, const char *text);

struct sandbox_wish { /* copied */
    const char *dir;
    const char *user; /* owner of the sandbox; NULL: the user of this process */
    bool has_image;   /* the containerizer may find `user` there */
    /* The task reaches its sandbox and volumes by the host's paths, and its containerizer
     * does not know containers/private_dirs.h. */
    bool needs_admission;
    const struct mu_uris *uris;
    /* A directory into which these URIs were fetched ahead. The job renames it to `dir`.
     * If that fails, the job removes it and fetches the files. NULL: none. */
    const char *fetched;
    /* These two fields locate the task's persistent volumes. Their directories must
     * exist, and `user` becomes their owner too. */
    const char *work_dir;
    const struct mu_resources *resources;
    /* The same for the executor of a task group, whose volumes its tasks can mount. NULL:
     * none. */
    const struct mu_resources *shared;
    /* Volumes of another task, which must exist and keep their owner. NULL: none. */
    const struct mu_resources *borrowed;
};

/* A preparation that has not finished. Do not use the pointer after its callback. */
struct sandbox_job;

/* Create dir with its parents, create stdout and stderr in it, and then fetch the URIs
 * into it. If a URI fails, the text for cb names it. */
struct sandbox_job *sandbox_prepare(const struct mu_host *host,
                                    const struct sandbox_wish *wish,
                                    sandbox_cb cb,
                                    void *arg);
/* Append what the job is doing, such as "fetching 'http://a/b.tar': 12 MB of 80 MB". The
 * returned number changes whenever the job has made progress. */
uint64_t sandbox_progress(const struct sandbox_job *p, struct mu_buf *text);
/* End the job. This kills running downloads and unpacking programs, so cb is called
 * soon. */
void sandbox_cancel(struct sandbox_job *p);

/* Look up a user and its groups. must_switch stays false if name is NULL or the agent's
 * own user, or if the agent is not root: only root may switch. A name that only the image
 * can know gets PLUG_UNKNOWN_ID. Blocks. Any thread. */
MU_NODISCARD int sandbox_find_user(const char *name,
                                   bool has_image,
                                   struct plug_user *out,
                                   struct mu_error *err);

#endif
