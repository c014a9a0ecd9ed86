/* See description.h. */
#include "cli/translate/description.h"

#include <string.h>

#include "apps/compose/words.h"
#include "cli/described.h"
#include "cli/fields.h"
#include "cli/translate/starts/restarts.h"
#include "cli/translate/stores.h"
#include "cli/translate/values.h"

const char *cmp_description_directory(const struct cmp_apps *all)
{
    struct cmp_run *r = all->r;
    const char *folder = cmp_absolute(r, all->folder);
    char *top = mu_arena_strdup(&r->arena, strcmp(folder, "/") == 0 ? "" : folder);
    for (char *slash = top + strlen(top); slash != NULL; slash = strrchr(top, '/')) {
        MU_AUTO_BUF(real, CMP_TEXT_MAX);
        *slash = '\0';
        if (r->world->find(r->world->arg, mu_arena_printf(&r->arena, "%s/.git", top),
                           &real) != 0) {
            return mu_arena_printf(&r->arena, ".%s",
                                   folder[1] != '\0' ? folder + strlen(top) : "");
        }
    }
    return NULL;
}

/* ---- who writes to the same data ---- */

/* Names the data that an entry of `volumes` writes, as a path that may lie in another
 * one. NULL if no other service can reach the data. */
static const char *name_written_data(struct cmp_run *r, const struct cmp_node *entry)
{
    const char *store = cmp_text(entry, "store", NULL),
               *source = cmp_text(entry, "source", "");
    if (cmp_is(entry, "read_only", "true")) {
        return NULL;
    }
    if (store != NULL) {
        return cmp_absolute(r, mu_arena_printf(&r->arena, "/store/%s", store));
    }
    if (cmp_is(entry, "type", "bind") && source[0] == '/') {
        return cmp_absolute(
            r, mu_arena_printf(&r->arena, "/host%s", cmp_absolute(r, source)));
    }
    return cmp_is(entry, "type", "volume") && source[0] != '\0'
               ? mu_arena_printf(&r->arena, "/volume/%s", source)
               : NULL;
}

static bool writes_to(const struct cmp_app *a, const char *data)
{
    CMP_EACH(entry, cmp_get(a->service, "volumes"))
    {
        const char *own = cmp_text(entry, "written_data", NULL);
        if (own != NULL && (cmp_lies_in(own, data) || cmp_lies_in(data, own))) {
            return true;
        }
    }
    return false;
}

/* The file of a service whose profile is off is not read, so its stored mounts count. */
static bool may_write_unseen(const json_t *stored, const struct cmp_store *store)
{
    size_t i;
    const json_t *mount;
    json_array_foreach (json_object_get(cli_description(stored), "mounts"), i, mount) {
        uint32_t kind = cli_mount_kind(mount);
        if (store != NULL ? cli_is(mount, "volume", store->name)
                          : kind == MU_COMPOSE_HOST_PATH || kind == MU_COMPOSE_EXTERNAL) {
            return true;
        }
    }
    return false;
}

static void put_writers(const struct cmp_apps *all,
                        const struct cmp_app *a,
                        const char *data,
                        const struct cmp_store *store,
                        json_t *mount)
{
    struct cmp_run *r = all->r;
    struct cmp_node *names = cmp_new(r, CLI_NODE_MAP, a->service);
    for (const struct cmp_app *other = all->v; other < all->v + all->count; other++) {
        if (other != a && !other->is_job && writes_to(other, data)) {
            cmp_put_text(r, names, other->name, "");
        }
    }
    CMP_EACH(service, all->inactive)
    {
        const char *name = cmp_app_name(r, service->text);
        const char *id =
            mu_arena_printf(&r->arena, "%s/%s", all->group, name != NULL ? name : "");
        if (may_write_unseen(cli_find(all->cluster->apps, "id", id), store)) {
            cmp_put_text(r, names, name, "");
        }
    }
    cmp_sort(names, "");
    CMP_EACH(name, names)
    {
        cmp_json_add(mount, "writers", json_string(name->key));
    }
}

/* ---- mounts ---- */

static const struct cmp_store *find_store(const struct cmp_apps *all,
                                          const struct cmp_node *entry)
{
    const char *path = cmp_text(entry, "store", "");
    const struct cmp_store *store = all->stores;
    while (store != NULL && !cmp_lies_in(path, store->name)) {
        store = store->next;
    }
    return store;
}

static json_t *describe_store(const struct cmp_store *store, const char *target)
{
    return json_pack("{ss ss ss* ss}", "target", target, "kind",
                     plug_compose_kind_words()[store->kind], "source",
                     store->kind != MU_COMPOSE_ANONYMOUS ? store->shown : NULL, "volume",
                     store->name);
}

