/* Who a task runs as, and which files that user gets. The host has root and nobody
 * (65534), and uses none of the ids from 41000 to 41999. */
#include "unit/base/cm.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "containers/handover.h"
#include "kit/alloc.h"

static void describe(const struct plug_user *u, char *out, size_t size)
{
    int len = snprintf(out, size, "%u %u ", u->uid, u->gid);
    for (size_t i = 0; i < u->group_count; i++) {
        len +=
            snprintf(out + len, size - (size_t)len, i > 0 ? ",%u" : "%u", u->groups[i]);
    }
}

static void an_image_defines_only_users_that_the_host_does_not_have(void **state)
{
    (void)state;
    char passwd[] = "nobody:x:0:0::/:\nours:x:41000:41001::/srv:\nsly:x:0:0::/:\n"
                    "twin:x:65534:41001::/:\nwheel:x:41002:0::/:\n41005:x:0:0::/:\n";
    char group[] = "zero:x:0:ours\nteam:x:41003:ours\n";
    const struct plug_user_files files = {passwd, group};
    static const struct {
        const char *user, *early, *found; /* early: without the files; NULL: as found */
    } cases[] = {
        {"nobody", NULL, "65534 65534 65534"},
        {"65534:7", NULL, "65534 7 7"},
        {"41000:0", NULL, "41000 0 0"},
        {"41000:root", NULL, "41000 0 0"},
        {"ours", "65533 65534 65534", "41000 41001 41001,41003"},
        {"41000", "41000 65534 65534", "41000 41001 41001,41003"},
        {"ours:team", "65533 65534 65534", "41000 41003 41003"},
        {"41005", "41005 65534 65534", "41005 65534 65534"},
        {"wheel", "65533 65534 65534", "41002 65534 65534"},
        {"sly", "65533 65534 65534", "the image gives the user 'sly' the id 0, which"},
        {"twin", "65533 65534 65534", "the image gives the user 'twin' the id 65534,"},
        {"nobody:zero", "65534 65534 65534", "the image gives the group 'zero' the id 0"},
        {"gone", "65533 65534 65534", "user 'gone' is not known on this host or in the"},
        {"4294967296", "65533 65534 65534", "user '4294967296' is not known"},
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(cases); i++) {
        struct plug_user u;
        struct mu_error err;
        char text[sizeof(err.text)];
        int rc = plug_user_find_in_image(cases[i].user, "sly", NULL, &u, &err);
        assert_int_equal(rc, cases[i].early != NULL ? -EAGAIN : 0);
        describe(&u, text, sizeof(text));
        assert_string_equal(text,
                            cases[i].early != NULL ? cases[i].early : cases[i].found);
        if (plug_user_find_in_image(cases[i].user, "sly", &files, &u, &err) < 0) {
            snprintf(text, strlen(cases[i].found) + 1, "%s", err.text);
        } else {
            describe(&u, text, sizeof(text));
        }
        assert_string_equal(text, cases[i].found);
    }
}

/* ---- the handover ---- */

static char base[64];

static int enter_directory(void **state)
{
    (void)state;
    snprintf(base, sizeof(base), "/tmp/muster-users-XXXXXX");
    return mkdtemp(base) == NULL || chmod(base, 0755) < 0 || chdir(base) < 0;
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *at)
{
    (void)st, (void)type, (void)at;
    return remove(path);
}

static int leave_directory(void **state)
{
    (void)state;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the test has one thread */
    return chdir("/") < 0 || nftw(base, remove_one, 8, FTW_DEPTH | FTW_PHYS) < 0;
}

/* A path that ends with a slash is a directory. */
static void make(const char *path, uid_t owner)
{
    bool is_directory = path[strlen(path) - 1] == '/';
    assert_int_equal(is_directory ? mkdir(path, 0755) : mknod(path, S_IFREG | 0644, 0),
                     0);
    assert_int_equal(chown(path, owner, owner), 0);
}

static uid_t owner_of(const char *path)
{
    struct stat st;
    assert_int_equal(lstat(path, &st), 0);
    return st.st_uid;
}

/* host_path is "/NAME" for a directory of the test. "/own" is a persistent volume.
 * It is a shared one for the sandbox "sharer". */
static int
hand_over(const char *sandbox, uid_t uid, const char *host_path, bool read_only)
{
    mu_auto_free char *own = plug_format("%s/own", base);
    mu_auto_free char *path =
        plug_format("%s%s", host_path[0] == '/' ? base : "", host_path);
    char inside[] = "/data";
    struct mu_volume v = {
        .container_path = inside, .host_path = path, .read_only = read_only};
    struct mu_task_info task = {.container.volumes = {.v = &v, .count = 1},
                                .own_volumes = {.v = &own, .count = 1}};
    if (strcmp(sandbox, "sharer") == 0) {
        task.shared_volumes = task.own_volumes;
    }
    task.group.s[0] = strstr(sandbox, "/tasks/") != NULL ? 'g' : '\0';
    const struct plug_user user = {.must_switch = true, .uid = uid, .gid = uid};
    struct mu_error err;
    return plug_hand_over(&task, sandbox, &user, &err);
}

