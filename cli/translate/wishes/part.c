/* See part.h. */
#include "cli/translate/wishes/part.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/translate/carried.h"
#include "cli/translate/extension/schedule.h"
#include "cli/translate/stored/uses.h"
#include "cli/translate/stores.h"

static bool needs_service(const struct cmp_app *a, const char *name)
{
    bool needs = cmp_member(cmp_get(a->service, "depends_on"), name) != NULL;
    for (int i = 0; i < 2; i++) {
        CMP_EACH(entry, cmp_get(a->service, i == 0 ? "links" : "volumes_from"))
        {
            needs |= strcspn(entry->text, ":") == strlen(name) &&
                     cmp_begins(entry->text, name);
        }
    }
    return needs;
}

/* A release cannot do without its jobs, also with `skips_needs`. */
/* NOLINTNEXTLINE(misc-no-recursion): each service is visited once */
static void
choose_with_needs(struct cmp_apps *all, struct cmp_app *a, const struct cmp_wishes *w)
{
    a->is_left_out = false;
    for (struct cmp_app *other = all->v; other < all->v + all->count; other++) {
        if (!needs_service(a, other->service->key) || !other->is_left_out ||
            other == a->original ||
            (w->skips_needs && (!other->is_job || a->original != NULL))) {
            continue;
        }
        choose_with_needs(all, other, w);
        if (other->is_job) {
            (void)json_array_append_new(all->out->awaited_jobs, json_string(other->id));
        }
    }
}

void cmp_part_choose(struct cmp_apps *all, const struct cmp_wishes *wishes)
{
    for (size_t i = 0; i < all->count; i++) {
        all->v[i].is_left_out = wishes->service_count > 0;
    }
    for (size_t i = 0; i < wishes->service_count; i++) {
        struct cmp_app *a = cmp_app_find(all, wishes->services[i]);
        struct cmp_app *copy =
            wishes->one_off != NULL ? cmp_app_find(all, wishes->one_off) : NULL;
        if (a == NULL) {
            cmp_error(all->r, NULL, "There is no service '%s'.", wishes->services[i]);
        } else if (copy != NULL) {
            copy->original = a;
            choose_with_needs(all, copy, wishes);
        } else {
            choose_with_needs(all, a, wishes);
        }
    }
    for (size_t i = 0; i < all->count; i++) {
        all->v[i].is_left_out |= json_object_get(wishes->untouched, all->v[i].id) != NULL;
    }
}

static const struct cmp_app *part_with_id(const struct cmp_apps *all, const char *id)
{
    for (size_t i = 0; i < all->count; i++) {
        if (strcmp(all->v[i].id, id) == 0) {
            return &all->v[i];
        }
    }
    return NULL;
}

static const json_t *task_of_part(const struct cmp_app *a)
{
    return a->is_job ? json_object_get(a->json, "run") : a->json;
}

static bool uses_secret(const struct cmp_app *a, const char *name)
{
    const char *key;
    const json_t *secret;
    bool uses =
        cli_find(json_object_get(task_of_part(a), "files"), "secret", name) != NULL;
    json_object_foreach (json_object_get(task_of_part(a), "secrets"), key, secret) {
        uses |= cli_is(secret, "source", name);
    }
    return uses;
}

/* A service that a run starts may get a secret that nothing deployed has. Only a release
 * can join stored variables into a new secret. */
static bool may_run_store(const struct cmp_apps *all,
                          const char *name,
                          const json_t *value,
                          bool is_for_service)
{
    const struct cmp_stored_names *stored = all->r->stored;
    const json_t *row =
        stored != NULL ? stored->get(stored->arg, "/", name + strlen(all->group)) : NULL;
    bool is_deployed = json_array_size(json_object_get(row, "apps")) > 0 ||
                       json_array_size(json_object_get(row, "jobs")) > 0;
    return !is_deployed &&
           (is_for_service || (json_is_object(value) && cmp_stored_whole(value) == NULL));
}

static void cut_secrets(const struct cmp_apps *all)
{
    const char *name;
    json_t *value;
    void *next;
    all->out->run_secrets = json_object();
    json_object_foreach_safe (all->out->secrets, next, name, value) {
        bool is_used = false, is_for_service = false;
        for (const struct cmp_app *a = all->v; a < all->v + all->count; a++) {
            bool uses = !a->is_left_out && uses_secret(a, name);
            is_used |= uses;
            is_for_service |= uses && a->original == NULL;
        }
        bool is_withheld = is_used && all->one_off != NULL &&
                           !may_run_store(all, name, value, is_for_service);
        if (is_withheld) {
            (void)json_object_set(all->out->run_secrets, name, value);
        }
        if (!is_used || is_withheld) {
            (void)json_object_del(all->out->secrets, name);
        }
    }
}

static bool has_unreleased_files(const json_t *folder)
{
    const char *label;
    const json_t *hash;
    bool has = false;
    json_object_foreach (json_object_get(folder, "before"), label, hash) {
        has |=
            !json_equal(hash, json_object_get(json_object_get(folder, "labels"), label));
    }
    return has;
}

/* Whether the deployed service or job has other files in this folder. */
static bool
has_other_files(const struct cmp_apps *all, const struct cmp_app *a, const json_t *folder)
{
    const char *label;
    const json_t *hash, *labels = json_object_get(cmp_stored(all, a), "labels");
    json_object_foreach (json_object_get(folder, "labels"), label, hash) {
        const json_t *deployed = json_object_get(labels, label);
        if (deployed != NULL && !json_equal(deployed, hash)) {
            return true;
        }
    }
    return false;
}

