/* See process.h.
 *
 * A stop is a sequence of asynchronous steps (enum step). step_on() begins the next step,
 * and each step's callback leads back to step_on(). The first SIGTERM or SIGINT begins
 * the stop. A second signal, or the deadline, ends the process at once and prints which
 * handles are still open. */
#include "process/process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <uv.h>

#include <muster/host.h>

#include "access/gate.h"
#include "base/alloc.h"
#include "base/check.h"
#include "flags/flags.h"
#include "flags/passwords.h"
#include "host/host.h"
#include "http/http_server.h"
#include "join/one_port.h"
#include "loader/loader.h"
#include "process/access_setup.h"
#include "process/backup_setup.h"
#include "process/certificates.h"
#include "process/framework_role.h"
#include "process/host_names.h"
#include "process/local_gate.h"
#include "process/startup.h"
#include "process/version.h"
#include "system/clock.h"
#include "system/clock_watch.h"
#include "system/crash.h"
#include "system/turns.h"

#define STOP_DEADLINE_MS 10000u
#define HTTP_GRACE_MS 2000u
#define SIGNAL_ECHO_MS 100u
#define PORT_POLL_MS 200u
#define OWN_DESCRIPTORS 256u /* reserved for journals, plugins and child processes */
#define CONNECTIONS_MIN 64u
#define CONNECTIONS_MAX 250000u /* 100,000 agents have up to two connections each */

enum step {
    STEP_RUNNING,
    STEP_ROLES, /* roles.c ends the roles and the api plugins */
    STEP_API,
    STEP_BACKUP,
    STEP_ELECTION,
    STEP_REGISTRY,
    STEP_CONTAINERIZER,
    STEP_HTTP,
    STEP_WORK,    /* wait for worker threads, which still use the roles */
    STEP_DESTROY, /* all plugins have stopped, so no callback follows */
    STEP_HOST,
    STEP_GONE,
};

/* SIGTERM and SIGINT stop the process. SIGHUP reopens the log file, SIGUSR1 retires the
 * agent, and SIGUSR2 tells it that its host shuts down. */
static const int signal_numbers[] = {SIGTERM, SIGINT, SIGHUP, SIGUSR1, SIGUSR2};

struct process {
    struct runtime rt;
    uv_loop_t loop;
    uv_signal_t signals[MU_COUNT_OF(signal_numbers)];
    uv_timer_t deadline;
    int open_handles; /* how many of `signals` and `deadline` are open */
    int log_file_fd;  /* 0: none */
    bool had_terminal;
    struct clock_watch *clock_watch;
    struct turn_watch *turn_watch;
    struct access_setup *access;
    struct local_gate *local_gate;
    struct certificates *certificates;
    struct mu_timer *port_poll; /* runs while the Marathon port is taken */
    enum step step;
    bool stop_requested, was_signalled, gave_up;
    uint64_t signalled_ms; /* when the last signal arrived */
    int exit_code;
};

static void step_on(void *arg);

static int send_ready(const char *path)
{
    static const char ready[] = "READY=1";
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t len = strlen(path);
    if (len >= sizeof(address.sun_path)) {
        return -ENAMETOOLONG;
    }
    memcpy(address.sun_path, path, len);
    if (path[0] == '@') {
        address.sun_path[0] = '\0'; /* an abstract address, see unix(7) */
    }
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return -errno;
    }
    ssize_t sent = sendto(fd, ready, sizeof(ready) - 1, 0, (struct sockaddr *)&address,
                          (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len));
    int status = sent < 0 ? -errno : 0;
    (void)close(fd); /* the datagram is sent or lost by now */
    return status;
}

/* Tell systemd that the process listens on its ports (sd_notify(3), Type=notify). So
 * `systemctl start` returns only when the next command can reach the process. The
 * protocol is one datagram, so libsystemd is not needed. Does nothing if the variable
 * NOTIFY_SOCKET is not set. A failure is logged. */
static void service_manager_say_ready(const struct mu_host *host)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment */
    const char *path = getenv("NOTIFY_SOCKET");
    int status = path != NULL && path[0] != '\0' ? send_ready(path) : 0;
    if (status < 0) {
        host->log(host, MU_WARN, "cannot tell the service manager about the start",
                  "socket=%s reason=%s", path, mu_strerror(status));
    }
}

/* ---- stopping ---- */

