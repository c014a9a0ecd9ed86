/* The extension `autoscale`: it owns the member of that name, and through it `instances`.
 */
#include <muster/kind/extension.h>
#include <muster/problems.h>

#include "codec_field.h"
#include "driver.h"
#include "kit/alloc.h"
#include "sentences.h"

#ifndef MU_PLUGIN_VERSION
#define MU_PLUGIN_VERSION "1"
#endif

/* Data is missing for a short time after each start and each failover. */
enum { PATIENCE_MS = 3 * 60 * 1000 };

static int check_field(void *instance, struct mu_field_check *check, struct mu_error *err)
{
    (void)instance;
    struct asc_policy policy;
    int rc = asc_policy_decode(check->app, check->json, &policy, err);
    if (rc == 0) {
        check->min_instances = policy.min;
        check->max_instances = policy.max;
    }
    return rc;
}

/* Append what the plugin does, without a full stop. */
static void put_phrase(const struct asc_app *a, struct mu_buf *out)
{
    const char *phrase =
        a->obstacle != NULL ? a->obstacle : asc_state_phrase(a->machine.state);
    size_t len = strlen(phrase);
    (void)mu_buf_append(out, phrase, phrase[len - 1] == '.' ? len - 1 : len);
}

static void describe_field(void *instance, const struct mu_app *app, struct mu_buf *out)
{
    const struct asc_driver *d = instance;
    const struct asc_app *a = mu_map_get(&d->apps, app->id);
    const struct mu_app_field *field = mu_app_get_field(app, ASC_FIELD);
    (void)mu_buf_printf(out, "Keeps %u to %u instances. It ", field->min_instances,
                        field->max_instances);
    if (a == NULL || a->app == NULL || a->app->version_ms != app->version_ms) {
        (void)mu_buf_printf(out, "%s.", asc_state_phrase(ASC_BEGINNING));
        return;
    }
    const struct asc_machine *m = &a->machine;
    uint64_t due_ms = m->state == ASC_HIGH ? m->overloaded_ms + a->policy.grow_after_ms
                                           : m->since_ms + a->policy.shrink_after_ms;
    put_phrase(a, out);
    if ((m->state == ASC_HIGH || m->state == ASC_LOW) && due_ms > m->last.now_ms) {
        (void)mu_buf_printf(out, " for %u s more",
                            (unsigned)((due_ms - m->last.now_ms + 999) / 1000));
    }
    (void)mu_buf_putc(out, '.');
    asc_put_load(m, &a->policy, app, out);
}

static bool is_problem(const struct asc_app *a)
{
    const struct asc_machine *m = &a->machine;
    /* An app may well have no visitor for a night. */
    return a->obstacle != NULL ||
           (asc_lacks_data(a) && m->state != ASC_LACKS_FIRST_REQUEST &&
            m->last.now_ms - m->since_ms >= PATIENCE_MS);
}

static void tell_problems(void *instance, const struct mu_problem_reader *reader)
{
    const struct asc_driver *d = instance;
    mu_map_foreach (e, &d->apps) {
        if (!is_problem(e->value) ||
            !(reader->is_survey ||
              d->host->may(d->host, reader->principal, MU_ACTION_VIEW_APPS, e->key))) {
            continue;
        }
        MU_AUTO_BUF(text, 4096);
        (void)mu_buf_printf(&text, "'autoscale' of %s ", e->key);
        put_phrase(e->value, &text);
        if (((const struct asc_app *)e->value)->machine.state == ASC_LACKS_CPU) {
            (void)mu_buf_puts(&text, ". Check that they load the extension usage");
        }
        mu_auto_free char *key = plug_format("autoscale%s", e->key);
        mu_auto_free char *command = plug_format("muster app why %s", e->key);
        const struct mu_finding problem = {
            .key = key, .text = mu_buf_str(&text), .command = command, .app_id = e->key};
        reader->tell(reader->arg, &problem, NULL);
    }
}

static int autoscale_create(const struct mu_host *host,
                            const struct mu_flags *values,
                            void **out_instance,
                            struct mu_error *err)
{
    (void)values;
    (void)err;
    struct asc_driver *d = PLUG_NEW(struct asc_driver);
    d->host = d->commands.host = host;
    *out_instance = d;
    return 0;
}

static void autoscale_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct asc_driver *d = instance;
    (void)roles;
    d->core = core;
}

static int autoscale_start(void *instance, struct mu_error *err)
{
    (void)err;
    asc_driver_start(instance);
    return 0;
}

static void autoscale_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    asc_driver_stop(instance, stopped_cb, arg);
}

/* The field is harmless, because a person who may set it may also scale the app. */
static const struct mu_field autoscale_field = {
    .struct_size = sizeof(autoscale_field),
    .traits = MU_FIELD_OWNS_INSTANCES | MU_FIELD_HARMLESS | MU_FIELD_FOR_PODS,
    .name = ASC_FIELD,
    .schema = asc_schema,
    .check = check_field,
    .describe = describe_field,
};
static const struct mu_problem_calls autoscale_problems = {
    .struct_size = sizeof(autoscale_problems), .each_for = tell_problems};
static const struct mu_interface autoscale_offers[] = {
    {MU_FIELD_INTERFACE, &autoscale_field},
    {MU_PROBLEMS_INTERFACE, &autoscale_problems},
    {0}};
static const struct mu_api_ops autoscale_ops = {sizeof(autoscale_ops), autoscale_attach};
static const struct mu_need autoscale_needs[] = {{MU_APP_SCHEDULER_INTERFACE, 0}, {0}};

MU_PLUGIN_DEFINE(extension_autoscale) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "autoscale",
    .version = MU_PLUGIN_VERSION,
    .summary = "scales apps by their CPU use or their requests",
    .ops = &autoscale_ops,
    .create = autoscale_create,
    .start = autoscale_start,
    .stop = autoscale_stop,
    .destroy = free,
    .interfaces = autoscale_offers,
    .roles = MU_ROLE_MASTER,
    .needs = autoscale_needs,
};
