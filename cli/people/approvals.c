/* See approvals.h. */
#include "cli/people/approvals.h"

#include <unistd.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

#define APPROVALS_OFF "Approvals are off: the master lacks the extension approvals."

/* Returns like cli_ask_plugin(). */
static json_t *
send_approval(struct cli_session *s, const char *path, bool is_dry, int *out_status)
{
    mu_auto_free char *app = cli_app_id(s->args.words.v[0]);
    json_auto_t *body = json_pack("{s:s, s:s, s:b}", "app", app, "setting",
                                  s->args.words.v[1], "dryRun", is_dry);
    if (body == NULL) {
        cli_error(s, "The arguments are not valid UTF-8.");
        *out_status = CLI_USAGE;
        return NULL;
    }
    return cli_ask_plugin(s, "POST", path, body, APPROVALS_OFF, out_status);
}

int cli_approval_add(struct cli_session *s)
{
    int status;
    bool is_dry = cli_has(&s->args, CLI_DRY_RUN);
    bool asks = !is_dry && !s->wants_json && !cli_has(&s->args, CLI_YES) &&
                isatty(STDIN_FILENO) == 1;
    json_auto_t *row = send_approval(s, "/muster/approvals", is_dry || asks, &status);
    if (row == NULL) {
        return status;
    }
    const char *app = cli_text(row, "app"), *setting = cli_text(row, "setting");
    cli_say(s, "All deployers of %s can run any command with %s. They get %s.", app,
            setting, cli_text(row, "gives"));
    if (!json_is_true(json_object_get(row, "exists"))) {
        cli_hint(s, "Note: %s does not exist yet.", app);
    }
    if (is_dry || (asks && !cli_confirm_if_interactive(s, "Approve it?"))) {
        cli_say(s, "Nothing is changed.");
        return is_dry ? CLI_DONE : CLI_FAILED;
    }
    if (asks) {
        json_decref(send_approval(s, "/muster/approvals", false, &status));
    }
    if (status == CLI_DONE) {
        cli_say(s, "It is approved, until 'muster approval remove' withdraws it.");
    }
    return status;
}

int cli_approval_remove(struct cli_session *s)
{
    int status;
    json_auto_t *row = send_approval(s, "/muster/approvals/withdraw", false, &status);
    if (row != NULL) {
        cli_say(s, "The approval of %s for %s is withdrawn.", cli_text(row, "setting"),
                cli_text(row, "app"));
        cli_hint(
            s, "%sIts jobs and running tasks keep the settings that they have.",
            json_is_true(json_object_get(row, "needed"))
                ? "Warning: the service still has the setting, so only an administrator "
                  "may change it. Apply it without the setting, or delete it. "
                : "");
    }
    return status;
}

int cli_approval_list(struct cli_session *s)
{
    static const struct cli_column columns[] = {
        {.title = "SERVICE"}, {.title = "SETTING"}, {.title = "BY"}, {.title = "SINCE"}};
    mu_auto_free char *id =
        cli_app_id(s->args.words.count > 0 ? s->args.words.v[0] : "/");
    mu_auto_free char *encoded = cli_encode(id);
    mu_auto_free char *path = mu_xasprintf("/muster/approvals?app=%s", encoded);
    int status;
    json_auto_t *answer = cli_ask_plugin(s, "GET", path, NULL, APPROVALS_OFF, &status);
    const json_t *row, *rows = json_object_get(answer, "approvals");
    if (json_array_size(rows) == 0) {
        if (answer != NULL) {
            cli_hint(s, "There are no approvals. See 'muster help approval add'.");
        }
        return status;
    }
    struct cli_table t;
    size_t i;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    json_array_foreach (rows, i, row) {
        cli_table_add(&t, CLI_PLAIN, cli_text(row, "app"));
        cli_table_add(&t, CLI_PLAIN, cli_text(row, "setting"));
        cli_table_add(&t, CLI_PLAIN, cli_text(row, "by"));
        cli_table_addf(&t, CLI_PLAIN, "%.10s", cli_text(row, "time"));
    }
    cli_print_table(s, &t);
    json_array_foreach (rows, i, row) {
        if (cli_find(rows, "setting", cli_text(row, "setting")) == row) {
            cli_say(s, "With %s, deployers get %s.", cli_text(row, "setting"),
                    cli_text(row, "gives"));
        }
    }
    return status;
}
