/* Fetching ahead: a restart stops an old instance only when the image and the downloads
 * of its successor are on a host.
 *
 * If a successor runs or starts beside the old instance, its launch does the fetching.
 * Otherwise the scheduler sends PREPARE to the old instance's agent, or to another agent
 * if the successor cannot run there or would spread better. It repeats that message while
 * it waits, and then places the successor on that agent. Nothing is stored. A new leader
 * asks with the same id, so the agent's work goes on. plugins/extension/fetcher/ahead.h
 * describes the messages. */
#ifndef MU_APPS_MACHINE_DEPLOYMENTS_AHEAD_H
#define MU_APPS_MACHINE_DEPLOYMENTS_AHEAD_H

#include <muster/app.h>
#include <muster/buf.h>

#include "base/omap.h"
#include "domain/message.h"

struct known_host;
struct plug_prepared_row;
struct sched_app;
struct sched_task;
struct sched_timer;
struct scheduler;

/* The offers of other agents are refused for this long, while the prepared agent's offer
 * is awaited. */
#define AHEAD_HOLD_MS 500u

struct ahead {
    struct mu_omap preparations; /* id -> struct preparation */
    struct mu_omap places;       /* app id -> struct prepared_places */
    /* The search for another agent goes on behind the agent that it has chosen last. */
    struct mu_agent_id chosen;
    /* No agent could run this definition at that time. The pointer is only compared. */
    const struct mu_app *homeless;
    uint64_t homeless_ms;
};

/* A restart wants to kill the running old task t. If this returns true, the caller must
 * kill it. Otherwise the app is marked dirty later, and the caller must ask again each
 * time, or else the preparation is cancelled. `held` is the number of the app's tasks for
 * which the caller has just got false. */
bool ahead_may_stop(struct scheduler *s, const struct sched_task *t, uint32_t held);
/* The same, but the caller need not kill t yet. */
bool ahead_is_ready(struct scheduler *s, const struct sched_task *t);
/* The volumes of t are to move to h. Returns 0 if its successor need not fetch anything
 * there. Otherwise `why` explains the error: MU_E_CONFLICT if the fetching has failed, or
 * -EINPROGRESS, and then the caller must ask again within a second. */
MU_NODISCARD int ahead_fetch_for_move(struct scheduler *s,
                                      const struct sched_task *t,
                                      const struct known_host *h,
                                      struct mu_buf *why);
/* Does h take tasks, and can it run def? h may be NULL. */
bool ahead_can_use(const struct scheduler *s,
                   const struct known_host *h,
                   const struct mu_app *def);
/* Returns false unless an agent is being prepared for the instance with this id. */
bool ahead_find(const struct scheduler *s, const char *id, struct plug_prepared_row *out);
/* m is PREPARED. */
void ahead_on_message(struct scheduler *s, const struct mu_msg *m);
/* For TIMER_AHEAD and TIMER_PLACES. */
void ahead_on_timer(struct scheduler *s, struct sched_timer *t);
/* Append ", and ..." if an old task of the app waits for its agent. */
void ahead_put_waiting(const struct scheduler *s,
                       const struct sched_app *a,
                       uint64_t now_ms,
                       struct mu_buf *out);
void ahead_clear(struct scheduler *s);

/* Return true if all instances that the app wants belong on other, prepared agents. */
bool ahead_refuses(struct scheduler *s,
                   const struct sched_app *a,
                   const struct mu_agent_id *agent);
/* Does a successor of the app belong on this agent? */
bool ahead_is_prepared(const struct scheduler *s,
                       const struct sched_app *a,
                       const struct mu_agent_id *agent);
/* The new task t has got its place. */
void ahead_on_placed(struct scheduler *s, const struct sched_task *t);

#endif
