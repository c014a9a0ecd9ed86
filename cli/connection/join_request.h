/* The request of a host that wants to join a secure cluster
 * (plugins/extension/join_server).
 */
#ifndef MU_CLI_JOIN_REQUEST_H
#define MU_CLI_JOIN_REQUEST_H

#include <jansson.h>

#include <muster/error.h>

/* Turn what people write, such as "https://m1:5050/" or "m1", into "m1:5050". The caller
 * frees *out. */
MU_NODISCARD int cli_join_address(const char *url, char **out, struct mu_error *err);

/* Send the token and this host's public key to the master at `address`. `fingerprint`
 * identifies the cluster's certificate authority. The token is sent only to a server
 * whose certificate this authority has signed. The caller releases *out_answer. */
MU_NODISCARD int cli_join_request(const char *address,
                                  const char *token,
                                  const char *fingerprint,
                                  const char *public_key,
                                  json_t **out_answer,
                                  struct mu_error *err);

#endif
