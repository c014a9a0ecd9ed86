/* The scan of a checkout: what git decides, and that the cache of hashes hides no change.
 */
#include <fcntl.h>
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/volumes/scan.h"
#include "cli/volumes/scanning/hash_cache.h"
#include "kit/program_call.h"
#include "os/beyond_posix.h"

#define FORGED "0123456789abcdef"
/* Enough files for a cache. The loop waits for the next tick of the file system's clock.
 */
#define MANY "for n in $(seq 150); do echo $n > $n; done; "
#define TICK "touch ../tock; until touch tick; [ tick -nt ../tock ]; do :; done; "

static char top[32], site[40];

static void shell(const char *script)
{
    const char *const argv[] = {"sh", "-ec", script, NULL};
    struct program_call call = {.argv = argv, .dir = site, .errors_fd = STDERR_FILENO};
    assert_int_equal(program_call(&call), 0);
}

static void set_cache_home(const char *below)
{
    mu_auto_free char *path = mu_xasprintf("%s/%s", top, below);
    assert_int_equal(setenv("XDG_CACHE_HOME", path, 1), 0);
}

static int make_site(void **state)
{
    (void)state;
    (void)snprintf(top, sizeof(top), "/tmp/muster-scan-XXXXXX");
    assert_non_null(mkdtemp(top));
    (void)snprintf(site, sizeof(site), "%s/site", top);
    set_cache_home("cache");
    return mkdir(site, 0755);
}

static int remove_site(void **state)
{
    (void)state;
    shell("rm -rf \"$(dirname \"$PWD\")\"");
    return 0;
}

static json_t *scan_site(void)
{
    struct cli_scans *scans = NULL;
    json_auto_t *order = json_pack("{ss}", "folder", site);
    json_t *result = cli_folder_scan(&scans, order);
    cli_scans_destroy(scans);
    assert_string_equal(cli_text(result, "error"), "");
    return result;
}

static struct vf_entry scanned_entry(const char *path)
{
    struct cli_scan scan;
    json_auto_t *order = json_pack("{ss}", "folder", site);
    cli_scan_read(NULL, order, &scan);
    assert_null(scan.error);
    const struct vf_entry *found = cli_entries_find(&scan.entries, path);
    struct vf_entry e = found != NULL ? *found : (struct vf_entry){0};
    cli_scan_release(&scan);
    assert_int_equal(e.kind, VF_FILE);
    return e;
}

static char *only_cache(void)
{
    glob_t found;
    mu_auto_free char *pattern = mu_xasprintf("%s/cache/muster/hashes/*", top);
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    assert_int_equal(found.gl_pathc, 1);
    char *path = mu_xstrdup(found.gl_pathv[0]);
    globfree(&found);
    return path;
}

static struct cli_stamp stamp_of(const char *name)
{
    struct stat st;
    mu_auto_free char *path = mu_xasprintf("%s/%s", site, name);
    assert_int_equal(lstat(path, &st), 0);
    return cli_stamp_of(name, &st);
}

static bool is_cached(const char *name)
{
    struct cli_hash_cache cache;
    mu_auto_free char *path = only_cache();
    cli_hash_cache_load(&cache, path);
    bool is = cli_hash_cache_get(&cache, stamp_of(name).key, &(struct vf_entry){0});
    cli_hash_cache_release(&cache);
    return is;
}

/* Afterwards, a scan shows whether it has trusted the cache. */
static void forge_hash(const char *name)
{
    struct cli_hash_cache cache;
    mu_auto_free char *path = only_cache();
    cli_hash_cache_init(&cache, 1);
    cli_hash_cache_put(&cache, stamp_of(name).key, &(struct vf_entry){.hash = FORGED});
    cli_hash_cache_save(&cache, path);
    cli_hash_cache_release(&cache);
}

static void the_hash_of_a_directory_is_that_of_earlier_releases(void **state)
{
    (void)state;
    shell(MANY "mkdir d; seq 30000 > d/long; printf '\\0' > d-binary; chmod +x 7; "
               "ln -s d/long link; " TICK);
    for (int i = 0; i < 2; i++) {
        json_auto_t *scan = scan_site();
        assert_string_equal(cli_text(scan, "hash"), "56727a6c76e16933");
        assert_true(is_cached("d/long"));
    }
    assert_true(scanned_entry("d/long").is_text);
    assert_false(scanned_entry("d-binary").is_text);
}

