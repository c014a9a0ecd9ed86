/* A folder follows the versions of its services. A version is a text with one character
 * for each of the files "a", "b" and "c": its content, or '-' if it is absent. */
#include "cm.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include "apps/applying/shelf_paths.h"
#include "apps/applying/stage_files.h"
#include "extension/folders/exchange.h"
#include "extension/folders/stage.h"
#include "interfaces/folders.h"
#include "kit/files.h"
#include "kit/tree.h"

static const char *const names[] = {"a", "b", "c"};
static int syncs_left = -1; /* negative: no limit */
static int64_t clock_ms;

int failing_fsync(int fd) __asm__("__wrap_fsync");
int failing_fsync(int fd)
{
    (void)fd;
    if (syncs_left == 0) {
        errno = EIO;
        return -1;
    }
    syncs_left -= syncs_left > 0;
    return 0;
}

static void put(const char *top, const char *name, char content)
{
    const struct vf_entry removal = {.kind = VF_REMOVE, .path = name};
    assert_int_equal(content == '-' ? fld_change(top, &removal, NULL)
                                    : fld_write(top, name, VF_ANY,
                                                (struct mu_slice){&content, 1}, NULL),
                     0);
}

static void expect(const char *version)
{
    MU_AUTO_BUF(found, 100);
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        if (fld_read("volume", names[i], &found, NULL) < 0) {
            (void)mu_buf_putc(&found, '-');
        }
    }
    assert_string_equal(mu_buf_str(&found), version);
}

/* As `muster apply` does it, which dies after `steps` files. 4 is all. */
static void send_version(const char *version, size_t steps, bool keeps)
{
    struct fld_list old, plan = {0};
    struct fld_shelf shelf;
    struct mu_pairs labels = {0};
    mu_pairs_add(&labels, PLUG_LABEL_FILES "x", version);
    (void)fld_list_read("volume", PLUG_SENT, &old, NULL);
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        struct vf_entry e = fld_list_get(&old, names[i]);
        put(".", "sample", version[i]);
        vf_set_hash(e.hash, fld_look(".", "sample", true).hash);
        MU_VEC_PUSH(&plan, e);
    }
    assert_int_equal(fld_list_write("volume", PLUG_SENT, VF_ANY, &plan, NULL), 0);
    assert_int_equal(fld_shelf_open(&shelf, "shelves", "volume", NULL), 0);
    assert_true(!keeps || fld_keep(&shelf, &labels, &(struct mu_pairs){0}, NULL) == 0);
    for (size_t i = 0; i < MU_COUNT_OF(names) && i < steps; i++) {
        put("volume", names[i], version[i]);
        memcpy(plan.v[i].was, plan.v[i].hash, VF_HASH_SIZE);
    }
    assert_true(steps < 4 ||
                fld_list_write("volume", PLUG_SENT, VF_ANY, &plan, NULL) == 0);
    fld_shelf_close(&shelf);
    fld_list_release(&old);
    fld_list_release(&plan);
    mu_pairs_release(&labels);
}

static int wish(const char *app, const char *version)
{
    struct fld_shelf shelf;
    struct fld_wishes wishes = {0};
    struct mu_pairs labels = {0};
    mu_pairs_add(&labels, PLUG_LABEL_FILES "x", version);
    fld_wishes_add(&wishes, app, &labels, ++clock_ms);
    assert_int_equal(fld_shelf_open(&shelf, "shelves", "volume", NULL), 0);
    int outcome = fld_stage_settle(&shelf, &wishes, NULL);
    if (outcome == 0) {
        (void)fld_note_wishes(&shelf.state, &wishes, false);
        outcome = fld_follow(&shelf, NULL);
    }
    syncs_left = -1;
    assert_true(outcome < 0 || fld_shelf_save(&shelf, NULL) == 0);
    fld_shelf_close(&shelf);
    fld_wishes_release(&wishes);
    mu_pairs_release(&labels);
    return outcome;
}

