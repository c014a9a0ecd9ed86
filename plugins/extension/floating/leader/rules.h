/* The leader's decisions, from the plan and the reports of the hosts. The leader chooses
 * no holder. It only introduces the gateways to each other. It is pure. */
#ifndef FLO_RULES_H
#define FLO_RULES_H

#include <muster/buf.h>

#include "address.h"
#include "base/map.h"

#define FLO_LACKS_PLUGIN "its agent lacks the extension floating"

/* An agent that routes traffic. `hosts` below is a map from agents' ids to these. */
struct flo_host {
    char *name;
    bool is_away, is_leaving;
    bool lacks_plugin;
    bool is_fresh;             /* its last question was answered */
    struct flo_report *report; /* the last one; NULL: no gateway, or not known */
};

/* Never NULL. The state is FLO_UNKNOWN unless a fresh report has the address. */
const struct flo_status *flo_status_of(const struct flo_host *h, const struct flo_ip *ip);

/* Enter a host's sources as peers, and end the suspension of its addresses. `before` may
 * be NULL. Returns true after a change. */
bool flo_rules_learn(struct flo_plan *plan,
                     const struct mu_map *hosts,
                     const struct flo_report *before,
                     const struct flo_report *now);
/* Set the members of the address that are meant for this host. */
void flo_rules_address(const struct mu_map *hosts,
                       const struct flo_host *to,
                       struct flo_address *a);
/* Whether a leaving host should keep running for the visitors of the address. */
bool flo_rules_must_wait(const struct mu_map *hosts,
                         const struct flo_host *leaver,
                         const struct flo_ip *ip);

enum flo_verdict { FLO_NOT_KNOWN, FLO_HELD, FLO_NONE, FLO_SEVERAL };
enum flo_verdict flo_rules_verdict(const struct mu_map *hosts, const struct flo_ip *ip);

/* Whether all hosts that can answer the trial have done so. */
bool flo_rules_is_tried(const struct mu_map *hosts, const struct flo_trial *trial);
/* Whether the address may be added. If not, append sentences that say why. */
bool flo_rules_admit(const struct mu_map *hosts,
                     const struct flo_trial *trial,
                     bool is_forced,
                     struct flo_ips *out_peers,
                     struct mu_buf *why);

#endif
