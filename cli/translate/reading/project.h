/* Reads Compose files into one project, as `docker compose config` does: variables,
 * `extends`, `include`, the merging of files, profiles and `env_file`. */
#ifndef MU_CLI_TRANSLATE_PROJECT_H
#define MU_CLI_TRANSLATE_PROJECT_H

#include "base/vec.h"
#include "cli/translate/reading/variables.h"

struct cmp_apps;
struct cmp_preview;
struct cmp_cluster;
struct cmp_project;

/* What `muster compose` asks beyond `muster apply`. It borrows all members. */
struct cmp_wishes {
    const char *folder;   /* the project's; NULL: that of the first file */
    json_t *inputs;       /* as for cli_compose_read() */
    bool only_reads;      /* the result is that of wishes/outline.h */
    bool may_lack_file;   /* with only_reads: the result is then an empty object */
    bool keeps_variables; /* with only_reads: see struct cmp_run */
    bool skips_images;    /* no image is built, pulled or inspected */
    /* Only for a verb that deploys nothing, or else NULL. The settings are left out that
     * lack a variable or an environment file, and *has_gaps tells whether there are any.
     */
    bool *has_gaps;
    /* Gets the variables whose values the client needs, each with the name of a setting
     * that uses it. It may be NULL. */
    json_t *client_variables;
    /* The next members choose a part of the project (wishes/part.h). Named services
     * switch their profiles on. */
    const char *const *services;
    size_t service_count; /* 0: all */
    bool skips_needs;
    bool renews_anonymous;   /* of those services; see names/renewals.h */
    bool takes_released;     /* a job may get the older files of other services */
    const json_t *untouched; /* the keys are ids that stay as they are; may be NULL */
    const char *
        one_off; /* the name of a copy of the first service, which `edit` adds; or NULL */
    /* If it is not NULL, the result only creates the volumes (cmp_holders_isolate()).
     * This object gets the definitions of the services and jobs instead, by their names.
     */
    json_t *withheld;
    /* If it is not NULL, the chosen services get no instances, and the chosen cron jobs
     * are paused. This object gets their paths, each with its number of replicas. */
    json_t *unstarted;
    /* Changes the project before its translation. It may be NULL. */
    void (*edit)(void *arg, struct cmp_run *r, const struct cmp_project *project);
    void *arg;
};

/* The vectors borrow their texts. */
struct cmp_request {
    MU_VEC(const char *) paths; /* none: the usual names, here or above */
    MU_VEC(const char *) env_files, profiles;
    struct cmp_wishes wishes;
    MU_VEC(const char *) moved_ports; /* "8080=8081" */
    const char *name;                 /* NULL: as Compose chooses it */
    /* The keys are the ids of services that restart anyway (postponed.h), or NULL. */
    const json_t *restarting;
    /* Return true for the private form (networks.h). The apps have their ids. */
    bool (*choose_form)(void *arg, const struct cmp_apps *all);
    bool renames_volumes;  /* --rename-volumes */
    bool keeps_mount_data; /* --keep-mount-data */
    bool prunes;           /* --remove-orphans */
    bool is_brief;         /* see cmp_detail() */
    /* Decide whether the group is a preview. The function may be NULL. */
    void (*choose_preview)(void *arg, const char *group, struct cmp_preview *out);
    /* Fill the zeroed `out`. The function may be NULL. */
    void (*read_cluster)(void *arg, const struct cmp_apps *all, struct cmp_cluster *out);
    /* Return a new answer of cli_images_get(), or NULL after a failure. Its facts outlive
     * the translation. The function is NULL if nothing may be built. */
    json_t *(*get_image)(void *arg, const json_t *wish);
    bool builds_all; /* also the services that have an `image` */
    /* Can the hosts get the wish's image "otherwise" only from a build? It is set
     * together with get_image. */
    bool (*needs_build)(void *arg, const json_t *wish);
    /* Lend `secret_names` of struct cmp_cluster. The function may be NULL. */
    json_t *(*list_secrets)(void *arg);
    /* See stored/registry_auth.h. The function may be NULL. */
    void (*store_credentials)(void *arg, const struct cmp_apps *all);
    bool only_names; /* the reading stops when it has the project's name */
    /* Set `image_facts` of the apps that lack them. The function may be NULL. */
    void (*read_facts)(void *arg, struct cmp_apps *all);
    void *arg;
};

struct cmp_project {
    /* In the forms of keys.h, with sorted services. The `environment` of a secret or
     * config has its `value`. */
    struct cmp_node *root;
    struct cmp_node *inactive; /* a list: the names of services whose profiles are off */
    struct cmp_node *profiles; /* a map, whose keys are all profiles */
    const char *name, *folder;
    const char *override_file; /* that was found without being named; NULL: none */
};

/* Returns false if there are errors. */
bool cmp_project_read(struct cmp_run *r,
                      const struct cmp_request *request,
                      struct cmp_project *out);

#endif
