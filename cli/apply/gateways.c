/* See gateways.h. */
#include "cli/apply/gateways.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/apply/web_ports.h"
#include "cli/command.h"
#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/output/service_name.h"
#include "cli/output/status_line.h"
#include "cli/session.h"
#include "system/clock.h"

/* For a gateway that is behind, and for a port that changes hands. */
enum { HOSTS_PATIENCE_MS = 15 * 1000, PORT_PATIENCE_MS = 5 * 1000 };

struct gateway_look {
    struct cli_status_line line;
    const json_t *app;
    bool is_released, only_warns;
    struct cli_reply reply;
};

static int public_number(const json_t *entry)
{
    return (int)cli_integer(entry, "public");
}

static const char *protocol_suffix(const json_t *entry)
{
    return cli_is(entry, "protocol", "udp") ? "/udp" : "";
}

static bool publishes(const json_t *app)
{
    size_t i;
    const json_t *entry;
    bool has = false;
    json_array_foreach (json_object_get(app, "expose"), i, entry) {
        has = has || public_number(entry) > 0;
    }
    return has;
}

static const json_t *service_member(const json_t *answer, const char *key)
{
    return json_object_get(json_array_get(json_object_get(answer, "services"), 0), key);
}

/* Hosts of all versions tell of a closed port only in a sentence. host NULL: any. */
static const json_t *
problem_of_port(const json_t *answer, const json_t *entry, const char *host)
{
    size_t i;
    const json_t *problem;
    mu_auto_free char *words =
        mu_xasprintf("public port %d%s ", public_number(entry), protocol_suffix(entry));
    json_array_foreach (service_member(answer, "problems"), i, problem) {
        if ((host == NULL || cli_is(problem, "host", host)) &&
            strstr(cli_text(problem, "text"), words) != NULL) {
            return problem;
        }
    }
    return NULL;
}

static bool is_port_open(const json_t *answer, const json_t *entry)
{
    size_t i;
    const json_t *address;
    mu_auto_free char *end =
        mu_xasprintf(":%d%s", public_number(entry), protocol_suffix(entry));
    json_array_foreach (service_member(answer, "addresses"), i, address) {
        const char *colon = strrchr(cli_text(address, "text"), ':');
        if (cli_is(address, "kind", "public") && colon != NULL &&
            strcmp(colon, end) == 0 && json_is_true(json_object_get(address, "served")) &&
            problem_of_port(answer, entry, cli_text(address, "gateway")) == NULL) {
            return true;
        }
    }
    return public_number(entry) <= 0;
}

static int look_at_gateways(void *arg)
{
    struct gateway_look *l = arg;
    size_t i;
    const json_t *one;
    mu_auto_free char *id = cli_encode(cli_text(l->app, "id"));
    mu_auto_free char *path = mu_xasprintf("/muster/services?app=%s", id);
    cli_reply_release(&l->reply);
    int status =
        cli_ask(l->line.s, "GET", l->is_released ? path : "/muster/services?view=hosts",
                NULL, &l->reply);
    if (status != CLI_DONE || (l->reply.status >= 502 && l->reply.status <= 504)) {
        return status != CLI_DONE ? status : CLI_LOOK_NO_ANSWER;
    }
    bool has_gateway = cli_integer(l->reply.json, "gateway_count") > 0;
    /* A cluster that has only just started has no agent yet. */
    uint64_t patience_ms = has_gateway || l->only_warns ? 0 : PORT_PATIENCE_MS;
    json_array_foreach (json_object_get(l->app, "expose"), i, one) {
        if (l->is_released && has_gateway && !is_port_open(l->reply.json, one)) {
            patience_ms = PORT_PATIENCE_MS;
        }
    }
    json_array_foreach (json_object_get(l->reply.json, "hosts"), i, one) {
        if (l->is_released && json_is_true(json_object_get(one, "gateway")) &&
            json_is_false(json_object_get(one, "up_to_date"))) {
            patience_ms = HOSTS_PATIENCE_MS;
        }
    }
    if (rt_clock_now_ms() - l->line.began_ms >= patience_ms) {
        return CLI_DONE;
    }
    cli_status_line_show(&l->line, "Waiting for the gateways");
    return CLI_LOOK_AGAIN;
}

