/* See prober.h.
 *
 * begin() chooses how to make an attempt. A connection from the agent's network is made
 * by net_probe.c. For a connection inside the container's network, a worker thread first
 * opens the socket there. A worker thread also makes a listing. A command runs in the
 * container. In each case, end() reports the outcome and starts the next attempt. */
#include "probe/prober.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <muster/host.h>

#include "apps/port_check.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/list.h"
#include "base/utf8.h"
#include "probe/listing.h"
#include "probe/net_probe.h"
#include "probe/netns.h"

/* ---- commands ---- */

/* Runs the attempts of COMMAND checks: the containerizer runs a program in the task's
 * container. */

#define LINE_MAX_LEN 200u

struct exec_probe {
    const struct mu_containerizer_ops *ops;
    struct mu_exec *exec;
    void (*ended)(void *arg, const struct mu_probe_outcome *outcome);
    void *arg;
    /* The last line that was not blank, and the line that is being written. */
    char last[LINE_MAX_LEN + 1], line[LINE_MAX_LEN + 1];
    size_t line_len;
};

static void end_line(struct exec_probe *p)
{
    /* A long line may have been cut in the middle of a character. */
    size_t len = mu_utf8_whole(p->line, p->line_len);
    while (len > 0 && (p->line[len - 1] == ' ' || p->line[len - 1] == '\r')) {
        len--;
    }
    p->line[len] = '\0';
    /* Skip empty lines. Many programs print one after the line that says why they have
     * failed. */
    if (len > 0) {
        memcpy(p->last, p->line, len + 1);
    }
    p->line_len = 0;
}

/* Use both stdout and stderr, because programs report the reason of a failure on either
 * of them. */
static void on_output(void *arg, int fd, const char *data, size_t len)
{
    struct exec_probe *p = arg;
    (void)fd;
    for (size_t i = 0; i < len; i++) {
        unsigned char c = (unsigned char)data[i];
        if (c == '\n') {
            end_line(p);
        } else if (p->line_len < LINE_MAX_LEN) {
            /* Replace control characters, because they could disturb the terminal of a
             * user who reads this line. */
            p->line[p->line_len++] = c < ' ' || c == 0x7f ? ' ' : data[i];
        }
    }
}

static void on_program_ended(void *arg, const struct mu_exec_exit *how)
{
    struct exec_probe *p = arg;
    end_line(p);
    /* Most programs say in their last line why they fail. */
    struct mu_probe_outcome o = {.end = MU_PROBE_ANSWERED,
                                 .text = p->last[0] != '\0' ? p->last : how->message};
    if (how->engine_failed) {
        /* The container engine has a problem, which says nothing about the health of the
         * task. */
        o.end = MU_PROBE_NOT_MADE;
        o.text = how->message;
    } else if (how->timed_out) {
        o.end = MU_PROBE_TIMED_OUT;
    } else if (!how->has_status) {
        o.end = MU_PROBE_FAILED;
        o.text = how->message;
    } else { /* like the exit status $? of a shell */
        o.status = WIFEXITED(how->wait_status) ? WEXITSTATUS(how->wait_status)
                                               : 128 + WTERMSIG(how->wait_status);
    }
    p->ended(p->arg, &o);
    free(p);
}

static const struct mu_exec_events events = {.output = on_output,
                                             .ended = on_program_ended};

/* ended(arg, outcome) is called once, from the loop. Do not use the attempt afterwards.
 * After an error, ended() is never called, and err gives the reason for users. */
static int exec_probe_start(const struct probe_runner *by,
                            const struct mu_probe *what,
                            void (*ended)(void *arg,
                                          const struct mu_probe_outcome *outcome),
                            void *arg,
                            struct exec_probe **out,
                            struct mu_error *err)
{
    if (by->ops->exec == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "containerizer %s cannot run commands in its containers",
                       by->name);
    }
    /* Mesos also gives the command of a check to a shell. */
    const char *const argv[] = {"/bin/sh", "-c", what->target == NULL ? "" : what->target,
                                NULL};
    const struct mu_exec_spec spec = {
        .struct_size = sizeof(spec), .argv = argv, .timeout_ms = what->timeout_ms};
    struct exec_probe *p = MU_NEW(struct exec_probe);
    p->ops = by->ops;
    p->ended = ended;
    p->arg = arg;
    int rc = by->ops->exec(by->instance, &what->container_id, &spec, &events, p, &p->exec,
                           err);
    if (rc < 0) {
        free(p);
        return rc;
    }
    *out = p;
    return 0;
}

/* Kill the program. ended() still follows. */
static void exec_probe_kill(struct exec_probe *p)
{
    p->ops->exec_kill(p->exec);
}

/* ---- the queue ---- */

struct prober {
    struct prober_config cfg;
    struct net_prober *net; /* NULL: stopped */
    struct mu_list waiting, running;
    size_t waiting_count, running_count;
    /* Attempts that are running and wait for a worker thread to open their socket. */
    size_t opening_count;
    mu_cb stopped_cb; /* NULL: no stop, or it is finished */
    void *stopped_arg;
    bool is_net_closed;
};

