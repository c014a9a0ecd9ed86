/* See warnings.h. */
#include "requests/warnings.h"

#include <stdlib.h>
#include <string.h>

#include <muster/store.h>

#include "apps/app_fields.h"
#include "apps/app_ports.h"
#include "apps/backups/gaps.h"
#include "definitions/codec_warnings.h"
#include "interfaces/https.h"
#include "interfaces/judge.h"
#include "interfaces/last_backup.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "requests/arguments.h"
#include "requests/defaults.h"
#include "services/traffic/evidence.h"
#include "services/traffic/protocol.h"
#include "services/traffic/site.h"

/* By default, nginx passes on at most 4 KiB of headers. HEADERS_BYTES is for all warnings
 * of an answer, and FRAME_BYTES is what a header adds to the text of a warning. */
enum { HEADERS_MAX = 16, HEADERS_BYTES = 3328, FRAME_BYTES = 24 };

struct likeness {
    const struct mu_app *app;
    bool is_stored;
};

static void compare_with_stored(void *arg, const void *row)
{
    struct likeness *l = arg;
    const struct mu_app *stored = ((const struct mu_app_row *)row)->app;
    if (strcmp(stored->id, l->app->id) != 0) {
        return;
    }
    /* The user's file leaves the service ports to the scheduler, which has chosen them in
     * the stored definition. */
    struct mu_app *app = mu_app_clone(l->app);
    for (size_t i = 0; i < app->port_count && i < stored->port_count; i++) {
        if (app->ports[i].port == 0) {
            app->ports[i].port = stored->ports[i].port;
        }
    }
    for (size_t i = 0; i < app->mapping_count && i < stored->mapping_count; i++) {
        if (app->mappings[i].service_port == 0) {
            app->mappings[i].service_port = stored->mappings[i].service_port;
        }
    }
    /* Older versions did not store the order among the kinds of volumes. */
    mu_text_set(&app->volume_order, stored->volume_order);
    mrt_defaults_ignore(app, stored);
    l->is_stored = mu_app_same_config(app, stored);
    mu_app_unref(app);
}

/* Return true if at most the number of instances differs from the stored definition. */
static bool is_stored_already(const struct plug_viewer *v, const struct mu_app *app)
{
    struct likeness l = {.app = app};
    /* If this query fails, so does the command. */
    (void)plug_view(v, app->pod != NULL ? MU_Q_PODS : MU_Q_APPS, app->id,
                    compare_with_stored, &l);
    return l.is_stored;
}

struct noting {
    struct mrt_notes *notes;
    const char *id;
};

static void note_warning(void *arg, const struct mrt_warning *w)
{
    const struct noting *n = arg;
    mrt_notes_add(n->notes, MRT_STORED, n->id, w->member, w->why);
}

static bool has_services(const struct mu_core *core)
{
    const struct mu_flag_value_row apis = mu_core_flag(core, "api");
    for (size_t i = 0; i < apis.item_count; i++) {
        if (strcmp(apis.items[i], "services") == 0) {
            return true;
        }
    }
    return apis.item_count == 0;
}

struct loan_search {
    const struct mu_core *core;
    const struct mu_app *const *apps; /* of the change */
    size_t count;
    struct noting noting;
};

static void on_stored_lender(void *arg, const void *row)
{
    *(bool *)arg = plug_saves_whole_volumes(((const struct mu_app_row *)row)->app);
}

/* mrt_warnings() names the other gaps of a backup. */
static void note_unsaved_loan(void *arg, const struct plug_gap *gap)
{
    const struct loan_search *s = arg;
    if (gap->kind != PLUG_GAP_BORROWED) {
        return;
    }
    bool is_saved = false;
    (void)s->core->query(s->core, MU_Q_APPS, gap->lender, on_stored_lender, &is_saved);
    for (size_t i = 0; i < s->count; i++) {
        if (strcmp(s->apps[i]->id, gap->lender) == 0) {
            is_saved = plug_saves_whole_volumes(s->apps[i]);
        }
    }
    if (!is_saved) {
        mu_auto_free char *member = plug_format("%s[%s]", gap->list, gap->path);
        mrt_notes_add(s->noting.notes, MRT_STORED, s->noting.id, member, gap->why);
    }
}

