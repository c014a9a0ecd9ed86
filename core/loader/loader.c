/* See loader.h.
 *
 * The loader opens each file twice. dlopen(RTLD_NOW) comes first: it finds unresolved
 * functions and says why a file cannot be loaded, while libltdl loads lazily and gives no
 * reasons. Then libltdl opens the file, so that plugins that are linked in (see
 * static_plugins.h) are handled by the same code.
 */
#include "loader/loader.h"

#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <ltdl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <muster/kind/api.h>
#include <muster/kind/containerizer.h>
#include <muster/kind/election.h>
#include <muster/kind/registry.h>
#include <muster/locked/build_id.h>
#include <muster/locked/framework.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"
#include "flags/flags.h"
#include "loader/static_plugins.h"

struct record {
    char *file; /* path, or "linked in" */
    uint32_t kind;
    const struct mu_plugin *plugin;
    lt_dlhandle handle;
    void *now; /* dlopen()'s handle; NULL if the plugin is linked in */
};

struct loader {
    struct mu_strings dirs;
    MU_VEC(struct record) records;
};

struct loader *loader_create(const struct loader_config *config, struct mu_error *err)
{
    /* lt_dlinit empties the list of linked-in plugins, so it must come first. */
    if (lt_dlinit() != 0 || lt_dlpreload(static_plugins) != 0) {
        (void)mu_fail(err, MU_E_PLUGIN, "libltdl: %s", lt_dlerror());
        return NULL;
    }
    struct loader *l = MU_NEW(struct loader);
    for (size_t i = 0; i < config->dir_count; i++) {
        mu_strings_add(&l->dirs, config->dirs[i]);
    }
    return l;
}

void loader_destroy(struct loader *l)
{
    if (l == NULL) {
        return;
    }
    for (size_t i = 0; i < l->records.count; i++) {
        free(l->records.v[i].file);
    }
    mu_strings_release(&l->dirs);
    MU_VEC_RELEASE(&l->records);
    free(l); /* the plugins stay loaded, see loader.h */
}

/* The text of dlerror(). The path in front is left out, because the caller's message has
 * it already. */
static const char *dl_reason(const char *path)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): glibc's dlerror() is thread-safe */
    const char *text = dlerror();
    if (text == NULL) {
        return "unknown reason";
    }
    size_t len = strlen(path);
    if (strncmp(text, path, len) == 0 && strncmp(text + len, ": ", 2) == 0) {
        return text + len + 2;
    }
    return text;
}

static int explain_dl_failure(const char *path, struct mu_error *err)
{
    const char *reason = dl_reason(path);
    if (strstr(reason, "undefined symbol") != NULL) {
        return mu_fail(err, MU_E_PLUGIN,
                       "unresolved symbol: %s; link it with the library that has it",
                       reason);
    }
    if (strstr(reason, "cannot open shared object file") != NULL) {
        return mu_fail(err, MU_E_PLUGIN,
                       "missing shared library: %s; install it or set LD_LIBRARY_PATH",
                       reason);
    }
    return mu_fail(err, MU_E_PLUGIN, "not a shared object that can be loaded: %s",
                   reason);
}

int loader_check_length(const char *path, struct mu_error *err)
{
    ElfW(Ehdr) h;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return 0; /* dlopen() explains all other defects */
    }
    /* Linkers put the table of sections at the end of the file. */
    bool is_cut =
        read(fd, &h, sizeof(h)) == (ssize_t)sizeof(h) &&
        memcmp(h.e_ident, ELFMAG, SELFMAG) == 0 && h.e_ehsize == sizeof(h) &&
        (size_t)lseek(fd, 0, SEEK_END) < h.e_shoff + (size_t)h.e_shnum * h.e_shentsize;
    (void)close(fd); /* nothing was written */
    return is_cut ? mu_fail(err, MU_E_PLUGIN, "the file is truncated; copy it again") : 0;
}

static lt_dlhandle open_ltdl(const char *path)
{
    lt_dladvise advise;
    if (lt_dladvise_init(&advise) != 0) {
        return NULL;
    }
    lt_dlhandle handle = NULL;
    /* The symbols of one plugin must not replace those of another. */
    if (lt_dladvise_local(&advise) == 0) {
        handle = lt_dlopenadvise(path, advise);
    }
    (void)lt_dladvise_destroy(&advise);
    return handle;
}

