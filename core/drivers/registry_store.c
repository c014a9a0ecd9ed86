/* See registry_store.h.
 *
 * After a failed write, a registry accepts changes only after its store was closed and
 * opened again. If the only problem was a lack of space, on the disk or in memory,
 * nothing of the failed batch was stored. In that case this module reopens the store by
 * itself, under the same epoch, and tries again until there is space (HEAL_*). Meanwhile
 * it refuses all batches with the error of the failed write. After any other failure, the
 * next recovery reopens the store.
 *
 * When a leadership ends, this module closes the store even if no write has failed. The
 * reason is that the registry may still fail later, and it cannot repair itself while a
 * store is open.
 *
 * A registry delivers all entries in one loop iteration. With 400,000 tasks, the owner
 * would need seconds for them, and the standbys depose a leader that is silent for 3 s.
 * So this module copies the entries of a large store, and passes them to the owner over
 * many loop iterations. */
#include "drivers/registry_store.h"

#include <errno.h>
#include <string.h>

#include <muster/buf.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/list.h"
#include "drivers/epoch_repair.h"

#define HEAL_MIN_MS 1000u
#define HEAL_MAX_MS 10000u

struct registry_store {
    const struct mu_host *host;
    const struct mu_registry_ops *ops;
    void *instance;
    char *name;
    const struct registry_store_events *events;
    void *arg;
    struct mu_registry_store *open; /* NULL: not yet */
    uint64_t generation;            /* incremented by recover and drop */
    uint64_t writing;               /* the generation that was recovered successfully */
    /* broken: the store must be closed and opened again */
    bool broken, closing;
    bool healing;             /* it is being closed to repair it */
    struct question *waiting; /* a recovery that waits until the store is closed */
    uint64_t waiting_epoch;
    struct epoch_repair repair;
    uint64_t refused_ms; /* when the registry last refused a recovery */
    /* A recovery whose entries are being passed to the owner in parts, or whose refusal
     * is held back for `repair`. The timer begins the next step. */
    struct question *handing;
    struct mu_timer *handing_timer;
    struct mu_timer *heal;
    uint64_t heal_ms;
    int broken_status; /* the reason with which batches are refused */
    char *broken_text;
    uint64_t epoch;   /* of the last successful recovery */
    mu_cb stopped_cb; /* set if a stop began while the store was closing */
    void *stopped_arg;
};

/* A request to the registry, or an answer that this module gives itself. */
struct question {
    struct registry_store *store;
    uint64_t generation, token, epoch;
    bool is_recover;
    int status;
    char *text;
    size_t entries;         /* how many the registry has delivered */
    struct mu_list backlog; /* struct entry: not yet passed to the owner */
};

struct entry {
    struct mu_list link;
    size_t len;
    char bytes[]; /* the value, and then the key */
};

bool registry_store_is_away(int status)
{
    /* A full disk (ENOSPC, EDQUOT) is among these errors, because another master may have
     * free space. */
    static const int codes[] = {
        MU_E_UNAVAILABLE, MU_E_NOT_LEADER, MU_E_UNKNOWN_OUTCOME,
        -ECANCELED,       -ETIMEDOUT,      -ECONNREFUSED,
        -ECONNRESET,      -ECONNABORTED,   -ENOTCONN,
        -EPIPE,           -EHOSTUNREACH,   -ENETUNREACH,
        -EAGAIN,          -EBUSY,          -ENOSPC,
        -EDQUOT,
    };
    for (size_t i = 0; i < MU_COUNT_OF(codes); i++) {
        if (codes[i] == status) {
            return true;
        }
    }
    return false;
}

static struct question *
question_create(struct registry_store *s, bool is_recover, uint64_t token)
{
    struct question *q = MU_NEW(struct question);
    *q = (struct question){.store = s,
                           .generation = s->generation,
                           .token = token,
                           .is_recover = is_recover};
    mu_list_init(&q->backlog);
    return q;
}

static void question_destroy(struct question *q)
{
    mu_list_foreach_safe (node, &q->backlog) {
        free(mu_list_entry(node, struct entry, link));
    }
    free(q->text);
    free(q);
}

static void answer(struct question *q, int status, const char *text)
{
    struct registry_store *s = q->store;
    /* Drop an answer that belongs to an earlier leadership. */
    if (q->generation == s->generation) {
        if (q->is_recover) {
            s->writing = status == 0 ? s->generation : 0;
            s->epoch = q->epoch;
            s->events->recovered(s->arg, status, text);
        } else {
            s->events->committed(s->arg, q->token, status, text);
        }
    }
    question_destroy(q);
}

/* ---- the entries of a large store ---- */

