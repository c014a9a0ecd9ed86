/* See settings.h. */
#include "cli/translate/engine/settings.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/translate/carried.h"
#include "cli/translate/engine/traefik.h"
#include "cli/translate/kept_defaults.h"
#include "cli/translate/networks.h"
#include "cli/translate/values.h"
#include "containers/compose_labels.h"
#include "rights/settings.h"

#define LABEL_PROJECT "com.docker.compose.project"
#define LABEL_SERVICE "com.docker.compose.service"

enum { EXPOSED_RANGE_MAX = 1024 }; /* of one parameter */

void cmp_settings_require(struct cmp_apps *all, const struct cmp_node *at)
{
    if (!all->is_private) {
        cmp_error(all->r, at,
                  "Muster cannot do '%s%s%s' outside the private network. Add "
                  "--network=private.",
                  at->key, at->text[0] != '\0' ? ": " : "", at->text);
    }
}

static void write_docker_stop(struct cmp_apps *all, struct cmp_app *a)
{
    const struct cmp_node *own = cmp_get(a->service, "x-muster");
    if (cmp_member(own, "dockerStop") != NULL) {
        return;
    }
    if (!a->is_job) {
        cmp_json_set(a->json, "dockerStop", json_true());
        cmp_kept_guard(all, a, CMP_KEPT_MUSTER_STOP, NULL);
    } else if (cmp_member(cmp_get(own, "labels"), PLUG_LABEL_DOCKER_STOP) == NULL) {
        cmp_json_set(json_object_get(a->json, "labels"), PLUG_LABEL_DOCKER_STOP,
                     json_string("true"));
    }
}

/* A variable without a value removes the image's. */
static void write_unset_variables(struct cmp_apps *all, struct cmp_app *a)
{
    const struct cmp_node *own =
        cmp_get(a->service, a->is_job ? "x-muster.run.env" : "x-muster.env");
    CMP_EACH(variable, cmp_get(a->service, "environment"))
    {
        if (variable->kind == CLI_NODE_SCALAR || cmp_member(own, variable->key) != NULL) {
            continue;
        }
        cmp_kept_guard(all, a, CMP_KEPT_IMAGE_VARIABLE, variable->key);
        cmp_app_parameter(a, "unset-env", variable->key);
    }
}

/* A change of only a published number, or of the order, must restart nothing. */
static void write_engine_ports(struct cmp_run *r, struct cmp_app *a)
{
    struct cmp_node *ports = cmp_new(r, CLI_NODE_MAP, a->service);
    CMP_EACH(entry, cmp_get(a->service, "expose"))
    {
        size_t len = strcspn(entry->text, "/");
        const char *numbers = mu_arena_memdup(&r->arena, entry->text, len);
        struct cmp_range range;
        if (cmp_parse_range(numbers, &range) && range.first > 0 &&
            range.last - range.first < EXPOSED_RANGE_MAX) {
            cmp_put_text(r, ports,
                         strcmp(entry->text + len, "/udp") == 0 ? entry->text : numbers,
                         "");
        }
    }
    CMP_EACH(entry, cmp_get(a->service, "ports"))
    {
        cmp_put_text(r, ports,
                     mu_arena_printf(&r->arena, "%s%s", cmp_text(entry, "target", ""),
                                     cmp_is(entry, "protocol", "udp") ? "/udp" : ""),
                     "");
    }
    cmp_sort(ports, "");
    CMP_EACH(port, ports)
    {
        cmp_app_parameter(a, "expose", port->key);
    }
}

static void add_engine_label(struct cmp_app *a, const char *key, const char *value)
{
    if (cmp_member(cmp_get(a->service, "labels"), key) == NULL) {
        mu_auto_free char *pair = mu_xasprintf("%s=%s", key, value);
        cmp_app_parameter(a, "label", pair);
    }
}

/* Proxies and collectors of logs read these from the engine. Docker Compose manages only
 * containers that also have its labels `config-hash` and `oneoff`, so never add those. */
static void write_for_watchers(struct cmp_apps *all, struct cmp_app *a)
{
    add_engine_label(a, LABEL_PROJECT, all->project);
    add_engine_label(a, LABEL_SERVICE, a->service->key);
    CMP_EACH(label, cmp_get(a->service, "deploy.labels"))
    {
        if (cmp_traefik_owns(label)) {
            add_engine_label(a, label->key, label->text);
        }
    }
    if (cmp_has_address(a)) {
        write_engine_ports(all->r, a);
    }
}

/* This is the rule of rights/walls.c. Few services need their name in the engine, so a
 * deployer's service runs without it. */
static bool may_take_name(struct cmp_apps *all, const struct cmp_app *a, const char *name)
{
    size_t i;
    const json_t *row, *approvals = all->cluster->approvals;
    mu_auto_free char *setting = plug_setting_format("container_name", name);
    bool may = approvals == NULL || plug_is_own_container_name(a->id, name) ||
               cmp_carries_container_name(all, a, name);
    json_array_foreach (approvals, i, row) {
        may |= cli_is(row, "app", a->id) && cli_is(row, "setting", setting);
    }
    if (!may && !all->is_brief) {
        mu_auto_free char *command = plug_setting_command(a->id, setting);
        cmp_warn(all->r, cmp_get(a->service, "container_name"),
                 "Services reach '%s', but 'docker exec' on the host does not, because "
                 "all groups share those names. An administrator can approve it: %s",
                 name, command);
    }
    return may;
}

void cmp_settings_write(struct cmp_apps *all, struct cmp_app *a)
{
    const char *name = cmp_text(a->service, "container_name", "");
    if (cmp_is(a->service, "stdin_open", "true")) {
        cmp_app_parameter(a, "open-stdin", "true");
    }
    write_docker_stop(all, a);
    write_unset_variables(all, a);
    if (a->is_job) {
        return;
    }
    write_for_watchers(all, a);
    /* A preview would take the name from its production project. */
    if (name[0] != '\0' && !all->out->preview.is_on && may_take_name(all, a, name)) {
        cmp_json_set(json_object_get(a->json, "labels"), PLUG_LABEL_CONTAINER_NAME,
                     json_string(name));
    }
    cmp_traefik_advise(all, a);
}
