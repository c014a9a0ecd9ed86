/* A byte buffer that grows up to a maximum.
 *
 * Either data is NULL, or cap > len and data[len] == '\0'. The capacity includes this
 * '\0', but the maximum does not. The first append that does not fit sets `overflow`.
 * Then every append fails until mu_buf_clear(), so that no piece can be missing from the
 * middle of the contents. */
#include <muster/buf.h>

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"

#define SMALL_BYTES 1024u

void mu_buf_init(struct mu_buf *b, size_t max_bytes)
{
    *b = (struct mu_buf){.max = max_bytes};
}

void mu_buf_release(struct mu_buf *b)
{
    free(b->data);
    *b = (struct mu_buf){0};
}

void mu_buf_clear(struct mu_buf *b)
{
    b->len = 0;
    b->overflow = false;
    if (b->data != NULL) {
        b->data[0] = '\0';
    }
}

char *mu_buf_reserve(struct mu_buf *b, size_t len)
{
    if (b->overflow || len > b->max || b->len > b->max - len) {
        b->overflow = true;
        return NULL;
    }
    size_t need = b->len + len + 1;
    if (need > b->cap) {
        /* Most buffers hold one message for a moment. So a small buffer grows fourfold:
         * saving calls of realloc() matters more than saving memory. */
        size_t grown = b->cap < SMALL_BYTES ? 4 * b->cap : b->cap + b->cap / 2;
        size_t want = need > grown ? need : grown;
        want = want < 64 ? 64 : want;
        /* Do not allocate more than the maximum, so that small buffers stay small. */
        want = want > b->max + 1 && need <= b->max + 1 ? b->max + 1 : want;
        b->data = mu_xrealloc(b->data, want);
        b->cap = want;
        b->data[b->len] = '\0';
    }
    /* When the caller has written the bytes and increased b->len, the text ends here. */
    b->data[b->len + len] = '\0';
    return b->data + b->len;
}

int mu_buf_append(struct mu_buf *b, const void *data, size_t len)
{
    char *p = mu_buf_reserve(b, len);
    if (p == NULL) {
        return -E2BIG;
    }
    if (len > 0) {
        memcpy(p, data, len);
    }
    b->len += len;
    return 0;
}

int mu_buf_puts(struct mu_buf *b, const char *s)
{
    return mu_buf_append(b, s, strlen(s));
}

int mu_buf_putc(struct mu_buf *b, char c)
{
    return mu_buf_append(b, &c, 1);
}

int mu_buf_printf(struct mu_buf *b, const char *fmt, ...)
{
    /* Most results are short enough for this array. Only longer results must be formatted
     * a second time. */
    char small[128];
    va_list args;
    va_start(args, fmt);
    va_list again;
    va_copy(again, args);
    int n = vsnprintf(small, sizeof(small), fmt, args);
    va_end(args);
    MU_ASSERT(n >= 0);
    size_t len = (size_t)n;
    int status = 0;
    if (len < sizeof(small)) {
        status = mu_buf_append(b, small, len);
    } else {
        char *p = mu_buf_reserve(b, len);
        if (p != NULL) {
            (void)vsnprintf(p, len + 1, fmt, again);
            b->len += len;
        } else {
            status = -E2BIG;
        }
    }
    va_end(again);
    return status;
}

void mu_buf_consume(struct mu_buf *b, size_t len)
{
    MU_PRE(len <= b->len);
    /* An empty buffer may have no memory that could be moved. */
    if (len == 0) {
        return;
    }
    b->len -= len;
    memmove(b->data, b->data + len, b->len);
    b->data[b->len] = '\0';
}

const char *mu_buf_str(const struct mu_buf *b)
{
    return b->data != NULL ? b->data : "";
}

char *mu_buf_take(struct mu_buf *b)
{
    /* The caller always gets a string that it can free. */
    char *text = b->data != NULL ? b->data : mu_xstrdup("");
    *b = (struct mu_buf){.max = b->max};
    return text;
}
