/* See manage.h. */
#include "manage.h"

#include "admin_password.h"
#include "kit/texts.h"
#include "sign_in.h"

enum { USERS_MAX = 1000, TOKENS_MAX = 10000, OWN_TOKENS_MAX = 100, DAY_S = 24 * 3600 };

bool ppl_may_manage_users(const struct people *p, const char *principal)
{
    return strncmp(principal, MU_PRINCIPAL_TOKEN, strlen(MU_PRINCIPAL_TOKEN)) != 0 &&
           ppl_is_admin(p, principal);
}

/* A token ends with its maker. Muster cannot know when the name in a JSON web token ends.
 */
bool ppl_may_make_tokens(const struct people *p, const char *principal)
{
    return ppl_user_of(&p->book, principal) != NULL ||
           (p->gate->has_name(p->gate_instance, principal) && ppl_is_admin(p, principal));
}

void ppl_show_me(struct ppl_call *c)
{
    const char *who = c->req->principal;
    json_t *me = ppl_row(ppl_grant_of(c->p, who).own);
    (void)json_object_update_new(
        me, json_pack("{s:o,s:b,s:b}", "principal", plug_string(who), "may_manage_users",
                      ppl_may_manage_users(c->p, who), "may_make_tokens",
                      ppl_may_make_tokens(c->p, who)));
    if (c->user != NULL || ppl_is_file_admin(c->p, who)) {
        (void)json_object_set_new(me, "may_change_password", json_true());
    }
    ppl_answer(c, 200, me);
}

/* ---- rights ---- */

/* Copy the name and the rights of the body into the record, or refuse the call. */
static bool take_rights(struct ppl_call *c, json_t *record)
{
    static const char *const members[] = {"name", "role", "apps", "hosts", "ports"};
    enum ppl_role role = ppl_rights_of(c->body).role;
    /* A new role drops the old lists that it has no use for. */
    size_t kept = role == PPL_ADMIN ? 2 : role == PPL_VIEWER ? 3 : MU_COUNT_OF(members);
    for (size_t i = 0; i < MU_COUNT_OF(members); i++) {
        bool is_new = i >= kept || json_object_get(c->body, members[i]) != NULL;
        ppl_set(record, members[i], plug_text(is_new ? c->body : record, members[i]));
    }
    struct ppl_rights rights = ppl_rights_of(record);
    const char *name = plug_get_text(record, USER.name);
    size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789._-@");
    const char *fault =
        len > PPL_NAME_MAX || name[len] != '\0' || strchr("._-@", name[0]) != NULL
            ? "'name' has up to 63 small letters, digits and ._-@, and begins with a "
              "letter or digit."
            : ppl_rights_fault(&rights);
    if (fault != NULL) {
        ppl_answer_no(c, 400, "%s", fault);
    }
    return fault == NULL;
}

static char *
news_of(const char *what, const char *name, const json_t *record, const char *verb)
{
    struct ppl_rights r = ppl_rights_of(record);
    return mu_xasprintf("The %s %s was %s: %s%s%s%s%s%s%s.", what, name, verb,
                        plug_get_text(record, USER.role), r.apps[0] != '\0' ? " of " : "",
                        r.apps, r.hosts[0] != '\0' ? ", hosts " : "", r.hosts,
                        r.ports[0] != '\0' ? ", ports " : "", r.ports);
}

/* ---- users ---- */

static json_t *user_row(const struct people *p, const json_t *user)
{
    json_t *row = ppl_row(user);
    ppl_set(row, "state",
            p->book.is_suspended                         ? "suspended"
            : ppl_password_of(&p->book, user)[0] == '\0' ? "invited"
                                                         : "active");
    return row;
}

void ppl_list_users(struct ppl_call *c)
{
    json_t *rows = json_array();
    const char *name;
    const json_t *user;
    json_object_foreach (c->p->book.shelves[PPL_USERS], name, user) {
        if (ppl_user(&c->p->book, name) != NULL) {
            (void)json_array_append_new(rows, user_row(c->p, user));
        }
    }
    ppl_answer(c, 200, json_pack("{s:o}", "users", rows));
}

