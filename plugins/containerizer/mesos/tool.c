#include "tool.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "codec.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/jobs.h"
#include "kit/list.h"
#include "link.h"
#include "spawn.h"

enum {
    /* A killed program may hang in the kernel, for example on a dead file server. The
     * plugin waits for such a program at most this long. */
    STUCK_MS = 3000,
    OUTPUT_MAX = 64 * 1024,
    REASON_SIZE = 512,
};

struct nat_tool {
    struct nat_tool *next;
    struct nat_instance *n;
    nat_tool_cb cb;
    void *arg;
    char *program;
    struct nat_link *link;
    struct mu_timer *timer;
    /* Files in memory for the program's stdout and stderr. If the caller gives no text
     * for stdin (nat_tool_ask.input), both go to output_fd. */
    int output_fd, errors_fd;
    pid_t helper;
    int64_t pid; /* of the program; 0: it does not run yet */
    bool has_ended, was_killed;
    struct nat_message end;
};

/* ---- the end ---- */

/* Read what the program has written. If the output is long, return only the last
 * OUTPUT_MAX bytes. */
static char *read_output(int fd)
{
    char *text = plug_alloc(OUTPUT_MAX + 1);
    off_t size = lseek(fd, 0, SEEK_END);
    off_t from = size > OUTPUT_MAX ? size - OUTPUT_MAX : 0;
    ssize_t len = pread(fd, text, OUTPUT_MAX, from);
    text[len > 0 ? len : 0] = '\0';
    return text;
}

static int judge(const struct nat_tool *t, const char *output, char reason[REASON_SIZE])
{
    if (t->was_killed) {
        (void)snprintf(reason, REASON_SIZE, "'%s' was stopped", t->program);
        return -ECANCELED;
    }
    if (t->has_ended && t->end.type == NAT_FAILED) {
        (void)snprintf(reason, REASON_SIZE, "%s", t->end.text);
        return t->end.code < 0 ? t->end.code : -EIO;
    }
    if (t->has_ended && t->end.status.has_status && t->end.status.wait_status == 0) {
        return 0;
    }
    nat_tool_reason(output, reason, REASON_SIZE);
    if (reason[0] == '\0') {
        /* For example, a signal has killed the program or its helper. */
        (void)snprintf(reason, REASON_SIZE, "'%s' has failed without a message",
                       t->program);
    }
    return -EIO;
}

/* Report the program's end to the caller, and free t. */
static void settle(struct nat_tool *t)
{
    char reason[REASON_SIZE] = "";
    char *output = read_output(t->output_fd);
    char *errors = t->errors_fd >= 0 ? read_output(t->errors_fd) : NULL;
    int status = judge(t, errors != NULL ? errors : output, reason);
    bool has_answer =
        status == 0 || (status == -EIO && errors != NULL && *output != '\0');
    struct plug_jobs *jobs = &t->n->jobs;
    t->n->host->timer_cancel(t->n->host, t->timer);
    if (t->link != NULL) {
        nat_link_close(t->link);
        nat_reap(t->n, t->helper);
    }
    PLUG_UNLINK(&t->n->tools, t);
    t->cb(t->arg, status, has_answer ? output : reason);
    plug_close(t->output_fd);
    plug_close(t->errors_fd);
    free(errors);
    free(output);
    free(t->program);
    free(t);
    plug_jobs_end(jobs);
}

static void on_stuck(void *arg)
{
    struct nat_tool *t = arg;
    t->timer = NULL;
    settle(t);
}

static void on_message(void *arg, const struct nat_message *m)
{
    struct nat_tool *t = arg;
    if (m->type == NAT_STARTED) {
        t->pid = m->pid;
    } else if (m->type == NAT_EXITED || m->type == NAT_FAILED) {
        t->end = *m;
        t->has_ended = true;
    }
}

static void on_link_ended(void *arg)
{
    settle(arg);
}

/* ---- the start ---- */

/* Find the program in the PATH, so that a missing program causes a clear error message.
 * The caller frees the result. */
static char *find_program(const char *path, const char *name)
{
    if (strchr(name, '/') != NULL) {
        return access(name, X_OK) == 0 ? plug_strdup(name) : NULL;
    }
    while (*path != '\0') {
        size_t len = strcspn(path, ":");
        char *file = plug_format("%.*s/%s", (int)len, path, name);
        /* An empty entry is the working directory. Skip it, because the plugin's tools
         * are not installed there. */
        if (len > 0 && access(file, X_OK) == 0) {
            return file;
        }
        free(file);
        path += len + (path[len] == ':');
    }
    return NULL;
}

