/* `container` of an app, in today's form and in the form of 2014, which contains options
 * of `docker run`. codec_ports.h reads and writes the container's port mappings. */
#ifndef MRT_CODEC_CONTAINER_H
#define MRT_CODEC_CONTAINER_H

#include <muster/app.h>

struct json_t;
struct mrt_net;

void mrt_container_decode(struct mrt_net *n, const struct json_t *body);
void mrt_container_write(struct mu_jw *w, const struct mu_app *app);

#endif
