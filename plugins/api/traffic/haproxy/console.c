/* See console.h. */
#include "console.h"

#include <fcntl.h>

#include <muster/visitors.h>

#include "base/hash.h"
#include "config.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/hops.h"
#include "kit/texts.h"
#include "own_answers.h"

#define CA_COPY "masters-ca.pem"
enum { CA_BYTES_MAX = 1024 * 1024 };

bool hap_console_follow(struct hap_console *c,
                        const char *name,
                        const struct svc_node *site)
{
    bool was_it = plug_same_text(c->name, name), is_it = site != NULL && site->is_console;
    bool had_address = c->address != NULL;
    if (was_it || is_it) {
        mu_text_set(&c->name, is_it ? name : NULL);
        mu_text_set(&c->pass, is_it ? site->key : NULL);
        free(c->address);
        c->address = is_it && site->ip != NULL && site->port != 0
                         ? plug_format("%s:%u", site->ip, site->port)
                         : NULL;
    }
    return was_it != is_it || had_address != (c->address != NULL);
}

/* HAProxy reads a copy, so that a missing file cannot keep the gateway from starting. */
bool hap_console_copy_ca(struct hap_console *c, int dir)
{
    if (c->name == NULL || c->ca_path == NULL) {
        return false;
    }
    mu_auto_free char *text = malloc(CA_BYTES_MAX);
    ssize_t len =
        text != NULL ? plug_read_file(AT_FDCWD, c->ca_path, text, CA_BYTES_MAX) : 0;
    uint64_t hash = len > 0 ? mu_hash64(0, text, (size_t)len) : c->ca_hash;
    if (hash == c->ca_hash ||
        plug_replace_file(dir, "fresh.pem", CA_COPY, 0600, text, (size_t)len) < 0) {
        return false;
    }
    c->ca_hash = hash;
    c->has_ca = true;
    return true;
}

bool hap_console_blame(struct hap_console *c, const char *alert)
{
    bool is_news = c->has_ca && strstr(alert, CA_COPY) != NULL;
    c->has_ca &= !is_news;
    return is_news;
}

void hap_console_write_backend(const struct hap_console *c, struct mu_buf *out_config)
{
    if (c->name == NULL) {
        return;
    }
    (void)mu_buf_puts(
        out_config,
        "backend console from tcp\n"
        "    mode http\n"
        "    timeout server 24d\n" /* a stream of output may be silent */
        "    timeout queue 30s\n"
        "    timeout check 10s\n"
        "    http-request del-header x-forwarded- -m beg\n"
        "    http-request del-header via\n"
        "    http-request del-header " PLUG_PASSED_BY "\n"
        "    http-request set-header X-Forwarded-For %[src]\n"
        "    http-request set-header X-Forwarded-For %[var(txn.client)]"
        " if { var(txn.client),ipmask(32,128) -m found }\n"
        /* A visitor's wrong passwords and slow requests must lock nobody else out. */
        "    http-request set-header " MU_VISITOR_HEADER
        " %[str(pass),map_str(" HAP_SITES_MAP ",1)]\n"
        "    stick-table type ipv6 size 10k expire 10s store conn_cur\n"
        "    http-request track-sc2 req.hdr_ip(x-forwarded-for)\n"
        /* A master that has ceased to lead names its successor. */
        "    http-response replace-header location ^(https?:)?//[^/]*/*(.*) /\\2 if { "
        "status 300:399 }\n"
        "    http-response del-header x-marathon-leader\n"
        "    http-response del-header via\n"
        "    http-response set-var(txn.took) int(0)\n"
        /* The address may be old, and its master may have returned without a sign-in. */
        "    option httpchk GET /v2/leader\n"
        "    http-check expect status 401\n");
    hap_write_failure_counts(out_config);
    hap_write_refusal(out_config, HAP_TOO_MANY, "{ sc2_conn_cur gt 100 }");
    if (hap_console_is_open(c)) {
        /* No `crt`: visitors do not get this host's certificate. */
        (void)mu_buf_printf(out_config,
                            "    server leader %s ssl verify required ca-file " CA_COPY
                            " maxconn 500 check inter 2s downinter 500 rise 1 fall 1\n",
                            c->address);
    }
}

void hap_console_write_move(const struct hap_console *c, struct mu_buf *out)
{
    if (c->address != NULL) {
        const char *colon = strrchr(c->address, ':');
        (void)mu_buf_printf(out, "set server console/leader addr %.*s port %s\n",
                            (int)(colon - c->address), c->address, colon + 1);
    }
}

void hap_console_release(struct hap_console *c)
{
    free(c->ca_path);
    free(c->name);
    free(c->pass);
    free(c->address);
    *c = (struct hap_console){0};
}
