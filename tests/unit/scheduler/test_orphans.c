/* Tasks and volumes that the registry does not know, because it was lost or replaced by
 * an older copy, and those that it has ended itself. */
#include "residents_kit.h"

#include "domain/task.h"
#include "lib/stride.h"
#include "machine/orphans/ended.h"
#include "machine/orphans/wait.h"

#define WORLD(w)                                                                         \
    struct world w;                                                                      \
    (void)state;                                                                         \
    world_open(&(w))

#define LONG_MS (20 * MINUTE_MS) /* longer than each timer of the scheduler */

/* The new masters start with these records. NULL: with none. */
static void replace_registry(struct world *w, const struct mu_omap *records)
{
    world_advance(w, 1000);
    world_copy_records(&w->records, records);
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        w->agents[i].is_unlisted = records == NULL;
    }
    w->launched = w->kills = 0;
    world_crash(w);
    world_run(w);
}

static void restore(struct world *w, struct mu_omap *copy)
{
    replace_registry(w, copy);
    world_copy_records(copy, NULL);
}

static void stay_away(struct world *w, size_t agent)
{
    w->agents[agent].is_up = w->agents[agent].is_known = false;
}

static void come_back(struct world *w, size_t agent)
{
    fake_reachable(w, agent);
    world_run(w);
}

static int orphans(struct world *w)
{
    return view_count(w, MU_Q_ORPHANS, NULL);
}

struct found {
    bool is_task;
    char id[MU_ID_MAX], why[200];
};

static void take_orphan(void *arg, const void *data)
{
    struct found *f = arg;
    const struct mu_orphan_row *row = data;
    if (row->is_task == f->is_task) {
        snprintf(f->id, sizeof(f->id), "%s", row->id);
        snprintf(f->why, sizeof(f->why), "%s", row->why);
    }
}

static struct found an_orphan(struct world *w, bool is_task)
{
    struct found f = {.is_task = is_task};
    (void)scheduler_query(w->s, &w->now, MU_Q_ORPHANS, NULL, take_orphan, &f);
    assert_true(f.id[0] != '\0');
    return f;
}

static uint64_t delete_orphan(struct world *w, const char *id)
{
    uint64_t c = world_ids(w, MU_CMD_ORPHANS_DELETE, id, false, false);
    world_run(w);
    return c;
}

static void delete_app(struct world *w, const char *id)
{
    uint64_t c = world_ids(w, MU_CMD_APP_DELETE, id, true, false);
    world_advance(w, 1000);
    assert_ok(w, c);
}

/* An app with three ports. */
static struct mu_app *web(uint32_t instances)
{
    struct mu_app *a = make_app("/shop/web", instances);
    for (size_t i = 0; i < 3; i++) {
        mu_app_add_port(a)->protocol = mu_xstrdup("tcp");
    }
    return a;
}

static struct mu_app *pod(const char *command)
{
    struct mu_app *a = make_app("/pod", 1);
    set_text(&a->cmd, NULL);
    for (size_t i = 0; i < 2; i++) {
        struct mu_pod_container *c = mu_app_add_container(a);
        c->name = mu_xstrdup(i == 0 ? "one" : "two");
        c->command.has_value = c->command.shell = true;
        c->command.value = mu_xstrdup(command);
        a->cpus_milli += c->cpus_milli = 100;
        a->mem_milli += c->mem_milli = 32000;
    }
    a->pod->executor_cpus_milli = 100;
    a->pod->executor_mem_milli = 32000;
    a->pod->executor_disk_milli = a->disk_milli = 10000;
    return a;
}

/* Put the instances of the app on agent 1. */
static void put_on_second(struct world *w, struct mu_app *a)
{
    stay_away(w, 0);
    put_ok(w, a);
    come_back(w, 0);
}

static void define_all(struct world *w)
{
    world_put(w, web(4));
    world_put(w, resident_app(2));
    world_put(w, pod("serve"));
    world_run(w);
}

static void assert_untouched(struct world *w)
{
    world_advance(w, LONG_MS);
    assert_int_equal(w->launched, 0);
    assert_int_equal(w->kills, 0);
}

static void assert_all_adopted(struct world *w)
{
    assert_untouched(w);
    assert_int_equal(orphans(w), 0);
    assert_int_equal(view_app(w, "/shop/web").running, 4);
    assert_int_equal(view_app(w, "/db").running, 2);
    assert_int_equal(view_count(w, MU_Q_POD_INSTANCES, "/pod"), 1);
    assert_int_equal(view_count(w, MU_Q_HOMES, "/db"), 2);
    assert_int_equal(count_volumes(w), 2);
    assert_int_equal(world_records(w, "tasks/"), 7);
    assert_false(view_deployment(w).found);
}

/* ---- a lost registry ---- */

