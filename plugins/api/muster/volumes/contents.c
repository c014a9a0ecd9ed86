/* See contents.h. */
#include "volumes/contents.h"

#include <errno.h>
#include <unistd.h>

#include "agent/container_root.h"
#include "agent/sandbox.h"
#include "apps/applying/shelf_paths.h"
#include "apps/home_keys.h"
#include "apps/local_volume.h"
#include "containers/volume_files.h"
#include "interfaces/containerizers.h"
#include "interfaces/folders.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "master/agents.h"
#include "master/leader.h"
#include "requests/arguments.h"
#include "volumes/inventory.h"

struct home_search {
    const char *volume_id;
    bool is_found, is_lost;
};

static void on_searched_home(void *arg, const void *row)
{
    struct home_search *s = arg;
    const struct mu_home_row *h = row;
    for (size_t i = 0; !h->is_given_up && i < h->volume_count; i++) {
        if (strcmp(h->volumes[i].persistence_id, s->volume_id) == 0) {
            s->is_found = true;
            s->is_lost = h->is_lost;
        }
    }
}

/* Such a volume looks idle, but a write could come after the last copy, and be lost. */
static bool is_held(const struct mst *m, const char *volume_id)
{
    struct home_search s = {.volume_id = volume_id};
    (void)m->core->query(m->core, MU_Q_HOMES, PLUG_HOMES_HELD, on_searched_home, &s);
    return s.is_found && !s.is_lost;
}

/* The agent has carried out the orders. If the app still has the volume and nothing holds
 * it, the last copy of any move is yet to begin. A deposed leader finds no home. */
const char *mst_volume_veto_late_answer(void *arg, struct mu_http_exchange *x)
{
    const struct mst *m = arg;
    struct home_search s = {.volume_id = m->host->http_request_of(x)->params[0]};
    if (!is_held(m, s.volume_id)) {
        mu_auto_free char *key = mst_inventory_key(s.volume_id);
        (void)m->core->query(m->core, MU_Q_HOMES, key, on_searched_home, &s);
    }
    return s.is_found
               ? NULL
               : "A move, a restore, a backup, a deletion or a failover has overtaken "
                 "the request, so the app may lack its changes. Try again";
}

/* A CLI before 0.7.0 sends a laptop's untracked files into a service's data. It writes
 * the manifest before any file. */
static bool is_upload_of_old_cli(const struct mu_http_request *req)
{
    static const char old_cli[] = "muster/0.6.";
    const char *client =
        mu_http_header_get(req->headers, req->header_count, "User-Agent");
    if (client == NULL || strncmp(client, old_cli, strlen(old_cli)) != 0) {
        return false;
    }
    bool is_upload = false;
    const char *at = req->body, *end = at + req->body_len;
    for (struct vf_entry e; !is_upload && vf_decode(&at, end, &e);) {
        is_upload = e.kind == VF_FILE && strcmp(e.path, PLUG_SENT) == 0;
    }
    return is_upload;
}

const struct mst_volume *mst_volume_find_writable(struct mst *m,
                                                  struct mu_http_exchange *x,
                                                  const struct mu_http_request *req,
                                                  struct mst_inventory *all)
{
    struct plug_viewer viewer;
    mst_viewer_init(m, req, &viewer);
    const char *id = req->params[0];
    const struct mst_volume *v = mst_inventory_find(m, x, &viewer, id, id, all);
    if (v != NULL && (v->state >= MST_RESTORING || strcmp(v->id, id) != 0)) {
        mst_refuse(m, x, 409, "Only the volume of an existing app has this route.");
    } else if (v != NULL && is_held(m, v->id)) {
        mst_refuse(m, x, 409,
                   "A move, a restore or a backup has stopped the instance. Try again "
                   "when 'muster volume backups' shows that it has finished.");
    } else if (v != NULL && is_upload_of_old_cli(req)) {
        mst_refuse(m, x, 409, PLUG_OLD_CLI_REFUSAL);
    } else if (v != NULL && mst_may_change(m, x, &viewer, v->app_id)) {
        return v;
    }
    return NULL;
}

void mst_on_volume_files(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct mst_inventory all;
    if (!mst_lead(m, x, mst_on_volume_files)) {
        return;
    }
    const struct mst_volume *v = mst_volume_find_writable(m, x, req, &all);
    if (v != NULL) {
        mst_pass_with_veto(m, x, v->agent_id, NULL, mst_volume_veto_late_answer);
    }
    mst_inventory_release(&all);
}

/* ---- on an agent ---- */

