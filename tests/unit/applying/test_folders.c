/* A volume follows the versions of its services. A version is a text with one character
 * for each of the files "a", "b" and "d/c": its content, or '-' if it is absent. A
 * capital letter is a file that git does not track. */
#include "cm.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "apps/applying/shelf_paths.h"
#include "apps/mounts/manifest.h"
#include "extension/folders/follow.h"
#include "extension/folders/migration.h"
#include "interfaces/folders.h"
#include "kit/tree.h"

#define LABEL PLUG_LABEL_FILES "x"

static const char *const names[] = {"a", "b", "d/c"};
static int syncs_left = -1; /* negative: no limit */
static int64_t clock_ms;
static int home;
static char volume[64];
static const char *shelves = "shelves";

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

static void put_bytes(const char *top, const char *name, const struct mu_buf *bytes)
{
    assert_int_equal(fld_write(top, name, VF_ANY, bytes, NULL), 0);
}

static void put(const char *top, const char *name, char content)
{
    MU_AUTO_BUF(bytes, 100);
    (void)mu_buf_putc(&bytes, content);
    if (content == '-') {
        (void)fld_change(top, &(struct vf_entry){.kind = VF_REMOVE, .path = name}, NULL);
    } else {
        put_bytes(top, name, &bytes);
    }
}

static const char *files(void)
{
    static char text[MU_COUNT_OF(names) + 1];
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        MU_AUTO_BUF(found, 100);
        text[i] =
            fld_read(volume, names[i], &found, NULL) < 0 ? '-' : mu_buf_str(&found)[0];
    }
    return text;
}

#define expect(version) assert_string_equal(files(), version)

static struct vf_entry entry_of(size_t index, char content)
{
    struct vf_entry e = {.kind = VF_FILE,
                         .mode = 0644,
                         .uid = getuid(),
                         .gid = getgid(),
                         .size = 1,
                         .path = names[index],
                         .is_text = true,
                         .is_tracked = !isupper(content)};
    vf_format_hash(e.hash, vf_hash_more(VF_FILE, &content, 1));
    vf_set_hash(e.was, e.hash);
    return e;
}

static int settle(struct fld_shelf *shelf, struct fld_version *upload)
{
    struct mu_error err = {0};
    int outcome = fld_follow(shelf, upload, &err);
    /* After a failed sync, the agent has died. */
    if (syncs_left != 0) {
        syncs_left = -1;
        assert_int_equal(fld_shelf_save(shelf, NULL), 0);
    }
    syncs_left = -1;
    fld_shelf_close(shelf);
    return outcome;
}

struct how {
    bool fills, is_damaged;
    const char *overwritten;
};

/* As the CLI does it. It sends only the files that differ from the volume's. */
static int upload_with(const char *version, struct how how)
{
    struct fld_shelf shelf;
    struct merge_entries all = {0};
    int64_t capacity;
    MU_AUTO_BUF(pack, 100);
    MU_AUTO_BUF(manifest, 10000);
    assert_int_equal(fld_shelf_open(&shelf, shelves, volume, NULL), 0);
    assert_int_equal(fld_shelf_begin_upload(&shelf, &capacity, NULL), 0);
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        struct vf_entry e = entry_of(i, version[i]);
        e.is_fill = how.fills && !e.is_tracked;
        if (version[i] != '-' && files()[i] != version[i]) {
            e.time_s = shelf.state.upload;
            e.offset = (int64_t)pack.len;
            (void)mu_buf_putc(&pack, how.is_damaged ? '?' : version[i]);
        }
        if (version[i] != '-') {
            MU_VEC_PUSH(&all, e);
        }
    }
    mu_auto_free char *about =
                          mu_xasprintf("{\"labels\":{\"" LABEL "\":\"%s\"}}", version),
                      *path = fld_shelf_upload_path(&shelf);
    manifest_encode_snapshot(&all, about, &manifest);
    put_bytes(path, PLUG_UPLOAD_PACK, &pack);
    put_bytes(path, PLUG_UPLOAD_MANIFEST, &manifest);
    struct fld_version order = {.number = shelf.state.upload, .fills = how.fills};
    if (how.overwritten != NULL) {
        mu_strings_add(&order.overwritten, how.overwritten);
    }
    int outcome = settle(&shelf, &order);
    fld_version_release(&order);
    MU_VEC_RELEASE(&all);
    return outcome;
}

static void upload(const char *version)
{
    assert_true(upload_with(version, (struct how){0}) >= 0);
}

