/* See codec_fallback.h. */
#include "codec_fallback.h"

#include <jansson.h>

#include "containers/images/fallback.h"

static const char *find_image_of_service(const struct dkr_container *c)
{
    for (const struct dkr_container *other = c->in->containers; other != NULL;
         other = other->next) {
        if (other->image != NULL && other->machine.state == DKR_RUNNING &&
            plug_image_stands_in(other->task, c->task)) {
            return other->image;
        }
    }
    return NULL;
}

bool dkr_fallback_choose(struct dkr_container *c)
{
    if (plug_registry_secret_of(c->task) == NULL) {
        return false;
    }
    const char *image = c->has_fallback_image ? NULL : find_image_of_service(c);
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
