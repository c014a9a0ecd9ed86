#include "new_network.h"

#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "kit/files.h"

static int raise_loopback(void)
{
    struct ifreq lo = {.ifr_name = "lo"};
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    int rc = fd < 0 || ioctl(fd, SIOCGIFFLAGS, &lo) < 0 ? -errno : 0;
    lo.ifr_flags = (short)(lo.ifr_flags | IFF_UP);
    if (rc == 0 && ioctl(fd, SIOCSIFFLAGS, &lo) < 0) {
        rc = -errno;
    }
    plug_close(fd);
    return rc;
}

/* As under Docker, every user may bind every port of this thread's network, and may ping.
 * The ports belong to the container alone. */
static void open_low_ports(void)
{
    static const char *const settings[][2] = {
        {"/proc/sys/net/ipv4/ip_unprivileged_port_start", "0"},
        {"/proc/sys/net/ipv4/ping_group_range", "0 2147483647"}};
    for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
        int fd = open(settings[i][0], O_WRONLY | O_CLOEXEC);
        /* If /proc/sys is read-only, the container keeps the kernel's defaults. */
        if (fd >= 0) {
            (void)!write(fd, settings[i][1], strlen(settings[i][1]));
            close(fd);
        }
    }
}

int nat_new_network_set_up(void)
{
    open_low_ports();
    return raise_loopback();
}
