/* Compares texts, and looks for a text in a short list. Any thread may call these. */
#ifndef PLUG_TEXTS_H
#define PLUG_TEXTS_H

#include <string.h>

#include <muster/task.h>

/* Are the texts equal, or both NULL? */
static inline bool plug_same_text(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

static inline bool plug_is_among(const char *text, const char *const *texts, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(texts[i], text) == 0) {
            return true;
        }
    }
    return false;
}

/* The list need not be sorted. */
static inline bool plug_is_listed(const struct mu_strings *list, const char *text)
{
    return plug_is_among(text, (const char *const *)list->v, list->count);
}

#endif
