/* See holdups.h. */
#include "machine/holdups.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apps/compose/wording.h"
#include "base/alloc.h"
#include "launch/drained.h"
#include "launch/ports.h"
#include "launch/quota.h"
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

struct holdup_detail {
    size_t begin, end; /* the bytes of the text that the detail replaces */
    struct mu_named named;
    char name[MU_ID_MAX], framework_id[MU_ID_MAX], text[3 * MU_ID_MAX];
    char whole[16384];
};

struct holdups {
    struct quota_cache *quotas;
    struct drained_cache *drained;
    struct holdup_detail *kept; /* of the text that a view is writing */
};

struct holdups *holdups_create(void)
{
    struct holdups *h = MU_NEW(struct holdups);
    h->quotas = quota_cache_create();
    h->drained = drained_cache_create();
    return h;
}

void holdups_destroy(struct holdups *h)
{
    quota_cache_destroy(h->quotas);
    drained_cache_destroy(h->drained);
    free(h->kept);
    free(h);
}

/* The detail replaces what `text` has from `begin` on. */
static struct holdup_detail *
keep_detail(struct holdups *h, const struct mu_buf *text, size_t begin)
{
    free(h->kept);
    h->kept = MU_NEW(struct holdup_detail);
    h->kept->begin = begin;
    h->kept->end = text->len;
    return h->kept;
}

void *holdups_reveal(const struct scheduler *s,
                     const char **text,
                     const struct mu_named **out_named)
{
    struct holdup_detail *d = s->holdups->kept;
    s->holdups->kept = NULL;
    if (d != NULL && *text != NULL && d->end <= strlen(*text)) {
        (void)snprintf(d->whole, sizeof(d->whole), "%.*s%s%s", (int)d->begin, *text,
                       d->text, *text + d->end);
        d->named.without = *text;
        *text = d->whole;
        *out_named = &d->named;
    }
    return d;
}

/* ---- quotas ---- */

void holdups_keep_quota(const struct scheduler *s,
                        const struct mu_buf *text,
                        const struct quota_detail *quota)
{
    if (s->out == NULL) { /* or else a step writes the text, and no view follows */
        struct holdup_detail *d = keep_detail(s->holdups, text, text->len);
        (void)snprintf(d->text, sizeof(d->text), "%s", quota->text);
        d->named.role = memcpy(d->name, quota->role, sizeof(d->name));
    }
}

static bool may_use_role(const void *arg, const char *own, const char *offered)
{
    return roles_may_use(arg, own, offered);
}

bool holdups_put_quota(const struct scheduler *s,
                       const struct mu_app *app,
                       uint64_t now_ms,
                       struct mu_buf *out)
{
    const struct quota_question question = {.app = app,
                                            .role = roles_of_app(s, app),
                                            .subject = "an instance",
                                            .now_ms = now_ms,
                                            .query_master = s->cfg.query_master,
                                            .query_arg = s->cfg.explain_arg,
                                            .may_use = may_use_role,
                                            .may_use_arg = s};
    struct quota_detail detail;
    if (!quota_explain(s->holdups->quotas, &question, out, &detail)) {
        return false;
    }
    holdups_keep_quota(s, out, &detail);
    return true;
}

/* ---- drains ---- */

bool holdups_put_drain(const struct scheduler *s,
                       const char *agent_id,
                       uint64_t now_ms,
                       const char *before,
                       struct mu_buf *out)
{
    const struct drained_question question = {.agent_id = agent_id,
                                              .now_ms = now_ms,
                                              .query_master = s->cfg.query_master,
                                              .query_arg = s->cfg.explain_arg};
    return drained_explain(s->holdups->drained, &question, before, out);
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
            if (task_ports(t)[i] == port) {
                return t;
            }
        }
    }
    return NULL;
}

/* An update that starts new instances first would wait for ever. */
static void put_own_instance(const struct sched_task *t, struct mu_buf *out)
{
    const char *noun = plug_app_noun(t->app->launch.def);
    if (t->kill != KILL_NONE) {
        (void)mu_buf_printf(out, "; an instance of this %s has it, and is ending", noun);
    } else if (t->is_old && plug_has_project(t->app->launch.def)) {
        (void)mu_buf_puts(
            out, "; an old instance of this service has it. To let old instances stop "
                 "first, set 'order: stop-first' in 'deploy.update_config'");
    } else if (t->is_old) {
        (void)mu_buf_printf(out,
                            "; an old instance of this app has it. To let old instances "
                            "stop first, set \"upgradeStrategy\": "
                            "{\"minimumHealthCapacity\": %s, \"maximumOverCapacity\": 0}",
                            t->app->launch.def->instances > 1 ? "0.5" : "0");
    } else {
        (void)mu_buf_printf(out,
                            "; another instance of this %s has it. Add a host, or let "
                            "Muster choose the host's port and use \"expose\"",
                            noun);
    }
}

/* Another framework has chosen the text. With a parenthesis in it, the rest would
 * look like Muster's own words. */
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
    MU_AUTO_BUF(detail, 3 * (size_t)MU_ID_MAX);
    (void)mu_buf_puts(&detail, " (held by task ");
    put_foreign(p.task, &detail);
    if (p.framework[0] != '\0') {
        char name[MU_ID_MAX];
        memcpy(name, p.framework, sizeof(name));
        (void)ask_master(s, MU_Q_FRAMEWORKS, p.framework, take_framework_name, name);
        (void)mu_buf_puts(&detail, " of framework ");
        put_foreign(name, &detail);
    }
    size_t begin = out->len;
    (void)mu_buf_puts(out, " (held by another task)");
    struct holdup_detail *d = keep_detail(s->holdups, out, begin);
    (void)snprintf(d->text, sizeof(d->text), "%s)", mu_buf_str(&detail));
    d->named.task_id = memcpy(d->name, p.task, MU_ID_MAX);
    if (own == NULL) {
        d->named.framework_id = memcpy(d->framework_id, p.framework, MU_ID_MAX);
    }
}
