/* See routes.h. */
#include "routes.h"

#include "admin_password.h"
#include "manage.h"
#include "passwords.h"
#include "peers.h"
#include "sign_in.h"

enum { BODY_MAX = 8192, TURNS_MAX = 1024 };

/* A row that names no caller has no right, so the kit refuses it. */
enum caller { STRANGER = 1, SIGNED_IN, TOKEN_MAKER, ADMIN, MASTER };

struct ppl_route {
    const char *method, *pattern;
    enum caller caller;
    void (*handle)(struct ppl_call *c);
    const char *members; /* that the body may have, between blanks */
    struct people *p;
};

static void tell_peer(void *arg, int status, const char *text)
{
    ppl_answer(arg, 200,
               json_pack("{s:i,s:o}", "status", status, "text", plug_string(text)));
}

/* The standby knows the client's address, and has slowed its guesses down. */
static void answer_peer(struct ppl_call *c)
{
    const char *secret = plug_text(c->body, "secret");
    struct mu_error err = {0};
    if (ppl_has(c->body, "ask", PPL_ASK_ADMIN_PASSWORD)) {
        ppl_admin_receive(c);
    } else if (ppl_has(c->body, "ask", "hello") || ppl_check_lead(c->p, &err) < 0) {
        tell_peer(c, err.code, err.text);
    } else if (ppl_has(c->body, "ask", "sign-in")) {
        ppl_sign_in(c->p, plug_text(c->body, "name"), secret, tell_peer, c);
    } else if (ppl_has(c->body, "ask", "sign-out")) {
        ppl_sign_out(c->p, secret, tell_peer, c);
    } else if (ppl_has(c->body, "ask", "token")) {
        mu_auto_free char *text = NULL;
        int rc = ppl_vouch(c->p, secret, &text);
        tell_peer(c, rc, text);
    } else {
        ppl_answer_no(c, 404, "This master does not know that question.");
    }
}

#define RIGHTS " role apps hosts ports "

static const struct ppl_route routes[] = {
    {"GET", "/muster/people/me", SIGNED_IN, ppl_show_me, .members = ""},
    {"POST", "/muster/people/welcome", STRANGER, ppl_welcome,
     .members = " invitation password "},
    {"POST", "/muster/people/login", STRANGER, ppl_login, .members = " secret "},
    {"POST", "/muster/people/approve", SIGNED_IN, ppl_approve, .members = " code "},
    {"POST", "/muster/people/password", SIGNED_IN, ppl_change_password,
     .members = " old password "},
    {"POST", PPL_PEER_PATH, MASTER, answer_peer, .members = " ask name secret serial "},
    {"GET", "/muster/users", ADMIN, ppl_list_users, .members = ""},
    {"POST", "/muster/users", ADMIN, ppl_add_user, .members = " name" RIGHTS},
    {"PATCH", "/muster/users/{name}", ADMIN, ppl_change_user, .members = " reset" RIGHTS},
    {"DELETE", "/muster/users/{name}", ADMIN, ppl_remove_user, .members = ""},
    {"GET", "/muster/tokens", TOKEN_MAKER, ppl_list_tokens, .members = ""},
    {"POST", "/muster/tokens", TOKEN_MAKER, ppl_create_token,
     .members = " name seconds" RIGHTS},
    {"DELETE", "/muster/tokens/{id}", TOKEN_MAKER, ppl_revoke_token, .members = ""},
    {"POST", "/muster/tokens/resume", ADMIN, ppl_resume, .members = ""},
};

static bool adds(const struct ppl_route *route)
{
    return route->handle == ppl_add_user || route->handle == ppl_create_token;
}

/* The caller's rights are checked in its turn, after all earlier changes. */
static void on_turn(void *arg)
{
    struct ppl_call *c = arg;
    struct people *p = c->p;
    const char *who = c->req->principal;
    struct mu_error err;
    if (ppl_check_lead(p, &err) < 0) {
        ppl_answer_no(c, 503, "Users and tokens are not available: %s.", err.text);
    } else if (c->user != NULL && !ppl_has(ppl_user_of(&p->book, who), "stamp",
                                           plug_get_text(c->user, USER.stamp))) {
        ppl_answer_no(c, 401, "The session has ended.");
    } else if (c->route->caller == ADMIN && !ppl_may_manage_users(p, who)) {
        ppl_answer_no(c, 403,
                      "This needs a person who may do everything: a user with the role "
                      "admin, or a name that --acls does not limit.");
    } else if (c->route->caller == TOKEN_MAKER && !ppl_may_make_tokens(p, who)) {
        ppl_answer_no(
            c, 403,
            "This needs a user of 'muster user add', or a name of --credentials that may "
            "do everything. A token cannot manage tokens.");
    } else if (adds(c->route) && p->book.is_suspended) {
        ppl_answer_no(c, 409, "Nothing can be added: " PPL_IS_SUSPENDED ".");
    } else {
        c->route->handle(c);
    }
}

