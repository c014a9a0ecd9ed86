#include "codec.h"

#include <stdio.h>
#include <string.h>

#include "cgroups/limits.h"
#include "containers/docker/host_settings.h"
#include "containers/oom.h"
#include "helper/subpath_mark.h"
#include "kit/alloc.h"
#include "rootfs/rootfs.h"

/* Write the directories of a program that runs in an image: the path of the sandbox
 * inside the container, and the working directory. */
static void
put_place(const struct nat_rootfs *rootfs, const char *inside, struct nat_out *out)
{
    nat_out_text(out, NAT_KEY_INSIDE, inside);
    if (rootfs->workdir != NULL) {
        nat_out_text(out, NAT_KEY_WORKDIR, rootfs->workdir);
    }
}

static uint32_t image_flags(const struct nat_launch *l)
{
    const char *user = l->task->command.user;
    if (l->docker_limits != NULL) {
        return 0;
    }
    /* Operators may allow a principal to run tasks only as certain users. A setuid
     * program in an image must not turn such a user into root. A task that names no user
     * needs no such protection, because only a principal that may run tasks as root can
     * launch such a task. */
    bool is_limited = user != NULL && user[0] != '\0' && l->user->uid != 0;
    return (uint32_t)NAT_IMAGE | (is_limited ? (uint32_t)NAT_NO_SETUID : 0u) |
           (l->rootfs->may_skip_program ? (uint32_t)NAT_MAY_SKIP_PROGRAM : 0u) |
           (l->task->container.privileged ? (uint32_t)NAT_UNMASKED : 0u);
}

static void put_image(const struct nat_launch *l, struct nat_out *out)
{
    const struct nat_rootfs *r = l->rootfs;
    put_place(r, l->inside, out);
    for (size_t i = 0; i < r->layers.count; i++) {
        nat_out_text(out, NAT_KEY_LOWER, r->layers.v[i]);
    }
    nat_out_u64(out, NAT_KEY_STOP_SIGNAL, (uint64_t)r->stop_signal);
    nat_out_text(out, NAT_KEY_PROGRAM, r->program);
    for (size_t i = 0; i < r->argv.count; i++) {
        nat_out_text(out, NAT_KEY_ARG, r->argv.v[i]);
    }
    for (size_t i = 0; l->docker_limits == NULL && i < r->volumes.count; i++) {
        nat_out_text(out, NAT_KEY_DIRECTORY, r->volumes.v[i]);
    }
}

/* Write the program and its arguments. A shell command runs as `/bin/sh -c COMMAND`. */
static void put_command(const struct mu_command *c, struct nat_out *out)
{
    if (c->shell) {
        nat_out_text(out, NAT_KEY_PROGRAM, "/bin/sh");
        nat_out_text(out, NAT_KEY_ARG, "sh");
        nat_out_text(out, NAT_KEY_ARG, "-c");
        nat_out_text(out, NAT_KEY_ARG, c->value);
        return;
    }
    nat_out_text(out, NAT_KEY_PROGRAM, c->value);
    if (c->args.count == 0) {
        nat_out_text(out, NAT_KEY_ARG, c->value);
    }
    /* As in Mesos, args[0] is argv[0]. */
    for (size_t i = 0; i < c->args.count; i++) {
        nat_out_text(out, NAT_KEY_ARG, c->args.v[i]);
    }
}

static void set_all(struct mu_pairs *env, const struct mu_pairs *more)
{
    for (size_t i = 0; i < more->count; i++) {
        mu_pairs_set(env, more->v[i].key, more->v[i].value);
    }
}

static void put_variable(const char *name, const char *value, struct nat_out *out)
{
    struct mu_buf entry;
    mu_buf_init(&entry, NAT_FRAME_MAX);
    mu_buf_puts(&entry, name);
    mu_buf_putc(&entry, '=');
    mu_buf_puts(&entry, value);
    if (!mu_buf_ok(&entry)) {
        /* A variable must not be truncated, so the whole launch fails. */
        out->failed = true;
    }
    nat_out_text(out, NAT_KEY_ENV, mu_buf_str(&entry));
    mu_buf_release(&entry);
}

/* Write the environment. Each name appears once, with its last value. `more` has the
 * extra variables of a program such as a health check. It is NULL for a container's
 * command. */
