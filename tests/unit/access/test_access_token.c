/* JSON web tokens. */
#include "unit/base/cm.h"

#include <string.h>

#include "access/token.h"
#include "base/base64.h"

#define KEY "a key of thirty-two bytes, or so"
#define NOW 1700000000

static int check(const char *text, const char *key, int64_t now, bool *out_is_forged)
{
    struct token t;
    struct mu_error err;
    int status = token_read(text, &t, &err);
    if (status == 0) {
        status = token_check(&t, key, strlen(key), now, out_is_forged, &err);
        token_release(&t);
    }
    return status;
}

static void a_token_is_read_back_and_checked_for_time_and_key(void **state)
{
    (void)state;
    char name[] = "ann \"\xc3\xa4\"";
    const struct token_claims claims = {
        .principal = name, .issued_at = NOW, .not_before = NOW, .expires_at = NOW + 60};
    struct mu_buf text;
    struct token t;
    struct mu_error err;
    mu_buf_init(&text, TOKEN_TEXT_MAX);
    token_append(&text, &claims, KEY, strlen(KEY));
    assert_int_equal(token_read(text.data, &t, &err), 0);
    assert_string_equal(t.claims.principal, claims.principal);
    assert_null(t.claims.framework_id);
    assert_int_equal(t.claims.issued_at, NOW);
    assert_int_equal(t.claims.expires_at, NOW + 60);
    token_release(&t);

    bool is_forged = true;
    assert_int_equal(check(text.data, KEY, NOW, &is_forged), 0);
    assert_false(is_forged);
    assert_int_equal(check(text.data, KEY, NOW + 59, &is_forged), 0);
    assert_int_equal(check(text.data, KEY, NOW + 60, &is_forged), MU_E_INVALID);
    assert_false(is_forged);
    /* The clock of the host that issued the token may be a little ahead. */
    assert_int_equal(check(text.data, KEY, NOW - 30, &is_forged), 0);
    assert_int_equal(check(text.data, KEY, NOW - 31, &is_forged), MU_E_INVALID);
    assert_int_equal(check(text.data, "another key", NOW, &is_forged), MU_E_INVALID);
    assert_true(is_forged);
    mu_buf_release(&text);
}

/* The example of RFC 7515, appendix A.1. Its header and its claims have line breaks. */
static void the_example_of_the_rfc_is_read(void **state)
{
    (void)state;
    static const char text[] =
        "eyJ0eXAiOiJKV1QiLA0KICJhbGciOiJIUzI1NiJ9."
        "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFt"
        "cGxlLmNvbS9pc19yb290Ijp0cnVlfQ."
        "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
    static const char key[] =
        "AyM1SysPpbyDfgZld3umj1qzKObwVMkoqQ-EstJQLr_T-1qS0gZH75aKtMN3Yj0"
        "iPS4hcgUuTwjAzZr1Z9CAow";
    struct mu_buf k;
    struct token t;
    struct mu_error err;
    bool is_forged = true;
    mu_buf_init(&k, 100);
    assert_int_equal(base64_decode(key, strlen(key), BASE64_URL, &k), 0);
    assert_int_equal(token_read(text, &t, &err), 0);
    assert_int_equal(t.claims.expires_at, 1300819380);
    assert_int_equal(token_check(&t, k.data, k.len, 1300819379, &is_forged, &err), 0);
    token_release(&t);
    mu_buf_release(&k);
}

/* Write a token with this header and these claims, and with the right signature for
 * KEY. */
static void sign(struct mu_buf *out, const char *header, const char *claims)
{
    struct digest d;
    mu_buf_clear(out);
    base64_append(out, header, strlen(header), BASE64_URL);
    (void)mu_buf_putc(out, '.');
    base64_append(out, claims, strlen(claims), BASE64_URL);
    digest_sign(KEY, strlen(KEY), out->data, out->len, &d);
    (void)mu_buf_putc(out, '.');
    base64_append(out, d.bytes, DIGEST_SIZE, BASE64_URL);
}

