/* See holders.h. */
#include "cli/translate/holders.h"

#include <math.h>
#include <string.h>

#include <muster/network.h>

#include "apps/image_repository.h"
#include "base/alloc.h"
#include "cli/described.h"
#include "cli/fields.h"
#include "cli/translate/names/project_name.h"
#include "cli/translate/names/volume_keys.h"
#include "cli/translate/stores.h"
#include "cli/translate/values.h"
#include "containers/compose_labels.h"

/* NOLINTBEGIN(bugprone-macro-parentheses): `store` is being declared */
#define EACH_STORE(store, all)                                                           \
    for (struct cmp_store *store = (all)->stores; (store) != NULL;                       \
         (store) = (store)->next)
/* NOLINTEND(bugprone-macro-parentheses) */

/* The services that must run on one host. */
struct tied_set {
    bool has[CMP_SERVICES_MAX];
    const char *host, *because; /* NULL: none is known yet */
    const char *holder;
};

static json_t *stored_app(const struct cmp_apps *all, const char *id)
{
    return cli_find(all->cluster->apps, "id", id);
}

static bool is_holder(const json_t *app)
{
    return json_is_true(json_object_get(app, "holdsOnly"));
}

static struct cmp_app *service_with_id(const struct cmp_apps *all, const char *id)
{
    for (size_t i = 0; i < all->count; i++) {
        if (strcmp(all->v[i].id, id) == 0) {
            return &all->v[i];
        }
    }
    return NULL;
}

static bool is_inactive(const struct cmp_apps *all, const char *id)
{
    CMP_EACH(service, all->inactive)
    {
        const char *name = cmp_app_name(all->r, service->text);
        if (name != NULL && strcmp(name, strrchr(id, '/') + 1) == 0) {
            return true;
        }
    }
    return false;
}

bool cmp_has_left_file(const struct cmp_apps *all, const char *id)
{
    const json_t *app = stored_app(all, id);
    return app != NULL && !is_holder(app) && service_with_id(all, id) == NULL &&
           !is_inactive(all, id);
}

/* The only service that uses the store, if it can have a volume. */
static struct cmp_app *only_user(const struct cmp_apps *all,
                                 const struct cmp_store *store)
{
    struct cmp_app *only = NULL;
    for (size_t i = 0; i < all->count; i++) {
        if (store->users[i] && (only != NULL || all->v[i].is_job)) {
            return NULL;
        }
        only = store->users[i] ? &all->v[i] : only;
    }
    return only;
}

static bool is_private_to(const struct cmp_apps *all, const struct cmp_store *store)
{
    const struct cmp_app *only = only_user(all, store);
    return only != NULL && store->owner != NULL && strcmp(store->owner, only->id) == 0;
}

/* A home that has only dropped volumes does not tell where the app runs. */
static bool has_home(const struct cmp_apps *all, const char *id)
{
    size_t i;
    const json_t *row;
    json_array_foreach (all->cluster->volumes, i, row) {
        if (cmp_is_home_of(row, id) && !cli_is(row, "state", "dropped")) {
            return true;
        }
    }
    return false;
}

/* ---- owners ---- */

static void warn_of_kept_data(struct cmp_apps *all, const struct cmp_store *store)
{
    size_t i;
    const json_t *row;
    json_array_foreach (all->cluster->volumes, i, row) {
        if (cli_is(row, "state", "kept") && cli_is(row, "path", store->name)) {
            cmp_warn(all->r, store->at,
                     "'%s' starts empty, but %s keeps its deleted data. "
                     "'muster volume restore %s' brings it back.",
                     store->shown, cli_text(row, "host"), cli_text(row, "id"));
        }
    }
}

/* Such replicas cannot be on one host. Under Swarm, each has the volume of its host. */
bool cmp_must_spread(const struct cmp_app *a)
{
    bool must = cmp_number(a->service, "deploy.placement.max_replicas_per_node", 0) > 0;
    CMP_EACH(rule, cmp_get(a->service, "x-muster.constraints"))
    {
        const char *op = rule->count > 1 ? rule->first->next->text : "";
        must |= strcmp(op, "UNIQUE") == 0 || strcmp(op, "MAX_PER") == 0 ||
                strcmp(op, "GROUP_BY") == 0;
    }
    return must;
}

