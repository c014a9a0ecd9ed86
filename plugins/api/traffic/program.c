#include "program.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <uv.h>

#include <muster/task.h>

#include "base/hash.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/program_call.h"
#include "kit/replaced_code.h"

#define SYSTEM_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

enum {
    FIRST_PAUSE_MS = 50,
    LONGEST_PAUSE_MS = 10000,
    STEADY_MS = 10000, /* a process that lives this long resets the pauses */
    GRACE_MS = 2000,
    UPDATE_CHECK_MS = 5000,
    LOOK_MS = 100, /* without a pidfd */
    /* wg waits for ever for a wireguard-go that hangs. nft and ip may load modules on a
     * host that is busy with its boot, or have a long script. */
    WG_LIMIT_MS = 10000,
    RUN_LIMIT_MS = 120000,
    RECORD_BYTES = 128
};

/* The content of the pid file. Pids are reused, and ticks count from the boot. */
struct process_record {
    uint64_t pid, start_ticks, boot, recipe;
};

/* A descriptor that the loop watches. It frees itself when it is closed. */
struct watched_fd {
    uv_poll_t poll;
    int fd;
    struct trf_program *owner;
};

struct trf_program {
    const struct mu_host *host;
    char *name, *dir;
    struct mu_strings args;
    struct trf_program_events events;
    void *arg;

    struct process_record process; /* pid 0: none runs */
    bool is_child;
    bool was_outdated;    /* at the last check */
    pid_t replaced_child; /* not collected yet; 0: none */
    struct mu_timer *update_timer;

    uint64_t began_ms, pause_ms;
    bool is_restarting;

    struct watched_fd *exit_watch, *output;
    size_t open_watches;
    char line[4096], last_line[512];
    size_t line_len;
    struct mu_timer *start_timer, *look_timer, *kill_timer, *close_timer;

    bool is_closing;
    mu_cb closed_cb;
    void *closed_arg;
};

static void stop_program_timer(struct trf_program *p, struct mu_timer **t)
{
    p->host->timer_cancel(p->host, *t);
    *t = NULL;
}

/* ---- processes ---- */

char *trf_program_find(const char *name)
{
    mu_auto_free char *own = program_beside("");
    if (own[0] != '\0') {
        own[strlen(own) - 1] = '\0'; /* the slash */
    }
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment */
    const char *path = getenv("PATH");
    mu_auto_free char *dirs =
        plug_format("%s:%s:%s:%s", own, TRF_LIBEXECDIR, path ? path : "", SYSTEM_PATH);
    for (const char *at = dirs; *at != '\0'; at += strspn(at, ":")) {
        size_t len = strcspn(at, ":");
        mu_auto_free char *file = plug_format("%.*s/%s", (int)len, at, name);
        struct stat st;
        if (at[0] == '/' && stat(file, &st) == 0 && S_ISREG(st.st_mode) &&
            access(file, X_OK) == 0) {
            return mu_steal(&file);
        }
        at += len;
    }
    return NULL;
}

bool trf_program_exists(const char *name)
{
    mu_auto_free char *path = trf_program_find(name);
    return path != NULL;
}

