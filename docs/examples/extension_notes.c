/* An extension on the kit: notes that outlive their master. See the plugin guide. */
#include <muster/kind/extension.h>

#include "kit/alloc.h"
#include "kit/codec_routes.h"
#include "kit/openapi.h"
#include "kit/records.h"
#include "kit/route_table.h"

#define NOTE_FIELDS(F) F(TEXT, text) F(NUMBER, written_ms)
PLUG_SHAPE(NOTE, NOTE_FIELDS);

struct notes {
    const struct mu_host *host;
    struct plug_routes routes;
    struct plug_records records;
};

/* A request that waits for its commit. */
struct writer {
    const struct mu_host *host;
    struct mu_http_exchange *x;
};

static bool
has_records(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct notes *n = arg;
    struct mu_error err;
    (void)req;
    if (plug_records_check(&n->records, &err) < 0) {
        plug_refuse(n->host, x, 503, "The notes are not available: %s.", err.text);
        return false;
    }
    return true;
}

static void
on_get(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct notes *n = arg;
    mu_auto_free char *key = plug_format("note/%s", req->params[0]);
    json_t *note = plug_records_read(&n->records, key);
    if (note == NULL) {
        plug_refuse(n->host, x, 404, "There is no note '%s'.", req->params[0]);
    } else {
        plug_reply(n->host, x, 200, note);
    }
}

static void on_stored(void *arg, int status, const char *text)
{
    mu_auto_free struct writer *w = arg;
    if (status == MU_E_INVALID || status == MU_E_LIMIT) {
        plug_refuse(w->host, w->x, 400, "The note cannot be stored: %s.", text);
    } else if (status < 0) {
        plug_refuse(w->host, w->x, 504, "The note may not be stored: %s.", text);
    } else {
        plug_reply(w->host, w->x, 200, json_object());
    }
}

static void
on_put(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct notes *n = arg;
    const struct writer w = {n->host, x};
    mu_auto_free char *key = plug_format("note/%s", req->params[0]);
    json_auto_t *note = json_object();
    plug_set(note, NOTE.text, plug_stringn(req->body, req->body_len));
    plug_set(note, NOTE.written_ms, json_integer(n->host->wall_ms(n->host)));
    plug_records_put(&n->records, key, note, on_stored, plug_copy(&w, sizeof(w)));
}

static const struct plug_route rows[] = {
    {"GET", "/notes/{name}", MU_ACTION_READ, PLUG_AT_LEADER, on_get},
    {"PUT", "/notes/{name}", MU_ACTION_CHANGE, PLUG_AT_LEADER, on_put},
};
/* For /muster/openapi.json. `embed-openapi` makes such a text of a file. */
static const char openapi_part[] =
    "{\"paths\": {\"/notes/{name}\": {"
    "\"parameters\": [{\"name\": \"name\", \"in\": \"path\", \"required\": true,"
    "  \"schema\": {\"type\": \"string\"}}],"
    "\"get\": {\"responses\": {\"200\": {\"description\": \"The note\"}}},"
    "\"put\": {\"requestBody\": {\"content\": {\"text/plain\": {}}},"
    "  \"responses\": {\"200\": {\"description\": \"It is stored\"}}}}}}";
static const struct plug_record_kind kinds[] = {{"note/", PLUG_FIELDS(NOTE)}, {0}};

static int notes_create(const struct mu_host *host,
                        const struct mu_flags *values,
                        void **out_instance,
                        struct mu_error *err)
{
    struct notes *n = *out_instance = PLUG_NEW(struct notes);
    (void)values;
    (void)err;
    n->host = host;
    return 0;
}

static void notes_attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    struct notes *n = instance;
    plug_routes_init(&n->routes, n->host, core, roles);
    plug_openapi_add(n->host, "notes", openapi_part);
}

static int notes_start(void *instance, struct mu_error *err)
{
    struct notes *n = instance;
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = n,
                                           .admit = has_records};
    const struct plug_records_user user = {.kinds = kinds};
    int rc = plug_routes_add(&n->routes, &table, err);
    return rc < 0 ? rc : plug_records_open(&n->records, n->host, &user, n, err);
}

static void notes_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct notes *n = instance;
    plug_routes_stop(&n->routes);
    plug_records_close(&n->records);
    (void)n->host->timer_start(n->host, 0, stopped_cb, arg);
}

static void notes_destroy(void *instance)
{
    struct notes *n = instance;
    plug_routes_release(&n->routes);
    free(n);
}

static const struct mu_api_ops notes_ops = {sizeof(notes_ops), notes_attach};

MU_PLUGIN_DEFINE(extension_notes) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "notes",
    .version = "1",
    .summary = "keeps notes: /notes/NAME",
    .ops = &notes_ops,
    .create = notes_create,
    .start = notes_start,
    .stop = notes_stop,
    .destroy = notes_destroy,
    .roles = MU_ROLE_MASTER,
};
