/* Builds and releases the description of a container (<muster/container.h>). Pure. */
#ifndef DKR_DESCRIPTION_H
#define DKR_DESCRIPTION_H

#include <muster/container.h>

#include "fields.h"

/* The two values of --docker_name_prefix. */
#define DKR_MESOS_PREFIX "mesos-"
#define DKR_OWN_PREFIX "muster-"

/* Accepts a zeroed struct. */
void dkr_description_release(struct mu_container_description *d);
/* Append a mount. The result is valid until the next call. */
struct mu_mount *dkr_description_add_mount(struct mu_container_description *d,
                                           enum mu_mount_kind kind,
                                           const char *source,
                                           const char *target);
void dkr_description_add_ulimit(struct mu_container_description *d,
                                const char *name,
                                int64_t soft,
                                int64_t hard);
/* Add ":latest" to a name that has no tag and no digest. The caller frees the result. */
char *dkr_image_with_tag(const char *image);

static inline struct mu_given_number dkr_number_of(int64_t value)
{
    return (struct mu_given_number){.is_given = true, .value = value};
}

#endif
