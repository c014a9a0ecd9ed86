/* The reading of sandboxes and logs, on a real disk: the names of the files,
 * the permissions, and links that a task creates to get out of its sandbox. */
#include "extension/file_access/files.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "lib/test_host.h"
#include "unit/common/team_rules.h"

/* MU_FILE_COPY delivers a file in parts. This size needs more than two parts. */
#define BIG_BYTES ((size_t)700 * 1000)

struct fixture {
    struct test_host *th;
    struct mu_host host; /* a copy of th->host, with team_may() as its rules */
    struct mu_core core;
    struct mu_task_info *info;
    struct mu_container_id container;
    char *sandbox, *log;
    struct files files;
    /* The current request, and what on_part() has received for it. */
    struct mu_file *file;
    struct mu_buf data;
    int status;
    size_t rows, parts;
    int64_t offset, size;
    char first_row[512];
    bool is_done;
};

static int
query(const struct mu_core *c, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    const struct fixture *f = c->impl;
    assert_int_equal(type, MU_Q_LOCAL_TASKS);
    assert_null(key);
    const struct mu_local_task_row row = {.info = f->info,
                                          .container = &f->container,
                                          .sandbox = f->sandbox,
                                          .framework_user = "scheduler"};
    cb(arg, &row);
    return 1;
}

static void put(const char *directory, const char *name, const char *byte, size_t count)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", directory, name);
    FILE *out = fopen(path, "we");
    assert_non_null(out);
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(fwrite(byte, 1, 1, out), 1);
    }
    assert_int_equal(fclose(out), 0);
}

static int setup(void **state)
{
    struct fixture *f = MU_NEW(struct fixture);
    f->th = test_host_open();
    f->host = *f->th->host;
    f->host.may = team_may;
    f->core = (struct mu_core){.struct_size = sizeof(f->core), .impl = f, .query = query};
    f->info = mu_task_info_create();
    (void)snprintf(f->info->id.s, sizeof(f->info->id.s), "t1");
    (void)snprintf(f->info->framework_id.s, sizeof(f->info->framework_id.s), "F");
    mu_text_set(&f->info->command.user, "ann");
    mu_auto_free char *runs = mu_xasprintf("%s/runs", f->th->work_dir);
    f->sandbox = mu_xasprintf("%s/c1", runs);
    f->log = mu_xasprintf("%s/muster-agent.log", f->th->work_dir);
    assert_int_equal(mkdir(runs, 0700), 0);
    assert_int_equal(mkdir(f->sandbox, 0700), 0);
    put(f->sandbox, "big", "x", BIG_BYTES);
    put(f->th->work_dir, "muster-agent.log", "l", 5);
    mu_auto_free char *link = mu_xasprintf("%s/out", f->sandbox);
    assert_int_equal(symlink("../../muster-agent.log", link), 0);
    f->files = (struct files){.host = &f->host, .core = &f->core, .log_file = f->log};
    mu_buf_init(&f->data, 2 * BIG_BYTES);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    mu_task_info_unref(f->info);
    mu_buf_release(&f->data);
    test_host_close(f->th);
    free(f->sandbox);
    free(f->log);
    free(f);
    return 0;
}

static void on_part(void *arg, const struct mu_file_part *part)
{
    struct fixture *f = arg;
    f->parts++;
    f->status = part->status;
    f->rows = part->row_count;
    f->offset = part->offset;
    f->size = part->size;
    if (part->row_count > 0) {
        (void)snprintf(f->first_row, sizeof(f->first_row), "%s", part->rows[0].path);
    }
    mu_buf_append(&f->data, part->data, part->len);
    if (part->has_more) {
        assert_int_equal(files_next(f->file), 0);
        return;
    }
    files_close(f->file);
    f->is_done = true;
}

static int ask(struct fixture *f, uint32_t verb, const char *principal, const char *path)
{
    const struct mu_file_ask a = {.struct_size = sizeof(a),
                                  .role = MU_ROLE_AGENT,
                                  .principal = principal,
                                  .verb = verb,
                                  .path = path,
                                  .offset = verb == MU_FILE_READ ? 3 : -1,
                                  .length = -1};
    f->is_done = false;
    f->parts = 0;
    mu_buf_clear(&f->data);
    f->file = files_open(&f->files, &a, on_part, f);
    assert_non_null(f->file);
    assert_true(test_host_run_until(f->th, &f->is_done, TEST_LIMIT_MS));
    return f->status;
}

