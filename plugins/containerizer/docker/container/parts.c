/* See parts.h. */
#include "parts.h"

#include <sys/stat.h>

#include "containers/empty_directory.h"
#include "containers/subpaths.h"
#include "kit/alloc.h"
#include "kit/files.h"

struct dkr_pinning {
    struct dkr_instance *in;
    struct dkr_container *c; /* NULL: cancelled */
    struct mu_container_id id;
    dkr_part_cb cb;
    void *arg;
    /* For the worker. `directory` is NULL if the engine gets the part's own path. */
    char *directory, *volume, *subpath, *source;
    bool is_made, is_empty;
};

static void make_part(void *arg)
{
    struct dkr_pinning *p = arg;
    struct stat st;
    int fd = plug_subpath_open(p->volume, p->subpath, true);
    p->is_made = fd >= 0 && fstat(fd, &st) == 0 && S_ISDIR(st.st_mode) &&
                 (p->directory == NULL || plug_pin(fd, p->source) == 0);
    plug_close(fd);
    p->is_empty = p->is_made && plug_is_empty_directory(p->source);
}

static void unpin_all(void *directory)
{
    plug_pins_remove(directory);
}

static void on_pinned(void *arg)
{
    mu_auto_free struct dkr_pinning *p = arg;
    if (p->c != NULL) {
        p->c->pinning = NULL;
        p->cb(p->arg, p->is_made ? p->source : NULL, p->is_empty);
    } else if (p->directory != NULL && !p->in->is_stopping &&
               dkr_container_find(p->in, p->id.s) == NULL) {
        /* The agent's removal may have overtaken the worker. */
        plug_jobs_work(&p->in->jobs, unpin_all, free, mu_steal(&p->directory));
    }
    free(p->directory);
    free(p->volume);
    free(p->subpath);
    free(p->source);
}

void dkr_parts_make(struct dkr_container *c,
                    const struct dkr_image_part *part,
                    size_t number,
                    dkr_part_cb cb,
                    void *arg)
{
    struct dkr_pinning *p = c->pinning = PLUG_NEW(struct dkr_pinning);
    *p = (struct dkr_pinning){.in = c->in,
                              .c = c,
                              .id = c->id,
                              .cb = cb,
                              .arg = arg,
                              .volume = plug_strdup(part->volume),
                              .subpath = plug_strdup(part->subpath)};
    if (c->in->guards_host) {
        p->directory = plug_pins_directory(c->agent_label, c->id.s);
        p->source = plug_format("%s/image-%zu", p->directory, number);
    } else {
        p->source = plug_format("%s/%s", part->volume, part->subpath);
    }
    plug_jobs_work(&c->in->jobs, make_part, on_pinned, p);
}

void dkr_parts_cancel(struct dkr_container *c)
{
    if (c->pinning != NULL) {
        c->pinning->c = NULL;
        c->pinning = NULL;
    }
}

const char *dkr_parts_explain(const char *refusal)
{
    return strstr(refusal, PLUG_PINS) != NULL ? PLUG_PINS_ADVICE : refusal;
}
