/* See agent.h. */
#include "agent.h"

#include <errno.h>

#include <muster/time.h>

#include "apps/app_of_task.h"
#include "apps/applying/shelf_paths.h"
#include "apps/local_volume.h"
#include "codec.h"
#include "follow.h"
#include "kit/hops.h"
#include "migration.h"

#define MASTER_PEER "master "

enum { SWEEP_MS = 10 * 60 * 1000, ORDERS_WAITING_MAX = 256 };
enum work_kind {
    WORK_FOLLOW,
    WORK_LAUNCH,
    WORK_BEGIN,
    WORK_STORE,
    WORK_NOTHING,
    WORK_SWEEP
};

struct fld_work {
    struct fld_agent *agent;
    enum work_kind kind;
    struct mu_strings directories;
    int64_t wall_ms;
    struct fld_version upload; /* its labels are in its manifest */
    struct fld_wishes wishes;
    bool has_all_wishes;
    struct mu_http_exchange *x; /* NULL: no master waits */
    plug_folders_cb launch_cb;
    void *launch_arg;
    /* The results. */
    int outcome; /* enum fld_outcome, or an error */
    struct mu_error err;
    struct fld_shelf shelf;
    int64_t capacity; /* of a new upload */
    bool has_news;
    bool has_wrong_files; /* the launch must fail */
};

/* ---- the worker ---- */

static int follow_for_launch(struct fld_work *w)
{
    struct fld_state *state = &w->shelf.state;
    (void)fld_note_wishes(state, &w->wishes, false);
    int outcome = fld_follow(&w->shelf, NULL, &w->err);
    if (outcome == FLD_OUTDATED) {
        (void)mu_fail(&w->err, -ENOENT,
                      "the volume has those of another release, as after a restore on a "
                      "new host. Run 'muster compose up' to send them");
    }
    /* An old instance may start again while a new version cannot be merged. */
    w->has_wrong_files = (outcome < 0 || outcome == FLD_OUTDATED) &&
                         (state->is_merging || !fld_shelf_owns_manifest(&w->shelf) ||
                          !fld_is_wanted(&w->wishes, &state->current));
    return outcome;
}

static int follow_for_order(struct fld_work *w)
{
    struct fld_state *state = &w->shelf.state;
    bool has_changed = fld_note_wishes(state, &w->wishes, w->has_all_wishes);
    int outcome =
        fld_follow(&w->shelf, w->kind == WORK_STORE ? &w->upload : NULL, &w->err);
    w->has_news = state->has_news || (has_changed && outcome == FLD_LACKS);
    state->has_news = false;
    return outcome;
}

static int work_on_shelf(struct fld_work *w)
{
    switch (w->kind) {
    case WORK_BEGIN:
        return fld_shelf_begin_upload(&w->shelf, &w->capacity, &w->err);
    case WORK_NOTHING:
        return FLD_UNKNOWN;
    case WORK_STORE:
    case WORK_FOLLOW:
        return follow_for_order(w);
    case WORK_LAUNCH:
        return follow_for_launch(w);
    case WORK_SWEEP: /* it names no volume */
        break;
    }
    return 0;
}

static int work_on_volume(struct fld_work *w, const char *directory)
{
    fld_shelf_close(&w->shelf);
    int rc = fld_shelf_open(&w->shelf, w->agent->root, directory, &w->err);
    if (rc == 0) {
        rc = fld_migrate(&w->shelf, &w->err);
    }
    /* A disk that is too full for the migration must not keep a service from starting. */
    if (rc < 0) {
        return rc;
    }
    rc = work_on_shelf(w);
    /* The next order or launch repeats the wishes, so a full disk need not fail this one.
     */
    (void)fld_shelf_save(&w->shelf, NULL);
    return rc;
}

static void do_work(void *arg)
{
    struct fld_work *w = arg;
    if (w->kind == WORK_SWEEP) {
        fld_shelves_sweep(w->agent->root, w->wall_ms);
    }
    for (size_t i = 0; i < w->directories.count && !w->has_wrong_files; i++) {
        int rc = work_on_volume(w, w->directories.v[i]);
        w->outcome = w->outcome < 0 ? w->outcome : rc;
    }
}

