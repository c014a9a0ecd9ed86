/* See rebalance.h. */
#include "cli/commands/rebalance.h"

#include <errno.h>
#include <string.h>

#include "apps/app_of_task.h"
#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/status_line.h"
#include "cli/session.h"

struct rebalancing {
    struct cli_session *s;
    struct cli_status_line line;
    json_t *moves;   /* as the leader has last reported them */
    bool is_dropped; /* the leader does not know this plan */
};

static const char *host_of_move(const json_t *move, const char *side)
{
    return cli_text(json_object_get(move, side), "host");
}

static size_t count_moves(const json_t *moves, const char *state)
{
    size_t n = 0;
    for (size_t i = 0; i < json_array_size(moves); i++) {
        n += cli_is(json_array_get(moves, i), "state", state);
    }
    return n;
}

static void print_moves(struct cli_session *s, const json_t *moves)
{
    static const struct cli_column columns[] = {
        {.title = "APP"}, {.title = "TASK"}, {.title = "FROM"}, {.title = "TO"}};
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    size_t i;
    json_t *one;
    json_array_foreach (moves, i, one) {
        struct plug_task_name name;
        cli_table_add(&t, CLI_PLAIN, cli_text(one, "app"));
        cli_table_add(&t, CLI_PLAIN, plug_task_name(cli_text(one, "task"), &name));
        cli_table_add(&t, CLI_PLAIN, host_of_move(one, "from"));
        cli_table_add(&t, CLI_PLAIN, host_of_move(one, "to"));
    }
    cli_print_table(s, &t);
}

static void print_loads(struct cli_session *s, const json_t *moves)
{
    static const struct cli_column columns[] = {
        {.title = "HOST"}, {.title = "LOAD"}, {.title = "AFTERWARDS"}};
    json_auto_t *seen = json_object();
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    size_t count = json_array_size(moves);
    for (size_t i = 0; i < 2 * count; i++) {
        const json_t *side = json_object_get(
            json_array_get(moves, i < count ? i : i - count), i < count ? "from" : "to");
        const char *host = cli_text(side, "host");
        if (json_object_get(seen, host) == NULL) {
            mu_auto_free char *before =
                mu_xasprintf("%d%%", (int)cli_integer(side, "load_before"));
            mu_auto_free char *after =
                mu_xasprintf("%d%%", (int)cli_integer(side, "load_after"));
            (void)json_object_set_new(seen, host, json_true());
            cli_table_add(&t, CLI_PLAIN, host);
            cli_table_add(&t, CLI_PLAIN, before);
            cli_table_add(&t, CLI_PLAIN, after);
        }
    }
    cli_say(s, "%s", "");
    cli_print_table(s, &t);
}

/* ---- waiting ---- */

static void show_moves(struct rebalancing *r)
{
    MU_AUTO_BUF(text, 16384);
    (void)mu_buf_printf(&text, "%zu of %zu instances have moved",
                        count_moves(r->moves, "done"), json_array_size(r->moves));
    size_t i;
    json_t *one;
    json_array_foreach (r->moves, i, one) {
        const char *why = cli_text(one, "why");
        if (cli_is(one, "state", "moving")) {
            (void)mu_buf_printf(&text, "\n%s moves to %s%s%s", cli_text(one, "app"),
                                host_of_move(one, "to"),
                                why[0] != '\0' ? ", and waits for " : "", why);
        }
    }
    cli_status_line_show(&r->line, mu_buf_str(&text));
}

static int take_moves(struct rebalancing *r, json_t *moves)
{
    r->is_dropped = json_array_size(moves) != json_array_size(r->moves) ||
                    !cli_is(json_array_get(moves, 0), "task",
                            cli_text(json_array_get(r->moves, 0), "task"));
    if (r->is_dropped) {
        return CLI_FAILED;
    }
    json_decref(r->moves);
    r->moves = json_incref(moves);
    if (count_moves(moves, "planned") + count_moves(moves, "moving") == 0) {
        return count_moves(moves, "given_up") == 0 ? CLI_DONE : CLI_FAILED;
    }
    show_moves(r);
    return CLI_LOOK_AGAIN;
}

