/* See openings.h. */
#include "openings.h"

#include <muster/compose.h>

#include "../apps.h"
#include "callers.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/texts.h"
#include "services/reach.h"

enum {
    HOSTS_WAIT_MS = 5000,
    OPENING_TEXT_MAX = 64 * 1024,
    REFUSALS_SHOWN =
        20, /* one container that scans the network must not fill the status */
};

static bool is_in_project(const char *id, const char *project)
{
    return svc_has_group(id, project, strlen(project));
}

/* ---- which projects are open ---- */

struct project_marks {
    struct mu_map private; /* they have a service in the private network */
    struct mu_map open;    /* one of these has an exempt caller */
};

static void mark_waiting(const struct prl_network *n, struct project_marks *out)
{
    const struct mu_map *waiting = &n->callers.exemptions.waiting;
    *out = (struct project_marks){0};
    mu_map_foreach (e, waiting->count > 0 ? &n->catalog->table.services : waiting) {
        const struct svc_service *s = e->value;
        mu_auto_free char *project = plug_copy(s->id, svc_group_len(s->id));
        if (s->is_of_project && mu_map_get(waiting, project) != NULL) {
            (void)mu_map_put(&out->private, project, out);
            if (s->exempt_callers.count > 0) {
                (void)mu_map_put(&out->open, project, out);
            }
        }
    }
}

static void release_marks(struct project_marks *m)
{
    mu_map_release(&m->private);
    mu_map_release(&m->open);
}

void prl_openings_write(const struct prl_network *n,
                        const struct plug_viewer *viewer,
                        struct mu_jw *w)
{
    struct project_marks marks;
    mark_waiting(n, &marks);
    plug_kv_array(w, "open_projects");
    mu_map_foreach (e, &marks.private) {
        if (plug_may(viewer, MU_ACTION_CHANGE_APPS, e->key)) {
            mu_jw_string(w, e->key);
        }
    }
    mu_jw_array_end(w);
    release_marks(&marks);
}

bool prl_bridge_gives_access(const struct prl_network *n, const char *id)
{
    bool is_any_open = !prl_network_is_known(n); /* a new leader cannot tell yet */
    mu_map_foreach (e, &n->catalog->apps) {
        const struct svl_app *a = e->value;
        const struct svc_service *s = mu_map_get(&n->catalog->table.services, a->id);
        if (!svc_has_group(a->id, id, svc_group_len(id))) {
            is_any_open |= s != NULL && svc_needs_exemption(NULL, s->member, s);
        } else if (a->def != NULL && svl_is_on_bridge(a->def)) {
            return false;
        }
    }
    return is_any_open;
}

/* ---- advice ---- */

struct adviser {
    const struct plug_viewer *viewer;
    struct mu_strings *out;
    size_t refusal_count;
};

static const char *name_of_caller(const char *caller)
{
    return strcmp(caller, SVC_BRIDGES) == 0 ? "containers on a bridge" : caller;
}

/* NULL: it is an app. */
static const char *key_in_file(const struct svl_app *a)
{
    return a->def->compose != NULL ? a->def->compose->service : NULL;
}

static void put_remedy(const struct prl_remedy *r, struct mu_buf *text)
{
    const char *key = key_in_file(r->app);
    MU_AUTO_BUF(list, OPENING_TEXT_MAX);
    for (size_t i = 0; i < r->reachable_from.count; i++) {
        (void)mu_buf_printf(&list, key != NULL ? "%s%s" : "%s\"%s\"", i > 0 ? ", " : "",
                            r->reachable_from.v[i]);
    }
    if (key != NULL) {
        (void)mu_buf_printf(text, "give the service %s 'x-muster: {reachableFrom: [%s]}'",
                            key, mu_buf_str(&list));
    } else {
        (void)mu_buf_printf(text, "give that app '\"reachableFrom\": [%s]'",
                            mu_buf_str(&list));
    }
    if (plug_is_listed(&r->callers, SVC_BRIDGES)) {
        (void)mu_buf_puts(text, ", which opens it to all containers");
    }
}

