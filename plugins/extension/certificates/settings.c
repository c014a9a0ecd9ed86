/* See settings.h. */
#include "settings.h"

#include "base/hash.h"
#include "kit/codec_routes.h"

#define DIGITS "0123456789"
#define SMALL "abcdefghijklmnopqrstuvwxyz" DIGITS "-"
#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS "_"

static bool consists_of(const char *text, const char *letters)
{
    return text[0] != '\0' && text[strspn(text, letters)] == '\0';
}

static bool has_word(const char *list, const char *word)
{
    mu_auto_free char *all = mu_xasprintf(",%s,", list),
                      *one = mu_xasprintf(",%s,", word);
    return strstr(all, one) != NULL;
}

/* lego makes names of folders from the address and from the URL's server. */
const char *crt_authority_fault(json_t *body)
{
    const char *email, *url = NULL, *trust = NULL, *eab = NULL;
    int is_staging = 0;
    if (json_unpack(body, "{s:s,s?s,s?s,s?s,s?b!}", BODY.email.key, &email,
                    BODY.directory.key, &url, BODY.trust.key, &trust, BODY.eab.key, &eab,
                    BODY.staging.key, &is_staging) < 0) {
        return "The body must be JSON of at most 16 KB with 'email', and perhaps "
               "'directory', 'trust', 'eab' and 'staging'.";
    }
    if (!consists_of(email, SMALL CAPITALS ".+@") || strlen(email) > 200 ||
        email[0] == '@' || strlen(strchrnul(email, '@')) < 2) {
        return "'email' must be a plain address, such as ops@example.org.";
    }
    if (url != NULL &&
        (strncmp(url, "https://", 8) != 0 || strspn(url + 8, SMALL "[") == 0 ||
         url[8 + strspn(url + 8, SMALL ".:[]")] != '/' ||
         !consists_of(url, SMALL CAPITALS ".:[]/~%?=&"))) {
        return "'directory' must be a URL such as https://ca.example.org/directory.";
    }
    if (url != NULL ? is_staging : trust != NULL || eab != NULL) {
        return "'trust' and 'eab' need 'directory', and 'staging' excludes it.";
    }
    if (eab != NULL && (!consists_of(eab, SMALL CAPITALS ":=") || eab[0] == ':' ||
                        strlen(strchrnul(eab, ':')) < 2)) {
        return "'eab' must be one line of the form KEY_ID:HMAC.";
    }
    return NULL;
}

/* Many variables make lego or its libraries run a program or read a file, and their names
 * follow no rule. So only known ones pass. */
static const struct {
    const char *name, *prefix, *variables;
} providers[] = {
    {"cloudflare", "CLOUDFLARE_", "DNS_API_TOKEN"},
    {"desec", "DESEC_", "TOKEN,TTL"},
    {"digitalocean", "DO_", "AUTH_TOKEN,TTL"},
    {"exec", "EXEC_", "TOKEN"},
    {"gandiv5", "GANDIV5_", "PERSONAL_ACCESS_TOKEN,API_KEY,TTL"},
    {"godaddy", "GODADDY_", "API_KEY,API_SECRET,TTL"},
    {"hetzner", "HETZNER_", "API_TOKEN,API_KEY,TTL"},
    {"infomaniak", "INFOMANIAK_", "ACCESS_TOKEN,TTL"},
    {"ionos", "IONOS_", "API_KEY,TTL"},
    {"netcup", "NETCUP_", "CUSTOMER_NUMBER,API_KEY,API_PASSWORD,TTL"},
    {"ovh", "OVH_", "ENDPOINT,APPLICATION_KEY,APPLICATION_SECRET,CONSUMER_KEY,TTL"},
    {"pdns", "PDNS_", "API_URL,API_KEY,SERVER_NAME,TTL"},
    {"rfc2136", "RFC2136_", "NAMESERVER,TSIG_ALGORITHM,TSIG_KEY,TSIG_SECRET,TTL"},
    {"route53", "AWS_", "ACCESS_KEY_ID,SECRET_ACCESS_KEY,REGION,HOSTED_ZONE_ID,TTL"},
};

/* Remove the blanks and the quotes that a file for a shell has around a word. */
static char *bare(char *text)
{
    text += strspn(text, " \t");
    size_t len = strlen(text);
    while (len > 0 && strchr(" \t\r", text[len - 1]) != NULL) {
        len--;
    }
    bool is_quoted =
        len >= 2 && strchr("\"'", text[0]) != NULL && text[len - 1] == text[0];
    text[len - is_quoted] = '\0';
    return text + is_quoted;
}

