/* The values of a Compose project, as a tree that can be changed and that knows where
 * each value stands. Also the state that all steps of one reading share.
 *
 * All nodes and texts live in the arena of the struct cmp_run. A step that finds a fault
 * adds a message and goes on, so that the user sees many faults at once. */
#ifndef MU_CLI_TRANSLATE_TREE_H
#define MU_CLI_TRANSLATE_TREE_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include <muster/buf.h>

#include "base/arena.h"
#include "cli/documents/document.h"

enum {
    CMP_TEXT_MAX = 1024 * 1024,       /* a file, or a value with its variables */
    CMP_MEMBERS_MAX = 2000,           /* of one list or map */
    CMP_MEMORY_MAX = 32 * 1024 * 1024 /* of a project, with all files that it reads */
};

struct cli_pack_use;
struct cmp_use;

/* See cli_images_pack() and cli_images_name_pack(). */
struct cmp_packer {
    void *arg;
    json_t *(*pack)(void *arg, const json_t *order);
    char *(*name)(void *arg, const struct cli_pack_use *use);
};

/* All that a reading takes from outside. */
struct cmp_world {
    void *arg;
    /* Append the file's bytes. For a folder, set *out_is_folder and append the names in
     * it, each with a NUL byte. Errors: errno codes, -EFBIG (`out` is full). */
    int (*read)(void *arg, const char *path, struct mu_buf *out, bool *out_is_folder);
    /* Return the file's st_mode, and append its absolute path without links. Returns 0 if
     * that fails. */
    unsigned (*find)(void *arg, const char *path, struct mu_buf *out);
    const char *const *environment; /* "NAME=value", and NULL at the end */
    const char *folder;             /* the current one, as an absolute path */
    /* Look at an element of `folders` (stack.h). cli/volumes/scan.h has the result.
     * The function may be NULL. */
    json_t *(*scan)(void *arg, const json_t *folder);
    const struct cmp_packer *packer; /* NULL: the command uploads nothing */
};

/* Tells what the cluster stores for the project. */
struct cmp_stored_names {
    /* Lend the row of GET /muster/secrets, or return NULL. `directory` is one of
     * apps/project_secrets.h, or "/". */
    const json_t *(*get)(void *arg, const char *directory, const char *key);
    /* Lend the list of the project's imported files (reading/imports.h). */
    const json_t *(*get_imports)(void *arg);
    void *arg;
};

struct cmp_run {
    const struct cmp_world *world;
    struct mu_arena arena;
    /* The keys are the messages, in their order. So a value that an anchor repeats gets
     * only one message. The values are the lengths of their places. */
    json_t *errors, *warnings, *needless;
    /* Counts for CMP_MEMORY_MAX beside the arena: files that were read, and texts that
     * nodes share but the definition repeats. */
    size_t counted_bytes;
    /* The paths of all environment files, also of inactive services. May be NULL. */
    struct cmp_node *env_files;
    /* The paths of the files that feed the interpolation. May be NULL. */
    struct cmp_node *interpolation_files;
    const char *folder;          /* the project's directory, as far as it is known */
    struct cmp_node *read_files; /* a map of cmp_read_file()'s absolute paths, or NULL */
    const struct cmp_stored_names *stored; /* NULL: there are none */
    /* The keys are the variables that got a value from this machine. May be NULL. */
    struct cmp_node *local_variables;
    /* The keys are the imported variables that still have a line. May be NULL. */
    struct cmp_node *overridden_imports;
    json_t *client_variables; /* see struct cmp_wishes */
    /* A gap is an unset variable without a default, or a missing environment file. */
    size_t gap_count;
    bool tolerates_gaps; /* they are no errors */
    /* Values are not interpolated, and one with a variable keeps its written form. No
     * `env_file` is read, and all profiles are on. */
    bool keeps_variables;
};