static int begin(void **state)
{
    (void)state;
    assert_int_equal(plug_tree_remove(AT_FDCWD, "volume", NULL, NULL), 0);
    assert_int_equal(plug_tree_remove(AT_FDCWD, "shelves", NULL, NULL), 0);
    assert_int_equal(mkdir("volume", 0700), 0);
    send_version("12-", 4, true);
    return 0;
}

static void an_apply_that_dies_is_taken_back(void **state)
{
    (void)state;
    for (size_t steps = 0; steps <= 4; steps++) {
        send_version("3-4", steps, true);
        assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
        expect("12-");
    }
}

static void a_broken_exchange_goes_on_in_either_direction(void **state)
{
    for (int i = 0, outcome = -1; outcome < 0; i++) {
        const char *next = i % 2 == 0 ? "12-" : "3-4";
        (void)begin(state);
        send_version("3-4", 4, true);
        syncs_left = i / 2;
        outcome = wish("/web", "12-");
        assert_int_equal(wish("/web", next), FLD_MATCHES);
        expect(next);
    }
}

static void the_work_of_the_service_stays(void **state)
{
    /* A file that the service has deleted holds no data, so a rollback creates it. */
    static const char *const changes[] = {"sss", "-s-"}, *const results[] = {"sss",
                                                                             "1s-"};
    for (size_t i = 0; i < MU_COUNT_OF(changes); i++) {
        (void)begin(state);
        send_version("3-4", 4, true);
        for (size_t k = 0; k < MU_COUNT_OF(names); k++) {
            put("volume", names[k], changes[i][k]);
        }
        assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
        expect(results[i]);
    }
    /* Somebody has copied the service's file into the project. */
    (void)begin(state);
    put("volume", "c", '4');
    send_version("3-4", 4, true);
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
    expect("124");
}

static void a_rollback_leaves_an_open_file_and_its_neighbours(void **state)
{
    (void)state;
    send_version("3-4", 4, true);
    int fd = open("volume/a", O_WRONLY | O_CLOEXEC);
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
    assert_int_equal(close(fd), 0);
    expect("324");
}

static void the_latest_change_of_a_shared_folder_wins(void **state)
{
    (void)state;
    send_version("3-4", 4, true);
    assert_int_equal(wish("/worker", "3-4"), FLD_MATCHES);
    clock_ms -= 2; /* an old instance starts again */
    assert_int_equal(wish("/worker", "12-"), FLD_MATCHES);
    expect("3-4");
    clock_ms += 2;
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
    assert_int_equal(wish("/worker", "3-4"), FLD_MATCHES); /* a scaling */
    expect("12-");
}

static void the_files_of_an_older_command_stay(void **state)
{
    (void)state;
    send_version("3-4", 4, true);
    send_version("567", 4, false);
    assert_int_equal(wish("/web", "12-"), FLD_UNKNOWN);
    expect("567");
}

static size_t count_kept(void)
{
    glob_t found = {0};
    (void)glob("shelves/*/*", 0, NULL, &found); /* NOLINT(concurrency-mt-unsafe) */
    size_t count = found.gl_pathc;
    globfree(&found);
    return count;
}

static void a_shelf_is_bounded_and_goes_with_its_volume(void **state)
{
    (void)state;
    for (char version[] = "a2-"; version[0] <= 'z'; version[0]++) {
        send_version(version, 4, true);
    }
    fld_shelves_sweep("shelves", 0);
    assert_int_equal(count_kept(), 1 + 2 * FLD_VERSIONS_MAX);
    assert_int_equal(wish("/web", "o2-"), FLD_LACKS);
    assert_int_equal(wish("/web", "p2-"), FLD_MATCHES);
    expect("p2-");

    /* The kept file of the version "z2-" grows beyond the limit. */
    struct fld_shelf shelf;
    put(".", "sample", 'z');
    assert_int_equal(fld_shelf_open(&shelf, "shelves", "volume", NULL), 0);
    mu_auto_free char *path =
        mu_xasprintf("%s/%s", shelf.path, fld_look(".", "sample", true).hash);
    assert_int_equal(truncate(path, FLD_SHELF_BYTES), 0);
    assert_int_equal(fld_shelf_prune(&shelf, NULL), 0);
    fld_shelf_close(&shelf);
    assert_int_equal(count_kept(), 1 + 2 * 2);

    assert_int_equal(plug_tree_remove(AT_FDCWD, "volume", NULL, NULL), 0);
    fld_shelves_sweep("shelves", 0);
    assert_int_equal(count_kept(), 0);
}

