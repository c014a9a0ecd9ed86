/* Writes log lines to a file descriptor, as text or as one JSON object per line.
 *
 * A line consists of a constant message and key=value pairs. The pairs are given as a
 * format such as "agent=%s gap_ms=%d". Each value is formatted on its own, so that a
 * value from a user cannot break the line or look like another pair. In text, values are
 * quoted and escaped where necessary. In JSON, values are strings, except that a plain
 * number stays a number. The user and password in a URL are always hidden.
 *
 * Any thread may call this. Each call builds its line in its own memory and writes it
 * with one write().
 */
#ifndef MU_SYSTEM_LOG_SINKS_H
#define MU_SYSTEM_LOG_SINKS_H

#include <muster/buf.h>
#include <muster/log.h>

#include <stdarg.h>

#define RT_LOG_LINE_MAX 16384u

struct rt_log {
    int fd;        /* -1: nowhere */
    int file_fd;   /* a log file, which gets all lines; 0: none */
    bool is_quiet; /* only errors go to fd */
    /* enum mu_log_level: higher levels are not logged. The loop thread may change it
     * while other threads write. */
    _Atomic int level;
    bool json;
};

/* source: the plugin's name or NULL. fmt may be NULL. */
void rt_log_write(const struct rt_log *log,
                  const char *source,
                  int level,
                  const char *message,
                  const char *fmt,
                  va_list ap);
struct rt_log_line {
    int64_t wall_ms;
    const char *source; /* the plugin's name or NULL */
    int level;
    const char *message;
};
/* Append the line that rt_log_write writes, with its newline. */
void rt_log_format(struct mu_buf *out,
                   bool json,
                   const struct rt_log_line *line,
                   const char *fmt,
                   va_list ap);
/* In every URL such as "zk://user:secret@host", replace the text between "://" and "@" by
 * "***". */
void rt_hide_credentials(struct mu_buf *value);
const char *rt_log_level_name(int level); /* "error" ... "trace" */
/* Accepts Muster's level names and those of Mesos and Marathon, in upper or lower case.
 * MU_E_INVALID for others. */
int rt_log_level_parse(const char *text, int *out_level);

#endif
