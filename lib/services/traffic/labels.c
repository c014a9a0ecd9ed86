/* See labels.h. */
#include "services/traffic/labels.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <strings.h>

#include "apps/app_ports.h"
#include "base/parse.h"
#include "containers/docker_options.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "services/traffic/names.h"
#include "services/traffic/site.h"

static void
complain(struct mu_strings *problems, const struct mu_pair *label, const char *why)
{
    enum { PROBLEMS_MAX = 32 };
    if (problems != NULL && problems->count < PROBLEMS_MAX) {
        /* A text that is cut could end inside a character. */
        char *text = plug_format(
            "The label %s %s",
            strlen(label->key) <= 100 ? label->key : "with a very long name", why);
        mu_strings_add(problems, text);
        free(text);
    }
}

static bool parse_port(const char *text, uint16_t *out)
{
    uint64_t n = 0;
    if (mu_parse_u64(text, &n, NULL) < 0 || n == 0 || n > UINT16_MAX) {
        return false;
    }
    *out = (uint16_t)n;
    return true;
}

/* Host names have no case, and a dot at the end changes nothing. */
static bool settle_host(char *host)
{
    size_t len = strlen(host);
    for (size_t i = 0; i < len; i++) {
        host[i] = (char)tolower((unsigned char)host[i]);
    }
    if (len > 1 && host[len - 1] == '.') {
        host[len - 1] = '\0';
    }
    return plug_is_route_host(host);
}

/* ---- marathon-lb ---- */

enum lb_key {
    LB_GROUP,
    LB_ENABLED,
    LB_VHOST,
    LB_PATH,
    LB_PORT,
    LB_MODE,
    LB_STICKY,
    LB_HTTPS,
    LB_KEYS
};
static const char *const lb_keys[LB_KEYS] = {
    "GROUP", "ENABLED", "VHOST", "PATH", "PORT", "MODE", "STICKY", "REDIRECT_TO_HTTPS"};

static const char not_a_feature[] =
    "has no effect, because the gateways do not have that feature of marathon-lb.";

static void find_lb_labels(const struct mu_app *app,
                           size_t index,
                           const struct mu_pair **out,
                           struct mu_strings *problems)
{
    char prefix[40];
    size_t len = (size_t)snprintf(prefix, sizeof(prefix), "HAPROXY_%zu_", index);
    for (size_t i = 0; i < app->labels.count; i++) {
        const struct mu_pair *label = &app->labels.v[i];
        if (out[LB_GROUP] == NULL && strcmp(label->key, "HAPROXY_GROUP") == 0) {
            out[LB_GROUP] = label;
        }
        if (strncmp(label->key, prefix, len) != 0) {
            continue;
        }
        size_t k = 0;
        while (k < LB_KEYS && strcmp(label->key + len, lb_keys[k]) != 0) {
            k++;
        }
        if (k < LB_KEYS) {
            out[k] = label;
        } else {
            complain(problems, label, not_a_feature);
        }
    }
}

void plug_lb_find_strays(const struct mu_app *app, struct mu_strings *problems)
{
    static const char prefix[] = "HAPROXY_";
    for (size_t i = 0; i < app->labels.count; i++) {
        const struct mu_pair *label = &app->labels.v[i];
        if (strncmp(label->key, prefix, strlen(prefix)) != 0) {
            continue;
        }
        const char *rest = label->key + strlen(prefix);
        size_t digits = strspn(rest, "0123456789");
        if (digits == 0 || rest[digits] != '_') {
            complain(strcmp(rest, "GROUP") != 0 ? problems : NULL, label, not_a_feature);
        } else if ((digits > 1 && rest[0] == '0') || digits > 9 ||
                   plug_scan_u64(&rest) >= plug_port_count(app)) {
            complain(problems, label,
                     "has no effect, because no port has that index. The first has 0.");
        }
    }
}

/* marathon-lb takes each unknown word for false. */
static bool is_true_label(const struct mu_pair *label, struct mu_strings *problems)
{
    static const char *const words[] = {"true", "t", "yes", "y", "false", "f", "no", "n"};
    if (label == NULL) {
        return false;
    }
    for (size_t i = 0; i < PLUG_COUNT_OF(words); i++) {
        if (strcasecmp(label->value, words[i]) == 0) {
            return i < PLUG_COUNT_OF(words) / 2;
        }
    }
    complain(problems, label, "must be true or false, and counts as false.");
    return false;
}

