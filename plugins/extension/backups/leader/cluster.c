/* See cluster.h. */
#include "leader/cluster.h"

#include <inttypes.h>

#include "views/free_space.h"

static void add_home(void *arg, const void *row)
{
    const struct mu_home_row *h = row;
    json_t *volumes = json_array();
    for (size_t i = 0; i < h->volume_count; i++) {
        const struct mu_local_volume *v = &h->volumes[i];
        json_array_append_new(volumes, json_pack("{s:s,s:s,s:I}", VOLUME.name.key,
                                                 v->container_path, VOLUME.id.key,
                                                 v->persistence_id, VOLUME.sizeMilli.key,
                                                 (json_int_t)v->size_milli));
    }
    json_array_append_new(
        arg, json_pack("{s:s,s:s,s:I,s:s,s:o,s:s*,s:I,s:b,s:b,s:b,s:b,s:o}", HOME.app.key,
                       h->app_id, HOME.id.key, h->id, HOME.number.key,
                       (json_int_t)h->number, HOME.agent.key, h->agent_id, HOME.host.key,
                       bk_string(h->host), HOME.task.key, h->task_id, HOME.quiet.key,
                       (json_int_t)h->quiet, HOME.lost.key, h->is_lost, HOME.wanted.key,
                       h->is_wanted, HOME.made.key, h->is_made, HOME.restoring.key,
                       h->restore->count > 0, HOME.volumes.key, volumes));
}

json_t *bk_homes(const struct bk_env *env, const char *app_id)
{
    json_auto_t *homes = json_array();
    int rc = env->core->query(env->core, MU_Q_HOMES, app_id, add_home, homes);
    json_auto_t *by_number = json_object();
    for (size_t i = 0; i < json_array_size(homes); i++) {
        json_t *home = json_array_get(homes, i);
        char number[24];
        (void)snprintf(number, sizeof(number), "%" PRId64,
                       plug_get_number(home, HOME.number));
        if (json_object_get(by_number, number) != NULL) {
            plug_set(json_object_get(by_number, number), HOME.twin, json_true());
            plug_set(home, HOME.twin, json_true());
        }
        json_object_set_new(by_number, number, json_incref(home));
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
    json_t *peer = json_pack("{s:o*,s:o*}", PEER.address.key,
                             address_of(a->ip != NULL ? a->ip : a->hostname, a->port),
                             PEER.otherAddress.key, address_of(a->hostname, a->port));
    json_int_t free_milli =
        mu_resources_scalar(a->total, "disk") - mu_resources_scalar(a->used, "disk");
    json_array_append_new(
        arg, json_pack("{s:s,s:s,s:o,s:s*,s:b,s:I}", AGENT.id.key, a->id, AGENT.host.key,
                       a->hostname, AGENT.peer.key, peer, AGENT.version.key, a->version,
                       AGENT.open.key,
                       a->active && !a->deactivated && a->drain == MU_DRAIN_NONE &&
                           a->silence == MU_SILENCE_NONE,
                       AGENT.freeMilli.key, free_milli));
}

json_t *bk_agents(const struct bk_env *env, const char *id)
{
    json_t *agents = json_array();
    if (id == NULL || id[0] != '\0') {
        (void)env->core->query(env->core, MU_Q_AGENTS, id, add_agent, agents);
    }
    for (size_t i = 0; i < json_array_size(agents); i++) {
        json_t *agent = json_array_get(agents, i);
        const struct plug_free_space space =
            plug_free_space_of(env->host, plug_get_text(agent, AGENT.id));
        if (space.is_known) {
            plug_set(agent, AGENT.freeMilli,
                     json_integer((json_int_t)(space.bytes >> 20) * 1000));
        }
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

json_t *bk_find(const json_t *array, struct plug_text_key field, const char *text)
{
    for (size_t i = 0; i < json_array_size(array); i++) {
        if (plug_has_text(json_array_get(array, i), field, text)) {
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
