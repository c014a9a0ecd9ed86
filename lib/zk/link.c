/* See link.h. This file has all workarounds for libzookeeper_mt. The place of each one
 * gives its reason, and a search for "Workaround" finds them. They were written for the
 * sources of version 3.8.0.
 *
 * Each session has its own handle of the library, with two threads: the I/O thread owns
 * the socket, and the completion thread calls our callbacks. zookeeper_init() and
 * zookeeper_close() block, so they run on a worker. A handle that is given up closes in
 * the background while the next one connects. */
#include "link.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <uv.h>

#include "kit/alloc.h"
#include "servers.h"

/* The pause before host names are looked up again, if none of them has an address. */
#define NAMES_MIN_MS 1000u
#define NAMES_MAX_MS 10000u
/* If some names have an address, a new session waits this long for the others. */
#define LATE_NAMES_MS 200u
/* The time limit for one server to open the session. A server that has just started may
 * lose the first frame, so the limit must not be long. */
#define ATTEMPT_MIN_MS 500u
#define ATTEMPT_MAX_MS 5000u
#define PAUSE_MAX_MS 1000u /* between two rounds through all servers */
/* How often a link without a connection looks at the library's attempt. */
#define LOOK_MS 50u
#define SECOND_LOOK_MS 50u /* see watch_server() */
#define DRAIN_MS 300u      /* see close_handle() */

/* Workaround: the library leaves a silent server only after two thirds of the session
 * timeout. That is too long here, because a leader's lease ends after three quarters of
 * the timeout, and renewing the lease at another server takes time. So the link leaves a
 * server that is silent for half of the timeout. The answers to the library's pings are
 * not visible, so the link sends its own ping when it has sent nothing for a quarter of
 * the timeout. Each *_PARTS constant is a divisor of the timeout. */
#define SILENCE_PARTS 2u
#define PING_PARTS 4u
#define HURRY_PARTS 4u /* see attempt_limit_ms() */
/* A master must notice sooner that the host of its ZooKeeper server is down. So the link
 * of a master is "eager": it sends pings more often. If a request has no answer for
 * DOUBT_MS, the link opens a second connection to the same server, the probe. The kernel
 * of a live host accepts the probe at once, even if the host is busy. If the probe is not
 * accepted within PROBE_MS, the link switches to another server. Agents must not probe.
 * While a server is stalled, the probes of hundreds of agents would fill its queue of new
 * connections. Further probes would time out, and the agents would leave a server that is
 * alive. */
#define EAGER_PING_PARTS 6u
#define DOUBT_MS 300u
#define PROBE_MS 400u

#define MISSED_MAX 4u        /* see watch_loop() */
#define THREAD_NAME_BYTES 16 /* the kernel's limit */

struct handle {
    /* These members do not change while the library's threads run. */
    struct zkl *link;
    struct mu_inbox *inbox;
    char name[THREAD_NAME_BYTES]; /* of its threads */
    char *first_hosts;
    void *sasl_callbacks;
    struct handle *next; /* in `handles` */

    uv_mutex_t gate; /* guards this group; see send_guarded() */
    uv_cond_t changed;
    zhandle_t *zh;    /* NULL: not opened yet, or that has failed */
    uint64_t lines;   /* how many lines the library's threads have logged */
    size_t in_flight; /* calls whose completion has not run */
    char *next_hosts; /* see change_servers(); NULL: none */
    bool is_leaving;
    unsigned missed; /* see watch_loop() */
    uint64_t look_ms;
    char last_error[200];

    /* The loop thread. */
    /* Workaround: the library does not call all completions of a handle that is closed.
     * So the handle has a list of its calls, and frees the rest at its end. */
    struct zkc_list sent;
    uint64_t confirmed;  /* the value of `lines` for which the gate is open */
    uint64_t confirming; /* the value of `lines` when `confirmation` was sent */
    const struct zkc *confirmation;
    uint64_t servers_version;
    bool is_busy; /* a worker opens the handle, or watches the loop */
    bool has_credentials;
    int open_error; /* an errno code */
};

/* A message from the completion thread. */
struct news {
    struct mu_inbox_item item;
    struct zkc *call; /* NULL: this is an event */
    int type, state;
    struct zkl_session session;
    char path[];
};

struct probe {
    struct zkl *link;
    uv_tcp_t tcp;
    uv_connect_t connect;
};

struct zkl {
    const struct mu_host *host;
    const struct zks_url *url;
    uint64_t wanted_ms;
    const struct zkl_events *events;
    void *arg;
    struct zks_servers *servers;
    struct handle *handle; /* NULL: none */
    struct zkl_session session;
    /* Open calls. Those in `lost` are the oldest. They only wait for their callback. */
    struct zkc_list lost, unsent;
    bool is_up;
    bool is_eager;   /* the client is a master */
    bool is_seeking; /* a handle is due as soon as a server has an address */
    bool has_waited; /* for LATE_NAMES_MS */
    /* Opens a handle, or watches the attempt or the server, depending on the state. */
    struct mu_timer *timer;
    uint64_t names_ms;

    ino_t attempt;       /* identifies the socket of the attempt. 0: the library pauses */
    uint64_t attempt_ms; /* when the link first saw it */
    uint64_t hurry_until_ms;
    struct sockaddr_storage silent; /* the server that the link has left */

