/* The status of an app and the reason for it, in every situation. */
#include "apps/backups/recovery.h"
#include "cm.h"

#include <string.h>

#include <muster/compose.h>

#include "base/alloc.h"
#include "verdict/app_verdict.h"
#include "verdict/outage.h"

#define NOW INT64_C(1000000000)
#define GB ((int64_t)1024 * 1000) /* in thousandths of a MiB */

/* An app with three running instances, and all facts that the verdict can use. A test
 * changes some facts and sets the pointers in `facts`. */
struct world {
    struct mu_app *app;
    struct mu_app_row row;
    struct mu_task_failure failure;
    struct mst_queued queued;
    struct mst_crowd crowd;
    struct mst_deployment deployment;
    struct mst_room room;
    struct mst_app_facts facts;
};

static void healthy_world(struct world *w)
{
    struct mu_resources all = {0}, taken = {0};
    *w = (struct world){.app = mu_app_create()};
    mu_text_set(&w->app->id, "/a");
    w->app->instances = 3;
    w->row = (struct mu_app_row){.app = w->app, .running = 3};
    w->failure = (struct mu_task_failure){
        .host = "h1", .message = "exited with status 1", .wall_ms = NOW - 60000};
    w->queued = (struct mst_queued){
        .count = 1, .since_ms = NOW, .waiting_for = "constraint rack UNIQUE"};
    w->deployment =
        (struct mst_deployment){.step = 2,
                                .step_count = 3,
                                .awaited_app = "/a",
                                .waiting_for = "/a: 1 of 3 healthy, 2 not yet"};
    assert_int_equal(mu_resources_parse("cpus:4;mem:8192", "*", &all, NULL), 0);
    mst_room_add(&w->room, "h1", &all, &taken);
    mu_resources_release(&all);
    w->facts = (struct mst_app_facts){.row = &w->row, .room = &w->room, .now_ms = NOW};
}

static void expect(struct world *w, enum mst_status status, const char *why)
{
    struct mu_buf out;
    mu_buf_init(&out, 4096);
    assert_string_equal(mst_status_name(mst_app_verdict(&w->facts, &out)),
                        mst_status_name(status));
    assert_string_equal(mu_buf_str(&out), why);
    mu_buf_release(&out);
    mst_room_release(&w->room);
    mu_app_unref(w->app);
}

static void an_app_with_all_instances_runs(void **state)
{
    struct world w;
    (void)state;
    healthy_world(&w);
    expect(&w, MST_RUNNING, "");
}

static void a_running_app_mentions_a_failure_for_some_minutes(void **state)
{
    struct world w;
    (void)state;
    healthy_world(&w);
    w.row.last_failure = &w.failure;
    expect(&w, MST_RUNNING, "an instance failed 60 s ago on h1: exited with status 1");
    healthy_world(&w);
    w.row.last_failure = &w.failure;
    w.failure.wall_ms = NOW - 3600 * 1000;
    expect(&w, MST_RUNNING, "");
    /* The definition has changed since the failure. */
    healthy_world(&w);
    w.row.last_failure = &w.failure;
    w.app->last_config_ms = 5;
    expect(&w, MST_RUNNING, "");
}

static void an_app_scaled_to_zero_is_suspended_when_all_instances_have_ended(void **state)
{
    struct world w;
    (void)state;
    healthy_world(&w);
    w.app->instances = 0;
    expect(&w, MST_DEPLOYING, "3 instances end");
    healthy_world(&w);
    w.app->instances = 0;
    w.row.running = 0;
    w.crowd.ending = 1;
    w.facts.crowd = &w.crowd;
    expect(&w, MST_DEPLOYING, "the last instance ends");
    healthy_world(&w);
    w.app->instances = 0;
    w.row.running = 0;
    expect(&w, MST_SUSPENDED, "");
}

