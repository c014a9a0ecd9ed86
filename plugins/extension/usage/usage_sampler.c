/* See usage_sampler.h.
 *
 * Time is divided into rounds. Each round takes the list of running tasks from the
 * agent's state machine and asks the containerizer of each task once for the task's
 * usage. */
#include "usage_sampler.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/host_calls.h"
#include "base/map.h"
#include "base/parse.h"
#include "base/vec.h"
#include "system/file.h"

enum {
    OPEN_MAX = 4,
    /* A round is divided into this many time slots. The tasks of one slot are measured
     * together, so that the agent wakes up at most 30 times in a round. */
    SLOTS = 30,
    /* The host's first sample needs two readings. The first round begins early, so that
     * users need not wait a whole interval for that sample. */
    FIRST_ROUND_MS = 1000,
    /* A reading is fresh for FRESH_MS, or for FRESH_PER_TASK_MS for each task if that is
     * longer. So clients cause at most 100 readings a second, however often they ask. */
    FRESH_MS = 1000,
    FRESH_PER_TASK_MS = 10,
    WAIT_MS = 2000, /* the longest time that a client waits for readings */
};

struct tracked {
    struct mu_container_id id;
    const struct agent_containerizer *by;
    struct usage_history history;
    uint64_t round; /* the last round in which the task was running */
    bool is_asked;
    /* The newest reading, for a round or for a client. Only rounds add to the history. */
    struct mu_container_usage latest;
    int64_t latest_wall_ms; /* 0: no reading yet */
    uint64_t answered_ms;   /* monotonic: the last answer, even an error; 0: none */
    bool is_wanted;         /* a client waits for a reading */
};

struct waiter {
    mu_cb cb;
    void *arg;
};

struct usage_sampler {
    const struct mu_host *host;
    const struct mu_agent_services *agent;
    uint64_t interval_ms;
    struct usage_history of_host;
    bool is_host_asked;
    struct mu_map tracked;         /* container id -> struct tracked */
    MU_VEC(struct tracked *) list; /* the tasks of this round */
    size_t next;                   /* index in list of the next task to ask about */
    size_t open;                   /* questions of this round without an answer */
    uint64_t round;                /* changes when open questions are given up */
    /* round_ms is the start of the round. At patience_ms, the open questions are given
     * up. */
    uint64_t round_ms, patience_ms;
    struct mu_timer *timer;
    bool has_begun; /* the first round has listed its tasks */
    bool is_stopped;
    /* Readings for clients. They do not take the turns of a round. */
    MU_VEC(struct mu_container_id) wanted; /* not asked about yet */
    size_t wanted_open;                    /* questions without an answer */
    MU_VEC(struct waiter) waiters;
    struct mu_timer *waiters_timer;
    struct mu_timer *report_timer; /* NULL: the master wants no reports */
    uint64_t report_link, report_until_ms;
};

/* A question to a containerizer. The task may have ended before the answer arrives. */
struct question {
    struct usage_sampler *sampler;
    struct mu_container_id id;
    uint64_t round;
};

static void go_on(struct usage_sampler *s);

static struct mu_now now_of(const struct usage_sampler *s)
{
    const struct mu_host *host = s->host;
    return (struct mu_now){host->now_ms(host), host->wall_ms(host)};
}

/* ---- the host ---- */

struct host_reading {
    struct usage_sampler *sampler;
    struct mu_container_usage usage;
    int status;
};

static void read_host(void *arg)
{
    struct host_reading *r = arg;
    r->status = usage_host_read(&r->usage);
}

static void on_host_read(void *arg)
{
    struct host_reading *r = arg;
    struct usage_sampler *s = r->sampler;
    struct mu_now now = now_of(s);
    s->is_host_asked = false;
    if (r->status == 0) {
        usage_history_add(&s->of_host, &now, &r->usage);
    }
    free(r);
}

static void ask_host(struct usage_sampler *s)
{
    /* The workers may be busy with large downloads or removals. One pending reading in
     * their queue is enough. */
    if (s->is_host_asked) {
        return;
    }
    /* Reading /proc/stat is slow on a host with many CPUs, so a worker reads the file. */
    struct host_reading *r = MU_NEW(struct host_reading);
    r->sampler = s;
    s->is_host_asked = s->host->work(s->host, read_host, on_host_read, r) == 0;
    if (!s->is_host_asked) {
        free(r);
    }
}

