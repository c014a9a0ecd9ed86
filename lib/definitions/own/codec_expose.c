/* See codec_expose.h. */
#include "definitions/own/codec_expose.h"

#include <stdio.h>
#include <string.h>

#include "apps/app_ports.h"
#include "apps/compose_service.h"
#include "base/alloc.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "definitions/own/codec_basic_auth.h"
#include "interfaces/role_check.h"
#include "kit/json_members.h"
#include "kit/texts.h"
#include "services/traffic/basic_auth.h"
#include "services/traffic/headers.h"
#include "services/traffic/networks.h"
#include "services/traffic/protocol.h"
#include "services/traffic/public_ports.h"
#include "services/traffic/routes.h"
#include "services/traffic/site.h"

enum { SITE_JSON_MAX = 12288, SITE_SECONDS_MAX = 86400 };

/* ---- reading ---- */

/* As everywhere, a number may be in quotes. A name of digits wins over the index. */
static void read_exposed_port(const struct mrt_at *in,
                              const json_t *o,
                              const struct mu_app *app,
                              struct mu_exposed *e)
{
    const json_t *given = mrt_get(in, o, "port");
    const char *text = json_string_value(given);
    int64_t index = 0;
    if (given == NULL) {
        if (plug_port_count(app) > 1) {
            mrt_refuse(in, "port",
                       "is missing. There are several ports, so name one of them.");
        } else if (app->pod != NULL && plug_port_count(app) == 1) {
            mu_text_set(&e->port_name, plug_port_at(app, 0).name);
        }
    } else if (text != NULL && (app->pod != NULL || plug_port_find(app, text) >= 0 ||
                                text[strspn(text, "0123456789")] != '\0')) {
        (void)mrt_read_word(in, o, "port", &e->port_name);
    } else if (app->pod != NULL) {
        mrt_refuse(in, "port", "must be the name of an endpoint of the pod");
    } else if (mrt_read_int(in, o, "port", 0, UINT16_MAX, &index)) {
        e->port_index = (uint32_t)index;
    }
}

static void
read_exposed_route(const struct mrt_at *in, const json_t *o, struct mu_exposed *e)
{
    if (mrt_read_word(in, o, "host", &e->host) && !plug_is_route_host(e->host)) {
        mrt_refuse(in, "host",
                   "must be a host name such as shop.example.org or *.example.org, "
                   "without a scheme or a "
                   "port: at most 253 lower-case letters, digits, dots and hyphens");
    }
    if (!mrt_read_word(in, o, "path", &e->path)) {
        return;
    }
    if (e->host == NULL) {
        mrt_refuse(in, "path", "needs a 'host' in the same entry");
    } else if (!plug_route_path_trim(e->path)) {
        mu_text_set(&e->path, NULL);
    } else if (!plug_is_route_path(e->path)) {
        mrt_refuse(in, "path",
                   "must be a prefix such as /api/v1: at most 255 letters, digits, "
                   "single slashes and \"-._~\", without the segments \".\" and \"..\"");
    }
}

/* Each function copy_...() checks members, and writes those that are not the default. */

static void copy_site_list(struct mu_jw *w, const char *key, struct mu_strings *taken)
{
    if (taken->count > 0) {
        plug_kv_array(w, key);
        for (size_t i = 0; i < taken->count; i++) {
            mu_jw_string(w, taken->v[i]);
        }
        mu_jw_array_end(w);
    }
    mu_strings_release(taken);
}

static enum plug_https copy_redirects(const struct mrt_at *in,
                                      const json_t *o,
                                      const struct mu_exposed *e,
                                      struct mu_jw *w)
{
    static const char *const modes[] = {[PLUG_HTTPS_AUTO] = "auto",
                                        [PLUG_HTTPS_REDIRECT] = "redirect",
                                        [PLUG_HTTPS_OFF] = "off",
                                        NULL};
    int mode = mrt_read_enum(in, o, "https", modes);
    plug_kv_optional(w, "https", mode > 0 ? modes[mode] : NULL);
    if (mode > 0 && e->host == NULL) {
        mrt_refuse(in, "https", "needs a 'host' in the same entry");
    }
    struct mu_strings names = {0};
    (void)mrt_read_words(in, o, "redirectFrom", &names);
    bool is_good = names.count <= PLUG_REDIRECTS_MAX;
    for (size_t i = 0; is_good && i < names.count; i++) {
        is_good = plug_is_route_host(names.v[i]);
    }
    if (!is_good) {
        mrt_refuse(in, "redirectFrom",
                   "must be at most 8 host names such as www.example.org, in lower case, "
                   "and without a scheme or a port");
        mu_strings_release(&names);
    } else if (names.count > 0 && (e->host == NULL || e->host[0] == '*')) {
        mrt_refuse(in, "redirectFrom", "needs a 'host' without '*' in the same entry");
    }
    copy_site_list(w, "redirectFrom", &names);
    return mode > 0 ? (enum plug_https)mode : PLUG_HTTPS_AUTO;
}

