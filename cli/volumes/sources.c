/* See sources.h. */
#include "cli/volumes/sources.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/connection/api.h"
#include "cli/described.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

/* Times have one format, so they compare as text. */
static const char *latest_time(const json_t *row)
{
    return cli_text(json_array_get(json_object_get(row, "backups"), 0), "time");
}

/* The leader restores an app's newest backup, whichever target has it. */
static void drop_older_rows(json_t *saved)
{
    json_auto_t *seen = json_object();
    for (size_t i = json_array_size(saved); i-- > 0;) {
        const char *app = cli_text(json_array_get(saved, i), "app");
        if (json_object_get(seen, app) != NULL) {
            (void)json_array_remove(saved, i);
        } else {
            (void)json_object_set_new(seen, app, json_true());
        }
    }
}

/* One row for each app of the project that has backups, oldest first. */
static json_t *list_saved(const json_t *backups, const char *project)
{
    static const char *const lists[] = {"instances", "former"};
    json_t *saved = json_array(), *row;
    for (size_t k = 0, i; k < MU_COUNT_OF(lists); k++) {
        json_array_foreach (json_object_get(backups, lists[k]), i, row) {
            const char *app = cli_text(row, "app");
            if (latest_time(row)[0] == '\0' || !cli_is_below(app, project) ||
                strrchr(app, '/') != app + strlen(project)) {
                continue;
            }
            size_t at = json_array_size(saved);
            while (at > 0 && strcmp(latest_time(json_array_get(saved, at - 1)),
                                    latest_time(row)) > 0) {
                at--;
            }
            (void)json_array_insert(saved, at, row);
        }
    }
    drop_older_rows(saved);
    return saved;
}

static char *project_of(const char *app)
{
    return mu_xstrndup(app, (size_t)(strrchr(app, '/') - app));
}

/* The app whose backup the order restores. */
static const char *origin_of(const json_t *order)
{
    return cli_text(order, json_object_get(order, "of") != NULL ? "of" : "app");
}

/* The row of that app, as a list. */
static json_t *list_origin(const struct cli_sources *sources, const json_t *order)
{
    mu_auto_free char *project = project_of(origin_of(order));
    json_auto_t *saved = list_saved(sources->backups, project);
    return json_pack("[O*]", cli_find(saved, "app", origin_of(order)));
}

/* ---- the volumes of backups ---- */

/* Returns NULL at the end. */
static const char *saved_volume(const json_t *row, size_t index)
{
    return json_string_value(json_array_get(json_object_get(row, "volumes"), index));
}

/* The row with the newest backup of the volume, or NULL. */
static const json_t *find_saved(const json_t *saved, const char *volume)
{
    size_t i;
    const json_t *row, *found = NULL;
    json_array_foreach (saved, i, row) {
        for (size_t k = 0; saved_volume(row, k) != NULL; k++) {
            found = strcmp(saved_volume(row, k), volume) == 0 ? row : found;
        }
    }
    return found;
}

/* The app may have renamed the volume since its backup, or it may be deleted. */
static const char *
saved_name(const struct cli_sources *sources, const json_t *row, const char *volume)
{
    const char *present =
        cli_selection_name_in_file(sources->selection, cli_text(row, "app"), volume);
    const char *recorded = cli_text(json_object_get(row, "sources"), volume);
    /* The target of an anonymous volume says nothing about other services. */
    bool is_name = recorded[0] != '\0' && recorded[0] != '/';
    return strcmp(present, volume) == 0 && is_name ? recorded : present;
}

static bool owns_volume(const json_t *app, const char *volume)
{
    const json_t *entries = json_object_get(json_object_get(app, "container"), "volumes");
    return json_object_get(cli_find(entries, "containerPath", volume), "persistent") !=
           NULL;
}

/* The app's volumes with data, by their names in the Compose file. */
static json_t *list_owned(const struct cli_sources *sources, const char *owner)
{
    size_t i;
    const json_t *entry, *app = cli_find(sources->selection->apps, "id", owner);
    json_t *owned = json_object();
    json_array_foreach (json_object_get(json_object_get(app, "container"), "volumes"), i,
                        entry) {
        const char *volume = cli_text(entry, "containerPath");
        if (owns_volume(app, volume) && cli_volume_kind(app, volume) != MU_COMPOSE_PIN) {
            (void)json_object_set_new(
                owned, cli_selection_name_in_file(sources->selection, owner, volume),
                json_string(volume));
        }
    }
    return owned;
}

