#include "settings.h"

#include <strings.h>

#include "confine/capabilities.h"
#include "containers/abilities.h"
#include "containers/docker/host_settings.h"
#include "containers/docker/text.h"
#include "containers/oom.h"
#include "containers/stop_plan.h"
#include "containers/task_network.h"
#include "kit/texts.h"
#include "name_files.h"
#include "rootfs/passwd.h"

enum { DEFAULT_SHM_BYTES = 64 << 20 };

bool nat_docker_is_host(const char *mode)
{
    return mode != NULL && dkr_equal(mode, "host");
}

/* ---- capabilities ---- */

static int
read_capabilities(const struct mu_strings *names, uint64_t *out, struct mu_error *err)
{
    *out = 0;
    for (size_t i = 0; i < names->count; i++) {
        mu_auto_free char *name = plug_strdup(names->v[i]);
        for (char *at = name; *at != '\0'; at++) {
            *at = (char)(*at >= 'a' && *at <= 'z' ? *at - 'a' + 'A' : *at);
        }
        if (!dkr_equal(name, "ALL") && !nat_capability_add(name, out)) {
            return mu_fail(err, MU_E_INVALID, "'%s' is not a capability", names->v[i]);
        }
    }
    return 0;
}

static bool names_all(const struct mu_strings *names)
{
    bool has_all = false;
    for (size_t i = 0; i < names->count; i++) {
        has_all |= strcasecmp(names->v[i], "all") == 0;
    }
    return has_all;
}

uint64_t nat_docker_default_capabilities(void)
{
    static const char *const names[] = {
        "AUDIT_WRITE", "CHOWN",   "DAC_OVERRIDE", "FOWNER",           "FSETID",
        "KILL",        "MKNOD",   "NET_RAW",      "NET_BIND_SERVICE", "SETFCAP",
        "SETGID",      "SETPCAP", "SETUID",       "SYS_CHROOT"};
    uint64_t set = 0;
    for (size_t i = 0; i < PLUG_COUNT_OF(names); i++) {
        (void)nat_capability_add(names[i], &set); /* all are known */
    }
    return set;
}

/* The operator's --bounding_capabilities limits every native task. */
static int choose_capabilities(const struct nat_confine *flags,
                               struct nat_docker *docker,
                               struct mu_error *err)
{
    const struct mu_container_description *d = docker->description;
    uint64_t added, dropped;
    int rc = read_capabilities(&d->added_capabilities, &added, err);
    if (rc < 0 || (rc = read_capabilities(&d->dropped_capabilities, &dropped, err)) < 0) {
        return rc;
    }
    uint64_t kept = nat_docker_default_capabilities() & ~dropped;
    if (d->is_privileged.is_on) {
        added = NAT_ALL_CAPABILITIES;
    } else if (names_all(&d->added_capabilities)) {
        added = ~dropped;
        kept = 0;
    } else if (names_all(&d->dropped_capabilities)) {
        kept = 0;
    }
    uint64_t limit = flags->has_bounding ? flags->bounding : NAT_ALL_CAPABILITIES;
    if ((added & ~limit) != 0) {
        char names[128];
        nat_capabilities_format(added & ~limit, names, sizeof(names));
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "the task asks for the capability %s, but --bounding_capabilities "
                       "of the agent does not allow it",
                       names);
    }
    docker->capabilities = (kept | added) & limit;
    return 0;
}

/* ---- what the engine would refuse ---- */

/* Any other sysctl would change the host. */
static bool is_sysctl_of_container(const struct mu_container_description *d,
                                   const char *name)
{
    static const char *const of_ipc[] = {
        "kernel.msgmax", "kernel.msgmnb", "kernel.msgmni", "kernel.sem",
        "kernel.shmall", "kernel.shmmax", "kernel.shmmni", "kernel.shm_rmid_forced"};
    if (name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_-.")] != '\0') {
        return false;
    }
    if (plug_is_among(name, of_ipc, PLUG_COUNT_OF(of_ipc)) ||
        dkr_starts_with(name, "fs.mqueue.")) {
        return !nat_docker_is_host(d->ipc_mode);
    }
    if (dkr_equal(name, "kernel.domainname")) {
        return !nat_docker_is_host(d->uts_mode);
    }
    return dkr_starts_with(name, "net.") && !nat_docker_is_host(d->network);
}

