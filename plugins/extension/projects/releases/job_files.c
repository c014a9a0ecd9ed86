/* See job_files.h. */
#include "releases/job_files.h"

#include "apps/applying/folders.h"
#include "kit/texts.h"

static bool changes_job_files(const struct rel_job *job)
{
    if (job->before == NULL) {
        return false;
    }
    const struct mu_pairs *old = &job->before->task->labels;
    for (size_t i = 0; i < old->count; i++) {
        const char *hash = mu_pairs_get(&job->after->task->labels, old->v[i].key);
        if (plug_is_files_label(&old->v[i]) && !plug_same_text(old->v[i].value, hash)) {
            return true;
        }
    }
    return false;
}

static void follow_stored_job(void *prj, const struct job_row *row)
{
    const struct mu_host *host = ((const struct prj *)prj)->host;
    void *instance;
    const struct plug_folder_calls *folders =
        host->find_interface(host, PLUG_FOLDERS_INTERFACE, &instance);
    if (folders != NULL) {
        folders->follow_job(instance, row->job->task, row->job->version_ms);
    }
}

void rel_job_files_follow(const struct rel_record *r)
{
    const struct prj_sources *from = &r->p->from;
    for (size_t i = 0; from->jobs != NULL && i < r->changes.jobs.count; i++) {
        const struct rel_job *job = &r->changes.jobs.v[i];
        if (changes_job_files(job)) {
            /* Somebody may have changed or deleted the job since. */
            (void)from->jobs->job(from->scheduler, job->after->id, follow_stored_job,
                                  r->p);
        }
    }
}
