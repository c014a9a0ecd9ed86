/* See series.h. */
#include "series.h"

#include "apps/app_of_task.h"
#include "kit/alloc.h"

enum {
    ROUND_MS = 20000, /* divides a minute */
    WAKE_MS = 5000,
    /* An agent reports its usage for a minute after each query. In a large cluster these
     * reports are much work for the leader, so it lets the agents rest. */
    MANY_TASKS = 10000,
    REST_MS = 5 * 60000,
    AGENTS_AT_ONCE = 10,
    PAUSE_MS = 25,
};

static json_t *sample_of(json_t *samples, const char *prefix, const char *name)
{
    char key[MU_APP_ID_MAX + 1];
    (void)snprintf(key, sizeof(key), "%s%s", prefix, name);
    if (json_object_get(samples, key) == NULL) {
        json_object_set_new(samples, key, json_object());
    }
    return json_object_get(samples, key);
}

static void increase(json_t *sample, const char *key, uint64_t amount)
{
    /* The limit keeps the sums in range, whatever an agent reports. */
    int64_t sum =
        plug_number(sample, key) + (int64_t)(amount < UINT32_MAX ? amount : UINT32_MAX);
    json_object_set_new(sample, key, json_integer(sum));
}

static void submit_samples(struct hst *h, json_t **samples, int64_t at_ms, uint64_t ms)
{
    if (ms > 0 || json_object_size(*samples) > 0) {
        hst_submit(&h->worker, hst_db_measure,
                   json_pack("{s:I,s:I,s:o}", "at", (json_int_t)at_ms, "ms",
                             (json_int_t)ms, "samples", *samples),
                   NULL, NULL);
        *samples = json_object();
    }
}

/* ---- requests ---- */

static void on_count(void *arg, const struct mu_request_count *c)
{
    struct hst *h = arg;
    const char *names[] = {c->app_id, hst_host_of(h, c->agent_id)};
    for (size_t i = 0; i < 2 && names[i] != NULL; i++) {
        json_t *s = sample_of(h->counts, i == 0 ? "" : "@", names[i]);
        increase(s, "requests", c->requests);
        increase(s, "errors", c->bad);
        increase(s, "slow", c->slow);
    }
}

void hst_series_flush(struct hst *h)
{
    uint64_t now_ms = h->host->now_ms(h->host);
    /* Without a proxy nobody counts requests, which is a gap. */
    if (h->counted_wall_ms != 0 &&
        (h->proxy_count > 0 || json_object_size(h->counts) > 0)) {
        submit_samples(h, &h->counts, h->counted_wall_ms, now_ms - h->counted_ms);
    }
    h->counted_ms = now_ms;
    h->counted_wall_ms = h->counts_timer != NULL ? h->host->wall_ms(h->host) : 0;
}

static void on_counts_timer(void *arg)
{
    struct hst *h = arg;
    uint64_t wait_ms = ROUND_MS - (uint64_t)h->host->wall_ms(h->host) % ROUND_MS;
    h->counts_timer = h->host->timer_start(h->host, wait_ms + 1, on_counts_timer, h);
    hst_series_flush(h);
}

/* ---- processor and memory ---- */

static void add_reading(json_t *sample, const struct mu_usage_sample *u)
{
    increase(sample, "readings", plug_number(sample, "readings") == 0);
    increase(sample, "cpu", u->cpu_milli);
    increase(sample, "mem", u->mem_bytes / 1024);
}

struct reading {
    struct hst *h;
    struct mu_usage_sample sum;
};

static void on_task_usage(void *arg, const void *row)
{
    struct reading *r = arg;
    const struct mu_usage_row *u = row;
    struct plug_app_id app;
    if (u->task_id != NULL && u->sample_count > 0 && !r->h->is_waking) {
        const struct mu_usage_sample *last = &u->samples[u->sample_count - 1];
        r->h->measured_count++;
        r->sum.cpu_milli += last->cpu_milli;
        r->sum.mem_bytes += last->mem_bytes;
        if (plug_app_of_task(u->task_id, &app) && !plug_is_task_of_run(u->task_id)) {
            add_reading(sample_of(r->h->usage, "", app.s), last);
        }
    }
}

static void read_agent(void *arg, const void *row)
{
    struct hst *h = arg;
    const struct mu_agent_row *a = row;
    struct reading r = {.h = h};
    h->task_count += a->task_count;
    if (a->connected &&
        (a->task_count == 0 ||
         h->core->query(h->core, MU_Q_USAGE, a->id, on_task_usage, &r) > 0) &&
        !h->is_waking) {
        add_reading(sample_of(h->usage, "@", a->hostname), &r.sum);
    }
}

/* A round reads all agents, a few at a time. A waking round only makes them report. */
static void on_usage_timer(void *arg)
{
    struct hst *h = arg;
    uint64_t wait_ms = PAUSE_MS;
    if (h->agents == NULL) {
        h->agents = h->core->read_begin(h->core, MU_Q_AGENTS, "");
        h->task_count = h->measured_count = 0;
    }
    if (h->core->read_next(h->agents, AGENTS_AT_ONCE, read_agent, h) <= 0) {
        h->core->read_end(mu_steal(&h->agents));
        /* An agent that has started with this master needs 30 s to measure all tasks. */
        if (h->rounds++ < 3 && h->measured_count < h->task_count) {
            json_object_clear(h->usage);
        }
        submit_samples(h, &h->usage, h->host->wall_ms(h->host), 0);
        wait_ms = h->is_waking                 ? WAKE_MS
                  : h->task_count > MANY_TASKS ? REST_MS
                                               : ROUND_MS;
        h->is_waking = wait_ms == REST_MS;
    }
    h->usage_timer = h->host->timer_start(h->host, wait_ms, on_usage_timer, h);
}

void hst_series_reset(struct hst *h)
{
    void *source;
    const struct mu_request_count_calls *calls =
        h->host->find_interface(h->host, MU_REQUEST_COUNTS_INTERFACE, &source);
    h->host->timer_cancel(h->host, mu_steal(&h->counts_timer));
    h->host->timer_cancel(h->host, mu_steal(&h->usage_timer));
    h->core->read_end(mu_steal(&h->agents));
    json_object_clear(h->usage);
    hst_series_flush(h);
    if (calls != NULL) {
        calls->listen(source, h->is_leading ? on_count : NULL, h);
    }
    if (h->is_leading && calls != NULL) {
        on_counts_timer(h);
    }
    if (h->is_leading) {
        h->is_waking = true;
        h->usage_timer = h->host->timer_start(h->host, WAKE_MS, on_usage_timer, h);
    }
}
