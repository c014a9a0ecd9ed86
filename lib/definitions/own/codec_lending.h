/* The members `holdsOnly`, `borrows` and `fillVolumes` of an app. Each is one row of the
 * table of Muster's own members (codec_own.h). Jobs have `borrows` too. The app scheduler
 * checks the rules that concern the lender. */
#ifndef MRT_CODEC_LENDING_H
#define MRT_CODEC_LENDING_H

#include <muster/app.h>

struct json_t;
struct mrt_app_source;
struct mrt_at;

/* Is this one of the three members? Pods have none of them. */
bool mrt_is_lending_member(const char *key);
/* The defaults and rules of other members depend on `holdsOnly`. So call this as soon as
 * the app has its id. */
void mrt_holder_foresee(const struct mrt_at *at,
                        const struct json_t *body,
                        const struct mrt_app_source *source,
                        struct mu_app *app);

void mrt_holder_decode(const struct mrt_at *at,
                       const struct json_t *body,
                       struct mu_app *app);
void mrt_holder_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_holder_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept);
void mrt_holder_write(struct mu_jw *w, const struct mu_app *app);

void mrt_borrows_decode(const struct mrt_at *at,
                        const struct json_t *body,
                        struct mu_app *app);
void mrt_borrows_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_borrows_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept);
void mrt_borrows_write(struct mu_jw *w, const struct mu_app *app);

void mrt_fill_decode(const struct mrt_at *at,
                     const struct json_t *body,
                     struct mu_app *app);
void mrt_fill_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_fill_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept);
void mrt_fill_write(struct mu_jw *w, const struct mu_app *app);

#endif
