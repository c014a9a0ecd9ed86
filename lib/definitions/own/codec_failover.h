/* The members `quickFailover`, `keepSpread` and `neverTwice` of apps and pods. Each is
 * one row of the table in codec_own.c. apps/app_failover.h has their rules. */
#ifndef MRT_CODEC_FAILOVER_H
#define MRT_CODEC_FAILOVER_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

void mrt_quick_decode(const struct mrt_at *at,
                      const struct json_t *body,
                      struct mu_app *app);
void mrt_quick_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_quick_write(struct mu_jw *w, const struct mu_app *app);

void mrt_spread_decode(const struct mrt_at *at,
                       const struct json_t *body,
                       struct mu_app *app);
void mrt_spread_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_spread_write(struct mu_jw *w, const struct mu_app *app);

void mrt_once_decode(const struct mrt_at *at,
                     const struct json_t *body,
                     struct mu_app *app);
void mrt_once_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_once_write(struct mu_jw *w, const struct mu_app *app);

/* Make the three agree with all other members, which must have been read. `stored` is the
 * definition whose members were kept, or NULL. */
void mrt_failover_settle(const struct mrt_at *at,
                         const struct json_t *body,
                         const struct mu_app *stored,
                         struct mu_app *app);

/* The members that `muster apply` and `muster run` add, because they suit the app and the
 * body leaves them open. */
struct mrt_defaults {
    bool quick_failover, keeps_spread;
};
struct mrt_defaults mrt_failover_defaults(const struct json_t *body,
                                          const struct mu_app *app);

#endif
