/* Makes the host forward the packets that the nftables table of the private network has
 * marked with TRF_JUDGED_MARK, and no others of its range.
 *
 * Routing rules drop the others. They outlive a reload of the firewall, so the network
 * then stalls, but does not open. The calls block, and any thread may make them. Errors
 * are phrases with a remedy. */
#ifndef PRV_FORWARDING_H
#define PRV_FORWARDING_H

#include <muster/error.h>

#include "netlink.h"

/* Raise the guard of transit/guard.h. The next two functions belong between these two,
 * and prv_forwarding_end() follows an error too. With is_first, the kernel may still have
 * the rules of an earlier agent. */
int prv_forwarding_begin(bool is_first, struct mu_error *err);
void prv_forwarding_end(void);
/* Whether the host forwards, or is about to, only because of the private network. */
bool prv_forwarding_is_ours(void);
/* Put back what is missing of the routing rules and the kernel's settings. With is_new,
 * replace the rules, which may be those of another range. */
int prv_forwarding_keep(struct trf_range range, bool is_new, struct mu_error *err);
/* Let the marked packets pass the policy DROP of iptables, which Docker sets. */
int prv_forwarding_pass_iptables(struct mu_error *err);
/* Undo all this, if it was done. */
void prv_forwarding_remove(void);

#endif
