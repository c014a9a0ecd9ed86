/* A list of assignments that describes the JSON body of a "create container" call. The
 * Docker containerizer turns it into JSON.
 *
 * A path is a chain of member names with dots, from the top of the body. Three segments
 * are special: "+" appends to an array, "$" is the array's last element, and "*" is the
 * member named by `key` (which may contain dots):
 *
 *     HostConfig.Memory                      = 67108864
 *     HostConfig.Ulimits.+.Name              = "nofile"
 *     HostConfig.Ulimits.$.Soft              = 1024
 *     HostConfig.PortBindings.*.+.HostPort   = "31000"   key "80/tcp"
 *
 * If two assignments have the same path without special segments, the later assignment
 * wins. The list owns its strings. Loop thread. */
#ifndef DKR_FIELDS_H
#define DKR_FIELDS_H

#include <muster/abi.h>

enum dkr_field_type {
    DKR_FIELD_STRING,
    DKR_FIELD_INT,
    DKR_FIELD_BOOL,
    DKR_FIELD_EMPTY_OBJECT,
};

struct dkr_field {
    enum dkr_field_type type;
    const char *path; /* a string constant, not owned */
    /* The name that replaces "*" in the path. NULL if the path has none. */
    char *key;
    char *text;     /* DKR_FIELD_STRING */
    int64_t number; /* DKR_FIELD_INT, DKR_FIELD_BOOL */
};

struct dkr_fields {
    struct dkr_field *v;
    size_t count, cap;
};

/* Free the list and zero the struct. Accepts a zeroed struct. */
void dkr_fields_release(struct dkr_fields *f);

/* The list keeps the pointer to path: pass string constants. key is NULL for a path
 * without "*". */
void dkr_fields_string(struct dkr_fields *f,
                       const char *path,
                       const char *key,
                       const char *text);
void dkr_fields_int(struct dkr_fields *f, const char *path, int64_t number);
void dkr_fields_bool(struct dkr_fields *f, const char *path, bool value);
void dkr_fields_empty(struct dkr_fields *f, const char *path, const char *key);

/* Append the assignments of src to dst, and leave src empty. */
void dkr_fields_move(struct dkr_fields *dst, struct dkr_fields *src);
/* Remove all assignments at path or below it. */
void dkr_fields_unset(struct dkr_fields *f, const char *path);
/* Return the last assignment of exactly this path, or NULL. */
const struct dkr_field *dkr_fields_find(const struct dkr_fields *f, const char *path);

#endif
