#include "partner.h"

#include "apps/moves.h"
#include "containers/docker/params.h"
#include "containers/docker/text.h"
#include "containers/partners.h"

/* A joiner counts as harmless, so it must not get the host's network or that of a third
 * container. */
static bool has_own_network(const struct mu_container_info *info)
{
    return info->network != 0 && info->network != MU_NETWORK_HOST &&
           dkr_params_network(&info->parameters) == NULL &&
           plug_option_find(&info->parameters, " join-network ") == NULL;
}

static bool is_partner(const struct dkr_container *c, const struct mu_task_info *task)
{
    const struct mu_pairs *asked = &task->container.parameters;
    const char *chosen = mu_pairs_get(&task->labels, PLUG_LABEL_PARTNER);
    struct plug_app_id own, other;
    if (dkr_container_running_id(c) == NULL || !plug_app_of_task(task->id.s, &own) ||
        !plug_app_of_task(c->task->id.s, &other) || plug_is_task_of_run(c->task->id.s) ||
        (chosen != NULL ? !dkr_equal(chosen, c->task->id.s) : c->machine.was_killed)) {
        return false;
    }
    const struct plug_app_id wanted = plug_sibling_id(own.s, plug_partner_name(asked));
    return dkr_equal(wanted.s, other.s) &&
           plug_partner_agrees(&c->task->container.parameters, asked, own.s) &&
           (plug_option_find(asked, " join-network ") == NULL ||
            has_own_network(&c->task->container));
}

int dkr_partner_find(const struct dkr_instance *in,
                     const struct mu_task_info *task,
                     const char **out_id,
                     struct mu_error *err)
{
    const char *name = plug_partner_name(&task->container.parameters);
    /* The container of a rehearsal never starts. */
    if (name == NULL || plug_is_rehearsal(task)) {
        *out_id = NULL;
        return 0;
    }
    for (const struct dkr_container *c = in->containers; c != NULL; c = c->next) {
        if (is_partner(c, task)) {
            *out_id = dkr_container_running_id(c);
            return 0;
        }
    }
    return mu_fail(err, MU_E_CONFLICT,
                   "no container of '%.100s' runs on this host and shares its own "
                   "namespaces with this task",
                   name);
}
