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
 * With 400,000 tasks, the owner needs seconds for the entries. So this module passes them
 * on in slices. It reads them one by one from the registry. A registry without the method
 * `next` delivers all entries at its own pace, so this module copies these first.
 *
 * A read for the warden waits for earlier commits, and later commits wait for the read.
 * So the entries do not change while the warden gets them. The read begins with an empty
 * commit, which shows that this master is still the writer, and then uses `next`. In a
 * registry without that method, the read is another recovery under the same epoch.
 *
 * A store with a witness (the witness's "ward") gets no commit before the witness has the
 * key USED_PREFIX + name. Neither the witness's owner nor the warden sees these keys. So
 * no backup has them, and no restore deletes them. Entries that backups leave out need no
 * such note, so backups never wait for a store that has only those. */
#include "store/registry_store.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <muster/buf.h>

#include "backup/backup_file.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/list.h"
#include "base/omap.h"
#include "base/vec.h"
#include "store/epoch_repair.h"

#define HEAL_MIN_MS 1000u
#define HEAL_MAX_MS 10000u
#define NEWS_MS 10000u
#define USED_PREFIX "used_stores/"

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
    /* A recovery or read whose entries are being passed on in parts, or a recovery whose
     * refusal is held back for `repair`. The timer begins the next step. */
    struct question *handing;
    struct mu_timer *handing_timer;
    struct mu_timer *heal;
    uint64_t heal_ms;
    int broken_status; /* the reason with which batches are refused */
    char *broken_text;
    uint64_t epoch;   /* of the last successful recovery */
    mu_cb stopped_cb; /* set if a stop began while the store was closing */
    void *stopped_arg;
    const struct registry_store_warden *warden; /* NULL: none */
    void *warden_arg;
    struct question *kept; /* a recovery that the warden holds back */
    bool is_restored;
    struct mu_timer *news; /* deletes REGISTRY_STORE_RESTORED */
    bool is_optional;
    char *damage;    /* see registry_store_damage() */
    size_t commits;  /* of this generation, that the registry has not answered */
    bool is_reading; /* a read is under way, or waits for these commits */
    /* struct question: commits that wait for the read, or for the witness */
    struct mu_list held;
    struct registry_store *witness;           /* NULL: none */
    struct registry_store *wards, *next_ward; /* the stores that have this witness */
    bool is_witness;                          /* also without wards */
    bool is_noted;                            /* the witness has this store's key */
    bool is_noting;                           /* the commit of that key is under way */
    bool has_entries; /* the recovery of this generation has found some */
    bool needs_note;  /* this generation has found or changed an entry for backups */
    const char *late; /* see registry_store_set_late() */
    /* key -> value as struct entry: what a registry without `next` has delivered, and the
     * owner has not got yet */
    struct mu_omap copy;
    uintptr_t (*enter)(uintptr_t code); /* see registry_store_set_stopwatch() */
};

/* A request to the registry, or an answer that this module gives itself. */
struct question {
    struct registry_store *store;
    uint64_t generation, token, epoch;
    bool is_recover;
    bool ends_news;              /* the commit deletes REGISTRY_STORE_RESTORED */
    bool is_wardens;             /* the warden gets the answer, or the entries */
    struct mu_list link;         /* in `held` */
    struct registry_store *ward; /* the commit notes that this store is used */
    int status;
    char *text;
    char *place;            /* the last key that was passed on */
    struct mu_list backlog; /* struct entry: the operations of a held commit */
};

