/* The agent's work that blocks, on worker threads: the health of the gateway, trials of
 * addresses, and the plan on the disk. Call each function regularly with what is wanted.
 * It does nothing if that is done or under way. Loop thread only. */
#ifndef FLO_CHORES_H
#define FLO_CHORES_H

#include "address.h"
#include "kit/jobs.h"

/* A worker owns the members of a chore while it is busy. */
struct flo_chores {
    /* The owner sets these, and keeps the texts. */
    struct plug_jobs *jobs;
    const char *dir, *gateway_dir, *program, *own_ip;

    struct {
        bool is_busy, is_known, is_healthy, was_taken;
        uint32_t repeats;
    } health;
    struct {
        bool is_busy, is_in_use;
        struct flo_trial result;
    } trial;
    struct {
        bool is_busy, has_warned;
        char *text;
        int status;
    } file;
};

void flo_chores_set_health(struct flo_chores *c, bool is_healthy);
/* Returns the answer, or NULL if it is not there yet. is_in_use: by this cluster. */
const struct flo_trial *
flo_chores_try(struct flo_chores *c, const struct flo_trial *trial, bool is_in_use);
/* This one blocks. A missing or damaged file gives an empty plan. */
void flo_chores_load(struct flo_chores *c, struct flo_plan *out);
void flo_chores_store(struct flo_chores *c, const struct flo_plan *plan);
void flo_chores_release(struct flo_chores *c);

#endif
