/* Gives containers to their containerizers. A launch first asks for the task's stored
 * secrets. Then a worker thread writes its files (secrets.h) and resolves its volumes
 * (mounts/paths.h), because their storage may be slow. The containerizer gets a copy of
 * the task with the resolved volumes. The journal and the master keep the task as it was
 * defined. Use this module only on the event loop's thread. */
#ifndef MU_AGENT_DRIVER_LAUNCHES_H
#define MU_AGENT_DRIVER_LAUNCHES_H

#include <muster/host.h>
#include <muster/secrets.h>
#include <muster/traffic.h>

#include "agent/driver/agent_containerizer.h"
#include "agent/driver/agent_driver.h"
#include "agent/machine/agent.h"
#include "base/map.h"
#include "domain/message.h"

struct launches;

/* ev is AGENT_EV_LAUNCHED. */
typedef void (*launches_cb)(void *arg, struct agent_event *ev);

/* The two paths are borrowed. So are traffic and source, which may be NULL. */
struct launches *launches_create(const struct mu_host *host,
                                 const char *work_dir,
                                 const char *secrets_dir,
                                 const struct mu_traffic_host *traffic,
                                 const struct mu_secret_source *source,
                                 launches_cb cb,
                                 void *arg);
/* Call this after the host has stopped. l may be NULL. */
void launches_destroy(struct launches *l);
/* The container of an effect. The functions here read only these members of `what`. */
static inline struct mu_container_spec launches_spec(const struct agent_effect *fx)
{
    return (struct mu_container_spec){.id = fx->container_id,
                                      .task = fx->task,
                                      .sandbox = fx->sandbox,
                                      .env = &fx->env};
}
/* For AGENT_FX_CHOOSE: see agent_containerizer_choose(). */
const struct agent_containerizer *launches_choose(const struct launches *l,
                                                  const struct agent_containerizer *all,
                                                  size_t count,
                                                  const struct mu_container_spec *what,
                                                  struct mu_error *err);
/* Carry out AGENT_FX_LAUNCH. `by` is NULL if the containerizer is not loaded. cb follows
 * once, from the loop. */
void launches_begin(struct launches *l,
                    const struct agent_containerizer *by,
                    const struct agent_effect *fx);
/* Like launches_begin(), but only call prepare() or resolve() of the containerizer, which
 * must have that method. cb runs once. If the agent stops, it gets -ECANCELED, maybe
 * inside this call. */
void launches_prepare(struct launches *l,
                      const struct agent_containerizer *by,
                      const struct mu_container_spec *what,
                      bool asks_for_digest,
                      mu_resolved_cb cb,
                      void *arg);
/* The api plugins stop, so the resolver must not be called. A task would lack its name
 * server for all its life. So if there is a resolver, launches_begin() does nothing from
 * here on, and the next start of the agent continues the launch. The same holds for
 * launches that need the source of secrets, or have volumes. */
void launches_lose_resolver(struct launches *l);
/* Make sure that a launch does not reach its containerizer if it has not yet. Call this
 * before the container is destroyed. id NULL: all launches. */
void launches_cancel(struct launches *l, const struct mu_container_id *id);
/* Returns whether the launch waits for secrets, blobs or volumes, and if so, says it. */
bool launches_look(const struct launches *l,
                   const struct mu_container_id *id,
                   uint64_t *out_mark,
                   struct mu_buf *text);

/* ---- defaults of tasks ---- */

/* Applies the flags of this agent to the tasks that the agent receives. It also adds a
 * task's persistent and external volumes to the volumes of the task's container. */

/* msg is a RUN_TASK or RUN_GROUP. This function changes the tasks in msg, although msg is
 * const. That is safe, because the link has just decoded msg, and no other code refers to
 * the tasks yet. The agent journals the changed tasks. So a task keeps these values if
 * the agent restarts with other flags. `reserved` has the volumes that a task can borrow.
 */
void task_defaults_apply(const struct agent_driver_config *cfg,
                         const char *work_dir,
                         const struct mu_resources *reserved,
                         const struct mu_msg *msg);

/* Remove the pins, secrets and files of one container, or of all containers that `kept`
 * does not name. Both block. */
void launches_clean_up(const char *work_dir, const char *container);
void launches_sweep(const char *work_dir, const struct mu_map *kept);

#endif
