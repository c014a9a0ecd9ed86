/* See codec_batch.h. Each definition gets a list of problems of its own, because one
 * member of the wrong type empties such a list of all other problems. */
#include "definitions/changes/codec_batch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apps/compose_service.h"
#include "apps/secret_names.h"
#include "containers/images/pins.h"
#include "definitions/codec_body.h"
#include "definitions/codec_definition.h"
#include "definitions/codec_group.h"
#include "definitions/json/codec_unknown.h"
#include "definitions/json/codec_value.h"
#include "kit/alloc.h"

enum { BATCH_APPS_MAX = 5000, BATCH_FAULTS_MAX = 200, BATCH_SECRETS_MAX = 256 };

struct mrt_batch_reader {
    struct mrt_batch *out;
    const char *scheduler_role;
    struct mrt_stored stored;
    const json_t *all; /* `definitions` */
    size_t next;
    char path[64]; /* of the element of `all` that is being read */
    size_t spent_bytes, app_count;
    struct mu_pairs wishes; /* for the pins of each app */
    json_t *digests;        /* borrowed; NULL: the request has no such field */
    /* If that element is a group: */
    struct mrt_group_reader *in_group;
    struct mrt_group group;
    struct mrt_problems problems;
    size_t bytes_before, faults_before;
};

void mrt_batch_add_fault(struct mrt_batch *b,
                         const char *path,
                         const char *below,
                         const char *text)
{
    if (b->fault_count == BATCH_FAULTS_MAX) {
        return;
    }
    b->faults = plug_grow(b->faults, b->fault_count, &b->fault_cap, sizeof(*b->faults));
    b->faults[b->fault_count++] = (struct mrt_batch_fault){
        .path = plug_format("%s%s", path,
                            strcmp(below, "/") == 0 && path[0] != '\0' ? "" : below),
        .text = plug_strdup(text)};
}

void mrt_batch_add_refusal(struct mrt_batch *b,
                           const char *path,
                           const char *text,
                           struct mu_pairs *settings)
{
    size_t count = b->fault_count;
    mrt_batch_add_fault(b, path, "", text);
    if (b->fault_count > count) {
        mu_pairs_copy(&b->faults[count].settings, settings);
    }
    mu_pairs_release(settings);
}

void mrt_batch_add_clash(struct mrt_batch *b,
                         const char *path,
                         const char *other,
                         const char *text)
{
    size_t count = b->fault_count;
    mrt_batch_add_fault(b, path, "/id", text);
    if (b->fault_count > count) {
        b->faults[count].other_path = plug_format("%s/id", other);
    }
}

/* `path` is that of the definition. */
static void
add_unknown(struct mrt_batch *b, const char *path, const struct mrt_unknown *u)
{
    char *below = plug_format("/%s", u->path);
    for (char *p = below; (p = strpbrk(p, ".[]")) != NULL; p++) {
        *p = (char)(*p == '.' ? '/' : *p == '[' ? '(' : ')');
    }
    char *text = u->suggestion == NULL
                     ? plug_format("Muster's %s have no such member.", u->kind)
                     : plug_format("Muster's %s have no such member. Did you mean '%s'?",
                                   u->kind, u->suggestion);
    size_t count = b->fault_count;
    mrt_batch_add_fault(b, path, below, text);
    if (b->fault_count > count) {
        b->faults[count].unknown_in = u->kind;
    }
    free(text);
    free(below);
}

static void
take_problems(struct mrt_batch *b, const char *path, const struct mrt_problems *p)
{
    for (size_t i = 0; i < p->count; i++) {
        mrt_batch_add_fault(b, path, p->v[i].path, p->v[i].text);
    }
}

