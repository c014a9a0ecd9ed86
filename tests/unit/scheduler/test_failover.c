/* How a new leader continues with what the registry contains: deployments that refer to
 * versions, launch delays, unfinished kills, and tasks that no agent has reported yet.
 * This file also tests what the scheduler reports while the registry does not answer. */
#include "lib/stride.h"
#include "world.h"

#include <errno.h>

#include "records/scheduler_json.h"

static struct mu_app *version(const char *id, uint32_t instances, const char *cmd)
{
    struct mu_app *a = make_app(id, instances);
    set_text(&a->cmd, cmd);
    return a;
}

static const struct scheduler_record *first_record(struct world *w, const char *prefix)
{
    struct mu_omap_entry *e = mu_omap_lower_bound(&w->records, prefix);
    assert_true(e != NULL && strncmp(e->key, prefix, strlen(prefix)) == 0);
    return e->value;
}

struct self_view {
    char waiting_for[200];
};

static void take_self(void *arg, const void *row)
{
    const struct mu_scheduler_row *r = row;
    struct self_view *v = arg;
    snprintf(v->waiting_for, sizeof(v->waiting_for), "%s",
             r->waiting_for != NULL ? r->waiting_for : "");
}

static struct self_view view_self(struct world *w)
{
    struct self_view v = {0};
    assert_int_equal(scheduler_query(w->s, &w->now, MU_Q_SCHEDULER, NULL, take_self, &v),
                     1);
    return v;
}

static void take_task_wait(void *arg, const void *row)
{
    const struct mu_app_task_row *r = row;
    snprintf(arg, 200, "%s", r->waiting_for != NULL ? r->waiting_for : "");
}

static const char *task_waits_for(struct world *w, const char *app_id)
{
    static char text[200];
    snprintf(text, sizeof(text), "no task");
    scheduler_query(w->s, &w->now, MU_Q_APP_TASKS, app_id, take_task_wait, text);
    return text;
}

static double metric_value;
static void on_metric(void *arg, const char *name, double value)
{
    if (strcmp(arg, name) == 0) {
        metric_value = value;
    }
}

static double metric(struct world *w, const char *name)
{
    char copy[80];
    snprintf(copy, sizeof(copy), "%s", name);
    metric_value = -1;
    scheduler_metrics(w->s, on_metric, copy);
    return metric_value;
}

/* ---- deployments refer to versions ---- */

static void record_of_a_deployment_names_versions_only(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_put(&w, version("/a", 2, "v1"));
    world_settle(&w);
    int64_t before = view_app(&w, "/a").version_ms;
    w.offer_nothing = true;
    world_put(&w, version("/a", 2, "v2"));
    world_run(&w);
    const struct scheduler_deployment_record *d =
        first_record(&w, "deployments/")->deployment;
    assert_null(d->changes[0].from);
    assert_null(d->changes[0].to);
    assert_int_equal(d->changes[0].from_ms, before);
    assert_int_equal(d->changes[0].to_ms, view_app(&w, "/a").version_ms);
    world_close(&w);
}

/* The next leader undoes the change and restores the old configuration. */
static void expect_ports(void *arg, const void *row)
{
    const struct scheduler_task_record *stored = arg;
    const struct mu_app_task_row *shown = row;
    assert_int_equal(shown->port_count, stored->port_count);
    for (size_t i = 0; i < shown->port_count; i++) {
        assert_int_equal(shown->ports[i], stored->ports[i]);
        assert_in_range(shown->ports[i], 31000, 32000);
    }
}

/* A task keeps up to four ports inside its struct. */
static void any_number_of_ports_survives_a_failover(void **state)
{
    (void)state;
    for (size_t count = 3; count <= 6; count++) {
        struct world w;
        world_open(&w);
        struct mu_app *a = version("/a", 1, "v1");
        while (a->port_count < count) {
            mu_app_add_port(a)->protocol = mu_xstrdup("tcp");
        }
        world_put(&w, a);
        world_settle(&w);
        world_crash(&w);
        world_settle(&w);
        const struct scheduler_task_record *r = first_record(&w, "tasks/")->task;
        assert_int_equal(r->port_count, count);
        assert_int_equal(scheduler_query(w.s, &w.now, MU_Q_APP_TASKS, "/a", expect_ports,
                                         (void *)(uintptr_t)r),
                         1);
        world_close(&w);
    }
}