static int spawn_program(const char *path,
                         const char *const *argv,
                         const char *dir,
                         int in_fd,
                         int out_fd,
                         int errors_fd)
{
    /* glibc would return HAProxy's large buffers to the kernel between two requests. */
    const char *envp[6] = {("PATH=" SYSTEM_PATH), "MALLOC_TRIM_THRESHOLD_=16777216",
                           "MALLOC_MMAP_THRESHOLD_=524288"};
    size_t count = 3;
    /* The agent's own variables may hold secrets. The sanitizers' settings do not. */
    for (char **v = environ; *v != NULL && count < 5; v++) {
        if (strncmp(*v, "ASAN_OPTIONS=", 13) == 0 ||
            strncmp(*v, "UBSAN_OPTIONS=", 14) == 0) {
            envp[count++] = *v;
        }
    }
    const char *const *variables = envp;
    char *const *args, *const *env; /* posix_spawn() only reads them */
    memcpy(&args, &argv, sizeof(args));
    memcpy(&env, &variables, sizeof(env));
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    (void)posix_spawn_file_actions_init(&actions); /* glibc: these five cannot fail */
    (void)posix_spawnattr_init(&attributes);
    (void)posix_spawnattr_setsigmask(&attributes, &none);
    (void)posix_spawnattr_setsigdefault(&attributes, &all);
    (void)posix_spawnattr_setflags(
        &attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    int rc = in_fd >= 0 ? posix_spawn_file_actions_adddup2(&actions, in_fd, 0)
                        : posix_spawn_file_actions_addopen(&actions, 0, "/dev/null",
                                                           O_RDONLY, 0);
    rc = rc != 0 ? rc : posix_spawn_file_actions_adddup2(&actions, out_fd, 1);
    rc = rc != 0 ? rc : posix_spawn_file_actions_adddup2(&actions, errors_fd, 2);
    rc = rc != 0 ? rc : posix_spawn_file_actions_addclosefrom_np(&actions, 3);
    rc = rc != 0 ? rc : posix_spawn_file_actions_addchdir_np(&actions, dir);
    pid_t pid = 0;
    rc = rc != 0 ? rc : posix_spawn(&pid, path, &actions, &attributes, args, env);
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)posix_spawnattr_destroy(&attributes);
    return rc != 0 ? -rc : pid;
}

int trf_program_spawn(const char *const *argv, const char *dir, int in_fd, int out_fd)
{
    return spawn_program(argv[0], argv, dir, in_fd, out_fd, out_fd);
}

/* A kernel without pidfds sets no limit. */
int trf_program_wait(int pid, int limit_ms, int *out_status)
{
    struct pollfd end = {.fd = (int)syscall(SYS_pidfd_open, pid, 0), .events = POLLIN};
    bool is_late = end.fd >= 0 && TEMP_FAILURE_RETRY(poll(&end, 1, limit_ms)) == 0;
    plug_close(end.fd);
    if (is_late) {
        (void)kill(pid, SIGKILL); /* it may just have ended */
    }
    return TEMP_FAILURE_RETRY(waitpid(pid, out_status, 0)) < 0 ? -errno
           : is_late                                           ? -ETIMEDOUT
                                                               : 0;
}

int trf_program_run(const char *const *argv,
                    const char *input,
                    struct mu_buf *out,
                    struct mu_error *err)
{
    mu_auto_free char *path = trf_program_find(argv[0]);
    if (path == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND, "%s is not installed. Install the package %s",
                       argv[0],
                       strcmp(argv[0], "ip") == 0    ? "iproute2"
                       : strcmp(argv[0], "nft") == 0 ? "nftables"
                                                     : "that has it");
    }
    int fds[3], rc = 0, status = 0;
    for (size_t i = 0; i < PLUG_COUNT_OF(fds); i++) {
        fds[i] = memfd_create(argv[0], MFD_CLOEXEC);
        rc = fds[i] < 0 ? -errno : rc;
    }
    size_t len = input != NULL ? strlen(input) : 0;
    rc = rc < 0 ? rc : plug_write_all(fds[0], input, len);
    (void)lseek(fds[0], 0, SEEK_SET); /* cannot fail for a file in memory */
    int pid = rc < 0 ? rc : spawn_program(path, argv, "/", fds[0], fds[1], fds[2]);
    rc = pid < 0
             ? pid
             : trf_program_wait(
                   pid, strcmp(argv[0], "wg") == 0 ? WG_LIMIT_MS : RUN_LIMIT_MS, &status);
    char text[4096] = "";
    if (rc < 0) {
        mu_fail(err, rc, "%s cannot be run: %s. Check this host", argv[0],
                mu_strerror(rc));
    } else if (status != 0) {
        bool has_said = pread(fds[2], text, 160, 0) > 0;
        rc = mu_fail(err, MU_E_UNAVAILABLE, "%s says '%.*s'. Check this host's kernel",
                     argv[0], has_said ? (int)strcspn(text, "\n") : 0, text);
    }
    ssize_t got;
    for (off_t at = 0;
         rc == 0 && out != NULL && (got = pread(fds[1], text, sizeof(text), at)) > 0;
         at += got) {
        (void)mu_buf_append(out, text, (size_t)got); /* the buffer remembers a failure */
    }
    for (size_t i = 0; i < PLUG_COUNT_OF(fds); i++) {
        plug_close(fds[i]);
    }
    return rc;
}

