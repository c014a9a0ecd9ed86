/* See site_rules.h. */
#include "site_rules.h"

#include <inttypes.h>

#include "kit/alloc.h"
#include "model.h"
#include "own_answers.h"
#include "pins.h"
#include "site_value.h"

#define PROXIES_MAX 4 /* in a row */

#define IS_TRUSTED "{ src -f " HAP_TRUSTED " }"
#define IS_PUBLIC "{ fe_id 2 }"
#define IS_SITE "{ var(txn.site) -m found }"
#define IS_GUARDED "{ var(txn.site) -m beg " HAP_SITE "_ }"
#define HAS_PASSWORD "{ var(txn.auth) -m found }"
#define STRIPS "{ var(txn.site),field(4,:) -m beg / }"
/* The client's address gets the form of the door's networks, and must begin with one of
 * them. An address that cannot be read matches none. */
#define IS_LISTED_IN(list)                                                               \
    "{ 'var(txn.client),ipmask(32,128),hex,regsub(^,y),"                                 \
    "regsub(\"^y(0{20}FFFF)?(.{8})$\",x\\2),concat(:," list "),"                         \
    "regsub(\"^([^:]+)[^:]*:site:[^:]*_\\1_\",listed)' -m beg listed }"
#define IS_LISTED IS_LISTED_IN("txn.site")
#define IS_LISTED_FOR_MAINTENANCE IS_LISTED_IN("txn.maintenance")
#define IS_CLOSED "{ var(txn.maintenance) -m found }"
#define HAS_MORE "{ var(txn.more) -m found }"
#define IS_LIMITED "{ var(txn.limit) -m int gt 0 }"
#define CLIENTS_TABLE "clients"

/* HAProxy would cut a longer line, and a pipe would mix it with others. Each byte may
 * become six, so the limits of the texts add up to less than a sixth of that length. */
static const char log_rules[] =
    "    log stdout len 4000 format raw daemon\n"
    "    log-format '{\"time\":\"%[date,utime(%FT%TZ)]\","
    "\"client\":\"%[var(txn.client),bytes(0,45),json]\",\"peer\":\"%ci\","
    "\"port\":\"%fp\",\"method\":\"%[var(txn.method),bytes(0,16),json]\","
    "\"host\":\"%[var(txn.host),bytes(0,100),json]\","
    "\"path\":\"%[var(txn.target),bytes(0,300),json]\","
    "\"agent\":\"%[var(txn.agent),bytes(0,140),json]\","
    "\"status\":%ST,\"bytes\":%B,\"instance\":\"%s\",";

/* Set txn.client, and txn.outer to the scheme that a trusted proxy has seen. */
static void write_origin(const struct hap_edge *e, const char *when, struct mu_buf *out)
{
    static const char *const logged[] = {"method) method,concat()",
                                         "host) req.fhdr(host)", "target) path",
                                         "agent) req.fhdr(user-agent)"};
    for (size_t i = 0; e->log_path != NULL && i < PLUG_COUNT_OF(logged); i++) {
        (void)mu_buf_printf(out, "    http-request set-var(txn.%s if %s\n", logged[i],
                            when);
    }
    if (e->log_path != NULL || e->trusted != NULL) {
        (void)mu_buf_printf(
            out, "    http-request set-var-fmt(txn.client) %%[src] if %s\n", when);
    }
    if (e->trusted == NULL) {
        return;
    }
    /* HAProxy sees no comma behind an open quote, so a client could hide the entry that
     * its proxy appends. No proxy writes a quote. */
    (void)mu_buf_printf(out,
                        "    http-request replace-header x-forwarded-for"
                        " '^.*\"[^,]*(.*)' 'unknown\\1' if %s " IS_TRUSTED "\n",
                        when);
    /* Each proxy appends its client. Anybody can have written the entries before that. */
    for (int hop = 1; hop <= PROXIES_MAX; hop++) {
        (void)mu_buf_printf(
            out,
            "    http-request set-var(txn.client) 'req.hdr(x-forwarded-for,-%d),"
            "regsub(\"^([0-9.]+):[0-9]+$\",\\1)'"
            " if %s { var(txn.client) -m ip -f " HAP_TRUSTED " }\n",
            hop, when);
    }
    if (e->expects_proxy) {
        (void)mu_buf_puts(
            out, "    http-request set-var(txn.outer) str(https)"
                 " if !" IS_PUBLIC
                 " { fc_rcvd_proxy } { dst_port 443 } !{ var(txn.outer) -m found }\n");
    }
    (void)mu_buf_printf(
        out,
        "    http-request set-var(txn.outer) req.hdr(x-forwarded-proto,1),lower"
        " if %s " IS_TRUSTED " { req.hdr(x-forwarded-proto,1) -i http https }\n",
        when);
}

