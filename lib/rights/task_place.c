/* See task_place.h. */
#include "rights/task_place.h"

#include <stdio.h>
#include <string.h>

#include "apps/task_key.h"

struct search {
    const struct plug_viewer *viewer;
    const char *task_id;
    enum mu_action action;
    size_t visible, all;
    bool is_forbidden;
    struct plug_task_place place;
};

static void on_visible_task(void *arg, const void *row)
{
    struct search *s = arg;
    const struct mu_task_row *t = row;
    if (strcmp(t->info->id.s, s->task_id) != 0) {
        return;
    }
    /* The query returns live tasks before ended tasks, so the first match wins. */
    if (s->visible++ == 0) {
        (void)snprintf(s->place.agent_id, sizeof(s->place.agent_id), "%s",
                       t->info->agent_id.s);
        s->place.framework_id = t->info->framework_id;
        s->place.has_ended = t->completed;
    }
    s->is_forbidden = s->is_forbidden || !plug_may_with_task(s->viewer, s->action, t);
}

static void count_task(void *arg, const void *row)
{
    struct search *s = arg;
    s->all += strcmp(((const struct mu_task_row *)row)->info->id.s, s->task_id) == 0;
}

enum plug_permission plug_task_place(const struct plug_viewer *v,
                                     const char *task_id,
                                     enum mu_action action,
                                     struct plug_task_place *out)
{
    struct search s = {.viewer = v, .task_id = task_id, .action = action};
    struct plug_task_key key;
    (void)plug_view(v, MU_Q_TASKS, plug_task_key(task_id, &key), on_visible_task, &s);
    /* Tasks of different frameworks may have the same id, and the agent would choose one
     * of them. So refuse an id that a hidden task also has. Otherwise a person could
     * reach the hidden task. */
    if (!v->sees_all) {
        (void)v->core->query(v->core, MU_Q_TASKS, key.s, count_task, &s);
    }
    *out = s.place;
    return s.visible == 0 || s.visible < s.all ? PLUG_UNKNOWN
           : s.is_forbidden                    ? PLUG_FORBIDDEN
                                               : PLUG_ALLOWED;
}

bool plug_may_read_forgotten(const struct plug_viewer *v, const char *app)
{
    /* The directory "marathon-web.UUID" may be that of a custom executor of /web. */
    static const char prefix[] = "/marathon-";
    return plug_may(v, MU_ACTION_VIEW_FRAMEWORKS, NULL) &&
           plug_may(v, MU_ACTION_VIEW_TASKS, NULL) &&
           plug_may(v, MU_ACTION_ACCESS_SANDBOXES, NULL) &&
           (app[0] == '\0' ||
            plug_may(v, MU_ACTION_VIEW_APPS,
                     strncmp(app, prefix, strlen(prefix)) == 0 ? NULL : app));
}
