/* See haproxy.h. Inner traffic and the gateway each have a HAProxy, so that neither
 * visitors nor the gateway's reloads touch a connection between apps. This file decides
 * which of them run, passes the table on to each, and adds up their answers.
 *
 * The main directory has the inner HAProxy, or the gateway of a host without names. So a
 * HAProxy that runs there may have the gateway's ports. Closing a listening socket resets
 * the connections that wait in it, so the sockets themselves move:
 *
 *  1. The joint part takes that HAProxy over, and serves both kinds of traffic.
 *  2. When it has settled, the gateway starts and gets copies of the sockets.
 *  3. When that has settled, the main part replaces the joint one. Its reload closes the
 *     other copies, and the old workers keep their connections.
 *
 * An agent that dies in between finds no gateway and begins at 1, or goes on with 3. */
#include "haproxy.h"

#include <fcntl.h>
#include <unistd.h>

#include "config.h"
#include "kit/alloc.h"
#include "kit/tree.h"
#include "process.h"
#include "program.h"
#include "roles.h"

enum { PART_MAIN, PART_GATEWAY, PART_JOINT, PARTS };

struct hap_part {
    struct hap *owner;
    struct hap_process *process; /* NULL: this host has no such part */
    struct hap_roles *roles;
    bool is_active; /* its answers count */
    uint64_t applied;
    struct mu_map gauges; /* a name -> uint64_t, unless that is 0 */
};

struct hap {
    const struct mu_host *host;
    struct hap_events events;
    void *arg;
    char *gateway_dir;
    struct hap_part parts[PARTS];
    uint64_t applied;
    struct mu_timer *step_timer;

    size_t closing_count;
    bool is_closing;
    mu_cb closed_cb;
    void *closed_arg;
};

/* The next part that this host has, or NULL. p NULL: the first. */
static struct hap_part *next_part(struct hap *h, struct hap_part *p)
{
    for (p = p != NULL ? p + 1 : h->parts; p < h->parts + PARTS; p++) {
        if (p->process != NULL) {
            return p;
        }
    }
    return NULL;
}

/* ---- the parts' answers ---- */

static void on_part_applied(void *arg, uint64_t mark)
{
    struct hap_part *part = arg;
    struct hap *h = part->owner;
    part->applied = mark;
    for (struct hap_part *p = NULL; (p = next_part(h, p)) != NULL;) {
        mark = p->is_active && p->applied < mark ? p->applied : mark;
    }
    if (mark > h->applied) {
        h->applied = mark;
        h->events.applied(h->arg, mark);
    }
}

static void on_part_connections(void *arg, const char *instance_id, uint32_t count)
{
    struct hap *h = ((struct hap_part *)arg)->owner;
    bool is_whole = true;
    count = 0;
    for (struct hap_part *p = NULL; (p = next_part(h, p)) != NULL;) {
        is_whole &=
            !p->is_active || hap_process_add_connections(p->process, instance_id, &count);
    }
    if (is_whole || count > 0) { /* 0 is final, so it needs the word of all */
        h->events.connections(h->arg, instance_id, count);
    }
}

static void on_part_problem(void *arg, const char *service_id, const char *text)
{
    const struct hap_part *part = arg;
    const struct hap *h = part->owner;
    h->events.problem(h->arg, part == &h->parts[PART_GATEWAY] ? "gateway" : "haproxy",
                      service_id, text);
}

static void on_part_requests(void *arg, const struct svc_line *line)
{
    const struct hap *h = ((const struct hap_part *)arg)->owner;
    h->events.requests(h->arg, line);
}

static void on_part_mute(void *arg, const char *address, bool is_mute)
{
    struct hap *h = ((struct hap_part *)arg)->owner;
    for (struct hap_part *p = NULL; (p = next_part(h, p)) != NULL;) {
        hap_process_set_mute(p->process, address, is_mute);
    }
}

static void on_part_gauge(void *arg, const char *name, uint64_t value)
{
    struct hap_part *part = arg;
    struct hap *h = part->owner;
    uint64_t sum = value;
    for (struct hap_part *p = NULL; (p = next_part(h, p)) != NULL;) {
        const uint64_t *share = p != part ? mu_map_get(&p->gauges, name) : NULL;
        sum += share != NULL ? *share : 0;
    }
    h->host->gauge_set(h->host, name, (double)sum);
    if (value == 0) {
        free(mu_map_remove(&part->gauges, name));
    } else {
        uint64_t *own = PLUG_NEW(uint64_t);
        *own = value;
        free(mu_map_put(&part->gauges, name, own));
    }
}

/* ---- closing ---- */

