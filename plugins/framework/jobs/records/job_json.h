/* The records of the store `jobs` as JSON. Pure.
 *
 * Each record has the member `format`. A reader ignores members that it does not know, so
 * the number grows only if an older reader would do harm. */
#ifndef MU_JOBS_RECORDS_JOB_JSON_H
#define MU_JOBS_RECORDS_JOB_JSON_H

#include "machine/machine.h"

/* Append the value. jobs_record_key() has the key. */
void jobs_record_encode(struct mu_buf *out, const struct jobs_record *rec);
/* The number of bytes that jobs_record_encode() appends. */
size_t jobs_record_size(const struct jobs_record *rec);
/* The caller releases *out. Errors: MU_E_UNSUPPORTED for a newer format, and other codes
 * for a damaged record or an unknown key. */
MU_NODISCARD int jobs_record_decode(const char *key,
                                    const void *data,
                                    size_t len,
                                    struct jobs_record *out,
                                    struct mu_error *err);

#endif
