/* See keepalived.h. docs/decisions has the reasons for these settings. */
#include "program/keepalived.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <muster/error.h>

#include "base/hash.h"
#include "host/tools.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "system/floating_mark.h"

/* keepalived wants absolute paths, and would misread some names of a work directory. */
#define HERE "/proc/self/cwd/"

static const char config_file[] = HERE "keepalived.conf";
static const char priority_file[] = HERE "priority";
static const char news_file[] = HERE "news";
static const char main_pid_file[] = HERE "keepalived.pid";
static const char vrrp_pid_file[] = HERE "vrrp.pid";

static void write_addresses(const struct flo_address *a,
                            const struct flo_link *link,
                            struct mu_buf *out)
{
    /* An advertisement needs an address of its own family. These two lead nowhere. */
    bool is_foreign = flo_ip_is_v6(&a->ip) != flo_ip_is_v6(&link->source);
    if (is_foreign) {
        (void)mu_buf_printf(out, "    virtual_ipaddress {\n        %s%u dev lo\n    }\n",
                            flo_ip_is_v6(&link->source) ? "100::" : "127.112.0.",
                            a->router_id);
    }
    /* With these marks, neither the kernel nor Muster takes it for the host's own. */
    (void)mu_buf_printf(out, "    virtual_ipaddress%s {\n        %s/%s\n    }\n",
                        is_foreign ? "_excluded" : "", a->ip.s,
                        flo_ip_is_v6(&a->ip) ? "128 preferred_lft 0"
                                             : "32 label " FLOATING_LABEL);
}

static void
write_peers(const struct flo_address *a, const struct flo_ip *source, struct mu_buf *out)
{
    size_t count = 0;
    (void)mu_buf_printf(out, "    unicast_src_ip %s\n    unicast_peer {\n", source->s);
    for (size_t i = 0; i < a->peers.count; i++) {
        const struct flo_ip *peer = &a->peers.v[i];
        if (!flo_ip_equals(peer, source) && flo_ip_is_v6(peer) == flo_ip_is_v6(source)) {
            (void)mu_buf_printf(out, "        %s\n", peer->s);
            count++;
        }
    }
    if (count == 0) {
        /* Without a peer, keepalived would use multicast, and could disturb routers. It
         * does not listen on the floating address. */
        (void)mu_buf_printf(out, "        %s\n",
                            flo_ip_is_v6(source) == flo_ip_is_v6(&a->ip) ? a->ip.s
                            : flo_ip_is_v6(source)                       ? "::1"
                                                                         : "127.0.0.1");
    }
    (void)mu_buf_puts(out, "    }\n");
}

static void
write_config(const struct flo_address *a, const struct flo_link *link, struct mu_buf *out)
{
    /* A host that is cut off has no peers, and must not outshout the true holder. */
    int refresh_s = a->peers.count > 1 ? 1 : 300;
    (void)mu_buf_printf(out,
                        "global_defs {\n"
                        "    router_id muster\n" /* or it would look up the host's name */
                        "    vrrp_version 3\n"
                        "    vrrp_priority -20\n"
                        "    vrrp_notify_fifo %s\n"
                        "}\n"
                        "track_file rank {\n    file %s\n    weight 1\n}\n"
                        "vrrp_instance muster {\n"
                        "    interface %s\n"
                        "    virtual_router_id %u\n"
                        "    state BACKUP\n"
                        "    nopreempt\n"
                        "    priority 1\n"
                        "    track_file {\n        rank\n    }\n"
                        "    advert_int 0.5\n"
                        /* After a partition, neighbours may remember the loser. */
                        "    higher_prio_send_advert true\n"
                        "    garp_master_refresh %d\n",
                        news_file, priority_file, link->name, a->router_id, refresh_s);
    write_peers(a, &link->source, out);
    write_addresses(a, link, out);
    (void)mu_buf_puts(out, "}\n");
}

/* The file keeps its block, so this works on a full disk too. */
static int overwrite(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    int rc = fd < 0 ? -errno : plug_write_all(fd, text, strlen(text));
    if (rc == 0 && ftruncate(fd, (off_t)strlen(text)) < 0) {
        rc = -errno;
    }
    plug_close(fd);
    return rc;
}

/* Returns 1 if the configuration has changed, 0 if not, or a negative errno. */
static int write_files(struct flo_keepalived *k,
                       const struct flo_address *a,
                       const struct flo_link *link,
                       uint32_t priority)
{
    MU_AUTO_BUF(config, FLO_MESSAGE_BYTES);
    mu_auto_free char *rank = plug_format("%-3u\n", priority - 1);
    write_config(a, link, &config);
    uint64_t hash = mu_hash64(0, config.data, config.len);
    bool has_changed = hash != k->config_hash;
    int rc = priority != k->priority ? overwrite(priority_file, rank) : 0;
    rc = rc == 0 && has_changed ? overwrite(config_file, mu_buf_str(&config)) : rc;
    if (rc < 0) {
        return rc;
    }
    k->priority = priority;
    k->config_hash = hash;
    k->peers_hash = flo_ips_hash(&a->peers);
    return has_changed;
}

int flo_keepalived_open(struct flo_keepalived *k)
{
    (void)mkfifo(news_file, 0600); /* it may exist */
    k->news_fd = open(news_file, O_RDWR | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
    return k->news_fd < 0 ? -errno : 0;
}

void flo_keepalived_start(struct flo_keepalived *k,
                          const struct flo_address *a,
                          const struct flo_link *link,
                          uint32_t priority)
{
    mu_auto_free char *path = flo_tool_find("keepalived");
    *k = (struct flo_keepalived){.news_fd = k->news_fd};
    int rc = path == NULL ? -ENOENT : write_files(k, a, link, priority);
    if (rc < 0) {
        FLO_PRINT(k->child.line, "%s", mu_strerror(rc));
        return;
    }
    /* After a power cut, other processes have these pids. */
    (void)unlink(main_pid_file);
    (void)unlink(vrrp_pid_file);
    (void)flo_child_start(&k->child,
                          FLO_WORDS(path, "--dont-fork", "--dont-respawn", "--vrrp", "-f",
                                    config_file, "-p", main_pid_file, "-r",
                                    vrrp_pid_file),
                          SIGTERM);
}

void flo_keepalived_update(struct flo_keepalived *k,
                           const struct flo_address *a,
                           const struct flo_link *link,
                           uint32_t priority)
{
    if (k->has_spoken && write_files(k, a, link, priority) > 0) {
        flo_child_signal(&k->child, SIGHUP);
    }
}

/* A line is: INSTANCE "muster" STATE PRIORITY */
bool flo_keepalived_read(struct flo_keepalived *k, bool *had_rival)
{
    char text[4096];
    ssize_t len = read(k->news_fd, text, sizeof(text) - 1);
    if (len <= 0) {
        return false;
    }
    text[len] = '\0';
    for (char *rest = text, *word; (word = strsep(&rest, " \n")) != NULL;) {
        bool is_fault = strcmp(word, "FAULT") == 0;
        *had_rival |= strcmp(word, "MASTER_RX_LOWER_PRI") == 0;
        if (is_fault || strcmp(word, "BACKUP") == 0 || strcmp(word, "MASTER") == 0) {
            k->has_spoken = true;
            k->has_fault = is_fault;
        }
    }
    return true;
}
