/* See mounts.h. */
#include "apps/mounts/mounts.h"

#include <string.h>

#include "apps/app_borrows.h"
#include "apps/compose/volumes.h"
#include "apps/compose_service.h"
#include "apps/mounts/parameters.h"
#include "base/alloc.h"
#include "base/vec.h"
#include "containers/docker_options.h"

static const char *keep_text(struct plug_mounts *all, const char *text)
{
    mu_strings_add(&all->texts, text);
    return all->texts.v[all->texts.count - 1];
}

static struct plug_mount new_mount(enum plug_mount_kind kind,
                                   enum plug_mount_origin origin,
                                   const char *source,
                                   const char *target)
{
    return (struct plug_mount){
        .kind = kind,
        .origin = origin,
        .target = target,
        .source = source,
        .owner = "",
        .sandbox_path = origin == PLUG_ORIGIN_VOLUME ? target : "",
        .subpath = "",
        .text = "",
        .project_path = "",
        .is_writable = kind != PLUG_MOUNT_PIN,
        .is_shared = kind == PLUG_MOUNT_UNKNOWN || kind == PLUG_MOUNT_HOST_PATH ||
                     kind == PLUG_MOUNT_SYSTEM || kind == PLUG_MOUNT_ENGINE_VOLUME ||
                     kind == PLUG_MOUNT_EXTERNAL,
    };
}

/* ---- volumes ---- */

static struct plug_mount
new_volume(const struct mu_app *app, const char *name, const char *sandbox_path)
{
    enum plug_mount_kind kind = PLUG_MOUNT_DATA;
    uint32_t meaning = plug_volume_meaning(app, name).kind;
    if (meaning == MU_COMPOSE_PIN) {
        kind = PLUG_MOUNT_PIN;
    } else if (meaning == MU_COMPOSE_FILES) {
        kind = PLUG_MOUNT_PROJECT_FILES;
    }
    struct plug_mount m = new_mount(kind, PLUG_ORIGIN_VOLUME, name, sandbox_path);
    const char *path = plug_volume_path(app, name);
    m.project_path = path != NULL ? path : "";
    return m;
}

const char *
plug_project_path_of(const struct mu_app *owner, const char *volume, bool *out_is_copy)
{
    *out_is_copy = plug_volume_meaning(owner, volume).kind == MU_COMPOSE_FILES;
    return plug_volume_path(owner, volume);
}

/* Add each volume with its path in the sandbox as the target. */
static void add_volumes(struct plug_mounts *all, const struct mu_app *app)
{
    for (size_t i = 0; i < app->disk_count; i++) {
        const char *name = app->disks[i].container_path;
        struct plug_mount m = new_volume(app, name, name);
        m.owner = app->id != NULL ? app->id : "";
        MU_VEC_PUSH(all, m);
    }
    for (size_t i = 0; i < app->externals.count; i++) {
        const struct mu_external_volume *e = &app->externals.v[i];
        struct plug_mount m =
            new_mount(PLUG_MOUNT_EXTERNAL, PLUG_ORIGIN_VOLUME,
                      e->name != NULL ? e->name : "", e->container_path);
        m.is_writable = !e->read_only;
        MU_VEC_PUSH(all, m);
    }
    for (size_t i = 0; i < app->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(app, i);
        struct plug_mount m = new_volume(app, b.volume, b.path);
        /* Only the owner can send the files again, so a borrower depends on the volume.
         */
        if (m.kind == PLUG_MOUNT_PROJECT_FILES) {
            m.kind = PLUG_MOUNT_DATA;
        }
        m.owner = keep_text(all, b.lender);
        m.is_borrowed = m.is_shared = true;
        MU_VEC_PUSH(all, m);
    }
}

/* ---- paths ---- */

/* The mounts of one app, while they are being listed. */
struct listing {
    const struct mu_app *app;
    struct plug_mounts *all;
    size_t volume_count; /* the first entries are those of add_volumes() */
    bool *is_mounted;    /* for each of them */
};

/* A pod's parameters have the container's name and a slash before the key. */
static const char *parameter_key(const struct mu_app *app, size_t i)
{
    const char *key = app->parameters.v[i].key, *slash = strchr(key, '/');
    return app->pod != NULL && slash != NULL ? slash + 1 : key;
}

static bool has_volume_driver(const struct mu_app *app)
{
    for (size_t i = 0; i < app->parameters.count; i++) {
        if (plug_option_is_in(" volume-driver ", parameter_key(app, i))) {
            return true;
        }
    }
    return false;
}

/* Return the part of a relative path below the directory `name`, or NULL. */
static const char *path_below(const char *path, const char *name)
{
    while (strncmp(path, "./", 2) == 0) {
        path += 2;
    }
    size_t len = strlen(name);
    if (strncmp(path, name, len) != 0 || (path[len] != '/' && path[len] != '\0')) {
        return NULL;
    }
    /* The CLI writes "NAME/." for a volume that must not get the image's files. */
    return path[len] == '\0' || strcmp(path + len, "/.") == 0 ? "" : path + len + 1;
}

