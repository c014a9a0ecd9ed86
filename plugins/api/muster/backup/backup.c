/* See backup.h. */
#include "backup/backup.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"
#include "kit/leadership.h"
#include "master/leader.h"
#include "requests/answers.h"
#include "requests/arguments.h"

#define NEXT_PIECE_MS 60000u
#define READY_MS 3000u

/* While pieces are missing, m->upload owns this struct. Then it is a job of m->jobs. */
struct mst_upload {
    struct mst *m;
    char *data;
    size_t len, size;
    struct mu_timer *timer; /* drops an incomplete file */
    /* The request with the last piece: */
    struct mu_http_exchange *x;
    bool may_replace;
    size_t asked; /* other masters that have not answered */
    struct mu_error obstacle;
    int obstacle_status; /* HTTP; 0: all masters are ready */
};

struct question {
    struct mst_upload *upload;
    char address[320];
};

static void upload_destroy(struct mst_upload *u)
{
    u->m->host->timer_cancel(u->m->host, u->timer);
    free(u->data);
    free(u);
}

void mst_restore_stop(struct mst *m)
{
    if (m->upload != NULL) {
        upload_destroy(m->upload);
        m->upload = NULL;
    }
}

/* ---- the whole file ---- */

static void finish(struct mst_upload *u)
{
    struct mst *m = u->m;
    upload_destroy(u);
    plug_jobs_end(&m->jobs);
}

static void on_restored(void *arg, int status, const char *text, struct mu_buf *file)
{
    struct mst_upload *u = arg;
    (void)file;
    if (status == 0) {
        struct mst_object o;
        mst_object_begin(&o);
        mu_jw_kv_bool(&o.w, "restored", true);
        mst_object_reply(&o, u->m, u->x);
    } else if (status == MU_E_EXISTS) {
        mst_refuse(u->m, u->x, 409,
                   "Nothing was restored, because the cluster has apps or settings. To "
                   "replace them, repeat the restore with --replace (replace=true).");
    } else if (status == MU_E_UNKNOWN_OUTCOME) {
        mst_refuse(u->m, u->x, 504,
                   "It is not known whether the backup was restored (%s). The cluster "
                   "has either its own state or that of the backup. Repeat the restore.",
                   text);
    } else if (status == MU_E_UNAVAILABLE) {
        mst_refuse(u->m, u->x, 503, "Nothing was restored: %s.", text);
    } else {
        mst_refuse(u->m, u->x, 400, "The file cannot be restored: %s.", text);
    }
    finish(u);
}

static void restore_if_all_have_answered(struct mst_upload *u)
{
    const struct mu_core *core = u->m->core;
    if (u->asked > 0) {
        return;
    }
    if (u->obstacle_status != 0) {
        mst_refuse(u->m, u->x, u->obstacle_status, "Nothing was restored: %s.",
                   u->obstacle.text);
        finish(u);
        return;
    }
    struct mu_error err;
    int rc = core->backup_restore(core, (struct mu_slice){u->data, u->len},
                                  u->may_replace, on_restored, u, &err);
    if (rc < 0) {
        on_restored(u, rc, err.text, NULL);
    }
}

static void note_answer(struct question *q, int status, const char *text)
{
    struct mst_upload *u = q->upload;
    if (status < 0 && u->obstacle_status == 0) {
        u->obstacle_status = 503;
        (void)mu_fail(&u->obstacle, status, "the master %s does not respond (%s)",
                      q->address, text);
    } else if (status > 0 && status != 200) {
        u->obstacle_status = 409;
        (void)mu_fail(&u->obstacle, MU_E_UNSUPPORTED,
                      "the master %s could not finish a restore, because it lacks "
                      "'muster' in --api. Add that, or stop the master",
                      q->address);
    }
    u->asked--;
    free(q);
}

static void on_answer(void *arg, const struct mu_http_answer *a)
{
    struct question *q = arg;
    struct mst_upload *u = q->upload;
    note_answer(q, a->status, a->error_text);
    restore_if_all_have_answered(u);
}

/* Any master may lead next. One without this plugin would ignore the restore, or use a
 * store that is half restored. */