    uint64_t heard_ms, sent_ms;
    /* When the link sent the first request since the server's last answer. 0: none. */
    uint64_t asked_ms;
    bool is_doubted;              /* the server seems silent: see watch_server() */
    struct probe *probe;          /* NULL: none */
    struct mu_timer *probe_timer; /* the time limit of the probe */
    bool is_probe_doubted;        /* the probe is late: see on_probe_late() */
    bool is_probed;               /* the host of the server answers, or was left */

    size_t users; /* the servers, handles and probes that are not closed yet */
    mu_cb closed_cb;
    void *closed_arg;
};

static void seek(void *arg);
static void keep_alive(struct zkl *l);
static void watch_attempt(void *arg);

static uint64_t now_ms(const struct zkl *l)
{
    return l->host->now_ms(l->host);
}

static void stop_timer(struct zkl *l)
{
    l->host->timer_cancel(l->host, l->timer);
    l->timer = NULL;
}

static void set_timer(struct zkl *l, uint64_t delay_ms, mu_cb cb)
{
    stop_timer(l);
    l->timer = l->host->timer_start(l->host, delay_ms, cb, l);
}

static void user_ended(void *arg)
{
    struct zkl *l = arg;
    if (--l->users == 0) {
        mu_cb cb = l->closed_cb;
        void *cb_arg = l->closed_arg;
        free(l);
        cb(cb_arg);
    }
}

/* ---- the library's socket ---- */

/* Workaround: no function makes the library leave a server, and none that is safe with
 * threads returns its socket. The first member of a handle points to a zsock_t, which is
 * a public type. The I/O thread changes the number in it without a lock. */
__attribute__((no_sanitize("thread"))) static int socket_number(zhandle_t *zh)
{
    const volatile zsock_t *sock = *(zsock_t **)(void *)zh;
    return sock->sock;
}

/* Return a copy of the library's socket, or -1 if it has none. The I/O thread may close
 * the socket at any time, and the number may then mean another file. So check the number
 * again, and check that the socket leads to a ZooKeeper server. */
static int copy_socket(const struct handle *h, struct sockaddr_storage *out_peer)
{
    int number = socket_number(h->zh);
    int fd = number < 0 ? -1 : fcntl(number, F_DUPFD_CLOEXEC, 0);
    if (fd < 0) {
        return -1;
    }
    /* Unlike getpeername(), SO_PEERNAME works while the socket connects. It refuses a
     * length that is greater than that of the address. */
    *out_peer = (struct sockaddr_storage){0};
    socklen_t len6 = sizeof(struct sockaddr_in6), len4 = sizeof(struct sockaddr_in);
    bool has_peer = getsockopt(fd, SOL_SOCKET, SO_PEERNAME, out_peer, &len6) == 0 ||
                    getsockopt(fd, SOL_SOCKET, SO_PEERNAME, out_peer, &len4) == 0;
    if (has_peer && socket_number(h->zh) == number &&
        zks_servers_have_port(h->link->servers, out_peer)) {
        return fd;
    }
    (void)close(fd); /* only a copy */
    return -1;
}

/* The library sees the end of its connection, and goes to the next server. */
static void cut_connection(const struct handle *h, struct sockaddr_storage *out_peer)
{
    int fd = copy_socket(h, out_peer);
    if (fd >= 0) {
        (void)shutdown(fd, SHUT_RDWR); /* fails if the connection has ended already */
        (void)close(fd);
    }
}

static void leave_server(struct zkl *l)
{
    cut_connection(l->handle, &l->silent);
}

/* Workaround: the library opens its socket and its pipe without close-on-exec, on threads
 * of its own. A program that inherits the socket could use the session and its
 * credentials. Setting the flag afterwards would leave a gap. So the child of each fork()
 * sets the flag on all descriptors but the standard ones. A caller that passes a
 * descriptor on purpose clears the flag later, as uv_spawn() and dup2() do. This does not
 * run for posix_spawn() and clone(), whose callers close all other descriptors. */
static void on_forked(void)
{
    const unsigned set_flag = 1u << 2; /* CLOSE_RANGE_CLOEXEC, since Linux 5.11 */
    int saved = errno;
    if (syscall(SYS_close_range, 3u, ~0u, set_flag) != 0) {
        /* The limit may be a billion, but the kernel gives out the lowest free number. */
        for (int fd = 3; fd < 65536; fd++) {
            (void)fcntl(fd, F_SETFD, FD_CLOEXEC);
        }
    }
    errno = saved;
}

/* ---- the library's log, on any thread ---- */

/* Workaround: the log callback gets no argument that names the handle. But the library's
 * threads inherit their name from the thread that opens the handle. Each plugin has its
 * own copy of these variables, and of the callback. */
static pthread_mutex_t handles_lock = PTHREAD_MUTEX_INITIALIZER;
static struct handle *handles;
static unsigned handle_count;
static _Thread_local struct handle *at_work; /* this worker opens or closes it */

static struct handle *handle_of_thread(void)
{
    char name[THREAD_NAME_BYTES] = "";
    (void)prctl(PR_GET_NAME, name); /* cannot fail */
    pthread_mutex_lock(&handles_lock);
    struct handle *h = handles;
    while (h != NULL && strcmp(h->name, name) != 0) {
        h = h->next;
    }
    pthread_mutex_unlock(&handles_lock);
    return h;
}

/* Workaround: zoo_set_servers() closes the socket without a lock, and leaves open
 * requests unanswered. It is safe only on the I/O thread, while there is no socket. That
 * is so when the library logs that it has tried all servers. */