static void orphans_are_listed_until_their_apps_are_defined(void **state)
{
    WORLD(w);
    define_all(&w);
    replace_registry(&w, NULL);
    assert_untouched(&w);
    assert_int_equal(orphans(&w), 7 + 2);
    assert_string_equal(an_orphan(&w, true).why, "Its app is not defined.");
    define_all(&w);
    assert_all_adopted(&w);
    world_close(&w);
}

static void agents_may_come_back_one_by_one_after_the_import(void **state)
{
    WORLD(w);
    put_on_second(&w, web(2));
    put_on_second(&w, resident_app(1));
    stay_away(&w, 1);
    define_all(&w);
    stay_away(&w, 0);
    replace_registry(&w, NULL);
    define_all(&w);
    world_advance(&w, MINUTE_MS);
    come_back(&w, 0);
    world_advance(&w, ORPHANS_WAIT_MS - 1000);
    assert_non_null(
        strstr(view_queue(&w, "/shop/web").waiting_for, "which the registry lacks"));
    come_back(&w, 1);
    assert_all_adopted(&w);
    world_close(&w);
}

static void tell_queue(struct world *w, bool has_queue)
{
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_AGENT_REPORT);
    m.is_unlisted = has_queue;
    MU_VEC_PUSH(&w->inbox, m);
    world_run(w);
}

static void launches_wait_as_long_as_agents_wait_for_the_master(void **state)
{
    WORLD(w);
    put_on_second(&w, web(2));
    put_on_second(&w, resident_app(1));
    stay_away(&w, 1);
    define_all(&w);
    stay_away(&w, 0);
    replace_registry(&w, NULL);
    define_all(&w);
    tell_queue(&w, true);
    come_back(&w, 0);
    world_advance(&w, 2 * MINUTE_MS);
    assert_non_null(
        strstr(view_queue(&w, "/shop/web").waiting_for, "agents that wait for it"));
    tell_queue(&w, false);
    world_advance(&w, ORPHANS_WAIT_MS - 1000);
    come_back(&w, 1);
    assert_all_adopted(&w);
    world_close(&w);
}

static void a_queue_of_agents_holds_launches_only_after_a_loss(void **state)
{
    WORLD(w);
    tell_queue(&w, true);
    put_ok(&w, web(1));
    world_advance(&w, 1000);
    assert_int_equal(w.launched, 1);
    replace_registry(&w, NULL);
    tell_queue(&w, true);
    put_ok(&w, web(2));
    world_advance(&w, MINUTE_MS);
    assert_int_equal(w.launched, 0);
    tell_queue(&w, false);
    world_advance(&w, ORPHANS_WAIT_MS + 1000);
    assert_int_equal(w.launched, 1);
    world_close(&w);
}

static void the_next_leader_waits_too_while_there_are_orphans(void **state)
{
    WORLD(w);
    put_on_second(&w, resident_app(1));
    replace_registry(&w, NULL);
    world_advance(&w, LONG_MS);
    stay_away(&w, 1);
    world_crash(&w);
    put_ok(&w, resident_app(1));
    world_advance(&w, ORPHANS_WAIT_FOR_VOLUMES_MS - 5000);
    come_back(&w, 1);
    assert_untouched(&w);
    assert_int_equal(count_volumes(&w), 1);
    assert_int_equal(world_records(&w, "orphans"), 0);
    world_close(&w);
}

static void the_adoption_survives_a_crash_at_every_commit(void **state)
{
    for (uint64_t n = 2, crashes = 2; crashes == 2; n += test_stride()) {
        WORLD(w);
        define_all(&w);
        replace_registry(&w, NULL);
        w.crash_at = w.durable + n / 2;
        w.crash_answered = n % 2 == 1;
        define_all(&w);
        world_advance(&w, MINUTE_MS);
        w.crash_at = 0;
        define_all(&w); /* the crash may have swallowed a command */
        assert_all_adopted(&w);
        crashes = w.crashes;
        assert_true(crashes == 2 || n > 8);
        world_close(&w);
    }
}

/* An app with most members that reach the agent. */
static struct mu_app *rich_app(void)
{
    struct mu_app *a = make_app("/rich", 2);
    a->has_container = a->privileged = a->force_pull = a->has_kill_grace = true;
    a->container_type = MU_CONTAINER_DOCKER;
    a->image = mu_xstrdup("nginx:1");
    a->user = mu_xstrdup("nobody");
    a->network_mode = MU_APP_NET_BRIDGE;
    a->limits = (struct mu_limits){.cpus_milli = MU_UNLIMITED, .mem_milli = 64000};
    mu_pairs_add(&a->parameters, "label", "a=b");
    mu_pairs_add(&a->labels, "team", "web");
    mu_pairs_add(&a->env, "PORT1", "overridden");
    mu_pairs_add(&a->secrets, "password", "shop/db");
    mu_pairs_add(&a->secret_env, "PASSWORD", "password");
    (void)mu_volumes_add(&a->volumes, "/etc/app", "/srv/app", true);
    for (uint16_t i = 0; i < 4; i++) {
        struct mu_app_port_mapping *m = mu_app_add_mapping(a);
        m->container_port = (uint16_t)(80 + i);
        m->has_host_port = i != 1;
        m->protocol = mu_xstrdup(i == 0 ? "udp,tcp" : "tcp");
    }
    struct mu_check *c = mu_checks_add(&a->checks);
    *c = (struct mu_check){.purpose = MU_CHECK_HEALTH,
                           .protocol = MU_CHECK_HTTP,
                           .path = mu_xstrdup("/health"),
                           .port_index = 3,
                           .interval_ms = 1000,
                           .timeout_ms = 500};
    return a;
}

