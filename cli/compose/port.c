/* See port.h. */
#include "cli/compose/port.h"

#include <string.h>

#include "base/parse.h"
#include "cli/compose/instances.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"

static const json_t *mappings_of(const json_t *definition)
{
    return json_object_get(json_object_get(definition, "container"), "portMappings");
}

static const char *protocol_of(const json_t *entry)
{
    return cli_is(entry, "protocol", "udp") ? "udp" : "tcp";
}

struct verb_exposure verb_exposure_of(const json_t *definition, const json_t *entry)
{
    const json_t *mappings = mappings_of(definition);
    const json_t *mapping = cli_find(mappings, "name", cli_text(entry, "port"));
    return (struct verb_exposure){
        .address =
            json_is_true(json_object_get(entry, "loopback")) ? "127.0.0.1" : "0.0.0.0",
        .protocol = protocol_of(entry),
        .inner = (int)cli_integer(mapping != NULL ? mapping : json_array_get(mappings, 0),
                                  "containerPort"),
        .outer = (int)cli_integer(entry, "public")};
}

/* A port of the gateways comes first, because it stays the same across releases. */
static int print_port(struct verb *v,
                      const json_t *definition,
                      const json_t *task,
                      int inner,
                      const char *protocol)
{
    size_t i;
    const json_t *entry;
    json_array_foreach (json_object_get(definition, "expose"), i, entry) {
        const struct verb_exposure e = verb_exposure_of(definition, entry);
        if (e.outer > 0 && e.inner == inner && strcmp(e.protocol, protocol) == 0) {
            cli_say(v->s, "%s:%d", e.address, e.outer);
            return CLI_DONE;
        }
    }
    json_array_foreach (mappings_of(definition), i, entry) {
        int outer = (int)cli_integer(json_object_get(task, "named_ports"),
                                     cli_text(entry, "name"));
        if (outer > 0 && cli_integer(entry, "containerPort") == inner &&
            strcmp(protocol_of(entry), protocol) == 0) {
            cli_say(v->s, "0.0.0.0:%d", outer);
            cli_hint(v->s, "Note: This port is open only on %s.", cli_text(task, "host"));
            return CLI_DONE;
        }
    }
    cli_error(
        v->s,
        "The service '%s' does not publish the port %d/%s. See 'muster compose ps'.",
        v->wishes.services[0], inner, protocol);
    return CLI_NOT_FOUND;
}

int verb_port(struct verb *v)
{
    const char *text = v->s->args.words.v[1],
               *protocol = cli_value(&v->s->args, VERB_PROTOCOL);
    uint64_t inner;
    if (mu_parse_u64(text, &inner, NULL) < 0 || inner > UINT16_MAX) {
        cli_error(v->s,
                  "'%s' is not a port. Give the number in the container, such as 80.",
                  text);
        return CLI_USAGE;
    }
    if (!verb_allows(v, VERB_PROTOCOL, "tcp, udp")) {
        return CLI_USAGE;
    }
    json_auto_t *tasks = NULL, *app = NULL;
    int status = verb_running_tasks(v, v->wishes.services[0], &tasks);
    const json_t *task = json_array_get(tasks, 0);
    status =
        status != CLI_DONE ? status : cli_view_app(v->s, cli_text(task, "app"), &app);
    if (status != CLI_DONE) {
        return status;
    }
    return print_port(v, json_object_get(app, "definition"), task, (int)inner,
                      protocol != NULL ? protocol : "tcp");
}