static void change_servers(zhandle_t *zh, const char *hosts)
{
    /* The library ignores a new list that has the same length and contains all old
     * addresses, as A,B,C does after A,B,A. So set a list of one address first. */
    char *first = plug_copy(hosts, strcspn(hosts, ","));
    (void)zoo_set_servers(zh, first); /* after an error, the old list remains */
    (void)zoo_set_servers(zh, hosts);
    free(first);
}

static void on_log(const char *line)
{
    struct handle *h = at_work != NULL ? at_work : handle_of_thread();
    if (h == NULL) {
        return;
    }
    /* The line begins with the time and the thread: "...:ZOO_INFO@function@12: text". */
    const char *text = strstr(line, "ZOO_");
    text = text != NULL ? text : line;
    h->link->host->log(h->link->host, MU_DEBUG, "libzookeeper_mt", "line=%s", text);
    if (h == at_work) {
        return;
    }
    char *hosts = NULL;
    uv_mutex_lock(&h->gate);
    h->lines++;
    while (h->missed > MISSED_MAX && !h->is_leaving) {
        uv_cond_wait(&h->changed, &h->gate); /* see watch_loop() */
    }
    if (strncmp(text, "ZOO_ERROR", strlen("ZOO_ERROR")) == 0) {
        const char *blank = strchr(text, ' ');
        (void)snprintf(h->last_error, sizeof(h->last_error), "%s",
                       blank != NULL ? blank + 1 : text);
    } else if (strstr(text, "Delaying connection") != NULL) {
        hosts = h->next_hosts;
        h->next_hosts = NULL;
    } else if (h->is_leaving && strstr(text, "FIPS mode") != NULL) {
        /* A TLS handshake follows. See give_up_handle(). */
        (void)shutdown(socket_number(h->zh), SHUT_RDWR);
    }
    uv_mutex_unlock(&h->gate);
    if (hosts != NULL && hosts[0] != '\0') {
        change_servers(h->zh, hosts);
    }
    free(hosts);
}

/* These settings belong to the process. All plugins make the same ones. */
static void set_up_library(void)
{
    /* The gate needs the lines of the level INFO. DEBUG would log each request. */
    zoo_set_debug_level(ZOO_LOG_LEVEL_INFO);
    /* servers.c shuffles the addresses. If the library shuffled them too, it might return
     * first to the server that it has just lost. */
    zoo_deterministic_conn_order(1);
    (void)pthread_atfork(NULL, NULL, on_forked); /* fails only without memory */
#ifdef HAVE_OPENSSL_H
    /* Workaround: a handle with TLS gets its log callback only after its first lines,
     * which would go to stderr. A stream without functions discards them. */
    zoo_set_log_stream(fopencookie(NULL, "w", (cookie_io_functions_t){0}));
#endif
#ifdef HAVE_CYRUS_SASL_H
    (void)sasl_client_init(NULL); /* after an error, each authentication fails */
#endif
}

/* ---- the completion thread ---- */

static void on_event(zhandle_t *zh, int type, int state, const char *path, void *context)
{
    struct handle *h = context;
    size_t size = path != NULL ? strlen(path) + 1 : 1;
    struct news *n = plug_alloc(sizeof(*n) + size);
    n->type = type;
    n->state = state;
    memcpy(n->path, path != NULL ? path : "", size);
    /* The lock also makes this thread wait until open_handle() has set h->zh. */
    uv_mutex_lock(&h->gate);
    n->session = (struct zkl_session){*zoo_client_id(zh), zoo_recv_timeout(zh)};
    uv_mutex_unlock(&h->gate);
    h->link->host->inbox_post(h->inbox, &n->item);
}

static void on_complete(struct zkc *c)
{
    struct handle *h = c->sender;
    struct news *n = PLUG_NEW(struct news);
    n->call = c;
    uv_mutex_lock(&h->gate);
    if (--h->in_flight == 0 && h->is_leaving) {
        uv_cond_broadcast(&h->changed);
    }
    uv_mutex_unlock(&h->gate);
    h->link->host->inbox_post(h->inbox, &n->item);
}

/* ---- on a worker ---- */

static zhandle_t *init_library(struct handle *h)
{
    const struct zkl *l = h->link;
    int timeout_ms = (int)l->wanted_ms, flags = ZOO_NO_LOG_CLIENTENV;
#ifdef HAVE_OPENSSL_H
    if (l->url->tls != NULL) {
        /* Workaround: this function uses strtok(), and several plugins open their handles
         * at the same time. The lock of stderr is one that they all share. */
        flockfile(stderr);
        zhandle_t *zh = zookeeper_init_ssl(h->first_hosts, l->url->tls, on_event,
                                           timeout_ms, NULL, h, flags);
        funlockfile(stderr);
        if (zh != NULL) {
            zoo_set_log_callback(zh, on_log);
        }
        return zh;
    }
#endif
#ifdef HAVE_CYRUS_SASL_H
    if (l->url->sasl_mechanism != NULL) {
        /* ZooKeeper's servers use this name for DIGEST-MD5, whatever their host is. */
        const char *name = l->url->sasl_user != NULL ? "zk-sasl-md5" : NULL;
        h->sasl_callbacks = zoo_sasl_make_basic_callbacks(l->url->sasl_user, NULL,
                                                          l->url->sasl_password_file);
        zoo_sasl_params_t sasl = {"zookeeper", name, l->url->sasl_mechanism,
                                  h->sasl_callbacks};
        return zookeeper_init_sasl(h->first_hosts, on_event, timeout_ms, NULL, h, flags,
                                   on_log, &sasl);
    }
#endif
    return zookeeper_init2(h->first_hosts, on_event, timeout_ms, NULL, h, flags, on_log);
}

