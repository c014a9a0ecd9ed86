/* See process.h. The work goes in rounds of fixed stages, with one question to HAProxy at
 * a time. A stage that has nothing to ask is skipped. A bad answer ends the round, and
 * the next one asks anew for the workers. Only a whole round confirms anything. */
#include "process.h"

#include <inttypes.h>
#include <signal.h>

#include "access_log.h"
#include "answers.h"
#include "base/hash.h"
#include "dead_peers.h"
#include "ejections.h"
#include "kit/alloc.h"
#include "metrics.h"
#include "own_answers.h"
#include "program.h"
#include "requests.h"
#include "setup.h"
#include "socket.h"
#include "times.h"
#include "trial.h"

#define BATCH_BYTES_MAX ((size_t)1024 * 1024 * 1024)
#define PROBLEM_BYTES_MAX 1000
#define OLD_WEB_WORKERS_MAX 16u /* of a gateway, without a connection to a TCP port */
#define SPARES_FACTOR_MAX 8u

enum hap_stage {
    STAGE_REST = 0,
    STAGE_FIND,     /* which workers are there? */
    STAGE_HANDOVER, /* has the last worker ceased to accept? */
    STAGE_LEARN,    /* what does a new worker have? */
    STAGE_CHANGES,
    STAGE_SITES,
    STAGE_DRAIN, /* connections of leaving instances */
    STAGE_DRAIN_OLD,
    STAGE_FRONTENDS, /* does the worker answer, and has it had traffic? */
    STAGE_BACKENDS,
    STAGE_REQUESTS,
    STAGE_BACKENDS_OLD,
    STAGE_SETTLE
};

struct hap_process {
    const struct mu_host *host;
    struct hap_process_events events;
    void *arg;
    struct hap_model model;
    struct hap_setup setup;
    struct hap_metrics metrics;
    struct hap_answer_counts own_answers;
    struct hap_access_log log;
    struct trf_program *program;
    const struct hap_process *giver;
    const char *title; /* the subject of a sentence */

    /* The program. Neither runs nor is down until program.c has looked for it. */
    bool runs, is_down, is_loading;
    bool has_loaded;         /* or has failed to, as the output of 3.1 and later says */
    bool omits_certificates; /* at a start after one that failed */
    struct hap_processes processes;
    struct hap_facts facts;
    bool must_find, must_learn;
    bool awaits_handover;   /* the last worker shares all sockets with the new one */
    unsigned wrong_answers; /* in a row */

    /* The round */
    uint32_t stage;
    struct hap_call *call;
    /* An open question to a silent old worker. Rounds that begin meanwhile ask no old
     * worker for numbers, so they prove no drain and begin no reload. */
    struct hap_call *late_call;
    bool skips_old;
    struct hap_batch batch;
    struct mu_map names; /* the backends that the old workers are asked about */
    struct mu_map_entry *next_name;
    size_t old_index;
    bool is_tick_due, is_tick, wants_stats, has_stats;
    uint64_t frontends_hash, counted_hash;
    uint64_t asked_hash;     /* frontends_hash at the last question about releases */
    uint64_t fresh_until_ms; /* the counters have only new growth until then */
    uint64_t began_ms, changed_ms, resume_ms;

    bool is_outdated;  /* the worker runs code that an update has replaced */
    bool must_compare; /* the frame with that of the worker */
    bool is_blamed;    /* a certificate is the cause of this load's failure */
    bool lists_early;  /* see hap_processes_command() */
    uint64_t reloads_before, reload_ms, gap_ms;
    struct hap_trial trial;
    bool awaits_trial; /* not if the program has ended meanwhile */

    uint64_t mark, round_mark;
    bool has_mark, has_round_mark, must_repeat;
    char *alert, *failure, *reported;
    bool is_full; /* the worker has as many connections as it takes */

    struct mu_timer *timer, *ticker;
    uint64_t timer_ms, ticks;
    unsigned silent_ticks, old_silent_ticks;
    int silent_old_worker;
    size_t progress; /* of the call at the last tick */
    struct hap_dead_peers dead_peers;

    bool is_closing;
    mu_cb closed_cb;
    void *closed_arg;
};

static void advance(struct hap_process *h);

static uint64_t time_of(const struct hap_process *h)
{
    return h->host->now_ms(h->host);
}

static void on_hap_timer(void *arg)
{
    struct hap_process *h = arg;
    h->timer = NULL;
    advance(h);
}

static void wake_in(struct hap_process *h, uint64_t delay_ms)
{
    if (!h->is_closing && (h->timer == NULL || time_of(h) + delay_ms < h->timer_ms)) {
        h->host->timer_cancel(h->host, h->timer);
        h->timer_ms = time_of(h) + delay_ms;
        h->timer = h->host->timer_start(h->host, delay_ms, on_hap_timer, h);
    }
}

static void wake_now(void *arg)
{
    wake_in(arg, 0);
}

static void give_up_round(struct hap_process *h, uint64_t pause_ms)
{
    h->stage = STAGE_REST;
    h->must_find = true;
    h->resume_ms = time_of(h) + pause_ms;
}

static void cancel_calls(struct hap_process *h)
{
    if (h->call != NULL) {
        hap_call_cancel(h->call);
    }
    if (h->late_call != NULL) {
        hap_call_cancel(h->late_call);
    }
}

/* ---- reports ---- */

static void set_failure(struct hap_process *h, const char *what, const char *why)
{
    free(h->failure);
    h->failure = what != NULL ? plug_format("%s %s: %s. ", h->title, what, why) : NULL;
}

