/* See delivery.h. */
#include "delivery.h"

#include "answers.h"
#include "apps/app_of_task.h"
#include "apps/prepared_view.h"
#include "apps/project_secrets.h"
#include "apps/secret_names.h"
#include "base/base64.h"
#include "codec.h"
#include "interfaces/gateway_keys.h"
#include "interfaces/identities.h"
#include "jobs.h"
#include "kit/alloc.h"
#include "kit/http_wire.h"
#include "kit/json_members.h"
#include "ring.h"

enum { CHANNEL_MS = 10 * 1000 };

/* ---- tickets ---- */

struct ticket {
    const struct mu_host *host;
    char text[SEC_TOKEN_DIGITS + 1];
    int64_t registered_ms;     /* of the agent's registration that it is valid for */
    struct mu_stream *channel; /* while the ticket is on its way */
    uint64_t sent_ms;
};

static void end_channel(struct ticket *t)
{
    if (t->channel != NULL) {
        t->host->stream_close(mu_steal(&t->channel));
    }
}

/* The agent has answered. It asks again if it has not taken the ticket. */
static void on_channel_data(void *arg, const char *data, size_t len)
{
    (void)data;
    (void)len;
    end_channel(arg);
}

static void on_channel_closed(void *arg, int status, const char *why)
{
    (void)status;
    (void)why;
    ((struct ticket *)arg)->channel = NULL;
}

static void
send_ticket(const struct sec_delivery *d, struct ticket *t, const struct sec_message *ask)
{
    static const struct mu_stream_events events = {.struct_size = sizeof(events),
                                                   .data = on_channel_data,
                                                   .closed = on_channel_closed};
    struct mu_error err;
    if (t->channel != NULL ||
        d->core->agent_connect(d->core, ask->agent, &events, t, &t->channel, &err) < 0) {
        return;
    }
    struct mu_buf body, request;
    mu_buf_init(&body, 1024);
    mu_buf_init(&request, 4096);
    sec_encode(&body, &(struct sec_message){.nonce = ask->nonce, .ticket = t->text});
    plug_request_begin(&request, "POST", SEC_TICKET_PATH, "localhost");
    plug_request_header(&request, "Content-Type", "application/json");
    plug_request_end(&request, body.data, body.len);
    /* After an error, closed() follows. */
    (void)d->host->stream_write(t->channel, request.data, request.len);
    t->sent_ms = d->host->now_ms(d->host);
    mu_buf_release(&body);
    mu_buf_release(&request);
}

static void note_registration(void *arg, const void *data)
{
    const struct mu_agent_row *row = data;
    int64_t ms = row->reregistered_ms != 0 ? row->reregistered_ms : row->registered_ms;
    *(int64_t *)arg = row->connected ? ms : -1;
}

/* Return when the agent has registered, or -1 if it is not connected to this leader. */
static int64_t registration_of(const struct sec_delivery *d, const char *agent_id)
{
    int64_t ms = -1;
    (void)d->core->query(d->core, MU_Q_AGENTS, agent_id, note_registration, &ms);
    return ms;
}

/* Return the ticket of a connected agent, or NULL. */
static struct ticket *ticket_of(struct sec_delivery *d, const char *agent_id)
{
    int64_t registered_ms = registration_of(d, agent_id);
    if (registered_ms < 0) {
        return NULL;
    }
    struct ticket *t = mu_map_get(&d->tickets, agent_id);
    if (t == NULL) {
        t = PLUG_NEW(struct ticket);
        t->host = d->host;
        mu_map_put(&d->tickets, agent_id, t);
    }
    if (t->text[0] == '\0' || t->registered_ms != registered_ms) {
        end_channel(t);
        t->registered_ms = registered_ms;
        return sec_random_text(t->text, SEC_TOKEN_DIGITS) == 0 ? t : NULL;
    }
    return t;
}

