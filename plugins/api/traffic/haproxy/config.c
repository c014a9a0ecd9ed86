/* See config.h. plugins/api/services/README.md gives the reasons for this layout. */
#include "config.h"

#include <inttypes.h>

#include <muster/request_counts.h>

#include "base/hash.h"
#include "front.h"
#include "kit/alloc.h"
#include "own_answers.h"
#include "pins.h"
#include "requests.h"
#include "site_rules.h"

#define SPARES_MIN 32u
#define RARE_SPARES 4u /* of the other kinds than plain TCP and HTTP */
/* The ids of backends with a role check begin here. The script has this number too. */
#define FIRST_ROLE_ID 1000000000u

/* HAProxy refuses at once when a backend has no server. The action "bridge" waits for one
 * until the gap is ten seconds old. A backend that has never had a server has no gap,
 * unless it awaits its first role checks.
 * "give_up" answers with 502, which no rule of "tcp-response" can do. */
const char hap_script[] =
    "core.register_action('bridge', {'tcp-req', 'http-req'}, function(txn)\n"
    "    local name = txn:get_var('txn.to'):match('^[^:]*')\n"
    "    local stats = core.backends[name]:get_stats()\n"
    "    local has_gap = stats.chkdown > 0 or stats.iid >= 1000000000\n"
    "    for _ = 1, has_gap and (10 - stats.lastchg) * 40 or 0 do\n"
    "        if txn.f:nbsrv(name) > 0 or txn.f:stopping() == 1 then return end\n"
    "        core.msleep(25)\n"
    "    end\n"
    "end)\n"
    "core.register_action('give_up', {'tcp-res'}, function(txn)\n"
    "    txn:done({status = 502, headers = {['content-type'] = {'text/plain'}},\n"
    "              body = 'The app has given no answer, twice.\\n'})\n"
    "end)\n"
    "core.register_action('show_page', {'http-req'}, function(txn)\n"
    "    txn:done({status = 503, body = txn:get_var('txn.html'), headers = {\n"
    "        ['content-type'] = {'text/html; charset=utf-8'},\n"
    "        ['retry-after'] = {txn:get_var('txn.maintenance'):match('[^:]*$')},\n"
    "        ['cache-control'] = {'no-store'}}})\n"
    "end)\n"
    "core.register_action('set_headers', {'http-res'}, function(txn)\n"
    "    local lines = txn:get_var('txn.headers')\n"
    "    for name, value in lines:gmatch('([^:]+):([^\\n]+)\\n') do\n"
    "        txn.http:res_set_header(name, value)\n"
    "    end\n"
    "end)\n";

#define IS_GAP "{ var(txn.to),field(1,:),nbsrv eq 0 }"
#define IS_UNKNOWN "!{ var(txn.to) -m found }"
#define IS_UPLOAD "{ var(txn.upload) -m found }"
#define HOST HAP_HOST
#define SITE(kind) HOST ",regsub(^," kind "),map_str(" HAP_SITES_MAP ")"

/* Servers do not agree on how to read a path. They do agree on a plain target: none of
 * its segments is empty, begins with a dot, or has one of % ; \ # in it. */
#define AUTHORITY "https?://[a-z0-9._:-]+"
#define SEGMENT "[^/%;\\\\#?.][^/%;\\\\#?]*"
#define IS_PLAIN                                                                         \
    "{ url -m reg -i '^(" AUTHORITY ")?/(" SEGMENT "/)*(" SEGMENT ")?([?]|$)' }"
#define IS_ODD "{ var(txn.odd) -m found }"
/* In other targets, a server may find a path where HAProxy finds none or another. */
#define HAS_KNOWN_FORM "{ url -m reg -i '^(/|[*]$|" AUTHORITY "(/|$|[?][^/\\\\]*$))' }"
/* A segment "..", also if it is encoded twice, or has parameters as in Java. */
#define CLIMBS                                                                           \
    "{ path -m reg -i '([/\\\\]|%(25)?(2f|5c))([.]|%(25)?2e){2}"                         \
    "([/\\\\;#]|%(25)?(2f|5c|3b|00)|$)' }"
/* The path for the most lenient server. It drops parameters, decodes, takes backslashes
 * for slashes, and skips empty segments and dots. url_dec fails on a bad escape. No route
 * has a '!' or such an escape, so the path is cut there. */
