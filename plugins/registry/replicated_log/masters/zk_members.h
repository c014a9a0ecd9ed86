/* Finds the masters that keep the log. Each master has an ephemeral node below
 * <path>/log_replicas in ZooKeeper, as Mesos' masters do. All functions run on the loop
 * thread. */
#ifndef RLOG_ZK_MEMBERS_H
#define RLOG_ZK_MEMBERS_H

#include <muster/host.h>

struct rlog_membership;

struct rlog_membership_config {
    const struct mu_host *host;
    const char *url;        /* zk://...; copied */
    const char *tls, *sasl; /* the flags --zk_tls and --zk_sasl; copied */
    uint64_t timeout_ms;
    /* A warning is logged if there are more than 2*quorum-1 masters. */
    uint32_t quorum;
    /* The list of masters has changed. The addresses ("host:port") include this master's
     * own. This is not called while ZooKeeper is unreachable, so the last list remains
     * valid. */
    void (*changed)(void *arg, const char *const *addresses, size_t count);
    void *arg;
};

MU_NODISCARD int rlog_membership_create(const struct rlog_membership_config *cfg,
                                        struct rlog_membership **out,
                                        struct mu_error *err);
/* Close the session, which removes this master's node. */
void rlog_membership_close(struct rlog_membership *m, mu_cb closed_cb, void *arg);

#endif