/* Does an app in the project of this one own the volume? */
static bool project_has_volume(const struct cli_sources *sources,
                               const char *member,
                               const char *volume)
{
    size_t i;
    const json_t *app;
    mu_auto_free char *project = project_of(member);
    json_array_foreach (sources->selection->apps, i, app) {
        mu_auto_free char *own = project_of(cli_text(app, "id"));
        if (strcmp(own, project) == 0 && owns_volume(app, volume)) {
            return true;
        }
    }
    return false;
}

/* ---- the plan for one app ---- */

struct restore_plan {
    const struct cli_sources *sources;
    const json_t *saved;
    const char *owner;
    json_t *whole;      /* a source app -> the `parts` of its order, which may be empty */
    json_t *insertions; /* objects with `of`, `to` and `from`, outermost first */
};

static void add_part(const struct restore_plan *p,
                     const json_t *row,
                     const char *to,
                     const char *from)
{
    const char *source = cli_text(row, "app");
    if (strchr(to, '/') != NULL) {
        size_t at = json_array_size(p->insertions);
        while (at > 0 && strlen(cli_text(json_array_get(p->insertions, at - 1), "to")) >
                             strlen(to)) {
            at--;
        }
        (void)json_array_insert_new(
            p->insertions, at,
            json_pack("{ssssss}", "of", source, "to", to, "from", from));
        return;
    }
    if (json_object_get(p->whole, source) == NULL) {
        (void)json_object_set_new(p->whole, source, json_object());
    }
    (void)json_object_set_new(json_object_get(p->whole, source), to, json_string(from));
}

/* Does a volume of a backup go to another container path? */
static bool has_new_places(const struct restore_plan *p)
{
    const char *source, *to;
    json_t *parts, *from;
    bool has = json_array_size(p->insertions) > 0;
    json_object_foreach (p->whole, source, parts) {
        json_object_foreach (parts, to, from) {
            has |= strcmp(to, json_string_value(from)) != 0;
        }
    }
    return has;
}

/* Is this the newest backup of a volume that the restored project lacks? */
static bool is_stray(const struct restore_plan *p, const json_t *row, const char *volume)
{
    return find_saved(p->saved, volume) == row &&
           !project_has_volume(p->sources, p->owner, volume);
}

/* Plan the volume from the innermost saved one that contains it. Returns its row, or
 * NULL. */
static const json_t *
plan_outer(const struct restore_plan *p, const char *volume, const char *name)
{
    const json_t *row, *best = find_saved(p->saved, volume);
    if (best != NULL) {
        add_part(p, best, volume, volume);
        return best;
    }
    size_t i, longest = 0;
    mu_auto_free char *from = NULL, *to = cli_path_in_volume(volume, name, name);
    json_array_foreach (p->saved, i, row) {
        /* A volume that existed then had the data, and the saved one only its mount
         * point. */
        bool had_volume =
            json_object_get(json_object_get(row, "sources"), volume) != NULL;
        for (size_t k = 0; !had_volume && saved_volume(row, k) != NULL; k++) {
            const char *outer = saved_volume(row, k),
                       *outer_name = saved_name(p->sources, row, outer);
            mu_auto_free char *path = cli_volumes_are_of_one_mount(outer, volume)
                                          ? mu_xstrdup(outer)
                                          : cli_path_in_volume(outer, outer_name, name);
            if (path != NULL && strlen(outer_name) >= longest &&
                is_stray(p, row, outer)) {
                longest = strlen(outer_name);
                best = row;
                free(from);
                from = mu_steal(&path);
            }
        }
    }
    if (best != NULL) {
        add_part(p, best, to, from);
    }
    return best;
}

