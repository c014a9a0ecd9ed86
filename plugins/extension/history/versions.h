/* Records the changes and releases of apps and pods. Events only say which app to look
 * at. The entries come from its stored versions, so a new leader can make the entries
 * that the last one has not passed on. Loop thread only. */
#ifndef HST_VERSIONS_H
#define HST_VERSIONS_H

#include "instance.h"

/* Call this when is_leading has changed. */
void hst_versions_reset(struct hst *h);
void hst_versions_event(struct hst *h, const struct mu_event *ev);

#endif
