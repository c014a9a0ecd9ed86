/* Reservations and persistent volumes of the agent: they survive everything but the
 * operation that ends them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>
#include <errno.h>
#include <string.h>

#include "domain/task.h"
#include "world.h"

#define RESERVED "web dynamic=web,ops"
#define VOLUME "web dynamic=web,ops volume=data-1,ops,data,rw"

static struct world w;

static int setup(void **state)
{
    (void)state;
    world_init(&w);
    w.resources = "cpus:4;mem:4096;disk:1000";
    world_boot(&w);
    world_settle(&w);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_release(&w);
    return 0;
}

static void uuid_of(unsigned number, struct mu_uuid *out)
{
    (void)snprintf(out->s, sizeof(out->s), "00000000-0000-4000-8000-%012u", number);
}

/* The master sends an operation on an amount of disk. The operation's id and uuid are
 * derived from `number`. */
static void
order_resize(unsigned number, uint32_t type, const char *role, int64_t mib, int64_t by)
{
    struct mu_operation o = {.type = type, .resize_milli = by * 1000};
    uuid_of(number, &o.uuid);
    char id[32];
    (void)snprintf(id, sizeof(id), "op%u", number);
    o.id = mu_xstrdup(id);
    struct mu_error err;
    assert_int_equal(
        mu_resources_add_scalar(&o.resources, "disk", role, mib * 1000, &err), 0);
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_APPLY);
    memcpy(m.framework_id.s, "m-0000", 7);
    mu_msg_add_operation(&m, &o);
    mu_operation_release(&o);
    world_message(&w, &m);
}

static void order(unsigned number, uint32_t type, const char *role, int64_t mib)
{
    order_resize(number, type, role, mib, 0);
}

/* The last reported state of the operation, or -1. */
static int state_of(unsigned number)
{
    struct mu_uuid uuid;
    uuid_of(number, &uuid);
    for (size_t i = w.sent.count; i-- > 0;) {
        const struct mu_msg *m = &w.sent.v[i];
        if (m->type == MU_MSG_OPERATION_STATUS &&
            strcmp(m->operation_statuses[0].operation.s, uuid.s) == 0) {
            return (int)m->operation_statuses[0].state;
        }
    }
    return -1;
}

static void take_total(void *arg, const void *row)
{
    mu_resources_copy(arg, ((const struct mu_agent_row *)row)->total);
}

/* The amount of disk for a role in the last registration. */
static int64_t registered(const char *role)
{
    world_dial(&w);
    world_pass(&w, 2000);
    const struct mu_msg *m = world_last_sent(&w, MU_MSG_REREGISTER);
    const struct mu_resource *e = mu_resources_find(&m->agent->resources, "disk", role);
    return e != NULL ? e->scalar_milli / 1000 : 0;
}

static void run_on_volume(const char *task)
{
    world_run(&w, task, "cpus:0.1;mem:32");
    struct mu_msg *m = &w.due.v[w.due.count - 1].msg;
    struct mu_task_info *copy = mu_task_info_create();
    copy->id = m->tasks[0]->id;
    copy->framework_id = m->tasks[0]->framework_id;
    copy->agent_id = m->tasks[0]->agent_id;
    mu_resources_copy(&copy->resources, &m->tasks[0]->resources);
    assert_int_equal(
        mu_resources_add_scalar(&copy->resources, "disk", VOLUME, 100000, NULL), 0);
    mu_task_info_unref(m->tasks[0]);
    m->tasks[0] = copy;
}

static void make_volume(void)
{
    order(1, MU_OPERATION_RESERVE, RESERVED, 300);
    order(2, MU_OPERATION_CREATE, VOLUME, 100);
    world_settle(&w);
}

static void a_volume_survives_a_crash_of_the_agent(void **state)
{
    (void)state;
    make_volume();
    assert_int_equal(state_of(1), MU_OPERATION_FINISHED);
    assert_int_equal(state_of(2), MU_OPERATION_FINISHED);
    world_volume(&w, VOLUME)->data = 7;
    world_crash(&w);
    world_boot(&w);
    world_settle(&w);
    assert_int_equal(world_volume(&w, VOLUME)->data, 7);
    assert_int_equal(registered(VOLUME), 100);
    assert_int_equal(registered(RESERVED), 200);
    assert_int_equal(registered("*"), 700);
}

