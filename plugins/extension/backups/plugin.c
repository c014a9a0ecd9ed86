/* The extension `backups`: backups, restores and moves of volumes. See README.md. */
#include <muster/kind/extension.h>
#include <muster/local_volumes.h>
#include <muster/store.h>

#include "agent/works.h"
#include "interfaces/last_backup.h"
#include "kit/alloc.h"
#include "kit/openapi.h"
#include "leader/advice.h"
#include "leader/leader.h"
#include "leader/schedule.h"
#include "targets/records.h"
#include "targets/targets.h"

#include "extension_backups_openapi.h" /* NOLINT(include): the build makes it */

enum { ANSWER_MS = 3600 * 1000 };

static const struct bk_part *const parts[] = {&bk_agent_part, &bk_targets_part,
                                              &bk_leader_part, NULL};

struct backups {
    struct bk_env env;
    const struct bk_part *started[MU_COUNT_OF(parts)];
    size_t count;
};

static const struct mu_flag backups_flags[] = {
    {"silence", MU_FLAG_DURATION, 0, "5mins", NULL,
     "A backup, a restore or a move of a volume fails if it makes no progress for this "
     "long."},
    {0},
};

static void on_lost(void *arg)
{
    struct backups *b = arg;
    for (size_t i = b->count; i-- > 0;) {
        if (b->started[i]->lost != NULL) {
            b->started[i]->lost(&b->env);
        }
    }
}

static void on_loaded(void *arg, bool is_restored)
{
    struct backups *b = arg;
    for (size_t i = 0; b->env.records.is_loaded && i < b->count; i++) {
        if (b->started[i]->loaded != NULL) {
            b->started[i]->loaded(&b->env, is_restored);
        }
    }
}

static int64_t newest_backup_ms(void *instance, const struct mu_app *app, uint32_t number)
{
    struct backups *b = instance;
    return b->env.records.is_loaded && b->env.leader != NULL
               ? bk_newest_backup_ms(&b->env, app, number)
               : PLUG_BACKUP_UNKNOWN;
}

static void each_problem(void *instance, const struct mu_problem_reader *reader)
{
    struct backups *b = instance;
    for (size_t i = 0; b->env.records.is_loaded && i < b->count; i++) {
        if (b->started[i]->problems != NULL) {
            b->started[i]->problems(&b->env, reader);
        }
    }
    if (b->env.records.is_loaded && b->env.leader != NULL) {
        bk_schedule_problems(&b->env, reader);
        bk_advice_tell(&b->env, reader);
    }
}

static int backups_create(const struct mu_host *host,
                          const struct mu_flags *values,
                          void **out_instance,
                          struct mu_error *err)
{
    uint64_t silence_ms = mu_flags_duration_ms(values, "silence");
    if (silence_ms < 1000 || silence_ms > UINT64_C(24) * 3600 * 1000) {
        return mu_fail(err, MU_E_INVALID,
                       "--backups_silence must be from 1secs to 1days");
    }
    struct backups *b = PLUG_NEW(struct backups);
    b->env = (struct bk_env){.host = host, .jobs.host = host, .silence_ms = silence_ms};
    *out_instance = b;
    return 0;
}

static void backups_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct bk_env *env = &((struct backups *)instance)->env;
    env->roles = roles;
    env->core = core;
    plug_routes_init(&env->routes, env->host, core, roles);
    plug_openapi_add(env->host, "backups", openapi_part);
    env->routes.to_leader.relays.answer_ms = ANSWER_MS;
}

static int backups_start(void *instance, struct mu_error *err)
{
    struct backups *b = instance;
    struct bk_env *env = &b->env;
    int rc = 0;
    for (size_t i = 0; rc == 0 && parts[i] != NULL; i++) {
        if ((env->roles & parts[i]->roles) == parts[i]->roles) {
            b->started[b->count++] = parts[i];
            rc = parts[i]->start(env, err);
        }
    }
    if (rc < 0 || (env->roles & MU_ROLE_SCHEDULER) == 0) {
        return rc;
    }
    static const struct plug_record_kind kinds[] = {
        {BK_LEDGERS, PLUG_FIELDS(LEDGER)},
        {BK_OPERATIONS, PLUG_FIELDS(OPERATION)},
        {BK_TARGET_KEY, PLUG_FIELDS(TARGET)},
        {BK_SAVED_KEY, PLUG_FIELDS(SAVED)},
        {0}};
    const struct plug_records_user user = {kinds, .loaded = on_loaded, .lost = on_lost};
    return plug_records_open(&env->records, env->host, &user, b, err);
}

static void backups_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct backups *b = instance;
    plug_routes_stop(&b->env.routes);
    plug_records_close(&b->env.records);
    for (size_t i = b->count; i-- > 0;) {
        if (b->started[i]->stop != NULL) {
            b->started[i]->stop(&b->env);
        }
    }
    plug_jobs_wait(&b->env.jobs, stopped_cb, arg);
}

static void backups_destroy(void *instance)
{
    struct backups *b = instance;
    for (size_t i = b->count; i-- > 0;) {
        if (b->started[i]->destroy != NULL) {
            b->started[i]->destroy(&b->env);
        }
    }
    plug_routes_release(&b->env.routes);
    free(b);
}

static const struct mu_api_ops backups_ops = {sizeof(backups_ops), backups_attach};
static const struct mu_problem_calls problem_calls = {sizeof(problem_calls), NULL,
                                                      each_problem};
static const struct plug_backups_calls status_calls = {sizeof(status_calls),
                                                       newest_backup_ms};
static const struct mu_interface backups_offers[] = {
    {MU_PROBLEMS_INTERFACE, &problem_calls},
    {PLUG_BACKUPS_INTERFACE, &status_calls},
    {0}};
static const struct mu_need backups_needs[] = {
    {MU_STORE_INTERFACE, MU_ROLE_MASTER},
    {MU_APP_SCHEDULER_INTERFACE, MU_ROLE_MASTER},
    {MU_LOCAL_VOLUMES_INTERFACE, MU_ROLE_AGENT},
    {0}};

MU_PLUGIN_DEFINE(extension_backups) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "backups",
    .version = MU_PLUGIN_VERSION,
    .summary = "backs up, restores and moves persistent volumes, with restic and rsync",
    .flags = backups_flags,
    .ops = &backups_ops,
    .create = backups_create,
    .start = backups_start,
    .stop = backups_stop,
    .destroy = backups_destroy,
    .interfaces = backups_offers,
    .roles = MU_ROLE_MASTER | MU_ROLE_AGENT,
    .needs = backups_needs,
};
