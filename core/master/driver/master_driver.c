/* See master_driver.h.
 *
 * Each framework in this process has a transport of its own, struct own_link. Its
 * messages wait in a queue, so that no step runs inside another.
 *
 * candidate.h describes how a leadership begins and ends. Here a leadership can also end
 * because the machine gives up. The machine does so when it cannot use the registry, for
 * example because the registry is fenced (another master has taken it over). */
#include "master/driver/master_driver.h"

#include <muster/time.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/host_calls.h"
#include "base/list.h"
#include "base/log_fields.h"
#include "base/vec.h"
#include "election/driver/candidate.h"
#include "link/link_guard.h"
#include "link/link_server.h"
#include "master/codec/master_json.h"
#include "master/driver/channels.h"
#include "master/driver/usage_reports.h"
#include "master/driver/volume_views.h"
#include "master/machine/agents/standing.h"
#include "store/registry_store.h"

/* If the calls of agents wait longer, frameworks get only one step in each turn. Their
 * launches and acknowledgements would cause further calls. */
#define LAG_MAX_MS 200u
/* The array of effects is kept for the next step if its capacity is at most this number.
 * That is enough for the launches of one offer. */
#define EFFECTS_KEPT 400u

struct transport {
    const struct mu_framework_transport *ops;
    void *arg;
};

struct own_link {
    struct master_driver *driver;
    const struct own_link_events *events;
    void *arg;
    uint64_t number; /* 0: this master does not lead */
};

/* A message from a framework in this process, and the link number that it was sent on. */
struct sent {
    struct mu_list node;
    const struct own_link *from;
    uint64_t link;
    struct mu_msg msg;
};

/* An operator's order that the machine has not answered yet. */
struct pending_order {
    uint64_t token;
    order_answer_cb cb;
    void *arg;
};

struct master_driver {
    struct master_driver_config cfg;
    const struct mu_host *host;
    struct candidate *candidate;
    struct master *machine;
    struct master_effects effects; /* empty between two steps */
    struct registry_store *store;
    bool lacks_agent;       /* see can_serve() of the config */
    struct mu_error outage; /* of the latest recovery; code 0: none */
    uint64_t outage_ms;
    struct mu_map sizes; /* the size of each entry in the store, as a pointer */
    size_t stored_bytes; /* their sum */
    struct link_server *links;
    struct mu_master table; /* for the transports */
    MU_VEC(struct transport) transports;
    struct channels *channels;
    struct usage_reports *usage;
    struct volume_views volumes;
    MU_VEC(struct pending_order) orders;
    uint64_t last_token;
    uint64_t epoch;       /* of the latest leadership */
    size_t news_wanted;   /* by how many transports */
    struct mu_list inbox; /* struct sent */
    /* The tokens of successful commits. The machine knows the first `stored_told`. */
    MU_VEC(uint64_t) stored;
    size_t stored_told;
    struct mu_timer *turn, *deadline, *stored_turn;
    uint64_t deadline_ms;
    char *self_lost; /* why the machine has stepped down in this step; NULL: it has not */
    bool stepping;
    /* The driver logs this step's event itself, so the machine's log lines become debug
     * lines. */
    bool is_event_logged;
    struct countdown stop; /* parts of the stop that have not ended */
};

static void arm(struct master_driver *r);
static void gave_up(struct master_driver *r);

struct candidate *master_driver_candidate(const struct master_driver *r)
{
    return r->candidate;
}

static void announce(const struct master_driver *r, enum mu_master_change change)
{
    for (size_t i = 0; i < r->transports.count; i++) {
        const struct transport *t = &r->transports.v[i];
        t->ops->changed(t->arg, change);
    }
}

/* ---- steps ---- */

static void send_on(struct master_driver *r, uint64_t link, struct mu_msg *msg)
{
    for (size_t i = 0; i < r->transports.count; i++) {
        const struct transport *t = &r->transports.v[i];
        if (t->ops->send(t->arg, link, msg)) {
            return;
        }
    }
    link_server_send(r->links, link, msg);
}

static void answer(struct master_driver *r, uint64_t token, int status, const char *text)
{
    for (size_t i = 0; i < r->orders.count; i++) {
        if (r->orders.v[i].token == token) {
            /* The callback may add another order. */
            struct pending_order answered = r->orders.v[i];
            MU_VEC_REMOVE(&r->orders, i);
            answered.cb(answered.arg, status, text);
            return;
        }
    }
}

