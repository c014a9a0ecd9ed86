/* A plugin to copy from. It answers GET /skeleton/hello.
 *
 * A plugin is a shared object with the name <kind>_<name>.so. It exports only the
 * constant mu_plugin, which is defined at the end of this file. The host checks that
 * constant before it runs any code of the plugin. Then it calls create, attach (only for
 * api plugins), start, stop and destroy, all on the loop thread.
 *
 * These rules keep a plugin simple:
 *  - Include only <muster/...>. These headers are the whole contract.
 *  - Use struct mu_host for everything outside the plugin: log, time, timers, HTTP.
 *  - Have no globals except constants, because two instances may exist at once.
 *  - Call each callback exactly once, and never inside the call that asked for it.
 *  - If a function fails, return a negative code and explain the reason in err. */
#include <stdlib.h>

#include <muster/json_writer.h>
#include <muster/kind/api.h>
#include <muster/plugin.h>

/* All state of one instance. Names that only one file uses can be chosen freely. Names
 * that several files of a plugin share begin with a prefix of the plugin (here it would
 * be skel_). */
struct skeleton {
    const struct mu_host *host;
    const struct mu_core *core; /* submit, query, watch: see <muster/kind/api.h> */
    /* Borrowed from the flags, which live as long as the instance. */
    const char *greeting;
    uint64_t answered;
    mu_cb stopped_cb;
    void *stopped_arg;
};

/* The flags of the plugin. The flag "greeting" is --skeleton_greeting on the command
 * line. skeleton_create() reads it under the short name, with the functions of
 * <muster/flag.h>. */
static const struct mu_flag skeleton_flags[] = {
    {.name = "greeting",
     .type = MU_FLAG_STRING,
     .default_text = "hello",
     .value_name = "TEXT",
     .help = "The text of the response."},
    {0},
};

static void on_task(void *arg, const void *row)
{
    const struct mu_task_row *task = row;
    mu_jw_string(arg, mu_task_state_name((enum mu_task_state)task->state));
}

/* A handler gets a complete request. It must answer exactly once, now or later. req is
 * valid until the exchange ends, and http_reply ends the exchange. */
static void
on_hello(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct skeleton *s = arg;
    static const struct mu_http_header headers[] = {
        {"Content-Type", "application/json"},
    };
    s->answered++;
    /* A buffer grows up to the maximum that is given here. After all writing, one call of
     * mu_buf_ok() tells whether everything fitted. */
    struct mu_buf body;
    mu_buf_init(&body, 64 * 1024);
    struct mu_jw w;
    mu_jw_init(&w, &body);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "greeting", s->greeting);
    mu_jw_kv_string(&w, "peer", req->peer);
    mu_jw_kv_int(&w, "answered", (int64_t)s->answered);
    /* A query calls on_task() for each row of a view, before it returns. */
    mu_jw_key(&w, "task_states");
    mu_jw_array_begin(&w);
    (void)s->core->query(s->core, MU_Q_TASKS, NULL, on_task, &w); /* a standby has none */
    mu_jw_array_end(&w);
    mu_jw_object_end(&w);
    int status = mu_buf_ok(&body) ? 200 : 500;
    s->host->counter_add(s->host, "skeleton/answered", 1);
    s->host->http_reply(x, status, headers, 1, mu_buf_str(&body), body.len);
    mu_buf_release(&body);
}

/* Allocate memory and check the flags, without any I/O. An error here is an error in the
 * configuration. The host prints the errors of all plugins before anything runs. */
static int skeleton_create(const struct mu_host *host,
                           const struct mu_flags *values,
                           void **out_instance,
                           struct mu_error *err)
{
    const char *greeting = mu_flags_string(values, "greeting");
    if (greeting[0] == '\0') {
        return mu_fail(err, MU_E_INVALID, "--skeleton_greeting is empty");
    }
    struct skeleton *s = calloc(1, sizeof(*s));
    if (s == NULL) {
        return mu_fail(err, MU_E_UNAVAILABLE, "out of memory");
    }
    s->host = host;
    s->greeting = greeting;
    *out_instance = s;
    return 0;
}

/* Only api plugins have this function. It is called after create and before start.
 * `roles` has one bit for each role of this process, such as MU_ROLE_MASTER. */
static void skeleton_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct skeleton *s = instance;
    (void)roles;
    s->core = core;
}

/* Start to work. Routes can be added to the listeners "master", "marathon" and "agent",
 * if this process has them. */
static int skeleton_start(void *instance, struct mu_error *err)
{
    struct skeleton *s = instance;
    const struct mu_http_route route = {
        .struct_size = sizeof(route),
        /* Who may use the route: see <muster/access.h>. */
        .action = MU_ACTION_READ,
        .listener = "master",
        .method = "GET",
        .pattern = "/skeleton/hello",
        .handler = on_hello,
        .arg = s,
    };
    int status = s->host->http_serve(s->host, &route, err);
    if (status == 0) {
        s->host->log(s->host, MU_INFO, "skeleton ready", "greeting=%s", s->greeting);
    }
    return status;
}

static void on_stopped(void *arg)
{
    const struct skeleton *s = arg;
    s->stopped_cb(s->stopped_arg); /* the host may destroy the instance in this call */
}

/* End all activity, then call stopped_cb. After that, no timer, request, thread or
 * callback of this instance may exist. This plugin has nothing to end. A plugin with
 * streams ends them here. stop must not call stopped_cb itself, so a timer calls it. */
static void skeleton_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct skeleton *s = instance;
    s->stopped_cb = stopped_cb;
    s->stopped_arg = arg;
    (void)s->host->timer_start(s->host, 0, on_stopped, s); /* never cancelled */
}

/* Free everything. This must also work if start was never called. */
static void skeleton_destroy(void *instance)
{
    free(instance);
}

/* The functions of an api plugin. struct_size comes first: the host uses only members
 * within that size. */
static const struct mu_api_ops skeleton_ops = {
    .struct_size = sizeof(struct mu_api_ops),
    .attach = skeleton_attach,
};

/* The argument is the file's name without ".so". MU_PLUGIN_HEAD stores the version of the
 * ABI. */
MU_PLUGIN_DEFINE(api_skeleton) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_API,
    .name = "skeleton",
    .version = "1", /* any text */
    .summary = "template of a plugin: says hello",
    .flags = skeleton_flags,
    .ops = &skeleton_ops,
    .create = skeleton_create,
    .start = skeleton_start,
    .stop = skeleton_stop,
    .destroy = skeleton_destroy,
};
