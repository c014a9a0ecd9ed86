#include "private/paths.h"

#include <errno.h>
#include <netinet/ip_icmp.h>

#include <uv.h>

#include "addresses.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "private/loss.h"

enum {
    ROUND_MS = 5000,
    PEER_MS = 20, /* large clusters have longer rounds, so the cost has a limit */
    STEP_MS = 500,
    STEPS = 7,
    BAD_ROUNDS = 3,
    BEAT_MS = 500,
    MUTE_BEATS = 4,
    SMALL_BYTES = 64,
    SIZES_OF_STEP = 8,
    SESSION_S = 180, /* WireGuard's REJECT_AFTER_TIME */
    /* A peer that gets our packets sends a keep-alive after 10 seconds at the latest. */
    HEARD_MS = 15000,
    PROBES_MAX = 64,
    TASKS_MAX = 2048, /* that a probe tries. The peers share this number */
    BUFFER_BYTES = 4 * 1024 * 1024,
    RAW_ICMP_FILTER = 1 /* of <linux/icmp.h>, which collides with the C library */
};

struct path {
    char *id; /* of the node */
    uint32_t address;
    /* The current round. passed is the largest size that has got an answer. */
    uint32_t passed, stride;
    uint64_t round_trip_us;
    size_t task_count;
    uint32_t silent_task; /* 0: none */
    unsigned bad_rounds;
    unsigned open_beats; /* sent since the last answer */
    struct prv_loss loss;
    bool is_bad; /* at the last beat */
    /* Since the peer has stopped answering. */
    bool has_session;
    struct prv_session session;
    uint64_t heard_ms;
    struct svc_line reported;
};

struct prv_paths {
    const struct mu_host *host;
    const struct prv_paths_events *events;
    void *arg;
    struct mu_map paths; /* the peer's address -> struct path */
    struct mu_map ids;   /* the node's id -> the same */
    struct mu_map tasks; /* a task's address -> its peer's id, until it answers a probe */
    uint32_t mtu;
    int fd; /* -1: none yet */
    uv_poll_t poll;
    struct mu_timer *timer, *beat_timer;
    uint16_t echo_id, beat_id, round, beat;
    unsigned step; /* 0: between two rounds */
    uint64_t began_ms;
    uint64_t probes[PROBES_MAX];
    size_t probe_count;
    bool has_warned;
    mu_cb closed_cb;
    void *closed_arg;
};

struct echo {
    struct icmphdr head;
    uint64_t sent_ns;
};

/* ---- packets ---- */

static uint64_t now_ns(void)
{
    return uv_hrtime(); /* NOLINT(banned): a round trip is shorter than a millisecond */
}

static void
send_packet(const struct prv_paths *p, uint32_t address, uint32_t size, uint16_t id)
{
    uint16_t sequence = id == p->beat_id ? p->beat : p->round;
    struct echo echo = {.head = {.type = ICMP_ECHO, .un.echo = {id, sequence}},
                        .sent_ns = now_ns()};
    /* RFC 1071. The zeros behind the struct add nothing to the sum. */
    uint16_t words[sizeof(echo) / 2];
    uint32_t sum = 0;
    memcpy(words, &echo, sizeof(echo));
    for (size_t i = 0; i < PLUG_COUNT_OF(words); i++) {
        sum += words[i];
    }
    sum = (sum & 0xffff) + (sum >> 16);
    echo.head.checksum = (uint16_t) ~(sum + (sum >> 16));
    mu_auto_free char *packet = plug_alloc(size);
    memcpy(packet, &echo, sizeof(echo));
    const struct sockaddr_in at = {.sin_family = AF_INET,
                                   .sin_addr.s_addr = htonl(address)};
    /* A packet that cannot be sent gets no answer, which is the result. */
    (void)sendto(p->fd, packet, size - sizeof(struct iphdr), 0,
                 (const struct sockaddr *)&at, sizeof(at));
}

static void send_echo(const struct prv_paths *p, const struct path *to, uint32_t size)
{
    send_packet(p, to->address, size, p->echo_id);
}

