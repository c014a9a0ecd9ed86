/* See clones.h. */
#include "master/machine/agents/clones.h"

#include <strings.h>

#include <muster/log.h>

#include "domain/resource_forms.h"
#include "domain/texts.h"
#include "master/machine/agents/agents.h"
#include "master/machine/effects.h"
#include "master/machine/link_table.h"
#include "master/machine/orders/answer.h"
#include "master/machine/registry_writes.h"

/* An agent that takes no tasks, as with a full disk, reports no resources at all. */
static bool may_have_volumes(const struct mu_agent_info *info)
{
    return mu_resources_empty(&info->resources) ||
           resources_have_volumes(&info->resources);
}

bool master_clone_is_suspected(const struct master_agent *a,
                               const struct mu_agent_info *info)
{
    return !texts_equal(a->info.hostname, info->hostname) &&
           !texts_equal(a->info.ip, info->ip) &&
           (may_have_volumes(&a->info) || may_have_volumes(info));
}

bool master_clone_is_waiting(const struct master *m, const struct master_agent *a)
{
    return m->now.mono_ms < a->clone.until_ms &&
           !(texts_equal(a->clone.hostname, a->info.hostname) &&
             texts_equal(a->clone.ip, a->info.ip));
}

void master_clone_on_refused(struct master *m,
                             struct master_agent *a,
                             uint64_t link,
                             const struct mu_agent_info *info)
{
    master_log(m, MU_WARN,
               "two hosts use the same agent id, so the second one is refused. Was a "
               "work_dir copied?: agent=%s host=%s other_host=%s",
               a->info.id.s, a->info.hostname, info->hostname);
    mu_text_set(&a->clone.hostname, info->hostname);
    mu_text_set(&a->clone.ip, info->ip != NULL ? info->ip : "");
    a->clone.link = link;
    a->clone.until_ms = m->now.mono_ms + MASTER_REFUSAL_MEMORY_MS;
}

void master_clone_confirm(struct master *m,
                          struct master_agent *a,
                          uint64_t token,
                          const struct mu_machine *host)
{
    if (!master_clone_is_waiting(m, a) || !texts_equal(host->ip, a->clone.ip) ||
        strcasecmp(host->hostname, a->clone.hostname) != 0) {
        master_order_answer(m, token, MU_E_CONFLICT,
                            "No such host waits for a confirmation. See 'muster status'");
        return;
    }
    if (a->state == AGENT_ACTIVE) {
        master_order_answer(m, token, MU_E_CONFLICT,
                            "%s is connected, so its tasks would run twice. Shut that "
                            "host down first",
                            a->info.hostname);
        return;
    }
    struct mu_agent_info info = {0};
    mu_agent_info_copy(&info, &a->info);
    mu_text_set(&info.hostname, a->clone.hostname);
    mu_text_set(&info.ip, a->clone.ip);
    master_agent_set_info(m, a, &info);
    mu_agent_info_release(&info);
    if (a->state == AGENT_GONE) {
        /* The host will be expelled, and can then join as a new agent. */
        master_order_answer(m, token, 0, "%s", "");
    } else {
        master_commit_drain(m, a, token); /* it writes the whole record */
    }
    /* The agent connects again at once, instead of waiting for its next try. */
    if (master_link_peer(m, a->clone.link) == NULL) {
        master_close(m, a->clone.link);
    }
}
