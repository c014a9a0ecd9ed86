/* Shows the fields of definitions that plugins own (muster/fields.h). Loop thread. */
#ifndef MST_CODEC_FIELDS_H
#define MST_CODEC_FIELDS_H

#include <muster/fields.h>

#include "instance.h"

/* Fail if Muster has a member with the name of a plugin's field. */
int mst_fields_check(const struct mu_host *host, struct mu_error *err);
/* The schema of definitions, with the fields of this process. The caller releases it. */
struct json_t *mst_schema_create(const struct mu_host *host);
/* Answer with 200 and this object of jansson. */
void mst_reply_json(struct mst *m, struct mu_http_exchange *x, struct json_t *object);
/* GET /muster/schema: the schema of definitions, with the fields of the leader's plugins.
 */
void mst_on_schema(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req);
/* Write the member "fields" of an app's page, if the app has any. */
void mst_write_fields(struct mu_jw *w,
                      const struct mu_host *host,
                      const struct mu_app *app);
/* Write a sentence into the open array for each field whose plugin is missing. */
void mst_write_field_warnings(struct mu_jw *w,
                              const struct mu_host *host,
                              const struct mu_app *app);

#endif
