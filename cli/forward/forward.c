/* See forward.h.
 *
 * A way is a tunnel through one master to one task. Before new connections are accepted,
 * the command asks which task is the right one now. If that needs a new way, the old one
 * stays for its open connections. The current way stays open without connections, because
 * its end is how the command learns of a revoked token. */
#include "cli/forward/forward.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "apps/app_of_task.h"
#include "base/alloc.h"
#include "base/parse.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/task_ids.h"
#include "cli/connection/upgrade.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/forward/listeners.h"
#include "cli/session.h"
#include "kit/list.h"
#include "peers/tunnel.h"
#include "system/clock.h"
#include "system/tcp_peer.h"

enum {
    RETRY_MS = 1000,
    /* A new connection waits this long for a leader or a task. */
    WAIT_MS = 15000,
    QUIET_MS = 60000, /* before the same trouble is printed again */
    ACCEPTS_MAX = 100,
};

struct way {
    struct way *next;
    char *task, *master;
    struct cli_upgraded upgraded;
    struct plug_tunnel tunnel;
};

struct forwarding {
    struct cli_session *s;
    char *app;  /* NULL: the user has named a task */
    char *task; /* the last choice */
    uint16_t port;
    struct cli_listeners listeners;
    struct way *ways;
    struct way *current; /* NULL: none leads to the right task */
    uint64_t retry_at_ms;
    uint64_t waiting_since_ms; /* of connections that have no way; 0: none waits */
    char *last_trouble;
    uint64_t last_trouble_ms;
};

/* Why there is no way. */
struct obstacle {
    long status;       /* of HTTP; 0: no answer */
    bool is_task_over; /* the task that the user has named */
    struct mu_error err;
};

static void say_trouble(struct forwarding *f, const char *text)
{
    uint64_t now_ms = rt_clock_now_ms();
    if (f->last_trouble == NULL || strcmp(f->last_trouble, text) != 0 ||
        now_ms - f->last_trouble_ms >= QUIET_MS) {
        cli_error(f->s, "%s", text);
        free(f->last_trouble);
        f->last_trouble = mu_xstrdup(text);
        f->last_trouble_ms = now_ms;
    }
}

/* ---- ways ---- */

static void on_lane_refused(void *arg, const char *why)
{
    struct forwarding *f = arg;
    mu_auto_free char *text = mu_xasprintf("No connection to port %u inside %s: %s.",
                                           f->port, f->s->args.words.v[0], why);
    say_trouble(f, text);
}

static void close_way(struct forwarding *f, struct way *w)
{
    PLUG_UNLINK(&f->ways, w);
    if (f->current == w) {
        f->current = NULL;
    }
    plug_tunnel_close(&w->tunnel);
    cli_upgrade_close(&w->upgraded);
    free(w->task);
    free(w->master);
    free(w);
}

static struct way *open_way(struct forwarding *f, struct obstacle *o)
{
    struct way *w = MU_NEW(struct way);
    w->task = mu_xstrdup(f->task);
    w->master = mu_xstrdup(cli_client_shown_url(f->s->client));
    w->next = f->ways;
    f->ways = w;
    mu_auto_free char *id = cli_encode(f->task);
    mu_auto_free char *path = mu_xasprintf("/muster/tasks/%s/forward/%u", id, f->port);
    const struct plug_tunnel_owner owner = {.refused = on_lane_refused, .arg = f};
    int rc = plug_tunnel_open(&w->tunnel, &owner);
    rc = rc < 0 ? mu_fail(&o->err, rc, "%s", mu_strerror(rc))
                : cli_upgrade_open(f->s->client, path, PLUG_TUNNEL_PROTOCOL, &w->upgraded,
                                   &o->err);
    o->status = w->upgraded.status;
    if (w->upgraded.lacks_route) {
        o->status = 501;
        (void)mu_fail(&o->err, rc,
                      "The task's agent cannot forward ports. It needs "
                      "the plugin extension_forward.");
    }
    if (rc < 0) {
        close_way(f, w);
        return NULL;
    }
    tcp_peer_watch(w->upgraded.fd);
    return w;
}

