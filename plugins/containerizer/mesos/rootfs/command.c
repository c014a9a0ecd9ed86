#include "command.h"

#include "common/alloc.h"

static void add_all(struct mu_strings *to, const struct mu_strings *from, size_t first)
{
    for (size_t i = first; i < from->count; i++) {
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
    const struct mu_strings *base = entrypoint->count > 0 ? entrypoint : cmd;
    if (base->count == 0 || base->v[0][0] == '\0') {
        return mu_fail(err, MU_E_INVALID,
                       "the image has no command: the task needs a command");
    }
    *out_program = base->v[0];
    mu_strings_add(argv, base->v[0]);
    if (base == entrypoint) {
        add_all(argv, entrypoint, 1);
    }
    if (task->args.count > 0) {
        add_all(argv, &task->args, 0);
    } else {
        add_all(argv, cmd, base == cmd ? 1 : 0);
    }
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
