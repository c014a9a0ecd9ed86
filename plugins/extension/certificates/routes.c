/* See routes.h. No answer repeats a key or a credential. */
#include "routes.h"

#include "kit/administrator.h"
#include "kit/texts.h"
#include "services/traffic/console.h"
#include "services/traffic/routes.h"
#include "views.h"

enum { BODY_MAX = 16 * 1024, PEM_BODY_MAX = 64 * 1024, ZONES_MAX = 32, RUNS_MAX = 64 };

static json_t *body_of(const struct mu_http_request *req)
{
    /* A file of `openssl x509 -text` has more comments than PEM. */
    bool has_pem = strncmp(req->path, "/muster/certificates/", 21) == 0;
    return req->body_len <= (has_pem ? PEM_BODY_MAX : BODY_MAX)
               ? json_loads(req->body_len > 0 ? req->body : "{}", 0, NULL)
               : NULL;
}

static bool
admit(struct certificates *c, struct mu_http_exchange *x, bool changes, const char *name)
{
    const struct mu_host *h = c->host;
    crt_settle(c);
    if (changes && !plug_administers(h, h->http_request_of(x)->principal)) {
        plug_refuse(h, x, 403,
                    "Only administrators change certificates: your role or --acls does "
                    "not allow it.");
    } else if (c->settings == NULL || (c->is_used && c->wanted == NULL)) {
        plug_refuse(h, x, 503, "The leader has not loaded the certificates. Try again.");
    } else if (changes && c->runs.count >= RUNS_MAX) {
        plug_refuse(h, x, 503, "Too many changes are under way. Try again.");
    } else if (name != NULL && !plug_is_route_host(name)) {
        plug_refuse(h, x, 400, "'%s' is no host name in lower case.", name);
    } else {
        return true;
    }
    return false;
}

static bool
admit_change(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    return admit(arg, x, true, req->param_count > 0 ? req->params[0] : NULL);
}

static void confirm(struct certificates *c, struct mu_http_exchange *x, json_t *sentence)
{
    crt_answer_when_stored(c, x, json_pack("{s:o}", "message", sentence));
}

/* New settings may be the cure for names that fail. The zone "" has all names. */
static void retry_failed(struct certificates *c, const char *zone)
{
    mu_map_foreach (e, &c->book.names) {
        struct crt_name *n = e->value;
        size_t len = strlen(e->key), tail = strlen(zone);
        if (len < tail || strcmp(e->key + len - tail, zone) != 0) {
            continue;
        }
        if (n->reason != NULL || n->failures > 0 ||
            crt_is_from(n->certificate, "staging")) {
            crt_hurry(&c->book, n);
        }
    }
}

static void
on_list(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct certificates *c = arg;
    if (admit(c, x, false, NULL)) {
        plug_reply(c->host, x, 200, crt_list(c, req->principal));
    }
}

/* ---- settings ---- */

static void on_account(struct certificates *c, void *x, json_t *answer)
{
    MU_AUTO_BUF(old, CRT_TEXT_MAX);
    struct mu_error err = {0};
    if (plug_get(answer, ANSWER.failure) != NULL) {
        plug_refuse(c->host, x, 409, "Nothing is changed: %s.",
                    plug_get_text(answer, ANSWER.failure));
        return;
    }
    json_auto_t *body = body_of(c->host->http_request_of(x));
    json_auto_t *key = crt_seal(c, "setting", SEALED._account.key,
                                plug_get_text(answer, ANSWER.key), &err);
    json_auto_t *eab =
        crt_seal(c, "setting", SEALED._eab.key, plug_get_text(body, BODY.eab), &err);
    if (key == NULL || eab == NULL) {
        plug_refuse(c->host, x, 409, "%s", err.text);
        return;
    }
    /* The cluster keeps its account as long as it can read the key. */
    json_t *sealed = plug_get(c->settings, SETTINGS.sealed);
    if (plug_get(sealed, SEALED._account) == NULL ||
        crt_open(c, "setting", SEALED._account.key,
                 plug_get_text(sealed, SEALED._account), &old, &err) < 0) {
        (void)json_object_set(sealed, SEALED._account.key, key);
        (void)json_object_set(c->settings, SETTINGS.thumbprint.key,
                              plug_get(answer, ANSWER.thumbprint));
    }
    (void)json_object_set(sealed, SEALED._eab.key, eab);
    const char *url = plug_get(body, BODY.directory) != NULL
                          ? plug_get_text(body, BODY.directory)
                      : plug_get_flag(body, BODY.staging) ? CRT_STAGING
                                                          : CRT_DIRECTORY;
    (void)json_object_set_new(c->settings, SETTINGS.authority.key,
                              json_pack("{s:s,s:s,s:O*}", AUTHORITY.email.key,
                                        plug_get_text(body, BODY.email),
                                        AUTHORITY.directory.key, url, AUTHORITY.trust.key,
                                        plug_get(body, BODY.trust)));
    mu_map_foreach (e, &c->book.names) { /* this may be another CA */
        struct crt_name *n = e->value;
        n->held_ms = n->ask_ms = 0;
    }
    retry_failed(c, "");
    confirm(c, x, json_sprintf("HTTPS is enabled. Certificates come from %s.", url));
}

