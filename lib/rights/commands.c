/* See commands.h. */
#include "rights/commands.h"

#include "apps/app_of_task.h"
#include "apps/compose_service.h"
#include "containers/docker_options.h"
#include "kit/alloc.h"
#include "rights/walls.h"

static void hide_command(char **text)
{
    if (*text != NULL) {
        mu_text_set(text, PLUG_HIDDEN);
    }
}

/* The policy is compact JSON. The key cannot match inside a string, where quotation marks
 * are escaped. */
static void hide_backup_commands(char **json)
{
    static const char key[] = "\"cmd\":\"";
    MU_AUTO_BUF(shown, 2 * strlen(*json) + 1);
    const char *rest = *json;
    for (const char *at; (at = strstr(rest, key)) != NULL;) {
        at += strlen(key);
        (void)mu_buf_append(&shown, rest, (size_t)(at - rest));
        (void)mu_buf_puts(&shown, PLUG_HIDDEN);
        while (*at != '"' && *at != '\0') {
            at += at[0] == '\\' && at[1] != '\0' ? 2 : 1;
        }
        rest = at;
    }
    (void)mu_buf_puts(&shown, rest);
    mu_text_set(json, mu_buf_str(&shown));
}

void plug_hide_commands(struct mu_app *app)
{
    hide_command(&app->cmd);
    if (app->args.count > 0) {
        mu_strings_release(&app->args);
        mu_strings_add(&app->args, PLUG_HIDDEN);
    }
    for (size_t i = 0; i < app->checks.count; i++) {
        hide_command(&app->checks.v[i].command);
    }
    struct mu_pairs shown = {0};
    for (size_t i = 0; i < app->parameters.count; i++) {
        const struct mu_pair *p = &app->parameters.v[i];
        bool is_command = plug_option_is_in(" entrypoint health-cmd hook-arg ", p->key);
        mu_pairs_add(&shown, p->key, is_command ? PLUG_HIDDEN : p->value);
    }
    mu_pairs_release(&app->parameters);
    app->parameters = shown;
    if (app->backup_json != NULL) {
        hide_backup_commands(&app->backup_json);
    }
}

bool plug_sees_app_commands(const struct plug_viewer *v, const struct mu_app *app)
{
    /* A description must not open what the label hides, as it does in the app's tasks. */
    bool hides = plug_is_compose_service(app) || plug_omits_port_variables(app);
    return !hides || plug_sees_variables(v, app->id);
}

bool plug_sees_task_commands(const struct plug_viewer *v, const struct mu_task_info *t)
{
    /* A run that is like a service may have its command, or that of its backup. */
    if (!plug_is_task_of_service(t) && plug_like_of_task(t) == NULL) {
        return true;
    }
    struct plug_app_id app;
    return plug_sees_variables(v, plug_app_of_task(t->id.s, &app) ? app.s : NULL);
}
