/* See routes.h. */
#include "routes.h"

#include <muster/buf.h>

#include "kit/administrator.h"
#include "peers.h"
#include "seats.h"
#include "views/problem_keys.h"

enum { PATIENCE_MS = 10 * 1000, NAMES_MAX = 10, NAMES_BYTES = 2048 };

/* ---- the hosts ---- */

struct census {
    struct identities *s;
    json_t *rows;        /* NULL: only count */
    size_t own;          /* agents with a credential of their own */
    size_t dependent;    /* agents that may need the shared credential */
    struct mu_buf names; /* of the first of those */
};

static void census_release(struct census *c)
{
    mu_buf_release(&c->names);
}

#define CENSUS(name, ...)                                                                \
    __attribute__((cleanup(census_release))) struct census name = take_census(__VA_ARGS__)

static void add_row(json_t *rows,
                    const char *hostname,
                    const char *agent_id,
                    const char *word,
                    const struct idn_record *r,
                    const char *why)
{
    if (rows != NULL) {
        json_array_append_new(rows, json_pack("{s:o, s:s*, s:s, s:s*, s:b, s:o*}",
                                              "hostname", plug_string(hostname), "node",
                                              agent_id, "credential", word, "id",
                                              r != NULL ? r->id : NULL, "master",
                                              r != NULL && r->is_of_master, "why",
                                              why != NULL ? plug_string(why) : NULL));
    }
}

static void count_agent(void *arg, const void *data)
{
    static const char *const words[] = {[IDN_OWN] = "own",
                                        [IDN_SHARED] = "shared",
                                        [IDN_OF_MASTERS] = "master",
                                        [IDN_HAND_MADE] = "hand-made"};
    struct census *c = arg;
    const struct mu_agent_row *a = data;
    const struct idn_seat *seat = mu_map_get(&c->s->seats, a->id);
    const struct idn_record *r = mu_map_get(&c->s->book.owners, a->id);
    const char *why = !a->connected  ? "its agent is not connected"
                      : seat != NULL ? seat->trouble
                                     : NULL;
    if (r != NULL &&
        (idn_place_of(r, a->id)->is_proven || (seat != NULL && seat->kind == IDN_OWN))) {
        c->own += !r->is_revoked;
        add_row(c->rows, a->hostname, a->id, r->is_revoked ? "revoked" : "own", r, why);
        return;
    }
    add_row(c->rows, a->hostname, a->id, seat != NULL ? words[seat->kind] : "unknown",
            NULL, why);
    if ((seat == NULL || seat->kind == IDN_SHARED) && c->dependent++ < NAMES_MAX) {
        (void)mu_buf_printf(&c->names, "%s%.100s", c->names.len > 0 ? ", " : "",
                            a->hostname);
    }
}

static struct census take_census(struct identities *s, json_t *rows)
{
    struct census c = {.s = s, .rows = rows};
    mu_buf_init(&c.names, NAMES_BYTES);
    (void)s->core->query(s->core, MU_Q_AGENTS, NULL, count_agent, &c);
    (void)s->core->query(s->core, MU_Q_UNREACHABLE_AGENTS, NULL, count_agent, &c);
    if (c.dependent > NAMES_MAX) {
        (void)mu_buf_printf(&c.names, " and %zu more", c.dependent - NAMES_MAX);
    }
    return c;
}

static void add_records_without_agent(struct identities *s, json_t *rows)
{
    const struct idn_world w = idn_world_of(s);
    mu_map_foreach (e, &s->book.records) {
        const struct idn_record *r = e->value;
        const struct idn_place *last =
            r->places.count > 0 ? &r->places.v[r->places.count - 1] : NULL;
        enum plug_presence presence =
            last != NULL ? idn_standing(&w, last->agent_id).presence : PLUG_AGENT_UNKNOWN;
        if (presence == PLUG_AGENT_UNKNOWN || presence == PLUG_AGENT_GONE) {
            add_row(rows, last != NULL ? last->hostname : r->name,
                    last != NULL ? last->agent_id : NULL,
                    r->is_revoked ? "revoked" : "own", r,
                    r->is_revoked ? NULL : "no agent is registered with it");
        }
    }
}

