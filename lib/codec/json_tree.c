/* See json_tree.h. The reader has one function for each kind of value. These functions
 * call each other for nested values, at most DEPTH_MAX levels deep. */
#include "codec/json_tree.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "base/utf8.h"

/* The same nesting limit as in the library jansson. */
#define DEPTH_MAX 2048
/* Duplicate names are an error. Up to this number of members, the reader compares each
 * name with all earlier names. That would be too slow for a larger object, so the reader
 * sorts its names when the object ends. */
#define FEW_MEMBERS 32
/* skip_plain() reads this many bytes at once, even past the end of the text. */
#define PADDING 8
#define LONG_BYTES (1u << 20)
/* The member `size` of struct mu_jv has 29 bits. */
#define SIZE_LIMIT (1u << 29)

struct reader {
    char *at, *end; /* *end is '\0'. It is invalid in JSON, so every scan stops there */
    struct mu_jv *v;
    size_t count, cap;
};

static bool read_other(struct reader *r, unsigned depth);

static void grow(struct reader *r)
{
    r->cap += r->cap / 2 + 16;
    r->v = mu_xrealloc_array(r->v, r->cap, sizeof(*r->v));
}

/* The result is valid until the next call, because the array can move. */
static inline struct mu_jv *add(struct reader *r, enum mu_jv_type type)
{
    if (r->count == r->cap) {
        grow(r);
    }
    struct mu_jv *v = &r->v[r->count++];
    *v = (struct mu_jv){.type = type & 7u, .size = 1};
    return v;
}

static void skip_space(struct reader *r)
{
    while (*r->at == ' ' || *r->at == '\n' || *r->at == '\r' || *r->at == '\t') {
        r->at++;
    }
}

/* Skip white space, and then this character if it is there. */
static inline bool take(struct reader *r, char c)
{
    /* Muster's own messages have no white space, so try the character first. */
    if (*r->at != c) {
        skip_space(r);
        if (*r->at != c) {
            return false;
        }
    }
    r->at++;
    return true;
}

/* ---- texts ---- */

/* Search from p for the first quotation mark, backslash, control character or non-ASCII
 * byte, and return its position. Most strings have no such byte before their closing
 * quotation mark, so check eight bytes at once. `found` has the highest bit set in each
 * byte that matches. A borrow in the subtractions can also set this bit in bytes after a
 * match, but never before the first match. So the lowest set bit is reliable. */
static inline char *skip_plain(char *p)
{
    const uint64_t ones = UINT64_C(0x0101010101010101);
    for (uint64_t x;; p += sizeof(x)) {
        memcpy(&x, p, sizeof(x));
        x = le64toh(x);
        uint64_t quote = x ^ ones * '"';
        uint64_t backslash = x ^ ones * '\\';
        uint64_t found = x | (x - ones * 0x20) | (quote - ones) | (backslash - ones);
        found &= ones * 0x80;
        if (found != 0) {
            return p + __builtin_ctzll(found) / 8;
        }
    }
}

/* Read the four digits of \uXXXX. Returns -1 if they are wrong. */
static int32_t read_hex(const char *p)
{
    int32_t value = 0;
    for (int i = 0; i < 4; i++) {
        char c = p[i];
        int32_t digit = c >= '0' && c <= '9'   ? c - '0'
                        : c >= 'a' && c <= 'f' ? c - 'a' + 10
                        : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                               : -1;
        if (digit < 0) {
            return -1;
        }
        value = value * 16 + digit;
    }
    return value;
}

static char *put_utf8(char *out, uint32_t c)
{
    if (c < 0x80) {
        *out++ = (char)c;
        return out;
    }
    if (c < 0x800) {
        *out++ = (char)(0xc0 | c >> 6);
    } else if (c < 0x10000) {
        *out++ = (char)(0xe0 | c >> 12);
        *out++ = (char)(0x80 | (c >> 6 & 0x3f));
    } else {
        *out++ = (char)(0xf0 | c >> 18);
        *out++ = (char)(0x80 | (c >> 12 & 0x3f));
        *out++ = (char)(0x80 | (c >> 6 & 0x3f));
    }
    *out++ = (char)(0x80 | (c & 0x3f));
    return out;
}