/* Returns how many bytes have arrived, or a negative code if the way has ended. */
static int move_bytes(struct way *w)
{
    struct cli_upgraded *u = &w->upgraded;
    if (w->tunnel.out.len == 0) {
        plug_tunnel_serve(&w->tunnel);
    }
    /* TLS must be offered the same bytes again, so an unsent rest gets no more. */
    if (u->out.len == 0) {
        size_t len = w->tunnel.out.len < u->out.max ? w->tunnel.out.len : u->out.max;
        (void)mu_buf_append(&u->out, mu_buf_str(&w->tunnel.out), len);
        mu_buf_consume(&w->tunnel.out, len);
    }
    int rc = cli_upgrade_move(u);
    if (cli_upgrade_needs_keepalive(u)) {
        plug_tunnel_keep_alive(&w->tunnel);
    }
    size_t arrived = u->in.len;
    if (plug_tunnel_take(&w->tunnel, mu_buf_str(&u->in), arrived) < 0 || rc < 0 ||
        u->is_over) {
        return MU_E_UNAVAILABLE;
    }
    mu_buf_clear(&u->in);
    return (int)arrived;
}

static bool has_unsent(const struct way *w)
{
    return w->tunnel.out.len > 0 || w->upgraded.out.len > 0;
}

/* Returns true if TLS may hold more bytes, which poll() does not see. */
static bool serve_ways(struct forwarding *f)
{
    bool has_more = false;
    for (struct way *w = f->ways, *next; w != NULL; w = next) {
        next = w->next;
        int arrived = move_bytes(w);
        size_t count = w->tunnel.lane_count;
        has_more = has_more || arrived > 0;
        if (arrived < 0 && count > 0) {
            cli_hint(f->s,
                     "The tunnel to the task was closed, with %zu open connection%s.",
                     count, count == 1 ? "" : "s");
        }
        if (arrived < 0 || (w != f->current && count == 0 && !has_unsent(w))) {
            close_way(f, w);
        }
    }
    return has_more;
}

/* ---- the right task ---- */

/* 0: the task cannot serve. The role counts most, then health, then the last choice. */
static int rank_of(const struct forwarding *f, const json_t *task)
{
    if (!cli_is(task, "app", f->app) || !cli_is(task, "state", "running")) {
        return 0;
    }
    int rank = 1;
    rank += cli_is(task, "role", "holder") ? 4 : 0;
    rank += json_is_true(json_object_get(task, "healthy")) ? 2 : 0;
    rank += f->task != NULL && cli_is(task, "id", f->task) ? 1 : 0;
    return rank;
}

/* Sets f->task. The request also finds a master that answers. */
static int choose_task(struct forwarding *f, struct obstacle *o)
{
    mu_auto_free char *name = cli_encode(f->app != NULL ? f->app : f->task);
    mu_auto_free char *path =
        mu_xasprintf("/muster/tasks%s%s", f->app != NULL ? "?app=" : "/", name);
    struct cli_answer answer = {0};
    int rc = cli_client_call(f->s->client, "GET", path, NULL, &answer, &o->err);
    json_auto_t *json = json_loads(mu_buf_str(&answer.body), JSON_ALLOW_NUL, NULL);
    mu_buf_release(&answer.body);
    if (rc < 0) {
        return mu_wrap(&o->err, rc, "No master responds");
    }
    o->status = answer.status;
    if (answer.status != 200) {
        return mu_fail(&o->err, MU_E_UNAVAILABLE,
                       "The master responds with status %ld: %s", answer.status,
                       cli_text(json, "message"));
    }
    if (f->app == NULL) {
        o->is_task_over = !cli_is(json, "ended", "");
        o->status = o->is_task_over ? 404 : o->status;
        return o->is_task_over ? mu_fail(&o->err, MU_E_NOT_FOUND,
                                         "The task has stopped. To follow its "
                                         "replacements, name the app.")
                               : 0;
    }
    const json_t *task, *best = NULL;
    size_t i;
    json_array_foreach (json_object_get(json, "tasks"), i, task) {
        best = rank_of(f, task) > rank_of(f, best) ? task : best;
    }
    if (best == NULL) {
        o->status = 404;
        return mu_fail(&o->err, MU_E_NOT_FOUND,
                       "%s has no running task. See 'muster app why %s'.", f->app,
                       f->app + 1);
    }
    free(f->task);
    f->task = mu_xstrdup(cli_text(best, "id"));
    return 0;
}

/* Sets f->current. If that is NULL, `o` says why. */
static void find_way(struct forwarding *f, struct obstacle *o)
{
    int rc = choose_task(f, o);
    (void)serve_ways(f); /* a way may have ended during the request */
    f->retry_at_ms = rt_clock_now_ms() + RETRY_MS;
    const struct way *w = f->current;
    if (rc < 0) {
        f->current = NULL;
    } else if (w == NULL || strcmp(w->task, f->task) != 0 ||
               strcmp(w->master, cli_client_shown_url(f->s->client)) != 0) {
        f->current = open_way(f, o);
        struct plug_task_name name;
        if (f->current != NULL) {
            cli_hint(f->s, "New connections go to %s.", plug_task_name(f->task, &name));
            free(mu_steal(&f->last_trouble));
        }
    }
}

