/* The words for the enums of <muster/compose.h>, in the API and in the store. They never
 * change. Each list ends with NULL. */
#ifndef PLUG_COMPOSE_WORDS_H
#define PLUG_COMPOSE_WORDS_H

#include <string.h>

#include <muster/compose.h>

static inline const char *const *plug_compose_kind_words(void)
{
    static const char *const words[] = {[MU_COMPOSE_VOLUME] = "volume",
                                        [MU_COMPOSE_ANONYMOUS] = "anonymous",
                                        [MU_COMPOSE_DATA] = "data",
                                        [MU_COMPOSE_FILES] = "files",
                                        [MU_COMPOSE_BOTH] = "both",
                                        [MU_COMPOSE_HOST_PATH] = "hostPath",
                                        [MU_COMPOSE_PIN] = "pin",
                                        [MU_COMPOSE_EXTERNAL] = "external",
                                        [MU_COMPOSE_TEMPORARY] = "temporary",
                                        NULL};
    return words;
}

static inline const char *const *plug_compose_sharing_words(void)
{
    static const char *const words[] = {[MU_COMPOSE_SINGLE] = "single",
                                        [MU_COMPOSE_SHARED] = "shared",
                                        [MU_COMPOSE_SEPARATE] = "separate",
                                        [MU_COMPOSE_ANYWHERE] = "anywhere",
                                        NULL};
    return words;
}

/* An unknown word, from a newer version, gives the first value. That keeps the guards. */
static inline uint32_t plug_compose_word_value(const char *const *words, const char *word)
{
    for (uint32_t i = 0; word != NULL && words[i] != NULL; i++) {
        if (strcmp(words[i], word) == 0) {
            return i;
        }
    }
    return 0;
}

static inline bool plug_compose_is_relative(uint32_t kind)
{
    return kind == MU_COMPOSE_DATA || kind == MU_COMPOSE_FILES || kind == MU_COMPOSE_BOTH;
}

/* Docker Compose never deletes a bind mount, so `down --volumes` keeps these volumes. */
static inline bool plug_compose_is_bind(uint32_t kind)
{
    return plug_compose_is_relative(kind) || kind == MU_COMPOSE_PIN;
}

#endif
