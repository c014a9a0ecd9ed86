/* Finds the digests of a version whose tags are pending (apps/digests.h).
 *
 * The scheduler asks one agent about one image after the other, with PREPARE
 * (plugins/extension/fetcher/ahead.h). A command then stores the version again, with its
 * digests (commands/digest_command.h). Until that commit, no task and no job of the
 * version starts, and no instance stops for its sake. So a version never runs two images,
 * and nothing else needs a record: a new leader asks again.
 *
 * Only the current version of an app is resolved. */
#ifndef MU_APPS_MACHINE_DEPLOYMENTS_RESOLVING_H
#define MU_APPS_MACHINE_DEPLOYMENTS_RESOLVING_H

#include <muster/app.h>
#include <muster/buf.h>

#include "base/omap.h"
#include "domain/message.h"

struct sched_app;
struct sched_timer;
struct scheduler;

struct resolving {
    struct mu_omap by_app, by_id; /* the ids of the app and of PREPARE -> resolution */
    struct mu_omap done;          /* app id -> resolution: it waits for its command */
};

/* Call this whenever the app is dirty. */
void resolving_settle(struct scheduler *s, struct sched_app *a);
/* m is PREPARED. Returns false if it belongs to no resolution. */
bool resolving_on_message(struct scheduler *s, const struct mu_msg *m);
void resolving_on_timer(struct scheduler *s, struct sched_timer *t);
/* A task that the app will adopt runs the image with the index i under this name. */
void resolving_learn(struct scheduler *s,
                     struct sched_app *a,
                     size_t i,
                     const char *name);
/* Return a copy of an app's current definition with the digests that were found, or NULL.
 * If the caller fails to store it, the same copy is offered again later. */
struct mu_app *resolving_take_result(struct scheduler *s);
/* The agent that is being asked about the app's images, or NULL. */
const char *resolving_agent(const struct scheduler *s, const struct sched_app *a);
/* Say what the resolution waits for. Returns false and appends nothing if there is none,
 * or if no host can run the app. */
bool resolving_put_waiting(const struct scheduler *s,
                           const struct sched_app *a,
                           struct mu_buf *out);
void resolving_clear(struct scheduler *s);

#endif
