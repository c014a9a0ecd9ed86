/* See runtimes.h. */
#include "agent/driver/runtimes.h"

#include <muster/plugin.h>

#include "containers/abilities.h"
#include "domain/message.h"
#include "domain/task.h"

static bool is_fallback(const struct agent_containerizer *c)
{
    return (c->traits & MU_TRAIT_DOCKER_FALLBACK) != 0;
}

/* kinds() does not tell, because it leaves the type out while an engine is down. But
 * can_run() returns 0 only for a kind that the plugin never handles. */
static bool handles_docker(const struct agent_containerizer *c, const char *work_dir)
{
    if ((c->traits & MU_TRAIT_ONE_TYPE) != 0) {
        return true;
    }
    struct mu_task_info *task = mu_task_info_create();
    task->container.type = MU_CONTAINER_DOCKER;
    mu_text_set(&task->container.image, "scratch");
    const struct mu_container_spec spec = {.struct_size = sizeof(spec),
                                           .id = {"none"},
                                           .task = task,
                                           .sandbox = work_dir,
                                           .env = &task->command.env,
                                           .agent_label = work_dir};
    struct mu_error unused;
    bool handles = c->ops->can_run(c->instance, &spec, &unused) != 0;
    mu_task_info_unref(task);
    return handles;
}

void runtimes_assign(struct agent_containerizer *list, size_t count, const char *work_dir)
{
    bool has_engine = false;
    for (size_t i = 0; i < count; i++) {
        if (!is_fallback(&list[i])) {
            list[i].has_engine = handles_docker(&list[i], work_dir);
            has_engine = has_engine || list[i].has_engine;
        }
    }
    for (size_t i = 0; i < count; i++) {
        list[i].skips_docker = is_fallback(&list[i]) && has_engine;
    }
}

static uint32_t kinds_of(const struct agent_containerizer *c)
{
    bool tells = c->ops->kinds != NULL;
    uint32_t kinds = tells ? c->ops->kinds(c->instance) : UINT32_MAX;
    /* A master must not take a native host for a host with an engine. */
    return c->has_engine ? kinds : kinds & ~(uint32_t)MU_RUNS_DOCKER;
}

/* The abilities that c lacks. c may be NULL. */
static uint32_t lacks_of(const struct agent_containerizer *c)
{
    return c != NULL ? ~plug_abilities_of(c->ops, c->instance) : 0;
}

static uint32_t missing_in(uint32_t lacks, uint32_t no_exec, uint32_t no_network)
{
    return ((lacks & MU_CONTAINERIZER_EXEC) != 0 ? no_exec : 0u) |
           ((lacks & MU_CONTAINERIZER_PRIVATE_NETWORK) != 0 ? no_network : 0u);
}

struct runtimes_report runtimes_report(const struct agent_containerizer *list,
                                       size_t count)
{
    const struct agent_containerizer *for_docker = NULL, *for_others = NULL;
    uint32_t all = 0, runtimes = MU_RUNTIMES_REPORTED;
    for (const struct agent_containerizer *c = list; c < list + count; c++) {
        uint32_t kinds = kinds_of(c);
        all |= kinds;
        if (for_others == NULL && (c->traits & MU_TRAIT_ONE_TYPE) == 0) {
            for_others = c;
        }
        if (for_docker != NULL || c->skips_docker || !(c->has_engine || is_fallback(c))) {
            continue;
        }
        for_docker = c;
        if (c->has_engine) {
            runtimes |= MU_RUNTIME_ENGINE;
        } else if ((kinds & MU_RUNS_DOCKER_NATIVELY) != 0) {
            runtimes |= MU_RUNTIME_NATIVE | (c->is_equal ? MU_RUNTIME_EQUAL : 0u);
        }
    }
    runtimes |= missing_in(lacks_of(for_docker), MU_RUNTIME_DOCKER_LACKS_EXEC,
                           MU_RUNTIME_DOCKER_LACKS_NETWORK) |
                missing_in(lacks_of(for_others), MU_RUNTIME_OTHER_LACKS_EXEC,
                           MU_RUNTIME_OTHER_LACKS_NETWORK);
    runtimes |= (lacks_of(for_docker) & PLUG_PLACING_ABILITIES) << MU_RUNTIME_LACKS_SHIFT;
    uint32_t lacks = ((all & MU_RUNS_COMMANDS) == 0 ? MU_LACKS_COMMANDS : 0u) |
                     ((all & MU_RUNS_IMAGES) == 0 ? MU_LACKS_IMAGES : 0u) |
                     ((all & MU_RUNS_DOCKER) == 0 ? MU_LACKS_DOCKER : 0u);
    return (struct runtimes_report){lacks, runtimes};
}