/* ---- the tasks ---- */

/* Note an answer. Returns NULL if the task has ended. */
static struct tracked *
note(const struct question *q, int status, const struct mu_container_usage *usage)
{
    struct tracked *t = mu_map_get(&q->sampler->tracked, q->id.s);
    struct mu_now now = now_of(q->sampler);
    if (t != NULL) {
        t->answered_ms = now.mono_ms;
        t->latest = status == 0 ? *usage : t->latest;
        t->latest_wall_ms = status == 0 ? now.wall_ms : t->latest_wall_ms;
    }
    return t;
}

/* Returns false if the containerizer refuses, and cb never runs. */
static bool send_question(struct usage_sampler *s, struct tracked *t, mu_usage_cb cb)
{
    struct question *q = MU_NEW(struct question);
    *q = (struct question){s, t->id, s->round};
    struct mu_error err;
    if (t->by->ops->usage(t->by->instance, &t->id, cb, q, &err) != 0) {
        free(q);
        return false;
    }
    return true;
}

static void on_usage(void *arg, int status, const struct mu_container_usage *usage)
{
    struct question *q = arg;
    struct usage_sampler *s = q->sampler;
    struct tracked *t = note(q, status, usage);
    if (t != NULL) {
        t->is_asked = false;
    }
    /* Ignore errors. An error normally means that the container has ended, and the
     * machine is notified of that soon. */
    if (t != NULL && status == 0) {
        struct mu_now now = now_of(s);
        usage_history_add(&t->history, &now, usage);
    }
    /* on_timer() gives up the questions of a round that takes too long. They do not count
     * in `open` any more. */
    bool is_awaited = q->round == s->round;
    free(q);
    if (is_awaited && !s->is_stopped) {
        s->open--;
        go_on(s);
    }
}

static void ask(struct usage_sampler *s, struct tracked *t)
{
    /* The task's containerizer has not yet answered the question of an earlier round. */
    if (t->is_asked) {
        return;
    }
    t->is_asked = send_question(s, t, on_usage);
    s->open += t->is_asked ? 1 : 0;
}

/* The time since a new task began to run, for its first sample. The result is only an
 * estimate, because the start is recorded only as a wall-clock time, and that clock can
 * jump. */
static int64_t age_ms(const struct mu_local_task_row *row, int64_t wall_ms)
{
    for (size_t i = 0; i < row->status_count; i++) {
        if (row->statuses[i].state == MU_TASK_RUNNING) {
            int64_t age = wall_ms - row->statuses[i].wall_ms;
            /* Use at least 1 s. With a very short age, the CPU time that the task needed
             * to start would look like a huge load. */
            return age > 1000 ? age : 1000;
        }
    }
    return 1000;
}

static bool is_running(const struct mu_local_task_row *row)
{
    return !row->completed &&
           (row->state == MU_TASK_RUNNING || row->state == MU_TASK_KILLING);
}

/* Find or add the entry of a task. Returns NULL if the task cannot be measured. */
static struct tracked *track(struct usage_sampler *s, const struct mu_local_task_row *row)
{
    const struct agent_containerizer *by = agent_containerizer_find(
        s->agent->containerizers, s->agent->containerizer_count, row->containerizer);
    if (!is_running(row) || by == NULL) {
        return NULL;
    }
    struct tracked *t = mu_map_get(&s->tracked, row->container->s);
    if (t == NULL) {
        struct mu_now now = now_of(s);
        t = MU_NEW(struct tracked);
        t->id = *row->container;
        t->by = by;
        /* The start time is known only for tasks that appear after the first round. Tasks
         * of the first round may have run for days before this agent started, and their
         * lists of statuses do not go back that far. */
        if (s->has_begun) {
            usage_history_begin(&t->history,
                                (int64_t)now.mono_ms - age_ms(row, now.wall_ms));
        }
        (void)mu_map_put(&s->tracked, t->id.s, t);
    }
    return t;
}

