/* "local:NAME:TAG" names an image on the user's machine, which `muster apply` pushes. */
#ifndef PLUG_IMAGES_LOCAL_H
#define PLUG_IMAGES_LOCAL_H

#include <stdbool.h>
#include <string.h>

/* No registry's image has this form: "local:5000/web:1" and "local:1" are not meant. */
static inline bool plug_image_is_local(const char *image)
{
    if (image == NULL || strncmp(image, "local:", 6) != 0) {
        return false;
    }
    image += 6;
    return image[strspn(image, "0123456789")] != '/' &&
           image[strcspn(image, ":@")] == ':';
}

#endif
