/* The registry on a log that several masters replicate. See
 * plugins/registry/replicated_log/README.md, and README.md for the other files.
 *
 * This file contains the plugin's descriptor and its instance, which opens and closes the
 * logs. If a second process uses the same work_dir, it cannot open a store, because the
 * journal is locked. */
#include <muster/back_ends.h>
#include <muster/buf.h>
#include <muster/kind/registry.h>
#include <muster/plugin.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "health.h"
#include "interfaces/seats.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "log.h"
#include "log_paths.h"
#include "log_tool/inspect.h"
#include "masters/outgoing.h"
#include "masters/zk_members.h"
#include "paxos/types.h"
#include "space.h"
#include "zk/flags.h"

#define REOPEN_MS 5000u
#define TELL_AGAIN_MS 30000u
#define PEERS_MAX 64u
#define OTHER_LOGS_MAX 8u

struct name {
    char *text;
    /* The log could not be opened, and this was logged at told_ms. */
    bool is_out;
    uint64_t told_ms;
    /* The log could not be written. Requests of other masters do not open the log again
     * until on_reopen() has run. Otherwise the log would be read again and again while
     * the disk is full. */
    bool is_resting;
};

struct rlog {
    const struct mu_host *host;
    struct rlog_log *logs;
    uint32_t quorum;
    bool is_replicated;
    /* The masters' addresses, from the flag or from ZooKeeper. */
    char **peers;
    size_t peer_count;
    const char *zk_url; /* the flag --zk; NULL: it is not set */
    const char *zk_tls, *zk_sasl;
    uint64_t zk_timeout_ms;
    struct rlog_membership *membership;
    struct rlog_space *space;
    bool is_space_closed;
    struct mu_timer *reopen;
    struct name *names; /* the logs that must be open */
    size_t name_count, name_cap;
    bool is_stopping;
    struct mu_timer *stop_turn;
    mu_cb stopped_cb;
    void *stopped_arg;
};

static const struct mu_flag rlog_flags[] = {
    {.name = "quorum",
     .type = MU_FLAG_INT,
     .bits = MU_FLAG_GLOBAL_NAME,
     .default_text = "1",
     .help = "How many replicas must store a change before it is committed: a majority "
             "of the masters, such as 2 of 3 or 3 of 5. To add masters, restart the "
             "existing masters with the new quorum, then start the new masters."},
    {.name = "log_peers",
     .type = MU_FLAG_LIST,
     .bits = MU_FLAG_GLOBAL_NAME,
     .value_name = "HOST:PORT,...",
     .help = "The masters that keep the log. The list may include this master. Without "
             "this flag, the masters find each other through --zk."},
    {.name = "zk",
     .type = MU_FLAG_STRING,
     .bits = MU_FLAG_GLOBAL_NAME | MU_FLAG_SECRET,
     .value_name = "URL",
     .help = "ZooKeeper servers and path: zk://host:port,.../path."},
    {.name = "zk_session_timeout",
     .type = MU_FLAG_DURATION,
     .bits = MU_FLAG_GLOBAL_NAME,
     .default_text = "10secs",
     .help = "Time after which ZooKeeper considers an unresponsive master dead."},
    ZKS_SECURITY_FLAGS,
    {0},
};

/* ---- closing ---- */

static struct name *find_name(const struct rlog *p, const char *text)
{
    for (size_t i = 0; i < p->name_count; i++) {
        if (strcmp(p->names[i].text, text) == 0) {
            return &p->names[i];
        }
    }
    return NULL;
}

static void on_gone(struct rlog_log *log)
{
    struct rlog *p = log->owner;
    struct name *name = find_name(p, log->name);
    if (name != NULL) {
        name->is_resting = log->driver.status < 0;
    }
    PLUG_UNLINK(&p->logs, log);
}

static void on_log_failed(struct rlog_log *log)
{
    struct rlog *p = log->owner;
    rlog_space_failed(p->space, log->driver.status);
}

static void on_stop_turn(void *arg)
{
    struct rlog *p = arg;
    p->stop_turn = NULL;
    p->stopped_cb(p->stopped_arg);
}

