/* See store.h. */
#include "store.h"

#include <stdio.h>

#include "kit/alloc.h"

#define TO(phase) (1u << ZKR_##phase)

/* The core may recover or close a store in every phase, so RECOVERING and IDLE may follow
 * every phase. */
#define ALWAYS (TO(RECOVERING) | TO(IDLE))

static const struct {
    const char *name;
    unsigned next; /* the phases that may follow */
} phases[ZKR_PHASE_COUNT] = {
    [ZKR_IDLE] = {"idle", ALWAYS},
    [ZKR_RECOVERING] = {"recovering", ALWAYS | TO(OPEN) | TO(FENCED)},
    [ZKR_OPEN] = {"open", ALWAYS | TO(UNSURE)},
    /* Another answer may be lost while the store finds out what was applied. */
    [ZKR_UNSURE] = {"unsure", ALWAYS | TO(UNSURE) | TO(OPEN) | TO(FENCED) | TO(BROKEN)},
    [ZKR_FENCED] = {"fenced", ALWAYS},
    [ZKR_BROKEN] = {"broken", ALWAYS},
};

void zkr_store_enter(struct mu_registry_store *s, enum zkr_phase next)
{
    if ((phases[s->phase].next & 1u << next) == 0) {
        s->host->log(s->host, MU_ERROR, "invalid phase transition of a store",
                     "store=%s from=%s to=%s", s->name, phases[s->phase].name,
                     phases[next].name);
        abort(); /* a bug in this plugin */
    }
    s->phase = next;
}

/* ---- life ---- */

struct mu_registry_store *zkr_store_create(struct zkr *instance,
                                           const struct mu_host *host,
                                           struct zks *session,
                                           const char *root,
                                           const char *name)
{
    struct mu_registry_store *s = plug_alloc(sizeof(*s));
    s->instance = instance;
    s->host = host;
    s->session = session;
    s->name = plug_strdup(name);
    s->root = plug_format("%s/%s", root, name);
    s->batches_end = &s->batches;
    return s;
}

void zkr_store_destroy(struct mu_registry_store *s)
{
    s->host->timer_cancel(s->host, s->retry);
    s->host->timer_cancel(s->host, s->turn);
    s->host->timer_cancel(s->host, s->refusal);
    /* zkr_on_answer() frees the open requests when the answers arrive. */
    while (s->questions != NULL) {
        struct zkr_question *q = s->questions;
        s->questions = q->next;
        q->store = NULL;
    }
    zkr_entries_release(&s->entries);
    free(s->broken);
    free(s->name);
    free(s->root);
    free(s);
}

bool zkr_store_forget(struct mu_registry_store *s)
{
    for (size_t count = 1; zkr_entries_remove_any(&s->entries); count++) {
        if (count % 16 == 0 && !s->host->has_time(s->host)) {
            return false;
        }
    }
    return true;
}

void zkr_store_path(const struct mu_registry_store *s,
                    const char *below,
                    char out[ZKR_PATH_MAX])
{
    (void)snprintf(out, ZKR_PATH_MAX, "%s%s", s->root, below);
}

/* ---- requests ---- */

void zkr_store_new_round(struct mu_registry_store *s)
{
    s->round++;
    /* The answers to the open requests will be ignored, so their callbacks will not reset
     * this state. */
    s->sent = 0;
    s->is_fence_moving = false;
    s->resolving = false;
}

struct zkr_question *zkr_ask(struct mu_registry_store *s,
                             void (*answered)(struct mu_registry_store *s,
                                              void *subject,
                                              const struct zks_answer *a),
                             void *subject)
{
    struct zkr_question *q = plug_alloc(sizeof(*q));
    *q = (struct zkr_question){.store = s,
                               .round = s->round,
                               .subject = subject,
                               .answered = answered,
                               .next = s->questions,
                               .at = &s->questions};
    if (q->next != NULL) {
        q->next->at = &q->next;
    }
    s->questions = q;
    return q;
}

void zkr_on_answer(void *question, const struct zks_answer *a)
{
    struct zkr_question *q = question;
    struct mu_registry_store *s = q->store;
    if (s != NULL) {
        *q->at = q->next;
        if (q->next != NULL) {
            q->next->at = q->at;
        }
        if (q->round == s->round && q->answered != NULL) {
            q->answered(s, q->subject, a);
        }
    }
    free(q);
}

bool zkr_is_lost(int rc)
{
    /* After ZAUTHFAILED the client opens another session, so the request can be sent
     * again. */
    return zks_is_unknown(rc) || rc == ZAUTHFAILED;
}

void zkr_get(struct mu_registry_store *s,
             const char *below,
             void (*answered)(struct mu_registry_store *s,
                              void *subject,
                              const struct zks_answer *a))
{
    char path[ZKR_PATH_MAX];
    zkr_store_path(s, below, path);
    zks_get(s->session, path, false, zkr_on_answer, zkr_ask(s, answered, NULL));
}

static void on_retry(void *arg)
{
    struct mu_registry_store *s = arg;
    s->retry = NULL;
    s->resume(s);
}

void zkr_retry_later(struct mu_registry_store *s,
                     uint64_t delay_ms,
                     void (*resume)(struct mu_registry_store *s))
{
    s->host->timer_cancel(s->host, s->retry);
    s->resume = resume;
    s->retry = s->host->timer_start(s->host, delay_ms, on_retry, s);
}
