/* See driver.h. */
#include "driver.h"

#include <errno.h>

#include "codec.h"
#include "kit/program_run.h"
#include "services/traffic/site.h"

enum {
    TICK_MS = 500,
    SURVEY_MS = 30 * 1000,
    RESEAL_MS = 5 * 1000,
    RUN_MS = 11 * 60 * 1000,
    /* The program ends lego earlier. */
    ORDER_MS = (CRT_PROPAGATION_MAX_SECONDS + 2 * CRT_ORDER_SECONDS) * 1000,
};

/* ---- secrets ---- */

#define SEALED_AS "https %s %s" /* the kind and the name */

json_t *crt_seal(struct certificates *c,
                 const char *kind,
                 const char *name,
                 const char *value,
                 struct mu_error *err)
{
    if (c->records.sealing == NULL) {
        (void)mu_fail(err, MU_E_UNAVAILABLE, "Certificates need 'secrets' in --api.");
        return NULL;
    }
    mu_auto_free char *as = mu_xasprintf(SEALED_AS, kind, name);
    mu_auto_free char *sealed = plug_records_seal(&c->records, as, value, err);
    return json_string(sealed);
}

int crt_open(struct certificates *c,
             const char *kind,
             const char *name,
             const char *sealed,
             struct mu_buf *out,
             struct mu_error *err)
{
    mu_auto_free char *as = mu_xasprintf(SEALED_AS, kind, name);
    return plug_records_unseal(&c->records, as, sealed, out, NULL, err);
}

json_t *crt_certificate_of(struct certificates *c,
                           const char *name,
                           const char *source,
                           const json_t *answer,
                           struct mu_error *err)
{
    return json_pack(
        "{s:s,s:s,s:s,s:O,s:O,s:o}", CERTIFICATE.name.key, name, CERTIFICATE.source.key,
        source, CERTIFICATE.version.key, plug_get_text(answer, ANSWER.version),
        CERTIFICATE.from.key, plug_get(answer, ANSWER.from), CERTIFICATE.until.key,
        plug_get(answer, ANSWER.until), CERTIFICATE.sealed.key,
        crt_seal(c, "certificate", name, plug_get_text(answer, ANSWER.pem), err));
}

/* Return true if the sealed text had an old key, and has the present one. */
static bool
reseal(struct certificates *c, const char *kind, const char *name, json_t *sealed)
{
    MU_AUTO_BUF(value, CRT_TEXT_MAX);
    struct mu_error err;
    mu_auto_free char *as = mu_xasprintf(SEALED_AS, kind, name), *again = NULL;
    return json_is_string(sealed) &&
           plug_records_unseal(&c->records, as, json_string_value(sealed), &value, &again,
                               &err) == 0 &&
           again != NULL && json_string_set(sealed, again) == 0;
}

/* Nothing announces a new key. Look at a few names in turn, and hurry after a find. */
static void reseal_some(struct certificates *c)
{
    enum { AT_ONCE = 25 };
    uint64_t before = c->book.version;
    const char *name;
    json_t *sealed;
    json_object_foreach (plug_get(c->settings, SETTINGS.sealed), name, sealed) {
        if (reseal(c, "setting", name, sealed)) {
            c->settings_version = ++c->book.version;
        }
    }
    size_t i = 0;
    mu_map_foreach (e, &c->book.names) {
        struct crt_name *n = e->value;
        if (n->certificate != NULL && i++ / AT_ONCE == c->reseal_at &&
            reseal(c, "certificate", n->name,
                   plug_get(n->certificate, CERTIFICATE.sealed))) {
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
    /* SIGTERM lets the program remove its keys. */
    struct program_run *program;
};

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
        answer = json_pack("{s:o}", ANSWER.failure.key, plug_string(result->err.text));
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
    mu_auto_free char *program = program_beside("muster-certificate");
    (void)json_object_update(input, c->flags);
    mu_auto_free char *text = json_dumps(input, JSON_COMPACT);
    json_decref(input);
    struct mu_buf bytes = {.max = CRT_TEXT_MAX};
    (void)mu_buf_puts(&bytes, text); /* the limit of a request lets it fit */
    const struct program_order order = {.program = program,
                                        .verb = verb,
                                        .input = &bytes,
                                        .answer_max = CRT_TEXT_MAX,
                                        .limit_ms = strcmp(verb, "order") == 0 ? ORDER_MS
                                                                               : RUN_MS};
    struct crt_run *r = mu_xmemdup(&(struct crt_run){c, x, n, cb, NULL}, sizeof(*r));
    MU_VEC_PUSH(&c->runs, r);
    plug_jobs_begin(&c->jobs);
    r->program = program_run_begin(c->host, &order, on_program_end, r);
}

/* ---- checks and orders ---- */

static void on_gateway(void *arg, const struct plug_gateway *g)
{
    (void)json_array_append_new(
        arg, json_pack("{s:o,s:i,s:b,s:b,s:o*}", GATEWAY.host.key,
                       plug_string(g->hostname), GATEWAY.port.key, g->http_port,
                       GATEWAY.answers.key, g->answers_challenges, GATEWAY.serves.key,
                       g->serves_certificate, GATEWAY.problem.key,
                       g->why_not != NULL ? plug_string(g->why_not) : NULL));
}

json_t *crt_gateways_of(const struct certificates *c, const char *name)
{
    json_t *all = json_array();
    c->gateways->each(c->services, name, on_gateway, all);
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
        if (plug_get_flag(g, GATEWAY.answers)) {
            ready++;
        } else if (plug_get(g, GATEWAY.problem) != NULL) {
            why = plug_get_text(g, GATEWAY.problem);
        } else {
            behind++;
        }
    }
    bool is_told =
        plug_get(json_object_get(c->published, n->name), PUBLISHED.thumbprint) != NULL;
    return is_told && ready > 0 && (behind == 0 || is_late)
               ? NULL
               : mu_xasprintf("no gateway answers the CA's challenge: %s", why);
}

