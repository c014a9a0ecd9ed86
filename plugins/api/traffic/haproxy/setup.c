/* See setup.h. */
#include "setup.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pwd.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <uv.h>

#include "base/hash.h"
#include "front.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "services/codec.h"
#include "site_rules.h"

#define CONFIG_BYTES_MAX ((size_t)256 * 1024 * 1024)
#define CONNECTIONS_MAX 20000u
/* For the first line, our headers and HAProxy's index. */
#define BUFFER_SPARE_BYTES 10240u
#define THREADS_MAX 8
#define RESTART_MS 15000u

static void choose_limits(struct hap_frame *f)
{
    struct rlimit files = {.rlim_max = 1024};
    cpu_set_t cpus;
    (void)getrlimit(RLIMIT_NOFILE, &files); /* it cannot fail */
    rlim_t pairs = files.rlim_max / 5 * 2;  /* a fifth stays for all else */
    int count =
        sched_getaffinity(0, sizeof(cpus), &cpus) == 0 ? CPU_COUNT(&cpus) : THREADS_MAX;
    f->buffer_bytes = f->edge.header_bytes + BUFFER_SPARE_BYTES;
    f->connections_max = pairs < CONNECTIONS_MAX ? (uint32_t)pairs : CONNECTIONS_MAX;
    f->threads = (uint32_t)(count < THREADS_MAX ? count : THREADS_MAX);
}