struct file_job {
    struct mst *m;
    struct mu_http_exchange *x; /* NULL: the client has left */
    atomic_bool is_abandoned;   /* the same, for the worker */
    struct mu_container_process
        first; /* of the container with `directory`; zeroed: a volume */
    char *directory, *orders;
    size_t len;
    struct mu_buf answer;
    int status;
    struct mu_error err;
};

struct volume_search {
    char *directory, *task_id;
    size_t count;
    const char *shelved; /* see mst_volume_find_local() */
};

static void on_directory(void *arg, const void *row)
{
    struct volume_search *s = arg;
    free(s->directory);
    s->directory = plug_strdup(row);
    s->count++;
}

/* Only the extension `folders` creates such a directory, so orders for an unknown one
 * fail. */
static void redirect_to_shelf(void *arg, const void *row)
{
    struct volume_search *s = arg;
    const struct mu_agent_row *agent = row;
    mu_auto_free char *shelves = plug_shelves_path(agent->work_dir);
    mu_auto_free char *shelf = plug_shelf_path(shelves, s->directory);
    free(s->directory);
    s->directory = plug_format("%s/%s", shelf, s->shelved);
    s->count = 1;
}

static bool has_directory(const struct mu_volumes *volumes, const char *directory)
{
    bool has = false;
    for (size_t i = 0; i < volumes->count; i++) {
        const char *path = volumes->v[i].host_path;
        has = has || (path != NULL && strcmp(path, directory) == 0);
    }
    return has;
}

static void on_local_task(void *arg, const void *row)
{
    struct volume_search *s = arg;
    const struct mu_local_task_row *t = row;
    const struct mu_executor_info *e = t->info->executor;
    if (s->task_id == NULL && !t->completed &&
        (has_directory(&t->info->container.volumes, s->directory) ||
         (e != NULL && has_directory(&e->container.volumes, s->directory)))) {
        s->task_id = plug_strdup(t->info->id.s);
    }
}

static void run_orders(void *arg)
{
    struct file_job *j = arg;
    j->status =
        vf_run(j->directory, j->orders, j->len, &j->is_abandoned, &j->answer, &j->err);
}

static void run_orders_in_container(void *arg)
{
    struct file_job *j = arg;
    int fd =
        mst_container_folder_open(&j->first, j->directory, j->orders, j->len, &j->err);
    mu_auto_free char *path = plug_format("/proc/self/fd/%d", fd);
    j->status =
        fd < 0 ? fd
               : vf_run(path, j->orders, j->len, &j->is_abandoned, &j->answer, &j->err);
    plug_close(fd);
}

static void on_client_left(void *arg)
{
    struct file_job *j = arg;
    j->x = NULL;
    atomic_store(&j->is_abandoned, true);
}

static void on_orders_done(void *arg)
{
    static const struct mu_http_header type = {"Content-Type",
                                               "application/octet-stream"};
    struct file_job *j = arg;
    if (j->x != NULL && j->status < 0) {
        mst_refuse(j->m, j->x, j->status == -EINVAL ? 400 : 409, "In the %s, %s.",
                   j->first.cgroup[0] != '\0' ? "container" : "volume", j->err.text);
    } else if (j->x != NULL) {
        j->m->host->http_reply(j->x, 200, &type, 1, mu_buf_str(&j->answer),
                               j->answer.len);
    }
    j->m->has_file_job = false;
    mu_buf_release(&j->answer);
    free(j->directory);
    free(j->orders);
    free(j);
}

bool mst_volume_begin_job(struct mst *m, struct mu_http_exchange *x)
{
    if (m->is_stopping || m->has_file_job) {
        /* One request at a time: the orders of two users must not mix, and the agent
         * needs its other workers for launches. */
        mst_refuse(m, x, 429, "The agent is busy with other files. Try again.");
        return false;
    }
    m->has_file_job = true;
    return true;
}

/* `first` is NULL for a volume. */
static void begin_file_job(struct mst *m,
                           struct mu_http_exchange *x,
                           const char *directory,
                           const struct mu_container_process *first)
{
    const struct mu_http_request *req = m->host->http_request_of(x);
    if (!mst_volume_begin_job(m, x)) {
        return;
    }
    struct file_job *j = PLUG_NEW(struct file_job);
    *j = (struct file_job){.m = m,
                           .x = x,
                           .directory = plug_strdup(directory),
                           .orders = plug_copy(req->body, req->body_len),
                           .len = req->body_len,
                           .answer = {.max = VF_ANSWER_MAX}};
    if (first != NULL) {
        j->first = *first;
    }
    m->host->http_on_close(x, on_client_left, j);
    plug_jobs_work(&m->jobs, first != NULL ? run_orders_in_container : run_orders,
                   on_orders_done, j);
}