/* Note the size of an entry, with its key. value_len 0: the entry is removed. */
static void note_size(struct master_driver *r, const char *key, size_t value_len)
{
    uintptr_t size = value_len > 0 ? strlen(key) + value_len : 0;
    void *old = size > 0 ? mu_map_put(&r->sizes, key, (void *)size)
                         : mu_map_remove(&r->sizes, key);
    r->stored_bytes += size - (uintptr_t)old;
}

static void apply(struct master_driver *r, struct master_effect *fx)
{
    switch ((enum master_effect_type)fx->type) {
    case MASTER_FX_SEND:
        send_on(r, fx->link, &fx->msg);
        break;
    case MASTER_FX_CLOSE:
        channels_end(r->channels, fx->link, "the master has closed the agent's link");
        for (size_t i = 0; i < r->transports.count; i++) {
            const struct transport *t = &r->transports.v[i];
            t->ops->close(t->arg, fx->link);
        }
        link_server_close(r->links, fx->link);
        break;
    case MASTER_FX_RECOVER:
        mu_map_release(&r->sizes);
        r->stored_bytes = 0;
        registry_store_recover(r->store, fx->epoch);
        break;
    case MASTER_FX_COMMIT: {
        MU_AUTO_BUF(key, 256);
        MU_AUTO_BUF(value, REGISTRY_STORE_ROOM);
        master_record_key(&fx->record, &key);
        master_record_encode(&value, &fx->record);
        const struct mu_registry_op op = {
            .key = mu_buf_str(&key),
            .value = fx->record.remove ? NULL : mu_buf_str(&value),
            .value_len = value.len,
        };
        note_size(r, op.key, op.value != NULL ? op.value_len : 0);
        registry_store_commit(r->store, &op, 1, fx->token);
        break;
    }
    case MASTER_FX_ANSWER:
        answer(r, fx->token, fx->status, fx->text);
        break;
    case MASTER_FX_NEWS:
        for (size_t i = 0; i < r->transports.count; i++) {
            const struct transport *t = &r->transports.v[i];
            if (t->ops->news != NULL) {
                t->ops->news(t->arg, fx->news);
            }
        }
        break;
    case MASTER_FX_WATCH:
        master_watch_tell(r->machine, fx);
        break;
    case MASTER_FX_ABDICATE:
        free(r->self_lost); /* step() handles it after the effects */
        r->self_lost = mu_xstrdup(fx->text);
        break;
    case MASTER_FX_LOG:
        log_line_send(r->host, r->is_event_logged ? MU_DEBUG : fx->level, fx->text);
        break;
    }
}

/* Pass an event to the machine and apply the effects. If the lease has expired in the
 * meantime, another master may lead. Then drop all effects except log lines, and step
 * down. */
static void step(struct master_driver *r, struct master_event *ev)
{
    MU_PRE(!r->stepping);
    r->stepping = true;
    ev->now = (struct mu_now){r->host->now_ms(r->host), r->host->wall_ms(r->host)};
    struct master_effects *fx = &r->effects;
    master_step(r->machine, ev, fx);
    master_watch_leading(r->machine);
    bool is_over = candidate_leads(r->candidate) && fx->count > 0 &&
                   !candidate_may_act(r->candidate);
    for (size_t i = 0; i < fx->count; i++) {
        if (!is_over || fx->v[i].type == MASTER_FX_LOG) {
            apply(r, &fx->v[i]);
        }
    }
    master_effects_clear(fx);
    if (fx->cap > EFFECTS_KEPT) {
        master_effects_release(fx);
    }
    r->stepping = false;
    arm(r);
    if (is_over) {
        candidate_check_lease(r->candidate);
    } else if (r->self_lost != NULL) {
        gave_up(r);
    }
}

/* A step for an event that this driver has already logged, with more details. */
static void step_already_logged(struct master_driver *r, struct master_event *ev)
{
    r->is_event_logged = true;
    step(r, ev);
    r->is_event_logged = false;
}

static void on_deadline(void *arg)
{
    struct master_driver *r = arg;
    r->deadline = NULL;
    r->host->begin_work(r->host, "timers of the master");
    struct master_event ev = {.type = MASTER_EV_TICK,
                              .lag_ms = link_server_lag_ms(r->links)};
    do {
        step(r, &ev);
    } while (r->deadline != NULL && master_deadline_ms(r->machine) <= ev.now.mono_ms &&
             r->host->has_time(r->host));
}

