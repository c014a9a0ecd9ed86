/* The life of one Docker container as a pure state machine: events in, effects out.
 *
 * The machine decides what to ask the engine next, what to do when the engine refuses, is
 * unavailable or gives no answer, and when to notify the agent. It uses no clock, no
 * sockets and no JSON. driver.c turns callbacks into events, and effects into calls.
 *
 * The machine makes one engine call at a time: the effects under "calls" below.
 * DKR_EV_ANSWER answers the call. Three things run beside the call: the long poll for the
 * container's end (DKR_FX_WAIT, DKR_EV_WAITED), the log stream (DKR_FX_LOGS_*,
 * DKR_EV_LOGS_DONE) and one timer. After DKR_FX_CANCEL the driver must not report the
 * answer.
 *
 * Effects point into the machine, so the driver carries them out before the next step.
 * The owes_* members say which callbacks the agent still waits for: the answers to
 * launch, recover and destroy, and the end of the container. The machine emits each of
 * these callbacks exactly once. */
#ifndef DKR_CONTAINER_MACHINE_H
#define DKR_CONTAINER_MACHINE_H

#include <muster/kind/containerizer.h>

#include "engine/outcome.h"
#include "states.h"

enum dkr_event_type {
    DKR_EV_LAUNCH,
    DKR_EV_RECOVER, /* with was_launched */
    DKR_EV_DESTROY, /* may arrive several times */
    /* The agent asked for a signal, so it expects the end of the container. */
    DKR_EV_KILL_SENT,
    /* The engine's list of containers shows that this container does not run. The list
     * may be outdated, so the machine inspects the container. */
    DKR_EV_HINT,
    DKR_EV_ANSWER, /* the answer to the call */
    /* The long poll ended. With DKR_OK, `code` is the exit status. */
    DKR_EV_WAITED,
    DKR_EV_LOGS_DONE, /* after DKR_FX_LOGS_DRAIN */
    DKR_EV_TIMER,
};

/* The engine's answer to an inspect of the container. */
struct dkr_found {
    const char *id;
    bool is_ours, is_running, was_started, oom, is_private;
    bool is_host_oom; /* with `oom`: the container had not reached its own limit */
    bool was_stopped; /* from outside; known only with may_finish */
    int64_t pid, exit_code;
    int stop_signal; /* 0: none is named, so use SIGTERM */
    const char *error, *ip;
};

struct dkr_event {
    enum dkr_event_type type;
    bool was_launched;
    enum dkr_outcome outcome;
    int http_status; /* DKR_REFUSED */
    /* The reason of every outcome except DKR_OK. */
    const char *text;
    /* With DKR_UNKNOWN: the container runs, but could not join the private network. */
    bool is_unconnected;
    const char *id;                /* in the answer to create */
    const struct dkr_found *found; /* in the answer to inspect */
    int64_t code;                  /* DKR_EV_WAITED */
};

enum dkr_effect_type {
    /* ---- calls ---- */
    /* Get the image. With `force`, pull it even if the engine has it. */
    DKR_FX_IMAGE,
    DKR_FX_CREATE,
    DKR_FX_INSPECT_NAME,
    DKR_FX_INSPECT,
    DKR_FX_START,
    DKR_FX_HOOKS,  /* run the post-start hooks */
    DKR_FX_KILL,   /* SIGKILL */
    DKR_FX_REMOVE, /* by id, with force and anonymous volumes */
    DKR_FX_CANCEL, /* cancel the call that is under way */
    /* ---- beside the calls ---- */
    DKR_FX_WAIT,
    DKR_FX_CANCEL_WAIT,
    DKR_FX_LOGS_FOLLOW,
    DKR_FX_LOGS_DRAIN, /* read to the end, then DKR_EV_LOGS_DONE */
    DKR_FX_LOGS_STOP,
    /* The engine has failed to stop the container. Kill the process `pid` directly, if
     * this pid still belongs to the container. */
    DKR_FX_KILL_PID,
    /* Send DKR_EV_TIMER after delay_ms. This replaces an earlier timer. */
    DKR_FX_TIMER,
    DKR_FX_TIMER_STOP,
    /* ---- callbacks to the agent ---- */
    DKR_FX_LAUNCHED, /* status, text */
    /* Sets is_running and exit. exit is NULL if the container never started. */
    DKR_FX_RECOVERED,
    DKR_FX_EXITED,    /* exit */
    DKR_FX_DESTROYED, /* status, text */
    DKR_FX_FORGET,    /* always the last effect: free the container */
};

struct dkr_effect {
    enum dkr_effect_type type;
    bool force, is_running;
    uint64_t delay_ms;
    int status;
    const char *text;
    const struct mu_container_exit *exit;
};

enum { DKR_EFFECTS_MAX = 16 };

struct dkr_effects {
    struct dkr_effect v[DKR_EFFECTS_MAX];
    size_t count;
};

/* Only the machine writes this struct. Other code may read it. */
#define DKR_REHEARSED (-EALREADY)

struct dkr_machine {
    enum dkr_state state;
    bool force_pull;
    bool may_finish; /* see containers/may_finish.h. The owner sets it after the init */
    /* Likewise. The launch ends before a pull or a start, with the status DKR_REHEARSED.
     */
    bool is_rehearsal;
    /* The owner sets DKR_HOOKS_DUE if the container has post-start hooks. */
    enum { DKR_HOOKS_DONE, DKR_HOOKS_DUE, DKR_HOOKS_FAILED } hooks;
    /* The engine's id of the container. It is "" if it is not known. */
    char id[DKR_ENGINE_ID_SIZE];
    char ip[46];
    int64_t pid;
    int stop_signal; /* 0: not known, or SIGTERM */

    /* what is under way */
    bool call_pending, wait_pending, timer_armed, logs_open;
    unsigned attempts;      /* in this state */
    unsigned wait_failures; /* in a row */
    unsigned kills, clashes;

    /* what is known */
    bool may_exist; /* the engine may have created the container */
    unsigned image_tries;
    /* The engine got the request to start the container, but did not answer. */
    bool is_start_unsure;
    unsigned unsure_starts;
    bool was_start_refused;
    /* The engine has confirmed a start. After a restart of the agent, this fact comes
     * from the agent's journal or from the engine. */
    bool was_launched;
    bool has_wait_code;
    int64_t wait_code;
    bool is_destroying, was_killed, pid_killed;

    /* callbacks that the agent still waits for */
    bool owes_launched, owes_recovered, owes_exit, owes_destroyed;

    int fail_status; /* why the launch failed */
    /* Why the launch failed, or the last error of the removal. */
    char fail_text[512];
    struct mu_container_exit exit;
    char exit_text[640];
};

void dkr_machine_init(struct dkr_machine *m, bool force_pull);
/* Handle one event. *out is overwritten. */
void dkr_machine_step(struct dkr_machine *m,
                      const struct dkr_event *ev,
                      struct dkr_effects *out);
/* Return true if the container may run, so that a signal makes sense. */
bool dkr_machine_can_be_signalled(const struct dkr_machine *m);
/* Check the machine's invariants. For tests. */
MU_NODISCARD int dkr_machine_check(const struct dkr_machine *m, struct mu_error *err);

#endif
