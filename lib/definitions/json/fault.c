/* See fault.h. This is a pushdown automaton for the grammar of RFC 8259: `wants` is its
 * state, and `open` is its stack. */
#include "definitions/json/fault.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <muster/text.h>

#include "definitions/json/number_texts.h"

enum { DEPTH_MAX = 2048, WORD_SHOWN = 20 };

enum wants {
    A_VALUE,
    FIRST_VALUE, /* or the end of the array */
    A_NAME,
    FIRST_NAME, /* or the end of the object */
    A_COLON,
    A_COMMA, /* or the end of the open object or array */
    THE_END,
};

struct reader {
    const char *s;
    size_t len, at;
    enum wants wants;
    char open[DEPTH_MAX]; /* the bracket that closes each level */
    size_t depth;
    size_t *out_at;
    struct mu_error *err;
};

__attribute__((format(printf, 3, 4))) static int
fault(const struct reader *r, size_t at, const char *fmt, ...)
{
    char what[160];
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(what, sizeof(what), fmt, ap);
    va_end(ap);
    *r->out_at = at;
    return mu_fail(r->err, MU_E_INVALID, "%s", what);
}

/* A value is complete. Set what may follow. */
static void value_ends(struct reader *r)
{
    r->wants = r->depth == 0 ? THE_END : A_COMMA;
}

static bool wants_value(const struct reader *r)
{
    return r->wants == A_VALUE || r->wants == FIRST_VALUE;
}

/* A value or a name begins here. Report a fault if neither is allowed at this
 * position. */
static int check_beginning(const struct reader *r)
{
    switch (r->wants) {
    case A_COLON:
        return fault(r, r->at, "a colon is missing in front of this");
    case A_COMMA:
        return fault(r, r->at, "a comma is missing in front of this");
    case THE_END:
        return fault(r, r->at, "the JSON text has ended, but more follows");
    case A_VALUE:
    case FIRST_VALUE:
    case A_NAME:
    case FIRST_NAME:
        break;
    }
    return 0;
}

/* ---- strings ---- */

static int take_string(struct reader *r)
{
    size_t begin = r->at++;
    int status = 0;
    while (status == 0 && r->at < r->len && r->s[r->at] != '"') {
        unsigned char c = (unsigned char)r->s[r->at];
        if (c == '\n' || c == '\r') {
            status = fault(r, r->at,
                           "a line ends inside quotation marks; is the closing quotation "
                           "mark missing? A line "
                           "break in a string is written as \\n");
        } else if (c < ' ') {
            status = fault(r, r->at,
                           c == '\t' ? "a tab in a string is written as \\t"
                                     : "a control character in a string");
        } else if (r->len - r->at >= 6 && memcmp(r->s + r->at, "\\u0000", 6) == 0) {
            /* jansson refuses this escape, because a C string ends at the first NUL. */
            status = fault(r, r->at, "a string cannot contain the character \\u0000");
        } else if (c == '\\' && (r->at + 1 == r->len ||
                                 strchr("\"\\/bfnrtu", r->s[r->at + 1]) == NULL)) {
            status = fault(r, r->at, "a backslash in a string is written as \\\\");
        }
        /* Skip the character after a backslash. Otherwise an escaped quotation mark would
         * end the string. */
        r->at += c == '\\' ? 2 : 1;
    }
    if (status == 0 && r->at >= r->len) {
        /* Report the position where the string begins. The end of the file does not help
         * people to find the mistake. */
        return fault(r, begin, "this quotation mark is never closed");
    }
    r->at++;
    return status;
}

/* ---- words and numbers ---- */

/* Return the number of bytes up to the next blank, quotation mark, comma, colon or
 * bracket. */
static size_t word_length(const struct reader *r)
{
    size_t n = 0;
    while (r->at + n < r->len && strchr(" \t\r\n\",:{}[]", r->s[r->at + n]) == NULL) {
        n++;
    }
    return n;
}

