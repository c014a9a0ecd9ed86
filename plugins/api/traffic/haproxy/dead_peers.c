/* See dead_peers.h. */
#include "dead_peers.h"

#include <unistd.h>

static bool is_server(void *arg, const char *peer)
{
    return hap_model_has_server(arg, peer);
}

/* TCP sends no keep-alives while it repeats data, and repeats them for 15 minutes.
 * HAProxy's tcp-ut is no remedy: "add server" refuses it, and it also cuts a living
 * instance that reads nothing for that long. */
static void abort_unanswered(struct hap_dead_peers *d)
{
    int count = trf_unanswered_abort(&d->unanswered, is_server, d->model);
    d->is_off = count < 0;
    if (count < 0) {
        d->host->log(d->host, MU_WARN,
                     "connections to dead hosts cannot be ended early, which needs root "
                     "and a kernel with CONFIG_INET_DIAG_DESTROY",
                     "error=%s", mu_strerror(count));
    } else if (count > 0) {
        d->host->log(d->host, MU_INFO,
                     "connections to hosts that do not answer are ended", "count=%d",
                     count);
    }
}

static void find_unanswered(void *arg)
{
    trf_unanswered_find(&((struct hap_dead_peers *)arg)->unanswered);
}

static void on_unanswered_found(void *arg)
{
    struct hap_dead_peers *d = arg;
    d->is_searching = false;
    if (!d->is_off) {
        abort_unanswered(d);
    }
    trf_unanswered_release(&d->unanswered);
    d->searched_cb(d->arg);
}

void hap_dead_peers_search(struct hap_dead_peers *d, uint32_t uid)
{
    if (d->model->pools.count > 0 && !d->is_off && !d->is_searching) {
        d->unanswered.uid = uid != 0 ? uid : geteuid();
        /* If the host has no thread, a later call tries again. */
        d->is_searching =
            d->host->work(d->host, find_unanswered, on_unanswered_found, d) == 0;
    }
}
