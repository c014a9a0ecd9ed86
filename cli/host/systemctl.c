/* See systemctl.h. */
#include "cli/host/systemctl.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/alloc.h"
#include "os/beyond_posix.h"

enum { OUTPUT_MAX = 256 * 1024 };

/* Return the text of a file in memory without its last line breaks, and close it. */
static char *take_output(int fd)
{
    char *text = mu_xcalloc(1, OUTPUT_MAX + 1);
    ssize_t len = pread(fd, text, OUTPUT_MAX, 0);
    while (len > 0 && text[len - 1] == '\n') {
        text[--len] = '\0';
    }
    (void)close(fd); /* it is in memory */
    return text;
}

/* Returns 0 or an errno code. */
static int run(const char *const *argv, int out_fd, int err_fd, int *out_how)
{
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none;
    pid_t pid = 0;
    /* In glibc, these calls fail only without memory. The command may have blocked
     * Ctrl-C (interrupt.h), which must still end the program. */
    (void)sigemptyset(&none);
    (void)posix_spawnattr_init(&attributes);
    (void)posix_spawnattr_setsigmask(&attributes, &none);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
    (void)posix_spawn_file_actions_init(&files);
    (void)posix_spawn_file_actions_adddup2(&files, out_fd, STDOUT_FILENO);
    (void)posix_spawn_file_actions_adddup2(&files, err_fd, STDERR_FILENO);
    (void)posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0);
    int rc = posix_spawnp(&pid, argv[0], &files, &attributes,
                          (char *const *)(uintptr_t)argv, environ);
    (void)posix_spawn_file_actions_destroy(&files);
    (void)posix_spawnattr_destroy(&attributes);
    return rc == 0 && waitpid(pid, out_how, 0) < 0 ? errno : rc;
}

int cli_program_run(const char *const *argv, char **out_text, struct mu_error *err)
{
    /* Unlike a pipe, a file needs no reader while the program runs. */
    int out_fd = os_scratch_file("stdout");
    int err_fd = os_scratch_file("stderr");
    int how = 0;
    int rc = out_fd < 0 || err_fd < 0 ? errno : run(argv, out_fd, err_fd, &how);
    mu_auto_free char *text = take_output(out_fd);
    mu_auto_free char *complaint = take_output(err_fd);
    if (rc != 0) {
        return mu_fail(err, -rc, "'%s' cannot be run: %s", argv[0], mu_strerror(-rc));
    }
    if (how != 0) {
        for (char *c = strchr(complaint, '\n'); c != NULL; c = strchr(c, '\n')) {
            *c = ' ';
        }
        return mu_fail(err, MU_E_UNAVAILABLE, "'%s %s' has failed%s%s", argv[0],
                       argv[1] != NULL ? argv[1] : "", complaint[0] != '\0' ? ": " : "",
                       complaint);
    }
    if (out_text != NULL) {
        *out_text = mu_steal(&text);
    }
    return 0;
}

int cli_systemctl(const char *verb, const char *unit, struct mu_error *err)
{
    const char *const argv[] = {"systemctl", verb, unit, NULL};
    return cli_program_run(argv, NULL, err);
}

int cli_unit_property(const char *unit,
                      const char *name,
                      char **out_value,
                      struct mu_error *err)
{
    const char *const argv[] = {"systemctl", "show", "--value", "-p", name, unit, NULL};
    return cli_program_run(argv, out_value, err);
}
