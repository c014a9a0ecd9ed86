/* The rule run_tasks for the definitions of apps, pods and jobs. Loop thread.
 *
 * A task has up to two users. The *named* user is `user`, or else --mesos_user, or else
 * root. It fetches the files and runs a native container. A Docker container may get
 * another user (containers/docker_options.h).
 *
 * Stored definitions are exempt from the check of that second user, so that they go on
 * running. The caller says whether a definition is such a one. */
#ifndef PLUG_USER_RIGHTS_H
#define PLUG_USER_RIGHTS_H

#include "rights/viewer.h"

struct plug_user_rule {
    const struct plug_viewer *v;
    char *default_user;
};

/* The source of a task. The members are borrowed. */
struct plug_program {
    const struct mu_app *own;  /* an app, a pod, or the task of a job */
    const struct mu_app *like; /* the app that the job is like; NULL: none */
    const char *job_id;        /* NULL: no job */
};

/* r borrows v. */
void plug_user_rule_init(struct plug_user_rule *r, const struct plug_viewer *v);
void plug_user_rule_release(struct plug_user_rule *r);
/* Return true if no Docker container is refused for its user. */
bool plug_user_rule_is_open(const struct plug_user_rule *r);

/* Returns 0, or 403 with the reason in `out`, which may be NULL. */
int plug_user_refusal(const struct plug_user_rule *r,
                      const struct plug_program *p,
                      bool is_stored,
                      struct mu_buf *out);
/* Return true if the person may have the program only as a stored definition. */
bool plug_user_needs_exemption(const struct plug_user_rule *r,
                               const struct plug_program *p);
/* Return true if no job that is like the app can get the user of the app's image, given
 * that the app itself does not. */
bool plug_user_binds_jobs(const struct mu_app *app);

#endif
