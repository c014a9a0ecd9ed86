/* See kit.h. */
#include "kit.h"

#include <stdlib.h>

#include "base/alloc.h"

#define STEP_MS 50u

static void step(struct kit *k, int i, struct paxos_event *ev);

static void entries_release(kit_entries *v)
{
    for (size_t i = 0; i < v->count; i++) {
        mu_buf_release(&v->v[i]);
    }
    free(v->v);
    *v = (kit_entries){0};
}

static void entries_push(kit_entries *v, const void *data, size_t len)
{
    struct mu_buf b;
    mu_buf_init(&b, SIZE_MAX / 2);
    (void)mu_buf_append(&b, data, len);
    MU_VEC_PUSH(v, b);
}

static bool matches(int from, int to, int type, const struct kit_message *m)
{
    return (from == KIT_ANY || from == m->from) && (to == KIT_ANY || to == m->to) &&
           (type == KIT_ANY || type == m->type);
}

static const struct kit_rule *rule_of(const struct kit *k, const struct kit_message *m)
{
    for (size_t i = 0; i < k->rules.count; i++) {
        const struct kit_rule *r = &k->rules.v[i];
        if (matches(r->from, r->to, r->type, m)) {
            return r;
        }
    }
    return NULL;
}

/* ---- rules that always hold ---- */

/* Check the values that replica i keeps for the positions from `from` to `end` - 1. */
static void check(struct kit *k, int i, uint64_t from, uint64_t end)
{
    const struct paxos *p = k->nodes[i].p;
    for (uint64_t at = from > p->kept.first ? from : p->kept.first; at < end; at++) {
        struct paxos_value *v = paxos_ring_get(&p->kept, at);
        while (k->chosen.count < at) {
            MU_VEC_PUSH(&k->chosen, NULL);
        }
        struct paxos_value **known = &k->chosen.v[at - 1];
        if (*known == NULL) {
            *known = paxos_value_ref(v);
        } else if (*known != v && !paxos_value_equal(*known, v)) {
            fail_msg("position %d has two values, one of them at replica %d", (int)at, i);
        }
    }
}

static void check_new(struct kit *k, int i)
{
    struct kit_node *n = &k->nodes[i];
    uint64_t end = paxos_ring_end(&n->p->kept);
    check(k, i, n->checked, end);
    n->checked = end;
}

/* End the process of replica i. The values that were checked earlier must not have
 * changed. */
static void destroy(struct kit *k, int i)
{
    struct kit_node *n = &k->nodes[i];
    if (n->p != NULL) {
        check(k, i, 0, n->checked);
    }
    paxos_destroy(n->p);
    n->p = NULL;
}

/* ---- effects ---- */

static void add_message(struct kit *k, struct kit_message m, const void *data, size_t len)
{
    mu_buf_init(&m.bytes, SIZE_MAX / 2);
    (void)mu_buf_append(&m.bytes, data, len);
    struct kit_message *added = mu_xmemdup(&m, sizeof(m));
    TAILQ_INSERT_TAIL(&k->messages, added, entry);
}

static void remove_message(struct kit *k, struct kit_message *m)
{
    TAILQ_REMOVE(&k->messages, m, entry);
    mu_buf_release(&m->bytes);
    free(m);
}

static void on_send(struct kit *k, int i, const struct paxos_effect *fx)
{
    for (int to = 0; to < KIT_NODES; to++) {
        if (!k->up[i][to] || k->nodes[to].id != fx->peer) {
            continue;
        }
        struct kit_message m = {.from = i, .to = to, .from_id = k->nodes[i].id};
        m.type = (uint8_t)mu_buf_str(&fx->bytes)[1];
        const struct kit_rule *r = rule_of(k, &m);
        if (r != NULL && r->drops) {
            k->dropped++;
            return;
        }
        add_message(k, m, mu_buf_str(&fx->bytes), fx->bytes.len);
        return;
    }
}

static void on_rewrite(struct kit *k, int i, const struct paxos_entries *list)
{
    struct kit_write w = {.is_rewrite = true};
    for (size_t at = 0; at < list->count; at++) {
        entries_push(&w.v, list->v[at].data, list->v[at].len);
    }
    MU_VEC_PUSH(&k->nodes[i].writes, w);
    k->nodes[i].rewrites++;
}