static void advise_on_exemption(void *arg, const struct prl_remedy *r)
{
    const struct adviser *a = arg;
    if (!plug_may(a->viewer, MU_ACTION_VIEW_APPS, r->app->id)) {
        return;
    }
    MU_AUTO_BUF(text, OPENING_TEXT_MAX);
    (void)mu_buf_printf(
        &text, "%s is still open to its callers from before the upgrade: ", r->app->id);
    for (size_t i = 0; i < r->callers.count; i++) {
        (void)mu_buf_printf(&text, "%s%s", i > 0 ? ", " : "",
                            name_of_caller(r->callers.v[i]));
    }
    (void)mu_buf_puts(&text, ". To state that in its file, ");
    put_remedy(r, &text);
    /* No list has ever kept out the groups below a service's own. */
    bool is_any_below = false;
    for (size_t i = 0; i < r->callers.count; i++) {
        is_any_below |= svc_is_in_group_of(r->callers.v[i], r->app->id);
    }
    (void)mu_buf_puts(&text, is_any_below ? ". A later deploy can then remove them"
                                          : ". An empty list refuses them");
    mu_strings_add(a->out, mu_buf_str(&text));
}

/* The caller's team learns of the refusal too, but not who else may connect. */
static void advise_on_refusal(void *arg, const struct prl_remedy *r)
{
    struct adviser *a = arg;
    const char *caller = r->callers.v[0];
    bool sees_service = plug_may(a->viewer, MU_ACTION_VIEW_APPS, r->app->id);
    if ((!sees_service && !plug_may(a->viewer, MU_ACTION_VIEW_APPS, caller)) ||
        ++a->refusal_count > REFUSALS_SHOWN) {
        return;
    }
    MU_AUTO_BUF(text, OPENING_TEXT_MAX);
    (void)mu_buf_printf(
        &text, "%s has refused a connection from %s%s. To allow it, ",
        sees_service ? r->app->id : "another project", name_of_caller(caller),
        r->is_for_preview ? ". That is a preview, whose variables may name "
                            "production by mistake"
                          : "");
    if (strcmp(caller, SVC_BRIDGES) == 0) {
        (void)mu_buf_puts(&text,
                          "move the caller to the private network, and add its group "
                          "to 'reachableFrom'");
    } else if (sees_service) {
        put_remedy(r, &text);
    } else {
        (void)mu_buf_printf(&text, "ask its team to add %.*s to 'reachableFrom'",
                            (int)svc_group_len(caller), caller);
    }
    mu_strings_add(a->out, mu_buf_str(&text));
}

/* Without the private network, there is nothing to advise. */
static void advise_on_bridges(const struct prl_network *n, const struct adviser *a)
{
    MU_AUTO_BUF(names, OPENING_TEXT_MAX);
    mu_map_foreach (e, &n->catalog->bridged_projects) {
        mu_auto_free char *project = plug_copy(e->key, strlen(e->key) - 1);
        if (n->catalog->private_count > 0 &&
            plug_may(a->viewer, MU_ACTION_VIEW_APPS, project)) {
            (void)mu_buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", project);
        }
    }
    if (names.len > 0) {
        mu_auto_free char *text = plug_format(
            "these projects are in bridge mode, so all containers of the cluster reach "
            "their declared ports: %s. 'muster compose up --network=private' moves one",
            mu_buf_str(&names));
        mu_strings_add(a->out, text);
    }
}

