/* Commits to the registry. answers.h handles the registry's answers.
 *
 * Each command stores its change in one commit, and each launch is one commit. All other
 * changes of a step go into one more commit, the batch, which is repeated until it
 * succeeds.
 *
 * The batch builds its records from memory, and a command changes memory only when the
 * registry has stored the command. A batch that is sent in between could overwrite a
 * record of the command with the old state. So the batch waits for the answer to a
 * command that writes the record of a task, a home or a launch delay. The batch also
 * waits for a command that cancels a deployment, if the scheduler is storing a trimmed
 * record of that deployment. A trimmed record has only the changes that delete an app
 * (records.h).
 *
 * A registry limits the size of a commit, so a large batch is sent in parts. Each part is
 * sent only when the previous part is durable, because an item may depend on earlier
 * items. For example, the end of a deployment must not be stored before the homes that
 * the deployment has given up. */
#ifndef MU_APPS_MACHINE_STORE_COMMITS_H
#define MU_APPS_MACHINE_STORE_COMMITS_H

#include "base/list.h"
#include "machine/store/batch.h"
#include "machine/store/records.h"
#include "machine/timers.h"

/* Pause before a failed commit is tried again. */
#define SCHED_STORE_RETRY_MS 1000u
/* The most items in one commit of the batch. The record of a task has about 330 bytes, so
 * such a commit usually fits into one request to ZooKeeper. */
#define SCHED_STORE_PART_MAX 2000u

struct launch;
struct proposal;

/* A commit that the registry has not answered. It stores either the items of a batch, a
 * launch, or a command's proposal. */
struct store_op {
    struct mu_list link; /* in store.ops */
    uint64_t token;
    uint64_t sent_ms;         /* mono */
    struct store_items items; /* stored again until they succeed */
    bool has_rest;            /* more items of the batch wait for this commit */
    struct launch *launch;
    struct proposal *proposal;
};

struct store {
    uint64_t next_token;
    struct mu_list ops;       /* struct store_op, in the order sent */
    struct store_items batch; /* to be committed at the end of this step */
    struct store_items again; /* failed; they wait for retry_timer */
    /* The commit of a command. The batch is not sent until the registry has answered this
     * commit. NULL: the batch does not wait. */
    const struct store_op *batch_waits_for;
    /* The commit of a part of the batch. The rest of the batch is not sent until the
     * registry has answered this commit. NULL: the batch does not wait for a part. */
    const struct store_op *sent_part;
    /* The number of items at the start of the batch that were sent in earlier parts. They
     * stay as zeroed items, because tasks hold the positions of later items. */
    size_t batch_taken;
    /* The most items in one part. It starts at SCHED_STORE_PART_MAX, and shrinks when the
     * registry refuses a part as too large. */
    size_t part_max;
    struct sched_timer retry_timer;
    /* Fires when it is time to log that the registry is slow. */
    struct sched_timer slow_timer;
    uint64_t slow_pause_ms; /* pause before the next log line; 0: none logged yet */
};

/* These two functions send records as one commit and empty the list. The commit takes
 * over l or p, which later receives the registry's answer. */
void store_commit_launch(struct scheduler *s,
                         struct launch *l,
                         struct record_list *records);
void store_commit_proposal(struct scheduler *s,
                           struct proposal *p,
                           struct record_list *records);
/* Add to `out` a record for each of the app's homes (homes/homes.h) that was given up or
 * forgotten. Homes for which the registry has already confirmed this change are left
 * out. */
void store_record_ended_homes(const struct scheduler *s,
                              const char *app_id,
                              struct record_list *out);
/* Does the batch wait for the commit of a command, or of its own previous part? */
bool store_batch_waits(const struct scheduler *s);
/* Commit the batch or its next part, unless the batch waits. Called at the end of a
 * step. */
void store_flush(struct scheduler *s);
/* Does the scheduler wait for the answer to this commit? If not, the commit belongs to an
 * earlier leadership. */
bool store_has_sent(const struct scheduler *s, uint64_t token);
/* The registry has answered. Returns the commit, which now belongs to the caller. */
struct store_op *store_take_answered(struct scheduler *s, uint64_t token);
/* The registry could not store the items of op, and has answered with this status. Store
 * the items again after a pause. */
void store_again(struct scheduler *s, struct store_op *op, int status);
/* The pause is over: put the failed items back into the batch. */
void store_on_retry_timer(struct scheduler *s);
void store_items_release(struct store_items *items);

/* Return how long the oldest commit has been waiting for the registry's answer. Returns 0
 * if that time is less than 5 s. */
uint64_t store_slow_ms(const struct scheduler *s, uint64_t now_ms);
void store_on_slow_timer(struct scheduler *s);
/* Append "the registry has not answered for 12 s: reason". */
void store_put_slow(const struct scheduler *s, uint64_t now_ms, struct mu_buf *out);
/* Append ": reason" if the registry gives a reason, else nothing. */
void store_explain(const struct scheduler *s, struct mu_buf *out);

#endif
