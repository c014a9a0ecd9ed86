/* See summary.h.
 *
 * One pass over the tasks counts them for their agents and for their frameworks. The
 * answer also lists the frameworks of each agent, and the agents of each framework. The
 * tasks are read one framework after the other. So, to avoid duplicates in these lists,
 * it is enough to check the last framework that was recorded for the agent.
 *
 * The tasks are read in parts, so that other requests do not wait (kit/pieces.h). The
 * answer is written after that, also in parts. */
#include "summary.h"

#include <stdlib.h>
#include <string.h>

#include "answers.h"
#include "frameworks.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/leadership.h"
#include "kit/pieces.h"
#include "leader.h"
#include "objects.h"
#include "slaves.h"

enum { TASKS_AT_ONCE = 64, AGENTS_AT_ONCE = 16 };

struct counts {
    uint32_t of[MU_TASK_STATE_COUNT];
};

/* An agent. It borrows the ids of the frameworks that have tasks on this agent. */
struct agent {
    char *id;
    struct counts tasks;
    const char **frameworks;
    size_t count, cap;
};

struct framework {
    char *id;
    struct counts tasks;
    size_t *agents; /* indexes into summary.agents */
    size_t count, cap;
};

struct summary {
    struct plug_pieces pieces;
    struct mso_script script;
    struct plug_viewer viewer;
    struct plug_leadership leadership;
    struct mu_jw w;
    struct agent *agents; /* sorted by id */
    size_t agent_count, agent_cap;
    struct mu_strings order;      /* their ids, in the order of the core */
    size_t written;               /* first the agents, then the frameworks */
    struct framework *frameworks; /* in the order of the core */
    size_t framework_count, framework_cap;
    size_t at; /* the index of the framework whose tasks are being counted */
    struct plug_reader *tasks;
    struct plug_sums ports;
};

/* ---- counting ---- */

static void take_agent(void *arg, const void *row)
{
    struct summary *s = arg;
    const struct mu_agent_row *a = row;
    if (!mso_is_recovered(a)) {
        s->agents =
            plug_grow(s->agents, s->agent_count, &s->agent_cap, sizeof(*s->agents));
        s->agents[s->agent_count++] = (struct agent){.id = plug_strdup(a->id)};
        mu_strings_add(&s->order, a->id);
    }
}

static int by_id(const void *a, const void *b)
{
    return strcmp(((const struct agent *)a)->id, ((const struct agent *)b)->id);
}

static struct agent *find_agent(const struct summary *s, const char *id)
{
    char *key = (char *)(uintptr_t)id;
    const struct agent wanted = {.id = key};
    return s->agent_count == 0
               ? NULL
               : bsearch(&wanted, s->agents, s->agent_count, sizeof(*s->agents), by_id);
}

/* Record that framework f has a task on agent a. Add f to the agent's list and a to the
 * framework's list, unless an earlier task has already added this pair. */
static void connect_both(const struct summary *s, struct agent *a, struct framework *f)
{
    if (a->count > 0 && a->frameworks[a->count - 1] == f->id) {
        return;
    }
    a->frameworks = plug_grow(a->frameworks, a->count, &a->cap, sizeof(*a->frameworks));
    a->frameworks[a->count++] = f->id;
    f->agents = plug_grow(f->agents, f->count, &f->cap, sizeof(*f->agents));
    f->agents[f->count++] = (size_t)(a - s->agents);
}

static void count_task(void *arg, const void *row)
{
    struct summary *s = arg;
    const struct mu_task_row *t = row;
    struct framework *f = &s->frameworks[s->at];
    struct agent *a = find_agent(s, t->info->agent_id.s);
    f->tasks.of[t->state]++;
    if (a != NULL) {
        a->tasks.of[t->state]++;
        connect_both(s, a, f);
    }
}

/* As in Mesos, completed frameworks and their tasks are left out. */
static void take_framework(void *arg, const void *row)
{
    struct summary *s = arg;
    const struct mu_framework_row *f = row;
    if (f->completed) {
        return;
    }
    s->frameworks = plug_grow(s->frameworks, s->framework_count, &s->framework_cap,
                              sizeof(*s->frameworks));
    s->frameworks[s->framework_count++] = (struct framework){.id = plug_strdup(f->id)};
}

/* ---- writing ---- */

static void write_counts(struct mu_jw *w, const struct counts *c)
{
    static const enum mu_task_state shown[] = {
        MU_TASK_STAGING,  MU_TASK_STARTING,   MU_TASK_RUNNING, MU_TASK_KILLING,
        MU_TASK_FINISHED, MU_TASK_KILLED,     MU_TASK_FAILED,  MU_TASK_LOST,
        MU_TASK_ERROR,    MU_TASK_UNREACHABLE};
    for (size_t i = 0; i < PLUG_COUNT_OF(shown); i++) {
        mu_jw_kv_int(w, mu_task_state_name(shown[i]), c->of[shown[i]]);
    }
}

static void write_agent(void *arg, const void *row)
{
    struct summary *s = arg;
    struct mu_jw *w = &s->w;
    const struct agent *a = find_agent(s, ((const struct mu_agent_row *)row)->id);
    if (a == NULL) {
        return;
    }
    mu_jw_object_begin(w);
    mso_write_slave_members(w, row);
    write_counts(w, &a->tasks);
    mso_write_strings(w, "framework_ids", a->frameworks, a->count);
    mu_jw_object_end(w);
}

