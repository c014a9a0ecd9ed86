/* Decides what this agent does for traffic, starts those parts, and ends what an earlier
 * agent has left and nobody needs. A part that cannot work is a problem that the log and
 * the leader learn of, and never stops the agent. Loop thread only. */
#ifndef TRF_DUTIES_H
#define TRF_DUTIES_H

#include <muster/kind/api.h>

#include "haproxy/edge.h"
#include "haproxy/front.h"
#include "netlink.h"
#include "private/leases.h"

/* The flags. The strings must live as long as the duties. */
struct trf_settings {
    bool wants_names, wants_gateway, wants_private;
    /* `muster local` shares its host with other programs. So its stop ends ours too,
     * unless tasks need them. It takes the ports for host names only when it needs them.
     */
    bool is_local;
    struct trf_range range;
    const char *gateway_ip; /* NULL: trf_duties_open() chooses it */
    const char *groups, *certificates_dir;
    uint16_t http_port, https_port, private_port;
    struct hap_edge edge;
};

struct trf_duties;

/* False if the flags ask for nothing, and no earlier agent has left anything. */
bool trf_duties_exist(const struct mu_host *host, const struct trf_settings *settings);
/* Return a phrase that says why the flags allow no task of the private network, or NULL.
 */
const char *trf_duties_refusal(const struct trf_settings *settings);
/* trf_duties_close() stops the leases. */
struct trf_duties *trf_duties_open(const struct mu_host *host,
                                   const struct mu_core *core,
                                   struct prv_leases *leases,
                                   const struct trf_settings *settings);
/* As `resolver` of struct mu_traffic_host. This also closes the task's private ports. */
void trf_duties_resolver(const struct trf_duties *d,
                         const struct mu_task_info *task,
                         struct mu_buf *out_server,
                         struct mu_buf *out_search);
/* As `address` of struct plug_name_server_calls. */
char *trf_duties_name_server(const struct trf_duties *d);
struct plug_gateway_facts trf_duties_describe_gateway(const struct trf_duties *d);
void trf_duties_list_hosts(const struct trf_duties *d,
                           plug_cluster_host_cb cb,
                           void *arg);
bool trf_duties_depend_on_others(const struct trf_duties *d, const char *agent_id);
/* The floating addresses in edge.front of the settings have changed. */
void trf_duties_front_changed(const struct trf_duties *d);
void trf_duties_close(struct trf_duties *d, mu_cb closed_cb, void *arg);

#endif