/* A user namespace may lack the user. A change of a file's owner shows that. */
static void choose_user(struct hap_setup *s)
{
    static const char *const names[] = {"haproxy", "nobody"};
    for (size_t i = 0; geteuid() == 0 && s->frame.uid == 0 && i < PLUG_COUNT_OF(names);
         i++) {
        struct passwd entry, *user = NULL;
        char texts[4096];
        int fd =
            openat(s->dir, "owner", O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
        if (getpwnam_r(names[i], &entry, texts, sizeof(texts), &user) == 0 &&
            user != NULL &&
            (fd < 0 || fchown(fd, user->pw_uid, user->pw_gid) == 0 || errno != EINVAL)) {
            s->frame.uid = user->pw_uid;
            s->frame.gid = user->pw_gid;
        }
        plug_close(fd);
        (void)unlinkat(s->dir, "owner", 0); /* it does no harm if it stays */
    }
}

int hap_setup_init(struct hap_setup *s, const struct hap_options *o, struct mu_error *err)
{
    *s = (struct hap_setup){.options = *o, .dir = -1, .frame.https_port = o->https_port};
    s->frame.has_inner = o->inner_ip != NULL;
    s->frame.is_gateway = o->gateway_ip != NULL;
    s->frame.spares_factor = 1;
    s->frame.edge = s->frame.is_gateway ? o->edge : (struct hap_edge){0};
    s->options.program = plug_strdup(o->program);
    s->options.dir = plug_strdup(o->dir);
    s->options.inner_ip = plug_strdup(o->inner_ip);
    s->has_ipv6 = o->gateway_ip != NULL && strchr(o->gateway_ip, ':') != NULL &&
                  o->gateway_ip[strspn(o->gateway_ip, "0.:")] == '\0';
    s->options.gateway_ip = plug_strdup(s->has_ipv6 ? HAP_ALL_IPV4 : o->gateway_ip);
    s->options.certificates_dir = plug_strdup(o->certificates_dir);
    s->https.console.ca_path = plug_strdup(o->ca_file);
    s->https.files = &s->certificates;
    s->options.ca_file = NULL;
    s->options.groups = NULL; /* the model has them */
    mu_buf_init(&s->config, CONFIG_BYTES_MAX);
    mu_buf_init(&s->certificate_list, CONFIG_BYTES_MAX);
    mu_buf_init(&s->problems, CONFIG_BYTES_MAX);
    if ((o->inner_ip != NULL && !svc_is_ip(o->inner_ip)) ||
        (o->gateway_ip != NULL && !svc_is_ip(o->gateway_ip))) {
        return mu_fail(err, MU_E_INVALID, "HAProxy listens only on numeric addresses");
    }
    /* The workers, which are not root, reach each other's sockets in here. */
    (void)mkdir(o->dir, 0711); /* it may exist */
    s->dir = open(o->dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (s->dir < 0 || fchmod(s->dir, 0711) < 0) {
        int rc = -errno;
        return mu_fail(err, rc, "cannot make '%s': %s", o->dir, mu_strerror(rc));
    }
    s->certificates.dir = s->dir;
    if (o->gateway_ip != NULL && o->https_port != 0) {
        s->certificates.source = s->options.certificates_dir;
    }
    choose_limits(&s->frame);
    choose_user(s);
    return 0;
}

void hap_setup_release(struct hap_setup *s)
{
    const char *texts[] = {s->options.program, s->options.dir, s->options.inner_ip,
                           s->options.gateway_ip, s->options.certificates_dir};
    for (size_t i = 0; i < PLUG_COUNT_OF(texts); i++) {
        mu_cleanup_free(&texts[i]);
    }
    hap_setup_free_ports(s);
    hap_https_release(&s->https);
    hap_certificates_release(&s->certificates);
    mu_buf_release(&s->config);
    mu_buf_release(&s->certificate_list);
    mu_buf_release(&s->problems);
    free(s->listeners);
    free(s->held);
    plug_close(s->dir);
}

/* ---- ports ---- */

void hap_setup_free_ports(struct hap_setup *s)
{
    while (s->held_count > 0) {
        plug_close(s->held[--s->held_count]);
    }
}

static int set_socket_flag(int fd, int flag, int value)
{
    return setsockopt(fd, SOL_SOCKET, flag, &value, sizeof(value));
}

/* HAProxy binds with SO_REUSEPORT, so it would share a port with another HAProxy in
 * silence. And if a reload finds a port taken, the old worker stops listening for two
 * seconds. So bind without that flag, which finds every user of the port. Then let only
 * sockets with the flag in, and keep the port until HAProxy has it. */
static int hold_port(struct hap_setup *s, const char *ip, uint16_t port)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } at;
    bool is_v6 = strchr(ip, ':') != NULL;
    int rc = is_v6 ? uv_ip6_addr(ip, port, &at.v6) : uv_ip4_addr(ip, port, &at.v4);
    if (rc < 0) {
        return rc;
    }
    int fd = socket(at.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int is_floating = hap_front_is_floating(s->frame.edge.front, ip);
    const int on = 1;
    if (fd < 0 || set_socket_flag(fd, SO_REUSEADDR, 1) < 0 ||
        (strcmp(ip, HAP_ALL_IPV6) == 0 &&
         setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on)) < 0) ||
        (is_floating && setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &is_floating,
                                   sizeof(is_floating)) < 0) ||
        bind(fd, &at.any, is_v6 ? sizeof(at.v6) : sizeof(at.v4)) < 0 ||
        set_socket_flag(fd, SO_REUSEADDR, 0) < 0 ||
        set_socket_flag(fd, SO_REUSEPORT, 1) < 0) {
        rc = -errno;
        plug_close(fd);
        return rc;
    }
    s->held = plug_grow(s->held, s->held_count, &s->held_cap, sizeof(*s->held));
    s->held[s->held_count++] = fd;
    return 0;
}

/* A program that frees a port may only be restarting, and an app must not lock out sshd
 * or ZooKeeper. So wait as long as the port was taken, up to a limit. HAProxy's own last
 * worker then causes no delay. `rc` is the result of hold_port(). */
