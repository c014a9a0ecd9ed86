/* The command-line parser. Core and plugins share it, and each describes its flags in a
 * table.
 *
 * The caller first adds all tables, then parses the command line and the environment.
 * Core's table has no prefix, a plugin's table has the plugin's name as its prefix: flag
 * `wait` of plugin `zk` is --zk_wait. A flag marked MU_FLAG_GLOBAL_NAME has no prefix. If
 * several tables declare the same global name, all of them get the value. The parser
 * reports every mistake, not just the first. Tables are borrowed, titles are copied.
 * Call these functions only during start-up, on the main thread.
 *
 * Users of Mesos and Marathon write flags in many ways, and the parser accepts all of
 * them: --name=value, --name value (not for booleans), and --name, --no-name and
 * --disable_name for booleans. In a name, hyphens are read as underscores, and upper case
 * as lower case. If a value is file:///path, the parser uses the content of that file
 * instead. */
#ifndef MU_FLAGS_FLAGS_H
#define MU_FLAGS_FLAGS_H

#include <muster/buf.h>
#include <muster/flag.h>

struct flags;
struct mu_flag_value_row;

/* A bit for core's own flags, in addition to those of <muster/flag.h>. It marks a core
 * flag that is newer than some released plugins. Such a plugin may already have a flag
 * with the same name. If a plugin declares the same name and cannot share the flag with
 * core, the plugin gets the value and core uses its default. Frameworks know this bit as
 * MU_FLAG_YIELDS. */
#define FLAGS_YIELDS (1u << 31)

/* Another bit for core's flags: the value is the path of a file, with or without
 * "file://". The flag keeps the path, so that errors can name the file. */
#define FLAGS_FILE (1u << 30)

/* The bit of an extension's switch, whose default says whether the extension is loaded.
 * If it is not, the parser explains the flags and variables that begin with its name. */
#define FLAGS_SWITCH (1u << 29)

struct flags_table {
    const char *title;           /* heading of the section in --help */
    const char *prefix;          /* the plugin's name; NULL: core */
    const struct mu_flag *table; /* NULL: no flags */
};

/* An old name of a flag. It works, but causes a warning. */
struct flags_alias {
    const char *old_name, *name;
};

struct flags *flags_create(void);
void flags_destroy(struct flags *f);
/* Check that names are well-formed and unique, and that types, help texts and defaults
 * are valid. Errors: MU_E_INVALID. */
MU_NODISCARD int flags_check_table(const struct mu_flag *table, struct mu_error *err);
/* Add a table. src is copied. *out_values receives the values of this table and lives as
 * long as f. out_values may be NULL. Errors: MU_E_INVALID as for flags_check_table(),
 * MU_E_EXISTS (another table has a flag with the same full name, and the error text names
 * that flag). */
MU_NODISCARD int flags_add(struct flags *f,
                           const struct flags_table *src,
                           const struct mu_flags **out_values,
                           struct mu_error *err);
/* aliases ends with a zeroed entry and is borrowed. */
void flags_set_aliases(struct flags *f, const struct flags_alias *aliases);

/* Set the command (enum options_command) that is being started. The parser then also
 * accepts the flags and environment variables that Mesos and Marathon have for that
 * command: see foreign_flags.h and environment.h. */
void flags_set_command(struct flags *f, uint32_t command);

struct flags_input {
    int argc; /* argv[0] is the first argument, not the program */
    const char *const *argv;
    const char *const *envp; /* "MUSTER_NAME=value"; may be NULL */
    /* Ignore flags that no table has, and do not demand required flags. */
    bool known_only;
};
/* Parse everything. Call this once per struct flags. It appends one line to errors for
 * each mistake, and one line to warnings for each old name and each flag without effect.
 * Returns 0 or MU_E_INVALID. */
MU_NODISCARD int flags_parse(struct flags *f,
                             const struct flags_input *input,
                             struct mu_buf *errors,
                             struct mu_buf *warnings);

/* Set a flag as if the user had given it, in every table that declares the name. The
 * error text is the same as that of flags_parse(), but without the flag's name. */
MU_NODISCARD int flags_assign(struct flags *f,
                              const char *full_name,
                              const char *text,
                              struct mu_error *err);

/* Call cb for every flag with its effective value as text, in the order of the tables.
 * The value is NULL if the flag is unset. Secrets are hidden. A global name that several
 * tables share is reported only once. */
void flags_each(const struct flags *f,
                void (*cb)(void *arg, const char *full_name, const char *value),
                void *arg);

bool flags_has(const struct flags *f, const char *full_name);
/* The value of a flag of any table. NULL: it is unset, or no table has it. */
const char *flags_text(const struct flags *f, const char *full_name);
/* The typed value, for plugins. Returns false if no table has the flag. */
bool flags_value(const struct flags *f,
                 const char *full_name,
                 struct mu_flag_value_row *out);

/* For --help and --help=man, which print the tables in order. */
struct flags_shown {
    const char *full_name;
    const struct mu_flag *flag;
};
size_t flags_table_count(const struct flags *f);
const struct flags_table *flags_table_get(const struct flags *f, size_t index);
/* Calls cb for each flag of the table that is not hidden. */
void flags_table_each(const struct flags *f,
                      size_t index,
                      void (*cb)(void *arg, const struct flags_shown *shown),
                      void *arg);

#endif
