/* The life of one native container as a pure state machine: events in, effects out.
 *
 * The machine decides when to start, connect, signal, clean up and forget, and when to
 * notify the agent. It does not access clocks, processes or files. driver.c turns
 * callbacks into events, and effects into calls. Effects point into the machine, so
 * driver.c carries them out before the next step. The owes_* members say which callbacks
 * the agent still waits for: the answers to launch, recover and destroy, and the end of
 * the container. The machine triggers each of these callbacks exactly once. */
#ifndef NAT_CONTAINER_MACHINE_H
#define NAT_CONTAINER_MACHINE_H

#include <muster/kind/containerizer.h>

#include "helper/state_dir.h"

/* The table of allowed transitions is in machine.c. */
enum nat_state {
    NAT_IS_NEW,
    /* Waiting for the image store. This may take long, and a destroy request cancels the
     * wait. */
    NAT_IS_IMAGE,
    NAT_IS_USER, /* looking up the task's user */
    /* The supervisor (the process that watches the container) is setting the container
     * up. The command has not started yet. */
    NAT_IS_STARTING,
    /* After a restart of the agent: connected, and waiting for the supervisor's first
     * frame. */
    NAT_IS_ADOPTING,
    NAT_IS_RUNNING,
    /* The agent has asked to destroy the container. All processes get SIGKILL, and the
     * machine waits until they have exited. */
    NAT_IS_STOPPING,
    /* The supervisor is gone. A clean-up finds out how the container ended. */
    NAT_IS_EXAMINING,
    /* The container has ended, and the agent was notified. The machine waits for the
     * destroy request. */
    NAT_IS_EXITED,
    NAT_IS_REMOVING, /* cleaning up and removing the state directory */
    /* The removal failed, and the agent was notified. The agent may repeat its destroy
     * request. */
    NAT_IS_STUCK,
    /* Nothing is left, and the agent has received all its callbacks. */
    NAT_IS_GONE,
    NAT_IS_COUNT,
};

/* The comment beside an event or an effect lists the members of struct nat_event or
 * struct nat_effect that are set for it. */
enum nat_event_type {
    NAT_EV_LAUNCH,  /* has_image */
    NAT_EV_RECOVER, /* found, was_launched */
    /* The container has a state directory but is not in the agent's journal. Sets
     * `found`. */
    NAT_EV_ORPHAN,
    NAT_EV_DESTROY, /* may arrive several times */
    /* The agent sent a signal, so it expects the end of the container. */
    NAT_EV_SIGNALLED,
    /* The image is ready, or the request for it has failed. Sets code and text. */
    NAT_EV_IMAGE,
    NAT_EV_USER_KNOWN, /* code, text */
    NAT_EV_STARTED,
    /* The command did not start. Sets code, text and status->leftover. */
    NAT_EV_FAILED,
    NAT_EV_ENDED, /* status */
    /* The connection ended without NAT_EV_FAILED or NAT_EV_ENDED. */
    NAT_EV_LOST,
    NAT_EV_CLEANED, /* code, text, status */
    NAT_EV_TIMER,
};

enum nat_found {
    NAT_FOUND_NOTHING, /* there is no state directory */
    NAT_FOUND_DEAD,    /* the directory exists, but the supervisor is gone */
    /* The supervisor lives, and we are connected to it. */
    NAT_FOUND_ALIVE,
};

struct nat_event {
    enum nat_event_type type;
    enum nat_found found;
    bool was_launched, has_image;
    int code;         /* 0 or negative */
    const char *text; /* set if code is negative */
    const struct nat_status *status;
};

enum nat_effect_type {
    NAT_FX_GET_IMAGE,
    NAT_FX_CANCEL_IMAGE, /* NAT_EV_IMAGE still follows */
    NAT_FX_FIND_USER,
    NAT_FX_SPAWN,
    NAT_FX_STOP, /* ask the supervisor to kill all processes */
    /* Start a clean-up. NAT_EV_CLEANED follows. is_forced: clean up even if the
     * supervisor is alive. is_removing: remove the state directory, too. is_simple: only
     * the state directory is left to remove. */
    NAT_FX_CLEAN,
    /* Send NAT_EV_TIMER after delay_ms. This replaces an earlier timer. */
    NAT_FX_TIMER,
    NAT_FX_TIMER_STOP,
    /* callbacks to the agent */
    NAT_FX_LAUNCHED, /* code, text */
    /* Sets is_running and exit. exit is NULL if the container never started. */
    NAT_FX_RECOVERED,
    NAT_FX_EXITED,    /* exit */
    NAT_FX_DESTROYED, /* code, text */
    NAT_FX_FORGET,    /* always the last effect: free the container */
};

struct nat_effect {
    enum nat_effect_type type;
    bool is_forced, is_removing, is_simple, is_running;
    uint64_t delay_ms;
    int code;
    const char *text;
    const struct mu_container_exit *exit;
};

enum { NAT_EFFECTS_MAX = 8 };

struct nat_effects {
    struct nat_effect v[NAT_EFFECTS_MAX];
    size_t count;
};

struct nat_machine_config {
    /* How long a supervisor may take to answer after a restart. */
    uint64_t adopt_ms;
    /* How long the supervisor may take to end all processes. After this time, the
     * supervisor itself is killed. */
    uint64_t stop_ms;
};

/* Only machine.c changes this struct. Other files may read it. */
struct nat_machine {
    enum nat_state state;
    const struct nat_machine_config *config;
    bool is_orphan, is_destroying;
    /* The command was started, maybe before the agent restarted. */
    bool was_launched;
    bool was_killed;
    /* Cgroups or processes may be left, so the whole clean-up is needed. */
    bool has_leftover;
    bool owes_launched, owes_recovered, owes_exit, owes_destroyed;
    int fail_code; /* why the launch failed */
    char fail_text[512];
    struct mu_container_exit exit;
    char exit_text[256];
};

void nat_machine_init(struct nat_machine *m, const struct nat_machine_config *config);
/* Handle one event. An event that has no meaning in the present state changes nothing. */
void nat_machine_step(struct nat_machine *m,
                      const struct nat_event *ev,
                      struct nat_effects *out);
/* Return true if the command can receive a signal, either now or as soon as it has
 * started. */
bool nat_machine_can_signal(const struct nat_machine *m);
const char *nat_state_name(enum nat_state s);
/* Check the machine's invariants. If one is violated, returns MU_E_INVALID and describes
 * it in `err`. */
int nat_machine_check(const struct nat_machine *m, struct mu_error *err);

#endif