static bool has_interface(const struct mu_host *host, const char *name)
{
    void *unused;
    return host->find_interface != NULL &&
           host->find_interface(host, name, &unused) != NULL;
}

static bool redirects_to_https(const struct mu_app *app)
{
    bool does = false;
    for (size_t i = 0; i < app->exposed_count; i++) {
        does = does || plug_site_https(app, i) == PLUG_HTTPS_REDIRECT;
    }
    return does;
}

static void note_ownerless_fields(const struct mu_host *host,
                                  const struct mu_app *app,
                                  struct mrt_notes *notes)
{
    for (size_t i = 0; i < app->field_count; i++) {
        void *unused;
        if (plug_field_named(host, app->fields[i].name, &unused) == NULL) {
            mrt_notes_add(notes, MRT_STORED, app->id, app->fields[i].name,
                          PLUG_FIELD_OWNERLESS);
        }
    }
}

void mrt_note_warnings(const struct mu_host *host,
                       const struct mu_core *core,
                       const struct mu_app *const *apps,
                       size_t count,
                       struct mrt_notes *notes)
{
    for (size_t i = 0; i < count; i++) {
        mrt_warnings(apps[i], note_warning, &(struct noting){notes, apps[i]->id});
        note_ownerless_fields(host, apps[i], notes);
        if (apps[i]->backup_json != NULL) {
            struct loan_search s = {core, apps, count, {notes, apps[i]->id}};
            plug_gaps_each(apps[i], "", note_unsaved_loan, &s);
        }
        if (apps[i]->backup_json != NULL &&
            !(has_interface(host, PLUG_BACKUPS_INTERFACE) &&
              has_interface(host, MU_STORE_INTERFACE))) {
            mrt_notes_add(
                notes, MRT_STORED, apps[i]->id, "backup",
                "has no effect, so nothing is saved. It needs masters with the extension "
                "'backups'.");
        }
        if (plug_has_traffic_rule(apps[i]) && apps[i]->traffic_action != MU_TRAFFIC_OFF &&
            !has_interface(host, PLUG_JUDGE_INTERFACE)) {
            mrt_notes_add(notes, MRT_STORED, apps[i]->id, "release.traffic",
                          "has no effect, because the extension 'judge' is off. Load it "
                          "on the masters.");
        }
        if (apps[i]->exposed_count > 0 && !has_services(core)) {
            mrt_notes_add(
                notes, MRT_STORED, apps[i]->id, "expose",
                "has no effect until you add 'services' to the masters' --api.");
        } else if (redirects_to_https(apps[i]) &&
                   !has_interface(host, PLUG_HTTPS_INTERFACE)) {
            mrt_notes_add(notes, MRT_STORED, apps[i]->id, "expose",
                          "asks for HTTPS, but this cluster orders no certificates. That "
                          "needs masters with the extension 'certificates'.");
        }
    }
}

static bool has_inner_address(const struct mu_app *app, size_t index)
{
    /* Each port of an app gets a service port. A pod's port needs a fixed number. */
    bool has = app->pod == NULL || plug_port_at(app, index).container_port != 0 ||
               (app->network_mode == MU_APP_NET_HOST && app->ports[index].port != 0);
    for (size_t i = 0; !has && i < app->exposed_count; i++) {
        has = app->exposed[i].as != 0 &&
              plug_exposed_port(app, &app->exposed[i]) == (int)index;
    }
    return has;
}

