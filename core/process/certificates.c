/* See certificates.h.
 *
 * Two sets of flags configure TLS. Mesos' flags (--ssl_cert_file) protect every port and
 * the connections between the members of the cluster. Marathon's flags
 * (--ssl_keystore_path) add one https port for the app scheduler's API. */
#include "process/certificates.h"

#include <stdlib.h>

#include <muster/kind/api.h>

#include "base/alloc.h"
#include "flags/options.h"
#include "host/host.h"
#include "interfaces/tls_ends.h"
#include "tls/tls_context.h"
#include "tls/tls_ends.h"

/* The time between two calls of tls_context_refresh(). That function reloads a changed
 * file only when two calls in a row have seen the same new file. */
#define REFRESH_MS 2000u

struct certificates {
    const struct mu_host *host;
    struct tls_context *ports, *marathon;
    /* With --disable_http, the app scheduler's API has only its https port, so a standby
     * needs TLS to send requests to the leader's API. This context serves those
     * connections. It also allows plain connections, because the leader's master port
     * does not use TLS. */
    struct tls_context *leader;
    struct mu_timer *timer;
};

static void refresh_contexts(void *arg)
{
    struct certificates *c = arg;
    const struct mu_host *h = c->host;
    c->timer = h->timer_start(h, REFRESH_MS, refresh_contexts, c);
    struct tls_context *const all[] = {c->ports, c->marathon, c->leader};
    for (size_t i = 0; i < MU_COUNT_OF(all); i++) {
        if (all[i] != NULL) {
            tls_context_refresh(all[i], h->wall_ms(h));
        }
    }
}

static int open_ports(struct rt_host *services,
                      const struct mu_flags *f,
                      struct tls_context **out,
                      struct mu_error *err)
{
    const char *ca_file = mu_flags_string(f, "ssl_ca_file");
    const char *ca_dir = mu_flags_string(f, "ssl_ca_dir");
    bool has_ca = ca_file != NULL || ca_dir != NULL;
    const struct tls_settings settings = {
        .cert_file = mu_flags_string(f, "ssl_cert_file"),
        .key_file = mu_flags_string(f, "ssl_key_file"),
        .ca_file = ca_file,
        .ca_dir = ca_dir,
        .ciphers = mu_flags_string(f, "ssl_ciphers"),
        .no_tls_1_2 = !mu_flags_bool(f, "ssl_enable_tls_v1_2"),
        .no_tls_1_3 = !mu_flags_bool(f, "ssl_enable_tls_v1_3"),
        .verify_server = mu_flags_is_set(f, "ssl_verify_server_cert")
                             ? mu_flags_bool(f, "ssl_verify_server_cert")
                             : has_ca,
        .require_client_cert = mu_flags_bool(f, "ssl_require_client_cert"),
        .allow_plain = mu_flags_bool(f, "ssl_support_downgrade"),
        .log = rt_host_log_pairs,
        .log_arg = services,
    };
    bool is_wanted = mu_flags_is_set(f, "ssl_enabled") ? mu_flags_bool(f, "ssl_enabled")
                                                       : settings.cert_file != NULL;
    if (!is_wanted) {
        /* Refuse --ssl_require_client_cert without TLS, because the operator would
         * believe that the flag keeps strangers out. */
        return !settings.require_client_cert || mu_flags_is_set(f, "ssl_enabled")
                   ? 0
                   : mu_fail(err, MU_E_INVALID,
                             "--ssl_require_client_cert needs --ssl_cert_file");
    }
    if (settings.cert_file == NULL) {
        return mu_fail(err, MU_E_INVALID, "--ssl_enabled needs --ssl_cert_file");
    }
    if (settings.require_client_cert && !has_ca) {
        /* Without a CA of the cluster, any client with a public web site certificate
         * would be accepted. */
        return mu_fail(err, MU_E_INVALID,
                       "--ssl_require_client_cert needs --ssl_ca_file or --ssl_ca_dir");
    }
    if (settings.no_tls_1_2 && settings.no_tls_1_3) {
        return mu_fail(err, MU_E_INVALID,
                       "--no-ssl_enable_tls_v1_2 and --no-ssl_enable_tls_v1_3 leave no "
                       "version of TLS");
    }
    int status = tls_context_create(&settings, out, err);
    return status < 0 ? mu_wrap(err, status, "TLS") : 0;
}

static int open_marathon(struct certificates *c,
                         struct rt_host *services,
                         const struct mu_flags *f,
                         struct mu_error *err)
{
    struct tls_settings settings = {
        .cert_file = mu_flags_string(f, "ssl_keystore_path"),
        .password = mu_flags_string(f, "ssl_keystore_password"),
        .log = rt_host_log_pairs,
        .log_arg = services,
    };
    bool closes_plain = !mu_flags_bool(f, "http") && c->ports == NULL;
    if (settings.cert_file == NULL) {
        return !closes_plain ? 0
                             : mu_fail(err, MU_E_INVALID,
                                       "--disable_http needs --ssl_keystore_path");
    }
    int status = tls_context_create(&settings, &c->marathon, err);
    if (status == 0 && closes_plain) {
        settings.allow_plain = true;
        settings.log = NULL; /* c->marathon reports problems with the file */
        status = tls_context_create(&settings, &c->leader, err);
    }
    return status < 0 ? mu_wrap(err, status, "--ssl_keystore_path") : 0;
}

static void each_end(void *instance, tls_ends_cb cb, void *arg)
{
    const struct certificates *c = instance;
    if (c->ports != NULL) {
        cb(arg, "--ssl_cert_file", tls_context_ends(c->ports));
    }
    if (c->marathon != NULL) {
        cb(arg, "--ssl_keystore_path", tls_context_ends(c->marathon));
    }
}

int certificates_open(struct rt_host *services,
                      const struct options *options,
                      struct certificates **out,
                      struct mu_error *err)
{
    struct certificates *c = MU_NEW(struct certificates);
    c->host = rt_host_get(services);
    int status = open_ports(services, options->flags, &c->ports, err);
    if (status == 0 && (options->roles & MU_ROLE_SCHEDULER) != 0) {
        status = open_marathon(c, services, options->flags, err);
    }
    if (status == 0) {
        static const struct tls_ends_calls calls = {sizeof(calls), each_end};
        status = rt_host_offer(c->host, TLS_ENDS_INTERFACE, &calls, c, err);
    }
    if (status < 0) {
        certificates_close(c);
        return status;
    }
    if (c->ports != NULL || c->marathon != NULL) {
        refresh_contexts(c);
    }
    *out = c;
    return 0;
}

void certificates_close(struct certificates *c)
{
    if (c == NULL) {
        return;
    }
    c->host->timer_cancel(c->host, c->timer);
    tls_context_destroy(c->ports);
    tls_context_destroy(c->marathon);
    tls_context_destroy(c->leader);
    free(c);
}

const struct tls_context *certificates_for_ports(const struct certificates *c)
{
    return c->ports;
}

const struct tls_context *certificates_for_members(const struct certificates *c)
{
    return c->ports != NULL ? c->ports : c->leader;
}

const struct tls_context *certificates_for_marathon(const struct certificates *c)
{
    return c->marathon;
}

bool certificates_is_plain_port_closed(const struct certificates *c)
{
    return c->leader != NULL;
}