struct attempt {
    struct mu_list link;
    struct prober *owner;
    struct mu_probe what;
    struct probe_runner by; /* ops is NULL if there is none */
    bool is_cancelled;      /* cancelled, but a program or a worker must end first */
    /* One of these is set while the attempt runs. */
    struct net_probe *net;
    struct exec_probe *exec;
    struct mu_timer *refusal;
    uint32_t refusal_end; /* enum mu_probe_end */
    char text[256];       /* the reason of the refusal */
    /* The result of the worker thread: a socket, 0 for a listing, or an error. */
    int worked;
    struct mu_buf listing;
};

static void start_waiting(struct prober *p);

static void attempt_free(struct attempt *a)
{
    mu_list_remove(&a->link);
    mu_probe_release(&a->what);
    mu_buf_release(&a->listing);
    free(a);
}

static void maybe_stopped(struct prober *p)
{
    /* A worker thread that opens a socket still refers to its attempt. Programs in
     * containers are not awaited, because their containerizers stop later. */
    if (p->stopped_cb != NULL && p->is_net_closed && p->opening_count == 0) {
        mu_cb cb = p->stopped_cb;
        p->stopped_cb = NULL;
        cb(p->stopped_arg);
    }
}

/* End the attempt, and report the outcome unless it was cancelled. */
static void end(struct attempt *a, const struct mu_probe_outcome *o)
{
    struct prober *p = a->owner;
    mu_list_remove(&a->link);
    p->running_count--;
    if (!a->is_cancelled) {
        /* The owner may start and cancel other attempts in this call. */
        p->cfg.done(p->cfg.arg, &a->what, o);
    }
    attempt_free(a);
    /* A waiting attempt can now start in place of this attempt. */
    start_waiting(p);
}

static void on_ended(void *arg, const struct mu_probe_outcome *o)
{
    end(arg, o);
}

/* ---- refusals: the attempt cannot be made ---- */

static void on_refused(void *arg)
{
    struct attempt *a = arg;
    a->refusal = NULL;
    const struct mu_probe_outcome o = {.end = a->refusal_end, .text = a->text};
    end(a, &o);
}

static void refuse_as(struct attempt *a, enum mu_probe_end end, const char *text)
{
    const struct mu_host *host = a->owner->cfg.host;
    /* The owner gets every outcome from the loop, never inside prober_start(). */
    a->refusal_end = end;
    /* Copy the text, because the caller's string is gone when the timer fires. */
    (void)snprintf(a->text, sizeof(a->text), "%s", text);
    a->refusal = host->timer_start(host, 0, on_refused, a);
}

static void refuse(struct attempt *a, const char *text)
{
    refuse_as(a, MU_PROBE_FAILED, text);
}

/* ---- starting attempts ---- */

static void connect_with(struct attempt *a, int fd)
{
    a->net = net_probe_start(a->owner->net, &a->what, fd, on_ended, a);
}

static void refuse_network(struct attempt *a, int code)
{
    struct mu_error err;
    (void)mu_fail(
        &err, code, "the container's network cannot be entered: %s%s", mu_strerror(code),
        code == -EPERM || code == -EACCES ? " (the agent must run as root)" : "");
    refuse(a, err.text);
}

static void work_inside(void *arg)
{
    struct attempt *a = arg;
    const struct mu_probe *what = &a->what;
    int domain = strchr(what->address, ':') != NULL ? AF_INET6 : AF_INET;
    a->worked = what->is_listing ? listing_read(what->pid, what->address, &a->listing)
                                 : netns_socket(what->pid, domain, SOCK_STREAM, 0);
}

static void on_worked(void *arg)
{
    struct attempt *a = arg;
    struct prober *p = a->owner;
    p->opening_count--;
    /* The worker could not be stopped when the attempt was cancelled. */
    if (a->is_cancelled) {
        if (a->worked >= 0 && !a->what.is_listing) {
            (void)close(a->worked); /* nothing was written */
        }
        end(a, NULL);
        maybe_stopped(p);
    } else if (a->worked < 0) {
        refuse_network(a, a->worked);
    } else if (a->what.is_listing) {
        end(a, &(struct mu_probe_outcome){.end = MU_PROBE_ANSWERED,
                                          .status = 1,
                                          .body = mu_buf_str(&a->listing)});
    } else {
        connect_with(a, a->worked);
    }
}

static void begin_inside(struct attempt *a)
{
    struct prober *p = a->owner;
    /* Without a pid, the network of the container is not known. */
    int is_own = a->what.pid > 0 ? netns_is_own(a->what.pid) : -ESRCH;
    /* If the container uses the host's network, there is no namespace to enter. */
    if (is_own > 0 && !a->what.is_listing) {
        connect_with(a, -1);
        return;
    }
    const struct mu_host *host = p->cfg.host;
    int rc = is_own < 0 ? is_own : host->work(host, work_inside, on_worked, a);
    if (rc < 0) {
        refuse_network(a, rc);
    } else {
        p->opening_count++;
    }
}

