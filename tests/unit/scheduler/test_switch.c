/* Holds, places and switches of homes, and homes that wait for a backup (pauses.h,
 * sites.h and missing.h in plugins/framework/apps/machine/homes). */
#include "residents_kit.h"

#include <errno.h>

#include "apps/home_keys.h"

enum kind { APP, POD, HOLDER, IDLE, KINDS };
enum { ANY = WORLD_AGENTS };

static const struct mu_task_info *foreign_task; /* on each agent; NULL: none */

static int
ask_master(void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg)
{
    (void)key;
    struct world *w = arg;
    if (type == MU_Q_AGENT_TASKS && foreign_task != NULL) {
        cb(cb_arg, &(struct mu_task_row){.info = foreign_task});
    }
    /* The resources of homes are reserved, so they need not count as used. */
    for (size_t i = 0; type == MU_Q_AGENTS && i < 2; i++) {
        const struct fake_agent *a = &w->agents[i];
        cb(cb_arg, &(struct mu_agent_row){.id = a->id.s,
                                          .hostname = a->host,
                                          .connected = a->is_up,
                                          .total_detailed = &a->total,
                                          .used_detailed = &(struct mu_resources){0}});
    }
    return 0;
}

static struct mu_app *db(enum kind kind)
{
    struct mu_app *a = resident_app(kind != IDLE);
    a->backup_json = kind != POD ? mu_xstrdup("{}") : NULL;
    a->holds_only = kind == HOLDER;
    if (kind == HOLDER || kind == POD) {
        mu_app_clear_ports(a);
        mu_text_set(&a->cmd, NULL);
        a->cpus_milli = a->mem_milli = a->disk_milli = 0;
    }
    if (kind == POD) {
        struct mu_pod_container *c = mu_app_add_container(a);
        c->name = mu_xstrdup("c");
        c->command = (struct mu_command){
            .has_value = true, .shell = true, .value = mu_xstrdup("serve")};
        c->cpus_milli = a->pod->executor_cpus_milli = 100;
        c->mem_milli = a->pod->executor_mem_milli = 32000;
        a->cpus_milli = 200;
        a->mem_milli = 64000;
        a->disk_milli = a->pod->executor_disk_milli = 10000;
    }
    return a;
}

static struct mu_app *borrower(struct mu_app *a)
{
    mu_text_set(&a->id, "/web");
    mu_pairs_add(&a->borrows, "lent", "/db data");
    return a;
}

struct seen {
    char id[MU_ID_MAX];
    struct mu_home_row row; /* its pointers are not valid */
    size_t agent, restores;
    const struct world *w;
};

static void on_home(void *arg, const void *row)
{
    struct seen *h = arg;
    h->row = *(const struct mu_home_row *)row;
    h->agent = strcmp(h->row.agent_id, h->w->agents[0].id.s) != 0;
    h->restores = h->row.restore->count;
    (void)snprintf(h->id, sizeof(h->id), "%s", h->row.id);
}

static struct seen home(struct world *w)
{
    struct seen h = {.w = w};
    assert_int_equal(scheduler_query(w->s, &w->now, MU_Q_HOMES, "/db", on_home, &h), 1);
    return h;
}

/* Start /db, and /web, which borrows its volume. Returns their agent. */
static size_t begin(struct world *w, enum kind kind)
{
    world_open(w);
    w->cfg.query_master = ask_master;
    world_crash(w);
    world_run(w);
    put_ok(w, db(kind == IDLE ? APP : kind));
    put_ok(w, db(kind));
    put_ok(w, borrower(make_app("/web", 1)));
    return home(w).agent;
}

static size_t count_on(struct world *w, size_t agent)
{
    size_t n = 0;
    mu_map_foreach (e, &w->tasks) {
        const struct fake_task *t = e->value;
        n += t->agent == agent && !mu_task_state_is_terminal(t->state);
    }
    return n;
}

static uint64_t submit(struct world *w, struct mu_command_request r)
{
    r.struct_size = sizeof(r);
    uint64_t c = world_command(w, &r);
    world_run(w);
    return c;
}

static uint64_t hold(struct world *w, const char *token, uint64_t ms)
{
    const struct seen h = home(w);
    const char *ids[] = {"/db", h.id, token, "its move"};
    return submit(
        w, (struct mu_command_request){
               .type = MU_CMD_HOME_HOLD, .ids = ids, .id_count = 4, .hold_ms = ms});
}

