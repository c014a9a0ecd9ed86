#include "private.h"

#include <fcntl.h>
#include <inttypes.h>
#include <net/if.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "containers/docker/text.h"
#include "containers/task_network.h"
#include "engine/codec_private.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "signals/pid_signal.h"

enum { NETWORK_CALL_MS = 30000, CHANGES_MAX = 6, CHANGE_PAUSE_MS = 100 };

enum private_step {
    PRIVATE_IDLE,
    PRIVATE_OWN,    /* asking whether the host has its own network of that name */
    PRIVATE_LEASE,  /* waiting for the address */
    PRIVATE_WAIT,   /* another launch looks at the engine's network, or changes it */
    PRIVATE_LOOK,   /* asking for DKR_PRIVATE_NETWORK */
    PRIVATE_CHANGE, /* creating or removing it */
    PRIVATE_CONNECT /* the machine waits for the answer to its inspect */
};

struct dkr_private {
    const struct mu_network_calls *calls; /* NULL: the agent has no private network */
    void *instance;
    enum private_step step;
    void (*next)(struct dkr_container *c);
    char *body, *bounded_body; /* until they replace the container's */
    char *resolvers;           /* the text of resolv.conf */
    char *address, *gateway, *range, *network_body;
    uint32_t mtu;
    bool is_own;
    unsigned changes;
    struct mu_timer *pause;
    int64_t connected_pid; /* also while that is under way */
    struct dkr_found found;
    char found_ip[46];
    char *failure; /* of a change of the engine's network, or of connecting */
};

static bool is_engine_pending(void *instance)
{
    const struct dkr_instance *in = instance;
    return !in->is_engine_ready && dkr_engine_trouble(in->engine) == NULL;
}

/* Podman refuses a network whose range overlaps a route of the host. */
static const char *engine_obstacle(void *instance)
{
    const struct dkr_instance *in = instance;
    return dkr_engine_is_podman(in->engine)
               ? "its engine is Podman, whose containers cannot join that network. "
                 "Install Docker there, or use 'muster apply --network=bridge'"
               : NULL;
}

const struct plug_engine_network_calls dkr_private_engine_calls = {
    .struct_size = sizeof(dkr_private_engine_calls),
    .is_pending = is_engine_pending,
    .obstacle = engine_obstacle};

static char *resolvers_path(const struct dkr_container *c)
{
    return plug_format("%s/resolvers/%s", c->agent_label, c->id.s);
}

void dkr_private_open(struct dkr_container *c)
{
    if (plug_task_member(c->task) != NULL) {
        const struct mu_host *h = c->in->host;
        struct dkr_private *p = c->private_net = PLUG_NEW(struct dkr_private);
        p->calls = h->find_interface(h, MU_NETWORK_INTERFACE, &p->instance);
    }
}

static void put_words(const struct mu_engine_fields *fields,
                      const char *path,
                      const char *keyword,
                      struct mu_buf *out)
{
    bool is_first = true;
    for (size_t i = 0; i < fields->count; i++) {
        if (dkr_equal(fields->v[i].path, path)) {
            bool has_own_line = is_first || dkr_equal(keyword, "\nnameserver");
            (void)mu_buf_printf(out, "%s %s", has_own_line ? keyword : "",
                                fields->v[i].text);
            is_first = false;
        }
    }
}

void dkr_private_take_bodies(struct dkr_container *c,
                             const struct mu_engine_fields *fields,
                             char *body,
                             char *bounded_body)
{
    struct dkr_private *p = c->private_net;
    MU_AUTO_BUF(text, SIZE_MAX);
    (void)mu_buf_puts(&text, "# Written by Muster.");
    put_words(fields, "HostConfig.DnsSearch.+", "\nsearch", &text);
    put_words(fields, "HostConfig.DnsOptions.+", "\noptions", &text);
    put_words(fields, "HostConfig.Dns.+", "\nnameserver", &text);
    bool has_server = dkr_fields_find(fields, "HostConfig.Dns.+") != NULL;
    (void)mu_buf_puts(&text,
                      has_server ? "\n" : "\nnameserver " PLUG_LOOPBACK_RESOLVER "\n");
    p->resolvers = mu_buf_take(&text);
    p->body = body;
    p->bounded_body = bounded_body;
}

/* ---- before the create call ---- */

/* One launch at a time checks and changes the engine's network. The engine refuses a
 * second create call with "Pool overlaps" long before it shows the first one's network.
 */
static bool is_network_turn(const struct dkr_private *p)
{
    return p->step == PRIVATE_LOOK || p->step == PRIVATE_CHANGE;
}

