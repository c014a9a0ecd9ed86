/* See driver.h. */
#include "driver.h"

#include <limits.h>
#include <signal.h>
#include <unistd.h>

#include <uv.h>

#include "codec.h"
#include "kit/program_run.h"
#include "services/traffic/site.h"

enum {
    TICK_MS = 500,
    SURVEY_MS = 30 * 1000,
    RESEAL_MS = 5 * 1000,
    RUN_MS = 11 * 60 * 1000, /* the program ends lego after 10 minutes */
};

/* ---- secrets ---- */

json_t *crt_seal(struct certificates *c,
                 const char *kind,
                 const char *name,
                 const char *value,
                 struct mu_error *err)
{
    MU_AUTO_BUF(sealed, CRT_TEXT_MAX);
    mu_auto_free char *as = mu_xasprintf("https %s %s", kind, name);
    int rc = c->sealing != NULL ? c->sealing->seal(c->sealer, as, value, &sealed, err)
                                : mu_fail(err, MU_E_UNAVAILABLE,
                                          "Certificates need 'secrets' in --api.");
    return rc < 0 ? NULL : json_string(sealed.data);
}

int crt_open(struct certificates *c,
             const char *kind,
             const char *name,
             const char *sealed,
             struct mu_buf *out,
             struct mu_error *err)
{
    mu_auto_free char *as = mu_xasprintf("https %s %s", kind, name);
    return c->sealing != NULL
               ? c->sealing->open(c->sealer, as, sealed, out, err)
               : mu_fail(err, MU_E_UNAVAILABLE, "the leader lacks the plugin 'secrets'");
}

json_t *crt_certificate_of(struct certificates *c,
                           const char *name,
                           const char *source,
                           const json_t *answer,
                           struct mu_error *err)
{
    return json_pack("{s:s,s:s,s:s,s:O,s:O,s:o}", "name", name, "source", source,
                     "version", plug_text(answer, "version"), "from",
                     json_object_get(answer, "from"), "until",
                     json_object_get(answer, "until"), "sealed",
                     crt_seal(c, "certificate", name, plug_text(answer, "pem"), err));
}

/* Return true if the sealed text had an old key, and has the present one. */
static bool
reseal(struct certificates *c, const char *kind, const char *name, json_t *sealed)
{
    MU_AUTO_BUF(value, CRT_TEXT_MAX);
    struct mu_error err;
    json_auto_t *again =
        json_is_string(sealed) &&
                crt_open(c, kind, name, json_string_value(sealed), &value, &err) > 0
            ? crt_seal(c, kind, name, mu_buf_str(&value), &err)
            : NULL;
    return again != NULL && json_string_set(sealed, json_string_value(again)) == 0;
}

/* Nothing announces a new key. Look at a few names in turn, and hurry after a find. */
static void reseal_some(struct certificates *c)
{
    enum { AT_ONCE = 25 };
    uint64_t before = c->book.version;
    const char *name;
    json_t *sealed;
    json_object_foreach (json_object_get(c->settings, "sealed"), name, sealed) {
        if (reseal(c, "setting", name, sealed)) {
            c->settings_version = ++c->book.version;
        }
    }
    size_t i = 0;
    mu_map_foreach (e, &c->book.names) {
        struct crt_name *n = e->value;
        if (n->certificate != NULL && i++ / AT_ONCE == c->reseal_at &&
            reseal(c, "certificate", n->name,
                   json_object_get(n->certificate, "sealed"))) {
            n->version = ++c->book.version;
        }
    }
    c->reseal_at = (c->reseal_at + 1) * AT_ONCE < i ? c->reseal_at + 1 : 0;
    c->reseal_ms = c->book.version > before ? 0 : c->host->now_ms(c->host) + RESEAL_MS;
}

/* ---- the program ---- */

struct crt_run {
    struct certificates *owner;
    struct mu_http_exchange *x;
    struct crt_name *name;
    crt_run_cb cb; /* NULL: the leadership has ended */
    int pid;
};

static void on_started(void *arg, int pid)
{
    ((struct crt_run *)arg)->pid = pid;
}

/* SIGTERM lets the program remove its keys, and say how far the order has come. */
static void interrupt(struct crt_run *r)
{
    if (r->pid > 0) {
        (void)kill(r->pid, SIGTERM);
    }
    r->pid = 0;
}

