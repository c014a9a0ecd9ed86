/* The queue of user commands, such as defining or restarting an app. Each command gets
 * exactly one answer. */
#ifndef MU_APPS_MACHINE_COMMANDS_COMMANDS_H
#define MU_APPS_MACHINE_COMMANDS_COMMANDS_H

#include <muster/kind/api.h>

#include "base/list.h"
#include "machine/scheduler.h"

struct proposal;
struct scheduler;

struct commands {
    struct mu_list waiting; /* struct queued_command, in the order of arrival */
    size_t count;
    bool in_flight;              /* the registry is storing a command's change */
    bool has_verdicts;           /* release_next_command() may have a command */
    bool has_probations;         /* so may probation_next_command() */
    struct oldest_master oldest; /* when the latest command arrived */
};

void commands_add(struct scheduler *s,
                  uint64_t token,
                  const struct mu_command_request *r);
/* Run the waiting commands until one of them has to wait for the registry. */
void commands_run(struct scheduler *s);
/* The registry has stored the change p, or has failed to. Frees p. */
void proposal_committed(struct scheduler *s,
                        struct proposal *p,
                        int status,
                        const char *text);
/* Answer all commands that have no answer yet. */
void commands_fail_all(struct scheduler *s, int status, const char *text);

#endif
