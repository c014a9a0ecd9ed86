#include "launch.h"

#include <linux/bpf.h>
#include <stdio.h>
#include <unistd.h>

#include "codec.h"
#include "containers/docker/hidden_data.h"
#include "containers/docker/text.h"
#include "name_files.h"
#include "network/networks.h"
#include "settings.h"

/* Docker's service gives containers this many open files. */
enum { OPEN_FILES_MAX = 1 << 20 };

uint32_t nat_docker_flags(const struct nat_container *c)
{
    const struct mu_container_description *d = c->docker->description;
    const struct {
        bool holds;
        uint32_t flag;
    } rows[] = {
        {d->is_privileged.is_on, NAT_PRIVILEGED},
        {d->has_init.is_on, NAT_INIT},
        {d->is_read_only.is_on, NAT_READ_ONLY},
        {dkr_equal(d->network, "none"), NAT_NO_NETWORK},
        {c->conduct->signals_only_first_process, NAT_SIGNALS_FIRST},
        {d->has_open_stdin.is_on, NAT_OPEN_STDIN},
        {d->waits_for_client, NAT_CLIENT},
    };
    uint32_t flags = NAT_IMAGE | NAT_DOCKER;
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        flags |= rows[i].holds ? rows[i].flag : 0u;
    }
    return flags;
}

/* ---- mounts ---- */

struct planned_mount {
    uint8_t flags; /* enum nat_mount_flags */
    char *target, *source;
    size_t order;
};

struct mount_plan {
    struct planned_mount *v;
    size_t count, cap;
};

static void
plan_mount(struct mount_plan *p, unsigned flags, const char *target, const char *source)
{
    p->v = plug_grow(p->v, p->count, &p->cap, sizeof(*p->v));
    p->v[p->count] = (struct planned_mount){(uint8_t)flags, nat_docker_plain_path(target),
                                            plug_strdup(source), p->count};
    p->count++;
}

/* A mount of the task at the same path wins. */
static void
plan_default(struct mount_plan *p, unsigned flags, const char *target, const char *source)
{
    mu_auto_free char *plain = nat_docker_plain_path(target);
    for (size_t i = 0; i < p->count; i++) {
        if (dkr_equal(p->v[i].target, plain)) {
            return;
        }
    }
    plan_mount(p, flags, target, source);
}

static void plan_mount_of_task(struct mount_plan *p, const struct mu_mount *m)
{
    unsigned flags = (m->is_read_only ? NAT_MOUNT_READ_ONLY : 0u) |
                     (m->is_seeded ? NAT_MOUNT_SEEDED : 0u) |
                     (m->refill_image != NULL ? NAT_MOUNT_REFILLED : 0u);
    MU_AUTO_BUF(options, SIZE_MAX);
    mu_auto_free char *source = NULL;
    switch (m->kind) {
    case MU_MOUNT_BIND:
        flags |= m->is_long_form ? 0u : NAT_MOUNT_CREATES;
        source =
            nat_encode_source(m->subpath != NULL ? m->volume : m->source, m->subpath);
        plan_mount(p, flags | NAT_MOUNT_BIND, m->target, source);
        break;
    case MU_MOUNT_ANONYMOUS:
        plan_mount(p, flags | NAT_MOUNT_ANONYMOUS, m->target, "");
        break;
    case MU_MOUNT_TMPFS:
        (void)mu_buf_puts(&options, m->options != NULL ? m->options : "");
        if (m->tmpfs_bytes.value > 0) {
            (void)mu_buf_printf(&options, ",size=%lld", (long long)m->tmpfs_bytes.value);
        }
        if (m->tmpfs_mode.value > 0) {
            (void)mu_buf_printf(&options, ",mode=%llo",
                                (unsigned long long)m->tmpfs_mode.value);
        }
        plan_mount(p, flags | NAT_MOUNT_TMPFS, m->target, mu_buf_str(&options));
        break;
    }
}

