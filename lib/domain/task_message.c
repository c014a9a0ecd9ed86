/* The message in the status of a task. It comes from programs and executors, so it can be
 * any text. */
#include <string.h>

#include "base/utf8.h"
#include "domain/task.h"

#define LONGEST_CHARACTER 4

void task_status_set_message(struct mu_task_status *s, const char *text)
{
    static const char dots[] = "...";
    const size_t max = sizeof(s->message) - 1;
    size_t len = 0;
    size_t cut = 0; /* where the dots begin if the text is too long */
    while (*text != '\0') {
        /* Fast path for most bytes: an ASCII byte that still leaves space for the dots at
         * the end of the buffer. */
        if ((unsigned char)*text < 0x80 && len + sizeof(dots) <= max) {
            s->message[len++] = *text++;
            cut = len;
            continue;
        }
        size_t bytes = mu_utf8_sequence(text, strnlen(text, LONGEST_CHARACTER));
        size_t step = bytes > 0 ? bytes : 1;
        if (len + step > max) {
            memcpy(s->message + cut, dots, sizeof(dots));
            return;
        }
        memcpy(s->message + len, bytes > 0 ? text : "?", step);
        text += step;
        len += step;
        cut = len + sizeof(dots) - 1 <= max ? len : cut;
    }
    s->message[len] = '\0';
}