static int give_up(struct forwarding *f, const struct obstacle *o)
{
    cli_error(f->s, "%s", o->err.text);
    if (o->status == 403) {
        cli_hint(f->s, "Forwarding needs the same permission as 'muster task exec', "
                       "which the role operator has.");
    }
    return o->status == 404                     ? CLI_NOT_FOUND
           : o->status == 0 || o->status >= 502 ? CLI_UNREACHABLE
                                                : CLI_FAILED;
}

/* ---- connections ---- */

/* Without a way, the connections are reset. */
static void accept_connections(struct forwarding *f, int listener)
{
    for (int i = 0; i < ACCEPTS_MAX && listener >= 0; i++) {
        int fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0 && (errno == EMFILE || errno == ENFILE)) {
            say_trouble(f,
                        "Too many files are open, so connections wait. See 'ulimit -n'.");
            f->waiting_since_ms = rt_clock_now_ms();
        }
        if (fd < 0) {
            return;
        }
        bool is_allowed = cli_listeners_admit(fd);
        if (!is_allowed) {
            say_trouble(f,
                        "A connection was refused, because it is from another user, or "
                        "its client had already exited. Only you and root may use "
                        "this port.");
        }
        if (is_allowed && f->current != NULL) {
            plug_tunnel_add(&f->current->tunnel, fd);
        } else {
            tcp_peer_drop_unsent(fd);
            (void)close(fd); /* nothing was written */
        }
    }
}

/* Returns true if a new connection has arrived. */
static bool await_events(struct forwarding *f, int timeout_ms)
{
    MU_VEC(struct pollfd) fds = {0};
    for (int i = 0; i < CLI_LISTENERS; i++) {
        int fd = f->waiting_since_ms == 0 ? f->listeners.fds[i] : -1;
        MU_VEC_PUSH(&fds, ((struct pollfd){.fd = fd, .events = POLLIN}));
    }
    MU_VEC_PUSH(&fds, ((struct pollfd){.fd = f->s->interrupt.fd, .events = POLLIN}));
    for (const struct way *w = f->ways; w != NULL; w = w->next) {
        short events = has_unsent(w) ? POLLIN | POLLOUT : POLLIN;
        MU_VEC_PUSH(&fds, ((struct pollfd){.fd = w->upgraded.fd, .events = events}));
        if (w->tunnel.out.len == 0) {
            MU_VEC_PUSH(&fds, ((struct pollfd){.fd = w->tunnel.fd, .events = POLLIN}));
        }
    }
    (void)poll(fds.v, (nfds_t)fds.count, timeout_ms); /* a failure ends the turn */
    bool has_arrival = fds.v[0].revents != 0 || fds.v[1].revents != 0;
    if (fds.v[CLI_LISTENERS].revents != 0) {
        (void)cli_interrupt_take(&f->s->interrupt); /* it sets `caught` */
    }
    MU_VEC_RELEASE(&fds);
    return has_arrival;
}

static const int ending_signals[] = {SIGINT, SIGTERM, 0};

/* Find the way again, and admit the waiting connections. Returns CLI_DONE to go on. */
static int admit_waiting(struct forwarding *f)
{
    struct obstacle o = {0};
    /* An upgrade may wait for a minute, and does not look at the signals. */
    cli_interrupt_close(&f->s->interrupt);
    find_way(f, &o);
    cli_interrupt_open(&f->s->interrupt, ending_signals);
    if (f->current == NULL) {
        if (o.status == 401 || o.status == 403 || o.is_task_over) {
            return give_up(f, &o);
        }
        say_trouble(f, o.err.text);
        /* Such a refusal of the agent lasts, and each one is an entry of the history. */
        if ((o.status == 500 || o.status == 501) && f->waiting_since_ms == 0) {
            f->retry_at_ms = rt_clock_now_ms() + QUIET_MS;
        }
    }
    bool is_overdue =
        f->waiting_since_ms != 0 && rt_clock_now_ms() - f->waiting_since_ms >= WAIT_MS;
    if (f->current != NULL || is_overdue) {
        f->waiting_since_ms = 0;
        for (int i = 0; i < CLI_LISTENERS; i++) {
            accept_connections(f, f->listeners.fds[i]);
        }
    }
    return CLI_DONE;
}