static void a_delayed_instance_means_failing(void **state)
{
    struct world w;
    (void)state;
    healthy_world(&w);
    w.row.running = 2;
    w.row.last_failure = &w.failure;
    w.queued.delay_left_ms = 40500;
    w.facts.queued = &w.queued;
    /* The failures block the deployment, so the reason names the failure and not the
     * deployment. */
    w.facts.deployment = &w.deployment;
    expect(&w, MST_FAILING,
           "the last instance failed on h1: exited with status 1; the next one starts in "
           "41 s");
}

static void
an_exit_with_status_0_means_failing_but_the_reason_names_no_failure(void **state)
{
    struct world w;
    (void)state;
    healthy_world(&w);
    w.row.running = 0;
    w.queued.delay_left_ms = 2000;
    w.facts.queued = &w.queued;
    expect(&w, MST_FAILING,
           "the last instance exited unexpectedly; the next one starts in 2 s");
}

static void an_app_stays_failing_while_the_next_instance_starts(void **state)
{
    struct world w;
    (void)state;
    healthy_world(&w);
    w.row.running = 2;
    w.row.staged = 1;
    w.row.last_failure = &w.failure;
    w.failure.wall_ms = NOW - 2000;
    expect(&w, MST_FAILING, "the last instance failed on h1: exited with status 1");
}

static void a_missing_resource_means_waiting(void **state)
{
    struct world w;
    (void)state;
    healthy_world(&w);
    w.row.running = 2;
    w.app->mem_milli = 9 * GB;
    w.queued.unused = 1;
    w.facts.queued = &w.queued;
    w.facts.deployment = &w.deployment;
    expect(&w, MST_WAITING,
           "memory: an instance needs 9 GB, but the largest host has only 8 GB (h1)");
}

static void the_schedulers_reason_is_shown_if_a_host_has_enough_resources(void **state)
{
    struct world w;
    (void)state;
    healthy_world(&w);
    w.row.running = 2;
    w.queued.since_ms = NOW - 5000;
    w.facts.queued = &w.queued;
    expect(&w, MST_WAITING, "constraint rack UNIQUE");
}

static void a_newly_queued_instance_means_deploying_not_waiting(void **state)
{
    struct world w;
    (void)state;
    healthy_world(&w);
    w.row.running = 2;
    w.facts.queued = &w.queued;
    expect(&w, MST_DEPLOYING, "2 of 3 instances run");
}

static void the_reason_shows_the_step_and_the_progress_of_a_deployment(void **state)
{
    struct world w;
    (void)state;
    healthy_world(&w);
    w.facts.deployment = &w.deployment;
    expect(&w, MST_DEPLOYING, "step 2 of 3: 1 of 3 healthy, 2 not yet");
    healthy_world(&w);
    w.facts.deployment = &w.deployment;
    w.deployment.waiting_for = "/ab: 0 of 1 running";
    w.deployment.awaited_app = "/ab";
    expect(&w, MST_DEPLOYING, "step 2 of 3: waits for /ab");
    healthy_world(&w);
    w.facts.deployment = &w.deployment;
    w.deployment.waiting_for = "/ab: 0 of 1 running";
    w.deployment.awaited_app = "/ab";
    w.facts.crowd = &w.crowd;
    w.crowd.unchecked = (struct mst_example){1, "h2", "its first health check, soon"};
    expect(&w, MST_DEPLOYING,
           "waits for its first health check, soon (h2); step 2 of 3: waits for /ab");
    healthy_world(&w);
    w.facts.deployment = &w.deployment;
    w.deployment.waiting_for = "/ab: 0 of 1 running";
    w.deployment.awaited_app = "/ab";
    w.facts.crowd = &w.crowd;
    w.crowd.sick = (struct mst_example){1, "h2", "connection refused"};
    expect(&w, MST_DEPLOYING,
           "a health check fails: connection refused (h2); step 2 of 3: waits for /ab");
    healthy_world(&w);
    w.facts.deployment = &w.deployment;
    w.deployment.waiting_for = "";
    w.deployment.awaited_app = NULL;
    expect(&w, MST_DEPLOYING, "step 2 of 3: it is almost done");
    healthy_world(&w);
    w.facts.deployment = &w.deployment;
    w.facts.crowd = &w.crowd;
    w.crowd.sick = (struct mst_example){1, "h2", "connection refused"};
    expect(&w, MST_DEPLOYING,
           "step 2 of 3: 1 of 3 healthy, 2 not yet; a health check fails: connection "
           "refused (h2)");
    healthy_world(&w);
    w.facts.deployment = &w.deployment;
    w.deployment.waiting_for = "/a: 2 not yet, a health check fails: refused (h2)";
    w.facts.crowd = &w.crowd;
    w.crowd.sick = (struct mst_example){1, "h2", "refused"};
    expect(&w, MST_DEPLOYING,
           "step 2 of 3: 2 not yet, a health check fails: refused (h2)");
    /* The instance whose check failed is gone, and the next one has no results yet. */
    healthy_world(&w);
    w.facts.deployment = &w.deployment;
    w.row.last_failure = &w.failure;
    expect(&w, MST_DEPLOYING,
           "step 2 of 3: 1 of 3 healthy, 2 not yet; an instance failed 60 s ago on h1: "
           "exited with status 1");
}

