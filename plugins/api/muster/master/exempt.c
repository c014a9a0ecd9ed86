/* See exempt.h. */
#include "master/exempt.h"

#include "apps/app_secrets.h"
#include "definitions/json/members.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "rights/job_rights.h"
#include "rights/principal_view.h"
#include "rights/user_rights.h"

enum { EXEMPT_NAMES_MAX = 10 }; /* in the sentence */

enum exempt_phase { FIND_PRINCIPALS, JUDGE_PRINCIPALS, FIND_APPS, FIND_JOBS, JUDGE };

struct candidate {
    struct mu_app *own, *like; /* see struct plug_program */
    char *job_id;
};

struct mst_exempt {
    const struct plug_viewer *reader;
    enum exempt_phase phase;
    struct plug_user_rule rule; /* each check puts its own viewer into a copy */
    /* "" stands for all whom no rule names. The first `limited` may not have root. */
    struct mu_strings principals;
    size_t limited, next_principal;
    struct candidate *v;
    size_t count, cap, next;
    struct mu_strings apps, jobs; /* the result */
};

struct mst_exempt *mst_exempt_create(const struct plug_viewer *reader)
{
    struct mst_exempt *e = PLUG_NEW(struct mst_exempt);
    e->reader = reader;
    plug_user_rule_init(&e->rule, reader);
    return e;
}

void mst_exempt_destroy(struct mst_exempt *e)
{
    if (e == NULL) {
        return;
    }
    for (size_t i = 0; i < e->count; i++) {
        mu_app_unref(e->v[i].own);
        mu_app_unref(e->v[i].like);
        free(e->v[i].job_id);
    }
    free(e->v);
    plug_user_rule_release(&e->rule);
    mu_strings_release(&e->principals);
    mu_strings_release(&e->apps);
    mu_strings_release(&e->jobs);
    free(e);
}

/* ---- candidates ---- */

static void on_named_principal(void *arg, const void *row)
{
    mu_strings_add(arg, row);
}

static void add_candidate(struct mst_exempt *e,
                          const struct mu_app *own,
                          const struct mu_app *like,
                          const char *job_id)
{
    if (own->container_type == MU_CONTAINER_DOCKER ||
        (like != NULL && like->container_type == MU_CONTAINER_DOCKER)) {
        e->v = plug_grow(e->v, e->count, &e->cap, sizeof(*e->v));
        e->v[e->count++] = (struct candidate){
            mu_app_ref(own), like != NULL ? mu_app_ref(like) : NULL, plug_strdup(job_id)};
    }
}

/* The job that is being read, or the app whose release names it. */
struct pairing {
    struct mst_exempt *e;
    const struct plug_job_row *job;
    const struct mu_app *app;
};

static void on_job_of_release(void *arg, const void *row)
{
    const struct pairing *p = arg;
    const struct plug_job_row *job = row;
    if (job->like == NULL && plug_job_is_like(job, p->app)) {
        add_candidate(p->e, job->task, p->app, job->id);
    }
}

static void on_candidate_app(void *arg, const void *row)
{
    struct pairing p = {.e = arg, .app = ((const struct mu_app_row *)row)->app};
    const struct mu_core *core = p.e->reader->core;
    add_candidate(p.e, p.app, NULL, NULL);
    for (size_t i = 0; i < p.app->jobs_before.count; i++) {
        (void)core->query(core, PLUG_Q_JOB, p.app->jobs_before.v[i], on_job_of_release,
                          &p);
    }
}

static void on_app_of_job(void *arg, const void *row)
{
    const struct pairing *p = arg;
    add_candidate(p->e, p->job->task, ((const struct mu_app_row *)row)->app, p->job->id);
}

static void on_candidate_job(void *arg, const void *row)
{
    struct pairing p = {.e = arg, .job = row};
    const struct mu_core *core = p.e->reader->core;
    if (p.job->like == NULL ||
        core->query(core, MU_Q_APPS, p.job->like, on_app_of_job, &p) <= 0) {
        add_candidate(p.e, p.job->task, NULL, p.job->id);
    }
}

/* ---- judging ---- */