static uint64_t quieten(struct world *w)
{
    assert_ok(w, hold(w, "t", MINUTE_MS));
    assert_int_not_equal(home(w).row.quiet, 0);
    return home(w).row.quiet;
}

static const struct world_reply *
place(struct world *w, size_t agent, bool leaves, bool force)
{
    const struct seen h = home(w);
    const char *ids[] = {"/db", agent == ANY ? "" : w->agents[agent].id.s, h.id};
    return world_reply(w, submit(w, (struct mu_command_request){.type = MU_CMD_HOME_PLACE,
                                                                .ids = ids,
                                                                .id_count = 3,
                                                                .create_only = leaves,
                                                                .force = force}));
}

static uint64_t switch_to(struct world *w, size_t agent, uint64_t quiet)
{
    const struct seen h = home(w);
    const char *ids[] = {
        "/db", w->agents[agent].id.s, w->agents[agent].host, h.id, "data", "k1", ""};
    return submit(w, (struct mu_command_request){.type = MU_CMD_VOLUME_RESTORE,
                                                 .ids = ids,
                                                 .id_count = 7,
                                                 .quiet = quiet,
                                                 .force = true,
                                                 .create_only = agent != h.agent});
}

static void assert_says(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) {
        fail_msg("'%s' lacks '%s'", text, part);
    }
}

static void assert_waits(struct world *w, const char *app, const char *part)
{
    const struct queue_view q = view_queue(w, app);
    assert_says(q.waiting_for, part);
}

static void the_new_host_fetches_the_app_while_the_instance_runs(void **state)
{
    (void)state;
    static const struct {
        uint32_t answer;
        int status;
    } cases[] = {{MU_TASK_FAILED, MU_E_CONFLICT},
                 {MU_TASK_FINISHED, 0},
                 {MU_TASK_DROPPED, 0},
                 {MU_TASK_STAGING, -EINPROGRESS}};
    struct world w;
    const char *target = w.agents[1 - begin(&w, APP)].id.s;
    struct mu_app *a = db(APP);
    (void)mu_uris_add(&a->fetch, "http://example.org/db.tar");
    w.prepared_state = MU_TASK_FINISHED;
    put_ok(&w, a);
    world_advance(&w, MINUTE_MS);
    const struct seen h = home(&w);
    const char *ids[] = {"/db", target, h.id};
    const struct mu_command_request c = {
        .type = MU_CMD_HOME_PLACE, .ids = ids, .id_count = 3, .hold_ms = 1};
    w.kills = 0;
    w.prepared_text = "its words";
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        w.prepared_state = cases[i].answer;
        assert_int_equal(world_reply(&w, submit(&w, c))->status, -EINPROGRESS);
        assert_string_equal(w.last_prepare.agent_id.s, target);
        const struct world_reply *r = world_reply(&w, submit(&w, c));
        assert_int_equal(r->status, cases[i].status);
        assert_says(r->text, r->status < 0 ? "its words" : "");
    }
    assert_int_equal(w.kills, 0);
    world_close(&w);
}

static void a_hold_stops_all_users_until_it_ends_or_lapses(void **state)
{
    (void)state;
    for (int end = 0; end < 3; end++) {
        struct world w;
        size_t at = begin(&w, APP);
        w.kill_takes_ms = 500;
        assert_ok(&w, hold(&w, "t", 2000));
        assert_int_equal(home(&w).row.quiet, 0);
        world_settle(&w);
        uint64_t quiet = home(&w).row.quiet;
        assert_int_equal(quieten(&w), quiet);
        assert_int_equal(world_reply(&w, hold(&w, "other", 0))->status, MU_E_CONFLICT);
        world_advance(&w, MINUTE_MS - 1);
        assert_int_equal(count_on(&w, at) + count_on(&w, 1 - at), 0);
        assert_int_equal(view_count(&w, MU_Q_HOMES, PLUG_HOMES_HELD), 1);
        assert_waits(&w, "/db", "waits for its move");
        assert_waits(&w, "/web", "waits for its move");
        if (end == 0) {
            assert_ok(&w, hold(&w, "t", 0));
        } else if (end == 1) {
            world_advance(&w, 1);
        } else {
            world_crash(&w);
            world_run(&w);
        }
        assert_int_equal(count_on(&w, at), 2);
        assert_int_equal(view_app(&w, "/db").failure[0], '\0');
        w.kill_takes_ms = 0;
        assert_int_not_equal(quieten(&w), quiet);
        assert_says(world_reply(&w, switch_to(&w, 1 - at, quiet))->text, "may have run");
        world_close(&w);
    }
}

