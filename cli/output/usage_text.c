/* See usage_text.h. */
#include "cli/output/usage_text.h"

#include <stdio.h>

static struct cli_usage format_usage(const json_t *used,
                                     const json_t *limit,
                                     const char *(*format)(double, char *))
{
    struct cli_usage usage = {"unknown"};
    char part[CLI_AMOUNT_TEXT], whole[CLI_AMOUNT_TEXT];
    if (used != NULL) {
        (void)snprintf(usage.text, sizeof(usage.text), "%s%s%s",
                       format(json_number_value(used), part), limit != NULL ? " of " : "",
                       limit != NULL ? format(json_number_value(limit), whole) : "");
    }
    return usage;
}

struct cli_usage cli_bytes_usage(const json_t *used, const json_t *limit)
{
    return format_usage(used, limit, cli_format_bytes);
}

struct cli_usage cli_cpu_usage(const json_t *used, const json_t *limit)
{
    return format_usage(used, limit, cli_format_cpus);
}
