/* See protection.h. */
#include "apps/rollback/protection.h"

#include <string.h>

#include <muster/buf.h>

#include "apps/app_failover.h"
#include "apps/app_ports.h"
#include "apps/compose_service.h"
#include "base/alloc.h"
#include "kit/texts.h"
#include "services/traffic/networks.h"
#include "services/traffic/public_ports.h"
#include "services/traffic/site.h"

enum { OPTIONS_BYTES_MAX = 24 * 1024 };

/* Both are ids, or both are paths of routes. NULL and "/" contain everything. */
static bool path_contains(const char *outer, const char *inner)
{
    if (outer == NULL || strcmp(outer, "/") == 0) {
        return true;
    }
    size_t len = strlen(outer);
    return inner != NULL && strncmp(outer, inner, len) == 0 &&
           (inner[len] == '\0' || inner[len] == '/');
}

/* ---- reachableFrom ---- */

static bool reach_has(const struct mu_strings *list, const char *id)
{
    bool has = false;
    for (size_t i = 0; i < list->count && !has; i++) {
        has = path_contains(list->v[i], id);
    }
    return has;
}

/* A Compose service needs no list to be closed. If it has other shared networks than
 * `next`, these may have taken the place of a list. */
static bool is_closed(const struct mu_app *app, const struct mu_app *next)
{
    return app->has_reachable_from ||
           (app->is_private && plug_is_compose_service(app) &&
            mu_strings_equal(&app->shared_networks, &next->shared_networks));
}

/* Would `next` let in an app that `present` shuts out? A version without a list keeps the
 * present one, also that of a Compose service: its callers may have needed none then. */
static bool reach_widens(const struct mu_app *present, const struct mu_app *next)
{
    if (!is_closed(present, next) || reach_has(&present->reachable_from, "/")) {
        return false;
    }
    bool widens = present->has_reachable_from && !next->has_reachable_from;
    for (size_t i = 0; i < next->reachable_from.count && !widens; i++) {
        widens = !reach_has(&present->reachable_from, next->reachable_from.v[i]);
    }
    return widens;
}

/* ---- the options of an entry of `expose` ---- */

static const char *
option_of(const struct mu_app *app, const struct mu_exposed *e, const char *member)
{
    return e != NULL ? plug_site_get(app, (size_t)(e - app->exposed), member) : NULL;
}

/* `value` is a result of option_of(). The members keep the order of codec_expose.c,
 * because definitions are compared as text. */
static void set_option(struct mu_app *app,
                       const struct mu_exposed *e,
                       const char *member,
                       const char *value)
{
    static const char *const members[] = {
        "https",          "redirectFrom", "stripPath",
        "timeoutSeconds", "allowFrom",    "proxyProtocol",
        "roleCheck",      "basicAuth",    "requestsPerMinute",
        "responseHeaders"};
    MU_AUTO_BUF(json, OPTIONS_BYTES_MAX); /* twice as much as an entry can have */
    for (size_t i = 0; i < MU_COUNT_OF(members); i++) {
        const char *v =
            strcmp(members[i], member) == 0 ? value : option_of(app, e, members[i]);
        if (v != NULL) {
            size_t len = v[0] == '['   ? strcspn(v, "]") + 1
                         : v[0] == '{' ? strcspn(v, "}") + 1
                                       : strcspn(v, ",}");
            (void)mu_buf_printf(&json, "%c\"%s\":%.*s", json.len == 0 ? '{' : ',',
                                members[i], (int)len, v);
        }
    }
    (void)mu_buf_putc(&json, '}');
    mu_auto_free char *key = mu_xasprintf("%td", e - app->exposed);
    mu_pairs_set(&app->exposed_options, key, mu_buf_str(&json));
}

static bool network_contains(const char *outer_text, const char *inner_text)
{
    struct plug_network outer, inner;
    bool contains = plug_network_parse(outer_text, &outer) &&
                    plug_network_parse(inner_text, &inner) &&
                    outer.is_v6 == inner.is_v6 && outer.bits <= inner.bits;
    for (size_t bit = 0; contains && bit < outer.bits; bit++) {
        contains =
            ((outer.bytes[bit / 8] ^ inner.bytes[bit / 8]) & (0x80 >> bit % 8)) == 0;
    }
    return contains;
}