static void jobs_and_unreachable_hosts_are_waited_for(void **state)
{
    (void)state;
    struct world w;
    size_t at = begin(&w, HOLDER);
    const struct seen h = home(&w);
    struct mu_task_info run = {0};
    (void)quieten(&w);
    w.jobs.uses_homes = true;
    assert_int_equal(home(&w).row.quiet, 0);
    w.jobs.uses_homes = false;
    foreign_task = &run;
    assert_int_not_equal(home(&w).row.quiet, 0);
    mu_pairs_add(&run.borrowed_volumes, "data", h.id);
    assert_int_equal(home(&w).row.quiet, 0);
    foreign_task = NULL;
    mu_pairs_release(&run.borrowed_volumes);
    assert_ok(&w, hold(&w, "t", 0));
    fake_unreachable(&w, at);
    world_run(&w);
    assert_ok(&w, hold(&w, "t", 60 * MINUTE_MS));
    world_advance(&w, 30 * MINUTE_MS);
    assert_int_equal(home(&w).row.quiet, 0);
    world_close(&w);
}

/* Returns false if the switch is over before that commit. */
static bool
switch_with_crash(enum kind kind, bool leaves, uint64_t commit, bool is_answered)
{
    struct world w;
    size_t from = begin(&w, kind), to = leaves ? 1 - from : from;
    uint64_t quiet = quieten(&w), crashes = w.crashes;
    if (leaves) {
        fake_drain(&w, from);
        world_run(&w);
    }
    w.crash_at = w.durable + commit;
    w.crash_answered = is_answered;
    (void)switch_to(&w, to, quiet);
    bool has_crashed = w.crashes > crashes;
    w.crash_at = 0;
    /* Without a crash, no timer is needed. */
    world_advance(&w, has_crashed ? 10 * MINUTE_MS : 0);
    const struct seen h = home(&w);
    assert_int_equal(h.agent, to);
    assert_int_equal(h.restores, 0);
    assert_true(h.row.is_made && h.row.is_wanted == (kind != IDLE));
    assert_int_equal(count_on(&w, to), kind == APP || kind == POD ? 2 : 1);
    assert_int_equal(count_on(&w, 1 - to), 0);
    fake_reactivate(&w, from);
    world_advance(&w, 20 * MINUTE_MS);
    assert_int_equal(w.volumes_restored, 1);
    assert_int_equal(w.volumes_kept, 1);
    assert_int_equal(count_volumes(&w), 1);
    world_close(&w);
    return has_crashed;
}

static void a_switch_ends_in_one_real_home_wherever_the_leader_dies(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4 * KINDS; i++) {
        uint64_t commit = 1;
        while (switch_with_crash(i / 4, i & 1, commit, i & 2)) {
            commit++;
        }
        assert_true(commit > 3);
    }
}

static void a_moved_home_goes_with_its_old_host_and_is_no_loss(void **state)
{
    (void)state;
    struct world w;
    size_t at = begin(&w, APP);
    fake_drain(&w, at);
    assert_ok(&w, switch_to(&w, 1 - at, quieten(&w)));
    assert_int_equal(world_records(&w, "homes/"), 2);
    w.warnings = 0;
    w.agents[at].is_gone = true;
    world_advance(&w, 20 * MINUTE_MS);
    assert_int_equal(world_records(&w, "homes/"), 1);
    assert_int_equal(w.warnings, 0);
    world_close(&w);
}

/* Kept data expires, so the two copies must not both be kept. */
static void the_old_home_stays_until_the_new_one_has_room(void **state)
{
    (void)state;
    for (int end = 0; end < 3; end++) {
        struct world w;
        size_t at = begin(&w, APP);
        uint64_t quiet = quieten(&w);
        w.offer_nothing = end > 0;
        assert_ok(&w, switch_to(&w, 1 - at, quiet));
        if (end > 0) {
            fake_drain(&w, 1 - at);
            w.offer_nothing = false;
            world_crash(&w);
            world_advance(&w, 30 * MINUTE_MS);
            assert_int_equal(count_volumes(&w), 1);
            assert_int_equal(w.volumes_kept, 0);
            const struct seen h = home(&w);
            if (end == 1) {
                fake_reactivate(&w, 1 - at);
            } else {
                wipe(&w, h.id);
            }
            world_advance(&w, 10 * MINUTE_MS);
        }
        assert_int_equal(w.volumes_kept, 1);
        world_close(&w);
    }
}

