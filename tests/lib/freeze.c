/* See freeze.h. */
#include "lib/freeze.h"

#include <dirent.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"

/* Return true if the thread is stopped. Its stat file begins with "PID (NAME) STATE".
 * NAME may itself contain parentheses, so the state follows the last ')'. */
static bool is_stopped(const char *task)
{
    mu_auto_free char *path = mu_xasprintf("%s/stat", task);
    FILE *f = fopen(path, "re");
    char text[512] = "";
    if (f == NULL || fread(text, 1, sizeof(text) - 1, f) == 0) {
        text[0] = '\0'; /* the thread has ended, which counts as stopped */
    }
    if (f != NULL) {
        fclose(f);
    }
    const char *name_end = strrchr(text, ')');
    return name_end == NULL || name_end[2] == 'T';
}

void test_freeze(pid_t pid)
{
    assert_int_equal(kill(pid, SIGSTOP), 0);
    mu_auto_free char *tasks = mu_xasprintf("/proc/%d/task", pid);
    bool all = false;
    while (!all) {
        all = true;
        DIR *dir = opendir(tasks);
        assert_non_null(dir);
        for (struct dirent *d = readdir(dir); d != NULL; d = readdir(dir)) {
            mu_auto_free char *task = mu_xasprintf("%s/%s", tasks, d->d_name);
            all = all && (d->d_name[0] == '.' || is_stopped(task));
        }
        closedir(dir);
    }
}