static void keep_entry(struct question *q, const char *key, const void *value, size_t len)
{
    size_t key_size = strlen(key) + 1;
    struct entry *e = mu_xalloc(sizeof(*e) + len + key_size);
    e->len = len;
    if (len > 0) {
        memcpy(e->bytes, value, len);
    }
    memcpy(e->bytes + len, key, key_size);
    mu_list_init(&e->link);
    mu_list_append(&q->backlog, &e->link);
}

static void hand_over_later(struct question *q);

static void on_hand_over(void *arg)
{
    struct registry_store *s = arg;
    struct question *q = s->handing;
    s->handing = NULL;
    s->handing_timer = NULL;
    struct mu_list *node;
    /* The owner may end its leadership at any entry. */
    for (size_t i = 0;
         i < REGISTRY_STORE_ENTRIES_AT_ONCE && q->generation == s->generation &&
         (node = mu_list_pop(&q->backlog)) != NULL;
         i++) {
        mu_auto_free struct entry *e = mu_list_entry(node, struct entry, link);
        s->events->entry(s->arg, e->bytes + e->len, e->bytes, e->len);
    }
    if (q->generation == s->generation && !mu_list_empty(&q->backlog)) {
        hand_over_later(q);
    } else {
        answer(q, 0, NULL);
    }
}

static void hand_over_later(struct question *q)
{
    struct registry_store *s = q->store;
    s->handing = q;
    s->handing_timer = s->host->timer_start(s->host, 0, on_hand_over, s);
}

/* From now on, the owner gets no answers to its earlier requests. */
static void next_generation(struct registry_store *s)
{
    s->generation++;
    if (s->handing != NULL) {
        s->host->timer_cancel(s->host, s->handing_timer);
        question_destroy(s->handing);
        s->handing = NULL;
        s->handing_timer = NULL;
    }
}

/* ---- a recovery that is refused because of a higher epoch ---- */

static struct epoch_refusal refusal_of(const struct question *q)
{
    const struct registry_store *s = q->store;
    return (struct epoch_refusal){s->ops,  s->instance, s->open,
                                  s->name, q->epoch,    s->refused_ms};
}

static void on_held(void *arg)
{
    struct registry_store *s = arg;
    struct question *q = s->handing;
    const struct epoch_refusal refusal = refusal_of(q);
    if (!epoch_repair_try(&s->repair, &refusal)) {
        s->handing_timer =
            s->host->timer_start(s->host, EPOCH_REPAIR_LOOK_MS, on_held, s);
        return;
    }
    s->handing = NULL;
    s->handing_timer = NULL;
    answer(q, MU_E_FENCED, q->text);
}

/* Return true if the owner gets the refusal later. Only an elected master can raise the
 * epochs, and the owner would give up the leadership at once. */
static bool hold_refusal(struct question *q, const char *text)
{
    struct registry_store *s = q->store;
    const struct epoch_refusal refusal = refusal_of(q);
    if (q->generation != s->generation || !epoch_repair_applies(&s->repair, &refusal)) {
        return false;
    }
    q->text = mu_xstrdup(text);
    s->refused_ms = s->host->now_ms(s->host);
    s->handing = q;
    s->handing_timer = s->host->timer_start(s->host, EPOCH_REPAIR_LOOK_MS, on_held, s);
    return true;
}

void registry_store_set_election(struct registry_store *s,
                                 const struct mu_election_ops *ops,
                                 void *instance)
{
    s->repair = (struct epoch_repair){.host = s->host, .ops = ops, .instance = instance};
}

/* ---- answers of the registry ---- */

/* The disk is full, or too many changes wait in the registry's memory (ENOBUFS). Nothing
 * of the refused batch was stored, and there may soon be space. */
static bool is_full(int status)
{
    return status == -ENOSPC || status == -EDQUOT || status == -ENOBUFS;
}

void registry_store_tell_space(const struct registry_store *s, struct mu_buf *out)
{
    if (out->len == 0 && MU_HAS(struct mu_registry_ops, s->ops, explain_space) &&
        s->ops->explain_space != NULL) {
        s->ops->explain_space(s->instance, out);
    }
}

static bool lacks_space(const struct registry_store *s)
{
    struct mu_buf why;
    mu_buf_init(&why, 8192);
    registry_store_tell_space(s, &why);
    bool lacks = why.len > 0;
    mu_buf_release(&why);
    return lacks;
}

static void on_heal(void *arg);

static void heal_later(struct registry_store *s)
{
    /* Each attempt reads the whole registry, so do not repeat it too often. */
    s->heal_ms = s->heal_ms == 0
                     ? HEAL_MIN_MS
                     : (s->heal_ms * 2 > HEAL_MAX_MS ? HEAL_MAX_MS : s->heal_ms * 2);
    s->heal = s->host->timer_start(s->host, s->heal_ms, on_heal, s);
}