static void on_program_end(void *arg, const struct program_result *result)
{
    mu_auto_free struct crt_run *r = arg;
    struct certificates *c = r->owner;
    for (size_t i = c->runs.count; i-- > 0;) {
        if (c->runs.v[i] == r) {
            MU_VEC_REMOVE(&c->runs, i);
        }
    }
    json_auto_t *answer = json_loadb(result->answer.data, result->answer.len, 0, NULL);
    if (answer == NULL) {
        answer = json_pack("{s:o,s:b}", "failure", plug_string(result->err.text),
                           "may_be_issued", result->status != -ENOEXEC);
    }
    if (r->cb != NULL) {
        c->book.now_ms = c->host->wall_ms(c->host);
        r->cb(c, r->x != NULL ? (void *)r->x : r->name, answer);
        crt_settle(c);
    } else if (r->x != NULL) {
        plug_refuse(c->host, r->x, 503, "The leader has changed. Try again.");
    }
    plug_jobs_end(&c->jobs);
}

void crt_run(struct certificates *c,
             const char *verb,
             json_t *input,
             struct mu_http_exchange *x,
             struct crt_name *n,
             crt_run_cb cb)
{
    char own[PATH_MAX];
    size_t len = sizeof(own);
    const char *slash = uv_exepath(own, &len) == 0 ? strrchr(own, '/') : NULL;
    mu_auto_free char *program = mu_xasprintf(
        "%.*smuster-certificate", slash != NULL ? (int)(slash - own) + 1 : 0, own);
    (void)json_object_update(input, c->flags);
    mu_auto_free char *text = json_dumps(input, JSON_COMPACT);
    json_decref(input);
    struct mu_buf bytes = {.max = CRT_TEXT_MAX};
    (void)mu_buf_puts(&bytes, text); /* the limit of a request lets it fit */
    const struct program_order order = {.program = program,
                                        .verb = verb,
                                        .input = &bytes,
                                        .answer_max = CRT_TEXT_MAX,
                                        .limit_ms = RUN_MS,
                                        .env = environ,
                                        .started = on_started};
    struct crt_run *r = mu_xmemdup(&(struct crt_run){c, x, n, cb, 0}, sizeof(*r));
    MU_VEC_PUSH(&c->runs, r);
    plug_jobs_begin(&c->jobs);
    (void)program_run_begin(c->host, &order, on_program_end, r);
}

/* ---- checks and orders ---- */

static void on_gateway(void *arg, const struct plug_gateway *g)
{
    (void)json_array_append_new(
        arg, json_pack("{s:o,s:i,s:b,s:b,s:o*}", "host", plug_string(g->hostname), "port",
                       g->http_port, "answers", g->answers_challenges, "serves",
                       g->serves_certificate, "problem",
                       g->why_not != NULL ? plug_string(g->why_not) : NULL));
}

json_t *crt_gateways_of(const struct certificates *c, const char *name)
{
    json_t *all = json_array();
    if (c->gateways != NULL) {
        c->gateways->each(c->services, name, on_gateway, all);
    }
    return all;
}

static char *ask_gateways(void *arg, const struct crt_name *n, bool is_late)
{
    const struct certificates *c = arg;
    json_auto_t *all = crt_gateways_of(c, n->name);
    const json_t *g;
    const char *why = "start an agent with --gateway, or see 'muster service list'";
    size_t i, ready = 0, behind = 0;
    json_array_foreach (all, i, g) {
        if (json_is_true(json_object_get(g, "answers"))) {
            ready++;
        } else if (json_object_get(g, "problem") != NULL) {
            why = plug_text(g, "problem");
        } else {
            behind++;
        }
    }
    bool is_told =
        json_object_get(json_object_get(c->published, n->name), "thumbprint") != NULL;
    return is_told && ready > 0 && (behind == 0 || is_late)
               ? NULL
               : mu_xasprintf("no gateway answers the CA's challenge: %s", why);
}

static void on_checked(struct certificates *c, void *subject, json_t *answer)
{
    struct crt_name *n = subject;
    const char *failure = json_string_value(json_object_get(answer, "failure"));
    if (failure != NULL && n->checks == 0) {
        c->host->log(c->host, MU_WARN, "a name does not lead to the gateways",
                     "name=%s reason=%s", n->name, failure);
    }
    crt_checked(&c->book, n,
                failure == NULL                                   ? CRT_REACHED
                : json_is_true(json_object_get(answer, "unsure")) ? CRT_UNSURE
                                                                  : CRT_WRONG,
                failure);
}

