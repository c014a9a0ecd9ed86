/* GET of groups. This file derives the tree of groups from the ids of the apps, and from
 * the ids of the stored groups. A stored group is a group that the scheduler stores by
 * name, so that it can exist without apps. The root always exists.
 *
 * A group's version is the newest version of anything in it. The group's list of versions
 * contains all versions of the apps that are in the group today, and the versions of its
 * stored groups. An old version of a group shows each of these apps as it was at that
 * time, and the stored groups that existed at that time. */
#include "endpoints/groups_read.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>
#include <muster/time.h>

#include "endpoints/app_view.h"
#include "endpoints/lookup.h"
#include "kit/alloc.h"
#include "marathon.h"
#include "requests/answer.h"
#include "requests/arguments.h"
#include "requests/pages.h"
#include "rights/walls.h"
#include "rows/app_row.h"
#include "rows/pod_row.h"

enum { BODY_MAX = 256 * 1024 * 1024 };

enum { SHOW_GROUPS = 1, SHOW_APPS = 2, SHOW_PODS = 4 };

/* Compare two ids, with '/' sorted before every other byte. So the sorted list of ids is
 * a depth-first walk through the tree. */
static int compare_ids(const char *a, const char *b)
{
    for (; *a == *b && *a != '\0'; a++, b++) {
    }
    /* Sort '/' as if it were the byte 1, which no id contains. */
    int x = *a == '/' ? 1 : (unsigned char)*a;
    int y = *b == '/' ? 1 : (unsigned char)*b;
    return (*a == '\0' ? 0 : x) - (*b == '\0' ? 0 : y);
}

/* ---- the tree ---- */

/* An app, a pod, or a group that the scheduler stores. The id of such a group ends with a
 * slash here. So the group's own node sorts directly before the nodes of the group's
 * contents. */
struct node {
    const char *id;
    int64_t version_ms;
    const struct mu_app *app; /* NULL: a group */
    bool enforces_role;
};

struct tree {
    struct mrt_pages *pages;
    struct mrt_apps apps; /* the nodes point into `apps` and `groups` */
    struct mrt_groups groups;
    struct node *nodes; /* sorted by compare_ids */
    size_t count;
    uint32_t show;
    /* If true, write the definitions that `nodes` holds. If false, the answer is written
     * in pieces (requests/pages.h), and each app's newest definition is looked up just
     * before it is written. */
    bool use_node_definitions;
};

static int compare_nodes(const void *a, const void *b)
{
    const struct node *x = a, *y = b;
    return compare_ids(x->id, y->id);
}

/* Build the sorted nodes from the apps and groups that were found. */
static void make_nodes(struct tree *t)
{
    t->nodes = plug_alloc_array(t->apps.count + t->groups.count + 1, sizeof(*t->nodes));
    for (size_t i = 0; i < t->apps.count; i++) {
        const struct mu_app *app = t->apps.v[i];
        t->nodes[t->count++] = (struct node){app->id, app->version_ms, app, false};
    }
    for (size_t i = 0; i < t->groups.count; i++) {
        const struct mrt_group_mark *g = &t->groups.v[i];
        t->nodes[t->count++] =
            (struct node){g->id, g->version_ms, NULL, g->enforces_role};
    }
    qsort(t->nodes, t->count, sizeof(*t->nodes), compare_nodes);
}

static void tree_release(struct tree *t)
{
    free(t->nodes);
    mrt_apps_release(&t->apps);
    mrt_groups_release(&t->groups);
}

static void write_version(const struct tree *t, size_t from, size_t to, char *out)
{
    int64_t newest = 0;
    for (size_t i = from; i < to; i++) {
        newest = t->nodes[i].version_ms > newest ? t->nodes[i].version_ms : newest;
    }
    mu_time_format(newest, out);
}

