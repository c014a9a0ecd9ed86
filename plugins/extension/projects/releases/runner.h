/* The driver of machine.h. It owns the records in p->releases, stores each phase, and
 * sends the commands. A record has at most one command in flight. Loop thread. */
#ifndef REL_RUNNER_H
#define REL_RUNNER_H

#include "releases/record.h"

/* Must `r` wait because another release is writing to the same things, or has done so
 * while `r` was planned? `planned_at` is p->version from before the planning. Ask this in
 * the same turn of the loop as rel_runner_start(). */
bool rel_runner_is_busy(const struct rel_record *r, uint64_t planned_at);
/* Takes the record. cb runs once, later: when the apps have changed, when a refused
 * release has been taken back, or with 503 if neither is known in time. It may be NULL.
 */
void rel_runner_start(struct rel_record *r, rel_response_cb cb, void *arg);
/* A later deploy has these ids in its files, so no earlier release may prune them. */
void rel_runner_spare(struct prj *p, const struct mu_strings *ids);
/* The release that a rollback restores may have jobs that a later one is about to prune.
 */
void rel_runner_spare_project(struct prj *p, const struct prj_project *j);
/* Take each step that is due. */
void rel_runner_advance(struct prj *p);

/* The leadership has begun, or ended. */
void rel_runner_resume(struct prj *p);
void rel_runner_abandon(struct prj *p);

#endif
