/* The command and the user of a container with an image. Also tests how files are opened,
 * created and removed in a directory tree whose contents cannot be trusted. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "helper/inside.h"
#include "kit/tree.h"
#include "lib/test_host.h"
#include "rootfs/passwd.h"
#include "rootfs/rootfs.h"

/* ---- the command ---- */

static void fill(struct mu_strings *out, const char *words)
{
    char *copy = mu_xstrdup(words);
    char *save = NULL;
    for (char *w = strtok_r(copy, " ", &save); w != NULL;
         w = strtok_r(NULL, " ", &save)) {
        mu_strings_add(out, strcmp(w, "~") == 0 ? "" : w);
    }
    free(copy);
}

/* The cases follow the table of Mesos' isolator docker/runtime. `expected` has the
 * program, a colon, and all of argv. "~" is an empty word. */
static void command_comes_from_the_task_or_the_image(void **state)
{
    static const struct {
        bool shell;
        const char *value, *args, *entrypoint, *cmd, *expected;
    } cases[] = {
        {false, NULL, "", "", "", NULL},
        {false, NULL, "", "", "c d", "c: c d"},
        {false, NULL, "", "e f", "", "e: e f"},
        {false, NULL, "", "e f", "c d", "e: e f c d"},
        {false, NULL, "a b", "", "", "a: a b"},
        {false, NULL, "", "~", "c d", "c: c d"},
        {false, NULL, "a b", "~", "c d", "a: a b"},
        {false, NULL, "", "~", "", NULL},
        {false, NULL, "", "", "~", NULL},
        {false, NULL, "~ b", "", "c", "c: c  b"},
        {false, NULL, "a b", "", "c d", "c: c a b"},
        {false, NULL, "a b", "e f", "", "e: e f a b"},
        {false, NULL, "a b", "e f", "c d", "e: e f a b"},
        {false, "v", "", "", "", "v: v"},
        {false, "v", "", "e", "c", "v: v"},
        {false, "v", "a b", "e", "c", "v: a b"},
        {true, "v", "", "", "", "/bin/sh: sh -c v"},
        {true, "v", "a", "e", "c", "/bin/sh: sh -c v"},
        {true, NULL, "", "e", "c", NULL},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_command task = {.shell = cases[i].shell,
                                  .value = mu_xstrdup(cases[i].value)};
        struct mu_strings entrypoint = {0}, cmd = {0}, argv = {0};
        fill(&task.args, cases[i].args);
        fill(&entrypoint, cases[i].entrypoint);
        fill(&cmd, cases[i].cmd);
        char *program = NULL;
        struct mu_error err;
        int rc = nat_command_make(&task, &entrypoint, &cmd, &program, &argv, &err);
        char text[100] = "";
        if (rc == 0) {
            snprintf(text, sizeof(text), "%s:", program);
            for (size_t k = 0; k < argv.count; k++) {
                size_t len = strlen(text);
                snprintf(text + len, sizeof(text) - len, " %s", argv.v[k]);
            }
            assert_non_null(cases[i].expected);
            assert_string_equal(text, cases[i].expected);
        } else {
            assert_null(cases[i].expected);
        }
        free(program);
        free(task.value);
        mu_strings_release(&task.args);
        mu_strings_release(&entrypoint);
        mu_strings_release(&cmd);
        mu_strings_release(&argv);
    }
}

/* ---- files ---- */

static int make_dir(void **state)
{
    char *dir = mu_xstrdup("/tmp/muster-rootfs-XXXXXX");
    assert_non_null(mkdtemp(dir));
    *state = dir;
    return 0;
}

static int remove_dir(void **state)
{
    test_remove_tree(*state);
    free(*state);
    return 0;
}

static void put(const char *dir, const char *name, const char *text)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", dir, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fputs(text, f);
    fclose(f);
}

static void sub_dir(const char *dir, const char *name)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", dir, name);
    assert_int_equal(mkdir(path, 0755), 0);
}

static void link_in(const char *dir, const char *name, const char *target)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", dir, name);
    assert_int_equal(symlink(target, path), 0);
}

