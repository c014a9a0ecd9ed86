/* See codec_release_routes.h. */
#include "releases/codec_release_routes.h"

#include "codec_answers.h"
#include "kit/codec_routes.h"
#include "kit/texts.h"
#include "releases/booking.h"
#include "releases/codec_record.h"
#include "releases/codec_submission.h"
#include "releases/runner.h"

enum { UNFINISHED_MAX = 200, STUCK_MS = 30000, PROBLEM_SHOWN_MS = 3600 * 1000 };

/* Returns false after a response. With 501, a client uses the routes one by one. */
static bool check_release_store(struct prj *p, struct mu_http_exchange *x)
{
    int rc = plug_records_check(&p->records, NULL);
    if (rc == MU_E_CORRUPT) {
        plug_refuse(p->host, x, 501,
                    "Release records need the leader's store, which is damaged.");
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
    if (usage.count >= UNFINISHED_MAX || usage.bytes >= MU_HTTP_BODY_MAX) {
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

struct flaw_search {
    struct plug_viewer viewer;
    json_t *unready; /* NULL: no flaw */
};

static void
look_for_flaw(void *arg, const struct prj_book *b, struct prj_release *release)
{
    struct flaw_search *s = arg;
    (void)b;
    if (s->unready == NULL) {
        s->unready = prj_unready_answer(release, &s->viewer);
    }
}

/* The record knows only whether the apps have stayed. The book knows whether they work.
 */
static json_t *record_answer(const struct rel_record *r,
                             const struct mu_http_request *req)
{
    struct flaw_search s = {0};
    if (r->state.result == REL_SUCCEEDED) {
        plug_viewer_init(&s.viewer, r->p->host, r->p->from.core, req);
        rel_booking_each_release(r, look_for_flaw, &s);
    }
    return json_pack("{s:s, s:s, s:s, s:o*, s:o*, s:o*, s:o*}", "id", r->label.id.s,
                     "phase", mu_sm_name(&rel_phases, r->state.phase), "result",
                     rel_result_names[s.unready != NULL ? REL_FAILED : r->state.result],
                     "unready", s.unready, "why", text_or_null(r->progress.why), "reason",
                     text_or_null(r->reason), "problem", text_or_null(r->problem));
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
    plug_reply(p->host, x, 200, record_answer(r, req));
}

struct failure_report {
    struct plug_viewer viewer;
    const char *unready; /* may be NULL */
};

static void book_failure(void *arg, const struct prj_book *b, struct prj_release *release)
{
    const struct failure_report *f = arg;
    bool is_member = f->unready != NULL && prj_book_member(b, f->unready) != NULL &&
                     prj_may_see(&f->viewer, f->unready);
    prj_release_record_flaw(release, is_member ? f->unready : NULL);
}

/* A client checks more than the deployment does: unchanged services, ports, and jobs. */
static void on_report_failure(void *arg,
                              struct mu_http_exchange *x,
                              const struct mu_http_request *req)
{
    struct prj *p = arg;
    if (!check_release_store(p, x)) {
        return;
    }
    struct failure_report f = {0};
    json_auto_t *body = json_loadb(req->body, req->body_len, 0, NULL);
    const struct rel_record *r = rel_record_get(p, req->params[0]);
    if (json_unpack(body, "{s?s !}", "unready", &f.unready) < 0) {
        plug_refuse(p->host, x, 400,
                    "The body must be an object. It may have the ID of a service or job "
                    "as 'unready'.");
        return;
    }
    plug_viewer_init(&f.viewer, p->host, p->from.core, req);
    if (r != NULL && plug_same_text(r->label.author, req->principal)) {
        rel_booking_each_release(r, book_failure, &f);
    } else if (r != NULL || !rel_booking_each_of_deployment(
                                p, req->params[0], req->principal, book_failure, &f)) {
        plug_refuse(p->host, x, 404, "There is no record of a release '%.40s' of yours.",
                    req->params[0]);
        return;
    }
    prj_look_within(p, NULL, 0);
    plug_records_answer(&p->records, x, p->version,
                        r != NULL ? record_answer(r, req) : json_object());
}

int rel_routes_add(struct prj *p, struct mu_error *err)
{
    static const struct plug_route rows[] = {
        {"POST", "/muster/releases", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER,
         on_submit_release},
        {"GET", "/muster/releases/{id}", MU_ACTION_VIEW_APPS, PLUG_AT_LEADER,
         on_show_release},
        {"POST", "/muster/releases/{id}/failure", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER,
         on_report_failure},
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
