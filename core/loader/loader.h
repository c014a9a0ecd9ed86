/* Finds, loads and checks plugins. A plugin is a file <dir>/<kind>_<name>.so, or is
 * linked into the executable.
 *
 * The loader calls no function of a plugin before all checks have passed. Each check has
 * its own error message. The file is checked first: it exists, it is a shared object, its
 * libraries are present, its symbols can be resolved, and it has the symbol mu_plugin.
 * That symbol is the plugin's descriptor. The descriptor is then checked in this order:
 * magic number, ABI major, ABI minor, size, build id, kind, roles, name, version and
 * summary, life-cycle methods, interfaces, size of the ops, methods of the ops, and
 * flags.
 *
 * The loader never unloads a plugin that has run, because threads of the plugin may still
 * execute its code. Use the loader only on the main thread, because libltdl is not
 * thread-safe. */
#ifndef MU_LOADER_LOADER_H
#define MU_LOADER_LOADER_H

#include <muster/buf.h>
#include <muster/plugin.h>

struct loader;
struct mu_strings;

struct loader_config {
    /* The loader copies these directories, and searches them in this order. Missing
     * directories are ignored. */
    const char *const *dirs;
    size_t dir_count;
};

/* Returns NULL if libltdl cannot be initialized. */
struct loader *loader_create(const struct loader_config *config, struct mu_error *err);
void loader_destroy(struct loader *l);

/* Load a plugin. *out stays valid until loader_close(). A second call gives the same
 * descriptor. Errors: MU_E_NOT_FOUND (no such file), MU_E_PLUGIN. */
MU_NODISCARD int loader_open(struct loader *l,
                             uint32_t kind,
                             const char *name,
                             const struct mu_plugin **out,
                             struct mu_error *err);
/* Unload a plugin. None of its functions may have run. */
void loader_close(struct loader *l, const struct mu_plugin *p);

/* Append the names of the installed plugins of a kind, sorted. This loads nothing. */
void loader_list(const struct loader *l, uint32_t kind, struct mu_strings *out);

/* A plugin file. If plugin is NULL, the file was refused, and refusal says why. */
struct loader_found {
    const char *file;
    const struct mu_plugin *plugin;
    const char *refusal;
};
/* Load all plugin files in the directories, in the order of their names. If several
 * directories have a file with the same name, only the file in the first directory is
 * loaded. */
void loader_scan(struct loader *l,
                 void (*cb)(void *arg, const struct loader_found *found),
                 void *arg);
/* List all loaded plugins for crash reports: "election_zk 1.2.0 (/usr/lib/...), ...". */
void loader_describe(const struct loader *l, struct mu_buf *out);

const char *loader_kind_name(uint32_t kind); /* "election"; NULL: no such kind */
/* Whether the plugin uses <muster/locked/...>. */
bool loader_is_locked(const struct mu_plugin *p);
/* The interfaces that the plugin offers. The list ends with a zeroed entry. */
const struct mu_interface *loader_interfaces(const struct mu_plugin *p);
bool loader_offers(const struct mu_plugin *p, const char *interface);
/* The interfaces that the plugin needs in any role. The list ends with a zeroed entry. */
const struct mu_need *loader_needs(const struct mu_plugin *p);

struct loader_candidate {
    const struct mu_plugin *plugin;
    const char *lack; /* an interface that it needs and cannot get; NULL: it can run */
};
/* Set `lack` of the candidates that cannot run together with the others in a process with
 * these roles. Such a candidate offers nothing. This function is pure. */
void loader_find_lacks(struct loader_candidate *all, size_t count, uint32_t roles);

/* Let the plugin check its flags. Returns false if it has appended lines to errors. */
bool loader_check_flags(const struct mu_plugin *p,
                        const struct mu_flags *values,
                        const struct mu_setup *setup,
                        struct mu_buf *errors);
/* Refuse a file that ends too early, on which dlopen() would crash with SIGBUS. */
MU_NODISCARD int loader_check_length(const char *path, struct mu_error *err);
/* Check a descriptor in memory. The loader uses this, and tests call it directly. */
MU_NODISCARD int loader_check(const struct mu_plugin *p,
                              uint32_t kind,
                              const char *name,
                              struct mu_error *err);

#endif