void hap_write_arrival(const struct hap_edge *e, bool is_web, struct mu_buf *out)
{
    /* Browsers and balancers open connections that they never use. */
    (void)mu_buf_puts(out, "    option dontlognull\n");
    (void)mu_buf_puts(out, is_web ? "    option http-ignore-probes\n" : "");
    if (e->log_path != NULL) {
        (void)mu_buf_printf(out, "%s\"ms\":%s,\"end\":\"%%ts\"}'\n", log_rules,
                            is_web ? "%Ta" : "%Tt");
    }
    if (e->expects_proxy && !is_web) { /* the header has the balancer's port, not ours */
        (void)mu_buf_puts(
            out,
            "    tcp-request connection set-var(sess.port) dst_port if " IS_TRUSTED "\n");
    }
    if (e->expects_proxy) {
        (void)mu_buf_puts(
            out, "    tcp-request connection expect-proxy layer4 if " IS_TRUSTED "\n");
        (void)mu_buf_puts(
            out, is_web ? "" : "    tcp-request session set-dst-port var(sess.port)\n");
    }
    if (is_web) {
        write_origin(e, "TRUE", out);
    }
}

static void write_unpacking(const char *stage, struct mu_buf *out)
{
    (void)mu_buf_printf(
        out,
        "    %s set-var(txn.site) var(txn.to) if { var(txn.to) -m beg " HAP_SITE " }\n"
        "    %s set-var(txn.to) var(txn.site),field(7,:,0)\n"
        "    %s set-var-fmt(txn.client) %%[src] if !{ var(txn.client) -m found }\n",
        stage, stage, stage);
}

/* The backend judges the clients of an HTTP port, because only it reads their headers. */
void hap_write_public_site(struct mu_buf *out)
{
    static const char when[] = IS_GUARDED " { var(txn.to) -m end :tcp } !" IS_LISTED;
    write_unpacking("tcp-request content", out);
    hap_write_count(out, "tcp-request content", HAP_NOT_ALLOWED, when);
    (void)mu_buf_printf(out, "    tcp-request content reject if %s\n", when);
}

/* After a 301, browsers repeat every request as a GET. */
static void write_redirect(struct mu_buf *out, const char *origin, const char *when)
{
    hap_write_count(out, "http-request", HAP_REDIRECT, when);
    (void)mu_buf_printf(
        out,
        "    http-request redirect location '%s%%[pathq]' code 301 if %s METH_GET\n"
        "    http-request redirect location '%s%%[pathq]' code 308 if %s\n",
        origin, when, origin, when);
}

/* The clients of a balancer do not use the gateway's port. */
void hap_write_https_port(const struct hap_edge *e, uint16_t port, struct mu_buf *out)
{
    if (port != 443 && port != 0 && !e->expects_proxy) {
        (void)mu_buf_printf(out,
                            "    http-request set-var(txn.port) str(:%u) if !{ "
                            "var(txn.outer) -m found }\n",
                            port);
    }
}

/* Build the visitor's credentials (basic_auth.h), and compare them with those in the map.
 * HAProxy's own user lists would need a reload for each change. Only a match reveals the
 * backend, so a rule that fails leaves the door closed. */
static void write_password_check(struct mu_buf *out)
{
    static const char *const steps[] = {
        "set-var(txn.salt) var(txn.auth),field(2,/)",
        "set-var(txn.login) 'req.fhdr(authorization),regsub(\"^basic +\",,i),b64dec'",
        "set-var(txn.digest) var(txn.login),field(2,:,0),concat(,txn.salt),sha2(256),hex",
        "set-var(txn.login) var(txn.login),field(1,:),concat(/,txn.salt,/)",
        "set-var-fmt(txn.login) %[var(txn.login)]%[var(txn.digest),lower]"};
    static const char is_locked[] = "{ var(txn.to) -m beg " HAP_AUTH " }";
    (void)mu_buf_printf(
        out, "    http-request set-var(txn.auth) var(txn.to),field(2,:) if %s\n",
        is_locked);
    for (size_t i = 0; i < PLUG_COUNT_OF(steps); i++) {
        (void)mu_buf_printf(out, "    http-request %s if " HAS_PASSWORD "\n", steps[i]);
    }
    (void)mu_buf_puts(out, "    http-request set-var(txn.to) var(txn.to),field(3,:,0)"
                           " if { var(txn.login),secure_memcmp(txn.auth) -m bool }\n");
    hap_write_refusal(out, HAP_UNAUTHORIZED, is_locked);
}

