#include "devices.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <linux/bpf.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "inside.h"
#include "kit/files.h"
#include "procs.h"

enum {
    ANY_NUMBER = -1,
    ALL_ACCESS = BPF_DEVCG_ACC_READ | BPF_DEVCG_ACC_WRITE | BPF_DEVCG_ACC_MKNOD,
    RULES_MAX = 512,
    INSTRUCTIONS_PER_RULE = 7,
};

struct device_rule {
    bool is_block;
    int32_t major, minor;
    uint8_t access; /* BPF_DEVCG_ACC_... */
};

struct device_rules {
    struct device_rule v[RULES_MAX];
    size_t count;
};

/* ---- finding the devices ---- */

typedef int (*device_cb)(void *arg,
                         const char *target,
                         const struct stat *st,
                         uint8_t access);

struct device_walk {
    const char *target;
    size_t source_len;
    uint8_t access;
    device_cb cb;
    void *arg;
    int rc;
};

static struct device_walk *current_walk; /* nftw() passes no argument */

static int
on_device_file(const char *path, const struct stat *st, int type, struct FTW *at)
{
    struct device_walk *w = current_walk;
    char target[PATH_MAX];
    (void)type;
    bool is_console = at->level == 1 && strcmp(path, "/dev/console") == 0;
    if (type == FTW_F && (S_ISCHR(st->st_mode) || S_ISBLK(st->st_mode)) && !is_console) {
        int len =
            snprintf(target, sizeof(target), "%s%s", w->target, path + w->source_len);
        w->rc = len < (int)sizeof(target) ? w->cb(w->arg, target, st, w->access)
                                          : -ENAMETOOLONG;
    }
    return w->rc;
}

/* Visit a device of the host, or the devices below a directory such as /dev/dri. Other
 * file systems, such as /dev/pts, are left out. */
static int each_device(const struct nat_entry *e, device_cb cb, void *arg)
{
    char *source = realpath(e->first, NULL);
    struct stat st;
    if (source == NULL || stat(source, &st) < 0) {
        free(source);
        return -errno;
    }
    struct device_walk w = {e->second, strlen(source), e->flags, cb, arg, 0};
    current_walk = &w;
    bool is_usable = S_ISDIR(st.st_mode) || S_ISCHR(st.st_mode) || S_ISBLK(st.st_mode);
    if (!is_usable) {
        w.rc = -ENODEV;
        /* NOLINTNEXTLINE(concurrency-mt-unsafe): this program has one thread */
    } else if (nftw(source, on_device_file, 16, FTW_PHYS | FTW_MOUNT) != 0 && w.rc == 0) {
        w.rc = -errno;
    }
    current_walk = NULL;
    free(source);
    return w.rc;
}

static int each_of_spec(const struct nat_spec *spec,
                        device_cb cb,
                        void *arg,
                        struct nat_fault *fault)
{
    struct nat_entry e;
    for (size_t at = 0; nat_spec_next(spec, NAT_KEY_DEVICE, &at, &e);) {
        int rc = each_device(&e, cb, arg);
        if (rc < 0) {
            return nat_fault_set(fault, -rc, "add the device '%s'", e.first);
        }
    }
    return 0;
}

/* ---- nodes ---- */

static int make_node(void *arg, const char *target, const struct stat *st, uint8_t access)
{
    const int *root = arg;
    const char *name = strrchr(target, '/');
    (void)access;
    if (name == NULL) {
        return -EINVAL;
    }
    char *dir = strndup(target, (size_t)(++name - target));
    int parent = dir == NULL ? -1 : nat_inside_make(*root, dir, true);
    int rc =
        parent < 0 || mknodat(parent, name, st->st_mode, st->st_rdev) < 0 ||
                fchownat(parent, name, st->st_uid, st->st_gid, AT_SYMLINK_NOFOLLOW) < 0
            ? -errno
            : 0;
    plug_close(parent);
    free(dir);
    return rc == -EEXIST ? 0 : rc;
}

int nat_devices_add(const struct nat_spec *spec, int root, struct nat_fault *fault)
{
    mode_t before = umask(0);
    int rc = each_of_spec(spec, make_node, &root, fault);
    (void)umask(before);
    return rc;
}