/* As under Compose, replicas share a volume that has a name or a path. A service that
 * exists may rely on separate ones. */
static bool is_for_replicas(const struct cmp_apps *all,
                            const struct cmp_store *store,
                            const struct cmp_app *a)
{
    return cmp_replicas(a) > 1 && stored_app(all, a->id) == NULL &&
           store->separated_at == NULL && cmp_text(store->at, "source", "")[0] != '\0' &&
           !cmp_must_spread(a);
}

/* A service that writes the dump of its backup into the store must own it. */
static const struct cmp_app *find_dumper(const struct cmp_apps *all,
                                         const struct cmp_store *store)
{
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        const char *dump = cmp_text(a->service, "x-muster.backup.path", "");
        bool can_own = dump[0] == '/' && !a->is_job && cmp_replicas(a) <= 1;
        const char *innermost = "", *found = "";
        CMP_EACH(entry, can_own ? cmp_get(a->service, "volumes") : NULL)
        {
            const char *target = cmp_absolute(all->r, cmp_text(entry, "target", ""));
            if (strlen(target) > strlen(innermost) &&
                cmp_lies_in(cmp_absolute(all->r, dump), target)) {
                innermost = target;
                found = cmp_text(entry, "store", "");
            }
        }
        if (cmp_lies_in(found, store->name)) {
            return a;
        }
    }
    return NULL;
}

/* Leaves `owner` NULL if the store goes to a holder. */
/* NOLINTNEXTLINE(readability-function-cognitive-complexity): slightly over the limit */
static void choose_owner(struct cmp_apps *all, struct cmp_store *store)
{
    const json_t *keeper = cmp_store_keeper(
        all, store->replaced != NULL ? store->replaced : store->name, store->users);
    const struct cmp_app *only = only_user(all, store);
    /* A one-off run must move nothing. */
    bool has_one_off = false;
    for (size_t i = 0; i < all->count; i++) {
        has_one_off |= store->users[i] && all->v[i].original != NULL;
    }
    if (store->kind == MU_COMPOSE_PIN && !is_holder(keeper) &&
        !(has_one_off && keeper != NULL)) {
        /* A pin has no data, so it may change its app. Only a holder can be sent to the
         * host of a service that runs without a home. */
        bool can_own =
            only != NULL && cmp_replicas(only) <= 1 &&
            (keeper == NULL || cli_is(keeper, "id", only->id)) &&
            (has_home(all, only->id) ||
             json_array_size(json_object_get(stored_app(all, only->id), "tasks")) == 0);
        store->owner = can_own ? only->id : NULL;
        return;
    }
    if (keeper == NULL) {
        warn_of_kept_data(all, store);
    }
    if (keeper == NULL && only != NULL && !store->needs_holder &&
        is_for_replicas(all, store, only)) {
        store->needs_holder = true;
        cmp_note(
            all,
            json_sprintf(
                "The replicas of '%s' share '%s', and so one host. For a volume each, "
                "write "
                "'x-muster: {mounts: {%s: {shared: false}}}' before the first apply.",
                only->service->key, store->shown, cmp_text(store->at, "target", "")));
    }
    const struct cmp_app *first = only != NULL ? only : find_dumper(all, store);
    store->owner = keeper != NULL                          ? cli_text(keeper, "id")
                   : first != NULL && !store->needs_holder ? first->id
                                                           : NULL;
    const struct cmp_app *owner =
        store->owner != NULL ? service_with_id(all, store->owner) : NULL;
    if (store->separated_at != NULL && (owner == NULL || owner != only)) {
        cmp_error(all->r, store->separated_at,
                  "'%s' cannot be separated, because it is shared already, or has the "
                  "project's files. "
                  "Mount a volume with a new name in only this service.",
                  store->shown);
    }
    if (owner == NULL || (cmp_replicas(owner) <= 1 && !cmp_is_global(owner))) {
        return;
    }
    if (owner != only || store->needs_holder) {
        cmp_error(all->r, store->at,
                  "'%s' belongs to the instances of '%s', so it can be shared only while "
                  "that service has one. Mount a volume with a new name, and bring the "
                  "data over with 'muster volume copy'.",
                  store->shown, owner->service->key);
    } else if (cmp_text(store->at, "source", "")[0] != '\0' &&
               store->separated_at == NULL) {
        cmp_warn(all->r, store->at,
                 "Each instance of '%s' gets its own volume '%s'. They share no files, "
                 "unless a new volume has 'x-muster: {mounts: {%s: {shared: true}}}'.",
                 owner->service->key, store->shown, cmp_text(store->at, "target", ""));
    }
}