static struct mu_app *app_with_executor(const char *path)
{
    struct mu_app *a = web(2);
    set_text(&a->executor, path);
    set_text(&a->extra_json,
             "{\"executorResources\":{\"cpus\":0,\"disk\":0,\"mem\":48}}");
    a->executor_mem_milli = 48000;
    return a;
}

static void a_task_is_kept_only_if_it_has_the_wanted_executor(void **state)
{
    WORLD(w);
    put_ok(&w, app_with_executor("/one"));
    replace_registry(&w, NULL);
    put_ok(&w, app_with_executor("/one"));
    assert_untouched(&w);
    assert_int_equal(orphans(&w), 0);
    replace_registry(&w, NULL);
    put_ok(&w, app_with_executor("/two"));
    world_advance(&w, LONG_MS);
    assert_int_equal(w.launched, 2);
    assert_int_equal(w.shutdowns, 2);
    world_close(&w);
}

static void an_adopted_task_keeps_its_health(void **state)
{
    WORLD(w);
    put_ok(&w, rich_app());
    assert_int_equal(fake_check_all(&w, "/rich", true), 2);
    replace_registry(&w, NULL);
    struct mu_app *again = rich_app();
    again->checks.v[0].delay_ms = 15000; /* this is no reason to replace a task */
    put_ok(&w, again);
    assert_untouched(&w);
    assert_int_equal(view_app(&w, "/rich").healthy, 2);
    assert_false(view_deployment(&w).found);
    world_close(&w);
}

static void set_cmd(struct mu_app *a)
{
    set_text(&a->cmd, "sleep 2000");
}

static void set_variable(struct mu_app *a)
{
    mu_pairs_add(&a->env, "A", "b");
}

static void set_label(struct mu_app *a)
{
    mu_pairs_add(&a->labels, "A", "b");
}

static void set_mem(struct mu_app *a)
{
    a->mem_milli *= 2;
}

static void set_user(struct mu_app *a)
{
    set_text(&a->user, "nobody");
}

static void add_port(struct mu_app *a)
{
    mu_app_add_port(a)->protocol = mu_xstrdup("tcp");
}

static void fix_port(struct mu_app *a)
{
    a->require_ports = true;
    a->instances = 1;
    for (size_t i = 0; i < a->port_count; i++) {
        a->ports[i].port = (uint16_t)(31999 - 2 * i);
    }
}

static void set_grace(struct mu_app *a)
{
    a->has_kill_grace = true;
    a->kill_grace_ms = 7000;
}

static void add_file(struct mu_app *a)
{
    (void)mu_files_add(&a->files, MU_FILE_TEXT, "conf",
                       "a text that is too long for the report of an agent");
}

static void a_task_that_is_reported_with_the_hash_of_its_file_is_adopted(void **state)
{
    WORLD(w);
    struct mu_app *defined = web(1), *reported = web(1);
    char room[TASK_FILE_BRIEF];
    add_file(defined);
    assert_ptr_equal(task_file_brief(defined->files.v, room), room);
    (void)mu_files_add(&reported->files, MU_FILE_TEXT, "conf", room);
    put_ok(&w, reported);
    replace_registry(&w, NULL);
    put_ok(&w, defined);
    world_advance(&w, MINUTE_MS);
    assert_untouched(&w);
    assert_int_equal(view_app(&w, "/shop/web").running, 1);
    world_close(&w);
}

