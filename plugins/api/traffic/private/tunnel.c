#include "private/tunnel.h"

#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "addresses.h"
#include "base/base64.h"
#include "claims.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "program.h"
#include "services/codec.h"

#define KEEPALIVE_S "25" /* WireGuard's advice for hosts behind NAT */

enum { DUMP_MAX = 64 * 1024 * 1024 };
/* The columns of `wg show NAME dump`: those of its first line, and those of a peer. */
enum { OWN_PUBLIC_KEY = 1, OWN_PORT };
enum { KEY, ENDPOINT = 2, ALLOWED, HANDSHAKE, RECEIVED, KEEPALIVE = 7, COLUMNS };

struct dump_line {
    const char *column[COLUMNS];
};

void prv_tunnel_init(struct prv_tunnel *t, const char *dir, uint16_t port)
{
    /* wireguard-go names its socket in /run after the link, and all network namespaces of
     * a machine may share that directory. */
    struct stat st = {0};
    (void)stat("/proc/self/ns/net", &st); /* without /proc, the suffix is 0 */
    *t = (struct prv_tunnel){.port = port, .key_path = plug_format("%s/key", dir)};
    (void)snprintf(t->name, sizeof(t->name), PRV_TUNNEL "%06x",
                   (unsigned)st.st_ino & 0xffffff);
}

void prv_tunnel_release(struct prv_tunnel *t)
{
    free(t->key_path);
    explicit_bzero(t, sizeof(*t));
}

/* ---- the key ---- */

void prv_tunnel_forget_key(struct prv_tunnel *t)
{
    (void)unlink(t->key_path); /* there may be none */
    t->public_key[0] = '\0';
    t->configured_link = 0;
}

static int make_key(struct prv_tunnel *t)
{
    uint8_t bytes[32];
    if (getrandom(bytes, sizeof(bytes), 0) != sizeof(bytes)) {
        return -EIO;
    }
    bytes[0] &= 248; /* RFC 7748, section 5 */
    bytes[31] = (bytes[31] & 127) | 64;
    MU_AUTO_BUF(text, PRV_KEY_SIZE);
    base64_append(&text, bytes, sizeof(bytes), BASE64_PADDED);
    (void)snprintf(t->private_key, sizeof(t->private_key), "%s", mu_buf_str(&text));
    mu_auto_free char *fresh = plug_format("%s.new", t->key_path);
    return plug_replace_file(AT_FDCWD, fresh, t->key_path, 0600, text.data, text.len);
}

static int load_key(struct prv_tunnel *t, struct mu_error *err)
{
    ssize_t len = plug_read_file(AT_FDCWD, t->key_path, t->private_key, PRV_KEY_SIZE);
    int rc = len < 0 ? (int)len : 0;
    if (len == -ENOENT || (len >= 0 && !svc_is_key(t->private_key))) {
        rc = make_key(t);
    }
    if (rc < 0) {
        return mu_fail(err, rc, "its key cannot be kept in %s: %s. Check the disk",
                       t->key_path, mu_strerror(rc));
    }
    MU_AUTO_BUF(out, 1024);
    rc = trf_program_run((const char *const[]){"wg", "pubkey", NULL}, t->private_key,
                         &out, err);
    (void)snprintf(t->public_key, PRV_KEY_SIZE, "%s", rc == 0 ? mu_buf_str(&out) : "");
    return rc;
}

/* ---- the link ---- */

static int check_port(const struct prv_tunnel *t, struct mu_error *err)
{
    return !trf_claim_is_port_taken(0, t->port)
               ? 0
               : mu_fail(err, -EADDRINUSE,
                         "another process uses the UDP port %u. Give the agent another "
                         "--private_port",
                         t->port);
}

int prv_tunnel_prepare(struct prv_tunnel *t, struct mu_error *err)
{
    if (!trf_program_exists("wg")) {
        return mu_fail(err, MU_E_NOT_FOUND,
                       "wg is not installed. Install the package wireguard-tools");
    }
    int rc = t->public_key[0] == '\0' ? load_key(t, err) : 0;
    if (rc < 0 || if_nametoindex(t->name) != 0) {
        return rc;
    }
    bool has_program = trf_program_exists(PRV_USERSPACE);
    /* The question loads the module, so it comes last. */
    if (!has_program || access("/dev/net/tun", R_OK | W_OK) < 0) {
        t->has_module = t->has_module || trf_has_family("wireguard");
        if (!t->has_module) {
            return mu_fail(err, MU_E_NOT_FOUND, "the kernel has no WireGuard, and %s",
                           has_program
                               ? PRV_USERSPACE " lacks /dev/net/tun. Load the "
                                               "module wireguard or tun"
                               : "" PRV_USERSPACE
                                 " is not installed. Install the package " PRV_USERSPACE);
        }
    }
    return check_port(t, err);
}

