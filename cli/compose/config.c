/* See config.h. */
#include "cli/compose/config.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "base/alloc.h"
#include "cli/connection/connect.h"
#include "cli/connection/profile.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/yaml_text.h"
#include "cli/translate/compose.h"
#include "cli/translate/reading/variables.h"
#include "kit/files.h"

static void
add_names_of(const struct verb *v, const char *name, const json_t *service, json_t *names)
{
    size_t i;
    const json_t *entry;
    json_t *networks = json_object_get(service, "networks");
    if (verb_has(v, VERB_SERVICES)) {
        (void)json_object_set_new(names, name, json_true());
    } else if (verb_has(v, VERB_IMAGES)) {
        mu_auto_free char *built = mu_xasprintf(
            "%s-%s", cli_text(json_object_get(v->outline, "config"), "name"), name);
        const char *image = cli_text(service, "image");
        (void)json_object_set_new(names, image[0] != '\0' ? image : built, json_true());
    } else if (verb_has(v, VERB_LIST_VOLUMES)) {
        json_array_foreach (json_object_get(service, "volumes"), i, entry) {
            if (cli_is(entry, "type", "volume") && cli_text(entry, "source")[0] != '\0') {
                (void)json_object_set_new(names, cli_text(entry, "source"), json_true());
            }
        }
    } else if (json_object_size(networks) > 0) {
        (void)json_object_update(names, networks);
    } else if (json_object_get(service, "network_mode") == NULL) {
        (void)json_object_set_new(names, "default", json_true());
    }
}

static void print_config_names(struct verb *v, json_t *services)
{
    const char *name;
    const json_t *value;
    json_auto_t *found = json_object();
    json_object_foreach (services, name, value) {
        add_names_of(v, name, value, found);
    }
    json_t *names =
        verb_has(v, VERB_PROFILES) ? json_object_get(v->outline, "profiles") : found;
    json_object_foreach (names, name, value) {
        cli_say(v->s, "%s", name);
    }
}

/* Docker Compose needs a condition in the long form of `depends_on`, and refuses an entry
 * whose service the file lacks, even an optional one. */