static void on_deadline(uv_timer_t *timer)
{
    struct process *p = timer->data;
    p->rt.host->log(p->rt.host, MU_ERROR, "could not stop in time, giving up", "step=%d",
                    (int)p->step);
    p->gave_up = true;
    uv_stop(&p->loop);
}

static void begin_stop(void *arg)
{
    struct process *p = arg;
    (void)uv_timer_start(&p->deadline, on_deadline, STOP_DEADLINE_MS, 0);
    p->rt.host->timer_cancel(p->rt.host, p->port_poll);
    step_on(p);
}

static void request_stop(struct runtime *rt, int exit_code, const char *reason)
{
    struct process *p = mu_container_of(rt, struct process, rt);
    /* If an error and a signal both stop the process, the exit code reports the error. */
    p->exit_code = exit_code > p->exit_code ? exit_code : p->exit_code;
    int level = exit_code == 0 ? MU_INFO : MU_ERROR;
    if (p->stop_requested) {
        p->rt.host->log(p->rt.host, level, "stop requested again", "reason=%s", reason);
        return;
    }
    p->stop_requested = true;
    p->rt.host->log(p->rt.host, level, "stopping", "reason=%s", reason);
    /* The caller may be a plugin or a role that the stop would end. So begin the stop in
     * the next loop iteration, after the caller has returned. */
    (void)p->rt.host->timer_start(p->rt.host, 0, begin_stop, p);
}

/* Open the log file at the start, or again after SIGHUP, when logrotate has renamed the
 * file. The new file takes over the descriptor of the old file, because all loggers use
 * that descriptor number. */
static int open_log_file(const struct options *o, int *fd, struct mu_error *err)
{
    const char *path = o->log_file;
    int opened = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOCTTY, 0600);
    if (opened < 0) {
        return mu_fail(err, -errno, "--log_dir: open '%s': %s", path,
                       mu_strerror(-errno));
    }
    /* Releases up to 0.6.0 have let all users read the file. Its group may be a choice of
     * the operator. */
    struct stat st;
    if (fstat(opened, &st) == 0 && S_ISREG(st.st_mode) && (st.st_mode & S_IRWXO) != 0) {
        (void)fchmod(opened, st.st_mode & 0770); /* only its owner can do that */
    }
    /* The first file gets a number above those of the standard streams, because 0 means
     * that there is no log file. */
    int kept = *fd > 0 ? dup3(opened, *fd, O_CLOEXEC)
                       : fcntl(opened, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    int status = kept < 0 ? -errno : 0;
    (void)close(opened); /* nothing was written */
    if (status < 0) {
        return mu_fail(err, status, "--log_dir: '%s': %s", path, mu_strerror(status));
    }
    *fd = kept;
    return 0;
}

static void on_hangup(struct process *p)
{
    const struct options *o = p->rt.options;
    /* `muster local` ends when its terminal is closed, because people use it to try
     * Muster. Masters and agents may have been started over ssh and must survive the end
     * of the connection. */
    if (o->command == OPTIONS_LOCAL && p->had_terminal && isatty(STDERR_FILENO) == 0) {
        request_stop(&p->rt, 0, "the terminal was closed");
        return;
    }
    struct mu_error err;
    if (o->log_file != NULL && open_log_file(o, &p->log_file_fd, &err) < 0) {
        p->rt.host->log(p->rt.host, MU_ERROR, "cannot reopen the log file", "reason=%s",
                        err.text);
        return;
    }
    p->rt.host->log(p->rt.host, MU_INFO, "SIGHUP: going on", "log_file=%s",
                    o->log_file != NULL ? o->log_file : "");
}

static void on_signal(uv_signal_t *handle, int number)
{
    struct process *p = handle->data;
    if (number == SIGHUP) {
        on_hangup(p);
        return;
    }
    if (number == SIGUSR1 || number == SIGUSR2) {
        if (!roles_end_tasks(&p->rt, number == SIGUSR1)) {
            p->rt.host->log(p->rt.host, MU_WARN,
                            number == SIGUSR1
                                ? "ignoring SIGUSR1, which only retires agents"
                                : "ignoring SIGUSR2, which only stops running agents",
                            NULL);
        }
        return;
    }
    /* `timeout` and shells send a signal to the process and to its group, so the signal
     * can arrive twice. */
    bool is_echo = p->rt.host->now_ms(p->rt.host) - p->signalled_ms < SIGNAL_ECHO_MS;
    if (p->was_signalled && is_echo) {
        return;
    }
    p->signalled_ms = p->rt.host->now_ms(p->rt.host);
    if (p->was_signalled) {
        p->rt.host->log(p->rt.host, MU_WARN, "second signal: not waiting any longer",
                        "signal=%d step=%d", number, (int)p->step);
        p->gave_up = true;
        uv_stop(&p->loop);
        return;
    }
    p->was_signalled = true;
    request_stop(&p->rt, 0, number == SIGTERM ? "SIGTERM" : "SIGINT");
}

