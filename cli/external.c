/* See external.h. */
#include "cli/external.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <muster/error.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "cli/exit_status.h"

char *cli_external_find(const char *name)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): there is one thread */
    const char *dir = getenv("PATH");
    if (dir == NULL || name[0] == '\0' || strchr(name, '/') != NULL) {
        return NULL;
    }
    mu_auto_free char *unusable = NULL;
    /* An empty entry does not mean the current folder, so a typo runs no stray file. */
    for (dir += strspn(dir, ":"); *dir != '\0'; dir += strspn(dir, ":")) {
        int len = (int)strcspn(dir, ":");
        mu_auto_free char *path = mu_xasprintf("%.*s/muster-%s", len, dir, name);
        dir += len;
        struct stat st;
        if (stat(path, &st) != 0 || !S_ISREG(st.st_mode)) {
            continue;
        }
        if (access(path, X_OK) == 0) {
            return mu_steal(&path);
        }
        if (unusable == NULL) {
            unusable = mu_steal(&path);
        }
    }
    return mu_steal(&unusable);
}

int cli_external_run(char *path, char **argv, int at)
{
    MU_VEC(char *) args = {0};
    MU_VEC_PUSH(&args, path);
    for (int i = 1; argv[i] != NULL; i++) {
        if (i != at) {
            MU_VEC_PUSH(&args, argv[i]);
        }
    }
    MU_VEC_PUSH(&args, NULL);
    (void)execvp(path, args.v); /* unlike execv(), it runs a script without "#!" */
    (void)fprintf(stderr, "muster: the program '%s' cannot be started: %s\n", path,
                  mu_strerror(-errno));
    MU_VEC_RELEASE(&args);
    return CLI_FAILED;
}
