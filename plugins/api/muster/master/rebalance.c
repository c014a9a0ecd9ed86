/* See rebalance.h. */
#include "master/rebalance.h"

#include "kit/json_members.h"
#include "master/leader.h"
#include "requests/answers.h"
#include "requests/arguments.h"
#include "volumes/inventory.h"

static void write_move_host(
    struct mu_jw *w, const char *key, const char *host, uint32_t before, uint32_t after)
{
    mu_jw_key(w, key);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "host", host);
    mu_jw_kv_int(w, "load_before", before);
    mu_jw_kv_int(w, "load_after", after);
    mu_jw_object_end(w);
}

static void write_move(void *arg, const void *row)
{
    static const char *const states[] = {[MU_MOVE_PLANNED] = "planned",
                                         [MU_MOVE_RUNNING] = "moving",
                                         [MU_MOVE_DONE] = "done",
                                         [MU_MOVE_GIVEN_UP] = "given_up"};
    struct mu_jw *w = arg;
    const struct mu_move_row *m = row;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "app", m->app_id);
    mu_jw_kv_string(w, "task", m->task_id);
    write_move_host(w, "from", m->from_host, m->from_before, m->from_after);
    write_move_host(w, "to", m->to_host, m->to_before, m->to_after);
    mu_jw_kv_string(w, "state", states[m->state]);
    plug_kv_optional(w, "why", m->why);
    mu_jw_object_end(w);
}

/* A plan concerns all apps, and says why their instances wait. */
static bool
may_rebalance(struct mst *m, struct mu_http_exchange *x, const struct plug_viewer *v)
{
    bool may = v->sees_reasons && plug_may(v, MU_ACTION_CHANGE_APPS, NULL);
    if (!may) {
        mst_refuse(m, x, 403,
                   "Rebalancing needs permission to see everything and to change all "
                   "apps: your role or --acls does not allow that.");
    }
    return may;
}

void mst_on_moves(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct mst_object o;
    struct plug_viewer viewer;
    if (!mst_lead(m, x, mst_on_moves)) {
        return;
    }
    mst_viewer_init(m, req, &viewer);
    if (!may_rebalance(m, x, &viewer)) {
        return;
    }
    mst_object_begin(&o);
    plug_kv_array(&o.w, "moves");
    int rc = plug_view(&viewer, MU_Q_MOVES, NULL, write_move, &o.w);
    mu_jw_array_end(&o.w);
    if (rc < 0) {
        mst_object_drop(&o);
        mst_refuse_code(m, x, rc);
    } else {
        mst_object_reply(&o, m, x);
    }
}

static void write_plan(struct mu_jw *w, const struct mu_command_result *r)
{
    plug_kv_array(w, "moves");
    for (size_t i = 0; i < r->move_count; i++) {
        write_move(w, &r->moves[i]);
    }
    mu_jw_array_end(w);
    plug_kv_optional(w, "note", r->text[0] != '\0' ? r->text : NULL);
}

void mst_on_rebalance(void *arg,
                      struct mu_http_exchange *x,
                      const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct plug_viewer viewer;
    struct mu_command_request command = {.type = MU_CMD_REBALANCE};
    if (!mst_lead(m, x, mst_on_rebalance)) {
        return;
    }
    mst_viewer_init(m, req, &viewer);
    if (may_rebalance(m, x, &viewer) && mst_get_flag(m, x, "dryRun", &command.dry_run)) {
        struct mst_object answer;
        mst_object_begin(&answer);
        mst_submit_with(m, x, &command, &answer, write_plan);
    }
}