/* A launch of a new definition. The id of an app begins with a slash. */
static int wish(const char *id, const char *version)
{
    struct fld_shelf shelf;
    struct fld_wishes wishes = {0};
    struct mu_pairs labels = {0};
    mu_pairs_add(&labels, LABEL, version);
    fld_wishes_add(&wishes, id, &labels, ++clock_ms, id[0] != '/');
    assert_int_equal(fld_shelf_open(&shelf, shelves, volume, NULL), 0);
    assert_int_equal(fld_migrate(&shelf, NULL), 0);
    (void)fld_note_wishes(&shelf.state, &wishes, false);
    fld_wishes_release(&wishes);
    mu_pairs_release(&labels);
    return settle(&shelf, NULL);
}

static void deploy(const char *version)
{
    upload(version);
    assert_int_equal(wish("/web", version), FLD_MATCHES);
}

static void copy_files(const char *from, const char *to)
{
    assert_int_equal(plug_tree_remove(AT_FDCWD, to, NULL, NULL), 0);
    assert_int_equal(mkdir(to, 0700), 0);
    for (size_t i = 0; i <= MU_COUNT_OF(names); i++) {
        const char *name = i < MU_COUNT_OF(names) ? names[i] : PLUG_SENT;
        const struct vf_entry goal = {.mode = 0644, .uid = -1, .gid = -1, .path = name};
        if (fld_look(from, name, false).kind == VF_FILE) {
            assert_int_equal(fld_copy(from, name, to, goal, NULL), 0);
        }
    }
}

/* A restore gives the app another home. */
static void restore(const char *backup)
{
    assert_int_equal(plug_tree_remove(AT_FDCWD, volume, NULL, NULL), 0);
    (void)snprintf(volume, sizeof(volume), "shop#dir#%d", ++home);
    copy_files(backup, volume);
}

static void change_host(void)
{
    assert_int_equal(plug_tree_remove(AT_FDCWD, shelves, NULL, NULL), 0);
}

static int begin_empty(void **state)
{
    (void)state;
    (void)snprintf(volume, sizeof(volume), "shop#dir#%d", home);
    restore("nothing");
    change_host();
    return 0;
}

static int begin(void **state)
{
    (void)begin_empty(state);
    deploy("12-");
    expect("12-");
    return 0;
}

static void an_upload_waits_for_its_release(void **state)
{
    (void)state;
    upload("3-4");
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES); /* a scaling */
    expect("12-");
    assert_int_equal(wish("/web", "3-4"), FLD_MATCHES);
    expect("3-4");
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
    expect("12-");
}

static void a_broken_merge_goes_on_in_either_direction(void **state)
{
    for (int i = 0, outcome = -1; outcome < 0; i++) {
        const char *next = i % 2 == 0 ? "12-" : "3-4";
        (void)begin(state);
        upload("3-4");
        syncs_left = i / 2;
        outcome = wish("/web", "3-4");
        assert_int_equal(wish("/web", next), FLD_MATCHES);
        expect(next);
        put(volume, "a", 's');
        assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
        expect("s2-");
    }
}

static void the_work_of_the_service_stays(void **state)
{
    /* A file that the service has deleted holds no data, so a rollback creates it. */
    static const char *const changes[] = {"sss", "-s-"}, *const results[] = {"sss",
                                                                             "1s-"};
    for (size_t i = 0; i < MU_COUNT_OF(changes); i++) {
        (void)begin(state);
        deploy("3-4");
        for (size_t k = 0; k < MU_COUNT_OF(names); k++) {
            put(volume, names[k], changes[i][k]);
        }
        assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
        expect(results[i]);
    }
    /* Somebody has copied the service's file into the project. */
    (void)begin(state);
    put(volume, "d/c", '4');
    deploy("3-4");
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
    expect("124");
}

static void a_rollback_leaves_an_open_file_and_its_neighbours(void **state)
{
    (void)state;
    deploy("3-4");
    mu_auto_free char *path = mu_xasprintf("%s/a", volume);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
    assert_int_equal(close(fd), 0);
    expect("324");
}

static void the_latest_change_of_a_shared_volume_wins(void **state)
{
    (void)state;
    upload("3-4");
    assert_int_equal(wish("/worker", "3-4"), FLD_MATCHES);
    clock_ms -= 2; /* an old instance starts again */
    assert_int_equal(wish("/worker", "12-"), FLD_MATCHES);
    expect("3-4");
    clock_ms += 2;
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES); /* a scaling */
    expect("3-4");
}

