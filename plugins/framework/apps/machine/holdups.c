/* See holdups.h. The arithmetic of quotas is that of the master's allocator
 * (core/master/machine/offers/allocator/quota.h). */
#include "machine/holdups.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/decimal.h"
#include "base/vec.h"
#include "launch/ports.h"
#include "machine/apps/apps.h"
#include "machine/machine.h"
#include "machine/roles.h"
#include "machine/tasks/agents.h"
#include "machine/tasks/tasks.h"

static int ask_master(
    const struct scheduler *s, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    return s->cfg.query_master != NULL
               ? s->cfg.query_master(s->cfg.explain_arg, type, key, cb, arg)
               : MU_E_UNSUPPORTED;
}

/* ---- quotas ---- */

enum { SCALARS = 4 };
static const char *const scalar_names[SCALARS] = {"cpus", "mem", "disk", "gpus"};

struct role_quota {
    char *role;
    int64_t limit[SCALARS], guarantee[SCALARS], used[SCALARS];
};

/* One query may explain thousands of apps, so it reads each view once. */
struct holdups {
    uint64_t read_ms; /* monotonic */
    MU_VEC(struct role_quota) quotas;
    bool has_free;
    int64_t free[SCALARS]; /* unreserved and unused, on the active agents */
};

struct holdups *holdups_create(void)
{
    struct holdups *h = MU_NEW(struct holdups);
    h->read_ms = MU_NEVER_MS;
    return h;
}

static void forget_quotas(struct holdups *h)
{
    for (size_t i = 0; i < h->quotas.count; i++) {
        free(h->quotas.v[i].role);
    }
    free(h->quotas.v);
    memset(h, 0, sizeof(*h));
}

void holdups_destroy(struct holdups *h)
{
    forget_quotas(h);
    free(h);
}

static int64_t capped_sum(int64_t a, int64_t b)
{
    int64_t sum;
    return __builtin_add_overflow(a, b, &sum) ? INT64_MAX : sum;
}

static int64_t unreserved(const struct mu_resources *r, size_t i, int64_t otherwise)
{
    const struct mu_resource *one =
        r != NULL ? mu_resources_find(r, scalar_names[i], "*") : NULL;
    return one != NULL ? one->scalar_milli : otherwise;
}

static void take_quota(void *arg, const void *row)
{
    struct holdups *h = arg;
    const struct mu_role_row *r = row;
    if (r->limit == NULL && r->guarantee == NULL) {
        return;
    }
    struct role_quota q = {.role = mu_xstrdup(r->name)};
    for (size_t i = 0; i < SCALARS; i++) {
        q.limit[i] = unreserved(r->limit, i, INT64_MAX);
        q.guarantee[i] = unreserved(r->guarantee, i, 0);
        q.used[i] = capped_sum(unreserved(r->allocated, i, 0),
                               mu_resources_scalar(r->reserved, scalar_names[i]));
    }
    MU_VEC_PUSH(&h->quotas, q);
}

static void take_free(void *arg, const void *row)
{
    struct holdups *h = arg;
    const struct mu_agent_row *a = row;
    for (size_t i = 0; a->active && i < SCALARS; i++) {
        int64_t left = unreserved(a->total, i, 0) - unreserved(a->used, i, 0);
        h->free[i] = capped_sum(h->free[i], left > 0 ? left : 0);
    }
}

static int64_t owed_to(const struct role_quota *q, size_t i)
{
    return q != NULL && q->guarantee[i] > q->used[i] ? q->guarantee[i] - q->used[i] : 0;
}

/* Return the role that is owed most, if the guarantees of other roles than `own` keep the
 * app from getting resources that are free. */
static const struct role_quota *find_guarantee(const struct scheduler *s,
                                               const struct role_quota *own,
                                               size_t i,
                                               int64_t wanted)
{
    struct holdups *h = s->holdups;
    const struct role_quota *most = NULL;
    int64_t headroom = 0;
    for (size_t k = 0; k < h->quotas.count; k++) {
        const struct role_quota *q = &h->quotas.v[k];
        headroom = capped_sum(headroom, owed_to(q, i));
        most = q != own && owed_to(q, i) > owed_to(most, i) ? q : most;
    }
    if (most != NULL && !h->has_free) {
        h->has_free = true;
        (void)ask_master(s, MU_Q_AGENTS, NULL, take_free, h); /* else nothing is free */
    }
    int64_t above = h->free[i] > headroom ? h->free[i] - headroom : 0;
    return h->free[i] >= wanted && capped_sum(above, owed_to(own, i)) < wanted ? most
                                                                               : NULL;
}