static bool
is_in_set(const struct cmp_apps *all, const struct cmp_store *store, const bool *set)
{
    for (size_t i = 0; i < all->count; i++) {
        if (set[i] && (store->users[i] || (store->owner != NULL &&
                                           strcmp(store->owner, all->v[i].id) == 0))) {
            return true;
        }
    }
    return false;
}

static void grow_set(const struct cmp_apps *all, bool *set)
{
    for (bool has_grown = true; has_grown;) {
        has_grown = false;
        EACH_STORE(store, all)
        {
            bool is_in = is_in_set(all, store, set);
            for (size_t i = 0; is_in && i < all->count; i++) {
                bool joins = store->users[i] || (store->owner != NULL &&
                                                 strcmp(store->owner, all->v[i].id) == 0);
                has_grown |= joins && !set[i];
                set[i] |= joins;
            }
        }
    }
}

static void
meet_host(struct cmp_apps *all, struct tied_set *set, const char *host, const char *id)
{
    if (set->host == NULL) {
        set->host = host;
        set->because = id;
    } else if (strcmp(set->host, host) != 0) {
        cmp_error(
            all->r, NULL,
            "The file ties services to one host, but %s has its data on %s, and %s "
            "on %s. Save one side with 'muster volume copy', delete it with 'muster "
            "app delete', apply the file, and copy the data back. If all hosts "
            "share an absolute path, make it 'anywhere' in 'x-muster.mounts'.",
            set->because, set->host, id, host);
    }
}

static void meet_homes(struct cmp_apps *all, struct tied_set *set, const char *id)
{
    size_t i;
    const json_t *row;
    json_array_foreach (all->cluster->volumes, i, row) {
        if (cmp_is_home_of(row, id) && cli_text(row, "host")[0] != '\0') {
            meet_host(all, set, cli_text(row, "host"), id);
        }
    }
}

/* The data of an absolute path lies where its services run today. */
static void
meet_pin(struct cmp_apps *all, struct tied_set *set, const struct cmp_store *store)
{
    const json_t *task, *keeper = cmp_store_keeper(all, store->name, store->users);
    if (keeper != NULL) {
        meet_homes(all, set, cli_text(keeper, "id"));
    }
    for (size_t i = 0, k; i < all->count; i++) {
        const json_t *app = store->users[i] ? stored_app(all, all->v[i].id) : NULL;
        json_array_foreach (json_object_get(app, "tasks"), k, task) {
            meet_host(all, set, cli_text(task, "host"), all->v[i].id);
        }
    }
}

static const char *name_new_holder(struct cmp_apps *all)
{
    for (unsigned n = 1;; n++) {
        const char *id =
            n == 1 ? mu_arena_printf(&all->r->arena, "%s/volumes", all->group)
                   : mu_arena_printf(&all->r->arena, "%s/volumes-%u", all->group, n);
        bool is_taken = stored_app(all, id) != NULL || service_with_id(all, id) != NULL ||
                        is_inactive(all, id);
        EACH_STORE(store, all)
        {
            is_taken |= store->owner != NULL && strcmp(store->owner, id) == 0;
        }
        if (!is_taken) {
            return id;
        }
    }
}

