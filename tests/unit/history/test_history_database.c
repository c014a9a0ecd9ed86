/* The history's file, the copying between masters, and the worker on a bad disk. */
#include <fcntl.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>
#include <sqlite3.h>

#include "kit/alloc.h"
#include "lib/test_host.h"
#include "worker.h"

#define MINUTE_MS ((json_int_t)60000)
#define START_MS ((json_int_t)20000 * HST_DAY_MS)
enum { SIZE = 256 * 1024 };

static struct test_host *th;
static struct hst_db *db, *peer; /* in a file, and in memory */
static json_int_t now_ms;
static json_t *last;
static char *path;

static int set_up(void **state)
{
    (void)state;
    th = test_host_open();
    db = hst_db_create(th->work_dir, SIZE);
    peer = hst_db_create(NULL, 1 << 30);
    path = plug_format("%s/" HST_FILE, th->work_dir);
    now_ms = START_MS;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    json_decref(mu_steal(&last));
    hst_db_destroy(db);
    hst_db_destroy(peer);
    free(path);
    test_host_close(th);
    return 0;
}

/* Takes `in`. The result is valid until the next call. */
static json_t *ask(struct hst_db *d, hst_operation *op, json_t *in)
{
    json_decref(last);
    last = hst_db_run(d, op, in, now_ms);
    json_decref(in);
    assert_non_null(last);
    return last;
}

static void add(struct hst_db *d, const char *kind, int from, int count)
{
    json_t *all = json_array();
    for (int i = from; i < from + count; i++) {
        json_array_append_new(
            all, json_pack("{s:o,s:i,s:s,s:s}", "key", json_sprintf("%s%d", kind, i),
                           "at", i, "kind", kind, "text",
                           "web.3b7e11 has failed on host1: exited with status 1."));
    }
    ask(d, hst_db_add, json_pack("{s:o}", "entries", all));
}

static size_t count_with(struct hst_db *d, json_t *in)
{
    json_object_update_missing_new(in, json_pack("{s:i,s:I,s:i}", "since", 0, "at",
                                                 (json_int_t)INT64_MAX, "limit", 99999));
    return json_array_size(json_object_get(ask(d, hst_db_timeline, in), "rows"));
}

static size_t count_of(struct hst_db *d, const char *kind)
{
    return count_with(d, json_pack("{s:s,s:i}", "kind", kind, "is_administrator", 1));
}

static void measure(struct hst_db *d, const char *app, int requests)
{
    ask(d, hst_db_measure,
        json_pack("{s:I,s:i,s:{s:{s:i,s:i,s:i}}}", "at", now_ms, "ms", 20000, "samples",
                  app, "requests", requests, "readings", 1, "mem", 2048));
}

static int64_t total_of(struct hst_db *d, json_int_t since)
{
    ask(d, hst_db_stats, json_pack("{s:s,s:I}", "name", "/a", "since", since));
    return plug_number(json_object_get(last, "totals"), "requests");
}

static void assert_series(const char *name, const char *wanted)
{
    mu_auto_free char *text =
        json_dumps(json_object_get(json_object_get(last, "series"), name), JSON_COMPACT);
    assert_string_equal(text, wanted);
}

static json_t *next_page(struct hst_db *to, struct hst_db *from)
{
    ask(from, hst_db_export,
        json_incref(ask(to, hst_db_cursor, json_pack("{s:s}", "peer", "p"))));
    return json_pack("{s:s,s:s}", "peer", "p", "page", plug_text(last, "page"));
}

/* Returns the cursor. */
static int64_t copy(struct hst_db *to, struct hst_db *from)
{
    while (plug_number(ask(to, hst_db_import, next_page(to, from)), "has_more")) {
    }
    return plug_number(ask(to, hst_db_cursor, json_pack("{s:s}", "peer", "p")), "after");
}

static void overwrite(off_t at, const void *data, size_t len)
{
    hst_db_close(db, NULL);
    int fd = open(path, O_WRONLY);
    assert_int_equal(pwrite(fd, data, len, at), len);
    close(fd);
}

static void graphs_tell_gaps_from_zeros_and_end_after_30_days(void **state)
{
    (void)state;
    measure(db, "/a", 20);
    measure(db, "/a", 60);
    now_ms += 2 * MINUTE_MS;
    measure(db, "/other", 5);
    assert_int_equal(total_of(db, START_MS), 80);
    assert_series("requests", "[2.0,null,0.0]");
    assert_series("mem", "[2.0,null,null]");
    now_ms += 29 * HST_DAY_MS;
    measure(db, "/other", 5);
    assert_int_equal(total_of(db, 0), 80);
    assert_in_range(
        json_array_size(json_object_get(json_object_get(last, "series"), "mem")), 360,
        720);
    now_ms += 2 * HST_DAY_MS;
    measure(db, "/other", 5);
    assert_int_equal(total_of(db, 0), 0);
    assert_false(plug_number(last, "is_known"));
}

