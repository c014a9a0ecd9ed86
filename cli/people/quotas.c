/* See quotas.h. */
#include "cli/people/quotas.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/definition.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/session.h"

#define QUOTAS_MISSING "Quotas need 'muster' in the masters' --api."

static const struct quota_kind {
    const char *name;
    enum cli_option option;
} quota_kinds[] = {
    {"cpus", CLI_QUOTA_CPUS}, {"mem", CLI_QUOTA_MEM}, {"disk", CLI_QUOTA_DISK}};

static const char *
format_quota_amount(const struct quota_kind *kind, double amount, char *out)
{
    return kind->option == CLI_QUOTA_CPUS ? cli_format_cpus(amount, out)
                                          : cli_format_bytes(amount * 1024 * 1024, out);
}

/* Return true if the group reserves more than its quota. */
static bool add_quota_row(struct cli_table *t, const json_t *row)
{
    bool is_over = false;
    cli_table_add(t, CLI_PLAIN, cli_text(row, "group"));
    for (size_t i = 0; i < MU_COUNT_OF(quota_kinds); i++) {
        const struct quota_kind *kind = &quota_kinds[i];
        double limit = cli_number(json_object_get(row, "limits"), kind->name);
        double reserved = cli_number(json_object_get(row, "reserved"), kind->name);
        char reserved_text[CLI_AMOUNT_TEXT], limit_text[CLI_AMOUNT_TEXT];
        if (limit > 0) {
            cli_table_addf(t, CLI_PLAIN, "%s of %s",
                           format_quota_amount(kind, reserved, reserved_text),
                           format_quota_amount(kind, limit, limit_text));
            is_over |= reserved > limit;
        } else {
            cli_table_add(t, CLI_PLAIN, "no limit");
        }
    }
    return is_over;
}

int cli_quota_list(struct cli_session *s)
{
    static const struct cli_column columns[] = {
        {.title = "GROUP"}, {.title = "CPUS"}, {.title = "MEMORY"}, {.title = "DISK"}};
    int status;
    json_auto_t *response =
        cli_ask_plugin(s, "GET", "/muster/quotas", NULL, QUOTAS_MISSING, &status);
    const json_t *row, *rows = json_object_get(response, "quotas");
    if (json_array_size(rows) == 0) {
        if (response != NULL) {
            cli_hint(s, "There are no quotas. See 'muster help quota set'.");
        }
        return status;
    }
    struct cli_table t;
    size_t i;
    bool is_any_over = false;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    json_array_foreach (rows, i, row) {
        is_any_over |= add_quota_row(&t, row);
    }
    cli_print_table(s, &t);
    if (is_any_over) {
        cli_hint(s, "Warning: a group is above its quota. Its services keep running, but "
                    "they cannot grow, and its jobs wait.");
    }
    return status;
}

static int send_quota(struct cli_session *s, const char *query)
{
    mu_auto_free char *group = cli_app_id(s->args.words.v[0]);
    if (group[1] == '\0' || strchr(group + 1, '/') != NULL) {
        cli_error(s, "Only a top-level group, such as 'shop', can have a quota.");
        return CLI_USAGE;
    }
    mu_auto_free char *name = cli_encode(group + 1);
    mu_auto_free char *path = mu_xasprintf("/muster/quotas/%s?%s", name, query);
    int status;
    json_decref(cli_ask_plugin(s, "POST", path, NULL, QUOTAS_MISSING, &status));
    return status;
}

int cli_quota_set(struct cli_session *s)
{
    MU_AUTO_BUF(query, 256);
    for (size_t i = 0; i < MU_COUNT_OF(quota_kinds); i++) {
        const struct quota_kind *kind = &quota_kinds[i];
        const char *text = cli_value(&s->args, kind->option);
        if (text == NULL) {
            continue;
        }
        /* The parser has checked that --cpus has no unit. */
        json_auto_t *amount = cli_parse_megabytes(text);
        if (json_number_value(amount) <= 0) {
            cli_error(s,
                      "--%s: '%.40s' is not a positive amount. To lift the limits, use "
                      "'muster quota remove'.",
                      kind->name, text);
            return CLI_USAGE;
        }
        (void)mu_buf_printf(&query, "%s%s=%.15g", query.len > 0 ? "&" : "", kind->name,
                            json_number_value(amount));
    }
    if (query.len == 0) {
        cli_error(s, "Give at least one of --cpus, --mem and --disk.");
        return CLI_USAGE;
    }
    int status = send_quota(s, mu_buf_str(&query));
    return status == CLI_DONE && !s->wants_json ? cli_quota_list(s) : status;
}

int cli_quota_remove(struct cli_session *s)
{
    int status = send_quota(s, "cpus=0&mem=0&disk=0");
    if (status == CLI_DONE && !s->wants_json) {
        cli_say(s, "Removed the quota of %s.", s->args.words.v[0]);
    }
    return status;
}
