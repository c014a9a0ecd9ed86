/* Command-line flags. The core and each plugin declare their flags in a table and read
 * the values through typed getters.
 *
 * Names are in lower case with underscores, as in Mesos. On the command line, users may
 * write hyphens instead. The flag `wait` of the plugin `zk` is `--zk_wait`. A flag with
 * MU_FLAG_GLOBAL_NAME has no such prefix. Use that bit for names that users know from
 * Mesos. The command line has precedence over the environment variable MUSTER_<NAME>,
 * which has precedence over the default. If the value is `file:///path`, the flag's value
 * is the content of that file. */
#ifndef MU_FLAG_H
#define MU_FLAG_H

#include <muster/error.h>

MU_EXTERN_C_BEGIN

enum mu_flag_type {
    MU_FLAG_STRING = 1,
    MU_FLAG_BOOL,     /* --x, --no-x, --x=true|false|1|0 */
    MU_FLAG_INT,      /* int64 */
    MU_FLAG_BYTES,    /* 64MB; the getter returns bytes */
    MU_FLAG_DURATION, /* 10secs; the getter returns ms */
    MU_FLAG_LIST,     /* a,b,c */
};

enum mu_flag_bits {
    MU_FLAG_REQUIRED = 1u << 0,
    MU_FLAG_SECRET = 1u << 1, /* its value is hidden wherever flags are shown */
    MU_FLAG_REPEATABLE = 1u << 2,
    MU_FLAG_HIDDEN = 1u << 3,
    MU_FLAG_DEPRECATED = 1u << 4,
    MU_FLAG_GLOBAL_NAME = 1u << 5, /* no prefix with the plugin's name */
};

struct mu_flag {
    const char *name;
    uint32_t type, bits;
    const char *default_text; /* NULL: unset */
    /* Shown in --help as --name=VALUE_NAME. If this is NULL, --help derives the
     * placeholder from the type. */
    const char *value_name;
    const char *help; /* one or more sentences, with units */
};

/* The parsed values. A plugin gets a view in which its flags have their short names. */
struct mu_flags;

/* A getter aborts the process if the table has no such flag or the flag has another type.
 * Returned strings belong to the struct mu_flags. mu_flags_string() returns NULL for a
 * flag without a value. */
MU_API const char *mu_flags_string(const struct mu_flags *f, const char *name);
MU_API bool mu_flags_bool(const struct mu_flags *f, const char *name);
MU_API int64_t mu_flags_int(const struct mu_flags *f, const char *name);
MU_API uint64_t mu_flags_bytes(const struct mu_flags *f, const char *name);
MU_API uint64_t mu_flags_duration_ms(const struct mu_flags *f, const char *name);
MU_API size_t mu_flags_list(const struct mu_flags *f,
                            const char *name,
                            const char *const **out_items);
/* True if the user gave the flag. False if it has its default. */
MU_API bool mu_flags_is_set(const struct mu_flags *f, const char *name);

MU_EXTERN_C_END
#endif
