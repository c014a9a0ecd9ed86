/* See claims.h. */
#include "claims.h"

#include "apps/app_ports.h"
#include "doors.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "services/traffic/labels.h"

struct svl_claim {
    const char *text;
    struct svl_bid *bids, *winner;
};
struct svl_bid {
    struct svl_bid *next, *prev;
    struct svl_claim *claim;
    struct svl_app *app;
    uint32_t rank;    /* lower wins */
    int64_t since_ms; /* 0: not looked up, because nobody has disputed the claim */
    bool is_stale;
};

enum {
    RANK_LABEL = 1,
    RANK_DELETED = 2,
    RANK_ALIAS = 4,
    RANK_KEPT = 5,
    RANK_UNCONFIRMED = 6,
    RANK_WATCHER = 8
};

typedef void (*claim_cb)(void *arg, const char *text, bool is_label);

static char *name_claim(const struct svc_service *s, const char *prefix)
{
    return plug_format("the name %s%s", prefix, s->name);
}

/* `out_has_other` may be NULL. It says whether the dotted name differs. */
static char *label_claim(const char *app_id, bool *out_has_other)
{
    char label[SVC_LABEL_MAX + 1];
    mu_auto_free char *dotted = svl_dotted_name(app_id);
    svc_make_label(label, dotted, strlen(dotted));
    if (out_has_other != NULL) {
        *out_has_other = strcmp(label, dotted) != 0;
    }
    return plug_format("the Mesos-DNS name %s", label);
}

static void each_claim(const struct svc_service *s, claim_cb cb, void *arg)
{
    static const char *const prefixes[] = {"", "tasks."};
    mu_auto_free char *label = label_claim(s->id, NULL);
    cb(arg, label, false);
    for (size_t i = 0; s->name != NULL && i < PLUG_COUNT_OF(prefixes); i++) {
        char *text = name_claim(s, prefixes[i]);
        cb(arg, text, false);
        free(text);
    }
    for (size_t i = 0; i < s->port_count; i++) {
        for (size_t k = 0; k < s->ports[i].door_count; k++) {
            const struct svc_door *d = &s->ports[i].doors[k];
            if (d->kind != SVC_INNER) {
                char *text = svl_door_text(d);
                cb(arg, text, d->groups.count > 0);
                free(text);
            }
        }
    }
}

/* Name the claims that would get the door's requests without it: the shorter paths of its
 * host name, and its wildcard with any path. The first route also takes the gateways'
 * port 80. */
static void each_wider_claim(const struct svc_door *d, claim_cb cb, void *arg)
{
    mu_auto_free char *port =
        svl_door_text(&(struct svc_door){.kind = SVC_PUBLIC, .port = 80});
    cb(arg, port, false);
    const char *domain = strchr(d->host, '.');
    if (domain != NULL) {
        mu_auto_free char *text = plug_format("a route of *%s", domain);
        cb(arg, text, false);
    }
    for (const char *end = d->path; end != NULL; end = strchr(end + 1, '/')) {
        mu_auto_free char *text =
            plug_format("the route %s%.*s", d->host, (int)(end - d->path), d->path);
        cb(arg, text, false);
    }
}

/* ---- the age of a claim ---- */

struct age_search {
    const char *text;
    int64_t since_ms;
    bool is_found; /* in each version so far */
};

static void find_claim(void *arg, const char *text, bool is_label)
{
    struct age_search *s = arg;
    (void)is_label;
    s->is_found = s->is_found || strcmp(text, s->text) == 0;
}

/* The newest version comes first. */
static void on_older_version(void *arg, const void *row)
{
    struct age_search *s = arg;
    const struct mu_app *version = ((const struct mu_app_row *)row)->app;
    if (s->is_found) {
        struct svc_service *wanted = svl_service_of(version, NULL);
        s->is_found = false;
        each_claim(wanted, find_claim, s);
        s->since_ms = s->is_found ? version->version_ms : s->since_ms;
        svc_service_destroy(wanted);
    }
}

static int64_t bid_since(const struct svl_catalog *c, struct svl_bid *b)
{
    if (b->since_ms == 0) {
        const struct mu_app *def = b->app->def;
        struct age_search s = {b->claim->text, def->version_ms, true};
        /* A deleted app has no versions, and its last one counts. */
        (void)c->core->query(c->core,
                             def->pod != NULL ? MU_Q_POD_VERSIONS : MU_Q_APP_VERSIONS,
                             def->id, on_older_version, &s);
        b->since_ms = s.since_ms;
    }
    return b->since_ms;
}

