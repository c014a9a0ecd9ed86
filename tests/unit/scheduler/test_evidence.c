/* The authors of versions, and MU_CMD_RELEASE_JUDGE. */
#include "releases_kit.h"

static void assert_by_ann(void *arg, const void *row)
{
    (void)arg;
    assert_string_equal(((const struct mu_deployment_row *)row)->author, "ann");
}

static void the_author_is_stored_with_the_change(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    const struct mu_app *app = version("/a", "new", 1);
    const struct mu_command_request c = {.struct_size = sizeof(c),
                                         .type = MU_CMD_APPS_PUT,
                                         .apps = &app,
                                         .app_count = 1,
                                         .principal = "ann"};
    w.crash_at = w.durable + 1;
    w.crash_answered = true;
    (void)world_command(&w, &c);
    mu_app_unref(app);
    world_advance(&w, 2000);
    assert_true(w.crashes == 1 && w.signed_events == 2);
    assert_int_equal(
        scheduler_query(w.s, &w.now, MU_Q_DEPLOYMENTS, NULL, assert_by_ann, NULL), 1);
    end_one(&w, "new", MU_TASK_FAILED);
    world_crash(&w);
    assert_int_equal(story_of(&w, "/a").by_ann, 1);
    world_close(&w);
}

/* It asks for a longer watch while the verdict is open. */
static int give(struct world *w, const char *id, const struct mu_evidence *e)
{
    const char *ids[] = {id, "/a", "It is worse.", task_with(w, "new")};
    const struct mu_command_request c = {
        .struct_size = sizeof(c),
        .type = MU_CMD_RELEASE_JUDGE,
        .ids = ids,
        .id_count = e->verdict != MU_VERDICT_WORSE ? 2
                    : ids[3] == NULL               ? 3
                                                   : 4,
        .evidence = e,
        .hold_ms = e->verdict == MU_VERDICT_TOO_LITTLE ? UINT64_MAX : 0};
    uint64_t token = world_command(w, &c);
    world_run(w);
    return world_reply(w, token)->status;
}

/* Unless the verdict is good, all requests have failed. */
static int judge(struct world *w, const char *id, uint32_t verdict, uint64_t requests)
{
    const struct mu_evidence e = {.verdict = verdict,
                                  .new_requests = requests,
                                  .new_bad =
                                      verdict != MU_VERDICT_NO_WORSE ? requests : 0};
    return give(w, id, &e);
}

static void evidence_prolongs_the_watch_and_is_stored_with_the_promotion(void **state)
{
    (void)state;
    struct world w;
    open_with_old(&w);
    deploy(&w, version("/a", "new", 1));
    const struct deployment_view d = view_deployment(&w);
    world_advance(&w, 1000);
    uint64_t commits = w.durable;
    assert_int_equal(judge(&w, "other", MU_VERDICT_WORSE, 1), MU_E_NOT_FOUND);
    assert_int_equal(judge(&w, d.id, MU_VERDICT_WORSE + 1, 1), MU_E_INVALID);
    assert_int_equal(judge(&w, d.id, MU_VERDICT_TOO_LITTLE, 7), 0);
    world_advance(&w, WATCH_MS + 29000);
    assert_true(count(&w, "new") == 1 && w.durable == commits);
    assert_has(view_deployment(&w).waiting_for,
               "the traffic comparison has no result yet");
    world_advance(&w, 9000);
    world_crash(&w);
    assert_story(&w, "/a", "new succeeded, old succeeded");
    assert_int_equal(story_of(&w, "/a").requests, 7);
    assert_int_equal(judge(&w, d.id, MU_VERDICT_WORSE, 8), MU_E_UNSUPPORTED);
    assert_int_equal(judge(&w, d.id, MU_VERDICT_TOO_LITTLE, 9), 0);
    world_crash(&w);
    assert_int_equal(story_of(&w, "/a").requests, 9);
    world_close(&w);
}

static void a_verdict_fails_a_release_but_not_its_rollback(void **state)
{
    (void)state;
    for (int pauses = 0; pauses < 2; pauses++) {
        static struct world w; /* too large for this frame */
        open_with_old(&w);
        deploy(&w, pauses ? pausing(version("/a", "new", 1)) : version("/a", "new", 1));
        w.kill_takes_ms = 1000;
        assert_int_equal(judge(&w, view_deployment(&w).id, MU_VERDICT_WORSE, 50), 0);
        assert_string_equal(story_of(&w, "/a").task, task_with(&w, "new"));
        assert_int_equal(judge(&w, view_deployment(&w).id, MU_VERDICT_WORSE, 60),
                         pauses ? MU_E_CONFLICT : MU_E_UNSUPPORTED);
        world_crash(&w);
        world_advance(&w, DEADLINE_MS);
        assert_story(&w, "/a",
                     pauses ? "new failed, old succeeded"
                            : "old succeeded, new failed, old succeeded");
        assert_string_equal(story_of(&w, "/a").reason, "It is worse.");
        assert_int_equal(story_of(&w, "/a").requests, 50);
        world_close(&w);
    }
}

