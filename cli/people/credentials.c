/* See credentials.h. */
#include "cli/people/credentials.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/table.h"
#include "cli/session.h"

#define CREDENTIALS_PATH "/muster/credentials"

static const char no_identities[] =
    "This master gives hosts no credentials of their own: 'muster init' has not set it "
    "up, or its extension identities is off.";

int cli_credential_list(struct cli_session *s)
{
    static const struct cli_column columns[] = {{.title = "HOST"},
                                                {.title = "CREDENTIAL"},
                                                {.title = "ID"},
                                                {.title = "NOTE", .can_shrink = true}};
    int status;
    json_auto_t *list =
        cli_ask_plugin(s, "GET", CREDENTIALS_PATH, NULL, no_identities, &status);
    if (list == NULL) {
        return status;
    }
    struct cli_table table;
    size_t i;
    json_t *row;
    cli_table_init(&table, columns, MU_COUNT_OF(columns));
    json_array_foreach (json_object_get(list, "hosts"), i, row) {
        cli_table_add(&table, CLI_PLAIN, cli_text(row, "hostname"));
        cli_table_add(&table, CLI_PLAIN, cli_text(row, "credential"));
        cli_table_add(&table, CLI_PLAIN, cli_text(row, "id"));
        cli_table_add(&table, CLI_DIM, cli_text(row, "why"));
    }
    cli_print_table(s, &table);
    cli_say(s, "The shared credential is %s.", cli_text(list, "shared"));
    if (!cli_is(list, "obstacle", "")) {
        cli_say(s, "No host changes to its own, because %s.", cli_text(list, "obstacle"));
    }
    return status;
}

static int change_credentials(struct cli_session *s, const char *method, const char *path)
{
    int status;
    json_auto_t *answer = cli_ask_plugin(s, method, path, NULL, no_identities, &status);
    if (answer != NULL) {
        cli_say(s, "%s", cli_text(answer, "message"));
    }
    return status;
}

int cli_credential_revoke(struct cli_session *s)
{
    mu_auto_free char *host = cli_encode(s->args.words.v[0]);
    mu_auto_free char *path = mu_xasprintf(CREDENTIALS_PATH "/hosts/%s", host);
    return change_credentials(s, "DELETE", path);
}

int cli_credential_end_shared(struct cli_session *s)
{
    mu_auto_free char *path =
        mu_xasprintf(CREDENTIALS_PATH "/end-shared%s",
                     cli_has(&s->args, CLI_FORCE) ? "?force=true" : "");
    return change_credentials(s, "POST", path);
}

void cli_credential_warn_of_master(struct cli_session *s, const char *host)
{
    cli_hint(s,
             "Warning: as a master, %s has held the CA's key, the key of the secrets and "
             "the passwords of admin and the masters. No removal revokes those. Wipe its "
             "disk, or replace the CA and the passwords: docs/how-to/passwords.md",
             host);
}

void cli_credential_tell_removal(struct cli_session *s, const char *id, const char *host)
{
    struct cli_answer answer = {0};
    bool has_list = cli_client_peek(s->client, CREDENTIALS_PATH, &answer, NULL) == 0 &&
                    answer.status == 200;
    json_auto_t *list = has_list ? json_loads(mu_buf_str(&answer.body), 0, NULL) : NULL;
    mu_buf_release(&answer.body);
    if (list == NULL) {
        return;
    }
    const json_t *rows = json_object_get(list, "hosts");
    const json_t *row = cli_find(rows, "node", id);
    if (cli_is(row, "credential", "revoked")) {
        cli_hint(s,
                 "Its credential is revoked. If %s returns, follow \"Bring a removed "
                 "host back\" in docs/how-to/maintenance.md.",
                 host);
    } else {
        cli_hint(s, "No credential was revoked: this agent had none of its own, or "
                    "another agent uses it. See 'muster credential list'.");
    }
    if (cli_is(list, "shared", "valid") || cli_is(list, "shared", "wanted")) {
        cli_hint(s, "It may know the credential that agents share, which works until "
                    "'muster credential end-shared'.");
    }
    if (json_is_true(json_object_get(row, "master"))) {
        cli_credential_warn_of_master(s, host);
    }
}
