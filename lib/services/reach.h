/* Who may reach whom in the private network. The leader explains these rules, and the
 * hosts turn them into those of nftables and into answers of the name server.
 *
 * A `member` is the value of the label MU_LABEL_MEMBER (<muster/network.h>), such as
 * "/shop/db internal back". Tasks with the same member have the same rights.
 *
 * An app is open to other groups unless it `is_closed`, and its own group includes the
 * groups below it. A service that `is_of_project` is always closed, also to the groups
 * below its project and below those that it lists. Its `exempt_callers` are groups that
 * reach it as if it were an app. No I/O. */
#ifndef MU_SERVICES_REACH_H
#define MU_SERVICES_REACH_H

#include "services/table.h"

/* In place of a caller's id or group: all containers outside the private network. */
#define SVC_BRIDGES "bridge"

enum svc_access { SVC_NO_PORT, SVC_KNOWN_PORTS, SVC_ALL_PORTS };

enum svc_rule {
    SVC_RULE_OWN_GROUP,     /* all ports */
    SVC_RULE_OTHER_SEGMENT, /* none: the own group, but no common segment */
    SVC_RULE_NO_WAY_OUT,    /* none: all segments of the source are internal */
    SVC_RULE_LISTED,        /* all ports: reachableFrom names the source */
    SVC_RULE_NOT_LISTED,    /* none */
    SVC_RULE_SHARED,        /* all ports: they are in one shared network */
    SVC_RULE_OPEN           /* the known ports, as of any service */
};

bool svc_is_member(const char *text);
bool svc_member_is_internal(const char *member);
/* The length of the id with which the member begins. */
size_t svc_member_id_len(const char *member);
/* Whether `from` is in the own group of the app `to`: in the app's parent, or below it.
 * An app directly below "/" is a group of its own. Each may be an id or a member. */
bool svc_is_in_group_of(const char *from, const char *to);

/* The length of the own group with which this id, member or shared network begins. */
size_t svc_group_len(const char *id);
/* Whether the id or member has exactly the own group `group`, which has `len` bytes. */
bool svc_has_group(const char *id, const char *group, size_t len);
/* A member may end with shared networks, such as "/shop/back". Return the first one
 * behind `at`, or NULL. It ends at a blank. `at` is the member, or an earlier result. */
const char *svc_next_shared(const char *at);

/* from: NULL for a container outside the private network. to: NULL for a service outside
 * it. service: that of `to`, or NULL if it has none, like a job's run. Hosts, and tasks
 * in their networks, reach everything, and have no rule here. */
enum svc_rule
svc_rule_between(const char *from, const char *to, const struct svc_service *service);
enum svc_access svc_access_of(enum svc_rule rule);
/* Whether `from` would reach fewer ports if it were no exempt caller. */
bool svc_needs_exemption(const char *from,
                         const char *to,
                         const struct svc_service *service);

#endif
