/* See maintenance.h. */
#include "cli/compose/maintenance.h"

#include <string.h>

#include <muster/time.h>

#include "base/alloc.h"
#include "cli/commands/progress.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/status_line.h"
#include "cli/projects/requests.h"
#include "cli/user_files.h"
#include "system/clock.h"

enum { GATEWAYS_PATIENCE_MS = 15 * 1000 };

void verb_remind_of_maintenance(struct cli_session *s, const json_t *project)
{
    if (json_object_get(project, "maintenance") != NULL) {
        cli_hint(s,
                 "Note: The project is in maintenance mode, so its domains respond with "
                 "503. 'muster compose maintenance off' ends that.");
    }
}

static int read_maintenance_flags(struct verb *v, json_t *body)
{
    const char *file = cli_value(&v->s->args, VERB_PAGE);
    const char *retry = cli_value(&v->s->args, VERB_RETRY_AFTER);
    json_t *allowed = json_array();
    (void)json_object_set_new(body, "allowFrom", allowed);
    const char *network;
    for (size_t n = 0; (network = verb_value_at(v, VERB_ALLOW_FROM, n)) != NULL; n++) {
        (void)json_array_append_new(allowed, json_string(network));
    }
    uint64_t retry_ms = 0;
    if (retry != NULL && mu_duration_parse(retry, &retry_ms, NULL) == 0) {
        (void)json_object_set_new(body, "retryAfterSeconds",
                                  json_integer((json_int_t)(retry_ms / 1000)));
    }
    if (file == NULL) {
        return CLI_DONE;
    }
    mu_auto_free char *page = NULL;
    struct mu_error err;
    if (cli_read_file(file, &page, &err) < 0) {
        cli_error(v->s, "--page: %s", err.text);
        return CLI_FAILED;
    }
    if (json_object_set_new(body, "page", json_string(page)) < 0) {
        cli_error(v->s, "--page: '%s' is not a text in UTF-8.", file);
        return CLI_FAILED;
    }
    return CLI_DONE;
}

/* Add a line for each of the project's domains that a gateway serves, and for each of its
 * published ports. */
static int list_entrances(struct verb *v, json_t *domains, json_t *ports)
{
    json_auto_t *answer = NULL;
    int status = cli_get(v->s, "/muster/services?view=domains", &answer);
    size_t i, k, len = strlen(v->group);
    const json_t *service, *address;
    json_array_foreach (json_object_get(answer, "services"), i, service) {
        const char *id = cli_text(service, "id");
        if (strncmp(id, v->group, len) != 0 || strrchr(id, '/') != id + len) {
            continue;
        }
        json_array_foreach (json_object_get(service, "addresses"), k, address) {
            const char *text = cli_text(address, "text");
            if (!json_is_true(json_object_get(address, "served"))) {
                continue;
            }
            if (cli_is(address, "kind", "route")) {
                const char *target = cli_text(address, "redirect_to");
                (void)json_array_append_new(
                    domains, json_sprintf("%s %s%s", text,
                                          target[0] != '\0' ? "redirects to "
                                                            : "responds with 503",
                                          target));
            } else if (cli_is(address, "kind", "public")) {
                (void)json_array_append_new(
                    ports, json_sprintf("%s is a published port, and stays open", text));
            }
        }
    }
    return status;
}

struct confirmation {
    struct cli_status_line line;
    json_t *answer; /* the last list of hosts */
};

static bool is_gateway_behind(const json_t *host)
{
    return json_is_true(json_object_get(host, "gateway")) &&
           !json_is_true(json_object_get(host, "up_to_date"));
}

static int look_at_confirmations(void *arg)
{
    struct confirmation *c = arg;
    json_decref(c->answer);
    c->answer = cli_peek_json(c->line.s, "/muster/services?view=hosts");
    bool is_pending = c->answer == NULL;
    size_t i;
    const json_t *host;
    json_array_foreach (json_object_get(c->answer, "hosts"), i, host) {
        is_pending |= is_gateway_behind(host);
    }
    if (!is_pending || rt_clock_now_ms() - c->line.began_ms >= GATEWAYS_PATIENCE_MS) {
        return CLI_DONE;
    }
    cli_status_line_show(&c->line, "Waiting for the gateways");
    return CLI_LOOK_AGAIN;
}

