/* The advice for a cluster that strangers' web pages can read, through DNS rebinding.
 * It follows from the flags of this process. Loop thread. */
#ifndef MST_EXPOSURE_H
#define MST_EXPOSURE_H

#include "rights/viewer.h"

/* Append one text to `out`, or none. */
void mst_exposure_advise(const struct plug_viewer *v, struct mu_strings *out);

#endif
