/* The rule for the ports of a Compose service: an instance is ready when every expected
 * port is open or has used up its time. A required port has until the deadline, and any
 * other has READINESS_PATIENCE_MS. The table in readiness.c says which port is which, and
 * docs/reference/releases.md states it for users. Pure.
 *
 * The "former" ports are the TCP ports that the service had open before the instance was
 * launched. listeners.h collects the facts, and acts on the result. */
#ifndef MU_APPS_MACHINE_HEALTH_READINESS_H
#define MU_APPS_MACHINE_HEALTH_READINESS_H

#include <muster/app.h>

#include "machine/health/port_set.h"

/* Counted from the first open port, or from the start while no port is open. */
enum { READINESS_PATIENCE_MS = 60 * 1000 };

struct readiness_facts {
    const struct mu_app *def;        /* declares the instance's ports */
    const struct mu_app *former_def; /* has declared the former ports */
    const struct port_set *former;
    const struct port_set *open; /* TCP */
    bool has_open_udp;           /* one of its declared UDP ports */
    bool is_blind;               /* its agent sees only the ports that def has */
    bool is_release;
    bool is_covered; /* another instance serves, and can stay until this one is ready */
    bool has_served; /* this version has worked before, perhaps with other ports */
    bool allows_fewer_ports;
    bool is_patience_over;
};

enum readiness_verdict {
    READINESS_READY,
    READINESS_LACKS_DOMAIN,
    READINESS_LACKS_FORMER, /* the user can accept this */
    READINESS_IN_GRACE      /* it will be ready, with or without the port */
};
struct readiness {
    enum readiness_verdict verdict;
    /* The closed port to name. With READINESS_READY, it is 0 or deserves a warning. */
    uint16_t port;
};

struct readiness readiness_judge(const struct readiness_facts *f);
/* The port of a domain that is not in `open`, or 0. */
uint16_t readiness_closed_domain(const struct mu_app *def, const struct port_set *open);
bool readiness_is_on_gateways(const struct mu_app *def, uint16_t port);
/* Remove the ports that say nothing about the next instance of def. */
void readiness_keep_telling(const struct mu_app *def, struct port_set *open);

#endif