static bool
may_answer(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct identities *s = arg;
    if (!plug_administers(s->host, req->principal)) {
        plug_refuse(s->host, x, 403,
                    "Only administrators manage the credentials of hosts.");
        return false;
    }
    return true;
}

static void
on_list(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    static const char *const words[] = {[IDN_SHARED_GIVEN] = "valid",
                                        [IDN_SHARED_UNUSED] = "unused",
                                        [IDN_SHARED_ENDED] = "ended"};
    struct identities *s = arg;
    (void)req;
    CENSUS(c, s, json_array());
    add_records_without_agent(s, c.rows);
    bool waits =
        s->obstacle.code == MU_E_UNSUPPORTED ||
        (s->obstacle.code < 0 && s->book.policy.masters.value != IDN_MASTERS_ABLE);
    plug_reply(s->host, x, 200,
               json_pack("{s:s, s:o*, s:o}", "shared", words[s->book.policy.shared.value],
                         "obstacle", waits ? plug_string(s->obstacle.text) : NULL,
                         "hosts", c.rows));
}

/* ---- changes ---- */

struct idn_waiter {
    struct mu_http_exchange *x;
    char *message;
    uint64_t serial, until_ms;
};

/* Takes the message. */
static void answer_later(struct identities *s, struct mu_http_exchange *x, char *message)
{
    struct idn_waiter *w = MU_NEW(struct idn_waiter);
    w->x = x;
    w->message = message;
    w->serial = s->book.serial;
    w->until_ms = idn_now(s) + PATIENCE_MS;
    MU_VEC_PUSH(&s->waiters, w);
    idn_wake(s);
}

void idn_routes_step(struct identities *s)
{
    const struct idn_copy *copy = s->records.calls != NULL ? &s->stored : &s->file;
    for (size_t i = s->waiters.count; i-- > 0;) {
        struct idn_waiter *w = s->waiters.v[i];
        if (copy->serial >= w->serial && idn_peers_have(s, w->serial)) {
            plug_reply(s->host, w->x, 200,
                       json_pack("{s:o}", "message", plug_string(w->message)));
        } else if (!s->leads || idn_now(s) >= w->until_ms) {
            plug_refuse(s->host, w->x, 504,
                        "The change has begun, but may not be stored. See 'muster "
                        "status', and repeat the command.");
        } else {
            continue;
        }
        free(w->message);
        free(w);
        MU_VEC_REMOVE(&s->waiters, i);
    }
}

static bool is_forced(const struct mu_http_request *req)
{
    char value[8];
    return mu_http_query_get(req->query, "force", 0, value, sizeof(value)) > 0 &&
           strcmp(value, "true") == 0;
}

static void
on_end_shared(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct identities *s = arg;
    CENSUS(c, s, NULL);
    if (s->book.policy.masters.value != IDN_MASTERS_ABLE ||
        s->obstacle.code == MU_E_UNSUPPORTED) {
        plug_refuse(s->host, x, 409, "Not all masters would refuse it: %s.",
                    s->obstacle.code < 0 ? s->obstacle.text
                                         : "the leader still asks them");
    } else if (c.dependent > 0 && !is_forced(req)) {
        plug_refuse(s->host, x, 409,
                    "This would lock out %s. 'muster credential list' says why. Repair "
                    "or remove these hosts, or add --force.",
                    mu_buf_str(&c.names));
    } else {
        idn_book_set(&s->book, &s->book.policy.shared, IDN_SHARED_ENDED,
                     s->host->wall_ms(s->host));
        answer_later(s, x,
                     mu_xasprintf("The shared credential is revoked.%s%s",
                                  c.dependent > 0 ? " These hosts must join again: " : "",
                                  mu_buf_str(&c.names)));
    }
}

