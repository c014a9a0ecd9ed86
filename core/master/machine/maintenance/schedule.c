/* See schedule.h. */
#include "master/machine/maintenance/schedule.h"

#include <arpa/inet.h>
#include <errno.h>

#include <muster/access.h>
#include <muster/json_writer.h>

#include "base/alloc.h"
#include "master/machine/maintenance/machines.h"
#include "master/machine/permission.h"

#define NAME_MAX_BYTES 4096u

/* As in Mesos, the text names the machine in JSON. */
static int refuse(const struct mu_machine *machine, const char *why, struct mu_error *err)
{
    MU_AUTO_BUF(name, NAME_MAX_BYTES);
    struct mu_jw w;
    mu_jw_init(&w, &name);
    mu_jw_object_begin(&w);
    if (machine->hostname[0] != '\0') {
        mu_jw_kv_string(&w, "hostname", machine->hostname);
    }
    if (machine->ip[0] != '\0') {
        mu_jw_kv_string(&w, "ip", machine->ip);
    }
    mu_jw_object_end(&w);
    int status =
        mu_fail(err, MU_E_INVALID, "Machine '%.300s' %s", mu_buf_str(&name), why);
    return status;
}

static void *find(const struct mu_map *map, const struct mu_machine *machine)
{
    mu_auto_free char *key = master_machine_key(machine->hostname, machine->ip);
    return mu_map_get(map, key);
}

/* Add the machines to `seen`, and refuse those that are there already. */
static int
check_names(const struct mu_machines *machines, struct mu_map *seen, struct mu_error *err)
{
    for (size_t i = 0; i < machines->count; i++) {
        struct mu_machine *machine = &machines->v[i];
        if (machine->hostname[0] == '\0' && machine->ip[0] == '\0') {
            return mu_fail(err, MU_E_INVALID,
                           "Both 'hostname' and 'ip' for a machine are empty");
        }
        mu_auto_free char *key = master_machine_key(machine->hostname, machine->ip);
        if (mu_map_put(seen, key, machine) != NULL) {
            return refuse(machine, "appears more than once in the schedule", err);
        }
    }
    return 0;
}

/* ---- SCHEDULE ---- */

/* Refuse a machine with a malformed address, because no agent could match that machine.
 * Only new schedules are checked. A stored schedule may contain such a machine, and
 * BRING_UP must still work for it. */
static int check_addresses(const struct mu_machines *machines, struct mu_error *err)
{
    for (size_t i = 0; i < machines->count; i++) {
        const char *ip = machines->v[i].ip;
        struct in6_addr address; /* large enough for both kinds */
        if (ip[0] != '\0' && inet_pton(AF_INET, ip, &address) != 1 &&
            inet_pton(AF_INET6, ip, &address) != 1) {
            return refuse(&machines->v[i], "has an 'ip' that is not an IP address", err);
        }
    }
    return 0;
}

static int replace(const struct maintenance *now,
                   const struct mu_order *o,
                   struct mu_map *seen,
                   struct maintenance *out,
                   struct mu_error *err)
{
    int status = 0;
    for (size_t i = 0; i < o->maintenance.window_count && status == 0; i++) {
        const struct maintenance_window *w = &o->maintenance.windows[i];
        status = w->machines.count > 0
                     ? check_names(&w->machines, seen, err)
                     : mu_fail(err, MU_E_INVALID,
                               "List of machines in the maintenance window is empty");
        status = status == 0 ? check_addresses(&w->machines, err) : status;
    }
    for (size_t i = 0; i < now->down.count && status == 0; i++) {
        if (find(seen, &now->down.v[i]) == NULL) {
            status =
                refuse(&now->down.v[i],
                       "is deactivated and cannot be removed from the schedule", err);
        }
    }
    if (status == 0) {
        maintenance_copy(out, &o->maintenance);
        machines_copy(&out->down, &now->down);
    }
    return status;
}

/* ---- TAKE_DOWN ---- */

static int take_down(const struct leadership *l,
                     const struct mu_machines *machines,
                     struct maintenance *out,
                     struct mu_error *err)
{
    maintenance_copy(out, &l->settings.maintenance);
    for (size_t i = 0; i < machines->count; i++) {
        const struct mu_machine *machine = &machines->v[i];
        if (find(&l->machines.scheduled, machine) == NULL) {
            return refuse(machine, "is not part of a maintenance schedule", err);
        }
        if (find(&l->machines.down, machine) != NULL) {
            return refuse(machine, "is not in DRAINING mode and cannot be brought down",
                          err);
        }
        machines_add(&out->down, machine->hostname, machine->ip);
    }
    return 0;
}

/* ---- BRING_UP ---- */

static void
add_others(struct mu_machines *out, const struct mu_machines *from, struct mu_map *seen)
{
    for (size_t i = 0; i < from->count; i++) {
        if (find(seen, &from->v[i]) == NULL) {
            machines_add(out, from->v[i].hostname, from->v[i].ip);
        }
    }
}

/* The machines leave the schedule. A maintenance window that has no machines left is
 * removed. */
static int bring_up(const struct leadership *l,
                    const struct mu_machines *machines,
                    struct mu_map *seen,
                    struct maintenance *out,
                    struct mu_error *err)
{
    const struct maintenance *now = &l->settings.maintenance;
    for (size_t i = 0; i < machines->count; i++) {
        if (find(&l->machines.down, &machines->v[i]) == NULL) {
            return refuse(&machines->v[i], "is not in DOWN mode and cannot be brought up",
                          err);
        }
    }
    for (size_t i = 0; i < now->window_count; i++) {
        struct mu_machines left = {0};
        add_others(&left, &now->windows[i].machines, seen);
        if (left.count > 0) {
            struct maintenance_window *w = maintenance_add_window(out);
            w->start_ns = now->windows[i].start_ns;
            w->duration_ns = now->windows[i].duration_ns;
            w->machines = left;
        }
    }
    add_others(&out->down, &now->down, seen);
    return 0;
}

/* ---- all ---- */

static int
check_permission(const struct master *m, const struct mu_order *o, struct mu_error *err)
{
    enum mu_action action = o->type == MU_ORDER_SCHEDULE    ? MU_ACTION_PLAN_MAINTENANCE
                            : o->type == MU_ORDER_TAKE_DOWN ? MU_ACTION_START_MAINTENANCE
                                                            : MU_ACTION_STOP_MAINTENANCE;
    return master_may_as(m, o->principal, action, NULL)
               ? 0
               : mu_fail(err, -EACCES, "Not authorized");
}

int master_schedule_order(const struct master *m,
                          const struct mu_order *o,
                          struct maintenance *out,
                          struct mu_error *err)
{
    const struct leadership *l = m->leadership;
    struct mu_map seen;
    mu_map_init(&seen, l->machines.scheduled.seed);
    int status = check_permission(m, o, err);
    if (status == 0 && o->type == MU_ORDER_SCHEDULE) {
        status = replace(&l->settings.maintenance, o, &seen, out, err);
    } else if (status == 0) {
        status = o->machines.count == 0
                     ? mu_fail(err, MU_E_INVALID, "List of machines is empty")
                     : check_names(&o->machines, &seen, err);
        if (status == 0) {
            status = o->type == MU_ORDER_TAKE_DOWN
                         ? take_down(l, &o->machines, out, err)
                         : bring_up(l, &o->machines, &seen, out, err);
        }
    }
    mu_map_release(&seen);
    return status;
}
