/* See codec_discovery.h. */
#include "codec_discovery.h"

#include <strings.h>

#include <jansson.h>

#include "kit/alloc.h"
#include "services/codec.h"

enum { VIPS_OF_PORT_MAX = 16 };

/* A pod may spell the protocol in any case. The rules do not see the VIP labels of its
 * UDP ports, so this must agree with the pod's decoder. */
bool svl_is_udp_only(const struct svl_task_port *p)
{
    return p->protocol != NULL && strcasecmp(p->protocol, "udp") == 0;
}

bool svl_has_udp(const struct svl_task_port *p)
{
    return svl_is_udp_only(p) ||
           (p->protocol != NULL &&
            (strcmp(p->protocol, "udp,tcp") == 0 || strcmp(p->protocol, "tcp,udp") == 0));
}

static const char *text_in(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL && text[0] != '\0' ? text : NULL;
}

/* Mesos wraps a list in a message whose only member has the same name. */
static const json_t *list_in(const json_t *object, const char *key)
{
    return json_object_get(json_object_get(object, key), key);
}

/* Find the mapping of the task or of its executor that has p's number on one side. */
static const struct mu_port_mapping *
find_mapping(const struct mu_task_info *info, const struct svl_task_port *p, bool on_host)
{
    const struct mu_port_mappings *lists[] = {
        &info->container.ports,
        info->executor != NULL ? &info->executor->container.ports : NULL};
    for (size_t k = 0; k < PLUG_COUNT_OF(lists) && lists[k] != NULL; k++) {
        for (size_t i = 0; i < lists[k]->count; i++) {
            const struct mu_port_mapping *m = &lists[k]->v[i];
            if ((on_host ? m->host_port : m->container_port) == p->number &&
                (strcmp(m->protocol, "udp") == 0) == svl_is_udp_only(p)) {
                return m;
            }
        }
    }
    return NULL;
}

/* Marathon says in a label whose port it is. Other frameworks may not. */
static uint16_t host_port_of(const struct mu_task_info *info,
                             const struct svl_task_port *p,
                             const char *scope)
{
    uint16_t number = p->number;
    if (scope != NULL && strcmp(scope, "host") == 0) {
        return number;
    }
    if (scope == NULL && mu_resources_has_port(&info->resources, number)) {
        return number;
    }
    const struct mu_port_mapping *m = find_mapping(info, p, false);
    uint16_t mapped = m != NULL ? m->host_port : 0;
    bool has_own_network =
        info->container.network > MU_NETWORK_HOST ||
        (info->executor != NULL && info->executor->container.network > MU_NETWORK_HOST);
    return mapped == 0 && scope == NULL && !has_own_network ? number : mapped;
}

static void
read_port(const struct mu_task_info *info, const json_t *port, struct svl_discovery *out)
{
    json_int_t number = json_integer_value(json_object_get(port, "number"));
    if (number <= 0 || number > UINT16_MAX) {
        return;
    }
    struct svl_task_port *p = &out->ports[out->port_count++];
    p->number = (uint16_t)number;
    p->name = plug_strdup(text_in(port, "name"));
    p->protocol = plug_strdup(text_in(port, "protocol"));
    if (p != out->ports) {
        const struct svl_task_port *last = p - 1;
        bool is_same =
            p->name != NULL && last->name != NULL && strcmp(p->name, last->name) == 0;
        p->index = last->index + (is_same ? 0 : 1);
    }
    const char *scope = NULL;
    const json_t *labels = list_in(port, "labels");
    for (size_t i = 0; i < json_array_size(labels); i++) {
        const char *key = text_in(json_array_get(labels, i), "key");
        const char *value = text_in(json_array_get(labels, i), "value");
        if (key == NULL || value == NULL) {
            continue;
        }
        if (strcmp(key, "network-scope") == 0) {
            scope = value;
        } else if (strncasecmp(key, "vip", 3) == 0 &&
                   p->vip_labels.count < VIPS_OF_PORT_MAX) {
            mu_pairs_add(&p->vip_labels, key, value);
        }
    }
    p->host_port = host_port_of(info, p, scope);
    const struct mu_port_mapping *m =
        p->host_port == p->number ? find_mapping(info, p, true) : NULL;
    p->container_port =
        m != NULL && m->container_port != 0 ? m->container_port : p->number;
}

void svl_discovery_read(const struct mu_task_info *info, struct svl_discovery *out)
{
    *out = (struct svl_discovery){0};
    json_t *root =
        info->discovery_json != NULL ? json_loads(info->discovery_json, 0, NULL) : NULL;
    const json_t *ports = list_in(root, "ports");
    size_t count = json_array_size(ports);
    count = count < SVC_LIST_MAX ? count : SVC_LIST_MAX;
    out->name = plug_strdup(text_in(root, "name"));
    out->ports = count > 0 ? plug_alloc_array(count, sizeof(*out->ports)) : NULL;
    for (size_t i = 0; i < count; i++) {
        read_port(info, json_array_get(ports, i), out);
    }
    json_decref(root);
}

void svl_discovery_release(struct svl_discovery *d)
{
    for (size_t i = 0; i < d->port_count; i++) {
        free(d->ports[i].name);
        free(d->ports[i].protocol);
        mu_pairs_release(&d->ports[i].vip_labels);
    }
    free(d->ports);
    free(d->name);
    *d = (struct svl_discovery){0};
}
