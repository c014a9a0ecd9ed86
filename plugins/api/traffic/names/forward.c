#include "forward.h"

#include <errno.h>
#include <sys/random.h>
#include <unistd.h>

#include "peer.h"
#include "system/file.h"

#define TICK_MS 50
#define NEXT_SERVER_MS 1000
#define NEXT_AFTER_SILENT_MS 100
#define LIMIT_MS 4000 /* the C library asks again after 5 s */
/* The client of a shared name most likely waits for our denial. */
#define SHARED_LIMIT_MS 1500
/* If the host's server passes .mesos back to us, this limit ends the circle. */
#define SHARED_MAX 128
#define REREAD_MS 1000
#define RESOLV_CONF_MAX 65536

struct forward {
    struct mu_list link;
    struct forwarder *owner;
    const struct query *q;
    forward_cb cb;
    void *arg;
    struct upstreams servers; /* the file may change meanwhile */
    struct peer *peers[UPSTREAMS_MAX];
    bool *is_silent; /* the owner's list, or for the asker's own servers the next one */
    bool is_own_silent[UPSTREAMS_MAX];
    size_t asked;
    uint64_t next_at_ms, end_at_ms;
    struct mu_buf failure; /* the last reply with an error */
    bool is_tcp;
    uint16_t id;
    size_t len;
    uint8_t message[];
};

/* Keep the servers while the file is missing or empty: a program may be rewriting it. */
static void read_servers(struct forwarder *f)
{
    mu_auto_free char *text = mu_xalloc(RESOLV_CONF_MAX);
    struct upstreams found;
    memset(&found, 0, sizeof(found));
    (void)file_read_start(f->path, text, RESOLV_CONF_MAX); /* then the text is empty */
    if (upstreams_parse(text, f->own_address, &found)) {
        for (size_t k = 0; k < UPSTREAMS_MAX; k++) {
            f->is_silent[k] &=
                memcmp(&found.v[k].v6, &f->servers.v[k].v6, sizeof(found.v[k].v6)) == 0;
        }
        f->servers = found;
    }
    f->read_at_ms = uv_now(f->timer.loop);
}

static void finish_forward(struct forward *w, const uint8_t *reply, size_t len)
{
    struct forwarder *f = w->owner;
    mu_list_remove(&w->link);
    f->shared_count -= w->q->domain != NULL;
    if (--f->count == 0) {
        uv_timer_stop(&f->timer);
    }
    for (size_t k = 0; k < w->asked; k++) {
        peer_close(w->peers[k]); /* its buffer, and so the reply, is freed later */
    }
    w->cb(w->arg, reply, len);
    mu_buf_release(&w->failure);
    free(w);
}

static void give_up(struct forward *w)
{
    finish_forward(w, (const uint8_t *)w->failure.data, w->failure.len);
}

static void on_reply(void *arg, struct peer *p);

/* Returns false if no server is left. */
static bool ask_next(struct forward *w)
{
    uv_loop_t *loop = w->owner->timer.loop;
    while (w->asked < w->servers.count) {
        size_t k = w->asked++;
        const union inet_address *to = &w->servers.v[k];
        int type = (w->is_tcp ? SOCK_STREAM : SOCK_DGRAM) | SOCK_NONBLOCK | SOCK_CLOEXEC;
        int fd = socket(to->any.sa_family, type, 0);
        if (fd < 0) {
            continue;
        }
        /* The kernel chooses a random port, and then takes replies only from `to`. */
        if ((connect(fd, &to->any, sizeof(*to)) != 0 && errno != EINPROGRESS) ||
            (!w->is_tcp && send(fd, w->message, w->len, 0) < 0)) {
            (void)close(fd); /* nothing was sent */
            continue;
        }
        w->peers[k] = peer_open(loop, fd, on_reply, w);
        if (w->is_tcp) {
            peer_write_message(w->peers[k], w->message, w->len);
        }
        w->next_at_ms =
            uv_now(loop) + (w->is_silent[k] ? NEXT_AFTER_SILENT_MS : NEXT_SERVER_MS);
        return true;
    }
    return false;
}

static void drop_server(struct forward *w, size_t k)
{
    peer_close(w->peers[k]);
    w->peers[k] = NULL;
    bool is_waiting = ask_next(w);
    for (k = 0; k < w->asked; k++) {
        is_waiting |= w->peers[k] != NULL;
    }
    if (!is_waiting) {
        give_up(w);
    }
}

