#include "tool_text.h"

#include <string.h>

/* skopeo writes: time="2026-01-01T00:00:00Z" level=fatal msg="the \"reason\"" */
static const char skopeo_message[] = " msg=\"";
/* umoci writes: "   ⨯ the reason" */
static const char umoci_mark[] = "\xe2\xa8\xaf ";

/* Find the last line that is not blank. */
static const char *last_line(const char *text, size_t *out_len)
{
    size_t end = strlen(text);
    while (end > 0 && strchr(" \t\r\n", text[end - 1]) != NULL) {
        end--;
    }
    size_t begin = end;
    while (begin > 0 && text[begin - 1] != '\n') {
        begin--;
    }
    *out_len = end - begin;
    return text + begin;
}

void nat_tool_reason(const char *output, char *out, size_t size)
{
    size_t len = 0;
    const char *line = last_line(output, &len);
    const char *end = line + len;
    const char *message = memmem(line, len, skopeo_message, sizeof(skopeo_message) - 1);
    const char *mark = memmem(line, len, umoci_mark, sizeof(umoci_mark) - 1);
    if (message != NULL) {
        line = message + sizeof(skopeo_message) - 1;
        end -= end > line && end[-1] == '"' ? 1 : 0;
    } else if (mark != NULL) {
        line = mark + sizeof(umoci_mark) - 1;
    }
    size_t used = 0;
    for (; line < end && used + 1 < size; line++) {
        /* skopeo escapes quotes and backslashes inside its message. */
        if (message != NULL && *line == '\\' && line + 1 < end &&
            strchr("\"\\", line[1]) != NULL) {
            line++;
        }
        unsigned char c = (unsigned char)*line;
        out[used++] = (char)(c < ' ' || c == 0x7f ? ' ' : c);
    }
    /* Do not end in the middle of a multi-byte UTF-8 character. */
    if (line < end) {
        while (used > 0 && ((unsigned char)out[used - 1] & 0xc0) == 0x80) {
            used--;
        }
        if (used > 0 && ((unsigned char)out[used - 1] & 0x80) != 0) {
            used--;
        }
    }
    out[used] = '\0';
}
