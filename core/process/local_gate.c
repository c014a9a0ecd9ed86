/* See local_gate.h. */
#include "process/local_gate.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "containers/docker_options.h"
#include "http/http_exchange.h"
#include "http/http_origin.h"
#include "process/executor_tokens.h"
#include "process/own_machine.h"
#include "process/role_set.h"
#include "system/local_user.h"

/* The user database may be on the network, so a client that polls is not looked up for
 * each request. */
#define TRUST_MS 5000u

struct local_gate {
    const struct runtime *rt;
    struct http_gate inner;
    uid_t trusted; /* the last one */
    uint64_t trusted_until_ms;
    struct mu_buf principal;
    char text[1024];
};

static bool is_trusted(struct local_gate *g, uid_t uid)
{
    uint64_t now_ms = g->rt->host->now_ms(g->rt->host);
    if (uid == g->trusted && now_ms < g->trusted_until_ms) {
        return true;
    }
    if (!local_user_is_trusted(uid)) {
        return false;
    }
    /* Root's agent must not displace the user for whom the look-up is slow. */
    if (uid != 0) {
        g->trusted = uid;
        g->trusted_until_ms = now_ms + TRUST_MS;
    }
    return true;
}

/* ---- the users of tasks ---- */

struct search {
    const struct mu_core *core;
    uid_t uid;
    struct local_user user;
    const char *framework_user;
    bool is_found;
};

/* `user` is NAME or NUMBER, perhaps followed by :GROUP. */
static void compare_user(struct search *s, const char *user)
{
    mu_auto_free char *name = user != NULL ? mu_xstrndup(user, strcspn(user, ":")) : NULL;
    uint64_t number = 0;
    s->is_found =
        s->is_found ||
        (name != NULL && (strcmp(name, s->user.name) == 0 ||
                          (mu_parse_u64(name, &number, NULL) == 0 && number == s->uid)));
}

static void on_task(void *arg, const void *row)
{
    struct search *s = arg;
    const struct mu_task_row *t = row;
    const struct mu_container_info *c = &t->info->container;
    /* A task with a network of its own owns no socket in the host's network. */
    if (!t->completed && c->network <= MU_NETWORK_HOST) {
        const struct mu_executor_info *e = t->info->executor;
        const char *user =
            (e != NULL && e->type == MU_EXECUTOR_CUSTOM ? &e->command : &t->info->command)
                ->user;
        user = user != NULL ? user : s->framework_user;
        bool is_docker = c->type == MU_CONTAINER_DOCKER;
        compare_user(s, is_docker ? plug_docker_user(&c->parameters, user) : user);
    }
}

static void on_framework(void *arg, const void *row)
{
    struct search *s = arg;
    const struct mu_framework_row *f = row;
    s->framework_user = f->user;
    (void)s->core->query(s->core, MU_Q_TASKS, f->id, on_task, s); /* failed: none */
}

static void on_local_task(void *arg, const void *row)
{
    const struct mu_local_task_row *t = row;
    if (t->executor_runs && t->info->executor != NULL) {
        const char *user = t->info->executor->command.user;
        compare_user(arg, user != NULL ? user : t->framework_user);
    }
}

static bool has_user(const struct local_gate *g, uid_t uid, uint32_t view, mu_row_cb cb)
{
    struct search s = {&g->rt->roles->calls.table.core, uid, local_user_of(uid), NULL,
                       false};
    (void)s.core->query(s.core, view, NULL, cb, &s); /* failed: none */
    return s.is_found;
}

/* ---- the rule ---- */

/* Executors, and schedulers that use libmesos, post to routes that check no password. */
static bool is_open_post(const struct http_visit *v, const char *listener)
{
    return v->action == MU_ACTION_OPEN && strcmp(v->request->method, "POST") == 0 &&
           strcmp(v->request->listener, listener) == 0;
}

/* Fills g->principal. */
static bool has_executor_token(struct local_gate *g, const struct http_visit *v)
{
    const struct mu_http_request *r = v->request;
    bool is_operator_api =
        v->action == MU_ACTION_OPERATE && strcmp(r->listener, "agent") == 0;
    return (is_operator_api || is_open_post(v, "agent")) &&
           executor_tokens_identify(
               g->rt->roles->executor_tokens,
               mu_http_header_get(r->headers, r->header_count, "Authorization"),
               &g->principal);
}

