/* Converts the operators' settings (weights, quotas and maintenance, in struct
 * master_settings) to JSON and back, for the registry. */
#ifndef MU_MASTER_CODEC_SETTINGS_JSON_H
#define MU_MASTER_CODEC_SETTINGS_JSON_H

#include "codec/json_util.h"
#include "master/machine/master.h"

/* Return the registry key for this enum master_record_kind. Returns NULL for
 * MASTER_RECORD_AGENT, because each agent has its own key. */
const char *settings_key(uint32_t kind);
/* Return the enum master_record_kind of a key. Returns MASTER_RECORD_AGENT for every key
 * that does not name a setting. */
uint32_t settings_kind(const char *key);
/* Write the members of the record's object. */
void settings_encode(struct mu_jw *w, uint32_t kind, const struct master_settings *s);
/* Writes to `out` even if it reports an error in r, so the caller must always release
 * `out`. */
void settings_decode(struct mu_jr *r,
                     const struct mu_jv *o,
                     uint32_t kind,
                     struct master_settings *out);

#endif
