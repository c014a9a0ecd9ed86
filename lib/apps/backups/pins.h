/* Paths of the host that hold data, and their pins.
 *
 * A *pin* is an empty persistent volume. `muster apply` gives one to a Compose service
 * that writes to such a path, so that the service stays on its host. */
#ifndef PLUG_BACKUPS_PINS_H
#define PLUG_BACKUPS_PINS_H

#include <stdbool.h>
#include <string.h>

/* Is the path one of these, or below one? NULL ends the list. */
static inline bool plug_path_is_among(const char *path, const char *const *list)
{
    for (; *list != NULL; list++) {
        size_t len = strlen(*list);
        if (strncmp(path, *list, len) == 0 && (path[len] == '/' || path[len] == '\0')) {
            return true;
        }
    }
    return false;
}

/* Does this absolute path only describe the host? Compose files often omit `:ro` there,
 * but no instance leaves anything there for its successor. */
static inline bool plug_is_stateless_path(const char *path)
{
    static const char *const paths[] = {"/proc",
                                        "/sys",
                                        "/etc/localtime",
                                        "/etc/timezone",
                                        "/lib/modules",
                                        "/tmp/.X11-unix",
                                        "/dev/null",
                                        "/dev/log",
                                        "/dev/random",
                                        "/dev/urandom",
                                        NULL};
    return plug_path_is_among(path, paths);
}

/* Does this absolute path look like a socket or a part of the system? It gets no pin. */
static inline bool plug_is_system_path(const char *path)
{
    static const char *const with_state[] = {"/dev", "/run", "/var/run", NULL};
    return plug_is_stateless_path(path) || plug_path_is_among(path, with_state) ||
           strstr(path, ".sock") != NULL;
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
