/* See disk_probe.h. */
#include "disk_probe.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "codec.h"
#include "kit/alloc.h"
#include "kit/codec_routes.h"

enum { TICKS_PER_TIMEOUT = 4, PEER_TIMEOUT_MS = 3000 };

/* ---- on the worker ---- */

/* Errors do not matter: a disk that refuses the write has responded. */
static void sync_one_byte(const char *dir)
{
    int fd = open(dir, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (fd < 0 && errno == EOPNOTSUPP) { /* as on NFS */
        mu_auto_free char *path = plug_format("%s/.disk-probe-XXXXXX", dir);
        fd = mkostemp(path, O_CLOEXEC);
        (void)unlink(path);
    }
    if (fd < 0) {
        return;
    }
    if (write(fd, "", 1) == 1) {
        (void)fdatasync(fd);
    }
    (void)close(fd);
}

static void run_probe(void *arg)
{
    /* An operator may mount a disk of its own on these. */
    static const char *const parts[] = {"volumes", "meta", "replicated_log"};
    const struct sup_probe *p = arg;
    struct stat top, st;
    if (stat(p->work_dir, &top) < 0) {
        return;
    }
    sync_one_byte(p->work_dir);
    for (size_t i = 0; i < PLUG_COUNT_OF(parts); i++) {
        mu_auto_free char *dir = plug_format("%s/%s", p->work_dir, parts[i]);
        if (stat(dir, &st) == 0 && st.st_dev != top.st_dev) {
            sync_one_byte(dir);
        }
    }
}

/* ---- the other masters ---- */

static uint64_t probe_now_ms(const struct sup_probe *p)
{
    return p->calls.host->now_ms(p->calls.host);
}

void sup_probe_reply(const struct sup_probe *p, struct mu_http_exchange *x)
{
    uint64_t now_ms = probe_now_ms(p);
    const struct sup_disk_health health = {
        .is_writing = !sup_stall_is_suspect(&p->stall, now_ms),
        .is_reliable = sup_stall_is_reliable(&p->stall, now_ms)};
    plug_reply(p->calls.host, x, 200, sup_disk_health_encode(health));
}

static void on_peer_health(void *arg, const char *address, const struct mu_http_answer *a)
{
    struct sup_probe *p = arg;
    struct sup_disk_health health = {0};
    (void)address;
    if (a->status == 200) {
        health = sup_disk_health_parse(a->body);
    } else if (a->status == 404) {
        /* An older master never yields, so trusting it cannot cause a loop. */
        health = (struct sup_disk_health){true, true};
    }
    p->next_others.writing += health.is_writing;
    p->next_others.reliable += health.is_reliable;
}

static void count_peer(void *arg, const char *address, const struct mu_member_row *row)
{
    (void)address;
    (void)row;
    ((struct sup_successors *)arg)->known++;
}

static void note_registry(void *arg, const void *row)
{
    const struct mu_registry_row *r = row;
    ((struct sup_successors *)arg)->needs_quorum |=
        strcmp(r->plugin, "replicated_log") == 0;
}

static void on_peers_asked(void *arg)
{
    struct sup_probe *p = arg;
    p->is_asking = false;
    p->others = p->next_others;
}

static void ask_peers(struct sup_probe *p)
{
    static const struct plug_question q = {
        .path = SUP_PROBE_PATH, .timeout_ms = PEER_TIMEOUT_MS, .max_body = 4096};
    const struct mu_core *core = p->calls.core;
    p->is_asking = true;
    p->next_others = (struct sup_successors){0};
    plug_each_other_master(&p->calls, count_peer, &p->next_others);
    (void)core->query(core, MU_Q_REGISTRY, NULL, note_registry, &p->next_others);
    plug_ask_all(&p->calls, &q, on_peer_health, on_peers_asked, p);
}

/* ---- on the loop ---- */

static void on_probe_done(void *arg)
{
    struct sup_probe *p = arg;
    sup_stall_end_write(&p->stall, probe_now_ms(p));
    p->others = (struct sup_successors){0};
}

static void on_probe_tick(void *arg)
{
    struct sup_probe *p = arg;
    const struct mu_host *host = p->calls.host;
    p->timer = host->timer_start(host, p->stall.timeout_ms / TICKS_PER_TIMEOUT,
                                 on_probe_tick, p);
    if (!p->stall.is_writing) {
        sup_stall_begin_write(&p->stall, probe_now_ms(p));
        plug_jobs_work(p->calls.jobs, run_probe, on_probe_done, p);
    } else if (p->is_master && !p->is_asking) {
        ask_peers(p);
    }
}

void sup_probe_start(struct sup_probe *p)
{
    const struct mu_host *host = p->calls.host;
    p->work_dir = host->work_dir(host);
    if (p->work_dir != NULL && p->stall.timeout_ms > 0) {
        p->timer = host->timer_start(host, p->stall.timeout_ms / TICKS_PER_TIMEOUT,
                                     on_probe_tick, p);
    }
}

void sup_probe_stop(struct sup_probe *p)
{
    p->calls.host->timer_cancel(p->calls.host, mu_steal(&p->timer));
    plug_calls_stop(&p->calls);
}

uint64_t sup_probe_hung_ms(const struct sup_probe *p)
{
    return sup_stall_hung_ms(&p->stall, probe_now_ms(p));
}

const char *sup_probe_why_yield(const struct sup_probe *p)
{
    bool yields = p->timer != NULL &&
                  sup_stall_should_yield(&p->stall, &p->others, probe_now_ms(p));
    return yields ? "the disk of --work_dir hangs, and another master can lead" : NULL;
}