static int spare_owner(struct hap_setup *s, struct hap_door *d, int rc)
{
    uint64_t now_ms = s->now_ms, free_ms = now_ms - d->last_taken_ms;
    if (rc == -EADDRINUSE) {
        d->first_taken_ms = d->first_taken_ms != 0 ? d->first_taken_ms : now_ms;
        d->last_taken_ms = now_ms;
    } else if (rc == 0 && free_ms < RESTART_MS &&
               free_ms < d->last_taken_ms - d->first_taken_ms) {
        plug_close(s->held[--s->held_count]);
        return -EADDRINUSE;
    } else {
        d->first_taken_ms = d->last_taken_ms = 0;
    }
    return rc;
}

/* Whether the worker has this listener, or one that hold_port() would take for another
 * program. An older worker's socket for all of IPv6 also has IPv4. */
static bool is_workers_port(const struct hap_facts *facts, struct hap_listener l)
{
    mu_auto_free char *key = plug_format("%s:%u", l.ip, l.port);
    mu_auto_free char *wide = plug_format(HAP_ALL_IPV6 ":%u", l.port);
    if (mu_map_get(&facts->listeners, key) != NULL ||
        mu_map_get(&facts->listeners, wide) != NULL) {
        return true;
    }
    if (strcmp(key, wide) != 0) {
        return false;
    }
    /* A floating address of IPv6. */
    mu_map_foreach (e, &facts->listeners) {
        const char *port = strrchr(e->key, ':');
        if (port != strchr(e->key, ':') && strcmp(port, strrchr(key, ':')) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns NULL, or a sentence that the caller frees. patient: the door of a port that is
 * not taken over at once, or NULL. */
static char *add_listener(struct hap_setup *s,
                          const struct hap_facts *facts,
                          struct hap_listener l,
                          struct hap_door *patient)
{
    static const char *const roles[] = {[HAP_INNER] = "port for inner traffic",
                                        [HAP_PUBLIC] = "public port",
                                        [HAP_PLAIN] = "gateway's HTTP port",
                                        [HAP_TLS] = "gateway's HTTPS port"};
    int rc = 0;
    if (!is_workers_port(facts, l)) {
        rc = hold_port(s, l.ip, l.port);
        rc = patient != NULL ? spare_owner(s, patient, rc) : rc;
    }
    if (rc == 0) {
        s->listeners = plug_grow(s->listeners, s->frame.listener_count, &s->listener_cap,
                                 sizeof(*s->listeners));
        s->listeners[s->frame.listener_count++] = l;
        return NULL;
    }
    s->lacks_ports |= rc != -EACCES;
    if (rc == -EADDRINUSE) {
        return plug_format("The %s %u is taken by another process. It is opened when "
                           "that process frees it.",
                           roles[l.role], l.port);
    }
    if (rc == -EACCES) {
        return plug_format("The %s %u needs root. Choose a port from 1024 on.",
                           roles[l.role], l.port);
    }
    return plug_format("The %s %u cannot be opened on %s: %s.", roles[l.role], l.port,
                       l.ip, mu_strerror(rc));
}

/* Until then, the HTTPS port may be in other use. */
static bool has_certificates(const struct hap_setup *s)
{
    return s->certificate_list.len > 0 || hap_https_has_keys(&s->https);
}

static bool add_own_listener(struct hap_setup *s,
                             const struct hap_facts *facts,
                             struct hap_listener l)
{
    mu_auto_free char *refusal = add_listener(
        s, facts, l, l.role == HAP_TLS && !has_certificates(s) ? &s->tls_door : NULL);
    if (refusal != NULL) {
        (void)mu_buf_printf(&s->problems, "%s ", refusal);
    }
    return refusal == NULL;
}

static char *add_public_listener(struct hap_setup *s,
                                 const struct hap_facts *facts,
                                 struct hap_door *d)
{
    const struct hap_options *o = &s->options;
    bool is_confined =
        hap_door_winner(d)->is_loopback && strncmp(o->gateway_ip, "127.", 4) != 0;
    const struct hap_listener l = {HAP_PUBLIC, is_confined ? "127.0.0.1" : o->gateway_ip,
                                   d->public_port};
    bool is_label = hap_door_winner(d)->has_groups;
    const char *keeper =
        o->keeper != NULL ? o->keeper(o->keeper_arg, l.port, is_label) : NULL;
    /* The gateway must not take that port while the inner HAProxy starts again. */
    bool is_everywhere = l.ip[strspn(l.ip, "0.:")] == '\0';
    if (is_everywhere && l.port == o->inner_port) {
        keeper = "the traffic between apps";
    }
    if (keeper != NULL) {
        return plug_format("The public port %u is kept for %s on this host. Choose "
                           "another public port.",
                           l.port, keeper);
    }
    /* The ports of marathon-lb pass to the gateway without a pause. */
    return add_listener(s, facts, l, is_label ? NULL : d);
}

/* A gateway without routes leaves its web ports to an app that asks for them. */
static uint16_t
web_port(const struct hap_setup *s, const struct hap_model *m, uint16_t port)
{
    mu_auto_free char *key = plug_format("public:%u", port);
    const struct hap_door *d = mu_map_get(&m->doors, key);
    if (d != NULL && hap_door_winner(d) != NULL) {
        bool is_needed =
            port != s->options.https_port
                ? m->route_count > 0
                : has_certificates(s) && (m->route_count > 0 || s->frame.console != NULL);
        return is_needed ? port : 0;
    }
    return s->options.spares_web_ports && m->route_count + s->https.sites.count == 0
               ? 0
               : port;
}

static void tell_public_ports(struct hap_setup *s)
{
    struct mu_map ports = {0};
    for (size_t i = 0; i < s->frame.listener_count; i++) {
        if (s->listeners[i].role == HAP_PUBLIC &&
            strcmp(s->listeners[i].ip, s->options.gateway_ip) == 0) {
            mu_auto_free char *number = plug_format("%u", s->listeners[i].port);
            (void)mu_map_put(&ports, number, s);
        }
    }
    s->options.tell_ports(s->options.keeper_arg, &ports);
}

/* Open the gateway's ports on a further address. Returns false if host names would not be
 * served there. */
static bool add_further_listeners(struct hap_setup *s,
                                  const struct hap_model *m,
                                  const struct hap_facts *facts,
                                  const char *address)
{
    const char *own = s->options.gateway_ip;
    size_t count = hap_front_is_covered(own, address) ? 0 : s->frame.listener_count;
    bool is_served = true;
    for (size_t i = 0; i < count; i++) {
        struct hap_listener l = s->listeners[i];
        if (l.role == HAP_INNER || strcmp(l.ip, own) != 0) {
            continue;
        }
        l.ip = address;
        mu_auto_free char *refusal = add_listener(s, facts, l, NULL);
        if (refusal != NULL) {
            (void)mu_buf_printf(&s->problems, "At %s: %s ", address, refusal);
            is_served &= l.role == HAP_PUBLIC || m->route_count == 0;
        }
    }
    return is_served;
}

static void add_gateway_listeners(struct hap_setup *s,
                                  struct hap_model *m,
                                  const struct hap_facts *facts,
                                  bool wants_tls)
{
    const char *ip = s->options.gateway_ip;
    uint16_t plain = web_port(s, m, s->options.http_port);
    uint16_t tls = wants_tls ? web_port(s, m, s->options.https_port) : 0;
    bool has_http =
        plain != 0 &&
        add_own_listener(s, facts, (struct hap_listener){HAP_PLAIN, ip, plain});
    size_t held_count = s->held_count;
    bool has_https =
        tls != 0 && add_own_listener(s, facts, (struct hap_listener){HAP_TLS, ip, tls});
    bool lacks_web_port =
        (plain != 0 && !has_http) || (tls != 0 && !has_https && has_certificates(s));
    bool awaits_keys = false;
    /* A client tries the next gateway after a refusal, but not after a bad handshake.
     * Only a port that the worker lacks is held. */
    if (s->held_count > held_count && hap_https_await_keys(&s->https)) {
        s->frame.listener_count--;
        has_https = false;
        awaits_keys = true;
    }
    hap_model_set_web(m, has_http, has_https);
    mu_map_foreach (e, &m->doors) {
        struct hap_door *d = e->value;
        uint16_t port = d->public_port;
        if (port == 0 || hap_door_winner(d) == NULL) {
            continue;
        }
        mu_auto_free char *refusal =
            port == plain || port == tls
                ? plug_format(
                      "The public port %u is where the gateway serves host names. "
                      "Give the app a host name, or another public port.",
                      port)
                : add_public_listener(s, facts, d);
        hap_door_set_refusal(m, d, refusal);
    }
    if (s->options.tell_ports != NULL) {
        tell_public_ports(s);
    }
    bool serves_ipv6 = s->has_ipv6 && add_further_listeners(s, m, facts, HAP_ALL_IPV6);
    struct hap_front *front = s->frame.edge.front;
    if (front != NULL) {
        front->lacks_web_port = lacks_web_port && m->route_count > 0;
        front->awaits_keys = awaits_keys;
        for (size_t i = 0; i < front->wishes.address_count; i++) {
            const char *address = front->wishes.addresses[i];
            bool is_served = s->has_ipv6 && strchr(address, ':') != NULL
                                 ? serves_ipv6
                                 : add_further_listeners(s, m, facts, address);
            front->is_served[i] = is_served && !front->lacks_web_port;
        }
    }
}

static int by_role_and_port(const void *a, const void *b)
{
    const struct hap_listener *x = a, *y = b;
    if (x->role == y->role && x->port == y->port) {
        return strcmp(x->ip, y->ip);
    }
    return x->role != y->role ? (int)x->role - (int)y->role : x->port - y->port;
}

bool hap_setup_prepare(struct hap_setup *s,
                       struct hap_model *m,
                       const struct hap_facts *facts,
                       bool with_certificates,
                       uint64_t now_ms)
{
    const struct hap_options *o = &s->options;
    hap_setup_free_ports(s);
    mu_buf_clear(&s->config);
    mu_buf_clear(&s->certificate_list);
    mu_buf_clear(&s->problems);
    s->frame.listener_count = 0;
    s->lacks_ports = false;
    s->now_ms = now_ms;
    m->are_ports_changed = false;
    if (with_certificates) {
        hap_certificates_list(&s->certificates, &s->certificate_list);
    }
    (void)hap_console_copy_ca(&s->https.console,
                              s->dir); /* the frame tells of a change */
    s->frame.console = s->https.console.name;
    s->frame.has_default_certificate = s->certificate_list.len > 0;
    s->https.has_work = true; /* it reports on the ports */
    if (o->inner_ip != NULL) {
        (void)add_own_listener(
            s, facts, (struct hap_listener){HAP_INNER, o->inner_ip, o->inner_port});
    }
    if (o->gateway_ip != NULL) {
        add_gateway_listeners(s, m, facts,
                              with_certificates &&
                                  s->certificate_list.len + s->https.sites.count > 0);
    }
    if (s->frame.listener_count > 1) {
        qsort(s->listeners, s->frame.listener_count, sizeof(*s->listeners),
              by_role_and_port);
    }
    /* A reload also runs the program anew, so it completes an upgrade of HAProxy. */
    struct stat st = {0};
    (void)stat(o->program, &st); /* the reload reports a missing program */
    s->frame.listeners = s->listeners;
    s->frame.inputs =
        mu_hash64((uint64_t)st.st_mtime ^ st.st_ino, mu_buf_str(&s->certificate_list),
                  s->certificate_list.len);
    s->frame.inputs ^=
        hap_console_is_open(&s->https.console) ? s->https.console.ca_hash : 0;
    s->frame_hash = hap_write_frame(&s->frame, &s->config);
    char hash[sizeof(facts->frame)];
    (void)snprintf(hash, sizeof(hash), "%016" PRIx64, s->frame_hash);
    return strcmp(hash, facts->frame) != 0 || s->https.needs_reload;
}

bool hap_setup_must_shed(const struct hap_setup *s, const struct hap_facts *facts)
{
    if (s->frame.is_gateway) {
        return false;
    }
    mu_auto_free char *own =
        plug_format("%s:%u", s->options.inner_ip, s->options.inner_port);
    return facts->listeners.count >
           (mu_map_get(&facts->listeners, own) != NULL ? 1u : 0u);
}

/* ---- files ---- */

void hap_setup_link_gateway(const struct hap_setup *s)
{
    for (size_t role = HAP_PUBLIC; role <= HAP_TLS; role++) {
        mu_auto_free char *target =
            plug_format(HAP_GATEWAY_DIR "/%s.sock", hap_frontend_names[role]);
        (void)unlinkat(s->dir, "link.new", 0); /* usually there is none */
        /* On a full disk, an old worker hangs up, and its client connects anew. */
        if (symlinkat(target, s->dir, "link.new") == 0) {
            (void)renameat(s->dir, "link.new", s->dir, strchr(target, '/') + 1);
        }
    }
}

static int write_fresh(int dir, const char *name, const char *text)
{
    int fd =
        openat(dir, name, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    int rc = fd < 0 ? -errno : plug_write_all(fd, text, strlen(text));
    plug_close(fd);
    return rc;
}

int hap_setup_write(struct hap_setup *s, const struct hap_model *m, struct mu_error *err)
{
    MU_AUTO_BUF(map, CONFIG_BYTES_MAX);
    MU_AUTO_BUF(sites, CONFIG_BYTES_MAX);
    hap_write_table(m, &s->frame, s->frame_hash, &s->config, &map);
    hap_console_write_backend(&s->https.console, &s->config);
    hap_front_write_health(s->frame.edge.front, &s->config);
    hap_https_write(&s->https, m->has_https, &s->certificate_list, &sites);
    const char *networks = s->frame.edge.trusted;
    mu_auto_free char *trusted = plug_format("%s\n", networks != NULL ? networks : "");
    for (char *comma = trusted; (comma = strchr(comma, ',')) != NULL;) {
        *comma = '\n';
    }
    const char *const files[][3] = {
        {HAP_TRUSTED ".new", HAP_TRUSTED, trusted},
        {HAP_SCRIPT ".new", HAP_SCRIPT, hap_script},
        {HAP_CERTIFICATES ".new", HAP_CERTIFICATES, mu_buf_str(&s->certificate_list)},
        {HAP_SITES_MAP ".new", HAP_SITES_MAP, mu_buf_str(&sites)},
        {HAP_MAP ".new", HAP_MAP, mu_buf_str(&map)},
        {HAP_CONFIG ".new", HAP_CONFIG, mu_buf_str(&s->config)}};
    int rc = mu_buf_ok(&map) && mu_buf_ok(&s->config) ? 0 : -EFBIG;
    /* On a full disk the earlier files stay, and still fit each other. Nothing is synced,
     * because every start writes them again. */
    for (size_t i = 0; i < PLUG_COUNT_OF(files) && rc == 0; i++) {
        rc = write_fresh(s->dir, files[i][0], files[i][2]);
    }
    for (size_t i = 0; i < PLUG_COUNT_OF(files) && rc == 0; i++) {
        rc = renameat(s->dir, files[i][0], s->dir, files[i][1]) < 0 ? -errno : 0;
    }
    mu_buf_release(&s->config);
    mu_buf_init(&s->config, CONFIG_BYTES_MAX);
    return rc == 0 ? 0
                   : mu_fail(err, rc, "its files in '%s' cannot be written: %s",
                             s->options.dir, mu_strerror(rc));
}
