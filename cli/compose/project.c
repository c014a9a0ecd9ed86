/* See project.h. */
#include "cli/compose/project.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/apply/apply.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/logs/writers.h"
#include "cli/translate/apps.h"
#include "cli/translate/compose.h"
#include "cli/translate/names/project_name.h"
#include "os/beyond_posix.h"

/* ---- options ---- */

bool verb_has(const struct verb *v, enum cli_option option)
{
    return cli_has(&v->s->args, option);
}

const char *verb_value_at(const struct verb *v, enum cli_option option, size_t n)
{
    const struct cli_arguments *args = &v->s->args;
    for (size_t i = 0; i < args->values.count; i++) {
        if (args->values.v[i].option == option && n-- == 0) {
            return args->values.v[i].text;
        }
    }
    return NULL;
}

void verb_pass(struct verb *v, enum cli_option option, const char *text)
{
    const struct cli_option_value value = {option, text};
    MU_VEC_PUSH(&v->s->args.values, value);
}

bool verb_allows(struct verb *v, enum cli_option option, const char *values)
{
    const char *text, *all = mu_arena_printf(&v->texts.arena, " %s,", values);
    for (size_t i = 0; (text = verb_value_at(v, option, i)) != NULL; i++) {
        if (strchr(text, ',') != NULL ||
            strstr(all, mu_arena_printf(&v->texts.arena, " %s,", text)) == NULL) {
            cli_error(v->s, "--%s cannot be '%s'. Give one of: %s.",
                      cli_option_row(option)->name, text, values);
            return false;
        }
    }
    return true;
}

const char *verb_variable(struct verb *v, const char *text)
{
    if (strchr(text, '=') != NULL) {
        return text;
    }
    const char *value = getenv(text); /* NOLINT(concurrency-mt-unsafe): one thread */
    return value != NULL ? mu_arena_printf(&v->texts.arena, "%s=%s", text, value) : NULL;
}

int verb_say_undone(struct verb *v, const char *service, const char *deed)
{
    cli_hint(v->s, "%s: would %s", service, deed);
    return CLI_DONE;
}

/* ---- the project ---- */

int verb_translate(struct verb *v,
                   struct cli_images *images,
                   bool shows_warnings,
                   struct cli_stack *out)
{
    MU_VEC(const char *) paths = {0};
    for (const char *path; (path = verb_value_at(v, CLI_SOURCE, paths.count)) != NULL;) {
        MU_VEC_PUSH(&paths, path);
    }
    json_auto_t *silence = shows_warnings ? NULL : json_object();
    int status = cli_compose_read(v->s, paths.v, paths.count, images, v->wishes.inputs,
                                  silence, out);
    MU_VEC_RELEASE(&paths);
    return status;
}

static int take_project_name(struct verb *v, const char *name)
{
    char *rest = mu_arena_strdup(&v->texts.arena, name + (name[0] == '/'));
    v->group = "";
    for (const char *part; (part = os_split(&rest, "/")) != NULL;) {
        part = cmp_id_part(&v->texts, part);
        if (part == NULL) {
            cli_error(v->s,
                      "'%s' cannot name a project. Use letters, digits, '-' and '_'.",
                      name);
            return CLI_USAGE;
        }
        v->group = mu_arena_printf(&v->texts.arena, "%s/%s", v->group, part);
    }
    /* A name without '_' is the group's own, as `ls` prints it. */
    bool deletes = verb_has(v, VERB_VOLUMES) || verb_has(v, VERB_REMOVE_PROJECT);
    return deletes && strchr(name, '_') != NULL
               ? cmp_project_name_ask(v->s, name, v->group)
               : CLI_DONE;
}

int verb_find_project(struct verb *v, bool needs_file, bool shows_warnings)
{
    const char *name = cli_value(&v->s->args, VERB_PROJECT);
    if (name == NULL || name[0] == '\0') {
        name = getenv("COMPOSE_PROJECT_NAME"); /* NOLINT(concurrency-mt-unsafe) */
    }
    bool has_name = name != NULL && name[0] != '\0';
    if (has_name && !needs_file && !v->wishes.may_lack_file && !verb_has(v, CLI_SOURCE)) {
        return take_project_name(v, name);
    }
    if (has_name) {
        verb_pass(v, CLI_NAME, name);
    }
    v->wishes.may_lack_file &= has_name;
    struct cli_stack stack = {0};
    v->wishes.only_reads = true;
    int status = verb_translate(v, NULL, shows_warnings, &stack);
    v->wishes.only_reads = false;
    if (status == CLI_DONE && has_name && json_object_size(stack.group) == 0) {
        cli_stack_release(&stack);
        return take_project_name(v, name);
    }
    v->outline = json_incref(stack.group);
    v->group = cli_text(v->outline, "group");
    cli_stack_release(&stack);
    return status;
}

