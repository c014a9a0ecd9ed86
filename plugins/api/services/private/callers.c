/* See callers.h. */
#include "callers.h"

#include <muster/jobs.h>

#include "../apps.h"
#include "apps/app_network.h"
#include "apps/applying/previews.h"
#include "apps/compose_service.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "mentions.h"
#include "services/reach.h"

enum {
    REFUSAL_MS = 60 * 60 * 1000, /* the status shows a refusal for so long */
    REFUSALS_MAX = 1000,
    CALLS_MAX = 10000, /* so that they fit into one value of the store */
};

/* ---- apps and jobs ---- */

/* `id` is the one that the definition's tasks have in the network. */
typedef void (*definition_cb)(void *arg, const char *id, const struct mu_app *def);
struct definition_walk {
    definition_cb cb;
    void *arg;
};

static void on_walked_job(void *arg, const struct mu_job_row *row)
{
    const struct definition_walk *w = arg;
    bool has_own_network = row->task->is_private || svl_is_on_bridge(row->task);
    w->cb(w->arg, row->like != NULL && !has_own_network ? row->like : row->path,
          row->task);
}

/* Returns false if the jobs are missing, because the leader has not loaded them yet. A
 * damaged job store runs no job. */
static bool each_definition(const struct svl_catalog *c, definition_cb cb, void *arg)
{
    mu_map_foreach (e, &c->apps) {
        const struct svl_app *a = e->value;
        if (a->def != NULL) {
            cb(arg, a->id, a->def);
        }
    }
    void *instance;
    const struct mu_jobs_interface *jobs =
        c->host->find_interface(c->host, "jobs", &instance);
    int rc = jobs != NULL
                 ? jobs->each(instance, on_walked_job, &(struct definition_walk){cb, arg})
                 : 0;
    return rc >= 0 || rc == MU_E_CORRUPT;
}

static bool is_of_preview(const struct mu_app *def)
{
    return mu_pairs_get(&def->labels, PLUG_LABEL_PREVIEW) != NULL;
}

/* What exists now. */
struct census {
    const struct svl_catalog *catalog;
    struct mu_map groups;  /* a set */
    struct mu_map members; /* an id -> its member in the private network */
};

static void count_group(struct census *s, const char *id)
{
    mu_auto_free char *group = plug_copy(id, svc_group_len(id));
    (void)mu_map_put(&s->groups, group, s);
}

static void count_definition(void *arg, const char *id, const struct mu_app *def)
{
    struct census *s = arg;
    if (!is_of_preview(def)) {
        count_group(s, id);
    }
    if (!is_of_preview(def) && svl_is_on_bridge(def)) {
        count_group(s, SVC_BRIDGES);
    }
    if (def->is_private && mu_map_get(&s->members, id) == NULL) {
        MU_AUTO_BUF(member, SVC_MEMBER_MAX);
        plug_member_format(id, def, &member);
        (void)mu_map_put(&s->members, id, mu_buf_take(&member));
    }
}

/* Returns false as each_definition() does. */
static bool take_census(const struct svl_catalog *c, struct census *out)
{
    *out = (struct census){.catalog = c};
    mu_map_foreach (e, &c->apps) {
        const struct svl_app *a = e->value;
        if (a->def == NULL) {
            count_group(out, a->id); /* the registry has lost it, and its tasks run on */
        }
    }
    if (c->bridged_projects.count > 0) {
        count_group(out, SVC_BRIDGES);
    }
    return each_definition(c, count_definition, out);
}

static void release_census(struct census *s)
{
    mu_map_foreach (e, &s->members) {
        free(e->value);
    }
    mu_map_release(&s->members);
    mu_map_release(&s->groups);
}

/* The caller frees the result, which is NULL for SVC_BRIDGES. A caller that is gone may
 * have a successor in its group. */
static char *member_of_caller(const struct census *s, const char *caller)
{
    const char *member = mu_map_get(&s->members, caller);
    if (member != NULL || strcmp(caller, SVC_BRIDGES) == 0) {
        return plug_strdup(member);
    }
    return plug_format("%s " PLUG_SEGMENT_OPEN, caller);
}

