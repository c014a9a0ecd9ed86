/* See job_files.h. */
#include "releases/job_files.h"

#include "interfaces/folders.h"
#include "kit/texts.h"

/* Does `job` name files that `other` does not? Both may be NULL. */
static bool names_other_files(const struct job *job, const struct job *other)
{
    for (size_t i = 0; job != NULL && i < job->task->labels.count; i++) {
        const struct mu_pair *label = &job->task->labels.v[i];
        const char *hash =
            other != NULL ? mu_pairs_get(&other->task->labels, label->key) : NULL;
        if (plug_is_files_label(label) && !plug_same_text(label->value, hash)) {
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
        if (names_other_files(job->before, job->after) ||
            names_other_files(job->after, job->before)) {
            /* Somebody may have changed or deleted the job since. */
            (void)from->jobs->job(from->scheduler, job->after->id, follow_stored_job,
                                  r->p);
        }
    }
}
