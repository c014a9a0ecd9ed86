/* See network.h. docs/reference/muster-api.md describes the answers. */
#include "cli/commands/network.h"

#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/commands/services.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "os/beyond_posix.h"

/* Writes *out only on success. With --json, it prints the answer. */
static int
ask_network(struct cli_session *s, const char *method, const char *path, json_t **out)
{
    struct cli_reply r;
    int status = cli_ask(s, method, path, NULL, &r);
    if (status == CLI_DONE && cli_reply_has_no_route(&r)) {
        cli_error(s, "This master has no private network. It lacks "
                     "'services' in --api.");
        status = CLI_FAILED;
    } else if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    } else if (status == CLI_DONE) {
        *out = json_incref(r.json);
        if (s->wants_json) {
            cli_print_json(s, json_incref(r.json));
        }
    }
    cli_reply_release(&r);
    return status;
}

static void say_section(struct cli_session *s, const char *title, const json_t *texts)
{
    if (json_array_size(texts) > 0) {
        cli_say(s, "%s", "");
        cli_say_titled(s, title, texts);
    }
}

/* Several hosts or pairs may have the same sentence. */
static void add_sentence(json_t *texts, json_t *text)
{
    bool is_new = json_is_string(text);
    for (size_t k = 0; is_new && k < json_array_size(texts); k++) {
        is_new = !json_equal(json_array_get(texts, k), text);
    }
    if (is_new) {
        (void)json_array_append(texts, text);
    }
}

static int compare_by_hosts(const void *a, const void *b)
{
    static const char *const keys[] = {"hostname", "from", "to"};
    int order = 0;
    for (size_t k = 0; order == 0 && k < MU_COUNT_OF(keys); k++) {
        order = os_compare_numbered(cli_text(*(json_t *const *)a, keys[k]),
                                    cli_text(*(json_t *const *)b, keys[k]));
    }
    return order;
}

/* The caller frees the list, which ends with NULL and borrows the rows. */
static json_t **sorted_by_hosts(const json_t *rows)
{
    json_t **all = mu_xcalloc(json_array_size(rows) + 1, sizeof(json_t *));
    for (size_t k = 0; k < json_array_size(rows); k++) {
        all[k] = json_array_get(rows, k);
    }
    qsort(all, json_array_size(rows), sizeof(json_t *), compare_by_hosts);
    return all;
}

static void add_mtu(struct cli_table *t, const json_t *row)
{
    int mtu = (int)cli_integer(row, "mtu");
    cli_table_addf(t, CLI_PLAIN, "%.0d", mtu); /* 0 leaves the cell empty */
}

/* ---- show ---- */

static void add_network_host(struct cli_table *t, const json_t *host)
{
    mu_auto_free char *blocks = cli_joined(json_object_get(host, "blocks"));
    bool has_obstacle = cli_text(host, "obstacle")[0] != '\0';
    bool is_native_only = cli_text(host, "engine_obstacle")[0] != '\0';
    cli_table_add(t, CLI_BOLD, cli_text(host, "hostname"));
    cli_table_add(t, has_obstacle || is_native_only ? CLI_RED : CLI_GREEN,
                  has_obstacle     ? "not ready"
                  : is_native_only ? "native only"
                                   : "ready");
    cli_table_addf(t, CLI_PLAIN, "%d", (int)cli_integer(host, "tasks"));
    cli_table_add(t, CLI_PLAIN, blocks);
    cli_table_add(t, CLI_PLAIN, cli_text(host, "endpoint"));
    cli_table_add(t, CLI_PLAIN, cli_text(host, "tunnel"));
    add_mtu(t, host);
}

static void say_network(struct cli_session *s, const json_t *answer)
{
    static const struct cli_column columns[] = {
        {.title = "HOST"},
        {.title = "STATE"},
        {.title = "TASKS", .is_right = true},
        {.title = "ADDRESSES", .can_shrink = true},
        {.title = "ENDPOINT"},
        {.title = "TUNNEL"},
        {.title = "MTU", .is_right = true},
    };
    if (!json_is_true(json_object_get(answer, "enabled"))) {
        cli_say(s, "The private network is off: the masters have --no-private_network.");
        return;
    }
    cli_say(s, "%-10s %s%s", "Range", cli_text(answer, "range"),
            json_is_false(json_object_get(answer, "is_in_use")) ? ", not in use yet"
                                                                : "");
    cli_say(s, "%-10s %s", "Groups",
            json_is_true(json_object_get(answer, "isolate_groups"))
                ? "closed to each other, unless an app has reachableFrom"
                : "Compose projects in it are closed. Other apps are open at their known "
                  "ports, unless they have reachableFrom");
    struct cli_table t;
    mu_auto_free json_t **hosts = sorted_by_hosts(json_object_get(answer, "hosts"));
    json_auto_t *problems = json_array();
    (void)json_array_extend(problems, json_object_get(answer, "problems"));
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    for (json_t **host = hosts; *host != NULL; host++) {
        add_network_host(&t, *host);
        add_sentence(problems, json_object_get(*host, "obstacle"));
        add_sentence(problems, json_object_get(*host, "engine_obstacle"));
    }
    if (t.cells.count > 0) {
        cli_say(s, "%s", "");
        cli_print_table(s, &t);
    } else {
        cli_table_release(&t);
        cli_say(s, "%-10s %s", "Hosts", "none");
    }
    say_section(s, "Problems", problems);
    say_section(s, "Advice", json_object_get(answer, "advice"));
}

