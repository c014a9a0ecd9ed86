#include "supervisor.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "codec.h"
#include "containers/docker/host_settings.h"
#include "docker_type/launch.h"
#include "docker_type/settings.h"
#include "exec/exec.h"
#include "helper/state_dir.h"
#include "kit/alloc.h"
#include "link.h"
#include "machine.h"
#include "network.h"
#include "network/networks.h"
#include "network/resolvers.h"
#include "rootfs/rootfs.h"
#include "spawn.h"
#include "start.h"
#include "user.h"

/* While more than FEW_STARTING containers start, reports wait for at most HOLD_MS. */
#define FEW_STARTING 4u
#define HOLD_MS 20u

/* ---- reports of starts ---- */

static void report_start(struct nat_container *c)
{
    if (c != NULL && c->is_start_held) {
        c->is_start_held = false;
        c->handle(c, &(struct nat_event){.type = NAT_EV_STARTED});
    }
}

static void report_starts(struct nat_instance *n)
{
    n->host->timer_cancel(n->host, n->held.timer);
    n->held.timer = NULL;
    for (size_t i = 0; i < n->held.count; i++) {
        report_start(nat_container_find(n, n->held.ids[i].s));
    }
    n->held.count = 0;
}

static void on_hold_over(void *arg)
{
    struct nat_instance *n = arg;
    n->held.timer = NULL;
    report_starts(n);
}

/* Each report costs three synced writes and several messages on its way to the scheduler
 * and back. Reports of one turn share these, which leaves more processor time to the
 * containers that still start. For the machine, a held report is only a late message. */
static void hold_start(struct nat_container *c)
{
    struct nat_instance *n = c->n;
    c->is_start_held = true;
    n->held.ids[n->held.count++] = c->id;
    if (n->starting <= n->held.count + FEW_STARTING || n->held.count == NAT_HELD_MAX) {
        report_starts(n);
    } else if (n->held.timer == NULL) {
        n->held.timer = n->host->timer_start(n->host, HOLD_MS, on_hold_over, n);
    }
}

/* ---- the supervisor's messages ---- */

/* Log that the container runs without its name server, or without some kind of
 * isolation. */
static void warn(struct nat_container *c, int code, const char *text)
{
    struct nat_instance *n = c->n;
    const struct mu_host *h = n->host;
    if (strncmp(text, NAT_LACKS_RESOLVERS, strlen(NAT_LACKS_RESOLVERS)) == 0) {
        h->log(h, MU_WARN,
               "a task keeps the host's name servers, so it cannot find services by name",
               "container=%s reason=%s", c->id.s, text);
        return;
    }
    size_t kind = (size_t)(-code) % PLUG_COUNT_OF(n->has_warned);
    /* All containers on this host lack the same isolation, so warn only once. */
    int level = n->has_warned[kind] ? MU_DEBUG : MU_WARN;
    n->has_warned[kind] = true;
    h->log(h, level, "native container runs with less isolation",
           "container=%s missing=%s", c->id.s, text);
}

/* Keep the supervisor's last message until its connection ends. Until then, the
 * supervisor or other processes of the container may still exist. The agent must not be
 * notified of the container's end earlier. */
static void keep_last_word(struct nat_container *c, const struct nat_message *m)
{
    free(c->last_word);
    c->last_word = plug_alloc(sizeof(*m));
    *c->last_word = *m;
}

/* The start failed. Keep the reason as if the supervisor had reported it. */
static void keep_failure(struct nat_container *c, const struct nat_start *st)
{
    struct nat_message m = {.type = NAT_FAILED, .code = st->code};
    m.status.leftover = st->has_leftover;
    snprintf(m.text, sizeof(m.text), "%s", st->err.text);
    keep_last_word(c, &m);
}

static void on_message(void *arg, const struct nat_message *m)
{
    struct nat_container *c = arg;
    switch (m->type) {
    case NAT_WARNING:
        warn(c, m->code, m->text);
        break;
    case NAT_STARTED:
        c->supervisor = (pid_t)m->pid;
        nat_containers_protect(c->n);
        hold_start(c);
        break;
    case NAT_FAILED:
    case NAT_EXITED:
        keep_last_word(c, m);
        break;
    case NAT_SPEC:
    case NAT_KILL:
    case NAT_DESTROY:
    case NAT_ATTACH:
    case NAT_RESIZE:
    case NAT_CLEAN:
    case NAT_EXEC:
    case NAT_CLEANED:
    case NAT_RECORD:
    case NAT_STATUS:
    case NAT_ROOTFS:
        break; /* not for us */
    }
}