/* A thief of the password may have made a token, and a reset does not end that. */
static void note_tokens(struct people *p, const json_t *user, json_t *notes)
{
    const char *id;
    const json_t *t;
    json_object_foreach (p->book.shelves[PPL_TOKENS], id, t) {
        if (ppl_is_pipeline(t) &&
            plug_has_text(t, TOKEN.owner, plug_get_text(user, USER.id)) &&
            ppl_state(p, t) != PPL_REVOKED && ppl_state(p, t) != PPL_EXPIRED) {
            (void)json_array_append_new(
                notes, json_string("The user's tokens for pipelines stay valid. If the "
                                   "password was stolen, check 'muster token list'."));
            return;
        }
    }
}

static void store_user(struct ppl_call *c, json_t *user, bool is_new)
{
    bool invites = is_new || json_is_true(json_object_get(c->body, "reset"));
    json_t *change = json_object(), *notes = json_array();
    if (invites && !is_new) {
        ppl_bury_password(change, user, ppl_now(c->p) + PPL_BURIED_MS);
        note_tokens(c->p, user, notes);
    }
    json_t *link = invites ? ppl_invite(c->p, user) : NULL;
    const char *name = plug_get_text(user, USER.name);
    if (invites && c->p->book.is_suspended) {
        json_decref(mu_steal(&link));
        (void)json_array_append_new(
            notes, json_string("The password is revoked. For a link, reset it again "
                               "after 'muster token resume'."));
    }
    ppl_put(change, PPL_USERS, name, json_incref(user));
    ppl_answer_stored(c, change, is_new ? 201 : 200,
                      json_pack("{s:o,s:o*,s:o}", "user", user_row(c->p, user), "link",
                                link, "notes", notes),
                      news_of("user", name, user,
                              is_new    ? "added"
                              : invites ? "reset"
                                        : "changed"));
}

void ppl_add_user(struct ppl_call *c)
{
    struct people *p = c->p;
    const char *name = plug_text(c->body, "name");
    json_auto_t *user =
        json_pack("{s:s,s:I}", "id", ppl_random(16).s, "created", (json_int_t)ppl_now(p));
    if (!take_rights(c, user)) {
        return;
    }
    if (ppl_user(&p->book, name) != NULL) {
        ppl_answer_no(c, 409, "The user '%s' exists. Change it with 'muster user set'.",
                      name);
    } else if (p->gate->has_name(p->gate_instance, name)) {
        ppl_answer_no(c, 409, "The name '%s' is in --credentials. Choose another one.",
                      name);
    } else if (json_object_size(p->book.shelves[PPL_USERS]) >= USERS_MAX) {
        ppl_answer_no(c, 409, "A cluster has at most %d users.", USERS_MAX);
    } else {
        store_user(c, user, true);
    }
}

static json_t *user_in_path(struct ppl_call *c)
{
    json_t *user = ppl_user(&c->p->book, c->req->params[0]);
    if (user == NULL) {
        ppl_answer_no(c, 404, "There is no user '%.100s'.", c->req->params[0]);
    }
    return user;
}

void ppl_change_user(struct ppl_call *c)
{
    json_auto_t *user = json_copy(user_in_path(c));
    if (user != NULL && take_rights(c, user)) {
        store_user(c, user, false);
    }
}

void ppl_remove_user(struct ppl_call *c)
{
    const json_t *user = user_in_path(c);
    if (user != NULL) {
        const char *name = plug_get_text(user, USER.name);
        json_t *change = json_object();
        ppl_put(change, PPL_USERS, name, NULL);
        ppl_bury(change, user, ppl_now(c->p) + PPL_BURIED_MS);
        ppl_answer_stored(c, change, 200, json_pack("{s:s}", "removed", name),
                          mu_xasprintf("The user %s was removed.", name));
    }
}

/* ---- tokens ---- */

