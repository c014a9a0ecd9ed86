/* Answers queries of the API plugins with rows. A row is valid only during the callback.
 *
 * The key of a query is an agent id for agents, and a role name for roles. For
 * frameworks, tasks, offers and executors, the key is a framework id. A NULL key selects
 * all rows. Agents that have not come back since the failover have registered_ms 0, and
 * their row says what the master waits for. Unreachable agents have no row and are only
 * counted. */
#include "apps/task_key.h"
#include "base/alloc.h"
#include "domain/operator/rows.h"
#include "domain/quantities.h"
#include "domain/resource_forms.h"
#include "master/machine/agents/agents.h"
#include "master/machine/agents/clones.h"
#include "master/machine/agents/distant.h"
#include "master/machine/agents/failover_progress.h"
#include "master/machine/frameworks/former.h"
#include "master/machine/frameworks/frameworks.h"
#include "master/machine/master.h"
#include "master/machine/offers/agent_resources.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/registry_writes.h"
#include "master/machine/role_rows.h"
#include "master/machine/structs.h"
#include "master/machine/task_rows.h"
#include "master/machine/tasks/descriptions.h"
#include "master/machine/tasks/watchers.h"
#include "views/clone_view.h"
#include "views/distant_view.h"
#include "views/runtimes.h"

/* ---- what a drain waits for ---- */

static const char *name_of(const struct master_framework *f)
{
    return f->info.name != NULL && f->info.name[0] != '\0' ? f->info.name : f->info.id.s;
}

/* The reason why a task is still on the agent. Tasks with the same reason are counted
 * together. */
struct wait {
    const struct master_framework *framework;
    const char *what;
};

static const char *what_for(const struct master_task *t)
{
    const struct master_framework *f = master_scheduler_of(t->framework);
    bool is_here = f->state == FRAMEWORK_CONNECTED;
    if (mu_task_state_is_terminal(t->state) && !t->is_unreachable) {
        return is_here ? "to be acknowledged"
                       : "to be acknowledged, but its scheduler is not connected";
    }
    if (t->kill_asked) {
        return "to end";
    }
    /* Of the frameworks in this process, only the app scheduler replaces its tasks. */
    if (is_here && f->is_own && (f->info.capabilities & MU_CAP_MUSTER) != 0) {
        return "to finish";
    }
    return is_here ? "to move away" : "to move away, but its scheduler is not connected";
}

static struct wait wait_of(const struct master_task *t)
{
    return (struct wait){t->framework, what_for(t)};
}

static void explain_tasks(const struct master *m,
                          const struct master_agent *a,
                          struct mu_buf *out,
                          struct mu_named *named)
{
    mu_list_each (const struct master_task, t, &a->tasks, on_agent) {
        if (master_hold_phrase(m, t) != NULL) {
            mu_buf_printf(out, "%s, and then for ", master_hold_phrase(m, t));
            break;
        }
    }
    const struct wait first =
        wait_of(mu_list_entry(mu_list_first(&a->tasks), struct master_task, on_agent));
    unsigned same = 0;
    unsigned others = 0;
    mu_list_foreach (node, &a->tasks) {
        const struct wait w = wait_of(mu_list_entry(node, struct master_task, on_agent));
        bool is_same = w.framework == first.framework && w.what == first.what;
        same += is_same ? 1 : 0;
        others += is_same ? 0 : 1;
    }
    named->framework_id = first.framework->info.id.s;
    mu_buf_printf(out, "%u task%s of framework %s %s", same, same == 1 ? "" : "s",
                  name_of(first.framework), first.what);
    if (others > 0) {
        mu_buf_printf(out, ", and %u other task%s", others, others == 1 ? "" : "s");
    }
}

/* Append a text such as "2 tasks of framework marathon to move away", or nothing if the
 * agent is not draining. */
static void master_drain_explain(const struct master *m,
                                 const struct master_agent *a,
                                 struct mu_buf *out,
                                 struct mu_named *named)
{
    if (a->drain.state != MU_DRAINING) {
        return;
    }
    if (!mu_list_empty(&a->tasks)) {
        explain_tasks(m, a, out, named);
    } else if (!mu_list_empty(&a->executors)) {
        const struct master_executor *e =
            mu_list_entry(mu_list_first(&a->executors), struct master_executor, on_agent);
        named->framework_id = e->framework->info.id.s;
        mu_buf_printf(out, "executor %s of framework %s to end", e->info->id.s,
                      name_of(e->framework));
    } else if (!mu_list_empty(&a->operations)) {
        mu_buf_printf(out, "%u operation%s to be acknowledged", a->operation_count,
                      a->operation_count == 1 ? "" : "s");
    } else {
        mu_buf_puts(out, "the registry to store that the agent is drained");
    }
}

