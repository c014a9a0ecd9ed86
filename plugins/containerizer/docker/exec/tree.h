/* Kills a program that runs in a container, and all processes that it has started.
 *
 * Engines have no call for this. Every program gets a variable with a unique value, the
 * mark, which its children inherit. A daemon has left its session and lost its parent,
 * but it still has the mark. The program also leads a session, so processes without the
 * mark are found by their session and their parents.
 */
#ifndef DKR_EXEC_TREE_H
#define DKR_EXEC_TREE_H

#include "engine/outcome.h"
#include "instance.h"

/* signalled: how many processes got the signal. text: why a signal failed, or "". */
typedef void (*dkr_tree_cb)(void *arg, unsigned signalled, const char *text);

enum { DKR_MARK_SIZE = 48 };

struct dkr_tree {
    /* The program's pid, from the engine. 0: it is not known. */
    int64_t pid;
    /* The pid of the container's first process. 0: it is not known. */
    int64_t first_pid;
    char engine_id[DKR_ENGINE_ID_SIZE]; /* of the container */
    char mark[DKR_MARK_SIZE];           /* "NAME=value"; "": none */
    bool is_hang_up;                    /* send SIGHUP instead of SIGKILL */
};

/* cb runs exactly once, never inside this call, because a worker thread reads /proc. tree
 * is copied. */
void dkr_tree_kill(struct dkr_instance *in,
                   const struct dkr_tree *tree,
                   dkr_tree_cb cb,
                   void *arg);

#endif
