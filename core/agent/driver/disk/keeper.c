/* See keeper.h. Every event ends in settle(). */
#include "agent/driver/disk/keeper.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "agent/driver/disk/kept_store.h"
#include "base/alloc.h"
#include "base/host_calls.h"
#include "base/omap.h"
#include "base/vec.h"
#include "codec/kept_json.h"
#include "link/link_client.h"

/* How often the keeper checks times and disks while it has volumes. */
#define WATCH_MS 2000u
/* Changes within this time share one report. */
#define SOON_MS 50u
/* The usual causes of a failed removal do not go away soon. */
#define RETRY_MS 3600000u
/* The master is told of this many volumes, so that the report fits into a message. */
#define REPORTED_MAX 10000u

struct entry {
    struct kept_volume volume;
    char *disk;       /* see kept_store_disk() */
    uint64_t seen_ms; /* see kept_is_due() */
    bool is_inherited;
    bool is_condemned;
    uint64_t retry_ms; /* after a failure, leave the volume alone until this time */
};

struct job {
    struct keeper *of;
    char *id;                /* remove this volume. NULL: measure `disks` */
    struct mu_strings disks; /* directories; the first one is the work_dir */
    /* The results of a measurement: the disks that are short. `near` has those that are
     * on the file system of the work_dir. */
    struct mu_strings near, far;
    int status;
    struct mu_error err;
};

struct keeper {
    const struct mu_host *host;
    const char *work_dir;
    uint64_t retention_ms;
    const struct agent *machine;
    struct link_client *client;
    uint64_t link; /* to a master that accepts reports; 0: none */
    struct mu_agent_id agent_id;
    struct mu_omap entries; /* id -> struct entry */
    struct mu_timer *timer;
    uint64_t measure_at_ms;
    bool must_look, must_report, is_working, was_short;
    atomic_bool is_stopped;
    uint64_t evictions;
};

static void settle(struct keeper *k);

static uint64_t now_ms(const struct keeper *k)
{
    return k->host->now_ms(k->host);
}

static bool has(const struct mu_strings *list, const char *text)
{
    bool found = false;
    for (size_t i = 0; i < list->count; i++) {
        found = found || strcmp(list->v[i], text) == 0;
    }
    return found;
}

/* ---- the copy of the records ---- */

static void drop_all(struct mu_omap *entries)
{
    mu_omap_foreach (n, entries) {
        struct entry *e = n->value;
        kept_volume_release(&e->volume);
        free(e->disk);
        free(e);
    }
    mu_omap_release(entries);
}

static struct entry *read_entry(struct keeper *k, const char *name, bool is_inherited)
{
    struct entry e = {.seen_ms = now_ms(k), .is_inherited = is_inherited};
    struct mu_error err;
    if (kept_store_read(k->work_dir, name, &e.volume, &err) < 0) {
        k->host->log(k->host, MU_WARN,
                     "the record of a kept volume cannot be read, so its data stays",
                     "error=%s", err.text);
        return NULL;
    }
    e.disk = kept_store_disk(k->work_dir, &e.volume);
    return mu_xmemdup(&e, sizeof(e));
}

static void look(struct keeper *k, bool is_inherited)
{
    struct mu_strings names = {0};
    struct mu_omap found = {0};
    kept_store_list(k->work_dir, &names);
    for (size_t i = 0; i < names.count; i++) {
        const char *dot = strchr(names.v[i], '.');
        mu_auto_free char *id = mu_xstrndup(names.v[i], (size_t)(dot - names.v[i]));
        if (mu_omap_get(&found, id) != NULL) {
            continue;
        }
        struct entry *e = mu_omap_remove(&k->entries, id);
        k->must_report = k->must_report || e == NULL;
        e = e != NULL ? e : read_entry(k, names.v[i], is_inherited);
        if (e != NULL) {
            e->is_condemned = strcmp(dot, ".gone") == 0;
            mu_omap_put(&found, id, e);
        }
    }
    mu_strings_release(&names);
    k->must_report = k->must_report || k->entries.count > 0;
    k->must_look = false;
    drop_all(&k->entries);
    k->entries = found;
}

static void report(struct keeper *k)
{
    struct kept_report all = {.retention_ms = k->retention_ms}; /* borrows the volumes */
    mu_omap_foreach (n, &k->entries) {
        const struct entry *e = n->value;
        if (!e->is_condemned && all.count < REPORTED_MAX) {
            MU_VEC_PUSH(&all, e->volume);
        }
    }
    MU_AUTO_BUF(text, KEPT_REPORT_MAX);
    struct mu_jw w;
    mu_jw_init(&w, &text);
    kept_report_encode(&w, &all);
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_KEPT_VOLUMES);
    msg.agent_id = k->agent_id;
    mu_msg_set_data(&msg, mu_buf_str(&text), text.len);
    link_client_send(k->client, k->link, &msg);
    mu_msg_release(&msg);
    MU_VEC_RELEASE(&all);
}