/* Both are values of `allowFrom`, or NULL. Would `next` let in more clients? */
static bool allowed_widens(const char *present, const char *next)
{
    if (present == NULL || next == NULL) {
        return present != NULL;
    }
    char outer[PLUG_HOST_MAX + 1], inner[PLUG_HOST_MAX + 1];
    for (size_t i = 0; plug_site_item(next, i, inner); i++) {
        bool is_allowed = false;
        for (size_t k = 0; !is_allowed && plug_site_item(present, k, outer); k++) {
            is_allowed = network_contains(outer, inner);
        }
        if (!is_allowed) {
            return true;
        }
    }
    return false;
}

/* Both are values of `basicAuth`, or NULL. Would `next` drop or replace the password? */
static bool password_changes(const char *present, const char *next)
{
    return present != NULL &&
           (next == NULL || strncmp(present, next, strcspn(present, "}")) != 0);
}

static bool restricts_clients(const struct mu_app *app, const struct mu_exposed *e)
{
    return option_of(app, e, "allowFrom") != NULL ||
           option_of(app, e, "basicAuth") != NULL;
}

/* ---- which entries of two versions belong together ---- */

static const struct mu_exposed *
longest_route(const struct mu_app *app, const char *host, const char *path)
{
    const struct mu_exposed *best = NULL;
    for (size_t i = 0; i < app->exposed_count; i++) {
        const struct mu_exposed *e = &app->exposed[i];
        if (plug_same_text(e->host, host) && path_contains(e->path, path) &&
            (best == NULL || path_contains(best->path, e->path))) {
            best = e;
        }
    }
    return best;
}

/* The entry of `app` that gets the requests for the host and path of e, or NULL. */
static const struct mu_exposed *entry_for_route(const struct mu_app *app,
                                                const struct mu_exposed *e)
{
    if (e->host == NULL) {
        return NULL;
    }
    const struct mu_exposed *exact = longest_route(app, e->host, e->path);
    mu_auto_free char *wildcard = mu_xasprintf("*%s", e->host + strcspn(e->host, "."));
    return exact != NULL ? exact : longest_route(app, wildcard, e->path);
}

static const struct mu_exposed *entry_for_public(const struct mu_app *app,
                                                 const struct mu_exposed *e)
{
    for (size_t i = 0; e->public_port != 0 && i < app->exposed_count; i++) {
        if (app->exposed[i].public_port == e->public_port &&
            plug_exposes_udp(&app->exposed[i]) == plug_exposes_udp(e)) {
            return &app->exposed[i];
        }
    }
    return NULL;
}

/* Does e have an address at the gateways, and `app` none of its addresses? */
static bool is_foreign_to(const struct mu_app *app, const struct mu_exposed *e)
{
    return (e->host != NULL || e->public_port != 0) && entry_for_route(app, e) == NULL &&
           entry_for_public(app, e) == NULL;
}

/* The entry e of `old` may have got another name or number. Return it as `present` has
 * it, or NULL. */
static const struct mu_exposed *entry_renamed(const struct mu_app *present,
                                              const struct mu_app *old,
                                              const struct mu_exposed *e)
{
    size_t count = is_foreign_to(present, e) ? present->exposed_count : 0;
    for (size_t i = 0; i < count; i++) {
        const struct mu_exposed *p = &present->exposed[i];
        if (plug_exposed_port(old, p) == plug_exposed_port(old, e) &&
            plug_exposes_udp(p) == plug_exposes_udp(e) && is_foreign_to(old, p)) {
            return p;
        }
    }
    return NULL;
}

/* ---- expose ---- */

static enum plug_https https_of(const struct mu_app *app, const struct mu_exposed *e)
{
    return plug_site_https(app, (size_t)(e - app->exposed));
}

/* Give e the password of the entry p of `present`, if it has one. p may be NULL. The
 * present password also replaces an old one, which may have leaked. */