static bool needs_exemption(const struct census *s, const char *caller, const char *id)
{
    const struct svc_service *service = mu_map_get(&s->catalog->table.services, id);
    mu_auto_free char *member = member_of_caller(s, caller);
    return service != NULL && svc_needs_exemption(member, service->member, service);
}

/* Old instances keep their networks until they are replaced, and a release may fail. */
static bool is_changing(const struct census *s, const char *id)
{
    const struct svl_app *a = mu_map_get(&s->catalog->apps, id);
    const char *member = mu_map_get(&s->members, id);
    bool is = a != NULL && (a->has_release || a->def == NULL);
    for (const struct svl_task *t = a != NULL ? a->tasks : NULL; t != NULL; t = t->next) {
        is |= !plug_same_text(t->member, member);
    }
    return is;
}

static bool is_call_needed(void *arg, const char *caller, const char *service)
{
    return needs_exemption(arg, caller, service) || is_changing(arg, caller) ||
           is_changing(arg, service);
}

/* ---- the calls ---- */

static void note_call(struct prl_exemptions *x, const char *caller, const char *service)
{
    if (x->calls.count < CALLS_MAX) {
        prl_exemptions_note(x, caller, service);
    }
}

struct mention_walk {
    struct prl_exemptions *exemptions;
    struct prl_mentions mentions;
    const char *id;
    const struct mu_app *def;
};

static void on_mention(void *arg, const char *service)
{
    const struct mention_walk *w = arg;
    note_call(w->exemptions, w->id, service);
    if (svl_is_on_bridge(w->def) &&
        !svc_has_group(w->id, service, svc_group_len(service))) {
        note_call(w->exemptions, SVC_BRIDGES, service);
    }
}

static void search_definition(void *arg, const char *id, const struct mu_app *def)
{
    struct mention_walk *w = arg;
    w->id = id;
    w->def = def;
    if (!is_of_preview(def)) {
        prl_mentions_search(&w->mentions, def);
    }
}

/* project NULL: all that are waiting. Returns false as each_definition() does. */
static bool note_mentions(struct prl_network *n, const char *project)
{
    struct mention_walk w = {.exemptions = &n->callers.exemptions};
    w.mentions =
        (struct prl_mentions){.catalog = n->catalog, .found = on_mention, .arg = &w};
    mu_map_foreach (e, &n->catalog->table.services) {
        const struct svc_service *s = e->value;
        if (s->is_of_project &&
            (project == NULL || svc_has_group(s->id, project, strlen(project)))) {
            prl_mentions_add(&w.mentions, s);
        }
    }
    bool is_whole =
        w.mentions.names.count == 0 || each_definition(n->catalog, search_definition, &w);
    prl_mentions_release(&w.mentions);
    return is_whole;
}

void prl_callers_heard(struct prl_network *n, const struct svc_line *line)
{
    struct prl_callers *c = &n->callers;
    if (line->service_id == NULL || strchr(line->id, ' ') != NULL ||
        mu_map_get(&n->catalog->table.services, line->service_id) == NULL) {
        return;
    }
    if (line->passes) {
        note_call(&c->exemptions, line->id, line->service_id);
        return;
    }
    mu_auto_free char *call = plug_format("%s %s", line->id, line->service_id);
    uint64_t now_ms = n->host->now_ms(n->host);
    free(mu_map_remove(&c->refusals, call));
    (void)mu_map_put(&c->refusals, call, plug_copy(&now_ms, sizeof(now_ms)));
    if (c->refusals.count > REFUSALS_MAX) {
        free(mu_map_remove(&c->refusals, c->refusals.first->key));
    }
}

/* A renamed service keeps its callers if it has its former name as an alias. */
static void follow_renames(struct prl_network *n)
{
    struct prl_exemptions *x = &n->callers.exemptions;
    mu_map_foreach (call, &x->calls) {
        const char *service = prl_call_service(call->key);
        if (mu_map_get(&n->catalog->table.services, service) != NULL) {
            continue;
        }
        mu_auto_free char *caller = plug_copy(call->key, strcspn(call->key, " "));
        mu_map_foreach (e, &n->catalog->table.services) {
            const struct svc_service *s = e->value;
            if (svc_has_group(s->id, service, svc_group_len(service)) &&
                plug_is_listed(&s->aliases, strrchr(service, '/') + 1)) {
                note_call(x, caller, s->id);
            }
        }
    }
}