static void on_checked(struct certificates *c, void *subject, json_t *answer)
{
    struct crt_name *n = subject;
    const char *failure = json_string_value(plug_get(answer, ANSWER.failure));
    if (failure != NULL && n->checks == 0) {
        c->host->log(c->host, MU_WARN, "a name does not lead to the gateways",
                     "name=%s reason=%s", n->name, failure);
    }
    crt_checked(&c->book, n,
                failure == NULL                        ? CRT_REACHED
                : plug_get_flag(answer, ANSWER.unsure) ? CRT_UNSURE
                                                       : CRT_WRONG,
                failure);
}

static void on_ordered(struct certificates *c, void *subject, json_t *answer)
{
    const struct mu_host *h = c->host;
    struct crt_name *n = subject;
    struct mu_error err = {0};
    const char *failure = json_string_value(plug_get(answer, ANSWER.failure));
    const char *source = strcmp(plug_get_text(answer, ANSWER.directory), CRT_STAGING) == 0
                             ? "staging"
                             : "ordered";
    json_auto_t *certificate =
        failure == NULL ? crt_certificate_of(c, n->name, source, answer, &err) : NULL;
    h->counter_add(
        h, certificate != NULL ? "certificates/issued" : "certificates/order_failures",
        1);
    if (n->name[0] == '*') {
        c->survey_ms = 0; /* the names below it depend on the outcome */
    }
    if (certificate == NULL) {
        json_auto_t *why = plug_string(failure != NULL ? failure : err.text);
        crt_ordered(&c->book, n, CRT_REFUSED, json_string_value(why),
                    json_string_value(plug_get(answer, ANSWER.quote)));
        int64_t wait_ms = plug_get_number(answer, ANSWER.wait);
        int64_t until_ms = wait_ms > 0 ? c->book.now_ms + wait_ms
                                       : plug_get_number(answer, ANSWER.retry_at);
        if (until_ms > c->book.now_ms) {
            crt_defer(&c->book, n, until_ms);
        } else if (plug_get_flag(answer, ANSWER.unsent)) {
            crt_unsent(&c->book, n);
        }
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
    const char *sealed = plug_text(plug_get(c->settings, SETTINGS.sealed), name);
    return sealed[0] == '\0' ||
           (crt_open(c, "setting", name, sealed, &value, err) >= 0 &&
            json_object_set_new(input, member, json_string(mu_buf_str(&value))) == 0);
}

static void on_advised(struct certificates *c, void *subject, json_t *answer)
{
    struct crt_name *n = subject;
    int64_t renew_ms = plug_get_number(answer, ANSWER.renew_at);
    if (plug_get(answer, ANSWER.failure) != NULL) {
        c->host->log(c->host, MU_INFO, "the CA gives no renewal information",
                     "name=%s reason=%s", n->name, plug_get_text(answer, ANSWER.failure));
    } else if (renew_ms != 0 && renew_ms != n->renew_ms && renew_ms <= c->book.now_ms) {
        c->host->log(c->host, MU_INFO, "the CA advises a renewal", "name=%s", n->name);
    }
    crt_advised(&c->book, n, renew_ms, plug_get_number(answer, ANSWER.wait));
}

static void ask_authority(struct certificates *c, struct crt_name *n)
{
    MU_AUTO_BUF(pem, CRT_TEXT_MAX);
    struct mu_error err = {0};
    if (crt_open(c, "certificate", n->name,
                 plug_get_text(n->certificate, CERTIFICATE.sealed), &pem, &err) < 0) {
        json_auto_t *answer =
            json_pack("{s:o}", ANSWER.failure.key, plug_string(err.text));
        on_advised(c, n, answer);
        return;
    }
    json_t *input = json_pack("{s:s}", INPUT.pem.key, mu_buf_str(&pem));
    (void)json_object_update(input, plug_get(c->settings, SETTINGS.authority));
    crt_run(c, "advice", input, NULL, n, on_advised);
}

static void begin_phase(void *arg, struct crt_name *n)
{
    struct certificates *c = arg;
    if (n->phase == CRT_ASKING) {
        ask_authority(c, n);
        return;
    }
    if (n->phase == CRT_CHECKING) {
        crt_run(c, "check",
                json_pack("{s:s,s:s,s:o}", INPUT.name.key, n->name, INPUT.thumbprint.key,
                          plug_get_text(c->settings, SETTINGS.thumbprint),
                          INPUT.gateways.key, crt_gateways_of(c, n->name)),
                NULL, n, on_checked);
        return;
    }
    struct mu_error err = {0};
    json_auto_t *input = json_pack("{s:s}", INPUT.name.key, n->name);
    (void)json_object_update(input, plug_get(c->settings, SETTINGS.authority));
    bool is_good = add_secret(c, input, INPUT.account.key, SEALED._account.key, &err) &&
                   add_secret(c, input, INPUT.eab.key, SEALED._eab.key, &err);
    if (is_good && n->zone != NULL) {
        /* Check the lines again: they may come from a backup, or from another master. */
        const char *provider = plug_text(plug_get(c->settings, SETTINGS.zones), n->zone);
        (void)json_object_set_new(input, INPUT.provider.key, json_string(provider));
        is_good =
            add_secret(c, input, INPUT.lines.key, n->zone, &err) &&
            json_object_set_new(
                input, INPUT.variables.key,
                crt_variables_parse(provider, plug_get_text(input, INPUT.lines),
                                    plug_get_text(c->flags, FLAGS.allow), &err)) == 0;
    }
    if (is_good) {
        crt_run(c, "order", json_incref(input), NULL, n, on_ordered);
    } else {
        json_auto_t *answer =
            json_pack("{s:o}", ANSWER.failure.key, plug_string(err.text));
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
    if (plug_get(c->settings, SETTINGS.console) != NULL) {
        (void)apps_of(wanted, plug_get_text(c->settings, SETTINGS.console));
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
    bool is_enabled = plug_get(c->settings, SETTINGS.authority) != NULL;
    int lacking = 0;
    int64_t first_expiry_s = 0;
    c->published = json_object();
    c->must_publish = false;
    mu_map_foreach (e, &c->book.names) {
        const struct crt_name *n = e->value;
        json_t *served = crt_served(&c->book, n);
        int64_t expiry_s = plug_get_number(served, CERTIFICATE.until) / 1000;
        if (n->is_wanted && expiry_s > 0 &&
            (first_expiry_s == 0 || expiry_s < first_expiry_s)) {
            first_expiry_s = expiry_s;
        }
        lacking += n->is_wanted && !n->is_impossible &&
                   (is_enabled || crt_is_from(served, "own")) &&
                   crt_left_ms(served, 6) <= c->book.now_ms;
        if (n->may_order || crt_is_from(n->certificate, "own") ||
            (n->is_wanted && served != NULL &&
             (is_enabled || crt_is_from(served, "own")))) {
            json_t *thumbprint = n->may_order && n->zone == NULL
                                     ? plug_get(c->settings, SETTINGS.thumbprint)
                                     : NULL;
            (void)json_object_set_new(
                c->published, n->name,
                json_pack("{s:O*,s:O*,s:b}", PUBLISHED.thumbprint.key, thumbprint,
                          PUBLISHED.certificate.key, served, PUBLISHED.console.key,
                          strcmp(plug_get_text(c->settings, SETTINGS.console), n->name) ==
                              0));
        }
    }
    c->host->gauge_set(c->host, "certificates/lacking", lacking);
    c->host->gauge_set(c->host, "certificates/first_expiry_timestamp_seconds",
                       (double)first_expiry_s);
    if (c->listener != NULL && !json_equal(before, c->published)) {
        c->listener(c->listener_arg);
    }
}

/* ---- the store ---- */

static void on_saved(void *arg)
{
    struct certificates *c = arg;
    c->book.stored = c->records.saved_version;
    c->must_publish = true;
    crt_settle(c);
}

static void collect_changes(void *arg, struct plug_batch *batch)
{
    const struct certificates *c = arg;
    if (c->settings_version > c->book.stored) {
        plug_batch_put(batch, CRT_SETTINGS_KEY, c->settings);
    }
    mu_map_foreach (e, &c->book.names) {
        if (((const struct crt_name *)e->value)->version > c->book.stored) {
            mu_auto_free char *text = crt_name_encode(e->value);
            plug_batch_put_bytes(batch, e->key, text, text != NULL ? strlen(text) : 0);
        }
    }
}

void crt_answer_when_stored(struct certificates *c,
                            struct mu_http_exchange *x,
                            json_t *body)
{
    c->is_used = true;
    c->survey_ms = 0;
    c->settings_version = ++c->book.version;
    plug_records_answer(&c->records, x, c->book.version, body);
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
    if (c->wanted != NULL && plug_records_check(&c->records, NULL) == 0) {
        if (c->must_publish && c->book.version == c->book.stored) {
            publish(c);
        }
        crt_step(&c->book, &(struct crt_effects){ask_gateways, begin_phase, c});
    }
    for (size_t i = 0; i < c->runs.count; i++) {
        if (c->runs.v[i]->cb == on_ordered &&
            plug_get(c->settings, SETTINGS.authority) == NULL) {
            program_run_stop(c->runs.v[i]->program);
        }
    }
    plug_records_save(&c->records, c->book.version);
}

static bool decode_record(void *arg, const char *key, const char *value, size_t len)
{
    struct certificates *c = arg;
    (void)len;
    if (strcmp(key, CRT_SETTINGS_KEY) == 0) {
        c->settings = crt_settings_decode(value);
        return c->settings != NULL;
    }
    return key[0] == '_' || crt_name_decode(&c->book, key, value);
}

static void on_loaded(void *arg, bool is_restored)
{
    struct certificates *c = arg;
    (void)is_restored;
    if (!plug_records_load(&c->records, "", decode_record, c, NULL)) {
        json_decref(mu_steal(&c->settings));
        return;
    }
    c->is_used = c->settings != NULL;
    c->settings = c->is_used ? c->settings : crt_settings_decode(NULL);
    crt_settle(c);
}

static void on_lost(void *arg)
{
    struct certificates *c = arg;
    if (c->is_used) {
        c->host->gauge_set(c->host, "certificates/lacking", 0);
        c->host->gauge_set(c->host, "certificates/first_expiry_timestamp_seconds", 0);
    }
    c->is_used = false;
    c->host->timer_cancel(c->host, mu_steal(&c->timer));
    if (c->watch != NULL) {
        c->core->unwatch(mu_steal(&c->watch));
    }
    c->settings_version = c->survey_ms = 0;
    for (size_t i = 0; i < c->runs.count; i++) {
        c->runs.v[i]->cb = NULL;
        program_run_stop(c->runs.v[i]->program);
    }
    json_decref(mu_steal(&c->settings));
    json_decref(mu_steal(&c->wanted));
    json_decref(mu_steal(&c->published));
    crt_book_release(&c->book);
}

int crt_records_open(struct certificates *c, struct mu_error *err)
{
    static const struct plug_record_kind kinds[] = {
        {CRT_SETTINGS_KEY, PLUG_FIELDS(SETTINGS)}, {"", PLUG_FIELDS(STORED_NAME)}, {0}};
    const struct plug_records_user user = {.kinds = kinds,
                                           .loaded = on_loaded,
                                           .lost = on_lost,
                                           .collect = collect_changes,
                                           .saved = on_saved};
    return plug_records_open(&c->records, c->host, &user, c, err);
}