static void
take_notes(struct mrt_notes *to, const char *path, const struct mrt_notes *from)
{
    to->more += from->more;
    for (size_t i = 0; i < from->count; i++) {
        const struct mrt_note *note = &from->v[i];
        mrt_notes_add(to, note->kind, note->id, note->member, note->why);
        if (note->kind == MRT_UNENFORCED) { /* such a note is never left out */
            to->v[to->count - 1].path = plug_format("%s%s", path, note->path);
            to->v[to->count - 1].app = mu_app_ref(note->app);
        }
    }
}

static uint64_t find_unwritten_delays(const json_t *body, bool is_pod)
{
    const json_t *list = json_object_get(body, is_pod ? "containers" : "healthChecks");
    uint64_t bits = 0;
    for (size_t n = 0; n < json_array_size(list) && n < MRT_BATCH_DELAYS; n++) {
        const json_t *e = json_array_get(list, n);
        const json_t *check = is_pod ? json_object_get(e, "healthCheck") : e;
        const json_t *delay = json_object_get(check, "delaySeconds");
        if (json_is_object(check) && (delay == NULL || json_is_null(delay))) {
            bits |= UINT64_C(1) << n;
        }
    }
    return bits;
}

/* A callback for struct mrt_group_source, which also reads the outermost apps. */
static struct mu_app *read_definition(void *arg,
                                      const struct mrt_at *outer,
                                      const json_t *body,
                                      const struct mrt_app_source *source,
                                      bool is_pod)
{
    struct mrt_batch_reader *r = arg;
    struct mrt_batch *b = r->out;
    if (++r->app_count > BATCH_APPS_MAX || r->spent_bytes > MRT_SPENT_MAX) {
        return NULL;
    }
    struct mrt_problems p = {.spent_bytes = r->spent_bytes};
    char *path = plug_format("%s%s", r->path, outer->path);
    size_t fault_count = b->fault_count;
    struct mu_app *app =
        mrt_definition_decode(&(struct mrt_at){&p, ""}, body, source, is_pod);
    r->spent_bytes = p.spent_bytes;
    for (size_t i = 0; i < p.unknown_count; i++) {
        /* After a problem, a decoder may skip valid members of its object, which then
         * look unknown. */
        const struct mrt_unknown *u = &p.unknown[i];
        if (p.count == 0 || u->suggestion != NULL || strchr(u->path, '.') == NULL) {
            add_unknown(b, path, u);
        }
    }
    take_problems(b, path, &p);
    take_notes(&b->notes, path, &p.notes);
    bool is_valid = p.count == 0 && b->fault_count == fault_count;
    mrt_problems_release(&p);
    if (!is_valid) {
        mu_app_unref(app);
        free(path);
        return NULL;
    }
    /* The scheduler would take another number for an attempt to scale the app. */
    if (app->every_host && app->instances > 1) {
        app->instances = 1;
    }
    for (size_t i = 0; i < r->wishes.count; i++) {
        mu_pairs_add(&app->secret_versions, r->wishes.v[i].key, r->wishes.v[i].value);
    }
    b->apps = plug_grow(b->apps, b->app_count, &b->app_cap, sizeof(*b->apps));
    b->apps[b->app_count++] =
        (struct mrt_batch_app){mu_app_ref(app), path, find_unwritten_delays(body, is_pod),
                               mrt_failover_defaults(body, app)};
    return app;
}

/* The list of problems names an unknown member once, however many groups have it. */
/* NOLINTNEXTLINE(misc-no-recursion): jansson limits the depth */
static void find_unknown(struct mrt_batch *b,
                         const char *path,
                         const json_t *group,
                         const struct mrt_unknown *u)
{
    if (json_object_get(group, u->path) != NULL) {
        add_unknown(b, path, u);
    }
    const json_t *groups = json_object_get(group, "groups");
    for (size_t i = 0; i < json_array_size(groups); i++) {
        char *below = plug_format("%s/groups(%zu)", path, i);
        find_unknown(b, below, json_array_get(groups, i), u);
        free(below);
    }
}

