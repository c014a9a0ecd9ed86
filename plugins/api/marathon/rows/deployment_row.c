/* See deployment_row.h. */
#include "rows/deployment_row.h"

#include <string.h>

#include <muster/time.h>

#include "kit/json_members.h"
#include "kit/texts.h"

/* The ids of the pods among the apps of a deployment. */
struct pods {
    const char *const *v;
    size_t count;
};

static bool is_pod(const struct pods *pods, const char *id)
{
    return plug_is_among(id, pods->v, pods->count);
}

static struct pods pods_of(const struct mu_deployment_row *d)
{
    return (struct pods){d->pods, d->pod_count};
}

static const char *action_name(uint32_t kind, bool of_pod)
{
    switch ((enum mu_action_kind)kind) {
    case MU_ACTION_START:
        return of_pod ? "StartPod" : "StartApplication";
    case MU_ACTION_STOP:
        return of_pod ? "StopPod" : "StopApplication";
    case MU_ACTION_SCALE:
        break;
    case MU_ACTION_RESTART:
        return of_pod ? "RestartPod" : "RestartApplication";
    }
    return of_pod ? "ScalePod" : "ScaleApplication";
}

/* If with_type is true, write the action's name a second time, as the member `type`.
 * Events used `type` up to Marathon 1.1, and some clients read only that member. */
static void action_write(struct mu_jw *w,
                         const struct mu_deployment_action *a,
                         const struct pods *pods,
                         bool with_type)
{
    bool of_pod = is_pod(pods, a->app_id);
    mu_jw_kv_string(w, "action", action_name(a->kind, of_pod));
    if (with_type) {
        mu_jw_kv_string(w, "type", action_name(a->kind, of_pod));
    }
    mu_jw_kv_string(w, of_pod ? "pod" : "app", a->app_id);
}

static void actions_write(struct mu_jw *w,
                          const struct mu_deployment_step *step,
                          const struct pods *pods,
                          bool with_type)
{
    mu_jw_array_begin(w);
    for (size_t i = 0; i < step->count; i++) {
        mu_jw_object_begin(w);
        action_write(w, &step->actions[i], pods, with_type);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void steps_write(struct mu_jw *w,
                        const struct mu_deployment_step *steps,
                        size_t count,
                        const struct pods *pods,
                        bool with_type)
{
    plug_kv_array(w, "steps");
    for (size_t i = 0; i < count; i++) {
        mu_jw_object_begin(w);
        mu_jw_key(w, "actions");
        actions_write(w, &steps[i], pods, with_type);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

void mrt_steps_write(struct mu_jw *w,
                     const struct mu_deployment_step *steps,
                     size_t count)
{
    /* These steps come from a dry run, for which the core does not report which ids
     * belong to pods. So all actions are written as actions of apps. */
    const struct pods none = {0};
    steps_write(w, steps, count, &none, false);
}

static const struct mu_deployment_step *current(const struct mu_deployment_row *d)
{
    /* Steps are counted from 1. A deployment that has not begun has no current step. */
    static const struct mu_deployment_step none = {0};
    return d->current_step >= 1 && d->current_step <= d->step_count
               ? &d->steps[d->current_step - 1]
               : &none;
}

static void current_actions_write(struct mu_jw *w,
                                  const struct mu_deployment_row *d,
                                  const struct mrt_deployment_parts *parts)
{
    const struct mu_deployment_step *step = current(d);
    const struct pods pods = pods_of(d);
    plug_kv_array(w, "currentActions");
    for (size_t i = 0; i < step->count; i++) {
        mu_jw_object_begin(w);
        action_write(w, &step->actions[i], &pods, false);
        plug_kv_array(w, "readinessCheckResults");
        /* The readiness results show users why a step does not end. */
        parts->write_readiness(parts->arg, w, d, step->actions[i].app_id);
        mu_jw_array_end(w);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void empty_list(struct mu_jw *w, const char *key)
{
    plug_kv_array(w, key);
    mu_jw_array_end(w);
}

static void affected_write(struct mu_jw *w,
                           const char *key,
                           const struct mu_deployment_row *d,
                           bool of_pods)
{
    const struct pods pods = pods_of(d);
    plug_kv_array(w, key);
    for (size_t i = 0; i < d->affected_count; i++) {
        if (is_pod(&pods, d->affected[i]) == of_pods) {
            mu_jw_string(w, d->affected[i]);
        }
    }
    mu_jw_array_end(w);
}

void mrt_deployment_write(struct mu_jw *w,
                          const struct mu_deployment_row *d,
                          const struct mrt_deployment_parts *parts)
{
    char version[MU_TIME_TEXT];
    const struct pods pods = pods_of(d);
    mu_time_format(d->version_ms, version);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", d->id);
    mu_jw_kv_string(w, "version", version);
    affected_write(w, "affectedApps", d, false);
    affected_write(w, "affectedPods", d, true);
    steps_write(w, d->steps, d->step_count, &pods, false);
    current_actions_write(w, d, parts);
    mu_jw_kv_int(w, "currentStep", (int64_t)d->current_step);
    mu_jw_kv_int(w, "totalSteps", (int64_t)d->step_count);
    if (parts->waiting) {
        mu_jw_kv_string(w, "waitingFor", d->waiting_for);
    }
    if (parts->waiting && d->phase == MU_PHASE_PAUSED) {
        mu_jw_kv_bool(w, "paused", true);
    }
    mu_jw_object_end(w);
}

/* Write an empty group. A plan contains the root group before and after the change. Some
 * clients require both groups to be objects with the keys below, but do not read their
 * content. */
static void stub_write(struct mu_jw *w, const char *key, const char *version)
{
    plug_kv_object(w, key);
    mu_jw_kv_string(w, "id", "/");
    empty_list(w, "apps");
    empty_list(w, "groups");
    empty_list(w, "pods");
    empty_list(w, "dependencies");
    mu_jw_kv_string(w, "version", version);
    mu_jw_object_end(w);
}

void mrt_plan_write(struct mu_jw *w, const struct mu_deployment_row *d, bool light)
{
    char version[MU_TIME_TEXT];
    const struct pods pods = pods_of(d);
    mu_time_format(d->version_ms, version);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", d->id);
    mu_jw_kv_string(w, "version", version);
    if (!light) {
        stub_write(w, "original", version);
        stub_write(w, "target", version);
    }
    steps_write(w, d->steps, d->step_count, &pods, true);
    mu_jw_object_end(w);
}

void mrt_current_step_write(struct mu_jw *w, const struct mu_deployment_row *d)
{
    const struct pods pods = pods_of(d);
    mu_jw_object_begin(w);
    mu_jw_key(w, "actions");
    actions_write(w, current(d), &pods, true);
    mu_jw_object_end(w);
}
