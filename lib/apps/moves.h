/* What Muster's own plugins tell each other about a move of volumes.
 *
 * plugins/extension/backups/README.md describes the rehearsal before a move, and the way
 * back. */
#ifndef PLUG_COMMON_MOVES_H
#define PLUG_COMMON_MOVES_H

#include <string.h>

#include <muster/kind/api.h>

/* For a task with this label, the agent calls the containerizer's rehearse() in place of
 * prepare(). */
#define PLUG_LABEL_REHEARSAL "MUSTER_REHEARSAL"

static inline bool plug_is_rehearsal(const struct mu_task_info *task)
{
    return mu_pairs_get(&task->labels, PLUG_LABEL_REHEARSAL) != NULL;
}

/* Is the borrower in another top-level group than the lender? Then the person who moves
 * the volumes may not be allowed to see it. */
static inline bool plug_is_stranger(const char *borrower, const char *lender)
{
    return strchr(borrower + 1, '/') != NULL &&
           strncmp(borrower, lender, strcspn(lender + (lender[0] != '\0'), "/") + 2) != 0;
}

/* This text and the id of a home that a switch has replaced form a key of MU_Q_HOMES. The
 * view then has a struct plug_start_row for each switched home where no task has run. */
#define PLUG_HOMES_STARTING "starting:"
struct plug_start_row {
    struct mu_home_row home;
    uint32_t failures;   /* of launches there, under this leader */
    const char *failure; /* the message of the last one; NULL: none */
    /* A phrase that says why the instance cannot go back to the home of the key. NULL: it
     * can, with a MU_CMD_VOLUME_RESTORE that has that home's id in place of the volumes.
     */
    const char *obstacle;
};

#endif
