/* See web_ports.h. */
#include "cli/apply/web_ports.h"

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "cli/session.h"

struct web_port_check {
    struct cli_session *s;
    const json_t *apps;    /* the definitions in the files */
    const json_t *planned; /* the rows of the diff */
    bool warns;
};

static bool is_domain(const json_t *entry, json_int_t port)
{
    (void)port;
    return json_object_get(entry, "host") != NULL;
}

static bool is_tcp_port(const json_t *entry, json_int_t port)
{
    return cli_integer(entry, "public") == port && !cli_is(entry, "protocol", "udp");
}

static bool is_any_entry(const json_t *entry, json_int_t port)
{
    (void)port;
    return entry != NULL;
}

/* Return the id of an app in the files that has such an entry in `expose`, or NULL. */
static const char *find_exposing(const struct web_port_check *c,
                                 bool (*matches)(const json_t *entry, json_int_t port),
                                 json_int_t port)
{
    size_t i, k;
    const json_t *app, *entry;
    json_array_foreach (c->apps, i, app) {
        json_array_foreach (json_object_get(app, "expose"), k, entry) {
            if (matches(entry, port)) {
                return cli_text(app, "id");
            }
        }
    }
    return NULL;
}

/* Whether the app's stored definition stops counting with this deploy. */
static bool is_superseded(const struct web_port_check *c, const char *id)
{
    return cli_find(c->apps, "id", id) != NULL ||
           cli_is(cli_find(c->planned, "id", id), "action", "delete");
}

static bool has_domains_afterwards(const struct web_port_check *c, const json_t *view)
{
    size_t i;
    const json_t *id;
    json_int_t left = cli_integer(view, "domain_app_count");
    json_array_foreach (json_object_get(view, "domain_apps"), i, id) {
        left -= json_is_string(id) && is_superseded(c, json_string_value(id));
    }
    return left > 0 || find_exposing(c, is_domain, 0) != NULL;
}

static void report_late_proxy(const struct web_port_check *c, const char *id, int port)
{
    (c->warns ? cli_hint : cli_error)(
        c->s, "%s%s publishes port %d, which the gateways need for domains.",
        c->warns ? "Warning: " : "", cli_service_name(c->s, id), port);
    cli_hint(c->s,
             "Give the service a domain in 'x-muster.expose' instead, or publish it at "
             "another number, which the project remembers: --port %d=%d",
             port, port + 8000 + (port == 80));
}

static void report_first_domain(const struct web_port_check *c, const json_t *row)
{
    const char *app = cli_text(row, "app");
    const char *publisher = app[0] != '\0' ? app + 1 : "another project";
    (c->warns ? cli_hint : cli_error)(
        c->s, "%sThe domain of %s would take port %d from %s, which publishes it.",
        c->warns ? "Warning: " : "",
        cli_service_name(c->s, find_exposing(c, is_domain, 0)),
        (int)cli_integer(row, "port"), publisher);
    cli_hint(c->s,
             "Domains and a published port %d exclude each other. First give %s a domain "
             "instead of that port.",
             (int)cli_integer(row, "port"), publisher);
}

bool cli_web_ports_report_conflicts(struct cli_session *s,
                                    const json_t *group,
                                    const json_t *diff,
                                    bool warns)
{
    const struct web_port_check c = {s, json_object_get(group, "apps"),
                                     json_object_get(diff, "apps"), warns};
    if (find_exposing(&c, is_any_entry, 0) == NULL) {
        return false;
    }
    struct cli_reply reply;
    mu_auto_free char *id = cli_encode(cli_text(group, "id"));
    mu_auto_free char *path = mu_xasprintf("/muster/services?view=web-ports&app=%s", id);
    (void)cli_ask(s, "GET", path, NULL,
                  &reply); /* the deploy fails at its next request */
    size_t i;
    const json_t *row, *view = reply.json;
    bool has_domains = has_domains_afterwards(&c, view), has_conflict = false;
    json_array_foreach (json_object_get(view, "web_ports"), i, row) {
        json_int_t port = cli_integer(row, "port");
        const char *own = find_exposing(&c, is_tcp_port, port);
        /* If the cluster has domains already, the other app has lost its port before. */
        bool takes_port = json_is_true(json_object_get(row, "published")) &&
                          cli_integer(view, "domain_app_count") == 0 &&
                          !is_superseded(&c, cli_text(row, "app"));
        if (has_domains && own != NULL) {
            report_late_proxy(&c, own, (int)port);
            has_conflict = true;
        } else if (has_domains && takes_port) {
            report_first_domain(&c, row);
            has_conflict = true;
        }
    }
    cli_reply_release(&reply);
    return has_conflict;
}