/* ---- the cgroup ---- */

static int add_rule(void *arg, const char *target, const struct stat *st, uint8_t access)
{
    struct device_rules *rules = arg;
    (void)target;
    if (rules->count == RULES_MAX) {
        return -E2BIG;
    }
    rules->v[rules->count++] =
        (struct device_rule){S_ISBLK(st->st_mode), (int32_t)major(st->st_rdev),
                             (int32_t)minor(st->st_rdev), access};
    return 0;
}

static void format_device_number(int32_t number, char out[static 12])
{
    (void)snprintf(out, 12, "%d", number); /* fits */
    if (number == ANY_NUMBER) {
        memcpy(out, "*", 2);
    }
}

static int restrict_v1(const char *group, const struct device_rules *rules)
{
    char path[PATH_MAX];
    int rc = nat_join(path, sizeof(path), group, "devices.deny");
    rc = rc < 0 ? rc : nat_write_file(path, "a");
    rc = rc < 0 ? rc : nat_join(path, sizeof(path), group, "devices.allow");
    for (size_t i = 0; rc == 0 && i < rules->count; i++) {
        const struct device_rule *r = &rules->v[i];
        char major_text[12], minor_text[12], line[48];
        format_device_number(r->major, major_text);
        format_device_number(r->minor, minor_text);
        (void)snprintf(line, sizeof(line), "%c %s:%s %s%s%s", r->is_block ? 'b' : 'c',
                       major_text, minor_text,
                       (r->access & BPF_DEVCG_ACC_READ) != 0 ? "r" : "",
                       (r->access & BPF_DEVCG_ACC_WRITE) != 0 ? "w" : "",
                       (r->access & BPF_DEVCG_ACC_MKNOD) != 0 ? "m" : ""); /* fits */
        rc = nat_write_file(path, line);
    }
    return rc;
}

/* The registers that hold the request. */
enum { R_TYPE = 2, R_ACCESS, R_MAJOR, R_MINOR };

static struct bpf_insn load_word(uint8_t to, size_t offset)
{
    return (struct bpf_insn){.code = BPF_LDX | BPF_MEM | BPF_W,
                             .dst_reg = to & 15u,
                             .src_reg = BPF_REG_1,
                             .off = (int16_t)offset};
}

static struct bpf_insn operate(int code, uint8_t reg, int32_t value, int16_t skip)
{
    return (struct bpf_insn){
        .code = (uint8_t)code, .dst_reg = reg & 15u, .off = skip, .imm = value};
}

/* The program returns 1 at the first rule that allows the request, and otherwise 0. */
static size_t write_program(const struct device_rules *rules, struct bpf_insn *out)
{
    const int if_not = BPF_JMP | BPF_JNE;
    size_t n = 0;
    out[n++] = load_word(R_TYPE, offsetof(struct bpf_cgroup_dev_ctx, access_type));
    out[n++] = load_word(R_ACCESS, offsetof(struct bpf_cgroup_dev_ctx, access_type));
    out[n++] = load_word(R_MAJOR, offsetof(struct bpf_cgroup_dev_ctx, major));
    out[n++] = load_word(R_MINOR, offsetof(struct bpf_cgroup_dev_ctx, minor));
    out[n++] = operate(BPF_ALU | BPF_AND, R_TYPE, 0xffff, 0);
    out[n++] = operate(BPF_ALU | BPF_RSH, R_ACCESS, 16, 0);
    for (size_t i = 0; i < rules->count; i++) {
        const struct device_rule *r = &rules->v[i];
        size_t first = n;
        out[n++] = operate(if_not, R_TYPE,
                           r->is_block ? BPF_DEVCG_DEV_BLOCK : BPF_DEVCG_DEV_CHAR, 0);
        if (r->access != ALL_ACCESS) {
            out[n++] = operate(BPF_JMP | BPF_JSET, R_ACCESS, ALL_ACCESS & ~r->access, 0);
        }
        if (r->major != ANY_NUMBER) {
            out[n++] = operate(if_not, R_MAJOR, r->major, 0);
        }
        if (r->minor != ANY_NUMBER) {
            out[n++] = operate(if_not, R_MINOR, r->minor, 0);
        }
        /* Each failed comparison jumps behind the next two instructions. */
        for (size_t k = first; k < n; k++) {
            out[k].off = (int16_t)(n - k + 1);
        }
        out[n++] = operate(BPF_ALU64 | BPF_MOV, BPF_REG_0, 1, 0);
        out[n++] = operate(BPF_JMP | BPF_EXIT, 0, 0, 0);
    }
    out[n++] = operate(BPF_ALU64 | BPF_MOV, BPF_REG_0, 0, 0);
    out[n++] = operate(BPF_JMP | BPF_EXIT, 0, 0, 0);
    return n;
}

