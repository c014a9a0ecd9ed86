/* Finds out whether any host has enough free resources for an instance of an app, and
 * says what is missing. The caller first adds each agent that accepts tasks. */
#ifndef MST_ROOM_H
#define MST_ROOM_H

#include <muster/app.h>

enum { MST_ROOM_KINDS = 4 }; /* cpus, mem, disk, gpus */

struct mst_room_host {
    char *name;
    /* in thousandths, as in struct mu_resources */
    int64_t total[MST_ROOM_KINDS], free[MST_ROOM_KINDS];
};

struct mst_room {
    bool
        is_unknown; /* this process has no view of the agents, as in `muster scheduler` */
    struct mst_room_host *v;
    size_t count, cap;
    /* A connected host that accepts no tasks, and the reason. Borrowed. NULL: none. */
    const char *closed_host, *closed_why;
    const char *drained_host; /* borrowed; NULL: none */
    /* For each resource, the index of the host with the largest total amount, and the
     * index of the host with the largest free amount. */
    size_t largest[MST_ROOM_KINDS], freest[MST_ROOM_KINDS];
    /* A cache of the last search: the wanted resources, and whether they fit on any host.
     * Thousands of waiting apps often want the same resources. */
    int64_t asked[MST_ROOM_KINDS];
    bool was_asked, fits;
    /* For each resource, whether the free amount is too small on at least one host. Valid
     * only if `fits` is false. */
    bool is_scarce[MST_ROOM_KINDS];
};

void mst_room_add(struct mst_room *r,
                  const char *host,
                  const struct mu_resources *total,
                  const struct mu_resources *used);
void mst_room_release(struct mst_room *r);
/* If no host has enough free resources for an instance, write the reason and return true.
 * Otherwise write nothing and return false. In that case, the app waits for another
 * reason, such as a constraint. */
bool mst_room_explain(struct mst_room *r, const struct mu_app *app, struct mu_buf *out);

#endif