static void a_task_that_differs_is_replaced_by_a_deployment(void **state)
{
    void (*const changes[])(struct mu_app *) = {set_cmd,  set_variable, set_label,
                                                set_mem,  set_user,     add_port,
                                                fix_port, set_grace,    add_file};
    for (size_t i = 0; i < 2 * COUNT_OF(changes); i++) {
        WORLD(w);
        put_ok(&w, web(1));
        mu_auto_free char *old = mu_xstrdup(fake_nth(&w, "/shop/web", 0));
        replace_registry(&w, NULL);
        world_advance(&w, MINUTE_MS);
        struct mu_app *a = web(1);
        changes[i / 2](a);
        w.auto_run = false;
        world_put(&w, a);
        world_run(&w);
        if (i % 2 == 1) { /* before the deployment that replaces the task */
            world_crash(&w);
        }
        world_advance(&w, MINUTE_MS);
        /* The default strategy keeps the old task until the new one is up. */
        assert_int_equal(w.launched, 1);
        assert_int_equal(w.kills, 0);
        fake_update(&w, fake_nth(&w, "/shop/web", 1), MU_TASK_RUNNING);
        world_advance(&w, MINUTE_MS);
        assert_null(fake_task(&w, old));
        assert_int_equal(view_app(&w, "/shop/web").running, 1);
        assert_false(view_deployment(&w).found);
        world_close(&w);
    }
}

static void set_secret(struct world *w, const char *sealed)
{
    const char *ids[] = {"shop/db", sealed};
    const struct mu_command_request set = {
        .struct_size = sizeof(set), .type = MU_CMD_SECRET_SET, .ids = ids, .id_count = 2};
    uint64_t c = world_command(w, &set);
    world_advance(w, 1000);
    assert_ok(w, c);
}

static struct mu_app *web_with_secret(void)
{
    struct mu_app *a = web(1);
    mu_pairs_add(&a->secrets, "password", "shop/db");
    mu_pairs_add(&a->secret_env, "PASSWORD", "password");
    return a;
}

static void a_task_is_replaced_only_for_another_stored_value(void **state)
{
    enum { SAME, OTHER, LOST };
    for (int value = SAME; value <= LOST; value++) {
        WORLD(w);
        struct mu_omap copy = {0};
        set_secret(&w, "one");
        world_copy_records(&copy, value == LOST ? NULL : &w.records);
        put_ok(&w, web_with_secret());
        restore(&w, &copy);
        if (value == OTHER) {
            set_secret(&w, "two");
        }
        put_ok(&w, web_with_secret());
        world_advance(&w, LONG_MS);
        assert_int_equal(w.launched, value == OTHER);
        assert_int_equal(w.kills, value == OTHER);
        assert_int_equal(orphans(&w), 0);
        assert_int_equal(view_app(&w, "/shop/web").running, 1);
        world_close(&w);
    }
}

static void a_database_and_a_pod_that_differ_are_replaced_too(void **state)
{
    WORLD(w);
    put_ok(&w, resident_app(1));
    put_ok(&w, pod("serve"));
    mu_auto_free char *volume = mu_xstrdup(volume_of(&w, fake_nth(&w, "/db", 0)));
    replace_registry(&w, NULL);
    struct mu_app *db = resident_app(1);
    set_cmd(db);
    put_ok(&w, db);
    put_ok(&w, pod("serve better"));
    world_advance(&w, MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, "sleep 2000"), 1);
    assert_string_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
    assert_int_equal(fake_count(&w, "/pod", true, "serve better"), 2);
    assert_int_equal(w.tasks.count, 3);
    assert_int_equal(count_volumes(&w), 1);
    world_close(&w);
}

static void a_volume_without_a_task_gets_the_next_instance(void **state)
{
    WORLD(w);
    put_ok(&w, resident_app(2));
    put_ok(&w, resident_app(0));
    replace_registry(&w, NULL);
    put_ok(&w, resident_app(1));
    world_advance(&w, LONG_MS);
    assert_int_equal(view_app(&w, "/db").running, 1);
    assert_int_equal(view_count(&w, MU_Q_HOMES, "/db"), 2);
    assert_int_equal(count_volumes(&w), 2);
    assert_int_equal(orphans(&w), 0);
    world_close(&w);
}

static void a_new_volume_waits_longer_and_a_stand_in_gives_way(void **state)
{
    WORLD(w);
    put_on_second(&w, resident_app(1));
    put_on_second(&w, web(1));
    mu_auto_free char *old = mu_xstrdup(fake_nth(&w, "/shop/web", 0));
    stay_away(&w, 1);
    replace_registry(&w, NULL);
    put_ok(&w, resident_app(1));
    put_ok(&w, web(1));
    world_advance(&w, ORPHANS_WAIT_FOR_VOLUMES_MS - 5000);
    assert_int_equal(w.launched, 1);
    come_back(&w, 1);
    world_advance(&w, LONG_MS);
    assert_int_equal(count_volumes(&w), 1);
    assert_int_equal(w.tasks.count, 2);
    assert_true(view_task(&w, old).found);
    assert_int_equal(orphans(&w), 0);
    world_close(&w);
}