char *mst_volume_find_local(struct mst *m,
                            struct mu_http_exchange *x,
                            bool must_be_idle,
                            const char *shelved)
{
    const struct mu_http_request *req = m->host->http_request_of(x);
    struct volume_search s = {.shelved = shelved};
    char *directory = NULL;
    (void)m->core->query(m->core, PLUG_Q_LOCAL_VOLUME, req->params[0], on_directory, &s);
    if (s.count == 1 && must_be_idle) {
        (void)m->core->query(m->core, MU_Q_LOCAL_TASKS, NULL, on_local_task, &s);
    }
    if (s.count == 1 && shelved != NULL) {
        s.count = 0; /* if the query fails, the orders must not reach the volume */
        (void)m->core->query(m->core, MU_Q_LOCAL_AGENT, NULL, redirect_to_shelf, &s);
    }
    /* The agent does not know the volume's app. */
    if (!m->host->may(m->host, req->principal, MU_ACTION_CHANGE_APPS, NULL)) {
        mst_refuse(m, x, 403, "You may not change all apps. Ask a master.");
    } else if (s.count != 1) {
        mst_refuse(m, x, 424,
                   "The agent does not have this volume, or its disk is not mounted.");
    } else if (s.task_id != NULL) {
        mst_refuse(m, x, 423, "The task %s uses the volume.", s.task_id);
    } else {
        directory = plug_strdup(s.directory);
    }
    free(s.directory);
    free(s.task_id);
    return directory;
}

void mst_on_local_volume_files(void *arg,
                               struct mu_http_exchange *x,
                               const struct mu_http_request *req)
{
    struct mst *m = arg;
    uint64_t upload = 0;
    bool must_be_idle = false, wants_replaced = false;
    (void)req;
    if (!mst_get_flag(m, x, "idle", &must_be_idle) ||
        !mst_get_flag(m, x, "replaced", &wants_replaced) ||
        !mst_get_number(m, x, "upload", INT64_MAX, &upload)) {
        return;
    }
    /* Each upload has its own number, so a stalled client cannot write into a later one.
     */
    mu_auto_free char *shelved =
        upload != 0 ? plug_format(PLUG_SHELF_UPLOAD "%" PRIu64, upload) : NULL;
    mu_auto_free char *directory = mst_volume_find_local(
        m, x, must_be_idle, wants_replaced ? PLUG_SHELF_REPLACED : shelved);
    if (directory != NULL && wants_replaced && access(directory, F_OK) < 0) {
        mst_refuse(m, x, 409, "This host retains no overwritten files of the volume.");
    } else if (directory != NULL) {
        begin_file_job(m, x, directory, NULL);
    }
}

static int find_first_process(const struct mst *m,
                              const struct mst_sandbox *of,
                              struct mu_container_process *out,
                              struct mu_error *err)
{
    const struct plug_containerizer by =
        plug_containerizer_named(m->host, of->containerizer);
    if (by.ops == NULL || of->task->container.type != MU_CONTAINER_DOCKER) {
        return mu_fail(err, -ESRCH,
                       "the task has no running container of the type DOCKER");
    }
    if ((by.abilities & MU_CONTAINERIZER_FIND_PROCESS) == 0) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "containerizer %s lacks the ability 'find_process'", by.name);
    }
    int rc = by.ops->find_process(by.instance, &of->container, out, err);
    /* An empty text would match every process. */
    if (rc == 0 && (out->pid <= 0 || out->cgroup[0] == '\0')) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "containerizer %s names no process and cgroup of the container",
                       by.name);
    }
    return rc;
}

void mst_on_container_files(void *arg,
                            struct mu_http_exchange *x,
                            const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct mst_sandbox sandbox;
    struct mu_container_process first = {0};
    struct mu_error err = {.text = "no reason given"};
    char folder[MST_TEXT_MAX];
    (void)req;
    if (!mst_get_text(m, x, "folder", folder) ||
        !mst_sandbox_wanted(m, x, MU_ACTION_RUN_IN_CONTAINERS, &sandbox)) {
        return;
    }
    free(sandbox.directory);
    if (folder[0] != '/') {
        mst_refuse(m, x, 400, "The parameter 'folder' must be an absolute path.");
    } else if (find_first_process(m, &sandbox, &first, &err) < 0) {
        mst_refuse(m, x, 409, "No file can be copied: %s.", err.text);
    } else {
        begin_file_job(m, x, folder, &first);
    }
}
