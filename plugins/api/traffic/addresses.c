#include "addresses.h"

#include <arpa/inet.h>

#include "base/hash.h"
#include "base/parse.h"
#include "kit/alloc.h"
#include "services/codec.h"

enum { RESTING_MAX = 4096 };

struct trf_ip trf_ip_format(uint32_t address)
{
    struct trf_ip ip;
    (void)snprintf(ip.s, sizeof(ip.s), "%u.%u.%u.%u", address >> 24, address >> 16 & 255,
                   address >> 8 & 255, address & 255);
    return ip;
}

struct trf_ip trf_range_format(struct trf_range range)
{
    struct trf_ip ip = trf_ip_format(range.first);
    size_t len = strlen(ip.s);
    (void)snprintf(ip.s + len, sizeof(ip.s) - len, "/%u", range.prefix_bits & 63);
    return ip;
}

uint32_t trf_ip_parse(const char *text)
{
    struct in_addr ip;
    return inet_pton(AF_INET, text, &ip) == 1 ? ntohl(ip.s_addr) : 0;
}

int trf_range_parse(const char *text, struct trf_range *out, struct mu_error *err)
{
    size_t len = strcspn(text, "/");
    mu_auto_free char *first = mu_xstrndup(text, len);
    uint64_t bits = 0;
    if (text[len] != '/' || mu_parse_u64(text + len + 1, &bits, err) < 0 || bits < 8 ||
        bits > 24 || !svc_is_virtual_ip(first) || trf_ip_parse(first) << bits != 0) {
        return mu_fail(err, MU_E_INVALID,
                       "'%.60s' is no range of private IPv4 addresses. Give its first "
                       "address and 8 to 24 bits, as in 198.18.0.0/15",
                       text);
    }
    *out = (struct trf_range){trf_ip_parse(first), (uint32_t)bits};
    return 0;
}

bool trf_range_has(struct trf_range range, uint32_t address)
{
    return (address ^ range.first) >> (32 - range.prefix_bits) == 0;
}

/* Some programs take addresses that end in 0 or 255 for those of a network. */
static bool is_free_for(const struct trf_addresses *a, uint32_t address, const char *name)
{
    if (!trf_range_has(a->range, address) || address == trf_server_address(a->range) ||
        (address & 255) == 0 || (address & 255) == 255) {
        return false;
    }
    struct trf_ip ip = trf_ip_format(address);
    const char *former = mu_map_get(&a->resting, ip.s);
    return mu_map_get(&a->used, ip.s) == NULL &&
           (former == NULL || strcmp(former, name) == 0);
}

void trf_addresses_choose(struct trf_addresses *a,
                          const struct svc_table *table,
                          struct svc_service *s)
{
    if (s->name == NULL) {
        return;
    }
    mu_auto_free char *brought = mu_steal(&s->address);
    const struct svc_service *old = mu_map_get(&table->services, s->id);
    if (old != NULL && old->name != NULL && old->address != NULL &&
        strcmp(old->name, s->name) == 0) {
        s->address = plug_strdup(old->address);
        return;
    }
    /* A stored address may have been resting when the range ran full. */
    if (brought != NULL) {
        free(mu_map_remove(&a->resting, brought));
        if (is_free_for(a, trf_ip_parse(brought), s->name)) {
            s->address = mu_steal(&brought);
            return;
        }
    }
    uint32_t mask = UINT32_MAX >> a->range.prefix_bits;
    uint32_t hash = (uint32_t)mu_hash64(0, s->name, strlen(s->name));
    for (uint32_t step = 0; step <= mask; step++) {
        uint32_t address = a->range.first | ((hash + step) & mask);
        if (is_free_for(a, address, s->name)) {
            s->address = plug_strdup(trf_ip_format(address).s);
            return;
        }
    }
    s->address = a->resting.first != NULL ? plug_strdup(a->resting.first->key) : NULL;
}

void trf_addresses_changed(struct trf_addresses *a,
                           const struct svc_service *before,
                           const struct svc_service *after)
{
    if (before != NULL && before->name != NULL && before->address != NULL) {
        free(mu_map_put(&a->resting, before->address,
                        mu_map_remove(&a->used, before->address)));
    }
    if (after != NULL && after->name != NULL && after->address != NULL) {
        free(mu_map_remove(&a->resting, after->address));
        free(mu_map_put(&a->used, after->address, plug_strdup(after->name)));
    }
    if (a->resting.count > RESTING_MAX) {
        free(mu_map_remove(&a->resting, a->resting.first->key));
    }
}

void trf_addresses_release(struct trf_addresses *a)
{
    mu_map_foreach (e, &a->used) {
        free(e->value);
    }
    mu_map_foreach (e, &a->resting) {
        free(e->value);
    }
    mu_map_release(&a->used);
    mu_map_release(&a->resting);
}