static void begin_group(struct mrt_batch_reader *r, json_t *body)
{
    const struct mrt_group_source source = {.path = "/",
                                            .scheduler_role = r->scheduler_role,
                                            .stored = r->stored,
                                            .decode = read_definition,
                                            .arg = r};
    r->problems = (struct mrt_problems){.spent_bytes = r->spent_bytes};
    r->bytes_before = r->spent_bytes;
    r->faults_before = r->out->fault_count;
    r->in_group =
        mrt_group_begin(&(struct mrt_body){body}, &source, &r->group, &r->problems);
}

static void drop_group(struct mrt_batch_reader *r)
{
    if (r->in_group != NULL) {
        mrt_group_end(r->in_group);
        mrt_group_release(&r->group);
        mrt_problems_release(&r->problems);
        r->in_group = NULL;
    }
}

static void finish_group(struct mrt_batch_reader *r, const json_t *body)
{
    struct mrt_batch *b = r->out;
    const struct mrt_problems *p = &r->problems;
    const struct mrt_group *g = &r->group;
    r->spent_bytes += p->spent_bytes - r->bytes_before;
    take_problems(b, r->path, p);
    for (size_t i = 0; i < p->unknown_count; i++) {
        find_unknown(b, r->path, body, &p->unknown[i]);
    }
    if ((g->scale_by || g->roll_back) && b->fault_count == r->faults_before) {
        mrt_batch_add_fault(
            b, r->path, "",
            "'scaleBy' and 'version' do not define a group. List its apps.");
    }
    for (size_t i = 0; i < g->node_count; i++) {
        const struct mrt_group_node *n = &g->nodes[i];
        if (strcmp(n->path, "/") != 0) {
            b->groups =
                plug_grow(b->groups, b->group_count, &b->group_cap, sizeof(*b->groups));
            b->groups[b->group_count++] =
                (struct mrt_batch_group){plug_strdup(n->path), plug_strdup(r->path),
                                         n->has_enforce_role, n->enforces_role};
        }
    }
    drop_group(r);
}

static bool is_group(const json_t *body)
{
    static const char *const keys[] = {"apps", "pods", "groups", "enforceRole",
                                       "scaleBy"};
    bool is = false;
    for (size_t i = 0; i < PLUG_COUNT_OF(keys); i++) {
        is = is || json_object_get(body, keys[i]) != NULL;
    }
    return is;
}

static void read_element(struct mrt_batch_reader *r, json_t *body)
{
    if (is_group(body)) {
        begin_group(r, body);
    } else {
        const struct mrt_app_source source = {.scheduler_role = r->scheduler_role,
                                              .stored = r->stored};
        mu_app_unref(read_definition(r, &(struct mrt_at){.path = ""}, body, &source,
                                     json_object_get(body, "containers") != NULL));
    }
}

/* Of two equal ids, the one with the shorter path comes first. That is mostly the order
 * of the body. */
static int compare_places(const char *id,
                          const char *path,
                          const char *other_id,
                          const char *other_path)
{
    int order = strcmp(id, other_id);
    size_t len = strlen(path), other_len = strlen(other_path);
    return order != 0         ? order
           : len != other_len ? (len > other_len) - (len < other_len)
                              : strcmp(path, other_path);
}

static int compare_batch_apps(const void *a, const void *b)
{
    const struct mrt_batch_app *x = a, *y = b;
    return compare_places(x->app->id, x->path, y->app->id, y->path);
}

static int compare_batch_groups(const void *a, const void *b)
{
    const struct mrt_batch_group *x = a, *y = b;
    return compare_places(x->id, x->path, y->id, y->path);
}

static void sort_apps(struct mrt_batch *b)
{
    if (b->app_count > 0) {
        qsort(b->apps, b->app_count, sizeof(*b->apps), compare_batch_apps);
    }
    for (size_t i = 1; i < b->app_count; i++) {
        if (strcmp(b->apps[i - 1].app->id, b->apps[i].app->id) == 0) {
            char *text = plug_format("%s is defined twice.", b->apps[i].app->id);
            mrt_batch_add_clash(b, b->apps[i].path, b->apps[i - 1].path, text);
            free(text);
        }
    }
}

