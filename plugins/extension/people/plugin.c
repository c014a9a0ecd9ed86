/* The extension `people` keeps users and tokens. See README.md. */
#include <stdio.h>

#include <muster/kind/extension.h>
#include <muster/problems.h>
#include <muster/store.h>

#include "admin_password.h"
#include "credentials/digest.h"
#include "kit/openapi.h"
#include "manage.h"
#include "passwords.h"
#include "peers.h"
#include "routes.h"
#include "sign_in.h"

#include "extension_people_openapi.h" /* NOLINT(include): the build makes it */

enum { TICK_MS = 250, PROBLEMS_MAX = 20 };

/* ---- the authenticator: the leader reads its book, and a standby asks the leader ----
 */

static int
identify(void *instance, const char *token, struct mu_identity *out, struct mu_error *err)
{
    struct people *p = instance;
    int rc = ppl_check_lead(p, NULL) == 0 ? ppl_identify(p, token, out, err)
                                          : ppl_guest_identify(p, token, out, err);
    p->has_open = p->has_open || rc == 0;
    return rc;
}

static bool may(void *instance,
                const char *principal,
                enum mu_action action,
                const char *object,
                bool is_any)
{
    struct people *p = instance;
    if (!p->records.is_loaded || p->last_asker[0] == '\0' ||
        strcmp(p->last_asker, principal) != 0) {
        struct ppl_grant g =
            p->records.is_loaded ? (struct ppl_grant){0} : ppl_guest_grant(p, principal);
        g = g.own != NULL ? g : ppl_grant_of(p, principal);
        p->last_rights[0] = ppl_rights_of(g.own);
        p->last_rights[1] = ppl_rights_of(g.maker != NULL ? g.maker : g.own);
        (void)snprintf(p->last_asker, sizeof(p->last_asker), "%s", principal);
    }
    return ppl_rights_allow(&p->last_rights[0], action, object, is_any) &&
           ppl_rights_allow(&p->last_rights[1], action, object, is_any);
}

static bool is_valid(void *instance, uint64_t ticket)
{
    struct people *p = instance;
    p->has_open = true;
    return (!p->records.is_loaded && ppl_guest_is_valid(p, ticket)) ||
           ppl_is_valid(p, ticket);
}

struct passed_on {
    mu_session_cb cb;
    void *arg;
    bool signs_in;
};

static void on_leader_answer(void *arg, int status, const char *text)
{
    mu_auto_free struct passed_on *q = arg;
    mu_auto_free char *whole =
        mu_xasprintf("%s%s",
                     status != MU_E_UNSUPPORTED ? ""
                     : q->signs_in ? "the name or the password is wrong. Only names of "
                                     "--credentials work now, because the leader "
                                   : "the leader ",
                     text);
    q->cb(q->arg, status == MU_E_UNSUPPORTED && q->signs_in ? MU_E_INVALID : status,
          whole);
}

static void pass_on(
    struct people *p, const char *name, const char *secret, mu_session_cb cb, void *arg)
{
    const struct passed_on q = {cb, arg, name != NULL};
    /* One byte more than the limits keeps a long text wrong, and the question small. */
    ppl_ask_leader(
        p,
        json_pack("{s:s,s:o*,s:o}", "ask", q.signs_in ? "sign-in" : "sign-out", "name",
                  name != NULL ? plug_stringn(name, strnlen(name, PPL_NAME_MAX + 1))
                               : NULL,
                  "secret", plug_stringn(secret, strnlen(secret, PPL_PASSWORD_MAX + 1))),
        on_leader_answer, mu_xmemdup(&q, sizeof(q)));
}

static void sign_in(
    void *instance, const char *name, const char *password, mu_session_cb cb, void *arg)
{
    struct people *p = instance;
    if (ppl_check_lead(p, NULL) == 0) {
        ppl_sign_in(p, name, password, cb, arg);
    } else {
        pass_on(p, name, password, cb, arg);
    }
}

static void sign_out(void *instance, const char *token, mu_session_cb cb, void *arg)
{
    if (ppl_check_lead(instance, NULL) == 0) {
        ppl_sign_out(instance, token, cb, arg);
    } else {
        pass_on(instance, NULL, token, cb, arg);
    }
}

/* Tokens also end by the clock, and by changes of the files of their makers. */
static void on_tick(void *arg)
{
    struct people *p = arg;
    p->timer = p->host->timer_start(p->host, TICK_MS, on_tick, p);
    ppl_tick(p);
    ppl_admin_tick(p);
    if (p->has_open) {
        p->has_open = false;
        p->gate->recheck(p->gate_instance);
    }
}