/* The caller releases l->reply. Masters without services have no gateways. */
static int ask_gateways(struct cli_session *s, struct gateway_look *l)
{
    cli_status_line_begin(&l->line, s, "The published ports");
    int status = cli_wait(&l->line, look_at_gateways, l);
    cli_status_line_clear(&l->line);
    cli_status_line_release(&l->line);
    return status != CLI_DONE || cli_reply_is_good(&l->reply) || l->reply.status == 404
               ? status
               : cli_reply_explain(s, &l->reply);
}

/* Return a row of "kept_ports" if all gateways keep the port, or else NULL. */
static const json_t *kept_everywhere(const json_t *answer, const json_t *entry)
{
    size_t i, k;
    const json_t *host, *row, *found = NULL;
    json_array_foreach (json_object_get(answer, "hosts"), i, host) {
        if (!json_is_true(json_object_get(host, "gateway"))) {
            continue;
        }
        found = NULL;
        json_array_foreach (json_object_get(host, "kept_ports"), k, row) {
            found = cli_integer(row, "port") == public_number(entry) ? row : found;
        }
        if (found == NULL) {
            break;
        }
    }
    return protocol_suffix(entry)[0] == '\0' ? found : NULL;
}

static void hint_at_other_port(struct cli_session *s, const json_t *entry)
{
    int port = public_number(entry);
    cli_hint(s, "Publish it at another number, which the project remembers: --port %d=%d",
             port,
             port < 1024    ? port + 8000 + (port == 80)
             : port == 5050 ? 5055
                            : port + 1);
}

static bool
can_open_ports(struct cli_session *s, const json_t *answer, const json_t *app, bool warns)
{
    size_t i;
    const json_t *entry;
    const char *id = cli_service_name(s, cli_text(app, "id")),
               *start = warns ? "Warning: " : "";
    bool can = true;
    if (cli_integer(answer, "gateway_count") == 0) {
        (warns ? cli_hint : cli_error)(
            s, "%s%s publishes a port, but no host is a gateway.", start, id);
        cli_hint(s, "Start an agent with --gateway. If one has it, 'muster service list' "
                    "says what it lacks.");
        return false;
    }
    json_array_foreach (json_object_get(app, "expose"), i, entry) {
        const json_t *kept = kept_everywhere(answer, entry);
        if (kept == NULL) {
            continue;
        }
        can = false;
        (warns ? cli_hint : cli_error)(
            s, "%s%s publishes port %d, which every gateway keeps for %s.", start, id,
            public_number(entry), cli_text(kept, "for"));
        hint_at_other_port(s, entry);
        if (cli_is(kept, "flag", "--marathon_port")) {
            cli_hint(s,
                     "Or free the port: run 'muster master one-port on' on a master, or "
                     "start the masters with --one_port or another --marathon_port.");
        } else if (json_object_get(kept, "flag") != NULL) {
            cli_hint(s, "Or move Muster's port: start %s with another %s.",
                     cli_text(kept, "for"), cli_text(kept, "flag"));
        }
    }
    return can;
}

int cli_gateways_check(struct cli_session *s, const json_t *group, const json_t *diff)
{
    size_t i;
    const json_t *app;
    bool warns = cli_skips_guard(&s->args, GUARD_PORTS) || s->mode == CLI_MODE_COMPARE;
    struct gateway_look l = {.only_warns = warns};
    bool can = true;
    int status = CLI_DONE;
    json_array_foreach (json_object_get(group, "apps"), i, app) {
        if (l.app == NULL && publishes(app)) {
            l.app = app;
            status = ask_gateways(s, &l);
        }
        if (status == CLI_DONE && publishes(app)) {
            can = can_open_ports(s, l.reply.json, app, warns) && can;
        }
    }
    cli_reply_release(&l.reply);
    if (status == CLI_DONE && cli_web_ports_report_conflicts(s, group, diff, warns)) {
        can = false;
    }
    if (!can && !warns) {
        cli_hint(s, "Nothing is changed. To deploy anyway, add --allow-closed-ports.");
        return CLI_FAILED;
    }
    return status;
}