static void failed_health_checks_mean_unhealthy(void **state)
{
    struct world w;
    (void)state;
    healthy_world(&w);
    w.row.unhealthy = 2;
    w.crowd.sick = (struct mst_example){2, "h2", "404 Not Found"};
    w.facts.crowd = &w.crowd;
    expect(&w, MST_UNHEALTHY, "2 of 3 instances are unhealthy: 404 Not Found (h2)");
    healthy_world(&w);
    w.app->instances = 1;
    w.row.running = 1;
    w.row.unhealthy = 1;
    expect(&w, MST_UNHEALTHY, "the instance is unhealthy");
}

static void an_unreachable_agent_means_waiting(void **state)
{
    struct world w;
    (void)state;
    healthy_world(&w);
    w.row.running = 2;
    w.crowd.away = (struct mst_example){1, "h3", NULL};
    w.facts.crowd = &w.crowd;
    expect(&w, MST_WAITING,
           "1 of 3 instances cannot be reached, because the agent on h3 is away");
    healthy_world(&w);
    w.app->disks = mu_xcalloc(1, sizeof(w.app->disks[0]));
    w.app->disk_count = 1;
    w.row.running = 2;
    w.crowd.away = (struct mst_example){1, "h3", NULL};
    w.facts.crowd = &w.crowd;
    expect(&w, MST_WAITING,
           "1 of 3 instances cannot be reached, because the agent on h3 is away with its "
           "volumes. If it will never come back, give them up with 'muster task kill "
           "--wipe TASK'");
    healthy_world(&w);
    w.app->backup_json = mu_xstrdup("{}");
    w.row.running = 2;
    w.crowd.away = (struct mst_example){1, "h3", NULL};
    w.facts.crowd = &w.crowd;
    expect(&w, MST_WAITING,
           "1 of 3 instances cannot be reached, because the agent on h3 is away with its "
           "volumes. If it will never come back, run 'muster node remove h3'. The "
           "status then says how to go on");
    healthy_world(&w);
    w.app->backup_json = mu_xstrdup("{}");
    w.row.running = 2;
    w.crowd = (struct mst_crowd){.away = {1, "h3", NULL}, .doubted.running = 1};
    w.facts.crowd = &w.crowd;
    expect(&w, MST_WAITING,
           "1 of 3 instances cannot be reached, because the agent on h3 is away");
}

static void a_starting_replacement_names_its_host_and_activity(void **state)
{
    struct world w;
    (void)state;
    healthy_world(&w);
    w.row.running = 2;
    w.row.staged = 1;
    w.crowd.starting = (struct mst_example){1, "h3", "pulling image 'x'"};
    w.facts.crowd = &w.crowd;
    expect(&w, MST_DEPLOYING, "1 of 3 instances starts on h3: pulling image 'x'");
    healthy_world(&w);
    w.row.running = 1;
    w.crowd.starting = (struct mst_example){2, "h3", NULL};
    w.facts.crowd = &w.crowd;
    expect(&w, MST_DEPLOYING, "2 of 3 instances start, one on h3");
}

