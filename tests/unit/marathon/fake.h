/* The Marathon API plugin between a fake host and a fake core.
 *
 *     struct fake *f = fake_open(NULL);
 *     fake_add_app(f, "{\"id\":\"a\",\"cmd\":\"x\"}");
 *     struct mu_http_exchange *x = fake_ask(f, "GET", "/v2/apps/a", NULL);
 *     assert_int_equal(x->status, 200);
 *     fake_close(f);
 *
 * The server's real router matches the routes. A command waits until the test answers it.
 * Time stands still until the test calls fake_advance(). fake_close() stops the plugin
 * and fails the test if a timer, a watch or an unanswered exchange is left. */
#ifndef TESTS_UNIT_MARATHON_FAKE_H
#define TESTS_UNIT_MARATHON_FAKE_H

#include "kit.h"

#include <muster/kind/api.h>
#include <muster/plugin.h>

struct http_router;

#define FAKE_WALL_MS INT64_C(1451606400000) /* 2016-01-01T00:00:00.000Z */
#define FAKE_WALL "2016-01-01T00:00:00.000Z"
/* The version of every group without apps. The third app that a test adds has this
 * version too, because versions count up from FAKE_WALL_MS. */
#define FAKE_GROUP_MS (FAKE_WALL_MS + 2)

/* A request and its answer. */
struct mu_http_exchange {
    struct mu_http_exchange *next;
    struct fake *f;
    struct mu_http_request req;
    struct mu_http_header headers[8];
    const char *params[8];
    char *text, *decoded, *header_texts[8]; /* memory that req points to */
    int status;                             /* 0: not answered yet */
    char *answer_headers;                   /* "Name: value\n" each */
    struct mu_buf body;
    bool streaming, bounded, ended, aborted, gone;
    mu_http_closed_cb closed_cb;
    void *closed_arg;
    mu_cb drain_cb;
    void *drain_arg;
};

struct fake_task {
    char *id, *host, *ip;
    uint16_t ports[4];
    struct mu_app_task_row row;
    size_t copies; /* queries return this many extra copies of the task */
};

struct fake_app {
    const struct mu_app *app;
    const struct mu_app *versions[8]; /* newest first, including `app` */
    size_t version_count;
    struct fake_task tasks[8];
    size_t task_count;
    const char *deployments[2];
    size_t deployment_count;
    const struct mu_task_failure *failure;
};

/* A command that waits for its answer; strings and apps are copies. */
struct fake_command {
    struct fake_command *next;
    uint32_t type;
    const struct mu_app *apps[16];
    size_t app_count;
    struct mu_strings ids, groups, gone_groups;
    bool force, scale, create_only, dry_run;
    char *client_ip, *uri;
    mu_command_cb cb;
    void *arg;
};

/* A request from the plugin to another server. The strings are copies. */
struct mu_http_call {
    struct mu_http_call *next;
    struct fake *f;
    char *method, *url, *headers, *body; /* headers: "Name: value\n" for each */
    void (*on_done)(void *arg, const struct mu_http_answer *answer);
    void *arg;
    bool cancelled;
};

struct fake_timer {
    struct fake_timer *next;
    uint64_t due_ms;
    mu_cb cb;
    void *arg;
};

