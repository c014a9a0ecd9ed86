/* The order of the steps of one operation: a backup, a trial, a restore, a move, or the
 * deletion of a backup.
 *
 * The machine is pure. Its driver calls bk_machine_next() regularly and after each
 * answer, does the action, and reports its end with bk_machine_answer(). A new action
 * abandons the one that is under way, except BK_RENEW, which has no answer.
 *
 * Only BK_SWITCH and BK_RETURN change which copy is the true one. So a new leader needs
 * one fact to go on: whether the switch holds. plugins/extension/backups/README.md has
 * the reasons. */
#ifndef BACKUPS_MACHINE_OPERATION_H
#define BACKUPS_MACHINE_OPERATION_H

#include <stdbool.h>
#include <stdint.h>

enum bk_plan {
    BK_BY_FREEZE,
    BK_BY_STOP,
    BK_BY_COMMAND,
    BK_TRIAL,
    BK_RESTORE,
    BK_MOVE,
    BK_DELETION,
};

enum bk_action {
    BK_NOTHING,
    /* The machine only waits in these four, and never returns them. */
    BK_AWAIT_TURN,
    BK_AWAIT_HOSTS,
    BK_AWAIT_QUIET,
    BK_AWAIT_BORROWERS,
    BK_AWAIT_START,
    BK_BEGIN,    /* check the app, and draw the id of a new scratch directory */
    BK_STORE,    /* write the operation's record */
    BK_CALL_OFF, /* write it as cancelled, so that no leader repeats the move */
    BK_CHECK,    /* run the app's own check */
    /* Commands for the app scheduler. */
    BK_PLACE,
    BK_FETCH, /* the new host gets the app's image and downloads */
    BK_HOLD,
    BK_RENEW,
    BK_RELEASE,
    BK_RETURN, /* undo the switch of a move */
    BK_SWITCH,
    /* Steps on the instance's host. */
    BK_COPY,
    BK_COPY_FROZEN,
    BK_COPY_STOPPED,
    BK_DUMP,
    BK_COPY_DUMP,
    BK_UPLOAD,
    BK_PRUNE,
    BK_CLEAN_SOURCE,
    /* Steps on the host that gets the data. */
    BK_RECEIVE,
    BK_DOWNLOAD,
    BK_ADOPT,
    BK_COMPARE, /* fails unless the volumes are as BK_ADOPT has left them */
    BK_DELETE,
    BK_CLEAN_TARGET,
    BK_END, /* the operation is over, and `fault` says how */
};

enum bk_fault {
    BK_NO_FAULT,
    BK_STEP_FAILED, /* the driver has the reason */
    BK_CANCELLED,
    BK_HOME_CHANGED,
    BK_HOLD_BROKEN,
    BK_PAUSE_TOO_LONG,
    BK_NEVER_QUIET,
    BK_HOST_AWAY,
    BK_TOO_OFTEN,
    BK_WENT_BACK,
    BK_NOT_STARTED,   /* the switch has happened */
    BK_BORROWER_DOWN, /* likewise */
};

/* Of several borrowers, the highest value counts. */
enum bk_borrowers {
    BK_BORROWERS_RUN,
    BK_BORROWER_WAITS, /* for room, or for another app */
    BK_BORROWER_LAUNCHES,
    BK_BORROWER_FAILS,
};

/* After BK_NOT_YET, the machine returns the same action again. */
enum bk_answer { BK_SUCCEEDED, BK_FAILED, BK_UNSURE, BK_NOT_YET };

enum {
    BK_HOLD_MS = 30 * 1000, /* a hold that is not renewed ends after this time */
    BK_HOSTS_MS = 60 * 1000,
    BK_PATIENCE_MS = 15 * 60 * 1000, /* for the end of a task, and for its start */
    BK_ATTEMPTS_MAX = 4,
    /* A move goes back after this many failed launches, or after one and this time. */
    BK_LAUNCHES_MAX = 3,
    BK_RELAUNCH_MS = 10 * 1000,
};

/* What the leader knows at this moment. */
struct bk_view {
    uint64_t now_ms;
    uint64_t quiet; /* of the instance's home, see struct mu_home_row */
    bool has_turn, is_cancelled;
    bool is_host_away;    /* an agent that the operation needs is not connected */
    bool is_home_changed; /* it is gone, or has other volumes than at BK_BEGIN */
    bool is_switched, is_started;
    /* The next three describe the time between the switch and the start. */
    uint32_t failed_launches;
    bool is_launching, can_return;
    enum bk_borrowers borrowers; /* once is_started */
    bool is_proven; /* the last trial has succeeded, and the backup has not shrunk */
};

struct bk_machine {
    enum bk_plan plan;     /* BK_BEGIN may choose another method of backup */
    uint64_t max_pause_ms; /* BK_BEGIN sets it for BK_BY_STOP */
    /* BK_DOWNLOAD of a restore sets it: the instance has data that the backup lacks. */
    bool carries;
    uint32_t attempts; /* is stored */
    bool is_fresh;     /* a person has just asked, and wants to hear of a missing host */
    const enum bk_action *at;
    enum bk_fault fault;
    bool is_busy, is_ending, is_returning, holds;
    uint64_t quiet; /* what the switch must present */
    uint64_t since_ms, held_ms, renewed_ms, pause_ms;
};

/* For a new operation, and for a stored one. */
void bk_machine_init(struct bk_machine *m, enum bk_plan plan, uint32_t attempts);
enum bk_action bk_machine_next(struct bk_machine *m, const struct bk_view *v);
void bk_machine_answer(struct bk_machine *m, enum bk_answer answer);

/* ---- after a restore or a move ---- */

/* Of several apps, the highest value counts. */
enum bk_readiness { BK_READY, BK_GETS_READY, BK_UNREADY };
/* An app may still show the failure for which a person has restored its data. */
enum { BK_SETTLE_MS = 15 * 1000 };
/* An app's status allows a minute for a port to open. */
enum { BK_PORT_MS = 60 * 1000 + BK_SETTLE_MS };

struct bk_app_facts {
    uint32_t wanted, running, healthy, unhealthy;
    bool has_check;
    bool has_failed;      /* a task, since the operation has ended */
    uint64_t waited_ms;   /* since the last operation of the app's group */
    bool has_closed_port; /* a task has not opened a port that it should */
};
/* A waiting client judges by the app's status, and reports a failure itself. This rule is
 * for operations without such a client, so it fails only what that client would fail. */
enum bk_readiness bk_judge_readiness(const struct bk_app_facts *f);

#endif
