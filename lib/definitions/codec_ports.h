/* The ports of an app. There are three forms: numbers (`ports`), definitions in the
 * host's network (`portDefinitions`, `requirePorts`) and mappings in other networks
 * (`portMappings` of the container).
 *
 * `ports` is the old form, and every answer contains it in addition to one of the newer
 * forms. If a request has two forms, the decoder uses the form that differs from the
 * stored definition. It reports a problem only if both forms differ from the stored
 * definition and contradict each other. */
#ifndef MRT_CODEC_PORTS_H
#define MRT_CODEC_PORTS_H

#include <muster/app.h>

struct json_t;
struct mrt_net;

/* Decode the ports. Their form depends on the network mode, so call mrt_networks_decode()
 * first. */
void mrt_ports_decode(struct mrt_net *n, const struct json_t *body);
/* Write the service ports as numbers, as the member `key`. */
void mrt_service_ports_write(struct mu_jw *w, const char *key, const struct mu_app *app);
/* Write `ports`, `portDefinitions` and `requirePorts`. */
void mrt_ports_write(struct mu_jw *w, const struct mu_app *app);
/* Write `portMappings` of the container. */
void mrt_mappings_write(struct mu_jw *w, const struct mu_app *app);

#endif
