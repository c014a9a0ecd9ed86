#include "cgroups.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "containers/cgroup_usage.h"
#include "helper/procs.h"
#include "kit/files.h"
#include "spawn.h"

/* Prefix of the group into which an agent puts a process as a trial. The agent's pid
 * follows. */
#define TRIAL "trial-"

static bool exists(const char *dir, const char *name)
{
    char path[NAT_CGROUP_PATH_MAX];
    struct stat st;
    return nat_join(path, sizeof(path), dir, name) == 0 && stat(path, &st) == 0;
}

/* Add a phrase about a feature that is not available. The caller logs all of them. */
static void miss(struct mu_buf *missing, const char *what, int rc)
{
    if (missing->len > 0) {
        mu_buf_puts(missing, ", ");
    }
    mu_buf_printf(missing, "%s", what);
    if (rc < 0) {
        mu_buf_printf(missing, " (%s)", mu_strerror(rc));
    }
}

/* Create the group `dir`/`root` and its missing parents, like mkdir -p, and write its
 * path to `path`. If `visit` is not NULL, call it for each parent before the next level
 * is created. */
static int make_below(char *path,
                      size_t size,
                      const char *dir,
                      const char *root,
                      void (*visit)(const char *level))
{
    size_t len = strlen(dir);
    if (len + strlen(root) + 2 > size) {
        path[0] = '\0';
        return -ENAMETOOLONG;
    }
    memcpy(path, dir, len + 1);
    while (*root != '\0') {
        if (visit != NULL) {
            visit(path);
        }
        size_t part = strcspn(root, "/");
        path[len] = '/';
        memcpy(path + len + 1, root, part);
        len += part > 0 ? part + 1 : 0;
        path[len] = '\0';
        root += part + strspn(root + part, "/");
        if (mkdir(path, 0755) < 0 && errno != EEXIST) {
            return -errno;
        }
    }
    return 0;
}

/* Create the root group in one v1 hierarchy. On failure, set `out` to "" and add `what`
 * to `missing`. */
static void use_v1(const struct nat_cgroups_config *config,
                   const char *controller,
                   const char *what,
                   char *out,
                   struct mu_buf *missing)
{
    const size_t size = sizeof(((struct nat_layout *)NULL)->cpu);
    char dir[NAT_CGROUP_PATH_MAX];
    int rc = nat_join(dir, sizeof(dir), config->hierarchy, controller);
    bool is_there = rc == 0 && exists(dir, "cgroup.procs");
    rc = -ENOENT;
    if (is_there) {
        rc = make_below(out, size, dir, config->root, NULL);
        /* The group may exist already and belong to another user. */
        if (rc == 0 && access(out, W_OK) < 0) {
            rc = -errno;
        }
    }
    if (rc < 0) {
        out[0] = '\0';
        miss(missing, what, rc);
    }
}

static bool is_same_file(const char *a, const char *b)
{
    struct stat sa;
    struct stat sb;
    return stat(a, &sa) == 0 && stat(b, &sb) == 0 && sa.st_dev == sb.st_dev &&
           sa.st_ino == sb.st_ino;
}

/* Find the group of this process, without the leading slash. tag names the hierarchy as
 * in /proc/self/cgroup: "name=systemd", or "" for v2. The result is "" for the top group.
 */
static void own_group(const char *tag, char out[static NAT_CGROUP_PATH_MAX])
{
    char text[4096];
    char wanted[64];
    snprintf(wanted, sizeof(wanted), ":%s:/", tag);
    const char *path =
        plug_read_file(AT_FDCWD, "/proc/self/cgroup", text, sizeof(text)) > 0
            ? strstr(text, wanted)
            : NULL;
    path = path != NULL ? path + strlen(wanted) : "";
    snprintf(out, NAT_CGROUP_PATH_MAX, "%.*s", (int)strcspn(path, "\n"), path);
}