static void complete_dependencies(json_t *services)
{
    const char *name, *needed;
    json_t *service, *rule;
    void *next;
    json_object_foreach (services, name, service) {
        json_t *needs = json_object_get(service, "depends_on");
        json_object_foreach_safe (needs, next, needed, rule) {
            if (json_object_get(services, needed) == NULL) {
                (void)json_object_del(needs, needed); /* it is there */
            } else if (json_object_get(rule, "condition") == NULL) {
                json_t *whole = json_pack("{ss}", "condition", "service_started");
                (void)json_object_update(whole, rule); /* the rule may be null */
                (void)json_object_set_new(needs, needed, whole);
            }
        }
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): the reader limits the depth */
static void list_variables(json_t *value, json_t *out)
{
    size_t i;
    const char *key;
    json_t *child;
    if (json_is_string(value)) {
        cmp_variables_list(json_string_value(value), out);
    }
    json_array_foreach (value, i, child) {
        list_variables(child, out);
    }
    json_object_foreach (value, key, child) {
        list_variables(child, out);
    }
}

static void print_variable_table(struct cli_session *s, json_t *variables)
{
    static const struct cli_column columns[] = {{.title = "NAME"},
                                                {.title = "REQUIRED"},
                                                {.title = "DEFAULT VALUE"},
                                                {.title = "ALTERNATE VALUE"}};
    const char *name;
    const json_t *row;
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    json_object_foreach (variables, name, row) {
        cli_table_add(&t, CLI_PLAIN, name);
        cli_table_add(&t, CLI_PLAIN,
                      json_is_true(json_object_get(row, "Required")) ? "true" : "false");
        cli_table_add(&t, CLI_PLAIN, cli_text(row, "DefaultValue"));
        cli_table_add(&t, CLI_PLAIN, cli_text(row, "PresenceValue"));
    }
    cli_print_table(s, &t);
}

/* Docker Compose writes these fields in lower case in YAML. */
static void lower_variable_fields(json_t *variables)
{
    const char *name;
    const json_t *row;
    json_object_foreach (variables, name, row) {
        json_t *lower = json_pack("{sssssssO}", "name", name, "defaultvalue",
                                  cli_text(row, "DefaultValue"), "presencevalue",
                                  cli_text(row, "PresenceValue"), "required",
                                  json_object_get(row, "Required"));
        (void)json_object_set_new(variables, name, lower);
    }
}

static void print_yaml(struct cli_session *s, json_t *value)
{
    MU_AUTO_BUF(text, SIZE_MAX / 2);
    cli_yaml_text(value, &text);
    cli_write(s, mu_buf_str(&text), text.len);
}

static void print_variables(struct cli_session *s, json_t *config, const char *format)
{
    json_auto_t *variables = json_object();
    list_variables(config, variables);
    if (s->wants_json || (format != NULL && strcmp(format, "json") == 0)) {
        cli_print_json(s, json_incref(variables));
    } else if (format != NULL) {
        lower_variable_fields(variables);
        print_yaml(s, variables);
    } else {
        print_variable_table(s, variables);
    }
}

static void print_config(struct verb *v, json_t *services)
{
    struct cli_session *s = v->s;
    const char *format = cli_value(&s->args, VERB_FILE_FORMAT);
    json_auto_t *config = json_copy(json_object_get(v->outline, "config"));
    complete_dependencies(services);
    (void)json_object_set(config, "services", services);
    if (verb_has(v, VERB_SERVICES) || verb_has(v, VERB_IMAGES) ||
        verb_has(v, VERB_LIST_VOLUMES) || verb_has(v, VERB_NETWORKS) ||
        verb_has(v, VERB_PROFILES)) {
        print_config_names(v, services);
    } else if (verb_has(v, VERB_VARIABLES)) {
        print_variables(s, config, format);
    } else if (s->wants_json || (format != NULL && strcmp(format, "json") == 0)) {
        cli_print_json(s, json_incref(config));
    } else {
        print_yaml(s, config);
    }
}

/* The reading checks each value by itself. Only a translation finds what does not fit
 * together. */
static int check_config(struct verb *v)
{
    struct cli_stack stack = {0};
    verb_pass(v, CLI_NETWORK, "private");
    int status = verb_translate(v, NULL, false, &stack);
    cli_stack_release(&stack);
    return status;
}

int verb_config(struct verb *v)
{
    struct cli_session *s = v->s;
    /* A variable may hide a dependency. */
    if (v->wishes.keeps_variables && v->wishes.service_count > 0) {
        cli_hint(s, "Warning: With this option, the output covers all services.");
        v->wishes.service_count = 0;
    }
    json_auto_t *services = verb_chosen_services(v, true);
    if (!verb_allows(v, VERB_FILE_FORMAT, "yaml, json")) {
        return CLI_USAGE;
    }
    bool can_check = json_object_size(services) > 0 && !v->wishes.keeps_variables;
    int status = can_check ? check_config(v) : CLI_DONE;
    if (status != CLI_DONE || verb_has(v, VERB_QUIET)) {
        return status;
    }
    /* The file has the values of all variables. */
    const char *path = cli_value(&s->args, VERB_OUTPUT);
    int fd =
        path != NULL ? open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600) : -1;
    if (path != NULL && fd < 0) {
        cli_error(s, "Cannot write %s: %s.", path, mu_strerror(-errno));
        return CLI_FAILED;
    }
    if (fd >= 0) {
        cli_screen_open(&s->out, fd);
    }
    print_config(v, services);
    plug_close(fd);
    return CLI_DONE;
}

int verb_config_connect(struct cli_session *s)
{
    struct cli_profile profile;
    struct mu_error err;
    const char *url = cli_value(&s->args, CLI_URL);
    const char *variable = getenv("MUSTER_URL"); /* NOLINT(concurrency-mt-unsafe) */
    bool has_cluster =
        cli_profile_read(&profile, &err) == 0 &&
        (url != NULL || profile.url != NULL || (variable != NULL && variable[0] != '\0'));
    cli_profile_release(&profile);
    return has_cluster ? cli_connect(s, url, cli_value(&s->args, CLI_CA)) : CLI_DONE;
}