static void symptoms_come_and_go_with_their_evidence(void **state)
{
    (void)state;
    enum event { CRASH, KILL, ANSWER, REFUSE };
    /* `times` events, `gap_s` apart, are followed by `calm_s` with good requests. */
    static const struct {
        enum event event;
        uint32_t instances;
        int times, gap_s, calm_s;
        uint64_t all, bad;
        const char *why;
    } cases[] = {
        {CRASH, 1, 2, 10, 0, 0, 0, ""},
        {CRASH, 1, 3, 10, 59, 0, 0, "3 crashes in the last 30 min"},
        {CRASH, 1, 3, 10, 60, 0, 0, ""},
        {CRASH, 1, 3, 400, 500, 0, 0, "3 crashes in the last 30 min"},
        {CRASH, 1, 9, 1000, 0, 0, 0, ""},
        {CRASH, 1000, 99, 1, 0, 0, 0, ""},
        {CRASH, 1000, 100, 1, 0, 0, 0, "100 crashes in the last 30 min"},
        {CRASH, 1, 3, 10, -7200, 0, 0, ""}, /* the clock was set back */
        {KILL, 20, 1, 0, 599, 0, 0, "1 kill for lack of memory in the last 30 min"},
        {KILL, 20, 1, 0, 600, 0, 0, ""},
        {KILL, 21, 1, 0, 0, 0, 0, ""},
        {KILL, 1, 3, 5, 0, 0, 0, "3 kills for lack of memory in the last 30 min"},
        {ANSWER, 1, 9, 5, 0, 1, 1, ""},
        {ANSWER, 1, 10, 25, 0, 20, 1, "10 of 200 requests failed in the last 5 min"},
        {ANSWER, 1, 10, 25, 0, 21, 1, ""},
        {ANSWER, 1, 99, 40, 0, 1, 1, ""},
        {ANSWER, 1, 1, 0, 4, 50, 50, "50 of 54 requests failed in the last 5 min"},
        {ANSWER, 1, 1, 0, 5, 50, 50, ""},
        {ANSWER, 1, 10, 5, 30, 10, 1, "10 of 130 requests failed in the last 5 min"},
        {ANSWER, 1, 10, 5, 90, 10, 1, ""},
        {REFUSE, 1, 1, 0, 4, 50, 50, "50 of 54 requests failed in the last 5 min"},
        {REFUSE, 1, 1, 0, 11, 50, 50, ""},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct world w;
        struct mst_tally t = {0}, refused = {0};
        for (int k = cases[i].times - 1; k >= 0; k--) {
            int64_t at_ms = NOW - INT64_C(1000) * (cases[i].calm_s + k * cases[i].gap_s);
            if (cases[i].event <= KILL) {
                mst_tally_crash(&t, at_ms, cases[i].event == KILL);
            }
            mst_tally_requests(cases[i].event == REFUSE ? &refused : &t, at_ms,
                               cases[i].all, cases[i].bad);
        }
        for (int64_t k = cases[i].calm_s - 1; k >= 0; k--) {
            mst_tally_requests(&t, NOW - 1000 * k, 1, 0);
        }
        healthy_world(&w);
        w.facts.symptoms = mst_symptoms_of(&t, &refused, cases[i].instances, NOW);
        expect(&w, cases[i].why[0] != '\0' ? MST_FAILING : MST_RUNNING, cases[i].why);
    }
}

