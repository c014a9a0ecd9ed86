#include "pulled_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "codec_images.h"
#include "common/alloc.h"
#include "common/jobs.h"

enum { PATH_MAX_BYTES = 4096, FILE_MAX_BYTES = 16 * 1024 * 1024 };

struct save {
    struct dkr_pulled_file *file;
    char *path, *text;
    int status;
};

static int write_all(int fd, const char *text, size_t len)
{
    while (len > 0) {
        ssize_t n = write(fd, text, len);
        if (n < 0 && errno != EINTR) {
            return -errno;
        }
        text += n > 0 ? n : 0;
        len -= n > 0 ? (size_t)n : 0;
    }
    /* Without fsync(), the rename may reach the disk before the data does. Then a power
     * failure would leave an empty list. */
    return fsync(fd) < 0 ? -errno : 0;
}

/* On a worker thread: write the list. */
static void on_save(void *arg)
{
    struct save *s = arg;
    char tmp[PATH_MAX_BYTES];
    /* Write a new file and rename it, so that a crash leaves either the old list or the
     * new one. */
    (void)snprintf(tmp, sizeof(tmp), "%s.new", s->path); /* the length was checked */
    int fd = open(tmp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    s->status = fd < 0 ? -errno : write_all(fd, s->text, strlen(s->text));
    if (fd >= 0 && close(fd) < 0 && s->status == 0) {
        s->status = -errno;
    }
    if (s->status == 0 && rename(tmp, s->path) < 0) {
        s->status = -errno;
    }
}

static void on_saved(void *arg)
{
    struct save *s = arg;
    struct dkr_pulled_file *f = s->file;
    struct dkr_instance *in = f->in;
    f->is_saving = false;
    if (s->status < 0) {
        in->host->log(
            in->host, MU_WARN,
            "list of pulled images cannot be written, the next pull tries again",
            "path=%s error=%s", s->path, mu_strerror(s->status));
    }
    free(s->path);
    free(s->text);
    free(s);
    if (f->is_changed) {
        dkr_pulled_file_save(f);
    }
}

void dkr_pulled_file_save(struct dkr_pulled_file *f)
{
    struct dkr_instance *in = f->in;
    if (f->path == NULL || in->is_stopping) {
        return;
    }
    /* If a save is under way, on_saved() begins the next save. */
    f->is_changed = f->is_saving;
    if (f->is_saving) {
        /* Two saves at the same time would write to the same new file. */
        return;
    }
    struct save *s = plug_alloc(sizeof(*s));
    *s = (struct save){.file = f,
                       .path = plug_strdup(f->path),
                       .text = dkr_encode_pulled(&f->list),
                       .status = -ECANCELED};
    f->is_saving = true;
    if (s->text == NULL) {
        /* The list cannot be encoded. Report that as a failed save. */
        plug_jobs_later(&in->jobs, on_saved, s);
    } else {
        plug_jobs_work(&in->jobs, on_save, on_saved, s);
    }
}

/* Read the list. This blocks the loop, but only once, at the start. */
static void read_list(struct dkr_pulled_file *f)
{
    const struct mu_host *host = f->in->host;
    struct mu_error err;
    struct mu_buf text;
    FILE *stream = fopen(f->path, "re");
    if (stream == NULL) {
        /* No image was pulled yet. */
        return;
    }
    mu_buf_init(&text, FILE_MAX_BYTES);
    char piece[1024];
    size_t n = 0;
    while ((n = fread(piece, 1, sizeof(piece), stream)) > 0) {
        (void)mu_buf_append(&text, piece, n);
    }
    (void)fclose(stream); /* it was only read */
    if (dkr_decode_pulled(mu_buf_str(&text), text.len, &f->list, &err) < 0) {
        host->log(host, MU_WARN,
                  "list of pulled images cannot be read, these images are never removed",
                  "path=%s error=%s", f->path, err.text);
    }
    mu_buf_release(&text);
}

void dkr_pulled_file_open(struct dkr_pulled_file *f, struct dkr_instance *in)
{
    const char *work_dir = in->host->work_dir(in->host);
    char path[PATH_MAX_BYTES - 8]; /* space for ".new" */
    f->in = in;
    if (work_dir == NULL || snprintf(path, sizeof(path), "%s/meta/docker-images.json",
                                     work_dir) >= (int)sizeof(path)) {
        /* Without a file, there is no list, and so no image is ever removed. */
        return;
    }
    f->path = plug_strdup(path);
    read_list(f);
}

void dkr_pulled_file_release(struct dkr_pulled_file *f)
{
    dkr_pulled_release(&f->list);
    free(f->path);
    *f = (struct dkr_pulled_file){0};
}
