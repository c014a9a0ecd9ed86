/* `container` of an app, in today's form and in the form of 2014, which contains options
 * of `docker run`. codec_ports.h reads and writes the container's port mappings. */
#ifndef MRT_CODEC_CONTAINER_H
#define MRT_CODEC_CONTAINER_H

#include <muster/app.h>

struct json_t;
struct mrt_at;
struct mrt_net;

void mrt_container_decode(struct mrt_net *n, const struct json_t *body);
void mrt_container_write(struct mu_jw *w, const struct mu_app *app);

/* The members `parameters` and `volumes` of the object at `in`. Jobs have them too. */
void mrt_parameters_decode(struct mrt_net *n,
                           const struct mrt_at *in,
                           const struct json_t *docker);
void mrt_parameters_write(struct mu_jw *w, const struct mu_app *app);
void mrt_volumes_decode(struct mrt_net *n,
                        const struct mrt_at *in,
                        const struct json_t *container);
void mrt_volumes_write(struct mu_jw *w, const struct mu_app *app);

#endif
