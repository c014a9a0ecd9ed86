/* See service_manager.h. The protocol is one datagram, so libsystemd is not needed. */
#include "process/service_manager.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static int send_ready(const char *path)
{
    static const char ready[] = "READY=1";
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t len = strlen(path);
    if (len >= sizeof(address.sun_path)) {
        return -ENAMETOOLONG;
    }
    memcpy(address.sun_path, path, len);
    if (path[0] == '@') {
        address.sun_path[0] = '\0'; /* an abstract address, see unix(7) */
    }
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return -errno;
    }
    ssize_t sent = sendto(fd, ready, sizeof(ready) - 1, 0, (struct sockaddr *)&address,
                          (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len));
    int status = sent < 0 ? -errno : 0;
    (void)close(fd); /* the datagram is sent or lost by now */
    return status;
}

void service_manager_say_ready(const struct mu_host *host)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment */
    const char *path = getenv("NOTIFY_SOCKET");
    int status = path != NULL && path[0] != '\0' ? send_ready(path) : 0;
    if (status < 0) {
        host->log(host, MU_WARN, "cannot tell the service manager about the start",
                  "socket=%s reason=%s", path, mu_strerror(status));
    }
}