bool nat_tool_exists(const struct nat_instance *n, const char *name)
{
    char *file = find_program(n->path, name);
    bool exists = file != NULL;
    free(file);
    return exists;
}

static void put_env(struct nat_out *out, const char *name, const char *value)
{
    char *pair = plug_format("%s=%s", name, value);
    nat_out_text(out, NAT_KEY_ENV, pair);
    free(pair);
}

static void put_environment(const struct nat_tool *t,
                            const struct nat_tool_ask *ask,
                            struct nat_out *out)
{
    /* These programs use the agent's settings for proxies and certificates. */
    static const char *const kept[] = {
        "http_proxy", "https_proxy", "HTTP_PROXY",   "HTTPS_PROXY",
        "no_proxy",   "NO_PROXY",    "SSL_CERT_DIR", "SSL_CERT_FILE",
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(kept); i++) {
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment */
        const char *value = getenv(kept[i]);
        if (value != NULL) {
            put_env(out, kept[i], value);
        }
    }
    put_env(out, "PATH", t->n->path);
    /* skopeo would also look for credentials in the home directory. To prevent that, set
     * HOME to ask->dir, which contains no credentials. */
    put_env(out, "HOME", ask->dir);
    put_env(out, "TMPDIR", ask->dir);
    for (size_t i = 0; ask->env != NULL && i < ask->env->count; i++) {
        put_env(out, ask->env->v[i].key, ask->env->v[i].value);
    }
}

static int talk(struct nat_tool *t, const struct nat_tool_ask *ask)
{
    struct nat_out out = {0};
    nat_out_begin(&out, NAT_EXEC);
    nat_out_u64(&out, NAT_KEY_FLAGS, NAT_ON_HOST);
    nat_out_text(&out, NAT_KEY_SANDBOX, ask->dir);
    nat_out_text(&out, NAT_KEY_PROGRAM, t->program);
    for (const char *const *arg = ask->argv; *arg != NULL; arg++) {
        nat_out_text(&out, NAT_KEY_ARG, *arg);
    }
    put_environment(t, ask, &out);
    bool fits = nat_out_end(&out);
    if (fits) {
        nat_link_send(t->link, &out);
    }
    nat_out_release(&out);
    return fits ? 0 : -E2BIG;
}

/* Open the program's stdin. Returns a descriptor, or -1 with errno. */
static int open_input(const char *text)
{
    if (text == NULL) {
        return open("/dev/null", O_RDONLY | O_CLOEXEC);
    }
    int fd = memfd_create("muster-tool", MFD_CLOEXEC);
    size_t len = strlen(text);
    if (fd >= 0 && pwrite(fd, text, len, 0) != (ssize_t)len) {
        close(fd);
        errno = ENOSPC;
        return -1;
    }
    return fd;
}

static int spawn(struct nat_tool *t,
                 const struct nat_tool_ask *ask,
                 struct nat_spawn *s,
                 struct mu_error *err)
{
    t->output_fd = memfd_create("muster-tool", MFD_CLOEXEC);
    t->errors_fd = ask->input != NULL ? memfd_create("muster-tool", MFD_CLOEXEC) : -1;
    int input = open_input(ask->input);
    const int fds[] = {input, t->output_fd,
                       ask->input != NULL ? t->errors_fd : t->output_fd};
    *s = (struct nat_spawn){.helper = t->n->helper,
                            .mode = "exec",
                            .id = ask->argv[0],
                            .fds = fds,
                            .fd_count = PLUG_COUNT_OF(fds)};
    int rc =
        fds[0] < 0 || fds[1] < 0 || fds[2] < 0
            ? mu_fail(err, -errno, "start '%s': %s", ask->argv[0], mu_strerror(-errno))
            : nat_spawn(s, err);
    s->fds = NULL; /* the array is local to this function */
    plug_close(input);
    return rc;
}

static int start(struct nat_tool *t, const struct nat_tool_ask *ask, struct mu_error *err)
{
    static const struct nat_link_events events = {on_message, on_link_ended};
    struct nat_spawn s;
    int rc = spawn(t, ask, &s, err);
    if (rc < 0) {
        return rc;
    }
    t->helper = s.pid;
    rc = nat_link_open(t->n, s.fd, &t->link, err);
    if (rc < 0) {
        /* Without its connection, the helper ends. */
        nat_reap(t->n, s.pid);
        return rc;
    }
    nat_link_listen(t->link, &events, t);
    rc = talk(t, ask);
    if (rc < 0) {
        /* The helper has received no request. It exits when it reads the end of file, and
         * on_link_ended() follows. */
        nat_link_hang_up(t->link);
    }
    return 0;
}

