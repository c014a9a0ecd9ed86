/* See roles.h. */
#include "roles.h"

#include <assert.h>

#include "apps/app_of_task.h"
#include "doors.h"
#include "interfaces/role_check.h"
#include "kit/alloc.h"

enum { VOTES_OF_HOST_MAX = 16384 };

/* It exists while it has votes. */
struct role_result {
    const char *key;
    char *app_id;
    char *why; /* of the last failure */
    size_t votes, passes;
};

struct role_vote {
    struct role_result *result;
    bool passes;
};

/* The app scheduler knows the instance of a pod, and the hosts know its containers. */
static char *key_of_result(const char *task_id, const char *port_id)
{
    const char *container = plug_container_of_task(task_id);
    size_t len = container != NULL ? (size_t)(container - 1 - task_id) : strlen(task_id);
    return plug_format("%.*s %s", (int)len, task_id, port_id);
}

static enum mu_role_check verdict_of_votes(const struct role_result *x)
{
    return x == NULL || x->votes == 0 ? MU_ROLE_CHECK_UNKNOWN
           : x->passes > 0            ? MU_ROLE_CHECK_PASSES
                                      : MU_ROLE_CHECK_FAILS;
}

static void count_vote(struct svl_roles *r, const struct role_vote *v, int step)
{
    struct role_result *x = v->result;
    enum mu_role_check before = verdict_of_votes(x);
    x->votes += (size_t)step;
    x->passes += v->passes ? (size_t)step : 0;
    assert(x->passes <= x->votes);
    if (verdict_of_votes(x) != before && r->changed != NULL) {
        r->changed(r->arg, x->app_id);
    }
}

static void withdraw_vote(struct svl_roles *r, struct role_vote *v)
{
    if (v == NULL) {
        return;
    }
    count_vote(r, v, -1);
    if (v->result->votes == 0) {
        free(v->result->app_id);
        free(v->result->why);
        free(mu_map_remove(&r->results, v->result->key));
    }
    free(v);
}

static struct role_vote *
cast_vote(struct svl_roles *r, const char *key, const struct svc_line *line)
{
    struct role_result *x = mu_map_get(&r->results, key);
    if (x == NULL) {
        x = PLUG_NEW(struct role_result);
        x->key = mu_map_add(&r->results, key, x);
        x->app_id = plug_strdup(line->service_id);
    }
    if (!line->passes) {
        mu_text_set(&x->why, line->text);
    }
    struct role_vote *v = PLUG_NEW(struct role_vote);
    *v = (struct role_vote){x, line->passes};
    count_vote(r, v, 1);
    return v;
}

void svl_roles_heard(struct svl_roles *r,
                     const char *agent_id,
                     const struct svc_line *line)
{
    const char *slash = strchr(line->id, '/');
    if (slash == NULL || line->service_id == NULL || line->port_id == NULL) {
        return;
    }
    struct mu_map *votes = mu_map_get(&r->hosts, agent_id);
    if (votes == NULL) {
        votes = PLUG_NEW(struct mu_map);
        (void)mu_map_add(&r->hosts, agent_id, votes);
    }
    mu_auto_free char *key = key_of_result(slash + 1, line->port_id);
    mu_auto_free char *own_key = plug_format("%d %s", line->is_gateway, key);
    struct role_vote *earlier = mu_map_remove(votes, own_key);
    if ((line->passes || line->text != NULL) && votes->count < VOTES_OF_HOST_MAX) {
        (void)mu_map_add(votes, own_key, cast_vote(r, key, line));
    }
    withdraw_vote(r, earlier);
}

void svl_roles_forget_host(struct svl_roles *r, const char *agent_id)
{
    struct mu_map *votes = mu_map_remove(&r->hosts, agent_id);
    if (votes != NULL) {
        mu_map_foreach (e, votes) {
            withdraw_vote(r, e->value);
        }
        mu_map_release(votes);
        free(votes);
    }
}

void svl_roles_clear(struct svl_roles *r)
{
    while (r->hosts.first != NULL) {
        svl_roles_forget_host(r, r->hosts.first->key);
    }
    assert(r->results.count == 0);
    mu_map_release(&r->hosts);
    mu_map_release(&r->results);
}

static const struct role_result *
find_result(const struct svl_roles *r, const char *task_id, const char *port_id)
{
    mu_auto_free char *key = key_of_result(task_id, port_id);
    return mu_map_get(&r->results, key);
}

enum mu_role_check
svl_roles_result(const struct svl_roles *r, const struct mu_app *app, const char *task_id)
{
    int port = plug_role_port(app);
    struct svl_port_id id;
    return port >= 0 && svl_port_id(app, (size_t)port, &id)
               ? verdict_of_votes(find_result(r, task_id, id.s))
               : MU_ROLE_CHECK_NONE;
}

static char *vacancy_of_port(const struct svl_roles *r,
                             const struct svl_app *a,
                             const struct svc_port *p)
{
    /* The holder's agent may not have returned to this leader, so a->tasks may lack it.
     */
    const char *why = NULL;
    mu_map_foreach (e, &r->results) {
        const struct role_result *x = e->value;
        if (strcmp(x->app_id, a->id) != 0 ||
            strcmp(strchr(x->key, ' ') + 1, p->id) != 0) {
            continue;
        }
        if (x->passes > 0) {
            return NULL;
        }
        why = x->why;
    }
    if (why == NULL) {
        return plug_format(
            "No host has a result of the roleCheck of port %s yet, so no instance is "
            "known to have the role. If that lasts, start an agent with --services.",
            p->id);
    }
    return plug_format("No instance has the role, so port %s takes no traffic: none "
                       "passes GET %s (%.100s). The app's logs may say why.",
                       p->id, p->role_path, why);
}

char *svl_roles_vacancy(const struct svl_roles *r,
                        const struct svl_app *a,
                        const struct svc_service *s)
{
    /* An app without tasks has another problem, or is stopped. */
    bool is_stopped = a->def != NULL &&
                      (a->is_deleted || (a->def->instances == 0 && !a->def->every_host));
    char *text = NULL;
    for (size_t i = 0;
         a->tasks != NULL && !is_stopped && text == NULL && i < s->port_count; i++) {
        text = s->ports[i].role_path != NULL ? vacancy_of_port(r, a, &s->ports[i]) : NULL;
    }
    return text;
}
