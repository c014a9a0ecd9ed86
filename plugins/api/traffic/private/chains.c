#include "private/chains.h"

#include "addresses.h"
#include "kit/alloc.h"
#include "network.h"
#include "private/layout.h"

/* The first packet of a flow has this mark if its source may reach all ports. */
enum { ALL_PORTS_MARK = TRF_JUDGED_MARK << 1 };

#define TASK "\"" PRV_LINK_PREFIX "*\""
#define TUNNEL "\"" PRV_TUNNEL "*\""
#define INNER_BRIDGE "meta iifkind \"bridge\" iif != @outer"
#define TCP_OR_UDP "meta l4proto { tcp, udp }"
#define IS_KNOWN "ip daddr . meta l4proto . th dport @known"
#define LED_UDP "meta l4proto udp ct status dnat ct original ip daddr $SERVICES"
#define OWN_ADDRESS "ip daddr != $RANGE ip daddr != 127.0.0.0/8 fib daddr type local"
#define TO_GATE "dnat ip to udp dport map @gate"
#define TO_DOOR "meta priority set ip daddr . tcp dport map @direct_doors goto direct"
#define IS_UNANSWERED "ct mark & 0xff000000 == $DIRECT ct status dnat"
#define TARGET_PORT "ct mark . ct original proto-dst"
#define DOOR "ct original ip daddr . ct original proto-dst"
#define TCP "meta l4proto tcp "
#define APPROVE "meta mark set meta mark | $JUDGED"
#define SEAL "0xffffffff" /* no member has this number */
#define LEARNED "flags dynamic,timeout; size 65535; timeout"

static const struct {
    const char *kind, *name, *type;
} sets[PRV_SET_COUNT] = {
    [PRV_MEMBERS] = {"map", "members", "ipv4_addr : mark"},
    [PRV_POLICIES] = {"map", "policies", "mark : classid"},
    [PRV_INTERNAL] = {"set", "internal", "mark"},
    [PRV_FRIENDS] = {"set", "friends", "mark . classid"},
    [PRV_BARRED] = {"set", "barred", "mark . classid"},
    [PRV_EXEMPT] = {"set", "exempt", "mark . classid"},
    [PRV_PUBLIC] = {"set", "public", "classid"},
    [PRV_OPEN] = {"set", "open", "classid"},
    [PRV_KNOWN] = {"set", "known", "ipv4_addr . inet_proto . inet_service"},
    [PRV_HAIRPINS] = {"set", "hairpins", "ipv4_addr . ipv4_addr"},
    [PRV_SERVICES] = {"set", "services", "ipv4_addr"},
    [PRV_FALLBACK] = {"set", "fallback", "ipv4_addr"},
    [PRV_ANY] = {"map", "any_port", "ipv4_addr : ipv4_addr"},
    [PRV_UDP] = {"map", "udp_ports",
                 "ipv4_addr . inet_service : ipv4_addr . inet_service"},
    [PRV_UDP_NEAR] = {"map", "udp_near",
                      "ipv4_addr . inet_service : ipv4_addr . inet_service"},
    [PRV_GATE] = {"map", "gate", "inet_service : ipv4_addr . inet_service"},
    [PRV_GATE_ALL] = {"set", "gate_all", "inet_service"},
    [PRV_GATE_AT] = {"set", "gate_at", "ipv4_addr . inet_service"},
    [PRV_GATE_LOOPBACK] = {"set", "gate_loopback", "inet_service"},
    [PRV_FIXED] = {"map", "fixed", "ipv4_addr . ipv4_addr : ipv4_addr"},
    [PRV_FIXED_KEYS] = {"set", "fixed_keys", "ipv4_addr . ipv4_addr"},
    [PRV_DIRECT_DOORS] = {"map", "direct_doors", "ipv4_addr . inet_service : classid"},
    [PRV_DIRECT_PORTS] = {"map", "direct_ports", "inet_service : classid"},
    [PRV_DIRECT_ONLY] = {"map", "direct_only", "classid : mark"},
    [PRV_DIRECT_SLOT] = {"map", "direct_slots", "classid . mark : mark"},
    [PRV_DIRECT_NEXT] = {"map", "direct_next", "mark : mark"},
    [PRV_DIRECT_ENDS] = {"map", "direct_ends",
                         "mark . inet_service : ipv4_addr . inet_service"},
    [PRV_DIRECT_GAPS] = {"set", "direct_gaps", "classid"},
    [PRV_DIRECT_YOUNG] = {"set", "direct_young", "mark"}};

