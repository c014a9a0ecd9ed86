/* See measure.h. */
#include "measure.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/map.h"
#include "interfaces/engine_test.h"
#include "interfaces/tls_ends.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "log_guard.h"
#include "places.h"
#include "views/free_space.h"

enum { HANGS_MS = 30 * 1000 };

/* ---- on the worker ---- */

/* Shorten a path without links to its highest directory on the same device. */
static void cut_to_mount(char *path, dev_t device)
{
    while (path[1] != '\0') {
        char *slash = strrchr(path, '/');
        char *end = slash == path ? slash + 1 : slash;
        char cut = *end;
        struct stat st;
        *end = '\0';
        if (stat(path, &st) < 0 || st.st_dev != device) {
            *end = cut;
            return;
        }
    }
}

static void add_purpose(struct sup_disk *d, const char *purpose)
{
    if (strstr(d->purpose, purpose) == NULL) {
        mu_auto_free char *before = d->purpose;
        d->purpose = plug_format("%s, %s", before, purpose);
    }
}

static int measure_place(struct sup_report *r, const char *place, const char *purpose)
{
    struct stat st;
    struct statvfs fs;
    mu_auto_free char *path = realpath(place, NULL);
    if (path == NULL || stat(path, &st) < 0 || statvfs(path, &fs) < 0) {
        return -errno;
    }
    if (fs.f_blocks == 0 || (fs.f_flag & ST_RDONLY) != 0) {
        return 0; /* nothing can fill it */
    }
    for (size_t i = 0; i < r->disks.count; i++) {
        if (r->disks.v[i].device == st.st_dev) {
            add_purpose(&r->disks.v[i], purpose);
            return 0;
        }
    }
    if (r->disks.count == SUP_LIST_MAX) {
        return -E2BIG;
    }
    cut_to_mount(path, st.st_dev);
    /* As in df, free blocks that are not available count neither as used nor as free. */
    uint64_t used = (uint64_t)(fs.f_blocks - fs.f_bfree) * fs.f_frsize;
    const struct sup_disk d = {
        .mount = sup_text_copy(path),
        .purpose = plug_strdup(purpose),
        .bytes = {used, used + (uint64_t)fs.f_bavail * fs.f_frsize},
        .inodes = {fs.f_files - fs.f_ffree, fs.f_files},
        .device = st.st_dev};
    MU_VEC_PUSH(&r->disks, d);
    return 0;
}

static struct sup_amount count_files(void)
{
    struct rlimit limit;
    (void)getrlimit(RLIMIT_NOFILE, &limit); /* it cannot fail */
    struct sup_amount files = {.all = limit.rlim_cur};
    DIR *dir = opendir("/proc/self/fd");
    if (dir == NULL) {
        files.used = errno == EMFILE ? files.all : 0;
        return files;
    }
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream */
    for (const struct dirent *e; (e = readdir(dir)) != NULL;) {
        files.used += e->d_name[0] != '.';
    }
    (void)closedir(dir); /* nothing was written */
    return files;
}

/* 0 if the kernel lacks the file. */
static uint64_t read_count(const char *path)
{
    char text[32];
    const char *at = text;
    return plug_read_file(AT_FDCWD, path, text, sizeof(text)) > 0 ? plug_scan_u64(&at)
                                                                  : 0;
}

static void add_to_sum(struct mu_map *sums, const char *id, uint64_t bytes)
{
    uint64_t *sum = mu_map_get(sums, id);
    if (sum == NULL) {
        sum = PLUG_NEW(uint64_t);
        (void)mu_map_add(sums, id, sum); /* the key is new */
    }
    *sum += bytes;
}

/* Releases `sums`. */
static void rank_sums(struct mu_map *sums, struct sup_consumer largest[SUP_CONSUMERS_MAX])
{
    mu_map_foreach (e, sums) {
        mu_auto_free uint64_t *bytes = e->value;
        sup_consumers_rank(largest, e->key, *bytes);
    }
    mu_map_release(sums);
}

static void find_largest_logs(const struct mu_pairs *sandboxes, struct sup_disk *d)
{
    struct mu_map sums = {0};
    for (size_t i = 0; i < sandboxes->count; i++) {
        char app_id[MU_APP_ID_MAX];
        const char *task_id = sandboxes->v[i].value;
        add_to_sum(&sums, mu_app_of_task(task_id, app_id) ? app_id : task_id,
                   sup_logs_measure(sandboxes->v[i].key, d->device));
    }
    rank_sums(&sums, d->logs);
}

/* The id of an app's volume is APP#PATH#HOME, with '_' for each '/' of the app. */
static void find_largest_volumes(const struct sup_volumes *all, struct sup_disk *d)
{
    struct mu_map sums = {0};
    for (size_t i = 0; i < all->list.count; i++) {
        const struct sup_volume *v = &all->list.v[i];
        mu_auto_free char *app = plug_format("/%.*s", (int)strcspn(v->id, "#"), v->id);
        for (char *at = app; (at = strchr(at, '_')) != NULL;) {
            *at = '/';
        }
        add_to_sum(&sums, strchr(v->id, '#') != NULL ? app : v->id,
                   v->device == d->device ? v->bytes : 0);
    }
    rank_sums(&sums, d->volumes);
}

