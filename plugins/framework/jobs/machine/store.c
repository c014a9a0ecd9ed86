/* See store.h. */
#include "machine/store.h"

#include <errno.h>

#include <muster/buf.h>
#include <muster/log.h>

#include "machine/effects.h"

/* A batch is closed at the first cut behind this size. Small batches let the first of
 * many runs start while the others are still being stored. */
#define BATCH_BYTES ((size_t)1024 * 1024)
#define RECORD_BYTES 512u   /* a record without a definition and without attempts */
#define ATTEMPT_BYTES 1024u /* with a long message */
#define STORE_PATIENCE_MS 10000u
#define STORE_RETRY_MS 1000u

size_t jobs_store_job_size(const struct jobs_machine *m, const struct job *job)
{
    const struct jobs_lookups *l = &m->cfg.lookups;
    return l->stored_size != NULL ? l->stored_size(l->arg, job) : 0;
}

size_t jobs_store_app_size(const struct jobs_machine *m, const struct mu_app *app)
{
    const struct job holder = {.id = app->id, .task = app};
    return jobs_store_job_size(m, &holder);
}

static struct jobs_batch *first_batch(const struct jobs_machine *m)
{
    return mu_list_item(&m->batches, m->batches.next, offsetof(struct jobs_batch, link));
}

static struct jobs_batch *last_batch(const struct jobs_machine *m)
{
    return mu_list_empty(&m->batches)
               ? NULL
               : mu_list_entry(m->batches.prev, struct jobs_batch, link);
}

void jobs_store_cut(struct jobs_machine *m)
{
    struct jobs_batch *b = last_batch(m);
    if (b != NULL && b->size_bytes >= BATCH_BYTES) {
        b->is_closed = true;
    }
}

/* `rec` only borrows what it points to. A later record replaces one with the same key. */
static void
write_record(struct jobs_machine *m, const struct jobs_record *rec, size_t more_bytes)
{
    struct jobs_batch *b = last_batch(m);
    if (b == NULL || b->is_closed) {
        b = MU_NEW(struct jobs_batch);
        mu_map_init(&b->records, m->cfg.seed);
        mu_list_init(&b->accepts);
        mu_list_append(&m->batches, &b->link);
    }
    char key[JOBS_KEY_MAX];
    jobs_record_key(rec, key);
    struct jobs_record *own = mu_map_get(&b->records, key);
    if (own != NULL) {
        jobs_record_release(own);
    } else {
        own = MU_NEW(struct jobs_record);
        mu_map_put(&b->records, key, own);
    }
    jobs_record_copy(own, rec);
    b->size_bytes += RECORD_BYTES + more_bytes;
}

static struct jobs_record record_of(enum jobs_record_kind kind, const char *job_id)
{
    /* write_record() does not change the id. */
    return (struct jobs_record){.kind = kind, .job_id = (char *)(uintptr_t)job_id};
}

static struct jobs_record record_of_run(enum jobs_record_kind kind,
                                        const struct jobs_run *r)
{
    struct jobs_record rec = record_of(kind, r->entry->id);
    memcpy(rec.run_id, r->id, sizeof(rec.run_id));
    return rec;
}

void jobs_store_drop(struct jobs_machine *m, const struct jobs_record *rec)
{
    struct jobs_record key = record_of(rec->kind, rec->job_id);
    memcpy(key.run_id, rec->run_id, sizeof(key.run_id));
    key.version_ms = rec->version_ms;
    key.remove = true;
    write_record(m, &key, 0);
}

void jobs_store_framework(struct jobs_machine *m)
{
    const struct jobs_record rec = {.kind = JOBS_REC_FRAMEWORK,
                                    .remove = MU_ID_EMPTY(m->framework_id),
                                    .framework_id = m->framework_id,
                                    .restored_ms = m->restored_ms,
                                    .doubt = m->doubt};
    write_record(m, &rec, 0);
}

void jobs_store_job(struct jobs_machine *m, const struct job *job)
{
    struct jobs_record rec = record_of(JOBS_REC_JOB, job->id);
    rec.version_ms = job->version_ms;
    rec.job = job;
    write_record(m, &rec, jobs_store_job_size(m, job));
}

