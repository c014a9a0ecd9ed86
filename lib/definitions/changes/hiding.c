/* See hiding.h. */
#include "definitions/changes/hiding.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include <muster/buf.h>

#include "kit/alloc.h"

#define BLANKS " \t"

/* Is name[at] the end of a word, as in "KEY_ID" and "apiKeyId"? */
static bool ends_word(const char *name, size_t len, size_t at)
{
    return at == len || !isalpha((unsigned char)name[at]) ||
           (islower((unsigned char)name[at - 1]) && isupper((unsigned char)name[at]));
}

bool mrt_name_is_secret(const char *name, size_t len)
{
    static const struct {
        const char *text;
        bool must_end_word; /* "KEYBOARD" and "AUTHOR" are no secrets */
    } signs[] = {
        {"passw", false},   {"passphrase", false}, {"secret", false},
        {"token", false},   {"credential", false}, {"authorization", false},
        {"webhook", false}, {"signature", false},  {"pass", true},
        {"pwd", true},      {"pw", true},          {"key", true},
        {"keys", true},     {"auth", true},        {"dsn", true},
        {"salt", true},     {"sig", true},         {"cookie", true},
    };
    for (size_t at = 0; at < len; at++) {
        int first = tolower((unsigned char)name[at]);
        for (size_t i = 0; i < PLUG_COUNT_OF(signs); i++) {
            size_t n = first == signs[i].text[0] ? strlen(signs[i].text) : len + 1;
            if (n <= len - at && strncasecmp(name + at, signs[i].text, n) == 0 &&
                (!signs[i].must_end_word || ends_word(name, len, at + n))) {
                return true;
            }
        }
    }
    return false;
}

static size_t name_length(const char *s)
{
    size_t len = 0;
    while (isalnum((unsigned char)s[len]) ||
           (s[len] != '\0' && strchr("_-.", s[len]) != NULL)) {
        len++;
    }
    return len;
}

/* `s` follows a secret name. Return the length of the value, which begins at *out_value,
 * or 0. The forms are NAME=VALUE, "NAME": VALUE, --NAME VALUE, and NAME VALUE at the
 * start of a line. */
static size_t
find_value(const char *s, bool is_option, bool is_first, const char **out_value)
{
    s += *s == '"' || *s == '\'';
    size_t blanks = strspn(s, BLANKS);
    s += blanks;
    size_t marks = strspn(s, "=:>");
    if (marks == 0 && (blanks == 0 || !(is_option || is_first))) {
        return 0;
    }
    bool takes_line = *s == ':' || *s == '>' || (!is_option && (blanks > 0 || is_first));
    s += marks;
    s += strspn(s, BLANKS);
    const char quote = *s == '"' ? '"' : *s == '\'' ? '\'' : '\0';
    s += quote != '\0';
    *out_value = s;
    /* The name of a variable, as in "$PASSWORD", helps the reader. "$2a$..." is a hash.
     */
    if (quote != '\'' && s[0] == '$' && (s[1] == '{' || isupper((unsigned char)s[1]))) {
        return 0;
    }
    size_t len = 0;
    while (quote != '\0' && s[len] != '\0' && s[len] != quote) {
        len += s[len] == '\\' && s[len + 1] != '\0' ? 2 : 1;
    }
    return quote != '\0' ? len : takes_line ? strlen(s) : strcspn(s, BLANKS);
}

/* `s` follows "://". Return the length of "USER:PASSWORD", or 0. People do not always
 * escape the slashes of a password. */
static size_t credentials_length(const char *s)
{
    enum { CREDENTIALS_MAX = 4096 };
    size_t len = 0;
    bool has_colon = false;
    for (size_t i = 0;
         i < CREDENTIALS_MAX && s[i] != '\0' && strchr(BLANKS "\"", s[i]) == NULL; i++) {
        has_colon = has_colon || s[i] == ':';
        if ((s[i] == '/' && !has_colon) || strncmp(s + i, "://", 3) == 0) {
            break;
        }
        len = s[i] == '@' ? i : len;
    }
    return len;
}

/* `s` follows a name and a colon. Programs in Go name a database as
 * "USER:PASSWORD@tcp(HOST)". Return the length of such a password, or 0. */
static size_t go_password_length(const char *s)
{
    size_t len = strcspn(s, BLANKS ":@");
    return strncmp(s + len, "@tcp(", 5) == 0 ? len : 0;
}

static void hide_line(const char *line, struct mu_buf *out)
{
    const char *first = line + strspn(line, BLANKS "#;"), *done = line;
    for (const char *s = line; *s != '\0';) {
        size_t len = name_length(s), hidden = 0;
        const char *value = NULL;
        if (strncmp(s, "://", 3) == 0) {
            value = s + 3;
            hidden = credentials_length(value);
        } else if (mrt_name_is_secret(s, len)) {
            hidden = find_value(s + len, *s == '-', s == first, &value);
        } else if (len > 0 && s[len] == ':') {
            value = s + len + 1;
            hidden = go_password_length(value);
        }
        s += len > 0 ? len : 1;
        if (hidden > 0) {
            (void)mu_buf_append(out, done, (size_t)(value - done));
            (void)mu_buf_puts(out, MRT_HIDDEN);
            s = done = value + hidden;
        }
    }
    (void)mu_buf_puts(out, done);
}

char *mrt_text_hidden(const char *text)
{
    struct mu_buf out;
    char *copy = plug_strdup(text);
    bool is_in_key = false;
    /* A line of one character can become MRT_HIDDEN. */
    mu_buf_init(&out, (strlen(text) + 1) * sizeof(MRT_HIDDEN));
    for (char *line = copy; line != NULL;) {
        char *end = strchr(line, '\n');
        if (end != NULL) {
            *end = '\0';
        }
        bool is_border =
            strstr(line, "PRIVATE KEY") != NULL && strstr(line, "-----") != NULL;
        if ((is_border || is_in_key) && line[0] != '\0') {
            (void)mu_buf_puts(&out, MRT_HIDDEN);
        } else {
            hide_line(line, &out);
        }
        is_in_key = is_border ? strstr(line, "-----END") == NULL : is_in_key;
        (void)mu_buf_puts(&out, end != NULL ? "\n" : "");
        line = end != NULL ? end + 1 : NULL;
    }
    free(copy);
    copy = plug_strdup(mu_buf_str(&out));
    mu_buf_release(&out);
    return copy;
}