static void open_handle(void *arg)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    struct handle *h = arg;
    (void)pthread_once(&once, set_up_library);
    /* The library's threads inherit this mask, so signals stay with the main thread. That
     * includes SIGPIPE, which a write with TLS may raise. Only the signals of a crash
     * must reach their handler. */
    static const int crashes[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV};
    sigset_t blocked, before;
    (void)sigfillset(&blocked);
    for (size_t i = 0; i < PLUG_COUNT_OF(crashes); i++) {
        (void)sigdelset(&blocked, crashes[i]);
    }
    char own_name[THREAD_NAME_BYTES] = "";
    (void)pthread_sigmask(SIG_SETMASK, &blocked, &before);
    (void)prctl(PR_GET_NAME, own_name);
    (void)prctl(PR_SET_NAME, h->name);
    at_work = h;
    uv_mutex_lock(&h->gate);
    h->zh = init_library(h);
    h->open_error = errno;
    uv_mutex_unlock(&h->gate);
    if (h->zh != NULL) {
        /* Workaround: the library would call getaddrinfo() before each read and write. */
        (void)zoo_set_servers_resolution_delay(h->zh, -1);
    }
    at_work = NULL;
    (void)prctl(PR_SET_NAME, own_name);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
}

/* zookeeper_close() asks the server to end the session. Otherwise its ephemeral nodes
 * would stay until the session times out, and the next leader would have to wait. */
static void close_handle(void *arg)
{
    struct handle *h = arg;
    /* Workaround: the library closes the socket as soon as any answer arrives, and its
     * request to end the session may get lost. It also leaks the requests that are still
     * open. So wait a moment for their answers. */
    uv_mutex_lock(&h->gate);
    while (h->in_flight > 0 &&
           uv_cond_timedwait(&h->changed, &h->gate, DRAIN_MS * UINT64_C(1000000)) == 0) {
        continue;
    }
    uv_mutex_unlock(&h->gate);
    at_work = h;
    (void)zookeeper_close(h->zh); /* the handle is freed in any case */
    at_work = NULL;
}

/* Workaround: the library keeps the session alive even if the loop hangs. Such a master
 * would remain a candidate, and could be elected and block all others. So if the loop
 * shows no life for half of the timeout, this function cuts the connection. The I/O
 * thread logs that, and on_log() holds it until the loop is back. Counting short waits
 * ignores the time for which the whole process was stopped.
 *
 * This worker also closes the handle, because the loop may hang after giving it up. */
static void watch_loop(void *arg)
{
    struct handle *h = arg;
    struct sockaddr_storage server;
    uv_mutex_lock(&h->gate);
    while (!h->is_leaving) {
        bool is_late = uv_cond_timedwait(&h->changed, &h->gate, h->look_ms * 1000000) < 0;
        if (is_late && !h->is_leaving && ++h->missed > MISSED_MAX) {
            cut_connection(h, &server);
        }
    }
    uv_mutex_unlock(&h->gate);
    close_handle(h);
}

/* ---- the end of a handle ---- */

static void on_inbox_closed(void *arg)
{
    struct handle *h = arg;
    struct zkl *l = h->link;
    pthread_mutex_lock(&handles_lock);
    struct handle **at = &handles;
    while (*at != h) {
        at = &(*at)->next;
    }
    *at = h->next;
    pthread_mutex_unlock(&handles_lock);
    while (h->sent.first != NULL) {
        zkc_destroy(zkc_take_first(&h->sent));
    }
    uv_cond_destroy(&h->changed);
    uv_mutex_destroy(&h->gate);
    free(h->sasl_callbacks);
    free(h->first_hosts);
    free(h->next_hosts);
    free(h);
    user_ended(l);
}

static void on_handle_closed(void *arg)
{
    struct handle *h = arg;
    h->link->host->inbox_close(h->inbox, on_inbox_closed, h);
}

static void run_on_worker(struct handle *h, mu_cb work, mu_cb done)
{
    const struct mu_host *host = h->link->host;
    int rc = host->work(host, work, done, h);
    if (rc < 0) {
        /* The library aborts, too, if it cannot create its threads. */
        host->log(host, MU_ERROR, "no thread can be created for ZooKeeper", "error=%s",
                  mu_strerror(rc));
        abort();
    }
}

static void end_handle(struct handle *h)
{
    if (h->zh == NULL) {
        on_handle_closed(h);
    } else {
        run_on_worker(h, close_handle, on_handle_closed);
    }
}

/* Tell watch_loop() that the loop runs. Only masters have nodes that others wait for. */
static void show_life(struct zkl *l)
{
    struct handle *h = l->handle;
    uv_mutex_lock(&h->gate);
    if (h->missed > MISSED_MAX) {
        uv_cond_broadcast(&h->changed);
    }
    h->missed = 0;
    if (l->is_up) {
        h->look_ms = (uint64_t)l->session.timeout_ms / SILENCE_PARTS / MISSED_MAX + 1;
    }
    uv_mutex_unlock(&h->gate);
    if (l->is_eager && l->is_up && !h->is_busy) {
        h->is_busy = true;
        run_on_worker(h, watch_loop, on_handle_closed);
    }
}

static void on_probe_closed(uv_handle_t *tcp)
{
    struct probe *p = tcp->data;
    struct zkl *l = p->link;
    free(p);
    user_ended(l);
}