char *nat_docker_plain_path(const char *path)
{
    MU_AUTO_BUF(plain, SIZE_MAX);
    for (const char *at = path + strspn(path, "/"); *at != '\0'; at += strspn(at, "/")) {
        size_t len = strcspn(at, "/");
        if (len != 1 || at[0] != '.') {
            (void)mu_buf_printf(&plain, "/%.*s", (int)len, at);
        }
        at += len;
    }
    return plain.len > 0 ? mu_buf_take(&plain) : plug_strdup("/");
}

bool nat_docker_mount_yields(const struct mu_mount *m)
{
    return m->kind == MU_MOUNT_ANONYMOUS && !m->is_long_form;
}

/* The later of two mounts would hide the earlier one, which may be meant to keep data. */
static int check_repeated_targets(const struct mu_container_description *d,
                                  struct mu_error *err)
{
    struct mu_strings seen = {0};
    mu_auto_free char *sandbox = nat_docker_plain_path(d->sandbox_directory);
    mu_strings_add(&seen, sandbox);
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < d->mount_count; i++) {
        mu_auto_free char *target = nat_docker_plain_path(d->mounts[i].target);
        if (nat_docker_mount_yields(&d->mounts[i])) {
            continue;
        }
        for (size_t k = 0; rc == 0 && k < seen.count; k++) {
            if (dkr_equal(seen.v[k], target)) {
                rc = mu_fail(err, MU_E_INVALID, "two mounts have the mount point '%s'",
                             target);
            }
        }
        mu_strings_add(&seen, target);
    }
    mu_strings_release(&seen);
    return rc;
}

static int check_paths(const struct mu_container_description *d, struct mu_error *err)
{
    if (d->workdir != NULL && d->workdir[0] != '\0' && d->workdir[0] != '/') {
        return mu_fail(err, MU_E_INVALID, "the working directory '%s' is not absolute",
                       d->workdir);
    }
    for (size_t i = 0; i < d->mount_count; i++) {
        if (d->mounts[i].target[0] != '/') {
            return mu_fail(err, MU_E_INVALID, "the mount point '%s' is not absolute",
                           d->mounts[i].target);
        }
    }
    for (size_t i = 0; i < d->device_count; i++) {
        if (d->devices[i].target[0] != '/') {
            return mu_fail(err, MU_E_INVALID, "the device path '%s' is not absolute",
                           d->devices[i].target);
        }
    }
    return check_repeated_targets(d, err);
}

static int read_limits(struct nat_docker *docker, struct mu_error *err)
{
    const struct mu_container_description *d = docker->description;
    for (size_t i = 0; i < d->ulimit_count; i++) {
        const struct mu_ulimit *u = &d->ulimits[i];
        mu_auto_free char *text =
            plug_format("%s=%lld:%lld", u->name, (long long)u->soft, (long long)u->hard);
        if (!plug_rlimits_put(&docker->rlimits, text)) {
            return mu_fail(err, MU_E_INVALID, "'%s' is not a ulimit", u->name);
        }
    }
    int64_t swap = d->limits.memory_and_swap_bytes.value;
    if (swap > 0 &&
        (d->limits.memory_bytes.value <= 0 || swap < d->limits.memory_bytes.value)) {
        return mu_fail(
            err, MU_E_INVALID,
            "the limit for memory and swap needs a memory limit that is not larger");
    }
    if (d->oom_score.value < -1000 || d->oom_score.value > 1000) {
        return mu_fail(err, MU_E_INVALID, "the OOM score is not between -1000 and 1000");
    }
    return d->shm_bytes.value < 0
               ? mu_fail(err, MU_E_INVALID, "the size of /dev/shm is negative")
               : 0;
}

