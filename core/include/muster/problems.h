/* The interface "problems", since 0.10: a plugin adds sentences to `muster status`.
 *
 * Unlike other interfaces, any number of plugins may offer this one (struct mu_interface
 * in plugin.h). The table from find_interface() asks all of them. The status shows the
 * problems of the leader's plugins. Loop thread. */
#ifndef MU_PROBLEMS_H
#define MU_PROBLEMS_H

#include <muster/host.h>

MU_EXTERN_C_BEGIN

#define MU_PROBLEMS_INTERFACE "problems"

/* text says what is wrong and what to do. It begins in lower case, and has no full stop.
 * is_blocking: the cluster may have no leader until an operator acts. A master that finds
 * no leader puts such a text into its refusals, and the command line stops waiting. */
typedef void (*mu_problem_cb)(void *arg, const char *text, bool is_blocking);

struct mu_problem_calls {
    uint32_t struct_size;
    /* Call cb for each present problem, inside this call. Do no slow work. */
    void (*each)(void *instance, mu_problem_cb cb, void *arg);
    /* Optional (NULL). The same for further problems, which name apps. Leave out those
     * that this person may not see. */
    void (*each_for)(void *instance, const char *principal, mu_problem_cb cb, void *arg);
};

MU_EXTERN_C_END
#endif