static struct plug_mount resolve_path(struct listing *l, const char *path)
{
    if (path[0] == '/') {
        return new_mount(plug_kind_of_host_path(path), PLUG_ORIGIN_HOST_PATH, path, "");
    }
    mu_auto_free char *framed = mu_xasprintf("/%s/", path);
    if (strstr(framed, "/../") != NULL) {
        return new_mount(PLUG_MOUNT_UNKNOWN, PLUG_ORIGIN_HOST_PATH, path, "");
    }
    for (size_t i = 0; i < l->volume_count; i++) {
        struct plug_mount m = l->all->v[i];
        m.subpath = path_below(path, m.target);
        if (m.subpath == NULL) {
            continue;
        }
        l->is_mounted[i] = true;
        /* A borrower lacks the size. Nothing mounts a pin, so this one has data. */
        if (m.kind == PLUG_MOUNT_PIN && m.is_borrowed) {
            m.kind = PLUG_MOUNT_DATA;
            m.is_writable = true;
        }
        return m;
    }
    return new_mount(has_volume_driver(l->app) ? PLUG_MOUNT_ENGINE_VOLUME
                                               : PLUG_MOUNT_SANDBOX,
                     PLUG_ORIGIN_HOST_PATH, path, "");
}

static void
add_host_path(struct listing *l, const char *path, const char *target, bool is_read_only)
{
    struct plug_mount m = resolve_path(l, path);
    m.origin = PLUG_ORIGIN_HOST_PATH;
    m.target = target;
    m.text = path;
    m.is_writable &= !is_read_only;
    if (m.kind == PLUG_MOUNT_PROJECT_FILES && m.is_writable) {
        m.kind = PLUG_MOUNT_DATA;
    }
    MU_VEC_PUSH(l->all, m);
}

/* A volume that no container mounts is listed too, because it needs a permission. */
static void add_pod_path(struct listing *l, const struct mu_pod_volume *v)
{
    const struct mu_pod *pod = l->app->pod;
    size_t count_before = l->all->count;
    for (size_t i = 0; i < pod->container_count; i++) {
        for (size_t k = 0; k < pod->containers[i].mount_count; k++) {
            const struct mu_pod_mount *m = &pod->containers[i].mounts[k];
            if (strcmp(m->volume, v->name) == 0) {
                add_host_path(l, v->host_path, m->path, m->read_only);
            }
        }
    }
    if (l->all->count == count_before) {
        add_host_path(l, v->host_path, "", true);
    }
}

static void add_paths(struct plug_mounts *all, const struct mu_app *app)
{
    mu_auto_free bool *is_mounted = mu_xcalloc(all->count + 1, sizeof(*is_mounted));
    struct listing l = {app, all, all->count, is_mounted};
    for (size_t i = 0; i < app->volumes.count; i++) {
        const struct mu_volume *v = &app->volumes.v[i];
        add_host_path(&l, v->host_path != NULL ? v->host_path : "", v->container_path,
                      v->read_only);
    }
    for (size_t i = 0; app->pod != NULL && i < app->pod->volume_count; i++) {
        if (app->pod->volumes[i].host_path != NULL) {
            add_pod_path(&l, &app->pod->volumes[i]);
        }
    }
    for (size_t i = l.volume_count; i-- > 0;) {
        if (is_mounted[i]) {
            MU_VEC_REMOVE(all, i);
        }
    }
}

/* ---- Docker's parameters and volumes ---- */

bool plug_has_private_form(const struct mu_app *app)
{
    return plug_is_in_private_project(app) && !app->every_host;
}

/* Is `path` the directory, or below it? The directory "" contains everything. */
static bool lies_in(const char *path, const char *directory)
{
    size_t len = strlen(directory);
    while (len > 0 && directory[len - 1] == '/') {
        len--;
    }
    return len == 0 || (strncmp(path, directory, len) == 0 &&
                        (path[len] == '/' || path[len] == '\0'));
}

bool plug_is_same_path(const char *a, const char *b)
{
    return lies_in(a, b) && lies_in(b, a);
}

static const struct plug_mount *find_at(const struct plug_mounts *all, const char *target)
{
    for (size_t i = 0; i < all->count; i++) {
        if (plug_is_same_path(all->v[i].target, target)) {
            return &all->v[i];
        }
    }
    return NULL;
}

