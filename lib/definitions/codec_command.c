/* See codec_command.h. */
#include "definitions/codec_command.h"

#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "definitions/json/codec_value.h"
#include "definitions/json/members.h"
#include "definitions/json/problems.h"

void mrt_command_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    bool has_cmd = mrt_read_text(at, body, "cmd", &app->cmd);
    bool has_args = mrt_read_strings(at, body, "args", &app->args);
    if (has_args) {
        app->has_args = true;
    }
    /* An app has either `cmd` or `args`. A partial update that gives one of them removes
     * the other. */
    if (has_cmd && !has_args) {
        app->has_args = false;
        mu_strings_release(&app->args);
    } else if (has_args && !has_cmd) {
        mu_text_set(&app->cmd, NULL);
    }
    (void)mrt_read_word(at, body, "user", &app->user);
}

void mrt_command_settle(const struct mrt_at *at, const struct mu_app *app)
{
    bool has_cmd = app->cmd != NULL, has_args = app->has_args && app->args.count > 0;
    /* Without a command, the image's own command runs. So an app needs `cmd` or `args`
     * only if it has no image. */
    if ((has_cmd && has_args) ||
        (!has_cmd && !has_args && !(app->has_container && app->image != NULL))) {
        mrt_problem_add(at->problems, MRT_MODEL, at->path,
                        "AppDefinition must either contain one of 'cmd' or 'args', "
                        "and/or a 'container'.");
    }
    if (has_cmd && app->cmd[0] == '\0') {
        mrt_refuse(at, "cmd", "must not be an empty string");
    }
}

/* A custom executor is refused, not ignored. Otherwise an app that relies on it would run
 * differently from what its author expects, without any error. */
void mrt_executor_decode(const struct mrt_at *at, const json_t *body)
{
    char *executor = NULL;
    if (mrt_read_word(at, body, "executor", &executor) && executor[0] != '\0' &&
        strcmp(executor, "//cmd") != 0) {
        mrt_refuse(
            at, "executor",
            "custom executors are not supported by this version; use \"\" or \"//cmd\"");
    }
    free(executor);
}

void mrt_command_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->cmd != NULL) {
        mu_jw_kv_string(w, "cmd", app->cmd);
    }
    if (app->has_args) {
        mrt_strings_write(w, "args", &app->args);
    }
    if (app->user != NULL) {
        mu_jw_kv_string(w, "user", app->user);
    }
}

void mrt_executor_write(struct mu_jw *w, const struct mu_app *app)
{
    mu_jw_kv_string(w, "executor", app->executor == NULL ? "" : app->executor);
}