static bool has_network_turn(const struct dkr_container *c)
{
    return c->private_net != NULL && is_network_turn(c->private_net);
}

static void look_for_network(void *arg);

static void await_network_turn(struct dkr_container *c)
{
    c->private_net->changes = 0;
    c->private_net->step = PRIVATE_WAIT;
    for (const struct dkr_container *o = c->in->containers; o != NULL; o = o->next) {
        if (has_network_turn(o)) {
            return;
        }
    }
    look_for_network(c);
}

/* End the step of c. If c had the turn, a waiting launch gets it. */
static void become_idle(struct dkr_container *c)
{
    bool had_turn = is_network_turn(c->private_net);
    c->private_net->step = PRIVATE_IDLE;
    struct dkr_container *oldest = NULL;
    for (struct dkr_container *o = c->in->containers; had_turn && o != NULL;
         o = o->next) {
        if (o->private_net != NULL && o->private_net->step == PRIVATE_WAIT) {
            oldest = o;
        }
    }
    if (oldest != NULL) {
        const struct mu_host *h = c->in->host;
        oldest->private_net->step = PRIVATE_LOOK;
        oldest->private_net->pause = h->timer_start(h, 0, look_for_network, oldest);
    }
}

static void
refuse_create(struct dkr_container *c, enum dkr_outcome outcome, const char *why)
{
    mu_auto_free char *text = plug_format("join the private network: %s", why);
    become_idle(c);
    c->handle(
        c, &(struct dkr_event){.type = DKR_EV_ANSWER, .outcome = outcome, .text = text});
}

static void go_on(struct dkr_container *c)
{
    become_idle(c);
    c->private_net->next(c);
}

/* The engine would name its own resolver, which answers with the host names of other
 * groups' containers until the link is connected. */
static int write_resolvers(const struct dkr_container *c, const char *path)
{
    const char *text = c->private_net->resolvers;
    mu_auto_free char *dir = plug_format("%s/resolvers", c->agent_label);
    (void)mkdir(dir, 0700); /* open() reports the failure */
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int rc =
        fd < 0 || fchmod(fd, 0644) < 0 ? -errno : plug_write_all(fd, text, strlen(text));
    plug_close(fd);
    return rc;
}

/* The bridge would answer ARP requests for the gateway, and the container's first packets
 * would be lost there. Without an answer, they wait. The engine makes the bridge anew
 * after a reboot. An error costs only those packets. */
static void silence_bridge(void)
{
    struct ifreq r = {.ifr_name = DKR_WAITING_BRIDGE};
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && ioctl(fd, SIOCGIFFLAGS, &r) == 0 && (r.ifr_flags & IFF_NOARP) == 0) {
        r.ifr_flags = (short)(r.ifr_flags | IFF_NOARP);
        (void)ioctl(fd, SIOCSIFFLAGS, &r);
    }
    plug_close(fd);
}

static void on_network_fits(struct dkr_container *c)
{
    struct dkr_private *p = c->private_net;
    mu_auto_free char *path = resolvers_path(c);
    int rc = write_resolvers(c, path);
    if (rc < 0) {
        mu_auto_free char *why = plug_format("write '%s': %s", path, mu_strerror(rc));
        refuse_create(c, DKR_REFUSED, why);
        return;
    }
    if (p->body != NULL) {
        free(c->create_body);
        free(c->bounded_body);
        free(mu_steal(&c->network)); /* it is known to lead to the host */
        c->create_body = mu_steal(&p->body);
        c->bounded_body = mu_steal(&p->bounded_body);
    }
    dkr_encode_private_place(&c->create_body, p->address, path);
    dkr_encode_private_place(&c->bounded_body, p->address, path);
    silence_bridge();
    go_on(c);
}

static void on_engine_reply(void *arg, const struct dkr_reply *reply);

static void ask_engine(struct dkr_container *c,
                       enum private_step step,
                       const char *method,
                       const char *name,
                       const char *body)
{
    MU_AUTO_BUF(path, SIZE_MAX);
    (void)mu_buf_puts(&path, "/networks/");
    dkr_url_encode(&path, name);
    const struct dkr_ask ask = {.method = method,
                                .path = mu_buf_str(&path),
                                .body = body,
                                .timeout_ms = NETWORK_CALL_MS};
    c->private_net->step = step;
    c->call = dkr_engine_ask(c->in->engine, &ask, on_engine_reply, c);
}

/* Each launch looks, because `docker network prune` may remove the network at any time.
 */
