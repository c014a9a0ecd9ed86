/* See services.h. plugins/api/muster/README.md describes the answers. */
#include "cli/commands/services.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

enum { STATUS_PROBLEMS_MAX = 10 };

/* Return NULL if the master does not tell. */
static json_t *ask_for_services(struct cli_session *s, const char *query)
{
    mu_auto_free char *path = mu_xasprintf("/muster/services?%s", query);
    struct cli_reply r;
    bool is_good = cli_ask(s, "GET", path, NULL, &r) == CLI_DONE && cli_reply_is_good(&r);
    json_t *answer = is_good ? json_incref(r.json) : NULL;
    cli_reply_release(&r);
    return answer;
}

static bool is_served(const json_t *address)
{
    return json_is_true(json_object_get(address, "served"));
}

static const char *address_text(const json_t *address)
{
    return cli_text(address, cli_text(address, "url")[0] != '\0' ? "url" : "text");
}

static const char *address_reach(const json_t *address)
{
    if (cli_is(address, "kind", "inner")) {
        return is_served(address) ? "inside the cluster" : "no host has names";
    }
    return is_served(address) ? "from outside" : "no gateway serves it";
}

/* The caller frees the result. */
static char *group_reach(const json_t *service)
{
    const json_t *others = json_object_get(service, "reachable_from");
    mu_auto_free char *list = cli_joined(others);
    for (size_t i = 0; i < json_array_size(others); i++) {
        const char *group = json_string_value(json_array_get(others, i));
        if (group != NULL && strcmp(group, "/") == 0) {
            return mu_xstrdup("from every group");
        }
    }
    return mu_xasprintf("only from its group%s%s", list[0] != '\0' ? " and " : "", list);
}

static void
add_way(json_t *ways, const char *port, const char *text, const char *reach, bool is_open)
{
    (void)json_array_append_new(ways,
                                json_pack("{s:s, s:s, s:s, s:b}", "port", port, "text",
                                          text, "reach", reach, "served", is_open));
}

/* The lines about the ways to a service. The caller owns them. */
static json_t *ways_to(const json_t *service)
{
    json_t *ways = json_array(), *one;
    size_t i;
    mu_auto_free char *groups = group_reach(service);
    bool is_closed = json_is_true(json_object_get(service, "closed"));
    json_array_foreach (json_object_get(service, "addresses"), i, one) {
        const char *port = cli_text(one, "port");
        bool is_limited = is_closed && is_served(one) && cli_is(one, "kind", "inner");
        add_way(ways, port + (strncmp(port, "udp/", 4) == 0 ? 4 : 0), address_text(one),
                is_limited ? groups : address_reach(one), is_served(one));
    }
    if (json_is_true(json_object_get(service, "private"))) {
        mu_auto_free char *any = mu_xasprintf("%s:*", cli_text(service, "name"));
        add_way(ways, "any", any, groups, true);
    }
    json_array_foreach (json_object_get(service, "aliases"), i, one) {
        add_way(ways, "", json_string_value(one), "as an alias in its group", true);
    }
    return ways;
}

static bool has_served_address(const json_t *service)
{
    const json_t *addresses = json_object_get(service, "addresses");
    bool has = false;
    for (size_t i = 0; i < json_array_size(addresses); i++) {
        has = has || is_served(json_array_get(addresses, i));
    }
    return has;
}

/* ---- problems ---- */

static void list_service_problems(const json_t *services, json_t *out)
{
    size_t i, k;
    json_t *service, *one;
    json_array_foreach (services, i, service) {
        json_array_foreach (json_object_get(service, "problems"), k, one) {
            const char *host = cli_text(one, "host");
            (void)json_array_append_new(out, json_sprintf("%s%s%s: %s",
                                                          cli_text(service, "id"),
                                                          host[0] != '\0' ? " on " : "",
                                                          host, cli_text(one, "text")));
        }
    }
}

/* The caller owns the sentences. */
static json_t *problems_of_answer(const json_t *answer)
{
    json_t *out = json_array(), *host, *text;
    size_t i, k;
    list_service_problems(json_object_get(answer, "services"), out);
    json_array_foreach (json_object_get(answer, "hosts"), i, host) {
        const char *name = cli_text(host, "host");
        if (json_is_false(json_object_get(host, "connected"))) {
            (void)json_array_append_new(
                out, json_sprintf("%s: It gets no changes of services from the leader. "
                                  "Its agent's log says why.",
                                  name));
        }
        json_array_foreach (json_object_get(host, "problems"), k, text) {
            (void)json_array_append_new(
                out, json_sprintf("%s: %s", name,
                                  json_is_string(text) ? json_string_value(text) : ""));
        }
    }
    return out;
}

