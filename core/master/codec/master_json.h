/* Converts the master's registry records (core/master/machine/master.h) to JSON and back.
 * The key of an agent's record is "agents/<id>". master_json.h handles the other keys.
 * Each value is a compact JSON object. */
#ifndef MU_MASTER_CODEC_MASTER_JSON_H
#define MU_MASTER_CODEC_MASTER_JSON_H

#include "codec/json_util.h"
#include "master/machine/master.h"

void master_record_key(const struct master_record *rec, struct mu_buf *out);
void master_record_encode(struct mu_buf *out, const struct master_record *rec);
/* Returns MU_E_UNSUPPORTED for an unknown key, which means that a later version of Muster
 * has written the record. On success, the caller releases out with
 * master_record_release(). */
MU_NODISCARD int master_record_decode(const char *key,
                                      const void *data,
                                      size_t len,
                                      struct master_record *out,
                                      struct mu_error *err);

#endif
