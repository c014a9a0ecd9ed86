/* See sign_in.h. */
#include "sign_in.h"

#include <ctype.h>

#include <muster/time.h>

#include "credentials/digest.h"

enum { SESSIONS_MAX = 10, APPROVAL_MS = 60 * 1000, CODE_BODY = 9, CODE_LEN = 12 };

/* Add a token that acts as the user. It pushes out the oldest one of its kind. */
static char *add_session(struct people *p,
                         json_t *change,
                         const json_t *user,
                         const char *kind,
                         int64_t lifetime_ms)
{
    const char *id;
    const json_t *t, *oldest = NULL;
    size_t count = 0;
    json_object_foreach (p->book.shelves[PPL_TOKENS], id, t) {
        if (plug_has_text(t, TOKEN.owner, plug_get_text(user, USER.id)) &&
            plug_has_text(t, TOKEN.kind, kind)) {
            oldest = count++ == 0 || plug_get_number(t, TOKEN.created) <
                                         plug_get_number(oldest, TOKEN.created)
                         ? t
                         : oldest;
        }
    }
    if (count >= SESSIONS_MAX) {
        ppl_put(change, PPL_TOKENS, plug_get_text(oldest, TOKEN.id), NULL);
    }
    json_auto_t *record =
        json_pack("{s:s,s:s+,s:s,s:s}", "kind", kind, "maker", MU_PRINCIPAL_USER,
                  plug_get_text(user, USER.name), "stamp",
                  plug_get_text(user, USER.stamp), "era", ppl_era(&p->book));
    return ppl_mint(p, change, record, lifetime_ms);
}

/* ---- sessions ---- */

struct visit {
    struct people *p;
    mu_session_cb cb;
    void *arg;
    json_t *user; /* the record at the beginning */
    char *token;
};

static struct visit *
visit_create(struct people *p, const char *name, mu_session_cb cb, void *arg)
{
    const struct visit v = {p, cb, arg, json_incref(ppl_user(&p->book, name)), NULL};
    return mu_xmemdup(&v, sizeof(v));
}

static void finish(void *arg, int status, const char *text)
{
    mu_auto_free struct visit *v = arg;
    v->cb(v->arg, status, status == 0 ? v->token : text);
    json_decref(v->user);
    free(v->token);
}

static void open_session(void *arg)
{
    struct visit *v = arg;
    struct people *p = v->p;
    const json_t *user = ppl_user(&p->book, plug_get_text(v->user, USER.name));
    struct mu_error err;
    if (ppl_check_lead(p, &err) < 0) {
        finish(v, err.code, err.text);
    } else if (user == NULL ||
               !plug_has_text(user, USER.stamp, plug_get_text(v->user, USER.stamp))) {
        finish(v, MU_E_INVALID, "there is no such user"); /* or it was reset meanwhile */
    } else if (p->book.is_suspended) {
        finish(v, MU_E_UNAVAILABLE, PPL_IS_SUSPENDED);
    } else {
        json_t *change = json_object();
        v->token =
            add_session(p, change, user, "session", MU_SESSION_SECONDS * INT64_C(1000));
        ppl_commit(p, change, finish, v);
    }
}

void ppl_start_session(void *instance, const char *name, mu_session_cb cb, void *arg)
{
    ppl_take_turn(instance, open_session, visit_create(instance, name, cb, arg));
}

static void on_password_hashed(void *arg, const char *hash)
{
    struct visit *v = arg;
    if (hash == NULL) {
        finish(v, MU_E_LIMIT, "too many people sign in at once, try again");
    } else if (!ppl_is_same(hash, ppl_password_of(&v->p->book, v->user))) {
        finish(v, MU_E_INVALID, "");
    } else {
        ppl_take_turn(v->p, open_session, v);
    }
}

/* The password of an unknown name is hashed too, and so takes as long. */
void ppl_sign_in(
    struct people *p, const char *name, const char *password, mu_session_cb cb, void *arg)
{
    struct visit *v = visit_create(p, name, cb, arg);
    ppl_hash_password(&p->hasher, password, plug_get_text(v->user, USER.hash),
                      on_password_hashed, v);
}

