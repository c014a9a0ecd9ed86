/* The persistent volumes that an app or a job borrows (`borrows` of struct mu_app). */
#ifndef PLUG_COMMON_APP_BORROWS_H
#define PLUG_COMMON_APP_BORROWS_H

#include <stdio.h>
#include <string.h>

#include <muster/app.h>

/* A task with this label shares its borrowed volumes with their other users, as tasks do
 * with a shared volume. Without the label, the agent leaves their owners alone. */
#define PLUG_LABEL_SHARES "MUSTER_SHARES_VOLUMES"

struct plug_borrow {
    const char *path;   /* in the borrower's sandbox */
    const char *volume; /* the container path that the lender gives it */
    char lender[MU_APP_ID_MAX];
};

/* The result points into the app. */
static inline struct plug_borrow plug_borrow_at(const struct mu_app *app, size_t i)
{
    const struct mu_pair *p = &app->borrows.v[i];
    size_t len = strcspn(p->value, " ");
    struct plug_borrow b = {.path = p->key,
                            .volume = p->value + len + (p->value[len] != '\0')};
    (void)snprintf(b.lender, sizeof(b.lender), "%.*s", (int)len, p->value);
    return b;
}

/* Does the app, which may be NULL, borrow this volume? The volume NULL stands for any. */
static inline bool
plug_borrows_from(const struct mu_app *app, const char *lender, const char *volume)
{
    for (size_t i = 0; app != NULL && i < app->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(app, i);
        if (strcmp(b.lender, lender) == 0 &&
            (volume == NULL || strcmp(b.volume, volume) == 0)) {
            return true;
        }
    }
    return false;
}

/* Return the app's own persistent volume with this container path, or NULL. */
static inline const struct mu_persistent_volume *plug_disk_at(const struct mu_app *app,
                                                              const char *path)
{
    for (size_t i = 0; app != NULL && i < app->disk_count; i++) {
        if (strcmp(app->disks[i].container_path, path) == 0) {
            return &app->disks[i];
        }
    }
    return NULL;
}

#endif
