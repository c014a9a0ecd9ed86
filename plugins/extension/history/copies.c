/* See copies.h. One fetch has three steps: read the cursor, ask the peer, and store the
 * page. After any failure, the next fetch begins with the stored cursor. */
#include "copies.h"

#include <inttypes.h>

#include "base/parse.h"
#include "kit/administrator.h"
#include "kit/alloc.h"
#include "kit/texts.h"
#include "views/problem_keys.h"

#define ROWS_PATH "/muster/history-rows"
#define TROUBLE_HEADER "X-Muster-History-Fault"

enum { TICK_MS = 2000, SELDOM_MS = 20000, PAGE_MAX = 64 << 20 };

struct hst_peer {
    struct hst_peer *next;
    struct hst *h;
    char *address, *trouble;
    uint64_t due_ms;
    bool is_listed, is_busy, has_refused;
};

static void on_cursor(void *arg, json_t *out);

static void fetch_rows(struct hst_peer *p)
{
    p->is_busy = true;
    hst_submit(&p->h->worker, hst_db_cursor,
               json_pack("{s:o}", "peer", plug_string(p->address)), on_cursor, p);
}

static void on_imported(void *arg, json_t *out)
{
    struct hst_peer *p = arg;
    p->is_busy = false;
    if (plug_number(out, "has_more")) {
        fetch_rows(p);
    }
}

static void on_page(void *arg, const struct mu_http_answer *a)
{
    struct hst_peer *p = arg;
    const struct mu_host *host = p->h->host;
    bool has_refused = a->status == 401 || a->status == 403;
    if (has_refused && !p->has_refused) {
        host->log(host, MU_WARN, "another master refuses a copy of its history",
                  "master=%s status=%d", p->address, a->status);
    }
    p->has_refused = has_refused;
    p->is_busy = a->status == 200;
    mu_text_set(&p->trouble,
                mu_http_header_get(a->headers, a->header_count, TROUBLE_HEADER));
    p->due_ms = p->trouble != NULL ? 0 : p->due_ms; /* to notice the fault's end soon */
    if (a->status == 200) {
        hst_submit(&p->h->worker, hst_db_import,
                   json_pack("{s:o,s:o}", "peer", plug_string(p->address), "page",
                             json_stringn_nocheck(a->body, a->body_len)),
                   on_imported, p);
    } else if (a->status > 0 && a->status < 500) {
        p->due_ms = host->now_ms(host) + SELDOM_MS; /* an older master lacks the route */
    }
}

static void on_cursor(void *arg, json_t *out)
{
    struct hst_peer *p = arg;
    struct hst *h = p->h;
    mu_auto_free char *path =
        plug_format(ROWS_PATH "?file=%" PRId64 "&after=%" PRId64,
                    plug_number(out, "file"), plug_number(out, "after"));
    const struct plug_question q = {
        .path = path, .timeout_ms = HST_HANG_MS + SELDOM_MS, .max_body = PAGE_MAX};
    p->is_busy = out != NULL && h->is_started;
    if (p->is_busy) {
        plug_ask_master(&h->calls, p->address, &q, on_page, p);
    }
}

static void on_member(void *arg, const char *address, const struct mu_member_row *row)
{
    struct hst *h = arg;
    /* The leader asks the standbys, and they ask the leader. */
    if (row->state == MU_MEMBER_AWAY ||
        h->is_leading == (row->state == MU_MEMBER_LEADS)) {
        return;
    }
    struct hst_peer *p = h->peers;
    while (p != NULL && strcmp(p->address, address) != 0) {
        p = p->next;
    }
    if (p == NULL) {
        p = PLUG_NEW(struct hst_peer);
        *p = (struct hst_peer){.next = h->peers, .h = h, .address = plug_strdup(address)};
        h->peers = p;
    }
    uint64_t now_ms = h->host->now_ms(h->host);
    p->is_listed = true;
    if (!p->is_busy && now_ms >= p->due_ms) {
        p->due_ms = h->is_leading ? now_ms + SELDOM_MS : 0;
        fetch_rows(p);
    }
}

static void on_copy_timer(void *arg)
{
    struct hst *h = arg;
    for (struct hst_peer *p = h->peers; p != NULL; p = p->next) {
        p->due_ms = p->is_listed ? p->due_ms : 0;
        p->is_listed = false;
    }
    plug_each_other_master(&h->calls, on_member, h);
    h->copy_timer = h->host->timer_start(h->host, TICK_MS, on_copy_timer, h);
}