#define LENIENT_PATH                                                                     \
    "'path,regsub(\"[;#][^/]*\",,g),regsub(\"%([^2-7]|.[^0-9a-f]|.?$).*\",!,i),"         \
    "url_dec,regsub(\";[^/]*\",,g),regsub(\"[\\\\\\\\]\",/,g),"                          \
    "regsub(\"/[.]/\",//,g),regsub(\"/[.]/\",//,g),regsub(//+,/,g)'"

/* The first part of a name is the value of X-Forwarded-Proto. */
const char *const hap_frontend_names[HAP_TLS + 1] = {[HAP_INNER] = "inner",
                                                     [HAP_PUBLIC] = "http.public",
                                                     [HAP_PLAIN] = "http",
                                                     [HAP_TLS] = "https"};

static const char common_defaults[] =
    "    timeout connect 2s\n"
    "    timeout check 2s\n"
    "    timeout client 5m\n"
    "    timeout server 5m\n"
    "    timeout http-request 30s\n"
    "    timeout http-keep-alive 5m\n"
    /* Idle TCP connections and WebSockets stay. Keep-alives find the dead ones. */
    "    timeout tunnel 24d\n"
    "    option tcpka\n"
    "    clitcpka-idle 60s\n    clitcpka-intvl 10s\n    clitcpka-cnt 6\n"
    "    srvtcpka-idle 5s\n    srvtcpka-intvl 2s\n    srvtcpka-cnt 5\n"
    "    retries 5\n"
    "    option redispatch 1\n";

static const char http_defaults[] =
    "    mode http\n"
    "    balance roundrobin\n"
    /* An idle connection gets the next request, so a dead host must show soon
     * (dead_peers.h). The connection itself still lasts for 15 seconds. */
    "    srvtcpka-idle 1s\n    srvtcpka-intvl 1s\n    srvtcpka-cnt 14\n"
    "    option forwardfor\n"
    "    retry-on conn-failure empty-response\n"
    "    http-request disable-l7-retry unless { method GET HEAD OPTIONS }\n";

/* "retries" counts refusals and hang-ups together. But these rules run once for each
 * connection that has taken the request, and before HAProxy decides on a repeat. The
 * first connection passes, and the second must bring an answer. Each backend has a copy,
 * because HAProxy skips the rules of "defaults" when it has waited for one. */
static const char one_repeat[] =
    "    tcp-response inspect-delay 24d\n" /* "timeout server" ends the wait */
    "    tcp-response content accept if !{ var(txn.sent) -m found }"
    " { int(1),set-var(txn.sent) -m found } || { status gt 0 }\n"
    ".if feature(LUA)\n    tcp-response content lua.give_up\n"
    ".else\n    tcp-response content reject\n.endif\n";

/* HAProxy takes a socket from another one if their paths are the same text. The gateway
 * must only get the ports. */
static const char *socket_prefix(const struct hap_frame *f)
{
    return f->is_apart ? "./" : "";
}

static void write_global(const struct hap_frame *f, struct mu_buf *out)
{
    (void)mu_buf_printf(
        out,
        "# Muster writes this file for each start and reload, so it may be out of date.\n"
        "# Program and certificates: %016" PRIx64 "\n"
        "global\n"
        "    stats socket unix@%s" HAP_ADMIN_SOCKET " mode 600 level admin"
        " expose-fd listeners\n"
        "    stats timeout 1m\n"
        "    maxconn %" PRIu32 "\n"
        "    nbthread %" PRIu32 "\n"
        /* HAProxy counts a descriptor for the check of each server, but few are used. */
        "    no strict-limits\n"
        /* The times of the first checks would overflow, and half of all servers would be
         * checked at once. */
        "    max-spread-checks 30s\n"
        /* An old worker closes no idle connection: a request may be on its way. This is
         * idle-close-on-response, also for the frontends in TCP mode. */
        "    close-spread-time infinite\n"
        "    expose-experimental-directives\n" /* for normalize-uri */
        "    ssl-default-bind-options ssl-min-ver TLSv1.2\n"
        /* Nothing uses that client, for which HAProxy would load all CAs of the host. */
        "    httpclient.ssl.verify none\n"
        ".if feature(LUA)\n    lua-load " HAP_SCRIPT "\n.endif\n",
        f->inputs, socket_prefix(f), f->connections_max, f->threads);
    if (f->uid != 0) {
        (void)mu_buf_printf(out,
                            "    chroot .\n    uid %" PRIu32 "\n    gid %" PRIu32 "\n",
                            f->uid, f->gid);
    }
    if (f->is_gateway) {
        const char *trusted = f->edge.trusted != NULL ? f->edge.trusted : "";
        (void)mu_buf_printf(out,
                            "    tune.bufsize %" PRIu32 "\n    tune.maxrewrite 4096\n"
                            /* In HTTP/2, each cookie is a header. */
                            "    tune.http.maxhdr 256\n# Trusted proxies: %016" PRIx64
                            "\n",
                            f->buffer_bytes, mu_hash64(0, trusted, strlen(trusted)));
    }
    hap_front_write_description(f->edge.front, out);
    (void)mu_buf_printf(out, "defaults tcp\n%s    balance leastconn\n", common_defaults);
    if (f->is_gateway) {
        hap_write_pages(out);
        hap_write_answer_tables(out);
        hap_write_clients_table(out);
    }
}

