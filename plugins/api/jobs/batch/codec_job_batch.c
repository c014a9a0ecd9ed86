/* See codec_job_batch.h. */
#include "batch/codec_job_batch.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "apps/app_secrets.h"
#include "apps/applying/guards.h"
#include "apps/compose/wording.h"
#include "base/alloc.h"
#include "changes.h"
#include "definitions/app_id.h"
#include "definitions/changes/codec_service_keys.h"
#include "definitions/changes/codec_shown.h"
#include "definitions/codec_body.h"
#include "definitions/jobs/codec_job.h"
#include "definitions/jobs/codec_strict.h"
#include "kit/json_members.h"
#include "own_rows.h"

enum { BATCH_JOBS_MAX = 5000 };

/* ---- the request ---- */

static void
take_job_problems(struct jap_batch *b, const char *path, struct mrt_problems *p)
{
    for (size_t i = 0; i < p->count; i++) {
        mrt_batch_add_fault(&b->refusal, path, p->v[i].path, p->v[i].text);
    }
    mrt_problems_release(p);
}

/* Read the group of {"group": ..., "job": ...} into `out`, and return the job. */
static const json_t *
read_wrapper(const struct mrt_at *at, const json_t *element, char *out)
{
    mu_auto_free char *text = NULL;
    const json_t *job = mrt_get(at, element, "job");
    if (mrt_read_word(at, element, "group", &text) &&
        mrt_app_id_normalise(text, NULL, out, MU_APP_ID_MAX) < 0) {
        mrt_refuse(at, "group", "must be the id of a group");
    }
    mrt_refuse_unknown(at, element, 0);
    return job;
}

/* Each job has a list of problems of its own, because one member of the wrong type
 * empties such a list of all other problems. */
static void read_batch_job(struct jap_batch *b,
                           const json_t *element,
                           size_t index,
                           size_t *spent_bytes)
{
    char group[MU_APP_ID_MAX] = "/", own_path[JOB_ID_MAX + 2];
    struct mrt_problems p = {0};
    const struct mrt_at at = {&p, ""};
    mu_auto_free char *path = mu_xasprintf("/jobs(%zu)", index);
    if (json_object_get(element, "job") != NULL) {
        element = read_wrapper(&at, element, group);
        take_job_problems(b, path, &p);
        free(path);
        path = mu_xasprintf("/jobs(%zu)/job", index);
    }
    p = (struct mrt_problems){.spent_bytes = *spent_bytes};
    struct job *job = mrt_job_decode(
        &at, element,
        &(struct mrt_job_source){.group = group, .zones = b->rq.api->zones});
    *spent_bytes = p.spent_bytes;
    if (job->id != NULL) {
        job_path(job->id, own_path);
        if (!mrt_is_below(own_path, group)) {
            mrt_problem_add(&p, MRT_MODEL, "/id",
                            "The job %s would be at %s, outside the group %s. An id with "
                            "a dot is whole, so write a/b for a job in a subgroup.",
                            job->id, own_path, group);
        }
    }
    if (mrt_problems_any(&p)) {
        job_unref(job);
    } else {
        struct jap_item item = {.id = mu_xstrdup(job->id),
                                .given = job,
                                .index = index,
                                .path = mu_xstrdup(path)};
        jap_add_notes(&p, &item.warnings);
        jap_add_warnings(job, &item.warnings);
        MU_VEC_PUSH(&b->items, item);
    }
    take_job_problems(b, path, &p);
}

static int compare_given_jobs(const void *left, const void *right)
{
    const struct jap_item *a = left, *b = right;
    int order = strcmp(a->id, b->id);
    return order != 0 ? order : (a->index > b->index) - (a->index < b->index);
}

static void sort_given_jobs(struct jap_batch *b)
{
    b->given_count = b->items.count;
    if (b->given_count > 0) {
        qsort(b->items.v, b->given_count, sizeof(*b->items.v), compare_given_jobs);
    }
    for (size_t i = 1; i < b->given_count; i++) {
        const struct jap_item *item = &b->items.v[i];
        if (strcmp(item[-1].id, item->id) == 0) {
            mu_auto_free char *text =
                mu_xasprintf("The job %s is defined twice.", item->id);
            mrt_batch_add_clash(&b->refusal, item->path, item[-1].path, text);
        }
    }
}