static void ask_master(void *arg, const void *data)
{
    struct mst_upload *u = arg;
    const struct mu_member_row *row = data;
    const struct mu_member *member = row->member;
    if (row->state != MU_MEMBER_STANDS_BY) {
        return;
    }
    const char *name =
        member->ip != NULL && member->ip[0] != '\0' ? member->ip : member->hostname;
    struct question *q = PLUG_NEW(struct question);
    q->upload = u;
    (void)snprintf(q->address, sizeof(q->address),
                   strchr(name, ':') != NULL ? "[%.255s]:%u" : "%.255s:%u", name,
                   member->port);
    char *url = plug_format("http://%s/muster/backup/ready", q->address);
    const struct mu_http_ask ask = {.struct_size = sizeof(ask),
                                    .method = "GET",
                                    .url = url,
                                    .timeout_ms = READY_MS,
                                    .on_done = on_answer,
                                    .arg = q,
                                    .bits = MU_HTTP_TO_MEMBER};
    struct mu_http_call *call;
    struct mu_error err;
    u->asked++;
    int rc = u->m->host->http_request(u->m->host, &ask, &call, &err);
    if (rc < 0) {
        note_answer(q, rc, err.text);
    }
    free(url);
}

void mst_on_backup_ready(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req)
{
    struct mst_object o;
    (void)req;
    mst_object_begin(&o);
    mst_object_reply(&o, arg, x);
}

/* ---- pieces ---- */

static void on_no_piece(void *arg)
{
    struct mst *m = arg;
    m->upload->timer = NULL;
    mst_restore_stop(m);
}

/* Return the upload that the piece was added to, or refuse the request and return
 * NULL. */
static struct mst_upload *
add_piece(struct mst *m, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    uint64_t offset = 0, size = req->body_len;
    if (!mst_get_number(m, x, "offset", MU_BACKUP_MAX, &offset) ||
        !mst_get_number(m, x, "size", MU_BACKUP_MAX, &size)) {
        return NULL;
    }
    if (req->body_len == 0 || offset + req->body_len > size) {
        mst_refuse(m, x, 400,
                   "The body must be a backup, or the piece of one that begins at "
                   "'offset' and ends before 'size'.");
        return NULL;
    }
    if (offset == 0) {
        mst_restore_stop(m);
        m->upload = PLUG_NEW(struct mst_upload);
        *m->upload = (struct mst_upload){.m = m, .size = (size_t)size};
    }
    struct mst_upload *u = m->upload;
    if (u == NULL || u->len != offset || u->size != size) {
        mst_refuse(m, x, 503,
                   "Nothing was restored: this master lacks the earlier pieces of the "
                   "file. Begin again with the first piece.");
        return NULL;
    }
    /* Only this allocation can be as large as the user likes, so it may fail. */
    char *data = realloc(u->data, u->len + req->body_len);
    if (data == NULL) {
        mst_restore_stop(m);
        mst_refuse(m, x, 413, "This master has too little memory for the file.");
        return NULL;
    }
    memcpy(data + u->len, req->body, req->body_len);
    u->data = data;
    u->len += req->body_len;
    m->host->timer_cancel(m->host, u->timer);
    u->timer = NULL;
    return u;
}

/* Return true if an administrator has sent the request, and this master leads. Otherwise
 * the request is refused, or handled as by mst_lead(). */
static bool admit(struct mst *m, struct mu_http_exchange *x, mu_http_handler_cb again)
{
    struct plug_leadership leadership;
    plug_leadership_note(&leadership, m->core);
    /* mst_lead() waits until the leader has loaded its state. A leader that waits for a
     * restore never does that. */
    if (!leadership.leads && !mst_lead(m, x, again)) {
        return false;
    }
    struct plug_viewer viewer;
    mst_viewer_init(m, m->host->http_request_of(x), &viewer);
    if (!plug_is_administrator(&viewer)) {
        mst_refuse(m, x, 403,
                   "A backup holds all apps and their passwords, so it is only for "
                   "administrators: your role or --acls does not allow it.");
        return false;
    }
    if (m->is_stopping) {
        mst_refuse(m, x, 503, "This master is stopping.");
        return false;
    }
    return true;
}

void mst_on_backup_restore(void *arg,
                           struct mu_http_exchange *x,
                           const struct mu_http_request *req)
{
    struct mst *m = arg;
    bool may_replace = false;
    if (!admit(m, x, mst_on_backup_restore) ||
        !mst_get_flag(m, x, "replace", &may_replace)) {
        return;
    }
    struct mst_upload *u = add_piece(m, x, req);
    if (u == NULL) {
        return;
    }
    if (u->len < u->size) {
        u->timer = m->host->timer_start(m->host, NEXT_PIECE_MS, on_no_piece, m);
        struct mst_object o;
        mst_object_begin(&o);
        mu_jw_kv_bool(&o.w, "restored", false);
        mst_object_reply(&o, m, x);
        return;
    }
    m->upload = NULL;
    plug_jobs_begin(&m->jobs);
    u->x = x;
    u->may_replace = may_replace;
    (void)m->core->query(m->core, MU_Q_MASTERS, NULL, ask_master, u);
    restore_if_all_have_answered(u);
}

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
    if (!admit(m, x, mst_on_backup_save)) {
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