static void break_down(struct registry_store *s,
                       const struct question *q,
                       int status,
                       const char *text)
{
    s->broken = true;
    /* Keep the first reason, because later failures only follow from it. A failed
     * recovery needs no stored reason, because recovered() reports it to the owner. */
    if (q->is_recover || s->broken_text != NULL) {
        return;
    }
    s->broken_status = status;
    s->broken_text = mu_xstrdup(text);
    /* Repair the store only for the current leadership. In all other cases, the next
     * recovery repairs it. */
    if (is_full(status) && s->heal == NULL && q->generation == s->writing) {
        s->host->log(s->host, MU_ERROR,
                     "there is no space for the registry: changes are refused until "
                     "space is freed",
                     "store=%s error=%s", s->name, text);
        heal_later(s);
    }
}

static void on_answer(void *arg, int status, const char *text)
{
    struct question *q = arg;
    if (status == MU_E_FENCED && q->is_recover && hold_refusal(q, text)) {
        return;
    }
    /* A fenced store is not damaged. It only belongs to another master. */
    if (status < 0 && status != MU_E_FENCED) {
        break_down(q->store, q, status, text);
    }
    if (status == 0 && q->generation == q->store->generation &&
        !mu_list_empty(&q->backlog)) {
        /* The store is recovered, so on_fenced() must notify the owner from now on, even
         * before the backlog is handed over. */
        q->store->writing = q->generation;
        hand_over_later(q);
        return;
    }
    answer(q, status, text);
}

static void on_refused(void *arg)
{
    struct question *q = arg;
    answer(q, q->status, q->text);
}

/* The plugin has refused the call. The owner still gets the answer from the loop, as
 * always. */
static void refuse(struct question *q, int status, const char *text)
{
    q->status = status;
    free(q->text);
    q->text = mu_xstrdup(text);
    (void)q->store->host->timer_start(q->store->host, 0, on_refused, q);
}

static void on_entry(void *arg, const char *key, const void *value, size_t len)
{
    struct question *q = arg;
    if (q->generation != q->store->generation) {
        return;
    }
    if (q->entries++ < REGISTRY_STORE_ENTRIES_AT_ONCE) {
        q->store->events->entry(q->store->arg, key, value, len);
    } else {
        keep_entry(q, key, value, len);
    }
}

static void on_fenced(void *arg)
{
    struct registry_store *s = arg;
    /* The report may be about an earlier leadership of this master. */
    if (s->writing == s->generation) {
        s->events->fenced(s->arg);
    }
}

static const struct mu_registry_events registry_events = {.fenced = on_fenced};

struct registry_store *registry_store_create(const struct mu_host *host,
                                             const struct mu_registry_ops *ops,
                                             void *instance,
                                             const char *name,
                                             const struct registry_store_events *events,
                                             void *arg)
{
    struct registry_store *s = MU_NEW(struct registry_store);
    *s = (struct registry_store){.host = host,
                                 .ops = ops,
                                 .instance = instance,
                                 .name = mu_xstrdup(name),
                                 .events = events,
                                 .arg = arg};
    return s;
}

static void recover_now(struct registry_store *s, struct question *q, uint64_t epoch)
{
    struct mu_error err;
    int rc = s->open != NULL ? 0
                             : s->ops->open(s->instance, s->name, &registry_events, s,
                                            &s->open, &err);
    if (rc == 0) {
        rc = s->ops->recover(s->open, epoch, on_entry, on_answer, q, &err);
    }
    if (rc < 0) {
        refuse(q, rc, err.text);
    }
}

/* ---- repairing the store without a new leadership ---- */

static void on_healed(void *arg, int status, const char *text)
{
    struct question *q = arg;
    struct registry_store *s = q->store;
    /* If the leadership has ended in the meantime, the next recovery repairs the
     * store. */
    if (q->generation == s->generation && status == 0) {
        s->broken = false;
        s->heal_ms = 0;
        free(s->broken_text);
        s->broken_text = NULL;
        s->host->log(s->host, MU_INFO, "the registry accepts changes again", "store=%s",
                     s->name);
    } else if (q->generation == s->generation) {
        s->host->log(s->host, MU_DEBUG, "the registry cannot be written yet",
                     "store=%s error=%s", s->name, text);
        heal_later(s);
    }
    free(q->text);
    free(q);
}

static void on_known_entry(void *arg, const char *key, const void *value, size_t len)
{
    (void)arg; /* The state machine has all entries already. */
    (void)key;
    (void)value;
    (void)len;
}

static void on_heal_refused(void *arg)
{
    struct question *q = arg;
    on_healed(q, q->status, q->text);
}

