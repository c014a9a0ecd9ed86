/* See ports.h. */
#include "ports.h"

#include <errno.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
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
        (m->routes.roles & MU_ROLE_SCHEDULER) == 0) {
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

/* A master that took the port back would close it for the app that has it. */
static bool is_marathon_port_taken(const struct masters *m)
{
    int64_t port = mu_core_flag(m->core, "marathon_port").number;
    const struct sockaddr_in any = {.sin_family = AF_INET,
                                    .sin_port = htons((uint16_t)port)};
    const int on = 1;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool is_taken =
        fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0 &&
        bind(fd, (const struct sockaddr *)&any, sizeof(any)) < 0 && errno == EADDRINUSE;
    (void)close(fd); /* nothing was written */
    return is_taken;
}

void ports_show(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct masters *m = arg;
    struct own_ports own = {0};
    (void)req;
    if (read_own_ports(m, x, &own)) {
        bool is_taken = own.is_waiting || (own.has_one && is_marathon_port_taken(m));
        mu_auto_free char *json =
            mu_xasprintf("{\"one_port\":%s,\"port_is_taken\":%s}",
                         own.has_one ? "true" : "false", is_taken ? "true" : "false");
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
