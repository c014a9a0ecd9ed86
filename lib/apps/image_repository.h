/* Compares the names of images without their tags and digests. Pure. */
#ifndef PLUG_IMAGE_REPOSITORY_H
#define PLUG_IMAGE_REPOSITORY_H

#include <stdbool.h>
#include <string.h>

static inline size_t plug_image_untagged_length(const char *image)
{
    const char *slash = strrchr(image, '/'), *name = slash != NULL ? slash : image;
    return (size_t)(name - image) + strcspn(name, ":@");
}

static inline bool plug_is_same_image_repository(const char *a, const char *b)
{
    size_t len = plug_image_untagged_length(a);
    return len == plug_image_untagged_length(b) && strncmp(a, b, len) == 0;
}

#endif
