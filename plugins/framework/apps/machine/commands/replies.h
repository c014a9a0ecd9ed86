/* The answers to commands. */
#ifndef MU_APPS_MACHINE_COMMANDS_REPLIES_H
#define MU_APPS_MACHINE_COMMANDS_REPLIES_H

#include "machine/scheduler.h"

struct outcome;
struct proposal;
struct queued_command;

/* Emit a reply with this status. The caller may set more members of the returned
 * reply. */
struct scheduler_reply *reply_begin(struct scheduler *s, uint64_t token, int status);
void reply_error(struct scheduler *s, uint64_t token, int status, const char *text);
/* Answer that the change was applied. */
void reply_done(struct scheduler *s, const struct proposal *p);
/* Answer that the command is refused. The reply takes ownership of o->conflicts. */
void reply_refused(struct scheduler *s,
                   const struct queued_command *c,
                   struct outcome *o);
/* Answer a dry run with the steps of the deployment. Nothing is stored, and no event is
 * sent. */
void reply_steps(struct scheduler *s, struct proposal *p);
/* Send an event that says why the apps were not changed. */
void reply_to_watches(struct scheduler *s, const char *why);

#endif
