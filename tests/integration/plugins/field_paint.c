/* An extension with the field `paint`, whose change restarts tasks. The variable
 * PAINT_FIELD gives the field another name, and PAINT_SCHEMA another schema. */
#include <stdlib.h>

#include <muster/fields.h>
#include <muster/kind/extension.h>

static int check_paint(void *instance, struct mu_field_check *check, struct mu_error *err)
{
    (void)instance;
    check->path = "colour";
    return check->app->gpus > 0 ? mu_fail(err, MU_E_INVALID, "does not stick to a GPU")
                                : 0;
}

static struct mu_field paint = {
    .struct_size = sizeof(paint),
    .traits = MU_FIELD_RESTARTS,
    .name = "paint",
    .schema = "{\"type\": \"object\", \"required\": [\"colour\"], \"properties\": {"
              "\"colour\": {\"enum\": [\"red\", \"blue\"]},"
              "\"coats\": {\"type\": \"array\", \"items\": {\"type\": \"number\"}}}}",
    .check = check_paint,
};

static int paint_create(const struct mu_host *host,
                        const struct mu_flags *values,
                        void **out_instance,
                        struct mu_error *err)
{
    (void)values;
    (void)err;
    const char *name = getenv("PAINT_FIELD");
    paint.name = name != NULL ? name : paint.name;
    const char *schema = getenv("PAINT_SCHEMA");
    paint.schema = schema != NULL ? schema : paint.schema;
    *out_instance = (void *)(uintptr_t)host;
    return 0;
}

static void paint_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    (void)instance;
    (void)roles;
    (void)core;
}

static int paint_start(void *instance, struct mu_error *err)
{
    (void)instance;
    (void)err;
    return 0;
}

static void paint_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    const struct mu_host *host = instance;
    (void)host->timer_start(host, 0, stopped_cb, arg);
}

static void paint_destroy(void *instance)
{
    (void)instance;
}

static const struct mu_api_ops paint_ops = {sizeof(paint_ops), paint_attach};
static const struct mu_interface paint_offers[] = {{MU_FIELD_INTERFACE, &paint}, {0}};

MU_PLUGIN_DEFINE(extension_paint) = {
    MU_PLUGIN_HEAD,           .kind = MU_KIND_EXTENSION,  .name = "paint",
    .version = "1",           .summary = "owns a field",  .ops = &paint_ops,
    .create = paint_create,   .start = paint_start,       .stop = paint_stop,
    .destroy = paint_destroy, .interfaces = paint_offers, .roles = MU_ROLE_MASTER,
};
