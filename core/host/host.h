/* The host of a running process: implements struct mu_host on a libuv loop.
 *
 * A process (or a test) has one rt_host. Each plugin gets its own struct mu_host, called
 * a view, so that its log lines carry the plugin's name. The host passes HTTP and journal
 * calls on to the http_* and journal files. It creates the HTTP client itself, and gets
 * the HTTP server through rt_host_set_http_server(). Loop thread only, except for log. */
#ifndef MU_HOST_HOST_H
#define MU_HOST_HOST_H

#include <muster/host.h>

struct rt_host;

struct rt_host_config {
    struct uv_loop_s *loop;
    const char *work_dir; /* copied; NULL: none */
    int log_level;        /* enum mu_log_level; 0: MU_INFO */
    bool log_json;
    int log_fd;      /* -1: none; the caller closes it */
    int log_file_fd; /* a second log; 0: none */
    bool log_quiet;  /* log_fd gets errors only */
    /* RLIMIT_NOFILE of this process at start-up. A hard limit of 0 means that it is not
     * known. */
    uint64_t descriptors_soft, descriptors_hard;
    /* Called when a plugin reports that it cannot continue. The plugin is still on the
     * call stack, so this function may only record the failure. NULL: the process
     * aborts. */
    void (*on_failed)(void *arg, const char *plugin, const struct mu_error *err);
    void *arg;
};

int rt_host_open(const struct rt_host_config *config,
                 struct rt_host **out,
                 struct mu_error *err);
/* The view for the core itself and for tests. */
const struct mu_host *rt_host_get(struct rt_host *host);
/* Create a view whose log lines carry the plugin's name. The name is copied. The view
 * lives as long as the host. */
const struct mu_host *rt_host_view(struct rt_host *host, const char *plugin);
/* The name of a view. NULL for the core's. */
const char *rt_host_plugin(const struct mu_host *view);
/* Let find_interface() give this table and instance. `by` is the view of the plugin that
 * offers them, or the core's. name is borrowed. Errors: MU_E_EXISTS. */
MU_NODISCARD int rt_host_offer(const struct mu_host *by,
                               const char *name,
                               const void *table,
                               void *instance,
                               struct mu_error *err);
/* Wait until no job of work() is running, then call cb. Use this function before you
 * destroy an object that a job or its done() still uses. Only one caller may wait at a
 * time. */
void rt_host_wait_for_work(struct rt_host *host, mu_cb cb, void *arg);
/* Wait for running work, close all handles, free the host, then call cb. Every inbox and
 * journal must be closed or closing. */
void rt_host_close(struct rt_host *host, mu_cb cb, void *arg);

/* The number of running timers. Tests use it to find timers that were left behind. */
size_t rt_host_timer_count(const struct rt_host *host);

/* Set the server that gets the routes of http_route. Without a server, http_route returns
 * -ENOTSUP. */
struct http_server;
void rt_host_set_http_server(struct rt_host *host, struct http_server *server);

/* Use TLS for requests and streams to other members of the cluster. tls stays valid until
 * the host is closed. Call this before the first request. NULL: plain connections. */
struct tls_context;
void rt_host_set_tls(struct rt_host *host, const struct tls_context *tls);

/* Let stream_connect() reach a master only if a trusted user of this machine runs it. The
 * masters' ports are those to which the core connects, and those that are noted. */
void rt_host_check_servers(struct rt_host *host);
void rt_host_note_master_port(struct rt_host *host, uint16_t port);

/* Set the result of master_address. Call this before plugins start. The address is
 * copied. */
void rt_host_set_master_address(struct rt_host *host, const char *address);

/* How the host checks permissions, and how this process signs in to other members of the
 * cluster. If `may` is NULL, everything is allowed. If `authorization` is NULL, the
 * process has no credential. */
struct rt_access {
    bool (*may)(void *arg,
                const char *principal,
                enum mu_action action,
                const char *object);
    const char *authorization; /* the header's value; owned by the caller */
    void *arg;
};
void rt_host_set_access(struct rt_host *host, const struct rt_access *access);

/* Set the function that implements write_task of struct mu_host. NULL: none. */
typedef int (*rt_task_writer)(const struct mu_task_info *task,
                              bool is_json,
                              struct mu_buf *out);
void rt_host_set_task_writer(struct rt_host *host, rt_task_writer writer);

/* Set a function that runs at the beginning of each metrics_each. It updates those gauges
 * that are only computed on demand, with rt_host_gauge(). NULL: none. */
void rt_host_set_metrics_source(struct rt_host *host,
                                void (*source)(void *arg),
                                void *arg);
/* Like gauge_set. host is the struct rt_host, as void * so that this function can serve
 * as a callback. */
void rt_host_gauge(void *host, const char *name, double value);
/* Like rt_host_gauge(), but only the current metrics_each reports the metric. Only the
 * function that was set with rt_host_set_metrics_source() may call this function. No
 * other metric may have the name. */
void rt_host_gauge_once(void *host, const char *name, double value);

/* The level of the log, from enum mu_log_level. Higher levels are not logged. */
int rt_host_log_level(const struct rt_host *host);
void rt_host_set_log_level(struct rt_host *host, int level);

/* Log a line whose "key=value" pairs are already formatted. arg is the struct rt_host. */
void rt_host_log_pairs(void *arg, int level, const char *message, const char *pairs);

#endif
