#include "partner.h"

#include "containers/docker/text.h"
#include "kit/texts.h"

static const char *name_of_app(const char *app_id)
{
    return strrchr(app_id, '/') + 1;
}

bool dkr_are_in_one_group(const char *app_id, const char *other)
{
    if (app_id == NULL || other == NULL) {
        return false;
    }
    size_t len = (size_t)(name_of_app(app_id) - app_id);
    return name_of_app(other) == other + len && strncmp(app_id, other, len) == 0;
}

static bool shares_with(const struct mu_container_conduct *partner,
                        const struct mu_container_conduct *joiner)
{
    for (size_t k = 0; k < MU_NAMESPACE_COUNT; k++) {
        if (joiner->joins[k] &&
            !plug_is_listed(&partner->shares[k], name_of_app(joiner->app_id))) {
            return false;
        }
    }
    return true;
}

static bool is_partner(const struct dkr_container *c,
                       const struct mu_container_conduct *joiner)
{
    const char *chosen = joiner->partner_task;
    return dkr_container_running_id(c) != NULL && !c->conduct->is_job_run &&
           (chosen != NULL ? dkr_equal(chosen, c->task->id.s) : !c->machine.was_killed) &&
           dkr_are_in_one_group(joiner->app_id, c->conduct->app_id) &&
           dkr_equal(name_of_app(c->conduct->app_id), joiner->partner) &&
           shares_with(c->conduct, joiner);
}

int dkr_partner_find(const struct dkr_instance *in,
                     const struct mu_container_conduct *joiner,
                     const char **out_id,
                     struct mu_error *err)
{
    if (joiner->partner == NULL) {
        *out_id = NULL;
        return 0;
    }
    for (const struct dkr_container *c = in->containers; c != NULL; c = c->next) {
        if (is_partner(c, joiner)) {
            *out_id = dkr_container_running_id(c);
            return 0;
        }
    }
    return mu_fail(err, MU_E_CONFLICT,
                   "no container of '%.100s' runs on this host and shares its own "
                   "namespaces with this task",
                   joiner->partner);
}