/* Take the part "more" from txn.to, and set txn.backend. */
static void write_more_unpacking(struct mu_buf *out)
{
    (void)mu_buf_puts(
        out,
        "    http-request set-var(txn.more) var(txn.to) if { var(txn.to) -m beg " HAP_MORE
        " }\n"
        "    http-request set-var(txn.to) var(txn.more),field(5,:,0)\n"
        "    http-request set-var(txn.backend) var(txn.to),regsub(^" HAP_AUTH
        "[^:]*:,),field(1,:) if " HAS_MORE "\n");
}

/* The frontend responds, so no backend counts an error. An app that orders its own
 * certificates still gets the CA's requests. */
static void write_maintenance(struct mu_buf *out)
{
    static const char has_page[] = "{ var(txn.html) -m found }";
    (void)mu_buf_puts(out,
                      "    http-request set-var(txn.maintenance)"
                      " var(txn.backend),concat(.maintenance),map_str(" HAP_MAP ")\n"
                      "    http-request unset-var(txn.maintenance)"
                      " if " IS_CLOSED " " IS_LISTED_FOR_MAINTENANCE " || " IS_CLOSED
                      " METH_GET " HAP_IS_CHALLENGE "\n"
                      /* "http-request return" would escape the page's line breaks. */
                      ".if feature(LUA)\n"
                      "    http-request set-var(txn.html)"
                      " var(txn.backend),concat(.page),map_str(" HAP_MAP
                      "),b64dec if " IS_CLOSED "\n");
    hap_write_count(out, "http-request", HAP_MAINTENANCE, has_page);
    (void)mu_buf_printf(out, "    http-request lua.show_page if %s\n.endif\n", has_page);
    hap_write_refusal(out, HAP_MAINTENANCE, IS_CLOSED);
}

/* A client is an IPv4 address or an IPv6 /64, because one host can use that whole
 * network. All clients whose address cannot be read count as one. A refused request does
 * not count, so a client that obeys Retry-After gets through. */
static void write_request_limit(struct mu_buf *out)
{
    (void)mu_buf_puts(
        out, "    http-request set-var(txn.limit) var(txn.more),field(3,:)\n"
             "    http-request set-var-fmt(txn.key) '%[var(txn.more),field(2,:)]:"
             "%[var(txn.client),ipmask(32,128),hex,regsub(\"^0{20}FFFF\",),bytes(0,16)]' "
             "if " IS_LIMITED "\n"
             "    http-request track-sc2 var(txn.key) table " CLIENTS_TABLE
             " if " IS_LIMITED "\n");
    hap_write_refusal(out, HAP_OVER_LIMIT,
                      IS_LIMITED " { sc2_gpc0_rate,sub(txn.limit) ge 0 }");
    (void)mu_buf_puts(out, "    http-request sc-inc-gpc0(2) if " IS_LIMITED "\n");
}

void hap_write_clients_table(struct mu_buf *out)
{
    (void)mu_buf_puts(out, "backend " CLIENTS_TABLE " from tcp\n"
                           "    stick-table type string len 34 size 100k expire 1m store "
                           "gpc0,gpc0_rate(1m)\n");
}

/* The script sets the headers, because no rule takes a header's name from a variable. */
static void write_header_lookup(struct mu_buf *out)
{
    (void)mu_buf_puts(
        out, "    http-request set-var-fmt(txn.key) "
             "%[var(txn.backend)].headers.%[var(txn.more),field(4,:)] if " HAS_MORE "\n"
             "    http-request set-var(txn.headers) var(txn.key),map_str(" HAP_MAP
             "),b64dec if " HAS_MORE "\n"
             ".if !feature(LUA)\n"
             "    http-request return status 500 content-type text/plain"
             " string \"'responseHeaders' needs an HAProxy with Lua.\\n\" if { "
             "var(txn.headers) -m found }\n"
             ".endif\n");
}