/* ---- the rows ---- */

#define WAITING_MAX 8192u /* bytes of a text that says what something waits for */

/* Write a human-readable text about what the master waits for. An empty text means that
 * it waits for nothing. */
static void waiting_text(const struct master *m, struct mu_buf *out)
{
    char missing[128];
    if (m->mode == MASTER_STANDBY) {
        mu_buf_puts(out, m->has_leader ? "stands by: another master leads"
                                       : "stands by: an election");
    } else if (m->mode == MASTER_RECOVERING) {
        mu_buf_puts(out, "the registry to be recovered");
        master_registry_explain(m, out);
    } else if (master_registry_is_slow(m)) {
        mu_buf_puts(out, "the state store, which does not respond");
        master_registry_explain(m, out);
    } else {
        master_failover_text(m, missing, sizeof(missing));
        mu_buf_puts(out, missing);
    }
}

static int query_master(const struct master *m, mu_row_cb cb, void *arg)
{
    MU_AUTO_BUF(waiting, WAITING_MAX);
    waiting_text(m, &waiting);
    struct mu_master_row row = {
        .id = m->cfg.id.s,
        .hostname = m->cfg.hostname,
        .ip = m->cfg.ip,
        .version = m->cfg.version,
        .port = m->cfg.port,
        .start_ms = m->start_ms,
        .elected_ms = m->mode == MASTER_LEADING ? m->elected_ms : 0,
        .leading = m->leadership != NULL,
        .recovered = m->mode == MASTER_LEADING,
        .leader = m->has_leader ? &m->leader : NULL,
        .waiting_for = waiting.len > 0 ? mu_buf_str(&waiting) : NULL,
    };
    if (m->leadership != NULL) {
        const uint32_t *in = m->leadership->agents_in;
        row.agents_active = in[AGENT_ACTIVE];
        /* An agent that is being marked unreachable or gone, or is being removed, keeps
         * its tasks until the registry has answered. So count it as inactive. */
        row.agents_inactive = in[AGENT_DISCONNECTED] + in[AGENT_MARKING] +
                              in[AGENT_REMOVING] + in[AGENT_MARKING_GONE];
        row.agents_unreachable = in[AGENT_UNREACHABLE];
    }
    cb(arg, &row);
    return 1;
}

/* A host without an engine is no problem, unless it has tasks in Docker. */
static const char *engine_trouble(const struct master_agent *a)
{
    if ((a->info.abilities & MU_LACKS_DOCKER) == 0 ||
        !plug_has_engine(a->info.runtimes)) {
        return NULL;
    }
    mu_list_each (const struct master_task, t, &a->tasks, on_agent) {
        if (t->model->info->container.type == MU_CONTAINER_DOCKER &&
            !mu_task_state_is_terminal(t->state)) {
            return "its Docker engine does not respond, so its tasks in Docker may be "
                   "down. Start that engine, or restart it";
        }
    }
    return NULL;
}

/* Return a human-readable text about what the agent waits for, or NULL if it waits for
 * nothing. scratch is an empty buffer for the text. */
static const char *agent_waits_for(const struct master *m,
                                   const struct master_agent *a,
                                   struct mu_buf *scratch,
                                   struct mu_named *named)
{
    if (mu_list_linked(&a->queued)) {
        return "its turn to be marked unreachable, unless it comes back "
               "(--agent_removal_rate_limit)";
    }
    switch ((enum master_agent_state)a->state) {
    case AGENT_RECOVERED:
        return "the agent to re-register after the failover";
    case AGENT_READMITTING:
        return "the registry to admit it again";
    case AGENT_DISCONNECTED:
        return a->is_shutting_down ? "its host to boot, after a planned stop"
                                   : "the agent to reconnect";
    case AGENT_MARKING:
        return "the registry to mark it unreachable";
    case AGENT_REMOVING:
        return "the registry to remove it";
    case AGENT_MARKING_GONE:
        return "the registry to mark it gone";
    case AGENT_ACTIVE:
        if (a->is_shutting_down || a->has_lease) {
            return a->is_shutting_down ? "its host to shut down"
                                       : "'muster node reboot' to reboot it";
        }
        master_drain_explain(m, a, scratch, named);
        return scratch->len > 0     ? mu_buf_str(scratch)
               : a->trouble != NULL ? a->trouble
                                    : engine_trouble(a);
    case AGENT_UNREACHABLE:
        return "the agent to come back";
    case AGENT_ADMITTING:
    case AGENT_GONE:
    case AGENT_STATES:
        break;
    }
    return NULL;
}

