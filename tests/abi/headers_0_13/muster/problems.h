/* The interface "problems", since 0.10: a plugin adds sentences to `muster status`.
 *
 * Unlike other interfaces, any number of plugins may offer this one (struct mu_interface
 * in plugin.h). The table from find_interface() asks all of them. The status shows the
 * problems of the leader's plugins. Loop thread. */
#ifndef MU_PROBLEMS_H
#define MU_PROBLEMS_H

#include <muster/findings.h>

MU_EXTERN_C_BEGIN

#define MU_PROBLEMS_INTERFACE "problems"

/* text says what is wrong and what to do. It begins in lower case, and has no full stop.
 * is_blocking: the cluster may have no leader until an operator acts. A master that finds
 * no leader puts such a text into its refusals, and the command line stops waiting. */
typedef void (*mu_problem_cb)(void *arg, const char *text, bool is_blocking);

/* As a cause: the host of any master that is away. */
#define MU_A_LOST_MASTER "host/"

struct mu_problem_reader {
    const char *principal; /* leave out the apps that this person may not see */
    bool is_survey;        /* of findings.h: check no rights, and cut no list short */
    /* `key` and `text` are required. Problems with the same key become one finding. The
     * key "host/NAME" says that the master there is away. The cause "host/NAME" counts
     * only while that host is lost. `quote` is NULL, or words of a user's program. The
     * status appends them to the text, and a finding leaves them out. */
    void (*tell)(void *arg, const struct mu_finding *problem, const char *quote);
    void *arg;
};

/* Either call may be NULL. Report each present problem in one of them, inside the call.
 * Do no slow work. */
struct mu_problem_calls {
    uint32_t struct_size;
    /* The key of such a problem is made of its letters before the first colon. */
    void (*each)(void *instance, mu_problem_cb cb, void *arg);
    void (*each_for)(void *instance, const struct mu_problem_reader *reader);
};

MU_EXTERN_C_END
#endif
