/* See number_texts.h. */
#include "definitions/json/number_texts.h"

#include <string.h>

/* Inside these members, at any depth, all values are strings. */
static const char *const text_members[] = {
    "args",    "argv",       "constraints",     "env", "environment", "labels",
    "options", "parameters", "responseHeaders",
};

struct scan {
    const char *s;
    size_t len, at;
    const char *name; /* the last string that was read */
    size_t name_len;
    /* The next value belongs to one of text_members. */
    bool names_texts;
    size_t depth; /* number of open objects and arrays */
    /* Depth of the outermost open object or array whose values are strings. 0 if no such
     * object or array is open. */
    size_t text_depth;
};

enum kind { BLANK, MARK, QUOTE, OTHER };

static enum kind kind_of(char c)
{
    switch (c) {
    case ' ':
    case '\t':
    case '\r':
    case '\n':
        return BLANK;
    case '{':
    case '}':
    case '[':
    case ']':
    case ',':
    case ':':
        return MARK;
    case '"':
        return QUOTE;
    default:
        return OTHER;
    }
}

static size_t digits(const char *s, size_t len)
{
    size_t n = 0;
    while (n < len && s[n] >= '0' && s[n] <= '9') {
        n++;
    }
    return n;
}

bool mrt_json_is_number(const char *s, size_t len)
{
    size_t i = len > 0 && s[0] == '-' ? 1 : 0;
    size_t whole = digits(s + i, len - i);
    /* JSON allows no zero before other digits (RFC 8259, section 6). */
    if (whole == 0 || (whole > 1 && s[i] == '0')) {
        return false;
    }
    i += whole;
    if (i < len && s[i] == '.') {
        size_t fraction = digits(s + i + 1, len - i - 1);
        if (fraction == 0) {
            return false;
        }
        i += 1 + fraction;
    }
    if (i < len && (s[i] == 'e' || s[i] == 'E')) {
        i += i + 1 < len && (s[i + 1] == '+' || s[i + 1] == '-') ? 2 : 1;
        size_t exponent = digits(s + i, len - i);
        if (exponent == 0) {
            return false;
        }
        i += exponent;
    }
    return i == len;
}

static void take_string(struct scan *c)
{
    size_t begin = ++c->at;
    while (c->at < c->len && c->s[c->at] != '"') {
        c->at += c->s[c->at] == '\\' ? 2 : 1;
    }
    /* A backslash at the end of the text moves c->at beyond the end. */
    size_t end = c->at < c->len ? c->at : c->len;
    c->name = c->s + begin;
    c->name_len = end - begin;
    c->at = end < c->len ? end + 1 : end;
}

bool mrt_json_is_text_member(const char *name, size_t len)
{
    for (size_t i = 0; i < sizeof(text_members) / sizeof(text_members[0]); i++) {
        if (strlen(text_members[i]) == len && memcmp(text_members[i], name, len) == 0) {
            return true;
        }
    }
    return false;
}

/* Read a bracket, a comma or a colon, and record whether the values after it must be
 * strings. */
static void take_mark(struct scan *c)
{
    char mark = c->s[c->at++];
    if (mark == ':') {
        c->names_texts = mrt_json_is_text_member(c->name, c->name_len);
        return;
    }
    if (mark == '{' || mark == '[') {
        c->depth++;
        if (c->text_depth == 0 && c->names_texts) {
            c->text_depth = c->depth;
        }
    } else if ((mark == '}' || mark == ']') && c->depth > 0) {
        /* Stop quoting only if this bracket closes the object or array at text_depth. The
         * end of an inner object or array changes nothing. */
        c->text_depth = c->text_depth == c->depth ? 0 : c->text_depth;
        c->depth--;
    }
    c->names_texts = false;
}

/* Find the next number that must become a string. Its bytes are [*out_begin, c->at). */
static bool next_number(struct scan *c, size_t *out_begin)
{
    while (c->at < c->len) {
        size_t begin = c->at;
        switch (kind_of(c->s[begin])) {
        case BLANK:
            c->at++;
            break;
        case MARK:
            take_mark(c);
            break;
        case QUOTE:
            take_string(c);
            break;
        case OTHER:
            while (c->at < c->len && kind_of(c->s[c->at]) == OTHER) {
                c->at++;
            }
            /* Leave true, false, null and invalid words as they are. jansson then reports
             * the invalid ones. */
            if (c->text_depth > 0 && mrt_json_is_number(c->s + begin, c->at - begin)) {
                *out_begin = begin;
                return true;
            }
            break;
        }
    }
    return false;
}

void mrt_json_quote_numbers(const char *json, size_t len, struct mu_buf *out)
{
    struct scan c = {.s = json, .len = len, .name = ""};
    size_t done = 0;
    size_t begin;
    while (next_number(&c, &begin)) {
        /* Copy everything since the last number in one piece. Most of a definition is not
         * numbers. */
        (void)mu_buf_append(out, json + done, begin - done);
        (void)mu_buf_putc(out, '"');
        (void)mu_buf_append(out, json + begin, c.at - begin);
        (void)mu_buf_putc(out, '"');
        done = c.at;
    }
    (void)mu_buf_append(out, json + done, len - done);
}
