/* The rule that keeps the expired registry credentials of a project from blocking an
 * image that the host already has. Only jobs need it, because a service names its image
 * by digest, and so pulls only what is missing.
 *
 * If a task with such credentials cannot pull its image, it takes the image of a running
 * service that stands in for it, or else the host's image with that tag. The tag comes
 * second, because it may be older. The functions are pure. */
#ifndef PLUG_IMAGES_FALLBACK_H
#define PLUG_IMAGES_FALLBACK_H

#include <muster/task.h>

#include "apps/project_secrets.h"
#include "containers/images/pins.h"
#include "kit/texts.h"

/* The name includes the project. NULL: the task has no such credentials. */
static inline const char *plug_registry_secret_of(const struct mu_task_info *task)
{
    for (size_t i = 0; i < task->files.count; i++) {
        const struct mu_task_file *file = &task->files.v[i];
        if (file->kind == MU_FILE_PULL_CONFIG && plug_is_registry_secret(file->source)) {
            return file->source;
        }
    }
    return NULL;
}

/* May `task` use the image of `service`? A pull by digest does not give a host the tag.
 */
static inline bool plug_image_stands_in(const struct mu_task_info *service,
                                        const struct mu_task_info *task)
{
    const char *secret = plug_registry_secret_of(task);
    return secret != NULL && service->container.image != NULL &&
           plug_image_is_pin_of(service->container.image, task->container.image) &&
           plug_same_text(plug_registry_secret_of(service), secret);
}

#endif