static void on_echoes(uv_poll_t *poll, int status, int events)
{
    struct prv_paths *p = poll->data;
    (void)status;
    (void)events;
    char data[sizeof(struct iphdr) + sizeof(struct echo)];
    for (int i = 0; i < 256; i++) { /* a flood must not keep the loop busy */
        ssize_t len = recv(p->fd, data, sizeof(data), MSG_TRUNC);
        if (len < (ssize_t)sizeof(data)) {
            return;
        }
        struct iphdr ip;
        struct echo echo;
        memcpy(&ip, data, sizeof(ip));
        memcpy(&echo, data + sizeof(ip), sizeof(echo));
        struct path *from = mu_map_get(&p->paths, trf_ip_format(ntohl(ip.saddr)).s);
        if (from == NULL && echo.head.un.echo.id == p->echo_id) {
            prv_paths_spare(p, trf_ip_format(ntohl(ip.saddr)).s);
        }
        if (from != NULL && echo.head.un.echo.id == p->beat_id) {
            from->open_beats = 0;
            prv_loss_answered(&from->loss,
                              (uint16_t)(p->beat - echo.head.un.echo.sequence));
        }
        if (from != NULL && echo.head.type == ICMP_ECHOREPLY &&
            echo.head.un.echo.id == p->echo_id &&
            echo.head.un.echo.sequence == p->round) {
            if (from->passed == 0) {
                from->round_trip_us = (now_ns() - echo.sent_ns) / 1000;
            }
            from->passed = len > from->passed ? (uint32_t)len : from->passed;
        }
    }
}

static void open_socket(struct prv_paths *p)
{
    const int never_fragment = IP_PMTUDISC_PROBE, bytes = BUFFER_BYTES;
    const uint32_t unwanted = ~(1u << ICMP_ECHOREPLY);
    int fd = socket(AF_INET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_ICMP);
    int rc = fd < 0 ? -errno : uv_poll_init(p->host->loop(p->host), &p->poll, fd);
    if (rc < 0) {
        p->host->log(p->host, p->has_warned ? MU_DEBUG : MU_WARN,
                     "the paths of the private network cannot be tried. Give the agent "
                     "the capability NET_RAW",
                     "error=%s", mu_strerror(rc));
        p->has_warned = true;
        plug_close(fd);
        return;
    }
    /* Every kernel has these options, and root may set them. */
    (void)setsockopt(fd, IPPROTO_IP, IP_MTU_DISCOVER, &never_fragment, sizeof(int));
    (void)setsockopt(fd, SOL_RAW, RAW_ICMP_FILTER, &unwanted, sizeof(unwanted));
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof(bytes));
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof(bytes));
    p->fd = fd;
    p->poll.data = p;
    (void)uv_poll_start(&p->poll, UV_READABLE, on_echoes); /* the descriptor is ours */
}

/* ---- rounds ---- */

static void try_path(const struct prv_paths *p, struct path *to)
{
    if (to->passed == 0) {
        send_echo(p, to, SMALL_BYTES);
        to->stride = p->mtu;
    } else {
        /* Each step divides the gap above the largest size that has passed. */
        to->stride = (to->stride + SIZES_OF_STEP - 1) / SIZES_OF_STEP;
        for (uint32_t i = 1; i <= SIZES_OF_STEP && to->passed + i * to->stride < p->mtu;
             i++) {
            send_echo(p, to, to->passed + i * to->stride);
        }
    }
    send_echo(p, to, p->mtu);
}

/* Returns whether a task has yet to answer. */
static bool try_tasks(const struct prv_paths *p)
{
    mu_map_foreach (e, &p->tasks) {
        send_packet(p, trf_ip_parse(e->key), SMALL_BYTES, p->echo_id);
    }
    return p->tasks.count > 0;
}

static void choose_tasks(struct prv_paths *p, const struct svc_table *table)
{
    mu_map_foreach (e, &p->paths) {
        ((struct path *)e->value)->task_count = 0;
    }
    mu_map_foreach (e, &table->instances) {
        const struct svc_instance *i = e->value;
        if (i->member == NULL || !i->is_running || i->container_ip == NULL ||
            i->agent_id == NULL || mu_map_get(&p->tasks, i->container_ip) != NULL) {
            continue;
        }
        mu_auto_free char *id = plug_format(SVC_PEER_PREFIX "%s", i->agent_id);
        struct path *path = mu_map_get(&p->ids, id);
        if (path != NULL && path->task_count++ <= TASKS_MAX / p->paths.count) {
            (void)mu_map_put(&p->tasks, i->container_ip, mu_steal(&id));
        }
    }
}

static void give_up_tasks(struct prv_paths *p)
{
    mu_map_foreach (e, &p->tasks) {
        struct path *path = mu_map_get(&p->ids, e->value);
        if (path != NULL) {
            path->silent_task = trf_ip_parse(e->key);
        }
        free(e->value);
    }
    mu_map_release(&p->tasks);
}

static enum svc_path judge(const struct prv_paths *p, const struct path *path)
{
    if (p->fd < 0) {
        return SVC_PATH_UNKNOWN;
    }
    if (path->passed > 0 && path->loss.is_lossy) {
        return SVC_PATH_LOSSY;
    }
    if (path->passed > 0) {
        return path->passed >= p->mtu ? SVC_PATH_GOOD : SVC_PATH_TOO_NARROW;
    }
    /* A session outlasts its path by minutes, so the peer must also have been heard. */
    bool is_alive =
        path->heard_ms != 0 && p->host->now_ms(p->host) - path->heard_ms < HEARD_MS &&
        p->host->wall_ms(p->host) / 1000 - path->session.handshake_s < SESSION_S;
    return is_alive ? SVC_PATH_NO_ANSWER : SVC_PATH_NO_HANDSHAKE;
}

