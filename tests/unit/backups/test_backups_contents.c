/* The mounts that a backup lacks, and the sizes that count as shrunk. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "apps/backups/gaps.h"
#include "kit/alloc.h"
#include "leader/coverage.h"
#include "leader/sizes.h"

static void print_gap(void *arg, const struct plug_gap *gap)
{
    static const char *const kinds[] = {"host",   "docker", "external", "task",
                                        "beside", "around", "borrowed"};
    (void)mu_buf_printf(arg, "%s %s", kinds[gap->kind], gap->path);
}

static void each_writable_mount_outside_is_a_gap(void **state)
{
    (void)state;
    /* The key is a mode, "dump", "external", or an option of Docker. */
    static const struct {
        const char *key, *value, *gap;
    } cases[] = {
        {"RW", "data", ""},
        {"RW", "./data/sub", ""},
        {"RW", "database", "task /m"},
        {"RW", NULL, "task /m"},
        {"RW", "/srv", "host /m"},
        {"RW", "/running", "host /m"},
        {"RO", "/srv", ""},
        {"RW", "/run/docker.sock", ""},
        {"RW", "/srv/web.socket-logs", "host /m"},
        {"RW", "/run/media/disk", "host /m"},
        {"dump", "data", ""},
        {"dump", "data/dump", "around data"},
        {"dump", "database/dump", "beside data"},
        {"external", "", "external /m"},
        {"v", "/srv:/m", "host /m"},
        {"volume", "name:/m:z", "docker /m"},
        {"volume", "name:/m:z,ro", ""},
        {"--volume", "/m", "task /m"},
        {"mount", "type=bind,src=/srv,dst=/m", "host /m"},
        {"mount", "\"target=/m,ro\",source=tmpfs", "docker /m,ro"},
        {"mount", "source=a,target=/m,readonly=false", "docker /m"},
        {"mount", "source=a,target=/m,readonly", ""},
        {"mount", "type=tmpfs,target=/m", ""},
        {"volumes-from", "other", "docker other"},
        {"tmpfs", "/m", ""},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        const char *key = cases[i].key, *value = cases[i].value;
        struct mu_app *app = mu_app_create();
        mu_text_set(&mu_app_add_disk(app)->container_path, "data");
        if (key[0] == 'R') {
            (void)mu_volumes_add(&app->volumes, "/m", value, key[1] == 'O');
        } else if (strcmp(key, "external") == 0) {
            mu_text_set(&mu_external_volumes_add(&app->externals)->container_path, "/m");
        } else {
            mu_pairs_add(&app->parameters, key, value);
        }
        MU_AUTO_BUF(gaps, 1000);
        plug_gaps_each(app, strcmp(key, "dump") == 0 ? value : "", print_gap, &gaps);
        assert_string_equal(mu_buf_str(&gaps), cases[i].gap);
        mu_app_unref(app);
    }
}

/* The target keeps three backups, and the agent names those since the last accepted one.
 */
static void a_shrunk_backup_stays_a_problem(void **state)
{
    (void)state;
    static const struct {
        int bytes[6]; /* negative: accepted */
        const char *shrunk;
    } cases[] = {
        {{0, 0, 5000, 500}, "...."},
        {{5, 0}, ".S"},
        {{5000, 20, 20, 20, 20, 20}, ".SSSSS"},
        {{5000, 1000, 200}, "..S"},
        {{5000, 20, 2499, 2500}, ".SS."},
        {{5000, -300, 300, 20}, "...S"},
        {{5000, 20, -20, 20}, ".S.."},
    };
    for (size_t i = 0; i < MU_COUNT_OF(cases); i++) {
        json_auto_t *ledger = json_object();
        json_auto_t *list = json_array();
        char seen[7] = "";
        for (int n = 0; cases[i].shrunk[n] != '\0'; n++) {
            const char id[] = {(char)('a' + n), '\0'};
            int bytes = abs(cases[i].bytes[n]);
            if (cases[i].bytes[n] < 0) {
                json_array_clear(list);
            }
            json_array_insert_new(
                list, 0,
                json_pack("{s:s,s:i,s:i}", "id", id, "time", n + 1, "bytes", bytes));
            json_array_remove(list, 3);
            json_auto_t *upload = json_pack("{s:s,s:i,s:O,s:O}", "snapshot", id, "bytes",
                                            bytes, "peaks", list, "snapshots", list);
            bk_sizes_judge(ledger, upload, cases[i].bytes[n] < 0);
            seen[n] = bk_sizes_have_shrunk(ledger) ? 'S' : '.';
        }
        assert_string_equal(seen, cases[i].shrunk);
    }
}

static void a_switch_empties_no_volume_that_came_meanwhile(void **state)
{
    (void)state;
    json_auto_t *kept = json_pack("{s:s}", "data", "1");
    json_auto_t *home = json_pack("{s:b,s:[{s:s},{s:s}]}", "made", true, "volumes",
                                  "name", "data", "name", "new");
    assert_string_equal(bk_coverage_emptied(home, kept), "new");
    plug_set(home, HOME.lost, json_true());
    assert_null(bk_coverage_emptied(home, kept));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_writable_mount_outside_is_a_gap),
        cmocka_unit_test(a_shrunk_backup_stays_a_problem),
        cmocka_unit_test(a_switch_empties_no_volume_that_came_meanwhile),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
