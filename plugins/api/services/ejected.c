/* See ejected.h. */
#include "ejected.h"

#include "feed.h"
#include "kit/alloc.h"

enum { NAMED_INSTANCES_MAX = 3, EJECTED_TEXT_MAX = 8 * SVC_TEXT_MAX };

/* Both map an id to the catalog's entry. */
struct ejected {
    struct mu_map tasks, apps;
};

static void collect_ejected(const struct svl_catalog *c,
                            const struct mu_map *ids,
                            struct ejected *all)
{
    mu_map_foreach (e, ids) {
        struct svl_task *t = mu_map_get(&c->tasks, e->key);
        if (t != NULL && t->app != NULL) {
            (void)mu_map_put(&all->tasks, t->id, t);
            (void)mu_map_put(&all->apps, t->app->id, t->app);
        }
    }
}

static const char *host_of_task(const struct svl_task *t)
{
    return t->agent->hostname != NULL ? t->agent->hostname : t->agent->id;
}

static void tell_of_ejected(const struct ejected *all,
                            const struct svl_app *a,
                            const struct mu_problem_reader *reader)
{
    MU_AUTO_BUF(names, EJECTED_TEXT_MAX);
    const struct svl_task *first = NULL;
    size_t count = 0;
    bool is_one_host = true;
    for (const struct svl_task *t = a->tasks; t != NULL; t = t->next) {
        if (mu_map_get(&all->tasks, t->id) == NULL) {
            continue;
        }
        first = first != NULL ? first : t;
        is_one_host &= t->agent == first->agent;
        if (count++ < NAMED_INSTANCES_MAX) {
            (void)mu_buf_printf(&names, "%s%s on %s", t != first ? ", " : "", t->task_id,
                                host_of_task(t));
        }
    }
    if (first == NULL) {
        return;
    }
    mu_auto_free char *key = plug_format("ejected%s", a->id);
    mu_auto_free char *cause = plug_format("host/%s", host_of_task(first));
    mu_auto_free char *command = plug_format("muster task logs %s", first->task_id);
    mu_auto_free char *text = plug_format(
        "%s is served without %zu instance%s ejected for failed requests: %s%s. Read the "
        "logs with 'muster task logs TASK', or get a replacement with 'muster task kill "
        "TASK'",
        a->id, count, count == 1 ? " that was" : "s that were", mu_buf_str(&names),
        count > NAMED_INSTANCES_MAX ? " and others" : "");
    const struct mu_finding f = {.key = key,
                                 .text = text,
                                 .command = command,
                                 .app_id = a->id,
                                 .cause = is_one_host ? cause : NULL};
    reader->tell(reader->arg, &f, NULL);
}

void svl_ejected_tell(const struct svl_catalog *c,
                      const struct mu_map *peers,
                      bool (*sees)(const void *arg, const struct svl_app *a),
                      const void *arg,
                      const struct mu_problem_reader *reader)
{
    struct ejected all = {0};
    mu_map_foreach (e, peers) {
        const struct svl_peer *p = e->value;
        for (size_t i = 0; i < PLUG_COUNT_OF(p->ejected); i++) {
            collect_ejected(c, &p->ejected[i], &all);
        }
    }
    mu_map_foreach (e, &all.apps) {
        if (sees(arg, e->value)) {
            tell_of_ejected(&all, e->value, reader);
        }
    }
    mu_map_release(&all.tasks);
    mu_map_release(&all.apps);
}