/* v must outlive the result. */
static struct plug_user_rule rule_of_next(struct mst_exempt *e, struct plug_viewer *v)
{
    const char *name = e->principals.v[e->next_principal];
    *v = (struct plug_viewer){.host = e->reader->host,
                              .core = e->reader->core,
                              .principal = name[0] != '\0' ? name : NULL};
    struct plug_user_rule rule = e->rule;
    rule.v = v;
    return rule;
}

static void judge_principal(struct mst_exempt *e)
{
    struct plug_viewer v;
    const struct plug_user_rule rule = rule_of_next(e, &v);
    char **names = e->principals.v;
    if (!plug_user_rule_is_open(&rule)) {
        char *other = names[e->limited];
        names[e->limited++] = names[e->next_principal];
        names[e->next_principal] = other;
    }
    if (++e->next_principal == e->principals.count) {
        e->next_principal = 0;
        e->phase = e->limited > 0 ? FIND_APPS : JUDGE;
    }
}

static void judge_pair(struct mst_exempt *e)
{
    struct plug_viewer v;
    const struct plug_user_rule rule = rule_of_next(e, &v);
    const struct candidate *c = &e->v[e->next];
    const char *path = c->own->id;
    bool is_done = e->next_principal == 0 && !e->reader->sees_apps &&
                   !plug_may(e->reader, MU_ACTION_VIEW_APPS, path);
    if (!is_done && plug_may(&v, MU_ACTION_CHANGE_APPS, path) &&
        plug_may(&v, MU_ACTION_VIEW_APPS, path) &&
        plug_user_needs_exemption(&rule,
                                  &(struct plug_program){c->own, c->like, c->job_id})) {
        mu_strings_add(c->job_id != NULL ? &e->jobs : &e->apps,
                       c->job_id != NULL ? c->job_id : path);
        is_done = true;
    }
    if (is_done || ++e->next_principal == e->limited) {
        e->next_principal = 0;
        e->next++;
    }
}

/* A view that is not available has no rows, and the status says why elsewhere. */
bool mst_exempt_step(struct mst_exempt *e)
{
    const struct mu_core *core = e->reader->core;
    switch (e->phase) {
    case FIND_PRINCIPALS:
        mu_strings_add(&e->principals, "");
        (void)core->query(core, PLUG_Q_PRINCIPALS, NULL, on_named_principal,
                          &e->principals);
        plug_texts_sort(&e->principals);
        e->phase = JUDGE_PRINCIPALS;
        break;
    case JUDGE_PRINCIPALS:
        judge_principal(e);
        break;
    case FIND_APPS:
        (void)core->query(core, MU_Q_APPS, NULL, on_candidate_app, e);
        e->phase = FIND_JOBS;
        break;
    case FIND_JOBS:
        (void)core->query(core, PLUG_Q_JOB, NULL, on_candidate_job, e);
        e->phase = JUDGE;
        break;
    case JUDGE:
        if (e->next == e->count) {
            plug_texts_sort(&e->jobs); /* several apps may name one job */
            return false;
        }
        judge_pair(e);
        break;
    }
    return true;
}

/* ---- the answer ---- */

void mst_exempt_put_problem(const struct mst_exempt *e, struct mu_buf *text)
{
    size_t count = e->apps.count + e->jobs.count;
    if (count == 0) {
        return;
    }
    (void)mu_buf_printf(
        text, "run_tasks would refuse the Docker user of %zu stored %s now:", count,
        count == 1 ? "definition" : "definitions");
    for (size_t i = 0; i < count && i < EXEMPT_NAMES_MAX; i++) {
        bool is_app = i < e->apps.count;
        (void)mu_buf_printf(text, "%s %s%s", i > 0 ? "," : "", is_app ? "" : "job ",
                            is_app ? e->apps.v[i] : e->jobs.v[i - e->apps.count]);
    }
    (void)mu_buf_printf(text, "%s. A change needs a 'user' such as \"NAME:\"",
                        count > EXEMPT_NAMES_MAX ? ", ... (--json lists all)" : "");
}

void mst_exempt_write(const struct mst_exempt *e, struct mu_jw *w)
{
    if (e->apps.count + e->jobs.count > 0) {
        plug_kv_object(w, "exemptFromRunTasks");
        mrt_strings_write(w, "apps", &e->apps);
        mrt_strings_write(w, "jobs", &e->jobs);
        mu_jw_object_end(w);
    }
}