struct nat_tool *nat_tool_start(struct nat_instance *n,
                                const struct nat_tool_ask *ask,
                                nat_tool_cb cb,
                                void *arg)
{
    struct nat_tool *t = PLUG_NEW(struct nat_tool);
    struct mu_error err;
    *t = (struct nat_tool){
        .next = n->tools, .n = n, .cb = cb, .arg = arg, .output_fd = -1, .errors_fd = -1};
    n->tools = t;
    plug_jobs_begin(&n->jobs);
    t->program = find_program(n->path, ask->argv[0]);
    int rc = 0;
    if (n->is_stopping) {
        rc = mu_fail(&err, -ECANCELED, "the agent is stopping");
    } else if (t->program == NULL) {
        rc = mu_fail(
            &err, MU_E_NOT_FOUND,
            "the program '%s' is missing on the agent's host: install the package "
            "'%s'",
            ask->argv[0], ask->argv[0]);
    } else {
        rc = start(t, ask, &err);
    }
    if (rc < 0) {
        t->has_ended = true;
        t->end = (struct nat_message){.type = NAT_FAILED, .code = rc};
        (void)snprintf(t->end.text, sizeof(t->end.text), "%s", err.text);
        t->timer = n->host->timer_start(n->host, 0, on_stuck, t);
    }
    return t;
}

void nat_tool_kill(struct nat_tool *t)
{
    if (t->was_killed || t->link == NULL) {
        return;
    }
    t->was_killed = true;
    nat_link_hang_up(t->link);
    t->timer = t->n->host->timer_start(t->n->host, STUCK_MS, on_stuck, t);
}

void nat_tools_stop(struct nat_instance *n)
{
    for (struct nat_tool *t = n->tools; t != NULL; t = t->next) {
        nat_tool_kill(t);
    }
}

bool nat_tool_written(const struct nat_tool *t, uint64_t *out_bytes)
{
    char path[64];
    char text[512];
    (void)snprintf(path, sizeof(path), "/proc/%" PRId64 "/io", t->pid); /* fits */
    if (t->pid <= 0 || plug_read_file(AT_FDCWD, path, text, sizeof(text)) <= 0) {
        return false;
    }
    /* The file has lines such as "wchar: 12345". */
    static const char name[] = "wchar: ";
    const char *at = strstr(text, name);
    if (at == NULL) {
        return false;
    }
    at += strlen(name);
    *out_bytes = plug_scan_u64(&at);
    return true;
}

/* skopeo writes: time="2026-01-01T00:00:00Z" level=fatal msg="the \"reason\"" */
static const char skopeo_message[] = " msg=\"";

/* Find the last line that is not blank. */
static const char *last_line(const char *text, size_t *out_len)
{
    size_t end = strlen(text);
    while (end > 0 && strchr(" \t\r\n", text[end - 1]) != NULL) {
        end--;
    }
    size_t begin = end;
    while (begin > 0 && text[begin - 1] != '\n') {
        begin--;
    }
    *out_len = end - begin;
    return text + begin;
}

void nat_tool_reason(const char *output, char *out, size_t size)
{
    size_t len = 0;
    const char *line = last_line(output, &len);
    const char *end = line + len;
    const char *message = memmem(line, len, skopeo_message, sizeof(skopeo_message) - 1);
    if (message != NULL) {
        line = message + sizeof(skopeo_message) - 1;
        end -= end > line && end[-1] == '"' ? 1 : 0;
    }
    size_t used = 0;
    for (; line < end && used + 1 < size; line++) {
        /* skopeo escapes quotes and backslashes inside its message. */
        if (message != NULL && *line == '\\' && line + 1 < end &&
            strchr("\"\\", line[1]) != NULL) {
            line++;
        }
        unsigned char c = (unsigned char)*line;
        out[used++] = (char)(c < ' ' || c == 0x7f ? ' ' : c);
    }
    /* Do not end in the middle of a multi-byte UTF-8 character. */
    if (line < end) {
        while (used > 0 && ((unsigned char)out[used - 1] & 0xc0) == 0x80) {
            used--;
        }
        if (used > 0 && ((unsigned char)out[used - 1] & 0x80) != 0) {
            used--;
        }
    }
    out[used] = '\0';
}
