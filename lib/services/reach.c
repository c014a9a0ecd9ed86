#include "services/reach.h"

#include <string.h>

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

bool svc_is_in_group_of(const char *from, const char *to)
{
    const char *slash = memrchr(to, '/', word_len(to));
    bool has_parent = slash != NULL && slash != to;
    return is_within(from, to, has_parent ? (size_t)(slash - to) : word_len(to));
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

/* A container outside the network can take its neighbour's address, so it has no name
 * that could be listed. Only "/" covers it. */
static bool is_listed(const char *from, const struct mu_strings *groups)
{
    for (size_t k = 0; k < groups->count; k++) {
        const char *group = groups->v[k];
        if (strcmp(group, "/") == 0 ||
            (from != NULL && is_within(from, group, strlen(group)))) {
            return true;
        }
    }
    return false;
}

enum svc_rule
svc_rule_between(const char *from, const char *to, const struct svc_service *service)
{
    if (from != NULL && to != NULL && svc_is_in_group_of(from, to)) {
        return share_segment(from, to) ? SVC_RULE_OWN_GROUP : SVC_RULE_OTHER_SEGMENT;
    }
    if (from != NULL && svc_member_is_internal(from)) {
        return SVC_RULE_NO_WAY_OUT;
    }
    if (to == NULL || (service != NULL && !service->is_closed)) {
        return SVC_RULE_OPEN;
    }
    if (service == NULL || !is_listed(from, &service->reachable_from)) {
        return SVC_RULE_NOT_LISTED;
    }
    return from != NULL ? SVC_RULE_LISTED : SVC_RULE_OPEN;
}

enum svc_access svc_access_of(enum svc_rule rule)
{
    return rule == SVC_RULE_OWN_GROUP || rule == SVC_RULE_LISTED ? SVC_ALL_PORTS
           : rule == SVC_RULE_OPEN                               ? SVC_KNOWN_PORTS
                                                                 : SVC_NO_PORT;
}
