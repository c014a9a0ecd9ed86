/* See files.h. */
#include "files/files.h"

#include <stdio.h>

#include "base/alloc.h"
#include "files/places.h"
#include "files/reader.h"

struct mu_file {
    const struct mu_host *host;
    mu_file_cb cb;
    void *arg;
    struct file_reader reader;
    bool is_working; /* a worker is reading, or done() has not run yet */
    bool is_closed;
};

static void destroy(struct mu_file *f)
{
    file_reader_release(&f->reader);
    free(f);
}

static void work(void *arg)
{
    struct mu_file *f = arg;
    file_reader_run(&f->reader);
}

static void done(void *arg)
{
    struct mu_file *f = arg;
    const struct file_reader *r = &f->reader;
    f->is_working = false;
    if (f->is_closed) {
        destroy(f);
        return;
    }
    const struct mu_file_part part = {
        .struct_size = sizeof(part),
        .status = r->status,
        .text = r->text,
        .rows = r->rows,
        .row_count = r->row_count,
        .data = r->body.data,
        .len = r->body.len,
        .offset = r->offset,
        .size = r->size,
        .has_more = r->fd >= 0,
        .is_broken = r->is_broken,
    };
    f->cb(f->arg, &part); /* this may close f */
}

int files_next(struct mu_file *f)
{
    int rc = f->host->work(f->host, work, done, f);
    f->is_working = rc >= 0;
    return rc;
}

void files_close(struct mu_file *f)
{
    if (f->is_working) {
        f->is_closed = true;
    } else {
        destroy(f);
    }
}

/* Find the sandbox or log that the request names, or store the HTTP status of the refusal
 * in `r`. This runs before the worker starts, because a worker must not call the core. */
static void
aim(const struct files *files, const struct mu_file_ask *ask, struct file_reader *r)
{
    struct plug_viewer viewer;
    struct file_place place;
    plug_viewer_init_person(&viewer, files->host, files->core, ask->principal);
    if (!file_place_find(&viewer, ask->role, files->log_file, ask->path, &place)) {
        r->status = 404;
        return;
    }
    if (!place.may_read) {
        r->status = 403;
        (void)snprintf(r->text, sizeof(r->text), "You may not read %s.\n",
                       place.is_log ? "the log" : "the files of this task");
        return;
    }
    /* Copy the strings, because the worker may still use them after the request has
     * ended. */
    r->path = mu_xstrdup(ask->path);
    r->rest = mu_xstrdup(ask->path + place.name_len);
    r->directory = place.is_log ? NULL : mu_xstrdup(place.directory);
    r->log = place.is_log ? mu_xstrdup(files->log_file) : NULL;
    r->offset = ask->offset;
    r->length = ask->length;
}

struct mu_file *files_open(const struct files *files,
                           const struct mu_file_ask *ask,
                           mu_file_cb cb,
                           void *arg)
{
    struct mu_file *f = MU_NEW(struct mu_file);
    *f = (struct mu_file){.host = files->host, .cb = cb, .arg = arg};
    file_reader_init(&f->reader, ask->verb);
    aim(files, ask, &f->reader);
    /* A refused request also goes to the worker, so that cb always runs later. */
    if (files_next(f) < 0) {
        destroy(f);
        return NULL;
    }
    return f;
}

void files_roots(const struct files *files,
                 uint32_t role,
                 const char *principal,
                 mu_file_root_cb cb,
                 void *arg)
{
    struct plug_viewer viewer;
    plug_viewer_init_person(&viewer, files->host, files->core, principal);
    file_places_each(&viewer, role, files->log_file, cb, arg);
}
