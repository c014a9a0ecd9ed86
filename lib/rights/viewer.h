/* What a person may see of the cluster.
 *
 * The views of the core (the results of query()) show everything. A handler that answers
 * a person reads the views with plug_view(), which leaves out what the rules of --acls
 * hide from this person:
 *
 *     struct plug_viewer v;
 *     plug_viewer_init(&v, host, core, req);
 *     int rows = plug_view(&v, MU_Q_APPS, NULL, on_app, arg);
 *
 * So a handler cannot forget a rule, and a hidden object looks like one that does not
 * exist. Without rules, plug_view() only calls the core.
 *
 * - An app, and all that belongs to it, is visible if the person may view the app.
 * - A framework is visible if the person may view frameworks of its user.
 * - A task is visible if the person may view tasks of its user, and if its framework and
 *   its app are visible.
 * - An executor is visible if the person may view executors of its user, and if its
 *   framework and its pod are visible.
 * - The reason why an app waits names a task only if that task is visible, and the
 * numbers of a quota only if the person may view that quota.
 * - A role is visible if the person may view it. Hidden frameworks are left out of it.
 * - An agent is visible to everybody. The details of its reservations are visible if
 *   the reservation's role and the app that owns the reservation are visible.
 * - A metric is visible if the framework and the role in its name are visible. A metric
 *   with a principal in its name is visible only to people who may view all frameworks,
 *   because hidden frameworks could belong to this principal.
 *
 * A viewer borrows the name of the person from the request, and is valid as long as the
 * request exists. Call these functions on the loop thread only. */
#ifndef PLUG_VIEWER_H
#define PLUG_VIEWER_H

#include <muster/kind/api.h>

struct plug_viewer {
    const struct mu_host *host;
    const struct mu_core *core;
    const char *principal;
    bool is_process;   /* the process itself: no rule applies */
    bool sees_apps;    /* all of them */
    bool sees_all;     /* all apps, frameworks and tasks */
    bool sees_reasons; /* sees_all, and all quotas */
    /* NULL, or the caller's list for plug_note_refused() (verdict.h). */
    struct mu_pairs *refused;
};

void plug_viewer_init(struct plug_viewer *v,
                      const struct mu_host *host,
                      const struct mu_core *core,
                      const struct mu_http_request *req);

/* Initialize a viewer from the name of a person. principal is NULL for a person who has
 * not signed in. */
void plug_viewer_init_person(struct plug_viewer *v,
                             const struct mu_host *host,
                             const struct mu_core *core,
                             const char *principal);

/* A viewer who sees everything, for work that a process does for itself. */
void plug_viewer_init_all(struct plug_viewer *v,
                          const struct mu_host *host,
                          const struct mu_core *core);

/* Return true if the person may perform the action on the object. If object is NULL, the
 * person must be allowed to perform it on every object. */
bool plug_may(const struct plug_viewer *v, enum mu_action action, const char *object);
/* Return true if the person may change the cluster, and may see and change every app,
 * with every system user and every secret. */
bool plug_is_administrator(const struct plug_viewer *v);
/* Like plug_may(), for an action whose object is the user of a task. To run a program in
 * a task, the person also needs the rights to change its app and to have its secrets. */
bool plug_may_with_task(const struct plug_viewer *v,
                        enum mu_action action,
                        const struct mu_task_row *t);
/* Return true if the task is visible. framework_user is the user of the task's
 * framework. */
bool plug_sees_task(const struct plug_viewer *v,
                    const struct mu_task_info *t,
                    const char *framework_user);
bool plug_may_with_local_task(const struct plug_viewer *v,
                              enum mu_action action,
                              const struct mu_local_task_row *t);

/* Like query() of the core, without the hidden rows. A deployment that also changes
 * hidden apps is shown without the hidden apps. Returns MU_E_UNSUPPORTED if the view
 * cannot be filtered by rows and the person may not see the whole view. */
int plug_view(
    const struct plug_viewer *v, uint32_t type, const char *key, mu_row_cb cb, void *arg);
/* Like plug_view(), but read the rows in parts, as with read_begin() and read_next() of
 * the core. The reader borrows v. */
struct plug_reader;
struct plug_reader *
plug_read_begin(const struct plug_viewer *v, uint32_t type, const char *key);
int plug_read_next(struct plug_reader *r, size_t max, mu_row_cb cb, void *arg);
/* NULL is accepted. */
void plug_read_end(struct plug_reader *r);
/* Put the resources whose reservations and volumes the person may see into *out, which
 * borrows their content from `all`. The caller frees only out->v. */
void plug_view_resources(const struct plug_viewer *v,
                         const struct mu_resources *all,
                         struct mu_resources *out);
/* Return true if the person may see every one of these resources. */
bool plug_sees_resources(const struct plug_viewer *v, const struct mu_resources *all);
/* Return text, or named->without if the person may not see all that text names. named may
 * be NULL. plug_view() has done this for the texts of its rows. */
const char *plug_view_text(const struct plug_viewer *v,
                           const char *text,
                           const struct mu_named *named);
/* Call cb with an event of the core, unless the person may not see it. */
void plug_view_event(const struct plug_viewer *v,
                     const struct mu_event *ev,
                     mu_event_cb cb,
                     void *arg);
/* Like metrics_each of the host, without the hidden metrics. */
void plug_view_metrics(const struct plug_viewer *v,
                       void (*cb)(void *arg, const char *name, double value),
                       void *arg);

#endif
