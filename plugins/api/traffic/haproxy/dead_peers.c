/* See dead_peers.h. */
#include "dead_peers.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"

enum {
    SEARCH_MS = 500,
    IDLE_SEARCH_MS = 1500, /* while HAProxy has no connection */
    SOCKETS_PER_MS = 20,   /* of the pause, which limits the cost on a large host */
    LOOK_MS = 100,
    DIAL_MS = 1000,
    SUSPECTS_MAX = 512 /* each takes a descriptor */
};

struct suspect {
    const char *address; /* its key */
    int fd;              /* -1: the dial has ended with `error` */
    int error;
    uint64_t dialled_ms;
    bool is_mute;
};

/* ---- suspects ---- */

static void dial_suspect(const struct hap_dead_peers *d, struct suspect *s)
{
    const char *colon = strrchr(s->address, ':');
    mu_auto_free char *ip = plug_copy(s->address, (size_t)(colon - s->address));
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                                   .ai_socktype = SOCK_STREAM};
    struct addrinfo *to;
    plug_close(s->fd);
    s->fd = -1;
    s->error = EINVAL;
    s->dialled_ms = d->host->now_ms(d->host);
    if (getaddrinfo(ip, colon + 1, &hints, &to) != 0) {
        return;
    }
    int fd = socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    s->error = fd < 0 || connect(fd, to->ai_addr, to->ai_addrlen) < 0 ? errno : 0;
    if (s->error == EINPROGRESS) {
        s->fd = fd;
    } else {
        plug_close(fd);
    }
    freeaddrinfo(to);
}

/* A refusal is an answer. A lack of descriptors or ports says nothing against the server.
 */
static bool lacks_answer(struct suspect *s)
{
    struct pollfd p = {.fd = s->fd, .events = POLLOUT};
    if (s->fd >= 0 && poll(&p, 1, 0) > 0) {
        socklen_t len = sizeof(s->error);
        (void)getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &s->error, &len); /* it is ours */
        plug_close(s->fd);
        s->fd = -1;
    }
    return s->error == EINPROGRESS || s->error == EHOSTUNREACH ||
           s->error == ENETUNREACH || s->error == ETIMEDOUT;
}

static void drop_suspect(struct hap_dead_peers *d, struct suspect *s)
{
    if (s->is_mute) {
        d->mute_cb(d->mute_arg, s->address, false);
    }
    plug_close(s->fd);
    free(mu_map_remove(&d->suspects, s->address));
}

static void look_at_suspect(struct hap_dead_peers *d, struct suspect *s)
{
    if (!lacks_answer(s)) {
        d->host->log(d->host, s->is_mute ? MU_INFO : MU_DEBUG,
                     "an instance answers again", "address=%s", s->address);
        drop_suspect(d, s);
        return;
    }
    if (d->host->now_ms(d->host) - s->dialled_ms < DIAL_MS) {
        return;
    }
    if (!hap_model_has_server(d->model, s->address)) {
        drop_suspect(d, s);
        return;
    }
    if (!s->is_mute) {
        d->host->log(d->host, MU_INFO,
                     "an instance answers no packet, so others get its traffic",
                     "address=%s", s->address);
    }
    s->is_mute = true;
    d->mute_cb(d->mute_arg, s->address, true);
    dial_suspect(d, s);
}

static void on_look_due(void *arg)
{
    struct hap_dead_peers *d = arg;
    mu_map_foreach_safe (e, &d->suspects) {
        look_at_suspect(d, e->value);
    }
    d->dial_timer = d->suspects.count > 0
                        ? d->host->timer_start(d->host, LOOK_MS, on_look_due, d)
                        : NULL;
}

static void take_suspects(struct hap_dead_peers *d)
{
    mu_map_foreach (e, &d->unanswered.quiet_peers) {
        if (d->suspects.count < SUSPECTS_MAX &&
            mu_map_get(&d->suspects, e->key) == NULL &&
            hap_model_has_server(d->model, e->key)) {
            struct suspect *s = PLUG_NEW(struct suspect);
            s->address = mu_map_add(&d->suspects, e->key, s);
            s->fd = -1;
            dial_suspect(d, s);
        }
    }
    if (d->dial_timer == NULL) {
        on_look_due(d);
    }
}

/* ---- the search ---- */

static bool is_server(void *arg, const char *peer)
{
    return hap_model_has_server(arg, peer);
}

/* TCP sends no keep-alives while it repeats data, and repeats them for 15 minutes.
 * HAProxy's tcp-ut is no remedy: "add server" refuses it, and it also cuts a living
 * instance that reads nothing for that long. */
static void abort_unanswered(struct hap_dead_peers *d)
{
    int count = trf_unanswered_abort(&d->unanswered, is_server, d->model);
    d->cannot_abort = count < 0;
    if (count < 0) {
        d->host->log(d->host, MU_WARN,
                     "connections to dead hosts cannot be ended early, which needs root "
                     "and a kernel with CONFIG_INET_DIAG_DESTROY",
                     "error=%s", mu_strerror(count));
    } else if (count > 0) {
        d->host->log(d->host, MU_INFO,
                     "connections to hosts that do not answer are ended", "count=%d",
                     count);
    }
}

static void find_unanswered(void *arg)
{
    trf_unanswered_find(&((struct hap_dead_peers *)arg)->unanswered);
}

static void on_search_due(void *arg);

static void plan_search(struct hap_dead_peers *d)
{
    uint64_t pause_ms = d->unanswered.count > 0 ? SEARCH_MS : IDLE_SEARCH_MS;
    uint64_t least_ms = d->unanswered.read_count / SOCKETS_PER_MS;
    d->search_timer = d->host->timer_start(
        d->host, pause_ms > least_ms ? pause_ms : least_ms, on_search_due, d);
}

static void on_unanswered_found(void *arg)
{
    struct hap_dead_peers *d = arg;
    d->is_searching = false;
    if (!d->is_off) {
        take_suspects(d);
        plan_search(d);
    }
    if (!d->is_off && !d->cannot_abort) {
        abort_unanswered(d);
    }
    trf_unanswered_release(&d->unanswered);
    if (d->is_off) {
        d->stopped_cb(d->arg);
    }
}

static void on_search_due(void *arg)
{
    struct hap_dead_peers *d = arg;
    d->search_timer = NULL;
    d->unanswered.uid = d->uid;
    /* If the host has no thread, the next search tries again. */
    d->is_searching =
        d->model->pools.count > 0 &&
        d->host->work(d->host, find_unanswered, on_unanswered_found, d) == 0;
    if (!d->is_searching) {
        plan_search(d);
    }
}

void hap_dead_peers_begin(struct hap_dead_peers *d, uint32_t uid)
{
    d->uid = uid != 0 ? uid : geteuid();
    if (!d->is_off) {
        plan_search(d);
    }
}

void hap_dead_peers_stop(struct hap_dead_peers *d)
{
    d->is_off = true;
    d->host->timer_cancel(d->host, mu_steal(&d->search_timer));
    d->host->timer_cancel(d->host, mu_steal(&d->dial_timer));
    mu_map_foreach_safe (e, &d->suspects) {
        drop_suspect(d, e->value);
    }
    mu_map_release(&d->suspects);
}