/* Returns 0 if the process has ended, even if nobody has collected it. */
static uint64_t start_ticks_of(uint64_t pid)
{
    char path[48], text[1024];
    (void)snprintf(path, sizeof(path), "/proc/%" PRIu64 "/stat", pid);
    const char *at = plug_read_file(AT_FDCWD, path, text, sizeof(text)) > 0
                         ? strrchr(text, ')')
                         : NULL;
    if (at == NULL || at[1] == '\0' || at[2] == 'Z' || at[2] == 'X') {
        return 0;
    }
    for (int field = 2; field < 22 && at != NULL; field++) { /* proc(5): starttime */
        at = strchr(at + 1, ' ');
    }
    if (at == NULL) {
        return 0;
    }
    at++;
    return plug_scan_u64(&at) + 1;
}

static uint64_t this_boot(void)
{
    char id[64];
    ssize_t len =
        plug_read_file(AT_FDCWD, "/proc/sys/kernel/random/boot_id", id, sizeof(id));
    return mu_hash64(0, id, len > 0 ? (size_t)len : 0);
}

/* A hash of what a new process would be made from. */
static uint64_t recipe_of(const struct trf_program *p)
{
    struct stat st = {0};
    if (p->args.count > 0) {
        (void)stat(p->args.v[0], &st); /* a missing file is one more recipe */
    }
    const int64_t file[] = {(int64_t)st.st_ino, st.st_size, st.st_mtime};
    uint64_t hash = mu_hash64(0, file, sizeof(file));
    for (size_t i = 0; i < p->args.count; i++) {
        hash = mu_hash64(hash, p->args.v[i], strlen(p->args.v[i]));
    }
    return hash;
}

static bool process_runs(const struct process_record *r)
{
    return r->pid > 1 && r->start_ticks != 0 && start_ticks_of(r->pid) == r->start_ticks;
}

/* The record has a fixed length and is overwritten in place, so that it needs no new
 * space on a full disk. */
static int write_record(const struct trf_program *p, const struct process_record *r)
{
    char text[RECORD_BYTES];
    int len = snprintf(text, sizeof(text),
                       "%20" PRIu64 " %20" PRIu64 " %20" PRIu64 " %20" PRIu64 "\n",
                       r->pid, r->start_ticks, r->boot, r->recipe);
    mu_auto_free char *path = plug_format("%s/%s.pid", p->dir, p->name);
    int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    int rc = fd < 0 ? -errno : plug_write_all(fd, text, (size_t)len);
    plug_close(fd);
    return rc;
}

static struct process_record find_earlier(const char *dir, const char *name)
{
    char text[RECORD_BYTES];
    mu_auto_free char *path = plug_format("%s/%s.pid", dir, name);
    if (plug_read_file(AT_FDCWD, path, text, sizeof(text)) <= 0) {
        return (struct process_record){0};
    }
    const char *at = text + strspn(text, " ");
    struct process_record r;
    r.pid = plug_scan_u64(&at);
    r.start_ticks = plug_scan_u64(&at);
    r.boot = plug_scan_u64(&at);
    r.recipe = plug_scan_u64(&at);
    return r.boot == this_boot() && process_runs(&r) ? r : (struct process_record){0};
}

/* ---- watching ---- */