static void put_environment(const char *path,
                            const struct nat_rootfs *rootfs,
                            const struct mu_pairs *task_env,
                            const char *sandbox,
                            const struct mu_pairs *more,
                            struct nat_out *out)
{
    /* Later values replace earlier ones. So a task can set its own PATH, but not its own
     * MESOS_SANDBOX. */
    struct mu_pairs env = {0};
    mu_pairs_set(&env, "PATH", path);
    if (rootfs != NULL) {
        set_all(&env, &rootfs->env);
    }
    set_all(&env, task_env);
    mu_pairs_set(&env, "MESOS_SANDBOX", sandbox);
    if (more != NULL) {
        set_all(&env, more);
    }
    for (size_t i = 0; i < env.count; i++) {
        put_variable(env.v[i].key, env.v[i].value, out);
    }
    mu_pairs_release(&env);
}

void nat_codec_user(const struct plug_user *u, const char *home, struct nat_out *out)
{
    if (home != NULL && home[0] != '\0') {
        put_variable("HOME", home, out);
    }
    if (!u->must_switch) {
        return;
    }
    nat_out_u64(out, NAT_KEY_UID, u->uid);
    nat_out_u64(out, NAT_KEY_GID, u->gid);
    for (size_t i = 0; i < u->group_count; i++) {
        nat_out_u64(out, NAT_KEY_GROUP, u->groups[i]);
    }
}

static void put_leave(const char *root, uint8_t flags, struct nat_out *out)
{
    if (root[0] == '\0') {
        return;
    }
    char path[300];
    /* All supervisors share this group, which has no limits. */
    (void)snprintf(path, sizeof(path), "%s/supervisors", root);
    nat_out_pair(out, NAT_KEY_LEAVE, &flags, path, NULL);
}

/* Write the container's cgroups, their limits, and the groups that the supervisor itself
 * joins. */
static void put_groups(const struct nat_launch *l, struct nat_out *out)
{
    struct nat_group_list groups;
    nat_cgroups_of(l->layout, l->id, &groups);
    if (l->rootfs != NULL) {
        nat_cgroups_add_image(l->layout, l->id, &groups);
    }
    if (l->docker_limits != NULL) {
        nat_cgroups_add_docker(l->layout, l->id, &groups);
    }
    for (size_t i = 0; i < groups.count; i++) {
        uint8_t flags =
            (uint8_t)((groups.v[i].is_v2 ? NAT_CGROUP_V2 : 0u) |
                      (groups.v[i].has_memory ? NAT_CGROUP_MEMORY : 0u) |
                      (strcmp(groups.v[i].name, "cpuset") == 0 ? NAT_CGROUP_CPUSET : 0u) |
                      (groups.v[i].has_devices ? NAT_CGROUP_DEVICES : 0u));
        nat_out_pair(out, NAT_KEY_CGROUP, &flags, groups.v[i].path, NULL);
        if (l->rootfs != NULL) {
            nat_out_pair(out, NAT_KEY_VIEW, NULL, groups.v[i].name, groups.v[i].path);
        }
    }
    for (size_t i = 0; l->docker_limits != NULL && i < l->layout->other_count; i++) {
        static const uint8_t no_flags = 0;
        char path[NAT_CGROUP_PATH_MAX];
        nat_cgroups_other(l->layout, i, l->id, path);
        nat_out_pair(out, NAT_KEY_CGROUP, &no_flags, path, NULL);
        nat_out_pair(out, NAT_KEY_VIEW, NULL, l->layout->others[i], path);
    }
    struct mu_pairs settings = {0};
    if (l->docker_limits != NULL) {
        nat_limits_make_docker(l->layout, l->id, l->docker_limits, &settings);
    } else {
        nat_limits_make(l->layout, l->limits, l->id, &l->task->resources,
                        &l->task->limits, &settings);
    }
    for (size_t i = 0; i < settings.count; i++) {
        nat_out_pair(out, NAT_KEY_SETTING, NULL, settings.v[i].key, settings.v[i].value);
    }
    mu_pairs_release(&settings);
    put_leave(l->layout->leave_v1, 0, out);
    put_leave(l->layout->leave_v2, NAT_CGROUP_V2, out);
}

static void put_oom_score(const struct mu_task_info *t, struct nat_out *out)
{
    char text[16];
    int score = plug_oom_score(nat_limits_memory_bytes(&t->resources),
                               nat_limits_hard_bytes(&t->resources, &t->limits),
                               plug_host_memory_bytes());
    (void)snprintf(text, sizeof(text), "%d", score); /* fits */
    nat_out_text(out, NAT_KEY_OOM_SCORE, text);
}

