/* The records of the versions that a command stores, with their numbers and results
 * (apps/releases.h). */
#ifndef MU_APPS_MACHINE_COMMANDS_VERSION_NOTES_H
#define MU_APPS_MACHINE_COMMANDS_VERSION_NOTES_H

#include "machine/commands/proposal.h"

struct record_list;

/* The result of the app's current version, if its deployment is cancelled at this
 * moment. */
enum mu_release version_notes_result(const struct sched_app *a);
/* Store the version a->versions.v[index] again. The caller may change the note. */
struct scheduler_version_note *
version_notes_again(struct proposal *p, const struct sched_app *a, size_t index);
/* The current version gets another chance, so its failure is forgotten. */
struct scheduler_version_note *version_notes_forgive(struct proposal *p,
                                                     const struct sched_app *a);
/* The app loses the versions from p->pruned.v[first] on. Their records have the results
 * of the versions before them, so store these results with those versions themselves. */
void version_notes_before_gaps(struct proposal *p,
                               const struct sched_app *a,
                               size_t first);

/* Refuse a rollback to an earlier image that a host would ignore. */
MU_NODISCARD int version_notes_check(const struct scheduler *s,
                                     const struct proposal *p,
                                     struct outcome *o);
/* Fill p->noted. This is the last step of a proposal. */
void version_notes_propose(const struct scheduler *s, struct proposal *p);
void version_notes_record(const struct proposal *p, struct record_list *out);
/* Call this after the apps have got their new versions. */
void version_notes_apply(struct scheduler *s, const struct proposal *p);

#endif
