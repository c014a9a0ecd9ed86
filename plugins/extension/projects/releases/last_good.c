/* See last_good.h. Both searches go from the newest record to the oldest, and follow each
 * change from its `after` to its `before`. A job or secret that somebody has changed by
 * hand matches no `after`, so that change takes effect at once. */
#include "releases/last_good.h"

#include "codec_records.h"
#include "releases/record.h"

static bool is_loading(const struct prj *p)
{
    int rc = plug_records_check(&p->records, NULL);
    return rc < 0 && rc != MU_E_CORRUPT;
}

/* The first comparison is much cheaper, and usually enough. */
static bool is_same_definition(const struct job *a, const struct job *b)
{
    return job_same(a, b) || prj_jobs_are_alike(a, b, true);
}

/* A rollback counts at once, because the release that it replaces is probably bad. */
static bool is_good(const struct rel_record *r)
{
    return r->label.kind == PRJ_ROLLBACK || r->state.result == REL_SUCCEEDED;
}

static bool is_untested(const struct rel_record *r)
{
    return rel_is_untested(&r->state, r->is_adopted || r->progress.plans_no_app_change);
}

enum job_good
rel_last_good_job(void *prj, const struct job *stored, const struct job **out_earlier)
{
    const struct prj *p = prj;
    if (is_loading(p)) {
        return JOB_GOOD_IS_UNKNOWN;
    }
    const struct job *good = stored, *reached = stored;
    for (size_t i = p->releases.count; i-- > 0 && reached != NULL;) {
        const struct rel_record *r = p->releases.v[i];
        const struct rel_job *step = rel_record_job(r, stored->id);
        if (step == NULL || !is_same_definition(step->after, reached)) {
            continue;
        }
        if (is_good(r)) {
            break;
        }
        reached = step->before;
        if (is_untested(r)) {
            good = reached;
        }
    }
    if (good == stored) {
        return JOB_GOOD_IS_STORED;
    }
    /* A disabled job may be the remainder of a release that was rolled back. */
    if (good == NULL || !good->schedule.is_enabled) {
        return JOB_GOOD_IS_NONE;
    }
    *out_earlier = good;
    return JOB_GOOD_IS_EARLIER;
}

/* A job that the record has restored has a new version, but its old definition. */
static bool is_older_job(const struct job *job, const struct rel_record *r)
{
    const struct rel_job *step = rel_record_job(r, job->id);
    return job->version_ms <= r->at_ms || (step != NULL && step->before != NULL &&
                                           is_same_definition(step->before, job));
}

enum job_good rel_last_good_secret(void *prj,
                                   const char *name,
                                   const char *current,
                                   const struct job *job,
                                   int64_t like_ms,
                                   const char **out_earlier)
{
    const struct prj *p = prj;
    if (is_loading(p)) {
        return JOB_GOOD_IS_UNKNOWN;
    }
    const char *good = current, *reached = current;
    for (size_t i = p->releases.count; i-- > 0;) {
        const struct rel_record *r = p->releases.v[i];
        const struct prj_secret_change *c =
            prj_secret_change_get(&r->changes.secrets, name);
        if (c == NULL || strcmp(c->after, reached) != 0) {
            continue;
        }
        /* A definition that is newer than the release has never had the old value. Its
         * author may be an administrator who does not trust that value. */
        if (is_good(r) || like_ms > r->at_ms || !is_older_job(job, r)) {
            break;
        }
        reached = c->before;
        if (is_untested(r)) {
            good = reached;
        }
    }
    if (good == current || !prj_secret_has_version(&p->from, name, good)) {
        return JOB_GOOD_IS_STORED;
    }
    *out_earlier = good;
    return JOB_GOOD_IS_EARLIER;
}
