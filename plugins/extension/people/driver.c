/* See driver.h. */
#include "driver.h"

#include <inttypes.h>
#include <stdio.h>

#include <muster/notices.h>

#include "base/hash.h"

enum { FORGET_MS = 500, TIDY_MS = 60 * 1000, USE_MS = 3600 * 1000, USES_MAX = 200 };

int64_t ppl_now(const struct people *p)
{
    return p->host->wall_ms(p->host);
}

/* ---- the store ---- */

static bool on_entry(void *arg, const char *key, const char *value, size_t len)
{
    struct people *p = arg;
    json_auto_t *record = json_loadb(value, len, 0, NULL);
    return ppl_book_set(&p->book, key, record);
}

void ppl_on_loaded(void *arg, bool is_restored)
{
    struct people *p = arg;
    (void)is_restored; /* the book knows, also if this leader dies at once */
    ppl_book_release(&p->book);
    p->last_asker[0] = '\0';
    if (!plug_records_load(&p->records, "", on_entry, p,
                           "a record is damaged, or of a later version")) {
        ppl_book_release(&p->book);
    }
    p->code_key = ppl_random(PPL_HEX_DIGITS);
    (void)json_object_clear(p->approvals);
}

/* The book stays for a moment, so that admitted requests can get their answers. */
void ppl_on_lost(void *arg)
{
    struct people *p = arg;
    p->forget_ms = p->host->now_ms(p->host) + FORGET_MS;
}

int ppl_check_lead(const struct people *p, struct mu_error *err)
{
    /* The store refuses as soon as another master may lead. */
    int rc = p->is_running ? plug_records_check(&p->records, err) : 0;
    return rc < 0 ? rc
           : p->is_running && p->records.is_loaded
               ? 0
               : mu_fail(err, MU_E_UNAVAILABLE, "the users are not loaded");
}

static void run_turns(struct people *p)
{
    if (p->is_in_turn) {
        return;
    }
    p->is_in_turn = true;
    while (p->change == NULL && p->turns.count > 0) {
        struct ppl_waiter w = p->turns.v[0];
        MU_VEC_REMOVE(&p->turns, 0);
        w.cb(w.arg);
    }
    p->is_in_turn = false;
}

void ppl_take_turn(struct people *p, mu_cb cb, void *arg)
{
    MU_VEC_PUSH(&p->turns, ((struct ppl_waiter){cb, arg}));
    run_turns(p);
}

static void on_committed(void *arg, int status, const char *text)
{
    struct people *p = arg;
    const char *key;
    json_t *record;
    json_auto_t *change = p->change;
    p->last_asker[0] = '\0';
    if (status == 0) {
        json_object_foreach (change, key, record) {
            (void)ppl_book_set(&p->book, key, record); /* this version has made it */
        }
    }
    /* Answer first, because the change may end the rights of its own request. */
    if (p->stored_cb != NULL) {
        p->stored_cb(p->stored_arg, status < 0 ? MU_E_UNAVAILABLE : 0, text);
    }
    p->gate->recheck(p->gate_instance);
    p->change = NULL;
    run_turns(p);
}

void ppl_commit(struct people *p, json_t *change, mu_registry_done_cb cb, void *arg)
{
    MU_PRE(p->is_in_turn && p->change == NULL);
    if (json_object_get(change, "head") == NULL) {
        ppl_seal(&p->book, change, ppl_random(16).s, false);
    }
    p->change = change;
    p->stored_cb = cb;
    p->stored_arg = arg;
    struct mu_error err;
    int rc = ppl_check_lead(p, &err);
    if (rc < 0) {
        on_committed(p, rc, err.text);
        return;
    }
    struct plug_batch batch = {0};
    const char *key;
    const json_t *record;
    json_object_foreach (change, key, record) {
        plug_batch_put(&batch, key, record);
    }
    plug_records_commit(&p->records, &batch, on_committed, p);
}