static void no_verdict_fails_the_return_to_a_good_version(void **state)
{
    (void)state;
    static const struct {
        const char *cmd;
        uint32_t verdict;
        int status;
    } steps[] = {{"good", MU_VERDICT_NO_WORSE, 0},
                 {"unproven", MU_VERDICT_TOO_LITTLE, 0},
                 {"next", MU_VERDICT_NO_WORSE, 0},
                 {"unproven", MU_VERDICT_WORSE, 0},
                 {"new", MU_VERDICT_WORSE, 0},
                 {"new", MU_VERDICT_WORSE, 0},
                 {"good", MU_VERDICT_WORSE, MU_E_UNSUPPORTED}};
    struct world w;
    open_with_old(&w);
    for (size_t i = 0; i < MU_COUNT_OF(steps); i++) {
        deploy(&w, version("/a", steps[i].cmd, 1));
        assert_int_equal(judge(&w, view_deployment(&w).id, steps[i].verdict, 50),
                         steps[i].status);
        world_advance(&w, DEADLINE_MS + 30000);
    }
    assert_int_equal(count(&w, "good"), 3);
    world_close(&w);
}

static void an_outage_or_one_failure_does_not_spoil_a_version(void **state)
{
    (void)state;
    static const struct mu_evidence cases[] = {
        {MU_VERDICT_NO_WORSE, .new_requests = 90, .new_bad = 50, .old_requests = 300,
         .old_bad = 140},
        {MU_VERDICT_TOO_LITTLE, .new_requests = 4, .new_bad = 4, .old_requests = 9,
         .old_bad = 8},
        {MU_VERDICT_TOO_LITTLE, .new_requests = 1, .new_bad = 1}};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct world w;
        open_with_old(&w);
        deploy(&w, version("/a", "good", 1));
        assert_int_equal(give(&w, view_deployment(&w).id, &cases[i]), 0);
        world_advance(&w, DEADLINE_MS + 30000);
        deploy(&w, version("/a", "next", 1));
        world_advance(&w, DEADLINE_MS + 30000);
        deploy(&w, version("/a", "good", 1));
        assert_int_equal(judge(&w, view_deployment(&w).id, MU_VERDICT_WORSE, 50),
                         MU_E_UNSUPPORTED);
        world_close(&w);
    }
}

static void keep_evidence(void *arg, const void *row)
{
    const struct mu_evidence *e = ((const struct mu_app_row *)row)->evidence;
    *(struct mu_evidence *)arg = e != NULL ? *e : (struct mu_evidence){0};
}

static void the_next_leader_gets_the_baseline_of_a_compose_service(void **state)
{
    (void)state;
    static const struct {
        uint64_t requests, bad, stored;
    } steps[] = {{9, 0, 0}, {10, 0, 10}, {500, 2, 10}, {501, 3, 501}, {900, 400, 501}};
    for (int is_service = 0; is_service < 2; is_service++) {
        struct world w;
        struct mu_app *app = version("/a", "new", 0);
        if (is_service) {
            make_service(app);
        }
        open_with_old(&w);
        deploy(&w, app);
        for (size_t i = 0; i < MU_COUNT_OF(steps); i++) {
            struct mu_evidence e = {.old_requests = steps[i].requests,
                                    .old_bad = steps[i].bad};
            assert_int_equal(give(&w, view_deployment(&w).id, &e), 0);
            world_crash(&w);
            assert_int_equal(
                scheduler_query(w.s, &w.now, MU_Q_APPS, "/a", keep_evidence, &e), 1);
            assert_int_equal(e.old_requests, is_service ? steps[i].stored : 0);
        }
        world_close(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_author_is_stored_with_the_change),
        cmocka_unit_test(evidence_prolongs_the_watch_and_is_stored_with_the_promotion),
        cmocka_unit_test(an_outage_or_one_failure_does_not_spoil_a_version),
        cmocka_unit_test(the_next_leader_gets_the_baseline_of_a_compose_service),
        cmocka_unit_test(a_verdict_fails_a_release_but_not_its_rollback),
        cmocka_unit_test(no_verdict_fails_the_return_to_a_good_version),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
