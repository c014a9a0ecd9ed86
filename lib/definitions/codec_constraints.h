/* `constraints` of an app: on which agents its tasks may run. */
#ifndef MRT_CODEC_CONSTRAINTS_H
#define MRT_CODEC_CONSTRAINTS_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

void mrt_constraints_decode(const struct mrt_at *at,
                            const struct json_t *body,
                            struct mu_app *app);
void mrt_constraints_write(struct mu_jw *w, const struct mu_app *app);
/* Add one constraint to the app. If it is invalid, add a problem at path instead. parts
 * contains the field, the operator and an optional value. */
void mrt_constraint_add(const struct mrt_at *at,
                        const char *path,
                        const struct mu_strings *parts,
                        struct mu_app *app);

#endif
