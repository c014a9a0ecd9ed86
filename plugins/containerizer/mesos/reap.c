#include "reap.h"

#include <sys/wait.h>

#include "common/alloc.h"

/* Returns true if the process is reaped or is not our child. */
static bool try_reap(pid_t pid)
{
    return waitpid(pid, NULL, WNOHANG) != 0;
}

void nat_reap(struct nat_instance *n, pid_t pid)
{
    if (pid <= 1 || try_reap(pid)) {
        /* A pid of 0 means "unknown". waitpid() would interpret 0 as "any child of this
         * process group". */
        return;
    }
    n->unreaped =
        plug_grow(n->unreaped, n->unreaped_count, &n->unreaped_cap, sizeof(*n->unreaped));
    n->unreaped[n->unreaped_count++] = pid;
}

void nat_reap_all(struct nat_instance *n)
{
    size_t kept = 0;
    for (size_t i = 0; i < n->unreaped_count; i++) {
        if (!try_reap(n->unreaped[i])) {
            n->unreaped[kept++] = n->unreaped[i];
        }
    }
    n->unreaped_count = kept;
}
