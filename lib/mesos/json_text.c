/* See json_text.h. */
#include "mesos/json_text.h"

#include <ctype.h>
#include <string.h>

#include <muster/buf.h>
#include <muster/text.h>

/* A JSON string begins at position i. Return the position after its closing quote. */
static size_t after_string(const char *text, size_t len, size_t i)
{
    for (i++; i < len && text[i] != '"'; i++) {
        i += text[i] == '\\';
    }
    return i + 1;
}

static bool is_number_part(char c)
{
    return isdigit((unsigned char)c) || strchr("+-.eE", c) != NULL;
}

/* Numbers of up to 18 characters without an exponent fit into 64 bits and into a double.
 */
static bool may_be_too_large(const char *number, size_t len)
{
    return len > 18 || memchr(number, 'e', len) != NULL ||
           memchr(number, 'E', len) != NULL;
}

/* jansson refuses integers of 2^63 and more and doubles such as 1e999. Mesos accepts
 * both. For example, an unlimited size is 18446744073709551615. Put quotation marks
 * around such numbers and parse again. This works because json_read.c also accepts a
 * number that is given as a string. */
static json_t *parse_with_large_numbers(const char *text, size_t len, json_error_t *where)
{
    struct mu_buf quoted;
    mu_buf_init(&quoted, 2 * len + 2);
    for (size_t i = 0, end; i < len; i = end) {
        end = i + 1;
        bool is_large = false;
        if (text[i] == '"') {
            end = after_string(text, len, i);
            end = end < len ? end : len;
        } else if (isdigit((unsigned char)text[i]) || text[i] == '-') {
            while (end < len && text[end] != '\0' && is_number_part(text[end])) {
                end++;
            }
            is_large = may_be_too_large(text + i, end - i);
        }
        (void)mu_buf_append(&quoted, "\"", is_large);
        (void)mu_buf_append(&quoted, text + i, end - i);
        (void)mu_buf_append(&quoted, "\"", is_large);
    }
    json_t *root = json_loadb(mu_buf_str(&quoted), quoted.len,
                              JSON_DECODE_ANY | JSON_ALLOW_NUL, where);
    mu_buf_release(&quoted);
    return root;
}

/* Set err. As in Mesos, the error text quotes the rest of the line that contains the
 * error. */
static void
explain(const char *text, size_t len, const json_error_t *where, struct mu_error *err)
{
    size_t begin = where->position > 0 ? (size_t)where->position : 0;
    begin = begin < len ? begin : len;
    if (json_error_code(where) != json_error_premature_end_of_input && begin > 0) {
        /* jansson reports where the invalid token ends. Go back to its start. */
        begin--;
        while (begin > 0 && isalnum((unsigned char)text[begin]) &&
               isalnum((unsigned char)text[begin - 1])) {
            begin--;
        }
    }
    char rest[101];
    size_t count = 0;
    for (size_t i = begin; i < len && text[i] != '\n' && count < sizeof(rest) - 1; i++) {
        if (isprint((unsigned char)text[i])) {
            rest[count++] = text[i];
        }
    }
    rest[count] = '\0';
    mu_fail(err, MU_E_INVALID,
            "Failed to parse body into JSON: syntax error at line %d near: %s",
            where->line, rest);
}

json_t *mesos_json_parse(const char *text, size_t len, struct mu_error *err)
{
    struct mu_error why;
    if (mu_json_check_size(text, len, &why) < 0) {
        mu_fail(err, MU_E_INVALID, "Failed to parse body into JSON: %s", why.text);
        return NULL;
    }
    json_error_t where;
    json_t *root = json_loadb(text, len, JSON_DECODE_ANY | JSON_ALLOW_NUL, &where);
    if (root == NULL && json_error_code(&where) == json_error_numeric_overflow) {
        root = parse_with_large_numbers(text, len, &where);
    }
    if (root == NULL) {
        explain(text, len, &where, err);
    }
    return root;
}
