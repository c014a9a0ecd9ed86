/* See app_row.h. */
#include "master/app_row.h"

#include "apps/applying/owners.h"
#include "apps/compose/wording.h"
#include "definitions/json/members.h"
#include "kit/json_members.h"
#include "requests/answers.h"
#include "rights/commands.h"

#define WHY_MAX 16384

static enum mst_status write_verdict(struct mu_jw *w, const struct mst_app_facts *f)
{
    struct mu_buf why;
    mu_buf_init(&why, WHY_MAX);
    enum mst_status status = mst_app_verdict(f, &why);
    mu_jw_kv_string(w, "status", mst_status_name(status));
    if (why.len > 0) {
        mu_jw_kv_string(w, "why", mu_buf_str(&why));
    }
    if (status == MST_FAILING && mst_symptom(&f->symptoms) != NULL) {
        mu_jw_kv_string(w, "symptom", mst_symptom(&f->symptoms));
        mu_jw_kv_string(w, "status_now", mst_status_name(mst_verdict_now(f, &why)));
    }
    const struct mst_deployment *d = f->deployment;
    if (d != NULL) {
        mu_buf_clear(&why);
        mst_put_lead(d, f->row->app, &why);
        mu_jw_kv_string(w, "why_lead", mu_buf_str(&why));
        mst_write_wait(w, d->wait, d->awaited_app);
    }
    mu_buf_release(&why);
    return status;
}

static void write_resources(struct mu_jw *w, const struct mst_crowd *c)
{
    mu_jw_kv_milli(w, "cpus", c != NULL ? c->cpus_milli : 0);
    mst_write_bytes(w, "mem", c != NULL ? c->mem_milli : 0);
    if (c != NULL && c->limits.cpus_milli > 0) {
        mu_jw_kv_milli(w, "cpus_limit", c->limits.cpus_milli);
    }
    if (c != NULL && c->limits.mem_milli > 0) {
        mst_write_bytes(w, "mem_limit", c->limits.mem_milli);
    }
    /* Without a measurement, leave the members out. A zero would look like an idle
     * app. */
    if (c != NULL && c->is_measured) {
        mu_jw_kv_milli(w, "cpus_used", c->used_cpus_milli);
        plug_kv_uint(w, "mem_used", c->used_mem_bytes);
    }
}

static bool has_health_checks(const struct mu_app *app)
{
    bool has = false;
    for (size_t i = 0; i < app->checks.count; i++) {
        has = has || app->checks.v[i].purpose == MU_CHECK_HEALTH;
    }
    return has;
}

/* An app has a command line or a list of arguments. Both forms are shown as one
 * string. */
static void write_command(struct mu_jw *w, const struct mu_app *app)
{
    struct mu_buf text;
    if (app->cmd != NULL || !app->has_args) {
        plug_kv_optional(w, "cmd", app->cmd);
        return;
    }
    mu_buf_init(&text, (size_t)8 * 1024 * 1024);
    for (size_t i = 0; i < app->args.count; i++) {
        (void)mu_buf_printf(&text, i == 0 ? "%s" : " %s", app->args.v[i]);
    }
    mu_jw_kv_string(w, "cmd", mu_buf_str(&text));
    mu_buf_release(&text);
}

/* Only pods have the member "containers", so clients use it to distinguish a pod from an
 * app. */
static void write_containers(struct mu_jw *w, const struct mu_pod *pod)
{
    plug_kv_array(w, "containers");
    for (size_t i = 0; i < pod->container_count; i++) {
        mu_jw_string(w, pod->containers[i].name);
    }
    mu_jw_array_end(w);
}

enum mst_status mst_write_app_members(struct mu_jw *w, const struct mst_app_facts *f)
{
    const struct mu_app_row *row = f->row;
    const struct mu_app *app = row->app;
    bool was_scaled = app->last_scaling_ms > app->last_config_ms;
    mu_jw_kv_string(w, "id", app->id);
    if (plug_has_project(app)) {
        mu_jw_kv_string(w, "compose_name", app->holds_only ? "" : plug_app_name(app));
    }
    enum mst_status status = write_verdict(w, f);
    /* Clients compare this number with the tasks that run. */
    mu_jw_kv_int(w, "instances", app->holds_only ? 0 : app->instances);
    if (app->holds_only) {
        mu_jw_kv_bool(w, "holdsOnly", true);
    }
    if (plug_is_retired_owner(app)) {
        mu_jw_kv_bool(w, "retired", true);
    }
    if (row->is_worker) {
        mu_jw_kv_bool(w, "worker", true);
    }
    if (row->given_up > 0) {
        mu_jw_kv_int(w, "given_up", row->given_up);
    }
    mu_jw_kv_int(w, "running", row->running);
    mu_jw_kv_int(w, "healthy", row->healthy);
    mu_jw_kv_int(w, "unhealthy", row->unhealthy);
    mu_jw_kv_int(w, "staged", row->staged);
    if (mst_unknown_count(f) > 0) {
        mu_jw_kv_int(w, "unknown", mst_unknown_count(f));
    }
    if (mst_is_cut_off(f)) {
        mu_jw_kv_string(w, "outage", mst_absence_of(f) < MST_SILENT ? "unknown" : "down");
    }
    write_resources(w, f->crowd);
    mrt_pairs_write(w, "labels", &app->labels);
    plug_kv_optional(w, "image", app->image);
    if (f->hides_command && (app->cmd != NULL || app->has_args)) {
        mu_jw_kv_string(w, "cmd", PLUG_HIDDEN);
    } else {
        write_command(w, app);
    }
    if (app->pod != NULL) {
        write_containers(w, app->pod);
    }
    mst_write_time(w, "version", app->version_ms);
    mst_write_time(w, "changed", was_scaled ? app->last_scaling_ms : app->last_config_ms);
    mu_jw_kv_bool(w, "has_checks", has_health_checks(app));
    plug_kv_array(w, "deployments");
    for (size_t i = 0; i < row->deployment_count; i++) {
        mu_jw_string(w, row->deployments[i]);
    }
    mu_jw_array_end(w);
    return status;
}

void mst_write_may_change(struct mu_jw *w,
                          const struct plug_viewer *v,
                          const char *app_id)
{
    if (v->principal != NULL) {
        mu_jw_kv_bool(w, "may_change", plug_may(v, MU_ACTION_CHANGE_APPS, app_id));
    }
}

void mst_write_wait(struct mu_jw *w, uint32_t wait, const char *app_id)
{
    mu_jw_kv_string(w, "wait_kind",
                    wait == MU_WAIT_JOB         ? "job"
                    : wait == MU_WAIT_LAUNCH    ? "launch"
                    : wait == MU_WAIT_INSTANCES ? "instances"
                                                : "other");
    plug_kv_optional(w, "wait_app", app_id);
}

const char *mst_action_name(uint32_t kind)
{
    switch ((enum mu_action_kind)kind) {
    case MU_ACTION_START:
        return "start";
    case MU_ACTION_STOP:
        return "stop";
    case MU_ACTION_SCALE:
        return "scale";
    case MU_ACTION_RESTART:
        return "restart";
    }
    return "change";
}