static void
a_volume_that_comes_too_late_is_listed_until_the_new_one_is_wiped(void **state)
{
    for (int runs = 0; runs < 2; runs++) {
        WORLD(w);
        put_on_second(&w, resident_app(1));
        mu_auto_free char *volume = mu_xstrdup(volume_of(&w, fake_nth(&w, "/db", 0)));
        put_ok(&w, resident_app((uint32_t)runs));
        stay_away(&w, 1);
        replace_registry(&w, NULL);
        put_ok(&w, resident_app(1));
        world_advance(&w, MINUTE_MS);
        mu_auto_free char *empty = mu_xstrdup(fake_nth(&w, "/db", (size_t)runs));
        come_back(&w, 1);
        world_advance(&w, LONG_MS);
        assert_int_equal(orphans(&w), 1 + runs);
        assert_int_equal(w.kills, 0);
        wipe(&w, empty);
        world_advance(&w, MINUTE_MS);
        assert_int_equal(w.tasks.count, 1);
        assert_string_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
        assert_int_equal(count_volumes(&w), 1);
        assert_int_equal(orphans(&w), 0);
        world_close(&w);
    }
}

static void an_app_with_other_volumes_waits_for_a_decision(void **state)
{
    WORLD(w);
    put_ok(&w, resident_app(1));
    replace_registry(&w, NULL);
    struct mu_app *db = resident_app(1);
    set_text(&db->disks[0].container_path, "other");
    put_ok(&w, db);
    assert_untouched(&w);
    struct found home = an_orphan(&w, false);
    assert_string_equal(home.why, "Its app is defined with other persistent volumes.");
    assert_non_null(strstr(view_queue(&w, "/db").waiting_for, "a decision about db."));
    assert_ok(&w, delete_orphan(&w, home.id));
    world_advance(&w, MINUTE_MS);
    assert_non_null(strstr(volume_of(&w, fake_nth(&w, "/db", 0)), "other"));
    assert_int_equal(w.tasks.count, 1);
    assert_int_equal(count_volumes(&w), 1);
    world_close(&w);
}

/* Change one text in the reservations of all agents. */
static void relabel(struct world *w, const char *before, size_t offset, char c)
{
    for (size_t i = 0; i < WORLD_AGENTS; i++) {
        for (size_t k = 0; k < w->agents[i].total.count; k++) {
            char *at = strstr(w->agents[i].total.v[k].role, before);
            if (at != NULL) {
                at[strlen(before) + offset] = c;
            }
        }
    }
}

static void volumes_of_other_schedulers_are_not_orphans(void **state)
{
    for (int is_marathon = 0; is_marathon < 2; is_marathon++) {
        WORLD(w);
        put_ok(&w, resident_app(1));
        put_ok(&w, resident_app(0));
        if (is_marathon) {
            relabel(&w, "marathon_task_id=db.", 14, '1'); /* the version of the uuid */
        } else {
            w.other_framework = (struct mu_framework_id){"F-0000"};
        }
        replace_registry(&w, NULL);
        assert_int_equal(orphans(&w), 0);
        put_ok(&w, resident_app(1));
        world_advance(&w, MINUTE_MS);
        assert_int_equal(count_volumes(&w), 2);
        world_close(&w);
    }
}

static void an_adopted_task_leaves_a_drained_agent(void **state)
{
    WORLD(w);
    put_on_second(&w, web(1));
    replace_registry(&w, NULL);
    fake_drain(&w, 1);
    put_ok(&w, web(1));
    world_advance(&w, MINUTE_MS);
    assert_int_equal(w.tasks.count, 1);
    assert_int_equal(fake_task(&w, fake_nth(&w, "/shop/web", 0))->agent, 0);
    world_close(&w);
}

/* ---- an older copy ---- */

static void an_older_copy_adopts_or_lists_what_is_newer(void **state)
{
    WORLD(w);
    struct mu_omap copy = {0};
    define_all(&w);
    world_copy_records(&copy, &w.records);
    const char *const apps[] = {"/shop/web", "/db", "/pod"};
    for (size_t i = 0; i < COUNT_OF(apps); i++) {
        fake_update(&w, fake_nth(&w, apps[i], 0), MU_TASK_FAILED);
    }
    world_advance(&w, MINUTE_MS);
    put_ok(&w, web(5));
    put_ok(&w, resident_app(3));
    restore(&w, &copy);
    assert_int_equal(w.tasks.count, 5 + 3 + 2);
    w.kills = 0; /* the first answer about the pod's old instance has caused a KILL */
    assert_untouched(&w);
    assert_string_equal(view_app(&w, "/shop/web").failure, "");
    assert_string_equal(view_app(&w, "/db").failure, "");
    assert_int_equal(world_records(&w, "failures/"), 0);
    assert_int_equal(orphans(&w), 3);
    assert_string_equal(an_orphan(&w, true).why, "Its app has all its instances.");
    put_ok(&w, web(5));
    put_ok(&w, resident_app(3));
    assert_untouched(&w);
    assert_int_equal(orphans(&w), 0);
    assert_int_equal(count_volumes(&w), 3);
    world_close(&w);
}