static void conclude(struct prv_paths *p, struct path *path)
{
    struct svc_line line = {.type = SVC_LINE_PATH,
                            .id = path->id + strlen(SVC_PEER_PREFIX),
                            .path = judge(p, path),
                            .mtu = (uint16_t)path->passed,
                            .round_trip_us = path->round_trip_us,
                            .loss_percent = prv_loss_percent(&path->loss)};
    path->bad_rounds = line.path == SVC_PATH_GOOD ? 0 : path->bad_rounds + 1;
    if (path->passed > 0) {
        path->has_session = false;
        path->heard_ms = 0;
    }
    bool is_sure = path->bad_rounds == 0 || path->bad_rounds >= BAD_ROUNDS;
    if (p->probe_count > 0 || (is_sure && line.path != path->reported.path)) {
        const struct trf_ip task = trf_ip_format(path->silent_task);
        path->reported = line;
        line.text = path->silent_task != 0 ? task.s : NULL;
        for (size_t i = 0; i == 0 || i < p->probe_count; i++) {
            line.probe = i < p->probe_count ? p->probes[i] : 0;
            p->events->send(p->arg, &line);
        }
    }
}

static void on_step(void *arg);

static void plan_step(struct prv_paths *p, uint64_t delay_ms)
{
    p->host->timer_cancel(p->host, p->timer);
    p->timer = p->host->timer_start(p->host, delay_ms, on_step, p);
}

static void end_round(struct prv_paths *p)
{
    give_up_tasks(p);
    mu_map_foreach (e, &p->paths) {
        conclude(p, e->value);
    }
    p->probe_count = 0;
    p->step = 0;
    uint64_t round_ms = PEER_MS * p->paths.count;
    uint64_t next_ms = p->began_ms + (round_ms > ROUND_MS ? round_ms : ROUND_MS);
    uint64_t now_ms = p->host->now_ms(p->host);
    if (p->paths.count > 0) {
        plan_step(p, next_ms > now_ms ? next_ms - now_ms : 0);
    }
}

static void on_step(void *arg)
{
    struct prv_paths *p = arg;
    p->timer = NULL;
    if (p->fd < 0) {
        open_socket(p);
    }
    if (p->step == 0) {
        p->round++;
        p->began_ms = p->host->now_ms(p->host);
    }
    bool is_open = p->step < STEPS && p->fd >= 0 && try_tasks(p), has_silent = false;
    mu_map_foreach (e, &p->paths) {
        struct path *path = e->value;
        if (p->step == 0) {
            path->passed = 0;
            path->round_trip_us = 0;
            path->silent_task = 0;
        }
        if (path->passed < p->mtu && p->step < STEPS && p->fd >= 0) {
            is_open = true;
            has_silent |= path->passed == 0;
            try_path(p, path);
        }
    }
    /* A probe has only one round in which to see whether a silent peer is heard. */
    if (has_silent && (p->step == STEPS - 1 || (p->step == 1 && p->probe_count > 0))) {
        p->events->wants_sessions(p->arg);
    }
    if (is_open) {
        p->step++;
        plan_step(p, STEP_MS);
    } else {
        end_round(p);
    }
}

/* ---- beats ---- */

static void
tell_quality(const struct prv_paths *p, struct path *path, bool is_mute, bool is_poor)
{
    if (is_mute || is_poor || path->is_bad) {
        path->is_bad = is_mute || is_poor;
        p->events->quality(p->arg, path->id + strlen(SVC_PEER_PREFIX), is_mute, is_poor);
    }
}

/* Counts beats and not time, because the agent itself may have been stopped. */
static void on_beat(void *arg)
{
    struct prv_paths *p = arg;
    uint64_t pause_ms = PEER_MS * p->paths.count;
    p->beat_timer = NULL;
    if (p->paths.count == 0) {
        return;
    }
    p->beat_timer = p->host->timer_start(p->host, pause_ms > BEAT_MS ? pause_ms : BEAT_MS,
                                         on_beat, p);
    if (p->fd < 0) {
        return;
    }
    p->beat++;
    mu_map_foreach (e, &p->paths) {
        struct path *path = e->value;
        prv_loss_sent(&path->loss);
        tell_quality(p, path, path->open_beats >= MUTE_BEATS,
                     path->loss.is_lossy || path->reported.path == SVC_PATH_TOO_NARROW);
        path->open_beats++;
        send_packet(p, path->address, SMALL_BYTES, p->beat_id);
    }
}