/* One hierarchy can have several controllers, and several names. */
static bool is_same_hierarchy(const char *top, const char *name, const char *other)
{
    char a[NAT_CGROUP_PATH_MAX], b[NAT_CGROUP_PATH_MAX];
    return nat_join(a, sizeof(a), top, name) == 0 &&
           nat_join(b, sizeof(b), top, other) == 0 && is_same_file(a, b);
}

/* A JVM ignores all limits unless it finds the hierarchy cpuset, too. */
static void find_cpuset(const struct nat_cgroups_config *config, struct nat_layout *out)
{
    char own[NAT_CGROUP_PATH_MAX];
    char top[sizeof(out->cpuset)];
    own_group("cpuset", own);
    if (nat_join(top, sizeof(top), config->hierarchy, "cpuset") < 0 ||
        !exists(top, "cgroup.procs") || access(top, W_OK) < 0 ||
        is_same_hierarchy(config->hierarchy, "cpuset", "cpu") ||
        is_same_hierarchy(config->hierarchy, "cpuset", "memory")) {
        return;
    }
    /* An agent in a container may see its own group at the top. */
    char parent[sizeof(top)];
    if (own[0] == '\0' || !exists(top, own) ||
        nat_join(parent, sizeof(parent), top, own) < 0) {
        memcpy(parent, top, sizeof(top));
    }
    /* If the path does not fit, it is "". */
    (void)nat_join(out->cpuset, sizeof(out->cpuset), parent, config->root);
}

/* Name the root group of a v1 hierarchy that this agent may write, or leave `out` empty.
 */
static void
name_v1(const struct nat_cgroups_config *config, const char *controller, char *out)
{
    char dir[NAT_CGROUP_PATH_MAX];
    if (nat_join(dir, sizeof(dir), config->hierarchy, controller) == 0 &&
        exists(dir, "cgroup.procs") && access(dir, W_OK) == 0) {
        /* If the path does not fit, it is "". */
        (void)nat_join(out, sizeof(((struct nat_layout *)NULL)->pids), dir, config->root);
    }
}

static bool is_other_hierarchy(const char *top,
                               const struct dirent *e,
                               const struct nat_layout *found)
{
    static const char *const known[] = {"cpu",    "cpuacct", "memory",
                                        "cpuset", "devices", "pids"};
    char dir[NAT_CGROUP_PATH_MAX];
    /* Only v1 has the file "tasks". */
    if (e->d_type != DT_DIR || e->d_name[0] == '.' ||
        nat_join(dir, sizeof(dir), top, e->d_name) < 0 || !exists(dir, "tasks") ||
        access(dir, W_OK) < 0) {
        return false;
    }
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        if (is_same_hierarchy(top, e->d_name, known[i])) {
            return false;
        }
    }
    for (size_t i = 0; i < found->other_count; i++) {
        if (is_same_hierarchy(top, e->d_name, found->others[i])) {
            return false;
        }
    }
    return true;
}

static void find_others(const struct nat_cgroups_config *config, struct nat_layout *out)
{
    if (strlen(config->hierarchy) >= sizeof(out->others_top) ||
        strlen(config->root) >= sizeof(out->others_root)) {
        return;
    }
    memcpy(out->others_top, config->hierarchy, strlen(config->hierarchy) + 1);
    memcpy(out->others_root, config->root, strlen(config->root) + 1);
    DIR *dir = opendir(config->hierarchy);
    if (dir == NULL) {
        return;
    }
    const struct dirent *e;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): a stream of its own */
    while (out->other_count < NAT_OTHER_HIERARCHIES_MAX && (e = readdir(dir)) != NULL) {
        size_t size = strlen(e->d_name) + 1;
        if (size <= sizeof(out->others[0]) &&
            is_other_hierarchy(config->hierarchy, e, out)) {
            memcpy(out->others[out->other_count++], e->d_name, size);
        }
    }
    (void)closedir(dir); /* it was only read */
}