static void settle_set(struct cmp_apps *all, struct tied_set *set)
{
    bool is_tied = false;
    EACH_STORE(store, all)
    {
        if (!is_in_set(all, store, set->has) || is_private_to(all, store)) {
            continue;
        }
        is_tied = true;
        if (store->owner != NULL) {
            meet_homes(all, set, store->owner);
            if (set->holder == NULL && is_holder(stored_app(all, store->owner))) {
                set->holder = store->owner;
            }
        } else if (store->kind == MU_COMPOSE_PIN) {
            meet_pin(all, set, store);
        }
    }
    for (size_t i = 0; is_tied && i < all->count; i++) {
        if (set->has[i] && has_home(all, all->v[i].id)) {
            meet_homes(all, set, all->v[i].id);
        }
    }
    EACH_STORE(store, all)
    {
        if (store->owner != NULL || !is_in_set(all, store, set->has)) {
            continue;
        }
        set->holder = set->holder != NULL ? set->holder : name_new_holder(all);
        store->owner = set->holder;
        if (set->host != NULL && !has_home(all, set->holder)) {
            cmp_json_set(all->out->holder_hosts, set->holder, json_string(set->host));
        }
    }
}

/* ---- the definitions ---- */

static void put_volume(struct cmp_apps *all, json_t *app, const struct cmp_store *store)
{
    const json_t *stored = json_object_get(
        cmp_stored_volume(stored_app(all, store->owner), store->name), "persistent");
    double usual_mb = cmp_store_usual_mb(all, store, cli_number(stored, "size"));
    double mb = ceil(cmp_number(store->settings, "size", usual_mb * 1048576) / 1048576);
    if (mb < 2) {
        cmp_error(all->r, store->settings,
                  "This 'size' is too small. Give it a unit, as in 500m or 10g.");
    }
    json_t *persistent =
        store->settings != NULL ? cmp_json_merge(NULL, store->settings) : json_object();
    cmp_json_set(persistent, "size", cmp_json_number(mb));
    cmp_json_add(json_object_get(app, "container"), "volumes",
                 json_pack("{ssssso}", "containerPath", store->name, "mode", "RW",
                           "persistent", persistent));
    CMP_EACH(label, store->labels)
    {
        cmp_json_set(json_object_get(app, "labels"), label->key,
                     json_string(label->text));
    }
}

static void write_users(struct cmp_apps *all, const struct cmp_store *store)
{
    for (struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        if (strcmp(a->id, store->owner) == 0) {
            put_volume(all, a->json, store);
            a->has_persistent_volume = true;
        } else if (store->users[a - all->v]) {
            cmp_json_add(a->json, "borrows",
                         json_pack("{ssssss}", "containerPath", store->name, "app",
                                   store->owner, "volume", store->name));
            /* A renamed database must stop before its successor opens the files. */
            if (!a->is_job && cmp_has_left_file(all, store->owner) &&
                cli_find(json_object_get(a->json, "borrows"), "app", store->owner) ==
                    cli_find(json_object_get(a->json, "borrows"), "volume",
                             store->name)) {
                cmp_json_add(a->json, "dependencies", json_string(store->owner));
            }
        }
        if (store->users[a - all->v] && store->folder != NULL) {
            cmp_json_set(store->folder, "app", json_string(store->owner));
            cmp_json_add(store->folder, "services", json_string(a->id));
        }
    }
}

static const char *first_id_of(const json_t *app)
{
    const char *first = cli_text(json_object_get(app, "labels"), PLUG_LABEL_FIRST_ID);
    return first[0] != '\0' ? first : cli_text(app, "id");
}

/* How much the stored app resembles `a` as a user of the store. 0: not at all. */
static int rank_former_user(const json_t *app,
                            const struct cmp_app *a,
                            const struct cmp_store *store)
{
    if (!cli_is(app, "id", store->owner) &&
        cli_find(json_object_get(app, "borrows"), "volume", store->name) == NULL) {
        return 0;
    }
    const json_t *container = json_object_get(app, "container");
    const char *image = cmp_text(a->service, "image", "");
    const char *former = cli_text(json_object_get(container, "docker"), "image");
    bool has_image = plug_is_same_image_repository(image, former);
    const json_t *mount =
        cli_find(json_object_get(container, "volumes"), "hostPath", store->name);
    bool was_first =
        cli_is(app, "id", store->owner) || !cli_is(app, "id", first_id_of(app));
    return 4 * has_image + 2 * !cli_is(mount, "mode", "RO") + was_first;
}