static void
on_revoke(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct identities *s = arg;
    const char *name = req->params[0];
    struct idn_record *found = NULL;
    size_t valid = 0;
    mu_map_foreach (e, &s->book.records) {
        struct idn_record *r = e->value;
        if (strcmp(r->id, name) == 0 || idn_has_name(r, name)) {
            valid += !r->is_revoked;
            found = found == NULL || !r->is_revoked ? r : found;
        }
    }
    if (found == NULL || valid > 1) {
        plug_refuse(s->host, x, found == NULL ? 404 : 409,
                    "'%.100s' has %s. 'muster credential list' shows their ids.", name,
                    found == NULL ? "none of the hosts' credentials"
                                  : "several credentials");
        return;
    }
    bool is_known = s->book.policy.shared.value == IDN_SHARED_GIVEN;
    idn_book_revoke(&s->book, found, s->host->wall_ms(s->host));
    answer_later(s, x,
                 mu_xasprintf("The credential %s of %s is revoked. The host needs a new "
                              "token to come back%s.",
                              found->id, found->name,
                              is_known ? ", unless it knows the shared credential" : ""));
}

int idn_routes_add(struct identities *s, struct mu_error *err)
{
    static const struct plug_route routes[] = {
        {"GET", IDN_PATH, MU_ACTION_READ, PLUG_AT_LEADER, on_list},
        {"POST", IDN_PATH "/end-shared", MU_ACTION_CHANGE, PLUG_AT_LEADER, on_end_shared},
        {"DELETE", IDN_PATH "/hosts/{host}", MU_ACTION_CHANGE, PLUG_AT_LEADER, on_revoke},
    };
    const struct plug_route_table table = {PLUG_ROWS(routes), .arg = s,
                                           .admit = may_answer};
    return plug_routes_add(&s->routes, &table, err);
}

/* ---- the status ---- */

static void tell(const struct mu_problem_reader *reader, const char *key, char *text)
{
    const struct mu_finding f = {key, text, .command = "muster credential list"};
    reader->tell(reader->arg, &f, NULL);
    free(text);
}

static char *advise(struct identities *s)
{
    if (!idn_wants_own(&s->book)) {
        return mu_xasprintf("hosts get credentials of their own when all masters can "
                            "check them: %s",
                            s->obstacle.code < 0 ? s->obstacle.text : "the leader asks");
    }
    CENSUS(c, s, NULL);
    if (c.dependent > 0) {
        return mu_xasprintf("the agents' shared credential may still be needed by %s: "
                            "see 'muster credential list'",
                            mu_buf_str(&c.names));
    }
    return mu_xstrdup("no host needs the agents' shared credential, but a removed host "
                      "could come back with it: run 'muster credential end-shared'");
}

void idn_tell_problems(void *instance, const struct mu_problem_reader *reader)
{
    struct identities *s = instance;
    if (!s->leads) {
        return;
    }
    if (s->obstacle.code == MU_E_UNSUPPORTED) {
        CENSUS(c, s, NULL);
        if (c.own > 0) {
            tell(reader, "credentials/masters",
                 mu_xasprintf("%s. As the leader, it would refuse the hosts that have "
                              "credentials of their own, and accept the shared one: "
                              "change its flags",
                              s->obstacle.text));
        }
    }
    if (s->stored.trouble.code < 0) {
        tell(reader, "credentials/store",
             mu_xasprintf("changes of the hosts' credentials are not stored: %s",
                          s->stored.trouble.text));
    }
    if (!reader->is_survey && reader->principal != NULL &&
        s->book.policy.shared.value == IDN_SHARED_GIVEN &&
        s->host->may(s->host, reader->principal, MU_ACTION_CHANGE, NULL)) {
        tell(reader, PLUG_KEY_ADVICE "credentials", advise(s));
    }
}
