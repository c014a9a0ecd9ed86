/* The persistent volumes of a project in the private form, while they are being planned.
 *
 * A store is one volume, whichever services mount it. Its name follows from the Compose
 * file that creates it, and is unique in the project. So the next release finds the data
 * by that name, in whichever app has it. The structs live in the arena of the struct
 * cmp_run. */
#ifndef MU_CLI_TRANSLATE_STORES_H
#define MU_CLI_TRANSLATE_STORES_H

#include <muster/compose.h>

#include "apps/compose/conventions.h"
#include "cli/translate/apps.h"

/* The start of a label whose value is the kind of a relative path, a blank and the path.
 */
#define CMP_LABEL_PATH PLUG_LABEL_PATH

struct cmp_store {
    const char *name;
    const char *shown;    /* for messages: a volume's name, or a path */
    const char *replaced; /* the volume that it renews (names/renewals.h), or NULL */
    const struct cmp_node *at;
    const struct cmp_node *declared; /* its entry of the top-level `volumes`, or NULL */
    const struct cmp_node *settings; /* members of `persistent`; may be NULL */
    struct cmp_node *labels;         /* for the app that has the volume */
    bool users[CMP_SERVICES_MAX];    /* by the index of the app */
    uint32_t kind;                   /* enum mu_compose_mount_kind */
    bool needs_holder;
    double former_mb;                    /* the size that 0.4.0 guesses */
    const struct cmp_node *separated_at; /* a wish with `shared: false`, or NULL */
    const char *owner;                   /* the id of the app that has the volume */
    json_t *folder; /* borrowed from the list "folders" (volumes.h), or NULL */
    struct cmp_store *next;
};

/* Find or add the store. The list all->stores is sorted by name. */
struct cmp_store *cmp_store_get(struct cmp_apps *all,
                                const char *name,
                                const char *shown,
                                const struct cmp_node *at);
/* A readable name that differs for each pair of arguments. Stored data depends on it. */
const char *cmp_store_name(struct cmp_run *r, const char *kind, const char *text);
/* Whether the name has the form of such a result. */
bool cmp_is_derived_name(const char *name);
/* The containerPath of a top-level volume that is created with this key. */
const char *cmp_volume_name(struct cmp_run *r, const char *key);
/* Let an entry of the service's `volumes` mount the store, or the path `below` in it. */
void cmp_store_mount(struct cmp_apps *all,
                     struct cmp_store *store,
                     struct cmp_app *a,
                     struct cmp_node *entry,
                     const char *below);
/* The stored app that has the volume, also as a dropped one, or NULL. `users` may be
 * NULL. Their apps come first, if several have a volume of this name. */
const json_t *
cmp_store_keeper(const struct cmp_apps *all, const char *name, const bool *users);

/* The entry of a stored app's `container.volumes` with this containerPath, or NULL. */
json_t *cmp_stored_volume(const json_t *app, const char *path);
/* Whether a row of GET /muster/volumes belongs to an instance of this app. */
bool cmp_is_home_of(const json_t *row, const char *id);
/* What `x-muster.mounts` of the service says about the entry, or NULL. */
const struct cmp_node *cmp_wish(const struct cmp_node *entry);
bool cmp_is_global(const struct cmp_app *a);
double cmp_replicas(const struct cmp_app *a);
/* Whether `path` is `folder`, or lies below it. */
bool cmp_lies_in(const char *path, const char *folder);
/* Tell the user of a choice. Takes `text`. */
void cmp_note(struct cmp_apps *all, json_t *text);
/* A note that `compose up` prints only with --verbose. */
void cmp_detail(struct cmp_apps *all, json_t *text);
/* The size if the file states none. `stored_mb` is 0 unless its owner has the volume. */
double cmp_store_usual_mb(const struct cmp_apps *all,
                          const struct cmp_store *store,
                          double stored_mb);

#endif
