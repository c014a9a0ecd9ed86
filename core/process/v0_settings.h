/* Reads the master's flags for schedulers that use libmesos, Mesos' driver library. These
 * schedulers speak the v0 protocol (plugins/api/mesos_v0/scheduler). */
#ifndef MU_PROCESS_V0_SETTINGS_H
#define MU_PROCESS_V0_SETTINGS_H

#include "process/roles.h"
#include "scheduler/server.h"

struct v0_settings v0_settings_read(struct runtime *rt);

#endif
