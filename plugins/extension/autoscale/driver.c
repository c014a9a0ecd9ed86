/* See driver.h. */
#include "driver.h"

#include <inttypes.h>

#include <muster/notices.h>

#include "base/check.h"
#include "codec_field.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "readings.h"
#include "sentences.h"

static void destroy_app(struct asc_app *a)
{
    mu_app_unref(a->app);
    free(a->obstacle);
    free(a);
}

static void drop_app(struct asc_driver *d, const char *id)
{
    struct asc_app *a = mu_map_remove(&d->apps, id);
    a->driver = NULL;
    if (a->command == ASC_NO_COMMAND) {
        destroy_app(a);
    }
}

static void set_obstacle(struct asc_app *a, const char *phrase)
{
    const struct mu_host *host = a->driver->host;
    if (phrase != NULL && !plug_same_text(phrase, a->obstacle)) {
        host->log(host, MU_WARN, "app cannot be scaled", "app=%s reason=%s", a->app->id,
                  phrase);
    }
    mu_text_set(&a->obstacle, phrase);
}

bool asc_lacks_data(const struct asc_app *a)
{
    enum asc_state state = a->machine.state;
    return state == ASC_LACKS_CPU || state == ASC_LACKS_COUNTS ||
           state == ASC_LACKS_FIRST_REQUEST;
}

/* ---- commands ---- */

static void on_answer(void *arg, const struct mu_command_result *r);

static void send_command(struct asc_app *a, enum asc_command kind)
{
    MU_PRE(a->command == ASC_NO_COMMAND && a->wanted > 0);
    const struct mu_core *core = a->driver->core;
    struct mu_app *scaled = mu_app_clone(a->app);
    const struct mu_app *apps[] = {scaled};
    struct mu_pairs expected = {0};
    mu_auto_free char *version = plug_format("%" PRId64, a->app->version_ms);
    mu_pairs_add(&expected, scaled->id, version);
    scaled->instances = a->wanted;
    const struct mu_command_request command = {.struct_size = sizeof(command),
                                               .type = MU_CMD_APPS_PUT,
                                               .apps = apps,
                                               .app_count = 1,
                                               .client_ip = "",
                                               .uri = "",
                                               .dry_run = kind == ASC_DRY_RUN,
                                               .expected = &expected,
                                               .principal = ASC_AUTHOR};
    /* Set this first, because the call may end the leadership and so drop the app. */
    a->command = kind;
    plug_jobs_begin(a->commands);
    if (core->submit(core, &command, on_answer, a, NULL) < 0) {
        /* The scheduler is busy or does not lead. The next round tries again. */
        a->command = ASC_NO_COMMAND;
        plug_jobs_end(a->commands);
    }
    mu_pairs_release(&expected);
    mu_app_unref(scaled);
}

static void tell_scaling(const struct asc_app *a)
{
    const struct mu_host *host = a->commands->host;
    MU_AUTO_BUF(text, 2048);
    (void)mu_buf_printf(&text, "%s needs %u instead of %u instances.", a->app->id,
                        a->wanted, a->app->instances);
    if (a->machine.state == ASC_OUT_OF_RANGE) {
        (void)mu_buf_printf(&text, " 'autoscale' allows %u to %u.", a->policy.min,
                            a->policy.max);
    } else {
        asc_put_load(&a->machine, &a->policy, a->app, &text);
    }
    host->log(host, MU_INFO, "app scaled", "app=%s instances=%u reason=%s", a->app->id,
              a->wanted, mu_buf_str(&text));
    host->counter_add(host, "autoscale/scalings", 1);
    const struct mu_notice notice = {.struct_size = sizeof(notice),
                                     .kind = "change",
                                     .text = mu_buf_str(&text),
                                     .app_id = a->app->id,
                                     .principal = ASC_AUTHOR};
    mu_notice_tell(host, &notice);
}

