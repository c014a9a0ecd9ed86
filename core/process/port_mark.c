/* See port_mark.h. */
#include "process/port_mark.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* Masters of different releases must agree on this name. */
static struct sockaddr_un address_of_mark(uint16_t port)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    (void)snprintf(address.sun_path + 1, sizeof(address.sun_path) - 1,
                   "muster-master-port-%u", port); /* fits */
    return address;
}

int port_mark_open(uint16_t port)
{
    const struct sockaddr_un address = address_of_mark(port);
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return -errno;
    }
    if (bind(fd, (const struct sockaddr *)&address, sizeof(address)) < 0) {
        int status = -errno;
        (void)close(fd); /* nothing was written */
        return status;
    }
    return fd;
}

bool port_mark_exists(uint16_t port)
{
    const struct sockaddr_un address = address_of_mark(port);
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return false;
    }
    bool exists = connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0;
    (void)close(fd); /* nothing was written */
    return exists;
}