static void end_probe(struct zkl *l)
{
    l->host->timer_cancel(l->host, l->probe_timer);
    l->probe_timer = NULL;
    if (l->probe != NULL) {
        uv_close((uv_handle_t *)&l->probe->tcp, on_probe_closed);
        l->probe = NULL;
    }
}

/* The owner must get the answers of the sent calls before the library gives them. The
 * library still uses these calls, so new ones take their places. */
static void lose_calls(struct zkl *l)
{
    for (struct zkc *c = l->handle->sent.first; c != NULL; c = c->next) {
        if (c->cb != NULL) {
            zkc_append(&l->lost, zkc_create(ZKC_PING, NULL, 0, c->cb, c->arg));
            c->cb = NULL;
        }
    }
    while (l->unsent.first != NULL) {
        zkc_append(&l->lost, zkc_take_first(&l->unsent));
    }
}

static void give_up_handle(struct zkl *l)
{
    struct handle *h = l->handle;
    stop_timer(l);
    end_probe(l);
    l->is_seeking = false;
    if (h == NULL) {
        return;
    }
    lose_calls(l);
    uv_mutex_lock(&h->gate);
    h->is_leaving = true;
    uv_cond_broadcast(&h->changed);
    bool is_connecting = h->zh != NULL && zoo_state(h->zh) != ZOO_CONNECTED_STATE;
    if (l->url->tls != NULL && is_connecting) {
        /* Workaround: a TLS handshake has no time limit, and zookeeper_close() waits for
         * its end. */
        leave_server(l);
    }
    uv_mutex_unlock(&h->gate); /* from now on, watch_loop() may free h->zh */
    l->handle = NULL;
    l->is_up = false;
    if (!h->is_busy) {
        end_handle(h);
    }
}

/* ---- sending ---- */

/* The caller holds the gate. */
static bool send_call(struct zkl *l, struct zkc *c)
{
    struct handle *h = l->handle;
    c->on_complete = on_complete;
    c->sender = h;
    zkc_append(&h->sent, c);
    l->sent_ms = now_ms(l);
    l->asked_ms = l->asked_ms != 0 ? l->asked_ms : l->sent_ms;
    bool is_sent = zkc_send(c, h->zh) == ZOK;
    h->in_flight += is_sent;
    return is_sent;
}

/* Workaround, the gate: if a handle becomes unusable before or during zoo_amulti(), that
 * function frees uninitialised pointers. zoo_state() does not help, because the I/O
 * thread may change the state right after the check.
 *
 * The I/O thread makes a handle unusable only when a new connection is refused its
 * session or its credentials. Before that, it logs the loss of the old connection and the
 * start of the new one. on_log() takes the gate and counts the lines. So suppose that a
 * server has answered a ping, and that no line was logged since the ping was sent. Then
 * the present connection is past both refusals, and no other can begin while this thread
 * holds the gate. After any line, the calls wait until a new ping is answered.
 *
 * All calls pass the gate, not only transactions. So they stay in order, and a call never
 * reaches a connection of which the owner has not heard. */
static void send_guarded(struct zkl *l, bool needs_ping)
{
    struct handle *h = l->handle;
    bool was_asked = l->asked_ms != 0, is_fine = true;
    uv_mutex_lock(&h->gate);
    if (zoo_state(h->zh) == ZOO_CONNECTED_STATE) {
        bool is_open = h->confirmed == h->lines;
        while (is_open && is_fine && l->unsent.first != NULL) {
            is_fine = send_call(l, zkc_take_first(&l->unsent));
        }
        bool confirms = !is_open && h->confirmation == NULL;
        if (is_fine && (confirms || needs_ping)) {
            struct zkc *ping = zkc_create(ZKC_PING, NULL, 0, NULL, NULL);
            if (confirms) {
                h->confirmation = ping;
                h->confirming = h->lines;
            }
            is_fine = send_call(l, ping);
        }
    }
    uv_mutex_unlock(&h->gate);
    if (!is_fine) {
        /* The library has no memory. The event `down` answers the call. */
        leave_server(l);
    }
    if (!was_asked && l->asked_ms != 0) {
        keep_alive(l);
    }
}

void zkl_submit(struct zkl *l, struct zkc *c)
{
    /* Workaround: an invalid path takes zoo_amulti() into the same faulty branch. A ping
     * keeps the call's place in the order of the answers. */
    c->kind = zkc_has_valid_paths(c) ? c->kind : ZKC_PING;
    zkc_append(&l->unsent, c);
    if (l->is_up) {
        send_guarded(l, false);
    }
}

static void answer_lost(struct zkl *l, int rc)
{
    while (l->lost.first != NULL) {
        zkc_refuse_first(&l->lost, rc);
    }
}

void zkl_answer_all(struct zkl *l, int rc)
{
    if (l->handle != NULL) {
        lose_calls(l);
    }
    answer_lost(l, rc);
}

/* ---- watching the server ---- */

static void on_probe_connected(uv_connect_t *connect, int status)
{
    (void)status; /* a local error or a refusal does not mean that the host is lost */
    struct probe *p = connect->data;
    if (p == p->link->probe) {
        p->link->is_probed = true;
        end_probe(p->link);
    }
}

static void on_probe_late(void *arg)
{
    struct zkl *l = arg;
    l->probe_timer = NULL;
    if (!l->is_probe_doubted) {
        /* As in watch_server(): let the loop read the sockets first. */
        l->is_probe_doubted = true;
        l->probe_timer = l->host->timer_start(l->host, SECOND_LOOK_MS, on_probe_late, l);
        return;
    }
    l->host->log(l->host, MU_INFO, "the host of a ZooKeeper server does not answer",
                 "servers=%s", l->url->hosts);
    l->is_probed = true;
    end_probe(l);
    leave_server(l);
}

