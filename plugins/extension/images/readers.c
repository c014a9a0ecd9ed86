/* See readers.h. */
#include "readers.h"

#include "containers/images/kept.h"
#include "interfaces/identities.h"
#include "kit/alloc.h"

#define READERS_PATH IMG_PATH "/masters/readers/"

struct blob_search {
    const struct img_records *r;
    const char *hex;
    bool is_found;
};

static void search_record(void *arg, const char *name, struct img_record *record)
{
    struct blob_search *search = arg;
    (void)name;
    for (size_t i = 0; i < record->image.count; i++) {
        search->is_found |= strcmp(record->image.blobs[i].hex, search->hex) == 0;
    }
}

static void search_image(void *arg, const char *name)
{
    struct blob_search *search = arg;
    struct img_record *record = mu_map_get(&search->r->by_name, name);
    if (record != NULL) {
        search_record(search, name, record);
    }
    if (plug_is_claim(name)) {
        img_records_each_copy(search->r, name, search_record, search);
    } else if (record == NULL) {
        /* After a restore, or with a damaged store, an app may run an image without a
         * record. Any blob may be a part of it. */
        search->is_found |= strchr(name, '@') != NULL;
    }
}

static bool may_read(const struct img_records *r, const char *principal, const char *hex)
{
    const struct plug_identities ids = plug_identities_find(r->env->host);
    struct blob_search search = {r, hex, false};
    if (ids.calls != NULL) {
        ids.calls->each_image(ids.instance, principal, search_image, &search);
    }
    return search.is_found;
}

static void on_standby_question(void *arg,
                                struct mu_http_exchange *x,
                                const struct mu_http_request *req)
{
    const struct img_records *r = arg;
    const char *word = may_read(r, req->params[0], req->params[1]) ? "yes" : "no";
    r->env->host->http_reply(x, 200, NULL, 0, word, strlen(word));
}

static void answer_reader(struct img_records *r, struct mu_http_exchange *x, bool may)
{
    if (may) {
        img_copies_on_read(r->copies, x, r->env->host->http_request_of(x));
    } else {
        plug_refuse(r->env->host, x, 403,
                    "No leader has told this host to use this image.");
    }
}

struct waiting_reader {
    struct img_records *r;
    struct mu_http_exchange *x; /* NULL: it has left */
};

static void on_reader_gone(void *arg)
{
    ((struct waiting_reader *)arg)->x = NULL;
}

static void on_leader_verdict(void *arg, const char *from, const struct mu_http_answer *a)
{
    mu_auto_free struct waiting_reader *w = arg;
    (void)from;
    if (w->x == NULL) {
        return;
    }
    w->r->env->host->http_on_close(w->x, NULL, NULL);
    if (a->status == 200) {
        answer_reader(w->r, w->x, strcmp(a->body, "yes") == 0);
    } else {
        plug_refuse(w->r->env->host, w->x, 503, "The leader does not respond: %s",
                    img_failure(a));
    }
}

static void
on_agent_read(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct img_records *r = arg;
    const char *hex = req->params[0];
    /* copies.c refuses what is no digest. */
    if (!plug_is_host(req->principal) || strlen(hex) != IMG_HEX ||
        strspn(hex, "0123456789abcdef") != IMG_HEX) {
        answer_reader(r, x, true);
        return;
    }
    struct mu_strings leader = {0};
    img_copies_find_leader(r->copies, &leader);
    if (leader.count == 0) {
        answer_reader(r, x, may_read(r, req->principal, hex));
    } else {
        mu_auto_free char *path = plug_format(READERS_PATH "%s/%s", req->principal, hex);
        struct waiting_reader *w = plug_copy(&(struct waiting_reader){r, x}, sizeof(*w));
        r->env->host->http_on_close(x, on_reader_gone, w);
        img_get(r->env, &leader, path, on_leader_verdict, w);
    }
    mu_strings_release(&leader);
}

int img_readers_serve(struct img_records *r, struct mu_error *err)
{
    static const struct plug_route rows[] = {
        {"GET", IMG_FOR_AGENTS "{hex}", MU_ACTION_REGISTER_AGENTS,
         PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY, on_agent_read},
        {"GET", READERS_PATH "{principal}/{hex}", MU_ACTION_REGISTER_MASTERS,
         PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY, on_standby_question},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = r};
    return plug_routes_add(&r->env->routes, &table, err);
}
