/* Parses values of the docker command line: numbers, booleans, sizes, durations, ports.
 *
 * Pure. Errors name the wrong text, but not the parameter. The caller adds the
 * parameter's name. */
#ifndef DKR_VALUES_H
#define DKR_VALUES_H

#include <muster/error.h>

struct dkr_port_range {
    uint16_t first, last; /* both belong to the range */
    char protocol[8];     /* "tcp", "udp", "sctp" */
};

/* A decimal number with an optional sign. The text holds nothing else. */
MU_NODISCARD int dkr_parse_int(const char *text, int64_t *out, struct mu_error *err);
/* "", "true", "1", "t", "false", "0", "f", in any case. "" is true, like a flag without a
 * value. */
MU_NODISCARD int dkr_parse_bool(const char *text, bool *out, struct mu_error *err);
/* "64", "64b", "64k", "1.5g", "64mb", "64MiB". Units are powers of 1024. "-1" (no limit)
 * stays -1. */
MU_NODISCARD int dkr_parse_size(const char *text, int64_t *out, struct mu_error *err);
/* "1m30s", "500ms", "1.5s" -> nanoseconds. */
MU_NODISCARD int
dkr_parse_duration_ns(const char *text, int64_t *out, struct mu_error *err);
/* "80", "80/udp", "8000-8010/tcp". A range holds at most 1024 ports. */
MU_NODISCARD int
dkr_parse_ports(const char *text, struct dkr_port_range *out, struct mu_error *err);

#endif
