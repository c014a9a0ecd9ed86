/* See events.h. The stream has the form of server-sent events: lines "event: NAME" and
 * "data: JSON", and an empty line after each event. */
#include "cli/commands/events.h"

#include <signal.h>
#include <string.h>

#include "base/alloc.h"
#include "base/utf8.h"
#include "cli/connection/api.h"
#include "cli/connection/streams.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/event_text.h"
#include "cli/output/plain_text.h"
#include "cli/session.h"
#include "system/clock.h"

/* A failover takes seconds at most, so a minute without an answer has another cause. */
enum { TURN_MS = 500, RETRY_MS = 500, PATIENCE_MS = 60000 };

#define EVENT_MAX ((size_t)64 * 1024 * 1024)

struct events {
    struct cli_session *s;
    char *app;              /* show only events of this app; NULL: all */
    cli_event_cb *on_event; /* may be NULL */
    void *arg;
    struct mu_buf line;
    bool is_over; /* the stream is closed */
    bool was_open;
    uint64_t answered_ms;
    int status;
};

/* Return true if the event names the app. */
static bool is_about(const json_t *event, const char *app)
{
    /* Marathon's events name the app in different members: task events in `appId`,
     * instance events in `runSpecId`, API changes in `appDefinition`, and deployment
     * events in `plan`. */
    if (cli_is(event, "appId", app) || cli_is(event, "runSpecId", app) ||
        cli_is(json_object_get(event, "appDefinition"), "id", app)) {
        return true;
    }
    const json_t *steps = json_object_get(json_object_get(event, "plan"), "steps");
    size_t i;
    json_t *step;
    json_array_foreach (steps, i, step) {
        if (cli_find(json_object_get(step, "actions"), "app", app) != NULL) {
            return true;
        }
    }
    return false;
}

/* Print one event per line, for programs that read lines. */
static void
print_json(struct cli_session *s, const json_t *event, const char *data, size_t len)
{
    /* A file or pipe gets the master's text as it is. */
    if (!s->out.is_terminal) {
        cli_write(s, data, len);
        cli_write(s, "\n", 1);
        return;
    }
    /* mu_utf8_append_plain_json() would also escape tabs between the members, and the
     * result would not be valid JSON. So write the event again, without blanks. */
    char *text = json_dumps(event, JSON_COMPACT | JSON_REAL_PRECISION(15));
    struct mu_buf out;
    mu_buf_init(&out, EVENT_MAX);
    mu_utf8_append_plain_json(&out, text == NULL ? "" : text);
    (void)mu_buf_putc(&out, '\n');
    cli_write(s, mu_buf_str(&out), out.len);
    mu_buf_release(&out);
    free(text);
}

static void print_event(struct events *e, const char *data, size_t len)
{
    json_t *event = json_loadb(data, len, 0, NULL);
    if (event == NULL || (e->app != NULL && !is_about(event, e->app))) {
        json_decref(event);
        return;
    }
    if (e->on_event != NULL) {
        e->on_event(e->arg, event);
    } else if (e->s->wants_json) {
        print_json(e->s, event, data, len);
    } else {
        struct mu_buf text;
        mu_buf_init(&text, EVENT_MAX);
        const char *time = cli_text(event, "timestamp");
        const char *clock = strchr(time, 'T');
        if (cli_event_text(event, &text)) {
            cli_say(e->s, "%.8s %s", clock == NULL ? "" : clock + 1, mu_buf_str(&text));
        }
        mu_buf_release(&text);
    }
    json_decref(event);
}

static void on_begin(void *arg, int64_t offset)
{
    struct events *e = arg;
    (void)offset;
    /* The master does not store events, so the events during the disconnection are
     * lost. */
    if (e->was_open) {
        cli_hint(e->s, "Connected again. Some events may be missing.");
    } else if (e->s->err.is_terminal) {
        cli_hint(e->s, "Waiting for events. Press Ctrl-C to stop.");
    }
    e->was_open = true;
}