static void maybe_stopped(void *owner)
{
    struct rlog *p = owner;
    if (p->is_stopping && p->logs == NULL && p->membership == NULL &&
        p->is_space_closed && p->stop_turn == NULL) {
        /* This may run inside rlog_stop(), and stopped_cb must not be called inside that
         * function. */
        p->stop_turn = p->host->timer_start(p->host, 0, on_stop_turn, p);
    }
}

/* ---- logs ---- */

static void remember_name(struct rlog *p, const char *name)
{
    if (find_name(p, name) != NULL) {
        return;
    }
    p->names = plug_grow(p->names, p->name_count, &p->name_cap, sizeof(*p->names));
    p->names[p->name_count++] = (struct name){.text = plug_strdup(name)};
}

static struct rlog_log *make_log(struct rlog *p, const char *name)
{
    struct rlog_log *log = plug_alloc(sizeof(*log));
    log->name = plug_strdup(name);
    log->quorum = p->quorum;
    log->is_replicated = p->is_replicated;
    log->failed_cb = on_log_failed;
    log->gone_cb = on_gone;
    log->end_cb = maybe_stopped;
    log->owner = p;
    return log;
}

static bool is_missing(const struct rlog *p, const char *name)
{
    char *path = rlog_paths_path(p->host->work_dir(p->host), name);
    bool is_missing = access(path, F_OK) < 0 && errno == ENOENT;
    free(path);
    return is_missing;
}

static int find_or_open(struct rlog *p,
                        const char *name,
                        struct rlog_log **out,
                        struct mu_error *err)
{
    for (struct rlog_log *log = p->logs; log != NULL; log = log->next) {
        if (strcmp(log->name, name) != 0) {
            continue;
        }
        if (log->driver.is_closing) {
            return mu_fail(err, -EBUSY, "registry replicated_log: '%s' is being closed",
                           name);
        }
        if (log->driver.status < 0) {
            return mu_fail(err, log->driver.status, "%s", log->driver.error.text);
        }
        *out = log;
        return 0;
    }
    if (find_name(p, name) != NULL && !p->is_replicated && is_missing(p, name)) {
        /* Do not create an empty log here: it would look like a cluster without apps. A
         * replicated log may be created again, because it gets its contents from the
         * other masters. */
        return mu_fail(
            err, MU_E_UNAVAILABLE,
            "registry replicated_log: the log '%s' was deleted from '%s' while "
            "this master ran: put it back, or start the master again to begin "
            "without it",
            name, p->host->work_dir(p->host));
    }
    struct rlog_log *log = make_log(p, name);
    int rc = rlog_log_open(log, p->host, err);
    rlog_space_failed(p->space, rc);
    /* If the journal was open, the log is still closing. In that case the log stays in
     * the list until on_gone(). */
    if (rc < 0 && !log->driver.is_closing) {
        rlog_log_destroy(log);
        return rc;
    }
    log->next = p->logs;
    p->logs = log;
    if (rc == 0) {
        remember_name(p, name);
        rlog_driver_set_peers(&log->driver, (const char *const *)p->peers, p->peer_count);
        *out = log;
    }
    return rc;
}

static int rlog_open(void *instance,
                     const char *name,
                     const struct mu_registry_events *events,
                     void *arg,
                     struct mu_registry_store **out,
                     struct mu_error *err)
{
    struct rlog *p = instance;
    if (p->is_stopping) {
        return mu_fail(err, -ECANCELED, "registry replicated_log: stopping");
    }
    int rc = rlog_paths_check_name(name, err);
    if (rc < 0) {
        return rc;
    }
    struct rlog_log *log = NULL;
    rc = find_or_open(p, name, &log, err);
    if (rc == 0) {
        *out = rlog_store_create(log, events, arg);
    }
    return rc;
}

/* ---- other masters ---- */

static bool is_of_the_core(const char *name)
{
    return strcmp(name, "master") == 0 || strcmp(name, "apps") == 0;
}