/* Give the machine the supervisor's last message as an event. If there is none, the
 * supervisor has died. */
static void report_end(struct nat_container *c)
{
    struct nat_message *m = c->last_word;
    struct nat_event ev = {.type = NAT_EV_LOST};
    /* The event may free the container, so take the message first. */
    c->last_word = NULL;
    if (m != NULL) {
        ev.type = m->type == NAT_FAILED ? NAT_EV_FAILED : NAT_EV_ENDED;
        ev.code = m->code;
        ev.text = m->text;
        ev.status = &m->status;
    }
    c->handle(c, &ev);
    free(m);
}

static void on_execs_ended(struct nat_instance *n, const struct mu_container_id *id)
{
    struct nat_container *c = nat_container_find(n, id->s);
    if (c != NULL && c->is_ending) {
        c->is_ending = false;
        nat_container_disconnect(c, report_end);
    }
}

/* The supervisor's connection has ended. Before the agent is notified of the end, all
 * processes of the container must be gone, and its ports must be free for the next
 * container. So first end its health checks and shells, and then remove its network. */
static void on_ended(void *arg)
{
    struct nat_container *c = arg;
    report_start(c); /* the start comes before the end */
    nat_link_close(c->link);
    c->link = NULL;
    nat_reap(c->n, c->supervisor);
    if (nat_execs_end(c->n, &c->id, on_execs_ended)) {
        c->is_ending = true;
    } else {
        nat_container_disconnect(c, report_end);
    }
}

static void attach(struct nat_container *c, struct nat_link *link)
{
    static const struct nat_link_events events = {on_message, on_ended};
    c->link = link;
    nat_link_listen(link, &events, c);
}

bool nat_supervisor_find(struct nat_container *c)
{
    struct nat_link *link;
    struct mu_error err;
    int fd = nat_state_connect(c->state_dir);
    if (fd < 0 || nat_link_open(c->n, fd, &link, &err) < 0) {
        /* Treat the supervisor as dead. The clean-up checks again, and refuses to run if
         * the supervisor is alive. */
        return false;
    }
    attach(c, link);
    return true;
}

/* ---- signals ---- */

/* signal_number 0: destroy the container. */
static void send_signal(struct nat_container *c, int signal_number)
{
    struct nat_out out = {0};
    if (c->link != NULL && nat_codec_signal(signal_number, &out)) {
        nat_link_send(c->link, &out);
    }
    nat_out_release(&out);
}

void nat_supervisor_stop(struct nat_container *c)
{
    send_signal(c, 0);
}

bool nat_supervisor_signal(struct nat_container *c, int signal_number)
{
    bool is_early = c->link == NULL && (c->start != NULL || c->connected != NULL);
    if (!nat_machine_can_signal(&c->machine) || (c->link == NULL && !is_early)) {
        return false;
    }
    /* Record the signal in the state machine before it is sent, because the container may
     * end at once. */
    c->handle(c, &(struct nat_event){.type = NAT_EV_SIGNALLED});
    if (is_early && c->early_signal != SIGKILL) {
        /* The supervisor does not run yet. talk() sends the signal later. A saved SIGKILL
         * is never replaced by a later signal. */
        c->early_signal = signal_number;
    }
    send_signal(c, signal_number);
    return true;
}

/* ---- starting the supervisor ---- */

/* With --launcher=posix, volumes are links. But only a mount can be read-only, so a task
 * with such a volume gets a mount namespace if the agent may make one. */
static uint32_t flags_without_namespaces(const struct mu_task_info *task)
{
    for (size_t i = 0; i < task->container.volumes.count; i++) {
        if (task->container.volumes.v[i].read_only && geteuid() == 0) {
            return NAT_OWN_MOUNTS;
        }
    }
    return 0;
}

static bool encode_docker(const struct nat_container *c,
                          uint32_t client_window,
                          struct nat_launch *launch,
                          struct nat_out *out)
{
    const struct mu_container_description *d = c->docker->description;
    launch->docker_limits = &d->limits;
    launch->flags |= nat_docker_flags(c);
    launch->resolvers = NULL;
    if (d->has_tty.is_on && (client_window != 0 || !c->task->has_terminal)) {
        launch->window = client_window != 0 ? client_window : 24 << 16 | 80;
    }
    (void)nat_codec_spec(launch, out); /* a failure stays in `out` */
    nat_docker_encode(c, out);
    return nat_out_end(out);
}

