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
    } else if (s->wants_json || (format != NULL && strcmp(format, "json") == 0)) {
        cli_print_json(s, json_incref(config));
    } else {
        MU_AUTO_BUF(text, SIZE_MAX / 2);
        cli_yaml_text(config, &text);
        cli_write(s, mu_buf_str(&text), text.len);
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
    json_auto_t *services = verb_chosen_services(v, true);
    if (!verb_allows(v, VERB_FILE_FORMAT, "yaml, json")) {
        return CLI_USAGE;
    }
    int status = json_object_size(services) > 0 ? check_config(v) : CLI_DONE;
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
