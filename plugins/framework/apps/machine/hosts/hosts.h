/* The registered agents, as the master of this process reports them with HOST_STATE. The
 * registry stores none of this. After a failover the table fills as the agents return,
 * and with a remote master it stays empty. */
#ifndef MU_APPS_MACHINE_HOSTS_HOSTS_H
#define MU_APPS_MACHINE_HOSTS_HOSTS_H

#include "base/omap.h"
#include "domain/message.h"

struct scheduler;

struct known_host {
    struct mu_offer all;   /* an offer of the whole agent, without an id */
    uint32_t state;        /* enum mu_host_state */
    uint64_t subscription; /* scheduler.subscriptions at the last report */
    uint64_t closed_ms;    /* monotonic: since when it gets no tasks; 0: it gets them */
};

struct hosts {
    struct mu_omap all;  /* agent id -> struct known_host */
    struct mu_omap apps; /* id -> struct sched_app: the apps that have slots */
    size_t native_count; /* how many of `all` have MU_RUNTIME_NATIVE */
    /* The deployments up to this version are older than the subscription. */
    int64_t early_version_ms;
    bool is_complete; /* the master has reported all agents, and awaits no more */
};

/* Handle HOST_STATE. One without a host says that all agents are back. */
void hosts_on_message(struct scheduler *s, const struct mu_msg *m);
/* The master has removed this agent, or cannot reach it. */
void hosts_forget(struct scheduler *s, const char *agent_id);
/* The hosts with an engine have changed, on which it depends whether a native host takes
 * a task (launch/runtime.h). */
void hosts_reconsider_native(struct scheduler *s);
/* Forget the hosts that only an earlier subscription has reported. */
void hosts_forget_stale(struct scheduler *s);
/* No app may have slots. */
void hosts_clear(struct scheduler *s);

#endif
