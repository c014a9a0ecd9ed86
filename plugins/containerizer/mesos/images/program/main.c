/* muster-image: downloads and unpacks the images of native containers. The agent starts
 * it, as program_calls.h describes. Users never start it. */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "describe.h"
#include "extract.h"
#include "unpack.h"

static int run(int argc, char **argv, struct mu_error *err)
{
    const char *mode = argc > 1 ? argv[1] : "";
    if (strcmp(mode, "resolve") == 0 && argc == 4) {
        return img_resolve(argv[2], argv[3], err);
    }
    if (strcmp(mode, "describe") == 0 && argc == 4) {
        return img_describe(argv[2], argv[3], err);
    }
    if (strcmp(mode, "unpack") == 0 && argc >= 3) {
        return img_unpack(argv + 2, err);
    }
    if (strcmp(mode, IMG_EXTRACT_MODE) == 0 && argc == 5) {
        return img_extract(argv + 2, err);
    }
    return mu_fail(err, MU_E_INVALID,
                   "muster-image is started by the agent of Muster, to pull one image");
}

int main(int argc, char **argv)
{
    struct mu_error err;
    (void)signal(SIGPIPE, SIG_IGN);
    (void)umask(022);
    int rc = run(argc, argv, &err);
    if (rc < 0) {
        /* The text may quote a registry or an archive, and must stay one line. */
        for (char *at = err.text; (at = strpbrk(at, "\r\n")) != NULL;) {
            *at = ' ';
        }
        (void)fprintf(stderr, "%s\n", err.text);
    }
    if (argc > 1 && strcmp(argv[1], IMG_EXTRACT_MODE) == 0) {
        _exit(rc < 0); /* the libraries' exit handlers cannot work in the jail */
    }
    return rc < 0;
}
