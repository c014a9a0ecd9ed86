/* Tests of plug_read_names(), which lists a directory of a task. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "containers/sandbox_file.h"

static const char *const files[] = {"c", "a", ".hidden", "b"};
static char directory[] = "/tmp/muster-names-XXXXXX";

static void names_are_sorted_and_complete(void **state)
{
    static const char *const wanted[] = {".hidden", "a", "b", "c"};
    int fd = *(int *)*state;
    struct mu_strings names = {0};
    assert_int_equal(plug_read_names(fd, 100, &names), 4);
    assert_int_equal(names.count, 4);
    for (size_t i = 0; i < 4; i++) {
        assert_string_equal(names.v[i], wanted[i]);
    }
    mu_strings_release(&names);
}

static void a_large_directory_is_read_in_part(void **state)
{
    int fd = *(int *)*state;
    struct mu_strings names = {0};
    assert_int_equal(plug_read_names(fd, 3, &names), 4);
    assert_int_equal(names.count, 3);
    mu_strings_release(&names);
}

static void a_file_is_refused(void **state)
{
    (void)state;
    struct mu_strings names = {0};
    int fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
    assert_true(plug_read_names(fd, 3, &names) < 0);
    assert_int_equal(names.count, 0);
    close(fd);
}

static int make_directory(void **state)
{
    static int fd;
    if (mkdtemp(directory) == NULL ||
        (fd = open(directory, O_DIRECTORY | O_CLOEXEC)) < 0) {
        return -1;
    }
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        close(openat(fd, files[i], O_CREAT | O_WRONLY | O_CLOEXEC, 0600));
    }
    *state = &fd;
    return 0;
}

static int remove_directory(void **state)
{
    int fd = *(int *)*state;
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        (void)unlinkat(fd, files[i], 0);
    }
    close(fd);
    return rmdir(directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_are_sorted_and_complete),
        cmocka_unit_test(a_large_directory_is_read_in_part),
        cmocka_unit_test(a_file_is_refused),
    };
    return cmocka_run_group_tests(tests, make_directory, remove_directory);
}
