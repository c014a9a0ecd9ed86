/* See http_share.h. */
#include "http/http_share.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "http/http_conn.h"

/* The last eighth of each limit is reserved for clients that hold little. */
#define RESERVE 8u
/* A client holds little if it has at most 1/15 of a limit. For max_bodies, that is enough
 * for one body of the largest size. */
#define LITTLE 15u
#define TOLD_MS 60000u

struct http_share {
    struct http_server *server;
    size_t refs;
    size_t held[HTTP_RESOURCE_COUNT];
    char client[]; /* its key in server->shares */
};

/* The messages for a 503. `all` is used if the server as a whole is at its limit, and
 * `own` if this client holds too much. */
static const struct {
    const char *name, *all, *own;
} texts[HTTP_RESOURCE_COUNT] = {
    [HTTP_RESOURCE_CONNECTIONS] = {"connections",
                                   "too many connections, please try again",
                                   "you or your proxy hold too many connections"},
    [HTTP_RESOURCE_STREAMS] =
        {"streams", "too many open streams on this port",
         "you or your proxy hold too many open streams on this port"},
    [HTTP_RESOURCE_BODIES] = {"bodies",
                              "too many large requests at a time, please try again",
                              "you or your proxy send too many large requests at a time"},
    [HTTP_RESOURCE_ANSWERS] =
        {"answers", "too many clients have yet to read large answers, please try again",
         "you or your proxy have yet to read too many large answers"},
};

void http_share_address(const char *peer, char *out)
{
    enum { SIZE = 64 };
    const char *colon = strrchr(peer, ':');
    size_t len = colon != NULL ? (size_t)(colon - peer) : strlen(peer);
    (void)snprintf(out, SIZE, "%.*s", (int)len, peer);
    if (peer[0] != '[') {
        return;
    }
    struct in6_addr ip;
    char text[SIZE];
    (void)snprintf(text, sizeof(text), "%.*s", (int)strcspn(peer + 1, "]%"), peer + 1);
    if (inet_pton(AF_INET6, text, &ip) == 1 && !IN6_IS_ADDR_V4MAPPED(&ip)) {
        memset(ip.s6_addr + 8, 0, 8);
        (void)inet_ntop(AF_INET6, &ip, out, SIZE);
    }
}

struct http_share *http_share_get(struct http_server *s, const char *client)
{
    struct http_share *h = mu_map_get(&s->shares, client);
    if (h == NULL) {
        size_t size = strlen(client) + 1;
        h = mu_xcalloc(1, sizeof(*h) + size);
        h->server = s;
        memcpy(h->client, client, size);
        (void)mu_map_put(&s->shares, client, h); /* the key is new */
    }
    h->refs++;
    return h;
}

struct http_share *http_share_hold(struct http_share *h)
{
    if (h != NULL) {
        h->refs++;
    }
    return h;
}

void http_share_drop(struct http_share *h)
{
    if (h != NULL && --h->refs == 0) {
        (void)mu_map_remove(&h->server->shares, h->client); /* returns h */
        free(h);
    }
}

void http_share_add(struct http_share *h, enum http_resource resource, size_t amount)
{
    if (h != NULL) {
        h->held[resource] += amount;
    }
}

void http_share_sub(struct http_share *h, enum http_resource resource, size_t amount)
{
    if (h != NULL) {
        MU_ASSERT(h->held[resource] >= amount);
        h->held[resource] -= amount;
    }
}

size_t http_share_held(const struct http_share *h, enum http_resource resource)
{
    return h != NULL ? h->held[resource] : 0;
}

static void
tell(const struct http_conn *c, const struct http_share *h, enum http_resource resource)
{
    struct http_server *s = c->server;
    uint64_t now = uv_now(s->loop);
    if (now >= s->share_told_until[resource]) {
        s->share_told_until[resource] = now + TOLD_MS;
        http_log(s, MU_WARN,
                 "one client uses more than its share: its further requests get 503",
                 "client=%.100s what=%s holds=%zu listener=%s", h->client,
                 texts[resource].name, h->held[resource], c->listener->name);
    }
}

const char *http_share_refuse(struct http_conn *c,
                              const struct http_share *h,
                              enum http_resource resource,
                              size_t all,
                              size_t more,
                              size_t max)
{
    bool is_full = all > max || more > max - all;
    bool is_scarce = is_full || all + more > max - max / RESERVE;
    bool has_little = h == NULL || h->held[resource] + more <= max / LITTLE;
    if (!is_full && (!is_scarce || has_little)) {
        return NULL;
    }
    c->server->stats.refused[resource]++;
    if (has_little) {
        return texts[resource].all;
    }
    tell(c, h, resource);
    return texts[resource].own;
}