static void change_is_undone_after_a_failover(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_put(&w, version("/a", 2, "v1"));
    world_settle(&w);
    w.offer_nothing = true;
    world_put(&w, version("/a", 2, "v2"));
    world_run(&w);
    world_crash(&w);
    world_run(&w);
    struct deployment_view d = view_deployment(&w);
    assert_true(d.found);
    uint64_t c = world_ids(&w, MU_CMD_DEPLOYMENT_STOP, d.id, false, false);
    w.offer_nothing = false;
    world_advance(&w, 60000);
    assert_ok(&w, c);
    assert_string_equal(view_app(&w, "/a").cmd, "v1");
    assert_int_equal(fake_count(&w, "/a", true, "v1"), 2);
    assert_int_equal(fake_count(&w, "/a", false, "v2"), 0);
    world_close(&w);
}

static void deletion_is_undone_after_a_failover(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_put(&w, version("/a", 2, "v1"));
    world_settle(&w);
    world_put(&w, version("/a", 2, "v2"));
    world_advance(&w, 60000);
    assert_int_equal(world_records(&w, "versions/a/"), 2);
    w.kill_takes_ms = 20000;
    world_ids(&w, MU_CMD_APP_DELETE, "/a", false, false);
    world_run(&w);
    assert_int_equal(world_records(&w, "apps/"), 0);
    /* The deletion may still be undone, so the version stays. */
    assert_int_equal(world_records(&w, "versions/a/"), 1);
    world_crash(&w);
    world_run(&w);
    uint64_t c =
        world_ids(&w, MU_CMD_DEPLOYMENT_STOP, view_deployment(&w).id, false, false);
    world_advance(&w, 120000);
    assert_ok(&w, c);
    assert_string_equal(view_app(&w, "/a").cmd, "v2");
    assert_int_equal(fake_count(&w, "/a", true, "v2"), 2);
    /* The only version is the one that the undo created. */
    assert_int_equal(world_records(&w, "versions/a/"), 1);
    world_close(&w);
}

static void deleted_app_leaves_nothing_behind(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_put(&w, version("/a", 2, "v1"));
    world_advance(&w, 20000);
    w.kill_takes_ms = 20000;
    world_ids(&w, MU_CMD_APP_DELETE, "/a", false, false);
    world_run(&w);
    world_crash(&w);
    world_advance(&w, 60000);
    assert_int_equal(fake_count(&w, "/a", false, NULL), 0);
    assert_int_equal(world_records(&w, "versions/"), 0);
    assert_int_equal(world_records(&w, "deployments/"), 0);
    world_close(&w);
}

static void app_created_again_during_its_deletion_has_only_the_new_version(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_put(&w, version("/a", 1, "v1"));
    world_advance(&w, 20000);
    w.kill_takes_ms = 20000;
    world_ids(&w, MU_CMD_APP_DELETE, "/a", false, false);
    world_run(&w);
    uint64_t c = world_put_forced(&w, version("/a", 1, "v2"));
    world_run(&w);
    assert_ok(&w, c);
    assert_int_equal(world_records(&w, "versions/a/"), 1);
    world_crash(&w);
    world_advance(&w, 120000);
    assert_int_equal(fake_count(&w, "/a", true, "v2"), 1);
    assert_int_equal(fake_count(&w, "/a", false, NULL), 1);
    assert_int_equal(view_count(&w, MU_Q_APP_VERSIONS, "/a"), 1);
    world_close(&w);
}

static void orphaned_version_record_is_removed_at_start(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct scheduler_record *r = MU_NEW(struct scheduler_record);
    r->kind = SCHED_REC_VERSION;
    struct mu_app *left = version("/gone", 1, "v1");
    left->version_ms = 5;
    r->app = left;
    mu_omap_put(&w.records, "versions/gone/00000000000000000005", r);
    world_crash(&w);
    world_run(&w);
    assert_int_equal(world_records(&w, "versions/"), 0);
    assert_int_equal(view_count(&w, MU_Q_APPS, NULL), 0);
    world_close(&w);
}

