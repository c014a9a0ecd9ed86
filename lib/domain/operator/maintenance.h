/* The maintenance of machines (hosts), as in Mesos: a schedule with windows, and the
 * machines that are down. A machine in the schedule is draining until an operator takes
 * it down. These functions do no I/O. */
#ifndef MU_DOMAIN_OPERATOR_MAINTENANCE_H
#define MU_DOMAIN_OPERATOR_MAINTENANCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* An agent belongs to the machine if both its hostname and its IP address match. */
struct mu_machine {
    char *hostname; /* in lower case; "": not given */
    char *ip;       /* "": not given */
};
struct mu_machines {
    struct mu_machine *v;
    size_t count, cap;
};
void machines_release(struct mu_machines *m);
/* The old content of dst is freed. */
void machines_copy(struct mu_machines *dst, const struct mu_machines *src);
/* Append a machine. A NULL hostname or ip is stored as "". */
void machines_add(struct mu_machines *m, const char *hostname, const char *ip);

struct maintenance_window {
    struct mu_machines machines;
    int64_t start_ns;     /* since 1970 */
    uint64_t duration_ns; /* 0: for ever */
};
struct maintenance {
    struct maintenance_window *windows;
    size_t window_count, window_cap;
    struct mu_machines down; /* each of these machines is also in a window */
};
void maintenance_release(struct maintenance *m);
/* The old content of dst is freed. */
void maintenance_copy(struct maintenance *dst, const struct maintenance *src);
/* Append an empty window. */
struct maintenance_window *maintenance_add_window(struct maintenance *m);

#endif
