/* See steps.h. A step is a row of phases. Each phase starts one thing and names the next
 * phase, or starts nothing and so ends the step. advance_step() runs them. */
#include "agent/steps.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/wait.h>

#include "apps/local_volume.h"
#include "interfaces/containerizers.h"
#include "kit/alloc.h"

enum {
    DUMP_TAIL_BYTES = 170,
    TICKET_MIN = 16,
    ADOPTED_MS = 24 * 3600 * 1000,
    FREEZE_MEMORY_MS = 3600 * 1000
};

typedef void (*step_phase)(struct bk_step *s);

struct bk_step {
    struct bk_scratch *scratch;
    struct bk_agent *agent;
    struct bk_env *env;
    json_t *order, *result;
    bk_line_cb cb;
    void *arg;
    step_phase next;
    struct mu_error err; /* the first failure */
    struct bk_run *run;
    struct bk_tunnel *tunnel;
    struct mu_exec_call *exec;
    struct mu_buf output;
    json_t *users;   /* the tasks that may be frozen */
    bool is_exact;   /* no task may start with the volumes */
    bool is_thawing; /* the run must not be stopped */
    bool has_starting_user;
    uint64_t patient_until_ms; /* for such a task; 0: none was seen */
    int64_t adopted_ms;
    struct mu_error keep_err; /* of the worker thread */
};

static void advance_step(void *arg);

#define STEP_FAIL(s, ...)                                                                \
    ((void)mu_fail((s)->err.code < 0 ? NULL : &(s)->err, -EIO, __VA_ARGS__))

static void set_text(json_t *object, const char *key, const char *text)
{
    (void)json_object_set_new(object, key, bk_string(text));
}

void bk_scratch_reset(struct bk_scratch *scratch)
{
    json_decref(mu_steal(&scratch->directories));
    json_decref(mu_steal(&scratch->complete));
    json_decref(mu_steal(&scratch->arrivals));
    free(mu_steal(&scratch->dump));
    free(mu_steal(&scratch->ticket));
}

/* Begin new copies of the order's volumes, and return those. Their names become paths. */
static json_t *expect_volumes(struct bk_step *s)
{
    json_t *volumes = plug_get(s->order, ORDER.volumes);
    bk_scratch_reset(s->scratch);
    s->scratch->directories = json_object();
    s->scratch->complete = json_object();
    for (size_t i = 0; i == 0 || i < json_array_size(volumes); i++) {
        const char *name = plug_get_text(json_array_get(volumes, i), VOLUME.name);
        if (name[strspn(name, ".")] == '\0' || strchr(name, '/') != NULL) {
            STEP_FAIL(s, "a volume with the name '%s' cannot be copied", name);
            return NULL;
        }
    }
    return volumes;
}

static bool has_whole_copy(const struct bk_scratch *scratch)
{
    return json_object_size(scratch->complete) > 0 &&
           json_equal(scratch->complete, scratch->directories);
}

/* ---- the program ---- */

static void on_program_line(void *arg, const json_t *line, bool is_last)
{
    struct bk_step *s = arg;
    if (!is_last) {
        s->cb(s->arg, line, false);
        return;
    }
    s->run = NULL;
    json_decref(s->result);
    s->result = json_deep_copy(line);
    if (!plug_get_flag(line, RESULT.ok)) {
        const char *cause = bk_tunnel_failure(s->tunnel);
        STEP_FAIL(s, "%s", cause != NULL ? cause : plug_get_text(line, RESULT.reason));
    }
    advance_step(s);
}

static void on_program_socket(void *arg, struct uv_stream_s *from)
{
    struct bk_step *s = arg;
    const json_t *peer = plug_get(s->order, ORDER.peer);
    if (peer != NULL) {
        bk_tunnel_close(s->tunnel);
        s->tunnel = bk_tunnel_dial(s->env, peer, s->scratch->id);
    }
    if (s->tunnel != NULL) {
        bk_tunnel_join(s->tunnel, from);
    }
}

static void start_program(struct bk_step *s, step_phase next)
{
    if (s->err.code < 0 && !s->is_thawing) {
        return;
    }
    plug_set(s->order, ORDER.dir, bk_string(s->scratch->dir));
    plug_set(s->order, ORDER.scratch, bk_string(s->scratch->dir));
    (void)json_object_set(s->order, ORDER.directories.key, s->scratch->directories);
    s->next = next;
    s->run = bk_run_begin(s->env, s->order, on_program_line, s);
    bk_run_on_socket(s->run, on_program_socket);
}