static void a_finished_operation_is_reported_until_it_is_acknowledged(void **state)
{
    (void)state;
    order(1, MU_OPERATION_RESERVE, RESERVED, 300);
    world_settle(&w);
    world_pass(&w, 10000);
    world_crash(&w);
    world_boot(&w);
    world_settle(&w);
    size_t sent = world_count_sent(&w, MU_MSG_OPERATION_STATUS);
    assert_int_equal(sent, 3);
    struct mu_msg ack;
    mu_msg_init(&ack, MU_MSG_ACK_OPERATION);
    ack.uuid = world_last_sent(&w, MU_MSG_OPERATION_STATUS)->operation_statuses[0].uuid;
    world_message(&w, &ack);
    world_pass(&w, 3600000);
    world_crash(&w);
    world_boot(&w);
    world_pass(&w, 3600000);
    assert_int_equal(world_count_sent(&w, MU_MSG_OPERATION_STATUS), sent);
    assert_int_equal(registered(RESERVED), 300);
}

static void a_volume_in_use_is_not_destroyed(void **state)
{
    (void)state;
    make_volume();
    run_on_volume("db");
    world_settle(&w);
    assert_true(world_container(&w, "db")->running);
    order(3, MU_OPERATION_DESTROY, VOLUME, 100);
    world_pass(&w, 1000);
    assert_non_null(world_volume(&w, VOLUME));
    /* The master believes that the volume is gone, so the agent registers again to report
     * its total resources. */
    assert_int_equal(w.reconnects, 1);
    assert_int_equal(registered(VOLUME), 100);
    assert_int_equal(state_of(3), MU_OPERATION_FAILED);
    world_exit(&w, world_container(&w, "db"), 0, false);
    world_settle(&w);
    order(4, MU_OPERATION_DESTROY, VOLUME, 100);
    world_settle(&w);
    assert_int_equal(state_of(4), MU_OPERATION_FINISHED);
    assert_null(world_volume(&w, VOLUME));
}

static void run_beside(const char *task, const char *volume_id)
{
    world_run(&w, task, "cpus:0.1;mem:32");
    struct mu_msg *m = &w.due.v[w.due.count - 1].msg;
    struct mu_task_info *copy = task_info_copy(m->tasks[0]);
    mu_pairs_add(&copy->borrowed_volumes, "data", volume_id);
    mu_task_info_unref(m->tasks[0]);
    m->tasks[0] = copy;
    world_settle(&w);
}

static void a_borrowed_volume_can_grow_but_is_not_destroyed(void **state)
{
    (void)state;
    make_volume();
    run_beside("backup", "data-1");
    assert_true(world_container(&w, "backup")->running);
    order_resize(3, MU_OPERATION_GROW, VOLUME, 100, 50);
    world_settle(&w);
    assert_int_equal(state_of(3), MU_OPERATION_FINISHED);
    world_crash(&w);
    world_boot(&w);
    world_settle(&w);
    order(4, MU_OPERATION_DESTROY, VOLUME, 150);
    world_pass(&w, 1000);
    assert_int_equal(registered(VOLUME), 150);
    assert_int_equal(state_of(4), MU_OPERATION_FAILED);
    world_exit(&w, world_container(&w, "backup"), 0, false);
    world_settle(&w);
    order(5, MU_OPERATION_DESTROY, VOLUME, 150);
    world_settle(&w);
    assert_null(world_volume(&w, VOLUME));
}

static void a_task_fails_unless_one_volume_has_the_borrowed_id(void **state)
{
    (void)state;
    make_volume();
    run_beside("missing", "data-2");
    order(3, MU_OPERATION_RESERVE, "db dynamic=db,ops", 100);
    order(4, MU_OPERATION_CREATE, "db dynamic=db,ops volume=data-1,ops,data,rw", 100);
    world_settle(&w);
    run_beside("twice", "data-1");
    static const char *const cases[][2] = {{"missing", "does not have it"},
                                           {"twice", "Two roles"}};
    for (size_t i = 0; i < 2; i++) {
        const struct mu_task_status *s = world_last_status(&w, cases[i][0]);
        assert_int_equal(s->state, MU_TASK_FAILED);
        assert_non_null(strstr(s->message, cases[i][1]));
        assert_null(world_container(&w, cases[i][0]));
    }
}