static void take_dry_run(struct asc_app *a, const struct mu_command_result *r)
{
    uint32_t present = a->app->instances;
    bool lacks_room = a->wanted > present && r->misfits != NULL && r->misfits[0] != NULL;
    if (r->replaced != NULL && r->replaced[0].count > 0) {
        /* Any deployment would go on with the release that a person has stopped. */
        set_obstacle(a, "waits until all instances have the same version. Finish the "
                        "stopped release, or roll it back");
    } else if (lacks_room && a->wanted > present + 1) {
        a->wanted = present + (a->wanted - present) / 2;
        send_command(a, ASC_DRY_RUN);
    } else if (lacks_room) {
        set_obstacle(a, "waits for capacity for one more instance. Add a host, or check "
                        "the app's resources, ports and constraints");
    } else {
        send_command(a, ASC_SCALING);
    }
}

static void on_answer(void *arg, const struct mu_command_result *r)
{
    struct asc_app *a = arg;
    struct plug_jobs *commands = a->commands;
    enum asc_command kind = a->command;
    a->command = ASC_NO_COMMAND;
    if (kind == ASC_SCALING && r->status == 0) {
        tell_scaling(a);
    }
    if (a->driver == NULL) {
        destroy_app(a);
    } else if (kind == ASC_DRY_RUN && r->status == 0) {
        take_dry_run(a, r);
    } else if (r->status == 0 || r->status == MU_E_CONFLICT) {
        set_obstacle(a, NULL); /* after a conflict, the next reading shows the change */
    } else {
        /* The full text may name apps that the readers of this one may not see. */
        mu_auto_free char *phrase = plug_format(
            "was refused: %s", r->named != NULL ? r->named->without : r->text);
        set_obstacle(a, phrase);
    }
    plug_jobs_end(commands);
}

/* ---- rounds ---- */

static void on_count(void *arg, const struct mu_request_count *count)
{
    const struct asc_driver *d = arg;
    struct asc_app *a = mu_map_get(&d->apps, count->app_id);
    if (a != NULL) {
        /* The limit keeps the sums in range, whatever a host reports. */
        a->requests += count->requests < UINT32_MAX ? count->requests : UINT32_MAX;
    }
}

static void listen_to_counts(struct asc_driver *d, bool wants)
{
    void *source;
    const struct mu_request_count_calls *counts =
        d->host->find_interface(d->host, MU_REQUEST_COUNTS_INTERFACE, &source);
    if (counts != NULL && wants != d->is_listening) {
        counts->listen(source, wants ? on_count : NULL, d);
        d->is_listening = wants;
    }
}

static void decide(struct asc_driver *d, struct asc_app *a, struct asc_reading *r)
{
    enum asc_state before = a->machine.state;
    asc_read_instances(d->core, a->app, a->policy.cpu_milli > 0, r);
    a->wanted = asc_step(&a->machine, &a->policy, r);
    if (a->machine.state != before && asc_lacks_data(a)) {
        d->host->log(d->host, MU_INFO, "autoscale lacks data", "app=%s reason=%s",
                     a->app->id, asc_state_phrase(a->machine.state));
    }
    if (a->wanted != r->instances) {
        send_command(a, ASC_DRY_RUN);
    } else {
        set_obstacle(a, NULL);
    }
}

static void visit(struct asc_driver *d, const char *id, struct asc_app *a)
{
    struct asc_reading r = {.now_ms = d->host->now_ms(d->host),
                            .requests = a->requests,
                            .hears_all_proxies = d->hears_all_proxies};
    struct mu_app *app = NULL;
    if (a->command != ASC_NO_COMMAND || asc_read_app(d->core, id, &app, &r) < 0) {
        return;
    }
    mu_app_unref(a->app);
    a->app = app;
    const struct mu_app_field *field =
        app != NULL ? mu_app_get_field(app, ASC_FIELD) : NULL;
    struct mu_error err;
    if (field == NULL) {
        drop_app(d, id);
    } else if (asc_policy_decode(app, field->json, &a->policy, &err) < 0) {
        /* The app has changed under a leader without this plugin. */
        a->machine = (struct asc_machine){0};
        set_obstacle(a, err.text);
    } else {
        decide(d, a, &r);
    }
}