/* The app that has used this store as `a` does, before its service left the file. A
 * sidecar may have left too. NULL if there is none, or if several are equally likely. */
static const json_t *find_former_user(const struct cmp_apps *all,
                                      const struct cmp_app *a,
                                      const struct cmp_store *store)
{
    size_t i;
    const json_t *app, *best = NULL;
    int best_rank = 0;
    json_array_foreach (all->cluster->apps, i, app) {
        int rank = cmp_has_left_file(all, cli_text(app, "id"))
                       ? rank_former_user(app, a, store)
                       : 0;
        if (rank > best_rank) {
            best = app;
            best_rank = rank;
        } else if (rank == best_rank &&
                   strcmp(first_id_of(app), first_id_of(best)) != 0) {
            best = NULL;
        }
    }
    return best;
}

/* A new service counts as renamed if it alone takes over the data of one that has left.
 */
static const json_t *find_predecessor(const struct cmp_apps *all, const struct cmp_app *a)
{
    EACH_STORE(store, all)
    {
        if (store->owner == NULL || only_user(all, store) != a ||
            json_is_true(json_object_get(store->folder, "readOnly"))) {
            continue;
        }
        const json_t *former = find_former_user(all, a, store);
        if (former != NULL) {
            return former;
        }
    }
    return NULL;
}

/* Programs such as RabbitMQ store their data under the container's host name, which the
 * agent derives from this label. */
static void label_first_id(const struct cmp_apps *all, struct cmp_app *a)
{
    const json_t *stored = stored_app(all, a->id);
    const json_t *source = stored != NULL ? stored : find_predecessor(all, a);
    json_t *first =
        json_object_get(json_object_get(source, "labels"), PLUG_LABEL_FIRST_ID);
    if (first == NULL && stored == NULL) {
        first = json_object_get(source, "id");
    }
    if (first != NULL) {
        cmp_json_set(json_object_get(a->json, "labels"), PLUG_LABEL_FIRST_ID,
                     json_incref(first));
    }
}

void cmp_holders_plan(struct cmp_apps *all)
{
    bool is_settled[CMP_SERVICES_MAX] = {0};
    EACH_STORE(store, all)
    {
        choose_owner(all, store);
    }
    for (size_t i = 0; i < all->count; i++) {
        struct tied_set set = {0};
        if (is_settled[i]) {
            continue;
        }
        set.has[i] = true;
        grow_set(all, set.has);
        settle_set(all, &set);
        for (size_t k = 0; k < all->count; k++) {
            is_settled[k] |= set.has[k];
        }
    }
    EACH_STORE(store, all)
    {
        if (store->owner != NULL) {
            write_users(all, store);
        }
    }
    for (struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        cmp_volume_keys_write(all, a, a->json);
        label_first_id(all, a);
    }
}

/* The holder must be on a host that each of its services accepts. */
static void put_needs(json_t *holder, const struct cmp_app *a)
{
    size_t i, k;
    json_t *rule, *known;
    const json_t *run = json_object_get(a->json, "run");
    if (a->is_private) {
        cmp_json_set(
            holder, "networks",
            json_pack("[{ssss}]", "mode", "container", "name", MU_PRIVATE_NETWORK));
    }
    json_array_foreach (
        json_object_get(a->is_job ? json_object_get(run, "placement") : a->json,
                        "constraints"),
        i, rule) {
        json_auto_t *list =
            a->is_job ? json_pack("[sss]", cli_text(rule, "attribute"),
                                  cli_text(rule, "operator"), cli_text(rule, "value"))
                      : json_incref(rule);
        const char *op = json_string_value(json_array_get(list, 1));
        bool is_new = op != NULL && json_array_size(list) == 3 &&
                      (strstr(op, "LIKE") != NULL || strcmp(op, "IS") == 0 ||
                       strcmp(op, "CLUSTER") == 0);
        json_array_foreach (json_object_get(holder, "constraints"), k, known) {
            is_new = is_new && !json_equal(known, list);
        }
        if (is_new) {
            cmp_json_add(holder, "constraints", json_incref(list));
        }
    }
}