/* p points to the character after "\u". Characters above U+FFFF are written as two
 * surrogates (RFC 8259, section 7). Returns the position after the escape, or NULL if the
 * character is not valid. */
static char *read_unicode(char *p, char **out)
{
    int32_t c = read_hex(p);
    p += 4;
    if (c >= 0xd800 && c < 0xdc00) {
        int32_t low = p[0] == '\\' && p[1] == 'u' ? read_hex(p + 2) : -1;
        c = low >= 0xdc00 && low < 0xe000 ? 0x10000 + (c - 0xd800) * 0x400 + low - 0xdc00
                                          : -1;
        p += 6;
    } else if (c >= 0xdc00 && c < 0xe000) {
        return NULL;
    }
    if (c < 0) {
        return NULL;
    }
    *out = put_utf8(*out, (uint32_t)c);
    return p;
}

/* p points to the character after a backslash. */
static char *read_escape(char *p, char **out)
{
    static const char names[] = "\"\\/bfnrt", values[] = "\"\\/\b\f\n\r\t";
    if (*p == 'u') {
        return read_unicode(p + 1, out);
    }
    const char *found = *p == '\0' ? NULL : strchr(names, *p);
    if (found == NULL) {
        return NULL;
    }
    *(*out)++ = values[found - names];
    return p + 1;
}

/* Decode the rest of a string from p on. This works in place, because the decoded string
 * is never longer than its source. Returns the position of the closing quotation mark, or
 * NULL if the string is not valid. */
static char *decode_rest(const struct reader *r, char *p, char **out_end)
{
    char *out = p;
    while (*p != '"') {
        if (*p == '\\') {
            p = read_escape(p + 1, &out);
            if (p == NULL) {
                return NULL;
            }
        } else if ((unsigned char)*p < 0x20) {
            return NULL;
        } else if ((unsigned char)*p < 0x80) {
            *out++ = *p++;
        } else {
            size_t n = mu_utf8_sequence(p, (size_t)(r->end - p));
            if (n == 0) {
                return NULL;
            }
            memmove(out, p, n);
            out += n;
            p += n;
        }
    }
    *out_end = out;
    return p;
}

/* Read a string. r->at points to the character after the opening quotation mark. The
 * terminating '\0' replaces the closing mark, or comes earlier if escapes have shortened
 * the string. */
static inline bool read_text(struct reader *r)
{
    char *start = r->at, *mark = skip_plain(start), *end = mark;
    if (*mark != '"') {
        mark = decode_rest(r, mark, &end);
        if (mark == NULL) {
            return false;
        }
    }
    r->at = mark + 1;
    struct mu_jv *v = add(r, MU_JV_TEXT);
    v->u.text = start;
    v->count = (uint32_t)(end - start);
    *end = '\0';
    return true;
}

/* ---- numbers and words ---- */

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool skip_digits(char **p)
{
    char *start = *p;
    while (is_digit(**p)) {
        (*p)++;
    }
    return *p > start;
}

/* Read a real number. r->at points to its start, and p to the end of its integer part. */
static bool read_real(struct reader *r, char *p)
{
    if (*p == '.') {
        p++;
        if (!skip_digits(&p)) {
            return false;
        }
    }
    if (*p == 'e' || *p == 'E') {
        p += p[1] == '+' || p[1] == '-' ? 2 : 1;
        if (!skip_digits(&p)) {
            return false;
        }
    }
    double value;
    /* mu_parse_double() needs a '\0' directly after the number. */
    char after = *p;
    *p = '\0';
    int status = mu_parse_double(r->at, &value, NULL);
    *p = after;
    if (status < 0) {
        return false;
    }
    add(r, MU_JV_REAL)->u.real = value;
    r->at = p;
    return true;
}

