/* See gateway.h. */
#include "host/gateway.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/un.h>
#include <unistd.h>

#include <muster/buf.h>

#include "kit/alloc.h"
#include "kit/files.h"

enum { WORKER_MS = 1000 };

int flo_socket_open(const char *dir, const char *name, int type)
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    const int on = 1;
    int folder = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int fd = folder < 0 ? -1 : socket(AF_UNIX, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    FLO_PRINT(at.sun_path, "/proc/self/fd/%d/%s", folder, name);
    /* With SO_PASSCRED, connect() gives the socket a name, which answers need. */
    if (fd < 0 ||
        (type == SOCK_DGRAM &&
         setsockopt(fd, SOL_SOCKET, SO_PASSCRED, &on, sizeof(on)) < 0) ||
        connect(fd, (const struct sockaddr *)&at, sizeof(at)) < 0) {
        int rc = -errno;
        plug_close(fd);
        fd = rc;
    }
    plug_close(folder);
    return fd;
}

/* The answer is empty or cut if the worker is gone or silent. */
static void ask_gateway(const char *dir, const char *line, struct mu_buf *out)
{
    /* A gateway without names lives in the main directory. */
    int fd = flo_socket_open(dir, "gateway/admin.sock", SOCK_STREAM);
    fd = fd != -ENOENT ? fd : flo_socket_open(dir, "admin.sock", SOCK_STREAM);
    struct pollfd answer = {.fd = fd, .events = POLLIN};
    ssize_t len = fd < 0 ? 0 : send(fd, line, strlen(line), MSG_NOSIGNAL);
    while (len > 0 && mu_buf_ok(out) && poll(&answer, 1, WORKER_MS) > 0) {
        char piece[2048];
        len = read(fd, piece, sizeof(piece));
        (void)mu_buf_append(out, piece, len > 0 ? (size_t)len : 0);
    }
    plug_close(fd);
}

bool flo_gateway_serves(const char *dir, const struct flo_ip *ip)
{
    MU_AUTO_BUF(answer, FLO_MESSAGE_BYTES);
    mu_auto_free char *mark = plug_format("[%s]", ip->s);
    ask_gateway(dir, "show info\n", &answer);
    return strstr(mu_buf_str(&answer), mark) != NULL;
}

/* The line ends with "get var". Returns -1 if the variable has no value. */
static int64_t ask_for_number(const char *dir, const char *line)
{
    static const char start[] = "value=<";
    MU_AUTO_BUF(answer, FLO_MESSAGE_BYTES);
    ask_gateway(dir, line, &answer);
    const char *at = strstr(mu_buf_str(&answer), start);
    if (at == NULL) {
        return -1;
    }
    at += strlen(start);
    return (int64_t)plug_scan_u64(&at);
}

bool flo_gateway_set_health(const char *dir, bool is_healthy)
{
    mu_auto_free char *line =
        plug_format("experimental-mode on; set var %s int(%d); get var %s\n",
                    PLUG_HEALTH_VARIABLE, is_healthy, PLUG_HEALTH_VARIABLE);
    return ask_for_number(dir, line) == is_healthy;
}

int64_t flo_gateway_last_check_s(const char *dir)
{
    int64_t asked_s = ask_for_number(dir, "get var " PLUG_ASKED_VARIABLE "\n");
    return asked_s > 0 ? asked_s : 0;
}
