/* See peers.h. */
#include "peers.h"

#include <errno.h>
#include <stdio.h>

enum {
    BELIEVE_MS = 500,
    RETRY_MS = 50,
    WAIT_MS = 10 * 1000, /* for a leader */
    /* An admitted request outlasts an election, but not a long time without a leader. */
    OUTLAST_MS = 30 * 1000,
    /* After this time, another master may lead. A password can wait in a queue. */
    TOKEN_TIMEOUT_MS = 2000,
    TIMEOUT_MS = 20 * 1000,
    EXCUSE_MS = 30 * 1000, /* for a master that has not answered */
    QUESTIONS_MAX = 256,   /* about tokens, and as many others */
    GUEST_QUESTIONS_MAX = 32,
    GUESTS_MAX = 4096,
    WAITERS_MAX = 1024,
};

struct ppl_question {
    struct people *p;
    mu_session_cb cb;
    void *arg;
    bool is_about_token;
};

static void on_answer(void *arg, const struct mu_http_answer *a)
{
    mu_auto_free struct ppl_question *q = arg;
    struct people *p = q->p;
    p->token_questions -= q->is_about_token;
    json_auto_t *body = a->status == 200 ? json_loads(a->body, 0, NULL) : NULL;
    int status;
    const char *text;
    if (json_unpack(body, "{s:i,s:s}", "status", &status, "text", &text) == 0 &&
        status <= 0) {
        q->cb(q->arg, status, text);
    } else if (a->status == 403 || a->status == 404 || a->status == 409) {
        q->cb(q->arg, MU_E_UNSUPPORTED,
              "has other flags for signing in. Give all masters the same flags");
    } else {
        q->cb(q->arg, MU_E_UNAVAILABLE,
              a->status < 0 ? a->error_text : mu_http_status_text(a->status));
    }
}

/* Without an address, this asks the leader. */
static void
ask(struct people *p, const char *address, json_t *question, mu_session_cb cb, void *arg)
{
    mu_auto_free char *body = json_dumps(question, JSON_COMPACT);
    bool is_about_token = ppl_has(question, "ask", "token");
    bool is_quick = is_about_token || ppl_has(question, "ask", "hello");
    json_decref(question);
    /* Strangers can sign in and out, and must not use up the questions about tokens. */
    size_t alike =
        is_about_token ? p->token_questions : p->questions.count - p->token_questions;
    if (!p->is_running || alike >= QUESTIONS_MAX) {
        cb(arg, MU_E_UNAVAILABLE,
           !p->is_running ? "this master stops" : "too many people sign in at once");
        return;
    }
    const struct plug_question request = {"POST", PPL_PEER_PATH, body,
                                          .timeout_ms =
                                              is_quick ? TOKEN_TIMEOUT_MS : TIMEOUT_MS};
    struct ppl_question *q = MU_NEW(struct ppl_question);
    *q = (struct ppl_question){p, cb, arg, is_about_token};
    p->token_questions += is_about_token;
    if (address != NULL) {
        plug_ask_master(&p->questions, address, &request, on_answer, q);
    } else {
        plug_ask_leader(&p->questions, &request, on_answer, q);
    }
}

/* A leader without its book asks itself, and so gets the reason. */
void ppl_ask_leader(struct people *p, json_t *question, mu_session_cb cb, void *arg)
{
    ask(p, NULL, question, cb, arg);
}

/* ---- masters without this plugin ---- */

struct probe {
    struct ppl_call *c;
    mu_cb cb;
    char *address;
    char id[64], name[300];
};

static bool must_ask_master(const struct people *p, const char *id)
{
    const json_t *known = json_object_get(p->able_masters, id);
    return !json_is_true(known) &&
           p->host->now_ms(p->host) >= (uint64_t)json_integer_value(known);
}

static void on_member(void *arg, const void *row)
{
    const struct mu_member_row *r = row;
    struct probe *probe = arg;
    const struct mu_member *m = r->member;
    if (probe->address != NULL || r->state != MU_MEMBER_STANDS_BY) {
        return;
    }
    (void)snprintf(probe->id, sizeof(probe->id), "%s", m->id);
    (void)snprintf(probe->name, sizeof(probe->name), "%s:%u", m->hostname, m->port);
    probe->address =
        must_ask_master(probe->c->p, probe->id) ? plug_master_address(m) : NULL;
}

