/* Guards one release of a Compose service against an outage. It collects the facts for
 * outage.h, for the service itself and for each service in front of it.
 *
 * A front is a service with counted requests that may pass them on to the changed one,
 * such as the project's own nginx. Muster cannot count those inner requests.
 *
 * A zeroed guard is off, and ignores all calls. Loop thread only. */
#ifndef JDG_GUARD_H
#define JDG_GUARD_H

#include "project.h"
#include "recent.h"

struct jdg_release {
    const struct mu_core *core;
    const struct mu_app *app; /* these two must outlive the guard */
    const char *deployment_id;
    int64_t deployment_ms;
    uint64_t min_requests;
    bool replaces_unfinished;
};

struct jdg_guard {
    struct jdg_release release;
    bool is_on, has_own_requests;
    struct jdg_outage_facts own;
    struct mu_map fronts; /* by app id */
    uint64_t ready_ms;    /* since when a new instance is ready; 0: none is */
    bool do_old_serve;    /* the old instances get all requests of the fronts */
    char ready_task[MU_ID_MAX];
};

struct jdg_finding {
    enum jdg_outage outage;
    /* The rest is only for JDG_OUTAGE_PROVED. */
    struct mu_evidence evidence;
    char *reason;        /* the caller frees it */
    const char *task_id; /* a new instance, if the requests went to a front; or NULL */
};

void jdg_guard_init(struct jdg_guard *g,
                    const struct jdg_release *release,
                    const struct jdg_baseline *baseline,
                    struct jdg_recent *recent,
                    uint64_t now_ms);
void jdg_guard_release(struct jdg_guard *g);
void jdg_guard_add_old(struct jdg_guard *g, const struct jdg_counts *c, uint64_t now_ms);
void jdg_guard_add_new(struct jdg_guard *g,
                       uint64_t requests,
                       uint64_t errors,
                       uint64_t now_ms);
/* Take a count of any other app. Returns true if that app is a front, and the release may
 * have caused the count's failures. */
bool jdg_guard_add_other(struct jdg_guard *g,
                         const char *app_id,
                         const struct jdg_counts *c,
                         uint64_t errors,
                         uint64_t now_ms);
struct jdg_finding jdg_guard_judge(struct jdg_guard *g, uint64_t now_ms);

#endif