static void on_task(void *arg, const void *row)
{
    struct usage_sampler *s = arg;
    struct tracked *t = track(s, row);
    if (t != NULL) {
        t->round = s->round;
        MU_VEC_PUSH(&s->list, t);
    }
}

static void forget(struct usage_sampler *s, struct tracked *t)
{
    (void)mu_map_remove(&s->tracked, t->id.s);
    usage_history_release(&t->history);
    free(t);
}

/* ---- rounds ---- */

static void begin_round(struct usage_sampler *s)
{
    s->round_ms = s->host->now_ms(s->host);
    s->next = 0;
    MU_VEC_CLEAR(&s->list);
    ask_host(s);
    (void)s->agent->query(s->agent->impl, MU_Q_LOCAL_TASKS, NULL, on_task, s);
    mu_map_foreach_safe (e, &s->tracked) {
        struct tracked *t = e->value;
        /* on_task() has marked all tasks that still run. */
        if (t->round != s->round) {
            forget(s, t);
        }
    }
    s->has_begun = true;
}

static uint64_t due_ms(const struct usage_sampler *s, size_t i)
{
    /* The first division rounds down, so the tasks of a slot get the same time. */
    return s->round_ms + i * SLOTS / s->list.count * s->interval_ms / SLOTS;
}

static void on_timer(void *arg)
{
    struct usage_sampler *s = arg;
    s->timer = NULL;
    uint64_t now_ms = s->host->now_ms(s->host);
    if (now_ms >= s->patience_ms) {
        /* Give up the questions that are still open, so that new ones can be asked. */
        s->round++;
        s->open = 0;
        s->patience_ms = now_ms + s->interval_ms;
        if (s->next == s->list.count) {
            begin_round(s);
        }
    }
    go_on(s);
}

/* Ask about all tasks that are due, and set the timer for the next ones. */
static void go_on(struct usage_sampler *s)
{
    const struct mu_host *host = s->host;
    uint64_t now_ms = host->now_ms(host);
    while (s->next < s->list.count && s->open < OPEN_MAX &&
           due_ms(s, s->next) <= now_ms) {
        s->next++;
        ask(s, s->list.v[s->next - 1]);
    }
    /* If no further question is allowed, the next answer calls this function again. */
    bool must_wait = s->next == s->list.count || s->open == OPEN_MAX;
    uint64_t at_ms = must_wait ? s->patience_ms : due_ms(s, s->next);
    host->timer_cancel(host, s->timer);
    s->timer = host->timer_start(host, at_ms > now_ms ? at_ms - now_ms : 0, on_timer, s);
}

/* ---- readings for clients ---- */

static void wake_waiters(struct usage_sampler *s)
{
    host_timer_stop(s->host, &s->waiters_timer);
    struct waiter *all = s->waiters.v;
    size_t count = s->waiters.count;
    memset(&s->waiters, 0, sizeof(s->waiters)); /* a callback may ask again */
    for (size_t i = 0; i < count; i++) {
        all[i].cb(all[i].arg);
    }
    free(all);
}

static void on_waiters_timer(void *arg)
{
    struct usage_sampler *s = arg;
    s->waiters_timer = NULL;
    wake_waiters(s);
}

static void on_wanted(void *arg, int status, const struct mu_container_usage *usage);

static void ask_wanted(struct usage_sampler *s)
{
    while (!s->is_stopped && s->wanted.count > 0 && s->wanted_open < OPEN_MAX) {
        struct tracked *t = mu_map_get(&s->tracked, s->wanted.v[--s->wanted.count].s);
        if (t != NULL) {
            t->is_wanted = send_question(s, t, on_wanted);
            s->wanted_open += t->is_wanted ? 1 : 0;
        }
    }
}

static void on_wanted(void *arg, int status, const struct mu_container_usage *usage)
{
    struct usage_sampler *s = ((struct question *)arg)->sampler;
    struct tracked *t = note(arg, status, usage);
    free(arg);
    if (t != NULL) {
        t->is_wanted = false;
    }
    s->wanted_open--;
    ask_wanted(s);
    if (s->wanted_open == 0) {
        wake_waiters(s);
    }
}