struct fake {
    struct mu_host host;
    struct mu_core core;
    const struct mu_plugin *plugin;
    void *instance;
    struct mu_flags *flags;
    struct http_router *router;
    struct mu_strings patterns; /* of all the plugin's GET routes */
    const char *principal;      /* of the next requests; see team_rules.h */
    mu_http_error_body_cb error_body;
    struct mu_http_exchange *exchanges;
    struct fake_timer *timers;
    struct mu_http_call *calls; /* not answered yet, oldest first */
    double kept;                /* the gauge that standby.c sets */
    struct mu_buf log;          /* "message fields\n" each */
    uint64_t now_ms;
    bool stopped;
    bool holds_timers; /* fake_ask() does not run the timers that are due at once */
    uint64_t slice_ms; /* each slice of work takes this long */
    /* The state of the core. Tests may change it. */
    bool leads, recovered;
    const char *open_app; /* loaded before `recovered`; NULL: none */
    /* The reason why the registry does not answer, or NULL if the registry answers. */
    const char *registry_why;
    /* leader_host and leader_ip belong to another master that leads. They are NULL if no
     * other master leads. */
    const char *role, *leader_host;
    const char *leader_ip;
    /* The leader belongs to another system, which does not announce a port for Marathon's
     * API. */
    bool leader_is_foreign;
    struct fake_app apps[1200];
    size_t app_count;
    size_t walks;             /* number of queries for all apps */
    struct mu_strings groups; /* groups that exist without apps */
    struct mu_strings callbacks;
    const struct mu_deployment_row *deployments;
    size_t deployment_count;
    const struct mu_queue_row *queue;
    size_t queue_count;
    struct fake_command *commands; /* oldest first */
    uint32_t limit;                /* enum mu_limit, for fake_fail() */
    int submit_code;               /* if negative, submit() fails with this code */
    int job_code;                  /* the result of PLUG_Q_JOB */
    mu_event_cb watch_cb;
    void *watch_arg;
    int watches;        /* number of open watches */
    int64_t version_ms; /* version of the next change */
};

/* Answer the plugin's oldest request to another server. headers is NULL, or a
 * NULL-terminated array of "Name: value" strings. A negative status is an error code, and
 * means that no answer arrived. */
void fake_call_answer(struct fake *f,
                      int status,
                      const char *const *headers,
                      const char *body);

/* Start the plugin. flags is a NULL-terminated array of "name=value" strings, or NULL to
 * use the defaults. */
struct fake *fake_open(const char *const *flags);
void fake_close(struct fake *f);

/* Send a request to the plugin. target is the path with the query. body may be NULL. If
 * the plugin answers at once, the answer is in the exchange. The exchange lives until
 * fake_close(). */
struct mu_http_exchange *
fake_ask(struct fake *f, const char *method, const char *target, const char *body);
/* Like fake_ask(), with a NULL-terminated array of "Name: value" headers. */
struct mu_http_exchange *fake_ask_with(struct fake *f,
                                       const char *method,
                                       const char *target,
                                       const char *const *headers,
                                       const char *body);
/* A header of the answer, or NULL; valid until the next call. */
const char *fake_header(const struct mu_http_exchange *x, const char *name);
/* The client closes the connection. */
void fake_hang_up(struct mu_http_exchange *x);
/* The client has read everything that was sent. Calls the drain callback, or returns
 * false if none is set. */
bool fake_drain(struct mu_http_exchange *x);
/* Send a request and compare status and body. wanted is "" for no body. If wanted looks
 * like JSON, the bodies are compared as JSON. */
struct mu_http_exchange *fake_expect(struct fake *f,
                                     const char *method,
                                     const char *target,
                                     const char *body,
                                     int status,
                                     const char *wanted);
/* Compare like fake_expect(), for a request that was sent earlier. */
void fake_expect_answer(const struct mu_http_exchange *x, int status, const char *wanted);

struct fake_app *fake_add_app(struct fake *f, const char *definition);
/* Add a pod with the containers "web" and "log". "web" has the endpoint "http". */
struct fake_app *fake_add_pod(struct fake *f, const char *id);
struct fake_task *fake_add_task(struct fake *f,
                                const char *app_id,
                                const char *task_id,
                                uint32_t state,
                                const char *host,
                                uint16_t port);
struct fake_app *fake_find_app(struct fake *f, const char *id);
/* The oldest command without an answer. Fails the test if there is none. */
struct fake_command *fake_command(struct fake *f);
/* Answer the oldest command with success. The core stores and deletes the apps, and the
 * deployment is "d-1". */
void fake_succeed(struct fake *f);
/* Answer a dry run with one step that scales /p/web. */
void fake_steps(struct fake *f);
void fake_fail(struct fake *f, int status, const char *text, const char *path);
void fake_conflict(struct fake *f, const char *deployment);
void fake_emit(struct fake *f, struct mu_event *ev);
void fake_advance(struct fake *f, uint64_t ms);

#endif
