/* See routes.h. */
#include "routes.h"

#include <inttypes.h>

#include <muster/time.h>

#include "base/parse.h"
#include "kit/alloc.h"
#include "kit/no_work.h"
#include "rights/viewer.h"
#include "series.h"

enum { LIMIT_DEFAULT = 100, LIMIT_MAX = 1000, FRESH_MS = 1000 };

struct question {
    struct hst *h;
    struct mu_http_exchange *x;
    struct plug_viewer viewer;
    json_t *in; /* the worker's, while an operation has it */
};

static void end_question(struct question *q)
{
    json_decref(q->in);
    free(q);
}

static void
refuse_question(struct question *q, int status, const char *text, const char *detail)
{
    plug_refuse(q->h->host, q->x, status, "%s%s.", text, detail);
    end_question(q);
}

static bool has_failed(struct question *q, const json_t *out)
{
    const char *trouble = q->h->worker.trouble;
    if (out == NULL) {
        refuse_question(q, 503, "The history ",
                        trouble[0] != '\0' ? trouble : "is busy. Try again");
    }
    return out == NULL;
}

static bool read_number(json_t *in, const char *key, const char *text)
{
    int64_t n;
    return mu_parse_i64(text, &n, NULL) == 0 && n >= 0 &&
           json_object_set_new(in, key, json_integer(n)) == 0;
}

static bool read_parameter(json_t *in, const char *name, char *text)
{
    if (strcmp(name, "since_ms") == 0) {
        return read_number(in, "since", text);
    }
    if (strcmp(name, "limit") == 0) {
        return read_number(in, name, text) && plug_number(in, name) > 0;
    }
    if (strcmp(name, "before") == 0) {
        return read_number(in, "at", strsep(&text, "-")) && text != NULL &&
               read_number(in, "seq", text);
    }
    if (strcmp(name, "app") == 0) {
        for (size_t len = strlen(text); len > 0 && text[len - 1] == '/';) {
            text[--len] = '\0';
        }
        return text[0] == '\0' ||
               json_object_set_new(in, name,
                                   json_sprintf("/%s", text + strspn(text, "/"))) == 0;
    }
    return json_object_set_new(in, name, json_string(text)) == 0;
}

/* Returns NULL if the request was refused. */
static struct question *
begin_question(struct hst *h, struct mu_http_exchange *x, int64_t since_ms)
{
    static const char *const names[] = {"app",      "user",  "host",  "kind",
                                        "since_ms", "limit", "before"};
    const struct mu_http_request *req = h->host->http_request_of(x);
    struct question *q = PLUG_NEW(struct question);
    *q = (struct question){.h = h, .x = x};
    q->in = json_pack("{s:I,s:I,s:i}", "since", (json_int_t)since_ms, "at",
                      (json_int_t)INT64_MAX, "limit", LIMIT_DEFAULT);
    plug_viewer_init(&q->viewer, h->host, h->core, req);
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        char text[MU_APP_ID_MAX];
        int len = mu_http_query_get(req->query, names[i], 0, text, sizeof(text));
        if (len != MU_E_NOT_FOUND &&
            (len <= 0 || !read_parameter(q->in, names[i], text))) {
            refuse_question(q, 400, "This parameter has no valid value: ", names[i]);
            return NULL;
        }
    }
    hst_flush(&h->worker);
    return q;
}

/* ---- the timeline ---- */

static void format_time(json_t *entry, const char *key)
{
    char text[MU_TIME_TEXT];
    if (json_object_get(entry, key) != NULL) {
        mu_time_format(plug_number(entry, key), text);
        json_object_set_new(entry, key, json_string(text));
    }
}

/* An operation that makes the whole answer, to spare the loop. */
static json_t *read_timeline(struct hst_db *db, json_t *in)
{
    size_t i, limit = (size_t)plug_number(in, "limit");
    limit = limit < LIMIT_MAX ? limit : LIMIT_MAX;
    json_auto_t *one_more = json_copy(in);
    json_object_set_new(one_more, "limit", json_integer((json_int_t)limit + 1));
    json_auto_t *found = hst_db_timeline(db, one_more);
    json_t *entries = json_object_get(found, "rows"),
           *e = json_array_get(entries, limit - 1);
    json_t *out = json_pack("{s:O}", "entries", entries);
    if (json_array_remove(entries, limit) == 0) {
        json_object_set_new(out, "next",
                            json_sprintf("%" PRId64 "-%" PRId64, plug_number(e, "at"),
                                         plug_number(e, "seq")));
    }
    json_array_foreach (entries, i, e) {
        format_time(e, "at");
        format_time(e, "version");
        json_object_set_new(e, "bad", json_boolean(plug_number(e, "bad")));
        json_object_del(e, "seq");
    }
    return out;
}

