/* See drain.h. */
#include "cli/commands/drain.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include <muster/time.h>

#include "base/alloc.h"
#include "base/check.h"
#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/status_line.h"
#include "cli/people/credentials.h"
#include "cli/session.h"
#include "cli/volumes/backups.h"
#include "cli/volumes/operations.h"
#include "cli/volumes/titles.h"
#include "system/clock.h"

enum {
    REASONS_MAX = 5, /* lines that say what tasks wait for */
    TEXT_MAX_SIZE = 16 * 1024
};

/* ---- the host ---- */

static bool is_unreachable(const json_t *node)
{
    return cli_is(node, "status", "unreachable");
}

static bool is_connected(const json_t *node)
{
    return !is_unreachable(node) && !cli_is(node, "status", "away");
}

/* Return how many of the nodes have this host name or id. *out_found is one of them. */
static size_t count_named(const json_t *nodes, const char *wanted, json_t **out_found)
{
    size_t count = 0;
    size_t i;
    json_t *node;
    json_array_foreach (nodes, i, node) {
        if (cli_is(node, "id", wanted)) {
            *out_found = node;
            return 1;
        }
        if (cli_is(node, "hostname", wanted)) {
            *out_found = node;
            count++;
        }
    }
    return count;
}

int cli_find_node(struct cli_session *s,
                  const char *wanted,
                  bool prefers_dead,
                  json_t **out)
{
    json_t *answer;
    int status = cli_view_own(s, "/muster/nodes", &answer);
    if (status != CLI_DONE) {
        return status;
    }
    const json_t *live = json_object_get(answer, "nodes");
    const json_t *dead = json_object_get(answer, "unreachable");
    json_t *found = NULL;
    size_t count = count_named(prefers_dead ? dead : live, wanted, &found);
    if (count == 0) {
        count = count_named(prefers_dead ? live : dead, wanted, &found);
    }
    if (count == 0) {
        cli_error(s, "There is no node '%s'.", wanted);
        cli_hint(s, "'muster node list' shows all nodes.");
        status = CLI_NOT_FOUND;
    } else if (count > 1) {
        cli_error(s, "%zu agents run on '%s'. Name one by its id.", count, wanted);
        cli_hint(s, "'muster node list --json' shows the ids.");
        status = CLI_USAGE;
    } else {
        *out = json_incref(found);
    }
    json_decref(answer);
    return status;
}

/* Send a call of the operator API. The function releases `call`. */
static int operate(struct cli_session *s, json_t *call)
{
    struct cli_reply r;
    int status = cli_ask(s, "POST", "/muster/operator", call, &r);
    if (status == CLI_DONE && cli_reply_has_no_route(&r)) {
        cli_error(s, "'muster %s' needs a master that has 'muster' in --api.",
                  s->command->name);
        status = CLI_FAILED;
    } else if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    json_decref(call);
    return status;
}

/* The host does not answer, but the leader has not given up its link. */
static bool may_be_stalled(const json_t *node)
{
    return json_is_true(json_object_get(node, "connected"));
}

bool cli_node_is_live(const json_t *answer, const char *id)
{
    const json_t *node = cli_find(json_object_get(answer, "nodes"), "id", id);
    return node != NULL && (is_connected(node) || may_be_stalled(node));
}

int cli_node_mark_gone(struct cli_session *s, const char *id)
{
    return operate(s, json_pack("{s:s, s:{s:{s:s}}}", "type", "MARK_AGENT_GONE",
                                "mark_agent_gone", "agent_id", "value", id));
}

/* ---- waiting ---- */

struct drain {
    struct cli_session *s;
    struct cli_status_line line;
    const char *id, *host;
    int tasks;           /* how many tasks are left */
    bool is_unknown;     /* the master does not know the agent */
    bool is_late;        /* tasks were left when the deadline passed */
    int64_t deadline_ms; /* wall clock; 0: not known */
};

/* Append lines that explain why tasks are still on the host. Most tasks of an app have
 * the same reason, so leave out repeated lines. */