/* Another master has requested this log. Return true if this master may create it. A
 * standby master gets its replicas in this way. The number of logs with unknown names is
 * limited, because any client that can reach the port could fill the disk with such
 * logs. */
static bool may_make(const struct rlog *p, const char *name)
{
    size_t others = 0;
    for (size_t i = 0; i < p->name_count; i++) {
        others += !is_of_the_core(p->names[i].text);
    }
    return find_name(p, name) != NULL || is_of_the_core(name) || others < OTHER_LOGS_MAX;
}

/* Another master requests the stream of this master's replica. */
static void
on_link(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct rlog *p = arg;
    struct rlog_log *log = NULL;
    struct mu_error err;
    int rc = p->is_stopping ? mu_fail(&err, -ECANCELED, "stopping")
                            : rlog_paths_check_name(req->params[0], &err);
    if (rc == 0 && !may_make(p, req->params[0])) {
        rc = mu_fail(&err, -ENOENT,
                     "this master has no such log, and it creates no more logs");
    }
    const struct name *name = find_name(p, req->params[0]);
    if (rc == 0 && name != NULL && name->is_resting) {
        rc = mu_fail(&err, -EAGAIN,
                     "this log could not be written, this master will try again");
    }
    if (rc == 0) {
        rc = find_or_open(p, req->params[0], &log, &err);
    }
    if (log == NULL || log->driver.links == NULL) {
        const char *text = rc < 0 ? err.text : "this log is not replicated";
        /* The other master tries again after a short pause (incoming.c). */
        p->host->http_reply(x, 503, NULL, 0, text, strlen(text));
        return;
    }
    rlog_outgoing_accept(log->driver.links, x);
}

static void set_peers(void *arg, const char *const *addresses, size_t count)
{
    struct rlog *p = arg;
    for (size_t i = 0; i < p->peer_count; i++) {
        free(p->peers[i]);
    }
    free(p->peers);
    p->peers = plug_alloc((count + 1) * sizeof(*p->peers));
    p->peer_count = count;
    for (size_t i = 0; i < count; i++) {
        p->peers[i] = plug_strdup(addresses[i]);
    }
    for (struct rlog_log *log = p->logs; log != NULL; log = log->next) {
        rlog_driver_set_peers(&log->driver, (const char *const *)p->peers, p->peer_count);
    }
}

/* Log an error when a replica becomes unusable, and repeat it every 30 seconds. Also log
 * when the replica works again. */
static void tell_use(struct rlog *p, struct name *n, const char *error)
{
    uint64_t now_ms = p->host->now_ms(p->host);
    if (error == NULL && n->is_out) {
        p->host->log(p->host, MU_INFO, "this master's replica of a log is in use again",
                     "log=%s", n->text);
    } else if (error != NULL && (!n->is_out || now_ms - n->told_ms >= TELL_AGAIN_MS)) {
        p->host->log(p->host, MU_ERROR, "this master's replica of a log is out of use",
                     "log=%s error=%s", n->text, error);
        n->told_ms = now_ms;
    }
    n->is_out = error != NULL;
}

/* Open all logs that are not open. A standby's replica must vote although no store is
 * open here. A replica that was closed because its disk was full must vote again when
 * there is free space. */
static void on_reopen(void *arg)
{
    struct rlog *p = arg;
    p->reopen = p->host->timer_start(p->host, REOPEN_MS, on_reopen, p);
    for (struct rlog_log *log = p->logs; log != NULL; log = log->next) {
        rlog_log_check_quorum(log, p->peer_count);
    }
    for (size_t i = 0; i < p->name_count; i++) {
        struct rlog_log *log = NULL;
        struct mu_error err;
        p->names[i].is_resting = false;
        int rc = find_or_open(p, p->names[i].text, &log, &err);
        /* A log that is just being closed is opened again in the next round. */
        if (rc != -EBUSY) {
            tell_use(p, &p->names[i], rc < 0 ? err.text : NULL);
        }
    }
}

static void take_name(void *arg, const char *name)
{
    remember_name(arg, name);
}

/* ---- life ---- */

