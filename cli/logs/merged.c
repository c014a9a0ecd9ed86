/* See merged.h. */
#include "cli/logs/merged.h"

#include <inttypes.h>
#include <stdlib.h>

#include <muster/time.h>

#include "apps/app_of_task.h"
#include "base/alloc.h"
#include "base/arena.h"
#include "cli/commands/logs.h"
#include "cli/exit_status.h"
#include "cli/logs/writers.h"
#include "cli/output/plain_text.h"
#include "cli/session.h"
#include "containers/output_times.h"
#include "system/clock.h"

enum {
    MERGE_TURN_MS = 250,
    WRITERS_EVERY_MS = 1000,
    AGENT_TAIL_MAX = 1000000,
    /* More output than this is put in order in parts. */
    HELD_BYTES_MAX = 128 * 1024 * 1024
};

struct merging;

struct merged_task {
    struct merging *m;
    const char *name;
    enum cli_colour colour;
    uint64_t held_count;
    int64_t last_ms[2]; /* of each stream */
};

struct held_line {
    struct cli_log_line line;
    int64_t order_ms; /* never falls within a stream, even if the host's clock does */
    size_t number;
};

struct merging {
    struct cli_session *s;
    const struct cli_log_wish *wish;
    struct cli_logs *logs;
    json_t *seen;            /* task -> whether it has ended */
    struct mu_strings exits; /* lines that wait for the last output of their tasks */
    struct mu_arena tasks, texts;
    MU_VEC(struct held_line) held;
    size_t held_bytes, task_count, name_width;
    bool is_live, has_missed_times;
};

/* ---- lines ---- */

static void print_merged_line(struct merging *m, const struct cli_log_line *line)
{
    const struct merged_task *t = line->tag;
    struct cli_screen *screen =
        line->is_stderr && !m->wish->is_one_stream ? &m->s->err : &m->s->out;
    MU_AUTO_BUF(out, 8 * line->len + 4096);
    if (!m->wish->hides_names) {
        (void)mu_buf_puts(&out, screen->has_colour ? cli_colour_code(t->colour) : "");
        cli_plain_append(&out, t->name);
        (void)mu_buf_printf(&out, "%s%*s | ", screen->has_colour ? "\x1b[0m" : "",
                            (int)(m->name_width - strlen(t->name)), "");
    }
    if (m->wish->shows_times && line->wall_ms > 0) {
        char time[MU_TIME_TEXT];
        mu_time_format(line->wall_ms, time);
        (void)mu_buf_printf(&out, "%s ", time);
    } else if (m->wish->shows_times) {
        (void)mu_buf_puts(&out, PLUG_NO_TIME);
    }
    if (screen->is_terminal) {
        struct cli_filter filter = {0};
        cli_filter_append(&filter, line->text, line->len, &out);
        cli_filter_end(&filter, &out);
    } else {
        (void)mu_buf_append(&out, line->text, line->len);
    }
    m->s->is_output_lost |= !cli_screen_write(screen, mu_buf_str(&out), out.len);
}

static int by_line_time(const void *x, const void *y)
{
    const struct held_line *a = x, *b = y;
    if (a->order_ms != b->order_ms) {
        return a->order_ms < b->order_ms ? -1 : 1;
    }
    return a->number < b->number ? -1 : a->number > b->number;
}

/* The agent has sent the tail of each of the two streams. */
static void print_held_lines(struct merging *m)
{
    if (m->held.count > 0) {
        qsort(m->held.v, m->held.count, sizeof(*m->held.v), by_line_time);
    }
    for (size_t i = 0; i < m->held.count; i++) {
        const struct cli_log_line *line = &m->held.v[i].line;
        struct merged_task *t = line->tag;
        if (!m->wish->has_tail || t->held_count <= m->wish->tail || line->wall_ms == 0) {
            print_merged_line(m, line);
        }
        t->held_count--;
    }
    MU_VEC_RELEASE(&m->held);
    mu_arena_release(&m->texts);
    m->held_bytes = 0;
}

static void on_merged_line(const struct cli_log_line *line)
{
    struct merged_task *t = line->tag;
    struct merging *m = t->m;
    const struct cli_log_wish *w = m->wish;
    if (line->wall_ms == 0 && !m->has_missed_times &&
        (w->shows_times || w->since_ms != 0 || w->until_ms != 0)) {
        m->has_missed_times = true;
        cli_hint(m->s, "Warning: Lines of %s have no time, and are all shown.", t->name);
    }
    if (line->wall_ms != 0 && (line->wall_ms < w->since_ms ||
                               (w->until_ms != 0 && line->wall_ms > w->until_ms))) {
        return;
    }
    if (m->is_live) {
        print_merged_line(m, line);
        return;
    }
    int64_t *last_ms = &t->last_ms[line->is_stderr];
    *last_ms = line->wall_ms > *last_ms ? line->wall_ms : *last_ms;
    struct held_line held = {*line, *last_ms, m->held.count};
    held.line.text = mu_arena_memdup(&m->texts, line->text, line->len);
    MU_VEC_PUSH(&m->held, held);
    t->held_count++;
    m->held_bytes += line->len + sizeof(held);
    if (m->held_bytes > HELD_BYTES_MAX) {
        print_held_lines(m);
    }
}

/* ---- tasks ---- */