static void an_outage_names_the_host_the_backup_and_the_way_on(void **state)
{
    static const struct {
        enum mst_absence absence;
        int64_t backup_ms;
        const char *start, *end;
    } cases[] = {
        {MST_SILENT, NOW - 200000,
         "/a is down, because h3 does not respond. Its last backup is 3 min old",
         "'muster node remove h3' and 'muster volume restore /owner --backup=latest'"},
        {MST_REJOINING, 0, "/a is in an unknown state, because the new leader is still",
         "waiting for the agent on h3. Check again in a few seconds"},
        {MST_UNHEARD, 0,
         "/a may be down, because the agent on h3 is away. It has no backup",
         "Bring h3 back, which has its volumes"},
        {MST_SILENT, 0, "/a is down, because h3 does not respond. It has no backup",
         "'muster node remove h3', which gives up the data"},
        {MST_REMOVED, -1, "/a is down, because its volumes on h3 are lost",
         "not known. Run 'muster volume restore /owner --backup=latest'"},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct world w;
        MU_AUTO_BUF(text, 4096);
        healthy_world(&w);
        w.facts.stranded = (struct mst_stranded){"h3", "/owner", 0, cases[i].absence};
        const struct mst_outage_facts o = {.app = &w.facts,
                                           .backup_ms = cases[i].backup_ms};
        assert_int_equal(mst_outage_of(&o), MST_NO_OUTAGE);
        w.row.running = 0;
        mst_put_outage(&o, &text);
        assert_ptr_equal(strstr(mu_buf_str(&text), cases[i].start), text.data);
        assert_string_equal(text.data + text.len - strlen(cases[i].end), cases[i].end);
        w.app->holds_only = true;
        expect(&w, MST_WAITING, "its volumes on h3 cannot be reached");
    }
}

static void a_failing_site_names_the_trouble_of_its_dependency(void **state)
{
    static const struct {
        uint32_t running, sick, unchecked, away;
        int64_t age_ms;
        const char *end;
    } cases[] = {
        {1, 0, 0, 0, 60000, "in 5 s. See 'muster app why /a' and 'muster app logs /a'"},
        {2, 1, 0, 0, 60000, "in 5 s. See 'muster app why /a' and 'muster app logs /a'"},
        {1, 0, 0, 0, 5000, "on /db, which has just started. See 'muster app why /a'"},
        {1, 0, 1, 0, 5000, "which has no healthy instance. See 'muster app why /db'"},
        {2, 2, 0, 0, 60000, "which has no healthy instance. See 'muster app why /db'"},
        {0, 0, 0, 0, 60000, "which has no running instance. See 'muster app why /db'"},
        {0, 0, 0, 1, 60000, "It depends on /db, whose host h3 is away"},
    };
    (void)state;
    struct world w;
    healthy_world(&w);
    w.facts.symptoms.outage = (struct mst_error_rate){10, 10, 5000};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        MU_AUTO_BUF(text, 4096);
        const struct mst_crowd db = {.running = cases[i].running,
                                     .sick.count = cases[i].sick,
                                     .unchecked.count = cases[i].unchecked,
                                     .away.count = cases[i].away,
                                     .started_ms = NOW - cases[i].age_ms};
        const struct mst_outage_facts o = {.app = &w.facts,
                                           .need = mst_need_of(&w.row, &db, NOW),
                                           .needed_app = "/db",
                                           .needed_host = "h3"};
        mst_put_outage(&o, &text);
        assert_non_null(strstr(mu_buf_str(&text), cases[i].end));
    }
    struct mst_crowd db = {.running = 2, .stopping = 1};
    assert_int_equal(mst_need_of(&w.row, &db, NOW), MST_NEED_MET);
    db.stopping = 2;
    MU_AUTO_BUF(text, 4096);
    mst_put_outage(&(struct mst_outage_facts){.app = &w.facts,
                                              .need = mst_need_of(&w.row, &db, NOW),
                                              .needed_app = "/db"},
                   &text);
    assert_non_null(strstr(mu_buf_str(&text), "on /db, which is being stopped"));
    assert_int_equal(mst_need_of(&w.row, NULL, NOW), MST_NEED_NOT_RUNNING);
    w.row.ended = 1;
    assert_int_equal(mst_need_of(&w.row, NULL, NOW), MST_NEED_MET);
    mst_room_release(&w.room);
    mu_app_unref(w.app);
}

