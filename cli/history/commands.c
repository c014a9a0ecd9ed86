/* See commands.h. */
#include "cli/history/commands.h"

#include <muster/time.h>

#include "base/alloc.h"
#include "cli/commands/cluster.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/history/graphs.h"
#include "cli/output/amounts.h"
#include "cli/session.h"
#include "system/clock.h"

enum { USUAL_ENTRIES = 50, PAGE_ENTRIES = 500, HISTORY_TEXT_MAX = 16 * 1024 * 1024 };

static int ask_history(struct cli_session *s, const char *path, json_t **out)
{
    struct cli_reply r;
    int status = cli_ask(s, "GET", path, NULL, &r);
    if (status == CLI_DONE && cli_reply_has_no_route(&r)) {
        cli_error(s, "The master keeps no history: it is older than this command, or "
                     "lacks the extension history.");
        status = CLI_FAILED;
    } else if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    } else if (status == CLI_DONE) {
        *out = json_incref(r.json);
    }
    cli_reply_release(&r);
    return status;
}

/* The time that lies `duration` back, or 0 for NULL. */
static long long time_before(const char *duration)
{
    uint64_t ms = 0, now_ms = (uint64_t)rt_clock_wall_ms();
    bool has_start =
        duration != NULL && mu_duration_parse(duration, &ms, NULL) == 0 && ms < now_ms;
    return has_start ? (long long)(now_ms - ms) : 0;
}

static void add_filter(struct mu_buf *path, const char *name, const char *value)
{
    if (value != NULL) {
        mu_auto_free char *encoded = cli_encode(value);
        mu_buf_printf(path, "&%s=%s", name, encoded);
    }
}

/* Append the newest entries that match the options, until there are more than `most`. */
static int read_timeline(struct cli_session *s, uint64_t most, json_t *entries)
{
    mu_auto_free char *app =
        s->args.words.count == 0 ? NULL : cli_app_id(s->args.words.v[0]);
    long long since_ms = time_before(cli_value(&s->args, CLI_HISTORY_SINCE));
    json_t *page = NULL;
    const char *cursor = NULL;
    int status;
    do {
        struct mu_buf path;
        mu_buf_init(&path, HISTORY_TEXT_MAX);
        mu_buf_printf(&path, "/muster/timeline?since_ms=%lld&limit=%d", since_ms,
                      most < PAGE_ENTRIES ? (int)most + 1 : PAGE_ENTRIES);
        add_filter(&path, "app", app);
        add_filter(&path, "user", cli_value(&s->args, CLI_BY_USER));
        add_filter(&path, "host", cli_value(&s->args, CLI_ON_NODE));
        add_filter(&path, "kind", cli_has(&s->args, CLI_ENDED) ? "task" : NULL);
        add_filter(&path, "before", cursor);
        json_decref(page);
        page = NULL;
        status = ask_history(s, mu_buf_str(&path), &page);
        mu_buf_release(&path);
        (void)json_array_extend(
            entries, json_object_get(page, "entries")); /* none after an error */
        cursor = json_string_value(json_object_get(page, "next"));
    } while (cursor != NULL && json_array_size(entries) <= most);
    json_decref(page);
    return status;
}

/* The newest entry comes last, next to the prompt. */
static void print_timeline(struct cli_session *s, const json_t *entries)
{
    static const struct cli_column columns[] = {
        {.title = "TIME (UTC)"}, {.title = "USER"},          {.title = "APP"},
        {.title = "STATE"},      {.title = "WHAT HAPPENED"},
    };
    struct cli_table t;
    cli_table_init(&t, columns, sizeof(columns) / sizeof(columns[0]));
    for (size_t i = json_array_size(entries); i-- > 0;) {
        const json_t *entry = json_array_get(entries, i);
        char at[MU_TIME_TEXT], state[CLI_AMOUNT_TEXT];
        int64_t at_ms;
        bool has_time = mu_time_parse(cli_text(entry, "at"), &at_ms, NULL) == 0;
        cli_table_add(&t, CLI_DIM, has_time ? cli_format_moment(at_ms, at) : "");
        cli_table_add(&t, CLI_PLAIN, cli_text(entry, "user"));
        cli_table_add(&t, CLI_PLAIN, cli_text(entry, "app"));
        cli_table_add(&t, CLI_PLAIN,
                      cli_has(&s->args, CLI_ENDED)
                          ? cli_format_state(cli_text(entry, "state"), state)
                          : "");
        cli_table_add(&t,
                      json_is_true(json_object_get(entry, "bad")) ? CLI_RED : CLI_PLAIN,
                      cli_text(entry, "text"));
    }
    cli_print_table(s, &t);
}

