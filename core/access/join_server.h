/* The master's end of `muster agent join` and `muster master join`: GET and POST
 * /muster/join on the listener "master". Only a master of a secure cluster (secure_dir.h)
 * has this route.
 *
 *   GET   The answer is {"authority": the certificate of the authority}. The client
 *         cannot verify the server yet. It checks this certificate against the
 *         fingerprint in its token (join_tokens.h).
 *   POST  The request is {"token", "key": the host's public key}. The answer is
 *         {"certificate", "files": {NAME: TEXT}, "master": the value for the agent's
 *         flag --master, "is_master"}.
 */
#ifndef MU_ACCESS_JOIN_SERVER_H
#define MU_ACCESS_JOIN_SERVER_H

#include <muster/host.h>

struct join_server;

/* `master` is the value that a new agent gets for its flag --master, except for
 * the user and password in a ZooKeeper URL. The strings are
 * copied. The call fails if dir has no readable ca.pem, or if a route is already
 * registered. */
MU_NODISCARD int join_server_create(const struct mu_host *host,
                                    const char *dir,
                                    const char *master,
                                    struct join_server **out,
                                    struct mu_error *err);
/* Call this after the HTTP server has stopped. s may be NULL. */
void join_server_destroy(struct join_server *s);

#endif
