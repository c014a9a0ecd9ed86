/* See open_ports.h. */
#include "open_ports.h"

#include "apps/compose/host_ports.h"
#include "kit/alloc.h"
#include "views/problem_keys.h"

char *svl_private_ports_format(const struct mu_task_info *task)
{
    MU_AUTO_BUF(text, SVC_LINE_MAX);
    for (size_t i = 0; i < task->container.ports.count; i++) {
        const struct mu_port_mapping *port = &task->container.ports.v[i];
        if (plug_is_private_host_port(task, port)) {
            (void)mu_buf_printf(&text, "%s%u/%s", text.len > 0 ? ", " : "",
                                port->host_port, port->protocol);
        }
    }
    return text.len > 0 ? mu_buf_take(&text) : NULL;
}

bool svl_filters_ports(const struct svl_feed *feed, const char *agent_id)
{
    const struct svl_peer *p = mu_map_get(svl_feed_peers(feed), agent_id);
    return p != NULL && p->filters_ports &&
           mu_map_get(&p->problems, SVC_PORTS_PROBLEM) == NULL;
}

static bool has_open_ports(const struct svl_task *t, const struct svl_feed *feed)
{
    /* The rules outlive an agent and its feed, whose absence is a problem of its own. */
    bool is_away = !t->agent->is_connected ||
                   (t->agent->routes_traffic &&
                    mu_map_get(svl_feed_peers(feed), t->agent->id) == NULL);
    return t->private_ports != NULL && t->has_run && !is_away &&
           !svl_filters_ports(feed, t->agent->id);
}

void svl_open_ports_tell(const struct svl_app *a,
                         const struct svl_feed *feed,
                         const struct mu_problem_reader *reader)
{
    MU_AUTO_BUF(places, SVC_LINE_MAX);
    for (const struct svl_task *t = a->tasks; t != NULL; t = t->next) {
        if (has_open_ports(t, feed) && places.len < SVC_TEXT_MAX) {
            (void)mu_buf_printf(
                &places, "%s%s on %s", places.len > 0 ? " and " : "", t->private_ports,
                t->agent->hostname != NULL ? t->agent->hostname : t->agent->id);
        }
    }
    if (places.len == 0) {
        return;
    }
    /* A new problem would stop `muster upgrade` before it reaches the host. */
    mu_auto_free char *key = plug_format(PLUG_KEY_ADVICE "open-ports%s", a->id);
    mu_auto_free char *text = plug_format(
        "other machines can reach unpublished ports of %s at %s. To filter them, run the "
        "agent of version 0.7.0 or later as root, with --services and nftables",
        a->id, mu_buf_str(&places));
    const struct mu_finding f = {.key = key, .text = text, .app_id = a->id};
    reader->tell(reader->arg, &f, NULL);
}