/* Plan the saved volumes that lie inside this one. `outer` has the rest of its data. */
static void plan_inner(const struct restore_plan *p,
                       const char *volume,
                       const char *name,
                       const json_t *outer)
{
    size_t i;
    const json_t *row;
    json_array_foreach (p->saved, i, row) {
        for (size_t k = 0; saved_volume(row, k) != NULL; k++) {
            const char *inner = saved_volume(row, k),
                       *inner_name = saved_name(p->sources, row, inner);
            mu_auto_free char *to = cli_path_in_volume(volume, name, inner_name);
            /* If the inner volume was gone at the outer backup, that backup has newer
             * files. */
            bool is_current =
                outer == NULL || outer == row ||
                json_object_get(json_object_get(outer, "sources"), inner) != NULL ||
                project_has_volume(p->sources, cli_text(row, "app"), inner);
            if (to != NULL && strcmp(name, inner_name) != 0 && is_current &&
                is_stray(p, row, inner)) {
                mu_auto_free char *from =
                    cli_path_in_volume(inner, inner_name, inner_name);
                add_part(p, row, to, from);
                cli_hint(p->sources->s,
                         "The backup has '%s' apart from '%s', so it is restored in a "
                         "step of its own.",
                         inner_name, name);
            }
        }
    }
}

static void append_order(
    const json_t *model, const char *source, json_t *parts, bool is_first, json_t *out)
{
    json_t *order = json_deep_copy(model);
    if (!cli_is(order, "app", source)) {
        (void)json_object_set_new(order, "of", json_string(source));
    }
    if (json_object_size(parts) > 0) {
        (void)json_object_set(order, "parts", parts);
    }
    if (!is_first) {
        (void)json_object_del(order, "emptyRest"); /* the rest is restored by now */
    }
    (void)json_array_append_new(out, order);
}

/* Returns whether the orders differ from one that takes the backup of `namesake` as it
 * is. */
static bool plan_app(const struct cli_sources *sources,
                     const json_t *saved,
                     const json_t *model,
                     const char *namesake,
                     json_t *out)
{
    json_auto_t *whole = json_object(), *insertions = json_array();
    const struct restore_plan p = {sources, saved, cli_text(model, "app"), whole,
                                   insertions};
    json_auto_t *owned = list_owned(sources, p.owner);
    size_t i, first = json_array_size(out);
    bool differs = false;
    const char *name;
    const json_t *row, *entry;
    json_object_foreach (owned, name, entry) {
        const char *volume = json_string_value(entry);
        row = plan_outer(&p, volume, name);
        plan_inner(&p, volume, name, row);
        if (row != NULL && !cli_is(row, "app", namesake)) {
            differs = true;
            cli_hint(sources->s,
                     "The newest backup of the volume '%s' is in the repository %s.",
                     name, cli_text(row, "repository"));
        }
    }
    /* A backup from before 0.6.0 does not name its volumes. */
    row = cli_find(saved, "app", namesake);
    if (differs && row != NULL && json_object_get(row, "volumes") == NULL) {
        (void)json_object_set_new(whole, namesake, json_object());
    }
    /* Where two backups have a volume, the newer one replaces the older. */
    json_array_foreach (saved, i, row) {
        json_t *parts = json_object_get(whole, cli_text(row, "app"));
        if (parts != NULL) {
            append_order(model, cli_text(row, "app"), has_new_places(&p) ? parts : NULL,
                         json_array_size(out) == first, out);
        }
    }
    json_array_foreach (insertions, i, entry) {
        json_auto_t *parts =
            json_pack("{ss}", cli_text(entry, "to"), cli_text(entry, "from"));
        append_order(model, cli_text(entry, "of"), parts, json_array_size(out) == first,
                     out);
    }
    return differs || has_new_places(&p);
}

bool cli_sources_is_dumped(const json_t *app)
{
    return cli_is(json_object_get(app, "backup"), "method", "command");
}

bool cli_sources_split(const struct cli_sources *sources, json_t *order, json_t *out)
{
    const char *owner = cli_text(order, "app");
    const json_t *app = cli_find(sources->selection->apps, "id", owner);
    /* Other apps can have different volumes of one name. */
    if (!cli_has_private_form(app) && !cli_is_volume_owner(app)) {
        return false;
    }
    /* The restore of a dump must leave the database's own files as they are. */
    if (cli_sources_is_dumped(app)) {
        return false;
    }
    mu_auto_free char *project =
        sources->project != NULL ? mu_xstrdup(sources->project) : project_of(owner);
    mu_auto_free char *namesake = mu_xasprintf("%s%s", project, strrchr(owner, '/'));
    json_auto_t *saved = list_saved(sources->backups, project);
    return plan_app(sources, saved, order, namesake, out);
}