static void on_answer(void *arg, json_t *out)
{
    struct question *q = arg;
    if (!has_failed(q, out)) {
        plug_reply(q->h->host, q->x, 200, json_incref(out));
        end_question(q);
    }
}

/* Only the loop may ask for rights, so the worker gets a list of the visible apps. */
static void on_apps(void *arg, json_t *out)
{
    struct question *q = arg;
    if (has_failed(q, out)) {
        return;
    }
    json_auto_t *visible = json_array();
    size_t i;
    const json_t *row;
    json_array_foreach (json_object_get(out, "rows"), i, row) {
        if (plug_may(&q->viewer, MU_ACTION_VIEW_APPS, plug_text(row, "app"))) {
            json_array_append(visible, json_object_get(row, "app"));
        }
    }
    mu_auto_free char *text = json_dumps(visible, JSON_COMPACT);
    json_object_set_new(q->in, "visible", json_string(text));
    hst_submit(&q->h->worker, read_timeline, json_incref(q->in), on_answer, q);
}

static void
on_timeline(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct question *q = begin_question(arg, x, 0);
    (void)req;
    if (q != NULL && q->viewer.sees_apps) {
        json_object_set_new(
            q->in, plug_is_administrator(&q->viewer) ? "is_administrator" : "sees_apps",
            json_integer(1));
        hst_submit(&q->h->worker, read_timeline, json_incref(q->in), on_answer, q);
    } else if (q != NULL) {
        hst_submit(&q->h->worker, hst_db_apps, NULL, on_apps, q);
    }
}

/* ---- graphs ---- */

static bool exists_now(const struct hst *h, const char *name)
{
    const char *id;
    const json_t *agent;
    json_object_foreach (name[0] == '@' ? h->hosts : NULL, id, agent) {
        if (strcmp(plug_text(agent, "name"), name + 1) == 0) {
            return true;
        }
    }
    return h->core->query(h->core, MU_Q_APP_VERSIONS, name, plug_ignore_row, NULL) > 0 ||
           h->core->query(h->core, MU_Q_POD_VERSIONS, name, plug_ignore_row, NULL) > 0;
}

static void on_series(void *arg, json_t *out)
{
    struct question *q = arg;
    const char *name = plug_text(q->in, "name");
    if (out != NULL && !plug_number(out, "is_known") && !exists_now(q->h, name)) {
        refuse_question(q, 404, name[0] == '@' ? "There is no host " : "There is no app ",
                        name + (name[0] == '@'));
        return;
    }
    json_object_del(out, "is_known");
    on_answer(q, out);
}

static void
on_stats(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct hst *h = arg;
    struct question *q = begin_question(h, x, h->host->wall_ms(h->host) - HST_DAY_MS);
    (void)req;
    if (q == NULL) {
        return;
    }
    const char *app = plug_text(q->in, "app"), *host = plug_text(q->in, "host");
    if ((app[0] == '\0') == (host[0] == '\0')) {
        refuse_question(q, 400, "Give either the parameter app or the parameter host",
                        "");
    } else if (host[0] != '\0' && !q->viewer.sees_all) {
        refuse_question(q, 403, "The graphs of a host need permission to view all tasks",
                        "");
    } else if (app[0] != '\0' && !plug_may(&q->viewer, MU_ACTION_VIEW_APPS, app)) {
        refuse_question(q, 404, "There is no app ", app);
    } else {
        if (h->host->now_ms(h->host) - h->counted_ms >= FRESH_MS) {
            hst_series_flush(h);
        }
        json_object_set_new(q->in, "name",
                            json_sprintf("%s%s", app[0] != '\0' ? app : "@", host));
        hst_submit(&h->worker, hst_db_stats, json_incref(q->in), on_series, q);
    }
}

int hst_routes_add(struct hst *h, struct mu_error *err)
{
    static const struct plug_route rows[] = {
        {"GET", "/muster/timeline", MU_ACTION_VIEW_APPS, PLUG_AT_LEADER, on_timeline},
        {"GET", "/muster/stats", MU_ACTION_VIEW_APPS, PLUG_AT_LEADER, on_stats},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = h};
    return plug_routes_add(&h->routes, &table, err);
}