static void on_probed(void *arg, int status, const char *text)
{
    mu_auto_free struct probe *probe = arg;
    if (status == 0) {
        (void)json_object_set_new_nocheck(probe->c->p->able_masters, probe->id,
                                          json_true());
        ppl_check_masters(probe->c, probe->cb);
    } else if (status == MU_E_UNSUPPORTED) {
        ppl_answer_no(probe->c, 409,
                      "Users and tokens need all masters. The master %s %s.", probe->name,
                      text);
    } else if (probe->c->p->is_running) {
        /* The election lists a dead master for some seconds more. It counts as one that
         * is away, and nobody asks those. */
        const struct mu_host *host = probe->c->p->host;
        (void)json_object_set_new_nocheck(
            probe->c->p->able_masters, probe->id,
            json_integer((json_int_t)host->now_ms(host) + EXCUSE_MS));
        ppl_check_masters(probe->c, probe->cb);
    } else {
        ppl_answer_no(probe->c, 503,
                      "The master %s does not say whether it knows users and tokens: %s. "
                      "Try again.",
                      probe->name, text);
    }
}

/* A version number would not tell of --no-people. A master's id lasts until it stops. */
void ppl_check_masters(struct ppl_call *c, mu_cb cb)
{
    struct probe probe = {.c = c, .cb = cb};
    (void)c->p->core->query(c->p->core, MU_Q_MASTERS, NULL, on_member, &probe);
    mu_auto_free char *address = mu_steal(&probe.address);
    if (address == NULL) {
        cb(c);
    } else {
        ask(c->p, address, json_pack("{s:s}", "ask", "hello"), on_probed,
            mu_xmemdup(&probe, sizeof(probe)));
    }
}

/* ---- guests ---- */

/* p->guests has them by the hashes of their tokens. p->known has those with facts, the
 * newest last. */
struct guest {
    struct people *p;
    const char *key;
    char *token;
    json_t *facts; /* of ppl_vouch() */
    struct mu_error refusal;
    uint64_t asked_ms, told_ms, open_ms, give_up_ms;
    bool is_asking, is_told_now;
    MU_VEC(struct ppl_waiter) waiters;
    size_t timely; /* so many waiters came in time to believe the next answer */
};

int ppl_vouch(struct people *p, const char *token, char **out_text)
{
    struct mu_identity who;
    struct mu_error err;
    int rc = ppl_identify(p, token, &who, &err);
    if (rc < 0) {
        *out_text = mu_xstrdup(err.text);
        return rc;
    }
    struct ppl_grant g = ppl_grant_of(p, who.principal);
    json_auto_t *facts =
        json_pack("{s:s,s:I,s:o,s:o*}", "principal", who.principal, "ticket",
                  (json_int_t)who.ticket, "own", ppl_row(g.own), "maker",
                  g.maker != NULL ? ppl_row(g.maker) : NULL);
    *out_text = json_dumps(facts, JSON_COMPACT);
    return 0;
}

static uint64_t now_of(const struct people *p)
{
    return p->host->now_ms(p->host);
}

int ppl_guest_identify(struct people *p,
                       const char *token,
                       struct mu_identity *out,
                       struct mu_error *err)
{
    struct guest *g = mu_map_get(&p->guests, ppl_sha256(token).s);
    if (g == NULL || !(g->is_told_now || now_of(p) < g->told_ms + BELIEVE_MS)) {
        return mu_fail(err, -EAGAIN, "only the leader can check a token%s%s",
                       g != NULL && g->refusal.code == MU_E_UNSUPPORTED ? ", and it "
                                                                        : ": ",
                       g != NULL ? g->refusal.text : "this master cannot ask it now");
    }
    if (g->facts == NULL) {
        return mu_fail(err, MU_E_INVALID, "%s", g->refusal.text);
    }
    g->open_ms = now_of(p);
    *out = (struct mu_identity){plug_text(g->facts, "principal"),
                                (uint64_t)plug_number(g->facts, "ticket")};
    return 0;
}

bool ppl_guest_is_valid(struct people *p, uint64_t ticket)
{
    mu_map_foreach (e, &p->known) {
        struct guest *g = e->value;
        if ((uint64_t)plug_number(g->facts, "ticket") == ticket &&
            now_of(p) < g->told_ms + OUTLAST_MS) {
            g->open_ms = now_of(p);
            return true;
        }
    }
    return false;
}

struct ppl_grant ppl_guest_grant(const struct people *p, const char *principal)
{
    for (const struct mu_map_entry *e = p->known.last; e != NULL; e = e->prev) {
        const json_t *facts = ((const struct guest *)e->value)->facts;
        if (ppl_has(facts, "principal", principal)) {
            return (struct ppl_grant){json_object_get(facts, "own"),
                                      json_object_get(facts, "maker")};
        }
    }
    return (struct ppl_grant){0};
}

