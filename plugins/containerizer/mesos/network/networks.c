/* Each network is a small state machine. A callback stores its result and calls step(),
 * which decides what comes next. */
#include "networks.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config_dir.h"
#include "containers/sandbox_file.h"
#include "containers/task_network.h"
#include "directory.h"
#include "interfaces/transit.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "kit/list.h"
#include "resolvers.h"
#include "tool.h"

enum {
    RETRY_MS = 60000,
    LOOK_AGAIN_MS = 1000,
    NETWORKS_MAX = 100000,
    RESOLVERS_MAX = 64 * 1024
};

enum state {
    IS_PREPARING,  /* a worker reads the configuration and creates the directory */
    IS_WAITING,    /* the private network: for a missing plugin, or for the address */
    IS_ADDING,     /* the plugins create the network, one after the other */
    IS_CONNECTING, /* the private network takes the link over */
    IS_FINISHING,  /* a worker writes the files for /etc and the record */
    IS_UP,
    IS_DELETING, /* the plugins remove the network, in the opposite order */
    IS_REMOVING, /* a worker removes the directory */
    IS_STUCK,    /* a plugin could not remove the network; a timer tries again */
    IS_GONE,
    STATES,
};

static const unsigned moves[STATES] = {
    [IS_PREPARING] = 1u << IS_WAITING | 1u << IS_ADDING | 1u << IS_REMOVING,
    [IS_WAITING] = 1u << IS_PREPARING | 1u << IS_REMOVING,
    [IS_ADDING] = 1u << IS_CONNECTING | 1u << IS_FINISHING | 1u << IS_DELETING,
    [IS_CONNECTING] = 1u << IS_FINISHING | 1u << IS_DELETING,
    [IS_FINISHING] = 1u << IS_UP | 1u << IS_DELETING,
    [IS_UP] = 1u << IS_DELETING | 1u << IS_REMOVING,
    [IS_DELETING] = 1u << IS_REMOVING | 1u << IS_STUCK,
    [IS_REMOVING] = 1u << IS_PREPARING | 1u << IS_GONE | 1u << IS_STUCK,
    [IS_STUCK] = 1u << IS_DELETING | 1u << IS_REMOVING,
};

/* A caller that waits: for the network (joined_cb), or for its end (left_cb). */
struct waiter {
    struct waiter *next;
    nat_joined_cb joined_cb;
    mu_cb left_cb;
    void *arg;
};

/* Calls one CNI plugin: ADD or DEL, as the specification of CNI describes it. Call these
 * functions on the loop thread only. */

struct nat_plugin_call;

/* A request for one network. Everything in it lives longer than the call. */
struct nat_plugin_order {
    struct nat_record *record; /* receives the result of an ADD */
    const char *id;            /* of the container, for the plugin */
    const char *dir;           /* of the network */
    bool is_removing;
};

/* On success, code is 0. Otherwise err says which plugin has failed, and why. */
typedef void (*nat_plugin_cb)(void *arg, int code, const struct mu_error *err);

static struct nat_plugin_call *plugin_call(struct nat_instance *n,
                                           const struct nat_plugin_order *order,
                                           size_t plugin,
                                           nat_plugin_cb cb,
                                           void *arg);

/* Plugins that ask a DHCP server need the most time. */
enum { TIME_S = 20 };

struct nat_plugin_call {
    struct nat_instance *n;
    struct nat_plugin_order order;
    size_t plugin;
    nat_plugin_cb cb;
    void *arg;
    struct nat_tool *tool;
    struct mu_timer *timer;
    bool timed_out;
};

/* Turn the output of a failed plugin into one line. */
static int explain(const struct nat_plugin_call *p,
                   int status,
                   const char *output,
                   struct mu_error *err)
{
    const struct nat_record *r = p->order.record;
    if (p->timed_out) {
        status = mu_fail(err, -ETIMEDOUT, "no answer within %d seconds", TIME_S);
    } else if (!nat_record_reason(output, err)) {
        char line[200];
        nat_tool_reason(output, line, sizeof(line));
        (void)mu_fail(err, status, "%s", line);
    }
    return mu_wrap(err, status, "'%s', plugin '%s'", nat_record_file(r),
                   nat_record_type(r, p->plugin));
}

