/* See extracts.h. */
#include "agent/extracts.h"

#include "agent/steps.h"
#include "containers/volume_files.h"
#include "interfaces/folders.h"
#include "kit/alloc.h"

struct extract_job {
    struct bk_env *env;
    struct mu_http_exchange *x; /* NULL: the client has left */
    atomic_bool is_abandoned;   /* the same, for the worker */
    char *directory, *orders;
    size_t len;
    struct mu_buf answer;
    int status;
    struct mu_error err;
};

static void read_extract(void *arg)
{
    struct extract_job *j = arg;
    struct vf_entry order;
    for (const char *at = j->orders; vf_decode(&at, j->orders + j->len, &order);) {
        /* An order for the record of a deploy moves that file out of the directory. */
        if ((order.kind != VF_STAT && order.kind != VF_LIST && order.kind != VF_READ) ||
            strcmp(order.path, PLUG_SENT) == 0) {
            j->status =
                mu_fail(&j->err, MU_E_INVALID,
                        "only the service's files can be read, and none can be changed");
            return;
        }
    }
    j->status =
        vf_run(j->directory, j->orders, j->len, &j->is_abandoned, &j->answer, &j->err);
}

static void on_reader_left(void *arg)
{
    struct extract_job *j = arg;
    j->x = NULL;
    atomic_store(&j->is_abandoned, true);
}

static void on_extract_read(void *arg)
{
    static const struct mu_http_header type = {"Content-Type",
                                               "application/octet-stream"};
    struct extract_job *j = arg;
    if (j->x != NULL && j->status < 0) {
        bk_refuse(j->env, j->x, 409, "In the backup, %s.", j->err.text);
    } else if (j->x != NULL) {
        j->env->host->http_reply(j->x, 200, &type, 1, mu_buf_str(&j->answer),
                                 j->answer.len);
    }
    j->env->agent->is_reading = false;
    mu_buf_release(&j->answer);
    free(j->directory);
    free(j->orders);
    free(j);
}

void bk_extract_serve(struct bk_env *env,
                      struct mu_http_exchange *x,
                      const char *directory)
{
    /* The agent needs its other workers for launches. */
    if (env->agent->is_reading || env->agent->is_stopping) {
        bk_refuse(env, x, 429, "The agent is busy with other files. Try again.");
        return;
    }
    const struct mu_http_request *req = env->host->http_request_of(x);
    struct extract_job *j = PLUG_NEW(struct extract_job);
    *j = (struct extract_job){.env = env,
                              .x = x,
                              .directory = mu_xstrdup(directory),
                              .orders = plug_copy(req->body, req->body_len),
                              .len = req->body_len,
                              .answer = {.max = VF_ANSWER_MAX}};
    env->agent->is_reading = true;
    env->host->http_on_close(x, on_reader_left, j);
    plug_jobs_work(&env->jobs, read_extract, on_extract_read, j);
}
