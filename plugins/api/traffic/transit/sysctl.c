#include "transit/sysctl.h"

#include <errno.h>
#include <fcntl.h>

#include "kit/alloc.h"
#include "kit/files.h"

int trf_sysctl_get(const char *name)
{
    mu_auto_free char *path = plug_format("/proc/sys/net/%s", name);
    char text[16] = "";
    ssize_t len = plug_read_file(AT_FDCWD, path, text, sizeof(text));
    return len < 0 ? (int)len : (int)plug_scan_u64(&(const char *){text});
}

int trf_sysctl_set(const char *name, int value)
{
    if (trf_sysctl_get(name) == value) {
        return 0;
    }
    mu_auto_free char *path = plug_format("/proc/sys/net/%s", name);
    mu_auto_free char *text = plug_format("%d", value);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    int rc = fd < 0 ? -errno : plug_write_all(fd, text, strlen(text));
    plug_close(fd);
    return rc;
}