static void run_plainly(struct bk_step *s)
{
    start_program(s, NULL);
}

/* ---- copy ---- */

static bool uses_volumes(const struct bk_step *s, const struct mu_task_info *task)
{
    const json_t *volumes = plug_get(s->order, ORDER.volumes);
    bool uses = false;
    for (size_t i = 0; !uses && i < json_array_size(volumes); i++) {
        uses =
            s->agent->local->uses(s->agent->instance, task,
                                  plug_get_text(json_array_get(volumes, i), VOLUME.id));
    }
    return uses;
}

/* A cron job may be due in the same minute as the backup. */
static void await_start(struct bk_step *s, const char *task)
{
    enum { PATIENCE_MS = 30000 };
    uint64_t now_ms = s->env->host->now_ms(s->env->host);
    if (s->patient_until_ms == 0) {
        s->patient_until_ms = now_ms + PATIENCE_MS;
    }
    s->has_starting_user = true;
    if (now_ms > s->patient_until_ms) {
        STEP_FAIL(s, "the task '%s' is starting, so it cannot be frozen. Try again",
                  task);
    }
}

static void add_frozen_user(struct bk_step *s, const struct mu_local_task_row *t)
{
    const struct plug_containerizer by =
        plug_containerizer_named(s->env->host, t->containerizer);
    struct mu_container_process found = {0};
    struct mu_error unused;
    if ((by.abilities & MU_CONTAINERIZER_FIND_PROCESS) == 0) {
        /* Most runtimes name a container's cgroups after its id. */
        (void)snprintf(found.cgroup, sizeof(found.cgroup), "%.127s", t->container->s);
    } else if (by.ops->find_process(by.instance, t->container, &found, &unused) < 0) {
        await_start(s, t->info->id.s); /* or its end, or the end of a recovery */
        return;
    }
    (void)json_array_append_new(
        s->users,
        json_pack("{s:o,s:s,s:s,s:b,s:I}", VOLUME_USER.task.key, bk_string(t->info->id.s),
                  VOLUME_USER.container.key, t->container->s, VOLUME_USER.cgroup.key,
                  found.cgroup, VOLUME_USER.hasSupervisor.key, found.has_supervisor,
                  VOLUME_USER.pid.key, (json_int_t)t->pid));
}

static void add_user(void *arg, const void *data)
{
    struct bk_step *s = arg;
    const struct mu_local_task_row *t = data;
    bool has_ended = t->completed || mu_task_state_is_terminal(t->state);
    if ((has_ended && !t->executor_runs) || !uses_volumes(s, t->info)) {
        return;
    }
    if (plug_get_number(s->order, ORDER.freezeMs) <= 0) {
        STEP_FAIL(s, "the task '%s' still uses the volumes", t->info->id.s);
    } else if (t->pid > 0) {
        add_frozen_user(s, t);
    } else if (!has_ended) {
        await_start(s, t->info->id.s);
    }
}

static void mark_frozen(struct bk_step *s, bool is_frozen)
{
    int64_t now_ms = (int64_t)s->env->host->now_ms(s->env->host);
    json_t *all = s->agent->frozen;
    for (void *at = json_object_iter(all), *next; at != NULL; at = next) {
        next = json_object_iter_next(all, at);
        if (json_integer_value(json_object_iter_value(at)) < now_ms - FREEZE_MEMORY_MS) {
            (void)json_object_del(all, json_object_iter_key(at));
        }
    }
    for (size_t i = 0; i < json_array_size(s->users); i++) {
        (void)json_object_set_new(
            all, plug_get_text(json_array_get(s->users, i), VOLUME_USER.container),
            json_integer(is_frozen ? INT64_MAX : now_ms));
    }
}

static void end_copy(struct bk_step *s)
{
    (void)json_object_update(s->scratch->complete, s->scratch->directories);
}

static void end_exact_copy(struct bk_step *s)
{
    if (plug_get(s->order, ORDER.graft) != NULL) {
        plug_set(s->order, ORDER.step, bk_string("graft"));
        start_program(s, end_copy);
    } else {
        end_copy(s);
    }
}

