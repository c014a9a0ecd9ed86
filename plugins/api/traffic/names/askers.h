/* The tasks of this host, as the agent has last told them (protocol.h). The address from
 * which a query comes tells its task. No I/O. */
#ifndef MU_NAMES_ASKERS_H
#define MU_NAMES_ASKERS_H

#include <muster/task.h>

#include "base/map.h"

struct asker {
    /* NULL: the address is of no task that we know. */
    char *app;
    char *like;                /* the app that a job's run is like, or NULL */
    char *member;              /* NULL outside the private network */
    char *instance;            /* its id in the table */
    struct mu_strings servers; /* its own, for outside names */
    bool has_waited;           /* in vain, so its further queries do not wait */
};

/* A zeroed struct has not been told yet. */
struct askers {
    struct mu_map by_address;  /* -> struct asker */
    struct mu_strings on_host; /* the apps that have a task in the host's network */
    bool is_complete;          /* no task is about to get an address */
};

/* Returns false, and changes nothing, if this is no line of askers. */
bool askers_decode(struct askers *all, const char *text, size_t len);
/* The queries from this address have waited long enough. */
void askers_give_up(struct askers *all, const char *address);
void askers_release(struct askers *all);

#endif
