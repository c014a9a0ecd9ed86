/* See ports.h. */
#include "cli/translate/ports.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "apps/compose/host_ports.h"
#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/translate/carried.h"
#include "cli/translate/networks.h"
#include "cli/translate/postponed.h"
#include "cli/translate/values.h"
#include "os/beyond_posix.h"

enum {
    APP_PORTS_MAX = 256, /* as many as `expose` has entries */
    IMAGE_PORTS_MAX = 32,
    ALIASES_MAX = 16, /* as many as a port has VIP labels */
    OFFERED_FIRST = 31000,
    OFFERED_LAST = 32000,
};

static const struct known_image {
    const char *names; /* the last part of the repository, each between blanks */
    unsigned ports[3];
} known_images[] = {
    {" postgres postgresql postgis timescaledb pgvector ", {5432}},
    {" mysql mariadb percona percona-server mysql-server ", {3306}},
    {" redis valkey keydb redis-stack-server dragonfly ", {6379}},
    {" mongo mongodb ", {27017}},
    {" memcached ", {11211}},
    {" rabbitmq ", {5672, 15672}},
    {" nats ", {4222}},
    {" couchdb ", {5984}},
    {" influxdb ", {8086}},
    {" elasticsearch opensearch ", {9200}},
    {" cassandra scylla ", {9042}},
    {" clickhouse clickhouse-server ", {8123, 9000}},
    {" zookeeper cp-zookeeper ", {2181}},
    {" kafka cp-kafka ", {9092}},
    {" etcd ", {2379}},
    {" neo4j ", {7474, 7687}},
    {" minio php ", {9000}},
    {" meilisearch ", {7700}},
    {" solr ", {8983}},
    {" eclipse-mosquitto ", {1883}},
    {" mailhog mailpit ", {1025, 8025}},
    {" prometheus ", {9090}},
    {" alertmanager ", {9093}},
    {" node-exporter ", {9100}},
    {" grafana ", {3000}},
    {" loki ", {3100}},
    {" nginx httpd caddy whoami wordpress nextcloud ", {80}},
    {" tomcat keycloak adminer nginx-unprivileged ", {8080}},
};

static const struct known_image *known_image_of(const struct cmp_app *a)
{
    const char *image = cmp_text(a->service, "image", ""), *slash = strrchr(image, '/');
    image = slash != NULL ? slash + 1 : image;
    mu_auto_free char *word = mu_xasprintf(" %.*s ", (int)strcspn(image, ":@"), image);
    for (size_t i = 0; i < MU_COUNT_OF(known_images); i++) {
        if (strstr(known_images[i].names, word) != NULL) {
            return &known_images[i];
        }
    }
    return NULL;
}

bool cmp_is_well_known(const struct cmp_app *a)
{
    return known_image_of(a) != NULL;
}

static void add_app_port(struct cmp_app *a, struct cmp_port port)
{
    for (size_t i = 0; i < a->ports.count; i++) {
        struct cmp_port *old = &a->ports.v[i];
        if (old->number == port.number && old->is_udp == port.is_udp &&
            (port.published == 0 || old->published == 0 ||
             old->published == port.published)) {
            if (port.published != 0) {
                old->is_loopback =
                    port.is_loopback && (old->published == 0 || old->is_loopback);
            }
            old->published = port.published != 0 ? port.published : old->published;
            old->is_guessed &= port.is_guessed;
            old->is_http |= port.is_http;
            old->is_on_host |= port.is_on_host;
            return;
        }
    }
    /* One port too many is enough for the refusal. */
    if (a->ports.count <= APP_PORTS_MAX && port.number != 0) {
        MU_VEC_PUSH(&a->ports, port);
    }
}

/* ---- the ports that a file declares ---- */

