/* See run_copies.h. */
#include "run_copies.h"

#include "apps/project_secrets.h"
#include "jobs.h"

/* The CLI stores the secret before it creates the job. */
enum { RUN_COPY_GRACE_MS = 10 * 60 * 1000 };

struct run_copy_search {
    int64_t before_ms;
    struct mu_strings names;
};

static void note_old_run_copy(void *arg, const void *data)
{
    struct run_copy_search *search = arg;
    const struct mu_secret_row *row = data;
    if (plug_project_secret_parse(row->name).kind == PLUG_SECRET_RUN_COPY &&
        row->set_ms < search->before_ms && row->users->count == 0) {
        mu_strings_add(&search->names, row->name);
    }
}

/* After a failure, the next sweep tries again. */
static void on_run_copy_deleted(void *arg, const struct mu_command_result *result)
{
    (void)result;
    plug_jobs_end(&((struct sec_routes *)arg)->changes);
}

static void delete_run_copy(struct sec_routes *r, const char *name)
{
    const struct mu_command_request command = {.struct_size = sizeof(command),
                                               .type = MU_CMD_SECRET_DELETE,
                                               .ids = &name,
                                               .id_count = 1};
    struct mu_error err;
    if (r->core->submit(r->core, &command, on_run_copy_deleted, r, &err) == 0) {
        plug_jobs_begin(&r->changes);
    }
}

void sec_run_copies_sweep(struct sec_routes *r)
{
    struct run_copy_search search = {.before_ms =
                                         r->host->wall_ms(r->host) - RUN_COPY_GRACE_MS};
    struct sec_job_users users = {0};
    /* On a standby, the query fails and finds nothing. */
    (void)r->core->query(r->core, MU_Q_SECRETS, NULL, note_old_run_copy, &search);
    bool knows_users = search.names.count > 0 && sec_job_users_read(r->host, &users) == 0;
    for (size_t i = 0; knows_users && i < search.names.count; i++) {
        if (mu_map_get(&users.by_name, search.names.v[i]) == NULL) {
            delete_run_copy(r, search.names.v[i]);
            break;
        }
    }
    sec_job_users_release(&users);
    mu_strings_release(&search.names);
}
