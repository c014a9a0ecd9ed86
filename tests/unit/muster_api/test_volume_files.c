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

enum { FILES = 150 };
static ino_t synced[2 * FILES];
static size_t synced_count;
/* For each sync, the number of files of put_files() that had their names. */
static size_t named_at[2 * FILES];

static size_t count_named(void)
{
    size_t count = 0;
    for (size_t i = 0; i < FILES; i++) {
        struct stat st;
        mu_auto_free char *path = plug_format("many/%zu", i);
        count += stat(path, &st) == 0 && S_ISREG(st.st_mode);
    }
    return count;
}

int noting_fsync(int fd) __asm__("__wrap_fsync");
int noting_fsync(int fd)
{
    struct stat st;
    assert_int_equal(fstat(fd, &st), 0);
    assert_true(synced_count < PLUG_COUNT_OF(synced));
    named_at[synced_count] = count_named();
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

/* Each file holds its own path. */
static int put_files(size_t part_names, struct mu_error *err)
{
    struct mu_buf orders = {.max = 1 << 20}, answer = {.max = 1024};
    for (size_t i = 0; i < FILES; i++) {
        mu_auto_free char *path = plug_format("many/%zu", i);
        mu_auto_free char *part = plug_format(VF_PART "many-%zu", i % part_names);
        size_t len = strlen(path);
        vf_encode(
            &(struct vf_entry){.kind = VF_PIECE, .path = part, .data = path, .len = len},
            &orders);
        vf_encode(&(struct vf_entry){.kind = VF_FILE,
                                     .mode = 0400,
                                     .uid = -1,
                                     .gid = -1,
                                     .size = (int64_t)len,
                                     .path = path,
                                     .target = part},
                  &orders);
    }
    synced_count = 0;
    int rc = vf_run(".", mu_buf_str(&orders), orders.len, NULL, &answer, err);
    mu_buf_release(&orders);
    mu_buf_release(&answer);
    return rc;
}

/* The number of named files at the last sync of the path. */
static size_t named_at_sync_of(const char *path)
{
    struct stat st;
    assert_int_equal(stat(path, &st), 0);
    size_t i = synced_count;
    while (i > 0 && synced[i - 1] != st.st_ino) {
        i--;
    }
    assert_true(i > 0);
    return named_at[i - 1];
}

static void a_file_is_synced_before_it_gets_its_name_and_its_directory_after(void **state)
{
    (void)state;
    static const size_t part_names[] = {FILES, 7, 1};
    for (size_t row = 0; row < PLUG_COUNT_OF(part_names); row++) {
        assert_int_equal(mkdir("many", 0700), 0);
        assert_int_equal(put_files(part_names[row], NULL), 0);
        for (size_t i = 0; i < FILES; i++) {
            char content[32] = "";
            mu_auto_free char *path = plug_format("many/%zu", i);
            int fd = open(path, O_RDONLY | O_CLOEXEC);
            assert_true(read(fd, content, sizeof(content) - 1) > 0 && close(fd) == 0);
            assert_string_equal(content, path);
            assert_true(named_at_sync_of(path) <= i);
        }
        assert_int_equal(named_at_sync_of("many"), FILES);
        assert_true(part_names[row] < FILES || synced_count < FILES + 5);
        assert_int_equal(plug_tree_remove(AT_FDCWD, "many", NULL, NULL), 0);
    }
}

static void a_failed_file_ends_the_orders_and_leaves_no_part(void **state)
{
    (void)state;
    for (size_t blocked = 0; blocked < FILES; blocked += 21) {
        struct mu_error err;
        mu_auto_free char *path = plug_format("many/%zu", blocked);
        assert_true(mkdir("many", 0700) == 0 && mkdir(path, 0700) == 0);
        assert_int_equal(put_files(FILES, &err), -EISDIR);
        assert_non_null(strstr(err.text, path));
        assert_int_equal(count_named(), blocked);
        assert_int_equal(named_at_sync_of("many"), blocked);
        for (size_t i = 0; i < FILES; i++) {
            mu_auto_free char *part = plug_format(VF_PART "many-%zu", i);
            assert_int_equal(access(part, F_OK), -1);
        }
        assert_int_equal(plug_tree_remove(AT_FDCWD, "many", NULL, NULL), 0);
    }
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
        cmocka_unit_test(
            a_file_is_synced_before_it_gets_its_name_and_its_directory_after),
        cmocka_unit_test(a_failed_file_ends_the_orders_and_leaves_no_part),
        cmocka_unit_test(a_hash_ends_when_its_client_has_left),
    };
    char top[] = "/tmp/muster-files-XXXXXX";
    if (mkdtemp(top) == NULL || chdir(top) < 0) {
        return 1;
    }
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return plug_tree_remove(AT_FDCWD, top, NULL, NULL) < 0 || failed != 0;
}