static void put_reasons(const json_t *tasks, struct mu_buf *out)
{
    json_t *seen = json_object();
    size_t i;
    json_t *task;
    json_array_foreach (tasks, i, task) {
        const char *app = cli_text(task, "app"), *why = cli_text(task, "why");
        const char *name = app[0] != '\0' ? app : cli_text(task, "id");
        const char *state =
            cli_is(task, "state", "killing") ? "being killed" : cli_text(task, "state");
        const char *job = cli_text(task, "job");
        bool may_finish = job[0] != '\0' && !cli_is(task, "state", "killing");
        mu_auto_free char *line =
            may_finish ? mu_xasprintf("The drain waits for a run of the job %s. To stop "
                                      "it now: muster job stop %s",
                                      job, job)
            : cli_is(task, "why_kind", "wait")
                ? mu_xasprintf("%s %s", name, why)
                : mu_xasprintf("%s is %s%s%s", name, state, why[0] != '\0' ? ": " : "",
                               why);
        if (json_object_get(seen, line) == NULL && json_object_size(seen) < REASONS_MAX) {
            (void)json_object_set_new(seen, line, json_true());
            (void)mu_buf_printf(out, "\n%s", line);
        }
    }
    json_decref(seen);
}

static void show(struct drain *d, const json_t *node)
{
    struct mu_buf text;
    mu_buf_init(&text, TEXT_MAX_SIZE);
    (void)mu_buf_printf(&text, "%d %s left on %s", d->tasks,
                        d->tasks == 1 ? "task is" : "tasks are", d->host);
    if (cli_is(node, "status", "away")) {
        (void)mu_buf_printf(&text, ". Its agent is away, and %s", cli_text(node, "why"));
    }
    put_reasons(json_object_get(node, "task_list"), &text);
    if (json_object_get(node, "address_wait") != NULL) {
        (void)mu_buf_printf(&text, "\nThe drain waits for %s.",
                            cli_text(node, "address_wait"));
    }
    if (d->deadline_ms != 0) {
        (void)mu_buf_printf(
            &text, "\nThe deadline %s %s. Then the master stops the tasks that are left.",
            d->is_late ? "was" : "is", cli_text(node, "drain_deadline"));
    }
    cli_status_line_show(&d->line, mu_buf_str(&text));
    mu_buf_release(&text);
}

/* The last tasks can end between two looks, so ask whether the agent is unreachable. */
static bool is_node_removed(const struct drain *d)
{
    json_auto_t *all = NULL;
    (void)cli_get(d->s, "/muster/nodes", &all); /* a failure leaves no list */
    const json_t *dead = json_object_get(all, "unreachable");
    return dead != NULL && cli_find(dead, "id", d->id) == NULL;
}

/* Returns CLI_DONE when the host has no tasks left, CLI_FAILED if the drain has stopped,
 * and CLI_LOOK_AGAIN while the drain continues. */
static int judge(struct drain *d, long http_status, const json_t *node)
{
    const char *status = cli_text(node, "status");
    if (http_status == 404) {
        /* With --gone, the agent disappears when it is drained. */
        bool is_free =
            cli_has(&d->s->args, CLI_GONE) && (d->tasks == 0 || is_node_removed(d));
        d->tasks = is_free ? 0 : d->tasks;
        d->is_unknown = true;
        return is_free ? CLI_DONE : CLI_FAILED;
    }
    /* A drained host has no deadline, so keep the last one. */
    int64_t deadline_ms;
    if (mu_time_parse(cli_text(node, "drain_deadline"), &deadline_ms, NULL) == 0) {
        d->deadline_ms = deadline_ms;
    }
    bool is_over = d->deadline_ms != 0 && d->deadline_ms <= rt_clock_wall_ms();
    d->is_late =
        d->is_late || (d->tasks > 0 && (is_over || cli_has(&d->s->args, CLI_FORCE)));
    d->tasks = (int)cli_integer(node, "tasks");
    if (strcmp(status, "drained") == 0) {
        bool has_visitors = json_object_get(node, "address_wait") != NULL;
        return cli_has(&d->s->args, CLI_GONE) || has_visitors ? CLI_LOOK_AGAIN : CLI_DONE;
    }
    return json_is_true(json_object_get(node, "deactivated")) ? CLI_LOOK_AGAIN
                                                              : CLI_FAILED;
}