static bool is_word(const char *s, size_t len, const char *word)
{
    return strlen(word) == len && memcmp(s, word, len) == 0;
}

/* Explain a character that looks like a valid JSON character or is invisible, or that
 * begins a comment or a Markdown fence. Returns NULL for all other characters. */
static const char *strange_character(const char *s, size_t len)
{
    static const struct {
        const char *bytes, *cause;
    } table[] = {
        {"\xe2\x80\x9c", "a typographic quotation mark; JSON needs \""},
        {"\xe2\x80\x9d", "a typographic quotation mark; JSON needs \""},
        {"\xe2\x80\x9e", "a typographic quotation mark; JSON needs \""},
        {"\xe2\x80\x98", "a typographic quotation mark; JSON needs \""},
        {"\xe2\x80\x99", "a typographic quotation mark; JSON needs \""},
        {"\xc2\xab", "a typographic quotation mark; JSON needs \""},
        {"\xc2\xbb", "a typographic quotation mark; JSON needs \""},
        {"'", "a single quotation mark; JSON needs \""},
        {"\xc2\xa0", "a no-break space; JSON needs a plain one"},
        {"\xe2\x80\x8b", "an invisible character (U+200B)"},
        {"\xef\xbb\xbf", "a byte-order mark inside the text"},
        {"//", "a comment; JSON has none"},
        {"/*", "a comment; JSON has none"},
        {"#", "a comment; JSON has none"},
        {"```", "a Markdown code fence; leave out the lines with ```"},
    };
    for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
        size_t n = strlen(table[i].bytes);
        if (len >= n && memcmp(s, table[i].bytes, n) == 0) {
            return table[i].cause;
        }
    }
    return NULL;
}

/* Return how many bytes of a word a message shows. The cut is never inside a UTF-8
 * character. */
static int shown_length(const char *word, size_t len)
{
    size_t n = len;
    if (n > WORD_SHOWN) {
        n = WORD_SHOWN;
        while (n > 0 && ((unsigned char)word[n] & 0xc0) == 0x80) {
            n--;
        }
    }
    return (int)n;
}

static int take_word(struct reader *r)
{
    const char *word = r->s + r->at;
    size_t len = word_length(r);
    int shown = shown_length(word, len);
    /* Look for these characters first. Otherwise the message would say that a typographic
     * quotation mark needs quotation marks. */
    const char *strange = strange_character(word, r->len - r->at);
    if (strange != NULL) {
        return fault(r, r->at, "%s", strange);
    }
    bool is_number = mrt_json_is_number(word, len);
    /* {"cpus": 0,5}: the comma was meant as a decimal point */
    if (r->wants == A_NAME && is_number && r->s[r->at - 1] == ',' &&
        mrt_json_is_number(r->s + r->at - 2, 1)) {
        return fault(r, r->at - 1, "a comma inside a number; JSON needs a point");
    }
    if (r->wants == A_NAME || r->wants == FIRST_NAME) {
        return fault(r, r->at, "the name '%.*s' needs quotation marks (\")", shown, word);
    }
    int status = check_beginning(r);
    if (status < 0) {
        return status;
    }
    if (!is_number && !is_word(word, len, "true") && !is_word(word, len, "false") &&
        !is_word(word, len, "null")) {
        bool is_numeric =
            len > 0 && (strchr("+-.0123456789", word[0]) != NULL ||
                        is_word(word, len, "NaN") || is_word(word, len, "Infinity"));
        return fault(r, r->at,
                     is_numeric ? "'%.*s' is not a valid JSON number"
                                : "the string '%.*s' needs quotation marks (\")",
                     shown, word);
    }
    r->at += len;
    value_ends(r);
    return 0;
}

/* ---- brackets, commas, colons ---- */

