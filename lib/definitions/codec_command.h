/* The program of an app: the members `cmd`, `args`, `user` and `executor`. */
#ifndef MRT_CODEC_COMMAND_H
#define MRT_CODEC_COMMAND_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

void mrt_command_decode(const struct mrt_at *at,
                        const struct json_t *body,
                        struct mu_app *app);
/* Check the command of the complete definition. Add a problem if it has both `cmd` and
 * `args`, or if `cmd` is empty. A definition without an image must have either `cmd` or
 * `args`. */
void mrt_command_settle(const struct mrt_at *at, const struct mu_app *app);
void mrt_command_write(struct mu_jw *w, const struct mu_app *app);
/* Refuse custom executors, which Muster does not support. */
void mrt_executor_decode(const struct mrt_at *at, const struct json_t *body);
void mrt_executor_write(struct mu_jw *w, const struct mu_app *app);

#endif
