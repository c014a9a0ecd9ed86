/* The table of all keys of the Compose specification: the form of each value, and what
 * Muster does with it. docs/reference/compose.md lists the same keys, and
 * tests/integration/test_compose.py compares the two. */
#ifndef MU_CLI_TRANSLATE_KEYS_H
#define MU_CLI_TRANSLATE_KEYS_H

#include <stdbool.h>
#include <stddef.h>

/* forms.c checks each value, and rewrites it into the form behind the colon. */
enum cmp_form {
    CMP_TEXT,
    CMP_FLAG,     /* "true" or "false" */
    CMP_WHOLE,    /* a number */
    CMP_NUMBER,   /* not negative, perhaps with a fraction */
    CMP_MODE,     /* of a file: "0440" */
    CMP_BYTES,    /* "512m": a number of bytes */
    CMP_DURATION, /* "1m30s": a number of milliseconds */
    CMP_TEXTS,    /* a text or a list: a list */
    CMP_WORDS,    /* a command line or a list: a list */
    CMP_TEST,     /* a line for a shell, or a list: a list that begins with its kind */
    CMP_PAIRS,    /* a map or a list of KEY=VALUE: a map of scalars and nulls */
    CMP_HOSTS,    /* a map or a list: a list of HOST:ADDRESS */
    CMP_MAP,      /* has the keys of the rows below this path */
    CMP_NAMED,    /* a map, or a list of names: a map with the row PATH.* for each name */
    CMP_ENTRIES,  /* a list of such maps as CMP_MAP, or of their short forms: the maps */
    CMP_ANY,      /* is not checked */
};

enum cmp_effect {
    CMP_TAKEN,     /* the translation reads it. `text`: NULL, or the allowed values */
    CMP_PARAMETER, /* `text` is the option of `docker run` that gets it */
    CMP_NOTED,     /* has no effect, and the project behaves the same without it */
    CMP_WARNED,    /* `text` says what happens instead */
    CMP_REFUSED,   /* `text` is the way out */
};

struct cmp_key {
    /* Keys with dots between them. '*' stands for a name that the user chooses. The
     * elements of a list have the path of the list. */
    const char *path;
    enum cmp_form form;
    enum cmp_effect effect;
    const char *text;
};

#define CMP_SERVICE "services.*."

extern const struct cmp_key cmp_keys[];
extern const size_t cmp_key_count;

/* The row for `key` below the row `parent`, or NULL. A NULL parent is the top level. */
const struct cmp_key *cmp_key_find(const struct cmp_key *parent, const char *key);
/* Whether this value of a key with CMP_WARNED asks for what Muster does anyway. */
bool cmp_value_is_needless(const struct cmp_key *row, const char *value);
/* The last key of the row's path if the row is directly below `parent`, or NULL. */
const char *cmp_key_below(const struct cmp_key *row, const struct cmp_key *parent);

#endif