static void on_plugin_failed(void *arg, const char *plugin, const struct mu_error *err)
{
    struct process *p = arg;
    char reason[320];
    (void)snprintf(reason, sizeof(reason), "%s: %s", plugin == NULL ? "core" : plugin,
                   err->text);
    request_stop(&p->rt, 1, reason);
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct process *p = handle->data;
    if (--p->open_handles == 0 && p->step == STEP_GONE) {
        uv_stop(&p->loop);
    }
}

static void close_handles(struct process *p)
{
    for (size_t i = 0; i < MU_COUNT_OF(signal_numbers); i++) {
        uv_close((uv_handle_t *)&p->signals[i], on_handle_closed);
    }
    uv_close((uv_handle_t *)&p->deadline, on_handle_closed);
}

static void destroy_plugins(struct process *p)
{
    turn_watch_close(p->turn_watch); /* first, because it points to texts of plugins */
    roles_destroy(&p->rt);
    clock_watch_destroy(p->clock_watch);
    http_server_destroy(p->rt.http);
    rt_host_set_http_server(p->rt.services, NULL);
    p->rt.http = NULL;
    local_gate_close(p->local_gate);
    access_setup_close(p->access);
    certificates_close(p->certificates);
    p->certificates = NULL;
    rt_host_set_tls(p->rt.services, NULL);
}

/* Begin the next step. The callback of each step calls this function again. */
static void step_on(void *arg)
{
    struct process *p = arg;
    p->step++;
    switch (p->step) {
    case STEP_ROLES:
        if (p->rt.roles != NULL) {
            roles_stop(&p->rt, step_on, p);
            return;
        }
        p->step = STEP_API;
        __attribute__((fallthrough));
    case STEP_API:
        /* If there are roles, roles_stop() has already stopped the api plugins. */
        plugins_stop(&p->rt, MU_KIND_API, step_on, p);
        return;
    case STEP_BACKUP:
        backup_setup_stop(p->rt.backup, step_on, p);
        return;
    case STEP_ELECTION:
        plugins_stop(&p->rt, MU_KIND_ELECTION, step_on, p);
        return;
    case STEP_REGISTRY:
        plugins_stop(&p->rt, MU_KIND_REGISTRY, step_on, p);
        return;
    case STEP_CONTAINERIZER:
        plugins_stop(&p->rt, MU_KIND_CONTAINERIZER, step_on, p);
        return;
    case STEP_HTTP:
        http_server_stop(p->rt.http, HTTP_GRACE_MS, step_on, p);
        return;
    case STEP_WORK:
        rt_host_wait_for_work(p->rt.services, step_on, p);
        return;
    case STEP_DESTROY:
        destroy_plugins(p);
        p->step = STEP_HOST;
        __attribute__((fallthrough));
    case STEP_HOST:
        p->rt.host->log(p->rt.host, MU_INFO, "stopped", NULL);
        rt_host_close(p->rt.services, step_on, p);
        return;
    case STEP_GONE:
        close_handles(p);
        return;
    case STEP_RUNNING:
        break;
    }
    MU_NEVER("there is no step after the last one");
}

/* For the Date header. */
static int64_t wall_ms(void *arg)
{
    (void)arg;
    return rt_clock_wall_ms();
}

/* ---- starting ---- */

/* Each agent keeps connections open, so allow as many connections as the limit of open
 * files permits. main.c has raised that limit. */
static size_t max_connections(size_t max_files)
{
    if (max_files < OWN_DESCRIPTORS + CONNECTIONS_MIN) {
        return CONNECTIONS_MIN;
    }
    size_t left = max_files - OWN_DESCRIPTORS;
    return left < CONNECTIONS_MAX ? left : CONNECTIONS_MAX;
}

/* 0 if the limit is not known. */
static size_t max_files(void)
{
    struct rlimit limit;
    return getrlimit(RLIMIT_NOFILE, &limit) == 0 ? (size_t)limit.rlim_cur : 0;
}

