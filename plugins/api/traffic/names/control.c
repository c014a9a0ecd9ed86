#include "control.h"

#include <stdio.h>
#include <unistd.h>

#include "listeners.h"
#include "protocol.h"

#define FEEDS_MAX 8

struct feed {
    struct mu_list link;
    struct control *owner;
    struct peer *peer;
    struct svc_splitter splitter;
    bool has_sent;
};

static void close_feed(struct feed *f)
{
    f->owner->feed_count--;
    mu_list_remove(&f->link);
    peer_close(f->peer);
    svc_splitter_release(&f->splitter);
    free(f);
}

/* The successor sends nothing more, so this is the end of its connection. */
static void on_successor(void *arg, struct peer *p)
{
    struct control *c = arg;
    if (!peer_read(p)) {
        control_close(c);
        c->replaced(c->arg);
    }
}

static void hand_over(struct feed *f)
{
    struct control *c = f->owner;
    const int fds[] = {[LISTENER_UDP] = c->server->udp->fd,
                       [LISTENER_TCP] = c->server->tcp->fd,
                       [LISTENER_CONTROL] = c->listener->fd};
    if (listeners_hand_over(f->peer->fd, fds)) {
        struct peer *p = mu_steal(&f->peer);
        control_close(c);
        c->successor = p;
        p->ready = on_successor;
        p->arg = c;
    } else {
        close_feed(f);
    }
}

static bool on_line(void *arg, const char *text, size_t len)
{
    struct feed *f = arg;
    struct server *s = f->owner->server;
    if (text == NULL) {
        (void)fputs("A line of the table is too long, and is skipped.\n", stderr);
        return true;
    }
    if (len == strlen(NAMES_TAKE_OVER) && memcmp(text, NAMES_TAKE_OVER, len) == 0) {
        hand_over(f);
        return false;
    }
    if (!f->has_sent) {
        /* The rest of an earlier agent's lines must not mix with the new snapshot. */
        mu_list_each_safe (struct feed, other, &f->owner->feeds, link) {
            if (other->has_sent) {
                close_feed(other);
            }
        }
        f->has_sent = true;
    }
    if (askers_decode(&s->zone->askers, text, len)) {
        return true;
    }
    struct svc_line line;
    struct mu_error err;
    if (svc_decode_line(text, len, &line, &err) != 0) {
        (void)fprintf(stderr, "A line of the table is skipped: %s.\n", err.text);
    }
    svc_copy_apply(&s->zone->copy, &line);
    svc_line_release(&line);
    if (s->zone->copy.is_complete) {
        server_release_held(s);
    }
    return true;
}

static void on_feed(void *arg, struct peer *p)
{
    struct feed *f = arg;
    bool is_open = peer_read(p);
    if (p->in.len > 0 && !svc_split(&f->splitter, p->in.data, p->in.len, on_line, f)) {
        return;
    }
    mu_buf_clear(&p->in);
    server_release_early(f->owner->server);
    if (!is_open) {
        close_feed(f);
    }
}

static void on_control(void *arg, struct peer *p)
{
    struct control *c = arg;
    int fd = accept4(p->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0) {
        return;
    }
    if (c->feed_count >= FEEDS_MAX) {
        close_feed(mu_list_entry(c->feeds.next, struct feed, link));
    }
    struct feed *f = MU_NEW(struct feed);
    f->owner = c;
    f->peer = peer_open(p->poll.loop, fd, on_feed, f);
    mu_list_append(&c->feeds, &f->link);
    c->feed_count++;

    char greeting[64];
    int len = snprintf(greeting, sizeof(greeting), "{\"kind\":\"names\",\"pid\":%d}\n",
                       getpid());
    peer_write(f->peer, greeting, (size_t)len);
}

void control_open(struct control *c, uv_loop_t *loop, int fd)
{
    mu_list_init(&c->feeds);
    c->listener = peer_open(loop, fd, on_control, c);
}

void control_close(struct control *c)
{
    mu_list_each_safe (struct feed, f, &c->feeds, link) {
        close_feed(f);
    }
    peer_close(mu_steal(&c->listener));
    peer_close(mu_steal(&c->successor));
}
