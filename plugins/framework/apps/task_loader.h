/* Reads the records of tasks from the registry in slices, after all other records. The
 * tasks of apps that users wait for come first (machine/store/load.h). The records reach
 * the driver through the framework's method `entry`. Use this module only on the event
 * loop's thread. */
#ifndef MU_APPS_TASK_LOADER_H
#define MU_APPS_TASK_LOADER_H

#include <muster/buf.h>
#include <muster/locked/framework.h>

#include "store/registry_store.h"

/* The owner sets the first three members, and zeroes the others. */
struct task_loader {
    const struct mu_framework_core *core;
    /* All tasks of this app were read. NULL: those of all apps. */
    void (*loaded)(void *arg, const char *app_id);
    void *arg;
    bool is_loading;
    struct mu_timer *timer;
    int status;                /* the error of the last read; 0: it has succeeded */
    uint64_t failures;         /* reads that have failed in a row */
    struct mu_strings hurried; /* ids of apps, in the order of the requests */
    size_t done;               /* how many of them are loaded */
    char *prefix;              /* of the next of them; NULL: not begun */
    char app_place[REGISTRY_STORE_PLACE], place[REGISTRY_STORE_PLACE];
};

/* A leadership begins or ends. This may be called inside `entry` and `loaded`. */
void task_loader_reset(struct task_loader *l, bool leads);
/* All other records were read. */
void task_loader_begin(struct task_loader *l);
/* Read the tasks of this app first. Does nothing if all tasks are loaded. */
void task_loader_hurry(struct task_loader *l, const char *app_id);
/* If the last read has failed, append the reason. Does nothing if `out` is not empty. */
void task_loader_explain(const struct task_loader *l, struct mu_buf *out);

#endif