static void a_task_that_has_ended_since_the_copy_makes_launches_wait(void **state)
{
    for (size_t is_pod = 0; is_pod < 2; is_pod++) {
        WORLD(w);
        struct mu_omap copy = {0};
        const char *id = is_pod == 1 ? "/pod" : "/shop/web";
        stay_away(&w, 1);
        put_ok(&w, is_pod == 1 ? pod("serve") : web(1));
        world_copy_records(&copy, &w.records);
        /* The successor starts on agent 1, which returns late. */
        w.offer_nothing = true;
        fake_update(&w, fake_nth(&w, id, 0), MU_TASK_FAILED);
        world_advance(&w, MINUTE_MS);
        w.offer_nothing = false;
        stay_away(&w, 0);
        come_back(&w, 1);
        world_advance(&w, MINUTE_MS);
        come_back(&w, 0);
        stay_away(&w, 1);
        restore(&w, &copy);
        world_advance(&w, ORPHANS_WAIT_MS - 1000);
        come_back(&w, 1);
        world_advance(&w, LONG_MS);
        assert_int_equal(w.launched, 0);
        assert_int_equal(orphans(&w), 0);
        world_close(&w);
    }
}

static void an_orphan_keeps_its_service_ports(void **state)
{
    WORLD(w);
    struct mu_app *first = web(0), *other = web(0);
    set_text(&first->id, "/first");
    set_text(&other->id, "/other");
    mu_app_add_port(other)->protocol = mu_xstrdup("tcp");
    put_ok(&w, first);
    put_ok(&w, web(1));
    assert_int_equal(view_app(&w, "/shop/web").port, 10003);
    replace_registry(&w, NULL);
    put_ok(&w, other); /* 10000 to 10002, and 10006 */
    put_ok(&w, web(1));
    assert_int_equal(view_app(&w, "/shop/web").port, 10003);
    world_close(&w);
}

static void a_volume_that_was_deleted_since_the_copy_asks_for_a_decision(void **state)
{
    WORLD(w);
    struct mu_omap copy = {0};
    put_ok(&w, resident_app(1));
    world_copy_records(&copy, &w.records);
    delete_app(&w, "/db");
    world_advance(&w, LONG_MS);
    restore(&w, &copy);
    put_ok(&w, resident_app(0));
    world_put(&w, resident_app(1));
    assert_untouched(&w);
    const struct queue_view view = view_queue(&w, "/db");
    const char *why = view.waiting_for;
    assert_non_null(strstr(why, "'muster volume restore /db'"));
    const char *named = strstr(why, "delete db.");
    assert_non_null(named);
    named += strlen("delete ");
    mu_auto_free char *id = mu_xstrndup(named, strcspn(named, "'"));
    wipe(&w, id);
    world_advance(&w, MINUTE_MS);
    assert_int_equal(view_app(&w, "/db").running, 1);
    world_close(&w);
}

static void a_volume_that_was_replaced_since_the_copy_is_forgotten(void **state)
{
    for (uint32_t runs = 0; runs < 2; runs++) {
        WORLD(w);
        struct mu_omap copy = {0};
        put_ok(&w, resident_app(1));
        world_copy_records(&copy, &w.records);
        wipe(&w, fake_nth(&w, "/db", 0));
        world_advance(&w, LONG_MS);
        mu_auto_free char *volume = mu_xstrdup(volume_of(&w, fake_nth(&w, "/db", 0)));
        put_ok(&w, resident_app(runs));
        restore(&w, &copy);
        world_advance(&w, MINUTE_MS);
        assert_int_equal(view_app(&w, "/db").running, 1);
        assert_string_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
        assert_int_equal(view_count(&w, MU_Q_HOMES, "/db"), 1);
        world_close(&w);
    }
}

static void take_keeps_data(void *arg, const void *data)
{
    const struct mu_home_row *row = data;
    *(int *)arg += row->is_given_up && row->keeps_data;
}

static void data_that_is_newer_than_the_copy_is_kept(void **state)
{
    WORLD(w);
    struct mu_omap copy = {0};
    put_on_second(&w, resident_app(1));
    world_copy_records(&copy, &w.records);
    /* The copy is from the time before the first task. */
    mu_omap_foreach_safe (e, &copy) {
        struct scheduler_record *r = e->value;
        if (r->kind == SCHED_REC_HOME) {
            r->home->has_data = false;
        } else if (r->kind == SCHED_REC_TASK) {
            scheduler_record_release(r);
            free(r);
            (void)mu_omap_remove(&copy, e->key);
        }
    }
    stay_away(&w, 1);
    restore(&w, &copy);
    world_advance(&w, MINUTE_MS);
    int kept = 0;
    (void)scheduler_query(w.s, &w.now, MU_Q_HOMES, MU_HOMES_ALL, take_keeps_data, &kept);
    assert_int_equal(kept, 1);
    world_close(&w);
}

