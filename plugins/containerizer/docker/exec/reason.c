#include "reason.h"

#include <stdio.h>
#include <string.h>

#include "containers/docker/text.h"
#include "kit/alloc.h"

/* Return the length of one prefix that a layer of the engine put in front of the reason.
 * 0: there is none. */
static size_t wrapping(const char *text)
{
    static const char *const layers[] = {
        "OCI runtime exec failed: ",
        "exec failed: ",
        "unable to start container process: ",
        "starting container process caused: ",
        "exec: ",
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(layers); i++) {
        if (dkr_starts_with(text, layers[i])) {
            return strlen(layers[i]);
        }
    }
    /* A position in the source of the runtime, such as "container_linux.go:380: ". */
    size_t word = strcspn(text, " ");
    const char *file = strstr(text, ".go:");
    return file != NULL && file < text + word && text[word] == ' ' ? word + 1 : 0;
}

/* Return the length of "Container <64 hex digits>" at the start of text, or 0. */
static size_t container_name(const char *text)
{
    static const char word[] = "Container ";
    size_t digits =
        dkr_starts_with(text, word) ? strspn(text + strlen(word), "0123456789abcdef") : 0;
    return digits == 64 ? strlen(word) + digits : 0;
}

void dkr_exec_reason(const char *text, char *out, size_t size)
{
    static const char tail[] = ": unknown"; /* engines add it to errors without a code */

    /* Each layer of the engine puts its own words in front, so remove one prefix after
     * the other. */
    for (size_t len = wrapping(text); len > 0; len = wrapping(text)) {
        text += len;
    }
    size_t name = container_name(text);
    (void)snprintf(out, size, "%s%s", name > 0 ? "the container" : "",
                   text + name); /* may be cut */
    out[strcspn(out, "\r\n")] = '\0';
    size_t len = strlen(out);
    if (len > strlen(tail) && dkr_equal(out + len - strlen(tail), tail)) {
        out[len - strlen(tail)] = '\0';
    }
}
