/* See order.h. */
#include "cli/translate/starts/order.h"

#include <string.h>

#include "cli/fields.h"
#include "cli/translate/health.h"

/* ---- who needs whom ---- */

static void read_depends_on(struct cmp_apps *all, struct cmp_app *a)
{
    CMP_EACH(n, cmp_get(a->service, "depends_on"))
    {
        struct cmp_app *other = cmp_app_find(all, n->key);
        if (other == NULL && !cmp_is(n, "required", "false")) {
            cmp_error(all->r, n, "There is no service '%s', or it needs a --profile.",
                      n->key);
        } else if (other != NULL) {
            a->needs[other - all->v] = true;
            other->named_at = other->named_at != NULL ? other->named_at : n;
            if (cmp_is(n, "condition", "service_healthy") && !other->is_job &&
                cmp_get(other->service, "healthcheck.test") == NULL &&
                cmp_get(other->service, "x-muster.healthChecks") == NULL &&
                !cmp_image_may_check(other)) {
                cmp_warn(all->r, n,
                         "'%s' has no 'healthcheck', and its image has none. Add one.",
                         n->key);
            }
        }
    }
}

static bool leads_to(const struct cmp_apps *all, size_t from, size_t to, bool *seen)
{
    seen[from] = true;
    for (size_t i = 0; i < all->count; i++) {
        if (all->v[from].needs[i] &&
            (i == to || (!seen[i] && leads_to(all, i, to, seen)))) {
            return true;
        }
    }
    return false;
}

void cmp_order_read(struct cmp_apps *all)
{
    for (size_t i = 0; i < all->count; i++) {
        read_depends_on(all, &all->v[i]);
    }
    for (size_t i = 0; i < all->count; i++) {
        if (leads_to(all, i, i, (bool[CMP_SERVICES_MAX]){0})) {
            cmp_error(all->r, all->v[i].service,
                      "'%s' waits for itself through 'depends_on' or 'links'. Break that "
                      "cycle.",
                      all->v[i].service->key);
        }
    }
}

/* ---- one app ---- */

struct waits {
    bool seen[CMP_SERVICES_MAX]; /* the services that the app or its jobs need */
    /* By the index of a job: it waits for health, directly or through another job. And
     * the app cannot do without its success. */
    bool is_late[CMP_SERVICES_MAX], is_required[CMP_SERVICES_MAX];
    size_t jobs[CMP_SERVICES_MAX], job_count; /* each after those that it needs */
};

static const struct cmp_node *rule_for(const struct cmp_app *of,
                                       const struct cmp_app *other)
{
    return cmp_member(cmp_get(of->service, "depends_on"), other->service->key);
}

/* A job has no deployment that could wait. So the app waits for the services that its
 * jobs need, and runs each job after those that this job needs. */
static void add_needs(struct cmp_apps *all, const struct cmp_app *of, struct waits *w)
{
    for (size_t i = 0; i < all->count; i++) {
        if (!of->needs[i]) {
            continue;
        }
        const struct cmp_node *rule = rule_for(of, &all->v[i]);
        bool is_new = !w->seen[i];
        w->seen[i] = true;
        if (is_new && all->v[i].is_job) {
            add_needs(all, &all->v[i], w);
            w->jobs[w->job_count++] = i;
        }
        w->is_required[i] |= !cmp_is(rule, "required", "false");
        w->is_late[of - all->v] |=
            w->is_late[i] || cmp_is(rule, "condition", "service_healthy");
    }
}

/* `of` is the app itself, or one of its jobs. */
static void
write_conditions(struct cmp_apps *all, struct cmp_app *a, const struct cmp_app *of)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct cmp_app *other = &all->v[i];
        if (!of->needs[i] || other->is_job || cmp_app_names_dependency(a, other)) {
            continue;
        }
        const struct cmp_node *rule = rule_for(of, other);
        json_t *entry = json_pack(
            "{ssssss*}", "app", other->id, "condition",
            cmp_is(rule, "condition", "service_healthy") ? "healthy" : "started", "job",
            of->is_job ? of->id : NULL);
        if (cmp_is(rule, "required", "false")) {
            cmp_json_set(entry, "required", json_false());
        }
        if (cmp_is(rule, "restart", "true") && !of->is_job) {
            cmp_json_set(entry, "restart", json_true());
        }
        cmp_json_add(a->json, "dependsOn", entry);
    }
}

static bool is_replaced_in(const struct cmp_app *a, const char *path, const char *key)
{
    const struct cmp_node *own = cmp_member(cmp_get(a->service, path), key);
    return own != NULL && (own->overrides || own->kind == CLI_NODE_NULL);
}

static void
write_depends_on(struct cmp_apps *all, struct cmp_app *a, const struct waits *w)
{
    if (is_replaced_in(a, "x-muster", "dependencies")) {
        return;
    }
    bool has_jobs = !is_replaced_in(a, "x-muster", "release") &&
                    !is_replaced_in(a, "x-muster.release", "before");
    for (size_t k = 0; has_jobs && k < w->job_count; k++) {
        const struct cmp_app *job = &all->v[w->jobs[k]];
        write_conditions(all, a, job);
        if (!w->is_required[w->jobs[k]]) {
            cmp_json_add(a->json, "dependsOn",
                         json_pack("{sssb}", "job", job->id, "required", false));
        }
    }
    write_conditions(all, a, a);
}

static void warn_of_idle_rules(struct cmp_apps *all, const struct cmp_app *a)
{
    CMP_EACH(rule, cmp_get(a->service, "depends_on"))
    {
        const struct cmp_app *other = cmp_app_find(all, rule->key);
        if (other != NULL && other->is_job && cmp_is(rule, "restart", "true")) {
            cmp_warn(all->r, cmp_get(rule, "restart"),
                     "'depends_on.*.restart' has no effect. A run of a job restarts no "
                     "service.");
        }
    }
}

json_t *cmp_order_write(struct cmp_apps *all, struct cmp_app *a)
{
    struct waits w = {0};
    json_t *before = json_array();
    add_needs(all, a, &w);
    /* The jobs run one after the other. A job that waits for no health comes first,
     * because it may be the one that makes a service healthy. */
    for (int late = 0; late <= 1; late++) {
        for (size_t k = 0; k < w.job_count; k++) {
            if (w.is_late[w.jobs[k]] == (late == 1)) {
                (void)json_array_append_new(before, json_string(all->v[w.jobs[k]].id));
            }
        }
    }
    for (size_t i = 0; i < all->count; i++) {
        if (w.seen[i] && !all->v[i].is_job) {
            cmp_json_add(a->json, "dependencies", json_string(all->v[i].id));
        }
    }
    write_depends_on(all, a, &w);
    warn_of_idle_rules(all, a);
    return before;
}