static void write_port_rules(uint32_t role, struct mu_buf *out)
{
    (void)mu_buf_printf(
        out,
        "    tcp-request inspect-delay 15s\n"
        "    tcp-request content set-var-fmt(txn.key) %s:%%[dst_port]\n"
        "    tcp-request content set-var(txn.to) var(txn.key),map_str(" HAP_MAP
        ",-:tcp)\n",
        role == HAP_INNER ? "inner:%[dst]" : "public");
    if (role == HAP_PUBLIC) {
        hap_write_public_site(out);
    }
    (void)mu_buf_printf(
        out,
        ".if feature(LUA)\n    tcp-request content lua.bridge if " IS_GAP "\n.endif\n"
        "    use_backend %s.next.tcp if { stopping } { var(txn.to) -m end :tcp }\n",
        hap_frontend_names[role]);
}

/* Unless the variable `to` is set, look for the route of the exact host name, or of its
 * wildcard. `when` has further conditions. */
static void write_lookup(
    struct mu_buf *out, const char *to, bool is_wild, const char *path, const char *when)
{
    (void)mu_buf_printf(out,
                        "    http-request set-var-fmt(txn.key) route:%s%%[%s]/"
                        " if !{ var(%s) -m found } %s\n"
                        "    http-request set-var(%s) var(txn.key),map_beg(" HAP_MAP ")"
                        " if !{ var(%s) -m found } %s\n",
                        is_wild ? "*.%[" HOST ",field(2,.,0)]" : "%[" HOST "]", path, to,
                        when, to, to, when);
}

/* An odd path passes unchanged if its strictest and its most lenient reading have the
 * same route. Otherwise it gets its normal spelling (RFC 3986, section 6.2.2) and single
 * slashes. If the readings still differ, the instance's own is unknown. */
static void write_odd_path_rules(struct mu_buf *out)
{
    static const char *const spellings[] = {"percent-decode-unreserved strict",
                                            "path-strip-dot", "path-merge-slashes"};
    static const char differ[] =
        "{ var(txn.lenient) -m found } !{ var(txn.to),strcmp(txn.lenient) eq 0 }";
    (void)mu_buf_puts(out, "    http-request set-var(txn.odd) int(1) if !" IS_PLAIN "\n");
    hap_write_refusal(out, HAP_UNCLEAR,
                      IS_ODD " !" HAS_KNOWN_FORM " || " IS_ODD " " CLIMBS);
    (void)mu_buf_puts(out, "    http-request set-var(txn.path) " LENIENT_PATH
                           " if " IS_ODD "\n");
    write_lookup(out, "txn.lenient", false, "var(txn.path)", IS_ODD);
    write_lookup(out, "txn.lenient", true, "var(txn.path)", IS_ODD);
    for (size_t i = 0; i < PLUG_COUNT_OF(spellings); i++) {
        (void)mu_buf_printf(out, "    http-request normalize-uri %s if %s\n",
                            spellings[i], differ);
    }
    (void)mu_buf_printf(out, "    http-request unset-var(txn.to) if %s\n", differ);
    write_lookup(out, "txn.to", false, "path", IS_ODD);
    write_lookup(out, "txn.to", true, "path", IS_ODD);
    hap_write_refusal(out, HAP_UNCLEAR, differ);
}

