/* Converts what earlier releases have stored about homes, tasks, failed releases and runs
 * of jobs. Each function leaves a record of today's form as it is. Pure. */
#ifndef MU_RECORDS_MIGRATE_OUTCOMES_H
#define MU_RECORDS_MIGRATE_OUTCOMES_H

#include <muster/app.h>
#include <muster/resources.h>

void migrate_home_resources(struct mu_resources *resources);

/* `ports` has the list "answered" of a task of `def`. Returns the container's port that
 * this list shows to be open behind the entry `e`, or 0. */
uint16_t migrate_answered_port(const struct mu_app *def,
                               const struct mu_exposed *e,
                               const uint16_t *ports,
                               size_t count);

/* The enum mu_rollback of a version that has failed for `reason` and was rolled back, if
 * its record does not say who has asked for that. */
uint32_t migrate_rollback(const struct mu_app *version, const char *reason);

/* The three fields of a run's record. The record owns both texts, which may be NULL. */
void migrate_run_reason(char *reason, char **quota, uint32_t *detail_at);
/* For a run whose record lacks that field. reason may be NULL. */
bool migrate_run_is_stopped_by_user(const char *reason);

#endif
