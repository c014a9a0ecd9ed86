/* See leader.h. */
#include "leader/leader.h"

#include "cron/cron.h"
#include "kit/alloc.h"
#include "leader/downloads.h"
#include "leader/operations.h"
#include "leader/routes.h"
#include "leader/schedule.h"

enum { RESTED_MAX_MS = 3600 * 1000 };

static int start_leader(struct bk_env *env, struct mu_error *err)
{
    struct bk_leader *l = env->leader = MU_NEW(struct bk_leader);
    l->ledgers = json_object();
    l->ended = json_array();
    l->zones = cron_zones_create(NULL);
    mu_list_init(&l->operations);
    int rc = bk_operation_routes_add(env, err);
    return rc < 0 ? rc : bk_download_routes_add(env, err);
}

static void load_leader(struct bk_env *env, bool is_restored)
{
    const struct mu_host *host = env->host;
    json_auto_t *ledgers = bk_records_load(env, BK_LEDGERS);
    json_auto_t *records = ledgers != NULL ? bk_records_load(env, BK_OPERATIONS) : NULL;
    size_t i;
    json_t *ledger, *r;
    if (records == NULL) {
        return;
    }
    json_array_foreach (ledgers, i, ledger) {
        json_object_set(env->leader->ledgers, plug_get_text(ledger, LEDGER.name), ledger);
        /* A later trial may have failed. Without its home, a ledger forgets its proof. */
        if (is_restored) {
            plug_set(ledger, LEDGER.instance, NULL);
            bk_ledger_store(env, ledger);
        }
    }
    json_array_foreach (records, i, r) {
        /* Nobody expects a restore of last week to replace today's data. */
        if (is_restored ||
            host->wall_ms(host) - plug_get_number(r, OPERATION.stored) > RESTED_MAX_MS) {
            plug_set(r, OPERATION.cancelled,
                     json_string(is_restored
                                     ? "the cluster's state was restored meanwhile"
                                     : "no leader worked on it for an hour"));
        }
        bk_operations_add(env, r, false);
    }
    env->leader->schedule_timer = host->timer_start(host, 1000, bk_schedule_run, env);
}

static void lose_leader(struct bk_env *env)
{
    static const char *const gauges[] = {"backups/operations", "backups/overdue",
                                         "backups/failed", "backups/failed_trials"};
    for (size_t i = 0; i < MU_COUNT_OF(gauges); i++) {
        env->host->gauge_set(env->host, gauges[i], 0);
    }
    bk_operations_drop(env);
    bk_downloads_drop(env);
    json_object_clear(env->leader->ledgers);
    env->host->timer_cancel(env->host, mu_steal(&env->leader->schedule_timer));
}

static void destroy_leader(struct bk_env *env)
{
    json_decref(env->leader->ledgers);
    json_decref(env->leader->ended);
    cron_zones_destroy(env->leader->zones);
    free(env->leader);
}

const struct bk_part bk_leader_part = {.roles = MU_ROLE_MASTER | MU_ROLE_SCHEDULER,
                                       .start = start_leader,
                                       .loaded = load_leader,
                                       .lost = lose_leader,
                                       .destroy = destroy_leader};