static void on_effect(struct kit *k, int i, struct paxos_effect *fx)
{
    struct kit_node *n = &k->nodes[i];
    struct kit_write w = {0};
    switch ((enum paxos_effect_type)fx->type) {
    case PAXOS_FX_SEND:
        on_send(k, i, fx);
        break;
    case PAXOS_FX_STORE:
        entries_push(&w.v, mu_buf_str(&fx->bytes), fx->bytes.len);
        MU_VEC_PUSH(&n->writes, w);
        break;
    case PAXOS_FX_REWRITE:
        on_rewrite(k, i, &fx->entries);
        break;
    case PAXOS_FX_LED:
        n->led = fx->status;
        free(n->led_text);
        n->led_text = fx->text;
        fx->text = NULL;
        break;
    case PAXOS_FX_DONE:
        assert_int_equal(k->answers.v[fx->token - 1], KIT_PENDING);
        k->answers.v[fx->token - 1] = fx->status;
        break;
    case PAXOS_FX_FENCED:
        n->fenced++;
        break;
    case PAXOS_FX_LOG:
        mu_buf_puts(&n->log, fx->text);
        mu_buf_putc(&n->log, '\n');
        break;
    }
}

static void step(struct kit *k, int i, struct paxos_event *ev)
{
    struct paxos_effects fx = {0};
    ev->now_ms = k->now_ms;
    paxos_step(k->nodes[i].p, ev, &fx);
    check_new(k, i);
    for (size_t at = 0; at < fx.count; at++) {
        on_effect(k, i, &fx.v[at]);
    }
    paxos_effects_release(&fx);
}

/* ---- processes and disks ---- */

void kit_init(struct kit *k, size_t count, uint32_t quorum)
{
    *k = (struct kit){.now_ms = 100000};
    TAILQ_INIT(&k->messages);
    mu_buf_init(&k->text, 64u * 1024);
    for (size_t i = 0; i < KIT_NODES; i++) {
        struct kit_node *n = &k->nodes[i];
        n->quorum = quorum;
        mu_buf_init(&n->log, 1024u * 1024);
        (void)snprintf(n->address, sizeof(n->address), "10.0.0.%zu:5050", i);
    }
    for (size_t i = 0; i < count; i++) {
        kit_start(k, (int)i);
    }
}

void kit_init_voting(struct kit *k, size_t count, uint32_t quorum)
{
    kit_init(k, count, quorum);
    kit_connect_all(k);
    kit_pass(k, 3000);
    for (size_t i = 0; i < count; i++) {
        assert_true(kit_votes(k, (int)i));
    }
}

static void drop_writes(struct kit_node *n)
{
    for (size_t i = n->durable; i < n->writes.count; i++) {
        entries_release(&n->writes.v[i].v);
    }
    n->writes.count = n->durable = 0;
}

void kit_release(struct kit *k)
{
    for (int i = 0; i < KIT_NODES; i++) {
        struct kit_node *n = &k->nodes[i];
        destroy(k, i);
        entries_release(&n->journal);
        drop_writes(n);
        free(n->writes.v);
        mu_buf_release(&n->log);
        free(n->led_text);
    }
    while (!TAILQ_EMPTY(&k->messages)) {
        remove_message(k, TAILQ_FIRST(&k->messages));
    }
    for (size_t i = 0; i < k->chosen.count; i++) {
        paxos_value_unref(k->chosen.v[i]);
    }
    free(k->rules.v);
    free(k->answers.v);
    free(k->chosen.v);
    mu_buf_release(&k->text);
}

int kit_replay(struct kit *k, int i, struct mu_error *err)
{
    struct kit_node *n = &k->nodes[i];
    assert_null(n->p);
    /* A replica with an empty journal is a new replica, even at an old address. */
    if (n->journal.count == 0) {
        n->id = ++k->last_id;
    }
    const struct paxos_config cfg = {
        .id = n->id, .address = n->address, .quorum = n->quorum, .seed = 7 + n->id};
    n->p = paxos_create(&cfg);
    n->led = KIT_PENDING;
    n->checked = 0;
    for (size_t at = 0; at < n->journal.count; at++) {
        const struct mu_buf *e = &n->journal.v[at];
        int rc = paxos_replay(n->p, mu_buf_str(e), e->len, err);
        if (rc < 0) {
            return rc;
        }
    }
    n->id = n->p->id;
    return 0;
}

