/* See load.h. */
#include "machine/load.h"

#include <muster/log.h>

#include "machine/attempts.h"
#include "machine/dependencies.h"
#include "machine/effects.h"
#include "machine/entries.h"
#include "machine/runs.h"
#include "machine/schedules.h"
#include "machine/store.h"

#define SPARE_STRAYS_MS (INT64_C(7) * 24 * 3600 * 1000)
#define ORDER_BITS 56
/* To resume a job takes about as long as to connect this many records. */
#define RECORDS_PER_JOB 4u

struct loaded {
    struct mu_heap_node node;
    struct jobs_record rec;
};

struct jobs_loading {
    struct jobs_machine *m;
    bool has_begun, is_damaged;
    struct mu_heap records;           /* struct loaded: not connected yet */
    struct mu_map versions;           /* key -> struct loaded */
    const struct mu_omap_entry *last; /* the last job that was resumed */
};

static struct jobs_loading *make_loading(struct jobs_machine *m)
{
    if (m->loading == NULL) {
        m->loading = MU_NEW(struct jobs_loading);
        m->loading->m = m;
        mu_map_init(&m->loading->versions, m->cfg.seed);
    }
    return m->loading;
}

void jobs_load_record(struct jobs_machine *m, const struct jobs_record *rec)
{
    struct loaded *copy = MU_NEW(struct loaded);
    jobs_record_copy(&copy->rec, rec);
    /* The kinds are numbered so that each record comes behind those that it needs. Ties
     * keep the order of the registry's keys. */
    uint64_t order = rec->run.order & ((UINT64_C(1) << ORDER_BITS) - 1);
    mu_heap_push(&make_loading(m)->records, &copy->node,
                 (uint64_t)rec->kind << ORDER_BITS | order);
}

static void loaded_destroy(struct loaded *x)
{
    if (x != NULL) {
        jobs_record_release(&x->rec);
        free(x);
    }
}

static struct loaded *take_record(struct jobs_loading *l)
{
    return mu_container_of(mu_heap_pop(&l->records), struct loaded, node);
}

void jobs_load_clear(struct jobs_machine *m)
{
    struct jobs_loading *l = mu_steal(&m->loading);
    if (l == NULL) {
        return;
    }
    while (l->records.count > 0) {
        loaded_destroy(take_record(l));
    }
    mu_heap_release(&l->records);
    mu_map_foreach (v, &l->versions) {
        loaded_destroy(v->value);
    }
    mu_map_release(&l->versions);
    free(l);
}

static const struct job *find_version(const struct jobs_loading *l,
                                      const struct jobs_record *of,
                                      int64_t version_ms)
{
    const struct jobs_record wanted = {
        .kind = JOBS_REC_JOB, .job_id = of->job_id, .version_ms = version_ms};
    char key[JOBS_KEY_MAX];
    jobs_record_key(&wanted, key);
    const struct loaded *found = mu_map_get(&l->versions, key);
    return found != NULL ? found->rec.job : NULL;
}

static void note_order(struct jobs_machine *m, uint64_t order)
{
    m->order = order > m->order ? order : m->order;
}

static bool load_state(struct jobs_loading *l, const struct jobs_record *rec)
{
    const struct job *def = find_version(l, rec, rec->state.version_ms);
    if (def == NULL) {
        jobs_emit_log(l->m, MU_ERROR, "a stored job has no definition: job=%s",
                      rec->job_id);
        return false;
    }
    jobs_entry_add(l->m, def)->state = rec->state;
    note_order(l->m, rec->state.created_order);
    note_order(l->m, rec->state.success_order);
    note_order(l->m, rec->state.trigger_order);
    return true;
}

static bool is_usable(const struct jobs_record *rec)
{
    const struct jobs_run_record *run = &rec->run;
    return strlen(rec->run_id) == JOB_RUN_ID_LEN &&
           run->task_count <= JOBS_ATTEMPTS_KEPT && run->task_count <= run->attempts &&
           (run->task_count > 0 || (run->attempts == 0 && run->state != JOB_RUN_ACTIVE));
}

static bool
load_run(struct jobs_loading *l, struct jobs_entry *e, struct jobs_record *rec)
{
    bool is_active =
        rec->run.state == JOB_RUN_STARTING || rec->run.state == JOB_RUN_ACTIVE;
    const struct job *def = is_active ? find_version(l, rec, rec->run.version_ms) : NULL;
    if (!is_usable(rec) || (is_active && def == NULL)) {
        jobs_emit_log(l->m, MU_ERROR, "a stored run is incomplete: job=%s run=%s", e->id,
                      rec->run_id);
        return false;
    }
    note_order(l->m, rec->run.order);
    (void)jobs_run_add(l->m, e, rec->run_id, &rec->run, def);
    return true;
}

static bool load_app(struct jobs_entry *e, const struct jobs_record *rec)
{
    struct jobs_run *r = jobs_run_find(e, rec->run_id);
    if (r == NULL || r->live == NULL) {
        return false;
    }
    if (rec->kind == JOBS_REC_RELEASE) {
        r->live->release = mu_app_ref(rec->app);
    } else if (r->rec.state == JOB_RUN_ACTIVE) {
        r->live->launch.app = mu_app_ref(rec->app);
        r->live->has_launch_record = true;
    }
    return rec->kind == JOBS_REC_RELEASE || r->live->has_launch_record;
}

