/* Kills tasks: all tasks of an app, one task, or a list. With `scale`, a deployment also
 * reduces the number of instances. Otherwise the answer shows the tasks as they were
 * before the kill. */
#include "endpoints/tasks.h"

#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>

#include "apps/task_key.h"
#include "definitions/app_id.h"
#include "definitions/codec_request.h"
#include "definitions/json/problems.h"
#include "endpoints/app_view.h"
#include "endpoints/lookup.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "marathon.h"
#include "requests/answer.h"
#include "requests/arguments.h"
#include "requests/calls.h"
#include "requests/pages.h"
#include "rows/task_row.h"

enum { IDS_MAX = 100000, TASKS_AT_ONCE = 64 };

/* The state of a call, which finds its tasks in slices. */
struct kill {
    struct mrt_call *c;
    /* The tasks of one app are selected by their host, unless `has_ids` is set. */
    const char *app_id; /* NULL: all apps and pods */
    bool has_host, has_ids;
    char host[MRT_NAME_MAX];
    struct mu_pairs wanted; /* app id, task id; equal ids are adjacent */
    /* The progress: of the reader, or through `wanted` for apps and then for pods. */
    struct plug_reader *reader;
    size_t looked_up;
    const char *id;        /* that is being looked up */
    struct mu_strings ids; /* the tasks that were found */
    struct mu_jw w;        /* into c->body */
};

static void destroy_kill(void *state)
{
    struct kill *k = state;
    plug_read_end(k->reader);
    mu_pairs_release(&k->wanted);
    mu_strings_release(&k->ids);
    free(k);
}

static struct kill *begin_kill(struct mrt_call *c, const char *app_id, bool has_ids)
{
    struct kill *k = PLUG_NEW(struct kill);
    *k = (struct kill){.c = c, .app_id = app_id, .has_ids = has_ids};
    c->state = k;
    c->destroy_state = destroy_kill;
    mu_jw_init(&k->w, &c->body);
    mu_jw_object_begin(&k->w);
    plug_kv_array(&k->w, "tasks");
    return k;
}

static int by_app_and_task(const void *a, const void *b)
{
    const struct mu_pair *x = a, *y = b;
    int order = strcmp(x->key, y->key);
    return order != 0 ? order : strcmp(x->value, y->value);
}

static bool is_meant(const struct kill *k, const struct mu_app_task_row *t)
{
    if (k->has_host && (t->host == NULL || strcmp(t->host, k->host) != 0)) {
        return false;
    }
    /* The id of a pod's container would find its instance a second time. */
    return k->id == NULL || (strcmp(t->id, k->id) == 0 &&
                             (k->app_id == NULL || strcmp(t->app_id, k->app_id) == 0));
}

static void on_task(void *arg, const void *row)
{
    struct kill *k = arg;
    const struct mu_app_task_row *t = row;
    if (is_meant(k, t)) {
        /* Write the task now, because the answer shows it as it was before the kill. */
        mu_strings_add(&k->ids, t->id);
        mrt_task_write(&k->w, t, false);
    }
}

static void answer_tasks(struct mrt_call *c, const struct mu_command_result *r)
{
    (void)r;
    mrt_answer(c->rq.m, c->rq.x, 200, &c->body);
}

/* `scale` and `wipe` together are refused, as in Marathon. If this returns false, the
 * call has been answered. */
static bool check_options(struct mrt_call *c)
{
    bool both = mrt_query_flag(c->rq.http, "scale", false) &&
                mrt_query_flag(c->rq.http, "wipe", false);
    if (both) {
        mrt_call_refuse(c, 400, "You cannot use scale and wipe at the same time.");
    }
    return !both;
}

/* Submit the command. c->body already holds the answer for a kill without `scale`. */
static void submit_kill(struct kill *k)
{
    struct mrt_call *c = k->c;
    bool scale = mrt_query_flag(c->rq.http, "scale", false);
    struct mu_command_request cmd = {
        .type = MU_CMD_TASKS_KILL,
        .ids = (const char *const *)k->ids.v,
        .id_count = k->ids.count,
        .force = mrt_query_flag(c->rq.http, "force", false),
        .scale = scale,
        .wipe = mrt_query_flag(c->rq.http, "wipe", false),
    };
    /* Marathon answers with an empty list if there is nothing to kill. The core need not
     * be asked. */
    if (k->ids.count == 0 && !scale) {
        mrt_answer(c->rq.m, c->rq.x, 200, &c->body);
        mrt_call_end(c);
        return;
    }
    if (k->ids.count == 0) {
        cmd.type = MU_CMD_APPS_PUT; /* no task was found: a deployment without steps */
    }
    mrt_call_submit(c, &cmd, scale ? mrt_call_answer_result : answer_tasks);
}

/* A home is the place of an instance with persistent volumes: one host, and the
 * instance's volumes on that host. With `wipe`, the request also removes the homes that
 * have no task, for example because their host is down. */