static void copy_exactly(struct bk_step *s)
{
    s->users = json_array();
    s->has_starting_user = false;
    if (s->env->core->query(s->env->core, MU_Q_LOCAL_TASKS, NULL, add_user, s) < 0) {
        STEP_FAIL(s, "the agent does not know its tasks yet. Try again");
    }
    /* A task may borrow from two apps. The first thaw would spoil the other copy. */
    bool must_wait = s->has_starting_user;
    for (size_t i = 0; i < json_array_size(s->users); i++) {
        must_wait |= plug_number(s->agent->frozen,
                                 plug_get_text(json_array_get(s->users, i),
                                               VOLUME_USER.container)) == INT64_MAX;
    }
    if (must_wait || s->err.code < 0) {
        json_decref(mu_steal(&s->users));
        start_program(s, copy_exactly); /* more passes fill the time */
        return;
    }
    s->is_exact = true;
    mark_frozen(s, true);
    (void)json_object_set(s->order, ORDER.users.key, s->users);
    plug_set(s->order, ORDER.last, json_true());
    start_program(s, end_exact_copy);
}

static void add_directory(void *arg, const void *row)
{
    (void)json_array_append_new(arg, json_string(row));
}

/* Set the volume's directory as its `from`. */
static void find_source(struct bk_step *s, json_t *v)
{
    json_auto_t *found = json_array();
    (void)s->env->core->query(s->env->core, PLUG_Q_LOCAL_VOLUME,
                              plug_get_text(v, VOLUME.id), add_directory, found);
    if (json_array_size(found) != 1) {
        STEP_FAIL(s, "the volume '%s' %s", plug_get_text(v, VOLUME.name),
                  json_array_size(found) == 0
                      ? "has no directory. Its disk may not be mounted"
                      : "has the same id as a volume of another role");
    }
    (void)json_object_set(v, VOLUME.from.key, json_array_get(found, 0));
}

static void begin_copy(struct bk_step *s)
{
    const char *path = plug_get_text(s->order, ORDER.path);
    mu_auto_free char *only = mu_xstrndup(path, strcspn(path, "/"));
    mu_auto_free char *framed = mu_xasprintf("%s/", path);
    json_t *volumes = expect_volumes(s);
    for (size_t i = json_array_size(volumes); i-- > 0;) {
        json_t *v = json_array_get(volumes, i);
        const char *name = plug_get_text(v, VOLUME.name);
        if (path[0] != '\0' && strcmp(name, only) != 0) {
            (void)json_array_remove(volumes, i);
            continue;
        }
        find_source(s, v);
        if (plug_get(s->order, ORDER.peer) == NULL) {
            mu_auto_free char *to = mu_xasprintf("%s/volumes/%s", s->scratch->dir, name);
            plug_set(v, VOLUME.to, bk_string(to));
            set_text(s->scratch->directories, name, to);
        }
    }
    if (json_array_size(volumes) == 0 || strstr(framed, "/../") != NULL) {
        STEP_FAIL(s, "the path '%s' is in no volume of this instance", path);
    } else if (!plug_get_flag(s->order, ORDER.last)) {
        start_program(s, NULL);
    } else if (path[0] != '\0') {
        s->scratch->dump = mu_xstrdup(path);
        start_program(s, end_copy);
    } else if (plug_get_number(s->order, ORDER.freezeMs) > 0) {
        (void)json_object_del(s->order, ORDER.last.key);
        start_program(s, copy_exactly);
    } else {
        copy_exactly(s);
    }
}

void bk_step_task_starts(struct bk_step *s, const struct mu_task_info *task)
{
    if (s->is_exact && uses_volumes(s, task)) {
        bk_step_stop(s, "a task has started with the volumes during the copy. Try again");
    }
}

void bk_step_container_ends(struct bk_step *s, const char *container_id)
{
    for (size_t i = 0; i < json_array_size(s->users); i++) {
        if (strcmp(plug_get_text(json_array_get(s->users, i), VOLUME_USER.container),
                   container_id) == 0) {
            bk_step_stop(s, "a task was killed while it was frozen. Try again");
        }
    }
}

/* ---- dump ---- */

static void on_dump_output(void *arg, int fd, const char *data, size_t len)
{
    struct mu_buf *tail = &((struct bk_step *)arg)->output;
    (void)fd;
    for (size_t i = len > DUMP_TAIL_BYTES ? len - DUMP_TAIL_BYTES : 0; i < len; i++) {
        (void)mu_buf_append(tail, (unsigned char)data[i] < ' ' ? " " : data + i, 1);
    }
    if (tail->len > DUMP_TAIL_BYTES) {
        mu_buf_consume(tail, tail->len - DUMP_TAIL_BYTES);
    }
}

