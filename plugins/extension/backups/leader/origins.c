/* See origins.h. */
#include "leader/origins.h"

#include "kit/alloc.h"
#include "kit/files.h"
#include "peers/older/masters.h"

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
    const char *digits = dot + 1;
    return json_pack("{s:s,s:I,s:s%}", INSTANCE.app.key, app, INSTANCE.number.key,
                     (json_int_t)plug_scan_u64(&digits), INSTANCE_ROW.to.key, name,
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
    /* After a failover, it would restore the app's own backup. */
    if (plug_has_older_master(env->core, "0.4.0")) {
        return mu_fail(err, MU_E_CONFLICT,
                       "A restore into another app needs version 0.4.0 on all masters");
    }
    const char *name, *of = plug_get_text(record, OPERATION.of);
    const json_t *ledger;
    int64_t best_ms = 0;
    json_object_foreach (env->leader->ledgers, name, ledger) {
        json_auto_t *origin = bk_origin_of_ledger(ledger);
        int64_t ms = newest_like(ledger, plug_get_text(record, OPERATION.named));
        if (ms == 0 || !plug_has_text(origin, INSTANCE.app, of)) {
            continue;
        }
        if (best_ms != 0 && plug_get_number(origin, INSTANCE.number) !=
                                plug_get_number(record, OPERATION.ofNumber)) {
            return mu_fail(err, MU_E_CONFLICT,
                           "Several instances of %s have backups. Give the id of one "
                           "that 'muster volume backups' shows",
                           of);
        }
        if (ms > best_ms) {
            best_ms = ms;
            plug_set(record, OPERATION.ofTarget, plug_share(origin, INSTANCE_ROW.to));
            plug_set(record, OPERATION.ofNumber, plug_share(origin, INSTANCE.number));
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
    plug_set(policy, POLICY.to, plug_share(record, OPERATION.ofTarget));
    return policy;
}

json_t *bk_origin_ledger(struct bk_env *env, const json_t *record)
{
    json_auto_t *origin = json_object();
    plug_set(origin, INSTANCE.app, plug_share(record, OPERATION.of));
    plug_set(origin, INSTANCE.number, plug_share(record, OPERATION.ofNumber));
    return bk_ledger(env, plug_get_text(record, OPERATION.ofTarget), origin);
}