void hap_write_web_site(const struct hap_edge *e, uint16_t https_port, struct mu_buf *out)
{
    write_unpacking("http-request", out);
    write_more_unpacking(out);
    hap_write_refusal(out, HAP_NOT_ALLOWED, IS_GUARDED " !" IS_LISTED);
    (void)mu_buf_puts(out, "    http-request set-var(txn.scheme) fe_name,field(1,.)\n"
                           "    http-request set-var(txn.scheme) var(txn.outer)\n");
    /* Scheme and port stay, because only the other name's own door knows about HTTPS. */
    write_redirect(out,
                   "%[var(txn.scheme)]://%[var(txn.site),field(3,:)]"
                   "%[req.hdr(host),regsub(\"^[^:]*(:[0-9]+$|).*\",\\1)]",
                   IS_SITE " !{ var(txn.site),field(3,:) -m str -- - }");
    hap_write_https_port(e, https_port, out);
    (void)mu_buf_puts(out,
                      "    http-request set-var(txn.insecure) int(1) if { var(txn.to) -m "
                      "end :redirect }"
                      " || { var(txn.to) -m end :secure } { var(txn.outer) -m found }"
                      " || { var(txn.to) -m end :secure } " HAP_IS_HTTPS_READY "\n");
    write_redirect(out, "https://%[" HAP_HOST "]%[var(txn.port)]",
                   "{ var(txn.insecure) -m found } { var(txn.scheme) -m str http }");
    write_maintenance(out);
    write_request_limit(out); /* it also limits the guesses of a password */
    write_password_check(out);
    write_header_lookup(out);
}

/* HAProxy itself refuses only a head that overflows its buffer, which has some kB to
 * spare. It then resets a stream of HTTP/2, and counts nothing. Cookies grow one by one,
 * so a browser meets this rule first. Only the limit of new clusters has it, because the
 * sites of older ones may rely on the spare bytes. */
static void write_header_limit(uint32_t bytes, struct mu_buf *out)
{
    if (bytes == 16 << 10) {
        /* The first test is quick, but includes the body. */
        mu_auto_free char *when =
            plug_format("{ req.len gt %" PRIu32 " } { req.hdrs,length gt %" PRIu32 " }",
                        bytes, bytes);
        hap_write_refusal(out, HAP_LARGE_HEADERS, when);
    }
}

/* Only a backend changes the request. An old worker must pass it on as it came. */
void hap_write_departure(const struct hap_edge *e, struct mu_buf *out)
{
    bool trusts = e->trusted != NULL;
    const char *when = trusts ? " if !" IS_TRUSTED : "";
    (void)mu_buf_puts(
        out, ".if feature(LUA)\n"
             "    http-response lua.set_headers if { var(txn.headers) -m found }\n"
             ".endif\n");
    write_origin(e, IS_PUBLIC, out);
    write_header_limit(e->header_bytes, out);
    (void)mu_buf_printf(out,
                        "    http-request del-header x-forwarded- -m beg%s\n"
                        "    http-request del-header forwarded%s\n"
                        "    http-request del-header x-real-ip%s\n",
                        when, when, when);
    if (trusts) {
        /* "option forwardfor" adds a second line, and many apps read only one. */
        (void)mu_buf_puts(
            out,
            "    http-request set-header X-Real-IP %[var(txn.client)] if " IS_TRUSTED "\n"
            "    http-request set-header X-Forwarded-Proto %[var(txn.outer)] if { "
            "var(txn.outer) -m found }\n"
            "    http-request set-header X-Forwarded-Port "
            "%[var(txn.outer),regsub(https,443),regsub(http,80)]"
            " if { var(txn.outer) -m found } { req.hdr_cnt(x-forwarded-port) eq 0 }\n");
    }
    (void)mu_buf_printf(out,
                        "    http-request add-header X-Forwarded-Port %%[dst_port]%s\n"
                        "    http-request add-header X-Forwarded-Proto "
                        "%%[fe_name,field(1,.)]%s\n" HAP_PINS_LOOKUP
                        "    http-request allow if !" IS_SITE " !" HAP_HAS_PINS "\n",
                        trusts ? " if { req.hdr_cnt(x-forwarded-port) eq 0 }" : "",
                        trusts ? " if { req.hdr_cnt(x-forwarded-proto) eq 0 }" : "");
    hap_write_refusal(out, HAP_NOT_ALLOWED, IS_PUBLIC " " IS_GUARDED " !" IS_LISTED);
    (void)mu_buf_puts(out,
                      "    http-request del-header authorization if " HAS_PASSWORD "\n");
    (void)mu_buf_puts(out, hap_pins_request_rules);
    /* The route has matched, so the path begins with the prefix to the letter. One slash
     * stays, because a server may take "//name" for a host. */
    (void)mu_buf_puts(
        out,
        "    http-request set-timeout server var(txn.site),field(5,:) if { "
        "var(txn.site),field(5,:) -m end 0 }\n"
        "    http-request allow if !" STRIPS "\n"
        "    http-request set-header X-Forwarded-Prefix %[var(txn.site),field(4,:)]\n"
        "    http-request set-var(txn.path) path\n"
        "    http-request set-path '%[var(txn.site),field(4,:),concat(:,txn.path),"
        "regsub(\"^([^:]*):\\1/*\",/)]'\n");
}