/* Whether a port with a `host_ip` gets a place on the gateways' loopback. */
static bool may_bind(struct cmp_run *r,
                     const struct cmp_app *a,
                     const struct cmp_node *entry,
                     unsigned published)
{
    const char *ip = cmp_text(entry, "host_ip", "");
    unsigned number = (unsigned)cmp_number(entry, "target", 0);
    if (!a->is_private) {
        cmp_warn(r, entry,
                 "Port %u is bound to %s, so it gets no public port. With "
                 "--network=private, 127.0.0.1 means the gateways' loopback.",
                 number, ip);
    } else if (!cmp_begins(ip, "127.") && strcmp(ip, "::1") != 0) {
        cmp_error(r, entry,
                  "Port %u is bound to %s, but a published port is on every gateway. "
                  "Write 127.0.0.1, or remove the address and start the gateway with "
                  "--gateway_ip=%s.",
                  number, ip, ip);
    } else if (published == 0) {
        cmp_warn(r, entry,
                 "Port %u is not published, because it has no number on %s. Write "
                 "127.0.0.1:%u:%u.",
                 number, ip, number, number);
    } else {
        if (strcmp(ip, "127.0.0.1") != 0) {
            cmp_warn(r, entry, "Port %u listens on the gateways' 127.0.0.1, not on %s.",
                     published, ip);
        }
        return true;
    }
    return false;
}

/* The number at which the port is to be reached from outside, or 0. Sets `is_on_host` and
 * `is_loopback`. */
static unsigned published_number(struct cmp_run *r,
                                 const struct cmp_app *a,
                                 const struct cmp_node *entry,
                                 struct cmp_port *port)
{
    const char *text = cmp_text(entry, "published", ""),
               *ip = cmp_text(entry, "host_ip", "");
    struct cmp_range range = {0, 0};
    if (text[0] != '\0' && !cmp_parse_range(text, &range)) {
        cmp_error(r, entry, "'published' must be a port or a range of ports.");
    }
    bool is_bound = ip[0] != '\0' && strcmp(ip, "0.0.0.0") != 0 && strcmp(ip, "::") != 0;
    if (is_bound && !may_bind(r, a, entry, range.first)) {
        return 0;
    }
    port->is_loopback = is_bound;
    port->is_on_host = (port->is_udp && !a->is_private) || range.first == 0;
    if (range.first == 0) {
        return 0;
    }
    if (port->is_on_host && (range.first < OFFERED_FIRST || range.first > OFFERED_LAST)) {
        cmp_warn(r, entry,
                 "Outside the private network, %u/udp gets a random port on its host. "
                 "For a fixed one, add --network=private, or use 31000 to 32000.",
                 port->number);
        return 0;
    }
    if (range.first != range.last) {
        cmp_warn(r, entry,
                 "Of this range, only %u is published. It leads to all instances.",
                 range.first);
    }
    if (a->is_private && cmp_is(entry, "mode", "host")) {
        cmp_needless(r, "mode: host");
    } else if (!port->is_udp && cmp_is(entry, "mode", "host")) {
        cmp_warn(
            r, entry,
            "'mode: host' has no effect. The port is public on every gateway, and the "
            "service does not see its clients' addresses. 'network_mode: host' shows "
            "them.");
    }
    return range.first;
}

static void read_declared_ports(struct cmp_apps *all, struct cmp_app *a)
{
    CMP_EACH(entry, cmp_get(a->service, "ports"))
    {
        double number = cmp_number(entry, "target", 0);
        if (number < 1 || number > UINT16_MAX) {
            cmp_error(all->r, entry, "A port needs a 'target' from 1 to 65535.");
            continue;
        }
        struct cmp_port port = {.number = (unsigned)number,
                                .is_udp = cmp_is(entry, "protocol", "udp"),
                                .is_http = cmp_is(entry, "app_protocol", "http")};
        if (!port.is_http && cmp_get(entry, "app_protocol") != NULL) {
            cmp_needless(all->r, "ports.app_protocol");
        }
        if (cmp_is_internal(all, a)) {
            cmp_warn(all->r, entry,
                     "Port %u is not published, because all networks of '%s' are "
                     "internal.",
                     port.number, a->service->key);
            port.is_withheld = true;
        } else {
            port.published = published_number(all->r, a, entry, &port);
        }
        add_app_port(a, port);
    }
    CMP_EACH(entry, cmp_get(a->service, "expose"))
    {
        size_t len = strcspn(entry->text, "/");
        mu_auto_free char *numbers = mu_xstrndup(entry->text, len);
        bool is_udp = strcmp(entry->text + len, "/udp") == 0;
        struct cmp_range range;
        if (!cmp_parse_range(numbers, &range) ||
            (entry->text[len] != '\0' && !is_udp &&
             strcmp(entry->text + len, "/tcp") != 0)) {
            cmp_error(all->r, entry, "'%s' is not a valid port. Write 5432 or 8000-8009.",
                      entry->text);
        } else if (is_udp && !a->is_private) {
            cmp_warn(all->r, entry, "'%s' has no effect outside the private network.",
                     entry->text);
        } else if (!a->is_private || range.last - range.first < APP_PORTS_MAX) {
            /* The private network carries a longer range without knowing it. */
            for (unsigned n = range.first;
                 n <= range.last && a->ports.count <= APP_PORTS_MAX; n++) {
                add_app_port(a, (struct cmp_port){.number = n, .is_udp = is_udp});
            }
        }
    }
    const struct known_image *known = known_image_of(a);
    for (size_t i = 0; known != NULL && known->ports[i] != 0; i++) {
        add_app_port(a, (struct cmp_port){.number = known->ports[i], .is_guessed = true});
    }
}