/* `why` is the message for the log. */
static int condemn(
    struct keeper *k, struct entry *e, int level, const char *why, struct mu_error *err)
{
    const struct kept_volume *v = &e->volume;
    int rc = kept_store_condemn(k->work_dir, v->id, err);
    if (rc < 0) {
        k->host->log(k->host, MU_WARN, "a kept volume could not be removed",
                     "volume=%s error=%s", v->id, err->text);
        e->retry_ms = now_ms(k) + RETRY_MS;
        k->must_look = true;
        return rc;
    }
    k->host->log(k->host, level, why, "volume=%s app=%s path=%s disk=%s", v->id,
                 v->app_id, v->container_path, e->disk);
    e->is_condemned = k->must_report = true;
    e->retry_ms = 0;
    return 0;
}

/* ---- the worker ---- */

static void work(void *arg)
{
    struct job *j = arg;
    if (j->id != NULL) {
        j->status =
            kept_store_remove(j->of->work_dir, j->id, &j->of->is_stopped, &j->err);
        return;
    }
    dev_t home = 0;
    for (size_t i = 0; i < j->disks.count; i++) {
        struct statvfs fs;
        struct stat st;
        if (stat(j->disks.v[i], &st) < 0 || statvfs(j->disks.v[i], &fs) < 0) {
            continue; /* nothing is known, so nothing is removed */
        }
        home = i == 0 ? st.st_dev : home;
        /* Most tasks do not run as root, so the part for root does not count as free. */
        if (kept_disk_is_short((uint64_t)fs.f_blocks * fs.f_frsize,
                               (uint64_t)fs.f_bavail * fs.f_frsize, fs.f_files,
                               fs.f_favail)) {
            mu_strings_add(st.st_dev == home ? &j->near : &j->far, j->disks.v[i]);
        }
    }
}

/* Give up the oldest volume on a disk that is short. The next measurement follows its
 * removal, so no more data goes than is needed. */
static void make_room(struct keeper *k, const struct job *j)
{
    /* Logs are cut within a second, so they have gone by the second measurement. */
    bool others_go_first = !k->was_short || agent_may_remove_sandboxes(k->machine);
    k->was_short = j->near.count > 0;
    struct entry *oldest = NULL;
    mu_omap_foreach (n, &k->entries) {
        struct entry *e = n->value;
        const char *disk = e->disk;
        if (e->retry_ms > now_ms(k) ||
            !(has(&j->far, disk) || (has(&j->near, disk) && !others_go_first))) {
            continue;
        }
        if (e->is_condemned) {
            return; /* its removal may make enough room */
        }
        oldest =
            oldest == NULL || e->volume.kept_ms < oldest->volume.kept_ms ? e : oldest;
    }
    struct mu_error err;
    if (oldest != NULL &&
        condemn(k, oldest, MU_WARN,
                "the disk is nearly full, so the oldest kept volume is destroyed early",
                &err) == 0) {
        k->evictions++;
    }
}

static void on_removed(struct keeper *k, const struct job *j)
{
    struct entry *e = mu_omap_get(&k->entries, j->id);
    k->measure_at_ms = 0;
    if (e == NULL) {
        return;
    }
    if (j->status < 0) {
        k->host->log(k->host, MU_WARN, "a kept volume could not be removed",
                     "volume=%s error=%s", j->id, j->err.text);
        e->retry_ms = now_ms(k) + RETRY_MS;
        return;
    }
    (void)mu_omap_remove(&k->entries, j->id);
    kept_volume_release(&e->volume);
    free(e->disk);
    free(e);
}

static void free_job(struct job *j)
{
    free(j->id);
    mu_strings_release(&j->disks);
    mu_strings_release(&j->near);
    mu_strings_release(&j->far);
    free(j);
}

static void on_done(void *arg)
{
    struct job *j = arg;
    struct keeper *k = j->of;
    k->is_working = false;
    if (!atomic_load(&k->is_stopped)) {
        if (k->must_look) {
            look(k, false);
        }
        if (j->id != NULL) {
            on_removed(k, j);
        } else {
            make_room(k, j);
        }
        settle(k);
    }
    free_job(j);
}

