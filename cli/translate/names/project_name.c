/* See project_name.h. */
#include "cli/translate/names/project_name.h"

#include <ctype.h>
#include <string.h>

#include "apps/applying/owners.h"
#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/session.h"
#include "cli/translate/values.h"

#define ENGINE_LABEL_PROJECT "com.docker.compose.project="

enum name_likeness { NAME_UNRELATED, NAME_COLLIDES, NAME_SAME };

static bool can_collide(const char *name)
{
    return strpbrk(name, "-_") != NULL;
}

/* Compose ignores the case of a directory's name. A stored name has '_' for each '/'. A
 * file can also set the Docker label to any unrelated text. */
static enum name_likeness compare_project_names(const char *name, const char *stored)
{
    name += name[0] == '/';
    if (strlen(name) != strlen(stored)) {
        return NAME_UNRELATED;
    }
    enum name_likeness likeness = NAME_SAME;
    for (size_t i = 0; name[i] != '\0'; i++) {
        int own = name[i] == '/' ? '_' : tolower((unsigned char)name[i]);
        int other = tolower((unsigned char)stored[i]);
        if (own == other) {
            continue;
        }
        if (strchr("-_", own) == NULL || strchr("-_", other) == NULL) {
            return NAME_UNRELATED;
        }
        likeness = NAME_COLLIDES;
    }
    return likeness;
}

static const char *stored_project_name(const json_t *app)
{
    size_t i;
    const json_t *parameter;
    if (cli_description(app) != NULL) {
        return cli_text(cli_description(app), "project");
    }
    const json_t *docker = json_object_get(json_object_get(app, "container"), "docker");
    json_array_foreach (json_object_get(docker, "parameters"), i, parameter) {
        const char *value = cli_text(parameter, "value");
        if (cli_is(parameter, "key", "label") &&
            cmp_begins(value, ENGINE_LABEL_PROJECT)) {
            return value + strlen(ENGINE_LABEL_PROJECT);
        }
    }
    return cli_text(json_object_get(app, "labels"), PLUG_LABEL_PROJECT);
}

int cmp_project_name_check(struct cli_session *s, const char *name, const json_t *apps)
{
    size_t i;
    const json_t *app;
    const char *other = NULL;
    json_array_foreach (apps, i, app) {
        const char *stored = stored_project_name(app);
        enum name_likeness likeness = compare_project_names(name, stored);
        /* A forced deploy may have left some apps with the former name. */
        if (likeness == NAME_SAME) {
            return CLI_DONE;
        }
        if (likeness == NAME_COLLIDES) {
            other = stored;
        }
    }
    if (other == NULL || cli_skips_guard(&s->args, GUARD_PROJECT_NAME)) {
        return CLI_DONE;
    }
    cli_error(s,
              "The project '%s' would share its services and volumes with the project "
              "'%s', because an id has '-' for each '_'.",
              name, other);
    cli_hint(s, "For a separate project, write another 'name' in the file. If it is the "
                "same project, write its stored name there, or deploy once with "
                "--rename-project.");
    return CLI_FAILED;
}

int cmp_project_name_ask(struct cli_session *s, const char *name, const char *group)
{
    if (!can_collide(name)) {
        return CLI_DONE;
    }
    struct cli_reply r;
    mu_auto_free char *encoded = cli_encode_app(group);
    mu_auto_free char *path = mu_xasprintf("/v2/groups%s?embed=group.apps", encoded);
    int status = cli_ask(s, "GET", path, NULL, &r);
    if (status == CLI_DONE && r.status >= 500) {
        status = cli_reply_explain(s, &r);
    } else if (status == CLI_DONE) {
        /* The command itself explains a missing group or permission. */
        status = cmp_project_name_check(s, name, json_object_get(r.json, "apps"));
    }
    cli_reply_release(&r);
    return status;
}

void cmp_project_name_write(const struct cmp_apps *all, const json_t *stored, json_t *app)
{
    const json_t *labels = json_object_get(stored, "labels");
    /* An unchanged file must not change what an older CLI has stored. */
    bool is_older = cli_is_volume_owner(stored) &&
                    json_object_get(labels, PLUG_LABEL_PROJECT) == NULL;
    if (can_collide(all->project) && !is_older) {
        cmp_json_set(json_object_get(app, "labels"), PLUG_LABEL_PROJECT,
                     json_string(all->project));
    }
}
