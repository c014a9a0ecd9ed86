/* Builds the scheduler's state from the records of the registry.
 *
 * Nearly all records of a large cluster belong to tasks, and these come last. Until the
 * last has arrived, the scheduler does not subscribe, and starts and kills nothing. But
 * users can change an app as soon as its own tasks are loaded: the app is then "open".
 * The scheduler stores and answers such a change, and its deployment begins when all
 * tasks are loaded. */
#ifndef MU_APPS_MACHINE_STORE_LOAD_H
#define MU_APPS_MACHINE_STORE_LOAD_H

#include "base/list.h"
#include "base/omap.h"
#include "machine/scheduler.h"

struct loading {
    bool has_definitions;       /* only records of tasks can follow */
    struct mu_list deployments; /* struct deployment: loaded, and not resumed yet */
    struct mu_omap open;        /* the ids of the open apps */
};

void load_entry(struct scheduler *s, const struct scheduler_record *r);
/* All tasks of this app are loaded. Open it, unless its change needs more. */
void load_open_app(struct scheduler *s, const char *id);
/* id may be NULL. */
bool load_is_open(const struct scheduler *s, const char *id);
/* All records were read, or reading has failed. */
void load_finished(struct scheduler *s, int status, const char *text);
void load_clear(struct scheduler *s);

#endif
