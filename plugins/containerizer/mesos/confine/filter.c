#include "filter.h"

#ifdef NAT_HAS_SECCOMP

#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <seccomp.h>

#include "capabilities.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/texts.h"

static int
find_action(const char *name, uint16_t errno_value, uint32_t *out, struct mu_error *err)
{
    const struct {
        const char *name;
        uint32_t action;
    } actions[] = {
        {"SCMP_ACT_ALLOW", SCMP_ACT_ALLOW},
        {"SCMP_ACT_ERRNO", SCMP_ACT_ERRNO(errno_value)},
        {"SCMP_ACT_KILL", SCMP_ACT_KILL_THREAD},
        {"SCMP_ACT_KILL_THREAD", SCMP_ACT_KILL_THREAD},
        {"SCMP_ACT_KILL_PROCESS", SCMP_ACT_KILL_PROCESS},
        {"SCMP_ACT_TRAP", SCMP_ACT_TRAP},
        {"SCMP_ACT_LOG", SCMP_ACT_LOG},
        {"SCMP_ACT_TRACE", SCMP_ACT_TRACE(errno_value)},
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(actions); i++) {
        if (strcmp(name, actions[i].name) == 0) {
            *out = actions[i].action;
            return 0;
        }
    }
    return mu_fail(err, MU_E_UNSUPPORTED, "action '%s' is not known here", name);
}

static enum scmp_compare find_compare(const char *op)
{
    static const struct {
        const char *name;
        enum scmp_compare compare;
    } compares[] = {
        {"SCMP_CMP_NE", SCMP_CMP_NE}, {"SCMP_CMP_LT", SCMP_CMP_LT},
        {"SCMP_CMP_LE", SCMP_CMP_LE}, {"SCMP_CMP_GE", SCMP_CMP_GE},
        {"SCMP_CMP_GT", SCMP_CMP_GT}, {"SCMP_CMP_MASKED_EQ", SCMP_CMP_MASKED_EQ},
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(compares); i++) {
        if (strcmp(op, compares[i].name) == 0) {
            return compares[i].compare;
        }
    }
    return SCMP_CMP_EQ; /* the codec has refused all others */
}

/* ---- conditions of rules ---- */

/* Return Go's name for the host's architecture. Docker's profiles use these names. */
static const char *go_arch(void)
{
    static const struct {
        uint32_t arch;
        const char *name;
    } names[] = {
        {SCMP_ARCH_X86_64, "amd64"},      {SCMP_ARCH_X86, "386"},
        {SCMP_ARCH_AARCH64, "arm64"},     {SCMP_ARCH_ARM, "arm"},
        {SCMP_ARCH_PPC64LE, "ppc64le"},   {SCMP_ARCH_S390X, "s390x"},
        {SCMP_ARCH_MIPSEL64, "mips64le"}, {SCMP_ARCH_RISCV64, "riscv64"},
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(names); i++) {
        if (names[i].arch == seccomp_arch_native()) {
            return names[i].name;
        }
    }
    return "";
}

/* Returns false if the name of the capability is unknown. */
static bool has_capability(uint64_t capabilities, const char *name)
{
    uint64_t one = 0;
    return nat_capability_add(name, &one) && (capabilities & one) != 0;
}

static bool is_kernel_at_least(const char *version)
{
    struct utsname host;
    unsigned want[2] = {0, 0}, have[2] = {0, 0};
    /* NOLINTBEGIN(cert-err34-c): a version that is no number counts as 0.0 */
    (void)sscanf(version, "%u.%u", &want[0], &want[1]);
    if (uname(&host) == 0) {
        (void)sscanf(host.release, "%u.%u", &have[0], &have[1]);
    }
    /* NOLINTEND(cert-err34-c) */
    return have[0] != want[0] ? have[0] > want[0] : have[1] >= want[1];
}

/* As in Docker: a rule applies if all conditions in `includes` hold and no condition in
 * `excludes` holds. */
