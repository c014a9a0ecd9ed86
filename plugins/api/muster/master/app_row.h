/* Writes the JSON members of an app that both the list of apps and the answer about a
 * single app contain. */
#ifndef MST_APP_ROW_H
#define MST_APP_ROW_H

#include <muster/json_writer.h>

#include "rights/viewer.h"
#include "verdict/app_verdict.h"

/* Write the members into the JSON object that is open in w. Returns the status of the
 * app. */
enum mst_status mst_write_app_members(struct mu_jw *w, const struct mst_app_facts *f);

/* Write whether the user may change the app, so that the web page need not offer changes
 * that would be refused. Nothing is written for an anonymous request, because the user
 * may still give a password for the change. */
void mst_write_may_change(struct mu_jw *w,
                          const struct plug_viewer *v,
                          const char *app_id);

/* "start", "stop", "scale" or "restart", for an enum mu_action_kind. */
const char *mst_action_name(uint32_t kind);
/* Write what a deployment waits for: an enum mu_wait, and its app or NULL. */
void mst_write_wait(struct mu_jw *w, uint32_t wait, const char *app_id);

#endif