static void a_database_on_a_removed_host_says_what_it_waits_for(void **state)
{
    struct world w;
    MU_AUTO_BUF(text, 4096);
    (void)state;
    healthy_world(&w);
    w.app->backup_json = mu_xstrdup("{}");
    w.row.running = 1;
    w.row.last_failure = &(struct mu_task_failure){.state = MU_TASK_GONE_BY_OPERATOR,
                                                   .version_ms = w.app->last_config_ms};
    w.facts.queued = &(struct mst_queued){
        .count = 2, .delay_left_ms = 1000, .waiting_for = "rebuild it"};
    w.facts.crowd = &(struct mst_crowd){.running = 1, .standbys = 1};
    mst_put_outage(&(struct mst_outage_facts){.app = &w.facts}, &text);
    assert_non_null(
        strstr(mu_buf_str(&text), "no primary. An instance is missing: rebuild it"));
    expect(&w, MST_WAITING, "rebuild it");
}

static void a_compose_service_is_named_as_in_its_file(void **state)
{
    static const char *const rows[][2] = {
        {"/shop/db",
         "on db, which has no running instance. See 'muster compose -p shop why db'"},
        {"/shop/sub/db",
         "on /shop/sub/db, which has no running instance. See 'muster app why"},
        {"/shop2/db", "on /shop2/db, which has no running instance. See 'muster app why"},
    };
    (void)state;
    struct world w;
    healthy_world(&w);
    struct mu_compose *description = mu_compose_create();
    mu_text_set(&description->service, "my_web");
    mu_app_set_compose(w.app, description);
    mu_text_set(&w.app->id, "/shop/my-web");
    w.facts.symptoms.outage = (struct mst_error_rate){10, 10, 5000};
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        MU_AUTO_BUF(text, 4096);
        const struct mst_outage_facts o = {
            .app = &w.facts, .need = MST_NEED_NOT_RUNNING, .needed_app = rows[i][0]};
        mst_put_outage(&o, &text);
        assert_ptr_equal(strstr(mu_buf_str(&text), "my_web of the project shop is down"),
                         mu_buf_str(&text));
        assert_non_null(strstr(mu_buf_str(&text), rows[i][1]));
    }
    assert_string_equal(plug_restore_command(w.app, w.app->id).s,
                        "muster compose -p shop restore my_web --backup=latest");
    assert_string_equal(plug_restore_command(w.app, "/shop/volumes").s,
                        "muster volume restore /shop/volumes --backup=latest");
    w.facts.symptoms = (struct mst_symptoms){0};
    w.facts.deployment = &w.deployment;
    w.deployment.awaited_app = w.app->id;
    w.deployment.waiting_for = "my_web: 1 of 3 instances healthy";
    expect(&w, MST_DEPLOYING, "step 2 of 3: 1 of 3 instances healthy");
}

static void a_failing_site_says_why_it_has_no_instance(void **state)
{
    static const struct {
        struct mst_crowd crowd;
        const char *text;
    } cases[] = {
        {{.running = 2, .serving = 1}, "in 5 s. See"},
        {{.running = 2}, "in 5 s. No instance is ready. See"},
        {{.starting.count = 1}, "in 5 s. No instance is ready. See"},
        {{.ending = 1}, "in 5 s. No instance is running: constraint rack UNIQUE. See"},
    };
    (void)state;
    struct world w;
    healthy_world(&w);
    w.facts.symptoms.outage = (struct mst_error_rate){10, 10, 5000};
    w.facts.queued = &w.queued;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        MU_AUTO_BUF(text, 4096);
        w.facts.crowd = &cases[i].crowd;
        mst_put_outage(&(struct mst_outage_facts){.app = &w.facts}, &text);
        assert_non_null(strstr(mu_buf_str(&text), cases[i].text));
    }
    mst_room_release(&w.room);
    mu_app_unref(w.app);
}

static void an_app_with_stand_ins_runs(void **state)
{
    struct world w;
    (void)state;
    healthy_world(&w);
    w.crowd.away = (struct mst_example){1, "h3", NULL};
    w.facts.crowd = &w.crowd;
    expect(&w, MST_RUNNING, "others stand in for its instances on h3, which is away");
}