/* The app mounts a directory again that was once a part of this volume. */
static void a_label_of_another_volume_brings_back_no_old_files(void **state)
{
    (void)state;
    struct fld_state s = {0};
    struct fld_version first = {.number = 1}, second = {.number = 2};
    struct fld_wishes wishes = {0};
    struct mu_pairs labels = {0};
    mu_pairs_add(&first.labels, LABEL, "old");
    mu_pairs_add(&first.labels, LABEL "0", "empty");
    mu_pairs_add(&second.labels, LABEL, "new");
    MU_VEC_PUSH(&s.kept, second);
    MU_VEC_PUSH(&s.kept, first);
    const char *const steps[][2] = {{LABEL, "new"}, {LABEL "0", "empty"}};
    for (size_t i = 0; i < MU_COUNT_OF(steps); i++) {
        mu_pairs_add(&labels, steps[i][0], steps[i][1]);
        fld_wishes_add(&wishes, "/web", &labels, (int64_t)i + 1, false);
        assert_true(fld_note_wishes(&s, &wishes, true));
        assert_ptr_equal(fld_choose(&s, &second.labels), &s.kept.v[0]);
        fld_wishes_release(&wishes);
    }
    mu_pairs_release(&labels);
    fld_state_release(&s);
}

/* The agent never sees the app's new version if the migration fails. */
static void a_migration_has_its_files_until_the_rollback(void **state)
{
    (void)state;
    upload("3-4");
    assert_int_equal(wish("migrate", "3-4"), FLD_MATCHES);
    for (const char *const *id = (const char *const[]){"/web", "cron", NULL}; *id != NULL;
         id++) {
        int64_t now_ms = clock_ms;
        clock_ms -= 2;
        assert_int_equal(wish(*id, "12-"), FLD_MATCHES);
        expect("3-4");
        clock_ms = now_ms;
    }
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
    expect("12-");
}

static void without_an_app_each_run_gets_its_files(void **state)
{
    (void)state;
    upload("12-");
    upload("3-4");
    assert_int_equal(wish("run", "3-4"), FLD_MATCHES);
    clock_ms -= 2;
    assert_int_equal(wish("cron", "12-"), FLD_MATCHES);
    expect("12-");
}

static void a_late_conflict_changes_no_file(void **state)
{
    (void)state;
    upload("3-4");
    put(volume, "d/c", 's');
    assert_int_equal(wish("/web", "3-4"), -ESTALE);
    expect("12s");
    put(volume, "d/c", '-');
    assert_int_equal(wish("/web", "3-4"), FLD_MATCHES);
    expect("3-4");
}

static void a_damaged_upload_is_refused(void **state)
{
    (void)state;
    assert_int_equal(upload_with("3-4", (struct how){.is_damaged = true}), -EIO);
    assert_int_equal(wish("/web", "3-4"), FLD_LACKS);
    expect("12-");
}

static void an_overwritten_file_is_retained_and_is_overwritten_once(void **state)
{
    (void)state;
    MU_AUTO_BUF(retained, 100);
    mu_auto_free char *shelf = plug_shelf_path(shelves, volume);
    put(volume, "a", 's');
    assert_int_equal(upload_with("32-", (struct how){.overwritten = "a"}), FLD_MATCHES);
    assert_int_equal(wish("/web", "32-"), FLD_MATCHES);
    expect("32-");
    assert_int_equal(fld_read(shelf, PLUG_SHELF_REPLACED "/a", &retained, NULL), 0);
    assert_string_equal(mu_buf_str(&retained), "s");
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
    put(volume, "a", 't');
    assert_int_equal(wish("/web", "32-"), FLD_MATCHES);
    expect("t2-");
}

/* ---- restores and moves ---- */

static void a_restore_brings_back_no_old_code(void **state)
{
    (void)state;
    put(volume, "d/c", 's');
    copy_files(volume, "backup");
    deploy("3--");
    put(volume, "a", '-');
    restore("backup");
    assert_int_equal(wish("/web", "3--"), FLD_MATCHES);
    expect("3-s");

    restore("backup");
    change_host();
    assert_int_equal(wish("/web", "3--"), FLD_OUTDATED);
    upload("3--");
    expect("3-s");
}

static void a_restore_from_another_project_keeps_and_gets_no_untracked_file(void **state)
{
    deploy("1X-"); /* as without git */
    copy_files(volume, "backup");
    (void)begin_empty(state);
    assert_int_equal(upload_with("3-Y", (struct how){.fills = true}), FLD_MATCHES);
    expect("3-Y");
    restore("backup");
    assert_int_equal(wish("/web", "3-Y"), FLD_MATCHES);
    expect("3X-");
    upload("4--");
    assert_int_equal(wish("/web", "4--"), FLD_MATCHES);
    expect("4X-");
}