static void add_head(struct tree *t, const char *path)
{
    struct mu_buf text;
    struct mu_jw w;
    mu_buf_init(&text, 8 * MU_APP_ID_MAX);
    mu_buf_puts(&text, "{\"id\":");
    mu_jw_init(&w, &text);
    mu_jw_string(&w, path);
    mrt_pages_add_text(t->pages, mu_buf_str(&text));
    mu_buf_release(&text);
}

static void add_tail(struct tree *t, size_t from, size_t to)
{
    char version[MU_TIME_TEXT], text[128];
    write_version(t, from, to, version);
    /* Muster stores the dependencies of a group in its apps. But Marathon's groups always
     * have this member. */
    (void)snprintf(text, sizeof(text), ",\"dependencies\":[],\"version\":\"%s\"}",
                   version);
    mrt_pages_add_text(t->pages, text);
}

/* Return the index after the last node that is in the same child group as node i. If node
 * i is a direct child of the parent, the result is i + 1. len is the length of the
 * parent's path, without a slash at the end. */
static size_t end_of_child(const struct tree *t, size_t i, size_t to, size_t len)
{
    const char *id = t->nodes[i].id;
    const char *slash = strchr(id + len + 1, '/');
    size_t end = i + 1;
    if (slash == NULL) {
        return end;
    }
    size_t child = (size_t)(slash - id) + 1; /* with its slash */
    while (end < to && strncmp(t->nodes[end].id, id, child) == 0) {
        end++;
    }
    return end;
}

static void add_definition(struct tree *t, const struct mu_app *app, const char *comma)
{
    struct mu_buf text;
    struct mu_jw w;
    mu_buf_init(&text, BODY_MAX);
    mu_buf_puts(&text, comma);
    mu_jw_init(&w, &text);
    bool own_members = (t->pages->embed & MRT_EMBED_OWN) != 0;
    PLUG_AUTO_APP *shown = plug_app_shown(&t->pages->viewer, app);
    if (app->pod != NULL) {
        mrt_pod_write(&w, shown, own_members);
    } else {
        mrt_app_write(&w, shown, &(struct mrt_app_parts){.own_members = own_members});
    }
    mrt_pages_add_text(t->pages, mu_buf_str(&text));
    mu_buf_release(&text);
}

/* Add the pods that are direct children of the group. len is the length of the group's
 * path. There are few pods, so their JSON is written at once. The JSON of apps is written
 * later, in pieces. */
static void add_pods(struct tree *t, size_t len, size_t from, size_t to)
{
    const char *comma = "";
    mrt_pages_add_text(t->pages, ",\"pods\":[");
    for (size_t i = from; i < to; i++) {
        const struct mu_app *pod = t->nodes[i].app;
        if (pod != NULL && pod->pod != NULL && strchr(pod->id + len + 1, '/') == NULL) {
            add_definition(t, pod, comma);
            comma = ",";
        }
    }
    mrt_pages_add_text(t->pages, "]");
}

/* Add the apps that are direct children of the group. len is the length of the group's
 * path. */
static void add_apps(struct tree *t, size_t len, size_t from, size_t to)
{
    const char *comma = "";
    mrt_pages_add_text(t->pages, ",\"apps\":[");
    for (size_t i = from; i < to; i++) {
        const struct mu_app *app = t->nodes[i].app;
        if (app == NULL || app->pod != NULL || strchr(app->id + len + 1, '/') != NULL) {
            continue;
        }
        if (t->use_node_definitions) {
            add_definition(t, app, comma);
            comma = ",";
        } else {
            mrt_pages_add_app(t->pages, app->id);
        }
    }
    mrt_pages_add_text(t->pages, "]");
}

static void add_group(struct tree *t, const char *path, size_t from, size_t to);