static bool rule_counts(const struct nat_profile_rule *r, uint64_t capabilities)
{
    const struct nat_profile_condition *in = &r->includes, *ex = &r->excludes;
    if ((in->arches.count > 0 && !plug_is_listed(&in->arches, go_arch())) ||
        plug_is_listed(&ex->arches, go_arch()) ||
        (in->min_kernel != NULL && !is_kernel_at_least(in->min_kernel)) ||
        (ex->min_kernel != NULL && is_kernel_at_least(ex->min_kernel))) {
        return false;
    }
    for (size_t i = 0; i < in->capabilities.count; i++) {
        if (!has_capability(capabilities, in->capabilities.v[i])) {
            return false;
        }
    }
    for (size_t i = 0; i < ex->capabilities.count; i++) {
        if (has_capability(capabilities, ex->capabilities.v[i])) {
            return false;
        }
    }
    return true;
}

/* ---- calls that are newer than libseccomp or than the profile ---- */

/* Since Linux 5.1, a new call has the same number on all architectures, apart from an
 * offset. These calls follow each other, from the number FIRST_YOUNG on. */
enum { PIDFD_OPEN = 434, FIRST_YOUNG = 451, ARCHES_MAX = 24 };
static const char *const young_calls[] = {
    "cachestat",         "fchmodat2",         "map_shadow_stack", "futex_wake",
    "futex_wait",        "futex_requeue",     "statmount",        "listmount",
    "lsm_get_self_attr", "lsm_set_self_attr", "lsm_list_modules", "mseal",
    "setxattrat",        "getxattrat",        "listxattrat",      "removexattrat",
    "open_tree_attr",    "file_getattr",      "file_setattr"};
#define YOUNG_CALLS PLUG_COUNT_OF(young_calls)

/* The instructions that run before those of libseccomp, and what they are made from. */
struct prelude {
    struct {
        uint32_t token; /* libseccomp's */
        uint32_t last;  /* the highest number that the profile names */
    } arches[ARCHES_MAX];
    size_t arch_count;
    bool has_young[YOUNG_CALLS];
    uint32_t young_actions[YOUNG_CALLS];
    struct sock_filter *code;
    size_t count, cap;
};

/* The numbers from here on belong to x32, or are the private calls of ARM. */
static uint32_t end_of_numbers(uint32_t arch)
{
    return arch == SCMP_ARCH_X32   ? UINT32_MAX
           : arch == SCMP_ARCH_ARM ? 0xf0000
                                   : 0x40000000;
}

static void note_name(struct prelude *p, const char *name)
{
    for (size_t i = 0; i < p->arch_count; i++) {
        int nr = seccomp_syscall_resolve_name_arch(p->arches[i].token, name);
        if (nr > 0 && (uint32_t)nr > p->arches[i].last &&
            (uint32_t)nr < end_of_numbers(p->arches[i].token)) {
            p->arches[i].last = (uint32_t)nr;
        }
    }
}

/* Returns false if the call is not known here either. */
static bool note_young(struct prelude *p, const char *name, uint32_t action)
{
    for (size_t i = 0; i < YOUNG_CALLS; i++) {
        if (strcmp(name, young_calls[i]) == 0) {
            /* As with libseccomp, the first rule for a call wins. */
            p->young_actions[i] = p->has_young[i] ? p->young_actions[i] : action;
            p->has_young[i] = true;
            return true;
        }
    }
    return false;
}

static void emit(struct prelude *p, uint16_t code, uint32_t k, uint8_t yes, uint8_t no)
{
    p->code = plug_grow(p->code, p->count, &p->cap, sizeof(*p->code));
    p->code[p->count++] = (struct sock_filter){code, yes, no, k};
}

/* glibc falls back to an older call only after ENOSYS. So answer ENOSYS to the calls that
 * the profile's author could not know, as runc does. */