static void on_ended(void *arg, int status, const char *output)
{
    struct nat_plugin_call *p = arg;
    const struct mu_host *h = p->n->host;
    struct mu_error err = {0};
    struct mu_error bad;
    h->timer_cancel(h, p->timer);
    if (status == 0 && !p->order.is_removing) {
        status = nat_record_take(p->order.record, output, &bad);
        output = bad.text;
    }
    if (status < 0) {
        status = explain(p, status, output, &err);
    }
    p->cb(p->arg, status, &err);
    free(p);
}

static void on_timer(void *arg)
{
    struct nat_plugin_call *p = arg;
    p->timer = NULL;
    p->timed_out = true;
    nat_tool_kill(p->tool);
}

/* cb runs exactly once, never inside this call. A plugin that does not answer in time is
 * killed. */
static struct nat_plugin_call *plugin_call(struct nat_instance *n,
                                           const struct nat_plugin_order *order,
                                           size_t plugin,
                                           nat_plugin_cb cb,
                                           void *arg)
{
    struct nat_plugin_call *p = PLUG_NEW(struct nat_plugin_call);
    const struct nat_record *r = order->record;
    const char *type = nat_record_type(r, plugin);
    char *program = nat_plugin_find(nat_record_path(r), type);
    char *input = nat_record_input(r, plugin, order->is_removing);
    char *ns = plug_format("%s/ns", order->dir);
    struct mu_pairs env = {0};
    mu_pairs_set(&env, "CNI_COMMAND", order->is_removing ? "DEL" : "ADD");
    mu_pairs_set(&env, "CNI_CONTAINERID", order->id);
    /* After a reboot of the host there is no namespace. In that case, CNI allows an empty
     * string. */
    mu_pairs_set(&env, "CNI_NETNS", nat_namespace_is_there(ns) ? ns : "");
    mu_pairs_set(&env, "CNI_IFNAME", "eth0");
    mu_pairs_set(&env, "CNI_PATH", nat_record_path(r));
    const char *const argv[] = {program != NULL ? program : type, NULL};
    const struct nat_tool_ask ask = {
        .dir = "/", .argv = argv, .env = &env, .input = input};
    *p = (struct nat_plugin_call){
        .n = n, .order = *order, .plugin = plugin, .cb = cb, .arg = arg};
    p->tool = nat_tool_start(n, &ask, on_ended, p);
    p->timer = n->host->timer_start(n->host, TIME_S * 1000, on_timer, p);
    mu_pairs_release(&env);
    free(ns);
    free(input);
    free(program);
    return p;
}

/* End the plugin. cb follows soon. */
static void plugin_cancel(struct nat_plugin_call *p)
{
    nat_tool_kill(p->tool);
}

struct nat_network {
    struct nat_network *next;
    struct nat_networks *s;
    enum state state;
    char *key, *dir, *name, *hostname, *resolvers;
    struct mu_port_mappings ports;
    struct nat_record *record; /* NULL: no plugin has run */
    char address[NAT_ADDRESS_SIZE];
    bool has_resolver;
    /* NULL unless this is the private network. The worker in IS_PREPARING sets the next
     * two members. */
    struct mu_task_info *private_task;
    bool has_own_config;
    const char *found_lacking, *lacking; /* a plugin; the second is for the loop */
    /* The worker in IS_PREPARING raises the guard, and the end of IS_ADDING releases it.
     */
    const struct plug_transit_calls *transit; /* NULL: this agent lacks the interface */
    void *transit_instance;
    bool holds_guard;
    struct mu_error guard_err; /* its code is 0 if the host is guarded */
    size_t members;
    struct waiter *joins, *leaves;
    size_t plugin; /* index of the running plugin */
    struct nat_plugin_call *call;
    struct mu_timer *timer;
    /* `code` and `err` say why the network could not be created. left_code and left_err
     * say why it could not be removed. Only the first failure of each kind is kept. */
    int code, left_code;
    struct mu_error err, left_err;
    /* The result of the job or plugin that has ended. */
    int job_code;
    struct mu_error job_err;
};

