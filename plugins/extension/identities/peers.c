/* See peers.h. Question and answer are {"lines", "upto": the sender's serial that the
 * lines reach}. The question also has "since", the last "upto" of that standby. */
#include "peers.h"

#include "interfaces/seats.h"

#define PEER_PATH IDN_PATH "/peer"

enum {
    ASK_MS = 900,
    ANSWER_MS = 3000,
    /* A new leader's list of the masters may not be complete at once. */
    ROLL_CALL_MS = 1000,
    /* A master that is starting may lack the route for a moment. */
    REFUSALS_MIN = 2,
};

struct peer {
    struct identities *s;
    struct plug_call *call;
    uint64_t sent, sending; /* serials of our book */
    uint64_t got;           /* a serial of its book */
    uint64_t due_ms;
    unsigned refusals;
    bool is_able, answers;
    bool is_listed; /* false outside a step: the end of the call frees the peer */
};

static json_t *changes_since(const struct idn_book *b, uint64_t serial)
{
    mu_auto_free char *policy = idn_policy_encode(&b->policy);
    json_t *lines = json_pack("[s]", policy);
    const struct mu_map_entry *e = idn_book_since(b, serial);
    for (; e != NULL && json_array_size(lines) <= IDN_BATCH; e = e->next) {
        json_array_append_new(lines, json_string(((struct idn_record *)e->value)->line));
    }
    return json_pack("{s:o, s:I}", "lines", lines, "upto",
                     (json_int_t)idn_book_serial_before(b, e));
}

static bool take_changes(struct identities *s, const json_t *message)
{
    const json_t *lines = json_object_get(message, "lines");
    bool is_good = json_is_array(lines);
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *line = json_string_value(json_array_get(lines, i));
        is_good = line != NULL && idn_book_merge(&s->book, line, strlen(line)) && is_good;
    }
    idn_wake(s);
    return is_good;
}

static void
on_question(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct identities *s = arg;
    json_auto_t *question = json_loadb(req->body, req->body_len, 0, NULL);
    if (req->principal == NULL || idn_is_shared(req->principal)) {
        plug_refuse(s->host, x, 403, "This route is for masters that have signed in.");
    } else if (!take_changes(s, question)) {
        plug_refuse(s->host, x, 400, "This master cannot read the records.");
    } else {
        s->has_followed = true;
        plug_reply(s->host, x, 200,
                   changes_since(&s->book, (uint64_t)plug_number(question, "since")));
    }
}

int idn_peers_serve(struct identities *s, struct mu_error *err)
{
    static const struct plug_route rows[] = {
        {"POST", PEER_PATH, MU_ACTION_REGISTER_MASTERS,
         PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY, on_question},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = s};
    return plug_routes_add(&s->routes, &table, err);
}

static void on_peer_answer(void *arg, const struct mu_http_answer *a)
{
    struct peer *p = arg;
    struct identities *s = p->s;
    json_auto_t *answer = a->status == 200 ? json_loads(a->body, 0, NULL) : NULL;
    p->call = NULL;
    p->answers = take_changes(s, answer);
    if (p->answers) {
        p->is_able = true;
        p->refusals = 0;
        p->sent = p->sending;
        p->got = (uint64_t)plug_number(answer, "upto");
    } else if (a->status == 404) {
        p->is_able = false;
        p->refusals++;
    }
    if (!p->is_listed) {
        free(p);
    }
}

static void ask_peer(struct peer *p, const struct mu_member *m)
{
    struct identities *s = p->s;
    mu_auto_free char *address = plug_master_address(m);
    json_auto_t *question = changes_since(&s->book, p->sent);
    json_object_set_new(question, "since", json_integer((json_int_t)p->got));
    mu_auto_free char *body = json_dumps(question, JSON_COMPACT);
    const struct plug_question q = {"POST", PEER_PATH, body, .timeout_ms = ANSWER_MS};
    p->sending = (uint64_t)plug_number(question, "upto");
    p->due_ms = idn_now(s) + ASK_MS;
    p->call = plug_ask_master(&s->calls, address, &q, on_peer_answer, p);
}

struct roll {
    struct identities *s;
    int64_t able, away; /* `able` includes this master */
    bool has_unable;
};

static void on_member(void *arg, const void *data)
{
    struct roll *roll = arg;
    struct identities *s = roll->s;
    const struct mu_member_row *row = data;
    const struct mu_member *m = row->member;
    roll->away += row->state == MU_MEMBER_AWAY;
    if (row->state != MU_MEMBER_STANDS_BY || m->id == NULL || m->hostname == NULL) {
        return;
    }
    struct peer *p = mu_map_get(&s->peers, m->id);
    if (p == NULL) {
        p = MU_NEW(struct peer);
        p->s = s;
        (void)mu_map_add(&s->peers, m->id, p);
    }
    p->is_listed = true;
    if (p->call == NULL &&
        (idn_now(s) >= p->due_ms || (p->answers && p->sent != s->book.serial))) {
        ask_peer(p, m);
    }
    roll->able += p->is_able;
    s->has_doubtful_peer = s->has_doubtful_peer || !p->is_able;
    if (p->refusals >= REFUSALS_MIN) {
        roll->has_unable = true;
        (void)mu_fail(
            &s->obstacle, MU_E_UNSUPPORTED,
            "the master %.100s:%u lacks --secure_dir or the extension identities",
            m->hostname, m->port);
    }
}

/* A master that is away may come back with --no-identities. */
static int64_t count_masters(const struct roll *roll)
{
    const struct identities *s = roll->s;
    const struct plug_seats *seats = plug_seats_find(s->host);
    int64_t seen = 1 + (int64_t)s->peers.count + (seats != NULL ? 0 : roll->away);
    int64_t planned =
        seats != NULL ? seats->count : 2 * mu_core_flag(s->core, "quorum").number - 1;
    return seen > planned ? seen : planned;
}

static void judge_masters(const struct roll *roll)
{
    struct identities *s = roll->s;
    struct idn_fact *masters = &s->book.policy.masters;
    int64_t count = count_masters(roll);
    if (roll->has_unable) {
        return; /* the obstacle names that master */
    }
    if (roll->able < count) {
        (void)mu_fail(&s->obstacle, MU_E_UNAVAILABLE, "only %d of %d masters respond",
                      (int)roll->able, (int)count);
    } else if (idn_now(s) - s->leads_since_ms >= ROLL_CALL_MS) {
        idn_book_set(&s->book, masters, IDN_MASTERS_ABLE, s->host->wall_ms(s->host));
    }
}

void idn_peers_step(struct identities *s)
{
    struct roll roll = {.s = s, .able = 1};
    s->obstacle.code = 0;
    s->has_doubtful_peer = false;
    mu_map_foreach (e, &s->peers) {
        ((struct peer *)e->value)->is_listed = false;
    }
    bool has_roll =
        s->leads && s->core->query(s->core, MU_Q_MASTERS, NULL, on_member, &roll) >= 0;
    mu_map_foreach_safe (e, &s->peers) {
        struct peer *p = e->value;
        if (p->is_listed) {
            continue;
        }
        (void)mu_map_remove(&s->peers, e->key);
        if (p->call != NULL) {
            plug_call_cancel(p->call);
        } else {
            free(p);
        }
    }
    if (has_roll) {
        judge_masters(&roll);
    }
}

bool idn_peers_have(const struct identities *s, uint64_t serial)
{
    mu_map_foreach (e, &s->peers) {
        const struct peer *p = e->value;
        if (p->answers && p->sent < serial) {
            return false;
        }
    }
    return true;
}
