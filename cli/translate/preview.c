/* See preview.h. */
#include "cli/translate/preview.h"

#include <string.h>
#include <strings.h>

#include "apps/applying/previews.h"
#include "apps/backups/pins.h"
#include "cli/fields.h"

/* `map` may be NULL. */
static void drop_preview_key(struct cmp_node *map, const char *key)
{
    const struct cmp_node *n = cmp_member(map, key);
    if (n != NULL) {
        cmp_remove(map, n);
    }
}

static void isolate_volumes(struct cmp_apps *all)
{
    CMP_EACH(volume, cmp_get(all->root, "volumes"))
    {
        drop_preview_key(volume, "external");
        drop_preview_key(volume, "name");
        /* These may name a network share or a directory of the host. */
        drop_preview_key(volume, "driver");
        drop_preview_key(volume, "driver_opts");
    }
}

static void refuse_shared_data(struct cmp_run *r, const struct cmp_node *service)
{
    static const char advice[] = "Use a named volume, or add --preview-keep=volumes.";
    CMP_EACH(entry, cmp_get(service, "volumes"))
    {
        const char *source = cmp_text(entry, "source", "");
        if (cmp_is(entry, "type", "bind") && source[0] == '/' &&
            !cmp_is(entry, "read_only", "true") && plug_may_hold_data(source)) {
            cmp_error(r, entry,
                      "A preview cannot write to the host path %s, which other projects "
                      "may use. %s",
                      source, advice);
        }
    }
    static const char *const keys[] = {"x-muster.borrows", "x-muster.container.volumes",
                                       "x-muster.run.borrows", "x-muster.run.volumes",
                                       "x-muster.like"};
    for (size_t i = 0; i < MU_COUNT_OF(keys); i++) {
        if (cmp_get(service, keys[i]) != NULL) {
            cmp_error(r, cmp_get(service, keys[i]),
                      "In a preview, '%s' could reach another project's data. %s",
                      keys[i], advice);
        }
    }
}

/* Nothing checks these labels for conflicts, so a proxy would balance a domain's requests
 * between the preview and production. */
static void drop_routing_labels(struct cmp_node *labels)
{
    for (struct cmp_node *n = cmp_first(labels), *next; n != NULL; n = next) {
        next = n->next;
        if (n->key == NULL || (strcasecmp(n->key, "traefik.enable") == 0 &&
                               strcmp(n->text, "false") == 0)) {
            continue;
        }
        if (strncasecmp(n->key, "traefik.", strlen("traefik.")) == 0 ||
            cmp_begins(n->key, "HAPROXY_")) {
            cmp_remove(labels, n);
        }
    }
}

static void isolate_service(struct cmp_apps *all, struct cmp_node *service)
{
    const bool *keeps = all->out->preview.keeps;
    struct cmp_node *own = cmp_get(service, "x-muster");
    if (!keeps[CMP_PREVIEW_VOLUMES]) {
        refuse_shared_data(all->r, service);
    }
    if (!keeps[CMP_PREVIEW_BACKUPS]) {
        drop_preview_key(own, "backup");
    }
    if (!keeps[CMP_PREVIEW_NETWORKS]) {
        drop_preview_key(own, "sharedNetworks");
    }
    if (!keeps[CMP_PREVIEW_LABELS]) {
        drop_routing_labels(cmp_get(service, "labels"));
        drop_routing_labels(cmp_get(service, "deploy.labels"));
        drop_routing_labels(cmp_get(own, "labels"));
    }
    if (!keeps[CMP_PREVIEW_PORTS] && cmp_is(service, "network_mode", "host")) {
        cmp_error(all->r, cmp_get(service, "network_mode"),
                  "With 'network_mode: host', a preview could take another project's "
                  "ports. Remove it, or add --preview-keep=ports.");
    }
}

void cmp_preview_isolate(struct cmp_apps *all)
{
    const struct cmp_preview *preview = &all->out->preview;
    if (!preview->is_on) {
        return;
    }
    if (!preview->keeps[CMP_PREVIEW_VOLUMES]) {
        isolate_volumes(all);
    }
    if (!preview->keeps[CMP_PREVIEW_BACKUPS]) {
        CMP_EACH(volume, cmp_get(all->root, "volumes"))
        {
            drop_preview_key(cmp_get(volume, "x-muster"), "backup");
        }
    }
    if (!preview->keeps[CMP_PREVIEW_NETWORKS]) {
        CMP_EACH(network, cmp_get(all->root, "networks"))
        {
            drop_preview_key(network, "external");
            drop_preview_key(network, "name");
        }
    }
    CMP_EACH(service, cmp_get(all->root, "services"))
    {
        isolate_service(all, service);
    }
}

/* The ports stay open to the preview's other services, and to its domains. */
static void unpublish_ports(json_t *app)
{
    json_t *entries = json_object_get(app, "expose");
    for (size_t i = json_array_size(entries); i-- > 0;) {
        json_t *entry = json_array_get(entries, i);
        (void)json_object_del(entry, "public");
        (void)json_object_del(entry, "loopback");
        if (json_object_get(entry, "host") == NULL) {
            (void)json_object_del(entry, "allowFrom");
            (void)json_object_del(entry, "timeoutSeconds");
        }
        if (cli_is(entry, "protocol", "udp")) {
            (void)json_array_remove(entries, i);
        }
    }
    (void)json_object_del(app, "directClients");
    size_t i;
    json_t *mapping;
    json_array_foreach (
        json_object_get(json_object_get(app, "container"), "portMappings"), i, mapping) {
        if (json_object_get(mapping, "hostPort") != NULL) {
            cmp_json_set(mapping, "hostPort", json_integer(0));
        }
    }
}

static void disable_schedules(json_t *job)
{
    size_t i;
    json_t *schedule;
    json_array_foreach (json_object_get(job, "schedules"), i, schedule) {
        (void)json_object_set_new(schedule, "enabled", json_false());
    }
}

static void label_as_preview(const struct cmp_apps *all, json_t *definition)
{
    if (json_object_get(definition, "labels") == NULL) {
        cmp_json_set(definition, "labels", json_object());
    }
    /* The leader refuses labels that are no object. */
    json_t *labels = json_object_get(definition, "labels");
    (void)json_object_set_new(labels, PLUG_LABEL_PREVIEW, json_string(all->group));
}

static bool has_stored_preview_label(const struct cmp_apps *all)
{
    const json_t *app = json_array_get(all->cluster->apps, 0);
    return cli_is(json_object_get(app, "labels"), PLUG_LABEL_PREVIEW, all->group);
}

void cmp_preview_write(struct cmp_apps *all, json_t *group)
{
    const struct cmp_preview *preview = &all->out->preview;
    if (preview->is_unknown && has_stored_preview_label(all)) {
        cmp_error(
            all->r, NULL,
            "%s is a preview, but the leader has not loaded its settings. Try again.",
            all->group + 1);
    }
    if (!preview->is_on) {
        return;
    }
    size_t i;
    json_t *definition;
    json_array_foreach (json_object_get(group, "apps"), i, definition) {
        label_as_preview(all, definition);
        if (!preview->keeps[CMP_PREVIEW_PORTS]) {
            unpublish_ports(definition);
        }
    }
    json_array_foreach (json_object_get(group, "jobs"), i, definition) {
        label_as_preview(all, definition);
        if (!preview->keeps[CMP_PREVIEW_SCHEDULES]) {
            disable_schedules(definition);
        }
    }
}
