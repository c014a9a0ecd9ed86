/* See errands.h. The stages follow each other from the end of this file to its top. After
 * a failure, the remaining ones only clean up. */
#include "targets/errands.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/tree.h"
#include "run.h"

#define STATE_FILE "muster/state/cluster.backup"
#define KEYS_FILE "muster/state/secrets.key"

static bool is_step(const struct bk_errand *e, const char *step)
{
    return strcmp(plug_get_text(e->order, ORDER.step), step) == 0;
}

static void on_cleaned(void *arg)
{
    struct bk_errand *e = arg, **at = &e->env->targets->errands;
    while (*at != e) {
        at = &(*at)->next;
    }
    *at = e->next;
    if (e->is_cancelled) {
        (void)mu_fail(&e->error, -ECANCELED, "this master does not lead any more");
    }
    e->done(e);
    plug_jobs_end(&e->env->jobs);
    json_decref(e->open);
    json_decref(e->order);
    json_decref(e->result);
    mu_buf_release(&e->state);
    mu_buf_release(&e->keys);
    free(e->dir);
    free(e);
}

static void note_file(struct bk_errand *e, int rc, const char *path)
{
    if (rc < 0 && e->error.code == 0) {
        (void)mu_fail(&e->error, rc, "%s: '%s' on the leader", mu_strerror(rc), path);
    }
}

static void read_file(struct bk_errand *e, const char *name, struct mu_buf *out)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", e->dir, name);
    struct stat st;
    if (stat(path, &st) < 0) {
        note_file(e, -errno, path);
        return;
    }
    char *room = mu_buf_reserve(out, (size_t)st.st_size);
    ssize_t len = room == NULL
                      ? -EFBIG
                      : plug_read_file(AT_FDCWD, path, room, (size_t)st.st_size + 1);
    out->len += len > 0 ? (size_t)len : 0;
    note_file(e, (int)len, path);
}

static void clean_on_worker(void *arg)
{
    struct bk_errand *e = arg;
    if (e->error.code == 0 && is_step(e, "recover")) {
        read_file(e, STATE_FILE, &e->state);
        read_file(e, KEYS_FILE, &e->keys);
    }
    if (e->dir != NULL) {
        (void)plug_tree_remove(AT_FDCWD, e->dir, NULL,
                               NULL); /* or the next errand does */
    }
}

static void on_line(void *arg, const json_t *line, bool is_last)
{
    struct bk_errand *e = arg;
    if (!is_last) {
        return;
    }
    e->run = NULL;
    e->result = json_deep_copy(line);
    if (!plug_get_flag(line, RESULT.ok)) {
        (void)mu_fail(&e->error, -EIO, "%s", plug_get_text(line, RESULT.reason));
    }
    plug_jobs_work(&e->env->jobs, clean_on_worker, on_cleaned, e);
}

static void on_prepared(void *arg)
{
    struct bk_errand *e = arg;
    if (e->error.code < 0 || e->is_cancelled) {
        plug_jobs_work(&e->env->jobs, clean_on_worker, on_cleaned, e);
    } else {
        e->run = bk_run_begin(e->env, e->order, on_line, e);
    }
}

static void write_file(struct bk_errand *e, const char *name, struct mu_buf *data)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", e->dir, name);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    note_file(e, fd < 0 ? -errno : plug_write_all(fd, data->data, data->len), path);
    plug_close(fd);
    mu_buf_release(data);
}

static void prepare_on_worker(void *arg)
{
    struct bk_errand *e = arg;
    if (e->error.code < 0) {
        return;
    }
    note_file(e, plug_tree_remove(AT_FDCWD, e->dir, NULL, NULL), e->dir);
    mu_auto_free char *path = mu_xasprintf("%s/" STATE_FILE, e->dir);
    for (char *at = path + (strrchr(e->dir, '/') - e->dir); at != NULL;
         at = strchr(at + 1, '/')) {
        *at = '\0';
        note_file(e, mkdir(path, 0700) < 0 && errno != EEXIST ? -errno : 0, path);
        *at = '/';
    }
    if (is_step(e, "save")) {
        write_file(e, STATE_FILE, &e->state);
        write_file(e, KEYS_FILE, &e->keys);
    }
}

/* The keys are read after the state, so they open all of it even during a rotation. */
static void on_state(void *arg, int status, const char *text, struct mu_buf *file)
{
    struct bk_errand *e = arg;
    struct bk_targets *t = e->env->targets;
    t->is_reading = false;
    if (status < 0) {
        (void)mu_fail(&e->error, status, "%s", text);
    } else {
        e->state = *file;
        *file = (struct mu_buf){0};
        const struct plug_records *r = &e->env->records;
        int rc = r->sealing->export_keys(r->sealer, &e->keys, &e->error);
        e->error.code = rc < 0 ? rc : 0;
    }
    plug_jobs_work(&e->env->jobs, prepare_on_worker, on_prepared, e);
}

void bk_errand_begin(const struct bk_errand *what)
{
    struct bk_errand *e = mu_xmemdup(what, sizeof(*e));
    struct bk_env *env = e->env;
    const char *given = env->host->work_dir(env->host);
    mu_auto_free char *work_dir = given != NULL ? realpath(given, NULL) : NULL;
    e->state.max = e->keys.max = MU_BACKUP_MAX;
    e->next = env->targets->errands;
    env->targets->errands = e;
    plug_jobs_begin(&env->jobs);
    if (work_dir == NULL) {
        (void)mu_fail(&e->error, MU_E_UNSUPPORTED, "the leader needs a --work_dir");
    } else if (e->error.code == 0) {
        e->dir = mu_xasprintf("%s/backup_targets/%s.%s", work_dir,
                              plug_get_text(e->order, ORDER.step), e->name);
        (void)json_object_update_new(
            e->order,
            json_pack("{s:o*, s:s, s:s+}", ORDER.repository.key,
                      bk_record_repository(e->open, "cluster", &e->error), ORDER.dir.key,
                      e->dir, ORDER.images.key, work_dir, "/pushed_images"));
    }
    if (e->error.code < 0 || !is_step(e, "save") ||
        env->core->backup_save(env->core, on_state, e, &e->error) < 0) {
        plug_jobs_work(&env->jobs, prepare_on_worker, on_prepared, e);
    } else {
        env->targets->is_reading = true;
    }
}

bool bk_errand_exists(const struct bk_env *env, const char *step, const char *name)
{
    const struct bk_errand *e = env->targets->errands;
    while (e != NULL && !(is_step(e, step) && strcmp(e->name, name) == 0)) {
        e = e->next;
    }
    return e != NULL;
}

void bk_errands_cancel(struct bk_env *env)
{
    for (struct bk_errand *e = env->targets->errands; e != NULL; e = e->next) {
        e->is_cancelled = true;
        if (e->run != NULL) {
            bk_run_stop(e->run);
        }
    }
}
