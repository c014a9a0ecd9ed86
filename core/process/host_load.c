/* See host_load.h. */
#include "process/host_load.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/alloc.h"
#include "host/host.h"

void host_load_refresh(struct rt_host *services)
{
    static const char *const names[] = {"system/load_1min", "system/load_5min",
                                        "system/load_15min"};
    double load[3] = {0, 0, 0};
    double page = (double)sysconf(_SC_PAGESIZE);
    (void)getloadavg(load, 3); /* on failure, the values stay 0 */
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        rt_host_gauge(services, names[i], load[i]);
    }
    rt_host_gauge(services, "system/cpus_total", (double)sysconf(_SC_NPROCESSORS_ONLN));
    rt_host_gauge(services, "system/mem_total_bytes",
                  (double)sysconf(_SC_PHYS_PAGES) * page);
    rt_host_gauge(services, "system/mem_free_bytes",
                  (double)sysconf(_SC_AVPHYS_PAGES) * page);
}