static void on_service_problem(void *arg, const char *service_id, const char *text)
{
    struct hap_process *h = arg;
    if (text != NULL) {
        h->host->log(h->host, MU_WARN, "traffic has a problem", "service=%s problem=%s",
                     *service_id != '\0' ? service_id : "all", text);
    }
    h->events.problem(h->arg, service_id, text);
}

static void report_host_problem(struct hap_process *h)
{
    MU_AUTO_BUF(text, PROBLEM_BYTES_MAX);
    if (h->silent_ticks >= HAP_SILENT_TICKS && !h->is_loading) {
        (void)mu_buf_printf(&text, "%s does not respond. It is restarted if that lasts. ",
                            h->title);
    }
    if (h->old_silent_ticks >= HAP_SILENT_TICKS) {
        (void)mu_buf_printf(&text,
                            "%s has an earlier process, %d, that does not respond. It is "
                            "killed with its connections if that lasts. ",
                            h->title, h->silent_old_worker);
    }
    if (h->is_full) {
        (void)mu_buf_printf(&text,
                            "%s has reached its limit of %" PRIu32 " connections, so "
                            "further clients wait. Spread them over more hosts, or give "
                            "the agent at least 50,000 open files. ",
                            h->title, h->setup.frame.connections_max);
    }
    hap_log_problem(&h->log, &text);
    (void)mu_buf_puts(&text, h->failure != NULL ? h->failure : "");
    (void)mu_buf_puts(&text, mu_buf_str(&h->setup.problems));
    hap_certificates_problems(&h->setup.certificates, &text);
    if (text.len > 0) {
        text.data[--text.len] = '\0'; /* the last blank */
    }
    if (strcmp(mu_buf_str(&text), h->reported != NULL ? h->reported : "") != 0) {
        free(h->reported);
        h->reported = text.len > 0 ? mu_buf_take(&text) : NULL;
        on_service_problem(h, "", h->reported);
    }
}

/* Clients come and go at the limit, so the report begins near it and ends well below. */
static void count_clients(struct hap_process *h, uint64_t count)
{
    uint32_t limit = h->setup.frame.connections_max;
    h->is_full = count >= limit - limit / (h->is_full ? 10 : 100);
    if (h->model.is_gateway) {
        h->events.gauge(h->arg, "traffic/gateway/connections_open", count);
        h->host->gauge_set(h->host, "traffic/gateway/connections_limit", limit);
    }
}

static void repeat_reports(struct hap_process *h)
{
    h->must_repeat = false;
    hap_ejections_report_again(&h->model);
    mu_map_foreach (e, &h->model.leavers) {
        const struct hap_leaver *l = e->value;
        if (l->is_reported) {
            h->events.connections(h->arg, l->id, l->reported);
        }
    }
    mu_map_foreach (e, &h->model.services) {
        const struct hap_service *s = e->value;
        if (s->reported != NULL) {
            h->events.problem(h->arg, s->id, s->reported);
        }
    }
    if (h->reported != NULL) {
        h->events.problem(h->arg, "", h->reported);
    }
}

static void report_all(struct hap_process *h, bool may_confirm)
{
    hap_report_draining(&h->model, h->events.connections, h->arg);
    hap_model_review(&h->model, on_service_problem, h);
    if (may_confirm && h->has_round_mark) {
        h->has_round_mark = false;
        h->events.applied(h->arg, h->round_mark);
    }
}

static void take_mark(struct hap_process *h)
{
    if (h->has_mark) {
        h->round_mark = h->mark;
        h->has_round_mark = true;
        h->has_mark = false;
    }
}

/* ---- reloads ---- */

static bool may_need_reload(const struct hap_process *h)
{
    return h->must_compare || h->model.are_ports_changed || h->model.lacks_backends ||
           h->setup.https.needs_reload;
}

static uint64_t wait_for_reload_ms(const struct hap_process *h)
{
    uint64_t due_ms = h->late_call != NULL || h->trial.is_running
                          ? time_of(h) + HAP_TICK_MS
                          : h->reload_ms + h->gap_ms;
    return due_ms > time_of(h) ? due_ms - time_of(h) : 0;
}

static void begin_loading(struct hap_process *h)
{
    h->is_loading = true;
    h->has_loaded = false;
    h->is_blamed = false;
    h->must_find = true;
    h->silent_ticks = 0;
    free(mu_steal(&h->alert));
}

static void reload_failed(struct hap_process *h, const char *why)
{
    hap_setup_free_ports(&h->setup);
    h->must_compare = true;
    h->reload_ms = time_of(h);
    h->gap_ms = h->is_blamed ? 0 : HAP_GAP_AFTER_FAILURE_MS;
    if (!h->is_blamed) {
        set_failure(h, "cannot take new ports, services or certificates", why);
    }
}

/* No old worker with inner connections is ever ended. So reloads get rarer while such
 * workers pile up, and wait at the limit. */
static int make_room(struct hap_process *h, struct mu_error *err)
{
    size_t count = h->model.has_inner ? h->processes.old_count : 0;
    h->setup.frame.spares_factor =
        count < SPARES_FACTOR_MAX ? (uint32_t)count + 1 : SPARES_FACTOR_MAX;
    return count < HAP_OLD_WORKERS_MAX
               ? 0
               : mu_fail(err, MU_E_LIMIT,
                         "%zu of its earlier processes still have connections. Wait, or "
                         "stop the oldest with its connections: kill %d",
                         count, h->processes.old[count - 1]);
}

