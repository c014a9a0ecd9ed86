#include "services/codec.h"

#include <arpa/inet.h>

#include <jansson.h>

#include "base/alloc.h"
#include "interfaces/role_check.h"
#include "kit/json_members.h"
#include "services/reach.h"
#include "services/traffic/basic_auth.h"
#include "services/traffic/headers.h"
#include "services/traffic/networks.h"

static const char *const line_types[] = {
    [SVC_LINE_PING] = "ping",
    [SVC_LINE_BEGIN] = "begin",
    [SVC_LINE_AWAITED] = "awaited",
    [SVC_LINE_END] = "end",
    [SVC_LINE_SETTLED] = "settled",
    [SVC_LINE_SERVICE] = "service",
    [SVC_LINE_INSTANCE] = "instance",
    [SVC_LINE_NODE] = "node",
    [SVC_LINE_SERVICE_GONE] = "service_gone",
    [SVC_LINE_INSTANCE_GONE] = "instance_gone",
    [SVC_LINE_NODE_GONE] = "node_gone",
    [SVC_LINE_HELLO] = "hello",
    [SVC_LINE_APPLIED] = "applied",
    [SVC_LINE_CONNECTIONS] = "connections",
    [SVC_LINE_PROBLEM] = "problem",
    [SVC_LINE_ASK] = "ask",
    [SVC_LINE_TOLD] = "told",
    [SVC_LINE_PROBE] = "probe",
    [SVC_LINE_PATH] = "path",
    [SVC_LINE_REQUESTS] = "requests",
    [SVC_LINE_ROLE] = "role",
    [SVC_LINE_SITE] = "site",
    [SVC_LINE_EJECTION] = "ejection",
    [SVC_LINE_TCP_COUNTS] = "tcp_counts",
    [SVC_LINE_CALL] = "call",
    [SVC_LINE_ALL_CALLS] = "all_calls",
};
static const char *const path_states[] = {
    [SVC_PATH_UNKNOWN] = "unknown",           [SVC_PATH_GOOD] = "good",
    [SVC_PATH_NO_HANDSHAKE] = "no_handshake", [SVC_PATH_NO_ANSWER] = "no_answer",
    [SVC_PATH_TOO_NARROW] = "too_narrow",     [SVC_PATH_LOSSY] = "lossy"};
static const char *const door_kinds[] = {[SVC_INNER] = "inner",
                                         [SVC_PUBLIC] = "public",
                                         [SVC_ROUTE] = "route",
                                         [SVC_LOOPBACK] = "loopback"};
static const char *const instance_states[] = {[SVC_UNKNOWN] = "unknown",
                                              [SVC_UP] = "up",
                                              [SVC_DOWN] = "down",
                                              [SVC_LEAVING] = "leaving"};
static const char *const node_kinds[] = {
    [SVC_LEADER] = "leader",       [SVC_MASTER] = "master", [SVC_AGENT] = "agent",
    [SVC_FRAMEWORK] = "framework", [SVC_KEPT] = "kept",     [SVC_RANGE] = "range",
    [SVC_PEER] = "peer",           [SVC_SITE] = "site",     [SVC_SOURCE] = "source",
    [SVC_ALL_SITES] = "all_sites"};

/* ---- the rules for values ---- */

#define LOWER_AND_DIGITS "abcdefghijklmnopqrstuvwxyz0123456789"

bool svc_is_id(const char *text)
{
    size_t len = 0;
    for (; text[len] != '\0'; len++) {
        if ((unsigned char)text[len] < 0x20 || text[len] == 0x7f) {
            return false;
        }
    }
    return len > 0 && len <= SVC_TEXT_MAX;
}

bool svc_is_name(const char *text)
{
    if (strlen(text) > 253) {
        return false;
    }
    for (const char *at = text;; at++) {
        size_t len = strspn(at, LOWER_AND_DIGITS "-_");
        at += len;
        if (len == 0 || len > 63 || *at != '.') {
            return len > 0 && len <= 63 && *at == '\0';
        }
    }
}

bool svc_is_host(const char *text)
{
    return svc_is_name(strncmp(text, "*.", 2) == 0 ? text + 2 : text);
}

