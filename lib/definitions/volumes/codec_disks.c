/* See codec_disks.h. The app scheduler checks the paths, and what an update may change,
 * because these rules hold for every API. */
#include "definitions/volumes/codec_disks.h"

#include <string.h>
#include <strings.h>

#include <muster/json_writer.h>

#include "definitions/codec_strategies.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "definitions/json/words.h"
#include "kit/json_members.h"

static void
read_constraint(const struct mrt_at *at, const json_t *e, struct mu_persistent_volume *v)
{
    const char *field = json_string_value(json_array_get(e, 0));
    const char *op = json_string_value(json_array_get(e, 1));
    const char *value = json_string_value(json_array_get(e, 2));
    bool is_like = op != NULL && strcasecmp(op, "LIKE") == 0;
    bool is_unlike = op != NULL && strcasecmp(op, "UNLIKE") == 0;
    if (field == NULL || strcmp(field, "path") != 0 || (!is_like && !is_unlike) ||
        value == NULL) {
        mrt_problem_add(at->problems, MRT_MODEL, at->path,
                        "a constraint of a persistent volume must have the form "
                        "[\"path\", \"LIKE\" or \"UNLIKE\", a regular expression]");
        return;
    }
    struct mu_constraint *c = mu_persistent_volume_add_constraint(v);
    mu_text_set(&c->field, field);
    c->op = is_like ? MU_OP_LIKE : MU_OP_UNLIKE;
    mu_text_set(&c->value, value);
}

void mrt_disk_decode(const struct mrt_at *at,
                     const json_t *e,
                     const char *container_path,
                     struct mu_app *app)
{
    char path[MRT_PATH_MAX];
    mrt_path(at, "persistent", path);
    const struct mrt_at in = {at->problems, path};
    json_t *o = mrt_read_object(at, e, "persistent");
    if (o == NULL) {
        return;
    }
    struct mu_persistent_volume *v = mu_app_add_disk(app);
    mu_text_set(&v->container_path, container_path != NULL ? container_path : "");
    static const char *const types[] = {"root", "path", "mount", NULL};
    int type = mrt_read_enum(&in, o, "type", types);
    v->disk = type < 0 ? MU_DISK_ROOT : MU_DISK_ROOT + (uint32_t)type;
    (void)mrt_read_milli(&in, o, "size", &v->size_milli);
    (void)mrt_read_milli(&in, o, "maxSize", &v->max_size_milli);
    size_t i;
    json_t *c;
    json_array_foreach (mrt_read_array(&in, o, "constraints"), i, c) {
        read_constraint(&in, c, v);
    }
    if (v->size_milli <= 0) {
        mrt_refuse(&in, "size", "must be greater than 0");
    }
    if (v->disk == MU_DISK_ROOT && v->constraint_count > 0) {
        mrt_refuse(&in, "constraints", "Constraints on root volumes are not supported");
    }
    if (v->disk != MU_DISK_MOUNT && v->max_size_milli != 0) {
        mrt_refuse(&in, "maxSize", "Only mount volumes can have maxSize");
    } else if (v->max_size_milli != 0 && v->max_size_milli <= v->size_milli) {
        mrt_refuse(&in, "maxSize", "Max size must be larger than size");
    }
    if (mrt_get(at, o, "profileName") != NULL) {
        mrt_refuse(&in, "profileName",
                   "is not supported: the disks of agents have no profiles");
    }
}

void mrt_disks_default(const struct mrt_at *at,
                       const json_t *body,
                       const struct mu_app *base,
                       struct mu_app *app)
{
    /* A stored app with volumes already has the default strategies, or strategies that
     * the user chose. */
    if (app->disk_count == 0 || (base != NULL && base->disk_count > 0)) {
        return;
    }
    mrt_strategies_for_volumes(at, body, app);
}

void mrt_disks_settle(const struct mrt_at *at, const struct mu_app *app)
{
    if (app->disk_count == 0) {
        return;
    }
    bool is_pod = app->pod != NULL;
    if (app->upgrade.max_over_ppm != 0) {
        mrt_refuse(at,
                   is_pod ? "scheduling/upgrade/maximumOverCapacity"
                          : "upgradeStrategy/maximumOverCapacity",
                   is_pod ? "must be 0 for pods with persistent volumes"
                          : "must be 0 for apps with persistent volumes");
    }
    if (!app->unreachable.disabled) {
        mrt_refuse(at, is_pod ? "scheduling/unreachableStrategy" : "unreachableStrategy",
                   "unreachableStrategy must be disabled for resident tasks");
    }
    bool is_any =
        !app->has_accepted_roles ||
        (app->accepted_roles.count == 1 && strcmp(app->accepted_roles.v[0], "*") == 0);
    if (!is_any) {
        mrt_refuse(at,
                   is_pod ? "scheduling/placement/acceptedResourceRoles"
                          : "acceptedResourceRoles",
                   "A resident app must have `acceptedResourceRoles = [\"*\"]`.");
    }
}

static void constraints_write(struct mu_jw *w, const struct mu_persistent_volume *v)
{
    plug_kv_array(w, "constraints");
    for (size_t i = 0; i < v->constraint_count; i++) {
        mu_jw_array_begin(w);
        mu_jw_string(w, v->constraints[i].field);
        mu_jw_string(w, mu_constraint_op_name(v->constraints[i].op));
        mu_jw_string(w, v->constraints[i].value);
        mu_jw_array_end(w);
    }
    mu_jw_array_end(w);
}

void mrt_disk_write(struct mu_jw *w, const struct mu_persistent_volume *v)
{
    static const char *const types[] = {
        [MU_DISK_ROOT] = "root", [MU_DISK_PATH] = "path", [MU_DISK_MOUNT] = "mount"};
    plug_kv_object(w, "persistent");
    mu_jw_kv_string(w, "type", types[v->disk]);
    mu_jw_kv_milli(w, "size", v->size_milli);
    if (v->max_size_milli != 0) {
        mu_jw_kv_milli(w, "maxSize", v->max_size_milli);
    }
    constraints_write(w, v);
    mu_jw_object_end(w);
}

void mrt_residency_decode(const struct mrt_at *at,
                          const json_t *body,
                          const struct mu_app *app)
{
    const char *behavior = json_string_value(
        json_object_get(mrt_get(at, body, "residency"), "taskLostBehavior"));
    if (behavior != NULL && strcasecmp(behavior, "WAIT_FOREVER") != 0) {
        mrt_drop(at, body, "residency",
                 app->disk_count == 0
                     ? "has no effect, because the app has no persistent volume."
                     : "has no effect, because an instance always waits for the host "
                       "that has its data. 'muster task kill --wipe' gives the data up.");
    }
}

void mrt_residency_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->disk_count == 0) {
        return;
    }
    /* Old clients look for this member to recognise apps with persistent volumes. An
     * instance always waits for its volumes. */
    plug_kv_object(w, "residency");
    mu_jw_kv_int(w, "relaunchEscalationTimeoutSeconds", 3600);
    mu_jw_kv_string(w, "taskLostBehavior", "WAIT_FOREVER");
    mu_jw_object_end(w);
}
