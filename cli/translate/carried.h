/* What a stored service passes on to its next translation: where its data and files are,
 * the names that it was granted, and what is known about an image that no host can
 * describe.
 *
 * Nothing here may choose a setting, or a line that leaves the file would stay in force.
 */
#ifndef MU_CLI_TRANSLATE_CARRIED_H
#define MU_CLI_TRANSLATE_CARRIED_H

#include "cli/translate/apps.h"

/* These two are only for kept_defaults.c, postponed.c, and the planners of volumes and
 * digests. They return NULL if the service is new, or if no cluster was asked. */

/* The service's app with its tasks, or the definition of its job. */
const json_t *cmp_stored(const struct cmp_apps *all, const struct cmp_app *a);
/* That app, or the `run` of that job. */
const json_t *cmp_stored_task(const struct cmp_apps *all, const struct cmp_app *a);

bool cmp_is_new(const struct cmp_apps *all, const struct cmp_app *a);
/* Whether the instances of a stored app have exited, and stay stopped. */
bool cmp_has_exited(const json_t *app);
/* Whether the container has this option of `docker run`. */
bool cmp_carries_parameter(const struct cmp_apps *all,
                           const struct cmp_app *a,
                           const char *key,
                           const char *value);
/* A name that an administrator has deployed needs no approval. */
bool cmp_carries_container_name(const struct cmp_apps *all,
                                const struct cmp_app *a,
                                const char *name);
/* The ids to which the names of its shared networks have led. */
const json_t *cmp_carried_networks(const struct cmp_apps *all, const struct cmp_app *a);
/* The stored app in place of `facts`, if those are NULL. Otherwise NULL. */
const json_t *cmp_carried_image(const struct cmp_apps *all,
                                const struct cmp_app *a,
                                const json_t *facts);
/* Its port mappings, or NULL. */
const json_t *cmp_carried_ports(const struct cmp_apps *all, const struct cmp_app *a);
/* Whether neither its file nor its image has declared this one of its TCP ports. */
bool cmp_was_guessed(const struct cmp_apps *all, const struct cmp_app *a, unsigned port);

/* Its `files`, and their entry at `target`. Both may be NULL. */
const json_t *cmp_carried_files(const struct cmp_apps *all, const struct cmp_app *a);
const json_t *
cmp_carried_file(const struct cmp_apps *all, const struct cmp_app *a, const char *target);
bool cmp_carries_files_below(const struct cmp_apps *all,
                             const struct cmp_app *a,
                             const char *target);

#endif
