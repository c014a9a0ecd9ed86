#include "codec_labels.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>

#include <jansson.h>

#include <muster/buf.h>

#include "apps/app_ports.h"
#include "base/alloc.h"
#include "base/parse.h"
#include "services/traffic/site.h"

#define LABEL_PREFIX "traefik."
#define NAME_LIMIT 100
#define ID_LIMIT 512 /* a key of YAML has at most 1,024 characters */
#define PROBLEMS_LIMIT 20
#define BROKEN "!" /* the member that marks an object as left out */

struct translation {
    const struct mu_app *app;
    struct mu_strings *problems;
    size_t problem_count;
    char *prefix;                   /* "shop_web__" for /shop/web. No id has a '_' */
    enum traefik_protocol protocol; /* of the sections that are being checked */
    /* From the names in the labels, in lower case, to the objects. */
    json_t *sections[TRAEFIK_PROTOCOLS][TRAEFIK_SECTIONS];
    struct traefik_part *part;
};

/* Returns false, for the caller's convenience. */
static MU_PRINTF(2, 3) bool complain(struct translation *t, const char *fmt, ...)
{
    char text[640];
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap); /* the formats limit their values */
    va_end(ap);
    if (t->problem_count++ < PROBLEMS_LIMIT) {
        mu_strings_add(t->problems, text);
    }
    return false;
}

static json_t *object_at(json_t *parent, const char *key, size_t len)
{
    if (json_object_getn(parent, key, len) == NULL) {
        json_object_setn_new(parent, key, len, json_object());
    }
    return json_object_getn(parent, key, len);
}

static bool is_broken(const json_t *object)
{
    return json_object_get(object, BROKEN) != NULL;
}

/* ---- reading the labels ---- */

static json_t *parse_list(const char *text)
{
    json_t *list = json_array();
    while (*(text += strspn(text, ", ")) != '\0') {
        size_t len = strcspn(text, ","), kept = len;
        while (text[kept - 1] == ' ') {
            kept--;
        }
        json_array_append_new(list, json_stringn(text, kept));
        text += len;
    }
    return list;
}

/* Returns NULL for a bad value, and says in *out_wanted what a good one is. */
static json_t *
parse_value(enum traefik_type type, const char *text, const char **out_wanted)
{
    int64_t n = 0;
    *out_wanted = "a text without control characters";
    switch (type) {
    case TRAEFIK_TEXT:
        return traefik_is_text(text) ? json_string(text) : NULL;
    case TRAEFIK_LIST:
        return traefik_is_text(text) ? parse_list(text) : NULL;
    case TRAEFIK_FLAG:
    case TRAEFIK_OBJECT:
        *out_wanted = "true or false";
        return traefik_parse_flag(text) >= 0 ? json_boolean(traefik_parse_flag(text))
                                             : NULL;
    case TRAEFIK_COUNT:
    case TRAEFIK_NUMBER:
        *out_wanted =
            type == TRAEFIK_COUNT ? "a whole number from 0 on" : "a whole number";
        return mu_parse_i64(text, &n, NULL) == 0 && (n >= 0 || type == TRAEFIK_NUMBER)
                   ? json_integer(n)
                   : NULL;
    case TRAEFIK_DURATION:
        *out_wanted = "a duration such as 10s";
        return traefik_is_duration(text) ? json_string(text) : NULL;
    }
    return NULL;
}

/* Takes the value. An empty list or object would be an error for Traefik in most places,
 * so the objects on the path are made only for a value that says something. */
static void set_member(json_t *o, const char *path, enum traefik_type type, json_t *value)
{
    if ((type == TRAEFIK_OBJECT && json_is_false(value)) ||
        (type == TRAEFIK_LIST && json_array_size(value) == 0)) {
        json_decref(value);
        return;
    }
    for (size_t len; path[len = strcspn(path, ".")] != '\0'; path += len + 1) {
        o = object_at(o, path, len);
    }
    if (type == TRAEFIK_OBJECT) {
        object_at(o, path, strlen(path));
    } else {
        json_object_set_new(o, path, value);
    }
}

/* If the text begins with one of the words and a dot, skip both and return its index. */
static int skip_word(const char **text, const char *const *words, int count)
{
    for (int k = 0; k < count; k++) {
        size_t len = strlen(words[k]);
        if (strncasecmp(*text, words[k], len) == 0 && (*text)[len] == '.') {
            *text += len + 1;
            return k;
        }
    }
    return -1;
}

