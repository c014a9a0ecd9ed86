/* Formats measured usage. A missing measurement is "unknown", and never zero. No I/O. */
#ifndef MU_CLI_USAGE_TEXT_H
#define MU_CLI_USAGE_TEXT_H

#include <jansson.h>

#include "cli/output/amounts.h"

struct cli_usage {
    char text[2 * CLI_AMOUNT_TEXT + 8];
};

/* "194 MB", or "194 MB of 512 MB" with a limit. Both numbers may be NULL. */
struct cli_usage cli_bytes_usage(const json_t *used, const json_t *limit);
struct cli_usage cli_cpu_usage(const json_t *used, const json_t *limit);

#endif