/* A folder has the files of its services' version (cli/apply/README.md). So the
 * leader would take back what comes for a job alone. A run must not change the files of
 * the services and jobs that it leaves alone. */
static bool
is_folder_sent(const struct cmp_apps *all, const json_t *folder, bool takes_released)
{
    size_t i;
    const json_t *id;
    bool has_job = false, has_service = false, affects_others = false;
    json_array_foreach (json_object_get(folder, "services"), i, id) {
        const struct cmp_app *a = part_with_id(all, json_string_value(id));
        if (a != NULL && a->is_left_out) {
            /* A job without a schedule reads no files until somebody runs it. */
            bool may_read = !a->is_job || cmp_is_scheduled(a);
            affects_others |=
                may_read && all->one_off != NULL && has_other_files(all, a, folder);
        } else if (a != NULL) {
            has_job |= a->is_job;
            has_service |= !a->is_job;
        }
    }
    if (has_service && !affects_others) {
        return true;
    }
    if (has_service) {
        cmp_error(all->r, NULL,
                  "%s has changed since the release of the services that mount it, and "
                  "the run would start one of them. Release them first with 'muster "
                  "compose up -d', or add --no-deps and --no-build.",
                  cli_text(folder, "folder"));
    } else if (has_job && !takes_released &&
               (affects_others || has_unreleased_files(folder))) {
        cmp_error(all->r, NULL,
                  "%s has changed since the release of the services that mount it. "
                  "Release them first with 'muster compose up -d', or add --no-build to "
                  "use its released files and the released image.",
                  cli_text(folder, "folder"));
    }
    return has_job && !affects_others &&
           json_object_size(json_object_get(folder, "before")) == 0;
}

/* A one-off run leaves a holder alone that has all it needs. */
static bool is_lender_needed(const struct cmp_apps *all, const char *id)
{
    const json_t *loan, *stored = cli_find(all->cluster->apps, "id", id);
    bool is_needed = cli_find(all->out->folders, "app", id) != NULL;
    for (size_t i = 0, k; i < all->count; i++) {
        const struct cmp_app *a = &all->v[i];
        json_array_foreach (json_object_get(task_of_part(a), "borrows"), k, loan) {
            is_needed |= !a->is_left_out && cli_is(loan, "app", id) &&
                         (a->original == NULL ||
                          cmp_stored_volume(stored, cli_text(loan, "volume")) == NULL);
        }
    }
    return is_needed;
}

/* `kept` may be NULL. */
static void cut_list(const struct cmp_apps *all, json_t *list, json_t *kept)
{
    for (size_t i = json_array_size(list); i-- > 0;) {
        const char *id = cli_text(json_array_get(list, i), "id");
        const struct cmp_app *a = part_with_id(all, id);
        if (a != NULL ? !a->is_left_out && a->original == NULL
                      : is_lender_needed(all, id)) {
            continue;
        }
        (void)json_array_append_new(kept, a != NULL
                                              ? json_sprintf("%s/%s", all->group, a->name)
                                              : json_string(id));
        (void)json_array_remove(list, i);
    }
}

static void hold_back(const struct cmp_apps *all, const struct cmp_app *a, json_t *out)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", all->group, a->name);
    json_t *schedule = json_array_get(json_object_get(a->json, "schedules"), 0);
    if (json_object_get(a->json, "everyHost") != NULL ||
        json_object_get(a->json, "autoscale") != NULL) {
        cmp_error(all->r, a->service,
                  "'%s' cannot be created without a start, because its 'mode' or "
                  "'x-muster' decides its instances. Use 'up'.",
                  a->service->key);
    } else if (cli_integer(a->json, "instances") > 0) {
        (void)json_object_set(out, path, json_object_get(a->json, "instances"));
        cmp_json_set(a->json, "instances", json_integer(0));
    } else if (schedule != NULL && !json_is_false(json_object_get(schedule, "enabled"))) {
        (void)json_object_set_new(out, path, json_integer(1));
        cmp_json_set(schedule, "enabled", json_false());
    }
}

void cmp_part_cut(struct cmp_apps *all,
                  const struct cmp_wishes *wishes,
                  json_t *group,
                  json_t *kept)
{
    bool is_whole = true;
    for (size_t i = 0; i < all->count; i++) {
        is_whole = is_whole && !all->v[i].is_left_out;
        if (wishes->unstarted != NULL && !all->v[i].is_left_out) {
            hold_back(all, &all->v[i], wishes->unstarted);
        }
        if (all->v[i].original != NULL) {
            all->out->one_off = json_incref(all->v[i].json);
        }
    }
    if (is_whole) {
        return;
    }
    /* The apps borrow their definitions from these lists. */
    all->out->whole_apps = json_copy(json_object_get(group, "apps"));
    all->out->whole_jobs = json_copy(json_object_get(group, "jobs"));
    cut_secrets(all);
    json_t *folders = all->out->folders;
    for (size_t i = json_array_size(folders); i-- > 0;) {
        if (!is_folder_sent(all, json_array_get(folders, i), wishes->takes_released)) {
            (void)json_array_remove(folders, i);
        }
    }
    cut_list(all, all->out->repeatable_jobs, NULL);
    cut_list(all, json_object_get(group, "apps"), kept);
    cut_list(all, json_object_get(group, "jobs"), kept);
}
