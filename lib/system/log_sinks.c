/* See log_sinks.h.
 *
 * If a line cannot be written, it is lost. Logging never stops the program.
 */
#include "system/log_sinks.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include <muster/error.h>
#include <muster/json_writer.h>
#include <muster/time.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/log_fields.h"
#include "base/utf8.h"
#include "system/clock.h"

void rt_hide_credentials(struct mu_buf *value)
{
    char *text = value->data;
    for (char *scheme = text == NULL ? NULL : strstr(text, "://"); scheme != NULL;
         scheme = strstr(scheme + 3, "://")) {
        char *start = scheme + 3;
        size_t len = strcspn(start, "/ \t\n\"'");
        char *at = memrchr(start, '@', len);
        if (at == NULL || at - start < 3) {
            continue; /* no user and password, or too short for both */
        }
        memcpy(start, "***", 3);
        size_t tail = value->len - (size_t)(at - text);
        memmove(start + 3, at, tail + 1);
        value->len = (size_t)(start + 3 - text) + tail;
    }
}

/* The line that is being written. */
struct line {
    struct mu_buf *out;
    struct mu_jw *json; /* NULL: text */
};

static void
put_pair(struct line *l, const char *key, size_t key_len, struct mu_buf *value, bool num)
{
    char name[64];
    key_len = key_len < sizeof(name) ? key_len : sizeof(name) - 1;
    memcpy(name, key, key_len);
    name[key_len] = '\0';
    rt_hide_credentials(value);
    const char *text = mu_buf_str(value);
    if (l->json == NULL) {
        (void)mu_buf_printf(l->out, " %s=", name);
        log_value_put(l->out, text, false);
        return;
    }
    mu_jw_key(l->json, name);
    /* In JSON, a number is written without quotes, so that programs can compare it. */
    if (num) {
        mu_jw_raw(l->json, text, value->len);
    } else {
        mu_jw_string_len(l->json, text, value->len);
    }
}

static void on_field(void *arg, const struct log_field *f)
{
    struct mu_buf value;
    mu_buf_init(&value, LOG_VALUE_MAX + 512);
    (void)mu_buf_append(&value, f->value, f->len);
    put_pair(arg, f->key, f->key_len, &value, f->is_number);
    mu_buf_release(&value);
}

/* Write the time, the level and the message of a text line. */
static void
put_text_head(struct mu_buf *out, const char *when, int level, const char *message)
{
    char name[8] = "";
    const char *lower = rt_log_level_name(level);
    for (size_t i = 0; lower[i] != '\0' && i + 1 < sizeof(name); i++) {
        name[i] = (char)toupper((unsigned char)lower[i]);
    }
    (void)mu_buf_printf(out, "%s %-5s ", when, name);
    for (const char *p = message; *p != '\0';) {
        /* The message is not in quotes, so a quote or a backslash needs no escape. */
        if (*p == '"' || *p == '\\') {
            (void)mu_buf_putc(out, *p++);
        } else {
            p += log_char_put(out, p);
        }
    }
}

/* People read JSON lines in a terminal too. */
static void escape_controls(struct mu_buf *line)
{
    /* A line that has reached the buffer's limit may end inside a character. The caller
     * replaces such a line. */
    if (mu_buf_ok(line)) {
        mu_auto_free char *json = mu_xstrdup(mu_buf_str(line));
        mu_buf_clear(line);
        mu_utf8_append_plain_json(line, json);
    }
}

void rt_log_format(struct mu_buf *out,
                   bool json,
                   const struct rt_log_line *line,
                   const char *fmt,
                   va_list ap)
{
    char when[MU_TIME_TEXT];
    mu_time_format(line->wall_ms, when);
    struct mu_jw jw;
    struct line l = {.out = out, .json = json ? &jw : NULL};
    if (json) {
        mu_jw_init(&jw, out);
        mu_jw_object_begin(&jw);
        mu_jw_kv_string(&jw, "time", when);
        mu_jw_kv_string(&jw, "level", rt_log_level_name(line->level));
        mu_jw_kv_string(&jw, "message", line->message);
    } else {
        put_text_head(out, when, line->level, line->message);
    }
    if (line->source != NULL) {
        struct mu_buf source;
        mu_buf_init(&source, LOG_VALUE_MAX);
        (void)mu_buf_puts(&source, line->source);
        put_pair(&l, "plugin", strlen("plugin"), &source, false);
        mu_buf_release(&source);
    }
    if (fmt != NULL) {
        log_fields_each(fmt, ap, on_field, &l);
    }
    if (json) {
        mu_jw_object_end(&jw);
        escape_controls(out);
    }
    (void)mu_buf_putc(out, '\n');
}

/* Format an overlong line again without its key=value pairs, because a line that is cut
 * off would not be valid. */
static void format_cut(
    struct mu_buf *out, bool json, const struct rt_log_line *line, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    mu_buf_clear(out);
    rt_log_format(out, json, line, fmt, ap);
    va_end(ap);
}

static void write_all(int fd, const char *data, size_t len)
{
    while (len > 0) {
        ssize_t n = write(fd, data, len);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return; /* the line is lost, and there is no place to report it */
        }
        data += n;
        len -= (size_t)n;
    }
}

void rt_log_write(const struct rt_log *log,
                  const char *source,
                  int level,
                  const char *message,
                  const char *fmt,
                  va_list ap)
{
    /* With --quiet, only errors go to `fd`. The log file still gets all lines. */
    bool has_fd = log->fd >= 0 && (!log->is_quiet || level <= MU_ERROR);
    if ((!has_fd && log->file_fd <= 0) || level > log->level) {
        return;
    }
    const struct rt_log_line line = {.wall_ms = rt_clock_wall_ms(),
                                     .source = source,
                                     .level = level,
                                     .message = message};
    struct mu_buf out;
    mu_buf_init(&out, RT_LOG_LINE_MAX);
    rt_log_format(&out, log->json, &line, fmt, ap);
    if (!mu_buf_ok(&out)) {
        format_cut(&out, log->json, &line, "cut=%s", "line too long");
    }
    if (has_fd) {
        write_all(log->fd, mu_buf_str(&out), out.len);
    }
    if (log->file_fd > 0) {
        write_all(log->file_fd, mu_buf_str(&out), out.len);
    }
    mu_buf_release(&out);
}

static const char *const level_names[] = {
    [MU_ERROR] = "error", [MU_WARN] = "warn",   [MU_INFO] = "info",
    [MU_DEBUG] = "debug", [MU_TRACE] = "trace",
};

const char *rt_log_level_name(int level)
{
    if (level < MU_ERROR || level > MU_TRACE) {
        return "error"; /* an unknown level must not be overlooked */
    }
    return level_names[level];
}

int rt_log_level_parse(const char *text, int *out_level)
{
    for (int i = MU_ERROR; i <= MU_TRACE; i++) {
        if (strcasecmp(text, level_names[i]) == 0) {
            *out_level = i;
            return 0;
        }
    }
    static const struct {
        const char *name;
        int level;
    } others[] = {
        {"warning", MU_WARN}, /* of Mesos */
        {"off", MU_ERROR},    /* this and the next two are Marathon's */
        {"fatal", MU_ERROR},
        {"all", MU_TRACE},
    };
    for (size_t i = 0; i < MU_COUNT_OF(others); i++) {
        if (strcasecmp(text, others[i].name) == 0) {
            *out_level = others[i].level;
            return 0;
        }
    }
    return MU_E_INVALID;
}