static bool
encode(const struct nat_container *c, const struct nat_start *st, struct nat_out *out)
{
    const struct nat_spawn *s = &st->spawn;
    const struct nat_instance *n = c->n;
    const struct nat_namespaces asked = nat_container_namespaces(c);
    char *resolvers = nat_resolvers_of_task(c->task);
    struct nat_launch launch = {
        .id = c->id.s,
        .state_dir = c->state_dir,
        .sandbox = c->sandbox,
        .label = c->label,
        .task = c->task,
        .env = &c->env,
        .rootfs = c->rootfs,
        .inside = nat_container_inside(c),
        .network_dir = c->network != NULL ? nat_network_dir(c->network) : NULL,
        .resolvers = resolvers,
        .path = c->rootfs != NULL ? NAT_ROOTFS_PATH : n->path,
        .home = nat_user_home(&c->rights.user, n->home),
        .user = &c->rights.user,
        .layout = &n->layout,
        .limits = &n->limits,
        .confine = c->rights.confine != NULL ? c->rights.confine : &n->confine,
        .descriptors_soft = n->descriptors_soft,
        .descriptors_hard = n->descriptors_hard,
        .output_max = dkr_output_max(c->conduct, n->output_max),
        .shm_bytes = asked.shm_bytes,
        .flags = (n->has_namespaces ? asked.flags : flags_without_namespaces(c->task)) |
                 (s->is_in_namespaces ? NAT_NAMESPACES : 0u) |
                 (s->is_in_v2 ? NAT_IN_V2 : 0u) | (n->is_ephemeral ? NAT_EPHEMERAL : 0u),
    };
    bool fits = c->docker != NULL ? encode_docker(c, st->window, &launch, out)
                                  : nat_codec_spec(&launch, out);
    free(resolvers);
    return fits;
}

/* Send the launch request to the supervisor. Fails if the container was destroyed
 * meanwhile, or if the request is too large. */
static int
send_spec(struct nat_container *c, const struct nat_start *st, struct mu_error *err)
{
    const struct nat_spawn *s = &st->spawn;
    if (c->machine.state == NAT_IS_STOPPING) {
        /* The agent destroyed the container while a worker was starting the
         * supervisor. */
        return mu_fail(err, -ECANCELED, "destroyed before it was started");
    }
    const struct nat_namespaces asked = nat_container_namespaces(c);
    bool has_mounts =
        s->is_in_namespaces || (c->n->has_namespaces && !s->wants_namespaces);
    if (asked.are_needed && !has_mounts) {
        return mu_fail(
            err, MU_E_UNSUPPORTED,
            "the task asks for an IPC or PID namespace of its own, which needs an "
            "agent that may make namespaces: as root, and not with --launcher=posix");
    }
    if (c->rights.confine != NULL &&
        strcmp(c->rights.confine->filter.unknown, c->n->confine.filter.unknown) != 0) {
        nat_confine_warn(c->n->host, c->rights.confine);
    }
    struct nat_out spec = {0};
    int rc = encode(c, st, &spec)
                 ? 0
                 : mu_fail(err, -E2BIG, "command and environment are too large");
    if (rc == 0) {
        nat_link_send(c->link, &spec);
    }
    nat_out_release(&spec);
    return rc;
}

/* Send the launch request and a saved signal to the new supervisor. If the launch fails
 * here, the agent is notified only after the supervisor has exited, so that no process is
 * left. */
static void talk(struct nat_container *c, struct nat_link *link, struct nat_start *st)
{
    const struct nat_spawn *s = &st->spawn;
    c->supervisor = s->pid;
    attach(c, link);
    st->code = send_spec(c, st, &st->err);
    if (st->code < 0) {
        keep_failure(c, st);
        nat_link_hang_up(link);
        return;
    }
    if (s->wants_namespaces && !s->is_in_namespaces) {
        char text[128];
        snprintf(text, sizeof(text), "make PID and mount namespaces: %s",
                 mu_strerror(-s->namespaces_errno));
        warn(c, -s->namespaces_errno, text);
    }
    if (c->early_signal != 0) {
        (void)nat_supervisor_signal(c, c->early_signal);
    }
}

static void on_started(struct nat_container *c, struct nat_start *st)
{
    struct nat_link *link;
    if (st->code == 0) {
        st->code = nat_link_open(c->n, st->spawn.fd, &link, &st->err);
        if (st->code == 0) {
            talk(c, link, st);
            return;
        }
        nat_reap(c->n, st->spawn.pid);
    }
    keep_failure(c, st);
    report_end(c);
}

void nat_supervisor_start(struct nat_container *c)
{
    nat_start_begin(c, on_started);
}