void prl_openings_advise(const struct prl_network *n,
                         const struct plug_viewer *viewer,
                         struct mu_strings *out)
{
    struct adviser a = {viewer, out, 0};
    prl_callers_each_refused(n, advise_on_refusal, &a);
    if (a.refusal_count > REFUSALS_SHOWN) {
        mu_auto_free char *more =
            plug_format("%zu more connections between projects were refused",
                        a.refusal_count - REFUSALS_SHOWN);
        mu_strings_add(out, more);
    }
    struct project_marks marks;
    MU_AUTO_BUF(names, OPENING_TEXT_MAX);
    mark_waiting(n, &marks);
    mu_map_foreach (e, &marks.open) {
        if (plug_may(viewer, MU_ACTION_VIEW_APPS, e->key)) {
            (void)mu_buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", e->key);
        }
    }
    release_marks(&marks);
    if (names.len > 0) {
        mu_auto_free char *text = plug_format(
            "these projects are still open to all that ran before the upgrade: %s. A "
            "project's next 'muster compose up' closes it to those that do not call it",
            mu_buf_str(&names));
        mu_strings_add(out, text);
    }
    prl_callers_each_exempt(n, advise_on_exemption, &a);
    advise_on_bridges(n, &a);
}

/* ---- closing ---- */

void prl_closing_begin(struct prl_network *n, struct prl_closing *c)
{
    struct project_marks marks;
    mark_waiting(n, &marks);
    c->was_open = mu_map_get(&marks.open, c->project) != NULL;
    release_marks(&marks);
    if (c->was_open) {
        c->probe = ++n->callers.probe;
        c->hosts_due_ms = n->host->now_ms(n->host) + HOSTS_WAIT_MS;
        svl_feed_announce(
            n->feed, &(struct svc_line){.type = SVC_LINE_ALL_CALLS, .probe = c->probe});
    }
}

/* Returns the agent of a host whose calls are not known, or NULL. */
static const char *find_silent_host(const struct prl_network *n,
                                    const struct prl_closing *c)
{
    mu_map_foreach (e, &n->peers) {
        const struct prl_host *host = mu_map_get(&n->hosts, e->key);
        if (c->was_open && (host == NULL || host->calls_probe < c->probe)) {
            return e->key;
        }
    }
    return NULL;
}

bool prl_closing_step(struct prl_network *n, struct prl_closing *c)
{
    if (!c->is_closed && find_silent_host(n, c) != NULL) {
        return n->host->now_ms(n->host) >= c->hosts_due_ms;
    }
    c->is_closed = c->is_closed || prl_callers_close(n, c->project);
    return c->is_closed && prl_callers_are_stored(n);
}

struct remedy_writer {
    const char *project;
    struct mu_jw *w;
};

static void
write_texts_as(struct mu_jw *w, const char *key, const struct mu_strings *list)
{
    plug_kv_array(w, key);
    for (size_t i = 0; i < list->count; i++) {
        mu_jw_string(w, list->v[i]);
    }
    mu_jw_array_end(w);
}

static void write_remedy(void *arg, const struct prl_remedy *r)
{
    const struct remedy_writer *to = arg;
    if (is_in_project(r->app->id, to->project)) {
        mu_jw_object_begin(to->w);
        mu_jw_kv_string(to->w, "id", r->app->id);
        const char *key = key_in_file(r->app);
        mu_jw_kv_string(to->w, "service",
                        key != NULL ? key : strrchr(r->app->id, '/') + 1);
        write_texts_as(to->w, "callers", &r->callers);
        write_texts_as(to->w, "reachable_from", &r->reachable_from);
        mu_jw_object_end(to->w);
    }
}

void prl_closing_write(const struct prl_network *n,
                       const struct prl_closing *c,
                       struct mu_jw *w)
{
    const char *silent = c->is_closed ? NULL : find_silent_host(n, c);
    mu_jw_kv_bool(w, "was_open", c->was_open);
    mu_jw_kv_string(w, "silent_host",
                    silent != NULL ? prl_network_name(n, silent) : NULL);
    plug_kv_array(w, "services");
    prl_callers_each_exempt(n, write_remedy, &(struct remedy_writer){c->project, w});
    mu_jw_array_end(w);
}
