/* See derive.h. */
#include "apps/compose/derive.h"

#include <muster/compose_source.h>

#include "apps/compose/volumes.h"
#include "apps/compose_service.h"
#include "base/alloc.h"

/* ---- mounts ---- */

static bool is_entry_of(const struct mu_compose_mount *e, const struct plug_mount *m)
{
    if (!plug_is_same_path(e->target, m->target)) {
        return false;
    }
    if (plug_mount_is_persistent(m)) {
        return e->volume != NULL && strcmp(e->volume, m->source) == 0;
    }
    /* A client need not repeat a source that the definition has. */
    return e->volume == NULL && (e->source == NULL || strcmp(e->source, m->source) == 0);
}

struct mu_compose_mount *plug_compose_entry(const struct mu_compose *c,
                                            const struct plug_mount *m)
{
    for (size_t i = 0; c != NULL && i < c->mount_count; i++) {
        if (is_entry_of(&c->mounts[i], m)) {
            return &c->mounts[i];
        }
    }
    return NULL;
}

bool plug_compose_has_writer(const struct mu_compose_mount *e, const char *name)
{
    for (size_t i = 0; e != NULL && i < e->writers.count; i++) {
        if (strcmp(e->writers.v[i], name) == 0) {
            return true;
        }
    }
    return false;
}

void plug_compose_add_writer(struct mu_compose_mount *e, const char *name)
{
    if (!plug_compose_has_writer(e, name)) {
        mu_strings_add(&e->writers, name);
    }
}

static bool knows_volume(const struct mu_compose *c, const char *volume)
{
    for (size_t i = 0; c != NULL && i < c->mount_count; i++) {
        if (c->mounts[i].volume != NULL && strcmp(c->mounts[i].volume, volume) == 0) {
            return true;
        }
    }
    return false;
}

static uint32_t kind_of_other_mount(const struct plug_mount *m)
{
    switch (m->kind) {
    case PLUG_MOUNT_EXTERNAL:
    case PLUG_MOUNT_ENGINE_VOLUME:
        return MU_COMPOSE_EXTERNAL;
    case PLUG_MOUNT_ANONYMOUS:
        return MU_COMPOSE_ANONYMOUS;
    case PLUG_MOUNT_SANDBOX:
    case PLUG_MOUNT_SCRATCH:
        return MU_COMPOSE_TEMPORARY;
    case PLUG_MOUNT_UNKNOWN:
    case PLUG_MOUNT_DATA:
    case PLUG_MOUNT_PROJECT_FILES:
    case PLUG_MOUNT_PIN:
    case PLUG_MOUNT_HOST_PATH:
    case PLUG_MOUNT_SYSTEM:
        break;
    }
    return MU_COMPOSE_HOST_PATH;
}

static uint32_t conventional_sharing(const struct mu_app *app,
                                     const struct plug_mounts *all,
                                     const struct plug_mount *m)
{
    if (m->is_borrowed) {
        bool is_stated = mu_pairs_get(&app->labels, PLUG_LABEL_WRITERS) != NULL;
        return is_stated ? MU_COMPOSE_SHARED : MU_COMPOSE_SINGLE;
    }
    /* In the private form, a path lacks a pin only if the file calls it `anywhere`. */
    bool is_anywhere = m->kind == PLUG_MOUNT_HOST_PATH && plug_has_private_form(app);
    for (size_t i = 0; i < all->count; i++) {
        is_anywhere = is_anywhere && all->v[i].kind != PLUG_MOUNT_PIN;
    }
    return is_anywhere ? MU_COMPOSE_ANYWHERE : MU_COMPOSE_SINGLE;
}

struct derivation {
    const struct mu_app *app, *earlier;
    struct plug_mounts mounts;
    struct mu_compose *out;
};

/* Writers that were allowed once stay allowed for the same data, so that a rollback or a
 * script can return to them. A client without descriptions cannot repeat `shared: false`.
 */
static void inherit_sharing(const struct mu_compose_mount *before,
                            bool is_described,
                            struct mu_compose_mount *e)
{
    if (before == NULL) {
        return;
    }
    for (size_t i = 0; i < before->writers.count; i++) {
        plug_compose_add_writer(e, before->writers.v[i]);
    }
    if (e->sharing == MU_COMPOSE_SINGLE &&
        (before->sharing == MU_COMPOSE_SHARED ||
         (before->sharing == MU_COMPOSE_SEPARATE && !is_described))) {
        e->sharing = before->sharing;
    }
}

