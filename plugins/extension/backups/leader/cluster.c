/* See cluster.h. */
#include "leader/cluster.h"

#include <inttypes.h>

static void add_home(void *arg, const void *row)
{
    const struct mu_home_row *h = row;
    json_t *volumes = json_array();
    for (size_t i = 0; i < h->volume_count; i++) {
        const struct mu_local_volume *v = &h->volumes[i];
        json_array_append_new(volumes,
                              json_pack("{s:s,s:s,s:I}", "name", v->container_path, "id",
                                        v->persistence_id, "sizeMilli",
                                        (json_int_t)v->size_milli));
    }
    json_array_append_new(
        arg, json_pack("{s:s,s:s,s:I,s:s,s:o,s:s*,s:I,s:b,s:b,s:b,s:b,s:o}", "app",
                       h->app_id, "id", h->id, "number", (json_int_t)h->number, "agent",
                       h->agent_id, "host", bk_string(h->host), "task", h->task_id,
                       "quiet", (json_int_t)h->quiet, "lost", h->is_lost, "wanted",
                       h->is_wanted, "made", h->is_made, "restoring",
                       h->restore->count > 0, "volumes", volumes));
}

json_t *bk_homes(const struct bk_env *env, const char *app_id)
{
    json_auto_t *homes = json_array();
    int rc = env->core->query(env->core, MU_Q_HOMES, app_id, add_home, homes);
    json_auto_t *by_number = json_object();
    for (size_t i = 0; i < json_array_size(homes); i++) {
        json_t *home = json_array_get(homes, i);
        char number[24];
        (void)snprintf(number, sizeof(number), "%" PRId64, bk_number(home, "number"));
        if (json_object_get(by_number, number) != NULL) {
            bk_set(json_object_get(by_number, number), "twin", json_true());
            bk_set(home, "twin", json_true());
        }
        bk_set(by_number, number, json_incref(home));
    }
    return rc >= 0 || rc == MU_E_NOT_FOUND ? json_incref(homes) : NULL;
}

static json_t *address_of(const char *host, uint32_t port)
{
    return json_sprintf(strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, port);
}

static void add_agent(void *arg, const void *row)
{
    const struct mu_agent_row *a = row;
    if (!a->connected) {
        return;
    }
    /* A name may not resolve, and the agent's certificate may lack an address. */
    json_t *peer = json_pack("{s:o*,s:o*}", "address",
                             address_of(a->ip != NULL ? a->ip : a->hostname, a->port),
                             "otherAddress", address_of(a->hostname, a->port));
    json_int_t free_milli =
        mu_resources_scalar(a->total, "disk") - mu_resources_scalar(a->used, "disk");
    json_array_append_new(
        arg, json_pack("{s:s,s:s,s:o,s:s*,s:b,s:I}", "id", a->id, "host", a->hostname,
                       "peer", peer, "version", a->version, "open",
                       a->active && !a->deactivated && a->drain == MU_DRAIN_NONE &&
                           a->silence == MU_SILENCE_NONE,
                       "freeMilli", free_milli));
}

json_t *bk_agents(const struct bk_env *env, const char *id)
{
    json_t *agents = json_array();
    if (id == NULL || id[0] != '\0') {
        (void)env->core->query(env->core, MU_Q_AGENTS, id, add_agent, agents);
    }
    return agents;
}

static void take_app(void *arg, const void *row)
{
    *(struct mu_app **)arg = mu_app_ref(((const struct mu_app_row *)row)->app);
}

struct mu_app *bk_app(const struct bk_env *env, const char *id)
{
    struct mu_app *app = NULL;
    if (env->core->query(env->core, MU_Q_APPS, id, take_app, &app) <= 0) {
        (void)env->core->query(env->core, MU_Q_PODS, id, take_app, &app);
    }
    return app;
}

json_t *bk_policy(const struct bk_env *env, const char *app_id)
{
    struct mu_app *app = bk_app(env, app_id);
    json_t *policy = app != NULL && app->backup_json != NULL
                         ? json_loads(app->backup_json, 0, NULL)
                         : NULL;
    mu_app_unref(app);
    return policy;
}

json_t *bk_find(const json_t *array, const char *key, const char *text)
{
    for (size_t i = 0; i < json_array_size(array); i++) {
        if (bk_is(json_array_get(array, i), key, text)) {
            return json_array_get(array, i);
        }
    }
    return NULL;
}

json_t *bk_new_id(const struct bk_env *env)
{
    return json_sprintf("%016" PRIx64 "%016" PRIx64, env->host->random(env->host),
                        env->host->random(env->host));
}
