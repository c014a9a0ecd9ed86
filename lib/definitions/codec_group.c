/* See definitions/codec_group.h. Nested ids are relative to the group around them. The
 * dependencies of a group are added to every app in it, because each of these apps has to
 * wait for those dependencies. */
#include "definitions/codec_group.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "definitions/app_id.h"
#include "definitions/codec_app.h"
#include "definitions/codec_body.h"
#include "definitions/codec_definition.h"
#include "definitions/codec_dependencies.h"
#include "definitions/json/codec_unknown.h"
#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"
#include "kit/alloc.h"

/* What a group counts towards the request's limit of bytes, in addition to its id. */
enum { GROUP_BYTES = 400 };

enum { APPS, PODS, GROUPS, LISTS };
static const char *const list_names[LISTS] = {"apps", "pods", "groups"};

/* A group whose lists are being read. */
struct open_group {
    struct open_group *outer;
    char id[MU_APP_ID_MAX];
    char path[MRT_PATH_MAX]; /* in the body */
    const json_t *lists[LISTS];
    size_t list, next;  /* the element that comes next */
    size_t outer_count; /* of the dependencies */
};

struct mrt_group_reader {
    struct mrt_group *out;
    struct mrt_group_source source;
    struct mrt_problems *problems;
    struct open_group *innermost; /* NULL: all is read */
    /* The apps of a group wait for the dependencies of all groups around them. */
    struct mu_strings dependencies;
};

static struct mrt_group_node *add_node(struct mrt_group *g, const char *path)
{
    g->nodes = plug_grow(g->nodes, g->node_count, &g->node_cap, sizeof(*g->nodes));
    struct mrt_group_node *n = &g->nodes[g->node_count++];
    *n = (struct mrt_group_node){.position = g->node_count};
    mu_text_set(&n->path, path);
    return n;
}

static void add_app(struct mrt_group *g, struct mu_app *app)
{
    g->apps = plug_grow(g->apps, g->app_count, &g->app_cap, sizeof(void *));
    g->apps[g->app_count++] = app;
}

/* Returns false if the request has exceeded its limit of bytes. */
static bool read_app(const struct mrt_group_reader *r,
                     const struct mrt_at *at,
                     const json_t *body,
                     bool is_pod)
{
    /* Marathon's rule: an app inside a group must have a full definition. So the stored
     * definition is not used as a base. */
    const struct mrt_app_source source = {.group = r->innermost->id,
                                          .scheduler_role = r->source.scheduler_role,
                                          .stored = r->source.stored};
    struct mu_app *app = r->source.decode != NULL
                             ? r->source.decode(r->source.arg, at, body, &source, is_pod)
                             : mrt_definition_decode(at, body, &source, is_pod);
    if (app == NULL) {
        return true;
    }
    /* After a problem, the other apps are read only to report their problems too. */
    for (size_t k = 0; k < r->dependencies.count && !mrt_problems_any(at->problems);
         k++) {
        (void)mrt_dependencies_add(at->problems, r->dependencies.v[k],
                                   &app->dependencies);
    }
    if (mrt_problems_any(at->problems)) {
        mu_app_unref(app);
    } else {
        add_app(r->out, app);
    }
    return mrt_problems_spend(at->problems, 0);
}

/* Read the members of the group at path. Its lists come next. */
static void open_group(struct mrt_group_reader *r,
                       const struct mrt_at *at,
                       const json_t *body,
                       const char *path)
{
    const struct mrt_subject subject = {.kind = "groups",
                                        .id = path,
                                        .first_look_up = at->problems->look_up_count,
                                        .is_flat = true};
    struct open_group *g = PLUG_NEW(struct open_group);
    g->outer = r->innermost;
    r->innermost = g;
    (void)snprintf(g->id, sizeof(g->id), "%s", path);
    (void)snprintf(g->path, sizeof(g->path), "%s", at->path);
    for (size_t i = 0; i < LISTS; i++) {
        g->lists[i] = mrt_read_array(at, body, list_names[i]);
    }
    if (strcmp(path, "/") != 0) {
        char here[MRT_PATH_MAX];
        mrt_path(at, "id", here);
        mrt_app_id_check(path, here, at->problems);
    }
    struct mrt_group_node *n = add_node(r->out, path);
    /* An empty list deletes all apps of the group, and an absent list keeps them. The
     * list `groups` works in the same way. So remember which of the two lists the body
     * has. */
    n->has_apps = g->lists[APPS] != NULL;
    n->has_groups = g->lists[GROUPS] != NULL;
    bool is_top = path[1] != '\0' && strchr(path + 1, '/') == NULL;
    n->has_enforce_role =
        mrt_read_bool(at, body, "enforceRole", &n->enforces_role) && is_top;
    if (n->enforces_role && !is_top) {
        char here[MRT_PATH_MAX];
        mrt_path(at, "enforceRole", here);
        mrt_problem_add(at->problems, MRT_MODEL, here,
                        "enforceRole can only be set for top-level groups, and %s is not "
                        "top-level",
                        path);
    }
    g->outer_count = r->dependencies.count;
    mrt_dependencies_read(at, body, path, &r->dependencies);
    MRT_ALLOW(at, body, "id", "version", "$schema");
    mrt_unknown_find(at->problems, body, &subject);
}

