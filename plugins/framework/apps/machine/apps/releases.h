/* The numbers of an app's versions, and what became of their deployments ("releases").
 *
 * These facts need no commit of their own. The record of a version has its number, and
 * the result of the version before it. The current version has succeeded if no deployment
 * runs, unless its record says that a command has stopped that deployment. If a version
 * outlasts the next one, its own record gets its result.
 *
 * An older master writes none of this. Its versions get the numbers between those of
 * their neighbours, and the result of a version that it has replaced is not known. */
#ifndef MU_APPS_MACHINE_APPS_RELEASES_H
#define MU_APPS_MACHINE_APPS_RELEASES_H

#include "machine/scheduler.h"

struct sched_app;

struct release {
    int64_t version_ms;
    uint32_t number;
    uint32_t stopped; /* enum mu_release, from the version's own record */
    uint32_t left;    /* enum mu_release, from the record of the next version */
    struct mu_uuid made_by;
    bool is_undo;
    bool has_earlier_image;                    /* see digests.h */
    bool owes_jobs;                            /* see releases/before.h */
    struct scheduler_release_failure *failure; /* owned; NULL: none */
    char *author;                              /* owned; NULL: not known */
    struct scheduler_evidence evidence;
    /* Marks take effect at once. commands/probation_commands.h stores them afterwards. */
    struct scheduler_version_marks marks;
    bool has_unstored_marks;
};
struct releases { /* ascending by version_ms */
    struct release *v;
    size_t count, cap;
};

/* Take over what the record of a version says. Call releases_settle() afterwards. */
void releases_note(struct sched_app *a,
                   int64_t version_ms,
                   const struct scheduler_version_note *note);
/* Give each version of the app exactly one release, at the same index, with a number. */
void releases_settle(struct sched_app *a);
/* NULL: the app has no such version. */
struct release *releases_get(const struct releases *all, int64_t version_ms);
/* The index of the newest version that no automatic rollback has made. */
size_t releases_latest(const struct releases *all);
/* The result of the version a->versions.v[index]. */
enum mu_release releases_result(const struct sched_app *a, size_t index);

#endif