struct nat_networks {
    struct nat_instance *n;
    struct nat_network *list;
    char *root;
    const struct mu_network_calls *private_calls; /* NULL: not used yet, or missing */
    void *private_instance;
};

static void step(struct nat_network *w);

static void move_to(struct nat_network *w, enum state next)
{
    if ((moves[w->state] & (1u << next)) == 0) {
        fprintf(stderr, "container network: no move from %d to %d\n", (int)w->state,
                (int)next);
        abort();
    }
    w->state = next;
    if (w->holds_guard && next != IS_ADDING) {
        w->holds_guard = false;
        w->transit->end(w->transit_instance);
    }
}

static void network_free(struct nat_network *w)
{
    nat_record_free(w->record);
    mu_port_mappings_release(&w->ports);
    mu_task_info_unref(w->private_task);
    free(w->key);
    free(w->dir);
    free(w->name);
    free(w->hostname);
    free(w->resolvers);
    /* When the agent stops, these callers get no answer. */
    while (w->joins != NULL) {
        struct waiter *next = w->joins->next;
        free(w->joins);
        w->joins = next;
    }
    free(w);
}

static struct nat_network *find(const struct nat_networks *s, const char *key)
{
    struct nat_network *w = s->list;
    while (w != NULL && strcmp(w->key, key) != 0) {
        w = w->next;
    }
    return w;
}

static struct nat_network *add(struct nat_networks *s, const char *key)
{
    struct nat_network *w = PLUG_NEW(struct nat_network);
    w->next = s->list;
    w->s = s;
    w->key = plug_strdup(key);
    w->dir = plug_format("%s/%s", s->root, key);
    s->list = w;
    return w;
}

/* ---- jobs on worker threads ---- */

static void guard_host(struct nat_network *w)
{
    const struct plug_transit_cause cause = {.is_private = w->private_task != NULL,
                                             .bridge = nat_record_host_bridge(w->record)};
    w->guard_err = (struct mu_error){0};
    if (w->transit == NULL) {
        (void)mu_fail(&w->guard_err, MU_E_UNSUPPORTED,
                      "the agent's --api lacks 'traffic'. Add it");
        return;
    }
    w->holds_guard = true;
    int rc = w->transit->begin(&cause, &w->guard_err);
    /* The operator's own networks also work without nftables, and get a warning. */
    if (rc < 0 && cause.is_private) {
        w->job_code = mu_fail(&w->job_err, rc,
                              "the host would route for other machines, because %s",
                              w->guard_err.text);
    }
}

static void prepare(void *arg)
{
    struct nat_network *w = arg;
    const struct mu_flags *flags = w->s->n->values;
    const char *config = mu_flags_string(flags, "network_cni_config_dir");
    const char *path = mu_flags_string(flags, "network_cni_plugins_dir");
    w->job_code = 0;
    if (w->private_task == NULL) {
        w->job_code =
            nat_config_find(config, path, w->name, &w->ports, &w->record, &w->job_err);
    } else if (w->record == NULL) { /* this job runs again when the address is known */
        w->has_own_config = nat_config_exists(config, w->name);
        w->found_lacking = nat_plugin_lacking(path, w->ports.count > 0);
        return;
    } else {
        nat_record_set_path(w->record, path);
    }
    if (w->job_code == 0) {
        w->job_code = nat_net_dir_make(w->dir, w->record, &w->job_err);
    }
    if (w->job_code == 0) {
        guard_host(w);
    }
}

static void finish(void *arg)
{
    struct nat_network *w = arg;
    const char *flag = mu_flags_string(w->s->n->values, "default_container_dns");
    struct mu_buf text;
    mu_buf_init(&text, RESOLVERS_MAX);
    const char *of_task = nat_record_is_host_bridge(w->record) ? w->resolvers : NULL;
    if (w->private_task != NULL) {
        flag = NULL; /* no other server knows the names of this network */
        of_task = w->resolvers != NULL ? w->resolvers
                                       : "nameserver " PLUG_LOOPBACK_RESOLVER "\n";
    }
    w->has_resolver = nat_record_resolvers(w->record, &text) ||
                      nat_resolvers_write(flag, w->name, of_task, &text);
    /* On other kinds of networks, a router may assign an address later. */
    if ((w->private_task != NULL || nat_record_is_host_bridge(w->record)) &&
        !nat_record_has_ipv6(w->record)) {
        nat_net_dir_disable_ipv6(w->dir);
    }
    w->job_code = nat_net_dir_finish(w->dir, w->record, w->hostname, mu_buf_str(&text),
                                     &w->job_err);
    mu_buf_release(&text);
}

