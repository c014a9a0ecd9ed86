/* See codec_dns.h. */
#include "containers/codec_dns.h"

#include <arpa/inet.h>
#include <string.h>

#include <jansson.h>

#include "kit/alloc.h"

static const struct {
    const char *list, *name;
} dns_modes[] = {[PLUG_DNS_CNI] = {"mesos", "CNI"},
                 [PLUG_DNS_BRIDGE] = {"docker", "BRIDGE"},
                 [PLUG_DNS_USER] = {"docker", "USER"}};

/* A text that cannot begin another word or line in resolv.conf. */
static bool is_dns_word(const json_t *value)
{
    const char *text = json_string_value(value);
    size_t len = json_string_length(value);
    for (size_t i = 0; i < len; i++) {
        if (text[i] <= ' ' || text[i] > '~') {
            return false;
        }
    }
    return len > 0 && len <= 255;
}

static bool is_server_address(const json_t *value)
{
    struct in6_addr address;
    const char *text = json_string_value(value);
    return text != NULL && (inet_pton(AF_INET, text, &address) == 1 ||
                            inet_pton(AF_INET6, text, &address) == 1);
}

/* A list that is missing counts as empty. */
static bool is_list_of(const json_t *list, bool (*is_good)(const json_t *value))
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (!is_good(json_array_get(list, i))) {
            return false;
        }
    }
    return list == NULL || json_is_array(list);
}

static int check_servers(json_t *dns, struct mu_error *err)
{
    json_t *servers = NULL, *domain = NULL, *search = NULL, *options = NULL;
    json_error_t at;
    if (json_unpack_ex(dns, &at, JSON_STRICT, "{s:o, s?o, s?o, s?o}", "nameservers",
                       &servers, "domain", &domain, "search", &search, "options",
                       &options) != 0) {
        return mu_fail(err, MU_E_INVALID, "'dns': %s", at.text);
    }
    if (json_array_size(servers) == 0 || !is_list_of(servers, is_server_address)) {
        return mu_fail(err, MU_E_INVALID, "'nameservers' must list IP addresses");
    }
    if ((domain != NULL && !is_dns_word(domain)) || !is_list_of(search, is_dns_word) ||
        !is_list_of(options, is_dns_word)) {
        return mu_fail(err, MU_E_INVALID,
                       "'domain' must be one word, and 'search' and 'options' must be "
                       "lists of words");
    }
    return 0;
}

static bool has_text(const json_t *entry, const char *key, const char *text)
{
    const char *value = json_string_value(json_object_get(entry, key));
    return value == NULL || text == NULL ? value == text : strcmp(value, text) == 0;
}

/* network NULL: the entry without a name. */
static json_t *dns_entry(const json_t *list, const char *mode, const char *network)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *entry = json_array_get(list, i);
        if (has_text(entry, "network_mode", mode) &&
            has_text(entry, "network_name", network)) {
            return entry;
        }
    }
    return NULL;
}

static int
check_dns_entry(const json_t *list, const char *key, json_t *entry, struct mu_error *err)
{
    const char *mode = NULL, *network = NULL;
    json_t *dns = NULL;
    json_error_t at;
    if (json_unpack_ex(entry, &at, JSON_STRICT, "{s:s, s?s, s:o}", "network_mode", &mode,
                       "network_name", &network, "dns", &dns) != 0) {
        return mu_fail(err, MU_E_INVALID, "%s", at.text);
    }
    bool is_known = false;
    for (size_t i = 0; i < PLUG_COUNT_OF(dns_modes); i++) {
        is_known = is_known || (strcmp(dns_modes[i].list, key) == 0 &&
                                strcmp(dns_modes[i].name, mode) == 0);
    }
    if (!is_known) {
        return mu_fail(err, MU_E_INVALID,
                       "'network_mode' must be CNI in the list 'mesos', and BRIDGE or "
                       "USER in the list 'docker'");
    }
    if (network != NULL && strcmp(mode, "BRIDGE") == 0) {
        return mu_fail(err, MU_E_INVALID, "the mode BRIDGE has no 'network_name'");
    }
    if (dns_entry(list, mode, network) != entry) {
        return mu_fail(err, MU_E_INVALID, "an earlier entry is for the same network");
    }
    return check_servers(dns, err);
}

static int check_dns_lists(json_t *root, struct mu_error *err)
{
    const char *key;
    json_t *list;
    json_object_foreach (root, key, list) {
        if ((strcmp(key, "mesos") != 0 && strcmp(key, "docker") != 0) ||
            !json_is_array(list)) {
            return mu_fail(err, MU_E_INVALID,
                           "only the lists 'mesos' and 'docker' are allowed");
        }
        for (size_t i = 0; i < json_array_size(list); i++) {
            int rc = check_dns_entry(list, key, json_array_get(list, i), err);
            if (rc < 0) {
                return mu_wrap(err, rc, "%s[%zu]", key, i);
            }
        }
    }
    return 0;
}

int plug_dns_check(const char *flag, struct mu_error *err)
{
    if (flag == NULL || flag[0] == '\0') {
        return 0;
    }
    json_error_t at;
    json_t *root = json_loads(flag, JSON_REJECT_DUPLICATES, &at);
    int rc = json_is_object(root)
                 ? check_dns_lists(root, err)
                 : mu_fail(err, MU_E_INVALID, "%s",
                           root == NULL ? at.text : "this is not a JSON object");
    json_decref(root);
    return rc == 0 ? 0 : mu_wrap(err, rc, "--default_container_dns");
}

static void take_dns_words(const json_t *dns, const char *key, struct mu_strings *out)
{
    const json_t *list = json_object_get(dns, key);
    for (size_t i = 0; i < json_array_size(list); i++) {
        mu_strings_add(out, json_string_value(json_array_get(list, i)));
    }
}

bool plug_dns_find(const char *flag,
                   enum plug_dns_mode mode,
                   const char *network,
                   struct mu_dns *out)
{
    json_t *root = flag != NULL ? json_loads(flag, 0, NULL) : NULL;
    const json_t *list = json_object_get(root, dns_modes[mode].list);
    const json_t *entry = dns_entry(list, dns_modes[mode].name, network);
    entry = entry != NULL ? entry : dns_entry(list, dns_modes[mode].name, NULL);
    if (entry != NULL) {
        const json_t *dns = json_object_get(entry, "dns");
        const char *domain = json_string_value(json_object_get(dns, "domain"));
        *out = (struct mu_dns){0};
        take_dns_words(dns, "nameservers", &out->nameservers);
        take_dns_words(dns, "search", &out->search);
        take_dns_words(dns, "options", &out->options);
        /* resolv.conf(5): `domain` is a search list with one name. The engine has no
         * setting of its own for it. */
        if (domain != NULL && out->search.count == 0) {
            mu_strings_add(&out->search, domain);
        }
    }
    json_decref(root);
    return entry != NULL;
}
