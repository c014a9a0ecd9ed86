/* See completion_run.h. */
#include "cli/completion_run.h"

#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/completion.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/connection/connect.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

/* Wait only briefly for the master, because the user's shell hangs during that time. */
enum { PATIENCE_MS = 1000 };

#define CANDIDATES_MAX ((size_t)16 * 1024 * 1024)

/* People type ids of apps without the first slash, so accept ids with and without it. */
static void add_app(const struct cli_completion *c, const char *id)
{
    bool has_slash = c->word[c->prefix_len] == '/';
    cli_completion_add(c, id[0] == '/' && !has_slash ? id + 1 : id, "");
}

static void
add_all(const struct cli_completion *c, const json_t *rows, const char *member)
{
    size_t i;
    json_t *row;
    json_array_foreach (rows, i, row) {
        const char *text = cli_text(row, member);
        if (strcmp(member, "id") == 0 && text[0] == '/') {
            add_app(c, text);
        } else {
            cli_completion_add(c, text, "");
        }
    }
}

/* Ask the master for the names. url may be NULL. */
static void complete_names(struct cli_session *s,
                           const char *url,
                           enum cli_kind kind,
                           struct cli_completion *c)
{
    /* Most words need no master, and a client takes a moment to create. */
    if (kind == CLI_NOTHING || cli_connect(s, url, NULL) != CLI_DONE) {
        return;
    }
    json_t *answer = NULL;
    cli_client_set_patience(s->client, PATIENCE_MS);
    if (kind == CLI_APP && cli_view_apps(s, NULL, &answer) == CLI_DONE) {
        add_all(c, answer, "id");
    } else if (kind == CLI_TASK && cli_view_tasks(s, NULL, NULL, &answer) == CLI_DONE) {
        add_all(c, answer, "id");
    } else if (kind == CLI_NODE &&
               cli_view_own(s, "/muster/nodes", &answer) == CLI_DONE) {
        /* People know a node by its host's name, and `--node` accepts it. */
        add_all(c, json_object_get(answer, "nodes"), "hostname");
    } else if (kind == CLI_DEPLOYMENT &&
               cli_get(s, "/v2/deployments", &answer) == CLI_DONE) {
        add_all(c, answer, "id");
    }
    json_decref(answer);
    cli_client_destroy(s->client);
}

/* words[0] is the literal "words". words[1] is the index of the word to complete, and the
 * user's command line follows. */
static int answer_shell(struct cli_session *s, const char *const *words, size_t count)
{
    uint64_t index;
    /* Only the scripts call this, so a mistake needs no explanation. */
    if (count < 3 || mu_parse_u64(words[1], &index, NULL) < 0) {
        return CLI_USAGE;
    }
    struct mu_buf out;
    mu_buf_init(&out, CANDIDATES_MAX);
    struct cli_completion c = {.out = &out};
    enum cli_kind kind = cli_complete(words + 2, count - 2, (size_t)index, &c);
    /* The shell itself completes files, because it knows about `~` and quotation marks.
     */
    if (kind == CLI_FILE) {
        (void)mu_buf_puts(&out, ":files\n");
    } else {
        size_t end = index < count - 2 ? (size_t)index : count - 2;
        mu_auto_free char *url = cli_completion_url(words + 2, end);
        complete_names(s, url, kind, &c);
    }
    cli_write(s, mu_buf_str(&out), out.len);
    mu_buf_release(&out);
    return CLI_DONE;
}

int cli_completion_run(struct cli_session *s)
{
    const char *const *words = s->args.words.v;
    /* There is at least one word, because the table of commands demands it. */
    if (strcmp(words[0], "words") == 0) {
        return answer_shell(s, words, s->args.words.count);
    }
    const char *script = cli_completion_script(words[0]);
    if (script == NULL) {
        cli_error(s,
                  "There is no completion for '%s'. There is one for bash, zsh and fish.",
                  words[0]);
        return CLI_USAGE;
    }
    cli_write(s, script, strlen(script));
    return CLI_DONE;
}