/* Poll the state of the host. cli_wait() calls this function. */
static int look(void *arg)
{
    struct drain *d = arg;
    struct cli_answer answer = {0};
    struct mu_error err;
    mu_auto_free char *id = cli_encode(d->id);
    mu_auto_free char *path = mu_xasprintf("/muster/nodes/%s?limit=100", id);
    int status = cli_client_call(d->s->client, "GET", path, NULL, &answer, &err);
    int result = status == -ECANCELED ? CLI_INTERRUPTED : CLI_LOOK_NO_ANSWER;
    json_t *node = status == 0
                       ? json_loadb(mu_buf_str(&answer.body), answer.body.len, 0, NULL)
                       : NULL;
    if (json_is_object(node) && (answer.status == 200 || answer.status == 404)) {
        result = judge(d, answer.status, node);
    }
    if (result == CLI_LOOK_AGAIN) {
        show(d, node);
    }
    json_decref(node);
    mu_buf_release(&answer.body);
    return result;
}

static void print_result(const struct drain *d, const char *result)
{
    cli_print_json(d->s, json_pack("{s:s, s:s, s:s, s:i}", "node", d->id, "hostname",
                                   d->host, "result", result, "tasks", d->tasks));
}

static int report(struct drain *d, int status)
{
    struct cli_session *s = d->s;
    bool goes_on = status == CLI_INTERRUPTED || status == CLI_TIMED_OUT;
    if (s->wants_json) {
        print_result(d, status == CLI_DONE     ? "drained"
                        : status == CLI_FAILED ? "stopped"
                                               : "draining");
    }
    if (status == CLI_DONE && !s->wants_json) {
        cli_say(s, "%s is free: no task runs there, and none will start.", d->host);
        if (d->is_late) {
            cli_hint(s, "The master has stopped the last tasks without waiting for their "
                        "apps. 'muster status' shows which apps lack instances.");
        }
        if (!cli_has(&s->args, CLI_GONE)) {
            cli_hint(s, "To use it again: muster node undrain %s", d->host);
        } else {
            cli_credential_tell_removal(s, d->id, d->host);
        }
    } else if (status == CLI_FAILED && d->is_unknown) {
        cli_error(s, "%s is unreachable, or was removed from the cluster.", d->host);
        cli_hint(s,
                 "The drain is stored. If its agent comes back, its tasks must leave.");
        cli_hint(s, "If the host will not come back: muster node remove %s", d->host);
    } else if (status == CLI_FAILED) {
        cli_error(s, "%s is not being drained any more.", d->host);
        cli_hint(s, "Somebody has reactivated it, or another master leads now and the "
                    "masters do not store drains, because of --registry=in_memory.");
    } else if (status == CLI_UNREACHABLE) {
        cli_error(s, "No master has responded for a minute.");
        cli_hint(s, "The drain is stored, and the next leader will continue it.");
    } else if (goes_on) {
        cli_hint(s, "%s The drain continues, with %d task%s left.",
                 status == CLI_TIMED_OUT ? "Timed out." : "Stopped waiting.", d->tasks,
                 d->tasks == 1 ? "" : "s");
        cli_hint(s,
                 "To follow it again, repeat the command. To stop it: muster node "
                 "undrain %s",
                 d->host);
    }
    return status;
}

/* ---- commands ---- */

static void set_duration(json_t *object, const char *name, const char *text)
{
    if (text == NULL) {
        return;
    }
    uint64_t ms;
    int status = mu_duration_parse(text, &ms, NULL);
    MU_ASSERT(status == 0); /* the parser of the arguments has checked it */
    (void)json_object_set_new(object, name,
                              json_pack("{s:I, s:I}", "seconds", (json_int_t)(ms / 1000),
                                        "nanos", (json_int_t)(ms % 1000 * 1000000)));
}