static void track(struct asc_driver *d, const struct mu_app *app)
{
    if (mu_app_get_field(app, ASC_FIELD) != NULL &&
        mu_map_get(&d->apps, app->id) == NULL) {
        struct asc_app *a = PLUG_NEW(struct asc_app);
        *a = (struct asc_app){.driver = d, .commands = &d->commands};
        (void)mu_map_put(&d->apps, app->id, a);
    }
}

static void track_row(void *arg, const void *row)
{
    track(arg, ((const struct mu_app_row *)row)->app);
}

static void begin_round(struct asc_driver *d)
{
    const struct mu_core *core = d->core;
    if (d->must_list) {
        d->must_list = core->query(core, MU_Q_APPS, NULL, track_row, d) < 0 ||
                       core->query(core, MU_Q_PODS, NULL, track_row, d) < 0;
    }
    bool wants_counts = false;
    mu_map_foreach (e, &d->apps) {
        const struct asc_app *a = e->value;
        wants_counts = wants_counts || a->app == NULL || a->policy.rate_milli > 0;
    }
    listen_to_counts(d, wants_counts);
    d->hears_all_proxies = d->is_listening && asc_hears_all_proxies(core);
    d->next = d->apps.first;
}

static void count_waiting(const struct asc_driver *d)
{
    size_t count = 0;
    mu_map_foreach (e, &d->apps) {
        const struct asc_app *a = e->value;
        count += a->obstacle != NULL || asc_lacks_data(a);
    }
    d->host->gauge_set(d->host, "autoscale/waiting_apps", (double)count);
}

static void on_round(void *arg);

static void plan_round(struct asc_driver *d, uint64_t delay_ms)
{
    if (d->timer == NULL && (d->apps.count > 0 || d->must_list || d->is_listening)) {
        d->timer = d->host->timer_start(d->host, delay_ms, on_round, d);
    }
}

/* Each turn of the loop visits one app. */
static void on_round(void *arg)
{
    struct asc_driver *d = arg;
    d->timer = NULL;
    if (d->next == NULL) {
        begin_round(d);
    }
    struct mu_map_entry *e = d->next;
    d->next = e != NULL ? e->next : NULL;
    plan_round(d, d->next != NULL ? 0 : ASC_ROUND_MS);
    if (e != NULL) {
        visit(d, e->key, e->value);
    }
    if (e != NULL && d->next == NULL) {
        count_waiting(d);
    }
}

/* ---- events ---- */

static void forget_apps(struct asc_driver *d)
{
    bool had_apps = d->apps.count > 0;
    mu_map_foreach_safe (e, &d->apps) {
        drop_app(d, e->key);
    }
    mu_map_release(&d->apps);
    d->next = NULL;
    d->must_list = false;
    if (had_apps) {
        count_waiting(d);
    }
}

static void on_event(void *arg, const struct mu_event *ev)
{
    struct asc_driver *d = arg;
    if (ev->type == MU_EV_API_POST || ev->type == MU_EV_POD_CREATED ||
        ev->type == MU_EV_POD_UPDATED) {
        track(d, ev->app);
        plan_round(d, 0);
    } else if (ev->type == MU_EV_SCHEDULER_REGISTERED) {
        d->must_list = true;
        plan_round(d, 0);
    } else if (ev->type == MU_EV_DEPLOYMENT_FAILED) {
        /* Its rollback may bring the member back, and has no event with the definition.
         * The delay lets many such events share one search. */
        d->must_list = true;
        plan_round(d, ASC_ROUND_MS);
    } else if (ev->type == MU_EV_LEADERSHIP_LOST) {
        forget_apps(d);
    }
}

void asc_driver_start(struct asc_driver *d)
{
    d->watch = d->core->watch(d->core, on_event, d);
}

void asc_driver_stop(struct asc_driver *d, mu_cb stopped_cb, void *arg)
{
    if (d->watch != NULL) {
        d->core->unwatch(d->watch);
        listen_to_counts(d, false);
    }
    d->host->timer_cancel(d->host, d->timer);
    forget_apps(d);
    plug_jobs_wait(&d->commands, stopped_cb, arg);
}
