/* See codec_retired.h. The fields that stay are listed, so that no other field can keep
 * an address, a secret or a job in use, or need a permission. */
#include "apply/codec_retired.h"

#include <jansson.h>

#include "apps/compose/owner_labels.h"
#include "definitions/changes/codec_differences.h"
#include "definitions/codec_definition.h"
#include "definitions/json/codec_value.h"
#include "kit/alloc.h"

static json_t *encode_owner_labels(const struct mu_app *service)
{
    json_t *labels = json_pack("{s:s}", PLUG_LABEL_HOLDER, "true");
    for (size_t i = 0; i < service->labels.count; i++) {
        const struct mu_pair *label = &service->labels.v[i];
        if (plug_is_owner_label(label->key)) {
            json_object_set_new(labels, label->key, json_string(label->value));
        }
    }
    return labels;
}

static json_t *encode_owner(const struct mu_app *service)
{
    json_auto_t *stored = mrt_configuration_create(service);
    const json_t *container = json_object_get(stored, "container");
    json_t *volume, *volumes = json_array();
    size_t i;
    json_array_foreach (json_object_get(container, "volumes"), i, volume) {
        if (json_object_get(volume, "persistent") != NULL) {
            json_array_append(volumes, volume);
        }
    }
    return json_pack(
        "{s:s, s:i, s:O*, s:O*, s:O*, s:o, s:[{s:s}], s:[], "
        "s:{s:s, s:{s:s*}, s:o}}",
        "id", service->id, "instances", 0, "role", json_object_get(stored, "role"),
        "cpus", json_object_get(stored, "cpus"), "mem", json_object_get(stored, "mem"),
        "labels", encode_owner_labels(service), "networks", "mode", "none",
        "portDefinitions", "container", "type", "DOCKER", "docker", "image",
        service->image, "volumes", volumes);
}

struct mu_app *mrt_retired_create(const struct mu_app *service, struct mrt_batch *b)
{
    json_auto_t *body = encode_owner(service);
    struct mrt_problems problems = {0};
    const struct mrt_app_source source = {.scheduler_role = service->role};
    struct mu_app *owner =
        mrt_definition_decode(&(struct mrt_at){&problems, ""}, body, &source, false);
    /* The next deploy of a service that returns is judged by this list. */
    owner->has_kept_defaults = service->has_kept_defaults;
    mu_strings_copy(&owner->kept_defaults, &service->kept_defaults);
    if (problems.count > 0) {
        mu_auto_free char *text = plug_format(
            "%s cannot be removed without its volumes: %s %s. Scale it to 0, or delete "
            "it with 'muster app delete'.",
            service->id, problems.v[0].path, problems.v[0].text);
        mrt_batch_add_fault(b, "/definitions", "", text);
        mu_app_unref(owner);
        owner = NULL;
    }
    mrt_problems_release(&problems);
    return owner;
}
