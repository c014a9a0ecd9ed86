/* Reads from the scheduler's views what the judge must know about a Compose service: the
 * services around it, its instances, and its earlier versions.
 *
 * Many Compose files have no depends_on. So a service may also need each service of its
 * project that has a port or data. Loop thread only. Nothing is kept between calls. */
#ifndef JDG_PROJECT_H
#define JDG_PROJECT_H

#include "outage.h"

struct jdg_survey {
    enum jdg_needs needs;
    char changed[MU_ID_MAX]; /* a needed service that the deployment changes; "": none */
};
/* Add the services that `app` may need to the survey. */
void jdg_project_survey(const struct mu_core *core,
                        const struct mu_app *app,
                        const char *deployment_id,
                        int64_t deployment_ms,
                        struct jdg_survey *survey);

/* Call cb with the row of each other Compose service in the project of `app`. */
void jdg_project_each_other(const struct mu_core *core,
                            const struct mu_app *app,
                            mu_row_cb cb,
                            void *arg);
/* Does `app` name other_id in its dependencies, directly or through other services? */
bool jdg_project_depends_on(const struct mu_core *core,
                            const struct mu_app *app,
                            const char *other_id);

/* A database opens its port before it has loaded its data. Only a health check tells. */
bool jdg_project_may_be_loading(const struct mu_app *app);

struct jdg_ready {
    bool has_old;
    char new_task[MU_ID_MAX]; /* "": no instance of app's configuration is ready */
};
struct jdg_ready jdg_project_find_ready(const struct mu_core *core,
                                        const struct mu_app *app);

/* Is the task of a Compose service from a release that is unfinished or has failed? Such
 * a task says nothing about the version that a rollback would restore. */
bool jdg_project_is_unproven(const struct mu_core *core,
                             const char *app_id,
                             const char *task_id);

struct jdg_predecessor {
    bool is_unfinished;
    struct mu_evidence evidence; /* of an unfinished one; zeroed: none */
};
/* The release that the app's current version has replaced. */
struct jdg_predecessor jdg_project_find_predecessor(const struct mu_core *core,
                                                    const struct mu_app *app);

#endif
