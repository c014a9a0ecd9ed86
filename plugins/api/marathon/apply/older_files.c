/* See older_files.h. */
#include "apply/older_files.h"

#include <string.h>
#include <sys/stat.h>

#include "apps/task_files.h"

static bool is_within(const char *path, const char *folder)
{
    size_t len = strlen(folder);
    return strncmp(path, folder, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

static const struct mu_task_file *file_at(const struct mu_files *files, const char *path)
{
    for (size_t i = 0; i < files->count; i++) {
        if (strcmp(files->v[i].path, path) == 0) {
            return &files->v[i];
        }
    }
    return NULL;
}

static bool is_in_the_way(const struct mu_task_file *f, const char *path)
{
    return f->kind == MU_FILE_FOLDER ? strcmp(path, f->path) == 0
                                     : is_within(path, f->path);
}

/* Whether a stored entry stays that the command has not sent. A mounted folder stays
 * while it gets files. In it, the ignored files are secrets. */
static bool stays_unsent(const struct mu_task_file *f,
                         const struct mu_app *app,
                         const struct mu_files *kept)
{
    bool stays = false, has_room = f->kind != MU_FILE_TEXT && f->kind != MU_FILE_BASE64;
    for (size_t i = 0; i < kept->count; i++) {
        stays |= kept->v[i].kind == MU_FILE_FOLDER && is_within(f->path, kept->v[i].path);
    }
    for (size_t i = 0; i < app->files.count; i++) {
        const char *path = app->files.v[i].path;
        stays |= is_within(path, f->path);
        has_room &= !is_within(f->path, path) && !is_in_the_way(f, path);
    }
    for (size_t i = 0; i < app->volumes.count; i++) {
        has_room &= !is_in_the_way(f, app->volumes.v[i].container_path);
    }
    return stays && has_room;
}

/* The command knows only whether a file is a program, unless the file states a mode. */
static uint32_t inherited_mode(const struct mu_task_file *sent,
                               const struct mu_task_file *old)
{
    bool is_guess = sent->mode == 0 || sent->mode == 0555;
    return is_guess && ((sent->mode ^ old->mode) & S_IXUSR) == 0 ? old->mode : sent->mode;
}

void mrt_older_files_inherit(struct mu_app *app, const struct mu_app *stored)
{
    if (!plug_files_have_layout(&stored->files) || plug_files_have_layout(&app->files)) {
        return;
    }
    struct mu_files kept = {0};
    for (size_t i = 0; i < stored->files.count; i++) {
        const struct mu_task_file *old = &stored->files.v[i];
        const struct mu_task_file *sent = file_at(&app->files, old->path);
        const char *owner = plug_file_owner(&stored->files, i);
        if (old->kind == MU_FILE_OWNER ||
            (sent == NULL && !stays_unsent(old, app, &kept))) {
            continue;
        }
        const struct mu_task_file *f = sent != NULL ? sent : old;
        mu_files_add(&kept, f->kind, f->path, f->source)->mode = inherited_mode(f, old);
        if (owner != NULL) {
            (void)mu_files_add(&kept, MU_FILE_OWNER, f->path, owner);
        }
    }
    for (size_t i = 0; i < app->files.count; i++) {
        if (file_at(&kept, app->files.v[i].path) == NULL) {
            mu_files_append(&kept, &(struct mu_files){.v = &app->files.v[i], .count = 1});
        }
    }
    mu_files_release(&app->files);
    app->files = kept;
}