static void note_exit(struct merging *m, const struct cli_writer *w)
{
    const json_t *known = m->wish->known;
    bool is_news =
        m->is_live || (known != NULL && json_object_get(known, w->task) == NULL);
    if (!m->wish->shows_exits || !is_news || w->ended == NULL ||
        json_is_true(json_object_get(m->seen, w->task))) {
        return;
    }
    struct plug_task_name name;
    mu_auto_free char *line =
        w->exit_code != CLI_NO_EXIT_CODE
            ? mu_xasprintf("%s exited with code %d", plug_task_name(w->task, &name),
                           w->exit_code)
            : mu_xasprintf("%s exited", plug_task_name(w->task, &name));
    mu_strings_add(&m->exits, line);
}

static void print_exits(struct merging *m)
{
    for (size_t i = 0; i < m->exits.count; i++) {
        cli_say(m->s, "%s", m->exits.v[i]);
    }
    mu_strings_release(&m->exits);
}

static void on_writer(void *arg, const struct cli_writer *w)
{
    static const enum cli_colour colours[] = {CLI_GREEN, CLI_YELLOW, CLI_RED, CLI_BOLD};
    struct merging *m = arg;
    struct plug_task_name name;
    if (w->is_away && !m->is_live) {
        cli_hint(m->s,
                 "Warning: The logs of %s are missing, because %s does not respond.",
                 plug_task_name(w->task, &name), w->host);
    }
    if (w->is_away) {
        return;
    }
    note_exit(m, w);
    bool is_new = json_object_get(m->seen, w->task) == NULL;
    (void)json_object_set_new(m->seen, w->task, json_boolean(w->ended != NULL));
    if (!is_new || (w->is_past && m->wish->since_ms == 0)) {
        return;
    }
    struct merged_task *t = mu_arena_calloc(&m->tasks, 1, sizeof(*t));
    *t = (struct merged_task){
        .m = m,
        .name = mu_arena_strdup(&m->tasks, plug_task_name(w->task, &name)),
        .colour = colours[m->task_count++ % MU_COUNT_OF(colours)]};
    m->name_width = strlen(t->name) > m->name_width ? strlen(t->name) : m->name_width;
    MU_AUTO_BUF(start, 128);
    if (json_object_get(m->wish->known, w->task) != NULL) {
        (void)mu_buf_puts(&start, "&tail=0");
    } else if (m->wish->has_tail && !m->is_live && m->wish->tail <= AGENT_TAIL_MAX) {
        (void)mu_buf_printf(&start, "&tail=%" PRIu64, m->wish->tail);
    }
    if (m->wish->since_ms > 0) {
        (void)mu_buf_printf(&start, "&since_ms=%" PRId64, m->wish->since_ms);
    }
    cli_logs_add(m->logs, w->task, mu_buf_str(&start), t);
}

static bool is_merge_wanted(const struct merging *m)
{
    return m->s->interrupt.caught == 0 && !m->s->is_output_lost;
}

static void read_present_lines(struct merging *m)
{
    while (is_merge_wanted(m) && cli_logs_step(m->logs, MERGE_TURN_MS)) {
        /* The steps call on_merged_line(). */
    }
}

static int follow_writers(struct merging *m)
{
    const struct cli_log_wish *w = m->wish;
    uint64_t looked_ms = rt_clock_now_ms();
    int verdict = -1;
    cli_logs_follow(m->logs);
    while (verdict < 0 && is_merge_wanted(m)) {
        (void)cli_logs_step(m->logs, MERGE_TURN_MS);
        if (rt_clock_now_ms() - looked_ms < WRITERS_EVERY_MS) {
            continue;
        }
        print_exits(m);
        bool is_over = (w->until_ms != 0 && rt_clock_wall_ms() > w->until_ms) ||
                       (w->paths.count == 0 && cli_logs_are_over(m->logs));
        verdict = is_over ? CLI_DONE : w->look != NULL ? w->look(w->arg) : -1;
        int status = cli_writers_each(m->s, &w->paths, true, on_writer, m);
        if (status != CLI_DONE) {
            return status;
        }
        looked_ms = rt_clock_now_ms();
    }
    cli_logs_read_rest(m->logs, 0);
    read_present_lines(m);
    return verdict < 0 ? CLI_DONE : verdict;
}

int cli_merged_logs(struct cli_session *s, const struct cli_log_wish *wish)
{
    static const int signals[] = {SIGINT, SIGTERM, 0};
    json_auto_t *seen = json_object();
    struct merging m = {.s = s,
                        .wish = wish,
                        .seen = seen,
                        .logs = cli_logs_open_lines(s, on_merged_line, wish->follows)};
    if (wish->task != NULL) {
        on_writer(&m, &(struct cli_writer){.task = wish->task});
    }
    int status = cli_writers_each(s, &wish->paths, false, on_writer, &m);
    cli_interrupt_open(&s->interrupt, signals);
    if (status == CLI_DONE) {
        read_present_lines(&m);
    }
    print_held_lines(&m);
    m.is_live = true;
    status = status == CLI_DONE && wish->follows ? follow_writers(&m) : status;
    print_exits(&m);
    int of_streams = cli_logs_close(m.logs);
    status = s->interrupt.caught != 0 ? CLI_INTERRUPTED : status;
    cli_interrupt_close(&s->interrupt);
    mu_arena_release(&m.tasks);
    return status != CLI_DONE ? status : of_streams;
}
