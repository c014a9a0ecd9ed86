/* Builds the records of the registry from the scheduler's state, and releases them. A
 * record owns everything that it points to, so the driver may encode it later. */
#ifndef MU_APPS_MACHINE_STORE_RECORDS_H
#define MU_APPS_MACHINE_STORE_RECORDS_H

#include "machine/scheduler.h"

struct deployment;
struct sched_app;
struct sched_home;
struct sched_task;

struct record_list {
    struct scheduler_record *v;
    size_t count, cap;
};
void record_list_release(struct record_list *l);
void record_app(struct record_list *l, const struct mu_app *app, bool remove);
void record_version(struct record_list *l, const struct mu_app *app, bool remove);
void record_task(struct record_list *l, const struct sched_task *t);
void record_task_removal(struct record_list *l, const struct mu_task_id *id);
void record_deployment(struct record_list *l, const struct deployment *d);
/* The record of d with only the changes that delete an app. */
void record_trimmed_deployment(struct record_list *l, const struct deployment *d);
void record_deployment_removal(struct record_list *l, const struct mu_uuid *id);
void record_failure(struct record_list *l, const struct scheduler_failure_record *f);
void record_failure_removal(struct record_list *l, const char *app_id);
void record_delay(struct record_list *l, const struct sched_app *a);
void record_delay_removal(struct record_list *l, const char *app_id);
void record_home(struct record_list *l, const struct sched_home *h);
void record_home_removal(struct record_list *l, const struct mu_uuid *id);
void record_mark(struct record_list *l,
                 enum mark_kind kind,
                 const char *name,
                 int64_t version_ms,
                 bool remove);
void record_framework(struct record_list *l, const struct mu_framework_id *id);

struct scheduler_failure_record *failure_copy(const struct scheduler_failure_record *f);
/* These two functions also free the struct itself, and accept NULL. */
void delay_release(struct scheduler_delay_record *d);
void failure_release(struct scheduler_failure_record *f);
void scheduler_reply_release(struct scheduler_reply *r);

#endif