static void on_ordered(struct certificates *c, void *subject, json_t *answer)
{
    const struct mu_host *h = c->host;
    struct crt_name *n = subject;
    struct mu_error err = {0};
    const char *failure = json_string_value(json_object_get(answer, "failure"));
    const char *source =
        strcmp(plug_text(answer, "directory"), CRT_STAGING) == 0 ? "staging" : "ordered";
    json_auto_t *certificate =
        failure == NULL ? crt_certificate_of(c, n->name, source, answer, &err) : NULL;
    h->counter_add(
        h, certificate != NULL ? "certificates/issued" : "certificates/order_failures",
        1);
    if (certificate == NULL) {
        bool is_unknown =
            failure == NULL || json_is_true(json_object_get(answer, "may_be_issued"));
        json_auto_t *why = plug_string(failure != NULL ? failure : err.text);
        crt_ordered(&c->book, n, is_unknown ? CRT_UNKNOWN : CRT_REFUSED,
                    json_string_value(why),
                    json_string_value(json_object_get(answer, "quote")));
        h->log(h, MU_WARN, "an order of a certificate has failed", "name=%s reason=%s",
               n->name, n->reason);
        return;
    }
    h->log(h, MU_INFO, "certificate issued", "name=%s", n->name);
    crt_ordered(&c->book, n, CRT_ISSUED, NULL, NULL);
    if (!crt_is_from(n->certificate, "own")) {
        crt_set(&c->book, n, json_incref(certificate));
    }
}

static bool add_secret(struct certificates *c,
                       json_t *input,
                       const char *member,
                       const char *name,
                       struct mu_error *err)
{
    MU_AUTO_BUF(value, CRT_TEXT_MAX);
    const char *sealed = plug_text(json_object_get(c->settings, "sealed"), name);
    return sealed[0] == '\0' ||
           (crt_open(c, "setting", name, sealed, &value, err) >= 0 &&
            json_object_set_new(input, member, json_string(mu_buf_str(&value))) == 0);
}

static void begin_phase(void *arg, struct crt_name *n)
{
    struct certificates *c = arg;
    if (n->phase == CRT_CHECKING) {
        crt_run(c, "check",
                json_pack("{s:s,s:s,s:o}", "name", n->name, "thumbprint",
                          plug_text(c->settings, "thumbprint"), "gateways",
                          crt_gateways_of(c, n->name)),
                NULL, n, on_checked);
        return;
    }
    struct mu_error err = {0};
    json_auto_t *input = json_pack("{s:s}", "name", n->name);
    (void)json_object_update(input, json_object_get(c->settings, "authority"));
    bool is_good = add_secret(c, input, "account", "_account", &err) &&
                   add_secret(c, input, "eab", "_eab", &err);
    if (is_good && n->zone != NULL) {
        /* Check the lines again: they may come from a backup, or from another master. */
        const char *provider = plug_text(json_object_get(c->settings, "zones"), n->zone);
        (void)json_object_set_new(input, "provider", json_string(provider));
        is_good = add_secret(c, input, "lines", n->zone, &err) &&
                  json_object_set_new(
                      input, "variables",
                      crt_variables_parse(provider, plug_text(input, "lines"),
                                          plug_text(c->flags, "allow"), &err)) == 0;
    }
    if (is_good) {
        crt_run(c, "order", json_incref(input), NULL, n, on_ordered);
    } else {
        json_auto_t *answer = json_pack("{s:o}", "failure", plug_string(err.text));
        on_ordered(c, n, answer);
    }
}

/* ---- the names ---- */

static json_t *apps_of(json_t *wanted, const char *name)
{
    if (json_object_get(wanted, name) == NULL) {
        (void)json_object_set_new(wanted, name, json_array());
    }
    return json_object_get(wanted, name);
}

static void on_app(void *arg, const void *row)
{
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    struct mu_strings names = {0};
    plug_https_names(app, &names);
    for (size_t i = 0; i < names.count; i++) {
        json_t *apps = apps_of(arg, names.v[i]);
        json_auto_t *id = json_string(app->id);
        if (!json_equal(id, json_array_get(apps, json_array_size(apps) - 1))) {
            (void)json_array_append(apps, id);
        }
    }
    mu_strings_release(&names);
}