static void emit_arch(struct prelude *p, size_t i, bool refuses_by_default)
{
    const uint32_t arch = p->arches[i].token;
    const int known = seccomp_syscall_resolve_name_arch(arch, "pidfd_open");
    emit(p, BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch), 0, 0);
    const size_t jump = p->count;
    /* The kernel reports x32 as x86-64, with one more bit in each number. */
    emit(p, BPF_JMP | BPF_JEQ | BPF_K, arch == SCMP_ARCH_X32 ? SCMP_ARCH_X86_64 : arch, 0,
         0);
    emit(p, BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr), 0, 0);
    for (size_t k = 0; known > 0 && k < YOUNG_CALLS; k++) {
        if (p->has_young[k]) {
            emit(p, BPF_JMP | BPF_JEQ | BPF_K,
                 (uint32_t)(known - PIDFD_OPEN + FIRST_YOUNG + (int)k), 0, 1);
            emit(p, BPF_RET | BPF_K, p->young_actions[k], 0, 0);
        }
    }
    if (refuses_by_default && p->arches[i].last > 0) {
        emit(p, BPF_JMP | BPF_JGT | BPF_K, p->arches[i].last, 0, 2);
        emit(p, BPF_JMP | BPF_JGE | BPF_K, end_of_numbers(arch), 1, 0);
        emit(p, BPF_RET | BPF_K, SCMP_ACT_ERRNO(ENOSYS), 0, 0);
    }
    p->code[jump].jf = (uint8_t)(p->count - jump - 1);
}

/* ---- rules ---- */

static struct scmp_arg_cmp compare_of(const struct nat_profile_arg *a)
{
    return (struct scmp_arg_cmp){.arg = a->index,
                                 .op = find_compare(a->op),
                                 .datum_a = a->value,
                                 .datum_b = a->value_two};
}

/* libseccomp compares each argument only once in a rule. So if a rule of the profile
 * compares one argument twice, add_syscall() adds a separate rule for each comparison, as
 * Docker does. */
static bool compares_twice(const struct nat_profile_rule *r)
{
    unsigned seen = 0;
    for (size_t i = 0; i < r->arg_count; i++) {
        unsigned bit = 1u << r->args[i].index;
        if ((seen & bit) != 0) {
            return true;
        }
        seen |= bit;
    }
    return false;
}

static int add_syscall(scmp_filter_ctx ctx,
                       const struct nat_profile_rule *r,
                       uint32_t action,
                       int nr)
{
    struct scmp_arg_cmp compares[NAT_PROFILE_ARGS];
    for (size_t i = 0; i < r->arg_count; i++) {
        compares[i] = compare_of(&r->args[i]);
    }
    if (!compares_twice(r)) {
        return seccomp_rule_add_array(ctx, action, nr, (unsigned)r->arg_count, compares);
    }
    int rc = 0;
    for (size_t i = 0; i < r->arg_count && rc == 0; i++) {
        rc = seccomp_rule_add_array(ctx, action, nr, 1, &compares[i]);
    }
    return rc;
}

static void note_unknown(struct nat_filter *out, const char *name)
{
    size_t len = strlen(out->unknown);
    /* A long list is cut. */
    (void)snprintf(out->unknown + len, sizeof(out->unknown) - len, "%s%s",
                   len > 0 ? "," : "", name);
}

static int add_rule(scmp_filter_ctx ctx,
                    const struct nat_profile_rule *r,
                    uint32_t default_action,
                    struct prelude *prelude,
                    struct nat_filter *out,
                    struct mu_error *err)
{
    uint32_t action;
    int rc = find_action(r->action, r->has_errno ? r->errno_value : EPERM, &action, err);
    for (size_t i = 0; rc == 0 && i < r->names.count; i++) {
        const char *name = r->names.v[i];
        int nr = seccomp_syscall_resolve_name(name);
        if (nr == __NR_SCMP_ERROR) {
            if (r->arg_count > 0 || !note_young(prelude, name, action)) {
                note_unknown(out, name);
            }
            continue;
        }
        note_name(prelude, name);
        /* libseccomp refuses rules that change nothing. */
        rc = action == default_action ? 0 : add_syscall(ctx, r, action, nr);
        if (rc < 0) {
            return mu_fail(err, rc, "rule for '%s': %s", name, mu_strerror(rc));
        }
    }
    return rc;
}

