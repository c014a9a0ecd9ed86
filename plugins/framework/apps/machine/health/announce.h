/* Sends an event when the health checks of a version of an app begin, and another event
 * when these checks end.
 *
 * The checks begin when the version becomes the app's current version. The checks end
 * when the version has been replaced and its last instance has ended, because old
 * instances are checked for as long as they run. */
#ifndef MU_APPS_MACHINE_HEALTH_ANNOUNCE_H
#define MU_APPS_MACHINE_HEALTH_ANNOUNCE_H

#include <muster/app.h>

struct sched_app;
struct sched_task;
struct scheduler;

/* A version of an app whose health checks are running. */
struct checked_version {
    const struct mu_app *def; /* an owned reference */
    uint32_t instances;       /* tasks of this version */
    bool is_told;             /* MU_EV_HEALTH_CHECK_ADDED was sent */
};

/* Count t as an instance of its version, or stop counting it. */
void announce_task(struct sched_task *t, bool is_there);

/* Send the events that are due for this app. */
void announce_settle(struct scheduler *s, struct sched_app *a);
void announce_release(struct sched_app *a);

#endif