/* Older records contain whole definitions instead of references to versions. */
static void deployment_with_whole_definitions_is_read(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_put(&w, version("/a", 2, "v1"));
    world_settle(&w);
    w.offer_nothing = true;
    struct mu_app *v2 = version("/a", 2, "v2");
    v2->upgrade = (struct mu_upgrade_strategy){500000, 500000};
    world_put(&w, v2);
    world_run(&w);
    struct scheduler_deployment_record *d = NULL;
    {
        struct mu_omap_entry *e = mu_omap_lower_bound(&w.records, "deployments/");
        d = ((struct scheduler_record *)e->value)->deployment;
    }
    struct scheduler_change *c = &d->changes[0];
    mu_omap_foreach (e, &w.records) {
        const struct scheduler_record *r = e->value;
        if (r->kind == SCHED_REC_VERSION && r->app->version_ms == c->from_ms) {
            c->from = mu_app_ref(r->app);
        } else if (r->kind == SCHED_REC_VERSION && r->app->version_ms == c->to_ms) {
            c->to = mu_app_ref(r->app);
        }
    }
    assert_true(c->from != NULL && c->to != NULL);
    c->from_ms = c->to_ms = 0;
    w.offer_nothing = false;
    world_crash(&w);
    world_advance(&w, 60000);
    assert_int_equal(fake_count(&w, "/a", true, "v2"), 2);
    assert_int_equal(fake_count(&w, "/a", false, NULL), 2);
    assert_int_equal(world_records(&w, "deployments/"), 0);
    world_close(&w);
}

static void drop(struct world *w, const char *prefix, int64_t version_ms)
{
    mu_omap_foreach_safe (e, &w->records) {
        struct scheduler_record *r = e->value;
        if (strncmp(e->key, prefix, strlen(prefix)) == 0 &&
            r->app->version_ms == version_ms) {
            mu_omap_remove(&w->records, e->key);
            scheduler_record_release(r);
            free(r);
        }
    }
}

static void change_whose_old_version_is_lost_is_finished(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_put(&w, version("/a", 2, "v1"));
    world_settle(&w);
    int64_t lost = view_app(&w, "/a").version_ms;
    w.offer_nothing = true;
    world_put(&w, version("/a", 2, "v2"));
    world_run(&w);
    drop(&w, "versions/", lost);
    w.offer_nothing = false;
    world_crash(&w);
    world_advance(&w, 60000);
    assert_int_equal(fake_count(&w, "/a", true, "v2"), 2);
    assert_int_equal(fake_count(&w, "/a", false, NULL), 2);
    world_close(&w);
}

enum { MANY = 3000 };

static int how_many(void)
{
    return MANY / (int)test_stride();
}

static struct mu_command_request many_apps(const char *cmd, const struct mu_app **apps)
{
    for (int i = 0; i < how_many(); i++) {
        char id[64];
        snprintf(id, sizeof(id), "/prod/region-1/service-%04d/instance", i);
        struct mu_app *a = version(id, i % 300 == 0 ? 1 : 0, cmd);
        for (int k = 0; k < 10; k++) { /* each app has an ordinary size */
            char name[32];
            snprintf(name, sizeof(name), "SETTING_%d", k);
            mu_pairs_add(&a->env, name, "a value that is neither short nor long ......");
        }
        apps[i] = a;
    }
    return (struct mu_command_request){.struct_size = sizeof(struct mu_command_request),
                                       .type = MU_CMD_APPS_PUT,
                                       .apps = apps,
                                       .app_count = (size_t)how_many()};
}

static void put_many(struct world *w, const char *cmd)
{
    static const struct mu_app *apps[MANY];
    struct mu_command_request c = many_apps(cmd, apps);
    uint64_t token = world_command(w, &c);
    for (int i = 0; i < how_many(); i++) {
        mu_app_unref(apps[i]);
    }
    world_run(w);
    assert_ok(w, token);
}

