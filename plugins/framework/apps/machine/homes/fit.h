/* Compares the resources that are reserved for a home with a definition of its app, and
 * says what the home must gain and can give back. Pure.
 *
 * A volume is never left out and never shrinks. A volume that is larger than the
 * definition says keeps its size, and one that the definition does not name stays in the
 * home. */
#ifndef MU_APPS_MACHINE_HOMES_FIT_H
#define MU_APPS_MACHINE_HOMES_FIT_H

#include <muster/app.h>

#include "domain/operation.h"

#define HOME_WHY_SIZE 240

struct home_operations {
    struct mu_operation *v;
    size_t count, cap;
};
/* Append a copy of the resources as an operation, unless they are empty. */
void home_operations_add(struct home_operations *ops,
                         uint32_t type,
                         const struct mu_resources *resources,
                         int64_t resize_milli);
void home_operations_release(struct home_operations *ops);

struct home_fit_request {
    const struct mu_app *app;
    const struct mu_resources *own;  /* reserved for the home, with at least one volume */
    const struct mu_resources *free; /* of the agent; the unreserved ones may be taken */
    /* The host ports of the home's last task. The next task keeps them if it can. */
    const uint16_t *ports;
    size_t port_count;
    bool can_grow; /* the agent can grow volumes */
};
struct home_fit {
    char why[HOME_WHY_SIZE];      /* why the app does not fit; empty: it fits */
    struct mu_resources taken;    /* the part of `free` that the home needs */
    struct mu_resources addition; /* the same resources after their reservation */
    /* GROW and CREATE. They need `addition`, and volumes without a task. */
    struct home_operations grows;
    /* If nothing must be added or grown: the resources of the next task, and the rest of
     * `own`. */
    struct mu_resources use, spare;
    uint16_t *ports; /* one for each port of the app; 0: no host port */
};
/* The caller releases out. */
void home_fit(const struct home_fit_request *in, struct home_fit *out);
/* Can a task start in the home as it is? */
bool home_fit_is_ready(const struct home_fit *f);
void home_fit_release(struct home_fit *f);

/* Return the volume with this containerPath among the resources, or NULL. The path NULL
 * stands for any volume. */
const struct mu_resource *home_find_volume(const struct mu_resources *r,
                                           const char *path);
/* Copy all of `from` to the empty list `out`, except the volumes that def does not name.
 */
void home_select_mounted(const struct mu_resources *from,
                         const struct mu_app *def,
                         struct mu_resources *out);
/* Is the volume r on a disk of the type that v asks for? */
bool home_volume_has_place(const struct mu_resource *r,
                           const struct mu_persistent_volume *v);
/* Can `compose down --volumes` delete single volumes of this app? */
bool home_is_of_compose(const struct mu_app *app);

#endif
