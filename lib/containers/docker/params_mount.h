/* The docker command line option `mount`. Pure. */
#ifndef DKR_PARAMS_MOUNT_H
#define DKR_PARAMS_MOUNT_H

#include "params_special.h"

DKR_SPECIAL(mount);

#endif