/* clang-format off */
/* NOLINTBEGIN(bugprone-suspicious-missing-comma): each line is joined from macros */

/* A host leaves out each line that names a range or an address which it lacks. */
static const char *const translation[] = {
    "chain refuse {",
    "  meta l4proto tcp reject with tcp reset",
    "  reject; }",

    /* These come before the table of network.c, which gives all other TCP to HAProxy. */
    "chain lead_in { type nat hook prerouting priority -115;",
    "  iifname " TASK " ip daddr 127.0.0.11 " TCP_OR_UDP " dnat to $SERVER : $DNS_PORT",
    "  ip daddr $SERVICES iifname " TASK " goto lead_container",
    "  ip daddr $SERVICES " INNER_BRIDGE " goto lead_container",
    "  ip saddr . ip daddr @fixed_keys goto lead_fixed",
    "  meta l4proto udp " OWN_ADDRESS " goto lead_public",
    "  " TCP "ip saddr != $RANGE " OWN_ADDRESS " goto direct_public",
    "}",
    /* A refusal comes by here too, because its client has the service's address. */
    "chain lead_out { type nat hook output priority -115;",
    "  ip daddr $SERVICES ct direction original " TCP_OR_UDP " goto lead",
    "  meta l4proto udp " OWN_ADDRESS " goto lead_public",
    "  " TCP "ct direction original ip saddr != 127.0.0.0/8 " OWN_ADDRESS " goto direct_public",
    "  ip saddr $GATEWAY ip daddr $GATEWAY udp dport @gate_loopback " TO_GATE,
    "}",
    "chain lead_fixed {",
    "  dnat to ip saddr . ip daddr map @fixed",
    "  goto refuse; }",
    "chain lead_public {",
    "  ip daddr $SERVICES accept",
    "  udp dport @gate_all " TO_GATE,
    "  ip daddr . udp dport @gate_at " TO_GATE,
    "}",
    "chain lead_container {",
    "  dnat ip to ip daddr . udp dport map @udp_near",
    "  " TCP_OR_UDP " goto lead; }",
    "chain lead {",
    "  dnat ip to ip daddr . udp dport map @udp_ports",
    "  ip daddr != @services accept",
    "  meta mark & $ALL_PORTS != 0 ip daddr @fallback dnat to ip daddr map @any_port",
    "  meta mark & $ALL_PORTS != 0 ip saddr $RANGE " TO_DOOR,
    "  meta l4proto tcp " IS_KNOWN " accept",
    "  " IS_KNOWN " goto refuse",
    "  dnat to ip daddr map @any_port",
    "  goto refuse; }",
    /* Only a flow that nobody has translated gets here. */
    "chain unled { type nat hook prerouting priority -105;",
    "  ip daddr $SERVICES meta l4proto udp iifname " TASK " reject",
    "  ip daddr $SERVICES meta l4proto udp " INNER_BRIDGE " reject",
    "}",

    /* A server on this host answers from the address that is nearest to its client. That
     * must be the address at which it was asked. */
    "chain to_host { type nat hook input priority 90;",
    "  " LED_UDP " udp dport != $DNS_PORT snat to ip daddr",
    "}",
    /* This comes before Docker and CNI, which would choose any address of this host. */
    "chain way_out { type nat hook postrouting priority 90;",
    "  ct direction reply accept",
    "  oif \"lo\" " LED_UDP " udp dport != $DNS_PORT snat to ip daddr",
    "  oif \"lo\" accept",
    "  oifname " TUNNEL " ip saddr != $RANGE snat to $HOST",
    "  oifname " TUNNEL " ip saddr $GATEWAY snat to $HOST",
    /* A public port is open to all tasks, so the other host must not judge them. */
    "  oifname " TUNNEL " ct original ip daddr $SERVICES accept",
    "  oifname " TUNNEL " meta l4proto udp ct status dnat snat to $HOST",
    "  ip daddr $RANGE ip saddr $SERVICES snat to $HOST",
    "  ip saddr . ip daddr @hairpins snat to $HOST",
    "  ip daddr $RANGE accept",
    "  ip saddr $RANGE masquerade",
    "  " LED_UDP " masquerade",
    "}",
    NULL};