static uint64_t go_back(struct world *w, const char *former, uint64_t quiet)
{
    const struct seen h = home(w);
    const char *ids[] = {"/db", "", "", h.id, former};
    return submit(
        w, (struct mu_command_request){
               .type = MU_CMD_VOLUME_RESTORE, .ids = ids, .id_count = 5, .quiet = quiet});
}

static void a_switch_is_undone_wherever_the_leader_dies(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 12; i++) {
        struct world w;
        size_t at = begin(&w, i < 6 ? APP : POD);
        const struct seen old = home(&w);
        uint64_t quiet = quieten(&w);
        w.fails_restores = true;
        assert_ok(&w, switch_to(&w, 1 - at, quiet));
        world_crash(&w);
        world_advance(&w, 10 * MINUTE_MS);
        assert_says(world_reply(&w, go_back(&w, old.id, quiet))->text, "stay stopped");
        quiet = quieten(&w);
        w.crash_at = i % 3 != 0 ? w.durable + i % 3 : 0;
        w.crash_answered = i & 1;
        (void)go_back(&w, old.id, quiet);
        world_advance(&w, 20 * MINUTE_MS);
        assert_string_equal(home(&w).id, old.id);
        assert_int_equal(count_on(&w, at), 2);
        assert_int_equal(count_volumes(&w), 1);
        assert_int_equal(w.volumes_kept, 0);
        world_close(&w);
    }
}

static void a_host_that_is_lost_during_the_way_back_costs_no_volume(void **state)
{
    (void)state;
    for (size_t is_old = 0; is_old < 2; is_old++) {
        struct world w;
        size_t at = begin(&w, POD);
        const struct seen old = home(&w);
        uint64_t quiet = quieten(&w);
        w.fails_restores = true;
        assert_ok(&w, switch_to(&w, 1 - at, quiet));
        quiet = quieten(&w);
        w.hold_commits = true;
        (void)go_back(&w, old.id, quiet);
        struct fake_agent *lost = &w.agents[is_old ? at : 1 - at];
        lost->is_gone = true;
        world_advance(&w, 20 * MINUTE_MS);
        lost->is_gone = !is_old;
        w.hold_commits = false;
        world_advance(&w, 20 * MINUTE_MS);
        assert_string_equal(home(&w).id, old.id);
        assert_int_equal(count_on(&w, at), 2);
        assert_int_equal(w.volumes_kept, 0);
        world_close(&w);
    }
}

/* Only a kept volume can undo a restore. */
static void a_restore_that_does_not_start_releases_the_old_home(void **state)
{
    (void)state;
    struct world w;
    const struct fake_agent *to = &w.agents[1 - begin(&w, APP)];
    const struct seen old = home(&w);
    const char *ids[] = {"/db", to->id.s, to->host, old.id, "data", "k1", ""};
    const struct mu_command_request restore = {
        .type = MU_CMD_VOLUME_RESTORE, .ids = ids, .id_count = 7, .quiet = quieten(&w)};
    w.auto_run = false;
    assert_ok(&w, submit(&w, restore));
    world_advance(&w, MINUTE_MS / 2);
    assert_int_equal(w.volumes_kept, 1);
    world_close(&w);
}

static void a_switch_stays_once_a_task_may_have_run(void **state)
{
    (void)state;
    struct world w;
    size_t at = begin(&w, APP);
    const struct seen old = home(&w);
    w.auto_run = false;
    assert_ok(&w, switch_to(&w, 1 - at, quieten(&w)));
    fake_update(&w, fake_nth(&w, "/db", 0), MU_TASK_FAILED);
    world_run(&w);
    world_crash(&w);
    world_run(&w);
    assert_says(world_reply(&w, go_back(&w, old.id, quieten(&w)))->text, "may have run");
    world_close(&w);
}