/* These labels say something only about the addresses that marathon-lb would serve. */
static void complain_of_idle(const struct mu_pair **labels,
                             const char *why,
                             struct mu_strings *problems)
{
    for (size_t k = LB_VHOST; k <= LB_MODE; k++) {
        if (labels[k] != NULL) {
            complain(problems, labels[k], why);
        }
    }
}

static bool settle_group(char *group)
{
    size_t len = strspn(
        group, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._");
    return (len <= PLUG_HOST_PART_MAX && group[len] == '\0') || strcmp(group, "*") == 0;
}

/* "/" becomes "", which stands for all paths. */
static bool settle_path(char *path)
{
    return !plug_route_path_trim(path) || plug_is_route_path(path);
}

static bool has_word(const struct mu_strings *list, const char *word)
{
    bool has = false;
    for (size_t i = 0; !has && i < list->count; i++) {
        has = strcmp(list->v[i], word) == 0;
    }
    return has;
}

/* Add the label's words, each once. Returns false if a word was left out. */
static bool read_words(const struct mu_pair *label,
                       bool (*settle)(char *word),
                       size_t max,
                       struct mu_strings *out)
{
    bool is_whole = true;
    char *rest = NULL, *text = plug_strdup(label != NULL ? label->value : "");
    for (char *word = strtok_r(text, ", \t", &rest); word != NULL;
         word = strtok_r(NULL, ", \t", &rest)) {
        if (!settle(word) || out->count == max) {
            is_whole = false;
        } else if (!has_word(out, word)) {
            mu_strings_add(out, word);
        }
    }
    free(text);
    return is_whole;
}

static void read_routes(const struct mu_pair **labels,
                        struct plug_lb_port *out,
                        struct mu_strings *problems)
{
    if (!read_words(labels[LB_VHOST], settle_host, PLUG_LB_VALUES_MAX, &out->hosts)) {
        complain(problems, labels[LB_VHOST],
                 "must have at most 64 host names, such as shop.example.org, with "
                 "commas. The other values are left out.");
    }
    if (labels[LB_PATH] == NULL) {
        return;
    }
    if (out->hosts.count == 0) {
        complain(problems, labels[LB_PATH],
                 "has no effect without a host name in the label that ends in _VHOST.");
        return;
    }
    if (!read_words(labels[LB_PATH], settle_path, PLUG_LB_VALUES_MAX / out->hosts.count,
                    &out->paths)) {
        complain(problems, labels[LB_PATH],
                 "must have paths of letters, digits and \"-._~\", such as /api, and at "
                 "most 64 for all host names together. The other values are left out.");
        /* Without paths, the app would get the requests for all paths. */
        if (out->paths.count == 0) {
            mu_strings_release(&out->hosts);
        }
    }
    if (has_word(&out->paths, "")) {
        mu_strings_release(&out->paths);
    }
}

static void read_mode(const struct mu_pair *label,
                      struct plug_lb_port *out,
                      struct mu_strings *problems)
{
    out->is_http = out->hosts.count > 0;
    if (label == NULL) {
        return;
    }
    bool is_http = strcasecmp(label->value, "http") == 0;
    if (!is_http && strcasecmp(label->value, "tcp") != 0) {
        complain(problems, label, "must be tcp or http.");
    } else if (!is_http && out->is_http) {
        complain(problems, label,
                 "has no effect, because a port with a host name is an HTTP port.");
    } else {
        out->has_mode = true;
        out->is_http = is_http;
    }
}

bool plug_lb_read(const struct mu_app *app,
                  size_t index,
                  struct plug_lb_port *out,
                  struct mu_strings *problems)
{
    const struct mu_pair *labels[LB_KEYS] = {0};
    const struct plug_port port = plug_port_at(app, index);
    *out = (struct plug_lb_port){0};
    find_lb_labels(app, index, labels, problems);
    out->is_sticky = is_true_label(labels[LB_STICKY], problems);
    out->wants_https = is_true_label(labels[LB_HTTPS], problems);
    if (labels[LB_ENABLED] != NULL && !is_true_label(labels[LB_ENABLED], problems)) {
        return false;
    }
    if (!port.has_tcp) {
        complain_of_idle(labels, "has no effect, because services carry only TCP.",
                         problems);
        return false;
    }
    if (!read_words(labels[LB_GROUP], settle_group, PLUG_LB_VALUES_MAX, &out->groups)) {
        complain(problems, labels[LB_GROUP],
                 "must have at most 64 names of letters, digits and \"-._\", with "
                 "commas. The other values are left out.");
    }
    /* A balancer with the group "*" also serves apps that name no group. */
    if (labels[LB_GROUP] == NULL &&
        (labels[LB_VHOST] != NULL || labels[LB_PORT] != NULL)) {
        mu_strings_add(&out->groups, "*");
    }
    if (out->groups.count == 0) {
        static const char why[] = "has no effect without a group in HAPROXY_GROUP.";
        complain_of_idle(labels, why, problems);
        if (labels[LB_ENABLED] != NULL) {
            complain(problems, labels[LB_ENABLED], why);
        }
        return false;
    }
    read_routes(labels, out, problems);
    read_mode(labels[LB_MODE], out, problems);
    out->has_port_label = labels[LB_PORT] != NULL;
    if (!out->has_port_label) {
        out->public_port = port.service_port;
    } else if (!parse_port(labels[LB_PORT]->value, &out->public_port)) {
        complain(problems, labels[LB_PORT], "must be a port from 1 to 65535.");
    }
    return true;
}

void plug_lb_release(struct plug_lb_port *p)
{
    mu_strings_release(&p->groups);
    mu_strings_release(&p->hosts);
    mu_strings_release(&p->paths);
}

/* ---- DC/OS ---- */

/* DC/OS' rule for names: letters become lower case, '_' becomes '-', dots stay, other
 * characters vanish, and so do the hyphens at the ends of each part. So "/shop/db" is
 * "shopdb". */
static void append_vip_name(struct mu_buf *out, const char *name, size_t len)
{
    size_t hyphens = 0;
    bool is_inside = false;
    for (size_t i = 0; i < len; i++) {
        unsigned char c = (unsigned char)name[i];
        if (c == '-' || c == '_') {
            hyphens += is_inside;
        } else if (c == '.') {
            (void)mu_buf_puts(out, is_inside ? "." : "");
            hyphens = 0;
            is_inside = false;
        } else if (c < 128 && isalnum(c)) {
            for (; hyphens > 0; hyphens--) {
                (void)mu_buf_puts(out, "-");
            }
            (void)mu_buf_printf(out, "%c", tolower(c));
            is_inside = true;
        }
    }
}

static bool parse_vip(const char *value, const char *framework_name, struct plug_vip *out)
{
    const char *colon = strrchr(value, ':');
    if (colon == NULL || colon - value > PLUG_HOST_MAX ||
        !parse_port(colon + 1, &out->port)) {
        return false;
    }
    size_t len = (size_t)(colon - value);
    memcpy(out->host, value, len);
    out->host[len] = '\0';
    out->is_address = len > 0 && strspn(out->host, "0123456789.") == len;
    if (out->is_address) {
        /* inet_pton() accepts one spelling of each address, so rules can compare texts.
         */
        struct in_addr address;
        return inet_pton(AF_INET, out->host, &address) == 1;
    }
    struct mu_buf name;
    mu_buf_init(&name, PLUG_HOST_MAX + 1);
    append_vip_name(&name, value, len);
    out->name_len = name.len;
    (void)mu_buf_puts(&name, ".");
    append_vip_name(&name, framework_name, strlen(framework_name));
    (void)mu_buf_puts(&name, ".l4lb.thisdcos.directory");
    bool is_valid = mu_buf_ok(&name) && strchr(out->host, ':') == NULL &&
                    plug_is_route_host(mu_buf_str(&name));
    if (is_valid) {
        memcpy(out->host, mu_buf_str(&name), name.len + 1);
        (void)snprintf(out->alias, sizeof(out->alias), "%.*s",
                       (int)plug_alias_length(out->host), out->host);
    }
    mu_buf_release(&name);
    return is_valid;
}

void plug_vips_read(const struct mu_app *app,
                    size_t index,
                    const char *framework_name,
                    void (*cb)(void *arg, const struct plug_vip *vip),
                    void *arg,
                    struct mu_strings *problems)
{
    const struct plug_port port = plug_port_at(app, index);
    size_t count = 0;
    for (size_t i = 0; i < port.labels->count; i++) {
        const struct mu_pair *label = &port.labels->v[i];
        if (strncmp(label->key, "VIP", 3) != 0 && strncmp(label->key, "vip", 3) != 0) {
            continue;
        }
        struct plug_vip vip = {.label = label->key};
        if (!port.has_tcp) {
            complain(problems, label, "has no effect, because services carry only TCP.");
        } else if (!parse_vip(label->value, framework_name, &vip)) {
            complain(problems, label,
                     "must be /NAME:PORT, or an IPv4 address and a port, such as "
                     "10.1.2.3:80.");
        } else if (++count > PLUG_VIPS_MAX) {
            complain(problems, label,
                     "has no effect, because a port may have at most 16 VIP labels.");
        } else {
            cb(arg, &vip);
        }
    }
}

/* ---- Traefik ---- */

static const char *skip_blanks(const char *at)
{
    return at + strspn(at, " \t");
}

/* Read the quoted arguments of a matcher, and its closing bracket. Returns the text after
 * that, or NULL. out_hosts is NULL if the arguments are not hosts. */
static const char *read_arguments(const char *at, struct mu_strings *out_hosts)
{
    for (;; at++) {
        at = skip_blanks(at);
        const char *end = *at == '`' || *at == '"' ? strchr(at + 1, *at) : NULL;
        /* Between double quotes, a backslash could hide the end from this reader. */
        if (end == NULL || (*at == '"' && memchr(at, '\\', (size_t)(end - at)) != NULL)) {
            return NULL;
        }
        if (out_hosts != NULL) {
            char *host = plug_copy(at + 1, (size_t)(end - at) - 1);
            bool is_valid = settle_host(host);
            mu_strings_add(out_hosts, host);
            free(host);
            if (!is_valid) {
                return NULL;
            }
        }
        at = skip_blanks(end + 1);
        if (*at != ',') {
            return *at == ')' ? skip_blanks(at + 1) : NULL;
        }
    }
}

bool plug_traefik_rule_hosts(const char *rule, struct mu_strings *out_hosts)
{
    bool has_host = false; /* the current alternative */
    for (const char *at = rule;; at += 2) {
        at = skip_blanks(at);
        size_t len = strspn(at, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ");
        bool is_host = strncmp(at, "Host(", 5) == 0 || strncmp(at, "HostSNI(", 8) == 0;
        has_host = has_host || is_host;
        at = len > 0 && at[len] == '('
                 ? read_arguments(at + len + 1, is_host ? out_hosts : NULL)
                 : NULL;
        if (at == NULL) {
            return false;
        }
        if (strncmp(at, "&&", 2) != 0) {
            if (!has_host || strncmp(at, "||", 2) != 0) {
                return has_host && *at == '\0';
            }
            has_host = false;
        }
    }
}

/* ---- claims ---- */

struct claimant {
    void (*cb)(void *arg, const struct plug_claim *claim);
    void *arg;
};

static void claim_host(const struct claimant *c,
                       const char *host,
                       const char *detail,
                       const char *member)
{
    c->cb(c->arg,
          &(struct plug_claim){false, host, detail != NULL ? detail : "", member, NULL});
}

static void claim_port(const struct claimant *c, uint16_t port, const char *member)
{
    char text[8];
    (void)snprintf(text, sizeof(text), "%u", port);
    c->cb(c->arg, &(struct plug_claim){true, text, "", member, NULL});
}

static void claim_vip(void *arg, const struct plug_vip *vip)
{
    const struct claimant *c = arg;
    const char *alias = vip->alias[0] != '\0' ? vip->alias : NULL;
    char port[8];
    (void)snprintf(port, sizeof(port), ":%u", vip->port);
    c->cb(c->arg, &(struct plug_claim){false, vip->host, port, vip->label, alias});
    /* A tail after the alias makes another VIP with the same alias. It must not get
     * around a rule for the VIP without the tail. */
    if (alias != NULL && strlen(alias) < vip->name_len) {
        char *host = plug_format("%s%s", alias, vip->host + vip->name_len);
        claim_host(c, host, port, vip->label);
        free(host);
    }
}

static void claim_lb(const struct claimant *c, const struct mu_app *app, size_t index)
{
    struct plug_lb_port lb;
    char member[48];
    if (!plug_lb_read(app, index, &lb, NULL)) {
        return;
    }
    (void)snprintf(member, sizeof(member), "HAPROXY_%zu_VHOST", index);
    for (size_t i = 0; i < lb.hosts.count; i++) {
        for (size_t k = 0; k == 0 || k < lb.paths.count; k++) {
            claim_host(c, lb.hosts.v[i], k < lb.paths.count ? lb.paths.v[k] : NULL,
                       member);
        }
    }
    (void)snprintf(member, sizeof(member), "HAPROXY_%zu_PORT", index);
    if (lb.public_port != 0 || (!lb.has_port_label && app->pod == NULL)) {
        claim_port(c, lb.public_port, lb.has_port_label ? member : "HAPROXY_GROUP");
    }
    plug_lb_release(&lb);
}

/* Each claim of a rule carries the whole rule, so a very long rule counts as one claim.
 */
static void claim_traefik(const struct claimant *c, const struct mu_pair *label)
{
    size_t len = strlen(label->key);
    struct mu_strings hosts = {0};
    /* A UDP router has no rule. It takes all that arrives at its entry points. */
    if (strncasecmp(label->key, "traefik.udp.routers.", 20) == 0) {
        claim_host(c, NULL, label->value, label->key);
    } else if (strncasecmp(label->key, "traefik.", 8) != 0 ||
               strcasecmp(label->key + len - 5, ".rule") != 0) {
        return;
    } else if (plug_traefik_rule_hosts(label->value, &hosts) && hosts.count <= 32 &&
               strlen(label->value) <= 2048) {
        for (size_t i = 0; i < hosts.count; i++) {
            claim_host(c, hosts.v[i], label->value, label->key);
        }
    } else {
        claim_host(c, NULL, label->value, label->key);
    }
    mu_strings_release(&hosts);
}

/* Docker takes a published port of the host even from a gateway that listens there. The
 * value is [[IP:][PORT[-PORT]]:]PORTS. *left limits the claims of one definition. */
static void claim_published(const struct claimant *c, const char *value, size_t *left)
{
    const char *end = strrchr(value, ':');
    mu_auto_free char *host = plug_copy(value, end != NULL ? (size_t)(end - value) : 0);
    char *ports = strrchr(host, ':') != NULL ? strrchr(host, ':') + 1 : host;
    char *dash = strchr(ports, '-');
    uint16_t first = 0, last = 0;
    if (ports[0] == '\0') {
        return; /* the engine chooses a free port */
    }
    if (dash != NULL) {
        *dash = '\0';
    }
    if (!parse_port(ports, &first) ||
        !parse_port(dash != NULL ? dash + 1 : ports, &last) || last < first ||
        (size_t)(last - first) >= *left) {
        c->cb(c->arg, &(struct plug_claim){true, NULL, value, "publish", NULL});
        return;
    }
    for (unsigned port = first; port <= last; port++, (*left)--) {
        claim_port(c, (uint16_t)port, "publish");
    }
}

void plug_parameter_claims_read(const struct mu_app *app,
                                void (*cb)(void *arg, const struct plug_claim *claim),
                                void *arg)
{
    const struct claimant c = {cb, arg};
    size_t ports_left = 1024;
    for (size_t i = 0;
         app->container_type == MU_CONTAINER_DOCKER && i < app->parameters.count; i++) {
        const struct mu_pair *p = &app->parameters.v[i];
        const char *value = p->value != NULL ? p->value : "";
        if (plug_option_is_in(" publish p ", p->key)) {
            claim_published(&c, value, &ports_left);
        } else if (plug_option_is_in(" label l ", p->key)) {
            /* Traefik also reads the labels of containers. */
            mu_auto_free char *key = plug_strdup(value);
            char *text = key + strcspn(key, "=");
            if (*text != '\0') {
                *text++ = '\0';
            }
            claim_traefik(&c, &(struct mu_pair){key, text});
        }
    }
}

void plug_claims_read(const struct mu_app *app,
                      const char *framework_name,
                      void (*cb)(void *arg, const struct plug_claim *claim),
                      void *arg)
{
    struct claimant c = {cb, arg};
    for (size_t i = 0; i < app->exposed_count; i++) {
        const struct mu_exposed *e = &app->exposed[i];
        char name[PLUG_HOST_MAX + 1];
        for (size_t n = 0; plug_site_name(app, i, n, name); n++) {
            claim_host(&c, name, e->path, "expose");
        }
        if (e->public_port != 0) {
            claim_port(&c, e->public_port, "expose");
        }
    }
    for (size_t i = 0; i < plug_port_count(app); i++) {
        claim_lb(&c, app, i);
        plug_vips_read(app, i, framework_name, claim_vip, &c, NULL);
    }
    for (size_t i = 0; i < app->labels.count; i++) {
        claim_traefik(&c, &app->labels.v[i]);
    }
    plug_parameter_claims_read(app, cb, arg);
}
