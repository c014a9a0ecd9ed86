/* The advice for a cluster that strangers can read or command. It follows from the flags
 * of this process. It is no problem, because the operator has written those flags. Loop
 * thread. */
#ifndef MST_EXPOSURE_H
#define MST_EXPOSURE_H

#include "rights/viewer.h"

/* Append a text to `out` for each way in. */
void mst_exposure_advise(const struct plug_viewer *v, struct mu_strings *out);

#endif
