/* muster-container: the helper of the native containerizer. The agent starts it, with a
 * connection on descriptor 0. Users never start it. The descriptors from 3 on are the
 * control socket for `run`, and the program's streams for `exec`. */
#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "clean.h"
#include "engine_test.h"
#include "exec.h"
#include "inherited.h"
#include "nursery.h"
#include "supervise.h"
#include "wire.h"

#define PLUGIN_FD 0
#define LISTEN_FD 3
#define STDIO_FD 3 /* the first of the program's three descriptors */

static void close_inherited(unsigned from)
{
    if (syscall(SYS_close_range, from, ~0u, 0) == 0) {
        return;
    }
    /* Kernels before 5.9 do not have close_range(). */
    long max = sysconf(_SC_OPEN_MAX);
    for (long fd = (long)from; fd < max; fd++) {
        close((int)fd);
    }
}

static int run_program(void)
{
    const int stdio[] = {STDIO_FD, STDIO_FD + 1, STDIO_FD + 2};
    close_inherited(STDIO_FD + 3);
    bool is_ready = fcntl(PLUGIN_FD, F_SETFD, FD_CLOEXEC) == 0;
    for (int i = 0; i < 3; i++) {
        is_ready = is_ready && fcntl(stdio[i], F_SETFD, FD_CLOEXEC) == 0;
    }
    return is_ready ? nat_exec(PLUGIN_FD, stdio) : 1;
}

static int usage(void)
{
    static const char text[] = "muster-container is started by the agent of Muster, to "
                               "supervise one native container\n";
    (void)!write(STDERR_FILENO, text, sizeof(text) - 1);
    return 2;
}

int main(int argc, char **argv)
{
    if (argc >= 4 && strcmp(argv[1], PLUG_ENGINE_TEST_MODE) == 0) {
        return nat_engine_test(argv[2], argv[3], argv[4]);
    }
    struct stat st;
    /* A user who starts this program by hand has no socket on this descriptor. */
    bool has_plugin = fstat(PLUGIN_FD, &st) == 0 && S_ISSOCK(st.st_mode);
    if (argc < 2 || !has_plugin || chdir("/") < 0) {
        return usage();
    }
    /* The recovery finds supervisors by this name, and the file may be a copy in memory.
     */
    (void)prctl(PR_SET_NAME, "muster-container");
    nat_inherited_reset_basics();
    if (strcmp(argv[1], "clean") == 0) {
        close_inherited(LISTEN_FD);
        return nat_clean(PLUGIN_FD);
    }
    if (strcmp(argv[1], "exec") == 0) {
        return run_program();
    }
    nat_inherited_reset_shared();
    if (strcmp(argv[1], NAT_NURSERY_MODE) == 0 && argc == 3) {
        close_inherited(LISTEN_FD);
        nat_nursery(PLUGIN_FD, LISTEN_FD, argv[1], argv[2]);
        /* This is a new supervisor. */
    }
    bool has_client = strcmp(argv[1], NAT_CLIENT_MODE) == 0;
    if (strcmp(argv[1], "run") == 0 || has_client) {
        close_inherited(has_client ? NAT_CLIENT_FD + 3 : LISTEN_FD + 1);
        if (fcntl(PLUGIN_FD, F_SETFD, FD_CLOEXEC) == 0 &&
            fcntl(LISTEN_FD, F_SETFD, FD_CLOEXEC) == 0) {
            nat_supervise(PLUGIN_FD, LISTEN_FD);
        }
    }
    return usage();
}