static void
on_https(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct certificates *c = arg;
    json_auto_t *body = body_of(req);
    if (strcmp(req->method, "DELETE") == 0) {
        (void)json_object_del(c->settings, SETTINGS.authority.key);
        confirm(c, x,
                json_string(
                    "HTTPS is disabled. The gateways serve only your own certificates."));
    } else if (crt_authority_fault(body) != NULL) {
        plug_refuse(c->host, x, 400, "%s", crt_authority_fault(body));
    } else {
        crt_run(c, "account", json_incref(body), x, NULL, on_account);
    }
}

static void on_provider(struct certificates *c, void *x, json_t *answer)
{
    const struct mu_http_request *req = c->host->http_request_of(x);
    json_auto_t *body = body_of(req);
    const char *zone = req->params[0], *provider = plug_get_text(body, BODY.provider);
    json_t *zones = plug_get(c->settings, SETTINGS.zones);
    struct mu_error err = {0};
    if (plug_get(answer, ANSWER.failure) != NULL) {
        plug_refuse(c->host, x, 409, "Nothing is changed: %s.",
                    plug_get_text(answer, ANSWER.failure));
    } else if (json_object_get(zones, zone) == NULL &&
               json_object_size(zones) >= ZONES_MAX) {
        plug_refuse(c->host, x, 409, "A cluster has at most %d zones.", ZONES_MAX);
    } else if (json_object_set_new(plug_get(c->settings, SETTINGS.sealed), zone,
                                   crt_seal(c, "setting", zone,
                                            plug_get_text(body, BODY.variables), &err)) <
               0) {
        plug_refuse(c->host, x, 409, "%s", err.text);
    } else {
        (void)json_object_set_new(zones, zone, json_string(provider));
        retry_failed(c, zone);
        confirm(c, x, json_sprintf("Names in %s are proved through %s.", zone, provider));
    }
}

static void
on_zone(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct certificates *c = arg;
    const char *zone = req->params[0], *provider = "", *lines = "";
    struct mu_error err = {0, "the body must be JSON of at most 16 KB, with the texts "
                              "'provider' and 'variables'"};
    json_t *zones = plug_get(c->settings, SETTINGS.zones);
    json_t *sealed = plug_get(c->settings, SETTINGS.sealed);
    json_auto_t *body = body_of(req);
    json_auto_t *variables =
        json_unpack(body, "{s:s,s?s!}", BODY.provider.key, &provider, BODY.variables.key,
                    &lines) == 0
            ? crt_variables_parse(provider, lines, plug_get_text(c->flags, FLAGS.allow),
                                  &err)
            : NULL;
    bool removes = strcmp(req->method, "DELETE") == 0;
    if (removes && json_object_del(zones, zone) < 0) {
        plug_refuse(c->host, x, 404, "There is no zone '%s'.", zone);
    } else if (removes) {
        (void)json_object_del(sealed, zone);
        retry_failed(c, zone);
        confirm(c, x, json_sprintf("The zone %s is removed.", zone));
    } else if (variables == NULL || zone[0] == '*') {
        plug_refuse(c->host, x, 400, "Nothing is changed: %s.",
                    variables == NULL ? err.text : "name the zone without '*.'");
    } else if (strcmp(provider, "exec") == 0 &&
               plug_get(c->flags, FLAGS.dns_program) == NULL) {
        plug_refuse(
            c->host, x, 409,
            "The provider 'exec' needs --certificates_dns_program on the masters.");
    } else {
        crt_run(c, "provider",
                json_pack("{s:s,s:O}", INPUT.provider.key, provider, INPUT.variables.key,
                          variables),
                x, NULL, on_provider);
    }
}