bool svc_is_path(const char *text)
{
    size_t len =
        strspn(text, LOWER_AND_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ-._~/%+,=:@!*()&");
    return text[0] == '/' && text[len] == '\0' && len <= SVC_TEXT_MAX;
}

bool svc_is_key(const char *text)
{
    return strspn(text, LOWER_AND_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ+/") == 43 &&
           strchr("AEIMQUYcgkosw048", text[42]) != NULL && strcmp(text + 43, "=") == 0;
}

bool svc_is_word(const char *text)
{
    size_t len = strspn(text, LOWER_AND_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ-_");
    return len > 0 && len <= SVC_WORD_MAX && text[len] == '\0';
}

bool svc_is_ip(const char *text)
{
    struct in6_addr ip;
    return inet_pton(AF_INET, text, &ip) == 1 || inet_pton(AF_INET6, text, &ip) == 1;
}

bool svc_is_virtual_ip(const char *text)
{
    unsigned char ip[4];
    return inet_pton(AF_INET, text, ip) == 1 && ip[0] != 0 && ip[0] != 127 &&
           ip[0] < 224 && !(ip[0] == 169 && ip[1] == 254);
}

/* The encoder cuts a free text at SVC_TEXT_MAX bytes, and each bad byte of UTF-8 becomes
 * three bytes. */
static bool is_free_text(const char *text)
{
    return strlen(text) <= 3 * (size_t)SVC_TEXT_MAX;
}

/* ---- members ---- */

static void put_free_text(struct mu_jw *w, const char *key, const char *text)
{
    if (text != NULL) {
        mu_jw_key(w, key);
        mu_jw_string_len(w, text, strnlen(text, SVC_TEXT_MAX));
    }
}

static void put_number(struct mu_jw *w, const char *key, uint64_t value)
{
    if (value != 0) {
        plug_kv_uint(w, key, value > INT64_MAX ? INT64_MAX : value);
    }
}

static void put_flag(struct mu_jw *w, const char *key, bool is_set)
{
    if (is_set) {
        mu_jw_kv_bool(w, key, true);
    }
}

static size_t capped(size_t count)
{
    return count < SVC_LIST_MAX ? count : SVC_LIST_MAX;
}

static void put_texts(struct mu_jw *w, const char *key, const struct mu_strings *texts)
{
    if (texts->count > 0) {
        plug_kv_array(w, key);
        for (size_t k = 0; k < capped(texts->count); k++) {
            mu_jw_string(w, texts->v[k]);
        }
        mu_jw_array_end(w);
    }
}

static void begin_line(struct mu_jw *w,
                       struct mu_buf *out,
                       enum svc_line_type type,
                       uint64_t number,
                       const char *id)
{
    mu_jw_init(w, out);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "type", line_types[type]);
    put_number(w, "n", number);
    plug_kv_optional(w, "id", id);
}

static void end_line(struct mu_jw *w)
{
    mu_jw_object_end(w);
    mu_buf_putc(w->out, '\n');
}

/* Each getter returns an empty value for a bad member, and leaves the name of the first
 * bad member in *bad. */
static void require(const char **bad, const char *key, bool is_good)
{
    if (!is_good && *bad == NULL) {
        *bad = key;
    }
}

static const json_t *get_member(const json_t *o, const char *key)
{
    const json_t *v = json_object_get(o, key);
    return json_is_null(v) ? NULL : v;
}

static const char *get_text(const json_t *o,
                            const char *key,
                            bool (*is_good)(const char *),
                            const char **bad)
{
    const json_t *v = get_member(o, key);
    bool is_usable = json_is_string(v) && is_good(json_string_value(v));
    require(bad, key, v == NULL || is_usable);
    return is_usable ? json_string_value(v) : NULL;
}

static char *copy_text(const json_t *o,
                       const char *key,
                       bool (*is_good)(const char *),
                       const char **bad)
{
    return mu_xstrdup(get_text(o, key, is_good, bad));
}

static char *need_text(const json_t *o,
                       const char *key,
                       bool (*is_good)(const char *),
                       const char **bad)
{
    char *text = copy_text(o, key, is_good, bad);
    require(bad, key, text != NULL);
    return text;
}

static uint64_t as_number(const json_t *v, const char *key, int64_t max, const char **bad)
{
    json_int_t n = json_is_integer(v) ? json_integer_value(v) : -1;
    bool is_usable = n >= 0 && n <= max;
    require(bad, key, v == NULL || is_usable);
    return is_usable ? (uint64_t)n : 0;
}

static uint64_t get_number(const json_t *o, const char *key, const char **bad)
{
    return as_number(get_member(o, key), key, INT64_MAX, bad);
}

static uint16_t get_port(const json_t *o, const char *key, const char **bad)
{
    return (uint16_t)as_number(get_member(o, key), key, UINT16_MAX, bad);
}

static bool get_flag(const json_t *o, const char *key, const char **bad)
{
    const json_t *v = get_member(o, key);
    require(bad, key, v == NULL || json_is_boolean(v));
    return json_is_true(v);
}

static const json_t *get_list(const json_t *o, const char *key, const char **bad)
{
    const json_t *v = get_member(o, key);
    bool is_usable = json_is_array(v) && json_array_size(v) <= SVC_LIST_MAX;
    require(bad, key, v == NULL || is_usable);
    return is_usable ? v : NULL;
}

static void copy_texts(const json_t *o,
                       const char *key,
                       bool (*is_good)(const char *),
                       struct mu_strings *out,
                       const char **bad)
{
    const json_t *list = get_list(o, key, bad);
    for (size_t k = 0; k < json_array_size(list); k++) {
        const char *text = json_string_value(json_array_get(list, k));
        require(bad, key, text != NULL && is_good(text));
        mu_strings_add(out, text != NULL ? text : "");
    }
}

/* A word of a later version gives `unknown`. */
static uint32_t get_word(const json_t *o,
                         const char *key,
                         const char *const *words,
                         size_t count,
                         uint32_t unknown,
                         const char **bad)
{
    const char *word = json_string_value(json_object_get(o, key));
    require(bad, key, word != NULL);
    for (uint32_t k = 0; word != NULL && k < count; k++) {
        if (words[k] != NULL && strcmp(words[k], word) == 0) {
            return k;
        }
    }
    return unknown;
}

/* ---- services ---- */

static const char *allowed_key(const struct svc_door *d)
{
    return d->credentials != NULL ? "allowed_with_credentials" : "allowed";
}

static void encode_door(struct mu_jw *w, const struct svc_door *d)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "kind", door_kinds[d->kind]);
    put_number(w, "port", d->port);
    plug_kv_optional(w, "host", d->host);
    plug_kv_optional(w, "path", d->path);
    put_flag(w, "https", d->wants_https);
    put_texts(w, "groups", &d->groups);
    put_flag(w, "prefers_https", d->prefers_https);
    put_flag(w, "strip", d->strips_path);
    plug_kv_optional(w, "redirect_to", d->redirect_to);
    put_number(w, "timeout", d->timeout_s);
    put_texts(w, allowed_key(d), &d->allowed);
    plug_kv_optional(w, "credentials", d->credentials);
    put_number(w, "per_minute", d->requests_per_minute);
    plug_kv_optional(w, "headers", d->headers);
    mu_jw_object_end(w);
}