static void every_change_is_seen(void **state)
{
    static const char *const changes[] = {
        "echo more >> 1",
        "touch -r 2 ../time; echo x > 2; touch -r ../time 2",
        "echo y > ../new; touch -r 3 ../new; mv ../new 3",
        "mv a c; mv b a; mv c b",
    };
    (void)state;
    shell(MANY "mkdir a b; echo 1 > a/f; echo 2 > b/f; touch -r a/f b/f");
    for (size_t i = 0; i < MU_COUNT_OF(changes); i++) {
        shell(TICK);
        json_auto_t *before = scan_site();
        shell(changes[i]);
        json_auto_t *after = scan_site();
        assert_string_not_equal(cli_text(before, "hash"), cli_text(after, "hash"));
    }
}

static void a_file_that_may_change_unnoticed_is_not_cached(void **state)
{
    (void)state;
    shell(MANY TICK);
    mu_auto_free char *path = mu_xasprintf("%s/2", site);
    int writer = open(path, O_RDWR | O_CLOEXEC),
        reader = open(path, O_RDONLY | O_CLOEXEC);
    json_decref(scan_site());
    assert_true(is_cached("1"));
    assert_false(is_cached("tick"));
    assert_false(os_has_writer(reader) && is_cached("2"));
    assert_int_equal(close(writer) | close(reader), 0);
}

static void only_a_whole_and_private_cache_is_trusted(void **state)
{
    static const char *const damages[] = {
        "truncate -s -1 ../cache/*/*/*",
        "truncate -s 0 ../cache/*/*/*",
        "LC_ALL=C sed -i s/0123/0124/ ../cache/*/*/*",
        "chmod g+w ../cache/*/*/*",
        "f=$(echo ../cache/*/*/*); rm $f; mkfifo $f",
    };
    (void)state;
    shell(MANY TICK);
    const struct vf_entry real = scanned_entry("1");
    shell("[ -z \"$(find ../cache -perm /077)\" ]");
    for (size_t i = 0; i < MU_COUNT_OF(damages); i++) {
        forge_hash("1");
        assert_string_equal(scanned_entry("1").hash, FORGED);
        shell(damages[i]);
        assert_string_equal(scanned_entry("1").hash, real.hash);
    }
}

static void a_scan_needs_no_cache_and_never_deploys_one(void **state)
{
    static const char *const homes[] = {"tock/cache", "site/.cache"};
    (void)state;
    shell(MANY TICK);
    json_auto_t *first = scan_site();
    for (size_t i = 0; i < 2 * MU_COUNT_OF(homes); i++) {
        set_cache_home(homes[i / 2]);
        json_auto_t *scan = scan_site();
        assert_true(json_equal(scan, first));
    }
}

static void old_caches_are_deleted(void **state)
{
    (void)state;
    shell(MANY TICK
          "mkdir -p ../cache/muster/hashes; cd ../cache/*/*; touch -d 2001-01-01 old");
    json_decref(scan_site());
    free(only_cache());
}

/* The scan asks git about single paths, until they are too many or too scattered. */
static void git_judges_each_path_however_many_are_untracked(void **state)
{
    static const struct {
        const char *script;
        size_t files, withheld;
    } rows[] = {
        {"", 3, 0},
        {"touch ':(top)new' '*' a.log", 5, 1},
        {"mkdir -p u/v empty; touch u/v/new u/v/a.log", 6, 2},
        {"git init -q u/sub; cd u/sub; echo own > .gitignore; touch own a.log", 8, 3},
        {"for d in 1 1/2 1/2/3 1/2/3/4 1/2/3/4/5; do touch $d/new $d/a.log; done", 13, 8},
        {"for n in $(seq 40); do touch new$n $n.log; done", 53, 48},
    };
    (void)state;
    shell("git init -q; echo '*.log' > .gitignore; mkdir -p 1/2/3/4/5; "
          "touch 1/2/3/4/5/f kept.log; git add -f .");
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        shell(rows[i].script);
        json_auto_t *scan = scan_site();
        assert_int_equal(json_array_size(json_object_get(scan, "files")), rows[i].files);
        assert_int_equal(json_array_size(json_object_get(scan, "withheld")),
                         rows[i].withheld);
    }
    assert_true(scanned_entry("kept.log").is_tracked);
    assert_false(scanned_entry("1/new").is_tracked);
}

int main(void)
{
#define SCAN_TEST(name) cmocka_unit_test_setup_teardown(name, make_site, remove_site)
    const struct CMUnitTest tests[] = {
        SCAN_TEST(the_hash_of_a_directory_is_that_of_earlier_releases),
        SCAN_TEST(every_change_is_seen),
        SCAN_TEST(a_file_that_may_change_unnoticed_is_not_cached),
        SCAN_TEST(only_a_whole_and_private_cache_is_trusted),
        SCAN_TEST(a_scan_needs_no_cache_and_never_deploys_one),
        SCAN_TEST(old_caches_are_deleted),
        SCAN_TEST(git_judges_each_path_however_many_are_untracked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