static void on_program_closed(void *arg)
{
    struct trf_program *p = arg;
    mu_cb cb = p->closed_cb;
    void *cb_arg = p->closed_arg;
    mu_strings_release(&p->args);
    free(p->name);
    free(p->dir);
    free(p);
    cb(cb_arg);
}

static void maybe_program_closed(struct trf_program *p)
{
    if (p->is_closing && p->process.pid == 0 && p->open_watches == 0 &&
        p->close_timer == NULL) {
        p->close_timer = p->host->timer_start(p->host, 0, on_program_closed, p);
    }
}

static void on_watch_closed(uv_handle_t *handle)
{
    struct watched_fd *w = handle->data;
    struct trf_program *p = w->owner;
    plug_close(w->fd);
    free(w);
    p->open_watches--;
    maybe_program_closed(p);
}

/* Takes the descriptor. Returns NULL if it is negative, or cannot be watched. */
static struct watched_fd *watch_fd(struct trf_program *p, int fd, uv_poll_cb cb)
{
    struct watched_fd *w = PLUG_NEW(struct watched_fd);
    if (fd < 0 || uv_poll_init(p->host->loop(p->host), &w->poll, fd) < 0) {
        plug_close(fd);
        free(w);
        return NULL;
    }
    w->poll.data = w;
    w->fd = fd;
    w->owner = p;
    p->open_watches++;
    (void)uv_poll_start(&w->poll, UV_READABLE, cb); /* the descriptor is ours alone */
    return w;
}

static void unwatch_fd(struct watched_fd **w)
{
    if (*w != NULL) {
        uv_close((uv_handle_t *)&(*w)->poll, on_watch_closed);
        *w = NULL;
    }
}

static void pass_line(struct trf_program *p)
{
    p->line[p->line_len] = '\0';
    if (p->line_len == 0) {
        return;
    }
    p->line_len = 0;
    if (p->line[0] != '{') { /* a line of an access log explains no crash */
        (void)snprintf(p->last_line, sizeof(p->last_line), "%.511s", p->line);
    }
    if (p->events.output != NULL) {
        p->events.output(p->arg, p->line);
    } else {
        p->host->log(p->host, MU_INFO, "output of a program", "program=%s text=%s",
                     p->name, p->line);
    }
}

/* Reads at most 64 KiB, so that a program cannot keep the loop busy. */
static void read_output(struct trf_program *p)
{
    char data[4096];
    for (int round = 0; round < 16 && p->output != NULL; round++) {
        ssize_t len = read(p->output->fd, data, sizeof(data));
        if (len <= 0) {
            return;
        }
        for (ssize_t i = 0; i < len && !p->is_closing; i++) {
            if (data[i] == '\n') {
                pass_line(p);
            } else if (p->line_len + 1 < sizeof(p->line)) {
                p->line[p->line_len++] = data[i];
            }
        }
    }
}

static void on_output(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    read_output(((struct watched_fd *)poll->data)->owner);
}

/* Both sides open the pipe for reading and writing. So the program never gets SIGPIPE,
 * and the pipe keeps its content from one agent to the next. */
static int open_output(const struct trf_program *p)
{
    mu_auto_free char *path = plug_format("%s/%s.out", p->dir, p->name);
    (void)mkfifo(path, 0600); /* it may exist */
    int fd = open(path, O_RDWR | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0) {
        (void)fcntl(fd, F_SETPIPE_SZ, 1024 * 1024); /* or else it keeps its size */
    }
    return fd < 0 ? -errno : fd;
}

static void on_start_due(void *arg);

static void start_again(struct trf_program *p, const char *why)
{
    bool was_steady = p->host->now_ms(p->host) - p->began_ms >= STEADY_MS;
    if (p->is_restarting || was_steady) {
        p->pause_ms = 0;
    } else {
        p->pause_ms = p->pause_ms == 0 ? FIRST_PAUSE_MS : 2 * p->pause_ms;
        p->pause_ms = p->pause_ms < LONGEST_PAUSE_MS ? p->pause_ms : LONGEST_PAUSE_MS;
    }
    p->host->log(p->host, p->is_restarting ? MU_INFO : MU_WARN, "a program has ended",
                 "program=%s why=%s pause_ms=%" PRIu64, p->name, why, p->pause_ms);
    p->is_restarting = false;
    stop_program_timer(p, &p->start_timer);
    p->start_timer = p->host->timer_start(p->host, p->pause_ms, on_start_due, p);
    if (p->events.ended != NULL) {
        p->events.ended(p->arg, why);
    }
}