static bool read_name(const char *text, size_t len, char out[NAME_LIMIT + 1])
{
    for (size_t k = 0; k < len; k++) {
        if (k == NAME_LIMIT ||
            (!isalnum((unsigned char)text[k]) && !strchr("-_", text[k]))) {
            return false;
        }
        out[k] = (char)tolower((unsigned char)text[k]);
    }
    out[len] = '\0';
    return len > 0;
}

static void read_label(struct translation *t, const char *key, const char *value)
{
    const char *rest = key + strlen(LABEL_PREFIX), *wanted = NULL;
    char name[NAME_LIMIT + 1], path[TRAEFIK_PATH_MAX];
    int protocol = skip_word(&rest, traefik_protocols, TRAEFIK_PROTOCOLS);
    int section =
        protocol < 0 ? -1 : skip_word(&rest, traefik_sections, TRAEFIK_SECTIONS);
    size_t len = strcspn(rest, ".");
    if (section < 0 || !read_name(rest, len, name)) {
        complain(
            t,
            "The label '%.200s' is left out. Labels for Traefik 3 have the form "
            "traefik.http.routers.NAME.MEMBER, also with tcp, services and middlewares.",
            key);
        return;
    }
    json_t *object = object_at(t->sections[protocol][section], name, len);
    enum traefik_type type =
        traefik_find_member(protocol, section, rest + len + (rest[len] == '.'), path);
    json_t *parsed = type != 0 ? parse_value(type, value, &wanted) : NULL;
    if (parsed != NULL) {
        set_member(object, path, type, parsed);
        return;
    }
    static const char *const losses[] = {" with its middleware", " with its router", ""};
    complain(t, "The label '%.200s' is left out%s, because %s%s.", key, losses[section],
             type != 0 ? "its value is not "
                       : "Muster does not pass this field to Traefik",
             type != 0 ? wanted : "");
    if (section != TRAEFIK_SERVICES) {
        json_object_set_new(object, BROKEN, json_true());
    }
}

/* Returns false if the app does not want Traefik. */
static bool read_labels(struct translation *t)
{
    const struct mu_pairs *labels = &t->app->labels;
    for (size_t k = 0; k < labels->count; k++) {
        if (strcasecmp(labels->v[k].key, LABEL_PREFIX "enable") != 0) {
            continue;
        }
        int flag = traefik_parse_flag(labels->v[k].value);
        if (flag != 1) {
            return flag < 0 &&
                   complain(t, "Traefik gets nothing of this app, because the "
                               "label traefik.enable is not true or false.");
        }
    }
    for (size_t k = 0; k < labels->count; k++) {
        const char *key = labels->v[k].key;
        if (strncasecmp(key, LABEL_PREFIX, strlen(LABEL_PREFIX)) == 0 &&
            strcasecmp(key, LABEL_PREFIX "enable") != 0) {
            read_label(t, key, labels->v[k].value);
        }
    }
    return true;
}

/* ---- `expose` ---- */

/* Traefik would serve such an app wrongly, or to all clients. */
static bool needs_gateway(const struct mu_app *app)
{
    bool needs = false;
    for (size_t k = 0; !needs && k < app->exposed_count; k++) {
        const char *protocol = app->exposed[k].protocol;
        needs = plug_site_get(app, k, "allowFrom") != NULL ||
                plug_site_get(app, k, "basicAuth") != NULL ||
                plug_site_get(app, k, "stripPath") != NULL ||
                plug_site_get(app, k, "requestsPerMinute") != NULL ||
                plug_site_get(app, k, "responseHeaders") != NULL ||
                (protocol != NULL && strcmp(protocol, "http2") == 0);
    }
    return needs;
}