static void want_if_stale(void *arg, const void *row)
{
    struct usage_sampler *s = arg;
    struct tracked *t = track(s, row);
    uint64_t fresh_ms = s->tracked.count * FRESH_PER_TASK_MS;
    fresh_ms = fresh_ms > FRESH_MS ? fresh_ms : FRESH_MS;
    if (t != NULL && !t->is_wanted &&
        (t->answered_ms == 0 || now_of(s).mono_ms - t->answered_ms >= fresh_ms)) {
        t->is_wanted = true;
        MU_VEC_PUSH(&s->wanted, t->id);
    }
}

bool usage_sampler_measure(void *sampler, mu_cb cb, void *arg)
{
    struct usage_sampler *s = sampler;
    const struct mu_host *host = s->host;
    if (s->timer == NULL) {
        return false; /* not started yet, or stopped */
    }
    (void)s->agent->query(s->agent->impl, MU_Q_LOCAL_TASKS, NULL, want_if_stale, s);
    ask_wanted(s);
    if (s->wanted_open == 0) {
        return false;
    }
    MU_VEC_PUSH(&s->waiters, ((struct waiter){cb, arg}));
    if (s->waiters_timer == NULL) {
        s->waiters_timer = host->timer_start(host, WAIT_MS, on_waiters_timer, s);
    }
    return true;
}

/* ---- life ---- */

struct usage_sampler *usage_sampler_create(const struct mu_host *host,
                                           uint64_t interval_ms)
{
    struct usage_sampler *s = MU_NEW(struct usage_sampler);
    s->host = host;
    s->interval_ms = interval_ms;
    return s;
}

void usage_sampler_attach(void *sampler, const struct mu_agent_services *agent)
{
    ((struct usage_sampler *)sampler)->agent = agent;
}

void usage_sampler_start(void *sampler)
{
    struct usage_sampler *s = sampler;
    if (!s->is_stopped) {
        ask_host(s);
        s->timer = s->host->timer_start(s->host, FIRST_ROUND_MS, on_timer, s);
    }
}

void usage_sampler_stop(void *sampler)
{
    struct usage_sampler *s = sampler;
    s->is_stopped = true;
    host_timer_stop(s->host, &s->timer);
    host_timer_stop(s->host, &s->report_timer);
    wake_waiters(s);
}

void usage_sampler_close(void *sampler, mu_cb cb, void *arg)
{
    struct usage_sampler *s = sampler;
    usage_sampler_stop(s);
    (void)s->host->timer_start(s->host, 0, cb, arg);
}

void usage_sampler_destroy(void *sampler)
{
    struct usage_sampler *s = sampler;
    mu_map_foreach_safe (e, &s->tracked) {
        forget(s, e->value);
    }
    mu_map_release(&s->tracked);
    MU_VEC_RELEASE(&s->list);
    MU_VEC_RELEASE(&s->wanted);
    usage_history_release(&s->of_host);
    free(s);
}

/* ---- answers ---- */

struct rows {
    const struct usage_sampler *sampler;
    struct mu_agent_id agent_id;
    mu_row_cb cb;
    void *arg;
    int count;
};

static void
put_row(struct rows *rows, const struct usage_history *h, struct mu_usage_row *row)
{
    row->agent_id = rows->agent_id.s;
    row->samples = h->samples;
    row->sample_count = h->count;
    rows->cb(rows->arg, row);
    rows->count++;
}

static void put_task(void *arg, const void *data)
{
    struct rows *rows = arg;
    const struct mu_local_task_row *task = data;
    const struct tracked *t =
        is_running(task) ? mu_map_get(&rows->sampler->tracked, task->container->s) : NULL;
    /* Skip a new task that no round or client has asked about yet. */
    if (t != NULL) {
        struct mu_usage_row row = {
            .task_id = task->info->id.s,
            .framework_id = task->info->framework_id.s,
            .latest = t->latest_wall_ms != 0 ? &t->latest : NULL,
            .latest_ms = t->latest_wall_ms,
        };
        put_row(rows, &t->history, &row);
    }
}

