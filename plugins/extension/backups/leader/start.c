/* See start.h. */
#include "leader/start.h"

#include "apps/moves.h"
#include "kit/alloc.h"

static void take_start(void *arg, const void *data)
{
    struct bk_start *start = arg;
    const struct plug_start_row *row = data;
    if (plug_has_text(start->home, HOME.id, row->home.id)) {
        start->failures = row->failures;
        mu_text_set(&start->failure, row->failure);
        mu_text_set(&start->obstacle, row->obstacle);
    }
}

void bk_start_look(struct bk_start *start,
                   const struct bk_env *env,
                   const json_t *record,
                   const json_t *home)
{
    json_decref(start->home);
    start->home = json_deep_copy(home);
    mu_text_set(&start->obstacle, "its new volumes are in use");
    mu_auto_free char *key =
        mu_xasprintf(PLUG_HOMES_STARTING "%s", plug_get_text(record, OPERATION.instance));
    (void)env->core->query(env->core, MU_Q_HOMES, key, take_start, start);
    json_auto_t *targets = bk_agents(env, plug_get_text(record, OPERATION.target));
    if (json_array_size(targets) == 0) {
        mu_text_set(&start->obstacle, "the new host is not connected, and may run it");
    } else if (plug_has_text(record, OPERATION.stamp, "")) {
        mu_text_set(&start->obstacle,
                    "the new host cannot show that its copy is unchanged");
    }
}

void bk_start_release(struct bk_start *start)
{
    json_decref(start->home);
    free(start->failure);
    free(start->obstacle);
    free(start->borrower);
    *start = (struct bk_start){0};
}

char *bk_start_cause(const struct bk_start *start, const json_t *record)
{
    const char *host = plug_get_text(record, OPERATION.to);
    return start->failure != NULL
               ? mu_xasprintf("the launch on %s has failed: %s", host, start->failure)
               : mu_xasprintf("the instance has not started on %s", host);
}

char *bk_start_note(const struct bk_start *start, const json_t *record)
{
    if (start->failure == NULL) {
        return mu_xstrdup("it waits for the instance to start");
    }
    mu_auto_free char *cause = bk_start_cause(start, record);
    return start->obstacle != NULL && plug_has_text(record, OPERATION.kind, "move")
               ? mu_xasprintf("%s. It cannot be rolled back: %s", cause, start->obstacle)
               : mu_steal(&cause);
}

static char *advise_move_back(const struct bk_start *start, const json_t *record)
{
    return mu_xasprintf("To copy its data back: muster volume move %s --to=%s%s",
                        plug_get_text(start->home, HOME.id),
                        plug_get_text(record, OPERATION.from),
                        plug_get_flag(record, OPERATION.force) ? " --force" : "");
}

char *bk_start_borrower_down(const struct bk_start *start, const json_t *record)
{
    mu_auto_free char *advice = advise_move_back(start, record);
    return mu_xasprintf("%s. The instance stays on the new host. %s", start->borrower,
                        advice);
}

char *
bk_start_stranded(const struct bk_start *start, const json_t *record, const char *refusal)
{
    const char *app = plug_get_text(record, OPERATION.app);
    mu_auto_free char *cause = bk_start_cause(start, record);
    if (!plug_has_text(record, OPERATION.kind, "move")) {
        return mu_xasprintf("%s. The instance keeps its new data, and is down until it "
                            "starts with it. See "
                            "'muster app why %s'. 'muster volume list' shows whether the "
                            "replaced data is kept for 'muster volume restore'",
                            cause, app);
    }
    const char *obstacle = refusal[0] != '\0'        ? refusal
                           : start->obstacle != NULL ? start->obstacle
                                                     : "it did not stay stopped";
    mu_auto_free char *advice = advise_move_back(start, record);
    return mu_xasprintf("%s. The instance is down until it starts there, and is not "
                        "rolled back automatically: %s. See 'muster app why %s'. %s",
                        cause, obstacle, app, advice);
}
