/* A release is the change of an app with the member `release`, if that change brings
 * instances of a configuration that has not proved itself. The command that makes the
 * change decides this once (is_release of struct scheduler_change).
 *
 * The registry stores what a failover must not undo: the promotion, the pause, and the
 * rollback. The clocks of the watch and the deadline begin again with each leader.
 *
 * The functions here change nothing. */
#ifndef MU_APPS_MACHINE_RELEASES_RELEASE_H
#define MU_APPS_MACHINE_RELEASES_RELEASE_H

#include "machine/scheduler.h"

struct deployment;
struct sched_app;

/* What judge.c remembers of one app. Times are monotonic. Zeroed: it has not begun. */
struct release_watch {
    uint32_t phase; /* enum mu_release_phase */
    bool has_begun;
    bool has_passed; /* the watch at the end of the roll is over */
    bool wants_promotion;
    bool was_blind;       /* the scheduler could not see whether there is progress */
    uint64_t progress_ms; /* the deadline counts from here */
    uint64_t up_ms;       /* while the phase is MU_PHASE_WATCHING: since when */
    uint64_t hold_ms;     /* when hold.c first wanted canaries */
    uint64_t doubt_ms;    /* MU_CMD_RELEASE_JUDGE wants the watch to last until then */
    uint64_t least_ms;    /* the watch lasts at least so long: crashes_watch_ms() */
    uint32_t running, most_up, fewest_old; /* instances */
};

/* What runs.c remembers of the job that one app waits for. */
enum job_success { SUCCESS_NONE, SUCCESS_OWN, SUCCESS_SHARED };
struct job_state {
    uint32_t success; /* enum job_success: the deployment's record does not have it yet */
    uint64_t ask_ms;  /* the run is not requested again before this time */
    bool has_logged_rival;
    bool has_run; /* the run exists, so it waits for no other app */
};

/* What shared_files.c has decided for one app. */
enum files_role {
    FILES_FREE,      /* its launches change no files of a running instance */
    FILES_UNDECIDED, /* the job scheduler is loading, so it neither starts nor stops */
    FILES_WAIT,      /* its old instances serve until the jobs are done */
    FILES_STOP       /* they stop, because a launch before that changes their files */
};
struct files_state {
    uint32_t role; /* enum files_role */
    /* A job cannot start without the app's new instances. So these wait only for the
     * app's own jobs, and for the apps that stop. */
    bool is_needed;
    size_t stop_step; /* with FILES_STOP: the step of that launch */
};

enum release_halt {
    HALT_NONE,
    /* A release has failed, and the registry does not know yet. */
    HALT_FAILING,
    HALT_PAUSED
};
/* What concerns a whole deployment. */
struct release_state {
    uint32_t halt;  /* enum release_halt */
    size_t culprit; /* while halted: the index of the change that has failed */
    struct scheduler_release_failure *failure; /* owned; only with HALT_FAILING */
    bool must_pause;                           /* a rollback is impossible */
    bool has_named_kept;   /* the reason names the apps that are kept for their data */
    uint64_t failed_ms;    /* monotonic; only with HALT_FAILING */
    uint64_t ask_again_ms; /* the registry is not asked again before this time */
    struct mu_uuid undoes; /* of the rollback of a release; empty for other deployments */
};

/* The change that the app's running deployment makes to it, if that is a release. */
struct scheduler_change *release_of(const struct sched_app *a);
/* The version that serves users until the change is done, and that an undo restores.
 * NULL: the app is new. */
const struct mu_app *release_old_version(const struct scheduler_change *c);
/* How many canaries the change wants at this moment. 0: it has none, or they are
 * promoted. */
uint32_t release_canaries(const struct scheduler_change *c);
bool release_names_job(const struct mu_strings *jobs, const char *id);
/* The first job of `release.before` that the change still needs, or NULL (before.h). */
const char *release_next_job(const struct scheduler_change *c);
/* The same for the app's running deployment. */
const char *release_awaited_job(const struct sched_app *a);
/* Do the new instances wait for a job, or for another app (deployments/order.h)? */
bool release_is_early(const struct sched_app *a);
bool release_is_culprit(const struct sched_app *a);
/* Must the old version keep its capacity, although the app's step has begun? */
bool release_holds(const struct sched_app *a);
/* Has the release nothing to wait for at present? Its watch can outlast its step. */
bool release_has_passed(const struct sched_app *a);
/* May the deployment go on to its next step while the app is watched? */
bool release_watch_may_overlap(const struct sched_app *a);
/* In the last step: the id of an app of an earlier step that has not passed, or NULL. */
const char *release_find_watched(const struct deployment *d);
enum mu_release_phase release_phase(const struct deployment *d);
/* When the watch that has begun at w->up_ms ends. */
uint64_t release_watch_end_ms(const struct mu_app *def, const struct release_watch *w);

#endif
