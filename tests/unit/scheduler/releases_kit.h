/* What the tests of releases share. The command of an app names its version. */
#ifndef TEST_SCHEDULER_RELEASES_KIT_H
#define TEST_SCHEDULER_RELEASES_KIT_H

#include "residents_kit.h"

#define WATCH_MS 10000u
#define DEADLINE_MS 60000u

static inline struct mu_app *version(const char *id, const char *cmd, uint32_t canaries)
{
    struct mu_app *a = make_app(id, 3);
    set_text(&a->cmd, cmd);
    a->release = (struct mu_release_policy){.is_set = true,
                                            .canaries = canaries,
                                            .watch_ms = WATCH_MS,
                                            .deadline_ms = DEADLINE_MS};
    return a;
}

static inline struct mu_app *by_hand(struct mu_app *a)
{
    a->release.promotes_by_hand = true;
    return a;
}

static inline struct mu_app *pausing(struct mu_app *a)
{
    a->release.pauses_on_failure = true;
    return a;
}

/* One instance at a time is replaced, and it ends first. */
static inline struct mu_app *slowly(struct mu_app *a)
{
    a->upgrade = (struct mu_upgrade_strategy){.min_health_ppm = 600000};
    return a;
}

static inline struct mu_app *checked(struct mu_app *a)
{
    struct mu_check *c = mu_checks_add(&a->checks);
    c->purpose = MU_CHECK_HEALTH;
    c->protocol = MU_CHECK_TCP;
    c->max_failures = 3;
    (void)mu_app_add_port(a);
    return a;
}

/* No time passes. */
static inline void deploy(struct world *w, struct mu_app *a)
{
    uint64_t c = world_put(w, a);
    world_run(w);
    assert_ok(w, c);
}

/* /a runs three instances of "old", which has no member `release`. */
static inline void open_with_old(struct world *w)
{
    struct mu_app *a = make_app("/a", 3);
    set_text(&a->cmd, "old");
    world_open(w);
    deploy(w, a);
    world_advance(w, 20000);
    clear_log(w);
}

static inline size_t count(struct world *w, const char *cmd)
{
    return fake_count(w, "/a", false, cmd);
}

/* NULL: no such task runs. */
static inline const char *task_with(struct world *w, const char *cmd)
{
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        if (!mu_task_state_is_terminal(t->state) &&
            strcmp(t->info->command.value, cmd) == 0) {
            return t->info->id.s;
        }
    }
    return NULL;
}

static inline void end_one(struct world *w, const char *cmd, uint32_t state)
{
    assert_non_null(task_with(w, cmd));
    fake_update(w, task_with(w, cmd), state);
    world_run(w);
}

struct story {
    char results[200], reason[400], output[40], task[MU_ID_MAX];
    size_t rollbacks;
    size_t by_ann;
    uint64_t requests;
};

static inline void tell_version(void *arg, const void *row)
{
    static const char *const names[] = {"?", "running", "succeeded", "failed",
                                        "cancelled"};
    struct story *s = arg;
    const struct mu_app_row *r = row;
    const struct mu_release_failure *f = r->release_failure;
    size_t len = strlen(s->results);
    (void)snprintf(s->results + len, sizeof(s->results) - len, "%s%s %s",
                   len > 0 ? ", " : "", r->app->cmd, names[r->release]);
    s->by_ann += r->author != NULL && strcmp(r->author, "ann") == 0;
    s->requests += r->evidence != NULL ? r->evidence->new_requests : 0;
    if (f != NULL) {
        (void)snprintf(s->reason, sizeof(s->reason), "%s", f->reason);
        (void)snprintf(s->output, sizeof(s->output), "%s",
                       f->output != NULL ? f->output : "-");
        (void)snprintf(s->task, sizeof(s->task), "%s",
                       f->task_id != NULL ? f->task_id : "");
        s->rollbacks += f->rollback_id != NULL;
    }
}

static inline struct story story_of(struct world *w, const char *id)
{
    struct story s = {0};
    (void)scheduler_query(w->s, &w->now, MU_Q_APP_VERSIONS, id, tell_version, &s);
    return s;
}

#define assert_story(w, id, text) assert_string_equal(story_of(w, id).results, text)

static inline void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) {
        fail_msg("'%s' lacks '%s'", text, part);
    }
}

#endif