/* The names have a dot, which those from labels cannot have. */
static void read_route(struct translation *t, size_t index)
{
    const struct mu_exposed *e = &t->app->exposed[index];
    int port = plug_exposed_port(t->app, e);
    if (e->host == NULL || port < 0) {
        return;
    }
    char name[32], service[32];
    (void)snprintf(name, sizeof(name), "expose.%zu", index);
    (void)snprintf(service, sizeof(service), "port.%d", port);
    json_t *router =
        object_at(t->sections[TRAEFIK_HTTP][TRAEFIK_ROUTERS], name, strlen(name));
    MU_AUTO_BUF(rule, 4096); /* routes.h limits the host and the path */
    if (e->host[0] == '*') {
        mu_buf_printf(&rule, "HostRegexp(`^[^.]+\\Q%s\\E$`)", e->host + 1);
        /* An exact name must win. Its priority is the length of its rule, at least 9. */
        int priority = 1;
        for (const char *c = e->path; c != NULL && *c != '\0' && priority < 8; c++) {
            priority += *c == '/';
        }
        json_object_set_new(router, "priority", json_integer(priority));
    } else {
        mu_buf_printf(&rule, "Host(`%s`)", e->host);
    }
    if (e->path != NULL) {
        mu_buf_printf(&rule, " && (Path(`%s`) || PathPrefix(`%s/`))", e->path, e->path);
    }
    json_object_set_new(router, "rule", json_string(rule.data));
    json_object_set_new(router, "service", json_string(service));
    set_member(
        object_at(t->sections[TRAEFIK_HTTP][TRAEFIK_SERVICES], service, strlen(service)),
        "index", TRAEFIK_COUNT, json_integer(port));
}

/* ---- checking the objects ---- */

static json_t *section_of(const struct translation *t, enum traefik_section section)
{
    return t->sections[t->protocol][section];
}

/* Replace the name in `reference` by the one that Traefik gets. Returns false if the app
 * has no usable object of that name. */
static bool
resolve(struct translation *t, enum traefik_section section, json_t *reference)
{
    /* Labels that come from other providers often name the app's own objects so. */
    static const char *const own[] = {"", "@http", "@docker", "@swarm", "@marathon"};
    mu_auto_free char *name = mu_xstrdup(json_string_value(reference));
    char *provider = name + strcspn(name, "@");
    size_t k = 0;
    while (k < MU_COUNT_OF(own) && strcmp(provider, own[k]) != 0) {
        k++;
    }
    if (k == MU_COUNT_OF(own)) {
        /* Services such as api@internal would show the secrets of all apps. */
        return section == TRAEFIK_MIDDLEWARES ? strcmp(provider, "@file") == 0
                                              : strcmp(name, "noop@internal") == 0;
    }
    *provider = '\0';
    for (char *c = name; *c != '\0'; c++) {
        *c = (char)tolower((unsigned char)*c);
    }
    const json_t *object = json_object_get(section_of(t, section), name);
    mu_auto_free char *full = mu_xasprintf("%s%s", t->prefix, name);
    return object != NULL && !is_broken(object) && json_string_set(reference, full) == 0;
}

/* Resolve the members "service" and "middlewares" of `o`, which may be NULL. */
static bool
resolve_all(struct translation *t, const char *kind, const char *name, json_t *o)
{
    json_t *service = json_object_get(o, "service"), *item;
    if (service != NULL && !resolve(t, TRAEFIK_SERVICES, service)) {
        return complain(t,
                        "Traefik's %s '%s' is left out, because the labels of this app "
                        "give no usable service '%.100s'.",
                        kind, name, json_string_value(service));
    }
    size_t k;
    json_array_foreach (json_object_get(o, "middlewares"), k, item) {
        if (!resolve(t, TRAEFIK_MIDDLEWARES, item)) {
            return complain(
                t,
                "Traefik's %s '%s' is left out, because the labels of this app "
                "give no usable middleware '%.100s'. Apps share only "
                "middlewares of Traefik's own files, as NAME@file.",
                kind, name, json_string_value(item));
        }
    }
    return true;
}

/* `text` is a port's name, its container port or its service port. NULL: the first. */
static int find_port(const struct mu_app *app, const char *text)
{
    uint64_t number = 0;
    if (text != NULL && (mu_parse_u64(text, &number, NULL) != 0 || number == 0)) {
        return plug_port_find(app, text);
    }
    int found = -1;
    for (size_t k = 0; k < plug_port_count(app); k++) {
        struct plug_port p = plug_port_at(app, k);
        if (p.has_tcp && (text == NULL || p.container_port == number)) {
            return (int)k;
        }
        found = p.has_tcp && p.service_port == number ? (int)k : found;
    }
    return found;
}

static char *members_text(const json_t *object)
{
    return json_object_size(object) > 0 ? json_dumps(object, JSON_COMPACT | JSON_EMBED)
                                        : NULL;
}