static void on_event(void *arg, const struct mu_event *ev)
{
    if (ev->type == MU_EV_API_POST || ev->type == MU_EV_POD_UPDATED ||
        ev->type == MU_EV_DEPLOYMENT_INFO || ev->type == MU_EV_DEPLOYMENT_SUCCESS ||
        ev->type == MU_EV_DEPLOYMENT_FAILED) {
        ((struct certificates *)arg)->survey_ms = 0;
    }
}

static void survey(struct certificates *c)
{
    json_auto_t *wanted = json_object();
    if (json_object_get(c->settings, "console") != NULL) {
        (void)apps_of(wanted, plug_text(c->settings, "console"));
    }
    int rc = c->core->query(c->core, MU_Q_APPS, NULL, on_app, wanted);
    rc = rc < 0 ? rc : c->core->query(c->core, MU_Q_PODS, NULL, on_app, wanted);
    json_decref(mu_steal(&c->wanted));
    if (rc >= 0 && c->watch == NULL) {
        c->watch = c->core->watch(c->core, on_event, c);
    }
    if (rc >= 0 || rc == MU_E_UNSUPPORTED) {
        c->wanted = json_incref(wanted);
        c->survey_ms = c->host->now_ms(c->host) + SURVEY_MS;
        c->must_publish = true;
        crt_settings_apply(c->settings, wanted, &c->book);
    }
}

static void publish(struct certificates *c)
{
    json_auto_t *before = c->published;
    bool is_enabled = json_object_get(c->settings, "authority") != NULL;
    int lacking = 0;
    c->published = json_object();
    c->must_publish = false;
    mu_map_foreach (e, &c->book.names) {
        const struct crt_name *n = e->value;
        json_t *served = crt_served(&c->book, n);
        lacking += n->is_wanted && !n->is_impossible &&
                   (is_enabled || crt_is_from(served, "own")) &&
                   crt_left_ms(served, 6) <= c->book.now_ms;
        if (n->may_order || crt_is_from(n->certificate, "own") ||
            (n->is_wanted && served != NULL &&
             (is_enabled || crt_is_from(served, "own")))) {
            json_t *thumbprint = n->may_order && n->zone == NULL
                                     ? json_object_get(c->settings, "thumbprint")
                                     : NULL;
            (void)json_object_set_new(
                c->published, n->name,
                json_pack("{s:O*,s:O*,s:b}", "thumbprint", thumbprint, "certificate",
                          served, "console",
                          strcmp(plug_text(c->settings, "console"), n->name) == 0));
        }
    }
    c->host->gauge_set(c->host, "certificates/lacking", lacking);
    if (c->listener != NULL && !json_equal(before, c->published)) {
        c->listener(c->listener_arg);
    }
}

/* ---- the store ---- */

static void on_committed(void *arg, int status, const char *text)
{
    struct certificates *c = arg;
    c->store_failure.code = 0;
    if (status < 0) {
        (void)mu_fail(&c->store_failure, status, "%s",
                      text != NULL ? text : mu_strerror(status));
    } else {
        c->book.stored = c->committing;
        c->must_publish = true;
    }
    c->committing = 0;
    while (c->answers.count > 0 &&
           (status < 0 || c->answers.v[0].version <= c->book.stored)) {
        const struct crt_answer w = c->answers.v[0];
        MU_VEC_REMOVE(&c->answers, 0);
        if (status < 0) {
            json_decref(w.body);
            plug_refuse(c->host, w.x, 504, "The change may not be stored: %s. Repeat it.",
                        c->store_failure.text);
        } else {
            plug_reply(c->host, w.x, 200, w.body);
        }
    }
}

static void on_stored(void *arg, int status, const char *text)
{
    on_committed(arg, status, text);
    if (status == 0) { /* otherwise the next tick tries again */
        crt_settle(arg);
    }
}