static void copy_agent_id(void *arg, const void *data)
{
    struct mu_agent_id *id = arg;
    /* The id is empty until the agent has registered for the first time. */
    (void)snprintf(id->s, sizeof(id->s), "%s", ((const struct mu_agent_row *)data)->id);
}

int usage_sampler_query(void *sampler, const char *task_id, mu_row_cb cb, void *arg)
{
    struct usage_sampler *s = sampler;
    struct rows rows = {.sampler = s, .cb = cb, .arg = arg};
    (void)s->agent->query(s->agent->impl, MU_Q_LOCAL_AGENT, NULL, copy_agent_id,
                          &rows.agent_id);
    if (task_id == NULL) {
        struct mu_usage_row row = {0};
        put_row(&rows, &s->of_host, &row);
    }
    (void)s->agent->query(s->agent->impl, MU_Q_LOCAL_TASKS, task_id, put_task, &rows);
    return rows.count;
}

/* ---- reports to the master ---- */

static void add_usage(void *arg, const void *data)
{
    struct mu_msg *msg = arg;
    const struct mu_usage_row *row = data;
    /* The query always returns a row for the host, so the id is set even without
     * tasks. */
    (void)snprintf(msg->agent_id.s, sizeof(msg->agent_id.s), "%s", row->agent_id);
    /* The master shows only the newest values. The agent itself answers queries about the
     * last hour. */
    if (row->task_id != NULL && row->sample_count > 0) {
        mu_msg_add_usage(msg, row->task_id, row->framework_id,
                         &row->samples[row->sample_count - 1]);
    }
}

static void report_usage(void *arg)
{
    struct usage_sampler *s = arg;
    s->report_timer = NULL;
    if (s->host->now_ms(s->host) >= s->report_until_ms) {
        return;
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_USAGE);
    (void)usage_sampler_query(s, NULL, add_usage, &msg);
    /* If the link has ended, this does nothing. */
    s->agent->send(s->agent->impl, s->report_link, &msg);
    mu_msg_release(&msg);
    s->report_timer = s->host->timer_start(s->host, USAGE_INTERVAL_MS, report_usage, s);
}

void usage_sampler_on_want(void *sampler, uint64_t link, uint64_t for_ms)
{
    struct usage_sampler *s = sampler;
    /* On a new link, the master has no report of this agent yet. */
    bool is_new = s->report_timer == NULL || s->report_link != link;
    s->report_link = link;
    s->report_until_ms = s->host->now_ms(s->host) + for_ms;
    /* The master repeats WANT_USAGE. Only the first message starts the reports, and later
     * messages extend the time. */
    if (is_new && !s->is_stopped) {
        s->host->timer_cancel(s->host, s->report_timer);
        report_usage(s);
    }
}

/* ---- the whole host ---- */

/* Enough for the lines that this module needs, which are at the start of both files. */
#define TEXT_MAX 2048u

/* Read a number, with blanks before it, and move *at behind it. */
static bool take_number(const char **at, uint64_t *out)
{
    const char *from = *at + strspn(*at, " ");
    size_t len = strspn(from, "0123456789");
    char digits[24]; /* UINT64_MAX has 20 digits */
    if (len >= sizeof(digits)) {
        return false;
    }
    memcpy(digits, from, len);
    digits[len] = '\0';
    *at = from + len;
    return mu_parse_u64(digits, out, NULL) == 0;
}

int usage_host_parse_cpu(const char *stat, struct mu_container_usage *out)
{
    /* The times, in ticks: user, nice, system, idle, iowait, irq, softirq (proc(5)). The
     * time of guests is part of `user`. */
    uint64_t t[7] = {0};
    bool is_valid = strncmp(stat, "cpu ", 4) == 0;
    const char *at = is_valid ? stat + 4 : stat;
    for (size_t i = 0; i < 7 && is_valid; i++) {
        is_valid = take_number(&at, &t[i]);
    }
    if (!is_valid) {
        return -EINVAL;
    }
    uint64_t tick_us = 1000000u / (uint64_t)sysconf(_SC_CLK_TCK);
    /* In idle and iowait, the CPU has nothing to do. */
    out->cpu_user_us = (t[0] + t[1]) * tick_us;
    out->cpu_system_us = (t[2] + t[5] + t[6]) * tick_us;
    return 0;
}

