#include "config_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "containers/sandbox_file.h"
#include "helper/procs.h"
#include "kit/alloc.h"
#include "kit/files.h"

enum { FILES_MAX = 1000, FILE_SIZE_MAX = 1024 * 1024 };

/* The range avoids those of Docker, Podman and the private network. The link's name must
 * not begin with "mu-": the private network drops foreign packets from such links. */
static const char default_bridge[] =
    "{\"cniVersion\": \"0.4.0\", \"name\": \"" NAT_DEFAULT_BRIDGE
    "\", \"type\": \"bridge\","
    " \"bridge\": \"cni-muster\", \"isDefaultGateway\": true, \"ipMasq\": true,"
    " \"hairpinMode\": true,"
    " \"ipam\": {\"type\": \"host-local\", \"subnet\": \"10.87.0.0/16\"}}";

static bool is_config(const char *name)
{
    static const char *const ends[] = {".conf", ".conflist", ".json", ".cni"};
    const char *end = strrchr(name, '.');
    bool is_one = false;
    for (size_t i = 0; end != NULL && i < PLUG_COUNT_OF(ends); i++) {
        is_one = is_one || strcmp(end, ends[i]) == 0;
    }
    return is_one;
}

/* Read one file. The results are those of nat_record_make(). */
static int read_config(const char *dir,
                       const char *file,
                       const char *name,
                       const struct mu_port_mappings *ports,
                       struct nat_record **out,
                       struct mu_error *err)
{
    char *path = plug_format("%s/%s", dir, file);
    char *text = plug_alloc(FILE_SIZE_MAX);
    long len = plug_read_file(AT_FDCWD, path, text, FILE_SIZE_MAX);
    int rc = len < 0
                 ? mu_fail(err, (int)len, "read '%s': %s", path, mu_strerror((int)len))
                 : nat_record_make(text, path, name, ports, out, err);
    free(text);
    free(path);
    return rc;
}

char *nat_plugin_find(const char *path, const char *type)
{
    while (*path != '\0') {
        size_t len = strcspn(path, ":");
        char *file = plug_format("%.*s/%s", (int)len, path, type);
        struct stat st;
        if (len > 0 && stat(file, &st) == 0 && S_ISREG(st.st_mode) &&
            access(file, X_OK) == 0) {
            return file;
        }
        free(file);
        path += len + (path[len] == ':');
    }
    return NULL;
}

static bool has_plugin(const char *path, const char *type)
{
    char *program = nat_plugin_find(path, type);
    bool is_there = program != NULL;
    free(program);
    return is_there;
}

/* Clients are told the container's ports of the host, so a plugin must forward them.
 * Hosts without Mesos lack its plugin for that, and files for Mesos often name none. */
static int provide_for_ports(struct nat_record *r,
                             const char *path,
                             const struct mu_port_mappings *ports,
                             struct mu_error *err)
{
    int rc = has_plugin(path, NAT_MESOS_PORT_MAPPER)
                 ? 0
                 : nat_record_skip_mapper(r, ports, err);
    if (rc == 0 && ports->count > 0 && !nat_record_forwards_ports(r) &&
        has_plugin(path, "portmap")) {
        nat_record_add_portmap(r, ports);
    }
    return rc;
}

static int
check_plugins(const struct nat_record *r, const char *path, struct mu_error *err)
{
    for (size_t i = 0; i < nat_record_count(r); i++) {
        if (!has_plugin(path, nat_record_type(r, i))) {
            return mu_fail(err, MU_E_NOT_FOUND,
                           "'%s' needs the plugin '%s', which is not in '%s'",
                           nat_record_file(r), nat_record_type(r, i), path);
        }
    }
    return 0;
}

/* Search all files. The results are those of nat_record_make(). */
static int search(const char *dir,
                  const struct mu_strings *files,
                  const char *name,
                  const struct mu_port_mappings *ports,
                  struct nat_record **out,
                  struct mu_error *err)
{
    struct mu_error damage;
    int damage_rc = 0;
    for (size_t i = 0; i < files->count; i++) {
        int rc = is_config(files->v[i])
                     ? read_config(dir, files->v[i], name, ports, out, &damage)
                     : 0;
        if (rc > 0) {
            return rc;
        }
        /* Continue after a damaged file, because another file may describe the
         * network. */
        damage_rc = rc < 0 ? rc : damage_rc;
    }
    return damage_rc == 0 ? 0
                          : mu_fail(err, damage_rc,
                                    "no file in '%s' describes this network, but one "
                                    "file is damaged: %s",
                                    dir, damage.text);
}

static int search_dir(const char *dir,
                      const char *name,
                      const struct mu_port_mappings *ports,
                      struct nat_record **out,
                      struct mu_error *err)
{
    struct mu_strings files = {0};
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int64_t count = fd < 0 ? -errno : plug_read_names(fd, FILES_MAX, &files);
    plug_close(fd);
    int rc = count < 0
                 ? mu_fail(err, (int)count, "read '%s': %s", dir, mu_strerror((int)count))
                 : search(dir, &files, name, ports, out, err);
    mu_strings_release(&files);
    return rc;
}

bool nat_config_exists(const char *dir, const char *name)
{
    struct nat_record *found = NULL;
    struct mu_error ignored;
    int rc = search_dir(dir, name, &(struct mu_port_mappings){0}, &found, &ignored);
    nat_record_free(found);
    return rc > 0;
}

const char *nat_plugin_lacking(const char *path, bool has_host_ports)
{
    return !has_plugin(path, "ptp")                         ? "ptp"
           : !has_plugin(path, "static")                    ? "static"
           : has_host_ports && !has_plugin(path, "portmap") ? "portmap"
                                                            : NULL;
}

int nat_config_find(const char *dir,
                    const char *path,
                    const char *name,
                    const struct mu_port_mappings *ports,
                    struct nat_record **out,
                    struct mu_error *err)
{
    struct nat_record *found = NULL;
    int rc = search_dir(dir, name, ports, &found, err);
    if ((rc == 0 || rc == -ENOENT) && strcmp(name, NAT_DEFAULT_BRIDGE) == 0) {
        rc = nat_record_make(default_bridge, "the default bridge", name, ports, &found,
                             err);
    }
    if (rc == 0) {
        return mu_fail(
            err, MU_E_NOT_FOUND,
            "no file *.conflist, *.conf, *.json or *.cni in '%s' describes this network",
            dir);
    }
    rc = rc > 0 ? provide_for_ports(found, path, ports, err) : rc;
    rc = rc == 0 ? check_plugins(found, path, err) : rc;
    if (rc < 0) {
        nat_record_free(found);
        return rc;
    }
    nat_record_set_path(found, path);
    *out = found;
    return 0;
}