/* ---- bids ---- */

static bool beats(const struct svl_catalog *c, struct svl_bid *a, struct svl_bid *b)
{
    if (a->rank != b->rank) {
        return a->rank < b->rank;
    }
    if (a->rank != RANK_ALIAS && bid_since(c, a) != bid_since(c, b)) {
        return a->since_ms < b->since_ms;
    }
    return strcmp(a->app->id, b->app->id) < 0;
}

/* `cause` is the app that is being settled. */
static void
decide_claim(struct svl_catalog *c, struct svl_claim *claim, const struct svl_app *cause)
{
    struct svl_bid *best = claim->bids;
    for (struct svl_bid *b = best->next; b != NULL; b = b->next) {
        best = beats(c, b, best) ? b : best;
    }
    for (struct svl_bid *b = claim->bids; b != NULL && best != claim->winner;
         b = b->next) {
        if (b->app != cause) {
            (void)mu_map_put(&c->unsettled, b->app->id, b->app);
        }
    }
    claim->winner = best;
}

struct bidder {
    struct svl_catalog *c;
    struct svl_app *app;
};

/* Of an app's two bids for one claim, the first counts. */
static void
place_ranked(const struct bidder *by, const char *text, uint32_t rank, int64_t since_ms)
{
    struct svl_bid *b = mu_map_get(&by->app->bids, text);
    if (b != NULL && !b->is_stale) {
        return;
    }
    bool is_changed = b == NULL || b->rank != rank;
    if (b == NULL) {
        struct svl_claim *claim = mu_map_get(&by->c->claims, text);
        if (claim == NULL) {
            claim = PLUG_NEW(struct svl_claim);
            claim->text = mu_map_add(&by->c->claims, text, claim);
        }
        b = PLUG_NEW(struct svl_bid);
        *b = (struct svl_bid){.claim = claim, .app = by->app};
        PLUG_DLIST_ADD(&claim->bids, b);
        (void)mu_map_add(&by->app->bids, text, b);
    }
    b->rank = rank;
    b->is_stale = false;
    if (is_changed) {
        b->since_ms = since_ms;
        decide_claim(by->c, b->claim, by->app);
    }
}

static void on_wanted_vip(void *arg, const struct plug_vip *vip)
{
    if (vip->alias[0] != '\0') {
        mu_auto_free char *text = plug_format("the name %s", vip->alias);
        place_ranked(arg, text, RANK_ALIAS, 0);
    }
}

static void place_bid(void *arg, const char *text, bool is_label)
{
    const struct bidder *by = arg;
    const struct svl_app *a = by->app;
    if (a->kept != NULL) {
        place_ranked(by, text, a->is_confirmed ? RANK_KEPT : RANK_UNCONFIRMED,
                     a->kept_ms);
    } else {
        place_ranked(by, text,
                     (is_label ? RANK_LABEL : 0) + (a->is_deleted ? RANK_DELETED : 0), 0);
    }
}

/* Such a bid takes nothing. It makes the app unsettled when the claim's winner changes.
 */
static void watch_claim(void *arg, const char *text, bool is_label)
{
    (void)is_label;
    place_ranked(arg, text, RANK_WATCHER, 1);
}

static void place_wider_bids(struct bidder *by, const struct svc_service *s)
{
    for (size_t i = 0; i < s->port_count; i++) {
        for (size_t k = 0; k < s->ports[i].door_count; k++) {
            const struct svc_door *d = &s->ports[i].doors[k];
            if (d->kind == SVC_ROUTE && by->app->kept != NULL) {
                each_wider_claim(d, watch_claim, by);
            } else if (d->kind == SVC_ROUTE && d->host[0] == '*') {
                mu_auto_free char *text = plug_format("a route of %s", d->host);
                place_ranked(by, text, 0, 1);
            }
        }
    }
}

static void drop_bid(struct svl_catalog *c, struct svl_bid *b)
{
    struct svl_claim *claim = b->claim;
    PLUG_DLIST_REMOVE(&claim->bids, b);
    (void)mu_map_remove(&b->app->bids, claim->text);
    if (claim->bids == NULL) {
        free(mu_map_remove(&c->claims, claim->text));
    } else if (claim->winner == b) {
        decide_claim(c, claim, b->app);
    }
    free(b);
}