/* Store the last uses of tokens, and delete old records. */
static void tidy(void *arg)
{
    struct people *p = arg;
    json_auto_t *change = json_object();
    const char *id;
    json_t *time;
    void *next;
    json_object_foreach_safe (p->uses, next, id, time) {
        json_t *token = ppl_token(&p->book, id);
        if (token == NULL) {
            (void)json_object_del(p->uses, id);
        } else if (json_integer_value(time) >
                       plug_get_number(token, TOKEN.used) + USE_MS &&
                   json_object_size(change) < USES_MAX) {
            token = json_copy(token);
            (void)json_object_set(token, "used", time);
            ppl_put(change, PPL_TOKENS, id, token);
        }
    }
    ppl_sweep(&p->book, change, ppl_now(p));
    if (json_object_size(change) > 0) {
        ppl_commit(p, json_incref(change), NULL, NULL);
    }
}

void ppl_tick(struct people *p)
{
    uint64_t now_ms = p->host->now_ms(p->host);
    (void)json_object_clear(p->makers);
    p->last_asker[0] = '\0';
    if (!p->records.is_loaded && now_ms >= p->forget_ms) {
        ppl_book_release(&p->book);
    } else if (p->records.is_loaded && now_ms >= p->tidy_ms) {
        p->tidy_ms = now_ms + TIDY_MS;
        ppl_take_turn(p, tidy, p);
    }
}

/* ---- tokens ---- */

char *ppl_mint(struct people *p, json_t *change, json_t *record, int64_t lifetime_ms)
{
    struct ppl_hex id;
    do {
        id = ppl_random(PPL_ID_DIGITS);
    } while (ppl_token(&p->book, id.s) != NULL ||
             json_object_get(p->book.shelves[PPL_GONE], id.s) != NULL);
    char *token =
        mu_xasprintf(MU_TOKEN_PREFIX "%s_%s", id.s, ppl_random(PPL_HEX_DIGITS).s);
    const json_t *user = ppl_user_of(&p->book, plug_get_text(record, TOKEN.maker));
    json_int_t now_ms = ppl_now(p);
    (void)json_object_update_new(
        record, json_pack("{s:s,s:s,s:s,s:I,s:I}", "id", id.s, "hash",
                          ppl_sha256(token).s, "owner", plug_get_text(user, USER.id),
                          "created", now_ms, "expires", now_ms + lifetime_ms));
    ppl_put(change, PPL_TOKENS, id.s, json_incref(record));
    return token;
}

/* A name of --credentials counts only if --acls gives it all that the role has.
 * Otherwise, it could make a user with more rights than its own. */
bool ppl_is_admin(const struct people *p, const char *principal)
{
    static const struct ppl_rights admin = {PPL_ADMIN, "", "", ""};
    bool may = true;
    for (enum mu_action a = MU_ACTION_READ; may && a <= MU_ACTION_RESTORE_VOLUMES; a++) {
        may = !ppl_rights_allow(&admin, a, NULL, false) ||
              p->host->may(p->host, principal, a, NULL);
    }
    return may;
}

enum ppl_token_state ppl_state(struct people *p, const json_t *token)
{
    enum ppl_token_state state = ppl_state_of(&p->book, token, ppl_now(p));
    const char *maker = plug_get_text(token, TOKEN.maker);
    if (state > PPL_EXPIRING || !plug_has_text(token, TOKEN.owner, "")) {
        return state;
    }
    if (json_object_get(p->makers, maker) == NULL) {
        (void)json_object_set_new(
            p->makers, maker,
            json_boolean(p->gate->has_name(p->gate_instance, maker) &&
                         ppl_is_admin(p, maker)));
    }
    return json_is_true(json_object_get(p->makers, maker)) ? state : PPL_SUSPENDED;
}

json_t *ppl_find(const struct people *p, const char *token)
{
    json_t *record = ppl_token(&p->book, token + strnlen(token, strlen(MU_TOKEN_PREFIX)));
    return ppl_is_same(ppl_sha256(token).s, plug_get_text(record, TOKEN.hash)) ? record
                                                                               : NULL;
}

/* The token's id, and then a hash of the rights of its user. Its own never change. */
static uint64_t ticket_of(const struct people *p, const json_t *token)
{
    struct ppl_rights r =
        ppl_rights_of(ppl_user_of(&p->book, plug_get_text(token, TOKEN.maker)));
    const char *const lists[] = {r.apps, r.hosts, r.ports};
    uint64_t id = 0, hash = r.role;
    for (const char *at = plug_get_text(token, TOKEN.id); *at != '\0'; at++) {
        id = id << 4 | (uint64_t)(*at <= '9' ? *at - '0' : *at - 'a' + 10);
    }
    for (size_t i = 0; i < MU_COUNT_OF(lists); i++) {
        hash = mu_hash64(hash, lists[i], strlen(lists[i]));
    }
    return id << 32 | (uint32_t)hash;
}

