/* See tunnel.h. Frames and events of sockets only change a lane. settle_lane() then draws
 * the consequences. */
#include "peers/tunnel.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/alloc.h"
#include "kit/list.h"
#include "os/beyond_posix.h"

enum {
    FRAME_HEAD = 9,
    DATA_MAX = 64 * 1024,
    /* No socket is read while this much is unsent. */
    OUT_HIGH = 1024 * 1024,
    BUFFER_MAX = 8 * 1024 * 1024,
};

enum frame_type { FRAME_OPEN, FRAME_DATA, FRAME_END, FRAME_CREDIT, FRAME_RESET };

struct frame {
    uint8_t type;
    uint32_t lane;
    uint32_t size; /* of the data, or else the credit */
    const char *data;
};

enum lane_state { LANE_DIALING, LANE_OPEN, LANE_REFUSED, LANE_BROKEN };

struct plug_lane {
    struct plug_lane *next, *prev;
    uint32_t id;
    enum lane_state state;
    int fd;           /* negative: none */
    uint32_t watched; /* events of epoll; 0: not registered */
    unsigned attempt;
    int first_error;       /* of the attempts */
    uint32_t credit;       /* bytes that the other end has room for */
    struct mu_buf pending; /* bytes for the socket */
    bool has_sent_end, has_got_end, is_shut;
};

static void put_frame(struct plug_tunnel *t, struct frame f)
{
    const uint32_t numbers[] = {htonl(f.lane), htonl(f.size)};
    (void)mu_buf_append(&t->out, &f.type, 1);
    (void)mu_buf_append(&t->out, numbers, sizeof(numbers));
    if (f.data != NULL) {
        (void)mu_buf_append(&t->out, f.data, f.size);
    }
}

/* Returns the bytes of the frame, 0 if some are missing, or MU_E_PROTOCOL. */
static int get_frame(const char *data, size_t len, struct frame *out)
{
    uint32_t numbers[2];
    if (len < FRAME_HEAD) {
        return 0;
    }
    memcpy(numbers, data + 1, sizeof(numbers));
    *out = (struct frame){(uint8_t)data[0], ntohl(numbers[0]), ntohl(numbers[1]),
                          data + FRAME_HEAD};
    size_t size = out->type == FRAME_CREDIT ? 0 : out->size;
    if (out->type > FRAME_RESET || size > DATA_MAX) {
        return MU_E_PROTOCOL;
    }
    return len < FRAME_HEAD + size ? 0 : (int)(FRAME_HEAD + size);
}

static void put_reset(struct plug_tunnel *t, uint32_t id, const char *why)
{
    put_frame(t, (struct frame){FRAME_RESET, id, (uint32_t)strlen(why), why});
}

/* ---- sockets ---- */

static void set_reset_at_close(int fd, bool resets)
{
    const struct linger linger = {.l_onoff = resets};
    (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger,
                     sizeof(linger)); /* cannot fail */
}

static void adopt_socket(struct plug_lane *l, int fd)
{
    const int one = 1;
    l->fd = fd;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one)); /* only speed */
    /* A cut transfer must not look complete, even if this process is killed. */
    set_reset_at_close(fd, true);
}

static void drop_socket(struct plug_tunnel *t, struct plug_lane *l)
{
    if (l->fd >= 0) {
        /* A child between fork and exec would keep the socket in the set. */
        os_set_remove(t->fd, l->fd);
        (void)close(l->fd);
    }
    l->fd = -1;
    l->watched = 0;
}

/* `error` is that of the last attempt, or 0. */
static void dial_next(struct plug_tunnel *t, struct plug_lane *l, int error)
{
    drop_socket(t, l);
    for (;;) {
        l->first_error = l->first_error != 0 ? l->first_error : error;
        if (l->attempt == t->owner.attempts) {
            l->state = LANE_REFUSED;
            return;
        }
        int fd = t->owner.dial(t->owner.arg, l->attempt++);
        if (fd >= 0) {
            adopt_socket(l, fd);
            return;
        }
        error = fd;
    }
}

static void finish_dial(struct plug_tunnel *t, struct plug_lane *l)
{
    int error = 0;
    socklen_t size = sizeof(error);
    (void)getsockopt(l->fd, SOL_SOCKET, SO_ERROR, &error, &size); /* cannot fail */
    if (error == 0) {
        l->state = LANE_OPEN;
    } else if (error == ECONNRESET || error == EPIPE) {
        l->state = LANE_BROKEN; /* the server had accepted */
    } else {
        dial_next(t, l, -error);
    }
}