static void decode_door(const json_t *o, struct svc_port *p, const char **bad)
{
    /* Releases up to 0.6.0 write the kind of a door with options as "site". */
    const char *key = get_member(o, "site") != NULL ? "site" : "kind";
    uint32_t kind = get_word(o, key, door_kinds, MU_COUNT_OF(door_kinds), 0, bad);
    if (kind == 0) {
        return;
    }
    struct svc_door *d = &p->doors[p->door_count++];
    d->kind = kind;
    d->port = get_port(o, "port", bad);
    require(bad, "port", d->port != 0 || kind == SVC_ROUTE);
    d->host = copy_text(o, "host", svc_is_host, bad);
    d->path = copy_text(o, "path", svc_is_path, bad);
    d->wants_https = get_flag(o, "https", bad);
    copy_texts(o, "groups", svc_is_id, &d->groups, bad);
    d->prefers_https = get_flag(o, "prefers_https", bad);
    d->strips_path = get_flag(o, "strip", bad);
    d->redirect_to = copy_text(o, "redirect_to", svc_is_name, bad);
    d->timeout_s =
        (uint32_t)as_number(get_member(o, "timeout"), "timeout", INT32_MAX / 1000, bad);
    d->credentials = copy_text(o, "credentials", plug_is_auth_credentials, bad);
    copy_texts(o, allowed_key(d), plug_is_network, &d->allowed, bad);
    require(bad, "allowed", d->allowed.count <= PLUG_NETWORKS_MAX);
    d->requests_per_minute = (uint32_t)as_number(
        get_member(o, "per_minute"), "per_minute", PLUG_REQUESTS_PER_MINUTE_MAX, bad);
    d->headers = copy_text(o, "headers", plug_are_headers, bad);
}

static void encode_maintenance(struct mu_jw *w, const struct svc_service *s)
{
    if (s->maintenance.retry_after_s != 0) {
        json_auto_t *o = svc_maintenance_encode(&s->maintenance);
        mu_auto_free char *text = json_dumps(o, JSON_COMPACT);
        mu_jw_key(w, "maintenance");
        mu_jw_raw(w, text, strlen(text));
    }
}

static void decode_maintenance(const json_t *o, struct svc_service *s, const char **bad)
{
    const json_t *given = get_member(o, "maintenance");
    require(bad, "maintenance",
            given == NULL || svc_maintenance_decode(given, &s->maintenance) == NULL);
}

static void encode_udp_ports(struct mu_jw *w, const struct svc_service *s)
{
    if (s->udp_port_count > 0) {
        plug_kv_array(w, "udp");
        for (size_t k = 0; k < capped(s->udp_port_count); k++) {
            mu_jw_object_begin(w);
            mu_jw_kv_string(w, "id", s->udp_ports[k].id);
            put_number(w, "port", s->udp_ports[k].port);
            put_number(w, "public", s->udp_ports[k].public_port);
            put_flag(w, "loopback", s->udp_ports[k].is_loopback);
            mu_jw_object_end(w);
        }
        mu_jw_array_end(w);
    }
}

static void decode_udp_ports(const json_t *o, struct svc_service *s, const char **bad)
{
    const json_t *list = get_list(o, "udp", bad);
    s->udp_port_count = json_array_size(list);
    s->udp_ports = mu_xcalloc(s->udp_port_count, sizeof(*s->udp_ports));
    for (size_t k = 0; k < s->udp_port_count; k++) {
        s->udp_ports[k].id = need_text(json_array_get(list, k), "id", svc_is_id, bad);
        s->udp_ports[k].port = get_port(json_array_get(list, k), "port", bad);
        require(bad, "port", s->udp_ports[k].port != 0);
        s->udp_ports[k].public_port = get_port(json_array_get(list, k), "public", bad);
        s->udp_ports[k].is_loopback = get_flag(json_array_get(list, k), "loopback", bad);
    }
}