/* ---- the queue ---- */

static json_t *encode_outcome(const struct fld_work *w)
{
    static const char *const names[] = {[FLD_MATCHES] = "matches",
                                        [FLD_LACKS] = "lacks",
                                        [FLD_OUTDATED] = "lacks",
                                        [FLD_UNKNOWN] = "unknown"};
    const struct fld_state *state = &w->shelf.state;
    if (w->outcome < 0) {
        return json_pack("{s:b, s:b, s:o, s:b}", "ok", false, "attempted", true, "reason",
                         plug_string(w->err.text), "conflict", w->outcome == -ESTALE);
    }
    return json_pack("{s:b, s:s, s:o, s:o, s:I, s:b, s:I, s:I}", "ok", true, "state",
                     names[w->outcome], "labels", fld_labels_encode(&state->current),
                     "left", fld_texts_encode(&state->left), "left_count",
                     (json_int_t)state->left_count, "news", w->has_news, "upload",
                     (json_int_t)state->upload, "capacity", (json_int_t)w->capacity);
}

static void destroy_work(struct fld_work *w)
{
    mu_strings_release(&w->directories);
    fld_version_release(&w->upload);
    fld_wishes_release(&w->wishes);
    fld_shelf_close(&w->shelf);
    free(w);
}

static void on_work_done(void *arg)
{
    struct fld_work *w = arg;
    struct fld_agent *a = w->agent;
    MU_ASSERT(a->queue.v[0] == w);
    MU_VEC_REMOVE(&a->queue, 0);
    if (a->queue.count > 0) {
        plug_jobs_work(&a->jobs, do_work, on_work_done, a->queue.v[0]);
    }
    if (w->outcome < 0) {
        a->host->log(a->host, MU_WARN, "cannot update the files of a bind mount",
                     "volume=%s error=%s", w->shelf.state.directory, w->err.text);
    }
    if (w->x != NULL) {
        json_auto_t *answer = encode_outcome(w);
        mu_auto_free char *text = json_dumps(answer, JSON_COMPACT);
        mu_auto_free char *line = mu_xasprintf("%s\n", text);
        a->host->http_reply(w->x, 200, NULL, 0, line, strlen(line));
    }
    if (w->launch_cb != NULL) {
        mu_auto_free char *failure =
            mu_xasprintf("put the release's files into a bind mount: %s", w->err.text);
        w->launch_cb(w->launch_arg, w->has_wrong_files ? failure : NULL);
    }
    destroy_work(w);
}

static void queue_work(struct fld_agent *a, struct fld_work *w, enum work_kind kind)
{
    w->agent = a;
    w->kind = kind;
    w->wall_ms = a->host->wall_ms(a->host);
    MU_VEC_PUSH(&a->queue, w);
    if (a->queue.count == 1) {
        plug_jobs_work(&a->jobs, do_work, on_work_done, w);
    }
}

/* ---- the sources of work ---- */

bool fld_agent_prepare(struct fld_agent *a,
                       const struct mu_task_info *task,
                       const struct mu_strings *directories,
                       plug_folders_cb cb,
                       void *arg)
{
    struct plug_app_id app;
    struct fld_wishes wishes = {0};
    int64_t version_ms;
    const char *version = mu_pairs_get(&task->command.env, "MARATHON_APP_VERSION");
    bool is_job = plug_job_of_task(task->id.s, &app);
    if (a->root == NULL || a->is_stopping || version == NULL ||
        mu_time_parse(version, &version_ms, NULL) < 0 ||
        (!is_job && !plug_app_of_task(task->id.s, &app))) {
        return false;
    }
    fld_wishes_add(&wishes, app.s, &task->labels, version_ms, is_job);
    if (wishes.count == 0) {
        return false;
    }
    struct fld_work *w = MU_NEW(struct fld_work);
    *w = (struct fld_work){.wishes = wishes, .launch_cb = cb, .launch_arg = arg};
    mu_strings_copy(&w->directories, directories);
    queue_work(a, w, WORK_LAUNCH);
    return true;
}