/* This is safe only while no function of the plugin has run. */
static void unload(const struct record *r)
{
    if (r->handle != NULL) {
        (void)lt_dlclose(r->handle);
    }
    if (r->now != NULL) {
        (void)dlclose(r->now);
    }
}

/* If is_linked is true, the plugin is linked into the executable, and `path` is only its
 * file name. */
static int load(const char *path,
                bool is_linked,
                const char *name,
                struct record *r,
                struct mu_error *err)
{
    if (!is_linked) {
        if (loader_check_length(path, err) < 0) {
            return MU_E_PLUGIN;
        }
        r->now = dlopen(path, RTLD_NOW | RTLD_LOCAL);
        if (r->now == NULL) {
            return explain_dl_failure(path, err);
        }
    }
    r->handle = open_ltdl(path);
    if (r->handle == NULL) {
        (void)mu_fail(err, MU_E_PLUGIN, "libltdl: %s", lt_dlerror());
    } else {
        const struct mu_plugin *p = lt_dlsym(r->handle, "mu_plugin");
        if (p == NULL) {
            (void)mu_fail(err, MU_E_PLUGIN,
                          "not a Muster plugin: it has no symbol mu_plugin; use "
                          "MU_PLUGIN_DEFINE");
        } else if (loader_check(p, r->kind, name, err) == 0) {
            r->plugin = p; /* both handles stay open, so the plugin stays loaded */
            return 0;
        }
    }
    unload(r);
    return MU_E_PLUGIN;
}

static bool is_linked_in(const char *file_name)
{
    for (const lt_dlsymlist *s = static_plugins; s->name != NULL; s++) {
        /* An entry without an address is the file name of a plugin. */
        if (s->address == NULL && strcmp(s->name, file_name) == 0) {
            return true;
        }
    }
    return false;
}

static int not_found(const struct loader *l, const char *file_name, struct mu_error *err)
{
    MU_AUTO_BUF(dirs, 4096);
    for (size_t i = 0; i < l->dirs.count; i++) {
        (void)mu_buf_printf(&dirs, "%s'%s'", i > 0 ? ", " : "", l->dirs.v[i]);
    }
    return mu_fail(err, MU_E_NOT_FOUND,
                   "no plugin '%s' (--list_plugins lists the installed plugins) in %s",
                   file_name, mu_buf_str(&dirs));
}

/* Load the first file of this name in the directories, and fill r. */
static int load_file(const struct loader *l,
                     const char *file_name,
                     const char *name,
                     struct record *r,
                     struct mu_error *err)
{
    for (size_t i = 0; i < l->dirs.count; i++) {
        mu_auto_free char *path = mu_xasprintf("%s/%s", l->dirs.v[i], file_name);
        if (access(path, F_OK) != 0) {
            continue;
        }
        int status = load(path, false, name, r, err);
        if (status < 0) {
            return mu_wrap(err, status, "plugin '%s'", path);
        }
        r->file = mu_steal(&path);
        return 0;
    }
    return not_found(l, file_name, err);
}

static bool is_plain_name(const char *name)
{
    return name[0] != '\0' &&
           strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_") == strlen(name) &&
           strlen(name) < 64;
}

int loader_open(struct loader *l,
                uint32_t kind,
                const char *name,
                const struct mu_plugin **out,
                struct mu_error *err)
{
    /* The plugin may be loaded already. */
    for (size_t i = 0; i < l->records.count; i++) {
        const struct record *r = &l->records.v[i];
        if (r->kind == kind && strcmp(r->plugin->name, name) == 0) {
            *out = r->plugin;
            return 0;
        }
    }
    /* The name becomes a part of a path, so it must not contain "/" or "..". */
    if (!is_plain_name(name)) {
        return mu_fail(err, MU_E_NOT_FOUND, "no %s plugin can have the name '%s'",
                       loader_kind_name(kind), name);
    }
    mu_auto_free char *file_name = mu_xasprintf("%s_%s.so", loader_kind_name(kind), name);
    struct record r = {.kind = kind};
    bool is_linked = is_linked_in(file_name);
    int status = is_linked ? load(file_name, true, name, &r, err)
                           : load_file(l, file_name, name, &r, err);
    if (status < 0) {
        return is_linked ? mu_wrap(err, status, "plugin '%s'", file_name) : status;
    }
    r.file = is_linked ? mu_xstrdup("linked in") : r.file;
    MU_VEC_PUSH(&l->records, r);
    *out = r.plugin;
    return 0;
}