static int make_link(struct prv_tunnel *t, struct mu_error *err)
{
    int rc = prv_tunnel_prepare(t, err);
    if (rc == 0 && !t->needs_program) {
        const char *const argv[] = {"ip",   "link",      "add", t->name,
                                    "type", "wireguard", NULL};
        rc = trf_program_run(argv, "", NULL, err);
        t->needs_program = rc < 0 && trf_program_exists(PRV_USERSPACE);
    }
    if (t->needs_program && (rc == 0 || rc == MU_E_UNAVAILABLE)) {
        return mu_fail(err, -EAGAIN,
                       PRV_USERSPACE " does not start. Read the agent's log");
    }
    return rc;
}

static int raise_link(const struct prv_tunnel *t, uint32_t mtu, struct mu_error *err)
{
    struct ifreq ask = {0};
    memcpy(ask.ifr_name, t->name, sizeof(t->name));
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool is_right = fd >= 0 && ioctl(fd, SIOCGIFFLAGS, &ask) == 0 &&
                    (ask.ifr_flags & IFF_UP) != 0 && ioctl(fd, SIOCGIFMTU, &ask) == 0 &&
                    (uint32_t)ask.ifr_mtu == mtu;
    plug_close(fd);
    mu_auto_free char *size = plug_format("%u", mtu);
    const char *const argv[] = {"ip", "link", "set", t->name, "mtu", size, "up", NULL};
    return is_right ? 0 : trf_program_run(argv, "", NULL, err);
}

/* ---- the peers ---- */

static struct dump_line cut_line(char **rest)
{
    struct dump_line line = {0};
    char *at = strsep(rest, "\n");
    for (size_t i = 0; i < COLUMNS; i++) {
        line.column[i] = at != NULL ? strsep(&at, "\t") : "";
    }
    return line;
}

static void add_pair(struct mu_strings *args, const char *name, const char *value)
{
    mu_strings_add(args, name);
    mu_strings_add(args, value);
}

/* `shown` is NULL for a new peer. */
static void set_peer(struct prv_tunnel *t,
                     const struct svc_node *peer,
                     const struct dump_line *shown,
                     bool is_silent,
                     struct mu_strings *args)
{
    MU_AUTO_BUF(blocks, DUMP_MAX);
    bool has_blocks = shown != NULL;
    for (size_t k = 0; k < peer->block_count; k++) {
        struct trf_ip block =
            trf_range_format((struct trf_range){peer->blocks[k].first, SVC_BLOCK_BITS});
        mu_buf_printf(&blocks, "%s%s", k > 0 ? "," : "", block.s);
        has_blocks = has_blocks && strstr(shown->column[ALLOWED], block.s) != NULL;
    }
    has_blocks = has_blocks && strlen(shown->column[ALLOWED]) == blocks.len;
    bool is_v6 = peer->ip != NULL && strchr(peer->ip, ':') != NULL;
    mu_auto_free char *endpoint =
        peer->ip != NULL ? plug_format(is_v6 ? "[%s]:%u" : "%s:%u", peer->ip, peer->port)
                         : NULL;
    /* A peer behind NAT has taught WireGuard a better endpoint than that of the table. */
    bool needs_endpoint =
        endpoint != NULL &&
        (shown == NULL || strcmp(shown->column[ENDPOINT], "(none)") == 0 ||
         (is_silent && strcmp(shown->column[ENDPOINT], endpoint) != 0));
    if (has_blocks && !needs_endpoint &&
        strcmp(shown->column[KEEPALIVE], KEEPALIVE_S) == 0) {
        return;
    }
    add_pair(args, "peer", peer->key);
    /* The keep-alive starts the handshake, and two that cross cost five seconds. Both
     * hosts learn of each other at once, so one of them waits for its next call. */
    if (shown == NULL && strcmp(t->public_key, peer->key) < 0) {
        t->is_unfinished = true;
    } else {
        add_pair(args, "persistent-keepalive", KEEPALIVE_S);
    }
    if (needs_endpoint) {
        add_pair(args, "endpoint", endpoint);
    }
    if (!has_blocks) {
        add_pair(args, "allowed-ips", mu_buf_str(&blocks));
    }
}