static void copy_allowed(const struct mrt_at *in,
                         const json_t *o,
                         const struct mu_exposed *e,
                         struct mu_jw *w)
{
    struct mu_strings networks = {0};
    bool is_given = mrt_read_words(in, o, "allowFrom", &networks);
    bool is_good = networks.count > 0 && networks.count <= PLUG_NETWORKS_MAX;
    for (size_t i = 0; is_good && i < networks.count; i++) {
        is_good = plug_is_network(networks.v[i]);
    }
    const char *fault = NULL;
    if (!is_good) {
        fault = "must be 1 to 32 addresses or networks such as 192.0.2.7, 10.0.0.0/8 or "
                "2001:db8::/32. A network is named by its first address.";
    } else if (plug_exposes_udp(e) || (e->host == NULL && e->public_port == 0)) {
        fault = "needs a 'host', or a 'public' with TCP, in the same entry";
    } else if (e->path != NULL &&
               strpbrk(e->path, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != NULL) {
        fault = "needs a 'path' in lower case, because some servers ignore the case";
    }
    if (is_given && fault != NULL) {
        mrt_refuse(in, "allowFrom", fault);
    }
    copy_site_list(w, "allowFrom", &networks);
}

static bool
copy_switch(const struct mrt_at *in, const json_t *o, const char *key, struct mu_jw *w)
{
    bool is_on = false;
    if (mrt_read_bool(in, o, key, &is_on) && is_on) {
        mu_jw_kv_bool(w, key, true);
    }
    return is_on;
}

static void copy_role_check(const struct mrt_at *in,
                            const json_t *o,
                            const struct mu_app *app,
                            struct mu_jw *w)
{
    const json_t *check = mrt_read_object(in, o, "roleCheck");
    if (check == NULL) {
        return;
    }
    char place[MRT_PATH_MAX];
    mrt_path(in, "roleCheck", place);
    const struct mrt_at at = {in->problems, place};
    struct mu_exposed asked = {0};
    bool has_port = mrt_get(&at, check, "port") != NULL;
    if (has_port) {
        read_exposed_port(&at, check, app, &asked);
    }
    mu_auto_free char *name = asked.port_name, *path = NULL;
    if (!mrt_read_word(&at, check, "path", &path) || !plug_is_role_path(path)) {
        mrt_refuse(&at, "path",
                   "must be a path such as /primary: at most 255 letters, digits and "
                   "\"/-._~?=&%+:\"");
        return;
    }
    if (name != NULL && (name[0] == '\0' || strlen(name) > PLUG_PATH_MAX ||
                         name[strspn(name, PLUG_ROLE_NAME_LETTERS)] != '\0')) {
        mrt_refuse(
            &at, "port",
            "must be the index of a port, or a name of letters, digits and \"-._\"");
        return;
    }
    mu_jw_key(w, "roleCheck");
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "path", path);
    if (name != NULL) {
        mu_jw_kv_string(w, "port", name);
    } else if (has_port) {
        mu_jw_kv_int(w, "port", asked.port_index);
    }
    mu_jw_object_end(w);
}

static void copy_request_limit(const struct mrt_at *in,
                               const json_t *o,
                               const struct mu_exposed *e,
                               struct mu_jw *w)
{
    int64_t count = 0;
    if (!mrt_read_int(in, o, "requestsPerMinute", 1, PLUG_REQUESTS_PER_MINUTE_MAX,
                      &count)) {
        return;
    }
    if (e->host == NULL) {
        mrt_refuse(in, "requestsPerMinute", "needs a 'host' in the same entry");
    }
    mu_jw_kv_int(w, "requestsPerMinute", count);
}

static const char *header_fault(const struct mu_pairs *headers, size_t index)
{
    for (size_t i = 0; i < index; i++) {
        if (strcasecmp(headers->v[i].key, headers->v[index].key) == 0) {
            return "is given twice";
        }
    }
    return plug_header_fault(headers->v[index].key, headers->v[index].value);
}