json_t *crt_variables_parse(const char *provider,
                            const char *lines,
                            const char *allowed,
                            struct mu_error *err)
{
    MU_AUTO_BUF(known, 1024);
    for (size_t i = 0; i < MU_COUNT_OF(providers); i++) {
        mu_auto_free char *all =
            mu_xasprintf("%s,PROPAGATION_TIMEOUT", providers[i].variables);
        for (char *rest = all;
             rest != NULL && strcmp(provider, providers[i].name) == 0;) {
            (void)mu_buf_printf(&known, "%s%s,", providers[i].prefix, strsep(&rest, ","));
        }
    }
    if (known.len == 0 &&
        !(consists_of(provider, SMALL) && has_word(allowed, provider))) {
        (void)mu_fail(err, MU_E_INVALID,
                      "the provider is neither in 'muster help https dns' nor in the "
                      "master's --certificates_allow");
        return NULL;
    }
    json_auto_t *variables = json_object();
    mu_auto_free char *copy = mu_xstrdup(lines);
    char *rest = copy;
    for (int number = 1; rest != NULL; number++) {
        char *value = bare(strsep(&rest, "\n"));
        if (value[0] == '\0' || value[0] == '#') {
            continue;
        }
        value += strncmp(value, "export ", 7) == 0 ? 7 : 0;
        const char *name = bare(strsep(&value, "="));
        if (value == NULL || !consists_of(name, CAPITALS) ||
            !(has_word(mu_buf_str(&known), name) || has_word(allowed, name))) {
            /* The line may be a bare password, so the text does not repeat it. */
            (void)mu_fail(err, MU_E_INVALID,
                          "line %d must be NAME=VALUE, with %s%sa name in the master's "
                          "--certificates_allow",
                          number, mu_buf_str(&known), known.len > 0 ? " or " : "");
            return NULL;
        }
        (void)json_object_set_new(variables, name, json_string(bare(value)));
    }
    return json_incref(variables);
}

static const char *why_impossible(const char *name, bool is_private_ca)
{
    const char *dot = strrchr(name, '.'), *last = dot != NULL ? dot + 1 : name;
    if (consists_of(last, DIGITS)) {
        return "Muster orders no certificate for an IP address";
    }
    if (strcmp(last, "localhost") == 0) {
        return "no CA issues a certificate for localhost";
    }
    if (!is_private_ca && (dot == NULL || (name[0] == '*' && dot == name + 1) ||
                           has_word("alt,arpa,corp,example,home,internal,invalid,lan,"
                                    "local,localdomain,mesos,muster,onion,test",
                                    last))) {
        return "no public CA issues a certificate for a name outside the public DNS";
    }
    return NULL;
}

/* A name orders for itself if its wildcard has failed to get a certificate in time. */
static bool is_covered(const struct crt_book *b, const struct crt_name *n)
{
    const struct crt_name *w = crt_wildcard_of(b, n);
    if (w == NULL || !w->may_order ||
        (crt_is_from(n->certificate, "ordered") &&
         (b->is_staging || crt_is_from(w->certificate, "staging")))) {
        return false;
    }
    return crt_left_ms(w->certificate, 6) > b->now_ms ||
           (w->certificate == NULL && n->certificate == NULL && w->reason == NULL);
}

/* *count has the names that have a place in the store. */
static void apply_to(const json_t *settings,
                     const json_t *wanted,
                     const struct crt_book *b,
                     struct crt_name *n,
                     size_t *count)
{
    const json_t *authority = plug_get(settings, SETTINGS.authority);
    const char *zone = n->name;
    MU_ASSERT(zone != NULL);
    while (zone != NULL &&
           json_object_get(plug_get(settings, SETTINGS.zones), zone) == NULL) {
        zone = strchr(zone, '.') != NULL ? strchr(zone, '.') + 1 : NULL;
    }
    free(n->zone);
    n->zone = mu_xstrdup(zone);
    n->is_wanted = json_object_get(wanted, n->name) != NULL;
    bool needs =
        n->is_wanted && authority != NULL && !crt_is_from(crt_served(b, n), "own");
    n->is_covered = needs && is_covered(b, n);
    needs = needs && !n->is_covered;
    n->obstacle =
        needs ? why_impossible(n->name, plug_get(authority, AUTHORITY.trust) != NULL)
              : NULL;
    n->is_impossible = n->obstacle != NULL;
    if (needs && !n->is_impossible && n->name[0] == '*' && zone == NULL) {
        n->obstacle = "a wildcard needs a DNS provider: see 'muster help https dns'";
    } else if (needs && !n->is_impossible && b->is_staging &&
               crt_is_from(crt_served(b, n), "ordered") &&
               plug_get_number(crt_served(b, n), CERTIFICATE.until) > b->now_ms) {
        n->obstacle = "browsers would not trust the new certificate: run 'muster "
                      "https enable' without --staging";
    } else if (needs && !n->is_impossible && crt_is_blank(n) &&
               ++*count > CRT_NAMES_MAX) {
        n->obstacle = "a cluster has certificates for at most 500 names";
    }
    n->may_order = needs && n->obstacle == NULL;
}

void crt_settings_apply(const json_t *settings, json_t *wanted, struct crt_book *b)
{
    const json_t *authority = plug_get(settings, SETTINGS.authority), *apps;
    const char *url = plug_get_text(authority, AUTHORITY.directory), *name;
    b->authority = mu_crc32c(0, url, strlen(url));
    b->is_staging = strcmp(url, CRT_STAGING) == 0;
    json_object_foreach (wanted, name, apps) {
        (void)crt_name_add(b, name);
    }
    size_t count = 0;
    mu_map_foreach (e, &b->names) {
        count += !crt_is_blank(e->value);
    }
    /* The wildcards come first, because the other names depend on them. */
    mu_map_foreach (e, &b->names) {
        if (e->key[0] == '*') {
            apply_to(settings, wanted, b, e->value, &count);
        }
    }
    mu_map_foreach (e, &b->names) {
        if (e->key[0] != '*') {
            apply_to(settings, wanted, b, e->value, &count);
        }
    }
}
