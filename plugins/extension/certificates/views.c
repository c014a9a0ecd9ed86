/* See views.h. */
#include "views.h"

#include <muster/time.h>

#include "interfaces/supplies.h"
#include "kit/administrator.h"

static json_t *time_json(int64_t wall_ms)
{
    char text[MU_TIME_TEXT];
    mu_time_format(wall_ms, text);
    return wall_ms != 0 ? json_string(text) : NULL;
}

static const char *
state_of(int64_t until_ms, int64_t now_ms, bool fails, bool is_ordering, bool is_due)
{
    if (until_ms != 0 && until_ms <= now_ms) {
        return "expired";
    }
    if (fails && !is_ordering) {
        return "failing";
    }
    if (until_ms == 0) {
        return is_ordering ? "ordering" : "checking";
    }
    return is_ordering || is_due ? "renewing" : "valid";
}

static json_t *visible_apps(const struct certificates *c,
                            const struct crt_name *n,
                            const char *principal,
                            bool sees_all)
{
    const json_t *id;
    json_t *apps = json_array();
    size_t i;
    json_array_foreach (json_object_get(c->wanted, n->name), i, id) {
        if (sees_all || c->host->may(c->host, principal, MU_ACTION_VIEW_APPS,
                                     json_string_value(id))) {
            (void)json_array_append_new(apps, json_deep_copy(id));
        }
    }
    return apps;
}

/* Return NULL if the name is hidden, or if there is nothing to say. */
/* NOLINTNEXTLINE(readability-function-cognitive-complexity): slightly over the limit */
static json_t *row_of(const struct certificates *c,
                      const struct crt_name *n,
                      const char *principal,
                      bool sees_all)
{
    const struct crt_book *b = &c->book;
    const char *name = n->name;
    /* Show a certificate only when it is stored. */
    const json_t *entry = json_object_get(c->published, n->name);
    const json_t *served =
        entry != NULL ? plug_get(entry, PUBLISHED.certificate) : n->certificate;
    json_auto_t *apps = visible_apps(c, n, principal, sees_all);
    /* A covered name has the state of its wildcard. */
    n = n->is_covered ? crt_wildcard_of(b, n) : n;
    bool is_used = n->may_order || n->obstacle != NULL || entry != NULL;
    if ((!sees_all && json_array_size(apps) == 0) || (!is_used && served == NULL)) {
        return NULL;
    }
    const char *limit = NULL, *why = n->may_order ? n->reason : n->obstacle;
    int64_t next_ms = n->may_order ? crt_next_ms(b, n, &limit) : 0;
    int64_t until_ms = plug_get_number(served, CERTIFICATE.until);
    bool is_ordering =
        n->phase >= CRT_CHECKED || (n->may_order && served != crt_served(b, n));
    if (crt_is_from(served, "own") && crt_left_ms(served, 6) <= b->now_ms) {
        why = "Muster does not renew your own certificate: see 'muster help certificate "
              "set'";
    }
    json_t *reason = why != NULL && limit != NULL
                         ? json_sprintf("%s; %s", why, limit)
                         : json_string(why != NULL ? why : limit);
    const char *state = !is_used ? "unused"
                        : n->is_impossible
                            ? "impossible"
                            : state_of(until_ms, b->now_ms, reason != NULL, is_ordering,
                                       n->may_order && next_ms <= b->now_ms);
    bool is_alarming = is_used && !n->is_impossible && reason != NULL &&
                       crt_left_ms(served, 6) <= b->now_ms;
    return json_pack("{s:s,s:s,s:b,s:O,s:o*,s:s*,s:O*,s:O*,s:o*,s:o*}", ROW.name.key,
                     name, ROW.state.key, state, ROW.alarming.key, is_alarming,
                     ROW.apps.key, apps, ROW.reason.key, reason, ROW.detail.key,
                     sees_all && n->may_order ? n->quote : NULL, ROW.source.key,
                     plug_get(served, CERTIFICATE.source), ROW.version.key,
                     plug_get(served, CERTIFICATE.version), ROW.expires.key,
                     time_json(until_ms), ROW.next_try.key,
                     time_json(!is_ordering && next_ms > b->now_ms ? next_ms : 0));
}

