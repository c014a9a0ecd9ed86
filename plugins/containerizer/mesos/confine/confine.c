#include "confine.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <muster/buf.h>

#include "capabilities.h"
#include "codec_confine.h"
#include "containers/codec_rlimits.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/texts.h"

/* For comparison, the size of Docker's default profile is 20 KB. */
#define PROFILE_MAX (1u << 20)

/* ---- --isolation ---- */

/* Return true if Muster has this isolator. linux/nnp applies only if --isolation names
 * it. The others describe what the containerizer does anyway, as far as the host allows
 * it. */
static bool is_built_in(const char *name)
{
    static const char *const names[] = {
        "posix/cpu",        "posix/mem",     "filesystem/posix",   "filesystem/linux",
        "cgroups/cpu",      "cgroups/mem",   "cgroups/all",        "namespaces/pid",
        "linux/nnp",        "linux/seccomp", "linux/capabilities", "environment_secret",
        "volume/host_path", "network/cni",   "posix/rlimits",      "namespaces/ipc",
    };
    return plug_is_among(name, names, PLUG_COUNT_OF(names));
}

static void
read_isolation(const struct mu_host *host, const char *list, struct nat_confine *out)
{
    struct mu_buf missing;
    mu_buf_init(&missing, 1024);
    char *copy = plug_strdup(list != NULL ? list : "");
    char *save = NULL;
    for (const char *name = strtok_r(copy, ", ", &save); name != NULL;
         name = strtok_r(NULL, ", ", &save)) {
        out->no_new_privs = out->no_new_privs || strcmp(name, "linux/nnp") == 0;
        if (!is_built_in(name)) {
            mu_buf_puts(&missing, missing.len > 0 ? "," : "");
            mu_buf_puts(&missing, name);
        }
    }
    if (missing.len > 0) {
        host->log(host, MU_WARN, "--isolation names isolators that Muster does not have",
                  "missing=%s", mu_buf_str(&missing));
    }
    free(copy);
    mu_buf_release(&missing);
}

/* ---- capabilities ---- */

static int read_set(const struct mu_flags *values,
                    const char *flag,
                    bool *out_has,
                    uint64_t *out,
                    struct mu_error *err)
{
    const char *json = mu_flags_string(values, flag);
    *out_has = json != NULL && json[0] != '\0';
    int rc = *out_has ? nat_codec_capabilities(json, out, err) : 0;
    return rc < 0 ? mu_wrap(err, rc, "--%s", flag) : 0;
}

static int read_capabilities(const struct mu_flags *values,
                             struct nat_confine *out,
                             struct mu_error *err)
{
    int rc = read_set(values, "effective_capabilities", &out->has_effective,
                      &out->effective, err);
    if (rc == 0) {
        rc = read_set(values, "bounding_capabilities", &out->has_bounding, &out->bounding,
                      err);
    }
    if (rc < 0 || (!out->has_effective && !out->has_bounding)) {
        return rc;
    }
    if (geteuid() != 0) {
        return mu_fail(err, -EPERM,
                       "--effective_capabilities and --bounding_capabilities need root");
    }
    if (!out->has_bounding) {
        out->has_bounding = true;
        out->bounding = out->effective;
    }
    uint64_t excess = out->has_effective ? out->effective & ~out->bounding : 0;
    if (excess != 0) {
        char names[128];
        nat_capabilities_format(excess, names, sizeof(names));
        return mu_fail(
            err, MU_E_INVALID,
            "--effective_capabilities has %s, but --bounding_capabilities does "
            "not",
            names);
    }
    return 0;
}

/* ---- the profile ---- */

static int read_file(const char *path, struct mu_buf *out, struct mu_error *err)
{
    char part[4096];
    ssize_t n = -1;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    while (fd >= 0 && (n = read(fd, part, sizeof(part))) > 0) {
        mu_buf_append(out, part, (size_t)n);
    }
    int rc = n < 0 ? -errno : 0;
    plug_close(fd);
    if (rc < 0) {
        return mu_fail(err, rc, "read: %s", mu_strerror(rc));
    }
    return mu_buf_ok(out) ? 0 : mu_fail(err, -E2BIG, "larger than %u bytes", PROFILE_MAX);
}