static void on_dump_ended(void *arg, const struct mu_exec_exit *how)
{
    struct bk_step *s = arg;
    const char *tail = mu_buf_str(&s->output);
    int status = how->wait_status, len = (int)s->output.len;
    while (len > 0 && tail[len - 1] == ' ') {
        len--;
    }
    s->exec = NULL;
    if (how->timed_out) {
        STEP_FAIL(
            s, "the command did not finish within %" PRId64 " s. Raise maxPauseSeconds",
            plug_get_number(s->order, ORDER.limitMs) / 1000);
    } else if (!how->has_status) {
        STEP_FAIL(s, "the command has failed: %s", how->message);
    } else if (status != 0) {
        STEP_FAIL(s, "the command exited with %s %d%s%.*s",
                  WIFEXITED(status) ? "status" : "signal",
                  WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status),
                  len > 0 ? ": " : "", len, tail);
    }
    advance_step(s);
}

static void begin_dump(struct bk_step *s)
{
    static const struct mu_exec_events events = {on_dump_output, on_dump_ended, NULL};
    const struct mu_exec_spec spec = {
        .struct_size = sizeof(spec),
        .argv =
            (const char *[]){"/bin/sh", "-c", plug_get_text(s->order, ORDER.cmd), NULL},
        .timeout_ms = (uint64_t)plug_get_number(s->order, ORDER.limitMs)};
    struct mu_error err = {0};
    if (s->env->core->exec(s->env->core, plug_get_text(s->order, ORDER.task), &spec,
                           &events, s, &s->exec, &err) < 0) {
        STEP_FAIL(s, "the command cannot start: %s", err.text);
    }
}

/* ---- data that arrives ---- */

static struct mu_volume_row row_of_arrival(const json_t *v)
{
    const char *root = plug_get_text(v, VOLUME.diskRoot);
    return (struct mu_volume_row){.id = plug_get_text(v, VOLUME.kept),
                                  .container_path = plug_get_text(v, VOLUME.name),
                                  .size_milli = plug_get_number(v, VOLUME.sizeMilli),
                                  .disk = (uint32_t)plug_get_number(v, VOLUME.disk),
                                  .disk_root = root[0] != '\0' ? root : NULL};
}

static void place_arrivals(struct bk_step *s)
{
    json_t *volumes = expect_volumes(s), *places = json_array();
    s->scratch->arrivals = json_incref(volumes);
    (void)json_object_set_new(s->order, ORDER.places.key, places);
    for (size_t i = 0; i < json_array_size(volumes); i++) {
        json_t *v = json_array_get(volumes, i);
        mu_auto_free char *id =
            mu_xasprintf("%012" PRIx64, s->env->host->random(s->env->host) >> 16);
        plug_set(v, VOLUME.kept, bk_string(id));
        struct mu_volume_row row = row_of_arrival(v);
        MU_AUTO_BUF(path, SIZE_MAX);
        if (s->agent->local->place(s->agent->instance, &row, &path, &s->err) < 0) {
            return;
        }
        plug_set(v, VOLUME.disk, json_integer(row.disk));
        (void)json_array_append_new(places, bk_string(mu_buf_str(&path)));
        (void)mu_buf_printf(&path, "/%s", row.container_path);
        plug_set(v, VOLUME.directory, bk_string(mu_buf_str(&path)));
        set_text(s->scratch->directories, row.container_path, mu_buf_str(&path));
    }
}

static void end_receive(struct bk_step *s)
{
    s->scratch->ticket = mu_xstrdup(plug_get_text(s->order, ORDER.ticket));
}

static void begin_receive(struct bk_step *s)
{
    place_arrivals(s);
    if (strlen(plug_get_text(s->order, ORDER.ticket)) < TICKET_MIN) {
        STEP_FAIL(s, "the ticket is too short");
    }
    start_program(s, end_receive);
}

static void end_accept(struct bk_step *s)
{
    const char *name = plug_get_text(s->result, RESULT.volume);
    if (plug_get_flag(s->result, RESULT.last)) {
        (void)json_object_update(s->scratch->complete,
                                 plug_get(s->order, ORDER.complete));
        set_text(s->scratch->complete, name, plug_text(s->scratch->directories, name));
    }
}

static void begin_accept(struct bk_step *s)
{
    /* A pass that fails may have damaged any volume. */
    (void)json_object_set_new(s->order, ORDER.complete.key, s->scratch->complete);
    s->scratch->complete = json_object();
    start_program(s, end_accept);
}

