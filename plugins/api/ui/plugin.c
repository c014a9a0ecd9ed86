/* The api plugin `ui`: Muster's web page at / and /ui/ on the ports of a master.
 *
 * The page is a program in the browser that reads Muster's HTTP APIs. So standby masters
 * can serve the page as well as the leader. Each address below /ui/ answers with the same
 * page, which then shows what the address names. */
#include <stdlib.h>
#include <string.h>

#include <muster/buf.h>
#include <muster/kind/api.h>
#include <muster/plugin.h>

#include "kit/alloc.h"
#include "kit/to_leader.h"
#include "news.h"
#include "page_files.h"
#include "terminals.h"

/* How long the sockets of pages wait for a new leader. */
enum { LEADER_WAIT_MS = 10 * 1000 };
/* The size limit of the HTML page. answer_page() inserts one "../" for each slash that
 * follows "/ui/" in the address. The limit is enough even for an address of 8 kB that has
 * only slashes. */
#define PAGE_MAX ((size_t)256 * 1024)

struct ui {
    const struct mu_host *host;
    uint32_t roles;
    struct news *news;
    struct terminals *terminals;
    struct plug_to_leader to_leader;
    mu_cb stopped_cb;
    void *stopped_arg;
};

/* The page shows text that users have written. If such text is ever interpreted as HTML,
 * these rules keep the browser from running it and from contacting other hosts. */
static const char content_policy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

/* ---- answers ---- */

/* Return true if the browser has this version of the file already. */
static bool is_known(const struct mu_http_request *req, const struct page_file *f)
{
    const char *tags =
        mu_http_header_get(req->headers, req->header_count, "if-none-match");
    return tags != NULL && strstr(tags, f->etag) != NULL;
}

/* Return true if the client certainly accepts gzip. An entry with a weight, such as
 * "gzip;q=0", may mean the opposite. In that case, this plugin answers with the plain
 * file, and the core decides whether to compress the answer. */
static bool accepts_gzip(const struct mu_http_request *req)
{
    const char *accepted =
        mu_http_header_get(req->headers, req->header_count, "accept-encoding");
    const char *at = accepted != NULL ? strstr(accepted, "gzip") : NULL;
    return at != NULL && strchr(at, ';') == NULL;
}

static void answer(const struct ui *ui,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req,
                   const struct page_file *f)
{
    bool is_packed = f->gzip != NULL && accepts_gzip(req);
    const struct mu_http_header headers[] = {
        {"Content-Type", f->type},
        {"ETag", f->etag},
        /* The browser checks the ETag on each use, so that it gets the new page after an
         * upgrade of the master. */
        {"Cache-Control", "no-cache"},
        {"Content-Security-Policy", content_policy},
        {"X-Content-Type-Options", "nosniff"},
        {"X-Frame-Options", "DENY"},
        {"Referrer-Policy", "same-origin"},
        {"Vary", "Accept-Encoding"},
        {"Content-Encoding", "gzip"},
    };
    size_t count = sizeof(headers) / sizeof(headers[0]);
    if (is_known(req, f)) {
        ui->host->http_reply(x, 304, headers, count - 1, "", 0);
    } else if (is_packed) {
        ui->host->http_reply(x, 200, headers, count, f->gzip, f->gzip_len);
    } else {
        /* Leave out Vary and Content-Encoding. The core sets them if it compresses. */
        ui->host->http_reply(x, 200, headers, count - 2, f->data, f->len);
    }
}

/* Answer with the page itself. A proxy may show this server below a path that the server
 * does not know. So the page names its files relative to its own address: "../files/" for
 * /ui/apps/clock, and "ui/files/" for /. */
static void answer_page(const struct ui *ui,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req)
{
    static const char mark[] = "{up}";
    const struct page_file *f = &page_files[0];
    struct page_file made = *f;
    struct mu_buf out;
    mu_buf_init(&out, PAGE_MAX);
    const char *at = (const char *)f->data;
    const char *end = at + f->len;
    const char *found;
    while ((found = memmem(at, (size_t)(end - at), mark, sizeof(mark) - 1)) != NULL) {
        (void)mu_buf_append(&out, at, (size_t)(found - at));
        const char *below = strchr(req->path + 1, '/');
        (void)mu_buf_puts(&out, below == NULL ? "ui/" : "");
        while (below != NULL && (below = strchr(below + 1, '/')) != NULL) {
            (void)mu_buf_puts(&out, "../");
        }
        at = found + sizeof(mark) - 1;
    }
    (void)mu_buf_append(&out, at, (size_t)(end - at));
    made.data = (const unsigned char *)mu_buf_str(&out);
    made.len = out.len;
    made.gzip = NULL;
    answer(ui, x, req, &made);
    mu_buf_release(&out);
}

/* ---- routes ---- */

static void
on_root(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct ui *ui = arg;
    /* The address is relative, because a proxy may show this server below a path. It is
     * correct both for / and for /ui. */
    static const struct mu_http_header headers[] = {{"Location", "ui/"}};
    const char *accept = mu_http_header_get(req->headers, req->header_count, "Accept");
    bool is_browser = accept != NULL && strstr(accept, "text/html") != NULL;
    /* A master of Mesos answers 200 here, and the checks of load balancers expect it. */
    if (!is_browser && strcmp(req->listener, "master") == 0 && req->path[1] == '\0') {
        answer_page(ui, x, req);
        return;
    }
    ui->host->http_reply(x, 302, headers, 1, "", 0);
}

