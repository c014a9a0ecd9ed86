/* See log_fields.h.
 *
 * The format string is processed pair by pair: first the key up to '=', then the value's
 * format up to the next blank. Each conversion is printed separately with its own
 * arguments. In this way, strings from the arguments can be escaped, while the characters
 * of the format stay as they are. The conversions d i u x X o c s p f e g % are
 * supported, with flags, width, precision and the length modifiers hh h l ll z j t. Any
 * other conversion is a bug of the caller. */
#include "base/log_fields.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/utf8.h"

#define SPEC_MAX 40u

/* Wraps a va_list so that functions can pass it by pointer. A pointer to a bare va_list
 * is not portable, because va_list is an array type on some platforms. */
struct args {
    va_list ap;
};

struct conversion {
    /* For example "%-5jd". The length modifier is always j, and stars are replaced by
     * their numbers. */
    char spec[SPEC_MAX];
    char type;     /* 'd' */
    char length;   /* 0, 'h' (also hh), 'l', 'L' (ll), 'z', 'j', 't' */
    int precision; /* -1: none */
};

static void spec_put(struct conversion *c, const char *text)
{
    size_t len = strlen(c->spec);
    MU_ASSERT(len + strlen(text) < SPEC_MAX); /* formats come from our code only */
    memcpy(c->spec + len, text, strlen(text) + 1);
}

static void spec_putc(struct conversion *c, char ch)
{
    spec_put(c, (const char[]){ch, '\0'});
}

/* Copy a number, or the argument for a star, into the spec. *out_number is that number,
 * or -1 if there is none. Returns the rest of the format. */
static const char *
read_number(const char *p, struct conversion *c, struct args *a, int *out_number)
{
    char text[16] = "";
    if (*p == '*') {
        *out_number = va_arg(a->ap, int);
        (void)snprintf(text, sizeof(text), "%d", *out_number);
        spec_put(c, text);
        return p + 1;
    }
    int number = isdigit((unsigned char)*p) ? 0 : -1;
    for (; isdigit((unsigned char)*p); p++) {
        number = number * 10 + (*p - '0');
        spec_putc(c, *p);
    }
    *out_number = number;
    return p;
}

/* Read the conversion at p, which points to '%'. Returns the rest of the format. */
static const char *read_conversion(const char *p, struct conversion *c, struct args *a)
{
    *c = (struct conversion){.spec = "%", .precision = -1};
    for (p++; *p != '\0' && strchr("-+ #0", *p) != NULL; p++) {
        spec_putc(c, *p);
    }
    int width = -1;
    p = read_number(p, c, a, &width);
    if (*p == '.') {
        spec_putc(c, '.');
        p = read_number(p + 1, c, a, &c->precision);
        c->precision = c->precision < 0 ? 0 : c->precision;
    }
    for (; *p != '\0' && strchr("hlzjt", *p) != NULL; p++) {
        c->length = *p == 'l' && c->length == 'l' ? 'L' : *p;
    }
    c->type = *p;
    MU_ASSERT(c->type != '\0');
    return p + 1;
}

static intmax_t take_signed(struct args *a, char length)
{
    switch (length) {
    case 'l':
        return va_arg(a->ap, long);
    case 'L':
        return va_arg(a->ap, long long);
    /* ssize_t has the same size as ptrdiff_t. */
    case 'z':
    case 't':
        return va_arg(a->ap, ptrdiff_t);
    case 'j':
        return va_arg(a->ap, intmax_t);
    default:
        return va_arg(a->ap, int);
    }
}

static uintmax_t take_unsigned(struct args *a, char length)
{
    switch (length) {
    case 'l':
        return va_arg(a->ap, unsigned long);
    case 'L':
        return va_arg(a->ap, unsigned long long);
    case 'z':
    case 't':
        return va_arg(a->ap, size_t);
    case 'j':
        return va_arg(a->ap, uintmax_t);
    default:
        return va_arg(a->ap, unsigned int);
    }
}

/* The compiler has checked the formats where the callers wrote them. It cannot check the
 * specs here, because they are put together at run time. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
static void print_number(struct mu_buf *out, struct conversion *c, struct args *a)
{
    char text[512] = "";
    switch (c->type) {
    case 'd':
    case 'i':
        /* take_signed() and take_unsigned() return the longest type, whose length
         * modifier is j. */
        spec_put(c, (const char[]){'j', c->type, '\0'});
        (void)snprintf(text, sizeof(text), c->spec, take_signed(a, c->length));
        break;
    case 'u':
    case 'x':
    case 'X':
    case 'o':
        spec_put(c, (const char[]){'j', c->type, '\0'});
        (void)snprintf(text, sizeof(text), c->spec, take_unsigned(a, c->length));
        break;
    case 'e':
    case 'f':
    case 'g':
        spec_putc(c, c->type);
        (void)snprintf(text, sizeof(text), c->spec, va_arg(a->ap, double));
        break;
    default:
        MU_NEVER("log format with an unknown conversion");
    }
    /* The caller handles lines that are too long. */
    (void)mu_buf_puts(out, text);
}
#pragma GCC diagnostic pop

