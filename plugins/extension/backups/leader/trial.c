/* See trial.h. */
#include "leader/trial.h"

#include <muster/jobs.h>

#include "apps/app_borrows.h"
#include "apps/applying/owners.h"
#include "apps/local_volume.h"
#include "apps/task_files.h"
#include "kit/alloc.h"

struct bk_trial {
    const struct mu_jobs_interface *jobs;
    struct mu_once *run;
    bk_trial_cb cb;
    void *arg;
};

struct borrower_search {
    const struct mu_app *lender;
    const struct mu_app *first; /* by id; a reference */
};

/* The holder's owner writes the check, which sees the borrower's variables and files. */
static bool is_same_top_group(const char *a, const char *b)
{
    const char *end = strchr(a + 1, '/');
    return end != NULL ? strncmp(a, b, (size_t)(end - a) + 1) == 0
                       : strchr(b + 1, '/') == NULL;
}

static bool is_same_parent_group(const char *a, const char *b)
{
    size_t len = (size_t)(strrchr(a, '/') - a) + 1;
    return strncmp(a, b, len) == 0 && strchr(b + len, '/') == NULL;
}

static void note_first_borrower(void *arg, const void *row)
{
    struct borrower_search *s = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    const char *id = s->lender->id;
    /* A label can make any lender a retired owner, long after others began to borrow. */
    bool is_near = s->lender->holds_only ? is_same_top_group(id, app->id)
                                         : is_same_parent_group(id, app->id);
    if (is_near && plug_borrows_from(app, id, NULL) &&
        (s->first == NULL || strcmp(app->id, s->first->id) < 0)) {
        mu_app_unref(s->first);
        s->first = mu_app_ref(app);
    }
}

/* What the check gets of the app. A member that is not named here stays out. */
static struct mu_app *make_trial_model(const struct mu_app *app)
{
    struct mu_app *m = mu_app_create();
    mu_text_set(&m->id, app->id);
    mu_text_set(&m->user, app->user);
    mu_text_set(&m->image, app->image);
    m->version_ms = app->version_ms;
    m->has_container = app->has_container;
    m->container_type = app->container_type;
    m->is_private = app->is_private;
    m->force_pull = app->force_pull;
    m->mem_milli = app->mem_milli;
    m->limits = app->limits;
    mu_pairs_copy(&m->image_digests, &app->image_digests);
    mu_pairs_copy(&m->env, &app->env);
    mu_uris_copy(&m->fetch, &app->fetch);
    /* A run takes only `env`, `user` and `workdir` of the rest. An entrypoint might end
     * with 0, and never run the command. */
    for (size_t i = 0; i < app->parameters.count; i++) {
        const struct mu_pair *p = &app->parameters.v[i];
        if (strcmp(p->key, "entrypoint") != 0) {
            mu_pairs_add(&m->parameters, p->key, p->value);
        }
    }
    for (size_t i = 0; i < app->files.count; i++) {
        struct mu_task_file *f = &app->files.v[i];
        if (f->kind >= MU_FILE_TEXT && f->kind != MU_FILE_OWNER) {
            size_t count = plug_file_owner(&app->files, i) != NULL ? 2 : 1;
            mu_files_append(&m->files, &(struct mu_files){.v = f, .count = count});
        }
    }
    /* Only the agent sees this secret. */
    const char *pull = mu_pairs_get(&app->pull_secrets, "");
    const char *source = pull != NULL ? mu_pairs_get(&app->secrets, pull) : NULL;
    if (source != NULL) {
        mu_pairs_add(&m->pull_secrets, "", pull);
        mu_pairs_add(&m->secrets, pull, source);
        mu_pairs_copy(&m->secret_versions, &app->secret_versions);
    }
    return m;
}

static void mount_copy(struct mu_app *task, const char *path, const char *directory)
{
    if (directory[0] == '/') {
        (void)mu_volumes_add(&task->volumes, path, directory, false);
    }
}

