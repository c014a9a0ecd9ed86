/* The framework id of the app scheduler. Only the tasks of this framework belong to
 * apps. */
#ifndef MST_SCHEDULER_ID_H
#define MST_SCHEDULER_ID_H

#include "instance.h"

struct mst_scheduler_id {
    char s[MU_ID_MAX]; /* "": not known yet */
};

void mst_scheduler_id_read(const struct plug_viewer *v, struct mst_scheduler_id *out);

#endif