static void arm(struct master_driver *r)
{
    uint64_t at_ms = candidate_is_stopping(r->candidate) ? MU_NEVER_MS
                                                         : master_deadline_ms(r->machine);
    /* A new timer waits for the next turn. If each step replaced the timer, it would not
     * fire as long as each turn has a step. A tick that comes early does no harm. */
    if (r->deadline == NULL || at_ms < r->deadline_ms || at_ms == MU_NEVER_MS) {
        r->deadline_ms = at_ms;
        host_timer_at(r->host, &r->deadline, at_ms, on_deadline, r);
    }
}

/* ---- frameworks in this process ---- */

/* Messages on a link that has been closed in the meantime are dropped. */
static void on_turn(void *arg)
{
    struct master_driver *r = arg;
    r->turn = NULL;
    r->host->begin_work(r->host, "messages of frameworks");
    do {
        struct sent *s = mu_list_entry(r->inbox.next, struct sent, node);
        mu_list_remove(&s->node);
        if (s->link == s->from->number) {
            struct master_event ev = {.type = MASTER_EV_MESSAGE,
                                      .link = s->link,
                                      .msg = &s->msg,
                                      .is_own = true};
            step(r, &ev);
        }
        mu_msg_release(&s->msg);
        free(s);
    } while (!mu_list_empty(&r->inbox) && r->host->has_time(r->host) &&
             link_server_lag_ms(r->links) <= LAG_MAX_MS);
    host_timer_stop(r->host, &r->turn); /* a step may have queued a message */
    if (!mu_list_empty(&r->inbox) && !candidate_is_stopping(r->candidate)) {
        r->turn = r->host->timer_start(r->host, 0, on_turn, r);
    }
}

void own_link_send(struct own_link *l, const struct mu_msg *msg)
{
    struct master_driver *r = l->driver;
    if (l->number == 0) {
        return;
    }
    struct sent *s = MU_NEW(struct sent);
    mu_list_append(&r->inbox, &s->node);
    s->from = l;
    s->link = l->number;
    mu_msg_copy(&s->msg, msg);
    if (r->turn == NULL) {
        r->turn = r->host->timer_start(r->host, 0, on_turn, r);
    }
}

void own_link_note_loading(struct own_link *l, bool has_more)
{
    link_server_pause(l->driver->links, has_more);
}

static bool own_deliver(void *arg, uint64_t link, struct mu_msg *msg)
{
    const struct own_link *l = arg;
    bool is_mine = link != 0 && link == l->number;
    if (is_mine) {
        l->events->receive(l->arg, msg);
    }
    return is_mine;
}

/* The framework can subscribe again at once. The new number makes on_turn() drop the
 * messages that the framework sent on the old link. */
static void own_close(void *arg, uint64_t link)
{
    struct own_link *l = arg;
    if (link != 0 && link == l->number) {
        l->number = link_server_new_number(l->driver->links);
        l->events->connected(l->arg, false);
        l->events->connected(l->arg, true);
    }
}

static void own_changed(void *arg, enum mu_master_change change)
{
    struct own_link *l = arg;
    /* A framework that was told before this one may have ended the leadership. */
    bool leads = candidate_leads(l->driver->candidate);
    if (change == MU_MASTER_ELECTED && leads) {
        l->number = link_server_new_number(l->driver->links);
        l->events->lead(l->arg, l->driver->epoch);
    } else if (change == MU_MASTER_OPEN && leads) {
        l->events->connected(l->arg, true);
    } else if (change == MU_MASTER_STANDING_BY) {
        l->number = 0;
        l->events->follow(l->arg);
    }
}

struct own_link *master_driver_add_own(struct master_driver *r,
                                       const struct own_link_events *events,
                                       void *arg)
{
    static const struct mu_framework_transport ops = {
        .send = own_deliver, .close = own_close, .changed = own_changed, .destroy = free};
    struct own_link *l = MU_NEW(struct own_link);
    *l = (struct own_link){.driver = r, .events = events, .arg = arg};
    MU_VEC_PUSH(&r->transports, ((struct transport){&ops, l}));
    return l;
}

/* ---- agent links ---- */

static void
ask_again(const struct master_driver *r, struct mu_http_exchange *x, const char *text)
{
    static const struct mu_http_header headers[] = {
        {"Retry-After", "1"}, {"Content-Type", "text/plain; charset=utf-8"}};
    r->host->http_reply(x, 503, headers, 2, text, strlen(text));
}

