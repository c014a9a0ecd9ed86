/* Credentials files: their formats, their error texts, and the check of a secret. */
#include "unit/base/cm.h"

#include <string.h>

#include "credentials/credentials.h"
#include "credentials/digest.h"

static struct credentials *parse(const char *text)
{
    struct credentials *c = NULL;
    struct mu_error err;
    if (credentials_parse(text, &c, &err) < 0) {
        fail_msg("%s", err.text);
    }
    return c;
}

static void all_credentials_file_formats_of_mesos_are_read(void **state)
{
    (void)state;
    static const char *const texts[] = {
        ("{\"credentials\": [{\"principal\": \"ann\", \"secret\": \"a b\"},\n"
         " {\"principal\": \"bob\", \"secret\": \"x:y\"}]}"),
        "ann a_b\nbob x:y",
        "\r\n  ann\ta_b \r\n\n bob   x:y\r\n",
    };
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct credentials *c = parse(texts[i]);
        assert_int_equal(credentials_count(c), 2);
        assert_string_equal(credentials_principal(c, 0), "ann");
        assert_string_equal(credentials_secret(c, 0), i == 0 ? "a b" : "a_b");
        assert_string_equal(credentials_principal(c, 1), "bob");
        assert_string_equal(credentials_secret(c, 1), "x:y");
        credentials_destroy(c);
    }
    struct credentials *one = parse("{\"principal\": \"agent\", \"secret\": \"s\"}");
    assert_int_equal(credentials_count(one), 1);
    assert_string_equal(credentials_check(one, "agent", "s"), "agent");
    credentials_destroy(one);
}

static void errors_name_the_line_and_no_secret(void **state)
{
    (void)state;
    static const struct {
        const char *text, *error;
    } cases[] = {
        {"", "it contains no credentials"},
        {"\n \n", "it contains no credentials"},
        {"{\"credentials\": []}", "it contains no credentials"},
        {"ann one\nbob", "line 2: a principal without a secret"},
        {"ann one\n\nbob hidden hidden", "line 3: more than a principal and a secret"},
        {"ann one\nann hidden", "line 2: this principal has a secret already"},
        {"a:b hidden", "line 1: a principal must not have a colon, because HTTP cannot "
                       "send it"},
        {"{\"credentials\":\n[{\"principal\": \"a\", \"secret\": \"b\"},\n"
         "{\"principal\": \"hidden\"}]}",
         "line 3: a credential needs a \"principal\" and a \"secret\", both strings"},
        {"{\"x\": [\"]\", {}],\n\"credentials\": [\n\n{\"principal\": 1, \"secret\": "
         "\"hidden\"}]}",
         "line 4: a credential needs a \"principal\" and a \"secret\", both strings"},
        {"{\"credentials\": 1}", "\"credentials\" is not a list"},
        {"{\"credentials\": [{\"principal\": \"a\", \"secret\": \"\"}]}",
         "line 1: the principal or the secret is empty"},
        {"{\"principal\": \"a\",\n\"secret\": \"hidden}",
         "JSON at line 2 column 18: the text ends too early: a bracket or a quotation "
         "mark is missing"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct credentials *c = NULL;
        struct mu_error err;
        assert_int_equal(credentials_parse(cases[i].text, &c, &err), MU_E_INVALID);
        assert_string_equal(err.text, cases[i].error);
        assert_null(c);
    }
}

static void a_principal_is_accepted_only_with_its_own_secret(void **state)
{
    (void)state;
    struct credentials *c = parse("ann one\nbob two");
    assert_string_equal(credentials_check(c, "ann", "one"), "ann");
    assert_string_equal(credentials_check(c, "bob", "two"), "bob");
    static const char *const wrong[][2] = {
        {"ann", "two"},  {"ann", ""},    {"ann", "on"}, {"", ""},
        {"carl", "one"}, {"bob", "one"}, {"An", "one"}, {"ann", "one "}};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_null(credentials_check(c, wrong[i][0], wrong[i][1]));
    }
    credentials_destroy(c);
}

static void a_pair_is_split_at_the_first_colon(void **state)
{
    (void)state;
    struct credentials *c = NULL;
    struct mu_error err;
    assert_int_equal(credentials_parse_pair("admin:a:b c", &c, &err), 0);
    assert_string_equal(credentials_check(c, "admin", "a:b c"), "admin");
    credentials_destroy(c);
    static const char *const bad[] = {"", "hidden", ":hidden", "hidden:"};
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_int_equal(credentials_parse_pair(bad[i], &c, &err), MU_E_INVALID);
        assert_null(strstr(err.text, "hidden"));
    }
}

static void a_new_secret_changes_only_its_own_session_key(void **state)
{
    (void)state;
    struct credentials *old = parse("ann one\nbob two");
    /* The new credentials have another order, as they may have on another master. Only
     * ann's secret has changed. */
    struct credentials *new = parse("bob two\nann changed");
    struct digest a;
    struct digest b;
    assert_string_equal(credentials_session_key(old, "bob", &a), "bob");
    assert_string_equal(credentials_session_key(new, "bob", &b), "bob");
    assert_true(digest_equal(&a, &b));
    assert_string_equal(credentials_session_key(old, "ann", &a), "ann");
    assert_false(digest_equal(&a, &b));
    (void)credentials_session_key(new, "ann", &b);
    assert_false(digest_equal(&a, &b));
    assert_null(credentials_session_key(old, "carl", &b));
    assert_false(digest_equal(&a, &b));
    credentials_destroy(old);
    credentials_destroy(new);
}

static void a_comment_is_no_credential(void **state)
{
    (void)state;
    struct credentials *c = NULL;
    assert_int_equal(
        credentials_parse("# the users of the cluster\n#ann one\n  # ben\neva #two\n", &c,
                          NULL),
        0);
    assert_int_equal(credentials_count(c), 1);
    assert_non_null(credentials_check(c, "eva", "#two"));
    credentials_destroy(c);
}

static void an_other_secret_is_a_list_of_its_own(void **state)
{
    (void)state;
    struct credentials *c = NULL;
    assert_int_equal(
        credentials_parse(
            "{\"principal\":\"a\",\"secret\":\"one\",\"other_secret\":null}", &c, NULL),
        MU_E_INVALID);
    assert_int_equal(
        credentials_parse(
            "{\"principal\":\"a\",\"secret\":\"one\",\"other_secret\":\"two\"}", &c,
            NULL),
        0);
    assert_int_equal(credentials_count(c), 1);
    assert_string_equal(credentials_secret(c, 0), "one");
    assert_non_null(credentials_check(credentials_others(c), "a", "two"));
    credentials_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_credentials_file_formats_of_mesos_are_read),
        cmocka_unit_test(errors_name_the_line_and_no_secret),
        cmocka_unit_test(a_principal_is_accepted_only_with_its_own_secret),
        cmocka_unit_test(a_pair_is_split_at_the_first_colon),
        cmocka_unit_test(a_new_secret_changes_only_its_own_session_key),
        cmocka_unit_test(a_comment_is_no_credential),
        cmocka_unit_test(an_other_secret_is_a_list_of_its_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