static void
on_page(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    answer_page(arg, x, req);
}

static void
on_file(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    static const struct mu_http_header headers[] = {{"Content-Type", "text/plain"}};
    static const char text[] = "The page has no such file.\n";
    const struct ui *ui = arg;
    for (const struct page_file *f = page_files; f->name != NULL; f++) {
        if (strcmp(f->name, req->params[0]) == 0) {
            answer(ui, x, req, f);
            return;
        }
    }
    ui->host->http_reply(x, 404, headers, 1, text, sizeof(text) - 1);
}

/* Any master serves the page itself, but only the leader has the events for news.h and
 * can reach the agents. So the other masters pass both WebSockets on to the leader. */
static void
on_socket(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct ui *ui = arg;
    if (plug_to_leader(&ui->to_leader, x, on_socket, ui)) {
        news_on_request(ui->news, x, req);
    }
}

static void
on_terminal(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct ui *ui = arg;
    if (plug_to_leader(&ui->to_leader, x, on_terminal, ui)) {
        terminals_on_request(ui->terminals, x, req);
    }
}

/* A browser does not tell the page why a WebSocket was refused. So the page sends a POST
 * to the same address. The server's access check refuses this POST for the same reason,
 * and the page can read that answer. This handler runs only if access is allowed. */
static void
on_question(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct ui *ui = arg;
    (void)req;
    ui->host->http_reply(x, 204, NULL, 0, "", 0);
}

static void refuse(void *arg, struct mu_http_exchange *x, int status, const char *text)
{
    static const struct mu_http_header headers[] = {{"Content-Type", "text/plain"}};
    const struct ui *ui = arg;
    ui->host->http_reply(x, status, headers, 1, text, strlen(text));
}

static int add_routes(struct ui *ui, const char *listener, struct mu_error *err)
{
    static const struct {
        const char *method;
        const char *pattern;
        mu_http_handler_cb handler;
        enum mu_action action;
    } routes[] = {
        {"GET", "/", on_root, MU_ACTION_OPEN},
        {"GET", "/ui", on_root, MU_ACTION_OPEN},
        {"GET", "/ui/{rest...}", on_page, MU_ACTION_OPEN},
        {"GET", "/ui/files/{name}", on_file, MU_ACTION_OPEN},
        {"GET", "/ui/socket", on_socket, MU_ACTION_VIEW_APPS},
        {"POST", "/ui/socket", on_question, MU_ACTION_VIEW_APPS},
        {"GET", "/ui/exec/{task}", on_terminal, MU_ACTION_RUN_IN_CONTAINERS},
        {"POST", "/ui/exec/{task}", on_question, MU_ACTION_RUN_IN_CONTAINERS},
    };
    int rc = 0;
    for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]) && rc == 0; i++) {
        const struct mu_http_route route = {
            .struct_size = sizeof(route),
            .action = routes[i].action,
            .listener = listener,
            .method = routes[i].method,
            .pattern = routes[i].pattern,
            .handler = routes[i].handler,
            .arg = ui,
        };
        rc = ui->host->http_serve(ui->host, &route, err);
    }
    return rc;
}

/* ---- life cycle ---- */

static int ui_create(const struct mu_host *host,
                     const struct mu_flags *values,
                     void **out_instance,
                     struct mu_error *err)
{
    struct ui *ui = PLUG_NEW(struct ui);
    (void)values;
    (void)err;
    ui->host = host;
    ui->news = news_create(host);
    ui->terminals = terminals_create(host);
    *out_instance = ui;
    return 0;
}

static void ui_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct ui *ui = instance;
    ui->roles = roles;
    news_attach(ui->news, core);
    terminals_attach(ui->terminals, core);
    ui->to_leader = (struct plug_to_leader){.host = ui->host,
                                            .core = core,
                                            .wait_ms = LEADER_WAIT_MS,
                                            .refuse = refuse,
                                            .arg = ui};
}

static int ui_start(void *instance, struct mu_error *err)
{
    struct ui *ui = instance;
    int rc = (ui->roles & MU_ROLE_MASTER) != 0 ? add_routes(ui, "master", err) : 0;
    bool has_apps = (ui->roles & MU_ROLE_SCHEDULER) != 0;
    return rc == 0 && has_apps ? add_routes(ui, "marathon", err) : rc;
}

static void on_stopped(void *arg)
{
    const struct ui *ui = arg;
    ui->stopped_cb(ui->stopped_arg);
}

static void ui_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct ui *ui = instance;
    ui->stopped_cb = stopped_cb;
    ui->stopped_arg = arg;
    plug_to_leader_stop(&ui->to_leader);
    news_stop(ui->news);
    terminals_stop(ui->terminals);
    (void)ui->host->timer_start(ui->host, 0, on_stopped, ui);
}

static void ui_destroy(void *instance)
{
    struct ui *ui = instance;
    news_destroy(ui->news);
    terminals_destroy(ui->terminals);
    free(ui);
}

static const struct mu_api_ops ui_ops = {.struct_size = sizeof(ui_ops),
                                         .attach = ui_attach};

MU_PLUGIN_DEFINE(api_ui) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_API,
    .name = "ui",
    .version = MU_PLUGIN_VERSION,
    .summary = "web UI at / and /ui/",
    .ops = &ui_ops,
    .create = ui_create,
    .start = ui_start,
    .stop = ui_stop,
    .destroy = ui_destroy,
};