/* ---- names ---- */

/* `names` maps each name of a service, as a part of an id, to the index of its app. */
static void add_alias(struct cmp_apps *all,
                      json_t *names,
                      struct cmp_app *a,
                      const struct cmp_node *at,
                      const char *alias)
{
    const char *name = cmp_id_part(all->r, alias);
    const json_t *taken = name != NULL ? json_object_get(names, name) : NULL;
    if (taken != NULL && &all->v[json_integer_value(taken)] == a) {
        return;
    }
    /* Several services may have one alias, but an app's own name always wins. */
    if (taken != NULL && a->is_private &&
        strcmp(all->v[json_integer_value(taken)].name, name) != 0 &&
        a->aliases->count < ALIASES_MAX) {
        cmp_put_text(all->r, a->aliases, name, "");
        return;
    }
    if (name == NULL || taken != NULL || a->aliases->count == ALIASES_MAX) {
        cmp_warn(all->r, at,
                 "The name '%s' does not lead to this service, because %s. Use '%s'.",
                 alias,
                 name == NULL    ? "it is no host name"
                 : taken != NULL ? "another one has it"
                                 : "16 further names are the limit",
                 at == a->service ? a->name : a->service->key);
        return;
    }
    if (!a->is_private && strchr(name, '.') != NULL) {
        cmp_warn(all->r, at,
                 "Outside the private network, a name with dots such as '%s' may not "
                 "lead to this service. Use '%s'.",
                 alias, a->service->key);
    }
    cmp_json_set(names, name, json_integer(a - all->v));
    cmp_put_text(all->r, a->aliases, name, "");
}

static void read_aliases(struct cmp_apps *all, json_t *names, struct cmp_app *a)
{
    static const char *const keys[] = {"container_name", "hostname"};
    /* The app may have another name than its service: see cmp_app_name(). */
    add_alias(all, names, a, a->service, a->service->key);
    for (size_t i = 0; i < MU_COUNT_OF(keys); i++) {
        const struct cmp_node *n = cmp_get(a->service, keys[i]);
        if (n != NULL && strstr(n->text, "{{") == NULL) {
            add_alias(all, names, a, n, n->text);
        }
    }
    CMP_EACH(network, cmp_get(a->service, "networks"))
    {
        CMP_EACH(alias, cmp_get(network, "aliases"))
        {
            add_alias(all, names, a, alias, alias->text);
        }
    }
    CMP_EACH(link, cmp_get(a->service, "links"))
    {
        size_t len = strcspn(link->text, ":");
        mu_auto_free char *service = mu_xstrndup(link->text, len);
        struct cmp_app *other = cmp_app_find(all, service);
        if (other == NULL) {
            cmp_error(all->r, link, "There is no service '%s' to link to.", service);
            continue;
        }
        a->needs[other - all->v] = true;
        other->named_at = other->named_at != NULL ? other->named_at : link;
        if (link->text[len] != '\0') {
            add_alias(all, names, other, link, link->text + len + 1);
        }
    }
}

/* ---- the ports that other services name ---- */

struct mention_search {
    struct cmp_apps *all;
    const json_t *names;
    struct cmp_app *caller;
    bool has_found_itself;
};

static bool is_host_letter(char c)
{
    return isalnum((unsigned char)c) || c == '_' || c == '-' || c == '.';
}

static struct cmp_app *
app_named(const struct mention_search *m, const char *word, size_t len)
{
    char name[64];
    if (len >= sizeof(name)) {
        return NULL;
    }
    for (size_t i = 0; i < len; i++) {
        name[i] = (char)(word[i] == '_' ? '-' : tolower((unsigned char)word[i]));
    }
    name[len] = '\0';
    const json_t *index = json_object_get(m->names, name);
    return index != NULL ? &m->all->v[json_integer_value(index)] : NULL;
}