void cli_sources_adapt(const struct cli_sources *sources, json_t *order, json_t *out)
{
    json_auto_t *saved = list_origin(sources, order), *orders = json_array();
    if (plan_app(sources, saved, order, origin_of(order), orders)) {
        (void)json_array_extend(out, orders);
    } else {
        (void)json_array_append(out, order);
    }
}

/* ---- single files ---- */

bool cli_sources_has_backup(const json_t *row, const char *wanted)
{
    size_t i;
    const json_t *backup;
    bool has = false;
    json_array_foreach (json_object_get(row, "backups"), i, backup) {
        const char *id = cli_text(backup, "id");
        has |= strncmp(id, wanted, strnlen(id, strlen(wanted))) == 0;
    }
    return has;
}

static json_t *request_path(const char *app, const char *path, const char *backup)
{
    return json_pack("{ssssss}", "app", app, "path", path, "backup", backup);
}

/* Search the backups of the selected project or app by the names of their volumes. */
static json_t *find_path_by_name(const struct cli_sources *sources,
                                 const json_t *saved,
                                 const char *backup)
{
    size_t i, longest = 0;
    const json_t *row;
    json_t *request = NULL;
    json_array_foreach (saved, i, row) {
        for (size_t k = 0; saved_volume(row, k) != NULL; k++) {
            const char *name = saved_name(sources, row, saved_volume(row, k));
            mu_auto_free char *path =
                cli_path_in_volume(saved_volume(row, k), name, sources->selection->path);
            if (path != NULL && strlen(name) >= longest) {
                longest = strlen(name);
                json_decref(request);
                request = request_path(cli_text(row, "app"), path, backup);
            }
        }
    }
    return request;
}

/* The rows of the project that have this backup, oldest first. */
static json_t *
list_with_backup(const json_t *backups, const char *project, const char *backup)
{
    size_t i;
    const char *list;
    json_t *rows, *row;
    json_auto_t *chosen = json_pack("{s[]s[]}", "instances", "former");
    json_object_foreach (chosen, list, rows) {
        json_array_foreach (json_object_get(backups, list), i, row) {
            if (strcmp(backup, "latest") == 0 || cli_sources_has_backup(row, backup)) {
                (void)json_array_append(rows, row);
            }
        }
    }
    return list_saved(chosen, project);
}

json_t *cli_sources_find_path(const struct cli_sources *sources, const char *backup)
{
    const struct cli_selection *selection = sources->selection;
    bool is_app = cli_find(selection->apps, "id", selection->id) != NULL ||
                  cli_find(json_object_get(sources->backups, "former"), "app",
                           selection->id) != NULL;
    mu_auto_free char *project =
        is_app ? project_of(selection->id) : mu_xstrdup(selection->id);
    json_auto_t *saved = list_with_backup(sources->backups, project, backup);
    void *first = json_object_iter(selection->owners);
    if (first == NULL) {
        /* The volume is gone. Only the backups of a Compose project list their volumes.
         */
        const json_t *own = cli_find(saved, "app", selection->id);
        return own != NULL && saved_volume(own, 0) == NULL
                   ? request_path(selection->id, selection->path, backup)
                   : find_path_by_name(sources, saved, backup);
    }
    const char *owner = json_object_iter_key(first);
    const char *volume =
        json_object_iter_key(json_object_iter(json_object_iter_value(first)));
    mu_auto_free char *path =
        cli_path_in_volume(volume, selection->name, selection->path);
    const json_t *app = cli_find(selection->apps, "id", owner),
                 *row = find_saved(saved, volume);
    /* Other apps can have different volumes of one name. */
    if (!cli_has_private_form(app) && !cli_is_volume_owner(app)) {
        return request_path(owner, path, backup);
    }
    json_t *request = row != NULL ? request_path(cli_text(row, "app"), path, backup)
                                  : find_path_by_name(sources, saved, backup);
    /* An older backup may have volumes that the latest one lacks. */
    return request != NULL ? request : request_path(owner, path, backup);
}

