/* See address.h. */
#include "address.h"

#include <arpa/inet.h>
#include <stdarg.h>

#include "base/hash.h"
#include "base/vec.h"

enum { ROUTER_IDS = 255 };

const char *const flo_state_names[FLO_STATES] = {
    [FLO_UNKNOWN] = "unknown",   [FLO_ELSEWHERE] = "elsewhere", [FLO_UNFIT] = "unfit",
    [FLO_STARTING] = "starting", [FLO_STANDBY] = "standby",     [FLO_HOLDING] = "holding",
    [FLO_LEAVING] = "leaving"};

void flo_print(char *out, size_t size, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(out, size, fmt, args); /* a cut text will do */
    va_end(args);
}

bool flo_ip_parse(const char *text, struct flo_ip *out)
{
    uint8_t b[sizeof(struct in6_addr)];
    int family = strchr(text, ':') != NULL ? AF_INET6 : AF_INET;
    if (inet_pton(family, text, b) != 1) {
        return false;
    }
    /* Unspecified, loopback, link-local and multicast addresses. */
    bool is_special = family == AF_INET ? b[0] == 0 || b[0] == 127 || b[0] >= 224 ||
                                              (b[0] == 169 && b[1] == 254)
                                        : b[0] == 0 || b[0] >= 0xfe;
    return !is_special && inet_ntop(family, b, out->s, sizeof(out->s)) != NULL;
}

bool flo_ip_is_v6(const struct flo_ip *ip)
{
    return strchr(ip->s, ':') != NULL;
}

bool flo_ip_equals(const struct flo_ip *a, const struct flo_ip *b)
{
    return strcmp(a->s, b->s) == 0;
}

size_t flo_ips_find(const struct flo_ips *list, const struct flo_ip *ip)
{
    size_t i = 0;
    while (i < list->count && !flo_ip_equals(&list->v[i], ip)) {
        i++;
    }
    return i;
}

bool flo_ips_has(const struct flo_ips *list, const struct flo_ip *ip)
{
    return flo_ips_find(list, ip) < list->count;
}

bool flo_ips_add(struct flo_ips *list, const struct flo_ip *ip)
{
    if (ip->s[0] == '\0' || flo_ips_has(list, ip)) {
        return false;
    }
    if (list->count == MU_COUNT_OF(list->v)) {
        MU_VEC_REMOVE(list, 0);
    }
    list->v[list->count++] = *ip;
    return true;
}

bool flo_ips_remove(struct flo_ips *list, const struct flo_ip *ip)
{
    if (!flo_ips_has(list, ip)) {
        return false;
    }
    MU_VEC_REMOVE(list, flo_ips_find(list, ip));
    return true;
}

uint32_t flo_ips_hash(const struct flo_ips *list)
{
    uint64_t hash = 0;
    for (size_t i = 0; i < list->count; i++) {
        hash = mu_hash64(hash, list->v[i].s, strlen(list->v[i].s));
    }
    return (uint32_t)hash;
}

size_t flo_plan_find(const struct flo_plan *plan, const struct flo_ip *ip)
{
    size_t i = 0;
    while (i < plan->count && !flo_ip_equals(&plan->v[i].ip, ip)) {
        i++;
    }
    return i;
}

static bool has_router(const struct flo_plan *plan, uint32_t id)
{
    for (size_t i = 0; i < plan->count; i++) {
        if (plan->v[i].router_id == id) {
            return true;
        }
    }
    return false;
}

struct flo_address *flo_plan_add(struct flo_plan *plan, const struct flo_ip *ip)
{
    MU_PRE(plan->count < FLO_ADDRESSES_MAX && flo_plan_find(plan, ip) == plan->count);
    /* Masters that have lost their state choose the id that the hosts still use. */
    uint32_t id = (uint32_t)(mu_hash64(0, ip->s, strlen(ip->s)) % ROUTER_IDS) + 1;
    while (has_router(plan, id)) {
        id = id % ROUTER_IDS + 1;
    }
    (void)flo_ips_remove(&plan->removed, ip);
    plan->v[plan->count] = (struct flo_address){.ip = *ip, .router_id = id};
    return &plan->v[plan->count++];
}

void flo_plan_remove(struct flo_plan *plan, const struct flo_ip *ip)
{
    size_t at = flo_plan_find(plan, ip);
    (void)flo_ips_add(&plan->removed, ip);
    if (at < plan->count) {
        MU_VEC_REMOVE(plan, at);
    }
}