/* ---- the owner's calls ---- */

struct prv_paths *prv_paths_create(const struct mu_host *host,
                                   const struct prv_paths_events *events,
                                   void *arg)
{
    struct prv_paths *p = PLUG_NEW(struct prv_paths);
    *p = (struct prv_paths){.host = host,
                            .events = events,
                            .arg = arg,
                            .fd = -1,
                            .echo_id = (uint16_t)host->random(host)};
    p->beat_id = (uint16_t)(p->echo_id + 1);
    return p;
}

static void release_paths(struct mu_map *ids)
{
    mu_map_foreach (e, ids) {
        free(((struct path *)e->value)->id);
        free(e->value);
    }
    mu_map_release(ids);
}

void prv_paths_follow(struct prv_paths *p, const struct prv_plan *plan, uint32_t mtu)
{
    struct mu_map old = p->ids;
    p->ids = (struct mu_map){0};
    mu_map_release(&p->paths);
    for (size_t i = 0; i < plan->peer_count; i++) {
        const struct svc_node *peer = plan->peers[i];
        struct path *path = mu_map_remove(&old, peer->id);
        if (path == NULL) {
            path = PLUG_NEW(struct path);
            path->id = plug_strdup(peer->id);
        }
        path->address = peer->blocks[0].first + 1;
        (void)mu_map_put(&p->ids, peer->id, path);
        (void)mu_map_put(&p->paths, trf_ip_format(path->address).s, path);
    }
    mu_map_foreach (e, &old) {
        tell_quality(p, e->value, false, false);
    }
    release_paths(&old);
    p->mtu = mtu;
    if (p->beat_timer == NULL) {
        on_beat(p);
    }
    if (p->timer == NULL && p->paths.count > 0) {
        plan_step(p, STEP_MS);
    }
}

bool prv_paths_has(const struct prv_paths *p, const char *id)
{
    return mu_map_get(&p->ids, id) != NULL;
}

bool prv_paths_is_silent(const struct prv_paths *p, const char *id)
{
    const struct path *path = mu_map_get(&p->ids, id);
    return path != NULL && path->passed == 0 && path->bad_rounds >= BAD_ROUNDS - 1 &&
           judge(p, path) == SVC_PATH_NO_HANDSHAKE;
}

void prv_paths_take_sessions(struct prv_paths *p,
                             const struct prv_plan *plan,
                             const struct prv_session *sessions)
{
    /* An earlier count may be from the time when the path was good. */
    for (size_t i = 0; p->step > 1 && i < plan->peer_count; i++) {
        struct path *path = mu_map_get(&p->ids, plan->peers[i]->id);
        if (path != NULL && path->passed == 0) {
            if (path->has_session &&
                sessions[i].received_bytes > path->session.received_bytes) {
                path->heard_ms = p->host->now_ms(p->host);
            }
            path->has_session = true;
            path->session = sessions[i];
        }
    }
}

void prv_paths_spare(struct prv_paths *p, const char *task_ip)
{
    free(mu_map_remove(&p->tasks, task_ip));
}

void prv_paths_probe(struct prv_paths *p, uint64_t probe, const struct svc_table *table)
{
    if (p->paths.count == 0 || p->probe_count >= PROBES_MAX) {
        return;
    }
    /* A further probe shares the round, which a new start would delay. */
    if (p->probe_count == 0) {
        choose_tasks(p, table);
        p->step = 0;
        plan_step(p, 0);
    }
    p->probes[p->probe_count++] = probe;
}

void prv_paths_report_again(struct prv_paths *p)
{
    p->probe_count = 0;
    mu_map_foreach (e, &p->paths) {
        const struct path *path = e->value;
        if (path->reported.path != SVC_PATH_UNKNOWN) {
            p->events->send(p->arg, &path->reported);
        }
    }
}

static void on_paths_closed(void *arg)
{
    struct prv_paths *p = arg;
    mu_cb cb = p->closed_cb;
    void *cb_arg = p->closed_arg;
    plug_close(p->fd);
    give_up_tasks(p);
    release_paths(&p->ids);
    mu_map_release(&p->paths);
    free(p);
    cb(cb_arg);
}

static void on_poll_closed(uv_handle_t *handle)
{
    on_paths_closed(handle->data);
}

void prv_paths_close(struct prv_paths *p, mu_cb closed_cb, void *arg)
{
    p->closed_cb = closed_cb;
    p->closed_arg = arg;
    p->host->timer_cancel(p->host, p->timer);
    p->host->timer_cancel(p->host, p->beat_timer);
    if (p->fd >= 0) {
        uv_close((uv_handle_t *)&p->poll, on_poll_closed);
    } else {
        (void)p->host->timer_start(p->host, 0, on_paths_closed, p); /* never cancelled */
    }
}