void kit_start(struct kit *k, int i)
{
    struct mu_error err;
    assert_int_equal(kit_replay(k, i, &err), 0);
    struct paxos_event ev = {.type = PAXOS_EV_START};
    step(k, i, &ev);
}

void kit_crash(struct kit *k, int i)
{
    kit_isolate(k, i);
    destroy(k, i);
    k->nodes[i].disk_status = 0;
    drop_writes(&k->nodes[i]);
}

void kit_wipe(struct kit *k, int i)
{
    assert_null(k->nodes[i].p);
    entries_release(&k->nodes[i].journal);
}

void kit_durable(struct kit *k, int i, size_t count)
{
    struct kit_node *n = &k->nodes[i];
    for (; count > 0 && n->writes.count > 0; count--) {
        struct kit_write w = n->writes.v[n->durable++];
        if (n->durable == n->writes.count) {
            n->writes.count = n->durable = 0;
        }
        struct paxos_event ev = {.type = PAXOS_EV_DURABLE, .status = n->disk_status};
        if (n->disk_status < 0) {
            entries_release(&w.v);
        } else if (w.is_rewrite) {
            entries_release(&n->journal);
            n->journal = w.v;
        } else {
            MU_VEC_PUSH(&n->journal, w.v.v[0]);
            free(w.v.v);
        }
        step(k, i, &ev);
    }
}

/* ---- network ---- */

static void tell(struct kit *k, int i, int peer, bool up)
{
    k->up[i][peer] = up;
    struct paxos_event ev = {.type = up ? PAXOS_EV_PEER_UP : PAXOS_EV_PEER_DOWN,
                             .peer = k->nodes[peer].id,
                             .address = k->nodes[peer].address};
    step(k, i, &ev);
}

void kit_connect(struct kit *k, int a, int b)
{
    if (k->nodes[a].p != NULL && k->nodes[b].p != NULL && !k->up[a][b]) {
        k->up[a][b] = k->up[b][a] = true;
        tell(k, a, b, true);
        tell(k, b, a, true);
    }
}

void kit_connect_all(struct kit *k)
{
    for (int a = 0; a < KIT_NODES; a++) {
        for (int b = 0; b < a; b++) {
            kit_connect(k, a, b);
        }
    }
}

static void drop_waiting(struct kit *k, int from, int to, int type)
{
    struct kit_message *m, *next;
    for (m = TAILQ_FIRST(&k->messages); m != NULL; m = next) {
        next = TAILQ_NEXT(m, entry);
        if (matches(from, to, type, m)) {
            remove_message(k, m);
            k->dropped++;
        }
    }
}

void kit_cut(struct kit *k, int a, int b)
{
    drop_waiting(k, a, b, KIT_ANY);
    drop_waiting(k, b, a, KIT_ANY);
    if (k->up[a][b]) {
        k->up[a][b] = k->up[b][a] = false;
        tell(k, a, b, false);
        tell(k, b, a, false);
    }
}

void kit_isolate(struct kit *k, int i)
{
    for (int other = 0; other < KIT_NODES; other++) {
        if (other != i) {
            kit_cut(k, i, other);
        }
    }
}

void kit_hold(struct kit *k, int from, int to, int type)
{
    const struct kit_rule r = {.from = from, .to = to, .type = type};
    MU_VEC_PUSH(&k->rules, r);
}

void kit_drop(struct kit *k, int from, int to, int type)
{
    const struct kit_rule r = {.drops = true, .from = from, .to = to, .type = type};
    MU_VEC_PUSH(&k->rules, r);
    drop_waiting(k, from, to, type);
}

void kit_no_rules(struct kit *k)
{
    k->rules.count = 0;
}

static struct kit_message *find(const struct kit *k, int from, int to, int type)
{
    struct kit_message *m = TAILQ_FIRST(&k->messages);
    while (m != NULL && !matches(from, to, type, m)) {
        m = TAILQ_NEXT(m, entry);
    }
    return m;
}

size_t kit_waiting(const struct kit *k, int from, int to, int type)
{
    size_t n = 0;
    const struct kit_message *m;
    TAILQ_FOREACH(m, &k->messages, entry)
    {
        n += matches(from, to, type, m);
    }
    return n;
}

