/* The stored approvals, with one record for each. A key is made from the app and the
 * setting, so two requests at once cannot undo each other. Loop thread. */
#ifndef APPROVALS_BOOK_H
#define APPROVALS_BOOK_H

#include "interfaces/approvals.h"
#include "kit/codec_routes.h"
#include "kit/jobs.h"
#include "kit/records.h"

#define APPROVAL_FIELDS(F) F(TEXT_ID, app) F(TEXT_ID, setting) F(TEXT, by) F(NUMBER, time)
PLUG_SHAPE(APPROVAL, APPROVAL_FIELDS);

struct approvals {
    const struct mu_host *host;
    const struct mu_core *core;
    struct plug_records records;
    struct plug_routes routes;
    struct plug_jobs jobs;
};

int apv_book_open(struct approvals *a, struct mu_error *err);
/* The caller frees the key. */
char *apv_key(const char *app_id, const char *setting);
/* A new reference to the record of exactly this setting, or NULL. */
json_t *apv_read(const struct approvals *a, const char *app_id, const char *setting);
/* A new array of all records. */
json_t *apv_read_all(const struct approvals *a);
/* See struct plug_approval_calls. */
enum plug_approval apv_find(void *instance, const char *app_id, const char *setting);

#endif