void hst_copies_reset(struct hst *h)
{
    h->host->timer_cancel(h->host, h->copy_timer);
    h->copy_timer =
        h->is_started ? h->host->timer_start(h->host, 0, on_copy_timer, h) : NULL;
    for (struct hst_peer *p = h->peers; p != NULL; p = p->next) {
        p->due_ms = 0;
    }
    plug_calls_cancel(&h->calls);
}

void hst_copies_release(struct hst *h)
{
    for (struct hst_peer *p; (p = h->peers) != NULL; free(p)) {
        h->peers = p->next;
        free(p->address);
        free(p->trouble);
    }
}

/* A phrase about a fault of this master's history, or "". */
static const char *own_trouble(const struct hst *h)
{
    for (const struct hst_peer *p = h->peers; p != NULL; p = p->next) {
        if (p->is_listed && p->has_refused && h->worker.trouble[0] == '\0') {
            return "is incomplete, because another master refuses to give it a copy. "
                   "Give all masters the same --credential, of an administrator, or use "
                   "--authenticate_agents";
        }
    }
    return h->worker.trouble;
}

struct name_search {
    const char *address;
    char *cause;
};

static void blame_disk(void *arg, const void *row)
{
    struct name_search *s = arg;
    const struct mu_member *m = ((const struct mu_member_row *)row)->member;
    mu_auto_free char *address = plug_master_address(m);
    if (s->cause == NULL && m->hostname != NULL && plug_same_text(address, s->address)) {
        s->cause = plug_format(PLUG_KEY_HUNG_DISK "%s", m->hostname);
    }
}

static void tell_trouble(const struct hst *h,
                         const char *master,
                         const char *trouble,
                         const struct mu_problem_reader *reader)
{
    if (trouble == NULL || trouble[0] == '\0') {
        return;
    }
    struct name_search s = {.address = master};
    (void)h->calls.core->query(h->calls.core, MU_Q_MASTERS, NULL, blame_disk, &s);
    mu_auto_free char *text =
        plug_format("the history of the master %s %s", master, trouble);
    /* Open alerts and Alertmanager's routes know this key. */
    const struct mu_finding f = {"plugin/thehistoryofthemaster", text, .cause = s.cause};
    reader->tell(reader->arg, &f, NULL);
    free(s.cause);
}

void hst_copies_problems(void *instance, const struct mu_problem_reader *reader)
{
    const struct hst *h = instance;
    tell_trouble(h, h->host->master_address(h->host), own_trouble(h), reader);
    for (const struct hst_peer *p = h->peers; p != NULL; p = p->next) {
        tell_trouble(h, p->address, p->is_listed ? p->trouble : NULL, reader);
    }
}

/* ---- the other side ---- */

struct visit {
    struct hst *h;
    struct mu_http_exchange *x;
};

static void on_exported(void *arg, json_t *out)
{
    mu_auto_free struct visit *v = arg;
    const char *page = plug_text(out, "page"), *trouble = own_trouble(v->h);
    const struct mu_http_header headers[] = {{"Content-Type", "application/json"},
                                             {TROUBLE_HEADER, trouble}};
    v->h->host->http_reply(v->x, out != NULL ? 200 : 503, headers,
                           trouble[0] != '\0' ? 2 : 1, page, strlen(page));
}

static void
on_rows(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    static const char *const names[] = {"file", "after"};
    const struct visit v = {arg, x};
    if (!v.h->is_started) {
        plug_refuse(v.h->host, x, 503, "This master is stopping.");
        return;
    }
    if (!v.h->members_sign_in && !plug_administers(v.h->host, req->principal)) {
        plug_refuse(v.h->host, x, 403, "Only an administrator may copy the history.");
        return;
    }
    json_t *in = json_object();
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        char text[24];
        int64_t number;
        if (mu_http_query_get(req->query, names[i], 0, text, sizeof(text)) > 0 &&
            mu_parse_i64(text, &number, NULL) == 0) {
            json_object_set_new(in, names[i], json_integer(number));
        }
    }
    hst_submit(&v.h->worker, hst_db_export, in, on_exported, plug_copy(&v, sizeof(v)));
}

int hst_copies_start(struct hst *h, struct mu_error *err)
{
    /* Without --authenticate_agents, the routes of masters need no sign-in. Then a master
     * asks as a reader, so that this route gives nobody more than the timeline does. */
    h->members_sign_in = mu_core_flag(h->core, "authenticate_agents").is_on;
    enum mu_action action =
        h->members_sign_in ? MU_ACTION_REGISTER_MASTERS : MU_ACTION_VIEW_APPS;
    const struct plug_route rows[] = {
        {"GET", ROWS_PATH, action, PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY, on_rows},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = h};
    return plug_routes_add(&h->routes, &table, err);
}