static void only_hs256_tokens_with_valid_claims_are_accepted(void **state)
{
    (void)state;
    static const struct {
        const char *header, *claims;
        int status;
    } cases[] = {
        {"{\"alg\":\"HS256\"}", "{\"sub\":\"ann\"}", 0},
        {"{\"alg\":\"HS256\",\"typ\":\"JWT\"}",
         "{\"fid\":\"F\",\"eid\":\"E\",\"cid\":\"C\",\"other\":[1]}", 0},
        {"{\"alg\":\"none\"}", "{\"sub\":\"ann\"}", MU_E_INVALID},
        {"{\"alg\":\"hs256\"}", "{\"sub\":\"ann\"}", MU_E_INVALID},
        {"{\"alg\":\"HS512\"}", "{\"sub\":\"ann\"}", MU_E_INVALID},
        {"{\"alg\":\"RS256\"}", "{\"sub\":\"ann\"}", MU_E_INVALID},
        {"{}", "{\"sub\":\"ann\"}", MU_E_INVALID},
        {"[]", "{\"sub\":\"ann\"}", MU_E_INVALID},
        {"{\"alg\":\"HS256\",\"crit\":[\"x\"]}", "{\"sub\":\"ann\"}", MU_E_INVALID},
        {"{\"alg\":\"HS256\",\"alg\":\"HS256\"}", "{\"sub\":\"ann\"}", MU_E_INVALID},
        {"{\"alg\":\"HS256\"}", "{\"sub\":1}", MU_E_INVALID},
        {"{\"alg\":\"HS256\"}", "{\"sub\":\"\"}", MU_E_INVALID},
        {"{\"alg\":\"HS256\"}", "{\"sub\":\"a\",\"exp\":\"1\"}", MU_E_INVALID},
        {"{\"alg\":\"HS256\"}", "{\"sub\":\"a\",\"exp\":0}", MU_E_INVALID},
        {"{\"alg\":\"HS256\"}", "{\"sub\":\"a\",\"exp\":-5}", MU_E_INVALID},
        {"{\"alg\":\"HS256\"}", "{\"sub\":\"a\",\"exp\":1e300}", MU_E_INVALID},
        {"{\"alg\":\"HS256\"}", "{\"sub\":\"a\",\"exp\":1800000000.5}", 0},
        {"{\"alg\":\"HS256\"}", "{\"sub\":\"a\"} x", MU_E_INVALID},
        {"{\"alg\":\"HS256\"}", "", MU_E_INVALID},
    };
    struct mu_buf text;
    mu_buf_init(&text, TOKEN_TEXT_MAX);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        bool is_forged = false;
        sign(&text, cases[i].header, cases[i].claims);
        int status = check(text.data, KEY, NOW, &is_forged);
        if (status != cases[i].status) {
            fail_msg("%s %s: %d", cases[i].header, cases[i].claims, status);
        }
    }
    mu_buf_release(&text);
}

static void a_change_of_any_character_is_noticed(void **state)
{
    (void)state;
    struct mu_buf text;
    mu_buf_init(&text, TOKEN_TEXT_MAX);
    sign(&text, "{\"alg\":\"HS256\"}", "{\"sub\":\"ann\"}");
    for (size_t i = 0; i < text.len; i++) {
        char old = text.data[i];
        bool is_forged = false;
        text.data[i] = old == 'B' ? 'C' : 'B';
        assert_int_equal(check(text.data, KEY, NOW, &is_forged), MU_E_INVALID);
        text.data[i] = '\0';
        assert_int_equal(check(text.data, KEY, NOW, &is_forged), MU_E_INVALID);
        text.data[i] = old;
    }
    (void)mu_buf_puts(&text, ".x");
    bool is_forged = false;
    assert_int_equal(check(text.data, KEY, NOW, &is_forged), MU_E_INVALID);
    mu_buf_release(&text);
}

static int start(void **state)
{
    (void)state;
    struct mu_error err;
    return digest_start(&err);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_token_is_read_back_and_checked_for_time_and_key),
        cmocka_unit_test(the_example_of_the_rfc_is_read),
        cmocka_unit_test(only_hs256_tokens_with_valid_claims_are_accepted),
        cmocka_unit_test(a_change_of_any_character_is_noticed),
    };
    return cmocka_run_group_tests(tests, start, NULL);
}