static void print_text(struct mu_buf *out, const struct conversion *c, struct args *a)
{
    const char *s = va_arg(a->ap, const char *);
    if (s == NULL) {
        s = "(none)";
    }
    /* Cut a long text here, because mu_buf_append() would drop all of it. */
    size_t room = out->len < LOG_VALUE_MAX ? LOG_VALUE_MAX - out->len : 0;
    size_t len = strnlen(s, c->precision >= 0 ? (size_t)c->precision : room);
    (void)mu_buf_append(out, s, len < room ? len : room);
}

static int hex_digit(char c)
{
    const char *digits = "0123456789abcdef";
    const char *at = c == '\0' ? NULL : strchr(digits, c);
    return at == NULL ? -1 : (int)(at - digits);
}

/* Undo log_char_put(). p points to the character after the backslash. Returns the rest of
 * the format. */
static const char *print_escape(const char *p, struct mu_buf *out)
{
    if (p[0] == 'x' && hex_digit(p[1]) >= 0 && hex_digit(p[2]) >= 0) {
        (void)mu_buf_putc(out, (char)(16 * hex_digit(p[1]) + hex_digit(p[2])));
        return p + 3;
    }
    if (*p == '\0') {
        return p;
    }
    (void)mu_buf_putc(out, (char)(*p == 'n' ? '\n' : *p == 't' ? '\t' : *p));
    return p + 1;
}

static const char *
print_one(const char *p, struct args *a, struct mu_buf *out, char *out_type)
{
    struct conversion c;
    p = read_conversion(p, &c, a);
    *out_type = c.type;
    if (c.type == 's') {
        print_text(out, &c, a);
    } else if (c.type == 'c') {
        (void)mu_buf_putc(out, (char)va_arg(a->ap, int));
    } else if (c.type == 'p') {
        (void)mu_buf_printf(out, "%p", va_arg(a->ap, void *));
    } else {
        print_number(out, &c, a);
    }
    return p;
}

/* A JSON reader that stores numbers as doubles may round a number with more digits. */
enum { DIGITS_MAX = 15 };

static bool is_decimal(const char *s, size_t len)
{
    size_t at = len > 0 && s[0] == '-' ? 1 : 0;
    size_t digits = len - at;
    /* JSON does not allow a 0 before other digits. */
    bool is_number = digits > 0 && digits <= DIGITS_MAX && (digits == 1 || s[at] != '0');
    for (; is_number && at < len; at++) {
        is_number = isdigit((unsigned char)s[at]) != 0;
    }
    return is_number;
}

/* Print one value. Its format ends at a blank, or at the closing quote. *out_is_number is
 * true if the format is a single %d, %i or %u conversion, or a literal decimal
 * integer. */
static const char *
print_value(const char *p, struct args *a, struct mu_buf *out, bool *out_is_number)
{
    bool is_quoted = *p == '"';
    bool is_literal = !is_quoted;
    size_t conversions = 0;
    size_t others = 0;
    char type = '\0';
    for (p += is_quoted ? 1 : 0; *p != '\0' && *p != (is_quoted ? '"' : ' ');) {
        if (p[0] == '%' && p[1] != '%') {
            p = print_one(p, a, out, &type);
            conversions++;
            is_literal = false;
        } else if (is_quoted && *p == '\\') {
            p = print_escape(p + 1, out);
            others++;
        } else {
            (void)mu_buf_putc(out, *p);
            p += *p == '%' ? 2 : 1;
            others++;
        }
    }
    *out_is_number = is_literal ? is_decimal(mu_buf_str(out), out->len)
                                : conversions == 1 && others == 0 && !is_quoted &&
                                      strchr("diu", type) != NULL;
    return is_quoted && *p == '"' ? p + 1 : p;
}

/* Return the length of the key at p, or 0 if the word at p is not "key=...". */
static size_t key_at(const char *p)
{
    size_t len = strcspn(p, "=% \"");
    return p[len] == '=' ? len : 0;
}

static void each(const char *fmt, struct args *a, log_field_cb cb, void *arg)
{
    struct mu_buf value;
    /* LOG_VALUE_MAX limits strings. The extra 512 bytes are for a number that follows a
     * long string. */
    mu_buf_init(&value, LOG_VALUE_MAX + 512);
    for (const char *p = fmt; *p != '\0';) {
        if (*p == ' ') {
            p++;
            continue;
        }
        struct log_field f = {.key = p, .key_len = key_at(p)};
        if (f.key_len > 0) {
            p += f.key_len + 1;
        } else {
            f.key = "detail"; /* for text without a key */
            f.key_len = strlen(f.key);
        }
        p = print_value(p, a, &value, &f.is_number);
        f.value = mu_buf_str(&value);
        f.len = value.len;
        cb(arg, &f);
        mu_buf_clear(&value);
    }
    mu_buf_release(&value);
}

