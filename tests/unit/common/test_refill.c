/* Only a volume that is known to be unchanged is emptied for another image. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cmocka.h>

#include "apps/local_volume.h"
#include "containers/refill.h"
#include "kit/tree.h"

struct volume {
    char path[64];
};

static int run_in(const struct volume *v, const char *line)
{
    char command[512];
    (void)snprintf(command, sizeof(command), "cd %s && %s", v->path, line);
    return system(command); /* NOLINT(cert-env33-c, concurrency-mt-unsafe,
                               bugprone-command-processor) */
}

static int make_volume(void **state)
{
    static struct volume v;
    v = (struct volume){"/tmp/muster-refill-XXXXXX"};
    *state = &v;
    return mkdtemp(v.path) != NULL ? 0 : -1;
}

static int remove_volume(void **state)
{
    return plug_tree_remove(AT_FDCWD, ((struct volume *)*state)->path, NULL, NULL);
}

static void fill(const struct volume *v, const atomic_bool *is_cancelled)
{
    if (setxattr(v->path, "trusted.probe", "", 0, 0) < 0) {
        skip(); /* it needs root, and a file system with such attributes */
    }
    (void)removexattr(v->path, "trusted.muster.filled");
    assert_int_equal(
        run_in(v, "find . -mindepth 1 -delete; mkdir lib; echo a >lib/a; echo b "
                  ">b; ln -s b link; touch -d @1000 lib/a b; sleep 0.02"),
        0);
    plug_refill_record(v->path, "one", is_cancelled);
}

static void an_unchanged_volume_is_emptied_for_another_image(void **state)
{
    const struct volume *v = *state;
    fill(v, NULL);
    assert_int_equal(run_in(v, "cat lib/a b >/dev/null && chown 70 ."), 0);
    assert_int_equal(plug_refill_clear(v->path, "one", NULL), 0);
    assert_int_equal(run_in(v, "test -e lib/a"), 0);
    assert_int_equal(plug_refill_clear(v->path, "two", NULL), 0);
    assert_true(plug_is_empty_directory(v->path));
}

static void any_change_keeps_all_files(void **state)
{
    static const char *const changes[] = {
        "echo c >lib/a",
        "echo c >lib/a; touch -d @1000 lib/a",
        "touch new",
        "mkdir lib/new",
        "rm b",
        "mv b c",
        "rm b; echo b >b; touch -d @1000 b",
        "chmod 600 b",
        "ln -sf lib link",
        "cp -a lib copy; rm -r lib; mv copy lib",
    };
    const struct volume *v = *state;
    for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
        fill(v, NULL);
        assert_int_equal(run_in(v, changes[i]), 0);
        assert_int_equal(plug_refill_clear(v->path, "two", NULL), 0);
        if (run_in(v, "test -e lib/a") != 0 || plug_refill_is_due(v->path, "two")) {
            fail_msg("after '%s'", changes[i]);
        }
    }
}

static void a_cancelled_launch_neither_records_nor_empties(void **state)
{
    const struct volume *v = *state;
    const atomic_bool is_cancelled = true;
    fill(v, &is_cancelled);
    assert_false(plug_refill_is_due(v->path, "two"));
    fill(v, NULL);
    assert_int_equal(plug_refill_clear(v->path, "two", &is_cancelled), 0);
    assert_int_equal(run_in(v, "test -e lib/a -a ! -e .muster-old-image"), 0);
}

static void a_crash_during_the_moves_is_undone(void **state)
{
    const struct volume *v = *state;
    fill(v, NULL);
    assert_int_equal(run_in(v,
                            "mkdir .muster-old-image; mv lib b .muster-old-image; echo "
                            "mine >b"),
                     0);
    assert_int_equal(plug_refill_clear(v->path, "one", NULL), 0);
    assert_int_equal(
        run_in(v, "test -e lib/a -a -L link -a ! -e .muster-old-image && grep -q mine b"),
        0);
}

static void a_crash_during_the_removal_spares_later_files(void **state)
{
    const struct volume *v = *state;
    assert_int_equal(run_in(v, "mkdir -p .muster-old-image/lib; touch mine"), 0);
    assert_int_equal(plug_refill_clear(v->path, "two", NULL), 0);
    assert_int_equal(run_in(v, "test \"$(ls -A)\" = mine"), 0);
}

static void two_launches_do_not_empty_a_volume_at_once(void **state)
{
    const struct volume *v = *state;
    fill(v, NULL);
    int fd = open(v->path, O_RDONLY | O_CLOEXEC);
    assert_true(fd >= 0 && flock(fd, LOCK_EX) == 0);
    assert_int_equal(plug_refill_clear(v->path, "two", NULL), -EWOULDBLOCK);
    assert_int_equal(close(fd), 0);
}

#define WITH_VOLUME(test)                                                                \
    cmocka_unit_test_setup_teardown(test, make_volume, remove_volume)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_VOLUME(an_unchanged_volume_is_emptied_for_another_image),
        WITH_VOLUME(any_change_keeps_all_files),
        WITH_VOLUME(a_cancelled_launch_neither_records_nor_empties),
        WITH_VOLUME(a_crash_during_the_moves_is_undone),
        WITH_VOLUME(a_crash_during_the_removal_spares_later_files),
        WITH_VOLUME(two_launches_do_not_empty_a_volume_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
