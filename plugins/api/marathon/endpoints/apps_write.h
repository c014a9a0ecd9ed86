/* Changes of apps. See routes.h for what a handler does. */
#ifndef MRT_APPS_WRITE_H
#define MRT_APPS_WRITE_H

#include <stdbool.h>

struct mrt_call;
struct mu_command_result;

void mrt_apps_create(struct mrt_call *c);
void mrt_app_put(struct mrt_call *c);
void mrt_app_patch(struct mrt_call *c);
void mrt_apps_put(struct mrt_call *c);
void mrt_apps_patch(struct mrt_call *c);
void mrt_app_delete(struct mrt_call *c);
void mrt_app_restart(struct mrt_call *c);
/* Create the app that the request's body defines. The callback `done` sends the answer,
 * see mrt_call_submit(). */
void mrt_submit_new_app(struct mrt_call *c,
                        bool force,
                        void (*done)(struct mrt_call *c,
                                     const struct mu_command_result *r));

/* POST of older versions to /v2/apps/{id}/versions. Marathon has no such request. */

struct mrt_call;

void mrt_app_versions_add(struct mrt_call *c);

#endif
