/* How the frames of wire.h name a subpath of a volume: VOLUME///BELOW. The helper follows
 * no link below the volume. Helpers of earlier releases read the same form. Pure. */
#ifndef NAT_HELPER_SUBPATH_MARK_H
#define NAT_HELPER_SUBPATH_MARK_H

#include <string.h>

#define NAT_SUBPATH_MARK "///"

/* Return where the volume's own path ends, or NULL if this is no subpath. */
static inline const char *nat_subpath_of(const char *host_path)
{
    const char *at = host_path != NULL && host_path[0] == '/'
                         ? strstr(host_path + 1, NAT_SUBPATH_MARK)
                         : NULL;
    return at != NULL && at[strspn(at, "/")] != '\0' ? at : NULL;
}

#endif