/* Whether a gateway leads clients to an instance on another host. */
static bool crosses_hosts(const json_t *answer, bool prefers_own_host)
{
    size_t i, k;
    const json_t *host, *instance;
    json_array_foreach (json_object_get(answer, "hosts"), i, host) {
        bool has_own = false, has_other = false;
        json_array_foreach (service_member(answer, "instances"), k, instance) {
            bool is_own = cli_is(instance, "host", cli_text(host, "host"));
            has_own |= is_own;
            has_other |= !is_own;
        }
        if (json_is_true(json_object_get(host, "gateway")) && has_other &&
            !(has_own && prefers_own_host)) {
            return true;
        }
    }
    return false;
}

/* Whether a header tells the app the addresses of this port's clients. */
static bool has_address_header(const json_t *app, const json_t *port)
{
    size_t i;
    const json_t *entry;
    json_array_foreach (json_object_get(app, "expose"), i, entry) {
        if (json_equal(json_object_get(entry, "port"), port) &&
            (strncmp(cli_text(entry, "protocol"), "http", 4) == 0 ||
             json_object_get(entry, "host") != NULL ||
             json_is_true(json_object_get(entry, "proxyProtocol")))) {
            return true;
        }
    }
    return false;
}

static bool has_role_check(const json_t *app, const json_t *port)
{
    size_t i;
    const json_t *entry;
    json_array_foreach (json_object_get(app, "expose"), i, entry) {
        if (json_equal(json_object_get(entry, "port"), port) &&
            json_object_get(entry, "roleCheck") != NULL) {
            return true;
        }
    }
    return false;
}

/* Return how the app can see the clients of this entry, or NULL if it does. */
static const char *way_to_clients(const struct cli_session *s,
                                  const json_t *answer,
                                  const json_t *app,
                                  const json_t *entry)
{
    bool is_tcp = protocol_suffix(entry)[0] == '\0';
    const json_t *direct = json_object_get(app, "directClients");
    if (public_number(entry) <= 0 || json_is_false(direct) ||
        json_is_true(json_object_get(entry, "loopback")) ||
        has_address_header(app, json_object_get(entry, "port"))) {
        return NULL;
    }
    if (has_role_check(app, json_object_get(entry, "port"))) {
        return "'roleCheck' needs the gateway's proxy.";
    }
    if (is_tcp && direct == NULL) {
        return "In the private network, 'x-muster: {directClients: "
               "true}' shows it. The port then bypasses the host's firewall, as under "
               "Docker.";
    }
    if (json_object_get(entry, "allowFrom") != NULL ||
        json_object_get(entry, "timeoutSeconds") != NULL) {
        return "'allowFrom' and 'timeoutSeconds' need the gateway's proxy.";
    }
    /* This is true of nearly every published port in a cluster of several hosts. */
    if (s->is_brief || !crosses_hosts(answer, is_tcp && json_is_true(json_object_get(
                                                            app, "everyHost")))) {
        return NULL;
    }
    return is_tcp ? "It does only if the instance is on the host that the client "
                    "connects to. Keep it there with 'deploy.placement', or use "
                    "'deploy.mode: global'."
                  : "It does only if the instance is on the host that the client "
                    "connects to. Keep it there with 'deploy.placement'.";
}

