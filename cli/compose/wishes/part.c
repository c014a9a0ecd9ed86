/* See part.h. */
#include "cli/compose/wishes/part.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/compose/stores.h"
#include "cli/fields.h"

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

static void cut_secrets(const struct cmp_apps *all)
{
    const char *name;
    json_t *value;
    void *next;
    json_object_foreach_safe (all->out->secrets, next, name, value) {
        bool is_used = false;
        for (size_t i = 0; i < all->count; i++) {
            is_used |= !all->v[i].is_left_out && uses_secret(&all->v[i], name);
        }
        if (!is_used) {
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

/* A folder has the files of its services' version (cli/apply/README.md). So the
 * leader would take back what comes for a job alone. */
static bool
is_folder_sent(const struct cmp_apps *all, const json_t *folder, bool takes_released)
{
    size_t i;
    const json_t *id;
    bool has_job = false;
    json_array_foreach (json_object_get(folder, "services"), i, id) {
        const struct cmp_app *a = part_with_id(all, json_string_value(id));
        if (a != NULL && !a->is_left_out && !a->is_job) {
            return true;
        }
        has_job |= a != NULL && !a->is_left_out;
    }
    if (has_job && !takes_released && has_unreleased_files(folder)) {
        cmp_error(all->r, NULL,
                  "%s has changed since the release of the services that mount it. "
                  "Release them first with 'muster compose up -d', or add --no-build to "
                  "use its released files and the released image.",
                  cli_text(folder, "folder"));
    }
    return has_job && json_object_size(json_object_get(folder, "before")) == 0;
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

void cmp_part_cut(struct cmp_apps *all,
                  const struct cmp_wishes *wishes,
                  json_t *group,
                  json_t *kept)
{
    bool is_whole = true;
    for (size_t i = 0; i < all->count; i++) {
        is_whole = is_whole && !all->v[i].is_left_out;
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
