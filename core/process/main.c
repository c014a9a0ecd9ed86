/* The entry point of muster. Commands for users, such as `muster app list`, are passed to
 * cli. The agent also starts this program as the fetcher of a task's files
 * (core/agent/driver/fetch). For all other commands, this file prepares the process
 * (signals, limit of open files, crash report), turns the command line into options and
 * plugins (startup.c), and runs them (process.c). */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "agent/driver/fetch/fetcher.h"
#include "base/alloc.h"
#include "cli/cli.h"
#include "process/find_leader.h"
#include "process/log_tool.h"
#include "process/process.h"
#include "process/startup.h"
#include "system/crash.h"

/* The directories that may have plugins. The first is beside the executable, as in the
 * build tree. The second is relative to the executable, for an installation that was
 * moved (DESTDIR, a container image). The third was configured at build time. */
struct places {
    char *own_dir;
    char *items[3];
};

static void find_places(struct places *p)
{
    char exe[4096];
    ssize_t n = readlink("/proc/self/exe", exe, sizeof(exe) - 1);
    char *slash = n > 0 ? memrchr(exe, '/', (size_t)n) : NULL;
    p->own_dir =
        slash == NULL ? mu_xstrdup(".") : mu_xstrndup(exe, (size_t)(slash - exe));
    p->items[0] = mu_xasprintf("%s/plugins", p->own_dir);
    p->items[1] = mu_xasprintf("%s/%s", p->own_dir, MUSTER_PLUGINDIR_FROM_BINDIR);
    p->items[2] = mu_xstrdup(MUSTER_PLUGINDIR);
}

static void release_places(struct places *p)
{
    for (size_t i = 0; i < MU_COUNT_OF(p->items); i++) {
        free(p->items[i]);
    }
    free(p->own_dir);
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

static int ask_zookeeper(const char *zk_url,
                         void (*found)(void *arg, const struct mu_member *leader),
                         void *arg,
                         struct mu_error *err)
{
    struct places places = {0};
    find_places(&places);
    const struct loader_config plugins = {.dirs = (const char *const *)places.items,
                                          .dir_count = MU_COUNT_OF(places.items)};
    /* A command may end by SIGPIPE when its reader is gone, but not when ZooKeeper closes
     * a connection. */
    void (*before)(int) = signal(SIGPIPE, SIG_IGN);
    int status = find_leader(&plugins, zk_url, found, arg, err);
    (void)signal(SIGPIPE, before);
    release_places(&places);
    return status;
}

static void print_errors(const struct mu_buf *errors)
{
    for (const char *p = mu_buf_str(errors); *p != '\0';) {
        int len = (int)strcspn(p, "\n");
        (void)fprintf(stderr, "muster: %.*s\n", len, p);
        p += len + (p[len] == '\n');
    }
}

static int run(int argc, char **argv, char **envp, const struct rlimit *descriptors)
{
    struct places places = {0};
    find_places(&places);
    const struct startup_input in = {
        .argc = argc,
        .argv = (const char *const *)argv,
        .envp = (const char *const *)envp,
        .plugin_dirs = (const char *const *)places.items,
        .plugin_dir_count = MU_COUNT_OF(places.items),
        .descriptors_soft = descriptors->rlim_cur,
        .descriptors_hard = descriptors->rlim_max,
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
    release_places(&places);
    return fflush(stdout) == 0 ? exit_code : 1;
}

int main(int argc, char **argv, char **envp)
{
    if (fetcher_is_called(argc, argv)) {
        return fetcher_run();
    }
    if (cli_is_called(argc, (const char *const *)argv)) {
        return cli_run(argc, (const char *const *)argv, ask_zookeeper);
    }
    /* A write to a closed connection raises SIGPIPE, and a write beyond the file size
     * limit raises SIGXFSZ. Both signals would end the process. If they are ignored, the
     * write returns an error instead. */
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN);
    crash_install(STDERR_FILENO);
    const struct rlimit descriptors = raise_descriptor_limit();
    return run(argc, argv, envp, &descriptors);
}
