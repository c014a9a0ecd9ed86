/* See find_leader.h. */
#include "leader/find_leader.h"

#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include <uv.h>

#include <muster/kind/election.h>

#include "base/alloc.h"
#include "flags/flags.h"
#include "host/host.h"
#include "system/programs.h"
#include "zk/zk_url.h"

enum { URL_MAX = 128 * 1024 };

struct search {
    struct rt_host *services;
    const struct mu_host *host;
    const struct mu_plugin *plugin;
    void *instance;
    struct mu_timer *end; /* NULL: the search is over */
    bool has_found;
};

static void on_closed(void *arg)
{
    (void)arg; /* the loop has no handles left, so it ends */
}

static void on_idle(void *arg)
{
    struct search *s = arg;
    if (s->instance != NULL) {
        s->plugin->destroy(s->instance);
    }
    rt_host_close(s->services, on_closed, s);
}

static void on_stopped(void *arg)
{
    struct search *s = arg;
    rt_host_wait_for_work(s->services, on_idle, s);
}

static void on_end(void *arg)
{
    struct search *s = arg;
    s->end = NULL;
    s->plugin->stop(s->instance, on_stopped, s);
}

static void answer(const struct programs_leader *leader)
{
    (void)send(STDIN_FILENO, leader, sizeof(*leader), 0); /* the asker may be gone */
}

static void on_leader(void *arg, const struct mu_member *leader)
{
    struct search *s = arg;
    if (leader == NULL || s->has_found || s->end == NULL) {
        return;
    }
    s->has_found = true;
    struct programs_leader found = {.port = leader->port};
    (void)snprintf(found.ip, sizeof(found.ip), "%s",
                   leader->ip != NULL ? leader->ip : "");
    (void)snprintf(found.hostname, sizeof(found.hostname), "%s",
                   leader->hostname != NULL ? leader->hostname : "");
    answer(&found);
    /* The plugin is on the call stack, so stop it in the next iteration of the loop. */
    s->host->timer_cancel(s->host, s->end);
    s->end = s->host->timer_start(s->host, 0, on_end, s);
}

/* The search ends by its time limit. */
static void on_failed(void *arg, const char *plugin, const struct mu_error *err)
{
    (void)arg;
    (void)plugin;
    (void)err;
}

static int begin(struct search *s, const struct mu_flags *values, struct mu_error *err)
{
    /* This process is no candidate, so it is never elected. */
    static const struct mu_election_events events = {.leader = on_leader};
    const struct mu_election_ops *ops = s->plugin->ops;
    int status = s->plugin->create(s->host, values, &s->instance, err);
    if (status == 0) {
        ops->listen(s->instance, &events, s);
        status = s->plugin->start(s->instance, err);
    }
    if (status < 0) {
        on_stopped(s);
        return status;
    }
    status = ops->detect(s->instance, err);
    s->end =
        s->host->timer_start(s->host, status < 0 ? 0 : PROGRAMS_PATIENCE_MS, on_end, s);
    return status;
}

static int run(struct search *s, const struct mu_flags *values, struct mu_error *err)
{
    uv_loop_t loop;
    int status = uv_loop_init(&loop);
    if (status < 0) {
        return mu_fail(err, status, "event loop: %s", uv_strerror(status));
    }
    const struct rt_host_config config = {
        .loop = &loop, .log_fd = -1, .on_failed = on_failed};
    status = rt_host_open(&config, &s->services, err);
    if (status == 0) {
        s->host = rt_host_get(s->services);
        status = begin(s, values, err);
    }
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    (void)uv_loop_close(&loop); /* all handles are closed */
    return status == 0 && !s->has_found ? mu_fail(err, -ETIMEDOUT, PROGRAMS_NO_LEADER)
                                        : status;
}

static int
ask(const struct loader_config *plugins, const char *zk_url, struct mu_error *err)
{
    struct search s = {0};
    mu_auto_free char *url = NULL;
    int status = zk_url_normalise(zk_url, &url, err);
    if (status < 0) {
        return status;
    }
    struct loader *loader = loader_create(plugins, err);
    if (loader == NULL) {
        return MU_E_PLUGIN;
    }
    struct flags *flags = flags_create();
    const struct mu_flags *values = NULL;
    status = loader_open(loader, MU_KIND_ELECTION, "zk", &s.plugin, err);
    if (status == 0) {
        const struct flags_table table = {.prefix = "zk", .table = s.plugin->flags};
        status = flags_add(flags, &table, &values, err);
    }
    status = status < 0 ? status : flags_assign(flags, "zk", url, err);
    status = status < 0 ? status : run(&s, values, err);
    flags_destroy(flags);
    loader_destroy(loader);
    return status;
}

int find_leader(const struct loader_config *plugins)
{
    mu_auto_free char *url = mu_xalloc(URL_MAX + 1);
    ssize_t len = recv(STDIN_FILENO, url, URL_MAX, 0);
    if (len < 0) {
        return 1;
    }
    url[len] = '\0';
    struct programs_leader none = {0};
    none.error.code = ask(plugins, url, &none.error);
    if (none.error.code < 0) {
        answer(&none);
    }
    return 0;
}