/* Three hosts report every five seconds, each at its own time. A fault begins at second
 * 0. By default, an outage must last for 12 seconds to become an alert. */
static void an_outage_is_a_share_of_failed_requests(void **state)
{
    static const struct {
        int gap_ms;  /* between two requests */
        int bad, of; /* during the fault */
        int fault_s;
        int alert_by_s; /* 0: never */
    } cases[] = {
        {10, 1, 1, 60, 17},      {10, 8, 9, 60, 17},
        {125, 1, 2, 60, 19},     {1000, 1, 1, 60, 25},
        {10000, 1, 1, 300, 110}, {10, 1, 5, 300, 0}, /* one broken URL */
        {10, 1, 1, 5, 0},                            /* a switchover */
        {5000, 1, 1, 45, 0},                         /* nine errors of a quiet site */
        {30000, 1, 1, 300, 0},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct mst_tally t = {0};
        struct mst_error_rate hosts[3] = {0};
        int down_s = 0, alert_s = 0, n = 0;
        for (int s = -200; s < 400; s++) {
            int64_t now_ms = NOW + INT64_C(1000) * s;
            for (; n * cases[i].gap_ms < (s + 201) * 1000; n++) {
                hosts[n % 3].all++;
                hosts[n % 3].bad +=
                    s >= 0 && s < cases[i].fault_s && n % cases[i].of < cases[i].bad;
            }
            int phase = (s + 200) % 5;
            if (phase % 2 == 0) {
                struct mst_error_rate *h = &hosts[phase / 2];
                mst_tally_requests(&t, now_ms, h->all, h->bad);
                *h = (struct mst_error_rate){0};
            }
            down_s = mst_outage_of_tallies(&t, &t, NULL, false, now_ms).bad > 0
                         ? down_s + 1
                         : 0;
            alert_s = down_s == 13 ? s : alert_s;
            assert_true(down_s == 0 ||
                        s <= cases[i].fault_s + 10 + 2 * cases[i].gap_ms / 1000);
        }
        assert_in_range(alert_s, cases[i].alert_by_s > 0, cases[i].alert_by_s);
    }
}

static void an_outage_ends_when_its_reports_end(void **state)
{
    struct mst_tally refused = {0};
    (void)state;
    mst_tally_requests(&refused, NOW, 500, 500);
    assert_int_equal(mst_outage_of_tallies(NULL, NULL, &refused, false, NOW + 6000).bad,
                     500);
    assert_int_equal(mst_outage_of_tallies(NULL, NULL, &refused, false, NOW + 7000).bad,
                     0);
    assert_int_equal(
        mst_outage_of_tallies(NULL, NULL, &refused, false, NOW - 3600000).bad, 0);
    /* Requests that wait for an instance fail late. */
    assert_int_equal(mst_outage_of_tallies(NULL, NULL, &refused, true, NOW + 16000).bad,
                     500);
    assert_int_equal(mst_outage_of_tallies(NULL, NULL, &refused, true, NOW + 17000).bad,
                     0);
}

static void a_bad_canary_alone_is_no_outage(void **state)
{
    struct mst_tally oldest = {0}, newest = {0};
    (void)state;
    mst_tally_requests(&oldest, NOW, 20, 0);
    mst_tally_requests(&newest, NOW, 20, 20);
    assert_int_equal(mst_outage_of_tallies(&oldest, &newest, NULL, false, NOW).bad, 0);
    mst_tally_requests(&oldest, NOW, 20, 20);
    assert_int_equal(mst_outage_of_tallies(&oldest, &newest, NULL, false, NOW).bad, 40);
    mst_tally_requests(&newest, NOW, 200, 0);
    assert_int_equal(mst_outage_of_tallies(&oldest, &newest, NULL, false, NOW).bad, 0);
}

