/* Parses the names of candidates' znodes. Mesos writes "json.info_0000000012". Older
 * versions write "info_0000000012" (up to 0.23) or "0000000012". The parser does no
 * I/O. */
#ifndef ZKE_NAMES_H
#define ZKE_NAMES_H

#include <stdbool.h>
#include <stdint.h>

#define ZKE_NAME_MAX 64
#define ZKE_LABEL "json.info_"

enum zke_label { ZKE_LABEL_JSON, ZKE_LABEL_PROTOBUF, ZKE_LABEL_TEXT };

/* Return false if the name does not belong to a candidate. Such a name has another label
 * (for example "log_replicas"), or its number has overflowed. */
bool zke_name_parse(const char *name, enum zke_label *out_label, int32_t *out_number);

#endif