char *nat_encode_source(const char *path, const char *subpath)
{
    mu_auto_free char *plain = plug_strdup(path);
    /* Only the next line may make a mark. */
    for (char *at = plain; (at = strstr(at, NAT_SUBPATH_MARK)) != NULL;) {
        const char *rest = at + strspn(at, "/");
        memmove(at + 1, rest, strlen(rest) + 1);
    }
    return subpath != NULL ? plug_format("%s" NAT_SUBPATH_MARK "%s", plain, subpath)
                           : mu_steal(&plain);
}

static void put_volumes(const struct mu_task_info *task, struct nat_out *out)
{
    for (size_t i = 0; i < task->container.volumes.count; i++) {
        const struct mu_volume *v = &task->container.volumes.v[i];
        const struct mu_pair *subpath = mu_task_subpath(task, i);
        uint8_t read_only = v->read_only;
        /* A volume without a host path is a directory of the sandbox with the same
         * name. */
        const char *host = v->host_path != NULL ? v->host_path : v->container_path;
        mu_auto_free char *source = subpath != NULL
                                        ? nat_encode_source(subpath->key, subpath->value)
                                        : nat_encode_source(host, NULL);
        nat_out_pair(out, NAT_KEY_VOLUME, &read_only, source, v->container_path);
    }
}

/* Write the limits of open files. If the frame has no such limits, the command inherits
 * the agent's limits. */
static void put_descriptors(uint64_t soft, uint64_t hard, struct nat_out *out)
{
    if (hard > 0) {
        nat_out_u64(out, NAT_KEY_FILES_SOFT, soft);
        nat_out_u64(out, NAT_KEY_FILES_HARD, hard);
    }
}

/* The agent enforces a time limit, and reports the reason. But its process may be down or
 * frozen then, and the scheduler relies on the task's end. So the supervisor ends the
 * task a little later. */
static void put_time_limit(const struct mu_task_info *t, struct nat_out *out)
{
    enum { HEAD_START_MS = 2000 };
    if (t->max_completion_ms > 0) {
        DKR_AUTO_CONDUCT(conduct, t);
        nat_out_u64(out, NAT_KEY_TIMEOUT_MS, t->max_completion_ms + HEAD_START_MS);
        nat_out_u64(out, NAT_KEY_GRACE_MS, conduct->limit_grace_ms);
    }
}

bool nat_codec_spec(const struct nat_launch *l, struct nat_out *out)
{
    nat_out_begin(out, NAT_SPEC);
    nat_out_text(out, NAT_KEY_ID, l->id);
    nat_out_text(out, NAT_KEY_STATE_DIR, l->state_dir);
    nat_out_text(out, NAT_KEY_SANDBOX, l->sandbox);
    nat_out_text(out, NAT_KEY_LABEL, l->label);
    nat_out_u64(out, NAT_KEY_FLAGS, l->flags | (l->rootfs != NULL ? image_flags(l) : 0u));
    put_descriptors(l->descriptors_soft, l->descriptors_hard, out);
    nat_confine_encode(l->confine, out);
    nat_out_u64(out, NAT_KEY_OUTPUT_MAX, l->output_max);
    put_time_limit(l->task, out);
    if (l->window != 0) {
        nat_out_u64(out, NAT_KEY_WINDOW, l->window);
    } else if (l->task->has_terminal) {
        uint64_t rows = l->task->terminal_rows, columns = l->task->terminal_columns;
        nat_out_u64(out, NAT_KEY_WINDOW,
                    (rows > 0 ? rows : 24) << 16 | (columns > 0 ? columns : 80));
    }
    if (l->shm_bytes > 0) {
        nat_out_u64(out, NAT_KEY_SHM_SIZE, l->shm_bytes);
    }
    if (l->resolvers != NULL) {
        nat_out_text(out, NAT_KEY_RESOLVERS, l->resolvers);
    }
    if (l->network_dir != NULL) {
        nat_out_text(out, NAT_KEY_NETWORK, l->network_dir);
    }
    /* If the task sets HOME itself, that value wins. */
    bool has_home = mu_pairs_get(l->env, "HOME") != NULL ||
                    (l->rootfs != NULL && mu_pairs_get(&l->rootfs->env, "HOME") != NULL);
    nat_codec_user(l->user, has_home ? NULL : l->home, out);
    put_groups(l, out);
    if (l->docker_limits == NULL) {
        put_oom_score(l->task, out);
        put_volumes(l->task, out);
    }
    if (l->rootfs != NULL) {
        put_image(l, out);
    } else {
        put_command(&l->task->command, out);
    }
    put_environment(l->path, l->rootfs, l->env,
                    l->rootfs != NULL ? l->inside : l->sandbox, NULL, out);
    return l->docker_limits != NULL ? !out->failed : nat_out_end(out);
}

