/* Keys of the view MU_Q_HOMES that only Muster's own plugins use. Each selects homes of
 * all apps. No app has such an id, because an id begins with a slash. */
#ifndef PLUG_COMMON_HOME_KEYS_H
#define PLUG_COMMON_HOME_KEYS_H

#include <stdbool.h>
#include <string.h>

/* No task may begin to use their volumes: see MU_CMD_HOME_HOLD. */
#define PLUG_HOMES_HELD "held"
/* Their hosts do not meet the constraints of their apps. */
#define PLUG_HOMES_MISPLACED "misplaced"

/* This, followed by a word, is also a key of MU_Q_VOLUMES. The view skips the slow
 * parsing of reservations without the word. It has all rows whose app id, home id or
 * volume id contains the word, including homes that are given up. It may have other rows
 * too. */
#define PLUG_VOLUMES_WITH "with "
/* These characters look the same in app ids, home ids and reservations. */
#define PLUG_WORD_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789-"

/* Return NULL for any other key. `key` may be NULL. */
static inline const char *plug_word_of_key(const char *key)
{
    size_t len = strlen(PLUG_VOLUMES_WITH);
    return key != NULL && strncmp(key, PLUG_VOLUMES_WITH, len) == 0 ? key + len : NULL;
}

/* A `word` of NULL matches every text. */
static inline bool plug_has_word(const char *text, const char *word)
{
    return word == NULL || strstr(text, word) != NULL;
}

#endif