static void
plan_name_files(struct mount_plan *p, const struct nat_container *c, const char *name)
{
    const struct mu_container_description *d = c->docker->description;
    unsigned flags = NAT_MOUNT_TEXT | (d->is_read_only.is_on ? NAT_MOUNT_READ_ONLY : 0u);
    const struct nat_network *network = c->network;
    mu_auto_free char *hosts =
        nat_name_files_hosts(d, network != NULL ? nat_network_address(network) : "",
                             network != NULL ? nat_network_gateway(network) : "");
    mu_auto_free char *resolvers = nat_name_files_resolvers(d, d->joins_private_network);
    mu_auto_free char *line = plug_format("%s\n", name);
    plan_default(p, flags, "/etc/hosts", hosts);
    plan_default(p, flags, "/etc/hostname", line);
    plan_default(p, flags, "/etc/resolv.conf", resolvers);
}

static size_t depth_of(const char *path)
{
    size_t depth = 0;
    for (const char *at = path; *at != '\0'; at++) {
        depth += *at == '/';
    }
    return depth;
}

/* A mount comes before those below it, which it would otherwise hide. */
static int compare_mounts(const void *a, const void *b)
{
    const struct planned_mount *x = a, *y = b;
    size_t of_x = depth_of(x->target), of_y = depth_of(y->target);
    if (of_x != of_y) {
        return of_x < of_y ? -1 : 1;
    }
    return (x->order > y->order) - (x->order < y->order);
}

static void plan_image_parts(struct mount_plan *p, const struct nat_container *c)
{
    struct mu_strings targets = {0};
    struct dkr_image_parts parts = {0};
    for (size_t i = 0; i < p->count; i++) {
        mu_strings_add(&targets, p->v[i].target);
    }
    dkr_hidden_data_parts(c->task, &targets, &c->rootfs->volumes, &parts);
    for (size_t i = 0; i < parts.count; i++) {
        mu_auto_free char *source =
            nat_encode_source(parts.v[i].volume, parts.v[i].subpath);
        plan_mount(p, NAT_MOUNT_BIND | NAT_MOUNT_VISIBLE | NAT_MOUNT_SEEDED,
                   parts.v[i].target, source);
    }
    dkr_image_parts_release(&parts);
    mu_strings_release(&targets);
}

/* Users read a task's output, and may have no access to the agent's log. */
static void warn_of_hidden_data(const struct nat_container *c,
                                const struct mount_plan *p,
                                struct nat_out *out)
{
    const struct mu_host *h = c->n->host;
    struct mu_strings targets = {0}, keepers = {0}, warnings = {0};
    MU_AUTO_BUF(notice, SIZE_MAX);
    for (size_t i = 0; i < p->count; i++) {
        mu_strings_add(&targets, p->v[i].target);
        if ((p->v[i].flags & (NAT_MOUNT_KIND | NAT_MOUNT_READ_ONLY)) == NAT_MOUNT_BIND) {
            mu_strings_add(&keepers, p->v[i].target);
        }
    }
    dkr_hidden_data_find(&targets, &keepers, &c->rootfs->volumes, &warnings);
    for (size_t i = 0; i < warnings.count; i++) {
        h->log(h, MU_WARN, DKR_HIDDEN_DATA_WARNING, "task=%s reason=%s", c->task->id.s,
               warnings.v[i]);
        (void)mu_buf_printf(&notice, "muster: %s\n", warnings.v[i]);
    }
    nat_out_text(out, NAT_KEY_NOTICE, mu_buf_str(&notice));
    mu_strings_release(&warnings);
    mu_strings_release(&keepers);
    mu_strings_release(&targets);
}

