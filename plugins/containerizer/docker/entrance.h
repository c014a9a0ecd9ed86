/* The interface of interfaces/entrance.h. Loop thread. */
#ifndef DKR_ENTRANCE_H
#define DKR_ENTRANCE_H

#include "interfaces/entrance.h"

extern const struct plug_entrance_calls dkr_entrance_calls;

#endif
