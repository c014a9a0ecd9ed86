/* Keeps a gateway's visitor with one version of an app while a release replaces it.
 * plugins/api/services/README.md gives the reasons. No I/O.
 *
 * The cookie is muster_APP=VERSION.TARGET.STAGE, with hashes for the first three. TARGET
 * is the version of the app's definition, or 0 while no instance of it is up. STAGE
 * changes whenever the number of the other instances has halved, and is x for a visitor
 * who has met a fault. All gateways derive these from the table, so they share no state.
 *
 * The rules are a part of the frame, and act only on a backend with these in the map:
 *
 *     BACKEND.pins        muster_APP.TARGET.STAGE
 *     BACKEND.VERSION     the number of its servers
 *     BACKEND.VERSION.N   the name of each, from 0
 *     BACKEND.at.SERVER   its VERSION */
#ifndef HAP_PINS_H
#define HAP_PINS_H

#include <muster/buf.h>

#include "model.h"

#define HAP_PINS_LOOKUP                                                                  \
    "    http-request set-var(txn.pins) be_name,concat(.pins),map_str(" HAP_MAP ")\n"
#define HAP_HAS_PINS "{ var(txn.pins) -m found }"

/* Rules of "defaults". Those for requests must follow HAP_PINS_LOOKUP, and those for
 * answers must be the last. */
extern const char hap_pins_request_rules[], hap_pins_answer_rules[];
/* Rules of each backend. */
extern const char hap_pins_backend_rules[];

/* Fill the empty map with the entries that the pool's backend needs, in the order in
 * which to write them: those of site_value.h, and the ones above. The keys lack the
 * backend and its dot. Free the result with hap_drop_pins(). */
void hap_pins_list(const struct hap_model *m,
                   const struct hap_pool *p,
                   struct mu_map *out_pins);

#endif