/* Returns false if nothing needs the record. */
static bool load_one(struct jobs_loading *l, struct jobs_record *rec)
{
    struct jobs_machine *m = l->m;
    struct jobs_entry *e =
        rec->job_id != NULL ? mu_omap_get(&m->entries, rec->job_id) : NULL;
    switch ((enum jobs_record_kind)rec->kind) {
    case JOBS_REC_FRAMEWORK:
        m->framework_id = rec->framework_id;
        m->restored_ms = rec->restored_ms;
        m->doubt = rec->doubt;
        break;
    case JOBS_REC_JOB:
        m->version_ms = rec->version_ms > m->version_ms ? rec->version_ms : m->version_ms;
        break;
    case JOBS_REC_STATE:
        return load_state(l, rec);
    case JOBS_REC_RUN:
        return e != NULL && load_run(l, e, rec);
    case JOBS_REC_RELEASE:
    case JOBS_REC_LAUNCH:
        return e != NULL && load_app(e, rec);
    }
    return true;
}

static void connect_record(struct jobs_loading *l, struct loaded *x)
{
    /* Beside a damaged record, the rest of its job only looks like the remains of a
     * deletion. */
    if (!load_one(l, &x->rec) && !l->is_damaged) {
        jobs_store_cut(l->m);
        jobs_store_drop(l->m, &x->rec);
    }
    if (x->rec.kind == JOBS_REC_JOB) {
        char key[JOBS_KEY_MAX];
        jobs_record_key(&x->rec, key);
        x = mu_map_put(&l->versions, key, x);
    }
    loaded_destroy(x);
}

static void drop_version_if_unused(struct jobs_loading *l, const char *key)
{
    struct loaded *x = mu_map_remove(&l->versions, key);
    const struct jobs_entry *e = mu_omap_get(&l->m->entries, x->rec.job_id);
    jobs_store_cut(l->m);
    if (!l->is_damaged && e != NULL) {
        jobs_run_forget_version(l->m, e, x->rec.version_ms);
    } else if (!l->is_damaged) {
        jobs_store_drop(l->m, &x->rec);
    }
    loaded_destroy(x);
}

/* After the backup was made, a run may have gone on in ways that no record shows. So
 * nothing is launched for it again. */
static void resume_restored(struct jobs_machine *m, struct jobs_run *r)
{
    if (r->rec.state == JOB_RUN_STARTING) {
        jobs_run_end(
            m, r, JOB_RUN_FAILED,
            "A backup was restored. It is not known whether the run has started.");
        return;
    }
    r->live->is_from_backup = true;
    jobs_last_attempt(r)->has_arrived = true;
    jobs_store_run(m, r);
    jobs_attempt_launched(m, r);
}

static void resume_run(struct jobs_machine *m, struct jobs_run *r)
{
    if (m->is_restored) {
        resume_restored(m, r);
    } else if (r->rec.state == JOB_RUN_ACTIVE) {
        r->live->is_from_backup =
            r->rec.is_adopted || jobs_last_attempt(r)->launched_ms < m->restored_ms;
        jobs_attempt_launched(m, r);
    } else {
        if (r->rec.task_count > 0) {
            r->live->ready_ms = jobs_after_wall(m, jobs_last_attempt(r)->finished_ms,
                                                jobs_run_retry_delay_ms(r));
        }
        jobs_run_wait(m, r);
    }
}

/* Runs that began after the backup may outlast the leader that has restored it. */
static void note_restore(struct jobs_machine *m)
{
    if (m->is_restored) {
        m->doubt = JOBS_STORE_WAS_RESTORED;
    } else if (MU_ID_EMPTY(m->framework_id)) {
        m->doubt = JOBS_STORE_WAS_EMPTY;
    }
    if (m->cfg.lookups.query_master == NULL) {
        m->doubt = JOBS_SURE; /* nothing could end it */
    }
    if (m->is_restored && !MU_ID_EMPTY(m->framework_id)) {
        m->restored_ms = m->now.wall_ms;
        jobs_store_framework(m);
    }
    m->spares_strays =
        m->doubt == JOBS_STORE_WAS_RESTORED ||
        (m->restored_ms != 0 && m->now.wall_ms - m->restored_ms < SPARE_STRAYS_MS);
}

static void resume_entry(struct jobs_machine *m, struct jobs_entry *e)
{
    jobs_dependencies_link(m, e);
    jobs_run_mark_trigger(m, e);
    jobs_store_cut(m);
    jobs_run_trim_history(m, e);
    mu_list_each_safe (struct jobs_run, r, &e->active, link) {
        jobs_store_cut(m);
        resume_run(m, r);
    }
    jobs_schedule_open(m, e);
    if (m->is_restored) {
        jobs_schedule_catch_up(m, e);
    }
    jobs_run_set_expiry(m, e);
}

void jobs_load_begin(struct jobs_machine *m, bool is_damaged)
{
    make_loading(m)->has_begun = true;
    m->loading->is_damaged = is_damaged;
}

bool jobs_load_has_begun(const struct jobs_machine *m)
{
    return m->loading != NULL && m->loading->has_begun;
}

bool jobs_load_continue(struct jobs_machine *m)
{
    struct jobs_loading *l = m->loading;
    for (uint32_t work = 0; work < m->cfg.load_at_once; work++) {
        if (l->records.count > 0) {
            connect_record(l, take_record(l));
            continue;
        }
        if (l->versions.count > 0) {
            drop_version_if_unused(l, l->versions.first->key);
            continue;
        }
        if (l->last == NULL) {
            note_restore(m);
        }
        /* No job is added or deleted while the machine loads. */
        l->last = l->last != NULL ? l->last->next : m->entries.first;
        if (l->last == NULL) {
            jobs_load_clear(m);
            jobs_dependencies_settle(m, m->is_restored);
            return true;
        }
        resume_entry(m, l->last->value);
        work += RECORDS_PER_JOB - 1;
    }
    return false;
}