static void queue(void *arg)
{
    ppl_take_turn(((struct ppl_call *)arg)->p, on_turn, arg);
}

static const char *wrong_member(const struct ppl_call *c)
{
    const char *key;
    const json_t *value;
    json_object_foreach (c->body, key, value) {
        mu_auto_free char *word = mu_xasprintf(" %s ", key);
        bool is_number = strcmp(key, "seconds") == 0 || strcmp(key, "serial") == 0;
        bool has_type = is_number                   ? json_is_integer(value)
                        : strcmp(key, "reset") == 0 ? json_is_boolean(value)
                                                    : json_is_string(value);
        if (!has_type || strchr(key, ' ') != NULL ||
            strstr(c->route->members, word) == NULL) {
            return key;
        }
    }
    return NULL;
}

static bool
has_people(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct people *p = ((const struct ppl_route *)arg)->p;
    (void)req;
    if (p->gate == NULL) {
        plug_refuse(p->host, x, 409,
                    "Users and tokens need a cluster at which everybody signs in. "
                    "Use 'muster init', or give the masters --credentials, "
                    "--authenticate_http_readonly, --authenticate_http_readwrite "
                    "and --authenticate_agents.");
        return false;
    }
    return true;
}

static void
on_request(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct ppl_route *route = arg;
    struct people *p = route->p;
    struct ppl_call *c = MU_NEW(struct ppl_call);
    *c = (struct ppl_call){p, route, x, .req = req};
    c->user = req->principal != NULL ? json_incref(ppl_user_of(&p->book, req->principal))
                                     : NULL;
    c->body = req->body_len == 0 ? json_object()
              : req->body_len <= BODY_MAX
                  ? json_loadb(req->body, req->body_len, JSON_REJECT_DUPLICATES, NULL)
                  : NULL;
    const char *wrong = wrong_member(c);
    if (!json_is_object(c->body)) {
        ppl_answer_no(c, 400, "The body must be a JSON object of at most 8 KB.");
    } else if (wrong != NULL) {
        ppl_answer_no(c, 400, "The field '%.100s' is not known, or has the wrong type.",
                      wrong);
    } else if (route->caller == MASTER) {
        route->handle(c);
    } else if (p->turns.count >= TURNS_MAX &&
               (route->caller == STRANGER || !ppl_is_admin(p, req->principal))) {
        ppl_answer_no(c, 503, "Too many requests wait for the registry. Try again.");
    } else if (adds(route)) {
        ppl_check_masters(c, queue);
    } else {
        queue(c);
    }
}

int ppl_routes_add(struct people *p, struct mu_error *err)
{
    /* Every role may make tokens, so the handler decides about those. */
    static const enum mu_action actions[] = {[STRANGER] = MU_ACTION_OPEN,
                                             [SIGNED_IN] = MU_ACTION_VIEW_APPS,
                                             [TOKEN_MAKER] = MU_ACTION_VIEW_APPS,
                                             [ADMIN] = MU_ACTION_CHANGE,
                                             [MASTER] = MU_ACTION_REGISTER_MASTERS};
    struct ppl_route *all = p->route_args = mu_xmemdup(routes, sizeof(routes));
    int rc = 0;
    for (struct ppl_route *r = all; rc == 0 && r < all + MU_COUNT_OF(routes); r++) {
        r->p = p;
        const struct plug_route row = {
            r->method, r->pattern, actions[r->caller],
            r->caller == MASTER ? PLUG_AT_ANY_MASTER : PLUG_AT_LEADER, on_request};
        const struct plug_route_table table = {&row, 1, r, .screen = has_people};
        rc = plug_routes_add(&p->routes, &table, err);
    }
    return rc;
}
