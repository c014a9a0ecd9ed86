#include "provider.h"

#include <stdio.h>

#include <muster/traffic.h>

#include "../doors.h"
#include "apps/app_ports.h"
#include "config.h"
#include "interfaces/role_check.h"
#include "kit/alloc.h"
#include "kit/leadership.h"
#include "rights/viewer.h"
#include "services/codec.h"

enum {
    /* Traefik applies a change up to 2 s after it has fetched it (its option
     * providersThrottleDuration). Without a default certificate it also generates a key
     * for each change. The rest is for the requests that have begun. */
    APPLY_MS = 5000,
    /* For this long, a new leader refuses requests while it is unsure of an instance. */
    UNSURE_MS = 15000,
    /* For this long, a new leader expects the pollers of the last one. After errors,
     * Traefik asks less often. */
    EXPECT_MS = 30000,
    SETTLE_MS = 250,
};

struct traefik_hold {
    uint64_t end_ms;   /* the limit */
    uint64_t clear_ms; /* 0: a poller still has the instance */
    bool is_last;      /* see traefik_keeps() */
    char phrase[192];  /* the last that was told */
};

static uint64_t provider_now(const struct traefik_provider *p)
{
    return p->catalog->host->now_ms(p->catalog->host);
}

static bool has_led_less_than(const struct traefik_provider *p, int64_t ms)
{
    struct plug_leadership own;
    plug_leadership_note(&own, p->catalog->core);
    int64_t age_ms = p->catalog->host->wall_ms(p->catalog->host) - own.elected_ms;
    return age_ms >= 0 && age_ms < ms;
}

static void find_labels(void *arg, const void *row)
{
    *(bool *)arg |= traefik_has_labels(((const struct mu_app_row *)row)->app);
}

bool traefik_is_asked_for(const struct mu_core *core, bool *out_is_known)
{
    bool is_found = false;
    *out_is_known = core->query(core, MU_Q_APPS, NULL, find_labels, &is_found) >= 0 &&
                    core->query(core, MU_Q_PODS, NULL, find_labels, &is_found) >= 0;
    return is_found;
}

/* ---- the answer ---- */

struct server_search {
    struct traefik_provider *provider;
    uint64_t answer; /* its number */
    const struct svl_app *app;
    size_t port_index;
    struct mu_strings *out;
    bool is_unsure;
};

static void add_server(struct server_search *s, const char *host, uint16_t port)
{
    char text[300];
    if (host != NULL && port != 0 && (svc_is_ip(host) || svc_is_name(host))) {
        bool is_v6 = strchr(host, ':') != NULL;
        (void)snprintf(text, sizeof(text), is_v6 ? "[%s]:%u" : "%s:%u", host, port);
        mu_strings_add(s->out, text);
    }
}

/* The task of an agent that has not returned is known only to the app scheduler. It most
 * likely works, and the last leader has given it to Traefik. */
static void on_stored_task(void *arg, const void *data)
{
    struct server_search *s = arg;
    const struct mu_app_task_row *row = data;
    if (row->state != MU_TASK_RUNNING || row->app == NULL || row->agent_id == NULL ||
        (row->has_healthy && !row->healthy) ||
        mu_map_get(s->provider->awaited, row->agent_id) == NULL) {
        return;
    }
    int index = plug_port_in_version(s->app->def, s->port_index, row->app);
    if (index < 0) {
        return;
    }
    s->is_unsure = true;
    size_t place = 0;
    for (size_t k = 0; k < (size_t)index; k++) {
        place += plug_port_at(row->app, k).has_host_port;
    }
    struct plug_port port = plug_port_at(row->app, (size_t)index);
    const struct svl_agent *a = mu_map_get(&s->provider->catalog->agents, row->agent_id);
    if (!port.has_host_port) {
        add_server(s, row->ip, port.container_port);
    } else if (place < row->port_count) {
        add_server(s, a != NULL && a->ip != NULL ? a->ip : row->host, row->ports[place]);
    }
}

