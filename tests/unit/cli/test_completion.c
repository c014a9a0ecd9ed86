/* The words that a shell offers when the user presses Tab. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cli/command_table.h"
#include "cli/completion.h"

/* Complete the last word. */
static enum cli_kind complete(const char *const *words, struct mu_buf *out)
{
    size_t count = 0;
    while (words[count] != NULL) {
        count++;
    }
    mu_buf_init(out, 100000);
    struct cli_completion c = {.out = out};
    return cli_complete(words, count, count - 1, &c);
}

static void check_words(const char *const *words, enum cli_kind kind, const char *wanted)
{
    struct mu_buf out;
    assert_int_equal(complete(words, &out), kind);
    /* Compare without the descriptions. */
    char plain[4096];
    size_t len = 0;
    bool in_word = true;
    for (const char *p = mu_buf_str(&out); *p != '\0'; p++) {
        in_word = (in_word && *p != '\t') || *p == '\n';
        if (in_word) {
            plain[len++] = *p == '\n' ? ' ' : *p;
        }
    }
    plain[len] = '\0';
    assert_string_equal(plain, wanted);
    mu_buf_release(&out);
}

static void command_names_are_completed(void **state)
{
    (void)state;
    check_words((const char *const[]){"muster", "a", NULL}, CLI_NOTHING,
                "apply app alert address approval agent ");
    check_words((const char *const[]){"muster", "app", "s", NULL}, CLI_NOTHING,
                "show set scale stats ");
    check_words((const char *const[]){"muster", "nothing", "", NULL}, CLI_NOTHING, "");
}

static void arguments_are_completed_by_the_kind_that_the_command_expects(void **state)
{
    (void)state;
    static const struct {
        const char *words[8];
        enum cli_kind kind;
        const char *wanted;
    } cases[] = {
        {{"muster", "app", "show", ""}, CLI_APP, ""},
        {{"muster", "app", "show", "web", ""}, CLI_NOTHING, ""},
        {{"muster", "app", "show", "--json", ""}, CLI_APP, ""},
        {{"muster", "app", "create", ""}, CLI_FILE, ""},
        {{"muster", "app", "set", "web", "cp"}, CLI_NOTHING, "cpus= "},
        {{"muster", "app", "delete", "a", "b", ""}, CLI_APP, ""},
        {{"muster", "task", "list", "--node", ""}, CLI_NODE, ""},
        {{"muster", "task", "list", "--node", "n1", ""}, CLI_APP, ""},
        {{"muster", "task", "list", "--node", "=", "n"}, CLI_NODE, ""},
        {{"muster", "task", "list", "--node", "="}, CLI_NODE, ""},
        {{"muster", "task", "logs", "--stream=std"},
         CLI_NOTHING,
         "--stream=stdout --stream=stderr "},
        {{"muster", "task", "logs", "-f", "--ta"}, CLI_NOTHING, "--tail= "},
        {{"muster", "completion", "f"}, CLI_NOTHING, "fish "},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        check_words(cases[i].words, cases[i].kind, cases[i].wanted);
    }
}

static void options_may_come_before_the_command(void **state)
{
    (void)state;
    static const struct {
        const char *words[16];
        enum cli_kind kind;
        const char *wanted;
    } cases[] = {
        {{"muster", "--url=http://m1:80", "ap"}, CLI_NOTHING, "apply app approval "},
        {{"muster", "--url=m1", "--json", "app", "sh"}, CLI_NOTHING, "show "},
        {{"muster", "--url", "m1", "app", "show", ""}, CLI_APP, ""},
        {{"muster", "--url", "m"}, CLI_NOTHING, ""},
        /* The next ones are lines as Bash splits them. */
        {{"muster", "--url", "=", "http", ":", "//m1", ":", "80", "app", "show", ""},
         CLI_APP,
         ""},
        {{"muster", "--url", "=", "http", ":", "//m1", ":", "a"}, CLI_NOTHING, ""},
        {{"muster", "app", "show", "--url", "=", "http", ":", "//m1", ":", "80", ""},
         CLI_APP,
         ""},
        {{"muster", "--work_dir=/tmp", "a"}, CLI_NOTHING, ""},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        check_words(cases[i].words, cases[i].kind, cases[i].wanted);
    }
}

static void completion_finds_the_url_option_in_the_typed_line(void **state)
{
    (void)state;
    static const struct {
        const char *words[16];
        const char *url; /* NULL: none */
    } cases[] = {
        {{"muster", "app", "show"}, NULL},
        {{"muster", "app", "show", "--url"}, NULL},
        {{"muster", "--url="}, NULL},
        {{"muster", "--url=http://m1:80", "app", "show"}, "http://m1:80"},
        {{"muster", "app", "show", "--url", "m1"}, "m1"},
        {{"muster", "--url", "m1", "app", "--url=m2"}, "m2"},
        /* The next ones are lines as Bash splits them. */
        {{"muster", "--url", "=", "http", ":", "//m1", ":", "80,m2", "app"},
         "http://m1:80,m2"},
        {{"muster", "app", "--url", "http", ":", "//[", "::", "1]", ":", "80"},
         "http://[::1]:80"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        size_t count = 0;
        while (cases[i].words[count] != NULL) {
            count++;
        }
        char *url = cli_completion_url(cases[i].words, count);
        if (cases[i].url == NULL) {
            assert_null(url);
        } else {
            assert_non_null(url);
            assert_string_equal(url, cases[i].url);
        }
        free(url);
    }
}

/* At any position of the cursor, the completion does not read past the last word. */
static void any_line_can_be_completed(void **state)
{
    (void)state;
    for (const struct cli_command *c = cli_command_first(); c != NULL;
         c = cli_command_next(c)) {
        char name[64];
        size_t len = strcspn(c->name, " ");
        memcpy(name, c->name, len);
        name[len] = '\0';
        const char *second = c->name[len] == '\0' ? "" : c->name + len + 1;
        const char *const words[] = {"muster", name, second, "=", "--", "-n", ""};
        for (size_t count = 0; count <= 7; count++) {
            for (size_t index = 0; index <= 9; index++) {
                struct mu_buf out;
                mu_buf_init(&out, 100000);
                struct cli_completion place = {.out = &out};
                (void)cli_complete(words, count, index, &place);
                mu_buf_release(&out);
            }
        }
    }
}

static void every_shell_has_a_script(void **state)
{
    (void)state;
    assert_non_null(cli_completion_script("bash"));
    assert_non_null(cli_completion_script("zsh"));
    assert_non_null(cli_completion_script("fish"));
    assert_null(cli_completion_script("csh"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(command_names_are_completed),
        cmocka_unit_test(arguments_are_completed_by_the_kind_that_the_command_expects),
        cmocka_unit_test(options_may_come_before_the_command),
        cmocka_unit_test(completion_finds_the_url_option_in_the_typed_line),
        cmocka_unit_test(any_line_can_be_completed),
        cmocka_unit_test(every_shell_has_a_script),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