/* Some servers ignore the case of a path, or blanks at its end, or find another name in
 * an odd Host or in "//name/path". So an open route could lead to the pages behind a
 * guarded one. */
static void write_strict_rules(struct mu_buf *out)
{
    static const char folded[] = "var(txn.path),lower,field(1,!),field(1,\\ )";
    (void)mu_buf_puts(out, "    http-request set-var(txn.path) path if " HAP_IS_STRICT
                           " !" IS_ODD "\n");
    write_lookup(out, "txn.folded", false, folded, HAP_IS_STRICT_AND_LOWER);
    write_lookup(out, "txn.folded", true, folded, HAP_IS_STRICT_AND_LOWER);
    hap_write_refusal(
        out, HAP_UNCLEAR,
        "{ var(txn.folded) -m found } !{ var(txn.to),strcmp(txn.folded) eq 0 }"
        " || " HAP_IS_STRICT " { path_beg // '/\\' }"
        " || " HAP_IS_STRICT " { req.hdr_cnt(host) gt 1 }"
        " || " HAP_IS_STRICT " !{ req.fhdr(host) -m reg -i '^[a-z0-9._-]+(:[0-9]+)?$' }");
    /* After such an upgrade, further requests would pass unseen. */
    (void)mu_buf_puts(out, "    http-request del-header upgrade if " HAP_IS_STRICT
                           " { req.fhdr(upgrade) -m sub -i h2 http tls }\n");
}

/* These rules overrule all routes, so no app can take their requests. */
static void write_site_rules(const struct hap_frame *f, uint32_t role, struct mu_buf *out)
{
    /* A CDN may bring the CA's request over HTTPS. */
    static const char is_challenge[] = HAP_IS_CHALLENGE " { " SITE("acme:") " -m found }";
    hap_write_count(out, "http-request", HAP_CHALLENGE, is_challenge);
    (void)mu_buf_printf(out,
                        "    http-request return status 200 content-type text/plain"
                        " lf-string \"%%[path,field(4,/)].%%[%s]\" if %s\n",
                        SITE("acme:"), is_challenge);
    (void)mu_buf_puts(
        out, "    acl " HAP_IS_HTTPS_READY
             " " SITE("ready:") " -m found\n"
                                "    acl " HAP_IS_HTTPS_READY " " HOST
                                ",field(2,.,0),regsub(^,ready:*.),map_str(" HAP_SITES_MAP
                                ") -m found\n");
    if (f->console == NULL) {
        return;
    }
    if (role == HAP_PLAIN) {
        /* A trusted proxy may have ended TLS. */
        static const char when[] = "is_console !{ var(txn.outer) -m str https }";
        hap_write_count(out, "http-request", HAP_REDIRECT, when);
        hap_write_https_port(&f->edge, f->https_port, out);
        (void)mu_buf_printf(out,
                            "    http-request redirect location https://%s"
                            "%%[var(txn.port)]%%[pathq] code 308 if %s\n",
                            f->console, when);
    }
    (void)mu_buf_puts(out,
                      "    http-request set-var(txn.to) str(console) if is_console\n"
                      ".if feature(LUA)\n"
                      "    http-request lua.bridge if is_console " IS_GAP "\n.endif\n"
                      "    http-request allow if is_console\n");
}

static void write_web_rules(const struct hap_frame *f, uint32_t role, struct mu_buf *out)
{
    (void)mu_buf_puts(out, "    mode http\n");
    if (f->console != NULL) {
        (void)mu_buf_printf(out, "    acl is_console " HOST " -m str -- %s\n",
                            f->console);
    }
    mu_auto_free char *is_usual = plug_format(
        "{ var(txn.to)%s,nbsrv gt 0 } %s",
        role == HAP_TLS && f->edge.trusted == NULL ? ",field(1,:)" : "", IS_PLAIN);
    (void)mu_buf_puts(
        out, "    http-request set-var-fmt(txn.key) route:%[" HOST "]%[path]/\n"
             "    http-request set-var(txn.to) var(txn.key),map_beg(" HAP_MAP ")\n");
    /* Nearly all requests need none of the rules behind this one. The gateway's own paths
     * begin with a dot, so they are not plain. */
    (void)mu_buf_printf(out, "    http-request allow if %s%s\n", is_usual,
                        f->console != NULL ? " !is_console" : "");
    hap_front_write_rules(f->edge.front, out);
    write_site_rules(f, role, out);
    write_lookup(out, "txn.to", true, "path", "");
    (void)mu_buf_printf(out, "    http-request allow if %s || { stopping }\n", is_usual);
    write_odd_path_rules(out);
    hap_write_refusal(out, HAP_NO_ROUTE, IS_UNKNOWN);
    write_strict_rules(out);
    hap_write_web_site(&f->edge, f->https_port, out);
    (void)mu_buf_puts(out, ".if feature(LUA)\n    http-request lua.bridge if " IS_GAP
                           "\n.endif\n");
}