static void close_session(void *arg)
{
    struct visit *v = arg;
    const json_t *t = ppl_find(v->p, v->token);
    struct mu_error err = {0};
    if (ppl_check_lead(v->p, &err) < 0 || t == NULL) {
        finish(v, err.code, err.text);
    } else if (ppl_is_pipeline(t)) {
        finish(v, MU_E_INVALID,
               "the token of a pipeline is revoked with 'muster token revoke'");
    } else {
        json_t *change = json_object();
        ppl_put(change, PPL_TOKENS, plug_get_text(t, TOKEN.id), NULL);
        ppl_commit(v->p, change, finish, v);
    }
}

void ppl_sign_out(struct people *p, const char *token, mu_session_cb cb, void *arg)
{
    if (ppl_find(p, token) == NULL) { /* strangers do not get into the queue */
        cb(arg, 0, "");
        return;
    }
    struct visit *v = visit_create(p, "", cb, arg);
    v->token = mu_xstrdup(token);
    ppl_take_turn(p, close_session, v);
}

/* ---- invitations ---- */

/* An invitation is a secret, followed by the user's name. */
json_t *ppl_invite(struct people *p, json_t *user)
{
    mu_auto_free char *secret = mu_xasprintf("%s%s", ppl_random(PPL_HEX_DIGITS).s,
                                             plug_get_text(user, USER.name));
    (void)json_object_update_new(user, json_pack("{s:s,s:s,s:{s:s,s:s,s:I}}", "hash", "",
                                                 "stamp", ppl_random(16).s, "invitation",
                                                 "hash", ppl_sha256(secret).s, "era",
                                                 ppl_era(&p->book), "expires",
                                                 (json_int_t)ppl_now(p) + PPL_DAY_MS));
    return json_sprintf("/#/welcome/%s", secret);
}

/* Return the invited user, or refuse the call. */
static json_t *invited(struct ppl_call *c)
{
    const struct ppl_book *b = &c->p->book;
    const char *secret = plug_text(c->body, "invitation");
    json_t *user = ppl_user(b, secret + strnlen(secret, PPL_HEX_DIGITS));
    const json_t *i = plug_get(user, USER.invitation);
    if (ppl_is_same(ppl_sha256(secret).s, plug_get_text(i, INVITATION.hash)) &&
        !b->is_suspended && plug_has_text(i, INVITATION.era, ppl_era(b)) &&
        ppl_now(c->p) < plug_get_number(i, INVITATION.expires)) {
        return user;
    }
    ppl_answer_no(c, 403,
                  "This link is wrong, used or older than a day. An admin makes a new "
                  "one with 'muster user set NAME --reset'.");
    return NULL;
}

/* Another request may have used the link while the password was hashed. */
static void set_password(void *arg)
{
    struct ppl_call *c = arg;
    json_t *user = json_copy(invited(c));
    if (user != NULL) {
        const char *name = plug_get_text(user, USER.name);
        json_t *change = json_object();
        ppl_set(user, "hash", plug_text(c->body, "hash"));
        (void)json_object_del(user, "invitation");
        ppl_put(change, PPL_USERS, name, user);
        ppl_answer_stored(c, change, 200, json_pack("{s:s}", "name", name),
                          mu_xasprintf("The user %s chose a password.", name));
    }
}

static void on_choice_hashed(void *arg, const char *hash)
{
    struct ppl_call *c = arg;
    if (hash == NULL) {
        ppl_answer_no(c, 503, "Too many people sign in at once. Try again.");
    } else {
        ppl_set(c->body, "hash", hash);
        ppl_take_turn(c->p, set_password, c);
    }
}

void ppl_welcome(struct ppl_call *c)
{
    const char *password = json_string_value(json_object_get(c->body, "password"));
    const json_t *user = invited(c);
    if (user == NULL) {
        return;
    }
    if (password == NULL) {
        ppl_answer(c, 200, json_pack("{s:s}", "name", plug_get_text(user, USER.name)));
    } else if (strlen(password) < PPL_PASSWORD_MIN ||
               strlen(password) > PPL_PASSWORD_MAX) {
        ppl_answer_no(c, 400, "A password must have from %d to %d bytes.",
                      PPL_PASSWORD_MIN, PPL_PASSWORD_MAX);
    } else {
        ppl_hash_password(&c->p->hasher, password, "", on_choice_hashed, c);
    }
}

