/* Decides whether the master may connect to the address that a driver names. A driver is
 * Mesos' library libmesos inside a scheduler.
 *
 * The protocol needs this connection before the driver has signed in. Without rules,
 * any client could make the master send requests to any port that the master can reach.
 * So the rules limit both the addresses and the number of connections. The time comes
 * from the caller. Loop thread only. */
#ifndef MU_MESOS_V0_SCHEDULER_DIAL_RULES_H
#define MU_MESOS_V0_SCHEDULER_DIAL_RULES_H

#include <muster/host.h>

#include "wire/address.h"

/* Each attempt to connect counts against the limits for V0_ATTEMPT_MS after it begins.
 * Successful attempts count too, because every open port accepts a connection, and so
 * success does not prove that a driver listens there. */
enum v0_dial_limits {
    V0_ATTEMPT_MS = 10 * 1000,
    V0_ATTEMPTS_MAX = 512,
    V0_ATTEMPTS_PER_SOURCE_MAX = 64,
};

/* The owner embeds this struct, and zeroes all but the first member. */
struct v0_dial_rules {
    bool wants_own_ip; /* a driver must name the source IP of its connection */
    /* An array of V0_ATTEMPTS_MAX items. NULL until the first attempt. */
    struct v0_attempt *attempts;
};

void v0_dial_rules_release(struct v0_dial_rules *r);
/* Check the address, and count an attempt. source is the IP address from which the
 * message came. Errors: -EACCES, MU_E_LIMIT. The error text explains what the scheduler's
 * operator can do. */
MU_NODISCARD int v0_dial_rules_admit(struct v0_dial_rules *r,
                                     const struct v0_address *to,
                                     const char *source,
                                     uint64_t now_ms,
                                     struct mu_error *err);
/* Log a warning that the master could not connect to the driver's address. */
void v0_dial_log_failure(const struct mu_host *host,
                         const struct v0_address *to,
                         const char *source,
                         const char *why);

#endif