/* A port with a role check has its id in "role_of". */
static void encode_port_id(struct mu_jw *w, const struct svc_port *p)
{
    if (p->role_path == NULL) {
        mu_jw_kv_string(w, "id", p->id);
        return;
    }
    mu_jw_kv_string(w, "role_of", p->id);
    mu_jw_kv_string(w, "role_path", p->role_path);
    mu_jw_kv_string(w, "role_port", p->role_port_id);
}

static void decode_port_id(const json_t *o, struct svc_port *p, const char **bad)
{
    p->role_path = copy_text(o, "role_path", plug_is_role_path, bad);
    p->id = need_text(o, p->role_path != NULL ? "role_of" : "id", svc_is_id, bad);
    if (p->role_path != NULL) {
        p->role_port_id = need_text(o, "role_port", svc_is_id, bad);
    }
}

void svc_encode_service(struct mu_buf *out, const struct svc_service *s, uint64_t number)
{
    struct mu_jw w;
    begin_line(&w, out, SVC_LINE_SERVICE, number, s->id);
    plug_kv_optional(&w, "name", s->name);
    plug_kv_optional(&w, "address", s->address);
    plug_kv_optional(&w, "member", s->member);
    /* A host of 0.6.0 knows only "closed". It must not refuse an exempt caller. */
    put_flag(&w, "closed",
             s->is_closed || (s->is_of_project && s->exempt_callers.count == 0));
    put_flag(&w, "project", s->is_of_project);
    put_texts(&w, "exempt", &s->exempt_callers);
    put_texts(&w, "reachable_from", &s->reachable_from);
    put_texts(&w, "aliases", &s->aliases);
    put_number(&w, "slow_ms", s->slow_ms);
    put_number(&w, "config", s->version);
    put_flag(&w, "release", s->has_release);
    put_flag(&w, "direct_peers", s->direct_peers);
    put_flag(&w, "direct_clients", s->direct_clients);
    put_flag(&w, "prefers_own_host", s->prefers_own_host);
    encode_maintenance(&w, s);
    encode_udp_ports(&w, s);
    plug_kv_array(&w, "ports");
    for (size_t k = 0; k < capped(s->port_count); k++) {
        const struct svc_port *p = &s->ports[k];
        mu_jw_object_begin(&w);
        encode_port_id(&w, p);
        put_flag(&w, "http", p->is_http);
        put_flag(&w, "sticky", p->is_sticky);
        put_flag(&w, "tcp_inside", p->is_tcp_inside);
        put_flag(&w, "http2", p->is_http2);
        put_flag(&w, "proxy", p->sends_proxy);
        plug_kv_array(&w, "doors");
        for (size_t d = 0; d < capped(p->door_count); d++) {
            encode_door(&w, &p->doors[d]);
        }
        mu_jw_array_end(&w);
        mu_jw_object_end(&w);
    }
    mu_jw_array_end(&w);
    end_line(&w);
}

static struct svc_service *decode_service(const json_t *o, const char **bad)
{
    struct svc_service *s = MU_NEW(struct svc_service);
    s->id = need_text(o, "id", svc_is_id, bad);
    s->name = copy_text(o, "name", svc_is_name, bad);
    s->address = copy_text(o, "address", svc_is_virtual_ip, bad);
    s->member = copy_text(o, "member", svc_is_member, bad);
    s->is_closed = get_flag(o, "closed", bad);
    s->is_of_project = get_flag(o, "project", bad);
    copy_texts(o, "exempt", svc_is_id, &s->exempt_callers, bad);
    copy_texts(o, "reachable_from", svc_is_id, &s->reachable_from, bad);
    copy_texts(o, "aliases", svc_is_name, &s->aliases, bad);
    s->slow_ms =
        (uint32_t)as_number(get_member(o, "slow_ms"), "slow_ms", UINT32_MAX, bad);
    s->version = get_number(o, "config", bad);
    s->has_release = get_flag(o, "release", bad);
    s->direct_peers = get_flag(o, "direct_peers", bad);
    s->direct_clients = get_flag(o, "direct_clients", bad);
    s->prefers_own_host = get_flag(o, "prefers_own_host", bad);
    decode_maintenance(o, s, bad);
    decode_udp_ports(o, s, bad);
    const json_t *ports = get_list(o, "ports", bad);
    s->port_count = json_array_size(ports);
    /* Releases up to 0.6.0 may add a last port that no host serves. */
    if (s->port_count > 0 &&
        get_flag(json_array_get(ports, s->port_count - 1), "dead_end", bad)) {
        s->port_count--;
    }
    s->ports = mu_xcalloc(s->port_count, sizeof(*s->ports));
    struct mu_map ids = {0};
    for (size_t k = 0; k < s->port_count; k++) {
        const json_t *port = json_array_get(ports, k);
        struct svc_port *p = &s->ports[k];
        decode_port_id(port, p, bad);
        require(bad, "ports", p->id != NULL && mu_map_put(&ids, p->id, p) == NULL);
        p->is_http = get_flag(port, "http", bad);
        p->is_sticky = get_flag(port, "sticky", bad);
        p->is_tcp_inside = get_flag(port, "tcp_inside", bad);
        p->is_http2 = get_flag(port, "http2", bad);
        p->sends_proxy = get_flag(port, "proxy", bad);
        const json_t *doors = get_list(port, "doors", bad);
        p->doors = mu_xcalloc(json_array_size(doors), sizeof(*p->doors));
        for (size_t d = 0; d < json_array_size(doors); d++) {
            decode_door(json_array_get(doors, d), p, bad);
        }
    }
    mu_map_release(&ids);
    return s;
}

