/* The effects of the state machine (machine.c). An effect is an action that the machine
 * asks driver.c to carry out. Each function here emits an effect and records it in the
 * machine's data. So the machine never makes a call twice, and the agent gets each
 * callback once. Pure. */
#ifndef DKR_CONTAINER_EFFECTS_H
#define DKR_CONTAINER_EFFECTS_H

#include "machine.h"

struct dkr_effect *dkr_fx_emit(struct dkr_effects *out, enum dkr_effect_type type);

/* Move to the next state and cancel the call and the timer of the old state. */
void dkr_enter(struct dkr_machine *m, struct dkr_effects *out, enum dkr_state next);
/* Make the engine call that belongs to the current state. This happens when the machine
 * enters the state, and again after each back-off. */
void dkr_act(struct dkr_machine *m, struct dkr_effects *out);
/* dkr_enter() and dkr_act(). */
void dkr_move(struct dkr_machine *m, struct dkr_effects *out, enum dkr_state next);

void dkr_fx_timer(struct dkr_machine *m, struct dkr_effects *out, uint64_t delay_ms);
/* Set the timer to a delay that grows with the number of attempts. */
void dkr_fx_back_off(struct dkr_machine *m, struct dkr_effects *out, unsigned attempts);
/* Start the long poll for the container's end, unless the poll is already running. */
void dkr_fx_wait(struct dkr_machine *m, struct dkr_effects *out);
void dkr_fx_follow_logs(struct dkr_machine *m, struct dkr_effects *out);
/* Stop the long poll and the log stream. */
void dkr_fx_stop_following(struct dkr_machine *m, struct dkr_effects *out);

/* ---- callbacks to the agent, if the agent waits for them ---- */

void dkr_fx_launched(struct dkr_machine *m, struct dkr_effects *out, int status);
void dkr_fx_recovered_running(struct dkr_machine *m, struct dkr_effects *out);
/* Report the container's end. If the agent still waits for the result of its recover
 * call, that result reports the end. Otherwise the agent gets an event. */
void dkr_fx_exit(struct dkr_machine *m, struct dkr_effects *out);
void dkr_fx_destroyed(struct dkr_machine *m, struct dkr_effects *out, int status);

#endif
