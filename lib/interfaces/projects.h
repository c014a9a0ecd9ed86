/* The interfaces between the extension `projects` and the plugins that change, guard or
 * keep the parts of a project. See plugins/extension/projects/README.md. They are no part
 * of the stable ABI. All arguments are borrowed. Loop thread only. */
#ifndef PLUG_APPLYING_PROJECTS_H
#define PLUG_APPLYING_PROJECTS_H

#include <muster/kind/api.h>

struct job;
struct plug_viewer;

/* A request of POST /muster/apply has succeeded, perhaps without a change. */
struct plug_applied {
    const char *principal;
    const struct mu_app *const *apps; /* as given, with their wishes for secrets */
    size_t app_count;
    struct mu_strings groups, unlisted;
    const struct mu_command_result *result; /* NULL: nothing has changed */
};

typedef void (*plug_definition_cb)(void *arg, const char *path, const struct mu_app *app);
typedef void (*plug_variable_use_cb)(void *arg, const char *id, const char *variable);

struct plug_image_question {
    const struct plug_viewer *v; /* the sender */
    bool forces;
    struct mu_buf *why; /* gets the reason for a refusal, or else perhaps a warning */
};

#define PLUG_PROJECTS_INTERFACE "projects"
struct plug_project_calls {
    uint32_t struct_size;
    void (*applied)(void *instance, const struct plug_applied *applied);
    /* A job was stored or deleted. is_applied: by POST /muster/jobs. */
    void (*job_changed)(void *instance,
                        const char *id,
                        const char *principal,
                        bool is_applied);
    /* Call cb for each definition that only the release of a project can bring back. */
    void (*each_copy)(void *instance, plug_definition_cb cb, void *arg);
    /* See plug_projects_complete_owners(). */
    int (*complete_owners)(void *instance, struct mu_app **app);
    /* Is the leader about to change the apps for this release of this principal? */
    bool (*is_changing_apps)(void *instance, const char *release, const char *principal);
    /* Call cb for each variable that a deployed app or job of the group refers to. */
    void (*each_variable_use)(void *instance,
                              const char *group,
                              plug_variable_use_cb cb,
                              void *arg);
    /* Give a Compose service or job the digest that its project's image table has for it.
     * `stored` may be NULL. Errors: MU_E_INVALID with a reason, and MU_E_UNAVAILABLE
     * while the leader loads its records. */
    int (*choose_app_image)(void *instance,
                            const struct plug_image_question *q,
                            struct mu_app *given,
                            const struct mu_app *stored);
    int (*choose_job_image)(void *instance,
                            const struct plug_image_question *q,
                            struct job *given,
                            const struct job *stored);
    /* MU_E_INVALID: the container of `compose run` must not get the digest in its name.
     */
    int (*check_one_off_image)(void *instance, const struct job *job, struct mu_buf *why);
    /* Call cb for each job with the last definition that had another image. */
    void (*each_former_job_image)(void *instance, plug_definition_cb cb, void *arg);
};

/* Return NULL if this process has --no-projects. */
static inline const struct plug_project_calls *
plug_projects_find(const struct mu_host *host, void **out_instance)
{
    return host->find_interface != NULL
               ? host->find_interface(host, PLUG_PROJECTS_INTERFACE, out_instance)
               : NULL;
}

/* *app is a reference to an app's present definition. If a master before 0.5.0 has stored
 * it, replace it with a copy that lists its manual settings (manual.h). Returns 0, or
 * MU_E_UNAVAILABLE while the leader loads its records. */
static inline int plug_projects_complete_owners(const struct mu_host *host,
                                                struct mu_app **app)
{
    void *instance;
    const struct plug_project_calls *projects = plug_projects_find(host, &instance);
    return projects != NULL ? projects->complete_owners(instance, app) : 0;
}

/* The checks of the two APIs. Both return 0, or an HTTP status with a sentence in `out`.
 */
#define PLUG_APP_RIGHTS_INTERFACE "app_rights"
struct plug_app_rights_calls {
    uint32_t struct_size;
    int (*refusal)(const struct plug_viewer *v,
                   const struct mu_command_request *cmd,
                   struct mu_buf *out);
};
#define PLUG_JOB_RIGHTS_INTERFACE "job_rights"
struct plug_job_rights_calls {
    uint32_t struct_size;
    /* `stored` may be NULL. */
    int (*refusal)(const struct plug_viewer *v,
                   const struct job *job,
                   const struct job *stored,
                   struct mu_buf *out);
    /* Write a change into the audit log and the history. run_id may be NULL. */
    void (*audit)(const struct mu_host *host,
                  const char *principal,
                  const char *peer,
                  const char *action,
                  const struct job *job,
                  const char *run_id);
};

#define PLUG_GROUP_IMAGES_INTERFACE "group_images"
struct plug_group_images_calls {
    uint32_t struct_size;
    /* Add name -> app's id for each image that was pushed for the group. With
     * only_own, leave out those that others use, or that wait for their release. */
    void (*list)(void *instance, const char *group, bool only_own, struct mu_pairs *out);
    /* Begin to remove those of the images that have no user. */
    void (*remove)(void *instance, const struct mu_strings *names);
};

#endif
