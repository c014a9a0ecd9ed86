/* See platforms.h. */
#include "platforms.h"

#include <stdlib.h>

#include "interfaces/platforms.h"
#include "kit/json_members.h"

enum { PLATFORMS_MAX = 16 };

struct census {
    const struct plug_platforms_calls *calls; /* NULL: no agent tells its platform */
    void *instance;
    struct plug_platform own, others[PLATFORMS_MAX];
    size_t other_count;
    bool has_own, has_unknown, has_native;
};

static void count_agent(void *arg, const void *row)
{
    struct census *c = arg;
    const struct mu_agent_row *agent = row;
    c->has_native = c->has_native || (agent->runtimes & MU_RUNTIME_NATIVE) != 0;
    if (!agent->connected) {
        return;
    }
    const char *told =
        c->calls != NULL ? c->calls->of_agent(c->instance, agent->id) : NULL;
    c->has_unknown = c->has_unknown || told == NULL;
    /* An agent that has not told its platform most likely has the leader's. */
    if (told == NULL || strcmp(told, c->own.s) == 0) {
        c->has_own = true;
        return;
    }
    for (size_t i = 0; i < c->other_count; i++) {
        if (strcmp(told, c->others[i].s) == 0) {
            return;
        }
    }
    if (c->other_count < PLATFORMS_MAX) {
        (void)snprintf(c->others[c->other_count++].s, sizeof(c->own.s), "%s", told);
    }
}

static int compare_platforms(const void *a, const void *b)
{
    return strcmp(((const struct plug_platform *)a)->s,
                  ((const struct plug_platform *)b)->s);
}

/* Clients build for the first platform. Another first one would restart their apps, so
 * the order does not depend on the numbers of hosts. */
static void
take_census(const struct img_env *env, struct census *c, struct mu_strings *out)
{
    *c = (struct census){.own = plug_own_platform()};
    c->calls =
        env->host->find_interface(env->host, PLUG_PLATFORMS_INTERFACE, &c->instance);
    (void)env->core->query(env->core, MU_Q_AGENTS, NULL, count_agent, c); /* or none */
    qsort(c->others, c->other_count, sizeof(c->others[0]), compare_platforms);
    if (c->has_own || c->other_count == 0) {
        mu_strings_add(out, c->own.s);
    }
    for (size_t i = 0; i < c->other_count; i++) {
        mu_strings_add(out, c->others[i].s);
    }
}

struct plug_platform img_platform_of(const struct img_env *env, const char *agent_id)
{
    void *instance;
    const struct plug_platforms_calls *calls =
        env->host->find_interface(env->host, PLUG_PLATFORMS_INTERFACE, &instance);
    const char *told = calls != NULL ? calls->of_agent(instance, agent_id) : NULL;
    struct plug_platform platform = plug_own_platform();
    if (told != NULL) {
        (void)snprintf(platform.s, sizeof(platform.s), "%s", told);
    }
    return platform;
}

void img_list_platforms(const struct img_env *env, struct mu_strings *out)
{
    struct census c;
    take_census(env, &c, out);
}

void img_write_platforms(const struct img_env *env, struct mu_jw *w)
{
    struct census c;
    struct mu_strings names = {0};
    take_census(env, &c, &names);
    plug_kv_array(w, "platforms");
    for (size_t i = 0; i < names.count; i++) {
        mu_jw_string(w, names.v[i]);
    }
    mu_jw_array_end(w);
    mu_strings_release(&names);
    bool has_agents = c.has_own || c.other_count > 0;
    mu_jw_kv_bool(w, "platforms_known", has_agents && !c.has_unknown);
    mu_jw_kv_bool(w, "has_native_hosts", c.has_native);
}