int cli_network_show(struct cli_session *s)
{
    json_auto_t *answer = NULL;
    int status = ask_network(s, "GET", "/muster/network", &answer);
    if (status == CLI_DONE && !s->wants_json) {
        say_network(s, answer);
    }
    return status;
}

/* ---- check ---- */

static void add_pair(struct cli_table *t, const json_t *pair)
{
    mu_auto_free char *state = mu_xstrdup(cli_text(pair, "state"));
    for (char *c = state; (c = strchr(c, '_')) != NULL;) {
        *c = ' ';
    }
    cli_table_add(t, CLI_PLAIN, cli_text(pair, "from"));
    cli_table_add(t, CLI_PLAIN, cli_text(pair, "to"));
    cli_table_add(t, cli_is(pair, "state", "good") ? CLI_GREEN : CLI_RED, state);
    if (cli_number(pair, "round_trip_ms") > 0) {
        cli_table_addf(t, CLI_PLAIN, "%.1f ms", cli_number(pair, "round_trip_ms"));
    } else {
        cli_table_add(t, CLI_PLAIN, "");
    }
    add_mtu(t, pair);
    if (json_object_get(pair, "loss_percent") != NULL && cli_integer(pair, "mtu") > 0) {
        cli_table_addf(t, CLI_PLAIN, "%.0f%%", cli_number(pair, "loss_percent"));
    } else {
        cli_table_add(t, CLI_PLAIN, "");
    }
}

int cli_network_check(struct cli_session *s)
{
    static const struct cli_column columns[] = {
        {.title = "FROM"},
        {.title = "TO"},
        {.title = "STATE"},
        {.title = "ROUND TRIP", .is_right = true},
        {.title = "MTU", .is_right = true},
        {.title = "LOSS", .is_right = true},
    };
    json_auto_t *answer = NULL, *problems = json_array();
    int status = ask_network(s, "POST", "/muster/network/check", &answer);
    struct cli_table t;
    mu_auto_free json_t **pairs = sorted_by_hosts(json_object_get(answer, "pairs"));
    (void)json_array_extend(problems, json_object_get(answer, "problems"));
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    for (json_t **pair = pairs; *pair != NULL; pair++) {
        add_pair(&t, *pair);
        add_sentence(problems, json_object_get(*pair, "text"));
        status = cli_is(*pair, "state", "good") ? status : CLI_DIFFERENT;
    }
    status = cli_integer(answer, "hindered_hosts") > 0 ? CLI_DIFFERENT : status;
    if (answer == NULL || s->wants_json) {
        cli_table_release(&t);
        return status;
    }
    if (t.cells.count > 0) {
        cli_print_table(s, &t);
    } else {
        cli_table_release(&t);
        cli_say(
            s, "%s",
            json_is_false(json_object_get(answer, "is_in_use"))
                ? "No app uses the private network, so the hosts have no tunnels yet."
                : "No connection problems between hosts. A single host needs no tunnel.");
    }
    say_section(s, "Problems", problems);
    return status;
}

/* ---- why ---- */

/* Cut ":PORT[/udp]" off the target, and return it as a part of a query. NULL: it is bad.
 */
static char *take_port(char *target)
{
    char *port = strchr(target, ':');
    if (port == NULL) {
        return mu_xstrdup("");
    }
    *port++ = '\0';
    char *slash = strchr(port, '/');
    const char *protocol = slash != NULL ? slash + 1 : "tcp";
    if (slash != NULL) {
        *slash = '\0';
    }
    uint64_t number = 0;
    bool is_good = mu_parse_u64(port, &number, NULL) == 0 && number > 0 &&
                   number <= UINT16_MAX &&
                   (strcmp(protocol, "tcp") == 0 || strcmp(protocol, "udp") == 0);
    return is_good ? mu_xasprintf("&port=%u&protocol=%s", (unsigned)number, protocol)
                   : NULL;
}

int cli_network_why(struct cli_session *s)
{
    const char *source = s->args.words.v[0];
    mu_auto_free char *target = mu_xstrdup(s->args.words.v[1]);
    mu_auto_free char *port = take_port(target);
    if (port == NULL || target[0] == '\0') {
        cli_error(
            s, "'%s' is not APP, APP:PORT or APP:PORT/udp, with a port from 1 to 65535.",
            s->args.words.v[1]);
        return CLI_USAGE;
    }
    bool is_place = strcmp(source, "host") == 0 || strcmp(source, "outside") == 0;
    mu_auto_free char *from_id = is_place ? mu_xstrdup(source) : cli_app_id(source);
    mu_auto_free char *to_id = cli_app_id(target);
    mu_auto_free char *from = cli_encode(from_id);
    mu_auto_free char *to = cli_encode(to_id);
    mu_auto_free char *path =
        mu_xasprintf("/muster/network/why?from=%s&to=%s%s", from, to, port);
    json_auto_t *answer = NULL;
    int status = ask_network(s, "GET", path, &answer);
    if (status != CLI_DONE) {
        return status;
    }
    bool is_allowed = json_is_true(json_object_get(answer, "allowed"));
    if (!s->wants_json) {
        mu_auto_free char *ports = cli_joined(json_object_get(answer, "known_ports"));
        cli_say(s, "%s. %s", is_allowed ? "Allowed" : "Denied", cli_text(answer, "text"));
        if (cli_is(answer, "access", "known_ports")) {
            cli_say(s, "Known ports: %s", ports[0] != '\0' ? ports : "none");
        }
    }
    return is_allowed ? CLI_DONE : CLI_DIFFERENT;
}
