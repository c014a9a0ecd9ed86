/* See chunks.h. */
#include "operator/agent/chunks.h"

#include <string.h>

#include <muster/error.h>

enum state {
    SIZE,      /* the hexadecimal digits of a chunk's size */
    EXTENSION, /* the rest of the size's line, which is ignored */
    DATA,
    DATA_END, /* the line end after the data */
    TRAILER,  /* at the start of a line after the last chunk */
    TRAILER_LINE,
};

enum { DIGITS_MAX = 15 };

void chunks_init(struct chunks *c, bool has_length, uint64_t length)
{
    *c = (struct chunks){.state = has_length ? DATA : SIZE,
                         .left = length,
                         .is_chunked = !has_length,
                         .is_over = has_length && length == 0};
}

static int digit(char ch)
{
    static const char digits[] = "0123456789abcdefABCDEF";
    const char *at = ch != '\0' ? strchr(digits, ch) : NULL;
    long index = at != NULL ? at - digits : -1;
    return (int)(index >= 16 ? index - 6 : index);
}

static int on_size(struct chunks *c, char ch)
{
    int value = digit(ch);
    if (value >= 0 && c->digits < DIGITS_MAX) {
        c->left = c->left * 16 + (uint64_t)value;
        c->digits++;
        return 0;
    }
    if (c->digits == 0 || (ch != '\r' && ch != '\n' && ch != ';' && ch != ' ')) {
        return MU_E_PROTOCOL;
    }
    c->state = EXTENSION;
    return 0;
}

static void end_size(struct chunks *c)
{
    c->state = c->left == 0 ? TRAILER : DATA;
    c->digits = 0;
}

/* Handle a byte that is not part of the body. */
static int on_byte(struct chunks *c, char ch)
{
    int rc = 0;
    switch ((enum state)c->state) {
    case SIZE:
        rc = on_size(c, ch);
        if (rc == 0 && ch == '\n') {
            end_size(c);
        }
        break;
    case EXTENSION:
        if (ch == '\n') {
            end_size(c);
        }
        break;
    case DATA_END:
        rc = ch == '\r' || ch == '\n' ? 0 : MU_E_PROTOCOL;
        c->state = ch == '\n' ? SIZE : DATA_END;
        break;
    case TRAILER:
        /* An empty line ends the trailer, and with it the body. */
        c->is_over = ch == '\n';
        c->state = ch == '\r' || ch == '\n' ? TRAILER : TRAILER_LINE;
        break;
    case TRAILER_LINE:
        c->state = ch == '\n' ? TRAILER : TRAILER_LINE;
        break;
    case DATA:
        break; /* chunks_take() handles it */
    }
    return rc;
}

long chunks_take(
    struct chunks *c, const char *data, size_t len, const char **out, size_t *out_len)
{
    size_t at = 0;
    *out_len = 0;
    while (at < len && !c->is_over && c->state != DATA) {
        if (on_byte(c, data[at]) < 0) {
            return MU_E_PROTOCOL;
        }
        at++;
    }
    if (c->is_over || at == len) {
        return (long)at;
    }
    *out = data + at;
    *out_len = len - at < c->left ? len - at : (size_t)c->left;
    c->left -= *out_len;
    if (c->left == 0) {
        c->state = DATA_END;
        c->is_over = !c->is_chunked;
    }
    return (long)(at + *out_len);
}