/* An old worker refuses all changes of its servers. So it chooses none: it passes each
 * new request to the current worker, and then asks the client to connect anew. */
static void write_relays(uint32_t role, struct mu_buf *out)
{
    const char *name = hap_frontend_names[role];
    (void)mu_buf_printf(
        out,
        "backend %s.next from tcp\n"
        "    mode http\n"
        "    option httpclose\n"
        /* The current worker knows the time limit, and logs the request. */
        "    timeout server 24d\n"
        "    http-request set-log-level silent\n"
        /* At a shutdown there is no current worker. Clients repeat a request when a
         * kept-alive connection closes without an answer, but not after a 503. */
        "    errorfile 503 /dev/null\n"
        "    http-response set-header connection close if !{ status 101 }\n"
        "    server next unix@%s.sock send-proxy-v2\n",
        name, name);
    if (role != HAP_INNER) { /* HTTP/1 would lose the status of a call without data */
        (void)mu_buf_printf(out,
                            "backend %s.next.grpc from tcp\n"
                            "    mode http\n    timeout server 24d\n"
                            "    http-request set-log-level silent\n"
                            "    server next unix@%s.sock send-proxy-v2 proto h2\n",
                            name, name);
    }
    if (role == HAP_INNER || role == HAP_PUBLIC) {
        (void)mu_buf_printf(
            out,
            "backend %s.next.tcp from tcp\n    server next unix@%s.sock send-proxy-v2\n",
            name, name);
    }
}

static void write_frontend(const struct hap_frame *f, uint32_t role, struct mu_buf *out)
{
    const char *name = hap_frontend_names[role];
    (void)mu_buf_printf(out,
                        "frontend %s.in from tcp\n    id %" PRIu32 "\n"
                        "    bind unix@%s%s.sock accept-proxy mode 600",
                        name, role, socket_prefix(f), name);
    if (f->uid != 0) {
        (void)mu_buf_printf(out, " uid %" PRIu32, f->uid);
    }
    (void)mu_buf_putc(out, '\n');
    for (size_t i = 0; i < f->listener_count; i++) {
        const struct hap_listener *l = &f->listeners[i];
        if (l->role == role) {
            (void)mu_buf_printf(
                out, "    bind %s:%u%s%s%s%s\n", l->ip, l->port,
                strcmp(l->ip, HAP_ALL_IPV6) == 0 ? " v6only" : "",
                hap_front_is_floating(f->edge.front, l->ip) ? " transparent" : "",
                role == HAP_TLS ? " ssl crt-list " HAP_CERTIFICATES " alpn h2,http/1.1"
                                : "",
                role == HAP_TLS && !f->has_default_certificate ? " strict-sni" : "");
        }
    }
    if (role != HAP_INNER) {
        hap_write_arrival(&f->edge, role != HAP_PUBLIC, out);
    }
    if (role == HAP_INNER || role == HAP_PUBLIC) {
        write_port_rules(role, out);
    } else {
        write_web_rules(f, role, out);
    }
    (void)mu_buf_puts(out,
                      "    use_backend %[var(txn.to),field(1,:)] if !{ stopping }\n");
    if (role != HAP_INNER) {
        (void)mu_buf_printf(out,
                            "    use_backend %s.next.grpc if { fc_http_major 2 }"
                            " { req.hdr(content-type) -m beg application/grpc }\n",
                            name);
    }
    (void)mu_buf_printf(out, "    use_backend %s.next\n", name);
    write_relays(role, out);
}

