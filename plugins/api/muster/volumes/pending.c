/* See pending.h. */
#include "volumes/pending.h"

#include <stdlib.h>

#include "common/alloc.h"

struct pending {
    struct mst *m;
    struct mu_http_exchange *x; /* NULL: the client is gone */
    struct mst_object answer;
};

static void on_client_gone(void *arg)
{
    ((struct pending *)arg)->x = NULL;
}

static void on_result(void *arg, const struct mu_command_result *r)
{
    struct pending *p = arg;
    struct mst *m = p->m;
    if (p->x != NULL) {
        m->host->http_on_close(p->x, NULL, NULL);
    }
    if (p->x != NULL && r->status == 0) {
        mst_object_reply(&p->answer, m, p->x);
    } else {
        mst_object_drop(&p->answer);
    }
    if (p->x != NULL && r->status != 0) {
        int status = r->status == MU_E_NOT_FOUND  ? 404
                     : r->status == MU_E_CONFLICT ? 409
                                                  : 503;
        mst_refuse(m, p->x, status, "%s", r->text);
    }
    free(p);
    plug_jobs_end(&m->jobs);
}

void mst_submit(struct mst *m,
                struct mu_http_exchange *x,
                struct mu_command_request *cmd,
                struct mst_object *answer)
{
    struct pending *p = PLUG_NEW(struct pending);
    struct mu_error err = {0};
    *p = (struct pending){m, x, *answer};
    p->answer.w.out = &p->answer.body;
    cmd->struct_size = sizeof(*cmd);
    plug_jobs_begin(&m->jobs);
    m->host->http_on_close(x, on_client_gone, p);
    int rc = m->core->submit(m->core, cmd, on_result, p, &err);
    if (rc < 0) {
        on_result(p, &(struct mu_command_result){.status = rc, .text = err.text});
    }
}
