/* Tells what a persistent volume stands for in a Compose file.
 *
 * The description of an app that owns or borrows the volume answers. A volume can outlive
 * every description, as a dropped or a kept one, so its name is the last resort. Pure. */
#ifndef PLUG_COMPOSE_VOLUMES_H
#define PLUG_COMPOSE_VOLUMES_H

#include "apps/compose/words.h"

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
/* False if the relative path has taken over the volume of another one. */
bool plug_volume_is_named_after(const char *volume, const char *path);
/* Has a deploy recorded the volume's key, because it may differ from the volume's name?
 */
bool plug_volume_has_recorded_key(const struct mu_app *owner, const char *volume);

static inline bool plug_volume_is_pin(const struct mu_app *app, const char *volume)
{
    return plug_volume_meaning(app, volume).kind == MU_COMPOSE_PIN;
}

#endif
