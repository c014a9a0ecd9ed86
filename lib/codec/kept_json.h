/* The JSON of kept volumes (domain/kept.h): the record of one volume on the agent's disk,
 * and the report of all volumes in the message KEPT_VOLUMES. Any thread. */
#ifndef MU_CODEC_KEPT_JSON_H
#define MU_CODEC_KEPT_JSON_H

#include <muster/json_writer.h>

#include "domain/kept.h"

#define KEPT_RECORD_MAX 65536u
#define KEPT_REPORT_MAX (8u * 1024 * 1024)

void kept_volume_encode(struct mu_jw *w, const struct kept_volume *k);
/* The decoders write `out` only on success. */
MU_NODISCARD int
kept_volume_decode(const char *text, struct kept_volume *out, struct mu_error *err);
void kept_report_encode(struct mu_jw *w, const struct kept_report *r);
MU_NODISCARD int kept_report_decode(const char *data,
                                    size_t len,
                                    struct kept_report *out,
                                    struct mu_error *err);

#endif
