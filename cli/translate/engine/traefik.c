/* See traefik.h. */
#include "cli/translate/engine/traefik.h"

#include <ctype.h>
#include <fnmatch.h>
#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/translate/values.h"
#include "os/beyond_posix.h"

enum { RULE_DEPTH_MAX = 8, RULE_SITES_MAX = 64 };

static const char *const label_keys[] = {"labels", "deploy.labels"};

/* The value of the first label that matches the pattern, or NULL. */
static const char *traefik_label(const struct cmp_node *service, const char *pattern)
{
    for (size_t i = 0; i < MU_COUNT_OF(label_keys); i++) {
        CMP_EACH(label, cmp_get(service, label_keys[i]))
        {
            if (fnmatch(pattern, label->key, FNM_CASEFOLD) == 0) {
                return label->text;
            }
        }
    }
    return NULL;
}

bool cmp_traefik_owns(const struct cmp_node *label)
{
    return strncasecmp(label->key, "traefik.", strlen("traefik.")) == 0;
}

static bool is_routed(const struct cmp_app *a)
{
    const char *enable = traefik_label(a->service, "traefik.enable");
    return traefik_label(a->service, "traefik.*") != NULL &&
           (enable == NULL || strcasecmp(enable, "false") != 0);
}

/* ---- rules ---- */

/* A rule becomes a list of alternatives, each with a "host", a "path" or both. The
 * functions return a new list, or NULL if `expose` cannot say the same. */

static bool take_word(const char **at, const char *word)
{
    *at += strspn(*at, " \t\n");
    bool is_there = strncasecmp(*at, word, strlen(word)) == 0;
    *at += is_there ? strlen(word) : 0;
    return is_there;
}

static json_t *read_matcher(const char **at)
{
    const char *member = take_word(at, "Host(")         ? "host"
                         : take_word(at, "PathPrefix(") ? "path"
                                                        : NULL;
    json_auto_t *sites = json_array();
    do {
        if (member == NULL || (!take_word(at, "`") && !take_word(at, "\""))) {
            return NULL;
        }
        size_t len = strcspn(*at, "`\"{");
        mu_auto_free char *text = mu_xstrndup(*at, len);
        for (char *c = text; *c != '\0' && strcmp(member, "host") == 0; c++) {
            *c = (char)tolower((unsigned char)*c);
        }
        if (len > 0 && text[len - 1] == '/') {
            text[len - 1] = '\0';
        }
        *at += len + ((*at)[len] != '\0');
        (void)json_array_append_new(
            sites, json_pack("{ss*}", member, text[0] != '\0' ? text : NULL));
    } while (take_word(at, ",") && json_array_size(sites) < RULE_SITES_MAX);
    return take_word(at, ")") ? json_incref(sites) : NULL;
}

static json_t *sites_of_both(const json_t *left, const json_t *right)
{
    json_auto_t *sites = json_array();
    size_t i, k;
    json_t *x, *y;
    json_array_foreach (left, i, x) {
        json_array_foreach (right, k, y) {
            json_auto_t *site = json_copy(x);
            (void)json_object_update(site, y);
            if (json_object_size(site) < json_object_size(x) + json_object_size(y) ||
                json_array_size(sites) == RULE_SITES_MAX) {
                return NULL;
            }
            (void)json_array_append(sites, site);
        }
    }
    return json_array_size(sites) > 0 ? json_incref(sites) : NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): the depth is limited */
static json_t *read_rule(const char **at, unsigned depth)
{
    json_auto_t *sites = json_array();
    do {
        json_auto_t *term = json_pack("[{}]");
        do {
            bool is_group = depth < RULE_DEPTH_MAX && take_word(at, "(");
            json_auto_t *next = is_group ? read_rule(at, depth + 1) : read_matcher(at);
            json_auto_t *earlier = term;
            term = sites_of_both(earlier, next);
            if (term == NULL || (is_group && !take_word(at, ")"))) {
                return NULL;
            }
        } while (take_word(at, "&&"));
        (void)json_array_extend(sites, term);
    } while (json_array_size(sites) < RULE_SITES_MAX && take_word(at, "||"));
    return json_incref(sites);
}

