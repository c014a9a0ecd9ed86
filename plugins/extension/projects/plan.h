/* What an action does to the apps and jobs of a project. The functions are pure: they
 * read the book and the survey. A plan owns its texts and references. */
#ifndef PRJ_PLAN_H
#define PRJ_PLAN_H

#include "apps/applying/stop_timeout.h"
#include "project.h"

enum prj_action {
    PRJ_DO_STOP,
    PRJ_DO_START,
    PRJ_DO_RESTART,
    PRJ_DO_DOWN,
    PRJ_DO_DELETE,
    PRJ_DO_ROLLBACK,
    PRJ_DO_REMOVE,
    PRJ_DO_VARIABLES,
    PRJ_ACTION_COUNT
};

struct prj_order {
    enum prj_action action;
    struct mu_strings services;
    bool has_services;           /* false: the order is for the whole project */
    struct mu_strings volumes;   /* the names of those that `remove` may delete */
    struct mu_strings variables; /* to deploy; empty: all */
    /* Empty, or for each of `services` the count that a later `start` gives it. */
    MU_VEC(uint32_t) replicas;
    uint32_t release; /* to go back to; 0: the default */
    bool is_dry, forces;
    uint32_t allowed;      /* enum plug_guard; all of them with `forces` */
    bool keeps_images;     /* a restart does not resolve the tags again */
    bool keeps_dependents; /* a restart ignores `dependsOn[].restart` */
    struct plug_stop_timeout timeout;
};

enum prj_verb {
    PRJ_VERB_STOP, /* of a job: its schedule */
    PRJ_VERB_START,
    PRJ_VERB_RESTART,
    PRJ_VERB_RETIRE, /* it stops, and `start` leaves it alone */
    PRJ_VERB_RESTORE,
    PRJ_VERB_DELETE, /* of a job: by the chore */
    PRJ_VERB_STRIP,  /* it stays only as the owner of some of its volumes */
    PRJ_VERB_REPIN,  /* it only gets new values of its secrets */
};

struct prj_app_step {
    enum prj_verb verb;
    struct mu_app *before, *after; /* either may be NULL */
    int64_t pins_of_ms;            /* the version whose secrets and digests it gets */
    bool runs_again;               /* its exited instances get successors */
};

struct prj_job_step {
    enum prj_verb verb;
    struct job *before, *after; /* after NULL: nothing is stored */
};

struct prj_kept {
    const char *kind;
    char *name, *text;
};

/* A new value of a secret. It must reach no response, log or record. */
struct prj_value {
    struct mu_buf bytes;
    struct prj_spans spans;
};

struct prj_plan { /* zeroed: empty */
    MU_VEC(struct prj_app_step) apps;
    MU_VEC(struct prj_job_step) jobs;
    struct prj_secret_changes secrets; /* that its release makes current */
    MU_VEC(struct prj_value) values;   /* empty, or one for each of `secrets` */
    struct mu_pairs origins;           /* that it restores: id -> text, or "" */
    struct mu_strings ahead;           /* the apps that it leaves alone for their data */
    struct mu_pairs removed;           /* "secret", "volume" or "image" -> its name */
    struct mu_pairs bind_mounts;       /* a name in `removed` -> its path in the file */
    struct mu_pairs written_names;     /* a name in `removed` -> plug_volume_name() */
    struct mu_pairs dropped;           /* as in the book */
    MU_VEC(struct prj_kept) kept;
    struct mu_strings warnings;
    uint32_t restores;
    bool removes_group;
    bool selects_all;     /* a removal concerns each service and job */
    bool removes_project; /* with its secrets, images and releases */
};

/* For stop, start, restart and down. MU_E_NOT_FOUND: the order names an unknown service.
 */
int prj_plan_switch(const struct prj_project *j,
                    const struct prj_order *order,
                    struct prj_plan *plan,
                    struct mu_error *err);
int prj_check_named_services(const struct prj_project *j,
                             const struct mu_strings *ids,
                             struct mu_error *err);
/* Whether stop, start, restart and down leave this app, or this task of a job, alone,
 * because it belongs to a nested Compose project. */
bool prj_order_spares(const struct prj_project *j,
                      const struct prj_order *order,
                      const struct mu_app *app);
/* MU_E_CONFLICT: the plan reaches into a subgroup that its author may not mean. */
int prj_plan_check_subgroups(const struct prj_project *j,
                             const struct prj_order *order,
                             const struct prj_plan *plan,
                             struct mu_error *err);
void prj_plan_release(struct prj_plan *plan);
void prj_value_release(struct prj_value *value);
/* Overwrite the bytes, and release them. */
void prj_value_wipe(struct mu_buf *bytes);

/* These add a step. Its `after` is a copy of `model`, which may be NULL. */
struct prj_app_step *prj_plan_app(struct prj_plan *plan,
                                  enum prj_verb verb,
                                  const struct mu_app *before,
                                  const struct mu_app *model);
struct prj_job_step *prj_plan_job(struct prj_plan *plan,
                                  enum prj_verb verb,
                                  const struct job *before,
                                  const struct job *model);
/* The job starts no more runs, and goes with the chore. */
void prj_plan_doom_job(struct prj_plan *plan, const struct job *job);
/* A job that a failed release has added stays, because its logs may explain the failure.
 * But it must not start by itself. */
void prj_job_retire(struct job *job);
/* The app stops, and lets go of the jobs that the plan deletes. */
void prj_plan_retire(struct prj_plan *plan, const struct mu_app *app);
void prj_copy_disk(struct mu_app *app, const struct mu_persistent_volume *from);
/* This takes `text`, and names each thing once. */
void prj_plan_keep(struct prj_plan *plan, const char *kind, const char *name, char *text);
/* `app` is the definition of `app_id`, or NULL. */
void prj_plan_remove_volume(struct prj_plan *plan,
                            const char *app_id,
                            const struct mu_app *app,
                            const char *volume);
/* This takes `text`. */
void prj_plan_warn(struct prj_plan *plan, char *text);
const struct prj_app_step *prj_plan_step_of(const struct prj_plan *plan, const char *id);

static inline bool prj_action_deletes(enum prj_action action)
{
    return action == PRJ_DO_DELETE || action == PRJ_DO_REMOVE;
}

static inline const char *prj_app_step_id(const struct prj_app_step *s)
{
    return s->before != NULL ? s->before->id : s->after->id;
}

static inline const char *prj_job_step_id(const struct prj_job_step *s)
{
    return s->before != NULL ? s->before->id : s->after->id;
}

static inline bool prj_plan_changes(const struct prj_plan *plan)
{
    return plan->apps.count + plan->jobs.count + plan->secrets.count +
                   plan->removed.count >
               0 ||
           plan->removes_group;
}

#endif
