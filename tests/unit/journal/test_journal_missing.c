/* Another program deletes, replaces or truncates the file while the journal is open. The
 * journal acknowledges nothing that the next open would not find. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "unit/journal/journal_kit.h"

struct fixture {
    struct test_host *th;
    char *above, *dir, *path;
    int told[8]; /* statuses that journal_on_missing reported */
    size_t told_count;
    bool is_told;
};

static void on_missing(void *arg, const char *path, int status)
{
    struct fixture *f = arg;
    assert_string_equal(path, f->path);
    assert_true(f->told_count < MU_COUNT_OF(f->told));
    f->told[f->told_count++] = status;
    f->is_told = true;
}

static int setup(void **state)
{
    struct fixture *f = MU_NEW(struct fixture);
    f->th = test_host_open();
    f->above = mu_xasprintf("%s/above", f->th->work_dir);
    f->dir = mu_xasprintf("%s/dir", f->above);
    f->path = mu_xasprintf("%s/test.log", f->dir);
    assert_int_equal(mkdir(f->above, 0755), 0);
    assert_int_equal(mkdir(f->dir, 0755), 0);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    test_host_close(f->th);
    free(f->above);
    free(f->dir);
    free(f->path);
    free(f);
    return 0;
}

static struct mu_journal *open_watched(struct fixture *f)
{
    struct mu_journal *j = kit_open(f->th, f->path, NULL);
    journal_on_missing(j, on_missing, f);
    return j;
}

static void expect_records(struct fixture *f, const char *const *texts, size_t count)
{
    struct records r = {0};
    kit_close(f->th, kit_open(f->th, f->path, &r));
    assert_int_equal(r.count, count);
    for (size_t i = 0; i < count; i++) {
        assert_true(record_is(&r, i, texts[i]));
    }
    records_release(&r);
}

static int append_status(struct fixture *f, struct mu_journal *j, const char *text)
{
    struct acks a = {.count = 0};
    int rc = journal_append(j, text, strlen(text), acks_add, &a);
    if (rc < 0) {
        return rc;
    }
    acks_wait(f->th, &a, 1);
    return a.status[0];
}

static void acknowledged_records_survive_the_removal_of_the_directory(void **state)
{
    struct fixture *f = *state;
    struct mu_journal *j = open_watched(f);
    kit_append(f->th, j, "before");
    test_remove_tree(f->above);
    kit_append(f->th, j, "after");
    assert_int_equal(f->told_count, 1);
    assert_int_equal(f->told[0], 0);
    /* Read the file before the close, as a crash would leave it. */
    size_t len = 0;
    uint8_t *now = kit_read_file(f->path, &len);
    assert_int_equal(len, journal_size(j));
    free(now);
    kit_append(f->th, j, "later");
    kit_close(f->th, j);
    assert_int_equal(f->told_count, 1);
    expect_records(f, (const char *[]){"before", "after", "later"}, 3);
}

static void do_nothing(void *arg)
{
    (void)arg;
}

static void an_idle_journal_notices_the_deletion_and_restores_its_file(void **state)
{
    struct fixture *f = *state;
    /* The journal alone does not keep the loop running, so the test starts a timer. */
    struct mu_timer *busy =
        f->th->host->timer_start(f->th->host, 60000, do_nothing, NULL);
    struct mu_journal *j = open_watched(f);
    kit_append(f->th, j, "one");
    assert_int_equal(unlink(f->path), 0);
    assert_true(test_host_run_until(f->th, &f->is_told, TEST_LIMIT_MS));
    f->th->host->timer_cancel(f->th->host, busy);
    assert_int_equal(f->told[0], 0);
    assert_int_equal(access(f->path, F_OK), 0);
    kit_close(f->th, j);
    expect_records(f, (const char *[]){"one"}, 1);
}

static void a_file_deleted_just_before_the_close_is_there_afterwards(void **state)
{
    struct fixture *f = *state;
    struct mu_journal *j = open_watched(f);
    kit_append(f->th, j, "one");
    kit_close(f->th, j);
    /* The first close has written the seal (the last frame of a closed file), so the next
     * close has nothing to write. */
    j = open_watched(f);
    test_remove_tree(f->above);
    kit_close(f->th, j);
    expect_records(f, (const char *[]){"one"}, 1);
}

static void another_file_in_its_place_is_left_alone_and_nothing_acknowledged(void **state)
{
    struct fixture *f = *state;
    struct mu_journal *j = open_watched(f);
    kit_append(f->th, j, "one");
    assert_int_equal(unlink(f->path), 0);
    kit_write_file(f->path, (const uint8_t *)"theirs", 6);
    assert_int_equal(append_status(f, j, "two"), -EEXIST);
    assert_int_equal(f->told[0], -EEXIST);
    const struct mu_slice all = {"one", 3};
    struct acks a = {.count = 0};
    assert_int_equal(journal_rewrite(j, &all, 1, acks_add, &a), 0);
    acks_wait(f->th, &a, 1);
    assert_int_equal(a.status[0], -EEXIST);
    size_t len = 0;
    uint8_t *theirs = kit_read_file(f->path, &len);
    assert_int_equal(len, 6);
    free(theirs);

    /* The other file is gone, so a rewrite creates the journal again. */
    assert_int_equal(unlink(f->path), 0);
    struct acks b = {.count = 0};
    assert_int_equal(journal_rewrite(j, &all, 1, acks_add, &b), 0);
    acks_wait(f->th, &b, 1);
    assert_int_equal(b.status[0], 0);
    kit_append(f->th, j, "two");
    kit_close(f->th, j);
    expect_records(f, (const char *[]){"one", "two"}, 2);
}

static void a_truncated_file_refuses_appends_until_it_is_rewritten(void **state)
{
    struct fixture *f = *state;
    struct mu_journal *j = open_watched(f);
    kit_append(f->th, j, "one");
    assert_int_equal(truncate(f->path, 0), 0);
    assert_int_equal(append_status(f, j, "two"), -ENODATA);
    const struct mu_slice all = {"one", 3};
    struct acks a = {.count = 0};
    assert_int_equal(journal_rewrite(j, &all, 1, acks_add, &a), 0);
    acks_wait(f->th, &a, 1);
    assert_int_equal(a.status[0], 0);
    kit_append(f->th, j, "three");
    kit_close(f->th, j);
    expect_records(f, (const char *[]){"one", "three"}, 2);
}

/* In /tmp, a cleaner may remove the directory, and then another user may create it. */
static void a_directory_that_another_user_has_made_gets_no_file(void **state)
{
    struct fixture *f = *state;
    if (geteuid() != 0) {
        skip(); /* only root can make another user's directory */
    }
    assert_int_equal(chmod(f->above, 01777), 0);
    struct mu_journal *j = open_watched(f);
    kit_append(f->th, j, "one");
    test_remove_tree(f->dir);
    assert_int_equal(mkdir(f->dir, 0777), 0);
    assert_int_equal(chown(f->dir, 65534, 65534), 0);
    assert_int_equal(append_status(f, j, "two"), -EPERM);
    assert_int_equal(access(f->path, F_OK), -1);
    kit_close(f->th, j);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(acknowledged_records_survive_the_removal_of_the_directory),
        T(an_idle_journal_notices_the_deletion_and_restores_its_file),
        T(a_file_deleted_just_before_the_close_is_there_afterwards),
        T(another_file_in_its_place_is_left_alone_and_nothing_acknowledged),
        T(a_truncated_file_refuses_appends_until_it_is_rewritten),
        T(a_directory_that_another_user_has_made_gets_no_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
