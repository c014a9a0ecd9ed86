/* Keeps the kernel's rules for the private network in step with the table and with this
 * host's leases: who reaches whom, where a service's address leads beside the proxy, and
 * the way out. It also leads the known UDP ports of all services to their instances.
 *
 * Changes are gathered, and applied by a worker. Loop thread only. No callback runs
 * inside a call of this module. */
#ifndef PRV_FILTER_H
#define PRV_FILTER_H

#include <muster/host.h>

#include "private/layout.h"

struct prv_filter;
/* text is a sentence, or NULL when the rules are in place again. */
typedef void (*prv_filter_problem_cb)(void *arg, const char *text);

/* `table` outlives the filter. service_range has no bits on a host without names. The
 * filter leaves the kernel alone until prv_filter_start(). */
struct prv_filter *prv_filter_create(const struct mu_host *host,
                                     const struct svc_table *table,
                                     struct trf_range service_range,
                                     prv_filter_problem_cb problem_cb,
                                     void *arg);
/* Make the host a gateway for UDP, before prv_filter_start(). `gate` is copied. */
struct prv_gate;
void prv_filter_set_gate(struct prv_filter *f, const struct prv_gate *gate);
/* The table, the place and the leases are complete. Replace an earlier agent's rules. */
void prv_filter_start(struct prv_filter *f);
/* `place` is copied. Without one, or with NULL, the filter only leads UDP ports. */
void prv_filter_set_place(struct prv_filter *f, const struct prv_place *place);
/* A task of this host has this address. member NULL: it has ended, and its flows go. */
void prv_filter_set_lease(struct prv_filter *f, uint32_t address, const char *member);
/* See prv_rules_mute() and prv_rules_poor(). The filter may forget a bad path, so repeat
 * the call. */
void prv_filter_set_path(struct prv_filter *f,
                         const char *agent_id,
                         bool is_mute,
                         bool is_poor);
/* See prv_rules_ports(). */
void prv_filter_ports(struct prv_filter *f);
/* Call these for each change of the table. */
void prv_filter_service(struct prv_filter *f,
                        const struct svc_service *before,
                        const struct svc_service *after);
void prv_filter_instance(struct prv_filter *f,
                         const struct svc_instance *before,
                         const struct svc_instance *after);
/* See prv_rules_member_at(). */
const char *prv_filter_member_at(const struct prv_filter *f, uint32_t address);
/* cb runs when all earlier changes are in effect. While the kernel refuses them, it
 * waits. It does not run after prv_filter_close(). */
void prv_filter_sync(struct prv_filter *f, mu_cb cb, void *arg);
/* The rules stay, unless must_remove is set. */
void prv_filter_close(struct prv_filter *f, bool must_remove, mu_cb closed_cb, void *arg);

#endif
