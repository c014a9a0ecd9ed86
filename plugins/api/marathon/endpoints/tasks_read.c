/* GET of tasks, as JSON or as the text lists of endpoints. */
#include "endpoints/tasks_read.h"

#include <string.h>

#include "endpoints/app_view.h"
#include "endpoints/lookup.h"
#include "marathon.h"
#include "requests/answer.h"
#include "requests/arguments.h"
#include "requests/pages.h"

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