/* A direct flow cannot change its instance. But the kernel forgets a flow whose SYN is
 * refused or dropped. So if the client does not see the refusal, it repeats the SYN after
 * a second, and gets another choice. The kernel fills these sets by itself. */
static const char *const direct_flows[] = {
    "set closed { type mark . inet_service; " LEARNED " 5s; }",
    "set away { type mark; " LEARNED " 15s; }",
    "set answered { type ipv4_addr . inet_service; " LEARNED " 7d; }",
    "set unforwarded { type ipv4_addr . inet_service; " LEARNED " 5s; }",
    "set detoured { type ipv4_addr . inet_service; " LEARNED " 10m; }",

    /* A firewall may open a port of the host, and forward nothing. If it has dropped a
     * client's first SYN, the second goes to the proxy. */
    "chain direct_public {",
    "  ip daddr $SERVICES accept",
    "  ip saddr . tcp sport @unforwarded add @detoured { ip saddr . tcp dport }",
    "  ip saddr . tcp sport @unforwarded accept",
    "  ip saddr . tcp dport @detoured accept",
    "  meta priority set tcp dport map @direct_ports goto direct",
    "  " TO_DOOR "; }",
    "chain detours { counter; }",

    /* The packet's priority is the pool. */
    "chain direct {",
    "  ct mark set numgen random mod 60",
    "  ct mark set meta priority . ct mark map @direct_slots goto direct_target",
    "  ct mark set meta priority map @direct_only goto direct_target",
    "  ct mark set 0 meta priority @direct_gaps drop",
    "  goto refuse; }",
    "chain direct_target {",
    "  meta priority set 0:0 jump skip_bad",
    "  dnat ip to ct mark . tcp dport map @direct_ends",
    "  drop; }",
    "chain skip_bad { jump skip_one; jump skip_one; jump skip_one; jump skip_one; jump skip_one; }",
    "chain skip_one {",
    "  ct mark @away ct mark set ct mark map @direct_next return",
    "  " TCP TARGET_PORT " @closed ct mark set ct mark map @direct_next; }",

    /* All packets of a direct flow come here, up to the first answer. */
    "chain unanswered {",
    "  ct direction original ct status confirmed tcp flags & syn != 0 goto is_stuck",
    "  ct direction original return",
    "  icmp type destination-unreachable icmp code { 0, 1 } jump is_stuck",
    "  icmp type destination-unreachable icmp code { 0, 1 } drop",
    "  tcp flags & (rst | ack) == rst | ack goto is_refused",
    "  tcp flags & syn != 0 jump is_accepted",
    "  " TCP "ct mark set 0; }",
    "chain is_accepted {",
    "  ct mark @away delete @away { ct mark }",
    "  " TCP TARGET_PORT " @closed delete @closed { " TARGET_PORT " }",
    "  " TCP "update @answered { " DOOR " }; }",
    /* The client sees the refusal, unless another try has a good chance. */
    "chain is_refused {",
    "  " TCP "update @closed { " TARGET_PORT " }",
    "  ct mark @direct_young drop",
    "  jump skip_bad",
    "  " TCP TARGET_PORT " != @closed ct mark != @away " DOOR " @answered drop; }",
    "chain is_stuck {",
    "  update @away { ct mark }",
    "  ct mark set $DIRECT jump stuck; }",
    "chain stuck { counter; }",
    "chain direct_input { type filter hook input priority 1000;",
    "  " IS_UNANSWERED " goto unanswered",
    "  ct state new ip saddr . tcp dport @detoured goto detours; }",
    NULL};