void jobs_store_drop_job(struct jobs_machine *m, const char *id, int64_t version_ms)
{
    struct jobs_record rec = record_of(JOBS_REC_JOB, id);
    rec.version_ms = version_ms;
    jobs_store_drop(m, &rec);
}

bool jobs_store_has_pending_job(const struct jobs_machine *m,
                                const char *id,
                                int64_t version_ms)
{
    struct jobs_record rec = record_of(JOBS_REC_JOB, id);
    char key[JOBS_KEY_MAX];
    rec.version_ms = version_ms;
    jobs_record_key(&rec, key);
    mu_list_each (struct jobs_batch, b, &m->batches, link) {
        if (mu_map_get(&b->records, key) != NULL) {
            return true;
        }
    }
    return false;
}

void jobs_store_state(struct jobs_machine *m, const struct jobs_entry *e)
{
    struct jobs_record rec = record_of(JOBS_REC_STATE, e->id);
    if (e->is_deleted) {
        jobs_store_drop(m, &rec);
        return;
    }
    rec.state = e->state;
    write_record(m, &rec, 0);
}

void jobs_store_run(struct jobs_machine *m, const struct jobs_run *r)
{
    struct jobs_record rec = record_of_run(JOBS_REC_RUN, r);
    rec.run = r->rec;
    write_record(m, &rec, r->rec.task_count * ATTEMPT_BYTES);
    jobs_store_hold(m, JOBS_FX_RUN)->result.run = jobs_row_create(m, r, NULL, NULL);
}

void jobs_store_app(struct jobs_machine *m,
                    const struct jobs_run *r,
                    enum jobs_record_kind kind,
                    const struct mu_app *app)
{
    struct jobs_record rec = record_of_run(kind, r);
    rec.app = app;
    write_record(m, &rec, jobs_store_app_size(m, app));
}

void jobs_store_drop_of_run(struct jobs_machine *m,
                            const struct jobs_run *r,
                            enum jobs_record_kind kind)
{
    const struct jobs_record rec = record_of_run(kind, r);
    jobs_store_drop(m, &rec);
}

struct jobs_effect *jobs_store_hold(struct jobs_machine *m, enum jobs_effect_type type)
{
    struct jobs_batch *b = last_batch(m);
    return jobs_effects_add(b != NULL ? &b->held : m->out, type);
}

void jobs_store_hold_accept(struct jobs_machine *m, struct jobs_accept *a)
{
    struct jobs_batch *b = last_batch(m);
    MU_PRE(b != NULL);
    mu_list_append(&b->accepts, &a->in_batch);
}

/* Answer the commands that wait for this batch, without waiting any longer. */
static void
fail_commands(struct jobs_machine *m, struct jobs_batch *b, int status, const char *text)
{
    for (size_t i = 0; i < b->held.count; i++) {
        if (b->held.v[i].type == JOBS_FX_REPLY) {
            struct jobs_effect *fx = jobs_effects_add(m->out, JOBS_FX_REPLY);
            fx->token = b->held.v[i].token;
            fx->result.status = status;
            fx->result.text = mu_xstrdup(text);
            jobs_effect_release(&b->held.v[i]);
        }
    }
}

/* The changes stay in their batches, so they may still be stored. */
static void note_fault(struct jobs_machine *m, const char *why)
{
    if (m->store_fault == NULL) {
        jobs_emit_log(m, MU_WARN, "the registry does not store jobs: reason=%s", why);
    }
    mu_text_set(&m->store_fault, why);
    mu_auto_free char *text =
        mu_xasprintf("The registry has not stored the change yet: %s. It may still take "
                     "effect, so look at the job before you repeat it.",
                     why);
    mu_list_each (struct jobs_batch, b, &m->batches, link) {
        fail_commands(m, b, MU_E_UNKNOWN_OUTCOME, text);
    }
}

static void note_silence(struct jobs_machine *m)
{
    MU_AUTO_BUF(why, 4096);
    if (m->cfg.lookups.explain_store != NULL) {
        m->cfg.lookups.explain_store(m->cfg.lookups.arg, &why);
    }
    note_fault(m, why.len > 0 ? mu_buf_str(&why) : "it does not respond");
    m->store_at_ms = MU_NEVER_MS;
}

