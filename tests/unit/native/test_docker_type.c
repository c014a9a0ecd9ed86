/* The parts of the type DOCKER that the comparison with a real engine cannot reach:
 * crashes while a volume is seeded, and device rules with cgroup v2. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "helper/devices.h"
#include "helper/procs.h"
#include "helper/seed.h"
#include "kit/alloc.h"
#include "kit/tree.h"

struct seed_dirs {
    char top[64];
    int image, volume;
};

static void write_text(int dir, const char *name, const char *text)
{
    int fd = openat(dir, name, O_WRONLY | O_CREAT | O_EXCL, 0640);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    close(fd);
}

static struct stat stat_of(int dir, const char *name)
{
    struct stat st = {0};
    (void)fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW); /* missing: the mode is 0 */
    return st;
}

static int make_dirs(void **state)
{
    struct seed_dirs *d = PLUG_NEW(struct seed_dirs);
    snprintf(d->top, sizeof(d->top), "/tmp/muster-seed-XXXXXX");
    assert_non_null(mkdtemp(d->top));
    int top = open(d->top, O_RDONLY);
    assert_int_equal(mkdirat(top, "image", 0750) | mkdirat(top, "volume", 0700), 0);
    d->image = openat(top, "image", O_RDONLY);
    d->volume = openat(top, "volume", O_RDONLY);
    close(top);
    assert_int_equal(mkdirat(d->image, "below", 0700), 0);
    write_text(d->image, "below/file", "whole");
    assert_int_equal(
        fchownat(d->image, "below/file", 70, 71, 0) | fchown(d->image, 72, 73), 0);
    assert_int_equal(linkat(d->image, "below/file", d->image, "second", 0), 0);
    assert_int_equal(symlinkat("/etc/passwd", d->image, "link"), 0);
    assert_int_equal(mknodat(d->image, "disk", S_IFBLK | 0666, makedev(7, 0)), 0);
    *state = d;
    return 0;
}

static int remove_dirs(void **state)
{
    struct seed_dirs *d = *state;
    close(d->image);
    close(d->volume);
    int rc = plug_tree_remove(AT_FDCWD, d->top, NULL, NULL);
    free(d);
    return rc;
}

static void an_empty_volume_gets_the_files_but_no_devices(void **state)
{
    const struct seed_dirs *d = *state;
    assert_int_equal(nat_seed(d->image, d->volume, false), 1);
    struct stat file = stat_of(d->volume, "below/file"), top = stat_of(d->volume, ".");
    assert_true(file.st_size == 5 && file.st_uid == 70 && file.st_gid == 71);
    assert_int_equal(file.st_mode, S_IFREG | 0640);
    assert_true(top.st_uid == 72 && top.st_gid == 73 && top.st_mode == (S_IFDIR | 0750));
    assert_int_equal(stat_of(d->volume, "second").st_ino, file.st_ino);
    assert_true(S_ISLNK(stat_of(d->volume, "link").st_mode));
    assert_int_equal(stat_of(d->volume, "disk").st_mode, 0);
}

static void interrupted_moves_are_finished(void **state)
{
    const struct seed_dirs *d = *state;
    assert_int_equal(mkdirat(d->volume, ".muster-seeded", 0700), 0);
    write_text(d->volume, ".muster-seeded/second", "waits");
    write_text(d->volume, "first", "has moved");
    assert_int_equal(nat_seed(d->image, d->volume, false), 0);
    assert_int_equal(stat_of(d->volume, "first").st_size, 9);
    assert_int_equal(stat_of(d->volume, "second").st_size, 5);
    assert_int_equal(stat_of(d->volume, ".muster-seeded").st_mode, 0);
}

static void a_volume_with_data_stays_as_it_is(void **state)
{
    const struct seed_dirs *d = *state;
    write_text(d->volume, ".hidden", "data");
    assert_int_equal(nat_seed(d->image, d->volume, false), 0);
    assert_int_equal(stat_of(d->volume, "below").st_mode, 0);
    assert_int_equal(stat_of(d->volume, ".").st_uid, 0);
}

static void a_copy_that_was_cut_off_begins_again(void **state)
{
    const struct seed_dirs *d = *state;
    assert_int_equal(mkdirat(d->volume, ".muster-seeding", 0700), 0);
    write_text(d->volume, ".muster-seeding/second", "wh");
    assert_int_equal(nat_seed(d->image, d->volume, false), 1);
    assert_int_equal(stat_of(d->volume, "second").st_size, 5);
    assert_int_equal(stat_of(d->volume, ".muster-seeding").st_mode, 0);
}

/* Return the errno of an open() by a process in the group. */
static int open_in_group(const char *group, const char *device, int flags)
{
    pid_t pid = fork();
    if (pid == 0) {
        mu_auto_free char *members = plug_format("%s/cgroup.procs", group);
        _exit(nat_write_file(members, "0") < 0 ? 255
              : open(device, flags) < 0        ? errno
                                               : 0);
    }
    int status;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return WEXITSTATUS(status);
}

static void cgroup_v2_allows_only_standard_and_given_devices(void **state)
{
    const struct seed_dirs *d = *state;
    bool is_hybrid = access("/sys/fs/cgroup/unified/cgroup.procs", F_OK) == 0;
    mu_auto_free char *group = plug_format(
        "/sys/fs/cgroup%s%s", is_hybrid ? "/unified" : "", strrchr(d->top, '/'));
    mu_auto_free char *disk = plug_format("%s/image/disk", d->top);
    const uint8_t flags = NAT_CGROUP_V2 | NAT_CGROUP_DEVICES, only_reading = 2;
    struct nat_out out = {0};
    struct nat_frame frame;
    struct nat_spec spec;
    struct nat_fault fault;
    nat_out_begin(&out, NAT_SPEC);
    nat_out_pair(&out, NAT_KEY_CGROUP, &flags, group, NULL);
    nat_out_pair(&out, NAT_KEY_DEVICE, &only_reading, "/dev/kmsg", "/dev/log");
    assert_true(nat_out_end(&out) && nat_frame_take(out.data, out.len, &frame) > 0);
    assert_int_equal(nat_spec_decode(&frame, &spec, &fault), 0);
    assert_int_equal(mkdir(group, 0755), 0);
    int before = open_in_group(group, "/dev/kmsg", O_WRONLY);
    int rc = nat_devices_restrict(&spec, &fault);
    const int found[] = {open_in_group(group, "/dev/null", O_RDWR),
                         open_in_group(group, "/dev/kmsg", O_RDONLY),
                         open_in_group(group, "/dev/kmsg", O_WRONLY),
                         open_in_group(group, disk, O_RDONLY)};
    assert_int_equal(rmdir(group), 0);
    assert_true(before == 0 && rc == 0);
    assert_true(found[0] == 0 && found[1] == 0 && found[2] == EPERM);
    assert_true(found[3] == EPERM || found[3] == EACCES); /* /tmp may have nodev */
    nat_spec_release(&spec);
    nat_out_release(&out);
}

#define IN_DIRS(test) cmocka_unit_test_setup_teardown(test, make_dirs, remove_dirs)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_DIRS(an_empty_volume_gets_the_files_but_no_devices),
        IN_DIRS(a_volume_with_data_stays_as_it_is),
        IN_DIRS(a_copy_that_was_cut_off_begins_again),
        IN_DIRS(interrupted_moves_are_finished),
        IN_DIRS(cgroup_v2_allows_only_standard_and_given_devices),
    };
    return geteuid() != 0 ? 77 : cmocka_run_group_tests(tests, NULL, NULL);
}
