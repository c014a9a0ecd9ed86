/* See keepers.h. */
#include "agent/keepers.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "codec.h"
#include "host/gateway.h"
#include "host/tools.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/program_run.h"
#include "kit/tree.h"

enum { RESTART_MS = 1000, UNANSWERED_MAX = 40, STATUS_BYTES_MAX = 5000 };

static void set_status(struct flo_handle *h, const struct flo_status *s)
{
    const struct mu_host *host = h->jobs->host;
    if (s->state != h->status.state || strcmp(s->why, h->status.why) != 0) {
        bool is_bad =
            s->state == FLO_UNFIT || (s->state == FLO_HOLDING && s->why[0] != '\0');
        host->log(host, is_bad ? MU_WARN : MU_INFO, "the state of a floating address",
                  "address=%s state=%s why=%s", s->ip.s, flo_state_names[s->state],
                  s->why);
    }
    h->status = *s;
}

static void set_unfit(struct flo_handle *h, const char *why)
{
    struct flo_status s = {.ip = h->status.ip, .state = FLO_UNFIT};
    FLO_PRINT(s.why, "the program " FLO_KEEPER " does not work: %s", why);
    set_status(h, &s);
}

static void on_keeper_ended(void *arg, const struct program_result *r)
{
    struct flo_handle *h = arg;
    h->run = NULL;
    if (r->status < 0) {
        h->was_told_to_end = false; /* another keeper must clean up */
        set_unfit(h, r->status == -EIO ? mu_strerror(-r->exit_status) : r->err.text);
    }
    plug_jobs_end(h->jobs);
}

static void start_keeper(struct flo_handle *h)
{
    const struct mu_host *host = h->jobs->host;
    if (h->run != NULL || host->now_ms(host) < h->start_at_ms) {
        return;
    }
    h->start_at_ms = host->now_ms(host) + RESTART_MS;
    if (mkdir(h->dir, 0700) < 0 && errno != EEXIST) {
        set_unfit(h, mu_strerror(-errno));
        return;
    }
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment */
    const char *own_path = getenv("PATH");
    mu_auto_free char *path =
        plug_format("PATH=%s", own_path != NULL ? own_path : FLO_SYSTEM_PATH);
    mu_auto_free char *program = program_beside(FLO_KEEPER);
    char *env[] = {path, NULL}; /* the agent's other variables may hold secrets */
    /* A reader of the agent's output must not have to wait for the keeper's end. */
    int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
    const struct program_order order = {.program = program,
                                        .verb = "keep",
                                        .answer_max = 1,
                                        .limit_ms = MU_NEVER_MS,
                                        .env = env,
                                        .dir = h->dir,
                                        .output_fd = nowhere,
                                        .errors_fd = nowhere};
    plug_jobs_begin(h->jobs);
    h->run = program_run_begin(host, &order, on_keeper_ended, h);
    plug_close(nowhere);
}

static void read_answers(struct flo_handle *h)
{
    char text[STATUS_BYTES_MAX];
    for (ssize_t len; (len = read(h->fd, text, sizeof(text))) > 0;) {
        json_auto_t *json = json_loadb(text, (size_t)len, 0, NULL);
        struct flo_status s;
        if (flo_status_decode(json, &s)) {
            h->unanswered = 0;
            set_status(h, &s);
        }
    }
}

void flo_handle_tell(struct flo_handle *h, const struct flo_order *order)
{
    h->was_told_to_end &= order->wish >= FLO_END;
    h->fd = h->fd >= 0 ? h->fd : flo_socket_open(h->dir, FLO_SOCKET, SOCK_DGRAM);
    h->has_ended = h->fd < 0 && h->was_told_to_end && h->run == NULL;
    if (h->fd < 0) {
        /* Also for an order to end, because a killed keeper may have left the address. */
        if (!h->was_told_to_end) {
            start_keeper(h);
        }
        return;
    }
    read_answers(h);
    json_auto_t *json = flo_order_encode(order);
    mu_auto_free char *text = json_dumps(json, JSON_COMPACT);
    if (send(h->fd, text, strlen(text), MSG_NOSIGNAL) >= 0) {
        h->was_told_to_end = order->wish >= FLO_END;
    } else if (errno != EAGAIN) {
        plug_close(h->fd);
        h->fd = -1;
    }
    if (++h->unanswered == UNANSWERED_MAX) {
        set_unfit(h, "it does not respond. Kill it, and the agent starts another");
    }
}

struct flo_handle *
flo_handle_open(struct plug_jobs *jobs, const char *parent_dir, const struct flo_ip *ip)
{
    struct flo_handle *h = PLUG_NEW(struct flo_handle);
    h->status.ip = *ip;
    h->jobs = jobs;
    h->dir = plug_format("%s/%s", parent_dir, ip->s);
    h->fd = -1;
    return h;
}

static void on_keeper_left(void *jobs)
{
    plug_jobs_end(jobs);
}

void flo_handle_close(struct flo_handle *h)
{
    if (h->run != NULL) {
        program_run_leave(h->run, on_keeper_left, h->jobs);
    }
    if (h->has_ended) {
        (void)plug_tree_remove(AT_FDCWD, h->dir, NULL, NULL); /* the files do no harm */
    }
    plug_close(h->fd);
    free(h->dir);
    free(h);
}