static void detect_v1(const struct nat_cgroups_config *config,
                      struct nat_layout *out,
                      struct mu_buf *missing)
{
    use_v1(config, "cpu", "cpu limits", out->cpu, missing);
    use_v1(config, "cpuacct", "cpu accounting", out->cpuacct, missing);
    use_v1(config, "memory", "memory limits", out->memory, missing);
    out->has_cpu = out->cpu[0] != '\0';
    out->has_memory = out->memory[0] != '\0';
    out->has_swap = out->has_memory && exists(out->memory, "memory.memsw.limit_in_bytes");
    if (out->cpuacct[0] != '\0' && is_same_file(out->cpu, out->cpuacct)) {
        out->cpuacct[0] = '\0'; /* one hierarchy with two names, "cpu,cpuacct" */
        out->has_joint_cpu = true;
    }
    find_cpuset(config, out);
    find_others(config, out);
    name_v1(config, "devices", out->devices);
    name_v1(config, "pids", out->pids);
    out->has_pids = out->pids[0] != '\0';
    if (!out->has_pids) {
        miss(missing, "process limits", 0);
    }
}

/* Return true if the group has processes. Returns false for the top group of the host,
 * which may have both processes and controllers. That group is the only one without the
 * file cgroup.type. */
static bool holds_processes(const char *level)
{
    char path[NAT_CGROUP_PATH_MAX];
    char text[16];
    return exists(level, "cgroup.type") &&
           nat_join(path, sizeof(path), level, "cgroup.procs") == 0 &&
           plug_read_file(AT_FDCWD, path, text, sizeof(text)) > 0;
}

/* Enable the controllers for the child groups of `level`. Errors are
 * ignored here, because detect_v2() checks afterwards which controllers are enabled.
 * Do not change a group that has processes, such as the top group of a container in which
 * the agent runs. For such a group, the kernel would refuse the memory controller but
 * accept the cpu controller. After that, no process could enter the child groups. */
static void enable_v2(const char *level)
{
    static const char *const controllers[] = {"+pids", "+cpu", "+memory"};
    char path[NAT_CGROUP_PATH_MAX];
    if (holds_processes(level)) {
        return;
    }
    /* If the path does not fit, it is "", and the writes fail, too. */
    (void)nat_join(path, sizeof(path), level, "cgroup.subtree_control");
    for (size_t i = 0; i < sizeof(controllers) / sizeof(controllers[0]); i++) {
        (void)nat_write_file(path, controllers[i]);
    }
}

/* Return true if the text contains the whole word. "cpuset" does not contain the word
 * "cpu". */
static bool has_word(const char *text, const char *word)
{
    size_t len = strlen(word);
    for (const char *p = strstr(text, word); p != NULL; p = strstr(p + 1, word)) {
        bool is_end = p[len] == '\0' || p[len] == ' ' || p[len] == '\n';
        if (is_end && (p == text || p[-1] == ' ')) {
            return true;
        }
    }
    return false;
}

static void detect_v2(const struct nat_cgroups_config *config,
                      struct nat_layout *out,
                      struct mu_buf *missing)
{
    out->is_v2 = true;
    char *path = out->unified;
    int rc = make_below(path, sizeof(out->unified), config->hierarchy, config->root,
                        enable_v2);
    if (rc == 0 && access(path, W_OK) < 0) {
        rc = -errno;
    }
    if (rc < 0) {
        path[0] = '\0';
        miss(missing, "cgroups", rc);
        return;
    }
    /* The root group must hand the controllers down to the groups of the containers. */
    enable_v2(path);
    char file[NAT_CGROUP_PATH_MAX];
    char text[512] = "";
    /* The kernel lists here which controllers the groups below really have. */
    (void)nat_join(file, sizeof(file), path, "cgroup.subtree_control");
    (void)plug_read_file(AT_FDCWD, file, text, sizeof(text)); /* on failure, text is "" */
    out->has_cpu = has_word(text, "cpu");
    out->has_memory = has_word(text, "memory");
    out->has_pids = has_word(text, "pids");
    out->has_swap = out->has_memory && exists(path, "memory.swap.max");
    if (!out->has_cpu) {
        miss(missing, "cpu limits", 0);
    }
    if (!out->has_memory) {
        miss(missing, "memory limits", 0);
    }
    if (!out->has_pids) {
        miss(missing, "process limits", 0);
    }
}

