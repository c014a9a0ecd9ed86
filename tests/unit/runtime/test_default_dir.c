/* The directory where an agent keeps its files without --work_dir. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "lib/test_host.h"
#include "system/default_dir.h"

struct fixture {
    char root[64];
    /* `old` is the agent's directory inside `tmp`. */
    char *system, *home, *tmp, *old;
    struct default_dir_env env;
};

static char *make(const char *root, const char *name)
{
    char *path = mu_xasprintf("%s/%s", root, name);
    assert_int_equal(mkdir(path, 0755), 0);
    return path;
}

static int setup(void **state)
{
    struct fixture *f = MU_NEW(struct fixture);
    (void)snprintf(f->root, sizeof(f->root), "/tmp/muster-default-XXXXXX");
    assert_non_null(mkdtemp(f->root));
    f->system = make(f->root, "system");
    f->home = make(f->root, "home");
    f->tmp = make(f->root, "tmp");
    f->old = mu_xasprintf("%s/muster-%u", f->tmp, (unsigned)getuid());
    f->env = (struct default_dir_env){
        .uid = getuid(), .system = f->system, .home = f->home, .tmp = f->tmp};
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    test_remove_tree(f->root);
    free(f->system);
    free(f->home);
    free(f->tmp);
    free(f->old);
    free(f);
    return 0;
}

static void expect(const struct fixture *f, const char *wanted)
{
    struct mu_error err = {0};
    mu_auto_free char *got = default_dir_prepare(&f->env, &err);
    assert_string_equal(got != NULL ? got : err.text, wanted);
    assert_int_equal(access(got, W_OK), 0);
}

static void the_default_work_dir_is_outside_the_temporary_directory(void **state)
{
    struct fixture *f = *state;
    mu_auto_free char *wanted = getuid() == 0
                                    ? mu_xasprintf("%s/muster/agent", f->system)
                                    : mu_xasprintf("%s/.local/state/muster", f->home);
    expect(f, wanted);
    assert_int_equal(access(f->old, F_OK), -1);
}

static void the_old_work_dir_in_tmp_is_used_if_it_has_a_journal(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(mkdir(f->old, 0700), 0);
    mu_auto_free char *meta = make(f->old, "meta");
    mu_auto_free char *journal = mu_xasprintf("%s/agent.journal", meta);
    FILE *file = fopen(journal, "w");
    assert_non_null(file);
    (void)fclose(file);
    expect(f, f->old);
    /* Without a journal, the directory holds nothing to keep. */
    assert_int_equal(unlink(journal), 0);
    struct mu_error err;
    mu_auto_free char *got = default_dir_prepare(&f->env, &err);
    assert_string_not_equal(got, f->old);
}

static void the_work_dir_falls_back_to_the_temporary_directory(void **state)
{
    struct fixture *f = *state;
    f->env.system = "/proc/nowhere";
    f->env.home = NULL;
    expect(f, f->old);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(the_default_work_dir_is_outside_the_temporary_directory),
        T(the_old_work_dir_in_tmp_is_used_if_it_has_a_journal),
        T(the_work_dir_falls_back_to_the_temporary_directory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