/* Returns NULL if the framework was already completed when the counting began, or if the
 * framework registered after the counting began. */
static const struct framework *find_framework(const struct summary *s, const char *id)
{
    for (size_t i = 0; i < s->framework_count; i++) {
        if (strcmp(s->frameworks[i].id, id) == 0) {
            return &s->frameworks[i];
        }
    }
    return NULL;
}

static void write_framework(void *arg, const void *row)
{
    struct summary *s = arg;
    struct mu_jw *w = &s->w;
    const struct framework *f =
        find_framework(s, ((const struct mu_framework_row *)row)->id);
    if (f == NULL) {
        return;
    }
    mu_jw_object_begin(w);
    mso_write_framework_head(w, row, &s->ports);
    write_counts(w, &f->tasks);
    plug_kv_array(w, "slave_ids");
    for (size_t i = 0; i < f->count; i++) {
        mu_jw_string(w, s->agents[f->agents[i]].id);
    }
    mu_jw_array_end(w);
    mu_jw_object_end(w);
}

static void take_hostname(void *arg, const void *row)
{
    mu_jw_kv_string(arg, "hostname", ((const struct mu_master_row *)row)->hostname);
}

static void destroy(struct plug_pieces *p)
{
    struct summary *s = (struct summary *)p;
    for (size_t i = 0; i < s->agent_count; i++) {
        free(s->agents[i].id);
        free(s->agents[i].frameworks);
    }
    for (size_t i = 0; i < s->framework_count; i++) {
        free(s->frameworks[i].id);
        free(s->frameworks[i].agents);
    }
    mu_strings_release(&s->order);
    free(s->agents);
    free(s->frameworks);
    plug_read_end(s->tasks);
    plug_sums_release(&s->ports);
    plug_pieces_release(p);
    free(s);
}

static void write_head(struct summary *s)
{
    (void)mu_buf_puts(&s->pieces.out, s->script.begin);
    mu_jw_init(&s->w, &s->pieces.out);
    mu_jw_object_begin(&s->w);
    (void)plug_view(&s->viewer, MU_Q_MASTER, NULL, take_hostname, &s->w);
    mso_write_flag(&s->viewer, &s->w, "cluster");
    plug_kv_array(&s->w, "slaves");
}

/* Write the next agent or framework. Returns false at the end of the answer. */
static bool write_next(struct summary *s)
{
    size_t at = s->written++;
    if (at < s->agent_count) {
        (void)plug_view(&s->viewer, MU_Q_AGENTS, s->order.v[at], write_agent, s);
        return true;
    }
    at -= s->agent_count;
    if (at == 0) {
        mu_jw_array_end(&s->w);
        plug_kv_array(&s->w, "frameworks");
    }
    if (at < s->framework_count) {
        (void)plug_view(&s->viewer, MU_Q_FRAMEWORKS, s->frameworks[at].id,
                        write_framework, s);
        return true;
    }
    mu_jw_array_end(&s->w);
    mu_jw_object_end(&s->w);
    (void)mu_buf_puts(&s->pieces.out, s->script.end);
    return false;
}

static int write_some(struct plug_pieces *p)
{
    struct summary *s = (struct summary *)p;
    int rc = plug_leadership_check(&s->leadership, s->viewer.core);
    if (rc < 0) {
        return rc;
    }
    if (s->at == s->framework_count) {
        if (plug_sums_next(&s->ports)) {
            return 1;
        }
        bool has_more = true;
        for (int i = 0; has_more && i < AGENTS_AT_ONCE; i++) {
            has_more = write_next(s);
        }
        return has_more;
    }
    if (s->tasks == NULL) {
        s->tasks = plug_read_begin(&s->viewer, MU_Q_TASKS, s->frameworks[s->at].id);
    }
    rc = plug_read_next(s->tasks, TASKS_AT_ONCE, count_task, s);
    if (rc == 0) {
        plug_read_end(s->tasks);
        s->tasks = NULL;
        s->at++;
    }
    return rc < 0 ? rc : 1;
}

void mso_on_state_summary(void *arg,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req)
{
    const struct mso_route *r = arg;
    if (!mso_lead_or_redirect(r, x, req)) {
        return;
    }
    struct summary *s = PLUG_NEW(struct summary);
    plug_pieces_init(&s->pieces, r->mso->host, x, MSO_JSON_MAX);
    s->pieces.write = write_some;
    s->pieces.destroy = destroy;
    mso_script_of(req, &s->script);
    mso_viewer_init(r, req, &s->viewer);
    plug_leadership_note(&s->leadership, s->viewer.core);
    (void)plug_view(&s->viewer, MU_Q_AGENTS, NULL, take_agent, s);
    if (s->agent_count > 1) {
        qsort(s->agents, s->agent_count, sizeof(*s->agents), by_id);
    }
    (void)plug_view(&s->viewer, MU_Q_FRAMEWORKS, NULL, take_framework, s);
    plug_sums_begin(&s->ports, &s->viewer, PLUG_SUM_PORTS);
    write_head(s);
    mso_send_pieces(r->mso, &s->pieces, s->script.type);
}
