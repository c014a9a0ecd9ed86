/* Reads what a task's description and a reservation say about their origin, and compares
 * an orphan with a definition. Pure.
 *
 * A task does not carry the definition that it was launched from. So the comparison
 * describes the task again from the given definition, as if it were launched in the same
 * place. The parts of a definition that only the scheduler uses, such as constraints,
 * make no difference. Nor does what the agent has added to the description
 * (core/agent/driver/launches.c). */
#ifndef MU_APPS_MACHINE_ORPHANS_LIKENESS_H
#define MU_APPS_MACHINE_ORPHANS_LIKENESS_H

#include "launch/ports.h"
#include "machine/orphans/orphans.h"
#include "machine/scheduler.h"

/* What the labels of a reservation say: see reserved_role() in homes/resources.c. */
struct home_label {
    char id[MU_APP_ID_MAX + 40]; /* "shop_db.UUID" */
    char app_id[MU_APP_ID_MAX];
    struct mu_uuid home_id;
    struct mu_framework_id framework_id;
};
/* Returns false if r is not reserved the way this scheduler reserves: with its principal,
 * and for its own role or that of the app's group. */
bool likeness_read_label(const struct mu_resource *r,
                         const struct scheduler *s,
                         struct home_label *out);
/* Return the wall time in the id of a task or instance, or 0 if the id has none. */
int64_t likeness_time_of(const char *id);

/* The host ports of the task o, in the order of its definition. The caller frees them. */
uint16_t *likeness_ports_of(const struct orphan *o, size_t *out_count);
/* Set out->host and out->count to one host port for each port of def, taken from the
 * resources of o. Returns false if o lacks a port. */
bool likeness_pick_ports(const struct orphan *o,
                         const struct mu_app *def,
                         struct ports_pick *out);
/* Does o have exactly the persistent volumes that def names? Their sizes do not
 * matter. */
bool likeness_has_volumes_of(const struct orphan *o, const struct mu_app *def);
/* Would def launch the task o as it runs? */
bool likeness_runs(const struct scheduler_config *cfg,
                   const struct orphan *o,
                   const struct mu_app *def);

#endif
