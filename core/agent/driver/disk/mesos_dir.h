/* Recognises the work directory of an agent of Mesos. Both programs use the same paths in
 * it, and each program removes the files there that it does not recognise. Call this
 * module on the event loop's thread, when the agent starts. */
#ifndef MU_AGENT_DRIVER_DISK_MESOS_DIR_H
#define MU_AGENT_DRIVER_DISK_MESOS_DIR_H

#include <muster/host.h>

/* Log a warning if an agent of Mesos has used this directory. This is not an error,
 * because Muster may have replaced that agent. */
void mesos_dir_warn(const struct mu_host *host, const char *work_dir);

#endif
