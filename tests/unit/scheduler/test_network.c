/* Apps of the private network: what its name means, where their tasks go, and the numbers
 * of instances with volumes. */
#include "residents_kit.h"

#include "launch/network.h"
#include "machine/homes/numbers.h"

static struct site {
    struct world w;
    struct launch_network network;
    const char *obstacles[WORLD_AGENTS];
    char kept_home[MU_ID_MAX]; /* of the kept volume "k1" */
} site;
static struct world *const w = &site.w;

static bool obstacle(void *instance, const char *agent_id, struct mu_buf *text)
{
    (void)instance;
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        if (strcmp(w->agents[i].id.s, agent_id) == 0 && site.obstacles[i] != NULL) {
            (void)mu_buf_puts(text, site.obstacles[i]);
            return true;
        }
    }
    return false;
}

static int
query_master(void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    (void)arg;
    (void)key;
    if (type == MU_Q_VOLUMES) {
        cb(cb_arg, &(struct mu_volume_row){.id = "k1", .home_id = site.kept_home});
    }
    return 0;
}

static int open_site(void **state)
{
    static const struct mu_network_host_calls calls = {.obstacle = obstacle};
    (void)state;
    site = (struct site){.network.hosts = &calls};
    world_create(w);
    w->cfg.network = &site.network;
    w->cfg.query_master = query_master;
    world_crash(w);
    world_run(w);
    return 0;
}

static int close_site(void **state)
{
    (void)state;
    world_close(w);
    return 0;
}

/* As the decoder does it. */
static struct mu_app *joined(struct mu_app *a)
{
    a->is_private = a->has_container = true;
    a->container_type = MU_CONTAINER_MESOS;
    a->network_mode = MU_APP_NET_CONTAINER;
    mu_strings_add(&a->network_names, MU_PRIVATE_NETWORK);
    return a;
}

static const char *label_of(const char *app_id, size_t n, const char *key)
{
    return mu_pairs_get(&fake_task(w, fake_nth(w, app_id, n))->info->labels, key);
}

static void set_obstacles(const char *first, const char *second)
{
    site.obstacles[0] = first;
    site.obstacles[1] = second;
    world_step(w, &(struct scheduler_event){.type = SCHED_EV_NETWORK_CHANGED});
    world_run(w);
    world_settle(w);
}

static void assert_done(uint64_t command)
{
    world_run(w);
    assert_ok(w, command);
}

static void assert_refused(uint64_t command, int status, const char *words)
{
    assert_int_equal(world_reply(w, command)->status, status);
    assert_non_null(strstr(world_reply(w, command)->text, words));
}

static void assert_waits(const char *id, const char *words)
{
    assert_int_equal(fake_count(w, id, false, NULL), 0);
    assert_non_null(strstr(view_queue(w, id).waiting_for, words));
}

static void only_the_scheduler_says_who_a_task_is(void **state)
{
    (void)state;
    struct mu_app *apps[] = {joined(make_app("/shop/db", 1)), make_app("/plain", 1)};
    mu_pairs_add(&apps[0]->segments, "back", "internal");
    for (size_t i = 0; i < COUNT_OF(apps); i++) {
        mu_pairs_add(&apps[i]->labels, MU_LABEL_MEMBER, "/other open");
        mu_pairs_add(&apps[i]->labels, MU_LABEL_NUMBER, "7");
        put_ok(w, apps[i]);
    }
    assert_string_equal(label_of("/shop/db", 0, MU_LABEL_MEMBER),
                        "/shop/db internal back");
    assert_null(label_of("/shop/db", 0, MU_LABEL_NUMBER));
    assert_null(label_of("/plain", 0, MU_LABEL_MEMBER));
}

static void segments_restart_the_tasks_but_names_and_lists_do_not(void **state)
{
    (void)state;
    put_ok(w, joined(make_app("/a", 1)));
    struct mu_app *a = joined(make_app("/a", 1));
    int64_t first_ms = view_app(w, "/a").version_ms;
    a->has_reachable_from = true;
    mu_strings_add(&a->aliases, "a.internal");
    struct mu_app *next = mu_app_clone(a);
    put_ok(w, a);
    assert_true(view_app(w, "/a").version_ms > first_ms);
    assert_int_equal(w->launched, 1);
    mu_pairs_add(&next->segments, "back", "open");
    put_ok(w, next);
    assert_int_equal(w->launched, 2);
}