static void reload_if_needed(struct hap_process *h)
{
    struct mu_error err;
    h->must_compare = false;
    if (!hap_setup_prepare(&h->setup, &h->model, &h->facts, true, time_of(h)) &&
        !h->model.lacks_backends && !h->is_outdated) {
        hap_certificates_confirm(&h->setup.certificates);
        set_failure(h, NULL, NULL);
        h->events.settled(h->arg);
        return;
    }
    if (make_room(h, &err) < 0 || hap_setup_write(&h->setup, &h->model, &err) < 0) {
        h->is_blamed = false;
        reload_failed(h, err.text);
        return;
    }
    bool is_soon = time_of(h) - h->reload_ms < h->gap_ms + HAP_TICK_MS && h->gap_ms > 0;
    h->gap_ms = is_soon ? 2 * h->gap_ms : HAP_FIRST_GAP_MS;
    h->gap_ms = h->gap_ms < HAP_LONGEST_GAP_MS ? h->gap_ms : HAP_LONGEST_GAP_MS;
    h->reloads_before = h->processes.reloads;
    if (hap_setup_must_shed(&h->setup, &h->facts)) {
        hap_setup_link_gateway(&h->setup);
    }
    begin_loading(h);
    h->awaits_trial = h->lists_early && hap_trial_begin(&h->trial, h->host);
    if (!h->awaits_trial) {
        (void)trf_program_signal(h->program, SIGUSR2); /* otherwise ended() follows */
    }
}

static void end_old_worker(struct hap_process *h, int pid, const char *why)
{
    h->host->log(h->host, MU_WARN,
                 "an old worker of HAProxy is ended with its connections",
                 "pid=%d why=%s", pid, why);
    (void)kill(pid, SIGKILL); /* it may have ended */
}

static void take_new_worker(struct hap_process *h, const struct hap_processes *found)
{
    if (h->processes.worker != 0) {
        h->host->counter_add(h->host, "traffic/haproxy/reloads_total", 1);
        h->reload_ms = time_of(h);
    }
    h->host->log(h->host, MU_INFO, "HAProxy serves",
                 "gateway=%d worker=%d old_workers=%zu", h->model.is_gateway,
                 found->worker, found->old_count);
    for (size_t i = HAP_OLD_WORKERS_MAX; !h->model.has_inner && i < found->old_count;
         i++) {
        end_old_worker(h, found->old[i], "too many old workers have connections");
    }
    hap_metrics_forget_worker(&h->model);
    h->own_answers = (struct hap_answer_counts){0};
    hap_requests_reset(&h->model);
    hap_https_forget_worker(&h->setup.https, false);
    /* An earlier agent has reported the counts of a worker that it left behind. */
    h->fresh_until_ms = h->is_loading ? time_of(h) + HAP_STALE_COUNTS_MS : 0;
    if (h->is_loading && !h->omits_certificates) {
        hap_certificates_confirm(&h->setup.certificates);
    }
    hap_setup_free_ports(&h->setup);
    set_failure(h, NULL, NULL);
    h->omits_certificates = false;
    h->must_learn = true;
    h->awaits_handover = true;
    h->is_outdated = false;
    h->counted_hash = 0;
}

/* ---- answers ---- */

static bool take_processes(struct hap_process *h, char *answer)
{
    struct hap_processes found;
    if (!hap_read_processes(answer, &h->lists_early, &found)) {
        return false;
    }
    if (found.worker != h->processes.worker) {
        take_new_worker(h, &found);
    } else if (h->is_loading && found.reloads == h->reloads_before) {
        return false;
    } else if (h->is_loading) {
        reload_failed(h, h->alert != NULL ? h->alert : "the reload has failed");
    }
    if (found.old_count != h->processes.old_count) {
        h->counted_hash = 0;
    }
    h->processes = found;
    h->awaits_handover &= found.old_count > 0;
    h->silent_ticks = h->is_loading ? 0 : h->silent_ticks;
    h->is_loading = false;
    h->must_find = false;
    h->events.gauge(h->arg, "traffic/haproxy/old_workers", found.old_count);
    return true;
}

static bool take_results(struct hap_process *h, char *answer)
{
    struct mu_error err;
    if (hap_take_answers(&h->model, &h->batch, answer, &err) < 0) {
        h->host->log(h->host, MU_WARN, "HAProxy has refused a command", "why=%s",
                     err.text);
        h->wrong_answers++;
        return false;
    }
    h->wrong_answers = 0;
    h->must_learn = false;
    return true;
}

/* Any visitor can keep an old worker alive with a WebSocket. But a connection to a public
 * TCP port may be that of a database, so its worker stays until HAP_OLD_WORKERS_MAX. */
static void take_old_backends(struct hap_process *h, char *answer)
{
    bool is_whole = !hap_is_gone(answer) && hap_is_whole_answer(answer);
    bool has_tcp = hap_metrics_take(&h->metrics, h->host, &h->model, true, answer);
    if (is_whole && !has_tcp && !h->model.has_inner &&
        h->old_index > OLD_WEB_WORKERS_MAX) {
        end_old_worker(h, h->processes.old[h->old_index - 1],
                       "too many old workers have connections");
        h->must_find = true;
    }
}

static bool take_requests(struct hap_process *h, char *answers)
{
    for (char *answer; (answer = hap_next_answer(&answers)) != NULL;) {
        hap_requests_take(&h->model, answer);
    }
    hap_ejections_settle(&h->model); /* so that the next round begins at once */
    return answers[strspn(answers, "\n")] == '\0';
}