static void
warn_of_hidden_clients(struct cli_session *s, const json_t *answer, const json_t *app)
{
    size_t i;
    const json_t *entry;
    json_array_foreach (json_object_get(app, "expose"), i, entry) {
        const char *way = way_to_clients(s, answer, app, entry);
        if (way == NULL) {
            continue;
        }
        cli_hint(s, "Warning: %s does not see each client's address at port %d%s. %s",
                 cli_service_name(s, cli_text(app, "id")), public_number(entry),
                 protocol_suffix(entry), way);
        cli_hint(s, "  %s'x-muster: {directClients: false}' turns off this warning.",
                 protocol_suffix(entry)[0] != '\0'
                     ? ""
                     : "With 'app_protocol: http' the port gets X-Forwarded-For, and "
                       "with 'proxyProtocol' in 'x-muster.expose' the PROXY protocol. ");
        return;
    }
}

int cli_gateways_confirm(struct cli_session *s, const json_t *group)
{
    size_t i, k;
    const json_t *app, *entry;
    bool is_closed = false;
    int status = CLI_DONE;
    json_array_foreach (json_object_get(group, "apps"), i, app) {
        if (status != CLI_DONE || !publishes(app) || cli_has(&s->args, CLI_DETACH)) {
            continue;
        }
        struct gateway_look l = {.app = app, .is_released = true};
        status = ask_gateways(s, &l);
        json_array_foreach (json_object_get(app, "expose"), k, entry) {
            if (status != CLI_DONE || is_port_open(l.reply.json, entry)) {
                continue;
            }
            const json_t *problem = problem_of_port(l.reply.json, entry, NULL);
            const char *host = cli_text(problem, "host");
            is_closed = true;
            cli_error(s,
                      "%s is deployed, but no gateway has opened its port %d%s. %s%s%s",
                      cli_service_name(s, cli_text(app, "id")), public_number(entry),
                      protocol_suffix(entry), host, host[0] != '\0' ? ": " : "",
                      problem != NULL ? cli_text(problem, "text")
                                      : "See 'muster service list'.");
            hint_at_other_port(s, entry);
        }
        if (status == CLI_DONE && !is_closed) {
            warn_of_hidden_clients(s, l.reply.json, app);
        }
        cli_reply_release(&l.reply);
    }
    return status == CLI_DONE && is_closed ? CLI_FAILED : status;
}

/* The release has succeeded, so a master that does not answer is no error. */
static int look_for_late_gateway(void *arg)
{
    struct cli_status_line *line = arg;
    struct cli_answer answer = {0};
    struct mu_error err;
    int rc =
        cli_client_peek(line->s->client, "/muster/services?view=hosts", &answer, &err);
    json_auto_t *json =
        rc == 0 ? json_loadb(mu_buf_str(&answer.body), answer.body.len, 0, NULL) : NULL;
    mu_buf_release(&answer.body);
    size_t i;
    const json_t *host;
    json_array_foreach (json_object_get(json, "hosts"), i, host) {
        if (json_is_true(json_object_get(host, "gateway")) &&
            json_is_false(json_object_get(host, "up_to_date")) &&
            rt_clock_now_ms() - line->began_ms < HOSTS_PATIENCE_MS) {
            if (line->s->err.is_terminal) {
                cli_status_line_show(line, "Waiting for the gateways");
            }
            return CLI_LOOK_AGAIN;
        }
    }
    return CLI_DONE;
}

void cli_gateways_await(struct cli_session *s, const json_t *diff)
{
    size_t i, k;
    const json_t *app, *change;
    /* A deployment ends only when the gateways have its instances. */
    bool exposes = s->skips_watch && json_is_true(json_object_get(diff, "changed"));
    json_array_foreach (json_object_get(diff, "apps"), i, app) {
        json_array_foreach (json_object_get(app, "changes"), k, change) {
            exposes = exposes || strncmp(cli_text(change, "member"), "expose", 6) == 0;
        }
    }
    if (exposes && !cli_has(&s->args, CLI_DETACH)) {
        struct cli_status_line line;
        cli_status_line_begin(&line, s, "The published ports");
        (void)cli_wait(&line, look_for_late_gateway, &line); /* the result stands */
        cli_status_line_clear(&line);
        cli_status_line_release(&line);
    }
}
