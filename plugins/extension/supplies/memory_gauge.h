/* Measures the memory of this host, and the memory and process ids of its task slice.
 * A measurement has a part on the loop, and then a part on a worker. */
#ifndef SUP_MEMORY_GAUGE_H
#define SUP_MEMORY_GAUGE_H

#include <muster/kind/api.h>

#include "report.h"

struct sup_memory_gauge {
    char *slice; /* "/muster.slice"; NULL: none */
    int log_fd;  /* the kernel's log; valid only with a slice */
    uint64_t oom_until_ms;
};

void sup_memory_init(struct sup_memory_gauge *g, const struct mu_core *core);
/* On the loop: add up the agent's latest samples of its tasks. */
void sup_memory_find_consumers(const struct mu_core *core, struct sup_memory *out);
/* On a worker. */
void sup_memory_measure(struct sup_memory_gauge *g,
                        uint64_t now_ms,
                        struct sup_report *out);
void sup_memory_release(struct sup_memory_gauge *g);

#endif
