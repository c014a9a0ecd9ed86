/* The digests that `muster compose pull` has found for the project's next `up`. They take
 * the place of the local tags of Docker Compose. The tags in the hosts' engines cannot,
 * because they differ between hosts, and other projects move them too.
 *
 * A key of `pulled` in the book names a service and the image that it had at the pull. So
 * an entry stops counting when the service gets another image in any way, and counts
 * again if that release fails. A release that succeeds uses the entry up. Loop thread. */
#ifndef PRJ_PULLS_H
#define PRJ_PULLS_H

#include "project.h"

struct prj_services { /* the project owns the definitions */
    const struct mu_app **v;
    size_t count, cap;
};

/* Returns NULL if no pulled image waits for this service. The book owns the result. */
const char *prj_pulls_get(const struct prj_book *b, const struct mu_app *app);
/* `images` maps image names to digests. Each service with such a name gets the digest, or
 * is added to out_refused if the viewer may not change its image. The caller stores the
 * book. */
void prj_pulls_record(const struct prj *p,
                      struct prj_project *j,
                      const struct plug_viewer *v,
                      const struct mu_pairs *images,
                      struct mu_strings *out_refused);

/* Drop the digests that are deployed, so that `up` does not undo a later rollback. */
void prj_pulls_settle(struct prj_project *j);
/* Add the last definitions of the services that `down --volumes` has deleted.
 * Their bind mounts may still have data, so the next
 * `up` needs their images. */
void prj_pulls_find_removed(const struct prj_project *j, struct prj_services *out);

#endif