static void on_part_closed(void *arg)
{
    struct hap *h = arg;
    if (--h->closing_count > 0 || !h->is_closing) {
        return;
    }
    mu_cb cb = h->closed_cb;
    void *cb_arg = h->closed_arg;
    free(h->gateway_dir);
    free(h);
    if (cb != NULL) {
        cb(cb_arg);
    }
}

static void close_part(struct hap_part *part, bool must_end, mu_cb cb)
{
    mu_map_foreach_safe (e, &part->gauges) {
        on_part_gauge(part, e->key, 0);
    }
    mu_map_release(&part->gauges);
    part->owner->closing_count += 2;
    hap_roles_close(mu_steal(&part->roles), on_part_closed, part->owner);
    hap_process_close(mu_steal(&part->process), must_end, cb, part->owner);
}

void hap_close(struct hap *h, bool must_end, mu_cb closed_cb, void *arg)
{
    h->is_closing = true;
    h->closed_cb = closed_cb;
    h->closed_arg = arg;
    h->host->timer_cancel(h->host, h->step_timer);
    for (struct hap_part *p = NULL; (p = next_part(h, p)) != NULL;) {
        close_part(p, must_end, on_part_closed);
    }
    h->closing_count++;
    (void)h->host->timer_start(h->host, 0, on_part_closed, h); /* never cancelled */
}

static void on_gateway_ended(void *arg)
{
    const struct hap *h = arg;
    /* It has copies of the keys. If this fails, the next agent tries again. */
    (void)plug_tree_remove(AT_FDCWD, h->gateway_dir, NULL, NULL);
    on_part_closed(arg);
}

/* An earlier agent's HAProxy would keep its ports and an outdated table for ever. */
static void end_unwanted_haproxy(struct hap *h, const char *dir, mu_cb cb)
{
    const struct trf_program_spec spec = {.name = HAP_PROGRAM, .dir = dir};
    h->closing_count++;
    trf_program_close(trf_program_open(h->host, &spec), true, cb, h);
}

/* ---- the gateway's move ---- */

static void on_joint_closed(void *arg)
{
    struct hap *h = arg;
    if (!h->is_closing) {
        hap_process_begin(h->parts[PART_MAIN].process);
    }
    on_part_closed(h);
}

static void on_step_due(void *arg)
{
    struct hap *h = arg;
    struct hap_part *gateway = &h->parts[PART_GATEWAY], *joint = &h->parts[PART_JOINT];
    h->step_timer = NULL;
    if (!gateway->is_active) {
        gateway->is_active = true;
        hap_process_set_giver(gateway->process, joint->process);
        hap_process_begin(gateway->process);
        return;
    }
    h->host->log(h->host, MU_INFO, "the gateway has moved to a HAProxy of its own", NULL);
    hap_process_set_giver(gateway->process, NULL);
    hap_process_retract_problems(joint->process);
    hap_roles_retract(joint->roles);
    h->parts[PART_MAIN].is_active = true;
    close_part(joint, false, on_joint_closed);
}

static void on_part_settled(void *arg)
{
    const struct hap_part *part = arg;
    struct hap *h = part->owner;
    size_t awaited = h->parts[PART_GATEWAY].is_active ? PART_GATEWAY : PART_JOINT;
    if (h->parts[PART_JOINT].process != NULL && part == &h->parts[awaited] &&
        h->step_timer == NULL) {
        h->step_timer = h->host->timer_start(h->host, 0, on_step_due, h);
    }
}

/* ---- the owner's calls ---- */

bool hap_runs(const char *dir)
{
    mu_auto_free char *gateway_dir = plug_format("%s/" HAP_GATEWAY_DIR, dir);
    return trf_program_runs(dir, HAP_PROGRAM) ||
           trf_program_runs(gateway_dir, HAP_PROGRAM);
}

bool hap_kill_strays(const char *dir)
{
    mu_auto_free char *gateway_dir = plug_format("%s/" HAP_GATEWAY_DIR, dir);
    bool has_killed = trf_program_kill_strays(dir, HAP_PROGRAM);
    return trf_program_kill_strays(gateway_dir, HAP_PROGRAM) || has_killed;
}

static int open_part(struct hap *h,
                     size_t index,
                     const struct hap_options *options,
                     enum hap_place place,
                     struct mu_error *err)
{
    static const struct hap_process_events events = {
        on_part_applied, on_part_connections, on_part_problem, on_part_gauge,
        on_part_settled, on_part_requests,    on_part_mute};
    struct hap_part *part = &h->parts[index];
    part->owner = h;
    int rc =
        hap_process_open(h->host, options, place, &events, part, &part->process, err);
    if (rc == 0) {
        part->roles = hap_roles_open(h->host, part->process, on_part_requests, part);
    }
    return rc;
}

