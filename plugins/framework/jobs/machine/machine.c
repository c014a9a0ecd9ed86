/* The order of a step: which file handles an event, and which consequences follow. */
#include "machine/machine.h"

#include "launch/drained.h"
#include "launch/quota.h"
#include "machine/attempts.h"
#include "machine/commands.h"
#include "machine/dependencies.h"
#include "machine/effects.h"
#include "machine/entries.h"
#include "machine/link.h"
#include "machine/load.h"
#include "machine/offers.h"
#include "machine/queue.h"
#include "machine/runs.h"
#include "machine/schedules.h"
#include "machine/store.h"
#include "machine/strays.h"

#define WEEK_MS ((uint64_t)7 * 24 * 3600 * 1000)
#define QUOTA_AGE_MS 1000u

struct jobs_config jobs_config_defaults(void)
{
    return (struct jobs_config){
        .name = "jobs",
        .role = "*",
        .failover_timeout_ms = WEEK_MS,
        .decline_ms = 120000,
        .repeat_ms = 10000,
        .history_max = 100,
        .active_max = 100,
        .once_max = 1000,
        .once_keep_ms = WEEK_MS,
        .load_at_once = 1000,
    };
}

static void own_setting(struct jobs_machine *m, const char **text)
{
    if (*text != NULL) {
        mu_strings_add(&m->cfg_texts, *text);
        *text = m->cfg_texts.v[m->cfg_texts.count - 1];
    }
}

struct jobs_machine *jobs_machine_create(const struct jobs_config *cfg)
{
    MU_PRE(cfg->history_max > 0 && cfg->repeat_ms > 0 && cfg->load_at_once > 0);
    struct jobs_machine *m = MU_NEW(struct jobs_machine);
    m->cfg = *cfg;
    own_setting(m, &m->cfg.name);
    own_setting(m, &m->cfg.user);
    own_setting(m, &m->cfg.role);
    own_setting(m, &m->cfg.hostname);
    own_setting(m, &m->cfg.webui_url);
    own_setting(m, &m->cfg.bridge_name);
    mu_prng_seed(&m->prng, cfg->seed);
    mu_list_init(&m->triggers);
    mu_list_init(&m->emptied);
    mu_list_init(&m->batches);
    m->store_at_ms = MU_NEVER_MS;
    m->quotas = quota_cache_create();
    m->drained = drained_cache_create();
    return m;
}

static void forget_leadership(struct jobs_machine *m)
{
    jobs_link_set(m, false);
    jobs_store_clear(m);
    jobs_offers_clear(m);
    jobs_entries_clear(m);
    jobs_queue_clear(m);
    jobs_load_clear(m);
    jobs_strays_clear(m);
    m->restored_ms = 0;
    mu_text_set(&m->link_error, NULL);
    m->framework_id = (struct mu_framework_id){0};
    m->status = JOBS_STOPPED;
}

void jobs_machine_destroy(struct jobs_machine *m)
{
    if (m == NULL) {
        return;
    }
    struct jobs_effects unheard = {0};
    m->out = &unheard;
    forget_leadership(m);
    jobs_effects_release(&unheard);
    quota_cache_destroy(m->quotas);
    drained_cache_destroy(m->drained);
    mu_strings_release(&m->cfg_texts);
    free(m);
}

static void on_start(struct jobs_machine *m, uint64_t epoch)
{
    bool is_connected = m->status == JOBS_STOPPED && m->link != JOBS_LINK_DOWN;
    forget_leadership(m);
    jobs_link_set(m, is_connected);
    mu_map_init(&m->needs, m->cfg.seed);
    m->status = JOBS_LOADING;
    jobs_effects_add(m->out, JOBS_FX_LOAD)->epoch = epoch;
}

static void give_up_leadership(struct jobs_machine *m)
{
    forget_leadership(m);
    (void)jobs_effects_add(m->out, JOBS_FX_ABDICATE);
}

static void on_loaded(struct jobs_machine *m, const struct jobs_event *ev)
{
    if (ev->status < 0) {
        forget_leadership(m); /* the core logs the error and ends the leadership */
        return;
    }
    m->loaded_at = m->now;
    m->is_restored = ev->is_restored;
    jobs_load_begin(m, ev->is_damaged);
}

