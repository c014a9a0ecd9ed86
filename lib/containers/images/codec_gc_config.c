#include "codec_gc_config.h"

#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "kit/alloc.h"
#include "pins.h"

#define DEFAULT_HEADROOM 0.1
#define DEFAULT_INTERVAL_MS 60000.0
#define MAX_INTERVAL_MS (365 * 86400000.0)

static int
take_excluded(const json_t *root, struct plug_gc_config *c, struct mu_error *err)
{
    json_t *list = json_object_get(root, "excluded_images");
    size_t index = 0;
    json_t *image = NULL;
    c->excluded = plug_alloc_array(json_array_size(list), sizeof(c->excluded[0]));
    json_array_foreach (list, index, image) {
        /* Each entry has the form {"docker": {"name": "IMAGE"}}. */
        const char *name =
            json_string_value(json_object_get(json_object_get(image, "docker"), "name"));
        if (name == NULL || *name == '\0') {
            return mu_fail(err, MU_E_INVALID, "excluded_images[%zu] has no docker.name",
                           index);
        }
        c->excluded[c->excluded_count++] = plug_strdup(name);
    }
    return 0;
}

int plug_decode_gc_config(const char *text,
                          struct plug_gc_config *out,
                          struct mu_error *err)
{
    /* The value has the form of ImageGcConfig in Mesos, so that users of Mesos can keep
     * their configuration. */
    struct plug_gc_config c = {0};
    const char *given = text == NULL ? "{}" : text;
    json_error_t where;
    /* Decode all numbers as doubles, so that no integer overflows. */
    json_auto_t *root = json_loads(given, JSON_DECODE_INT_AS_REAL, &where);
    if (root == NULL) {
        return mu_fail(err, MU_E_INVALID,
                       "the value: not valid JSON at line %d, column %d", where.line,
                       where.column);
    }
    if (!json_is_object(root)) {
        return mu_fail(err, MU_E_INVALID, "the value has an unexpected form");
    }
    json_t *headroom = json_object_get(root, "image_disk_headroom");
    json_t *interval = json_object_get(json_object_get(root, "image_disk_watch_interval"),
                                       "nanoseconds");
    /* Mesos writes durations in nanoseconds. */
    double interval_ms =
        interval == NULL ? DEFAULT_INTERVAL_MS : json_number_value(interval) / 1e6;
    c.headroom = headroom == NULL ? DEFAULT_HEADROOM : json_number_value(headroom);
    if ((headroom != NULL && !json_is_number(headroom)) || c.headroom < 0 ||
        c.headroom > 1) {
        return mu_fail(err, MU_E_INVALID,
                       "image_disk_headroom is not a number from 0 to 1");
    }
    if (interval_ms < 1 || interval_ms > MAX_INTERVAL_MS) {
        return mu_fail(err, MU_E_INVALID,
                       "image_disk_watch_interval.nanoseconds is not a duration from a "
                       "millisecond to a year");
    }
    c.interval_ms = (uint64_t)interval_ms;
    int rc = take_excluded(root, &c, err);
    if (rc < 0) {
        plug_gc_config_release(&c);
        return rc;
    }
    *out = c;
    return 0;
}

void plug_gc_config_release(struct plug_gc_config *c)
{
    for (size_t i = 0; i < c->excluded_count; i++) {
        free(c->excluded[i]);
    }
    free(c->excluded);
    *c = (struct plug_gc_config){0};
}

bool plug_gc_is_excluded(const struct plug_gc_config *c, const char *ref)
{
    for (size_t i = 0; i < c->excluded_count; i++) {
        size_t len = strlen(c->excluded[i]);
        /* A name without a tag means the tag "latest". */
        if (plug_image_is_pin_of(ref, c->excluded[i]) ||
            (strncmp(ref, c->excluded[i], len) == 0 &&
             (ref[len] == '\0' || strcmp(ref + len, ":latest") == 0))) {
            return true;
        }
    }
    return false;
}
