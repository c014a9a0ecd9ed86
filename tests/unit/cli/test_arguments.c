/* The arguments of users' commands, and the addresses of masters. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/arguments.h"
#include "cli/command_table.h"
#include "cli/connection/addresses.h"

/* Parse the arguments of a command. `argv` ends with NULL. Returns the status, and writes
 * the text of an error to `err`. */
static int parse(const char *command,
                 const char *const *argv,
                 struct cli_arguments *out,
                 struct mu_error *err)
{
    int argc = 0;
    while (argv[argc] != NULL) {
        argc++;
    }
    const struct cli_command *c = cli_command_find(command);
    assert_non_null(c);
    *out = (struct cli_arguments){0};
    return cli_arguments_parse(c, argc, argv, out, err);
}

static void options_may_come_before_and_after_positional_arguments(void **state)
{
    (void)state;
    static const char *const argv[] = {"--json", "web", "--url", "m1",  "cpus=1",
                                       "--env",  "A=b", "-e",    "C=d", NULL};
    struct cli_arguments a;
    struct mu_error err;
    assert_int_equal(parse("app set", argv, &a, &err), 0);
    assert_int_equal(a.words.count, 2);
    assert_string_equal(a.words.v[1], "cpus=1");
    assert_true(cli_has(&a, CLI_JSON));
    assert_string_equal(cli_value(&a, CLI_URL), "m1");
    assert_string_equal(cli_value(&a, CLI_ENV), "C=d");
    cli_arguments_release(&a);
}

static void short_options_can_be_combined_and_end_with_a_value(void **state)
{
    (void)state;
    static const char *const argv[] = {"-dn3", "redis", NULL};
    struct cli_arguments a;
    struct mu_error err;
    assert_int_equal(parse("run", argv, &a, &err), 0);
    assert_true(cli_has(&a, CLI_DETACH));
    assert_int_equal(cli_count(&a, CLI_INSTANCES, 1), 3);
    cli_arguments_release(&a);
}

static void options_after_the_program_name_are_passed_to_the_program(void **state)
{
    (void)state;
    static const char *const argv[] = {"-n", "2",      "busybox:1", "ls",
                                       "-n", "--name", NULL};
    struct cli_arguments a;
    struct mu_error err;
    assert_int_equal(parse("run", argv, &a, &err), 0);
    assert_int_equal(a.words.count, 4);
    assert_string_equal(a.words.v[3], "--name");
    assert_int_equal(cli_count(&a, CLI_INSTANCES, 1), 2);
    cli_arguments_release(&a);
}

static void two_hyphens_pass_an_option_to_the_program(void **state)
{
    (void)state;
    static const char *const argv[] = {"redis", "--", "--port", "7000", NULL};
    struct cli_arguments a;
    struct mu_error err;
    assert_int_equal(parse("run", argv, &a, &err), 0);
    assert_int_equal(a.words.count, 3);
    assert_string_equal(a.words.v[1], "--port");
    assert_false(cli_has(&a, CLI_PORT));
    cli_arguments_release(&a);
}

