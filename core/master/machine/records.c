/* Copies and releases the records of the registry, which own their strings. */
#include "master/machine/master.h"

void master_settings_release(struct master_settings *s)
{
    role_weights_release(&s->weights);
    role_quotas_release(&s->quotas);
    maintenance_release(&s->maintenance);
}

void master_settings_copy(struct master_settings *dst, const struct master_settings *src)
{
    role_weights_copy(&dst->weights, &src->weights);
    role_quotas_copy(&dst->quotas, &src->quotas);
    maintenance_copy(&dst->maintenance, &src->maintenance);
}

void master_record_release(struct master_record *r)
{
    mu_agent_info_release(&r->agent);
    master_settings_release(&r->settings);
}