void sec_delivery_tidy(struct sec_delivery *d)
{
    mu_map_foreach_safe (e, &d->tickets) {
        struct ticket *t = e->value;
        bool is_void = d->is_stopping || registration_of(d, e->key) != t->registered_ms;
        if (is_void || d->host->now_ms(d->host) - t->sent_ms > CHANNEL_MS) {
            end_channel(t);
        }
        if (is_void) {
            free(mu_map_remove(&d->tickets, e->key));
        }
    }
}

void sec_delivery_stop(struct sec_delivery *d)
{
    d->is_stopping = true;
    sec_delivery_tidy(d);
    mu_map_release(&d->tickets);
}

/* ---- which values an agent gets ---- */

struct claim {
    const struct sec_message *ask;
    size_t id_len;     /* of the instance's id, which a container's id begins with */
    bool has_instance; /* the agent runs an instance of the app */
    bool is_granted;
};

static bool is_pull_source(const struct mu_app *app, const char *wanted)
{
    for (size_t i = 0; i < app->pull_secrets.count; i++) {
        const char *source = mu_pairs_get(&app->secrets, app->pull_secrets.v[i].value);
        if (source != NULL && strcmp(source + strspn(source, "/"), wanted) == 0) {
            return true;
        }
    }
    return false;
}

static bool
pins_all(const struct mu_app *app, const struct mu_pairs *versions, bool only_to_pull)
{
    for (size_t i = 0; i < versions->count; i++) {
        const struct mu_pair *wanted = &versions->v[i];
        const char *pin = mu_pairs_get(&app->secret_versions, wanted->key);
        if (pin == NULL || strcmp(pin, wanted->value) != 0 ||
            (only_to_pull && !is_pull_source(app, wanted->key))) {
            return false;
        }
    }
    return true;
}

static void judge_instance(void *arg, const void *data)
{
    struct claim *c = arg;
    const struct mu_app_task_row *t = data;
    if (t->agent_id == NULL || strcmp(t->agent_id, c->ask->agent) != 0 ||
        mu_task_state_is_terminal(t->state)) {
        return;
    }
    c->has_instance = true;
    if (strlen(t->id) == c->id_len && strncmp(t->id, c->ask->task, c->id_len) == 0) {
        c->is_granted = pins_all(t->app, &c->ask->versions, false);
    }
}

/* An agent pulls the image of the next instance while the old one still runs. And one
 * agent finds the digest of an image before any instance of it starts. */
static void judge_next_pull(void *arg, const void *data)
{
    struct claim *c = arg;
    const struct mu_app_row *row = data;
    bool resolves =
        row->resolver_id != NULL && strcmp(row->resolver_id, c->ask->agent) == 0;
    c->is_granted =
        (c->has_instance || resolves) && pins_all(row->app, &c->ask->versions, true);
}

/* The next instance may be prepared on an agent that runs none yet. */
static void judge_prepared(void *arg, const void *data)
{
    struct claim *c = arg;
    const struct plug_prepared_row *row = data;
    c->is_granted = strcmp(row->agent_id, c->ask->agent) == 0 &&
                    pins_all(row->app, &c->ask->versions, true);
}

static int judge_run(const struct mu_host *host, const struct sec_message *ask)
{
    const struct mu_app *task;
    int rc = sec_jobs_find_task(host, ask->task, ask->agent, &task);
    return rc < 0 ? rc : task != NULL && pins_all(task, &ask->versions, false);
}

