/* See masters.h. The leader answers a standby's report with 200 if their registries fit,
 * with 409 and the problem if they do not, and with 503 while it cannot tell. With 202,
 * they fit, but the cluster lacks the apps of the standby's former registry. */
#include "masters.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/host_calls.h"
#include "interfaces/app_registry.h"

#define PATH "/api/v1/state-check"
#define NAME_SIGNS "abcdefghijklmnopqrstuvwxyz0123456789_"
#define ADDRESS_SIGNS NAME_SIGNS "ABCDEFGHIJKLMNOPQRSTUVWXYZ.-:[]%"
#define PLACE_SIGNS ADDRESS_SIGNS "/=,@+"

enum {
    TICK_MS = 1000,
    REQUEST_MS = 5000,
    /* A standby repeats a refused report at each tick. If it stops, the standby is gone.
     */
    FORGET_MS = 10000,
    TEXT_MAX = 2048,
};

static const char *const kind_names[PLUG_SHARINGS] = {[PLUG_SHARING_UNKNOWN] = "unknown",
                                                      [PLUG_SHARED] = "shared",
                                                      [PLUG_NOT_SHARED] = "own"};

/* Where another master keeps its apps. */
struct report {
    const char *address;
    const char *registry; /* NULL: not known */
    enum plug_sharing kind;
    const char *place; /* NULL: not known */
};

struct sharing {
    struct sharing_config cfg;
    const struct mu_host *host;
    struct mu_timer *tick;
    char *problem; /* NULL: none */
    uint64_t problem_ms;
    /* Only on a standby. */
    struct mu_http_call *call;
    struct sharing_view asked;
    bool is_settled; /* asked.leader_id needs no further report */
    bool has_warned; /* of an answer with 202 */
    mu_cb stopped_cb;
    void *stopped_arg;
};

/* ---- the comparison ---- */

/* Write where this master's registry has its data, as text for a header, or "". */
static void get_place(const struct sharing *s, char out[SHARING_ADDRESS_MAX])
{
    MU_AUTO_BUF(place, TEXT_MAX);
    const struct mu_plugin *p = s->cfg.registry;
    const struct mu_interface *i = p->interfaces;
    for (; i != NULL && i->name != NULL; i++) {
        const struct mu_sharing_calls *calls = i->table;
        if (strcmp(i->name, MU_SHARING_INTERFACE) == 0 && calls->name_place != NULL) {
            calls->name_place(s->cfg.instance, &place);
        }
    }
    size_t len = 0;
    out[0] = '\0';
    for (const char *c = mu_buf_str(&place); *c != '\0' && len + 4 < SHARING_ADDRESS_MAX;
         c++) {
        len += (size_t)snprintf(out + len, 4,
                                strchr(PLACE_SIGNS, *c) != NULL ? "%c" : "%%%02X",
                                (unsigned char)*c);
    }
}

/* Return the problem between this master and the other one, or NULL. */
static char *compare(const struct sharing *s, const struct report *other)
{
    MU_AUTO_BUF(remedy, TEXT_MAX / 2);
    MU_AUTO_BUF(text, TEXT_MAX);
    const char *name = s->cfg.registry->name;
    const char *self = s->host->master_address(s->host);
    enum plug_sharing own = plug_sharing_of(s->cfg.registry, s->cfg.instance, &remedy);
    char place[SHARING_ADDRESS_MAX];
    get_place(s, place);
    (void)mu_buf_puts(&text, "a failover would lose all apps, jobs and secrets: ");
    if (own == PLUG_NOT_SHARED || other->kind == PLUG_NOT_SHARED) {
        bool is_here = own == PLUG_NOT_SHARED;
        (void)mu_buf_printf(&text,
                            "the master at %s keeps them in its own registry %s, which "
                            "the master at %s cannot read",
                            is_here ? self : other->address,
                            is_here ? name : other->registry,
                            is_here ? other->address : self);
    } else if (own == PLUG_SHARED && other->kind == PLUG_SHARED &&
               strcmp(name, other->registry) != 0) {
        (void)mu_buf_printf(&text,
                            "the master at %s keeps them in the registry %s, but the "
                            "master at %s in the registry %s",
                            self, name, other->address, other->registry);
    } else if (other->place != NULL && place[0] != '\0' &&
               strcmp(name, other->registry) == 0 && strcmp(place, other->place) != 0) {
        (void)mu_buf_printf(&text,
                            "the master at %s keeps them in the registry %s with %s, but "
                            "the master at %s with %s. Restart the standby masters with "
                            "the flags of the master that has the apps",
                            self, name, place, other->address, other->place);
        return mu_buf_take(&text);
    } else {
        return NULL;
    }
    (void)mu_buf_printf(
        &text,
        ". Run 'muster backup save FILE' and stop the standby masters. "
        "Then %s%sgive all masters the same shared registry with --%s, "
        "start them with --empty_registry=restore, and run 'muster backup restore FILE'",
        mu_buf_str(&remedy), remedy.len > 0 ? ", or " : "", s->cfg.flag);
    return mu_buf_take(&text);
}

