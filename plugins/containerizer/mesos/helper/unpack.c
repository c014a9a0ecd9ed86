#include "unpack.h"

#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

#include "overlay.h"

static int complain(const char *what, int err)
{
    if (err != 0) {
        errno = err;
        perror(what);
    } else {
        (void)fprintf(stderr, "%s\n", what);
    }
    return 1;
}

int nat_unpack(char **args)
{
    /* With these features, a layer would refer to files of the layers below. The host's
     * kernel may have them switched on by default. */
    struct nat_overlay overlay = {.dir = args[0],
                                  .layers = args + 1,
                                  .flags = MS_NODEV | MS_NOSUID | MS_NOEXEC,
                                  .options = "index=off,metacopy=off,redirect_dir=off,"};
    char **rest = args + 1;
    for (; *rest != NULL && strcmp(*rest, "--") != 0; rest++) {
        overlay.layer_count++;
    }
    if (*rest == NULL || overlay.layer_count == 0 ||
        overlay.layer_count > NAT_LAYERS_MAX) {
        return complain("read the list of layers", EINVAL);
    }
    if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0) {
        return complain("make a mount namespace", errno);
    }
    struct nat_fault fault;
    if (nat_overlay_mount(&overlay, &fault) < 0) {
        return complain(fault.what, fault.err);
    }
    char **program = rest + 1;
    if (program[0] == NULL) {
        return 0;
    }
    execvp(program[0], program);
    return complain(program[0], errno);
}
