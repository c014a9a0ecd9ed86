/* An API plugin that compiles with the headers of every ABI version. Its routes:
 *
 *   GET /oot             the value of --oot_resources, parsed and formatted by libmuster
 *   POST /oot/apps/NAME  starts an app whose command is the body of the request
 *   GET /oot/tasks       one line for each task
 *   POST /oot/operate    since 0.6: the body is a call of the master's operator API
 *   GET /oot/local       since 0.6: the agent's tasks, as write_task writes them
 *   GET /oot/note        since 0.10: the note of the extension x, through its interface
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/buf.h>
#include <muster/kind/api.h>
#include <muster/plugin.h>
#include <muster/resources.h>

static const struct mu_flag flags[] = {
    {.name = "resources",
     .type = MU_FLAG_STRING,
     .default_text = "cpus:1",
     .help = "What to answer with."},
    {0},
};

struct api {
    const struct mu_host *host;
    struct mu_resources resources;
    const struct mu_core *core;
};

struct post {
    const struct mu_host *host;
    struct mu_http_exchange *exchange;
};

static void
on_get(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct api *a = (struct api *)arg;
    struct mu_buf body;
    (void)req;
    mu_buf_init(&body, 4096);
    mu_resources_format(&a->resources, &body);
    a->host->http_reply(x, 200, NULL, 0, mu_buf_str(&body), body.len);
    mu_buf_release(&body);
}

static void on_app(void *arg, const struct mu_command_result *result)
{
    struct post p = *(struct post *)arg;
    const char *text = result->status == 0 ? result->apps[0]->id : result->text;
    free(arg);
    int failure = result->status == MU_E_UNAVAILABLE ? 503 : 500;
    p.host->http_reply(p.exchange, result->status == 0 ? 201 : failure, NULL, 0, text,
                       strlen(text));
}

static void
on_post(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct api *a = (struct api *)arg;
    struct mu_app *app = mu_app_create();
    const struct mu_app *apps[] = {app};
    struct mu_command_request command = {.struct_size = sizeof(command),
                                         .type = MU_CMD_APPS_PUT,
                                         .apps = apps,
                                         .app_count = 1};
    struct post *p = (struct post *)calloc(1, sizeof(*p));
    struct mu_error err;
    char id[64];
    if (p == NULL) {
        abort();
    }
    p->host = a->host;
    p->exchange = x;
    (void)snprintf(id, sizeof(id), "/%s", req->params[0]);
    mu_text_set(&app->id, id);
    mu_text_set(&app->cmd, req->body);
    app->cpus_milli = 100;
    app->mem_milli = 16000;
    if (a->core->submit(a->core, &command, on_app, p, &err) < 0) {
        free(p);
        a->host->http_reply(x, 503, NULL, 0, err.text, strlen(err.text));
    }
    mu_app_unref(app);
}

static void on_task(void *arg, const void *row)
{
    const struct mu_app_task_row *task = (const struct mu_app_task_row *)row;
    mu_buf_printf((struct mu_buf *)arg, "%s %s %s\n", task->app_id, task->id,
                  mu_task_state_name((enum mu_task_state)task->state));
}

static void
on_tasks(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct api *a = (struct api *)arg;
    struct mu_buf body;
    (void)req;
    mu_buf_init(&body, 65536);
    (void)a->core->query(a->core, MU_Q_APP_TASKS, NULL, on_task, &body);
    a->host->http_reply(x, 200, NULL, 0, mu_buf_str(&body), body.len);
    mu_buf_release(&body);
}

static void on_operated(void *arg, const struct mu_operator_answer *answer)
{
    struct post p = *(struct post *)arg;
    free(arg);
    p.host->http_reply(p.exchange, answer->status, NULL, 0, answer->body, answer->len);
}

static void
on_operate(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct api *a = (struct api *)arg;
    struct post *p = (struct post *)calloc(1, sizeof(*p));
    struct mu_error err;
    if (p == NULL) {
        abort();
    }
    *p = (struct post){a->host, x};
    if (a->core->operate(a->core, MU_ROLE_MASTER, NULL, req->body, req->body_len,
                         on_operated, p, &err) < 0) {
        free(p);
        a->host->http_reply(x, 503, NULL, 0, err.text, strlen(err.text));
    }
}

struct listing {
    const struct mu_host *host;
    struct mu_buf body;
    int status;
};

static void on_local_task(void *arg, const void *row)
{
    struct listing *l = (struct listing *)arg;
    const struct mu_local_task_row *task = (const struct mu_local_task_row *)row;
    if (l->host->write_task(l->host, task->info, true, &l->body) < 0) {
        l->status = 500;
    }
}

static void
on_local(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct api *a = (struct api *)arg;
    struct listing l = {.host = a->host, .status = 200};
    (void)req;
    mu_buf_init(&l.body, 65536);
    (void)a->core->query(a->core, MU_Q_LOCAL_TASKS, NULL, on_local_task, &l);
    a->host->http_reply(x, l.status, NULL, 0, mu_buf_str(&l.body), l.body.len);
    mu_buf_release(&l.body);
}

struct x_interface {
    uint32_t struct_size;
    int (*get_note)(void *instance, struct mu_slice *out, struct mu_error *err);
};

static void
on_note(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct mu_host *h = ((struct api *)arg)->host;
    void *instance;
    const struct x_interface *table = h->find_interface(h, "x", &instance);
    struct mu_slice note = {"", 0};
    (void)req;
    int status = table == NULL                                ? 404
                 : table->get_note(instance, &note, NULL) < 0 ? 503
                                                              : 200;
    h->http_reply(x, status, NULL, 0, note.data, note.len);
}

static int api_create(const struct mu_host *host,
                      const struct mu_flags *values,
                      void **out_instance,
                      struct mu_error *err)
{
    struct api *a = (struct api *)calloc(1, sizeof(*a));
    int status;
    if (a == NULL) {
        return mu_fail(err, MU_E_UNAVAILABLE, "out of memory");
    }
    a->host = host;
    status =
        mu_resources_parse(mu_flags_string(values, "resources"), "*", &a->resources, err);
    if (status < 0) {
        free(a);
        return mu_wrap(err, status, "--oot_resources");
    }
    *out_instance = a;
    return 0;
}

static void api_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    (void)roles;
    ((struct api *)instance)->core = core;
}

static int api_start(void *instance, struct mu_error *err)
{
    struct api *a = (struct api *)instance;
    const struct mu_host *h = a->host;
    int status = h->http_route(h, "master", "GET", "/oot", on_get, a, err);
    if (status == 0) {
        status = h->http_route(h, "master", "GET", "/oot/tasks", on_tasks, a, err);
    }
    if (status == 0) {
        status = h->http_route(h, "master", "POST", "/oot/operate", on_operate, a, err);
    }
    if (status == 0) {
        status = h->http_route(h, "master", "GET", "/oot/local", on_local, a, err);
    }
    if (status == 0) {
        status = h->http_route(h, "master", "GET", "/oot/note", on_note, a, err);
    }
    return status < 0
               ? status
               : h->http_route(h, "master", "POST", "/oot/apps/{name}", on_post, a, err);
}

static void api_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    const struct mu_host *h = ((struct api *)instance)->host;
    (void)h->timer_start(h, 0, stopped_cb, arg);
}

static void api_destroy(void *instance)
{
    struct api *a = (struct api *)instance;
    mu_resources_release(&a->resources);
    free(a);
}

static const struct mu_api_ops ops = {
    .struct_size = sizeof(struct mu_api_ops),
    .attach = api_attach,
};

MU_PLUGIN_DEFINE(api_oot) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_API,
    .name = "oot",
    .version = "1",
    .summary = "built outside of the tree",
    .flags = flags,
    .ops = &ops,
    .create = api_create,
    .start = api_start,
    .stop = api_stop,
    .destroy = api_destroy,
};
