/* The members `dependsOn`, `whenUnhealthy`, `maxRestarts` and `rerun` of an app. They say
 * when its instances start, and start again. Each is one row of the table in codec_own.c.
 */
#ifndef MRT_CODEC_STARTS_H
#define MRT_CODEC_STARTS_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

bool mrt_is_start_member(const char *key);

/* `dependencies`, `release` and `mayFinish` must have been read. A stored value that does
 * not fit them any more is not kept. */
void mrt_order_decode(const struct mrt_at *at,
                      const struct json_t *body,
                      struct mu_app *app);
void mrt_order_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_order_write(struct mu_jw *w, const struct mu_app *app);

void mrt_unhealthy_decode(const struct mrt_at *at,
                          const struct json_t *body,
                          struct mu_app *app);
void mrt_unhealthy_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_unhealthy_write(struct mu_jw *w, const struct mu_app *app);

void mrt_restarts_decode(const struct mrt_at *at,
                         const struct json_t *body,
                         struct mu_app *app);
void mrt_restarts_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_restarts_write(struct mu_jw *w, const struct mu_app *app);

void mrt_rerun_decode(const struct mrt_at *at,
                      const struct json_t *body,
                      struct mu_app *app);
void mrt_rerun_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_rerun_write(struct mu_jw *w, const struct mu_app *app);

/* Drop what a partial update has left without effect. */
void mrt_starts_settle(struct mu_app *app);

#endif