/* These rules note what the counters of a server do not tell (requests.c). A client that
 * is still sending decides how long the answer takes, and can make the server give up. So
 * its request is never slow, and a missing answer counts only if that shows at once. */
static void write_note_rules(struct mu_buf *out)
{
    (void)mu_buf_printf(
        out,
        "    http-request set-var(txn.body) req.body_len\n"
        "    http-request set-var(txn.upload) date(0,ms)"
        " if { req.body_size,sub(txn.body) gt 0 } || { hdr_cnt(transfer-encoding) gt 0 "
        "} || !METH_GET { req.ver 2.0 } { hdr_cnt(content-length) eq 0 }\n"
        "    http-request track-sc1 be_name table " HAP_NOTES " if " IS_UPLOAD "\n"
        "    http-after-response set-var(txn.body) sc1_inc_gpc0 if { status 502 504 }"
        " !{ var(txn.took) -m found } { date(0,ms),sub(txn.upload) ge 1000 }\n"
        "    http-response set-var-fmt(txn.took) %%Tr\n"
        "    http-response set-var-fmt(txn.note) %%b/%%s/slow"
        " if { be_name,map_str(" HAP_MAP ",%u),sub(txn.took) lt 0 } !" IS_UPLOAD "\n"
        "    http-response set-var-fmt(txn.note) %%b/%%s/%%ST%%[var(txn.note),field(3,/)]"
        " if { status 101 501 503 505 }\n"
        "    http-response track-sc0 var(txn.note) table " HAP_NOTES "\n"
        "    http-response sc-inc-gpc0(0)\n",
        MU_SLOW_MS);
}

static void
write_http_defaults(const struct hap_frame *f, uint32_t kind, struct mu_buf *out)
{
    (void)mu_buf_printf(out, "defaults %s\n%s%s", hap_kind_names[kind], common_defaults,
                        http_defaults);
    if (f->is_gateway) { /* the later ones are for the gateway's own answers, and pins */
        (void)mu_buf_puts(out, "    http-after-response allow"
                               " if { var(txn.took) -m found } !" HAP_HAS_PINS "\n");
    }
    write_note_rules(out);
    /* An app may pass on what the gateway has told it, so inner requests keep theirs. */
    if (f->is_gateway) {
        (void)mu_buf_puts(out,
                          f->has_inner ? "    http-request allow if { fe_id 1 }\n" : "");
        hap_write_departure(&f->edge, out);
        hap_write_pages(out);
        hap_write_failure_counts(out);
        (void)mu_buf_puts(out, hap_pins_answer_rules);
    }
}

uint64_t hap_write_frame(const struct hap_frame *f, struct mu_buf *out_config)
{
    write_global(f, out_config);
    for (uint32_t role = HAP_INNER; role <= HAP_TLS; role++) {
        if (role == HAP_INNER ? f->has_inner : f->is_gateway) {
            write_frontend(f, role, out_config);
        }
    }
    (void)mu_buf_puts(
        out_config,
        "backend " HAP_NOTES " from tcp\n"
        "    stick-table type string len 80 size 20k expire 30s store gpc0\n");
    write_http_defaults(f, HAP_HTTP, out_config);
    write_http_defaults(f, HAP_STICKY, out_config);
    /* The cookie has marathon-lb's name, and the same value on all gateways. */
    (void)mu_buf_puts(out_config,
                      "    cookie mesosphere_server_id insert indirect nocache dynamic\n"
                      "    dynamic-cookie-key muster\n");
    uint64_t hash = mu_hash64(0, hap_script, sizeof(hap_script));
    hash = mu_hash64(hash, HAP_SERVER_OPTIONS, sizeof(HAP_SERVER_OPTIONS));
    hash = mu_hash64(hash, one_repeat, sizeof(one_repeat));
    if (f->is_gateway) {
        hash = mu_hash64(hash, hap_pins_backend_rules, strlen(hap_pins_backend_rules));
    }
    return mu_hash64(hash, out_config->data, out_config->len);
}

static void
write_backend(const struct hap_model *m, uint32_t number, size_t kind, struct mu_buf *out)
{
    size_t base = kind == HAP_HTTP2 ? HAP_HTTP : kind == HAP_PROXIED ? HAP_TCP : kind;
    (void)mu_buf_printf(out, "backend b%" PRIu32 " from %s\n%s", number,
                        hap_kind_names[base], base != HAP_TCP ? one_repeat : "");
    (void)mu_buf_puts(out,
                      m->is_gateway && base == HAP_HTTP ? hap_pins_backend_rules : "");
}