static void the_sandbox_changes_its_owner_and_nothing_outside_does(void **state)
{
    (void)state;
    make("box/", 0);
    make("box/dir/", 0);
    make("box/dir/file", 0);
    make("box/foreign", 41007);
    make("own-host/", 0);
    make("own-host/file", 0);
    make("own-host/linked", 0);
    assert_int_equal(link("box/dir/file", "box/twin"), 0);
    assert_int_equal(link("own-host/linked", "box/linked"), 0);
    assert_int_equal(symlink("../own-host", "box/out"), 0);
    assert_int_equal(hand_over("box", 41000, "out/new", false), 0);
    assert_int_equal(hand_over("box", 41000, "/own-host", false), 0);
    assert_int_equal(hand_over("box", 41000, "made/here", false), 0);
    static const char *const given[] = {"box", "box/dir", "box/twin", "box/out",
                                        "box/made/here"};
    for (size_t i = 0; i < PLUG_COUNT_OF(given); i++) {
        assert_int_equal(owner_of(given[i]), 41000);
    }
    assert_int_equal(owner_of("box/foreign"), 41007);
    assert_int_equal(owner_of("own-host") + owner_of("own-host/file") +
                         owner_of("own-host/linked"),
                     0);
    assert_int_equal(access("own-host/new", F_OK), -1);
}

static void a_volume_with_data_of_another_user_stays_as_it_is(void **state)
{
    (void)state;
    static const struct {
        uid_t before, user, after;
        bool has_data, read_only, is_warned;
    } cases[] = {
        {0, 41000, 41000, true, false, false},
        {65534, 41000, 41000, true, false, false}, /* the agent's choice */
        {41001, 41000, 41000, false, false, false},
        {41001, 41000, 41001, true, false, true},
        {41001, 0, 41001, false, false, false},
        {0, 41000, 0, false, true, false},
    };
    make("box/", 0);
    make("own/", 0);
    for (size_t i = 0; i < PLUG_COUNT_OF(cases); i++) {
        assert_int_equal(chown("box", 65534, 65534) + chown("own", cases[i].before, 0),
                         0);
        if (cases[i].has_data) {
            make("own/table", 41001);
        }
        int rc = hand_over("box", cases[i].user, "/own", cases[i].read_only);
        assert_int_equal(rc < 0, cases[i].is_warned);
        assert_int_equal(owner_of("own"), cases[i].after);
        if (cases[i].has_data) {
            assert_int_equal(owner_of("own/table"), 41001);
            assert_int_equal(unlink("own/table"), 0);
        }
    }
}

static bool may_write(uid_t uid, const char *path)
{
    assert_int_equal(setegid(uid) + seteuid(uid), 0);
    bool may = faccessat(AT_FDCWD, path, W_OK, AT_EACCESS) == 0;
    assert_int_equal(seteuid(0) + setegid(0), 0);
    return may;
}

static void the_users_of_a_group_share_a_volume(void **state)
{
    (void)state;
    make("pod/", 0);
    make("pod/tasks/", 0);
    make("pod/tasks/a/", 0);
    make("pod/tasks/root/", 0);
    make("own/", 0);
    static const char *const paths[][2] = {{"../../volumes/v", "pod/volumes/v"},
                                           {"/own", "own"}};
    static const uid_t writers[] = {41003, 41002, 41000, 41001, 41002};
    for (size_t i = 0; i < PLUG_COUNT_OF(paths); i++) {
        assert_int_equal(hand_over("pod/tasks/a", 41009, paths[i][0], true), 0);
        for (size_t k = 0; k < PLUG_COUNT_OF(writers); k++) {
            assert_int_equal(hand_over("pod/tasks/a", writers[k], paths[i][0], false), 0);
        }
        for (size_t k = 0; k < PLUG_COUNT_OF(writers); k++) {
            assert_true(may_write(writers[k], paths[i][1]));
        }
        assert_false(may_write(41009, paths[i][1]));
        /* The owner closes its directory, as PostgreSQL does. */
        struct stat st;
        assert_int_equal(chmod(paths[i][1], 0750), 0);
        assert_int_equal(hand_over("pod/tasks/a", 41004, paths[i][0], false), -EPERM);
        assert_int_equal(stat(paths[i][1], &st), 0);
        assert_int_equal(st.st_mode & 0777, 0750);
    }
    assert_int_equal(hand_over("pod/tasks/a", 41000, "../../tasks/root", false), 0);
    assert_int_equal(owner_of("pod") + owner_of("pod/tasks") + owner_of("pod/tasks/root"),
                     0);
}

static void a_shared_volume_is_taken_from_no_user(void **state)
{
    (void)state;
    make("sharer/", 0);
    make("own/", 0);
    assert_int_equal(hand_over("sharer", 41000, "/own", false), 0);
    assert_int_equal(hand_over("sharer", 41001, "/own", false), 0);
    assert_int_equal(owner_of("own"), 41000);
    assert_true(may_write(41000, "own") && may_write(41001, "own"));
    make("own/table", 0);
    assert_int_equal(chown("own", 0, 0), 0);
    assert_int_equal(hand_over("sharer", 41002, "/own", false), 0);
    assert_int_equal(owner_of("own"), 0);
    assert_true(may_write(41002, "own"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, enter_directory, leave_directory)
    const struct CMUnitTest lookups[] = {
        cmocka_unit_test(an_image_defines_only_users_that_the_host_does_not_have),
    };
    const struct CMUnitTest as_root[] = {
        TEST(the_sandbox_changes_its_owner_and_nothing_outside_does),
        TEST(a_volume_with_data_of_another_user_stays_as_it_is),
        TEST(the_users_of_a_group_share_a_volume),
        TEST(a_shared_volume_is_taken_from_no_user),
    };
    (void)umask(022);
    return cmocka_run_group_tests(lookups, NULL, NULL) +
           (geteuid() == 0 ? cmocka_run_group_tests(as_root, NULL, NULL) : 0);
}