static void readers_get_only_their_entries(void **state)
{
    (void)state;
    static const char *const entries[][4] = {{"change"},
                                             {"leader"},
                                             {"task", "/a"},
                                             {"task", "/a/x"},
                                             {"task", "/a-b"},
                                             {"task", "/a", "/hidden"},
                                             {"host", NULL, NULL, "connected"},
                                             {"host", NULL, NULL, "connected"},
                                             {"host", NULL, NULL, "gone"}};
    for (int i = 0; i < (int)MU_COUNT_OF(entries); i++) {
        const char *const *e = entries[i];
        ask(db, hst_db_add,
            json_pack("{s:[{s:i,s:i,s:s,s:s,s:s,s:s*,s:s*,s:s*}]}", "entries", "key", i,
                      "at", 1, "text", "", "host", "h", "kind", e[0], "app", e[1],
                      "model", e[2], "state", e[3]));
    }
    assert_int_equal(count_of(db, "host"), 2);
    assert_int_equal(count_with(db, json_pack("{s:i}", "is_administrator", 1)), 8);
    assert_int_equal(count_with(db, json_pack("{s:i}", "sees_apps", 1)), 7);
    assert_int_equal(count_with(db, json_pack("{s:i,s:s}", "sees_apps", 1, "app", "/a")),
                     3);
    assert_int_equal(count_with(db, json_pack("{s:s}", "visible", "[\"/a\"]")), 1);
    assert_int_equal(count_with(db, json_pack("{s:s}", "visible", "[]")), 0);
    assert_int_equal(json_array_size(json_object_get(ask(db, hst_db_apps, NULL), "rows")),
                     4);
}

static void copies_merge_without_doubles_and_come_to_rest(void **state)
{
    (void)state;
    add(db, "change", 0, 600);
    add(peer, "change", 590, 20);
    measure(db, "/a", 1);
    measure(peer, "/a", 10);
    copy(peer, db);
    measure(db, "/a", 100); /* the peer has an older state of this period */
    copy(db, peer);
    int64_t there = copy(peer, db), back = copy(db, peer);
    assert_int_equal(copy(peer, db), there);
    assert_int_equal(copy(db, peer), back);
    for (int i = 0; i < 4; i++) {
        assert_int_equal(count_of(i % 2 ? db : peer, "change"), 610);
        assert_int_equal(total_of(i % 2 ? db : peer, i < 2 ? 0 : START_MS), 111);
    }
}

static void a_damaged_or_deleted_file_is_filled_again(void **state)
{
    (void)state;
    static const char zeros[40000];
    mu_auto_free char *aside = plug_format("%s.damaged", path);
    for (int i = 0; i < 3; i++) {
        add(peer, "change", 2 * i, 1);
        copy(db, peer);
        add(peer, "change", 2 * i + 1, 1);
        json_t *under_way = next_page(db, peer);
        if (i < 2) {
            overwrite((off_t)i * 12288, zeros, sizeof(zeros));
        } else {
            assert_int_equal(unlink(path), 0);
        }
        assert_int_equal(count_of(db, "change"), 0);
        assert_int_equal(strstr(hst_db_trouble(db), "damaged") != NULL, i < 2);
        assert_int_equal(unlink(aside) == 0, i < 2);
        ask(db, hst_db_import, under_way);
        copy(db, peer);
        assert_int_equal(count_of(db, "change"), 2 * i + 2);
        assert_string_equal(hst_db_trouble(db), "");
    }
}

static void a_later_format_and_a_file_in_use_are_left_alone(void **state)
{
    (void)state;
    add(db, "change", 0, 1);
    struct hst_db *second = hst_db_create(th->work_dir, SIZE);
    add(second, "change", 1, 2);
    assert_int_equal(count_of(second, "change"), 2);
    hst_db_destroy(second);
    overwrite(63, "\2", 1); /* user_version */
    assert_null(hst_db_run(db, hst_db_apps, NULL, now_ms));
    assert_non_null(strstr(hst_db_trouble(db), "later version"));
    overwrite(63, "\1", 1);
    assert_int_equal(count_of(db, "change"), 1);
}

static void ended_tasks_push_out_only_older_ended_tasks(void **state)
{
    (void)state;
    struct stat st;
    add(peer, "change", 0, 100);
    measure(peer, "/a", 7);
    add(peer, "task", 100, 2000);
    copy(db, peer);
    size_t kept = count_of(db, "task");
    assert_in_range(kept, 500, 1900);
    assert_int_equal(plug_number(json_array_get(json_object_get(last, "rows"), 0), "at"),
                     2099);
    add(db, "task", 100, 1);
    assert_int_equal(count_of(db, "task"), kept);
    assert_int_equal(count_of(db, "change"), 100);
    assert_int_equal(total_of(db, 0), 7);
    hst_db_close(db, NULL);
    assert_int_equal(stat(path, &st), 0);
    assert_in_range(st.st_size, 1, SIZE);
    assert_int_equal(st.st_mode & 077, 0);
}