static void probe(struct zkl *l)
{
    struct sockaddr_storage address;
    int fd = copy_socket(l->handle, &address);
    if (fd < 0) {
        l->is_probed = true;
        return;
    }
    (void)close(fd);
    struct probe *p = l->probe = PLUG_NEW(struct probe);
    p->link = l;
    p->tcp.data = p->connect.data = p;
    l->users++;
    l->is_probe_doubted = false;
    l->probe_timer = l->host->timer_start(l->host, PROBE_MS, on_probe_late, l);
    (void)uv_tcp_init(l->host->loop(l->host), &p->tcp); /* it opens no socket yet */
    int rc = uv_tcp_connect(&p->connect, &p->tcp, (struct sockaddr *)&address,
                            on_probe_connected);
    if (rc < 0) {
        on_probe_connected(&p->connect, rc);
    }
}

static uint64_t ping_at_ms(const struct zkl *l)
{
    uint64_t parts = l->is_eager ? EAGER_PING_PARTS : PING_PARTS;
    return l->sent_ms + (uint64_t)l->session.timeout_ms / parts;
}

static uint64_t silent_at_ms(const struct zkl *l)
{
    return l->heard_ms + (uint64_t)l->session.timeout_ms / SILENCE_PARTS;
}

static bool needs_probe(const struct zkl *l)
{
    return l->is_eager && l->asked_ms != 0 && !l->is_probed && l->probe == NULL;
}

/* Leave the server if it was silent for too long. Send a ping if the link was idle,
 * because a live server always answers a ping. */
static void watch_server(void *arg)
{
    struct zkl *l = arg;
    l->timer = NULL;
    uint64_t now = now_ms(l);
    bool is_silent = now >= silent_at_ms(l);
    if (is_silent && l->is_doubted) {
        leave_server(l);
    }
    /* If this process was stopped for a while, the server's answer may already be in the
     * socket. So let the library read the socket first, and check again after
     * SECOND_LOOK_MS. */
    l->is_doubted = is_silent;
    if (needs_probe(l) && now >= l->asked_ms + DOUBT_MS) {
        probe(l);
    }
    if (now >= ping_at_ms(l)) {
        l->sent_ms = now;
        send_guarded(l, true);
    }
    keep_alive(l);
}

static void keep_alive(struct zkl *l)
{
    show_life(l);
    uint64_t now = now_ms(l), silent = silent_at_ms(l), ping = ping_at_ms(l);
    uint64_t at = l->is_doubted ? now + SECOND_LOOK_MS : silent < ping ? silent : ping;
    if (needs_probe(l) && l->asked_ms + DOUBT_MS < at) {
        at = l->asked_ms + DOUBT_MS;
    }
    set_timer(l, at > now ? at - now : 1, watch_server);
}

/* ---- watching an attempt to connect ---- */

static void hurry(struct zkl *l)
{
    l->hurry_until_ms = now_ms(l) + l->wanted_ms / HURRY_PARTS;
}

/* Try all servers within two thirds of the session timeout. A server that does not answer
 * must not use up the time in which the session can be resumed. */
static uint64_t attempt_limit_ms(struct zkl *l, const struct sockaddr_storage *server)
{
    size_t count = zks_servers_count(l->servers);
    uv_mutex_lock(&l->handle->gate);
    bool has_next_hosts = l->handle->next_hosts != NULL;
    uv_mutex_unlock(&l->handle->gate);
    /* The library may return to the silent server before it has tried the others. And it
     * takes new addresses only at the end of a round. */
    bool is_silent = count > 1 && memcmp(server, &l->silent, sizeof(*server)) == 0;
    if ((is_silent || has_next_hosts) && now_ms(l) < l->hurry_until_ms) {
        return LOOK_MS;
    }
    uint64_t ms = l->wanted_ms * 2 / 3 / count;
    return ms < ATTEMPT_MIN_MS   ? ATTEMPT_MIN_MS
           : ms > ATTEMPT_MAX_MS ? ATTEMPT_MAX_MS
                                 : ms;
}

/* Workaround: the library pauses for a 60th of the timeout after each round, which may be
 * many seconds. Any request wakes its I/O thread. */
static void end_pause(struct zkl *l)
{
    uv_mutex_lock(&l->handle->gate);
    (void)send_call(l, zkc_create(ZKC_PING, NULL, 0, NULL, NULL));
    uv_mutex_unlock(&l->handle->gate);
}

/* Workaround: the library gives one attempt two thirds of the timeout. */
static void watch_attempt(void *arg)
{
    struct zkl *l = arg;
    l->timer = NULL;
    if (zoo_state(l->handle->zh) == ZOO_AUTH_FAILED_STATE) {
        /* Workaround: the library has no event for a failure of SASL. */
        l->events->refused(l->arg, ZAUTHFAILED);
        return;
    }
    show_life(l);
    set_timer(l, LOOK_MS, watch_attempt);
    /* The addresses of the servers may have changed. */
    zks_servers_look_up(l->servers);
    struct sockaddr_storage server;
    struct stat file = {0};
    uint64_t now = now_ms(l);
    int fd = copy_socket(l->handle, &server);
    if (fd >= 0) {
        (void)fstat(fd, &file); /* cannot fail */
    }
    if (file.st_ino != l->attempt) {
        l->attempt = file.st_ino;
        l->attempt_ms = now;
    } else if (fd < 0 && now >= l->attempt_ms + PAUSE_MAX_MS) {
        l->attempt_ms = now;
        end_pause(l);
    } else if (fd >= 0 && now >= l->attempt_ms + attempt_limit_ms(l, &server) &&
               zoo_state(l->handle->zh) != ZOO_CONNECTED_STATE) {
        (void)shutdown(fd, SHUT_RDWR); /* fails if the attempt has ended already */
    }
    if (fd >= 0) {
        (void)close(fd);
    }
}