static void on_committed(struct jobs_machine *m, const struct jobs_event *ev)
{
    struct mu_list accepts;
    mu_list_init(&accepts);
    if (jobs_store_answer(m, ev, &accepts)) {
        jobs_offers_accept(m, &accepts);
    } else {
        give_up_leadership(m);
    }
}

static void handle_event(struct jobs_machine *m, const struct jobs_event *ev)
{
    switch ((enum jobs_event_type)ev->type) {
    case JOBS_EV_TICK:
        break;
    case JOBS_EV_START:
        on_start(m, ev->epoch);
        break;
    case JOBS_EV_STOP:
        forget_leadership(m);
        break;
    case JOBS_EV_ENTRY:
        if (m->status == JOBS_LOADING) {
            jobs_load_record(m, ev->record);
        }
        break;
    case JOBS_EV_LOADED:
        if (m->status == JOBS_LOADING) {
            on_loaded(m, ev);
        }
        break;
    case JOBS_EV_COMMITTED:
        on_committed(m, ev);
        break;
    case JOBS_EV_CONNECTED:
    case JOBS_EV_DISCONNECTED:
        jobs_link_set(m, ev->type == JOBS_EV_CONNECTED);
        break;
    case JOBS_EV_MESSAGE:
        jobs_link_receive(m, ev->msg);
        break;
    case JOBS_EV_NETWORK_CHANGED:
        mu_omap_foreach (e, &m->roles) {
            struct jobs_role *role = e->value;
            role->has_news = role->has_news || role->awaits_network;
            role->awaits_network = false;
        }
        break;
    case JOBS_EV_COMMAND:
        jobs_command_take(m, ev->command, ev->token);
        break;
    }
}

static void run_timers(struct jobs_machine *m)
{
    while (jobs_heap_first(&m->timers) <= m->now.mono_ms) {
        struct jobs_live *l =
            mu_container_of(mu_heap_pop(&m->timers), struct jobs_live, timer);
        jobs_store_cut(m);
        if (l->phase == JOBS_LAUNCHED) {
            jobs_attempt_on_timer(m, l->run);
        } else {
            jobs_run_wait(m, l->run);
        }
    }
    while (jobs_heap_first(&m->expiries) <= m->now.mono_ms) {
        jobs_store_cut(m);
        jobs_entries_expire_one(m);
    }
}

void jobs_machine_step(struct jobs_machine *m,
                       const struct jobs_event *ev,
                       struct jobs_effects *out)
{
    m->now = ev->now;
    m->out = out;
    jobs_store_cut(m);
    handle_event(m, ev);
    if (jobs_load_has_begun(m) && jobs_load_continue(m)) {
        m->status = JOBS_READY;
    }
    /* The consequences follow, always in this order. */
    if (m->status == JOBS_READY) {
        jobs_strays_settle(m);
        run_timers(m);
        jobs_schedules_settle(m);
        jobs_dependencies_settle(m, false);
        jobs_queue_sweep(m);
        jobs_store_flush(m);
        jobs_offers_settle(m);
        jobs_link_settle(m);
    }
    m->out = NULL;
}

uint64_t jobs_machine_deadline_ms(const struct jobs_machine *m)
{
    if (jobs_load_has_begun(m)) {
        return m->now.mono_ms;
    }
    const uint64_t times[] = {
        jobs_heap_first(&m->timers),
        jobs_heap_first(&m->expiries),
        m->store_at_ms,
        jobs_schedules_deadline_ms(m),
        jobs_link_deadline_ms(m),
        jobs_strays_deadline_ms(m),
        mu_list_empty(&m->triggers) ? MU_NEVER_MS : m->now.mono_ms,
        /* Views keep what they know about quotas until the next step. */
        m->needs.count > 0 ? jobs_later(m->now.mono_ms, QUOTA_AGE_MS) : MU_NEVER_MS,
    };
    uint64_t first_ms = MU_NEVER_MS;
    for (size_t i = 0; i < MU_COUNT_OF(times); i++) {
        first_ms = jobs_earlier_of(first_ms, times[i]);
    }
    return first_ms;
}
