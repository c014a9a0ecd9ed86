/* What each step does on an agent. works.c decides when a step runs, and sends its
 * answer. Loop thread. */
#ifndef BACKUPS_STEPS_H
#define BACKUPS_STEPS_H

#include <muster/local_volumes.h>

#include "agent/tunnel.h"

enum { BK_WORK_DIGITS = 32 };

struct bk_agent {
    struct bk_env *env;
    const struct mu_local_volume_calls *local;
    void *instance;
    char *root; /* of the scratch directories */
    struct bk_work *works;
    json_t *frozen; /* container id -> end of its last freeze; INT64_MAX during one */
    bool is_stopping;
    bool is_reading; /* for a request of extracts.h */
};

/* What the steps of one work leave for each other. */
struct bk_scratch {
    struct bk_agent *agent;
    char id[BK_WORK_DIGITS + 1];
    char *dir;
    json_t *directories; /* name of a volume -> directory of its copy */
    json_t *complete;    /* the entries of `directories` whose copy is exact */
    json_t *arrivals;    /* `volumes` of receive or download; NULL: a local copy */
    char *dump;          /* the only path that was copied or downloaded, or NULL */
    char *ticket;        /* NULL: no peer is expected */
};

struct bk_step;

/* The step may change the order. cb runs later, and the step is freed after its last
 * line. `tunnel` is a peer that brings data, or NULL. The step closes it. */
struct bk_step *bk_step_begin(struct bk_scratch *scratch,
                              json_t *order,
                              struct bk_tunnel *tunnel,
                              bk_line_cb cb,
                              void *arg);
/* Make the step fail soon. */
void bk_step_stop(struct bk_step *s, const char *reason);
/* See struct mu_volume_watcher. */
void bk_step_task_starts(struct bk_step *s, const struct mu_task_info *task);
void bk_step_container_ends(struct bk_step *s, const char *container_id);
/* Forget all results of earlier steps. */
void bk_scratch_reset(struct bk_scratch *scratch);

#endif