/* Take `problem`, which may be NULL. The first problem stays as long as any is found, so
 * that two standbys do not make the text alternate. */
static void note(struct sharing *s, char *problem)
{
    if (problem == NULL) {
        return;
    }
    s->problem_ms = s->host->now_ms(s->host);
    if (s->problem != NULL) {
        free(problem);
        return;
    }
    s->problem = problem;
    s->cfg.split(s->cfg.arg);
    s->host->log(s->host, MU_ERROR, "the masters do not share their state", "problem=%s",
                 problem);
}

void sharing_tell(const struct sharing *s, const struct mu_problem_reader *reader)
{
    if (s != NULL && s->problem != NULL) {
        const struct mu_finding finding = {.key = MU_KEY_DATA_LOSS "failover",
                                           .text = s->problem,
                                           .command = "muster status"};
        reader->tell(reader->arg, &finding, NULL);
    }
}

/* ---- the leader ---- */

static const char *
get_word(const struct mu_http_request *req, const char *header, const char *signs)
{
    const char *word = mu_http_header_get(req->headers, req->header_count, header);
    size_t len = word != NULL ? strspn(word, signs) : 0;
    return len > 0 && len < SHARING_ADDRESS_MAX && word[len] == '\0' ? word : NULL;
}

static void
on_report(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct sharing *s = arg;
    struct report other = {.address = get_word(req, "Muster-Address", ADDRESS_SIGNS),
                           .registry = get_word(req, "Muster-Registry", NAME_SIGNS),
                           .place = get_word(req, "Muster-Place", PLACE_SIGNS)};
    const char *former = get_word(req, "Muster-Former-Registry", NAME_SIGNS);
    const char *kind = get_word(req, "Muster-Sharing", NAME_SIGNS);
    if (other.address == NULL || other.registry == NULL || kind == NULL) {
        host_reply_text(
            s->host, x, 400,
            "The headers Muster-Address, Muster-Registry and Muster-Sharing are needed");
        return;
    }
    for (enum plug_sharing k = PLUG_SHARING_UNKNOWN; k < PLUG_SHARINGS; k++) {
        other.kind = strcmp(kind, kind_names[k]) == 0 ? k : other.kind;
    }
    struct sharing_view view = {0};
    if (s->tick != NULL) {
        s->cfg.look(s->cfg.arg, &view);
    }
    char *problem = view.is_leading ? compare(s, &other) : NULL;
    if (problem != NULL) {
        host_reply_text(s->host, x, 409, problem);
        note(s, problem);
    } else if (!view.has_loaded) {
        host_reply_text(s->host, x, 503,
                        "This master does not lead, or has not loaded the apps");
    } else if (former != NULL && s->cfg.misses(s->cfg.arg, other.address, former)) {
        host_reply_text(s->host, x, 202, "The cluster has no apps");
    } else {
        /* Only a standby with the same registry may record that registry as used. */
        host_reply_text(s->host, x, 200, s->cfg.registry->name);
    }
}

/* ---- a standby ---- */