_Static_assert(PRV_DIRECT_SLOTS == 60, "numgen takes no variable");

static const char *const filtering[] = {
    /* The kernel routes no packet from 127.0.0.1 to a task. route_localnet would allow it,
     * but also the way back. So such a flow has another address while it is tracked. */
    "chain from_loopback { type route hook output priority -310;",
    "  ip saddr 127.0.0.1 ip daddr 127.0.0.1 udp dport @gate_loopback"
    "    ip saddr set $GATEWAY ip daddr set $GATEWAY; }",
    "chain to_loopback { type filter hook input priority 150;",
    "  ip saddr $GATEWAY ip daddr $GATEWAY udp sport @gate_loopback"
    "    ip saddr set 127.0.0.1 ip daddr set 127.0.0.1; }",

    /* A forged packet must not touch a tracked flow, so this comes before the tracking.
     * It also comes before the kernel joins fragments, whatever their links. Answers from
     * outside still have the host's own address here. */
    "chain sources { type filter hook prerouting priority -410;",
    "  iifname " TASK " ip saddr $RANGE fib saddr . iif oif != 0 accept",
    "  iifname " TUNNEL " ip saddr $RANGE ip daddr $RANGE fib saddr . iif oif != 0 accept",
    "  iif \"lo\" accept",
    "  iifname " TASK " drop",
    "  iifname " TUNNEL " drop",
    "  iifname \"" PRV_WAITING_BRIDGE "\" drop",
    "  ip saddr $RANGE drop",
    "  ip saddr $SERVICES drop",
    "  ip daddr $RANGE " INNER_BRIDGE " accept",
    "  ip daddr $RANGE drop; }",

    /* The kernel confirms a flow when its first packet has passed all rules. That packet
     * is judged by the destination that its sender wrote. No rule can join two lookups, so
     * the flow's mark and the packet's priority hold their results, and `pass` clears
     * them. Other programs, such as wg-quick, overwrite marks at the priority -150. */
    "chain admit { type filter hook prerouting priority -120;",
    "  ct status confirmed accept",
    "  iifname " TASK " goto from_task",
    "  iifname " TUNNEL " goto from_tunnel",
    "  ip daddr $RANGE " INNER_BRIDGE " goto from_bridge",
    "  ip daddr $SERVICES " INNER_BRIDGE " goto from_bridge",
    "}",
    /* The kernel takes a forgotten connection up again with any packet but FIN and RST.
     * Other invalid packets are late copies, and a reset would end a sound connection. */
    "chain to_member {",
    "  ct state invalid tcp flags & fin != 0 reject with tcp reset",
    "  ct state invalid,untracked drop",
    "  ct mark set 0",
    "  ct mark set ip daddr map @members",
    "  ct mark != 0 goto judge; }",
    /* A service's packet comes back from to_member only if somebody has removed rules. */
    "chain from_task {",
    "  jump to_member",
    "  ip daddr @services drop",
    "  ip daddr 127.0.0.11 goto pass",
    "  ip daddr 127.0.0.0/8 drop",
    "  ip daddr $SERVER " TCP_OR_UDP " th dport 53 goto pass",
    "  ip daddr $RANGE fib daddr type != local goto unknown",
    "  ip saddr . ip daddr @fixed_keys goto pass",
    "  ct mark set ip saddr map @members",
    "  ct mark 0 drop",
    "  ct mark @internal goto refuse",
    "  goto pass; }",
    "chain from_tunnel {",
    "  jump to_member",
    "  ip saddr & 0.0.0.255 == 0.0.0.1 goto pass",
    "  goto unknown; }",
    "chain from_bridge {",
    "  jump to_member",
    "  ip daddr @services drop",
    "  ip daddr $RANGE goto unknown",
    "  goto pass; }",
    /* The table may know the address when the sender tries again. */
    "chain unknown {",
    "  ip daddr & 0.0.0.255 == 0.0.0.1 goto refuse",
    "  tcp flags & syn == 0 goto refuse",
    "  drop; }",
    /* This is svc_rule_between(). The sending host has judged a source in the tunnel that
     * is no known member: a host, a container on its bridges, or a new task. */
    "chain judge {",
    "  ip saddr $RANGE fib saddr . iif oif missing drop", /* if `sources` is flushed */
    "  meta priority set ct mark map @policies",
    "  ct mark set 0",
    "  ct mark set ip saddr map @members",
    "  ct mark 0 iifname " TUNNEL " goto pass",
    "  ct mark 0 iifname " TASK " drop",
    "  ct mark . meta priority @exempt jump note_call",
    "  ct mark . meta priority @friends goto pass_all",
    "  ct mark . meta priority @barred goto refuse",
    "  ct mark @internal goto refuse",
    "  ct mark != 0 meta priority @public goto pass_all",
    "  meta priority != @open ct mark . meta priority != @exempt goto not_listed",
    "  " IS_KNOWN " goto pass",
    "  ip daddr $SERVICES icmp type echo-request goto pass",
    "  goto refuse; }",
    "chain not_listed { jump note_call; goto refuse; }",
    "set " PRV_CALLS " { type ipv4_addr . ipv4_addr; " LEARNED " 10s; }",
    "chain note_call {",
    "  ip saddr . ip daddr != @" PRV_CALLS " add @" PRV_CALLS " { ip saddr . ip daddr }"
    "    goto " PRV_NEW_CALLS "; }",
    "chain " PRV_NEW_CALLS " { counter; }",
    "chain pass_all { meta mark set meta mark | $ALL_PORTS goto pass; }",
    /* Two sets forbid something. Each has an element that shows that nobody has flushed it. */
    "set internal { type mark; elements = { " SEAL " }; }",
    "set barred { type mark . classid; elements = { " SEAL " . \"0:0\" }; }",
    "chain pass {",
    "  ct mark set " SEAL " meta priority set 0:0",
    "  ct mark @internal ct mark . meta priority @barred ct mark set 0 " APPROVE " accept",
    "  drop; }",
    /* After all translation, only answers and host ports have come into the range without
     * a verdict. The routing rules of filter.c ask for this mark, so they drop a first packet
     * that has missed its verdict. */
    "chain approve { type filter hook prerouting priority -90;",
    "  ip saddr $RANGE ct status confirmed " APPROVE " accept",
    "  ip daddr $RANGE ct status confirmed " APPROVE " accept",
    "  ct original ip daddr $SERVICES accept",
    "  ip daddr $RANGE ip saddr != $RANGE ct status dnat " APPROVE "; }",

    "chain forward { type filter hook forward priority -1000;",
    "  meta mark & $JUDGED == 0 goto foreign",
    "  iifname " TUNNEL " oifname " TUNNEL " drop",
    "  tcp flags & syn != 0 tcp option maxseg size set rt mtu",
    /* Our rule in iptables must not open the unpublished ports of Docker's networks. */
    "  ct state new ct status & dnat == 0 meta oifkind \"bridge\" oif != @outer"
    "    meta mark set meta mark ^ $JUDGED",
    "  ct state new ip saddr != $RANGE " IS_UNANSWERED " add @unforwarded { ip saddr . tcp sport }",
    "  ct state new ip saddr $RANGE ip daddr $RANGE jump arrived; }",
    /* See PRV_BE_NO_ROUTER. Containers, VPNs and frames within a bridge still pass. */
    "chain foreign {",
    "  ct state established,related accept",
    "  ct status dnat accept",
    "  meta iifkind { \"bridge\", \"veth\", \"tun\", \"wireguard\" } iif != @outer accept",
    "  meta iifkind \"bridge\" fib daddr . iif oif != 0 accept; }",
    /* No rule of ours can overrule a firewall. So count before and behind all of them. */
    "chain forwarded { type filter hook forward priority 1000;",
    "  ct state new ip saddr != $RANGE " IS_UNANSWERED " delete @unforwarded { ip saddr . tcp sport }",
    "  ct state new ip saddr $RANGE ip daddr $RANGE jump passed; }",
    "chain arrived { counter; }",
    "chain passed { counter; }",
    /* Nothing leaves in plain text, even if somebody has removed the range's routes. */
    "chain leaks { type filter hook postrouting priority 0;",
    "  " IS_UNANSWERED " jump unanswered",
    "  ip daddr $RANGE oifname != " TASK " oifname != " TUNNEL " oif != \"lo\" drop; }",
    "}",

    "table ip6 " PRV_TABLE " { chain sources { type filter hook prerouting priority -310;",
    "  iifname " TASK " drop",
    "  iifname \"" PRV_WAITING_BRIDGE "\" drop; }",
    "}",
    /* Proxy ARP asks the routing rules whether it would forward. */
    "table arp " PRV_TABLE " { chain approve { type filter hook input priority 0;",
    "  iifname " TASK " meta mark set meta mark | $JUDGED; }",
    NULL};

