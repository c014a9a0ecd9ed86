/* See effects.h. */
#include "effects.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"
#include "machine.h"

struct mu_buf *paxos_entries_add(struct paxos_entries *list)
{
    list->v = plug_grow(list->v, list->count, &list->cap, sizeof(*list->v));
    return &list->v[list->count++];
}

void paxos_entries_move(struct paxos_entries *to, struct paxos_entries *from)
{
    for (size_t i = 0; i < from->count; i++) {
        *paxos_entries_add(to) = from->v[i];
    }
    free(from->v);
    *from = (struct paxos_entries){0};
}

void paxos_entries_release(struct paxos_entries *list)
{
    for (size_t i = 0; i < list->count; i++) {
        mu_buf_release(&list->v[i]);
    }
    free(list->v);
    *list = (struct paxos_entries){0};
}

void paxos_effects_release(struct paxos_effects *fx)
{
    for (size_t i = 0; i < fx->count; i++) {
        mu_buf_release(&fx->v[i].bytes);
        paxos_entries_release(&fx->v[i].entries);
        free(fx->v[i].text);
    }
    free(fx->v);
    *fx = (struct paxos_effects){0};
}

struct paxos_effect *paxos_emit(struct paxos *p, enum paxos_effect_type type)
{
    struct paxos_effects *fx = p->fx;
    fx->v = plug_grow(fx->v, fx->count, &fx->cap, sizeof(*fx->v));
    struct paxos_effect *e = &fx->v[fx->count++];
    *e = (struct paxos_effect){.type = type};
    return e;
}

/* Return how many bytes the format prints before `end`. The function reads a copy of ap,
 * so the caller can still use ap. */
static size_t printed_before(const char *fmt, const char *end, va_list ap)
{
    char *start = plug_copy(fmt, (size_t)(end - fmt));
    va_list copy;
    va_copy(copy, ap);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral" /* checked at paxos_log() */
    int len = vsnprintf(NULL, 0, start, copy);
#pragma GCC diagnostic pop
    va_end(copy);
    free(start);
    return len < 0 ? 0 : (size_t)len;
}

/* Append a text in the syntax of host->log's format, so that no byte can end the value or
 * begin a conversion. */
static void put_quoted(struct mu_buf *out, const char *text, size_t len)
{
    mu_buf_putc(out, '"');
    for (size_t i = 0; i < len; i++) {
        if (text[i] == '"' || text[i] == '\\' || text[i] == '%') {
            mu_buf_putc(out, text[i] == '%' ? '%' : '\\');
        }
        mu_buf_putc(out, text[i]);
    }
    mu_buf_putc(out, '"');
}

/* Append the key=value pairs of the log line, each after a blank. Only the format says
 * where a value begins and ends, because the value itself may contain blanks and '='. */
static void put_fields(struct mu_buf *out, const char *line, const char *fmt, va_list ap)
{
    for (const char *pair = strchr(fmt, ' '); pair != NULL;
         pair = strchr(pair + 1, ' ')) {
        const char *end = pair + 1 + strcspn(pair + 1, " ");
        const char *equals = memchr(pair, '=', (size_t)(end - pair));
        if (equals == NULL) {
            continue; /* a word of the message */
        }
        size_t from = printed_before(fmt, equals + 1, ap);
        size_t len = printed_before(fmt, end, ap) - from;
        mu_buf_append(out, pair, (size_t)(equals + 1 - pair));
        if (end[-1] == 'u' || end[-1] == 'd') {
            mu_buf_append(out, line + from, len); /* without quotes, it stays a number */
        } else {
            put_quoted(out, line + from, len);
        }
    }
}

void paxos_log(struct paxos *p, int level, const char *fmt, ...)
{
    struct paxos_effect *e = paxos_emit(p, PAXOS_FX_LOG);
    e->level = level;
    va_list ap, copy;
    va_start(ap, fmt);
    va_copy(copy, ap);
    if (vasprintf(&e->text, fmt, copy) < 0) {
        abort(); /* out of memory */
    }
    va_end(copy);
    /* The quotes and escapes at most double the length. */
    mu_buf_init(&e->bytes, 2 * strlen(e->text) + 1);
    put_fields(&e->bytes, e->text, fmt, ap);
    va_end(ap);
}