void jobs_store_flush(struct jobs_machine *m)
{
    struct jobs_batch *b = first_batch(m);
    bool is_time = m->store_at_ms <= m->now.mono_ms;
    if (m->is_committing && is_time) {
        note_silence(m);
    }
    if (b == NULL || m->is_committing || (b->was_sent && !is_time)) {
        return;
    }
    struct jobs_effect *fx = jobs_effects_add(m->out, JOBS_FX_COMMIT);
    fx->token = ++m->token;
    fx->records = mu_xcalloc(b->records.count, sizeof(*fx->records));
    mu_map_foreach (e, &b->records) {
        jobs_record_copy(&fx->records[fx->record_count++], e->value);
    }
    b->is_closed = true;
    b->was_sent = true;
    m->is_committing = true;
    m->store_at_ms = jobs_later(m->now.mono_ms, STORE_PATIENCE_MS);
    m->stats.commits++;
}

static void destroy_batch(struct jobs_batch *b)
{
    mu_list_remove(&b->link);
    mu_map_foreach (e, &b->records) {
        jobs_record_release(e->value);
        free(e->value);
    }
    mu_map_release(&b->records);
    jobs_effects_release(&b->held);
    free(b);
}

static void release_held(struct jobs_machine *m, struct jobs_batch *b)
{
    for (size_t i = 0; i < b->held.count; i++) {
        struct jobs_effect *fx = &b->held.v[i];
        bool is_void =
            fx->type == 0 || (fx->type == JOBS_FX_SEND && m->link != JOBS_SUBSCRIBED);
        if (is_void) {
            jobs_effect_release(fx);
        } else {
            MU_VEC_PUSH(m->out, *fx);
        }
    }
    MU_VEC_RELEASE(&b->held);
}

/* After these errors the store may differ from memory in unknown ways, or it would refuse
 * the same commit for ever. */
static bool is_fatal(int status)
{
    return status == MU_E_FENCED || status == MU_E_UNKNOWN_OUTCOME ||
           status == MU_E_NOT_LEADER || status == -ECANCELED || status == -E2BIG;
}

bool jobs_store_answer(struct jobs_machine *m,
                       const struct jobs_event *ev,
                       struct mu_list *out_accepts)
{
    if (!m->is_committing || ev->token != m->token) {
        return true; /* of an earlier leadership */
    }
    const char *why = ev->text != NULL ? ev->text : "no reason is known";
    if (is_fatal(ev->status)) {
        jobs_emit_log(m, MU_ERROR, "a commit of jobs has failed: reason=%s", why);
        return false;
    }
    m->is_committing = false;
    if (ev->status < 0) {
        note_fault(m, why);
        m->store_at_ms = jobs_later(m->now.mono_ms, STORE_RETRY_MS);
        return true;
    }
    struct jobs_batch *b = first_batch(m);
    MU_ASSERT(b != NULL);
    if (m->store_fault != NULL) {
        m->store_back_wall_ms = m->now.wall_ms;
    }
    mu_text_set(&m->store_fault, NULL);
    m->store_at_ms = MU_NEVER_MS;
    release_held(m, b);
    mu_list_splice(out_accepts, &b->accepts);
    destroy_batch(b);
    return true;
}

void jobs_store_clear(struct jobs_machine *m)
{
    mu_list_each_safe (struct jobs_batch, b, &m->batches, link) {
        if (b->was_sent) {
            fail_commands(m, b, MU_E_UNKNOWN_OUTCOME,
                          "The leader has changed, and the change may or may not be "
                          "stored. Look at the job before you repeat it.");
        } else {
            fail_commands(m, b, MU_E_NOT_LEADER,
                          "The leader has changed before the change was stored. Try "
                          "again.");
        }
        destroy_batch(b);
    }
    mu_text_set(&m->store_fault, NULL);
    m->store_back_wall_ms = 0;
    m->is_committing = false;
    m->store_at_ms = MU_NEVER_MS;
}
