/* See servers.h. */
#include "servers.h"

#include <uv.h>

#include "kit/alloc.h"

/* If all servers are unreachable, they are tried several times per second. The names need
 * not be looked up each time. */
#define LOOK_UP_EVERY_MS 1000u

struct server {
    struct zks_servers *all;
    char *name, *port;
    struct sockaddr_storage *addresses;
    size_t count;
    /* The name is an IP address, so it needs no look-up. */
    bool is_address;
    uv_getaddrinfo_t request;
    bool is_asked;
    uint64_t asked_ms; /* 0: never */
};

struct zks_servers {
    const struct mu_host *host;
    mu_cb found_cb;
    void *arg;
    struct server *servers;
    size_t count;
    uint64_t version;
    mu_cb closed_cb;
    void *closed_arg;
};

/* ---- the addresses ---- */

static size_t random_below(const struct zks_servers *s, size_t limit)
{
    return (size_t)(s->host->random(s->host) % limit);
}

static int port_number(const char *port) /* the URL's parser has checked it */
{
    int number = 0;
    for (; *port != '\0'; port++) {
        number = number * 10 + (*port - '0');
    }
    return number;
}

bool zks_servers_have_port(const struct zks_servers *s,
                           const struct sockaddr_storage *address)
{
    if (address->ss_family != AF_INET && address->ss_family != AF_INET6) {
        return false;
    }
    /* The port has the same place in both families. */
    int port = ntohs(((const struct sockaddr_in *)address)->sin_port);
    for (size_t i = 0; i < s->count; i++) {
        if (port_number(s->servers[i].port) == port) {
            return true;
        }
    }
    return false;
}

char *zks_servers_format(const struct zks_servers *s,
                         bool (*is_accepted)(const char *address),
                         size_t *out_count)
{
    char **texts = plug_alloc_array(zks_servers_count(s), sizeof(*texts));
    size_t count = 0;
    for (size_t i = 0; i < s->count; i++) {
        const struct server *v = &s->servers[i];
        for (size_t k = 0; k < v->count; k++) {
            char mapped[100] = "::ffff:";
            char *text = mapped + strlen(mapped);
            /* A numeric conversion cannot fail. It keeps the scope of an IPv6 address. */
            (void)getnameinfo(
                (const struct sockaddr *)&v->addresses[k], sizeof(v->addresses[k]), text,
                sizeof(mapped) - sizeof("::ffff:"), NULL, 0, NI_NUMERICHOST);
            if (v->addresses[k].ss_family == AF_INET && !is_accepted(text)) {
                text = mapped;
            } else if (v->count == 1 && strcmp(text, "::1") == 0 && !is_accepted(text)) {
                /* A server usually listens on both loopback addresses. */
                text = memcpy(mapped, "127.0.0.1", sizeof("127.0.0.1"));
            }
            if (is_accepted(text)) {
                size_t at = random_below(s, count + 1);
                texts[count++] = texts[at];
                texts[at] = plug_format("%s:%d", text, port_number(v->port));
            }
        }
    }
    *out_count = count;
    char *all = count > 0 ? texts[0] : plug_strdup("");
    for (size_t i = 1; i < count; i++) {
        char *longer = plug_format("%s,%s", all, texts[i]);
        free(all);
        free(texts[i]);
        all = longer;
    }
    free(texts);
    return all;
}

uint64_t zks_servers_version(const struct zks_servers *s)
{
    return s->version;
}

size_t zks_servers_count(const struct zks_servers *s)
{
    size_t count = 0;
    for (size_t i = 0; i < s->count; i++) {
        count += s->servers[i].count;
    }
    return count;
}

/* ---- looking up ---- */

static bool has_address(const struct server *v, const struct sockaddr_storage *address)
{
    for (size_t i = 0; i < v->count; i++) {
        if (memcmp(&v->addresses[i], address, sizeof(*address)) == 0) {
            return true;
        }
    }
    return false;
}

static void take_addresses(struct server *v, const struct addrinfo *list)
{
    size_t count = 0;
    for (const struct addrinfo *a = list; a != NULL; a = a->ai_next) {
        count++;
    }
    struct sockaddr_storage *found = plug_alloc_array(count, sizeof(*found));
    bool has_changed = count != v->count;
    count = 0;
    for (const struct addrinfo *a = list; a != NULL; a = a->ai_next) {
        if (a->ai_addrlen <= sizeof(*found)) {
            memcpy(&found[count], a->ai_addr, a->ai_addrlen);
            has_changed = has_changed || !has_address(v, &found[count]);
            count++;
        }
    }
    free(v->addresses);
    v->addresses = found;
    v->count = count;
    v->all->version += has_changed;
}

