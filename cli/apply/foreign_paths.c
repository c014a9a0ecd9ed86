/* See foreign_paths.h. */
#include "cli/apply/foreign_paths.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "cli/apply/applying.h"
#include "cli/apply/origin.h"
#include "cli/checkout.h"
#include "cli/connection/api.h"
#include "cli/described.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "cli/translate/tree.h"
#include "kit/texts.h"

struct foreign_search {
    const struct cli_applying *a;
    struct cmp_run r; /* its current directory is the project's */
    char *root;       /* of the git checkout; NULL: there is none */
    json_t *reported; /* the keys are a project and a path */
    json_t *projects; /* an id -> the response with its releases */
};

static const char *
join_paths(struct foreign_search *f, const char *base, const char *path)
{
    return mu_arena_printf(&f->r.arena, "%s/%s", base, path);
}

static const char *
path_seen_from(struct foreign_search *f, const char *base, const char *key)
{
    return key[0] == '~' ? key : cmp_absolute(&f->r, join_paths(f, base, key));
}

static bool is_read_here(const struct foreign_search *f, const char *real_path)
{
    const struct mu_strings *files = &f->a->sources.stack.provenance.read_files;
    for (size_t i = 0; i < files->count; i++) {
        mu_auto_free char *real = realpath(files->v[i], NULL);
        if (plug_same_text(real, real_path)) {
            return true;
        }
    }
    return false;
}

static bool is_of_other_repository(const struct foreign_search *f, const json_t *origin)
{
    mu_auto_free char *own = f->root != NULL ? cli_origins_repository(f->root) : NULL;
    const char *other = json_string_value(json_object_get(origin, "repository"));
    return own != NULL && other != NULL && strcmp(own, other) != 0;
}

/* The names of the project's recorded files begin at `base`. */
static bool
has_other_files(struct foreign_search *f, const char *project, const char *base)
{
    if (json_object_get(f->projects, project) == NULL) {
        /* An id needs no escapes. */
        const char *url =
            mu_arena_printf(&f->r.arena, "/muster/projects%s?releases=true", project);
        (void)json_object_set_new(f->projects, project, cli_peek_json(f->a->s, url));
    }
    size_t i, k;
    const json_t *release, *name;
    bool has = false;
    json_array_foreach (
        json_object_get(json_object_get(f->projects, project), "releases"), i, release) {
        const json_t *origin = json_object_get(release, "origin");
        json_array_foreach (json_object_get(origin, "files"), k, name) {
            const char *text = json_is_string(name) ? json_string_value(name) : "";
            /* The list also has environment files, which projects may have in common. */
            mu_auto_free char *real = fnmatch("*.y*ml", text, 0) == 0
                                          ? realpath(join_paths(f, base, text), NULL)
                                          : NULL;
            if (real != NULL && is_read_here(f, real)) {
                return false;
            }
            has = has || (real != NULL && !is_of_other_repository(f, origin));
        }
    }
    return has;
}

/* Assume that the app's project lies in `directory`. */
static void compare_paths(struct foreign_search *f,
                          const json_t *app,
                          const char *directory,
                          const char *base_of_files)
{
    const struct mu_strings *keys = &f->a->sources.stack.provenance.relative_paths;
    const char *id = cli_text(app, "id");
    const char *project =
        mu_arena_memdup(&f->r.arena, id, (size_t)(strrchr(id, '/') - id));
    if (strcmp(project, cli_text(f->a->sources.stack.group, "id")) == 0) {
        return;
    }
    size_t i;
    const json_t *mount;
    json_array_foreach (json_object_get(cli_description(app), "mounts"), i, mount) {
        uint32_t kind = cli_mount_kind(mount);
        if (kind != MU_COMPOSE_DATA && kind != MU_COMPOSE_BOTH) {
            continue;
        }
        const char *path = path_seen_from(f, directory, cli_text(mount, "source"));
        const char *mark = mu_arena_printf(&f->r.arena, "%s %s", project, path);
        for (size_t k = 0; k < keys->count; k++) {
            if (strcmp(path_seen_from(f, ".", keys->v[k]), path) == 0 &&
                json_object_get(f->reported, mark) == NULL &&
                has_other_files(f, project, base_of_files)) {
                (void)json_object_set_new_nocheck(f->reported, mark, json_true());
                cli_hint(
                    f->a->s,
                    "Warning: The project %s also mounts %s, but projects never share a "
                    "relative path. Each has its own copy. To share files, mount an "
                    "absolute path, or put the services into one project.",
                    project + 1, keys->v[k]);
            }
        }
    }
}

static void compare_with_app(struct foreign_search *f, const json_t *app)
{
    const json_t *description = cli_description(app);
    const char *directory = cli_text(description, "directory");
    if (!cli_is_service(app) || (directory[0] != '\0') != (f->root != NULL)) {
        return;
    }
    if (f->root != NULL) {
        compare_paths(f, app, join_paths(f, f->root, directory), f->root);
        return;
    }
    /* Without git, no directory is recorded. A project has its directory's name by
     * default.
     */
    const char *own = f->r.world->folder;
    const char *beside =
        mu_arena_printf(&f->r.arena, "%s/../%s", own, cli_text(description, "project"));
    compare_paths(f, app, own, own);
    compare_paths(f, app, beside, beside);
}

void cli_foreign_paths_warn(const struct cli_applying *a)
{
    const struct cmp_provenance *own = &a->sources.stack.provenance;
    mu_auto_free char *folder =
        own->relative_paths.count > 0 ? realpath(own->folder, NULL) : NULL;
    if (folder == NULL) {
        return;
    }
    json_auto_t *all = cli_peek_json(a->s, "/v2/apps?embed=apps.muster");
    json_auto_t *reported = json_object(), *projects = json_object();
    mu_auto_free char *root =
        cli_checkout_ask(folder, CLI_GIT("rev-parse", "--show-toplevel"));
    struct foreign_search f = {.a = a,
                               .r.world = &(struct cmp_world){.folder = folder},
                               .root = root,
                               .reported = reported,
                               .projects = projects};
    size_t i;
    const json_t *app;
    json_array_foreach (json_object_get(all, "apps"), i, app) {
        compare_with_app(&f, app);
    }
    mu_arena_release(&f.r.arena);
}