/* The port at the start of s, or 0. In "user:1234@host" the number is a password. */
static unsigned leading_port(const char *s)
{
    size_t len = strspn(s, "0123456789");
    mu_auto_free char *digits = mu_xstrndup(s, len);
    struct cmp_range range;
    return !is_host_letter(s[len]) && s[len] != '@' && cmp_parse_range(digits, &range)
               ? range.first
               : 0;
}

static void note_mention(struct mention_search *m,
                         const struct cmp_node *at,
                         struct cmp_app *other,
                         unsigned number)
{
    const struct cmp_port port = {.number = number, .is_guessed = true};
    /* The private network carries the port meanwhile, only without balancing it. */
    bool may_wait = other->is_private && !other->is_job && number != 0 &&
                    cli_find(cmp_carried_ports(m->all, other), "name",
                             cmp_port_name(m->all->r, &port)) == NULL;
    if (cmp_rides_along(m->all, other, !may_wait)) {
        add_app_port(other, port);
    }
    if (other == m->caller) {
        m->has_found_itself = true;
        return;
    }
    other->named_at = other->named_at != NULL ? other->named_at : at;
}

static bool follows(const char *text, const char *word, const char *before)
{
    size_t len = strlen(before);
    return (size_t)(word - text) >= len && strncasecmp(word - len, before, len) == 0;
}

/* Find NAME:PORT, and names in URLs. */
/* NOLINTBEGIN(readability-function-cognitive-complexity): slightly over the limit */
static void
search_text(struct mention_search *m, const struct cmp_node *at, const char *text)
{
    for (const char *word = text, *end; *word != '\0'; word = end + (end == word)) {
        for (end = word; is_host_letter(*end); end++) {
        }
        struct cmp_app *other =
            end > word ? app_named(m, word, (size_t)(end - word)) : NULL;
        unsigned port = other != NULL && *end == ':' ? leading_port(end + 1) : 0;
        bool is_in_url = *end != ':' && *end != '@' &&
                         (follows(text, word, "://") || follows(text, word, "@"));
        if (other != NULL && (port != 0 || is_in_url)) {
            note_mention(m, at, other,
                         port != 0                         ? port
                         : follows(text, word, "http://")  ? 80
                         : follows(text, word, "https://") ? 443
                                                           : 0);
        }
    }
}
/* NOLINTEND(readability-function-cognitive-complexity) */

/* Find DB_HOST=db, and the DB_PORT that belongs to it. */
static void search_variable(struct mention_search *m, const struct cmp_node *variable)
{
    static const char *const hints[] = {"HOSTNAME", "HOST", "SERVER", "ADDRESS", "ADDR"};
    struct cmp_app *other = app_named(m, variable->text, strlen(variable->text));
    for (size_t i = 0; other != NULL && i < MU_COUNT_OF(hints); i++) {
        const char *hint = os_find_caseless(variable->key, hints[i]);
        if (hint != NULL) {
            mu_auto_free char *key = mu_xasprintf(
                "%.*s%s%s", (int)(hint - variable->key), variable->key,
                isupper((unsigned char)*hint) ? "PORT" : "port", hint + strlen(hints[i]));
            const struct cmp_node *port =
                cmp_member(cmp_get(m->caller->service, "environment"), key);
            note_mention(m, variable, other, port != NULL ? leading_port(port->text) : 0);
            break;
        }
    }
    search_text(m, variable, variable->text);
}

static void search_service(struct mention_search *m)
{
    static const char *const lines[] = {"entrypoint", "command", "healthcheck.test"};
    const struct cmp_node *service = m->caller->service;
    CMP_EACH(variable, cmp_get(service, "environment"))
    {
        search_variable(m, variable);
    }
    size_t index;
    const json_t *file;
    json_array_foreach (m->caller->files, index, file) {
        const char *text = json_string_value(json_object_get(file, "text"));
        search_text(m, service, text != NULL ? text : "");
    }
    for (size_t i = 0; i < MU_COUNT_OF(lines); i++) {
        m->has_found_itself = false;
        CMP_EACH(word, cmp_get(service, lines[i]))
        {
            search_text(m, word, word->text);
        }
    }
    /* A name leads only to healthy instances, so a check through the service's own name
     * could never succeed. A container's host name leads to the container itself. */
    if (m->has_found_itself && cmp_get(service, "hostname") == NULL &&
        cmp_has_address(m->caller)) {
        cmp_app_parameter(m->caller, "hostname", service->key);
    }
}