/* Returns true if it has read bytes. */
static bool read_socket(struct plug_tunnel *t, struct plug_lane *l)
{
    if (l->has_sent_end || l->credit == 0 || t->out.len >= OUT_HIGH) {
        return false;
    }
    ssize_t n = recv(l->fd, t->piece, l->credit < DATA_MAX ? l->credit : DATA_MAX, 0);
    if (n > 0) {
        l->credit -= (uint32_t)n;
        put_frame(t, (struct frame){FRAME_DATA, l->id, (uint32_t)n, t->piece});
    } else if (n == 0 && l->state == LANE_OPEN) {
        l->has_sent_end = true;
        put_frame(t, (struct frame){.type = FRAME_END, .lane = l->id});
    } else if (n < 0 && errno != EAGAIN && errno != EINTR) {
        l->state = LANE_BROKEN;
    }
    return n > 0;
}

static void write_socket(struct plug_tunnel *t, struct plug_lane *l)
{
    ssize_t n = l->pending.len > 0
                    ? send(l->fd, l->pending.data, l->pending.len, MSG_NOSIGNAL)
                    : 0;
    if (n > 0) {
        mu_buf_consume(&l->pending, (size_t)n);
        put_frame(t, (struct frame){FRAME_CREDIT, l->id, (uint32_t)n, NULL});
    } else if (n < 0 && errno != EAGAIN && errno != EINTR) {
        l->state = LANE_BROKEN;
    }
    if (l->has_got_end && l->pending.len == 0 && !l->is_shut) {
        l->is_shut = true;
        (void)shutdown(l->fd, SHUT_WR); /* epoll reports a broken connection */
    }
}

static void watch_socket(struct plug_tunnel *t, struct plug_lane *l)
{
    struct os_event e = {.id = l->id};
    if (l->state == LANE_DIALING || l->pending.len > 0) {
        e.events |= OS_OUT;
    }
    if (l->state == LANE_OPEN && !l->has_sent_end && l->credit > 0) {
        e.events |= OS_IN;
    }
    /* A lane that waits for the other end must still learn of a reset. But epoll also
     * reports a hang-up, again and again. */
    if (e.events == 0) {
        e.events = OS_ONCE;
    }
    if (e.events != l->watched && os_set_watch(t->fd, l->fd, l->watched == 0, e) < 0) {
        l->state = LANE_BROKEN;
    }
    l->watched = e.events;
}

/* ---- lanes ---- */

static struct plug_lane *find_lane(const struct plug_tunnel *t, uint32_t id)
{
    struct plug_lane *l = t->lanes;
    while (l != NULL && l->id != id) {
        l = l->next;
    }
    return l;
}

static struct plug_lane *
add_lane(struct plug_tunnel *t, uint32_t id, enum lane_state state)
{
    struct plug_lane *l = MU_NEW(struct plug_lane);
    *l = (struct plug_lane){
        .id = id, .state = state, .fd = -1, .credit = PLUG_TUNNEL_WINDOW};
    mu_buf_init(&l->pending, PLUG_TUNNEL_WINDOW);
    PLUG_DLIST_ADD(&t->lanes, l);
    t->lane_count++;
    return l;
}

static void remove_lane(struct plug_tunnel *t, struct plug_lane *l)
{
    /* The socket has got all its bytes, and the kernel may still have to send them. */
    if (l->is_shut) {
        set_reset_at_close(l->fd, false);
    }
    drop_socket(t, l);
    PLUG_DLIST_REMOVE(&t->lanes, l);
    t->lane_count--;
    mu_buf_release(&l->pending);
    free(l);
}

static void settle_lane(struct plug_tunnel *t, struct plug_lane *l)
{
    if (l->state == LANE_OPEN) {
        write_socket(t, l);
    }
    if (l->state == LANE_OPEN || l->state == LANE_DIALING) {
        watch_socket(t, l);
    }
    if (l->state == LANE_REFUSED) {
        put_reset(t, l->id, mu_strerror(l->first_error));
        remove_lane(t, l);
    } else if (l->state == LANE_BROKEN) {
        while (read_socket(t, l)) {
            /* A server's last words often say why it has closed. */
        }
        put_reset(t, l->id, "");
        remove_lane(t, l);
    } else if (l->is_shut && l->has_sent_end && l->credit == PLUG_TUNNEL_WINDOW) {
        remove_lane(t, l);
    }
}

