/* Converts the app scheduler's registry records
 * (plugins/framework/apps/machine/scheduler.h) to keys and JSON values, and back. */
#ifndef MU_APPS_RECORDS_SCHEDULER_JSON_H
#define MU_APPS_RECORDS_SCHEDULER_JSON_H

#include <muster/kind/registry.h>

#include "codec/json_util.h"
#include "machine/scheduler.h"

void scheduler_record_key(const struct scheduler_record *rec, struct mu_buf *out);
void scheduler_record_encode(struct mu_buf *out, const struct scheduler_record *rec);
/* The key determines the kind of the record. Returns MU_E_INVALID if the key or the value
 * is not valid. */
MU_NODISCARD int scheduler_record_decode(const char *key,
                                         const void *data,
                                         size_t len,
                                         struct scheduler_record *out,
                                         struct mu_error *err);

#endif
