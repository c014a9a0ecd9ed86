/* See volumes.h. */
#include "apps/compose/volumes.h"

#include "apps/app_borrows.h"
#include "apps/compose/conventions.h"
#include "base/alloc.h"

static struct plug_volume_meaning whole_source(uint32_t kind, const char *source)
{
    return (struct plug_volume_meaning){kind, source,
                                        source != NULL ? strlen(source) : 0};
}

bool plug_volume_is_file(const char *volume)
{
    return plug_has_made_name(volume, PLUG_NAME_OF_FILE);
}

static struct plug_volume_meaning meaning_of_path(const struct mu_app *app,
                                                  const char *volume)
{
    for (size_t i = 0; app != NULL && i < app->labels.count; i++) {
        const struct mu_pair *label = &app->labels.v[i];
        const char *blank = label->value != NULL ? strchr(label->value, ' ') : NULL;
        if (strncmp(label->key, PLUG_LABEL_PATH, strlen(PLUG_LABEL_PATH)) != 0 ||
            blank == NULL || !plug_volume_is_named_after(volume, blank + 1)) {
            continue;
        }
        if (strncmp(label->value, "files ", strlen("files ")) == 0) {
            return whole_source(MU_COMPOSE_FILES, blank + 1);
        }
        bool is_data = strncmp(label->value, "data ", strlen("data ")) == 0;
        return whole_source(is_data ? MU_COMPOSE_DATA : MU_COMPOSE_BOTH, blank + 1);
    }
    /* Only the owner has the label. Without it, assume both files and data. */
    return whole_source(MU_COMPOSE_BOTH, NULL);
}

static struct plug_volume_meaning meaning_of_key(const struct mu_app *app,
                                                 const char *volume)
{
    mu_auto_free char *label = mu_xasprintf(PLUG_LABEL_VOLUME "%s", volume);
    const char *value = app != NULL ? mu_pairs_get(&app->labels, label) : NULL;
    return (struct plug_volume_meaning){MU_COMPOSE_VOLUME, value,
                                        value != NULL ? strcspn(value, " ") : 0};
}

struct plug_volume_meaning plug_sized_volume_meaning(const struct mu_app *app,
                                                     const char *volume,
                                                     int64_t size_milli)
{
    const struct mu_compose *c = app != NULL ? app->compose : NULL;
    for (size_t i = 0; c != NULL && i < c->mount_count; i++) {
        const struct mu_compose_mount *m = &c->mounts[i];
        if (m->volume != NULL && strcmp(m->volume, volume) == 0) {
            return whole_source(m->kind, m->source);
        }
    }
    uint32_t kind = plug_kind_of_made_name(volume);
    bool has_other_size = size_milli != 0 && size_milli != PLUG_PIN_MB * INT64_C(1000);
    if (kind == MU_COMPOSE_VOLUME || (kind == MU_COMPOSE_PIN && has_other_size)) {
        return meaning_of_key(app, volume);
    }
    return kind == MU_COMPOSE_BOTH ? meaning_of_path(app, volume)
                                   : whole_source(kind, NULL);
}

struct plug_volume_meaning plug_volume_meaning(const struct mu_app *app,
                                               const char *volume)
{
    const struct mu_persistent_volume *own =
        app != NULL ? plug_disk_at(app, volume) : NULL;
    return plug_sized_volume_meaning(app, volume, own != NULL ? own->size_milli : 0);
}

char *plug_volume_name(const struct mu_app *app, const char *volume)
{
    const struct plug_volume_meaning meaning = plug_volume_meaning(app, volume);
    if (meaning.source != NULL && meaning.kind != MU_COMPOSE_PIN) {
        return mu_xstrndup(meaning.source, meaning.source_len);
    }
    const struct mu_compose *c = app != NULL ? app->compose : NULL;
    for (size_t i = 0; c != NULL && i < c->mount_count; i++) {
        const struct mu_compose_mount *m = &c->mounts[i];
        if (m->kind == MU_COMPOSE_ANONYMOUS && m->volume != NULL &&
            strcmp(m->volume, volume) == 0) {
            return mu_xstrdup(m->target);
        }
    }
    return mu_xstrdup(volume);
}

const char *plug_volume_path(const struct mu_app *app, const char *volume)
{
    /* A path is the end of its label, so it has a NUL. */
    const struct plug_volume_meaning meaning = plug_volume_meaning(app, volume);
    return plug_compose_is_relative(meaning.kind) ? meaning.source : NULL;
}

bool plug_volume_has_recorded_key(const struct mu_app *owner, const char *volume)
{
    return meaning_of_key(owner, volume).source != NULL;
}