static void begin_attempts(struct zkl *l)
{
    l->attempt = 0;
    l->attempt_ms = now_ms(l);
    set_timer(l, 0, watch_attempt);
}

/* ---- news from the library ---- */

static void on_down(struct zkl *l)
{
    l->is_up = false;
    l->handle->confirmation = NULL;
    end_probe(l);
    hurry(l);
    begin_attempts(l);
    lose_calls(l);
    l->events->down(l->arg);
    /* It is unknown whether the servers have carried out these calls. */
    answer_lost(l, ZCONNECTIONLOSS);
}

static void on_up(struct zkl *l, const struct zkl_session *session)
{
    struct handle *h = l->handle;
    if (session->client.client_id == 0 || session->timeout_ms <= 0) {
        /* Workaround: the library takes any 41 bytes for a server's welcome. */
        l->events->refused(l->arg, ZSESSIONEXPIRED);
        return;
    }
    /* Workaround: zoo_add_auth() fails between two attempts to connect, so it must wait
     * for a connection. If it fails now, the next connection follows. The library then
     * sends the credentials first on each connection. */
    if (l->url->auth != NULL && !h->has_credentials) {
        h->has_credentials = zoo_add_auth(h->zh, "digest", l->url->auth,
                                          (int)strlen(l->url->auth), NULL, NULL) == ZOK;
        if (!h->has_credentials) {
            return;
        }
    }
    l->session = *session;
    l->is_up = true;
    l->heard_ms = l->sent_ms = now_ms(l);
    l->asked_ms = 0;
    l->names_ms = NAMES_MIN_MS;
    l->is_doubted = l->is_probed = false;
    l->silent = (struct sockaddr_storage){0};
    keep_alive(l);
    send_guarded(l, false);
    l->events->up(l->arg);
}

static void on_state(struct zkl *l, const struct news *n)
{
    const struct handle *h = l->handle;
    if (n->state == ZOO_EXPIRED_SESSION_STATE || n->state == ZOO_AUTH_FAILED_STATE) {
        l->events->refused(l->arg, n->state == ZOO_AUTH_FAILED_STATE ? ZAUTHFAILED
                                                                     : ZSESSIONEXPIRED);
        return;
    }
    /* Also before the state CONNECTED: if the library cannot wake its I/O thread, it ends
     * the connection without an event. */
    if (l->is_up) {
        on_down(l);
    }
    if (n->state == ZOO_CONNECTED_STATE && l->handle == h) {
        on_up(l, &n->session);
    }
}

static void on_answer(struct zkl *l, struct zkc *c)
{
    struct handle *h = l->handle;
    struct zks_answer a = c->answer;
    a.data = a.data != NULL ? a.data : "";
    bool is_heard = !zks_is_unknown(a.rc) && a.rc != ZAUTHFAILED;
    zkc_remove(&h->sent, c);
    if (is_heard) {
        l->heard_ms = now_ms(l);
        l->asked_ms = 0;
        l->is_probed = false;
        end_probe(l);
    }
    if (c == h->confirmation) {
        h->confirmation = NULL;
        if (a.rc == ZKS_NEEDS_SASL) {
            /* The server closes the connection next. Let the callers know why. */
            zkl_answer_all(l, a.rc);
        } else if (is_heard) {
            h->confirmed = h->confirming;
            send_guarded(l, false);
        }
    } else if (c->cb != NULL) {
        const struct zks_answer invalid = {.rc = ZBADARGUMENTS, .data = ""};
        c->cb(c->arg, c->kind == ZKC_PING ? &invalid : &a); /* see zkl_submit() */
    }
    zkc_destroy(c);
}

static void drop_news(void *arg, struct mu_inbox_item *item)
{
    (void)arg;
    free(item);
}

static void on_news(void *arg, struct mu_inbox_item *item)
{
    const struct handle *h = arg;
    const struct news *n = (struct news *)item;
    struct zkl *l = h->link;
    if (h != l->handle) {
        /* The handle was given up. It frees its calls at its end. */
    } else if (n->call != NULL) {
        on_answer(l, n->call);
    } else if (n->type == ZOO_SESSION_EVENT) {
        on_state(l, n);
    } else {
        l->events->changed(l->arg, n->type, n->path);
    }
    free(item);
}

/* ---- the start of a handle ---- */

/* Workaround: the library drops an address, even a loopback address, if the host has no
 * other address of that family (AI_ADDRCONFIG). Such an address must not count below. An
 * IPv4 address still works if it is written as IPv6. */
static bool is_accepted(const char *address)
{
    const struct addrinfo hints = {.ai_flags = AI_ADDRCONFIG | AI_NUMERICHOST};
    struct addrinfo *list = NULL;
    bool is_found = getaddrinfo(address, NULL, &hints, &list) == 0;
    uv_freeaddrinfo(list);
    return is_found;
}

/* Workaround: the library looks up names on its I/O thread, so a name server that does
 * not answer would end the session. It gets addresses instead.
 *
 * Workaround: after each failure the library advances twice in its list. It reaches all
 * servers only if their number is odd, so an even list gets its first address again. */
