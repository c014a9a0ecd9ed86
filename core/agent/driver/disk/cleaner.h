/* Removes sandboxes from an agent's work_dir and measures the free space.
 *
 * Each call is one job on a worker thread, so that neither the loop nor the journal waits
 * for a large directory. The caller must start only one removal at a time, because
 * several removals would slow down the disk for the tasks. Use this module only on the
 * event loop's thread. */
#ifndef MU_AGENT_DRIVER_DISK_CLEANER_H
#define MU_AGENT_DRIVER_DISK_CLEANER_H

#include <muster/host.h>

#include "agent/machine/agent.h"

struct cleaner;

/* `room` describes the disk space after the job. It is zeroed if the measurement fails.
 * text gives the reason if status is negative. */
typedef void (*cleaner_cb)(void *arg,
                           const char *sandbox,
                           int status,
                           const char *text,
                           const struct agent_room *room);

struct cleaner *cleaner_create(const struct mu_host *host,
                               const char *work_dir,
                               cleaner_cb cb,
                               void *arg);
/* Before the first removal, pass each record of the journal to cleaner_note(), and then
 * call cleaner_survey(). They find the sandboxes that must stay (migration/stranded.h).
 */
void cleaner_note(struct cleaner *c, const struct agent_record *r);
void cleaner_survey(struct cleaner *c);
/* Remove a sandbox, and all directories above it that are empty afterwards. The status is
 * -EBUSY if the sandbox must stay. */
void cleaner_remove(struct cleaner *c, const char *sandbox);
/* Only measure the space. cb gets NULL as the sandbox. */
void cleaner_measure(struct cleaner *c);
/* Make running jobs end soon. The next start of the agent removes the rest. */
void cleaner_cancel(struct cleaner *c);
/* Call this after the host has stopped, because jobs may run until then. c may be
 * NULL. */
void cleaner_destroy(struct cleaner *c);

#endif
