/* See routes.h. */
#include "routes.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "codec.h"
#include "driver.h"
#include "interfaces/pushed_images.h"
#include "join/one_port.h"
#include "join/roster_dir.h"
#include "kit/json_members.h"
#include "ports.h"
#include "survey.h"
#include "views/version_member.h"

enum { PATIENCE_MS = 10000, ANSWER_MAX = 64 * 1024 };

#define NO_ROSTER                                                                        \
    "Muster keeps no list of this cluster's masters: it begins one at the first "        \
    "'muster master token' in a cluster of 'muster init --start'"

struct masters_request {
    struct masters_request *next;
    struct mu_http_exchange *x;
    uint64_t until_ms;
};

/* ---- reading ---- */

static void write_master(const struct membership_facts *f,
                         size_t index,
                         const struct masters_report *report,
                         struct mu_jw *w)
{
    static const char *const states[] = {"joining", "spare", "voting", "away", "leaving"};
    const struct roster_member *member = &f->roster->members[index];
    mu_jw_object_begin(w);
    plug_kv_uint(w, "id", member->id);
    mu_jw_kv_string(w, "host", member->host);
    mu_jw_kv_string(w, "address", member->address);
    plug_kv_optional(w, "client_address", member->client_address);
    plug_kv_uint(w, "port", member->port);
    mu_jw_kv_string(w, "state", states[membership_state(f, index)]);
    mu_jw_kv_bool(w, "answers", f->up >> index & 1);
    mu_jw_kv_bool(w, "is_leader", f->leader >> index & 1);
    mu_jw_kv_bool(w, "may_stop", membership_margin(f, 1u << index) >= 0);
    if (report != NULL && report->version[0] != '\0') {
        plug_kv_version(w, "version", "build", report->version);
    }
    mu_jw_object_end(w);
}

/* After a reboot, a master reaches its peers long before its own ZooKeeper server tells
 * it who leads. Their reports may be a few seconds old, so no decision relies on them. */
static master_set reported_leader(const struct masters *m)
{
    for (size_t i = 0; i < m->roster.count; i++) {
        const struct masters_report *report = survey_report(m, m->roster.members[i].id);
        if (report != NULL && report->is_up && report->leads) {
            return 1u << i;
        }
    }
    return 0;
}

static void
on_list(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct masters *m = arg;
    struct membership_facts f = {0};
    struct membership_step step = {0};
    struct masters_report self;
    struct mu_buf text;
    struct mu_jw w;
    int margin = 0;
    uint32_t voters = m->roster.count > 0 ? m->seats.voters : 1;
    (void)req;
    if (m->roster.count > 0) {
        survey_facts(m, &f, &self);
        if (f.leader == 0) {
            f.leader = reported_leader(m);
        }
        membership_next(&f, &step);
        roster_release(&step.next);
        margin = membership_margin(&f, 0);
    }
    const char *why = m->trouble[0] != '\0' ? m->trouble : step.text;
    mu_buf_init(&text, ANSWER_MAX);
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    mu_jw_kv_bool(&w, "managed", m->dir != NULL && roster_dir_is_managed(m->dir));
    plug_kv_uint(&w, "quorum", voters / 2 + 1);
    plug_kv_uint(&w, "voters", voters);
    mu_jw_kv_int(&w, "may_fail", margin > 0 ? margin : 0);
    mu_jw_kv_bool(&w, "settled", why[0] == '\0');
    mu_jw_kv_string(&w, "waiting_for", why[0] != '\0' ? why : NULL);
    plug_kv_array(&w, "masters");
    for (size_t i = 0; i < m->roster.count; i++) {
        uint32_t id = m->roster.members[i].id;
        write_master(&f, i, id == m->self ? &self : survey_report(m, id), &w);
    }
    mu_jw_array_end(&w);
    mu_jw_object_end(&w);
    plug_reply_text(m->host, x, 200, mu_buf_str(&text));
    mu_buf_release(&text);
}

/* The password and the trust of ZooKeeper are not for strangers, whatever the flags for
 * authentication say. */
static bool is_member_request(struct masters *m,
                              struct mu_http_exchange *x,
                              const struct mu_http_request *req)
{
    if (m->roster.count == 0) {
        plug_refuse(m->host, x, 404, NO_ROSTER);
    } else if (req->principal == NULL && strcmp(req->method, "DELETE") != 0) {
        plug_refuse(m->host, x, 403, "sign in with the credential of the masters");
    } else {
        return true;
    }
    return false;
}

static void
on_roster(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct masters *m = arg;
    struct membership_facts f;
    struct masters_report self;
    if (is_member_request(m, x, req)) {
        survey_facts(m, &f, &self);
        mu_auto_free char *text = masters_encode_report(&self, &m->roster, m->password);
        plug_reply_text(m->host, x, 200, text);
    }
}

/* ---- changing ---- */

