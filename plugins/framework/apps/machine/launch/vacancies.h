/* Lets replacements go before instances that add load.
 *
 * An instance that stops leaves a vacancy, which lasts until its app has placed a
 * replacement or wants none. Apps with vacancies get the first pick of each round of
 * offers. That alone is not enough, because the freed resources may be offered while the
 * replacement waits for a commit, a launch delay or a dependency. So for VACANCY_HOLD_MS,
 * other apps also leave the instance's CPUs, memory, disk and GPUs free on its agent.
 *
 * Instances with persistent volumes have reservations instead. Nothing is stored. */
#ifndef MU_APPS_MACHINE_LAUNCH_VACANCIES_H
#define MU_APPS_MACHINE_LAUNCH_VACANCIES_H

#include "base/omap.h"
#include "machine/timers.h"

struct goal;
struct sched_app;
struct sched_offer;
struct sched_task;

/* The hold is limited, because a replacement may never fit. */
#define VACANCY_HOLD_MS 300000u

struct vacancies {
    struct mu_omap by_app, by_agent; /* id -> struct vacancy_list; none is empty */
    /* Counts the moments at which apps that had to yield could try again. */
    uint64_t retries;
    struct sched_timer timer; /* the first hold that keeps an app waiting expires */
};

/* Call this when t has got its class, or has ended. */
void vacancies_note_task(struct scheduler *s, struct sched_task *t);
/* Drop the vacancies that the goal does not need. With g NULL, drop all of the app. */
void vacancies_settle(struct scheduler *s,
                      const struct sched_app *a,
                      const struct goal *g);
/* The new task t fills a vacancy, if its app has one. */
void vacancies_on_placed(struct scheduler *s, const struct sched_task *t);
/* Is the app's next instance a replacement? */
bool vacancies_exist(const struct scheduler *s, const struct sched_app *a);
/* Would the app's next instance fit into the offer only with resources that are held? */
bool vacancies_refuse(struct scheduler *s,
                      struct sched_app *a,
                      const struct sched_offer *o);
/* Does the app wait because of such a refusal? */
bool vacancies_keep_waiting(const struct scheduler *s, const struct sched_app *a);
/* A hold has ended, so the apps that had to yield ask for offers again. */
void vacancies_retry(struct scheduler *s);

#endif
