/* See marks.h. */
#include "marks.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <jansson.h>

#include "containers/sandbox_file.h"
#include "containers/sandboxes.h"
#include "kit/alloc.h"
#include "kit/files.h"

#define MARKS_DIR "output-times"

/* The kernel stamps files with a clock that is up to 10 ms late. */
static int64_t stamp_ms(const struct stat *st)
{
    int64_t seconds = st->st_mtim.tv_sec & 0xffffffffff; /* a task can set any time */
    return seconds * 1000 + st->st_mtim.tv_nsec / 1000000 + 10;
}

int64_t lg_changed_ms(const struct lg_file *f)
{
    struct stat st;
    mu_auto_free char *path = mu_xasprintf("%s/%s", f->sandbox, f->stream);
    if (lstat(path, &st) < 0 || (S_ISREG(st.st_mode) && st.st_size == 0)) {
        return 0;
    }
    /* Only lg_output_open() may follow a link. */
    return S_ISREG(st.st_mode) ? stamp_ms(&st) : INT64_MAX;
}

static ssize_t read_before(int fd, int64_t end, char *out, int64_t size)
{
    size = end < size ? end : size;
    return size > 0 ? pread(fd, out, (size_t)size, end - size) : 0;
}

/* FNV-1a. */
static uint64_t hash_before(int fd, int64_t end)
{
    char bytes[1024];
    uint64_t hash = UINT64_C(14695981039346656037);
    for (ssize_t i = 0, n = read_before(fd, end, bytes, sizeof(bytes)); i < n; i++) {
        hash = (hash ^ (unsigned char)bytes[i]) * UINT64_C(1099511628211);
    }
    return hash;
}

static int open_marks(const char *work_dir, const struct lg_file *f, int flags)
{
    mu_auto_free char *path =
        mu_xasprintf("%s/" MARKS_DIR "/%s.%s", work_dir, f->task, f->stream);
    return open(path, flags | O_CLOEXEC, 0600);
}

/* Open the file, if it is below the first root_len bytes of the sandbox's path. */
static int open_regular(const struct lg_file *f, size_t root_len, struct stat *out)
{
    mu_auto_free char *root = mu_xstrndup(f->sandbox, root_len);
    mu_auto_free char *path = mu_xasprintf(".%s/%s", f->sandbox + root_len, f->stream);
    /* O_NONBLOCK keeps a named pipe from blocking the worker. */
    int fd = plug_open_below(root, path, O_NONBLOCK);
    if (fd < 0 || fstat(fd, out) < 0 || !S_ISREG(out->st_mode)) {
        plug_close(fd);
        return -1;
    }
    return fd;
}

int lg_output_open(const char *work_dir, const struct lg_file *f, struct lg_output *out)
{
    struct stat st, outer = {0};
    int fd = open_regular(f, strlen(f->sandbox), &st);
    /* In a pod, the sandbox's own path must not lead out of the pod either. */
    mu_auto_free char *tail = mu_xasprintf("/tasks/%s", f->task);
    const char *in_pod = strstr(f->sandbox, tail);
    if (in_pod != NULL) {
        plug_close(open_regular(f, (size_t)(in_pod - f->sandbox), &outer));
    }
    if (fd < 0 ||
        (in_pod != NULL && (outer.st_ino != st.st_ino || outer.st_dev != st.st_dev))) {
        plug_close(fd);
        return -1;
    }
    out->fd = fd;
    out->now = (struct lg_mark){stamp_ms(&st), st.st_size, hash_before(fd, st.st_size)};
    int from = open_marks(work_dir, f, O_RDONLY);
    ssize_t len =
        from < 0 ? 0 : plug_read_fd(from, (char *)out->marks, sizeof(out->marks));
    plug_close(from);
    size_t n = len > 0 ? (size_t)len / sizeof(struct lg_mark) : 0;
    /* The file may have been emptied, and have grown again. */
    bool is_same =
        n > 0 && out->marks[n - 1].hash == hash_before(fd, out->marks[n - 1].length);
    out->count = is_same ? n : 0;
    return 0;
}

int64_t lg_output_start(const struct lg_output *o, int64_t since_ms)
{
    char bytes[4096];
    int64_t start = 0;
    for (size_t i = 0; i < o->count && o->marks[i].at_ms < since_ms; i++) {
        start = o->marks[i].length;
    }
    for (ssize_t n = read_before(o->fd, start, bytes, sizeof(bytes));
         n > 0 && bytes[n - 1] != '\n'; n--) {
        start--;
    }
    return start;
}

int64_t lg_output_time(const struct lg_output *o, int64_t offset)
{
    /* The minimum keeps the lines in order if the clock was set back. */
    int64_t at_ms = o->now.at_ms;
    for (size_t i = o->count; i-- > 0 && o->marks[i].length > offset;) {
        at_ms = o->marks[i].at_ms < at_ms ? o->marks[i].at_ms : at_ms;
    }
    return at_ms;
}

/* Drop each mark whose neighbours are less than 4 % of their age apart. */
static void thin_marks(struct lg_output *o)
{
    size_t kept = 1;
    for (size_t i = 1; i < o->count && kept < LG_MARKS_MAX - 1; i++) {
        int64_t next_ms = i + 1 < o->count ? o->marks[i + 1].at_ms : o->now.at_ms;
        if (next_ms - o->marks[kept - 1].at_ms > (o->now.at_ms - next_ms) / 25) {
            o->marks[kept++] = o->marks[i];
        }
    }
    o->count = kept;
}

void lg_marks_note(const char *work_dir, const struct lg_file *f)
{
    const size_t size = sizeof(struct lg_mark);
    mu_auto_free struct lg_output *o = MU_NEW(struct lg_output);
    if (lg_output_open(work_dir, f, o) < 0) {
        return;
    }
    plug_close(o->fd);
    size_t first = o->count;
    if (first > 0 && o->marks[first - 1].length == o->now.length) {
        return;
    }
    if (first == LG_MARKS_MAX) {
        thin_marks(o);
        first = 0;
    }
    o->marks[o->count++] = o->now;
    mu_auto_free char *dir = mu_xasprintf("%s/" MARKS_DIR, work_dir);
    (void)mkdir(dir, 0700); /* each failure here only loses marks */
    int fd = open_marks(work_dir, f, O_WRONLY | O_CREAT | (first == 0 ? O_TRUNC : 0));
    (void)!pwrite(fd, o->marks + first, (o->count - first) * size, (off_t)(first * size));
    plug_close(fd);
}

static void on_kept(void *arg, const char *task, const char *run, const char *sandbox)
{
    (void)run;
    (void)sandbox;
    (void)json_object_set_new(arg, task, json_true());
    if (strncmp(task, "marathon-", strlen("marathon-")) == 0) { /* a custom executor */
        (void)json_object_set_new(arg, task + strlen("marathon-"), json_true());
    }
}

void lg_marks_sweep(const char *work_dir)
{
    json_auto_t *kept = json_object();
    struct mu_strings names = plug_names_in(work_dir, MARKS_DIR);
    plug_sandboxes_each(work_dir, NULL, NULL, on_kept, kept);
    for (size_t i = 0; i < names.count; i++) {
        mu_auto_free char *path =
            mu_xasprintf("%s/" MARKS_DIR "/%s", work_dir, names.v[i]);
        const char *dot = strrchr(names.v[i], '.');
        if (dot != NULL &&
            json_object_getn(kept, names.v[i], (size_t)(dot - names.v[i])) == NULL) {
            (void)unlink(path); /* the next sweep tries again */
        }
    }
    mu_strings_release(&names);
}
