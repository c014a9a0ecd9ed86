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

/* A master that admits hosts. The caller sets the first two members. */
struct cli_join_server {
    char *address;      /* from cli_join_address() */
    const char *source; /* this host's address for the requests; NULL: any */
    char *ca;
    bool is_managed;   /* `muster init --start` has made the cluster */
    bool has_one_port; /* see join/one_port.h */
};

/* Find the cluster's certificate authority, which `fingerprint` identifies. If that is
 * NULL, the caller must judge `ca` before it sends anything. The caller closes the server
 * in any case. */
MU_NODISCARD int cli_join_open(struct cli_join_server *server,
                               const char *fingerprint,
                               struct mu_error *err);
void cli_join_close(struct cli_join_server *server);
/* Send a request with a token, and release it. The token is sent only to a server whose
 * certificate the authority has signed. The caller releases *out_answer. */
MU_NODISCARD int cli_join_post(const struct cli_join_server *server,
                               json_t *request,
                               json_t **out_answer,
                               struct mu_error *err);

#endif