/* ---- checks ---- */

/* Does a volume of the backup have a place in the project of `member`? */
static bool has_place(const struct cli_sources *sources,
                      const json_t *orders,
                      const char *member,
                      const char *volume)
{
    size_t i;
    const char *to;
    const json_t *order, *from;
    bool has = project_has_volume(sources, member, volume);
    json_array_foreach (orders, i, order) {
        json_object_foreach (json_object_get(order, "parts"), to, from) {
            has |= cli_is_below(json_string_value(from), volume);
        }
    }
    return has;
}

bool cli_sources_can_place(const struct cli_sources *sources,
                           const json_t *orders,
                           const char *source)
{
    json_auto_t *saved = list_saved(sources->backups, sources->project);
    const json_t *row = cli_find(saved, "app", source);
    const char *member = cli_text(cli_find(orders, "of", source), "app");
    bool can = true;
    for (size_t k = 0; saved_volume(row, k) != NULL; k++) {
        can &= has_place(sources, orders, member, saved_volume(row, k));
    }
    return can;
}

/* Only the volumes of an app's latest backup are known. */
static bool
fits_app(const struct cli_sources *sources, const json_t *orders, const json_t *order)
{
    json_auto_t *saved = list_origin(sources, order);
    const json_t *row =
        cli_is(order, "backup", "latest") ? json_array_get(saved, 0) : NULL;
    const char *owner = cli_text(order, "app");
    const json_t *app = cli_find(sources->selection->apps, "id", owner);
    if (app == NULL || saved_volume(row, 0) == NULL) {
        return true;
    }
    json_auto_t *owned = list_owned(sources, owner);
    bool fits = json_object_get(order, "parts") != NULL;
    for (size_t k = 0; saved_volume(row, k) != NULL; k++) {
        const char *volume = saved_volume(row, k),
                   *name = saved_name(sources, row, volume);
        fits |= owns_volume(app, volume);
        if (has_place(sources, orders, owner, volume)) {
            continue;
        }
        /* Its name has gone to another volume, which would get the wrong data. */
        if (json_object_get(owned, name) != NULL &&
            !json_is_true(json_object_get(order, "force"))) {
            cli_hint(sources->s,
                     "The backup has two volumes that were called '%s'. --force restores "
                     "the first of them.",
                     name);
            return false;
        }
        /* Without `parts`, the leader says so. */
        if (json_object_get(order, "parts") != NULL) {
            cli_hint(sources->s,
                     "Warning: The backup of '%s' is left out, because the project has "
                     "no such volume.",
                     name);
        }
    }
    if (!fits) {
        mu_auto_free char *title = cli_selection_title(sources->selection, owner);
        cli_hint(sources->s, "The backup of '%s' does not fit %s.",
                 saved_name(sources, row, saved_volume(row, 0)), title);
    }
    return fits;
}

/* Returns the exit status. */
static int ask_leader(struct cli_session *s, const json_t *order)
{
    struct cli_reply r;
    json_auto_t *question = json_deep_copy(order);
    (void)json_object_set_new(question, "dryRun", json_true());
    int status = cli_ask(s, "POST", "/muster/backups/operations", question, &r);
    /* A leader of 0.6.0 knows neither `dryRun` nor `parts`. */
    if (status == CLI_DONE && !cli_reply_is_good(&r) &&
        (r.status != 400 || json_object_get(order, "parts") != NULL)) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    return status;
}

int cli_sources_check(const struct cli_sources *sources, const json_t *orders)
{
    size_t i;
    const json_t *order;
    json_array_foreach (orders, i, order) {
        /* The leader refuses a single restore before it replaces anything. */
        int status =
            json_array_size(orders) > 1 ? ask_leader(sources->s, order) : CLI_DONE;
        if (status == CLI_DONE && !fits_app(sources, orders, order)) {
            status = CLI_CONFLICT;
        }
        if (status != CLI_DONE) {
            cli_error(sources->s, "Nothing is restored.");
            return status;
        }
    }
    return CLI_DONE;
}