static void look_for_network(void *arg)
{
    struct dkr_container *c = arg;
    c->private_net->pause = NULL;
    ask_engine(c, PRIVATE_LOOK, "GET", DKR_PRIVATE_NETWORK, NULL);
}

static void
on_leased(void *arg, int status, const char *text, const struct mu_network_lease *lease)
{
    struct dkr_container *c = arg;
    struct dkr_private *p = c->private_net;
    if (status < 0) {
        refuse_create(c, DKR_REFUSED, text);
        return;
    }
    mu_text_set(&p->address, lease->address);
    mu_text_set(&p->gateway, lease->gateway);
    mu_text_set(&p->range, lease->range);
    p->mtu = lease->mtu;
    await_network_turn(c);
}

static void on_own_network(struct dkr_container *c, bool exists)
{
    struct dkr_private *p = c->private_net;
    struct mu_error err;
    if (exists && plug_yield_to_own_network(c->in->host, c->task, "Docker", &err) < 0) {
        refuse_create(c, DKR_REFUSED, err.text);
    } else if (exists) {
        p->is_own = true;
        go_on(c);
    } else if (p->calls == NULL) {
        refuse_create(c, DKR_REFUSED, PLUG_LACKS_NETWORK);
    } else if (engine_obstacle(c->in) != NULL) {
        refuse_create(c, DKR_REFUSED, engine_obstacle(c->in));
    } else {
        p->step = PRIVATE_LEASE;
        p->calls->lease(p->instance, c->id.s, c->task, on_leased, c);
    }
}

static void on_network_seen(struct dkr_container *c, const struct dkr_reply *reply)
{
    struct dkr_private *p = c->private_net;
    char id[DKR_ENGINE_ID_SIZE] = "";
    /* The engine may have been upgraded since the lease, as during a pull. */
    const struct mu_network_lease lease = {.struct_size = sizeof(lease),
                                           .mtu = p->mtu,
                                           .gateway = p->gateway,
                                           .range = p->range};
    free(p->network_body);
    p->network_body =
        dkr_encode_private_network(&lease, dkr_engine_newest_version(c->in->engine));
    enum dkr_network_verdict verdict =
        reply->outcome == DKR_OK
            ? dkr_decode_private_network(reply->body, reply->len, p->network_body, id)
            : DKR_NETWORK_OUTDATED;
    if (verdict == DKR_NETWORK_FITS || verdict == DKR_NETWORK_SERVES) {
        on_network_fits(c);
    } else if (verdict == DKR_NETWORK_FOREIGN) {
        refuse_create(c, DKR_REFUSED,
                      "somebody else has made the Docker network '" DKR_PRIVATE_NETWORK
                      "'. Remove it");
    } else if (p->changes++ == CHANGES_MAX) {
        mu_auto_free char *why = plug_format(
            "the Docker network '" DKR_PRIVATE_NETWORK "' %s: %s",
            id[0] != '\0' ? "has another range or other options, and cannot be removed"
                          : "cannot be made",
            p->failure != NULL ? p->failure : "another program changes it");
        refuse_create(c, DKR_REFUSED, why);
    } else if (id[0] != '\0') {
        /* By its id, because another agent may have replaced it meanwhile. */
        ask_engine(c, PRIVATE_CHANGE, "DELETE", id, NULL);
    } else {
        ask_engine(c, PRIVATE_CHANGE, "POST", "create", p->network_body);
    }
}

static void on_engine_reply(void *arg, const struct dkr_reply *reply)
{
    struct dkr_container *c = arg;
    struct dkr_private *p = c->private_net;
    const struct mu_host *h = c->in->host;
    bool is_refused = reply->outcome == DKR_REFUSED;
    c->call = NULL;
    if (reply->outcome != DKR_OK && !is_refused) {
        refuse_create(c, DKR_UNREACHED, reply->text); /* the machine tries again */
    } else if (p->step == PRIVATE_CHANGE) {
        /* The engine may still be working on the call of a cancelled launch. */
        mu_text_set(&p->failure, is_refused ? reply->text : NULL);
        p->pause = h->timer_start(h, is_refused ? CHANGE_PAUSE_MS * p->changes : 0,
                                  look_for_network, c);
    } else if (is_refused && reply->http_status != 404) {
        refuse_create(c, DKR_REFUSED, reply->text);
    } else if (p->step == PRIVATE_OWN) {
        on_own_network(c, !is_refused);
    } else {
        on_network_seen(c, reply);
    }
}

