/* The extension `identities`: a credential for each host. See README.md. */
#include <muster/authenticator.h>
#include <muster/kind/extension.h>

#include "agent.h"
#include "copies.h"
#include "handout.h"
#include "join/secure_dir.h"
#include "kit/openapi.h"
#include "peers.h"
#include "routes.h"
#include "seats.h"

#include "extension_identities_openapi.h" /* NOLINT(include): the build makes it */

enum { TICK_MS = 1000 };

/* ---- steps ---- */

/* An earlier leader may have marked an agent gone, and died before the revocation. */
static void settle_removals(struct identities *s)
{
    const struct idn_world w = idn_world_of(s);
    if (w.awaits_store) {
        return;
    }
    const struct mu_map_entry *e =
        s->leads ? idn_book_since(&s->book, s->settled_serial) : NULL;
    while (e != NULL) {
        struct idn_record *r = e->value;
        e = e->next; /* a change moves the record to the end */
        idn_settle_record(&w, r);
    }
    s->settled_serial = s->book.serial;
}

static void settle_connections(struct identities *s)
{
    if (s->settled_revocations == s->book.revocations) {
        return;
    }
    s->settled_revocations = s->book.revocations;
    void *instance;
    const struct mu_gate_calls *gate =
        s->host->find_interface(s->host, MU_GATE_INTERFACE, &instance);
    if (gate != NULL) {
        gate->recheck(instance);
    }
    idn_seats_unsettle(s);
}

static void on_step(void *arg)
{
    struct identities *s = arg;
    s->wake = NULL;
    settle_removals(s);
    idn_peers_step(s);
    settle_connections(s);
    idn_handout_step(s);
    idn_copies_step(s);
    idn_routes_step(s);
}

/* Without the file, the last key stays, and so do the hashes in the records. */
static void read_key(struct identities *s)
{
    mu_auto_free char *text = NULL;
    struct mu_error err;
    if (secure_dir_read(s->dir, "ca.key", &text, &err) < 0 ||
        strstr(text, "-----END ") == NULL) {
        return;
    }
    const struct idn_key key = idn_key_derive(text);
    explicit_bzero(text, strlen(text));
    if (!digest_equal(&key.digest, &s->key.digest)) {
        s->key = key;
        idn_seats_unsettle(s);
    }
}

static void on_tick(void *arg)
{
    struct identities *s = arg;
    s->tick = s->host->timer_start(s->host, TICK_MS, on_tick, s);
    read_key(s);
    idn_wake(s);
}

static void on_leading(void *arg, bool is_leading)
{
    struct identities *s = arg;
    s->leads = is_leading;
    s->leads_since_ms = idn_now(s);
    s->settled_serial = 0;
    idn_seats_clear(s);
    idn_wake(s);
}

/* ---- the interface ---- */

static const char *identify(void *instance, const char *secret)
{
    struct identities *s = instance;
    struct idn_hash hash;
    struct idn_record *r =
        s->dir != NULL ? idn_secret_check(&s->book, &s->key, secret, &hash) : NULL;
    if (r == NULL) {
        return NULL;
    }
    if (s->leads && strcmp(hash.s, r->next.s) == 0) {
        r->hash = hash;
        r->next = (struct idn_hash){0};
        idn_book_touch(&s->book, r, s->host->wall_ms(s->host));
    }
    return r->principal;
}

static const char *revocation(void *instance, const char *principal)
{
    return idn_revocation(&((struct identities *)instance)->book, principal);
}

static void attach_master(void *instance, struct plug_agent_finder finder)
{
    ((struct identities *)instance)->agents = finder;
}

static int admit(void *instance,
                 const char *principal,
                 const struct plug_agent_claim *claim,
                 struct mu_error *err)
{
    const struct idn_world w = idn_world_of(instance);
    struct idn_record *r = idn_book_of(w.book, principal);
    /* A registration can come before this leader's first step. */
    if (r != NULL) {
        idn_settle_record(&w, r);
    }
    return idn_admit(&w, principal, claim, err);
}

static bool speaks_for(void *instance, const char *principal, const char *agent_id)
{
    struct identities *s = instance;
    const struct idn_world w = idn_world_of(s);
    return s->dir == NULL || idn_speaks_for(&w, principal, agent_id);
}

static bool is_locked_out(void *instance, const char *agent_id)
{
    const struct idn_world w = idn_world_of(instance);
    return idn_is_locked_out(&w, agent_id);
}

static bool can_issue(void *instance)
{
    const struct identities *s = instance;
    return s->key.is_set && idn_wants_own(&s->book);
}

static char *
issue(void *instance, const char *token_id, const char *name, bool is_no_gateway)
{
    struct identities *s = instance;
    if (s->dir == NULL) {
        return NULL; /* agents do not sign in here, so the plugin has not started */
    }
    struct idn_id id = idn_id_derive("token", token_id);
    if (is_no_gateway) {
        memset(id.s, PLUG_ID_NO_GATEWAY[0], strlen(PLUG_ID_NO_GATEWAY));
    }
    idn_wake(s);
    /* A host can repeat its join for a day. A removed one must get nothing new. */
    const struct idn_record *r = mu_map_get(&s->book.records, id.s);
    if (!can_issue(s) && !(s->key.is_set && r != NULL && r->is_revoked)) {
        idn_note_sharing(s);
        return NULL;
    }
    r = idn_secret_record(&s->book, &s->key, id.s, name);
    return idn_secret_make(&s->key, r->id, r->name);
}