static bool read_number(struct reader *r)
{
    char *p = r->at;
    bool is_negative = *p == '-';
    p += is_negative ? 1 : 0;
    uint64_t value = 0;
    char *digits = p;
    for (; is_digit(*p); p++) {
        /* An integer with 20 digits or more is too large. A real number may have that
         * many digits, but read_real() does not use `value`. */
        value = p - digits < 19 ? value * 10 + (uint64_t)(*p - '0') : UINT64_MAX;
    }
    /* JSON does not allow a 0 before other digits. */
    if (p == digits || (*digits == '0' && p - digits > 1)) {
        return false;
    }
    if (*p == '.' || *p == 'e' || *p == 'E') {
        return read_real(r, p);
    }
    if (value > (uint64_t)INT64_MAX + (is_negative ? 1 : 0)) {
        return false;
    }
    add(r, MU_JV_INT)->u.integer =
        is_negative ? (int64_t)(UINT64_C(0) - value) : (int64_t)value;
    r->at = p;
    return true;
}

static bool read_word(struct reader *r, const char *word, enum mu_jv_type type)
{
    size_t len = strlen(word);
    if (strncmp(r->at, word, len) != 0) {
        return false;
    }
    r->at += len;
    (void)add(r, type);
    return true;
}

/* ---- lists and objects ---- */

/* Most values are strings, so read strings without another call. */
static inline bool read_value(struct reader *r, unsigned depth)
{
    if (depth == DEPTH_MAX) {
        return false;
    }
    return take(r, '"') ? read_text(r) : read_other(r, depth);
}

/* Finish the list or object at `index`. All values that were added after it are its
 * contents. */
static void close_value(struct reader *r, size_t index, uint32_t count)
{
    r->v[index].count = count;
    r->v[index].size = (uint32_t)(r->count - index) & (SIZE_LIMIT - 1);
}

static bool read_list(struct reader *r, unsigned depth)
{
    size_t index = r->count;
    (void)add(r, MU_JV_LIST);
    uint32_t count = 0;
    if (!take(r, ']')) {
        do {
            if (!read_value(r, depth)) {
                return false;
            }
            count++;
        } while (take(r, ','));
        if (!take(r, ']')) {
            return false;
        }
    }
    close_value(r, index, count);
    return true;
}

/* Hash a name to one of 64 bits. Each object stores the bits of all its members' names in
 * u.names. If a name's bit is missing there, the object has no such member. So most
 * searches for an absent member end at once. */
static uint64_t name_bit(const char *name, size_t len)
{
    return len == 0 ? 1
                    : UINT64_C(1) << ((len + (unsigned char)name[0] * 7u +
                                       (unsigned char)name[len - 1] * 3u) &
                                      63);
}