static void
put_mounts(const struct nat_container *c, const char *host_name, struct nat_out *out)
{
    const struct mu_container_description *d = c->docker->description;
    struct mount_plan p = {0};
    plan_mount(&p, NAT_MOUNT_BIND, d->sandbox_directory, c->sandbox);
    const char *refill_image = NULL;
    for (size_t i = 0; i < d->mount_count; i++) {
        if (!nat_docker_mount_yields(&d->mounts[i])) {
            plan_mount_of_task(&p, &d->mounts[i]);
        }
        refill_image = refill_image != NULL ? refill_image : d->mounts[i].refill_image;
    }
    if (refill_image != NULL) {
        nat_out_text(out, NAT_KEY_REFILL_IMAGE, refill_image);
    }
    for (size_t i = 0; i < d->mount_count; i++) {
        if (nat_docker_mount_yields(&d->mounts[i])) {
            plan_default(&p, NAT_MOUNT_ANONYMOUS | NAT_MOUNT_SEEDED, d->mounts[i].target,
                         "");
        }
    }
    plan_image_parts(&p, c);
    warn_of_hidden_data(c, &p, out);
    for (size_t i = 0; i < c->rootfs->volumes.count; i++) {
        plan_default(&p, NAT_MOUNT_ANONYMOUS | NAT_MOUNT_SEEDED, c->rootfs->volumes.v[i],
                     "");
    }
    plan_name_files(&p, c, host_name);
    qsort(p.v, p.count, sizeof(*p.v), compare_mounts);
    for (size_t i = 0; i < p.count; i++) {
        nat_out_pair(out, NAT_KEY_MOUNT, &p.v[i].flags, p.v[i].target, p.v[i].source);
        free(p.v[i].target);
        free(p.v[i].source);
    }
    free(p.v);
}

/* ---- the rest ---- */

static void put_device(const char *source,
                       const char *target,
                       const char *access,
                       struct nat_out *out)
{
    uint8_t bits = (uint8_t)((strchr(access, 'r') != NULL ? BPF_DEVCG_ACC_READ : 0) |
                             (strchr(access, 'w') != NULL ? BPF_DEVCG_ACC_WRITE : 0) |
                             (strchr(access, 'm') != NULL ? BPF_DEVCG_ACC_MKNOD : 0));
    nat_out_pair(out, NAT_KEY_DEVICE, &bits, source, target);
}

void nat_docker_encode(const struct nat_container *c, struct nat_out *out)
{
    static const uint8_t no_flags = 0;
    const struct mu_container_description *d = c->docker->description;
    char of_host[HOST_NAME_MAX + 1] = "";
    (void)gethostname(of_host, sizeof(of_host) - 1); /* the buffer is large enough */
    const char *name =
        d->host_name != NULL && d->host_name[0] != '\0' ? d->host_name : of_host;
    if (!nat_docker_is_host(d->uts_mode)) {
        nat_out_text(out, NAT_KEY_HOST_NAME, name);
    }
    if (d->domain_name != NULL) {
        nat_out_text(out, NAT_KEY_DOMAIN_NAME, d->domain_name);
    }
    if (d->has_tty.is_on && mu_pairs_get(&c->env, "TERM") == NULL &&
        mu_pairs_get(&c->rootfs->env, "TERM") == NULL) {
        nat_out_text(out, NAT_KEY_ENV, "TERM=xterm");
    }
    put_mounts(c, name, out);
    for (size_t i = 0; i < d->device_count; i++) {
        put_device(d->devices[i].source, d->devices[i].target, d->devices[i].access, out);
    }
    if (d->is_privileged.is_on) {
        put_device("/dev", "/dev", "rwm", out);
    }
    for (size_t i = 0; i < d->sysctls.count; i++) {
        nat_out_pair(out, NAT_KEY_SYSCTL, &no_flags, d->sysctls.v[i].key,
                     d->sysctls.v[i].value);
    }
    nat_docker_encode_process(c, out);
}

void nat_docker_encode_process(const struct nat_container *c, struct nat_out *out)
{
    char score[24];
    (void)snprintf(score, sizeof(score), "%lld", /* fits */
                   (long long)c->docker->description->oom_score.value);
    nat_out_text(out, NAT_KEY_OOM_SCORE, score);
    /* The helper stays within the agent's own hard limit. */
    nat_out_u64(out, NAT_KEY_FILES_SOFT, OPEN_FILES_MAX);
    nat_out_u64(out, NAT_KEY_FILES_HARD, OPEN_FILES_MAX);
}
