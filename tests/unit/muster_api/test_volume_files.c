/* An acknowledged change of a volume's files lasts, and no request keeps an agent busy.
 */
#include "cm.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "containers/volume_files.h"
#include "kit/alloc.h"
#include "kit/tree.h"

static ino_t synced[16];
static size_t synced_count;

int noting_fsync(int fd) __asm__("__wrap_fsync");
int noting_fsync(int fd)
{
    struct stat st;
    assert_int_equal(fstat(fd, &st), 0);
    synced[synced_count++] = st.st_ino;
    return 0;
}

static bool was_synced(const char *path)
{
    struct stat st;
    bool was = false;
    assert_int_equal(stat(path, &st), 0);
    for (size_t i = 0; i < synced_count; i++) {
        was = was || synced[i] == st.st_ino;
    }
    return was;
}

static int run(char kind, const char *path, bool is_abandoned)
{
    struct mu_buf order = {.max = 1024}, answer = {.max = 1024};
    atomic_bool flag = is_abandoned;
    vf_encode(
        &(struct vf_entry){
            .kind = kind, .mode = 0700, .uid = -1, .gid = -1, .path = path},
        &order);
    synced_count = 0;
    int rc = vf_run(".", mu_buf_str(&order), order.len, &flag, &answer, NULL);
    mu_buf_release(&order);
    mu_buf_release(&answer);
    return rc;
}

static void each_changed_directory_is_synced(void **state)
{
    (void)state;
    assert_int_equal(run(VF_DIRECTORY, "a/b/c", false), 0);
    assert_true(was_synced(".") && was_synced("a") && was_synced("a/b") &&
                was_synced("a/b/c"));
    assert_int_equal(run(VF_REMOVE, "a/b/c", false), 0);
    assert_true(was_synced("a/b"));
}

static void a_hash_ends_when_its_client_has_left(void **state)
{
    (void)state;
    assert_int_equal(run(VF_PIECE, VF_PART "1", false), 0);
    assert_int_equal(truncate(VF_PART "1", 1 << 17), 0);
    assert_int_equal(run(VF_STAT, VF_PART "1", false), 0);
    assert_int_equal(run(VF_STAT, VF_PART "1", true), -ECANCELED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_changed_directory_is_synced),
        cmocka_unit_test(a_hash_ends_when_its_client_has_left),
    };
    char top[] = "/tmp/muster-files-XXXXXX";
    if (mkdtemp(top) == NULL || chdir(top) < 0) {
        return 1;
    }
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return plug_tree_remove(AT_FDCWD, top, NULL, NULL) < 0 || failed != 0;
}
