/* See files.h. The user does not say whether a path is a directory or a file, and the API
 * has a separate endpoint for each case. So the command first asks for a directory. */
#include "cli/commands/files.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/streams.h"
#include "cli/connection/task_ids.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/output/plain_text.h"
#include "cli/session.h"
#include "system/clock.h"

enum { TURN_MS = 500 };

/* ---- a directory ---- */

static void print_entries(struct cli_session *s, const json_t *entries)
{
    static const struct cli_column columns[] = {
        {.title = "MODE"},
        {.title = "SIZE", .is_right = true},
        {.title = "CHANGED", .is_right = true},
        {.title = "NAME"},
    };
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    size_t i;
    json_t *one;
    json_array_foreach (entries, i, one) {
        char text[CLI_AMOUNT_TEXT];
        const char *type = cli_text(one, "type");
        /* Only files show their size. The size of a directory says nothing about the
         * files in it. */
        bool is_file = strcmp(type, "file") == 0;
        bool is_dir = strcmp(type, "dir") == 0;
        cli_table_add(&t, CLI_DIM, cli_text(one, "mode"));
        cli_table_add(&t, CLI_PLAIN,
                      is_file ? cli_format_bytes(cli_number(one, "size"), text) : "");
        cli_table_add(
            &t, CLI_PLAIN,
            cli_format_age(cli_text(one, "modified"), rt_clock_wall_ms(), text));
        /* The marks behind the names are those of `ls -F`. */
        cli_table_addf(&t, is_dir ? CLI_BOLD : CLI_PLAIN, "%s%s", cli_text(one, "name"),
                       is_dir                      ? "/"
                       : strcmp(type, "link") == 0 ? "@"
                                                   : "");
    }
    if (json_array_size(entries) == 0) {
        cli_table_release(&t);
        cli_say(s, "The directory is empty.");
    } else {
        cli_print_table(s, &t);
    }
}

/* ---- a file ---- */

struct download {
    struct cli_session *s;
    struct cli_filter filter;
    int status;
    bool is_over;
};

static void on_data(void *arg, const char *data, size_t len)
{
    struct download *d = arg;
    /* If the output is a file or a pipe, write the bytes unchanged. */
    if (!d->s->out.is_terminal) {
        cli_write(d->s, data, len);
        return;
    }
    struct mu_buf out;
    /* The filter for terminals can turn one byte into five, for example when a line break
     * also resets the colour. It can also add a few bytes that it has held back from the
     * previous call. */
    mu_buf_init(&out, 8 * len + 64);
    cli_filter_append(&d->filter, data, len, &out);
    cli_write(d->s, mu_buf_str(&out), out.len);
    mu_buf_release(&out);
}

static void on_end(void *arg, const struct cli_stream_end *end)
{
    struct download *d = arg;
    d->is_over = true;
    if (!end->is_complete || end->status != 200) {
        cli_error(d->s, "%s",
                  end->message[0] != '\0' ? end->message : "The file is incomplete.");
        /* A part of the file may have been printed, so the exit status must show that the
         * output is incomplete. */
        d->status = end->status == 404 ? CLI_NOT_FOUND : CLI_FAILED;
    }
}

static int print_file(struct cli_session *s, const char *path)
{
    static const struct cli_stream_user user = {.on_data = on_data, .on_end = on_end};
    struct download d = {.s = s};
    struct cli_streams *streams = cli_streams_create(s->client);
    cli_streams_open(streams, path, "*/*", &user, &d);
    while (!d.is_over && !s->is_output_lost) {
        /* The result does not matter: no signal is caught here, so Ctrl-C ends the
         * process at once. */
        (void)cli_streams_run(streams, &s->interrupt, TURN_MS);
    }
    cli_streams_destroy(streams);
    /* This prints nothing if the output is not a terminal, because the filter holds
     * nothing then. */
    struct mu_buf rest;
    mu_buf_init(&rest, 256);
    cli_filter_end(&d.filter, &rest);
    cli_write(s, mu_buf_str(&rest), rest.len);
    mu_buf_release(&rest);
    return d.status;
}

int cli_task_files(struct cli_session *s)
{
    mu_auto_free char *task = NULL;
    int status = cli_find_task(s, s->args.words.v[0], &task);
    if (status != CLI_DONE) {
        return status;
    }
    mu_auto_free char *id = cli_encode(task);
    mu_auto_free char *where =
        cli_encode(s->args.words.count > 1 ? s->args.words.v[1] : "");
    mu_auto_free char *path = mu_xasprintf("/muster/tasks/%s/files?path=%s", id, where);
    struct cli_reply r;
    status = cli_ask(s, "GET", path, NULL, &r);
    if (status == CLI_DONE && cli_reply_is_good(&r)) {
        if (s->wants_json) {
            cli_print_json(s, json_incref(r.json));
        } else {
            print_entries(s, json_object_get(r.json, "entries"));
        }
    } else if (status == CLI_DONE && r.status != 404 && r.status < 500) {
        /* The path exists, but it is not a directory. So print the file. */
        mu_auto_free char *file =
            mu_xasprintf("/muster/tasks/%s/file?path=%s", id, where);
        status = print_file(s, file);
    } else if (status == CLI_DONE) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    return status;
}