static void commit(struct certificates *c)
{
    mu_auto_free struct mu_registry_op *ops =
        mu_xcalloc(c->book.names.count + 1, sizeof(*ops));
    mu_auto_free char **texts = mu_xcalloc(c->book.names.count + 1, sizeof(*texts));
    size_t count = 0;
    if (c->settings_version > c->book.stored) {
        ops[count].key = CRT_SETTINGS_KEY;
        texts[count++] = json_dumps(c->settings, JSON_COMPACT);
    }
    mu_map_foreach (e, &c->book.names) {
        if (((const struct crt_name *)e->value)->version > c->book.stored) {
            ops[count].key = e->key;
            texts[count++] = crt_name_encode(e->value);
        }
    }
    for (size_t i = 0; i < count; i++) {
        ops[i].value = texts[i];
        ops[i].value_len = texts[i] != NULL ? strlen(texts[i]) : 0;
    }
    struct mu_error err = {0};
    c->committing = c->book.version;
    int rc = c->calls->commit(c->store, ops, count, on_stored, c, &err);
    while (count > 0) {
        free(texts[--count]);
    }
    if (rc < 0) {
        on_committed(c, rc, err.text);
    }
}

void crt_answer_when_stored(struct certificates *c,
                            struct mu_http_exchange *x,
                            json_t *body)
{
    c->is_used = true;
    c->survey_ms = 0;
    c->settings_version = ++c->book.version;
    MU_VEC_PUSH(&c->answers, ((struct crt_answer){x, body, c->book.version}));
    crt_settle(c);
}

/* ---- the leadership ---- */

static void on_tick(void *arg)
{
    struct certificates *c = arg;
    c->timer = NULL;
    if (c->host->now_ms(c->host) >= c->reseal_ms) {
        reseal_some(c);
    }
    crt_settle(c);
}

void crt_settle(struct certificates *c)
{
    const struct mu_host *h = c->host;
    c->book.now_ms = h->wall_ms(h);
    if (!c->is_used) {
        return;
    }
    if (c->timer == NULL) {
        c->timer = h->timer_start(h, TICK_MS, on_tick, c);
    }
    if (h->now_ms(h) >= c->survey_ms) {
        survey(c);
    }
    /* The store refuses as soon as another master may lead. */
    if (c->wanted != NULL &&
        c->calls->get(c->store, CRT_SETTINGS_KEY, &(struct mu_slice){0}, NULL) >= 0) {
        if (c->must_publish && c->book.version == c->book.stored) {
            publish(c);
        }
        crt_step(&c->book, &(struct crt_effects){ask_gateways, begin_phase, c});
    }
    for (size_t i = 0; i < c->runs.count; i++) {
        if (c->runs.v[i]->cb == on_ordered &&
            json_object_get(c->settings, "authority") == NULL) {
            interrupt(c->runs.v[i]);
        }
    }
    if (c->committing == 0 && c->book.version > c->book.stored) {
        commit(c);
    }
}

static void on_record(void *arg, const char *key, const void *value, size_t len)
{
    struct certificates *c = arg;
    (void)len;
    if (key[0] != '_' && !crt_name_decode(&c->book, key, value)) {
        json_decref(mu_steal(&c->settings));
    }
}

void crt_on_loaded(void *arg, bool is_restored)
{
    struct certificates *c = arg;
    struct mu_slice text = {0};
    (void)is_restored;
    int found = c->calls->get(c->store, CRT_SETTINGS_KEY, &text, NULL);
    c->settings = crt_settings_decode(text.data);
    if (found < 0 || c->calls->list(c->store, "", on_record, c, NULL) < 0) {
        json_decref(mu_steal(&c->settings)); /* `lost` follows */
    } else if (c->settings == NULL) {
        c->calls->report_damage(c->store, "a record is damaged, or of a newer version");
    } else {
        c->is_used = found > 0;
        crt_settle(c);
    }
}

void crt_on_lost(void *arg)
{
    struct certificates *c = arg;
    if (c->is_used) {
        c->host->gauge_set(c->host, "certificates/lacking", 0);
    }
    c->is_used = false;
    c->host->timer_cancel(c->host, mu_steal(&c->timer));
    if (c->watch != NULL) {
        c->core->unwatch(mu_steal(&c->watch));
    }
    on_committed(c, MU_E_NOT_LEADER, "the leader has changed");
    c->store_failure.code = 0;
    c->settings_version = c->survey_ms = 0;
    for (size_t i = 0; i < c->runs.count; i++) {
        c->runs.v[i]->cb = NULL;
        interrupt(c->runs.v[i]);
    }
    json_decref(mu_steal(&c->settings));
    json_decref(mu_steal(&c->wanted));
    json_decref(mu_steal(&c->published));
    crt_book_release(&c->book);
}