static int open_process(struct process *p, const struct startup *s, struct mu_error *err)
{
    int status = uv_loop_init(&p->loop);
    if (status < 0) {
        return mu_fail(err, status, "event loop: %s", uv_strerror(status));
    }
    (void)uv_timer_init(&p->loop, &p->deadline); /* these cannot fail on Linux */
    p->deadline.data = p;
    for (size_t i = 0; i < MU_COUNT_OF(signal_numbers); i++) {
        (void)uv_signal_init(&p->loop, &p->signals[i]);
        p->signals[i].data = p;
    }
    p->open_handles = 1 + (int)MU_COUNT_OF(signal_numbers);
    p->had_terminal = isatty(STDERR_FILENO) == 1;
    if (s->options.log_file != NULL) {
        status = open_log_file(&s->options, &p->log_file_fd, err);
        if (status < 0) {
            close_handles(p);
            return status;
        }
    }
    const struct rt_host_config config = {
        .loop = &p->loop,
        .work_dir = s->options.work_dir,
        .log_level = s->options.log_level,
        .log_json = s->options.log_json,
        .log_fd = STDERR_FILENO,
        .log_quiet = s->options.is_quiet,
        .log_file_fd = p->log_file_fd,
        .descriptors_soft = s->descriptors_soft,
        .descriptors_hard = s->descriptors_hard,
        .on_failed = on_plugin_failed,
        .arg = p,
    };
    status = rt_host_open(&config, &p->rt.services, err);
    if (status < 0) {
        close_handles(p);
        return status;
    }
    size_t files = max_files();
    const struct http_server_config http = {.max_connections = max_connections(files),
                                            .max_files = files,
                                            .wall_ms = wall_ms,
                                            .log = rt_host_log_pairs,
                                            .log_arg = p->rt.services};
    p->rt.host = rt_host_get(p->rt.services);
    p->rt.http = http_server_create(&p->loop, &http);
    const char *const *origins = NULL;
    size_t count = mu_flags_list(s->core, "access_control_allow_origin", &origins);
    http_server_allow_origins(p->rt.http, origins, count);
    http_server_set_hostname(p->rt.http, p->rt.options->hostname);
    host_names_apply(p->rt.options, p->rt.http);
    rt_host_set_http_server(p->rt.services, p->rt.http);
    p->clock_watch = clock_watch_create(p->rt.host);
    p->turn_watch =
        turn_watch_open(p->rt.host, mu_flags_duration_ms(s->core, "long_turn"));
    return 0;
}

static void
log_line_each(const struct process *p, int level, const char *message, const char *lines)
{
    const struct mu_host *h = p->rt.host;
    for (const char *at = lines; *at != '\0';) {
        int len = (int)strcspn(at, "\n");
        h->log(h, level, message, "detail=%.*s", len, at);
        at += len + (at[len] == '\n');
    }
}

static void log_flag(void *arg, const char *name, const char *value)
{
    const struct mu_host *h = ((struct process *)arg)->rt.host;
    if (value != NULL) {
        h->log(h, MU_DEBUG, "flag", "name=%s value=%s", name, value);
    }
}

/* Log what runs here and with which flags, for people who later look for a problem. */
static void announce(struct process *p, const struct startup *s)
{
    const struct mu_host *h = p->rt.host;
    MU_AUTO_BUF(plugins, 16384);
    loader_describe(s->loader, &plugins);
    crash_set_plugins(mu_buf_str(&plugins));
    h->log(h, MU_INFO, "starting",
           "command=%s version=%s hostname=%s work_dir=%s plugins=%s",
           options_command_name(s->command), version_with_build(), s->options.hostname,
           s->options.work_dir, mu_buf_str(&plugins));
    log_line_each(p, MU_WARN, "a flag is not applied as given, continuing",
                  mu_buf_str(&s->warnings));
    log_line_each(p, MU_INFO, "a plugin is left out", mu_buf_str(&s->left_out));
    flags_each(s->flags, log_flag, p);
}

struct place {
    const char *listener, *flag, *ip;
    uint16_t port;
    const struct tls_context *tls; /* NULL: plain HTTP */
};

static int listen_one(struct process *p,
                      const struct place *place,
                      uint16_t *out_port,
                      struct mu_error *err)
{
    const struct mu_host *h = p->rt.host;
    int status = http_server_listen(p->rt.http, place->listener, place->ip, place->port,
                                    place->tls, out_port, err);
    if (status == 0) {
        h->log(h, MU_INFO, "listening",
               place->tls != NULL ? "for=%s ip=%s port=%u tls=true"
                                  : "for=%s ip=%s port=%u",
               place->listener, place->ip, *out_port);
        return 0;
    }
    return mu_wrap(err, status, "--%s", place->flag);
}