static bool
check_peers(struct rlog *p, const struct mu_flags *values, struct mu_error *err)
{
    const char *const *addresses = NULL;
    size_t count = mu_flags_list(values, "log_peers", &addresses);
    if (count > PEERS_MAX) {
        (void)mu_fail(err, MU_E_INVALID, "--log_peers has more than %u masters",
                      PEERS_MAX);
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        const char *colon = strrchr(addresses[i], ':');
        if (colon == NULL || colon == addresses[i] || colon[1] == '\0' ||
            strspn(colon + 1, "0123456789") != strlen(colon + 1) ||
            strlen(addresses[i]) >= PAXOS_ADDRESS_MAX) {
            (void)mu_fail(err, MU_E_INVALID,
                          "--log_peers: '%s' is not of the form HOST:PORT", addresses[i]);
            return false;
        }
        /* Refuse duplicates, because rlog_log_check_quorum() uses the number of addresses
         * as the number of masters. */
        for (size_t k = 0; k < i; k++) {
            if (strcmp(addresses[i], addresses[k]) == 0) {
                (void)mu_fail(err, MU_E_INVALID,
                              "--log_peers names '%s' twice: name each master once",
                              addresses[i]);
                return false;
            }
        }
    }
    set_peers(p, addresses, count);
    return true;
}

static void rlog_destroy(void *instance)
{
    struct rlog *p = instance;
    set_peers(p, NULL, 0);
    free(p->peers);
    for (size_t i = 0; i < p->name_count; i++) {
        free(p->names[i].text);
    }
    free(p->names);
    rlog_space_destroy(p->space);
    free(p);
}

static bool check_zk_security(const struct rlog *p, struct mu_error *err)
{
    struct zks_url url = {0};
    int rc = zks_flags_secure(&url, p->zk_tls, p->zk_sasl, err);
    if (rc == 0 && p->zk_url == NULL && (url.tls != NULL || url.sasl_mechanism != NULL)) {
        rc = mu_fail(err, MU_E_INVALID, "--zk_tls and --zk_sasl need the flag --zk");
    }
    zks_url_release(&url);
    return rc == 0;
}

static int rlog_create(const struct mu_host *host,
                       const struct mu_flags *values,
                       void **out_instance,
                       struct mu_error *err)
{
    int64_t quorum = mu_flags_int(values, "quorum");
    /* The 2Q-1 members must fit into struct paxos_members. */
    if (quorum < 1 || quorum > PAXOS_MEMBERS_MAX / 2 + 1) {
        return mu_fail(
            err, MU_E_INVALID,
            "--quorum of %lld: it is 1 for one master, 2 for three, 3 for five, "
            "up to %u",
            (long long)quorum, PAXOS_MEMBERS_MAX / 2 + 1);
    }
    if (host->work_dir(host) == NULL) {
        return mu_fail(err, MU_E_INVALID,
                       "--registry=replicated_log needs --work_dir for its files");
    }
    struct rlog *p = plug_alloc(sizeof(*p));
    p->host = host;
    p->space = rlog_space_create(host, &p->peers, &p->peer_count);
    p->quorum = (uint32_t)quorum;
    p->zk_url = mu_flags_string(values, "zk");
    p->zk_timeout_ms = mu_flags_duration_ms(values, "zk_session_timeout");
    p->zk_tls = mu_flags_string(values, "zk_tls");
    p->zk_sasl = mu_flags_string(values, "zk_sasl");
    if (!check_peers(p, values, err) || !check_zk_security(p, err)) {
        rlog_destroy(p);
        return MU_E_INVALID;
    }
    p->is_replicated = quorum > 1;
    if (p->is_replicated && p->peer_count == 0 && p->zk_url == NULL) {
        rlog_destroy(p);
        return mu_fail(err, MU_E_INVALID,
                       "--quorum=%lld is for %lld masters, and nothing says where the "
                       "others are: give --zk=zk://HOST:PORT,.../PATH, or "
                       "--log_peers=HOST:PORT,...",
                       (long long)quorum, 2 * (long long)quorum - 1);
    }
    *out_instance = p;
    return 0;
}

