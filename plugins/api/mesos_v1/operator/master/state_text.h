/* Writes the state of the cluster in short steps: the answers to GET_STATE, GET_TASKS,
 * GET_EXECUTORS, GET_FRAMEWORKS and GET_AGENTS, and the event SUBSCRIBED as a record of
 * RecordIO. Each object appears once, as it is when its step runs. Loop thread only. */
#ifndef MU_OPERATOR_MASTER_STATE_TEXT_H
#define MU_OPERATOR_MASTER_STATE_TEXT_H

#include <muster/buf.h>
#include <muster/locked/master.h>

#define STATE_HEARTBEAT_MS 15000u /* as in Mesos */

struct state_text;

/* type is the name of the call, or "SUBSCRIBED". Both strings are copied. */
struct state_text *state_text_create(const struct mu_master *master,
                                     const char *principal,
                                     const char *type,
                                     bool is_protobuf);
/* Do one step, which may append nothing. Returns 1 if more follows, 0 at the end, or a
 * negative code if the text cannot be completed. */
int state_text_next(struct state_text *t, struct mu_buf *out);
/* NULL is accepted. */
void state_text_destroy(struct state_text *t);

#endif