static size_t record_index(const struct loader *l, const struct mu_plugin *p)
{
    for (size_t i = 0; i < l->records.count; i++) {
        if (l->records.v[i].plugin == p) {
            return i;
        }
    }
    MU_NEVER("a loaded plugin has a record");
}

void loader_close(struct loader *l, const struct mu_plugin *p)
{
    size_t at = record_index(l, p);
    unload(&l->records.v[at]);
    free(l->records.v[at].file);
    MU_VEC_REMOVE(&l->records, at);
}

/* ---- scan ---- */

/* List each plugin file only once. */
static void add_name(struct mu_strings *names, const char *file_name)
{
    for (size_t i = 0; i < names->count; i++) {
        if (strcmp(names->v[i], file_name) == 0) {
            return;
        }
    }
    mu_strings_add(names, file_name);
}

static void list_dir(struct mu_strings *names, const char *path)
{
    DIR *dir = opendir(path);
    /* Some of the directories may be missing, which is no error. */
    if (dir == NULL) {
        return;
    }
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): only this function uses this DIR */
    for (struct dirent *e = readdir(dir); e != NULL; e = readdir(dir)) {
        size_t len = strlen(e->d_name);
        if (len > 3 && strcmp(e->d_name + len - 3, ".so") == 0) {
            add_name(names, e->d_name);
        }
    }
    (void)closedir(dir);
}