void dkr_private_prepare(struct dkr_container *c, void (*next)(struct dkr_container *c))
{
    struct dkr_private *p = c->private_net;
    if (p == NULL || p->is_own) {
        next(c);
        return;
    }
    p->next = next;
    if (p->address != NULL) { /* the machine repeats its call, as after a pull */
        await_network_turn(c);
    } else {
        ask_engine(c, PRIVATE_OWN, "GET", MU_PRIVATE_NETWORK, NULL);
    }
}

void dkr_private_cancel(struct dkr_container *c)
{
    struct dkr_private *p = c->private_net;
    if (p != NULL && p->step != PRIVATE_IDLE) {
        become_idle(c);
        c->in->host->timer_cancel(c->in->host, mu_steal(&p->pause));
        dkr_engine_cancel(mu_steal(&c->call));
        if (p->calls != NULL) {
            p->calls->cancel(p->instance, c);
        }
    }
}

void dkr_private_abandon(struct dkr_container *c)
{
    if (c->private_net != NULL && c->private_net->step != PRIVATE_IDLE) {
        dkr_private_cancel(c);
        refuse_create(c, DKR_UNREACHED, "the container is destroyed");
    }
}

/* ---- after the start ---- */

static void on_connected(void *arg, int status, const char *text)
{
    struct dkr_container *c = arg;
    struct dkr_private *p = c->private_net;
    bool is_awaited = p->step == PRIVATE_CONNECT;
    p->step = PRIVATE_IDLE;
    free(mu_steal(&p->failure));
    if (status < 0) {
        p->connected_pid = 0;
        p->failure = plug_format("join the private network: %s", text);
    }
    if (is_awaited) {
        /* The container may just have ended. So the machine asks again before it fails.
         */
        c->handle(c, &(struct dkr_event){.type = DKR_EV_ANSWER,
                                         .outcome = status < 0 ? DKR_UNKNOWN : DKR_OK,
                                         .text = p->failure,
                                         .is_unconnected = status < 0,
                                         .found = &p->found});
    } else if (status < 0) {
        c->in->host->log(c->in->host, MU_WARN,
                         "a running container cannot be connected to the private network",
                         "container=%s error=%s", c->id.s, text);
        /* A container that an earlier agent has connected keeps its link. */
        if (!c->known_launched) {
            dkr_pid_kill(c->in, p->found.pid, c->machine.id);
        }
    }
}

bool dkr_private_on_answer(struct dkr_container *c, const struct dkr_event *ev)
{
    struct dkr_private *p = c->private_net;
    const struct dkr_found *found = ev->found;
    if (p == NULL || p->calls == NULL || found == NULL || !found->is_ours ||
        !found->is_running || !found->is_private || found->pid == p->connected_pid ||
        c->machine.is_destroying || c->machine.state == DKR_CLASH) {
        return false;
    }
    mu_auto_free char *path = plug_format("/proc/%" PRId64 "/ns/net", found->pid);
    (void)snprintf(p->found_ip, sizeof(p->found_ip), "%s", found->ip);     /* fits */
    (void)snprintf(c->created_id, sizeof(c->created_id), "%s", found->id); /* fits */
    p->found = *found;
    p->found.id = c->created_id;
    p->found.ip = p->found_ip;
    p->found.error = "";
    p->connected_pid = found->pid;
    /* Only a launch waits. The agent's recovery must not depend on the network. */
    p->step = c->machine.state == DKR_LOOK ? PRIVATE_CONNECT : PRIVATE_IDLE;
    p->calls->cancel(p->instance, c);
    p->calls->connect(p->instance, c->id.s, path, on_connected, c);
    return p->step == PRIVATE_CONNECT;
}

void dkr_private_report_exited(struct dkr_container *c,
                               const struct mu_container_exit *how)
{
    struct mu_container_exit told = *how;
    const struct dkr_private *p = c->private_net;
    if (p != NULL && p->found.pid != 0 && p->failure != NULL && !c->known_launched &&
        WEXITSTATUS(how->wait_status) == 128 + SIGKILL) {
        told.message = p->failure;
        told.plain_end = 0;
    }
    dkr_report_exited(c, &told);
}

void dkr_private_close(struct dkr_container *c, bool is_removed)
{
    dkr_private_cancel(c);
    struct dkr_private *p = mu_steal(&c->private_net);
    if (p == NULL) {
        return;
    }
    if (p->calls != NULL) {
        p->calls->cancel(p->instance, c);
    }
    if (is_removed) {
        mu_auto_free char *path = resolvers_path(c);
        (void)unlink(path); /* it may not exist */
    }
    free(p->body);
    free(p->bounded_body);
    free(p->resolvers);
    free(p->address);
    free(p->gateway);
    free(p->range);
    free(p->network_body);
    free(p->failure);
    free(p);
}