bool prl_callers_close(struct prl_network *n, const char *project)
{
    if (!n->callers.is_known || !note_mentions(n, project)) {
        return false;
    }
    prl_exemptions_close(&n->callers.exemptions, project);
    prl_callers_settle(n);
    n->has_work(n->arg);
    return true;
}

/* ---- the store ---- */

static void admit_definition(void *arg, const char *id, const struct mu_app *def)
{
    bool is_service = plug_is_compose_service(def);
    if (is_of_preview(def)) {
        return;
    }
    /* A project on a bridge may move to the private network later. */
    if (def->is_private || (is_service && svl_is_on_bridge(def))) {
        prl_exemptions_admit(arg, id, is_service);
    }
    if (svl_is_on_bridge(def)) {
        prl_exemptions_admit(arg, SVC_BRIDGES, false);
    }
}

/* This version never stores the range without the exemptions, so that proves an upgrade.
 * Without both, a private app proves a lost store, which exempts nobody. Projects on a
 * bridge were open anyway. */
static bool read_exemptions(struct prl_network *n)
{
    struct prl_exemptions *x = &n->callers.exemptions;
    struct mu_slice text;
    struct mu_error err;
    int rc = n->store->get(n->part, PRL_EXEMPTIONS_KEY, &text, &err);
    if (rc > 0 && !prl_exemptions_decode(text.data, x)) {
        n->is_loaded = false;
        n->store->report_damage(n->part, "the list of open projects is damaged");
        return false;
    }
    if (rc != 0) {
        return rc > 0;
    }
    bool is_lost = !n->has_range && n->catalog->private_count > 0;
    n->callers.must_store =
        n->catalog->has_apps &&
        (is_lost ||
         (each_definition(n->catalog, admit_definition, x) && note_mentions(n, NULL)));
    return n->callers.must_store;
}

static void on_exemptions_stored(void *arg, int status, const char *text)
{
    struct prl_network *n = arg;
    n->is_committing = false;
    if (status < 0 && n->feed != NULL) {
        n->callers.must_store = n->callers.has_failed = true;
        n->host->log(n->host, MU_WARN, "the list of open projects is not stored",
                     "error=%s", text);
    } else if (n->feed != NULL) {
        n->has_work(n->arg);
    }
}

static void store_exemptions(struct prl_network *n)
{
    struct mu_error err;
    MU_AUTO_BUF(text,
                MU_STORE_BYTES_MAX); /* the store refuses a value that is too long */
    prl_exemptions_encode(&n->callers.exemptions, &text);
    const struct mu_registry_op op = {PRL_EXEMPTIONS_KEY, text.data, text.len};
    n->callers.must_store = false;
    n->is_committing = true;
    if (n->store->commit(n->part, &op, 1, on_exemptions_stored, n, &err) < 0) {
        on_exemptions_stored(n, err.code, err.text);
    }
}

void prl_callers_settle(struct prl_network *n)
{
    struct prl_callers *c = &n->callers;
    if (!c->is_known) {
        c->is_known = n->has_read && read_exemptions(n);
        if (!c->is_known) {
            prl_exemptions_release(&c->exemptions);
            return;
        }
        svl_apps_exempt(n->catalog, &c->exemptions);
    }
    if (c->exemptions.has_changed) {
        c->exemptions.has_changed = false;
        c->must_store = true;
        svl_apps_exempt(n->catalog, &c->exemptions);
    }
    if (c->must_store && !c->has_failed && !n->is_committing && n->is_loaded) {
        store_exemptions(n);
    }
}

bool prl_callers_are_stored(const struct prl_network *n)
{
    return !n->callers.must_store && !n->is_committing;
}