int ppl_identify(struct people *p,
                 const char *token,
                 struct mu_identity *out,
                 struct mu_error *err)
{
    const json_t *t = ppl_find(p, token);
    enum ppl_token_state state = ppl_state(p, t);
    /* Only the holder of the right secret learns more than that it is wrong. */
    if (state > PPL_EXPIRING) {
        return mu_fail(err, MU_E_INVALID, "%s",
                       state == PPL_REVOKED   ? PPL_WRONG_TOKEN
                       : state == PPL_EXPIRED ? "the token has expired"
                       : p->book.is_suspended
                           ? PPL_IS_SUSPENDED
                           : "the maker of the token is no administrator any more");
    }
    *out = (struct mu_identity){plug_get_text(t, TOKEN.maker), ticket_of(p, t)};
    if (ppl_is_pipeline(t)) {
        const char *id = plug_get_text(t, TOKEN.id);
        (void)snprintf(p->principal, sizeof(p->principal), MU_PRINCIPAL_TOKEN "%s-%s",
                       plug_get_text(t, TOKEN.name), id);
        (void)json_object_set_new(p->uses, id, json_integer(ppl_now(p)));
        out->principal = p->principal;
    }
    return 0;
}

bool ppl_is_valid(struct people *p, uint64_t ticket)
{
    char id[PPL_ID_DIGITS + 1];
    (void)snprintf(id, sizeof(id), "%08" PRIx32, (uint32_t)(ticket >> 32));
    const json_t *t = ppl_token(&p->book, id);
    return ppl_state(p, t) <= PPL_EXPIRING && ticket_of(p, t) == ticket;
}

struct ppl_grant ppl_grant_of(struct people *p, const char *principal)
{
    if (strncmp(principal, MU_PRINCIPAL_TOKEN, strlen(MU_PRINCIPAL_TOKEN)) != 0) {
        return (struct ppl_grant){
            p->book.is_suspended ? NULL : ppl_user_of(&p->book, principal), NULL};
    }
    const char *hyphen = strrchr(principal, '-');
    const json_t *t = hyphen != NULL ? ppl_token(&p->book, hyphen + 1) : NULL;
    return (struct ppl_grant){ppl_state(p, t) <= PPL_EXPIRING ? t : NULL,
                              ppl_user_of(&p->book, plug_get_text(t, TOKEN.maker))};
}

/* ---- answers ---- */

static void end_call(struct ppl_call *c)
{
    json_decref(c->body);
    json_decref(c->user);
    json_decref(c->answer);
    free(c->news);
    free(c);
}

void ppl_announce(const struct ppl_call *c, const char *news)
{
    const struct mu_notice n = {sizeof(n), "change", news,
                                .principal = c->req->principal};
    mu_notice_tell(c->p->host, &n);
    c->p->host->log(c->p->host, MU_INFO, "users or tokens changed",
                    "principal=%s from=%s what=%s",
                    n.principal != NULL ? n.principal : "-", c->req->peer, news);
}

void ppl_answer(struct ppl_call *c, int status, json_t *body)
{
    plug_reply(c->p->host, c->x, status, body);
    end_call(c);
}

void ppl_answer_no(struct ppl_call *c, int status, const char *fmt, ...)
{
    char text[1024];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    plug_refuse(c->p->host, c->x, status, "%s", text);
    end_call(c);
}

static void on_stored(void *arg, int status, const char *text)
{
    struct ppl_call *c = arg;
    if (status < 0) {
        ppl_answer_no(c, 503, "The registry has not confirmed the change: %s.", text);
        return;
    }
    ppl_announce(c, c->news);
    ppl_answer(c, c->status, mu_steal(&c->answer));
}

void ppl_answer_stored(
    struct ppl_call *c, json_t *change, int status, json_t *body, char *news)
{
    c->status = status;
    c->answer = body;
    c->news = news;
    ppl_commit(c->p, change, on_stored, c);
}
