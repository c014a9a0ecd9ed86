/* Functions for the commands, containers and files of tasks and executors. */
#include <muster/task.h>

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/hash.h"
#include "base/vec.h"
#include "domain/task.h"
#include "domain/texts.h"

void task_command_release(struct mu_command *c)
{
    free(c->value);
    free(c->user);
    mu_strings_release(&c->args);
    mu_pairs_release(&c->env);
    mu_uris_release(&c->uris);
    *c = (struct mu_command){0};
}

void task_container_release(struct mu_container_info *c)
{
    free(c->image);
    free(c->network_name);
    free(c->hostname);
    mu_port_mappings_release(&c->ports);
    mu_pairs_release(&c->parameters);
    mu_volumes_release(&c->volumes);
    *c = (struct mu_container_info){0};
}

/* ---- files ---- */

/* A `source` can be a long text, and all versions and tasks of an app have the same one.
 * So copies of a file share it. Any thread may copy and release files. */
struct shared_source {
    atomic_size_t users;
    char text[];
};

static struct shared_source *shared_source_of(char *text)
{
    return (void *)(text - offsetof(struct shared_source, text));
}

struct mu_task_file *
mu_files_add(struct mu_files *f, uint32_t kind, const char *path, const char *source)
{
    struct mu_task_file file = {.kind = kind, .path = mu_xstrdup(path)};
    if (source != NULL) {
        size_t size = strlen(source) + 1;
        struct shared_source *s = mu_xalloc(sizeof(*s) + size);
        atomic_init(&s->users, 1);
        file.source = memcpy(s->text, source, size);
    }
    MU_VEC_PUSH(f, file);
    return &f->v[f->count - 1];
}

void mu_files_append(struct mu_files *dst, const struct mu_files *src)
{
    for (size_t i = 0; i < src->count; i++) {
        struct mu_task_file file = src->v[i];
        file.path = mu_xstrdup(file.path);
        if (file.source != NULL) {
            atomic_fetch_add(&shared_source_of(file.source)->users, 1);
        }
        MU_VEC_PUSH(dst, file);
    }
}

void mu_files_release(struct mu_files *f)
{
    for (size_t i = 0; i < f->count; i++) {
        char *source = f->v[i].source;
        free(f->v[i].path);
        if (source != NULL &&
            atomic_fetch_sub(&shared_source_of(source)->users, 1) == 1) {
            free(shared_source_of(source));
        }
    }
    free(f->v);
    *f = (struct mu_files){0};
}

const char *task_file_brief(const struct mu_task_file *f, char room[TASK_FILE_BRIEF])
{
    size_t len = strlen(f->source);
    if ((f->kind != MU_FILE_TEXT && f->kind != MU_FILE_BASE64) || len < TASK_FILE_BRIEF) {
        return f->source;
    }
    (void)snprintf(room, TASK_FILE_BRIEF, "(%zu bytes, %016" PRIx64 ")", len,
                   mu_hash64(0, f->source, len)); /* fits */
    return room;
}

bool task_files_equal(const struct mu_files *a, const struct mu_files *b)
{
    bool same = a->count == b->count;
    for (size_t i = 0; same && i < a->count; i++) {
        const struct mu_task_file *x = &a->v[i], *y = &b->v[i];
        same = x->kind == y->kind && x->mode == y->mode &&
               texts_equal(x->path, y->path) &&
               (x->source == y->source || texts_equal(x->source, y->source));
    }
    return same;
}
