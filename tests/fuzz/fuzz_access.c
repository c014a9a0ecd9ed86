/* Fuzzes credentials files, --acls, JSON web tokens and headers. The first byte chooses
 * one of them. If a parser accepts the input, the target also uses the result. */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "access/acls.h"
#include "access/gate.h"
#include "access/token.h"
#include "credentials/credentials.h"
#include "credentials/digest.h"
#include "http/http_share.h"
#include "unit/access/review_call.h"

static void try_credentials(const char *text)
{
    struct credentials *c = NULL;
    struct mu_error err;
    if (credentials_parse(text, &c, &err) < 0) {
        return;
    }
    assert(credentials_count(c) > 0);
    for (size_t i = 0; i < credentials_count(c); i++) {
        const char *principal = credentials_principal(c, i);
        struct digest key;
        assert(credentials_check(c, principal, credentials_secret(c, i)) == principal);
        assert(credentials_session_key(c, principal, &key) == principal);
    }
    credentials_destroy(c);
}

static void on_warning(void *arg, size_t line, const char *action, const char *advice)
{
    (void)arg;
    assert(line > 0 && acls_action(action) >= 0 && advice[0] != '\0');
}

static void try_acls(const char *text)
{
    struct acls *a = NULL;
    struct mu_error err;
    if (acls_parse(text, &a, &err) < 0) {
        return;
    }
    int action = acls_action("view_apps");
    static const char *const apps[] = {"/a", "/a/b", "a"};
    for (size_t i = 0; i < 3; i++) {
        /* A user who may see one app may see the list of apps. */
        assert(!acls_may(a, action, "ann", apps[i]) || acls_may_some(a, action, "ann"));
    }
    assert(!acls_differ_for(a, a, "ann"));
    review_call((struct mu_acl_review){.names = apps,
                                       .name_count = 3,
                                       .has_all_people = true,
                                       .has_all_frameworks = true,
                                       .warn = on_warning},
                text);
    acls_destroy(a);
}

static void try_token(const char *text)
{
    struct token t;
    struct mu_error err;
    bool is_forged = false;
    if (token_read(text, &t, &err) < 0) {
        return;
    }
    assert(token_check(&t, "key", 3, 1, &is_forged, &err) < 0 || !is_forged);
    /* A token with the same claims can be read again. */
    struct mu_buf again;
    mu_buf_init(&again, 2 * TOKEN_TEXT_MAX);
    token_append(&again, &t.claims, "key", 3);
    token_release(&t);
    if (mu_buf_ok(&again) && again.len <= TOKEN_TEXT_MAX) {
        assert(token_read(mu_buf_str(&again), &t, &err) == 0);
        (void)token_check(&t, "key", 3, 1, &is_forged, &err);
        assert(!is_forged);
        token_release(&t);
    }
    mu_buf_release(&again);
}

/* The text is the value of a header, as every client can send it. */
static void try_sender(const char *text)
{
    static const char *const names[] = {"Authorization", "Cookie"};
    for (size_t i = 0; i < 2; i++) {
        const struct mu_http_header header = {names[i], text};
        const struct mu_http_request request = {.headers = &header, .header_count = 1};
        struct sender s;
        char address[SENDER_ADDRESS_MAX];
        sender_read(&request, &s);
        assert(s.form != SENDER_PASSWORD ||
               strlen(s.text.data) + 1 + strlen(s.password) == s.text.len);
        mu_buf_release(&s.text);
        http_share_address(text, address);
        assert(strlen(address) < sizeof(address));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 1 || size > 8192) {
        return 0;
    }
    struct mu_error err;
    assert(digest_start(&err) == 0);
    char *text = malloc(size);
    memcpy(text, data + 1, size - 1);
    text[size - 1] = '\0';
    switch (data[0] % 4) {
    case 0:
        try_credentials(text);
        break;
    case 1:
        try_acls(text);
        break;
    case 2:
        try_token(text);
        break;
    default:
        try_sender(text);
        break;
    }
    free(text);
    return 0;
}
