/* The tasks of a framework, read in parts while they change. */
#include "master_kit.h"

#include "master/machine/structs.h"

struct seen {
    /* The tasks in the order of their rows. A completed task ends with '!'. */
    char text[128];
};

static void on_task(void *arg, const void *data)
{
    struct seen *s = arg;
    const struct mu_task_row *row = data;
    size_t len = strlen(s->text);
    (void)snprintf(s->text + len, sizeof(s->text) - len, "%s%s ", row->info->id.s,
                   row->completed ? "!" : "");
}

/* A framework with the tasks t1 to t5, of which two were read. */
struct reading {
    struct kit k;
    uint64_t agent, link;
    char framework[MU_ID_MAX], agent_id[64];
    struct master_task_reader *reader;
    struct seen seen;
};

static void begin(struct reading *r)
{
    static const char *const tasks[] = {"t1", "t2", "t3", "t4", "t5", NULL};
    struct mu_offer offer;
    *r = (struct reading){0};
    kit_create(&r->k, NULL);
    kit_lead(&r->k);
    r->agent = kit_register_with(&r->k, "host1", "cpus:8;mem:4096");
    r->link = kit_subscribe(&r->k, "fw");
    kit_take_offer(&r->k, r->link, &offer);
    (void)snprintf(r->framework, sizeof(r->framework), "%s", offer.framework_id.s);
    (void)snprintf(r->agent_id, sizeof(r->agent_id), "%s", offer.agent_id.s);
    kit_accept(&r->k, r->link, &offer, tasks, 3600000);
    mu_offer_release(&offer);
    r->reader = master_task_reader_create(r->k.m, r->framework);
    assert_int_equal(master_task_reader_next(r->k.m, r->reader, 2, on_task, &r->seen), 1);
    assert_string_equal(r->seen.text, "t1 t2 ");
}

static void finish(struct reading *r)
{
    master_task_reader_destroy(r->reader);
    kit_destroy(&r->k);
}

static void end_task(struct reading *r, const char *task)
{
    kit_update(&r->k, r->agent, r->framework, task, MU_TASK_FINISHED, task);
    kit_ack(&r->k, r->link, r->agent_id, task, task);
}

/* Read all other parts, with one live task each. */
static void read_rest(struct reading *r)
{
    int rc;
    do {
        rc = master_task_reader_next(r->k.m, r->reader, 1, on_task, &r->seen);
    } while (rc == 1);
    assert_int_equal(rc, 0);
    assert_int_equal(master_task_reader_next(r->k.m, r->reader, 1, on_task, &r->seen), 0);
}

static void a_task_that_ends_during_the_reading_is_listed_once(void **state)
{
    (void)state;
    struct reading r;
    begin(&r);
    end_task(&r, "t1");
    end_task(&r, "t4");
    read_rest(&r);
    assert_string_equal(r.seen.text, "t1 t2 t3 t5 t4! ");
    finish(&r);
}

static void reading_continues_if_the_task_that_was_read_last_ends(void **state)
{
    (void)state;
    struct reading r;
    begin(&r);
    end_task(&r, "t2");
    read_rest(&r);
    assert_string_equal(r.seen.text, "t1 t2 t3 t4 t5 ");
    finish(&r);
}

/* With a million tasks, a search from the first task would be a pause. */
static void reading_does_not_return_to_the_first_task(void **state)
{
    (void)state;
    struct reading r;
    begin(&r);
    assert_int_equal(master_task_reader_next(r.k.m, r.reader, 1, on_task, &r.seen), 1);
    end_task(&r, "t3");
    const struct master_framework *f =
        mu_map_get(&r.k.m->leadership->frameworks, r.framework);
    struct master_task *first = mu_map_get(&f->tasks, "t1");
    uint64_t number = first->number;
    first->number = UINT64_MAX; /* such a search would stop here */
    assert_int_equal(master_task_reader_next(r.k.m, r.reader, 1, on_task, &r.seen), 1);
    first->number = number;
    assert_string_equal(r.seen.text, "t1 t2 t3 t4 ");
    finish(&r);
}

