/* The stored secrets that hold a project's variables and registry credentials, and the
 * references to variables in a definition. cli/translate/stored/README.md has the design.
 *
 * A secret's name is the project's group without its first slash, one of the directories
 * below, and a name. No group has an underscore, so a nested project never shares such a
 * directory. The functions are pure. */
#ifndef PLUG_PROJECT_SECRETS_H
#define PLUG_PROJECT_SECRETS_H

#include <stdbool.h>
#include <string.h>

#include <muster/task.h>

#define PLUG_STORED_VARIABLES "/_variables/"
#define PLUG_DEPLOYED_VARIABLES "/_deployed/"
#define PLUG_REGISTRY_CREDENTIALS "/_registries/"
#define PLUG_IMPORTED_FILES "/_env_files/"
#define PLUG_RUN_SECRETS "/_runs/"

enum plug_secret_kind {
    PLUG_SECRET_PLAIN,
    PLUG_SECRET_VARIABLE,
    /* Muster keeps the next ones for itself, so views for people leave them out. */
    PLUG_SECRET_VARIABLE_COPY,
    PLUG_SECRET_ENV_FILE, /* the names that were imported from a file */
    PLUG_SECRET_RUN_COPY, /* a local value for one `compose run` */
};

struct plug_project_secret {
    enum plug_secret_kind kind;
    const char *word; /* the kind in the API */
    bool is_internal;
    int project_len; /* the secret's name begins with the project's; 0 if it is plain */
    const char *key; /* the rest of the name, behind the directory */
};

static inline struct plug_project_secret plug_project_secret_parse(const char *name)
{
    static const struct {
        enum plug_secret_kind kind;
        const char *directory, *word;
    } rows[] = {
        {PLUG_SECRET_VARIABLE, PLUG_STORED_VARIABLES, "variable"},
        {PLUG_SECRET_VARIABLE_COPY, PLUG_DEPLOYED_VARIABLES, "variable_copy"},
        {PLUG_SECRET_ENV_FILE, PLUG_IMPORTED_FILES, "env_file"},
        {PLUG_SECRET_RUN_COPY, PLUG_RUN_SECRETS, "run_copy"},
    };
    const char *at = strstr(name, "/_");
    for (size_t i = 0; at != NULL && i < sizeof(rows) / sizeof(rows[0]); i++) {
        size_t len = strlen(rows[i].directory);
        if (strncmp(at, rows[i].directory, len) == 0 && strchr(at + len, '/') == NULL) {
            return (struct plug_project_secret){rows[i].kind, rows[i].word,
                                                rows[i].kind != PLUG_SECRET_VARIABLE,
                                                (int)(at - name), at + len};
        }
    }
    return (struct plug_project_secret){PLUG_SECRET_PLAIN, "secret", false, 0, name};
}

/* "variable" or "secret". People know the secret as this noun and its `key`. */
static inline const char *plug_secret_noun(struct plug_project_secret secret)
{
    return secret.kind == PLUG_SECRET_VARIABLE || secret.kind == PLUG_SECRET_VARIABLE_COPY
               ? "variable"
               : "secret";
}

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

/* Return the runtime's error of a launch, or a replacement if that error may quote a
 * value. `args` still have their references. If the image has no entrypoint, a runtime
 * takes a first argument such as --password=VALUE for the executable, and quotes it. */
static inline const char *plug_hide_variables(const struct mu_strings *args,
                                              const char *error)
{
    struct plug_reference ref;
    if (error == NULL || args->count == 0 || !plug_reference_find(args->v[0], &ref)) {
        return error;
    }
    for (const char *at = error; *at != '\0'; at++) {
        if (strncmp(at, args->v[0], (size_t)(ref.start - args->v[0])) == 0) {
            return "the container cannot start, and the runtime's error may quote a "
                   "stored "
                   "variable. If the image has no entrypoint, begin 'command' with the "
                   "executable";
        }
    }
    return error;
}

/* Credentials expire, so every pull gets the current value of such a secret, whichever
 * version its app pins. */
static inline bool plug_is_registry_secret(const char *name)
{
    return strstr(name, PLUG_REGISTRY_CREDENTIALS) != NULL;
}

#endif
