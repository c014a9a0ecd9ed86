/* The mounts to which an app can write, and which its backups do not hold.
 *
 * A backup has the app's own persistent volumes, or one path in them. Read-only mounts,
 * a tmpfs, sockets and the system's paths hold no data of the app, so they are no gaps.
 * The results depend only on the definition. Any thread may call these functions. */
#ifndef PLUG_BACKUPS_GAPS_H
#define PLUG_BACKUPS_GAPS_H

#include <muster/app.h>

#include "apps/backups/pins.h"

enum plug_gap_kind {
    PLUG_GAP_HOST_PATH,
    PLUG_GAP_DOCKER_VOLUME,
    PLUG_GAP_EXTERNAL,
    PLUG_GAP_OF_TASK, /* the data ends with the task */
    PLUG_GAP_BESIDE_DUMP,
    PLUG_GAP_AROUND_DUMP,
    PLUG_GAP_BORROWED, /* the lender's backup may hold it */
};

struct plug_gap { /* valid during the callback */
    enum plug_gap_kind kind;
    const char *list;   /* the member of the definition that has the mount */
    const char *path;   /* in the container, or the name of a volume */
    const char *why;    /* a constant: "is not in the backup, because ... . Do this." */
    const char *lender; /* of PLUG_GAP_BORROWED */
};
typedef void (*plug_gap_cb)(void *arg, const struct plug_gap *gap);

/* Call cb for each gap. `dump` is the `path` of the method "command", or "". */
void plug_gaps_each(const struct mu_app *app,
                    const char *dump,
                    plug_gap_cb cb,
                    void *arg);
/* Does the app, which may be NULL, save all of its persistent volumes? */
bool plug_saves_whole_volumes(const struct mu_app *app);

#endif
