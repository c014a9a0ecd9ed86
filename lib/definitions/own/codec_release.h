/* The member `release` of an app or a pod: how its deployments end by themselves. It is
 * one of Muster's own members (codec_own.h). */
#ifndef MRT_CODEC_RELEASE_H
#define MRT_CODEC_RELEASE_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

/* Write the id of the job that `text` names in a group. A text with a dot and no slash is
 * a whole id. Any other text is a path, which may begin at the group. The caller checks
 * the id's characters. */
bool mrt_job_id_resolve(const char *text, const char *group, char out[MU_APP_ID_MAX]);

/* Replace the app's whole policy. */
void mrt_release_decode(const struct mrt_at *at,
                        const struct json_t *body,
                        struct mu_app *app);
void mrt_release_keep(struct mu_app *app, const struct mu_app *stored);
/* Refuse a policy that cannot work for this app. is_kept: the request does not have the
 * member. */
void mrt_release_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept);
void mrt_release_write(struct mu_jw *w, const struct mu_app *app);

#endif