static int read_rest(struct nat_docker *docker, struct mu_error *err)
{
    const struct mu_container_description *d = docker->description;
    for (size_t i = 0; i < d->sysctls.count; i++) {
        if (!is_sysctl_of_container(d, d->sysctls.v[i].key)) {
            return mu_fail(
                err, MU_E_INVALID,
                "the sysctl '%s' is not in one of the container's own namespaces",
                d->sysctls.v[i].key);
        }
    }
    if (d->stop_signal != NULL && d->stop_signal[0] != '\0') {
        docker->stop_signal = plug_stop_signal_parse(d->stop_signal);
        if (docker->stop_signal == 0) {
            return mu_fail(err, MU_E_INVALID, "'%s' is not a signal", d->stop_signal);
        }
    }
    int rc = check_paths(d, err);
    if (rc == 0) {
        rc = nat_name_files_check(d, err);
    }
    return rc < 0 ? rc : read_limits(docker, err);
}

/* ---- the struct ---- */

static int describe(const struct nat_instance *n,
                    const struct mu_container_spec *spec,
                    const char *host_name,
                    struct mu_container_description **out,
                    struct mu_error *err)
{
    const struct dkr_host_settings settings = {
        .options = {.sandbox_directory = n->sandbox_directory,
                    .host_name = host_name,
                    .limits_cpus = n->limits.has_quota,
                    .limits_swap = n->limits.has_swap_limit,
                    .host_memory_bytes = plug_host_memory_bytes()},
        .dns = mu_flags_string(n->values, "default_container_dns"),
        .rlimits = n->confine.rlimits};
    return dkr_describe(spec, &settings, out, err);
}

int nat_docker_create(const struct nat_instance *n,
                      const struct mu_container_spec *spec,
                      const char *host_name,
                      struct nat_docker **out,
                      struct mu_error *err)
{
    struct nat_docker *docker = PLUG_NEW(struct nat_docker);
    docker->refs = 1;
    int rc = describe(n, spec, host_name, &docker->description, err);
    if (rc == 0 && (docker->description->needs & PLUG_OF_ENGINE) != 0) {
        rc = mu_fail(err, MU_E_UNSUPPORTED,
                     "%s needs a Docker engine, and this host is native",
                     docker->description->engine_setting);
    }
    if (rc < 0 || (rc = choose_capabilities(&n->confine, docker, err)) < 0 ||
        (rc = read_rest(docker, err)) < 0) {
        nat_docker_unref(docker);
        return rc;
    }
    *out = docker;
    return 0;
}

struct nat_docker *nat_docker_ref(struct nat_docker *docker)
{
    if (docker != NULL) {
        docker->refs++;
    }
    return docker;
}

void nat_docker_unref(struct nat_docker *docker)
{
    if (docker != NULL && --docker->refs == 0) {
        mu_container_description_destroy(docker->description);
        free(docker);
    }
}

struct nat_namespaces nat_docker_namespaces(const struct nat_docker *docker)
{
    const struct mu_container_description *d = docker->description;
    return (struct nat_namespaces){
        .flags = (nat_docker_is_host(d->ipc_mode) ? NAT_HOST_IPC : NAT_OWN_IPC) |
                 (nat_docker_is_host(d->pid_mode) ? NAT_OWN_MOUNTS : 0u),
        .shm_bytes =
            d->shm_bytes.value > 0 ? (uint64_t)d->shm_bytes.value : DEFAULT_SHM_BYTES,
        .are_needed = true};
}

/* ---- the process ---- */

/* Return the last entry about this variable: "NAME=value", or "NAME" to remove it. */
static const char *
find_variable(const struct mu_container_description *d, const char *name, size_t len)
{
    for (size_t i = d->env.count; i-- > 0;) {
        if (strcspn(d->env.v[i], "=") == len && strncmp(d->env.v[i], name, len) == 0) {
            return d->env.v[i];
        }
    }
    return NULL;
}

void nat_docker_environment(const struct nat_docker *docker, struct mu_pairs *out)
{
    const struct mu_container_description *d = docker->description;
    for (size_t i = 0; i < d->env.count; i++) {
        const char *entry = d->env.v[i];
        size_t len = strcspn(entry, "=");
        if (entry[len] == '=' && find_variable(d, entry, len) == entry) {
            mu_auto_free char *name = plug_copy(entry, len);
            mu_pairs_add(out, name, entry + len + 1);
        }
    }
}