static void deliver(struct kit *k, struct kit_message *m)
{
    TAILQ_REMOVE(&k->messages, m, entry);
    struct paxos_event ev = {.type = PAXOS_EV_MESSAGE,
                             .peer = m->from_id,
                             .data = mu_buf_str(&m->bytes),
                             .len = m->bytes.len};
    step(k, m->to, &ev);
    mu_buf_release(&m->bytes);
    free(m);
}

bool kit_deliver(struct kit *k, int from, int to, int type)
{
    struct kit_message *m = find(k, from, to, type);
    if (m == NULL) {
        return false;
    }
    deliver(k, m);
    return true;
}

bool kit_take(struct kit *k, int from, int to, int type, struct paxos_message *out)
{
    struct kit_message *m = find(k, from, to, type);
    if (m == NULL) {
        return false;
    }
    struct mu_error err;
    assert_int_equal(paxos_message_decode(mu_buf_str(&m->bytes), m->bytes.len, out, &err),
                     0);
    remove_message(k, m);
    return true;
}

void kit_twice(struct kit *k, int from, int to, int type)
{
    struct kit_message *last = TAILQ_LAST(&k->messages, kit_messages), *m = NULL;
    while (m != last) {
        m = m == NULL ? TAILQ_FIRST(&k->messages) : TAILQ_NEXT(m, entry);
        if (matches(from, to, type, m)) {
            add_message(k, *m, mu_buf_str(&m->bytes), m->bytes.len);
        }
    }
}

void kit_say(struct kit *k, int from, int to, struct paxos_message *m)
{
    struct mu_buf b;
    mu_buf_init(&b, SIZE_MAX / 2);
    paxos_message_encode(&b, m);
    paxos_message_release(m);
    struct paxos_event ev = {.type = PAXOS_EV_MESSAGE,
                             .peer = k->nodes[from].id,
                             .data = mu_buf_str(&b),
                             .len = b.len};
    step(k, to, &ev);
    mu_buf_release(&b);
}

/* ---- running ---- */

static bool deliver_some(struct kit *k)
{
    struct kit_message *m = TAILQ_FIRST(&k->messages);
    while (m != NULL && rule_of(k, m) != NULL) {
        m = TAILQ_NEXT(m, entry);
    }
    if (m == NULL) {
        return false;
    }
    deliver(k, m);
    return true;
}

static bool write_some(struct kit *k)
{
    bool any = false;
    for (int i = 0; i < KIT_NODES; i++) {
        struct kit_node *n = &k->nodes[i];
        if (n->p != NULL && !n->holds_disk && n->writes.count > 0) {
            kit_durable(k, i, 1);
            any = true;
        }
    }
    return any;
}

static bool work_some(struct kit *k)
{
    for (int i = 0; i < KIT_NODES; i++) {
        struct kit_node *n = &k->nodes[i];
        if (n->p != NULL && !n->holds_work && paxos_has_work(n->p)) {
            struct paxos_event ev = {.type = PAXOS_EV_WORK};
            step(k, i, &ev);
            return true;
        }
    }
    return false;
}

void kit_run(struct kit *k)
{
    size_t moves = 0;
    while (write_some(k) || deliver_some(k) || work_some(k)) {
        moves++;
        assert_true(moves < 2000000); /* the replicas must not send for ever */
    }
}

void kit_pass(struct kit *k, uint64_t ms)
{
    kit_run(k);
    for (uint64_t end = k->now_ms + ms; k->now_ms < end;) {
        k->now_ms += STEP_MS;
        for (int i = 0; i < KIT_NODES; i++) {
            struct kit_node *n = &k->nodes[i];
            if (n->p != NULL && paxos_deadline_ms(n->p) <= k->now_ms) {
                struct paxos_event ev = {.type = PAXOS_EV_TICK};
                step(k, i, &ev);
            }
        }
        kit_run(k);
    }
}

/* ---- clients ---- */

void kit_known(struct kit *k, int i, size_t masters)
{
    struct paxos_event ev = {.type = PAXOS_EV_KNOWN, .count = masters};
    step(k, i, &ev);
}

void kit_lead(struct kit *k, int i, uint64_t epoch)
{
    k->nodes[i].led = KIT_PENDING;
    struct paxos_event ev = {.type = PAXOS_EV_LEAD, .epoch = epoch, .token = epoch};
    step(k, i, &ev);
}

