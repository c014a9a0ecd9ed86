/* See kernel.h. */
#include "program/kernel.h"

#include "host/tools.h"
#include "kit/alloc.h"
#include "system/floating_mark.h"

#define PAUSE_TABLE "table inet muster_move_%u"

void flo_kernel_pause_clients(const struct flo_address *a)
{
    bool is_v6 = flo_ip_is_v6(&a->ip);
    /* The element expires, so a keeper that dies here locks nobody out. */
    mu_auto_free char *script = plug_format(
        PAUSE_TABLE
        " {\n"
        "set paused { type %s; flags timeout; elements = { %s timeout 3s }; }\n"
        "chain input { type filter hook input priority -10;\n"
        "%s daddr @paused tcp flags & (syn | ack) == syn drop; }\n"
        "}",
        a->router_id, is_v6 ? "ipv6_addr" : "ipv4_addr", a->ip.s, is_v6 ? "ip6" : "ip");
    (void)flo_tool_run(FLO_WORDS("nft", script), NULL);
}

void flo_kernel_resume_clients(const struct flo_address *a)
{
    mu_auto_free char *script = plug_format("delete " PAUSE_TABLE, a->router_id);
    (void)flo_tool_run(FLO_WORDS("nft", script), NULL);
}

void flo_kernel_release(const struct flo_ip *ip)
{
    if (flo_ip_is_v6(ip)) {
        (void)flo_tool_run(FLO_WORDS("ip", "-6", "address", "flush", "to", ip->s,
                                     "deprecated", "permanent"),
                           NULL);
    } else {
        (void)flo_tool_run(FLO_WORDS("ip", "-4", "address", "flush", "to", ip->s, "label",
                                     FLOATING_LABEL),
                           NULL);
    }
}

void flo_kernel_accept(const struct flo_ip *ip, bool accepts)
{
    /* The metric keeps this route apart from the kernel's own for a held address. */
    (void)flo_tool_run(FLO_WORDS("ip", "route", accepts ? "add" : "delete", "local",
                                 ip->s, "dev", "lo", "metric", "112"),
                       NULL);
}
