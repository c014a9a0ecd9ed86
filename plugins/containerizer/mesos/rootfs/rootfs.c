#include "rootfs.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "containers/stop_plan.h"
#include "helper/spec.h"
#include "helper/state_dir.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/texts.h"

bool nat_rootfs_is_needed(const struct mu_task_info *task)
{
    return task->container.type != MU_CONTAINER_NONE && task->container.image != NULL;
}

/* Images remove the entry point of their base image with [""]. */
static bool has_program(const struct mu_strings *words)
{
    return words->count > 0 && words->v[0][0] != '\0';
}

static const char *file_name_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

/* Without an entry point, Mesos puts the first word of Cmd in front of the task's
 * arguments, and Docker does not. Definitions rely on Mesos' rule. */
static bool keeps_program_of_cmd(const struct mu_strings *entrypoint,
                                 const struct mu_strings *cmd)
{
    return entrypoint->count == 0 && has_program(cmd);
}

static bool may_skip_program(const struct nat_image *image, const struct mu_command *task)
{
    static const char *const interpreters[] = {"sh",     "ash",     "bash",    "dash",
                                               "python", "python2", "python3", "node",
                                               "perl",   "ruby"};
    bool has_value = task->value != NULL && task->value[0] != '\0';
    if (has_value || !has_program(&task->args) ||
        strchr("-+", task->args.v[0][0]) != NULL ||
        !keeps_program_of_cmd(image->entrypoint, image->cmd)) {
        return false;
    }
    return plug_is_among(file_name_of(image->cmd->v[0]), interpreters,
                         PLUG_COUNT_OF(interpreters));
}

int nat_rootfs_create(const struct nat_image *image,
                      const struct mu_command *task,
                      struct nat_rootfs **out,
                      struct mu_error *err)
{
    char *program = NULL;
    struct mu_strings argv = {0};
    int rc = nat_command_make(task, image->entrypoint, image->cmd, &program, &argv, err);
    if (rc < 0) {
        return rc;
    }
    struct nat_rootfs *r = PLUG_NEW(struct nat_rootfs);
    r->program = program;
    r->argv = argv;
    r->may_skip_program = may_skip_program(image, task);
    r->stop_signal =
        image->stop_signal != NULL ? plug_stop_signal_parse(image->stop_signal) : 0;
    mu_strings_copy(&r->layers, image->layers);
    r->user = plug_strdup(image->user);
    bool has_workdir = image->workdir != NULL && image->workdir[0] != '\0';
    /* The image's author may have left out the first slash. */
    r->workdir = !has_workdir               ? NULL
                 : image->workdir[0] == '/' ? plug_strdup(image->workdir)
                                            : plug_format("/%s", image->workdir);
    mu_pairs_copy(&r->env, image->env);
    mu_strings_copy(&r->volumes, image->volumes);
    *out = r;
    return 0;
}

void nat_rootfs_free(struct nat_rootfs *r)
{
    if (r == NULL) {
        return;
    }
    mu_pairs_release(&r->env);
    mu_strings_release(&r->argv);
    mu_strings_release(&r->volumes);
    free(r->workdir);
    free(r->host_name);
    mu_strings_release(&r->layers);
    free(r->user);
    free(r->program);
    free(r);
}

static void put_variable(const char *name, const char *value, struct nat_out *out)
{
    char *entry = plug_format("%s=%s", name, value);
    nat_out_text(out, NAT_KEY_ENV, entry);
    free(entry);
}

bool nat_rootfs_encode(const struct nat_rootfs *r,
                       const struct plug_user *user,
                       struct nat_out *out)
{
    nat_out_begin(out, NAT_ROOTFS);
    if (r->workdir != NULL) {
        nat_out_text(out, NAT_KEY_WORKDIR, r->workdir);
    }
    if (r->host_name != NULL) {
        nat_out_text(out, NAT_KEY_HOST_NAME, r->host_name);
    }
    nat_out_u64(out, NAT_KEY_UID, user->uid);
    nat_out_u64(out, NAT_KEY_GID, user->gid);
    for (size_t i = 0; i < user->group_count; i++) {
        nat_out_u64(out, NAT_KEY_GROUP, user->groups[i]);
    }
    for (size_t i = 0; i < r->env.count; i++) {
        put_variable(r->env.v[i].key, r->env.v[i].value, out);
    }
    if (user->home[0] != '\0' && mu_pairs_get(&r->env, "HOME") == NULL) {
        put_variable("HOME", user->home, out);
    }
    return nat_out_end(out);
}