/* ---- muster login ---- */

/* A code follows from the command's secret and the leader's key, so the leader keeps
 * nothing for a stranger. The last letters follow from the others, and reveal a typo. */
static void
derive(const struct people *p, const char *from, size_t len, char *out, size_t count)
{
    struct digest d;
    digest_sign(p->code_key.s, PPL_HEX_DIGITS, from, len, &d);
    for (size_t i = 0; i < count; i++) {
        out[i] = "ABCDEFGHJKLMNPQRSTUVWXYZ23456789"[d.bytes[i] & 31];
    }
}

void ppl_login(struct ppl_call *c)
{
    struct people *p = c->p;
    const char *secret = plug_text(c->body, "secret");
    char code[CODE_LEN + 1] = "";
    if (strlen(secret) < 32 || strlen(secret) > 128) {
        ppl_answer_no(c, 400, "'secret' must have from 32 to 128 random characters.");
        return;
    }
    if (json_object_size(p->book.shelves[PPL_USERS]) == 0 || p->book.is_suspended) {
        ppl_answer_no(
            c, 409,
            "The cluster has no active users. Sign in with a name of --credentials.");
        return;
    }
    derive(p, secret, strlen(secret), code, CODE_BODY);
    derive(p, code, CODE_BODY, code + CODE_BODY, CODE_LEN - CODE_BODY);
    const json_t *approval = json_object_get(p->approvals, code);
    const json_t *user = ppl_user(&p->book, plug_text(approval, "name"));
    if (user == NULL || !plug_has_text(user, USER.stamp, plug_text(approval, "stamp")) ||
        ppl_now(p) >= plug_number(approval, "expires")) {
        ppl_answer(c, 202,
                   json_pack("{s:o}", "code",
                             json_sprintf("%.4s-%.4s-%.4s", code, code + 4, code + 8)));
        return;
    }
    (void)json_object_del(p->approvals, code);
    json_t *change = json_object();
    const char *name = plug_get_text(user, USER.name);
    mu_auto_free char *token = add_session(p, change, user, "login", 30 * PPL_DAY_MS);
    char end[MU_TIME_TEXT];
    mu_time_format(ppl_now(p) + 30 * PPL_DAY_MS, end);
    ppl_answer_stored(
        c, change, 200,
        json_pack("{s:s,s:s,s:s}", "name", name, "secret", token, "expires", end),
        mu_xasprintf("The user %s signed in with 'muster login'.", name));
}

void ppl_approve(struct ppl_call *c)
{
    struct people *p = c->p;
    const json_t *user = ppl_user_of(&p->book, c->req->principal);
    char code[CODE_LEN + 2] = "", check[CODE_LEN] = "";
    size_t len = 0;
    for (const char *at = plug_text(c->body, "code"); *at != '\0' && len <= CODE_LEN;
         at++) {
        if (*at != '-' && *at != ' ') {
            code[len++] = (char)toupper((unsigned char)*at);
        }
    }
    derive(p, code, CODE_BODY, check, CODE_LEN - CODE_BODY);
    if (user == NULL) {
        ppl_answer_no(c, 403,
                      "Only a user of 'muster user add' can confirm a code. With a name "
                      "of --credentials, type 'muster login URL NAME'.");
    } else if (strcmp(code + CODE_BODY, check) != 0) {
        ppl_answer_no(
            c, 400,
            "This code is wrong. Type the last one that 'muster login' has printed.");
    } else {
        const char *name = plug_get_text(user, USER.name), *other;
        const json_t *approval;
        void *next;
        json_object_foreach_safe (p->approvals, next, other, approval) {
            if (ppl_has(approval, "name", name)) {
                (void)json_object_del(p->approvals, other);
            }
        }
        (void)json_object_set_new(p->approvals, code,
                                  json_pack("{s:s,s:s,s:I}", "name", name, "stamp",
                                            plug_get_text(user, USER.stamp), "expires",
                                            (json_int_t)ppl_now(p) + APPROVAL_MS));
        ppl_answer(c, 200, json_pack("{s:s}", "name", name));
    }
}