static void put_quota(
    const struct role_quota *q, bool is_own, size_t i, int64_t wanted, struct mu_buf *out)
{
    const char *unit = i == 1 || i == 2 ? " MB" : "";
    char want[32], bound[32], used[32];
    (void)mu_milli_format(wanted, false, want);
    (void)mu_milli_format(is_own ? q->limit[i] : q->guarantee[i], false, bound);
    (void)mu_milli_format(q->used[i], false, used);
    (void)mu_buf_printf(out,
                        "%s: an instance needs %s%s, %s (role %s: %s %s%s, %s%s in use)",
                        i == 1 ? "memory" : scalar_names[i], want, unit,
                        is_own ? "which is more than the quota allows"
                               : "but what is free is kept for the quota of another role",
                        q->role, is_own ? "limit" : "guarantee", bound, unit, used, unit);
}

static bool takes_unreserved(const struct mu_app *app)
{
    return app->disk_count > 0 || !app->has_accepted_roles ||
           roles_accept(&app->accepted_roles, "*");
}

bool holdups_put_quota(const struct scheduler *s,
                       const struct mu_app *app,
                       uint64_t now_ms,
                       struct mu_buf *out)
{
    struct holdups *h = s->holdups;
    if (h->read_ms != now_ms) {
        forget_quotas(h);
        h->read_ms = now_ms;
        (void)ask_master(s, MU_Q_ROLES, NULL, take_quota, h); /* else none is known */
    }
    /* A quota holds back only unreserved resources. */
    if (h->quotas.count == 0 || !takes_unreserved(app)) {
        return false;
    }
    /* Only top-level roles have quotas, which include the roles below them. */
    const char *role = roles_of_app(s, app);
    mu_auto_free char *top = mu_xstrndup(role, strcspn(role, "/"));
    const struct role_quota *own = NULL, *usable = NULL;
    for (size_t k = 0; k < h->quotas.count; k++) {
        const struct role_quota *q = &h->quotas.v[k];
        own = strcmp(q->role, top) == 0 ? q : own;
        usable = roles_may_use(s, top, q->role) ? q : usable;
    }
    int64_t wanted[SCALARS] = {app->cpus_milli + app->executor_cpus_milli,
                               app->mem_milli + app->executor_mem_milli,
                               app->disk_milli + app->executor_disk_milli,
                               (int64_t)app->gpus * 1000};
    for (size_t k = 0; k < app->disk_count; k++) {
        wanted[2] = capped_sum(wanted[2], app->disks[k].size_milli);
    }
    for (size_t i = 0; i < SCALARS; i++) {
        bool is_over = own != NULL && wanted[i] > 0 &&
                       capped_sum(own->used[i], wanted[i]) > own->limit[i];
        const struct role_quota *q =
            is_over ? own : find_guarantee(s, usable, i, wanted[i]);
        if (q != NULL) {
            put_quota(q, is_over, i, wanted[i], out);
            return true;
        }
    }
    return false;
}

/* ---- ports ---- */

struct port_search {
    uint16_t port;
    char task[MU_ID_MAX], framework[MU_ID_MAX];
};

static bool has_port(const struct mu_resources *all, uint16_t port)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct mu_resource *r = &all->v[i];
        bool is_ports = r->type == MU_VALUE_RANGES && strcmp(r->name, "ports") == 0;
        for (size_t k = 0; is_ports && k < r->range_count; k++) {
            if (r->ranges[k].begin <= port && port <= r->ranges[k].end) {
                return true;
            }
        }
    }
    return false;
}

static void take_holder(void *arg, const void *row)
{
    struct port_search *p = arg;
    const struct mu_task_info *t = ((const struct mu_task_row *)row)->info;
    if (has_port(&t->resources, p->port) ||
        (t->executor != NULL && has_port(&t->executor->resources, p->port))) {
        (void)snprintf(p->task, sizeof(p->task), "%s", t->id.s);
        (void)snprintf(p->framework, sizeof(p->framework), "%s", t->framework_id.s);
    }
}

static void take_framework_name(void *arg, const void *row)
{
    const struct mu_framework_row *f = row;
    if (f->name != NULL && f->name[0] != '\0') {
        (void)snprintf(arg, MU_ID_MAX, "%s", f->name);
    }
}

static const struct sched_task *find_own_holder(const struct sched_agent *agent,
                                                uint16_t port)
{
    mu_list_each (const struct sched_task, t, &agent->tasks, on_agent) {
        for (size_t i = 0; i < t->port_count && t->phase != TASK_ENDED; i++) {
            if (t->ports[i] == port) {
                return t;
            }
        }
    }
    return NULL;
}