static void end_download(struct bk_step *s)
{
    json_decref(s->scratch->directories);
    s->scratch->directories = json_incref(plug_get(s->result, RESULT.directories));
    s->scratch->dump = mu_xstrdup(plug_get_text(s->result, RESULT.dump));
    end_copy(s);
}

static void begin_download(struct bk_step *s)
{
    place_arrivals(s);
    start_program(s, end_download);
}

/* The copy lies beside the download, which may have a dump for it. */
static void aim_carried(struct bk_step *s, json_t *v, const char *downloaded)
{
    const char *name = plug_get_text(v, VOLUME.name), *dump = s->scratch->dump;
    mu_auto_free char *to = mu_xasprintf("%s.present", downloaded);
    find_source(s, v);
    plug_set(v, VOLUME.to, bk_string(to));
    set_text(s->scratch->directories, name, to);
    (void)json_object_del(s->scratch->complete, name);
    if (strncmp(dump, name, strlen(name)) == 0 && dump[strlen(name)] == '/') {
        (void)json_object_set_new(s->order, ORDER.graft.key,
                                  json_pack("{s:o,s:o,s:s}", GRAFT.from.key,
                                            bk_string(downloaded), GRAFT.to.key,
                                            bk_string(to), GRAFT.path.key, dump));
    }
}

/* Add the instance's present files to a download that lacks them. */
static void begin_carry(struct bk_step *s)
{
    size_t i, k, count = 0;
    json_t *v, *arrival, *volumes = plug_get(s->order, ORDER.volumes);
    /* Only a complete download has both. */
    bool has_download = s->scratch->arrivals != NULL && s->scratch->dump != NULL;
    json_array_foreach (has_download ? volumes : NULL, i, v) {
        json_array_foreach (s->scratch->arrivals, k, arrival) {
            if (strcmp(plug_get_text(arrival, VOLUME.name),
                       plug_get_text(v, VOLUME.name)) == 0) {
                aim_carried(s, v, plug_get_text(arrival, VOLUME.directory));
                count++;
            }
        }
    }
    plug_set(s->order, ORDER.step, bk_string("copy"));
    if (count == 0 || count != json_array_size(volumes)) {
        STEP_FAIL(s, "the download is gone, because the agent has restarted. Try again");
    } else if (plug_get_flag(s->order, ORDER.last)) {
        copy_exactly(s);
    } else {
        start_program(s, NULL);
    }
}

/* On a worker thread. The loop leaves the order, the result and the scratch alone. */
static void keep_arrivals(void *arg)
{
    struct bk_step *s = arg;
    const char *home = plug_get_text(s->order, ORDER.home);
    json_t *kept = json_object();
    for (size_t i = 0; s->keep_err.code == 0 && i < json_array_size(s->scratch->arrivals);
         i++) {
        struct mu_volume_row row =
            row_of_arrival(json_array_get(s->scratch->arrivals, i));
        const char *directory = plug_text(s->scratch->complete, row.container_path);
        row.app_id = plug_get_text(s->order, ORDER.app);
        row.home_id = home[0] != '\0' ? home : NULL;
        row.kept_ms = s->adopted_ms;
        row.until_ms = s->adopted_ms + ADOPTED_MS;
        if (directory[0] != '\0' && s->agent->local->keep(s->agent->instance, &row,
                                                          directory, &s->keep_err) == 0) {
            set_text(kept, row.container_path, row.id);
        }
    }
    (void)json_object_set_new(s->result, RESULT.kept.key, kept);
}

static void on_arrivals_kept(void *arg)
{
    struct bk_step *s = arg;
    if (s->keep_err.code < 0) {
        STEP_FAIL(s, "%s", s->keep_err.text);
    }
    s->adopted_ms = 0;
    bk_scratch_reset(s->scratch);
    s->agent->local->report(s->agent->instance);
    advance_step(s);
}

static void adopt_synced(struct bk_step *s)
{
    s->adopted_ms = s->env->host->wall_ms(s->env->host);
    plug_jobs_work(&s->env->jobs, keep_arrivals, on_arrivals_kept, s);
}

static void begin_adopt(struct bk_step *s)
{
    free(mu_steal(&s->scratch->ticket));
    if (s->scratch->arrivals == NULL || !has_whole_copy(s->scratch)) {
        STEP_FAIL(
            s,
            "the data has not arrived completely, or the agent has restarted. Try again");
    } else if (plug_get_text(s->order, ORDER.app)[0] == '\0') {
        STEP_FAIL(s, "'app' is missing");
    }
    start_program(s, adopt_synced);
}