static void nothing_starts_while_a_switch_is_being_stored(void **state)
{
    (void)state;
    struct world w;
    size_t at = begin(&w, APP);
    uint64_t quiet = quieten(&w);
    w.hold_commits = true;
    (void)switch_to(&w, 1 - at, quiet);
    world_advance(&w, 2 * MINUTE_MS);
    assert_int_equal(w.commits.count, 1);
    assert_int_equal(view_count(&w, MU_Q_HOMES, PLUG_HOMES_HELD), 1);
    w.hold_commits = false;
    world_commit_one(&w, -E2BIG);
    world_run(&w);
    assert_int_equal(count_on(&w, at), 2);
    world_close(&w);
}

static void a_home_with_backups_gets_a_number_and_keeps_it(void **state)
{
    (void)state;
    for (uint32_t number = 0; number <= 7; number += 7) {
        struct world w;
        size_t at = begin(&w, HOLDER);
        mu_omap_foreach (e, &w.records) {
            struct scheduler_record *r = e->value;
            if (r->home != NULL) {
                r->home->number = number > 0 ? number : UINT32_MAX;
            }
        }
        world_crash(&w);
        world_run(&w);
        assert_int_equal(home(&w).row.number, number);
        assert_ok(&w, switch_to(&w, 1 - at, quieten(&w)));
        assert_int_equal(home(&w).row.number, number);
        world_close(&w);
    }
}

static void a_place_counts_the_replaced_home_as_free(void **state)
{
    (void)state;
    struct world w;
    size_t at = begin(&w, APP);
    struct mu_app *large = db(APP);
    large->mem_milli =
        mu_resources_find(&w.agents[1 - at].total, "mem", "*")->scalar_milli * 3 / 4;
    put_ok(&w, large);
    assert_string_equal(place(&w, ANY, false, false)->agent_id, w.agents[at].id.s);
    assert_string_equal(place(&w, ANY, true, false)->agent_id, w.agents[1 - at].id.s);
    fake_drain(&w, 1 - at);
    world_run(&w);
    assert_says(place(&w, ANY, true, true)->text, ": the instance is there already");
    assert_says(place(&w, ANY, true, true)->text, ": it is drained");
    assert_says(world_reply(&w, switch_to(&w, 1 - at, quieten(&w)))->text, "drained");
    world_close(&w);
}

static void only_force_parts_a_borrower_from_its_other_volumes(void **state)
{
    (void)state;
    struct world w;
    size_t at = begin(&w, APP);
    put_ok(&w, borrower(resident_app(1)));
    assert_int_equal(place(&w, at, false, false)->status, 0);
    assert_says(place(&w, 1 - at, true, false)->text, "its other volumes");
    assert_int_equal(place(&w, 1 - at, true, true)->status, 0);
    world_close(&w);
}

static void a_borrower_that_does_not_fit_is_named_within_its_project(void **state)
{
    (void)state;
    static const char *const cases[][2] = {{"/shop/web", "/shop/web shares the volumes"},
                                           {"/other/web", "an app that shares"}};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        struct world w;
        (void)begin(&w, APP);
        struct mu_app *lender = db(APP), *user = make_app(cases[i][0], 1);
        mu_text_set(&lender->id, "/shop/db");
        mu_pairs_add(&user->borrows, "lent", "/shop/db data");
        make_service(user);
        user->mem_milli = 1000000000;
        put_ok(&w, lender);
        (void)world_put(&w, user);
        world_run(&w);
        const char *ids[] = {"/shop/db", "", ""};
        const struct mu_command_request c = {
            .type = MU_CMD_HOME_PLACE, .ids = ids, .id_count = 3};
        const char *text = world_reply(&w, submit(&w, c))->text;
        assert_says(text, cases[i][1]);
        assert_int_equal(strstr(text, "mem") != NULL, i == 0);
        world_close(&w);
    }
}

static void no_volume_is_left_behind(void **state)
{
    (void)state;
    struct world w;
    size_t at = begin(&w, APP);
    struct mu_app *two = db(APP);
    *mu_app_add_disk(two) = (struct mu_persistent_volume){
        .container_path = mu_xstrdup("logs"), .disk = MU_DISK_ROOT, .size_milli = 2000};
    (void)world_put(&w, two);
    world_run(&w);
    assert_says(place(&w, ANY, true, true)->text, "A deployment is changing");
    world_advance(&w, MINUTE_MS);
    assert_says(world_reply(&w, switch_to(&w, 1 - at, quieten(&w)))->text,
                "'logs' of /db was not copied");
    assert_ok(&w, hold(&w, "t", 0));
    put_ok(&w, db(APP));
    assert_says(place(&w, ANY, true, true)->text, "muster volume delete 'db#logs#");
    world_close(&w);
}

