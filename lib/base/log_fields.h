/* Log lines: a message and key=value pairs.
 *
 * The pairs are given as a format such as "agent=%s gap_ms=%d". Each value is formatted
 * on its own, so that a value from a user cannot look like another pair. In the format, a
 * value may also be a quoted text: key="a b".
 *
 * The state machines do no I/O, so they cannot write to the log. They return a log line
 * as a string, such as "agent registered: agent=A host=\"my host\"". Their driver splits
 * the line into the message and the pairs again. */
#ifndef MU_BASE_LOG_FIELDS_H
#define MU_BASE_LOG_FIELDS_H

#include <stdarg.h>

#include <muster/buf.h>
#include <muster/host.h>

/* Longer values are cut. */
#define LOG_VALUE_MAX 8192u
/* Longer lines are cut. */
#define LOG_LINE_MAX 16384u

struct log_field {
    const char *key; /* not terminated */
    size_t key_len;
    const char *value;
    size_t len;
    bool is_number; /* the value is a decimal integer, not a string */
};
typedef void (*log_field_cb)(void *arg, const struct log_field *f);

/* Call cb for each pair of the format. A value without a key gets the key "detail". */
void log_fields_each(const char *fmt, va_list ap, log_field_cb cb, void *arg);
/* Append the value. Quote it if must_quote is set, if it is empty, or if it contains a
 * blank, a control character, a quote, a backslash or a '='. */
void log_value_put(struct mu_buf *out, const char *s, bool must_quote);
/* Append the character at s to a quoted text, with a backslash if it needs one. Returns
 * the number of bytes that it has used. */
size_t log_char_put(struct mu_buf *out, const char *s);

/* Build a line from a format such as "agent registered: agent=%s host=%s". The caller
 * frees the line. */
char *log_line_format(const char *fmt, va_list ap);
/* Log a line that log_line_format() has built. Each pair becomes a field. */
void log_line_send(const struct mu_host *host, int level, const char *line);
/* Like log_line_send(), but the message and the pairs are passed as separate strings. */
void log_pairs_send(const struct mu_host *host,
                    int level,
                    const char *message,
                    const char *pairs);

#endif
