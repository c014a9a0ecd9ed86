/* Runs a machine for each app with the member `autoscale`, on the leader. Loop thread.
 *
 * A scaling has two commands. A dry run shows whether the instances fit, and that nothing
 * else would happen. Both name the version that the decision is based on, so they never
 * overwrite a person's change. */
#ifndef ASC_DRIVER_H
#define ASC_DRIVER_H

#include <muster/kind/api.h>
#include <muster/request_counts.h>

#include "base/map.h"
#include "kit/jobs.h"
#include "machine.h"

enum asc_command { ASC_NO_COMMAND, ASC_DRY_RUN, ASC_SCALING };

struct asc_app {
    struct asc_driver *driver; /* NULL: dropped; the answer to its command frees it */
    struct plug_jobs *commands;
    struct mu_app *app; /* at the last reading; NULL: none yet */
    struct asc_policy policy;
    struct asc_machine machine;
    uint64_t requests;
    enum asc_command command;
    uint32_t wanted; /* by the command */
    /* Why the app is not scaled, as a phrase like those of sentences.h. NULL: none. */
    char *obstacle;
};

struct asc_driver {
    const struct mu_host *host;
    const struct mu_core *core;
    struct mu_watch *watch;
    struct mu_timer *timer;
    struct plug_jobs commands;
    struct mu_map apps;        /* id -> struct asc_app */
    struct mu_map_entry *next; /* of the round that is under way; NULL: none */
    bool must_list;            /* the stored apps have not been searched yet */
    bool is_listening, hears_all_proxies;
};

void asc_driver_start(struct asc_driver *d);
void asc_driver_stop(struct asc_driver *d, mu_cb stopped_cb, void *arg);
bool asc_lacks_data(const struct asc_app *a);

#endif