/* Return true if this process is in a group below the top of the hierarchy. */
static bool is_in_group(const char *tag)
{
    char path[NAT_CGROUP_PATH_MAX];
    own_group(tag, path);
    return path[0] != '\0';
}

/* Service managers use two hierarchies to find the processes of a service: name=systemd
 * with v1, and the v2 hierarchy. They kill these processes when the service stops. So in
 * both hierarchies, the supervisor process of each container must move out of the agent's
 * group. This function creates the parents of the groups that the supervisors move to. */
static void find_leaves(const struct nat_cgroups_config *config, struct nat_layout *out)
{
    const char *h = config->hierarchy;
    const size_t size = sizeof(out->leave_v1);
    char systemd[NAT_CGROUP_PATH_MAX];
    char unified[NAT_CGROUP_PATH_MAX];
    (void)nat_join(systemd, sizeof(systemd), h, "systemd");
    (void)nat_join(unified, sizeof(unified), h, out->is_v2 ? "" : "unified");
    if (!out->is_v2 && exists(systemd, "tasks") && is_in_group("name=systemd") &&
        make_below(out->leave_v1, size, systemd, config->root, NULL) < 0) {
        out->leave_v1[0] = '\0';
    }
    if (exists(unified, "cgroup.controllers") && is_in_group("") &&
        make_below(out->leave_v2, size, unified, config->root, NULL) < 0) {
        out->leave_v2[0] = '\0';
    }
}

void nat_cgroups_detect(const struct nat_cgroups_config *config,
                        struct nat_layout *out,
                        struct mu_buf *missing)
{
    *out = (struct nat_layout){0};
    const struct nat_cgroups_config of_tasks = {
        .hierarchy = config->hierarchy,
        .root = config->root_in_slice != NULL ? config->root_in_slice : config->root};
    if (exists(config->hierarchy, "cgroup.controllers")) {
        detect_v2(&of_tasks, out, missing);
    } else {
        detect_v1(&of_tasks, out, missing);
    }
    find_leaves(config, out);
}

/* Remove trial groups that killed agents have left behind. */
static void remove_old_trials(const char *root)
{
    DIR *dir = opendir(root);
    if (dir == NULL) {
        return;
    }
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): a stream of its own */
    for (struct dirent *e = readdir(dir); e != NULL; e = readdir(dir)) {
        const char *at = e->d_name + sizeof(TRIAL) - 1;
        bool is_trial = strncmp(e->d_name, TRIAL, sizeof(TRIAL) - 1) == 0;
        uint64_t pid = is_trial ? plug_scan_u64(&at) : 0;
        /* Keep the groups of running agents. Those agents may be in the middle of their
         * own trial. */
        if (pid > 0 && kill((pid_t)pid, 0) < 0 && errno == ESRCH) {
            /* If this fails, the next start tries again. */
            (void)unlinkat(dirfd(dir), e->d_name, AT_REMOVEDIR);
        }
    }
    (void)closedir(dir); /* it was only read */
}

/* Put a process into a new group below root, as a trial. */
static int try_entry(const char *root, bool is_v2)
{
    char group[NAT_CGROUP_PATH_MAX];
    char file[NAT_CGROUP_PATH_MAX];
    char name[32];
    remove_old_trials(root);
    snprintf(name, sizeof(name), TRIAL "%d", (int)getpid());
    int rc = nat_join(group, sizeof(group), root, name);
    if (rc == 0) {
        rc = nat_join(file, sizeof(file), group, is_v2 ? "cgroup.procs" : "tasks");
    }
    if (rc == 0 && mkdir(group, 0755) < 0 && errno != EEXIST) {
        rc = -errno;
    }
    if (rc < 0) {
        return rc;
    }
    rc = nat_spawn_trial(file);
    /* If this fails, the next start removes the group. */
    (void)rmdir(group);
    return rc;
}