static void begin_command(struct attempt *a)
{
    struct mu_error err;
    int rc = exec_probe_start(&a->by, &a->what, on_ended, a, &a->exec, &err);
    if (rc < 0) {
        /* These three errors are problems of the agent or its container engine. Any other
         * error is a failure of the task's check. */
        bool is_ours = rc == MU_E_UNAVAILABLE || rc == -EAGAIN || rc == -ECANCELED;
        refuse_as(a, is_ours ? MU_PROBE_NOT_MADE : MU_PROBE_FAILED, err.text);
    }
}

static void begin(struct attempt *a)
{
    if (a->what.protocol != MU_CHECK_COMMAND) {
        if (a->what.is_inside || a->what.is_listing) {
            begin_inside(a);
        } else if (a->what.address[0] == '\0') {
            refuse(a, "the container's address is not known");
        } else {
            connect_with(a, -1);
        }
    } else if (a->by.ops == NULL) {
        refuse(a, "the task's containerizer is not among --containerizers");
    } else {
        begin_command(a);
    }
}

static void start_waiting(struct prober *p)
{
    while (p->net != NULL && p->running_count < PROBES_MAX) {
        struct mu_list *node = mu_list_pop(&p->waiting);
        if (node == NULL) {
            return;
        }
        struct attempt *a = mu_list_entry(node, struct attempt, link);
        p->waiting_count--;
        mu_list_append(&p->running, &a->link);
        p->running_count++;
        begin(a);
    }
}

void prober_start(struct prober *p, struct mu_probe *what, const struct probe_runner *by)
{
    struct attempt *a = MU_NEW(struct attempt);
    a->owner = p;
    mu_buf_init(&a->listing, PLUG_LISTING_PORTS_MAX * sizeof("65535" PLUG_LISTING_UDP));
    a->what = *what;
    *what = (struct mu_probe){0};
    a->by = by != NULL ? *by : (struct probe_runner){0};
    mu_list_append(&p->waiting, &a->link);
    p->waiting_count++;
    start_waiting(p);
}

/* ---- cancelling attempts ---- */

static void cancel(struct attempt *a)
{
    struct prober *p = a->owner;
    a->is_cancelled = true;
    if (a->net != NULL) {
        net_probe_cancel(a->net);
    } else if (a->refusal != NULL) {
        p->cfg.host->timer_cancel(p->cfg.host, a->refusal);
    } else {
        if (a->exec != NULL) {
            /* end() follows when the program has ended. */
            exec_probe_kill(a->exec);
        }
        /* The attempt still counts as running, so that PROBES_MAX also limits cancelled
         * programs that have not ended yet. */
        return; /* the program or the worker thread ends later */
    }
    p->running_count--;
    attempt_free(a);
}

void prober_cancel(struct prober *p, uint64_t token)
{
    mu_list_each (struct attempt, a, &p->running, link) {
        if (a->what.token == token && !a->is_cancelled) {
            cancel(a);
            /* A waiting attempt may now start in place of the cancelled attempt. */
            start_waiting(p);
            return;
        }
    }
    /* An attempt that waits has started nothing, so it can be freed at once. */
    mu_list_each (struct attempt, a, &p->waiting, link) {
        if (a->what.token == token) {
            attempt_free(a);
            p->waiting_count--;
            return;
        }
    }
}

/* ---- life ---- */

struct prober *prober_create(const struct prober_config *cfg)
{
    struct prober *p = MU_NEW(struct prober);
    p->cfg = *cfg;
    mu_list_init(&p->waiting);
    mu_list_init(&p->running);
    p->net = net_prober_create(cfg->host);
    return p;
}

size_t prober_waiting(const struct prober *p)
{
    return p->waiting_count;
}

static void on_net_closed(void *arg)
{
    struct prober *p = arg;
    p->is_net_closed = true;
    maybe_stopped(p);
}

void prober_stop(struct prober *p, mu_cb cb, void *arg)
{
    p->stopped_cb = cb;
    p->stopped_arg = arg;
    mu_list_foreach_safe (node, &p->waiting) {
        attempt_free(mu_list_entry(node, struct attempt, link));
    }
    p->waiting_count = 0;
    mu_list_foreach_safe (node, &p->running) {
        cancel(mu_list_entry(node, struct attempt, link));
    }
    struct net_prober *net = p->net;
    /* From here on, start_waiting() begins no attempts. */
    p->net = NULL;
    net_prober_close(net, on_net_closed, p);
}

void prober_destroy(struct prober *p)
{
    if (p == NULL) {
        return;
    }
    /* Only attempts whose containerizer never reported the end of the program are left.
     * That is a bug of the plugin, but no reason to abort. */
    mu_list_foreach_safe (node, &p->running) {
        attempt_free(mu_list_entry(node, struct attempt, link));
    }
    free(p);
}