void prl_callers_tick(struct prl_network *n)
{
    struct prl_callers *c = &n->callers;
    const struct prl_exemptions *x = &c->exemptions;
    c->has_failed = false;
    while (c->refusals.first != NULL &&
           n->host->now_ms(n->host) - *(uint64_t *)c->refusals.first->value >=
               REFUSAL_MS) {
        free(mu_map_remove(&c->refusals, c->refusals.first->key));
    }
    /* The table must have the present exemptions, and all tasks. */
    if (x->old_groups.count + x->calls.count == 0 || x->has_changed ||
        !n->catalog->has_apps || !n->catalog->has_tasks || n->awaited->count > 0) {
        return;
    }
    follow_renames(n);
    struct census s;
    if (take_census(n->catalog, &s)) {
        prl_exemptions_prune(
            &c->exemptions, &(struct prl_exemption_facts){&s.groups, is_call_needed, &s});
    }
    release_census(&s);
}

void prl_callers_release(struct prl_callers *c)
{
    prl_exemptions_release(&c->exemptions);
    mu_map_foreach (e, &c->refusals) {
        free(e->value);
    }
    mu_map_release(&c->refusals);
}

/* ---- remedies ---- */

static void list_caller(struct prl_remedy *r, const char *caller)
{
    mu_auto_free char *group = strcmp(caller, SVC_BRIDGES) == 0
                                   ? plug_strdup("/")
                                   : plug_copy(caller, svc_group_len(caller));
    if (!plug_is_listed(&r->reachable_from, group)) {
        mu_strings_add(&r->reachable_from, group);
    }
}

/* `reachableFrom` ends all exemptions of a service, so the list has their callers too.
 * refused NULL: the remedy is for those callers. */
static void tell_remedy(const struct prl_network *n,
                        const struct census *s,
                        const char *service,
                        const char *refused,
                        prl_remedy_cb cb,
                        void *arg)
{
    struct prl_remedy r = {.app = mu_map_get(&n->catalog->apps, service)};
    if (r.app == NULL || r.app->def == NULL) {
        return;
    }
    mu_strings_copy(&r.reachable_from, &r.app->def->reachable_from);
    mu_map_foreach (e, &n->callers.exemptions.calls) {
        mu_auto_free char *caller = plug_copy(e->key, strcspn(e->key, " "));
        if (strcmp(prl_call_service(e->key), service) == 0 &&
            needs_exemption(s, caller, service)) {
            list_caller(&r, caller);
            mu_strings_add(&r.callers, caller);
        }
    }
    if (refused != NULL) {
        list_caller(&r, refused);
        mu_strings_release(&r.callers);
        mu_strings_add(&r.callers, refused);
        const struct svl_app *a = mu_map_get(&n->catalog->apps, refused);
        r.is_for_preview = a != NULL && a->def != NULL && is_of_preview(a->def);
    }
    if (r.callers.count > 0) {
        cb(arg, &r);
    }
    mu_strings_release(&r.callers);
    mu_strings_release(&r.reachable_from);
}

void prl_callers_each_exempt(const struct prl_network *n, prl_remedy_cb cb, void *arg)
{
    if (n->callers.exemptions.calls.count == 0) {
        return;
    }
    struct census s;
    struct mu_map told = {0};
    (void)take_census(n->catalog, &s); /* a job then counts as gone */
    mu_map_foreach (e, &n->callers.exemptions.calls) {
        if (mu_map_put(&told, prl_call_service(e->key), &told) == NULL) {
            tell_remedy(n, &s, prl_call_service(e->key), NULL, cb, arg);
        }
    }
    mu_map_release(&told);
    release_census(&s);
}

void prl_callers_each_refused(const struct prl_network *n, prl_remedy_cb cb, void *arg)
{
    if (n->callers.refusals.count == 0) {
        return;
    }
    struct census s;
    (void)take_census(n->catalog, &s); /* a job then counts as gone */
    mu_map_foreach (e, &n->callers.refusals) {
        mu_auto_free char *caller = plug_copy(e->key, strcspn(e->key, " "));
        mu_auto_free char *member = member_of_caller(&s, caller);
        const struct svc_service *service =
            mu_map_get(&n->catalog->table.services, prl_call_service(e->key));
        /* The last call of a container that has left the bridge may look refused. */
        bool has_left = member == NULL && mu_map_get(&s.groups, SVC_BRIDGES) == NULL;
        if (service != NULL && !has_left &&
            svc_rule_between(member, service->member, service) == SVC_RULE_NOT_LISTED) {
            tell_remedy(n, &s, service->id, caller, cb, arg);
        }
    }
    release_census(&s);
}