/* Returns 1 if the agent may have the values, 0 if not, or the error of a view. */
static int judge_ask(const struct sec_delivery *d, const struct sec_message *ask)
{
    const struct mu_core *core = d->core;
    if (plug_is_task_of_run(ask->task)) {
        return judge_run(d->host, ask);
    }
    const char *container = plug_container_of_task(ask->task);
    bool is_pod = container != NULL;
    struct claim c = {.ask = ask,
                      .id_len = is_pod ? (size_t)(container - 1 - ask->task)
                                       : strlen(ask->task)};
    mu_auto_free char *instance = plug_copy(ask->task, c.id_len);
    struct plug_app_id app;
    if (!plug_app_of_task(instance, &app)) {
        return 0;
    }
    int rc = core->query(core, is_pod ? MU_Q_POD_INSTANCES : MU_Q_APP_TASKS, app.s,
                         judge_instance, &c);
    if (rc >= 0 && !c.is_granted) {
        rc =
            core->query(core, is_pod ? MU_Q_PODS : MU_Q_APPS, app.s, judge_next_pull, &c);
    }
    if (rc >= 0 && !c.is_granted) {
        mu_auto_free char *key = plug_format(PLUG_VERSION_PREPARED "%s", instance);
        rc = core->query(core, MU_Q_APP_VERSIONS, key, judge_prepared, &c);
    }
    return rc < 0 ? rc : c.is_granted;
}

/* ---- the answer ---- */

struct opening {
    const char *key_path;
    const struct mu_pair *wanted; /* source and version */
    char *version;                /* the one to open */
    struct mu_jw *w;
    int status;
    struct mu_error err;
};

/* The newest value comes first, and the pinned one takes its place if it is stored. */
static void choose_for_run(void *arg, const void *data)
{
    struct opening *o = arg;
    const struct mu_secret_row *row = data;
    if (o->version == NULL || strcmp(row->version, o->wanted->value) == 0) {
        mu_text_set(&o->version, row->version);
    }
}

static void choose_newest(void *arg, const void *data)
{
    struct opening *o = arg;
    if (o->version == NULL) {
        o->version = plug_strdup(((const struct mu_secret_row *)data)->version);
    }
}

static void open_wanted(void *arg, const void *data)
{
    struct opening *o = arg;
    const struct mu_secret_row *row = data;
    if (strcmp(row->version, o->version) != 0) {
        return;
    }
    struct mu_buf value, text;
    mu_buf_init(&value, SEC_SEALED_MAX);
    mu_buf_init(&text, SEC_SEALED_MAX);
    int rc = sec_ring_open(o->key_path, row->name, row->sealed, &value, &o->err);
    o->status = rc < 0 ? rc : 0;
    base64_append(&text, mu_buf_str(&value), value.len, BASE64_PADDED);
    mu_jw_kv_string(o->w, o->wanted->key, mu_buf_str(&text));
    sec_wipe(&value);
    sec_wipe(&text);
}

static void send_values(const struct sec_delivery *d,
                        struct mu_http_exchange *x,
                        const struct sec_message *ask)
{
    struct sec_answer a;
    struct opening o = {.key_path = d->key_path, .w = &a.w, .wanted = ask->versions.v};
    sec_answer_begin(&a);
    plug_kv_object(&a.w, "values");
    for (size_t i = 0; i < ask->versions.count && o.status == 0; i++) {
        struct plug_secret_name name;
        o.wanted = &ask->versions.v[i];
        o.status = mu_fail(&o.err, MU_E_NOT_FOUND, "The value is not stored any more.");
        if (!plug_secret_name(o.wanted->key, &name)) {
            break;
        }
        if (plug_is_registry_secret(name.s)) {
            (void)d->core->query(d->core, MU_Q_SECRETS, name.s, choose_newest, &o);
        } else if (plug_is_task_of_run(ask->task)) {
            /* The app scheduler keeps an old value only for the pins of apps. */
            (void)d->core->query(d->core, MU_Q_SECRETS, name.s, choose_for_run, &o);
        } else {
            o.version = plug_strdup(o.wanted->value);
        }
        if (o.version != NULL) {
            (void)d->core->query(d->core, MU_Q_SECRETS, name.s, open_wanted, &o);
        }
        free(mu_steal(&o.version));
    }
    mu_jw_object_end(&a.w);
    if (o.status == 0) {
        sec_answer_send(&a, d->host, x, 200);
        return;
    }
    sec_wipe(&a.body);
    d->host->log(d->host, MU_ERROR, "the leader cannot open a stored secret for a task",
                 "secret=%s task=%s reason=%s", o.wanted->key, ask->task, o.err.text);
    plug_refuse(
        d->host, x, 409, "The leading master %s cannot open the secret '%s'. %s%s",
        d->host->master_address(d->host), o.wanted->key, o.err.text,
        o.status == MU_E_CONFLICT
            ? " Give it the key that 'muster secret key export' prints on another "
              "master."
            : "");
}

