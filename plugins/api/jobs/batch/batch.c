/* See batch.h. The plan is made from the request and the stored jobs. Its changes are one
 * command, which names the versions that the plan is based on. */
#include "batch/batch.h"

#include <stdlib.h>
#include <string.h>

#include "answers.h"
#include "apps/app_secrets.h"
#include "apps/applying/pruning.h"
#include "base/alloc.h"
#include "base/map.h"
#include "batch/codec_job_batch.h"
#include "changes.h"
#include "definitions/changes/codec_shown.h"
#include "definitions/jobs/hosts.h"
#include "interfaces/projects.h"
#include "rights.h"
#include "rights/walls.h"

enum { BATCH_REFUSAL_MAX = 2048 };

static void destroy_batch(struct jap_batch *b)
{
    for (size_t i = 0; i < b->items.count; i++) {
        struct jap_item *item = &b->items.v[i];
        free(item->id);
        free(item->path);
        free(item->hazard);
        free(item->image_warning);
        job_unref(item->given);
        job_unref(item->stored);
        job_unref(item->compared);
        mu_strings_release(&item->warnings);
    }
    MU_VEC_RELEASE(&b->items);
    mu_strings_release(&b->groups);
    mu_strings_release(&b->kept);
    mu_strings_release(&b->needed);
    mu_strings_release(&b->deleted);
    mu_pairs_release(&b->expected);
    mrt_batch_release(&b->refusal);
    free(b);
}

static void refuse_batch(const struct jap_batch *b, int status)
{
    struct jap_answer a;
    (void)jap_answer_begin(&a); /* the body is written without the writer */
    mrt_faults_write(&b->refusal, &a.body);
    jap_answer_send(&a, &b->rq, status);
}

static void answer_batch(const struct jap_batch *b)
{
    struct jap_answer a;
    jap_batch_write(b, jap_answer_begin(&a));
    jap_answer_send(&a, &b->rq, 200);
}

/* ---- the plan ---- */

static int compare_id_to_item(const void *id, const void *item)
{
    return strcmp(id, ((const struct jap_item *)item)->id);
}

static struct jap_item *find_given_job(const struct jap_batch *b, const char *id)
{
    return b->given_count == 0 || id == NULL
               ? NULL
               : bsearch(id, b->items.v, b->given_count, sizeof(*b->items.v),
                         compare_id_to_item);
}

static bool is_in_a_named_group(const struct jap_batch *b, const char *id)
{
    char path[JOB_ID_MAX + 2];
    job_path(id, path);
    return !plug_texts_have(&b->kept, path) &&
           plug_is_in_named_group(&b->groups, &b->kept, path);
}

static void plan_stored_job(void *arg, const struct job_row *row)
{
    struct jap_batch *b = arg;
    const struct job *job = row->job;
    struct jap_item *item = find_given_job(b, job->id);
    if (item != NULL) {
        item->stored = job_ref(job);
        item->active_count = row->active_count;
        return;
    }
    bool is_named = plug_texts_have(&b->deleted, job->id);
    /* The files never had a job of `muster job run`, so they do not lack it. */
    bool is_unlisted = !job->is_once && is_in_a_named_group(b, job->id);
    if ((is_named || is_unlisted) && jap_may_see(&b->rq.viewer, job->id)) {
        const struct jap_item other = {.id = mu_xstrdup(job->id),
                                       .fate = is_named || b->prunes ? JAP_DELETED
                                                                     : JAP_UNLISTED,
                                       .stored = job_ref(job),
                                       .active_count = row->active_count};
        MU_VEC_PUSH(&b->items, other);
    }
}

static enum jap_fate fate_of(const struct job *given, const struct job *stored)
{
    return stored == NULL || stored->is_once       ? JAP_CREATED
           : jap_jobs_look_the_same(stored, given) ? JAP_STAYS
                                                   : JAP_UPDATED;
}