static void the_new_size_of_a_volume_survives_a_crash_of_the_agent(void **state)
{
    (void)state;
    make_volume();
    world_volume(&w, VOLUME)->data = 7;
    order_resize(3, MU_OPERATION_GROW, VOLUME, 100, 50);
    order_resize(4, MU_OPERATION_SHRINK, VOLUME, 150, 30);
    world_settle(&w);
    assert_int_equal(state_of(3), MU_OPERATION_FINISHED);
    assert_int_equal(state_of(4), MU_OPERATION_FINISHED);
    world_crash(&w);
    world_boot(&w);
    world_settle(&w);
    assert_int_equal(world_volume(&w, VOLUME)->data, 7);
    assert_int_equal(registered(VOLUME), 120);
    assert_int_equal(registered(RESERVED), 180);
}

static void an_operation_that_needs_missing_resources_fails(void **state)
{
    (void)state;
    order(1, MU_OPERATION_RESERVE, RESERVED, 1001);
    world_settle(&w);
    assert_int_equal(registered(RESERVED), 0);
    assert_int_equal(state_of(1), MU_OPERATION_FAILED);
    order(2, MU_OPERATION_CREATE, VOLUME, 10);
    world_settle(&w);
    assert_int_equal(registered("*"), 1000);
    assert_int_equal(state_of(2), MU_OPERATION_FAILED);
}

static void an_operation_that_comes_twice_counts_once(void **state)
{
    (void)state;
    order(1, MU_OPERATION_RESERVE, RESERVED, 300);
    order(1, MU_OPERATION_RESERVE, RESERVED, 300);
    world_settle(&w);
    assert_int_equal(registered(RESERVED), 300);
}

static void create_fails_if_the_directory_of_the_volume_cannot_be_created(void **state)
{
    (void)state;
    w.volume_status = -ENOSPC;
    make_volume();
    assert_int_equal(registered(VOLUME), 0);
    assert_int_equal(registered(RESERVED), 300);
    assert_int_equal(state_of(2), MU_OPERATION_FAILED);
}

/* Frameworks send UNRESERVE together with DESTROY. If the removal of the volume then
 * fails, the agent cannot undo the DESTROY, because the volume's reservation is already
 * gone. So the agent must try the removal again. */
static void a_removal_that_fails_is_tried_again(void **state)
{
    (void)state;
    make_volume();
    w.volume_status = -EBUSY;
    order(3, MU_OPERATION_DESTROY, VOLUME, 100);
    order(4, MU_OPERATION_UNRESERVE, RESERVED, 300);
    world_settle(&w);
    assert_non_null(world_volume(&w, VOLUME));
    assert_int_equal(state_of(3), -1);
    world_crash(&w);
    world_boot(&w);
    world_pass(&w, 60000);
    assert_non_null(world_volume(&w, VOLUME));
    w.volume_status = 0;
    world_pass(&w, 600000);
    assert_null(world_volume(&w, VOLUME));
    assert_int_equal(state_of(3), MU_OPERATION_FINISHED);
    assert_int_equal(registered("*"), 1000);
}

static void a_late_removal_spares_a_new_volume(void **state)
{
    (void)state;
    make_volume();
    w.volume_status = -EBUSY;
    order(3, MU_OPERATION_DESTROY, VOLUME, 100);
    order(4, MU_OPERATION_UNRESERVE, RESERVED, 300);
    world_settle(&w);
    w.volume_status = 0;
    order(5, MU_OPERATION_RESERVE, RESERVED, 300);
    order(6, MU_OPERATION_CREATE, VOLUME, 100);
    world_pass(&w, 600000);
    assert_non_null(world_volume(&w, VOLUME));
    assert_int_equal(registered(VOLUME), 100);
    assert_int_equal(state_of(3), MU_OPERATION_FAILED);
}