static json_t *drain_call(const struct cli_session *s, const char *id)
{
    json_t *parameters = json_pack("{s:{s:s}, s:b}", "agent_id", "value", id, "mark_gone",
                                   cli_has(&s->args, CLI_GONE));
    set_duration(parameters, "max_grace_period", cli_value(&s->args, CLI_GRACE));
    set_duration(parameters, "deadline",
                 cli_has(&s->args, CLI_FORCE) ? "0s" : cli_value(&s->args, CLI_DEADLINE));
    return json_pack("{s:s, s:o}", "type", "DRAIN_AGENT", "drain_agent", parameters);
}

static int check_deadline(struct cli_session *s)
{
    if (cli_has(&s->args, CLI_FORCE) && cli_has(&s->args, CLI_DEADLINE)) {
        cli_error(s, "--force means --deadline=0s, so give only one of them.");
        return CLI_USAGE;
    }
    return CLI_DONE;
}

/* Name the volumes that become unavailable, and return whether there may be any. Kept
 * volumes matter only if the node is removed. */
static bool say_losses(struct cli_session *s, const char *id, bool is_removal)
{
    bool has_any = false;
    struct cli_reply r;
    if (cli_ask(s, "GET", "/muster/volumes", NULL, &r) == CLI_DONE &&
        cli_reply_is_good(&r)) {
        size_t i;
        json_t *volume;
        json_array_foreach (json_object_get(r.json, "volumes"), i, volume) {
            mu_auto_free char *app = cli_volume_scope(volume);
            const char *path = cli_volume_name(volume);
            if (!cli_is(volume, "node", id) || app[0] == '\0') {
                continue;
            }
            if (!cli_volume_is_given_up(volume)) {
                cli_hint(s, "%s has the volume '%s' on this host.", app, path);
                has_any = true;
            } else if (is_removal) {
                cli_hint(s,
                         "This host keeps a deleted or moved volume '%s' of %s. No "
                         "instance uses "
                         "it, but it cannot be restored after the host is removed.",
                         path, app);
                /* A move always leaves such a copy behind. */
                has_any |= !cli_has(&s->args, CLI_MOVE_VOLUMES);
            }
        }
    } else if (is_removal) {
        cli_hint(s, "The master does not list the volumes of this host.");
        has_any = true;
    }
    cli_reply_release(&r);
    return has_any;
}

static bool is_confirmed(struct cli_session *s, const char *host, const char *question)
{
    cli_hint(s,
             "Instances with persistent volumes on %s will start elsewhere with empty "
             "volumes. Those with the setting 'backup' wait instead, until you rebuild "
             "them from another database instance, or restore a backup if there is one. "
             "'muster status' then shows the command.",
             host);
    if (!cli_has(&s->args, CLI_YES) && !cli_confirm(s, question)) {
        cli_error(s, "%s was not removed.", host);
        return false;
    }
    return true;
}

static int look_for_life(void *arg)
{
    struct drain *d = arg;
    json_auto_t *all = NULL;
    int status = cli_get(d->s, "/muster/nodes", &all);
    const json_t *node = cli_find(json_object_get(all, "nodes"), "id", d->id);
    if (status != CLI_DONE || node == NULL) {
        return status;
    }
    if (is_connected(node)) {
        cli_error(d->s, "%s is responding again.", d->host);
        return CLI_FAILED;
    }
    return may_be_stalled(node) && !cli_has(&d->s->args, CLI_FORCE) ? CLI_LOOK_AGAIN
                                                                    : CLI_DONE;
}

/* A removal gives up the host's volumes, so seconds of silence are not enough for it. The
 * host may also have returned while the command asked its question. */
