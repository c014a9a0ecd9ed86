/* See codec_routes.h. */
#include "leader/codec_routes.h"

#include "kit/administrator.h"
#include "kit/alloc.h"
#include "kit/codec_routes.h"
#include "kit/texts.h"
#include "leader/views.h"

enum { REQUEST_BYTES_MAX = 1024 };

/* A request that waits for the trial of its address. */
struct addition {
    struct flo_leader *leader;
    struct mu_http_exchange *x; /* NULL: the client has gone */
    bool is_forced;
};

static bool has_records(const struct flo_leader *l, struct mu_http_exchange *x)
{
    struct mu_error err;
    int rc = plug_records_check(&l->records, &err);
    if (rc < 0) {
        plug_refuse(l->host, x, rc == MU_E_UNSUPPORTED ? 501 : 503,
                    "The floating IPs cannot be read: %s.", err.text);
    }
    return rc >= 0;
}

/* Returns false after a refusal. */
static bool read_change(const struct flo_leader *l,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req,
                        struct flo_ip *out)
{
    if (!plug_administers(l->host, req->principal)) {
        plug_refuse(l->host, x, 403, "Only an administrator may change floating IPs.");
        return false;
    }
    if (!flo_ip_parse(req->params[0], out)) {
        plug_refuse(l->host, x, 400,
                    "'%.60s' cannot be a floating IP. Give one such as 192.0.2.10 or "
                    "2001:db8::10, without the length of its network. Loopback, "
                    "link-local and multicast addresses do not work.",
                    req->params[0]);
        return false;
    }
    return has_records(l, x);
}

static void
on_list(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct flo_leader *l = arg;
    (void)req;
    if (has_records(l, x)) {
        MU_AUTO_BUF(body, MU_HTTP_BODY_MAX);
        struct mu_jw w;
        mu_jw_init(&w, &body);
        mu_jw_object_begin(&w);
        flo_views_write(l, &w);
        mu_jw_object_end(&w);
        plug_reply_text(l->host, x, 200, mu_buf_str(&body));
    }
}

/* ---- adding ---- */

struct owner_search {
    const struct flo_ip *ip;
    char *owner;
};

static void match_agent(void *arg, const void *row)
{
    struct owner_search *s = arg;
    const struct mu_agent_row *a = row;
    if (plug_same_text(a->ip, s->ip->s)) {
        mu_text_set(&s->owner, a->hostname);
    }
}

static void match_master(void *arg, const void *row)
{
    struct owner_search *s = arg;
    const struct mu_member *m = ((const struct mu_member_row *)row)->member;
    if (plug_same_text(m->ip, s->ip->s)) {
        mu_text_set(&s->owner, m->hostname);
    }
}

/* A host that is switched off answers no trial. The caller frees the name. */
static char *find_owner(const struct mu_core *core, const struct flo_ip *ip)
{
    struct owner_search s = {.ip = ip};
    (void)core->query(core, MU_Q_AGENTS, NULL, match_agent, &s);
    (void)core->query(core, MU_Q_UNREACHABLE_AGENTS, NULL, match_agent, &s);
    (void)core->query(core, MU_Q_MASTERS, NULL, match_master, &s);
    return s.owner;
}

static void on_client_left(void *arg)
{
    ((struct addition *)arg)->x = NULL;
}

static void on_tried(void *arg)
{
    mu_auto_free struct addition *add = arg;
    struct flo_leader *l = add->leader;
    if (add->x == NULL || !has_records(l, add->x)) {
        return;
    }
    MU_AUTO_BUF(why, FLO_MESSAGE_BYTES);
    struct flo_ips peers;
    if (!flo_rules_admit(&l->hosts, &l->trial, add->is_forced, &peers, &why)) {
        (void)mu_buf_puts(&why, "Nothing was changed.");
        plug_reply(l->host, add->x, 422,
                   json_pack("{s:o}", "message", plug_string(mu_buf_str(&why))));
        return;
    }
    size_t at = flo_plan_find(&l->plan, &l->trial.ip);
    struct flo_address *a =
        at < l->plan.count ? &l->plan.v[at] : flo_plan_add(&l->plan, &l->trial.ip);
    a->is_suspended = false;
    a->is_provided = l->trial.is_provided;
    a->peers = peers;
    flo_leader_save(l, add->x);
}

static void
on_put(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct flo_leader *l = arg;
    struct flo_ip ip;
    if (!read_change(l, x, req, &ip)) {
        return;
    }
    int is_provided = 0, is_forced = 0;
    json_auto_t *body = req->body_len > REQUEST_BYTES_MAX
                            ? NULL
                            : json_loads(req->body_len > 0 ? req->body : "{}", 0, NULL);
    mu_auto_free char *owner = find_owner(l->core, &ip);
    size_t at = flo_plan_find(&l->plan, &ip);
    bool is_in_use = at < l->plan.count && !l->plan.v[at].is_suspended;
    if (json_unpack(body, "{s?b, s?b !}", "provider", &is_provided, "force", &is_forced) <
        0) {
        plug_refuse(l->host, x, 400,
                    "The body may only have 'provider' and 'force', each true or false.");
    } else if (is_in_use && l->plan.v[at].is_provided == (is_provided != 0)) {
        plug_records_answer(&l->records, x, l->version, json_object());
    } else if (is_in_use) {
        plug_refuse(l->host, x, 422,
                    "%s was added %s --provider. To change that, remove it first.", ip.s,
                    is_provided ? "without" : "with");
    } else if (owner != NULL) {
        plug_refuse(l->host, x, 422,
                    "%s is the own address of the host %s. Choose a free one.", ip.s,
                    owner);
    } else if (at == FLO_ADDRESSES_MAX) {
        plug_refuse(l->host, x, 422,
                    "A cluster has at most %d floating IPs. Remove one first.",
                    FLO_ADDRESSES_MAX);
    } else if (l->trial.number != 0) {
        plug_refuse(l->host, x, 503, "Another address is being added. Try again.");
    } else {
        struct addition *add = PLUG_NEW(struct addition);
        *add = (struct addition){l, x, is_forced != 0};
        l->host->http_on_close(x, on_client_left, add);
        flo_leader_try(l, &ip, is_provided != 0, on_tried, add);
    }
}

/* ---- removing ---- */

static void
on_delete(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct flo_leader *l = arg;
    struct flo_ip ip;
    struct flo_ips all;
    if (!read_change(l, x, req, &ip)) {
        return;
    }
    flo_views_list(l, &all);
    if (flo_ips_has(&all, &ip)) {
        flo_plan_remove(&l->plan, &ip);
        flo_leader_save(l, x);
    } else {
        plug_refuse(l->host, x, 404,
                    "%s is not a floating IP. 'muster address list' shows them.", ip.s);
    }
}

int flo_routes_add(struct flo_leader *l, struct plug_routes *routes, struct mu_error *err)
{
    static const struct plug_route rows[] = {
        {"GET", "/muster/addresses", MU_ACTION_READ, PLUG_AT_LEADER, on_list},
        {"PUT", "/muster/addresses/{address}", MU_ACTION_CHANGE, PLUG_AT_LEADER, on_put},
        {"DELETE", "/muster/addresses/{address}", MU_ACTION_CHANGE, PLUG_AT_LEADER,
         on_delete},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = l};
    return plug_routes_add(routes, &table, err);
}