/* Register this master in ZooKeeper, and watch the others. A master with --quorum=1 does
 * this, too, so that it notices a second master. Two such masters would each have a
 * separate log. */
static int watch_members(struct rlog *p, struct mu_error *err)
{
    const struct rlog_membership_config cfg = {.host = p->host,
                                               .url = p->zk_url,
                                               .tls = p->zk_tls,
                                               .sasl = p->zk_sasl,
                                               .timeout_ms = p->zk_timeout_ms,
                                               .quorum = p->quorum,
                                               .changed = set_peers,
                                               .arg = p};
    return p->peer_count == 0 && p->zk_url != NULL
               ? rlog_membership_create(&cfg, &p->membership, err)
               : 0;
}

static int start_replicated(struct rlog *p, struct mu_error *err)
{
    const struct mu_http_route route = {
        .struct_size = sizeof(route),
        .action = MU_ACTION_REGISTER_MASTERS,
        .listener = "master",
        .method = "GET",
        .pattern = "/api/v1/log/{name}",
        .handler = on_link,
        .arg = p,
    };
    int rc = p->host->http_serve(p->host, &route, err);
    rc = rc < 0 ? rc : rlog_space_serve(p->space, err);
    if (rc < 0) {
        return rc;
    }
    /* on_reopen() opens these logs. Without this, a standby would not vote after a
     * restart until another master asks for its logs. */
    return rlog_paths_names(p->host->work_dir(p->host), take_name, p, err);
}

static int rlog_start(void *instance, struct mu_error *err)
{
    struct rlog *p = instance;
    /* The directory must exist before start_replicated() lists its files. */
    int rc = rlog_paths_prepare(p->host, err);
    if (rc == 0 && p->is_replicated) {
        rc = start_replicated(p, err);
    }
    if (rc == 0) {
        rc = watch_members(p, err);
    }
    /* Start the timers last, because they must not fire if the start has failed. */
    if (rc == 0) {
        rlog_space_start(p->space);
    }
    if (rc == 0 && p->is_replicated) {
        p->reopen = p->host->timer_start(p->host, 0, on_reopen, p);
    }
    return rc;
}

static void on_membership_closed(void *arg)
{
    struct rlog *p = arg;
    p->membership = NULL;
    maybe_stopped(p);
}

static void on_space_closed(void *arg)
{
    struct rlog *p = arg;
    p->is_space_closed = true;
    maybe_stopped(p);
}

static void rlog_stop(void *instance, mu_cb stopped_cb, void *arg)
{
    struct rlog *p = instance;
    p->is_stopping = true;
    p->stopped_cb = stopped_cb;
    p->stopped_arg = arg;
    p->host->timer_cancel(p->host, p->reopen);
    p->reopen = NULL;
    rlog_space_close(p->space, on_space_closed, p);
    if (p->membership != NULL) {
        rlog_membership_close(p->membership, on_membership_closed, p);
    }
    struct rlog_log *next;
    for (struct rlog_log *log = p->logs; log != NULL; log = next) {
        next = log->next;
        rlog_log_stop(log);
    }
    maybe_stopped(p);
}

/* ---- what an operator sees ---- */

static const struct rlog_log *find_log(const struct rlog *p, const char *name)
{
    const struct rlog_log *log = p->logs;
    while (log != NULL && (log->driver.is_closing || strcmp(log->name, name) != 0)) {
        log = log->next;
    }
    return log;
}

static void rlog_explain(void *instance, const char *name, struct mu_buf *out)
{
    const struct rlog *p = instance;
    const struct rlog_log *log = find_log(p, name);
    if (log != NULL && !rlog_log_explain_rival(log, out)) {
        rlog_health_explain(&log->driver, out);
    }
    /* All logs share the disk, so only one of them mentions it. */
    if (strcmp(name, "master") == 0 || find_name(p, "master") == NULL) {
        rlog_space_explain_all(p->space, out);
    }
}

static void rlog_explain_space(void *instance, struct mu_buf *out)
{
    const struct rlog *p = instance;
    rlog_space_explain_own(p->space, out);
}

