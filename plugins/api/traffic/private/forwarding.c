#include "private/forwarding.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fib_rules.h>

#include "common/alloc.h"
#include "common/files.h"
#include "network.h"
#include "program.h"

#define FORWARDING "/proc/sys/net/ipv4/ip_forward"
/* Without this, rp_filter asks the routing rules without the mark, and drops all. */
#define MARKED_SOURCES "/proc/sys/net/ipv4/conf/all/src_valid_mark"

enum {
    GUARD_RULES = 5,
    GUARD_END = TRF_FIRST_ROUTING_RULE + GUARD_RULES - 1,
    ALL_GUARD_RULES = (1 << GUARD_RULES) - 1,
    OURS_RULE = 1 << GUARD_RULES
};

/* This rule does nothing. It tells later agents that we have switched forwarding on, and
 * a reboot ends both. */
static const struct trf_routing_rule ours = {.priority = GUARD_END + 1,
                                             .action = FR_ACT_NOP};

static bool is_on(const char *path)
{
    char text[8];
    return plug_read_file(AT_FDCWD, path, text, sizeof(text)) > 0 && text[0] != '0';
}

static int switch_to(const char *path, bool is_wanted)
{
    if (is_on(path) == is_wanted) {
        return 0;
    }
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    int rc = fd < 0 ? -errno : plug_write_all(fd, is_wanted ? "1" : "0", 1);
    plug_close(fd);
    return rc;
}

bool prv_forwarding_is_ours(void)
{
    return !is_on(FORWARDING) || (trf_routing_rules_read() & OURS_RULE) != 0;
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
    int rc = switch_to(MARKED_SOURCES, true);
    uint32_t present = trf_routing_rules_read();
    if (rc == 0 && (is_new || (present & ALL_GUARD_RULES) != ALL_GUARD_RULES)) {
        remove_guard();
        for (size_t i = 0; rc == 0 && i < GUARD_RULES; i++) {
            rc = trf_routing_rule_change(&guard[i], true);
        }
    }
    if (rc == 0 && !is_on(FORWARDING)) {
        rc = (present & OURS_RULE) != 0 ? 0 : trf_routing_rule_change(&ours, true);
        rc = rc < 0 ? rc : switch_to(FORWARDING, true);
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
    uint32_t present = trf_routing_rules_read();
    if (present == 0) {
        return;
    }
    /* Docker and CNI may have come to rely on the forwarding. */
    if ((present & OURS_RULE) != 0 && !trf_has_bridge()) {
        (void)switch_to(FORWARDING, false); /* we could write it before */
    }
    struct mu_error err;
    (void)run_iptables("-D", &err); /* it may be missing, and no packet matches it */
    remove_guard();
    (void)trf_routing_rule_change(&ours, false); /* it may be missing */
}