/* ---- the worker ---- */

static bool is_done;
static sem_t disk;

static void on_done(void *arg, json_t *out)
{
    *(bool *)arg = out != NULL;
    is_done = true;
}

static void on_stopped(void *arg)
{
    *(bool *)arg = true;
}

/* Wait for all earlier jobs. Returns whether the worker could read. */
static bool settle(struct hst_worker *w)
{
    bool has_read = is_done = false;
    hst_flush(w);
    hst_submit(w, hst_db_apps, NULL, on_done, &has_read);
    assert_true(test_host_run_until(th, &is_done, TEST_LIMIT_MS));
    return has_read;
}

static void stop(struct hst_worker *w)
{
    bool is_stopped = false;
    hst_worker_stop(w, on_stopped, &is_stopped);
    assert_true(test_host_run_until(th, &is_stopped, TEST_LIMIT_MS));
}

static ssize_t write_to_full_disk(int fd, const void *data, size_t len, off_t at)
{
    (void)fd, (void)data, (void)len, (void)at;
    errno = ENOSPC;
    return -1;
}

static void entries_wait_for_a_full_disk_and_the_lost_ones_are_counted(void **state)
{
    (void)state;
    struct hst_worker w = {th->host, {.host = th->host}, .db = db};
    sqlite3_vfs *vfs = sqlite3_vfs_find(NULL);
    assert_true(settle(&w));
    vfs->xSetSystemCall(vfs, "pwrite64", (sqlite3_syscall_ptr)write_to_full_disk);
    vfs->xSetSystemCall(vfs, "pwrite", (sqlite3_syscall_ptr)write_to_full_disk);
    for (int i = 0; i < HST_ENTRIES_MAX / 2 + 7; i++) {
        hst_record(&w, &(struct hst_entry){.kind = "task", .key = "same"}, "\xff");
    }
    hst_record(&w, &(struct hst_entry){.kind = "change"}, "kept");
    assert_true(settle(&w));
    assert_non_null(strstr(w.trouble, "full"));
    while (w.running != NULL) {
        test_host_turn(th, 1);
    }
    vfs->xSetSystemCall(vfs, NULL, NULL);
    assert_true(settle(&w));
    assert_string_equal(w.trouble, "");
    stop(&w);
    assert_int_equal(count_of(db, "change"), 1);
    assert_int_equal(count_of(db, "history"), 1);
    assert_non_null(strstr(
        plug_text(json_array_get(json_object_get(last, "rows"), 0), "text"), " 7 "));
}

static json_t *hang(struct hst_db *d, json_t *in)
{
    (void)d, (void)in;
    while (sem_wait(&disk) < 0) {
    }
    return NULL;
}

static struct mu_timer *
start_at_once(const struct mu_host *h, uint64_t delay_ms, mu_cb cb, void *arg)
{
    (void)h, (void)delay_ms;
    return th->host->timer_start(th->host, 0, cb, arg);
}

static void a_hanging_disk_refuses_readers_and_keeps_entries(void **state)
{
    (void)state;
    struct mu_host host = *th->host;
    struct hst_worker w = {&host, {.host = th->host}, .db = db};
    bool has_read;
    sem_init(&disk, 0, 0);
    host.timer_start = start_at_once;
    hst_submit(&w, hang, NULL, on_done, &has_read);
    w.host = th->host;
    hst_record(&w, &(struct hst_entry){.kind = "change"}, "kept");
    assert_false(settle(&w));
    assert_false(settle(&w));
    assert_non_null(strstr(w.trouble, "does not respond"));
    is_done = false;
    sem_post(&disk);
    assert_true(test_host_run_until(th, &is_done, TEST_LIMIT_MS));
    assert_true(settle(&w));
    stop(&w);
    assert_int_equal(count_of(db, "change"), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(graphs_tell_gaps_from_zeros_and_end_after_30_days),
        TEST(readers_get_only_their_entries),
        TEST(copies_merge_without_doubles_and_come_to_rest),
        TEST(a_damaged_or_deleted_file_is_filled_again),
        TEST(a_later_format_and_a_file_in_use_are_left_alone),
        TEST(ended_tasks_push_out_only_older_ended_tasks),
        TEST(entries_wait_for_a_full_disk_and_the_lost_ones_are_counted),
        TEST(a_hanging_disk_refuses_readers_and_keeps_entries),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
