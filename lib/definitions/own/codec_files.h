/* The member `files` of an app or a pod: texts and secrets that each task finds as files.
 * It is one of Muster's own members (codec_own.h). Each container of a pod gets all. */
#ifndef MRT_CODEC_FILES_H
#define MRT_CODEC_FILES_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

/* Replace the app's files. Paths and Base64 are stored in their shortest form. */
void mrt_files_decode(const struct mrt_at *at,
                      const struct json_t *body,
                      struct mu_app *app);
/* Give the app, which has no files, those of `stored`. */
void mrt_files_keep(struct mu_app *app, const struct mu_app *stored);
/* Check the files against each other and against the volumes. is_kept: the request does
 * not have the member, so its sender may not know about the files. */
void mrt_files_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept);
void mrt_files_write(struct mu_jw *w, const struct mu_app *app);

#endif