static void find_servers(void *arg, size_t port_index, struct mu_strings *out)
{
    struct server_search *s = arg;
    const struct svl_catalog *c = s->provider->catalog;
    struct svl_port_id id;
    s->port_index = port_index;
    s->out = out;
    struct plug_role_check check;
    if (!svl_port_id(s->app->def, port_index, &id) ||
        plug_role_check_of(s->app->def, (int)port_index, &check)) {
        return;
    }
    for (struct svl_task *t = s->app->tasks; t != NULL; t = t->next) {
        const struct svc_instance *i = mu_map_get(&c->table.instances, t->id);
        /* Without results, a task that this leader has not seen start counts as before.
         */
        bool is_unsure = i != NULL && i->state == SVC_UNKNOWN && t->is_inherited;
        if (i == NULL || (i->state != SVC_UP && !is_unsure)) {
            continue;
        }
        for (size_t k = 0; k < i->endpoint_count; k++) {
            const struct svc_endpoint *e = &i->endpoints[k];
            if (strcmp(e->port_id, id.s) == 0 && strcmp(e->service, s->app->id) == 0) {
                add_server(s, e->ip, e->port);
                s->is_unsure |= is_unsure;
                t->traefik_answer =
                    s->answer > t->traefik_answer ? s->answer : t->traefik_answer;
            }
        }
    }
    if (s->provider->awaited->count > 0 && !s->app->is_deleted) {
        /* It cannot fail: the scheduler has loaded the apps. */
        (void)c->core->query(
            c->core, s->app->def->pod != NULL ? MU_Q_POD_INSTANCES : MU_Q_APP_TASKS,
            s->app->id, on_stored_task, s);
    }
}

/* The routers of a deleted app would compete with those of an app that has taken its
 * hosts over, and lead nowhere. */
static bool has_routers(const struct svl_app *a)
{
    const struct svl_task *t = a->is_deleted ? a->tasks : NULL;
    while (t != NULL && t->fitness == MU_DOOMED) {
        t = t->next;
    }
    return a->traefik != NULL && (!a->is_deleted || t != NULL);
}

/* Several Traefiks at one address tell themselves apart by the parameter `name`. */
static void name_poller(const struct mu_http_request *req, char *out, size_t size)
{
    char name[64];
    const char *from =
        mu_http_header_get(req->headers, req->header_count, "X-Forwarded-For");
    const char *port = strrchr(req->peer, ':');
    if (mu_http_query_get(req->query, "name", 0, name, sizeof(name)) <= 0) {
        size_t peer_len = port != NULL ? (size_t)(port - req->peer) : strlen(req->peer);
        (void)snprintf(name, sizeof(name), "%.*s",
                       (int)(from != NULL ? strcspn(from, ",") : peer_len),
                       from != NULL ? from : req->peer);
    }
    (void)snprintf(out, size, "%s%s%s", req->principal != NULL ? req->principal : "",
                   req->principal != NULL ? "@" : "", name);
    for (char *c = out; *c != '\0'; c++) {
        *c = (char)(*c > ' ' && *c < 0x7f ? *c : '?'); /* phrases show the name */
    }
}

struct traefik_answer {
    struct plug_viewer viewer;
    struct traefik_config config;
    struct server_search search;
    struct mu_strings apps; /* ids */
    size_t done;
    bool was_open; /* when the answer began */
    char poller[sizeof(((struct traefik_poller *)NULL)->name)];
};

struct traefik_answer *traefik_answer_begin(struct traefik_provider *p,
                                            const struct mu_http_request *req)
{
    const struct svl_catalog *c = p->catalog;
    struct traefik_answer *a = PLUG_NEW(struct traefik_answer);
    a->search = (struct server_search){.provider = p, .answer = ++p->answer};
    a->was_open = p->is_open;
    plug_viewer_init(&a->viewer, c->host, c->core, req);
    traefik_config_init(&a->config);
    for (struct mu_map_entry *e = c->apps.first; e != NULL && p->is_open; e = e->next) {
        if (((const struct svl_app *)e->value)->traefik != NULL) {
            mu_strings_add(&a->apps, e->key);
        }
    }
    /* From now on, the kills of the instances in this answer wait for the poller. */
    name_poller(req, a->poller, sizeof(a->poller));
    traefik_pollers_note(&p->pollers, a->poller, 0, provider_now(p));
    return a;
}

