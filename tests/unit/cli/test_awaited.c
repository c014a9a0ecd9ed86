/* Which uploads can wait for their release. The new files have the hash "b". */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "cli/volumes/awaited.h"

#define SERVICE(id, hash) "{'id': '" id "', 'labels': {'L': '" hash "'}}"
#define MIGRATED "{'id': '/web', 'labels': {'L': 'b'}, 'release': {'before': ['job']}}"

static json_t *parse_list(const char *elements)
{
    mu_auto_free char *text = mu_xasprintf("[%s]", elements);
    for (char *quote = text; (quote = strchr(quote, '\'')) != NULL;) {
        *quote = '"';
    }
    json_t *list = json_loads(text, 0, NULL);
    assert_non_null(list);
    return list;
}

static void files_wait_only_if_each_launch_shows_the_commit(void **state)
{
    (void)state;
    static const struct {
        const char *apps, *jobs, *stored;
        size_t awaited; /* 0: a direct upload */
    } rows[] = {
        {SERVICE("/web", "b"), "", SERVICE("/web", "a"), 1},
        {SERVICE("/renamed", "b"), "", SERVICE("/web", "a"), 1},
        {SERVICE("/web", "b"), "", SERVICE("/web", "b"), 0},
        {SERVICE("/web", "a"), "", SERVICE("/web", "a"), 0},
        {"", SERVICE("job", "b"), SERVICE("job", "a"), 0},
        {MIGRATED, SERVICE("job", "b"), SERVICE("job", "a"), 2},
        {MIGRATED, SERVICE("job", "b"), SERVICE("job", "b"), 0},
        {MIGRATED, "{'id': 'job'}", "", 1},
        {MIGRATED, "{'id': 'job', 'run': {'like': '/web'}}", "", 0},
        {MIGRATED, "", "", 0},
    };
    json_auto_t *folder = json_pack("{s:{s:s}}", "labels", "L", "b");
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        json_auto_t *apps = parse_list(rows[i].apps);
        json_auto_t *jobs = parse_list(rows[i].jobs);
        json_auto_t *stored = parse_list(rows[i].stored);
        const struct cli_folder_users users = {apps, jobs, stored, stored};
        json_auto_t *awaited = cli_awaited_labels(&users, folder);
        if (json_array_size(awaited) != rows[i].awaited) {
            fail_msg("row %zu awaits %zu labels", i, json_array_size(awaited));
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_wait_only_if_each_launch_shows_the_commit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