static void tell_recovering(void *arg, const void *row)
{
    const struct mu_master_row *m = row;
    if (!m->recovered) {
        mu_buf_printf(arg, "this master is elected, and waits for %s",
                      m->waiting_for != NULL ? m->waiting_for : "the registry");
    }
}

/* Append why the registry is not loaded yet. Append nothing if it is loaded. The machine
 * accepts agents and frameworks only after the registry is loaded. */
static void explain_recovery(const struct master_driver *r, struct mu_buf *out)
{
    (void)master_query(r->machine, MU_Q_MASTER, NULL, tell_recovering, out);
}

/* An agent that came before the registry is loaded would get 503, and then pause. So the
 * agent of this process hears of this master only afterwards. */
static void tell_leader(const struct master_driver *r)
{
    const struct mu_member *leader = candidate_leader(r->candidate);
    MU_AUTO_BUF(why, 4096);
    explain_recovery(r, &why);
    if (leader == NULL || why.len == 0 || strcmp(leader->id, r->cfg.self->id) != 0) {
        r->cfg.leader(r->cfg.arg, leader);
    }
}

/* Redirect the client to the same path on the leader. Status 307 makes the client repeat
 * the same POST at the leader (RFC 9110, section 15.4.8). */
static void redirect(const struct master_driver *r,
                     struct mu_http_exchange *x,
                     const struct mu_http_request *req,
                     const char *scheme)
{
    const struct mu_member *leader = candidate_leader(r->candidate);
    MU_AUTO_BUF(location, 32 * 1024);
    /* The host name is an IP address with --no-hostname_lookup. */
    bool is_ip6 = strchr(leader->hostname, ':') != NULL;
    mu_buf_printf(&location, is_ip6 ? "%s//[%s]:%u%s" : "%s//%s:%u%s", scheme,
                  leader->hostname, leader->port, req->path);
    if (req->query[0] != '\0') {
        mu_buf_printf(&location, "?%s", req->query);
    }
    const struct mu_http_header headers[] = {{"Location", mu_buf_str(&location)}};
    r->host->http_reply(x, 307, headers, 1, NULL, 0);
}

/* Return true if this master accepts agents and frameworks. Otherwise answer the request
 * and return false. A standby redirects to the leader. If no leader is known, the client
 * has to try again. `unready` is the text of the answer while the registry is not loaded.
 * If it is NULL, the answer explains what the master waits for. */
static bool may_enter(const struct master_driver *r,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req,
                      const char *scheme,
                      const char *unready)
{
    if (!candidate_leads(r->candidate)) {
        if (candidate_leader(r->candidate) == NULL) {
            ask_again(r, x, "No leader elected");
        } else {
            redirect(r, x, req, scheme);
        }
        return false;
    }
    MU_AUTO_BUF(why, 4096);
    explain_recovery(r, &why);
    bool may = why.len == 0;
    if (!may) {
        ask_again(r, x, unready != NULL ? unready : mu_buf_str(&why));
    }
    return may;
}

static bool gate(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    return may_enter(arg, x, req, "http:", NULL);
}

static void on_link_message(void *arg, uint64_t link, const struct mu_msg *msg)
{
    struct master_driver *r = arg;
    /* No decision of the machine depends on measured usage, so these reports bypass
     * it. */
    if (msg->type == MU_MSG_USAGE) {
        usage_reports_take(r->usage, link, msg);
        return;
    }
    if (msg->type == MU_MSG_KEPT_VOLUMES) {
        volume_views_take(&r->volumes, r->machine, link, msg);
        return;
    }
    struct master_event ev = {.type = MASTER_EV_MESSAGE, .link = link, .msg = msg};
    step(r, &ev);
}

static void on_link_closed(void *arg, uint64_t link)
{
    struct master_driver *r = arg;
    if (candidate_is_stopping(r->candidate)) {
        return;
    }
    channels_end(r->channels, link, "the agent has disconnected from this master");
    struct master_event ev = {.type = MASTER_EV_LINK_CLOSED, .link = link};
    step(r, &ev);
}

static void on_link_queue(void *arg, bool has_queue)
{
    step(arg, &(struct master_event){.type = MASTER_EV_QUEUE, .has_queue = has_queue});
}

static const struct link_server_events link_events = {gate, on_link_message,
                                                      on_link_closed, on_link_queue};

/* ---- struct mu_master, for the transports of plugins ---- */