struct entry {
    struct mu_list link;
    size_t len;
    bool is_removal;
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

/* A lack of descriptors or memory says nothing about the data, and a restart ends it. */
static bool is_damage(int status)
{
    return status < 0 && status != MU_E_FENCED && !registry_store_is_away(status) &&
           status != -EMFILE && status != -ENFILE && status != -ENOMEM;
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
    free(q->place);
    free(q->text);
    free(q);
}

static void tell_warden(const struct registry_store *s, enum registry_store_state state)
{
    if (s->warden != NULL) {
        s->warden->state(s->warden_arg, state);
    }
}

static void on_noted(struct registry_store *s, int status, const char *text);
static void release_held(struct registry_store *s);
static void on_news_over(void *arg);

static void end_news_in(struct registry_store *s, uint64_t delay_ms)
{
    s->host->timer_cancel(s->host, s->news);
    s->news = s->host->timer_start(s->host, delay_ms, on_news_over, s);
}

static void answer_recovery(const struct question *q, int status, const char *text)
{
    struct registry_store *s = q->store;
    s->writing = status == 0 ? s->generation : 0;
    s->epoch = q->epoch;
    if (s->is_optional && is_damage(status)) {
        s->damage = mu_xstrdup(text != NULL ? text : mu_strerror(status));
    }
    if (status == 0 && s->is_restored) {
        end_news_in(s, NEWS_MS);
    }
    tell_warden(s, status == 0 ? REGISTRY_STORE_OPEN : REGISTRY_STORE_CLOSED);
    s->events->recovered(s->arg, status, text);
}

static void answer(struct question *q, int status, const char *text)
{
    struct registry_store *s = q->store;
    /* Drop an answer that belongs to an earlier leadership. */
    if (q->generation == s->generation) {
        if (q->is_recover) {
            answer_recovery(q, status, text);
        } else if (q->ward != NULL) {
            on_noted(q->ward, status, text);
        } else if (q->is_wardens) {
            s->warden->done(s->warden_arg, status, text);
        } else if (q->ends_news) {
            if (status < 0) {
                end_news_in(s, NEWS_MS);
            }
        } else {
            if (status == 0 && s->news != NULL) {
                end_news_in(s, 0);
            }
            s->events->committed(s->arg, q->token, status, text);
        }
    }
    question_destroy(q);
}

/* ---- the entries of a large store ---- */

static struct entry *entry_create(const char *key, const void *value, size_t len)
{
    size_t key_size = strlen(key) + 1;
    struct entry *e = mu_xalloc(sizeof(*e) + len + key_size);
    e->len = len;
    e->is_removal = value == NULL;
    if (value != NULL) {
        memcpy(e->bytes, value, len);
    }
    memcpy(e->bytes + len, key, key_size);
    mu_list_init(&e->link);
    return e;
}

static bool has_prefix(const char *key, const char *prefix)
{
    return prefix != NULL && strncmp(key, prefix, strlen(prefix)) == 0;
}

/* Return true if the key is a witness's note, or that of a restore. */
static bool take_note(struct registry_store *s, const char *key)
{
    if (strcmp(key, REGISTRY_STORE_RESTORED) == 0) {
        s->is_restored = true;
        return true;
    }
    if (!s->is_witness || !has_prefix(key, USED_PREFIX)) {
        return false;
    }
    for (struct registry_store *ward = s->wards; ward != NULL; ward = ward->next_ward) {
        if (strcmp(key + strlen(USED_PREFIX), ward->name) == 0) {
            ward->is_noted = true;
        }
    }
    return true;
}

static bool has_next(const struct registry_store *s)
{
    return s->ops->next != NULL;
}

/* As `next` of a registry. */
static int find_next(const struct registry_store *s,
                     const char *after,
                     struct mu_registry_op *out,
                     struct mu_error *err)
{
    if (has_next(s) && (s->open == NULL || s->closing)) {
        (void)mu_fail(err, MU_E_UNAVAILABLE, "the store is being opened again");
        return MU_E_UNAVAILABLE;
    }
    if (has_next(s)) {
        return s->ops->next(s->open, after, out, err);
    }
    const struct mu_omap_entry *found = mu_omap_upper_bound(&s->copy, after);
    if (found != NULL) {
        const struct entry *e = found->value;
        *out = (struct mu_registry_op){e->bytes + e->len, e->bytes, e->len};
    }
    return found != NULL;
}

static void set_place(char *place, const char *key)
{
    size_t len = strnlen(key, REGISTRY_STORE_PLACE - 1);
    memcpy(place, key, len);
    place[len] = '\0';
}

/* Pass an entry of find_next() to the owner, and advance `place`. */
static void pass_on(struct registry_store *s, const struct mu_registry_op *e, char *place)
{
    /* The owner may end its leadership at any entry, and that frees s->copy. */
    struct entry *copied = mu_omap_remove(&s->copy, e->key);
    set_place(place, e->key);
    if (!take_note(s, e->key)) {
        s->events->entry(s->arg, e->key, e->value, e->value_len);
    }
    free(copied);
}

static void drop_copy(struct registry_store *s)
{
    mu_omap_foreach (e, &s->copy) {
        free(e->value);
    }
    mu_omap_release(&s->copy);
}

static void on_hand_over(void *arg);

static void hand_over(struct question *q)
{
    struct registry_store *s = q->store;
    struct mu_registry_op e;
    struct mu_error err;
    int rc;
    s->host->begin_work(s->host, "entries of the registry");
    while ((rc = find_next(s, q->place, &e, &err)) > 0) {
        if (has_prefix(e.key, s->late) && !has_prefix(q->place, s->late)) {
            /* Keys are text, so this place is behind all late keys. */
            (void)snprintf(q->place, REGISTRY_STORE_PLACE, "%s\xff", s->late);
            continue;
        }
        pass_on(s, &e, q->place);
        if (q->generation != s->generation) {
            break;
        }
        if (!s->host->has_time(s->host)) {
            s->handing = q;
            s->handing_timer = s->host->timer_start(s->host, 0, on_hand_over, s);
            return;
        }
    }
    answer(q, rc < 0 ? rc : 0, rc < 0 ? err.text : NULL);
}

static void on_hand_over(void *arg)
{
    struct registry_store *s = arg;
    s->handing_timer = NULL;
    hand_over(mu_steal(&s->handing));
}

void registry_store_set_late(struct registry_store *s, const char *prefix)
{
    s->late = prefix;
}

int registry_store_load_late(struct registry_store *s, const char *prefix, char *place)
{
    MU_PRE(s->writing == s->generation && has_prefix(prefix, s->late));
    struct mu_registry_op e;
    int rc = find_next(s, place[0] != '\0' ? place : prefix, &e, NULL);
    if (rc <= 0 || !has_prefix(e.key, prefix)) {
        return rc < 0 ? rc : 0;
    }
    pass_on(s, &e, place);
    return 1;
}

/* Look at a store that was just recovered: take the notes, and find out whether it has
 * entries for the owner. The entries of a staged backup go to the warden instead. */
static int survey(struct question *q, struct mu_error *err)
{
    struct registry_store *s = q->store;
    struct mu_registry_op e = {.key = USED_PREFIX};
    int rc;
    do {
        rc = find_next(s, e.key, &e, err);
    } while (rc > 0 && take_note(s, e.key));
    e.key = "";
    while (rc >= 0 && !s->needs_note && (rc = find_next(s, e.key, &e, err)) > 0) {
        if (take_note(s, e.key)) {
            continue;
        }
        if (s->warden != NULL && (q->is_wardens || e.key[0] == BACKUP_OWN_KEY)) {
            q->is_wardens = true;
            s->warden->entry(s->warden_arg, e.key, e.value, e.value_len);
        } else {
            s->has_entries = true;
            s->needs_note = !backup_leaves_out(s->name, e.key);
        }
    }
    if (!s->has_entries) {
        drop_copy(s);
    }
    return rc < 0 ? rc : 0;
}

/* From now on, the owner gets no answers to its earlier requests. */
static void next_generation(struct registry_store *s)
{
    s->generation++;
    free(mu_steal(&s->damage));
    drop_copy(s);
    if (s->handing != NULL) {
        s->host->timer_cancel(s->host, s->handing_timer);
        question_destroy(s->handing);
        s->handing = NULL;
        s->handing_timer = NULL;
    }
    if (s->kept != NULL) {
        question_destroy(mu_steal(&s->kept));
    }
    for (struct mu_list *node; (node = mu_list_pop(&s->held)) != NULL;) {
        question_destroy(mu_list_entry(node, struct question, link));
    }
    s->commits = 0;
    s->is_reading = false;
    s->is_restored = false;
    s->host->timer_cancel(s->host, mu_steal(&s->news));
    s->has_entries = s->needs_note = false;
    for (struct registry_store *ward = s->wards; ward != NULL; ward = ward->next_ward) {
        ward->is_noted = false;
        ward->is_noting = false;
    }
    tell_warden(s, REGISTRY_STORE_CLOSED);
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
    if (out->len == 0 && s->ops->explain_space != NULL) {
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

static void read_now(struct registry_store *s);
static void ask_witness(struct registry_store *s);

static void begin_writing(const struct question *q)
{
    struct registry_store *s = q->store;
    /* From now on, on_fenced() must notify the owner, even before the owner has got all
     * entries. */
    s->writing = s->generation;
    ask_witness(s);
    for (struct registry_store *ward = s->wards; ward != NULL; ward = ward->next_ward) {
        ask_witness(ward);
        release_held(ward);
    }
}

static void on_answer(void *arg, int status, const char *text)
{
    struct question *q = arg;
    struct registry_store *s = q->store;
    struct mu_error err;
    if (status == 0 && q->is_recover && q->generation == s->generation) {
        status = survey(q, &err);
        text = status < 0 ? err.text : text;
    }
    if (status == MU_E_FENCED && q->is_recover && hold_refusal(q, text)) {
        return;
    }
    /* A fenced store is not damaged. It only belongs to another master. */
    if (status < 0 && status != MU_E_FENCED) {
        break_down(q->store, q, status, text);
    }
    bool is_current = q->generation == s->generation;
    if (status == 0 && is_current && q->is_recover) {
        begin_writing(q);
    }
    if (status == 0 && is_current && q->is_recover && s->has_entries) {
        q->place = mu_xcalloc(REGISTRY_STORE_PLACE, 1);
        hand_over(q);
        return;
    }
    if (status == 0 && is_current && q->is_recover && s->warden != NULL) {
        s->epoch = q->epoch;
        s->kept = q;
        tell_warden(s, q->is_wardens ? REGISTRY_STORE_STAGED : REGISTRY_STORE_EMPTY);
        return;
    }
    if (is_current && !q->is_recover && --s->commits == 0 && s->is_reading) {
        read_now(s);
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
    const struct question *q = arg;
    struct registry_store *s = q->store;
    if (q->generation != s->generation) {
        return;
    }
    if (q->is_recover) {
        free(mu_omap_put(&s->copy, key, entry_create(key, value, len)));
    } else if (!take_note(s, key)) {
        s->warden->entry(s->warden_arg, key, value, len);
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
    mu_list_init(&s->held);
    return s;
}

void registry_store_set_stopwatch(struct registry_store *s, uintptr_t (*enter)(uintptr_t))
{
    if (s != NULL) {
        s->enter = enter;
    }
}

static uintptr_t enter(const struct registry_store *s, uintptr_t code)
{
    return s->enter != NULL ? s->enter(code) : 0;
}

static void recover_now(struct registry_store *s, struct question *q, uint64_t epoch)
{
    struct mu_error err;
    uintptr_t outer = enter(s, (uintptr_t)s->ops->recover);
    int rc = s->open != NULL ? 0
                             : s->ops->open(s->instance, s->name, &registry_events, s,
                                            &s->open, &err);
    if (rc == 0) {
        rc = s->ops->recover(s->open, epoch, has_next(s) ? NULL : on_entry, on_answer, q,
                             &err);
    }
    (void)enter(s, outer);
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
        rc = s->ops->recover(s->open, s->epoch, has_next(s) ? NULL : on_known_entry,
                             on_healed, q, &err);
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

static void commit_now(struct question *q, const struct mu_registry_op *ops, size_t count)
{
    struct registry_store *s = q->store;
    struct mu_error err;
    if (s->broken && s->broken_text != NULL) {
        refuse(q, s->broken_status, s->broken_text);
        return;
    }
    MU_PRE(s->open != NULL);
    uintptr_t outer = enter(s, (uintptr_t)s->ops->commit);
    int rc = s->ops->commit(s->open, ops, count, on_answer, q, &err);
    (void)enter(s, outer);
    if (rc < 0) {
        refuse(q, rc, err.text);
    } else {
        s->commits++;
    }
}

static bool must_hold(const struct registry_store *s)
{
    return s->is_reading || (s->witness != NULL && s->needs_note && !s->is_noted);
}

static void
commit_or_hold(struct question *q, const struct mu_registry_op *ops, size_t count)
{
    struct registry_store *s = q->store;
    for (size_t i = 0; i < count && !s->needs_note; i++) {
        s->needs_note = !backup_leaves_out(s->name, ops[i].key);
    }
    if (!must_hold(s) && mu_list_empty(&s->held)) {
        commit_now(q, ops, count);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        struct entry *e = entry_create(ops[i].key, ops[i].value,
                                       ops[i].value != NULL ? ops[i].value_len : 0);
        mu_list_append(&q->backlog, &e->link);
    }
    mu_list_init(&q->link);
    mu_list_append(&s->held, &q->link);
}

void registry_store_commit(struct registry_store *s,
                           const struct mu_registry_op *ops,
                           size_t count,
                           uint64_t token)
{
    if (s->warden != NULL && !s->warden->commit(s->warden_arg, ops, count)) {
        return;
    }
    commit_or_hold(question_create(s, false, token), ops, count);
    ask_witness(s);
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

const char *registry_store_name(const struct registry_store *s)
{
    return s->name;
}

void registry_store_set_optional(struct registry_store *s)
{
    s->is_optional = true;
}

const char *registry_store_damage(const struct registry_store *s)
{
    return s->damage;
}

bool registry_store_is_restored(const struct registry_store *s)
{
    return s->is_restored;
}

void registry_store_destroy(struct registry_store *s)
{
    if (s != NULL) {
        drop_copy(s);
        free(s->broken_text);
        free(s->damage);
        free(s->name);
        free(s);
    }
}

/* ---- the warden ---- */

static void commit_held(struct question *q)
{
    struct mu_list entries;
    mu_list_init(&entries);
    mu_list_splice(&entries, &q->backlog);
    MU_VEC(struct mu_registry_op) ops = {0};
    mu_list_each (const struct entry, e, &entries, link) {
        const struct mu_registry_op op = {e->bytes + e->len,
                                          e->is_removal ? NULL : e->bytes, e->len};
        MU_VEC_PUSH(&ops, op);
    }
    commit_now(q, ops.v, ops.count);
    MU_VEC_RELEASE(&ops);
    mu_list_foreach_safe (node, &entries) {
        free(mu_list_entry(node, struct entry, link));
    }
}

static void release_held(struct registry_store *s)
{
    for (struct mu_list *node; !must_hold(s) && (node = mu_list_pop(&s->held)) != NULL;) {
        commit_held(mu_list_entry(node, struct question, link));
    }
}

static void end_read(struct question *q, int status, const char *text)
{
    struct registry_store *s = q->store;
    if (q->generation == s->generation) {
        s->is_reading = false;
        release_held(s);
    }
    answer(q, status, text);
}

static void finish_read(struct question *q, int status, const char *text)
{
    struct registry_store *s = q->store;
    bool is_failed = status < 0 && q->generation == s->generation;
    if (is_failed) {
        break_down(s, q, status, text != NULL ? text : mu_strerror(status));
    }
    end_read(q, status, text);
    /* The store accepts no commit after such a failure. This module repairs only a
     * full disk by itself, so in all other cases the leadership must end. */
    if (is_failed && !is_full(status)) {
        on_fenced(s);
    }
}

static void on_read_more(void *arg)
{
    struct registry_store *s = arg;
    struct question *q = mu_steal(&s->handing);
    struct mu_registry_op e;
    struct mu_error err;
    int rc;
    s->handing_timer = NULL;
    s->host->begin_work(s->host, "entries for a backup");
    while ((rc = find_next(s, q->place, &e, &err)) > 0) {
        set_place(q->place, e.key);
        on_entry(q, e.key, e.value, e.value_len);
        if (!s->host->has_time(s->host)) {
            s->handing = q;
            s->handing_timer = s->host->timer_start(s->host, 0, on_read_more, s);
            return;
        }
    }
    finish_read(q, rc, rc < 0 ? err.text : NULL);
}

static void on_read(void *arg, int status, const char *text)
{
    struct question *q = arg;
    struct registry_store *s = q->store;
    if (status < 0 || q->generation != s->generation || !has_next(s)) {
        finish_read(q, status, text);
        return;
    }
    MU_ASSERT(s->handing == NULL);
    q->place = mu_xcalloc(REGISTRY_STORE_PLACE, 1);
    s->handing = q;
    on_read_more(s);
}

static void read_now(struct registry_store *s)
{
    struct question *q = question_create(s, false, 0);
    q->is_wardens = true;
    struct mu_error err;
    int rc;
    if (s->broken_text != NULL) {
        rc = mu_fail(&err, s->broken_status, "%s", s->broken_text);
    } else if (has_next(s)) {
        rc = s->ops->commit(s->open, NULL, 0, on_read, q, &err);
    } else {
        rc = s->ops->recover(s->open, s->epoch, on_entry, on_read, q, &err);
    }
    if (rc < 0) {
        end_read(q, rc, err.text);
    }
}

void registry_store_set_warden(struct registry_store *s,
                               const struct registry_store_warden *warden,
                               void *arg)
{
    s->warden = warden;
    s->warden_arg = arg;
}

void registry_store_read(struct registry_store *s)
{
    MU_PRE(s->writing == s->generation && !s->is_reading);
    s->is_reading = true;
    if (s->commits == 0) {
        read_now(s);
    }
}

void registry_store_write(struct registry_store *s,
                          const struct mu_registry_op *ops,
                          size_t count)
{
    MU_PRE(s->writing == s->generation && !s->is_reading);
    struct question *q = question_create(s, false, 0);
    q->is_wardens = true;
    commit_or_hold(q, ops, count);
    ask_witness(s);
}

void registry_store_release(struct registry_store *s, int status, const char *text)
{
    MU_PRE(s->kept != NULL);
    answer(mu_steal(&s->kept), status, text);
}

void registry_store_reload(struct registry_store *s)
{
    MU_PRE(s->kept != NULL);
    registry_store_recover(s, s->epoch);
}

static void on_news_over(void *arg)
{
    struct registry_store *s = arg;
    struct question *q = question_create(s, false, 0);
    q->ends_news = true;
    s->news = NULL;
    commit_or_hold(q, &(struct mu_registry_op){.key = REGISTRY_STORE_RESTORED}, 1);
    ask_witness(s);
}

/* ---- the witness ---- */

static bool is_writing(const struct registry_store *s)
{
    return s->generation != 0 && s->writing == s->generation;
}

/* A store with entries lacks its note if an older version has restored the witness. */
static void ask_witness(struct registry_store *s)
{
    if (s->witness == NULL || s->is_noted || s->is_noting || !is_writing(s->witness) ||
        !s->needs_note) {
        return;
    }
    char key[MU_REGISTRY_KEY_MAX];
    (void)snprintf(key, sizeof(key), USED_PREFIX "%s", s->name);
    const struct mu_registry_op op = {key, "{}", 2};
    struct question *q = question_create(s->witness, false, 0);
    q->ward = s;
    s->is_noting = true;
    commit_or_hold(q, &op, 1);
}

static void on_noted(struct registry_store *s, int status, const char *text)
{
    s->is_noting = false;
    s->is_noted = status == 0;
    release_held(s);
    for (struct mu_list *node; status < 0 && (node = mu_list_pop(&s->held)) != NULL;) {
        refuse(mu_list_entry(node, struct question, link), status,
               text != NULL ? text : mu_strerror(status));
    }
}

void registry_store_set_witness(struct registry_store *s, struct registry_store *witness)
{
    witness->is_witness = true;
    if (s != witness) {
        s->witness = witness;
        s->next_ward = witness->wards;
        witness->wards = s;
    }
}

bool registry_store_is_unused(const struct registry_store *s)
{
    return s->witness != NULL && is_writing(s->witness) && !s->is_noted &&
           !s->is_noting && !s->needs_note;
}