static void a_sandbox_can_be_read_under_three_paths(void **state)
{
    struct fixture *f = *state;
    mu_auto_free char *latest = mu_xasprintf("%s/runs/latest", f->th->work_dir);
    const char *const names[] = {f->sandbox, latest,
                                 "/frameworks/F/executors/t1/runs/latest"};
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        mu_auto_free char *big = mu_xasprintf("%s/big", names[i]);
        assert_int_equal(ask(f, MU_FILE_LIST, NULL, names[i]), 200);
        assert_int_equal(f->rows, 2);
        assert_string_equal(f->first_row, big);
        assert_int_equal(ask(f, MU_FILE_READ, NULL, big), 200);
        assert_int_equal(f->offset, 3);
        assert_int_equal(f->data.len, 65536);
        assert_int_equal(f->size, BIG_BYTES);
    }
}

static void a_copy_comes_in_parts(void **state)
{
    struct fixture *f = *state;
    mu_auto_free char *big = mu_xasprintf("%s/big", f->sandbox);
    assert_int_equal(ask(f, MU_FILE_COPY, NULL, big), 200);
    assert_true(f->parts > 2);
    assert_int_equal(f->data.len, BIG_BYTES);
}

static void no_link_leads_out_of_a_sandbox(void **state)
{
    struct fixture *f = *state;
    mu_auto_free char *out = mu_xasprintf("%s/out", f->sandbox);
    mu_auto_free char *up = mu_xasprintf("%s/../../muster-agent.log", f->sandbox);
    const char *const paths[] = {out, up};
    for (size_t i = 0; i < MU_COUNT_OF(paths); i++) {
        assert_int_equal(ask(f, MU_FILE_READ, NULL, paths[i]), 400);
        assert_int_equal(ask(f, MU_FILE_COPY, NULL, paths[i]), 400);
        assert_int_equal(f->data.len, 0);
    }
}

static void sandboxes_and_the_log_each_need_their_own_permission(void **state)
{
    struct fixture *f = *state;
    /* Ann owns the task, Ben may only see it, and neither may read the log. */
    static const struct {
        const char *principal;
        int sandbox, log;
    } cases[] = {
        {"ops", 200, 200}, {"ann", 200, 403}, {"ben", 403, 403}, {"eve", 404, 403}};
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        const char *who = cases[i].principal;
        assert_int_equal(ask(f, MU_FILE_LIST, who, f->sandbox), cases[i].sandbox);
        assert_int_equal(ask(f, MU_FILE_READ, who, "/slave/log"), cases[i].log);
        assert_int_equal(f->data.len, cases[i].log == 200 ? 2 : 0);
    }
}

static void a_wrong_log_path_or_a_missing_log_file_gives_404(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(ask(f, MU_FILE_READ, NULL, "/slave/log/more"), 404);
    assert_int_equal(ask(f, MU_FILE_READ, NULL, "/master/log"), 404);
    f->files.log_file = NULL;
    assert_int_equal(ask(f, MU_FILE_READ, NULL, "/slave/log"), 404);
}

static void a_request_can_be_closed_while_a_worker_thread_reads(void **state)
{
    struct fixture *f = *state;
    const struct mu_file_ask a = {.struct_size = sizeof(a),
                                  .role = MU_ROLE_AGENT,
                                  .verb = MU_FILE_LIST,
                                  .path = f->sandbox};
    files_close(files_open(&f->files, &a, on_part, f));
    /* The host waits for the worker thread when the host closes. If the closed request
     * leaked, the sanitizers would report it. */
    assert_int_equal(ask(f, MU_FILE_LIST, NULL, f->sandbox), 200);
    assert_int_equal(f->parts, 1);
}

int main(void)
{
    const struct CMUnitTest tests_[] = {
        cmocka_unit_test_setup_teardown(a_sandbox_can_be_read_under_three_paths, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_copy_comes_in_parts, setup, teardown),
        cmocka_unit_test_setup_teardown(no_link_leads_out_of_a_sandbox, setup, teardown),
        cmocka_unit_test_setup_teardown(
            sandboxes_and_the_log_each_need_their_own_permission, setup, teardown),
        cmocka_unit_test_setup_teardown(a_wrong_log_path_or_a_missing_log_file_gives_404,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(
            a_request_can_be_closed_while_a_worker_thread_reads, setup, teardown),
    };
    return cmocka_run_group_tests(tests_, NULL, NULL);
}