static void a_launch_waits_with_the_hosts_reason_until_that_changes(void **state)
{
    (void)state;
    set_obstacles("host lacks nft.", "host lacks nft.");
    put_ok(w, joined(make_app("/a", 2)));
    put_ok(w, make_app("/plain", 1));
    assert_waits("/a", "host lacks nft");
    assert_int_equal(fake_count(w, "/plain", true, NULL), 1);
    set_obstacles("host lacks nft.", NULL);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(fake_task(w, fake_nth(w, "/a", i))->agent, 1);
    }
    site.network.hosts = NULL;
    put_ok(w, joined(make_app("/b", 1)));
    assert_waits("/b", "lacks 'services'");
}

static void an_instance_waits_for_the_network_of_its_volumes_host(void **state)
{
    (void)state;
    set_obstacles(NULL, "the other lacks wg");
    put_ok(w, joined(resident_app(1)));
    set_obstacles("its own lacks nft", "the other lacks wg");
    (void)world_ids(w, MU_CMD_APP_RESTART, "/db", true, false);
    world_advance(w, 5000);
    assert_waits("/db", "its own lacks nft; this host has the volumes");
    set_obstacles(NULL, NULL);
    assert_int_equal(fake_count(w, "/db", true, NULL), 1);
}

static void an_ordinary_network_of_that_name_stays_one(void **state)
{
    (void)state;
    site.network.why_off = "it is off";
    put_ok(w, joined(make_app("/a", 1)));
    struct mu_app *closed = joined(make_app("/a", 1));
    closed->has_reachable_from = true;
    assert_refused(world_put(w, mu_app_clone(closed)), MU_E_INVALID, "it is off");
    site.network.why_off = NULL;
    assert_refused(world_put(w, closed), MU_E_INVALID, "create it again");
    put_ok(w, joined(make_app("/a", 2)));
    assert_int_equal(w->launched, 2);
    assert_null(label_of("/a", 1, MU_LABEL_MEMBER));
}

static void switching_the_network_off_opens_no_app(void **state)
{
    (void)state;
    put_ok(w, joined(make_app("/a", 0)));
    site.network.why_off = "it is off";
    put_ok(w, joined(make_app("/a", 1)));
    assert_waits("/a", "it is off");
}

static void what_cannot_work_is_refused(void **state)
{
    (void)state;
    struct mu_app *a = joined(make_app("/a", 1));
    a->container_type = MU_CONTAINER_DOCKER;
    mu_pairs_add(&a->parameters, "--net", "host");
    assert_refused(world_put(w, a), MU_E_INVALID, "parameter 'net'");
    a = joined(make_app("/a", 1));
    set_text(&a->executor, "/bin/executor");
    assert_refused(world_put(w, a), MU_E_INVALID, "'executor'");
}

/* ---- numbers ---- */

/* Return the running task of "/db" with this number, or NULL. */
static const char *numbered(const char *number)
{
    for (size_t i = 0; i < fake_count(w, "/db", false, NULL); i++) {
        const struct mu_task_info *t = fake_task(w, fake_nth(w, "/db", i))->info;
        if (strcmp(label_of("/db", i, MU_LABEL_NUMBER), number) == 0) {
            assert_string_equal(mu_pairs_get(&t->command.env, MU_LABEL_NUMBER), number);
            return t->id.s;
        }
    }
    return NULL;
}

static void restart(void)
{
    assert_done(world_ids(w, MU_CMD_APP_RESTART, "/db", true, false));
    world_advance(w, MINUTE_MS);
}

static void a_number_stays_with_its_volume(void **state)
{
    (void)state;
    put_ok(w, joined(resident_app(3)));
    mu_auto_free char *second = mu_xstrdup(volume_of(w, numbered("1")));
    world_crash(w);
    world_run(w);
    restart();
    assert_int_equal(w->launched, 6);
    assert_string_equal(volume_of(w, numbered("1")), second);
    put_ok(w, joined(resident_app(1)));
    assert_non_null(numbered("0"));
    put_ok(w, joined(resident_app(2)));
    assert_string_equal(volume_of(w, numbered("1")), second);
    put_ok(w, joined(resident_app(3)));
    wipe(w, numbered("1"));
    world_advance(w, MINUTE_MS);
    assert_string_not_equal(volume_of(w, numbered("1")), second);
}

