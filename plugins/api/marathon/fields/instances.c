/* See instances.h. */
#include "fields/instances.h"

#include "apps/app_fields.h"

struct manual_scaling {
    const struct mu_app *given;
    struct mrt_notes *notes;
    struct mrt_problems *problems;
};

static void judge_manual_scaling(void *arg, const void *row)
{
    const struct manual_scaling *s = arg;
    const struct mu_app *stored = ((const struct mu_app_row *)row)->app, *app = s->given;
    const struct mu_app_field *owner = plug_instances_owner(app);
    if (app->instances == stored->instances || !plug_has_field(stored, owner)) {
        return;
    }
    if (plug_within_range(owner, app->instances) != app->instances) {
        mrt_problem_add(s->problems, MRT_MODEL, "/instances",
                        "'%s' keeps %s between %u and %u instances. Change or remove "
                        "that field, or stop the app with 0.",
                        owner->name, app->id, owner->min_instances, owner->max_instances);
    } else if (stored->instances > 0) {
        mrt_notes_add(
            s->notes, MRT_STORED, app->id, owner->name,
            "sets the number of instances, so it may change your number again.");
    }
}

void mrt_instances_check(const struct plug_viewer *v,
                         const struct mu_command_request *cmd,
                         struct mrt_notes *notes,
                         struct mrt_problems *problems)
{
    for (size_t i = 0; i < cmd->app_count; i++) {
        const struct mu_app *app = cmd->apps[i];
        const struct mu_app_field *owner = plug_instances_owner(app);
        void *unused;
        if (owner != NULL && app->instances > 0 &&
            plug_field_named(v->host, owner->name, &unused) != NULL) {
            /* If this query fails, so does the command. */
            (void)plug_view(v, app->pod != NULL ? MU_Q_PODS : MU_Q_APPS, app->id,
                            judge_manual_scaling,
                            &(struct manual_scaling){app, notes, problems});
        }
    }
}

struct steady_search {
    const struct mu_app *app;
    int64_t version_ms;
    bool is_over;
};

/* The newest version comes first. */
static void pass_scalings(void *arg, const void *row)
{
    struct steady_search *s = arg;
    const struct mu_app *older = ((const struct mu_app_row *)row)->app;
    s->is_over = s->is_over || older->instances == 0 ||
                 older->last_config_ms != s->app->last_config_ms ||
                 !mu_app_same_config(older, s->app);
    if (!s->is_over) {
        s->version_ms = older->version_ms;
    }
}

int64_t mrt_instances_steady_version(const struct plug_viewer *v,
                                     const struct mu_app *app)
{
    struct steady_search s = {.app = app, .version_ms = app->version_ms};
    if (plug_instances_owner(app) != NULL) {
        /* Without an answer, each scaling counts as a change. */
        (void)plug_view(v, app->pod != NULL ? MU_Q_POD_VERSIONS : MU_Q_APP_VERSIONS,
                        app->id, pass_scalings, &s);
    }
    return s.version_ms;
}

struct yield_search {
    const char *id;
    bool yields;
};

static void note_yielding(void *arg, const void *row)
{
    struct yield_search *s = arg;
    const struct mu_deployment_row *d = row;
    if (strcmp(d->id, s->id) == 0) {
        s->yields = d->affected_count == 1 && plug_author_yields(d->author);
    }
}

bool mrt_instances_deployment_yields(const struct plug_viewer *v,
                                     const struct mu_app_row *row)
{
    if (row->deployment_count == 0 || plug_instances_owner(row->app) == NULL) {
        return false;
    }
    struct yield_search s = {.id = row->deployments[0]};
    (void)v->core->query(v->core, MU_Q_DEPLOYMENTS, s.id, note_yielding, &s);
    return s.yields;
}