static void send_certificate(const struct sec_delivery *d,
                             struct mu_http_exchange *x,
                             const struct sec_message *ask)
{
    void *instance;
    const struct plug_key_keeper_calls *keeper =
        d->host->find_interface(d->host, PLUG_KEY_KEEPER_INTERFACE, &instance);
    const struct mu_pair *wanted = ask->versions.v;
    struct mu_error err = {.text = "the leader has no such certificate"};
    struct mu_buf value, text;
    mu_buf_init(&value, SEC_SEALED_MAX);
    mu_buf_init(&text, SEC_SEALED_MAX);
    if (keeper == NULL || keeper->open(instance, ask->agent, wanted->key, wanted->value,
                                       &value, &err) < 0) {
        plug_refuse(d->host, x, 409, "%s", err.text);
    } else {
        struct sec_answer a;
        base64_append(&text, mu_buf_str(&value), value.len, BASE64_PADDED);
        sec_answer_begin(&a);
        plug_kv_object(&a.w, "values");
        mu_jw_kv_string(&a.w, wanted->key, mu_buf_str(&text));
        mu_jw_object_end(&a.w);
        sec_answer_send(&a, d->host, x, 200);
    }
    sec_wipe(&value);
    sec_wipe(&text);
}

static void
answer_ask(struct sec_delivery *d, struct mu_http_exchange *x, struct sec_message *ask)
{
    struct ticket *t = d->is_stopping ? NULL : ticket_of(d, ask->agent);
    if (t == NULL) {
        plug_refuse(d->host, x, 503, "The agent is not registered with this master.");
        return;
    }
    if (!plug_speaks_for(plug_identities_find(d->host),
                         d->host->http_request_of(x)->principal, ask->agent)) {
        /* An agent that is just changing its credential asks again. */
        plug_refuse(d->host, x, 503, "The agent is registered with another credential.");
        return;
    }
    if (!sec_same_bytes(t->text, SEC_TOKEN_DIGITS, ask->ticket, strlen(ask->ticket))) {
        send_ticket(d, t, ask);
        plug_refuse(d->host, x, 202, "The leader sends the agent a ticket.");
        return;
    }
    if (ask->task[0] == '\0' && ask->versions.count == 1) {
        send_certificate(d, x, ask);
        return;
    }
    int rc = judge_ask(d, ask);
    if (rc < 0) {
        sec_refuse_code(d->host, x, rc);
    } else if (rc == 0) {
        d->host->log(d->host, MU_WARN, "an agent was refused stored secrets",
                     "agent=%s task=%s", ask->agent, ask->task);
        plug_refuse(d->host, x, 409,
                    "The %s scheduler knows no such task with these secrets on this "
                    "agent.",
                    plug_is_task_of_run(ask->task) ? "job" : "app");
    } else {
        send_values(d, x, ask);
    }
}

void sec_on_ask(void *delivery,
                struct mu_http_exchange *x,
                const struct mu_http_request *req)
{
    struct sec_delivery *d = delivery;
    struct sec_message ask;
    if (sec_decode(req->body, req->body_len, &ask) && ask.agent[0] != '\0' &&
        ask.versions.count > 0 && strlen(ask.nonce) == SEC_TOKEN_DIGITS) {
        answer_ask(d, x, &ask);
    } else {
        plug_refuse(d->host, x, 400, "This route serves only the agents of the cluster.");
    }
    sec_message_release(&ask);
}