void svl_claims_enter(struct svl_catalog *c,
                      struct svl_app *a,
                      const struct svc_service *wanted)
{
    mu_map_foreach (e, &a->bids) {
        ((struct svl_bid *)e->value)->is_stale = true;
    }
    if (wanted != NULL) {
        struct bidder by = {c, a};
        each_claim(wanted, place_bid, &by);
        place_wider_bids(&by, wanted);
        size_t port_count = a->kept == NULL ? plug_port_count(a->def) : 0;
        for (size_t i = 0; i < port_count && i < SVL_PORTS_MAX; i++) {
            plug_vips_read(a->def, i, c->scheduler_name, on_wanted_vip, &by, NULL);
        }
    }
    mu_map_foreach_safe (e, &a->bids) {
        if (((struct svl_bid *)e->value)->is_stale) {
            drop_bid(c, e->value);
        }
    }
}

bool svl_claims_have_name(const struct svl_catalog *c, const char *name)
{
    mu_auto_free char *text = plug_format("the name %s", name);
    const struct svl_claim *claim = mu_map_get(&c->claims, text);
    return claim != NULL && claim->winner->rank != RANK_ALIAS;
}

static const char kept_advice[] =
    "Only orphans are left of the app: see 'muster orphan list'.";

struct owner_search {
    const struct svl_app *kept;
    const struct svl_bid *found;
};

static void find_defined_owner(void *arg, const char *text, bool is_label)
{
    struct owner_search *s = arg;
    (void)is_label;
    const struct svl_bid *own = mu_map_get(&s->kept->bids, text);
    s->found = own->claim->winner->rank < RANK_KEPT ? own->claim->winner : s->found;
}

/* Return true if a kept route would take requests from the route of a definition. */
static bool is_intruding(struct svl_app *a, const struct svc_door *d)
{
    if (a->kept == NULL || d->kind != SVC_ROUTE) {
        return false;
    }
    struct owner_search s = {a, NULL};
    each_wider_claim(d, find_defined_owner, &s);
    if (s.found != NULL) {
        mu_auto_free char *text = svl_door_text(d);
        svl_problem(&a->problems, "%s does not get %s, because %s has %s. %s", a->id,
                    text, s.found->app->id, s.found->claim->text, kept_advice);
    }
    return s.found != NULL;
}

/* Takes `text`. */
static bool is_lost(struct svl_app *a, char *text, const char *advice)
{
    const struct svl_bid *b = mu_map_get(&a->bids, text);
    const struct svl_bid *winner = b->claim->winner;
    if (winner != b) {
        advice = a->kept != NULL ? kept_advice : advice;
        svl_problem(&a->problems, "%s does not get %s, because %s has it. %s", a->id,
                    text, winner->app->id, advice);
    }
    free(text);
    return winner != b;
}

void svl_claims_apply(struct svl_app *a, struct svc_service *wanted)
{
    static const char rename[] = "Give one of them another id.";
    if (wanted->name != NULL && is_lost(a, name_claim(wanted, ""), rename)) {
        mu_text_set(&wanted->name, NULL);
    } else if (wanted->name != NULL) {
        (void)is_lost(a, name_claim(wanted, "tasks."), rename); /* the name stays */
    }
    /* The dotted name goes with the name below "muster", because it is the same. */
    bool has_other = false;
    uint32_t names = !is_lost(a, label_claim(a->id, &has_other), rename) ? SVL_BOTH_NAMES
                     : has_other && wanted->name != NULL                 ? SVL_DOTTED_NAME
                                                                         : SVL_NO_NAME;
    a->has_new_ports = a->has_new_ports || names != a->mesos_names;
    a->mesos_names = names;
    mu_map_foreach (e, &a->bids) {
        const struct svl_bid *b = e->value;
        if (b->rank == RANK_ALIAS && b->claim->winner->rank != RANK_ALIAS) {
            (void)is_lost(a, plug_strdup(e->key), "Choose another alias.");
        }
    }
    for (size_t i = 0; i < wanted->port_count; i++) {
        struct svc_port *p = &wanted->ports[i];
        for (size_t k = p->door_count; k-- > 0;) {
            const struct svc_door *d = &p->doors[k];
            if (d->kind == SVC_INNER
                    ? wanted->name == NULL
                    : is_lost(a, svl_door_text(d), "Remove it from one of them.") ||
                          is_intruding(a, d)) {
                svl_door_remove(p, k);
            }
        }
    }
}