int cli_history(struct cli_session *s)
{
    uint64_t most =
        cli_count(&s->args, CLI_NEWEST,
                  cli_has(&s->args, CLI_HISTORY_SINCE) ? UINT64_MAX : USUAL_ENTRIES);
    json_t *entries = json_array();
    int status = read_timeline(s, most, entries);
    bool has_more = json_array_size(entries) > most;
    while (json_array_size(entries) > most) {
        (void)json_array_remove(entries, json_array_size(entries) - 1); /* it exists */
    }
    if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_pack("{s:O, s:b}", "entries", entries, "more", has_more));
    } else if (status == CLI_DONE && json_array_size(entries) == 0 && !has_more) {
        cli_say(s, "The history has no such entries that you may see.");
    } else if (status == CLI_DONE) {
        print_timeline(s, entries);
        if (has_more) {
            cli_hint(s, "There are older entries. --last or --since shows more.");
        }
    }
    json_decref(entries);
    return status;
}

int cli_task_list_or_ended(struct cli_session *s)
{
    if (cli_has(&s->args, CLI_ENDED)) {
        return cli_history(s);
    }
    if (cli_has(&s->args, CLI_HISTORY_SINCE) || cli_has(&s->args, CLI_NEWEST)) {
        cli_error(s, "--since and --last need --ended.");
        return CLI_USAGE;
    }
    return cli_task_list(s);
}

/* With --json, the answer goes into `all`, unless that is NULL. */
static int
show_stats(struct cli_session *s, const char *kind, const char *name, json_t *all)
{
    const char *since =
        cli_has(&s->args, CLI_STATS_SINCE) ? cli_value(&s->args, CLI_STATS_SINCE) : "1h";
    uint64_t ms;
    if (mu_duration_parse(since, &ms, NULL) < 0 || ms > UINT64_C(30) * 86400000) {
        cli_error(s, "--since=%s is too long: the graphs reach back 30d.", since);
        return CLI_USAGE;
    }
    mu_auto_free char *encoded = cli_encode(name);
    mu_auto_free char *path = mu_xasprintf("/muster/stats?%s=%s&since_ms=%lld", kind,
                                           encoded, time_before(since));
    json_t *stats = NULL;
    struct mu_buf text;
    mu_buf_init(&text, HISTORY_TEXT_MAX);
    int status = ask_history(s, path, &stats);
    if (status == CLI_DONE && s->wants_json && all != NULL) {
        (void)json_object_set(all, name, stats);
    } else if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_incref(stats));
    } else if (status == CLI_DONE && !cli_graphs_write(stats, s->out.width, &text)) {
        cli_say(s, "Nothing was measured for %s in the last %s.", name, since);
    } else if (status == CLI_DONE) {
        cli_write(s, text.data, text.len);
    }
    mu_buf_release(&text);
    json_decref(stats);
    return status;
}

int cli_app_stats(struct cli_session *s)
{
    mu_auto_free char *app = cli_app_id(s->args.words.v[0]);
    json_auto_t *rows = NULL, *all = json_object();
    int status = cli_view_apps(s, app, &rows);
    if (status == CLI_DONE &&
        (json_array_size(rows) == 0 || cli_find(rows, "id", app) != NULL)) {
        return show_stats(s, "app", app, NULL);
    }
    /* A project gets the graphs of each service. */
    for (size_t i = 0; i < json_array_size(rows) && status == CLI_DONE; i++) {
        const json_t *row = json_array_get(rows, i);
        if (!cli_row_is_service(row)) {
            continue;
        }
        if (!s->wants_json) {
            cli_say(s, "%s:", cli_text(row, "id"));
        }
        status = show_stats(s, "app", cli_text(row, "id"), all);
    }
    if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_pack("{s:O}", "apps", all));
    }
    return status;
}

int cli_node_stats(struct cli_session *s)
{
    return show_stats(s, "host", s->args.words.v[0], NULL);
}
