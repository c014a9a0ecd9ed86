/* See json_place.h. */
#include "credentials/json_place.h"

#include <string.h>

#include <muster/text.h>

static const char *skip_blanks(const char *at)
{
    return at + strspn(at, " \t\r\n");
}

/* The end of the string that begins at `at`. */
static const char *skip_string(const char *at)
{
    for (at++; *at != '"' && *at != '\0'; at++) {
        if (*at == '\\' && at[1] != '\0') {
            at++;
        }
    }
    return *at == '"' ? at + 1 : at;
}

/* The end of the value that begins at `at`: the comma or bracket that follows it. */
static const char *skip_value(const char *at)
{
    size_t depth = 0;
    while (*at != '\0') {
        if (*at == '"') {
            at = skip_string(at);
            continue;
        }
        if (*at == '{' || *at == '[') {
            depth++;
        } else if (depth == 0 && strchr(",}]", *at) != NULL) {
            return at;
        } else if (*at == '}' || *at == ']') {
            depth--;
        }
        at++;
    }
    return at;
}

/* The start of the index-th member or item of the value at `at`. */
static const char *child_of(const char *at, size_t index)
{
    if (*at != '{' && *at != '[') {
        return at;
    }
    at = skip_blanks(at + 1);
    for (; index > 0; index--) {
        at = skip_value(at);
        if (*at != ',') {
            return at;
        }
        at = skip_blanks(at + 1);
    }
    return at;
}

/* Go from the name of a member to its value. */
static const char *value_at(const char *at)
{
    if (*at != '"') {
        return at;
    }
    const char *colon = skip_blanks(skip_string(at));
    return *colon == ':' ? skip_blanks(colon + 1) : at;
}

void json_place_find(const char *text,
                     const struct json_place *place,
                     size_t *out_line,
                     size_t *out_column)
{
    const char *at = skip_blanks(text);
    for (size_t i = 0; i < place->depth; i++) {
        at = child_of(i == 0 ? at : value_at(at), place->index[i]);
    }
    mu_text_place(text, (size_t)(at - text), out_line, out_column);
}
