/* The marks that `muster apply` gives its builds, and that the agent on the same engine
 * reads. A mark is a tag in the repository localhost:5052/APP/muster_build:
 *
 *   name-HASH         a build for APP gave the image the name with this hash
 *   build-ID          the image is such a build. ID is the beginning of its id
 *   build-ID-STAGE    the image is an earlier stage of that build
 *
 * The result of `compose build` also gets explicit-APP_HASH-INPUTS-TIME in the repository
 * localhost:5052/GROUP/muster_build (cli/images/reuse/history.h).
 *
 * A label would change the image's id, and images that others build on it would inherit
 * it. The functions are pure. The caller frees each result. */
#ifndef PLUG_IMAGES_BUILT_H
#define PLUG_IMAGES_BUILT_H

#include <inttypes.h>

#include "containers/images/pins.h"

/* No app has this name. The container of a pod follows it, after a hyphen. */
#define PLUG_BUILT_SUFFIX "/muster_build"
#define PLUG_NAME_MARK ":name-"
#define PLUG_BUILD_MARK ":build-"
#define PLUG_EXPLICIT_MARK ":explicit-"
enum { PLUG_SHORT_ID = 12 };
/* The limit for the field `build` of a pushed image, in bytes of compact JSON. */
enum { PLUG_BUILD_RECORD_MAX = 8192 };

static inline bool plug_image_is_mark(const char *name)
{
    return plug_image_is_pushed(name) && strstr(name, PLUG_BUILT_SUFFIX) != NULL;
}

/* Return the same text for all spellings of a name. Podman calls its builds localhost/.
 */
static inline char *plug_image_plain_name(const char *name)
{
    static const char *const prefixes[] = {"localhost/", "index.docker.io/", "docker.io/",
                                           "library/"};
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        size_t len = strlen(prefixes[i]);
        name += strncmp(name, prefixes[i], len) == 0 ? len : 0;
    }
    bool is_whole = plug_image_has_tag(name) || strchr(name, '@') != NULL;
    return mu_xasprintf("%s%s", name, is_whole ? "" : ":latest");
}

/* Return ":name-HASH". The hash is FNV-1a. */
static inline char *plug_mark_of_name(const char *name)
{
    mu_auto_free char *plain = plug_image_plain_name(name);
    uint64_t hash = UINT64_C(0xcbf29ce484222325);
    for (const char *at = plain; *at != '\0'; at++) {
        hash = (hash ^ (unsigned char)*at) * UINT64_C(0x100000001b3);
    }
    return mu_xasprintf(PLUG_NAME_MARK "%016" PRIx64, hash);
}

#endif