/* ---- routers ---- */

struct traefik_advice {
    const struct cmp_apps *all;
    const struct cmp_app *a;
    json_t *entries; /* of `expose`, by host and path */
    json_t *remarks; /* the keys are sentences */
    size_t routers;
};

static void add_remark(struct traefik_advice *v, json_t *sentence)
{
    (void)json_object_set_new(v->remarks, json_string_value(sentence), json_true());
    json_decref(sentence);
}

/* A setting of a router, service or middleware. Other services may define a middleware.
 */
static const char *http_setting(const struct traefik_advice *v,
                                const char *kind,
                                const char *name,
                                const char *rest)
{
    mu_auto_free char *pattern = mu_xasprintf("traefik.http.%s.%.*s.%s", kind,
                                              (int)strcspn(name, "@"), name, rest);
    const char *value = traefik_label(v->a->service, pattern);
    for (size_t i = 0;
         value == NULL && strcmp(kind, "middlewares") == 0 && i < v->all->count; i++) {
        value = traefik_label(v->all->v[i].service, pattern);
    }
    return value;
}

/* Split a text, which may be NULL, at its commas. */
static json_t *comma_list(const char *text)
{
    json_t *list = json_array();
    while (text != NULL && *(text += strspn(text, ", ")) != '\0' &&
           json_array_size(list) < RULE_SITES_MAX) {
        (void)json_array_append_new(list, json_stringn(text, strcspn(text, ", ")));
        text += strcspn(text, ", ");
    }
    return list;
}

static void add_middleware(struct traefik_advice *v, const char *name, json_t *entry)
{
    const char *prefix = http_setting(v, "middlewares", name, "stripprefix.prefixes");
    const char *ranges = http_setting(v, "middlewares", name, "ip*list.sourcerange");
    const char *scheme = http_setting(v, "middlewares", name, "redirectscheme.scheme");
    if (prefix != NULL && cli_is(entry, "path", prefix)) {
        cmp_json_set(entry, "stripPath", json_true());
    } else if (ranges != NULL) {
        cmp_json_set(entry, "allowFrom", comma_list(ranges));
    } else if (scheme != NULL && strcmp(scheme, "https") == 0) {
        cmp_json_set(entry, "https", json_string("redirect"));
    } else {
        add_remark(
            v, json_sprintf(
                   "The gateways lack the middleware '%s', and would serve without it.",
                   name));
    }
}

/* Without a label, Traefik takes the lowest port. Returns 0 if there is none. */
static unsigned routed_port(struct traefik_advice *v, const char *service)
{
    const char *text = http_setting(v, "services", service, "loadbalancer.server.port");
    struct cmp_range named = {0, 0};
    if (text != NULL && !cmp_parse_range(text, &named)) {
        return 0;
    }
    for (size_t i = 0; i < v->a->ports.count; i++) {
        const struct cmp_port *p = &v->a->ports.v[i];
        if (!p->is_udp && (text == NULL || p->number == named.first)) {
            return p->number;
        }
    }
    if (named.first != 0) {
        add_remark(
            v, json_sprintf("Also add %u to the service's own 'expose'.", named.first));
    }
    return named.first;
}

/* Returns false if some requests of the router get no entry. */
static bool add_router(struct traefik_advice *v, const char *name, const char *rule)
{
    const char *service = http_setting(v, "routers", name, "service");
    service = service != NULL ? service : "*";
    const char *scheme =
        http_setting(v, "services", service, "loadbalancer.server.scheme");
    json_auto_t *sites = read_rule(&rule, 0);
    json_auto_t *middlewares =
        comma_list(http_setting(v, "routers", name, "middlewares"));
    unsigned port = routed_port(v, service);
    if (sites == NULL || rule[0] != '\0' || port == 0 ||
        strstr(service, "@internal") != NULL ||
        (scheme != NULL && strcmp(scheme, "http") != 0)) {
        return false;
    }
    size_t i, k;
    json_t *site, *middleware;
    json_array_foreach (sites, i, site) {
        if (json_object_get(site, "host") == NULL ||
            json_object_size(v->entries) == RULE_SITES_MAX) {
            return false;
        }
        /* A site often has one router for HTTP and one for HTTPS. */
        mu_auto_free char *key =
            mu_xasprintf("%s%s", cli_text(site, "host"), cli_text(site, "path"));
        if (json_object_get(v->entries, key) == NULL) {
            cmp_json_set(v->entries, key,
                         json_pack("{so}", "port", json_sprintf("tcp-%u", port)));
        }
        json_t *entry = json_object_get(v->entries, key);
        (void)json_object_update(entry, site);
        json_array_foreach (middlewares, k, middleware) {
            add_middleware(v, json_string_value(middleware), entry);
        }
    }
    return true;
}

