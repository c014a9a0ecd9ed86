/* See place.h. */
#include "cli/documents/place.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <muster/text.h>

struct cli_place cli_place_in(const char *file, const char *text, size_t at)
{
    size_t line;
    size_t column;
    mu_text_place(text, at, &line, &column);
    return (struct cli_place){file, (unsigned)line, (unsigned)column};
}

int cli_fail_at(struct mu_error *err, int code, struct cli_place at, const char *fmt, ...)
{
    enum { FILE_MIN = 32 };
    char cause[sizeof(err->text) - FILE_MIN];
    int used = at.line == 0
                   ? snprintf(cause, sizeof(cause), ": ")
                   : snprintf(cause, sizeof(cause), ":%u:%u: ", at.line, at.column);
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(cause + used, sizeof(cause) - (size_t)used, fmt, ap);
    va_end(ap);
    size_t room = sizeof(err->text) - 1 - strlen(cause);
    size_t len = strlen(at.file);
    if (len <= room) {
        return mu_fail(err, code, "%s%s", at.file, cause);
    }
    const char *tail = at.file + len - (room - strlen("..."));
    while (((unsigned char)*tail & 0xc0) == 0x80) { /* inside a character */
        tail++;
    }
    return mu_fail(err, code, "...%s%s", tail, cause);
}