void cli_say_titled(struct cli_session *s, const char *title, const json_t *texts)
{
    for (size_t i = 0; i < json_array_size(texts); i++) {
        cli_say(s, "%-10s %s", i == 0 ? title : "",
                json_string_value(json_array_get(texts, i)));
    }
}

/* The command has its result, so a master that does not answer this is no error. */
static json_t *peek_at(struct cli_session *s, const char *path)
{
    struct cli_answer answer = {0};
    struct mu_error err;
    int rc = cli_client_peek(s->client, path, &answer, &err);
    json_t *json = rc == 0 && answer.status == 200
                       ? json_loadb(mu_buf_str(&answer.body), answer.body.len, 0, NULL)
                       : NULL;
    mu_buf_release(&answer.body);
    return json;
}

void cli_add_advice(struct cli_session *s, json_t *status)
{
    json_auto_t *json = peek_at(s, "/muster/network?view=advice");
    json_t *more = json_object_get(json, "advice");
    json_t *advice = json_object_get(status, "advice");
    if (advice != NULL) {
        (void)json_array_extend(advice, more); /* fails if the network has none */
    } else if (json_array_size(more) > 0) {
        (void)json_object_set(status, "advice", more);
    }
}

void cli_warn_of_hosts_behind(struct cli_session *s)
{
    json_auto_t *json = peek_at(s, "/muster/services?view=behind");
    size_t i;
    json_t *host;
    json_array_foreach (json_object_get(json, "behind"), i, host) {
        cli_hint(s,
                 "The host %s has not confirmed this change. If it still routes traffic, "
                 "its clients may reach no instance until it reaches a master again.",
                 json_is_string(host) ? json_string_value(host) : "");
    }
}

/* ---- one app ---- */

/* A pod's task has no entry if its container has no port. */
static void mark_traffic(json_t *tasks, const json_t *service)
{
    size_t i;
    json_t *task;
    json_array_foreach (tasks, i, task) {
        const json_t *one =
            cli_find(json_object_get(service, "instances"), "task", cli_text(task, "id"));
        bool is_up = cli_is(one, "state", "up");
        if (cli_is(task, "role", "holder") && !cli_is(one, "state", "leaving")) {
            (void)json_object_set_new(task, "traffic", json_string("yes"));
        } else if (is_up && json_object_get(task, "role") != NULL) {
            (void)json_object_set_new(
                task, "traffic",
                json_string(cli_is(task, "role", "standby")
                                ? "only on other ports: it lacks the role"
                                : "perhaps: its role is not known"));
        } else if (is_up) {
            (void)json_object_set_new(task, "traffic", json_string("yes"));
        } else if (one != NULL) {
            /* The task's own reason also has the answer of a failed check. */
            const char *why = cli_text(task, "why");
            (void)json_object_set_new(
                task, "traffic",
                json_sprintf("%s: %s", cli_is(one, "state", "unknown") ? "perhaps" : "no",
                             why[0] != '\0' ? why : cli_text(one, "why")));
        }
    }
}

void cli_add_services(struct cli_session *s, json_t *row)
{
    mu_auto_free char *encoded = cli_encode(cli_text(row, "id"));
    mu_auto_free char *query = mu_xasprintf("view=brief&app=%s", encoded);
    json_t *answer = ask_for_services(s, query);
    json_t *services = json_object_get(answer, "services");
    /* In a cluster that does not use services, only `expose` asks for them. */
    if (cli_integer(answer, "host_count") > 0 ||
        json_object_get(json_object_get(row, "definition"), "expose") != NULL) {
        (void)json_object_set(row, "services", services);
        if (has_served_address(json_array_get(services, 0))) {
            mark_traffic(json_object_get(row, "tasks"), json_array_get(services, 0));
        }
    }
    json_decref(answer);
}