/* Several definitions may each hold some apps of the same group. */
static void merge_groups(struct mrt_batch *b)
{
    size_t count = 0;
    if (b->group_count > 0) {
        qsort(b->groups, b->group_count, sizeof(*b->groups), compare_batch_groups);
    }
    for (size_t i = 0; i < b->group_count; i++) {
        struct mrt_batch_group *g = &b->groups[i];
        if (count == 0 || strcmp(b->groups[count - 1].id, g->id) != 0) {
            b->groups[count++] = *g;
            continue;
        }
        struct mrt_batch_group *kept = &b->groups[count - 1];
        if (g->has_enforce_role && kept->has_enforce_role &&
            g->enforces_role != kept->enforces_role) {
            mrt_batch_add_clash(b, g->path, kept->path,
                                "The group has two different values of 'enforceRole'.");
        }
        kept->has_enforce_role = kept->has_enforce_role || g->has_enforce_role;
        kept->enforces_role = kept->enforces_role || g->enforces_role;
        free(g->id);
        free(g->path);
    }
    b->group_count = count;
}

/* Read an optional list of secrets, and return whether it has any. */
static bool read_wishes(struct mrt_batch_reader *r,
                        const struct mrt_at *at,
                        const json_t *root,
                        const char *key,
                        const char *wish)
{
    struct mu_strings names = {0};
    struct plug_secret_name name;
    (void)mrt_read_strings(at, root, key, &names);
    size_t i = 0;
    for (;
         i < names.count && i < BATCH_SECRETS_MAX && plug_secret_name(names.v[i], &name);
         i++) {
        mu_pairs_add(&r->wishes, name.s, wish);
    }
    if (names.count > BATCH_SECRETS_MAX) {
        mrt_refuse(at, key, "must not have more than 256 names");
    } else if (i < names.count) {
        mrt_refuse(at, key, "has an invalid name. " PLUG_SECRET_NAME_RULE);
    }
    mu_strings_release(&names);
    return i > 0;
}

/* Return the list of definitions, or NULL. */
static const json_t *read_envelope(struct mrt_batch_reader *r, const json_t *root)
{
    struct mrt_problems p = {0};
    const struct mrt_at at = {&p, ""};
    const json_t *all = mrt_read_array(&at, root, "definitions");
    (void)read_wishes(r, &at, root, "newestSecrets", PLUG_PIN_NEWEST);
    r->out->imagines_secrets = read_wishes(r, &at, root, "changedSecrets", PLUG_PIN_NEXT);
    (void)mrt_read_strings(&at, root, "keep", &r->out->kept); /* optional */
    (void)mrt_read_strings(&at, root, "again", &r->out->again);
    r->digests = mrt_read_object(&at, root, "digests");
    mrt_unknown_find(&p, root,
                     &(struct mrt_subject){.kind = "requests", .is_flat = true});
    if (json_array_size(all) == 0) {
        mrt_refuse(&at, "definitions", "must list at least one app, pod or group");
    }
    for (size_t i = 0; i < p.unknown_count; i++) {
        add_unknown(r->out, "", &p.unknown[i]);
    }
    take_problems(r->out, "", &p);
    mrt_problems_release(&p);
    return r->out->fault_count == 0 ? all : NULL;
}

struct mrt_batch_reader *mrt_batch_begin(const struct mrt_body *b,
                                         const char *scheduler_role,
                                         struct mrt_stored stored,
                                         struct mrt_batch *out)
{
    struct mrt_batch_reader *r = PLUG_NEW(struct mrt_batch_reader);
    r->out = out;
    r->scheduler_role = scheduler_role;
    r->stored = stored;
    *out = (struct mrt_batch){0};
    r->all = read_envelope(r, b->root);
    return r;
}