static void close_group(struct mrt_group_reader *r)
{
    struct open_group *g = r->innermost;
    while (r->dependencies.count > g->outer_count) {
        free(r->dependencies.v[--r->dependencies.count]);
    }
    r->innermost = g->outer;
    free(g);
}

/* Returns false if the request has exceeded its limit of bytes. */
static bool
read_subgroup(struct mrt_group_reader *r, const struct mrt_at *at, const json_t *body)
{
    char path_of_id[MRT_PATH_MAX], id[MU_APP_ID_MAX];
    const char *outer = r->innermost->id;
    const char *text = json_string_value(json_object_get(body, "id"));
    mrt_path(at, "id", path_of_id);
    if (text == NULL) {
        mrt_problem_add(at->problems, MRT_SHAPE, path_of_id, "error.path.missing");
    } else if (mrt_app_id_normalise(text, outer, id, sizeof(id)) < 0) {
        mrt_refuse(at, "id", "must not be longer than 511 characters");
    } else if (!mrt_is_below(id, outer)) {
        /* An absolute id or ".." can name a group outside this group. The apps of that
         * group would be outside the tree that the request replaces. */
        mrt_problem_add(at->problems, MRT_MODEL, path_of_id,
                        "Identifier is not child of '%s'.", outer);
    } else if (mrt_problems_spend(at->problems, GROUP_BYTES + 2 * strlen(id))) {
        open_group(r, at, body, id);
    } else {
        return false;
    }
    return true;
}

static void read_next_element(struct mrt_group_reader *r)
{
    struct open_group *g = r->innermost;
    for (; g->list < LISTS && g->next >= json_array_size(g->lists[g->list]); g->list++) {
        g->next = 0;
    }
    if (g->list == LISTS) {
        close_group(r);
        return;
    }
    char here[MRT_PATH_MAX];
    mrt_path_index(&(struct mrt_at){r->problems, g->path}, list_names[g->list], g->next,
                   here);
    const struct mrt_at at = {r->problems, here};
    const json_t *body = json_array_get(g->lists[g->list], g->next++);
    if (!(g->list == GROUPS ? read_subgroup(r, &at, body)
                            : read_app(r, &at, body, g->list == PODS))) {
        g->next = SIZE_MAX;
    }
}

/* Add a problem and return false if the body has members other than key and `id`. */
static bool stands_alone(const struct mrt_at *at, const json_t *body, const char *key)
{
    const char *k;
    json_t *v;
    json_object_foreach ((json_t *)(uintptr_t)body, k, v) {
        /* The body may repeat the id of the group that it changes. */
        if (!json_is_null(v) && strcmp(k, key) != 0 && strcmp(k, "id") != 0) {
            mrt_refuse(at, key, "not allowed in conjunction with other properties.");
            return false;
        }
    }
    return true;
}

/* Read {"scaleBy": f} or {"version": T}. Return false if the body is neither. */
static bool
read_special(const struct mrt_at *at, const json_t *body, struct mrt_group *out)
{
    if (mrt_read_double(at, body, "scaleBy", &out->factor)) {
        /* Marathon's rule: a body that scales a group or rolls it back must not change
         * anything else. */
        out->scale_by = stands_alone(at, body, "scaleBy");
        if (!(out->factor >= 0.0 && out->factor <= MRT_INSTANCES_MAX)) {
            mrt_refuse(at, "scaleBy", "must be a factor between 0 and 1000000");
        }
        return true;
    }
    /* A group that a client received from GET contains its version. When the client sends
     * the group back, this version is not a request for a rollback. */
    bool structural = mrt_get(at, body, "apps") != NULL ||
                      mrt_get(at, body, "groups") != NULL ||
                      mrt_get(at, body, "pods") != NULL;
    if (mrt_get(at, body, "version") != NULL && !structural) {
        out->roll_back = mrt_read_text(at, body, "version", &out->version) &&
                         stands_alone(at, body, "version");
        return true;
    }
    return false;
}