static void run_measurement(void *arg)
{
    struct sup_meter *m = arg;
    struct sup_report *r = &m->next;
    for (size_t i = 0; i < m->places.count; i++) {
        /* Most hosts lack some of these places. */
        (void)measure_place(r, m->places.v[i].key, m->places.v[i].value);
    }
    for (size_t i = 0; i < m->dirs.count; i++) {
        int rc = measure_place(r, m->dirs.v[i], "--supplies_dirs");
        if (rc < 0 && r->failure == NULL) {
            r->failure = plug_format("%.100s: %s. Correct --supplies_dirs", m->dirs.v[i],
                                     mu_strerror(rc));
        }
    }
    for (size_t i = 0; i < r->disks.count; i++) {
        if (strstr(r->disks.v[i].purpose, PLUG_PURPOSE_WORK_DIR) != NULL) {
            find_largest_logs(&m->sandboxes, &r->disks.v[i]);
        }
    }
    sup_memory_measure(&m->memory, m->began_ms, r);
    r->files = count_files();
    r->connections.used = read_count("/proc/sys/net/netfilter/nf_conntrack_count");
    r->connections.all = read_count("/proc/sys/net/netfilter/nf_conntrack_max");
}

/* ---- on the loop ---- */

static void add_certificate(struct sup_report *r,
                            enum sup_certificate_kind kind,
                            const char *source,
                            struct tls_span span)
{
    if (span.until_ms != 0) {
        const struct sup_certificate c = {kind, plug_strdup(source), span.from_ms,
                                          span.until_ms};
        MU_VEC_PUSH(&r->certificates, c);
    }
}

static void on_ends(void *report, const char *flag, const struct tls_ends *ends)
{
    add_certificate(report, SUP_OWN, flag, ends->own);
    add_certificate(report, SUP_AUTHORITY, flag, ends->authority);
}

static void poll_engine_test(const struct mu_host *host, struct sup_report *r)
{
    void *instance;
    const struct plug_engine_test_calls *test =
        host->find_interface(host, PLUG_ENGINE_TEST_INTERFACE, &instance);
    if (test != NULL) {
        struct plug_engine_test_state state = test->poll(instance);
        r->engine_problem = plug_strdup(state.problem);
        r->is_testing_engine = state.is_running;
        if (state.restart_ms != 0) {
            r->engine_age_ms = host->now_ms(host) - state.restart_ms + 1;
        }
    }
}

static void on_measurement_done(void *arg)
{
    struct sup_meter *m = arg;
    m->is_busy = false;
    mu_pairs_release(&m->places);
    mu_pairs_release(&m->sandboxes);
    sup_report_release(&m->latest);
    m->latest = m->next;
    m->latest.platform = plug_own_platform();
    sup_volume_gauge_poll(&m->volumes, m->core, m->jobs, &m->latest.volumes);
    for (size_t i = 0; i < m->latest.disks.count; i++) {
        find_largest_volumes(&m->latest.volumes, &m->latest.disks.v[i]);
    }
    m->next = (struct sup_report){0};
    m->measured_cb(m->arg);
}

void sup_meter_measure(struct sup_meter *m)
{
    uint64_t now_ms = m->host->now_ms(m->host);
    if (m->is_busy) {
        if (now_ms - m->began_ms >= HANGS_MS) {
            mu_text_set(&m->latest.failure,
                        "a file system does not respond, so the host's other disks and "
                        "its certificates are not watched either. Check its mounts");
            m->measured_cb(m->arg);
        }
        return;
    }
    void *instance;
    const struct tls_ends_calls *tls =
        m->host->find_interface(m->host, TLS_ENDS_INTERFACE, &instance);
    if (tls != NULL) {
        tls->each(instance, on_ends, &m->next);
    }
    add_certificate(&m->next, SUP_ZOOKEEPER, "ZooKeeper", m->zookeeper);
    poll_engine_test(m->host, &m->next);
    sup_places_find(m->host, m->core, m->roles, &m->places);
    sup_logs_list(m->core, &m->sandboxes);
    sup_memory_find_consumers(m->core, &m->next.memory);
    m->is_busy = true;
    m->began_ms = now_ms;
    plug_jobs_work(m->jobs, run_measurement, on_measurement_done, m);
}

void sup_meter_start(struct sup_meter *m)
{
    sup_memory_init(&m->memory, m->core);
    const char *dir = mu_core_flag(m->core, "secure_dir").text;
    if ((m->roles & MU_ROLE_MASTER) == 0 || dir == NULL || dir[0] == '\0') {
        return;
    }
    /* This file changes only when the master joins, which is before it starts. */
    mu_auto_free char *path = plug_format("%s/masters/identity.pem", dir);
    if (access(path, R_OK) == 0) { /* otherwise OpenSSL need not be loaded */
        m->zookeeper = tls_span_of_file(path);
    }
}

void sup_meter_release(struct sup_meter *m)
{
    assert(!m->is_busy);
    mu_strings_release(&m->dirs);
    sup_volumes_release(&m->volumes.latest);
    sup_memory_release(&m->memory);
    sup_report_release(&m->latest);
}