/* An update that starts new instances first would wait for ever. */
static void put_own_instance(const struct sched_task *t, struct mu_buf *out)
{
    if (t->kill != KILL_NONE) {
        (void)mu_buf_puts(out, "; an instance of this app has it, and is ending");
    } else if (t->is_old) {
        (void)mu_buf_printf(out,
                            "; an old instance of this app has it. To let old instances "
                            "stop first, set \"upgradeStrategy\": "
                            "{\"minimumHealthCapacity\": %s, \"maximumOverCapacity\": 0}",
                            t->app->launch.def->instances > 1 ? "0.5" : "0");
    } else {
        (void)mu_buf_puts(out,
                          "; another instance of this app has it. Add a host, or let "
                          "Muster choose the host's port and use \"expose\"");
    }
}

/* Another framework has chosen the text. A parenthesis in it would end the part that the
 * viewer hides. */
static void put_foreign(const char *text, struct mu_buf *out)
{
    for (; *text != '\0'; text++) {
        bool is_plain = *text >= ' ' && *text <= '~' && *text != '(' && *text != ')';
        (void)mu_buf_putc(out, is_plain ? *text : '_');
    }
}

struct range_search {
    uint16_t port;
    const char *agent_id;
    bool is_offered;
    struct mu_buf *ranges; /* of that agent */
};

static void take_ranges(void *arg, const void *row)
{
    struct range_search *q = arg;
    const struct mu_agent_row *a = row;
    q->is_offered = q->is_offered || has_port(a->total, q->port);
    for (size_t i = 0; strcmp(a->id, q->agent_id) == 0 && i < a->total->count; i++) {
        const struct mu_resource *r = &a->total->v[i];
        for (size_t k = 0; k < r->range_count && strcmp(r->name, "ports") == 0; k++) {
            /* Reservations cut a range into pieces, which are shown as one. */
            unsigned begin = (unsigned)r->ranges[k].begin,
                     end = (unsigned)r->ranges[k].end;
            if (begin > 0 && has_port(a->total, (uint16_t)(begin - 1))) {
                continue;
            }
            if (q->ranges->len < 60) {
                while (end < UINT16_MAX && has_port(a->total, (uint16_t)(end + 1))) {
                    end++;
                }
                (void)mu_buf_printf(q->ranges, "%s%u to %u",
                                    q->ranges->len > 0 ? ", " : "", begin, end);
            } else if (q->ranges->data[q->ranges->len - 1] != '.') {
                (void)mu_buf_puts(q->ranges, ", ...");
            }
        }
    }
}

/* People who come from Docker ask for ports such as 80, and would wait for ever. */
bool holdups_put_unoffered(const struct scheduler *s,
                           const char *agent_id,
                           uint16_t port,
                           const char *before,
                           struct mu_buf *out)
{
    MU_AUTO_BUF(ranges, 128);
    struct range_search q = {port, agent_id, false, &ranges};
    if (ask_master(s, MU_Q_AGENTS, NULL, take_ranges, &q) <= 0 || q.is_offered) {
        return false;
    }
    (void)mu_buf_printf(out,
                        "%sno agent offers this port, and this one offers %s; to "
                        "open it on the gateways, let Muster choose the host's port "
                        "and add \"expose\": [{\"public\": %u}]",
                        before, ranges.len > 0 ? mu_buf_str(&ranges) : "no ports",
                        q.port);
    return true;
}

void holdups_put_port(const struct scheduler *s,
                      const struct sched_app *a,
                      const struct mu_agent_id *agent_id,
                      uint16_t port,
                      struct mu_buf *out)
{
    struct port_search p = {.port = port};
    const struct sched_agent *agent = agents_get(s, agent_id);
    const struct sched_task *own = agent != NULL ? find_own_holder(agent, port) : NULL;
    if (own != NULL && own->app == a) {
        put_own_instance(own, out);
        return;
    }
    if (own != NULL) {
        (void)snprintf(p.task, sizeof(p.task), "%s", own->id);
    } else {
        (void)ask_master(s, MU_Q_AGENT_TASKS, agent_id->s, take_holder, &p);
    }
    if (p.task[0] == '\0') {
        if (holdups_put_unoffered(s, agent_id->s, port, " (", out)) {
            (void)mu_buf_putc(out, ')');
        }
        return;
    }
    (void)mu_buf_puts(out, " (held by task ");
    put_foreign(p.task, out);
    if (p.framework[0] != '\0') {
        char name[MU_ID_MAX];
        memcpy(name, p.framework, sizeof(name));
        (void)ask_master(s, MU_Q_FRAMEWORKS, p.framework, take_framework_name, name);
        (void)mu_buf_puts(out, " of framework ");
        put_foreign(name, out);
    }
    (void)mu_buf_putc(out, ')');
}
