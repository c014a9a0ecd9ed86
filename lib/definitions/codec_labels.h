/* `labels` of an app, and the rules of Marathon's label MARATHON_SINGLE_INSTANCE_APP. An
 * app with this label never has two instances, not even during an upgrade. */
#ifndef MRT_CODEC_LABELS_H
#define MRT_CODEC_LABELS_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

void mrt_labels_decode(const struct mrt_at *at,
                       const struct json_t *body,
                       struct mu_app *app);
/* If the app has the label MARATHON_SINGLE_INSTANCE_APP, give it an upgrade strategy that
 * stops the old instance first, unless the body has a strategy of its own. */
void mrt_single_instance_default(const struct mrt_at *at,
                                 const struct json_t *body,
                                 struct mu_app *app);
void mrt_single_instance_settle(const struct mrt_at *at, const struct mu_app *app);
void mrt_labels_write(struct mu_jw *w, const struct mu_app *app);

#endif
