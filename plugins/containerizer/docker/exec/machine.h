/* The life of one program that runs beside a task in its container, as a pure state
 * machine: events in, effects out.
 *
 * The engine creates an exec (its record of the program), starts it on a connection that
 * carries the streams, and reports its status only when asked. So the machine polls the
 * status. It also has to kill the program, because the engine never does. Each request
 * for the status is a "lookup", shortened to `look` in identifiers. Lookups are rare
 * while the connection is open, and frequent after the connection has ended or when the
 * program must end. A program that must end is killed again after every lookup that still
 * finds it. If the user of the program's terminal has left, the program first gets SIGHUP
 * and some time to save its work.
 *
 * The "owner" is the code that asked for the program and gets its output and result. Each
 * event carries the time. The caller carries out the effects before the next step. */
#ifndef DKR_EXEC_MACHINE_H
#define DKR_EXEC_MACHINE_H

#include <muster/kind/containerizer.h>

#include "container/states.h"
#include "engine/outcome.h"

enum dkr_run_state {
    /* The engine is creating the exec. Nothing runs yet. */
    DKR_RUN_CREATE,
    /* The start call was sent, so the program may run. */
    DKR_RUN_UP,
    /* The program is killed, and the machine waits for its end. */
    DKR_RUN_ENDING,
    /* The owner has got its answer, but the program may still run. Keep killing it. */
    DKR_RUN_LEFT,
    DKR_RUN_OVER,
    DKR_RUN_STATE_COUNT,
};

enum dkr_run_event_type {
    DKR_RUN_EV_CREATED, /* the answer to the create call */
    /* The engine accepted the start, and the streams begin. */
    DKR_RUN_EV_OPENED,
    /* The start failed, so nothing runs. Sets outcome and text. */
    DKR_RUN_EV_REFUSED,
    /* The first output may be an error of the engine. See dkr_run_step(). */
    DKR_RUN_EV_HELD,
    DKR_RUN_EV_CLOSED, /* the connection has ended */
    DKR_RUN_EV_LOOKED, /* result of `look`; sets outcome and seen */
    /* The result of the effect `kill`. Sets signalled and text. */
    DKR_RUN_EV_KILLED,
    DKR_RUN_EV_KILL, /* the owner wants the program to end */
    DKR_RUN_EV_STOP, /* the agent stops */
    DKR_RUN_EV_TIMER,
};

/* The engine's status of an exec. */
struct dkr_run_seen {
    bool is_running;
    int64_t pid;   /* on the engine's host; 0: none */
    bool has_code; /* the program has ended, or failed to start */
    int64_t code;
};

struct dkr_run_event {
    enum dkr_run_event_type type;
    uint64_t now_ms;
    enum dkr_outcome outcome; /* CREATED, REFUSED, LOOKED */
    int http_status;          /* with DKR_REFUSED */
    /* The error. In DKR_RUN_EV_KILLED, the text says why a signal failed, and "" means
     * that no signal failed. */
    const char *text;
    struct dkr_run_seen seen; /* LOOKED with DKR_OK */
    unsigned signalled;       /* KILLED: how many processes got the signal */
};

struct dkr_run_effects {
    /* Start the exec, on a connection of its own. */
    bool attach;
    bool look; /* ask the engine for the status */
    /* Send SIGKILL to process `pid`, if it is known, and to all processes that it
     * started. If is_hang_up is set, send SIGHUP instead. */
    bool kill, is_hang_up;
    /* The held output is the program's own. Pass it on. */
    bool release;
    /* Give `exit` to the owner. This happens exactly once. */
    bool tell;
    /* This is the last effect. Nothing runs any more, so cancel all that is under way. */
    bool over;
    /* The time at which the next DKR_RUN_EV_TIMER is due. 0: never. */
    uint64_t wake_ms;
};

/* Only the machine writes this struct. Other code may read it. */
struct dkr_run {
    enum dkr_run_state state;
    bool has_terminal;
    uint64_t timeout_ms;                               /* 0: none */
    uint64_t timeout_at_ms, look_at_ms, give_up_at_ms; /* 0: never */

    bool is_open;   /* the connection is open */
    bool was_taken; /* the engine has accepted the start */
    bool is_held;
    /* The owner has paused the output. This is never set while the program must end. */
    bool is_paused;
    bool look_pending, kill_pending;
    uint64_t looked_at_ms; /* when the last lookup began */
    bool was_unanswered;   /* the last finished lookup got no answer */
    /* The number of lookups since the state or the connection changed. */
    unsigned looks;
    int64_t pid; /* 0: not known */

    /* The program has ended, but its output may still be open. */
    bool has_code;
    int64_t code;
    /* The engine does not know the exec any more. */
    bool is_forgotten;

    bool must_end; /* for one of these reasons: */
    bool is_timed_out, is_unwanted, is_stopping, is_lost;
    bool was_signalled, is_unkillable;
    /* Before this time, the program gets SIGHUP and not SIGKILL. */
    uint64_t kill_at_ms;
    bool is_hang_up_pending; /* kill_pending is for a SIGHUP */
    /* Says why the program cannot be killed or looked up. "": there is no problem. */
    char trouble[256];

    struct mu_exec_exit exit; /* valid once the effect `tell` is emitted */
    char exit_text[640];
};

extern const struct dkr_state_info dkr_run_states[DKR_RUN_STATE_COUNT];

/* Initialize the machine. The caller has already made the create call. *out is
 * overwritten. */
void dkr_run_begin(struct dkr_run *r,
                   uint64_t timeout_ms,
                   bool has_terminal,
                   uint64_t now_ms,
                   struct dkr_run_effects *out);
/* Handle one event. `held` is the output that is held back, as text.
 *
 * An engine that cannot start the program writes the error to the program's stdout, in
 * one frame. So the caller holds such a first frame back and reports it as HELD. The next
 * lookup shows whether the engine or the program wrote it. */
void dkr_run_step(struct dkr_run *r,
                  const struct dkr_run_event *ev,
                  const char *held,
                  struct dkr_run_effects *out);
/* The owner pauses or resumes the output. This function returns no effects, so the caller
 * must send a TIMER event soon. */
void dkr_run_pause(struct dkr_run *r, bool is_paused, uint64_t now_ms);
/* Check the machine's invariants. For tests. */
MU_NODISCARD int dkr_run_check(const struct dkr_run *r, struct mu_error *err);

#endif