static void on_home(void *arg, const void *row)
{
    struct kill *k = arg;
    const struct mu_home_row *h = row;
    bool is_meant = h->task_id == NULL && !k->has_ids &&
                    (!k->has_host || strcmp(h->host, k->host) == 0);
    if (is_meant) {
        mu_strings_add(&k->ids, h->id);
    }
}

/* Returns 1 if more follows, 0 at the end, or a negative code. */
static int find_some(struct kill *k)
{
    const struct plug_viewer *v = &k->c->rq.viewer;
    if (!k->has_ids) {
        if (k->reader == NULL) {
            k->reader = plug_read_begin(v, MU_Q_APP_TASKS, k->app_id);
        }
        return plug_read_next(k->reader, TASKS_AT_ONCE, on_task, k);
    }
    size_t count = k->wanted.count;
    if (k->looked_up == (k->app_id != NULL ? count : 2 * count)) {
        return 0;
    }
    struct plug_task_key key;
    uint32_t type = k->looked_up < count ? MU_Q_APP_TASKS : MU_Q_POD_INSTANCES;
    size_t i = k->looked_up++ % count;
    k->id = k->wanted.v[i].value;
    int rc = i > 0 && strcmp(k->id, k->wanted.v[i - 1].value) == 0
                 ? 0
                 : plug_view(v, type, plug_task_key(k->id, &key), on_task, k);
    return rc < 0 ? rc : 1;
}

/* Find the tasks that the request selects, and write them as a list to c->body. If this
 * returns false, the call has been answered or has paused. */
static bool find_tasks(struct kill *k)
{
    struct mrt_call *c = k->c;
    int rc;
    while ((rc = find_some(k)) == 1) {
        if (mrt_call_pauses(c)) {
            return false;
        }
    }
    if (rc >= 0 && k->app_id != NULL && mrt_query_flag(c->rq.http, "wipe", false)) {
        rc = plug_view(&c->rq.viewer, MU_Q_HOMES, k->app_id, on_home, k);
    }
    mu_jw_array_end(&k->w);
    mu_jw_object_end(&k->w);
    if (rc < 0 && rc != MU_E_NOT_FOUND) {
        mrt_call_not_ready(c, rc);
        return false;
    }
    return true;
}

void mrt_app_tasks_kill(struct mrt_call *c)
{
    struct kill *k = c->state;
    if (k == NULL) {
        if (!check_options(c) || !mrt_call_require_app(c)) {
            return;
        }
        k = begin_kill(c, c->rq.id, false);
        int n = mu_http_query_get(c->rq.http->query, "host", 0, k->host, sizeof(k->host));
        if (n < 0 && n != MU_E_NOT_FOUND) {
            mrt_call_refuse(c, 422, "The host's name is not readable.");
            return;
        }
        /* Marathon's rule: "*" means every host. */
        k->has_host = n >= 0 && strcmp(k->host, "*") != 0;
    }
    if (find_tasks(k)) {
        submit_kill(k);
    }
}

/* Turn {"tasks":[T]} into {"task":T}, in place. */
static void make_single(struct mu_buf *body)
{
    /* A task id is unique, so the list has one element. Marathon answers with that
     * element alone. */
    static const char head[] = "{\"task\":";
    size_t before = strlen("{\"tasks\":["), after = strlen("]}");
    size_t len = body->len - before - after;
    memmove(body->data + strlen(head), body->data + before, len);
    memcpy(body->data, head, strlen(head));
    body->data[strlen(head) + len] = '}';
    body->len = strlen(head) + len + 1;
    body->data[body->len] = '\0';
}

void mrt_app_task_kill(struct mrt_call *c)
{
    struct kill *k = c->state;
    if (k == NULL) {
        if (!check_options(c) || !mrt_call_require_app(c)) {
            return;
        }
        struct mrt_task_ref ref;
        k = begin_kill(c, c->rq.id, true);
        mu_pairs_add(&k->wanted, c->rq.id, c->rq.sub);
        if (mrt_task_id_parse(c->rq.sub, &ref) == 0) {
            /* Clients may name a task by its instance id, which they find in events. */
            mu_pairs_add(&k->wanted, c->rq.id, ref.task_id);
        }
    }
    if (!find_tasks(k)) {
        return;
    }
    if (k->ids.count == 0) {
        mrt_call_refuse(c, 404, "Task '%s' does not exist", c->rq.sub);
    } else {
        make_single(&c->body);
        submit_kill(k);
    }
}

/* Read the task ids of the body, convert them to Muster's form, and sort them. If this
 * returns false, the call has been answered. */
