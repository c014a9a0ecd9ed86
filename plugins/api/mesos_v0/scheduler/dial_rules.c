/* See dial_rules.h. */
#include "scheduler/dial_rules.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"

struct v0_attempt {
    uint64_t source; /* see source_key() */
    uint64_t end_ms;
};

enum reach { REACH_NONE, REACH_HOST, REACH_LINK, REACH_ALL };

/* Return the scope of an IP address: the area in which it names exactly one host. */
static enum reach reach_of(const char *ip)
{
    uint8_t v4[4];
    struct in6_addr v6;
    if (inet_pton(AF_INET, ip, v4) == 1) {
        /* 224 and above are multicast, reserved and broadcast (RFC 6890). */
        return v4[0] == 0 || v4[0] >= 224     ? REACH_NONE
               : v4[0] == 127                 ? REACH_HOST
               : v4[0] == 169 && v4[1] == 254 ? REACH_LINK
                                              : REACH_ALL;
    }
    if (inet_pton(AF_INET6, ip, &v6) != 1 || IN6_IS_ADDR_UNSPECIFIED(&v6) ||
        IN6_IS_ADDR_MULTICAST(&v6)) {
        return REACH_NONE;
    }
    return IN6_IS_ADDR_LOOPBACK(&v6)    ? REACH_HOST
           : IN6_IS_ADDR_LINKLOCAL(&v6) ? REACH_LINK
                                        : REACH_ALL;
}

static int check_address(const struct v0_dial_rules *r,
                         const char *ip,
                         const char *source,
                         struct mu_error *err)
{
    enum reach reach = reach_of(ip);
    /* Treat all loopback addresses as equal. Debian resolves the host's own name to
     * 127.0.1.1, so a local driver names that address, although its connections come from
     * 127.0.0.1. */
    bool is_own = strcmp(ip, source) == 0 ||
                  (reach == REACH_HOST && reach_of(source) == REACH_HOST);
    if (is_own && reach != REACH_NONE) {
        return 0;
    }
    if (reach != REACH_ALL) {
        return mu_fail(
            err, -EACCES,
            "the master cannot reach the driver at %s: set LIBPROCESS_IP or "
            "LIBPROCESS_ADVERTISE_IP of the scheduler to the address of its host",
            ip);
    }
    if (r->wants_own_ip) {
        return mu_fail(err, -EACCES,
                       "the driver names the address %s, but comes from %s: correct "
                       "LIBPROCESS_IP of the scheduler, or start the masters with "
                       "--no-require_peer_address_ip_match",
                       ip, source);
    }
    return 0;
}

/* Return the key under which attempts from this address are counted. For IPv6 the key is
 * the /64 prefix, because a provider gives a whole /64 network to one customer. All
 * loopback addresses count as one host. */
static uint64_t source_key(const char *source)
{
    uint8_t bytes[16] = {0};
    uint64_t key = 0;
    if (reach_of(source) != REACH_HOST && (inet_pton(AF_INET, source, &bytes[4]) == 1 ||
                                           inet_pton(AF_INET6, source, bytes) == 1)) {
        memcpy(&key, bytes, sizeof(key));
    }
    return key;
}

int v0_dial_rules_admit(struct v0_dial_rules *r,
                        const struct v0_address *to,
                        const char *source,
                        uint64_t now_ms,
                        struct mu_error *err)
{
    int status = check_address(r, to->ip, source, err);
    if (status < 0) {
        return status;
    }
    if (r->attempts == NULL) {
        r->attempts = mu_xcalloc(V0_ATTEMPTS_MAX, sizeof(*r->attempts));
    }
    uint64_t key = source_key(source);
    struct v0_attempt *spare = NULL;
    size_t own = 0;
    for (size_t i = 0; i < V0_ATTEMPTS_MAX; i++) {
        struct v0_attempt *a = &r->attempts[i];
        spare = a->end_ms <= now_ms ? a : spare;
        own += a->end_ms > now_ms && a->source == key ? 1 : 0;
    }
    if (spare == NULL || own >= V0_ATTEMPTS_PER_SOURCE_MAX) {
        return mu_fail(err, MU_E_LIMIT,
                       "too many drivers%s register at this moment: the driver tries "
                       "again by itself",
                       spare == NULL ? "" : " of this host");
    }
    *spare = (struct v0_attempt){key, now_ms + V0_ATTEMPT_MS};
    return 0;
}

void v0_dial_log_failure(const struct mu_host *host,
                         const struct v0_address *to,
                         const char *source,
                         const char *why)
{
    host->log(host, MU_WARN,
              "the master cannot reach a driver at the address that it names: check "
              "LIBPROCESS_IP and LIBPROCESS_PORT of the scheduler, and the firewall",
              "driver=%s from=%s cause=%s", to->endpoint, source, why);
}

void v0_dial_rules_release(struct v0_dial_rules *r)
{
    free(mu_steal(&r->attempts));
}