/* Refuse to remove or replace a master that has the only copy of an image. */
static int
check_images(const struct masters *m, const struct roster *next, struct mu_error *err)
{
    master_set dismissed = membership_dismissed(&m->roster, next);
    void *instance;
    const struct plug_pushed_calls *images = plug_pushed_find(m->host, &instance);
    for (size_t i = 0; images != NULL && i < m->roster.count; i++) {
        const char *image = (dismissed >> i & 1)
                                ? images->only_copy(instance, m->seats.v[i].address)
                                : NULL;
        if (image != NULL) {
            return mu_fail(err, MU_E_CONFLICT,
                           "%s has the only copy of an image. Wait for a second copy, or "
                           "push again or delete %s",
                           m->roster.members[i].host, image);
        }
    }
    return 1;
}

/* Return true if the request has its answer. */
static bool try_change(struct masters *m, struct mu_http_exchange *x)
{
    const struct mu_http_request *req = m->host->http_request_of(x);
    bool is_admission = strcmp(req->method, "POST") == 0;
    struct membership_facts f;
    struct masters_report admitted = {0};
    struct roster next;
    struct mu_error err;
    survey_facts(m, &f, NULL);
    int status;
    if (is_admission) {
        status = masters_decode_admission(req, &f, &next, &admitted.id, &err);
    } else if (strcmp(req->method, "PUT") == 0) {
        status = masters_decode_client_address(req, &m->roster, &next, &err);
    } else {
        status = membership_remove(&f, req->params[0], &next, &err);
    }
    if (status > 0 && (status = check_images(m, &next, &err)) < 0) {
        roster_release(&next);
    }
    if (status > 0) {
        driver_store(m, &next);
    } else if (status < 0) {
        plug_refuse(m->host, x,
                    status == MU_E_INVALID     ? 400
                    : status == MU_E_NOT_FOUND ? 404
                                               : 409,
                    "%s", err.text);
    } else if (!is_admission) {
        on_list(m, x, req);
    } else {
        mu_auto_free char *text = masters_encode_report(&admitted, &m->roster, NULL);
        plug_reply_text(m->host, x, 200, text);
    }
    return status <= 0;
}

void routes_go_on(void *arg)
{
    struct masters *m = arg;
    for (struct masters_request *r = m->requests; r != NULL; r = m->requests) {
        const char *why =
            m->stopped_cb != NULL ? "this master stops" : driver_hindrance(m);
        if (why != NULL || !try_change(m, r->x)) {
            if (m->stopped_cb == NULL && m->host->now_ms(m->host) < r->until_ms) {
                return;
            }
            mu_auto_free char *text =
                mu_xasprintf("%s. The change may still be made: repeat the request",
                             m->trouble[0] != '\0' ? m->trouble
                             : why != NULL         ? why
                                                   : "the leader is busy");
            plug_refuse(m->host, r->x, 503, "%s", text);
        }
        m->requests = r->next;
        free(r);
    }
}

static bool
screen_change(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct masters *m = arg;
    if (m->stopped_cb != NULL) {
        plug_refuse(m->host, x, 503, "this master stops");
        return false;
    }
    return is_member_request(m, x, req);
}

static void
on_change(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct masters *m = arg;
    (void)req;
    struct masters_request **end = &m->requests;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = MU_NEW(struct masters_request);
    **end = (struct masters_request){NULL, x, m->host->now_ms(m->host) + PATIENCE_MS};
    routes_go_on(m);
}

int routes_add(struct masters *m, struct mu_error *err)
{
    enum { FOR_PEERS = PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY };
    static const struct plug_route own[] = {
        {"GET", MASTERS_PATH, MU_ACTION_READ, PLUG_AT_ANY_MASTER, on_list},
        {"GET", MASTERS_PATH "/roster", MU_ACTION_REGISTER_MASTERS, FOR_PEERS, on_roster},
        {"GET", ONE_PORT_PATH, MU_ACTION_REGISTER_MASTERS, FOR_PEERS, ports_show},
        {"PUT", ONE_PORT_PATH, MU_ACTION_REGISTER_MASTERS, FOR_PEERS, ports_change},
        {"DELETE", ONE_PORT_PATH, MU_ACTION_REGISTER_MASTERS, FOR_PEERS, ports_change},
    };
    static const struct plug_route changes[] = {
        {"DELETE", MASTERS_PATH "/{host}", MU_ACTION_CHANGE, PLUG_AT_LEADER, on_change},
        {"POST", MASTERS_PATH, MU_ACTION_REGISTER_MASTERS,
         PLUG_AT_LEADER | PLUG_MASTER_PORT_ONLY, on_change},
        {"PUT", MASTERS_PATH "/{host}", MU_ACTION_REGISTER_MASTERS,
         PLUG_AT_LEADER | PLUG_MASTER_PORT_ONLY, on_change},
    };
    m->routes.to_leader.wait_ms = PATIENCE_MS;
    m->routes.to_leader.refuse = plug_refuse_with_reason;
    const struct plug_route_table tables[] = {
        {PLUG_ROWS(own), .arg = m},
        {PLUG_ROWS(changes), .arg = m, .screen = screen_change},
    };
    return plug_routes_add_all(&m->routes, tables, MU_COUNT_OF(tables), err);
}