/* Whether a stored app or job borrows the volume, and this command leaves it as it is. */
static bool
is_lent_to_others(const struct cmp_apps *all, const char *id, const char *name)
{
    const json_t *const lists[] = {all->cluster->apps, all->cluster->jobs};
    for (size_t k = 0, i; k < MU_COUNT_OF(lists); k++) {
        const json_t *stored;
        json_array_foreach (lists[k], i, stored) {
            const struct cmp_app *a = service_with_id(all, cli_text(stored, "id"));
            const json_t *run = json_object_get(stored, "run");
            const json_t *borrows =
                json_object_get(run != NULL ? run : stored, "borrows");
            if ((a == NULL || a->is_left_out) &&
                cli_is(cli_find(borrows, "volume", name), "app", id)) {
                return true;
            }
        }
    }
    return false;
}

/* A retired app has neither ports nor names, which its successor may have taken. */
static json_t *begin_lender(struct cmp_apps *all, const char *id)
{
    const json_t *stored = stored_app(all, id);
    json_t *app = json_pack("{sss{ss}s{ss}}", "id", id, "container", "type", "DOCKER",
                            "labels", CMP_LABEL_HOLDER, "true");
    const char *label;
    json_t *value;
    json_object_foreach (json_object_get(stored, "labels"), label, value) {
        if (cmp_begins(label, CMP_LABEL_PATH) ||
            strcmp(label, PLUG_LABEL_FIRST_ID) == 0) {
            cmp_json_set(json_object_get(app, "labels"), label, json_incref(value));
        }
    }
    cmp_volume_keys_write(all, NULL, app);
    cmp_project_name_write(all, stored, app);
    if (!cmp_has_left_file(all, id)) {
        cmp_json_set(app, "holdsOnly", json_true());
        return app;
    }
    const json_t *docker =
        json_object_get(json_object_get(stored, "container"), "docker");
    cmp_json_set(json_object_get(app, "container"), "docker",
                 json_pack("{ss}", "image", cli_text(docker, "image")));
    cmp_json_set(app, "instances", json_integer(0));
    (void)json_object_set(app, "role", json_object_get(stored, "role"));
    (void)json_object_set(app, "cpus", json_object_get(stored, "cpus"));
    (void)json_object_set(app, "mem", json_object_get(stored, "mem"));
    cmp_json_set(app, "portDefinitions", json_array());
    /* The default is the host's network, which only an admin may use. */
    cmp_json_set(app, "networks", json_pack("[{ss}]", "mode", "none"));
    if (cli_is_volume_owner(stored)) {
        /* Its stored label must not show as a change. This fails if it has none. */
        (void)json_object_set(
            json_object_get(app, "labels"), PLUG_LABEL_IMAGE_ID,
            json_object_get(json_object_get(stored, "labels"), PLUG_LABEL_IMAGE_ID));
    } else {
        cmp_note(all,
                 json_sprintf("%s is no longer in the file. It stops, and stays with 0 "
                              "instances, because other services use its volumes.",
                              id));
    }
    return app;
}

static json_t *write_lender(struct cmp_apps *all, const char *id)
{
    json_t *app = begin_lender(all, id), *volume;
    bool is_old = cmp_has_left_file(all, id), set[CMP_SERVICES_MAX] = {0};
    size_t i;
    EACH_STORE(store, all)
    {
        if (store->owner != NULL && strcmp(store->owner, id) == 0) {
            put_volume(all, app, store);
            for (i = 0; i < all->count; i++) {
                set[i] |= store->users[i];
            }
        }
    }
    for (i = 0; i < all->count && !is_old; i++) {
        if (set[i]) {
            put_needs(app, &all->v[i]);
        }
    }
    json_array_foreach (
        json_object_get(json_object_get(stored_app(all, id), "container"), "volumes"), i,
        volume) {
        const char *name = cli_text(volume, "containerPath");
        if (json_object_get(volume, "persistent") != NULL &&
            cmp_stored_volume(app, name) == NULL &&
            (is_old || is_lent_to_others(all, id, name))) {
            cmp_json_add(json_object_get(app, "container"), "volumes",
                         json_incref(volume));
        }
    }
    return app;
}

