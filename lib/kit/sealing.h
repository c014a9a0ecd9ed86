/* Other names for the interface of <muster/sealing.h>. */
#ifndef PLUG_SEALING_H
#define PLUG_SEALING_H

#include <muster/sealing.h>

#define PLUG_SEALING_INTERFACE MU_SEALING_INTERFACE
#define plug_sealing_calls mu_sealing_calls

#endif