static int listen_on_marathon_port(struct process *p, struct mu_error *err)
{
    const struct options *o = p->rt.options;
    const struct place usual = {"marathon", "marathon_port", o->marathon_ip,
                                o->marathon_port,
                                certificates_for_ports(p->certificates)};
    return listen_one(p, &usual, &p->rt.marathon_port, err);
}

static void on_port_poll(void *arg)
{
    struct process *p = arg;
    const struct mu_host *h = p->rt.host;
    struct mu_error err;
    p->port_poll = listen_on_marathon_port(p, &err) < 0
                       ? h->timer_start(h, PORT_POLL_MS, on_port_poll, p)
                       : NULL;
}

/* Command lines for Mesos name no Marathon port, so two masters of one host both want the
 * default. The Mesos port serves the same API, so a master can work without that port. */
static int listen_or_wait_for_marathon_port(struct process *p, struct mu_error *err)
{
    const struct mu_host *h = p->rt.host;
    const struct options *o = p->rt.options;
    int status = listen_on_marathon_port(p, err);
    if (status != -EADDRINUSE || o->command != OPTIONS_MASTER ||
        mu_flags_is_set(o->flags, "marathon_port")) {
        return status;
    }
    h->log(h, MU_WARN,
           "the default of --marathon_port is in use: starting without that port, and "
           "taking it as soon as it is free",
           "port=%u api_meanwhile_at_port=%u", o->marathon_port, p->rt.master_port);
    p->port_poll = h->timer_start(h, PORT_POLL_MS, on_port_poll, p);
    return 0;
}

static bool has_one_port(const struct options *o)
{
    return (o->roles & MU_ROLE_MASTER) != 0 &&
           (mu_flags_bool(o->flags, "one_port") ||
            one_port_is_set(mu_flags_string(o->flags, "secure_dir")));
}

static void share_master_port(struct process *p)
{
    const struct mu_host *h = p->rt.host;
    if (mu_flags_is_set(p->rt.options->flags, "marathon_port")) {
        h->log(h, MU_WARN,
               "--marathon_port has no effect, because this master has one port",
               "port=%u", p->rt.master_port);
    }
    http_server_share(p->rt.http, "master", "marathon");
    p->rt.marathon_port = p->rt.master_port;
}

/* The app scheduler's API can have a second port for https. With --disable_http, it has
 * only the https port. */
static int listen_for_marathon(struct process *p, struct mu_error *err)
{
    const struct options *o = p->rt.options;
    const struct certificates *c = p->certificates;
    const char *ip = mu_flags_string(o->flags, "https_address");
    const struct place secure = {
        "marathon", "https_port", ip != NULL ? ip : o->marathon_ip,
        (uint16_t)mu_flags_int(o->flags, "https_port"), certificates_for_marathon(c)};
    p->rt.has_tls =
        certificates_for_ports(c) != NULL || certificates_is_plain_port_closed(c);
    uint16_t second;
    if (certificates_is_plain_port_closed(c)) {
        return listen_one(p, &secure, &p->rt.marathon_port, err);
    }
    int status = 0;
    if (has_one_port(o)) {
        share_master_port(p);
    } else {
        status = listen_or_wait_for_marathon_port(p, err);
    }
    return status < 0 || secure.tls == NULL ? status
                                            : listen_one(p, &secure, &second, err);
}

static void check_lease_for_plugin(void *arg)
{
    const struct runtime *rt = arg;
    if (rt->roles != NULL) {
        framework_role_check_lease(rt->roles);
    }
}

static int listen_for_plugin(const struct runtime *rt,
                             const char *listener,
                             const char *flag,
                             uint16_t port,
                             struct mu_error *err)
{
    struct process *p = (struct process *)(uintptr_t)rt; /* its first member */
    const struct certificates *c = p->certificates;
    const char *https_ip = mu_flags_string(rt->options->flags, "https_address");
    struct place place = {listener, flag, rt->options->marathon_ip, port,
                          certificates_for_ports(c)};
    if (certificates_is_plain_port_closed(c)) {
        place.ip = https_ip != NULL ? https_ip : place.ip;
        place.tls = certificates_for_marathon(c);
    }
    http_server_set_guard(rt->http, listener, check_lease_for_plugin, &p->rt);
    return listen_one(p, &place, &port, err);
}