void kit_must_lead(struct kit *k, int i, uint64_t epoch)
{
    kit_lead(k, i, epoch);
    kit_pass(k, 3000);
    assert_int_equal(k->nodes[i].led, 0);
}

void kit_resign(struct kit *k, int i)
{
    struct paxos_event ev = {.type = PAXOS_EV_RESIGN};
    step(k, i, &ev);
}

static uint64_t append(struct kit *k, int i, const struct mu_registry_op *op)
{
    struct mu_buf b;
    mu_buf_init(&b, SIZE_MAX / 2);
    rlog_encode_batch_head(&b, k->nodes[i].p->co.epoch, 1);
    rlog_encode_op(&b, op);
    MU_VEC_PUSH(&k->answers, KIT_PENDING);
    uint64_t token = k->answers.count;
    struct paxos_event ev = {
        .type = PAXOS_EV_APPEND, .data = mu_buf_str(&b), .len = b.len, .token = token};
    step(k, i, &ev);
    mu_buf_release(&b);
    return token;
}

uint64_t kit_append(struct kit *k, int i, const char *key, const char *value)
{
    const struct mu_registry_op op = {key, value, strlen(value)};
    return append(k, i, &op);
}

uint64_t kit_append_bytes(struct kit *k, int i, const char *key, size_t len)
{
    char *value = calloc(1, len);
    const struct mu_registry_op op = {key, value, len};
    uint64_t token = append(k, i, &op);
    free(value);
    return token;
}

int kit_answer(const struct kit *k, uint64_t token)
{
    return k->answers.v[token - 1];
}

struct wanted {
    const char *key;
    struct mu_buf *out;
};

static void on_entry(void *arg, const char *key, const void *value, size_t len)
{
    struct wanted *w = arg;
    if (strcmp(key, w->key) == 0) {
        mu_buf_clear(w->out);
        mu_buf_append(w->out, value, len);
    }
}

const char *kit_get(struct kit *k, int i, const char *key)
{
    mu_buf_clear(&k->text);
    mu_buf_putc(&k->text, '-');
    struct wanted w = {key, &k->text};
    rlog_map_each(&k->nodes[i].p->state.map, on_entry, &w);
    return mu_buf_str(&k->text);
}

/* ---- queries ---- */

struct paxos_view kit_view(const struct kit *k, int i)
{
    struct paxos_view v;
    paxos_view(k->nodes[i].p, &v);
    return v;
}

enum paxos_status kit_status(const struct kit *k, int i)
{
    return kit_view(k, i).status;
}

bool kit_is_member(const struct kit *k, int i, int member)
{
    return paxos_members_find(kit_view(k, i).members, k->nodes[member].id) >= 0;
}

bool kit_votes(const struct kit *k, int i)
{
    const struct paxos *p = k->nodes[i].p;
    return p->status == PAXOS_VOTING && p->told_status == PAXOS_VOTING;
}

const char *kit_explain(struct kit *k, int i)
{
    mu_buf_clear(&k->text);
    paxos_explain(k->nodes[i].p, &k->text);
    return mu_buf_str(&k->text);
}

bool kit_said(const struct kit *k, int i, const char *text)
{
    return strstr(mu_buf_str(&k->nodes[i].log), text) != NULL;
}

void kit_forget_said(struct kit *k, int i)
{
    mu_buf_clear(&k->nodes[i].log);
}

static void put_entry(void *arg, const char *key, const void *value, size_t len)
{
    struct mu_buf *b = arg;
    mu_buf_printf(b, "%s=", key);
    mu_buf_append(b, value, len);
    mu_buf_putc(b, ';');
}

void kit_assert_same(struct kit *k, int a, int b)
{
    struct mu_buf maps[2];
    int who[2] = {a, b};
    assert_int_equal(kit_view(k, a).committed, kit_view(k, b).committed);
    for (size_t i = 0; i < 2; i++) {
        mu_buf_init(&maps[i], SIZE_MAX / 2);
        rlog_map_each(&k->nodes[who[i]].p->state.map, put_entry, &maps[i]);
    }
    assert_int_equal(maps[0].len, maps[1].len);
    assert_memory_equal(mu_buf_str(&maps[0]), mu_buf_str(&maps[1]), maps[0].len);
    mu_buf_release(&maps[0]);
    mu_buf_release(&maps[1]);
}
