/* See own_checks.h. */
#include "machine/health/own_checks.h"

#include "base/alloc.h"
#include "launch/ports.h"
#include "launch/task_info.h"
#include "machine/tasks/tasks.h"

uint16_t *own_checks_host_ports(const struct sched_task *t)
{
    size_t count = ports_defined(t->def), used = 0;
    uint16_t *out = mu_xcalloc(count, sizeof(*out));
    for (size_t i = 0; i < count && used < t->port_count; i++) {
        bool has_one =
            t->def->network_mode == MU_APP_NET_HOST || t->def->mappings[i].has_host_port;
        out[i] = has_one ? task_ports(t)[used++] : 0;
    }
    return out;
}

void own_checks_build(const struct sched_task *t, struct mu_checks *out)
{
    mu_auto_free uint16_t *host_ports = own_checks_host_ports(t);
    const struct task_place place = {
        .app = t->def, .host_ports = host_ports, .port_count = ports_defined(t->def)};
    task_checks_build(&place, out);
}
