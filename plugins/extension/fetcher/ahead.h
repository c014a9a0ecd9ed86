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
 * - A task with PLUG_LABEL_REHEARSAL fetches nothing, and fails if it could not launch.
 *
 * The downloads of each task go into a directory below <work_dir>/fetched_ahead, which
 * the launch renames to its sandbox. Nothing is journalled, and a start removes all. */
#ifndef FETCHER_AHEAD_H
#define FETCHER_AHEAD_H

#include <muster/locked/agent_parts.h>

#include "base/map.h"

struct fetch_ahead { /* zeroed: not started */
    const struct mu_agent_services *agent;
    char *root;
    struct mu_map preparations; /* id -> struct preparation */
    uint64_t last_number;
    atomic_bool is_stopping;
};

/* Remove what an earlier run has left. The agent must have locked work_dir. Blocks. */
void fetch_ahead_start(struct fetch_ahead *f, const struct mu_agent_services *agent);
/* msg is PREPARE. */
void fetch_ahead_on_message(void *ahead, uint64_t link, const struct mu_msg *msg);
/* Return the directory that was prepared for a task with the same user and URIs, whose
 * variables this task has too. The caller owns the path and the directory. NULL: none. */
char *fetch_ahead_take(void *ahead, const struct mu_task_info *task);
void fetch_ahead_stop(void *ahead);
/* Call this after the host has stopped. */
void fetch_ahead_release(struct fetch_ahead *f);

#endif
