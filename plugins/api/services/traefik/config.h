/* Joins the parts of the apps and their servers into the JSON for Traefik. No I/O. */
#ifndef MU_TRAEFIK_CONFIG_H
#define MU_TRAEFIK_CONFIG_H

#include <muster/buf.h>

#include "codec_labels.h"

#define TRAEFIK_CONFIG_MAX ((size_t)256 * 1024 * 1024)

struct traefik_config {
    struct mu_buf sections[TRAEFIK_PROTOCOLS][TRAEFIK_SECTIONS];
};

/* Add "IP:PORT" to `out` for each instance that gets the traffic of the app's port. */
typedef void (*traefik_servers_cb)(void *arg, size_t port_index, struct mu_strings *out);

void traefik_config_init(struct traefik_config *c);
void traefik_config_add(struct traefik_config *c,
                        const struct traefik_part *part,
                        traefik_servers_cb servers,
                        void *arg);
/* Append the JSON, and release the config. Returns false if it is too large. */
bool traefik_config_finish(struct traefik_config *c, struct mu_buf *out);
void traefik_config_release(struct traefik_config *c);

#endif
