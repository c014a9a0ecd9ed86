/* See order.h. */
#include "cli/translate/starts/order.h"

#include <string.h>

#include "cli/fields.h"
#include "cli/translate/defaults/defaults.h"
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
                !cmp_image_may_check(all, other)) {
                cmp_warn(all->r, n, "'%s' has no 'healthcheck', and %s. Add one.", n->key,
                         all->is_private ? "its image has none"
                                         : "Muster does not use the image's own");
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

/* With the cautious order, a service also waits for those that it calls, unless they wait
 * for it. The address of a database is often in the program, so all other services count
 * as its callers. */
static void add_implied_needs(struct cmp_apps *all, size_t index)
{
    struct cmp_app *a = &all->v[index];
    if (leads_to(all, index, index, (bool[CMP_SERVICES_MAX]){0})) {
        cmp_error(
            all->r, a->service,
            "'%s' waits for itself through 'depends_on' or 'links'. Break that cycle.",
            a->service->key);
    }
    /* An app from which an earlier search has not found this one need not be searched
     * again. */
    bool seen[CMP_SERVICES_MAX] = {0};
    for (size_t i = 0; i < all->count; i++) {
        bool calls = a->calls[i] || (all->v[i].is_database && !a->is_database);
        if (calls && !all->v[i].is_job && !a->needs[i] && !all->v[i].calls[index]) {
            a->needs[i] = !leads_to(all, i, index, seen);
            a->is_implied[i] = true;
            if (!a->needs[i]) {
                memset(seen, 0, sizeof(seen));
            }
        }
    }
}

void cmp_order_read(struct cmp_apps *all)
{
    for (size_t i = 0; i < all->count; i++) {
        read_depends_on(all, &all->v[i]);
    }
    for (size_t i = 0; i < all->count; i++) {
        add_implied_needs(all, i);
    }
}

/* ---- one app ---- */

struct waits {
    bool is_exact;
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
        if (!of->needs[i] || (w->is_exact && of->is_implied[i])) {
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
            w->is_exact &&
            (w->is_late[i] || cmp_is(rule, "condition", "service_healthy"));
    }
}

static bool has_exact_order(struct cmp_apps *all, const struct cmp_app *a)
{
    struct waits cautious = {0};
    bool waits = false;
    add_needs(all, a, &cautious);
    for (size_t i = 0; i < all->count; i++) {
        waits |= cautious.seen[i] && !all->v[i].is_job &&
                 !cmp_app_names_dependency(a, &all->v[i]);
    }
    const struct cmp_node *stated = cmp_get(a->service, "depends_on");
    const char *instead = stated != NULL ? "Each 'depends_on' waits for health." : NULL;
    return !CMP_KEEPS(all, a, CMP_OLD_CAUTIOUS_ORDER, .is_unused = !waits, .at = stated,
                      .instead = instead);
}

/* `of` is the app itself, or one of its jobs. */
static void
write_conditions(struct cmp_apps *all, struct cmp_app *a, const struct cmp_app *of)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct cmp_app *other = &all->v[i];
        if (!of->needs[i] || of->is_implied[i] || other->is_job ||
            cmp_app_names_dependency(a, other)) {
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
        if (w->is_required[w->jobs[k]] ||
            CMP_KEEPS(all, a, CMP_OLD_REQUIRED_JOBS,
                      .correction = "A job with 'required: false' may fail.")) {
            continue;
        }
        cmp_json_add(a->json, "dependsOn",
                     json_pack("{sssb}", "job", job->id, "required", false));
    }
    write_conditions(all, a, a);
}

static void
warn_of_idle_rules(struct cmp_apps *all, const struct cmp_app *a, bool is_exact)
{
    const char *way_out = !all->is_private
                              ? "A service keeps running while another one is updated."
                              : "This service has the order of an earlier version. Give "
                                "it 'x-muster: {dependsOn: []}'.";
    CMP_EACH(rule, cmp_get(a->service, "depends_on"))
    {
        const struct cmp_app *other = cmp_app_find(all, rule->key);
        if (other == NULL) {
            continue;
        }
        if (cmp_is(rule, "restart", "true") && (!is_exact || other->is_job)) {
            cmp_warn(all->r, cmp_get(rule, "restart"),
                     "'depends_on.*.restart' has no effect. %s",
                     is_exact ? "A run of a job restarts no service." : way_out);
        }
        if (cmp_is(rule, "required", "false") && !is_exact && all->is_private) {
            cmp_warn(all->r, cmp_get(rule, "required"),
                     "'required: false' has no effect. %s", way_out);
        }
    }
}

json_t *cmp_order_write(struct cmp_apps *all, struct cmp_app *a)
{
    struct waits w = {.is_exact = has_exact_order(all, a)};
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
    if (w.is_exact) {
        write_depends_on(all, a, &w);
    }
    warn_of_idle_rules(all, a, w.is_exact);
    return before;
}