static void rlog_describe(void *instance, const char *name, struct mu_jw *w)
{
    const struct rlog *p = instance;
    const struct rlog_log *log = find_log(p, name);
    if (log != NULL) {
        rlog_health_describe(&log->driver, w);
    }
}

static const struct mu_registry_ops rlog_ops = {
    .struct_size = sizeof(struct mu_registry_ops),
    .open = rlog_open,
    .recover = rlog_store_recover,
    .commit = rlog_store_commit,
    .close = rlog_store_close,
    .inspect = rlog_inspect,
    .explain = rlog_explain,
    .describe = rlog_describe,
    .rival_epoch = rlog_store_rival_epoch,
    .explain_space = rlog_explain_space,
    .search = rlog_search,
    .next = rlog_store_next,
    .salvage = rlog_salvage,
};

/* Return what is wrong between the number of masters and their election, or NULL. */
static const char *election_mistake(const struct mu_flags *values,
                                    const struct mu_setup *setup)
{
    /* The masters can share a replicated log only if all of them use the right quorum.
     * Only the user knows how many masters there are, so --quorum is required. */
    if (setup->has_shared_election) {
        return mu_flags_is_set(values, "quorum")
                   ? NULL
                   : "registry replicated_log with an election between masters needs "
                     "--quorum: 1 for one master alone, 2 for three, 3 for five (or use "
                     "a --registry that keeps the state on a server, which needs none)";
    }
    if (mu_flags_int(values, "quorum") > 1) {
        return "--quorum above 1 is for several masters, but they have no election, "
               "so each of them would lead and depose the others. --log_peers only "
               "says where the replicas are. Give all masters "
               "--zk=zk://HOST:PORT,.../PATH, and do not use --election=in_memory";
    }
    const char *const *peers = NULL;
    if (mu_flags_list(values, "log_peers", &peers) > 1) {
        return "--log_peers names several masters, but they have no election, so "
               "each of them would lead. Give all masters "
               "--zk=zk://HOST:PORT,.../PATH and the right --quorum";
    }
    return NULL;
}

static void rlog_check_flags(const struct mu_flags *values,
                             const struct mu_setup *setup,
                             struct mu_buf *errors)
{
    const char *mistake = election_mistake(values, setup);
    if (mistake != NULL) {
        (void)mu_buf_printf(errors, "%s\n", mistake);
    }
    if (!setup->has_work_dir && setup->is_master) {
        (void)mu_buf_puts(errors,
                          "--work_dir needed for replicated log based registry\n");
    } else if (!setup->has_work_dir) {
        (void)mu_buf_puts(errors, "muster scheduler needs a place for its apps: "
                                  "--zk=zk://HOST:PORT,.../marathon, or --work_dir=DIR "
                                  "if it runs on one host only\n");
    }
}

static bool is_shared(void *instance, struct mu_buf *remedy)
{
    const struct rlog *p = instance;
    /* A master with seats changes its quorum by itself when another master joins. */
    if (p->is_replicated || plug_seats_find(p->host) != NULL) {
        return true;
    }
    (void)mu_buf_puts(remedy, "run three masters with --quorum=2 in place of --quorum=1");
    return false;
}

/* No name_place: each master has its own replica, and only addresses name the others. */
static const struct mu_sharing_calls sharing_calls = {
    .struct_size = sizeof(sharing_calls), .is_shared = is_shared};
static const struct mu_interface offers[] = {{MU_SHARING_INTERFACE, &sharing_calls}, {0}};

MU_PLUGIN_DEFINE(registry_replicated_log) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_REGISTRY,
    .name = "replicated_log",
    .version = MU_PLUGIN_VERSION,
    .summary = "keeps the state of the cluster in a log that a quorum of masters stores",
    .flags = rlog_flags,
    .ops = &rlog_ops,
    .create = rlog_create,
    .start = rlog_start,
    .stop = rlog_stop,
    .destroy = rlog_destroy,
    .interfaces = offers,
    .check_flags = rlog_check_flags,
};