/* The group keeps the program until the group is removed. */
static int restrict_v2(const char *group, const struct device_rules *rules)
{
    struct bpf_insn *code =
        calloc(8 + rules->count * INSTRUCTIONS_PER_RULE, sizeof(*code));
    if (code == NULL) {
        return -ENOMEM;
    }
    union bpf_attr attr;
    memset(&attr, 0, sizeof(attr));
    attr.prog_type = BPF_PROG_TYPE_CGROUP_DEVICE;
    attr.insn_cnt = (uint32_t)write_program(rules, code);
    attr.insns = (uintptr_t)code;
    attr.license = (uintptr_t) "Apache-2.0";
    int program = (int)syscall(SYS_bpf, BPF_PROG_LOAD, &attr, sizeof(attr));
    int dir = program < 0 ? -1 : open(group, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    memset(&attr, 0, sizeof(attr));
    attr.target_fd = (uint32_t)dir;
    attr.attach_bpf_fd = (uint32_t)program;
    attr.attach_type = BPF_CGROUP_DEVICE;
    attr.attach_flags = BPF_F_ALLOW_MULTI; /* no group below can replace the program */
    int rc = dir < 0 || syscall(SYS_bpf, BPF_PROG_ATTACH, &attr, sizeof(attr)) < 0
                 ? -errno
                 : 0;
    plug_close(dir);
    plug_close(program);
    free(code);
    return rc;
}

int nat_devices_restrict(const struct nat_spec *spec, struct nat_fault *fault)
{
    static const struct device_rule standard[] = {
        {false, ANY_NUMBER, ANY_NUMBER, BPF_DEVCG_ACC_MKNOD},
        {true, ANY_NUMBER, ANY_NUMBER, BPF_DEVCG_ACC_MKNOD},
        {false, 1, 3, ALL_ACCESS},            /* null */
        {false, 1, 5, ALL_ACCESS},            /* zero */
        {false, 1, 7, ALL_ACCESS},            /* full */
        {false, 1, 8, ALL_ACCESS},            /* random */
        {false, 1, 9, ALL_ACCESS},            /* urandom */
        {false, 5, 0, ALL_ACCESS},            /* tty */
        {false, 5, 2, ALL_ACCESS},            /* ptmx */
        {false, 136, ANY_NUMBER, ALL_ACCESS}, /* pts */
        {false, 10, 200, ALL_ACCESS},         /* net/tun, which needs CAP_NET_ADMIN too */
    };
    if ((spec->flags & NAT_PRIVILEGED) != 0) {
        return 0;
    }
    const struct nat_cgroup *group = NULL;
    for (size_t i = 0; i < spec->cgroup_count; i++) {
        group = (spec->cgroups[i].flags & NAT_CGROUP_DEVICES) != 0 ? &spec->cgroups[i]
                                                                   : group;
    }
    struct device_rules *rules = group != NULL ? calloc(1, sizeof(*rules)) : NULL;
    if (rules == NULL) {
        return nat_fault_set(fault, group != NULL ? ENOMEM : ENOTSUP, "restrict devices");
    }
    memcpy(rules->v, standard, sizeof(standard));
    rules->count = sizeof(standard) / sizeof(standard[0]);
    int rc = each_of_spec(spec, add_rule, rules, fault);
    if (rc == 0) {
        bool is_v2 = (group->flags & NAT_CGROUP_V2) != 0;
        rc = (is_v2 ? restrict_v2 : restrict_v1)(group->path, rules);
        rc = rc < 0
                 ? nat_fault_set(fault, -rc, "restrict the devices of '%s'", group->path)
                 : 0;
    }
    free(rules);
    return rc;
}
