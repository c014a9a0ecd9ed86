/* See jobs.h. */
#include "jobs.h"

#include <muster/jobs.h>

#include "apps/app_secrets.h"
#include "apps/secret_names.h"
#include "kit/alloc.h"

int sec_jobs_find_task(const struct mu_host *host,
                       const char *task_id,
                       const char *agent_id,
                       const struct mu_app **out)
{
    void *instance;
    const struct mu_jobs_interface *jobs = host->find_interface(host, "jobs", &instance);
    *out = NULL;
    return jobs != NULL ? jobs->find_task(instance, task_id, agent_id, out) : 0;
}

static void note_job_user(void *arg, const struct mu_job_row *row)
{
    struct sec_job_users *u = arg;
    struct mu_strings sources = {0};
    if (!row->is_once || row->active_count > 0) {
        plug_app_secrets(row->task, PLUG_SECRETS_USED, &sources);
    }
    for (size_t i = 0; i < sources.count; i++) {
        struct plug_secret_name name;
        if (!plug_secret_name(sources.v[i], &name)) {
            continue;
        }
        struct mu_pairs *ids = mu_map_get(&u->by_name, name.s);
        if (ids == NULL) {
            ids = PLUG_NEW(struct mu_pairs);
            mu_map_put(&u->by_name, name.s, ids);
        }
        /* A job may spell one source in two ways. */
        if (ids->count == 0 || strcmp(ids->v[ids->count - 1].key, row->id) != 0) {
            mu_pairs_add(ids, row->id, row->path);
        }
    }
    mu_strings_release(&sources);
}

int sec_job_users_read(const struct mu_host *host, struct sec_job_users *out)
{
    void *instance;
    const struct mu_jobs_interface *jobs = host->find_interface(host, "jobs", &instance);
    *out = (struct sec_job_users){0};
    int rc = jobs != NULL ? jobs->each(instance, note_job_user, out) : 0;
    return rc < 0 ? rc : 0;
}

void sec_job_users_release(struct sec_job_users *u)
{
    mu_map_foreach (e, &u->by_name) {
        mu_pairs_release(e->value);
        free(e->value);
    }
    mu_map_release(&u->by_name);
}

size_t sec_job_users_show(const struct sec_job_users *u,
                          const char *name,
                          const struct mu_host *host,
                          const char *principal,
                          struct mu_strings *out)
{
    const struct mu_pairs *ids = mu_map_get(&u->by_name, name);
    for (size_t i = 0; ids != NULL && i < ids->count; i++) {
        if (host->may(host, principal, MU_ACTION_VIEW_APPS, ids->v[i].value)) {
            mu_strings_add(out, ids->v[i].key);
        }
    }
    return ids != NULL ? ids->count : 0;
}