static json_t *token_row(struct people *p, const json_t *token)
{
    static const char *const states[] = {"active", "expiring", "expired", "revoked",
                                         "suspended"};
    json_auto_t *use = json_pack(
        "{s:O*}", "used", json_object_get(p->uses, plug_get_text(token, TOKEN.id)));
    json_t *row = ppl_row(token);
    (void)json_object_update_new(row, ppl_row(use));
    ppl_set(row, "state", states[ppl_state(p, token)]);
    return row;
}

/* Return the records of all pipelines' tokens, or of those that the caller has made. */
static json_t *tokens_of(const struct ppl_call *c, bool of_all)
{
    const json_t *user = ppl_user_of(&c->p->book, c->req->principal);
    json_t *found = json_array(), *t;
    const char *id;
    json_object_foreach (c->p->book.shelves[PPL_TOKENS], id, t) {
        if (ppl_is_pipeline(t) &&
            (of_all || (user != NULL &&
                        plug_has_text(t, TOKEN.owner, plug_get_text(user, USER.id))))) {
            (void)json_array_append(found, t);
        }
    }
    return found;
}

void ppl_list_tokens(struct ppl_call *c)
{
    json_t *rows = tokens_of(c, ppl_is_admin(c->p, c->req->principal));
    for (size_t i = 0; i < json_array_size(rows); i++) {
        (void)json_array_set_new(rows, i, token_row(c->p, json_array_get(rows, i)));
    }
    ppl_answer(
        c, 200,
        json_pack("{s:b,s:o}", "suspended", c->p->book.is_suspended, "tokens", rows));
}

static char *full_name(const json_t *token)
{
    return mu_xasprintf("%s-%s", plug_get_text(token, TOKEN.name),
                        plug_get_text(token, TOKEN.id));
}

void ppl_create_token(struct ppl_call *c)
{
    struct people *p = c->p;
    json_auto_t *token = json_pack("{s:s,s:o}", "kind", "pipeline", "maker",
                                   plug_string(c->req->principal));
    if (!take_rights(c, token)) {
        return;
    }
    bool is_admin = ppl_is_admin(p, c->req->principal);
    struct ppl_rights rights = ppl_rights_of(token),
                      limit = ppl_rights_of(ppl_user_of(&p->book, c->req->principal));
    const char *excess = is_admin ? NULL : ppl_rights_excess(&rights, &limit);
    int64_t seconds = json_object_get(c->body, "seconds") != NULL
                          ? plug_number(c->body, "seconds")
                          : INT64_C(90) * DAY_S;
    json_auto_t *all = tokens_of(c, true);
    json_auto_t *own = tokens_of(c, false);
    if (excess != NULL) {
        ppl_answer_no(c, 403,
                      "'%s' would give the token more permissions than you have. See "
                      "'muster whoami'.",
                      excess);
    } else if (seconds < 1 || seconds > INT64_C(366) * DAY_S) {
        ppl_answer_no(c, 400, "A token lasts from one second to 366 days.");
    } else if (json_array_size(all) >= TOKENS_MAX ||
               (!is_admin && json_array_size(own) >= OWN_TOKENS_MAX)) {
        ppl_answer_no(c, 409,
                      "A cluster has at most %d tokens, and a user below admin %d. Each "
                      "counts for a week after it expires or is revoked.",
                      TOKENS_MAX, OWN_TOKENS_MAX);
    } else {
        json_t *change = json_object();
        mu_auto_free char *secret = ppl_mint(p, change, token, seconds * 1000);
        mu_auto_free char *name = full_name(token);
        ppl_answer_stored(c, change, 201,
                          json_pack("{s:o,s:s,s:o}", "token", token_row(p, token),
                                    "secret", secret, "notes", json_array()),
                          news_of("token", name, token, "made"));
    }
}

