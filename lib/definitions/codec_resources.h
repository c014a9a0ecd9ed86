/* How much an app needs: `instances`, `cpus`, `mem`, `disk`, `gpus` and `resourceLimits`.
 * The core writes `resourceLimits` (mu_app_write_parts() in muster/app.h). */
#ifndef MRT_CODEC_RESOURCES_H
#define MRT_CODEC_RESOURCES_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

void mrt_resources_decode(const struct mrt_at *at,
                          const struct json_t *body,
                          struct mu_app *app);
/* Compare the limits with what the complete definition asks for. */
void mrt_resources_settle(const struct mrt_at *at, const struct mu_app *app);
void mrt_resources_write(struct mu_jw *w, const struct mu_app *app);

/* Read an amount that must not be negative, and store it in thousandths. The decoders of
 * pods also use this function and the next two. */
void mrt_amount_decode(const struct mrt_at *at,
                       const struct json_t *body,
                       const char *key,
                       int64_t *out);
void mrt_limits_decode(const struct mrt_at *at,
                       const struct json_t *body,
                       struct mu_limits *out);
void mrt_limits_settle(const struct mrt_at *at,
                       const struct mu_limits *limits,
                       int64_t cpus_milli,
                       int64_t mem_milli);

#endif