/* The apps must be sorted. */
static void add_image_wishes(const struct mrt_batch_reader *r)
{
    const char *id;
    const json_t *value;
    json_object_foreach (r->digests, id, value) {
        const struct mrt_batch_app *a = mrt_batch_find(r->out, id);
        const char *digest = json_string_value(value);
        bool has_tag = a != NULL && plug_is_compose_service(a->app) &&
                       a->app->image != NULL && strchr(a->app->image, '@') == NULL;
        if (has_tag && json_is_null(value)) {
            continue;
        }
        if (has_tag && plug_is_digest(digest)) {
            plug_image_give(a->app, digest);
        } else if (r->out->fault_count == 0) { /* an invalid app is not in the batch */
            mu_auto_free char *below = plug_format("(%s)", id);
            mrt_batch_add_fault(
                r->out, "/digests", below,
                "Each key must be the id of a Compose service in this request "
                "whose image has no digest. Each value must be a sha256 digest or null.");
        }
    }
    for (size_t i = 0; i < r->out->app_count; i++) {
        struct mu_app *app = r->out->apps[i].app;
        bool follows_policy =
            app->force_pull && json_object_get(r->digests, app->id) == NULL;
        /* Without `digests`, the scheduler resolves the tags of the services that change.
         */
        if (plug_is_compose_service(app) && app->image_choice == MU_IMAGE_KEEP &&
            (r->digests == NULL || follows_policy)) {
            app->image_choice = MU_IMAGE_FOLLOW_TAG;
        }
    }
}

bool mrt_batch_step(struct mrt_batch_reader *r)
{
    if (r->in_group != NULL) {
        if (!mrt_group_step(r->in_group)) {
            finish_group(r, json_array_get(r->all, r->next - 1));
        }
        return true;
    }
    if (r->app_count > BATCH_APPS_MAX || r->spent_bytes > MRT_SPENT_MAX) {
        mrt_batch_add_fault(
            r->out, "/definitions", "",
            "One change can have at most 5,000 apps and pods, and 32 MiB of "
            "definitions. Apply them in parts.");
    } else if (r->next < json_array_size(r->all) &&
               r->out->fault_count < BATCH_FAULTS_MAX) {
        (void)snprintf(r->path, sizeof(r->path), "/definitions(%zu)", r->next);
        read_element(r, json_array_get(r->all, r->next++));
        return true;
    }
    sort_apps(r->out);
    merge_groups(r->out);
    add_image_wishes(r);
    return false;
}

void mrt_batch_end(struct mrt_batch_reader *r)
{
    if (r != NULL) {
        drop_group(r);
        mu_pairs_release(&r->wishes);
        free(r);
    }
}

static int compare_id_to_batch_app(const void *id, const void *app)
{
    return strcmp(id, ((const struct mrt_batch_app *)app)->app->id);
}

const struct mrt_batch_app *mrt_batch_find(const struct mrt_batch *b, const char *id)
{
    return b->app_count == 0 ? NULL
                             : bsearch(id, b->apps, b->app_count, sizeof(*b->apps),
                                       compare_id_to_batch_app);
}

void mrt_batch_release(struct mrt_batch *b)
{
    for (size_t i = 0; i < b->app_count; i++) {
        mu_app_unref(b->apps[i].app);
        free(b->apps[i].path);
    }
    for (size_t i = 0; i < b->group_count; i++) {
        free(b->groups[i].id);
        free(b->groups[i].path);
    }
    for (size_t i = 0; i < b->fault_count; i++) {
        free(b->faults[i].path);
        free(b->faults[i].text);
        free(b->faults[i].other_path);
        mu_pairs_release(&b->faults[i].settings);
    }
    free(b->apps);
    free(b->groups);
    free(b->faults);
    mu_strings_release(&b->kept);
    mu_strings_release(&b->again);
    mrt_notes_release(&b->notes);
    *b = (struct mrt_batch){0};
}