static void on_data(void *arg, const char *data, size_t len)
{
    static const char prefix[] = "data:";
    struct events *e = arg;
    e->answered_ms = rt_clock_now_ms();
    (void)mu_buf_append(&e->line, data, len);
    for (;;) {
        const char *text = mu_buf_str(&e->line);
        const char *newline = memchr(text, '\n', e->line.len);
        if (newline == NULL) {
            return;
        }
        size_t line = (size_t)(newline - text);
        /* Marathon ends lines with "\r\n". */
        size_t end = line > 0 && text[line - 1] == '\r' ? line - 1 : line;
        /* Lines "event:" are not needed, because the JSON has the member eventType. One
         * blank after the colon does not belong to the data (HTML, section 9.2.6). */
        if (end > strlen(prefix) && strncmp(text, prefix, strlen(prefix)) == 0) {
            size_t start = strlen(prefix) + (text[strlen(prefix)] == ' ');
            print_event(e, text + start, end - start);
        }
        mu_buf_consume(&e->line, line + 1);
    }
}

static void on_end(void *arg, const struct cli_stream_end *end)
{
    struct events *e = arg;
    mu_buf_clear(&e->line);
    e->is_over = true;
    /* A leader that steps down closes the stream, and then the status is 200. A status of
     * 502 or higher means that there is no leader at the moment. In both cases,
     * cli_events() connects again. */
    if (end->is_complete && end->status == 404 && end->message[0] == '\0') {
        cli_error(e->s, "This master sends no events. It needs apps in --frameworks, and "
                        "marathon in --api.");
        e->status = CLI_FAILED;
    } else if (end->is_complete && end->status != 200 && end->status < 502) {
        cli_error(e->s, "No events: %s (status %ld)", end->message, end->status);
        e->status = CLI_FAILED;
    } else if (rt_clock_now_ms() - e->answered_ms > PATIENCE_MS) {
        cli_error(e->s, "No master has responded for a minute (%s).", end->message);
        e->status = CLI_UNREACHABLE;
    }
}

int cli_events_follow(struct cli_session *s, cli_event_cb *on_event, void *arg)
{
    static const int signals[] = {SIGINT, SIGTERM, 0};
    static const struct cli_stream_user user = {on_begin, on_data, on_end, NULL};
    struct events e = {.s = s,
                       .on_event = on_event,
                       .arg = arg,
                       .answered_ms = rt_clock_now_ms(),
                       .is_over = true};
    e.status = cli_find_master(s);
    if (e.status != CLI_DONE) {
        return e.status;
    }
    e.app = on_event != NULL || s->args.words.count == 0 ? NULL
                                                         : cli_app_id(s->args.words.v[0]);
    mu_buf_init(&e.line, EVENT_MAX);
    cli_interrupt_open(&s->interrupt, signals);
    struct cli_streams *streams = cli_streams_create(s->client);
    bool has_tried = false;
    while (e.status == CLI_DONE && !s->is_output_lost) {
        if (e.is_over) {
            /* Pause only between two attempts. */
            if (has_tried && cli_interrupt_wait(&s->interrupt, RETRY_MS)) {
                e.status = CLI_INTERRUPTED;
                break;
            }
            e.is_over = false;
            has_tried = true;
            /* With plan-format=light, a deployment event leaves out the definitions of
             * all apps before and after the deployment. */
            cli_streams_open(streams, "/v2/events?plan-format=light&embed=muster",
                             "text/event-stream", &user, &e);
        }
        if (!cli_streams_run(streams, &s->interrupt, TURN_MS)) {
            e.status = CLI_INTERRUPTED;
        }
    }
    cli_streams_destroy(streams);
    cli_interrupt_close(&s->interrupt);
    mu_buf_release(&e.line);
    free(e.app);
    return e.status;
}

int cli_events(struct cli_session *s)
{
    return cli_events_follow(s, NULL, NULL);
}