static bool read_ids(struct mrt_call *c, struct mu_pairs *out)
{
    struct mrt_problems problems = {0};
    struct mu_strings given = {0};
    struct mrt_body *b = mrt_call_body(c);
    bool ok = false;
    if (b == NULL) {
        return false;
    }
    if (!mrt_request_ids(b, &given, &problems)) {
        mrt_call_problems(c, &problems);
    } else if (given.count > IDS_MAX) {
        mrt_call_refuse(c, 422, "got %zu task ids, expected %d or less", given.count,
                        (int)IDS_MAX);
    } else {
        ok = true;
        for (size_t i = 0; ok && i < given.count; i++) {
            struct mrt_task_ref ref;
            /* Marathon ignores ids of unknown tasks, but refuses a string that cannot be
             * an id. */
            ok = mrt_task_id_parse(given.v[i], &ref) == 0;
            if (ok) {
                char pod_instance[2 * MU_APP_ID_MAX];
                mrt_pod_instance_id(ref.task_id, pod_instance, sizeof(pod_instance));
                /* Add the id in two forms, as a task id and as the id of a pod's
                 * instance. At most one of the two exists, because an app and a pod
                 * cannot have the same id. */
                mu_pairs_add(out, ref.app_id, ref.task_id);
                mu_pairs_add(out, ref.app_id, pod_instance);
            } else {
                mrt_call_refuse(
                    c, 400,
                    "Invalid task id '%s'. [Expected an app's id with '_' for "
                    "'/', followed by a dot and a uuid]",
                    given.v[i]);
            }
        }
    }
    mrt_body_free(b);
    mrt_problems_release(&problems);
    mu_strings_release(&given);
    if (ok && out->count > 0) {
        /* An id that is given twice must be found once, and the answer has the order of
         * GET /v2/tasks. */
        qsort(out->v, out->count, sizeof(*out->v), by_app_and_task);
    }
    return ok;
}

void mrt_tasks_delete(struct mrt_call *c)
{
    if (c->state == NULL &&
        !(check_options(c) && read_ids(c, &begin_kill(c, NULL, true)->wanted))) {
        return;
    }
    /* Ids of tasks that do not exist are ignored, as in Marathon. A task may have ended
     * since the client read the list of tasks. */
    if (find_tasks(c->state)) {
        submit_kill(c->state);
    }
}

/* GET of tasks, as JSON or as the text lists of endpoints. */

/* The states in `status=running|staging`, which may also be spelled `status[]`. Other
 * values are ignored. */
static uint32_t wanted_states(const struct mu_http_request *req)
{
    static const char *const names[] = {"status", "status[]"};
    uint32_t states = 0;
    for (size_t i = 0; i < 2; i++) {
        if (mrt_query_has(req, names[i], "running")) {
            states |= 1u << MU_TASK_RUNNING;
        }
        /* Marathon's "staging" means every task that does not run yet. */
        if (mrt_query_has(req, names[i], "staging")) {
            states |= 1u << MU_TASK_STAGING | 1u << MU_TASK_STARTING;
        }
    }
    return states;
}

static struct mrt_pages *list_create(const struct mrt_request *rq, bool text)
{
    static const char *const prefixes[] = {"", NULL};
    struct mrt_pages *p = mrt_pages_create(rq, text ? MRT_TEXT : MRT_JSON,
                                           text ? mrt_page_lines : mrt_page_tasks);
    p->states = wanted_states(rq->http);
    p->embed = mrt_query_embed(rq->http, prefixes);
    mrt_pages_add_text(p, text ? "" : "{\"tasks\":[");
    return p;
}

/* List the tasks of all apps below path. If there are no apps, answer 404. `what` names
 * the kind of the missing object in that answer, for example "Group". If `what` is NULL,
 * send an empty list instead. */
static void list_below(struct mrt_request *rq, const char *path, const char *what)
{
    bool text = mrt_accepted_form(rq->http) == MRT_FORM_TEXT;
    struct mrt_pages *p = list_create(rq, text);
    size_t before = p->entries.len;
    /* The text form has lines for every app, even for an app without tasks. So the text
     * form needs the ids of the apps. The JSON list of all tasks needs no ids, because
     * the app id "" selects all tasks. */
    bool needs_apps = text || what != NULL || strcmp(path, "/") != 0;
    int rc = 0;
    if (needs_apps) {
        rc = mrt_pages_add_apps(p, path, NULL, NULL);
    } else {
        mrt_pages_add_app(p, "");
    }
    bool empty = p->entries.len == before && what != NULL;
    mrt_pages_add_text(p, text ? "" : "]}");
    mrt_pages_conclude(rq, p, rc, empty ? what : NULL);
}

void mrt_tasks_list(struct mrt_request *rq)
{
    list_below(rq, "/", NULL);
}

void mrt_group_tasks(struct mrt_request *rq)
{
    list_below(rq, rq->id, strcmp(rq->id, "/") == 0 ? NULL : "Group");
}

void mrt_app_tasks(struct mrt_request *rq)
{
    struct mu_app *app = NULL;
    bool text = mrt_accepted_form(rq->http) == MRT_FORM_TEXT;
    int rc = mrt_find_app(&rq->viewer, rq->id, &app);
    if (rc < 0) {
        mrt_answer_not_ready(rq->m, rq->x, rc);
    } else if (app == NULL) {
        mrt_answer_missing(rq, "App");
    } else {
        /* One app can have thousands of tasks, so this answer is written in pieces,
         * too. */
        struct mrt_pages *p = list_create(rq, text);
        mrt_pages_add_app(p, rq->id);
        mrt_pages_add_text(p, text ? "" : "]}");
        mrt_pages_send(p);
    }
    mu_app_unref(app);
}
