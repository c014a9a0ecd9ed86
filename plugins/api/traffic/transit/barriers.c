#include "transit/barriers.h"

#include <linux/fib_rules.h>

#include "kit/alloc.h"
#include "network.h"
#include "program.h"
#include "transit/sides.h"
#include "transit/sysctl.h"

#define TRANSIT_TABLE "muster-transit"

enum {
    TRANSIT_PRIORITY = TRF_FIRST_ROUTING_RULE - 1,
    /* The private network uses this bit too, but only up to its translations. */
    SEEN_MARK = TRF_JUDGED_MARK << 1,
    TRANSIT_SCRIPT_MAX = 16 * 1024 * 1024
};

/* Returns the number of rules. */
static int write_link(struct mu_buf *out, const struct trf_link *link, bool is_ipv6)
{
    const char *family = is_ipv6 ? "ip6" : "ip";
    enum trf_side side = trf_side_of(link);
    /* nft cannot quote these characters. Such a link is judged by its kind. */
    if (side == TRF_SIDE_BY_KIND || side == TRF_SIDE_SERVED ||
        strpbrk(link->name, "\"\\*") != NULL) {
        return 0;
    }
    mu_buf_printf(out, "add element %s " TRANSIT_TABLE " outer { \"%s\" }\n", family,
                  link->name);
    if (side == TRF_SIDE_ROUTED && !is_ipv6) {
        mu_buf_printf(out,
                      "insert rule ip " TRANSIT_TABLE " forward iifname \"%s\" accept\n",
                      link->name);
        return 1;
    }
    /* With br_netfilter, the frames within a bridge come by here too. */
    if (link->kind == TRF_LINK_BRIDGE) {
        mu_buf_printf(out,
                      "insert rule %s " TRANSIT_TABLE
                      " forward iifname \"%s\" oifname \"%s\" accept\n",
                      family, link->name, link->name);
        return 1;
    }
    return 0;
}

/* Returns the number of rules. */
static int
write_transit_table(struct mu_buf *out, const struct trf_links *links, bool is_ipv6)
{
    static const char *const rules[] = {
        "ct state established,related accept", "ct status dnat accept",
        "meta iifkind $INNER_SOURCES iifname != @outer accept",
        /* The operator's networks may be routed from host to host. */
        "meta oifkind { \"bridge\", \"veth\" } oifname != @outer accept", "drop"};
    int count = (int)PLUG_COUNT_OF(rules);
    mu_buf_printf(out, "table %s " TRANSIT_TABLE " {\nset outer { type ifname; }\n",
                  is_ipv6 ? "ip6" : "ip");
    mu_buf_puts(
        out, "define INNER_SOURCES = { \"bridge\", \"veth\", \"tun\", \"wireguard\" }\n");
    if (!is_ipv6) {
        /* This comes after all translations, and after the private network's mark. */
        mu_buf_printf(out,
                      "chain see { type filter hook prerouting priority 1000;\n"
                      "meta mark & %#x == 0 fib daddr type != local "
                      "meta mark set meta mark | %#x; }\n",
                      (unsigned)TRF_JUDGED_MARK, (unsigned)SEEN_MARK);
        count++;
    }
    mu_buf_puts(out, "chain forward { type filter hook forward priority -1010;\n");
    for (size_t i = 0; i < PLUG_COUNT_OF(rules); i++) {
        mu_buf_printf(out, "%s\n", rules[i]);
    }
    mu_buf_puts(out, "}\n}\n");
    for (size_t i = 0; i < links->count; i++) {
        count += write_link(out, &links->v[i], is_ipv6);
    }
    return count;
}

static int count_table_rules(void)
{
    int ipv4 = trf_rules_count(TRANSIT_TABLE);
    int ipv6 = trf_ipv6_rules_count(TRANSIT_TABLE);
    return (ipv4 > 0 ? ipv4 : 0) + (ipv6 > 0 ? ipv6 : 0);
}

static int replace_tables(struct trf_barriers *b,
                          const struct trf_links *links,
                          struct mu_error *err)
{
    MU_AUTO_BUF(script, TRANSIT_SCRIPT_MAX);
    mu_buf_puts(&script,
                "table ip " TRANSIT_TABLE "\ndelete table ip " TRANSIT_TABLE "\n"
                "table ip6 " TRANSIT_TABLE "\ndelete table ip6 " TRANSIT_TABLE "\n");
    if ((b->bits & TRF_BARRIER_IPV4) != 0) {
        b->table_rules += write_transit_table(&script, links, false);
    }
    if ((b->bits & TRF_BARRIER_IPV6) != 0) {
        b->table_rules += write_transit_table(&script, links, true);
    }
    /* A host that has never had a table may lack nft. */
    if (b->table_rules == 0 && count_table_rules() == 0) {
        return 0;
    }
    return trf_program_run((const char *const[]){"nft", "-f", "-", NULL},
                           mu_buf_str(&script), NULL, err);
}

/* The kernel deletes the oldest rules of a priority first. */
static void delete_routing_rules(int count)
{
    for (int i = 0; i < count; i++) {
        /* Another program may have been faster. */
        (void)trf_routing_rule_change(
            &(struct trf_routing_rule){.priority = TRANSIT_PRIORITY}, false);
    }
}

static int replace_routing_rules(struct trf_barriers *b,
                                 const struct trf_links *links,
                                 struct mu_error *err)
{
    int old_count = trf_routing_rules_count(TRANSIT_PRIORITY);
    int rc = trf_sysctl_set(TRF_MARKED_SOURCES, 1);
    for (size_t i = 0; rc == 0 && i < links->count; i++) {
        if (trf_side_of(&links->v[i]) == TRF_SIDE_OUTER) {
            const struct trf_routing_rule rule = {.priority = TRANSIT_PRIORITY,
                                                  .action = FR_ACT_BLACKHOLE,
                                                  .from_link = links->v[i].name,
                                                  .lacking_marks =
                                                      TRF_JUDGED_MARK | SEEN_MARK};
            rc = trf_routing_rule_change(&rule, true);
            b->routing_rules++;
        }
    }
    if (rc < 0) {
        return mu_fail(err, rc,
                       "the kernel refuses a routing rule: %s. Run the agent as root, "
                       "with a writable /proc/sys",
                       mu_strerror(rc));
    }
    delete_routing_rules(old_count);
    return 0;
}

int trf_barriers_set(struct trf_barriers *b, int bits, struct mu_error *err)
{
    bool has_routing = (bits & TRF_BARRIER_ROUTING) != 0;
    if (b->is_known && b->bits == bits &&
        (bits == 0 || (count_table_rules() == b->table_rules &&
                       trf_routing_rules_count(TRANSIT_PRIORITY) == b->routing_rules))) {
        return 0;
    }
    *b = (struct trf_barriers){.bits = bits};
    struct trf_links links = {0};
    int rc = bits != 0 ? trf_links_read(&links) : 0;
    if (rc < 0) {
        return mu_fail(err, rc, "the kernel does not list its links. Check this host");
    }
    /* The routing rules drop good packets without the table, so they come last and go
     * first. */
    if (!has_routing) {
        delete_routing_rules(trf_routing_rules_count(TRANSIT_PRIORITY));
    }
    rc = replace_tables(b, &links, err);
    if (rc == 0 && has_routing) {
        rc = replace_routing_rules(b, &links, err);
    }
    free(links.v);
    b->is_known = rc == 0;
    return rc;
}
