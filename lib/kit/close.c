/* See files.h. The daemon calls only this function of that header. It has a file of its
 * own, so that the daemon does not link the others. */
#include "kit/files.h"

#include <unistd.h>

void plug_close(int fd)
{
    if (fd >= 0) {
        close(fd);
    }
}