static int await_death(struct cli_session *s, const json_t *node)
{
    static const int signals[] = {SIGINT, 0};
    struct drain d = {
        .s = s, .id = cli_text(node, "id"), .host = cli_text(node, "hostname")};
    int status = look_for_life(&d);
    if (status == CLI_LOOK_AGAIN) {
        cli_hint(
            s,
            "%s may only be stalled. Waiting until it is unreachable, by default after "
            "75 seconds without a response. If you know that it is off, use --force.",
            d.host);
        cli_status_line_begin(&d.line, s, "The removal");
        cli_interrupt_open(&s->interrupt, signals);
        status = cli_wait(&d.line, look_for_life, &d);
        cli_interrupt_close(&s->interrupt);
        cli_status_line_release(&d.line);
    }
    if (status != CLI_DONE) {
        cli_error(s, "%s was not removed.", d.host);
    }
    return status;
}

static int remove_node(struct cli_session *s, const json_t *node)
{
    const char *id = cli_text(node, "id"), *host = cli_text(node, "hostname");
    /* A person is always asked, because the host may have volumes that the master does
     * not list. */
    bool asks = say_losses(s, id, true) ||
                (isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1);
    if (asks && !is_confirmed(s, host, "Is the host switched off for good?")) {
        return CLI_FAILED;
    }
    int status = await_death(s, node);
    status = status != CLI_DONE ? status : cli_node_mark_gone(s, id);
    if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_pack("{s:s, s:s, s:s}", "node", id, "hostname", host,
                                    "result", "removed"));
    } else if (status == CLI_DONE) {
        cli_say(s, "%s is removed from the cluster.", host);
        cli_credential_tell_removal(s, id, host);
    }
    return status;
}

static int drain_node(struct cli_session *s, const json_t *node)
{
    /* Ctrl-C stops waiting, and then the command says how to go on. */
    static const int signals[] = {SIGINT, 0};
    struct drain d = {.s = s,
                      .id = cli_text(node, "id"),
                      .host = cli_text(node, "hostname"),
                      .tasks = (int)cli_integer(node, "tasks")};
    /* The moves come first, so that the drain's deadline cannot cut one. */
    cli_status_line_begin(&d.line, s, "The move");
    int status = cli_has(&s->args, CLI_MOVE_VOLUMES)
                     ? cli_volumes_move_away(&d.line, d.id)
                     : CLI_DONE;
    uint64_t moving_ms = rt_clock_now_ms() - d.line.began_ms;
    cli_status_line_release(&d.line);
    if (status != CLI_DONE) {
        if (s->wants_json) {
            print_result(&d, "not begun");
        }
        cli_hint(s, "The drain has not begun. To go on, repeat the command.");
        return status;
    }
    if (cli_has(&s->args, CLI_GONE) && say_losses(s, d.id, true) &&
        !is_confirmed(s, d.host, "Remove the host after the drain?")) {
        return CLI_FAILED;
    }
    /* Without a minimumHealthCapacity, as from Compose, nothing waits or says why. */
    if (!cli_has(&s->args, CLI_GONE) && say_losses(s, d.id, false)) {
        cli_hint(s, "Instances that use these volumes cannot start on another host. Once "
                    "stopped, they stay down until the host is undrained.");
    }
    status = operate(s, drain_call(s, d.id));
    if (status == CLI_DONE && cli_has(&s->args, CLI_DETACH)) {
        if (s->wants_json) {
            print_result(&d, "draining");
        } else {
            cli_say(s, "%s is being drained. 'muster node list' shows it.", d.host);
            cli_hint(s, "At the deadline of the drain, the master stops the tasks that "
                        "are left.");
        }
    } else if (status == CLI_DONE) {
        cli_status_line_begin(&d.line, s, "The drain");
        d.line.began_ms -= moving_ms; /* --timeout covers both */
        cli_interrupt_open(&s->interrupt, signals);
        status = cli_wait(&d.line, look, &d);
        cli_status_line_clear(&d.line);
        status = report(&d, status);
        cli_interrupt_close(&s->interrupt);
        cli_status_line_release(&d.line);
    }
    return status;
}

