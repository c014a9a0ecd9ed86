/* The member `everyHost` of an app or a pod: one instance on each matching host. It is
 * one of Muster's own members (codec_own.h). The app scheduler counts the hosts, and
 * refuses to scale such an app. */
#ifndef MRT_CODEC_EVERY_HOST_H
#define MRT_CODEC_EVERY_HOST_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

/* The app's `instances` must have been read. */
void mrt_every_host_decode(const struct mrt_at *at,
                           const struct json_t *body,
                           struct mu_app *app);
void mrt_every_host_keep(struct mu_app *app, const struct mu_app *stored);
/* Refuse the volumes and constraints that contradict the member. */
void mrt_every_host_settle(const struct mrt_at *at,
                           const struct mu_app *app,
                           bool is_kept);
void mrt_every_host_write(struct mu_jw *w, const struct mu_app *app);

#endif
