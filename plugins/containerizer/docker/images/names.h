/* What the names of an image on the engine say about its origin. `names` has all its tags
 * and digests. containers/images/built.h describes the marks of builds. Pure. */
#ifndef DKR_IMAGES_NAMES_H
#define DKR_IMAGES_NAMES_H

#include <muster/task.h>

bool dkr_same_name(const char *a, const char *b);
bool dkr_same_repository(const char *a, const char *b);
/* Has `muster apply` given the image this name? A digest follows the tags of its
 * repository. */
bool dkr_name_is_built(const struct mu_strings *names, const char *name);
/* Has `muster apply` given the image the name `ref` only for other groups than that of
 * the app, pod or job at `path`? */
bool dkr_name_is_foreign(const struct mu_strings *names,
                         const char *ref,
                         const char *path);

#endif