static bool has_tcp_port(const struct cmp_app *a, unsigned number)
{
    for (size_t i = 0; i < a->ports.count; i++) {
        if (a->ports.v[i].number == number && !a->ports.v[i].is_udp) {
            return true;
        }
    }
    return false;
}

/* The end of a port's last mention is not worth a restart either. */
static void keep_guessed_ports(struct cmp_apps *all, struct cmp_app *a)
{
    size_t i;
    const json_t *mapping;
    json_array_foreach (cmp_carried_ports(all, a), i, mapping) {
        const struct cmp_port port = {.number =
                                          (unsigned)cli_integer(mapping, "containerPort"),
                                      .is_guessed = true};
        if (cli_is(mapping, "name", cmp_port_name(all->r, &port)) &&
            !has_tcp_port(a, port.number) && cmp_was_guessed(all, a, port.number) &&
            !cmp_rides_along(all, a, false)) {
            add_app_port(a, port);
        }
    }
}

/* While nobody can describe the image, the service keeps the ports that it has. */
static void read_image_ports(const struct cmp_apps *all, struct cmp_app *a)
{
    const json_t *v, *ports = json_object_get(a->image_facts, "exposed_ports"),
                     *app = cmp_carried_image(all, a, a->image_facts);
    size_t i;
    /* The private network carries ports without knowing them. */
    if (json_array_size(ports) > IMAGE_PORTS_MAX) {
        return;
    }
    json_array_foreach (ports, i, v) {
        const char *text = json_is_string(v) ? json_string_value(v) : "";
        if (strstr(text, "/sctp") == NULL) {
            add_app_port(a, (struct cmp_port){.number = leading_port(text),
                                              .is_udp = strstr(text, "/udp") != NULL});
        }
    }
    json_array_foreach (
        json_object_get(json_object_get(app, "container"), "portMappings"), i, v) {
        add_app_port(
            a, (struct cmp_port){.number = (unsigned)cli_integer(v, "containerPort"),
                                 .is_guessed = true,
                                 .is_udp = cli_is(v, "protocol", "udp")});
    }
}

void cmp_ports_find(struct cmp_apps *all)
{
    json_t *names = json_object();
    for (size_t i = 0; i < all->count; i++) {
        cmp_json_set(names, all->v[i].name, json_integer((json_int_t)i));
    }
    for (size_t i = 0; i < all->count; i++) {
        read_aliases(all, names, &all->v[i]);
        if (cmp_has_address(&all->v[i]) && !all->v[i].is_job) {
            read_declared_ports(all, &all->v[i]);
        }
        if (all->v[i].is_private && !all->v[i].is_job) {
            read_image_ports(all, &all->v[i]);
        }
    }
    for (size_t i = 0; i < all->count; i++) {
        search_service(&(struct mention_search){all, names, &all->v[i], false});
    }
    for (size_t i = 0; i < all->count; i++) {
        /* The description lacks the ports that `x-muster` adds. */
        if (cmp_get(all->v[i].service, "x-muster.container.portMappings") == NULL) {
            keep_guessed_ports(all, &all->v[i]);
        }
    }
    json_decref(names);
}

/* ---- --port ---- */

/* Followed by the file's number. The value is the number on the gateways. */
#define LABEL_MOVED "MUSTER_PUBLISHES_"

/* Returns whether the project publishes `from`. */
static bool move_port(struct cmp_apps *all, unsigned from, unsigned to)
{
    bool is_found = false;
    for (size_t i = 0; i < all->count; i++) {
        for (size_t k = 0; k < all->v[i].ports.count; k++) {
            struct cmp_port *p = &all->v[i].ports.v[k];
            if ((p->written != 0 ? p->written : p->published) == from) {
                p->written = from != to ? from : 0;
                p->published = to;
                is_found = true;
            }
        }
    }
    return is_found;
}

/* 0: the text is not one port. */
static unsigned one_port(const char *text)
{
    struct cmp_range range;
    return text != NULL && cmp_parse_range(text, &range) && range.first == range.last
               ? range.first
               : 0;
}