static void three_thousand_apps_are_changed_at_once(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    put_many(&w, "v1");
    world_advance(&w, 20000);
    assert_int_equal(view_count(&w, MU_Q_APPS, NULL), how_many());
    w.offer_nothing = true;
    put_many(&w, "v2"); /* this restarts all apps, which takes time */
    assert_int_equal(view_deployment(&w).affected, how_many());
    assert_in_range(w.largest_value, 1, MU_REGISTRY_VALUE_MAX);
    world_crash(&w);
    w.offer_nothing = false;
    world_advance(&w, 60000);
    assert_false(view_deployment(&w).found);
    assert_int_equal(fake_count(&w, "/prod/region-1/service-0000/instance", true, "v2"),
                     1);
    assert_int_equal(fake_count(&w, "/prod/region-1/service-0000/instance", false, NULL),
                     1);
    world_close(&w);
}

/* ---- launch delays ---- */

static void launch_delay_survives_a_failover(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.run_state = 'f';
    world_put(&w, version("/a", 1, "v1"));
    world_advance(&w, 600000); /* by now, the delay is long */
    uint64_t left = view_queue(&w, "/a").delay_left_ms;
    size_t launched = w.launched;
    while (left < 30000) {
        world_advance(&w, 1000);
        left = view_queue(&w, "/a").delay_left_ms;
    }
    launched = w.launched;
    world_crash(&w);
    world_run(&w);
    struct queue_view q = view_queue(&w, "/a");
    assert_false(q.overdue);
    assert_int_equal(q.delay_left_ms, left);
    world_advance(&w, left - 1);
    assert_int_equal(w.launched, launched);
    world_advance(&w, 1);
    assert_int_equal(w.launched, launched + 1);
    assert_in_range(view_queue(&w, "/a").delay_left_ms, 30000 * 115 / 100, 300000);
    world_close(&w);
}

static void launch_delay_does_not_grow_if_the_new_leader_has_another_clock(void **st)
{
    (void)st;
    struct world w;
    world_open(&w);
    w.run_state = 'f';
    world_put(&w, version("/a", 1, "v1"));
    world_advance(&w, 2000);
    w.now.wall_ms -= 3600000;
    world_crash(&w);
    world_run(&w);
    assert_in_range(view_queue(&w, "/a").delay_left_ms, 1, 2000);
    /* The clock of the next leader is ahead, so the delay has ended. */
    w.now.wall_ms += 2 * 3600000;
    world_crash(&w);
    world_run(&w);
    assert_in_range(view_queue(&w, "/a").delay_left_ms, 0, 1000);
    world_close(&w);
}

static void launch_delay_is_cleared_when_the_configuration_changes(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.run_state = 'f';
    world_put(&w, version("/a", 1, "v1"));
    world_advance(&w, 20000);
    assert_int_equal(world_records(&w, "delays/a"), 1);
    w.run_state = 0;
    world_put_forced(&w, version("/a", 1, "v2"));
    world_run(&w);
    assert_int_equal(view_app(&w, "/a").running, 1);
    assert_int_equal(world_records(&w, "delays/"), 0);
    world_close(&w);
}

/* The leader removes the record of the delay after it has stored the change. In this
 * test, the leader dies between these two commits. */
static void new_leader_ignores_the_launch_delay_of_an_older_configuration(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.run_state = 'f';
    world_put(&w, version("/a", 1, "v1"));
    world_advance(&w, 20000);
    w.run_state = 0;
    w.hold_commits = true;
    world_put_forced(&w, version("/a", 1, "v2"));
    world_commit_one(&w, 0); /* the change is stored */
    w.hold_commits = false;
    world_crash(&w);
    world_run(&w);
    assert_int_equal(view_app(&w, "/a").running, 1);
    assert_int_equal(world_records(&w, "delays/"), 0);
    world_close(&w);
}

static void delay_that_a_user_cleared_does_not_come_back(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.run_state = 'f';
    world_put(&w, version("/a", 1, "v1"));
    world_advance(&w, 20000);
    w.offer_nothing = true;
    w.hold_commits = true;
    uint64_t c = world_ids(&w, MU_CMD_QUEUE_RESET, "/a", false, false);
    world_run(&w);
    assert_false(world_reply(&w, c)->seen); /* not before the change is durable */
    world_commit_one(&w, 0);
    w.hold_commits = false;
    assert_ok(&w, c);
    world_crash(&w);
    world_run(&w);
    assert_true(view_queue(&w, "/a").overdue);
    world_close(&w);
}

