/* Builds the TLS contexts of this process from the flags, and reloads the certificate
 * files when they change. Loop thread. */
#ifndef MU_PROCESS_CERTIFICATES_H
#define MU_PROCESS_CERTIFICATES_H

#include <muster/host.h>

struct certificates;
struct options;
struct rt_host;
struct tls_context;

/* Read the certificate files, and read them again whenever they change. The call also
 * succeeds if no TLS flag is given. Errors name the flag. */
MU_NODISCARD int certificates_open(struct rt_host *services,
                                   const struct options *options,
                                   struct certificates **out,
                                   struct mu_error *err);
/* Call this when no connection is left. c may be NULL. */
void certificates_close(struct certificates *c);

/* The context for the ports of this process. NULL if the ports do not use TLS. */
const struct tls_context *certificates_for_ports(const struct certificates *c);
/* The context for connections to other masters and agents. NULL if these connections do
 * not use TLS. */
const struct tls_context *certificates_for_members(const struct certificates *c);
/* The context for the additional https port of the app scheduler's API. NULL if there is
 * no such port. */
const struct tls_context *certificates_for_marathon(const struct certificates *c);
/* Returns whether the app scheduler's plain port stays closed. */
bool certificates_is_plain_port_closed(const struct certificates *c);

#endif
