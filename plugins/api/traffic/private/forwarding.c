#include "private/forwarding.h"

#include <linux/fib_rules.h>

#include "kit/alloc.h"
#include "network.h"
#include "private/chains.h"
#include "program.h"
#include "transit/guard.h"
#include "transit/sysctl.h"

enum {
    GUARD_RULES = 5,
    GUARD_END = TRF_FIRST_ROUTING_RULE + GUARD_RULES - 1,
    ALL_GUARD_RULES = (1 << GUARD_RULES) - 1,
    OURS_RULE = 1 << GUARD_RULES,
    NO_ROUTER_RULES = 5 /* the chain `foreign` of 0.3.0, with PRV_BE_NO_ROUTER */
};

/* With this rule, which does nothing, earlier releases note that they have switched
 * forwarding on. It lasts until the guard has taken that over, or until a reboot. */
static const struct trf_routing_rule ours = {.priority = GUARD_END + 1,
                                             .action = FR_ACT_NOP};

/* Version 0.3.0 leaves two traces, and another program may have removed either. */
static int adopt_forwarding(struct mu_error *err)
{
    bool was_ours = (trf_routing_rules_read() & OURS_RULE) != 0 ||
                    trf_chain_rules_count(PRV_TABLE, "foreign") == NO_ROUTER_RULES;
    return was_ours ? trf_guard_adopt(err) : 0;
}

int prv_forwarding_begin(bool is_first, struct mu_error *err)
{
    int adopted = is_first ? adopt_forwarding(err) : 0;
    int rc = trf_guard_begin(&(struct plug_transit_cause){.is_private = true}, err);
    return rc < 0 ? rc : adopted;
}

void prv_forwarding_end(void)
{
    trf_guard_end();
}

bool prv_forwarding_is_ours(void)
{
    return trf_guard_is_for_private();
}

static void remove_guard(void)
{
    for (uint32_t priority = GUARD_END; priority >= TRF_FIRST_ROUTING_RULE; priority--) {
        /* It may be missing. */
        (void)trf_routing_rule_change(&(struct trf_routing_rule){.priority = priority},
                                      false);
    }
}

int prv_forwarding_keep(struct trf_range range, bool is_new, struct mu_error *err)
{
    /* In this order, no good packet is dropped while the rules come or go. */
    const struct trf_routing_rule guard[GUARD_RULES] = {
        {GUARD_END, FR_ACT_NOP, .go_to = 0},
        {GUARD_END - 4, FR_ACT_GOTO, .go_to = GUARD_END, .is_from_host = true},
        {GUARD_END - 3, FR_ACT_GOTO, .go_to = GUARD_END, .mark = TRF_JUDGED_MARK},
        {GUARD_END - 2, FR_ACT_BLACKHOLE, .to = range},
        {GUARD_END - 1, FR_ACT_BLACKHOLE, .from = range}};
    int rc = trf_sysctl_set(TRF_MARKED_SOURCES, 1);
    uint32_t present = trf_routing_rules_read();
    if (rc == 0 && (is_new || (present & ALL_GUARD_RULES) != ALL_GUARD_RULES)) {
        remove_guard();
        for (size_t i = 0; rc == 0 && i < GUARD_RULES; i++) {
            rc = trf_routing_rule_change(&guard[i], true);
        }
    }
    if (rc == 0 && (present & OURS_RULE) != 0) {
        rc = trf_routing_rule_change(&ours, false);
    }
    /* Without the guard, forwarding was on a moment ago. The next check sees a change. */
    if (rc == 0 && trf_guard_has_ipv4()) {
        rc = trf_sysctl_set(TRF_FORWARDING, 1);
    }
    return rc == 0
               ? 0
               : mu_fail(err, rc,
                         "the kernel refuses forwarding or a routing rule: %s. Run the "
                         "agent as root, with a writable /proc/sys",
                         mu_strerror(rc));
}

/* The rule comes last, so that the rules of the operator apply, as in DOCKER-USER. */
static int run_iptables(const char *verb, struct mu_error *err)
{
    mu_auto_free char *mark =
        plug_format("%#x/%#x", (unsigned)TRF_JUDGED_MARK, (unsigned)TRF_JUDGED_MARK);
    const char *const argv[] = {"iptables", "-w",     "2",  verb, "FORWARD", "-m",
                                "mark",     "--mark", mark, "-j", "ACCEPT",  NULL};
    return trf_program_run(argv, NULL, NULL, err);
}

int prv_forwarding_pass_iptables(struct mu_error *err)
{
    int rc = run_iptables("-C", err);
    return rc == MU_E_UNAVAILABLE ? run_iptables("-A", err) : rc;
}

void prv_forwarding_remove(void)
{
    struct mu_error err;
    (void)adopt_forwarding(&err); /* the guard's watch tries again, and reports errors */
    if (trf_routing_rules_read() == 0 && !prv_forwarding_is_ours()) {
        return;
    }
    /* Docker and CNI may have come to rely on the forwarding. */
    if (prv_forwarding_is_ours() && !trf_has_bridge()) {
        (void)trf_sysctl_set(TRF_FORWARDING, 0); /* we could write it before */
    }
    (void)trf_guard_leave(&err);    /* as above */
    (void)run_iptables("-D", &err); /* it may be missing, and no packet matches it */
    remove_guard();
    (void)trf_routing_rule_change(&ours, false); /* it may be missing */
}
