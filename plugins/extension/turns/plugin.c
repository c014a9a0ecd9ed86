/* The extension `turns`: an older `muster apply` never undoes a newer one. See README.md.
 */
#include <muster/kind/extension.h>
#include <muster/store.h>

#include "codec_route.h"
#include "interfaces/turns.h"
#include "kit/alloc.h"
#include "kit/openapi.h"

#include "extension_turns_openapi.h" /* NOLINT(include): the build makes it */

static int is_turn_taken(void *instance, const char *app_id)
{
    const struct trn *t = instance;
    const struct trn_name name = trn_name_of(app_id);
    struct trn_turns all = {0};
    int64_t now_ms = t->host->wall_ms(t->host);
    int rc = trn_records_read(&t->records, &all, NULL);
    bool is_taken = false;
    for (size_t i = 0; i < all.count; i++) {
        is_taken |= trn_is_open(&all.v[i], now_ms) && trn_has_name(&all.v[i], &name);
    }
    free(all.v);
    return rc < 0 ? rc : is_taken;
}

static int turns_create(const struct mu_host *host,
                        const struct mu_flags *values,
                        void **out_instance,
                        struct mu_error *err)
{
    (void)values;
    (void)err;
    struct trn *t = PLUG_NEW(struct trn);
    t->host = host;
    *out_instance = t;
    return 0;
}

static void turns_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct trn *t = instance;
    t->core = core;
    plug_routes_init(&t->routes, t->host, core, roles);
    plug_openapi_add(t->host, "turns", openapi_part);
}

static int turns_start(void *instance, struct mu_error *err)
{
    struct trn *t = instance;
    /* Each request reads the store, so there is nothing to load or to forget. */
    const struct plug_records_user user = {.max_bytes = TRN_STORED_BYTES_MAX};
    int rc = trn_routes_add(t, err);
    return rc < 0 ? rc : plug_records_open(&t->records, t->host, &user, t, err);
}

static void turns_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct trn *t = instance;
    trn_routes_stop(t);
    plug_records_close(&t->records);
    (void)t->host->timer_start(t->host, 0, stopped_cb, arg);
}

static void turns_destroy(void *instance)
{
    plug_routes_release(&((struct trn *)instance)->routes);
    free(instance);
}

static const struct mu_api_ops turns_ops = {sizeof(turns_ops), turns_attach};
static const struct plug_turn_calls turn_calls = {sizeof(turn_calls), is_turn_taken};
static const struct mu_interface turns_offers[] = {{PLUG_TURNS_INTERFACE, &turn_calls},
                                                   {0}};
static const struct mu_need turns_needs[] = {{MU_STORE_INTERFACE, 0}, {0}};

MU_PLUGIN_DEFINE(extension_turns) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "turns",
    .version = MU_PLUGIN_VERSION,
    .summary = "keeps an older 'muster apply' from undoing a newer one",
    .ops = &turns_ops,
    .create = turns_create,
    .start = turns_start,
    .stop = turns_stop,
    .destroy = turns_destroy,
    .interfaces = turns_offers,
    .roles = MU_ROLE_MASTER,
    .needs = turns_needs,
};