static void read_job_ids(const struct mrt_at *at,
                         const json_t *root,
                         const char *key,
                         struct mu_strings *out)
{
    (void)mrt_read_strings(at, root, key, out); /* optional */
    for (size_t i = 0; i < out->count; i++) {
        if (mrt_job_id_fault(out->v[i]) != NULL) {
            mrt_refuse(at, key, "must be a list of the ids of jobs");
            break;
        }
    }
    plug_texts_sort(out);
}

static void
read_named_groups(const struct mrt_at *at, const json_t *root, struct mu_strings *out)
{
    struct mu_strings given = {0};
    (void)mrt_read_strings(at, root, "groups", &given); /* optional */
    for (size_t i = 0; i < given.count; i++) {
        char id[MU_APP_ID_MAX];
        /* An empty variable in a script must not name the root. */
        if (mrt_app_id_normalise(given.v[i], NULL, id, sizeof(id)) < 0 ||
            (strcmp(id, "/") == 0 && strcmp(given.v[i], "/") != 0)) {
            mrt_refuse(at, "groups", "must be a list of the ids of groups");
            break;
        }
        mu_strings_add(out, id);
    }
    mu_strings_release(&given);
    plug_texts_sort(out);
}

void jap_batch_decode(struct jap_batch *b)
{
    struct mrt_problems p = {0};
    const struct mrt_at at = {&p, ""};
    const json_t *root = b->body->root, *jobs = NULL;
    if (mrt_require_object(&at, root) && mrt_require_member(&at, root, "jobs")) {
        jobs = mrt_read_array(&at, root, "jobs");
        read_named_groups(&at, root, &b->groups);
        read_job_ids(&at, root, "needed", &b->needed);
        read_job_ids(&at, root, "delete", &b->deleted);
        /* These members are optional. */
        (void)mrt_read_strings(&at, root, "keep", &b->kept);
        (void)mrt_read_bool(&at, root, "prune", &b->prunes);
        (void)mrt_read_bool(&at, root, "force", &b->forces);
        (void)mrt_read_bool(&at, root, "allWarnings", &b->warns_of_all);
        b->has_expected = mrt_read_pairs(&at, root, "expected", &b->expected);
        plug_texts_sort(&b->kept);
        mrt_refuse_unknown(&at, root, 0);
    }
    if (json_array_size(jobs) > BATCH_JOBS_MAX) {
        mrt_refuse(&at, "jobs",
                   "One change can have at most 5,000 jobs. Apply them in parts.");
    }
    b->listed = mrt_problems_any(&p) ? 0 : json_array_size(jobs);
    take_job_problems(b, "", &p);
}

bool jap_batch_decode_next(struct jap_batch *b)
{
    if (b->decoded == b->listed || b->spent_bytes > MRT_SPENT_MAX) {
        sort_given_jobs(b);
        return false;
    }
    const json_t *jobs = json_object_get(b->body->root, "jobs");
    read_batch_job(b, json_array_get(jobs, b->decoded), b->decoded, &b->spent_bytes);
    b->decoded++;
    return true;
}

/* ---- comparing ---- */

bool jap_jobs_look_the_same(const struct job *a, const struct job *b)
{
    if (job_same(a, b)) {
        return true;
    }
    json_auto_t *x = mrt_job_comparable(a), *y = mrt_job_comparable(b);
    return json_equal(x, y) != 0;
}

/* A new job is compared with the defaults. */
static json_t *comparable_defaults(const char *id)
{
    struct mrt_problems p = {0};
    json_auto_t *body = json_pack("{s:s, s:{s:s}}", "id", id, "run", "cmd", "true");
    struct job *job =
        mrt_job_decode(&(struct mrt_at){&p, ""}, body, &(struct mrt_job_source){0});
    json_t *c = mrt_job_comparable(job);
    (void)json_object_del(json_object_get(c, "run"), "cmd"); /* it is there */
    job_unref(job);
    mrt_problems_release(&p);
    return c;
}

/* ---- the answer ---- */

void jap_item_version(const struct jap_item *item, char out[JAP_VERSION_TEXT])
{
    (void)snprintf(out, JAP_VERSION_TEXT, "%" PRId64,
                   item->stored != NULL ? item->stored->version_ms : 0);
}