void cmp_ports_move(struct cmp_apps *all, const char *const *given, size_t count)
{
    size_t index;
    const char *key;
    json_t *app, *value;
    json_array_foreach (all->cluster->apps, index, app) {
        json_object_foreach (json_object_get(app, "labels"), key, value) {
            unsigned from =
                cmp_begins(key, LABEL_MOVED) ? one_port(key + strlen(LABEL_MOVED)) : 0;
            unsigned to = one_port(json_string_value(value));
            if (from != 0 && to != 0) {
                (void)move_port(all, from, to); /* the file may have dropped it */
            }
        }
    }
    for (size_t i = 0; i < count; i++) {
        size_t len = strcspn(given[i], "=");
        mu_auto_free char *left = mu_xstrndup(given[i], len);
        unsigned from = one_port(left);
        unsigned to = given[i][len] != '\0' ? one_port(given[i] + len + 1) : 0;
        if (from == 0 || to == 0) {
            cmp_error(all->r, NULL, "--port takes two ports, as in 8080=8081, not '%s'.",
                      given[i]);
        } else if (!move_port(all, from, to)) {
            cmp_error(all->r, NULL,
                      "--port %s: no service publishes port %u. Name the number that "
                      "the file has.",
                      given[i], from);
        }
    }
}

static void set_port_label(struct cmp_app *a, const char *key, json_t *value)
{
    if (!json_is_object(json_object_get(a->json, "labels"))) {
        cmp_json_set(a->json, "labels", json_object());
    }
    cmp_json_set(json_object_get(a->json, "labels"), key, value);
}

/* Whether the translation has named the mapping, and not `x-muster`. */
static bool has_made_name(const json_t *mapping)
{
    mu_auto_free char *name =
        mu_xasprintf("%s-%d", cli_is(mapping, "protocol", "udp") ? "udp" : "tcp",
                     (int)cli_integer(mapping, "containerPort"));
    return cli_is(mapping, "name", name);
}

bool cmp_is_private_host_port(const json_t *app, const json_t *mapping)
{
    const json_t *label =
        json_object_get(json_object_get(app, "labels"), PLUG_LABEL_HOST_PORTS);
    return cli_find(json_object_get(app, "networks"), "name", MU_PRIVATE_NETWORK) ==
               NULL &&
           has_made_name(mapping) &&
           !plug_is_public_on_host(json_string_value(label), cli_text(mapping, "name"));
}

static bool asks_for_host_port(const struct cmp_app *a, const json_t *mapping)
{
    /* `x-muster` may have set a number. */
    bool asks = cli_integer(mapping, "hostPort") != 0;
    for (size_t i = 0; i < a->ports.count; i++) {
        const struct cmp_port *p = &a->ports.v[i];
        asks |= p->is_on_host && p->number == cli_integer(mapping, "containerPort") &&
                p->is_udp == cli_is(mapping, "protocol", "udp");
    }
    return asks;
}

/* A new label restarts the service, so only a service that needs it gets it. */
static void label_host_ports(struct cmp_app *a)
{
    MU_AUTO_BUF(names, CMP_TEXT_MAX);
    size_t i;
    const json_t *mapping, *container = json_object_get(a->json, "container");
    bool is_needed = false;
    json_array_foreach (json_object_get(container, "portMappings"), i, mapping) {
        const char *name = cli_text(mapping, "name");
        bool asks = asks_for_host_port(a, mapping);
        is_needed |= has_made_name(mapping) && asks != plug_is_public_on_host(NULL, name);
        if (asks) {
            (void)mu_buf_printf(&names, ",%s", name);
        }
    }
    if (is_needed) {
        set_port_label(a, PLUG_LABEL_HOST_PORTS, json_sprintf("%s,", mu_buf_str(&names)));
    }
}

void cmp_ports_label(struct cmp_app *a)
{
    if (!a->is_private) {
        label_host_ports(a);
    }
    for (size_t i = 0; i < a->ports.count; i++) {
        const struct cmp_port *p = &a->ports.v[i];
        if (p->written == 0) {
            continue;
        }
        mu_auto_free char *key = mu_xasprintf(LABEL_MOVED "%u", p->written);
        set_port_label(a, key, json_sprintf("%u", p->published));
    }
}

/* ---- writing ---- */

const char *cmp_port_name(struct cmp_run *r, const struct cmp_port *port)
{
    return mu_arena_printf(&r->arena, "%s-%u", port->is_udp ? "udp" : "tcp",
                           port->number);
}

static int compare_app_ports(const void *left, const void *right)
{
    const struct cmp_port *a = left, *b = right;
    return a->is_udp != b->is_udp   ? a->is_udp - b->is_udp
           : a->number != b->number ? (int)a->number - (int)b->number
                                    : (int)a->published - (int)b->published;
}

