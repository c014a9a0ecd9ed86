/* See ports.h. */
#include "ports.h"

#include <signal.h>
#include <unistd.h>

#include "base/alloc.h"
#include "join/one_port.h"
#include "join/roster_dir.h"
#include "kit/route_table.h"
#include "masters.h"

struct own_ports {
    bool has_one, is_waiting;
};

static void note_own_ports(void *arg, const void *data)
{
    const struct mu_process_row *row = data;
    *(struct own_ports *)arg =
        (struct own_ports){.has_one = row->marathon_port == row->master_port,
                           .is_waiting = row->marathon_port == 0};
}

/* If this returns false, the request has been answered. */
static bool
read_own_ports(const struct masters *m, struct mu_http_exchange *x, struct own_ports *out)
{
    if (m->dir == NULL || !roster_dir_is_managed(m->dir) ||
        (m->roles & MU_ROLE_SCHEDULER) == 0) {
        plug_refuse(
            m->host, x, 409,
            "it runs no apps, or was not set up by 'muster init --start' or a join.");
        return false;
    }
    if (m->is_restarting || m->stopped_cb != NULL ||
        m->core->query(m->core, MU_Q_PROCESS, NULL, note_own_ports, out) < 0) {
        plug_refuse(m->host, x, 503, "this master stops");
        return false;
    }
    return true;
}

void ports_show(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct masters *m = arg;
    struct own_ports own = {0};
    (void)req;
    if (read_own_ports(m, x, &own)) {
        mu_auto_free char *json = mu_xasprintf("{\"one_port\":%s,\"waits_for_port\":%s}",
                                               own.has_one ? "true" : "false",
                                               own.is_waiting ? "true" : "false");
        plug_reply_text(m->host, x, 200, json);
    }
}

void ports_change(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req)
{
    struct masters *m = arg;
    struct own_ports own = {0};
    struct mu_error err;
    bool is_on = strcmp(req->method, "PUT") == 0;
    if (!read_own_ports(m, x, &own)) {
        return;
    }
    if (!is_on && mu_core_flag(m->core, "one_port").is_on) {
        plug_refuse(m->host, x, 409, "remove its flag one_port, and restart it.");
        return;
    }
    if (one_port_set(m->dir, is_on, &err) < 0) {
        plug_refuse(m->host, x, 500, "%s", err.text);
        return;
    }
    ports_show(m, x, req);
    if (own.has_one != is_on) {
        m->is_restarting = true;
        m->host->log(m->host, MU_WARN, "this master ends", "reason=%s",
                     "its ports change");
        (void)kill(getpid(), SIGTERM); /* systemd starts it again */
    }
}
