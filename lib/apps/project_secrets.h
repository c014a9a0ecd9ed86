/* The stored secrets that hold a project's variables and registry credentials, and the
 * references to variables in a definition. cli/compose/stored/README.md has the design.
 *
 * A secret's name is the project's group without its first slash, one of the directories
 * below, and a name. No group has an underscore, so a nested project never shares such a
 * directory. The functions are pure. */
#ifndef PLUG_PROJECT_SECRETS_H
#define PLUG_PROJECT_SECRETS_H

#include <stdbool.h>
#include <string.h>

#define PLUG_STORED_VARIABLES "/_variables/"
#define PLUG_DEPLOYED_VARIABLES "/_deployed/"
#define PLUG_REGISTRY_CREDENTIALS "/_registries/"

/* A task has the value for {{stored:NAME}} in MUSTER_VARIABLE_NAME. */
#define PLUG_REFERENCE_START "{{stored:"
#define PLUG_REFERENCE_END "}}"
#define PLUG_VARIABLE_PREFIX "MUSTER_VARIABLE_"
#define PLUG_VARIABLE_LETTERS                                                            \
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789"
enum { PLUG_VARIABLE_NAME_MAX = 128 };

struct plug_reference {
    const char *start, *end; /* in the text that was searched */
    char name[PLUG_VARIABLE_NAME_MAX + 1];
};

/* Find the first reference. */
static inline bool plug_reference_find(const char *text, struct plug_reference *out)
{
    for (; (text = strstr(text, PLUG_REFERENCE_START)) != NULL; text++) {
        const char *name = text + strlen(PLUG_REFERENCE_START);
        size_t len = strspn(name, PLUG_VARIABLE_LETTERS),
               end_len = strlen(PLUG_REFERENCE_END);
        if (len > 0 && len <= PLUG_VARIABLE_NAME_MAX &&
            strncmp(name + len, PLUG_REFERENCE_END, end_len) == 0) {
            *out = (struct plug_reference){.start = text, .end = name + len + end_len};
            memcpy(out->name, name, len);
            return true;
        }
    }
    return false;
}

/* Credentials expire, so every pull gets the current value of such a secret, whichever
 * version its app pins. */
static inline bool plug_is_registry_secret(const char *name)
{
    return strstr(name, PLUG_REGISTRY_CREDENTIALS) != NULL;
}

#endif