static json_t *port_mapping(struct cmp_apps *all,
                            struct cmp_app *a,
                            const struct cmp_port *port,
                            const char *name)
{
    json_t *mapping =
        json_pack("{sssi}", "name", name, "containerPort", (int)port->number);
    if (!a->is_private || port->is_on_host) {
        cmp_json_set(mapping, "hostPort",
                     json_integer(port->is_udp && !a->is_private ? port->published : 0));
    }
    if (port->is_udp) {
        cmp_json_set(mapping, "protocol", json_string("udp"));
        a->must_stop_first |= port->published != 0 && !a->is_private;
    } else if (a->aliases->count > 0 && !a->is_private) {
        json_t *labels = json_object();
        CMP_EACH(alias, a->aliases)
        {
            mu_auto_free char *key = mu_xasprintf("VIP_%zu", json_object_size(labels));
            cmp_json_set(
                labels, key,
                json_sprintf("/%s.%s:%u", alias->key, all->domain, port->number));
        }
        cmp_json_set(mapping, "labels", labels);
    }
    return mapping;
}

static void write_mapped_ports(struct cmp_apps *all, struct cmp_app *a)
{
    if (a->ports.count > 0) {
        qsort(a->ports.v, a->ports.count, sizeof(*a->ports.v), compare_app_ports);
    } else if (a->is_private) {
        /* Without the member, the app would get Marathon's default port. */
        cmp_json_set(a->container, "portMappings", json_array());
    }
    for (size_t i = 0; i < a->ports.count; i++) {
        const struct cmp_port *port = &a->ports.v[i];
        bool is_first =
            i == 0 || port[-1].number != port->number || port[-1].is_udp != port->is_udp;
        const char *name = cmp_port_name(all->r, port);
        if (is_first) {
            cmp_json_add(a->container, "portMappings", port_mapping(all, a, port, name));
        } else if (port->is_udp) {
            cmp_error(all->r, cmp_get(a->service, "ports"),
                      "%u/udp can be published only once.", port->number);
        }
        if (port->is_udp && (!a->is_private || port->published == 0)) {
            continue;
        }
        json_t *entry = json_pack("{ss}", "port", name);
        if (is_first && !port->is_udp) {
            cmp_json_set(entry, "as", json_integer(port->number));
        }
        if (port->published != 0) {
            cmp_json_set(entry, "public", json_integer(port->published));
        }
        if (port->is_loopback) {
            cmp_json_set(entry, "loopback", json_true());
        }
        if (port->is_http || port->is_udp) {
            cmp_json_set(entry, "protocol", json_string(port->is_udp ? "udp" : "http"));
        }
        cmp_json_add(a->json, "expose", entry);
    }
}

void cmp_ports_write(struct cmp_apps *all, struct cmp_app *a)
{
    if (a->is_job) {
        return;
    }
    if (a->ports.count > APP_PORTS_MAX) {
        cmp_error(all->r, a->service,
                  "'%s' has more than %d ports. Use fewer, or 'network_mode: host'.",
                  a->service->key, APP_PORTS_MAX);
    } else if (cmp_has_address(a)) {
        write_mapped_ports(all, a);
    } else if (cmp_is(a->service, "network_mode", "host")) {
        cmp_json_set(a->json, "portDefinitions", json_array());
        a->must_stop_first = true;
    }
    for (int i = 0; i < 2 && !cmp_has_address(a); i++) {
        const struct cmp_node *ports = cmp_get(a->service, i == 0 ? "ports" : "expose");
        if (ports != NULL) {
            cmp_warn(all->r, ports, "'%s' has no effect with this 'network_mode'.",
                     ports->key);
        }
    }
    if (a->is_private) {
        CMP_EACH(alias, a->aliases)
        {
            cmp_json_add(a->json, "aliases", json_string(alias->key));
        }
    } else if (a->named_at != NULL && json_object_get(a->json, "expose") == NULL &&
               (!all->is_private || cmp_has_address(a))) {
        cmp_warn(all->r, a->named_at,
                 "The name '%s' does not resolve, because no port of that service is "
                 "known. If others connect to it, %s.",
                 a->service->key,
                 cmp_has_address(a) ? "give it 'expose: [PORT]'"
                                    : "remove its 'network_mode'");
    }
}