static void launch_delay_is_forgotten_after_a_time_without_failures(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.run_state = 'f';
    world_put(&w, version("/a", 1, "v1"));
    world_settle(&w);
    w.run_state = 0;
    world_advance(&w, 10000);
    assert_int_equal(view_app(&w, "/a").running, 1);
    world_advance(&w, 400000);
    world_crash(&w);
    world_run(&w);
    assert_int_equal(world_records(&w, "delays/"), 0);
    world_close(&w);
}

static void delay_of_a_deleted_app_is_removed(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.run_state = 'f';
    world_put(&w, version("/a", 1, "v1"));
    world_advance(&w, 3000);
    world_ids(&w, MU_CMD_APP_DELETE, "/a", true, false);
    world_advance(&w, 1000);
    assert_int_equal(world_records(&w, "delays/"), 0);
    assert_int_equal(view_count(&w, MU_Q_APPS, NULL), 0);
    world_close(&w);
}

/* ---- tasks that no agent has reported yet ---- */

static void kill_is_sent_again_as_soon_as_the_agent_reports_the_task(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_put(&w, version("/a", 1, "v1"));
    world_settle(&w);
    mu_auto_free char *victim = mu_xstrdup(fake_nth(&w, "/a", 0));
    w.ignore_kills = true;
    world_ids(&w, MU_CMD_TASKS_KILL, victim, false, false);
    world_run(&w);
    w.ignore_kills = false;
    w.agents_away_ms = 5000;
    world_crash(&w);
    world_advance(&w, 4999);
    assert_non_null(fake_task(&w, victim));
    assert_string_equal(task_waits_for(&w, "/a"),
                        "its agent to confirm that it has stopped");
    fake_reachable(&w, 0);
    fake_reachable(&w, 1);
    world_run(&w); /* KILL is repeated at once, not after kill_retry_ms */
    assert_null(fake_task(&w, victim));
    world_close(&w);
}

static void
new_leader_does_not_replace_an_unreachable_task_before_a_status_update(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    struct mu_app *a = version("/a", 2, "v1");
    a->unreachable.inactive_after_ms = 5000;
    a->unreachable.expunge_after_ms = 10000;
    world_put(&w, a);
    world_run(&w);
    fake_unreachable(&w, 0);
    world_run(&w);
    size_t launched = w.launched;
    w.agents[0].is_up = true; /* the agent returns later */
    w.agents_away_ms = 30000;
    world_crash(&w);
    world_advance(&w, 29000);
    assert_int_equal(w.launched, launched);
    assert_int_equal(world_records(&w, "tasks/"), 2);
    world_advance(&w, 30000);
    assert_int_equal(w.launched, launched);
    assert_int_equal(view_app(&w, "/a").running, 2);
    world_close(&w);
}

static void waiting_for_shows_the_missing_task_statuses_after_a_failover(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_put(&w, version("/a", 2, "v1"));
    world_settle(&w);
    assert_string_equal(view_self(&w).waiting_for, "");
    w.agents_away_ms = 10000;
    world_crash(&w);
    world_advance(&w, 1000);
    assert_string_equal(view_self(&w).waiting_for,
                        "the status of 2 tasks after the failover");
    assert_string_equal(task_waits_for(&w, "/a"),
                        "its agent to report its state after the failover");
    world_advance(&w, 30000);
    assert_string_equal(view_self(&w).waiting_for, "");
    assert_string_equal(task_waits_for(&w, "/a"), "");
    world_close(&w);
}

/* ---- another leader may have written to the registry ---- */

static void stop(struct world *w)
{
    w->subscribed = w->connected = false;
    world_step(w, &(struct scheduler_event){.type = SCHED_EV_STOP});
}

static void lead_again(struct world *w)
{
    world_start(w);
    world_connect(w);
    world_run(w);
}

/* After the commit, the registry says three instances, but the scheduler's memory says
 * one. The scheduler must not confirm a request for one instance as "no change", because
 * the next leader would run three. */
