/* Lets the driver of a scheduler (Mesos' library libmesos) sign in, with CRAM-MD5 (RFC
 * 2195) over SASL.
 *
 *   driver: Authenticate, with the address of the scheduler   master: Mechanisms
 *   driver: Start                                             master: Step, a challenge
 *   driver: Step, the principal and its answer                master: Completed or Failed
 *
 * A successful sign-in yields a pass: a record that is valid for one scheduler address
 * and for the IP address that the messages came from. The SUBSCRIBE that follows uses up
 * the pass. Loop thread only. */
#ifndef MU_MESOS_V0_SCHEDULER_SIGN_IN_H
#define MU_MESOS_V0_SCHEDULER_SIGN_IN_H

#include "wire/inbox.h"

struct mu_member;
struct v0_dial_rules;
struct v0_outbox;
struct v0_sign_in;

/* Everything is borrowed, and must outlive the struct v0_sign_in. */
struct v0_sign_in_config {
    const struct mu_host *host;
    const struct mu_locked_core *core;
    bool must_sign_in;
    struct v0_outbox *outbox;
    struct v0_dial_rules *rules;
    const struct mu_member *self;
};

struct v0_sign_in *v0_sign_in_create(const struct v0_sign_in_config *cfg);
/* Register the HTTP routes. */
MU_NODISCARD int v0_sign_in_start(struct v0_sign_in *s, struct mu_error *err);
/* Call this after the HTTP server has stopped, and before the outbox is destroyed. */
void v0_sign_in_destroy(struct v0_sign_in *s);

/* The principal of the pass for the sender of m, or NULL. The string lives as long as the
 * gate. */
const char *v0_sign_in_principal(const struct v0_sign_in *s, const struct v0_message *m);
void v0_sign_in_use_pass(struct v0_sign_in *s, const struct v0_message *m);

#endif