static void copy_headers(const struct mrt_at *in,
                         const json_t *o,
                         const struct mu_exposed *e,
                         struct mu_jw *w)
{
    struct mu_pairs headers = {0};
    MU_AUTO_BUF(lines, PLUG_HEADERS_BYTES_MAX + 1);
    (void)mrt_read_pairs(in, o, "responseHeaders", &headers);
    for (size_t i = 0; i < headers.count && i < PLUG_HEADERS_MAX; i++) {
        const char *fault = header_fault(&headers, i);
        if (fault != NULL) {
            mu_auto_free char *text =
                mu_xasprintf("the header '%.128s' %s", headers.v[i].key, fault);
            mrt_refuse(in, "responseHeaders", text);
        }
        (void)mu_buf_printf(&lines, "%s:%s\n", headers.v[i].key, headers.v[i].value);
    }
    if (headers.count > PLUG_HEADERS_MAX || !mu_buf_ok(&lines) ||
        lines.len > PLUG_HEADERS_BYTES_MAX) {
        mrt_refuse(in, "responseHeaders",
                   "must be at most 32 headers, with at most 3072 bytes in all");
    } else if (headers.count > 0 && e->host == NULL) {
        mrt_refuse(in, "responseHeaders", "needs a 'host' in the same entry");
    } else if (headers.count > 0) {
        MU_AUTO_BUF(encoded, SITE_JSON_MAX);
        base64_append(&encoded, lines.data, lines.len, BASE64_PADDED);
        mu_jw_kv_string(w, "responseHeaders", mu_buf_str(&encoded));
    }
    mu_pairs_release(&headers);
}

/* These members of the app's last entry get the form of services/traffic/site.h. */
static void read_site(const struct mrt_at *in, const json_t *o, struct mu_app *app)
{
    const struct mu_exposed *e = &app->exposed[app->exposed_count - 1];
    MU_AUTO_BUF(text, SITE_JSON_MAX); /* only refused values are longer */
    struct mu_jw w;
    int64_t seconds = 0;
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    enum plug_https https = copy_redirects(in, o, e, &w);
    if (copy_switch(in, o, "stripPath", &w) && e->path == NULL) {
        mrt_refuse(in, "stripPath", "needs a 'path' in the same entry");
    }
    if (mrt_read_int(in, o, "timeoutSeconds", 1, SITE_SECONDS_MAX, &seconds)) {
        mu_jw_kv_int(&w, "timeoutSeconds", seconds);
    }
    copy_allowed(in, o, e, &w);
    (void)copy_switch(in, o, "proxyProtocol", &w); /* see check_site() */
    copy_role_check(in, o, app, &w);
    mrt_basic_auth_copy(in, o, e, https, &w);
    copy_request_limit(in, o, e, &w);
    copy_headers(in, o, e, &w);
    mu_jw_object_end(&w);
    if (text.len > strlen("{}")) {
        char key[24];
        (void)snprintf(key, sizeof(key), "%zu", app->exposed_count - 1);
        mu_pairs_set(&app->exposed_options, key, mu_buf_str(&text));
    }
}

static void read_exposed(const struct mrt_at *in, const json_t *o, struct mu_app *app)
{
    static const char *const protocols[] = {"tcp", "http", "http2", "udp", NULL};
    struct mu_exposed *e = mu_app_add_exposed(app);
    int64_t n = 0;
    read_exposed_port(in, o, app, e);
    e->as = mrt_read_int(in, o, "as", 1, UINT16_MAX, &n) ? (uint16_t)n : 0;
    e->public_port = mrt_read_int(in, o, "public", 1, UINT16_MAX, &n) ? (uint16_t)n : 0;
    read_exposed_route(in, o, e);
    int protocol = mrt_read_enum(in, o, "protocol", protocols);
    mu_text_set(&e->protocol, protocol >= 0 ? protocols[protocol] : NULL);
    bool is_loopback = false;
    if (mrt_read_bool(in, o, "loopback", &is_loopback) && is_loopback) {
        mu_strings_add(&app->loopback_ports, plug_public_name(e).s);
    }
    if (is_loopback && e->public_port == 0) {
        mrt_refuse(in, "loopback", "needs a 'public' in the same entry");
    }
    if (plug_exposes_udp(e) && (e->public_port == 0 || e->as != 0 || e->host != NULL)) {
        mrt_refuse(in, "protocol", "\"udp\" needs a 'public', and no 'as' or 'host'");
    }
    read_site(in, o, app);
}