static void keep_password(struct mu_app *next,
                          const struct mu_exposed *e,
                          const struct mu_app *present,
                          const struct mu_exposed *p)
{
    const char *auth = option_of(present, p, "basicAuth");
    if (auth == NULL || e->host == NULL) {
        return;
    }
    set_option(next, e, "basicAuth", auth);
    /* A password goes together with the choice of whether plain HTTP may carry it. */
    if (https_of(present, p) == PLUG_HTTPS_OFF || https_of(next, e) == PLUG_HTTPS_OFF) {
        set_option(next, e, "https", option_of(present, p, "https"));
    }
}

/* The entry of `present` that has a password for a whole domain at the container port of
 * the entry e of `old`, or NULL. */
static const struct mu_exposed *password_of_port(const struct mu_app *present,
                                                 const struct mu_app *old,
                                                 const struct mu_exposed *e)
{
    for (size_t i = 0; i < present->exposed_count; i++) {
        const struct mu_exposed *p = &present->exposed[i];
        const char *auth = option_of(present, p, "basicAuth");
        if (auth != NULL && (p->path == NULL || strcmp(p->path, "/") == 0) &&
            plug_exposed_port(old, p) == plug_exposed_port(old, e)) {
            return p;
        }
    }
    return NULL;
}

/* Give the entry e of `next` the guards of the entry p of `present`. p may be NULL. */
static void keep_guards(struct mu_app *next,
                        const struct mu_exposed *e,
                        const struct mu_app *present,
                        const struct mu_exposed *p)
{
    const char *allowed = option_of(present, p, "allowFrom");
    /* A definition with `allowFrom` on such a path is refused. */
    bool has_capitals =
        e->path != NULL && strpbrk(e->path, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != NULL;
    if (!has_capitals && allowed_widens(allowed, option_of(next, e, "allowFrom"))) {
        set_option(next, e, "allowFrom", allowed);
    }
    keep_password(next, e, present, p);
    if (p != NULL && e->host != NULL && https_of(present, p) == PLUG_HTTPS_REDIRECT) {
        set_option(next, e, "https", option_of(present, p, "https"));
    }
}

static void
keep_entries(struct mu_app *next, const struct mu_app *old, const struct mu_app *present)
{
    /* The list is made anew, because it has the order of the entries. */
    mu_strings_release(&next->loopback_ports);
    for (size_t i = 0; i < next->exposed_count; i++) {
        const struct mu_exposed *e = &next->exposed[i];
        const struct mu_exposed *of_route = entry_for_route(present, e);
        const struct mu_exposed *of_port = entry_for_public(present, e);
        if (of_port == NULL) {
            of_port = of_route != NULL ? of_route : entry_renamed(present, old, e);
        }
        /* A domain that returns must not be a way around the password. */
        if (of_route == NULL) {
            keep_password(next, e, present, password_of_port(present, old, e));
        }
        keep_guards(next, e, present, of_port);
        keep_guards(next, e, present, of_route);
        bool is_local = of_port != NULL && plug_is_on_loopback(present, of_port);
        if (plug_is_on_loopback(old, e) || (is_local && e->public_port != 0)) {
            mu_strings_add(&next->loopback_ports, plug_public_name(e).s);
        }
    }
}

/* An entry with a password cannot have a public port, so that port gets its own entry. If
 * the user has closed the port, it stays closed. */
static void separate_public_ports(struct mu_app *next, const struct mu_app *present)
{
    for (size_t i = 0; i < next->exposed_count; i++) {
        const struct mu_exposed both = next->exposed[i];
        if (both.public_port == 0 || plug_site_get(next, i, "basicAuth") == NULL) {
            continue;
        }
        next->exposed[i].public_port = 0;
        if (entry_for_public(present, &both) == NULL &&
            !plug_is_on_loopback(next, &both)) {
            continue;
        }
        struct mu_exposed *e = mu_app_add_exposed(next);
        *e = (struct mu_exposed){.port_name = mu_xstrdup(both.port_name),
                                 .port_index = both.port_index,
                                 .public_port = both.public_port,
                                 .protocol = mu_xstrdup(both.protocol)};
        const char *allowed = plug_site_get(next, i, "allowFrom");
        if (allowed != NULL) {
            set_option(next, e, "allowFrom", allowed);
        }
    }
}

/* The entry p guards a path such as /admin. Without it, the old version's entry for the
 * whole site would serve that path to everybody. */
static void keep_guarded_route(struct mu_app *next,
                               const struct mu_app *present,
                               const struct mu_exposed *p)
{
    static const char *const copied[] = {
        "https",     "stripPath",         "timeoutSeconds", "allowFrom",
        "basicAuth", "requestsPerMinute", "responseHeaders"};
    const struct mu_exposed *wider = entry_for_route(next, p);
    if (wider == NULL || !(allowed_widens(option_of(present, p, "allowFrom"),
                                          option_of(next, wider, "allowFrom")) ||
                           password_changes(option_of(present, p, "basicAuth"),
                                            option_of(next, wider, "basicAuth")))) {
        return;
    }
    const struct mu_exposed route = {.port_name = mu_xstrdup(wider->port_name),
                                     .port_index = wider->port_index,
                                     .host = mu_xstrdup(p->host),
                                     .path = mu_xstrdup(p->path),
                                     .protocol = mu_xstrdup(wider->protocol)};
    struct mu_exposed *e = mu_app_add_exposed(next);
    *e = route;
    for (size_t i = 0; i < MU_COUNT_OF(copied); i++) {
        const char *value = option_of(present, p, copied[i]);
        if (value != NULL) {
            set_option(next, e, copied[i], value);
        }
    }
}

/* ---- the loss of a host ---- */

static bool same_failover(const struct mu_app *a, const struct mu_app *b)
{
    return a->never_twice == b->never_twice && a->quick_failover == b->quick_failover &&
           a->keeps_spread == b->keeps_spread;
}

static void keep_failover(struct mu_app *next, const struct mu_app *present)
{
    if (present->never_twice && !next->never_twice && !next->every_host) {
        next->never_twice = true;
        next->quick_failover = false;
        next->unreachable = present->unreachable;
        next->upgrade = present->upgrade;
        next->release.canaries = 0;
        next->release.promotes_by_hand = false;
    }
    /* Either value protects the app: against an outage, or against a second instance. */
    if (plug_quick_suits(present) && plug_quick_suits(next)) {
        next->quick_failover = present->quick_failover;
    } else if (!plug_quick_suits(next) && plug_quick_obstacle(present) == NULL) {
        next->quick_failover = next->quick_failover && present->quick_failover;
    }
    if (present->keeps_spread && plug_can_keep_spread(next)) {
        next->keeps_spread = true;
    }
}

/* ---- the whole ---- */

static bool same_owners(const struct mu_app *old, const struct mu_app *next)
{
    return mu_strings_equal(&old->manual_settings, &next->manual_settings) &&
           !(next->knows_owners && plug_manual_is_incomplete(old));
}

const struct mu_app *plug_protected_version(const struct mu_app *old,
                                            const struct mu_app *present,
                                            plug_route_taken_cb is_taken,
                                            const void *arg)
{
    /* A version from before 0.5.0 does not know the volumes of its image. */
    bool lacks_volumes = old->anonymous_volumes.count == 0 &&
                         present->anonymous_volumes.count > 0 &&
                         plug_same_text(old->image, present->image);
    bool widens = old->is_private && reach_widens(present, old);
    if (!lacks_volumes && present->backup_json == NULL && !widens &&
        present->exposed_options.count == 0 && present->loopback_ports.count == 0 &&
        present->manual_settings.count == 0 && same_owners(old, present) &&
        old->direct_clients == present->direct_clients && same_failover(old, present)) {
        return mu_app_ref(old);
    }
    struct mu_app *next = mu_app_clone(old);
    /* This comes first, because a kept domain may need a guarded path of `present`. */
    const struct plug_manual_change change = {
        .present = present, .is_rollback = true, .is_taken = is_taken, .arg = arg};
    plug_manual_keep(next, &change, NULL);
    if (present->backup_json != NULL && plug_backup_fits(present->backup_json, old)) {
        mu_text_set(&next->backup_json, present->backup_json);
    }
    if (widens) {
        next->has_reachable_from = present->has_reachable_from;
        mu_strings_copy(&next->reachable_from, &present->reachable_from);
    }
    /* Either value may guard the app: through the host's firewall, or through its own
     * rules about addresses. */
    if (old->is_private && present->is_private && present->exposed_count > 0) {
        next->direct_clients = present->direct_clients;
    }
    if (lacks_volumes) {
        mu_pairs_copy(&next->anonymous_volumes, &present->anonymous_volumes);
    }
    keep_failover(next, present);
    keep_entries(next, old, present);
    separate_public_ports(next, present);
    for (size_t i = 0; i < present->exposed_count; i++) {
        const struct mu_exposed *p = &present->exposed[i];
        if (restricts_clients(present, p) && (is_taken == NULL || !is_taken(arg, p))) {
            keep_guarded_route(next, present, p);
        }
    }
    plug_manual_record(next, present, old);
    if (mu_app_same_config(next, old) && same_owners(old, next)) {
        mu_app_unref(next);
        return mu_app_ref(old);
    }
    return next;
}

static bool is_guarded(const struct mu_app *app, const struct mu_exposed *e)
{
    return restricts_clients(app, e) || (e->host == NULL && plug_is_on_loopback(app, e));
}

static void name_opened(const struct mu_app *present,
                        const struct mu_app *next,
                        const struct mu_exposed *e,
                        struct mu_strings *out)
{
    const struct mu_exposed *p =
        e->host != NULL ? entry_for_route(present, e) : entry_for_public(present, e);
    if ((e->host == NULL && e->public_port == 0) || is_guarded(next, e) ||
        (p != NULL && !is_guarded(present, p))) {
        return;
    }
    const char *path = e->path != NULL ? e->path : "";
    mu_auto_free char *text =
        e->host != NULL
            ? mu_xasprintf("Everybody can reach it at %s%s again.", e->host, path)
            : mu_xasprintf("Everybody can reach it at the port %u again.",
                           e->public_port);
    mu_strings_add(out, text);
}

void plug_protection_lost(const struct mu_app *present,
                          const struct mu_app *next,
                          struct mu_strings *out)
{
    if (present->backup_json != NULL && next->backup_json == NULL) {
        mu_strings_add(
            out,
            "Its backups stop. Set a 'backup' that fits the volumes of this version.");
    }
    for (size_t i = 0; i < present->manual_settings.count; i++) {
        const char *name = present->manual_settings.v[i];
        if (strcmp(name, PLUG_MANUAL_BACKUP) != 0 &&
            !plug_is_listed(&next->manual_settings, name)) {
            mu_auto_free char *text =
                mu_xasprintf("It loses the %s, which was added outside the file.", name);
            mu_strings_add(out, text);
        }
    }
    for (size_t i = 0; i < present->field_count; i++) {
        if (mu_app_get_field(next, present->fields[i].name) == NULL) {
            mu_auto_free char *text =
                mu_xasprintf("It loses '%s', which this version did not have.",
                             present->fields[i].name);
            mu_strings_add(out, text);
        }
    }
    if (present->unreachable.disabled && !next->unreachable.disabled) {
        mu_strings_add(out, "An instance whose host is away gets a replacement again, so "
                            "it may run twice.");
    }
    if (present->is_private && !next->is_private) {
        mu_strings_add(out, "It leaves the private network, so 'reachableFrom' and "
                            "'segments' do not guard it.");
    } else if (present->segments.count > 0 &&
               !mu_pairs_equal(&present->segments, &next->segments)) {
        mu_strings_add(out, "Its 'segments' change, so other apps may reach it.");
    }
    for (size_t i = 0; i < next->shared_networks.count; i++) {
        const char *network = next->shared_networks.v[i];
        if (!plug_is_listed(&present->shared_networks, network)) {
            mu_auto_free char *text = mu_xasprintf(
                "The apps of the shared network %s reach it again.", network);
            mu_strings_add(out, text);
        }
    }
    for (size_t i = 0; i < next->exposed_count; i++) {
        name_opened(present, next, &next->exposed[i], out);
    }
}