static enum plug_mount_kind kind_of_anonymous(const struct mu_app *app,
                                              const char *target)
{
    /* The private form makes each anonymous volume persistent that is not temporary. */
    bool is_temporary = plug_has_private_form(app);
    for (size_t i = 0; i < app->anonymous_volumes.count; i++) {
        const struct mu_pair *p = &app->anonymous_volumes.v[i];
        is_temporary |= plug_is_same_path(p->key, target) && p->value != NULL &&
                        strcmp(p->value, "temporary") == 0;
    }
    return is_temporary ? PLUG_MOUNT_SCRATCH : PLUG_MOUNT_ANONYMOUS;
}

/* Any other mount at the same path takes the place of an image's volume. */
static void add_image_volumes(struct plug_mounts *all, const struct mu_app *app)
{
    for (size_t i = 0; i < app->anonymous_volumes.count; i++) {
        const char *target = app->anonymous_volumes.v[i].key;
        if (find_at(all, target) == NULL) {
            MU_VEC_PUSH(all, new_mount(kind_of_anonymous(app, target), PLUG_ORIGIN_IMAGE,
                                       "", target));
        }
    }
}

static void add_parameter(struct plug_mounts *all, const struct mu_app *app, size_t i)
{
    const char *value =
        app->parameters.v[i].value != NULL ? app->parameters.v[i].value : "";
    PLUG_AUTO_MOUNT_PARAMETER p = {0};
    if (!plug_mount_parameter_parse(parameter_key(app, i), value, &p)) {
        return;
    }
    if (p.kind == PLUG_MOUNT_ANONYMOUS) {
        p.kind = kind_of_anonymous(app, p.target);
    }
    struct plug_mount m = new_mount(p.kind, PLUG_ORIGIN_PARAMETER,
                                    keep_text(all, p.source), keep_text(all, p.target));
    m.text = value;
    m.is_writable = p.is_writable;
    MU_VEC_PUSH(all, m);
}

struct plug_mounts plug_mounts_of(const struct mu_app *app)
{
    struct plug_mounts all = {0};
    add_volumes(&all, app);
    add_paths(&all, app);
    for (size_t i = 0; i < app->parameters.count; i++) {
        add_parameter(&all, app, i);
    }
    add_image_volumes(&all, app);
    return all;
}

void plug_mounts_release(struct plug_mounts *mounts)
{
    mu_strings_release(&mounts->texts);
    MU_VEC_RELEASE(mounts);
}

/* ---- questions ---- */

bool plug_is_temporary_path(const struct mu_app *app,
                            const struct plug_mounts *mounts,
                            const char *target)
{
    const struct plug_mount *m = find_at(mounts, target);
    return (m != NULL ? m->kind : kind_of_anonymous(app, target)) == PLUG_MOUNT_SCRATCH;
}

bool plug_mounts_overlap(const struct plug_mount *a, const struct plug_mount *b)
{
    if (a->kind == PLUG_MOUNT_HOST_PATH && b->kind == PLUG_MOUNT_HOST_PATH) {
        return lies_in(a->source, b->source) || lies_in(b->source, a->source);
    }
    bool are_alike = plug_mount_is_persistent(a) ? plug_mount_is_persistent(b)
                                                 : a->is_shared && a->kind == b->kind;
    return are_alike && strcmp(a->owner, b->owner) == 0 &&
           strcmp(a->source, b->source) == 0 &&
           (lies_in(a->subpath, b->subpath) || lies_in(b->subpath, a->subpath));
}

bool plug_mount_is_persistent(const struct plug_mount *m)
{
    return m->kind == PLUG_MOUNT_DATA || m->kind == PLUG_MOUNT_PROJECT_FILES ||
           m->kind == PLUG_MOUNT_PIN;
}

bool plug_mount_writes_to_host(const struct plug_mount *m)
{
    return m->is_writable &&
           (m->kind == PLUG_MOUNT_UNKNOWN || m->kind == PLUG_MOUNT_HOST_PATH ||
            m->kind == PLUG_MOUNT_SYSTEM || m->kind == PLUG_MOUNT_ENGINE_VOLUME);
}

bool plug_mount_keeps_data(const struct plug_mount *m)
{
    if (m->kind == PLUG_MOUNT_DATA || m->kind == PLUG_MOUNT_EXTERNAL) {
        return m->is_writable;
    }
    return m->kind != PLUG_MOUNT_SYSTEM && plug_mount_writes_to_host(m);
}

bool plug_mount_needs_its_host(const struct plug_mount *m)
{
    if (m->kind == PLUG_MOUNT_ANONYMOUS || m->kind == PLUG_MOUNT_SANDBOX) {
        return m->is_writable;
    }
    return m->kind == PLUG_MOUNT_ENGINE_VOLUME || plug_mount_writes_to_host(m);
}

bool plug_has_mount(const struct mu_app *app, bool (*test)(const struct plug_mount *m))
{
    PLUG_AUTO_MOUNTS all = plug_mounts_of(app);
    for (size_t i = 0; i < all.count; i++) {
        if (test(&all.v[i])) {
            return true;
        }
    }
    return false;
}