void mrt_expose_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    const json_t *list = mrt_read_array(at, body, "expose");
    size_t i;
    json_t *o;
    mu_app_clear_exposed(app);
    if (json_array_size(list) > PLUG_EXPOSED_MAX) {
        mrt_refuse(at, "expose", "got too many entries, expected 256 or less");
        return;
    }
    json_array_foreach (list, i, o) {
        char path[MRT_PATH_MAX];
        mrt_path_index(at, "expose", i, path);
        if (json_is_object(o)) {
            read_exposed(&(struct mrt_at){at->problems, path}, o, app);
        } else {
            mrt_problem_add(at->problems, MRT_SHAPE, path, "error.expected.jsobject");
        }
    }
}

void mrt_expose_keep(struct mu_app *app, const struct mu_app *stored)
{
    mu_strings_copy(&app->loopback_ports, &stored->loopback_ports);
    mu_pairs_copy(&app->exposed_options, &stored->exposed_options);
    for (size_t i = 0; i < stored->exposed_count; i++) {
        const struct mu_exposed *from = &stored->exposed[i];
        struct mu_exposed *e = mu_app_add_exposed(app);
        *e = (struct mu_exposed){.port_index = from->port_index,
                                 .as = from->as,
                                 .public_port = from->public_port};
        mu_text_set(&e->port_name, from->port_name);
        mu_text_set(&e->host, from->host);
        mu_text_set(&e->path, from->path);
        mu_text_set(&e->protocol, from->protocol);
    }
}

/* ---- checking ---- */

/* Return why the entry's port cannot get traffic, or NULL. */
static const char *port_fault(const struct mu_app *app, const struct mu_exposed *e)
{
    int index = plug_exposed_port(app, e);
    if (index < 0 && app->pod != NULL) {
        return "must be the name of an endpoint of the pod.";
    }
    if (plug_port_count(app) == 0 && plug_is_compose_service(app) &&
        app->network_mode == MU_APP_NET_HOST) {
        return "needs a port, but a service with 'network_mode: host' declares none. "
               "Remove 'network_mode'.";
    }
    if (plug_port_count(app) == 0) {
        return "names a port, but the app has none. Add one to 'portDefinitions' or "
               "'container.portMappings'.";
    }
    if (index < 0) {
        return e->port_name != NULL
                   ? "is not the name of a port in 'portDefinitions' or "
                     "'container.portMappings'."
                   : "must be the name of one of the app's ports, or its index from 0, "
                     "and not the number that it listens on.";
    }
    struct plug_port port = plug_port_at(app, (size_t)index);
    if (plug_exposes_udp(e)) {
        const char *has = app->is_private && app->network_mode != MU_APP_NET_HOST
                              ? app->mappings[index].protocol
                              : NULL;
        return has != NULL && strstr(has, "udp") != NULL
                   ? NULL
                   : "must name a UDP port in the private network. Elsewhere, give the "
                     "port a fixed 'hostPort'.";
    }
    if (!port.has_tcp) {
        return "names a port that has only UDP. Such a port needs no entry, and keeps "
               "its own number.";
    }
    return port.has_host_port || app->is_private
               ? NULL
               : "names a port that other hosts cannot reach. Give that "
                 "port \"hostPort\": 0.";
}

static void check_earlier(const struct mrt_at *in,
                          const struct mu_app *app,
                          const struct mu_exposed *e)
{
    bool has_as = false, has_public = false, has_route = false,
         has_other_protocol = false;
    for (const struct mu_exposed *other = app->exposed; other < e; other++) {
        if (plug_exposes_udp(e) != plug_exposes_udp(other)) {
            continue;
        }
        if (plug_exposes_udp(e) &&
            plug_exposed_port(app, e) == plug_exposed_port(app, other)) {
            mrt_refuse(in, "port", "an earlier entry publishes the same UDP port");
        }
        has_as |= e->as != 0 && e->as == other->as;
        has_public |= e->public_port != 0 && e->public_port == other->public_port;
        has_route |= e->host != NULL && plug_same_text(e->host, other->host) &&
                     plug_same_text(e->path, other->path);
        has_other_protocol |= e->protocol != NULL && other->protocol != NULL &&
                              !plug_same_text(e->protocol, other->protocol) &&
                              plug_exposed_port(app, e) == plug_exposed_port(app, other);
    }
    if (has_as) {
        mrt_refuse(in, "as", "an earlier entry has the same number");
    }
    if (has_public) {
        mrt_refuse(in, "public", "an earlier entry has the same number");
    }
    if (has_route) {
        mrt_refuse(in, "host", "is already in use, with the same path");
    }
    /* A gateway has one protocol for a port. */
    struct plug_exposure all = plug_exposure_of(app, (size_t)plug_exposed_port(app, e));
    if (has_other_protocol ||
        (plug_same_text(e->protocol, "tcp") && all.has_host && all.has_public)) {
        mrt_refuse(in, "protocol",
                   "must be the same in all entries of a port, and \"http\" if they have "
                   "both 'host' and 'public'");
    }
}