static void read_router_label(struct traefik_advice *v, const struct cmp_node *label)
{
    if (fnmatch("traefik.*.rule", label->key, FNM_CASEFOLD) != 0) {
        return;
    }
    const char *rest = label->key;
    bool is_http = take_word(&rest, "traefik.http.routers.");
    mu_auto_free char *name = mu_xstrndup(rest, strcspn(rest, "."));
    if (!is_http || ++v->routers > RULE_SITES_MAX || !add_router(v, name, label->text)) {
        add_remark(v, json_sprintf("The gateways have nothing like '%s'.", label->key));
    }
}

static void advise_gateways(struct cmp_apps *all, const struct cmp_app *a)
{
    json_auto_t *entries = json_object();
    json_auto_t *remarks = json_object();
    struct traefik_advice v = {
        .all = all, .a = a, .entries = entries, .remarks = remarks};
    for (size_t i = 0; i < MU_COUNT_OF(label_keys); i++) {
        CMP_EACH(label, cmp_get(a->service, label_keys[i]))
        {
            read_router_label(&v, label);
        }
    }
    MU_AUTO_BUF(text, CMP_TEXT_MAX);
    const char *key;
    json_t *value;
    json_auto_t *own = json_object();
    json_object_foreach (entries, key, value) {
        cmp_json_add(own, "expose", json_incref(value));
    }
    if (json_object_size(own) > 0) {
        mu_auto_free char *line = json_dumps(own, 0);
        (void)mu_buf_printf(&text,
                            "Muster's gateways reach all hosts. Free their ports 80 and "
                            "443, and give the service 'x-muster: %s'.",
                            line);
    } else {
        (void)mu_buf_puts(&text, "Keep both on one host with 'deploy.placement'.");
    }
    json_object_foreach (remarks, key, value) {
        (void)mu_buf_printf(&text, " %s", key);
    }
    cmp_warn(all->r, a->service, "Traefik finds '%s' only on its own host. %s",
             a->service->key, mu_buf_str(&text));
}

static void warn_of_swarm_provider(struct cmp_run *r, const struct cmp_node *settings)
{
    CMP_EACH(n, settings)
    {
        const char *name = n->key != NULL ? n->key : n->text;
        if ((fnmatch("*providers[._]swarm*", name, FNM_CASEFOLD) == 0 ||
             os_find_caseless(name, "swarmmode") != NULL) &&
            (strstr(n->text, "false") == NULL ||
             os_find_caseless(name, "exposedbydefault") != NULL)) {
            cmp_warn(r, n,
                     "There is no Swarm for Traefik to ask. Use 'providers.docker' "
                     "without 'swarmMode', which also sees the 'deploy.labels' here.");
            return;
        }
    }
}

void cmp_traefik_advise(struct cmp_apps *all, const struct cmp_app *a)
{
    const char *image = cmp_text(a->service, "image", ""), *slash = strrchr(image, '/');
    image = slash != NULL ? slash + 1 : image;
    if (cmp_begins(image, "traefik") && strcspn(image, ":@") == strlen("traefik")) {
        warn_of_swarm_provider(all->r, cmp_get(a->service, "command"));
        warn_of_swarm_provider(all->r, cmp_get(a->service, "environment"));
    } else if (all->cluster->host_count > 1 && is_routed(a) &&
               cmp_get(a->service, "x-muster.expose") == NULL) {
        advise_gateways(all, a);
    }
}