void log_fields_each(const char *fmt, va_list ap, log_field_cb cb, void *arg)
{
    struct args a;
    va_copy(a.ap, ap);
    each(fmt, &a, cb, arg);
    va_end(a.ap);
}

/* ---- text ---- */

static void put_escape(struct mu_buf *out, unsigned char c)
{
    if (c == '"' || c == '\\') {
        (void)mu_buf_printf(out, "\\%c", c);
    } else if (c == '\n') {
        (void)mu_buf_puts(out, "\\n");
    } else if (c == '\t') {
        (void)mu_buf_puts(out, "\\t");
    } else {
        (void)mu_buf_printf(out, "\\x%02x", c);
    }
}

/* The length of the character at s, or 0 if it is a control or not valid UTF-8. */
static size_t visible_length(const char *s)
{
    size_t n = mu_utf8_sequence(s, strnlen(s, 4));
    return n > 0 && !mu_utf8_is_control(mu_utf8_decode(s, n)) ? n : 0;
}

size_t log_char_put(struct mu_buf *out, const char *s)
{
    size_t n = visible_length(s);
    /* The other bytes of a control are not valid alone, so they get escapes too. */
    if (n == 0 || *s == '"' || *s == '\\') {
        put_escape(out, (unsigned char)*s);
        return 1;
    }
    (void)mu_buf_append(out, s, n);
    return n;
}

void log_value_put(struct mu_buf *out, const char *s, bool must_quote)
{
    bool quote = must_quote || *s == '\0';
    for (const char *p = s; *p != '\0' && !quote;) {
        size_t n = visible_length(p);
        /* Without quotes, a blank would end the value, and a '=' could look like another
         * pair. */
        quote = n == 0 || strchr(" \"\\=", *p) != NULL;
        p += n;
    }
    if (!quote) {
        (void)mu_buf_puts(out, s);
        return;
    }
    (void)mu_buf_putc(out, '"');
    for (const char *p = s; *p != '\0';) {
        p += log_char_put(out, p);
    }
    (void)mu_buf_putc(out, '"');
}

/* Return where the pairs begin: at the first word of the form "key=...". */
static const char *pairs_in(const char *text)
{
    const char *p = text;
    /* A flag such as --quorum=2 belongs to the message. */
    while (*p != '\0' && (key_at(p) == 0 || *p == '-')) {
        p += strcspn(p, " ");
        p += strspn(p, " ");
    }
    return p;
}

static void on_field(void *arg, const struct log_field *f)
{
    struct mu_buf *out = arg;
    bool looks_like_a_number = !f->is_number && is_decimal(f->value, f->len);
    if (out->len > 0 && out->data[out->len - 1] != ' ') {
        (void)mu_buf_putc(out, ' ');
    }
    (void)mu_buf_append(out, f->key, f->key_len);
    (void)mu_buf_putc(out, '=');
    log_value_put(out, f->value, looks_like_a_number);
}

char *log_line_format(const char *fmt, va_list ap)
{
    struct args a;
    struct mu_buf out;
    char type;
    va_copy(a.ap, ap);
    mu_buf_init(&out, LOG_LINE_MAX);
    const char *pairs = pairs_in(fmt);
    /* The message is printed as it is. Only the values of the pairs need quotes and
     * escapes. */
    for (const char *p = fmt; p < pairs;) {
        if (p[0] == '%' && p[1] != '%') {
            p = print_one(p, &a, &out, &type);
        } else {
            (void)mu_buf_putc(&out, *p);
            p += *p == '%' ? 2 : 1;
        }
    }
    each(pairs, &a, on_field, &out);
    va_end(a.ap);
    char *text = mu_xstrdup(mu_buf_str(&out));
    mu_buf_release(&out);
    return text;
}

/* log_pairs_send() builds a format at run time. This is safe, because the function
 * doubles each %, so the format contains no conversions. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
#pragma GCC diagnostic ignored "-Wformat-security"
void log_pairs_send(const struct mu_host *host,
                    int level,
                    const char *message,
                    const char *pairs)
{
    struct mu_buf format;
    mu_buf_init(&format, 2 * LOG_LINE_MAX);
    for (const char *p = pairs; *p != '\0'; p++) {
        (void)mu_buf_puts(&format, *p == '%' ? "%%" : (const char[]){*p, '\0'});
    }
    host->log(host, level, message, mu_buf_str(&format));
    mu_buf_release(&format);
}
#pragma GCC diagnostic pop

void log_line_send(const struct mu_host *host, int level, const char *line)
{
    const char *pairs = pairs_in(line);
    size_t len = (size_t)(pairs - line);
    /* A colon separates the message from the pairs, and belongs to neither. */
    while (len > 0 && (line[len - 1] == ' ' || line[len - 1] == ':')) {
        len--;
    }
    mu_auto_free char *message = mu_xstrndup(line, len);
    log_pairs_send(host, level, message, pairs);
}
