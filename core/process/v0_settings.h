/* Reads the master's flags for schedulers that use libmesos, Mesos' driver library. These
 * schedulers speak the v0 protocol (core/v0/scheduler). */
#ifndef MU_PROCESS_V0_SETTINGS_H
#define MU_PROCESS_V0_SETTINGS_H

#include "process/roles.h"
#include "v0/scheduler/server.h"

struct v0_settings v0_settings_read(struct runtime *rt);

#endif