static void a_host_that_a_constraint_rules_out_is_reported(void **state)
{
    (void)state;
    struct world w;
    size_t at = begin(&w, APP);
    struct mu_app *a = db(APP);
    *mu_app_add_constraint(a) =
        (struct mu_constraint){.field = mu_xstrdup("hostname"),
                               .op = MU_OP_IS,
                               .value = mu_xstrdup(w.agents[1 - at].host)};
    put_ok(&w, a);
    assert_int_equal(view_count(&w, MU_Q_HOMES, PLUG_HOMES_MISPLACED), 1);
    assert_ok(&w, switch_to(&w, 1 - at, quieten(&w)));
    assert_int_equal(view_count(&w, MU_Q_HOMES, PLUG_HOMES_MISPLACED), 0);
    world_close(&w);
}

static void a_change_of_backup_restarts_nothing(void **state)
{
    (void)state;
    struct world w;
    (void)begin(&w, APP);
    int64_t version_ms = view_app(&w, "/db").version_ms;
    put_ok(&w, resident_app(1));
    assert_true(view_app(&w, "/db").version_ms > version_ms);
    assert_int_equal(w.kills, 0);
    world_close(&w);
}

static void backup_is_refused_where_nobody_would_keep_to_it(void **state)
{
    (void)state;
    struct world w;
    world_open(&w);
    w.cfg.has_remote_master = true;
    w.cfg.role = "own";
    world_crash(&w);
    world_run(&w);
    assert_says(world_reply(&w, world_put(&w, db(APP)))->text,
                "'backup' cannot work here");
    world_close(&w);
}

enum loss { GONE, UNKNOWN, EMPTIED, LOSSES };

static void lose(struct world *w, size_t at, enum loss loss)
{
    struct fake_agent *a = &w->agents[at];
    w->offer_nothing = true;
    mu_map_foreach (e, &w->tasks) {
        fake_update(w, e->key, loss == GONE ? MU_TASK_GONE_BY_OPERATOR : MU_TASK_GONE);
    }
    world_run(w);
    w->offer_nothing = false;
    mu_resources_copy(&a->total, &w->agents[1 - at].total);
    a->is_gone = loss == GONE;
    a->is_known = loss != UNKNOWN;
    w->forgetful = true;
    (loss == EMPTIED ? fake_host_state : fake_unreachable)(w, at);
    world_run(w);
}

static void a_lost_home_waits_for_a_restore_or_a_wipe(void **state)
{
    (void)state;
    for (unsigned i = 0; i < LOSSES * 2 * 2 * 5; i++) {
        struct world w;
        enum kind kind = i & 1 ? HOLDER : APP;
        enum loss loss = i / 4 % LOSSES;
        size_t at = begin(&w, kind), commit = i / 4 / LOSSES;
        w.crash_at = commit > 0 ? w.durable + commit : 0;
        lose(&w, at, loss);
        assert_true(commit > 0 || home(&w).row.is_lost);
        world_advance(&w, 30 * MINUTE_MS);
        w.crash_at = 0;
        world_crash(&w);
        world_run(&w);
        /* Neither a deployment nor the removal of the member ends the wait. */
        struct mu_app *a = db(kind);
        mu_text_set(&a->backup_json, NULL);
        mu_pairs_add(&a->labels, "new", "version");
        put_ok(&w, a);
        world_advance(&w, 30 * MINUTE_MS);
        const struct seen h = home(&w);
        assert_true(h.row.is_lost);
        assert_int_equal(count_volumes(&w), 0);
        assert_waits(&w, "/db", "'muster volume restore /db --backup=latest'");
        if (i & 2) {
            wipe(&w, h.id);
        } else {
            assert_ok(&w, switch_to(&w, 1 - at, quieten(&w)));
        }
        world_advance(&w, loss == EMPTIED ? 10 * MINUTE_MS : 2000);
        assert_int_equal(count_on(&w, home(&w).agent), kind == APP ? 2 : 1);
        assert_false(view_deployment(&w).found);
        assert_int_equal(world_records(&w, "homes/"), 1);
        world_close(&w);
    }
}

static bool has_no_backup(void *arg, const struct mu_app *app, uint32_t number)
{
    (void)arg, (void)app, (void)number;
    return true;
}