static bool find_kb(const char *text, const char *name, uint64_t *out_bytes)
{
    const char *at = strstr(text, name);
    uint64_t kb = 0;
    if (at == NULL) {
        return false;
    }
    at += strlen(name);
    if (!take_number(&at, &kb)) {
        return false;
    }
    /* The file says kB, but means 1,024 bytes. */
    *out_bytes = kb * 1024;
    return true;
}

int usage_host_parse_mem(const char *meminfo, struct mu_container_usage *out)
{
    uint64_t total = 0, available = 0;
    if (!find_kb(meminfo, "MemTotal:", &total) ||
        !find_kb(meminfo, "MemAvailable:", &available)) {
        return -EINVAL;
    }
    /* Caches that the kernel can drop count as available. */
    out->mem_rss_bytes = total > available ? total - available : 0;
    out->mem_limit_bytes = total;
    return 0;
}

int usage_host_read(struct mu_container_usage *out)
{
    char text[TEXT_MAX];
    struct mu_container_usage usage = {.struct_size = sizeof(usage)};
    int rc = file_read_start("/proc/stat", text, sizeof(text));
    rc = rc < 0 ? rc : usage_host_parse_cpu(text, &usage);
    rc = rc < 0 ? rc : file_read_start("/proc/meminfo", text, sizeof(text));
    rc = rc < 0 ? rc : usage_host_parse_mem(text, &usage);
    if (rc == 0) {
        *out = usage;
    }
    return rc;
}

/* ---- histories ---- */

#define FIRST_CAPACITY 8u

void usage_history_begin(struct usage_history *h, int64_t mono_ms)
{
    h->read_ms = mono_ms;
    h->has_reading = true; /* the start counts as a reading of 0 CPU time */
}

/* Make space for one more sample. The array grows gradually, because most tasks of a busy
 * agent are young and have few samples. */
static void make_room(struct usage_history *h)
{
    if (h->count == USAGE_SAMPLES_MAX) {
        /* Readers need one array with the oldest sample first. Moving 6 kB every 15 s
         * costs less than copying a ring buffer for each reader. */
        h->count--;
        memmove(h->samples, h->samples + 1, h->count * sizeof(*h->samples));
    } else if (h->count == h->cap) {
        size_t cap = h->cap == 0 ? FIRST_CAPACITY : 2 * h->cap;
        h->cap = cap < USAGE_SAMPLES_MAX ? cap : USAGE_SAMPLES_MAX;
        h->samples = mu_xrealloc(h->samples, h->cap * sizeof(*h->samples));
    }
}

static uint32_t busy_milli(uint64_t from_us, uint64_t to_us, int64_t elapsed_ms)
{
    /* Some containerizers add up the CPU time of the living processes. That sum shrinks
     * when a process ends. */
    uint64_t used_us = to_us > from_us ? to_us - from_us : 0;
    /* Microseconds per millisecond are thousandths of a core. */
    uint64_t milli = used_us / (uint64_t)(elapsed_ms > 0 ? elapsed_ms : 1);
    return milli < UINT32_MAX ? (uint32_t)milli : UINT32_MAX;
}

void usage_history_add(struct usage_history *h,
                       const struct mu_now *now,
                       const struct mu_container_usage *usage)
{
    int64_t now_ms = (int64_t)now->mono_ms;
    const struct mu_usage_sample sample = {
        .wall_ms = now->wall_ms,
        .mem_bytes = usage->mem_rss_bytes,
        .cpu_milli =
            busy_milli(h->latest.cpu_user_us + h->latest.cpu_system_us,
                       usage->cpu_user_us + usage->cpu_system_us, now_ms - h->read_ms),
        .processes = usage->processes,
    };
    /* A reading has the total CPU time since the start. The load is the difference of two
     * readings, so a sample needs an earlier reading. */
    if (h->has_reading) {
        make_room(h);
        h->samples[h->count++] = sample;
    }
    h->latest = *usage;
    h->read_ms = now_ms;
    h->has_reading = true;
}

void usage_history_release(struct usage_history *h)
{
    free(h->samples);
    *h = (struct usage_history){0};
}
