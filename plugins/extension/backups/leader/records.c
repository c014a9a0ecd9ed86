/* See records.h. */
#include "leader/records.h"

#include <inttypes.h>

#include "kit/alloc.h"

static void log_failed_commit(void *arg, int status, const char *text)
{
    const struct bk_env *env = arg;
    if (status < 0) {
        env->host->log(env->host, MU_WARN, "a record of the backups was not stored",
                       "reason=%s", text != NULL ? text : mu_strerror(status));
    }
}

static void commit_unwatched(struct bk_env *env, const struct mu_registry_op *op)
{
    struct mu_error err = {0};
    int rc = env->calls->commit(env->store, op, 1, log_failed_commit, env, &err);
    log_failed_commit(env, rc, err.text);
}

int bk_record_store(struct bk_env *env,
                    const char *prefix,
                    json_t *record,
                    mu_registry_done_cb cb,
                    void *arg,
                    struct mu_error *err)
{
    bk_set(record, "format", json_integer(BK_RECORD_FORMAT));
    bk_set(record, "stored", json_integer(env->host->wall_ms(env->host)));
    mu_auto_free char *key = mu_xasprintf("%s%s", prefix, bk_text(record, "id"));
    mu_auto_free char *value = json_dumps(record, JSON_COMPACT);
    const struct mu_registry_op op = {key, value, strlen(value)};
    if (cb != NULL) {
        return env->calls->commit(env->store, &op, 1, cb, arg, err);
    }
    commit_unwatched(env, &op);
    return 0;
}

void bk_record_remove(struct bk_env *env, const char *prefix, const json_t *record)
{
    mu_auto_free char *key = mu_xasprintf("%s%s", prefix, bk_text(record, "id"));
    commit_unwatched(env, &(struct mu_registry_op){.key = key});
}

static void load_record(void *arg, const char *key, const void *value, size_t len)
{
    json_t **records = arg;
    json_auto_t *record = json_loadb(value, len, 0, NULL);
    if (bk_number(record, "format") != BK_RECORD_FORMAT ||
        !bk_is(record, "id", strchr(key, '/') + 1)) {
        json_decref(mu_steal(records));
    }
    size_t at = json_array_size(*records);
    while (at > 0 && bk_number(json_array_get(*records, at - 1), "began") >
                         bk_number(record, "began")) {
        at--;
    }
    json_array_insert(*records, at, record);
}

json_t *bk_records_load(struct bk_env *env, const char *prefix)
{
    json_t *records = json_array();
    /* After a failure, `lost` follows. */
    (void)env->calls->list(env->store, prefix, load_record, &records, NULL);
    if (records == NULL) {
        env->calls->report_damage(env->store,
                                  "a record is damaged, or of a newer version");
    }
    return records;
}

json_t *bk_ledger(struct bk_env *env, const char *target, const json_t *of)
{
    /* No id has an underscore, so no two apps get the same name. */
    mu_auto_free char *app = mu_xstrdup(bk_text(of, "app"));
    for (char *c = app; (c = strchr(c, '/')) != NULL;) {
        *c = '_';
    }
    mu_auto_free char *name = mu_xasprintf(
        "%s volumes/%s.%" PRId64, target, app + (app[0] == '_'), bk_number(of, "number"));
    if (json_object_get(env->leader->ledgers, name) == NULL) {
        bk_set(env->leader->ledgers, name,
               json_pack("{s:o,s:s,s:s}", "id", bk_new_id(env), "name", name,
                         "repository", name + strlen(target) + 1));
    }
    return json_object_get(env->leader->ledgers, name);
}

void bk_ledger_store(struct bk_env *env, json_t *ledger)
{
    (void)bk_record_store(env, BK_LEDGERS, ledger, NULL, NULL, NULL);
}