static void a_moved_volume_has_a_way_back_and_can_be_restored(void **state)
{
    (void)state;
    copy_files(volume, "backup");
    deploy("32-");
    copy_files(volume, "moved");
    restore("moved");
    change_host();
    assert_int_equal(wish("/web", "32-"), FLD_MATCHES);
    deploy("456");
    assert_int_equal(wish("/web", "32-"), FLD_MATCHES);
    expect("32-");
    restore("backup");
    assert_int_equal(wish("/web", "32-"), FLD_MATCHES);
    expect("32-");
}

static void content_that_a_user_has_replaced_stays(void **state)
{
    (void)state;
    restore("nothing");
    put(volume, "b", 's');
    assert_int_equal(wish("/web", "12-"), FLD_UNKNOWN);
    expect("-s-");
}

/* The CLI has written the files itself, for example on a full disk. */
static void a_direct_upload_is_neither_undone_nor_in_the_way(void **state)
{
    (void)state;
    MU_AUTO_BUF(manifest, 1000);
    struct vf_entry e = entry_of(0, '3');
    manifest_encode(&(struct merge_entries){.v = &e, .count = 1},
                    "{\"direct\":true,\"labels\":{\"" LABEL "\":\"3--\"}}", &manifest);
    put(volume, "a", '3');
    put(volume, "b", '-');
    put_bytes(volume, PLUG_SENT, &manifest);
    assert_int_equal(wish("/web", "12-"), FLD_LACKS);
    expect("3--");
    assert_int_equal(wish("/web", "3--"), FLD_MATCHES);
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
    expect("12-");
}

static void a_huge_sparse_file_holds_up_no_merge(void **state)
{
    (void)state;
    deploy("345");
    mu_auto_free char *path = mu_xasprintf("%s/a", volume);
    assert_int_equal(truncate(path, (off_t)1 << 40), 0);
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
    assert_int_equal(truncate(path, 1), 0);
    expect("32-");
}

/* ---- the shelf ---- */

static size_t count_on_shelves(const char *pattern)
{
    glob_t found = {0};
    (void)glob(pattern, 0, NULL, &found); /* NOLINT(concurrency-mt-unsafe) */
    size_t count = found.gl_pathc;
    globfree(&found);
    return count;
}

static void a_shelf_is_bounded_and_goes_with_its_volume(void **state)
{
    (void)state;
    for (char version[] = "a2-"; version[0] <= 'z'; version[0]++) {
        deploy(version);
    }
    fld_shelves_sweep(shelves, 1);
    assert_int_equal(count_on_shelves("shelves/*/snapshot-*"), FLD_VERSIONS_MAX);
    assert_int_equal(count_on_shelves("shelves/*/pack-*"), FLD_VERSIONS_MAX + 1);
    assert_int_equal(wish("/web", "p2-"), FLD_LACKS);
    assert_int_equal(wish("/web", "q2-"), FLD_MATCHES);
    for (char version[] = "--a"; version[2] <= 'z'; version[2]++) {
        upload(version); /* no release follows */
    }
    fld_shelves_sweep(shelves, 1);
    restore("nothing");
    assert_int_equal(wish("/web", "q2-"), FLD_MATCHES);
    expect("q2-");

    assert_int_equal(plug_tree_remove(AT_FDCWD, volume, NULL, NULL), 0);
    fld_shelves_sweep(shelves, 1);
    assert_int_equal(count_on_shelves("shelves/*"), 1);
    fld_shelves_sweep(shelves, INT32_MAX);
    assert_int_equal(count_on_shelves("shelves/*"), 0);
}