static bool check_service(struct translation *t, const char *name, json_t *o)
{
    static const char *const schemes[] = {"http", "https", "h2c"};
    json_t *balancer = json_object_get(o, "loadBalancer");
    const json_t *server = json_object_get(balancer, "server");
    const json_t *index = json_object_get(o, "index");
    const char *port = json_string_value(json_object_get(server, "port"));
    const char *scheme = json_string_value(json_object_get(server, "scheme"));
    int found = index != NULL ? (int)json_integer_value(index) : find_port(t->app, port);
    if (found < 0) {
        return complain(
            t,
            "Traefik's service '%s' is left out, because the app has no such TCP "
            "port. Set its loadbalancer.server.port to the name, the container "
            "port or the service port of one of the app's ports.",
            name);
    }
    size_t k = 0;
    while (scheme != NULL && strcasecmp(scheme, schemes[k]) != 0) {
        if (++k == MU_COUNT_OF(schemes)) {
            return complain(
                t,
                "Traefik's service '%s' is left out, because its scheme is not "
                "http, https or h2c.",
                name);
        }
    }
    json_object_del(balancer, "server");
    struct traefik_part *p = t->part;
    p->services =
        mu_xrealloc_array(p->services, p->service_count + 1, sizeof(*p->services));
    p->services[p->service_count++] =
        (struct traefik_service){t->protocol, mu_xasprintf("%s%s", t->prefix, name),
                                 (size_t)found, schemes[k], members_text(balancer)};
    return true;
}

static bool check_middleware(struct translation *t, const char *name, json_t *o)
{
    if (json_object_size(o) != 1) {
        return complain(
            t,
            "Traefik's middleware '%s' is left out, because it must have exactly "
            "one type, such as basicauth.",
            name);
    }
    /* Traefik 3.7 panics at a list of passwords without users, and then applies nothing.
     */
    const json_t *passwords = json_object_get(o, "basicAuth");
    passwords = passwords != NULL ? passwords : json_object_get(o, "digestAuth");
    if (passwords != NULL && json_object_get(passwords, "users") == NULL) {
        return complain(
            t, "Traefik's middleware '%s' is left out, because it has no users.", name);
    }
    json_t *chain = json_object_get(o, "chain"), *item;
    if (!resolve_all(t, "middleware", name, chain) ||
        !resolve_all(t, "middleware", name, json_object_get(o, "errors"))) {
        return false;
    }
    /* Traefik builds each use of a middleware anew, so a few chains of chains could keep
     * it busy for ever. */
    size_t k;
    json_array_foreach (json_object_get(chain, "middlewares"), k, item) {
        const char *full = json_string_value(item);
        const json_t *inner = strchr(full, '@') != NULL
                                  ? NULL
                                  : json_object_get(section_of(t, TRAEFIK_MIDDLEWARES),
                                                    full + strlen(t->prefix));
        if (json_object_get(inner, "chain") != NULL) {
            return complain(
                t,
                "Traefik's middleware '%s' is left out, because it is a chain "
                "that contains a chain. List all middlewares in one chain.",
                name);
        }
    }
    return true;
}

static bool check_router(struct translation *t, const char *name, json_t *o)
{
    json_t *services = section_of(t, TRAEFIK_SERVICES);
    if (json_string_length(json_object_get(o, "rule")) == 0) {
        return complain(t, "Traefik's router '%s' is left out, because it has no rule.",
                        name);
    }
    if (json_object_get(o, "service") == NULL) {
        if (json_object_size(services) != 1) {
            return complain(t,
                            "Traefik's router '%s' is left out, because the app has "
                            "several services. Name one in the router's field service.",
                            name);
        }
        json_object_set_new(
            o, "service", json_string(json_object_iter_key(json_object_iter(services))));
    }
    json_t *tls = json_object_get(o, "tls"), *domain;
    if (json_object_get(tls, "domains") != NULL) {
        json_t *list = json_array();
        const char *index;
        json_object_foreach (json_object_get(tls, "domains"), index, domain) {
            json_array_append(list, domain);
        }
        json_object_set_new(tls, "domains", list);
    }
    return resolve_all(t, "router", name, o);
}

/* Returns the good objects under their full names, as members_text(). */
static char *check_section(struct translation *t,
                           enum traefik_section section,
                           bool (*check)(struct translation *, const char *, json_t *))
{
    json_t *good = json_object(), *o;
    const char *name;
    json_object_foreach (section_of(t, section), name, o) {
        if (is_broken(o) || !check(t, name, o)) {
            json_object_set_new(o, BROKEN, json_true());
        } else {
            mu_auto_free char *full = mu_xasprintf("%s%s", t->prefix, name);
            json_object_set(good, full, o);
        }
    }
    char *text = members_text(good);
    json_decref(good);
    return text;
}