static void each_problem(void *instance, const struct mu_problem_reader *reader)
{
    struct people *p = instance;
    if (!p->records.is_loaded) {
        return;
    }
    if (p->book.is_suspended) {
        reader->tell(reader->arg,
                     &(struct mu_finding){"tokens", PPL_IS_SUSPENDED,
                                          .command = "muster token list"},
                     NULL);
    }
    bool sees_all = reader->is_survey || ppl_is_admin(p, reader->principal);
    ppl_tell_of_limits(p, reader);
    size_t count = 0;
    const char *id;
    const json_t *t;
    json_object_foreach (p->book.shelves[PPL_TOKENS], id, t) {
        if (ppl_is_pipeline(t) &&
            (sees_all || (reader->principal != NULL &&
                          plug_has_text(t, TOKEN.maker, reader->principal))) &&
            ppl_state(p, t) == PPL_EXPIRING &&
            (reader->is_survey || count++ < PROBLEMS_MAX)) {
            json_auto_t *row = ppl_row(t);
            mu_auto_free char *key = mu_xasprintf("token/%s", id);
            mu_auto_free char *text =
                mu_xasprintf("the token '%s' of %s expires on %.10s. Make a new one, and "
                             "then run 'muster token revoke %s'",
                             plug_get_text(t, TOKEN.name), plug_get_text(t, TOKEN.maker),
                             plug_text(row, "expires"), id);
            reader->tell(reader->arg,
                         &(struct mu_finding){key, text, .command = "muster token list"},
                         NULL);
        }
    }
}

/* ---- life ---- */

static int people_create(const struct mu_host *host,
                         const struct mu_flags *values,
                         void **out_instance,
                         struct mu_error *err)
{
    (void)values;
    (void)err;
    struct people *p = *out_instance = MU_NEW(struct people);
    p->host = p->jobs.host = host;
    p->hasher.jobs = &p->jobs;
    p->makers = json_object();
    p->uses = json_object();
    p->approvals = json_object();
    p->able_masters = json_object();
    mu_map_init(&p->guests, host->random(host));
    return 0;
}

static void people_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct people *p = instance;
    p->core = core;
    p->questions = (struct plug_calls){p->host, core, .jobs = &p->jobs};
    plug_routes_init(&p->routes, p->host, core, roles);
    plug_openapi_add(p->host, "people", openapi_part);
}

static int people_start(void *instance, struct mu_error *err)
{
    struct people *p = instance;
    const struct mu_host *h = p->host;
    const struct plug_records_user user = {ppl_kinds, .loaded = ppl_on_loaded,
                                           .lost = ppl_on_lost};
    p->gate = h->find_interface(h, MU_GATE_INTERFACE, &p->gate_instance);
    int rc = ppl_routes_add(p, err);
    if (rc < 0 || p->gate == NULL) {
        return rc;
    }
    ppl_admin_start(p);
    rc = digest_start(err);
    rc = rc < 0 ? rc : plug_records_open(&p->records, h, &user, p, err);
    p->is_running = rc == 0;
    p->timer = rc == 0 ? h->timer_start(h, TICK_MS, on_tick, p) : NULL;
    return rc;
}

static void people_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct people *p = instance;
    p->host->timer_cancel(p->host, mu_steal(&p->timer));
    plug_routes_stop(&p->routes);
    p->is_running = false;
    p->hasher.is_stopping = true;
    plug_records_close(&p->records);
    ppl_peers_stop(p);
    plug_jobs_wait(&p->jobs, stopped_cb, arg);
}

static void people_destroy(void *instance)
{
    struct people *p = instance;
    ppl_guests_settle(p); /* frees the guests whose questions were cancelled */
    mu_map_release(&p->guests);
    mu_map_release(&p->known);
    ppl_book_release(&p->book);
    json_decref(p->makers);
    json_decref(p->uses);
    json_decref(p->approvals);
    ppl_guesses_release(p);
    json_decref(p->able_masters);
    free(p->admin.dir);
    free(p->admin.informed);
    free(p->turns.v);
    free(p->hasher.queue.v);
    free(p->route_args);
    plug_routes_release(&p->routes);
    free(p);
}

static const struct mu_api_ops people_ops = {sizeof(people_ops), people_attach};
static const struct mu_authenticator_calls authenticator = {
    sizeof(authenticator), identify, ppl_guest_learn, may, is_valid, sign_in, sign_out};
static const struct mu_people_calls people_calls = {sizeof(people_calls),
                                                    ppl_start_session};
static const struct mu_problem_calls problem_calls = {
    .struct_size = sizeof(problem_calls), .each_for = each_problem};
static const struct mu_interface people_offers[] = {
    {MU_AUTHENTICATOR_INTERFACE, &authenticator},
    {MU_PEOPLE_INTERFACE, &people_calls},
    {MU_PROBLEMS_INTERFACE, &problem_calls},
    {0}};
static const struct mu_need people_needs[] = {{MU_STORE_INTERFACE, 0}, {0}};

MU_PLUGIN_DEFINE(extension_people) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "people",
    .version = MU_PLUGIN_VERSION,
    .summary = "users with roles, and tokens for pipelines",
    .ops = &people_ops,
    .create = people_create,
    .start = people_start,
    .stop = people_stop,
    .destroy = people_destroy,
    .interfaces = people_offers,
    .roles = MU_ROLE_MASTER,
    .needs = people_needs,
};