/* ---- instances ---- */

static const char *endpoints_key(const struct svc_instance *i)
{
    return i->member == NULL ? "endpoints" : "private_endpoints";
}

static const char *running_key(const struct svc_instance *i)
{
    return i->has_role_check ? "role_running" : "running";
}

static void encode_ports(struct mu_jw *w, const struct svc_instance *i)
{
    plug_kv_array(w, endpoints_key(i));
    for (size_t k = 0; k < capped(i->endpoint_count); k++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "service", i->endpoints[k].service);
        mu_jw_kv_string(w, "port_id", i->endpoints[k].port_id);
        mu_jw_kv_string(w, "ip", i->endpoints[k].ip);
        put_number(w, "port", i->endpoints[k].port);
        put_number(w, "container_port", i->endpoints[k].container_port);
        plug_kv_optional(w, "role_path", i->endpoints[k].role_path);
        put_number(w, "role_port", i->endpoints[k].role_port);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
    plug_kv_array(w, "listed");
    for (size_t k = 0; k < capped(i->listed_count); k++) {
        mu_jw_object_begin(w);
        put_free_text(w, "name", i->listed[k].name);
        put_free_text(w, "protocol", i->listed[k].protocol);
        put_number(w, "port", i->listed[k].port);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
    plug_kv_array(w, "host_ports");
    for (size_t k = 0; k < capped(i->host_port_count); k++) {
        mu_jw_uint(w, i->host_ports[k]);
    }
    mu_jw_array_end(w);
}

static void decode_ports(const json_t *o, struct svc_instance *i, const char **bad)
{
    const json_t *list = get_list(o, endpoints_key(i), bad);
    i->endpoint_count = json_array_size(list);
    i->endpoints = mu_xcalloc(i->endpoint_count, sizeof(*i->endpoints));
    for (size_t k = 0; k < i->endpoint_count; k++) {
        const json_t *item = json_array_get(list, k);
        struct svc_endpoint *e = &i->endpoints[k];
        e->service = need_text(item, "service", svc_is_id, bad);
        e->port_id = need_text(item, "port_id", svc_is_id, bad);
        e->ip = need_text(item, "ip", svc_is_ip, bad);
        e->port = get_port(item, "port", bad);
        require(bad, "port", e->port != 0);
        e->container_port = get_port(item, "container_port", bad);
        e->role_path = copy_text(item, "role_path", plug_is_role_path, bad);
        e->role_port = get_port(item, "role_port", bad);
        require(bad, "role_port", (e->role_port != 0) == (e->role_path != NULL));
    }
    list = get_list(o, "listed", bad);
    i->listed_count = json_array_size(list);
    i->listed = mu_xcalloc(i->listed_count, sizeof(*i->listed));
    for (size_t k = 0; k < i->listed_count; k++) {
        const json_t *item = json_array_get(list, k);
        require(bad, "listed", json_is_object(item));
        i->listed[k].name = copy_text(item, "name", is_free_text, bad);
        i->listed[k].protocol = copy_text(item, "protocol", is_free_text, bad);
        i->listed[k].port = get_port(item, "port", bad);
    }
    list = get_list(o, "host_ports", bad);
    i->host_port_count = json_array_size(list);
    i->host_ports = mu_xcalloc(i->host_port_count, sizeof(*i->host_ports));
    for (size_t k = 0; k < i->host_port_count; k++) {
        i->host_ports[k] =
            (uint16_t)as_number(json_array_get(list, k), "host_ports", UINT16_MAX, bad);
    }
}

void svc_encode_instance(struct mu_buf *out,
                         const struct svc_instance *i,
                         uint64_t number)
{
    struct mu_jw w;
    begin_line(&w, out, SVC_LINE_INSTANCE, number, i->id);
    mu_jw_kv_string(&w, "state", instance_states[i->state]);
    plug_kv_optional(&w, "agent", i->agent_id);
    plug_kv_optional(&w, "agent_ip", i->agent_ip);
    plug_kv_optional(&w, "service", i->service);
    put_free_text(&w, "task", i->task_id);
    put_free_text(&w, "task_name", i->task_name);
    put_free_text(&w, "discovery_name", i->discovery_name);
    put_free_text(&w, "framework_name", i->framework_name);
    put_flag(&w, "no_label", i->lacks_label);
    plug_kv_optional(&w, "container_ip", i->container_ip);
    plug_kv_optional(&w, "member", i->member);
    put_flag(&w, "role_check", i->has_role_check);
    put_flag(&w, running_key(i), i->is_running);
    put_flag(&w, "awaits_ports", i->awaits_ports);
    put_flag(&w, "seems_dead", i->seems_dead);
    put_number(&w, "config", i->version);
    if (i->has_number) {
        plug_kv_uint(&w, "number", i->number);
    }
    encode_ports(&w, i);
    end_line(&w);
}

static struct svc_instance *decode_instance(const json_t *o, const char **bad)
{
    struct svc_instance *i = MU_NEW(struct svc_instance);
    i->id = need_text(o, "id", svc_is_id, bad);
    i->state = get_word(o, "state", instance_states, MU_COUNT_OF(instance_states),
                        SVC_DOWN, bad);
    i->agent_id = copy_text(o, "agent", svc_is_id, bad);
    i->agent_ip = copy_text(o, "agent_ip", svc_is_ip, bad);
    i->service = copy_text(o, "service", svc_is_id, bad);
    i->task_id = copy_text(o, "task", is_free_text, bad);
    i->task_name = copy_text(o, "task_name", is_free_text, bad);
    i->discovery_name = copy_text(o, "discovery_name", is_free_text, bad);
    i->framework_name = copy_text(o, "framework_name", is_free_text, bad);
    i->lacks_label = get_flag(o, "no_label", bad);
    i->container_ip = copy_text(o, "container_ip", svc_is_ip, bad);
    i->member = copy_text(o, "member", svc_is_member, bad);
    require(bad, "container_ip",
            i->member == NULL ||
                (i->container_ip != NULL && svc_is_virtual_ip(i->container_ip)));
    i->has_role_check = get_flag(o, "role_check", bad);
    i->is_running = get_flag(o, running_key(i), bad);
    i->awaits_ports = get_flag(o, "awaits_ports", bad);
    i->seems_dead = get_flag(o, "seems_dead", bad);
    i->version = get_number(o, "config", bad);
    i->has_number = get_member(o, "number") != NULL;
    i->number = (uint32_t)as_number(get_member(o, "number"), "number", UINT32_MAX, bad);
    decode_ports(o, i, bad);
    return i;
}

/* ---- nodes ---- */

static void encode_peer(struct mu_jw *w, const struct svc_node *n)
{
    plug_kv_optional(w, "key", n->key);
    put_number(w, "mtu", n->mtu);
    put_free_text(w, "obstacle", n->obstacle);
    put_free_text(w, "tunnel_obstacle", n->tunnel_obstacle);
    put_free_text(w, "engine_obstacle", n->engine_obstacle);
    put_number(w, "wanted_blocks", n->wanted_blocks);
    put_flag(w, "no_module", n->lacks_module);
    plug_kv_array(w, "blocks");
    for (size_t k = 0; k < n->block_count && k < SVC_BLOCKS_MAX; k++) {
        char text[INET_ADDRSTRLEN];
        const struct in_addr first = {htonl(n->blocks[k].first)};
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "first", inet_ntop(AF_INET, &first, text, sizeof(text)));
        put_number(w, "since", (uint64_t)n->blocks[k].since_ms);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void decode_peer(const json_t *o, struct svc_node *n, const char **bad)
{
    require(bad, "id",
            n->id != NULL &&
                strncmp(n->id, SVC_PEER_PREFIX, strlen(SVC_PEER_PREFIX)) == 0);
    n->key = copy_text(o, "key", svc_is_key, bad);
    n->mtu = get_port(o, "mtu", bad);
    n->obstacle = copy_text(o, "obstacle", is_free_text, bad);
    n->tunnel_obstacle = copy_text(o, "tunnel_obstacle", is_free_text, bad);
    n->engine_obstacle = copy_text(o, "engine_obstacle", is_free_text, bad);
    n->wanted_blocks = get_port(o, "wanted_blocks", bad);
    n->lacks_module = get_flag(o, "no_module", bad);
    const json_t *list = get_list(o, "blocks", bad);
    n->block_count = json_array_size(list);
    n->blocks = mu_xcalloc(n->block_count, sizeof(*n->blocks));
    require(bad, "blocks", n->block_count <= SVC_BLOCKS_MAX);
    for (size_t k = 0; k < n->block_count; k++) {
        const json_t *item = json_array_get(list, k);
        const char *first = get_text(item, "first", svc_is_virtual_ip, bad);
        n->blocks[k].first = first != NULL ? ntohl(inet_addr(first)) : 0;
        n->blocks[k].since_ms = (int64_t)get_number(item, "since", bad);
        require(bad, "first", first != NULL && n->blocks[k].first << SVC_BLOCK_BITS == 0);
    }
}

void svc_encode_node(struct mu_buf *out, const struct svc_node *n, uint64_t number)
{
    struct mu_jw w;
    begin_line(&w, out, SVC_LINE_NODE, number, n->id);
    mu_jw_kv_string(&w, "kind", node_kinds[n->kind]);
    put_free_text(&w, "name", n->name);
    plug_kv_optional(&w, "ip", n->ip);
    put_number(&w, "port", n->port);
    put_number(&w, "bits", n->prefix_bits);
    plug_kv_optional(&w, "thumbprint", n->thumbprint);
    plug_kv_optional(&w, "version", n->version);
    put_flag(&w, "console", n->is_console);
    put_flag(&w, "everywhere", n->is_everywhere);
    if (n->kind == SVC_PEER) {
        encode_peer(&w, n);
    } else if (n->is_console) {
        plug_kv_optional(&w, "pass", n->key);
    }
    end_line(&w);
}

static struct svc_node *decode_node(const json_t *o, const char **bad)
{
    struct svc_node *n = MU_NEW(struct svc_node);
    n->id = need_text(o, "id", svc_is_id, bad);
    n->kind = get_word(o, "kind", node_kinds, MU_COUNT_OF(node_kinds), 0, bad);
    n->name = copy_text(o, "name", is_free_text, bad);
    n->ip = copy_text(o, "ip", svc_is_ip, bad);
    n->port = get_port(o, "port", bad);
    if (n->kind == SVC_RANGE) {
        n->prefix_bits = get_port(o, "bits", bad);
        require(bad, "ip", n->ip != NULL && svc_is_virtual_ip(n->ip));
        require(bad, "bits", n->prefix_bits >= 8 && n->prefix_bits < SVC_BLOCK_BITS);
    } else if (n->kind == SVC_PEER) {
        decode_peer(o, n, bad);
    } else if (n->kind == SVC_SITE) {
        n->thumbprint = copy_text(o, "thumbprint", svc_is_word, bad);
        n->version = copy_text(o, "version", svc_is_word, bad);
        n->key = copy_text(o, "pass", svc_is_word, bad);
        n->is_console = get_flag(o, "console", bad);
        n->is_everywhere = get_flag(o, "everywhere", bad);
        require(bad, "name", n->name != NULL && svc_is_host(n->name));
    }
    return n;
}

/* ---- lines ---- */

void svc_encode_line(struct mu_buf *out, const struct svc_line *line)
{
    struct mu_jw w;
    begin_line(&w, out, (enum svc_line_type)line->type, line->number, line->id);
    plug_kv_optional(&w, "service", line->service_id);
    put_free_text(&w, "text", line->text);
    put_flag(&w, "names", line->has_names);
    put_flag(&w, "gateway", line->is_gateway);
    put_flag(&w, "sites", line->takes_sites);
    plug_kv_optional(&w, "thumbprint", line->thumbprint);
    plug_kv_optional(&w, "version", line->version);
    put_flag(&w, "remembers", line->remembers);
    put_flag(&w, "all", line->wants_all);
    put_flag(&w, "seems_dead", line->seems_dead);
    plug_kv_optional(&w, "gateway_ip", line->gateway_ip);
    put_number(&w, "http_port", line->http_port);
    put_number(&w, "https_port", line->https_port);
    put_flag(&w, "spares_ipv6", line->spares_ipv6);
    put_flag(&w, "roles", line->checks_roles);
    put_flag(&w, "passwords", line->checks_passwords);
    put_flag(&w, "filters_ports", line->filters_ports);
    put_flag(&w, "defends", line->defends_sites);
    put_flag(&w, "own_tls", line->has_own_tls);
    put_flag(&w, "passes", line->passes);
    plug_kv_optional(&w, "port_id", line->port_id);
    put_number(&w, "open", line->open);
    put_number(&w, "probe", line->probe);
    plug_kv_optional(&w, "agent", line->agent_id);
    put_number(&w, "requests", line->requests);
    put_number(&w, "bad", line->bad);
    put_number(&w, "slow", line->slow);
    put_number(&w, "not_503", line->not_503);
    put_number(&w, "repeated", line->repeated);
    if (line->type == SVC_LINE_PATH) {
        mu_jw_kv_string(&w, "path", path_states[line->path]);
        put_number(&w, "mtu", line->mtu);
        put_number(&w, "round_trip_us", line->round_trip_us);
        put_number(&w, "loss_percent", line->loss_percent);
    }
    end_line(&w);
}

static void decode_plain(const json_t *o, struct svc_line *line, const char **bad)
{
    line->service_id = get_text(o, "service", svc_is_id, bad);
    line->text = get_text(o, "text", is_free_text, bad);
    line->has_names = get_flag(o, "names", bad);
    line->is_gateway = get_flag(o, "gateway", bad);
    line->takes_sites = get_flag(o, "sites", bad);
    line->thumbprint = get_text(o, "thumbprint", svc_is_word, bad);
    line->version = get_text(o, "version", svc_is_word, bad);
    line->remembers = get_flag(o, "remembers", bad);
    line->wants_all = get_flag(o, "all", bad);
    line->seems_dead = get_flag(o, "seems_dead", bad);
    line->gateway_ip = get_text(o, "gateway_ip", svc_is_ip, bad);
    line->http_port = get_port(o, "http_port", bad);
    line->https_port = get_port(o, "https_port", bad);
    line->spares_ipv6 = get_flag(o, "spares_ipv6", bad);
    line->checks_roles = get_flag(o, "roles", bad);
    line->checks_passwords = get_flag(o, "passwords", bad);
    line->filters_ports = get_flag(o, "filters_ports", bad);
    line->defends_sites = get_flag(o, "defends", bad);
    line->has_own_tls = get_flag(o, "own_tls", bad);
    line->passes = get_flag(o, "passes", bad);
    line->port_id = get_text(o, "port_id", svc_is_id, bad);
    line->open = get_number(o, "open", bad);
    line->probe = get_number(o, "probe", bad);
    if (get_member(o, "path") != NULL) {
        line->path = get_word(o, "path", path_states, MU_COUNT_OF(path_states),
                              SVC_PATH_UNKNOWN, bad);
        line->mtu = get_port(o, "mtu", bad);
        line->round_trip_us = get_number(o, "round_trip_us", bad);
        line->loss_percent = get_number(o, "loss_percent", bad);
    }
}

static void decode_requests(const json_t *o, struct svc_line *line, const char **bad)
{
    line->service_id = get_text(o, "service", svc_is_id, bad);
    line->agent_id = get_text(o, "agent", svc_is_id, bad);
    line->requests =
        as_number(get_member(o, "requests"), "requests", SVC_REQUESTS_MAX, bad);
    require(bad, "requests", line->requests > 0);
    line->bad = as_number(get_member(o, "bad"), "bad", (int64_t)line->requests, bad);
    line->slow = as_number(get_member(o, "slow"), "slow", (int64_t)line->requests, bad);
    line->not_503 =
        as_number(get_member(o, "not_503"), "not_503", (int64_t)line->bad, bad);
    line->repeated =
        as_number(get_member(o, "repeated"), "repeated", (int64_t)line->not_503, bad);
}

static void drop_entries(struct svc_line *line)
{
    svc_service_destroy(mu_steal(&line->service));
    svc_instance_destroy(mu_steal(&line->instance));
    svc_node_destroy(mu_steal(&line->node));
}

int svc_decode_line(const char *text,
                    size_t len,
                    struct svc_line *out,
                    struct mu_error *err)
{
    json_t *o = len <= SVC_LINE_MAX + 1u ? json_loadb(text, len, 0, NULL) : NULL;
    *out = (struct svc_line){.parsed = o};
    if (!json_is_object(o)) {
        return mu_fail(err, MU_E_INVALID, "the line is no JSON object");
    }
    const char *bad = NULL;
    out->number = get_number(o, "n", &bad);
    uint32_t type =
        get_word(o, "type", line_types, MU_COUNT_OF(line_types), SVC_LINE_SKIPPED, &bad);
    uint32_t instead = SVC_LINE_SKIPPED;
    if (type != SVC_LINE_SKIPPED) {
        out->id = get_text(o, "id", svc_is_id, &bad);
        require(&bad, "id",
                out->id != NULL || type == SVC_LINE_PING || type == SVC_LINE_BEGIN ||
                    type == SVC_LINE_END || type == SVC_LINE_APPLIED ||
                    type == SVC_LINE_ASK || type == SVC_LINE_TOLD ||
                    type == SVC_LINE_PROBE || type == SVC_LINE_REQUESTS ||
                    type == SVC_LINE_TCP_COUNTS || type == SVC_LINE_ALL_CALLS);
    }
    if (type == SVC_LINE_SERVICE) {
        out->service = decode_service(o, &bad);
        instead = SVC_LINE_SERVICE_GONE;
    } else if (type == SVC_LINE_INSTANCE) {
        out->instance = decode_instance(o, &bad);
        instead = SVC_LINE_INSTANCE_GONE;
    } else if (type == SVC_LINE_NODE) {
        out->node = decode_node(o, &bad);
        instead = SVC_LINE_NODE_GONE;
    } else if (type == SVC_LINE_REQUESTS || type == SVC_LINE_TCP_COUNTS) {
        decode_requests(o, out, &bad);
    } else if (type != SVC_LINE_SKIPPED) {
        decode_plain(o, out, &bad);
    }
    if (bad == NULL && (out->node == NULL || out->node->kind != 0)) {
        out->type = type;
        return 0;
    }
    drop_entries(out);
    out->type = out->id != NULL ? instead : SVC_LINE_SKIPPED;
    return bad == NULL ? 0
                       : mu_fail(err, MU_E_INVALID, "the line for '%s' has a bad '%s'",
                                 out->id != NULL ? out->id : "", bad);
}

void svc_line_release(struct svc_line *line)
{
    drop_entries(line);
    json_decref(line->parsed);
    *line = (struct svc_line){0};
}

bool svc_split(
    struct svc_splitter *s, const char *data, size_t len, svc_line_cb cb, void *arg)
{
    while (len > 0) {
        const char *end = memchr(data, '\n', len);
        size_t part = end != NULL ? (size_t)(end - data) : len;
        if (s->rest.len + part > SVC_LINE_MAX) {
            mu_buf_release(&s->rest);
            s->is_skipping = true;
        }
        if (!s->is_skipping && (end == NULL || s->rest.len > 0)) {
            s->rest.max = SVC_LINE_MAX;
            mu_buf_append(&s->rest, data, part);
        }
        if (end == NULL) {
            break;
        }
        /* The line leaves the splitter first, because the callback may release it. */
        struct svc_splitter done = *s;
        *s = (struct svc_splitter){0};
        bool goes_on = done.is_skipping    ? cb(arg, NULL, 0)
                       : done.rest.len > 0 ? cb(arg, done.rest.data, done.rest.len)
                                           : cb(arg, data, part);
        mu_buf_release(&done.rest);
        if (!goes_on) {
            return false;
        }
        data += part + 1;
        len -= part + 1;
    }
    return true;
}

void svc_splitter_release(struct svc_splitter *s)
{
    mu_buf_release(&s->rest);
    s->is_skipping = false;
}
