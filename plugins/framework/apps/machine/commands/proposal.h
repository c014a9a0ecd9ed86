/* A proposal is a user's command together with all changes that the command will make.
 * propose.c fills the proposal, the registry stores the changes, and then apply.c applies
 * them. */
#ifndef MU_APPS_MACHINE_COMMANDS_PROPOSAL_H
#define MU_APPS_MACHINE_COMMANDS_PROPOSAL_H

#include "base/map.h"
#include "base/omap.h"
#include "machine/apps/apps.h"
#include "machine/apps/claims.h"
#include "machine/deployments/deployments.h"
#include "machine/store/records.h"

struct queued_command {  /* a copy of the request */
    struct mu_list link; /* in commands.waiting */
    uint64_t token;
    uint32_t type;
    struct {
        const struct mu_app **v;
        size_t count, cap;
    } apps;
    struct mu_strings ids, groups, gone_groups, enforcing_groups, lenient_groups;
    size_t ids_done; /* by the stored parts of a large kill; these ids are NULL */
    struct mu_pairs expected, kill_graces;
    struct mu_strings again;
    struct mu_map declared; /* a set of ids */
    uint32_t accepted_hazards;
    bool keeps_guards, is_rollback, keeps_images, keeps_dependents;
    struct mu_uuid deployment_id; /* empty: the scheduler chooses one */
    bool force, scale, create_only, dry_run, wipe;
    uint64_t hold_ms, quiet;
    bool is_automatic; /* a decision about a release: release_commands.h */
    char *client_ip, *uri, *principal;
    struct scheduler_evidence evidence;
};

/* Why a command is refused. status is 0 if the command is accepted. */
struct outcome {
    int status;
    uint32_t limit;  /* enum mu_limit */
    uint32_t hazard; /* enum mu_hazard_kind, if a guard refuses */
    struct mu_error err;
    const char *long_text;       /* for the reply, instead of err.text; may be NULL */
    const char *path;            /* the invalid member of the request */
    const char *app_id;          /* of the app that has this member; NULL: not known */
    struct mu_strings conflicts; /* ids of the deployments that lock the apps */
    bool refuses_tree;           /* emit MU_EV_GROUP_CHANGE_FAILED */
    struct other_app other;
};

struct mark_change {
    uint32_t kind; /* enum mark_kind */
    bool remove, enforces_role;
    int64_t version_ms;
    struct group_amounts quota;
    char *name;
};

struct noted_version {
    const struct mu_app *app; /* an owned reference */
    struct scheduler_version_note note;
};

/* Everything that a command changes. No change is applied before the registry has stored
 * the whole proposal. */
struct proposal {
    struct queued_command *command;
    bool changes_tree;             /* the command may change apps or groups */
    struct deployment *deployment; /* the new one, with its changes; NULL: none */
    struct mu_map given;           /* the ids of apps that have a change; no values */
    struct mu_map restoring; /* the ids of apps that the command gives `restores_ms` */
    /* The groups that the command names for enforceRole: id -> one of the two lists. */
    struct mu_map enforce_lists;
    struct mu_map new_roles; /* the roles that the framework lacks so far; no values */
    struct mu_omap victims;  /* deployment->victims as a set, for lookups */
    size_t change_cap;       /* capacity of deployment->changes */
    /* The running deployment that already does what the command asks for; empty: none. */
    struct mu_uuid under_way;
    int64_t under_way_version_ms;
    struct {
        struct mu_uuid *v;
        size_t count, cap;
    } cancelled;                 /* running deployments that the change cancels */
    struct app_versions results; /* the new definitions, in the order of the request */
    struct app_versions pruned;  /* old versions to remove */
    struct app_versions older;   /* old versions to add */
    struct {
        struct noted_version *v;
        size_t count, cap;
    } noted; /* all versions whose records are written */
    struct {
        struct mu_task_id *v;
        size_t count, cap;
    } kills;                          /* tasks to kill without a deployment */
    size_t ids_left;                  /* for later parts of a large kill */
    struct mu_strings given_up;       /* keys of the homes whose volumes are removed */
    bool wipes;                       /* the data of these homes is not kept */
    char *doomed_home, *doomed_path;  /* a dropped volume that goes; NULL: none */
    struct scheduler_record restored; /* the new home of a restore; zeroed: none */
    struct record_list secrets;       /* values that are stored or removed */
    struct {
        struct mark_change *v;
        size_t count, cap;
    } marks;
    struct {
        size_t *v;
        size_t count, cap;
    } promoted;                    /* indexes of the changes of a running deployment */
    const struct mu_app *resolved; /* owned; see digest_command.h; NULL: none */
    struct mu_pairs jobs_done;     /* app -> a job that has succeeded for it */
    struct hazards hazards;
    char *refusal; /* the text for one of `hazards`; NULL: none */
};

void queued_command_free(struct queued_command *c);
void proposal_free(struct proposal *p); /* accepts NULL */

/* Add a change to the new deployment. `from` is NULL for a new app, and `to` is NULL for
 * a deleted app. */
void proposal_add_change(struct proposal *p,
                         const char *id,
                         const struct mu_app *from,
                         const struct mu_app *to);
/* Return true if the new deployment changes this app. */
bool proposal_has_app(const struct proposal *p, const char *id);
/* Deploy `app` without a new version, to replace the tasks that run another
 * configuration. Such tasks are left over from a deployment that was stopped. */
void proposal_deploy_again(struct proposal *p, const struct mu_app *app);
/* Call this when the app already has the definition that the command asks for. If a
 * deployment is still rolling out that definition, the client gets the id of that
 * deployment. A new deployment would have no steps and would report success too early. */
void proposal_note_under_way(struct scheduler *s, struct proposal *p, const char *app_id);
/* Does a running deployment already do everything that the command asks for? */
bool proposal_is_under_way(const struct proposal *p);

#endif