static void add_groups(struct tree *t, size_t len, size_t from, size_t to)
{
    const char *separator = "";
    mrt_pages_add_text(t->pages, ",\"groups\":[");
    for (size_t i = from, end; i < to; i = end) {
        const char *id = t->nodes[i].id;
        const char *slash = strchr(id + len + 1, '/');
        char child[MU_APP_ID_MAX];
        end = end_of_child(t, i, to, len);
        /* A node without a further slash is an app, or the group itself. */
        if (slash != NULL) {
            (void)snprintf(child, sizeof(child), "%.*s", (int)(slash - id), id);
            mrt_pages_add_text(t->pages, separator);
            add_group(t, child, i, end);
            separator = ",";
        }
    }
    mrt_pages_add_text(t->pages, "]");
}

/* Add the group at path, whose nodes are [from, to). The number of segments in an id
 * limits the depth of the recursion. */
static void add_group(struct tree *t, const char *path, size_t from, size_t to)
{
    size_t len = strcmp(path, "/") == 0 ? 0 : strlen(path);
    add_head(t, path);
    if ((t->show & SHOW_APPS) != 0) {
        add_apps(t, len, from, to);
    }
    if ((t->show & SHOW_GROUPS) != 0) {
        add_groups(t, len, from, to);
    }
    if ((t->show & SHOW_PODS) != 0) {
        add_pods(t, len, from, to);
    }
    if (len > 0 && strchr(path + 1, '/') == NULL) {
        /* The node of a stored group comes before the nodes in it. */
        bool enforces = from < to && t->nodes[from].enforces_role;
        mrt_pages_add_text(t->pages,
                           enforces ? ",\"enforceRole\":true" : ",\"enforceRole\":false");
    }
    add_tail(t, from, to);
}

static uint32_t read_show(const struct mu_http_request *req)
{
    /* Without `embed`, a group is shown completely. */
    if (!mrt_embeds_other_parts(req)) {
        return SHOW_GROUPS | SHOW_APPS | SHOW_PODS;
    }
    uint32_t show = 0;
    /* Marathon's rule: with any `embed`, a group has only the parts that the client asks
     * for. */
    show |= mrt_query_has(req, "embed", "group.groups") ? SHOW_GROUPS : 0;
    show |= mrt_query_has(req, "embed", "group.apps") ? SHOW_APPS : 0;
    show |= mrt_query_has(req, "embed", "group.pods") ? SHOW_PODS : 0;
    return show;
}

/* Add a slash to the id of each stored group (see struct node). */
static void add_slashes(struct mrt_groups *groups)
{
    for (size_t i = 0; i < groups->count; i++) {
        char with_slash[MU_APP_ID_MAX + 1];
        (void)snprintf(with_slash, sizeof(with_slash), "%s/", groups->v[i].id);
        free(groups->v[i].id);
        groups->v[i].id = plug_strdup(with_slash);
    }
}

/* Find the apps and groups in the group of the request. If this returns false, the
 * request has been answered. */
static bool find_group(struct mrt_request *rq, struct tree *t)
{
    int rc = mrt_find_apps_below(&rq->viewer, rq->id, &t->apps);
    rc = rc < 0 ? rc : mrt_find_groups(&rq->viewer, rq->id, &t->groups);
    if (rc < 0) {
        mrt_answer_not_ready(rq->m, rq->x, rc);
    } else if (t->apps.count + t->groups.count == 0 && strcmp(rq->id, "/") != 0) {
        mrt_answer_missing(rq, "Group");
    } else {
        add_slashes(&t->groups);
        make_nodes(t);
        return true;
    }
    tree_release(t);
    return false;
}

void mrt_group_get(struct mrt_request *rq)
{
    static const char *const prefixes[] = {"group.apps.", NULL};
    struct tree t = {.show = read_show(rq->http)};
    if (!find_group(rq, &t)) {
        return;
    }
    t.pages = mrt_pages_create(rq, MRT_JSON, mrt_page_app);
    /* Marathon's rule: only the full prefix "group.apps." adds parts to the apps inside a
     * group. */
    t.pages->embed = mrt_query_embed(rq->http, prefixes);
    add_group(&t, rq->id, 0, t.count);
    tree_release(&t);
    mrt_pages_send(t.pages);
}

