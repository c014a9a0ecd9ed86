/* See codec_release_routes.h. */
#include "releases/codec_release_routes.h"

#include "kit/codec_routes.h"
#include "kit/texts.h"
#include "peers/older/masters.h"
#include "releases/codec_record.h"
#include "releases/codec_submission.h"
#include "releases/runner.h"

enum { UNFINISHED_MAX = 200, STUCK_MS = 30000, PROBLEM_SHOWN_MS = 3600 * 1000 };

/* Returns false after a response. With 501, a client uses the routes one by one. */
static bool check_release_store(struct prj *p, struct mu_http_exchange *x)
{
    int rc = plug_records_check(&p->records, NULL);
    if (rc == MU_E_UNSUPPORTED || rc == MU_E_CORRUPT) {
        plug_refuse(p->host, x, 501,
                    "Release records need the leader's store, which is off or damaged.");
    } else if (rc < 0) {
        plug_refuse(p->host, x, 503,
                    "The leader has not loaded the releases yet. Try again.");
    }
    return rc == 0;
}

static void on_submit_release(void *arg,
                              struct mu_http_exchange *x,
                              const struct mu_http_request *req)
{
    struct prj *p = arg;
    if (!check_release_store(p, x)) {
        return;
    }
    const struct rel_usage usage = rel_usage_of(p, req->principal);
    if (plug_has_older_master(p->from.core, "0.5.0")) {
        plug_refuse(p->host, x, 501,
                    "Release records need version 0.5.0 on all masters, so that each can "
                    "resume them.");
    } else if (usage.count >= UNFINISHED_MAX || usage.bytes >= MU_HTTP_BODY_MAX) {
        plug_refuse(p->host, x, 507,
                    "You have too many unfinished releases. Wait for their deployments, "
                    "or cancel them.");
    } else {
        rel_submission_begin(p, x);
    }
}

/* The texts of a record are written for its author. */
static bool may_see_release(const struct rel_record *r, const char *principal)
{
    const struct mu_host *host = r->p->host;
    return plug_same_text(r->label.author, principal) ||
           host->may(host, principal, MU_ACTION_VIEW_APPS, NULL);
}

static json_t *text_or_null(const char *text)
{
    return text != NULL ? plug_string(text) : NULL;
}

static void
on_show_release(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct prj *p = arg;
    if (!check_release_store(p, x)) {
        return;
    }
    /* The client may have seen the deployment end before the runner has. */
    rel_runner_advance(p);
    const struct rel_record *r = rel_record_get(p, req->params[0]);
    if (r == NULL || !may_see_release(r, req->principal)) {
        plug_refuse(p->host, x, 404, "There is no record of the release '%.40s'.",
                    req->params[0]);
        return;
    }
    plug_reply(p->host, x, 200,
               json_pack("{s:s, s:s, s:s, s:o*, s:o*, s:o*}", "id", r->label.id.s,
                         "phase", mu_sm_name(&rel_phases, r->state.phase), "result",
                         rel_result_names[r->state.result], "why",
                         text_or_null(r->progress.why), "reason", text_or_null(r->reason),
                         "problem", text_or_null(r->problem)));
}

int rel_routes_add(struct prj *p, struct mu_error *err)
{
    static const struct plug_route rows[] = {
        {"POST", "/muster/releases", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER,
         on_submit_release},
        {"GET", "/muster/releases/{id}", MU_ACTION_VIEW_APPS, PLUG_AT_LEADER,
         on_show_release},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = p};
    return plug_routes_add(&p->routes, &table, err);
}

bool rel_is_changing_apps(void *prj, const char *release, const char *principal)
{
    const struct rel_record *r = rel_record_get(prj, release);
    return r != NULL && r->progress.in_flight == REL_CHANGE_APPS &&
           plug_same_text(r->label.author, principal);
}

/* NULL: the release is whole, or will be in a moment. */
static const char *find_release_problem(const struct rel_record *r)
{
    const struct mu_host *host = r->p->host;
    if (r->state.phase == REL_DONE) {
        bool is_recent = host->wall_ms(host) - r->ended_ms < PROBLEM_SHOWN_MS;
        return is_recent && r->state.result != REL_SUCCEEDED ? r->problem : NULL;
    }
    if (!rel_is_writing(&r->state) ||
        host->now_ms(host) < r->progress.phase_since_ms + STUCK_MS) {
        return NULL;
    }
    return r->progress.why != NULL ? r->progress.why : "The state store is slow.";
}

void rel_each_problem(void *prj, const struct mu_problem_reader *reader)
{
    const struct prj *p = prj;
    for (size_t i = 0; i < p->releases.count; i++) {
        const struct rel_record *r = p->releases.v[i];
        const char *problem = find_release_problem(r);
        if (problem == NULL ||
            !(reader->is_survey || may_see_release(r, reader->principal))) {
            continue;
        }
        mu_auto_free char *key = mu_xasprintf("release/%s", r->label.id.s);
        mu_auto_free char *text = mu_xasprintf(
            "the jobs or secrets of the release %s do not match its apps", r->label.id.s);
        const struct mu_finding finding = {
            .key = key, .text = text, .command = "muster job list", .since_ms = r->at_ms};
        reader->tell(reader->arg, &finding, problem);
    }
}
