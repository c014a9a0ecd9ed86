/* An extension to copy from. PUT /skeleton/note stores a text that outlives the master,
 * and GET reads it. Other plugins read it through the interface "skeleton".
 *
 * An extension is like an api plugin, whose skeleton explains the rules. But no flag has
 * to name it: by default, it loads if it is installed. */
#include <stdlib.h>
#include <string.h>

#include <muster/kind/extension.h>
#include <muster/store.h>

struct skeleton {
    const struct mu_host *host;
    const struct mu_store_calls *store;
    struct mu_store *part;
};

/* ---- the interface. Publish this struct in a header for its users. ---- */

struct skeleton_interface {
    uint32_t struct_size;
    /* As get() in <muster/store.h>. */
    int (*get_note)(void *instance, struct mu_slice *out, struct mu_error *err);
};

static int get_note(void *instance, struct mu_slice *out, struct mu_error *err)
{
    const struct skeleton *s = instance;
    if (s->part == NULL) {
        (void)mu_fail(err, MU_E_UNAVAILABLE, "the store is not open");
        return MU_E_UNAVAILABLE;
    }
    return s->store->get(s->part, "note", out, err);
}

static const struct skeleton_interface skeleton_table = {sizeof(skeleton_table),
                                                         get_note};

/* ---- the store ---- */

/* Decode the entries here, and begin the work of a leader. */
static void on_loaded(void *arg, bool is_restored)
{
    struct skeleton *s = arg;
    struct mu_slice note;
    (void)is_restored;
    if (get_note(s, &note, NULL) > 0 && strlen(note.data) != note.len) {
        s->store->report_damage(s->part, "the note is no text");
    }
}

/* End that work, and forget what was decoded. */
static void on_lost(void *arg)
{
    (void)arg;
}

struct put {
    const struct mu_host *host;
    struct mu_http_exchange *x;
};

/* Acknowledge a change only here. After 504, the client must read the note again. */
static void on_stored(void *arg, int status, const char *text)
{
    struct put *p = arg;
    int code = status == 0                      ? 200
               : status == MU_E_LIMIT           ? 413
               : status == MU_E_INVALID         ? 400
               : status == MU_E_UNKNOWN_OUTCOME ? 504
                                                : 503;
    p->host->http_reply(p->x, code, NULL, 0, text, status == 0 ? 0 : strlen(text));
    free(p);
}

static void
on_put(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct skeleton *s = arg;
    const struct mu_registry_op op = {"note", req->body_len > 0 ? req->body : NULL,
                                      req->body_len};
    struct mu_error err;
    struct put *p = malloc(sizeof(*p));
    if (p == NULL) {
        abort();
    }
    *p = (struct put){s->host, x};
    if (s->part == NULL) {
        on_stored(p, MU_E_UNAVAILABLE, "the store is not open");
    } else if (op.value != NULL && memchr(op.value, 0, op.value_len) != NULL) {
        on_stored(p, MU_E_INVALID, "the note has a 0 byte");
    } else if (s->store->commit(s->part, &op, 1, on_stored, p, &err) < 0) {
        on_stored(p, err.code, err.text);
    }
}

static void
on_get(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    static const struct mu_http_header type = {"Content-Type",
                                               "text/plain; charset=utf-8"};
    struct skeleton *s = arg;
    struct mu_slice note = {"", 0};
    struct mu_error err;
    (void)req;
    int rc = get_note(s, &note, &err);
    note = rc < 0 ? (struct mu_slice){err.text, strlen(err.text)} : note;
    s->host->http_reply(x, rc < 0 ? 503 : 200, &type, 1, note.data, note.len);
}

/* ---- life ---- */

static int skeleton_create(const struct mu_host *host,
                           const struct mu_flags *values,
                           void **out_instance,
                           struct mu_error *err)
{
    struct skeleton *s = calloc(1, sizeof(*s));
    (void)values;
    if (s == NULL) {
        return mu_fail(err, MU_E_UNAVAILABLE, "out of memory");
    }
    s->host = host;
    *out_instance = s;
    return 0;
}

static void skeleton_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    (void)instance;
    (void)roles;
    (void)core;
}

static int skeleton_start(void *instance, struct mu_error *err)
{
    struct skeleton *s = instance;
    const struct mu_store_user user = {sizeof(user), 4096, on_loaded, on_lost, s};
    struct mu_http_route route = {.struct_size = sizeof(route),
                                  .action = MU_ACTION_READ,
                                  .listener = "master",
                                  .method = "GET",
                                  .pattern = "/skeleton/note",
                                  .handler = on_get,
                                  .arg = s};
    void *offerer;
    s->store = s->host->find_interface(s->host, MU_STORE_INTERFACE, &offerer);
    int rc = s->host->http_serve(s->host, &route, err);
    route.action = MU_ACTION_CHANGE;
    route.method = "PUT";
    route.handler = on_put;
    rc = rc < 0 ? rc : s->host->http_serve(s->host, &route, err);
    /* This comes last, because `stop` is not called if `start` fails. */
    return rc < 0 ? rc : s->store->open(offerer, s->host, &user, &s->part, err);
}

static void skeleton_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct skeleton *s = instance;
    s->store->close(s->part);
    s->part = NULL;
    (void)s->host->timer_start(s->host, 0, stopped_cb, arg);
}

static const struct mu_api_ops skeleton_ops = {sizeof(skeleton_ops), skeleton_attach};
static const struct mu_interface skeleton_offers[] = {{"skeleton", &skeleton_table}, {0}};
/* The extension is not loaded without these interfaces. */
static const struct mu_need skeleton_needs[] = {{MU_STORE_INTERFACE, 0}, {0}};

MU_PLUGIN_DEFINE(extension_skeleton) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "skeleton",
    .version = "1",
    .summary = "template of an extension: keeps a note",
    .ops = &skeleton_ops,
    .create = skeleton_create,
    .start = skeleton_start,
    .stop = skeleton_stop,
    .destroy = free,
    .interfaces = skeleton_offers,
    .roles = MU_ROLE_MASTER,
    .needs = skeleton_needs,
};
