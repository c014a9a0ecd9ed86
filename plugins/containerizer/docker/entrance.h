/* The interface of containers/entrance.h. Loop thread. */
#ifndef DKR_ENTRANCE_H
#define DKR_ENTRANCE_H

#include "containers/entrance.h"

extern const struct plug_entrance_calls dkr_entrance_calls;

#endif