static bool admits(struct local_gate *g, const struct http_visit *v)
{
    const struct http_owner *o = v->owner;
    bool is_here = o->status == 0;
    if (v->is_adopted || v->acts_for != NULL || (is_here && is_trusted(g, o->uid))) {
        return true;
    }
    if (is_here && v->action == MU_ACTION_OPEN && http_only_reads(v->request)) {
        return true;
    }
    if (g->rt->roles == NULL) {
        return false; /* the start has failed */
    }
    if (has_executor_token(g, v)) {
        return true;
    }
    if (is_here && is_open_post(v, "agent")) {
        return has_user(g, o->uid, MU_Q_LOCAL_TASKS, on_local_task);
    }
    return is_here &&
           (v->action == MU_ACTION_REGISTER_FRAMEWORKS || is_open_post(v, "master")) &&
           has_user(g, o->uid, MU_Q_FRAMEWORKS, on_framework);
}

static void explain(struct local_gate *g, const struct http_owner *o)
{
    if (o->status == 0) {
        const struct local_user user = local_user_of(o->uid);
        (void)snprintf(g->text, sizeof(g->text),
                       "this cluster has no passwords, so it serves only root and the "
                       "members of the groups " LOCAL_USER_GROUPS
                       ". Use sudo, or admit the user '%s', who can then run any command "
                       "as root: sudo groupadd -f muster && sudo usermod "
                       "-aG muster %s. For accounts with fewer permissions, secure the "
                       "cluster with 'muster init'",
                       user.name, user.name);
    } else if (o->status == -ENOENT) {
        (void)snprintf(g->text, sizeof(g->text),
                       "this cluster has no passwords, so it serves only its own "
                       "machine. " OWN_MACHINE_WAYS);
    } else {
        (void)snprintf(g->text, sizeof(g->text),
                       "this cluster has no passwords, and the kernel does not name the "
                       "client's user (sock_diag: %s). " OWN_MACHINE_WAYS,
                       mu_strerror(o->status));
    }
}

static bool on_check(void *arg,
                     const struct http_visit *v,
                     const char **out_principal,
                     struct http_refusal *out_refusal)
{
    struct local_gate *g = arg;
    mu_buf_clear(&g->principal);
    if (!admits(g, v)) {
        explain(g, v->owner);
        *out_refusal = (struct http_refusal){.status = 403, .text = g->text};
        g->rt->host->counter_add(g->rt->host, "http/refused/strangers", 1);
        return false;
    }
    if (g->principal.len > 0) {
        *out_principal = mu_buf_str(&g->principal);
        return true;
    }
    return g->inner.check == NULL ||
           g->inner.check(g->inner.arg, v, out_principal, out_refusal);
}

static void on_answered(void *arg, const struct http_visit *v, int status)
{
    const struct local_gate *g = arg;
    g->inner.answered(g->inner.arg, v, status);
}

struct local_gate *local_gate_open(const struct runtime *rt,
                                   const struct http_gate *inner)
{
    struct local_gate *g = MU_NEW(struct local_gate);
    *g = (struct local_gate){.rt = rt, .inner = *inner};
    mu_buf_init(&g->principal, 1024);
    /* Without passwords, there are no tickets. */
    http_server_set_gate(rt->http, &(struct http_gate){.check = on_check,
                                                       .answered = on_answered,
                                                       .arg = g,
                                                       .needs_owner = true});
    return g;
}

char *local_gate_task_user(struct mu_http_exchange *x)
{
    const struct http_owner *o = http_exchange_owner(x);
    if (o->status < 0 || local_user_is_trusted(o->uid)) {
        return NULL;
    }
    const struct local_user user = local_user_of(o->uid);
    return mu_xstrdup(user.name);
}

void local_gate_close(struct local_gate *g)
{
    if (g != NULL) {
        mu_buf_release(&g->principal);
        free(g);
    }
}