/* A query, for the functions that produce its rows. */
struct sink {
    const struct master *m;
    uint32_t type;
    mu_row_cb cb;
    void *arg;
    const char *task_id; /* of MU_KEY_OF_TASK; NULL: another key */
};

static int agent_row(const struct sink *s, struct master_agent *a)
{
    bool is_unreachable = a->state == AGENT_UNREACHABLE;
    if (a->state == AGENT_ADMITTING || a->state == AGENT_GONE ||
        is_unreachable != (s->type == MU_Q_UNREACHABLE_AGENTS)) {
        return 0;
    }
    const struct mu_resources *all = &a->info.resources;
    struct mu_resources used = {0}, offered = {0};
    struct capability_names names;
    MU_AUTO_BUF(waiting, WAITING_MAX);
    struct mu_named named = {.without = "its tasks to end or to move away"};
    const char *waiting_for = agent_waits_for(s->m, a, &waiting, &named);
    bool is_silent = !is_unreachable && a->silence.kind != MU_SILENCE_NONE;
    const struct mu_agent_row row = {
        .id = a->info.id.s,
        .hostname = a->info.hostname,
        .ip = a->info.ip,
        .version = a->info.version,
        .port = a->info.port,
        .active = master_agent_may_be_offered(a),
        .connected = a->state == AGENT_ACTIVE,
        .registered_ms = a->registered_ms,
        .reregistered_ms = a->reregistered_ms,
        .total = a->plain.count > 0 ? &a->plain : resources_shown(all, &a->plain),
        .used = resources_shown(&a->used, &used),
        .offered = resources_shown(&a->offered, &offered),
        .total_detailed = all,
        .used_detailed = &a->used,
        .offered_detailed = &a->offered,
        .attributes = &a->info.attributes,
        .waiting_for = waiting_for,
        /* The only such reason that a master learns. */
        .unwell = a->is_shutting_down && master_agent_is_registered(a)
                      ? "the host is shutting down"
                      : NULL,
        .named = named.framework_id != NULL ? &named : NULL,
        .deactivated = a->drain.deactivated,
        .drain = a->state == AGENT_ACTIVE && master_agent_is_draining(a) ? MU_DRAINING
                                                                         : a->drain.state,
        .drain_has_grace = a->drain.has_grace,
        .drain_marks_gone = a->drain.mark_gone,
        .drain_grace_ms = a->drain.grace_ms,
        .drain_began_ms = a->drain.began_ms,
        .task_count = a->task_count,
        .drain_deadline_ms = a->drain.state == MU_DRAINING ? a->drain.deadline_ms : 0,
        .unreachable_ms = is_unreachable ? a->since_ms : 0,
        .configured = a->base.count > 0 ? &a->base : resources_configured(all, &a->base),
        .routes_traffic = (a->info.abilities & MU_ROUTES_TRAFFIC) != 0,
        .silence = is_silent ? a->silence.kind : MU_SILENCE_NONE,
        .seems_dead = is_silent && a->silence.seems_dead,
        .silent_since_ms = is_silent ? a->silence.heard_ms : 0,
        .runtimes = a->info.runtimes,
        .containerizers = a->info.containerizers,
        .capabilities = names.v,
        .capability_count = agent_capabilities(a->info.abilities, &names),
    };
    s->cb(s->arg, &row);
    mu_resources_release(&used);
    mu_resources_release(&offered);
    return 1;
}

static int engine_host_row(const struct sink *s, struct master_agent *a)
{
    if (a->state == AGENT_GONE || !plug_has_engine(a->info.runtimes)) {
        return 0;
    }
    const struct plug_engine_host_row row = {
        .hostname = a->info.hostname,
        .attributes = &a->info.attributes,
        .resources = &a->info.resources,
        .abilities = a->info.abilities,
        .runtimes = a->info.runtimes,
        .is_connected = a->state == AGENT_ACTIVE,
    };
    s->cb(s->arg, &row);
    return 1;
}