static int add_arches(scmp_filter_ctx ctx,
                      const struct mu_strings *arches,
                      struct prelude *prelude,
                      struct mu_error *err)
{
    prelude->arches[prelude->arch_count++].token = seccomp_arch_native();
    for (size_t i = 0; i < arches->count; i++) {
        char name[32] = "";
        const char *text = arches->v[i];
        text += strncmp(text, "SCMP_ARCH_", 10) == 0 ? 10 : 0;
        for (size_t k = 0; text[k] != '\0' && k < sizeof(name) - 1; k++) {
            name[k] = (char)(text[k] >= 'A' && text[k] <= 'Z' ? text[k] + 32 : text[k]);
        }
        uint32_t arch = seccomp_arch_resolve_name(name);
        int rc = arch == 0 ? MU_E_INVALID : seccomp_arch_add(ctx, arch);
        if (rc < 0 && rc != -EEXIST) {
            return mu_fail(err, MU_E_INVALID, "architecture '%s' cannot be filtered here",
                           arches->v[i]);
        }
        if (rc == 0 && prelude->arch_count < ARCHES_MAX) {
            prelude->arches[prelude->arch_count++].token = arch;
        }
    }
    return 0;
}

/* ---- the program ---- */

/* libseccomp 2.5 writes its programs only into files. */
static int export(scmp_filter_ctx ctx, const struct prelude *p, struct nat_filter *out)
{
    struct stat st = {0};
    int fd = memfd_create("muster-seccomp", MFD_CLOEXEC);
    int rc = fd < 0 ? -errno : seccomp_export_bpf(ctx, fd);
    if (rc == 0 && fstat(fd, &st) < 0) {
        rc = -errno;
    }
    if (rc == 0) {
        size_t len = (size_t)st.st_size;
        size_t before = p->count * sizeof(*p->code);
        out->len = before + len;
        out->code = plug_alloc(out->len);
        memcpy(out->code, p->code, before);
        if (pread(fd, (char *)out->code + before, len, 0) != (ssize_t)len) {
            rc = -EIO;
            free(out->code);
            *out = (struct nat_filter){0};
        }
    }
    plug_close(fd);
    return rc;
}

int nat_filter_make(const struct nat_profile *p,
                    uint64_t capabilities,
                    struct nat_filter *out,
                    struct mu_error *err)
{
    uint32_t default_action;
    int rc =
        find_action(p->default_action, p->has_default_errno ? p->default_errno : EPERM,
                    &default_action, err);
    if (rc < 0) {
        return rc;
    }
    scmp_filter_ctx ctx = seccomp_init(default_action);
    if (ctx == NULL) {
        return mu_fail(err, MU_E_INVALID, "libseccomp refuses '%s' as default",
                       p->default_action);
    }
    /* Search the rules as a tree. Otherwise the last rule of a long profile costs
     * hundreds of comparisons for each system call. If this fails, the filter is only
     * slower. */
    (void)seccomp_attr_set(ctx, SCMP_FLTATR_CTL_OPTIMIZE, 2);
    struct prelude prelude = {0};
    rc = add_arches(ctx, &p->arches, &prelude, err);
    for (size_t i = 0; i < p->rule_count && rc == 0; i++) {
        if (rule_counts(&p->rules[i], capabilities)) {
            rc = add_rule(ctx, &p->rules[i], default_action, &prelude, out, err);
        }
    }
    if (rc == 0) {
        const uint32_t kind = default_action & SECCOMP_RET_ACTION_FULL;
        bool refuses = kind != SECCOMP_RET_ALLOW && kind != SECCOMP_RET_LOG &&
                       kind != SECCOMP_RET_TRACE;
        for (size_t i = 0; i < prelude.arch_count; i++) {
            emit_arch(&prelude, i, refuses);
        }
        rc = export(ctx, &prelude, out);
        rc = rc < 0 ? mu_fail(err, rc, "make the filter: %s", mu_strerror(rc)) : 0;
    }
    free(prelude.code);
    seccomp_release(ctx);
    return rc;
}

bool nat_filter_is_built(void)
{
    return true;
}

#else

bool nat_filter_is_built(void)
{
    return false;
}

int nat_filter_make(const struct nat_profile *p,
                    uint64_t capabilities,
                    struct nat_filter *out,
                    struct mu_error *err)
{
    (void)p;
    (void)capabilities;
    (void)out;
    return mu_fail(err, MU_E_UNSUPPORTED, "this build has no libseccomp");
}

#endif