static bool table_may_act(const struct mu_master *m)
{
    return candidate_may_act(((const struct master_driver *)m->impl)->candidate);
}

static bool table_is_open(const struct mu_master *m)
{
    const struct master_driver *r = m->impl;
    return candidate_leads(r->candidate) && master_is_open(r->machine);
}

/* As in Mesos, the URL of the redirect has no scheme, so a client keeps the scheme that
 * it used (http or https). */
static bool table_gate(const struct mu_master *m,
                       struct mu_http_exchange *x,
                       const struct mu_http_request *req)
{
    return may_enter(m->impl, x, req, "", "Master has not finished recovery");
}

static uint64_t table_new_link(const struct mu_master *m)
{
    return link_server_new_number(((const struct master_driver *)m->impl)->links);
}

static void
table_message(const struct mu_master *m, uint64_t link, const struct mu_msg *msg)
{
    on_link_message(m->impl, link, msg);
}

static void table_closed(const struct mu_master *m, uint64_t link)
{
    on_link_closed(m->impl, link);
}

static void table_order(const struct mu_master *m,
                        const struct mu_order *order,
                        order_answer_cb cb,
                        void *arg)
{
    struct master_driver *r = m->impl;
    struct master_event ev = {
        .type = MASTER_EV_ORDER, .token = ++r->last_token, .order = order};
    MU_VEC_PUSH(&r->orders, ((struct pending_order){ev.token, cb, arg}));
    step(r, &ev);
}

static void table_want_news(const struct mu_master *m, bool is_wanted)
{
    struct master_driver *r = m->impl;
    MU_PRE(is_wanted || r->news_wanted > 0);
    r->news_wanted = is_wanted ? r->news_wanted + 1 : r->news_wanted - 1;
    master_listen(r->machine, r->news_wanted > 0);
}

void master_driver_add(struct master_driver *r,
                       const struct mu_framework_transport *ops,
                       void *instance)
{
    struct transport t = {ops, ops->create(instance, &r->table)};
    MU_VEC_PUSH(&r->transports, t);
}

bool master_driver_replay(struct master_driver *r,
                          const struct mu_task_watcher *w,
                          struct mu_report_place *place)
{
    return master_watch_replay(r->machine, w, 256, place);
}

void master_driver_hold_kill(struct master_driver *r,
                             const struct mu_task_watcher *w,
                             const char *framework_id,
                             const char *task_id,
                             const char *waiting_for)
{
    master_hold_kill(r->machine, w, framework_id, task_id, waiting_for);
    arm(r);
}

void master_driver_access_changed(void *arg)
{
    announce(arg, MU_MASTER_ACCESS);
}

/* ---- the registry ---- */

static void on_entry(void *arg, const char *key, const void *value, size_t len)
{
    struct master_driver *r = arg;
    struct master_record rec;
    struct mu_error err;
    note_size(r, key, len);
    if (master_record_decode(key, value, len, &rec, &err) < 0) {
        r->host->log(r->host, MU_ERROR, "master: registry entry left out",
                     "key=%s error=%s", key, err.text);
        return;
    }
    bool may_return = rec.kind == MASTER_RECORD_AGENT && rec.state != MASTER_AGENT_GONE;
    if (may_return && r->cfg.can_serve != NULL && !r->lacks_agent) {
        r->lacks_agent = !r->cfg.can_serve(r->cfg.arg, &rec.agent);
    }
    struct master_event ev = {.type = MASTER_EV_ENTRY, .record = &rec};
    step(r, &ev);
    master_record_release(&rec);
}

static void on_recovered(void *arg, int status, const char *text)
{
    struct master_driver *r = arg;
    if (r->lacks_agent) {
        return;
    }
    struct master_event ev = {.type = MASTER_EV_RECOVERED,
                              .status = status,
                              .text = text,
                              .is_restored = registry_store_is_restored(r->store)};
    r->outage.code = 0;
    if (registry_store_is_away(status)) {
        (void)mu_fail(&r->outage, status, "the registry has failed: %s",
                      text != NULL ? text : mu_strerror(status));
        r->outage_ms = r->host->now_ms(r->host);
    }
    step(r, &ev);
    /* After MU_E_FENCED, the machine gives up the leadership by itself. If this master is
     * elected again, it has a higher epoch. */
    if (status == MU_E_FENCED) {
        r->host->log(r->host, MU_WARN,
                     "the registry has a higher epoch: standing for election again",
                     "error=%s", text);
    } else if (status < 0 && !registry_store_is_away(status)) {
        r->cfg.failed(r->cfg.arg, text);
    } else if (candidate_leads(r->candidate)) {
        announce(r, MU_MASTER_OPEN);
        tell_leader(r);
    }
}

