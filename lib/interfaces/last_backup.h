/* The interface of the extension `backups` for the status. Its presence says that
 * somebody makes backups. It is no part of the stable ABI. Loop thread only. */
#ifndef PLUG_LAST_BACKUP_H
#define PLUG_LAST_BACKUP_H

#include <muster/app.h>

#define PLUG_BACKUPS_INTERFACE "backups"
#define PLUG_BACKUP_UNKNOWN INT64_C(-1)

struct plug_backups_calls {
    uint32_t struct_size;
    /* Return the wall-clock time of the newest backup of the instance with this number
     * (struct mu_home_row), 0 if it has none, or PLUG_BACKUP_UNKNOWN. It reads no view,
     * so a scheduler may call it during a step. */
    int64_t (*newest_ms)(void *instance, const struct mu_app *app, uint32_t number);
};

#endif