static void on_answer(void *arg, const struct mu_http_answer *answer)
{
    struct sharing *s = arg;
    s->call = NULL;
    if (s->stopped_cb != NULL) {
        s->stopped_cb(s->stopped_arg);
    } else if (answer->status == 409) {
        note(s, mu_xstrdup(answer->body));
    } else if (answer->status == 202) {
        if (!s->has_warned) {
            s->host->log(s->host, MU_WARN,
                         "the registry has changed, and the cluster has no apps",
                         "former=%s registry=%s", s->cfg.former(s->cfg.arg),
                         s->cfg.registry->name);
        }
        s->has_warned = true;
    } else if (answer->status > 0 && answer->status < 500) {
        /* A leader without this plugin does not know the route, and never will. */
        s->is_settled = true;
        if (answer->status == 200 && strcmp(answer->body, s->cfg.registry->name) == 0) {
            s->cfg.in_use(s->cfg.arg);
        }
    }
}

static void send_report(struct sharing *s, const struct sharing_view *view)
{
    bool is_same_leader = strcmp(view->leader_id, s->asked.leader_id) == 0;
    if (s->call != NULL || (s->is_settled && is_same_leader)) {
        return;
    }
    MU_AUTO_BUF(remedy, TEXT_MAX);
    enum plug_sharing kind = plug_sharing_of(s->cfg.registry, s->cfg.instance, &remedy);
    mu_auto_free char *url = mu_xasprintf("http://%s" PATH, view->leader_address);
    char place[SHARING_ADDRESS_MAX];
    get_place(s, place);
    const struct mu_http_header headers[] = {
        {"Muster-Address", s->host->master_address(s->host)},
        {"Muster-Registry", s->cfg.registry->name},
        {"Muster-Sharing", kind_names[kind]},
        {"Muster-Place", place},
        {"Muster-Former-Registry", s->cfg.former(s->cfg.arg)}};
    const struct mu_http_ask ask = {
        .struct_size = sizeof(ask),
        .method = "POST",
        .url = url,
        .headers = headers,
        .header_count = MU_COUNT_OF(headers),
        .bits = MU_HTTP_TO_MEMBER | MU_HTTP_AS_MEMBER,
        .timeout_ms = REQUEST_MS,
        .max_body = TEXT_MAX,
        .at_most_once = true, /* the connection is not kept */
        .on_done = on_answer,
        .arg = s,
    };
    s->asked = *view;
    s->is_settled = false;
    if (s->host->http_request(s->host, &ask, &s->call, NULL) < 0) {
        s->call = NULL; /* the next tick tries again */
    }
}

/* ---- life ---- */

static void on_tick(void *arg)
{
    struct sharing *s = arg;
    struct sharing_view view = {0};
    s->tick = s->host->timer_start(s->host, TICK_MS, on_tick, s);
    s->cfg.look(s->cfg.arg, &view);
    if (view.has_loaded) {
        s->cfg.in_use(s->cfg.arg);
    }
    if (view.leader_id[0] != '\0') {
        send_report(s, &view);
    }
    /* A master without this plugin sends no report. But if this master's registry
     * is not shared, it is enough to know that another master exists. */
    const char *other = view.is_leading ? view.standby_address : view.leader_address;
    if (other[0] != '\0') {
        note(s, compare(s, &(struct report){.address = other}));
    }
    if (s->problem != NULL && s->host->now_ms(s->host) - s->problem_ms > FORGET_MS) {
        free(mu_steal(&s->problem));
    }
}

int sharing_open(const struct sharing_config *cfg,
                 struct sharing **out,
                 struct mu_error *err)
{
    struct sharing *s = MU_NEW(struct sharing);
    *s = (struct sharing){.cfg = *cfg, .host = cfg->host};
    const struct mu_http_route route = {
        .struct_size = sizeof(route),
        .action = MU_ACTION_REGISTER_MASTERS,
        .listener = "master",
        .method = "POST",
        .pattern = PATH,
        .handler = on_report,
        .arg = s,
    };
    int rc = s->host->http_serve(s->host, &route, err);
    if (rc < 0) {
        free(s);
        return rc;
    }
    s->tick = s->host->timer_start(s->host, TICK_MS, on_tick, s);
    *out = s;
    return 0;
}

void sharing_stop(struct sharing *s, mu_cb cb, void *arg)
{
    host_timer_stop(s->host, &s->tick);
    if (s->call == NULL) {
        (void)s->host->timer_start(s->host, 0, cb, arg);
        return;
    }
    s->stopped_cb = cb;
    s->stopped_arg = arg;
    s->host->http_cancel(s->call);
}

void sharing_destroy(struct sharing *s)
{
    if (s != NULL) {
        free(s->problem);
        free(s);
    }
}