/* The plan is made in one step. Comparing is its dearest part, so that is done ahead. */
static void compare_ahead(void *arg, const struct job_row *row)
{
    struct jap_item *item = arg;
    item->compared = job_ref(row->job);
    item->fate = fate_of(item->given, row->job);
}

/* Errors: MU_E_UNAVAILABLE. A refusal becomes a fault of the batch. */
static int choose_job_image(struct jap_batch *b, struct jap_item *item)
{
    void *instance;
    const struct plug_project_calls *projects =
        plug_projects_find(b->rq.api->host, &instance);
    if (projects == NULL) {
        return 0;
    }
    MU_AUTO_BUF(why, BATCH_REFUSAL_MAX);
    const struct plug_image_question q = {&b->rq.viewer, b->forces, &why};
    PLUG_AUTO_APP *sent = mu_app_ref(item->given->task);
    int rc = projects->choose_job_image(instance, &q, item->given, item->stored);
    if (!mu_pairs_equal(&sent->image_digests, &item->given->task->image_digests)) {
        item->fate = fate_of(item->given, item->stored);
    }
    if (rc == MU_E_INVALID) {
        mrt_batch_add_fault(&b->refusal, item->path, "/run/docker/image",
                            mu_buf_str(&why));
        return 0;
    }
    item->image_warning = why.len > 0 ? mu_xstrdup(mu_buf_str(&why)) : NULL;
    return rc;
}

static int make_job_plan(struct jap_batch *b)
{
    const struct jap *api = b->rq.api;
    bool has_others = b->groups.count + b->deleted.count > 0;
    int rc = api->calls->jobs(api->scheduler, NULL, has_others ? SIZE_MAX : 0,
                              plan_stored_job, b);
    for (size_t i = 0; i < b->given_count; i++) {
        struct jap_item *item = &b->items.v[i];
        if (!has_others) { /* rc has each error but that of a new job */
            (void)api->calls->job(api->scheduler, item->id, plan_stored_job, b);
        }
        if (item->stored == NULL || item->stored != item->compared) {
            item->fate = fate_of(item->given, item->stored);
        }
        rc = rc < 0 ? rc : choose_job_image(b, item);
        if (plug_texts_have(&b->deleted, item->id)) {
            mrt_batch_add_fault(&b->refusal, item->path, "/id",
                                "This job is also in 'delete'.");
        }
    }
    for (size_t i = 0; i < b->needed.count; i++) {
        const char *id = b->needed.v[i];
        struct jap_found found = {0};
        if ((i == 0 || strcmp(id, b->needed.v[i - 1]) != 0) &&
            find_given_job(b, id) == NULL && jap_may_see(&b->rq.viewer, id) &&
            !jap_look_up(api, id, &found)) {
            const struct jap_item missing = {.id = mu_xstrdup(id), .fate = JAP_MISSING};
            MU_VEC_PUSH(&b->items, missing);
        }
        jap_found_release(&found);
    }
    return rc;
}

/* Returns 0, or the status of the refusal. */
static int check_batch_rights(struct jap_batch *b)
{
    MU_AUTO_BUF(why, BATCH_REFUSAL_MAX);
    struct mu_pairs settings = {0};
    struct plug_viewer viewer = b->rq.viewer;
    viewer.refused = &settings;
    const struct plug_viewer *v = &viewer;
    struct jap_releases releases = {0};
    int worst = 0;
    for (size_t i = 0; i < b->items.count; i++) {
        const struct jap_item *item = &b->items.v[i];
        mu_buf_clear(&why);
        int status = item->given != NULL ? jap_job_refusal(v, item->given, item->stored,
                                                           b->is_dry, &releases, &why)
                     : item->fate == JAP_DELETED ? jap_change_refusal(v, item->id, &why)
                                                 : 0;
        /* One line is enough, so that refusals cannot fill the log. */
        if (status == 403 && worst == 0) {
            jap_audit(&b->rq, "refuse", item->given != NULL ? item->given : item->stored,
                      NULL);
        }
        if (status != 0) {
            mrt_batch_add_refusal(&b->refusal, item->path != NULL ? item->path : "/jobs",
                                  mu_buf_str(&why), &settings);
            worst = status > worst ? status : worst;
        }
    }
    jap_releases_release(&releases);
    return worst;
}

