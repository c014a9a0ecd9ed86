/* See runtimes.h. */
#include "machine/guards/runtimes.h"

#include "apps/app_engine.h"
#include "apps/compose/wording.h"
#include "base/alloc.h"
#include "launch/runtime.h"
#include "machine/guards/writing.h"
#include "machine/homes/homes.h"
#include "machine/hosts/hosts.h"
#include "machine/hosts/request.h"
#include "machine/machine.h"
#include "machine/states.h"
#include "machine/tasks/tasks.h"
#include "views/runtimes.h"

/* The views of struct runtime_cluster. A home without data ties no app to its host. */
static int
query_cluster(const void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    const struct scheduler *s = arg;
    if (type != MU_Q_HOMES) {
        return s->cfg.query_master != NULL
                   ? s->cfg.query_master(s->cfg.explain_arg, type, key, cb, cb_arg)
                   : MU_E_UNSUPPORTED;
    }
    int count = 0;
    for (const struct sched_home *h = homes_first(s, key); h != NULL;
         h = homes_next(s, h)) {
        if (h->state != HOME_GIVEN_UP && home_may_have_data(h)) {
            cb(cb_arg, &(struct mu_home_row){.agent_id = h->agent_id.s});
            count++;
        }
    }
    return count;
}

static bool wants_instances(const struct mu_app *app)
{
    return app != NULL && (app->instances > 0 || app->every_host);
}

/* Does an instance run on a host that lacks the engine for `next`? Then `out` says why.
 */
static bool leaves_native_host(const struct scheduler *s,
                               const struct mu_app *next,
                               struct match_result *out)
{
    mu_omap_foreach (e, &app_get(s, next->id)->tasks) {
        const struct sched_task *t = e->value;
        const struct known_host *h = mu_omap_get(&s->hosts.all, t->agent->id.s);
        if (t->phase == TASK_ENDED || h == NULL) {
            continue;
        }
        const struct match_request in = hosts_request(s, next, &h->all);
        *out = (struct match_result){0};
        if (runtime_bars(&in, out) && out->needs_engine) {
            return true;
        }
    }
    return false;
}

static bool can_move(const struct scheduler *s, const struct scheduler_change *c)
{
    /* Volumes that only the new definition has are created wherever it starts. */
    bool has_volumes = c->from->disk_count > 0 || c->from->borrows.count > 0;
    bool needs_volumes = c->to->disk_count > 0 || c->to->borrows.count > 0;
    if (c->to->every_host || (has_volumes && needs_volumes)) {
        return false;
    }
    struct runtime_engines engines = {.app = c->to};
    /* After an error, no host counts. */
    (void)query_cluster(s, PLUG_Q_ENGINE_HOSTS, NULL, runtime_note_engine, &engines);
    return engines.has_other_host;
}

static bool begins_to_need_engine(const struct scheduler_change *c)
{
    if (c->from == NULL || !wants_instances(c->to)) {
        return false;
    }
    /* If the stored definition needs one too, the user has accepted that already. */
    return plug_app_is_docker(c->to) && plug_app_needs_engine(c->to, NULL) &&
           !(plug_app_is_docker(c->from) && plug_app_needs_engine(c->from, NULL));
}

/* The caller frees the result. NULL: the change strands no instance. */
static char *describe_stranded(const struct scheduler *s,
                               const struct scheduler_change *c)
{
    struct match_result why;
    if (!begins_to_need_engine(c) || !leaves_native_host(s, c->to, &why) ||
        can_move(s, c)) {
        return NULL;
    }
    return mu_xasprintf(
        "An instance of %s could not be replaced: %s. Remove the setting, "
        "or first run 'muster node switch HOST docker'.",
        plug_app_name(c->to), why.text);
}

/* The same for an app that would wait for ever, whether or not it has instances now. */
static char *describe_hostless(const struct scheduler *s,
                               const struct proposal *p,
                               const struct scheduler_change *c)
{
    const struct runtime_cluster cluster = {query_cluster, s, s->now.wall_ms};
    MU_AUTO_BUF(why, 8192);
    bool is_deploy = writing_is_declared(p, c->app_id) || p->command->is_rollback;
    if (!is_deploy || !wants_instances(c->to) ||
        !runtime_has_no_host(&cluster, c->to, NULL, &why)) {
        return NULL;
    }
    /* An app that waits already must not block the rest of its project. */
    if (wants_instances(c->from) && runtime_has_no_host(&cluster, c->from, NULL, NULL)) {
        return NULL;
    }
    return mu_xasprintf("%s could not run: %s", plug_app_name(c->to), mu_buf_str(&why));
}

/* The same for an app that is created or changed, and that native hosts will not take. */
static char *describe_skipped(const struct scheduler_change *c)
{
    MU_AUTO_BUF(setting, 4096);
    if (c->to == NULL || !plug_app_is_docker(c->to) ||
        !plug_app_needs_engine(c->to, &setting) ||
        (c->from != NULL && mu_app_same_config(c->from, c->to))) {
        return NULL;
    }
    return mu_xasprintf("%s does not run on native hosts, because %s needs Docker.",
                        plug_app_name(c->to), mu_buf_str(&setting));
}

void runtimes_find_stranded(const struct scheduler *s, struct proposal *p)
{
    for (size_t i = 0; i < p->deployment->change_count; i++) {
        const struct scheduler_change *c = &p->deployment->changes[i];
        bool has_native_host = s->hosts.native_count > 0;
        mu_auto_free char *text = has_native_host ? describe_stranded(s, c) : NULL;
        if (text == NULL) {
            text = describe_hostless(s, p, c);
        }
        bool is_stranded = text != NULL;
        if (!is_stranded && has_native_host) {
            text = describe_skipped(c);
        }
        if (text != NULL) {
            hazards_add(&p->hazards, &(struct mu_hazard){.kind = MU_HAZARD_NEEDS_DOCKER,
                                                         .needs_force = is_stranded,
                                                         .app_id = c->app_id,
                                                         .path = "",
                                                         .text = text});
        }
    }
}