static void mistakes_are_refused_with_a_hint(void **state)
{
    (void)state;
    static const struct {
        const char *command;
        const char *argv[4];
        const char *text;
    } cases[] = {
        {"app scale", {"web", NULL}, "needs APP N"},
        {"app show", {"web", "api", NULL}, "'api' is one argument too many"},
        {"app show", {"web", "--jsn", NULL}, "did you mean '--json'"},
        {"app show", {"web", "--force", NULL}, "has no option '--force'"},
        {"apply", {"web.yaml", NULL}, "put -f before each file"},
        {"apply", {"--dry-run", NULL}, "use 'muster diff'"},
        {"app show", {"web", "-x", NULL}, "has no option '-x'"},
        {"app set", {"web", "--mem=64", NULL}, "write mem=VALUE"},
        {"run", {"--cpus", NULL}, "--cpus needs a value"},
        {"run", {"--cpus=much", "redis", NULL}, "'much' is not a number"},
        {"run", {"--instances=-1", "redis", NULL}, "'-1' is not a whole number"},
        {"run", {"--timeout=soon", "redis", NULL}, "'soon' is not a time"},
        {"run", {"--detach=yes", "redis", NULL}, "--detach takes no value"},
        {"run", {"redis", "--instances", "3", NULL}, "comes after 'redis'"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct cli_arguments a;
        struct mu_error err;
        int status = parse(cases[i].command, cases[i].argv, &a, &err);
        assert_int_equal(status, MU_E_INVALID);
        if (strstr(err.text, cases[i].text) == NULL) {
            fail_msg("case %zu: %s", i, err.text);
        }
        cli_arguments_release(&a);
    }
}

static void help_needs_no_other_argument(void **state)
{
    (void)state;
    static const char *const argv[] = {"--help", NULL};
    struct cli_arguments a;
    struct mu_error err;
    assert_int_equal(parse("app scale", argv, &a, &err), 0);
    cli_arguments_release(&a);
}

/* Two options of one command with the same letter would hide each other. */
static void option_letters_are_unique_in_each_command(void **state)
{
    (void)state;
    for (const struct cli_command *c = cli_command_first(); c != NULL;
         c = cli_command_next(c)) {
        for (enum cli_option a = 0; a < CLI_OPTION_COUNT; a++) {
            for (enum cli_option b = a + 1; b < CLI_OPTION_COUNT; b++) {
                char letter = cli_option_row(a)->letter;
                bool are_both = cli_takes(c, a) && cli_takes(c, b);
                if (are_both && letter != 0 && letter == cli_option_row(b)->letter) {
                    fail_msg("muster %s: -%c has two meanings", c->name, letter);
                }
            }
        }
    }
}

/* ---- addresses ---- */

static void a_bare_host_name_gets_the_default_scheme_and_port(void **state)
{
    (void)state;
    static const struct {
        const char *text, *url, *shown;
        bool is_loopback;
    } cases[] = {
        {"m1", "http://m1:8080", "http://m1:8080", false},
        {"m1:80", "http://m1:80", "http://m1:80", false},
        {"127.0.0.1:8080/", "http://127.0.0.1:8080", "http://127.0.0.1:8080", true},
        {"http://m1", "http://m1", "http://m1", false},
        {"https://m1/muster/", "https://m1/muster", "https://m1/muster", false},
        {"m1/muster", "http://m1:8080/muster", "http://m1:8080/muster", false},
        {"[::1]", "http://[::1]:8080", "http://[::1]:8080", true},
        {"http://a:b@m1:80", "http://a:b@m1:80", "http://m1:80", false},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct cli_addresses a = {0};
        struct mu_error err;
        assert_int_equal(cli_addresses_parse(cases[i].text, &a, &err), 0);
        assert_int_equal(a.items.count, 1);
        assert_string_equal(a.items.v[0].url, cases[i].url);
        assert_string_equal(a.items.v[0].shown, cases[i].shown);
        assert_int_equal(a.items.v[0].is_loopback, cases[i].is_loopback);
        cli_addresses_release(&a);
    }
}

static void several_addresses_have_commas_between_them(void **state)
{
    (void)state;
    struct cli_addresses a = {0};
    struct mu_error err;
    assert_int_equal(cli_addresses_parse(" m1, http://m2:80,,m3 ", &a, &err), 0);
    assert_int_equal(a.items.count, 3);
    assert_string_equal(a.items.v[2].url, "http://m3:8080");
    cli_addresses_release(&a);
}

static void the_error_for_a_wrong_address_does_not_show_the_password(void **state)
{
    (void)state;
    static const char *const cases[] = {"",           " , ",       "ftp://u:secret@m1",
                                        "http://",    "u:secret@", "u:secret@m1?x",
                                        "http://m\"1"};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct cli_addresses a = {0};
        struct mu_error err;
        assert_int_equal(cli_addresses_parse(cases[i], &a, &err), MU_E_INVALID);
        assert_null(strstr(err.text, "secret"));
        cli_addresses_release(&a);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(options_may_come_before_and_after_positional_arguments),
        cmocka_unit_test(short_options_can_be_combined_and_end_with_a_value),
        cmocka_unit_test(options_after_the_program_name_are_passed_to_the_program),
        cmocka_unit_test(two_hyphens_pass_an_option_to_the_program),
        cmocka_unit_test(mistakes_are_refused_with_a_hint),
        cmocka_unit_test(help_needs_no_other_argument),
        cmocka_unit_test(option_letters_are_unique_in_each_command),
        cmocka_unit_test(a_bare_host_name_gets_the_default_scheme_and_port),
        cmocka_unit_test(several_addresses_have_commas_between_them),
        cmocka_unit_test(the_error_for_a_wrong_address_does_not_show_the_password),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