static void begin_stamp(struct bk_step *s)
{
    const json_t *volumes = expect_volumes(s);
    for (size_t i = 0; i < json_array_size(volumes); i++) {
        const json_t *v = json_array_get(volumes, i);
        json_auto_t *found = json_array();
        (void)s->env->core->query(s->env->core, PLUG_Q_LOCAL_VOLUME,
                                  plug_get_text(v, VOLUME.id), add_directory, found);
        if (json_array_size(found) != 1) {
            STEP_FAIL(s, "the volume '%s' has no directory",
                      plug_get_text(v, VOLUME.name));
        }
        (void)json_object_set(s->scratch->directories, plug_get_text(v, VOLUME.name),
                              json_array_get(found, 0));
    }
    start_program(s, NULL);
}

static void begin_upload(struct bk_step *s)
{
    if (s->scratch->arrivals != NULL || !has_whole_copy(s->scratch)) {
        STEP_FAIL(s, "the copy is not complete, or the agent has restarted. Try again");
    }
    plug_set(s->order, ORDER.dump,
             bk_string(s->scratch->dump != NULL ? s->scratch->dump : ""));
    start_program(s, NULL);
}

static void begin_clean(struct bk_step *s)
{
    bk_scratch_reset(s->scratch);
    start_program(s, NULL);
}

/* ---- the life of a step ---- */

static void advance_step(void *arg)
{
    struct bk_step *s = arg;
    step_phase phase = s->next;
    s->next = NULL;
    if (s->err.code == 0 && phase != NULL) {
        phase(s);
    } else if (s->err.code < 0 && json_array_size(s->users) > 0 && !s->is_thawing) {
        /* The program may have been killed together with its guard. */
        s->is_thawing = true;
        plug_set(s->order, ORDER.step, bk_string("thaw"));
        start_program(s, NULL);
    }
    if (s->run != NULL || s->exec != NULL || s->adopted_ms != 0) {
        return;
    }
    mark_frozen(s, false);
    bk_tunnel_close(s->tunnel);
    plug_set(s->result, RESULT.ok, json_boolean(s->err.code == 0));
    if (s->err.code < 0) {
        plug_set(s->result, RESULT.reason, bk_string(s->err.text));
    }
    s->cb(s->arg, s->result, true);
    plug_jobs_end(&s->env->jobs);
    json_decref(s->order);
    json_decref(s->result);
    json_decref(s->users);
    mu_buf_release(&s->output);
    free(s);
}

struct bk_step *bk_step_begin(struct bk_scratch *scratch,
                              json_t *order,
                              struct bk_tunnel *tunnel,
                              bk_line_cb cb,
                              void *arg)
{
    static const struct {
        const char *name;
        step_phase begin;
    } steps[] = {
        {"copy", begin_copy},     {"dump", begin_dump},     {"receive", begin_receive},
        {"upload", begin_upload}, {"forget", run_plainly},  {"download", begin_download},
        {"adopt", begin_adopt},   {"clean", begin_clean},   {"stamp", begin_stamp},
        {"carry", begin_carry},   {"extract", run_plainly}, {"delete", run_plainly}};
    struct bk_step *s = PLUG_NEW(struct bk_step);
    *s = (struct bk_step){.scratch = scratch,
                          .agent = scratch->agent,
                          .env = scratch->agent->env,
                          .order = json_incref(order),
                          .result = json_object(),
                          .cb = cb,
                          .arg = arg,
                          .next = tunnel != NULL ? begin_accept : NULL,
                          .tunnel = tunnel,
                          .output.max = SIZE_MAX};
    for (size_t i = 0; i < MU_COUNT_OF(steps); i++) {
        if (strcmp(steps[i].name, plug_get_text(order, ORDER.step)) == 0) {
            s->next = steps[i].begin;
        }
    }
    if (s->next == NULL) {
        STEP_FAIL(s, "the step '%s' is unknown. Upgrade this agent",
                  plug_get_text(order, ORDER.step));
    }
    plug_jobs_begin(&s->env->jobs);
    plug_jobs_later(&s->env->jobs, advance_step, s);
    return s;
}

void bk_step_stop(struct bk_step *s, const char *reason)
{
    STEP_FAIL(s, "%s", reason);
    if (s->run != NULL && !s->is_thawing) {
        bk_run_stop(s->run);
    } else if (s->exec != NULL) {
        s->env->core->exec_kill(s->exec);
    }
}
