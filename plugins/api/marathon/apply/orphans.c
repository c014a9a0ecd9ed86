/* See orphans.h. */
#include "apply/orphans.h"

#include "apply/codec_retired.h"
#include "apps/app_secrets.h"
#include "apps/applying/manual.h"
#include "apps/applying/owners.h"
#include "apps/compose/derive.h"
#include "apps/compose_service.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "services/traffic/public_ports.h"
#include "services/traffic/site.h"

/* A Compose file has no subgroups, so their services belong to other projects. */
static bool is_orphan(const struct mrt_plan *p, const struct mu_app *app)
{
    mu_auto_free char *project =
        plug_copy(app->id, (size_t)(strrchr(app->id, '/') - app->id));
    return app->pod == NULL && plug_is_compose_service(app) &&
           plug_compose_is_certain(app) && plug_texts_have(&p->named_groups, project) &&
           !plug_texts_have(&p->batch.kept, app->id);
}

bool mrt_orphan_is_retirable(const struct mrt_plan *p, const struct mu_app *app)
{
    return is_orphan(p, app) && app->disk_count > 0 && !plug_only_owns_volumes(app);
}

static bool has_public_port(const struct mu_app *app, const struct mu_exposed *e)
{
    for (size_t i = 0; e->public_port != 0 && i < app->exposed_count; i++) {
        if (app->exposed[i].public_port == e->public_port &&
            plug_exposes_udp(&app->exposed[i]) == plug_exposes_udp(e)) {
            return true;
        }
    }
    return false;
}

static bool shares_address(const struct mu_app *app, const struct mu_app *other)
{
    char name[PLUG_HOST_MAX + 1];
    bool does = false;
    for (size_t i = 0; i < app->exposed_count && !does; i++) {
        does = has_public_port(other, &app->exposed[i]);
        for (size_t n = 0; !does && plug_site_name(app, i, n, name); n++) {
            does = plug_has_domain(other, name, app->exposed[i].path);
        }
    }
    return does;
}

static const struct mrt_batch_app *find_claimant(const struct mrt_batch *b,
                                                 const struct mu_app *orphan)
{
    for (size_t i = 0; orphan->exposed_count > 0 && i < b->app_count; i++) {
        if (shares_address(orphan, b->apps[i].app)) {
            return &b->apps[i];
        }
    }
    return NULL;
}

static void refuse_claim(struct mrt_batch *b,
                         const struct mrt_batch_app *claimant,
                         const struct mu_app *orphan)
{
    mu_auto_free char *text = plug_format(
        "%s is not in the files, but still runs, and has a public port or domain that "
        "%s needs. To stop it, add --remove-orphans to 'muster compose up', or --prune "
        "to 'muster apply'. Its volumes stay.",
        orphan->id, claimant->app->id);
    mrt_batch_add_fault(b, claimant->path, "/expose", text);
}

/* Takes `app`. The batch stays sorted. */
static void insert_definition(struct mrt_batch *b, struct mu_app *app)
{
    b->apps = plug_grow(b->apps, b->app_count, &b->app_cap, sizeof(*b->apps));
    size_t at = b->app_count++;
    for (; at > 0 && strcmp(b->apps[at - 1].app->id, app->id) > 0; at--) {
        b->apps[at] = b->apps[at - 1];
    }
    b->apps[at] = (struct mrt_batch_app){.app = app, .path = plug_strdup("/definitions")};
}

void mrt_orphan_plan(struct mrt_plan *p, const struct mu_app *app)
{
    struct mrt_batch *b = &p->batch;
    if (!is_orphan(p, app) || mrt_batch_find(b, app->id) != NULL ||
        (p->prunes && app->disk_count == 0)) {
        return;
    }
    if (p->prunes && mrt_orphan_is_retirable(p, app)) {
        struct mu_app *owner = mrt_retired_create(app, b);
        if (owner != NULL) {
            insert_definition(b, owner);
            mu_strings_add(&p->retired, app->id);
        }
        return;
    }
    const struct mrt_batch_app *claimant = find_claimant(b, app);
    if (claimant != NULL && app->instances == 0) {
        struct mu_app *unexposed = mu_app_clone(app);
        mu_app_clear_exposed(unexposed);
        insert_definition(b, unexposed);
        mu_strings_add(&p->unexposed, app->id);
    } else if (claimant != NULL) {
        refuse_claim(b, claimant, app);
    }
}
