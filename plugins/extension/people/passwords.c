/* See passwords.h. */
#include "passwords.h"

#include "admin_password.h"

enum { GUESSES_MAX = 5, GUESS_WINDOW_MS = 5 * 60 * 1000 };

struct guesses {
    uint64_t until_ms;
    unsigned count;
};

static bool may_guess(struct people *p, const char *name)
{
    uint64_t now_ms = p->host->now_ms(p->host);
    struct guesses *g = mu_map_get(&p->guesses, name);
    if (g == NULL) {
        g = MU_NEW(struct guesses);
        (void)mu_map_put(&p->guesses, name, g);
    }
    if (now_ms >= g->until_ms) {
        *g = (struct guesses){.until_ms = now_ms + GUESS_WINDOW_MS};
    }
    return ++g->count <= GUESSES_MAX;
}

void ppl_guesses_release(struct people *p)
{
    mu_map_foreach (e, &p->guesses) {
        free(e->value);
    }
    mu_map_release(&p->guesses);
}

/* An admin may have changed, reset or removed the user while the passwords were hashed.
 */
static void store_password(void *arg)
{
    struct ppl_call *c = arg;
    const char *name = plug_get_text(c->user, USER.name);
    json_t *present = ppl_user(&c->p->book, name);
    if (!plug_has_text(present, USER.stamp, plug_get_text(c->user, USER.stamp))) {
        ppl_answer_no(c, 409, "The user or the leader has changed. Sign in again.");
        return;
    }
    json_t *change = json_object(), *user = json_copy(present);
    ppl_bury_password(change, user, ppl_now(c->p) + PPL_BURIED_MS);
    ppl_set(user, "hash", plug_text(c->body, "hash"));
    ppl_set(user, "stamp", ppl_random(16).s);
    ppl_put(change, PPL_USERS, name, user);
    ppl_answer_stored(c, change, 200, json_pack("{s:s}", "name", name),
                      mu_xasprintf("The user %s changed the password.", name));
}

static void on_new_hashed(void *arg, const char *hash)
{
    struct ppl_call *c = arg;
    if (hash == NULL) {
        ppl_answer_no(c, 503, "Too many people sign in at once. Try again.");
    } else {
        ppl_set(c->body, "hash", hash);
        ppl_take_turn(c->p, store_password, c);
    }
}

static void on_old_hashed(void *arg, const char *hash)
{
    struct ppl_call *c = arg;
    if (hash == NULL) {
        on_new_hashed(c, NULL);
    } else if (!ppl_is_same(hash, ppl_password_of(&c->p->book, c->user))) {
        ppl_answer_no(c, 403,
                      "The old password is wrong. An admin can reset it with 'muster "
                      "user set NAME --reset'.");
    } else {
        free(mu_map_remove(&c->p->guesses, c->req->principal));
        ppl_hash_password(&c->p->hasher, plug_text(c->body, "password"), "",
                          on_new_hashed, c);
    }
}

void ppl_change_password(struct ppl_call *c)
{
    const char *old = plug_text(c->body, "old");
    size_t len = strlen(plug_text(c->body, "password"));
    bool is_admin = ppl_is_file_admin(c->p, c->req->principal);
    if (c->user == NULL && !is_admin) {
        ppl_answer_no(c, 403,
                      "Only a user of 'muster user add' or the admin of 'muster init' "
                      "can do this. A token has no password, and other names of "
                      "--credentials have theirs in that file.");
    } else if (len < PPL_PASSWORD_MIN || len > PPL_PASSWORD_MAX ||
               strlen(old) > PPL_PASSWORD_MAX) {
        ppl_answer_no(c, 400, "A password must have from %d to %d bytes.",
                      PPL_PASSWORD_MIN, PPL_PASSWORD_MAX);
    } else if (!may_guess(c->p, c->req->principal)) {
        ppl_answer_no(c, 403, "Too many passwords were wrong. Wait five minutes.");
    } else if (is_admin) {
        ppl_admin_change(c);
    } else {
        ppl_hash_password(&c->p->hasher, old, plug_get_text(c->user, USER.hash),
                          on_old_hashed, c);
    }
}