static void forget_process(struct trf_program *p)
{
    unwatch_fd(&p->exit_watch);
    stop_program_timer(p, &p->look_timer);
    stop_program_timer(p, &p->kill_timer);
    stop_program_timer(p, &p->update_timer);
    p->was_outdated = false;
    p->process = (struct process_record){0};
}

static void process_ended(struct trf_program *p)
{
    pid_t pid = (pid_t)p->process.pid;
    /* Its children would keep the ports. If the pid is in use again, the group is that
     * of another process. */
    if (start_ticks_of(p->process.pid) == 0) {
        (void)kill(-pid, SIGKILL); /* usually none is left */
    }
    int status = 0;
    bool is_known = p->is_child && TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) == pid;
    forget_process(p);
    read_output(p);
    if (p->is_closing) {
        maybe_program_closed(p);
        return;
    }
    char how[48] = "it has ended";
    if (is_known) {
        bool has_exited = WIFEXITED(status);
        (void)snprintf(how, sizeof(how), "it %s %d",
                       has_exited ? "exited with status" : "got signal",
                       has_exited ? WEXITSTATUS(status) : WTERMSIG(status));
    }
    mu_auto_free char *why =
        plug_format("%s%s%s", how, p->last_line[0] != '\0' ? ": " : "", p->last_line);
    start_again(p, why);
}

static void on_process_exit(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    process_ended(((struct watched_fd *)poll->data)->owner);
}

static void on_look(void *arg)
{
    struct trf_program *p = arg;
    p->look_timer = NULL;
    /* /proc cannot be read when descriptors run out, so ask the kernel for a child. */
    siginfo_t info = {0};
    bool runs = p->is_child ? waitid(P_PID, (id_t)p->process.pid, &info,
                                     WEXITED | WNOHANG | WNOWAIT) == 0 &&
                                  info.si_pid == 0
                            : process_runs(&p->process);
    if (runs) {
        p->look_timer = p->host->timer_start(p->host, LOOK_MS, on_look, p);
    } else {
        process_ended(p);
    }
}

static void on_update_check(void *arg)
{
    struct trf_program *p = arg;
    p->update_timer = p->host->timer_start(p->host, UPDATE_CHECK_MS, on_update_check, p);
    if (p->replaced_child != 0 && waitpid(p->replaced_child, NULL, WNOHANG) != 0) {
        p->replaced_child = 0;
    }
    /* Act at the second sighting: by then the package manager has also replaced the files
     * that belong together, such as libssl and libcrypto. */
    bool was_outdated = p->was_outdated;
    p->was_outdated = plug_runs_replaced_code((int)p->process.pid);
    if (was_outdated && p->was_outdated && !p->is_closing) {
        p->was_outdated = false;
        p->host->log(p->host, MU_INFO,
                     "renewing a process after an update of its binary or libraries",
                     "program=%s", p->name);
        p->events.outdated(p->arg);
    }
}

static void watch_process(struct trf_program *p)
{
    if (p->events.outdated != NULL) {
        p->update_timer =
            p->host->timer_start(p->host, UPDATE_CHECK_MS, on_update_check, p);
    }
    int fd = (int)syscall(SYS_pidfd_open, (pid_t)p->process.pid, 0);
    if (!p->is_child &&
        !process_runs(&p->process)) { /* the pid may be another's by now */
        plug_close(fd);
        fd = -1;
    }
    p->exit_watch = watch_fd(p, fd, on_process_exit);
    if (p->exit_watch == NULL) {
        p->look_timer = p->host->timer_start(p->host, LOOK_MS, on_look, p);
    }
}

