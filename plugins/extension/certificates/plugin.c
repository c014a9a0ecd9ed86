/* The extension `certificates` orders and renews certificates. See README.md. */
#include <muster/kind/extension.h>
#include <muster/store.h>

#include "kit/openapi.h"
#include "routes.h"
#include "views.h"

#include "extension_certificates_openapi.h" /* NOLINT(include): the build makes it */

static const struct mu_flag certificates_flags[] = {
    {"lego", MU_FLAG_STRING, 0, "lego", "PROGRAM",
     "The lego binary that orders certificates: a name in PATH, or an absolute path."},
    {"dns_program", MU_FLAG_STRING, 0, NULL, "PATH",
     "The script for the DNS provider 'exec'. It gets 'present' or 'cleanup', and the "
     "name and the value of a TXT record."},
    {"allow", MU_FLAG_STRING, 0, NULL, "NAME,...",
     "Additional lego providers and environment variables that 'muster https dns' may "
     "use. Some variables let lego run commands or read files."},
    {"resolver", MU_FLAG_STRING, 0, NULL, "IP:PORT",
     "A DNS server that resolves domains as the CA does. Without this flag, domain "
     "checks and certificate orders use /etc/resolv.conf."},
    {"http_port", MU_FLAG_INT, 0, "80", NULL,
     "The port that the CA connects to for its challenge."},
    {"retry", MU_FLAG_DURATION, 0, "15mins", NULL,
     "The retry delay after a failed order. The other delays and the hourly limits for "
     "certificate orders scale with this value, so shorten it only for a private CA."},
    {"per_week", MU_FLAG_INT, 0, "4", NULL,
     "After this many certificates for a domain in a week, further orders are up to 6 "
     "hours apart. Raise it only for a private CA."},
    {0},
};

static bool each_name(void *instance, plug_https_name_cb cb, void *arg)
{
    const struct certificates *c = instance;
    const char *name;
    const json_t *entry;
    json_object_foreach (c->published, name, entry) {
        const json_t *certificate = plug_get(entry, PUBLISHED.certificate);
        cb(arg, &(struct plug_https_name){
                    name, json_string_value(plug_get(entry, PUBLISHED.thumbprint)),
                    crt_version_for_gateways(&c->book, certificate),
                    plug_get_flag(entry, PUBLISHED.console)});
    }
    return c->published != NULL;
}

static void set_listener(void *instance, mu_cb changed, void *arg)
{
    struct certificates *c = instance;
    c->listener = changed;
    c->listener_arg = arg;
}

static int open_pem(void *instance,
                    const char *name,
                    const char *version,
                    struct mu_buf *out,
                    struct mu_error *err)
{
    struct certificates *c = instance;
    const json_t *found =
        plug_get(json_object_get(c->published, name), PUBLISHED.certificate);
    if (found == NULL ||
        strcmp(plug_get_text(found, CERTIFICATE.version), version) != 0) {
        return mu_fail(err, MU_E_NOT_FOUND, "the name has no such certificate");
    }
    return crt_open(c, "certificate", plug_get_text(found, CERTIFICATE.name),
                    plug_get_text(found, CERTIFICATE.sealed), out, err);
}

static int certificates_create(const struct mu_host *host,
                               const struct mu_flags *values,
                               void **out_instance,
                               struct mu_error *err)
{
    uint64_t retry_ms = mu_flags_duration_ms(values, "retry");
    int64_t per_week = mu_flags_int(values, "per_week"),
            port = mu_flags_int(values, "http_port");
    const char *fault =
        retry_ms < 100 || retry_ms > 3600000 ? "retry must be from 100ms to 1hrs"
        : per_week < 1 || per_week > 1000    ? "per_week must be from 1 to 1000"
        : port < 1 || port > UINT16_MAX      ? "http_port must be from 1 to 65535"
                                             : NULL;
    if (fault != NULL) {
        return mu_fail(err, MU_E_INVALID, "--certificates_%s", fault);
    }
    struct certificates *c = *out_instance = MU_NEW(struct certificates);
    c->host = c->jobs.host = host;
    c->book = (struct crt_book){.retry_ms = (int64_t)retry_ms, .per_week = per_week};
    c->flags = json_pack("{s:i}", FLAGS.http_port.key, (int)port);
    for (const struct mu_flag *f = certificates_flags; f->type == MU_FLAG_STRING; f++) {
        /* A flag without a value adds no member. */
        (void)json_object_set_new(c->flags, f->name,
                                  json_string(mu_flags_string(values, f->name)));
    }
    return 0;
}

static void
certificates_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct certificates *c = instance;
    c->core = core;
    plug_routes_init(&c->routes, c->host, core, roles);
    plug_openapi_add(c->host, "certificates", openapi_part);
}

static int certificates_start(void *instance, struct mu_error *err)
{
    struct certificates *c = instance;
    const struct mu_host *h = c->host;
    c->gateways = h->find_interface(h, PLUG_GATEWAYS_INTERFACE, &c->services);
    int rc = crt_routes_add(c, err);
    return rc < 0 ? rc : crt_records_open(c, err);
}

static void certificates_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct certificates *c = instance;
    plug_routes_stop(&c->routes);
    plug_records_close(&c->records);
    plug_jobs_wait(&c->jobs, stopped_cb, arg);
}

static void certificates_destroy(void *instance)
{
    struct certificates *c = instance;
    json_decref(c->flags);
    plug_routes_release(&c->routes);
    free(c->runs.v);
    free(c);
}

static const struct mu_api_ops certificates_ops = {sizeof(certificates_ops),
                                                   certificates_attach};
static const struct plug_https_calls https_calls = {sizeof(https_calls), each_name,
                                                    set_listener, open_pem};
static const struct mu_problem_calls problem_calls = {
    .struct_size = sizeof(problem_calls), .each_for = crt_each_problem};
static const struct mu_interface certificates_offers[] = {
    {PLUG_HTTPS_INTERFACE, &https_calls}, {MU_PROBLEMS_INTERFACE, &problem_calls}, {0}};
static const struct mu_need certificates_needs[] = {
    {MU_STORE_INTERFACE, 0}, {PLUG_GATEWAYS_INTERFACE, 0}, {0}};

MU_PLUGIN_DEFINE(extension_certificates) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "certificates",
    .version = MU_PLUGIN_VERSION,
    .summary = "orders and renews the gateways' certificates with lego",
    .flags = certificates_flags,
    .ops = &certificates_ops,
    .create = certificates_create,
    .start = certificates_start,
    .stop = certificates_stop,
    .destroy = certificates_destroy,
    .interfaces = certificates_offers,
    .roles = MU_ROLE_MASTER,
    .needs = certificates_needs,
};