static void a_task_is_found_by_its_id(void **state)
{
    (void)state;
    static const char *const keys[] = {MU_KEY_OF_TASK "t4", MU_KEY_OF_TASK "t3",
                                       MU_KEY_OF_TASK "t", MU_KEY_OF_TASK};
    struct reading r;
    struct seen seen = {0};
    begin(&r);
    end_task(&r, "t3");
    end_task(&r, "t5");
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        assert_int_equal(master_query(r.k.m, MU_Q_TASKS, keys[i], on_task, &seen), i < 2);
    }
    assert_string_equal(seen.text, "t4 t3! ");
    finish(&r);
}

static void completed_tasks_are_listed_last(void **state)
{
    (void)state;
    struct reading r;
    begin(&r);
    end_task(&r, "t3");
    master_task_reader_destroy(r.reader);
    r.reader = master_task_reader_create(r.k.m, r.framework);
    r.seen.text[0] = '\0';
    read_rest(&r);
    assert_string_equal(r.seen.text, "t1 t2 t4 t5 t3! ");
    finish(&r);
}

static void reading_tasks_fails_after_the_leadership_is_lost(void **state)
{
    (void)state;
    struct reading r;
    begin(&r);
    kit_lost(&r.k);
    assert_int_equal(master_task_reader_next(r.k.m, r.reader, 1, on_task, &r.seen),
                     MU_E_NOT_LEADER);
    /* The next leadership of this master may know the same framework. */
    kit_elect(&r.k, 7);
    kit_recovered(&r.k, 0);
    assert_int_equal(master_task_reader_next(r.k.m, r.reader, 1, on_task, &r.seen),
                     MU_E_NOT_LEADER);
    finish(&r);
}

/* Without this error, a list of several frameworks would silently lack the tasks of the
 * frameworks that are read after the leadership has ended. */
static void task_reader_created_after_the_leadership_is_lost_fails(void **state)
{
    (void)state;
    struct reading r;
    begin(&r);
    kit_lost(&r.k);
    master_task_reader_destroy(r.reader);
    r.reader = master_task_reader_create(r.k.m, r.framework);
    assert_int_equal(master_task_reader_next(r.k.m, r.reader, 1, on_task, &r.seen),
                     MU_E_NOT_LEADER);
    finish(&r);
}

static void expect_newest_statuses(void *arg, const void *data)
{
    const struct mu_task_row *row = data;
    (void)arg;
    assert_int_equal(row->status_count, 32);
    assert_string_equal(row->statuses[0].uuid.s, "u8");
    assert_string_equal(row->statuses[31].uuid.s, "u39");
}

static void long_history_loses_its_oldest_statuses(void **state)
{
    (void)state;
    struct kit k;
    kit_create(&k, NULL);
    kit_lead(&k);
    struct scene s = kit_running_task(&k);
    for (int i = 0; i < 40; i++) {
        char uuid[16];
        (void)snprintf(uuid, sizeof(uuid), "u%d", i);
        kit_update(&k, s.agent, s.framework_id, "t1",
                   i % 2 == 0 ? MU_TASK_KILLING : MU_TASK_RUNNING, uuid);
    }
    assert_int_equal(master_query(k.m, MU_Q_TASKS, NULL, expect_newest_statuses, NULL),
                     1);
    kit_destroy(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(long_history_loses_its_oldest_statuses),
        cmocka_unit_test(a_task_that_ends_during_the_reading_is_listed_once),
        cmocka_unit_test(reading_continues_if_the_task_that_was_read_last_ends),
        cmocka_unit_test(reading_does_not_return_to_the_first_task),
        cmocka_unit_test(a_task_is_found_by_its_id),
        cmocka_unit_test(completed_tasks_are_listed_last),
        cmocka_unit_test(reading_tasks_fails_after_the_leadership_is_lost),
        cmocka_unit_test(task_reader_created_after_the_leadership_is_lost_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