/* Only the jobs that would change count. So a client may repeat a request whose answer
 * was lost. */
static const char *find_stale_job(const struct jap_batch *b)
{
    struct mu_map versions = {0};
    const char *stale = NULL;
    for (size_t i = 0; i < b->expected.count; i++) {
        (void)mu_map_put(&versions, b->expected.v[i].key, b->expected.v[i].value);
    }
    for (size_t i = 0; b->has_expected && i < b->items.count && stale == NULL; i++) {
        const struct jap_item *item = &b->items.v[i];
        char version[JAP_VERSION_TEXT];
        const char *expected = mu_map_get(&versions, item->id);
        jap_item_version(item, version);
        if (jap_item_changes(item) &&
            (expected == NULL || strcmp(expected, version) != 0)) {
            stale = item->id;
        }
    }
    mu_map_release(&versions);
    return stale;
}

/* ---- the command ---- */

static void refuse_batch_result(struct jap_batch *b, const struct job_result *r)
{
    const struct jap_item *item = find_given_job(b, r->job_id);
    /* The scheduler's sentences name other jobs and apps, which may be hidden. */
    const char *text = b->rq.viewer.sees_apps ||
                               (r->status != MU_E_INVALID && r->status != MU_E_CONFLICT)
                           ? r->text
                           : "A job depends on one that is missing or that depends on "
                             "it, or a job that would be deleted is in use.";
    if (r->status == MU_E_INVALID) {
        mrt_batch_add_fault(&b->refusal, item != NULL ? item->path : "/jobs",
                            item != NULL && r->path != NULL ? r->path : "", text);
        refuse_batch(b, 422);
    } else {
        jap_refuse_code(&b->rq, r->status, text);
    }
}

static void conclude_batch(void *arg)
{
    struct jap_batch *b = arg;
    struct jap *api = b->rq.api;
    while (b->audited < b->items.count && !b->is_dry) {
        const struct jap_item *item = &b->items.v[b->audited++];
        if (jap_item_changes(item)) {
            jap_audit(&b->rq, item->given != NULL ? "store" : "delete",
                      item->given != NULL ? item->given : item->stored, NULL);
        }
        if (!api->host->has_time(api->host)) {
            plug_jobs_later(&api->unfinished, conclude_batch, b);
            return;
        }
    }
    answer_batch(b);
    destroy_batch(b);
}

static void on_batch_result(void *arg, const struct job_result *r)
{
    struct jap_batch *b = arg;
    struct jap *api = b->rq.api;
    if (r->status < 0) {
        refuse_batch_result(b, r);
        destroy_batch(b);
    } else {
        for (size_t i = 0; i < b->items.count && !b->is_dry; i++) {
            if (jap_item_changes(&b->items.v[i])) {
                jap_tell_projects(&b->rq, b->items.v[i].id, true);
            }
        }
        conclude_batch(b);
    }
    plug_jobs_end(&api->unfinished);
}