void mrt_group_apps(struct mrt_request *rq)
{
    static const char *const prefixes[] = {"group.apps.", "apps.", "", NULL};
    struct tree t = {0};
    if (!find_group(rq, &t)) {
        return;
    }
    struct mrt_pages *p = mrt_pages_create(rq, MRT_JSON, mrt_page_app);
    p->embed = mrt_query_embed(rq->http, prefixes);
    mrt_pages_add_text(p, "[");
    for (size_t i = 0; i < t.count; i++) {
        if (t.nodes[i].app != NULL && t.nodes[i].app->pod == NULL) {
            mrt_pages_add_app(p, t.nodes[i].id);
        }
    }
    mrt_pages_add_text(p, "]");
    tree_release(&t);
    mrt_pages_send(p);
}

/* ---- versions ---- */

struct versions {
    int64_t *v;
    size_t count, cap;
};

static void add_version(struct versions *s, int64_t version_ms)
{
    s->v = plug_grow(s->v, s->count, &s->cap, sizeof(*s->v));
    s->v[s->count++] = version_ms;
}

static void on_version(void *arg, const void *row)
{
    const struct mu_app_row *r = row;
    add_version(arg, r->app->version_ms);
}

static int newest_first(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x < y) - (x > y);
}

void mrt_group_versions(struct mrt_request *rq)
{
    struct tree t = {0};
    struct versions all = {0};
    if (!find_group(rq, &t)) {
        return;
    }
    for (size_t i = 0; i < t.apps.count; i++) {
        (void)plug_view(&rq->viewer, mrt_versions_view(t.apps.v[i]), t.apps.v[i]->id,
                        on_version, &all);
    }
    for (size_t i = 0; i < t.groups.count; i++) {
        add_version(&all, t.groups.v[i].version_ms);
    }
    if (all.count > 0) {
        qsort(all.v, all.count, sizeof(*all.v), newest_first);
    }
    struct mu_buf body;
    struct mu_jw w;
    mu_buf_init(&body, BODY_MAX);
    mu_jw_init(&w, &body);
    mu_jw_array_begin(&w);
    for (size_t i = 0; i < all.count; i++) {
        char text[MU_TIME_TEXT];
        /* One change of a group gives all its apps the same version, so skip
         * duplicates. */
        if (i == 0 || all.v[i] != all.v[i - 1]) {
            mu_time_format(all.v[i], text);
            mu_jw_string(&w, text);
        }
    }
    mu_jw_array_end(&w);
    mrt_answer(rq->m, rq->x, 200, &body);
    mu_buf_release(&body);
    free(all.v);
    tree_release(&t);
}

void mrt_group_version(struct mrt_request *rq)
{
    struct tree t = {.show = read_show(rq->http), .use_node_definitions = true};
    int64_t version_ms;
    if (!mrt_read_version(rq, rq->sub, &version_ms)) {
        return;
    }
    int rc = mrt_find_group_at(&rq->viewer, rq->id, version_ms, &t.apps, &t.groups);
    if (rc == MU_E_NOT_FOUND) {
        mrt_answer_message(rq->m, rq->x, 404, "Group '%s' does not exist in version %s",
                           rq->id, rq->sub);
    } else if (rc < 0) {
        mrt_answer_not_ready(rq->m, rq->x, rc);
    } else {
        add_slashes(&t.groups);
        make_nodes(&t);
        t.pages = mrt_pages_create(rq, MRT_JSON, mrt_page_app);
        t.pages->embed = mrt_wants_own_members(rq->http) ? MRT_EMBED_OWN : 0;
        add_group(&t, rq->id, 0, t.count);
        mrt_pages_send(t.pages);
    }
    tree_release(&t);
}