static void add_directory(void *arg, const void *row)
{
    mu_strings_add(arg, row);
}

static void on_master_left(void *arg)
{
    ((struct fld_work *)arg)->x = NULL;
}

static enum work_kind kind_of_order(const json_t *order)
{
    const char *step = plug_text(order, "step");
    if (strcmp(step, "begin") == 0) {
        return WORK_BEGIN;
    }
    if (strcmp(step, "store") == 0) {
        return WORK_STORE;
    }
    /* A leader of version 0.6.0 announces a direct upload with the step "keep". */
    return strcmp(step, "follow") == 0 ? WORK_FOLLOW : WORK_NOTHING;
}

static void
on_order(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct fld_agent *a = arg;
    /* A person's request has the same peer, if the master has passed it on. */
    if (strncmp(req->peer, MASTER_PEER, strlen(MASTER_PEER)) != 0 ||
        plug_hops_was_passed(req)) {
        plug_refuse(a->host, x, 403,
                    "Only the leading master sends these orders. Use 'muster apply'.");
        return;
    }
    if (a->is_stopping || a->queue.count >= ORDERS_WAITING_MAX) {
        plug_refuse(a->host, x, 503, "The agent stops, or is busy. Try again.");
        return;
    }
    json_auto_t *order = json_loadb(req->body, req->body_len, 0, NULL);
    struct fld_work *w = MU_NEW(struct fld_work);
    (void)a->core->query(a->core, PLUG_Q_LOCAL_VOLUME, plug_text(order, "volume"),
                         add_directory, &w->directories);
    if (w->directories.count != 1) {
        plug_refuse(a->host, x, 424,
                    "The agent does not have this volume, or its disk is not mounted.");
        destroy_work(w);
        return;
    }
    fld_version_decode(order, &w->upload);
    w->has_all_wishes = json_object_get(order, "wishes") != NULL;
    fld_wishes_decode(json_object_get(order, "wishes"), &w->wishes);
    w->x = x;
    a->host->http_on_close(x, on_master_left, w);
    queue_work(a, w, kind_of_order(order));
}

static void on_sweep_due(void *arg)
{
    struct fld_agent *a = arg;
    a->sweeper = a->host->timer_start(a->host, SWEEP_MS, on_sweep_due, a);
    queue_work(a, MU_NEW(struct fld_work), WORK_SWEEP);
}

static void note_root(void *arg, const void *row)
{
    ((struct fld_agent *)arg)->root =
        plug_shelves_path(((const struct mu_agent_row *)row)->work_dir);
}

int fld_agent_start(struct fld_agent *a, struct plug_routes *routes, struct mu_error *err)
{
    (void)a->core->query(a->core, MU_Q_LOCAL_AGENT, NULL, note_root, a);
    if (a->root == NULL) {
        return 0;
    }
    static const struct plug_route rows[] = {
        {"POST", FLD_ORDER_PATH, MU_ACTION_CHANGE, PLUG_AT_AGENT, on_order},
        {"POST", FLD_UPLOAD_PATH, MU_ACTION_CHANGE, PLUG_AT_AGENT, on_order},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = a};
    int rc = plug_routes_add(routes, &table, err);
    if (rc == 0) {
        a->sweeper = a->host->timer_start(a->host, SWEEP_MS, on_sweep_due, a);
    }
    return rc;
}

void fld_agent_stop(struct fld_agent *a, mu_cb stopped_cb, void *arg)
{
    a->is_stopping = true;
    a->host->timer_cancel(a->host, a->sweeper);
    plug_jobs_wait(&a->jobs, stopped_cb, arg);
}

void fld_agent_release(struct fld_agent *a)
{
    MU_ASSERT(a->queue.count == 0);
    MU_VEC_RELEASE(&a->queue);
    free(a->root);
}