static void numbers_survive_the_loss_of_the_registry(void **state)
{
    (void)state;
    put_ok(w, joined(resident_app(3)));
    put_ok(w, joined(resident_app(2)));
    world_copy_records(&w->records, NULL);
    w->agents[0].is_unlisted = w->agents[1].is_unlisted = true;
    world_crash(w);
    world_run(w);
    put_ok(w, joined(resident_app(3)));
    world_advance(w, 20 * MINUTE_MS);
    assert_int_equal(w->launched, 4); /* the two that ran were adopted */
    assert_int_equal(count_volumes(w), 3);
    assert_non_null(numbered("2"));
}

static void take_home(void *arg, const void *data)
{
    const struct mu_home_row *row = data;
    char(*ids)[MU_ID_MAX] = arg;
    (void)snprintf(ids[ids_number(row->id)], MU_ID_MAX, "%s", row->id);
}

static uint64_t restore_instead_of(const char *home)
{
    const char *ids[] = {"/db", w->agents[0].id.s, w->agents[0].host, home, "data", "k1",
                         ""};
    return world_command(
        w, &(struct mu_command_request){.struct_size = sizeof(struct mu_command_request),
                                        .type = MU_CMD_VOLUME_RESTORE,
                                        .ids = ids,
                                        .id_count = COUNT_OF(ids)});
}

static void a_kept_volume_comes_back_under_its_number(void **state)
{
    (void)state;
    char homes[2][MU_ID_MAX];
    put_ok(w, joined(resident_app(2)));
    (void)scheduler_query(w->s, &w->now, MU_Q_HOMES, "/db", take_home, homes);
    memcpy(site.kept_home, homes[1], sizeof(homes[1]));
    assert_refused(restore_instead_of(homes[0]), MU_E_CONFLICT, "instance 1 of");
    assert_done(world_ids(w, MU_CMD_APP_DELETE, "/db", true, false));
    world_advance(w, MINUTE_MS);
    put_ok(w, joined(resident_app(0)));
    assert_done(restore_instead_of(""));
    put_ok(w, joined(resident_app(1)));
    assert_int_equal(w->volumes_restored, 1);
    assert_non_null(numbered("1"));
}

/* The members of a quorum become healthy only together. */
static void the_first_deployment_starts_all_before_any_is_healthy(void **state)
{
    (void)state;
    struct mu_app *a = joined(resident_app(3));
    struct mu_check *c = mu_checks_add(&a->checks);
    *c = (struct mu_check){.purpose = MU_CHECK_HEALTH,
                           .protocol = MU_CHECK_COMMAND,
                           .command = mu_xstrdup("false")};
    a->release = (struct mu_release_policy){.is_set = true, .deadline_ms = 600000};
    put_ok(w, a);
    assert_int_equal(view_app(w, "/db").healthy, 0);
    assert_int_equal(fake_count(w, "/db", true, NULL), 3);
}

#define AT_SITE(test) cmocka_unit_test_setup_teardown(test, open_site, close_site)

int main(void)
{
    const struct CMUnitTest tests[] = {
        AT_SITE(only_the_scheduler_says_who_a_task_is),
        AT_SITE(segments_restart_the_tasks_but_names_and_lists_do_not),
        AT_SITE(a_launch_waits_with_the_hosts_reason_until_that_changes),
        AT_SITE(an_instance_waits_for_the_network_of_its_volumes_host),
        AT_SITE(an_ordinary_network_of_that_name_stays_one),
        AT_SITE(switching_the_network_off_opens_no_app),
        AT_SITE(what_cannot_work_is_refused),
        AT_SITE(a_number_stays_with_its_volume),
        AT_SITE(numbers_survive_the_loss_of_the_registry),
        AT_SITE(a_kept_volume_comes_back_under_its_number),
        AT_SITE(the_first_deployment_starts_all_before_any_is_healthy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
