/* See dependencies.h. */
#include "machine/dependencies.h"

#include "machine/runs.h"
#include "machine/store.h"
#include "machine/waiting.h"

/* A job may have thousands of children. The rest starts in the next steps. */
#define STARTS_PER_STEP 250u

void jobs_dependencies_link(struct jobs_machine *m, struct jobs_entry *e)
{
    for (size_t i = 0; i < e->def->dependencies.count; i++) {
        struct jobs_entry *parent = mu_omap_get(&m->entries, e->def->dependencies.v[i]);
        if (parent != NULL) {
            mu_omap_put(&parent->children, e->id, e);
        }
    }
}

void jobs_dependencies_unlink(struct jobs_machine *m, struct jobs_entry *e)
{
    for (size_t i = 0; i < e->def->dependencies.count; i++) {
        struct jobs_entry *parent = mu_omap_get(&m->entries, e->def->dependencies.v[i]);
        if (parent != NULL) {
            (void)mu_omap_remove(&parent->children, e->id);
        }
    }
}

static bool are_parents_done(const struct jobs_machine *m, const struct jobs_entry *e)
{
    const struct mu_strings *parents = &e->def->dependencies;
    for (size_t i = 0; i < parents->count; i++) {
        if (!jobs_parent_is_done(e, mu_omap_get(&m->entries, parents->v[i]))) {
            return false;
        }
    }
    return parents->count > 0;
}

void jobs_dependencies_settle(struct jobs_machine *m, bool only_forget)
{
    struct mu_list *node;
    size_t starts = 0;
    while (starts < STARTS_PER_STEP && (node = mu_list_pop(&m->triggers)) != NULL) {
        struct jobs_entry *e = mu_list_entry(node, struct jobs_entry, in_triggers);
        if (!are_parents_done(m, e) ||
            (e->active_count >= m->cfg.active_max && !only_forget)) {
            continue;
        }
        jobs_store_cut(m);
        e->state.trigger_order = ++m->order;
        jobs_store_state(m, e);
        if (!only_forget) {
            char id[JOB_RUN_ID_LEN + 1];
            jobs_run_make_id(m, e, m->now.wall_ms, NULL, id);
            const struct jobs_start s = {.id = id, .cause = JOB_BY_DEPENDENCIES};
            (void)jobs_run_start(m, e, &s);
            starts++;
        }
    }
}

/* ---- cycles ---- */

struct path_step {
    const struct job *job;
    size_t next; /* index of the next parent to visit */
};

/* A search in depth. It has its own stack, because users choose the length of a chain. */
struct cycle_search {
    const struct jobs_machine *m;
    const struct mu_map *puts;
    struct mu_map seen; /* id -> &is_open or &is_done */
    MU_VEC(struct path_step) path;
    char is_open, is_done;
};

static void enter_job(struct cycle_search *s, const char *id)
{
    const struct job *job = mu_map_get(s->puts, id);
    const struct jobs_entry *e = mu_omap_get(&s->m->entries, id);
    if (job != NULL || e != NULL) {
        const struct path_step step = {job != NULL ? job : e->def, 0};
        mu_map_put(&s->seen, id, &s->is_open);
        MU_VEC_PUSH(&s->path, step);
    }
}

/* The stored jobs have no cycle. So the end of the path has a job of the command that is
 * in the cycle. */
static const char *blame_on_path(const struct cycle_search *s)
{
    size_t i = s->path.count - 1;
    while (i > 0 && mu_map_get(s->puts, s->path.v[i].job->id) == NULL) {
        i--;
    }
    return s->path.v[i].job->id;
}

static const char *search_from(struct cycle_search *s, const char *id)
{
    enter_job(s, id);
    while (s->path.count > 0) {
        struct path_step *top = &s->path.v[s->path.count - 1];
        if (top->next == top->job->dependencies.count) {
            mu_map_put(&s->seen, top->job->id, &s->is_done);
            s->path.count--;
            continue;
        }
        const char *parent = top->job->dependencies.v[top->next++];
        const char *mark = mu_map_get(&s->seen, parent);
        if (mark == &s->is_open) {
            return blame_on_path(s);
        }
        if (mark == NULL) {
            enter_job(s, parent);
        }
    }
    return NULL;
}

const char *jobs_dependencies_find_cycle(const struct jobs_machine *m,
                                         const struct mu_map *puts)
{
    struct cycle_search s = {.m = m, .puts = puts};
    const char *found = NULL;
    mu_map_init(&s.seen, m->cfg.seed);
    for (const struct mu_map_entry *e = puts->first; e != NULL && found == NULL;
         e = e->next) {
        if (mu_map_get(&s.seen, e->key) == NULL) {
            found = search_from(&s, e->key);
        }
    }
    mu_map_release(&s.seen);
    MU_VEC_RELEASE(&s.path);
    return found;
}