/* Services that share data run on one host. If their constraints name different hosts,
 * the release would wait for ever. */
static void check_named_hosts(struct cmp_apps *all)
{
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        if (a->named_host == NULL || cmp_replicas(a) == 0) {
            continue;
        }
        bool set[CMP_SERVICES_MAX] = {0};
        set[a - all->v] = true;
        grow_set(all, set);
        for (const struct cmp_app *b = a + 1; b < all->v + all->count; b++) {
            if (set[b - all->v] && b->named_host != NULL && cmp_replicas(b) > 0 &&
                strcmp(a->named_host, b->named_host) != 0) {
                cmp_error(
                    all->r, cmp_get(b->service, "deploy.placement.constraints"),
                    "'%s' must run on %s, and '%s' on %s, but shared volumes or paths "
                    "tie "
                    "them to one host. Name the same host, or give each service its own "
                    "volume. "
                    "If each host has its own directory at an absolute path, make that "
                    "mount 'anywhere' in 'x-muster.mounts'.",
                    a->service->key, a->named_host, b->service->key, b->named_host);
                return;
            }
        }
    }
}

void cmp_holders_write(struct cmp_apps *all, json_t *group)
{
    check_named_hosts(all);
    EACH_STORE(store, all)
    {
        const char *id = store->owner;
        if (id != NULL && cli_find(json_object_get(group, "apps"), "id", id) == NULL &&
            (is_holder(stored_app(all, id)) || !is_inactive(all, id))) {
            cmp_json_add(group, "apps", write_lender(all, id));
        }
    }
}

/* A retired owner (apps/applying/owners.h) that goes to a host where its service fits. */
static json_t *write_forerunner(struct cmp_apps *all, const struct cmp_app *a)
{
    static const char *const needs[] = {"role", "cpus", "mem", "borrows"};
    json_t *app = write_lender(all, a->id),
           *container = json_object_get(app, "container");
    (void)json_object_del(app, "holdsOnly");
    cmp_json_set(app, "instances", json_integer(0));
    cmp_json_set(app, "portDefinitions", json_array());
    cmp_json_set(container, "docker",
                 json_pack("{ss}", "image", cli_text(a->docker, "image")));
    for (size_t i = 0; i < MU_COUNT_OF(needs); i++) {
        /* This fails if the service lacks the field. */
        (void)json_object_set(app, needs[i], json_object_get(a->json, needs[i]));
    }
    return app;
}

void cmp_holders_isolate(struct cmp_apps *all, json_t *group, json_t *out_withheld)
{
    if (!all->is_private) {
        cmp_error(all->r, NULL,
                  "Without the private network, only a service's first start creates its "
                  "volumes. Run 'muster compose up -d' and 'muster compose stop' first.");
        return;
    }
    json_t *owners = json_array();
    EACH_STORE(store, all)
    {
        const struct cmp_app *a = service_with_id(all, store->owner);
        /* Replicas with a volume each must not begin with different data. */
        bool is_single = a == NULL || (cmp_replicas(a) <= 1 && !cmp_is_global(a));
        if (is_single && cli_find(owners, "id", store->owner) == NULL &&
            (a != NULL || cli_find(json_object_get(group, "apps"), "id", store->owner))) {
            (void)json_array_append_new(owners, a != NULL
                                                    ? write_forerunner(all, a)
                                                    : write_lender(all, store->owner));
        }
    }
    for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
        cmp_json_set(out_withheld, a->service->key, json_incref(a->json));
    }
    size_t i, k;
    json_t *app, *volume;
    json_array_foreach (owners, i, app) {
        json_array_foreach (json_object_get(json_object_get(app, "container"), "volumes"),
                            k, volume) {
            /* An empty volume must not become the latest backup. Few have the field. */
            (void)json_object_del(json_object_get(volume, "persistent"), "backup");
        }
    }
    cmp_json_set(group, "apps", owners);
    (void)json_object_del(group, "jobs"); /* it may be absent */
}
