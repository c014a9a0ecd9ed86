/* See mesos_dir.h. */
#include "agent/driver/disk/mesos_dir.h"

#include <unistd.h>

#include "base/alloc.h"

void mesos_dir_warn(const struct mu_host *host, const char *work_dir)
{
    /* Mesos keeps the state of its agent here. Muster has its journal instead. */
    mu_auto_free char *path = mu_xasprintf("%s/meta/slaves", work_dir);
    if (access(path, F_OK) == 0) {
        host->log(host, MU_WARN,
                  "an agent of Mesos has used this work_dir; if it still runs, choose "
                  "another one, because each agent removes files of the other",
                  "found=%s", path);
    }
}