const char *plug_compose_last_target(const struct mu_app *app, const char *volume)
{
    if (app == NULL) {
        return NULL;
    }
    const struct mu_compose *c = plug_is_volume_owner(app) ? app->compose : NULL;
    for (size_t i = 0; c != NULL && i < c->mount_count; i++) {
        const struct mu_compose_mount *e = &c->mounts[i];
        if (e->volume != NULL && strcmp(e->volume, volume) == 0 && e->target[0] == '/') {
            return e->target;
        }
    }
    for (size_t i = 0; i < app->volumes.count; i++) {
        const struct mu_volume *v = &app->volumes.v[i];
        mu_auto_free char *whole = mu_xasprintf("%s/.", volume);
        if (!v->read_only && v->host_path != NULL && strcmp(v->host_path, whole) == 0) {
            return v->container_path;
        }
    }
    return NULL;
}

/* A removed service may return with another path at the same target. */
static void keep_last_target(const struct derivation *d, struct mu_compose_mount *e)
{
    if (!d->out->only_owns_volumes || e->volume == NULL ||
        !plug_compose_is_relative(e->kind)) {
        return;
    }
    const char *target = plug_compose_last_target(d->earlier, e->volume);
    if (target != NULL) {
        mu_text_set(&e->target, target);
    }
}

static void derive_mount(const struct derivation *d, const struct plug_mount *m)
{
    const struct mu_compose_mount *stated = plug_compose_entry(d->app->compose, m);
    struct mu_compose_mount *e = mu_compose_add_mount(
        d->out, stated != NULL ? stated : &(struct mu_compose_mount){0});
    mu_text_set(&e->target, m->target);
    if (!plug_mount_is_persistent(m)) {
        /* The definition has these facts itself, so a description cannot change them. */
        e->kind = kind_of_other_mount(m);
        mu_text_set(&e->source, m->source[0] != '\0' ? m->source : NULL);
    } else if (stated == NULL) {
        bool inherits = !knows_volume(d->app->compose, m->source) && d->earlier != NULL &&
                        knows_volume(d->earlier->compose, m->source);
        const struct plug_volume_meaning meaning =
            plug_volume_meaning(inherits ? d->earlier : d->app, m->source);
        e->kind = meaning.kind;
        e->source = meaning.source != NULL
                        ? mu_xstrndup(meaning.source, meaning.source_len)
                        : NULL;
        e->volume = mu_xstrdup(m->source);
    }
    if (stated == NULL) {
        e->sharing = conventional_sharing(d->app, &d->mounts, m);
    }
    if (d->earlier != NULL) {
        inherit_sharing(plug_compose_entry(d->earlier->compose, m),
                        d->app->compose != NULL, e);
    }
    keep_last_target(d, e);
}

/* Only a description knows that a path has taken over the volume of another one. The path
 * must find it again after a time without a mount. */
static void keep_moved_paths(const struct mu_app *from, struct mu_compose *out)
{
    const struct mu_compose *c = from != NULL ? from->compose : NULL;
    for (size_t i = 0; c != NULL && i < c->mount_count; i++) {
        const struct mu_compose_mount *m = &c->mounts[i];
        if (plug_compose_is_relative(m->kind) && m->volume != NULL && m->source != NULL &&
            !knows_volume(out, m->volume) &&
            !plug_volume_is_named_after(m->volume, m->source)) {
            mu_compose_add_mount(out, &(struct mu_compose_mount){.kind = m->kind,
                                                                 .target = m->volume,
                                                                 .source = m->source,
                                                                 .volume = m->volume});
        }
    }
}

/* ---- names and ports ---- */

/* The value of a label that Docker Compose gives its containers, or NULL. */
static const char *engine_label(const struct mu_app *app, const char *start)
{
    for (size_t i = 0; i < app->parameters.count; i++) {
        const struct mu_pair *p = &app->parameters.v[i];
        if (strcmp(p->key, "label") == 0 && p->value != NULL &&
            strncmp(p->value, start, strlen(start)) == 0) {
            return p->value + strlen(start);
        }
    }
    return NULL;
}

#define ENGINE_PROJECT "com.docker.compose.project="
#define ENGINE_SERVICE "com.docker.compose.service="

