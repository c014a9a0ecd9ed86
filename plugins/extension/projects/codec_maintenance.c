/* See codec_maintenance.h. */
#include "codec_maintenance.h"

#include <muster/time.h>

#include "codec_records.h"
#include "kit/codec_routes.h"
#include "peers/older/masters.h"
#include "services/codec_maintenance.h"
#include "views/problem_keys.h"

/* ---- reading ---- */

json_t *prj_maintenance_summary(const struct prj *p, const char *project)
{
    mu_auto_free char *key = prj_maintenance_key(project);
    json_t *record = plug_records_read(&p->records, key);
    (void)json_object_del(record, "page");
    return record;
}

struct mode_reader {
    plug_maintenance_cb cb;
    void *arg;
};

static void decode_mode(void *arg, const char *key, const void *value, size_t len)
{
    const struct mode_reader *r = arg;
    json_auto_t *record = json_loadb(value, len, 0, NULL);
    struct svc_maintenance m = {0};
    if (svc_maintenance_decode(record, &m) != NULL) {
        /* The site stays closed, with the default settings. */
        svc_maintenance_release(&m);
        (void)svc_maintenance_decode(NULL, &m);
    }
    r->cb(r->arg, strchr(key, '/'), &m);
    svc_maintenance_release(&m);
}

/* A missing or damaged store must not keep the hosts from their table for ever. */
static bool each_mode(void *instance, plug_maintenance_cb cb, void *arg)
{
    const struct prj *p = instance;
    mu_auto_free char *prefix = prj_maintenance_key("/");
    int rc = plug_records_list(&p->records, prefix, decode_mode,
                               &(struct mode_reader){cb, arg}, NULL);
    return rc != MU_E_UNAVAILABLE && rc != MU_E_NOT_LEADER;
}

static void listen_to_modes(void *instance, mu_cb changed, void *arg)
{
    struct prj *p = instance;
    p->maintenance_changed = changed;
    p->maintenance_arg = arg;
}

const struct plug_maintenance_calls prj_maintenance_calls = {
    sizeof(prj_maintenance_calls), each_mode, listen_to_modes};

void prj_maintenance_announce(const struct prj *p)
{
    if (p->maintenance_changed != NULL) {
        p->maintenance_changed(p->maintenance_arg);
    }
}

static void list_project(void *arg, const char *project, const struct svc_maintenance *m)
{
    (void)m;
    mu_strings_add(arg, project);
}

void prj_maintenance_each_note(struct prj *p, const struct mu_problem_reader *reader)
{
    struct mu_strings projects = {0};
    struct plug_viewer v;
    if (reader->is_survey) {
        return; /* the mode is no fault, and makes no alert */
    }
    plug_viewer_init_person(&v, p->host, p->from.core, reader->principal);
    (void)each_mode(p, list_project, &projects); /* the list may be empty */
    for (size_t i = 0; i < projects.count; i++) {
        const char *name = projects.v[i] + 1;
        mu_auto_free char *key = mu_xasprintf(PLUG_KEY_NOTE "maintenance/%s", name);
        mu_auto_free char *text = mu_xasprintf(
            "the project %s is in maintenance mode, so its domains respond with 503. "
            "'muster compose -p %s maintenance off' ends that",
            name, name);
        if (prj_may_see(&v, projects.v[i])) {
            reader->tell(reader->arg, &(struct mu_finding){.key = key, .text = text},
                         NULL);
        }
    }
    mu_strings_release(&projects);
}

/* ---- changing ---- */

static bool may_change_all(const struct prj_project *j, const struct plug_viewer *v)
{
    bool may = prj_may_change(v, j->id);
    for (size_t i = 0; may && i < j->book.members.count; i++) {
        may = prj_may_change(v, j->book.members.v[i].id);
    }
    return may;
}

/* Returns NULL, or a constant sentence. */
static const char *decode_mode_request(const struct mu_http_request *req,
                                       struct svc_maintenance *out)
{
    json_auto_t *body =
        json_loadb(req->body, req->body_len, JSON_REJECT_DUPLICATES, NULL);
    json_t *unused;
    if (json_unpack(body, "{s?o, s?o, s?o !}", "retryAfterSeconds", &unused, "allowFrom",
                    &unused, "page", &unused) < 0) {
        return "The body must be an object, and may have 'retryAfterSeconds', "
               "'allowFrom' and 'page'.";
    }
    return svc_maintenance_decode(body, out);
}

static void store_mode(struct prj *p,
                       const struct prj_project *j,
                       struct mu_http_exchange *x,
                       const struct svc_maintenance *m)
{
    char now[MU_TIME_TEXT];
    mu_time_format(p->host->wall_ms(p->host), now);
    json_auto_t *earlier = prj_maintenance_summary(p, j->id);
    json_auto_t *record = svc_maintenance_encode(m);
    (void)json_object_set_new(
        record, "since",
        json_string(earlier != NULL ? plug_text(earlier, "since") : now));
    mu_auto_free char *key = prj_maintenance_key(j->id);
    mu_auto_free char *text = json_dumps(record, JSON_COMPACT);
    if (!prj_records_put(p, key, text)) {
        plug_refuse(p->host, x, 507,
                    "The state store has no space for the maintenance mode of %s.",
                    j->id);
        return;
    }
    (void)json_object_del(record, "page");
    plug_records_answer(&p->records, x, p->version, json_incref(record));
}

void prj_maintenance_change(struct prj *p,
                            struct prj_project *j,
                            struct mu_http_exchange *x,
                            const struct plug_viewer *v)
{
    const struct mu_http_request *req = p->host->http_request_of(x);
    bool ends = strcmp(req->method, "DELETE") == 0;
    struct svc_maintenance m = {0};
    const char *fault = ends ? NULL : decode_mode_request(req, &m);
    if (!may_change_all(j, v)) {
        plug_refuse(p->host, x, 403,
                    "You may not change %s: your role or --acls does not allow it.",
                    j->id);
    } else if (fault != NULL) {
        plug_refuse(p->host, x, 400, "%s", fault);
    } else if (ends) {
        mu_auto_free char *key = prj_maintenance_key(j->id);
        (void)prj_records_erase(p, key); /* the mode may be off already */
        plug_records_answer(&p->records, x, p->version, json_object());
    } else if (plug_has_older_master(p->from.core, "0.7.0")) {
        plug_refuse(p->host, x, 409,
                    "An older master would end maintenance mode when it leads. Upgrade "
                    "all masters to version 0.7.0 or later first.");
    } else {
        store_mode(p, j, x, &m);
    }
    svc_maintenance_release(&m);
}