static void remove_dir(void *arg)
{
    struct nat_network *w = arg;
    w->job_code = nat_net_dir_remove(w->dir, &w->job_err);
}

static void on_job_done(void *arg)
{
    struct nat_network *w = arg;
    if (!w->s->n->is_stopping) {
        step(w);
    }
}

static void begin_job(struct nat_network *w, mu_cb work)
{
    plug_jobs_work(&w->s->n->jobs, work, on_job_done, w);
}

/* ---- plugins ---- */

static void on_plugin_ended(void *arg, int code, const struct mu_error *err)
{
    struct nat_network *w = arg;
    w->call = NULL;
    w->job_code = code;
    w->job_err = *err;
    on_job_done(w);
}

static void run_plugin(struct nat_network *w)
{
    const struct nat_plugin_order order = {.record = w->record,
                                           .id = w->key,
                                           .dir = w->dir,
                                           .is_removing = w->state == IS_DELETING};
    w->call = plugin_call(w->s->n, &order, w->plugin, on_plugin_ended, w);
}

/* ---- answers ---- */

static void answer_joins(struct nat_network *w, int code, const char *text)
{
    struct waiter *at = w->joins;
    /* Count all new members first. Otherwise, a member that leaves inside its callback
     * would seem to be the last member, and the network would be removed. */
    for (const struct waiter *j = at; code == 0 && j != NULL; j = j->next) {
        w->members++;
    }
    w->joins = NULL;
    while (at != NULL) {
        struct waiter *next = at->next;
        at->joined_cb(at->arg, code, text, code == 0 ? w : NULL);
        free(at);
        at = next;
    }
}

static void answer_leaves(struct nat_network *w)
{
    struct waiter *at = w->leaves;
    w->leaves = NULL;
    while (at != NULL) {
        struct waiter *next = at->next;
        if (at->left_cb != NULL) {
            at->left_cb(at->arg);
        }
        free(at);
        at = next;
    }
}

/* ---- the machine ---- */

static bool is_wanted(const struct nat_network *w)
{
    return w->members > 0 || w->joins != NULL;
}

static void begin_delete(struct nat_network *w)
{
    move_to(w, IS_DELETING);
    w->left_code = 0;
    /* Run DEL for all plugins, even for those whose ADD may not have run. The CNI
     * specification requires that this does no harm. */
    w->plugin = nat_record_count(w->record) - 1;
    run_plugin(w);
}

static void begin_remove(struct nat_network *w)
{
    move_to(w, IS_REMOVING);
    begin_job(w, remove_dir);
}

static void begin_end(struct nat_network *w)
{
    if (w->record != NULL) {
        begin_delete(w);
    } else {
        begin_remove(w); /* no plugin has run */
    }
}

static void on_retry(void *arg)
{
    struct nat_network *w = arg;
    w->timer = NULL;
    w->code = w->left_code = 0;
    begin_end(w);
}

/* Something of the network is left on the host. Answer all waiters, and retry later. */
static void get_stuck(struct nat_network *w)
{
    const struct mu_host *h = w->s->n->host;
    const struct mu_error *why = w->code < 0 ? &w->err : &w->left_err;
    h->log(h, MU_WARN, "a container network cannot be removed", "dir=%s error=%s", w->dir,
           w->left_err.text);
    move_to(w, IS_STUCK);
    w->timer = h->timer_start(h, RETRY_MS, on_retry, w);
    answer_joins(w, why->code, why->text);
    answer_leaves(w);
}

/* ---- the private network ---- */

static void on_private_answer(void *arg, int status, const char *text)
{
    struct nat_network *w = arg;
    w->job_code = status < 0 ? mu_fail(&w->job_err, status, "%s", text) : 0;
    on_job_done(w);
}