static void start_job(struct keeper *k)
{
    struct job *j = MU_NEW(struct job);
    j->of = k;
    mu_strings_add(&j->disks, k->work_dir);
    mu_omap_foreach (n, &k->entries) {
        const struct entry *e = n->value;
        if (j->id == NULL && e->is_condemned && e->retry_ms <= now_ms(k)) {
            j->id = mu_xstrdup(e->volume.id);
        }
        if (!has(&j->disks, e->disk)) {
            mu_strings_add(&j->disks, e->disk);
        }
    }
    if (j->id != NULL || k->measure_at_ms <= now_ms(k)) {
        k->measure_at_ms = now_ms(k) + WATCH_MS / 2;
        /* Without a worker, the timer tries again. */
        k->is_working = k->host->work(k->host, work, on_done, j) == 0;
    }
    if (!k->is_working) {
        free_job(j);
    }
}

/* ---- events ---- */

static void on_timer(void *arg)
{
    struct keeper *k = arg;
    k->timer = NULL;
    settle(k);
}

static void settle(struct keeper *k)
{
    if (atomic_load(&k->is_stopped)) {
        return;
    }
    if (k->must_look) {
        look(k, false);
    }
    const struct mu_now now = {now_ms(k), k->host->wall_ms(k->host)};
    mu_omap_foreach (n, &k->entries) {
        struct entry *e = n->value;
        struct mu_error err;
        if (!e->is_condemned && e->retry_ms <= now.mono_ms &&
            kept_is_due(&e->volume, e->seen_ms, e->is_inherited, now)) {
            /* condemn() logs a failure, and plans the next attempt. */
            (void)condemn(k, e, MU_INFO,
                          "a kept volume is destroyed, as its time is over", &err);
        }
    }
    if (k->must_report && k->link != 0) {
        k->must_report = false;
        report(k);
    }
    if (k->entries.count > 0 && !k->is_working) {
        start_job(k);
    }
    if (k->entries.count > 0 && k->timer == NULL) {
        k->timer = k->host->timer_start(k->host, WATCH_MS, on_timer, k);
    }
}

void keeper_look_soon(struct keeper *k)
{
    if (!k->must_look && !atomic_load(&k->is_stopped)) {
        k->must_look = true;
        k->host->timer_cancel(k->host, k->timer);
        k->timer = k->host->timer_start(k->host, SOON_MS, on_timer, k);
    }
}

void keeper_look_now(struct keeper *k)
{
    k->must_look = true;
    settle(k);
}

void keeper_on_message(struct keeper *k, uint64_t link, const struct mu_msg *msg)
{
    if (msg->type == MU_MSG_REGISTERED || msg->type == MU_MSG_REREGISTERED) {
        k->link = link;
        k->agent_id = msg->agent_id;
        k->must_report = true;
        settle(k);
    }
}

int keeper_delete(struct keeper *k, const char *id, struct mu_error *err)
{
    look(k, false);
    struct entry *e = mu_omap_get(&k->entries, id);
    int rc =
        e == NULL || e->is_condemned
            ? mu_fail(err, MU_E_NOT_FOUND, "the kept volume '%.64s' does not exist", id)
            : condemn(k, e, MU_INFO, "a kept volume is destroyed at a user's request",
                      err);
    settle(k);
    return rc;
}

int keeper_query(const struct keeper *k, const char *id, mu_row_cb cb, void *arg)
{
    int count = 0;
    mu_omap_foreach (n, &k->entries) {
        const struct entry *e = n->value;
        if (!e->is_condemned && (id == NULL || strcmp(id, e->volume.id) == 0)) {
            const struct mu_volume_row row = kept_volume_row(&e->volume);
            cb(arg, &row);
            count++;
        }
    }
    return count;
}

void keeper_metrics(const struct keeper *k, mu_metric_cb cb, void *arg)
{
    size_t count = 0;
    mu_omap_foreach (n, &k->entries) {
        count += !((const struct entry *)n->value)->is_condemned;
    }
    cb(arg, "slave/volumes_kept", (double)count);
    cb(arg, "slave/volumes_evicted", (double)k->evictions);
}

/* ---- life ---- */

struct keeper *keeper_create(const struct mu_host *host,
                             const char *work_dir,
                             uint64_t retention_ms,
                             const struct agent *machine,
                             struct link_client *link)
{
    struct keeper *k = MU_NEW(struct keeper);
    k->host = host;
    k->work_dir = work_dir;
    k->retention_ms = retention_ms;
    k->machine = machine;
    k->client = link;
    return k;
}

void keeper_start(struct keeper *k)
{
    look(k, true);
    settle(k);
}

void keeper_stop(struct keeper *k)
{
    atomic_store(&k->is_stopped, true);
    host_timer_stop(k->host, &k->timer);
}

void keeper_destroy(struct keeper *k)
{
    if (k != NULL) {
        drop_all(&k->entries);
        free(k);
    }
}