static void nothing_changes_while_the_journal_fails(void **state)
{
    (void)state;
    make_volume();
    w.journal_status = -ENOSPC;
    order(3, MU_OPERATION_DESTROY, VOLUME, 100);
    order(4, MU_OPERATION_UNRESERVE, RESERVED, 300);
    world_settle(&w);
    assert_non_null(world_volume(&w, VOLUME));
    w.journal_status = 0;
    world_pass(&w, 60000);
    assert_int_equal(registered(VOLUME), 100);
    assert_int_equal(registered(RESERVED), 200);
    assert_int_equal(state_of(3), MU_OPERATION_FAILED);
    assert_int_equal(state_of(4), MU_OPERATION_FAILED);
}

/* Crash the agent and start it again. If `loses` is true, the journal loses the records
 * that were not acknowledged yet. */
static void crash_and_boot(bool loses)
{
    size_t open = 0;
    for (size_t i = 0; i < w.due.count; i++) {
        open += w.due.v[i].ev.type == AGENT_EV_JOURNALLED;
    }
    for (size_t i = 0; loses && i < open; i++) {
        mu_buf_release(&w.journal.v[--w.journal.count]);
    }
    world_crash(&w);
    world_boot(&w);
}

/* A volume is destroyed, created again and used, and the agent crashes at any point. If a
 * task has written to the new volume, the removal of the old volume must not delete this
 * data. */
static void a_crash_at_any_point_keeps_the_data_of_a_new_volume(void **state)
{
    (void)state;
    size_t rounds_with_data = 0;
    for (size_t steps = 0; steps < 60; steps++) {
        for (int loses = 0; loses < 2; loses++) {
            make_volume();
            world_volume(&w, VOLUME)->data = 1;
            order(3, MU_OPERATION_DESTROY, VOLUME, 100);
            order(4, MU_OPERATION_CREATE, VOLUME, 100);
            run_on_volume("db");
            for (size_t i = 0; i < steps && world_step(&w); i++) {
                const struct container *c = world_container(&w, "db");
                if (c != NULL && c->running) {
                    assert_int_not_equal(world_volume(&w, VOLUME)->data, 1);
                    world_volume(&w, VOLUME)->data = 2;
                }
            }
            unsigned before =
                world_volume(&w, VOLUME) != NULL ? world_volume(&w, VOLUME)->data : 0;
            crash_and_boot(loses == 1);
            world_settle(&w);
            if (before == 2) {
                rounds_with_data++;
                assert_int_equal(world_volume(&w, VOLUME)->data, 2);
            }
            /* The master and the disk agree. */
            assert_int_equal(registered(VOLUME) > 0, world_volume(&w, VOLUME) != NULL);
            (void)teardown(NULL);
            (void)setup(NULL);
        }
    }
    /* Some crashes came before the task wrote its data, and some after. */
    assert_in_range(rounds_with_data, 1, 2 * 60 - 1);
}

/* A task starts in a new volume, and the agent crashes before the end of the CREATE is
 * durable. The disk then fails while the restarted agent repeats the CREATE. */
static void crash_in_a_create_and_break_the_disk(void)
{
    order(1, MU_OPERATION_RESERVE, RESERVED, 300);
    world_settle(&w);
    order(2, MU_OPERATION_CREATE, VOLUME, 100);
    run_on_volume("db");
    while (world_container(&w, "db") == NULL || !world_container(&w, "db")->running) {
        /* Lose the driver's report that the volume is created. */
        for (size_t i = 0; i < w.due.count; i++) {
            if (w.due.v[i].ev.type == AGENT_EV_VOLUMES) {
                w.due.v[i].id.s[0] = '\0';
            }
        }
        assert_true(world_step(&w));
    }
    world_volume(&w, VOLUME)->data = 1;
    w.volume_status = -EIO;
    crash_and_boot(false);
    world_pass(&w, 15000); /* two attempts fail */
}

