/* The part of a registry that an engine needs to push one image to this process, on
 * 127.0.0.1. It claims to have every blob except the wanted ones, so the engine reads no
 * others.
 *
 * Other local users can find the port. So each request needs the token, which must never
 * be in an argument, the environment or a file. Even with the token, nothing can be read,
 * and only the wanted blobs can be written, with their sizes and digests. */
#ifndef MU_CLI_IMAGES_EXPORT_ENDPOINT_H
#define MU_CLI_IMAGES_EXPORT_ENDPOINT_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

#include "cli/forward/listeners.h"

#define CLI_ENDPOINT_REPOSITORY "muster_export"
enum { CLI_ENDPOINT_CONNECTIONS = 64 };

struct cli_endpoint_connection;

struct cli_endpoint {
    struct cli_listeners listeners;
    char *token;
    json_t *manifests;      /* the received texts, by their digests */
    uint64_t trusted_reads; /* grows while a client with the token sends */

    /* The rest belongs to endpoint.c. */
    int fd;
    json_t *wanted; /* digest -> {"blob", "at"} */
    struct cli_endpoint_connection *connections[CLI_ENDPOINT_CONNECTIONS];
    uint64_t accepted;
};

/* `wanted` is a list of blobs of archive.h, or NULL. Each gets its "at" when it is in the
 * file `fd` and has the right digest. Call digest_start() first. Returns false if there
 * is no port. Close `e` in any case. */
bool cli_endpoint_open(struct cli_endpoint *e, int fd, const json_t *wanted);
void cli_endpoint_close(struct cli_endpoint *e);
/* Wait for one round of events, and serve them. Returns whether `other_fd` is readable.
 */
bool cli_endpoint_serve(struct cli_endpoint *e, int other_fd, int timeout_ms);

#endif
