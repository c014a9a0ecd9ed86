/* muster-address keep            keeps one floating address, in the working directory
 * muster-address fail-health DIR  lets the health address of the HAProxy in DIR fail. The
 *                                 status is 0 if a balancer has asked for it of late
 *
 * A keeper takes each datagram on its socket as an order, and answers with its status.
 * SIGTERM makes it hand the address over, and end. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "codec.h"
#include "host/gateway.h"
#include "kit/alloc.h"
#include "kit/replaced_code.h"
#include "program/keeper.h"
#include "system/clock.h"

enum { TURN_MS = 250, BUSY_TURN_MS = 25, BALANCER_S = 120 };
enum { FROM_AGENT, FROM_SIGNALS, FROM_KEEPALIVED, INPUTS };

struct keeping {
    struct flo_keeper keeper;
    struct pollfd inputs[INPUTS];
    json_t *order; /* owns the texts of the keeper's order; NULL: none has come */
    struct sockaddr_un agent;
    socklen_t agent_size; /* 0: no answer is due */
    char message[FLO_MESSAGE_BYTES];
};

/* The descriptors stay open until the process ends. */
static int open_inputs(struct keeping *k)
{
    const struct sockaddr_un at = {.sun_family = AF_UNIX, .sun_path = FLO_SOCKET};
    sigset_t signals;
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigaddset(&signals, SIGCHLD);
    (void)pthread_sigmask(SIG_BLOCK, &signals, NULL);
    if (flock(open(".", O_RDONLY | O_CLOEXEC), LOCK_EX | LOCK_NB) < 0) {
        return -errno;
    }
    (void)unlink(FLO_SOCKET); /* that of a dead keeper */
    int agent_fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int signal_fd = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
    if (signal_fd < 0 || bind(agent_fd, (const struct sockaddr *)&at, sizeof(at)) < 0) {
        return -errno;
    }
    int rc = flo_keepalived_open(&k->keeper.keepalived);
    k->inputs[FROM_AGENT] = (struct pollfd){agent_fd, POLLIN, 0};
    k->inputs[FROM_SIGNALS] = (struct pollfd){signal_fd, POLLIN, 0};
    k->inputs[FROM_KEEPALIVED] = (struct pollfd){k->keeper.keepalived.news_fd, POLLIN, 0};
    return rc;
}

static void read_orders(struct keeping *k)
{
    for (;;) {
        socklen_t size = sizeof(k->agent);
        ssize_t len = recvfrom(k->inputs[FROM_AGENT].fd, k->message, sizeof(k->message),
                               0, (struct sockaddr *)&k->agent, &size);
        if (len < 0) {
            return;
        }
        json_auto_t *json = json_loadb(k->message, (size_t)len, 0, NULL);
        struct flo_order order;
        if (flo_order_decode(json, &order)) {
            json_decref(k->order);
            k->order = json_incref(json);
            k->keeper.order = order;
            k->keeper.ordered_ms = rt_clock_now_ms();
            k->agent_size = size;
        }
    }
}

/* Returns the state. */
static enum flo_state answer_agent(struct keeping *k)
{
    struct flo_status status;
    flo_keeper_describe(&k->keeper, &status);
    json_auto_t *json = flo_status_encode(&status);
    mu_auto_free char *text = json_dumps(json, JSON_COMPACT);
    /* The agent asks again. */
    (void)sendto(k->inputs[FROM_AGENT].fd, text, strlen(text), MSG_NOSIGNAL,
                 (const struct sockaddr *)&k->agent, k->agent_size);
    k->agent_size = 0;
    return status.state;
}

static bool take_turn(struct keeping *k)
{
    struct flo_keeper *keeper = &k->keeper;
    struct signalfd_siginfo info;
    (void)poll(k->inputs, k->order != NULL ? INPUTS : FROM_KEEPALIVED,
               keeper->machine.phase == FLO_PAUSING ? BUSY_TURN_MS : TURN_MS);
    while (read(k->inputs[FROM_SIGNALS].fd, &info, sizeof(info)) > 0) {
        keeper->must_end |= info.ssi_signo == SIGTERM;
    }
    /* People delete a work directory to start afresh. */
    keeper->must_end |= access(FLO_SOCKET, F_OK) < 0 && errno == ENOENT;
    read_orders(k);
    if (k->order == NULL) {
        return !keeper->must_end;
    }
    bool goes_on = flo_keeper_turn(keeper);
    if (k->agent_size != 0 && answer_agent(k) == FLO_STANDBY) {
        /* After an upgrade, the agent starts the new program. A holder waits for that. */
        keeper->must_end |= plug_runs_replaced_code(getpid()) ||
                            plug_runs_replaced_code(keeper->keepalived.child.pid);
    }
    return goes_on;
}

static int keep(void)
{
    mu_auto_free struct keeping *k = PLUG_NEW(struct keeping);
    k->keeper.began_ms = rt_clock_now_ms();
    int rc = open_inputs(k);
    if (rc < 0) {
        return -rc; /* the agent puts the status into words */
    }
    while (take_turn(k)) {
    }
    json_decref(k->order);
    return 0;
}

static int fail_health(const char *dir)
{
    bool is_watched =
        flo_gateway_set_health(dir, false) &&
        rt_clock_wall_ms() / 1000 - flo_gateway_last_check_s(dir) < BALANCER_S;
    return is_watched ? 0 : 1;
}

int main(int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], "keep") == 0) {
        return keep();
    }
    if (argc == 3 && strcmp(argv[1], "fail-health") == 0) {
        return fail_health(argv[2]);
    }
    (void)fputs("Muster's agent runs this program. See 'muster help address'.\n", stderr);
    return EINVAL;
}
