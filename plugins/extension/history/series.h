/* Adds up the requests, the processor time and the memory of each app and host, on the
 * leader. Loop thread only. */
#ifndef HST_SERIES_H
#define HST_SERIES_H

#include "instance.h"

/* Call this when is_leading has changed. */
void hst_series_reset(struct hst *h);
/* Submit the requests that were counted so far. */
void hst_series_flush(struct hst *h);

#endif
