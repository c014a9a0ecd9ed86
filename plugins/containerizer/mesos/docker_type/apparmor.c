#include "apparmor.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"

/* AppArmor's patterns cannot say "all but", so the exceptions are spelt letter by letter.
 * Writable are the directories of processes, /proc/sys/kernel/shm* and /sys/fs/cgroup. */
static const char rules[] =
    "profile " NAT_APPARMOR_PROFILE " flags=(attach_disconnected,mediate_deleted) {\n"
    "  file, capability, network, unix, umount,\n"
    "  deny mount,\n"
    /* seccomp cannot see the family in the socketcall() of 32-bit programs. */
    "  deny network alg,\n"
    "  deny network vsock,\n"
    "  signal (receive) peer=unconfined,\n"
    "  signal peer=" NAT_APPARMOR_PROFILE ",\n"
    "  ptrace peer=" NAT_APPARMOR_PROFILE ",\n"
    "  ptrace (readby,tracedby) peer=unconfined,\n"
    "  deny /proc/* w,\n"
    "  deny /proc/{[^1-9s/],s[^y/],sy[^s/],sys[^/]}*/** w,\n"
    "  deny /proc/sys/[^k]** w,\n"
    "  deny /proc/sys/kernel/{[^s],s[^h],sh[^m]}** w,\n"
    "  deny /proc/{kcore,sysrq-trigger} rwklx,\n"
    "  deny /sys/{[^f],f[^s],fs/[^c],fs/c[^g],fs/cg[^r]}*/** wklx,\n"
    "  deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** rwklx,\n"
    "}\n";

/* In a container, the kernel may have AppArmor although nobody there can manage it. */
bool nat_apparmor_is_enabled(void)
{
    char text[8];
    return plug_read_file(AT_FDCWD, "/sys/module/apparmor/parameters/enabled", text,
                          sizeof(text)) > 0 &&
           text[0] == 'Y' && access("/sys/kernel/security/apparmor", F_OK) == 0;
}

const char *nat_apparmor_parser(void)
{
    static const char *const paths[] = {"/usr/sbin/apparmor_parser",
                                        "/sbin/apparmor_parser"};
    for (size_t i = 0; i < PLUG_COUNT_OF(paths); i++) {
        if (access(paths[i], X_OK) == 0) {
            return paths[i];
        }
    }
    return NULL;
}

static bool is_profile_loaded(void)
{
    FILE *list = fopen("/sys/kernel/security/apparmor/profiles", "re");
    char line[256];
    bool is_loaded = false;
    while (list != NULL && !is_loaded && fgets(line, sizeof(line), list) != NULL) {
        is_loaded = strcmp(line, NAT_APPARMOR_PROFILE " (enforce)\n") == 0;
    }
    if (list != NULL) {
        (void)fclose(list); /* it was only read */
    }
    return is_loaded;
}

/* Returns a wait status, or a negative errno. */
static int run_parser(const char *parser, int input, int output)
{
    char name[] = "apparmor_parser", replace[] = "--replace", no_cache[] = "--skip-cache";
    char *const argv[] = {name, replace, no_cache, NULL};
    char *const envp[] = {NULL};
    int status = 0;
    pid_t pid = fork();
    if (pid == 0) {
        if (dup2(input, STDIN_FILENO) >= 0 && dup2(output, STDOUT_FILENO) >= 0 &&
            dup2(output, STDERR_FILENO) >= 0) {
            execve(parser, argv, envp);
        }
        _exit(127);
    }
    while (pid > 0 && waitpid(pid, &status, 0) < 0) {
        pid = errno == EINTR ? pid : -1;
    }
    return pid < 0 ? -errno : status;
}

int nat_apparmor_load(struct mu_error *err)
{
    /* An earlier version may have loaded other rules, so each agent replaces them once.
     */
    static atomic_bool is_current;
    if (is_current && is_profile_loaded()) {
        return 0;
    }
    const char *parser = nat_apparmor_parser();
    char said[256] = "";
    int input = memfd_create("rules", MFD_CLOEXEC),
        output = memfd_create("said", MFD_CLOEXEC);
    int rc = parser == NULL ? -ENOENT : -EIO;
    if (parser != NULL && input >= 0 && output >= 0 &&
        pwrite(input, rules, strlen(rules), 0) == (ssize_t)strlen(rules)) {
        rc = run_parser(parser, input, output);
        (void)!pread(output, said, sizeof(said) - 1, 0);
        said[strcspn(said, "\n")] = '\0';
    }
    plug_close(input);
    plug_close(output);
    is_current = true;
    return rc == 0 || is_profile_loaded()
               ? 0
               : mu_fail(err, rc < 0 ? rc : MU_E_UNAVAILABLE,
                         "load the AppArmor profile " NAT_APPARMOR_PROFILE ": %s",
                         rc < 0 ? mu_strerror(rc) : said);
}