static void write_pool(const struct hap_model *m,
                       const struct hap_pool *p,
                       uint32_t number,
                       struct mu_buf *config,
                       struct mu_buf *map)
{
    uint32_t kind = p->service != NULL ? p->kind : p->live_kind;
    write_backend(m, number, kind, config);
    if (p->role_path != NULL) {
        (void)mu_buf_printf(
            config,
            "    id %" PRIu32 "\n    option httpchk\n"
            "    http-check send meth GET uri %s ver HTTP/1.1 hdr host localhost\n"
            "    http-check expect status 200-299\n",
            FIRST_ROLE_ID + number, p->role_path);
    }
    /* A server of this file gets traffic before its first check. So only commands add the
     * servers that have a role check. */
    mu_map_foreach (e, &p->servers) {
        if (p->role_path == NULL && hap_server_is_wanted(e->value)) {
            (void)mu_buf_printf(config, "    server %s %s " HAP_SERVER_OPTIONS "%s\n",
                                e->key, e->key, hap_kind_options(kind));
        }
    }
    (void)mu_buf_printf(map, "pool:%s b%" PRIu32 ":%s\n", p->key, number,
                        hap_kind_names[kind]);
    if (p->service != NULL && p->service->slow_ms != 0) {
        (void)mu_buf_printf(map, "b%" PRIu32 " %" PRIu32 "\n", number,
                            p->service->slow_ms);
    }
    struct mu_map pins = {0};
    hap_pins_list(m, p, &pins);
    mu_map_foreach (e, &pins) {
        (void)mu_buf_printf(map, "b%" PRIu32 ".%s %s\n", number, e->key,
                            (const char *)e->value);
    }
    hap_drop_pins(&pins);
    for (size_t i = 0; p->service != NULL && i < p->service->claim_count; i++) {
        const struct hap_claim *c = &p->service->claims[i];
        if (c->pool == p && hap_door_winner(c->door) == c) {
            mu_auto_free char *value = hap_door_value(c, number, kind);
            (void)mu_buf_printf(map, "%s %s\n", c->door->key, value);
        }
    }
}

/* A pool that only the worker has told of has its check in its key alone. The table may
 * ask for it again, and must then not find a backend without that check. */
static bool lacks_its_check(const struct hap_pool *p)
{
    return p->role_path == NULL && strchr(p->key, ',') != strrchr(p->key, ',');
}

void hap_write_table(const struct hap_model *m,
                     const struct hap_frame *f,
                     uint64_t frame_hash,
                     struct mu_buf *out_config,
                     struct mu_buf *out_map)
{
    (void)mu_buf_printf(out_map, "frame %016" PRIx64 "\n", frame_hash);
    for (size_t i = 0; i < f->listener_count; i++) {
        (void)mu_buf_printf(out_map, "listen:%s:%u -\n", f->listeners[i].ip,
                            f->listeners[i].port);
    }
    /* A pool keeps its number, under which the old workers count its connections. */
    uint32_t last = 0;
    size_t counts[HAP_KINDS] = {0};
    mu_map_foreach (e, &m->pools) {
        const struct hap_pool *p = e->value;
        last = p->number > last ? p->number : last;
        counts[p->kind]++;
    }
    mu_map_foreach (e, &m->pools) {
        const struct hap_pool *p = e->value;
        if (p->service != NULL || (p->number != 0 && !lacks_its_check(p))) {
            write_pool(m, p, p->number != 0 ? p->number : ++last, out_config, out_map);
        }
    }
    /* No command adds a backend, so new services take spare ones. */
    for (size_t kind = HAP_TCP; kind < HAP_KINDS; kind++) {
        size_t count =
            counts[kind] / 4 +
            (size_t)f->spares_factor * (kind >= HAP_STICKY ? RARE_SPARES : SPARES_MIN);
        for (size_t i = 0; i < count; i++) {
            write_backend(m, ++last, kind, out_config);
            (void)mu_buf_printf(out_map, "spare:b%" PRIu32 " %s\n", last,
                                hap_kind_names[kind]);
        }
    }
}