static void
on_leased(void *arg, int status, const char *text, const struct mu_network_lease *lease)
{
    struct nat_network *w = arg;
    if (status == 0) {
        w->record = nat_record_make_private(lease, &w->ports);
    }
    on_private_answer(w, status, text);
}

static void on_look_again(void *arg)
{
    struct nat_network *w = arg;
    w->timer = NULL;
    on_private_answer(w, 0, "");
}

static void stop_waiting(struct nat_network *w)
{
    w->s->n->host->timer_cancel(w->s->n->host, mu_steal(&w->timer));
    if (w->s->private_calls != NULL) {
        w->s->private_calls->cancel(w->s->private_instance, w);
    }
}

static void on_waited(struct nat_network *w)
{
    if (w->code < 0 || !is_wanted(w)) {
        begin_remove(w);
    } else {
        move_to(w, IS_PREPARING);
        begin_job(w, prepare);
    }
}

static void begin_waiting(struct nat_network *w)
{
    struct nat_networks *s = w->s;
    const struct mu_host *h = s->n->host;
    s->private_calls = h->find_interface(h, MU_NETWORK_INTERFACE, &s->private_instance);
    w->lacking = w->has_own_config ? NULL : w->found_lacking;
    move_to(w, IS_WAITING);
    if (w->has_own_config) {
        w->code = plug_yield_to_own_network(h, w->private_task, "CNI", &w->err);
        mu_task_info_unref(mu_steal(&w->private_task));
        on_waited(w);
    } else if (s->private_calls == NULL) {
        w->code = mu_fail(&w->err, MU_E_UNSUPPORTED, PLUG_LACKS_NETWORK);
        on_waited(w);
    } else if (w->lacking != NULL) {
        w->timer = h->timer_start(h, LOOK_AGAIN_MS, on_look_again, w);
    } else {
        s->private_calls->lease(s->private_instance, w->key, w->private_task, on_leased,
                                w);
    }
}

int nat_network_progress(const struct nat_networks *s,
                         const char *key,
                         uint64_t *out_mark,
                         struct mu_buf *text)
{
    const struct nat_network *w = find(s, key);
    if (w != NULL && w->lacking != NULL) {
        (void)mu_buf_printf(text,
                            "waiting for the CNI plugin '%s', which is not in '%s'. "
                            "Install the package containernetworking-plugins",
                            w->lacking,
                            mu_flags_string(s->n->values, "network_cni_plugins_dir"));
        *out_mark = plug_mark_of(text);
        return 0;
    }
    return plug_network_progress(s->n->host, key, out_mark, text);
}

/* ---- all kinds of networks ---- */

static void on_prepared(struct nat_network *w)
{
    if (w->code < 0 || !is_wanted(w)) {
        begin_remove(w); /* no plugin has run */
        return;
    }
    if (w->record == NULL) {
        begin_waiting(w);
        return;
    }
    move_to(w, IS_ADDING);
    w->plugin = 0;
    run_plugin(w);
}

static void on_added(struct nat_network *w)
{
    if (w->code < 0 || !is_wanted(w)) {
        begin_delete(w);
    } else if (w->plugin + 1 < nat_record_count(w->record)) {
        w->plugin++;
        run_plugin(w);
    } else if (w->private_task != NULL && w->state == IS_ADDING) {
        mu_auto_free char *ns = plug_format("%s/ns", w->dir);
        move_to(w, IS_CONNECTING);
        w->s->private_calls->connect(w->s->private_instance, w->key, ns,
                                     on_private_answer, w);
    } else {
        move_to(w, IS_FINISHING);
        begin_job(w, finish);
    }
}

/* The container starts all the same, because it may need neither names nor the ports. */
static void warn_of_gaps(const struct nat_network *w)
{
    const struct mu_host *h = w->s->n->host;
    if (w->guard_err.code < 0) {
        h->log(h, MU_WARN,
               "a CNI plugin may have made this host a router for other machines",
               "network=%s reason=%s", w->name, w->guard_err.text);
    }
    if (!w->has_resolver) {
        h->log(h, MU_WARN,
               "a container can reach no name server of the host: set "
               "--default_container_dns",
               "network=%s container=%s", w->name, w->key);
    }
    if (w->resolvers != NULL && w->private_task == NULL &&
        !nat_record_is_host_bridge(w->record)) {
        h->log(h, MU_WARN,
               "a container cannot find services by name, because its network is no "
               "bridge with this host as its gateway",
               "network=%s container=%s", w->name, w->key);
    }
    if (w->ports.count > 0 && !nat_record_forwards_ports(w->record)) {
        h->log(h, MU_WARN,
               "no plugin of the network forwards host ports: install the CNI plugin "
               "portmap",
               "network=%s container=%s", w->name, w->key);
    }
}