static int by_text(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Split "election_zk.so" into MU_KIND_ELECTION and "zk". Returns 0 if this is not the
 * file name of a plugin. */
static uint32_t split_file_name(const char *file_name, char *out_name, size_t cap)
{
    for (uint32_t kind = MU_KIND_ELECTION; kind <= MU_KIND_EXTENSION; kind++) {
        const char *prefix = loader_kind_name(kind);
        size_t len = strlen(prefix);
        size_t name_len = strlen(file_name) - strlen(".so");
        if (strncmp(file_name, prefix, len) != 0 || file_name[len] != '_' ||
            name_len <= len + 1 || name_len - len - 1 >= cap) {
            continue;
        }
        memcpy(out_name, file_name + len + 1, name_len - len - 1);
        out_name[name_len - len - 1] = '\0';
        return kind;
    }
    return 0;
}

/* The names of all plugin files, sorted. */
static struct mu_strings list_files(const struct loader *l)
{
    struct mu_strings names = {0};
    /* The first entry is "@PROGRAM@", not a plugin. */
    for (const lt_dlsymlist *s = static_plugins + 1; s->name != NULL; s++) {
        if (s->address == NULL) {
            add_name(&names, s->name);
        }
    }
    for (size_t i = 0; i < l->dirs.count; i++) {
        list_dir(&names, l->dirs.v[i]);
    }
    /* The system lists the files in any order. */
    if (names.count > 0) {
        qsort(names.v, names.count, sizeof(char *), by_text);
    }
    return names;
}

void loader_list(const struct loader *l, uint32_t kind, struct mu_strings *out)
{
    struct mu_strings files = list_files(l);
    for (size_t i = 0; i < files.count; i++) {
        char name[64] = "";
        if (split_file_name(files.v[i], name, sizeof(name)) == kind) {
            mu_strings_add(out, name);
        }
    }
    mu_strings_release(&files);
}

void loader_scan(struct loader *l,
                 void (*cb)(void *arg, const struct loader_found *found),
                 void *arg)
{
    struct mu_strings names = list_files(l);
    for (size_t i = 0; i < names.count; i++) {
        char name[64] = "";
        uint32_t kind = split_file_name(names.v[i], name, sizeof(name));
        struct mu_error err = {0};
        struct loader_found found = {.file = names.v[i]};
        if (kind == 0) {
            found.refusal = "its file name is not <kind>_<name>.so";
        } else if (loader_open(l, kind, name, &found.plugin, &err) < 0) {
            found.refusal = err.text;
        } else {
            found.file = l->records.v[record_index(l, found.plugin)].file;
        }
        cb(arg, &found);
    }
    mu_strings_release(&names);
}

void loader_describe(const struct loader *l, struct mu_buf *out)
{
    for (size_t i = 0; i < l->records.count; i++) {
        const struct record *r = &l->records.v[i];
        (void)mu_buf_printf(out, "%s%s_%s %s (%s)", i > 0 ? ", " : "",
                            loader_kind_name(r->kind), r->plugin->name,
                            r->plugin->version, r->file);
    }
}

/* ---- checks of the descriptor ---- */

/* Checks the descriptor of a plugin. It reads constant data only and calls no function of
 * the plugin.
 *
 * The magic number, the ABI version and the size come first. Until they are known to be
 * right, the places of all other members are unknown. Sizes must be at least those of
 * the oldest ABI that loads. Members that later minor versions append are read with
 * MU_HAS.
 */

/* The ABI of the previous release. docs/design/abi.md has the promise. */
#define OLDEST_ABI_MINOR 13

#define END_OF(type, field) (offsetof(type, field) + sizeof(((type *)0)->field))
#define METHOD(type, field)                                                              \
    {                                                                                    \
#field, offsetof(type, field)                                                    \
    }

struct method {
    const char *name;
    size_t offset;
};

struct kind {
    const char *name;
    size_t ops_size; /* of OLDEST_ABI_MINOR */
    struct method methods[8];
};

/* The required methods of each kind. */
static const struct kind kinds[] = {
    [MU_KIND_ELECTION] = {"election",
                          END_OF(struct mu_election_ops, raise_epoch),
                          {METHOD(struct mu_election_ops, listen),
                           METHOD(struct mu_election_ops, contend),
                           METHOD(struct mu_election_ops, withdraw),
                           METHOD(struct mu_election_ops, detect)}},
    [MU_KIND_REGISTRY] = {"registry",
                          END_OF(struct mu_registry_ops, salvage),
                          {METHOD(struct mu_registry_ops, open),
                           METHOD(struct mu_registry_ops, recover),
                           METHOD(struct mu_registry_ops, commit),
                           METHOD(struct mu_registry_ops, close)}},
    [MU_KIND_CONTAINERIZER] = {"containerizer",
                               END_OF(struct mu_containerizer_ops, abilities),
                               {METHOD(struct mu_containerizer_ops, listen),
                                METHOD(struct mu_containerizer_ops, can_run),
                                METHOD(struct mu_containerizer_ops, recover),
                                METHOD(struct mu_containerizer_ops, launch),
                                METHOD(struct mu_containerizer_ops, kill),
                                METHOD(struct mu_containerizer_ops, destroy),
                                METHOD(struct mu_containerizer_ops, usage)}},
    [MU_KIND_API] = {"api",
                     END_OF(struct mu_api_ops, attach),
                     {METHOD(struct mu_api_ops, attach)}},
    [MU_KIND_FRAMEWORK] = {"framework",
                           sizeof(struct mu_framework_ops),
                           {METHOD(struct mu_framework_ops, attach),
                            METHOD(struct mu_framework_ops, lead),
                            METHOD(struct mu_framework_ops, follow),
                            METHOD(struct mu_framework_ops, connected),
                            METHOD(struct mu_framework_ops, receive)}},
    [MU_KIND_EXTENSION] = {"extension",
                           END_OF(struct mu_api_ops, attach),
                           {METHOD(struct mu_api_ops, attach)}},
};

static const struct method life_methods[] = {
    METHOD(struct mu_plugin, create),
    METHOD(struct mu_plugin, start),
    METHOD(struct mu_plugin, stop),
    METHOD(struct mu_plugin, destroy),
};

const char *loader_kind_name(uint32_t kind)
{
    return kind >= MU_KIND_ELECTION && kind < MU_COUNT_OF(kinds) ? kinds[kind].name
                                                                 : NULL;
}

bool loader_is_locked(const struct mu_plugin *p)
{
    return p->build_id != NULL;
}

const struct mu_interface *loader_interfaces(const struct mu_plugin *p)
{
    static const struct mu_interface none[] = {{NULL, NULL}};
    return p->interfaces != NULL ? p->interfaces : none;
}

bool loader_offers(const struct mu_plugin *p, const char *interface)
{
    const struct mu_interface *i = loader_interfaces(p);
    while (i->name != NULL && strcmp(i->name, interface) != 0) {
        i++;
    }
    return i->name != NULL;
}

const struct mu_need *loader_needs(const struct mu_plugin *p)
{
    static const struct mu_need none[] = {{NULL, 0}};
    return MU_HAS(struct mu_plugin, p, needs) && p->needs != NULL ? p->needs : none;
}

/* The first need of p that no candidate without a lack offers, or NULL. */
static const char *first_lack(const struct mu_plugin *p,
                              const struct loader_candidate *all,
                              size_t count,
                              uint32_t roles)
{
    for (const struct mu_need *n = loader_needs(p); n->interface != NULL; n++) {
        bool is_met = n->roles != 0 && (n->roles & roles) == 0;
        for (size_t i = 0; i < count && !is_met; i++) {
            is_met = all[i].lack == NULL && loader_offers(all[i].plugin, n->interface);
        }
        if (!is_met) {
            return n->interface;
        }
    }
    return NULL;
}

void loader_find_lacks(struct loader_candidate *all, size_t count, uint32_t roles)
{
    bool has_changed = true;
    while (has_changed) {
        has_changed = false;
        for (size_t i = 0; i < count; i++) {
            if (all[i].lack == NULL) {
                all[i].lack = first_lack(all[i].plugin, all, count, roles);
                has_changed = has_changed || all[i].lack != NULL;
            }
        }
    }
}

bool loader_check_flags(const struct mu_plugin *p,
                        const struct mu_flags *values,
                        const struct mu_setup *setup,
                        struct mu_buf *errors)
{
    size_t before = errors->len;
    if (p->check_flags != NULL) {
        p->check_flags(values, setup, errors);
    }
    if (errors->len > before && errors->data[errors->len - 1] != '\n') {
        (void)mu_buf_putc(errors, '\n');
    }
    return errors->len == before;
}

static bool has_method(const void *table, size_t offset)
{
    void (*method)(void);
    memcpy(&method, (const char *)table + offset, sizeof(method));
    return method != NULL;
}

/* Check the members that say how to read the others. */
static int check_head(const struct mu_plugin *p, struct mu_error *err)
{
    if (p->magic != MU_PLUGIN_MAGIC) {
        return mu_fail(err, MU_E_PLUGIN,
                       "wrong magic %#x (%#x is a Muster plugin's); its mu_plugin is "
                       "something else",
                       p->magic, MU_PLUGIN_MAGIC);
    }
    if (p->abi_major != MU_ABI_MAJOR) {
        return mu_fail(err, MU_E_PLUGIN,
                       "built for plugin ABI major %u, this muster has %u; rebuild it "
                       "with this muster's headers",
                       p->abi_major, MU_ABI_MAJOR);
    }
    /* Minor versions only append members, so a plugin for an older minor version finds
     * all members that it uses. A plugin for a newer minor version may use members that
     * this core lacks. */
    if (p->abi_minor > MU_ABI_MINOR) {
        return mu_fail(
            err, MU_E_PLUGIN,
            "built for plugin ABI %u.%u, this muster has %u.%u; rebuild it with "
            "this muster's headers or use a newer muster",
            p->abi_major, p->abi_minor, MU_ABI_MAJOR, MU_ABI_MINOR);
    }
    if (p->abi_minor < OLDEST_ABI_MINOR) {
        return mu_fail(err, MU_E_PLUGIN,
                       "built for plugin ABI %u.%u, this muster needs at least %u.%u; "
                       "rebuild it with this muster's headers",
                       p->abi_major, p->abi_minor, MU_ABI_MAJOR, OLDEST_ABI_MINOR);
    }
    if (p->struct_size < END_OF(struct mu_plugin, traits)) {
        return mu_fail(err, MU_E_PLUGIN,
                       "its descriptor has %u bytes, at least %zu are needed; begin it "
                       "with MU_PLUGIN_HEAD",
                       p->struct_size, END_OF(struct mu_plugin, traits));
    }
    if (loader_is_locked(p) && strcmp(p->build_id, MU_BUILD_ID) != 0) {
        return mu_fail(err, MU_E_PLUGIN,
                       "it is locked to the build %.40s, this muster is the build %s; "
                       "rebuild it with this muster's headers",
                       p->build_id, MU_BUILD_ID);
    }
    return 0;
}

static int check_identity(const struct mu_plugin *p,
                          uint32_t kind,
                          const char *name,
                          struct mu_error *err)
{
    const char *has = loader_kind_name(p->kind);
    if (has == NULL) {
        return mu_fail(err, MU_E_PLUGIN, "its kind %u does not exist", p->kind);
    }
    /* A renamed file must not load as another plugin. */
    if (p->kind != kind) {
        return mu_fail(err, MU_E_PLUGIN, "its kind is %s, its file name says %s", has,
                       loader_kind_name(kind));
    }
    if (kind == MU_KIND_FRAMEWORK && !loader_is_locked(p)) {
        return mu_fail(err, MU_E_PLUGIN,
                       "it has no build id, and a framework works only with the build "
                       "that it was compiled for; begin it with MU_LOCKED_HEAD");
    }
    if (kind == MU_KIND_EXTENSION && p->roles == 0) {
        return mu_fail(err, MU_E_PLUGIN,
                       "it names no roles, so no process would load it; set .roles");
    }
    if (p->name == NULL || strcmp(p->name, name) != 0) {
        return mu_fail(err, MU_E_PLUGIN, "its name is '%s', its file name says '%s'",
                       p->name == NULL ? "" : p->name, name);
    }
    if (p->version == NULL || p->summary == NULL) {
        return mu_fail(err, MU_E_PLUGIN, "it has no %s",
                       p->version == NULL ? "version" : "summary");
    }
    return 0;
}

static int check_methods(const struct mu_plugin *p, struct mu_error *err)
{
    for (size_t i = 0; i < MU_COUNT_OF(life_methods); i++) {
        if (!has_method(p, life_methods[i].offset)) {
            return mu_fail(err, MU_E_PLUGIN, "it has no method '%s'",
                           life_methods[i].name);
        }
    }
    for (const struct mu_interface *i = loader_interfaces(p); i->name != NULL; i++) {
        if (!is_plain_name(i->name) || i->table == NULL) {
            return mu_fail(
                err, MU_E_PLUGIN,
                "its interface '%.40s' needs a table, and a name of lower-case "
                "letters, digits and underscores",
                i->name);
        }
    }
    const struct kind *k = &kinds[p->kind];
    if (p->ops == NULL) {
        return mu_fail(err, MU_E_PLUGIN, "it has no %s ops", k->name);
    }
    uint32_t ops_size = 0;
    /* Every table of methods begins with its size. */
    memcpy(&ops_size, p->ops, sizeof(ops_size));
    if (ops_size < k->ops_size) {
        return mu_fail(err, MU_E_PLUGIN,
                       "its %s ops have %u bytes, at least %zu are needed; set "
                       "struct_size to the struct's sizeof",
                       k->name, ops_size, k->ops_size);
    }
    for (const struct method *m = k->methods; m->name != NULL; m++) {
        if (!has_method(p->ops, m->offset)) {
            return mu_fail(err, MU_E_PLUGIN, "its %s ops have no method '%s'", k->name,
                           m->name);
        }
    }
    return 0;
}

static int check_store(const struct mu_framework_ops *ops, struct mu_error *err)
{
    const char *name = ops->store;
    if (name == NULL) {
        return 0;
    }
    /* The name becomes that of a file, or of a node in ZooKeeper. */
    size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_");
    if (len == 0 || len > 32 || name[len] != '\0' || strcmp(name, "master") == 0) {
        return mu_fail(err, MU_E_PLUGIN,
                       "its store has the name '%.40s'; use up to 32 lower-case letters, "
                       "digits and underscores, and not 'master'",
                       name);
    }
    return ops->entry != NULL && ops->recovered != NULL && ops->committed != NULL
               ? 0
               : mu_fail(err, MU_E_PLUGIN,
                         "it has a store, but lacks entry, recovered or committed");
}

int loader_check(const struct mu_plugin *p,
                 uint32_t kind,
                 const char *name,
                 struct mu_error *err)
{
    int status = check_head(p, err);
    if (status == 0) {
        status = check_identity(p, kind, name, err);
    }
    if (status == 0) {
        status = check_methods(p, err);
    }
    if (status == 0 && kind == MU_KIND_FRAMEWORK) {
        status = check_store(p->ops, err);
    }
    if (status == 0 && flags_check_table(p->flags, err) < 0) {
        status = MU_E_PLUGIN;
    }
    return status;
}