static int listen_all(struct process *p, struct mu_error *err)
{
    const struct options *o = p->rt.options;
    const struct tls_context *tls = certificates_for_ports(p->certificates);
    bool is_master = (o->roles & MU_ROLE_MASTER) != 0;
    int status = 0;
    if (is_master) {
        const struct place place = {"master", "port", o->listen_ip, o->master_port, tls};
        status = listen_one(p, &place, &p->rt.master_port, err);
    }
    if (status == 0 && (o->roles & MU_ROLE_SCHEDULER) != 0) {
        status = listen_for_marathon(p, err);
        uint16_t mesos = o->advertise_port != 0 ? o->advertise_port : p->rt.master_port;
        bool has_own =
            p->rt.marathon_port != 0 && p->rt.marathon_port != p->rt.master_port;
        p->rt.app_port = has_own ? p->rt.marathon_port : mesos;
    }
    if (status == 0 && (o->roles & MU_ROLE_AGENT) != 0) {
        const struct place place = {"agent", is_master ? "agent_port" : "port",
                                    o->listen_ip, o->agent_port, tls};
        status = listen_one(p, &place, &p->rt.agent_port, err);
    }
    return status;
}

static void set_http_gate(struct process *p)
{
    const struct options *o = p->rt.options;
    const struct http_gate gate = access_setup_http_gate(p->access);
    if (o->serves_own_machine) {
        p->local_gate = local_gate_open(&p->rt, &gate);
        rt_host_check_servers(p->rt.services);
    } else {
        http_server_set_gate(p->rt.http, &gate);
    }
    /* Mesos' web UI reads agents through JSONP. */
    if (passwords_are_optional(o->flags) &&
        !access_gate_must_sign_in(p->rt.gate, ACCESS_READ)) {
        http_server_allow_embedding(p->rt.http);
    }
}

static int start(struct process *p, const struct startup *s, struct mu_error *err)
{
    int status =
        access_setup_open(p->rt.services, p->rt.http, &s->options, &p->access, err);
    if (status < 0) {
        return status;
    }
    p->rt.gate = access_setup_gate(p->access);
    set_http_gate(p);
    status = certificates_open(p->rt.services, &s->options, &p->certificates, err);
    if (status < 0) {
        return status;
    }
    rt_host_set_tls(p->rt.services, certificates_for_members(p->certificates));
    MU_AUTO_BUF(errors, 65536);
    status = plugins_create(&p->rt, s->choices, s->choice_count, &errors);
    if (status < 0) {
        log_line_each(p, MU_ERROR, "a plugin cannot be set up", mu_buf_str(&errors));
        (void)mu_fail(err, status, "plugins cannot be set up");
    }
    access_setup_review(p->access);
    /* The roles advertise the ports, and the system may choose the port numbers. So
     * listen first. No request is handled before uv_run() begins. */
    if (status == 0) {
        status = listen_all(p, err);
    }
    if (status == 0) {
        status = roles_start(&p->rt, s->options.roles, err);
    }
    if (status == 0) {
        service_manager_say_ready(p->rt.host);
    }
    return status;
}

int process_run(const struct startup *s)
{
    struct process *p = MU_NEW(struct process);
    struct mu_error err = {0};
    p->rt.loop = &p->loop;
    p->rt.options = &s->options;
    p->rt.flags = s->flags;
    p->rt.loader = s->loader;
    p->rt.dialect = s->dialect;
    p->rt.start_wall_ms = rt_clock_wall_ms();
    p->rt.request_stop = request_stop;
    p->rt.listen = listen_for_plugin;
    if (open_process(p, s, &err) < 0) {
        (void)fprintf(stderr, "muster: %s\n", err.text);
        free(p);
        return 1;
    }
    announce(p, s);
    for (size_t i = 0; i < MU_COUNT_OF(signal_numbers); i++) {
        (void)uv_signal_start(&p->signals[i], on_signal, signal_numbers[i]);
    }
    if (start(p, s, &err) < 0) {
        /* Some plugins and roles may have started, so end them in the usual order. */
        request_stop(&p->rt, 1, err.text);
    }
    (void)uv_run(&p->loop, UV_RUN_DEFAULT);
    int exit_code = p->exit_code;
    /* The loop cannot be closed while a handle is open. */
    if (p->gave_up || uv_loop_close(&p->loop) != 0) {
        (void)fprintf(stderr, "muster: still open at the end:\n");
        uv_print_all_handles(&p->loop, stderr);
        return 1; /* p is not freed, because open handles point into it */
    }
    free(p);
    return exit_code;
}