int cli_node_drain(struct cli_session *s)
{
    json_t *node = NULL;
    int status = check_deadline(s);
    status =
        status != CLI_DONE ? status : cli_find_node(s, s->args.words.v[0], false, &node);
    if (status != CLI_DONE) {
        return status;
    }
    /* The drain of a dead host never ends, so the host would never be removed. */
    bool is_removal = is_unreachable(node) && cli_has(&s->args, CLI_GONE);
    if (is_unreachable(node) && cli_has(&s->args, CLI_MOVE_VOLUMES)) {
        cli_error(s, "%s is unreachable, so its volumes cannot move.",
                  cli_text(node, "hostname"));
        json_decref(node);
        return CLI_FAILED;
    }
    status = is_removal ? remove_node(s, node) : drain_node(s, node);
    json_decref(node);
    return status;
}

int cli_node_remove(struct cli_session *s)
{
    json_t *node;
    int status = cli_find_node(s, s->args.words.v[0], true, &node);
    if (status != CLI_DONE) {
        return status;
    }
    if (is_connected(node)) {
        cli_error(s, "%s does not count as dead: its agent is connected.",
                  cli_text(node, "hostname"));
        cli_hint(s,
                 "If it has just lost its power or network, the leader still waits for a "
                 "response to its pings for a few seconds. Repeat the command then.");
        cli_hint(s,
                 "If it runs, move its tasks and data away and remove it: muster node "
                 "drain %s --gone --move-volumes",
                 s->args.words.v[0]);
        cli_hint(s, "If it was reinstalled, its old agent is removed already.");
        status = CLI_FAILED;
    } else {
        status = remove_node(s, node);
    }
    json_decref(node);
    return status;
}

int cli_node_undrain(struct cli_session *s)
{
    json_t *node;
    int status = cli_find_node(s, s->args.words.v[0], false, &node);
    if (status != CLI_DONE) {
        return status;
    }
    /* `force` also stops a drain that is still under way. */
    status = operate(s, json_pack("{s:s, s:{s:{s:s}, s:b}}", "type", "REACTIVATE_AGENT",
                                  "reactivate_agent", "agent_id", "value",
                                  cli_text(node, "id"), "force", true));
    if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_pack("{s:s, s:s, s:s}", "node", cli_text(node, "id"),
                                    "hostname", cli_text(node, "hostname"), "result",
                                    "active"));
    } else if (status == CLI_DONE) {
        cli_say(s, "%s takes tasks again.", cli_text(node, "hostname"));
    }
    json_decref(node);
    return status;
}

/* Returns NULL after it has printed an error. */
static json_t *find_refused_host(struct cli_session *s, const json_t *clones)
{
    const char *word = s->args.words.v[0];
    size_t i;
    json_t *row, *found = NULL;
    json_array_foreach (clones, i, row) {
        if (!cli_is(row, "hostname", word) && !cli_is(row, "id", word)) {
            continue;
        }
        if (found != NULL) {
            cli_error(
                s, "Several refused hosts are called '%s'. Name the agent id %s or %s.",
                word, cli_text(found, "id"), cli_text(row, "id"));
            return NULL;
        }
        found = row;
    }
    if (found == NULL) {
        cli_error(s, "No host '%s' waits for a confirmation.", word);
        cli_hint(s, "Start its agent. 'muster status' names the hosts that are refused.");
    }
    return found;
}

int cli_node_confirm(struct cli_session *s)
{
    json_auto_t *nodes = NULL;
    int status = cli_get(s, "/muster/nodes", &nodes);
    if (status != CLI_DONE) {
        return status;
    }
    json_t *host = find_refused_host(s, json_object_get(nodes, "clones"));
    if (host == NULL) {
        return CLI_NOT_FOUND;
    }
    status =
        operate(s, json_pack("{s:s, s:{s:{s:s}, s:{s:s, s:s}}}", "type",
                             "REACTIVATE_AGENT", "reactivate_agent", "agent_id", "value",
                             cli_text(host, "id"), "machine", "hostname",
                             cli_text(host, "hostname"), "ip", cli_text(host, "ip")));
    if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_incref(host));
    } else if (status == CLI_DONE) {
        cli_say(s, "%s may take the place of %s. 'muster node list' shows when it has.",
                cli_text(host, "hostname"), cli_text(host, "original"));
    }
    return status;
}