static void on_finished(struct nat_network *w)
{
    if (w->code < 0 || !is_wanted(w)) {
        begin_delete(w);
        return;
    }
    move_to(w, IS_UP);
    warn_of_gaps(w);
    nat_record_address(w->record, w->address);
    answer_joins(w, 0, "");
}

static void on_deleted(struct nat_network *w)
{
    if (w->plugin > 0) {
        w->plugin--;
        run_plugin(w);
    } else if (w->left_code < 0) {
        get_stuck(w);
    } else {
        begin_remove(w);
    }
}

static void on_removed(struct nat_network *w)
{
    if (w->left_code < 0) {
        get_stuck(w);
        return;
    }
    nat_record_free(w->record);
    w->record = NULL;
    if (w->code == 0 && w->joins != NULL) {
        /* New callers asked to join while the network was being removed, so create the
         * network again. */
        move_to(w, IS_PREPARING);
        begin_job(w, prepare);
        answer_leaves(w);
        return;
    }
    move_to(w, IS_GONE);
    PLUG_UNLINK(&w->s->list, w);
    answer_joins(w, w->code, w->err.text);
    answer_leaves(w);
    network_free(w);
}

static void keep_failure(struct nat_network *w)
{
    bool is_ending = w->state == IS_DELETING || w->state == IS_REMOVING;
    int *code = is_ending ? &w->left_code : &w->code;
    /* If no container wants the network any more, nat_network_cancel() may have killed
     * the plugin. Ignore that failure, so that it is not reported to the next caller. */
    bool matters = is_ending || is_wanted(w);
    if (w->job_code < 0 && *code == 0 && matters) {
        *code = w->job_code;
        *(is_ending ? &w->left_err : &w->err) = w->job_err;
    }
}

/* A job or a plugin has ended. */
static void step(struct nat_network *w)
{
    keep_failure(w);
    switch (w->state) {
    case IS_PREPARING:
        on_prepared(w);
        break;
    case IS_WAITING:
        on_waited(w);
        break;
    case IS_ADDING:
    case IS_CONNECTING:
        on_added(w);
        break;
    case IS_FINISHING:
        on_finished(w);
        break;
    case IS_DELETING:
        on_deleted(w);
        break;
    case IS_REMOVING:
        on_removed(w);
        break;
    case IS_UP:
    case IS_STUCK:
    case IS_GONE:
    case STATES:
        break; /* nothing runs in these states */
    }
}

/* ---- members ---- */

/* Answer the callers that asked to join an existing network. */
static void on_join_later(void *arg)
{
    struct nat_network *w = arg;
    if (w->state == IS_UP && !w->s->n->is_stopping) {
        answer_joins(w, 0, "");
    }
}

void nat_network_join(struct nat_networks *s,
                      const struct nat_network_ask *ask,
                      nat_joined_cb cb,
                      void *arg)
{
    struct nat_network *w = find(s, ask->key);
    struct waiter *j = PLUG_NEW(struct waiter);
    bool is_new = w == NULL;
    if (is_new) {
        w = add(s, ask->key);
    }
    *j = (struct waiter){.next = w->joins, .joined_cb = cb, .arg = arg};
    w->joins = j;
    if (w->name == NULL) { /* new, or loaded after a restart */
        const struct mu_host *h = s->n->host;
        w->transit = h->find_interface(h, PLUG_TRANSIT_INTERFACE, &w->transit_instance);
        w->name = plug_strdup(ask->name);
        w->hostname = plug_strdup(ask->hostname != NULL ? ask->hostname : ask->key);
        w->resolvers = plug_strdup(ask->resolvers);
        mu_port_mappings_copy(&w->ports, ask->ports);
        w->private_task =
            ask->private_task != NULL ? mu_task_info_ref(ask->private_task) : NULL;
    }
    if (is_new) {
        begin_job(w, prepare);
    } else if (w->state == IS_UP) {
        plug_jobs_later(&s->n->jobs, on_join_later, w);
    } else if (w->state == IS_STUCK) {
        s->n->host->timer_cancel(s->n->host, w->timer);
        on_retry(w);
    }
}

