/* Reading a task's output file while the task keeps writing, and after the oldest part of
 * the file was cut off. */
#include "cm.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/output_file.h"
#include "containers/output_limit.h"
#include "containers/output_times.h"

struct sandbox {
    char directory[64];
    int fd; /* the task writes here */
    struct mst_output_file file;
};

static void begin(struct sandbox *s, const char *text)
{
    char path[128];
    (void)snprintf(s->directory, sizeof(s->directory), "/tmp/muster-output-XXXXXX");
    assert_non_null(mkdtemp(s->directory));
    (void)snprintf(path, sizeof(path), "%s/stdout", s->directory);
    s->fd = open(path, O_CREAT | O_RDWR | O_CLOEXEC, 0600);
    assert_true(s->fd >= 0);
    assert_int_equal(write(s->fd, text, strlen(text)), strlen(text));
    s->file.fd = -1;
    assert_int_equal(mst_output_open(&s->file, s->directory, "stdout"), 0);
}

static void end(struct sandbox *s)
{
    char path[128];
    mst_output_close(&s->file);
    close(s->fd);
    (void)snprintf(path, sizeof(path), "%s/stdout", s->directory);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(s->directory), 0);
}

static void expect(struct sandbox *s, const char *text)
{
    struct mu_buf out;
    mu_buf_init(&out, (size_t)1024 * 1024);
    assert_int_equal(mst_output_read(&s->file, &out, 500000), strlen(text));
    assert_string_equal(mu_buf_str(&out), text);
    assert_false(mst_output_has_more(&s->file));
    mu_buf_release(&out);
}

static void the_last_lines_are_found(void **state)
{
    static const struct {
        const char *text;
        uint64_t lines;
        const char *tail;
    } cases[] = {
        {"a\nb\nc\n", 0, ""},
        {"a\nb\nc\n", 1, "c\n"},
        {"a\nb\nc\n", 2, "b\nc\n"},
        {"a\nb\nc\n", 3, "a\nb\nc\n"},
        {"a\nb\nc\n", 9, "a\nb\nc\n"},
        {"a\nb\nc", 1, "c"},
        {"a\n\n\n", 2, "\n\n"},
        {"", 5, ""},
        {"abc", 1, "abc"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct sandbox s;
        begin(&s, cases[i].text);
        mst_output_tail(&s.file, cases[i].lines);
        expect(&s, cases[i].tail);
        end(&s);
    }
}

static void the_last_lines_are_found_across_several_read_chunks(void **state)
{
    struct sandbox s;
    char *text = malloc(300001);
    (void)state;
    assert_non_null(text);
    memset(text, 'x', 300000);
    text[300000] = '\0';
    text[99] = '\n';
    text[200000] = '\n';
    begin(&s, text);
    mst_output_tail(&s.file, 2);
    assert_int_equal(s.file.offset, 100);
    expect(&s, text + 100);
    free(text);
    end(&s);
}

static void reading_continues_when_the_file_grows_or_is_truncated(void **state)
{
    struct sandbox s;
    (void)state;
    begin(&s, "one\n");
    expect(&s, "one\n");
    assert_int_equal(write(s.fd, "two\n", 4), 4);
    assert_true(mst_output_has_more(&s.file));
    expect(&s, "two\n");
    assert_int_equal(ftruncate(s.fd, 0), 0);
    assert_int_equal(pwrite(s.fd, "3\n", 2, 0), 2);
    assert_true(mst_output_has_more(&s.file));
    expect(&s, "3\n");
    /* A client that comes back with its old offset gets the new output from its start. */
    mst_output_seek(&s.file, 8);
    expect(&s, "3\n");
    mst_output_seek(&s.file, 1);
    expect(&s, "\n");
    end(&s);
}

static void a_cut_off_part_is_skipped(void **state)
{
    struct sandbox s;
    enum { SIZE = 100000 };
    char *text = malloc(SIZE + 1);
    (void)state;
    assert_non_null(text);
    for (size_t i = 0; i < SIZE; i++) {
        text[i] = i % 10 == 9 ? '\n' : (char)('0' + i % 10);
    }
    text[SIZE] = '\0';
    begin(&s, text);
    free(text);
    int64_t from = plug_output_cut(s.fd, SIZE, 20000);
    if (from == 0) {
        print_message("skipped: this file system has no holes\n");
        end(&s);
        return;
    }
    /* The reader was at 0 when the part was cut off. */
    struct mu_buf out;
    mu_buf_init(&out, (size_t)1024 * 1024);
    assert_int_equal(mst_output_read(&s.file, &out, SIZE), SIZE - from);
    assert_non_null(strstr(mu_buf_str(&out), "older output was cut off"));
    assert_int_equal(strlen(mu_buf_str(&out)), out.len); /* no zeros of the hole */
    mu_buf_release(&out);
    mst_output_seek(&s.file, 5000);
    assert_int_equal(s.file.offset, from);
    mst_output_tail(&s.file, MST_TAIL_MAX);
    assert_int_equal(s.file.offset, from);
    mst_output_tail(&s.file, 1);
    expect(&s, "012345678\n");
    end(&s);
}

static void only_regular_files_of_the_sandbox_are_read(void **state)
{
    struct sandbox s;
    struct mst_output_file f = {.fd = -1};
    char path[128];
    (void)state;
    begin(&s, "");
    (void)snprintf(path, sizeof(path), "%s/stderr", s.directory);
    assert_int_equal(mst_output_open(&f, s.directory, "stderr"), -ENOENT);
    assert_int_equal(symlink("/etc/passwd", path), 0);
    assert_int_equal(mst_output_open(&f, s.directory, "stderr"), -EXDEV);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(symlink("stdout", path), 0);
    assert_int_equal(mst_output_open(&f, s.directory, "stderr"), 0);
    mst_output_close(&f);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(mkfifo(path, 0600), 0);
    assert_int_equal(mst_output_open(&f, s.directory, "stderr"), -EINVAL);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(mst_output_open(&f, s.directory, "../../etc/passwd"), -EXDEV);
    end(&s);
}

static int64_t time_of_byte(int fd, int64_t offset)
{
    struct plug_moment m;
    return plug_times_read(fd, offset, &m, 1) == 1 && m.offset <= offset ? m.wall_ms : 0;
}

static void times_follow_a_file_that_is_cut_or_emptied(void **state)
{
    (void)state;
    int fd = memfd_create("times", MFD_CLOEXEC);
    assert_int_equal(plug_times_find(fd, 5), 0);
    for (int64_t i = 1; i <= 10000; i++) {
        plug_times_append(fd, &(struct plug_moment){10 * i, 1000 + i}, 1, 32768);
    }
    assert_int_equal(time_of_byte(fd, 15), 0);
    assert_int_equal(time_of_byte(fd, 90000), 10000);
    assert_int_equal(time_of_byte(fd, 90009), 10000);
    assert_int_equal(plug_times_find(fd, 1001), 0);
    assert_int_equal(plug_times_find(fd, 10000), 90000);
    assert_int_equal(plug_times_find(fd, 11001), INT64_MAX);
    plug_times_append(fd, &(struct plug_moment){0, 20000}, 1, 32768);
    assert_int_equal(time_of_byte(fd, 90000), 20000);
    close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_lines_are_found),
        cmocka_unit_test(the_last_lines_are_found_across_several_read_chunks),
        cmocka_unit_test(reading_continues_when_the_file_grows_or_is_truncated),
        cmocka_unit_test(times_follow_a_file_that_is_cut_or_emptied),
        cmocka_unit_test(a_cut_off_part_is_skipped),
        cmocka_unit_test(only_regular_files_of_the_sandbox_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