/* Return the warning for a port that only a host name makes HTTP, or NULL. */
static const char *
host_warning(const struct mu_app *app, size_t index, const char **out_member)
{
    enum plug_protocol protocol = plug_port_protocol(app, index);
    *out_member = protocol == PLUG_HTTP_FOR_HOST ? "expose" : "labels";
    /* A gateway has one protocol for a port, so "tcp" would be refused. */
    if (protocol == PLUG_HTTP_FOR_HOST && plug_exposure_of(app, index).has_public) {
        return "has a 'host', so that port takes only HTTP/1, also "
               "at its public port. Write 'protocol': 'http' to confirm that. For gRPC "
               "or TLS, give the host another port of the app.";
    }
    if (!plug_port_at(app, index).has_tcp || !has_inner_address(app, index) ||
        !plug_port_is_http_inside(app, index)) {
        return NULL;
    }
    if (protocol == PLUG_HTTP_FOR_HOST) {
        return "has a 'host', so that port takes only HTTP/1, also from other apps. "
               "Write 'protocol': 'http' to confirm that, or 'protocol': 'tcp' to keep "
               "gRPC or TLS between apps.";
    }
    /* With "tcp", the label would have no effect. */
    return protocol != PLUG_HTTP_FOR_VHOST
               ? NULL
               : "has a HAPROXY_n_VHOST, so that port takes only HTTP/1, also from other "
                 "apps. Set HAPROXY_n_MODE to http to confirm that. To keep gRPC or TLS "
                 "between apps, replace the label with a 'host' and 'protocol': 'tcp' in "
                 "'expose'.";
}

struct port_search {
    const struct mu_app *app;
    size_t index;
    bool was_http;
};

static void on_stored_port(void *arg, const void *row)
{
    struct port_search *s = arg;
    const struct mu_app *stored = ((const struct mu_app_row *)row)->app;
    int old = plug_port_in_version(s->app, s->index, stored);
    s->was_http = old >= 0 && plug_port_protocol(stored, (size_t)old) != PLUG_TCP;
}

static void note_new_host(const struct mu_core *core,
                          const struct mu_app *app,
                          struct mrt_notes *notes)
{
    for (size_t i = 0; i < plug_port_count(app); i++) {
        const char *member, *why = host_warning(app, i, &member);
        if (why == NULL) {
            continue;
        }
        struct port_search s = {.app = app, .index = i};
        /* If this query fails, so does the command. */
        (void)core->query(core, app->pod != NULL ? MU_Q_PODS : MU_Q_APPS, app->id,
                          on_stored_port, &s);
        if (s.was_http) {
            continue;
        }
        if (has_services(core)) {
            mrt_notes_add(notes, MRT_STORED, app->id, member, why);
        }
        return;
    }
}

void mrt_note_new_hosts(const struct mu_core *core,
                        const struct mu_command_request *cmd,
                        struct mrt_notes *notes)
{
    for (size_t i = 0; i < cmd->app_count; i++) {
        note_new_host(core, cmd->apps[i], notes);
    }
}

size_t *mrt_count_accepted_roles(const struct mu_command_request *cmd)
{
    size_t *counts = plug_alloc_array(cmd->app_count + 1, sizeof(*counts));
    for (size_t i = 0; i < cmd->app_count; i++) {
        counts[i] = cmd->apps[i]->accepted_roles.count;
    }
    return counts;
}

void mrt_note_lost_roles(const struct mu_command_result *r,
                         const size_t *sent,
                         size_t count,
                         struct mrt_notes *notes)
{
    for (size_t i = 0; i < count && i < r->app_count; i++) {
        const struct mu_app *app = r->apps[i];
        if (app->accepted_roles.count < sent[i]) {
            mrt_notes_add(notes, MRT_DROPPED, app->id,
                          app->pod == NULL ? "acceptedResourceRoles"
                                           : "scheduling.placement.acceptedResourceRoles",
                          "loses a role that the app does not have. Name that role in "
                          "'role', too.");
        }
    }
}

void mrt_refuse_unenforced(const struct plug_viewer *v,
                           const struct mrt_notes *notes,
                           struct mrt_problems *problems)
{
    for (size_t i = 0; i < notes->count; i++) {
        const struct mrt_note *note = &notes->v[i];
        if (note->kind == MRT_UNENFORCED && !is_stored_already(v, note->app)) {
            mrt_problem_add(problems, MRT_MODEL, note->path, "%s", note->why);
        }
    }
}

