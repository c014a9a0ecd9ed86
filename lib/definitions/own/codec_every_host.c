/* See codec_every_host.h. */
#include "definitions/own/codec_every_host.h"

#include <string.h>

#include <muster/json_writer.h>

#include "definitions/json/codec_value.h"
#include "definitions/json/problems.h"

void mrt_every_host_decode(const struct mrt_at *at,
                           const json_t *body,
                           struct mu_app *app)
{
    bool is_on = false;
    app->every_host = mrt_read_bool(at, body, "everyHost", &is_on) && is_on;
    /* A definition that was exported has the number of hosts at that time. It only says
     * that the app is not suspended. */
    if (app->every_host && app->instances > 1) {
        app->instances = 1;
    }
}

void mrt_every_host_keep(struct mu_app *app, const struct mu_app *stored)
{
    app->every_host = stored->every_host;
}

/* Does c depend on where the other instances are? `hostname UNIQUE` holds anyway. */
static bool counts_instances(const struct mu_constraint *c)
{
    if (c->op == MU_OP_UNIQUE) {
        return strcmp(c->field, "hostname") != 0 && strcmp(c->field, "@hostname") != 0;
    }
    return c->op == MU_OP_GROUP_BY || c->op == MU_OP_MAX_PER ||
           (c->op == MU_OP_CLUSTER && (c->value == NULL || c->value[0] == '\0'));
}

void mrt_every_host_settle(const struct mrt_at *at,
                           const struct mu_app *app,
                           bool is_kept)
{
    if (!app->every_host) {
        return;
    }
    const char *hint =
        is_kept ? " The stored definition has 'everyHost'. Send false to remove it." : "";
    char path[MRT_PATH_MAX];
    mrt_path(at, "everyHost", path);
    if (app->disk_count > 0 || app->externals.count > 0) {
        mrt_problem_add(at->problems, MRT_MODEL, path,
                        "cannot be combined with persistent or external volumes. Keep "
                        "the data of each host in a 'hostPath'.%s",
                        hint);
    }
    for (size_t i = 0; i < app->constraint_count; i++) {
        const struct mu_constraint *c = &app->constraints[i];
        if (counts_instances(c)) {
            mrt_problem_add(at->problems, MRT_MODEL, path,
                            "cannot be combined with the constraint %.60s %s, which "
                            "spreads instances. Choose the hosts with IS, LIKE or "
                            "UNLIKE.%s",
                            c->field, mu_constraint_op_name(c->op), hint);
        }
    }
}

void mrt_every_host_write(struct mu_jw *w, const struct mu_app *app)
{
    if (app->every_host) {
        mu_jw_kv_bool(w, "everyHost", true);
    }
}