static void append_words(struct mu_strings *to, const struct mu_strings *from)
{
    for (size_t i = 0; i < from->count; i++) {
        mu_strings_add(to, from->v[i]);
    }
}

/* The task's arguments replace the image's Cmd, and the task's entrypoint replaces both
 * the Entrypoint and the Cmd. */
static void make_command(const struct mu_container_description *d,
                         const struct nat_image *image,
                         struct mu_strings *out)
{
    const struct mu_strings *of_image = image->entrypoint;
    if (d->entrypoint != NULL && d->entrypoint[0] != '\0') {
        mu_strings_add(out, d->entrypoint);
    } else if (d->entrypoint == NULL &&
               (of_image->count != 1 || of_image->v[0][0] != '\0')) {
        append_words(out, of_image);
    }
    if (d->args.count > 0) {
        append_words(out, &d->args);
    } else if (d->entrypoint == NULL) {
        append_words(out, image->cmd);
    }
}

static const char *first_given(const char *own, const char *of_image)
{
    return own != NULL && own[0] != '\0' ? own : of_image;
}

int nat_docker_rootfs(const struct nat_docker *docker,
                      const struct nat_image *image,
                      struct nat_rootfs **out,
                      struct mu_error *err)
{
    const struct mu_container_description *d = docker->description;
    struct nat_rootfs *r = PLUG_NEW(struct nat_rootfs);
    make_command(d, image, &r->argv);
    if (r->argv.count == 0) {
        nat_rootfs_free(r);
        return mu_fail(err, MU_E_INVALID, "neither the task nor its image has a command");
    }
    r->program = plug_strdup(r->argv.v[0]);
    r->stop_signal = docker->stop_signal;
    if (r->stop_signal == 0 && image->stop_signal != NULL) {
        r->stop_signal = plug_stop_signal_parse(image->stop_signal);
    }
    r->user = plug_strdup(first_given(d->user, image->user));
    const char *workdir = first_given(first_given(d->workdir, image->workdir), "/");
    r->workdir = plug_format("%s%s", workdir[0] == '/' ? "" : "/", workdir);
    r->host_name = plug_strdup(d->host_name);
    for (size_t i = 0; i < image->env->count; i++) {
        const struct mu_pair *p = &image->env->v[i];
        if (find_variable(d, p->key, strlen(p->key)) == NULL) {
            mu_pairs_set(&r->env, p->key, p->value);
        }
    }
    mu_strings_copy(&r->layers, image->layers);
    mu_strings_copy(&r->volumes, image->volumes);
    *out = r;
    return 0;
}

static void add_user_group(struct plug_user *user, gid_t gid)
{
    for (size_t i = 0; i < user->group_count; i++) {
        if (user->groups[i] == gid) {
            return;
        }
    }
    if (user->group_count < PLUG_GROUPS_MAX) {
        user->groups[user->group_count++] = gid;
    }
}

int nat_docker_find_user(const struct nat_docker *docker,
                         const struct mu_strings *layers,
                         const char *named,
                         const char *user,
                         struct plug_user *out,
                         struct mu_error *err)
{
    const struct mu_strings *groups = &docker->description->added_groups;
    struct plug_user found, of_group;
    int rc = nat_passwd_find(layers, named, user, &found, err);
    for (size_t i = 0; rc == 0 && i < groups->count; i++) {
        mu_auto_free char *text = plug_format("0:%s", groups->v[i]);
        rc = nat_passwd_find(layers, NULL, text, &of_group, err);
        if (rc == 0) {
            add_user_group(&found, of_group.gid);
        }
    }
    if (rc < 0) {
        return rc;
    }
    /* Otherwise a setgid program would let the user shed its own group. */
    add_user_group(&found, found.gid);
    found.must_switch = true;
    found.home[0] = '\0'; /* the helper looks it up after the mounts */
    *out = found;
    return 0;
}