int hap_open(const struct mu_host *host,
             const struct hap_options *options,
             const struct hap_events *events,
             void *arg,
             struct hap **out,
             struct mu_error *err)
{
    struct hap *h = PLUG_NEW(struct hap);
    *h = (struct hap){.host = host,
                      .events = *events,
                      .arg = arg,
                      .gateway_dir = plug_format("%s/" HAP_GATEWAY_DIR, options->dir)};
    bool has_inner = options->program != NULL && options->inner_ip != NULL;
    bool is_gateway = options->program != NULL && options->gateway_ip != NULL;
    bool runs_apart = trf_program_runs(h->gateway_dir, HAP_PROGRAM);
    bool is_apart = is_gateway && (has_inner || runs_apart);
    bool has_main = has_inner || (is_gateway && !is_apart);
    bool must_move =
        is_apart && !runs_apart && trf_program_runs(options->dir, HAP_PROGRAM);
    struct hap_options first = *options, second = *options;
    first.gateway_ip = is_apart ? NULL : options->gateway_ip;
    first.inner_port = second.inner_port = has_inner ? options->inner_port : 0;
    second.inner_ip = NULL;
    second.dir = h->gateway_dir;
    int rc = has_main ? open_part(h, PART_MAIN, &first, HAP_MAIN, err) : 0;
    if (rc == 0 && is_apart) {
        rc = open_part(h, PART_GATEWAY, &second, has_main ? HAP_BESIDE_MAIN : HAP_APART,
                       err);
    }
    if (rc == 0 && must_move) {
        rc = open_part(h, PART_JOINT, options, HAP_MAIN, err);
    }
    if (rc < 0) {
        hap_close(h, false, NULL, NULL);
        return rc;
    }
    for (struct hap_part *p = NULL; (p = next_part(h, p)) != NULL;) {
        p->is_active = must_move == (p == &h->parts[PART_JOINT]);
    }
    if (!has_main) {
        end_unwanted_haproxy(h, options->dir, on_part_closed);
    }
    if (!is_apart && access(h->gateway_dir, F_OK) == 0) {
        end_unwanted_haproxy(h, h->gateway_dir, on_gateway_ended);
    }
    if (options->gateway_ip == NULL) {
        mu_auto_free char *keys = plug_format("%s/../" HAP_KEYS_DIR, options->dir);
        (void)plug_tree_remove(AT_FDCWD, keys, NULL, NULL); /* or the next agent does */
    }
    *out = h;
    return 0;
}

void hap_begin(struct hap *h)
{
    for (struct hap_part *p = NULL; (p = next_part(h, p)) != NULL;) {
        if (p->is_active) {
            hap_process_begin(p->process);
        }
    }
}

void hap_service_changed(struct hap *h,
                         const struct svc_service *before,
                         const struct svc_service *after,
                         const char *address)
{
    for (struct hap_part *p = NULL; (p = next_part(h, p)) != NULL;) {
        hap_process_service_changed(p->process, before, after, address);
        hap_roles_wake(p->roles);
    }
}

void hap_instance_changed(struct hap *h,
                          const struct svc_instance *before,
                          const struct svc_instance *after)
{
    for (struct hap_part *p = NULL; (p = next_part(h, p)) != NULL;) {
        hap_process_instance_changed(p->process, before, after);
    }
}

void hap_node_changed(struct hap *h,
                      const struct svc_node *before,
                      const struct svc_node *after)
{
    for (struct hap_part *p = NULL; (p = next_part(h, p)) != NULL;) {
        hap_process_node_changed(p->process, before, after);
    }
}

void hap_set_path(struct hap *h, const char *agent_id, bool is_poor)
{
    for (struct hap_part *p = NULL; (p = next_part(h, p)) != NULL;) {
        hap_process_set_path(p->process, agent_id, is_poor);
    }
}

void hap_keepers_changed(struct hap *h)
{
    for (struct hap_part *p = NULL; (p = next_part(h, p)) != NULL;) {
        hap_process_keepers_changed(p->process);
    }
}

void hap_mark(struct hap *h, uint64_t mark)
{
    for (struct hap_part *p = NULL; (p = next_part(h, p)) != NULL;) {
        hap_process_mark(p->process, mark);
    }
}

void hap_report_again(struct hap *h)
{
    for (struct hap_part *p = NULL; (p = next_part(h, p)) != NULL;) {
        hap_process_report_again(p->process);
        hap_roles_report_again(p->roles);
    }
}