static int clone_row(const struct sink *s, struct master_agent *a)
{
    if (!master_clone_is_waiting(s->m, a)) {
        return 0;
    }
    const struct plug_clone_row row = {
        .agent_id = a->info.id.s,
        .hostname = a->clone.hostname,
        .ip = a->clone.ip,
        .original_hostname = a->info.hostname,
        .original_ip = a->info.ip != NULL ? a->info.ip : "",
        .is_original_connected = a->state == AGENT_ACTIVE,
    };
    s->cb(s->arg, &row);
    return 1;
}

uint64_t
master_agent_link(const struct master *m, const char *agent_id, uint32_t *out_abilities)
{
    const struct master_agent *a =
        m->leadership == NULL ? NULL : mu_map_get(&m->leadership->agents, agent_id);
    /* In other states, the agent does not know yet that it is registered. */
    if (a == NULL || a->state != AGENT_ACTIVE) {
        return 0;
    }
    *out_abilities = a->info.abilities;
    return a->peer.link;
}

void master_agent_ids(const struct master *m, struct mu_strings *out)
{
    if (m->leadership != NULL) {
        mu_map_foreach (e, &m->leadership->agents) {
            mu_strings_add(out, e->key);
        }
    }
}

bool master_is_open(const struct master *m)
{
    return m->mode == MASTER_LEADING;
}

bool master_framework_contact(const struct master *m,
                              const char *framework_id,
                              uint64_t *out_link,
                              const char **out_principal)
{
    const struct master_framework *f =
        m->leadership == NULL ? NULL
                              : mu_map_get(&m->leadership->frameworks, framework_id);
    /* A framework that is being removed does not exist for its scheduler. */
    if (f == NULL || f->state == FRAMEWORK_TERMINATING) {
        return false;
    }
    *out_link = f->peer.link;
    *out_principal = f->info.principal;
    return true;
}

/* Call each() for the agent with the id key, or for all agents if key is NULL. */
static int each_agent(const struct sink *s,
                      const char *key,
                      int (*each)(const struct sink *s, struct master_agent *a))
{
    if (key != NULL) {
        struct master_agent *a = mu_map_get(&s->m->leadership->agents, key);
        return a != NULL ? each(s, a) : 0;
    }
    int count = 0;
    mu_map_foreach (e, &s->m->leadership->agents) {
        count += each(s, e->value);
    }
    return count;
}

/* Call each() for the framework with the id key, or for all frameworks if key is NULL:
 * first the live frameworks, then the completed frameworks. */
static int each_framework(const struct sink *s,
                          const char *key,
                          int (*each)(const struct sink *s,
                                      const struct master_framework *f))
{
    const struct leadership *l = s->m->leadership;
    if (key != NULL) {
        const struct master_framework *f = mu_map_get(&l->frameworks, key);
        f = f != NULL ? f : mu_map_get(&l->completed, key);
        return f != NULL ? each(s, f) : 0;
    }
    int count = 0;
    mu_map_foreach (e, &l->frameworks) {
        count += each(s, e->value);
    }
    mu_map_foreach (e, &l->completed) {
        count += each(s, e->value);
    }
    return count;
}

static int framework_row(const struct sink *s, const struct master_framework *f)
{
    /* The master keeps only the sums of a framework's scalars, without roles and ports.
     * MU_Q_ALLOCATIONS has the rest. */
    struct mu_resources used = {0};
    struct mu_resources offered = {0};
    quantities_to_resources(&f->used, &s->m->leadership->names, &used);
    quantities_to_resources(&f->offered, &s->m->leadership->names, &offered);
    struct capability_names names;
    struct mu_framework_row row = framework_row_of(&f->info, &names);
    row.active = f->state == FRAMEWORK_CONNECTED && f->alloc.is_active;
    row.connected = f->state == FRAMEWORK_CONNECTED;
    /* For clients, a framework is completed as soon as it is removed. */
    row.completed = f->state >= FRAMEWORK_TERMINATING;
    row.recovered = f->state == FRAMEWORK_RECOVERED;
    row.registered_ms = f->registered_ms;
    row.reregistered_ms = f->reregistered_ms;
    row.unregistered_ms = f->unregistered_ms;
    row.used = &used;
    row.offered = &offered;
    row.task_count = f->tasks.count;
    row.is_former = f->heir != NULL && master_is_of_built_in(&f->info);
    row.offer_constraints = offer_constraints_json(f->constraints);
    s->cb(s->arg, &row);
    mu_resources_release(&used);
    mu_resources_release(&offered);
    return 1;
}

static int task_rows(const struct sink *s, const struct master_framework *f)
{
    return master_task_rows(f, s->task_id, s->cb, s->arg);
}