/* `user` is the app that sees the volumes. Returns NULL if it sees none of the copies. */
static struct mu_app *make_trial_task(const struct bk_trial_order *order,
                                      const struct mu_app *user)
{
    struct mu_app *task = mu_app_create();
    mu_text_set(&task->id, order->app->id);
    mu_text_set(&task->cmd, order->cmd);
    mu_pairs_add(&task->labels, PLUG_LABEL_TRIAL, "true");
    /* A check may be slower than the app, and then finds room on more hosts. */
    task->cpus_milli = user->cpus_milli < 500 ? user->cpus_milli : 500;
    task->mem_milli = 0; /* as much as the app */
    if (user->has_container && user->container_type == MU_CONTAINER_DOCKER) {
        task->network_mode = MU_APP_NET_NONE;
    } else {
        /* A native container must have a network. The host's reaches all closed apps. */
        task->network_mode = user->network_mode;
        task->is_private = user->is_private;
        mu_strings_copy(&task->network_names, &user->network_names);
        mu_pairs_copy(&task->segments, &user->segments);
    }
    for (size_t i = 0; user == order->app && i < user->disk_count; i++) {
        const char *path = user->disks[i].container_path;
        mount_copy(task, path, plug_text(order->directories, path));
    }
    for (size_t i = 0; i < user->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(user, i);
        if (strcmp(b.lender, order->app->id) == 0) {
            mount_copy(task, b.path, plug_text(order->directories, b.volume));
        }
    }
    if (task->volumes.count == 0) {
        mu_app_unref(task);
        return NULL;
    }
    /* The agent resolves these paths to the copies, or else to the sandbox. */
    for (size_t i = 0; i < user->volumes.count; i++) {
        const struct mu_volume *v = &user->volumes.v[i];
        if (v->host_path != NULL && v->host_path[0] != '/') {
            (void)mu_volumes_add(&task->volumes, v->container_path, v->host_path,
                                 v->read_only);
        }
    }
    task->has_container = true;
    task->container_type = MU_CONTAINER_MESOS; /* an image brings its own type */
    return task;
}

static void on_trial_end(void *arg, const struct mu_once_end *end)
{
    const struct bk_trial t = *(struct bk_trial *)arg;
    MU_AUTO_BUF(phrase, 4096);
    free(arg);
    if (end->failure != NULL) {
        size_t len = strnlen(end->failure, 1000);
        len -= len > 0 && end->failure[len - 1] == '.';
        (void)mu_buf_printf(&phrase, "verify.cmd has failed: %.*s", (int)len,
                            end->failure);
    }
    if (end->run_id != NULL) {
        (void)mu_buf_printf(&phrase, " ('muster job logs %s %s' shows the logs)",
                            end->job_id, end->run_id);
    }
    t.cb(t.arg, end->failure != NULL ? mu_buf_str(&phrase) : NULL);
}

struct bk_trial *bk_trial_begin(struct bk_env *env,
                                const struct bk_trial_order *order,
                                bk_trial_cb cb,
                                void *arg,
                                struct mu_error *err)
{
    void *instance;
    const struct mu_jobs_interface *jobs =
        env->host->find_interface(env->host, "jobs", &instance);
    if (jobs == NULL) {
        (void)mu_fail(
            err, MU_E_UNSUPPORTED,
            "verify.cmd runs as a job: add 'jobs' to the masters' --frameworks");
        return NULL;
    }
    struct borrower_search s = {.lender = order->app};
    bool only_lends = order->app->holds_only || plug_is_retired_owner(order->app);
    if (only_lends) {
        (void)env->core->query(env->core, MU_Q_APPS, NULL, note_first_borrower, &s);
    }
    const struct mu_app *user = only_lends ? s.first : order->app;
    mu_auto_free struct bk_trial *t = PLUG_NEW(struct bk_trial);
    *t = (struct bk_trial){.jobs = jobs, .cb = cb, .arg = arg};
    const struct mu_once_order run = {
        .struct_size = sizeof(run),
        .task = user != NULL ? make_trial_task(order, user) : NULL,
        .like = user != NULL ? make_trial_model(user) : NULL,
        .description = "Checks a test restore of the app's backup.",
        .agent_id = order->agent_id,
        .limit_ms = order->limit_ms,
        .cb = on_trial_end,
        .arg = t};
    int rc = user == NULL ? mu_fail(err, MU_E_NOT_FOUND,
                                    "verify.cmd runs like an app that shares the volume, "
                                    "and its %sgroup has none",
                                    order->app->holds_only ? "top-level " : "")
             : run.task == NULL
                 ? mu_fail(err, MU_E_NOT_FOUND,
                           "verify.cmd runs like %s, which uses no volume of this backup",
                           user->id)
                 : jobs->run_once(instance, &run, &t->run, err);
    mu_app_unref(run.task);
    mu_app_unref(run.like);
    mu_app_unref(s.first);
    return rc < 0 ? NULL : mu_steal(&t);
}

void bk_trial_cancel(struct bk_trial *t)
{
    if (t != NULL) {
        t->jobs->cancel_once(t->run);
        free(t);
    }
}