/* Try the root group. If it refuses a process, remove it from the layout. */
static bool is_usable(char *root, bool is_v2, const char *what, struct mu_buf *missing)
{
    int rc = root[0] != '\0' ? try_entry(root, is_v2) : 0;
    if (rc < 0) {
        root[0] = '\0';
        miss(missing, what, rc);
    }
    return root[0] != '\0';
}

void nat_cgroups_try(struct nat_layout *layout, struct mu_buf *missing)
{
    if (layout->is_v2) {
        bool is_there = is_usable(layout->unified, true, "cgroups", missing);
        layout->has_cpu = layout->has_cpu && is_there;
        layout->has_memory = layout->has_memory && is_there;
        layout->has_pids = layout->has_pids && is_there;
        if (!is_there) {
            layout->leave_v2[0] = '\0'; /* leave_v2 is the same root group */
        }
        return;
    }
    layout->has_cpu = is_usable(layout->cpu, false, "cpu limits", missing);
    layout->has_memory = is_usable(layout->memory, false, "memory limits", missing);
    layout->has_swap = layout->has_swap && layout->has_memory;
    (void)is_usable(layout->cpuacct, false, "cpu accounting", missing);
}

static void add_group(struct nat_group_list *out,
                      const char *parent,
                      const char *id,
                      const char *name,
                      bool has_memory)
{
    if (parent[0] == '\0') {
        return;
    }
    size_t i = out->count++;
    (void)nat_join(out->v[i].path, sizeof(out->v[i].path), parent, id); /* it fits */
    out->v[i].name = name;
    out->v[i].is_v2 = name[0] == '\0';
    out->v[i].has_memory = has_memory;
    out->v[i].has_devices = false;
}

void nat_cgroups_of(const struct nat_layout *layout,
                    const char *id,
                    struct nat_group_list *out)
{
    out->count = 0;
    add_group(out, layout->unified, id, "", layout->has_memory);
    add_group(out, layout->cpu, id, layout->has_joint_cpu ? "cpu,cpuacct" : "cpu", false);
    add_group(out, layout->cpuacct, id, "cpuacct", false);
    add_group(out, layout->memory, id, "memory", true);
}

void nat_cgroups_add_image(const struct nat_layout *layout,
                           const char *id,
                           struct nat_group_list *io)
{
    if (io->count > 0) {
        add_group(io, layout->cpuset, id, "cpuset", false);
    }
}

void nat_cgroups_add_docker(const struct nat_layout *layout,
                            const char *id,
                            struct nat_group_list *io)
{
    add_group(io, layout->pids, id, "pids", false);
    add_group(io, layout->devices, id, "devices", false);
    /* With v2, the only group is the last one too. */
    if (layout->is_v2 ? io->count > 0 : layout->devices[0] != '\0') {
        io->v[io->count - 1].has_devices = true;
    }
}

void nat_cgroups_other(const struct nat_layout *layout,
                       size_t index,
                       const char *id,
                       char out[static NAT_CGROUP_PATH_MAX])
{
    (void)snprintf(out, NAT_CGROUP_PATH_MAX, "%s/%s/%s/%s", layout->others_top,
                   layout->others[index], layout->others_root, id); /* it fits */
}

bool nat_cgroups_has(const struct nat_layout *layout, const char *id)
{
    struct nat_group_list groups;
    nat_cgroups_of(layout, id, &groups);
    return groups.count > 0 && exists(groups.v[0].path, "cgroup.procs");
}

/* Refuse a memory limit below the current usage. With v1, the kernel refuses such a limit
 * itself. With v2, the kernel would kill processes until the usage is below the limit. */