static void an_older_copy_does_not_roll_a_newer_task_back(void **state)
{
    WORLD(w);
    struct mu_omap copy = {0};
    put_ok(&w, resident_app(1));
    world_copy_records(&copy, &w.records);
    struct mu_app *db = resident_app(1);
    set_cmd(db);
    put_ok(&w, db);
    restore(&w, &copy);
    world_advance(&w, MINUTE_MS);
    world_crash(&w);
    assert_untouched(&w);
    assert_int_equal(view_app(&w, "/db").running, 1);
    put_ok(&w, resident_app(1));
    world_advance(&w, MINUTE_MS);
    assert_int_equal(fake_count(&w, "/db", true, "sleep 1000"), 1);
    world_close(&w);
}

static void beside_a_remote_master_tasks_are_listed_and_volumes_adopted(void **state)
{
    (void)state;
    struct world w;
    struct mu_omap copy = {0};
    world_create(&w);
    w.cfg.has_remote_master = true;
    w.cfg.role = "apps";
    world_crash(&w);
    put_ok(&w, web(1));
    world_copy_records(&copy, &w.records);
    put_ok(&w, web(2));
    put_ok(&w, resident_app(1));
    put_ok(&w, resident_app(0));
    restore(&w, &copy);
    assert_untouched(&w);
    /* An app that waits for a decision must not ask for offers again and again. */
    struct mu_app *other = resident_app(1);
    set_text(&other->disks[0].container_path, "other");
    put_ok(&w, other);
    size_t revives = w.revives;
    world_advance(&w, MINUTE_MS);
    assert_in_range(w.revives - revives, 0, 3);
    delete_app(&w, "/db");
    put_ok(&w, resident_app(1));
    world_advance(&w, MINUTE_MS);
    assert_int_equal(view_app(&w, "/db").running, 1);
    assert_int_equal(count_volumes(&w), 1);
    assert_ok(&w, delete_orphan(&w, an_orphan(&w, true).id));
    assert_int_equal(fake_count(&w, "/shop/web", false, NULL), 1);
    assert_int_equal(orphans(&w), 0);
    world_close(&w);
}

/* ---- a person's decision ---- */

static void a_deletion_that_is_stored_survives_the_leader(void **state)
{
    WORLD(w);
    put_ok(&w, resident_app(1));
    replace_registry(&w, NULL);
    struct found home = an_orphan(&w, false);
    assert_int_equal(world_reply(&w, delete_orphan(&w, "db.none"))->status,
                     MU_E_NOT_FOUND);
    w.fail_commits = 1;
    assert_int_equal(world_reply(&w, delete_orphan(&w, home.id))->status,
                     MU_E_UNAVAILABLE);
    assert_untouched(&w);
    assert_int_equal(orphans(&w), 2);
    w.crash_at = w.durable + 1;
    (void)delete_orphan(&w, home.id);
    world_advance(&w, LONG_MS);
    assert_int_equal(w.tasks.count, 0);
    assert_false(has_reservations(&w));
    assert_int_equal(orphans(&w), 0);
    world_close(&w);
}

static void an_orphan_that_ends_leaves_the_list(void **state)
{
    WORLD(w);
    put_ok(&w, web(1));
    put_ok(&w, pod("serve"));
    replace_registry(&w, NULL);
    fake_update(&w, fake_nth(&w, "/shop/web", 0), MU_TASK_FINISHED);
    fake_update(&w, fake_nth(&w, "/pod", 0), MU_TASK_FAILED);
    world_run(&w);
    assert_int_equal(orphans(&w), 0);
    assert_int_equal(w.tasks.count, 0);
    world_close(&w);
}

/* ---- what this registry has ended ---- */

static void what_was_deleted_ends_when_its_agent_returns_much_later(void **state)
{
    for (int is_gone = 0; is_gone < 2; is_gone++) {
        WORLD(w);
        put_on_second(&w, web(1));
        put_on_second(&w, pod("serve"));
        put_on_second(&w, resident_app(1));
        mu_auto_free char *volume = mu_xstrdup(volume_of(&w, fake_nth(&w, "/db", 0)));
        fake_unreachable(&w, 1);
        world_run(&w);
        wipe(&w, fake_nth(&w, "/db", 0));
        delete_app(&w, "/shop/web");
        delete_app(&w, "/pod");
        delete_app(&w, "/db");
        w.agents[1].is_gone = is_gone == 1;
        world_advance(&w, LONG_MS);
        world_crash(&w);
        w.offer_nothing = true; /* so the new apps have room for the old tasks */
        put_ok(&w, web(1));
        put_ok(&w, resident_app(1));
        w.agents[1].is_gone = false;
        come_back(&w, 1);
        assert_int_equal(w.tasks.count, 0);
        w.offer_nothing = false;
        world_advance(&w, LONG_MS);
        assert_string_not_equal(volume_of(&w, fake_nth(&w, "/db", 0)), volume);
        assert_int_equal(count_volumes(&w), 1);
        assert_int_equal(orphans(&w), 0);
        assert_int_equal(world_records(&w, "ended/shop_web"), 0);
        world_close(&w);
    }
}