void cli_say_services(struct cli_session *s, const json_t *services)
{
    const char *title = "Addresses";
    size_t i, k;
    json_t *service, *address, *problems = json_array();
    json_array_foreach (services, i, service) {
        json_auto_t *ways = ways_to(service);
        json_array_foreach (ways, k, address) {
            cli_say(s, "%-10s %s (%s)", title, cli_text(address, "text"),
                    cli_text(address, "reach"));
            title = "";
        }
    }
    list_service_problems(services, problems);
    cli_say_titled(s, "Problems", problems);
    json_decref(problems);
}

/* ---- the list ---- */

static void add_service(struct cli_table *t, const json_t *service)
{
    int up = (int)cli_integer(service, "up");
    int all = (int)cli_integer(service, "instance_count");
    /* The id of an alias is its long name. */
    const char *name = cli_text(service, "name");
    mu_auto_free char *title = cli_is(service, "kind", "vip") && name[0] != '\0'
                                   ? mu_xasprintf("vip:%s", name)
                                   : mu_xstrdup(cli_text(service, "id"));
    size_t i;
    json_t *address;
    json_auto_t *ways = ways_to(service);
    json_array_foreach (ways, i, address) {
        cli_table_add(t, CLI_BOLD, i == 0 ? title : "");
        if (i == 0) {
            cli_table_addf(t,
                           all == 0    ? CLI_DIM
                           : up == all ? CLI_GREEN
                                       : CLI_YELLOW,
                           "%d/%d", up, all);
        } else {
            cli_table_add(t, CLI_PLAIN, "");
        }
        cli_table_add(t, CLI_PLAIN, cli_text(address, "port"));
        cli_table_add(t, CLI_PLAIN, cli_text(address, "text"));
        cli_table_add(t, is_served(address) ? CLI_DIM : CLI_YELLOW,
                      cli_text(address, "reach"));
    }
}

static void say_list(struct cli_session *s, const json_t *answer, const char *id)
{
    static const struct cli_column columns[] = {
        {.title = "SERVICE"}, {.title = "UP", .is_right = true},        {.title = "PORT"},
        {.title = "ADDRESS"}, {.title = "REACHED", .can_shrink = true},
    };
    struct cli_table t;
    size_t i;
    json_t *service;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    json_array_foreach (json_object_get(answer, "services"), i, service) {
        add_service(&t, service);
    }
    if (t.cells.count > 0) {
        cli_print_table(s, &t);
    } else {
        cli_table_release(&t);
        cli_say(s, "No app%s%s has an address. An app needs a port for one.",
                id != NULL ? " in " : "", id != NULL ? id : "");
    }
    json_t *problems = problems_of_answer(answer);
    if (json_array_size(problems) > 0) {
        cli_say(s, "%s", "");
        cli_say_titled(s, "Problems", problems);
    }
    json_decref(problems);
    if (cli_integer(answer, "host_count") == 0) {
        cli_hint(s, "No agent runs with --services or --gateway.");
    }
}

/* The master selects only single apps, so a group is picked from the whole list. */
static int read_services(struct cli_session *s, const char *id, json_t **out)
{
    const char *view = s->wants_json ? "" : "view=brief";
    if (id != NULL) {
        mu_auto_free char *encoded = cli_encode(id);
        mu_auto_free char *query = mu_xasprintf("app=%s&%s", encoded, view);
        if ((*out = ask_for_services(s, query)) != NULL) {
            return CLI_DONE;
        }
    }
    mu_auto_free char *path = mu_xasprintf("/muster/services?%s", view);
    int status = cli_get(s, path, out);
    if (status != CLI_DONE || id == NULL) {
        return status;
    }
    json_t *kept = json_array(), *one;
    size_t i;
    json_array_foreach (json_object_get(*out, "services"), i, one) {
        if (cli_is_below(cli_text(one, "id"), id)) {
            (void)json_array_append(kept, one);
        }
    }
    bool is_known = json_array_size(kept) > 0 || strcmp(id, "/") == 0;
    (void)json_object_set_new(*out, "services", kept);
    return is_known ? CLI_DONE : cli_refuse_unknown_app(s, id);
}

int cli_service_list(struct cli_session *s)
{
    mu_auto_free char *id =
        s->args.words.count == 0 ? NULL : cli_app_id(s->args.words.v[0]);
    json_t *answer = NULL;
    int status = read_services(s, id, &answer);
    if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_incref(answer));
    } else if (status == CLI_DONE) {
        say_list(s, answer, id);
    }
    json_decref(answer);
    return status;
}
