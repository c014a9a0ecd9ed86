/* The one table in which the core names back ends: the plugins that a process gets if no
 * flag chooses them, and the flags of Mesos that imply them. The lint refuses such names
 * elsewhere in the core. Rules about a plugin belong in its check_flags() and its traits
 * (<muster/plugin.h>). The table is constant, so any thread may read it. */
#ifndef MU_FLAGS_DEFAULTS_H
#define MU_FLAGS_DEFAULTS_H

#include <muster/buf.h>
#include <muster/plugin.h>

/* The servers that the masters share by default. Their URL stands in a flag of its own,
 * or in --master. */
struct default_service {
    const char *flag;
    const char *form; /* of the URL, for error texts */
    bool (*is_url)(const char *text);
    int (*normalise)(const char *text, char **out_url, struct mu_error *err);
    void (*hide_secret)(struct mu_buf *shown);
    const char *election, *registry; /* the plugins that such a URL chooses */
};

struct plugin_defaults {
    struct default_service service;
    const char *lone_election;
    const char *memory_registry;
    const char *disk_registry; /* also the name of its folder in --work_dir */
    const char *disk_registry_alias;
    const char *peers_flag;            /* of that registry: the other masters */
    const char *native, *native_alias; /* a containerizer */
    /* The registries whose place follows from the core's flags, and that flag. */
    struct {
        const char *name, *flag;
    } placed[2];
};

extern const struct plugin_defaults plugin_defaults;

/* The name of the registry plugin that a user means by `given`. */
const char *defaults_registry_name(const char *given);
/* The same for a containerizer. Accepts NULL. */
const char *defaults_containerizer_name(const char *given);

#endif
