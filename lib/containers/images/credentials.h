/* Finds the credentials for the pull of an image. It uses the first of these files that
 * has an entry for the image's registry: the secret of the task's pullConfig,
 * `.docker/config.json` in the task's sandbox, `.dockercfg` there, `--docker_config`.
 *
 * A worker thread reads the files for every pull, because the tokens of some registries
 * are valid for a few hours only. All functions are for the loop thread.
 */
#ifndef PLUG_IMAGES_CREDENTIALS_H
#define PLUG_IMAGES_CREDENTIALS_H

#include <muster/task.h>

#include "codec_credentials.h"
#include "kit/jobs.h"

struct plug_credentials {
    struct plug_login login; /* empty: none */
    /* A message for users, without secrets. It says which file the credentials are from,
     * or why the existing files cannot be used. It is "" if there are no files. */
    char *origin;
};

typedef void (*plug_credentials_cb)(void *arg, const struct plug_credentials *found);

struct plug_credentials_search;

/* Check that the value of --docker_config is a path or the content of a Docker
 * configuration file. Does not read the file. */
MU_NODISCARD int plug_credentials_check_flag(const char *value, struct mu_error *err);

/* All strings are copied. */
struct plug_credentials_ask {
    const char *sandbox; /* of the task; NULL: none */
    const char *image;
    const char *flag;        /* the value of --docker_config; NULL: not given */
    const char *pull_config; /* from plug_pull_config(); NULL: none */
    /* For a pull without a task: the text of its project's credentials. NULL: none. */
    const char *project_config;
};

/* The path of the file that the task's pullConfig names, or NULL. */
const char *plug_pull_config(const struct mu_task_info *task);

/* cb runs exactly once, never inside this call. It may use `found` until it returns. */
struct plug_credentials_search *
plug_credentials_find(struct plug_jobs *jobs,
                      const struct plug_credentials_ask *ask,
                      plug_credentials_cb cb,
                      void *arg);
/* After this, cb does not run. Accepts NULL. */
void plug_credentials_cancel(struct plug_credentials_search *search);

#endif