static const struct mu_jv *
find(const struct mu_jv *first, const struct mu_jv *end, const char *name, size_t len)
{
    for (const struct mu_jv *v = first; v < end; v += 1 + v[1].size) {
        if (v->count == len && v->u.text[0] == name[0] &&
            memcmp(v->u.text, name, len) == 0) {
            return v + 1;
        }
    }
    return NULL;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static bool has_twins(const struct mu_jv *first, size_t count)
{
    const char **names = mu_xcalloc(count, sizeof(*names));
    for (size_t i = 0; i < count; i++, first += 1 + first[1].size) {
        names[i] = first->u.text;
    }
    qsort(names, count, sizeof(*names), compare_names);
    bool has = false;
    for (size_t i = 1; i < count && !has; i++) {
        has = strcmp(names[i - 1], names[i]) == 0;
    }
    free(names);
    return has;
}

/* Read a name and its value. *names has the name_bit() of each earlier member of the
 * object. */
static bool read_member(
    struct reader *r, size_t object, uint32_t count, uint64_t *names, unsigned depth)
{
    size_t index = r->count;
    if (!take(r, '"') || !read_text(r)) {
        return false;
    }
    struct mu_jv name = r->v[index];
    uint64_t bit = name_bit(name.u.text, name.count);
    /* As in jansson, a name must not contain a '\0'. Only an escape can produce this
     * byte. */
    bool has_escape = name.u.text + name.count + 1 != r->at;
    if ((has_escape && memchr(name.u.text, '\0', name.count) != NULL) ||
        (count < FEW_MEMBERS && (*names & bit) != 0 &&
         find(&r->v[object + 1], &r->v[index], name.u.text, name.count) != NULL)) {
        return false;
    }
    *names |= bit;
    return take(r, ':') && read_value(r, depth);
}

static bool read_object(struct reader *r, unsigned depth)
{
    size_t index = r->count;
    (void)add(r, MU_JV_OBJECT);
    uint32_t count = 0;
    uint64_t names = 0;
    if (!take(r, '}')) {
        do {
            if (!read_member(r, index, count, &names, depth)) {
                return false;
            }
            count++;
        } while (take(r, ','));
        if (!take(r, '}') ||
            (count > FEW_MEMBERS && has_twins(&r->v[index + 1], count))) {
            return false;
        }
    }
    r->v[index].u.names = names;
    close_value(r, index, count);
    return true;
}

/* r->at is at the first character of a value that is not a string. */
static bool read_other(struct reader *r, unsigned depth)
{
    switch (*r->at) {
    case '{':
        r->at++;
        return read_object(r, depth + 1);
    case '[':
        r->at++;
        return read_list(r, depth + 1);
    case 't':
        return read_word(r, "true", MU_JV_TRUE);
    case 'f':
        return read_word(r, "false", MU_JV_FALSE);
    case 'n':
        return read_word(r, "null", MU_JV_NULL);
    default:
        return read_number(r);
    }
}

struct mu_jv *mu_jv_parse(const char *json, size_t len)
{
    /* Each value takes at least one byte, so this also limits the number of values. */
    if (len >= SIZE_LIMIT) {
        return NULL;
    }
    char *text = mu_xalloc(len + PADDING);
    memcpy(text, json, len);
    memset(text + len, 0, PADDING);
    struct reader r = {.at = text, .end = text + len};
    /* Muster's messages have a value for about every ten bytes. A very long message
     * may consist of a few long strings. */
    r.cap = (len < LONG_BYTES ? len : LONG_BYTES) / 10 + 16;
    r.v = mu_xrealloc_array(NULL, r.cap, sizeof(*r.v));
    /* The first value is not part of the tree. It stores the pointer to the copied text,
     * so that mu_jv_free() can free the copy. */
    add(&r, MU_JV_TEXT)->u.text = text;
    skip_space(&r);
    bool is_valid = (*r.at == '{' || *r.at == '[') && read_value(&r, 0);
    skip_space(&r);
    if (!is_valid || r.at != r.end) {
        free(text);
        free(r.v);
        return NULL;
    }
    return r.v + 1;
}

void mu_jv_free(struct mu_jv *root)
{
    if (root != NULL) {
        free((char *)(uintptr_t)root[-1].u.text);
        free(root - 1);
    }
}

/* ---- access ---- */

const struct mu_jv *mu_jv_get(const struct mu_jv *o, const char *name)
{
    if (!mu_jv_is(o, MU_JV_OBJECT)) {
        return NULL;
    }
    size_t len = strlen(name);
    return (o->u.names & name_bit(name, len)) == 0 ? NULL
                                                   : find(o + 1, o + o->size, name, len);
}

const struct mu_jv *mu_jv_at(const struct mu_jv *list, size_t i)
{
    if (i >= mu_jv_count(list)) {
        return NULL;
    }
    const struct mu_jv *v = list + 1;
    for (; i > 0; i--) {
        v += v->size;
    }
    return v;
}

double mu_jv_number(const struct mu_jv *v)
{
    return mu_jv_is(v, MU_JV_REAL) ? v->u.real : (double)mu_jv_int(v);
}