/* A script may start a migration next, so success means that the gateways obey. */
static int await_confirmations(struct cli_session *s, bool is_on)
{
    struct confirmation c = {0};
    cli_status_line_begin(&c.line, s, "The gateways");
    int status = cli_wait(&c.line, look_at_confirmations, &c);
    cli_status_line_clear(&c.line);
    cli_status_line_release(&c.line);
    if (status == CLI_DONE && c.answer == NULL) {
        cli_error(s, "The change is stored, but the state of the gateways is not known.");
        status = CLI_FAILED;
    }
    size_t i;
    const json_t *host;
    json_array_foreach (json_object_get(c.answer, "hosts"), i, host) {
        const char *name = cli_text(host, "host");
        if (is_gateway_behind(host)) {
            cli_error(s, "The change is stored, but the gateway %s has not applied it.",
                      name);
            status = CLI_FAILED;
        } else if (is_on && json_is_false(json_object_get(host, "defends_sites"))) {
            cli_error(
                s,
                "Maintenance mode is on, but the gateway %s ignores it. Upgrade that "
                "host to version 0.7.0.",
                name);
            status = CLI_FAILED;
        } else if (!json_is_true(json_object_get(host, "connected"))) {
            cli_hint(s,
                     "Warning: %s is not connected. If it is a gateway, it gets the "
                     "change when it returns.",
                     name);
        }
    }
    json_decref(c.answer);
    return status;
}

/* body: NULL turns the mode off. */
static int switch_maintenance(struct verb *v, const json_t *body)
{
    struct cli_reply reply = {0};
    mu_auto_free char *id = cli_encode(v->group + 1);
    mu_auto_free char *path = mu_xasprintf("/muster/maintenance/%s", id);
    int status = cli_ask(v->s, body != NULL ? "PUT" : "DELETE", path, body, &reply);
    if (status == CLI_DONE && cli_reply_has_no_route(&reply)) {
        cli_error(v->s, "Maintenance mode needs masters of version 0.7.0 or later, "
                        "with the extension 'projects'.");
        status = CLI_FAILED;
    } else if (status == CLI_DONE && !cli_reply_is_good(&reply)) {
        status = cli_reply_explain(v->s, &reply);
    }
    cli_reply_release(&reply);
    return status != CLI_DONE ? status : await_confirmations(v->s, body != NULL);
}

static void say_entrances(struct cli_session *s, const json_t *list)
{
    size_t i;
    const json_t *text;
    json_array_foreach (list, i, text) {
        cli_say(s, "  %s", json_string_value(text));
    }
}

static int begin_maintenance(struct verb *v)
{
    json_auto_t *body = json_object(), *project = NULL;
    json_auto_t *domains = json_array(), *ports = json_array();
    int status = read_maintenance_flags(v, body);
    status =
        status != CLI_DONE ? status : cli_project_get(v->s, v->group, false, &project);
    status = status != CLI_DONE ? status : list_entrances(v, domains, ports);
    if (status == CLI_DONE && json_array_size(domains) == 0) {
        cli_error(v->s,
                  "No gateway serves a domain of %s, and maintenance mode does not close "
                  "published ports. Give a service a 'host' in x-muster.expose.",
                  v->group + 1);
        return CLI_FAILED;
    }
    status = status != CLI_DONE ? status : switch_maintenance(v, body);
    if (status == CLI_DONE) {
        cli_say(v->s, "Maintenance mode of %s is on.", v->group + 1);
        say_entrances(v->s, domains);
        say_entrances(v->s, ports);
    }
    return status;
}

int verb_maintenance(struct verb *v)
{
    const char *word = v->s->args.words.v[0];
    if (strcmp(word, "on") == 0) {
        return begin_maintenance(v);
    }
    if (strcmp(word, "off") != 0 || verb_has(v, VERB_PAGE) ||
        verb_has(v, VERB_ALLOW_FROM) || verb_has(v, VERB_RETRY_AFTER)) {
        cli_error(v->s, "Write 'muster compose maintenance on [OPTION...]' or 'muster "
                        "compose maintenance off'.");
        return CLI_USAGE;
    }
    int status = switch_maintenance(v, NULL);
    if (status == CLI_DONE) {
        cli_say(v->s, "Maintenance mode of %s is off.", v->group + 1);
    }
    return status;
}