/* ---- its services ---- */

int verb_read_apps(struct verb *v, json_t **out)
{
    return cli_view_group(v->s, v->group, out);
}

int verb_read_definitions(struct verb *v, json_t **out)
{
    mu_auto_free char *encoded = cli_encode_app(v->group);
    mu_auto_free char *path =
        mu_xasprintf("/v2/groups%s?embed=group.apps&embed=group.apps.muster", encoded);
    return cli_get(v->s, path, out);
}

int verb_service_id(struct verb *v, const char *service, const char **out)
{
    const char *id = cli_text(json_object_get(v->outline, "ids"), service);
    const char *name = cmp_app_name(&v->texts, service);
    if (v->outline == NULL && name != NULL) {
        json_auto_t *apps = NULL;
        int status = verb_read_apps(v, &apps);
        if (status != CLI_DONE) {
            return status;
        }
        id = mu_arena_printf(&v->texts.arena, "%s/%s", v->group, name);
        json_auto_t *jobs = cli_jobs_below(v->s, id);
        id = cli_find(apps, "id", id) != NULL || json_array_size(jobs) > 0 ? id : "";
    }
    if (id[0] == '\0') {
        cli_error(v->s, "The project %s has no such service: %s", v->group + 1, service);
        return CLI_NOT_FOUND;
    }
    *out = id;
    return CLI_DONE;
}

const char *verb_service_name(const struct verb *v, const char *id)
{
    const char *name;
    const json_t *own;
    json_object_foreach (json_object_get(v->outline, "ids"), name, own) {
        if (strcmp(json_string_value(own), id) == 0) {
            return name;
        }
    }
    return id + strnlen(id, strlen(v->group) + 1);
}

/* The keys of the result are the services without which this one cannot start. */
static json_t *needs_of(const json_t *service)
{
    static const char *const lists[] = {"links", "volumes_from"};
    static const char *const namespaces[] = {"network_mode", "pid", "ipc"};
    size_t k;
    const json_t *entry;
    json_t *needs = json_object();
    (void)json_object_update(needs,
                             json_object_get(service, "depends_on")); /* may be absent */
    for (size_t i = 0; i < MU_COUNT_OF(lists); i++) {
        json_array_foreach (json_object_get(service, lists[i]), k, entry) {
            const char *text = json_is_string(entry) ? json_string_value(entry) : "";
            (void)json_object_setn_new(needs, text, strcspn(text, ":"), json_true());
        }
    }
    for (size_t i = 0; i < MU_COUNT_OF(namespaces); i++) {
        const char *text = cli_text(service, namespaces[i]);
        if (cmp_begins(text, "service:")) {
            (void)json_object_set_new(needs, text + strlen("service:"), json_true());
        }
    }
    return needs;
}

/* NOLINTNEXTLINE(misc-no-recursion): each service is visited once */
static void
add_chosen_service(const json_t *all, const char *name, bool with_needs, json_t *chosen)
{
    json_t *rule, *service = json_object_get(all, name);
    if (service == NULL || json_object_get(chosen, name) != NULL) {
        return;
    }
    (void)json_object_set(chosen, name, service);
    json_auto_t *needs = with_needs ? needs_of(service) : NULL;
    json_object_foreach (needs, name, rule) {
        add_chosen_service(all, name, true, chosen);
    }
}

json_t *verb_chosen_services(const struct verb *v, bool with_needs)
{
    json_t *all = json_object_get(json_object_get(v->outline, "config"), "services");
    json_t *chosen = v->wishes.service_count == 0 ? json_incref(all) : json_object();
    for (size_t i = 0; i < v->wishes.service_count; i++) {
        add_chosen_service(all, v->wishes.services[i], with_needs, chosen);
    }
    return chosen;
}

int verb_running_apps(struct verb *v, json_t **out)
{
    size_t i;
    json_t *row;
    json_auto_t *apps = NULL;
    int status = verb_read_apps(v, &apps);
    *out = json_object();
    json_array_foreach (apps, i, row) {
        if (cli_integer(row, "instances") > 0) {
            (void)json_object_set(*out, cli_text(row, "id"), row);
        }
    }
    return status;
}

json_t *verb_glance(struct cli_session *s, const char *route, const char *id)
{
    struct cli_answer a = {0};
    struct mu_error err;
    mu_auto_free char *encoded = cli_encode(id);
    mu_auto_free char *path = mu_xasprintf("%s%s", route, encoded);
    bool is_good = cli_client_call(s->client, "GET", path, NULL, &a, &err) == 0 &&
                   (a.status == 200 || a.status == 404);
    json_t *json = is_good ? json_loadb(mu_buf_str(&a.body), a.body.len, 0, NULL) : NULL;
    mu_buf_release(&a.body);
    return json;
}