static void forget_stored(struct master_driver *r)
{
    host_timer_stop(r->host, &r->stored_turn);
    MU_VEC_RELEASE(&r->stored);
    r->stored_told = 0;
}

/* Tell the machine about the oldest commit in `stored`. Returns false if there is none.
 */
static bool tell_stored(struct master_driver *r)
{
    if (r->stored_told == r->stored.count) {
        forget_stored(r);
        return false;
    }
    uint64_t token = r->stored.v[r->stored_told++];
    step(r, &(struct master_event){.type = MASTER_EV_COMMITTED, .token = token});
    return true;
}

static void on_stored_turn(void *arg)
{
    struct master_driver *r = arg;
    r->stored_turn = r->host->timer_start(r->host, 0, on_stored_turn, r);
    r->host->begin_work(r->host, "changes of the master's registry");
    while (tell_stored(r) && r->host->has_time(r->host)) {
    }
}

/* A registry can confirm thousands of commits at once, and the step for an agent that has
 * become unreachable sends an update for each of its tasks. So successes can wait. */
static void on_committed(void *arg, uint64_t token, int status, const char *text)
{
    struct master_driver *r = arg;
    if (status == 0 && (r->stored_turn != NULL || !r->host->has_time(r->host))) {
        MU_VEC_PUSH(&r->stored, token);
        if (r->stored_turn == NULL) {
            r->stored_turn = r->host->timer_start(r->host, 0, on_stored_turn, r);
        }
        return;
    }
    while (tell_stored(r)) { /* a failure must not overtake them */
    }
    struct master_event ev = {
        .type = MASTER_EV_COMMITTED, .token = token, .status = status, .text = text};
    step(r, &ev);
}

static void on_fenced(void *arg)
{
    struct master_driver *r = arg;
    candidate_abdicate(r->candidate, MU_WARN,
                       "the registry accepts no more changes from this master");
}

static const struct registry_store_events store_events = {on_entry, on_recovered,
                                                          on_committed, on_fenced};

/* ---- who leads ---- */

/* The election can report a new leader before or after the end of our leadership. Compare
 * addresses and not ids, because the election can still show the previous process of this
 * master. */
static void announce_other_leader(const struct master_driver *r)
{
    const struct mu_member *leader = candidate_leader(r->candidate);
    const struct mu_member *self = r->cfg.self;
    if (leader != NULL && (leader->port != self->port || leader->ip == NULL ||
                           strcmp(leader->ip, self->ip) != 0)) {
        announce(r, MU_MASTER_OTHER_LEADS);
    }
}

static void on_leader(void *arg, const struct mu_member *leader)
{
    struct master_driver *r = arg;
    struct master_event ev = {.type = MASTER_EV_LEADER, .leader = leader};
    step_already_logged(r, &ev);
    announce_other_leader(r);
    tell_leader(r);
}

static void on_elected(void *arg, uint64_t epoch)
{
    struct master_driver *r = arg;
    r->epoch = epoch;
    struct master_event ev = {.type = MASTER_EV_ELECTED, .epoch = epoch};
    step_already_logged(r, &ev);
    /* The step can end the leadership again, for example because the lease has
     * expired. */
    if (candidate_leads(r->candidate)) {
        announce(r, MU_MASTER_ELECTED);
    }
}

/* First stop serving: close the links of frameworks and agents. Then tell the machine
 * to stand by. */
static void on_standing_by(void *arg, const char *why)
{
    struct master_driver *r = arg;
    announce(r, MU_MASTER_STANDING_BY);
    channels_end(r->channels, 0, "this master does not lead any more");
    usage_reports_clear(r->usage);
    volume_views_release(&r->volumes);
    announce_other_leader(r);
    link_server_close_all(r->links);
    registry_store_drop(r->store);
    forget_stored(r);
    while (r->orders.count > 0) {
        answer(r, r->orders.v[0].token, MU_E_UNKNOWN_OUTCOME,
               "this master does not lead any more");
    }
    struct master_event ev = {.type = MASTER_EV_LOST, .text = why};
    step_already_logged(r, &ev);
}

/* The machine has ended the leadership by itself. Withdraw, so that another master can
 * lead at once. This master may still have the problem that made it give up. */
