/* See codec_fallback.h. */
#include "codec_fallback.h"

#include <jansson.h>

#include "apps/project_secrets.h"
#include "containers/images/pins.h"
#include "kit/texts.h"

/* The name includes the project. NULL: the task has no such credentials. */
static const char *registry_secret_of(const struct mu_task_info *task)
{
    for (size_t i = 0; i < task->files.count; i++) {
        const struct mu_task_file *file = &task->files.v[i];
        if (file->kind == MU_FILE_PULL_CONFIG && plug_is_registry_secret(file->source)) {
            return file->source;
        }
    }
    return NULL;
}

/* A pull by digest does not give the engine the tag. */
static const char *find_image_of_service(const struct dkr_container *c,
                                         const char *secret)
{
    for (const struct dkr_container *other = c->in->containers; other != NULL;
         other = other->next) {
        if (other->image != NULL && other->machine.state == DKR_RUNNING &&
            plug_image_is_pin_of(other->image, c->image) &&
            plug_same_text(registry_secret_of(other->task), secret)) {
            return other->image;
        }
    }
    return NULL;
}

bool dkr_fallback_choose(struct dkr_container *c)
{
    const char *secret = registry_secret_of(c->task);
    if (secret == NULL) {
        return false;
    }
    /* The host's tag may be older than the image that the service runs. */
    const char *image = c->has_fallback_image ? NULL : find_image_of_service(c, secret);
    if (image != NULL) {
        mu_text_set(&c->image, image);
        c->has_fallback_image = true;
    } else if (!c->must_pull) {
        return false;
    }
    c->in->host->log(c->in->host, MU_WARN,
                     "a pull has failed, so the task tries the host's copy of the image",
                     "task=%s image=%s", c->task->id.s, c->image);
    return true;
}

static void encode_image_name(char **body, const char *image)
{
    json_auto_t *root = *body != NULL ? json_loads(*body, 0, NULL) : NULL;
    if (json_object_set_new(root, "Image", json_string(image)) == 0) {
        free(*body);
        *body = json_dumps(root, JSON_COMPACT);
    }
}

void dkr_fallback_encode(struct dkr_container *c)
{
    if (c->has_fallback_image) {
        encode_image_name(&c->create_body, c->image);
        encode_image_name(&c->bounded_body, c->image);
    }
}
