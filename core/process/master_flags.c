/* See master_flags.h. */
#include "process/master_flags.h"

#include "base/check.h"
#include "base/parse.h"
#include "flags/flags.h"

/* How the master treats agents that are missing, and how long it keeps their records. */
static void set_removals(const struct mu_flags *f, struct master_config *m)
{
    const char *rate = mu_flags_string(f, "agent_removal_rate_limit");
    const char *limit = mu_flags_string(f, "recovery_agent_removal_limit");
    uint32_t limit_ppm = 0;
    int rc = mu_parse_percent(limit, &limit_ppm, NULL);
    if (rc == 0 && rate != NULL) {
        rc = mu_parse_rate(rate, &m->agent_removal_permits, &m->agent_removal_per_ms,
                           NULL);
    }
    MU_ASSERT(rc == 0); /* the options have been checked */
    /* The flag gives the share of agents that may be removed after a failover. The
     * master's state machine needs the opposite value: the share of agents that must
     * return. */
    m->recovery_returns_needed_ppm = 1000000 - limit_ppm;
    m->registry_gc_interval_ms = mu_flags_duration_ms(f, "registry_gc_interval");
    m->registry_max_agent_age_ms = mu_flags_duration_ms(f, "registry_max_agent_age");
    m->registry_max_agent_count = (uint32_t)mu_flags_int(f, "registry_max_agent_count");
}

void master_flags_read(const struct mu_flags *f, struct master_config *m)
{
    const char *weights = mu_flags_string(f, "weights");
    m->agent_ping_timeout_ms = mu_flags_duration_ms(f, "agent_ping_timeout");
    m->max_agent_ping_timeouts = (uint32_t)mu_flags_int(f, "max_agent_ping_timeouts");
    m->agent_reregister_timeout_ms = mu_flags_duration_ms(f, "agent_reregister_timeout");
    m->drain_deadline_ms = mu_flags_duration_ms(f, "drain_deadline");
    m->allocation_interval_ms = mu_flags_duration_ms(f, "allocation_interval");
    m->weights = weights != NULL && weights[0] != '\0' ? weights : NULL;
    m->offer_timeout_ms = mu_flags_is_set(f, "offer_timeout")
                              ? mu_flags_duration_ms(f, "offer_timeout")
                              : 0;
    m->offer_share_ms = 30000;
    m->refuses_root = !mu_flags_bool(f, "root_submissions");
    m->hides_framework_metrics = !mu_flags_bool(f, "publish_per_framework_metrics");
    m->framework_heartbeat_ms = 15000; /* as in Mesos */
    m->max_completed_frameworks = (uint32_t)mu_flags_int(f, "max_completed_frameworks");
    m->max_completed_tasks =
        (uint32_t)mu_flags_int(f, "max_completed_tasks_per_framework");
    m->max_unacknowledged_tasks = 50000;
    set_removals(f, m);
}