static void no_command_succeeds_after_a_commit_of_unknown_outcome(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_put(&w, version("/a", 1, "v1"));
    world_settle(&w);
    w.hold_commits = true;
    uint64_t three = world_put(&w, version("/a", 3, "v1"));
    /* This command waits for the first one. */
    uint64_t one = world_put(&w, version("/a", 1, "v1"));
    world_commit_one(&w, MU_E_UNKNOWN_OUTCOME);
    assert_true(w.abdicated);
    assert_int_equal(world_reply(&w, three)->status, MU_E_NOT_LEADER);
    assert_int_equal(world_reply(&w, one)->status, MU_E_NOT_LEADER);
    uint64_t late = world_put(&w, version("/a", 1, "v1"));
    assert_int_equal(world_reply(&w, late)->status, MU_E_NOT_LEADER);
    assert_int_equal(view_count(&w, MU_Q_APPS, NULL), MU_E_NOT_LEADER);
    stop(&w);
    w.hold_commits = false;
    lead_again(&w);
    assert_int_equal(view_app(&w, "/a").instances, 3);
    assert_int_equal(view_app(&w, "/a").running, 3);
    world_close(&w);
}

/* Another leader has taken over, but this scheduler has not noticed yet. So its memory
 * may be stale. For this reason, even a command that changes nothing must wait for the
 * registry. */
static void command_that_changes_nothing_still_waits_for_a_commit(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_put(&w, version("/a", 1, "v1"));
    world_settle(&w);
    w.hold_commits = true;
    uint64_t same = world_put(&w, version("/a", 1, "v1"));
    world_run(&w);
    assert_false(world_reply(&w, same)->seen);
    world_commit_one(&w, 0);
    assert_ok(&w, same);
    assert_int_equal(view_app(&w, "/a").deployments, 0);
    uint64_t fenced = world_put(&w, version("/a", 1, "v1"));
    world_run(&w);
    world_commit_one(&w, MU_E_FENCED);
    assert_int_equal(world_reply(&w, fenced)->status, MU_E_NOT_LEADER);
    world_close(&w);
}

static void scheduler_gives_up_the_leadership_after_a_fenced_commit(void **state)
{
    (void)state;
    static const int codes[] = {MU_E_FENCED, MU_E_NOT_LEADER, -ECANCELED};
    for (size_t i = 0; i < COUNT_OF(codes); i++) {
        struct world w;
        world_open(&w);
        world_put(&w, version("/a", 1, "v1"));
        world_settle(&w);
        mu_auto_free char *task = mu_xstrdup(fake_nth(&w, "/a", 0));
        w.hold_commits = true;
        /* If the commit merely failed, the scheduler would repeat the commit. */
        fake_update(&w, task, MU_TASK_FINISHED);
        world_run(&w);
        size_t acks = w.acks;
        world_commit_one(&w, codes[i]);
        assert_true(w.abdicated);
        assert_int_equal(w.acks, acks);
        /* The scheduler has no timer for a retry. */
        assert_int_equal(scheduler_deadline_ms(w.s), UINT64_MAX);
        world_close(&w);
    }
}

/* A driver may report a new link to the master late, when the leadership has already
 * ended. */
static void late_connect_event_does_not_subscribe_the_next_leadership(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.hold_commits = true;
    world_put(&w, version("/a", 1, "v1"));
    world_commit_one(&w, MU_E_UNKNOWN_OUTCOME);
    w.subscribed = false;
    world_connect(&w);
    stop(&w);
    w.hold_commits = false;
    w.connected = true; /* from here on, the scheduler's messages reach the master */
    world_start(&w);
    assert_false(w.subscribed);
    world_connect(&w);
    world_run(&w);
    assert_true(w.subscribed);
    assert_int_equal(view_app(&w, "/a").running, 1);
    world_close(&w);
}

/* ---- a registry that does not answer ---- */

