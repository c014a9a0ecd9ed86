/* Paths of the host that hold data, and their pins.
 *
 * A *pin* is an empty persistent volume. `muster apply` gives one to a Compose service
 * that writes to such a path, so that the service stays on its host. */
#ifndef PLUG_BACKUPS_PINS_H
#define PLUG_BACKUPS_PINS_H

#include <stdbool.h>
#include <string.h>

/* Does this absolute path look like a socket or a part of the system? It gets no pin. */
static inline bool plug_is_system_path(const char *path)
{
    static const char *const of_system[] = {
        "/dev",           "/proc",         "/sys",         "/run",          "/var/run",
        "/etc/localtime", "/etc/timezone", "/lib/modules", "/tmp/.X11-unix"};
    for (size_t i = 0; i < sizeof(of_system) / sizeof(of_system[0]); i++) {
        size_t len = strlen(of_system[i]);
        if (strncmp(path, of_system[i], len) == 0 &&
            (path[len] == '/' || path[len] == '\0')) {
            return true;
        }
    }
    return strstr(path, ".sock") != NULL;
}

/* Can an app keep data at this absolute path? A needless warning does less harm than a
 * needless pin, so fewer paths are exempt here. Desktops mount disks in /run/media. */
static inline bool plug_may_hold_data(const char *path)
{
    const char *ending = strstr(path, ".sock");
    if (ending != NULL) {
        return strcmp(ending, ".sock") != 0 && strcmp(ending, ".socket") != 0;
    }
    return !plug_is_system_path(path) || strstr(path, "/run/media/") != NULL;
}

#endif