static void a_role_that_nobody_holds_is_an_outage(void **state)
{
    static const struct {
        uint32_t primaries, standbys, undecided;
        bool is_first_release;
        enum mst_outage kind;
    } cases[] = {{1, 2, 0, false, MST_NO_OUTAGE},
                 {0, 2, 0, false, MST_NO_PRIMARY},
                 {0, 2, 1, false, MST_NO_OUTAGE},
                 {0, 0, 0, false, MST_NO_OUTAGE},
                 {0, 3, 0, true, MST_NO_OUTAGE}};
    static const struct mst_deployment first;
    struct world w;
    (void)state;
    healthy_world(&w);
    w.facts.crowd = &w.crowd;
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        w.crowd.primaries.count = cases[i].primaries;
        w.crowd.standbys = cases[i].standbys;
        w.crowd.undecided = cases[i].undecided;
        w.facts.deployment = cases[i].is_first_release ? &first : NULL;
        assert_int_equal(mst_outage_of(&(struct mst_outage_facts){.app = &w.facts}),
                         cases[i].kind);
    }
    mst_room_release(&w.room);
    mu_app_unref(w.app);
}

static void a_site_whose_instances_all_crash_is_down_without_visitors(void **state)
{
    struct world w;
    (void)state;
    healthy_world(&w);
    const struct mst_outage_facts o = {.app = &w.facts};
    w.facts.crowd = &w.crowd;
    w.facts.symptoms.counts[MST_CRASHING] = 3;
    w.crowd.just_started = 3;
    assert_int_equal(mst_outage_of(&o), MST_NO_OUTAGE);
    w.app->exposed = MU_NEW(struct mu_exposed);
    w.app->exposed->public_port = 80;
    w.app->exposed_count = 1;
    assert_int_equal(mst_outage_of(&o), MST_FAILS_REQUESTS);
    w.crowd.just_started = 2;
    assert_int_equal(mst_outage_of(&o), MST_NO_OUTAGE);
    w.facts.symptoms.counts[MST_CRASHING] = 0;
    expect(&w, MST_RUNNING, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bad_canary_alone_is_no_outage),
        cmocka_unit_test(a_site_whose_instances_all_crash_is_down_without_visitors),
        cmocka_unit_test(an_outage_names_the_host_the_backup_and_the_way_on),
        cmocka_unit_test(a_failing_site_names_the_trouble_of_its_dependency),
        cmocka_unit_test(a_database_on_a_removed_host_says_what_it_waits_for),
        cmocka_unit_test(a_compose_service_is_named_as_in_its_file),
        cmocka_unit_test(a_failing_site_says_why_it_has_no_instance),
        cmocka_unit_test(an_app_with_stand_ins_runs),
        cmocka_unit_test(an_outage_is_a_share_of_failed_requests),
        cmocka_unit_test(an_outage_ends_when_its_reports_end),
        cmocka_unit_test(a_role_that_nobody_holds_is_an_outage),
        cmocka_unit_test(symptoms_come_and_go_with_their_evidence),
        cmocka_unit_test(an_app_with_all_instances_runs),
        cmocka_unit_test(a_running_app_mentions_a_failure_for_some_minutes),
        cmocka_unit_test(
            an_app_scaled_to_zero_is_suspended_when_all_instances_have_ended),
        cmocka_unit_test(a_delayed_instance_means_failing),
        cmocka_unit_test(
            an_exit_with_status_0_means_failing_but_the_reason_names_no_failure),
        cmocka_unit_test(an_app_stays_failing_while_the_next_instance_starts),
        cmocka_unit_test(a_missing_resource_means_waiting),
        cmocka_unit_test(the_schedulers_reason_is_shown_if_a_host_has_enough_resources),
        cmocka_unit_test(a_newly_queued_instance_means_deploying_not_waiting),
        cmocka_unit_test(the_reason_shows_the_step_and_the_progress_of_a_deployment),
        cmocka_unit_test(failed_health_checks_mean_unhealthy),
        cmocka_unit_test(an_unreachable_agent_means_waiting),
        cmocka_unit_test(a_starting_replacement_names_its_host_and_activity),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
