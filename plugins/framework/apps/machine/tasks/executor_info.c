/* See executor_info.h. Like Marathon 1.x, the scheduler sets no `data` in the task. */
#include "machine/tasks/executor_info.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apps/app_executor.h"
#include "base/alloc.h"
#include "launch/task_info.h"
#include "machine/tasks/pod_info.h"

void app_executor_id(const char *task_id, struct mu_executor_id *out)
{
    /* The end of a task's id makes it unique, so a long id loses the prefix instead. */
    static const char prefix[] = "marathon-";
    if (snprintf(out->s, sizeof(out->s), "%s%s", prefix, task_id) >= MU_ID_MAX) {
        (void)snprintf(out->s, sizeof(out->s), "%s", task_id);
    }
}

/* Append the text as one word for the shell. */
static void put_shell_word(struct mu_buf *out, const char *text)
{
    (void)mu_buf_puts(out, " '");
    for (; *text != '\0'; text++) {
        (void)(*text == '\'' ? mu_buf_puts(out, "'\\''") : mu_buf_putc(out, *text));
    }
    (void)mu_buf_putc(out, '\'');
}

/* A fetched program may lack the right to be executed. A program that has the right may
 * belong to another user, and then chmod would fail. */
static char *executor_shell_line(const struct mu_app *app)
{
    /* Without "./", the shell would search PATH for a bare name. */
    mu_auto_free char *path =
        mu_xasprintf("%s%s", app->executor[0] == '/' ? "" : "./", app->executor);
    static const char *const before_path[] = {"test -x", " || chmod ug+rx", " && exec"};
    struct mu_buf out;
    mu_buf_init(&out, SIZE_MAX / 2); /* the size of a definition is limited */
    for (size_t i = 0; i < MU_COUNT_OF(before_path); i++) {
        (void)mu_buf_puts(&out, before_path[i]);
        put_shell_word(&out, path);
    }
    if (app->cmd != NULL) {
        (void)mu_buf_printf(&out, " %s", app->cmd);
    }
    for (size_t i = 0; i < app->args.count; i++) {
        put_shell_word(&out, app->args.v[i]);
    }
    return mu_buf_take(&out);
}

/* The command, the container, the persistent volumes and the amounts of executorResources
 * move from t to its new executor. */
static void app_executor_add(const struct mu_app *app, struct mu_task_info *t)
{
    struct mu_executor_info *e = mu_executor_info_create();
    e->type = MU_EXECUTOR_CUSTOM;
    app_executor_id(t->id.s, &e->id);
    e->framework_id = t->framework_id;
    mu_text_set(&e->source, PLUG_EXECUTOR_OF_APP);

    /* The executor's own members are still empty, so these are swaps. */
    const struct mu_command no_command = e->command;
    const struct mu_container_info no_container = e->container;
    e->command = t->command;
    e->container = t->container;
    t->command = no_command;
    t->container = no_container;
    mu_strings_release(&e->command.args);
    free(e->command.value);
    e->command.value = executor_shell_line(app);
    e->command.has_value = e->command.shell = true;

    /* The agent mounts only the volumes of the executor. */
    struct mu_resources rest = {0};
    pod_split_volumes(&t->resources, &e->resources, &rest);
    const struct mu_pod_container amounts = {.cpus_milli = app->executor_cpus_milli,
                                             .mem_milli = app->executor_mem_milli,
                                             .disk_milli = app->executor_disk_milli};
    pod_take_amounts(&rest, &amounts, &e->resources);
    mu_resources_release(&t->resources);
    t->resources = rest;
    t->executor = e;
}

struct mu_task_info *app_task_build(const struct task_place *place,
                                    struct mu_resources *resources)
{
    struct mu_task_info *t = task_info_build(place, resources);
    if (plug_app_has_executor(place->app)) {
        app_executor_add(place->app, t);
    }
    return t;
}
