/* `scaling` and `scheduling` of a pod: how many instances run, where, and how they are
 * replaced. Apps have the same settings, but in other JSON members. */
#ifndef MRT_CODEC_POD_SCHEDULING_H
#define MRT_CODEC_POD_SCHEDULING_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

void mrt_pod_scheduling_decode(const struct mrt_at *at,
                               const struct json_t *body,
                               struct mu_app *app);
/* Read only `scaling`. */
void mrt_pod_scaling_decode(const struct mrt_at *at,
                            const struct json_t *body,
                            struct mu_app *app);
void mrt_pod_scheduling_write(struct mu_jw *w, const struct mu_app *app);

#endif