bool traefik_answer_step(struct traefik_answer *a)
{
    struct server_search *s = &a->search;
    if (a->done < a->apps.count) {
        s->app = mu_map_get(&s->provider->catalog->apps, a->apps.v[a->done++]);
        if (s->app != NULL && has_routers(s->app) &&
            plug_may(&a->viewer, MU_ACTION_VIEW_APPS, s->app->id)) {
            traefik_config_add(&a->config, s->app->traefik, find_servers, s);
        }
    }
    return a->done < a->apps.count;
}

/* After a loss of the registry, only Traefik knows the routers of the running apps. */
static bool may_lack_all_apps(const struct traefik_provider *p)
{
    const struct svl_catalog *c = p->catalog;
    bool has_orphans = false;
    mu_map_foreach (e, &c->apps) {
        const struct svl_app *a = e->value;
        if (a->def != NULL) {
            return false;
        }
        has_orphans = has_orphans || !a->shuns_orphans;
    }
    return has_orphans || (c->agents.count == 0 && has_led_less_than(p, UNSURE_MS));
}

const char *traefik_answer_end(struct traefik_answer *a, struct mu_buf *out)
{
    struct traefik_provider *p = a->search.provider;
    /* After an error, Traefik keeps the configuration that it has. */
    const char *refusal = NULL;
    if (out == NULL) {
        traefik_config_release(&a->config);
    } else if (!traefik_config_finish(&a->config, out)) {
        refusal = "The configuration for Traefik is too large.";
    } else if (!a->was_open) {
        refusal = "The leader has not loaded the apps and tasks. Try again.";
    } else if (may_lack_all_apps(p)) {
        refusal = "No app is defined, but the tasks of lost apps may run. Define the "
                  "apps, or see 'muster orphan list'.";
    } else if (a->search.is_unsure && has_led_less_than(p, UNSURE_MS)) {
        refusal =
            "The leader is new, and does not know yet which instances work. Try again.";
    } else {
        traefik_pollers_note(&p->pollers, a->poller, a->search.answer, provider_now(p));
    }
    mu_strings_release(&a->apps);
    free(a);
    return refusal;
}

/* ---- holds ---- */

void traefik_meet(const struct traefik_provider *p, struct svl_task *t)
{
    t->is_inherited = t->was_fit;
    /* The answers so far may have had it from the app scheduler. */
    if (t->is_inherited && t->app != NULL && t->app->traefik != NULL) {
        t->traefik_answer = p->answer;
    }
}

/* Return the name of a poller that may have the task, "" for one that has not asked this
 * leader yet, or NULL. */
static const char *user_of(const struct traefik_provider *p,
                           const struct traefik_poller *slowest,
                           const struct svl_task *t)
{
    if (t->app == NULL || (t->traefik_answer == 0 && t->app->traefik == NULL)) {
        return NULL;
    }
    uint64_t last = t->traefik_answer;
    if (slowest != NULL && (last != 0 || t->is_inherited) && slowest->answer <= last) {
        return slowest->name;
    }
    bool is_expected =
        t->is_inherited && (slowest != NULL || traefik_has_labels(t->app->def));
    return is_expected && has_led_less_than(p, EXPECT_MS) ? "" : NULL;
}

bool traefik_may_use(const struct traefik_provider *p, const struct svl_task *t)
{
    return user_of(p, traefik_pollers_slowest(&p->pollers, provider_now(p)), t) != NULL;
}