static void take_reply(struct forward *w, size_t k, const uint8_t *reply, size_t len)
{
    enum reply_worth worth = answers_judge_reply(w->q, w->id, reply, len);
    if (worth == REPLY_STRAY) {
        if (w->is_tcp) {
            drop_server(w, k);
        }
        return;
    }
    w->is_silent[k] = false;
    bool is_shared = w->q->domain != NULL;
    if (worth == REPLY_FAILED) {
        if (!is_shared) {
            mu_buf_clear(&w->failure);
            (void)mu_buf_append(&w->failure, reply, len); /* any message fits */
        }
        drop_server(w, k);
    } else {
        /* Clients could keep a public server's denial of a shared name for a day. */
        finish_forward(w, is_shared && worth == REPLY_DENIED ? NULL : reply, len);
    }
}

static void on_reply(void *arg, struct peer *p)
{
    struct forward *w = arg;
    size_t k = 0, len = 0;
    while (w->peers[k] != p) {
        k++;
    }
    if (w->is_tcp) {
        bool is_open = peer_read(p);
        const uint8_t *reply = peer_get_message(p, &len);
        if (reply != NULL) {
            take_reply(w, k, reply, len);
        } else if (!is_open) {
            drop_server(w, k);
        }
        return;
    }
    mu_auto_free uint8_t *reply = mu_xalloc(NAMES_MESSAGE_MAX);
    ssize_t n = recv(p->fd, reply, NAMES_MESSAGE_MAX, 0);
    if (p->is_broken || (n < 0 && errno != EAGAIN)) {
        drop_server(w, k);
    } else if (n > 0) {
        take_reply(w, k, reply, (size_t)n);
    }
}

static void on_forward_tick(uv_timer_t *timer)
{
    struct forwarder *f = timer->data;
    uint64_t now_ms = uv_now(timer->loop);
    mu_list_each_safe (struct forward, w, &f->pending, link) {
        if (now_ms >= w->end_at_ms) {
            give_up(w);
        } else if (now_ms >= w->next_at_ms) {
            w->is_silent[w->asked - 1] = true;
            if (ask_next(w)) {
                continue;
            }
            /* All servers have been asked, and a datagram may have been lost. */
            w->next_at_ms = now_ms + NEXT_SERVER_MS;
            for (size_t k = 0; k < w->asked && !w->is_tcp; k++) {
                if (w->peers[k] != NULL) {
                    (void)send(w->peers[k]->fd, w->message, w->len, 0); /* a mere retry */
                }
            }
        }
    }
}

bool forward_start(struct forwarder *f,
                   const struct upstreams *own,
                   const struct query *q,
                   const struct forward_message *m,
                   forward_cb cb,
                   void *arg)
{
    uint64_t now_ms = uv_now(f->timer.loop);
    bool is_shared = q->domain != NULL;
    uint16_t id;
    if (f->count >= FORWARDS_MAX || (is_shared && f->shared_count >= SHARED_MAX) ||
        getrandom(&id, sizeof(id), 0) != sizeof(id)) {
        return false;
    }
    if (now_ms - f->read_at_ms >= REREAD_MS) {
        read_servers(f);
    }
    struct forward *w = mu_xalloc(sizeof(*w) + m->len);
    *w =
        (struct forward){.owner = f, .q = q, .cb = cb, .arg = arg, .servers = f->servers};
    w->is_silent = f->is_silent;
    if (own->count > 0 && !f->is_closing) {
        w->servers = *own;
        w->is_silent = w->is_own_silent;
    }
    w->end_at_ms = now_ms + (is_shared ? SHARED_LIMIT_MS : LIMIT_MS);
    w->is_tcp = m->is_tcp;
    w->id = id;
    w->len = m->len;
    memcpy(w->message, m->bytes, m->len);
    w->message[0] = (uint8_t)(id >> 8);
    w->message[1] = (uint8_t)id;
    mu_buf_init(&w->failure, NAMES_MESSAGE_MAX + 1);
    if (!ask_next(w)) {
        free(w);
        return false;
    }
    mu_list_append(&f->pending, &w->link);
    f->shared_count += is_shared;
    if (f->count++ == 0) {
        uv_timer_start(&f->timer, on_forward_tick, TICK_MS, TICK_MS);
    }
    return true;
}

void forwarder_open(struct forwarder *f,
                    uv_loop_t *loop,
                    const char *path,
                    const char *own_address)
{
    *f = (struct forwarder){.path = path, .own_address = own_address};
    mu_list_init(&f->pending);
    uv_timer_init(loop, &f->timer);
    f->timer.data = f;
    /* The C library asks this server if the file names none. */
    upstreams_parse("nameserver 127.0.0.1", own_address, &f->servers);
    read_servers(f);
}

void forwarder_close(struct forwarder *f)
{
    f->is_closing = true;
    f->servers.count = 0; /* the callbacks cannot start other queries */
    f->read_at_ms = uv_now(f->timer.loop);
    mu_list_each_safe (struct forward, w, &f->pending, link) {
        give_up(w);
    }
    uv_close((uv_handle_t *)&f->timer, NULL);
}
