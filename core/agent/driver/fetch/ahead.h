/* Fetches the images and downloads of tasks ahead of their launch, while the tasks that
 * they replace still run. Loop thread.
 *
 * - PREPARE: task_id names the preparation, `tasks` says what to fetch, and the agent
 *   keeps the preparation for heartbeat_ms. A message without tasks only changes that
 *   time, and gets no answer.
 * - PREPARED answers each other PREPARE, and also reports the end of the work. It has the
 *   same task_id. statuses[0] is TASK_STAGING with the progress, TASK_FINISHED, or
 *   TASK_FAILED with the reason. It is TASK_LOST if the host is at fault, such as with an
 *   engine that is away. heartbeat_ms is not 0 if the work has made progress since the
 *   last answer. The master answers TASK_DROPPED for an older agent.
 * - With latest_state MU_PREPARE_RESOLVES, PREPARE has one task, and asks for the digest
 *   of its image. TASK_FINISHED then has the digest in `text`, and any warning as its
 *   message. An older agent or containerizer gives neither. TASK_STAGING repeats
 *   latest_state once the downloads are over.
 *
 * The downloads of each task go into a directory below <work_dir>/fetched_ahead, which
 * the launch renames to its sandbox. Nothing is journalled, and a start removes all. */
#ifndef MU_AGENT_DRIVER_FETCH_AHEAD_H
#define MU_AGENT_DRIVER_FETCH_AHEAD_H

#include "agent/driver/fetch/launch.h"
#include "agent/driver/launches.h"
#include "link/link_client.h"

struct fetch_ahead;

struct fetch_ahead_config { /* all members are borrowed */
    const struct mu_host *host;
    const char *work_dir;
    struct fetcher *fetcher;
    struct launches *launches;
    const struct agent_containerizer *containerizers;
    size_t containerizer_count;
    struct link_client *link;
};

struct fetch_ahead *fetch_ahead_create(const struct fetch_ahead_config *cfg);
/* Remove what an earlier run has left. The agent must have locked work_dir. Blocks. */
void fetch_ahead_start(struct fetch_ahead *f);
/* msg is PREPARE. */
void fetch_ahead_on_message(struct fetch_ahead *f,
                            uint64_t link,
                            const struct mu_msg *msg);
/* Return the directory that was prepared for a task with the same user and URIs, whose
 * variables this task has too. The caller owns the path and the directory. NULL: none. */
char *fetch_ahead_take(struct fetch_ahead *f, const struct mu_task_info *task);
void fetch_ahead_stop(struct fetch_ahead *f);
/* Call this after the host has stopped. */
void fetch_ahead_destroy(struct fetch_ahead *f);

#endif
