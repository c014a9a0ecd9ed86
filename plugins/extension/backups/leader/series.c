/* See series.h. */
#include "leader/series.h"

bool bk_series_is_shared(const struct bk_env *env, const char *app_id)
{
    json_auto_t *policy = bk_policy(env, app_id);
    return plug_get_flag(policy, POLICY.followsRole);
}

struct role_search {
    const json_t *homes;
    enum mu_role_check wanted;
    json_t *found;
};

static void note_role(void *arg, const void *row)
{
    struct role_search *s = arg;
    const struct mu_app_task_row *task = row;
    if (s->found == NULL && task->role_check == s->wanted && !task->is_unknown) {
        s->found = bk_find(s->homes, HOME.task, task->id);
    }
}

static json_t *
home_with_role(const struct bk_env *env, const json_t *homes, enum mu_role_check wanted)
{
    struct role_search s = {homes, wanted, NULL};
    if (json_array_size(homes) > 0) {
        /* Without an answer, no role is known. */
        (void)env->core->query(env->core, MU_Q_APP_TASKS,
                               plug_get_text(json_array_get(homes, 0), HOME.app),
                               note_role, &s);
    }
    return s.found;
}

json_t *bk_series_holder(const struct bk_env *env, const json_t *homes)
{
    return home_with_role(env, homes, MU_ROLE_CHECK_PASSES);
}

json_t *bk_series_speaker(const struct bk_env *env, const json_t *homes)
{
    json_t *home = bk_series_holder(env, homes);
    /* A backup that is due must fail aloud, so prefer a home that the schedule tries. */
    for (size_t i = 0; home == NULL && i < json_array_size(homes); i++) {
        json_t *h = json_array_get(homes, i);
        if (plug_get_flag(h, HOME.wanted) && plug_get_flag(h, HOME.made) &&
            !plug_get_flag(h, HOME.lost)) {
            home = h;
        }
    }
    return home != NULL ? home : json_array_get(homes, 0);
}

void bk_series_choose(const struct bk_env *env, const json_t *wish, json_t *homes)
{
    const json_t *one = NULL;
    bool takes_lost = false;
    if (plug_has_text(wish, WISH.kind, "restore")) {
        for (size_t i = 0; i < json_array_size(homes); i++) {
            takes_lost |= plug_get_flag(json_array_get(homes, i), HOME.lost);
        }
        one = bk_find(homes, HOME.agent, plug_get_text(wish, WISH.node));
        one = one != NULL ? one : home_with_role(env, homes, MU_ROLE_CHECK_FAILS);
    }
    one = one != NULL ? one : bk_series_speaker(env, homes);
    for (size_t i = json_array_size(homes); i-- > 0;) {
        const json_t *h = json_array_get(homes, i);
        if (takes_lost ? !plug_get_flag(h, HOME.lost) : h != one) {
            json_array_remove(homes, i);
        }
    }
}