void ppl_revoke_token(struct ppl_call *c)
{
    const char *wanted = c->req->params[0];
    json_auto_t *all = tokens_of(c, ppl_is_admin(c->p, c->req->principal));
    json_t *t, *found = NULL;
    size_t i, count = 0;
    json_array_foreach (all, i, t) {
        mu_auto_free char *name = full_name(t);
        /* An id wins, so that no name can hide another token. */
        if (plug_has_text(t, TOKEN.id, wanted) || strcmp(name, wanted) == 0) {
            found = t;
            count = 1;
            break;
        }
        if (plug_has_text(t, TOKEN.name, wanted)) {
            enum ppl_token_state state = ppl_state(c->p, t);
            bool is_over = state == PPL_REVOKED || state == PPL_EXPIRED;
            found = is_over && found != NULL ? found : t;
            count += !is_over;
        }
    }
    if (found == NULL) {
        ppl_answer_no(c, 404, "You have no token '%.100s'.", wanted);
    } else if (count > 1) {
        ppl_answer_no(
            c, 409, "%zu tokens have the name '%s'. Give an id from 'muster token list'.",
            count, wanted);
    } else if (plug_has_text(found, TOKEN.hash, "")) {
        ppl_answer(c, 200, json_pack("{s:o}", "token", token_row(c->p, found)));
    } else {
        /* Without the hash, the change is smaller than the record. So it fits a full
         * store. */
        json_t *change = json_object(), *token = json_copy(found);
        mu_auto_free char *name = full_name(token);
        (void)json_object_del(token, "hash");
        ppl_bury(change, token, plug_get_number(token, TOKEN.expires));
        (void)json_object_set_new(token, "expires", json_integer(ppl_now(c->p)));
        ppl_put(change, PPL_TOKENS, plug_get_text(token, TOKEN.id), token);
        ppl_answer_stored(c, change, 200,
                          json_pack("{s:o}", "token", token_row(c->p, token)),
                          mu_xasprintf("The token %s was revoked.", name));
    }
}

void ppl_resume(struct ppl_call *c)
{
    if (!c->p->book.is_suspended) {
        ppl_answer(c, 200, json_pack("{s:b}", "resumed", false));
        return;
    }
    json_t *change = json_object();
    ppl_seal(&c->p->book, change, ppl_random(16).s, true);
    ppl_answer_stored(c, change, 200, json_pack("{s:b}", "resumed", true),
                      mu_xstrdup("Users and tokens were resumed."));
}

static const char tokens_remedy[] = "Revoke some with 'muster token revoke'. Each counts "
                                    "for a week after it expires or is revoked";

static void tell_of_own_tokens(const struct mu_problem_reader *reader,
                               const char *name,
                               int64_t count)
{
    mu_auto_free char *key = mu_xasprintf("limit/tokens/%s", name);
    mu_auto_free char *things = mu_xasprintf("tokens of the user %s", name);
    const struct plug_limit own = {key, things, tokens_remedy};
    plug_tell_if_scarce(reader, &own, (uint64_t)count, OWN_TOKENS_MAX);
}

void ppl_tell_of_limits(const struct people *p, const struct mu_problem_reader *reader)
{
    static const struct plug_limit users = {"limit/users", "users",
                                            "Remove some with 'muster user remove'"};
    static const struct plug_limit tokens = {"limit/tokens", "tokens", tokens_remedy};
    bool sees_all = reader->is_survey || ppl_is_admin(p, reader->principal);
    const json_t *asker =
        reader->principal != NULL ? ppl_user_of(&p->book, reader->principal) : NULL;
    json_auto_t *counts = json_object(); /* by the id of the owner */
    size_t count = 0;
    const char *id, *name;
    const json_t *t, *user;
    json_object_foreach (p->book.shelves[PPL_TOKENS], id, t) {
        if (ppl_is_pipeline(t)) {
            const char *owner = plug_get_text(t, TOKEN.owner);
            (void)json_object_set_new(counts, owner,
                                      json_integer(plug_number(counts, owner) + 1));
            count++;
        }
    }
    json_object_foreach (p->book.shelves[PPL_USERS], name, user) {
        if ((sees_all || user == asker) && !plug_has_text(user, USER.role, "admin")) {
            tell_of_own_tokens(reader, name,
                               plug_number(counts, plug_get_text(user, USER.id)));
        }
    }
    if (sees_all) {
        plug_tell_if_scarce(reader, &users, json_object_size(p->book.shelves[PPL_USERS]),
                            USERS_MAX);
        plug_tell_if_scarce(reader, &tokens, count, TOKENS_MAX);
    }
}
