/* Decides the next step of a release. plugins/extension/projects/releases/README.md
 * explains the phases.
 *
 * The machine remembers only its phase. Everything else comes as facts, which the driver
 * reads from the schedulers before each step. So a new leader continues from the stored
 * phase, whichever commands of its predecessor have been committed. The functions are
 * pure. */
#ifndef REL_MACHINE_H
#define REL_MACHINE_H

#include "base/sm.h"

enum rel_phase {
    REL_CHANGING,
    REL_DEPLOYING,
    REL_PRUNING,
    REL_REVERTING,
    REL_DONE,
    REL_PHASE_COUNT
};
extern const struct mu_sm rel_phases;
#define REL_WRITING_PHASES (MU_SM_TO(REL_CHANGING) | MU_SM_TO(REL_REVERTING))

enum rel_result {
    REL_UNDECIDED,
    REL_SUCCEEDED,
    REL_FAILED, /* and nothing went back */
    REL_ROLLED_BACK,
    REL_REFUSED,  /* before any app changed */
    REL_REPLACED, /* by a later change */
    REL_RESULT_COUNT
};

struct rel_state {
    enum rel_phase phase;
    enum rel_result result;
};

/* What has become of the definition that a release gave to an app. If its apps differ,
 * the release has the fate that comes last in this list. */
enum rel_fate {
    REL_APPS_UNCHANGED, /* the scheduler has not committed the change */
    REL_APPS_SUCCEEDED,
    REL_APPS_REPLACED,
    REL_APPS_FAILED,
    REL_APPS_DEPLOYING,
    REL_APPS_BACK
};

struct rel_version {
    bool has_succeeded;
    bool is_undo;
    bool is_same; /* it has the configuration of the release */
};

struct rel_history {
    const struct rel_version *versions; /* that of the release, and all later ones */
    size_t count;                       /* at least 1 */
    bool is_deploying;
    /* The release has changed no app, and follows a deployment that was running. */
    bool is_adopted;
};
enum rel_fate rel_fate_of(const struct rel_history *h);

/* Each action but the first is one commit of one scheduler. */
enum rel_action {
    REL_WAIT,
    REL_SELECT_SECRETS,
    REL_STORE_JOBS,
    REL_CHANGE_APPS,
    REL_DELETE_JOBS,
    REL_RESTORE_JOBS,
    REL_RESTORE_SECRETS,
    REL_ACTION_COUNT
};

struct rel_facts {
    bool is_stored; /* the next leader would find the record in its present phase */
    bool cannot_be_stored;
    enum rel_fate apps;
    /* The work that the present phase still has. */
    bool has_secrets_left, has_jobs_left;
    /* Somebody else has changed one of them before the release could. */
    bool has_conflict;
    bool has_running_job; /* among those to delete */
    /* A later release that is not done has changed the same jobs or secrets. */
    bool has_successor;
    bool was_refused[REL_ACTION_COUNT];
};

/* Either moves to another phase and returns REL_WAIT, or names the action that is due.
 * After a move, store the record and step again with new facts. */
enum rel_action rel_step(struct rel_state *s, const struct rel_facts *f);
/* Is the release changing jobs and secrets? No release that shares any may begin then. */
bool rel_is_writing(const struct rel_state *s);
/* Must scheduled runs keep the jobs and secrets that the release replaces? */
bool rel_is_untested(const struct rel_state *s, bool changes_no_app);

#endif
