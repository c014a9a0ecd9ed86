/* muster-names: the name server of a host. See README.md. */
#include <errno.h>
#include <grp.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/parse.h"
#include "control.h"
#include "listeners.h"
#include "protocol.h"

/* Debian and systemd give this id to nobody. Tasks often run as the user "nobody", and
 * could then send signals to the server. */
#define UNUSED_ID 65533
#define RETIRED_TICK_MS 50
#define RETIRED_MAX_MS 5000

struct names_options {
    const char *socket, *listen, *address, *resolv_conf;
    union inet_address listen_at;
};

struct names_program {
    uv_loop_t loop;
    uv_signal_t term;
    uv_timer_t retired;
    uint64_t end_at_ms;
    struct zone zone;
    struct forwarder forwarder;
    struct server server;
    struct control control;
};

static int check_options(struct names_options *o, struct mu_error *err)
{
    if (o->socket == NULL || o->listen == NULL || o->address == NULL) {
        return mu_fail(err, MU_E_INVALID,
                       "the flags --socket, --listen and --address are needed. The agent "
                       "starts this program if it has --services");
    }
    const char *colon = strrchr(o->listen, ':');
    mu_auto_free char *ip = mu_xstrndup(o->listen, colon != NULL ? colon - o->listen : 0);
    uint64_t port = 0;
    if (colon == NULL || mu_parse_u64(colon + 1, &port, NULL) != 0 || port == 0 ||
        port > UINT16_MAX ||
        !upstreams_parse_address(ip, (uint16_t)port, &o->listen_at)) {
        return mu_fail(err, MU_E_INVALID, "--listen must be IP:PORT, not '%s'",
                       o->listen);
    }
    if (!svc_is_ip(o->address)) {
        return mu_fail(err, MU_E_INVALID, "--address must be an IP address, not '%s'",
                       o->address);
    }
    return 0;
}

static int read_options(char **argv, struct names_options *o, struct mu_error *err)
{
    *o = (struct names_options){.resolv_conf = "/etc/resolv.conf"};
    const struct {
        const char *prefix, **value;
    } flags[] = {{"--socket=", &o->socket},
                 {"--listen=", &o->listen},
                 {"--address=", &o->address},
                 {"--resolv_conf=", &o->resolv_conf}};
    for (; *argv != NULL; argv++) {
        size_t k = 0;
        while (k < MU_COUNT_OF(flags) &&
               strncmp(*argv, flags[k].prefix, strlen(flags[k].prefix)) != 0) {
            k++;
        }
        if (k == MU_COUNT_OF(flags)) {
            return mu_fail(err, MU_E_INVALID, "the flag '%s' is not known", *argv);
        }
        *flags[k].value = *argv + strlen(flags[k].prefix);
    }
    return check_options(o, err);
}

static int drop_rights(struct mu_error *err)
{
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE,
                        &files); /* with fewer, some queries fail under load */
    }
    if ((geteuid() == 0 &&
         (setgroups(0, NULL) != 0 || setgid(UNUSED_ID) != 0 || setuid(UNUSED_ID) != 0)) ||
        prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) {
        return mu_fail(err, -errno, "the name server cannot become the user %d: %s",
                       UNUSED_ID, mu_strerror(-errno));
    }
    return 0;
}

static void stop_program(struct names_program *p)
{
    control_close(&p->control);
    forwarder_close(&p->forwarder);
    server_close(&p->server);
    uv_close((uv_handle_t *)&p->term, NULL);
    uv_close((uv_handle_t *)&p->retired, NULL);
}

static void on_term(uv_signal_t *handle, int number)
{
    (void)number;
    stop_program(handle->data);
}

static void on_retired_tick(uv_timer_t *timer)
{
    struct names_program *p = timer->data;
    if (server_is_idle(&p->server) || uv_now(&p->loop) >= p->end_at_ms) {
        stop_program(p);
    }
}

static void on_replaced(void *arg)
{
    struct names_program *p = arg;
    server_retire(&p->server);
    p->end_at_ms = uv_now(&p->loop) + RETIRED_MAX_MS;
    uv_timer_start(&p->retired, on_retired_tick, RETIRED_TICK_MS, RETIRED_TICK_MS);
}

static int run_program(struct names_program *p, char **argv, struct mu_error *err)
{
    struct names_options o;
    int fds[LISTENER_COUNT], predecessor = -1;
    uint64_t seed = 0;
    int rc = read_options(argv, &o, err);
    if (rc != 0) {
        return rc;
    }
    rc = getrandom(&seed, sizeof(seed), 0) == sizeof(seed) ? uv_loop_init(&p->loop)
                                                           : -errno;
    if (rc != 0) {
        return mu_fail(err, rc, "the name server cannot start: %s", mu_strerror(rc));
    }
    uv_signal_init(&p->loop, &p->term);
    uv_timer_init(&p->loop, &p->retired);
    p->term.data = p->retired.data = p;
    uv_signal_start(&p->term, on_term, SIGTERM);
    /* If only root may read resolv.conf, we have at least its present servers. */
    forwarder_open(&p->forwarder, &p->loop, o.resolv_conf, o.address);
    rc = listeners_open(&o.listen_at, o.socket, fds, &predecessor, err);
    if (rc != 0 || (rc = drop_rights(err)) != 0) {
        return rc;
    }
    uv_update_time(&p->loop);
    zone_init(&p->zone, o.address, seed);
    p->server = (struct server){.zone = &p->zone,
                                .forwarder = &p->forwarder,
                                .address = o.address,
                                .predecessor = predecessor};
    server_open(&p->server, &p->loop, fds[LISTENER_UDP], fds[LISTENER_TCP]);
    p->control =
        (struct control){.server = &p->server, .replaced = on_replaced, .arg = p};
    control_open(&p->control, &p->loop, fds[LISTENER_CONTROL]);
    uv_run(&p->loop, UV_RUN_DEFAULT);
    zone_release(&p->zone);
    return uv_loop_close(&p->loop) == 0 ? 0
                                        : mu_fail(err, -EBUSY, "a socket is still open");
}

int main(int argc, char **argv)
{
    static struct names_program program;
    struct mu_error err;
    (void)signal(SIGPIPE, SIG_IGN); /* these cannot fail */
    (void)signal(SIGHUP, SIG_IGN);
    if (run_program(&program, argv + (argc > 0), &err) != 0) {
        (void)fprintf(stderr, NAMES_PROGRAM ": %s.\n", err.text);
        return 1;
    }
    return 0;
}
