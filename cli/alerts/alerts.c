/* See alerts.h. */
#include "cli/alerts/alerts.h"

#include <muster/time.h>

#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/documents/clean_text.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/session.h"
#include "system/clock.h"

static json_t *ask_alerts(struct cli_session *s,
                          const char *method,
                          const char *path,
                          const json_t *body,
                          int *out_status)
{
    return cli_ask_plugin(s, method, path, body,
                          "Alerts are off: the master lacks the extension alerts.",
                          out_status);
}

static int ask_receiver(struct cli_session *s,
                        const char *method,
                        const char *rest,
                        const json_t *body)
{
    const char *name = s->args.words.v[0];
    mu_auto_free char *segment = cli_encode(name);
    mu_auto_free char *path =
        mu_xasprintf("/muster/alerts/receivers/%s%s", segment, rest);
    int status;
    json_auto_t *answer = ask_alerts(s, method, path, body, &status);
    if (answer != NULL && body != NULL) {
        cli_say(s, "The receiver %s is %s. Try it with 'muster alert test %s'.", name,
                cli_is(answer, "added", name) ? "added" : "replaced", name);
    } else if (answer != NULL) {
        cli_say(s, "The receiver %s %s.", name,
                rest[0] != '\0' ? "has taken a test message" : "is removed");
    }
    size_t i;
    json_t *id;
    json_array_foreach (json_object_get(answer, "unmatched"), i, id) {
        cli_hint(s, "Warning: no app or pod matches '%s' of --apps yet.",
                 json_string_value(id));
    }
    return status;
}

int cli_alert_add(struct cli_session *s)
{
    if (!cli_has(&s->args, CLI_ALERT_KIND) || !cli_has(&s->args, CLI_ALERT_URL)) {
        cli_error(s,
                  "A receiver needs --kind and --url-file. See 'muster help alert add'.");
        return CLI_USAGE;
    }
    json_auto_t *body = json_object();
    for (size_t i = 0; i < s->args.values.count; i++) {
        const struct cli_option_value *v = &s->args.values.v[i];
        const struct cli_option_row *row = cli_option_row(v->option);
        if (cli_option_is_in(v->option, CLI_OPTIONS(CLI_COMMON))) {
            continue;
        }
        /* Each member has the name of its option, without "-file". */
        mu_auto_free char *member = mu_xstrndup(row->name, strcspn(row->name, "-"));
        mu_auto_free char *text = NULL;
        const char *had = cli_text(body, member);
        struct mu_error err;
        if (row->kind != CLI_FILE) {
            bool adds = had[0] != '\0' &&
                        (v->option == CLI_ALERT_TO || v->option == CLI_ALERT_APPS);
            text = adds ? mu_xasprintf("%s,%s", had, v->text) : mu_xstrdup(v->text);
        } else if (cli_text_read(v->text, &text, &err) < 0) {
            cli_error(s, "--%s: %s.", row->name, err.text);
            return CLI_FAILED;
        }
        size_t len = strlen(text);
        while (len > 0 && text[len - 1] == '\n') {
            len--;
        }
        if (len == 0 || json_object_set_new(body, member, json_stringn(text, len)) < 0) {
            cli_error(s, "--%s is empty, or is not UTF-8.", row->name);
            return CLI_USAGE;
        }
    }
    return ask_receiver(s, "PUT", "", body);
}

int cli_alert_test(struct cli_session *s)
{
    enum { TEST_PATIENCE_MS = 3600 * 1000 }; /* the leader limits the time */
    cli_client_set_patience(s->client, TEST_PATIENCE_MS);
    return ask_receiver(s, "POST", "/test", NULL);
}

int cli_alert_remove(struct cli_session *s)
{
    return ask_receiver(s, "DELETE", "", NULL);
}

int cli_alert_mute(struct cli_session *s)
{
    bool mutes = cli_option_is_in(CLI_ALERT_FOR, s->command->options);
    const char *span = cli_value(&s->args, CLI_ALERT_FOR);
    uint64_t ms = 0;
    /* The parser has checked the text. */
    int status = mu_duration_parse(span != NULL ? span : "1h", &ms, NULL);
    mu_auto_free char *id = cli_app_id(s->args.words.v[0]), *tail = cli_encode(id + 1);
    mu_auto_free char *path = mu_xasprintf("/muster/alerts/mutes/%s", tail);
    json_auto_t *body =
        mutes ? json_pack("{s:I}", "seconds", (json_int_t)(ms / 1000)) : NULL;
    json_auto_t *answer = ask_alerts(s, mutes ? "PUT" : "DELETE", path, body, &status);
    if (answer != NULL) {
        cli_say(s, "%s is %s%s.", id, mutes ? "muted until " : "not muted",
                cli_text(answer, "until"));
    }
    return status;
}

int cli_alert_list(struct cli_session *s)
{
    static const struct cli_column columns[] = {
        {"RECEIVER", false, false}, {"KIND", false, false},   {"APPS", false, false},
        {"SENT", false, false},     {"WAITING", true, false}, {"PROBLEM", false, false}};
    int status;
    json_auto_t *answer = ask_alerts(s, "GET", "/muster/alerts", NULL, &status);
    json_t *row, *receivers = json_object_get(answer, "receivers");
    char age[CLI_AMOUNT_TEXT];
    size_t i;
    if (json_array_size(receivers) > 0) {
        struct cli_table t;
        cli_table_init(&t, columns, MU_COUNT_OF(columns));
        json_array_foreach (receivers, i, row) {
            (void)cli_format_age(cli_text(row, "sent"), rt_clock_wall_ms(), age);
            cli_table_add(&t, CLI_PLAIN, cli_text(row, "name"));
            cli_table_add(&t, CLI_PLAIN, cli_text(row, "kind"));
            cli_table_add(&t, CLI_PLAIN, cli_text(row, "apps"));
            cli_table_addf(&t, CLI_PLAIN, "%s%s", age, age[0] != '\0' ? " ago" : "");
            cli_table_addf(&t, CLI_PLAIN, "%d", (int)cli_integer(row, "waiting"));
            cli_table_add(&t, CLI_RED, cli_text(row, "problem"));
        }
        cli_print_table(s, &t);
    } else if (answer != NULL) {
        cli_hint(s, "No alert receiver is configured. Add one with 'muster alert add'.");
    }
    json_array_foreach (receivers, i, row) {
        if (!cli_is(row, "answer", "")) {
            cli_say(s, "The server of %s says: %s", cli_text(row, "name"),
                    cli_text(row, "answer"));
        }
    }
    json_array_foreach (json_object_get(answer, "alerts"), i, row) {
        cli_say(s, "%s, began %s ago: %s",
                cli_is(row, "until", "") ? cli_text(row, "state") : "ending",
                cli_format_age(cli_text(row, "since"), rt_clock_wall_ms(), age),
                cli_text(row, "text"));
    }
    json_array_foreach (json_object_get(answer, "mutes"), i, row) {
        cli_say(s, "%s is muted until %s.", cli_text(row, "app"), cli_text(row, "until"));
    }
    return status;
}