static void a_repeated_create_that_fails_keeps_a_used_volume(void **state)
{
    (void)state;
    crash_in_a_create_and_break_the_disk();
    assert_int_equal(registered(VOLUME), 100);
    w.volume_status = 0;
    world_pass(&w, 600000);
    assert_int_equal(state_of(2), MU_OPERATION_FINISHED);
    assert_int_equal(world_volume(&w, VOLUME)->data, 1);
}

static void a_late_create_does_not_bring_back_a_destroyed_volume(void **state)
{
    (void)state;
    crash_in_a_create_and_break_the_disk();
    world_exit(&w, world_container(&w, "db"), 0, false);
    world_settle(&w);
    w.volume_status = 0;
    order(3, MU_OPERATION_DESTROY, VOLUME, 100);
    world_pass(&w, 600000);
    assert_int_equal(registered(VOLUME), 0);
    assert_int_equal(state_of(3), MU_OPERATION_FINISHED);
    assert_int_equal(state_of(2), MU_OPERATION_FAILED);
    assert_null(world_volume(&w, VOLUME));
}

/* The agent crashes while the old data is being removed. */
static void a_removal_that_starts_again_spares_the_new_volume(void **state)
{
    (void)state;
    make_volume();
    w.removes_slowly = true;
    order(3, MU_OPERATION_DESTROY, VOLUME, 100);
    order(4, MU_OPERATION_CREATE, VOLUME, 100);
    run_on_volume("db");
    world_settle(&w);
    assert_int_equal(state_of(3), -1);
    assert_true(world_container(&w, "db")->running);
    world_volume(&w, VOLUME)->data = 2;
    world_crash(&w);
    w.removes_slowly = false;
    world_boot(&w);
    world_settle(&w);
    assert_int_equal(state_of(3), MU_OPERATION_FINISHED);
    assert_int_equal(world_volume(&w, VOLUME)->data, 2);
}

static void a_snapshot_contains_volumes_and_unacknowledged_operations(void **state)
{
    (void)state;
    make_volume();
    w.journal_status = -EIO;
    order(3, MU_OPERATION_RESERVE, RESERVED, 1);
    world_settle(&w);
    w.journal_status = 0;
    world_pass(&w, 60000);
    assert_true(w.compactions > 0);
    world_crash(&w);
    world_boot(&w);
    world_settle(&w);
    assert_int_equal(registered(VOLUME), 100);
    assert_int_equal(state_of(2), MU_OPERATION_FINISHED);
}

static void the_error_for_a_disk_that_is_too_small_names_the_volume(void **state)
{
    (void)state;
    make_volume();
    world_crash(&w);
    w.resources = "cpus:4;mem:4096;disk:90";
    world_boot(&w);
    struct mu_resources total = {0};
    assert_int_equal(agent_query(w.a, MU_Q_LOCAL_AGENT, NULL, take_total, &total), 1);
    mu_resources_release(&total);
    struct mu_error err;
    assert_int_equal(agent_check_reservations(w.a, &err), MU_E_INVALID);
    assert_non_null(strstr(err.text, "disk"));
    assert_non_null(strstr(err.text, "data-1"));
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(a_volume_survives_a_crash_of_the_agent),
        T(a_finished_operation_is_reported_until_it_is_acknowledged),
        T(a_volume_in_use_is_not_destroyed),
        T(a_borrowed_volume_can_grow_but_is_not_destroyed),
        T(a_task_fails_unless_one_volume_has_the_borrowed_id),
        T(the_new_size_of_a_volume_survives_a_crash_of_the_agent),
        T(an_operation_that_needs_missing_resources_fails),
        T(an_operation_that_comes_twice_counts_once),
        T(create_fails_if_the_directory_of_the_volume_cannot_be_created),
        T(a_removal_that_fails_is_tried_again),
        T(a_late_removal_spares_a_new_volume),
        T(nothing_changes_while_the_journal_fails),
        T(a_crash_at_any_point_keeps_the_data_of_a_new_volume),
        T(a_repeated_create_that_fails_keeps_a_used_volume),
        T(a_late_create_does_not_bring_back_a_destroyed_volume),
        T(a_removal_that_starts_again_spares_the_new_volume),
        T(a_snapshot_contains_volumes_and_unacknowledged_operations),
        T(the_error_for_a_disk_that_is_too_small_names_the_volume),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
