/* The core's flags: the table of each subcommand, and the options that follow from their
 * values.
 *
 * The command line is parsed twice, because the chosen plugins have flags of their own.
 * After the first parse, which ignores unknown flags, options_select finds out which
 * plugins to load. The second parse knows the flags of these plugins too. Then
 * options_resolve checks the values and computes the options that depend on several
 * flags. Other code reads the remaining flags from options.flags with the mu_flags_*
 * functions.
 */
#ifndef MU_FLAGS_OPTIONS_H
#define MU_FLAGS_OPTIONS_H

#include <stddef.h>
#include <sys/types.h>

#include <muster/buf.h>
#include <muster/error.h>
#include <muster/flag.h>

struct flags_alias;

/* The subcommands are bits, because a flag can belong to several of them. */
enum options_command {
    OPTIONS_MASTER = 1u << 0,
    OPTIONS_AGENT = 1u << 1,
    OPTIONS_LOCAL = 1u << 2,
    OPTIONS_LOG = 1u << 3,       /* starts no role; log_tool.h reads its flags */
    OPTIONS_SCHEDULER = 1u << 4, /* the app scheduler without a master */
};

#define OPTIONS_PLUGINS_MAX 16

/* The names of the plugins to load. The strings belong to the flags. */
struct options_selection {
    const char *election; /* NULL: this process needs none */
    /* `muster scheduler` uses two election plugins. With master_election it finds the
     * leading master, and with `election` the app schedulers elect their own leader. NULL
     * for other subcommands, and for a scheduler with fixed masters. */
    const char *master_election;
    const char *registry; /* NULL: no master in this process */
    /* NULL: no framework in this process; often equal to registry */
    const char *app_registry;
    const char *frameworks[OPTIONS_PLUGINS_MAX];
    size_t framework_count;
    const char *containerizers[OPTIONS_PLUGINS_MAX];
    size_t containerizer_count; /* 0: no agent in this process */
    bool is_native_equal;       /* --containerizers has the alias; see MU_RUNTIME_EQUAL */
    const char *apis[OPTIONS_PLUGINS_MAX + 1]; /* those of --api, and of --mesos_v1 */
    size_t api_count;
    const char *plugin_dir; /* NULL: only the default directories */
    uint32_t roles;         /* enum mu_roles: they choose the extensions */
};

struct options {
    uint32_t command;             /* enum options_command */
    uint32_t roles;               /* enum mu_roles */
    const struct mu_flags *flags; /* the core's flags */
    struct options_selection plugins;
    char *work_dir; /* absolute; NULL: a master that stores nothing */
    /* --work_dir is not given, and the master stores its state in the default. */
    bool has_default_state;
    bool serves_own_machine; /* see passwords.h */
    char *listen_ip;         /* "0.0.0.0" */
    char *marathon_ip;       /* address for the app scheduler's API */
    char *advertise_ip;      /* address at which others reach this host */
    char *hostname;          /* advertised */
    /* The ports to listen on. A port is 0 if the system chooses it, or if this process
     * does not have that role. */
    uint16_t master_port, marathon_port, agent_port;
    /* The port that this process advertises for the master that it runs. A process that
     * runs no master advertises this port for its app scheduler or agent. 0: advertise
     * the listening port. */
    uint16_t advertise_port;
    /* For an agent or scheduler: "host:port" of a fixed master, or several such addresses
     * with commas between them. NULL: the election names the master. */
    char *master;
    char *log_file; /* absolute; NULL: none */
    int log_level;  /* enum mu_log_level */
    bool log_json, is_quiet;
};

/* Convert a name such as "master" to its enum options_command. Returns 0 if there is no
 * such subcommand. */
uint32_t options_command_parse(const char *name);
const char *options_command_name(uint32_t command);

/* The flags of a subcommand. The table ends with a zeroed entry. The caller frees the
 * table, but not its strings, which are static. */
struct mu_flag *options_table(uint32_t command);
/* Like options_table(), but return only the flags that belong to all subcommands in
 * `commands` and to no other subcommand. The manual page uses this to group the flags. */
struct mu_flag *options_table_of_exactly(uint32_t commands);
/* Check each number and duration against the limits in the table. Append a line to errors
 * for each value outside of its limits. Returns false if there is such a value. */
bool options_check_ranges(uint32_t command,
                          const struct mu_flags *flags,
                          struct mu_buf *errors);
/* The old names of flags, for flags_set_aliases. */
const struct flags_alias *options_aliases(void);

/* Return the value of --master if it is a zk:// URL, and NULL otherwise. For masters and
 * agents, such a URL means the same as --zk. */
const char *options_master_url(const struct mu_flags *flags);

/* Whether the list flag has this item. */
bool options_lists(const struct mu_flags *flags, const char *flag, const char *name);
/* Append a line for each given flag that has no effect with these --frameworks. */
void options_doubt(uint32_t command,
                   const struct mu_flags *flags,
                   struct mu_buf *warnings);

/* Find out which plugins to load. If there are mistakes, append one line for each to
 * errors and return MU_E_INVALID. Even in that case, *out contains the valid part of the
 * selection. */
int options_select(uint32_t command,
                   const struct mu_flags *flags,
                   struct options_selection *out,
                   struct mu_buf *errors);
/* Check all values and write the options to *out. If there are mistakes, append one line
 * for each to errors and return MU_E_INVALID. The caller releases *out even after an
 * error. `flags` must stay valid as long as *out is used. */
MU_NODISCARD int options_resolve(uint32_t command,
                                 const struct mu_flags *flags,
                                 struct options *out,
                                 struct mu_buf *errors);
void options_release(struct options *o);

#endif