struct cmp_node {
    enum cli_node_kind kind;
    const char *key;  /* NULL unless the node is in a map */
    const char *text; /* "" unless the node is a scalar */
    struct cli_place place;
    const char *folder; /* where a relative path in `text` begins */
    const char *value; /* of the variable that `text` names, if project.c has found one */
    const struct cmp_use *uses; /* see reading/provenance.h */
    bool is_quoted;
    bool resets, overrides; /* the tags !reset and !override */
    struct cmp_node *first, *last, *next;
    size_t count;
};

/* `parent` may be NULL. */
/* NOLINTBEGIN(bugprone-macro-parentheses): `child` is being declared */
#define CMP_EACH(child, parent)                                                          \
    for (struct cmp_node *child = cmp_first(parent); (child) != NULL;                    \
         (child) = (child)->next)
/* NOLINTEND(bugprone-macro-parentheses) */

/* Add the sentence "FILE:LINE:COLUMN: ...". With NULL for `at`, it has no place. */
void cmp_error(struct cmp_run *r, const struct cmp_node *at, const char *fmt, ...)
    MU_PRINTF(3, 4);
/* Only for what makes the project behave differently than under Docker Compose. */
void cmp_warn(struct cmp_run *r, const struct cmp_node *at, const char *fmt, ...)
    MU_PRINTF(3, 4);
/* Name a key or value, such as "driver: bridge", that Muster skips without such a
 * difference. They all share one line. */
void cmp_needless(struct cmp_run *r, const char *what);
bool cmp_has_failed(const struct cmp_run *r);
/* Whether the project has reached CMP_MEMORY_MAX, which is then an error. Each step that
 * can multiply its input asks this. */
bool cmp_is_full(struct cmp_run *r);

/* Read through the world. Returns its error, or MU_E_LIMIT if cmp_is_full(). */
int cmp_read(struct cmp_run *r,
             const char *path,
             struct mu_buf *out,
             bool *out_is_folder);
/* Read a whole file. A failure is an error at `at`. */
bool cmp_read_file(struct cmp_run *r,
                   const struct cmp_node *at,
                   const char *path,
                   struct mu_buf *out);
/* `path`, seen from `folder`. "" is the current folder. */
const char *cmp_path(struct cmp_run *r, const char *folder, const char *path);

/* The path from the root, without "." and "..". Links are not followed. */
const char *cmp_absolute(struct cmp_run *r, const char *path);

/* A new node with the place and the uses of `like`, which may be NULL. */
struct cmp_node *
cmp_new(struct cmp_run *r, enum cli_node_kind kind, const struct cmp_node *like);
struct cmp_node *cmp_copy(struct cmp_run *r, const struct cmp_node *n);
void cmp_append(struct cmp_node *parent, struct cmp_node *child);
/* Put `value` into the map, in place of a member with that key. */
void cmp_put(struct cmp_node *map, const char *key, struct cmp_node *value);
/* The same for a new scalar with the map's place. The texts are not copied. */
struct cmp_node *
cmp_put_text(struct cmp_run *r, struct cmp_node *map, const char *key, const char *text);
/* The member with this key, which becomes an empty map if it is absent or null. */
struct cmp_node *cmp_map_at(struct cmp_run *r, struct cmp_node *map, const char *key);
void cmp_remove(struct cmp_node *parent, const struct cmp_node *child);
/* Give `n` the kind and content of `other`. */
void cmp_become(struct cmp_node *n, const struct cmp_node *other);
/* Sort a map by its keys, or a list by the texts of the member `by`. Elements without
 * that member count with their own text. */
void cmp_sort(struct cmp_node *n, const char *by);

/* These functions accept NULL for the node. */
struct cmp_node *cmp_first(const struct cmp_node *n);
struct cmp_node *cmp_member(const struct cmp_node *map, const char *key);
/* Follow keys with dots between them. A null counts as absent. */
struct cmp_node *cmp_get(const struct cmp_node *map, const char *path);
const char *cmp_text(const struct cmp_node *map, const char *path, const char *if_absent);
bool cmp_is(const struct cmp_node *map, const char *path, const char *text);

bool cmp_begins(const char *text, const char *start);

#endif
