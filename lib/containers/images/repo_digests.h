/* Reads the list RepoDigests of a Docker engine's image. Pure. */
#ifndef PLUG_IMAGES_REPO_DIGESTS_H
#define PLUG_IMAGES_REPO_DIGESTS_H

#include "containers/images/pins.h"

/* Engines differ in whether they name Docker Hub and its default owner. */
static inline const char *plug_image_without_hub(const char *name)
{
    static const char *const prefixes[] = {"index.docker.io/", "docker.io/", "library/"};
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        size_t len = strlen(prefixes[i]);
        name += strncmp(name, prefixes[i], len) == 0 ? len : 0;
    }
    return name;
}

/* Return the digest in `entry`, which is REPOSITORY@DIGEST or NULL. Returns NULL unless
 * it is the repository of `image`: others may have other digests for the same image. */
static inline const char *plug_repo_digest(const char *entry, const char *image)
{
    const char *own = plug_image_without_hub(image);
    const char *name = plug_image_without_hub(entry != NULL ? entry : "");
    size_t len =
        plug_image_has_tag(own) ? (size_t)(strrchr(own, ':') - own) : strlen(own);
    bool matches = strncmp(name, own, len) == 0 && name[len] == '@' &&
                   plug_is_digest(name + len + 1);
    return matches ? name + len + 1 : NULL;
}

#endif