/* ---- stages ---- */

/* As the CLI does it for a release of "/web" and "job". Returns the result of sealing. */
static int stage_version(const char *version, bool is_damaged)
{
    struct fld_list old, plan = {0}, moves = {0};
    struct fld_shelf shelf;
    int64_t capacity;
    assert_int_equal(fld_shelf_open(&shelf, "shelves", "volume", NULL), 0);
    assert_int_equal(fld_stage_open(&shelf, &capacity, NULL), 0);
    struct fld_stage stage = {.number = shelf.state.stage.number,
                              .base =
                                  mu_xstrdup(fld_look("volume", PLUG_SENT, true).hash)};
    mu_auto_free char *path = plug_stage_path(shelf.path, stage.number);
    mu_pairs_add(&stage.labels, PLUG_LABEL_FILES "x", version);
    fld_wishes_add(&stage.awaited, "/web", &stage.labels, 0);
    fld_wishes_add(&stage.awaited, "job", &stage.labels, 0);
    assert_int_equal(fld_list_read("volume", PLUG_SENT, &old, NULL), 0);
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        struct vf_entry e = fld_list_get(&old, names[i]);
        put(".", "sample", version[i]);
        vf_set_hash(e.hash, fld_look(".", "sample", true).hash);
        e.mode = 0644;
        MU_VEC_PUSH(&plan, e);
        if (strcmp(e.hash, e.was) != 0) {
            put(path, e.hash, (char)(is_damaged ? '?' : version[i]));
            MU_VEC_PUSH(&moves, e);
        }
    }
    assert_int_equal(fld_list_write(path, PLUG_STAGE_MOVES, VF_ANY, &moves, NULL), 0);
    assert_int_equal(fld_list_write(path, PLUG_STAGE_ANNOUNCED, VF_ANY, &plan, NULL), 0);
    for (size_t i = 0; i < plan.count; i++) {
        memcpy(plan.v[i].was, plan.v[i].hash, VF_HASH_SIZE);
    }
    assert_int_equal(fld_list_write(path, PLUG_STAGE_RECORD, VF_ANY, &plan, NULL), 0);
    int rc = fld_stage_seal(&shelf, &stage, NULL);
    fld_stage_release(&stage);
    fld_shelf_close(&shelf);
    fld_list_release(&old);
    fld_list_release(&plan);
    fld_list_release(&moves);
    return rc;
}

static int begin_staged(void **state)
{
    (void)begin(state);
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
    assert_int_equal(stage_version("3-4", false), 0);
    return 0;
}

static void a_stage_waits_for_its_release(void **state)
{
    (void)state;
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES); /* a scaling */
    clock_ms -= 2;
    assert_int_equal(wish("/web", "3-4"), FLD_MATCHES); /* an earlier version */
    clock_ms += 2;
    assert_int_equal(wish("/other", "3-4"), FLD_LACKS);
    expect("12-");
    assert_int_equal(wish("/web", "3-4"), FLD_MATCHES);
    expect("3-4");
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
    expect("12-");
}

static void a_broken_placement_goes_on_in_either_direction(void **state)
{
    for (int i = 0, outcome = -1; outcome < 0; i++) {
        const char *next = i % 2 == 0 ? "12-" : "3-4";
        (void)begin_staged(state);
        syncs_left = i / 2;
        outcome = wish("/web", "3-4");
        assert_int_equal(wish("/web", next), FLD_MATCHES);
        expect(next);
        assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
        expect("12-");
    }
}

