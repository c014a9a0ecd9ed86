/* Tells from the definitions of one Compose project who sees the new files of a release.
 *
 * A bind mount that is a volume has one content for all its users. The first launch that
 * names new files in its labels (interfaces/folders.h) puts them into the volume, where
 * the running containers see them too. The functions are pure. */
#ifndef PLUG_MOUNTS_NEW_FILES_H
#define PLUG_MOUNTS_NEW_FILES_H

#include <muster/compose.h>

#include "interfaces/folders.h"

/* Does `app` name files that `other` does not? `other` may be NULL. */
static inline bool plug_names_other_files(const struct mu_app *app,
                                          const struct mu_app *other)
{
    for (size_t i = 0; i < app->labels.count; i++) {
        const struct mu_pair *label = &app->labels.v[i];
        const char *hash =
            other != NULL ? mu_pairs_get(&other->labels, label->key) : NULL;
        if (plug_is_files_label(label) &&
            (hash == NULL || strcmp(hash, label->value) != 0)) {
            return true;
        }
    }
    return false;
}

/* Does `app` name other files for a path that `old` mounts too? */
static inline bool plug_changes_files_of(const struct mu_app *app,
                                         const struct mu_app *old)
{
    for (size_t i = 0; i < app->labels.count; i++) {
        const struct mu_pair *label = &app->labels.v[i];
        const char *hash = mu_pairs_get(&old->labels, label->key);
        if (plug_is_files_label(label) && hash != NULL &&
            strcmp(hash, label->value) != 0) {
            return true;
        }
    }
    return false;
}

static inline bool plug_share_project_files(const struct mu_compose *a,
                                            const struct mu_compose *b)
{
    for (size_t i = 0; a != NULL && b != NULL && i < a->mount_count; i++) {
        const struct mu_compose_mount *m = &a->mounts[i];
        bool has_files = m->kind == MU_COMPOSE_FILES || m->kind == MU_COMPOSE_BOTH;
        for (size_t k = 0; has_files && m->volume != NULL && k < b->mount_count; k++) {
            if (b->mounts[k].volume != NULL &&
                strcmp(m->volume, b->mounts[k].volume) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* Does a launch of `launched`, an app or the task of a job, change the files that the
 * instances of `old` see? `next` is the definition that replaces `old`.
 *
 * Two paths of one volume, such as ./app and ./app/public, have different labels. No
 * label names its volume, so the result for them errs towards true. */
static inline bool plug_launch_changes_files(const struct mu_app *launched,
                                             const struct mu_app *old,
                                             const struct mu_app *next)
{
    return plug_changes_files_of(launched, old) ||
           (plug_changes_files_of(next, old) && plug_names_other_files(launched, old) &&
            plug_share_project_files(launched->compose, old->compose));
}

#endif