const char *mrt_hazard_text(const struct plug_viewer *v, const struct mu_hazard *h)
{
    return plug_view_text(v, h->text, h->named.without != NULL ? &h->named : NULL);
}

void mrt_warn_of_hazards(const struct mrt_request *rq, const struct mu_command_result *r)
{
    /* Proxies limit the size of all headers together. */
    enum { HAZARDS_MAX = 3 };
    for (size_t i = 0; i < r->hazard_count && i < HAZARDS_MAX; i++) {
        mu_auto_free char *text =
            plug_format("%.400s", mrt_hazard_text(&rq->viewer, &r->hazards[i]));
        mrt_answer_warn(rq->m, rq->x, text);
    }
    if (r->hazard_count > HAZARDS_MAX) {
        mu_auto_free char *text = plug_format(
            "The change affects the data of %zu mounts in all.", r->hazard_count);
        mrt_answer_warn(rq->m, rq->x, text);
    }
}

void mrt_warn_in_headers(const struct mrt_request *rq, const struct mrt_notes *notes)
{
    /* A group can have thousands of apps with the same member. */
    struct {
        const struct mrt_note *first;
        size_t count;
    } named[HEADERS_MAX];
    size_t count = 0, more = notes->more, bytes = 0;
    for (size_t i = 0; i < notes->count; i++) {
        const struct mrt_note *note = &notes->v[i];
        if (note->kind == MRT_UNKNOWN) {
            continue;
        }
        size_t k = 0;
        while (k < count && (named[k].first->why != note->why ||
                             strcmp(named[k].first->member, note->member) != 0)) {
            k++;
        }
        if (k == HEADERS_MAX) {
            more++;
        } else if (k < count) {
            named[k].count++;
        } else {
            named[count].first = note;
            named[count++].count = 1;
        }
    }
    for (size_t i = 0; rq->m->warned == rq->x && i < rq->m->warnings.count; i++) {
        bytes += strlen(rq->m->warnings.v[i]) + FRAME_BYTES;
    }
    for (size_t k = 0; k < count; k++) {
        const struct mrt_note *note = named[k].first;
        char *text =
            named[k].count == 1
                ? plug_format("%.120s: '%s' %s", note->id, note->member, note->why)
                : plug_format("%.120s and %zu more: '%s' %s", note->id,
                              named[k].count - 1, note->member, note->why);
        bytes += strlen(text) + FRAME_BYTES;
        if (bytes <= HEADERS_BYTES) {
            mrt_answer_warn(rq->m, rq->x, text);
        } else {
            more += named[k].count;
        }
        free(text);
    }
    if (more > 0) {
        char *text = plug_format("Further members that do not take effect: %zu. 'muster "
                                 "import --dry-run FILE' names them all.",
                                 more);
        mrt_answer_warn(rq->m, rq->x, text);
        free(text);
    }
}

bool mrt_wants_warning_list(const struct mu_http_request *req)
{
    return mrt_query_flag(req, "dryRun", false) &&
           mrt_query_has(req, "embed", "warnings") &&
           strncmp(req->path, "/v2/groups", 10) == 0;
}

void mrt_warning_list_write(struct mu_jw *w, const struct mrt_notes *notes)
{
    plug_kv_array(w, "warnings");
    for (size_t i = 0; i < notes->count; i++) {
        const struct mrt_note *note = &notes->v[i];
        char *text = plug_format("'%s' %s", note->member, note->why);
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "id", note->id);
        mu_jw_kv_string(w, "member", note->member);
        mu_jw_kv_string(w, "message", text);
        mu_jw_object_end(w);
        free(text);
    }
    mu_jw_array_end(w);
    if (notes->more > 0) {
        plug_kv_uint(w, "moreWarnings", notes->more);
    }
}