static void finish(void *arg)
{
    struct zks_servers *s = arg;
    for (size_t i = 0; i < s->count; i++) {
        free(s->servers[i].name);
        free(s->servers[i].port);
        free(s->servers[i].addresses);
    }
    mu_cb cb = s->closed_cb;
    void *cb_arg = s->closed_arg;
    free(s->servers);
    free(s);
    cb(cb_arg);
}

/* If the look-up has failed, the known addresses remain. */
static void on_looked_up(uv_getaddrinfo_t *request, int status, struct addrinfo *list)
{
    struct server *v = request->data;
    struct zks_servers *s = v->all;
    v->is_asked = false;
    if (status == 0 && list != NULL && s->closed_cb == NULL) {
        take_addresses(v, list);
    }
    uv_freeaddrinfo(list);
    if (s->closed_cb == NULL) {
        s->found_cb(s->arg);
    } else if (!zks_servers_is_look_up_running(s)) {
        /* This was the last look-up that used the memory. */
        finish(s);
    }
}

/* libuv runs look-ups on at most half of its worker threads. So a name server that never
 * answers cannot stop the other jobs of these threads. */
static void look_up(struct server *v)
{
    struct zks_servers *s = v->all;
    uint64_t now_ms = s->host->now_ms(s->host);
    bool was_asked_recently = v->asked_ms != 0 && now_ms < v->asked_ms + LOOK_UP_EVERY_MS;
    if (v->is_address || v->is_asked || was_asked_recently) {
        return;
    }
    const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    v->asked_ms = now_ms;
    v->request.data = v;
    /* This fails only for invalid names. They never get an address. */
    v->is_asked = uv_getaddrinfo(s->host->loop(s->host), &v->request, on_looked_up,
                                 v->name, v->port, &hints) == 0;
}

/* Start at a random name. If the name server is slow, a client connects to the server
 * whose address is found first, so a fixed order would send all clients there. */
void zks_servers_look_up(struct zks_servers *s)
{
    size_t first = random_below(s, s->count);
    for (size_t i = 0; i < s->count; i++) {
        look_up(&s->servers[(first + i) % s->count]);
    }
}

bool zks_servers_is_look_up_running(const struct zks_servers *s)
{
    for (size_t i = 0; i < s->count; i++) {
        if (s->servers[i].is_asked) {
            return true;
        }
    }
    return false;
}

/* ---- life ---- */

/* at: "name:port". The name may contain colons, so the port follows the last colon. */
static void init_server(struct server *v, const char *at, size_t len)
{
    size_t name_len = len;
    while (at[name_len - 1] != ':') {
        name_len--;
    }
    v->name = plug_copy(at, name_len - 1);
    v->port = plug_copy(at + name_len, len - name_len);
    struct sockaddr_storage address = {0};
    int port = port_number(v->port);
    if (uv_ip4_addr(v->name, port, (struct sockaddr_in *)&address) == 0 ||
        uv_ip6_addr(v->name, port, (struct sockaddr_in6 *)&address) == 0) {
        v->is_address = true;
        v->addresses = plug_alloc(sizeof(address));
        v->addresses[0] = address;
        v->count = 1;
    }
}

struct zks_servers *
zks_servers_open(const struct mu_host *host, const char *hosts, mu_cb found_cb, void *arg)
{
    struct zks_servers *s = plug_alloc(sizeof(*s));
    s->host = host;
    s->found_cb = found_cb;
    s->arg = arg;
    s->count = 1;
    for (const char *c = hosts; *c != '\0'; c++) {
        s->count += *c == ',';
    }
    s->servers = plug_alloc_array(s->count, sizeof(*s->servers));
    for (size_t i = 0; i < s->count; i++) {
        size_t len = strcspn(hosts, ",");
        s->servers[i].all = s;
        init_server(&s->servers[i], hosts, len);
        hosts += len + 1;
    }
    return s;
}

void zks_servers_close(struct zks_servers *s, mu_cb closed_cb, void *arg)
{
    s->closed_cb = closed_cb;
    s->closed_arg = arg;
    for (size_t i = 0; i < s->count; i++) {
        if (s->servers[i].is_asked) {
            /* A look-up that is running cannot be cancelled. In that case on_looked_up()
             * frees the memory when the look-up ends. */
            (void)uv_cancel((uv_req_t *)&s->servers[i].request);
        }
    }
    if (!zks_servers_is_look_up_running(s)) {
        (void)s->host->timer_start(s->host, 0, finish, s);
    }
}