static char *format_hosts(struct zkl *l)
{
    size_t count;
    char *hosts = zks_servers_format(l->servers, is_accepted, &count);
    if (count == 0 || count % 2 == 1) {
        return hosts;
    }
    char *odd = plug_format("%s,%.*s", hosts, (int)strcspn(hosts, ","), hosts);
    free(hosts);
    return odd;
}

static void try_later(struct zkl *l, const char *error)
{
    l->host->log(
        l->host, MU_WARN, "no ZooKeeper server has a known address, trying again",
        "servers=%s error=%s retry_ms=%" PRIu64, l->url->hosts, error, l->names_ms);
    l->is_seeking = false;
    set_timer(l, l->names_ms, seek);
    l->names_ms = l->names_ms * 2 > NAMES_MAX_MS ? NAMES_MAX_MS : l->names_ms * 2;
}

static void on_opened(void *arg)
{
    struct handle *h = arg;
    struct zkl *l = h->link;
    h->is_busy = false;
    if (h != l->handle) {
        end_handle(h);
    } else if (h->zh == NULL) {
        const char *error =
            h->first_hosts[0] == '\0'
                ? "the servers have only IPv6 addresses, and this host has none"
                : mu_strerror(-h->open_error);
        give_up_handle(l);
        try_later(l, error);
    } else if (l->is_up) {
        show_life(l); /* on_up() could not start watch_loop() yet */
    } else {
        begin_attempts(l);
    }
}

static void begin_handle(struct zkl *l)
{
    struct handle *h = l->handle = PLUG_NEW(struct handle);
    h->link = l;
    h->inbox = l->host->inbox_open(l->host, on_news, drop_news, h);
    if (h->inbox == NULL || uv_mutex_init(&h->gate) < 0 ||
        uv_cond_init(&h->changed) < 0) {
        abort(); /* out of memory */
    }
    h->first_hosts = format_hosts(l);
    h->servers_version = zks_servers_version(l->servers);
    h->confirmed = UINT64_MAX;
    h->is_busy = true;
    pthread_mutex_lock(&handles_lock);
    (void)snprintf(h->name, sizeof(h->name), "zk-%u", ++handle_count);
    h->next = handles;
    handles = h;
    pthread_mutex_unlock(&handles_lock);
    l->users++;
    l->is_seeking = false;
    stop_timer(l);
    run_on_worker(h, open_handle, on_opened);
}

static void on_found(void *arg);

static void on_names_late(void *arg)
{
    struct zkl *l = arg;
    l->timer = NULL;
    l->has_waited = true;
    on_found(l);
}

/* A look-up has ended, or none was needed. */
static void on_found(void *arg)
{
    struct zkl *l = arg;
    struct handle *h = l->handle;
    bool is_running = zks_servers_is_look_up_running(l->servers);
    if (h != NULL && h->servers_version != zks_servers_version(l->servers)) {
        h->servers_version = zks_servers_version(l->servers);
        char *hosts = format_hosts(l);
        uv_mutex_lock(&h->gate);
        free(h->next_hosts);
        h->next_hosts = hosts;
        uv_mutex_unlock(&h->gate);
        hurry(l);
    } else if (!l->is_seeking) {
        return;
    } else if (zks_servers_count(l->servers) > 0 && (!is_running || l->has_waited)) {
        begin_handle(l);
    } else if (!is_running) {
        try_later(l, "the names are unknown, or no name server answers");
    }
}

static void seek(void *arg)
{
    struct zkl *l = arg;
    l->timer = NULL;
    l->is_seeking = true;
    l->has_waited = false;
    set_timer(l, LATE_NAMES_MS, on_names_late);
    zks_servers_look_up(l->servers);
    on_found(l);
}

/* ---- life ---- */

struct zkl *zkl_open(const struct mu_host *host,
                     const struct zks_url *url,
                     uint64_t timeout_ms,
                     const struct zkl_events *events,
                     void *arg)
{
    struct zkl *l = PLUG_NEW(struct zkl);
    l->host = host;
    l->url = url;
    l->wanted_ms = timeout_ms;
    l->events = events;
    l->arg = arg;
    l->names_ms = NAMES_MIN_MS;
    l->servers = zks_servers_open(host, url->hosts, on_found, l);
    l->users = 1;
    return l;
}

/* A new handle has seen no change yet. If the ZooKeeper servers were reinstalled, their
 * change numbers (zxid) start low again, and they refuse a client that has seen a higher
 * number. */
void zkl_begin(struct zkl *l, uint64_t delay_ms)
{
    give_up_handle(l);
    l->session = (struct zkl_session){0};
    set_timer(l, delay_ms, seek);
}

const struct zkl_session *zkl_session(const struct zkl *l)
{
    return &l->session;
}

void zkl_last_error(struct zkl *l, char *out, size_t size)
{
    out[0] = '\0';
    if (l->handle != NULL) {
        uv_mutex_lock(&l->handle->gate);
        (void)snprintf(out, size, "%s", l->handle->last_error);
        uv_mutex_unlock(&l->handle->gate);
    }
}

void zkl_be_eager(struct zkl *l)
{
    l->is_eager = true;
    if (l->is_up) {
        keep_alive(l); /* watch_loop() must run before the master creates a node */
    }
}

void zkl_close(struct zkl *l, mu_cb closed_cb, void *arg)
{
    give_up_handle(l);
    l->closed_cb = closed_cb;
    l->closed_arg = arg;
    zks_servers_close(l->servers, user_ended, l);
}