static void a_lost_home_is_offered_only_the_ways_back_that_exist(void **state)
{
    static const char copies[] = "{\"to\":\"far\",\"followsRole\":true}";
    static const struct {
        const char *backup;
        uint32_t instances;
        bool has_backup;
        const char *first, *last;
    } rows[] = {
        {"{}", 2, true, "('muster volume restore /db --backup=latest'", "volumes)"},
        {"{}", 2, false, "(no backup of it is known", "with empty volumes)"},
        {copies, 2, true, "('muster volume delete db.", "/db --backup=latest')"},
        {copies, 2, false, "('muster volume delete db.", "from another instance)"},
        {copies, 1, true, "('muster volume restore /db --backup=latest'", "volumes)"},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct world w;
        world_open(&w);
        w.cfg.lacks_backup = rows[i].has_backup ? NULL : has_no_backup;
        world_crash(&w);
        world_run(&w);
        struct mu_app *a = resident_app(rows[i].instances);
        a->backup_json = mu_xstrdup(rows[i].backup);
        (void)add_constraint(a, "hostname", MU_OP_UNIQUE, NULL);
        put_ok(&w, a);
        const struct fake_task *lost = w.tasks.first->value;
        struct fake_agent *agent = &w.agents[lost->agent];
        agent->is_gone = true;
        agent->is_up = agent->is_offered = false;
        fake_update(&w, w.tasks.first->key, MU_TASK_GONE_BY_OPERATOR);
        world_advance(&w, MINUTE_MS);
        assert_waits(&w, "/db", rows[i].first);
        assert_waits(&w, "/db", rows[i].last);
        world_close(&w);
    }
}

static void volumes_that_turn_up_again_stop_a_restore(void **state)
{
    (void)state;
    struct world w;
    size_t at = begin(&w, APP);
    struct mu_resources total = {0};
    mu_resources_copy(&total, &w.agents[at].total);
    lose(&w, at, EMPTIED);
    uint64_t quiet = quieten(&w);
    mu_resources_copy(&w.agents[at].total, &total);
    fake_host_state(&w, at);
    world_run(&w);
    assert_false(home(&w).row.is_lost);
    assert_int_equal(world_reply(&w, switch_to(&w, 1 - at, quiet))->status,
                     MU_E_CONFLICT);
    world_advance(&w, 2 * MINUTE_MS);
    assert_int_equal(count_on(&w, at), 2);
    mu_resources_release(&total);
    world_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_new_host_fetches_the_app_while_the_instance_runs),
        cmocka_unit_test(a_hold_stops_all_users_until_it_ends_or_lapses),
        cmocka_unit_test(jobs_and_unreachable_hosts_are_waited_for),
        cmocka_unit_test(a_switch_ends_in_one_real_home_wherever_the_leader_dies),
        cmocka_unit_test(a_moved_home_goes_with_its_old_host_and_is_no_loss),
        cmocka_unit_test(the_old_home_stays_until_the_new_one_has_room),
        cmocka_unit_test(a_switch_is_undone_wherever_the_leader_dies),
        cmocka_unit_test(a_host_that_is_lost_during_the_way_back_costs_no_volume),
        cmocka_unit_test(a_restore_that_does_not_start_releases_the_old_home),
        cmocka_unit_test(a_switch_stays_once_a_task_may_have_run),
        cmocka_unit_test(nothing_starts_while_a_switch_is_being_stored),
        cmocka_unit_test(a_home_with_backups_gets_a_number_and_keeps_it),
        cmocka_unit_test(a_place_counts_the_replaced_home_as_free),
        cmocka_unit_test(only_force_parts_a_borrower_from_its_other_volumes),
        cmocka_unit_test(a_borrower_that_does_not_fit_is_named_within_its_project),
        cmocka_unit_test(no_volume_is_left_behind),
        cmocka_unit_test(a_host_that_a_constraint_rules_out_is_reported),
        cmocka_unit_test(a_change_of_backup_restarts_nothing),
        cmocka_unit_test(backup_is_refused_where_nobody_would_keep_to_it),
        cmocka_unit_test(a_lost_home_waits_for_a_restore_or_a_wipe),
        cmocka_unit_test(a_lost_home_is_offered_only_the_ways_back_that_exist),
        cmocka_unit_test(volumes_that_turn_up_again_stop_a_restore),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
