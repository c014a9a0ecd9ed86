/* An extension that logs its life, and what it finds under the name "greeting".
 * meson.build compiles this file once for each set of -DX_... options. */
#include <stdlib.h>

#include <muster/kind/extension.h>

struct greeting {
    uint32_t struct_size;
    const char *(*text)(void *instance);
};

struct extension {
    const struct mu_host *host;
    const char *text;
};

static const char *text_of(void *instance)
{
    return ((const struct extension *)instance)->text;
}

static void tell(const struct mu_host *host, const char *when)
{
    void *other = NULL;
    const struct greeting *g = host->find_interface(host, "greeting", &other);
    host->log(host, MU_INFO, "life", "of=%s when=%s found=%s", X_NAME, when,
              g != NULL ? g->text(other) : "nothing");
}

static int x_create(const struct mu_host *host,
                    const struct mu_flags *values,
                    void **out_instance,
                    struct mu_error *err)
{
    struct extension *e = malloc(sizeof(*e));
    if (e == NULL) {
        return mu_fail(err, MU_E_UNAVAILABLE, "out of memory");
    }
    *e = (struct extension){host, mu_flags_string(values, X_NAME)};
    *out_instance = e;
    tell(host, "create");
    return 0;
}

static void x_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    (void)roles;
    (void)core;
    tell(((struct extension *)instance)->host, "attach");
}

static int x_start(void *instance, struct mu_error *err)
{
    (void)err;
    tell(((struct extension *)instance)->host, "start");
    return 0;
}

static void x_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    const struct mu_host *host = ((struct extension *)instance)->host;
    tell(host, "stop");
    (void)host->timer_start(host, 0, stopped_cb, arg);
}

static const struct greeting greeting = {sizeof(greeting), text_of};
static const struct mu_interface interfaces[] = {{X_OFFERS, &greeting}, {0}};
static const struct mu_need needs[] = {{X_NEEDS, 0}, {0}};
static const struct mu_api_ops ops = {.struct_size = sizeof(ops), .attach = x_attach};
/* With MU_FLAG_GLOBAL_NAME, this flag has the name of the extension's switch. */
static const struct mu_flag flags[] = {
    {X_NAME, MU_FLAG_STRING, X_BITS, "hello", NULL, "A text."}, {0}};

MU_PLUGIN_DEFINE(extension_x) = {
    MU_PLUGIN_HEAD,     .kind = MU_KIND_EXTENSION,
    .roles = X_ROLES,   .interfaces = interfaces,
    .needs = needs,     .name = X_NAME,
    .version = "1",     .summary = "for a test",
    .flags = flags,     .ops = &ops,
    .create = x_create, .start = x_start,
    .stop = x_stop,     .destroy = free,
};