static void add_leave(struct nat_network *w, mu_cb cb, void *arg)
{
    struct waiter *l = PLUG_NEW(struct waiter);
    *l = (struct waiter){.next = w->leaves, .left_cb = cb, .arg = arg};
    w->leaves = l;
}

bool nat_network_cancel(struct nat_networks *s, const void *join_arg, mu_cb cb, void *arg)
{
    for (struct nat_network *w = s->list; w != NULL; w = w->next) {
        struct waiter **at = &w->joins;
        while (*at != NULL && (*at)->arg != join_arg) {
            at = &(*at)->next;
        }
        struct waiter *j = *at;
        if (j == NULL) {
            continue;
        }
        *at = j->next;
        free(j);
        if (is_wanted(w)) {
            return false;
        }
        add_leave(w, cb, arg);
        if (w->state == IS_UP) {
            begin_delete(w);
        } else if (w->state == IS_ADDING) {
            plugin_cancel(w->call);
        } else if (w->state == IS_WAITING || w->state == IS_CONNECTING) {
            stop_waiting(w);
            on_private_answer(w, 0, "");
        }
        return true;
    }
    return false;
}

bool nat_network_leave(struct nat_network *w, mu_cb cb, void *arg)
{
    w->members--;
    if (is_wanted(w)) {
        return false;
    }
    add_leave(w, cb, arg);
    begin_delete(w);
    return true;
}

const char *nat_network_address(const struct nat_network *w)
{
    return w->address;
}

const char *nat_network_gateway(const struct nat_network *w)
{
    return w->record != NULL ? nat_record_gateway(w->record) : "";
}

const char *nat_network_dir(const struct nat_network *w)
{
    return w->dir;
}

/* ---- all networks ---- */

struct nat_networks *nat_networks_create(struct nat_instance *n)
{
    struct nat_networks *s = PLUG_NEW(struct nat_networks);
    const char *work_dir = n->host->work_dir(n->host);
    s->n = n;
    s->root = work_dir != NULL ? plug_format("%s/networks", work_dir) : NULL;
    return s;
}

void nat_networks_stop(struct nat_networks *s)
{
    if (s == NULL) {
        return;
    }
    for (struct nat_network *w = s->list; w != NULL; w = w->next) {
        stop_waiting(w);
    }
}

void nat_networks_destroy(struct nat_networks *s)
{
    if (s == NULL) {
        return;
    }
    while (s->list != NULL) {
        struct nat_network *next = s->list->next;
        /* The structs of the waiting containers are already freed, so each callback only
         * frees its own argument. */
        answer_leaves(s->list);
        network_free(s->list);
        s->list = next;
    }
    free(s->root);
    free(s);
}

void nat_networks_load(struct nat_networks *s)
{
    struct mu_strings names = {0};
    int fd = s->root == NULL ? -1 : open(s->root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return; /* there were no networks */
    }
    (void)plug_read_names(fd, NETWORKS_MAX, &names);
    close(fd);
    for (size_t i = 0; i < names.count; i++) {
        struct nat_network *w = add(s, names.v[i]);
        w->state = IS_UP;
        w->record = nat_net_dir_load(w->dir);
        if (w->record != NULL) {
            nat_record_address(w->record, w->address);
        }
    }
    mu_strings_release(&names);
}

struct nat_network *nat_network_rejoin(struct nat_networks *s, const char *key)
{
    struct nat_network *w = find(s, key);
    if (w == NULL || w->state != IS_UP || w->record == NULL) {
        return NULL;
    }
    w->members++;
    return w;
}

void nat_networks_sweep(struct nat_networks *s)
{
    for (struct nat_network *w = s->list; w != NULL; w = w->next) {
        if (w->state == IS_UP && !is_wanted(w)) {
            begin_end(w);
        }
    }
}