static void gave_up(struct master_driver *r)
{
    mu_auto_free char *why = mu_steal(&r->self_lost);
    candidate_abdicate(r->candidate, MU_WARN, why);
}

static void on_failed(void *arg, const char *text)
{
    struct master_driver *r = arg;
    r->cfg.failed(r->cfg.arg, text);
}

/* ---- permissions ---- */

/* The callback may() of struct master_config. It decides by the rules of --acls. */
static bool may(void *arg, const char *principal, uint32_t action, const char *object)
{
    const struct master_driver *r = arg;
    return r->host->may(r->host, principal, (enum mu_action)action, object);
}

/* ---- life ---- */

struct master_driver *master_driver_create(const struct master_driver_config *cfg)
{
    struct master_driver *r = MU_NEW(struct master_driver);
    r->cfg = *cfg;
    r->host = cfg->host;
    mu_list_init(&r->inbox);
    struct master_config machine = *cfg->machine;
    machine.may = may;
    machine.may_arg = r;
    r->machine = master_create(&machine);
    r->store = registry_store_create(cfg->host, cfg->registry, cfg->registry_instance,
                                     "master", &store_events, r);
    registry_store_set_election(r->store, cfg->election, cfg->election_instance);
    r->links = link_server_create(cfg->host, &link_events, r);
    r->table = (struct mu_master){
        .impl = r,
        .state = r->machine,
        .core = cfg->core,
        .self = cfg->self,
        .may_act = table_may_act,
        .is_open = table_is_open,
        .gate = table_gate,
        .new_link = table_new_link,
        .message = table_message,
        .closed = table_closed,
        .find_framework = master_framework_contact,
        .check_update = master_framework_check,
        .order = table_order,
        .want_news = table_want_news,
        .settings = master_get_settings,
        .offer_resources = master_offer_resources,
        .operations = master_operations_each,
        .inverse_statuses = master_inverse_statuses,
    };
    const struct channels_config channels = {cfg->host, cfg->http, r->machine, r->links};
    r->channels = channels_create(&channels);
    const struct usage_reports_config usage = {cfg->host, r->machine, r->links};
    r->usage = usage_reports_create(&usage);
    const struct candidate_config candidate = {.host = cfg->host,
                                               .ops = cfg->election,
                                               .instance = cfg->election_instance,
                                               .self = cfg->self,
                                               .listener = "master",
                                               .elected = on_elected,
                                               .standing_by = on_standing_by,
                                               .leader = on_leader,
                                               .failed = on_failed,
                                               .arg = r};
    r->candidate = candidate_create(&candidate);
    return r;
}

static void guard_links(struct master_driver *r)
{
    const struct plug_identities ids = plug_identities_find(r->host);
    if (ids.calls != NULL) {
        ids.calls->attach(ids.instance,
                          (struct plug_agent_finder){master_agent_standing, r->machine});
    }
    link_server_set_guard(r->links,
                          &(struct link_guard){ids, master_agent_claim, r->machine});
}

int master_driver_start(struct master_driver *r, struct mu_error *err)
{
    guard_links(r);
    int rc = link_server_start(r->links, err);
    for (size_t i = 0; i < r->transports.count && rc == 0; i++) {
        const struct transport *t = &r->transports.v[i];
        if (t->ops->start != NULL) {
            rc = t->ops->start(t->arg, err);
        }
    }
    if (rc == 0) {
        rc = channels_start(r->channels, err);
    }
    if (rc == 0) {
        rc = candidate_start(r->candidate, err);
    }
    arm(r);
    return rc;
}

void master_driver_resign(struct master_driver *r)
{
    candidate_resign(r->candidate);
    host_timer_stop(r->host, &r->deadline);
    host_timer_stop(r->host, &r->turn);
    forget_stored(r);
}

void master_driver_stop(struct master_driver *r, mu_cb cb, void *arg)
{
    master_driver_resign(r);
    r->stop = (struct countdown){2, cb, arg};
    for (size_t i = 0; i < r->transports.count; i++) {
        const struct transport *t = &r->transports.v[i];
        if (t->ops->stop != NULL) {
            r->stop.left++;
            t->ops->stop(t->arg, countdown_step, &r->stop);
        }
    }
    candidate_stop(r->candidate, countdown_step, &r->stop);
    registry_store_stop(r->store, countdown_step, &r->stop);
}

