/* Chooses the host ports of one instance from the ports of an offer. Pure: the same
 * random numbers give the same choice. */
#ifndef MU_LAUNCH_PORTS_H
#define MU_LAUNCH_PORTS_H

#include <muster/app.h>
#include <muster/buf.h>

#include "base/prng.h"

/* Return the number of ports that the app defines. These are its port definitions if it
 * uses the host network, and otherwise its port mappings. */
size_t ports_defined(const struct mu_app *app);

struct ports_pick {
    /* One host port for each port that the app defines. 0: that port needs no host
     * port. */
    uint16_t *host;
    size_t count;
    struct mu_resources taken; /* the chosen ports, under the roles that offered them */
};

/* Return true if `role` is exactly one of `roles`. For dynamically reserved resources and
 * for volumes, the role string has details appended (domain/reservation.h). Such a role
 * never matches, which is intended: these resources belong to the framework that reserved
 * them. */
bool roles_accept(const struct mu_strings *roles, const char *role);

/* Returns 0, or MU_E_NOT_FOUND if the offer lacks ports. The error text says which port
 * is missing, or how many. */
MU_NODISCARD int ports_pick(const struct mu_app *app,
                            const struct mu_resources *offered,
                            const struct mu_strings *roles,
                            struct mu_prng *prng,
                            struct ports_pick *out,
                            struct mu_error *err);
/* Return the first fixed port of the app that is not offered, or 0. */
uint16_t ports_missed(const struct mu_app *app,
                      const struct mu_resources *offered,
                      const struct mu_strings *roles);
/* Does the app's port number i need a host port? *out_port is that port, or 0 if any port
 * will do. */
bool ports_wants(const struct mu_app *app, size_t i, uint16_t *out_port);
/* Append a key that describes the ports that app needs. Apps with equal keys fit into the
 * same offers. */
void ports_put_key(const struct mu_app *app, struct mu_buf *out);
void ports_pick_release(struct ports_pick *p);

#endif