/* Find the group that the request means: the group in the URL, or a group below it. With
 * PUT /v2/groups the body names the group, as in Marathon. */
static bool decode_path(const struct mrt_at *at,
                        const json_t *body,
                        const struct mrt_group_source *source,
                        char *out)
{
    const json_t *v = mrt_get(at, body, "id");
    const char *text = json_string_value(v);
    char parent[MU_APP_ID_MAX + 4];
    /* A new group is named relative to the group in the URL. */
    bool is_below = source->create || strcmp(source->path, "/") == 0;
    if (v != NULL && text == NULL) {
        mrt_problem_add(at->problems, MRT_SHAPE, "/id", "error.expected.jsstring");
        return false;
    }
    /* Without an id, POST /v2/groups would create the root, which always exists. */
    if (text == NULL && source->create && strcmp(source->path, "/") == 0) {
        mrt_problem_add(at->problems, MRT_SHAPE, "/id", "error.path.missing");
        return false;
    }
    /* The body of PUT /v2/groups/a/b may repeat the id as "b". Such an id is relative to
     * the parent of the group in the URL. */
    (void)snprintf(parent, sizeof(parent), is_below ? "%s" : "%s/..", source->path);
    text = text == NULL ? source->path : text;
    if (mrt_app_id_normalise(text, parent, out, MU_APP_ID_MAX) < 0) {
        mrt_refuse(at, "id", "must not be longer than 511 characters");
        return false;
    }
    if (!is_below && strcmp(out, source->path) != 0) {
        /* Some clients repeat the id of the URL without the slash at the front. */
        if (mrt_app_id_normalise(text, NULL, out, MU_APP_ID_MAX) < 0 ||
            strcmp(out, source->path) != 0) {
            mrt_problem_add(at->problems, MRT_MODEL, "/id",
                            "The id '%s' of the group is not '%s', which the URL names",
                            out, source->path);
            return false;
        }
    }
    return true;
}

static int compare_ids(const void *a, const void *b)
{
    const struct mu_app *const *x = a, *const *y = b;
    return strcmp((*x)->id, (*y)->id);
}

static int compare_nodes(const void *a, const void *b)
{
    const struct mrt_group_node *x = a, *y = b;
    int order = strcmp(x->path, y->path);
    return order != 0 ? order : (x->position > y->position) - (x->position < y->position);
}

/* Sort the groups and the apps for the searches below, and report apps that are given
 * twice. */
static void sort_all(struct mrt_group *g, struct mrt_problems *problems)
{
    if (g->node_count > 0) {
        qsort(g->nodes, g->node_count, sizeof(*g->nodes), compare_nodes);
    }
    if (g->app_count > 0) {
        qsort(g->apps, g->app_count, sizeof(void *), compare_ids);
    }
    for (size_t i = 1; i < g->app_count; i++) {
        if (compare_ids(&g->apps[i - 1], &g->apps[i]) == 0) {
            mrt_problem_add(problems, MRT_MODEL, "/apps",
                            "An app with the id [%s] is given twice.", g->apps[i]->id);
        }
    }
}

struct mrt_group_reader *mrt_group_begin(const struct mrt_body *b,
                                         const struct mrt_group_source *source,
                                         struct mrt_group *out,
                                         struct mrt_problems *problems)
{
    const struct mrt_at at = {problems, ""};
    struct mrt_group_reader *r = PLUG_NEW(struct mrt_group_reader);
    char own[MU_APP_ID_MAX];
    *r = (struct mrt_group_reader){.out = out, .source = *source, .problems = problems};
    *out = (struct mrt_group){0};
    if (!json_is_object(b->root)) {
        mrt_problem_add(problems, MRT_SHAPE, "/", "error.expected.jsobject");
    } else if (decode_path(&at, b->root, source, own)) {
        mu_text_set(&out->path, own);
        if (!read_special(&at, b->root, out)) {
            open_group(r, &at, b->root, own);
        }
    }
    return r;
}

