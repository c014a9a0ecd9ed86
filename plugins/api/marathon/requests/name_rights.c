/* See name_rights.h. Of the ids that give one name, the plain one has no dots. */
#include "requests/name_rights.h"

#include "definitions/app_id.h"
#include "kit/alloc.h"
#include "services/traffic/names.h"

/* The search for other spellings is quadratic, so it covers only so many parts. */
enum { SPELLED_PARTS_MAX = 8 };

static bool may_change_id(const struct plug_viewer *v, const char *id)
{
    return plug_may(v, MU_ACTION_CHANGE_APPS, id);
}

/* Return whether the person may change those apps of a group that no rule singles out.
 * The group is the first `len` bytes of `id`. No app's id has an underscore. */
static bool may_change_any_in(const struct plug_viewer *v, const char *id, size_t len)
{
    mu_auto_free char *any = plug_format("%.*s/_", (int)len, id);
    return may_change_id(v, any);
}

/* The first `len` bytes of `id` are an id too. "/eu.shop/db" gives "/shop/eu/db". */
static char *plain_id(const char *id, size_t len)
{
    char *plain = plug_alloc(len + 2), *end = plain;
    for (const char *at = id; at < id + len;) {
        size_t part = strcspn(++at, "/");
        end = plug_append_reversed(end, at, part);
        at += part;
    }
    return plain;
}

/* Spell a plain id with the innermost of the app's groups that has it in its domain. */
static char *spell_in_groups_of(const char *app_id, const char *plain)
{
    for (size_t len = strlen(app_id); len-- > 1;) {
        mu_auto_free char *group = app_id[len] == '/' ? plain_id(app_id, len) : NULL;
        if (group != NULL && strncmp(plain, group, len) == 0 && plain[len] == '/') {
            return plug_format("%.*s%s", (int)len, app_id, plain + len);
        }
    }
    return plug_strdup(plain);
}

struct use_search {
    const char *id;
    bool is_used;
};

static void note_use(struct use_search *s, const char *id)
{
    s->is_used = s->is_used || strcmp(id, s->id) == 0 || mrt_is_below(id, s->id);
}

static void on_app_in_use(void *arg, const void *row)
{
    note_use(arg, ((const struct mu_app_row *)row)->app->id);
}

static void on_group_in_use(void *arg, const void *row)
{
    note_use(arg, ((const struct mu_group_row *)row)->id);
}

static bool is_app_or_pod(const struct mu_core *core, struct use_search *s)
{
    (void)core->query(core, MU_Q_APPS, s->id, on_app_in_use, s);
    (void)core->query(core, MU_Q_PODS, s->id, on_app_in_use, s);
    return s->is_used;
}

/* The person may change `own`, but not `plain`. Look at the place where the two part. */
static bool
is_plain_id_kept(const struct plug_viewer *v, const char *own, const char *plain)
{
    const struct mu_core *core = v->core;
    size_t shared = 0;
    for (size_t i = 0; own[i] != '\0' && own[i] == plain[i]; i++) {
        shared = own[i] == '/' ? i : shared;
    }
    mu_auto_free char *group =
        plug_copy(plain, shared + 1 + strcspn(plain + shared + 1, "/"));
    struct use_search s = {.id = group};
    /* A scheduler that cannot answer yet may have the group. */
    return may_change_any_in(v, plain, shared) || is_app_or_pod(core, &s) ||
           core->query(core, MU_Q_APPS_BELOW, group, on_app_in_use, &s) ==
               MU_E_UNAVAILABLE ||
           core->query(core, MU_Q_PODS, NULL, on_app_in_use, &s) == MU_E_UNAVAILABLE ||
           core->query(core, MU_Q_GROUPS, NULL, on_group_in_use, &s) ==
               MU_E_UNAVAILABLE ||
           s.is_used;
}

/* Return a spelling with dots that a rule singles out, or NULL. `at` is the slash after
 * which parts are joined: "/org/example/db" gives "/example.org/db" and
 * "/db.example.org". */
static char *kept_spelling(const struct plug_viewer *v, const char *plain, const char *at)
{
    const char *end = at + 1 + strcspn(at + 1, "/");
    char *joined = plug_copy(at + 1, (size_t)(end - at) - 1), *kept = NULL;
    for (size_t n = 1; kept == NULL && *end != '\0' && n < SPELLED_PARTS_MAX; n++) {
        size_t len = strcspn(++end, "/");
        mu_auto_free char *outer = joined;
        joined = plug_format("%.*s.%s", (int)len, end, outer);
        end += len;
        mu_auto_free char *id =
            plug_format("%.*s/%s%s", (int)(at - plain), plain, joined, end);
        if (!may_change_id(v, id) && may_change_any_in(v, plain, (size_t)(at - plain))) {
            kept = mu_steal(&id);
        }
    }
    free(joined);
    return kept;
}

/* The name tasks.NAME, and all below it, belong to the app NAME. */
static char *owner_of_tasks(const struct plug_viewer *v, const char *plain)
{
    for (const char *at = plain; (at = strstr(at + 1, "/tasks")) != NULL;) {
        mu_auto_free char *id = plug_copy(plain, (size_t)(at - plain));
        if (strcspn(at + 1, "/") == strlen("tasks") && !may_change_id(v, id) &&
            (may_change_any_in(v, id, (size_t)(strrchr(id, '/') - id)) ||
             is_app_or_pod(v->core, &(struct use_search){.id = id}))) {
            return mu_steal(&id);
        }
    }
    return NULL;
}

char *
mrt_name_obstacle(const struct plug_viewer *v, const char *app_id, const char *alias)
{
    mu_auto_free char *plain =
        alias != NULL ? plug_strdup(alias) : plain_id(app_id, strlen(app_id));
    if (alias != NULL) {
        plug_id_of_name(alias, plain);
    }
    if (!may_change_id(v, plain)) {
        mu_auto_free char *own =
            alias != NULL ? spell_in_groups_of(app_id, plain) : plug_strdup(app_id);
        if (!may_change_id(v, own) || is_plain_id_kept(v, own, plain)) {
            return mu_steal(&plain);
        }
    }
    char *kept = owner_of_tasks(v, plain);
    const char *at = plain;
    for (size_t n = 0; kept == NULL && at != NULL && n < SPELLED_PARTS_MAX; n++) {
        kept = kept_spelling(v, plain, at);
        at = strchr(at + 1, '/');
    }
    return kept;
}