struct crt_search {
    const char *name;
    bool is_found;
};

static void on_rival(void *arg, const void *row)
{
    struct crt_search *s = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    for (size_t i = 0; i < app->exposed_count; i++) {
        s->is_found = s->is_found || plug_same_text(app->exposed[i].host, s->name);
    }
}

static void
on_console(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct certificates *c = arg;
    const char *name = req->params[0];
    struct crt_search rival = {name,
                               json_array_size(json_object_get(c->wanted, name)) > 0};
    (void)c->core->query(c->core, MU_Q_APPS, NULL, on_rival, &rival);
    (void)c->core->query(c->core, MU_Q_PODS, NULL, on_rival, &rival);
    bool removes = strcmp(req->method, "DELETE") == 0;
    bool can_have = plug_get(c->settings, SETTINGS.authority) != NULL ||
                    json_object_get(c->published, name) != NULL ||
                    crt_served(&c->book, &(struct crt_name){.name = name}) != NULL;
    const char *obstacle =
        name[0] == '*'   ? "it is a wildcard"
        : rival.is_found ? "an app has it"
        : !can_have      ? "run 'muster https enable' or 'muster certificate set' first"
                         : plug_console_obstacle(c->core);
    if (removes && strcmp(plug_get_text(c->settings, SETTINGS.console), name) != 0) {
        plug_refuse(c->host, x, 404, "'%s' is not the name of Muster's page.", name);
    } else if (removes) {
        (void)json_object_del(c->settings, SETTINGS.console.key);
        confirm(c, x,
                json_sprintf("The gateways stop serving Muster's page at %s.", name));
    } else if (obstacle != NULL) {
        plug_refuse(c->host, x, 409, "Muster's page cannot have this name: %s.",
                    obstacle);
    } else {
        (void)json_object_set_new(c->settings, SETTINGS.console.key, json_string(name));
        confirm(c, x,
                json_sprintf("Muster's page and API are at https://%s as soon as the "
                             "name has its certificate.",
                             name));
    }
}

/* ---- certificates ---- */

static void on_inspected(struct certificates *c, void *x, json_t *answer)
{
    const char *name = c->host->http_request_of(x)->params[0];
    const char *failure = json_string_value(plug_get(answer, ANSWER.failure));
    struct mu_error err = {0};
    size_t others = 0;
    mu_map_foreach (e, &c->book.names) {
        others += !crt_is_blank(e->value) && strcmp(e->key, name) != 0;
    }
    failure = failure != NULL ? failure
              : plug_get_number(answer, ANSWER.until) <= c->book.now_ms
                  ? "the certificate has expired"
              : plug_get_number(answer, ANSWER.from) > c->book.now_ms + 60000
                  ? "the certificate is not valid yet"
              : others >= CRT_NAMES_MAX
                  ? "a cluster has certificates for at most 500 names"
                  : NULL;
    json_t *certificate =
        failure == NULL ? crt_certificate_of(c, name, "own", answer, &err) : NULL;
    if (failure != NULL) {
        plug_refuse(c->host, x, 400, "Nothing is changed: %s.", failure);
    } else if (certificate == NULL) {
        plug_refuse(c->host, x, 409, "%s", err.text);
    } else {
        crt_set(&c->book, crt_name_add(&c->book, name), certificate);
        confirm(c, x,
                json_sprintf("%s has your certificate. Muster does not renew it.", name));
    }
}

