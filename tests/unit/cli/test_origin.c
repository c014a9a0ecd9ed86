/* The guard against deploying from another repository, or without a file or variable. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "cli/apply/origin_rules.h"

static void all_spellings_of_a_remote_give_one_name_without_credentials(void **state)
{
    static const char *const rows[][2] = {
        {"git@example.org:team/shop.git", "example.org/team/shop"},
        {"ssh://git@ssh.example.org:443/team/shop", "example.org/team/shop"},
        {"https://ci:p@ss@Example.org:8443/Team/Shop.git/", "example.org/team/shop"},
        {"https://example.org/scm/team/shop.git?token=plum", "example.org/team/shop"},
        {"git@ssh.dev.azure.com:v3/a/b/c", "dev.azure.com/a/b/c"},
        {"https://a@dev.azure.com/a/b/_git/c", "dev.azure.com/a/b/c"},
        {"ssh://[::1]:22/shop", "[::1]/shop"},
        {"https://ci:pl/um@example.org/shop", "?"},
        {"https://example.org/shop?token=a@b/c", "?"},
        {"ext::sshpass -p plum", "?"},
        {"helper::plum", "?"},
        {"https://example.org", "?"},
        {"file:///srv/shop", "?"},
        {"/srv/a:b", "?"},
        {"../shop", "?"},
        {"[", "?"},
        {"", "?"},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        mu_auto_free char *name = cli_origin_repository(rows[i][0]);
        assert_string_equal(name != NULL ? name : "?", rows[i][1]);
    }
}

static void the_name_of_a_file_lacks_the_path_of_the_checkout(void **state)
{
    static const char *const rows[][3] = {{"/a/b", "/a/b/c/d", "c/d"},
                                          {"/a/b", "/a/bc", "../bc"},
                                          {"/a/b", "/c", "../../c"},
                                          {"/", "/c", "c"}};
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        mu_auto_free char *name = cli_origin_file_name(rows[i][0], rows[i][1]);
        assert_string_equal(name, rows[i][2]);
    }
}

#define ONE(text)                                                                        \
    {                                                                                    \
        .v = (char *[]){(char[]){text}}, .count = 1                                      \
    }

static void only_a_missing_source_is_a_gap(void **state)
{
    const struct {
        struct cli_origin recorded;
        struct cli_origin_facts now;
        bool stops;
    } rows[] = {
        {{.repository = "h/a"}, {.repository = "h/b"}, true},
        {{.repository = "h/a"}, {.repository = "h/a"}, false},
        {{.repository = "h/a"}, {0}, false},
        {{0}, {.repository = "h/a", .unset = ONE("A")}, false},
        {{.files = ONE("prod.yaml")}, {.read_files = ONE("preprod.yaml")}, true},
        {{.files = ONE("prod.yaml")}, {.read_files = ONE("prod.yaml")}, false},
        {{.files = ONE("prod.yaml")}, {.deleted_files = ONE("prod.yaml")}, false},
        {{"h/a", .files = ONE("x/c.yaml")}, {"h/a", .read_files = ONE("c.yaml")}, true},
        {{"h/a", .files = ONE("x/c.yaml")}, {.read_files = ONE("c.yaml")}, false},
        {{.files = ONE("../c.yaml")}, {"h/a", .read_files = ONE("x/c.yaml")}, false},
        {{.variables = ONE("A")}, {.unset = ONE("A")}, true},
        {{.variables = ONE("A")}, {.unset = ONE("B")}, false},
        {{.variables = ONE("A")}, {.variables = ONE("A"), .unset = ONE("A")}, false},
        {{.variables = ONE("e:A")}, {.env_files = ONE("e")}, true},
        {{.variables = ONE("e:A")}, {.env_files = ONE("f")}, false},
        {{.variables = ONE("e:A")},
         {.env_files = ONE("f"), .imported = ONE("e:A")},
         true},
        {{.variables = ONE("e:A")}, {.imported = ONE("f:A")}, false},
        {{.variables = ONE("e:A")},
         {.environment = ONE("A"), .imported = ONE("e:A")},
         false},
        {{.variables = ONE("e:A")},
         {.env_files = ONE("e"), .environment = ONE("A")},
         false},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct cli_origin_gaps gaps;
        if (cli_origin_compare(&rows[i].recorded, &rows[i].now, &gaps) != rows[i].stops) {
            fail_msg("row %zu", i);
        }
        mu_strings_release(&gaps.files);
        mu_strings_release(&gaps.variables);
        mu_strings_release(&gaps.imports);
    }
}

static void a_file_is_new_only_in_a_project_with_known_files(void **state)
{
    const struct {
        struct mu_strings recorded;
        bool has_same_root, is_new;
    } rows[] = {
        {{0}, true, false},
        {ONE("compose.yaml"), true, true},
        {ONE("override.yaml"), true, false},
        {ONE("x/override.yaml"), true, true},
        {ONE("x/override.yaml"), false, false},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        assert_int_equal(cli_origin_is_new_file(&rows[i].recorded, "override.yaml",
                                                rows[i].has_same_root),
                         rows[i].is_new);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_spellings_of_a_remote_give_one_name_without_credentials),
        cmocka_unit_test(the_name_of_a_file_lacks_the_path_of_the_checkout),
        cmocka_unit_test(only_a_missing_source_is_a_gap),
        cmocka_unit_test(a_file_is_new_only_in_a_project_with_known_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