/* ---- starting and ending ---- */

static int start_process(struct trf_program *p)
{
    if (p->output == NULL) {
        int fd = open_output(p);
        p->output = watch_fd(p, fd, on_output);
        if (p->output == NULL) {
            return fd < 0 ? fd : -EINVAL;
        }
    }
    /* A process without a record would be lost to the next agent. So try the file first.
     */
    int rc = write_record(p, &p->process);
    if (rc < 0) {
        return rc;
    }
    mu_auto_free const char **argv = plug_alloc_array(p->args.count + 1, sizeof(*argv));
    for (size_t i = 0; i < p->args.count; i++) {
        argv[i] = p->args.v[i];
    }
    uint64_t recipe = recipe_of(p);
    int pid = trf_program_spawn(argv, p->dir, -1, p->output->fd);
    if (pid < 0) {
        return pid;
    }
    if (p->is_child && p->process.pid != 0) {
        p->replaced_child = (pid_t)p->process.pid;
    }
    forget_process(p);
    p->process = (struct process_record){(uint64_t)pid, start_ticks_of((uint64_t)pid),
                                         this_boot(), recipe};
    p->is_child = true;
    (void)write_record(p, &p->process); /* the same write has just worked */
    watch_process(p);
    p->host->log(p->host, MU_INFO, "program started", "program=%s pid=%d", p->name, pid);
    return 0;
}

static void on_start_due(void *arg)
{
    struct trf_program *p = arg;
    p->start_timer = NULL;
    if (p->args.count == 0) {
        return;
    }
    if (p->events.starting != NULL) {
        p->events.starting(p->arg);
    }
    p->began_ms = p->host->now_ms(p->host);
    p->last_line[0] = '\0';
    int rc = p->is_closing ? 0 : start_process(p);
    if (rc < 0) {
        mu_auto_free char *why = plug_format("it cannot be started: %s", mu_strerror(rc));
        start_again(p, why);
    } else if (!p->is_closing) {
        p->events.running(p->arg, TRF_STARTED);
    }
}

static void on_found(void *arg)
{
    struct trf_program *p = arg;
    p->start_timer = NULL;
    if (p->args.count > 0) {
        p->host->log(p->host, MU_INFO, "program taken over", "program=%s pid=%" PRIu64,
                     p->name, p->process.pid);
        p->events.running(p->arg, p->process.recipe == recipe_of(p) ? TRF_FOUND
                                                                    : TRF_FOUND_OUTDATED);
    }
}

void trf_program_set_args(struct trf_program *p, const char *const *argv)
{
    mu_strings_release(&p->args);
    for (const char *const *a = argv; a != NULL && *a != NULL; a++) {
        mu_strings_add(&p->args, *a);
    }
}

struct trf_program *trf_program_open(const struct mu_host *host,
                                     const struct trf_program_spec *spec)
{
    struct trf_program *p = PLUG_NEW(struct trf_program);
    p->host = host;
    p->name = plug_strdup(spec->name);
    p->dir = plug_strdup(spec->dir);
    p->arg = spec->arg;
    if (spec->events != NULL) {
        p->events = *spec->events;
    }
    trf_program_set_args(p, spec->argv);
    p->began_ms = host->now_ms(host);
    p->process = find_earlier(p->dir, p->name);
    if (p->process.pid != 0) {
        p->output = watch_fd(p, open_output(p), on_output);
        watch_process(p);
    }
    p->start_timer =
        host->timer_start(host, 0, p->process.pid != 0 ? on_found : on_start_due, p);
    return p;
}

bool trf_program_runs(const char *dir, const char *name)
{
    return find_earlier(dir, name).pid != 0;
}