void traefik_leave(struct traefik_provider *p,
                   const struct svl_task *t,
                   uint64_t limit_ms)
{
    if (mu_map_get(&p->holds, t->id) == NULL && traefik_may_use(p, t)) {
        struct traefik_hold *h = PLUG_NEW(struct traefik_hold);
        h->end_ms = provider_now(p) + limit_ms;
        (void)mu_map_add(&p->holds, t->id, h);
    }
}

bool traefik_keeps(struct traefik_provider *p, const char *instance)
{
    struct traefik_hold *h = mu_map_get(&p->holds, instance);
    if (h != NULL) {
        h->is_last = true;
    }
    return h != NULL;
}

void traefik_ended(struct traefik_provider *p, const char *instance)
{
    free(mu_map_remove(&p->holds, instance));
}

/* Write what the hold waits for, or "" if it is over. */
static void judge_hold(const struct traefik_provider *p,
                       const struct traefik_poller *slowest,
                       const struct svl_task *t,
                       struct traefik_hold *h,
                       char out[sizeof(h->phrase)])
{
    uint64_t now_ms = provider_now(p);
    const char *user = h->clear_ms == 0 ? user_of(p, slowest, t) : NULL;
    if (h->clear_ms == 0 && user == NULL) {
        h->clear_ms = now_ms + APPLY_MS;
    }
    out[0] = '\0';
    if (user != NULL && now_ms >= h->end_ms) {
        p->catalog->host->log(p->catalog->host, MU_WARN,
                              "stopping a task that Traefik may still use",
                              "task=%s poller=%s", t->task_id, user);
    } else if (user != NULL && user[0] != '\0') {
        (void)snprintf(out, sizeof(h->phrase),
                       "the Traefik %s to fetch its configuration", user);
    } else if (user != NULL) {
        (void)snprintf(out, sizeof(h->phrase), "all Traefiks to reach the new leader");
    } else if (now_ms < h->clear_ms && now_ms < h->end_ms) {
        (void)snprintf(out, sizeof(h->phrase), "Traefik to apply its configuration");
    }
}

uint64_t traefik_settle(struct traefik_provider *p,
                        void (*tell)(void *arg, const char *instance, const char *phrase),
                        void *arg)
{
    if (p->holds.count == 0) {
        return UINT64_MAX;
    }
    /* The owner calls this after each change of the table, and there may be many holds.
     */
    uint64_t now_ms = provider_now(p);
    if (now_ms < p->settle_ms) {
        return p->settle_ms;
    }
    p->settle_ms = now_ms + SETTLE_MS;
    const struct traefik_poller *slowest = traefik_pollers_slowest(&p->pollers, now_ms);
    struct mu_pairs news = {0};
    mu_map_foreach_safe (e, &p->holds) {
        struct traefik_hold *h = e->value;
        char phrase[sizeof(h->phrase)];
        judge_hold(p, slowest, mu_map_get(&p->catalog->tasks, e->key), h, phrase);
        if (h->is_last && (phrase[0] == '\0' || strcmp(phrase, h->phrase) != 0)) {
            mu_pairs_add(&news, e->key, phrase);
            memcpy(h->phrase, phrase, strlen(phrase) + 1);
        }
        if (phrase[0] == '\0') {
            traefik_ended(p, e->key);
        }
    }
    /* A kill that goes may end other tasks at once. */
    for (size_t k = 0; k < news.count; k++) {
        if (mu_map_get(&p->catalog->tasks, news.v[k].key) != NULL) {
            tell(arg, news.v[k].key, news.v[k].value[0] != '\0' ? news.v[k].value : NULL);
        }
    }
    mu_pairs_release(&news);
    return p->holds.count > 0 ? p->settle_ms : UINT64_MAX;
}

void traefik_release(struct traefik_provider *p)
{
    mu_map_foreach (e, &p->holds) {
        free(e->value);
    }
    mu_map_release(&p->holds);
    free(p->pollers.v);
    *p = (struct traefik_provider){0};
}