/* NOLINTEND(bugprone-suspicious-missing-comma) */
/* clang-format on */

const char *prv_set_name(enum prv_set set)
{
    return sets[set].name;
}

static void
write_lines(struct mu_buf *out, const char *const *lines, bool has_names, bool has_place)
{
    for (const char *const *at = lines; *at != NULL; at++) {
        bool needs_names = strstr(*at, "$SERV") != NULL;
        bool needs_place = strstr(*at, "$RANGE") != NULL ||
                           strstr(*at, "$HOST") != NULL ||
                           strstr(*at, "$GATEWAY") != NULL;
        if ((has_names || !needs_names) && (has_place || !needs_place)) {
            mu_buf_printf(out, "%s\n", *at);
        }
    }
}

void prv_chains_write(struct mu_buf *out,
                      struct trf_range service_range,
                      struct trf_range range,
                      uint32_t host_address)
{
    bool has_names = service_range.prefix_bits != 0, has_place = range.prefix_bits != 0;
    mu_buf_printf(out, "define DIRECT = %#x\n", PRV_DIRECT_MARK);
    mu_buf_printf(out,
                  "define SERVICES = %s\ndefine SERVER = %s\ndefine DNS_PORT = %d\n"
                  "define RANGE = %s\ndefine GATEWAY = %s\ndefine HOST = %s\n"
                  "define JUDGED = %#x\ndefine ALL_PORTS = %#x\n" PRV_DELETE_TABLES
                  "table ip " PRV_TABLE " {\nset outer { type iface_index; }\n",
                  trf_range_format(service_range).s,
                  trf_ip_format(trf_server_address(service_range)).s, TRF_DNS_PORT,
                  trf_range_format(range).s,
                  trf_ip_format(prv_gateway(&(struct prv_place){.range = range})).s,
                  trf_ip_format(host_address).s, (unsigned)TRF_JUDGED_MARK,
                  (unsigned)ALL_PORTS_MARK);
    for (size_t i = 0; i < PRV_SET_COUNT; i++) {
        mu_buf_printf(out, "%s %s { type %s; }\n", sets[i].kind, sets[i].name,
                      sets[i].type);
    }
    write_lines(out, translation, has_names, has_place);
    if (has_place) {
        write_lines(out, direct_flows, has_names, has_place);
        write_lines(out, filtering, has_names, has_place);
    }
    mu_buf_puts(out, "}\n");
}
