/* See origins.h. */
#include "leader/origins.h"

#include "kit/alloc.h"
#include "kit/files.h"

/* This undoes the naming of bk_ledger(). */
json_t *bk_origin_of_ledger(const json_t *ledger)
{
    const char *name = plug_get_text(ledger, LEDGER.name);
    const char *slash = strrchr(name, '/'), *dot = strrchr(name, '.');
    if (slash == NULL || dot == NULL || dot < slash) {
        return json_object();
    }
    mu_auto_free char *app = plug_copy(slash, (size_t)(dot - slash));
    for (char *c = app; (c = strchr(c, '_')) != NULL;) {
        *c = '/';
    }
    return json_pack("{s:s,s:s%}", INSTANCE.app.key, app, INSTANCE_ROW.to.key, name,
                     strcspn(name, " "));
}

/* The time of the ledger's newest backup whose id begins like `id`, or 0. */
static int64_t newest_like(const json_t *ledger, const char *id)
{
    size_t i;
    const json_t *backup;
    json_array_foreach (plug_get(ledger, LEDGER.backups), i, backup) {
        const char *own = plug_get_text(backup, BACKUP.id);
        if (strncmp(id, own, strnlen(id, strlen(own))) == 0) {
            return plug_get_number(backup, BACKUP.time);
        }
    }
    return 0;
}

int bk_origin_choose(struct bk_env *env, json_t *record, struct mu_error *err)
{
    const char *name, *of = plug_get_text(record, OPERATION.of);
    const json_t *ledger;
    int64_t best_ms = 0;
    json_object_foreach (env->leader->ledgers, name, ledger) {
        json_auto_t *origin = bk_origin_of_ledger(ledger);
        int64_t ms = newest_like(ledger, plug_get_text(record, OPERATION.named));
        if (ms == 0 || !plug_has_text(origin, INSTANCE.app, of)) {
            continue;
        }
        if (best_ms != 0 && !plug_has_text(ledger, LEDGER.repository,
                                           plug_get_text(bk_origin_ledger(env, record),
                                                         LEDGER.repository))) {
            return mu_fail(err, MU_E_CONFLICT,
                           "Several instances of %s have backups. Give the id of one "
                           "that 'muster volume backups' shows",
                           of);
        }
        if (ms > best_ms) {
            best_ms = ms;
            plug_set(record, OPERATION.ofLedger, json_string(name));
        }
    }
    return best_ms != 0 ? 0
                        : mu_fail(err, MU_E_NOT_FOUND,
                                  "%s has no such backup. 'muster volume backups' shows "
                                  "the apps that have some",
                                  of);
}

json_t *bk_origin_policy(const struct bk_env *env, const json_t *record)
{
    /* The policy tells an older agent which file is a dump. */
    json_t *policy = bk_policy(env, plug_get_text(record, OPERATION.of));
    policy =
        policy != NULL ? policy : bk_policy(env, plug_get_text(record, OPERATION.app));
    policy = policy != NULL ? policy : json_object();
    json_auto_t *origin = bk_origin_of_ledger(bk_origin_ledger(env, record));
    plug_set(policy, POLICY.to, plug_share(origin, INSTANCE_ROW.to));
    return policy;
}

json_t *bk_origin_ledger(const struct bk_env *env, const json_t *record)
{
    return json_object_get(env->leader->ledgers,
                           plug_get_text(record, OPERATION.ofLedger));
}

uint32_t bk_origin_number(const json_t *record)
{
    const char *dot = strrchr(plug_get_text(record, OPERATION.ofLedger), '.');
    return dot != NULL ? (uint32_t)plug_scan_u64(&(const char *){dot + 1}) : 0;
}

const json_t *
bk_origin_agent(const struct bk_env *env, const char *app, const json_t *agents)
{
    size_t i;
    const json_t *agent, *best = NULL;
    json_auto_t *homes = bk_homes(env, app);
    json_array_foreach (agents, i, agent) {
        if (bk_find(homes, HOME.agent, plug_get_text(agent, AGENT.id)) != NULL) {
            return agent;
        }
        if (plug_get_flag(agent, AGENT.open) &&
            (best == NULL || plug_get_number(agent, AGENT.freeMilli) >
                                 plug_get_number(best, AGENT.freeMilli))) {
            best = agent;
        }
    }
    return best;
}
