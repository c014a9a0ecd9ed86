/* What the leader knows and says about an instance between its switch and its start.
 *
 * The app scheduler reports the launches (apps/moves.h), and machine/operation.c
 * decides whether the instance goes back. The caller frees the texts. Loop thread. */
#ifndef BACKUPS_LEADER_START_H
#define BACKUPS_LEADER_START_H

#include "leader/cluster.h"

struct bk_start { /* zeroed: there was no switch */
    json_t *home; /* the new one, as in bk_homes() */
    uint32_t failures;
    char *failure;  /* of the last launch; NULL: none */
    char *obstacle; /* to the way back; NULL: none */
    char *borrower; /* the sentence of bk_borrowers_look(); NULL: all run */
};

/* Bring `start` up to date. `record` is the operation's. */
void bk_start_look(struct bk_start *start,
                   const struct bk_env *env,
                   const json_t *record,
                   const json_t *home);
void bk_start_release(struct bk_start *start);
/* The note of the operation while it waits. */
char *bk_start_note(const struct bk_start *start, const json_t *record);
/* Why the instance does not run. */
char *bk_start_cause(const struct bk_start *start, const json_t *record);
/* The reason for BK_NOT_STARTED. `refusal` is from a step of the way back, or "". */
char *bk_start_stranded(const struct bk_start *start,
                        const json_t *record,
                        const char *refusal);
/* The reason for BK_BORROWER_DOWN. */
char *bk_start_borrower_down(const struct bk_start *start, const json_t *record);

#endif