static void take_variable(struct nat_rootfs *r, char *entry)
{
    char *value = strchr(entry, '=');
    if (value != NULL) {
        *value++ = '\0';
        mu_pairs_set(&r->env, entry, value);
    }
}

struct nat_rootfs *nat_rootfs_load(const char *state_dir, struct plug_user *out_user)
{
    char *buf = NULL;
    struct nat_frame frame;
    struct nat_spec spec;
    struct nat_fault fault;
    int dir = open(state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rc = dir < 0 ? -1 : nat_state_read(dir, "image", &buf, &frame);
    plug_close(dir);
    struct nat_rootfs *r = NULL;
    if (rc == 0 && nat_spec_decode(&frame, &spec, &fault) == 0) {
        r = PLUG_NEW(struct nat_rootfs);
        r->workdir = plug_strdup(spec.workdir);
        r->host_name = plug_strdup(spec.host_name);
        for (size_t i = 0; i < spec.envc; i++) {
            take_variable(r, spec.envp[i]);
        }
        *out_user =
            (struct plug_user){.must_switch = true, .uid = spec.uid, .gid = spec.gid};
        for (size_t i = 0; i < spec.group_count && i < PLUG_GROUPS_MAX; i++) {
            out_user->groups[out_user->group_count++] = spec.groups[i];
        }
        nat_spec_release(&spec);
    }
    free(buf);
    return r;
}

static void add_all(struct mu_strings *to, const struct mu_strings *from)
{
    for (size_t i = 0; i < from->count; i++) {
        mu_strings_add(to, from->v[i]);
    }
}

/* The task names no program. The task's arguments replace the arguments in the image's
 * Cmd, but not the arguments in the Entrypoint. */
static int use_image(const struct mu_command *task,
                     const struct mu_strings *entrypoint,
                     const struct mu_strings *cmd,
                     const char **out_program,
                     struct mu_strings *argv,
                     struct mu_error *err)
{
    const struct mu_strings *args = &task->args;
    if (has_program(entrypoint)) {
        add_all(argv, entrypoint);
    } else if (args->count > 0 && keeps_program_of_cmd(entrypoint, cmd)) {
        mu_strings_add(argv, cmd->v[0]);
    }
    add_all(argv, args->count > 0 ? args : cmd);
    if (!has_program(argv)) {
        mu_strings_release(argv);
        return mu_fail(err, MU_E_INVALID,
                       "the image has no command: the task needs a command");
    }
    *out_program = argv->v[0];
    return 0;
}

int nat_command_make(const struct mu_command *task,
                     const struct mu_strings *entrypoint,
                     const struct mu_strings *cmd,
                     char **out_program,
                     struct mu_strings *out_argv,
                     struct mu_error *err)
{
    struct mu_strings argv = {0};
    bool has_value = task->value != NULL && task->value[0] != '\0';
    const char *program = task->value;
    if (task->shell && !has_value) {
        return mu_fail(err, MU_E_INVALID, "a shell command needs a value");
    }
    if (task->shell) {
        program = "/bin/sh";
        mu_strings_add(&argv, "sh");
        mu_strings_add(&argv, "-c");
        mu_strings_add(&argv, task->value);
    } else if (has_value && task->args.count == 0) {
        mu_strings_add(&argv, task->value);
    } else if (has_value) {
        /* As for a task without an image, args[0] is argv[0]. */
        mu_strings_copy(&argv, &task->args);
    } else {
        int rc = use_image(task, entrypoint, cmd, &program, &argv, err);
        if (rc < 0) {
            return rc;
        }
    }
    *out_program = plug_strdup(program);
    *out_argv = argv;
    return 0;
}