static void set_peers(struct prv_tunnel *t,
                      char *dump,
                      const struct prv_plan *plan,
                      struct prv_session *sessions,
                      struct mu_strings *args)
{
    struct mu_map shown = {0};
    while (dump != NULL && *dump != '\0') {
        struct dump_line line = cut_line(&dump);
        free(mu_map_put(&shown, line.column[KEY], plug_copy(&line, sizeof(line))));
    }
    for (size_t i = 0; i < plan->peer_count; i++) {
        mu_auto_free struct dump_line *line = mu_map_remove(&shown, plan->peers[i]->key);
        set_peer(t, plan->peers[i], line, sessions[i].is_silent, args);
        if (line != NULL) {
            sessions[i].handshake_s = (int64_t)plug_scan_u64(&line->column[HANDSHAKE]);
            sessions[i].received_bytes = plug_scan_u64(&line->column[RECEIVED]);
        }
    }
    mu_map_foreach (e, &shown) {
        if (!plan->keeps_old_peers) {
            add_pair(args, "peer", e->key);
            mu_strings_add(args, "remove");
        }
        free(e->value);
    }
    mu_map_release(&shown);
}

static int configure(struct prv_tunnel *t,
                     const struct prv_plan *plan,
                     struct prv_session *sessions,
                     struct mu_error *err)
{
    MU_AUTO_BUF(dump, DUMP_MAX); /* it has the private key too */
    int rc = trf_program_run((const char *const[]){"wg", "show", t->name, "dump", NULL},
                             "", &dump, err);
    if (rc < 0) {
        return rc;
    }
    mu_auto_free char *text = mu_buf_take(&dump), *port = plug_format("%u", t->port);
    char *rest = text;
    const struct dump_line own = cut_line(&rest);
    struct mu_strings args = {0};
    if (strcmp(own.column[OWN_PUBLIC_KEY], t->public_key) != 0) {
        add_pair(&args, "private-key", "/dev/stdin");
    }
    int port_rc = 0;
    if (strcmp(own.column[OWN_PORT], port) != 0 && (port_rc = check_port(t, err)) == 0) {
        add_pair(&args, "listen-port", port);
    }
    t->is_unfinished = false;
    set_peers(t, rest, plan, sessions, &args);
    mu_auto_free const char **argv = plug_alloc_array(args.count + 4, sizeof(*argv));
    argv[0] = "wg";
    argv[1] = "set";
    argv[2] = t->name;
    for (size_t i = 0; i < args.count; i++) {
        argv[3 + i] = args.v[i];
    }
    rc = args.count > 0 ? trf_program_run(argv, t->private_key, NULL, err) : 0;
    mu_strings_release(&args);
    return rc < 0 ? rc : port_rc;
}

int prv_tunnel_apply(struct prv_tunnel *t,
                     const struct prv_plan *plan,
                     uint32_t mtu,
                     bool must_compare,
                     struct prv_session *sessions,
                     struct mu_error *err)
{
    uint32_t link = if_nametoindex(t->name);
    if (plan->peer_count == 0 && (link == 0 || !plan->keeps_old_peers)) {
        const char *const argv[] = {"ip", "link", "delete", t->name, NULL};
        t->needs_program = t->is_userspace = t->is_unfinished = false;
        t->configured_link = 0;
        int rc = link != 0 ? trf_program_run(argv, "", NULL, err) : 0;
        return if_nametoindex(t->name) != 0 ? rc : 0; /* it also goes with its program */
    }
    int rc = link == 0 ? make_link(t, err) : 0;
    rc = rc == 0 && t->public_key[0] == '\0' ? prv_tunnel_prepare(t, err) : rc;
    /* The link is up first, because a peer's first keep-alive starts the handshake. */
    rc = rc < 0 ? rc : raise_link(t, mtu, err);
    if (rc < 0 || (link != 0 && link == t->configured_link && !must_compare)) {
        return rc;
    }
    link = if_nametoindex(t->name);
    rc = configure(t, plan, sessions, err);
    t->configured_link = rc == 0 && !t->is_unfinished ? link : 0;
    mu_auto_free char *socket_path = plug_format("/var/run/wireguard/%s.sock", t->name);
    t->is_userspace = access(socket_path, F_OK) == 0;
    return rc < 0 ? rc : 1;
}
