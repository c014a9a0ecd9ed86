/* Tells what a persistent volume stands for in a Compose file.
 *
 * The description of an app that owns or borrows the volume answers. A volume can outlive
 * every description, as a dropped or a kept one, so its name is the last resort. Pure. */
#ifndef PLUG_COMPOSE_VOLUMES_H
#define PLUG_COMPOSE_VOLUMES_H

#include <stdio.h>

#include "apps/compose/conventions.h"
#include "apps/compose/words.h"
#include "base/alloc.h"
#include "base/hash.h"

struct plug_volume_meaning {
    uint32_t kind; /* enum mu_compose_mount_kind */
    /* Its key or its path in the file. It points into the app, and has no NUL at its end.
     * NULL: not known. */
    const char *source;
    size_t source_len;
};

/* `app` may be NULL. */
struct plug_volume_meaning plug_volume_meaning(const struct mu_app *app,
                                               const char *volume);
/* The same, if the size is known. It is 0 otherwise. */
struct plug_volume_meaning plug_sized_volume_meaning(const struct mu_app *app,
                                                     const char *volume,
                                                     int64_t size_milli);

/* What messages call the volume: its key or relative path in the file, the target of an
 * anonymous volume, or else `volume`. `app` may be NULL. The caller frees the result. */
char *plug_volume_name(const struct mu_app *app, const char *volume);

/* The relative path whose files or data the volume has, or NULL. It points into the app.
 */
const char *plug_volume_path(const struct mu_app *app, const char *volume);

/* Does the volume hold a single file of a relative path, instead of a directory? */
bool plug_volume_is_file(const char *volume);

/* False if the relative path has taken over the volume of another one. The checksum in
 * the name is that of its first word, a colon and the path. */
static inline bool plug_volume_is_named_after(const char *volume, const char *path)
{
    if (plug_kind_of_made_name(volume) != MU_COMPOSE_BOTH) {
        return false;
    }
    mu_auto_free char *whole =
        mu_xasprintf("%.*s:%s", (int)strcspn(volume, "-"), volume, path);
    char checksum[sizeof("0a1b2c3d")];
    (void)snprintf(checksum, sizeof(checksum), "%08x",
                   mu_crc32c(0, whole, strlen(whole)));
    return strcmp(strrchr(volume, '-') + 1, checksum) == 0;
}

/* Has a deploy recorded the volume's key, because it may differ from the volume's name?
 */
bool plug_volume_has_recorded_key(const struct mu_app *owner, const char *volume);

static inline bool plug_volume_is_pin(const struct mu_app *app, const char *volume)
{
    return plug_volume_meaning(app, volume).kind == MU_COMPOSE_PIN;
}

#endif