static void
registry_that_does_not_answer_is_shown_in_waiting_for_and_metrics(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    world_put(&w, version("/a", 1, "v1"));
    world_settle(&w);
    w.hold_commits = true;
    size_t acks = w.acks;
    fake_update(&w, fake_nth(&w, "/a", 0), MU_TASK_KILLING);
    world_run(&w);
    world_advance(&w, 4000);
    assert_string_equal(view_self(&w).waiting_for, "");
    assert_string_equal(task_waits_for(&w, "/a"),
                        "the registry to store its last update");
    /* The agent has repeated the update meanwhile. */
    world_advance(&w, 8000);
    assert_int_equal(w.acks, acks);
    assert_string_equal(view_self(&w).waiting_for,
                        "the state store, which has not responded for 12 s");
    assert_int_equal((int)metric(&w, "marathon.registry.silent.seconds.gauge"), 10);
    world_put(&w, version("/b", 1, "v1"));
    world_run(&w);
    w.hold_commits = false;
    world_run(&w);
    assert_in_range(w.acks, acks + 1, acks + 2);
    assert_string_equal(view_self(&w).waiting_for, "");
    assert_int_equal((int)metric(&w, "marathon.registry.silent.seconds.gauge"), 0);
    assert_int_equal(view_app(&w, "/b").running, 1);
    world_close(&w);
}

static void explain(void *arg, struct mu_buf *out)
{
    (void)arg;
    (void)mu_buf_puts(out, "1 of 3 answer");
}

static void deployment_reports_that_its_launch_waits_for_the_registry(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.cfg.explain_registry = explain;
    world_crash(&w);
    world_put(&w, version("/a", 3, "v1"));
    w.hold_commits = true;
    /* The change is stored, but the launches are not. */
    world_commit_one(&w, 0);
    world_put(&w, version("/a", 5, "v1"));
    world_run(&w);
    world_advance(&w, 7000);
    const struct deployment_view view = view_deployment(&w);
    const char *text = view.waiting_for;
    if (strstr(text, "the state store has not responded for 7 s: 1 of 3 answer") ==
        NULL) {
        fail_msg("%s", text);
    }
    w.hold_commits = false;
    world_run(&w);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(record_of_a_deployment_names_versions_only),
        cmocka_unit_test(any_number_of_ports_survives_a_failover),
        cmocka_unit_test(change_is_undone_after_a_failover),
        cmocka_unit_test(deletion_is_undone_after_a_failover),
        cmocka_unit_test(deleted_app_leaves_nothing_behind),
        cmocka_unit_test(app_created_again_during_its_deletion_has_only_the_new_version),
        cmocka_unit_test(orphaned_version_record_is_removed_at_start),
        cmocka_unit_test(deployment_with_whole_definitions_is_read),
        cmocka_unit_test(change_whose_old_version_is_lost_is_finished),
        cmocka_unit_test(three_thousand_apps_are_changed_at_once),
        cmocka_unit_test(launch_delay_survives_a_failover),
        cmocka_unit_test(launch_delay_does_not_grow_if_the_new_leader_has_another_clock),
        cmocka_unit_test(launch_delay_is_cleared_when_the_configuration_changes),
        cmocka_unit_test(new_leader_ignores_the_launch_delay_of_an_older_configuration),
        cmocka_unit_test(delay_that_a_user_cleared_does_not_come_back),
        cmocka_unit_test(launch_delay_is_forgotten_after_a_time_without_failures),
        cmocka_unit_test(delay_of_a_deleted_app_is_removed),
        cmocka_unit_test(kill_is_sent_again_as_soon_as_the_agent_reports_the_task),
        cmocka_unit_test(
            new_leader_does_not_replace_an_unreachable_task_before_a_status_update),
        cmocka_unit_test(waiting_for_shows_the_missing_task_statuses_after_a_failover),
        cmocka_unit_test(no_command_succeeds_after_a_commit_of_unknown_outcome),
        cmocka_unit_test(command_that_changes_nothing_still_waits_for_a_commit),
        cmocka_unit_test(scheduler_gives_up_the_leadership_after_a_fenced_commit),
        cmocka_unit_test(late_connect_event_does_not_subscribe_the_next_leadership),
        cmocka_unit_test(
            registry_that_does_not_answer_is_shown_in_waiting_for_and_metrics),
        cmocka_unit_test(deployment_reports_that_its_launch_waits_for_the_registry),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
