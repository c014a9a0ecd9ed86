/* The members `mayFinish`, `mayEndAtStart` and `dockerStop` of an app. Each is one row of
 * the table in codec_own.c. */
#ifndef MRT_CODEC_ENDS_H
#define MRT_CODEC_ENDS_H

#include <jansson.h>

#include <muster/app.h>

struct mrt_at;
struct mu_jw;

void mrt_finish_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app);
void mrt_finish_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_finish_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept);
void mrt_finish_write(struct mu_jw *w, const struct mu_app *app);

void mrt_early_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app);
void mrt_early_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_early_write(struct mu_jw *w, const struct mu_app *app);

void mrt_docker_stop_decode(const struct mrt_at *at,
                            const json_t *body,
                            struct mu_app *app);
void mrt_docker_stop_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_docker_stop_settle(const struct mrt_at *at,
                            const struct mu_app *app,
                            bool is_kept);
void mrt_docker_stop_write(struct mu_jw *w, const struct mu_app *app);

#endif