static int check_fits(const char *path, const char *value, struct mu_error *err)
{
    const char *name = strrchr(path, '/');
    if (name == NULL || strcmp(name, "/memory.max") != 0) {
        return 0;
    }
    char file[NAT_CGROUP_PATH_MAX];
    char text[32];
    int len = (int)(name - path);
    snprintf(file, sizeof(file), "%.*s/memory.current", len, path);
    if (plug_read_file(AT_FDCWD, file, text, sizeof(text)) <= 0) {
        return 0;
    }
    const char *used = text;
    return plug_scan_u64(&used) > plug_scan_u64(&value)
               ? mu_fail(err, -EBUSY, "the new memory limit is below the current usage")
               : 0;
}

int nat_cgroups_apply(const struct mu_pairs *settings, struct mu_error *err)
{
    for (size_t i = 0; i < settings->count; i++) {
        const char *path = settings->v[i].key;
        int rc = check_fits(path, settings->v[i].value, err);
        if (rc < 0) {
            return rc;
        }
        rc = nat_write_setting(path, settings->v[i].value);
        if (rc < 0) {
            return mu_fail(err, rc, "write '%s' to '%s': %s", settings->v[i].value, path,
                           mu_strerror(rc));
        }
    }
    return 0;
}

static uint64_t read_low(int dir, const char *group)
{
    char path[NAT_CGROUP_PATH_MAX];
    char text[32];
    const char *at = text;
    if (nat_join(path, sizeof(path), group, "memory.low") < 0 ||
        plug_read_file(dir, path, text, sizeof(text)) <= 0) {
        return 0;
    }
    return text[0] == 'm' ? UINT64_MAX : plug_scan_u64(&at); /* "max" */
}

/* Return the sum of memory.low of the groups directly below `level`. */
static uint64_t sum_lows(const char *level)
{
    uint64_t sum = 0;
    DIR *dir = opendir(level);
    const struct dirent *e;
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): a stream of its own */
    while (dir != NULL && (e = readdir(dir)) != NULL) {
        uint64_t low = e->d_type == DT_DIR && e->d_name[0] != '.'
                           ? read_low(dirfd(dir), e->d_name)
                           : 0;
        sum = low > INT64_MAX - sum ? INT64_MAX : sum + low;
    }
    if (dir != NULL) {
        (void)closedir(dir); /* it was only read */
    }
    return sum;
}

int nat_cgroups_protect(const struct nat_layout *layout)
{
    char level[sizeof(layout->unified)];
    memcpy(level, layout->unified, sizeof(level));
    /* The top group of the host has no such file, and sets no limit. */
    for (bool is_ours = true; level[0] != '\0' && exists(level, "memory.low");
         is_ours = false) {
        char path[NAT_CGROUP_PATH_MAX];
        char text[24];
        uint64_t sum = sum_lows(level), low = read_low(AT_FDCWD, level);
        snprintf(text, sizeof(text), "%" PRIu64, sum);
        (void)nat_join(path, sizeof(path), level, "memory.low"); /* it fits */
        /* An operator may have given a higher value to a group above the root group. */
        int rc = sum > low || (is_ours && sum < low) ? nat_write_setting(path, text) : 0;
        char *slash = strrchr(level, '/');
        if (rc < 0 || slash == NULL) {
            return rc;
        }
        *slash = '\0';
    }
    return 0;
}

static bool
read_v1(const struct nat_layout *l, const char *id, struct mu_container_usage *out)
{
    char cpu_dir[NAT_CGROUP_PATH_MAX];
    char memory_dir[NAT_CGROUP_PATH_MAX];
    /* If cpu and cpuacct are one hierarchy, the layout names only cpu. */
    const char *cpu = l->cpuacct[0] != '\0' ? l->cpuacct : l->cpu;
    if (cpu[0] == '\0' || l->memory[0] == '\0') {
        return false;
    }
    (void)nat_join(cpu_dir, sizeof(cpu_dir), cpu, id);
    (void)nat_join(memory_dir, sizeof(memory_dir), l->memory, id);
    return plug_cgroup_usage_v1(cpu_dir, memory_dir, out);
}

