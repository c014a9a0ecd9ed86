/* The member `backup` of an app, which is one row of the table in codec_own.c. The app
 * keeps it as JSON with all defaults, for the extension `backups`. */
#ifndef MRT_CODEC_BACKUP_H
#define MRT_CODEC_BACKUP_H

#include <muster/app.h>
#include <muster/json_writer.h>

#include "definitions/json/codec_value.h"

void mrt_backup_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app);
void mrt_backup_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_backup_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept);
void mrt_backup_write(struct mu_jw *w, const struct mu_app *app);

#endif