static void
on_own(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct certificates *c = arg;
    const char *name = req->params[0], *pem = NULL;
    struct crt_name *n = mu_map_get(&c->book.names, name);
    json_auto_t *body = body_of(req);
    bool removes = strcmp(req->method, "DELETE") == 0;
    if (removes && (n == NULL || !crt_is_from(n->certificate, "own"))) {
        plug_refuse(c->host, x, 404, "'%s' has no certificate of your own.", name);
    } else if (removes) {
        crt_set(&c->book, n, NULL);
        crt_hurry(&c->book, n);
        confirm(c, x, json_sprintf("Your certificate of %s is removed.", name));
    } else if (json_unpack(body, "{s:s!}", BODY.pem.key, &pem) < 0) {
        plug_refuse(c->host, x, 400,
                    "The body must be JSON of at most 64 KB, with the text 'pem'.");
    } else {
        crt_run(c, "inspect",
                json_pack("{s:s,s:s}", INPUT.name.key, name, INPUT.pem.key, pem), x, NULL,
                on_inspected);
    }
}

static void
on_renew(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct certificates *c = arg;
    const char *name = req->params[0], *limit = NULL;
    struct crt_name *n = mu_map_get(&c->book.names, name);
    json_auto_t *body = body_of(req);
    int skips_check = 0;
    if (n != NULL) {
        struct crt_name asked = *n;
        asked.is_asked = true;
        asked.due_ms = asked.check_ms = 0;
        (void)crt_next_ms(&c->book, &asked, &limit);
    }
    if (json_unpack(body, "{s?b!}", BODY.unchecked.key, &skips_check) < 0) {
        plug_refuse(c->host, x, 400,
                    "The body may have only 'unchecked', true or false.");
    } else if (plug_get(c->settings, SETTINGS.authority) == NULL) {
        plug_refuse(c->host, x, 409, "Run 'muster https enable' first.");
    } else if (n == NULL || !n->is_wanted) {
        plug_refuse(c->host, x, 404, "No app wants a certificate for '%s'.", name);
    } else if (n->is_covered) {
        plug_refuse(c->host, x, 409,
                    "Nothing is ordered: a wildcard covers the name. Renew '%s'.",
                    crt_wildcard_of(&c->book, n)->name);
    } else if (!n->may_order || limit != NULL) {
        plug_refuse(c->host, x, 409, "Nothing is ordered: %s.",
                    n->may_order          ? limit
                    : n->obstacle != NULL ? n->obstacle
                                          : "the name has your own certificate");
    } else {
        if (n->phase < CRT_STORING) {
            n->is_asked = true;
            n->skips_check = skips_check;
            crt_hurry(&c->book, n);
        }
        confirm(c, x,
                json_sprintf("Muster tries to get a new certificate for %s.", name));
    }
}

int crt_routes_add(struct certificates *c, struct mu_error *err)
{
    static const struct plug_route reads[] = {
        {"GET", "/muster/certificates", MU_ACTION_READ, PLUG_AT_LEADER, on_list},
    };
    static const struct plug_route changes[] = {
        {"PUT", "/muster/https", MU_ACTION_CHANGE, PLUG_AT_LEADER, on_https},
        {"DELETE", "/muster/https", MU_ACTION_CHANGE, PLUG_AT_LEADER, on_https},
        {"PUT", "/muster/https/zones/{name}", MU_ACTION_CHANGE, PLUG_AT_LEADER, on_zone},
        {"DELETE", "/muster/https/zones/{name}", MU_ACTION_CHANGE, PLUG_AT_LEADER,
         on_zone},
        {"PUT", "/muster/https/console/{name}", MU_ACTION_CHANGE, PLUG_AT_LEADER,
         on_console},
        {"DELETE", "/muster/https/console/{name}", MU_ACTION_CHANGE, PLUG_AT_LEADER,
         on_console},
        {"PUT", "/muster/certificates/{name}", MU_ACTION_CHANGE, PLUG_AT_LEADER, on_own},
        {"DELETE", "/muster/certificates/{name}", MU_ACTION_CHANGE, PLUG_AT_LEADER,
         on_own},
        {"POST", "/muster/certificates/{name}/renew", MU_ACTION_CHANGE, PLUG_AT_LEADER,
         on_renew},
    };
    const struct plug_route_table for_all = {PLUG_ROWS(reads), .arg = c};
    const struct plug_route_table for_administrators = {PLUG_ROWS(changes), .arg = c,
                                                        .admit = admit_change};
    int rc = plug_routes_add(&c->routes, &for_all, err);
    return rc < 0 ? rc : plug_routes_add(&c->routes, &for_administrators, err);
}