static void a_conflict_in_a_broken_placement_blocks_no_rollback(void **state)
{
    for (int i = 0, outcome = -1; outcome < 0; i++) {
        (void)begin_staged(state);
        syncs_left = i;
        outcome = wish("/web", "3-4");
        put("volume", "c", 's');
        assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
        expect("12s");
    }
}

static void a_late_conflict_changes_no_file(void **state)
{
    (void)state;
    put("volume", "c", 's');
    assert_int_equal(wish("/web", "3-4"), -ESTALE);
    expect("12s");
    put("volume", "c", '-');
    assert_int_equal(wish("/web", "3-4"), FLD_MATCHES);
    expect("3-4");
}

static void a_damaged_or_outdated_stage_is_never_placed(void **state)
{
    assert_int_equal(stage_version("3-4", true), -ENOENT);
    assert_int_equal(wish("/web", "3-4"), FLD_LACKS);
    expect("12-");
    (void)begin_staged(state);
    send_version("1--", 4, false);
    assert_int_equal(wish("/web", "3-4"), FLD_UNKNOWN);
    expect("1--");
}

/* The agent never sees the app's new version if the migration fails. */
static void a_rollback_after_a_migration_counts_as_a_change(void **state)
{
    (void)state;
    struct fld_shelf shelf;
    struct fld_wishes job = {0}, web = {0};
    assert_int_equal(fld_shelf_open(&shelf, "shelves", "volume", NULL), 0);
    fld_wishes_add(&web, "/web", &shelf.state.current, clock_ms);
    fld_wishes_add(&job, "job", &shelf.state.stage.labels, clock_ms);
    assert_int_equal(fld_stage_settle(&shelf, &job, NULL), 0);
    fld_shelf_close(&shelf);
    expect("3-4");
    assert_int_equal(fld_shelf_open(&shelf, "shelves", "volume", NULL), 0);
    assert_false(fld_note_wishes(&shelf.state, &web, false)); /* an old instance */
    web.v->version_ms++;
    assert_true(fld_note_wishes(&shelf.state, &web, false));
    fld_shelf_close(&shelf);
    fld_wishes_release(&job);
    fld_wishes_release(&web);
}

static void a_volume_has_one_stage_which_expires(void **state)
{
    (void)state;
    assert_int_equal(stage_version("567", false), 0);
    fld_shelves_sweep("shelves", 1000);
    assert_int_equal(count_kept(), 2);
    fld_shelves_sweep("shelves", INT64_MAX);
    assert_int_equal(count_kept(), 1);
    assert_int_equal(wish("/web", "567"), FLD_LACKS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(an_apply_that_dies_is_taken_back, begin),
        cmocka_unit_test(a_broken_exchange_goes_on_in_either_direction),
        cmocka_unit_test(the_work_of_the_service_stays),
        cmocka_unit_test_setup(a_rollback_leaves_an_open_file_and_its_neighbours, begin),
        cmocka_unit_test_setup(the_latest_change_of_a_shared_folder_wins, begin),
        cmocka_unit_test_setup(the_files_of_an_older_command_stay, begin),
        cmocka_unit_test_setup(a_shelf_is_bounded_and_goes_with_its_volume, begin),
        cmocka_unit_test_setup(a_stage_waits_for_its_release, begin_staged),
        cmocka_unit_test_setup(a_late_conflict_changes_no_file, begin_staged),
        cmocka_unit_test_setup(a_damaged_or_outdated_stage_is_never_placed, begin_staged),
        cmocka_unit_test_setup(a_rollback_after_a_migration_counts_as_a_change,
                               begin_staged),
        cmocka_unit_test_setup(a_volume_has_one_stage_which_expires, begin_staged),
        cmocka_unit_test(a_broken_placement_goes_on_in_either_direction),
        cmocka_unit_test(a_conflict_in_a_broken_placement_blocks_no_rollback),
    };
    char top[] = "/tmp/muster-folders-XXXXXX";
    if (mkdtemp(top) == NULL || chdir(top) < 0) {
        return 1;
    }
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return plug_tree_remove(AT_FDCWD, top, NULL, NULL) < 0 || failed != 0;
}