static int make_filter(const char *path, struct nat_confine *out, struct mu_error *err)
{
    struct utsname host;
    struct nat_profile profile = {0};
    struct mu_buf json;
    mu_buf_init(&json, PROFILE_MAX);
    int rc = read_file(path, &json, err);
    if (rc == 0) {
        rc = uname(&host) < 0
                 ? mu_fail(err, -errno, "uname")
                 : nat_codec_profile(mu_buf_str(&json), host.machine, &profile, err);
    }
    if (rc == 0) {
        rc = nat_filter_make(&profile,
                             out->has_bounding ? out->bounding : NAT_ALL_CAPABILITIES,
                             &out->filter, err);
    }
    nat_profile_release(&profile);
    mu_buf_release(&json);
    return rc < 0 ? mu_wrap(err, rc, "seccomp profile '%s'", path) : 0;
}

int nat_confine_use_profile(struct nat_confine *c, const char *name, struct mu_error *err)
{
    if (name == NULL) {
        return 0;
    }
    if (c->profile_dir == NULL) {
        return mu_fail(err, MU_E_INVALID,
                       "the seccomp profile '%s' needs --seccomp_config_dir", name);
    }
    char *path = plug_format("%s/%s", c->profile_dir, name);
    int rc = make_filter(path, c, err);
    free(path);
    /* The kernel accepts a filter from an unprivileged process only if the process has
     * set no_new_privs. */
    c->no_new_privs = c->no_new_privs || geteuid() != 0;
    return rc;
}

static const char *text_flag(const struct mu_flags *values, const char *flag)
{
    const char *text = mu_flags_string(values, flag);
    return text != NULL && text[0] != '\0' ? text : NULL;
}

/* ---- opening, releasing and encoding ---- */

int nat_confine_open(const struct mu_host *host,
                     const struct mu_flags *values,
                     struct nat_confine *out,
                     struct mu_error *err)
{
    *out = (struct nat_confine){0};
    read_isolation(host, mu_flags_string(values, "isolation"), out);
    int rc = read_capabilities(values, out, err);
    out->profile_dir = text_flag(values, "seccomp_config_dir");
    out->profile_name = text_flag(values, "seccomp_profile_name");
    rc = rc == 0 ? plug_rlimits_of_flag(values, &out->rlimits, err) : rc;
    rc = rc == 0 ? nat_confine_use_profile(out, out->profile_name, err) : rc;
    nat_confine_warn(host, out);
    return rc;
}

void nat_confine_warn(const struct mu_host *host, const struct nat_confine *c)
{
    if (c->filter.unknown[0] != '\0') {
        host->log(host, MU_WARN,
                  "seccomp profile has rules for system calls that are not known here, "
                  "so these rules have no effect",
                  "calls=%s", c->filter.unknown);
    }
}

void nat_confine_release(struct nat_confine *c)
{
    free(c->filter.code);
    *c = (struct nat_confine){0};
}

void nat_confine_encode(const struct nat_confine *c, struct nat_out *out)
{
    if (c == NULL) {
        return;
    }
    if (c->has_effective) {
        nat_out_u64(out, NAT_KEY_CAPS_EFFECTIVE, c->effective);
    }
    if (c->has_bounding) {
        nat_out_u64(out, NAT_KEY_CAPS_BOUNDING, c->bounding);
    }
    if (c->no_new_privs) {
        nat_out_u64(out, NAT_KEY_NO_NEW_PRIVS, 1);
    }
    for (unsigned i = 0; i < PLUG_RLIMITS; i++) {
        if ((c->rlimits.given >> i & 1) != 0) {
            const struct nat_rlimit r = {i, c->rlimits.v[i].soft, c->rlimits.v[i].hard};
            nat_out_bytes(out, NAT_KEY_RLIMIT, &r, sizeof(r));
        }
    }
    if (c->apparmor != NULL) {
        nat_out_text(out, NAT_KEY_APPARMOR, c->apparmor);
    }
    if (c->second_filter != NULL && c->second_filter->len > 0) {
        nat_out_bytes(out, NAT_KEY_SECOND_FILTER, c->second_filter->code,
                      c->second_filter->len);
    }
    if (c->filter.len > 0) {
        nat_out_bytes(out, NAT_KEY_FILTER, c->filter.code, c->filter.len);
    }
}
