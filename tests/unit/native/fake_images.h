/* A store of images for tests. It takes the place of the plugin's own store, and has one
 * image: busybox, in a directory that the tests may change before a launch. */
#ifndef TESTS_UNIT_NATIVE_FAKE_IMAGES_H
#define TESTS_UNIT_NATIVE_FAKE_IMAGES_H

#include "images/images.h"

struct fake_images {
    struct nat_image image;
    const char *refusal; /* the store's error; NULL: no error */
    bool is_slow;        /* a request for the image is never answered */
    int users;           /* containers that use the image */
    int kept;
};

extern struct fake_images fake_images;

/* Create the image's files below dir. Returns false if this host has no static
 * busybox. */
bool fake_images_fill(const char *dir);

#endif
