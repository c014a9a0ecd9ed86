/* The framework id of the app scheduler. Only the tasks of this framework belong to
 * apps, and those of the frameworks that the scheduler had before its registry was
 * lost. */
#ifndef MST_SCHEDULER_ID_H
#define MST_SCHEDULER_ID_H

#include "instance.h"

struct mst_scheduler_id {
    char s[MU_ID_MAX]; /* "": not known yet */
    bool has_formers;
};

void mst_scheduler_id_read(const struct plug_viewer *v, struct mst_scheduler_id *out);
/* Do the tasks of this framework belong to the app scheduler? */
bool mst_scheduler_has(const struct plug_viewer *v,
                       const struct mst_scheduler_id *id,
                       const char *framework_id);

#endif