static void check_protocol(struct translation *t)
{
    json_t *services = section_of(t, TRAEFIK_SERVICES);
    if (json_object_size(section_of(t, TRAEFIK_ROUTERS)) == 0) {
        if (json_object_size(services) +
                json_object_size(section_of(t, TRAEFIK_MIDDLEWARES)) >
            0) {
            complain(t,
                     "Traefik sends this app no %s traffic, because its labels have no "
                     "router. Add the label traefik.%s.routers.NAME.rule.",
                     traefik_protocols[t->protocol], traefik_protocols[t->protocol]);
        }
        return;
    }
    if (json_object_size(services) == 0) {
        object_at(services, "default", strlen("default"));
    }
    char **texts = t->part->texts[t->protocol];
    free(check_section(t, TRAEFIK_SERVICES, check_service));
    texts[TRAEFIK_MIDDLEWARES] = check_section(t, TRAEFIK_MIDDLEWARES, check_middleware);
    texts[TRAEFIK_ROUTERS] = check_section(t, TRAEFIK_ROUTERS, check_router);
}

static void translate(struct translation *t)
{
    if (!read_labels(t)) {
        return;
    }
    /* A router from `expose` would be a way around the middlewares of the labels. */
    size_t labelled = 0;
    for (size_t s = 0; s < TRAEFIK_SECTIONS; s++) {
        labelled += json_object_size(t->sections[TRAEFIK_HTTP][s]);
    }
    bool has_routes = labelled == 0 && !needs_gateway(t->app);
    for (size_t k = 0; has_routes && k < t->app->exposed_count; k++) {
        read_route(t, k);
    }
    for (t->protocol = TRAEFIK_HTTP; t->protocol < TRAEFIK_PROTOCOLS; t->protocol++) {
        check_protocol(t);
    }
}

bool traefik_has_labels(const struct mu_app *app)
{
    for (size_t k = 0; k < app->labels.count; k++) {
        if (strncasecmp(app->labels.v[k].key, LABEL_PREFIX, strlen(LABEL_PREFIX)) == 0) {
            return true;
        }
    }
    return false;
}

struct traefik_part *traefik_part_create(const struct mu_app *app,
                                         struct mu_strings *problems)
{
    if (app->exposed_count == 0 && !traefik_has_labels(app)) {
        return NULL;
    }
    struct translation t = {.app = app, .problems = problems};
    t.part = MU_NEW(struct traefik_part);
    t.prefix = mu_xasprintf("%s__", app->id + (app->id[0] == '/'));
    for (char *c = t.prefix; (c = strchr(c, '/')) != NULL;) {
        *c = '_';
    }
    for (size_t k = 0; k < (size_t)TRAEFIK_PROTOCOLS * TRAEFIK_SECTIONS; k++) {
        t.sections[k / TRAEFIK_SECTIONS][k % TRAEFIK_SECTIONS] = json_object();
    }
    translate(&t);
    bool has_router = t.part->texts[TRAEFIK_HTTP][TRAEFIK_ROUTERS] != NULL ||
                      t.part->texts[TRAEFIK_TCP][TRAEFIK_ROUTERS] != NULL;
    if (has_router && strlen(t.prefix) > ID_LIMIT) {
        has_router =
            complain(&t, "The app's id is too long for Traefik. Use a shorter one.");
    }
    for (size_t k = 0; k < (size_t)TRAEFIK_PROTOCOLS * TRAEFIK_SECTIONS; k++) {
        json_decref(t.sections[k / TRAEFIK_SECTIONS][k % TRAEFIK_SECTIONS]);
    }
    free(t.prefix);
    if (!has_router) {
        traefik_part_destroy(mu_steal(&t.part));
    }
    return t.part;
}

void traefik_part_destroy(struct traefik_part *p)
{
    if (p == NULL) {
        return;
    }
    for (size_t k = 0; k < TRAEFIK_PROTOCOLS; k++) {
        free(p->texts[k][TRAEFIK_MIDDLEWARES]);
        free(p->texts[k][TRAEFIK_ROUTERS]);
    }
    for (size_t k = 0; k < p->service_count; k++) {
        free(p->services[k].name);
        free(p->services[k].members);
    }
    free(p->services);
    free(p);
}