static int keep_forwarding(struct forwarding *f)
{
    int status = CLI_DONE;
    while (status == CLI_DONE) {
        bool has_more = serve_ways(f);
        bool must_retry = f->current == NULL || f->waiting_since_ms != 0;
        int timeout_ms = must_retry ? RETRY_MS : CLI_UPGRADE_TURN_MS;
        bool has_arrival = await_events(f, has_more ? 0 : timeout_ms);
        if (has_arrival) {
            f->waiting_since_ms = rt_clock_now_ms();
        }
        if (f->s->interrupt.caught != 0) {
            status = CLI_INTERRUPTED;
        } else if (has_arrival || (must_retry && rt_clock_now_ms() >= f->retry_at_ms)) {
            status = admit_waiting(f);
        }
    }
    return status;
}

/* ---- the command ---- */

static bool parse_port(const char *text, uint16_t *out)
{
    uint64_t number;
    if (mu_parse_u64(text, &number, NULL) < 0 || number > UINT16_MAX) {
        return false;
    }
    *out = (uint16_t)number;
    return true;
}

static bool parse_ports(const char *text, uint16_t *out_local, uint16_t *out_remote)
{
    size_t len = strcspn(text, ":");
    mu_auto_free char *local = mu_xstrndup(text, len);
    return parse_port(len > 0 ? local : "0", out_local) &&
           parse_port(text[len] == ':' ? text + len + 1 : text, out_remote) &&
           *out_remote != 0;
}

/* An app without tasks must not stand for the beginning of another app's task. */
static int find_target(struct forwarding *f, const char *word)
{
    mu_auto_free char *id = cli_app_id(word);
    json_auto_t *apps = NULL;
    int status = cli_view_apps(f->s, id, &apps);
    if (status != CLI_DONE) {
        return status;
    }
    if (cli_find(apps, "id", id) != NULL) {
        f->app = mu_steal(&id);
        return CLI_DONE;
    }
    return strpbrk(word, ".:") != NULL ? cli_find_task(f->s, word, &f->task)
                                       : cli_refuse_unknown_app(f->s, id);
}

static int listen_and_forward(struct forwarding *f, uint16_t local)
{
    struct cli_session *s = f->s;
    const char *word = s->args.words.v[0];
    int rc = cli_listeners_open(&f->listeners, local);
    if (rc < 0) {
        cli_error(s, "Port %u of this machine cannot be opened: %s.", local,
                  mu_strerror(rc));
        cli_hint(
            s, "Name another one as LOCAL:%u, or take a free one: muster forward %s 0:%u",
            f->port, word, f->port);
        return CLI_FAILED;
    }
    struct obstacle o = {0};
    find_way(f, &o);
    int status = f->current != NULL ? CLI_DONE : give_up(f, &o);
    if (status == CLI_DONE) {
        cli_interrupt_open(&s->interrupt, ending_signals);
        if (s->wants_json) {
            cli_print_json(s, json_pack("{s:s, s:i, s:s}", "address", "127.0.0.1", "port",
                                        f->listeners.port, "task", f->task));
        } else {
            cli_say(s, "Forwarding 127.0.0.1:%u to port %u of %s. Ctrl-C stops it.",
                    f->listeners.port, f->port, word);
        }
        status = keep_forwarding(f);
        cli_interrupt_close(&s->interrupt);
    }
    cli_listeners_close(&f->listeners);
    return status;
}

int cli_forward(struct cli_session *s)
{
    struct forwarding f = {.s = s};
    uint16_t local = 0;
    if (!parse_ports(s->args.words.v[1], &local, &f.port)) {
        cli_error(s,
                  "'%s' is not a TCP port such as 5432, or LOCAL:REMOTE such as "
                  "15432:5432. The local address is always loopback.",
                  s->args.words.v[1]);
        return CLI_USAGE;
    }
    /* OpenSSL may write to a master that has gone. */
    (void)sigaction(SIGPIPE, &(struct sigaction){.sa_handler = SIG_IGN}, NULL);
    int status = find_target(&f, s->args.words.v[0]);
    if (status == CLI_DONE) {
        status = listen_and_forward(&f, local);
    }
    while (f.ways != NULL) {
        close_way(&f, f.ways);
    }
    free(f.app);
    free(f.task);
    free(f.last_trouble);
    return status;
}
