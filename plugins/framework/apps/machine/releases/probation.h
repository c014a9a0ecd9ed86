/* Watches a Compose service after its deployment, and sets its "known good" mark
 * (apps/known_good.h).
 *
 * A deployment watches its instances for a few seconds at most, because a user waits for
 * it. So the mark comes later. A configuration is good once its instances have run for
 * PROBATION_MS, even if its deployment has failed. It is crashing if it gets into a crash
 * loop before that. A good configuration stays good, so an outage cannot spoil it.
 *
 * If a crashing configuration came with an update, the scheduler deploys it again and
 * fails that release at once. The usual rollback follows.
 *
 * After a restore, the data may cause the crashes, so they fail no probation.
 *
 * Only the marks are stored. A new leader can mark an earlier release as good, but
 * not as crashing: a version from before the marks may have served for years. */
#ifndef MU_APPS_MACHINE_RELEASES_PROBATION_H
#define MU_APPS_MACHINE_RELEASES_PROBATION_H

#include <stdbool.h>
#include <stdint.h>

struct sched_app;
struct sched_task;
struct scheduler;

#define PROBATION_MS 30000u

/* Recognizes a crash loop: an instance crashes that was launched after an earlier crash.
 * Instances that crash together are no loop. */
struct crash_loop {
    uint64_t first_ms; /* monotonic; 0: no crash yet */
    bool is_looping;
};
void crash_loop_add(struct crash_loop *loop, const struct sched_task *t, uint64_t now_ms);

enum probation_update {
    UPDATE_NONE,
    UPDATE_REVOCABLE, /* it has succeeded, and has a version to go back to */
    UPDATE_CRASHING,  /* it must be deployed again */
    UPDATE_REOPENED   /* that command is given, and its release must fail */
};
/* Times are monotonic. */
struct probation {
    int64_t config_ms; /* last_config_ms of the configuration that the rest is about */
    bool is_open;      /* this leader has released it, and its crashes still count */
    bool was_server;   /* its predecessor had open ports, and it had to open some */
    enum probation_update update;
    struct crash_loop crashes;
    uint64_t running_ms; /* since when all instances run; 0: they do not */
    uint64_t ask_ms;     /* no command is requested before this time */
    bool wants_command;  /* see commands/probation_commands.h */
};

/* The app's deployment is about to succeed. */
void probation_begin(struct sched_app *a);
/* A crash does not count while a dependency of the app is down or may be starting. */
void probation_note_crash(const struct scheduler *s, const struct sched_task *t);
/* A restore has replaced the data of the app `owner`. That concerns the app itself, and
 * the services that mount its volumes or depend on it. */
void probation_note_restore(struct scheduler *s, const char *owner);
/* Is a dependency down or starting that the app's own deployment does not change? */
bool probation_misses_dependency(const struct scheduler *s, const struct sched_app *a);
/* Set ended_unready of the current version (struct mu_app_row). */
void probation_mark_unready(struct sched_app *a, bool is_unready);
/* Without a health check, a database is up before it answers. */
bool probation_may_be_starting(const struct sched_app *a, uint64_t now_ms);
/* t has exited with 0, and that is how its service works. */
void probation_note_completion(const struct sched_task *t);
/* Returns true once, if the app's release exists only to be failed. */
bool probation_take_failure(struct sched_app *a);
/* Should an unchanged definition start another deployment? */
bool probation_needs_deployment(const struct sched_app *a);
/* Set the marks that are due, including those of migration.h, and ask for their commit.
 * Returns when to look again. */
uint64_t probation_settle(struct scheduler *s, struct sched_app *a);

#endif
