/* See log_search.h. */
#include "cli/commands/log_search.h"

#include "apps/app_of_task.h"
#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/plain_text.h"
#include "cli/session.h"

static bool is_set_in(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

static void
print_found_line(struct cli_session *s, const json_t *line, const json_t *before)
{
    const char *task = cli_text(line, "task"), *text = cli_text(line, "text");
    struct plug_task_name name;
    struct cli_filter filter = {0};
    struct mu_buf out;
    mu_buf_init(&out, 8 * strlen(text) + 4096);
    if (before != NULL && cli_count(&s->args, CLI_CONTEXT, 0) > 0 &&
        (is_set_in(line, "new_group") || !cli_is(before, "task", task) ||
         !cli_is(before, "stream", cli_text(line, "stream")))) {
        (void)mu_buf_puts(&out, "--\n");
    }
    cli_plain_append(&out, plug_task_name(task, &name));
    (void)mu_buf_puts(&out, " | ");
    if (s->out.is_terminal) {
        cli_filter_append(&filter, text, strlen(text), &out);
        cli_filter_end(&filter, &out);
    } else {
        (void)mu_buf_puts(&out, text);
    }
    (void)mu_buf_puts(&out, is_set_in(line, "cut") ? " [...]\n" : "\n");
    cli_write(s, out.data, out.len);
    mu_buf_release(&out);
}

static void print_found(struct cli_session *s, const json_t *answer)
{
    const json_t *lines = json_object_get(answer, "lines"), *one;
    struct plug_task_name name;
    size_t i;
    json_array_foreach (lines, i, one) {
        print_found_line(s, one, json_array_get(lines, i - 1));
    }
    if (i == 0) {
        cli_hint(s, "No line was found. Tasks searched: %d.",
                 (int)cli_integer(answer, "searched"));
    } else if (is_set_in(answer, "cut") && !cli_has(&s->args, CLI_TAIL)) {
        cli_hint(s, "These are only the newest %zu lines.", i);
    }
    json_array_foreach (json_object_get(answer, "gaps"), i, one) {
        const char *task = cli_text(one, "task"), *stream = cli_text(one, "stream");
        cli_hint(s, "Not fully searched: %s%s%s%s%s: %s.", stream,
                 *stream != '\0' ? " of " : "", plug_task_name(task, &name),
                 *task != '\0' ? " on " : "", cli_text(one, "host"),
                 cli_text(one, "reason"));
    }
    if (cli_integer(answer, "gap_count") > (int64_t)i) {
        cli_hint(s, "And %zu more.", (size_t)cli_integer(answer, "gap_count") - i);
    }
    if (is_set_in(answer, "restricted")) {
        cli_hint(s, "You may read only some of the tasks. So tasks that the "
                    "leader has forgotten were not searched.");
    }
}

int cli_search_logs(struct cli_session *s, const char *kind, const char *id)
{
    static const enum cli_option options[] = {CLI_GREP, CLI_LOGS_SINCE, CLI_CONTEXT,
                                              CLI_ONE_STREAM, CLI_TAIL};
    if (cli_has(&s->args, CLI_CONTEXT) && !cli_has(&s->args, CLI_GREP)) {
        cli_error(s, "--context needs --grep.");
        return CLI_USAGE;
    }
    if (cli_has(&s->args, CLI_FOLLOW)) {
        cli_error(s, "--follow does not work with --grep or --since. Pipe it into grep.");
        return CLI_USAGE;
    }
    mu_auto_free char *encoded = cli_encode(id);
    mu_auto_free char *path = mu_xasprintf("/muster/logs?%s=%s", kind, encoded);
    for (size_t i = 0; i < MU_COUNT_OF(options); i++) {
        if (cli_has(&s->args, options[i])) {
            mu_auto_free char *value = cli_encode(cli_value(&s->args, options[i]));
            mu_auto_free char *shorter = path;
            path = mu_xasprintf("%s&%s=%s", shorter,
                                options[i] == CLI_TAIL ? "limit"
                                                       : cli_option_row(options[i])->name,
                                value);
        }
    }
    struct cli_reply r;
    int status = cli_ask(s, "GET", path, NULL, &r);
    if (status == CLI_DONE && cli_reply_has_no_route(&r)) {
        cli_error(s, "The search is off, because the master lacks the extension logs.");
        status = CLI_FAILED;
    } else if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    } else if (status == CLI_DONE) {
        if (s->wants_json) {
            cli_print_json(s, json_incref(r.json));
        } else {
            print_found(s, r.json);
        }
        status = is_set_in(r.json, "complete") ? CLI_DONE : CLI_FAILED;
    }
    cli_reply_release(&r);
    return status;
}
