/* The descriptor of a plugin: the constant `mu_plugin`, the only symbol that a plugin
 * exports. The host checks it before it calls any function of the plugin.
 *
 * The host calls the functions in this order, on the loop thread:
 *
 *   create   allocate and check the flags, without I/O; report configuration errors
 *   start    begin I/O
 *   stop     end everything, then call stopped_cb; afterwards the plugin has no handle,
 *            thread, timer or callback left
 *   destroy  free the instance, even if start failed or was never called
 *
 * A plugin never calls exit, signal, setenv or chdir.
 */
#ifndef MU_PLUGIN_H
#define MU_PLUGIN_H

#include <muster/host.h>

MU_EXTERN_C_BEGIN

enum mu_plugin_kind {
    MU_KIND_ELECTION = 1,
    MU_KIND_REGISTRY,
    MU_KIND_CONTAINERIZER,
    MU_KIND_API,
    MU_KIND_FRAMEWORK, /* Since 0.9. Always locked: <muster/locked/framework.h> */
    MU_KIND_EXTENSION, /* Since 0.10: <muster/kind/extension.h> */
};

/* Since 0.10. A table of functions that a plugin of any kind offers to the core and to
 * other plugins, which get it from find_interface() of struct mu_host. Only one plugin of
 * a process may offer a name.
 *
 * The table begins with `uint32_t struct_size` and grows only at its end, so callers test
 * newer members with MU_HAS. Its functions get the instance of the offering plugin.
 * Plugins start and stop one after another, so a function may be called before `start`
 * and after `stop`, but never after `destroy`. */
struct mu_interface {
    const char *name; /* lower-case letters, digits and underscores */
    const void *table;
};

/* Since 0.14. An interface without which a plugin is useless or unsafe. If it is missing,
 * the plugin is not created. So find_interface() gives it from `attach` on. */
struct mu_need {
    const char *interface;
    uint32_t roles; /* enum mu_roles: only processes with one of them need it; 0: all */
};

/* Since 0.14. The app scheduler offers this interface, so that plugins can need it. It
 * has no functions, because plugins reach the apps through struct mu_core. */
#define MU_APP_SCHEDULER_INTERFACE "app_scheduler"

/* Since 0.11. What the core must know of a plugin before the plugin exists as an
 * instance. */
enum mu_plugin_traits {
    /* An election that knows only its own process, so that each master would lead. */
    MU_TRAIT_ALONE = 1u << 0,
    /* A containerizer that takes only tasks with a container of the type DOCKER. */
    MU_TRAIT_ONE_TYPE = 1u << 1,
    /* A containerizer that applies a task's linux_info and mounts files into the task. */
    MU_TRAIT_CONFINES = 1u << 2,
    /* Since 0.13. A containerizer that gets a task of the type DOCKER only if no other
     * containerizer of the agent handles that type, whatever their order. */
    MU_TRAIT_DOCKER_FALLBACK = 1u << 3,
};

/* Since 0.11. The process in which a plugin is about to run, for check_flags(). */
struct mu_setup {
    uint32_t struct_size;
    bool is_master;
    bool has_work_dir; /* --work_dir is given */
    /* The process has an election without MU_TRAIT_ALONE. */
    bool has_shared_election;
};

struct mu_buf;

struct mu_plugin {
    uint32_t magic;
    uint16_t abi_major, abi_minor; /* of the plugin's headers */
    uint32_t struct_size;          /* size of this struct in the plugin's headers */
    uint32_t kind;                 /* enum mu_plugin_kind */
    const char *name, *version, *summary;
    const struct mu_flag *flags; /* ends with a zeroed entry; NULL: none */
    /* The methods of the kind, for example a struct mu_election_ops. */
    const void *ops;
    int (*create)(const struct mu_host *host,
                  const struct mu_flags *values,
                  void **out_instance,
                  struct mu_error *err);
    int (*start)(void *instance, struct mu_error *err);
    void (*stop)(void *instance, mu_cb stopped_cb, void *arg);
    void (*destroy)(void *instance);
    /* Since 0.9. NULL, except in locked plugins: see <muster/locked/plugin.h>. */
    const char *build_id;
    /* The members below exist since 0.10. */
    const struct mu_interface *interfaces; /* ends with a zeroed entry; NULL: none */
    /* Only for extensions: enum mu_roles. A process loads the extension if it has one of
     * these roles. */
    uint32_t roles;
    /* The members below exist since 0.11. */
    /* Optional (NULL). Check the flags before any plugin is created, without I/O. Append
     * one line to `errors` for each mistake. The process then does not start, and the
     * user sees these lines together with all other mistakes of the command line. */
    void (*check_flags)(const struct mu_flags *values,
                        const struct mu_setup *setup,
                        struct mu_buf *errors);
    /* Only for elections, optional (NULL). The full name of the flag that says where the
     * election takes place, such as "etcd_url". A process that finds no leader names it.
     */
    const char *address_flag;
    uint32_t traits;             /* enum mu_plugin_traits */
    const struct mu_need *needs; /* Since 0.14. Ends with a zeroed entry; NULL: none */
};

#ifdef MU_STATIC_PLUGINS /* libltdl looks for <module>_LTX_<symbol> first */
#define MU_PLUGIN_SYMBOL(module) module##_LTX_mu_plugin
#else
#define MU_PLUGIN_SYMBOL(module) mu_plugin
#endif

/* module is <kind>_<name>, the name of the plugin's file without ".so". Use the macro
 * like this: MU_PLUGIN_DEFINE(election_zk) = { MU_PLUGIN_HEAD, .kind = ... }; */
#define MU_PLUGIN_DEFINE(module)                                                         \
    MU_API extern const struct mu_plugin MU_PLUGIN_SYMBOL(module);                       \
    const struct mu_plugin MU_PLUGIN_SYMBOL(module)

#define MU_PLUGIN_HEAD                                                                   \
    .magic = MU_PLUGIN_MAGIC, .abi_major = MU_ABI_MAJOR, .abi_minor = MU_ABI_MINOR,      \
    .struct_size = sizeof(struct mu_plugin)

MU_EXTERN_C_END
#endif
