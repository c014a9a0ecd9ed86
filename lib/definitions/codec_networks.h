/* The networks of an app. Reads the forms of Marathon 0.7 (`docker.network`), of 1.x
 * (`ipAddress`) and of today (`networks`). Writes today's form. */
#ifndef MRT_CODEC_NETWORKS_H
#define MRT_CODEC_NETWORKS_H

#include <muster/app.h>

struct json_t;
struct mrt_net;

void mrt_networks_decode(struct mrt_net *n, const struct json_t *body);
void mrt_networks_write(struct mu_jw *w, const struct mu_app *app);

#endif