/* Takes b. */
static void submit_batch(struct jap_batch *b)
{
    struct jap *api = b->rq.api;
    MU_VEC(const struct job *) jobs = {0};
    MU_VEC(const char *) ids = {0};
    struct mu_pairs expected = {0};
    struct mu_error err = {0};
    for (size_t i = 0; i < b->items.count; i++) {
        const struct jap_item *item = &b->items.v[i];
        char version[JAP_VERSION_TEXT];
        if (!jap_item_changes(item)) {
            continue;
        }
        jap_item_version(item, version);
        mu_pairs_add(&expected, item->id, version);
        if (item->given != NULL) {
            item->given->is_walled = plug_is_walled(&b->rq.viewer);
            MU_VEC_PUSH(&jobs, item->given);
        } else {
            MU_VEC_PUSH(&ids, item->id);
        }
    }
    /* A diff names the runs that are in the way, and does not fail. */
    const struct job_command cmd = {.type = JOB_CMD_PUT,
                                    .jobs = jobs.v,
                                    .job_count = jobs.count,
                                    .ids = ids.v,
                                    .id_count = ids.count,
                                    .expected = &expected,
                                    .dry_run = b->is_dry,
                                    .force = b->forces || b->is_dry};
    plug_jobs_begin(&api->unfinished);
    int rc = expected.count > 0
                 ? api->calls->submit(api->scheduler, &cmd, on_batch_result, b, &err)
                 : 0;
    if (rc < 0 || expected.count == 0) {
        on_batch_result(b, &(struct job_result){.status = rc, .text = err.text});
    }
    mu_pairs_release(&expected);
    MU_VEC_RELEASE(&jobs);
    MU_VEC_RELEASE(&ids);
}

/* If this returns false, the request has been answered. */
static bool check_batch(struct jap_batch *b)
{
    int rc = b->refusal.fault_count == 0 ? make_job_plan(b) : 0;
    if (rc < 0) {
        jap_refuse_code(&b->rq, rc, NULL);
        return false;
    }
    int status = b->refusal.fault_count > 0 ? 422 : check_batch_rights(b);
    if (status != 0) {
        refuse_batch(b, status);
        return false;
    }
    const char *stale = find_stale_job(b);
    if (stale != NULL) {
        jap_refuse(&b->rq, 409, "Somebody has changed the job %s since the diff.", stale);
    }
    return stale == NULL;
}

static void find_hostless_jobs(struct jap_batch *b)
{
    for (size_t i = 0; i < b->given_count; i++) {
        struct jap_item *item = &b->items.v[i];
        if (jap_item_changes(item)) {
            item->hazard = job_describe_hostless(&b->rq.viewer, item->given, item->stored,
                                                 &item->needs_force);
        }
    }
}

static void on_decoding_turn(void *arg);

/* Takes b. A parsed body takes much memory, so only one batch at a time may pause. */
static void continue_batch(struct jap_batch *b)
{
    struct jap *api = b->rq.api;
    while (b->body != NULL) {
        size_t at = b->items.count;
        if (!jap_batch_decode_next(b)) {
            mrt_body_free(mu_steal(&b->body));
        } else if (at < b->items.count) {
            /* The plan meets any error again. */
            (void)api->calls->job(api->scheduler, b->items.v[at].id, compare_ahead,
                                  &b->items.v[at]);
        }
        if (!api->has_paused_batch && !api->host->has_time(api->host)) {
            api->has_paused_batch = true;
            plug_jobs_later(&api->unfinished, on_decoding_turn, b);
            return;
        }
    }
    if (check_batch(b)) {
        find_hostless_jobs(b);
        submit_batch(b);
    } else {
        destroy_batch(b);
    }
}

static void on_decoding_turn(void *arg)
{
    struct jap_batch *b = arg;
    b->rq.api->has_paused_batch = false;
    continue_batch(b);
}

void jap_batch_handle(struct jap_request *rq)
{
    const char *query = rq->http->query;
    /* A misspelled dryRun must not change the cluster. */
    if (query[0] != '\0' && strcmp(query, "dryRun=true") != 0 &&
        strcmp(query, "dryRun=false") != 0) {
        jap_refuse(rq, 400, "The only parameter of this route is dryRun=true.");
        return;
    }
    struct mrt_body *body = jap_read_body(rq);
    if (body == NULL) {
        return;
    }
    struct jap_batch *b = MU_NEW(struct jap_batch);
    *b = (struct jap_batch){.rq = *rq, .is_dry = strcmp(query, "dryRun=true") == 0};
    b->body = body;
    jap_batch_decode(b);
    continue_batch(b);
}