static void check_site(const struct mrt_at *in, const struct mu_app *app, size_t entry)
{
    const struct mu_exposed *e = &app->exposed[entry];
    size_t port = (size_t)plug_exposed_port(app, e);
    if (plug_site_get(app, entry, "proxyProtocol") != NULL &&
        (!plug_same_text(e->protocol, "tcp") || plug_exposure_of(app, port).has_host)) {
        mrt_refuse(
            in, "proxyProtocol",
            "needs \"protocol\": \"tcp\" in the same entry, and a port without a 'host'");
    }
    if (plug_site_get(app, entry, "timeoutSeconds") != NULL && e->host == NULL &&
        (e->public_port == 0 || plug_exposes_udp(e) ||
         plug_port_protocol(app, port) == PLUG_TCP)) {
        mrt_refuse(in, "timeoutSeconds",
                   "needs a 'host', or a 'public' with HTTP, in the same entry");
    }
}

static bool are_in_one_container(const struct mu_app *app, int port, int other)
{
    int end = 0;
    for (size_t i = 0; app->pod != NULL && i < app->pod->container_count; i++) {
        end += (int)app->pod->containers[i].endpoint_count;
        if ((port < end) != (other < end)) {
            return false;
        }
    }
    return true;
}

/* Return why the hosts cannot make the entry's role check, or NULL. */
static const char *role_check_fault(const struct mu_app *app, size_t entry)
{
    struct plug_role_check own, first;
    int port = plug_exposed_port(app, &app->exposed[entry]);
    if (!plug_role_check_at(app, entry, &own)) {
        return NULL;
    }
    if (plug_exposes_udp(&app->exposed[entry])) {
        return "works only for TCP and HTTP, and this entry has \"udp\".";
    }
    if (own.port < 0 || !plug_port_at(app, (size_t)own.port).has_tcp) {
        return "has a 'port' that is not the name or the index of one of the app's TCP "
               "ports. In a Compose file, 'expose: [8008]' makes the port tcp-8008.";
    }
    if (!app->is_private && !plug_port_at(app, (size_t)own.port).has_host_port) {
        return "names a port that other hosts cannot reach. Give that port \"hostPort\": "
               "0.";
    }
    if (!are_in_one_container(app, port, own.port)) {
        return "must name an endpoint of the container that gets the traffic.";
    }
    if (plug_role_check_of(app, port, &first) &&
        (first.port != own.port || strcmp(first.path, own.path) != 0)) {
        return "differs from that of an earlier entry of this port. A port has one "
               "check, so declare another port for this one.";
    }
    return NULL;
}

static void
check_role_check(const struct mrt_at *in, const struct mu_app *app, size_t entry)
{
    const char *fault = role_check_fault(app, entry);
    if (fault != NULL) {
        mrt_refuse(in, "roleCheck", fault);
    }
}

/* `seen` has the redirected names of the earlier entries, with their paths. */
static void check_redirects(const struct mrt_at *in,
                            const struct mu_app *app,
                            size_t entry,
                            struct mu_pairs *seen)
{
    const char *path = app->exposed[entry].path;
    char name[PLUG_HOST_MAX + 1], route[PLUG_HOST_MAX + PLUG_PATH_MAX + 1];
    bool is_taken = false;
    for (size_t n = 1; plug_site_name(app, entry, n, name); n++) {
        (void)snprintf(route, sizeof(route), "%s%s", name, path != NULL ? path : "");
        is_taken |= mu_pairs_get(seen, route) != NULL;
        mu_pairs_set(seen, route, "");
        for (size_t i = 0; i < app->exposed_count; i++) {
            is_taken |= plug_same_text(app->exposed[i].host, name) &&
                        plug_same_text(app->exposed[i].path, path);
        }
    }
    if (is_taken) {
        mrt_refuse(in, "redirectFrom",
                   "has a name that 'expose' already has with the same path");
    }
}