static void heal_now(struct registry_store *s)
{
    struct question *q = question_create(s, true, 0);
    struct mu_error err;
    /* The epoch stays the same, because the leadership goes on. If another master leads
     * by now, the registry refuses the recovery. */
    int rc = s->ops->open(s->instance, s->name, &registry_events, s, &s->open, &err);
    if (rc == 0) {
        rc = s->ops->recover(s->open, s->epoch, on_known_entry, on_healed, q, &err);
    }
    if (rc < 0) {
        q->status = rc;
        q->text = mu_xstrdup(err.text);
        (void)s->host->timer_start(s->host, 0, on_heal_refused, q);
    }
}

static void on_closed(void *arg);

static void on_heal(void *arg)
{
    struct registry_store *s = arg;
    s->heal = NULL;
    if (!s->broken || s->closing || s->writing != s->generation) {
        return; /* another recovery is pending, or the leadership has ended */
    }
    /* The few bytes of a recovery may fit although the next change will not. */
    if (lacks_space(s)) {
        s->heal = s->host->timer_start(s->host, HEAL_MIN_MS, on_heal, s);
        return;
    }
    s->healing = true;
    s->closing = true;
    /* The last attempt may have failed before the store was open. */
    if (s->open != NULL) {
        s->ops->close(s->open, on_closed, s);
    } else {
        (void)s->host->timer_start(s->host, 0, on_closed, s);
    }
}

/* ---- closing, and what happens afterwards ---- */

static void on_closed(void *arg)
{
    struct registry_store *s = arg;
    struct question *q = s->waiting;
    /* If a recovery is waiting, no separate repair is needed, because the recovery
     * reopens the store. */
    bool healing = s->healing && q == NULL && s->writing == s->generation;
    s->open = NULL;
    s->waiting = NULL;
    s->healing = false;
    s->closing = false;
    /* Only a repair under the same leadership opens the store here. In all other cases,
     * the next recovery opens it. */
    if (s->stopped_cb == NULL && healing) {
        heal_now(s);
        return;
    }
    s->broken = false;
    free(s->broken_text);
    s->broken_text = NULL;
    if (s->stopped_cb != NULL) {
        free(q);
        s->stopped_cb(s->stopped_arg);
    } else if (q != NULL) {
        recover_now(s, q, s->waiting_epoch);
    }
}

void registry_store_recover(struct registry_store *s, uint64_t epoch)
{
    next_generation(s);
    s->heal_ms = 0;
    struct question *q = question_create(s, true, 0);
    q->epoch = epoch;
    if (s->open == NULL && !s->closing) { /* opening the store repairs it */
        s->broken = false;
        free(s->broken_text);
        s->broken_text = NULL;
    }
    /* A broken store must be closed before the registry can open it again. So recover at
     * once only if no close is needed or in progress. */
    if (!s->closing && !(s->broken && s->open != NULL)) {
        recover_now(s, q, epoch);
        return;
    }
    free(s->waiting); /* from an earlier leadership */
    s->waiting = q;
    s->waiting_epoch = epoch;
    if (!s->closing) {
        s->closing = true;
        s->ops->close(s->open, on_closed, s);
    }
}

void registry_store_commit(struct registry_store *s,
                           const struct mu_registry_op *ops,
                           size_t count,
                           uint64_t token)
{
    struct question *q = question_create(s, false, token);
    struct mu_error err;
    if (s->broken && s->broken_text != NULL) {
        refuse(q, s->broken_status, s->broken_text);
        return;
    }
    MU_PRE(s->open != NULL);
    int rc = s->ops->commit(s->open, ops, count, on_answer, q, &err);
    if (rc < 0) {
        refuse(q, rc, err.text);
    }
}

void registry_store_tell_refusal(const struct registry_store *s, struct mu_buf *out)
{
    if (out->len == 0 && s->broken_text != NULL && s->writing == s->generation) {
        (void)mu_buf_printf(out, "changes are refused: %s", s->broken_text);
    }
}

void registry_store_drop(struct registry_store *s)
{
    next_generation(s);
    if (s->open != NULL && !s->closing) {
        s->closing = true;
        s->ops->close(s->open, on_closed, s);
    }
}

void registry_store_stop(struct registry_store *s, mu_cb cb, void *arg)
{
    next_generation(s);
    s->host->timer_cancel(s->host, s->heal);
    s->heal = NULL;
    /* The plugin allows only one close. on_closed() then reports the end of the stop. */
    if (s->closing) {
        s->stopped_cb = cb;
        s->stopped_arg = arg;
    } else if (s->open == NULL) {
        (void)s->host->timer_start(s->host, 0, cb, arg);
    } else {
        struct mu_registry_store *open = s->open;
        s->open = NULL;
        s->ops->close(open, cb, arg);
    }
}

void registry_store_destroy(struct registry_store *s)
{
    if (s != NULL) {
        free(s->broken_text);
        free(s->name);
        free(s);
    }
}