static int look_at_moves(void *arg)
{
    struct rebalancing *r = arg;
    struct cli_answer answer = {0};
    struct mu_error err;
    int rc =
        cli_client_call(r->s->client, "GET", "/muster/rebalance", NULL, &answer, &err);
    json_auto_t *body =
        rc == 0 && answer.status == 200
            ? json_loadb(mu_buf_str(&answer.body), answer.body.len, 0, NULL)
            : NULL;
    mu_buf_release(&answer.body);
    if (rc == -ECANCELED) {
        return CLI_INTERRUPTED;
    }
    return body != NULL ? take_moves(r, json_object_get(body, "moves"))
                        : CLI_LOOK_NO_ANSWER;
}

static void report_moves(const struct rebalancing *r, int status)
{
    struct cli_session *s = r->s;
    size_t done = count_moves(r->moves, "done"), all = json_array_size(r->moves);
    size_t i;
    json_t *one;
    json_array_foreach (r->moves, i, one) {
        if (cli_is(one, "state", "given_up")) {
            cli_error(s, "The move of %s from %s was given up: %s.", cli_text(one, "app"),
                      host_of_move(one, "from"), cli_text(one, "why"));
        }
    }
    if (r->is_dropped || status == CLI_UNREACHABLE) {
        cli_error(s, "%s after at least %zu of %zu moves.",
                  r->is_dropped ? "The leader has changed"
                                : "The masters stopped responding",
                  done, all);
        cli_hint(s, "A new leader drops the other moves, and stops surplus instances. "
                    "Repeat the command to go on.");
    } else if (status == CLI_INTERRUPTED || status == CLI_TIMED_OUT) {
        cli_hint(s, "%s The moves continue, with %zu of %zu done.",
                 status == CLI_TIMED_OUT ? "Timed out." : "Stopped waiting.", done, all);
    } else if (!s->wants_json) {
        cli_say(s, "Moved %zu of %zu instance%s.", done, all, all == 1 ? "" : "s");
    }
}

/* Follow the moves of the plan, and put their last states into it. */
static int follow_moves(struct cli_session *s, json_t *plan)
{
    struct rebalancing r = {.s = s, .moves = json_incref(json_object_get(plan, "moves"))};
    cli_status_line_begin(&r.line, s, "The rebalancing");
    int status = cli_wait(&r.line, look_at_moves, &r);
    cli_status_line_clear(&r.line);
    report_moves(&r, status);
    cli_status_line_release(&r.line);
    (void)json_object_set_new(plan, "moves", r.moves);
    return status;
}

static int take_plan(struct cli_session *s, json_t *plan)
{
    const json_t *moves = json_object_get(plan, "moves");
    bool has_moves = json_array_size(moves) > 0;
    if (!s->wants_json && has_moves) {
        print_moves(s, moves);
        print_loads(s, moves);
    } else if (!s->wants_json) {
        cli_say(s, "No instance that may move would improve the balance.");
    }
    bool waits =
        has_moves && !cli_has(&s->args, CLI_DRY_RUN) && !cli_has(&s->args, CLI_DETACH);
    int status = waits ? follow_moves(s, plan) : CLI_DONE;
    if (cli_text(plan, "note")[0] != '\0') {
        cli_hint(s, "%s", cli_text(plan, "note"));
    }
    if (s->wants_json) {
        cli_print_json(s, json_incref(plan));
    }
    return status;
}

int cli_rebalance(struct cli_session *s)
{
    struct cli_reply r;
    int status = cli_ask(s, "POST",
                         cli_has(&s->args, CLI_DRY_RUN) ? "/muster/rebalance?dryRun=true"
                                                        : "/muster/rebalance",
                         NULL, &r);
    if (status == CLI_DONE && cli_reply_has_no_route(&r)) {
        cli_error(s, "'muster rebalance' needs a master that has 'muster' "
                     "in --api.");
        status = CLI_FAILED;
    } else if (status == CLI_DONE) {
        status = cli_reply_is_good(&r) ? take_plan(s, r.json) : cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    return status;
}
