/* See environment.h. */
#include "system/environment.h"

#include <unistd.h>

#include "base/alloc.h"
#include "os/beyond_posix.h"

char **environment_filter(bool (*is_kept)(const char *variable))
{
    size_t count = 0, used = 0;
    while (environ[count] != NULL) {
        count++;
    }
    char **out = mu_xalloc((count + 1) * sizeof(*out));
    for (size_t i = 0; i < count; i++) {
        if (is_kept(environ[i])) {
            out[used++] = environ[i];
        }
    }
    out[used] = NULL;
    return out;
}