static void user_is_found_in_the_image(void **state)
{
    static const struct {
        const char *user, *expected; /* "uid gid groups home", or an error */
    } cases[] = {
        {NULL, "0 0 0,10 /root"},
        {"app", "1000 1001 1001,5 /srv/app"},
        {"1000", "1000 1001 1001,5 /srv/app"},
        {"app:staff", "1000 50 50 /srv/app"},
        {"app:77", "1000 77 77 /srv/app"},
        {"4321", "4321 0 0 /"},
        {"4321:staff", "4321 50 50 /"},
        {":staff", "0 50 50 /root"},
        {"nobody-here", "the user 'nobody-here' is not in the image's /etc/passwd"},
        {"app:none", "the group 'none' is not in the image's /etc/group"},
        {"-1", "the user '-1' is not in the image's /etc/passwd"},
        {"4294967296", "the user '4294967296' is not in the image's /etc/passwd"},
    };
    sub_dir(*state, "etc");
    put(*state, "etc/passwd",
        "# a comment\nroot:x:0:0:root:/root:/bin/sh\nbroken\n"
        "app:x:1000:1001::/srv/app:/bin/sh\n");
    put(*state, "etc/group", "wheel:x:10:root\nstaff:x:50:\nmore:x:5:other,app\n");
    const struct mu_strings layers = {.v = (char **)state, .count = 1};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct plug_user u;
        struct mu_error err;
        char text[600];
        if (nat_passwd_find(&layers, NULL, cases[i].user, &u, &err) < 0) {
            snprintf(text, sizeof(text), "%s", err.text);
        } else {
            snprintf(text, sizeof(text), "%u %u ", u.uid, u.gid);
            for (size_t k = 0; k < u.group_count; k++) {
                size_t len = strlen(text);
                snprintf(text + len, sizeof(text) - len, k > 0 ? ",%u" : "%u",
                         u.groups[k]);
            }
            size_t len = strlen(text);
            snprintf(text + len, sizeof(text) - len, " %s", u.home);
        }
        assert_string_equal(text, cases[i].expected);
    }
}

static void links_of_the_image_do_not_lead_to_the_host(void **state)
{
    const char *dir = *state;
    const struct mu_strings layers = {.v = (char **)state, .count = 1};
    struct plug_user u;
    struct mu_error err;
    sub_dir(dir, "etc");
    /* The host has this file and this user. */
    link_in(dir, "etc/passwd", "/etc/passwd");
    assert_true(nat_passwd_find(&layers, NULL, "nobody", &u, &err) < 0);
    /* A mount point below such a link is created inside the image. */
    link_in(dir, "up", "../../../..");
    link_in(dir, "dangling", "/no/such/place");
    int root = open(dir, O_PATH | O_DIRECTORY);
    int fd = nat_inside_make(root, "/up/made/here/", true);
    assert_true(fd >= 0);
    close(fd);
    mu_auto_free char *made = mu_xasprintf("%s/made/here", dir);
    assert_int_equal(access(made, F_OK), 0);
    /* So is the missing target of a link. */
    link_in(dir, "relative", "up/also/missing");
    close(nat_inside_make(root, "/dangling/below", false));
    close(nat_inside_make(root, "/relative", true));
    struct stat st;
    assert_int_equal(fstatat(root, "no/such/place/below", &st, 0), 0);
    assert_true(S_ISREG(st.st_mode));
    assert_int_equal(fstatat(root, "also/missing", &st, 0), 0);
    assert_true(S_ISDIR(st.st_mode));
    /* A file replaces a link. */
    link_in(dir, "etc/hosts", made);
    fd = nat_inside_create(root, "/etc", "hosts");
    assert_true(fd >= 0);
    close(fd);
    close(root);
}

static void path_walk_for_old_kernels_finds_the_same_files_as_openat2(void **state)
{
    static const char *const paths[] = {
        "/",       "a",          "/a//b/./c", "/a/../a/b/..", "/..",
        "/up/a/b", "/a/top/a/b", "/a/rel",    "/none",        "/a/none/c",
        "/loop",   "/a/b/c",     "/a/b/c/d",  "/a/b/../b",
    };
    const char *dir = *state;
    sub_dir(dir, "a");
    sub_dir(dir, "a/b");
    put(dir, "a/b/c", "");
    link_in(dir, "up", "../../../..");
    link_in(dir, "a/top", "/");
    link_in(dir, "a/rel", "../a/b/c");
    link_in(dir, "loop", "loop");
    int root = open(dir, O_PATH | O_DIRECTORY);
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
        struct stat one = {0}, other = {0};
        int fd = nat_inside_open(root, paths[i]);
        int err = fd < 0 ? errno : 0;
        int walked = nat_inside_walk(root, paths[i]);
        assert_int_equal(walked < 0 ? errno : 0, err);
        if (fd >= 0) {
            assert_int_equal(fstat(fd, &one), 0);
            assert_int_equal(fstat(walked, &other), 0);
            assert_int_equal(one.st_ino, other.st_ino);
            close(fd);
            close(walked);
        }
    }
    close(root);
}