/* Returns false if the round cannot go on. */
static bool take_answer(struct hap_process *h, char *answer)
{
    char *first = NULL;
    h->model.now_ms = time_of(h);
    h->model.drops_counts = time_of(h) >= h->fresh_until_ms;
    switch ((enum hap_stage)h->stage) {
    case STAGE_FIND:
        return take_processes(h, answer);
    case STAGE_HANDOVER:
        h->awaits_handover =
            strstr(answer, "\nStopping: 1\n") == NULL && !hap_is_gone(answer);
        return !h->awaits_handover;
    case STAGE_LEARN:
        h->must_learn = !hap_learn(&h->model, answer, &h->facts);
        h->must_compare = true;
        return !h->must_learn;
    case STAGE_CHANGES:
        return take_results(h, answer);
    case STAGE_SITES:
        return hap_https_take(&h->setup.https, answer);
    case STAGE_DRAIN:
        hap_take_connections(&h->model, false, answer);
        return true;
    case STAGE_DRAIN_OLD:
        if (hap_is_gone(answer) || !hap_is_whole_answer(answer)) {
            return false;
        }
        hap_take_connections(&h->model, true, answer);
        return true;
    case STAGE_FRONTENDS:
        first = hap_next_answer(&answer);
        h->frontends_hash = first != NULL ? mu_hash64(0, first, strlen(first)) : 0;
        if (first != NULL) {
            count_clients(h, hap_count_open(first));
            hap_count_answers(&h->own_answers, h->host, &h->setup.frame.edge, answer);
        }
        return first != NULL;
    case STAGE_BACKENDS:
        (void)hap_metrics_take(&h->metrics, h->host, &h->model, false, answer);
        return true;
    case STAGE_REQUESTS:
        return take_requests(h, answer);
    case STAGE_BACKENDS_OLD:
        take_old_backends(h, answer);
        return true;
    case STAGE_REST: /* the program has ended meanwhile */
    case STAGE_SETTLE:
        break;
    }
    return false;
}

/* The old worker that the last question went to, or 0. */
static int asked_old_worker(const struct hap_process *h)
{
    bool is_of_old = h->stage == STAGE_HANDOVER || h->stage == STAGE_DRAIN_OLD ||
                     h->stage == STAGE_BACKENDS_OLD;
    return is_of_old ? h->processes.old[h->old_index - 1] : 0;
}

static void maybe_hap_closed(struct hap_process *h);