static uint32_t stated_sharing(const struct cmp_app *a,
                               const struct cmp_node *entry,
                               const struct cmp_store *store)
{
    const struct cmp_node *wish = cmp_wish(entry);
    if (cmp_is(wish, "kind", "anywhere")) {
        return MU_COMPOSE_ANYWHERE;
    }
    /* Each instance has its own copy of the volumes that its app owns. */
    if (store != NULL && store->owner != NULL && strcmp(store->owner, a->id) == 0) {
        return store->separated_at != NULL ? MU_COMPOSE_SEPARATE : MU_COMPOSE_SINGLE;
    }
    return cmp_replicas(a) > 1 || cmp_is(wish, "shared", "true") ? MU_COMPOSE_SHARED
                                                                 : MU_COMPOSE_SINGLE;
}

static void put_mounts(const struct cmp_apps *all, const struct cmp_app *a, json_t *out)
{
    CMP_EACH(entry, cmp_get(a->service, "volumes"))
    {
        const struct cmp_store *store = find_store(all, entry);
        const char *data = cmp_text(entry, "written_data", NULL);
        if (store == NULL && data == NULL) {
            continue;
        }
        const char *target = cmp_absolute(all->r, cmp_text(entry, "target", "/"));
        uint32_t kind =
            cmp_is(entry, "type", "bind") ? MU_COMPOSE_HOST_PATH : MU_COMPOSE_EXTERNAL;
        json_t *mount = store != NULL ? describe_store(store, target)
                                      : json_pack("{ss ss}", "target", target, "kind",
                                                  plug_compose_kind_words()[kind]);
        uint32_t sharing = stated_sharing(a, entry, store);
        if (data != NULL && sharing != MU_COMPOSE_SINGLE) {
            cmp_json_set(mount, "sharing",
                         json_string(plug_compose_sharing_words()[sharing]));
        }
        if (data != NULL && !a->is_job) {
            put_writers(all, a, data, store, mount);
        }
        cmp_json_add(out, "mounts", mount);
    }
}

/* Pins, and the volumes that an app only owns. `a` is NULL for a holder. */
static void put_unmounted(const struct cmp_apps *all,
                          const char *id,
                          const struct cmp_app *a,
                          json_t *out)
{
    for (const struct cmp_store *store = all->stores; store != NULL;
         store = store->next) {
        bool has = (a != NULL && store->users[a - all->v]) ||
                   (store->owner != NULL && strcmp(store->owner, id) == 0);
        if (has &&
            cli_find(json_object_get(out, "mounts"), "volume", store->name) == NULL) {
            cmp_json_add(out, "mounts", describe_store(store, store->name));
        }
    }
}

/* ---- the description ---- */

static json_t *begin_description(const struct cmp_apps *all, const char *directory)
{
    json_t *out = json_pack("{ss}", "project", all->project);
    /* JSON cannot hold every name of a directory. */
    (void)json_object_set_new(out, "directory",
                              directory != NULL ? json_string(directory) : NULL);
    return out;
}

static void
describe_service(const struct cmp_apps *all, const struct cmp_app *a, json_t *out)
{
    const struct cmp_app *named = a->original != NULL ? a->original : a;
    cmp_json_set(out, "service", json_string(named->service->key));
    if (all->is_private) {
        cmp_json_set(out, "private", json_true());
    }
    if (cmp_is(a->service, "deploy.update_config.order", "stop-first") &&
        json_object_get(json_object_get(a->json, "release"), "before") != NULL) {
        cmp_json_set(out, "stopsBeforeJobs", json_true());
    }
    for (size_t i = 0; i < a->ports.count; i++) {
        const struct cmp_port *port = &a->ports.v[i];
        if (!port->is_guessed) {
            cmp_json_add(out, "ports",
                         json_pack("{si so*}", "port", (int)port->number, "udp",
                                   port->is_udp ? json_true() : NULL));
        }
    }
    put_mounts(all, a, out);
    put_unmounted(all, a->id, a, out);
}

void cmp_description_write(struct cmp_apps *all, json_t *group)
{
    if (all->cluster->apps == NULL) {
        return;
    }
    const char *directory = cmp_description_directory(all);
    for (struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        CMP_EACH(entry, cmp_get(a->service, "volumes"))
        {
            const char *data = name_written_data(all->r, entry);
            if (data != NULL) {
                cmp_put_text(all->r, entry, "written_data", data);
            }
        }
    }
    for (struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        json_t *out = begin_description(all, directory);
        describe_service(all, a, out);
        cmp_restarts_describe(all, a, out);
        cmp_json_set(a->is_job ? json_object_get(a->json, "run") : a->json, "compose",
                     out);
    }
    size_t i;
    json_t *app;
    json_array_foreach (json_object_get(group, "apps"), i, app) {
        if (json_object_get(app, "compose") == NULL) {
            json_t *out = begin_description(all, directory);
            cmp_json_set(out, "onlyVolumes", json_true());
            put_unmounted(all, cli_text(app, "id"), NULL, out);
            cmp_json_set(app, "compose", out);
        }
    }
}