static void take_open(struct plug_tunnel *t, uint32_t id)
{
    if (t->lane_count >= PLUG_TUNNEL_LANES_MAX) {
        put_reset(t, id, "Too many connections are open");
        return;
    }
    struct plug_lane *l = add_lane(t, id, LANE_DIALING);
    dial_next(t, l, 0);
    settle_lane(t, l);
}

/* Returns false if the frame breaks the rules. */
static bool take_frame(struct plug_tunnel *t, const struct frame *f)
{
    struct plug_lane *l = find_lane(t, f->lane);
    if (l == NULL && f->type == FRAME_OPEN && t->owner.dial != NULL) {
        take_open(t, f->lane);
        return true;
    }
    if (l == NULL) {
        return f->type != FRAME_OPEN; /* other frames may cross our reset */
    }
    switch ((enum frame_type)f->type) {
    case FRAME_OPEN:
        return false;
    case FRAME_DATA:
        if (l->has_got_end || mu_buf_append(&l->pending, f->data, f->size) < 0) {
            return false;
        }
        break;
    case FRAME_END:
        l->has_got_end = true;
        break;
    case FRAME_CREDIT:
        if (f->size > PLUG_TUNNEL_WINDOW - l->credit) {
            return false;
        }
        l->credit += f->size;
        break;
    case FRAME_RESET:
        if (f->size > 0 && t->owner.refused != NULL) {
            mu_auto_free char *why = mu_xstrndup(f->data, f->size);
            t->owner.refused(t->owner.arg, why);
        }
        remove_lane(t, l);
        return true;
    }
    settle_lane(t, l);
    return true;
}

/* ---- the owner's calls ---- */

int plug_tunnel_open(struct plug_tunnel *t, const struct plug_tunnel_owner *owner)
{
    *t = (struct plug_tunnel){.owner = *owner, .piece = mu_xcalloc(1, DATA_MAX)};
    mu_buf_init(&t->in, BUFFER_MAX);
    mu_buf_init(&t->out, BUFFER_MAX);
    t->fd = os_set_open();
    return t->fd < 0 ? -errno : 0;
}

void plug_tunnel_close(struct plug_tunnel *t)
{
    for (struct plug_lane *l = t->lanes, *next; l != NULL; l = next) {
        next = l->next;
        remove_lane(t, l);
    }
    if (t->fd >= 0) {
        (void)close(t->fd); /* nothing was written */
    }
    free(t->piece);
    mu_buf_release(&t->in);
    mu_buf_release(&t->out);
}

void plug_tunnel_add(struct plug_tunnel *t, int fd)
{
    struct plug_lane *l = add_lane(t, ++t->last_id, LANE_OPEN);
    adopt_socket(l, fd);
    put_frame(t, (struct frame){.type = FRAME_OPEN, .lane = l->id});
    settle_lane(t, l);
}

int plug_tunnel_take(struct plug_tunnel *t, const char *data, size_t len)
{
    if (mu_buf_append(&t->in, data, len) < 0) {
        return MU_E_PROTOCOL;
    }
    struct frame f;
    size_t at = 0;
    int size;
    while ((size = get_frame(mu_buf_str(&t->in) + at, t->in.len - at, &f)) > 0) {
        if (!take_frame(t, &f)) {
            return MU_E_PROTOCOL;
        }
        at += (size_t)size;
    }
    mu_buf_consume(&t->in, at);
    return size == 0 && mu_buf_ok(&t->out) ? 0 : MU_E_PROTOCOL;
}

void plug_tunnel_serve(struct plug_tunnel *t)
{
    struct os_event events[OS_EVENTS_MAX];
    int count = os_set_take(t->fd, events);
    for (int i = 0; i < count; i++) {
        struct plug_lane *l = find_lane(t, events[i].id);
        if (l == NULL) {
            continue;
        }
        if (l->state == LANE_DIALING) {
            finish_dial(t, l);
        } else if ((events[i].events & OS_ERROR) != 0) {
            l->state = LANE_BROKEN;
        } else {
            (void)read_socket(t, l); /* epoll reports the rest */
        }
        settle_lane(t, l);
    }
}

void plug_tunnel_keep_alive(struct plug_tunnel *t)
{
    put_frame(t, (struct frame){.type = FRAME_CREDIT, .lane = 0, .size = 0});
}
