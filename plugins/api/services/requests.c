/* See requests.h. */
#include "requests.h"

#include "apps/app_of_task.h"
#include "kit/alloc.h"

struct svl_listener {
    struct svl_listener *next;
    mu_request_count_cb cb;
    void *arg;
};

/* What a listener gets. The ABI fixes the size of the first member. */
struct told_count {
    struct mu_request_count count;
    uint64_t not_503;
};

uint64_t svl_requests_not_503(const struct mu_request_count *count)
{
    return ((const struct told_count *)count)->not_503;
}

void svl_requests_listen(struct svl_listener **list, mu_request_count_cb cb, void *arg)
{
    while (*list != NULL && (*list)->arg != arg) {
        list = &(*list)->next;
    }
    struct svl_listener *next = *list != NULL ? (*list)->next : NULL;
    free(*list);
    *list = cb != NULL ? plug_copy(&(struct svl_listener){next, cb, arg}, sizeof(**list))
                       : next;
}

void svl_requests_release(struct svl_listener **list)
{
    while (*list != NULL) {
        svl_requests_listen(list, NULL, (*list)->arg);
    }
}

/* The last count of a task may come after its end. Its id still tells the app. */
static const struct svl_app *find_ended(const struct svl_catalog *c,
                                        const struct svc_line *line,
                                        struct mu_request_count *count)
{
    struct plug_app_id app;
    const char *slash = strrchr(line->id, '/');
    const struct svl_framework *f =
        slash != NULL
            ? mu_map_get_len(&c->frameworks, line->id, (size_t)(slash - line->id))
            : NULL;
    if (f == NULL || !f->runs_apps || strlen(slash + 1) >= MU_ID_MAX ||
        !plug_app_of_task(slash + 1, &app) || line->agent_id == NULL ||
        mu_map_get(&c->agents, line->agent_id) == NULL) {
        return NULL;
    }
    count->task_id = slash + 1;
    count->agent_id = line->agent_id;
    return mu_map_get(&c->apps, app.s);
}

void svl_requests_tell(const struct svl_listener *list,
                       const struct svl_catalog *c,
                       const struct svc_line *line)
{
    struct mu_request_count count = {
        .requests = line->requests, .bad = line->bad, .slow = line->slow};
    const struct svl_task *t = line->id != NULL ? mu_map_get(&c->tasks, line->id) : NULL;
    const struct svl_app *a = NULL;
    if (t != NULL) {
        a = t->app;
        count.task_id = t->task_id;
        count.agent_id = t->agent->id;
    } else if (line->id != NULL) {
        a = find_ended(c, line, &count);
    } else if (line->service_id != NULL &&
               (line->bad == line->requests || line->type == SVC_LINE_TCP_COUNTS)) {
        a = mu_map_get(&c->apps, line->service_id);
    }
    if (a == NULL) {
        return;
    }
    /* A listener may give the core a command, which can end the task and the app. */
    mu_auto_free char *app_id = plug_strdup(a->id);
    mu_auto_free char *task_id = plug_strdup(count.task_id);
    mu_auto_free char *agent_id = plug_strdup(count.agent_id);
    count.app_id = app_id;
    count.task_id = task_id;
    count.agent_id = agent_id;
    const struct told_count told = {count, line->not_503};
    for (; list != NULL; list = list->next) {
        list->cb(list->arg, &told.count);
    }
}
