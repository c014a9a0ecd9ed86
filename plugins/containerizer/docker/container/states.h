/* The states of a container, their names, and the allowed moves between them. */
#ifndef DKR_CONTAINER_STATES_H
#define DKR_CONTAINER_STATES_H

#include <stdint.h>

enum dkr_state {
    DKR_NEW,
    /* After a restart of the agent: ask the engine what became of the container. */
    DKR_ADOPT,
    DKR_IMAGE,  /* waiting for the image */
    DKR_CREATE, /* creating the container */
    /* The name is taken. Ask the engine which container has it. */
    DKR_CLASH,
    DKR_CLEAR, /* removing an old container of ours with the same name */
    DKR_START, /* starting the container */
    /* The container has started. Ask the engine for its pid and address. */
    DKR_LOOK,
    DKR_HOOKS,   /* running its post-start hooks. DKR_LOOK follows again */
    DKR_RUNNING, /* waiting for its end */
    DKR_EXAMINE, /* it may have ended: ask the engine */
    DKR_KILLING, /* destroy: SIGKILL is sent */
    DKR_DRAIN,   /* it has ended: reading the last output */
    /* The agent knows of the end. The machine waits for destroy. */
    DKR_EXITED,
    /* A create call had no answer. Before the removal, ask the engine whether it has a
     * container with this name. */
    DKR_FIND,
    DKR_REMOVE, /* removing the container */
    /* The container is removed, and the agent has all its callbacks. */
    DKR_GONE,
    DKR_STATE_COUNT,
};

struct dkr_state_info {
    const char *name;
    uint32_t next; /* one bit for each state that may follow */
};
extern const struct dkr_state_info dkr_states[DKR_STATE_COUNT];

#endif
