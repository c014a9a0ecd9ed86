/* The entry point of the daemon. The command line starts it (system/programs.h). This
 * file prepares the process (signals, limit of open files, crash report), turns the
 * arguments into options and plugins (startup.c), and runs them (process.c). */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/alloc.h"
#include "leader/find_leader.h"
#include "log/log_tool.h"
#include "process/process.h"
#include "process/startup.h"
#include "system/crash.h"
#include "system/programs.h"

/* Return the directory of the plugins that belong to this executable: in the build tree,
 * or in an installation, which may have been moved (DESTDIR, a container image). */
static char *find_own_plugins(void)
{
    mu_auto_free char *dir = programs_own_dir();
    if (dir == NULL) {
        return mu_xstrdup(MUSTER_PLUGINDIR);
    }
    /* The folder of an installed daemon is always named muster. */
    const char *name = strrchr(dir, '/');
    return name != NULL && strcmp(name, "/core") == 0
               ? mu_xasprintf("%.*s/plugins", (int)(name - dir), dir)
               : mu_xasprintf("%s/%s", dir, MUSTER_PLUGINDIR_FROM_DAEMON);
}

/* Raise the soft limit of open files, because each connection needs a descriptor. Return
 * the old limits. Tasks get the old limits, because programs that use select() need the
 * soft limit of 1024. */
static struct rlimit raise_descriptor_limit(void)
{
    struct rlimit before = {0, 0};
    if (getrlimit(RLIMIT_NOFILE, &before) == 0 && before.rlim_cur < before.rlim_max) {
        const struct rlimit limit = {before.rlim_max, before.rlim_max};
        (void)setrlimit(RLIMIT_NOFILE, &limit); /* if this fails, the old limit stays */
    }
    return before;
}

static void print_errors(const struct mu_buf *errors)
{
    for (const char *p = mu_buf_str(errors); *p != '\0';) {
        int len = (int)strcspn(p, "\n");
        (void)fprintf(stderr, "muster: %.*s\n", len, p);
        p += len + (p[len] == '\n');
    }
}

static int run(int argc, char **argv, char **envp, const struct loader_config *plugins)
{
    const struct rlimit descriptors = raise_descriptor_limit();
    const struct startup_input in = {
        .argc = argc,
        .argv = (const char *const *)argv,
        .envp = (const char *const *)envp,
        .plugin_dirs = plugins->dirs,
        .plugin_dir_count = plugins->dir_count,
        .descriptors_soft = descriptors.rlim_cur,
        .descriptors_hard = descriptors.rlim_max,
    };
    struct startup s = {0};
    int exit_code = 0;
    switch (startup_prepare(&s, &in)) {
    case STARTUP_RUN:
        exit_code = process_run(&s);
        break;
    case STARTUP_LOG:
        exit_code = log_tool_run(&s.log, &s.errors);
        break;
    case STARTUP_PRINTED:
        (void)fputs(mu_buf_str(&s.out), stdout);
        break;
    case STARTUP_REFUSED:
        /* The help may be complete although a plugin file was refused. */
        (void)fputs(mu_buf_str(&s.out), stdout);
        exit_code = 1;
        break;
    case STARTUP_NO_COMMAND:
        exit_code = 2;
        break;
    }
    print_errors(&s.errors);
    startup_release(&s);
    return fflush(stdout) == 0 ? exit_code : 1;
}

int main(int argc, char **argv, char **envp)
{
    /* The kernel has named the process after this file. Keep the name by which the user
     * started the command line, which may be that of a symbolic link. */
    (void)prctl(PR_SET_NAME, program_invocation_short_name, 0, 0, 0);
    /* A write to a closed connection raises SIGPIPE, and a write beyond the file size
     * limit raises SIGXFSZ. Both signals would end the process. If they are ignored, the
     * write returns an error instead. */
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN);
    crash_install(STDERR_FILENO);
    mu_auto_free char *own = find_own_plugins();
    const char *const dirs[] = {own, MUSTER_PLUGINDIR};
    const struct loader_config plugins = {.dirs = dirs, .dir_count = MU_COUNT_OF(dirs)};
    return argc == 1 && strcmp(argv[0], PROGRAMS_FIND_LEADER) == 0
               ? find_leader(&plugins)
               : run(argc, argv, envp, &plugins);
}
