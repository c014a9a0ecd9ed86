#include "transit/guard.h"

#include <pthread.h>
#include <stdatomic.h>

#include "transit/barriers.h"
#include "transit/sides.h"
#include "transit/sysctl.h"

#define GUARD_MEMORY "ipv4/conf/lo/tag"
#define IPV6_FORWARDING "ipv6/conf/all/forwarding"

/* The memory is MEMORY_MAGIC with the bits of enum trf_barrier and FOR_PRIVATE. Any other
 * number but 0 is the operator's, and lifts the guard. */
enum {
    MEMORY_MAGIC = 0x4d550000,
    MEMORY_BITS = 0xff,
    FOR_PRIVATE = 8,
    IPV4_BITS = TRF_BARRIER_IPV4 | TRF_BARRIER_ROUTING | FOR_PRIVATE
};

/* A process has one network namespace, and workers of several plugins change it. */
static pthread_mutex_t guard_lock = PTHREAD_MUTEX_INITIALIZER;
static struct trf_barriers guard_barriers;
static atomic_int guard_holders; /* callers between begin and end */

static int recall(void)
{
    int tag = trf_sysctl_get(GUARD_MEMORY);
    return (tag & ~MEMORY_BITS) == MEMORY_MAGIC ? tag & MEMORY_BITS : 0;
}

static int refuse_setting(int rc, struct mu_error *err)
{
    return mu_fail(err, rc,
                   "the kernel refuses a setting: %s. Run the agent as root, with a "
                   "writable /proc/sys",
                   mu_strerror(rc));
}

static int move_guard(int before, int after, struct mu_error *err)
{
    if (before != after) {
        int rc = trf_sysctl_set(GUARD_MEMORY, after != 0 ? MEMORY_MAGIC | after : 0);
        if (rc < 0) {
            return refuse_setting(rc, err);
        }
    }
    if (after == 0 && (before != 0 || guard_barriers.bits != 0)) {
        trf_sides_forget();
    }
    return trf_barriers_set(&guard_barriers, after & ~FOR_PRIVATE, err);
}

static int raise_guard(const struct plug_transit_cause *cause, struct mu_error *err)
{
    const int before = recall();
    int after = before;
    if (trf_sysctl_get(TRF_FORWARDING) == 0 || (before & TRF_BARRIER_IPV4) != 0) {
        after |= TRF_BARRIER_IPV4 | TRF_BARRIER_ROUTING;
    }
    if (!cause->is_private && trf_sysctl_get(IPV6_FORWARDING) == 0) {
        after |= TRF_BARRIER_IPV6;
    }
    if ((after & ~before & TRF_BARRIER_IPV4) != 0 || (before == 0 && after != 0)) {
        int routed = trf_sides_choose(false);
        if (routed < 0) {
            return refuse_setting(routed, err);
        }
        guard_barriers.is_known = false;
        if (cause->is_private && routed == 0) {
            after |= FOR_PRIVATE;
        }
    }
    int served = after != 0 && cause->bridge != NULL ? trf_sides_serve(cause->bridge) : 0;
    if (served < 0) {
        return refuse_setting(served, err);
    }
    if (served > 0) {
        guard_barriers.is_known = false;
    }
    return move_guard(before, after, err);
}

int trf_guard_begin(const struct plug_transit_cause *cause, struct mu_error *err)
{
    pthread_mutex_lock(&guard_lock);
    guard_holders++;
    int rc = raise_guard(cause, err);
    pthread_mutex_unlock(&guard_lock);
    return rc;
}

void trf_guard_end(void)
{
    guard_holders--;
}

/* If two programs write ip_forward at once, Linux can store the value without passing it
 * on to the links. Only a change of the value passes it on. */
static int complete_forwarding(struct mu_error *err)
{
    /* In this order, an operator who switches forwarding off causes no repair. */
    bool is_incomplete = trf_sysctl_get("ipv4/conf/lo/forwarding") == 0 &&
                         trf_sysctl_get("ipv4/conf/default/forwarding") == 0 &&
                         trf_sysctl_get(TRF_FORWARDING) > 0;
    if (!is_incomplete) {
        return 0;
    }
    int rc = trf_sysctl_set(TRF_FORWARDING, 0);
    rc = rc < 0 ? rc : trf_sysctl_set(TRF_FORWARDING, 1);
    return rc < 0 ? refuse_setting(rc, err) : 0;
}

static int settle_guard(int ended_bits, struct mu_error *err)
{
    pthread_mutex_lock(&guard_lock);
    const int before = recall();
    int after = before & ~ended_bits;
    /* If the operator switches forwarding on later, the host is meant to route. */
    if (guard_holders == 0 && trf_sysctl_get(TRF_FORWARDING) == 0) {
        after &= ~IPV4_BITS;
    }
    if (guard_holders == 0 && trf_sysctl_get(IPV6_FORWARDING) == 0) {
        after &= ~TRF_BARRIER_IPV6;
    }
    int rc = move_guard(before, after, err);
    if (rc == 0 && guard_holders == 0 && (after & TRF_BARRIER_IPV4) != 0) {
        rc = complete_forwarding(err);
    }
    pthread_mutex_unlock(&guard_lock);
    return rc;
}

int trf_guard_keep(struct mu_error *err)
{
    return settle_guard(0, err);
}

int trf_guard_leave(struct mu_error *err)
{
    /* After a reload of the firewall, the routing rules would cut Docker off for good. */
    return settle_guard(
        trf_guard_is_for_private() ? TRF_BARRIER_ROUTING | FOR_PRIVATE : 0, err);
}

int trf_guard_adopt(struct mu_error *err)
{
    pthread_mutex_lock(&guard_lock);
    const int before = recall();
    bool is_lifted = before == 0 && trf_sysctl_get(GUARD_MEMORY) != 0;
    int rc = 0;
    if (!is_lifted && (before & TRF_BARRIER_IPV4) == 0 &&
        trf_sysctl_get(TRF_FORWARDING) > 0) {
        rc = trf_sides_choose(true);
        rc = rc < 0 ? refuse_setting(rc, err)
                    : move_guard(before, before | IPV4_BITS, err);
    }
    pthread_mutex_unlock(&guard_lock);
    return rc;
}

bool trf_guard_is_up(void)
{
    return recall() != 0;
}

bool trf_guard_has_ipv4(void)
{
    return (recall() & TRF_BARRIER_IPV4) != 0;
}

bool trf_guard_is_for_private(void)
{
    return (recall() & FOR_PRIVATE) != 0;
}
