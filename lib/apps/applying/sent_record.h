/* Where an agent keeps the record of the files that `apply` has sent to a volume.
 *
 * No service may see the record. So while the volume is DISK/volumes/roles/ROLE/ID, the
 * record lies aside, in DISK/volumes/sent/ROLE/ID. Everywhere else it lies in the top
 * directory of the data: in a backup, a move and a kept volume.
 * Of two records, the one in the volume is the newer one. Each step is one rename, and a
 * record that it cannot move stays valid in the volume. The functions block. Any thread.
 */
#ifndef PLUG_APPLYING_SENT_RECORD_H
#define PLUG_APPLYING_SENT_RECORD_H

#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "interfaces/folders.h"

enum { PLUG_SENT_PATH_MAX = 1024 };

struct plug_sent_places {
    char inside[PLUG_SENT_PATH_MAX], aside[PLUG_SENT_PATH_MAX];
    char directory[PLUG_SENT_PATH_MAX]; /* of `aside` */
};

/* Returns false if there is no place aside, as for the root of a MOUNT disk. */
static inline bool plug_sent_find(const char *volume, struct plug_sent_places *out)
{
    static const char middle[] = "/volumes/roles/";
    const char *at = volume + strlen(volume);
    int slashes = 0;
    while (at > volume && slashes < 4) {
        slashes += *--at == '/';
    }
    return slashes == 4 && strncmp(at, middle, strlen(middle)) == 0 &&
           snprintf(out->inside, PLUG_SENT_PATH_MAX, "%s/" PLUG_SENT, volume) <
               PLUG_SENT_PATH_MAX &&
           snprintf(out->directory, PLUG_SENT_PATH_MAX, "%.*s/volumes/sent/%s",
                    (int)(at - volume), volume,
                    at + strlen(middle)) < PLUG_SENT_PATH_MAX &&
           snprintf(out->aside, PLUG_SENT_PATH_MAX, "%s/" PLUG_SENT, out->directory) <
               PLUG_SENT_PATH_MAX;
}

/* A task may have put anything in the record's place. */
static inline bool plug_sent_is_at(const char *path)
{
    struct stat st;
    return lstat(path, &st) == 0 && S_ISREG(st.st_mode) && st.st_nlink == 1;
}

/* Whether the record that counts lies aside. */
static inline bool plug_sent_is_aside(const char *volume, struct plug_sent_places *out)
{
    return plug_sent_find(volume, out) && plug_sent_is_at(out->aside) &&
           !plug_sent_is_at(out->inside);
}

static inline void plug_sent_put_aside(const char *volume)
{
    struct plug_sent_places p;
    if (!plug_sent_find(volume, &p) || !plug_sent_is_at(p.inside)) {
        return;
    }
    for (char *slash = p.aside; (slash = strchr(slash + 1, '/')) != NULL;) {
        *slash = '\0';
        (void)mkdir(p.aside, 0700); /* most of them exist */
        *slash = '/';
    }
    (void)rename(p.inside, p.aside);
}

/* Call this before the volume's directory is renamed, or loses its content. */
static inline void plug_sent_put_back(const char *volume)
{
    struct plug_sent_places p;
    if (plug_sent_is_aside(volume, &p)) {
        /* A lost record is safe: `apply` overwrites no file that the record lacks. */
        (void)rename(p.aside, p.inside);
    }
    if (plug_sent_find(volume, &p)) {
        (void)unlink(p.aside); /* both are usually missing */
        (void)rmdir(p.directory);
    }
}

#endif