static void derive_identity(const struct mu_app *app, struct mu_compose *out)
{
    const char *project = engine_label(app, ENGINE_PROJECT);
    const char *service = engine_label(app, ENGINE_SERVICE);
    const char *slash = app->id != NULL ? strrchr(app->id, '/') : NULL;
    if (service == NULL) {
        service = slash != NULL ? slash + 1 : "";
    }
    out->project = mu_xstrdup(
        project != NULL ? project : mu_pairs_get(&app->labels, PLUG_LABEL_PROJECT));
    out->service = plug_is_compose_service(app) ? mu_xstrdup(service) : NULL;
    out->only_owns_volumes = plug_is_volume_owner(app);
    out->is_private = plug_is_in_private_project(app);
    out->is_derived = true;
    for (size_t i = 0; i < app->mapping_count; i++) {
        const struct mu_app_port_mapping *m = &app->mappings[i];
        bool is_udp = m->protocol != NULL && strcmp(m->protocol, "udp") == 0;
        if (m->container_port != 0) {
            mu_compose_add_port(
                out, (struct mu_compose_port){(uint16_t)m->container_port, is_udp});
        }
    }
}

static void copy_identity(const struct mu_compose *from, struct mu_compose *out)
{
    out->project = mu_xstrdup(from->project);
    out->service = mu_xstrdup(from->service);
    out->directory = mu_xstrdup(from->directory);
    mu_compose_set_source(out, mu_compose_get_source(from));
    out->only_owns_volumes = from->only_owns_volumes;
    out->is_private = from->is_private;
    out->is_derived = from->is_derived;
    out->stops_before_jobs = from->stops_before_jobs;
    out->restarts_only_as_server = from->restarts_only_as_server;
    for (size_t i = 0; i < from->port_count; i++) {
        mu_compose_add_port(out, from->ports[i]);
    }
}

/* ---- the whole description ---- */

struct mu_compose *plug_compose_derive(const struct mu_app *app,
                                       const struct mu_app *earlier)
{
    if (!plug_is_of_compose(app)) {
        return app->compose != NULL ? mu_compose_create() : NULL;
    }
    struct derivation d = {app, earlier, plug_mounts_of(app), mu_compose_create()};
    if (app->compose != NULL) {
        copy_identity(app->compose, d.out);
    } else {
        derive_identity(app, d.out);
    }
    /* A client without descriptions, or a checkout without git, neither renames nor moves
     * the project.
     */
    const struct mu_compose *before = earlier != NULL ? earlier->compose : NULL;
    if (before != NULL && d.out->project == NULL) {
        d.out->project = mu_xstrdup(before->project);
    }
    if (before != NULL && d.out->directory == NULL) {
        d.out->directory = mu_xstrdup(before->directory);
    }
    /* No client can send a source back. Its seal tells whether it still applies. */
    if (mu_compose_get_source(d.out) == NULL) {
        mu_compose_set_source(d.out, mu_compose_get_source(before));
    }
    for (size_t i = 0; i < d.mounts.count; i++) {
        derive_mount(&d, &d.mounts.v[i]);
    }
    keep_moved_paths(app, d.out);
    keep_moved_paths(earlier, d.out);
    plug_mounts_release(&d.mounts);
    return d.out;
}

/* Since 0.2.0, the translation writes `resourceLimits`. The other signs came later, and
 * cover a file that removes that field with `x-muster`. */
static bool looks_translated(const struct mu_app *app)
{
    bool has_limits = app->limits.cpus_milli != 0 || app->limits.mem_milli != 0;
    return plug_is_volume_owner(app) || (app->container_type == MU_CONTAINER_DOCKER &&
                                         (has_limits || plug_is_in_private_project(app) ||
                                          engine_label(app, ENGINE_SERVICE) != NULL));
}

struct mu_compose *plug_compose_admit(const struct mu_app *app,
                                      const struct mu_app *earlier)
{
    bool was_of_compose = earlier != NULL && plug_is_of_compose(earlier);
    bool is_undescribed = app->compose == NULL || !plug_is_of_compose(app);
    if (!is_undescribed || was_of_compose || !plug_has_label_of_service(&app->labels) ||
        (app->compose == NULL && looks_translated(app))) {
        return plug_compose_derive(app, earlier);
    }
    return mu_compose_create(); /* so that nobody derives a service from the label */
}

bool plug_compose_is_certain(const struct mu_app *app)
{
    return plug_is_of_compose(app) &&
           ((app->compose != NULL && !app->compose->is_derived) || looks_translated(app));
}

bool plug_compose_is_news(const struct mu_app *app, const struct mu_app *stored)
{
    return app->compose != NULL && !app->compose->is_derived &&
           !mu_compose_equal(app->compose, stored->compose);
}

void plug_compose_retire(struct mu_app *app)
{
    mu_pairs_set(&app->labels, PLUG_LABEL_HOLDER, "true");
    struct mu_compose *c = plug_compose_derive(app, NULL);
    c->only_owns_volumes = true;
    mu_app_set_compose(app, c);
}
