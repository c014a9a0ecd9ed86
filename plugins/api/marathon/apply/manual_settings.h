/* Applies the rule of apps/applying/manual.h to a request: the given definitions get the
 * backups and domains that were added outside the files. Loop thread. */
#ifndef MRT_MANUAL_SETTINGS_H
#define MRT_MANUAL_SETTINGS_H

#include "definitions/changes/codec_batch.h"
#include "rights/viewer.h"

/* Complete the definitions of b. A setting that no longer fits is a fault, unless the
 * request forces its removal, or prunes its service. Then out_dropped gets the app's id
 * -> the setting's name. Returns 0, or the error of a view. */
int mrt_manual_keep(struct mrt_batch *b,
                    const struct plug_viewer *v,
                    bool forces,
                    bool prunes,
                    struct mu_pairs *out_dropped);

#endif
