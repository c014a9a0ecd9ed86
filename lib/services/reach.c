#include "services/reach.h"

#include <string.h>

#include "apps/app_network.h"

#define DEFAULT_SEGMENT "default"

static size_t word_len(const char *at)
{
    return strcspn(at, " ");
}

static const char *next_word(const char *at)
{
    at += word_len(at);
    return at + (*at == ' ');
}

static bool is_word(const char *at, const char *word)
{
    return word_len(at) == word_len(word) && memcmp(at, word, word_len(at)) == 0;
}

bool svc_is_member(const char *text)
{
    size_t len = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-_./ ");
    const char *way = next_word(text);
    return text[0] == '/' && word_len(text) > 1 && text[len] == '\0' &&
           len <= SVC_MEMBER_MAX && text[len - 1] != ' ' && strstr(text, "  ") == NULL &&
           (is_word(way, "open") || is_word(way, "internal"));
}

bool svc_member_is_internal(const char *member)
{
    return is_word(next_word(member), "internal");
}

size_t svc_member_id_len(const char *member)
{
    return word_len(member);
}

/* Whether the id is the first `len` bytes of `group`, or below them. */
static bool is_within(const char *id, const char *group, size_t len)
{
    return strncmp(id, group, len) == 0 && (word_len(id) == len || id[len] == '/');
}

size_t svc_group_len(const char *id)
{
    const char *slash = memrchr(id, '/', word_len(id));
    return slash != NULL && slash != id ? (size_t)(slash - id) : word_len(id);
}

bool svc_is_in_group_of(const char *from, const char *to)
{
    return is_within(from, to, svc_group_len(to));
}

static const char *segments_of(const char *member)
{
    const char *first = next_word(next_word(member));
    return *first != '\0' ? first : DEFAULT_SEGMENT;
}

static bool share_segment(const char *from, const char *to)
{
    for (const char *a = segments_of(from); *a != '\0'; a = next_word(a)) {
        for (const char *b = segments_of(to); *b != '\0'; b = next_word(b)) {
            if (is_word(a, b)) {
                return true;
            }
        }
    }
    return false;
}

const char *svc_next_shared(const char *at)
{
    const char *blank = strstr(at, " /");
    return blank != NULL ? blank + 1 : NULL;
}

static bool is_in_network(const char *member, const char *network)
{
    size_t len = svc_group_len(network);
    /* The right to one network below the prefix also allows an app with its id. That app
     * must not get into the others through its segments. */
    bool is_at_home =
        network[len] == '/' && svc_group_len(member) == len &&
        memcmp(member, network, len) == 0 &&
        strncmp(network, PLUG_NETWORKS_PREFIX, strlen(PLUG_NETWORKS_PREFIX)) != 0;
    for (const char *at = segments_of(member); *at != '\0'; at = next_word(at)) {
        if (is_word(at, network) || (is_at_home && is_word(at, network + len + 1))) {
            return true;
        }
    }
    return false;
}

static bool has_joined(const char *guest, const char *other)
{
    for (const char *at = guest; (at = svc_next_shared(at)) != NULL;) {
        if (is_in_network(other, at)) {
            return true;
        }
    }
    return false;
}

/* A container outside the network can take its neighbour's address, so it has no name
 * that could be listed. Only "/" covers it. A project's list covers no groups below the
 * listed ones, because those may be previews. */
static bool is_listed(const char *from, const struct mu_strings *groups, bool is_exact)
{
    for (size_t k = 0; k < groups->count; k++) {
        const char *group = groups->v[k];
        size_t len = strlen(group);
        if (strcmp(group, "/") == 0 || (from != NULL && is_within(from, group, len) &&
                                        (!is_exact || len >= svc_group_len(from)))) {
            return true;
        }
    }
    return false;
}

bool svc_has_group(const char *id, const char *group, size_t len)
{
    return svc_group_len(id) == len && memcmp(id, group, len) == 0;
}

static enum svc_rule rule_of_kind(const char *from,
                                  const char *to,
                                  const struct svc_service *service,
                                  bool is_of_project)
{
    bool is_own = from != NULL && to != NULL &&
                  (is_of_project ? svc_has_group(from, to, svc_group_len(to))
                                 : svc_is_in_group_of(from, to));
    if (is_own && share_segment(from, to)) {
        return SVC_RULE_OWN_GROUP;
    }
    if (from != NULL && to != NULL && (has_joined(from, to) || has_joined(to, from))) {
        return SVC_RULE_SHARED;
    }
    if (is_own) {
        return SVC_RULE_OTHER_SEGMENT;
    }
    if (from != NULL && svc_member_is_internal(from)) {
        return SVC_RULE_NO_WAY_OUT;
    }
    if (to == NULL || (service != NULL && !service->is_closed && !is_of_project)) {
        return SVC_RULE_OPEN;
    }
    if (service == NULL || !is_listed(from, &service->reachable_from, is_of_project)) {
        return SVC_RULE_NOT_LISTED;
    }
    return from != NULL ? SVC_RULE_LISTED : SVC_RULE_OPEN;
}

bool svc_needs_exemption(const char *from,
                         const char *to,
                         const struct svc_service *service)
{
    bool is_exempt = false;
    for (size_t k = 0; service != NULL && k < service->exempt_callers.count; k++) {
        const char *group = service->exempt_callers.v[k];
        is_exempt |=
            svc_has_group(from != NULL ? from : SVC_BRIDGES, group, strlen(group));
    }
    return is_exempt && service->is_of_project &&
           svc_access_of(rule_of_kind(from, to, service, false)) >
               svc_access_of(rule_of_kind(from, to, service, true));
}

enum svc_rule
svc_rule_between(const char *from, const char *to, const struct svc_service *service)
{
    return rule_of_kind(from, to, service,
                        service != NULL && service->is_of_project &&
                            !svc_needs_exemption(from, to, service));
}

enum svc_access svc_access_of(enum svc_rule rule)
{
    return rule == SVC_RULE_OWN_GROUP || rule == SVC_RULE_LISTED ||
                   rule == SVC_RULE_SHARED
               ? SVC_ALL_PORTS
           : rule == SVC_RULE_OPEN ? SVC_KNOWN_PORTS
                                   : SVC_NO_PORT;
}
