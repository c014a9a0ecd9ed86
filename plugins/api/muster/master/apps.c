/* See apps.h. */
#include "master/apps.h"

#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>
#include <muster/task.h>

#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/list.h"
#include "kit/texts.h"
#include "master/app_row.h"
#include "master/changes.h"
#include "master/leader.h"
#include "master/survey.h"
#include "requests/answers.h"
#include "requests/arguments.h"
#include "rights/walls.h"

struct list {
    struct mst_survey survey;
    struct mst_object o;
    struct mu_strings groups;
    /* The pods in the group, sorted by id, and how many of them are written. */
    struct mu_strings pods;
    size_t written;
    char group[MST_TEXT_MAX], search[MST_TEXT_MAX];
};

static bool has_text(const char *text, const char *part)
{
    return text != NULL && strcasestr(text, part) != NULL;
}

/* Search the app's id, image, command and labels. For a pod, also search the names and
 * images of its containers. */
static bool is_found(const struct mu_app *app, const char *part)
{
    bool is_found = part[0] == '\0' || has_text(app->id, part) ||
                    has_text(app->image, part) || has_text(app->cmd, part);
    for (size_t i = 0; i < app->labels.count && !is_found; i++) {
        is_found = has_text(app->labels.v[i].key, part) ||
                   has_text(app->labels.v[i].value, part);
    }
    for (size_t i = 0; app->pod != NULL && i < app->pod->container_count && !is_found;
         i++) {
        is_found = has_text(app->pod->containers[i].name, part) ||
                   has_text(app->pod->containers[i].image, part);
    }
    return is_found;
}

/* Collects the ids of app groups, and writes them as a JSON array without duplicates. */

/* Add all groups above the app or group `id`. For "/a/b/c", these are "/a/b" and "/a".
 * The list may contain duplicates afterwards. */
static void groups_add_parents(struct mu_strings *groups, const char *id)
{
    char *parent = plug_strdup(id);
    char *slash;
    /* Remove one segment after the other, and stop at the leading slash. The root is not
     * in the list, because it always exists. */
    while ((slash = strrchr(parent, '/')) != NULL && slash != parent) {
        *slash = '\0';
        mu_strings_add(groups, parent);
    }
    free(parent);
}

/* Sort the groups, and write them as one array without duplicates. */
static void groups_write(struct mu_jw *w, struct mu_strings *groups)
{
    if (groups->count > 1) {
        qsort(groups->v, groups->count, sizeof(*groups->v), plug_compare_texts);
    }
    mu_jw_array_begin(w);
    for (size_t i = 0; i < groups->count; i++) {
        /* A group is in the list once for each app or group below it. After sorting, the
         * duplicates are neighbours, so skip an id that equals the previous id. */
        if (i == 0 || strcmp(groups->v[i], groups->v[i - 1]) != 0) {
            mu_jw_string(w, groups->v[i]);
        }
    }
    mu_jw_array_end(w);
}

static void write_row(void *arg, const void *row)
{
    struct list *l = arg;
    const struct mu_app_row *r = row;
    struct mst_app_facts facts;
    /* MU_Q_GROUPS lists only the groups that exist even without apps. All other groups
     * follow from the ids of their apps. */
    groups_add_parents(&l->groups, r->app->id);
    if (is_found(r->app, l->search)) {
        mst_cluster_facts(&l->survey.cluster, r, &facts);
        mu_jw_object_begin(&l->o.w);
        (void)mst_write_app_members(&l->o.w, &facts);
        mu_jw_object_end(&l->o.w);
    }
}

static bool is_in_group(const struct list *l, const char *id)
{
    size_t len = strlen(l->group);
    return strcmp(l->group, "/") == 0 ||
           (strncmp(id, l->group, len) == 0 && id[len] == '/');
}

