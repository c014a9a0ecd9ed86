/* Describes the change of a Compose service in the keys of the Compose file. Diffs,
 * releases, rollbacks, the history and alerts all get their descriptions here.
 *
 * The definitions say whether a service has changed, and the sources (codec_source.h)
 * name the change. The definitions name only the settings that no source has: those that
 * can hold a secret, and those that change without the file. If a version lacks a source,
 * the other changes have the names of their fields. Values are hidden as in
 * codec_shown.h. Pure. */
#ifndef MRT_CODEC_SERVICE_KEYS_H
#define MRT_CODEC_SERVICE_KEYS_H

#include "definitions/changes/codec_shown.h"

/* The name of a change that no key explains. */
#define MRT_GENERATED_KEY "generated settings"

/* One version of a service. Both members are borrowed. */
struct mrt_service {
    const struct mu_app *task; /* the app, or the task of the job; NULL: it is blank */
    /* From mrt_comparable_create() or mrt_job_make_comparable(). */
    struct json_t *comparable;
};

/* The hash for mrt_source_seal(). It covers the fields that the sources name. */
uint64_t mrt_service_hash(struct json_t *comparable);

/* Write the field `keys`, in the form of `changes`. With is_new, `before` holds the
 * defaults. If `all` is NULL, no values are written. */
void mrt_service_keys_write(struct mu_jw *w,
                            struct mrt_shown *all,
                            struct mrt_service before,
                            struct mrt_service after,
                            bool is_new);
/* The same for an update, as an array. NULL if it is too large. */
struct json_t *mrt_service_keys_create(struct mrt_shown *all,
                                       struct mrt_service before,
                                       struct mrt_service after);
/* The same for two versions of an app, with a moved image tag. */
struct json_t *mrt_service_keys_of_apps(struct mrt_shown *all,
                                        const struct mu_app *before,
                                        const struct mu_app *after);
/* Those keys in one line: see codec_service_summary.h. The caller frees the result. */
char *mrt_service_summary_of_apps(const struct mu_app *before,
                                  const struct mu_app *after);

#endif