void master_driver_destroy(struct master_driver *r)
{
    if (r == NULL) {
        return;
    }
    mu_list_each_safe (struct sent, s, &r->inbox, node) {
        mu_msg_release(&s->msg);
        free(s);
    }
    for (size_t i = 0; i < r->transports.count; i++) {
        const struct transport *t = &r->transports.v[i];
        t->ops->destroy(t->arg);
    }
    MU_VEC_RELEASE(&r->transports);
    master_effects_release(&r->effects);
    master_destroy(r->machine);
    registry_store_destroy(r->store);
    mu_map_release(&r->sizes);
    channels_destroy(r->channels);
    usage_reports_destroy(r->usage);
    volume_views_release(&r->volumes);
    link_server_destroy(r->links);
    candidate_destroy(r->candidate);
    MU_VEC_RELEASE(&r->orders);
    free(r->self_lost);
    free(r);
}

struct silence_check {
    int status;
    struct mu_error *err;
};

static void check_silence(void *arg, const void *row)
{
    struct silence_check *c = arg;
    const struct mu_agent_row *a = row;
    if (a->silence == MU_SILENCE_NO_ANSWER) {
        c->status = mu_fail(c->err, MU_E_UNAVAILABLE,
                            "%.100s does not respond to the leading master. Check its "
                            "power and its network",
                            a->hostname);
    }
}

int master_driver_agent_connect(struct master_driver *r,
                                const char *agent_id,
                                const struct mu_stream_events *events,
                                void *arg,
                                struct mu_stream **out,
                                struct mu_error *err)
{
    if (!candidate_may_act(r->candidate)) {
        return mu_fail(err, MU_E_NOT_LEADER, "this master does not lead");
    }
    /* Otherwise each caller would wait for the channel's time-out. */
    struct silence_check c = {.err = err};
    (void)master_query(r->machine, MU_Q_AGENTS, agent_id, check_silence, &c);
    if (c.status < 0) {
        return c.status;
    }
    return channels_connect(r->channels, agent_id, events, arg, out, err);
}

int master_driver_query(
    struct master_driver *r, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    if (type == MU_Q_USAGE) {
        return candidate_may_act(r->candidate)
                   ? usage_reports_query(r->usage, key, cb, arg)
                   : MU_E_NOT_LEADER;
    }
    if (type == MU_Q_VOLUMES || type == MU_Q_RETENTION) {
        return volume_views_query(&r->volumes, r->machine, type, key, cb, arg);
    }
    return master_query(r->machine, type, key, cb, arg);
}

struct registry_store *master_driver_store(const struct master_driver *r)
{
    return r->store;
}

const struct master *master_driver_machine(const struct master_driver *r)
{
    return r->machine;
}

void master_driver_metrics(struct master_driver *r, mu_metric_cb cb, void *arg)
{
    master_metrics(r->machine, cb, arg);
    cb(arg, "master/agent_channels", (double)channels_count(r->channels));
    cb(arg, "registrar/registry_size_bytes",
       candidate_leads(r->candidate) ? (double)r->stored_bytes : 0);
    candidate_metrics(r->candidate, cb, arg);
    for (size_t i = 0; i < r->transports.count; i++) {
        const struct transport *t = &r->transports.v[i];
        if (t->ops->metrics != NULL) {
            t->ops->metrics(t->arg, cb, arg);
        }
    }
}

const char *master_driver_registry_error(const struct master_driver *r)
{
    /* A standby does not try again, so its error gets out of date. */
    bool is_recent = r->host->now_ms(r->host) - r->outage_ms < 60000;
    return r->outage.code != 0 && is_recent ? r->outage.text : NULL;
}

void master_driver_unwell(const struct master_driver *r, struct mu_buf *out)
{
    bool leads = candidate_leads(r->candidate);
    if (candidate_is_stopping(r->candidate)) {
        mu_buf_puts(out, "this master is stopping");
    } else if (leads && !candidate_may_act(r->candidate)) {
        mu_buf_puts(out, "its leadership lease has expired");
    } else if (leads) {
        (void)master_query(r->machine, MU_Q_MASTER, NULL, tell_recovering, out);
        registry_store_tell_refusal(r->store, out);
    }
    /* A full disk comes first, because it may be the reason why no master leads. */
    registry_store_tell_space(r->store, out);
    if (out->len == 0 && !leads && candidate_leader(r->candidate) == NULL) {
        mu_buf_puts(out, "no leading master is known");
    }
}
