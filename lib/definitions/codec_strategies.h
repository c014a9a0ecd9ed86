/* How an app is started, replaced and stopped: `upgradeStrategy`, the backoff after
 * failures, `taskKillGracePeriodSeconds`, `killSelection` and `unreachableStrategy`. */
#ifndef MRT_CODEC_STRATEGIES_H
#define MRT_CODEC_STRATEGIES_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

void mrt_strategies_decode(const struct mrt_at *at,
                           const struct json_t *body,
                           struct mu_app *app);
void mrt_strategies_write(struct mu_jw *w, const struct mu_app *app);
/* Set the default `upgradeStrategy` and `unreachableStrategy` for an app with a volume
 * that only one task may use at a time. A strategy that the body contains is left
 * unchanged. */
void mrt_strategies_for_volumes(const struct mrt_at *at,
                                const struct json_t *body,
                                struct mu_app *app);

/* The functions below handle single settings. Pods use them, because pods have the same
 * settings in other JSON members. */

/* `killSelection` and `unreachableStrategy` */
void mrt_replacement_decode(const struct mrt_at *at,
                            const struct json_t *o,
                            struct mu_app *app);
void mrt_replacement_write(struct mu_jw *w, const struct mu_app *app);
void mrt_upgrade_decode(const struct mrt_at *at,
                        const struct json_t *o,
                        const char *key,
                        struct mu_upgrade_strategy *out);
void mrt_upgrade_write(struct mu_jw *w,
                       const char *key,
                       const struct mu_upgrade_strategy *up);
void mrt_backoff_factor_decode(const struct mrt_at *at,
                               const struct json_t *body,
                               struct mu_app *app);

#endif