const struct mu_resources *master_offer_resources(const struct master *m, const char *id)
{
    const struct master_offer *o =
        m->leadership != NULL ? mu_map_get(&m->leadership->offers, id) : NULL;
    return o != NULL ? &o->resources : NULL;
}

static int offer_rows(const struct sink *s, const struct master_framework *f)
{
    struct mu_resources shown = {0};
    int count = 0;
    mu_list_each (const struct master_offer, o, &f->offers, of_framework) {
        const struct mu_offer_row row = {.id = o->id.s,
                                         .agent_id = o->agent->info.id.s,
                                         .framework_id = f->info.id.s,
                                         .resources =
                                             resources_shown(&o->resources, &shown),
                                         .role = allocator_seat_role(o->seat)};
        s->cb(s->arg, &row);
        count++;
    }
    mu_resources_release(&shown);
    return count;
}

static int executor_rows(const struct sink *s, const struct master_framework *f)
{
    int count = 0;
    mu_list_each (const struct master_executor, e, &f->executors, of_framework) {
        const struct mu_executor_row row = {.info = e->info,
                                            .agent_id = e->agent->info.id.s,
                                            .role = allocator_seat_role(e->seat)};
        s->cb(s->arg, &row);
        count++;
    }
    return count;
}

static int agent_task_rows(const struct sink *s, struct master_agent *a)
{
    int count = 0;
    mu_list_each (const struct master_task, t, &a->tasks, on_agent) {
        if (!mu_task_state_is_terminal(t->state) && !t->is_unreachable) {
            const struct mu_task_row row = {.info = master_task_describe(t),
                                            .state = t->state,
                                            .role = master_task_role(t)};
            s->cb(s->arg, &row);
            mu_task_info_unref(row.info);
            count++;
        }
    }
    return count;
}

static int allocation_rows(const struct sink *s, struct master_agent *a)
{
    struct mu_allocation_row row = {.agent_id = a->info.id.s};
    master_agent_update_holdings(a);
    for (size_t i = 0; i < a->holdings.count; i++) {
        const struct master_holding *h = &a->holdings.v[i];
        row.framework_id = h->framework->info.id.s;
        row.role = allocator_seat_role(h->seat);
        row.resources = a->holdings.count == 1 ? &a->used : &h->resources;
        s->cb(s->arg, &row);
    }
    int count = (int)a->holdings.count;
    row.is_offered = true;
    mu_list_each (const struct master_offer, o, &a->offers, on_agent) {
        row.framework_id = o->framework->info.id.s;
        row.role = allocator_seat_role(o->seat);
        row.resources = &o->resources;
        s->cb(s->arg, &row);
        count++;
    }
    return count;
}

int master_query(
    const struct master *m, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    const struct sink s = {m, type, cb, arg, plug_task_of_key(key)};
    /* Only the leading master knows agents, frameworks and tasks. */
    bool leading = m->mode == MASTER_LEADING;
    switch (type) {
    case MU_Q_MASTER:
        return query_master(m, cb, arg);
    case MU_Q_AGENTS:
    case MU_Q_UNREACHABLE_AGENTS:
        return leading ? each_agent(&s, key, agent_row) : 0;
    case PLUG_Q_ENGINE_HOSTS:
        return leading ? each_agent(&s, key, engine_host_row) : MU_E_UNAVAILABLE;
    case PLUG_Q_CLONES:
        return leading ? each_agent(&s, key, clone_row) : 0;
    case PLUG_Q_DISTANT_AGENTS:
        return master_distant_query(m, cb, arg);
    case MU_Q_FRAMEWORKS:
        return leading ? each_framework(&s, key, framework_row) : 0;
    case MU_Q_TASKS:
        return leading ? each_framework(&s, s.task_id != NULL ? NULL : key, task_rows)
                       : 0;
    case MU_Q_AGENT_TASKS:
        return leading && key != NULL ? each_agent(&s, key, agent_task_rows) : 0;
    case MU_Q_ALLOCATIONS:
        return leading ? each_agent(&s, key, allocation_rows) : 0;
    case MU_Q_OFFERS:
        return leading ? each_framework(&s, key, offer_rows) : 0;
    case MU_Q_EXECUTORS:
        return leading ? each_framework(&s, key, executor_rows) : 0;
    case MU_Q_ROLES:
        return leading ? master_role_rows(m->leadership, key, cb, arg) : 0;
    default:
        return MU_E_INVALID;
    }
}
