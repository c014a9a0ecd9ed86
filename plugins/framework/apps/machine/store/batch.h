/* The batch lists the records that have changed and must be stored. store_flush() sends
 * the batch at the end of the step, unless the batch must wait for a command (commits.h).
 * A large batch is sent in parts. If a commit fails, it is repeated until the registry
 * has stored it.
 *
 * An item only names a record. The record is built from the current state of its task,
 * app or home when the commit is sent. If that object does not exist any more, the commit
 * removes the record. */
#ifndef MU_APPS_MACHINE_STORE_BATCH_H
#define MU_APPS_MACHINE_STORE_BATCH_H

#include "domain/message.h"

struct sched_home;
struct sched_task;
struct scheduler;

enum store_item_kind {
    STORE_TASK = 1,
    STORE_FAILURE,
    STORE_DEPLOYMENT_TRIM,
    STORE_DEPLOYMENT_END,
    STORE_FRAMEWORK,
    STORE_VERSION_REMOVAL,
    STORE_DELAY,
    STORE_HOME,
    STORE_ENDED,
    STORE_ORPHANS_MARK
};
struct store_item {
    uint32_t kind;             /* enum store_item_kind */
    struct mu_task_id task_id; /* TASK */
    bool removes;              /* TASK: the commit deletes the record */
    bool kill;                 /* TASK: send KILL when the commit is durable */
    bool gives_up;             /* HOME: the commit allows destroying the volumes */
    uint32_t dooms;            /* HOME: as in struct sched_home */
    bool has_data;             /* HOME: the commit stores that the home has data */
    bool acknowledge;          /* TASK: acknowledge `uuid` after the commit */
    struct mu_agent_id agent_id;
    struct mu_uuid uuid; /* of the update, the deployment or the home */
    /* TASK: the id in the update. It differs from task_id for a container of a pod. */
    struct mu_task_id update_id;
    char *app_id; /* FAILURE, VERSION_REMOVAL, DELAY; HOME: its key; ENDED: its id */
    int64_t version_ms; /* VERSION_REMOVAL */
};
struct store_items {
    struct store_item *v;
    size_t count, cap;
};

/* Add the record of t to the batch. If `kill` is true, KILL is sent when the record is
 * durable. */
void store_task(struct scheduler *s, struct sched_task *t, bool kill);
/* Add the record of t to the batch, because the update st has changed t. The update is
 * acknowledged when the record is durable. */
void store_task_update(struct scheduler *s,
                       struct sched_task *t,
                       const struct mu_task_status *st);
void store_failure(struct scheduler *s, const char *app_id);
void store_delay(struct scheduler *s, const char *app_id);
void store_deployment_trim(struct scheduler *s, const struct mu_uuid *id);
void store_deployment_end(struct scheduler *s, const struct mu_uuid *id);
void store_framework(struct scheduler *s);
void store_home(struct scheduler *s, const struct sched_home *h);
void store_ended(struct scheduler *s, const char *id); /* a tombstone: orphans/ended.h */
void store_orphans_mark(struct scheduler *s);          /* see orphans/wait.h */
void store_version_removal(struct scheduler *s, const char *app_id, int64_t version_ms);

#endif