bool nat_codec_program(const struct nat_program *p, struct nat_out *out)
{
    nat_out_begin(out, NAT_EXEC);
    nat_out_text(out, NAT_KEY_STATE_DIR, p->state_dir);
    nat_out_text(out, NAT_KEY_SANDBOX, p->sandbox);
    put_descriptors(p->descriptors_soft, p->descriptors_hard, out);
    nat_out_text(out, NAT_KEY_PROGRAM, p->argv[0]);
    for (const char *const *arg = p->argv; *arg != NULL; arg++) {
        nat_out_text(out, NAT_KEY_ARG, *arg);
    }
    if (p->rootfs != NULL) {
        put_place(p->rootfs, p->inside, out);
    }
    put_environment(p->path, p->rootfs, p->task_env,
                    p->rootfs != NULL ? p->inside : p->sandbox, p->env, out);
    return !out->failed;
}

bool nat_codec_signal(int signal_number, struct nat_out *out)
{
    nat_out_begin(out, signal_number != 0 ? NAT_KILL : NAT_DESTROY);
    if (signal_number != 0) {
        nat_out_u64(out, NAT_KEY_SIGNAL, (uint64_t)signal_number);
    }
    return nat_out_end(out);
}

bool nat_codec_clean(const char *state_dir,
                     uint32_t flags,
                     uint64_t timeout_ms,
                     struct nat_out *out)
{
    nat_out_begin(out, NAT_CLEAN);
    nat_out_text(out, NAT_KEY_STATE_DIR, state_dir);
    nat_out_u64(out, NAT_KEY_FLAGS, flags);
    nat_out_u64(out, NAT_KEY_TIMEOUT_MS, timeout_ms);
    return nat_out_end(out);
}

static bool is_known_type(uint8_t type)
{
    static const char known[] = {NAT_WARNING, NAT_STARTED, NAT_FAILED, NAT_EXITED,
                                 NAT_CLEANED};
    return memchr(known, type, sizeof(known)) != NULL;
}

/* Write "what: reason". The messages of strerror() begin with a capital letter, but
 * Muster's error texts do not. So convert the first letter to lower case, unless the
 * whole first word is in capitals. */
static void put_reason(struct nat_message *m, const char *what)
{
    const char *reason = mu_strerror(m->code);
    int n = snprintf(m->text, sizeof(m->text), "%s: %s", what, reason);
    char *first = n > 0 ? m->text + strlen(what) + 2 : NULL;
    bool is_word = reason[0] >= 'A' && reason[0] <= 'Z' && reason[1] >= 'a';
    if (is_word && first != NULL && first < m->text + sizeof(m->text) - 1) {
        *first = (char)(*first - 'A' + 'a');
    }
}

static void compose_text(struct nat_message *m, const char *what, uint64_t err)
{
    /* The kernel's errno values are below 4096. */
    m->code = err > 0 && err < 4096 ? -(int)err : MU_E_INVALID;
    if (err > 0) {
        put_reason(m, what);
    } else {
        (void)snprintf(m->text, sizeof(m->text), "%s", what);
    }
}

bool nat_codec_message(const struct nat_frame *frame, struct nat_message *out)
{
    if (!is_known_type(frame->type)) {
        return false;
    }
    *out = (struct nat_message){.type = (enum nat_frame_type)frame->type};
    /* Every frame may have these fields. Missing ones are 0. */
    if (!nat_status_decode(frame, &out->status)) {
        return false;
    }
    const char *what = NULL;
    uint64_t err = 0;
    struct nat_field f;
    size_t at = 0;
    while (nat_field_next(frame, &at, &f) > 0) {
        if (f.key == NAT_KEY_PID) {
            out->pid = (int64_t)nat_field_u64(&f);
        } else if (f.key == NAT_KEY_TEXT) {
            what = f.data;
        } else if (f.key == NAT_KEY_ERRNO) {
            err = nat_field_u64(&f);
        }
    }
    if (what != NULL) {
        /* The frame reports a problem. Combine the failed action and its errno value into
         * one message. */
        compose_text(out, what, err);
    }
    return true;
}