static void an_end_that_the_agent_reports_leaves_no_tombstone(void **state)
{
    WORLD(w);
    define_all(&w);
    delete_app(&w, "/shop/web");
    delete_app(&w, "/pod");
    delete_app(&w, "/db");
    world_advance(&w, LONG_MS);
    assert_int_equal(world_records(&w, "ended/"), 0);
    world_close(&w);
}

static void the_oldest_tombstone_goes_when_there_are_too_many(void **state)
{
    WORLD(w);
    put_on_second(&w, web(1));
    for (int64_t i = 0; i < ENDED_KEPT; i++) {
        struct scheduler_record *r = MU_NEW(struct scheduler_record);
        r->kind = SCHED_REC_MARK;
        r->mark = MU_NEW(struct scheduler_mark_record);
        *r->mark = (struct scheduler_mark_record){.kind = MARK_ENDED,
                                                  .name = mu_xasprintf("a.%05d", (int)i),
                                                  .version_ms = i == 77 ? 1 : 2};
        mu_auto_free char *key = mu_xasprintf("ended/%s", r->mark->name);
        mu_omap_put(&w.records, key, r);
    }
    world_crash(&w);
    world_run(&w);
    fake_unreachable(&w, 1);
    world_advance(&w, MINUTE_MS);
    assert_int_equal(world_records(&w, "ended/"), ENDED_KEPT);
    assert_int_equal(world_records(&w, "ended/shop_web"), 1);
    assert_int_equal(world_records(&w, "ended/a.00077"), 0);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_next_leader_waits_too_while_there_are_orphans),
        cmocka_unit_test(an_adopted_task_keeps_its_health),
        cmocka_unit_test(a_task_that_is_reported_with_the_hash_of_its_file_is_adopted),
        cmocka_unit_test(orphans_are_listed_until_their_apps_are_defined),
        cmocka_unit_test(agents_may_come_back_one_by_one_after_the_import),
        cmocka_unit_test(launches_wait_as_long_as_agents_wait_for_the_master),
        cmocka_unit_test(a_queue_of_agents_holds_launches_only_after_a_loss),
        cmocka_unit_test(the_adoption_survives_a_crash_at_every_commit),
        cmocka_unit_test(a_task_that_differs_is_replaced_by_a_deployment),
        cmocka_unit_test(a_task_is_replaced_only_for_another_stored_value),
        cmocka_unit_test(a_database_and_a_pod_that_differ_are_replaced_too),
        cmocka_unit_test(a_volume_without_a_task_gets_the_next_instance),
        cmocka_unit_test(a_new_volume_waits_longer_and_a_stand_in_gives_way),
        cmocka_unit_test(
            a_volume_that_comes_too_late_is_listed_until_the_new_one_is_wiped),
        cmocka_unit_test(an_app_with_other_volumes_waits_for_a_decision),
        cmocka_unit_test(volumes_of_other_schedulers_are_not_orphans),
        cmocka_unit_test(an_adopted_task_leaves_a_drained_agent),
        cmocka_unit_test(an_older_copy_adopts_or_lists_what_is_newer),
        cmocka_unit_test(a_task_that_has_ended_since_the_copy_makes_launches_wait),
        cmocka_unit_test(an_orphan_keeps_its_service_ports),
        cmocka_unit_test(a_volume_that_was_deleted_since_the_copy_asks_for_a_decision),
        cmocka_unit_test(a_volume_that_was_replaced_since_the_copy_is_forgotten),
        cmocka_unit_test(data_that_is_newer_than_the_copy_is_kept),
        cmocka_unit_test(an_older_copy_does_not_roll_a_newer_task_back),
        cmocka_unit_test(beside_a_remote_master_tasks_are_listed_and_volumes_adopted),
        cmocka_unit_test(a_deletion_that_is_stored_survives_the_leader),
        cmocka_unit_test(a_task_is_kept_only_if_it_has_the_wanted_executor),
        cmocka_unit_test(an_orphan_that_ends_leaves_the_list),
        cmocka_unit_test(what_was_deleted_ends_when_its_agent_returns_much_later),
        cmocka_unit_test(an_end_that_the_agent_reports_leaves_no_tombstone),
        cmocka_unit_test(the_oldest_tombstone_goes_when_there_are_too_many),
    };
    return cmocka_run_group_tests_name("orphans", tests, NULL, NULL);
}