static void on_hap_answer(void *arg, char *answer)
{
    struct hap_process *h = arg;
    h->call = NULL;
    if (h->is_closing) {
        maybe_hap_closed(h);
        return;
    }
    if (answer != NULL && asked_old_worker(h) == h->silent_old_worker) {
        h->old_silent_ticks = 0;
    }
    if (h->awaits_handover && h->stage != STAGE_FIND && asked_old_worker(h) == 0) {
        answer = hap_answers_of(answer, h->processes.worker);
    }
    if (answer == NULL || !take_answer(h, answer)) {
        give_up_round(h, h->wrong_answers > 1 ? HAP_TICK_MS : HAP_RETRY_MS);
    } else if (h->stage != STAGE_DRAIN_OLD && h->stage != STAGE_BACKENDS_OLD) {
        h->stage++;
    }
    hap_batch_release(&h->batch);
    advance(h);
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the type is that of all answers */
static void on_late_answer(void *arg, char *answer)
{
    struct hap_process *h = arg;
    (void)answer; /* the next round asks again */
    h->late_call = NULL;
    h->old_silent_ticks = 0;
    h->must_find = true;
    wake_in(h, 0);
    if (h->is_closing) {
        maybe_hap_closed(h);
    }
}

/* ---- questions ---- */

/* A silent old worker that has not handed over may wake up, and take these lines. */
static void ask_worker(struct hap_process *h, const char *lines)
{
    const char *question = h->awaits_handover ? "show info\n" : "";
    mu_auto_free char *all = plug_format("%s%s", question, lines);
    h->call = hap_ask_worker(h->host, h->setup.dir, all, on_hap_answer, h);
}

static void ask_master(struct hap_process *h, const char *line)
{
    h->call = hap_ask_master(h->host, h->setup.dir, line, on_hap_answer, h);
}

static void ask_old_worker(struct hap_process *h, size_t index, const char *command)
{
    mu_auto_free char *line = plug_format("@!%d %s", h->processes.old[index], command);
    h->old_index = index + 1;
    ask_master(h, line);
}

static void send_changes(struct hap_process *h)
{
    /* The changes would take the routes from a worker that still accepts visitors. So the
     * first reload comes before them. */
    if (h->reload_ms == 0 && h->must_compare &&
        hap_setup_must_shed(&h->setup, &h->facts)) {
        return;
    }
    if (hap_has_changes(&h->model)) {
        h->changed_ms = time_of(h);
    }
    take_mark(h);
    mu_buf_init(&h->batch.text, BATCH_BYTES_MAX);
    hap_write_changes(&h->model, h->is_tick, &h->batch);
    if (h->batch.count > 0) {
        h->must_learn = true; /* unless all answers are right */
        ask_worker(h, mu_buf_str(&h->batch.text));
    }
}

static void send_sites(struct hap_process *h)
{
    mu_auto_free char *lines = hap_https_ask(&h->setup.https);
    if (lines != NULL) {
        ask_worker(h, lines);
    }
}

static void ask_for_connections(struct hap_process *h)
{
    MU_AUTO_BUF(lines, BATCH_BYTES_MAX);
    mu_map_release(&h->names);
    hap_list_draining(&h->model, false, &h->names);
    mu_map_foreach (e, &h->names) {
        (void)mu_buf_printf(&lines, HAP_SERVERS_COMMAND "\n", e->key);
    }
    mu_map_release(&h->names);
    hap_list_draining(&h->model, true, &h->names);
    h->next_name = NULL;
    h->old_index = 0;
    if (lines.len > 0) {
        ask_worker(h, mu_buf_str(&lines));
    }
}

/* old_index counts the workers whose turn has begun. */
static void ask_for_old_connections(struct hap_process *h)
{
    MU_AUTO_BUF(line, BATCH_BYTES_MAX);
    if (h->next_name == NULL && h->old_index < h->processes.old_count) {
        h->next_name = h->names.first;
        h->old_index++;
    }
    for (int i = 0; h->next_name != NULL && i < HAP_NAMES_PER_LINE; i++) {
        (void)mu_buf_printf(&line, "%s@!%d " HAP_SERVERS_COMMAND, i > 0 ? ";" : "",
                            h->processes.old[h->old_index - 1], h->next_name->key);
        h->next_name = h->next_name->next;
    }
    if (line.len > 0) {
        ask_master(h, mu_buf_str(&line));
    }
}

/* The ABI does not tell when somebody reads the metrics. So they are polled, but only
 * while there is traffic. */
static void ask_for_backends(struct hap_process *h)
{
    h->has_stats = h->wants_stats &&
                   (h->frontends_hash != h->counted_hash || h->processes.old_count > 0);
    h->old_index = 0;
    if (h->has_stats) {
        hap_metrics_rewind(&h->metrics);
        ask_worker(h, HAP_BACKENDS_COMMAND "\n");
    }
}

static void ask_for_requests(struct hap_process *h)
{
    MU_AUTO_BUF(lines, BATCH_BYTES_MAX);
    if (h->wants_stats ? h->has_stats || h->model.notes.count > 0
                       : h->is_tick && h->frontends_hash != h->asked_hash) {
        h->asked_hash = h->frontends_hash;
        hap_requests_ask(&h->model, !h->wants_stats, &lines);
    }
    if (lines.len > 0) {
        ask_worker(h, mu_buf_str(&lines));
    }
}

static void settle_round(struct hap_process *h)
{
    h->silent_ticks = 0;
    if (h->wants_stats) { /* this round has heard all old workers that are left */
        h->old_silent_ticks = 0;
        h->fresh_until_ms = time_of(h) + HAP_STALE_COUNTS_MS;
    }
    if (h->has_stats) {
        hap_metrics_publish(&h->metrics, h->events.gauge, h->arg);
        h->counted_hash = h->frontends_hash;
    }
    /* A reload loses the worker's counters, so only a round that has read them reloads.
     */
    bool is_compared = h->wants_stats && may_need_reload(h) && wait_for_reload_ms(h) == 0;
    if (is_compared) {
        reload_if_needed(h);
    }
    bool is_reload_near =
        may_need_reload(h) && wait_for_reload_ms(h) <= HAP_MARK_WAITS_MS;
    if (is_compared || h->is_tick || h->failure != NULL || h->reported != NULL) {
        report_host_problem(h);
    }
    if (h->skips_old && !mu_list_empty(&h->model.draining)) {
        hap_model_review(&h->model, on_service_problem, h);
    } else {
        report_all(h, !h->is_loading && !is_reload_near);
    }
    if (!mu_list_empty(&h->model.draining)) {
        /* Most drains end within milliseconds. Long ones are watched less closely. */
        uint64_t now_ms = time_of(h);
        uint64_t pause_ms = now_ms - h->changed_ms < HAP_TICK_MS ? HAP_DRAIN_POLL_MS
                                                                 : 5 * HAP_DRAIN_POLL_MS;
        wake_in(h, pause_ms + (now_ms - h->began_ms));
    }
}

static void run_stage(struct hap_process *h)
{
    switch ((enum hap_stage)h->stage) {
    case STAGE_FIND:
        if (h->must_find || h->is_tick) {
            /* A question to a worker that still starts would garble its word to the
             * master, and both would wait for ever. A full pipe can lose the line of its
             * success. */
            bool is_starting =
                h->is_loading && !h->has_loaded && h->silent_ticks < HAP_DEAD_TICKS;
            ask_master(h, hap_processes_command(h->lists_early && !is_starting));
        }
        break;
    case STAGE_HANDOVER:
        if (h->awaits_handover && !h->skips_old) {
            ask_old_worker(h, 0, "show info");
        }
        break;
    case STAGE_LEARN:
        if (h->must_learn) {
            ask_worker(h, HAP_LEARN_COMMANDS);
        }
        break;
    case STAGE_CHANGES:
        send_changes(h);
        break;
    case STAGE_SITES:
        send_sites(h);
        break;
    case STAGE_DRAIN:
        ask_for_connections(h);
        break;
    case STAGE_DRAIN_OLD:
        if (!h->skips_old) {
            ask_for_old_connections(h);
        }
        break;
    case STAGE_FRONTENDS:
        h->wants_stats = (h->is_tick && h->ticks % HAP_STATS_TICKS == 0) ||
                         (may_need_reload(h) && wait_for_reload_ms(h) == 0);
        h->wants_stats &= !h->skips_old;
        if (h->is_tick || h->wants_stats) {
            mu_auto_free char *lines =
                hap_frontend_commands(h->wants_stats && h->model.is_gateway);
            ask_worker(h, lines);
        }
        break;
    case STAGE_BACKENDS:
        ask_for_backends(h);
        break;
    case STAGE_REQUESTS:
        ask_for_requests(h);
        break;
    case STAGE_BACKENDS_OLD:
        if (h->has_stats && h->old_index < h->processes.old_count) {
            ask_old_worker(h, h->old_index, HAP_BACKENDS_COMMAND);
        }
        break;
    case STAGE_SETTLE:
        settle_round(h);
        break;
    case STAGE_REST:
        break;
    }
}

static bool begin_round(struct hap_process *h)
{
    uint64_t now_ms = time_of(h);
    bool has_work = h->must_find || h->has_mark || h->is_tick_due ||
                    h->setup.https.has_work || hap_has_changes(&h->model) ||
                    !mu_list_empty(&h->model.changed_services) ||
                    (!mu_list_empty(&h->model.draining) && h->timer == NULL) ||
                    (may_need_reload(h) && wait_for_reload_ms(h) == 0);
    if (now_ms < h->resume_ms) {
        wake_in(h, h->resume_ms - now_ms);
        return false;
    }
    if (!has_work && may_need_reload(h)) {
        wake_in(h, wait_for_reload_ms(h));
    }
    if (has_work) {
        h->is_tick = h->is_tick_due;
        h->is_tick_due = false;
        h->skips_old = h->late_call != NULL;
        h->began_ms = now_ms;
        h->stage = STAGE_FIND;
    }
    return has_work;
}

static void advance(struct hap_process *h)
{
    if (h->must_repeat) {
        repeat_reports(h);
    }
    if (h->is_down && h->call == NULL) {
        /* No traffic flows, and the next start has the table as it is then. */
        take_mark(h);
        hap_forget_worker(&h->model);
        report_host_problem(h);
        report_all(h, true);
    }
    while (h->runs && h->call == NULL && (h->stage != STAGE_REST || begin_round(h))) {
        run_stage(h);
        if (h->call != NULL) {
            h->progress = SIZE_MAX;
        } else {
            h->stage = h->stage == STAGE_SETTLE ? STAGE_REST : h->stage + 1;
        }
    }
}

/* ---- the program ---- */

static void watch_old_worker(struct hap_process *h, int pid)
{
    unsigned limit = h->model.has_inner ? HAP_OLD_INNER_DEAD_TICKS : HAP_OLD_DEAD_TICKS;
    h->old_silent_ticks = pid == h->silent_old_worker ? h->old_silent_ticks + 1 : 1;
    h->silent_old_worker = pid;
    if (h->old_silent_ticks >= limit) {
        end_old_worker(h, pid, "it does not respond");
        h->old_silent_ticks = 0;
        hap_call_cancel(h->late_call != NULL ? h->late_call : h->call);
    } else if (h->old_silent_ticks > 1 && h->late_call == NULL) {
        /* Changes must go on. A cancelled question would keep one of the master's ten
         * connections, so the worker gets no second one. */
        hap_call_redirect(h->call, on_late_answer);
        h->late_call = mu_steal(&h->call);
        give_up_round(h, 0);
    }
    report_host_problem(h);
}

/* Counts ticks and not time, because the agent itself may have been stopped. */
static void watch_silence(struct hap_process *h)
{
    size_t progress = h->call != NULL ? hap_call_progress(h->call) : 0;
    int old_worker = h->call != NULL ? asked_old_worker(h) : 0;
    h->silent_ticks = progress > h->progress ? 0 : h->silent_ticks + 1;
    h->progress = h->call != NULL ? progress : SIZE_MAX;
    bool is_of_old = h->silent_ticks > 0 && old_worker != 0;
    h->silent_ticks -= is_of_old; /* such a tick is not the current worker's fault */
    if (is_of_old || h->late_call != NULL) {
        watch_old_worker(h, h->late_call != NULL ? h->silent_old_worker : old_worker);
    }
    if (h->silent_ticks >= (h->is_loading ? HAP_LOADING_TICKS : HAP_DEAD_TICKS)) {
        h->host->log(h->host, MU_ERROR, "HAProxy does not answer and is restarted",
                     "gateway=%d", h->model.is_gateway);
        h->silent_ticks = 0;
        trf_program_restart(h->program);
    } else if (h->silent_ticks == HAP_SILENT_TICKS) {
        report_host_problem(h);
    }
}

static void on_search_stopped(void *arg)
{
    maybe_hap_closed(arg);
}

static void scan_certificates(struct hap_process *h)
{
    struct hap_certificates *c = &h->setup.certificates;
    h->must_compare |= hap_certificates_scan(c, h->host->wall_ms(h->host) / 1000);
    hap_https_tick(&h->setup.https);
    if (c->source != NULL) {
        h->host->gauge_set(h->host, "traffic/certificates/ending",
                           (double)c->alarm_count);
        h->host->gauge_set(h->host, "traffic/certificates/first_end_timestamp_seconds",
                           (double)c->first_end_s);
    }
}

static void on_hap_tick(void *arg)
{
    struct hap_process *h = arg;
    h->ticker = h->host->timer_start(h->host, HAP_TICK_MS, on_hap_tick, h);
    h->ticks++;
    h->is_tick_due = true;
    hap_log_flush(&h->log);
    /* The copies must not change under a HAProxy that reads them. */
    if (!h->is_loading) {
        scan_certificates(h);
    }
    h->must_compare |= h->setup.lacks_ports;
    if (h->runs) {
        watch_silence(h);
    }
    advance(h);
}

static void set_arguments(struct hap_process *h)
{
    static const char master[] = "unix@" HAP_MASTER_SOCKET ",mode,600";
    static const char giver[] = "../" HAP_ADMIN_SOCKET;
    const char *const argv[] = {
        h->setup.options.program,       "-W",  "-S", master, "-f", HAP_CONFIG,
        h->giver != NULL ? "-x" : NULL, giver, NULL};
    trf_program_set_args(h->program, argv);
}

static void on_haproxy_starting(void *arg)
{
    struct hap_process *h = arg;
    struct mu_error err;
    set_arguments(h);
    /* Only a start gets the giver's sockets, and that for HTTPS needs a certificate. */
    h->omits_certificates &= h->giver == NULL;
    (void)hap_setup_prepare(&h->setup, &h->model,
                            h->giver != NULL ? &h->giver->facts : &h->facts,
                            !h->omits_certificates, time_of(h));
    if (hap_setup_write(&h->setup, &h->model, &err) < 0) {
        /* Earlier files will do: the first round mends what they lack. */
        h->host->log(h->host, MU_WARN, "HAProxy starts without new files", "why=%s",
                     err.text);
    }
    begin_loading(h);
}

static void on_haproxy_running(void *arg, enum trf_start how)
{
    struct hap_process *h = arg;
    if (how == TRF_STARTED) {
        h->host->counter_add(h->host, "traffic/haproxy/starts_total", 1);
    }
    h->runs = true;
    h->is_down = false;
    give_up_round(h, 0);
    wake_in(h, 0);
}

/* A reload executes the master anew. */
static void on_haproxy_outdated(void *arg)
{
    struct hap_process *h = arg;
    h->is_outdated = h->must_compare = true;
    wake_in(h, 0);
}

static void on_haproxy_ended(void *arg, const char *why)
{
    struct hap_process *h = arg;
    if (h->processes.worker == 0) {
        /* Each failure shows one bad certificate. Reloads find them without a pause in
         * the traffic. */
        h->omits_certificates = true;
        if (!h->is_blamed) {
            set_failure(h, "cannot start", h->alert != NULL ? h->alert : why);
        }
    }
    hap_setup_free_ports(&h->setup);
    h->processes = (struct hap_processes){0};
    h->facts.frame[0] = '\0';
    hap_https_forget_worker(&h->setup.https, true);
    mu_map_release(&h->facts.listeners);
    h->runs = false;
    h->is_down = true;
    h->awaits_trial = false;
    h->is_loading = false;
    h->is_full = false;
    h->silent_ticks = h->old_silent_ticks = 0;
    give_up_round(h, 0);
    cancel_calls(h);
    wake_in(h, 0);
}

static void on_haproxy_output(void *arg, const char *line)
{
    struct hap_process *h = arg;
    if (hap_log_take(&h->log, line)) {
        return;
    }
    const char *text = strstr(line, ") : ");
    h->has_loaded |= strstr(line, ") : Loading success") != NULL ||
                     strstr(line, ") : Failed to load worker") != NULL;
    bool is_alert = hap_is_real_alert(line);
    bool is_of_health = strstr(line, " is DOWN, reason") != NULL ||
                        strstr(line, " is UP, reason") != NULL;
    h->host->log(h->host,
                 is_alert       ? MU_WARN
                 : is_of_health ? MU_INFO
                                : MU_DEBUG,
                 "output of HAProxy", "text=%s", line);
    if (is_alert && h->alert == NULL) {
        h->alert = plug_format("%.400s", text != NULL ? text + 4 : line);
    }
    /* The line may also come after the news of the failure. */
    if (strncmp(line, "[WARNING]", 9) != 0 &&
        (hap_certificates_blame(&h->setup.certificates, line) ||
         hap_https_blame(&h->setup.https, line))) {
        h->is_blamed = true;
        h->must_compare = true;
        h->gap_ms = 0;
        set_failure(h, NULL, NULL);
        wake_in(h, 0);
    }
}

static void on_files_tried(void *arg, char *refusal)
{
    struct hap_process *h = arg;
    if (h->is_closing) {
        maybe_hap_closed(h);
    } else if (h->awaits_trial && refusal == NULL) {
        (void)trf_program_signal(h->program, SIGUSR2); /* otherwise ended() follows */
    } else if (h->awaits_trial) {
        for (char *line; (line = hap_next_line(&refusal)) != NULL;) {
            on_haproxy_output(h, line);
        }
        reload_failed(h, h->alert != NULL ? h->alert : "it refuses its files");
        h->is_loading = false;
        h->silent_ticks = 0;
    }
}

static void open_program(struct hap_process *h, bool may_start)
{
    static const struct trf_program_events events = {.starting = on_haproxy_starting,
                                                     .running = on_haproxy_running,
                                                     .ended = on_haproxy_ended,
                                                     .outdated = on_haproxy_outdated,
                                                     .output = on_haproxy_output};
    const struct trf_program_spec spec = {.name = HAP_PROGRAM,
                                          .dir = h->setup.options.dir,
                                          .events = may_start ? &events : NULL,
                                          .arg = h};
    h->program = trf_program_open(h->host, &spec);
    if (may_start) {
        set_arguments(h);
    }
}

/* ---- the owner's calls ---- */

int hap_process_open(const struct mu_host *host,
                     const struct hap_options *options,
                     enum hap_place place,
                     const struct hap_process_events *events,
                     void *arg,
                     struct hap_process **out,
                     struct mu_error *err)
{
    struct hap_process *h = PLUG_NEW(struct hap_process);
    int rc = hap_setup_init(&h->setup, options, err);
    if (rc < 0) {
        hap_setup_release(&h->setup);
        free(h);
        return rc;
    }
    h->host = host;
    h->log = (struct hap_access_log){.host = host, .edge = h->setup.frame.edge};
    h->events = *events;
    h->arg = arg;
    hap_model_init(&h->model, host->random(host));
    h->model.counted = events->requests;
    h->model.counted_arg = arg;
    h->model.has_inner = options->inner_ip != NULL;
    h->model.is_gateway = options->gateway_ip != NULL;
    h->setup.https.host = host;
    h->setup.https.model = &h->model;
    h->setup.https.keys_dir =
        place == HAP_MAIN ? "../" HAP_KEYS_DIR : "../../" HAP_KEYS_DIR;
    h->setup.https.wake = wake_now;
    h->setup.https.wake_arg = h;
    h->setup.frame.is_apart = place != HAP_MAIN;
    /* The search finds the sockets of both, and each model has all instances. */
    h->dead_peers = (struct hap_dead_peers){.host = host,
                                            .model = &h->model,
                                            .mute_cb = events->mute,
                                            .mute_arg = arg,
                                            .stopped_cb = on_search_stopped,
                                            .arg = h,
                                            .is_off = place == HAP_BESIDE_MAIN};
    h->trial = (struct hap_trial){.program = h->setup.options.program,
                                  .dir = h->setup.options.dir,
                                  .cb = on_files_tried,
                                  .arg = h};
    h->title = h->model.has_inner ? "HAProxy" : "The gateway's HAProxy";
    h->model.groups = plug_strdup(options->groups);
    *out = h;
    return 0;
}

void hap_process_begin(struct hap_process *h)
{
    h->host->counter_add(h->host, "traffic/haproxy/starts_total", 0);
    h->host->counter_add(h->host, "traffic/haproxy/reloads_total", 0);
    scan_certificates(h);
    h->ticker = h->host->timer_start(h->host, HAP_TICK_MS, on_hap_tick, h);
    hap_dead_peers_begin(&h->dead_peers, h->setup.frame.uid);
    open_program(h, true);
}

void hap_process_service_changed(struct hap_process *h,
                                 const struct svc_service *before,
                                 const struct svc_service *after,
                                 const char *address)
{
    hap_model_set_service(&h->model, after != NULL ? after->id : before->id, after,
                          address);
    wake_in(h, 0);
}

void hap_process_instance_changed(struct hap_process *h,
                                  const struct svc_instance *before,
                                  const struct svc_instance *after)
{
    hap_model_change_instance(&h->model, before, after);
    wake_in(h, 0);
}

void hap_process_node_changed(struct hap_process *h,
                              const struct svc_node *before,
                              const struct svc_node *after)
{
    hap_https_node_changed(&h->setup.https, before, after);
    wake_in(h, 0);
}

void hap_process_keepers_changed(struct hap_process *h)
{
    h->model.are_ports_changed = true;
    wake_in(h, 0);
}

void hap_process_set_mute(struct hap_process *h, const char *address, bool is_mute)
{
    hap_model_set_mute(&h->model, address, is_mute);
    wake_in(h, 0);
}

void hap_process_set_path(struct hap_process *h, const char *agent_id, bool is_poor)
{
    hap_ejections_set_path(&h->model, agent_id, is_poor);
}

void hap_process_mark(struct hap_process *h, uint64_t mark)
{
    h->mark = mark;
    h->has_mark = true;
    wake_in(h, 0);
}

void hap_process_report_again(struct hap_process *h)
{
    h->must_repeat = true;
    hap_https_report_again(&h->setup.https);
    h->has_mark = h->has_round_mark = false; /* they are the last leader's numbers */
    wake_in(h, 0);
}

struct hap_process_view hap_process_view(const struct hap_process *h)
{
    return (struct hap_process_view){.model = &h->model,
                                     .processes = &h->processes,
                                     .dir = h->setup.dir,
                                     .runs = h->runs,
                                     .is_steady = !h->is_loading && !h->must_learn &&
                                                  !h->awaits_handover};
}

void hap_process_set_giver(struct hap_process *h, const struct hap_process *giver)
{
    h->giver = giver;
}

bool hap_process_add_connections(const struct hap_process *h,
                                 const char *instance_id,
                                 uint32_t *sum)
{
    const struct hap_leaver *l = mu_map_get(&h->model.leavers, instance_id);
    *sum += l != NULL ? l->reported : 0;
    return l != NULL && l->is_reported;
}

void hap_process_retract_problems(struct hap_process *h)
{
    mu_map_foreach (e, &h->model.services) {
        if (((const struct hap_service *)e->value)->reported != NULL) {
            h->events.problem(h->arg, e->key, NULL);
        }
    }
    h->events.problem(h->arg, "", NULL);
}

static void maybe_hap_closed(struct hap_process *h)
{
    if (h->call != NULL || h->late_call != NULL || h->program != NULL ||
        h->dead_peers.is_searching || h->trial.is_running) {
        return;
    }
    mu_cb cb = h->closed_cb;
    void *arg = h->closed_arg;
    hap_model_release(&h->model);
    hap_setup_release(&h->setup);
    hap_log_flush(&h->log);
    hap_metrics_release(&h->metrics);
    hap_batch_release(&h->batch);
    mu_map_release(&h->facts.listeners);
    mu_map_release(&h->names);
    free(h->alert);
    free(h->failure);
    free(h->reported);
    free(h);
    cb(arg);
}

static void on_haproxy_closed(void *arg)
{
    struct hap_process *h = arg;
    h->program = NULL;
    maybe_hap_closed(h);
}

void hap_process_close(struct hap_process *h, bool must_end, mu_cb closed_cb, void *arg)
{
    h->is_closing = true;
    hap_dead_peers_stop(&h->dead_peers);
    h->closed_cb = closed_cb;
    h->closed_arg = arg;
    h->host->timer_cancel(h->host, h->timer);
    h->host->timer_cancel(h->host, h->ticker);
    cancel_calls(h);
    if (h->program == NULL) {
        open_program(h, false);
    }
    trf_program_close(h->program, must_end, on_haproxy_closed, h);
}