static int take_open(struct reader *r, char close)
{
    int status = check_beginning(r);
    if (status == 0 && !wants_value(r)) {
        status = fault(r, r->at, "a name in quotation marks (\") is missing here");
    }
    /* At the maximum depth, this bracket is not read. mrt_json_fault() then stops. */
    if (status == 0 && r->depth < DEPTH_MAX) {
        r->open[r->depth++] = close;
        r->wants = close == '}' ? FIRST_NAME : FIRST_VALUE;
        r->at++;
    }
    return status;
}

static int take_close(struct reader *r, char close)
{
    if (r->depth == 0) {
        return fault(r, r->at, "nothing is open that '%c' could close", close);
    }
    if (r->open[r->depth - 1] != close) {
        return fault(r, r->at, "'%c' is expected, not '%c'", r->open[r->depth - 1],
                     close);
    }
    /* FIRST_NAME and FIRST_VALUE are not in this test, because "{}" and "[]" are
     * valid. */
    if (r->wants == A_NAME || (r->wants == A_VALUE && close == ']')) {
        return fault(r, r->at, "there is an extra comma in front of '%c'", close);
    }
    /* This is {"a"} or {"a":}. */
    if (r->wants == A_VALUE || r->wants == A_COLON) {
        return fault(r, r->at, "a value is missing in front of '%c'", close);
    }
    r->depth--;
    r->at++;
    value_ends(r);
    return 0;
}

static int take_comma(struct reader *r)
{
    /* A comma is wrong here: a value is missing, as in [,1] or [1,,2], or the JSON text
     * has already ended. */
    if (r->wants != A_COMMA) {
        return fault(r, r->at,
                     r->wants == THE_END ? "the JSON text has ended, but more follows"
                                         : "there is nothing in front of this comma");
    }
    r->wants = r->open[r->depth - 1] == '}' ? A_NAME : A_VALUE;
    r->at++;
    return 0;
}

static int take_colon(struct reader *r)
{
    if (r->wants != A_COLON) {
        return fault(r, r->at, "there is no name in front of this colon");
    }
    r->wants = A_VALUE;
    r->at++;
    return 0;
}

static int take_text(struct reader *r)
{
    int status = check_beginning(r);
    status = status < 0 ? status : take_string(r);
    /* The position of a string decides whether it is a value or a name. */
    if (wants_value(r)) {
        value_ends(r);
    } else {
        r->wants = A_COLON;
    }
    return status;
}

static int take_next(struct reader *r)
{
    char c = r->s[r->at];
    switch (c) {
    case ' ':
    case '\t':
    case '\r':
    case '\n':
        r->at++;
        return 0;
    case '"':
        return take_text(r);
    case '{':
        return take_open(r, '}');
    case '[':
        return take_open(r, ']');
    case '}':
    case ']':
        return take_close(r, c);
    case ',':
        return take_comma(r);
    case ':':
        return take_colon(r);
    default:
        return take_word(r);
    }
}

int mrt_json_fault_at(const char *text, size_t len, size_t *out_at, struct mu_error *err)
{
    struct reader r = {.s = text, .len = len, .out_at = out_at, .err = err};
    int status = 0;
    while (status == 0 && r.at < len) {
        status = take_next(&r);
        if (r.depth == DEPTH_MAX) {
            return 0; /* jansson has the same limit and reports it */
        }
    }
    if (status == 0 && r.wants != THE_END) {
        bool is_empty = r.depth == 0; /* a top-level value would have set THE_END */
        status = fault(&r, len,
                       is_empty ? "there is no JSON; the text is empty"
                                : "the text ends too early; is it complete?");
    }
    return status;
}

int mrt_json_fault(const char *text, size_t len, struct mu_error *err)
{
    size_t at = 0, line, column;
    if (mrt_json_fault_at(text, len, &at, err) == 0) {
        return 0;
    }
    /* Editors show the line and the column, but not the byte offset. */
    mu_text_place(text, at, &line, &column);
    return mu_wrap(err, MU_E_INVALID, "line %zu, column %zu", line, column);
}