static void write_batch_item(struct mu_jw *w,
                             const struct jap_batch *b,
                             const struct jap_item *item,
                             struct mrt_shown *shown,
                             struct mrt_shown *shown_keys)
{
    static const char *const actions[] = {
        [JAP_STAYS] = "none",     [JAP_CREATED] = "create",    [JAP_UPDATED] = "update",
        [JAP_DELETED] = "delete", [JAP_UNLISTED] = "unlisted", [JAP_MISSING] = "missing",
    };
    char version[JAP_VERSION_TEXT];
    bool is_new = item->fate == JAP_CREATED;
    jap_item_version(item, version);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", item->id);
    mu_jw_kv_string(w, "action", actions[item->fate]);
    mu_jw_kv_string(w, "version", version);
    plug_kv_uint(w, "activeRuns", item->active_count);
    if (item->given != NULL) {
        plug_kv_uint(w, "index", item->index);
    }
    if (item->given != NULL && item->fate != JAP_STAYS && b->is_dry) {
        json_auto_t *before =
            is_new ? comparable_defaults(item->id) : mrt_job_comparable(item->stored);
        json_auto_t *after = mrt_job_comparable(item->given);
        mrt_shown_write(w, shown, before, after, is_new);
        if (plug_is_project_service(item->given->task)) {
            mrt_service_keys_write(
                w, shown_keys,
                (struct mrt_service){is_new ? NULL : item->stored->task, before},
                (struct mrt_service){item->given->task, after}, is_new);
        }
        if (is_new ||
            !job_schedule_same(&item->stored->schedule, &item->given->schedule)) {
            jap_write_times(w, b->rq.api, item->given, 0, 1);
        }
    }
    mu_jw_object_end(w);
}

/* The token stands for the stored versions of all jobs that the request could overwrite.
 */
static void write_batch_token(struct mu_jw *w, const struct jap_batch *b)
{
    uint64_t hash = MRT_TOKEN_SEED;
    char text[JAP_VERSION_TEXT];
    for (size_t i = 0; i < b->items.count; i++) {
        const struct jap_item *item = &b->items.v[i];
        if (item->given != NULL || item->fate == JAP_DELETED) {
            jap_item_version(item, text);
            hash = mrt_token_add(mrt_token_add(mrt_token_add(hash, item->id), " "), text);
        }
    }
    (void)snprintf(text, sizeof(text), "%012" PRIx64, hash >> 16);
    mu_jw_kv_string(w, "token", text);
}

/* The same form as in the plan for apps, so that clients check both in one way. */
static void write_batch_hazards(struct mu_jw *w, const struct jap_batch *b)
{
    plug_kv_array(w, "hazards");
    for (size_t i = 0; i < b->given_count; i++) {
        const struct jap_item *item = &b->items.v[i];
        if (item->hazard != NULL) {
            mu_jw_object_begin(w);
            mu_jw_kv_string(w, "kind", plug_hazard_of_kind(MU_HAZARD_NEEDS_DOCKER)->code);
            mu_jw_kv_string(w, "job", item->id);
            mu_jw_kv_string(w, "message", item->hazard);
            mu_jw_kv_bool(w, "needsForce", item->needs_force);
            mu_jw_object_end(w);
        }
    }
    mu_jw_array_end(w);
}

static void
write_job_warning(struct mu_jw *w, const struct jap_item *item, const char *text)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", item->id);
    mu_jw_kv_string(w, "message", text);
    mu_jw_object_end(w);
}

void jap_batch_write(const struct jap_batch *b, struct mu_jw *w)
{
    struct mrt_shown shown = {0}, shown_keys = {0};
    bool changes = false;
    mu_jw_object_begin(w);
    write_batch_token(w, b);
    plug_kv_array(w, "jobs");
    for (size_t i = 0; i < b->items.count; i++) {
        write_batch_item(w, b, &b->items.v[i], &shown, &shown_keys);
        changes = changes || jap_item_changes(&b->items.v[i]);
    }
    mu_jw_array_end(w);
    mu_jw_kv_bool(w, "changed", changes);
    write_batch_hazards(w, b);
    plug_kv_array(w, "warnings");
    for (size_t i = 0; i < b->given_count; i++) {
        const struct jap_item *item = &b->items.v[i];
        /* The same files are applied quietly. */
        size_t count =
            item->fate != JAP_STAYS || b->warns_of_all ? item->warnings.count : 0;
        for (size_t k = 0; k < count; k++) {
            write_job_warning(w, item, item->warnings.v[k]);
        }
        if (item->image_warning != NULL) {
            write_job_warning(w, item, item->image_warning);
        }
    }
    mu_jw_array_end(w);
    mu_jw_object_end(w);
}
