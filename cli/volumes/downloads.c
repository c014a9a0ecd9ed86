/* See downloads.h. */
#include "cli/volumes/downloads.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/status_line.h"
#include "cli/session.h"
#include "cli/volumes/backups.h"
#include "cli/volumes/sources.h"

struct awaited_download {
    struct cli_status_line line;
    const char *route; /* below /muster/backups */
    json_t *row;
};

static int look_at_download(void *arg)
{
    struct awaited_download *d = arg;
    json_decref(mu_steal(&d->row));
    int status = cli_backups_ask(d->line.s, "GET", d->route, NULL, &d->row);
    if (status != CLI_DONE || !cli_is(d->row, "state", "downloading")) {
        return status;
    }
    mu_auto_free char *text =
        mu_xasprintf("%s fetches the files from the backup", cli_text(d->row, "host"));
    cli_status_line_show(&d->line, text);
    return CLI_LOOK_AGAIN;
}

static int await_download(struct cli_end *e)
{
    static const int signals[] = {SIGINT, 0};
    struct cli_session *s = e->s;
    struct awaited_download d = {.route = e->download + strlen("/muster/backups")};
    cli_status_line_begin(&d.line, s, NULL);
    cli_interrupt_open(&s->interrupt, signals);
    int status = cli_wait(&d.line, look_at_download, &d);
    cli_interrupt_close(&s->interrupt);
    cli_status_line_clear(&d.line);
    cli_status_line_release(&d.line);
    if (status == CLI_DONE && !cli_is(d.row, "state", "done")) {
        cli_error(s, "%s cannot fetch the files: %s.", cli_text(d.row, "host"),
                  cli_text(d.row, "reason"));
        status = CLI_FAILED;
    } else if (status == CLI_DONE) {
        cli_hint(s, "The files are from the backup %s.", cli_text(d.row, "backup"));
    }
    json_decref(d.row);
    return status;
}

static int begin_download(struct cli_end *e, const json_t *request)
{
    struct cli_reply r;
    int status = cli_ask(e->s, "POST", "/muster/backups/downloads", request, &r);
    if (status == CLI_DONE && cli_reply_has_no_route(&r)) {
        cli_error(e->s, "A copy from a backup needs masters of version 0.7.0 or later.");
        status = CLI_FAILED;
    } else if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(e->s, &r);
    } else if (status == CLI_DONE) {
        mu_auto_free char *id = cli_encode(cli_text(r.json, "id"));
        e->download = mu_arena_printf(&e->arena, "/muster/backups/downloads/%s", id);
    }
    cli_reply_release(&r);
    return status;
}

int cli_download_open(struct cli_end *e,
                      const json_t *rows,
                      const char *word,
                      const char **out_path)
{
    struct cli_session *s = e->s;
    const char *backup = cli_value(&s->args, CLI_FROM_BACKUP);
    CLI_AUTO_SELECTION selection = {0};
    json_auto_t *backups = NULL;
    int status = cli_backups_ask(s, "GET", "", NULL, &backups);
    status = status != CLI_DONE ? status : cli_selection_read(s, word, rows, &selection);
    if (status != CLI_DONE) {
        return status;
    }
    json_auto_t *request = cli_sources_find_path(
        &(struct cli_sources){s, &selection, backups, NULL}, backup);
    if (request == NULL) {
        cli_error(s, "No such backup has '%s'. See 'muster volume backups %s'.",
                  selection.path, selection.id);
        return CLI_NOT_FOUND;
    }
    const char *inner = strchr(cli_text(request, "path"), '/');
    *out_path = mu_arena_strdup(&e->arena, inner != NULL ? inner + 1 : "");
    status = begin_download(e, request);
    return status != CLI_DONE ? status : await_download(e);
}

void cli_download_close(struct cli_end *e)
{
    if (e->download == NULL) {
        return;
    }
    struct cli_answer a = {0};
    struct mu_error err;
    if (cli_client_call(e->s->client, "DELETE", e->download, NULL, &a, &err) < 0) {
        cli_hint(e->s, "Note: The host removes its copy of the files in a few minutes.");
    }
    mu_buf_release(&a.body);
}
