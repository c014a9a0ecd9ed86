/* See save.h. */
#include "backup/save.h"

#include <stdlib.h>

#include "backup/admission.h"
#include "common/alloc.h"
#include "requests/answers.h"

struct download {
    struct plug_pieces pieces; /* first, for destroy() */
    struct mst *m;
};

static int write_nothing(struct plug_pieces *p)
{
    (void)p; /* the first piece is the whole file */
    return 0;
}

static void destroy(struct plug_pieces *p)
{
    plug_pieces_release(p);
    free(p);
}

static void refuse(struct mst *m, struct mu_http_exchange *x, int code, const char *text)
{
    mst_refuse(m, x, code == MU_E_UNAVAILABLE ? 503 : 409, "No backup was made: %s.",
               text);
}

static void on_saved(void *arg, int status, const char *text, struct mu_buf *file)
{
    static const struct mu_http_header headers[] = {
        {"Content-Type", "application/octet-stream"}, {"Cache-Control", "no-store"}};
    struct download *d = arg;
    struct mst *m = d->m;
    if (status < 0 || m->is_stopping) {
        refuse(m, d->pieces.x, status < 0 ? status : MU_E_UNAVAILABLE,
               status < 0 ? text : "this master is stopping");
        destroy(&d->pieces);
    } else {
        d->pieces.out = *file;
        *file = (struct mu_buf){0};
        plug_pieces_send(&d->pieces, &m->long_answers, headers, PLUG_COUNT_OF(headers));
    }
    plug_jobs_end(&m->jobs);
}

void mst_on_backup_save(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req)
{
    struct mst *m = arg;
    (void)req;
    if (!mst_backup_admit(m, x, mst_on_backup_save)) {
        return;
    }
    struct download *d = PLUG_NEW(struct download);
    d->m = m;
    plug_pieces_init(&d->pieces, m->host, x, MU_BACKUP_MAX);
    d->pieces.write = write_nothing;
    d->pieces.destroy = destroy;
    struct mu_error err;
    int rc = m->core->backup_save(m->core, on_saved, d, &err);
    if (rc < 0) {
        refuse(m, x, rc, err.text);
        destroy(&d->pieces);
    } else {
        plug_jobs_begin(&m->jobs);
    }
}