bool mrt_group_step(struct mrt_group_reader *r)
{
    if (r->innermost != NULL) {
        read_next_element(r);
        return true;
    }
    /* Sort only if there are no problems. If the id of an app could not be read, it is
     * NULL, and compare_ids() would crash. */
    if (!mrt_problems_any(r->problems) && r->source.decode == NULL) {
        sort_all(r->out, r->problems);
    }
    return false;
}

void mrt_group_end(struct mrt_group_reader *r)
{
    if (r == NULL) {
        return;
    }
    while (r->innermost != NULL) {
        close_group(r);
    }
    mu_strings_release(&r->dependencies);
    free(r);
}

bool mrt_group_decode(const struct mrt_body *b,
                      const struct mrt_group_source *source,
                      struct mrt_group *out,
                      struct mrt_problems *problems)
{
    struct mrt_group_reader *r = mrt_group_begin(b, source, out, problems);
    while (mrt_group_step(r)) {
    }
    mrt_group_end(r);
    return !mrt_problems_any(problems);
}

/* Find the group whose path is the first len bytes of `path`. If the body names a group
 * twice, the first of them counts. */
static const struct mrt_group_node *
find_node(const struct mrt_group *g, const char *path, size_t len)
{
    size_t low = 0, high = g->node_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strncmp(g->nodes[middle].path, path, len) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    const struct mrt_group_node *n = low < g->node_count ? &g->nodes[low] : NULL;
    return n != NULL && strncmp(n->path, path, len) == 0 && n->path[len] == '\0' ? n
                                                                                 : NULL;
}

bool mrt_group_has_apps(const struct mrt_group *g, const char *path)
{
    char prefix[MU_APP_ID_MAX + 1];
    (void)snprintf(prefix, sizeof(prefix), "%s/", path);
    size_t low = 0, high = g->app_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(g->apps[middle]->id, prefix) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < g->app_count && mrt_is_below(g->apps[low]->id, path);
}

static int compare_id_to_app(const void *id, const void *app)
{
    const struct mu_app *const *a = app;
    return strcmp(id, (*a)->id);
}

static bool is_given(const struct mrt_group *g, const char *app_id)
{
    return g->app_count > 0 && bsearch(app_id, g->apps, g->app_count, sizeof(void *),
                                       compare_id_to_app) != NULL;
}

/* Everything that is missing from a list in the body is deleted. For an app that the body
 * does not name, there are two cases. If the body names the app's own group, the app is
 * deleted when that group has a list `apps`. Otherwise, find the app's closest ancestor
 * among the groups that the body names. The app is deleted when this ancestor has a list
 * `groups`. */
bool mrt_group_drops(const struct mrt_group *g, const char *app_id)
{
    size_t len = strcmp(g->path, "/") == 0 ? 0 : strlen(g->path);
    if (strncmp(app_id, g->path, len) != 0 || app_id[len] != '/' || is_given(g, app_id)) {
        return false;
    }
    const struct mrt_group_node *n = find_node(g, g->path, strlen(g->path));
    while (n != NULL) {
        const char *next = strchr(app_id + len + 1, '/');
        if (next == NULL) {
            return n->has_apps;
        }
        size_t inner = (size_t)(next - app_id);
        const struct mrt_group_node *named = find_node(g, app_id, inner);
        if (named == NULL) {
            return n->has_groups;
        }
        n = named;
        len = inner;
    }
    return false;
}

/* A group that the body names is never deleted. For any other group, find its closest
 * ancestor among the groups that the body names. The group is deleted if this ancestor
 * has a list `groups`. */
bool mrt_group_drops_group(const struct mrt_group *g, const char *group_id)
{
    size_t len = strcmp(g->path, "/") == 0 ? 0 : strlen(g->path);
    const struct mrt_group_node *n = find_node(g, g->path, strlen(g->path));
    if (strncmp(group_id, g->path, len) != 0 || group_id[len] != '/') {
        return false;
    }
    while (n != NULL && group_id[len] == '/') {
        len += 1 + strcspn(group_id + len + 1, "/");
        const struct mrt_group_node *named = find_node(g, group_id, len);
        if (named == NULL) {
            return n->has_groups;
        }
        n = named;
    }
    return false;
}

void mrt_group_release(struct mrt_group *g)
{
    for (size_t i = 0; i < g->node_count; i++) {
        free(g->nodes[i].path);
    }
    for (size_t i = 0; i < g->app_count; i++) {
        mu_app_unref(g->apps[i]);
    }
    free(g->nodes);
    free(g->apps);
    free(g->path);
    free(g->version);
    *g = (struct mrt_group){0};
}