static bool needs_another(void *instance,
                          const char *secret,
                          const char *hostname,
                          bool is_no_gateway)
{
    struct identities *s = instance;
    if (!secure_dir_is_own(secret)) {
        return idn_wants_own(&s->book) || is_no_gateway;
    }
    const struct idn_record *r = idn_book_of(&s->book, identify(s, secret));
    return r == NULL || r->is_revoked || !r->is_bound || !idn_has_name(r, hostname) ||
           plug_is_no_gateway(r->principal) != is_no_gateway;
}

/* ---- life ---- */

static int identities_create(const struct mu_host *host,
                             const struct mu_flags *values,
                             void **out_instance,
                             struct mu_error *err)
{
    (void)values;
    (void)err;
    struct identities *s = *out_instance = MU_NEW(struct identities);
    s->host = s->jobs.host = host;
    s->step = on_step;
    mu_map_init(&s->book.owners, host->random(host));
    return 0;
}

static void identities_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct identities *s = instance;
    s->core = core;
    s->roles = roles;
    s->calls = (struct plug_calls){s->host, core, .jobs = &s->jobs};
    plug_routes_init(&s->routes, s->host, core, roles);
    plug_openapi_add(s->host, "identities", openapi_part);
    s->watcher = (struct mu_task_watcher){sizeof(s->watcher), s, on_leading,
                                          .agent = idn_seats_on_agent};
    if ((roles & MU_ROLE_MASTER) != 0 &&
        mu_core_flag(core, "authenticate_agents").is_on) {
        s->dir = mu_core_flag(core, "secure_dir").text;
    }
    s->is_watching = s->dir != NULL && core->watch_tasks(core, &s->watcher) == 0;
}

static int identities_start(void *instance, struct mu_error *err)
{
    struct identities *s = instance;
    int rc = (s->roles & MU_ROLE_AGENT) != 0 ? idn_agent_serve(s, err) : 0;
    if (rc < 0 || s->dir == NULL) {
        return rc;
    }
    if (!s->is_watching) {
        return mu_fail(err, MU_E_LIMIT, "too many plugins watch the tasks: remove one");
    }
    rc = digest_start(err);
    rc = rc < 0 ? rc : idn_routes_add(s, err);
    rc = rc < 0 ? rc : idn_peers_serve(s, err);
    rc = rc < 0 ? rc : idn_copies_open(s, err);
    if (rc == 0) {
        on_tick(s);
    }
    return rc;
}

static void identities_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct identities *s = instance;
    s->is_stopping = true;
    s->leads = false;
    s->host->timer_cancel(s->host, mu_steal(&s->tick));
    s->host->timer_cancel(s->host, mu_steal(&s->wake));
    plug_routes_stop(&s->routes);
    idn_routes_step(s);
    idn_peers_step(s);
    idn_handout_step(s);
    idn_copies_close(s);
    plug_jobs_wait(&s->jobs, stopped_cb, arg);
}

static void identities_destroy(void *instance)
{
    struct identities *s = instance;
    idn_seats_clear(s);
    idn_book_release(&s->book);
    mu_map_release(&s->peers);
    plug_routes_release(&s->routes);
    MU_VEC_RELEASE(&s->handouts);
    MU_VEC_RELEASE(&s->waiters);
    explicit_bzero(&s->key, sizeof(s->key));
    free(s);
}

static const struct mu_api_ops identities_ops = {sizeof(identities_ops),
                                                 identities_attach};
static const struct plug_identity_calls identity_calls = {
    .struct_size = sizeof(identity_calls),
    .identify = identify,
    .revocation = revocation,
    .attach = attach_master,
    .admit = admit,
    .seat = idn_seat,
    .speaks_for = speaks_for,
    .is_locked_out = is_locked_out,
    .grant_image = idn_grant_image,
    .grant_task = idn_grant_task,
    .each_image = idn_each_image,
    .issue = issue,
    .needs_another = needs_another,
    .can_issue = can_issue,
};
static const struct mu_problem_calls problem_calls = {
    .struct_size = sizeof(problem_calls), .each_for = idn_tell_problems};
static const struct mu_interface identities_offers[] = {
    {PLUG_IDENTITIES_INTERFACE, &identity_calls},
    {MU_PROBLEMS_INTERFACE, &problem_calls},
    {0}};

MU_PLUGIN_DEFINE(extension_identities) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "identities",
    .version = MU_PLUGIN_VERSION,
    .summary = "gives each host of a secure cluster a credential of its own",
    .ops = &identities_ops,
    .create = identities_create,
    .start = identities_start,
    .stop = identities_stop,
    .destroy = identities_destroy,
    .interfaces = identities_offers,
    .roles = MU_ROLE_MASTER | MU_ROLE_AGENT,
};