/* The core answers with all pods, so select those in the wanted group. */
static void on_pod(void *arg, const void *row)
{
    struct list *l = arg;
    const char *id = ((const struct mu_app_row *)row)->app->id;
    if (is_in_group(l, id)) {
        mu_strings_add(&l->pods, id);
    }
}

/* Write the pods whose ids sort before `id`, so that apps and pods form one sorted list.
 * If `id` is NULL, write all remaining pods. */
static void write_pods(struct list *l, const char *id)
{
    while (l->written < l->pods.count &&
           (id == NULL || strcmp(l->pods.v[l->written], id) < 0)) {
        (void)plug_view(&l->survey.cluster.viewer, MU_Q_PODS, l->pods.v[l->written],
                        write_row, l);
        l->written++;
    }
}

static void on_app(void *arg, const void *row)
{
    write_pods(arg, ((const struct mu_app_row *)row)->app->id);
    write_row(arg, row);
}

static void on_group(void *arg, const void *row)
{
    struct list *l = arg;
    const struct mu_group_row *g = row;
    /* The core answers with all groups, so select those below the wanted group. */
    if (strcmp(g->id, "/") != 0 && is_in_group(l, g->id)) {
        mu_strings_add(&l->groups, g->id);
        groups_add_parents(&l->groups, g->id);
    }
}

static int write_list(struct list *l)
{
    const struct plug_viewer *v = &l->survey.cluster.viewer;
    struct mu_jw *w = &l->o.w;
    int rc = mst_cluster_complete(&l->survey.cluster);
    if (rc < 0) {
        return rc;
    }
    plug_kv_array(w, "apps");
    rc = plug_view(v, MU_Q_PODS, NULL, on_pod, l);
    rc = rc < 0 ? rc : plug_view(v, MU_Q_APPS_BELOW, l->group, on_app, l);
    write_pods(l, NULL);
    mu_jw_array_end(w);
    rc = rc < 0 ? rc : plug_view(v, MU_Q_GROUPS, NULL, on_group, l);
    mu_jw_key(w, "groups");
    groups_write(w, &l->groups);
    return rc;
}

static enum mst_progress answer(struct mst_survey *s)
{
    struct list *l = (struct list *)s;
    mst_object_begin(&l->o);
    /* Write the whole list before the answer begins. So a query that fails still gives a
     * proper error. */
    int rc = write_list(l);
    if (rc < 0) {
        mst_object_drop(&l->o);
        mst_refuse_code(s->m, s->x, rc);
    } else {
        mst_object_reply(&l->o, s->m, s->x);
    }
    mu_strings_release(&l->groups);
    mu_strings_release(&l->pods);
    return MST_ANSWERED;
}

void mst_on_apps(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct plug_viewer viewer;
    if (!mst_lead(m, x, mst_on_apps)) {
        return;
    }
    mst_viewer_init(m, req, &viewer);
    /* All web pages share one list of changes, which covers all apps. A user who may not
     * see all apps with their commands always gets the complete list of the visible apps
     * instead. */
    if (viewer.sees_apps && plug_sees_variables(&viewer, NULL) &&
        mu_http_query_get(req->query, "since", 0, NULL, 0) != MU_E_NOT_FOUND) {
        mst_on_changed_apps(m, x, mst_on_apps);
        return;
    }
    struct list *l = mst_survey_create(m, x, mst_on_apps, sizeof(*l));
    if (!mst_get_text(m, x, "group", l->group) ||
        !mst_get_text(m, x, "search", l->search)) {
        mst_survey_destroy(&l->survey);
        return;
    }
    if (l->group[0] == '\0') {
        /* The root group contains all apps. */
        memcpy(l->group, "/", 2);
    }
    l->survey.answer = answer;
    mst_cluster_plan_nodes(&l->survey.cluster);
    mst_cluster_plan_crowds(&l->survey.cluster, NULL);
    mst_cluster_plan_usage(&l->survey.cluster);
    mst_survey_run(&l->survey);
}