static void release_waiters(struct guest *g, size_t count)
{
    g->timely = 0;
    while (count-- > 0) {
        struct ppl_waiter w = g->waiters.v[0];
        MU_VEC_REMOVE(&g->waiters, 0);
        w.cb(w.arg);
    }
}

static void on_retry(void *arg)
{
    ((struct people *)arg)->retry = NULL;
    ppl_guests_settle(arg);
}

static void settle_later(struct people *p)
{
    if (p->retry == NULL && p->is_running && p->guests.count > 0) {
        p->retry = p->host->timer_start(p->host, RETRY_MS, on_retry, p);
    }
}

static void on_vouched(void *arg, int status, const char *text)
{
    struct guest *g = arg;
    struct people *p = g->p;
    g->is_asking = false;
    (void)mu_fail(&g->refusal, status < 0 ? status : -EAGAIN, "%s",
                  status < 0 ? text : "it has not responded");
    if (status == 0 || status == MU_E_INVALID) {
        (void)mu_map_remove(&p->known, g->key);
        json_decref(g->facts);
        g->facts = status == 0 ? json_loads(text, 0, NULL) : NULL;
        if (g->facts != NULL) {
            (void)mu_map_put(&p->known, g->key, g);
        }
        /* A revocation may have followed the question at once. */
        g->told_ms = g->asked_ms;
        g->is_told_now = true;
    }
    if (g->is_told_now || status == MU_E_UNSUPPORTED) {
        release_waiters(g, status == 0 ? g->timely : g->waiters.count);
        g->give_up_ms = now_of(p) + WAIT_MS;
    }
    g->is_told_now = false;
}

static void ask_about(struct guest *g)
{
    /* A flood of wrong tokens must not keep the known ones waiting, or pass a new one
     * that waits. */
    if (g->is_asking) {
        g->timely =
            now_of(g->p) < g->asked_ms + BELIEVE_MS ? g->waiters.count : g->timely;
    } else if (g->facts == NULL &&
               (g->p->has_backlog || g->p->token_questions >= GUEST_QUESTIONS_MAX)) {
        g->p->has_backlog = true;
    } else {
        g->timely = g->waiters.count;
        g->is_asking = true;
        g->asked_ms = now_of(g->p);
        ppl_ask_leader(
            g->p, json_pack("{s:s,s:o}", "ask", "token", "secret", plug_string(g->token)),
            on_vouched, g);
    }
}

void ppl_guest_learn(void *instance, const char *token, mu_cb cb, void *arg)
{
    struct people *p = instance;
    struct ppl_hex key = ppl_sha256(token);
    struct guest *g = mu_map_get(&p->guests, key.s);
    if (!p->is_running ||
        (g != NULL ? g->waiters.count >= WAITERS_MAX : p->guests.count >= GUESTS_MAX)) {
        cb(arg);
        return;
    }
    if (g == NULL) {
        g = MU_NEW(struct guest);
        *g = (struct guest){p, mu_map_add(&p->guests, key.s, g), mu_xstrndup(token, 100),
                            .refusal = {-EAGAIN, "it has not responded"}};
    }
    if (g->waiters.count == 0) {
        g->give_up_ms = now_of(p) + WAIT_MS;
    }
    MU_VEC_PUSH(&g->waiters, ((struct ppl_waiter){cb, arg}));
    ask_about(g);
    settle_later(p);
}

void ppl_guests_settle(void *arg)
{
    struct people *p = arg;
    bool needs_none = !p->is_running || ppl_check_lead(p, NULL) == 0;
    p->has_backlog = false;
    mu_map_foreach_safe (e, &p->guests) {
        struct guest *g = e->value;
        uint64_t now_ms = now_of(p);
        if (needs_none || now_ms >= g->give_up_ms) {
            release_waiters(g, g->waiters.count);
        }
        bool is_kept =
            !needs_none && g->facts != NULL && now_ms < g->told_ms + OUTLAST_MS;
        if (g->waiters.count > 0 ||
            (is_kept && g->open_ms > g->told_ms && now_ms >= g->asked_ms + BELIEVE_MS)) {
            ask_about(g);
        } else if (!is_kept && !g->is_asking) {
            (void)mu_map_remove(&p->known, g->key);
            (void)mu_map_remove(&p->guests, g->key);
            json_decref(g->facts);
            explicit_bzero(g->token, strlen(g->token));
            free(g->token);
            free(g->waiters.v);
            free(g);
        }
    }
    settle_later(p);
}

void ppl_peers_stop(struct people *p)
{
    p->host->timer_cancel(p->host, mu_steal(&p->retry));
    plug_calls_stop(&p->questions);
    ppl_guests_settle(p);
}
