/* See counted_ports.h. */
#include "cli/apply/counted_ports.h"

#include <string.h>

#include "cli/fields.h"
#include "cli/session.h"

/* plug_port_protocol() decides on the leader. The CLI has no decoded definition, so this
 * function accepts each field that can make a port HTTP there. */
static bool may_have_http_port(const json_t *app)
{
    size_t i;
    const char *key;
    json_t *one;
    json_array_foreach (json_object_get(app, "expose"), i, one) {
        if (strncmp(cli_text(one, "protocol"), "http", 4) == 0 ||
            json_object_get(one, "host") != NULL || cli_is(one, "port", "http")) {
            return true;
        }
    }
    json_array_foreach (json_object_get(app, "healthChecks"), i, one) {
        if (json_object_get(one, "protocol") == NULL || cli_is(one, "protocol", "HTTP") ||
            cli_is(one, "protocol", "MESOS_HTTP")) {
            return true;
        }
    }
    json_object_foreach (json_object_get(app, "labels"), key, one) {
        if (strncmp(key, "HAPROXY_", strlen("HAPROXY_")) == 0) {
            return true;
        }
    }
    return json_array_size(json_object_get(app, "readinessChecks")) > 0;
}

void cli_counted_ports_warn(struct cli_session *s, const json_t *group)
{
    size_t i;
    const json_t *app;
    json_array_foreach (json_object_get(group, "apps"), i, app) {
        const json_t *target =
            json_object_get(json_object_get(app, "autoscale"), "requestsPerSecond");
        if (json_is_number(target) && !may_have_http_port(app)) {
            cli_hint(s,
                     "Warning: %s cannot scale by 'requestsPerSecond', because only HTTP "
                     "ports count requests. Add 'app_protocol: http' to its port, or use "
                     "'cpuPercent'.",
                     cli_text(app, "id"));
        }
    }
}