static void the_shelf_of_an_earlier_release_keeps_its_versions(void **state)
{
    (void)state;
    MU_AUTO_BUF(list, 1000);
    MU_AUTO_BUF(manifest, 1000);
    MU_AUTO_BUF(text, 1000);
    mu_auto_free char *old =
        mu_xasprintf("shelves/%016" PRIx64, mu_siphash(0, 0, volume, strlen(volume)));
    assert_true(mkdir(shelves, 0700) == 0 && mkdir(old, 0700) == 0);
    for (size_t i = 0; i < MU_COUNT_OF(names); i++) {
        const struct vf_entry now = entry_of(i, "324"[i]), before = entry_of(i, "12-"[i]);
        put(volume, names[i], "324"[i]);
        vf_encode(&now, &manifest);
        if (i < 2) {
            vf_encode(&before, &list);
        }
    }
    put(old, entry_of(0, '1').hash, '1');
    (void)mu_buf_puts(
        &text, "{\"format\":1,\"directory\":\"x\",\"current\":{\"" LABEL "\":\"324\"},"
               "\"kept\":[{\"number\":2,\"labels\":{\"" LABEL "\":\"12-\"}}]}");
    put_bytes(old, "state", &text);
    put_bytes(old, "list-2", &list);
    put_bytes(volume, PLUG_SENT, &manifest);
    assert_int_equal(wish("/web", "12-"), FLD_MATCHES);
    expect("12-");
    assert_int_equal(wish("/web", "324"), FLD_MATCHES);
    expect("324");
    assert_int_equal(count_on_shelves("shelves/*"), 1);
}

/* Deploys, rollbacks, backups, restores and sweeps in any order, with crashes. */
static void the_volume_always_gets_the_release(void **state)
{
    enum { SEEDS = 40, STEPS = 25, RECENT = 4 };
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        char history[STEPS + 1][4] = {"12-"};
        size_t count = 1;
        (void)begin(state);
        copy_files(volume, "backup");
        for (uint64_t step = 0; step < STEPS; step++) {
            uint64_t r = mu_siphash(seed, step, "", 0);
            char *next = history[count];
            memcpy(next, history[count - 1], sizeof(history[0]));
            switch (r % 6) {
            case 0:
            case 1:
                next[(r >> 8) % 3] = "123-"[(r >> 16) % 4];
                upload(next);
                break;
            case 2:
                memcpy(next,
                       history[count - 1 - (r >> 8) % (count < RECENT ? count : RECENT)],
                       sizeof(history[0]));
                break;
            case 3:
                copy_files(volume, "backup");
                break;
            case 4:
                restore("backup");
                break;
            default:
                fld_shelves_sweep(shelves, 1);
            }
            count++;
            syncs_left = (int)((r >> 24) % 24);
            (void)wish("/web", next);
            if (wish("/web", next) != FLD_MATCHES || strcmp(files(), next) != 0) {
                fail_msg("seed %" PRIu64 ", step %" PRIu64 ": %s instead of %s", seed,
                         step, files(), next);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(an_upload_waits_for_its_release, begin),
        cmocka_unit_test(a_broken_merge_goes_on_in_either_direction),
        cmocka_unit_test(the_work_of_the_service_stays),
        cmocka_unit_test_setup(a_rollback_leaves_an_open_file_and_its_neighbours, begin),
        cmocka_unit_test_setup(the_latest_change_of_a_shared_volume_wins, begin),
        cmocka_unit_test(a_label_of_another_volume_brings_back_no_old_files),
        cmocka_unit_test_setup(a_migration_has_its_files_until_the_rollback, begin),
        cmocka_unit_test_setup(without_an_app_each_run_gets_its_files, begin_empty),
        cmocka_unit_test_setup(a_late_conflict_changes_no_file, begin),
        cmocka_unit_test_setup(a_damaged_upload_is_refused, begin),
        cmocka_unit_test_setup(an_overwritten_file_is_retained_and_is_overwritten_once,
                               begin),
        cmocka_unit_test_setup(a_restore_brings_back_no_old_code, begin),
        cmocka_unit_test_setup(
            a_restore_from_another_project_keeps_and_gets_no_untracked_file, begin),
        cmocka_unit_test_setup(a_moved_volume_has_a_way_back_and_can_be_restored, begin),
        cmocka_unit_test_setup(content_that_a_user_has_replaced_stays, begin),
        cmocka_unit_test_setup(a_direct_upload_is_neither_undone_nor_in_the_way, begin),
        cmocka_unit_test_setup(a_huge_sparse_file_holds_up_no_merge, begin),
        cmocka_unit_test_setup(a_shelf_is_bounded_and_goes_with_its_volume, begin),
        cmocka_unit_test_setup(the_shelf_of_an_earlier_release_keeps_its_versions,
                               begin_empty),
        cmocka_unit_test(the_volume_always_gets_the_release),
    };
    char top[] = "/tmp/muster-folders-XXXXXX";
    if (mkdtemp(top) == NULL || chdir(top) < 0) {
        return 1;
    }
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return plug_tree_remove(AT_FDCWD, top, NULL, NULL) < 0 || failed != 0;
}