static bool has_guard(const struct mu_app *app, size_t entry)
{
    return plug_site_get(app, entry, "allowFrom") != NULL ||
           plug_site_get(app, entry, "basicAuth") != NULL;
}

/* An entry inherits no guard. So one that is written for a limit or for headers would
 * open its path by accident. */
static void check_opening(const struct mrt_at *in, const struct mu_app *app, size_t entry)
{
    const struct mu_exposed *e = &app->exposed[entry], *above = NULL;
    if (e->path == NULL || has_guard(app, entry) ||
        (plug_site_get(app, entry, "requestsPerMinute") == NULL &&
         plug_site_get(app, entry, "responseHeaders") == NULL)) {
        return;
    }
    size_t above_len = 0;
    for (size_t i = 0; i < app->exposed_count; i++) {
        const struct mu_exposed *other = &app->exposed[i];
        size_t len = other->path != NULL ? strlen(other->path) : 0;
        if (i != entry && len >= above_len && plug_same_text(e->host, other->host) &&
            (len == 0 ||
             (strncmp(e->path, other->path, len) == 0 && e->path[len] == '/'))) {
            above = other;
            above_len = len;
        }
    }
    if (above != NULL && has_guard(app, (size_t)(above - app->exposed))) {
        mrt_refuse(
            in, "path",
            "would be open to everybody, because it does not inherit 'allowFrom' or "
            "'basicAuth'. Repeat them in this entry. For a public path, write "
            "'allowFrom: [0.0.0.0/0, \"::/0\"]'");
    }
}

void mrt_expose_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept)
{
    struct mu_pairs redirected = {0};
    for (size_t i = 0; i < app->exposed_count; i++) {
        char path[MRT_PATH_MAX], port_path[MRT_PATH_MAX];
        mrt_path_index(at, "expose", i, path);
        const struct mrt_at in = {at->problems, path};
        const char *fault = port_fault(app, &app->exposed[i]);
        if (fault != NULL) {
            mrt_path(&in, "port", port_path);
            mrt_problem_add(at->problems, MRT_MODEL, port_path, "%s%s", fault,
                            is_kept ? " The stored definition has this entry. Send a new "
                                      "'expose', or null to remove it."
                                    : "");
        } else {
            check_earlier(&in, app, &app->exposed[i]);
            check_site(&in, app, i);
            if (!is_kept) { /* a rollback may have kept the guard above it */
                check_opening(&in, app, i);
            }
            check_role_check(&in, app, i);
            check_redirects(&in, app, i, &redirected);
        }
    }
    mu_pairs_release(&redirected);
}

/* ---- writing ---- */

static json_t *encode_headers(char *lines)
{
    json_t *headers = json_object();
    for (char *name, *value; plug_header_next(&lines, &name, &value);) {
        (void)json_object_set_new(headers, name, json_string(value));
    }
    return headers;
}

static void write_site(struct mu_jw *w, const struct mu_app *app, size_t entry)
{
    const char *json = plug_site_json(app, entry);
    mu_auto_free char *headers = plug_site_headers(app, entry);
    json_auto_t *o = json != NULL ? json_loads(json, 0, NULL) : NULL;
    const char *key;
    json_t *value;
    /* No client sets this field. */
    (void)json_object_del(json_object_get(o, "basicAuth"), PLUG_AUTH_HTTPS_ONLY);
    if (headers != NULL) {
        (void)json_object_set_new(o, "responseHeaders", encode_headers(headers));
    }
    json_object_foreach (o, key, value) {
        mu_auto_free char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
        mu_jw_key(w, key);
        mu_jw_raw(w, text, strlen(text));
    }
}

void mrt_expose_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->exposed_count == 0) {
        return;
    }
    plug_kv_array(w, "expose");
    for (size_t i = 0; i < app->exposed_count; i++) {
        const struct mu_exposed *e = &app->exposed[i];
        mu_jw_object_begin(w);
        if (e->port_name != NULL) {
            mu_jw_kv_string(w, "port", e->port_name);
        } else {
            mu_jw_kv_int(w, "port", e->port_index);
        }
        if (e->as != 0) {
            mu_jw_kv_int(w, "as", e->as);
        }
        if (e->public_port != 0) {
            mu_jw_kv_int(w, "public", e->public_port);
        }
        if (plug_is_on_loopback(app, e)) {
            mu_jw_kv_bool(w, "loopback", true);
        }
        plug_kv_optional(w, "host", e->host);
        plug_kv_optional(w, "path", e->path);
        plug_kv_optional(w, "protocol", e->protocol);
        write_site(w, app, i);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}
