/* See one_port.h. */
#include "cli/masters/one_port.h"

#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/connection/client.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/host/units.h"
#include "cli/masters/list.h"
#include "cli/session.h"
#include "join/one_port.h"
#include "join/roster_dir.h"

struct port_change {
    const struct cli_local *h;
    bool is_on;
};

/* Returns what cli_units_wait() expects. With CLI_DONE, *out_is_changed says whether the
 * master of this row runs as it should. */
static int ask_for_port(const struct port_change *c,
                        const json_t *row,
                        const char *method,
                        bool *out_is_changed,
                        struct mu_error *why)
{
    const char *host = cli_text(row, "host");
    mu_auto_free char *endpoint =
        cli_local_endpoint(cli_text(row, "address"), (uint32_t)cli_integer(row, "port"));
    struct cli_client *client = NULL;
    struct cli_answer answer = {0};
    int rc = cli_units_connect(c->h, endpoint, &client, why);
    rc = rc < 0 ? rc : cli_client_call(client, method, ONE_PORT_PATH, NULL, &answer, why);
    json_auto_t *body = json_loads(mu_buf_str(&answer.body), 0, NULL);
    mu_buf_release(&answer.body);
    cli_client_destroy(client);
    if (rc < 0 || answer.status == 503) {
        (void)mu_fail(why, MU_E_UNAVAILABLE, "Waiting for the master %s", host);
        return CLI_LOOK_AGAIN;
    }
    if (answer.status != 200) {
        (void)mu_fail(
            why, MU_E_INVALID, "The master %s cannot change its ports: %s", host,
            answer.status == 404 ? "upgrade it first." : cli_text(body, "message"));
        return CLI_FAILED;
    }
    if (!c->is_on && json_is_true(json_object_get(body, "port_is_taken"))) {
        (void)mu_fail(why, MU_E_EXISTS,
                      "The master %s cannot take Marathon's port, because an app or "
                      "another process uses it. Move that to another port first.",
                      host);
        return CLI_CONFLICT;
    }
    *out_is_changed = json_is_true(json_object_get(body, "one_port")) == c->is_on;
    return CLI_DONE;
}

/* Has a leader been elected, and can every master vote? */
static bool is_cluster_whole(const struct cli_local *h, const json_t *list)
{
    size_t i;
    const json_t *row;
    json_auto_t *status = cli_units_ask(h, "/muster/status");
    bool is_whole = json_is_object(json_object_get(status, "leader")) &&
                    json_is_true(json_object_get(list, "settled"));
    json_array_foreach (json_object_get(list, "masters"), i, row) {
        is_whole =
            is_whole && (cli_is(row, "state", "voting") || cli_is(row, "state", "spare"));
        /* Each master knows best about itself. The others may not have noticed its
         * restart yet. */
        json_auto_t *own = is_whole ? cli_master_peek(h, row, "/muster/masters") : NULL;
        is_whole = own != NULL &&
                   cli_find(json_object_get(own, "masters"), "state", "away") == NULL;
    }
    return is_whole;
}

static int look_at_ports(void *arg, struct mu_error *why)
{
    const struct port_change *c = arg;
    json_auto_t *list = cli_units_ask(c->h, "/muster/masters");
    /* The list is empty until a second master is invited. */
    json_auto_t *alone = json_pack("[{s:s, s:s, s:i}]", "host", "of this host", "address",
                                   cli_local_ip(c->h, CLI_MASTER, "127.0.0.1"), "port",
                                   (int)cli_local_port(c->h, CLI_MASTER));
    const json_t *rows = json_object_get(list, "masters"), *row, *next = NULL;
    size_t i;
    bool is_changed = false;
    rows = json_array_size(rows) > 0 ? rows : alone;
    json_array_foreach (rows, i, row) {
        int result = ask_for_port(c, row, "GET", &is_changed, why);
        if (result != CLI_DONE) {
            return result;
        }
        /* The leader comes last, so that one election is enough. */
        if (!is_changed &&
            (next == NULL || json_is_true(json_object_get(next, "is_leader")))) {
            next = row;
        }
    }
    if (!is_cluster_whole(c->h, list)) {
        (void)mu_fail(
            why, MU_E_UNAVAILABLE,
            "Waiting for a leader, and for all masters of 'muster master list'");
        return CLI_LOOK_AGAIN;
    }
    if (next == NULL) {
        return CLI_DONE;
    }
    int result = ask_for_port(c, next, c->is_on ? "PUT" : "DELETE", &is_changed, why);
    if (result != CLI_DONE) {
        return result;
    }
    (void)mu_fail(why, MU_E_UNAVAILABLE, "Restarting the master %s",
                  cli_text(next, "host"));
    return CLI_LOOK_AGAIN;
}

int cli_one_port_change(const struct cli_local *h, bool is_on)
{
    struct port_change c = {h, is_on};
    return cli_units_wait(h, CLI_MASTER, look_at_ports, &c);
}

int cli_master_one_port(struct cli_session *s)
{
    CLI_LOCAL(h, s);
    const char *word = s->args.words.v[0];
    bool is_on = strcmp(word, "on") == 0;
    if (!is_on && strcmp(word, "off") != 0) {
        cli_error(s, "Write 'on' or 'off', not '%s'.", word);
        return CLI_USAGE;
    }
    if (geteuid() != 0 || !roster_dir_is_managed(h.secure)) {
        cli_error(s,
                  "Run this as root on a master of a cluster of 'muster init --start'.");
        cli_hint(s, "In other clusters, restart each master %s the flag --one_port.",
                 is_on ? "with" : "without");
        return CLI_FAILED;
    }
    cli_local_read_flags(&h, CLI_MASTER);
    int result = cli_local_verdict(&h);
    result = result != CLI_DONE ? result : cli_one_port_change(&h, is_on);
    if (result != CLI_DONE) {
        return result;
    }
    if (s->wants_json) {
        cli_print_json(s, json_pack("{s:b}", "one_port", is_on));
    } else if (is_on) {
        cli_say(s,
                "The masters leave Marathon's port free. The web UI and all APIs are at "
                "port %u.",
                cli_local_port(&h, CLI_MASTER));
        cli_say(s,
                "Change each MUSTER_URL, script and bookmark that names the other port.");
    } else {
        cli_say(s, "The masters listen on Marathon's port too.");
    }
    return CLI_DONE;
}