/* Return how long the first thread of the process ran. The ticks in /proc/PID/stat are
 * coarse (10 ms), so a short task would show no usage at all. /proc/PID/schedstat counts
 * in nanoseconds. */
static uint64_t read_run_us(pid_t pid)
{
    char path[48];
    char text[96];
    snprintf(path, sizeof(path), "/proc/%d/schedstat", (int)pid);
    if (plug_read_file(AT_FDCWD, path, text, sizeof(text)) <= 0) {
        return 0;
    }
    const char *at = text;
    return plug_scan_u64(&at) / 1000;
}

static uint64_t tick_us(void)
{
    return 1000000u / (uint64_t)sysconf(_SC_CLK_TCK);
}

/* Add the CPU time of the children of p that have ended. Without this time, the figures
 * would become smaller whenever a process ends, and a script that starts many programs
 * would seem idle. */
static void add_ended(const struct nat_proc *p, struct mu_container_usage *out)
{
    out->cpu_user_us += p->ended_user_ticks * tick_us();
    out->cpu_system_us += p->ended_system_ticks * tick_us();
}

static void add_process(const struct nat_proc *p, struct mu_container_usage *out)
{
    uint64_t user_us = p->user_ticks * tick_us();
    uint64_t system_us = p->system_ticks * tick_us();
    uint64_t run_us = read_run_us(p->pid);
    if (run_us > user_us + system_us) {
        user_us = run_us - system_us;
    }
    out->cpu_user_us += user_us;
    out->cpu_system_us += system_us;
    out->mem_rss_bytes += p->rss_pages * (uint64_t)sysconf(_SC_PAGESIZE);
    out->processes++;
}

/* Read the figures from /proc, for containers without groups. */
static int read_proc(int64_t supervisor_pid, struct mu_container_usage *out)
{
    struct nat_procs below;
    if (supervisor_pid <= 1) {
        return -ESRCH;
    }
    int rc = nat_procs_below((pid_t)supervisor_pid, &below);
    if (rc < 0) {
        return rc;
    }
    out->cpu_user_us = out->cpu_system_us = out->mem_rss_bytes = 0;
    out->processes = 0;
    struct nat_proc supervisor;
    if (nat_proc_read((pid_t)supervisor_pid, &supervisor) == 0) {
        /* Count only the supervisor's ended children, not its own time. */
        add_ended(&supervisor, out);
    }
    for (size_t i = 0; i < below.count; i++) {
        add_process(&below.v[i], out);
        add_ended(&below.v[i], out);
    }
    rc = below.count > 0 ? 0 : -ESRCH;
    nat_procs_release(&below);
    return rc;
}

/* The kernel updates the memory figures of a group every two seconds, or after many
 * changes. Until the first update, a small new container seems to use no memory. So if
 * the figure is 0, read /proc instead. */
static void mend_memory(int64_t supervisor_pid, struct mu_container_usage *out)
{
    struct mu_container_usage seen = {0};
    if (out->mem_rss_bytes == 0 && read_proc(supervisor_pid, &seen) == 0) {
        out->mem_rss_bytes = seen.mem_rss_bytes;
    }
}

int nat_usage_read(const struct nat_layout *layout,
                   const char *id,
                   int64_t supervisor_pid,
                   struct mu_container_usage *out)
{
    *out = (struct mu_container_usage){.struct_size = sizeof(*out)};
    bool is_known = false;
    if (layout->is_v2 && layout->unified[0] != '\0') {
        char dir[NAT_CGROUP_PATH_MAX];
        (void)nat_join(dir, sizeof(dir), layout->unified, id);
        is_known = plug_cgroup_usage_v2(dir, out);
    } else {
        is_known = read_v1(layout, id, out);
    }
    if (is_known) {
        mend_memory(supervisor_pid, out);
        return 0;
    }
    /* If the groups lack one of the figures, take all of them from /proc, so that the
     * figures are consistent. */
    return read_proc(supervisor_pid, out);
}