bool trf_program_kill_strays(const char *dir, const char *process_name)
{
    mu_auto_free char *deleted = plug_format("%s (deleted)", dir);
    mu_auto_free char *comm = plug_format("%s\n", process_name);
    mu_auto_free char *seen = plug_alloc(PATH_MAX);
    struct dirent **entries = NULL;
    int count = scandir("/proc", &entries, NULL, NULL);
    bool has_killed = false;
    for (int i = 0; i < count; i++) {
        const char *at = entries[i]->d_name;
        pid_t pid = (pid_t)plug_scan_u64(&at);
        char cwd[32], name[32];
        (void)snprintf(cwd, sizeof(cwd), "/proc/%d/cwd", pid);
        (void)snprintf(name, sizeof(name), "/proc/%d/comm", pid);
        if (pid > 1 && readlink(cwd, seen, PATH_MAX) == (ssize_t)strlen(deleted) &&
            memcmp(seen, deleted, strlen(deleted)) == 0 &&
            plug_read_file(AT_FDCWD, name, seen, PATH_MAX) > 0 &&
            strcmp(seen, comm) == 0) {
            has_killed |= kill(pid, SIGKILL) == 0;
        }
        free(entries[i]);
    }
    free(entries);
    return has_killed;
}

/* The pid of a child stays ours until we collect it. */
static bool send_to_process(const struct trf_program *p, bool is_group, int signal_number)
{
    pid_t pid = (pid_t)p->process.pid;
    return pid != 0 && (p->is_child || process_runs(&p->process)) &&
           kill(is_group ? -pid : pid, signal_number) == 0;
}

bool trf_program_signal(struct trf_program *p, int signal_number)
{
    return send_to_process(p, false, signal_number);
}

static int socket_option(int fd, int name)
{
    int value = 0;
    socklen_t size = sizeof(value);
    return getsockopt(fd, SOL_SOCKET, name, &value, &size) == 0 ? value : -1;
}

void trf_program_widen_udp(const struct trf_program *p, int size_bytes)
{
    enum { FDS_MAX = 64 };           /* a program opens its ports early */
    const int half = size_bytes / 2; /* the kernel doubles it */
    for (int theirs = 0; p->exit_watch != NULL && theirs < FDS_MAX; theirs++) {
        int fd = (int)syscall(SYS_pidfd_getfd, p->exit_watch->fd, theirs, 0);
        if (fd < 0 && errno != EBADF) {
            return;
        }
        if (fd >= 0 && socket_option(fd, SO_PROTOCOL) == IPPROTO_UDP &&
            socket_option(fd, SO_RCVBUF) < size_bytes) {
            /* A failure only costs speed. */
            (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &half, sizeof(half));
        }
        plug_close(fd);
    }
}

static void on_grace_over(void *arg)
{
    struct trf_program *p = arg;
    p->kill_timer = NULL;
    (void)send_to_process(p, true, SIGKILL); /* it may just have ended */
}

static void end_process(struct trf_program *p)
{
    if (p->process.pid != 0 && p->kill_timer == NULL) {
        (void)send_to_process(p, true, SIGTERM); /* it may just have ended */
        (void)send_to_process(p, true, SIGCONT);
        p->kill_timer = p->host->timer_start(p->host, GRACE_MS, on_grace_over, p);
    }
}

void trf_program_restart(struct trf_program *p)
{
    p->is_restarting = p->process.pid != 0;
    end_process(p);
}

void trf_program_replace(struct trf_program *p)
{
    stop_program_timer(p, &p->start_timer);
    p->start_timer = p->host->timer_start(p->host, 0, on_start_due, p);
}

void trf_program_close(struct trf_program *p, bool must_end, mu_cb cb, void *arg)
{
    p->is_closing = true;
    p->closed_cb = cb;
    p->closed_arg = arg;
    stop_program_timer(p, &p->start_timer);
    unwatch_fd(&p->output);
    if (must_end) {
        end_process(p);
    } else {
        if (p->kill_timer != NULL) { /* leave no half-ended process to the next agent */
            (void)send_to_process(p, true, SIGKILL);
        }
        forget_process(p);
    }
    maybe_program_closed(p);
}