struct swapper {
    int root;
    atomic_bool is_over;
};

/* Exchange the directory `dev` and the link `link`, again and again. */
static void keep_swapping(void *arg)
{
    struct swapper *s = arg;
    while (!atomic_load(&s->is_over)) {
        (void)renameat2(s->root, "dev", s->root, "link", RENAME_EXCHANGE);
    }
}

/* siblings.c opens /dev/shm of a running container, which may change its files at the
 * same time. */
static void
path_walk_for_old_kernels_stays_inside_the_root_while_files_change(void **state)
{
    const char *dir = *state;
    sub_dir(dir, "outside");
    sub_dir(dir, "outside/shm");
    sub_dir(dir, "root");
    sub_dir(dir, "root/dev");
    sub_dir(dir, "root/dev/shm");
    link_in(dir, "root/link", "../outside");
    mu_auto_free char *root = mu_xasprintf("%s/root", dir);
    struct swapper s = {.root = open(root, O_PATH | O_DIRECTORY)};
    struct stat outside;
    assert_int_equal(fstatat(s.root, "../outside/shm", &outside, 0), 0);
    uv_thread_t thread;
    assert_int_equal(uv_thread_create(&thread, keep_swapping, &s), 0);
    bool has_left = false;
    for (int i = 0; i < 50000 && !has_left; i++) {
        struct stat st;
        int fd = nat_inside_walk(s.root, "/dev/shm");
        if (fd >= 0) {
            has_left = fstat(fd, &st) == 0 && st.st_ino == outside.st_ino;
            close(fd);
        }
    }
    atomic_store(&s.is_over, true);
    assert_int_equal(uv_thread_join(&thread), 0);
    close(s.root);
    assert_false(has_left);
}

static void trees_of_any_depth_are_removed(void **state)
{
    const char *dir = *state;
    sub_dir(dir, "tree");
    sub_dir(dir, "kept");
    put(dir, "kept/file", "");
    mu_auto_free char *top = mu_xasprintf("%s/tree", dir);
    link_in(top, "link", "../kept");
    int at = open(top, O_RDONLY | O_DIRECTORY);
    for (int i = 0; i < 300; i++) {
        /* 300 of these names form a path that is longer than PATH_MAX. */
        static const char name[] = "a-long-name-of-a-directory";
        assert_int_equal(mkdirat(at, name, 0755), 0);
        int next = openat(at, name, O_RDONLY | O_DIRECTORY);
        assert_true(next >= 0);
        close(at);
        at = next;
    }
    /* plug_tree_remove() itself uses such names. */
    assert_int_equal(mkdirat(at, "muster-removes-3", 0755), 0);
    put(top, "muster-removes-5", "");
    close(at);
    int parent = open(dir, O_RDONLY | O_DIRECTORY);
    assert_int_equal(plug_tree_remove(parent, "tree", NULL, NULL), 0);
    assert_int_equal(access(top, F_OK), -1);
    assert_int_equal(plug_tree_remove(parent, "tree", NULL, NULL),
                     0); /* it is already gone */
    assert_int_equal(faccessat(parent, "kept/file", F_OK, 0), 0);
    close(parent);
}

#define DIR_TEST(f) cmocka_unit_test_setup_teardown(f, make_dir, remove_dir)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(command_comes_from_the_task_or_the_image),
        DIR_TEST(user_is_found_in_the_image),
        DIR_TEST(links_of_the_image_do_not_lead_to_the_host),
        DIR_TEST(path_walk_for_old_kernels_finds_the_same_files_as_openat2),
        DIR_TEST(path_walk_for_old_kernels_stays_inside_the_root_while_files_change),
        DIR_TEST(trees_of_any_depth_are_removed),
    };
    return cmocka_run_group_tests_name("native rootfs", tests, NULL, NULL);
}