json_t *crt_list(const struct certificates *c, const char *principal)
{
    bool sees_all = plug_administers(c->host, principal);
    json_t *rows = json_array();
    mu_map_foreach (e, &c->book.names) {
        json_t *row = row_of(c, e->value, principal, sees_all);
        if (row != NULL) {
            (void)json_object_set_new(row, ROW.gateways.key, crt_gateways_of(c, e->key));
            (void)json_array_append_new(rows, row);
        }
    }
    const json_t *shown = sees_all ? c->settings : NULL;
    const json_t *authority = plug_get(shown, SETTINGS.authority);
    return json_pack("{s:b,s:O*,s:O*,s:O*,s:O*,s:o}", LISTING.enabled.key,
                     plug_get(c->settings, SETTINGS.authority) != NULL, LISTING.email.key,
                     plug_get(authority, AUTHORITY.email), LISTING.directory.key,
                     plug_get(authority, AUTHORITY.directory), LISTING.zones.key,
                     plug_get(shown, SETTINGS.zones), LISTING.console.key,
                     plug_get(shown, SETTINGS.console), LISTING.certificates.key, rows);
}

struct crt_gateway_search {
    const struct mu_problem_reader *reader;
    const char *name;
    struct mu_map told; /* one fault of a gateway concerns all names */
};

/* The gateway's older copy would expire while the name counts as valid. */
static void tell_of_gateway(void *arg, const struct plug_gateway *g)
{
    struct crt_gateway_search *s = arg;
    if (g->why_not == NULL || mu_map_put(&s->told, g->hostname, s) != NULL) {
        return;
    }
    mu_auto_free char *key = mu_xasprintf("certificates/gateway/%s", g->hostname);
    mu_auto_free char *text =
        mu_xasprintf("the gateway %s has a problem with the certificate of %s: %s",
                     g->hostname, s->name, g->why_not);
    const struct mu_finding f = {
        .key = key, .text = text, .command = "muster certificate list"};
    s->reader->tell(s->reader->arg, &f, NULL);
}

void crt_each_problem(void *instance, const struct mu_problem_reader *reader)
{
    const struct certificates *c = instance;
    if (c->wanted == NULL) {
        return;
    }
    bool sees_all = reader->is_survey || plug_administers(c->host, reader->principal);
    struct crt_gateway_search search = {.reader = reader};
    size_t in_use = 0; /* the other certificates give way by themselves */
    mu_map_foreach (e, &c->book.names) {
        in_use += !crt_is_blank(e->value) && json_object_get(c->wanted, e->key) != NULL;
        json_auto_t *row = row_of(c, e->value, reader->principal, sees_all);
        if (plug_get(row, ROW.version) != NULL &&
            json_object_get(c->published, e->key) != NULL) {
            search.name = e->key;
            c->gateways->each(c->services, e->key, tell_of_gateway, &search);
        }
        if (!plug_get_flag(row, ROW.alarming)) {
            continue;
        }
        const char *end = plug_get_text(row, ROW.expires),
                   *why = plug_get_text(row, ROW.reason);
        mu_auto_free char *key = mu_xasprintf("certificate/%s", e->key);
        mu_auto_free char *text =
            end[0] == '\0'
                ? mu_xasprintf("%s has no certificate: %s", e->key, why)
                : mu_xasprintf("the certificate of %s is valid only until %.10s: %s",
                               e->key, end, why);
        const struct mu_finding f = {
            .key = key,
            .text = text,
            .command = "muster certificate list",
            .app_id = json_string_value(json_array_get(plug_get(row, ROW.apps), 0))};
        reader->tell(reader->arg, &f, NULL);
    }
    mu_map_release(&search.told);
    static const struct plug_limit names = {
        "limit/certificates", "certificates of sites",
        "Replace some by a wildcard: see 'muster help https dns'"};
    plug_tell_if_scarce(reader, &names, in_use, CRT_NAMES_MAX);
    if (c->records.failure.code < 0) {
        mu_auto_free char *text = mu_xasprintf("certificates wait for the registry: %s",
                                               c->records.failure.text);
        reader->tell(reader->arg,
                     &(struct mu_finding){.key = "certificates/store", .text = text},
                     NULL);
    }
}
